//! The grace period (`heal_delay`) for which a mandate lasts after renewals have begun to fail.
//!
//! An unreachable peer usually means stale records, a starting pod or a DNS outage. So a cluster
//! keeps granting for the delay, and a new cluster waits that much longer, unless the old cluster
//! is known to have stopped.
//!
//! Promises: a node does not use the delay in any case in which another cluster may skip that wait.

use std::time::Duration;

use super::{LEAVE_VALIDITY, MAX_ANSWER_AGE, MandateState, PING_VALIDITY, PeerView, Report};
use crate::base::time::Timestamp;

/// The history that decides whether a node may use the delay.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Delay {
    /// When the node's first successful lookup began.
    first_asked_at: Option<Timestamp>,
    /// Since when the node has been missing from records that are newer than the node.
    unlisted_since: Option<Timestamp>,
    /// When the node last announced its shutdown.
    leaving_at: Option<Timestamp>,
    /// The latest expiry that other members have reported for their mandates.
    members_until: Option<Timestamp>,
}

impl Delay {
    /// Returns how much a renewal may be extended now: either the result of [`agreed`], or zero.
    pub(super) fn usable<A: Ord>(&mut self, view: &PeerView<'_, A>, agreed: Duration) -> Duration {
        let now = view.now;
        let own = view.own;
        if own.is_leaving {
            self.leaving_at = Some(now);
        }
        // A successor treats an announced shutdown as proof that this node has stopped.
        let has_left = self.leaving_at.is_some_and(|at| now < at + LEAVE_VALIDITY + MAX_ANSWER_AGE);
        // An empty cluster in Kubernetes, or of release 0.5.0, waits only until unlisted nodes must
        // have noticed that they are unlisted.
        let is_unlisted = self.observe_listing(view);
        let is_rival = |other: Report| {
            let may_stay = !other.healing.is_on_probation || own.healing.is_on_probation;
            view.is_foreign(&other) && other.serves && may_stay
        };
        let must_skip_delay = has_left || is_unlisted || view.listed_reports().any(is_rival);
        let delay = if must_skip_delay { Duration::ZERO } else { agreed };
        let members_until = self.members_until.max(longest_of_members(view));
        let members_until = members_until.map(|until| until.min(now + delay + PING_VALIDITY));
        self.members_until = members_until.filter(|until| !delay.is_zero() && now < *until);
        delay
    }

    /// Returns whether the node is certain to be missing from the records.
    fn observe_listing<A: Ord>(&mut self, view: &PeerView<'_, A>) -> bool {
        let Some(records) = view.records else { return false };
        // The first records may predate the node, and a cache repeats those records for one TTL.
        let first = *self.first_asked_at.get_or_insert(records.asked_at);
        let is_missing =
            records.asked_at >= first + view.lag() + MAX_ANSWER_AGE && !view.lists_own();
        self.unlisted_since = is_missing.then(|| self.unlisted_since.unwrap_or(view.now));
        // A node recognises its own address only by a ping, so allow time for the answer.
        self.unlisted_since.is_some_and(|since| view.now >= since + MAX_ANSWER_AGE)
    }

    /// Until when the node may rely on the mandates of other members. A node that becomes a replica
    /// while peers are suspected cannot renew a mandate alone, but may be the only node left to
    /// lead.
    pub(super) const fn members_until(&self) -> Option<Timestamp> {
        self.members_until
    }
}

/// The shortest delay of all nodes that may be running. Any such node could become the successor,
/// and would wait only for its own delay. A node that does not heal reports zero.
pub(super) fn agreed<A: Ord>(view: &PeerView<'_, A>) -> Duration {
    let may_run = |address: &&A| !view.has_left(address) && !view.has_refused(address);
    let answers = view.contacts.keys().filter(may_run).filter_map(|address| view.answer(address));
    let own = view.own.healing.delay;
    answers.map(|answer| answer.report.healing.delay).fold(own, Duration::min)
}

/// The latest expiry among the mandates of the other members that answer.
fn longest_of_members<A: Ord>(view: &PeerView<'_, A>) -> Option<Timestamp> {
    let others = view.contacts.keys().filter(|address| !view.is_own(address));
    let answering = others.filter(|address| view.report(address).is_some());
    let ends = answering.filter_map(|address| view.answer(address)).filter_map(|answer| {
        let healing = answer.report.healing;
        let holds = view.is_member(&answer.report) && healing.mandate == MandateState::Held;
        holds.then(|| answer.asked_at + healing.mandate_left)
    });
    ends.max()
}
