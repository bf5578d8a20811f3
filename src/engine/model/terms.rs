//! The terms of a request: what the caller states about the request. The terms travel
//! from the caller to the owner's queue.

use std::time::Duration;

use crate::base::fault::Fault;
use crate::model::cost::{Cost, UnstatedTokens};
use crate::model::label::Label;
use crate::model::rate::{Limits, Niceness, RateLimit};
use crate::model::scope::{Scope, Scoping};

/// The delivery bound that is assumed for a request whose limits state none, because another limit
/// of the connection may have a bound.
const UNSTATED_DELIVERY: Duration = Duration::from_secs(4);

/// The terms of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Terms {
    /// Whether the caller or its router may send the request again. If so, the owner remembers the
    /// grant. The field is in this struct because it fits into the padding beside the niceness,
    /// which saves memory in a long queue.
    pub retryable: bool,
    /// Whether the request is a look: a job that has not begun asks when its turn is. A look is
    /// deferred immediately, and takes no slot.
    pub is_look: bool,
    /// The priority: 0 is served first.
    pub niceness: Niceness,
    /// What the request takes from each limit. The request is refused if the cost exceeds a whole
    /// limit.
    pub cost: Cost,
    /// The counts of tokens that the caller has left out. The request is refused if a limit needs
    /// one of them.
    pub unstated: UnstatedTokens,
    /// The limits that the caller states for the connection.
    pub limits: Limits,
    /// The request's scopes and tenant, if it has any.
    pub scoping: Option<Scoping>,
    /// The caller's text for operators.
    pub label: Option<Label>,
}

impl Terms {
    /// What the request needs of each limit of its connection.
    #[inline]
    pub(crate) const fn need(&self) -> Need {
        // A look takes no slot, and its job does not know its calls yet.
        let unstated = if self.is_look { UnstatedTokens::NONE } else { self.unstated };
        Need { cost: self.cost, niceness: self.niceness, unstated }
    }

    /// The shortest delivery bound of the stated limits. A router knows no other limits, so both
    /// the router and the owner derive the rate of the router's heartbeats from this bound.
    #[must_use]
    pub fn stated_delivery_bound(&self) -> Duration {
        stated_delivery_bound(&self.limits, self.scoping.as_ref())
    }
}

/// What decides whether a limit can ever grant a request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Need {
    pub cost: Cost,
    pub niceness: Niceness,
    pub unstated: UnstatedTokens,
}

impl Need {
    /// Whether `limit` cannot count the request, or never has capacity for the request.
    #[inline]
    pub(crate) fn is_refused_by(self, limit: &RateLimit) -> bool {
        let is_uncounted =
            self.unstated.contains(limit.dimension()) && !Fault::UnstatedTokensGranted.is_planted();
        is_uncounted || limit.is_exceeded_for(self.cost, self.niceness)
    }
}

/// [`Terms::stated_delivery_bound`] of a request with these limits and scopes.
#[must_use]
pub fn stated_delivery_bound(limits: &Limits, scoping: Option<&Scoping>) -> Duration {
    let of_scopes = Scoping::scopes_of(scoping).iter().flat_map(Scope::limits);
    let bounds = limits.iter().chain(of_scopes).map(RateLimit::delivery_bound);
    bounds.filter(|bound| !bound.is_zero()).min().unwrap_or(UNSTATED_DELIVERY)
}
