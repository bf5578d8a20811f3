//! Decides whether a reading describes the budget that its limit stands for.
//!
//! Platforms send several budgets in the same headers: a day beside a minute, a burst bucket, an
//! endpoint's own limit, or the budget of anonymous callers. The size tells the budgets apart, and
//! a reading must pass four checks:
//!
//! 1. **Window.** Nothing shows a longer window than the limit has.
//! 2. **Count.** A size below the stated count needs a named window or resource, or else a
//!    reset and a remainder that fit the limit's window and our own calls. Without a reset, it must
//!    be used up. A higher size must not look like a burst budget, nor have capacity when the
//!    platform refuses a call.
//! 3. **Other size.** While the budget in force is being reported, another size is a second budget,
//!    unless that size takes over the count of our calls, as after a change of the plan. The stated
//!    size, or else the larger size, has precedence.
//! 4. **Sudden end.** A reading that unexpectedly leaves no capacity must come twice in a row, or
//!    five times if its size is lower. A first reading with the stated size is exempt.
//!
//! A reading that a caller passes as figures, instead of as headers, skips these checks.

use std::time::Duration;

use super::history::History;
use super::revision::Revision;
use crate::accounting::limiter::{Authority, Budget};
use crate::base::ignored::{Ignored, IgnoredReason as Reason};
use crate::base::time::LedgerTime;
use crate::model::follow::Source;
use crate::model::rate::RateLimit;
use crate::model::reading::{COUNTED_PART, Identity, RESET_ROUNDING, Renewal, WINDOW_TOLERANCE};

/// A reset beyond this part of the window rules out a shorter window. The usual windows differ by
/// this factor or more: 1 s, 10 s, 1 minute, 15 minutes, 1 hour and 1 day.
const WINDOW_STEP: u32 = 4;

/// A reset within this part of the window probably belongs to a burst budget: a second beside a
/// minute, or a minute beside an hour. Of the right readings, 3 % have such a reset.
const BURST_PART: u32 = 32;

/// A new, lower count lets one call pass after this time, in which most responses arrive.
const FIRST_STOP: Duration = Duration::from_secs(1);

/// The same for a budget without a known window, which applies only once it is used up.
const FIRST_STOP_WHEN_USED_UP: Duration = Duration::from_secs(2);

/// Below this window, that stop would cost too much of the limit if the budget is that of a burst.
const SHORTEST_WINDOW_TO_STOP: Duration = Duration::from_mins(1);

/// So many responses in a row show a lasting change. If a quarter of all responses come from
/// another endpoint, one series in a thousand is a coincidence.
const CONVINCING_SERIES: u32 = 5;

/// A backlog pauses for one window between two bursts, so a budget is missed only after two.
const MISSED_AFTER_WINDOWS: u32 = 2;

/// Whether the ignored readings of a budget show that the stated limit should apply again. `used`
/// is what the limit counts, and `is_refusal` describes the last response.
///
/// Withdrawing a higher count can leave the use above the stated limit, which stops calls and thus
/// readings. So that step needs more evidence than withdrawing a lower count.
pub(super) fn is_wrong(
    budget: &Budget,
    limit: &RateLimit,
    now: LedgerTime,
    used: u64,
    is_refusal: bool,
) -> bool {
    let (stated, Some(last)) = (limit.request_count(), budget.ignored.first()) else {
        return false;
    };
    let is_lower = budget.size < stated;
    let has_capacity = used < stated.get().into();
    if last.reason.refutes_size() && last.size == Some(budget.size) && budget.size != stated {
        return is_lower || last.in_a_row > 1;
    }
    let misses = budget.ignored.iter().map(|ignored| u64::from(ignored.in_a_row)).sum::<u64>();
    let is_unreported = last.reason == Reason::Missing && budget.size > stated && has_capacity;
    // Responses without readings speak against a lower size only if a call has gone beyond it.
    let is_exceeded = used > budget.size.get().into()
        || budget.capacity(now).saturating_sub_unsigned(budget.left_to_others(limit)) < 0;
    let is_too_low = is_lower && (last.reason != Reason::Missing || is_exceeded && !is_refusal);
    misses >= CONVINCING_SERIES.into()
        && (is_too_low || is_unreported || is_missed(budget, limit, now))
}

fn is_missed(budget: &Budget, limit: &RateLimit, now: LedgerTime) -> bool {
    budget.read_at + limit.span() * MISSED_AFTER_WINDOWS <= now
}

