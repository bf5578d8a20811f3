//! The limits of a limiter that follow their platform: their counts in force, and their budgets.
//!
//! Promises: the reported size replaces the count, but never exceeds `up_to`, and the charges stay.
//!
//! A wrong reading must not block the call whose response would correct it. So, in addition to what
//! [`super::remainder`] admits, a single call may exceed the count in two cases:
//!
//! - The call costs more than the whole count, and no other charge counts.
//! - `max_pause` has passed since the last reading or charge, and the stated count has capacity.
//!   This is the **exception**.
//!
//! For the same reason, a bucket with a lowered count is empty one period after its last charge,
//! however large that charge was.

use std::num::NonZeroU32;
use std::time::Duration;

use super::budget::{Budget, BudgetReport};
use super::{Availability, LimitEntry, LimitState, Limiter};
use crate::base::ignored::{Ignored, IgnoredReading, IgnoredReason};
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::rate::{Niceness, RateLimit};

/// The budgets of one account, as its owner sends them to the ledger.
pub type Budgets = Vec<(RateLimit, Budget)>;

/// The permission for a single call to exceed a lowered count.
struct Exception {
    /// From when on the call may start.
    from: LedgerTime,
    /// The most that the call may cost.
    most: u64,
}

impl LimitEntry {
    /// The budget that is in force.
    #[inline]
    pub(super) fn budget(&self) -> Option<&Budget> {
        self.budget.as_deref().filter(|budget| budget.is_in_force())
    }

    /// The limit with the count that is in force.
    pub(super) fn in_force(&self) -> RateLimit {
        let with = |budget: &Budget| self.limit.with_request_count(budget.count_of(&self.limit));
        self.budget.as_deref().map_or(self.limit, with)
    }

    /// The count that is in force.
    #[inline]
    pub(super) fn count(&self) -> u64 {
        let of = |budget: &Budget| budget.count_of(&self.limit);
        self.budget.as_deref().map_or(self.limit.request_count(), of).get().into()
    }

    /// Whether a reading has lowered the count below the stated count.
    #[inline]
    pub(super) fn is_lowered(&self) -> bool {
        self.budget().is_some_and(|budget| budget.size < self.limit.request_count())
    }

    /// The reserve that a request must leave. A lowered count always keeps one unit outside the
    /// reserve.
    #[inline]
    pub(super) fn kept_from(&self, niceness: Niceness) -> u64 {
        match self.limit.headroom().kept_from(niceness) {
            0 => 0,
            reserve => reserve.min(self.count() - 1),
        }
    }

    pub(super) fn set_budget(&mut self, mut budget: Budget, now: LedgerTime) {
        let previous_count = self.count();
        let empty_at = self.empty_at();
        // A new owner may have missed the last charge, from which `max_pause` counts.
        let changed_at = self.budget.as_ref().map(|own| own.changed_at).unwrap_or_default();
        budget.changed_at = budget.changed_at.max(changed_at);
        let has_had_reading = self
            .budget
            .as_ref()
            .is_some_and(|budget| budget.read_at > LedgerTime::ZERO || budget.is_in_force());
        let is_withdrawn_by_refusal = !budget.is_in_force()
            && budget
                .ignored
                .first()
                .is_some_and(|ignored| ignored.reason == IgnoredReason::RefusedCall);
        self.budget = Some(Box::new(budget));
        if self.count() != previous_count {
            let limit = self.in_force();
            let mut state = LimitState::new(&limit);
            match (&mut state, &self.state) {
                (LimitState::Quota(quota), LimitState::Quota(previous)) => {
                    quota.continue_from(previous, now)
                }
                (state, previous) => state.inherit(&limit, previous, now),
            }
            self.state = state;
            if has_had_reading && self.count() > previous_count {
                self.keep_fill(now, empty_at.saturating_since(now));
            } else if is_withdrawn_by_refusal && limit.algorithm().is_bucket() {
                // The larger bucket has refilled what the platform still counts, so a burst would
                // be refused too.
                let free = self.count().saturating_sub(self.state.used(now));
                self.state.charge_overage(now, free.try_into().unwrap_or(u32::MAX));
            }
        }
    }

    /// The time of the last charge, for a bucket with `up_to`. A bucket drops units when it
    /// shrinks, so a bucket of the size `up_to` may have been full at that time.
    fn may_be_full_at(&self) -> Option<LedgerTime> {
        let LimitState::Bucket(bucket) = &self.state else { return None };
        self.limit.follow()?.up_to.map(|_| bucket.counts_from())
    }

    /// Fills a bucket that has grown until it needs `time` to drain, so that no call exceeds
    /// `up_to`.
    fn keep_fill(&mut self, now: LedgerTime, time: Duration) {
        if self.may_be_full_at().is_some() {
            let fill = (time.as_nanos() * u128::from(self.count()))
                .div_ceil(self.limit.period().as_nanos());
            if let LimitState::Bucket(bucket) = &mut self.state {
                bucket.fill_to(now, fill.try_into().unwrap_or(u64::MAX));
            }
        }
    }

