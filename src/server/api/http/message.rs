//! The JSON bodies and parameters of requests, converted to the engine's types.
//!
//! Parsed values are valid. An invalid value is rejected with the path of its field, the value and
//! the rule.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;

use super::scopes::{ScopeBody, parse_scoping};
use crate::client::PermitRef;
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::policy::Policy;
use crate::engine::model::rate::{Limits, MAX_LIMITS, Niceness};
#[cfg(feature = "openapi")]
use crate::engine::model::scope::{MAX_SCOPES, MAX_WEIGHT};
use crate::engine::scheduling::acquire_request::WaitBounds;
use crate::wire::fields::{BadField, parse_label, parse_ticket};
use crate::wire::json::JsonLimit;
#[cfg(feature = "openapi")]
use crate::wire::json::schema;
use crate::wire::json::value::{
    JsonObject, WholeNumber, optional, optional_positive, optional_seconds, parse_seconds,
};
use crate::wire::throttle::{ClientRequestId, MAX_WAIT, ParsedAcquire};

/// The limits of a connection or scope, of which exactly one field must be set.
#[derive(Debug, Default)]
pub(super) struct LimitsBody {
    pub(super) rate_limit: Option<JsonObject<JsonLimit>>,
    pub(super) rate_limits: Option<Vec<JsonObject<JsonLimit>>>,
}

/// The limits of a connection: either one as `rateLimit`, or several as `rateLimits`.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(
    rename = "Limits", extend("oneOf" = schema::exactly_one_of("rateLimit", "rateLimits"))
))]
pub(super) struct PolicyBody {
    /// The only limit of the connection.
    #[serde(default, deserialize_with = "optional")]
    rate_limit: Option<JsonObject<JsonLimit>>,
    /// Several limits instead of one. A slot is granted when all of them have capacity, and is
    /// charged to all of them.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(length(min = 1, max = MAX_LIMITS)))]
    rate_limits: Option<Vec<JsonObject<JsonLimit>>>,
    /// Whether to replace all limits that callers state, and their headroom. By default, each limit
    /// replaces only the callers' limits of its kind and window.
    #[serde(default, deserialize_with = "optional")]
    replace_all: Option<bool>,
}

