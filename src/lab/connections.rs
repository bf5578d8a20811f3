//! The connections file of the emulator and the demo: each connection with its limits.
//!
//! ```toml
//! [[connection]]
//! platform = "jira"
//! connection = "PROJ-7"
//! path = "rest/api/3/issue/PROJ-7"
//! limits = [
//!     { requests = 20, window_seconds = 2 },
//!     { requests = 100, window_seconds = 30, algorithm = "token_bucket" },
//! ]
//! source = "developer.atlassian.com, Jira Cloud rate limiting"
//! ```
//!
//! Promises: the result has at least one connection. Each connection occurs once and has at least
//! one limit. Unknown keys are rejected.

use std::collections::BTreeSet;
use std::num::NonZeroU32;
use std::time::Duration;

use serde::Deserialize;

use crate::engine::model::algorithm::Algorithm;
use crate::settings::by_name;

/// The largest count of a limit. The emulator stores one timestamp for each request.
const LARGEST_COUNT: u32 = 1_000_000;

/// The longest window of a limit: 31 days.
const LONGEST_WINDOW: Duration = Duration::from_secs(31 * 24 * 60 * 60);

/// At most `requests` in any half-open rolling window, or as the algorithm counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Limit {
    pub(crate) requests: NonZeroU32,
    /// Longer than zero.
    pub(crate) window: Duration,
    pub(crate) algorithm: Algorithm,
}

/// One connection with all its limits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConnectionSpec {
    /// The first segment of a call's path.
    pub(crate) platform: String,
    /// The second segment of a call's path.
    pub(crate) connection: String,
    /// The rest of a call's path.
    pub(crate) path: String,
    /// At least one.
    pub(crate) limits: Vec<Limit>,
}

/// An error in a connections file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectionsError {
    #[error("the connections file is not valid")]
    Malformed {
        #[source]
        source: toml::de::Error,
    },
    #[error("the connections file has no connection: add a [[connection]] section")]
    Empty,
    #[error("{platform}/{connection}: a name must have 1 to 256 characters of A-Z a-z 0-9 . _ -")]
    Name { platform: String, connection: String },
    #[error("{platform}/{connection} is listed twice")]
    Twice { platform: String, connection: String },
    #[error("{platform}/{connection} has no limits: add at least one")]
    Unlimited { platform: String, connection: String },
    #[error(
        "{platform}/{connection}: {requests} requests in {window_seconds} s is out of range (1 to \
         {LARGEST_COUNT} requests, above 0 s, at most {LONGEST_WINDOW:?})"
    )]
    Range { platform: String, connection: String, requests: u32, window_seconds: f64 },
}

