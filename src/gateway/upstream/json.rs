//! Upstreams as JSON objects: the bodies of `/v1/upstreams`, which the commands print, too.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize};

use super::definition::{
    FIRST_BYTE, IDLE, MAX_BODY_BYTES, MAX_WAIT, MIN_NICENESS, NICENESS, OUTPUT_ESTIMATE,
};
use crate::engine::ledger::UpstreamName;
use crate::gateway::Upstream;
use crate::gateway::batch::JsonBatching;
use crate::wire::fields::{BadField, to_duration, to_limit};
use crate::wire::json::JsonLimit;
use crate::wire::json::value::{
    JsonObject, WholeNumber, optional, optional_positive, optional_seconds, optional_size,
    parse_seconds,
};
use crate::wire::throttle::MAX_WAIT as LONGEST_SPAN;
use crate::wire::v1;

/// The definition of an upstream. Fields with their default are left out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct JsonUpstream {
    url: String,
    #[serde(default, deserialize_with = "limits", skip_serializing_if = "Vec::is_empty")]
    rate_limits: Vec<JsonLimit>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    platform: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    limit_by: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    model_groups: Vec<String>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    tokens: Option<String>,
    #[serde(
        default,
        deserialize_with = "optional_positive",
        skip_serializing_if = "Option::is_none"
    )]
    output_estimate: Option<u32>,
    #[serde(default, deserialize_with = "niceness", skip_serializing_if = "Option::is_none")]
    niceness: Option<u32>,
    #[serde(default, deserialize_with = "niceness", skip_serializing_if = "Option::is_none")]
    min_niceness: Option<u32>,
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    max_wait_seconds: Option<f64>,
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    first_byte_seconds: Option<f64>,
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    idle_seconds: Option<f64>,
    #[serde(default, deserialize_with = "optional_size", skip_serializing_if = "Option::is_none")]
    max_body_bytes: Option<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    early_events: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    no_caller_queues: bool,
    #[serde(default, deserialize_with = "batching", skip_serializing_if = "Option::is_none")]
    batching: Option<JsonBatching>,
}

/// An upstream with its name.
#[derive(Debug, Serialize)]
pub(crate) struct JsonNamedUpstream {
    name: String,
    #[serde(flatten)]
    upstream: JsonUpstream,
}

/// All upstreams, in the order of their names.
#[derive(Debug, Serialize)]
pub(crate) struct JsonUpstreams {
    pub(crate) upstreams: Vec<JsonNamedUpstream>,
}

/// The result of registering an upstream.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JsonUpstreamSet {
    /// Whether it was registered before.
    pub(crate) has_replaced: bool,
}

fn limits<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<JsonLimit>, D::Error> {
    let limits = Vec::<JsonObject<JsonLimit>>::deserialize(deserializer)?;
    Ok(limits.into_iter().map(|JsonObject(limit)| limit).collect())
}

fn batching<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<JsonBatching>, D::Error> {
    JsonObject::deserialize(deserializer).map(|JsonObject(batching)| Some(batching))
}

fn niceness<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    WholeNumber::deserialize(deserializer).map(|WholeNumber(niceness)| Some(niceness))
}

impl JsonUpstream {
    /// Converts the object to a message, whose other rules are checked with it. [`json_field`]
    /// converts the names of the invalid fields back.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(crate) fn into_message(self, name: String) -> Result<v1::Upstream, BadField> {
        let limits = self.rate_limits.iter().enumerate().map(|(index, limit)| {
            let limit = limit.parse().map_err(|bad| bad.within_item("rateLimits", index))?;
            Ok(to_limit(&limit))
        });
        Ok(v1::Upstream {
            name,
            url: self.url,
            rate_limits: limits.collect::<Result<_, BadField>>()?,
            platform: self.platform,
            limit_by: self.limit_by,
            model_groups: self.model_groups,
            tokens: self.tokens,
            output_estimate: self.output_estimate,
            niceness: self.niceness,
            min_niceness: self.min_niceness,
            max_wait: to_span("maxWaitSeconds", self.max_wait_seconds)?,
            first_byte: to_span("firstByteSeconds", self.first_byte_seconds)?,
            idle: to_span("idleSeconds", self.idle_seconds)?,
            max_body_bytes: self.max_body_bytes,
            early_events: self.early_events,
            no_caller_queues: self.no_caller_queues,
            batching: self
                .batching
                .map(|batching| batching.into_message().map_err(|bad| bad.within("batching")))
                .transpose()?,
        })
    }
}

fn to_span(field: &str, seconds: Option<f64>) -> Result<Option<prost_types::Duration>, BadField> {
    let span = seconds.map(|seconds| parse_seconds(field, seconds, LONGEST_SPAN));
    Ok(span.transpose()?.map(to_duration))
}

/// The name in JSON of a field of the message, such as `rate_limits[0]`.
pub(crate) fn json_field(field: &str) -> String {
    match field {
        "max_wait" => "maxWaitSeconds".to_owned(),
        "first_byte" => "firstByteSeconds".to_owned(),
        "idle" => "idleSeconds".to_owned(),
        "batching.delay" => "batching.delaySeconds".to_owned(),
        _ => {
            let mut words = field.split('_');
            let capitalized = |word: &str| {
                let (first, rest) = word.split_at(word.len().min(1));
                first.to_ascii_uppercase() + rest
            };
            let first = words.next().unwrap_or_default().to_owned();
            words.fold(first, |name, word| name + &capitalized(word))
        }
    }
}

impl JsonNamedUpstream {
    /// The definition without the name.
    #[cfg(feature = "cli")]
    pub(crate) fn into_definition(self) -> JsonUpstream {
        self.upstream
    }

    pub(crate) fn new(name: &UpstreamName, upstream: &Upstream) -> Self {
        let seconds = |span: Duration, default| (span != default).then_some(span.as_secs_f64());
        let (estimate, niceness) = (upstream.output_estimate, upstream.niceness);
        let (min_niceness, max_body_bytes) = (upstream.min_niceness, upstream.max_body_bytes);
        let platform = Some(&upstream.platform).filter(|platform| *platform != name.as_str());
        let fields = JsonUpstream {
            url: upstream.url.clone(),
            rate_limits: upstream.rate_limits.iter().map(JsonLimit::from).collect(),
            platform: platform.cloned(),
            limit_by: upstream.limit_by.iter().map(ToString::to_string).collect(),
            model_groups: upstream.model_groups.clone(),
            tokens: upstream.tokens.map(|tokens| tokens.name().to_owned()),
            output_estimate: (estimate != OUTPUT_ESTIMATE).then_some(estimate),
            niceness: (niceness != NICENESS).then(|| niceness.get()),
            min_niceness: (min_niceness != MIN_NICENESS).then(|| min_niceness.get()),
            max_wait_seconds: seconds(upstream.max_wait, MAX_WAIT),
            first_byte_seconds: seconds(upstream.first_byte_timeout, FIRST_BYTE),
            idle_seconds: seconds(upstream.idle_timeout, IDLE),
            max_body_bytes: (max_body_bytes != MAX_BODY_BYTES).then_some(max_body_bytes),
            early_events: upstream.early_events,
            no_caller_queues: upstream.no_caller_queues,
            batching: upstream.batching.as_ref().map(JsonBatching::from),
        };
        Self { name: name.to_string(), upstream: fields }
    }
}
