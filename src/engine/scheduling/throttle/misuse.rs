//! Finds the waits that a change to the program would prevent, for `turnstile doctor`.
//!
//! Promises: an ordinary backlog is no misuse, and the work does not grow with the backlog.

use std::time::Duration;

use super::forecast::EstimateInput;
use super::remedy::with_headroom_for;
use super::{Cause, CauseDetails, CauseKind, Crowding, LimitOrigin, Now, Throttle};
use crate::accounting::ledger::ColdStart;
use crate::model::cost::Cost;
use crate::model::rate::{Niceness, RateLimit};
use crate::model::scope::Scoping;
use crate::model::spelling::limit_text;
use crate::scheduling::queue::Waiter;

/// An urgent request that waits for less is quick enough.
pub const LONG_URGENT_WAIT: Duration = Duration::from_secs(2);

/// How many waiters are examined.
const MAX_EXAMINED: usize = 100;

/// A large request is starving when it has waited for one window, or for this long.
const LONGEST_FAIR_WAIT: Duration = Duration::from_secs(60);

/// The kinds of [`Misuse`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MisuseKind {
    /// Urgent requests wait, because a backlog has used the limit.
    UrgentWait,
    /// A limit that no waiting request states blocks the waiting requests.
    StaleLimit,
    /// A large request does not fit, and blocks the requests that would.
    LargeRequest,
}

/// A wait of one connection that is not due to its load.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Misuse {
    /// The kind of the misuse.
    pub kind: MisuseKind,
    /// Why the affected requests wait.
    pub cause: Cause,
    /// The wait of the urgent or the large request, or the time until the stale limit lapses.
    pub duration: Duration,
}

impl<T> Throttle<T> {
    /// The misuse that the waiting requests show, if there is one.
    #[must_use]
    pub fn misuse(&self, now: Now, cold_start: Option<ColdStart>) -> Option<Misuse> {
        let (index, waiter) = self.queue().listed_from(0).next()?;
        let cause = self.cause(now, index, waiter, Cost::ZERO, cold_start);
        let limit = cause.limit?;
        let waited = now.local.saturating_since(waiter.arrived_at);
        if cause.details.origin == Some(LimitOrigin::OtherCaller) {
            return self.stale_limit(now, limit, cause);
        }
        if matches!(cause.details.crowding, Some(Crowding::LargeRequest(_))) {
            return Some(Misuse { kind: MisuseKind::LargeRequest, cause, duration: waited });
        }
        let Some(Crowding::Backlog(_)) = cause.details.crowding else { return None };
        let expected = self.estimates(now, 0, 1).pop().flatten();
        let duration = waited + expected.unwrap_or_default();
        (duration >= LONG_URGENT_WAIT).then_some(Misuse {
            kind: MisuseKind::UrgentWait,
            cause,
            duration,
        })
    }

    /// The misuse that a granted request has shown by waiting for `waited`, if the next request of
    /// this niceness would also wait behind a backlog.
    #[must_use]
    pub fn urgent_wait(&self, now: Now, niceness: Niceness, waited: Duration) -> Option<Misuse> {
        let cost = self.queue().first()?.terms.cost;
        let limit = self.limiter().blocking_limit_for(now.ledger, cost, niceness)?;
        let is_crowded = limit.headroom().reserve == 0
            && waited <= limit.span().saturating_mul(2)
            && self.waiting.forecast(now, &self.supply).is_behind_backlog(niceness, limit);
        let details = CauseDetails {
            origin: self.supply.mirror().is_operators(&limit).then_some(LimitOrigin::Operator),
            crowding: Some(Crowding::Backlog(niceness)),
        };
        let cause = Cause { limit: Some(limit), details, ..Cause::of(CauseKind::Limit) };
        is_crowded.then_some(Misuse { kind: MisuseKind::UrgentWait, cause, duration: waited })
    }

    /// The limits that an operator can set to end this misuse: those in force, of which one gets
    /// headroom. Empty if that would not help, or would drop a configured margin.
    #[must_use]
    pub fn limits_with_headroom(&self, misuse: &Misuse) -> Vec<String> {
        let Some(Crowding::Backlog(niceness)) = misuse.cause.details.crowding else {
            return Vec::new();
        };
        let full = misuse.cause.limit.filter(|limit| limit.headroom().reserve == 0);
        let has_margin = |limit: RateLimit| {
            limit.configured_guard().or(limit.configured_delivery_bound()).is_some()
        };
        if full.is_none() || self.limiter().limits().any(has_margin) {
            return Vec::new();
        }
        let changed =
            |limit| if Some(limit) == full { with_headroom_for(&limit, niceness) } else { limit };
        self.limiter().limits().map(|limit| limit_text(&changed(limit))).collect()
    }

    fn stale_limit(&self, now: Now, limit: RateLimit, cause: Cause) -> Option<Misuse> {
        let states = |waiter: &Waiter<T>| match &cause.scope {
            None => waiter.terms.limits.contains(&limit),
            Some(name) => Scoping::scopes_of(waiter.terms.scoping.as_ref())
                .iter()
                .any(|scope| scope.name() == name && scope.limits().contains(&limit)),
        };
        if self.queue().iter().take(MAX_EXAMINED).any(states) {
            return None;
        }
        let limiter = match &cause.scope {
            None => self.limiter(),
            Some(name) => self.scope(name).map(|(limiter, _)| limiter)?,
        };
        let duration = limiter.expiry_of(&limit)?.saturating_since(now.ledger);
        Some(Misuse { kind: MisuseKind::StaleLimit, cause, duration })
    }

    /// The cause of the first waiter, if it is a large request that starves and blocks a smaller
    /// request. Clients ask only about their first waiter, so that waiter gets the cause of the
    /// requests behind it.
    pub(super) fn of_starving_request(
        &self,
        now: Now,
        waiter: &Waiter<T>,
        of_first: &Cause,
    ) -> Option<Cause> {
        let limit = of_first.limit?;
        let waited = now.local.saturating_since(waiter.arrived_at);
        let is_first = self.queue().first()?.position() == waiter.position();
        let is_foreign_limit = of_first.details.origin == Some(LimitOrigin::OtherCaller);
        if !is_first || is_foreign_limit || waited < limit.window().min(LONGEST_FAIR_WAIT) {
            return None;
        }
        let forecast = self.waiting.forecast(now, &self.supply);
        let crowding = self.queue().iter().take(MAX_EXAMINED).find_map(|waiter| {
            let crowding =
                forecast.crowding(EstimateInput::new(&waiter.terms, waiter.position()), limit);
            crowding.filter(|crowding| matches!(crowding, Crowding::LargeRequest(_)))
        })?;
        let details = CauseDetails { crowding: Some(crowding), ..of_first.details.clone() };
        Some(Cause { details, ..of_first.clone() })
    }
}
