//! Limits such as `3/60s`, `100/min` or `90000/1m:tokens:token_bucket`.

use super::duration;
use crate::engine::algorithm::Algorithm;
use crate::engine::cost::Dimension;
use crate::engine::rate::RateLimit;

/// Parses `COUNT/WINDOW`, followed by a dimension and an algorithm in any order. Both are optional.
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
    let (dimension, algorithm) = parse_suffixes(suffixes)?;
    Ok(limit.counting(dimension.unwrap_or_default()).with_algorithm(algorithm.unwrap_or_default()))
}

fn parse_suffixes(
    suffixes: Option<&str>,
) -> Result<(Option<Dimension>, Option<Algorithm>), String> {
    let (mut dimension, mut algorithm) = (None, None);
    for suffix in suffixes.into_iter().flat_map(|suffixes| suffixes.split(':')) {
        let suffix = &*suffix.trim().to_ascii_lowercase().replace('-', "_");
        let duplicate =
            || format!("extra suffix {suffix:?}: a limit has one dimension and one algorithm");
        if let Some(named) = Dimension::from_name(suffix) {
            if dimension.replace(named).is_some() {
                return Err(duplicate());
            }
        } else if let Ok(named) = suffix.parse::<Algorithm>() {
            if algorithm.replace(named).is_some() {
                return Err(duplicate());
            }
        } else {
            return Err(unknown_suffix(suffix));
        }
    }
    Ok((dimension, algorithm))
}

fn unknown_suffix(suffix: &str) -> String {
    let dimensions = Dimension::ALL.map(Dimension::name).join(", ");
    let algorithms = Algorithm::ALL.map(Algorithm::name).join(", ");
    format!(
        "unknown suffix {suffix:?}: it must be a dimension ({dimensions}) or an algorithm \
         ({algorithms})"
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Algorithm, Dimension, RateLimit, limit as parse};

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
