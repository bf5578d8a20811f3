//! What is wrong with the cluster, and what an operator can do about it.

use serde::Serialize;

use crate::admin::{Admin, NodeId, NotReady, Status};
use crate::owner::Survey;

/// Something that needs attention.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonProblem {
    /// `outage`, `nodeDown`, `coldStart`, `upgrade` or `incomplete`.
    kind: &'static str,
    /// What is wrong, for people.
    text: String,
    /// What to do about it, for people.
    remedy: String,
}

pub(super) fn of(
    admin: &Admin,
    status: &Status,
    surveys: &[(NodeId, Option<Survey>)],
) -> Vec<JsonProblem> {
    let mut problems = Vec::new();
    let mut add = |kind, text: String, remedy: &str| {
        problems.push(JsonProblem { kind, text, remedy: remedy.to_owned() });
    };
    let outage = admin.ready().err().filter(|cause| {
        matches!(cause, NotReady::NoQuorum | NotReady::NoOwner | NotReady::Stopped { .. })
    });
    if let Some(cause) = &outage {
        let usual = "Check that a majority of the voters runs, and can reach this node.";
        add(
            "outage",
            format!("Nothing is granted: {cause}."),
            &admin.outage().unwrap_or(usual.into()),
        );
    }
    let replicas = status.voters.iter().chain(&status.learners);
    for node in replicas.filter(|node| !super::json::is_up(status, **node)) {
        let moved = if status.members.contains(node) { "" } else { " Its connections have moved." };
        add(
            "nodeDown",
            format!("Node {} does not answer.{moved}", admin.describe_node(*node)),
            "Restart it, or start a new node. The cluster needs a majority of its voters.",
        );
    }
    let answered = surveys.iter().filter_map(|(_, survey)| survey.as_ref());
    if let Some(left @ 1..) = answered.map(|survey| survey.cold_start_left.as_secs()).max() {
        let wait = admin.probation().map(|wait| format!(" {wait}")).unwrap_or_default();
        add(
            "coldStart",
            format!(
                "The cluster is new. It holds each connection back for one window, and for at most \
                 {left} s more.{wait}"
            ),
            "Wait. If no cluster has used these limits before, start the nodes with cold_start_hold = 0.",
        );
    }
    if status.level < status.newest_level {
        let text = "Some nodes run a former release, so figures may be incomplete.";
        add(
            "upgrade",
            text.to_owned(),
            "Upgrade all nodes. `turnstile status` names those that are left.",
        );
    } else if outage.is_none() {
        let missing = surveys.iter().filter(|(_, survey)| survey.is_none()).map(|(node, _)| *node);
        for node in missing.filter(|node| super::json::is_up(status, *node)) {
            let node = admin.describe_node(node);
            let text =
                format!("Node {node} has not answered in time, so its connections are missing.");
            add("incomplete", text, "If this lasts, check the load of that node.");
        }
    }
    problems
}
