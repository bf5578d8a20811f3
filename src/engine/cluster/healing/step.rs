//! The inputs and decisions of succession: how a node's run began, and whether the run must end.

use super::{Predecessor, PreviousRun};
use crate::model::grant::{ClusterId, NodeId};

/// How a node came to its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Origin {
    /// The node started without a cluster.
    New,
    /// The node found a cluster in its storage.
    Restarted,
    /// The node has left a cluster to join a successor, and keeps the old log as a fallback.
    Following {
        /// Whether the node could account for all members of the previous cluster.
        knows_all: bool,
        /// See [`HealingStatus::known_to`](super::HealingStatus::known_to).
        known_to: Option<ClusterId>,
        /// The node's identity and log in the previous cluster.
        previous: Option<PreviousRun>,
    },
    /// The node has founded the cluster with the previous cluster's ledger.
    Successor {
        /// Whether the node could account for all members of the previous cluster.
        knows_all: bool,
        /// See [`HealingStatus::known_to`](super::HealingStatus::known_to).
        known_to: Option<ClusterId>,
    },
}

/// What a node does next.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Step<A> {
    /// Do nothing, because the cluster works or may be electing a leader.
    Stay,
    /// Wait, because the cluster does not work but cannot be replaced yet.
    Wait(Obstacle),
    /// Drop the log and the id, and start as a new node.
    StartAsNewNode,
    /// Start as a new node in order to found an empty cluster, because no node has a ledger.
    StartEmpty(Predecessor<A>),
    /// Join a successor as a new node, but keep the old log, because the successor may fail before
    /// replicating its log. A log that is already kept from an earlier run takes precedence.
    Follow,
    /// Found a successor with the ledger kept by `Follow`, or otherwise with the current ledger.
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
    /// A node that does not take part in healing may still run. Such a node grants without a
    /// mandate, so a successor would risk split brain.
    PeerWithoutHealing(NodeId),
    /// Too few of the listed nodes are ready to join a new cluster.
    TooFew {
        /// How many listed nodes have abandoned their cluster, or have no cluster.
        ready: usize,
        /// How many nodes must be ready.
        needed: usize,
        /// How many addresses the records list.
        listed: usize,
    },
    /// A quorum of the voters answers, so the cluster can still elect a leader.
    Electing,
    /// Missing nodes may be restarting.
    Restarting,
    /// A new cluster is being formed.
    InProgress,
}
