//! Definitions of upstreams as messages: the form of the gRPC API and of the ledger.
//!
//! Promises: a parsed upstream follows all rules. An invalid field is named as in the message.

use std::num::NonZeroU16;
use std::sync::Arc;

use prost::Message as _;

use super::fairness::Fairness;
use super::field::{checked_span, complete};
use super::fields::{DEFAULT_NICENESS, MAX_MODEL_GROUPS, MAX_TEXT_BYTES};
use super::keys::check_keys;
use super::part::ScopePart;
use super::routes::Routes;
use super::scopes::Scopes;
use super::target::{check_target, parse_url};
use crate::engine::accounting::ledger::{
    CredentialKey, RegisteredUpstream, UpstreamDefinition, UpstreamName,
};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::{Issuer, Limits, MAX_LIMITS, Niceness, RateLimit};
use crate::gateway::batch::Batching;
use crate::gateway::{ConnectionPart, GatewayConfig, TokenAccounting, Upstream};
use crate::spelling::Redacted;
use crate::wire::fields::{BadField, parse_limit, to_limits};
use crate::wire::v1;

/// Parses an upstream. Fields that are not set get their defaults.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_upstream(message: v1::Upstream) -> Result<(UpstreamName, Upstream), BadField> {
    parse(message, CredentialKey::new(rand::random()))
}

/// Checks an upstream that an operator defines, and encodes it for the ledger.
///
/// # Errors
/// Names the first invalid field. The URL is invalid if this node must not forward requests to it.
pub fn encode_upstream(
    message: v1::Upstream,
    config: &GatewayConfig,
) -> Result<(UpstreamName, RegisteredUpstream), BadField> {
    check_keys(&message)?;
    let (name, upstream) = parse_upstream(message)?;
    check_target(&upstream.url, config).map_err(|bad| BadField::new("url", bad))?;
    Ok((name, encode(&upstream)?))
}

/// Encodes an upstream that a cluster has accepted before. Each forwarded request still checks
/// whether this node may reach its host.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn encode_stored_upstream(
    message: v1::Upstream,
) -> Result<(UpstreamName, RegisteredUpstream), BadField> {
    let (name, upstream) = parse_upstream(message)?;
    Ok((name, encode(&upstream)?))
}

fn encode(upstream: &Upstream) -> Result<RegisteredUpstream, BadField> {
    let bytes: Arc<[u8]> = upstream.message.encode_to_vec().into();
    // Only routes and weights can make a definition too long for the ledger.
    let definition = UpstreamDefinition::try_from(bytes).map_err(|bad| {
        BadField::new("routes", format!("{bad}; shorten the paths, or join routes that are alike"))
    })?;
    Ok(RegisteredUpstream { definition, credential_key: upstream.credential_key })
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
    mut message: v1::Upstream,
    credential_key: CredentialKey,
) -> Result<(UpstreamName, Upstream), BadField> {
    let name = UpstreamName::new(&message.name).map_err(|bad| BadField::new("name", bad))?;
    // Otherwise a tenant could overtake all others by asking for it.
    if !message.fairness_by.is_empty() && message.min_niceness.is_none() {
        message.min_niceness = Some(message.niceness.unwrap_or(DEFAULT_NICENESS));
    }
    complete(&mut message)?;
    let url = parse_url(&message.url).map_err(|bad| BadField::new("url", bad))?;
    let rate_limits = parse_rate_limits(&message.rate_limits)?;
    let limits = declared_limits(&name, &rate_limits)?;
    let routes = Routes::parse(&name, &mut message, &limits)?;
    let scopes = Scopes::parse(&name, &mut message, &routes)?;
    let fairness = Fairness::parse(&mut message, &routes)?;
    let platform = message.platform.get_or_insert_with(|| name.to_string()).clone();
    ConnectionKey::new(&platform, "any").map_err(|bad| BadField::new("platform", bad))?;
    let tokens = message.tokens.as_deref().map(parse_tokens).transpose()?;
    if tokens.is_none() && routes.need_counting(limits.iter().chain(scopes.limits())) {
        let rule = "is not set: required because a limit counts tokens (openai, azure or usage)";
        return Err(BadField::new("tokens", rule));
    }
    let batching = parse_batching(&mut message)?;
    let limit_by = ConnectionPart::parse_all(&message.limit_by)?;
    let is_part = |part: ScopePart| scopes.parts().chain(&fairness.by).any(|used| *used == part);
    // Equal definitions have equal bytes in the ledger, however they were spelled.
    message.name = name.to_string();
    message.url.clone_from(&url);
    message.rate_limits = to_limits(&rate_limits);
    message.limit_by = limit_by.iter().map(ToString::to_string).collect();
    message.model_groups = parse_model_groups(&message.model_groups)?;
    let upstream = Upstream {
        is_model_a_part: limit_by.contains(&ConnectionPart::Model)
            || is_part(ScopePart::Connection(ConnectionPart::Model)),
        uri: url.parse().unwrap_or_default(),
        url,
        limits,
        rate_limits,
        platform,
        limit_by,
        model_groups: message.model_groups.clone(),
        tokens,
        output_estimate: message.output_estimate(),
        niceness: Niceness::new(message.niceness()),
        min_niceness: Niceness::new(message.min_niceness()),
        max_wait: checked_span(message.max_wait),
        first_byte_timeout: checked_span(message.first_byte),
        idle_timeout: checked_span(message.idle),
        max_body_bytes: message.max_body_bytes(),
        early_events: message.early_events,
        no_caller_queues: message.no_caller_queues,
        max_pause: checked_span(message.max_pause),
        penalty: Some(checked_span(message.penalty)).filter(|penalty| !penalty.is_zero()),
        rewrite_urls: message.rewrite_urls,
        routes,
        scopes,
        fairness,
        batching,
        credential_key,
        message,
    };
    Ok((name, upstream))
}

