//! The status of a node and the ring, in messages between nodes.
//!
//! Every message from a peer is parsed here, once. An invalid message is rejected with the name of
//! the field and the rule.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::fields::{BadField, epoch};
use super::v1;
use crate::engine::accounting::ledger::Level;
use crate::engine::base::time::nanos_of;
use crate::engine::cluster::health::Vitals;
use crate::engine::cluster::membership::{KnownReplicas, Replicas};
use crate::engine::model::calendar::{Reading, WallTime};
use crate::engine::model::grant::{NodeId, ShardCount};
use crate::engine::model::ring::Ring;

/// Maximum number of ring members in a message: far more than a cluster has replicas.
const MAX_MEMBERS: usize = 1024;

/// The status of a node in its cluster, as reported by itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct NodeStatus {
    /// Newest committed set of replicas that the node knows.
    pub known: Option<KnownReplicas>,
    /// The leader, if the node knows one.
    pub leader: Option<NodeId>,
    /// Whether the node has the log and is in contact with a quorum.
    pub serves: bool,
    /// Whether the node is leaving the cluster.
    pub is_leaving: bool,
    /// Whether the node's pod has begun to stop, by its worker or by the DNS records.
    pub is_stopping: bool,
    /// Level of the rules by which the node's ledger applies entries.
    pub level: Level,
    /// Newest level that the node's release supports.
    pub newest_level: Level,
    /// `None` for a node that is starting.
    pub vitals: Option<Vitals>,
    /// On a leader with a quorum: the replicas that have lost entries which they had acknowledged.
    pub reverted: BTreeSet<NodeId>,
    /// Whether the node has no memory for further connections in its ledger.
    pub is_ledger_full: bool,
}

pub(crate) fn to_node_status(status: &NodeStatus) -> v1::NodeStatus {
    let ids = |nodes: &BTreeSet<NodeId>| nodes.iter().map(|node| node.get()).collect();
    let replicas =
        status.known.as_ref().map(|KnownReplicas { at: (term, index), replicas }| v1::Replicas {
            term: *term,
            index: *index,
            voters: ids(&replicas.voters),
            learners: ids(&replicas.learners),
        });
    let NodeStatus { leader, serves, is_leaving, is_stopping, level, newest_level, .. } = *status;
    let leader = leader.map(NodeId::get);
    let level = level.get();
    let newest_level = newest_level.get();
    let vitals = status.vitals.as_ref().map(|vitals| v1::Vitals {
        latency_nanos: nanos_of(vitals.latency),
        commit_wait_nanos: nanos_of(vitals.commit_wait),
        unreachable: ids(&vitals.unreachable),
    });
    let reverted = ids(&status.reverted);
    let is_ledger_full = status.is_ledger_full;
    v1::NodeStatus {
        replicas,
        leader,
        serves,
        is_leaving,
        is_stopping,
        level,
        newest_level,
        vitals,
        reverted,
        is_ledger_full,
    }
}

/// Parses a status. A missing one is the status of a node without a cluster.
pub(crate) fn parse_node_status(message: Option<v1::NodeStatus>) -> NodeStatus {
    let v1::NodeStatus {
        replicas,
        leader,
        serves,
        is_leaving,
        is_stopping,
        level,
        newest_level,
        vitals,
        reverted,
        is_ledger_full,
    } = message.unwrap_or_default();
    let known = replicas.map(|v1::Replicas { term, index, voters, learners }| {
        let nodes = |ids: Vec<u64>| ids.into_iter().map(NodeId::new).collect();
        KnownReplicas {
            at: (term, index),
            replicas: Replicas { voters: nodes(voters), learners: nodes(learners) },
        }
    });
    let level = Level::new(level);
    let newest_level = Level::new(newest_level);
    let vitals = vitals.map(|vitals| Vitals {
        latency: Duration::from_nanos(vitals.latency_nanos),
        commit_wait: Duration::from_nanos(vitals.commit_wait_nanos),
        unreachable: vitals.unreachable.into_iter().take(MAX_MEMBERS).map(NodeId::new).collect(),
    });
    NodeStatus {
        known,
        leader: leader.map(NodeId::new),
        serves,
        is_leaving,
        is_stopping,
        level,
        newest_level,
        vitals,
        reverted: reverted.into_iter().take(MAX_MEMBERS).map(NodeId::new).collect(),
        is_ledger_full,
    }
}

