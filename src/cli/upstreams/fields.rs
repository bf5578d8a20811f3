//! The fields of an upstream: as flags, as a table of the settings file, and in presets.
//!
//! The rules for their values are checked with the message: see `src/gateway/definition.rs`.

use std::time::Duration;

use serde::{Deserialize, Deserializer, de};
use serde_json::Value;

use super::batching::BatchingFields;
use crate::cli::admin::parse_limit;
use crate::cli::by_name;
use crate::cli::settings::parse_file_limit;
use crate::engine::algorithm::Algorithm;
use crate::engine::cost::Dimension;
use crate::engine::headroom::Headroom;
use crate::engine::rate::{Niceness, RateLimit};
use crate::gateway::TokenAccounting;
use crate::spelling::{duration as span, list, size};
use crate::wire::fields::{to_duration, to_limits};
use crate::wire::v1;

/// The fields that are set. The aliases are the names of the API.
#[derive(Debug, Clone, Default, PartialEq, clap::Args, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct UpstreamFields {
    /// URL of the platform: scheme, host, port and path [required without --preset]
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Limit of each connection as COUNT/WINDOW, such as 500/60s or 30000/60s:tokens; repeat it to
    /// add more limits [default: none]
    #[arg(
        long = "limit",
        value_name = "COUNT/WINDOW",
        value_parser = parse_limit,
        allow_hyphen_values = true
    )]
    #[serde(deserialize_with = "rate_limits")]
    rate_limits: Vec<RateLimit>,
    /// Parts of a request that identify its connection: credential, model, header:NAME,
    /// credential:header:NAME or credential:query:NAME, separated by commas [default: one connection for all]
    #[arg(long, value_name = "PART,…")]
    #[serde(deserialize_with = "one_or_more")]
    limit_by: Vec<String>,
    /// Beginnings of model names, separated by commas; models with the same beginning share a limit
    #[arg(long, value_name = "PREFIX,…")]
    #[serde(deserialize_with = "one_or_more")]
    model_groups: Vec<String>,
    /// How the platform counts tokens; required if a limit counts them
    #[arg(long, value_name = "HOW", value_parser = TokenAccounting::ALL.map(TokenAccounting::name))]
    tokens: Option<String>,
    /// Output tokens of a request that states no maximum [default: 1000]
    #[arg(long, value_name = "TOKENS")]
    output_estimate: Option<u32>,
    /// Platform with which library callers share the limits [default: the name]
    #[arg(long, value_name = "NAME")]
    platform: Option<String>,
    /// Niceness of requests that state none; 0 is served first [default: 3]
    #[arg(long, value_name = "NUMBER")]
    niceness: Option<u32>,
    /// Most urgent niceness that callers get [default: 0]
    #[arg(long, value_name = "NUMBER")]
    min_niceness: Option<u32>,
    /// Longest wait for a slot [default: 180s]
    #[arg(long, value_name = "SPAN", value_parser = span, alias = "max-wait-seconds")]
    #[serde(deserialize_with = "optional_span", alias = "max_wait_seconds")]
    max_wait: Option<Duration>,
    /// Longest time until the first byte of a response [default: 600s]
    #[arg(long, value_name = "SPAN", value_parser = span, alias = "first-byte-seconds")]
    #[serde(deserialize_with = "optional_span", alias = "first_byte_seconds")]
    first_byte: Option<Duration>,
    /// Longest silence within a response [default: 300s]
    #[arg(long, value_name = "SPAN", value_parser = span, alias = "idle-seconds")]
    #[serde(deserialize_with = "optional_span", alias = "idle_seconds")]
    idle: Option<Duration>,
    /// Largest request body [default: 536870912]
    #[arg(long, value_name = "BYTES", value_parser = bytes)]
    #[serde(deserialize_with = "optional_bytes")]
    max_body_bytes: Option<u64>,
    /// Send streaming clients a sign of life while they wait, so that they do not give up
    #[arg(long)]
    early_events: bool,
    /// Refuse requests that name a queue of their own with @NAME, which would have its own limits
    #[arg(long)]
    no_caller_queues: bool,
    #[command(flatten)]
    batching: BatchingFields,
}

/// A limit of the settings file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FileLimit {
    request_count: u32,
    #[serde(deserialize_with = "required_span", alias = "window_seconds")]
    window: Duration,
    dimension: Option<String>,
    #[serde(default, with = "by_name")]
    algorithm: Algorithm,
    #[serde(default, deserialize_with = "optional_span")]
    delivery_bound: Option<Duration>,
    #[serde(default, deserialize_with = "optional_span")]
    guard: Option<Duration>,
    #[serde(default)]
    headroom: FileHeadroom,
}

/// The headroom of a limit of the settings file.
#[derive(Default, Clone, Copy, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct FileHeadroom {
    reserve: u32,
    #[serde(alias = "upToNiceness")]
    up_to_niceness: u32,
    pace: bool,
}

