//! Which requests may wait. All others are refused on arrival.

use super::{Acquire, Effect, Now, Patience, Refusal, Throttle, ThrottleConfig};
use crate::engine::grant::Sequence;
use crate::engine::limiter::Limiter;
use crate::engine::queue::{Place, Waiter};
use crate::engine::rate::RateLimit;
use crate::engine::time::{LedgerTime, Timestamp};

impl<T> Throttle<T> {
    /// Checks whether a request may wait here. If it adds a limit, waiters that cost more than this
    /// limit allows are refused.
    pub(super) fn admit(
        &mut self,
        now: Now,
        acquire: &Acquire<T>,
        config: ThrottleConfig,
        sequence: &Sequence,
        effects: &mut Vec<Effect<T>>,
    ) -> Result<(), Refusal> {
        if self.queue.len() >= config.max_waiters {
            return Err(Refusal::QueueFull { max_waiters: config.max_waiters });
        }
        self.forget_late_holders(now);
        let place = match &acquire.ticket {
            Some(ticket) => self.redeem(now, ticket, sequence)?,
            None => Place::LAST,
        };
        // Limits set by an operator replace those that callers state.
        let has_policy = self.policy.is_some();
        let limits = self.effective_limits(&acquire.limits).clone();
        // A request that exceeds its own limit must not impose this limit on others.
        let (cost, niceness) = (acquire.cost, acquire.niceness);
        if let Some(&limit) = limits.iter().find(|limit| limit.is_exceeded_for(cost, niceness)) {
            return Err(Refusal::CostOverLimit { cost, limit });
        }
        let differs = !self.limiter.has_exactly(&limits);
        let replaces = differs && self.limiter.has_outdated(&limits);
        if replaces {
            // The spares and the ledger's last answer were based on the former limits.
            self.return_spares();
            self.not_before = LedgerTime::ZERO;
        }
        if differs && config.strict_limits && !has_policy && !replaces {
            let in_force: Vec<RateLimit> = self.limiter.in_force(now.ledger).collect();
            if !in_force.is_empty() && !in_force.iter().eq(&acquire.limits) {
                return Err(Refusal::LimitsDiffer { in_force });
            }
        }
        // During a deployment, callers may state two different sets of limits in turn. Only the
        // first request with a new limit affects the others.
        let is_new = differs && limits.iter().any(|limit| !self.limiter.is_declared(limit));
        let too_many = |until: LedgerTime| Refusal::TooManyLimits {
            retry_after: until.saturating_since(now.ledger),
        };
        self.declare_provisionally(&limits, now.ledger).map_err(too_many)?;
        if let Some(limit) = self.limiter.exceeded_for(cost, niceness) {
            return Err(Refusal::CostOverLimit { cost, limit });
        }
        match acquire.patience {
            Patience::Endless | Patience::Deadline(_) | Patience::Defer(_) => {}
            // The limits of a request that does not wait apply to others only if it gets a slot.
            // During a failover grace, such a request waits until the grace ends.
            Patience::Never => {
                return self.check_slot_by(now, self.grace_ends_at(now), place, acquire);
            }
            Patience::MaxWait(at) => self.check_slot_by(now, at, place, acquire)?,
        }
        self.declare_limits(&limits, now.ledger).map_err(too_many)?;
        if is_new {
            self.refuse_oversized(effects);
        }
        Ok(())
    }

    /// Refuses a request that can't get a slot by `latest`.
    fn check_slot_by(
        &self,
        now: Now,
        latest: Timestamp,
        place: Place,
        acquire: &Acquire<T>,
    ) -> Result<(), Refusal> {
        let earliest = self.earliest(now, (acquire.niceness, place), acquire.cost);
        if earliest <= latest {
            return Ok(());
        }
        Err(self.not_now(now, earliest, acquire.niceness, &acquire.limits, acquire.cost))
    }

    /// Refuses all oversized waiters if one of them is first and blocks the queue.
    pub(super) fn refuse_oversized_head(&mut self, effects: &mut Vec<Effect<T>>) {
        if self.queue.first().is_some_and(|first| exceeded(&self.limiter, first).is_some()) {
            self.refuse_oversized(effects);
        }
    }

    /// Refuses all waiters that cost more than a limit allows in a whole window.
    pub(super) fn refuse_oversized(&mut self, effects: &mut Vec<Effect<T>>) {
        let limiter = &self.limiter;
        let leaving = self.queue.drain_where(|waiter| exceeded(limiter, waiter).is_some());
        for waiter in leaving {
            if let Some(limit) = exceeded(&self.limiter, &waiter) {
                let refusal = Refusal::CostOverLimit { cost: waiter.cost, limit };
                effects.push(Effect::Refuse { reply: waiter.reply, refusal });
            }
        }
    }
}

fn exceeded<T>(limiter: &Limiter, waiter: &Waiter<T>) -> Option<RateLimit> {
    limiter.exceeded_for(waiter.cost, waiter.niceness)
}
