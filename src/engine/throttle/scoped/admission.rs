//! Which requests may wait for their scopes. All others are refused on arrival.

use std::time::Duration;

use super::super::{Acquire, Now, Refusal, ThrottleConfig};
use super::Scoped;
use super::tenants::key_of;
use crate::rate::RateLimit;
use crate::scope::{Scope, ScopeName, Scoping};
use crate::time::LedgerTime;

/// For how long after its pause the calls that a scope's platform has refused may come back.
const RETURN_DELAY: Duration = Duration::from_secs(1);

impl Scoped {
    /// The number of waiters of a request's tenant.
    pub(in crate::throttle) fn waiters_like(&self, scoping: Option<&Scoping>) -> usize {
        self.tenants.find(key_of(scoping)).1
    }

    /// Whether one of these scopes is paused, or was a moment ago.
    pub(in crate::throttle) fn was_paused(&self, now: Now, scoping: &Scoping) -> bool {
        let mut limiters = scoping.scopes().iter().filter_map(|scope| self.scope(scope.name()));
        limiters.any(|(it, _)| it.paused_until(now.ledger.saturating_sub(RETURN_DELAY)).is_some())
    }

    /// Checks the scopes of a request, which must be in memory. Their limits apply to no other
    /// request before [`Scoped::declare`].
    pub(in crate::throttle) fn admit<T>(
        &mut self,
        now: Now,
        acquire: &Acquire<T>,
        config: ThrottleConfig,
    ) -> Result<(), Refusal> {
        let Some(scoping) = &acquire.terms.scoping else { return Ok(()) };
        for scope in scoping.scopes() {
            self.admit_to(now.ledger, scope, acquire, config)?;
        }
        self.state_order(now, scoping)
    }

    /// Applies the limits that an admitted request states for its scopes, for all callers.
    pub(in crate::throttle) fn declare(&mut self, now: Now, scoping: &Scoping) {
        for scope in scoping.scopes() {
            if let Some(gate) = self.gates.find(scope.name()).and_then(|id| self.gates.get_mut(id))
            {
                // This can't fail: `admit` has made room for these limits.
                gate.mirror.declare_limits(scope.limits(), now.ledger).ok();
            }
        }
    }

    /// Records the order of a request's scopes, unless it contradicts that of other requests.
    pub(in crate::throttle) fn state_order(
        &mut self,
        now: Now,
        scoping: &Scoping,
    ) -> Result<(), Refusal> {
        self.used_at = now.ledger;
        let names = scoping.scopes().iter().map(Scope::name);
        let scopes: Vec<_> = names.filter_map(|it| Some((self.gates.find(it)?, it))).collect();
        // All pairs, before any link is recorded: a refused request must leave no trace.
        for (position, &(wide, wide_name)) in scopes.iter().enumerate() {
            let mut narrower = scopes.iter().take(position);
            if let Some((_, name)) =
                narrower.find(|(narrow, _)| !self.order.allows((*narrow, wide)))
            {
                let [narrow, wide] = [*name, wide_name].map(ScopeName::clone);
                return Err(Refusal::ScopeOrder { narrow, wide });
            }
        }
        let ids = || scopes.iter().map(|(id, _)| *id);
        ids().for_each(|id| self.gates.count_user(now.ledger, id, 0));
        for link in ids().zip(ids().skip(1)) {
            if self.order.state(now.ledger, link) {
                self.gates.count_user(now.ledger, link.0, 1);
                self.gates.count_user(now.ledger, link.1, 1);
            }
        }
        Ok(())
    }

    fn admit_to<T>(
        &mut self,
        now: LedgerTime,
        scope: &Scope,
        acquire: &Acquire<T>,
        config: ThrottleConfig,
    ) -> Result<(), Refusal> {
        let Some(id) = self.gates.find(scope.name()) else { return Ok(()) };
        self.follow_policy(now, id);
        let Some(mirror) = self.gates.get_mut(id).map(|gate| &mut gate.mirror) else {
            return Ok(());
        };
        let (cost, niceness) = (scope.cost_of(acquire.terms.cost), acquire.terms.niceness);
        let name = || Some(scope.name().clone());
        let limits = mirror.effective_limits(scope.limits()).clone();
        // A request that exceeds its own limit must not impose this limit on others.
        if let Some(&limit) = limits.iter().find(|limit| limit.is_exceeded_for(cost, niceness)) {
            return Err(Refusal::CostOverLimit { cost, limit, scope: name() });
        }
        let differs = !mirror.limiter().has_exactly(&limits);
        if differs && mirror.limiter().has_outdated(&limits) {
            mirror.forget_refusal();
        } else if differs && config.strict_limits && mirror.policy().is_none() {
            let in_force: Vec<RateLimit> = mirror.limiter().in_force(now).collect();
            // A scope without limits states nothing that could differ.
            if !in_force.is_empty() && limits.iter().len() > 0 && !in_force.iter().eq(&limits) {
                return Err(Refusal::LimitsDiffer { in_force, scope: name() });
            }
        }
        mirror.declare_provisionally(&limits, now).map_err(|until| Refusal::TooManyLimits {
            retry_after: until.saturating_since(now),
            scope: name(),
        })?;
        let exceeded = mirror.limiter().exceeded_for(cost, niceness);
        if differs {
            self.stir(id);
        }
        exceeded.map_or(Ok(()), |limit| Err(Refusal::CostOverLimit { cost, limit, scope: name() }))
    }
}
