//! How long a mandate outlasts doubt.
//!
//! Most doubt has an ordinary cause: stale records, pods that are starting, or an outage of DNS. So
//! a cluster goes on for the delay, and a new cluster that can't rule this out waits that much
//! longer.
//!
//! Promises: a node uses no delay in the cases in which another cluster may skip that wait.

use std::time::Duration;

use super::{CONTACT_LASTS, Census, Duty, LEFT_LASTS, MandateState, RECENT, Report};
use crate::time::Timestamp;

/// What a node must remember to know whether it may use the delay.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Delay {
    /// When its first lookup began.
    first_asked_at: Option<Timestamp>,
    /// Since when records that are newer than the node have not listed it.
    unlisted_since: Option<Timestamp>,
    /// When the node last reported that it is leaving.
    leaving_at: Option<Timestamp>,
    /// Until when the mandates of other members have been seen to last.
    lent_until: Option<Timestamp>,
}

impl Delay {
    /// By how much a renewal is extended now. `agreed` is the result of [`agreed`].
    pub(super) fn usable<A: Ord>(&mut self, census: &Census<'_, A>, agreed: Duration) -> Duration {
        let (now, own) = (census.now, census.own);
        if own.is_leaving {
            self.leaving_at = Some(now);
        }
        // An heir takes the announcement for proof.
        let has_left = self.leaving_at.is_some_and(|at| now < at + LEFT_LASTS + RECENT);
        // An empty cluster waits only until unlisted nodes know that they are.
        let is_unlisted = self.observe_listing(census);
        let is_rival = |other: Report| {
            let may_stay = !other.healing.is_on_probation || own.healing.is_on_probation;
            census.is_foreign(&other) && other.serves && may_stay
        };
        let is_void = has_left || is_unlisted || census.listed_reports().any(is_rival);
        let delay = if is_void { Duration::ZERO } else { agreed };
        let lent_until = self.lent_until.max(longest_of_members(census));
        let lent_until = lent_until.map(|until| until.min(now + delay + CONTACT_LASTS));
        self.lent_until = lent_until.filter(|until| !delay.is_zero() && now < *until);
        delay
    }

    /// Returns whether the node knows that the records do not list it.
    fn observe_listing<A: Ord>(&mut self, census: &Census<'_, A>) -> bool {
        let Some(records) = census.records else { return false };
        // The first answer may be older than the node, and a cache repeats it until it expires.
        let first = *self.first_asked_at.get_or_insert(records.asked_at);
        let is_missing = records.asked_at >= first + census.lag() + RECENT && !census.lists_own();
        self.unlisted_since = is_missing.then(|| self.unlisted_since.unwrap_or(census.now));
        // A node recognises its address only by the answer to a ping.
        self.unlisted_since.is_some_and(|since| census.now >= since + RECENT)
    }

    /// Until when the node may rely on the mandates of other members. One that becomes a replica
    /// during doubt can't renew its own, and may be the only node that stays.
    pub(super) const fn lent_until(&self) -> Option<Timestamp> {
        self.lent_until
    }
}

/// The delay that every node which may run would wait out as an heir. Former releases report none.
pub(super) fn agreed<A: Ord>(census: &Census<'_, A>, duty: Duty) -> Duration {
    let may_run = |address: &&A| !census.has_left(address) && !census.has_refused(address);
    let answers = census.contacts.keys().filter(may_run).filter_map(|it| census.answer(it));
    let own = if duty.may_delay { census.own.healing.delay } else { Duration::ZERO };
    answers.map(|answer| answer.report.healing.delay).fold(own, Duration::min)
}

/// Until when the mandates of the other members last.
fn longest_of_members<A: Ord>(census: &Census<'_, A>) -> Option<Timestamp> {
    let others = census.contacts.keys().filter(|address| !census.is_own(address));
    let answering = others.filter(|address| census.report(address).is_some());
    let ends = answering.filter_map(|address| census.answer(address)).filter_map(|answer| {
        let healing = answer.report.healing;
        let holds = census.is_member(&answer.report) && healing.mandate == MandateState::Held;
        holds.then(|| answer.asked_at + healing.mandate_left)
    });
    ends.max()
}
