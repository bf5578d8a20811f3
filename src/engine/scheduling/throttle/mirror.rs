//! What the owner knows of a connection's account in the ledger: a copy of its limiter, the limits
//! of an operator, the pace, the calls whose readings are awaited, and the ledger's last refusal.
//!
//! Promises: the limits of an operator replace limits that callers state. A change that may
//! give the ledger capacity ends the last refusal, so that no waiter waits because of an outdated
//! answer. The mirror never decides a charge, and only shows when a proposal is worthwhile.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use super::following::{BudgetTrackers, BudgetView, Claim, Granted, Response};
use super::load::Loads;
use super::pace::Pace;
use crate::accounting::ledger::{AdjustmentOutcome, SlotReturn};
use crate::accounting::limiter::{
    Availability, Budgets, CallsReport, DeliveryBounds, Limiter, Reservation,
};
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::calendar::Calendar;
use crate::model::cost::Cost;
use crate::model::grant::{Charge, GrantNumber};
use crate::model::hold::ConcurrencySlots;
use crate::model::policy::Policy;
use crate::model::rate::{Limits, Niceness, RateLimit};
use crate::model::reading::ReadingOutcome;
use crate::model::terms::Need;

/// The delivery bound is at least this many times the slowest recent delivery, so that a grant that
/// is as slow again does not expire.
const SLOWNESS_FACTOR: u32 = 4;

/// The owner's copy of one account.
#[derive(Debug)]
pub(super) struct Mirror {
    limiter: Limiter,
    pace: Pace,
    trackers: BudgetTrackers,
    /// Limits set by an operator.
    policy: Option<Policy>,
    /// The ledger's calendar, if it has one.
    calendar: Option<Arc<Calendar>>,
    /// The ledger has no capacity before this time, even if the limiter has.
    not_before: LedgerTime,
    /// The class of the demand that the ledger has answered with `not_before`.
    refused_class: Niceness,
    /// Whether the last refusal is the ledger's, and not one that the mirror expects.
    is_refused_by_ledger: bool,
    /// When the ledger last got capacity other than by the passing of time.
    freed_at: Option<LedgerTime>,
    /// The stamp at which the ledger last ended a pause, or changed the cold-start wait.
    resumed_at: LedgerTime,
}

impl Mirror {
    pub(super) fn new(mut limiter: Limiter) -> Self {
        // An account from a stored log gets these rules only with its next change.
        limiter.use_newest_rules();
        limiter.count_by_call();
        limiter.merge_closest();
        limiter.guard_every_limit();
        Self {
            trackers: BudgetTrackers::of(&limiter),
            limiter,
            pace: Pace::default(),
            policy: None,
            calendar: None,
            not_before: LedgerTime::ZERO,
            refused_class: Niceness::URGENT,
            is_refused_by_ledger: false,
            freed_at: None,
            resumed_at: LedgerTime::ZERO,
        }
    }

    #[inline]
    pub(super) const fn limiter(&self) -> &Limiter {
        &self.limiter
    }

    pub(super) const fn pace(&self) -> &Pace {
        &self.pace
    }

    /// The limit whose pace holds back the next request of this niceness, if any does.
    pub(super) fn pacing_limit(&self, now: LedgerTime, niceness: Niceness) -> Option<RateLimit> {
        let turn = self.pace.turn(&self.limiter, now, &Loads::default(), niceness);
        turn.filter(|(at, _)| *at > now).map(|(_, limit)| limit)
    }

    /// See [`Pace::count`].
    pub(super) fn count_pace(
        &mut self,
        now: LedgerTime,
        charge: Charge,
        cost: Cost,
        charged: Cost,
        niceness: Niceness,
    ) {
        self.pace.count(&self.limiter, now, charge.stamp, cost, charged, niceness);
    }

    /// Refunds a granted slot in the pace and in the budget trackers. Slots that were never granted
    /// do not count there.
    pub(super) fn ungrant(&mut self, now: LedgerTime, slot: SlotReturn, number: GrantNumber) {
        self.pace.correct(now, slot.charge.stamp, slot.cost, Cost::ZERO);
        self.trackers
            .given_back(&self.limiter, slot.charge.stamp, slot.cost, |call| call.number == number);
    }

    /// See [`BudgetTrackers::count`].
    #[inline]
    pub(super) fn count_call(&mut self, now: LedgerTime, call: Granted, cost: Cost, charged: Cost) {
        if self.limiter.is_following() {
            self.trackers.count(&self.limiter, now, call, cost, charged);
        }
    }

