//! Admission control: queues an arriving request, or refuses it.
//!
//! Promises: a request id has at most one waiter and one slot. A request ranks by its arrival, or
//! by the earlier time that its router states. `attempts` derives that time from when the
//! request was made, so the request keeps its rank through late grants, resends and failovers.

use super::deferral::{inherit, redeem};
use super::forecast::EstimateInput;
use super::lanes::Lanes;
use super::recent_grants::{PriorGrant, RecentGrants, SlotState};
use super::supply::SlotSupply;
use super::waiting::WaitingRequests;
use super::{Acquire, Effect, Now, Patience, Refusal, ThrottleConfig};
use crate::accounting::ledger::SlotReturn;
use crate::base::fault::Fault;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::grant::{ArrivalNumber, Grant, Sequence};
use crate::model::rate::RateLimit;
use crate::scheduling::attempts::TRY_TIMEOUT;
use crate::scheduling::queue::QueuePosition;

/// Handles one arriving request, with the parts of its connection that it borrows.
pub(super) struct Admission<'a, T> {
    pub now: Now,
    pub waiting: &'a mut WaitingRequests<T>,
    pub supply: &'a mut SlotSupply,
    pub recent_grants: &'a mut RecentGrants,
    pub sequence: &'a mut Sequence,
    pub effects: &'a mut Vec<Effect<T>>,
}

