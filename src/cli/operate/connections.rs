//! `turnstile connections`: shows the busiest connections of the cluster, or one connection in
//! detail.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::process::ExitCode;
use std::time::Duration;

use super::budgets::Fill;
use super::limits::list_of;
use super::overview::describe_node;
use crate::admin::{
    self, CommandError, ConnectionArgs, Nodes, NodesArgs, call_first_available, printable, seconds,
};
use crate::engine::accounting::limiter::Share;
use crate::engine::model::grant::NodeId;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::policy::Policy;
use crate::engine::scheduling::shard::ClientShares;
use crate::engine::scheduling::shard::{
    ConnectionReport, PauseStatus, ScopeReport, ScopesReport, WaiterReport,
};
use crate::table::{Row, table};
use crate::wire::admin::{
    DEFAULT_TOP, MAX_TOP, parse_connection_report, parse_node_ids, parse_policy,
};
use crate::wire::allocation::to_rate;
use crate::wire::fields::to_key;
use crate::wire::json::{JsonConnection, JsonConnections, JsonPolicy};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

const HEAD: [&str; 7] =
    ["connection", "owner", "paused", "limits", "by niceness", "waiting", "longest wait"];

/// Scripts read the columns by their positions, so the new one comes last.
const HEAD_WITH_NAME: [&str; 8] =
    [HEAD[0], HEAD[1], HEAD[2], HEAD[3], HEAD[4], HEAD[5], HEAD[6], "owner name"];

/// The columns from this one on are numbers.
const FIRST_NUMBER_COLUMN: usize = 5;

/// How many shares of a connection are shown.
const SHOWN_SHARES: usize = 10;

/// The flag that limits the number of connections.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct TopArgs {
    /// Number of connections to show
    #[arg(
        long,
        value_name = "COUNT",
        value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_TOP)),
        default_value_t = DEFAULT_TOP
    )]
    top: u32,
}

/// The flags of `turnstile connections`, or its subcommand.
#[derive(Debug, clap::Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_long_help = "\
Examples:
  turnstile connections --top 5
  turnstile connections show --platform slack --connection acme"
)]
pub(crate) struct ConnectionsCommand {
    #[command(subcommand)]
    command: Option<ConnectionCommand>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Debug, clap::Subcommand)]
enum ConnectionCommand {
    /// Show one connection or scope: its waiting requests, its limits, and who holds its
    /// concurrency slots
    #[command(
        after_long_help = "Example:\n  turnstile connections show --platform slack --connection \
                           acme"
    )]
    Show(ConnectionArgs),
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    #[command(flatten)]
    top: TopArgs,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object instead of a table
    #[arg(long)]
    json: bool,
}

/// The busiest connections of a cluster.
pub(super) struct Busiest {
    /// Each with its owner.
    connections: Vec<(NodeId, ConnectionReport)>,
    /// The owners that did not reply.
    missing: Vec<NodeId>,
    names: BTreeMap<NodeId, String>,
    /// The number of waiters in the whole cluster.
    pub(super) waiters: Option<u64>,
}

impl Busiest {
    pub(super) fn to_json(&self) -> JsonConnections {
        let name_of = |node: NodeId| self.names.get(&node).cloned();
        JsonConnections::new(&self.connections, &self.missing, name_of)
    }
}

/// Gets the busiest connections from the first node that can serve the request.
///
/// # Errors
/// [`CommandError`] if no node can.
pub(super) async fn fetch(
    nodes: &Nodes,
    TopArgs { top }: TopArgs,
) -> Result<Busiest, CommandError> {
    let request = v1::ListConnectionsRequest { top };
    let reply = call_first_available(nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).list_connections(request).await
    });
    let v1::ListConnectionsResponse { connections, missing, waiters } = reply.await?;
    let name_in = |report: &v1::ConnectionReport| {
        NodeId::from_digits(&report.owner).zip(report.owner_name.clone())
    };
    let names = connections.iter().filter_map(name_in).collect();
    let connections = connections.into_iter().map(parse_connection_report);
    let connections = connections.collect::<Result<_, _>>()?;
    Ok(Busiest { connections, missing: parse_node_ids("missing", &missing)?, names, waiters })
}

