//! Whether the cluster grants, and goes on doing so.

use std::time::Duration;

use super::finding::{Check, Finding, Severity, named, roughly};
use crate::admin::NotReady;
use crate::wire::v1;

/// How long a start may take, and how long a node may need to meet all replicas.
const START_TAKES: Duration = Duration::from_secs(10);

/// How long a replica may be silent: on a busy machine, and after it has announced its end.
const STALL_TAKES: Duration = Duration::from_secs(3);
const RESTART_TAKES: Duration = Duration::from_secs(60);

/// The state of the node that answers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Condition {
    Starting,
    Serving,
    Outage(NotReady),
}

/// What the node that answers knows without calling another.
pub(super) fn of_own_view(own: &v1::Examination, condition: &Condition) -> Vec<Finding> {
    let network = own.network.as_ref();
    let uptime = Duration::from_millis(own.uptime_millis);
    let cause = network.and_then(|network| network.outage.as_deref());
    let of_condition = match condition {
        Condition::Serving => None,
        Condition::Starting => Some(Check::Cluster.finds(
            "starting",
            Severity::problem_if(uptime >= START_TAKES),
            &format!("This node has been starting for {}, and grants nothing.", roughly(uptime)),
            cause.unwrap_or("If this lasts, its log shows what it waits for."),
        )),
        Condition::Outage(reason) => Some(Check::Cluster.finds(
            "outage",
            Severity::Problem,
            &format!("Nothing is granted: {reason}."),
            cause.unwrap_or("Check that a majority of the voters runs, and can reach this node."),
        )),
    };
    let silent = network.into_iter().flat_map(|network| &network.silent_replicas);
    of_condition.into_iter().chain(silent.map(|replica| of_silent(replica, uptime))).collect()
}

fn of_silent(replica: &v1::SilentReplica, uptime: Duration) -> Finding {
    let is_overdue = match replica.silent_millis.map(Duration::from_millis) {
        Some(silence) if replica.has_announced_leaving => silence >= RESTART_TAKES,
        Some(silence) => silence >= STALL_TAKES,
        None => uptime >= START_TAKES,
    };
    let moved = if replica.owns_connections { "" } else { " Its connections have moved." };
    Check::Cluster
        .finds(
            "nodeDown",
            Severity::problem_if(is_overdue),
            &format!("Node {} does not answer.{moved}", replica.description),
            "Restart it, or start a new node. The cluster needs a majority of its voters.",
        )
        .about(&replica.description)
}

/// The wait of a new cluster, of which `left` remains.
pub(super) fn of_wait(left: Duration, nodes: &[v1::Examination]) -> Option<Finding> {
    let left = Some(left.as_secs()).filter(|left| *left > 0)?;
    let probation = nodes.iter().find_map(|node| node.network.as_ref()?.probation.as_deref());
    let probation = probation.map(|text| format!(" {text}")).unwrap_or_default();
    Some(Check::Cluster.finds(
        "coldStart",
        Severity::Note,
        &format!(
            "The cluster is new, and a former one may have used the limits. So a connection waits \
             while its window is longer than the cluster's age. That ends within {left} s.\
             {probation}"
        ),
        "If no cluster came before, `turnstile end-wait` ends the wait.",
    ))
}

/// A cluster that is about to stop, and one that grants beside another.
pub(super) fn of_safety(nodes: &[v1::Examination]) -> Vec<Finding> {
    let networks = || nodes.iter().filter_map(|node| node.network.as_ref());
    let stop = networks().find_map(|network| network.stop_warning.as_ref()).map(|warning| {
        let left = roughly(Duration::from_millis(warning.left_millis));
        let (cause, remedy) = if warning.addresses.is_empty() {
            ("it cannot look up the records of its peers".to_owned(), "Check DNS.")
        } else {
            let cause = format!(
                "another one may be forming at listed addresses that do not answer ({})",
                warning.addresses
            );
            (cause, "Start these nodes, remove them from the records, or check DNS.")
        };
        Check::Cluster.finds(
            "stopsForSafety",
            Severity::Problem,
            &format!("The cluster stops granting in about {left}, because {cause}."),
            remedy,
        )
    });
    let rival = named(networks().find_map(|network| network.rival.as_ref())).map(|rival| {
        Check::Cluster.finds(
            "twoClusters",
            Severity::Problem,
            &format!("Node {rival} grants, too. Callers that use both clusters exceed limits."),
            "If that cluster serves other callers, correct `peers`. Otherwise stop its nodes, and \
             start them without their data, so that they join this one.",
        )
    });
    stop.into_iter().chain(rival).collect()
}

/// The nodes that answer, but make no progress or have lost their connections.
pub(super) fn of_health(nodes: &[v1::Examination]) -> Vec<Finding> {
    let stalled = nodes.iter().filter_map(|node| {
        Some(Check::Cluster.finds(
            "nodeStalled",
            Severity::Problem,
            &format!("Node {} {}.", node.description, node.stall.as_ref()?),
            "The node continues by itself when the cause is gone.",
        ))
    });
    let networks =
        nodes.iter().filter(|node| node.is_leader).filter_map(|node| node.network.as_ref());
    let excluded = networks.flat_map(|network| &network.excluded).map(|node| {
        Check::Cluster.finds(
            "nodeUnhealthy",
            Severity::problem_if(!node.was_silent),
            &format!("Node {} owns no connections, because {}.", node.description, node.cause),
            "It gets them back when it has been healthy for 1 to 32 s.",
        )
    });
    stalled.chain(excluded).collect()
}

pub(super) fn summary(own: &v1::Examination) -> String {
    match own.network.as_ref().map(|network| network.voters) {
        None => "The node grants.".to_owned(),
        Some(..=1) => "The cluster grants. It has one voter, and tolerates no failure.".to_owned(),
        Some(voters) => format!("The cluster grants, and its {voters} voters answer."),
    }
}