impl Revision<'_> {
    /// Checks the reading, of which `budget` was made. `before` is the record of ignored readings
    /// with the same size.
    ///
    /// # Errors
    /// Why the reading is ignored.
    pub(super) fn attribute(
        &self,
        budget: &Budget,
        before: Option<Ignored>,
        history: History,
    ) -> Result<(), Reason> {
        if self.reading.identity == Identity::Stated {
            return Ok(());
        }
        self.check_window(before, history)?;
        self.check_higher_size(before, history)?;
        self.check_lower_size(before, history)?;
        self.check_other_size(budget, before)?;
        // The used-up budget of anonymous callers can come twice in a row by chance.
        let count = self.previous().map_or(self.limit.request_count(), |budget| budget.size);
        let needed = if self.reading.limit < count { CONVINCING_SERIES - 1 } else { 1 };
        let is_confirmed = before.is_some_and(|ignored| ignored.in_a_row >= needed);
        if !is_confirmed && self.ends_suddenly(budget) { Err(Reason::Unconfirmed) } else { Ok(()) }
    }

    fn check_window(&self, before: Option<Ignored>, history: History) -> Result<(), Reason> {
        let Self { limit, reading, call, .. } = *self;
        if reading.window.is_some() {
            return Ok(());
        }
        // The reset may be rounded up, and the `Date` from which it counts may be rounded down.
        let longest = limit.span() + limit.window() / WINDOW_TOLERANCE + RESET_ROUNDING * 2;
        let stated = limit.request_count();
        // Near its end, a long period looks like a short one.
        let was_longer = before.is_some_and(|ignored| ignored.reason == Reason::LongerWindow)
            && self.previous().is_none_or(|budget| budget.size != reading.limit);
        // Under a light load, the calls of other programs could hide that ours were forgotten.
        let counts_too_long = (reading.identity, reading.renewal)
            == (Identity::Unnamed, Renewal::Unknown)
            && history.series.began_at + longest < call.granted_at
            && call.total.wrapping_sub(history.series.total) >= stated.get().into();
        let is_longer = reading.reset().is_some_and(|time| time > longest)
            || reading.limit != stated && (was_longer || counts_too_long);
        if is_longer { Err(Reason::LongerWindow) } else { Ok(()) }
    }

    fn check_higher_size(&self, before: Option<Ignored>, history: History) -> Result<(), Reason> {
        let Self { limit, reading, .. } = *self;
        if reading.limit <= limit.request_count() || self.has_known_window() {
            return Ok(());
        }
        // The budget that has caused a refusal cannot have most of its capacity left.
        if self.is_refusal && reading.used() < reading.remaining.into() {
            return Err(Reason::RefusedCall);
        }
        self.check_kept_calls(before, history)?;
        let is_in_force = self.previous().is_some_and(|budget| budget.size == reading.limit);
        let is_burst = reading.reset().is_some_and(|time| time <= limit.window() / BURST_PART);
        if is_burst && !is_in_force { Err(Reason::UnknownWindow) } else { Ok(()) }
    }

    /// Refutes a size without a known window if its budget forgets our calls too soon.
    fn check_kept_calls(&self, before: Option<Ignored>, history: History) -> Result<(), Reason> {
        let Self { limit, reading, call, .. } = *self;
        let window = limit.window();
        // Each burst would change the count again, so a refuted size must now prove its window.
        let simultaneous = call.overtaken + call.overtaking;
        let keeps_calls = history.series.began_at + window / WINDOW_STEP < call.granted_at
            && reading.used() > simultaneous.max(call.used / COUNTED_PART);
        if let Some(reason @ (Reason::OtherCalls | Reason::RefusedCall)) =
            before.map(|ignored| ignored.reason)
            && !keeps_calls
        {
            return Err(reason);
        }
        if history.shows_shorter_window() { Err(Reason::OtherCalls) } else { Ok(()) }
    }

    fn check_lower_size(&self, before: Option<Ignored>, history: History) -> Result<(), Reason> {
        let Self { limiter, limit, now, reading, call, .. } = *self;
        let window = limit.window();
        if reading.identity == Identity::Named || reading.limit >= limit.request_count() {
            return Ok(());
        }
        if !self.has_known_window() {
            // The next call would be refused, whichever window the budget has.
            let is_used_up = i64::from(reading.remaining) <= call.later;
            let has_refused = |budget: &Budget| {
                budget.size == reading.limit && budget.max_pause > FIRST_STOP_WHEN_USED_UP
            };
            let binds = is_used_up || self.previous().is_some_and(has_refused);
            let is_bare = reading.reset().is_none() && self.fills_in().is_none();
            if !binds || !is_bare || window < SHORTEST_WINDOW_TO_STOP {
                return Err(Reason::UnknownWindow);
            }
            return self.check_kept_calls(before, history);
        }
        // The charges that outlast the reset were made in the platform's current period.
        let after_reset = now + reading.reset().unwrap_or(window) + window / WINDOW_TOLERANCE;
        let ours = i64::try_from(limiter.used_of(limit, after_reset)).unwrap_or(i64::MAX);
        let expected = (ours - call.later - call.overtaken).min(reading.limit.get().into());
        if reading.used() < expected / COUNTED_PART { Err(Reason::OtherCalls) } else { Ok(()) }
    }

    fn check_other_size(&self, budget: &Budget, before: Option<Ignored>) -> Result<(), Reason> {
        let Self { limit, now, reading, call, .. } = *self;
        let is_rival =
            |budget: &&Budget| budget.size != reading.limit && !is_missed(budget, limit, now);
        let Some(previous) = self.previous().filter(is_rival) else { return Ok(()) };
        // A bucket forgets calls continuously, and a window forgets them at its end.
        let keeps_calls = previous.fills_in().is_none() && now < previous.ends_at;
        let expected = if keeps_calls { call.counted.min(reading.limit.get().into()) } else { 0 };
        let counted = reading.used() + call.overtaken;
        // The stated size is the user's choice. Of two other budgets, the larger one is the
        // account's, and the smaller one belongs to a part of the account.
        let is_larger = reading.limit > previous.size && previous.size != limit.request_count();
        if is_larger || reading.limit == limit.request_count() && counted >= expected / COUNTED_PART
        {
            return Ok(());
        }
        // An `in_a_row` of 0 means that the size in force was reported since the other size was.
        let alternates = before
            .is_some_and(|ignored| ignored.in_a_row == 0 || ignored.reason == Reason::SecondBudget);
        // A lower size can stop the connection, so a lack of contrary evidence is not enough.
        let is_lower = reading.limit < limit.request_count();
        let is_proven = !is_lower || keeps_calls && self.continues(previous, budget);
        if alternates || counted < expected || !is_proven {
            return Err(Reason::SecondBudget);
        }
        let is_lasting = before.is_some_and(|ignored| ignored.in_a_row >= CONVINCING_SERIES - 1);
        if is_lasting { Ok(()) } else { Err(Reason::Unconfirmed) }
    }

    /// Whether `budget` has the reset of `previous`, and counts no calls that `previous` lacks.
    fn continues(&self, previous: &Budget, budget: &Budget) -> bool {
        let Self { limit, reading, call, .. } = *self;
        let tolerance = limit.window() / WINDOW_TOLERANCE;
        let has_same_reset = match (previous.resets_at(), budget.resets_at()) {
            (Some(old), Some(new)) => old.max(new) <= old.min(new) + tolerance,
            (old, new) => old == new,
        };
        // Nothing bounds what other programs have spent since the previous reading.
        has_same_reset && (previous.is_shared() || reading.used() <= call.used + call.overtaking)
    }

    /// Whether the budget's window is shown to be no shorter than the limit's window.
    pub(super) fn has_known_window(&self) -> bool {
        let reading = self.reading;
        let window = self.limit.window();
        let shortest = (window / WINDOW_STEP + RESET_ROUNDING).min(window / 2);
        let was_shown = |budget: &Budget| {
            (budget.size, budget.authority) == (reading.limit, Authority::Decides)
        };
        let stated = self.limit.request_count();
        reading.identity != Identity::Unnamed
            || reading.limit == stated
            || reading.limit < stated && reading.source.is_some_and(Source::has_one_budget)
            || reading.reset().is_some_and(|time| time > shortest)
            || self.previous().is_some_and(was_shown)
    }

    /// For how long the reading may stop the connection. A lower count earns that time by
    /// exponential backoff: the time doubles with each call under that count. Without a known
    /// window, only refused probes lengthen it.
    pub(super) fn longest_stop(&self) -> Duration {
        let Self { limit, reading, call, .. } = *self;
        if reading.identity == Identity::Stated || reading.limit >= limit.request_count() {
            return Duration::MAX;
        }
        let alike = self.previous().filter(|previous| previous.size == reading.limit);
        if self.has_known_window() {
            let factor = 2_u32.saturating_pow(call.under_size.try_into().unwrap_or(1));
            return alike.map_or(FIRST_STOP, |budget| {
                budget.max_pause.max(FIRST_STOP).saturating_mul(factor)
            });
        }
        let Some(previous) = alike else { return FIRST_STOP_WHEN_USED_UP };
        let has_stayed_empty = self.is_refusal && reading.remaining == 0;
        let empty_for = call.granted_at.saturating_since(previous.read_at);
        let earned = if has_stayed_empty { empty_for * (WINDOW_STEP - 1) } else { Duration::ZERO };
        previous.max_pause.max(earned)
    }

    /// Whether the reading itself has no capacity, although our calls should have left some.
    fn ends_suddenly(&self, budget: &Budget) -> bool {
        let Self { limit, now, reading, call, .. } = *self;
        // A first reading with the stated size contradicts nothing: other programs have come first.
        if self.previous().is_none() && reading.limit == limit.request_count() {
            return false;
        }
        let leave = i64::try_from(budget.left_to_others(limit)).unwrap_or(i64::MAX);
        let by_count = i64::from(limit.request_count().get()) - call.used;
        let previous = self.previous().filter(|budget| now < budget.ends_at);
        let expected =
            previous.map_or(by_count, |budget| budget.capacity(now) + call.later) - call.overtaking;
        // Other programs are expected to spend `leave` between two readings.
        let remaining = i64::from(reading.remaining);
        remaining <= leave && expected > remaining + leave
    }
}