/// A table of at most `width` columns, and the owners that are missing in it.
pub(super) fn page(Busiest { connections, missing, names, .. }: &Busiest, width: usize) -> String {
    let with_name = |(owner, report): &(NodeId, ConnectionReport)| {
        let [key, id, paused, limits, by_niceness, waiting, longest] = cells(*owner, report);
        let name = printable(names.get(owner).map_or("-", String::as_str));
        Row::Full([key, id, paused, limits, by_niceness, waiting, longest, name])
    };
    let named: Vec<Row<8>> = connections.iter().map(with_name).collect();
    let rows: Vec<Row<7>> =
        connections.iter().map(|(owner, report)| Row::Full(cells(*owner, report))).collect();
    let tables = [
        table(HEAD_WITH_NAME, FIRST_NUMBER_COLUMN, &named),
        table(HEAD, FIRST_NUMBER_COLUMN, &rows),
    ];
    let fits = |page: &String| page.lines().all(|line| console::measure_text_width(line) <= width);
    let narrow = || super::narrow::page(connections.iter().map(|(_, report)| report), width);
    let mut page = tables.into_iter().find(fits).unwrap_or_else(narrow);
    if rows.is_empty() {
        page.push_str("(no requests are waiting, and all windows are empty)\n");
    }
    if !missing.is_empty() {
        let missing: Vec<String> = missing.iter().map(NodeId::to_string).collect();
        // Writing to a string does not fail.
        writeln!(page, "\nincomplete: these owners did not reply: {}", missing.join(", ")).ok();
    }
    page
}

fn cells(owner: NodeId, report: &ConnectionReport) -> [String; 7] {
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    let joined = |parts: Vec<String>| or_dash((!parts.is_empty()).then(|| parts.join(", ")));
    let waiting = report.waiting.iter();
    let fills =
        report.limits.iter().map(|&(limit, used)| Fill::of(report, None, limit, used).summary());
    [
        printable(&report.key.to_string()),
        owner.to_string(),
        or_dash(report.pause.map(pause)),
        joined(fills.collect()),
        joined(waiting.map(|(niceness, count)| format!("{}: {count}", niceness.get())).collect()),
        report.waiters().to_string(),
        or_dash(report.longest_wait.map(seconds)),
    ]
}

/// The rest of a pause.
fn pause(pause: PauseStatus) -> String {
    match pause {
        PauseStatus::For(left) => format!("for {}", seconds(left)),
        PauseStatus::UntilResumed => "until resumed".to_owned(),
    }
}

/// Prints the busiest connections, or one connection. The exit code is 1 if an owner did not reply.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn run(command: ConnectionsCommand) -> Result<ExitCode, CommandError> {
    let args = match command.command {
        Some(ConnectionCommand::Show(args)) => return show(args).await,
        None => command.list,
    };
    let busiest = fetch(&args.nodes.resolve()?, args.top).await?;
    admin::write(&if args.json {
        admin::json_line(&busiest.to_json())?
    } else {
        page(&busiest, usize::MAX)
    })?;
    Ok(if busiest.missing.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Gets the report on one connection or scope.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(super) async fn fetch_one(
    nodes: &Nodes,
    key: &ConnectionKey,
) -> Result<v1::GetConnectionResponse, CommandError> {
    let request = v1::GetConnectionRequest { key: Some(to_key(key)) };
    let reply = call_first_available(nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).get_connection(request).await
    });
    reply.await
}

