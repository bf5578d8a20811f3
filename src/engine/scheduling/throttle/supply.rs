//! The slots of one connection: what the throttle demands from the ledger, keeps, and returns.
//!
//! ```text
//! demand, Returns, Reports ──► InFlight ──► ledger ──► verdict ──► Mirror
//!            ▲                                            │
//!            └── PrefetchedSlots ◄── ungranted slots ◄────┴──► charged slots
//! ```
//!
//! Promises: at most one proposal is in flight. A charged slot that is not granted is kept as a
//! prefetched slot, or is returned. Prefetched slots do not outlast a pause, or the limits under
//! which they were charged. This module does not know the waiting requests.

use std::time::Duration;

use super::Now;
use super::in_flight::{ChargedSlots, InFlight};
use super::mirror::Mirror;
use super::pending_charge::PendingCharge;
use super::prefetch::PrefetchedSlots;
use super::reports::{NewReports, Reports};
use super::returns::Returns;
use super::slow_share::SlowShare;
use crate::accounting::ledger::{Action, AdjustmentOutcome, Charged, Demand, SlotReturn, Verdict};
use crate::accounting::limiter::{CallsReport, DefaultGuard, GuardTimes, Limiter};
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::grant::{CallReport, Charge, GrantNumber};
use crate::model::hold::HoldId;
use crate::model::policy::Policy;
use crate::model::rate::{Limits, Niceness};

/// How soon a demand that waits for a save is proposed again.
pub(super) const SAVE_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The slots of one connection, from their demand until their calls have started.
#[derive(Debug)]
pub(super) struct SlotSupply {
    mirror: Mirror,
    in_flight: Option<InFlight>,
    prefetched: PrefetchedSlots,
    returns: Returns,
    reports: Reports,
    slow_share: SlowShare,
    /// Whether the limits were lightly used after the last charge.
    is_lightly_used: bool,
    /// Nothing is demanded before this time, because the ledger waits for a save. Unlike a refusal,
    /// this turns no try away.
    awaits_save_until: LedgerTime,
}

impl SlotSupply {
    pub(super) fn new(limiter: Limiter) -> Self {
        Self {
            reports: Reports::new(&limiter),
            mirror: Mirror::new(limiter),
            in_flight: None,
            prefetched: PrefetchedSlots::default(),
            returns: Returns::default(),
            slow_share: SlowShare::default(),
            is_lightly_used: true,
            awaits_save_until: LedgerTime::ZERO,
        }
    }

    #[inline]
    pub(super) const fn mirror(&self) -> &Mirror {
        &self.mirror
    }

    /// The mirror, for declaring limits and checking capacity. Charges and returns must go through
    /// the supply.
    #[inline]
    pub(super) const fn mirror_mut(&mut self) -> &mut Mirror {
        &mut self.mirror
    }

    #[inline]
    pub(super) const fn limiter(&self) -> &Limiter {
        self.mirror.limiter()
    }

    #[inline]
    pub(super) const fn prefetched(&self) -> &PrefetchedSlots {
        &self.prefetched
    }

    /// The slots that are still to be returned to the ledger.
    pub(super) fn returns(&self) -> impl Iterator<Item = &SlotReturn> {
        self.returns.iter()
    }

    #[inline]
    pub(super) const fn reports(&self) -> &Reports {
        &self.reports
    }

    #[inline]
    pub(super) const fn slow_share(&self) -> &SlowShare {
        &self.slow_share
    }

    /// The mirror as [`SlotSupply::mirror_mut`] returns it, and the share of very slow workers.
    #[inline]
    pub(super) const fn mirror_and_share(&mut self) -> (&mut Mirror, &mut SlowShare) {
        (&mut self.mirror, &mut self.slow_share)
    }

    /// Whether very slow workers must be passed over.
    #[inline]
    pub(super) fn is_slow_share_full(&self, now: Now) -> bool {
        self.slow_share.is_full(now.ledger, self.limiter(), Cost::ZERO)
    }

    /// Whether reports have waited long enough for a proposal of their own. The reports of a
    /// lightly used connection never get one.
    #[inline]
    pub(super) fn are_reports_due(&self, now: Now) -> bool {
        !self.is_lightly_used && self.reports.due_at().is_some_and(|at| at <= now.ledger)
    }

