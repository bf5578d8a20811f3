//! Spreads the requests that are not urgent evenly over the window, for limits with a pace.
//!
//! Only the owner keeps the pace. It protects no limit, so a new owner may begin afresh.

use std::time::Duration;

use crate::cost::Cost;
use crate::limiter::Limiter;
use crate::rate::{Niceness, RateLimit};
use crate::time::LedgerTime;

/// A request may be this early, so that late timers and commits do not slow the pace down.
const SLACKS_PER_WINDOW: u32 = 100;
const LONGEST_SLACK: Duration = Duration::from_millis(100);

/// For each limit with a pace, when the next request that is not urgent has its turn.
#[derive(Debug, Default)]
pub(super) struct Pace(Box<[(RateLimit, LedgerTime)]>);

impl Pace {
    /// When a request of this niceness has its turn, and by which limit. `None` if no pace applies
    /// to it.
    ///
    /// `ahead` returns the cost of the requests up to a niceness that are served before it.
    pub(super) fn turn(
        &self,
        limiter: &Limiter,
        now: LedgerTime,
        ahead: &impl Fn(Niceness) -> Cost,
        niceness: Niceness,
    ) -> Option<(LedgerTime, RateLimit)> {
        let turn_in = |limit: RateLimit| {
            let paced = ahead(niceness) - ahead(limit.headroom().up_to_niceness);
            let slack = (limit.window() / SLACKS_PER_WINDOW).min(LONGEST_SLACK);
            let next = self.next_of(&limit).max(now);
            let turn = next + limiter.time_for(&limit, next, paced, Cost::ZERO);
            (turn.saturating_sub(slack), limit)
        };
        paced_limits(limiter, niceness).map(turn_in).max()
    }

    /// Whether a request of this class must wait for its turn, behind `ahead` of the same class.
    #[inline]
    pub(super) fn holds_back(
        &self,
        limiter: &Limiter,
        now: LedgerTime,
        class: Niceness,
        ahead: Cost,
    ) -> bool {
        let ahead = |up_to| if up_to >= class { ahead } else { Cost::ZERO };
        class > Niceness::URGENT
            && self.turn(limiter, now, &ahead, class).is_some_and(|(turn, _)| turn > now)
    }

    /// Counts a request that gets its slot at `now`. `charged` is what the limiter counts of it.
    pub(super) fn count(
        &mut self,
        limiter: &Limiter,
        now: LedgerTime,
        (cost, charged): (Cost, Cost),
        niceness: Niceness,
    ) {
        for limit in paced_limits(limiter, niceness) {
            let turn = self.next_of(&limit).max(now);
            let next = turn + limiter.time_for(&limit, turn, cost, charged);
            match self.0.iter_mut().find(|(known, _)| *known == limit) {
                Some((_, turn)) => *turn = next,
                None => {
                    let others = self.0.iter().copied().filter(|(_, turn)| *turn > now);
                    self.0 = others.chain([(limit, next)]).collect();
                }
            }
        }
    }

    /// From when on nothing is lost if the pace is forgotten.
    pub(super) fn ends_at(&self) -> LedgerTime {
        self.0.iter().map(|(_, turn)| *turn).max().unwrap_or_default()
    }

    fn next_of(&self, limit: &RateLimit) -> LedgerTime {
        self.0.iter().find(|(known, _)| known == limit).map_or(LedgerTime::ZERO, |(_, turn)| *turn)
    }
}

fn paced_limits(limiter: &Limiter, niceness: Niceness) -> impl Iterator<Item = RateLimit> {
    limiter.limits().filter(move |limit| limit.headroom().pace && limit.headroom().binds(niceness))
}
