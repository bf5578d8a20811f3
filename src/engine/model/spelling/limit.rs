//! Limits such as `3/60s`, `90000/1m:tokens:token_bucket`, `50/m:headroom`,
//! `5000/h:reserve=100:pace`, `10000/calendar-day:zone=Europe/Berlin`, `5:concurrent:lease=60s` or
//! `400/60s:follow:leave=5%`.

use std::str::FromStr;
use std::time::Duration;

use super::{duration, switch};
use crate::base::redaction::Redacted;
use crate::model::algorithm::Algorithm;
use crate::model::calendar::{Period, TimeZone};
use crate::model::cost::Dimension;
use crate::model::follow::Follow;
use crate::model::headroom::Headroom;
use crate::model::invalid::InvalidInput;
use crate::model::rate::{Niceness, RateLimit};

const FORMS: &str = "it must be COUNT/WINDOW, such as 3/60s, 100/500ms or \
                     90000/1m:tokens:token_bucket, or COUNT/calendar-day, or COUNT:concurrent";

/// What [`reserve`] accepts.
pub const RESERVE_FORMS: &str = "a whole number, such as 100, or a part of the count, such as 10%";

const PERCENT_FORMS: &str = "a whole percentage, such as 5%";

/// Parses one limit, or several that commas separate.
///
/// # Errors
/// The invalid part, and the rule that it violates.
pub fn limits(text: &str) -> Result<Vec<RateLimit>, String> {
    let entries = || text.split(',').map(str::trim).filter(|entry| !entry.is_empty());
    let is_number = |entry: &str| entry.bytes().all(|byte| byte.is_ascii_digit());
    // The comma of `1,000/h` separates no limits.
    if let Some((start, rest)) =
        entries().zip(entries().skip(1)).find(|(entry, _)| is_number(entry))
    {
        return limit(&format!("{start},{rest}")).map(|limit| vec![limit]);
    }
    if entries().next().is_none() {
        return Err(FORMS.to_owned());
    }
    entries().map(limit).collect()
}

/// Parses the reserve of a limit of `count`. A percentage is rounded up, so that it is not 0.
pub fn reserve(text: &str, count: u32) -> Option<u32> {
    let Some(percent) = text.trim().strip_suffix('%').map(str::trim) else {
        return text.trim().replace('_', "").parse().ok();
    };
    let (whole, fraction) = percent.split_once('.').unwrap_or((percent, ""));
    let all = 10_u64.checked_pow(u32::try_from(fraction.len() + 2).ok()?)?;
    let part: u64 = format!("{whole}{fraction}").parse().ok()?;
    u32::try_from((u128::from(count) * u128::from(part)).div_ceil(all.into())).ok()
}

/// A bare number could also be meant as a count, unless it is 0.
fn percent(text: &str) -> Option<u32> {
    let text = text.trim();
    text.strip_suffix('%').or((text == "0").then_some(text))?.trim().parse().ok()
}

/// Parses `COUNT/WINDOW`, `COUNT/calendar-PERIOD` or `COUNT:concurrent`, followed by suffixes in
/// any order.
///
/// # Errors
/// The invalid part, and the rule that it violates.
pub fn limit(text: &str) -> Result<RateLimit, String> {
    let is_limit =
        |entry: &&str| ["/", " per ", ":concurrent"].iter().any(|mark| entry.contains(mark));
    let entries: Vec<&str> = text.split([',', ';']).map(str::trim).filter(is_limit).collect();
    if let [first, second, ..] = entries[..] {
        let [first, second] = [first, second].map(Redacted::new);
        return Err(format!(
            "it has several limits: give each by itself, {first:?} and {second:?}"
        ));
    }
    let mut parts = text.split(':').map(str::trim);
    let rate = parts.next().unwrap_or_default();
    let (count, window) = match rate.split_once('/').or_else(|| rate.split_once(" per ")) {
        Some((count, window)) => (count.trim(), Some(window.trim())),
        None if parts.clone().any(|part| part.eq_ignore_ascii_case("concurrent")) => (rate, None),
        None => return Err(FORMS.to_owned()),
    };
    let count = count.replace('_', "").parse().map_err(|_| {
        let remedy = window
            .and_then(|window| with_whole_count(count, window))
            .map_or_else(|| ", such as 10000".to_owned(), |rate| format!(": write {rate}"));
        format!(
            "the count is {:?}: it must be a whole number from 1 to {}{remedy}",
            Redacted::new(count),
            u32::MAX
        )
    })?;
    let window = window.map(parse_window).transpose()?;
    let mut found = Suffixes::default();
    parts.try_for_each(|suffix| found.add(suffix, count))?;
    if found.zone.is_some() && matches!(window, Some(Window::Rolling(_))) {
        let rule = "a rolling window has no time zone: write a quota such as COUNT/calendar-day, \
                    or leave the zone out";
        return Err(rule.to_owned());
    }
    if found.follows != Some(true) && found.follow != Follow::new() {
        return Err("leave and up-to are options of follow: add :follow, or drop them".to_owned());
    }
    found.limit(count, window).map_err(|invalid| invalid.to_string())
}