    /// When reports are due or expected.
    #[inline]
    pub(super) fn next_reports_at(&self, now: Now) -> Option<LedgerTime> {
        if self.is_lightly_used {
            return None;
        }
        self.reports.due_at().or_else(|| self.reports.expected_at(now.ledger))
    }

    #[inline]
    pub(super) const fn has_proposal_in_flight(&self) -> bool {
        self.in_flight.is_some()
    }

    /// Whether a proposal that demands slots is in flight.
    #[inline]
    pub(super) fn is_demanding(&self) -> bool {
        self.in_flight.as_ref().is_some_and(InFlight::has_demand)
    }

    /// Whether no slot is demanded, kept, or on its way back.
    #[inline]
    pub(super) const fn is_settled(&self) -> bool {
        self.in_flight.is_none() && self.returns.is_empty() && self.prefetched.is_empty()
    }

    /// Removes the slots that the next proposal returns, and refunds them in the mirror. The
    /// prefetched slots are returned too if the first waiter needs their capacity. `first` returns
    /// that waiter's cost and niceness.
    #[inline]
    pub(super) fn take_returns(
        &mut self,
        now: Now,
        first: impl FnOnce() -> Option<(Cost, Niceness)>,
    ) -> Vec<SlotReturn> {
        if !self.prefetched.is_empty() && self.prefetched.obstruct(now, first(), &self.mirror) {
            self.return_prefetched(now.ledger);
        }
        self.returns.take(now.ledger, &mut self.mirror)
    }

    /// Adds slots to prefetch to a demand. See [`PrefetchedSlots::add_to`].
    #[inline]
    pub(super) fn add_prefetch(
        &mut self,
        now: Now,
        slowest: Duration,
        demand: &mut Option<Demand>,
    ) -> Option<Timestamp> {
        self.prefetched.add_to(demand, now, slowest, &mut self.mirror)
    }

    /// Makes the next proposal, and adds the unsent reports. No other proposal may be in flight.
    #[inline]
    pub(super) fn propose(
        &mut self,
        now: Now,
        returns: Vec<SlotReturn>,
        demand: Option<Demand>,
        prefetched_until: Option<Timestamp>,
    ) -> Action {
        let reports = self.reports.take_unsent();
        self.in_flight =
            Some(InFlight::new(now.local, &returns, &reports, demand.as_ref(), prefetched_until));
        Action::Slots { returns, starts: Vec::new(), demand, reports }
    }

    /// Records the ledger's refusal in the mirror, unless reports or returns are unsent. Those may
    /// give the ledger capacity before `at`.
    fn refused(&mut self, in_flight: &InFlight, stamp: LedgerTime, at: LedgerTime) {
        if !self.reports.has_unsent() && self.returns.is_empty() {
            in_flight.refused(&mut self.mirror, stamp, at);
        }
    }

    /// Applies the ledger's verdict on the proposal in flight, and returns the charged slots. Pass
    /// the slots that are not granted to [`SlotSupply::keep_or_return`].
    #[inline]
    pub(super) fn verdict(&mut self, verdict: &Verdict) -> Option<ChargedSlots> {
        let in_flight = self.in_flight.take()?;
        match *verdict {
            Verdict::Charged { stamp, cost } => {
                let slots = in_flight.into_slots(stamp, cost)?;
                self.mirror.charged(&slots.limits, slots.charge, cost);
                return Some(slots);
            }
            Verdict::NotBefore { stamp, at } => self.refused(&in_flight, stamp, at),
            Verdict::AwaitsSave(stamp) => self.awaits_save_until = stamp + SAVE_POLL_INTERVAL,
            Verdict::Scoped(ref scoped) => {
                let stamp = scoped.stamp;
                let Charged { cost, not_before, concurrency_slots } = scoped.connection;
                if let Some(at) = not_before {
                    self.refused(&in_flight, stamp, at);
                }
                let slots = in_flight.into_slots(stamp, cost).filter(|_| cost != Cost::ZERO)?;
                self.mirror.charged(&slots.limits, slots.charge, cost);
                if let Some(taken) = concurrency_slots {
                    self.mirror.take_concurrency_slots(stamp, taken);
                }
                return Some(ChargedSlots { concurrency_slots, ..slots });
            }
            Verdict::Moved { .. } => {
                let (returns, reports) = in_flight.into_reports();
                self.returns.propose_again(returns);
                self.reports.send_again(reports);
            }
            Verdict::Done { .. } | Verdict::Adjusted { .. } | Verdict::Leased { .. } => {}
        }
        None
    }