impl FileLimit {
    pub(crate) fn parse(&self) -> Result<RateLimit, String> {
        let text = |invalid: crate::engine::invalid::InvalidInput| invalid.to_string();
        let mut limit = RateLimit::new(self.request_count, self.window).map_err(text)?;
        if let Some(name) = &self.dimension {
            let names = Dimension::ALL.map(Dimension::name).join(", ");
            limit = limit.counting(
                Dimension::from_name(name)
                    .ok_or_else(|| format!("dimension is {name:?}: must be one of {names}"))?,
            );
        }
        if let Some(bound) = self.delivery_bound {
            limit = limit.with_delivery_bound(bound).map_err(text)?;
        }
        if let Some(guard) = self.guard {
            limit = limit.with_guard(guard).map_err(text)?;
        }
        let FileHeadroom { reserve, up_to_niceness, pace } = self.headroom;
        let headroom = Headroom { reserve, up_to_niceness: Niceness::new(up_to_niceness), pace };
        limit.with_algorithm(self.algorithm).with_headroom(headroom).map_err(text)
    }
}

/// Reads one limit or a list of them, each as text or as a table.
fn rate_limits<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<RateLimit>, D::Error> {
    let limits = match Value::deserialize(deserializer)? {
        Value::Array(limits) => limits,
        one @ (Value::Null
        | Value::Bool(_)
        | Value::Number(_)
        | Value::String(_)
        | Value::Object(_)) => vec![one],
    };
    let parse = |(index, limit)| {
        let parsed = parse_file_limit(&format!("[{index}]"), limit);
        parsed.map_err(de::Error::custom)
    };
    limits.into_iter().enumerate().map(parse).collect()
}

/// Reads a list, which may be one text with commas.
fn one_or_more<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::String(text) => Ok(vec![text]),
        other @ (Value::Null
        | Value::Bool(_)
        | Value::Number(_)
        | Value::Array(_)
        | Value::Object(_)) => Vec::deserialize(other).map_err(de::Error::custom),
    }
}

fn entries(lists: &[String]) -> Vec<String> {
    lists.iter().flat_map(|text| list(text)).map(str::to_owned).collect()
}

fn bytes(text: &str) -> Result<u64, &'static str> {
    size(text).ok_or("it must be a number of bytes, such as 1048576 or 512MiB")
}

/// Reads a value that may be text or a number.
fn parsed<'de, T, D: Deserializer<'de>>(
    deserializer: D,
    parse: fn(&str) -> Result<T, &'static str>,
) -> Result<T, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    parse(&text).map_err(|rule| de::Error::custom(format!("is {value}; {rule}")))
}

fn optional_bytes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    parsed(deserializer, bytes).map(Some)
}

fn required_span<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    parsed(deserializer, span)
}

pub(super) fn optional_span<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Duration>, D::Error> {
    required_span(deserializer).map(Some)
}

impl UpstreamFields {
    /// The fields of `self`, and those of `others` where `self` has none.
    pub(crate) fn or(self, others: Self) -> Self {
        let either = |own: Vec<String>, other| if own.is_empty() { other } else { own };
        let rate_limits =
            if self.rate_limits.is_empty() { others.rate_limits } else { self.rate_limits };
        Self {
            url: self.url.or(others.url),
            rate_limits,
            limit_by: either(self.limit_by, others.limit_by),
            model_groups: either(self.model_groups, others.model_groups),
            tokens: self.tokens.or(others.tokens),
            output_estimate: self.output_estimate.or(others.output_estimate),
            platform: self.platform.or(others.platform),
            niceness: self.niceness.or(others.niceness),
            min_niceness: self.min_niceness.or(others.min_niceness),
            max_wait: self.max_wait.or(others.max_wait),
            first_byte: self.first_byte.or(others.first_byte),
            idle: self.idle.or(others.idle),
            max_body_bytes: self.max_body_bytes.or(others.max_body_bytes),
            early_events: self.early_events || others.early_events,
            no_caller_queues: self.no_caller_queues || others.no_caller_queues,
            batching: self.batching.or(others.batching),
        }
    }

    /// Whether the fields have limits.
    pub(super) const fn has_limits(&self) -> bool {
        !self.rate_limits.is_empty()
    }

    /// Whether the fields have a URL.
    pub(crate) const fn has_url(&self) -> bool {
        self.url.is_some()
    }

    /// The message that defines the upstream `name`.
    pub(crate) fn into_message(self, name: &str) -> v1::Upstream {
        v1::Upstream {
            name: name.to_owned(),
            url: self.url.unwrap_or_default(),
            rate_limits: to_limits(&self.rate_limits),
            platform: self.platform,
            limit_by: entries(&self.limit_by),
            model_groups: entries(&self.model_groups),
            tokens: self.tokens,
            output_estimate: self.output_estimate,
            niceness: self.niceness,
            min_niceness: self.min_niceness,
            max_wait: self.max_wait.map(to_duration),
            first_byte: self.first_byte.map(to_duration),
            idle: self.idle.map(to_duration),
            max_body_bytes: self.max_body_bytes,
            early_events: self.early_events,
            no_caller_queues: self.no_caller_queues,
            batching: self.batching.into_message(),
        }
    }
}
