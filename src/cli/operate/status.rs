//! `turnstile status`: shows the state of the nodes of a cluster.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use futures_util::future::join_all;

use super::overview::{Cluster, Overview, since_quorum};
use super::report::JsonOverview;
use crate::admin::{
    self, CommandError, NODES_VARIABLE, NodeResult, Nodes, NodesArgs, REPLY_TIMEOUT, printable,
};
use crate::table::{Row, table};
use crate::time::timeout;
use crate::wire::v1::recovery_service_client::RecoveryServiceClient;
use crate::wire::v1::{GetOutageRequest, GetStatusResponse};

/// Commits that take at least this long are reported.
const SLOW_COMMIT: Duration = Duration::from_millis(20);

/// How a node's answer begins until it has joined its cluster.
const STARTING: &str = "the node is starting";

/// Scripts read the columns by their positions, so new ones come last.
const HEAD: [&str; 11] = [
    "node",
    "address",
    "state",
    "term",
    "epoch",
    "since quorum",
    "log/applied",
    "connections",
    "waiters",
    "release",
    "name",
];

/// The columns from this one on are aligned to the right.
const FIRST_NUMBER_COLUMN: usize = 3;

/// Flags of `turnstile status`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Example:
  turnstile status --node 10.0.0.1:7878,10.0.0.2:7878,10.0.0.3:7878")]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object instead of a table
    #[arg(long)]
    json: bool,
}

/// Prints the state of all nodes. The exit code is 1 if a node does not reply, or the cluster
/// grants nothing.
///
/// # Errors
/// See [`CommandError`].
pub(crate) async fn run(args: StatusArgs) -> Result<ExitCode, CommandError> {
    let nodes = args.nodes.resolve()?;
    let (answers, outages) = tokio::join!(super::statuses(&nodes), outages(&nodes));
    let overview = Overview::of(&answers);
    let rows: Vec<(&str, &NodeResult<GetStatusResponse>)> =
        nodes.addresses().iter().map(String::as_str).zip(&answers).collect();
    admin::write(&if args.json {
        let overview = JsonOverview::new(&overview, nodes.addresses(), &answers);
        admin::json_line(&overview.with_outages(&outages))?
    } else {
        page(&rows, &overview, &outages)
    })?;
    let is_healthy = answers.iter().all(Result::is_ok) && overview.is_led() && outages.is_empty();
    Ok(if is_healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The different causes and remedies that the nodes report.
pub(crate) async fn outages(nodes: &Nodes) -> BTreeSet<String> {
    let outage = async |address: &String| {
        let mut client = RecoveryServiceClient::new(nodes.connect(address).await.ok()?);
        client.get_outage(GetOutageRequest {}).await.ok()?.into_inner().outage
    };
    let calls = nodes.addresses().iter().map(|address| timeout(REPLY_TIMEOUT, outage(address)));
    join_all(calls).await.into_iter().flatten().flatten().map(|text| printable(&text)).collect()
}

/// A table of the nodes, and a summary of each cluster.
fn page(
    nodes: &[(&str, &NodeResult<GetStatusResponse>)],
    overview: &Overview,
    outages: &BTreeSet<String>,
) -> String {
    let rows = nodes.iter().map(|(address, answer)| {
        let address = (*address).to_owned();
        let state = overview.state(answer).name().to_owned();
        match answer {
            Err(reason) => Row::Remark(vec!["-".to_owned(), address, state], reason.clone()),
            Ok(status) => Row::Full([
                printable(&status.node),
                address,
                state,
                status.term.to_string(),
                status.epoch.to_string(),
                since_quorum(status).map_or_else(
                    || "-".to_owned(),
                    |since| format!("{:.3} s", since.as_secs_f64()),
                ),
                format!("{}/{}", status.last_log_index, status.applied_index),
                status.active_keys.to_string(),
                status.waiters.to_string(),
                printable(&status.release),
                printable(status.name.as_deref().unwrap_or("-")),
            ]),
        }
    });
    let rows: Vec<Row<11>> = rows.collect();
    let clusters = overview.clusters.values().map(|cluster| {
        let remarks = commit_latency(cluster) + &pending_upgrade(cluster, nodes);
        cluster_line(cluster) + &cluster.exits.concat() + &remarks
    });
    let led = overview.clusters.values().filter(|cluster| cluster.leader.is_some()).count();
    let several = (led > 1).then(|| {
        format!("{led} clusters grant: callers that use more than one can exceed their limits\n")
    });
    let subject = if led > 0 { "a node grants nothing" } else { "nothing is granted" };
    let causes = outages.iter().map(|outage| format!("{subject}: {outage}\n"));
    let is_leaderless = !overview.clusters.is_empty() && !overview.is_led();
    let no_leader = (is_leaderless && outages.is_empty()).then(|| {
        "there is no leader, so nothing is granted: check that a majority of the voters runs\n"
            .to_owned()
    });
    let mut reasons = nodes.iter().filter_map(|(_, answer)| answer.as_ref().err());
    let no_node = (overview.clusters.is_empty() && outages.is_empty()).then(|| {
        if reasons.any(|reason| reason.starts_with(STARTING)) {
            return "the cluster is starting: try again in a few seconds\n".to_owned();
        }
        format!(
            "no node answers: check that one runs there, or give other addresses with --node or \
             {NODES_VARIABLE}\n"
        )
    });
    [table(HEAD, FIRST_NUMBER_COLUMN, &rows), "\n".to_owned()]
        .into_iter()
        .chain(clusters)
        .chain(several)
        .chain(no_leader)
        .chain(causes)
        .chain(no_node)
        .collect::<String>()
        .trim_end()
        .to_owned()
        + "\n"
}

/// A line about the round trip between the nodes if it makes commits slow.
fn commit_latency(Cluster { commit_round_trip, .. }: &Cluster) -> String {
    let Some(takes) = commit_round_trip.filter(|takes| *takes >= SLOW_COMMIT) else {
        return String::new();
    };
    format!(
        "each commit takes at least {} ms, the round trip from the leader to the closest majority \
         of voters\n",
        takes.as_millis()
    )
}

fn cluster_line(cluster: &Cluster) -> String {
    let Cluster { id, up, voters, tracked, .. } = cluster;
    let present = cluster.replicas().filter(|replica| up.contains(*replica)).count();
    let voters = voters.len();
    let all = cluster.replicas().count();
    let id = printable(id);
    format!(
        "cluster {id}: {present} of {all} replicas are up, {voters} of them voters, {tracked} \
         connections tracked\n"
    )
}

/// A line about nodes whose old release keeps the ledger at its level, if there are any.
fn pending_upgrade(cluster: &Cluster, nodes: &[(&str, &NodeResult<GetStatusResponse>)]) -> String {
    let Cluster { id, level, newest_level, .. } = cluster;
    if newest_level <= level {
        return String::new();
    }
    let is_behind =
        |status: &GetStatusResponse| status.cluster == *id && status.newest_level < *newest_level;
    let behind = nodes.iter().filter_map(|(address, answer)| {
        answer.as_ref().ok().filter(|status| is_behind(status)).map(|status| (address, status))
    });
    let behind: Vec<String> = behind
        .map(|(address, status)| format!("{address} (release {})", printable(&status.release)))
        .collect();
    let condition = if behind.is_empty() {
        "follows within seconds, unless a replica is down or an unlisted node needs an upgrade"
            .to_owned()
    } else {
        format!("requires an upgrade of {}", behind.join(", "))
    };
    format!("the ledger is at level {level}; level {newest_level} {condition}\n")
}
