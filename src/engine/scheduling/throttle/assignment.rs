//! Grants charged slots. The slots go to the requests that are first when the verdict arrives,
//! which may not be the requests that were first when the slots were demanded.

use std::time::Duration;

use super::following::Granted;
use super::in_flight::{ChargedSlots, InFlight};
use super::lanes::{Lanes, StepContext};
use super::pending_charge::AwaitedCall;
use super::slow_share::may_be_spread;
use super::supply::SlotSupply;
use super::waiting::WaitingRequests;
use super::workers::{Workers, can_start_within, is_very_slow};
use super::{Effect, Now, RecentGrants};
use crate::accounting::ledger::Demand;
use crate::accounting::limiter::DeliveryBounds;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::grant::{Charge, Grant, Sequence, StartReport};
use crate::model::rate::Niceness;
use crate::model::terms::Terms;
use crate::scheduling::queue::Waiter;

/// Grants slots at one moment, and borrows the parts of the throttle that this needs.
pub(super) struct Assignment<'a, T> {
    pub now: Now,
    /// The slowest recent delivery by the nodes.
    pub slowest: Duration,
    pub waiting: &'a mut WaitingRequests<T>,
    pub supply: &'a mut SlotSupply,
    pub recent_grants: &'a mut RecentGrants,
    pub sequence: &'a mut Sequence,
    pub effects: &'a mut Vec<Effect<T>>,
}