/// Parses a connections file.
///
/// # Errors
/// [`ConnectionsError`] for the first error in the file.
pub(crate) fn parse(text: &str) -> Result<Vec<ConnectionSpec>, ConnectionsError> {
    let file: File =
        toml::from_str(text).map_err(|source| ConnectionsError::Malformed { source })?;
    let mut seen = BTreeSet::new();
    let mut connections = Vec::with_capacity(file.connection.len());
    for entry in file.connection {
        let spec = entry.check()?;
        if !seen.insert((spec.platform.clone(), spec.connection.clone())) {
            return Err(ConnectionsError::Twice {
                platform: spec.platform,
                connection: spec.connection,
            });
        }
        connections.push(spec);
    }
    if connections.is_empty() {
        return Err(ConnectionsError::Empty);
    }
    Ok(connections)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    connection: Vec<Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    platform: String,
    connection: String,
    #[serde(default)]
    path: String,
    #[serde(default)]
    limits: Vec<LimitEntry>,
    /// The origin of the numbers. Only readers of the file use it.
    #[serde(default, rename = "source")]
    _source: Option<String>,
    /// How the numbers differ from the source. Only readers of the file use it.
    #[serde(default, rename = "scaled")]
    _scaled: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LimitEntry {
    requests: u32,
    window_seconds: f64,
    #[serde(default, with = "by_name")]
    algorithm: Algorithm,
}

impl Entry {
    fn check(self) -> Result<ConnectionSpec, ConnectionsError> {
        let Self { platform, connection, .. } = self;
        if !(is_name(&platform) && is_name(&connection)) {
            return Err(ConnectionsError::Name { platform, connection });
        }
        if self.limits.is_empty() {
            return Err(ConnectionsError::Unlimited { platform, connection });
        }
        let mut limits = Vec::with_capacity(self.limits.len());
        for written in self.limits {
            let Some(limit) = written.check() else {
                return Err(ConnectionsError::Range {
                    platform,
                    connection,
                    requests: written.requests,
                    window_seconds: written.window_seconds,
                });
            };
            limits.push(limit);
        }
        Ok(ConnectionSpec { platform, connection, path: self.path, limits })
    }
}

impl LimitEntry {
    fn check(&self) -> Option<Limit> {
        let requests =
            NonZeroU32::new(self.requests).filter(|count| count.get() <= LARGEST_COUNT)?;
        let window = Duration::try_from_secs_f64(self.window_seconds)
            .ok()
            .filter(|window| !window.is_zero() && *window <= LONGEST_WINDOW)?;
        Some(Limit { requests, window, algorithm: self.algorithm })
    }
}

fn is_name(text: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    // `.` and `..` are path steps, not names.
    (1..=256).contains(&text.len())
        && text.bytes().all(plain)
        && text.bytes().any(|byte| byte != b'.')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_of(text: &str) -> String {
        parse(text).expect_err("the text is invalid").to_string()
    }

    fn one(limits: &str) -> String {
        format!("[[connection]]\nplatform = \"p\"\nconnection = \"c\"\nlimits = [{limits}]\n")
    }

    #[test]
    fn a_connection_may_have_several_limits_with_fractional_windows() {
        let text =
            one("{ requests = 2, window_seconds = 0.25 }, { requests = 9, window_seconds = 3 }");
        let connections = parse(&text).expect("the text is valid");
        let limits = connections.first().map(|spec| spec.limits.clone());
        let limit = |requests, millis| Limit {
            requests: NonZeroU32::new(requests).expect("above zero"),
            window: Duration::from_millis(millis),
            algorithm: Algorithm::SlidingWindow,
        };
        assert_eq!(limits, Some(vec![limit(2, 250), limit(9, 3000)]));
    }

    #[test]
    fn the_default_algorithm_is_the_sliding_window() {
        let text = one("{ requests = 2, window_seconds = 1, algorithm = \"leaky_bucket\" }, \
             { requests = 9, window_seconds = 3 }");
        let connections = parse(&text).expect("the text is valid");
        let algorithms: Vec<_> =
            connections.iter().flat_map(|spec| &spec.limits).map(|limit| limit.algorithm).collect();
        assert_eq!(algorithms, [Algorithm::LeakyBucket, Algorithm::SlidingWindow]);
    }

    #[test]
    fn invalid_files_are_rejected_with_the_reason() {
        assert!(error_of("").contains("no connection"));
        assert!(error_of(&one("")).contains("no limits"));
        assert!(error_of(&one("{ requests = 0, window_seconds = 1 }")).contains("out of range"));
        assert!(error_of(&one("{ requests = 1, window_seconds = 0 }")).contains("out of range"));
        assert!(error_of(&one("{ requests = 1, window_seconds = -1 }")).contains("out of range"));
        assert!(error_of(&one("{ requests = 1, window = 1 }")).contains("not valid"));
        assert!(
            error_of(&one("{ requests = 1, window_seconds = 1, algorithm = \"fixed\" }"))
                .contains("not valid")
        );
        let good = one("{ requests = 1, window_seconds = 1 }");
        assert!(error_of(&format!("{good}{good}")).contains("twice"));
        assert!(error_of(&good.replace("\"c\"", "\"..\"")).contains("a name must have"));
    }
}
