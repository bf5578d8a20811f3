//! Cuts an estimate of tokens that no window can hold.
//!
//! Estimates are rough, and the platform may accept a request that seems too large. Such a request
//! is charged a whole window. Only the owner knows the limits in force, because an operator can
//! replace those of the upstream. So a request states its full estimate first, and learns its cap
//! from the owner's refusal.

use super::Wanted;
use crate::client::AcquireError;
use crate::engine::model::cost::{Cost, Dimension};
use crate::engine::model::rate::{Niceness, RateLimit};
use crate::engine::model::scope::Scoping;

/// The most that a request is charged. It is boxed, because few waiting requests have one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::gateway) struct Cap(Option<Box<Cost>>);

impl Cap {
    pub(super) const fn is_set(&self) -> bool {
        self.0.is_some()
    }

    pub(super) fn apply(&self, cost: Cost) -> Cost {
        self.0.as_deref().map_or(cost, |most| cost.min(*most))
    }

    /// The dimensions that are cut, each with its highest amount.
    pub(super) fn amounts(&self) -> impl Iterator<Item = (Dimension, u64)> + use<> {
        let most = self.apply(Cost::MAX);
        let all = Dimension::ALL.map(|dimension| (dimension, most.along(dimension)));
        all.into_iter().filter(|(_, amount)| *amount < u64::MAX)
    }

    /// Cuts the request to the limit that has refused it. Returns `false` if the refusal stands.
    ///
    /// It stands for a limit below the upstream's own. That limit is not the platform's, so the
    /// platform would accept a call that really exceeds it.
    pub(super) fn lower(&mut self, wanted: &Wanted, refusal: &AcquireError) -> bool {
        let AcquireError::CostOverLimit { cost, limit } = refusal.without_scope() else {
            return false;
        };
        let dimension = limit.dimension();
        let niceness = wanted.connection.niceness();
        let most = capacity(limit, niceness);
        let scopes = Scoping::scopes_of(wanted.scoping.as_ref());
        let of_scopes = scopes.iter().flat_map(|scope| scope.limits());
        let mut own = wanted.connection.limits().iter().chain(of_scopes);
        let is_lowered = wanted.is_estimated
            && dimension.is_estimated()
            && most < self.apply(Cost::MAX).along(dimension).min(*cost)
            && own.any(|own| own.dimension() == dimension && capacity(own, niceness) <= most);
        if is_lowered {
            self.0 = Some(Box::new(self.apply(Cost::MAX).with(dimension, most)));
        }
        is_lowered
    }
}

/// The most that fits in a window of a limit, beside its reserve.
fn capacity(limit: &RateLimit, niceness: Niceness) -> u64 {
    let count = limit.highest_count().max(limit.request_count().get());
    u64::from(count).saturating_sub(limit.headroom().kept_from(niceness))
}
