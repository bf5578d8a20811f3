//! The JSON bodies and parameters of requests, converted to the engine's types.
//!
//! Parsed values are valid. An invalid value is rejected with the path of its field, the value and
//! the rule.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;

use crate::client::PermitRef;
use crate::engine::acquire_request::WaitBounds;
use crate::engine::cost::TokenEstimate;
use crate::engine::invalid::InvalidInput;
use crate::engine::key::ConnectionKey;
use crate::engine::rate::{Limits, Niceness};
use crate::wire::fields::{BadField, parse_ticket};
use crate::wire::json::JsonLimit;
use crate::wire::json::value::{
    JsonObject, WholeNumber, optional, optional_positive, optional_seconds, parse_seconds,
};
use crate::wire::permit_token;
use crate::wire::throttle::{ClientRequestId, MAX_WAIT, ParsedAcquire};

/// The limits of a connection: either one as `rateLimit`, or several as `rateLimits`.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct LimitsBody {
    #[serde(default, deserialize_with = "optional")]
    rate_limit: Option<JsonObject<JsonLimit>>,
    #[serde(default, deserialize_with = "optional")]
    rate_limits: Option<Vec<JsonObject<JsonLimit>>>,
}

/// A request for a slot.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct AcquireBody {
    platform: String,
    connection: String,
    #[serde(default)]
    niceness: WholeNumber,
    #[serde(default, deserialize_with = "optional")]
    rate_limit: Option<JsonObject<JsonLimit>>,
    #[serde(default, deserialize_with = "optional")]
    rate_limits: Option<Vec<JsonObject<JsonLimit>>>,
    #[serde(default, deserialize_with = "optional_positive")]
    cost: Option<u32>,
    #[serde(default, deserialize_with = "optional")]
    tokens: Option<WholeNumber>,
    #[serde(default, deserialize_with = "optional")]
    input_tokens: Option<WholeNumber>,
    #[serde(default, deserialize_with = "optional")]
    output_tokens: Option<WholeNumber>,
    #[serde(default, deserialize_with = "optional")]
    request_id: Option<String>,
    #[serde(default, deserialize_with = "optional_seconds")]
    timeout_seconds: Option<f64>,
    #[serde(default, deserialize_with = "optional_seconds")]
    max_wait_seconds: Option<f64>,
    #[serde(default, deserialize_with = "optional_seconds")]
    defer_after_seconds: Option<f64>,
    #[serde(default, deserialize_with = "optional")]
    ticket: Option<String>,
}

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
        let (timeout, max_wait, defer_after) = (
            wait("timeoutSeconds", self.timeout_seconds)?,
            wait("maxWaitSeconds", self.max_wait_seconds)?,
            wait("deferAfterSeconds", self.defer_after_seconds)?,
        );
        let ticket = parse_ticket("ticket", &self.ticket.unwrap_or_default())?;
        let count = |number: Option<WholeNumber>| number.map(|WholeNumber(count)| count);
        let (tokens, input, output) =
            (count(self.tokens), count(self.input_tokens), count(self.output_tokens));
        let tokens = TokenEstimate { tokens, input, output };
        let (niceness, wait_bounds, waited) = (
            Niceness::new(self.niceness.0),
            WaitBounds { timeout, max_wait, defer_after },
            Duration::ZERO,
        );
        Ok(ParsedAcquire {
            id,
            key,
            limits,
            niceness,
            units,
            tokens,
            wait_bounds,
            ticket,
            waited,
            attempt: None,
        })
    }

    /// Checks and converts the fields of a try, which must not set the fields about waiting.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn parse_try(self) -> Result<ParsedAcquire, BadField> {
        let parsed = self.parse()?;
        for (name, span) in [
            ("timeoutSeconds", parsed.wait_bounds.timeout),
            ("maxWaitSeconds", parsed.wait_bounds.max_wait),
            ("deferAfterSeconds", parsed.wait_bounds.defer_after),
        ] {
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
        if limits.is_empty() || limits.len() > crate::engine::rate::MAX_LIMITS {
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
    let (key, slot) = permit_token::parse_permit_bytes("permit", &bytes)?;
    Ok(PermitRef { key, slot })
}
