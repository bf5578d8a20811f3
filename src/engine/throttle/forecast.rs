//! When a request can get its slot at the earliest.

use super::holders::Rank;
use super::{Now, Throttle};
use crate::engine::cost::Cost;
use crate::engine::limiter::Limiter;
use crate::engine::rate::Niceness;
use crate::engine::time::{LedgerTime, Timestamp};

impl<T> Throttle<T> {
    /// The earliest time at which a request of this rank and cost may get a slot.
    pub(super) fn earliest(&self, now: Now, rank: Rank, cost: Cost) -> Timestamp {
        let start = self.limiter.paused_until(now.ledger).unwrap_or(now.ledger);
        let ready = self.forecast(now, start, rank, cost, false).unwrap_or(now.ledger);
        now.local_time_of(ready).max(self.grace_ends_at(now))
    }

    /// A lower bound for the slot of a request, if nothing is granted before `start`. `None` if it
    /// never fits. With `counts_holders`, the deferred requests before it are served first.
    pub(super) fn forecast(
        &self,
        now: Now,
        start: LedgerTime,
        rank @ (niceness, place): Rank,
        cost: Cost,
        counts_holders: bool,
    ) -> Option<LedgerTime> {
        let holders = self.holders.as_ref().filter(|_| counts_holders);
        let sum = |sum, (_, _, cost): (Niceness, usize, Cost)| sum + cost;
        let ahead_up_to = |up_to: Niceness| {
            let is_counted = |(of, ..): &(Niceness, usize, Cost)| *of <= up_to;
            let waiting = self.queue.before(niceness, place).take_while(is_counted);
            let away = holders.iter().flat_map(|holders| holders.before(rank));
            waiting.chain(away.take_while(is_counted)).fold(Cost::ZERO, sum)
        };
        let all = ahead_up_to(niceness);
        let ahead = |up_to| if up_to >= niceness { all } else { ahead_up_to(up_to) };
        let start = start.max(self.not_before_for(niceness));
        let ready_in = |limiter: &Limiter| limiter.earliest_for(start, &ahead, cost, niceness);
        let mut ready = ready_in(&self.limiter)?;
        if ready > now.ledger && !self.spares.is_empty() {
            // The mirror counts spare slots as used, but they are granted or returned first.
            ready = ready_in(&self.limiter_without_spares(now))?;
        }
        let turn = self.pace.turn(&self.limiter, start, &ahead, niceness);
        Some(turn.map_or(ready, |(turn, _)| turn.max(ready)))
    }

    /// The time before which the ledger has no room for this niceness. Its answer to requests that
    /// must leave a reserve says nothing about more urgent ones.
    pub(super) fn not_before_for(&self, niceness: Niceness) -> LedgerTime {
        if niceness < self.refused_class { LedgerTime::ZERO } else { self.not_before }
    }

    /// When the failover grace ends, or now if there is none.
    pub(super) fn grace_ends_at(&self, now: Now) -> Timestamp {
        self.failover_grace.map_or(now.local, |grace| grace.ends_at().max(now.local))
    }
}
