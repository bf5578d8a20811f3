//! Collects the reports of calls for the ledger.
//!
//! The ledger cannot know when a call arrives, so it counts a slot from the latest arrival that the
//! delivery bound and the longest guard allow. The report of the slot's own call shortens that:
//!
//! ```text
//! proposed_at   stamp       start   return          stamp + delivery    + longest guard
//!      ├──────────┼───────────┼───────┼───────────────────┼───────────────────┤
//!      └──────── age ─────────┘       ▲                                       ▲
//!                              with its report                       without a report
//! ```
//!
//! Promises: no slot counts from before the arrival of its call, and no call waits for the report
//! of another. Duplicate reports have no effect. `limiter::arrival` applies the reports.

use std::collections::VecDeque;
use std::time::Duration;

use super::durations::Histories;
use super::pending_charge::PendingCharge;
use crate::accounting::limiter::{CallsReport, DefaultGuard, Limiter, MAX_RUNS};
use crate::base::fault::Fault;
use crate::base::growth::reserve_one;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::{CallReport, Charge, GrantNumber};
use crate::model::scope::{ScopeName, Scoping};

/// Added to every reported age. Ledger time runs ahead of real time by a nanosecond for each entry
/// that would otherwise share the stamp of the previous one. A limit without a guard has no other
/// margin for this.
const ROUNDING: Duration = Duration::from_micros(1);

/// A report waits for the next proposal for at most this part of the window, and then gets a
/// proposal of its own. If a report is lost with its owner, the slot counts for the longest guard.
const DELAYS_PER_WINDOW: u32 = 16;
const LONGEST_DELAY: Duration = Duration::from_millis(250);

/// The charges of one connection whose calls the ledger does not know yet.
#[derive(Debug, Default)]
pub(super) struct Reports {
    /// Charges with missing reports, sorted by stamp.
    pending: VecDeque<PendingCharge>,
    /// What the next proposal reports, oldest first.
    unsent: Vec<CallsReport>,
    /// When the oldest unsent report has waited long enough.
    due_at: LedgerTime,
    /// The stamp of the newest charge that was tracked.
    newest_stamp: LedgerTime,
    histories: Histories,
}

/// The reports for the accounts of a call, after the call was reported or its slot was returned.
#[derive(Debug)]
pub(super) struct NewReports {
    pub connection: CallsReport,
    pub scopes: Vec<(ScopeName, CallsReport)>,
}

impl Reports {
    /// Creates the reports of a connection whose state in the ledger is `limiter`.
    pub(super) fn new(limiter: &Limiter) -> Self {
        let has_made_calls = limiter.empty_at() > LedgerTime::ZERO;
        let histories = if has_made_calls { Histories::continuing() } else { Histories::default() };
        Self { histories, ..Self::default() }
    }

    /// Begins to track the newest charge, whose limits have these default guards.
    pub(super) fn track(
        &mut self,
        pending: PendingCharge,
        guards: impl Iterator<Item = DefaultGuard>,
    ) {
        let charge = pending.charge;
        self.newest_stamp = charge.stamp;
        self.histories.charged(charge, guards);
        // A limiter's window distinguishes no more than this number of charges.
        if self.pending.len() == MAX_RUNS {
            self.pending.pop_front();
        }
        while self.pending.front().is_some_and(|oldest| is_lost(oldest, charge.stamp)) {
            self.pending.pop_front();
        }
        reserve_one(&mut self.pending);
        self.pending.push_back(pending);
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_pending() && self.unsent.is_empty()
    }

    pub(super) fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    /// The stamp up to which no charge awaits a report.
    #[inline]
    pub(super) fn reported_through(&self) -> LedgerTime {
        let before = |oldest: &PendingCharge| oldest.charge.stamp.saturating_sub(ROUNDING);
        self.pending.front().map_or(self.newest_stamp, before)
    }

    /// The charge, if reports of its calls are missing.
    #[inline]
    pub(super) fn pending_mut(&mut self, charge: Charge) -> Option<&mut PendingCharge> {
        self.pending.get_mut(self.position(charge)?)
    }

