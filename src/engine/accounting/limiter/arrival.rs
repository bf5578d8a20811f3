//! When the calls of a charge have reached the platform at the latest.
//!
//! One rule keeps the limit at the platform: **a slot counts from the latest time at which its call
//! can arrive.** Without a report, that time is the end of the delivery bound plus the longest
//! guard. A [`CallsReport`] proves an earlier time for the calls that it covers. No report moves a
//! slot to a later time, so a report that is late, lost or repeated cannot exceed a limit.
//!
//! The state of a limit adds [`RateLimit::guard`] to each time, so a call that arrives sooner or
//! later than that counts from an earlier or later time. A quota takes no reports, and counts every
//! call for the steady guard.

use std::ops::Range;
use std::time::Duration;

use super::{LimitEntry, LimitState, Limiter};
use crate::base::fault::Fault;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::{LedgerTime, LedgerTimeLine};
use crate::model::cost::Cost;
use crate::model::grant::Charge;
use crate::model::rate::RateLimit;

/// What is known so far about the calls of one charge.
///
/// Each time is the highest of all calls that were reported until now. A report therefore includes
/// all earlier reports of its charge, and never claims an earlier time than they did.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct CallsReport {
    /// The charge.
    pub charge: Charge,
    /// The age of the grant whose call started last, counted from the proposal of the charge. The
    /// charge was stamped after its proposal, so these calls had started by `charge.stamp + age`.
    pub age: Duration,
    /// When the calls had returned, if any of them is reported.
    pub returned: Option<Returned>,
    /// By how much a call was slower than the calls of its connection usually are. This time is
    /// added to the steady guard ([`RateLimit::longest_guard`]).
    pub excess: Duration,
    /// The cost of the slots that this report does not cover. They go on counting as before.
    pub unreported: Cost,
    /// The windows by whose own history the calls had less than `excess`.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<20>"))]
    pub lesser_excesses: Vec<WindowExcess>,
}

/// The excess of calls for the limits with one length of window.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct WindowExcess {
    /// The length of the window.
    pub window: Duration,
    /// See [`CallsReport::excess`].
    pub excess: Duration,
}

impl WindowExcess {
    /// The excess that `excesses` has for `window`, if any.
    pub(crate) fn find(excesses: &[Self], window: Duration) -> Option<Duration> {
        excesses.iter().find(|each| each.window == window).map(|each| each.excess)
    }
}

impl CallsReport {
    /// Whether both reports state the same times for the same charge.
    #[inline]
    pub(crate) fn has_times_of(&self, other: &Self) -> bool {
        let Self { charge, age, returned, excess, unreported: _, lesser_excesses } = self;
        (*charge, *age, *returned, *excess)
            == (other.charge, other.age, other.returned, other.excess)
            && *lesser_excesses == other.lesser_excesses
    }

    /// The latest time at which the reported calls may have started.
    fn started_by(&self) -> LedgerTime {
        self.charge.counted_from().min(self.charge.stamp + self.age)
    }

    /// The time from which `limit` counts the reported calls.
    fn counts_from(&self, limit: &RateLimit) -> LedgerTime {
        let started = self.started_by();
        let Some(Returned { by, is_complete }) = self.returned else { return started };
        let excess = WindowExcess::find(&self.lesser_excesses, limit.window());
        let guard = limit.longest_guard().saturating_add(excess.unwrap_or(self.excess));
        let guard = guard.min(limit.delayed_guard());
        counts_from(limit, started..self.charge.stamp + by, guard, is_complete)
    }
}

/// What the callers of a charge have reported about the ends of their calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Returned {
    /// The age of the charge when the last of the reported calls had returned.
    pub by: Duration,
    /// Whether a stated guard may end with the calls.
    pub is_complete: bool,
}

/// The bounds of the default guard for one length of window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DefaultGuard {
    pub window: Duration,
    /// The longest duration that counts fully, however slow the other calls are.
    pub steady: Duration,
    /// From this duration on, all calls are equally slow.
    pub longest: Duration,
}

