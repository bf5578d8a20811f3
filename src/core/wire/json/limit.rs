//! Limits, and the policies of operators.

use std::time::Duration;

use serde::{Deserialize, Serialize};

#[cfg(feature = "openapi")]
use super::schema;
use super::value::{
    SwitchOrObject, optional, optional_object, optional_percent, optional_positive,
    optional_seconds, parse_seconds, whole,
};
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::calendar::Period;
use crate::engine::model::cost::Dimension;
use crate::engine::model::headroom::Headroom;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::policy::Policy;
use crate::engine::model::rate::{Niceness, RateLimit};
use crate::wire::fields::{BadField, parse_limit};
use crate::wire::limit::{KindFields, OptionFields, parse_dimension};
use crate::wire::throttle::MAX_WAIT;
use crate::wire::v1;

/// One limit of a connection: `requestCount` per `windowSeconds`, `requestCount` `per` calendar
/// period, or `maxConcurrent` calls at once.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "RateLimit"))]
#[cfg_attr(feature = "openapi", schemars(extend("oneOf" = [
    { "required": ["requestCount", "windowSeconds"] },
    { "required": ["requestCount", "per"] },
    { "required": ["maxConcurrent"] },
])))]
pub struct JsonLimit {
    /// Maximum number of units or tokens per window or period; the capacity of a bucket.
    #[serde(
        default,
        deserialize_with = "optional_positive",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schemars(with = "u32", range(min = 1)))]
    request_count: Option<u32>,
    /// Length of the rolling window, or the time in which an empty bucket refills; 1 ms to 366
    /// days.
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Window"))]
    window_seconds: Option<f64>,
    /// Calendar period at whose end the count returns to zero.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::PeriodName"))]
    per: Option<String>,
    /// With `per`: name of the time zone, such as `America/Los_Angeles`. Default: `UTC`.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "String"))]
    time_zone: Option<String>,
    /// Maximum number of calls in flight. Each call takes one slot, whatever its cost.
    #[serde(
        default,
        deserialize_with = "optional_positive",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schemars(with = "u32", range(min = 1)))]
    max_concurrent: Option<u32>,
    /// With `maxConcurrent`: time after which a slot is free unless its hold is renewed.
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Lease"))]
    lease_seconds: Option<f64>,
    /// Quantity that is counted.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::DimensionName"))]
    dimension: Option<String>,
    /// Algorithm by which the limit counts.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::AlgorithmName"))]
    algorithm: Option<String>,
    /// Maximum age of a grant when its request starts; 0 means no bound. Default: 5 % of the
    /// window, at least 100 ms and at most 5 s.
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Margin"))]
    delivery_bound_seconds: Option<f64>,
    /// Time reserved for network latency between the worker and the platform. Default: a sixth
    /// of the window, at most 1 s; in the first window, half of the window, at most 30 s.
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Margin"))]
    guard_seconds: Option<f64>,
    /// Room that is kept for urgent requests. Default: none. `true` stands for a pace and a reserve
    /// of a tenth of the count, at least 1. Responses always have the object.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    headroom: Option<SwitchOrObject<JsonHeadroom>>,
    /// Set if the limit takes its count and its remainder from the platform's responses.
    /// `requestCount` applies until the first reading.
    #[serde(
        default,
        deserialize_with = "optional_object",
        skip_serializing_if = "Option::is_none"
    )]
    follow: Option<JsonFollow>,
}

/// How a limit follows the budget that its platform reports.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonFollow {
    /// Part of the budget that stays free for other programs. Default: 10 of a bucket, and
    /// otherwise 2.
    #[serde(deserialize_with = "optional_percent", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "u32", range(max = 99)))]
    leave_percent: Option<u32>,
    /// Highest count that a reading can set; at least `requestCount`. Default: none.
    #[serde(deserialize_with = "optional_positive", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "u32", range(min = 1)))]
    up_to: Option<u32>,
    /// Name of the headers to read. Default: the first that a response has.
    #[serde(deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::SourceName"))]
    source: Option<String>,
}