pub(crate) fn to_ring(ring: &Ring) -> v1::Ring {
    let members = ring.members().iter();
    let members = members
        .map(|(node, shards)| v1::RingMember { node: node.get(), shards: u32::from(shards.get()) });
    v1::Ring { epoch: ring.epoch().0.0, members: members.collect() }
}

/// Parses a ring.
///
/// # Errors
/// If the ring has too many members, or a member has an invalid number of shards.
pub(crate) fn parse_ring(message: &v1::Ring) -> Result<Ring, BadField> {
    if message.members.len() > MAX_MEMBERS {
        let rule =
            format!("has {} members: a ring has at most {MAX_MEMBERS}", message.members.len());
        return Err(BadField::new("ring.members", rule));
    }
    let member = |(index, member): (usize, &v1::RingMember)| {
        let shards = u16::try_from(member.shards).ok().and_then(ShardCount::new);
        let rule = || format!("is {}: must be 1 to 65535", member.shards);
        let shards =
            shards.ok_or_else(|| BadField::new(format!("ring.members[{index}].shards"), rule()))?;
        Ok((NodeId::new(member.node), shards))
    };
    let members: BTreeMap<NodeId, ShardCount> =
        message.members.iter().enumerate().map(member).collect::<Result<_, _>>()?;
    Ok(Ring::new(epoch(message.epoch), members))
}

pub(crate) fn to_wall_clock(Reading { shown, steady }: Reading) -> v1::WallClock {
    v1::WallClock { shown_nanos: nanos_of(shown), steady_nanos: nanos_of(steady) }
}

pub(crate) fn parse_wall_clock(message: v1::WallClock) -> Reading {
    let [shown, steady] = [message.shown_nanos, message.steady_nanos].map(WallTime::from_nanos);
    Reading { shown, steady }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_and_a_ring_survive_a_round_trip() {
        let node = NodeId::new;
        let replicas = Replicas { voters: [node(1), node(2)].into(), learners: [node(3)].into() };
        let known = Some(KnownReplicas { at: (7, 9), replicas });
        let node_status = NodeStatus {
            known,
            leader: Some(node(1)),
            serves: true,
            is_leaving: true,
            is_stopping: true,
            is_ledger_full: true,
            reverted: [node(3)].into(),
            level: Level::new(3),
            newest_level: Level::new(4),
            vitals: Some(Vitals {
                latency: Duration::from_millis(5),
                commit_wait: Duration::from_millis(6),
                unreachable: [node(2)].into(),
            }),
        };
        assert_eq!(parse_node_status(Some(to_node_status(&node_status))), node_status);
        assert_eq!(parse_node_status(None), NodeStatus::default());
        assert_round_trip(ShardCount::new(300).unwrap());
    }

    #[test]
    fn a_ring_with_the_most_shards_survives_a_round_trip() {
        assert_round_trip(ShardCount::MAX);
    }

    fn assert_round_trip(shards: ShardCount) {
        let node = NodeId::new;
        let whole = Ring::new(epoch(5), [(node(1), ShardCount::MIN), (node(9), shards)].into());
        assert_eq!(parse_ring(&to_ring(&whole)), Ok(whole));
    }

    #[test]
    fn invalid_shard_counts_and_oversized_rings_are_rejected() {
        let member = v1::RingMember { node: 1, shards: 0 };
        let error =
            parse_ring(&v1::Ring { epoch: 1, members: vec![member] }).unwrap_err().to_string();
        assert_eq!(error, "ring.members[0].shards: is 0: must be 1 to 65535");
        let members = vec![v1::RingMember { node: 1, shards: 1 }; MAX_MEMBERS + 1];
        let error = parse_ring(&v1::Ring { epoch: 1, members }).unwrap_err().to_string();
        assert_eq!(error, "ring.members: has 1025 members: a ring has at most 1024");
    }
}
