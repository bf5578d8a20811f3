//! Message fields that clients and nodes share, converted to the engine's types and back.
//!
//! Parsed values are valid. An invalid value is rejected with the path of its field, the value and
//! the rule.

use std::time::Duration;

use thiserror::Error;

use super::limit::{OptionFields, parse_kind, to_follow, to_kind};
use super::scoping::parse_scope_name;
use super::v1;
use crate::engine::base::redaction::safe_message;
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::cost::Dimension;
use crate::engine::model::grant::{CallReport, Epoch, LogIndex, RequestId};
use crate::engine::model::headroom::Headroom;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
#[cfg(feature = "node")]
use crate::engine::model::label::Label;
use crate::engine::model::rate::{Limits, Niceness, RateLimit};
use crate::engine::model::ticket::Ticket;

/// An invalid field of a message.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{field}: {rule}")]
pub struct BadField {
    /// Path of the field in the message, such as `acquire.limits[0].window`.
    pub field: String,
    /// Value of the field, and the rule that it violates, such as `is 0s: must be more than 0s`.
    pub rule: String,
}

impl BadField {
    /// Hides secrets and cuts long texts, because both parts may quote what a caller has sent.
    pub fn new(field: impl Into<String>, rule: impl ToString) -> Self {
        let field: String = field.into();
        Self { field: safe_message(&field), rule: safe_message(&rule.to_string()) }
    }

    /// Creates the error for a required field that is not set.
    pub fn missing(field: &str) -> Self {
        Self::new(field, "is not set: it is required")
    }

    /// Puts the field of the parent message in front of the path. Paths are built only for errors,
    /// so that valid messages cost nothing.
    #[must_use]
    pub fn within(self, parent: &str) -> Self {
        Self { field: format!("{parent}.{}", self.field), ..self }
    }

    /// Puts an item of a repeated field of the parent message in front of the path.
    #[must_use]
    pub fn within_item(self, parent: &str, index: usize) -> Self {
        self.within(&format!("{parent}[{index}]"))
    }
}

/// Parses the required request id of a message between nodes.
///
/// # Errors
/// If it does not have 16 bytes.
pub fn parse_request_id(field: &str, bytes: &[u8]) -> Result<RequestId, BadField> {
    let bits = <[u8; 16]>::try_from(bytes);
    let bits = bits.map_err(|_| {
        BadField::new(field, format!("has {} bytes: a request id has 16", bytes.len()))
    })?;
    Ok(RequestId::new(u128::from_be_bytes(bits)))
}

pub(crate) fn request_id_bytes(id: RequestId) -> Vec<u8> {
    id.get().to_be_bytes().to_vec()
}

/// Parses the required key of a connection itself.
///
/// # Errors
/// Names the invalid part: `platform`, `connection` or `scope`.
pub fn parse_key(
    field: &str,
    message: Option<v1::ConnectionKey>,
) -> Result<ConnectionKey, BadField> {
    if message.as_ref().is_some_and(|message| !message.scope.is_empty()) {
        let rule = "is set: must not be, because this call concerns the whole connection";
        return Err(BadField::new("scope", rule).within(field));
    }
    parse_scoped_key(field, message)
}

/// Parses the required key of a connection, or of one of its scopes.
///
/// # Errors
/// Names the invalid part: `platform`, `connection` or `scope`.
pub fn parse_scoped_key(
    field: &str,
    message: Option<v1::ConnectionKey>,
) -> Result<ConnectionKey, BadField> {
    let message = message.ok_or_else(|| BadField::missing(field))?;
    let key = ConnectionKey::new(&message.platform, &message.connection).map_err(|invalid| {
        let part = if ConnectionKey::new(&message.platform, "valid").is_err() {
            "platform"
        } else {
            "connection"
        };
        BadField::new(format!("{field}.{part}"), invalid)
    })?;
    Ok(match parse_scope_name("scope", &message.scope).map_err(|bad| bad.within(field))? {
        Some(scope) => key.with_scope(&scope),
        None => key,
    })
}

pub fn to_key(key: &ConnectionKey) -> v1::ConnectionKey {
    v1::ConnectionKey {
        platform: key.platform().to_owned(),
        connection: key.connection().to_owned(),
        scope: key.scope().unwrap_or_default().to_owned(),
    }
}

pub(crate) const fn epoch(number: u64) -> Epoch {
    Epoch(LogIndex(number))
}

