//! Distinguishes calls that may have been delayed on their way from calls whose answers are always
//! slow.
//!
//! A caller sees only how long its call took. As in delay-based congestion control, the fastest
//! recent call is the baseline, and the excess over the baseline is taken for a delay. In the first
//! window after a break all calls may be cold, so their whole duration is excess.
//!
//! Each length of window has a history of its own, so that a limit has the same guard beside other
//! limits as alone. A call whose end is not seen counts as a steadily slow call: it has no excess
//! after the first window, and no effect on the baseline.

use std::cmp::Reverse;
use std::time::Duration;

use crate::accounting::limiter::{DefaultGuard, WindowExcess};
use crate::base::time::{LedgerTime, Nanos};
use crate::model::grant::{CallReport, Charge};

/// The most excess that counts after the first window. This covers the refresh of a token, and
/// keeps the cost of widely varying answers below a tenth of a limit per minute.
const LONGEST_STEADY_EXCESS: Duration = Duration::from_secs(5);

/// The baseline is the minimum over two periods of at least this length, so that a slow phase of a
/// few seconds does not become the baseline.
const SHORTEST_PERIOD: Duration = Duration::from_secs(10);

/// A period also lasts for this many delivery bounds. A wide bound shows a slow worker, whose
/// durations include its own lag, and whose backlog after a stall can fill several windows.
const BOUNDS_PER_PERIOD: u32 = 20;

/// A period also lasts for this many calls, and there is no baseline before. Under a small limit,
/// the few calls of some windows may all be delayed, or all come from a busy worker.
const FEWEST_CALLS: u8 = 16;

/// The most histories of one connection with its scopes. A window whose history was dropped begins
/// again as after a break.
const MAX_HISTORIES: usize = 16;

/// The recent durations of one connection's calls, for each window with a default guard.
#[derive(Debug, Default)]
pub(super) struct Histories {
    windows: Vec<Durations>,
    /// Whether the connection has made calls before it was loaded, and none since.
    is_continuing: bool,
}

impl Histories {
    /// Creates the histories of a connection that has made calls before it was loaded.
    pub(super) const fn continuing() -> Self {
        Self { windows: Vec::new(), is_continuing: true }
    }

    /// Notes a charge whose limits have these default guards.
    pub(super) fn charged(&mut self, charge: Charge, guards: impl Iterator<Item = DefaultGuard>) {
        let has_lost_baseline = std::mem::take(&mut self.is_continuing);
        for guard in guards {
            if let Some(known) = self.windows.iter_mut().find(|known| known.guard == guard) {
                known.charged(charge);
                continue;
            }
            if self.windows.len() == MAX_HISTORIES {
                self.windows.sort_by_key(|known| Reverse(known.latest_stamp));
                self.windows.pop();
            }
            self.windows.reserve_exact(1);
            let durations = Durations::starting(guard, charge.stamp);
            self.windows.push(Durations { has_lost_baseline, ..durations });
        }
    }

    /// Records the duration of a call that was charged at `stamp`.
    #[inline]
    pub(super) fn record(&mut self, stamp: LedgerTime, duration: Duration) {
        for durations in self.windows.iter_mut().filter(|known| known.latest_stamp >= stamp) {
            durations.record(duration);
        }
    }

    /// The excesses of a call that was charged at `stamp`, and is reported at `now`. `duration` is
    /// `None` if its caller does not see it end.
    #[inline]
    pub(super) fn excesses(
        &self,
        now: LedgerTime,
        stamp: LedgerTime,
        duration: Option<Duration>,
    ) -> impl Iterator<Item = WindowExcess> + Clone {
        self.windows.iter().filter(move |known| known.latest_stamp >= stamp).map(move |known| {
            let excess = match duration {
                // A call that has failed reports no real duration, but has run only until now.
                Some(duration) => known.excess(stamp, duration).min(now.saturating_since(stamp)),
                None if known.is_in_first_window(stamp) => known.guard.longest,
                None => Duration::ZERO,
            };
            WindowExcess { window: known.guard.window, excess }
        })
    }
}

/// The recent durations of calls, for one length of window.
#[derive(Debug)]
struct Durations {
    guard: DefaultGuard,
    /// The stamps of the first and the latest charge since the last break.
    first_stamp: LedgerTime,
    latest_stamp: LedgerTime,
    period_began_at: LedgerTime,
    fastest: Nanos,
    previous_fastest: Nanos,
    /// How many reported calls the period still needs.
    missing_calls: u8,
    has_baseline: bool,
    /// Whether the connection's earlier durations are lost, as with its previous owner. Its first
    /// period then has no baseline, because all calls so far may be delayed.
    has_lost_baseline: bool,
}

impl Durations {
    fn starting(guard: DefaultGuard, stamp: LedgerTime) -> Self {
        Self {
            guard,
            first_stamp: stamp,
            latest_stamp: stamp,
            period_began_at: stamp,
            fastest: CallReport::UNFINISHED.into(),
            previous_fastest: CallReport::UNFINISHED.into(),
            missing_calls: FEWEST_CALLS,
            has_baseline: false,
            has_lost_baseline: false,
        }
    }

    /// Notes a charge. A backlog has a charge at least every one and a half windows, so two
    /// windows without a charge are a break.
    fn charged(&mut self, Charge { stamp, delivery }: Charge) {
        let two_windows = self.guard.window.saturating_mul(2);
        if stamp > self.latest_stamp + two_windows {
            *self = Self::starting(self.guard, stamp);
        } else if self.missing_calls == 0
            && stamp > self.period_began_at + two_windows.max(SHORTEST_PERIOD)
            && stamp > self.period_began_at + delivery.saturating_mul(BOUNDS_PER_PERIOD)
        {
            self.missing_calls = FEWEST_CALLS;
            self.has_lost_baseline = false;
            self.previous_fastest = self.fastest;
            self.fastest = CallReport::UNFINISHED.into();
            self.period_began_at = stamp;
        }
        self.latest_stamp = stamp;
    }

    fn is_in_first_window(&self, stamp: LedgerTime) -> bool {
        stamp < self.first_stamp + self.guard.window
    }

    /// Only some callers wait longer for the end of a call, and equal calls must compare equal.
    #[inline]
    fn comparable(&self, duration: Duration) -> Duration {
        if duration < self.guard.longest { duration } else { CallReport::UNFINISHED }
    }

    #[inline]
    fn record(&mut self, duration: Duration) {
        self.fastest = self.fastest.min(self.comparable(duration).into());
        self.missing_calls = self.missing_calls.saturating_sub(1);
        self.has_baseline |= self.missing_calls == 0;
    }

    /// The excess of a call that was charged at `stamp`.
    #[inline]
    fn excess(&self, stamp: LedgerTime, duration: Duration) -> Duration {
        let duration = self.comparable(duration);
        if duration <= self.guard.steady {
            return Duration::ZERO;
        }
        if self.is_in_first_window(stamp) {
            return duration;
        }
        let fastest = self.fastest.min(self.previous_fastest).get();
        let is_known = self.has_baseline && !self.has_lost_baseline;
        let baseline = if is_known { fastest } else { Duration::ZERO };
        duration.saturating_sub(baseline).min(LONGEST_STEADY_EXCESS)
    }
}
