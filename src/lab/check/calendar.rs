//! The periods of calendar quotas, by the clock of a history.
//!
//! The boundaries are computed apart from those of the nodes, so that a wrong one is found.

use std::time::Duration;

use jiff::Timestamp;

use crate::engine::model::calendar::{Cycle, Period};

/// Relates the monotonic clock of a history to the wall clock.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct WallClock {
    pub(super) at: Duration,
    /// The time since the Unix epoch at that moment.
    pub(super) unix: Duration,
}

impl WallClock {
    /// When the period ends that contains a moment. `Duration::MAX` beyond the calendar.
    pub(super) fn end_of_period(self, cycle: Cycle, at: Duration) -> Duration {
        let unix = self.unix.saturating_add(at).saturating_sub(self.at);
        let end = next_boundary(cycle, unix);
        end.map_or(Duration::MAX, |end| end.saturating_add(self.at).saturating_sub(self.unix))
    }
}

fn next_boundary((period, zone): Cycle, unix: Duration) -> Option<Duration> {
    let local = |second| Timestamp::from_second(second).ok()?.in_tz(zone.name()).ok();
    let second = i64::try_from(unix.as_secs()).ok()?;
    let now = local(second)?;
    let end = if period == Period::Hour {
        // Every zone differs from UTC by whole quarters of an hour.
        let mut quarters = (1..=8).map(|quarter| (second / 900 + quarter) * 900);
        quarters.find(|at| local(*at).is_some_and(|at| at.minute() == 0))?
    } else {
        let last_day = if period == Period::Day { now.date() } else { now.date().last_of_month() };
        let next = last_day.tomorrow().ok()?.to_zoned_datetime(now.time_zone().clone()).ok()?;
        next.timestamp().as_second()
    };
    Some(Duration::from_secs(end.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::model::calendar::TimeZone;

    /// 2027-03-28 00:00 in Berlin, where summer time begins that night.
    const SPRING: u64 = 1_806_188_400;

    #[test]
    fn a_period_ends_by_the_rules_of_its_zone() {
        let clock = WallClock { at: Duration::from_secs(60), unix: Duration::from_secs(SPRING) };
        let minutes = |period, zone| {
            let end = clock.end_of_period((period, TimeZone::named(zone).unwrap()), clock.at);
            (end - clock.at).as_secs() / 60
        };
        assert_eq!(minutes(Period::Hour, "UTC"), 60);
        assert_eq!(minutes(Period::Hour, "Asia/Kathmandu"), 15);
        assert_eq!(minutes(Period::Day, "UTC"), 60);
        assert_eq!(minutes(Period::Day, "Europe/Berlin"), 23 * 60);
        assert_eq!(minutes(Period::Month, "Europe/Berlin"), (4 * 24 - 1) * 60);
    }
}