/// Parses the limits of one connection.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_limits(field: &str, messages: &[v1::RateLimit]) -> Result<Limits, BadField> {
    // Checked before parsing, so that thousands of limits cost no work.
    if messages.is_empty() || messages.len() > crate::engine::model::rate::MAX_LIMITS {
        return Err(BadField::new(field, InvalidInput::LimitCount { count: messages.len() }));
    }
    let parsed = messages
        .iter()
        .enumerate()
        .map(|(index, message)| parse_limit(message).map_err(|bad| bad.within_item(field, index)));
    let parsed = parsed.collect::<Result<Vec<_>, _>>()?;
    Limits::new(parsed).map_err(|invalid| BadField::new(field, invalid))
}

/// Parses one limit.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_limit(message: &v1::RateLimit) -> Result<RateLimit, BadField> {
    let limit = parse_kind(message)?;
    let v1::Headroom { reserve, up_to_niceness, pace } = message.headroom.unwrap_or_default();
    let options = OptionFields {
        dimension: parse_dimension_number(message.dimension)?,
        algorithm: parse_algorithm(message.algorithm)?,
        delivery_bound: parse_optional_duration("delivery_bound", message.delivery_bound)?,
        guard: parse_optional_duration("guard", message.guard)?,
        headroom: Headroom::new(reserve, Niceness::new(up_to_niceness), pace),
        follow: message.follow.as_deref(),
    };
    options.apply(limit)
}

/// Parses the field `dimension` of a message.
///
/// # Errors
/// If the number is not known.
pub(crate) fn parse_dimension_number(number: i32) -> Result<Dimension, BadField> {
    match v1::Dimension::try_from(number) {
        Ok(v1::Dimension::Unspecified | v1::Dimension::Units) => Ok(Dimension::Units),
        Ok(v1::Dimension::Tokens) => Ok(Dimension::Tokens),
        Ok(v1::Dimension::InputTokens) => Ok(Dimension::InputTokens),
        Ok(v1::Dimension::OutputTokens) => Ok(Dimension::OutputTokens),
        Err(_) => {
            let kinds = "DIMENSION_UNITS (1), DIMENSION_TOKENS (2), DIMENSION_INPUT_TOKENS (3) or \
                         DIMENSION_OUTPUT_TOKENS (4)";
            Err(BadField::new("dimension", format!("is {number}: must be {kinds}")))
        }
    }
}

pub const fn to_dimension(dimension: Dimension) -> v1::Dimension {
    match dimension {
        Dimension::Units => v1::Dimension::Units,
        Dimension::Tokens => v1::Dimension::Tokens,
        Dimension::InputTokens => v1::Dimension::InputTokens,
        Dimension::OutputTokens => v1::Dimension::OutputTokens,
    }
}

/// Parses a ticket. An empty text is none.
///
/// # Errors
/// If it is damaged.
pub fn parse_ticket(field: &str, text: &str) -> Result<Option<Box<Ticket>>, BadField> {
    let ticket = (!text.is_empty()).then(|| text.parse().map(Box::new));
    ticket.transpose().map_err(|invalid: InvalidInput| BadField::new(field, invalid))
}

/// Converts a ticket. None is an empty text.
pub fn to_ticket(ticket: Option<&Ticket>) -> String {
    ticket.map(Ticket::to_string).unwrap_or_default()
}

/// Parses a duration that may be left out.
///
/// # Errors
/// If it is negative or not normalized.
pub fn parse_optional_duration(
    field: &str,
    message: Option<prost_types::Duration>,
) -> Result<Option<Duration>, BadField> {
    message.map(|message| parse_duration(field, message)).transpose()
}

/// Parses the report of a call from the fields `started_age` and `duration`.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_call_report(
    started_age: Option<prost_types::Duration>,
    duration: Option<prost_types::Duration>,
) -> Result<Option<CallReport>, BadField> {
    let age = parse_optional_duration("started_age", started_age)?;
    let duration = parse_optional_duration("duration", duration)?;
    Ok(age.map(|age| CallReport { age, duration }))
}

/// Converts the report of a call to the fields `started_age` and `duration`.
pub(crate) fn to_call_report(
    report: Option<CallReport>,
) -> (Option<prost_types::Duration>, Option<prost_types::Duration>) {
    let duration = report.and_then(|report| report.duration);
    (report.map(|report| to_duration(report.age)), duration.map(to_duration))
}

