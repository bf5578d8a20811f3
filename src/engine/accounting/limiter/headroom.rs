//! The capacity of the limits for a request of a given niceness. A request that is not urgent must
//! leave each limit's reserve free.

use super::{Availability, LimitEntry, Limiter};
use crate::base::time::LedgerTime;
use crate::model::cost::{Cost, UnstatedTokens};
use crate::model::rate::{Niceness, RateLimit};
use crate::model::terms::Need;

impl LimitEntry {
    /// The capacity that a request needs in this limit: its cost plus the reserve. A request that
    /// takes nothing from the limit needs no reserve. No request needs more than the whole count of
    /// a following limit.
    pub(super) fn needed_by(&self, cost: Cost, niceness: Niceness) -> Cost {
        let amount = self.amount(cost);
        let kept = self.kept_from(niceness);
        if kept == 0 && !self.limit.is_following() || amount == 0 {
            return cost;
        }
        let most = if self.limit.is_following() { self.count() } else { u64::MAX };
        cost.with(self.limit.dimension(), amount.saturating_add(kept).min(most))
    }

    /// What [`LimitEntry::needed_by`] leaves out, because it exceeds the count of a following
    /// limit.
    pub(super) fn excess_of(&self, cost: Cost, niceness: Niceness) -> u64 {
        if !self.limit.is_following() {
            return 0;
        }
        self.amount(cost).saturating_add(self.kept_from(niceness)).saturating_sub(self.count())
    }

    /// See [`Limiter::earliest_for`].
    fn earliest_for(
        &self,
        start: LedgerTime,
        limiter: &Limiter,
        ahead: &impl Fn(Niceness) -> Cost,
        calls_ahead: usize,
        cost: Cost,
        niceness: Niceness,
    ) -> Option<LedgerTime> {
        let needed = self.needed_by(cost, niceness);
        if self.limit.is_concurrent() {
            return Some(start);
        }
        if self.limit.is_exceeded_by(needed) {
            return None;
        }
        if self.reserved > 0 && self.amount(needed) > self.unreserved() {
            return Some(limiter.leased_until());
        }
        let kept = if self.amount(cost) == 0 { 0 } else { self.kept_from(niceness) };
        let amount = self.amount(needed) - kept;
        let all_ahead = self.amount(ahead(niceness));
        // A window leaves its reserve unused in each span that non-urgent requests fill.
        let spans = if kept == 0 || self.limit.algorithm().is_bucket() {
            1
        } else {
            let urgent = self.amount(ahead(self.limit.headroom().up_to_niceness));
            let others = all_ahead.saturating_sub(urgent).saturating_add(amount);
            others.div_ceil(self.unreserved() - kept)
        };
        let before = all_ahead.saturating_add(kept.saturating_mul(spans));
        let reported = self.remainder().and_then(|remainder| {
            remainder.earliest(start, before.saturating_add(amount), self.excess_of(cost, niceness))
        });
        let reported = reported.unwrap_or(LedgerTime::END);
        if !self.is_lowered() {
            return Some(
                self.earliest(start, before, amount, limiter.reported_through)?.min(reported),
            );
        }
        // If a reading has lowered the count, no call takes more than that whole count.
        let most = self.count().saturating_mul(calls_ahead as u64).saturating_add(kept);
        let at = self.earliest(start, before.min(most), amount, limiter.reported_through)?;
        Some(at.min(reported).min(self.stops_until(start, self.amount(cost), niceness)))
    }
}

impl Limiter {
    /// The class of a niceness: the lowest niceness to which the same headroom applies, or 0 if no
    /// headroom applies. Slots that were charged for a class may go to any request of that class or
    /// a lower class.
    #[must_use]
    pub fn class_of(&self, niceness: Niceness) -> Niceness {
        let headrooms = self.entries.iter().map(|entry| entry.limit.headroom());
        let binding = headrooms.filter(|headroom| headroom.binds(niceness));
        binding.map(|of| Niceness::new(of.up_to_niceness.get() + 1)).max().unwrap_or_default()
    }

    /// A limit that can never fit this request, if there is one. Provisional limits are ignored.
    #[must_use]
    pub fn exceeded_for(&self, cost: Cost, niceness: Niceness) -> Option<RateLimit> {
        self.refusing_limit(Need { cost, niceness, unstated: UnstatedTokens::NONE })
    }

    /// A limit that can never fit this request or cannot count it. Provisional limits are ignored.
    pub(crate) fn refusing_limit(&self, need: Need) -> Option<RateLimit> {
        let declared = self.entries.iter().filter(|entry| !entry.is_provisional);
        declared.map(|entry| entry.limit).find(|limit| need.is_refused_by(limit))
    }

