//! Turns a reading, which says what was left when its call arrived, into a current budget.
//!
//! The current remainder is the reported one, less all later calls, plus a bucket's refill. That
//! figure is uncertain by the calls that may have reached the platform in another order. Within
//! this uncertainty our own figure stays, because our figure has counted every call exactly once.
//!
//! A remainder that lags looks like free calls. So recent calls are uncertain too, unless the
//! platform has shown that it counts calls promptly.

use std::time::Duration;

use super::calls::ReadCall;
use crate::accounting::limiter::{Authority, Budget, Capacity, Limiter};
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::follow::Source;
use crate::model::rate::RateLimit;
use crate::model::reading::{RESET_ROUNDING, Reading, Renewal, WINDOW_TOLERANCE};

/// A reading, with all that the owner knows when the reading arrives.
#[derive(Clone, Copy)]
pub(super) struct Revision<'a> {
    pub limiter: &'a Limiter,
    pub limit: &'a RateLimit,
    pub now: LedgerTime,
    pub reading: &'a Reading,
    pub call: ReadCall,
    pub is_refusal: bool,
    /// Whether the platform counted calls promptly before this reading.
    pub was_prompt: bool,
    /// When the calls of other programs that earlier readings have shown have left the window.
    pub others_until: LedgerTime,
}

