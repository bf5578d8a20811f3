//! `turnstile allocations`: how clients share the limits of resources.

use std::io::{self, IsTerminal as _};
use std::time::Duration;

use crate::admin::{
    self, CommandError, LimitList, Nodes, NodesArgs, call_first_available, limit_list, printable,
};
use crate::screen::Screen;
use crate::shutdown::Signals;
use crate::spelling;
use crate::table::{Row, table};
use crate::time;
use crate::wire::fields::{parse_limits, to_limit};
use crate::wire::v1;
use crate::wire::v1::SharingPolicy;
use crate::wire::v1::allocation_service_client::AllocationServiceClient;

use super::limits::list_of;

const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// The subcommands of `turnstile allocations`.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum AllocationsCommand {
    /// Show the resources, their limits, and how many clients share each
    List(ListArgs),
    /// Set the limit of a resource, and how clients share it
    Set(SetArgs),
    /// Delete the limit of a resource; exit code 1 if there is none
    Delete(DeleteArgs),
    /// Like `list`, updated every second until Ctrl-C
    Watch(ListArgs),
}

/// Flags of `turnstile allocations list` and `watch`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "Example:\n  turnstile allocations list")]
pub(crate) struct ListArgs {
    #[command(flatten)]
    nodes: NodesArgs,
}

/// Flags of `turnstile allocations set`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile allocations set api --rate 100
  turnstile allocations set slack/acme --limit 1000/60s --sharing max-min-fair")]
pub(crate) struct SetArgs {
    /// Resource: PLATFORM/CONNECTION, or a connection of platform `resource`
    #[arg(value_name = "RESOURCE")]
    resource: String,
    /// Requests per second of all clients together, such as 100 or 30/min; 0 ends all shares
    #[arg(long, value_name = "RATE", value_parser = spelling::rate, allow_hyphen_values = true)]
    rate: Option<f64>,
    /// Requests that all clients together may make at once [default: one second's worth]
    #[arg(long, value_name = "COUNT", requires = "rate", allow_hyphen_values = true)]
    burst: Option<f64>,
    /// Limit of the platform as COUNT/WINDOW, such as 100/60s, instead of a rate; repeatable
    #[arg(
        long = "limit",
        value_name = "COUNT/WINDOW",
        value_parser = limit_list,
        conflicts_with = "rate",
        required_unless_present = "rate",
        allow_hyphen_values = true
    )]
    limits: Vec<LimitList>,
    /// How the limit is divided
    #[arg(long, value_name = "POLICY", value_enum, default_value = "equal")]
    sharing: SharingArg,
    /// The most that one client gets with --sharing static, in requests per second
    #[arg(
        long,
        value_name = "RATE",
        value_parser = spelling::rate,
        required_if_eq("sharing", "static")
    )]
    static_rate: Option<f64>,
    /// The part of the limit that clients may get, from 0 to 1 [default: 1]
    #[arg(long, value_name = "PART", value_parser = spelling::part, allow_hyphen_values = true)]
    leasable: Option<f64>,
    #[command(flatten)]
    nodes: NodesArgs,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum SharingArg {
    /// Each client gets the same
    Equal,
    /// At most what a client wants; the others divide the rest
    MaxMinFair,
    /// More for clients that want more than an equal part
    Proportional,
    /// What a client wants, at most --static-rate
    Static,
}

/// Flags of `turnstile allocations delete`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "Example:\n  turnstile allocations delete api")]
pub(crate) struct DeleteArgs {
    /// Resource: PLATFORM/CONNECTION, or a connection of platform `resource`
    #[arg(value_name = "RESOURCE")]
    resource: String,
    #[command(flatten)]
    nodes: NodesArgs,
}