    /// Removes the prefetched slots of the oldest charge. Pass the slots that are not granted to
    /// [`SlotSupply::keep_or_return`].
    pub(super) fn take_oldest_prefetched(&mut self) -> Option<ChargedSlots> {
        self.prefetched.take_oldest()
    }

    /// Keeps ungranted slots if they were prefetched and may still be granted, and otherwise
    /// returns them to the ledger.
    #[inline]
    pub(super) fn keep_or_return(&mut self, now: Now, slots: ChargedSlots) {
        if slots.prefetched_until.is_some_and(|until| now.local < until) && slots.cost != Cost::ZERO
        {
            return self.prefetched.keep(slots);
        }
        for unused in SlotReturn::unused(slots.charge, slots.cost, slots.concurrency_slots) {
            self.returns.add(unused);
        }
        self.report_unused(now.ledger, slots.charge, slots.cost);
    }

    fn report_unused(&mut self, now: LedgerTime, charge: Charge, cost: Cost) {
        if let Some(report) = self.reports.return_unused(now, charge, cost) {
            self.record_report(now, &report);
        }
    }

    #[inline]
    fn record_report(&mut self, now: LedgerTime, report: &CallsReport) {
        self.mirror.record_report(now, report);
        self.mirror.note_reported_through(self.reports.reported_through());
    }

    /// Counts a grant, to estimate how many slots to prefetch.
    #[inline]
    pub(super) fn count_grant(&mut self, now: Now, cost: Cost, limits: &Limits) {
        let period = self.limiter().charge_ahead_time();
        if !period.is_zero() {
            self.prefetched.count_use(now.local, period, cost, limits);
        }
    }

    /// Begins to await the reports of the calls of new slots, unless no limit needs reports.
    pub(super) fn track(
        &mut self,
        now: Now,
        slots: &ChargedSlots,
        times_of_scopes: Option<GuardTimes>,
        guards_of_scopes: &[DefaultGuard],
    ) {
        if slots.charge.delivery.is_zero() {
            return;
        }
        self.is_lightly_used = self.mirror.is_lightly_used(now.ledger);
        let all = self.limiter().guard_times().into_iter().chain(times_of_scopes);
        if let Some(times) = all.reduce(GuardTimes::and) {
            let kept_until = slots.prefetched_until.unwrap_or(now.local);
            let kept_for = kept_until.saturating_since(now.local);
            let guards = self.mirror.limiter().default_guards();
            self.reports.track(
                PendingCharge::new(slots.charge, slots.cost, times, kept_for),
                guards.chain(guards_of_scopes.iter().copied()),
            );
        }
    }

    #[inline]
    pub(super) const fn awaits_save_until(&self) -> LedgerTime {
        self.awaits_save_until
    }

    #[inline]
    pub(super) const fn is_lightly_used(&self) -> bool {
        self.is_lightly_used
    }

    /// See [`Reports::pending_mut`].
    #[inline]
    pub(super) fn pending_mut(&mut self, charge: Charge) -> Option<&mut PendingCharge> {
        self.reports.pending_mut(charge)
    }

    /// Records the report of a call. `report` is `None` if the call will not start. If the result
    /// is `Some`, the limits may have capacity earlier than before.
    #[inline]
    pub(super) fn slot_ended(
        &mut self,
        now: Now,
        charge: Charge,
        number: GrantNumber,
        report: Option<CallReport>,
    ) -> Option<NewReports> {
        let reports = self.reports.slot_ended(now.ledger, charge, number, report)?;
        self.record_report(now.ledger, &reports.connection);
        if !self.slow_share.release(number) && report.is_some() {
            self.slow_share.note_prompt_call(now.ledger, self.mirror.limiter());
        }
        Some(reports)
    }