/// The room that a limit keeps for urgent requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonHeadroom {
    /// Units or tokens that must stay free after a request that is not urgent; less than
    /// `requestCount`.
    #[serde(deserialize_with = "whole")]
    #[cfg_attr(feature = "openapi", schemars(range(max = crate::engine::model::headroom::MAX_RESERVE)))]
    reserve: u32,
    /// Highest niceness that is urgent.
    #[serde(deserialize_with = "whole")]
    up_to_niceness: u32,
    /// Whether requests that are not urgent go no faster than `requestCount` per window.
    pace: bool,
}

/// The limits of the connections or scopes that a pattern matches.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "LimitPolicy"))]
pub struct JsonPolicy {
    /// Name of the platform.
    platform: String,
    /// Name of the connection. A trailing `*` matches every name that starts with the text before
    /// it.
    connection: String,
    /// Name of a scope within these connections, with `*` as in `connection`. If it is set, the
    /// pattern matches these scopes, and no connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
    /// The limits of each connection or scope that matches.
    rate_limits: Vec<JsonLimit>,
    /// True if each limit replaces only the callers' limits of its kind and window. Not set if
    /// these limits replace all limits that callers state.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_partial: bool,
}

/// One page of policies.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "LimitList"))]
pub struct JsonPolicies {
    /// The policies, ordered by pattern.
    pub limits: Vec<JsonPolicy>,
    /// Token for the next page. Not set on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_page_token: Option<String>,
}

/// The result of setting a policy.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "LimitsSet"))]
pub struct JsonPolicySet {
    /// True if the pattern had other limits before.
    pub has_replaced: bool,
    /// Number of known connections that the pattern matches, or of scopes if it has a scope. Not
    /// set for a resource, or if counting has taken too long.
    #[serde(skip_serializing_if = "Option::is_none")]
    matched: Option<u64>,
    /// Limits that the callers of these have stated, and that no longer apply. A few of each kind.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    replaced_limits: Vec<JsonLimit>,
    /// Limits that the pattern had before, and that still apply because no new one has their kind
    /// and window.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kept_limits: Vec<JsonLimit>,
    /// Sentences for people about what the policy probably does not do as it was meant.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

impl JsonPolicySet {
    /// A result that says nothing of what the policy reaches.
    #[must_use]
    pub const fn new(has_replaced: bool) -> Self {
        Self {
            has_replaced,
            matched: None,
            replaced_limits: Vec::new(),
            kept_limits: Vec::new(),
            warnings: Vec::new(),
        }
    }
}

impl From<&v1::SetLimitsResponse> for JsonPolicySet {
    fn from(set: &v1::SetLimitsResponse) -> Self {
        let to_json = |limits: &[v1::RateLimit]| {
            let parsed = limits.iter().filter_map(|limit| parse_limit(limit).ok());
            parsed.map(|limit| JsonLimit::from(&limit)).collect()
        };
        Self {
            has_replaced: set.has_replaced,
            matched: set.matched,
            replaced_limits: to_json(&set.replaced_limits),
            kept_limits: to_json(&set.kept_limits),
            warnings: set.warnings.clone(),
        }
    }
}

impl JsonLimit {
    /// Checks and converts the limit.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub fn parse(&self) -> Result<RateLimit, BadField> {
        let limit = self.parse_kind()?;
        let margin = |field, seconds: Option<f64>| {
            seconds.map(|seconds| parse_seconds(field, seconds, MAX_WAIT)).transpose()
        };
        let algorithm = self.algorithm.as_deref().map_or(Ok(Algorithm::default()), str::parse);
        let headroom = match self.headroom {
            Some(SwitchOrObject::Object(JsonHeadroom { reserve, up_to_niceness, pace })) => {
                Headroom::new(reserve, Niceness::new(up_to_niceness), pace)
            }
            Some(SwitchOrObject::Switch(true)) => limit.with_default_headroom().headroom(),
            Some(SwitchOrObject::Switch(false)) | None => Headroom::NONE,
        };
        let follow = self.follow.clone().map(|JsonFollow { leave_percent, up_to, source }| {
            v1::Follow { leave_percent, up_to, source: source.unwrap_or_default() }
        });
        let options = OptionFields {
            follow: follow.as_ref(),
            dimension: parse_dimension(self.dimension.as_deref())?,
            algorithm: algorithm.map_err(|invalid| BadField::new("algorithm", invalid))?,
            delivery_bound: margin("deliveryBoundSeconds", self.delivery_bound_seconds)?,
            guard: margin("guardSeconds", self.guard_seconds)?,
            headroom,
        };
        options.apply(limit).map_err(named_as_in_json)
    }

