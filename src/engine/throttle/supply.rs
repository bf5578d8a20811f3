//! A connection's dealings with the ledger: the slots that it demands, keeps and returns.
//!
//! ```text
//! demand, Returns, Starts ──► InFlight ──► ledger ──► verdict ──► Mirror
//!            ▲                                           │
//!            └──── Spares ◄── slots without a taker ◄────┴──► charged slots
//! ```
//!
//! Promises: at most one proposal is in flight. A charged slot that is not granted becomes a spare
//! or is returned. Spares do not outlast a pause or the limits under which they were charged. Must
//! not: know the waiting requests.

use std::time::Duration;

use super::Now;
use super::in_flight::{ChargedSlots, InFlight};
use super::mirror::Mirror;
use super::pending_charge::PendingCharge;
use super::returns::Returns;
use super::spares::Spares;
use super::starts::Starts;
use crate::cost::Cost;
use crate::grant::{CallReport, Charge, GrantNumber};
use crate::hold::HoldId;
use crate::ledger::{Action, AdjustmentOutcome, ChargeStart, Charged, Demand, SlotReturn, Verdict};
use crate::limiter::{GuardTimes, Limiter};
use crate::rate::{Limits, Niceness};
use crate::time::{LedgerTime, Timestamp};

/// The slots of one connection, from their demand until their calls have started.
#[derive(Debug)]
pub(super) struct Supply {
    mirror: Mirror,
    in_flight: Option<InFlight>,
    spares: Spares,
    returns: Returns,
    starts: Starts,
    /// Whether the limits were lightly used after the last charge.
    is_lightly_used: bool,
    /// [`ChargedSlots::late_commit`] of the last charge.
    late_commit: Duration,
}

impl Supply {
    pub(super) fn new(limiter: Limiter) -> Self {
        let (in_flight, spares, returns, starts, late_commit) = Default::default();
        let mirror = Mirror::new(limiter);
        Self { mirror, in_flight, spares, returns, starts, is_lightly_used: true, late_commit }
    }

    #[inline]
    pub(super) const fn mirror(&self) -> &Mirror {
        &self.mirror
    }

    /// The mirror, to declare limits and ask for room. Charges and returns go through the supply.
    #[inline]
    pub(super) const fn mirror_mut(&mut self) -> &mut Mirror {
        &mut self.mirror
    }

    #[inline]
    pub(super) const fn limiter(&self) -> &Limiter {
        self.mirror.limiter()
    }

    #[inline]
    pub(super) const fn spares(&self) -> &Spares {
        &self.spares
    }

    /// The slots that are still to be returned to the ledger.
    pub(super) fn returns(&self) -> impl Iterator<Item = &SlotReturn> {
        self.returns.iter()
    }

