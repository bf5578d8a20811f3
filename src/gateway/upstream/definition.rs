//! Definitions of upstreams as messages: the form of the gRPC API and of the ledger.
//!
//! Promises: a parsed upstream follows all rules. An invalid field is named as in the message.

use std::num::{NonZeroU16, NonZeroU64};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderName;
use prost::Message as _;

use super::target::{check_target, parse_url};
use crate::engine::cost::Dimension;
use crate::engine::invalid::InvalidInput;
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{CredentialKey, RegisteredUpstream, UpstreamDefinition, UpstreamName};
use crate::engine::rate::{Issuer, Limits, MAX_LIMITS, Niceness, RateLimit};
use crate::gateway::batch::Batching;
use crate::gateway::{ConnectionPart, GatewayConfig, TokenAccounting, Upstream};
use crate::wire::fields::{BadField, parse_duration, parse_limit, to_duration, to_limits};
use crate::wire::v1;

const MAX_LIMIT_BY: usize = 4;
const MAX_MODEL_GROUPS: usize = 64;

/// The maximum length of a header name or a model prefix in bytes. With it, each valid definition
/// is shorter than the ledger's maximum.
const MAX_TEXT_BYTES: usize = 128;

const MAX_OUTPUT_ESTIMATE: u32 = 1_000_000;
const DAY: Duration = Duration::from_secs(86_400);

/// The defaults of the fields that have a value in every upstream.
pub(in crate::gateway) const OUTPUT_ESTIMATE: u32 = 1_000;
pub(in crate::gateway) const NICENESS: Niceness = Niceness::new(3);
pub(in crate::gateway) const MIN_NICENESS: Niceness = Niceness::URGENT;
pub(in crate::gateway) const MAX_WAIT: Duration = Duration::from_secs(180);
pub(in crate::gateway) const FIRST_BYTE: Duration = Duration::from_secs(600);
pub(in crate::gateway) const IDLE: Duration = Duration::from_secs(300);
pub(in crate::gateway) const MAX_BODY_BYTES: u64 = 512 << 20;

/// Parses an upstream. Fields that are not set get their defaults.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_upstream(message: v1::Upstream) -> Result<(UpstreamName, Upstream), BadField> {
    parse(message, CredentialKey::new(rand::random()))
}

/// Checks an upstream that an operator defines, and encodes it for the ledger.
///
/// # Errors
/// Names the first invalid field. The URL is invalid if this node must not forward requests to it.
pub(crate) fn encode_upstream(
    message: v1::Upstream,
    config: &GatewayConfig,
) -> Result<(UpstreamName, RegisteredUpstream), BadField> {
    let (name, upstream) = parse_upstream(message)?;
    check_target(&upstream.url, config).map_err(|bad| BadField::new("url", bad))?;
    let bytes: Arc<[u8]> = to_upstream(&name, &upstream).encode_to_vec().into();
    // The limits of all fields together are lower than that of the ledger.
    let definition =
        UpstreamDefinition::try_from(bytes).map_err(|bad| BadField::new("upstream", bad))?;
    Ok((name, RegisteredUpstream { definition, credential_key: upstream.credential_key }))
}

/// Decodes an upstream from the ledger.
///
/// # Errors
/// If a later release has defined it in a way that this one does not understand.
pub(in crate::gateway) fn decode_upstream(
    registered: &RegisteredUpstream,
) -> Result<Upstream, BadField> {
    let message = v1::Upstream::decode(registered.definition.as_bytes())
        .map_err(|error| BadField::new("upstream", error))?;
    parse(message, registered.credential_key).map(|(_, upstream)| upstream)
}