impl<T> Admission<'_, T> {
    /// Queues a request, or refuses it.
    #[inline]
    pub(super) fn acquire(&mut self, acquire: Acquire<T>, config: ThrottleConfig) {
        let now = self.now;
        // Even a request that is not retryable can arrive twice. A router that has lost its session
        // sends its requests again, possibly before this owner knows of the loss.
        if let Some(waiter) = self.waiting.queue().get(acquire.request) {
            let is_late = acquire
                .attempt
                .zip(waiter.attempt)
                .is_some_and(|(late, newest)| late.precedes(newest) == Some(true));
            if is_late {
                self.refuse(acquire.reply, Refusal::Superseded);
            } else if !acquire.is_retry_of(waiter) {
                self.refuse(acquire.reply, Refusal::RequestIdReused);
            } else if let Some(previous) = self.waiting.supersede(acquire, self.sequence) {
                self.refuse(previous, Refusal::Superseded);
            }
            return;
        }
        self.recent_grants.prune(now.ledger);
        let prior = match self.reclaim(&acquire) {
            Ok(prior) => prior,
            Err(_) if Fault::NoDeduplication.is_planted() => None,
            Err(refusal) => return self.refuse(acquire.reply, refusal),
        };
        let wait_began_at = now.local.saturating_sub(acquire.waited);
        let stated = acquire.ranks_by.or((wait_began_at < now.local).then_some(wait_began_at));
        let stated = stated.filter(|at| *at < now.local).map(ArrivalNumber::at);
        let earlier = stated.into_iter().chain(prior.map(|prior| prior.arrival)).min();
        if let Err(refusal) = self.admit(&acquire, earlier, config) {
            return self.refuse(acquire.reply, refusal);
        }
        // The limits of a try apply to other requests only if the try gets a slot.
        if let Some(scoping) =
            acquire.terms.scoping.as_ref().filter(|_| acquire.patience != Patience::Never)
        {
            self.waiting.use_lanes(now, self.supply).declare(now, scoping);
        }
        if !acquire.waited.is_zero() && prior.is_none() {
            self.waiting.extend_grace(now.local);
        }
        let requeued_at = self.sequence.arrival_at(now.local);
        let arrived_at = prior.map_or(wait_began_at, |prior| prior.arrived_at.min(wait_began_at));
        let arrival = earlier.unwrap_or(requeued_at);
        let inherited = acquire.ticket.as_ref().and_then(|ticket| inherit(ticket, self.sequence));
        let waiter = acquire.into_waiter(arrived_at, arrival, requeued_at, self.sequence);
        if waiter.terms.is_look {
            let deferral = self.waiting.look(now, waiter, inherited, self.supply, self.sequence);
            return self.effects.push(deferral);
        }
        self.waiting.admit(now, waiter, self.supply);
    }

    /// Queues a request at its old position, after the slot of its grant was taken back.
    pub(super) fn requeue(&mut self, grant: &Grant, acquire: Acquire<T>) {
        if self.waiting.queue().get(acquire.request).is_some() {
            return self.refuse(acquire.reply, Refusal::Superseded);
        }
        // Another call with the same id may have got a slot since.
        if let Err(refusal) = self.recent_grants.reclaim(&acquire) {
            return self.refuse(acquire.reply, refusal);
        }
        if acquire.terms.scoping.is_some() {
            self.waiting.use_lanes(self.now, self.supply);
        }
        // A try needs time for another round trip, or its caller would consider this owner
        // unreachable.
        if acquire.patience == Patience::Never
            && self.now.local > grant.arrived_at + TRY_TIMEOUT / 3
        {
            let input = EstimateInput::new(&acquire.terms, QueuePosition::LAST);
            let refusal = self.waiting.forecast(self.now, self.supply).not_now(input);
            return self.refuse(acquire.reply, refusal);
        }
        let requeued_at = self.sequence.next_arrival();
        let &Grant { arrived_at, arrival, .. } = grant;
        self.waiting.insert(acquire.into_waiter(arrived_at, arrival, requeued_at, self.sequence));
    }

    /// Takes back the slot of a call that sends its request again, unless the slot was returned
    /// before. Returns the call's previous grant, if that is remembered.
    ///
    /// # Errors
    /// If a request with this id must not be granted again.
    fn reclaim(&mut self, acquire: &Acquire<T>) -> Result<Option<PriorGrant>, Refusal> {
        let prior = self.recent_grants.reclaim(acquire)?;
        if let Some(PriorGrant { charge, grant_number, state: SlotState::Granted, .. }) = prior {
            let slot = SlotReturn::new(charge, acquire.terms.cost);
            let scoping = acquire.terms.scoping.as_ref();
            self.waiting.give_back(self.now, self.supply, slot, grant_number, scoping);
        }
        Ok(prior)
    }

    /// Checks whether a request may wait here. If the request adds a limit, the waiters that
    /// this limit can never grant are refused. `earlier` is the request's arrival number if the
    /// request ranks before its arrival.
    fn admit(
        &mut self,
        acquire: &Acquire<T>,
        earlier: Option<ArrivalNumber>,
        config: ThrottleConfig,
    ) -> Result<(), Refusal> {
        let now = self.now;
        if acquire.terms.scoping.is_some() {
            self.waiting.use_lanes(now, self.supply).admit(now, acquire, config)?;
        }
        // The bound counts for each tenant, so that one tenant cannot lock out the others.
        let of_tenant = |lanes: &Lanes| lanes.waiters_of_tenant(acquire.terms.scoping.as_ref());
        if self.waiting.queue().len() >= config.max_waiters
            && self.waiting.lanes().is_none_or(|lanes| of_tenant(lanes) >= config.max_waiters)
        {
            return Err(Refusal::QueueFull { max_waiters: config.max_waiters });
        }
        let position = match &acquire.ticket {
            Some(ticket) => redeem(now, ticket, self.sequence)?,
            None => earlier.map_or(QueuePosition::LAST, |at| QueuePosition::of(at, now.ledger)),
        };
        // Limits set by an operator replace some or all of those that callers state.
        let has_policy = self.supply.mirror().policy().is_some();
        let stated = &acquire.terms.limits;
        let limits = self.supply.mirror().effective_limits(stated).into_owned();
        // A request that exceeds its own limit must not impose this limit on others.
        let need = acquire.terms.need();
        if let Some(&limit) = limits.iter().find(|limit| need.is_refused_by(limit)) {
            return Err(Refusal::by_limit(limit, need, None));
        }
        let differs = !self.supply.limiter().has_exactly(&limits);
        let too_many = |until: LedgerTime| Refusal::TooManyLimits {
            retry_after: until.saturating_since(now.ledger),
            scope: None,
        };
        // The usual request changes no limit, and needs no estimate of its wait.
        if !differs && !matches!(acquire.patience, Patience::Never | Patience::MaxWait(_)) {
            return self.supply.mirror_mut().declare_limits(stated, now.ledger).map_err(too_many);
        }
        let replaces = differs && self.supply.mirror().has_outdated(stated);
        if replaces {
            self.supply.limits_replaced(now);
        }
        let limiter = self.supply.limiter();
        if differs && config.strict_limits && !has_policy && !replaces {
            let in_force: Vec<RateLimit> = limiter.in_force(now.ledger).collect();
            if !in_force.is_empty() && !in_force.iter().eq(&acquire.terms.limits) {
                return Err(Refusal::LimitsDiffer { in_force, scope: None });
            }
        }
        // During a deployment, callers may state two different sets of limits in turn. Only the
        // first request with a new limit affects the other waiters.
        let is_new = differs && limits.iter().any(|limit| !limiter.is_declared(limit));
        self.supply.mirror_mut().declare_provisionally(stated, now.ledger).map_err(too_many)?;
        if let Some(limit) = self.supply.limiter().refusing_limit(need) {
            return Err(Refusal::by_limit(limit, need, None));
        }
        match acquire.patience {
            Patience::Endless | Patience::Deadline(_) | Patience::Defer(_) => {}
            // The limits of a try apply to other requests only if the try gets a slot.
            Patience::Never => return self.check_slot_by(None, position, acquire),
            Patience::MaxWait(at) => self.check_slot_by(Some(at), position, acquire)?,
        }
        self.supply.mirror_mut().declare_limits(stated, now.ledger).map_err(too_many)?;
        if is_new {
            self.waiting.refuse_oversized(self.supply.limiter(), self.effects);
        }
        Ok(())
    }

    /// Refuses a request that cannot get a slot by `latest`. `latest` is `None` for a try, which
    /// waits only until a failover grace ends.
    fn check_slot_by(
        &self,
        latest: Option<Timestamp>,
        position: QueuePosition,
        acquire: &Acquire<T>,
    ) -> Result<(), Refusal> {
        let forecast = self.waiting.forecast(self.now, self.supply);
        let input = EstimateInput::new(&acquire.terms, position);
        // Lanes answer a try in this step, unless they wait for a verdict or for other waiters.
        let is_tried = latest.is_none()
            && forecast.lanes.is_some()
            && forecast.opens_at == self.now.local
            && !self.supply.has_proposal_in_flight();
        if is_tried || forecast.may_be_served_by(input, latest.unwrap_or(forecast.opens_at)) {
            return Ok(());
        }
        Err(forecast.not_now(input))
    }

    #[inline]
    fn refuse(&mut self, reply: T, refusal: Refusal) {
        self.effects.push(Effect::Refuse { reply, refusal });
    }
}