fn parse_batching(message: &mut v1::Upstream) -> Result<Option<Batching>, BadField> {
    let batching = message.batching.take().map(Batching::parse).transpose();
    let batching = batching.map_err(|bad| bad.within("batching"))?;
    if batching.is_some() && (message.tokens.is_some() || message.early_events) {
        let rule = "cannot be combined with tokens and early_events";
        return Err(BadField::new("batching", rule));
    }
    message.batching = batching.as_ref().map(Batching::to_message);
    Ok(batching)
}

/// Parses the field `rate_limits` of an upstream, a route or a scope.
pub(super) fn parse_rate_limits(limits: &[v1::RateLimit]) -> Result<Vec<RateLimit>, BadField> {
    if limits.len() > MAX_LIMITS {
        let count = limits.len();
        return Err(BadField::new("rate_limits", InvalidInput::LimitCount { count }));
    }
    let parse =
        |(index, limit)| parse_limit(limit).map_err(|bad| bad.within_item("rate_limits", index));
    limits.iter().enumerate().map(parse).collect()
}

/// The limits that requests declare. Without any, an operator's limits and pauses still apply.
pub(super) fn declared_limits(
    name: &UpstreamName,
    limits: &[RateLimit],
) -> Result<Limits, BadField> {
    let unlimited = || RateLimit::unlimited().map(Limits::from);
    let limits = if limits.is_empty() { unlimited() } else { Limits::new(limits.iter().copied()) };
    let limits = limits.map_err(|bad| BadField::new("rate_limits", bad))?;
    let [high, low, ..] = crc32fast::hash(name.as_str().as_bytes()).to_be_bytes();
    let number = NonZeroU16::new(u16::from_be_bytes([high, low])).unwrap_or(NonZeroU16::MIN);
    Ok(limits.issued_by(Some(Issuer(number))))
}

fn parse_tokens(name: &str) -> Result<TokenAccounting, BadField> {
    let rule = || format!("is {:?}: must be openai, azure or usage", Redacted::new(name));
    TokenAccounting::from_name(name).ok_or_else(|| BadField::new("tokens", rule()))
}

fn parse_model_groups(groups: &[String]) -> Result<Vec<String>, BadField> {
    // No model's name begins with a space. One that a former release has stored stays valid.
    let trimmed = |group: &String| {
        Some(group.trim()).filter(|name| !name.is_empty()).unwrap_or(group).to_owned()
    };
    let groups: Vec<String> = groups.iter().map(trimmed).collect();
    if groups.len() > MAX_MODEL_GROUPS {
        let rule = format!("has {} groups: must have at most {MAX_MODEL_GROUPS}", groups.len());
        return Err(BadField::new("model_groups", rule));
    }
    let is_invalid = |group: &String| !(1..=MAX_TEXT_BYTES).contains(&group.len());
    if let Some(index) = groups.iter().position(is_invalid) {
        let rule = format!("must be the beginning of a model's name, 1 to {MAX_TEXT_BYTES} bytes");
        return Err(BadField::new(format!("model_groups[{index}]"), rule));
    }
    Ok(groups)
}

#[cfg(test)]
mod tests;