/// Runs a subcommand at the first node that can serve it.
///
/// # Errors
/// [`CommandError`] if no node can, or if the limit does not exist.
pub(crate) async fn run(command: AllocationsCommand) -> Result<(), CommandError> {
    match command {
        AllocationsCommand::List(args) => admin::write(&page(&args.nodes.resolve()?).await?),
        AllocationsCommand::Watch(args) => watch(&args.nodes.resolve()?).await,
        AllocationsCommand::Set(args) => set(args).await,
        AllocationsCommand::Delete(args) => delete(args).await,
    }
}

async fn watch(nodes: &Nodes) -> Result<(), CommandError> {
    let mut signals = Signals::listen().map_err(|source| CommandError::Signals { source })?;
    let screen = io::stdout().is_terminal().then(Screen::enter);
    loop {
        let next = async {
            let page = page(nodes).await?;
            match &screen {
                Some(screen) => screen.draw(&page),
                None => admin::write(&page)?,
            }
            time::sleep(WATCH_INTERVAL).await;
            Ok::<_, CommandError>(())
        };
        tokio::select! {
            () = signals.shutdown_requested() => return Ok(()),
            next = next => next?,
        }
    }
}

async fn page(nodes: &Nodes) -> Result<String, CommandError> {
    let listed =
        call_first_available(nodes, v1::ListResourcesRequest {}, async |channel, request| {
            AllocationServiceClient::new(channel).list_resources(request).await
        });
    let resources = listed.await?.resources;
    if resources.is_empty() {
        return Ok("no resource has a limit: see `turnstile allocations set --help`\n".to_owned());
    }
    let row = |found: &v1::GetResourceLimitResponse| {
        let resource = found.resource.clone().unwrap_or_default();
        let sharing = resource.sharing().as_str_name().trim_start_matches("SHARING_POLICY_");
        Row::Full([
            printable(&resource.resource_id),
            limit_text(&resource),
            sharing.to_lowercase().replace('_', "-"),
            found.active_client_count.to_string(),
        ])
    };
    let rows: Vec<Row<4>> = resources.iter().map(row).collect();
    Ok(table(["resource", "limit", "sharing", "clients"], 3, &rows))
}

fn limit_text(resource: &v1::ResourceLimit) -> String {
    match parse_limits("limits", &resource.limits) {
        Ok(limits) => list_of(&limits),
        Err(_) => match resource.burst.filter(|burst| (burst - resource.rate).abs() >= 1.0) {
            Some(burst) => format!("{} per second, bursts of {burst}", resource.rate),
            None => format!("{} per second", resource.rate),
        },
    }
}

async fn set(args: SetArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let sharing = match args.sharing {
        SharingArg::Equal => SharingPolicy::Equal,
        SharingArg::MaxMinFair => SharingPolicy::MaxMinFair,
        SharingArg::Proportional => SharingPolicy::Proportional,
        SharingArg::Static => SharingPolicy::Static,
    };
    let resource = v1::ResourceLimit {
        resource_id: args.resource,
        rate: args.rate.unwrap_or_default(),
        burst: args.burst,
        limits: args.limits.concat().iter().map(to_limit).collect(),
        sharing: sharing.into(),
        static_rate: args.static_rate.unwrap_or_default(),
        leasable: args.leasable,
    };
    let request = v1::SetResourceLimitRequest { resource: Some(resource.clone()) };
    let set = call_first_available(&nodes, request, async |channel, request| {
        AllocationServiceClient::new(channel).set_resource_limit(request).await
    });
    set.await?;
    let name = printable(&resource.resource_id);
    admin::write(&format!("the clients of {name} share {}\n", limit_text(&resource)))
}

async fn delete(args: DeleteArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::DeleteResourceLimitRequest { resource_id: args.resource.clone() };
    let deleted = call_first_available(&nodes, request, async |channel, request| {
        AllocationServiceClient::new(channel).delete_resource_limit(request).await
    });
    deleted.await?;
    let name = printable(&args.resource);
    admin::write(&format!("the limit of {name} was deleted; all shares end within a lease\n"))
}