    /// What is known about the budget of a following limit.
    pub(super) fn budget_view(&self, limit: RateLimit) -> BudgetView<'_> {
        self.trackers.view(&self.limiter, limit)
    }

    /// The limit whose budget holds back the next request of this cost, if any does.
    pub(super) fn exhausted_limit(
        &self,
        now: LedgerTime,
        cost: Cost,
        niceness: Niceness,
    ) -> Option<RateLimit> {
        self.limiter.limits().filter(RateLimit::is_following).find(|limit| {
            let claim = Claim::of(limit.amount_of(cost), niceness);
            self.budget_view(*limit).check(now, claim) != Availability::Ready
        })
    }

    /// Whether the report of a probe is awaited.
    pub(super) fn is_probing(&self, now: LedgerTime) -> bool {
        self.limiter.followed().any(|limit| self.budget_view(limit).is_probing(now))
    }

    /// See [`BudgetTrackers::read`].
    pub(super) fn read(&mut self, now: LedgerTime, response: Response<'_>) -> ReadingOutcome {
        let previous = self.limiter.budget(&response.limit).cloned();
        let outcome = self.trackers.read(&mut self.limiter, now, response);
        if self.limiter.budget(&response.limit) != previous.as_ref() {
            self.pace.quicken(&self.limiter, &response.limit, now, previous.as_ref());
            self.has_capacity_since(now);
        }
        outcome
    }

    /// Whether the ledger should learn a budget even without a charge.
    #[inline]
    pub(super) fn has_news(&self) -> bool {
        self.trackers.have_news()
    }

    /// The budgets for the next proposal.
    #[inline]
    pub(super) fn take_budgets(&mut self) -> Budgets {
        self.trackers.take_budgets(&self.limiter)
    }

    /// Until when the mirror has state that a new copy from the ledger would lack.
    #[inline]
    pub(super) fn needed_until(&self) -> LedgerTime {
        self.pace.ends_at().max(self.trackers.ends_at())
    }

    #[inline]
    pub(super) const fn policy(&self) -> Option<&Policy> {
        self.policy.as_ref()
    }

    /// Whether a policy replaces all limits that callers state.
    #[inline]
    pub(super) fn ignores_stated_limits(&self) -> bool {
        self.policy.as_ref().is_some_and(|policy| !policy.is_partial)
    }

    /// Whether an operator has set a limit that applies.
    pub(super) fn is_operators(&self, limit: &RateLimit) -> bool {
        self.policy.as_ref().is_some_and(|policy| policy.replaces(limit))
    }

    /// Whether `stated` replace other limits of their issuer.
    pub(super) fn has_outdated(&self, stated: &Limits) -> bool {
        !self.ignores_stated_limits() && self.limiter.has_outdated(stated)
    }

    pub(super) const fn calendar(&self) -> Option<&Arc<Calendar>> {
        self.calendar.as_ref()
    }

    pub(super) const fn freed_at(&self) -> Option<LedgerTime> {
        self.freed_at
    }

    /// The delivery bounds for slots that are demanded now.
    #[inline]
    pub(super) fn delivery_bounds(&self, slowest: Duration) -> DeliveryBounds {
        self.limiter.delivery_bounds(slowest.saturating_mul(SLOWNESS_FACTOR))
    }

    /// See [`Limiter::available_for`]. Like the next two methods, this drops charges that no longer
    /// count.
    #[inline]
    pub(super) fn available_for(&mut self, now: LedgerTime, niceness: Niceness) -> Cost {
        self.limiter.available_for(now, niceness)
    }

    /// See [`Limiter::is_lightly_used`].
    #[inline]
    pub(super) fn is_lightly_used(&mut self, now: LedgerTime) -> bool {
        self.limiter.is_lightly_used(now)
    }

    /// See [`Limiter::prefetch_capacity`].
    pub(super) fn prefetch_capacity(&mut self, now: LedgerTime, demanded: Cost) -> Cost {
        self.limiter.prefetch_capacity(now, demanded)
    }

    /// Sets the operator's limits. The limiter learns them when limits are declared next.
    pub(super) fn adopt_policy(&mut self, policy: Option<Policy>) {
        if policy.is_none() {
            self.limiter.end_operators_limits();
        }
        self.policy = policy;
    }

    /// Sets the calendar to that of the ledger. Returns whether the calendar has changed.
    pub(super) fn set_calendar(&mut self, calendar: Option<&Arc<Calendar>>) -> bool {
        if self.calendar.as_ref().map(Arc::as_ptr) == calendar.map(Arc::as_ptr) {
            return false;
        }
        self.calendar = calendar.cloned();
        self.apply_calendar();
        self.forget_refusal();
        true
    }

    /// Forgets the refusals from before a change of the cold-start wait at `stamp`. Returns whether
    /// that change is new.
    pub(super) fn reopen(&mut self, stamp: LedgerTime) -> bool {
        let is_new = stamp > self.resumed_at;
        if is_new {
            self.resumed_at = stamp;
            self.forget_refusal();
        }
        is_new
    }

    #[inline]
    fn apply_calendar(&mut self) {
        if let Some(calendar) = &self.calendar {
            self.limiter.follow(calendar);
        }
    }

    /// Replaces the operator's limits, and applies them immediately.
    pub(super) fn set_policy(&mut self, now: LedgerTime, policy: Option<Policy>) {
        if let Some(policy) = &policy {
            self.limiter.apply_policy(policy, now);
        }
        self.adopt_policy(policy);
        self.apply_calendar();
        self.forget_refusal();
    }

    /// The limits that apply to a request that states `stated`.
    #[inline]
    pub(super) fn effective_limits<'a>(&'a self, stated: &'a Limits) -> Cow<'a, Limits> {
        self.limiter.limits_under(self.policy.as_ref(), stated)
    }

    /// A limit that can never grant a request that states these limits. The stated limits count
    /// even if they are not in force, because an operator's limit may have admitted the request.
    pub(super) fn refusing_limit(&self, stated: &Limits, need: Need) -> Option<RateLimit> {
        let own = self.effective_limits(stated);
        own.iter()
            .copied()
            .find(|limit| need.is_refused_by(limit))
            .or_else(|| self.limiter.refusing_limit(need))
    }

    /// Applies the limits that a caller states, for all callers from now on. Fails if too many
    /// limits would apply together, and the error is the time at which the first limit may lapse.
    #[inline]
    pub(super) fn declare_limits(
        &mut self,
        limits: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        self.limiter.declare_under(self.policy.as_ref(), limits, now)?;
        self.apply_calendar();
        Ok(())
    }

    /// Like [`Mirror::declare_limits`], for a request that may get no slot. Its limits apply to no
    /// other request yet.
    #[inline]
    pub(super) fn declare_provisionally(
        &mut self,
        limits: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        self.limiter.prepare_under(self.policy.as_ref(), limits, now)?;
        self.apply_calendar();
        Ok(())
    }

    /// Prepares a capacity check for a request with these limits. If too many limits would apply,
    /// the mirror has no capacity until the first limit may lapse.
    #[inline]
    pub(super) fn prepare(&mut self, limits: &Limits, now: LedgerTime) {
        if let Err(until) = self.declare_provisionally(limits, now) {
            self.expect_refusal(until);
        }
        // This drops the charges that no longer count, which each check would have to skip.
        self.available_for(now, Niceness::URGENT);
    }

    /// Counts a charge that the ledger has made under these limits.
    #[inline]
    pub(super) fn charged(&mut self, limits: &Limits, charge: Charge, cost: Cost) {
        // The ledger has accepted these limits, and the mirror follows the same rules.
        if self.declare_limits(limits, charge.stamp).is_ok() {
            self.limiter.charge(charge, cost);
        }
    }

    /// Counts the concurrency slots that the ledger has charged at `stamp`.
    pub(super) fn take_concurrency_slots(
        &mut self,
        stamp: LedgerTime,
        concurrency_slots: ConcurrencySlots,
    ) {
        self.limiter.take_concurrency_slots(stamp, concurrency_slots);
    }

    /// Counts a slot that is on its way back to the ledger.
    pub(super) fn refund(&mut self, now: LedgerTime, given_back: SlotReturn) {
        self.limiter.refund(now, given_back.charge, given_back.cost);
        self.limiter
            .return_concurrency_slots(given_back.charge.stamp, given_back.concurrency_slots);
        self.has_capacity_since(now);
    }

    /// Counts the reported calls of a charge from their arrival.
    #[inline]
    pub(super) fn record_report(&mut self, now: LedgerTime, report: &CallsReport) {
        self.limiter.record_report(now, report);
        self.forget_refusal();
    }

    /// See [`Limiter::note_reported_through`].
    #[inline]
    pub(super) fn note_reported_through(&mut self, stamp: LedgerTime) {
        self.limiter.note_reported_through(stamp);
    }

    /// Reserves capacity for clients' leases, as the ledger has done at `stamp`.
    pub(super) fn reserve(&mut self, stamp: LedgerTime, reservation: Option<Reservation>) {
        self.limiter.reserve(stamp, reservation);
        self.forget_refusal();
    }

    /// Applies an adjustment that the ledger committed at `stamp`.
    pub(super) fn adjusted(&mut self, stamp: LedgerTime, outcome: &AdjustmentOutcome) {
        match *outcome {
            AdjustmentOutcome::Paused { until } => {
                self.limiter.pause(until);
            }
            AdjustmentOutcome::Resumed => {
                self.limiter.resume();
                self.resumed_at = self.resumed_at.max(stamp);
                self.has_capacity_since(stamp);
            }
            AdjustmentOutcome::Reset(()) => {
                self.limiter.reset();
                self.pace = Default::default();
                self.trackers = Default::default();
                self.resumed_at = self.resumed_at.max(stamp);
                self.has_capacity_since(stamp);
            }
            AdjustmentOutcome::Released { request, charge, refunded } => {
                self.limiter.refund(stamp, charge, refunded);
                self.pace.correct(stamp, charge.stamp, refunded, Cost::ZERO);
                self.trackers.given_back(&self.limiter, charge.stamp, refunded, |call| {
                    call.request == request
                });
                self.has_capacity_since(stamp);
            }
            AdjustmentOutcome::Reconciled { charge, refunded, overage } => {
                self.limiter.refund(stamp, charge, refunded);
                self.limiter.charge_overage(stamp, overage);
                self.pace.correct(stamp, charge.stamp, refunded, overage);
                self.trackers.correct(&self.limiter, charge.stamp, refunded, overage);
                if refunded != Cost::ZERO {
                    self.has_capacity_since(stamp);
                }
            }
            AdjustmentOutcome::HoldEnded(_) if Fault::FreedPlaceIgnored.is_planted() => {}
            AdjustmentOutcome::HoldEnded(id) => {
                self.limiter.end_hold(stamp, id);
                self.has_capacity_since(stamp);
            }
            AdjustmentOutcome::Renewed((id, lease)) => self.limiter.copy_renewal(stamp, id, lease),
            AdjustmentOutcome::Reported(start) => start.postpone_in(&mut self.limiter),
            AdjustmentOutcome::Duplicate | AdjustmentOutcome::Unknown => {}
        }
    }

    /// The adjustments that give the mirror the pause that the ledger has at `stamp`.
    pub(super) fn pause_changes(
        &self,
        stamp: LedgerTime,
        until: Option<LedgerTime>,
    ) -> impl Iterator<Item = (LedgerTime, AdjustmentOutcome)> + use<> {
        // An operator may have ended the pause by an entry that this node has not applied.
        let until = until.filter(|_| self.resumed_at <= stamp);
        let paused = until.map(|until| (stamp, AdjustmentOutcome::Paused { until }));
        std::iter::once((stamp.max(self.resumed_at), AdjustmentOutcome::Resumed)).chain(paused)
    }

    /// Records the ledger's answer at `stamp` that a demand of this class has no capacity before
    /// `at`.
    pub(super) fn refused(&mut self, stamp: LedgerTime, at: LedgerTime, class: Niceness) {
        // The end of a declared pause can overtake a verdict that the pause has caused.
        let is_outdated = stamp <= self.resumed_at && self.resumed_at > LedgerTime::ZERO;
        // A reading that raises a count can overtake a verdict too.
        if !is_outdated && !self.has_news() {
            self.not_before = at;
            self.refused_class = class;
            self.is_refused_by_ledger = true;
        }
    }

    /// Whether the mirror also lacks capacity for a demand that the ledger has refused at `stamp`,
    /// because the mirror has learned of a change meanwhile. The refusal is then not recorded, so
    /// that it does not delay cheaper requests.
    pub(super) fn explains_refusal(
        &mut self,
        stamp: LedgerTime,
        limits: &Limits,
        class: Niceness,
        cost: Cost,
    ) -> bool {
        self.declare_provisionally(limits, stamp).is_ok()
            && !cost.fits_in(self.available_for(stamp, class))
    }

    /// Records that the ledger would refuse a demand before `at`, because too many limits apply
    /// until then.
    pub(super) const fn expect_refusal(&mut self, at: LedgerTime) {
        self.not_before = at;
        self.refused_class = Niceness::URGENT;
        self.is_refused_by_ledger = false;
    }

    /// Whether the ledger has refused this niceness. If the mirror has capacity, the cold-start
    /// wait explains that, or else a save that is overdue.
    pub(super) fn awaits_cold_start(&self, now: LedgerTime, niceness: Niceness) -> bool {
        self.is_refused_by_ledger && self.not_before_for(niceness) > now
    }

    /// Whether the last refusal still holds.
    #[inline]
    pub(super) fn is_refusing(&self, now: LedgerTime) -> bool {
        self.not_before > now
    }

    /// The time before which the ledger has no capacity for this niceness. A refusal of requests
    /// that must leave a reserve does not apply to more urgent requests.
    #[inline]
    pub(super) fn not_before_for(&self, niceness: Niceness) -> LedgerTime {
        if niceness < self.refused_class { LedgerTime::ZERO } else { self.not_before }
    }

    /// Forgets the last refusal, because what it was based on has changed.
    pub(super) const fn forget_refusal(&mut self) {
        self.not_before = LedgerTime::ZERO;
    }

    /// Records that the ledger may have capacity from `stamp` on, and forgets the last refusal.
    pub(super) const fn has_capacity_since(&mut self, stamp: LedgerTime) {
        self.not_before = LedgerTime::ZERO;
        self.freed_at = Some(stamp);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BULK: Niceness = Niceness::new(10);

    fn at(seconds: u64) -> LedgerTime {
        LedgerTime::ZERO + Duration::from_secs(seconds)
    }

    fn refusing_bulk() -> Mirror {
        let mut mirror = Mirror::new(Limiter::default());
        mirror.refused(at(1), at(60), BULK);
        assert!(mirror.is_refusing(at(59)) && !mirror.is_refusing(at(60)));
        mirror
    }

    #[test]
    fn a_refusal_does_not_apply_to_more_urgent_requests() {
        let mirror = refusing_bulk();
        assert_eq!(mirror.not_before_for(BULK), at(60));
        assert_eq!(mirror.not_before_for(Niceness::URGENT), LedgerTime::ZERO);
    }

    #[test]
    fn every_change_that_may_free_capacity_ends_a_refusal() {
        let charge = Charge { stamp: at(1), delivery: Duration::from_secs(1) };
        let report = CallsReport {
            charge,
            age: Duration::ZERO,
            returned: None,
            excess: Duration::ZERO,
            unreported: Cost::ZERO,
            lesser_excesses: Vec::new(),
        };
        let reconciled =
            |refunded| AdjustmentOutcome::Reconciled { charge, refunded, overage: Cost::ZERO };
        let ends_refusal = |change: &dyn Fn(&mut Mirror)| {
            let mut mirror = refusing_bulk();
            change(&mut mirror);
            !mirror.is_refusing(at(2))
        };
        assert!(ends_refusal(&|mirror| mirror.refund(at(2), SlotReturn::new(charge, Cost::ONE))));
        assert!(ends_refusal(&|mirror| mirror.record_report(at(2), &report)));
        assert!(ends_refusal(&|mirror| mirror.reserve(at(2), None)));
        assert!(ends_refusal(&|mirror| mirror.set_policy(at(2), None)));
        assert!(ends_refusal(&|mirror| mirror.adjusted(at(2), &AdjustmentOutcome::Resumed)));
        assert!(ends_refusal(&|mirror| mirror.adjusted(at(2), &AdjustmentOutcome::Reset(()))));
        assert!(ends_refusal(&|mirror| mirror.adjusted(at(2), &reconciled(Cost::ONE))));
        assert!(!ends_refusal(&|mirror| mirror.adjusted(at(2), &reconciled(Cost::ZERO))));
    }

    #[test]
    fn a_refusal_that_is_older_than_the_end_of_a_pause_is_ignored() {
        let mut mirror = Mirror::new(Limiter::default());
        mirror.adjusted(at(5), &AdjustmentOutcome::Resumed);
        mirror.refused(at(4), at(60), Niceness::URGENT);
        assert!(!mirror.is_refusing(at(6)));
        mirror.refused(at(6), at(60), Niceness::URGENT);
        assert!(mirror.is_refusing(at(6)));
    }
}
