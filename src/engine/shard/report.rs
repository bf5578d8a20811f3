//! Reports on the state of connections, for operators.

use std::cmp::Reverse;
use std::time::Duration;

use crate::engine::allocation::ClientShares;
use crate::engine::key::ConnectionKey;
use crate::engine::limiter::Limiter;
use crate::engine::rate::{Niceness, RateLimit};
use crate::engine::throttle::{Now, Throttle};
use crate::engine::time::LedgerTime;

/// The used part of a limit, in millionths.
pub type Utilization = u64;

/// The state of a connection, as its owner sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ConnectionReport {
    /// The connection.
    pub key: ConnectionKey,
    /// The number of waiting requests by niceness, in order, without empty ones.
    pub waiting: Vec<(Niceness, usize)>,
    /// The connection's limits, and how much of each is used.
    pub limits: Vec<(RateLimit, u64)>,
    /// The current pause, if any.
    pub pause: Option<PauseStatus>,
    /// How long the oldest waiting request has waited.
    pub longest_wait: Option<Duration>,
    /// The clients with a part of the limits. Only set in the report on a single connection.
    pub clients: ClientShares,
}

/// How long a connection stays paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum PauseStatus {
    /// For this long.
    For(Duration),
    /// Until an operator resumes it.
    UntilResumed,
}

impl ConnectionReport {
    /// The report on a connection that is not in use.
    #[must_use]
    pub const fn unused(key: ConnectionKey) -> Self {
        Self {
            key,
            waiting: Vec::new(),
            limits: Vec::new(),
            pause: None,
            longest_wait: None,
            clients: ClientShares { count: 0, largest: Vec::new() },
        }
    }

    /// The report on a connection without waiting requests.
    #[must_use]
    pub fn resting(key: ConnectionKey, limiter: &Limiter, now: LedgerTime) -> Self {
        Self {
            limits: limiter.usage(now).collect(),
            pause: pause(limiter, now),
            ..Self::unused(key)
        }
    }

    /// The number of waiting requests.
    #[must_use]
    pub fn waiters(&self) -> usize {
        self.waiting.iter().map(|(_, count)| count).sum()
    }

    /// The utilization of the fullest limit.
    fn utilization(&self) -> Utilization {
        self.limits.iter().copied().map(utilization).max().unwrap_or_default()
    }

    /// The sort key: connections with more waiting requests come first, then those with fuller
    /// limits.
    #[must_use]
    pub fn rank(&self) -> (Reverse<usize>, Reverse<Utilization>, ConnectionKey) {
        (Reverse(self.waiters()), Reverse(self.utilization()), self.key.clone())
    }
}

/// The utilization of a limit of which `used` counts.
fn utilization((limit, used): (RateLimit, u64)) -> Utilization {
    used.saturating_mul(1_000_000) / u64::from(limit.request_count().get())
}

/// The utilization of a connection's fullest limit.
pub(super) fn max_utilization(limiter: &Limiter, now: LedgerTime) -> Utilization {
    limiter.usage(now).map(utilization).max().unwrap_or_default()
}

fn pause(limiter: &Limiter, now: LedgerTime) -> Option<PauseStatus> {
    limiter.paused_until(now).map(|until| match until {
        LedgerTime::END => PauseStatus::UntilResumed,
        until => PauseStatus::For(until.saturating_since(now)),
    })
}

/// The report on a connection in memory.
pub(super) fn report<T>(now: Now, key: &ConnectionKey, throttle: &Throttle<T>) -> ConnectionReport {
    let (queue, limiter) = (throttle.queue(), throttle.limiter());
    let oldest_arrival =
        queue.iter().chain(queue.suspended()).map(|waiter| waiter.arrived_at).min();
    ConnectionReport {
        key: key.clone(),
        waiting: queue.all_depths(),
        limits: limiter.usage(now.ledger).collect(),
        pause: pause(limiter, now.ledger),
        longest_wait: oldest_arrival.map(|at| now.local.saturating_since(at)),
        clients: ClientShares::default(),
    }
}