fn parse_algorithm(number: i32) -> Result<Algorithm, BadField> {
    match v1::Algorithm::try_from(number) {
        Ok(v1::Algorithm::Unspecified | v1::Algorithm::SlidingWindow) => {
            Ok(Algorithm::SlidingWindow)
        }
        Ok(v1::Algorithm::TokenBucket) => Ok(Algorithm::TokenBucket),
        Ok(v1::Algorithm::LeakyBucket) => Ok(Algorithm::LeakyBucket),
        Ok(v1::Algorithm::GcraVirtual) => Ok(Algorithm::GcraVirtual),
        Ok(v1::Algorithm::GcraContinuous) => Ok(Algorithm::GcraContinuous),
        Err(_) => {
            let rule = "must be ALGORITHM_SLIDING_WINDOW (1), ALGORITHM_TOKEN_BUCKET (2), \
                        ALGORITHM_LEAKY_BUCKET (3), ALGORITHM_GCRA_VIRTUAL (4) or \
                        ALGORITHM_GCRA_CONTINUOUS (5)";
            Err(BadField::new("algorithm", format!("is {number}: {rule}")))
        }
    }
}

/// Parses a required duration.
///
/// # Errors
/// If it is missing, negative or not normalized.
pub fn parse_required_duration(
    field: &str,
    message: Option<prost_types::Duration>,
) -> Result<Duration, BadField> {
    parse_duration(field, message.ok_or_else(|| BadField::missing(field))?)
}

/// Parses a duration.
///
/// # Errors
/// If it is negative or not normalized.
pub fn parse_duration(field: &str, message: prost_types::Duration) -> Result<Duration, BadField> {
    let prost_types::Duration { seconds, nanos } = message;
    let parts = (u64::try_from(seconds), u32::try_from(nanos));
    let (Ok(whole), Ok(rest @ 0..=999_999_999)) = parts else {
        let rule =
            format!("is {seconds}s and {nanos}ns: seconds must be 0 or more, nanos 0 to 999999999");
        return Err(BadField::new(field, rule));
    };
    Ok(Duration::new(whole, rest))
}

/// Converts limits. Margins that use their defaults stay unset.
pub fn to_limits<'a>(limits: impl IntoIterator<Item = &'a RateLimit>) -> Vec<v1::RateLimit> {
    limits.into_iter().map(to_limit).collect()
}

pub fn to_limit(limit: &RateLimit) -> v1::RateLimit {
    v1::RateLimit {
        dimension: to_dimension(limit.dimension()).into(),
        follow: limit.follow().map(|follow| Box::new(to_follow(follow))),
        delivery_bound: limit.configured_delivery_bound().map(to_duration),
        guard: limit.configured_guard().map(to_duration),
        headroom: Some(limit.headroom()).filter(|headroom| headroom.is_some()).map(
            |Headroom { reserve, up_to_niceness, pace, .. }| v1::Headroom {
                reserve,
                up_to_niceness: up_to_niceness.get(),
                pace,
            },
        ),
        algorithm: match limit.algorithm() {
            Algorithm::SlidingWindow => v1::Algorithm::SlidingWindow,
            Algorithm::TokenBucket => v1::Algorithm::TokenBucket,
            Algorithm::LeakyBucket => v1::Algorithm::LeakyBucket,
            Algorithm::GcraVirtual => v1::Algorithm::GcraVirtual,
            Algorithm::GcraContinuous => v1::Algorithm::GcraContinuous,
        }
        .into(),
        ..to_kind(limit)
    }
}

/// Converts a duration; one that does not fit becomes the longest that does.
pub fn to_duration(duration: Duration) -> prost_types::Duration {
    let seconds = i64::try_from(duration.as_secs()).unwrap_or(i64::MAX);
    prost_types::Duration { seconds, nanos: i32::try_from(duration.subsec_nanos()).unwrap_or(0) }
}
/// Parses the label of a request.
///
/// # Errors
/// If it is too long.
#[cfg(feature = "node")]
pub fn parse_label(field: &str, text: &str) -> Result<Option<Label>, BadField> {
    Label::new(text).map_err(|invalid| BadField::new(field, invalid))
}

/// Parses whether a request is a look. Release 0.5 also marks the calls of jobs, with 1 and 2.
///
/// # Errors
/// If the number is not known.
pub(crate) fn parse_is_look(field: &str, number: i32) -> Result<bool, BadField> {
    match number {
        0..=3 => Ok(number == i32::from(v1::JobCall::Look)),
        _ => Err(BadField::new(field, format!("is {number}: must be 0 to 3"))),
    }
}

pub(crate) const fn to_job_call(is_look: bool) -> v1::JobCall {
    if is_look { v1::JobCall::Look } else { v1::JobCall::Unspecified }
}