    #[inline]
    pub(super) const fn starts(&self) -> &Starts {
        &self.starts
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

    /// The delivery time that the next demand allows for. `slowest` notices slow commits only
    /// after four of them, so a demand whose slots have expired would otherwise fail as often.
    #[inline]
    pub(super) fn expected_delivery(&self, slowest: Duration) -> Duration {
        slowest.max(self.late_commit)
    }

    /// Whether no slot is demanded, kept, or on its way back.
    #[inline]
    pub(super) const fn is_settled(&self) -> bool {
        self.in_flight.is_none() && self.returns.is_empty() && self.spares.is_empty()
    }

    /// Removes the slots that the next proposal returns, so that the mirror has their room. They
    /// include the spares if the first waiter, of this cost and niceness, needs their room.
    #[inline]
    pub(super) fn take_returns(
        &mut self,
        now: Now,
        first: impl FnOnce() -> Option<(Cost, Niceness)>,
    ) -> Vec<SlotReturn> {
        if !self.spares.is_empty() && self.spares.obstruct(now, first(), &self.mirror) {
            self.return_spares();
        }
        self.returns.take(now.ledger, &mut self.mirror)
    }

    /// Adds spare slots to a demand. See [`Spares::add_to`].
    #[inline]
    pub(super) fn add_spares(
        &mut self,
        now: Now,
        slowest: Duration,
        demand: &mut Option<Demand>,
    ) -> Option<Timestamp> {
        self.spares.add_to(demand, now, slowest, &mut self.mirror)
    }

    /// Makes the next proposal, which also reports the starts. None may be in flight.
    #[inline]
    pub(super) fn propose(
        &mut self,
        now: Now,
        returns: Vec<SlotReturn>,
        demand: Option<Demand>,
        spare_until: Option<Timestamp>,
    ) -> Action {
        let starts = self.starts.take_unreported();
        self.in_flight =
            Some(InFlight::new(now.local, &returns, &starts, demand.as_ref(), spare_until));
        Action::Slots { returns, starts, demand }
    }

    /// The ledger may have room once it knows of the latest starts and returns.
    fn refused(&mut self, in_flight: &InFlight, stamp: LedgerTime, at: LedgerTime) {
        if !self.starts.has_unreported() && self.returns.is_empty() {
            in_flight.refused(&mut self.mirror, stamp, at);
        }
    }

    /// Applies the ledger's answer to the proposal in flight, and returns the slots that it has
    /// charged. Pass what is left of them to [`Supply::keep_or_return`].
    #[inline]
    pub(super) fn verdict(&mut self, now: Now, verdict: &Verdict) -> Option<ChargedSlots> {
        self.apply(verdict).inspect(|slots| self.late_commit = slots.late_commit(now))
    }

    #[inline]
    fn apply(&mut self, verdict: &Verdict) -> Option<ChargedSlots> {
        let in_flight = self.in_flight.take()?;
        match *verdict {
            Verdict::Charged { stamp, cost } => {
                let slots = in_flight.into_slots(stamp, cost)?;
                self.mirror.charged(&slots.limits, slots.charge, cost);
                return Some(slots);
            }
            Verdict::NotBefore { stamp, at } => self.refused(&in_flight, stamp, at),
            Verdict::Scoped(ref scoped) => {
                let (stamp, Charged { cost, not_before, places }) =
                    (scoped.stamp, scoped.connection);
                if let Some(at) = not_before {
                    self.refused(&in_flight, stamp, at);
                }
                let slots = in_flight.into_slots(stamp, cost).filter(|_| cost != Cost::ZERO)?;
                self.mirror.charged(&slots.limits, slots.charge, cost);
                places.inspect(|places| self.mirror.took_places(stamp, *places));
                return Some(ChargedSlots { places, ..slots });
            }
            Verdict::Moved { .. } => {
                let (returns, starts) = in_flight.into_reports();
                self.returns.propose_again(returns);
                self.starts.report_again(starts);
            }
            Verdict::Done { .. } | Verdict::Adjusted { .. } | Verdict::Leased { .. } => {}
        }
        None
    }

    /// Removes the spare slots of the oldest charge. Pass what is left of them to
    /// [`Supply::keep_or_return`].
    pub(super) fn take_oldest_spares(&mut self) -> Option<ChargedSlots> {
        self.spares.take_oldest()
    }

    /// Keeps slots without a taker as spares while their time lasts, and returns all others.
    #[inline]
    pub(super) fn keep_or_return(&mut self, now: Now, slots: ChargedSlots) {
        if slots.spare_until.is_some_and(|until| now.local < until) && slots.cost != Cost::ZERO {
            return self.spares.keep(slots);
        }
        for unused in SlotReturn::unused(slots.charge, slots.cost, slots.places) {
            self.returns.add(unused);
        }
        self.mirror.record_starts(self.starts.close(slots.charge));
    }

    /// Counts a grant, to know how many spares the connection needs.
    #[inline]
    pub(super) fn count_grant(&mut self, now: Now, cost: Cost, limits: &Limits) {
        let period = self.limiter().charge_ahead_time();
        if !period.is_zero() {
            self.spares.count_use(now.local, period, cost, limits);
        }
    }

    /// Begins to wait for the reports of the calls of new slots, unless no limit has a use for them.
    pub(super) fn track(&mut self, now: Now, slots: &ChargedSlots, of_scopes: Option<GuardTimes>) {
        if slots.charge.delivery.is_zero() {
            return;
        }
        self.is_lightly_used = self.mirror.is_lightly_used(now.ledger);
        let all = self.limiter().guard_times().into_iter().chain(of_scopes);
        if let Some(times) = all.reduce(GuardTimes::and) {
            self.starts.track(slots.charge, times, slots.spare_until.is_some());
        }
    }

    #[inline]
    pub(super) const fn is_lightly_used(&self) -> bool {
        self.is_lightly_used
    }

    /// See [`Starts::pending`].
    #[inline]
    pub(super) fn pending_mut(&mut self, charge: Charge) -> Option<&mut PendingCharge> {
        self.starts.pending_mut(charge)
    }

    /// Records the report of a call, or `None` if it will not start. If it was the last one of
    /// its charge, returns the starts. There may be room earlier than before then.
    #[inline]
    pub(super) fn slot_ended(
        &mut self,
        now: Now,
        charge: Charge,
        number: GrantNumber,
        report: Option<CallReport>,
    ) -> &[ChargeStart] {
        let starts = self.starts.slot_ended(now.ledger, charge, number, report);
        self.mirror.record_starts(starts);
        starts
    }

    /// See [`Starts::conclude_overdue`].
    pub(super) fn conclude_overdue(&mut self, now: Now) -> &[ChargeStart] {
        let starts = self.starts.conclude_overdue(now.ledger);
        self.mirror.record_starts(starts);
        starts
    }

    /// See [`Starts::abandon_newest`].
    pub(super) fn abandon_newest(&mut self, now: Now) -> &[ChargeStart] {
        self.starts.abandon_newest(now.ledger)
    }

    /// Takes back a granted slot that was not used. Returns what [`Supply::slot_ended`] does.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        slot: SlotReturn,
        number: GrantNumber,
    ) -> &[ChargeStart] {
        let places = self.limiter().place_of(HoldId { stamp: slot.charge.stamp, grant: number });
        self.returns.add(SlotReturn { places, ..slot });
        self.mirror.ungrant(now.ledger, slot, number);
        self.slot_ended(now, slot.charge, number, None)
    }

