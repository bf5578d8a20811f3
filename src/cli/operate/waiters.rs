//! `turnstile waiters`: lists the requests that wait for a connection, why each one waits, and when
//! it will probably start.

use crate::admin::{
    self, CommandError, KeyArgs, Nodes, NodesArgs, call_first_available, printable, seconds,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::shard::{QueueReport, WaiterReport};
use crate::table::{Row, table};
use crate::wire::fields::to_key;
use crate::wire::json::JsonWaiters;
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;
use crate::wire::waiters::{DEFAULT_WAITERS, MAX_WAITERS, parse_waiters};

/// Scripts read the columns by their positions, so new ones come last.
const HEAD: [&str; 7] =
    ["position", "niceness", "waited", "tenant", "label", "waits because", "starts in"];

/// Flags of `turnstile waiters`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile waiters slack/acme
  turnstile waiters slack/acme --offset 50 --count 100 --json")]
pub(crate) struct WaitersArgs {
    #[command(flatten)]
    key: KeyArgs,
    /// Number of requests to skip
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    offset: u32,
    /// Number of requests to show
    #[arg(
        long,
        value_name = "COUNT",
        value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_WAITERS)),
        default_value_t = DEFAULT_WAITERS
    )]
    count: u32,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object, which also has the ids of the requests
    #[arg(long)]
    json: bool,
}

/// Gets a page of a queue from the first node that can serve the request.
///
/// # Errors
/// [`CommandError`] if no node can.
pub(super) async fn fetch(
    nodes: &Nodes,
    request: v1::ListWaitersRequest,
) -> Result<QueueReport, CommandError> {
    let reply = call_first_available(nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).list_waiters(request).await
    });
    Ok(parse_waiters(reply.await?)?)
}

/// Prints a page of a queue.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn run(args: WaitersArgs) -> Result<(), CommandError> {
    let key = args.key.into_key();
    let offset = args.offset;
    let count = args.count;
    let request = v1::ListWaitersRequest { key: Some(to_key(&key)), offset: offset.into(), count };
    let nodes = args.nodes.resolve()?;
    let report = fetch(&nodes, request).await?;
    if args.json {
        return admin::write(&admin::json_line(&JsonWaiters::new(&report, &key, offset as usize))?);
    }
    admin::write(&page(&report, offset as usize))?;
    // Scripts read each line of the standard output as a row.
    for remedy in remedies(&report, &key, &nodes) {
        admin::warn(&remedy);
    }
    Ok(())
}

/// A caller's text, cut so that a long one does not widen all rows. The JSON has all of it.
pub(super) fn cell(text: &str) -> String {
    const MAX_CHARACTERS: usize = 60;
    match text.chars().count() {
        0 => "-".to_owned(),
        1..=MAX_CHARACTERS => printable(text),
        _ => printable(&text.chars().take(MAX_CHARACTERS - 1).collect::<String>()) + "…",
    }
}

/// The probable time until the grant of a waiter, if that is known.
pub(super) fn estimate(waiter: &WaiterReport) -> Option<String> {
    waiter.estimated_wait.map(|wait| format!("about {:.1} s", wait.as_secs_f64()))
}

fn page(QueueReport { total, waiters, .. }: &QueueReport, offset: usize) -> String {
    if *total == 0 {
        return "no requests are waiting\n".to_owned();
    }
    let row = |(position, waiter): (usize, &WaiterReport)| {
        Row::Full([
            position.to_string(),
            waiter.niceness.get().to_string(),
            seconds(waiter.waited),
            cell(&waiter.tenant),
            cell(&waiter.label),
            printable(&waiter.cause.to_string()),
            estimate(waiter).unwrap_or_else(|| "unknown".to_owned()),
        ])
    };
    let rows: Vec<_> = (offset + 1..).zip(waiters).map(row).collect();
    let shown = offset + rows.len();
    let rest = match total.saturating_sub(shown) {
        _ if rows.is_empty() => format!("only {total} requests are waiting\n"),
        0 => String::new(),
        more => format!("{more} more: continue with --offset {shown}\n"),
    };
    table(HEAD, HEAD.len(), &rows) + &rest
}

/// The different remedies of the waits that need attention.
fn remedies(report: &QueueReport, key: &ConnectionKey, nodes: &Nodes) -> Vec<String> {
    const MAX_REMEDIES: usize = 3;
    let mut remedies = Vec::new();
    let unusual = report.waiters.iter().filter(|waiter| waiter.cause.is_unusual());
    for remedy in unusual.filter_map(|waiter| waiter.cause.remedy(key, nodes.flag_value())) {
        if remedies.len() < MAX_REMEDIES && !remedies.contains(&remedy) {
            remedies.push(remedy);
        }
    }
    remedies
}
