//! Durations as clients of the batching proxy write them: seconds, `0:01:00`, `PT1M` or `1m 30s`.

use std::time::Duration;

use jiff::SpanRelativeTo;
use serde::{Deserialize, Deserializer, de};
use serde_json::Value;

use crate::spelling::{Redacted, duration};

/// The longest duration.
const MAX: Duration = Duration::from_hours(366 * 24);

/// A positive duration of at most 366 days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Span(pub Duration);

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let rule = "must be a positive duration of at most 366 days, such as 60, \"0:01:00\", \
                    \"PT1M\" or \"1m 30s\"";
        // Its error is passed on, because it names the field if that is missing.
        match Value::deserialize(deserializer)? {
            Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => {
                Err(de::Error::custom(rule))
            }
            Value::Number(number) => {
                let span = number.as_f64().and_then(seconds_to_span);
                span.ok_or_else(|| de::Error::custom(format!("is {number}: {rule}")))
            }
            Value::String(text) => {
                let shown = Redacted::new(&text);
                parse(&text).ok_or_else(|| de::Error::custom(format!("is {shown:?}: {rule}")))
            }
        }
    }
}

fn seconds_to_span(seconds: f64) -> Option<Span> {
    within_bounds(Duration::try_from_secs_f64(seconds).ok()?)
}

fn within_bounds(span: Duration) -> Option<Span> {
    (!span.is_zero() && span <= MAX).then_some(Span(span))
}

/// Parses a duration as all other settings spell it, by ISO 8601, or as a clock shows it.
fn parse(text: &str) -> Option<Span> {
    within_bounds(duration(text).ok().or_else(|| iso_or_clock(text))?)
}

fn iso_or_clock(text: &str) -> Option<Duration> {
    let seconds = match text.matches(':').count() {
        // The library has further spellings, in which `1,000s` would be one second.
        0 if !text.starts_with('P') => return None,
        // Two numbers with a colon are hours and minutes. The library needs the seconds, too.
        1 => ":00",
        _ => "",
    };
    let span: jiff::Span = format!("{text}{seconds}").parse().ok()?;
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(json: &str) -> Option<f64> {
        serde_json::from_str::<Span>(json).ok().map(|Span(span)| span.as_secs_f64())
    }

    #[test]
    fn durations_have_many_forms() {
        for (json, expected) in [
            ("60", 60.0),
            ("1.5", 1.5),
            ("1e3", 1000.0),
            (r#""60""#, 60.0),
            (r#""1.5""#, 1.5),
            (r#""0:01""#, 60.0),
            (r#""0:01:00""#, 60.0),
            (r#""0:90""#, 5400.0),
            (r#""1:02:03""#, 3723.0),
            (r#""1 day, 0:01:00""#, 86_460.0),
            (r#""2 days, 0:00:00.25""#, 172_800.25),
            (r#""PT1H30M""#, 5400.0),
            (r#""PT0.5S""#, 0.5),
            (r#""P1D""#, 86_400.0),
            (r#""P1DT2H""#, 93_600.0),
            (r#""P1W""#, 604_800.0),
            (r#""1m 30s""#, 90.0),
            (r#""1m30s""#, 90.0),
            (r#""1d""#, 86_400.0),
            (r#""1 day""#, 86_400.0),
            (r#""500ms""#, 0.5),
        ] {
            assert_eq!(seconds(json), Some(expected), "{json}");
        }
    }

    #[test]
    fn other_durations_are_refused() {
        let texts = [
            "",
            " ",
            "0",
            "-1",
            "+1",
            "NaN",
            "inf",
            "1e3",
            "1,000s",
            "1:2:3:4",
            "1.5:00",
            "-PT1M",
            "PT",
            "P",
            "pt1m",
            "P1M",
            "P1Y",
            "P1DT",
            "PT1S1M",
            "1s 1m",
            "1s1s",
            "1 fortnight",
            "0.0000000001",
            "367d",
            "P367D",
            "one",
            "1..5",
            "99999999999999999999",
        ];
        for text in texts {
            assert_eq!(parse(text), None, "{text:?}");
        }
        for json in ["0", "-1", "1e-10", "31622401", "null", "true", "[60]", "1e999"] {
            assert_eq!(seconds(json), None, "{json}");
        }
    }
}