/// Reads a limit as the command line and the settings file have it.
///
/// ```
/// # use std::time::Duration;
/// # use turnstile_engine::model::rate::RateLimit;
/// assert_eq!("100/60s".parse(), RateLimit::new(100, Duration::from_secs(60)));
/// assert_eq!("5:concurrent".parse(), RateLimit::concurrent(5));
/// let error = "100/6x".parse::<RateLimit>().unwrap_err().to_string();
/// assert!(error.starts_with(r#"the limit "100/6x" is invalid: the window is "6x""#), "{error}");
/// ```
impl FromStr for RateLimit {
    type Err = InvalidInput;

    fn from_str(text: &str) -> Result<Self, InvalidInput> {
        limit(text).map_err(|rule| InvalidInput::UnreadableLimit { text: text.to_owned(), rule })
    }
}

/// The same rate in the shortest window that has a whole count, such as `1/2s` for `0.5/s`.
fn with_whole_count(count: &str, window: &str) -> Option<String> {
    let (whole, fraction) = count.split_once('.')?;
    // The dot of `1.000` may separate thousands.
    if fraction.len() == 3 && whole != "0" {
        return None;
    }
    let Ok(Window::Rolling(window)) = parse_window(window) else { return None };
    let scale =
        10_u32.checked_pow(fraction.len().try_into().ok()?).filter(|scale| *scale <= 10_000)?;
    let scaled = u64::from(format!("{whole}{fraction}").parse::<u32>().ok()?);
    let is_whole = |times: &u32| (scaled * u64::from(*times)).is_multiple_of(scale.into());
    let times = (1..=scale).find(is_whole).filter(|_| scaled > 0)?;
    let count = scaled * u64::from(times) / u64::from(scale);
    Some(format!("{count}/{}s", window.checked_mul(times)?.as_secs_f64()))
}

/// What follows the slash.
#[derive(Clone, Copy)]
enum Window {
    Rolling(Duration),
    Calendar(Period),
}

fn parse_window(text: &str) -> Result<Window, String> {
    let bad =
        |rule: &dyn std::fmt::Display| format!("the window is {:?}: {rule}", Redacted::new(text));
    if let Some(period) = text.to_ascii_lowercase().strip_prefix("calendar") {
        let period = period.trim_start_matches(['-', '_', ' ']).parse::<Period>();
        return period.map(Window::Calendar).map_err(|invalid| bad(&invalid));
    }
    match text.to_ascii_lowercase().as_str() {
        "month" => return Err(bad(&"months differ in length: write calendar-month, or 30d")),
        "concurrent" => return Err(bad(&"calls in flight have no window: write COUNT:concurrent")),
        _ => {}
    }
    // `100/s` is 100 per one second.
    let one = if text.starts_with(char::is_alphabetic) { "1" } else { "" };
    duration(&format!("{one}{text}")).map(Window::Rolling).map_err(|rule| bad(&rule))
}

/// What follows the window. Each may be given once.
#[derive(Default)]
struct Suffixes {
    dimension: Option<Dimension>,
    algorithm: Option<Algorithm>,
    has_headroom: Option<bool>,
    reserve: Option<u32>,
    up_to_niceness: Option<u32>,
    pace: Option<bool>,
    is_concurrent: bool,
    lease: Option<Duration>,
    zone: Option<TimeZone>,
    follows: Option<bool>,
    follow: Follow,
}