/// A request for a slot. It declares the limits of its connection as either `rateLimit` or
/// `rateLimits`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(
    rename = "Acquire", extend("oneOf" = schema::exactly_one_of("rateLimit", "rateLimits")),
    extend("dependentRequired" = { "fairnessWeight": ["fairnessKey"] })
))]
#[cfg_attr(feature = "openapi", schemars(example = serde_json::json!({
    "platform": "slack", "connection": "acme", "niceness": 0, "cost": 1, "timeoutSeconds": 30,
    "rateLimit": { "requestCount": 3, "windowSeconds": 60 },
})))]
pub(super) struct AcquireBody {
    /// Name of the platform, such as `slack`: 1 to 256 bytes of UTF-8 without NUL.
    #[cfg_attr(feature = "openapi", schemars(with = "schema::KeyPart", example = &"slack"))]
    platform: String,
    /// Name of the connection within its platform, such as a workspace: 1 to 256 bytes of UTF-8
    /// without NUL.
    #[cfg_attr(feature = "openapi", schemars(with = "schema::KeyPart", example = &"acme"))]
    connection: String,
    /// Priority: requests with lower niceness are served first, 0 before all others.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schemars(extend("default" = 0)))]
    niceness: WholeNumber,
    /// The only limit of the connection.
    #[serde(default, deserialize_with = "optional")]
    rate_limit: Option<JsonObject<JsonLimit>>,
    /// Several limits, all of which must have capacity for the request.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(length(min = 1, max = MAX_LIMITS)))]
    rate_limits: Option<Vec<JsonObject<JsonLimit>>>,
    /// Number of units that the request uses; at most the count of each limit on units.
    #[serde(default, deserialize_with = "optional_positive")]
    #[cfg_attr(feature = "openapi", schemars(range(min = 1), extend("default" = 1)))]
    cost: Option<u32>,
    /// Scopes that the request also counts against, in any order. It is charged to the connection
    /// and all of them, or to none.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(length(max = MAX_SCOPES)))]
    scopes: Option<Vec<JsonObject<ScopeBody>>>,
    /// Name of the tenant: 1 to 256 bytes of UTF-8 without NUL. Tenants of one niceness take turns.
    /// Requests without it are one tenant together.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::KeyPart"))]
    fairness_key: Option<String>,
    /// Size of the tenant's turns. Only with `fairnessKey`. Default: 1.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(range(min = 1, max = MAX_WEIGHT)))]
    fairness_weight: Option<WholeNumber>,
    /// Text that operators see in the list of waiters, such as the name of a job: at most 256 bytes
    /// of UTF-8.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "String", length(max = 256)))]
    label: Option<String>,
    /// Estimated number of tokens, input and maximum output together. Default: the sum of
    /// `inputTokens` and `outputTokens`. A request is refused if a limit counts tokens that the
    /// request does not state. 0 states all three counts.
    #[serde(default, deserialize_with = "optional")]
    tokens: Option<WholeNumber>,
    /// Estimated number of input tokens, required by limits on input tokens.
    #[serde(default, deserialize_with = "optional")]
    input_tokens: Option<WholeNumber>,
    /// Maximum number of output tokens, required by limits on output tokens.
    #[serde(default, deserialize_with = "optional")]
    output_tokens: Option<WholeNumber>,
    /// Id of the request: any text of 1 to 256 bytes of UTF-8, such as the id of a workflow, or a
    /// UUID in any form. A retry with the same id and the same arguments takes the place of the
    /// earlier call in the queue, at any node. Default: the server generates a UUID, and a retry is
    /// a new request.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Id"))]
    request_id: Option<String>,
    /// Maximum time in the queue, more than 0. When it passes, the request fails with 504. Default:
    /// no timeout.
    #[serde(default, deserialize_with = "optional_seconds")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Wait", range(min = 1e-9)))]
    timeout_seconds: Option<f64>,
    /// Longest wait that the caller accepts. The request fails with 429 as soon as its wait is
    /// known to be longer. Default: any wait.
    #[serde(default, deserialize_with = "optional_seconds")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Wait"))]
    max_wait_seconds: Option<f64>,
    /// Longest wait here. If the wait is longer, the request fails with 429, the reason `DEFERRED`
    /// and a `ticket` for its position. Not allowed with `maxWaitSeconds`. Default: any wait.
    #[serde(default, deserialize_with = "optional_seconds")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Wait"))]
    defer_after_seconds: Option<f64>,
    /// Ticket of a deferred request of this connection, whose position this request takes. The
    /// request fails with 400 if the ticket is damaged, is for another connection, or is more than
    /// an hour overdue.
    #[serde(default, deserialize_with = "optional")]
    ticket: Option<String>,
}

/// A request for a slot that does not wait. It has the fields of an acquire, apart from those about
/// waiting.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(super) struct TryBody(AcquireBody);

#[cfg(feature = "openapi")]
impl schemars::JsonSchema for TryBody {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Try".into()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let mut schema = AcquireBody::json_schema(generator);
        schema.remove("examples");
        if let Some(serde_json::Value::Object(fields)) = schema.get_mut("properties") {
            fields.retain(|name, _| name != "ticket" && !WAIT_FIELDS.contains(&name.as_str()));
        }
        schema
    }
}

/// The fields that bound the wait of an acquire.
const WAIT_FIELDS: [&str; 3] = ["timeoutSeconds", "maxWaitSeconds", "deferAfterSeconds"];

