//! The calendar quotas of a limiter, and the time that a cost stands for in each kind of limit.

use std::time::Duration;

use super::{LimitState, Limiter};
use crate::calendar::Calendar;
use crate::cost::Cost;
use crate::rate::RateLimit;
use crate::time::LedgerTime;

impl Limiter {
    /// Gives each quota the bounds of its period. Call it after limits were declared.
    pub fn follow(&mut self, calendar: &Calendar) {
        for entry in self.all_mut() {
            if let LimitState::Quota(quota) = &mut entry.state
                && let Some(bounds) = entry.limit.calendar().and_then(|it| calendar.bounds(it))
            {
                quota.follow(bounds);
            }
        }
    }

    /// The time until each quota's next period opens, for those that know it.
    pub fn resets_in(&self, now: LedgerTime) -> impl Iterator<Item = (RateLimit, Duration)> + '_ {
        self.entries.iter().filter_map(move |entry| {
            let LimitState::Quota(quota) = &entry.state else { return None };
            Some((entry.limit, quota.next_at(now)?.saturating_since(now)))
        })
    }

    /// Whether a quota does not know the period of `now`, so that nothing can be charged.
    #[must_use]
    pub fn lacks_period(&self, now: LedgerTime) -> bool {
        let lacks = |state: &_| matches!(state, LimitState::Quota(it) if it.next_at(now).is_none());
        self.entries.iter().any(|entry| lacks(&entry.state))
    }

    /// The time in which `limit` makes room for `cost`, at an even pace. A quota spreads what is
    /// left of it, and `charged` units that it counts already, over the time that is left.
    #[must_use]
    pub fn time_for(
        &self,
        limit: &RateLimit,
        now: LedgerTime,
        cost: Cost,
        charged: Cost,
    ) -> Duration {
        if limit.is_concurrent() {
            return self.time_per_end(limit, now);
        }
        let (amount, count) = (limit.amount_of(cost), limit.request_count().get().into());
        let state = self.entries.iter().find(|it| it.limit == *limit).map(|it| &it.state);
        let Some(LimitState::Quota(quota)) = state else {
            return part_of(limit.window(), amount, count);
        };
        let time_left = quota.next_at(now).map_or(limit.window(), |at| at.saturating_since(now));
        let left = quota.available(now) + limit.amount_of(charged);
        let left = left.saturating_sub(limit.headroom().reserve.into()).max(1);
        part_of(time_left, amount.min(left), left).saturating_add(part_of(
            limit.window(),
            amount.saturating_sub(left),
            count,
        ))
    }
}

fn part_of(span: Duration, amount: u64, count: u64) -> Duration {
    let nanos = (span.as_nanos() * u128::from(amount)).div_ceil(count.into());
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}