impl<T> Assignment<'_, T> {
    /// Grants the slots of a verdict.
    pub(super) fn assign_new(&mut self, slots: ChargedSlots, workers: &impl Workers<T>) {
        self.supply.track(self.now, &slots, None, &[]);
        self.assign(slots, workers);
    }

    /// Grants charged slots to the first waiters. Slots that the next waiter can't use are kept as
    /// prefetched slots, or returned.
    fn assign(&mut self, mut slots: ChargedSlots, workers: &impl Workers<T>) {
        let charge = slots.charge;
        let first_effect = self.effects.len();
        if slots.are_fresh(self.now) && !self.waiting.queue().is_empty() {
            let bounds =
                self.supply.mirror().delivery_bounds(self.slowest).of_slots(charge.delivery);
            while let Some(waiter) = self.next_recipient(&slots, bounds, workers) {
                let granted = self.grant(&mut slots, waiter, LedgerTime::ZERO, workers);
                self.effects.push(granted);
            }
        }
        if self.effects.len() > first_effect {
            let others_wait = slots.prefetched_until.is_none() && self.others_wait();
            self.request_reports(charge, first_effect, start_report(others_wait));
        }
        self.supply.keep_or_return(self.now, slots);
    }

    /// As [`Assignment::assign`], at a connection with lanes. Such a connection prefetches no
    /// slots.
    pub(super) fn assign_in_lanes(&mut self, mut slots: ChargedSlots, workers: &impl Workers<T>) {
        let now = self.now;
        let charge = slots.charge;
        let Some((lanes, queue)) = self.waiting.lanes_and_queue() else { return };
        let scope_terms = lanes.scope_terms(now, charge);
        let (mirror, slow_share) = self.supply.mirror_and_share();
        let mut step = StepContext {
            now,
            slowest: self.slowest,
            queue,
            mirror,
            slow_share,
            effects: self.effects,
        };
        let recipients = if slots.are_fresh(now) {
            lanes.recipients(&mut step, &slots, self.sequence.clone(), workers)
        } else {
            Vec::new()
        };
        let first_effect = self.effects.len();
        let is_following = self.supply.limiter().is_following();
        self.supply.track(now, &slots, scope_terms.times, &scope_terms.default_guards);
        for waiter in recipients {
            let cost = waiter.terms.cost;
            let charged = slots.cost;
            let mut granted = self.grant(&mut slots, waiter, scope_terms.counts_until, workers);
            if let Some(concurrency_slots) = &mut slots.concurrency_slots {
                concurrency_slots.count -= 1;
            }
            if let Effect::Grant { request, grant, scoping, .. } = &mut granted {
                grant.hold = scope_terms.hold_of(slots.concurrency_slots, scoping.as_ref());
                grant.guard = grant.guard.max(scope_terms.guard);
                grant.wants_readings = is_following || scope_terms.is_following(scoping.as_ref());
                let call = Granted { request: *request, number: grant.grant_number };
                self.supply.mirror_mut().count_call(now.ledger, call, cost, charged);
            }
            self.effects.push(granted);
        }
        let others_wait = self.waiting.lanes().is_some_and(Lanes::has_deferred)
            || !self.waiting.queue().is_empty();
        let is_busy = scope_terms.is_busy || !self.supply.is_lightly_used();
        self.request_reports(charge, first_effect, start_report(is_busy && others_wait));
        self.supply.keep_or_return(now, slots);
    }

    /// Grants prefetched slots to the first waiters, and returns the expired slots to the ledger.
    #[inline]
    pub(super) fn grant_prefetched(&mut self, workers: &impl Workers<T>) {
        for _ in 0..self.supply.prefetched().charges() {
            let Some(slots) = self.supply.take_oldest_prefetched() else { break };
            self.assign(slots, workers);
        }
    }

    /// The planted fault `GrantBeforeCommit`: grants a demand as if the ledger had charged it.
    pub(super) fn assign_uncommitted(
        &mut self,
        demand: Option<&Demand>,
        prefetched_until: Option<Timestamp>,
        workers: &impl Workers<T>,
    ) {
        let proposal = InFlight::new(self.now.local, &[], &[], demand, prefetched_until);
        if let Some(slots) =
            demand.and_then(|demand| proposal.into_slots(self.now.ledger, demand.most))
        {
            self.assign(slots, workers);
        }
    }

    /// Removes the first waiter from the queue if the remaining slots are enough for it.
    fn next_recipient(
        &mut self,
        slots: &ChargedSlots,
        bounds: DeliveryBounds,
        workers: &impl Workers<T>,
    ) -> Option<Waiter<T>> {
        if slots.cost == Cost::ZERO {
            return None;
        }
        let age =
            slots.prefetched_until.map(|_| self.now.local.saturating_since(slots.proposed_at));
        let time_left = slots.charge.delivery.saturating_sub(age.unwrap_or_default());
        self.waiting.pass_over(self.now, bounds, self.supply, workers);
        let mirror = self.supply.mirror();
        self.waiting.pop_first_if(|first| {
            first.terms.cost.fits_in(slots.cost)
                && slots.may_go_to(first, mirror)
                && can_start_within(time_left, workers.lateness(&first.reply), bounds)
        })
    }

    /// Subtracts a waiter's cost from the slots, and returns the grant. The id of a retryable
    /// request is remembered at least until `until`.
    fn grant(
        &mut self,
        slots: &mut ChargedSlots,
        waiter: Waiter<T>,
        until: LedgerTime,
        workers: &impl Workers<T>,
    ) -> Effect<T> {
        let now = self.now;
        let ChargedSlots { proposed_at, charge, .. } = *slots;
        let grant_number = self.sequence.next_grant();
        self.supply.count_grant(now, waiter.terms.cost, &waiter.terms.limits);
        if slots.class > Niceness::URGENT {
            let Terms { cost, niceness, .. } = waiter.terms;
            self.supply.mirror_mut().count_pace(now.ledger, charge, cost, slots.cost, niceness);
        }
        slots.cost = slots.cost - waiter.terms.cost;
        if waiter.terms.limits.issuer().is_some()
            && let Some(pending) = self.supply.pending_mut(charge)
        {
            pending.has_forwarded_call = true;
        }
        let (mirror, slow_share) = self.supply.mirror_and_share();
        let limiter = mirror.limiter();
        let lateness = workers.lateness(&waiter.reply);
        if may_be_spread(&waiter, lateness) {
            slow_share.count_portion(now.ledger, limiter, waiter.terms.cost, lateness);
        }
        if is_very_slow(lateness, limiter) && !charge.delivery.is_zero() {
            slow_share.count_slow_grant(
                now.ledger,
                limiter,
                charge,
                grant_number,
                waiter.terms.cost,
            );
        }
        if waiter.terms.retryable {
            let expires_at = limiter.counts_until(charge).max(until);
            self.recent_grants.insert(&waiter, charge, grant_number, expires_at);
        }
        let Waiter {
            request,
            terms: Terms { niceness, cost, .. },
            arrival,
            requeued_at,
            arrived_at,
            reply,
            ..
        } = waiter;
        let grant = Grant {
            owner_generation: self.sequence.owner_generation(),
            arrival,
            requeued_at,
            grant_number,
            niceness,
            cost,
            charge,
            guard: limiter.guard(),
            proposed_at,
            arrived_at,
            released_at: now.local,
            start_report: StartReport::Unneeded,
            report_within: Duration::ZERO,
            hold: None,
            wants_readings: false,
        };
        let scoping = waiter.terms.scoping;
        let label = waiter.terms.label;
        Effect::Grant { reply, request, grant, scoping, label }
    }

    /// Whether requests wait for capacity, at a connection without lanes.
    fn others_wait(&mut self) -> bool {
        let now = self.now.ledger;
        let queue = self.waiting.queue();
        let next = queue.first().map(|first| first.terms.niceness).unwrap_or_default();
        !queue.is_empty()
            && !queue.load().fits_in(self.supply.mirror_mut().available_for(now, next))
    }

    /// Asks the callers of the grants from `first_effect` on to report their calls.
    fn request_reports(&mut self, charge: Charge, first_effect: usize, start_report: StartReport) {
        let Some(pending) = self.supply.pending_mut(charge) else { return };
        let report_within = pending.times.report_within();
        for effect in self.effects.get_mut(first_effect..).unwrap_or_default() {
            if let Effect::Grant { grant, scoping, .. } = effect {
                let scoping = scoping.clone();
                pending.add_call(AwaitedCall {
                    number: grant.grant_number,
                    cost: grant.cost,
                    scoping,
                });
                grant.start_report = start_report;
                grant.report_within = report_within;
            }
        }
    }
}

const fn start_report(others_wait: bool) -> StartReport {
    if others_wait { StartReport::AtStart } else { StartReport::AtEnd }
}