impl Suffixes {
    fn limit(self, count: u32, window: Option<Window>) -> Result<RateLimit, InvalidInput> {
        let mut limit = match window {
            Some(Window::Rolling(window)) => RateLimit::new(count, window)?,
            Some(Window::Calendar(period)) => {
                RateLimit::per(count, period, self.zone.unwrap_or(TimeZone::UTC))?
            }
            None => RateLimit::concurrent(count)?,
        };
        let misplaced = [
            ("the suffix concurrent", self.is_concurrent && !limit.is_concurrent()),
            ("a time zone", self.zone.is_some() && limit.calendar().is_none()),
            ("an algorithm", self.algorithm.is_some() && !limit.is_window()),
            ("a dimension", self.dimension.is_some() && limit.is_concurrent()),
        ];
        if let Some((option, _)) = misplaced.into_iter().find(|(_, is_misplaced)| *is_misplaced) {
            return Err(limit.has_no(option));
        }
        if let Some(lease) = self.lease {
            limit = limit.with_lease(lease)?;
        }
        if self.follows == Some(true) {
            limit = limit.following(self.follow)?;
        }
        let default = match self.has_headroom {
            Some(true) => limit.with_default_headroom().headroom(),
            Some(false) | None => Headroom::NONE,
        };
        let headroom = Headroom::new(
            self.reserve.unwrap_or(default.reserve),
            Niceness::new(self.up_to_niceness.unwrap_or_default()),
            self.pace.unwrap_or(default.pace),
        );
        let limit = limit.counting(self.dimension.unwrap_or_default());
        limit.with_algorithm(self.algorithm.unwrap_or_default()).with_headroom(headroom)
    }

    fn add(&mut self, suffix: &str, count: u32) -> Result<(), String> {
        let invalid = |rule: &str| {
            format!("the suffix is {:?}: its value must be {rule}", Redacted::new(suffix))
        };
        let number = |text: &str| {
            let number = text.trim().replace('_', "").parse();
            number.map_err(|_| invalid("a whole number, such as 100"))
        };
        let (name, value) = suffix.split_once('=').map_or((suffix, None), |(a, b)| (a, Some(b)));
        let is_repeated = match (name.trim().to_ascii_lowercase().replace('-', "_").as_str(), value)
        {
            ("reserve", Some(value)) => {
                let reserve = reserve(value, count).ok_or_else(|| invalid(RESERVE_FORMS))?;
                self.reserve.replace(reserve).is_some()
            }
            ("up_to_niceness" | "uptoniceness", Some(value)) => {
                self.up_to_niceness.replace(number(value)?).is_some()
            }
            ("concurrent", None) => std::mem::replace(&mut self.is_concurrent, true),
            ("lease", Some(value)) => {
                let lease = duration(value).map_err(|_| invalid("a duration, such as 30s"))?;
                self.lease.replace(lease).is_some()
            }
            ("zone" | "time_zone" | "timezone" | "tz", Some(value)) => {
                let zone = TimeZone::named(value).map_err(|unknown| unknown.to_string())?;
                self.zone.replace(zone).is_some()
            }
            ("follow", value) => {
                let is_on = value.map_or(Some(true), switch);
                if let (None, Some(name)) = (is_on, value) {
                    let source = name.parse().map_err(|error: InvalidInput| error.to_string())?;
                    self.follow.source = Some(source);
                }
                self.follows.replace(is_on.unwrap_or(true)).is_some()
            }
            ("leave", Some(value)) => {
                let percent = percent(value).ok_or_else(|| invalid(PERCENT_FORMS))?;
                self.follow.leave_percent.replace(percent).is_some()
            }
            ("up_to" | "upto", Some(value)) => self.follow.up_to.replace(number(value)?).is_some(),
            ("headroom", value) => {
                let is_on =
                    value.map_or(Some(true), switch).ok_or_else(|| invalid("true or false"))?;
                self.has_headroom.replace(is_on).is_some()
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
                 option once"
            ));
        }
        Ok(())
    }
}