impl AcquireBody {
    /// Checks and converts all fields.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn parse(self) -> Result<ParsedAcquire, BadField> {
        let key = parse_key(&self.platform, &self.connection)?;
        let limits =
            LimitsBody { rate_limit: self.rate_limit, rate_limits: self.rate_limits }.parse()?;
        let id = self.request_id.map(|text| ClientRequestId::parse("requestId", &text));
        let id = id.transpose()?;
        let units = self.cost.unwrap_or(1);
        if let Some(seconds) = self.timeout_seconds.filter(|seconds| *seconds <= 0.0) {
            return Err(BadField::new(
                "timeoutSeconds",
                format!("is {seconds}: must be more than 0 and at most 30 days"),
            ));
        }
        let wait = |name, seconds: Option<f64>| {
            seconds.map(|seconds| parse_seconds(name, seconds, MAX_WAIT)).transpose()
        };
        let timeout = wait("timeoutSeconds", self.timeout_seconds)?;
        let max_wait = wait("maxWaitSeconds", self.max_wait_seconds)?;
        let defer_after = wait("deferAfterSeconds", self.defer_after_seconds)?;
        let ticket = parse_ticket("ticket", &self.ticket.unwrap_or_default())?;
        let count = |number: Option<WholeNumber>| number.map(|WholeNumber(count)| count);
        let tokens = count(self.tokens);
        let input = count(self.input_tokens);
        let output = count(self.output_tokens);
        let tokens = TokenEstimate { tokens, input, output };
        let scopes = self.scopes.unwrap_or_default();
        let weight = count(self.fairness_weight);
        let scoping = parse_scoping(scopes, self.fairness_key.as_deref(), weight)?;
        let niceness = Niceness::new(self.niceness.0);
        let wait_bounds = WaitBounds { timeout, max_wait, defer_after };
        let waited = Duration::ZERO;
        Ok(ParsedAcquire {
            is_look: false,
            id,
            key,
            limits,
            scoping,
            label: parse_label("label", &self.label.unwrap_or_default())?,
            niceness,
            units,
            tokens,
            wait_bounds,
            ticket,
            waited,
            made_at: None,
            attempt: None,
        })
    }
}

impl TryBody {
    /// Checks and converts the fields of a try, which must not set the fields about waiting.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn parse(self) -> Result<ParsedAcquire, BadField> {
        let parsed = self.0.parse()?;
        let WaitBounds { timeout, max_wait, defer_after } = parsed.wait_bounds;
        for (name, span) in WAIT_FIELDS.into_iter().zip([timeout, max_wait, defer_after]) {
            if let Some(span) = span {
                return Err(BadField::new(
                    name,
                    format!("is {}: a try must not set it", span.as_secs_f64()),
                ));
            }
        }
        if parsed.ticket.is_some() {
            return Err(BadField::new("ticket", "is set: a try must not set it"));
        }
        Ok(parsed)
    }
}

impl PolicyBody {
    /// Checks and converts the policy.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn parse(self) -> Result<Policy, BadField> {
        let Self { rate_limit, rate_limits, replace_all } = self;
        let limits = LimitsBody { rate_limit, rate_limits }.parse()?;
        Ok(Policy { limits, is_partial: replace_all != Some(true) })
    }
}

impl LimitsBody {
    /// Checks and converts the limits.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn parse(self) -> Result<Limits, BadField> {
        let (field, limits) = match (self.rate_limit, self.rate_limits) {
            (Some(_), Some(_)) => {
                return Err(BadField::new(
                    "rateLimits",
                    "is set together with rateLimit: set only one of them",
                ));
            }
            (None, None) => {
                return Err(BadField::new("rateLimit", "is not set: set rateLimit or rateLimits"));
            }
            (Some(JsonObject(limit)), None) => {
                return Ok(Limits::from(limit.parse().map_err(|bad| bad.within("rateLimit"))?));
            }
            (None, Some(limits)) => ("rateLimits", limits),
        };
        if limits.is_empty() || limits.len() > MAX_LIMITS {
            return Err(BadField::new(field, InvalidInput::LimitCount { count: limits.len() }));
        }
        let limits = limits.iter().enumerate();
        let limits = limits.map(|(index, JsonObject(limit))| {
            limit.parse().map_err(|bad| bad.within_item(field, index))
        });
        Limits::new(limits.collect::<Result<Vec<_>, _>>()?)
            .map_err(|invalid| BadField::new(field, invalid))
    }
}

/// Parses a connection key.
///
/// # Errors
/// Names the invalid part: `platform` or `connection`.
pub(super) fn parse_key(platform: &str, connection: &str) -> Result<ConnectionKey, BadField> {
    ConnectionKey::new(platform, connection).map_err(|invalid| {
        let part =
            if ConnectionKey::new(platform, "valid").is_err() { "platform" } else { "connection" };
        BadField::new(part, invalid)
    })
}

/// Parses the permit of a grant.
///
/// # Errors
/// If the text is not a valid permit.
pub(super) fn parse_permit(text: &str) -> Result<PermitRef, BadField> {
    let rule = || {
        BadField::new(
            "permit",
            format!(
                "has {} characters and is not a valid permit: must be the permit of a grant",
                text.len()
            ),
        )
    };
    let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| rule())?;
    PermitRef::parse("permit", &bytes)
}
