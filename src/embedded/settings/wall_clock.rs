//! The wall clock, for the dates that people write and read. No slot depends on it.

use std::time::{Duration, SystemTime};

use jiff::civil::{DateTime, datetime};
use jiff::fmt::temporal::Pieces;

/// Dates are civil ones, because a `Timestamp` cannot hold the last day of 9999. People write that
/// day for a pause without an end.
const UNIX_EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);

/// The time since 1970.
#[expect(clippy::disallowed_methods, reason = "operators declare the end of a pause as a date")]
pub fn now() -> Duration {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

/// Parses a date with a time and an offset (RFC 3339) as the time since 1970. The seconds may be
/// left out, as in TOML.
pub fn parse(text: &str) -> Option<Duration> {
    let pieces = Pieces::parse(text.trim()).ok()?;
    let local = pieces.date().to_datetime(pieces.time()?).duration_since(UNIX_EPOCH);
    let offset = pieces.to_numeric_offset()?.duration_since(jiff::tz::Offset::UTC);
    Some((local - offset).try_into().unwrap_or_default())
}

/// Formats a time since 1970 like `2030-01-31T06:00:00Z`.
pub fn format(time: Duration) -> String {
    format!("{:.0}Z", UNIX_EPOCH.saturating_add(time))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_needs_a_time_and_an_offset() {
        for (text, expected) in [
            ("2030-01-31T06:00:00Z", "2030-01-31T06:00:00Z"),
            (" 2030-01-31 07:00+01:00", "2030-01-31T06:00:00Z"),
            ("2030-01-31t06:00:00.75z", "2030-01-31T06:00:00Z"),
            ("9999-12-31T23:59:59Z", "9999-12-31T23:59:59Z"),
            ("1960-01-01T00:00:00Z", "1970-01-01T00:00:00Z"),
        ] {
            assert_eq!(parse(text).map(format).as_deref(), Some(expected), "{text}");
        }
        for text in ["2030-01-31", "2030-01-31T06:00:00", "2030-02-31T06:00:00Z", "tomorrow"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
