//! Converts the status of a node and its cluster to its message.

use std::collections::{BTreeMap, BTreeSet};

use crate::admin::Status;
use crate::consensus::exits::{Exit, ExitCause};
use crate::engine::cluster::membership::Role;
use crate::engine::model::grant::NodeId;
use crate::peers::PeerReport;
use crate::wire::fields::to_duration;
use crate::wire::v1;

pub fn to_status(status: Status) -> v1::GetStatusResponse {
    let ids = |nodes: BTreeSet<NodeId>| nodes.iter().map(NodeId::to_string).collect();
    v1::GetStatusResponse {
        node: status.node.to_string(),
        cluster: status.cluster,
        term: status.term,
        epoch: status.epoch,
        leader: status.leader.as_ref().map(NodeId::to_string),
        is_leader: status.is_leader,
        since_quorum: status.since_quorum.map(to_duration),
        voters: ids(status.voters),
        members: ids(status.members),
        last_log_index: status.last_log_index,
        applied_index: status.applied_index,
        tracked: count(status.tracked),
        active_keys: count(status.active_keys),
        waiters: count(status.waiters),
        peers: status.peers.into_iter().map(|peer| to_peer(peer, &status.names)).collect(),
        role: to_role(status.role).into(),
        learners: ids(status.learners),
        level: status.level,
        newest_level: status.newest_level,
        release: status.release.to_owned(),
        name: status.names.get(&status.node).cloned(),
        exits: status.exits.into_iter().map(|exit| to_exit(exit, &status.names)).collect(),
    }
}

const fn to_role(role: Role) -> v1::Role {
    match role {
        Role::Voter => v1::Role::Voter,
        Role::Learner => v1::Role::Learner,
        Role::Observer => v1::Role::Observer,
    }
}

fn to_peer(peer: PeerReport, names: &BTreeMap<NodeId, String>) -> v1::Peer {
    v1::Peer {
        address: peer.address,
        node: peer.node.as_ref().map(NodeId::to_string),
        silent_for: peer.silent_for.map(to_duration),
        last_error: peer.last_error,
        round_trip: peer.round_trip.map(to_duration),
        name: peer.node.and_then(|node| names.get(&node).cloned()),
    }
}

fn to_exit(Exit { node, ago, cause }: Exit, names: &BTreeMap<NodeId, String>) -> v1::NodeExit {
    let cause = match cause {
        None => v1::ExitCause::Unspecified,
        Some(ExitCause::Drained) => v1::ExitCause::Drained,
        Some(ExitCause::Died) => v1::ExitCause::Died,
    };
    v1::NodeExit {
        node: node.to_string(),
        name: names.get(&node).cloned(),
        ago: Some(to_duration(ago)),
        cause: cause.into(),
    }
}

fn count(number: usize) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}
