//! Tracks when the calls of recent charges start.
//!
//! The ledger can't know when a call starts, so it counts a charge from the latest start that the
//! delivery bound allows. Workers report when their calls start. Once every slot of a charge was
//! used or returned, the charge counts from the last reported start:
//!
//! ```text
//! proposed_at      stamp                start of the last call         stamp + delivery
//!      ├─────────────┼────────────────────────┼──────────────────────────────┤
//!      └──────────────── age ─────────────────┘
//!                    └───────────── age ──────────────┘ counts from here, not from the end
//! ```
//!
//! Promises: a charge never counts from a time before the start of one of its calls. A charge with
//! a missing report counts from the latest allowed start. Duplicate reports have no effect.
//! A report may also have the duration of its call: see `limiter::arrival`.

use std::collections::VecDeque;
use std::time::Duration;

use super::durations::Durations;
use super::pending_charge::PendingCharge;
use crate::fault::Fault;
use crate::grant::{CallReport, Charge, GrantNumber};
use crate::growth::reserve_one;
use crate::ledger::ChargeStart;
use crate::limiter::{GuardTimes, Limiter};
use crate::time::LedgerTime;

/// The most charges with missing reports. Beyond this, the oldest are dropped, and count from the
/// latest allowed start.
const MAX_PENDING: usize = 1024;

/// Added to every reported age. Ledger time runs ahead of real time by a nanosecond for each entry
/// that would otherwise share the stamp of the previous one. A limit without a guard has no other
/// margin for this.
const ROUNDING: Duration = Duration::from_micros(1);

/// The charges of one connection whose starts the ledger does not know yet.
#[derive(Debug, Default)]
pub(super) struct Starts {
    /// Charges with missing reports, sorted by stamp.
    pending: VecDeque<PendingCharge>,
    /// Charges with all reports. The next proposal tells the ledger of them.
    unreported: Vec<ChargeStart>,
    /// No pending charge is overdue before this time.
    overdue_at: Option<LedgerTime>,
    /// `None` until a charge is tracked.
    durations: Option<Durations>,
}

