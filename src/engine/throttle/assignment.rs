//! Which requests get charged slots: those that are first when the verdict arrives, not those that
//! were first when the slots were demanded.

use std::time::Duration;

use super::{Effect, Now, Throttle};
use crate::engine::cost::Cost;
use crate::engine::grant::{Charge, Grant, Sequence, StartReport};
use crate::engine::ledger::SlotReturn;
use crate::engine::queue::Waiter;
use crate::engine::rate::{Limits, Niceness};
use crate::engine::time::Timestamp;

/// Slots that the ledger has charged and that no request holds yet.
#[derive(Debug)]
pub(super) struct ChargedSlots {
    pub proposed_at: Timestamp,
    pub charge: Charge,
    pub cost: Cost,
    /// The limits under which they were charged.
    pub limits: Limits,
    /// The least urgent class that may get them. See `Limiter::class_of`.
    pub class: Niceness,
    /// Until when later requests may get them. `None` if they are for requests that wait already.
    pub spare_until: Option<Timestamp>,
}

impl<T> Throttle<T> {
    /// Grants charged slots to the first waiters. Slots that the next waiter can't use are kept as
    /// spares, or returned.
    pub(super) fn assign(
        &mut self,
        now: Now,
        mut slots: ChargedSlots,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) {
        let charge = slots.charge;
        let released_from = effects.len();
        if charge.delivery.is_zero()
            || now.local <= slots.spare_until.unwrap_or(slots.proposed_at + charge.delivery)
        {
            while let Some(waiter) = self.next_recipient(now, &slots, is_present) {
                slots.cost = slots.cost - waiter.cost;
                effects.push(self.release(now, &slots, waiter, sequence));
            }
        }
        if slots.spare_until.is_none() {
            let released = effects.get_mut(released_from..).unwrap_or_default();
            self.request_start_reports(now, charge, released);
        }
        if slots.cost == Cost::ZERO {
            return;
        }
        if slots.spare_until.is_some_and(|until| now.local < until) {
            self.spares.push(slots);
        } else {
            self.add_return(SlotReturn { charge, cost: slots.cost });
        }
    }

    /// Removes the first waiter from the queue if the remaining slots are enough for it. The slots
    /// must have been charged under all of its limits, because they may exceed any other.
    fn next_recipient(
        &mut self,
        now: Now,
        slots: &ChargedSlots,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Option<Waiter<T>> {
        if slots.cost == Cost::ZERO {
            return None;
        }
        let age = slots.spare_until.map(|_| now.local.saturating_since(slots.proposed_at));
        let time_left = slots.charge.delivery.saturating_sub(age.unwrap_or_default());
        self.suspend_absent(time_left, is_present);
        let has_policy = self.policy.is_some();
        let limiter = &self.limiter;
        let fits = |first: &Waiter<T>| {
            first.cost.fits_in(slots.cost)
                && limiter.class_of(first.niceness) <= slots.class
                && (has_policy || slots.limits.contains_all(&first.limits))
        };
        self.queue.pop_first_if(fits)
    }

    fn release(
        &mut self,
        now: Now,
        slots: &ChargedSlots,
        waiter: Waiter<T>,
        sequence: &mut Sequence,
    ) -> Effect<T> {
        let &ChargedSlots { proposed_at, charge, .. } = slots;
        let grant_number = sequence.next_grant();
        let period = self.limiter.charge_ahead_time();
        if !period.is_zero() {
            self.recent_use.add(now.local, period, waiter.cost, &waiter.limits);
        }
        if slots.class > Niceness::URGENT {
            self.pace.count(&self.limiter, now.ledger, waiter.cost, waiter.niceness);
        }
        if waiter.retryable {
            // The limiter may expire within less than a window if a bucket has drained.
            let expires_at = self.limiter.expires_at().max(self.limiter.counts_until(charge));
            self.recent_grants.insert(&waiter, charge, grant_number, expires_at);
        }
        let Waiter { request, niceness, cost, arrival, requeued_at, arrived_at, reply, .. } =
            waiter;
        let grant = Grant {
            owner_generation: sequence.owner_generation(),
            arrival,
            requeued_at,
            grant_number,
            niceness,
            cost,
            charge,
            guard: self.limiter.guard(),
            proposed_at,
            arrived_at,
            released_at: now.local,
            start_report: StartReport::Unneeded,
            report_within: Duration::ZERO,
        };
        Effect::Release { reply, request, grant }
    }

    /// Requests reports of when the calls of these grants start, unless there is plenty of room.
    fn request_start_reports(&mut self, now: Now, charge: Charge, released: &mut [Effect<T>]) {
        let Some(Effect::Release { grant: Grant { grant_number: first, .. }, .. }) =
            released.first()
        else {
            return;
        };
        if self.limiter.is_lightly_used(now.ledger) {
            return;
        }
        self.start_tracker.track(charge, *first, released.len());
        let next = self.queue.first().map(|first| first.niceness).unwrap_or_default();
        let others_wait = self.holders.is_some()
            || (!self.queue.is_empty()
                && !self.queue.load().fits_in(self.limiter.available_for(now.ledger, next)));
        let report_within = self.limiter.report_within();
        let start_report = if others_wait { StartReport::AtStart } else { StartReport::AtEnd };
        for effect in released {
            if let Effect::Release { grant, .. } = effect {
                (grant.start_report, grant.report_within) = (start_report, report_within);
            }
        }
    }
}
