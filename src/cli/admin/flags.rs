//! Flags that several commands share, with their parsers.

use std::time::Duration;

use super::{CommandError, NodesArgs, ScopedKeyArgs};
use crate::engine::model::grant::RequestId;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::{Limits, RateLimit};
use crate::spelling::{self, duration as span};
use crate::wire::throttle::MAX_WAIT;
use turnstile_core::client::MAX_PAUSE;

/// The flags of a command about one connection or scope.
#[derive(Debug, clap::Args)]
pub(crate) struct ConnectionArgs {
    #[command(flatten)]
    pub(crate) key: ScopedKeyArgs,
    #[command(flatten)]
    pub(crate) nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

/// The flag for the limits of a connection.
#[derive(Debug, Clone, clap::Args)]
pub struct LimitsArgs {
    /// Limit as COUNT/WINDOW, such as 3/60s; repeat it to add more limits
    ///
    /// Optionally with what it counts and how, such as 90000/1m:tokens:token_bucket.
    /// Dimensions: units (default), tokens, input_tokens, output_tokens.
    /// Algorithms: sliding_window (default), token_bucket, leaky_bucket, gcra_virtual,
    /// gcra_continuous.
    /// Room for urgent requests: 5000/h:reserve=100:pace, with up_to_niceness=NUMBER.
    /// A quota by the hour, day or month: 10000/calendar-day:zone=Europe/Berlin.
    /// The count and the remainder that the platform reports: 400/60s:follow, or follow=SOURCE;
    /// leave=5% stays free for other programs, and up-to=COUNT caps the count.
    /// Calls in flight: 5:concurrent, or 5:concurrent:lease=60s.
    #[arg(
        long = "limit",
        value_name = "COUNT/WINDOW",
        value_parser = limit_list,
        required = true,
        allow_hyphen_values = true,
        verbatim_doc_comment
    )]
    limits: Vec<LimitList>,
}

impl LimitsArgs {
    /// The limits of all flags.
    ///
    /// # Errors
    /// [`CommandError::InvalidFlags`] if there are too many.
    pub fn limits(&self) -> Result<Limits, CommandError> {
        let limits = Limits::new(self.limits.concat());
        limits
            .map_err(|invalid| CommandError::InvalidFlags { reason: format!("--limit: {invalid}") })
    }
}

/// The limits of one flag. As a plain `Vec`, clap would take it for the values of all flags.
pub(crate) type LimitList = Box<[RateLimit]>;

pub(crate) fn limit_list(text: &str) -> Result<LimitList, String> {
    spelling::limits(text).map(Vec::into_boxed_slice)
}

pub(crate) fn platform(text: &str) -> Result<String, String> {
    ConnectionKey::new(text, "any").map(|_| text.to_owned()).map_err(|invalid| invalid.to_string())
}

pub(crate) fn request_id(text: &str) -> Result<String, String> {
    let id: Result<RequestId, InvalidInput> = text.parse();
    id.map(|_| text.to_owned()).map_err(|invalid| invalid.to_string())
}

/// Parses a timeout, which is longer than zero.
pub(crate) fn timeout(text: &str) -> Result<Duration, String> {
    let timeout = span(text)?;
    let is_valid = !timeout.is_zero() && timeout <= MAX_WAIT;
    if is_valid { Ok(timeout) } else { Err("it must be more than 0s, at most 30 days".to_owned()) }
}

/// Parses the longest accepted wait, which may be zero.
pub(crate) fn max_wait(text: &str) -> Result<Duration, String> {
    let wait = span(text)?;
    if wait <= MAX_WAIT { Ok(wait) } else { Err("it must be 0s to 30 days".to_owned()) }
}

/// Parses the length of a pause, which may be zero.
pub(crate) fn pause_duration(text: &str) -> Result<Duration, String> {
    let pause = span(text)?;
    if pause <= MAX_PAUSE { Ok(pause) } else { Err("it must be at most 7 days".to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_outside_their_range_are_rejected() {
        assert_eq!(timeout("0.5"), Ok(Duration::from_millis(500)));
        assert_eq!(timeout("0").unwrap_err(), "it must be more than 0s, at most 30 days");
        assert_eq!(timeout("721h").unwrap_err(), "it must be more than 0s, at most 30 days");
        assert_eq!(max_wait("0"), Ok(Duration::ZERO));
        assert_eq!(max_wait("721h").unwrap_err(), "it must be 0s to 30 days");
        assert_eq!(pause_duration("2m"), Ok(Duration::from_secs(120)));
        // A platform may return `Retry-After: 0`.
        assert_eq!(pause_duration("0"), Ok(Duration::ZERO));
        assert_eq!(pause_duration("169h").unwrap_err(), "it must be at most 7 days");
    }
}