impl Revision<'_> {
    pub(super) fn previous(&self) -> Option<&Budget> {
        self.limiter.budget(self.limit)
    }

    /// Whether the reading describes a period that has ended while the call was open.
    pub(super) fn is_outdated(&self) -> bool {
        let has_come_since = |at: LedgerTime| self.call.granted_at < at && at <= self.now;
        self.reading.renewal == Renewal::Reset(Duration::ZERO)
            && self.previous().and_then(Budget::resets_at).is_some_and(has_come_since)
    }

    /// The budget after the reading.
    pub(super) fn budget(&self, max_pause: Duration) -> Budget {
        let Self { limit, now, reading, .. } = *self;
        // The guard covers the way of the next call, and clocks that run at different rates.
        let lasts = self.reset().map_or(limit.span(), |time| time.saturating_add(limit.guard()));
        Budget {
            size: reading.limit,
            capacity: self.fills_in().map_or_else(|| self.window(), |time| self.bucket(time)),
            read_at: now,
            changed_at: now,
            ends_at: now + lasts.min(limit.span()),
            max_pause: max_pause.min(self.longest_stop()),
            authority: if self.is_unreliable() || !self.has_known_window() {
                Authority::Restricts
            } else {
                Authority::Decides
            },
            ignored: Vec::new(),
        }
    }

    /// Whether the remainder may lag without a bound, and so admits no call beyond the count.
    fn is_unreliable(&self) -> bool {
        // Some imitations of OpenAI's headers report a full bucket after every call.
        self.reading.source.is_some_and(Source::may_lag)
            || self.fills_in().is_some() && self.reading.used() == 0
    }

    /// The time in which the budget fills, if the budget is a bucket.
    pub(super) fn fills_in(&self) -> Option<Duration> {
        match self.reading.renewal {
            Renewal::Refill(Some(time)) => Some(time.max(Duration::from_nanos(1))),
            Renewal::Refill(None) => Some(self.limit.period()),
            Renewal::Reset(_) | Renewal::Unknown => {
                self.limit.algorithm().is_bucket().then(|| self.limit.period())
            }
        }
    }

    /// What a bucket has gained since `time` if the bucket was never full. Zero for a window.
    pub(super) fn refill_since(&self, time: LedgerTime) -> i64 {
        let Some(fills_in) = self.fills_in() else { return 0 };
        let elapsed = self.now.saturating_since(time).as_nanos();
        let refill = elapsed * u128::from(self.reading.limit.get()) / fills_in.as_nanos();
        u32::try_from(refill).unwrap_or(u32::MAX).into()
    }

    /// The time until the reset of a window, if the reading names a reset in the future.
    fn reset(&self) -> Option<Duration> {
        self.reading.reset().filter(|time| !time.is_zero() && self.fills_in().is_none())
    }

    /// What the platform counted of our calls up to the read call, at most.
    pub(super) fn counted(&self) -> i64 {
        let expected = self.expected_count();
        self.reset().map_or(expected, |_| expected.min(self.reading.used() + self.uncertain()))
    }

    /// Whether the platform counts calls promptly. A reading shows that by counting exactly our
    /// calls. A higher figure may hide a lag, or may be a lagging remainder that has caught up. The
    /// calls of other programs may make up for a lag exactly.
    pub(super) fn is_prompt(&self) -> bool {
        let excess = self.reading.used() - self.expected_count();
        let is_shared = self.previous_others().is_some_and(|others| others > 0);
        excess == 0 && !is_shared || self.was_prompt && excess <= self.call.overtaking
    }

    /// What the reading may lack of our calls up to the read call, although they are not free.
    fn uncertain(&self) -> i64 {
        let ReadCall { overtaken, recent, .. } = self.call;
        let recent = if Fault::LagIgnored.is_planted() { 0 } else { recent };
        if self.is_prompt() || self.is_unreliable() { overtaken } else { overtaken.max(recent) }
    }

    /// What the platform counts of our calls up to the read call, if no further call was free.
    fn expected_count(&self) -> i64 {
        let ReadCall { used, counted, since_reading, granted_at, .. } = self.call;
        let Some(reset) = self.reset() else { return used };
        // If the reset has moved by a whole window, none of the earlier calls counts any more.
        let window = self.limit.window();
        let least_step = window.saturating_sub(window / WINDOW_TOLERANCE) + RESET_ROUNDING;
        let has_ended = |end| end <= granted_at && end + least_step <= granted_at + reset;
        let is_new_period = self.previous().and_then(Budget::resets_at).is_some_and(has_ended);
        if is_new_period { counted.min(since_reading.max(0)) } else { counted }
    }

    /// What other programs have spent. The previous figure stays as far as our own reordered or
    /// uncounted calls could explain the difference.
    fn others(&self) -> u32 {
        let ReadCall { amount, overtaken, overtaking, .. } = self.call;
        let shown = self.shown_others();
        // The read call must not count as uncertain, or the figure could never return to zero.
        let hidden = overtaken.max(self.uncertain() - amount);
        let kept = self.previous_others().unwrap_or_else(|| self.growth()).min(shown + hidden);
        let certain = if shown > overtaking { shown } else { 0 };
        kept.max(certain).try_into().unwrap_or(u32::MAX)
    }

    fn shown_others(&self) -> i64 {
        self.reading.used() - self.counted()
    }

    /// `None` for the first reading of this size.
    fn previous_others(&self) -> Option<i64> {
        let others = self.previous_of_same_size()?.others();
        Some(if self.now < self.others_until { others.into() } else { 0 })
    }

    /// Whether the figure of other programs comes from this reading, and so lasts another window.
    pub(super) fn renews_others(&self) -> bool {
        self.previous_others().is_none_or(|previous| previous <= self.shown_others())
    }

    /// By how much the reading raises the size. That part is not free until a reading shows so.
    fn growth(&self) -> i64 {
        let before = self.previous().map_or(self.limit.request_count(), |previous| previous.size);
        self.reading.limit.get().saturating_sub(before.get()).into()
    }

    fn previous_of_same_size(&self) -> Option<&Budget> {
        self.previous().filter(|previous| previous.size == self.reading.limit)
    }

    /// The current remainder, if the budget has gained `refill` since the grant.
    fn remainder(&self, refill: i64) -> i64 {
        let later = if Fault::LaterCallsForgotten.is_planted() { 0 } else { self.call.later };
        let unless_planted = |calls| if Fault::OvertakingIgnored.is_planted() { 0 } else { calls };
        let size = i64::from(self.reading.limit.get());
        let high = (i64::from(self.reading.remaining) + refill).min(size);
        let high = high.saturating_sub(later).min(size);
        let by_count = size - self.call.used - self.call.later;
        let alike = self.previous_of_same_size();
        let expected = alike.map_or(by_count, |previous| previous.capacity(self.now));
        if expected <= high + self.call.overtaking {
            let known = expected - self.growth();
            return known.max(high.saturating_sub(unless_planted(self.uncertain())));
        }
        alike.map_or(high.saturating_sub(unless_planted(self.call.overtaken)), |_| high)
    }

    fn window(&self) -> Capacity {
        let before_reset = self.reset().map(|_| self.reading.remaining);
        Capacity::Window { left: self.remainder(0), others: self.others(), before_reset }
    }

    fn bucket(&self, fills_in: Duration) -> Capacity {
        let size = self.reading.limit;
        let now = self.now;
        let left = self.remainder(self.refill_since(self.call.granted_at));
        // A bucket that was right keeps its fraction of the next unit.
        let was_right = |budget: &&Budget| {
            (budget.size, budget.fills_in(), budget.capacity(now)) == (size, Some(fills_in), left)
        };
        let kept = self.previous().filter(was_right).map(|previous| previous.capacity);
        kept.unwrap_or_else(|| Capacity::bucket(size, fills_in, now, left))
    }
}
