//! When the calls of a charge have reached the platform at the latest.
//!
//! A call has arrived one guard after its start, and also when it has returned. A window counts a
//! charge for its length plus [`RateLimit::guard`], so a charge whose calls arrive sooner or later
//! than that counts from an earlier or later time.
//!
//! A whole charge counts by its slowest call, up to the steady guard
//! ([`RateLimit::longest_guard`]). Calls that the owner has found [`Delayed`] count for longer, and
//! apart from the rest of their charge, so that one slow call does not hold back a thousand slots.

use std::time::Duration;

use super::sliding_window::{SHORT_WINDOW, Split};
use super::{LimitEntry, LimitState, Limiter};
use crate::cost::Cost;
use crate::grant::Charge;
use crate::rate::RateLimit;
use crate::time::{LedgerTime, LedgerTimeLine};

/// What the callers of a charge have reported about the ends of their calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Returned {
    /// The age of the charge when the last of the reported calls had returned.
    pub by: Duration,
    /// Whether a stated guard may end with the calls, which requires the durations of all.
    pub is_complete: bool,
}

/// Calls of a charge that took longer than the calls of their connection usually do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Delayed {
    /// An upper bound of what these calls cost together.
    pub cost: Cost,
    /// By how much they may have been delayed. This is added to the steady guard.
    pub excess: Duration,
}

/// What the windows and buckets of a call need to know about its duration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct GuardTimes {
    /// The longest guard that any limit can give to the call.
    longest_guard: Duration,
    /// The latest time for the report, which must arrive while the charge counts in every window.
    /// Zero for a bucket, which does not refill until it knows the start.
    report_deadline: Duration,
    /// The longest duration that counts fully even if the call is not [`Delayed`].
    pub covered: Duration,
    /// The steady guard of long windows, which move a charge to their history soon after its
    /// delivery bound. Only a [`Delayed`] report can still extend the charge there.
    pub long_window_guard: Duration,
    /// The shortest window.
    pub window: Duration,
    /// Whether an upstream states a guard, which counts in full even after the response has begun.
    pub has_fixed_guard: bool,
}

impl GuardTimes {
    pub(crate) fn of(limit: &RateLimit) -> Self {
        let window = limit.window();
        let is_bucket = limit.algorithm().is_bucket();
        let steady =
            (!is_bucket && limit.configured_guard().is_none()).then(|| limit.longest_guard());
        Self {
            longest_guard: if is_bucket { Duration::ZERO } else { limit.delayed_guard() },
            report_deadline: if is_bucket { Duration::ZERO } else { window / 2 },
            covered: steady.unwrap_or(Duration::MAX),
            long_window_guard: steady.filter(|_| limit.span() > SHORT_WINDOW).unwrap_or_default(),
            window,
            has_fixed_guard: limit.issuer().is_some() && limit.configured_guard().is_some(),
        }
    }

    /// How long a caller may wait for its call to return before the caller reports the start.
    #[inline]
    pub(crate) fn report_within(&self) -> Duration {
        self.longest_guard.min(self.report_deadline)
    }

    /// The times for a call that is charged to two limits or accounts.
    pub(crate) fn and(self, other: Self) -> Self {
        Self {
            longest_guard: self.longest_guard.max(other.longest_guard),
            report_deadline: self.report_deadline.min(other.report_deadline),
            covered: self.covered.min(other.covered),
            long_window_guard: self.long_window_guard.max(other.long_window_guard),
            window: self.window.min(other.window),
            has_fixed_guard: self.has_fixed_guard || other.has_fixed_guard,
        }
    }
}

impl Limiter {
    /// Records that the calls of a charge started at most `age` after its stamp. The charge then
    /// counts from there, and not from the latest allowed start.
    pub fn record_start(&mut self, charge: Charge, age: Duration) {
        self.record_calls(charge, age, None);
    }

    /// As [`Limiter::record_start`], with what is known about the ends of the calls.
    pub fn record_calls(&mut self, charge: Charge, age: Duration, returned: Option<Returned>) {
        let latest = charge.counted_from();
        let started = latest.min(charge.stamp + age);
        for entry in self.all_mut() {
            match returned.filter(|_| !entry.limit.algorithm().is_bucket()) {
                None => entry.state.record_start(charge.stamp, latest, started),
                Some(Returned { by, is_complete }) => {
                    let from = counts_from(&entry.limit, started, charge.stamp + by, is_complete);
                    entry.state.move_charge(charge.stamp, latest, from);
                }
            }
        }
    }

    /// As [`Limiter::record_calls`], but only where the charge then counts for longer.
    pub(crate) fn postpone_calls(&mut self, charge: Charge, age: Duration, returned_by: Duration) {
        let latest = charge.counted_from();
        let started = latest.min(charge.stamp + age);
        for entry in self.all_mut().filter(|entry| !entry.limit.algorithm().is_bucket()) {
            let from = counts_from(&entry.limit, started, charge.stamp + returned_by, false);
            if from > latest {
                entry.state.move_charge(charge.stamp, latest, from);
            }
        }
    }

    /// Counts some calls of a charge for longer than the steady guard. They started when the charge
    /// had the age `age`. Call [`Limiter::record_calls`] for the whole charge first.
    pub(crate) fn record_delay(
        &mut self,
        charge: Charge,
        age: Duration,
        returned: Returned,
        delayed: Delayed,
    ) {
        for entry in self.all_mut().filter(|entry| entry.limit.configured_guard().is_none()) {
            let (limit, amount) = (entry.limit, entry.amount(delayed.cost));
            let LimitState::Window(window) = &mut entry.state else { continue };
            let guard = limit.longest_guard().saturating_add(delayed.excess);
            let arrived = (charge.stamp + returned.by + limit.drift())
                .min(charge.stamp + age + guard.min(limit.delayed_guard()));
            let from = arrived.saturating_sub(limit.guard());
            // A refund of tokens must find all that is left of its charge in one run.
            let split =
                if limit.dimension().is_estimated() { Split::Never } else { Split::Allowed };
            window.postpone(charge.stamp, amount, from, split);
        }
    }

    /// `None` if no limit has a use for reports of calls.
    pub(crate) fn guard_times(&self) -> Option<GuardTimes> {
        let windows = self.limits().filter(|limit| limit.is_window() && !limit.is_unlimited());
        windows.map(|limit| GuardTimes::of(&limit)).reduce(GuardTimes::and)
    }
}

impl LimitEntry {
    /// Its charges for a new limit with a shorter guard, if they may count from too early for that.
    pub(super) fn postponed_for(&self, new: &RateLimit) -> Option<LimitState<LedgerTimeLine>> {
        let LimitState::Window(window) = &self.state else { return None };
        let time = self.limit.guard().saturating_sub(self.limit.default_guard().max(new.guard()));
        (!time.is_zero()).then(|| LimitState::Window(window.postponed(time)))
    }
}

fn counts_from(
    limit: &RateLimit,
    started: LedgerTime,
    returned: LedgerTime,
    is_complete: bool,
) -> LedgerTime {
    // A charge that may still be refunded must not count from before its stamp: see the proof in
    // `sliding_window`. Estimates are refunded after their calls.
    let may_shorten = is_complete && !limit.dimension().is_estimated();
    // The default guard stays in any case, also for a function that returns before its call.
    let least = if may_shorten { limit.guard().min(limit.default_guard()) } else { limit.guard() };
    let arrived =
        (returned + limit.drift()).max(started + least).min(started + limit.longest_guard());
    arrived.saturating_sub(limit.guard())
}