impl DefaultGuard {
    /// `None` unless the limit is a window or a bucket without a stated guard.
    pub(crate) fn of(limit: &RateLimit) -> Option<Self> {
        let window = limit.window();
        (limit.is_window() && limit.configured_guard().is_none()).then(|| Self {
            window,
            steady: limit.longest_guard(),
            longest: limit.delayed_guard().min(window / 2),
        })
    }
}

/// When the windows and buckets of a call need its report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct GuardTimes {
    /// The longest default guard. A call is reported only once, so the report waits for this long
    /// even if it then comes too late to shorten the guard of a shorter window.
    default_guard: Duration,
    /// The longest stated guard that the duration of the call can shorten.
    stated_guard: Duration,
    /// The latest time for the report, after which it could no longer shorten every guard. Zero for
    /// a bucket with a stated guard, which does not refill until it knows the start.
    report_deadline: Duration,
    /// The shortest window.
    pub window: Duration,
}

impl GuardTimes {
    pub(crate) fn of(limit: &RateLimit) -> Self {
        let window = limit.window();
        let needs_only_start = limit.algorithm().is_bucket() && limit.configured_guard().is_some();
        let stated_guard = limit.configured_guard().filter(|_| !needs_only_start);
        Self {
            default_guard: DefaultGuard::of(limit).map_or(Duration::ZERO, |guard| guard.longest),
            stated_guard: stated_guard.unwrap_or_default(),
            report_deadline: if needs_only_start { Duration::ZERO } else { window / 2 },
            window,
        }
    }

    /// How long a caller may wait for its call to return before the caller reports the start.
    #[inline]
    pub(crate) fn report_within(&self) -> Duration {
        if Fault::ShortestWindowDecides.is_planted() {
            return self.default_guard.min(self.report_deadline);
        }
        self.default_guard.max(self.stated_guard.min(self.report_deadline))
    }

    /// The times for a call that is charged to two limits or accounts.
    pub(crate) fn and(self, other: Self) -> Self {
        Self {
            default_guard: self.default_guard.max(other.default_guard),
            stated_guard: self.stated_guard.max(other.stated_guard),
            report_deadline: self.report_deadline.min(other.report_deadline),
            window: self.window.min(other.window),
        }
    }
}

impl Limiter {
    /// Counts new charges for their longest guard until [`Limiter::record_report`] shortens that.
    /// Otherwise they follow the rules of ledger levels up to 11.
    #[inline]
    pub const fn count_by_call(&mut self) {
        self.counts_by_call = true;
    }

    /// Gives the calls under buckets and quotas, and leased calls, a default guard that covers
    /// delays, from now on. At ledger levels up to 12, they get only [`RateLimit::guard`].
    #[inline]
    pub const fn guard_every_limit(&mut self) {
        self.guards_every_limit = true;
    }

    /// Counts the reported calls of a charge from their latest possible arrival.
    ///
    /// A bucket refills from one time for a whole charge, so it takes only the last report.
    pub fn record_report(&mut self, now: LedgerTime, report: &CallsReport) {
        let CallsReport { charge, unreported, .. } = *report;
        let guards_every_limit = self.guards_every_limit;
        for entry in self.all_mut() {
            let limit = &entry.limit;
            match &mut entry.state {
                LimitState::Window(window) => {
                    let from = report.counts_from(limit);
                    window.report(now, charge.stamp, from, limit.amount_of(unreported));
                }
                LimitState::Bucket(bucket) if unreported == Cost::ZERO => {
                    if guards_every_limit && limit.configured_guard().is_none() {
                        bucket.report(now, charge.stamp, report.counts_from(limit));
                    } else {
                        bucket.record_start(charge.stamp, report.started_by());
                    }
                }
                LimitState::Bucket(_) | LimitState::Quota(_) => {}
            }
        }
    }

    /// Notes in a mirror that no report will shorten the charges up to `stamp` any more.
    #[inline]
    pub(crate) fn note_reported_through(&mut self, stamp: LedgerTime) {
        self.reported_through = self.reported_through.max(stamp);
    }

