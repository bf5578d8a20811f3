//! Recognises a hand-over that has broken off, for a new node that does not heal.
//!
//! If all nodes end together, they either hand their log to new nodes or leave them to found an
//! empty cluster. Each decides that by its own timers, and ends at its deadline. So a majority may
//! be gone after new nodes have joined, and these would wait for it for ever.
//!
//! Promises: a node gives up only a cluster that has ended during a drain, right after the node
//! joined it. The node is then where it would be if it had started a moment later.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::time::Duration;

use super::{Census, MARGIN, RESTARTING_FOR};
use crate::grant::NodeId;
use crate::membership::HAND_OVER_TIMEOUT;
use crate::time::Timestamp;

/// A cluster that works for longer after a node has joined it was not ending at that time.
const ENDS_WITHIN: Duration = HAND_OVER_TIMEOUT.saturating_add(MARGIN);

/// What a new node has seen of its cluster since it joined.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct HandOver {
    joined_at: Option<Timestamp>,
    /// When it first saw a node leave.
    began_at: Option<Timestamp>,
    /// When it last saw each replica that stays. Nodes that end together announce their end within
    /// [`MARGIN`].
    staying: BTreeMap<NodeId, Timestamp>,
    /// When it last continued after a pause.
    woke_at: Option<Timestamp>,
}

impl HandOver {
    /// Records that the node has not run for a while. Its cluster may have been paused with it.
    pub(super) const fn on_pause(&mut self, now: Timestamp) {
        self.woke_at = Some(now);
    }

    pub(super) fn observe<A: Ord>(&mut self, census: &Census<'_, A>) {
        if census.own.cluster.is_some() {
            self.joined_at.get_or_insert(census.now);
        }
        // A cluster that still works later is never given up, so its nodes need no record.
        if self.joined_at.is_some_and(|at| census.now >= at + ENDS_WITHIN + RESTARTING_FOR) {
            return;
        }
        let mut members = census.contacts.keys().filter_map(|address| census.last_member(address));
        if members.any(|last| last.is_leaving) {
            self.began_at.get_or_insert(census.now);
        }
        let answers = census.contacts.values().filter_map(|contact| contact.answer);
        for answer in answers.filter(|answer| census.is_member(&answer.report)) {
            let node = answer.report.incarnation.node;
            if answer.report.is_leaving {
                self.staying.remove(&node);
            } else if node != census.own.incarnation.node
                && answer.report.healing.log.is_some()
                && self.began_at.is_some_and(|at| answer.asked_at >= at + MARGIN)
            {
                self.staying.insert(node, answer.asked_at);
            }
        }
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
        // A replica that stayed, and vanished when the cluster stopped, has crashed.
        let has_crashed = |seen_at: &Timestamp| *seen_at < worked_at + MARGIN;
        self.began_at.is_some()
            && !self.staying.values().any(has_crashed)
            && self.joined_at.is_some_and(|joined_at| worked_at < joined_at + ENDS_WITHIN)
            && census.now >= worked_at + RESTARTING_FOR
            && self.woke_at.is_none_or(|woke_at| census.now >= woke_at + RESTARTING_FOR)
            && !census.contacts.keys().any(may_run)
            && !census.others().any(|other| other.is_leaving)
            && census.others().count() + 1 >= expect.get()
    }
}