    /// Applies an adjustment that the ledger committed at `stamp`.
    pub(super) fn adjusted(&mut self, stamp: LedgerTime, outcome: &AdjustmentOutcome) {
        self.mirror.adjusted(stamp, outcome);
        if let AdjustmentOutcome::Paused { .. } = outcome {
            self.return_spares();
        } else if let AdjustmentOutcome::Reset(()) = outcome {
            // Their charges are gone, so they would be granted beyond the limit.
            self.spares.discard();
            // A lost report would keep the connection in memory for a whole window.
            self.starts = Starts::default();
        }
    }

    /// Replaces the operator's limits.
    pub(super) fn set_policy(&mut self, now: Now, policy: Option<Limits>) {
        self.return_spares();
        // The mirror may learn the new limits only from the next request.
        self.spares.forget_use();
        self.mirror.set_policy(now.ledger, policy);
    }

    /// Gives up the spares and the ledger's last answer, which were based on former limits.
    pub(super) fn limits_replaced(&mut self) {
        self.return_spares();
        self.mirror.forget_refusal();
    }

    /// Returns all spare slots. Those of the proposal in flight follow with its verdict.
    pub(super) fn return_spares(&mut self) {
        for given_back in self.spares.take_all() {
            self.returns.add(given_back);
            self.mirror.record_starts(self.starts.close(given_back.charge));
        }
        if let Some(in_flight) = &mut self.in_flight {
            in_flight.give_up_spares();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rate::RateLimit;

    const NOW: Now = Now { local: Timestamp::ZERO, ledger: LedgerTime::from_nanos(1) };
    const CHARGED: Verdict = Verdict::Charged { stamp: NOW.ledger, cost: Cost::of(4) };

    /// A supply that has demanded four spares.
    fn demanding() -> Supply {
        let second = Duration::from_secs(1);
        let demand = Demand {
            limits: Limits::new([RateLimit::new(1000, second).unwrap()]).unwrap(),
            delivery: second,
            least: Cost::ONE,
            most: Cost::of(4),
            class: Niceness::URGENT,
        };
        let mut supply = Supply::new(Limiter::default());
        supply.propose(NOW, Vec::new(), Some(demand), Some(NOW.local + second));
        supply
    }

    fn charge(supply: &mut Supply) {
        let slots = supply.verdict(NOW, &CHARGED).unwrap();
        supply.keep_or_return(NOW, slots);
    }

    fn returned(supply: &mut Supply) -> u64 {
        supply.take_returns(NOW, || None).iter().map(|slot| slot.cost.units).sum()
    }

    #[test]
    fn a_verdict_brings_its_slots_once() {
        let mut supply = demanding();
        charge(&mut supply);
        assert!(supply.verdict(NOW, &CHARGED).is_none());
        assert_eq!((supply.spares().charges(), returned(&mut supply)), (1, 0));
    }

    #[test]
    fn a_pause_returns_the_spares_even_if_they_are_still_in_flight() {
        let paused = AdjustmentOutcome::Paused { until: LedgerTime::END };
        let (mut kept, mut in_flight) = (demanding(), demanding());
        charge(&mut kept);
        kept.adjusted(NOW.ledger, &paused);
        in_flight.adjusted(NOW.ledger, &paused);
        charge(&mut in_flight);
        for mut supply in [kept, in_flight] {
            assert!(supply.spares().is_empty() && !supply.is_settled());
            assert_eq!(returned(&mut supply), 4);
            assert!(supply.is_settled());
        }
    }

    #[test]
    fn a_reset_drops_the_spares_without_returning_them() {
        let mut supply = demanding();
        charge(&mut supply);
        supply.adjusted(NOW.ledger, &AdjustmentOutcome::Reset(()));
        assert!(supply.is_settled());
    }
}