    /// Until when a charge counts against any limit if its calls are never reported.
    pub(crate) fn counts_unreported_until(&self, charge: Charge) -> LedgerTime {
        let spans = self.all().map(|entry| entry.limit.span() + entry.limit.unreported_guard());
        charge.counted_from() + spans.max().unwrap_or_default()
    }

    /// The guard times of all limits together. `None` if no limit has a use for reports of calls.
    pub(crate) fn guard_times(&self) -> Option<GuardTimes> {
        let windows = self.limits().filter(|limit| limit.is_window() && !limit.is_unlimited());
        windows.map(|limit| GuardTimes::of(&limit)).reduce(GuardTimes::and)
    }

    /// The default guards that adapt to the durations of calls.
    pub(crate) fn default_guards(&self) -> impl Iterator<Item = DefaultGuard> + '_ {
        self.entries.iter().filter_map(|entry| DefaultGuard::of(&entry.limit))
    }
}

impl LimitEntry {
    /// Counts `amount` of a charge whose calls are not reported yet.
    #[inline]
    pub(super) fn charge_unreported(
        &mut self,
        charge: Charge,
        amount: u32,
        guards_every_limit: bool,
    ) {
        let Self { limit, state, .. } = self;
        let started = charge.counted_from();
        // Without a delivery bound, callers report nothing.
        if charge.delivery.is_zero() {
            return state.charge(charge.stamp, started, amount);
        }
        let is_guarded = guards_every_limit
            && limit.configured_guard().is_none()
            && !Fault::BucketUnguarded.is_planted();
        match state {
            LimitState::Window(window) => {
                window.charge_unreported(charge.stamp, started + limit.unreported_guard(), amount);
            }
            LimitState::Bucket(bucket) if is_guarded => {
                bucket.charge_unreported(charge.stamp, started + limit.unreported_guard(), amount);
            }
            LimitState::Quota(_) if is_guarded => {
                let further = limit.longest_guard().saturating_sub(limit.guard());
                state.charge(charge.stamp, started + further, amount);
            }
            LimitState::Bucket(_) | LimitState::Quota(_) => {
                state.charge(charge.stamp, started, amount);
            }
        }
    }

    /// As [`LimitState::earliest`], but assumes that the calls in flight will be reported. These
    /// were charged after `reported_through`.
    pub(super) fn earliest(
        &self,
        now: LedgerTime,
        ahead: u64,
        amount: u64,
        reported_through: LedgerTime,
    ) -> Option<LedgerTime> {
        let guard = self.limit.unreported_guard();
        match &self.state {
            LimitState::Window(window) => {
                window.earliest_after_reports(now, ahead, amount, guard, reported_through)
            }
            LimitState::Bucket(bucket) => bucket.earliest_after_reports(now, ahead, amount, guard),
            LimitState::Quota(_) => self.state.earliest(now, ahead, amount),
        }
    }

    /// This entry's charges, postponed for a new limit with a shorter guard. `None` unless the
    /// charges may count from too early a time for the new limit.
    pub(super) fn postponed_for(&self, new: &RateLimit) -> Option<LimitState<LedgerTimeLine>> {
        let LimitState::Window(window) = &self.state else { return None };
        let time = self.limit.guard().saturating_sub(self.limit.default_guard().max(new.guard()));
        (!time.is_zero()).then(|| LimitState::Window(window.postponed(time)))
    }
}

/// The time from which a window counts a call that has run during `call`, and that has arrived
/// within `guard` of its start.
pub(super) fn counts_from(
    limit: &RateLimit,
    call: Range<LedgerTime>,
    guard: Duration,
    is_complete: bool,
) -> LedgerTime {
    // A charge that may still be refunded must not count from before its stamp: see the proof in
    // `sliding_window`. Estimates are refunded after their calls.
    let may_shorten = is_complete && !limit.dimension().is_estimated();
    // The shortest guard stays in any case, also for a function that returns before its call.
    let least = if may_shorten { limit.guard().min(limit.default_guard()) } else { limit.guard() };
    let arrived = (call.end + limit.drift()).max(call.start + least).min(call.start + guard);
    arrived.saturating_sub(limit.guard())
}