    /// When a bucket that holds more than its lowered count counts as empty.
    fn overflows_until(&self) -> Option<LedgerTime> {
        let (LimitState::Bucket(bucket), true) = (&self.state, self.is_lowered()) else {
            return None;
        };
        Some(bucket.counts_from() + self.limit.period()).filter(|at| *at < bucket.empty_at())
    }

    /// When no charge counts.
    pub(super) fn empty_at(&self) -> LedgerTime {
        self.overflows_until().unwrap_or_else(|| self.state.empty_at())
    }

    /// Empties an overfull bucket once the bucket counts as empty. Call this before a charge.
    #[inline]
    pub(super) fn end_overflow(&mut self, now: LedgerTime) {
        if self.budget.is_some() && self.overflows_until().is_some_and(|at| at <= now) {
            self.state = LimitState::new(&self.in_force());
        }
    }

    /// The most that one call may cost beyond a lowered count, and from when on.
    fn exception(&self, now: LedgerTime, niceness: Niceness) -> Option<Exception> {
        let at = self.budget()?.stops_until(&self.limit);
        let stated = u64::from(self.limit.request_count().get());
        (at < LedgerTime::END && self.is_lowered()).then(|| {
            let now = at.max(now);
            let taken = self.state.used(now) + self.limit.headroom().kept_from(niceness);
            let refill = self.may_be_full_at().map_or(u128::MAX, |full_at| {
                let time = now.saturating_since(full_at).as_nanos();
                time * u128::from(stated) / self.limit.period().as_nanos()
            });
            let most = stated.saturating_sub(taken).min(refill.try_into().unwrap_or(u64::MAX));
            Exception { from: at, most }
        })
    }

    /// When the exception is large enough for one call of this amount. The exception only grows
    /// with time, which allows a binary search.
    fn exception_at(&self, now: LedgerTime, amount: u64, of: Niceness) -> Option<LedgerTime> {
        let fits = |at| self.exception(at, of).is_some_and(|exception| amount <= exception.most);
        let mut early = self.exception(now, of)?.from.max(now);
        let mut late = if fits(early) { early } else { early + self.limit.span() };
        fits(late).then(|| {
            while late.saturating_since(early) > Duration::from_nanos(1) {
                let middle = early + late.saturating_since(early) / 2;
                *(if fits(middle) { &mut late } else { &mut early }) = middle;
            }
            late
        })
    }

    /// The time until which a count from a reading can hold back one call of this amount.
    pub(super) fn stops_until(&self, now: LedgerTime, amount: u64, of: Niceness) -> LedgerTime {
        let times = self.exception_at(now, amount, of).into_iter().chain(self.overflows_until());
        let probe = self
            .remainder()
            .and_then(|remainder| remainder.probe_at(now, amount + self.kept_from(of)));
        times.chain(probe).min().map_or(LedgerTime::END, |at| at.max(now))
    }

    /// The most that may count right after a charge of `amount`.
    pub(super) fn most_after(&self, amount: u64) -> u64 {
        if !self.limit.is_following() {
            return self.unreserved();
        }
        if let Some(remainder) = self.remainder() {
            return remainder.up_to().unwrap_or(u64::MAX);
        }
        let has_exception = self.exception(LedgerTime::ZERO, Niceness::URGENT).is_some();
        let count = if has_exception { self.limit.request_count().get().into() } else { 0 };
        self.count().max(count).max(amount)
    }
}

impl Limiter {
    /// Whether any limit follows its platform.
    #[must_use]
    #[inline]
    pub fn is_following(&self) -> bool {
        self.entries.iter().any(|entry| entry.limit.is_following())
    }

    pub(super) fn entry(&self, limit: &RateLimit) -> Option<&LimitEntry> {
        self.entries.iter().find(|entry| entry.limit == *limit)
    }

    /// The budget that is in force for a limit.
    pub(crate) fn budget(&self, limit: &RateLimit) -> Option<&Budget> {
        self.entry(limit)?.budget()
    }

    /// The budget of a limit as the ledger stores it, even if the budget is not in force.
    pub(crate) fn stored_budget(&self, limit: &RateLimit) -> Option<&Budget> {
        self.entry(limit)?.budget.as_deref()
    }

    /// The count that is in force for a limit.
    pub(crate) fn count_of(&self, limit: &RateLimit) -> NonZeroU32 {
        self.budget(limit).map_or(limit.request_count(), |budget| budget.count_of(limit))
    }

    pub(crate) fn ignored(&self, limit: &RateLimit) -> &[Ignored] {
        self.stored_budget(limit).map_or(&[], |budget| &budget.ignored)
    }

