//! The status of a node and its cluster.

use serde::Serialize;

use super::deprecated::{FormerPeerFields, FormerStatusFields};
use super::value::in_seconds;
use crate::wire::v1;

/// The status of a node, and of the cluster as this node sees it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JsonStatus {
    node: String,
    cluster: String,
    role: &'static str,
    release: String,
    term: u64,
    epoch: u64,
    leader: Option<String>,
    is_leader: bool,
    /// Time since a majority last acknowledged the leader; `None` at other nodes.
    since_quorum_seconds: Option<f64>,
    voters: Vec<String>,
    learners: Vec<String>,
    members: Vec<String>,
    last_log_index: u64,
    applied_index: u64,
    level: u32,
    newest_level: u32,
    tracked: u64,
    active_keys: u64,
    waiters: u64,
    peers: Vec<JsonPeer>,
    #[serde(flatten)]
    former: FormerStatusFields,
}

/// Another node, as last seen by the node that reports.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct JsonPeer {
    address: String,
    node: Option<String>,
    silent_for_seconds: Option<f64>,
    round_trip_seconds: Option<f64>,
    last_error: Option<String>,
    #[serde(flatten)]
    former: FormerPeerFields,
}

impl From<v1::GetStatusResponse> for JsonStatus {
    fn from(status: v1::GetStatusResponse) -> Self {
        Self {
            role: match status.role() {
                v1::Role::Unspecified => "unspecified",
                v1::Role::Voter => "voter",
                v1::Role::Learner => "learner",
                v1::Role::Observer => "observer",
            },
            node: status.node,
            cluster: status.cluster,
            release: status.release,
            term: status.term,
            epoch: status.epoch,
            leader: status.leader,
            is_leader: status.is_leader,
            since_quorum_seconds: status.since_quorum.map(in_seconds),
            voters: status.voters,
            learners: status.learners.clone(),
            members: status.members,
            last_log_index: status.last_log_index,
            applied_index: status.applied_index,
            level: status.level,
            newest_level: status.newest_level,
            tracked: status.tracked,
            active_keys: status.active_keys,
            waiters: status.waiters,
            peers: status.peers.into_iter().map(JsonPeer::from).collect(),
            former: FormerStatusFields {
                learners: status.learners,
                active_keys: status.active_keys,
            },
        }
    }
}

impl From<v1::Peer> for JsonPeer {
    fn from(peer: v1::Peer) -> Self {
        Self {
            address: peer.address,
            node: peer.node,
            silent_for_seconds: peer.silent_for.map(in_seconds),
            round_trip_seconds: peer.round_trip.map(in_seconds),
            last_error: peer.last_error.clone(),
            former: FormerPeerFields { last_error: peer.last_error },
        }
    }
}