async fn show(args: ConnectionArgs) -> Result<ExitCode, CommandError> {
    let nodes = args.nodes.resolve()?;
    let key = args.key.into_key();
    let v1::GetConnectionResponse { connection, policy, holders } = fetch_one(&nodes, &key).await?;
    let owner_name = connection.as_ref().and_then(|report| report.owner_name.clone());
    let connection = parse_connection_report(connection.unwrap_or_default())?;
    let policy = policy.map(|policy| parse_policy("policy", Some(policy))).transpose()?;
    admin::write(&if args.json {
        let policy = policy.as_ref().map(JsonPolicy::from);
        let json = JsonConnection::from(&connection).with_owner_name(owner_name);
        admin::json_line(&json.with_holders(holders).with_policy(policy))?
    } else {
        let (owner, report) = &connection;
        let outlook = outlook(&nodes, report).await;
        let holders = super::holders::page(report, holders.as_ref());
        details(*owner, report, owner_name.as_deref(), policy.as_ref()) + &outlook + &holders
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Why the first request of a connection waits, and when it and the last one will probably start.
/// Empty if none waits, or no node replies.
async fn outlook(nodes: &Nodes, report: &ConnectionReport) -> String {
    if report.waiters() == 0 || report.key.scope().is_some() {
        return String::new();
    }
    let first = waiter_at(nodes, &report.key, 0).await;
    let last = match report.waiters() - 1 {
        0 => None,
        offset => waiter_at(nodes, &report.key, offset as u64).await,
    };
    let cause = first.as_ref().map(|waiter| printable(&waiter.cause.to_string()));
    let start = |waiter: Option<WaiterReport>| {
        Some(format!("starts in {}", super::waiters::estimate(&waiter?)?))
    };
    let cause = cause.map(|cause| format!("waits because {cause}"));
    let lines = [("first", cause), ("", start(first)), ("last", start(last))].into_iter();
    lines.filter_map(|(name, text)| Some(format!("  {name:9}{}\n", text?))).collect()
}

async fn waiter_at(nodes: &Nodes, key: &ConnectionKey, offset: u64) -> Option<WaiterReport> {
    let request = v1::ListWaitersRequest { key: Some(to_key(key)), offset, count: 1 };
    super::waiters::fetch(nodes, request).await.ok()?.waiters.pop()
}

fn details(
    owner: NodeId,
    report: &ConnectionReport,
    owner_name: Option<&str>,
    policy: Option<&(LimitPattern, Policy)>,
) -> String {
    let set = match policy {
        Some((pattern, policy)) => {
            let pattern = printable(&pattern.to_string());
            format!("{}, set by an operator for {pattern}", list_of(&policy.limits))
        }
        None => "stated by its callers".to_owned(),
    };
    let owner = describe_node(&owner.to_string(), owner_name);
    let mut lines = vec![("owner", format!("node {owner}")), ("limits", set)];
    for &(limit, used) in &report.limits {
        let fill = Fill::of(report, None, limit, used);
        let reset = report.resets_in(&limit).map(|left| format!(", resets in {}", hours(left)));
        lines.push(("used", fill.usage() + &reset.unwrap_or_default()));
        lines.extend(fill.budget_lines());
        for reading in report.ignored_readings(None, &limit) {
            lines.push(("ignored", format!("{} ago: {reading}", seconds(reading.age))));
        }
    }
    lines.push(("paused", report.pause.map_or_else(|| "no".to_owned(), pause)));
    lines.push((
        "waiting",
        match report.longest_wait {
            // The report on a scope has no longest wait.
            None if report.waiters() > 0 => report.waiters().to_string(),
            None => "none".to_owned(),
            Some(longest) => format!("{}, the longest for {}", report.waiters(), seconds(longest)),
        },
    ));
    lines.extend(
        report
            .waiting
            .iter()
            .map(|(niceness, count)| ("", format!("{count} of niceness {}", niceness.get()))),
    );
    lines.extend(scopes(report));
    if report.clients.count > 0 {
        lines.extend(shares(&report.clients));
    }
    let lines = lines.into_iter().map(|(name, text)| format!("  {name:9}{text}\n"));
    std::iter::once(format!("{}\n", printable(&report.key.to_string()))).chain(lines).collect()
}

/// How many tenants wait, how many scopes there are, and which of them block requests.
fn scopes(report: &ConnectionReport) -> Vec<(&'static str, String)> {
    let ScopesReport { count, tenants, blocking, .. } = report.scopes();
    let blocker = |ScopeReport { name, waiting, limits, pause: paused }: &ScopeReport| {
        let usages = limits.iter().map(|&(limit, used)| {
            format!(", {}", Fill::of(report, Some(name), limit, used).summary())
        });
        let paused = paused.map(|paused| format!(", paused {}", pause(paused)));
        let state: String = paused.into_iter().chain(usages).collect();
        // In quotes, so that no name can pass for the state of another scope.
        ("", format!("{} blocks {waiting}{state}", printable(&format!("{:?}", name.as_str()))))
    };
    let tenants = (*tenants > 0).then(|| ("tenants", format!("{tenants} waiting")));
    let count = (*count > 0).then(|| ("scopes", format!("{count} in use")));
    tenants.into_iter().chain(count).chain(blocking.iter().map(blocker)).collect()
}

/// How many clients share the connection, and the largest shares.
fn shares(ClientShares { count, largest, .. }: &ClientShares) -> Vec<(&'static str, String)> {
    let share = |(client, share): &(String, Share)| {
        ("", format!("{:.1} per second for {}", to_rate(share.rate), printable(client)))
    };
    let clients = if *count == 1 { "client" } else { "clients" };
    let more = count.saturating_sub(SHOWN_SHARES);
    std::iter::once(("shared", format!("by {count} {clients}")))
        .chain(largest.iter().take(SHOWN_SHARES).map(share))
        .chain((more > 0).then(|| ("", format!("and {more} more"))))
        .collect()
}

/// Formats a long duration, rounded up to a minute.
fn hours(span: Duration) -> String {
    let minutes = span.as_millis().div_ceil(60_000);
    format!("{} h {} min", minutes / 60, minutes % 60)
}