    /// Takes back a granted slot that was not used. Returns what [`SlotSupply::slot_ended`] does.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        slot: SlotReturn,
        number: GrantNumber,
    ) -> Option<NewReports> {
        let concurrency_slots =
            self.limiter().concurrency_slot_of(HoldId { stamp: slot.charge.stamp, grant: number });
        self.returns.add(SlotReturn { concurrency_slots, ..slot });
        self.mirror.ungrant(now.ledger, slot, number);
        self.slot_ended(now, slot.charge, number, None)
    }

    /// Applies an adjustment that the ledger committed at `stamp`.
    pub(super) fn adjusted(&mut self, stamp: LedgerTime, outcome: &AdjustmentOutcome) {
        self.mirror.adjusted(stamp, outcome);
        if let AdjustmentOutcome::Paused { .. } = outcome {
            self.return_prefetched(stamp);
        } else if let AdjustmentOutcome::Reset(()) = outcome {
            // The reset has deleted the charges of these slots, so granting them would exceed the
            // limit.
            self.prefetched.discard();
            // A lost report would keep the connection in memory for a whole window.
            self.reports = Reports::default();
        }
    }

    /// Replaces the operator's limits.
    pub(super) fn set_policy(&mut self, now: Now, policy: Option<Policy>) {
        self.return_prefetched(now.ledger);
        // The mirror may learn the new limits only from the next request.
        self.prefetched.forget_use();
        self.mirror.set_policy(now.ledger, policy);
    }

    /// Gives up the prefetched slots and the ledger's last answer, which were based on previous
    /// limits.
    pub(super) fn limits_replaced(&mut self, now: Now) {
        self.return_prefetched(now.ledger);
        self.mirror.forget_refusal();
    }

    /// Returns all prefetched slots. The prefetched slots of the proposal in flight are returned
    /// after its verdict.
    pub(super) fn return_prefetched(&mut self, now: LedgerTime) {
        for given_back in self.prefetched.take_all() {
            self.returns.add(given_back);
            self.report_unused(now, given_back.charge, given_back.cost);
        }
        if let Some(in_flight) = &mut self.in_flight {
            in_flight.give_up_prefetch();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::rate::RateLimit;

    const NOW: Now = Now { local: Timestamp::ZERO, ledger: LedgerTime::from_nanos(1) };
    const CHARGED: Verdict = Verdict::Charged { stamp: NOW.ledger, cost: Cost::of(4) };

    /// A supply that has demanded four prefetched slots.
    fn demanding() -> SlotSupply {
        let second = Duration::from_secs(1);
        let demand = Demand {
            limits: Limits::new([RateLimit::new(1000, second).unwrap()]).unwrap(),
            delivery: second,
            least: Cost::ONE,
            most: Cost::of(4),
            class: Niceness::URGENT,
        };
        let mut supply = SlotSupply::new(Limiter::default());
        supply.propose(NOW, Vec::new(), Some(demand), Some(NOW.local + second));
        supply
    }

    fn charge(supply: &mut SlotSupply) {
        let slots = supply.verdict(&CHARGED).unwrap();
        supply.keep_or_return(NOW, slots);
    }

    fn returned(supply: &mut SlotSupply) -> u64 {
        supply.take_returns(NOW, || None).iter().map(|slot| slot.cost.units).sum()
    }

    #[test]
    fn a_verdict_brings_its_slots_once() {
        let mut supply = demanding();
        charge(&mut supply);
        assert!(supply.verdict(&CHARGED).is_none());
        assert_eq!((supply.prefetched().charges(), returned(&mut supply)), (1, 0));
    }

    #[test]
    fn a_pause_returns_the_prefetched_slots_even_if_they_are_still_in_flight() {
        let paused = AdjustmentOutcome::Paused { until: LedgerTime::END };
        let mut kept = demanding();
        let mut in_flight = demanding();
        charge(&mut kept);
        kept.adjusted(NOW.ledger, &paused);
        in_flight.adjusted(NOW.ledger, &paused);
        charge(&mut in_flight);
        for mut supply in [kept, in_flight] {
            assert!(supply.prefetched().is_empty() && !supply.is_settled());
            assert_eq!(returned(&mut supply), 4);
            assert!(supply.is_settled());
        }
    }

    #[test]
    fn a_reset_drops_the_prefetched_slots_without_returning_them() {
        let mut supply = demanding();
        charge(&mut supply);
        supply.adjusted(NOW.ledger, &AdjustmentOutcome::Reset(()));
        assert!(supply.is_settled());
    }
}
