//! Admission control for scopes: refuses on arrival a request whose cost or stated limits a scope
//! cannot accept.

use super::super::{Acquire, Now, Refusal, ThrottleConfig};
use super::Lanes;
use crate::base::time::LedgerTime;
use crate::model::rate::RateLimit;
use crate::model::scope::{Scope, Scoping};
use crate::model::terms::Need;

impl Lanes {
    /// The number of waiters of a request's tenant.
    pub(in crate::scheduling::throttle) fn waiters_of_tenant(
        &self,
        scoping: Option<&Scoping>,
    ) -> usize {
        let tenants = self.requests.tenants();
        tenants.find(scoping).map_or(0, |id| tenants.waiters(id))
    }

    /// Checks the scopes of a request, which must be in memory. The limits that the request states
    /// are provisional, and apply to no other request before [`Lanes::declare`].
    pub(in crate::scheduling::throttle) fn admit<T>(
        &mut self,
        now: Now,
        acquire: &Acquire<T>,
        config: ThrottleConfig,
    ) -> Result<(), Refusal> {
        let Some(scoping) = &acquire.terms.scoping else { return Ok(()) };
        self.used_at = now.ledger;
        scoping
            .scopes()
            .iter()
            .try_for_each(|scope| self.admit_to(now.ledger, scope, acquire, config))
    }

    /// Applies the limits that an admitted request states for its scopes, for all callers.
    pub(in crate::scheduling::throttle) fn declare(&mut self, now: Now, scoping: &Scoping) {
        for scope in scoping.scopes() {
            if let Some(account) =
                self.accounts.find(scope.name()).and_then(|id| self.accounts.get_mut(id))
            {
                // Declaring cannot fail, because `admit` has added the same limits provisionally.
                account.mirror.declare_limits(scope.limits(), now.ledger).ok();
            }
        }
    }

    fn admit_to<T>(
        &mut self,
        now: LedgerTime,
        scope: &Scope,
        acquire: &Acquire<T>,
        config: ThrottleConfig,
    ) -> Result<(), Refusal> {
        let Some(id) = self.accounts.find(scope.name()) else { return Ok(()) };
        self.apply_policy(now, id);
        self.accounts.change_ref_count(now, id, 0);
        let Some(mirror) = self.accounts.get_mut(id).map(|account| &mut account.mirror) else {
            return Ok(());
        };
        let need = Need { cost: scope.cost_of(acquire.terms.cost), ..acquire.terms.need() };
        let name = || Some(scope.name().clone());
        let limits = mirror.effective_limits(scope.limits()).into_owned();
        // A request that exceeds its own limit must not impose this limit on others.
        if let Some(&limit) = limits.iter().find(|limit| need.is_refused_by(limit)) {
            return Err(Refusal::by_limit(limit, need, name()));
        }
        let differs = !mirror.limiter().has_exactly(&limits);
        if differs && mirror.has_outdated(scope.limits()) {
            mirror.forget_refusal();
        } else if differs && config.strict_limits && mirror.policy().is_none() {
            let in_force: Vec<RateLimit> = mirror.limiter().in_force(now).collect();
            // A scope without limits states nothing that could differ.
            if !in_force.is_empty() && limits.iter().len() > 0 && !in_force.iter().eq(&limits) {
                return Err(Refusal::LimitsDiffer { in_force, scope: name() });
            }
        }
        mirror.declare_provisionally(scope.limits(), now).map_err(|until| {
            Refusal::TooManyLimits { retry_after: until.saturating_since(now), scope: name() }
        })?;
        let refusing = mirror.limiter().refusing_limit(need);
        if differs {
            self.mark_dirty(id);
        }
        refusing.map_or(Ok(()), |limit| Err(Refusal::by_limit(limit, need, name())))
    }
}
