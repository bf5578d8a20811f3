//! The facts from Raft and the ledger on which a mandate depends.

/// A node's Raft role, and the state of the node's cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct RaftStatus {
    /// Whether the node stores the log. An observer never leads, and pings too few nodes to renew a
    /// mandate.
    pub is_replica: bool,
    /// Whether the node is the leader, and is acknowledged by a quorum.
    pub leads: bool,
    /// Whether the node is the only voter, and reaches all learners.
    pub is_only_voter: bool,
    /// Whether the cluster has committed nothing since being founded, with or without a ledger.
    pub is_new: bool,
    /// Whether the cluster has inherited a previous cluster's ledger, and has committed nothing
    /// since.
    pub is_successor: bool,
    /// Whether the cold-start wait may have to outlast an unknown previous cluster. True while
    /// ledger time has not advanced since the ledger was empty, unless such a cluster is ruled out.
    pub needs_probation: bool,
    /// Whether the records come from Kubernetes, so that the cluster must take the Lease.
    pub needs_lease: bool,
}

impl RaftStatus {
    /// Whether the cluster was founded without a ledger, and has committed nothing since.
    pub(super) const fn is_empty(self) -> bool {
        self.is_new && !self.is_successor
    }
}