    /// The limit that blocks this request for the longest time, if any does.
    #[must_use]
    pub fn blocking_limit_for(
        &self,
        now: LedgerTime,
        cost: Cost,
        niceness: Niceness,
    ) -> Option<RateLimit> {
        let leased_until = self.leased_until();
        let available_at = |entry: &LimitEntry| match entry.check(now, cost, niceness, leased_until)
        {
            Availability::Ready => None,
            Availability::NotBefore(at) => Some((at, entry.limit)),
            Availability::Never => Some((LedgerTime::END, entry.limit)),
        };
        let concurrency_slot = self.expected_concurrency_slot(now, 0, niceness);
        self.entries
            .iter()
            .filter_map(available_at)
            .chain(concurrency_slot)
            .max()
            .map(|(_, limit)| limit)
    }

    /// The most that may be charged for requests of this niceness at `now`, by dimension. Zero
    /// while paused. Each call also needs one of the [`Limiter::free_concurrency_slots`].
    pub fn available_for(&mut self, now: LedgerTime, niceness: Niceness) -> Cost {
        if self.paused_until > now {
            return Cost::ZERO;
        }
        self.end_reservation(now);
        if let Some(holds) = &mut self.holds {
            holds.prune(now);
        }
        let counting = self.entries.iter_mut().filter(|entry| !entry.limit.is_concurrent());
        counting.fold(Cost::MAX, |available, entry| {
            let dimension = entry.limit.dimension();
            let unreserved = entry.unreserved();
            let free = unreserved.min(entry.state.available(now));
            let free =
                entry.remainder().map_or(free, |remainder| free.max(remainder.available(now)));
            let left = free.saturating_sub(entry.kept_from(niceness));
            available.with(dimension, available.along(dimension).min(left))
        })
    }

    /// Returns `Ready` if this cost may be charged at `now`, and otherwise when it may.
    /// [`Limiter::check_concurrency`] checks the concurrency slots.
    #[must_use]
    pub fn check_for(
        &self,
        now: LedgerTime,
        cost: Cost,
        niceness: Niceness,
    ) -> Availability<LedgerTime> {
        let mut available_at = self.paused_until;
        let leased_until = self.leased_until();
        for entry in &self.entries {
            match entry.check(now, cost, niceness, leased_until) {
                Availability::Ready => {}
                Availability::NotBefore(at) if entry.budget.is_some() => {
                    let latest = entry.stops_until(now, entry.amount(cost), niceness);
                    available_at = available_at.max(at.min(latest));
                }
                Availability::NotBefore(at) => available_at = available_at.max(at),
                Availability::Never => return Availability::Never,
            }
        }
        if available_at > now { Availability::NotBefore(available_at) } else { Availability::Ready }
    }

    /// Returns `Ready` if `limit` has capacity for `amount` at `now`, and otherwise when it has.
    /// Pauses are ignored. For a concurrency limit, `amount` is the number of calls. A limit that
    /// does not apply is always ready.
    #[must_use]
    pub fn check_in(
        &self,
        limit: &RateLimit,
        now: LedgerTime,
        amount: u64,
        niceness: Niceness,
    ) -> Availability<LedgerTime> {
        let Some(entry) = self.entry(limit) else { return Availability::Ready };
        if limit.is_concurrent() {
            return self.check_concurrency(now, amount.try_into().unwrap_or(usize::MAX), niceness);
        }
        let cost = Cost::ZERO.with(limit.dimension(), amount);
        entry.check(now, cost, niceness, self.leased_until())
    }

    /// A lower bound for the time from `start` on at which this request can be charged. Pauses are
    /// ignored. `None` if the request can never be charged.
    ///
    /// `ahead` returns the cost of the requests up to a niceness that are served before this
    /// request.
    #[must_use]
    pub fn earliest_for(
        &self,
        start: LedgerTime,
        ahead: &impl Fn(Niceness) -> Cost,
        cost: Cost,
        niceness: Niceness,
    ) -> Option<LedgerTime> {
        self.earliest_among(|_| true, start, ahead, usize::MAX, cost, niceness)
    }

    /// As [`Limiter::earliest_for`], for only the limits that `counts` selects. `calls_ahead` is
    /// the number of requests that are served before this request.
    pub(crate) fn earliest_among(
        &self,
        counts: impl Fn(&RateLimit) -> bool,
        start: LedgerTime,
        ahead: &impl Fn(Niceness) -> Cost,
        calls_ahead: usize,
        cost: Cost,
        niceness: Niceness,
    ) -> Option<LedgerTime> {
        self.entries.iter().filter(|entry| counts(&entry.limit)).try_fold(start, |latest, entry| {
            let at = entry.earliest_for(start, self, ahead, calls_ahead, cost, niceness);
            at.map(|at| latest.max(at))
        })
    }
}