fn parse(
    message: v1::Upstream,
    credential_key: CredentialKey,
) -> Result<(UpstreamName, Upstream), BadField> {
    let name = UpstreamName::new(&message.name).map_err(|bad| BadField::new("name", bad))?;
    if message.url.is_empty() {
        return Err(BadField::missing("url"));
    }
    let url = parse_url(&message.url).map_err(|bad| BadField::new("url", bad))?;
    if message.rate_limits.len() > MAX_LIMITS {
        let count = message.rate_limits.len();
        return Err(BadField::new("rate_limits", InvalidInput::LimitCount { count }));
    }
    let limits = message.rate_limits.iter().enumerate().map(|(index, limit)| {
        parse_limit(limit).map_err(|bad| bad.within_item("rate_limits", index))
    });
    let rate_limits = limits.collect::<Result<Vec<_>, _>>()?;
    let platform = message.platform.unwrap_or_else(|| name.to_string());
    ConnectionKey::new(&platform, "any").map_err(|bad| BadField::new("platform", bad))?;
    let tokens = message.tokens.as_deref().map(parse_tokens).transpose()?;
    if tokens.is_none() && rate_limits.iter().any(|limit| limit.dimension() != Dimension::Units) {
        let rule = "is not set: required because a limit counts tokens (openai, azure or usage)";
        return Err(BadField::new("tokens", rule));
    }
    let output_estimate = message.output_estimate.unwrap_or(OUTPUT_ESTIMATE);
    if !(1..=MAX_OUTPUT_ESTIMATE).contains(&output_estimate) {
        let rule = format!("is {output_estimate}: must be 1 to {MAX_OUTPUT_ESTIMATE} tokens");
        return Err(BadField::new("output_estimate", rule));
    }
    let max_body_bytes = message.max_body_bytes.unwrap_or(MAX_BODY_BYTES);
    if NonZeroU64::new(max_body_bytes).is_none() {
        return Err(BadField::new("max_body_bytes", "is 0: must be at least 1"));
    }
    let batching = message.batching.map(Batching::parse).transpose();
    let batching = batching.map_err(|bad| bad.within("batching"))?;
    if batching.is_some() && (tokens.is_some() || message.early_events) {
        let rule = "cannot be combined with tokens and early_events";
        return Err(BadField::new("batching", rule));
    }
    let upstream = Upstream {
        url,
        limits: declared_limits(&name, &rate_limits)
            .map_err(|bad| BadField::new("rate_limits", bad))?,
        rate_limits,
        platform,
        limit_by: parse_limit_by(&message.limit_by)?,
        model_groups: parse_model_groups(&message.model_groups)?,
        tokens,
        output_estimate,
        niceness: message.niceness.map_or(NICENESS, Niceness::new),
        min_niceness: message.min_niceness.map_or(MIN_NICENESS, Niceness::new),
        max_wait: span("max_wait", message.max_wait, MAX_WAIT, Duration::ZERO..=DAY)?,
        first_byte_timeout: timeout("first_byte", message.first_byte, FIRST_BYTE)?,
        idle_timeout: timeout("idle", message.idle, IDLE)?,
        max_body_bytes,
        early_events: message.early_events,
        no_caller_queues: message.no_caller_queues,
        batching,
        credential_key,
    };
    Ok((name, upstream))
}

/// The limits that requests declare. Without any, an operator's limits and pauses still apply.
pub(in crate::gateway) fn declared_limits(
    name: &UpstreamName,
    limits: &[RateLimit],
) -> Result<Limits, InvalidInput> {
    let limits = if limits.is_empty() {
        let unlimited = RateLimit::new(u32::MAX, Duration::from_secs(1))?;
        unlimited.with_delivery_bound(Duration::ZERO)?.with_guard(Duration::ZERO)?.into()
    } else {
        Limits::new(limits.iter().copied())?
    };
    let [high, low, ..] = crc32fast::hash(name.as_str().as_bytes()).to_be_bytes();
    let number = NonZeroU16::new(u16::from_be_bytes([high, low])).unwrap_or(NonZeroU16::MIN);
    Ok(limits.issued_by(Some(Issuer(number))))
}

fn parse_tokens(name: &str) -> Result<TokenAccounting, BadField> {
    let start: String = name.chars().take(MAX_TEXT_BYTES).collect();
    let rule = || format!("is {start:?}: must be openai, azure or usage");
    TokenAccounting::from_name(name).ok_or_else(|| BadField::new("tokens", rule()))
}

