//! The calendar quotas of a limiter, and the time that a cost stands for in each kind of limit.

use std::time::Duration;

use super::{LimitEntry, LimitState, Limiter};
use crate::base::time::LedgerTime;
use crate::model::calendar::{Bounds, Calendar};
use crate::model::rate::RateLimit;

/// A call this close to the opening of a period may count in it: by its delivery, by the margin of
/// the clocks, or because a new leader opens a period that is overdue.
const OVERLAP: Duration = Duration::from_secs(10);

/// The units that are left of a quota or a budget until its period ends.
#[derive(Clone, Copy)]
struct Rest {
    ends_at: LedgerTime,
    left: u64,
}

impl Limiter {
    /// Gives each quota the bounds of its period. Call this after limits were declared.
    pub fn follow(&mut self, calendar: &Calendar) {
        for entry in self.all_mut() {
            if let LimitState::Quota(quota) = &mut entry.state
                && let Some(bounds) =
                    entry.limit.calendar().and_then(|cycle| calendar.bounds(cycle))
            {
                quota.follow(bounds);
            }
        }
    }

    /// The time until the next period opens, for each quota that knows its bounds.
    pub fn resets_in(&self, now: LedgerTime) -> impl Iterator<Item = (RateLimit, Duration)> + '_ {
        self.entries.iter().filter_map(move |entry| {
            let LimitState::Quota(quota) = &entry.state else { return None };
            Some((entry.limit, quota.next_at(now)?.saturating_since(now)))
        })
    }

    /// Whether a quota does not know the period of `now`, so that nothing can be charged.
    #[must_use]
    pub fn lacks_period(&self, now: LedgerTime) -> bool {
        let lacks =
            |state: &_| matches!(state, LimitState::Quota(quota) if quota.next_at(now).is_none());
        self.entries.iter().any(|entry| lacks(&entry.state))
    }

    /// When every charge has expired that was made by `lost_at` and is missing from this limiter.
    #[must_use]
    pub fn outlasts_loss_at(&self, lost_at: LedgerTime) -> LedgerTime {
        let until = |entry| self.outlasts_loss(entry, lost_at, Duration::ZERO);
        self.entries.iter().map(until).max().unwrap_or(lost_at)
    }

    /// When a charge has left a limit that was made at least `age` before `at`.
    pub(super) fn outlasts_loss(
        &self,
        entry: &LimitEntry,
        at: LedgerTime,
        age: Duration,
    ) -> LedgerTime {
        let limit = entry.limit;
        let counts_for = limit.charge_ahead_time() + limit.delivery_bound() + limit.span();
        // The report of a lost call is lost too.
        let is_guarded = self.guards_every_limit && !limit.is_concurrent();
        let unreported = if is_guarded { limit.unreported_guard() } else { Duration::ZERO };
        let longest = at + (counts_for + unreported).saturating_sub(age);
        let (LimitState::Quota(quota), true) = (&entry.state, self.has_newest_rules) else {
            return longest;
        };
        // A quota without bounds can't be charged anyway.
        let Some(Bounds { opened_at, next_at, .. }) = quota.bounds() else { return at };
        let began_at = opened_at.max(next_at.saturating_sub(limit.span()));
        if began_at + age > at + limit.guard() + OVERLAP { at } else { longest.min(next_at) }
    }

    /// The time in which `limit` frees capacity for `amount`, at an even pace.
    ///
    /// A quota spreads its remaining units over the rest of its period. So does a shared budget
    /// with a reset, if that pace is slower. `recount` is added to the remaining units, to correct
    /// for charges that are made early or late.
    #[must_use]
    pub fn time_for(
        &self,
        limit: &RateLimit,
        now: LedgerTime,
        amount: u64,
        recount: i64,
    ) -> Duration {
        let entry = self.entry(limit);
        let count = entry.map_or(limit.request_count().get().into(), LimitEntry::paced_count);
        let spread = |Rest { ends_at, left }| {
            let left = left.saturating_sub(limit.headroom().reserve.into()).max(1);
            let later = part_of(limit.window(), amount.saturating_sub(left), count);
            part_of(ends_at.saturating_since(now), amount.min(left), left).saturating_add(later)
        };
        let own = entry.and_then(|entry| entry.rest_of_quota(now, recount)).map(spread);
        let own = own.unwrap_or_else(|| part_of(limit.window(), amount, count));
        let reported = entry.and_then(|entry| entry.rest_of_budget(now, recount)).map(spread);
        own.max(reported.unwrap_or_default())
    }

    /// The longest time that one call may take of a pace. A reading can slow the stated pace down
    /// only to one call in `max_pause`.
    pub(crate) fn longest_turn(&self, limit: &RateLimit, amount: u64) -> Duration {
        let stated = part_of(limit.window(), amount, limit.request_count().get().into());
        self.budget(limit).map_or(Duration::MAX, |budget| budget.max_pause.max(stated))
    }
}

impl LimitEntry {
    /// The units that a pace spreads over one window: the count, less what is left to other
    /// programs.
    fn paced_count(&self) -> u64 {
        let window = self.budget().filter(|budget| budget.fills_in().is_none());
        let ours =
            window.map(|budget| u64::from(budget.size.get()) - budget.left_to_others(&self.limit));
        self.count().min(ours.unwrap_or(u64::MAX))
    }

    /// When the period of a quota ends, and what is left for that period.
    fn rest_of_quota(&self, now: LedgerTime, recount: i64) -> Option<Rest> {
        let LimitState::Quota(quota) = &self.state else { return None };
        let left = self.paced_count().saturating_add_signed(recount);
        Some(Rest { ends_at: quota.next_at(now)?, left: left.saturating_sub(quota.used(now)) })
    }

    /// When a shared budget is reset, and what is left for us until then.
    fn rest_of_budget(&self, now: LedgerTime, recount: i64) -> Option<Rest> {
        let budget = self.budget().filter(|budget| budget.is_shared())?;
        let left = u64::try_from(budget.capacity(now).saturating_add(recount)).unwrap_or(0);
        let left = left.saturating_sub(budget.left_to_others(&self.limit));
        Some(Rest { ends_at: budget.resets_at().filter(|at| *at > now)?, left })
    }
}

/// The time that `amount` takes if `count` takes `span`, rounded up.
pub(crate) fn part_of(span: Duration, amount: u64, count: u64) -> Duration {
    let nanos = (span.as_nanos() * u128::from(amount)).div_ceil(count.into());
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}
