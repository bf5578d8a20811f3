//! Counts of rare events that the runs must reach. Otherwise they prove little.

use crate::sim::following::FollowingCoverage;

/// How often each event happened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Coverage {
    /// Batches that the ledger answered from memory because they had been sent twice.
    pub repeated_batches: u64,
    /// Batches that the ledger refused because the previous batch had not arrived.
    pub overtaken_batches: u64,
    /// Grants that arrived too late to start a call.
    pub expired_grants: u64,
    /// Members that were marked down and joined again.
    pub joined_again: u64,
    /// Log entries that were truncated.
    pub cut_off: u64,
    /// Proposals that were refused because the ring had changed.
    pub moved_proposals: u64,
    /// Committed changes of the configuration.
    pub changes: u64,
    /// Nodes that joined later and became owners.
    pub joined: u64,
    /// Nodes that were drained.
    pub drained: u64,
    /// Nodes that were lost with their disks.
    pub lost: u64,
    /// Voters that were replaced by another node.
    pub replaced: u64,
    /// Leaders that handed leadership over.
    pub leadership_transfers: u64,
    /// Granted calls of observers.
    pub routed_by_observers: u64,
    /// Observers that lost the replica they followed and switched to another.
    pub switched_replica: u64,
    /// Changes of the limits set by an operator, counted at each node.
    pub policies_changed: u64,
    /// Grants of slots that were charged before their requests arrived.
    pub granted_spares: u64,
    /// Calls of clients that share a limit.
    pub shared_calls: u64,
    /// Calls that left a reserve free or kept a pace.
    pub bound_by_headroom: u64,
    /// Calls that had their place by a ticket: of the same owner, and of a former one.
    pub by_own_ticket: u64,
    pub by_former_ticket: u64,
    /// Polls of deferred jobs, and jobs that have begun after a look.
    pub polls: u64,
    pub begun_jobs: u64,
    /// Runs of jobs that were lost to a crash or a timeout.
    pub lost_runs: u64,
    /// Places of unused slots that were ended apart from their slots.
    pub ended_unused: u64,
    /// Calls that were charged to several scopes.
    pub in_several_scopes: u64,
    /// Slots that were returned to a scope.
    pub returned_to_scopes: u64,
    /// Proposals that a scope had less room for than their owner believed.
    pub refused_by_scopes: u64,
    /// Holds that were renewed, that were lost for lack of a renewal, and whose holder crashed.
    pub renewed_holds: u64,
    pub lost_holds: u64,
    pub crashed_holders: u64,
    /// Renewals and ends in the log, of holds that were over.
    pub late_renewals: u64,
    pub repeated_ends: u64,
    /// Leaders that handed over because their disks were slow.
    pub slow_leaders: u64,
    /// Jumps of wall clocks.
    pub clock_jumps: u64,
    /// Runs in which a quota was used up in both hours.
    pub full_hours: u64,
    /// Faults of each kind: see `faults`.
    pub faults: [u64; 16],
    /// Mark-downs for each kind of trouble: see `health`.
    pub troubles: [u64; 3],
    pub following: FollowingCoverage,
}

impl Coverage {
    fn counts(&mut self) -> impl Iterator<Item = &mut u64> {
        let events = [
            &mut self.repeated_batches,
            &mut self.overtaken_batches,
            &mut self.expired_grants,
            &mut self.joined_again,
            &mut self.cut_off,
            &mut self.moved_proposals,
            &mut self.changes,
            &mut self.joined,
            &mut self.drained,
            &mut self.lost,
            &mut self.replaced,
            &mut self.leadership_transfers,
            &mut self.routed_by_observers,
            &mut self.switched_replica,
            &mut self.policies_changed,
            &mut self.granted_spares,
            &mut self.shared_calls,
            &mut self.bound_by_headroom,
            &mut self.by_own_ticket,
            &mut self.by_former_ticket,
            &mut self.polls,
            &mut self.begun_jobs,
            &mut self.lost_runs,
            &mut self.ended_unused,
            &mut self.in_several_scopes,
            &mut self.returned_to_scopes,
            &mut self.refused_by_scopes,
            &mut self.renewed_holds,
            &mut self.lost_holds,
            &mut self.crashed_holders,
            &mut self.late_renewals,
            &mut self.repeated_ends,
            &mut self.slow_leaders,
            &mut self.clock_jumps,
            &mut self.full_hours,
        ];
        events
            .into_iter()
            .chain(&mut self.faults)
            .chain(&mut self.troubles)
            .chain(self.following.counts())
    }

    /// The sum of both.
    pub fn plus(mut self, mut other: Self) -> Self {
        self.counts().zip(other.counts()).for_each(|(count, more)| *count += *more);
        self
    }

    /// Whether every event happened at least once.
    pub fn is_complete(mut self) -> bool {
        self.counts().all(|count| *count > 0)
    }

    /// Whether the events that every run must have are there: a node joined, a node was drained,
    /// and the configuration changed.
    pub const fn has_churn(self) -> bool {
        self.changes > 0 && self.joined > 0 && self.drained > 0
    }
}
