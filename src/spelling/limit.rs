//! Limits such as `3/60s`, `100/min`, `90000/1m:tokens:token_bucket` or `5000/h:reserve=100:pace`.

use super::{duration, switch};
use crate::engine::algorithm::Algorithm;
use crate::engine::cost::Dimension;
use crate::engine::headroom::Headroom;
use crate::engine::rate::{Niceness, RateLimit};

/// Parses `COUNT/WINDOW`, followed by a dimension, an algorithm and headroom in any order. All are
/// optional.
///
/// # Errors
/// The invalid part, and the rule that it violates.
pub(crate) fn limit(text: &str) -> Result<RateLimit, String> {
    let (rate, suffixes) =
        text.split_once(':').map_or((text, None), |(rate, suffixes)| (rate, Some(suffixes)));
    let (count, window) = rate.split_once('/').or_else(|| rate.split_once(" per ")).ok_or(
        "it must be COUNT/WINDOW, such as 3/60s, 100/500ms or 90000/1m:tokens:token_bucket",
    )?;
    let (count, window) = (count.trim(), window.trim());
    let count = count.replace('_', "").parse().map_err(|_| {
        format!(
            "the count is {count:?}: it must be a whole number from 1 to {}, such as 10000",
            u32::MAX
        )
    })?;
    // `100/s` is 100 per one second.
    let one = if window.starts_with(char::is_alphabetic) { "1" } else { "" };
    let window = duration(&format!("{one}{window}"))
        .map_err(|rule| format!("the window is {window:?}: {rule}"))?;
    let limit = RateLimit::new(count, window).map_err(|invalid| invalid.to_string())?;
    let mut found = Suffixes::default();
    for suffix in suffixes.into_iter().flat_map(|suffixes| suffixes.split(':')) {
        found.add(suffix.trim())?;
    }
    let headroom = Headroom {
        reserve: found.reserve.unwrap_or_default(),
        up_to_niceness: Niceness::new(found.up_to_niceness.unwrap_or_default()),
        pace: found.pace.unwrap_or_default(),
    };
    let limit = limit.counting(found.dimension.unwrap_or_default());
    let limit = limit.with_algorithm(found.algorithm.unwrap_or_default());
    limit.with_headroom(headroom).map_err(|invalid| invalid.to_string())
}

/// What follows the window. Each may be given once.
#[derive(Default)]
struct Suffixes {
    dimension: Option<Dimension>,
    algorithm: Option<Algorithm>,
    reserve: Option<u32>,
    up_to_niceness: Option<u32>,
    pace: Option<bool>,
}

impl Suffixes {
    fn add(&mut self, suffix: &str) -> Result<(), String> {
        let invalid = |rule: &str| format!("the suffix is {suffix:?}: its value must be {rule}");
        let number = |text: &str| {
            let number = text.trim().replace('_', "").parse();
            number.map_err(|_| invalid("a whole number, such as 100"))
        };
        let (name, value) = suffix.split_once('=').map_or((suffix, None), |(a, b)| (a, Some(b)));
        let is_repeated = match (name.trim().to_ascii_lowercase().replace('-', "_").as_str(), value)
        {
            ("reserve", Some(value)) => self.reserve.replace(number(value)?).is_some(),
            ("up_to_niceness" | "uptoniceness", Some(value)) => {
                self.up_to_niceness.replace(number(value)?).is_some()
            }
            ("pace", value) => {
                let is_on =
                    value.map_or(Some(true), switch).ok_or_else(|| invalid("true or false"))?;
                self.pace.replace(is_on).is_some()
            }
            (name, None) => match (Dimension::from_name(name), name.parse::<Algorithm>()) {
                (Some(named), _) => self.dimension.replace(named).is_some(),
                (None, Ok(named)) => self.algorithm.replace(named).is_some(),
                (None, Err(_)) => return Err(unknown_suffix(suffix)),
            },
            (_, Some(_)) => return Err(unknown_suffix(suffix)),
        };
        if is_repeated {
            return Err(format!(
                "extra suffix {suffix:?}: a limit has one dimension and one algorithm, and each \
                 part of its headroom once"
            ));
        }
        Ok(())
    }
}

