//! Recognises a hand-over that has broken off, for a new node that does not heal.
//!
//! If all nodes end together, they either hand their log to new nodes or leave them to found an
//! empty cluster. Each decides that by its own timers, and ends at its deadline. So a majority may
//! be gone after new nodes have joined, and these would wait for it for ever.
//!
//! Promises: a node gives up only a cluster that has ended during a drain, right after the node
//! joined it. The node is then where it would be if it had started a moment later.

use std::num::NonZeroUsize;
use std::time::Duration;

use super::{Census, MARGIN, RESTARTING_FOR};
use crate::engine::membership::HAND_OVER_TIMEOUT;
use crate::engine::time::Timestamp;

/// A cluster that works for longer after a node has joined it was not ending at that time.
const ENDS_WITHIN: Duration = HAND_OVER_TIMEOUT.saturating_add(MARGIN);

/// What a new node has seen of its cluster since it joined.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct HandOver {
    joined_at: Option<Timestamp>,
    has_seen_departure: bool,
}

impl HandOver {
    pub(super) fn observe<A: Ord>(&mut self, census: &Census<'_, A>) {
        if census.own.cluster.is_some() {
            self.joined_at.get_or_insert(census.now);
        }
        let mut members = census.contacts.keys().filter_map(|address| census.last_member(address));
        self.has_seen_departure |= members.any(|last| last.is_leaving);
    }

    /// Whether the cluster, which last worked at `worked_at`, has ended on purpose, and `expect`
    /// nodes are left to found another one.
    pub(super) fn has_broken_off<A: Ord>(
        &self,
        census: &Census<'_, A>,
        worked_at: Timestamp,
        expect: NonZeroUsize,
    ) -> bool {
        // A silent node that has not announced its end may be granting behind a partition.
        let may_run =
            |address: &A| census.last_member(address).is_some() && census.is_in_doubt(address);
        self.has_seen_departure
            && self.joined_at.is_some_and(|joined_at| worked_at < joined_at + ENDS_WITHIN)
            && census.now >= worked_at + RESTARTING_FOR
            && !census.contacts.keys().any(may_run)
            && !census.others().any(|other| other.is_leaving)
            && census.others().count() + 1 >= expect.get()
    }
}
