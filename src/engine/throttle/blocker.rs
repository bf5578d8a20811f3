//! What blocks a request, and when to retry.

use std::fmt;
use std::time::Duration;

use super::{Now, Refusal, Throttle};
use crate::engine::cost::Cost;
use crate::engine::queue::Place;
use crate::engine::rate::{Limits, Niceness, RateLimit};
use crate::engine::time::{LedgerTime, Timestamp};

/// When to retry while a connection is paused without an end. It may be resumed at any time.
pub(super) const RETRY_WHILE_PAUSED: Duration = Duration::from_secs(5);

/// Where a limit comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitOrigin {
    /// The request itself states it.
    Request,
    /// Another caller of the connection has stated it within its last window.
    OtherCaller,
    /// An operator has set it.
    Operator,
}

/// What blocks a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Blocker {
    /// A limit has no room.
    Limit {
        /// The limit that takes longest to have room.
        limit: RateLimit,
        /// Where the limit comes from.
        origin: LimitOrigin,
    },
    /// The connection is paused.
    Pause,
    /// Other requests are ahead in the queue.
    Queue,
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Limit { limit, origin: LimitOrigin::Request } => {
                write!(f, "the limit of {limit} has no room")
            }
            Self::Limit { limit, origin: LimitOrigin::OtherCaller } => {
                write!(
                    f,
                    "the limit of {limit}, which another caller of the connection states, has no \
                     room"
                )
            }
            Self::Limit { limit, origin: LimitOrigin::Operator } => {
                write!(f, "the limit of {limit}, which an operator has set, has no room")
            }
            Self::Pause => f.write_str("the connection is paused"),
            Self::Queue => f.write_str("other requests come first"),
        }
    }
}

impl<T> Throttle<T> {
    /// Returns the refusal of a request that states `limits` and can't get a slot before
    /// `earliest`.
    pub(super) fn not_now(
        &self,
        now: Now,
        earliest: Timestamp,
        niceness: Niceness,
        limits: &Limits,
        cost: Cost,
    ) -> Refusal {
        let retry_after = match self.limiter.paused_until(now.ledger) {
            Some(LedgerTime::END) => RETRY_WHILE_PAUSED,
            Some(_) | None => earliest.saturating_since(now.local),
        };
        Refusal::NotNow { retry_after, blocked_by: self.blocker(now, niceness, limits, cost) }
    }

    /// What blocks a request that states `limits`.
    pub(super) fn blocker(
        &self,
        now: Now,
        niceness: Niceness,
        limits: &Limits,
        cost: Cost,
    ) -> Blocker {
        if self.limiter.paused_until(now.ledger).is_some() {
            return Blocker::Pause;
        }
        let origin = |limit: &RateLimit| match &self.policy {
            Some(_) => LimitOrigin::Operator,
            None if limits.contains(limit) => LimitOrigin::Request,
            None => LimitOrigin::OtherCaller,
        };
        let pacing = || {
            let turn = self.pace.turn(&self.limiter, now.ledger, &|_| Cost::ZERO, niceness);
            turn.filter(|(at, _)| *at > now.ledger).map(|(_, limit)| limit)
        };
        let binding = self.limiter.blocking_limit_for(now.ledger, cost, niceness).or_else(pacing);
        binding.map_or(Blocker::Queue, |limit| Blocker::Limit { limit, origin: origin(&limit) })
    }

    /// Like [`Throttle::not_now`], with the earliest slot for a new request of this niceness.
    pub(super) fn not_now_for(
        &self,
        now: Now,
        niceness: Niceness,
        limits: &Limits,
        cost: Cost,
    ) -> Refusal {
        self.not_now(now, self.earliest(now, (niceness, Place::LAST), cost), niceness, limits, cost)
    }
}