    fn parse_kind(&self) -> Result<RateLimit, BadField> {
        let span = |field: &str, seconds: Option<f64>, range: &str| {
            let bad = |value| BadField::new(field, format!("is {value}: must be {range} seconds"));
            seconds
                .map(|seconds| Duration::try_from_secs_f64(seconds).map_err(|_| bad(seconds)))
                .transpose()
        };
        let per = self.per.as_deref().map(str::parse::<Period>).transpose();
        let fields = KindFields {
            request_count: self.request_count,
            window: span("windowSeconds", self.window_seconds, "0.001 to 31622400")?,
            per: per.map_err(|invalid| BadField::new("per", invalid))?,
            time_zone: self.time_zone.as_deref(),
            max_concurrent: self.max_concurrent,
            lease: span("leaseSeconds", self.lease_seconds, "1 to 3600")?,
            has_algorithm: self.algorithm.is_some(),
            has_dimension: self
                .dimension
                .as_ref()
                .is_some_and(|name| name != Dimension::Units.name()),
        };
        fields.parse().map_err(named_as_in_json)
    }
}

fn named_as_in_json(BadField { field, rule }: BadField) -> BadField {
    let field = match field.as_str() {
        "request_count" => "requestCount",
        "window" => "windowSeconds",
        "time_zone" => "timeZone",
        "max_concurrent" => "maxConcurrent",
        "lease" => "leaseSeconds",
        "delivery_bound" => "deliveryBoundSeconds",
        "guard" => "guardSeconds",
        "follow.leave_percent" => "follow.leavePercent",
        "follow.up_to" => "follow.upTo",
        same => same,
    };
    BadField::new(field, rule)
}

impl From<&RateLimit> for JsonLimit {
    fn from(limit: &RateLimit) -> Self {
        let dimension = limit.dimension();
        let algorithm = limit.algorithm();
        let count = limit.request_count().get();
        Self {
            request_count: (!limit.is_concurrent()).then_some(count),
            window_seconds: limit.is_window().then(|| limit.window().as_secs_f64()),
            per: limit.calendar().map(|(period, _)| period.to_string()),
            time_zone: limit.calendar().map(|(_, zone)| zone.to_string()),
            max_concurrent: limit.is_concurrent().then_some(count),
            lease_seconds: limit.lease().map(|lease| lease.as_secs_f64()),
            dimension: (dimension != Dimension::Units).then(|| dimension.name().to_owned()),
            algorithm: (algorithm != Algorithm::default()).then(|| algorithm.to_string()),
            delivery_bound_seconds: limit
                .configured_delivery_bound()
                .map(|span| span.as_secs_f64()),
            guard_seconds: limit.configured_guard().map(|span| span.as_secs_f64()),
            follow: limit.follow().map(|follow| JsonFollow {
                leave_percent: follow.leave_percent,
                up_to: follow.up_to,
                source: follow.source.map(|source| source.name().to_owned()),
            }),
            headroom: Some(limit.headroom()).filter(|headroom| headroom.is_some()).map(
                |Headroom { reserve, up_to_niceness, pace, .. }| {
                    let up_to_niceness = up_to_niceness.get();
                    SwitchOrObject::Object(JsonHeadroom { reserve, up_to_niceness, pace })
                },
            ),
        }
    }
}

impl From<&(LimitPattern, Policy)> for JsonPolicy {
    fn from((pattern, policy): &(LimitPattern, Policy)) -> Self {
        Self {
            platform: pattern.platform().to_owned(),
            connection: pattern.connection().to_owned(),
            scope: pattern.scope().map(str::to_owned),
            rate_limits: policy.limits.iter().map(JsonLimit::from).collect(),
            is_partial: policy.is_partial,
        }
    }
}