fn unknown_suffix(suffix: &str) -> String {
    let suffix = Redacted::new(suffix);
    let dimensions = Dimension::ALL.map(Dimension::name).join(", ");
    let algorithms = Algorithm::ALL.map(Algorithm::name).join(", ");
    format!(
        "unknown suffix {suffix:?}: it must be a dimension ({dimensions}) or an algorithm \
         ({algorithms}), or reserve=COUNT, up_to_niceness=NUMBER or pace, or lease=DURATION or \
         zone=NAME, or follow, follow=SOURCE, leave=PERCENT% or up-to=COUNT, or headroom"
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Algorithm, Dimension, Follow, Headroom, Niceness, RateLimit, limit as parse};
    use crate::model::follow::Source;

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
    fn commas_separate_limits_but_no_thousands() {
        assert_eq!(super::limits("1/s, 9/m,"), Ok(vec![limit(1, 1_000), limit(9, 60_000)]));
        assert!(super::limits("1/s, 1,000/h").unwrap_err().starts_with("the count is \"1,000\""));
        for text in ["", ",", "5/1,5s", "5000/h:reserve=1,000"] {
            assert!(super::limits(text).is_err(), "{text}");
        }
    }

    #[test]
    fn suffixes_set_the_headroom() {
        let for_two = Headroom::reserving(1_000).up_to_niceness(Niceness::new(2));
        for (text, headroom) in [
            ("5000/h:reserve=100", Headroom::reserving(100)),
            ("5000/h:reserve=10%", Headroom::reserving(500)),
            ("5000/h:reserve=2.5 %", Headroom::reserving(125)),
            ("5000/h:reserve=0.001%", Headroom::reserving(1)),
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
    fn the_word_headroom_stands_for_a_tenth_and_a_pace() {
        for (word, spelled_out) in [
            ("50/m:headroom", "50/m:reserve=5:pace"),
            ("59/m: Headroom = yes", "59/m:reserve=5:pace"),
            ("9/m:headroom", "9/m:reserve=1:pace"),
            ("2/m:headroom", "2/m:reserve=1:pace"),
            ("1/m:headroom", "1/m:pace"),
            ("4294967295/m:headroom", "4294967295/m:reserve=429496729:pace"),
            ("20:concurrent:headroom", "20:concurrent:reserve=2"),
            ("1:concurrent:headroom", "1:concurrent"),
            ("50/m:headroom=false", "50/m"),
            ("50/m:up-to-niceness=2:headroom", "50/m:reserve=5:pace:up-to-niceness=2"),
            ("50/m:headroom:reserve=20:pace=no", "50/m:reserve=20"),
        ] {
            assert_eq!(parse(word), Ok(parse(spelled_out).unwrap()), "{word}");
        }
    }

    #[test]
    fn suffixes_let_a_limit_follow_its_platform() {
        let any = Follow::new();
        let hourly = limit(5_000, 3_600_000);
        for (text, follow) in [
            ("5000/h:follow", any),
            ("5000/h:follow=yes:leave=0", any.leaving_percent(0)),
            ("5000/h:up-to=15_000:leave = 5 %: Follow", any.leaving_percent(5).up_to(15_000)),
            ("5000/h:follow=HubSpot_Daily", any.reading(Source::HubspotDaily)),
        ] {
            assert_eq!(parse(text), Ok(hourly.following(follow).unwrap()), "{text}");
        }
        assert_eq!(parse("5000/h:follow=false"), Ok(hourly));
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
            ("1/month", "the window is \"month\": months differ in length"),
            ("1.5/60s", "the count is \"1.5\""),
            (
                "0.5/s",
                "the count is \"0.5\": it must be a whole number from 1 to 4294967295: write 1/2s",
            ),
            (
                "2.5/m",
                "the count is \"2.5\": it must be a whole number from 1 to 4294967295: write 5/120s",
            ),
            (
                "1.000/h",
                "the count is \"1.000\": it must be a whole number from 1 to 4294967295, such",
            ),
            (
                "10/second;1000/hour",
                "it has several limits: give each by itself, \"10/second\" and \"1000/hour\"",
            ),
            ("10/s;5:concurrent", "it has several limits"),
            ("4294967296/60s", "the count is \"4294967296\""),
            ("0/60s", "request count is 0: must be at least 1"),
            ("3/", "the window is \"\": it must be a number of seconds"),
            ("3/-1s", "the window is \"-1s\": it must be a number of seconds"),
            ("3/60x", "the window is \"60x\": it must be a number of seconds"),
            ("3/60s/2", "the window is \"60s/2\""),
            ("3/0s", "window is 0ns: must be 1ms to 366 days"),
            ("3/367d", "window is 31708800s: must be 1ms to 366 days"),
            ("3/60s:reserve=3", "reserve is 3: must be less than the request count of 3"),
            ("3/60s:reserve=x%", "the suffix is \"reserve=x%\": its value must be a whole number"),
            ("3/60s:reserve=100%", "reserve is 3: must be less than the request count of 3"),
            ("1/s, 9/m", "it has several limits: give each by itself"),
            ("3/60s:reserve=-1", "the suffix is \"reserve=-1\""),
            ("3/60s:pace=often", "the suffix is \"pace=often\": its value must be true or false"),
            ("3/60s:pace:pace", "extra suffix \"pace\""),
            ("3/60s:leave=5%", "leave and up-to are options of follow: add :follow"),
            ("3/60s:follow:leave=5", "the suffix is \"leave=5\": its value must be a whole perc"),
            ("3/60s:follow:leave=100%", "the part to leave is 100 %: must be 0 to 99 %"),
            ("3/60s:follow:up-to=2", "up-to is 2: must be at least the request count of 3"),
            ("3/60s:follow=github", "source is \"github\": must be one of openai, anthropic"),
            ("3:concurrent:follow", "follow is set: a limit on concurrent calls has none"),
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
