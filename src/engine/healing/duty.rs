//! What the mandate needs to know of Raft and the ledger.

/// What a node is in its cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Duty {
    /// Whether it has the log. An observer never leads, and pings too few nodes for a mandate.
    pub is_replica: bool,
    /// Whether it leads, and a majority of the voters acknowledges it.
    pub leads: bool,
    /// Whether it is the only voter, and reaches all learners.
    pub is_only_voter: bool,
    /// Whether its cluster has committed nothing since it was founded or inherited.
    pub is_new: bool,
    /// Whether its cluster continues another one, and has committed nothing since.
    pub is_heir: bool,
    /// Whether its ledger has a hold that may have to outlast an unknown cluster: ledger time has
    /// not advanced since the ledger was empty.
    pub is_untried: bool,
    /// Whether its ledger has a level at which all nodes wait out the delay.
    pub may_delay: bool,
    /// Whether its peers come from Kubernetes, so that its cluster must take the Lease.
    pub needs_lease: bool,
}

impl Duty {
    /// Whether its cluster was founded without a ledger, and has committed nothing since.
    pub(super) const fn is_empty(self) -> bool {
        self.is_new && !self.is_heir
    }
}
