//! The position and the estimated wait of a waiting request.

use std::time::Duration;

use super::{Now, Patience, Throttle};
use crate::engine::grant::RequestId;
use crate::engine::rate::Niceness;
use crate::engine::time::LedgerTime;

/// The position and the estimated wait of a waiting request at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    /// Its position in the order in which requests are served: 1 is next.
    pub position: usize,
    /// How many requests are served before it at each niceness, highest priority first.
    pub ahead: Vec<(Niceness, usize)>,
    /// The shortest time until it is granted, if no request ahead of it leaves the queue. `None` if
    /// the request costs more than a changed limit allows, or if the connection is paused without
    /// an end.
    pub estimated_wait: Option<Duration>,
    /// How long it has waited so far.
    pub waited: Duration,
}

/// An [`Explanation`], and what only nodes and their clients in other languages show of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explained {
    /// The position and the estimated wait.
    pub explanation: Explanation,
    /// How many deferred requests have places before it. They are skipped while they are away.
    pub deferred_ahead: usize,
}

impl<T> Throttle<T> {
    /// As [`Throttle::explain`], with the deferred requests.
    #[must_use]
    pub fn explain_all(&self, now: Now, request: RequestId) -> Option<Explained> {
        let rank = self.queue.get(request).map(|waiter| (waiter.niceness, waiter.place()))?;
        let deferred = self.holders.iter().flat_map(|holders| holders.before(rank));
        let deferred_ahead = deferred.map(|(_, count, _)| count).sum();
        Some(Explained { explanation: self.explain(now, request)?, deferred_ahead })
    }

    /// Returns the position and the estimated wait of a request, or `None` if it does not wait
    /// here.
    #[must_use]
    pub fn explain(&self, now: Now, request: RequestId) -> Option<Explanation> {
        let waiter = self.queue.get(request)?;
        let ahead: Vec<(Niceness, usize)> =
            self.queue.ahead_of(waiter).map(|(niceness, count, _)| (niceness, count)).collect();
        let start = self.limiter.paused_until(now.ledger).unwrap_or(now.ledger);
        let can_be_deferred = matches!(waiter.patience, Patience::Defer(_));
        let rank = (waiter.niceness, waiter.place());
        let earliest = self.forecast(now, start, rank, waiter.cost, can_be_deferred);
        Some(Explanation {
            position: 1 + ahead.iter().map(|(_, count)| count).sum::<usize>(),
            ahead,
            estimated_wait: earliest
                .filter(|at| *at < LedgerTime::END)
                .map(|at| now.local_time_of(at).saturating_since(now.local)),
            waited: now.local.saturating_since(waiter.arrived_at),
        })
    }
}