fn unknown_suffix(suffix: &str) -> String {
    let dimensions = Dimension::ALL.map(Dimension::name).join(", ");
    let algorithms = Algorithm::ALL.map(Algorithm::name).join(", ");
    format!(
        "unknown suffix {suffix:?}: it must be a dimension ({dimensions}) or an algorithm \
         ({algorithms}), or reserve=COUNT, up_to_niceness=NUMBER or pace"
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Algorithm, Dimension, Headroom, Niceness, RateLimit, limit as parse};

    fn limit(count: u32, millis: u64) -> RateLimit {
        RateLimit::new(count, Duration::from_millis(millis)).unwrap()
    }

    #[test]
    fn a_limit_is_a_count_per_window_with_optional_suffixes() {
        for (text, expected) in [
            ("3/60s", limit(3, 60_000)),
            ("3/60", limit(3, 60_000)),
            ("100/500ms", limit(100, 500)),
            ("1/0.25", limit(1, 250)),
            ("100/s", limit(100, 1_000)),
            (" 1_000 / Min ", limit(1_000, 60_000)),
            ("5 per 1h30m", limit(5, 5_400_000)),
            ("9/m: Input-Tokens", limit(9, 60_000).counting(Dimension::InputTokens)),
            ("4294967295/168h", limit(u32::MAX, 604_800_000)),
            ("9/1m:units:sliding_window", limit(9, 60_000)),
            ("9/1m:tokens", limit(9, 60_000).counting(Dimension::Tokens)),
            ("9/1m:input_tokens", limit(9, 60_000).counting(Dimension::InputTokens)),
            (
                "9/1m:output_tokens:gcra_virtual",
                limit(9, 60_000)
                    .counting(Dimension::OutputTokens)
                    .with_algorithm(Algorithm::GcraVirtual),
            ),
            (
                "9/1m:token_bucket:tokens",
                limit(9, 60_000).counting(Dimension::Tokens).with_algorithm(Algorithm::TokenBucket),
            ),
        ] {
            assert_eq!(parse(text), Ok(expected), "{text}");
        }
    }

    #[test]
    fn suffixes_set_the_headroom() {
        let for_two = Headroom::reserving(1_000).up_to_niceness(Niceness::new(2));
        for (text, headroom) in [
            ("5000/h:reserve=100", Headroom::reserving(100)),
            ("5000/h:pace", Headroom::NONE.paced()),
            ("5000/h:pace=yes", Headroom::NONE.paced()),
            ("5000/h:reserve=100:pace=false", Headroom::reserving(100)),
            ("5000/h: Pace : up-to-niceness = 2 :reserve=1_000", for_two.paced()),
            ("5000/h:reserve=1000:upToNiceness=2", for_two),
        ] {
            assert_eq!(parse(text), Ok(limit(5_000, 3_600_000).with_headroom(headroom).unwrap()));
        }
    }

    #[test]
    fn invalid_limits_are_rejected_with_the_rule() {
        for (text, expected) in [
            ("", "it must be COUNT/WINDOW, such as 3/60s"),
            ("3", "it must be COUNT/WINDOW"),
            ("3:tokens", "it must be COUNT/WINDOW"),
            ("/60s", "the count is \"\": it must be a whole number from 1 to 4294967295"),
            ("-1/60s", "the count is \"-1\": it must be a whole number"),
            ("1,000/h", "the count is \"1,000\""),
            ("1/month", "the window is \"month\": it must be"),
            ("1.5/60s", "the count is \"1.5\""),
            ("4294967296/60s", "the count is \"4294967296\""),
            ("0/60s", "request count is 0: must be at least 1"),
            ("3/", "the window is \"\": it must be a number of seconds"),
            ("3/-1s", "the window is \"-1s\": it must be a number of seconds"),
            ("3/60x", "the window is \"60x\": it must be a number of seconds"),
            ("3/60s/2", "the window is \"60s/2\""),
            ("3/0s", "window is 0ns: must be 1ms to 7 days"),
            ("3/169h", "window is 608400s: must be 1ms to 7 days"),
            ("3/60s:reserve=3", "reserve is 3: must be less than the request count of 3"),
            ("3/60s:reserve=2%", "the suffix is \"reserve=2%\": its value must be a whole number"),
            ("3/60s:reserve=-1", "the suffix is \"reserve=-1\""),
            ("3/60s:pace=often", "the suffix is \"pace=often\": its value must be true or false"),
            ("3/60s:pace:pace", "extra suffix \"pace\""),
            ("3/60s:", "unknown suffix \"\""),
            (
                "3/60s:token",
                "unknown suffix \"token\": it must be a dimension (units, tokens, input_tokens, \
                 output_tokens)",
            ),
            (
                "3/60s:tokens:tokens",
                "extra suffix \"tokens\": a limit has one dimension and one algorithm",
            ),
            ("3/60s:leaky_bucket:gcra_virtual", "extra suffix \"gcra_virtual\""),
        ] {
            let rule = parse(text).unwrap_err();
            assert!(rule.starts_with(expected), "{text}: {rule}");
        }
    }

    #[test]
    fn every_dimension_is_parsed_by_its_name() {
        for dimension in Dimension::ALL {
            assert_eq!(
                parse(&format!("3/60s:{}", dimension.name())),
                Ok(limit(3, 60_000).counting(dimension))
            );
        }
    }
}