    /// When no charge counts in the ledger any more. Until the ledger has the report of a charge,
    /// the ledger counts that charge for longer than the mirror's `limiter` does.
    pub(super) fn ledger_empty_at(&self, limiter: &Limiter) -> LedgerTime {
        let newest = self
            .unsent
            .iter()
            .map(|report| report.charge)
            .max_by_key(|charge| charge.counted_from());
        let in_ledger = newest.map(|charge| limiter.counts_unreported_until(charge));
        limiter.empty_at().max(in_ledger.unwrap_or_default())
    }

    /// Removes the reports for a proposal.
    #[inline]
    pub(super) fn take_unsent(&mut self) -> Vec<CallsReport> {
        std::mem::take(&mut self.unsent)
    }

    pub(super) const fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// When the unsent reports get a proposal of their own. `None` if there are none.
    #[inline]
    pub(super) fn due_at(&self) -> Option<LedgerTime> {
        self.has_unsent().then_some(self.due_at)
    }

    /// When to check for missing reports. A report that no request waits for does not wake the
    /// owner by itself.
    pub(super) fn expected_at(&self, now: LedgerTime) -> Option<LedgerTime> {
        let newest = self.pending.back().filter(|newest| !is_lost(newest, now))?;
        Some(now + now.saturating_since(newest.charge.stamp).max(delay_of(newest)))
    }

    /// Keeps the reports of a rejected proposal for the next proposal.
    pub(super) fn send_again(&mut self, rejected: Vec<CallsReport>) {
        self.unsent.splice(..0, rejected);
    }

    #[inline]
    fn position(&self, charge: Charge) -> Option<usize> {
        if self.pending.back()?.charge == charge {
            return Some(self.pending.len() - 1);
        }
        let index = self.pending.partition_point(|pending| pending.charge.stamp < charge.stamp);
        self.pending.get(index).is_some_and(|pending| pending.charge == charge).then_some(index)
    }

    /// Records the report of a call. `report` is `None` if the call's slot was returned. Returns
    /// the new reports for the call's accounts, and keeps the connection's report for the next
    /// proposal.
    pub(super) fn slot_ended(
        &mut self,
        now: LedgerTime,
        charge: Charge,
        grant_number: GrantNumber,
        report: Option<CallReport>,
    ) -> Option<NewReports> {
        let index = self.position(charge)?;
        let pending = self.pending.get_mut(index)?;
        let call = pending.remove_call(grant_number)?;
        if let Some(CallReport { age, duration }) = report {
            let is_faulty = Fault::StartReportedTooEarly.is_planted();
            let age = if is_faulty { Duration::ZERO } else { age.saturating_add(ROUNDING) };
            let duration =
                duration.or(Fault::UnseenCallUnguarded.is_planted().then_some(Duration::ZERO));
            pending.record(age, duration.unwrap_or(CallReport::UNFINISHED));
            if let Some(duration) = duration {
                self.histories.record(charge.stamp, duration);
            }
            pending.record_excesses(self.histories.excesses(now, charge.stamp, duration));
        }
        let scopes = Scoping::scopes_of(call.scoping.as_ref()).iter().map(|scope| scope.name());
        let scopes = scopes.filter_map(|name| Some((name.clone(), pending.report_in(name)?)));
        let scopes = scopes.collect();
        Some(NewReports { connection: self.publish(now, index)?, scopes })
    }

    /// Notes that slots of a charge, of this cost, will not be granted. Returns the new report.
    pub(super) fn return_unused(
        &mut self,
        now: LedgerTime,
        charge: Charge,
        cost: Cost,
    ) -> Option<CallsReport> {
        let index = self.position(charge).filter(|_| cost != Cost::ZERO)?;
        self.pending.get_mut(index)?.remove_unused(cost);
        self.publish(now, index)
    }

    /// Keeps the present report of a pending charge for the next proposal, and returns it.
    ///
    /// Unused slots are reported too. The ledger refunds the earliest units of a charge, and only
    /// for one window, so the report must free the units that stay behind.
    fn publish(&mut self, now: LedgerTime, index: usize) -> Option<CallsReport> {
        let pending = self.pending.get(index)?;
        let report = pending.report();
        if self.unsent.is_empty() {
            self.due_at = now + delay_of(pending);
        }
        add_report(&mut self.unsent, report.clone());
        if pending.is_complete() {
            self.pending.remove(index);
        }
        if self.pending.is_empty() {
            // Free the memory: most connections have no call in flight most of the time.
            self.pending = VecDeque::new();
        }
        Some(report)
    }
}