fn parse_limit_by(parts: &[String]) -> Result<Vec<ConnectionPart>, BadField> {
    if parts.len() > MAX_LIMIT_BY {
        let rule = format!("has {} parts: must have at most {MAX_LIMIT_BY}", parts.len());
        return Err(BadField::new("limit_by", rule));
    }
    let mut parsed = Vec::with_capacity(parts.len());
    for (index, text) in parts.iter().enumerate() {
        let bad = |rule: &str| BadField::new(format!("limit_by[{index}]"), rule);
        let part = parse_part(text).ok_or_else(|| {
            let start: String = text.chars().take(MAX_TEXT_BYTES).collect();
            bad(&format!(
                "is {start:?}: must be credential, model or header:NAME, or for a key elsewhere \
                 credential:header:NAME or credential:query:NAME"
            ))
        })?;
        if parsed.contains(&part) {
            return Err(bad(&format!("repeats {part}: list each part once")));
        }
        parsed.push(part);
    }
    Ok(parsed)
}

fn parse_part(text: &str) -> Option<ConnectionPart> {
    let is_short = |name: &&str| (1..=MAX_TEXT_BYTES).contains(&name.len());
    let header = |name: &str| {
        let name = HeaderName::from_bytes(Some(name).filter(is_short)?.as_bytes());
        Some(name.ok()?.to_string())
    };
    match *text.splitn(3, ':').map(str::trim).collect::<Vec<_>>() {
        ["credential"] => Some(ConnectionPart::Credential),
        ["model"] => Some(ConnectionPart::Model),
        ["header", name] => header(name).map(ConnectionPart::Header),
        ["credential", "header", name] => header(name).map(ConnectionPart::CredentialHeader),
        ["credential", "query", name] if is_short(&name) => {
            Some(ConnectionPart::CredentialQuery(name.to_owned()))
        }
        _ => None,
    }
}

fn parse_model_groups(groups: &[String]) -> Result<Vec<String>, BadField> {
    // No model's name begins with a space. One that a former release has stored stays valid.
    let trimmed =
        |group: &String| Some(group.trim()).filter(|it| !it.is_empty()).unwrap_or(group).to_owned();
    let groups: Vec<String> = groups.iter().map(trimmed).collect();
    if groups.len() > MAX_MODEL_GROUPS {
        let rule = format!("has {} prefixes: must have at most {MAX_MODEL_GROUPS}", groups.len());
        return Err(BadField::new("model_groups", rule));
    }
    let is_invalid = |group: &String| !(1..=MAX_TEXT_BYTES).contains(&group.len());
    if let Some(index) = groups.iter().position(is_invalid) {
        let rule = format!("must be the beginning of a model's name, 1 to {MAX_TEXT_BYTES} bytes");
        return Err(BadField::new(format!("model_groups[{index}]"), rule));
    }
    Ok(groups)
}

fn timeout(
    field: &str,
    message: Option<prost_types::Duration>,
    default: Duration,
) -> Result<Duration, BadField> {
    span(field, message, default, Duration::from_secs(1)..=DAY)
}

fn span(
    field: &str,
    message: Option<prost_types::Duration>,
    default: Duration,
    range: RangeInclusive<Duration>,
) -> Result<Duration, BadField> {
    let span = message.map_or(Ok(default), |message| parse_duration(field, message))?;
    if range.contains(&span) {
        return Ok(span);
    }
    let (least, most) = (range.start().as_secs(), range.end().as_secs());
    let rule = format!("is {} s: must be {least} to {most} s", span.as_secs_f64());
    Err(BadField::new(field, rule))
}

/// Converts an upstream. All fields are set.
pub(crate) fn to_upstream(name: &UpstreamName, upstream: &Upstream) -> v1::Upstream {
    v1::Upstream {
        name: name.to_string(),
        url: upstream.url.clone(),
        rate_limits: to_limits(&upstream.rate_limits),
        platform: Some(upstream.platform.clone()),
        limit_by: upstream.limit_by.iter().map(ToString::to_string).collect(),
        model_groups: upstream.model_groups.clone(),
        tokens: upstream.tokens.map(|tokens| tokens.name().to_owned()),
        output_estimate: Some(upstream.output_estimate),
        niceness: Some(upstream.niceness.get()),
        min_niceness: Some(upstream.min_niceness.get()),
        max_wait: Some(to_duration(upstream.max_wait)),
        first_byte: Some(to_duration(upstream.first_byte_timeout)),
        idle: Some(to_duration(upstream.idle_timeout)),
        max_body_bytes: Some(upstream.max_body_bytes),
        early_events: upstream.early_events,
        no_caller_queues: upstream.no_caller_queues,
        batching: upstream.batching.as_ref().map(Batching::to_message),
    }
}

#[cfg(test)]
mod tests;
