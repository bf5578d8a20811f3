//! How a run of a node begins and ends, and why it waits.

use super::{Predecessor, PreviousRun};
use crate::grant::NodeId;

/// How a node came to its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Origin {
    /// It had no cluster when it started.
    New,
    /// It found its cluster in its storage.
    Restarted,
    /// It has left a cluster for its successor, and keeps the log.
    Following {
        /// Whether all nodes of the former cluster were accounted for.
        knows_all: bool,
        /// What the node was in that cluster.
        previous: Option<PreviousRun>,
    },
    /// It has founded the cluster as an heir.
    Heir {
        /// Whether all nodes of the former cluster were accounted for.
        knows_all: bool,
    },
}

/// What a node does next.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Step<A> {
    /// Its cluster works, or may be electing a leader.
    Stay,
    /// Its cluster does not work, and cannot be replaced yet.
    Wait(Obstacle),
    /// Drop the log and the id, and start as a new node.
    StartAsNewNode,
    /// The same, because no node has a ledger.
    StartEmpty(Predecessor<A>),
    /// Start as a new node, but keep the log, or the one that is kept already. The successor may
    /// fail before it has copied its own.
    Follow,
    /// Found a new cluster with this node's ledger, which is the kept one if there is one.
    Inherit(Predecessor<A>),
}

/// Why a cluster that does not work is not replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Obstacle {
    /// This node does not take part in healing.
    HealingOff,
    /// The names of the peers cannot be looked up.
    NoRecords,
    /// The records do not list this node.
    NotListed,
    /// A node that does not take part in healing may still run. It would go on granting.
    Unguarded(NodeId),
    /// Too few of the listed nodes have given their cluster up, or have none.
    TooFew {
        /// How many have.
        ready: usize,
        /// How many are needed.
        needed: usize,
        /// How many are listed.
        listed: usize,
    },
    /// A majority of the voters answers, so the cluster can still elect a leader.
    Electing,
    /// Missing nodes may be restarting.
    Restarting,
    /// A new cluster is being formed.
    InProgress,
}