    /// The readings that each limit has ignored, newest first.
    pub fn ignored_readings(
        &self,
        now: LedgerTime,
    ) -> impl Iterator<Item = (RateLimit, IgnoredReading)> + '_ {
        let of = move |limit| {
            self.ignored(&limit).iter().map(move |reading| (limit, reading.report(now)))
        };
        self.limits().filter(RateLimit::is_following).flat_map(of)
    }

    /// The limits that follow their platform, one for each budget.
    pub(crate) fn followed(&self) -> impl Iterator<Item = RateLimit> + '_ {
        let is_first = |(at, limit): &(usize, RateLimit)| {
            limit.is_following()
                && !self.limits().take(*at).any(|earlier| earlier.follows_with(limit))
        };
        self.limits().enumerate().filter(is_first).map(|(_, limit)| limit)
    }

    /// The budgets of the limits that apply.
    pub(crate) fn budgets(&self) -> Budgets {
        self.followed()
            .filter_map(|limit| Some((limit, self.stored_budget(&limit)?.clone())))
            .collect()
    }

    /// What is known of the budget of each limit that has had a reading.
    pub fn budget_reports(
        &self,
        now: LedgerTime,
    ) -> impl Iterator<Item = (RateLimit, BudgetReport)> + '_ {
        self.entries
            .iter()
            .filter_map(move |entry| Some((entry.limit, entry.budget()?.report(now))))
    }

    /// Replaces the budget of `limit`, and of every other limit that follows the same budget. A
    /// stored budget with a later reading is kept.
    pub(crate) fn set_budget(&mut self, limit: &RateLimit, budget: &Budget, now: LedgerTime) {
        for entry in self.all_mut().filter(|entry| entry.limit.follows_with(limit)) {
            if entry.budget.as_ref().is_none_or(|own| own.read_at <= budget.read_at) {
                entry.set_budget(budget.clone(), now);
            }
        }
    }

    /// Replaces a budget at the owner, whose estimate of the time can go back.
    pub(crate) fn revise_budget(&mut self, limit: &RateLimit, mut budget: Budget, now: LedgerTime) {
        let previous = self.stored_budget(limit).map_or(LedgerTime::ZERO, |budget| budget.read_at);
        budget.read_at = budget.read_at.max(previous);
        self.set_budget(limit, &budget, now);
    }

    /// The units that count against a limit at `now`.
    pub(crate) fn used_of(&self, limit: &RateLimit, now: LedgerTime) -> u64 {
        self.entry(limit).map_or(0, |entry| entry.state.used(now))
    }

    /// Whether a limit has begun to count anew since the charge at `stamp`, as after an operator's
    /// reset or in the next period of a calendar quota.
    pub(crate) fn has_restarted_since(&self, limit: &RateLimit, stamp: LedgerTime) -> bool {
        self.entry(limit).is_some_and(|LimitEntry { counts_since, state, .. }| {
            stamp < *counts_since
                || matches!(state, LimitState::Quota(quota) if !quota.is_of_this_period(stamp))
        })
    }

    /// When enough charges have left a limit that the rest plus `amount` is at most `most`.
    pub(crate) fn fits_at(
        &self,
        limit: &RateLimit,
        now: LedgerTime,
        amount: u64,
        most: u64,
    ) -> Option<LedgerTime> {
        let entry = self.entry(limit)?;
        match entry.state.check(now, amount.saturating_add(entry.count()).saturating_sub(most)) {
            Availability::Ready => Some(now),
            Availability::NotBefore(at) => Some(at),
            Availability::Never => None,
        }
    }

    /// As [`Limiter::check_in`], for a following limit and one call of `own` units behind `ahead`
    /// units.
    pub(crate) fn check_following(
        &self,
        limit: &RateLimit,
        now: LedgerTime,
        ahead: u64,
        own: u64,
        niceness: Niceness,
    ) -> Availability<LedgerTime> {
        let Some(entry) = self.entry(limit) else { return Availability::Ready };
        let with_reserve = own.saturating_add(entry.kept_from(niceness));
        let needed = with_reserve.min(entry.count());
        let latest =
            if ahead > 0 { LedgerTime::END } else { entry.stops_until(now, own, niceness) };
        match entry.check_with_remainder(now, ahead.saturating_add(needed), with_reserve - needed) {
            Availability::NotBefore(_) if latest <= now => Availability::Ready,
            Availability::NotBefore(at) => Availability::NotBefore(at.min(latest)),
            availability @ (Availability::Ready | Availability::Never) => availability,
        }
    }

    /// As [`Limiter::available_for`], for one call that is charged alone.
    pub(crate) fn available_alone(&mut self, now: LedgerTime, niceness: Niceness) -> Cost {
        if self.paused_until > now {
            return Cost::ZERO;
        }
        let counting = self.entries.iter_mut().filter(|entry| !entry.limit.is_concurrent());
        counting.fold(Cost::MAX, |available, entry| {
            let free = entry.unreserved().min(entry.state.available(now));
            let is_empty =
                free == entry.count() || entry.overflows_until().is_some_and(|at| at <= now);
            let whole = if is_empty { entry.limit.highest_count().into() } else { free };
            let beyond = entry.exception(now, niceness).filter(|exception| exception.from <= now);
            let reported = entry.remainder().map_or(0, |remainder| remainder.available_alone(now));
            let most = whole.max(reported).saturating_sub(entry.kept_from(niceness));
            let most = most.max(beyond.map_or(0, |exception| exception.most));
            let dimension = entry.limit.dimension();
            available.with(dimension, available.along(dimension).min(most))
        })
    }
}
