//! When the slots of a connection are taken, and when its requests wait.

use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, Grant, refill_time};
use super::gap::slowest_refill;
use crate::RateLimit;
use crate::connections::Limit;

/// The units of one limit.
#[derive(Debug)]
pub(super) struct Slots {
    pub(super) limit: Limit,
    /// Those whose calls started less than a window ago.
    pub(super) used: i64,
    /// Those that count in the ledger, with their margins.
    pub(super) taken: i64,
}

impl Slots {
    /// Those of a connection, of which none is taken yet.
    pub(super) fn of(connection: &ConnectionHistory) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for limit in connection.attempts.iter().flat_map(|attempt| &attempt.limits) {
            if !all.iter().any(|slots| slots.limit == *limit) {
                all.push(Self { limit: *limit, used: 0, taken: 0 });
            }
        }
        all
    }

    pub(super) fn used(&self) -> f64 {
        share(self.used, self.limit)
    }

    pub(super) fn taken(&self) -> f64 {
        share(self.taken, self.limit)
    }

    /// The free share, which is zero if it is too small for a request of this cost.
    pub(super) fn free(&self, least_cost: u64) -> f64 {
        let free = i64::from(self.limit.requests.get()) - self.taken;
        let fits = u64::try_from(free).is_ok_and(|free| free >= least_cost);
        if fits { share(free, self.limit) } else { 0.0 }
    }
}

fn share(units: i64, limit: Limit) -> f64 {
    f64::from(i32::try_from(units).unwrap_or(i32::MAX)) / f64::from(limit.requests.get())
}

/// What changes at a moment.
#[derive(Debug, Clone, Copy)]
pub(super) enum Change {
    /// A request of this cost starts to wait.
    Waits(u64),
    Leaves(u64),
    /// Units of the limit with this index are taken or used, or no longer.
    Slots {
        limit: usize,
        used: i64,
        taken: i64,
    },
}

/// All changes in the order of time. A request without an end leaves with the last of the others.
pub(super) fn changes(
    connection: &ConnectionHistory,
    limits: &[Slots],
    timer_delay: Duration,
) -> Vec<(Duration, Change)> {
    let ends = connection.attempts.iter().filter_map(|attempt| attempt.ended_at());
    let last = ends.max().unwrap_or_default();
    let mut changes = Vec::new();
    for attempt in &connection.attempts {
        let until = attempt.ended_at().unwrap_or(last).max(attempt.enqueued);
        changes.push((attempt.enqueued, Change::Waits(attempt.cost)));
        changes.push((until, Change::Leaves(attempt.cost)));
    }
    for (index, Slots { limit, .. }) in limits.iter().enumerate() {
        // When a bucket is empty by the starts alone, and with the margins.
        let mut empty_at = Duration::ZERO;
        let mut free_at = Duration::ZERO;
        for (grant, attempt) in connection.grants() {
            let Grant { at, age, .. } = *grant;
            let guard = guard(limit, attempt, grant);
            let charged_at = at.saturating_sub(age.unwrap_or_default());
            let counts_from = at + age.map_or(grant.margin(), |_| guard + timer_delay);
            empty_at = empty_at.max(at) + refill_time(limit, attempt.cost);
            free_at = free_at.max(counts_from) + slowest_refill(limit, attempt.cost);
            let (used_until, taken_until) = if limit.algorithm.is_bucket() {
                (empty_at, free_at)
            } else {
                (at + limit.window, counts_from + limit.window)
            };
            let units = i64::try_from(attempt.cost).unwrap_or(i64::MAX);
            let slots = |used, taken| Change::Slots { limit: index, used, taken };
            changes.extend([
                (charged_at, slots(0, units)),
                (at, slots(units, 0)),
                (used_until, slots(-units, 0)),
                (taken_until, slots(0, -units)),
            ]);
        }
    }
    // The sort is stable: a request starts to wait before it leaves.
    changes.sort_by_key(|(at, _)| *at);
    changes
}

/// The guard of one limit. A grant tells only the largest guard of all its limits.
fn guard(limit: &Limit, attempt: &Attempt, grant: &Grant) -> Duration {
    match RateLimit::new(limit.requests.get(), limit.window) {
        Ok(rate) if attempt.limits.len() > 1 => rate.guard().min(grant.guard),
        _ => grant.guard,
    }
}