impl Starts {
    /// Begins to track the newest charge.
    pub(super) fn track(&mut self, charge: Charge, times: GuardTimes, is_prefetched: bool) {
        let durations = self.durations.get_or_insert_with(|| Durations::starting(charge.stamp));
        durations.charged(charge, times.window);
        reserve_one(&mut self.pending);
        self.pending.push_back(PendingCharge::new(charge, times, is_prefetched));
        if self.pending.len() > MAX_PENDING {
            self.pending.pop_front();
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_pending() && self.unreported.is_empty()
    }

    pub(super) fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    /// The charge, if reports of its calls are missing.
    #[inline]
    pub(super) fn pending(&self, charge: Charge) -> Option<&PendingCharge> {
        self.pending.get(self.position(charge)?)
    }

    #[inline]
    pub(super) fn pending_mut(&mut self, charge: Charge) -> Option<&mut PendingCharge> {
        self.pending.get_mut(self.position(charge)?)
    }

    /// When no charge counts in the ledger any more. Until it learns of a start, it counts that
    /// charge for longer than the mirror's `limiter`.
    pub(super) fn ledger_empty_at(&self, limiter: &Limiter) -> LedgerTime {
        let in_ledger = self.unreported.iter().map(|start| limiter.counts_until(start.charge));
        in_ledger.fold(limiter.empty_at(), Ord::max)
    }

    /// Removes the starts that are complete, for a proposal.
    #[inline]
    pub(super) fn take_unreported(&mut self) -> Vec<ChargeStart> {
        std::mem::take(&mut self.unreported)
    }

    pub(super) const fn has_unreported(&self) -> bool {
        !self.unreported.is_empty()
    }

    /// Whether the ledger would free a slot too early without the unreported starts.
    #[inline]
    pub(super) fn may_postpone(&self) -> bool {
        self.unreported.iter().any(ChargeStart::may_postpone)
    }

    /// Keeps the starts of a proposal that the ledger has rejected for the next one.
    pub(super) fn report_again(&mut self, rejected: Vec<ChargeStart>) {
        self.unreported.extend(rejected);
    }

    #[inline]
    fn position(&self, charge: Charge) -> Option<usize> {
        if self.pending.back()?.charge == charge {
            return Some(self.pending.len() - 1);
        }
        let index = self.pending.partition_point(|pending| pending.charge.stamp < charge.stamp);
        self.pending.get(index).is_some_and(|pending| pending.charge == charge).then_some(index)
    }

    /// Records the report of a call, or `None` if its slot was returned. When the last slot of a
    /// charge is reported, returns the charge's starts, and keeps them for the next proposal.
    pub(super) fn slot_ended(
        &mut self,
        now: LedgerTime,
        charge: Charge,
        grant_number: GrantNumber,
        report: Option<CallReport>,
    ) -> &[ChargeStart] {
        let Some(index) = self.position(charge) else { return &[] };
        let Some(pending) = self.pending.get_mut(index) else { return &[] };
        if !pending.remove_grant(grant_number) {
            return &[];
        }
        if let Some(CallReport { age, duration }) = report {
            let is_faulty = Fault::StartReportedTooEarly.is_planted();
            let age = if is_faulty { Duration::ZERO } else { age.saturating_add(ROUNDING) };
            let excess = duration.zip(self.durations.as_mut()).map(|(duration, durations)| {
                // A call that has failed reports no real duration, but has run only until now.
                let longest = now.saturating_since(charge.stamp);
                durations.excess(charge.stamp, duration, &pending.times).min(longest)
            });
            pending.record(CallReport { age, duration }, excess.unwrap_or_default());
        }
        if pending.is_complete() {
            return self.conclude(index);
        }
        if let Some(at) = pending.overdue_at() {
            self.overdue_at = Some(self.overdue_at.map_or(at, |other| other.min(at)));
        }
        &[]
    }

    /// Notes that no more slots of a charge are granted. Returns what
    /// [`Starts::slot_ended`] does.
    pub(super) fn close(&mut self, charge: Charge) -> &[ChargeStart] {
        let Some(index) = self.position(charge) else { return &[] };
        let Some(pending) = self.pending.get_mut(index) else { return &[] };
        pending.is_open = false;
        if pending.is_complete() { self.conclude(index) } else { &[] }
    }

    #[inline]
    pub(super) fn may_be_overdue(&self, now: LedgerTime) -> bool {
        self.overdue_at.is_some_and(|at| at <= now)
    }

    /// Stops waiting for the missing reports of one overdue charge, and returns its starts.
    pub(super) fn conclude_overdue(&mut self, now: LedgerTime) -> &[ChargeStart] {
        let is_overdue = |pending: &PendingCharge| pending.overdue_at().is_some_and(|at| at <= now);
        if let Some(index) = self.pending.iter().position(is_overdue) {
            return self.conclude(index);
        }
        self.overdue_at = self.pending.iter().filter_map(PendingCharge::overdue_at).min();
        &[]
    }

    /// Stops waiting for the newest charge because the connection moves, and returns the charge's
    /// starts. A call that may still be running gets the guard of a call that is cancelled now.
    pub(super) fn abandon_newest(&mut self, now: LedgerTime) -> &[ChargeStart] {
        let Some((pending, durations)) = self.pending.back_mut().zip(self.durations.as_mut())
        else {
            return &[];
        };
        let (Charge { stamp, delivery }, within) = (pending.charge, pending.times.report_within());
        // The grant and the report each need up to one delivery bound. An older report was lost.
        if !within.is_zero() && now < stamp + delivery + within + delivery {
            let excess = durations.excess(stamp, CallReport::UNFINISHED, &pending.times);
            pending.assume_unfinished(excess.min(now.saturating_since(stamp)));
        }
        self.conclude(self.pending.len() - 1)
    }

    pub(super) fn unreported(&self) -> &[ChargeStart] {
        &self.unreported
    }

    fn conclude(&mut self, index: usize) -> &[ChargeStart] {
        let known = self.unreported.len();
        if let Some(pending) = self.pending.remove(index) {
            pending.conclude(&mut self.unreported);
        }
        if self.pending.is_empty() {
            // Free the memory: most connections have no call in flight most of the time.
            (self.pending, self.overdue_at) = (VecDeque::new(), None);
        }
        self.unreported.get(known..).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cost::Cost;
    use crate::grant::Sequence;
    use crate::rate::RateLimit;

    #[test]
    fn a_start_is_kept_from_the_last_report_until_a_proposal_takes_it() {
        let ms = Duration::from_millis;
        let charge = Charge { stamp: LedgerTime::from_nanos(1), delivery: ms(100) };
        let mut sequence = Sequence::default();
        let [first, second, third] = [(); 3].map(|()| sequence.next_grant());
        let mut starts = Starts::default();
        starts.track(charge, GuardTimes::of(&RateLimit::new(3, ms(1_000)).unwrap()), false);
        for number in [first, second, third] {
            starts.pending_mut(charge).unwrap().add_grant(number, Cost::ONE);
        }
        let mut end = |number, age: Option<u64>| {
            let report = age.map(|age| CallReport::started_at(ms(age)));
            starts.slot_ended(charge.stamp, charge, number, report).first().copied()
        };
        assert_eq!(end(first, Some(7)), None);
        assert_eq!(end(first, Some(90)), None, "a duplicate");
        assert_eq!(end(second, None), None);
        let start = ChargeStart { charge, age: ms(7) + ROUNDING, returned: None, delayed: None };
        assert_eq!(end(third, Some(3)), Some(start));
        assert!(starts.pending(charge).is_none() && !starts.is_empty());

        let proposed = starts.take_unreported();
        assert!(starts.is_empty());
        starts.report_again(proposed);
        assert_eq!(starts.take_unreported(), [start]);
    }
}
