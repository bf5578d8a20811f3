//! Times and lists in the responses of platforms, in all the ways in which they are written.

use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::{DateTime, datetime};

use crate::spelling;

/// No platform asks for a delay of 31 years, so from here on a number is a Unix time in seconds.
const FIRST_UNIX_SECOND: f64 = 1e9;
const FIRST_UNIX_MILLISECOND: f64 = 1e12;

/// The longest text of a time that is read, in characters.
const MAX_TEXT: usize = 64;

/// The three forms of a date that a recipient must accept (RFC 9110, 5.6.7).
const HTTP_DATES: [&str; 3] =
    ["%a, %d %b %Y %H:%M:%S GMT", "%A, %d-%b-%y %H:%M:%S GMT", "%a %b %e %H:%M:%S %Y"];

const UNIX_EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);

#[derive(Debug, Clone, Copy)]
pub(crate) enum Time {
    Delay(Duration),
    /// The time since the Unix epoch.
    Moment(Duration),
}

impl Time {
    /// How far away it is. `None` if it has passed.
    pub(crate) fn after(self, now: Duration) -> Option<Duration> {
        let delay = match self {
            Self::Delay(delay) => delay,
            Self::Moment(moment) => moment.saturating_sub(now),
        };
        Some(delay).filter(|delay| !delay.is_zero())
    }

    /// The end of the second that it names: a platform may have cut off the fraction.
    pub(crate) fn rounded_up(self) -> Self {
        match self {
            Self::Moment(moment) if moment.subsec_nanos() == 0 => {
                Self::Moment(moment.saturating_add(Duration::from_secs(1)))
            }
            Self::Moment(_) | Self::Delay(_) => self,
        }
    }
}

/// The limits in a `RateLimit` field: `"hour";r=0;t=50, "day";r=9;t=900`, or in earlier drafts of
/// the standard only one, `limit=10, remaining=0, reset=50`.
pub(crate) fn policies(field: &str) -> impl Iterator<Item = &str> {
    let is_list = field.contains(';');
    field.split(move |letter| is_list && letter == ',')
}

pub(crate) fn parameter<'a>(policy: &'a str, names: [&str; 2]) -> Option<&'a str> {
    let mut parameters = policy.split([';', ',']).filter_map(|part| part.trim().split_once('='));
    parameters.find(|(name, _)| names.contains(name)).map(|(_, value)| value)
}

/// Parses the time with which `text` begins. A number without a unit has `unit` seconds.
pub(crate) fn parse(text: &str, unit: f64) -> Option<Time> {
    if let Some(moment) = http_date(text) {
        return Some(Time::Moment(moment));
    }
    let belongs = |letter: &char| letter.is_ascii_alphanumeric() || ".:+- ".contains(*letter);
    let start: String =
        text.trim_start_matches('"').chars().take(MAX_TEXT).take_while(belongs).collect();
    let mut words = start.split_whitespace().map(|word| word.trim_end_matches('.'));
    let first = words.next()?;
    let second = words.next();
    let with_unit = |text: &str| spelling::duration(text).ok().map(Time::Delay);
    let Ok(number) = first.parse::<f64>() else {
        return iso_date(first).map(Time::Moment).or_else(|| with_unit(first));
    };
    second.and_then(|word| with_unit(&format!("{first} {word}"))).or_else(|| bare(number, unit))
}

fn bare(number: f64, unit: f64) -> Option<Time> {
    let seconds = |seconds| Duration::try_from_secs_f64(seconds).ok();
    if number >= FIRST_UNIX_MILLISECOND {
        seconds(number / 1000.0).map(Time::Moment)
    } else if number >= FIRST_UNIX_SECOND {
        seconds(number).map(Time::Moment)
    } else {
        seconds(number * unit).map(Time::Delay)
    }
}

pub(crate) fn http_date(text: &str) -> Option<Duration> {
    let date = HTTP_DATES.iter().find_map(|form| DateTime::strptime(form, text.trim()).ok())?;
    date.duration_since(UNIX_EPOCH).try_into().ok()
}

/// The seconds are optional, because Atlassian leaves them out.
fn iso_date(text: &str) -> Option<Duration> {
    let millis = text.parse::<Timestamp>().ok()?.as_millisecond();
    u64::try_from(millis).ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_is_read_in_each_form_that_platforms_send() {
        let moment = |text| parse(text, 1.0)?.after(Duration::ZERO);
        for text in [
            "Sun, 06 Nov 1994 08:49:00 GMT",
            " Sunday, 06-Nov-94 08:49:00 GMT ",
            "Sun Nov  6 08:49:00 1994",
            "1994-11-06T08:49Z",
            "1994-11-06t08:49:00.000z",
            "1994-11-06T09:49:00+01:00",
        ] {
            assert_eq!(moment(text), Some(Duration::from_secs(784_111_740)), "{text}");
        }
        assert!(moment("Fri, 31 Dec 9999 23:59:59 GMT").is_some());
        for text in ["Sun, 99 Nov 1994 08:49:00 GMT", "1994-11-06T08:49:00", "9999-99-99T00:00Z"] {
            assert_eq!(moment(text), None, "{text}");
        }
    }
}