/// Appends a report. The report replaces the last report if that differs only in covering fewer
/// calls.
#[inline]
pub(super) fn add_report(unsent: &mut Vec<CallsReport>, report: CallsReport) {
    match unsent.last_mut() {
        Some(last) if last.has_times_of(&report) => *last = report,
        Some(_) => unsent.push(report),
        None => *unsent = vec![report],
    }
}

fn delay_of(pending: &PendingCharge) -> Duration {
    (pending.times.window / DELAYS_PER_WINDOW).min(LONGEST_DELAY)
}

/// Whether the missing reports of a charge would come too late to shorten any guard.
fn is_lost(pending: &PendingCharge, now: LedgerTime) -> bool {
    pending.charge.counted_from() + CallReport::UNFINISHED < now
}

#[cfg(test)]
mod tests {
    use std::iter::empty;

    use super::*;
    use crate::accounting::limiter::GuardTimes;
    use crate::model::grant::Sequence;
    use crate::model::rate::RateLimit;
    use crate::scheduling::throttle::pending_charge::AwaitedCall;

    #[test]
    fn each_call_is_reported_by_itself_and_similar_times_share_a_report() {
        let ms = Duration::from_millis;
        let charge = Charge { stamp: LedgerTime::from_nanos(1), delivery: ms(100) };
        let mut sequence = Sequence::default();
        let numbers = [(); 4].map(|()| sequence.next_grant());
        let mut reports = Reports::default();
        let times = GuardTimes::of(&RateLimit::new(4, ms(1_000)).unwrap());
        reports.track(PendingCharge::new(charge, Cost::of(4), times, Duration::ZERO), empty());
        for number in numbers {
            let call = AwaitedCall { number, cost: Cost::ONE, scoping: None };
            reports.pending_mut(charge).unwrap().add_call(call);
        }
        let summary = |report: &CallsReport| (report.age.as_millis(), report.unreported.units);
        let mut end = |call: usize, age: Option<u64>| {
            let report = age.map(|age| CallReport::started_at(ms(age)));
            let new = reports.slot_ended(charge.stamp, charge, numbers[call], report);
            new.map(|new| summary(&new.connection))
        };
        assert_eq!(end(1, Some(7)), Some((7, 3)));
        assert_eq!(end(1, Some(90)), None, "a duplicate");
        assert_eq!(end(0, None), Some((7, 2)));
        assert_eq!(end(2, Some(3)), Some((7, 1)), "no time decreases");
        assert_eq!(end(3, Some(60)), Some((61, 0)));
        assert!(!reports.has_pending() && !reports.is_empty());

        let proposed = reports.take_unsent();
        assert!(reports.is_empty());
        reports.send_again(proposed);
        assert_eq!(Vec::from_iter(reports.take_unsent().iter().map(summary)), [(7, 1), (61, 0)]);
    }

    #[test]
    fn the_calls_of_prefetched_slots_share_few_reports() {
        let ms = Duration::from_millis;
        let charge = Charge { stamp: LedgerTime::from_nanos(1), delivery: ms(600) };
        let times = GuardTimes::of(&RateLimit::new(10_000, ms(1_000)).unwrap());
        let mut sequence = Sequence::default();
        let mut reports = Reports::default();
        reports.track(PendingCharge::new(charge, Cost::of(100), times, ms(500)), empty());
        for call in 0..100 {
            let number = sequence.next_grant();
            let awaited = AwaitedCall { number, cost: Cost::ONE, scoping: None };
            reports.pending_mut(charge).unwrap().add_call(awaited);
            let age = ms(2 + 4 * call);
            let report = Some(CallReport::started_at(age));
            let new = reports.slot_ended(charge.stamp + age, charge, number, report).unwrap();
            assert!(new.connection.age >= age, "no call counts from before its start");
        }
        let summary = |report: &CallsReport| (report.age.as_millis(), report.unreported.units);
        let proposed = Vec::from_iter(reports.take_unsent().iter().map(summary));
        assert_eq!(proposed, [(2, 99), (250, 38), (500, 0)]);
    }
}
