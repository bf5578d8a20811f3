//! Unused slots that come back, and requests whose grants have expired.

use super::recent_grants::{PriorGrant, SlotState};
use super::{Acquire, Effect, Now, Patience, Refusal, Throttle};
use crate::engine::grant::{ArrivalNumber, Grant, RequestId, Sequence};
use crate::engine::ledger::SlotReturn;
use crate::engine::time::Timestamp;

impl<T> Throttle<T> {
    /// Takes back a granted slot that was not used. Call [`Throttle::poll`] next.
    pub fn give_back(&mut self, request: RequestId, grant: &Grant) {
        if self.recent_grants.was_reclaimed(grant) {
            return;
        }
        self.recent_grants.mark_returned(request, grant.charge);
        self.returned(grant);
        self.add_return(SlotReturn { charge: grant.charge, cost: grant.cost });
    }

    /// Takes back a slot that reached its worker too late, and queues the request again at its old
    /// position. Call [`Throttle::poll`] next.
    pub fn requeue(
        &mut self,
        now: Now,
        grant: &Grant,
        acquire: Acquire<T>,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
    ) {
        self.give_back(acquire.request, grant);
        if self.queue.get(acquire.request).is_some() {
            effects.push(Effect::Refuse { reply: acquire.reply, refusal: Refusal::Superseded });
            return;
        }
        // Another call with the same id may have got a slot since.
        if let Err(refusal) = self.recent_grants.reclaim(&acquire) {
            effects.push(Effect::Refuse { reply: acquire.reply, refusal });
            return;
        }
        if acquire.patience == Patience::Never {
            let refusal = self.not_now_for(now, acquire.niceness, &acquire.limits, acquire.cost);
            effects.push(Effect::Refuse { reply: acquire.reply, refusal });
            return;
        }
        let requeued_at = sequence.next_arrival();
        self.queue.insert(acquire.into_waiter(
            grant.arrived_at,
            grant.arrival,
            requeued_at,
            sequence,
        ));
    }

    /// Takes back the slot of a call that sends its request again, unless the slot was returned
    /// before. Returns the call's arrival number and time of arrival, which it keeps.
    ///
    /// # Errors
    /// If a request with this id must not be granted again.
    pub(super) fn reclaim(
        &mut self,
        acquire: &Acquire<T>,
    ) -> Result<Option<(ArrivalNumber, Timestamp)>, Refusal> {
        let Some(PriorGrant { charge, grant_number, arrival, arrived_at, state }) =
            self.recent_grants.reclaim(acquire)?
        else {
            return Ok(None);
        };
        if state == SlotState::Granted {
            self.slot_ended(charge, grant_number, None);
            self.add_return(SlotReturn { charge, cost: acquire.cost });
        }
        Ok(Some((arrival, arrived_at)))
    }

    /// Adds a slot to the next proposal. Slots of the same charge are combined.
    pub(super) fn add_return(&mut self, given_back: SlotReturn) {
        match self.returns.iter_mut().find(|other| other.charge == given_back.charge) {
            Some(other) => other.cost = other.cost + given_back.cost,
            None => self.returns.push(given_back),
        }
    }
}
