//! The status of a node and its cluster.

use serde::Serialize;

use super::value::in_seconds;
use crate::wire::v1;

/// The status of a node, and of the cluster as this node sees it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Cluster"))]
pub struct JsonStatus {
    /// Id of the node that answers: 16 hexadecimal digits.
    node: String,
    /// Name of this node, by default that of its host or pod.
    name: Option<String>,
    /// Id of the cluster: 32 hexadecimal digits.
    cluster: String,
    /// Role of this node. Only voters and learners have the log.
    #[cfg_attr(feature = "openapi", schemars(extend("enum" = ["voter", "learner", "observer"])))]
    role: &'static str,
    /// Release version of this node.
    release: String,
    /// Raft term.
    term: u64,
    /// Epoch of the ring: the log index of the entry that created it.
    epoch: u64,
    /// Id of the leader. `null` if this node knows no leader.
    leader: Option<String>,
    /// True if this node considers itself the leader. A leader that is cut off keeps doing so; see
    /// `sinceQuorumSeconds`.
    is_leader: bool,
    /// Time since a majority last acknowledged the leader. `null` if this node is not the leader.
    since_quorum_seconds: Option<f64>,
    /// Ids of the nodes that have a copy of the log and vote.
    voters: Vec<String>,
    /// Ids of the nodes that have a copy of the log but do not vote.
    learners: Vec<String>,
    /// Ids of the nodes that own connections by the ring.
    members: Vec<String>,
    /// Index of the newest entry in this node's log.
    last_log_index: u64,
    /// Index of the newest entry that this node has applied to its ledger.
    applied_index: u64,
    /// Level of the rules by which the ledger applies entries.
    level: u32,
    /// Newest level that this node's release supports.
    newest_level: u32,
    /// Number of connections and scopes in the cluster's ledger: those with grants, limits or
    /// pauses that still count.
    tracked: u64,
    /// Number of connections that this node owns and holds in memory.
    active_keys: u64,
    /// Number of requests that wait in the queues of this node.
    waiters: u64,
    /// The other nodes, as this node last saw them.
    peers: Vec<JsonPeer>,
    /// The nodes that this one has seen leave the ring, and that have not returned: those of the
    /// last hour, and those that are still replicas. At most 5, the latest first.
    exits: Vec<JsonExit>,
}

/// A node that no longer owns connections.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonExit {
    /// Id of the node.
    node: String,
    /// Its name. `null` if it has never answered.
    name: Option<String>,
    /// Time since it left the ring.
    seconds_ago: f64,
    /// `drained` if it handed its connections over, and `died` if it stopped answering. `null` if
    /// that is not known.
    cause: Option<&'static str>,
}

/// Another node, as last seen by the node that reports.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonPeer {
    /// Peer address of the node, `host:port`.
    address: String,
    /// Id of the node that last answered at this address. `null` if none has.
    node: Option<String>,
    /// Name of that node. `null` if none has answered.
    name: Option<String>,
    /// Time since the last answer. `null` if there was none.
    silent_for_seconds: Option<f64>,
    /// Round-trip time of the last answer. `null` if there was none.
    round_trip_seconds: Option<f64>,
    /// Error message of the last failed call. `null` if the node answers.
    last_error: Option<String>,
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
            name: status.name,
            cluster: status.cluster,
            release: status.release,
            term: status.term,
            epoch: status.epoch,
            leader: status.leader,
            is_leader: status.is_leader,
            since_quorum_seconds: status.since_quorum.map(in_seconds),
            voters: status.voters,
            learners: status.learners,
            members: status.members,
            last_log_index: status.last_log_index,
            applied_index: status.applied_index,
            level: status.level,
            newest_level: status.newest_level,
            tracked: status.tracked,
            active_keys: status.active_keys,
            waiters: status.waiters,
            peers: status.peers.into_iter().map(JsonPeer::from).collect(),
            exits: status.exits.into_iter().map(JsonExit::from).collect(),
        }
    }
}

impl From<v1::NodeExit> for JsonExit {
    fn from(exit: v1::NodeExit) -> Self {
        Self {
            cause: match exit.cause() {
                v1::ExitCause::Unspecified => None,
                v1::ExitCause::Drained => Some("drained"),
                v1::ExitCause::Died => Some("died"),
            },
            node: exit.node,
            name: exit.name,
            seconds_ago: exit.ago.map(in_seconds).unwrap_or_default(),
        }
    }
}

impl From<v1::Peer> for JsonPeer {
    fn from(peer: v1::Peer) -> Self {
        Self {
            address: peer.address,
            node: peer.node,
            name: peer.name,
            silent_for_seconds: peer.silent_for.map(in_seconds),
            round_trip_seconds: peer.round_trip.map(in_seconds),
            last_error: peer.last_error,
        }
    }
}
