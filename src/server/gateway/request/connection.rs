//! Which connection a request belongs to: the part of its upstream's limits that it shares.

use axum::http::{HeaderMap, header};

use crate::gateway::upstream::keys::{is_bot_token, looks_like_key};
use crate::gateway::upstream::{ConnectionPart, Upstream};
use crate::wire::fields::BadField;

/// Stands for a part that a request does not have.
pub(super) const ABSENT: &str = "-";

/// Headers that carry a key, besides `Authorization`.
const KEY_HEADERS: [&str; 3] = ["x-api-key", "api-key", "x-goog-api-key"];

/// Where some platforms have their keys instead.
const OTHER_KEY_HEADERS: [&str; 5] = [
    "private-token",
    "x-shopify-access-token",
    "ocp-apim-subscription-key",
    "x-auth-token",
    "apikey",
];
const KEY_PARAMETERS: [&str; 5] = ["key", "api_key", "apikey", "apiKey", "access_token"];

/// Parts of the names of headers whose values must not be shown.
const SECRET_NAMES: [&str; 11] = [
    "key",
    "token",
    "secret",
    "auth",
    "passw",
    "cookie",
    "credential",
    "session",
    "signature",
    "jwt",
    "bearer",
];

/// The values of a request's parts.
#[derive(Clone, Copy)]
pub(in crate::gateway) struct Parts<'a> {
    pub headers: &'a HeaderMap,
    pub query: &'a str,
    /// The name after `@`.
    pub caller: Option<&'a str>,
    /// The language model.
    pub model: Option<&'a str>,
}

/// Returns the connection of a request to the upstream `name`.
///
/// The values of `plain_headers` are not hashed, although their names suggest a secret.
///
/// # Errors
/// If a header that names the connection is not text.
pub(in crate::gateway) fn connection_name(
    name: &str,
    upstream: &Upstream,
    request: Parts<'_>,
    plain_headers: &[String],
) -> Result<String, BadField> {
    if upstream.limit_by.is_empty() {
        return Ok(name.to_owned());
    }
    // Requests without a name stay in the upstream's usual connection.
    let request = Parts { caller: request.caller.or(Some(name)), ..request };
    let parts = upstream.limit_by.iter().map(|part| {
        let value = if let ConnectionPart::Header(name) = part
            && plain_headers.contains(name)
            && !is_credential(name)
        {
            text_of(request.headers, name)?
        } else {
            part_value(part, upstream, request)?
        };
        Ok(value.filter(|value| !value.is_empty()).unwrap_or_else(|| ABSENT.to_owned()))
    });
    Ok(parts.collect::<Result<Vec<_>, BadField>>()?.join("/"))
}

/// Returns the value of a part, or its hash if it is a secret.
///
/// # Errors
/// If it is a header that is not text.
pub(super) fn part_value(
    part: &ConnectionPart,
    upstream: &Upstream,
    request: Parts<'_>,
) -> Result<Option<String>, BadField> {
    let Parts { headers, query, caller, model } = request;
    let hashed = |secret: Option<&[u8]>| Ok(secret.map(|secret| hash_of(upstream, secret)));
    match part {
        ConnectionPart::Credential => {
            let in_query = KEY_PARAMETERS.iter().find_map(|name| parameter(query, name));
            hashed(credential(headers).or(in_query.as_deref()))
        }
        ConnectionPart::Caller => Ok(caller.map(str::to_owned)),
        ConnectionPart::Model => Ok(model.map(str::to_owned)),
        ConnectionPart::CredentialQuery(name) => hashed(parameter(query, name).as_deref()),
        ConnectionPart::CredentialHeader(name) => hashed(value(headers, name)),
        ConnectionPart::Header(name) if is_credential(name) => hashed(credential(headers)),
        ConnectionPart::Header(name) if is_secret(name) => hashed(value(headers, name)),
        ConnectionPart::Header(name) => text_of(headers, name),
    }
}

fn text_of(headers: &HeaderMap, name: &str) -> Result<Option<String>, BadField> {
    let value = headers.get(name).map(|value| str::from_utf8(value.as_bytes()));
    let rule = "is not text: it names the connection or a scope, and must be UTF-8";
    value.transpose().map(|text| text.map(str::to_owned)).map_err(|_| BadField::new(name, rule))
}

fn is_credential(name: &str) -> bool {
    name.eq_ignore_ascii_case("authorization")
        || KEY_HEADERS.iter().any(|key| name.eq_ignore_ascii_case(key))
}

pub(super) fn is_secret(name: &str) -> bool {
    SECRET_NAMES.iter().any(|part| name.contains(part))
}

/// The segment `{name}` of a path as it appears in a name: hashed if it may be a key.
///
/// Operators address connections and scopes by ids, so these stay readable: by the name of the
/// segment, or because they are hexadecimal, which most ids are and few keys.
pub(in crate::gateway) fn shown_segment(upstream: &Upstream, name: &str, value: &str) -> String {
    let name = name.to_ascii_lowercase();
    let is_hexadecimal = value.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
    let may_be_key = ["bot", "hook"].iter().any(|word| name.contains(word))
        || (looks_like_key(value) && !is_hexadecimal);
    if is_secret(&name) || is_bot_token(value) || (may_be_key && !name.ends_with("id")) {
        return hash_of(upstream, value.as_bytes());
    }
    value.to_owned()
}

fn value<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a [u8]> {
    Some(headers.get(name)?.as_bytes().trim_ascii()).filter(|value| !value.is_empty())
}

/// The decoded value of a parameter, so that each spelling of a key has the same queue.
fn parameter(query: &str, name: &str) -> Option<Vec<u8>> {
    let mut pairs = form_urlencoded::parse(query.as_bytes());
    let (_, value) = pairs.find(|(other, value)| other == name && !value.is_empty())?;
    Some(value.into_owned().into_bytes())
}

/// Returns the credential of a request, without its scheme.
pub(in crate::gateway) fn credential(headers: &HeaderMap) -> Option<&[u8]> {
    let authorization = headers.get(header::AUTHORIZATION).map(|value| {
        let value = value.as_bytes();
        let scheme = value.iter().position(|byte| *byte == b' ').unwrap_or_default();
        value.split_at(scheme).1.trim_ascii()
    });
    let mut names = KEY_HEADERS.iter().chain(&OTHER_KEY_HEADERS);
    let authorization = authorization.filter(|credential| !credential.is_empty());
    authorization.or_else(|| names.find_map(|name| value(headers, name)))
}

/// Returns a hash of a secret that cannot be reversed without the upstream's key.
pub(super) fn hash_of(upstream: &Upstream, secret: &[u8]) -> String {
    let hash = hmac_sha256::HMAC::mac(secret, upstream.credential_key.as_bytes());
    let [a, b, c, d, e, f, g, h, ..] = hash;
    format!("{:016x}", u64::from_be_bytes([a, b, c, d, e, f, g, h]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gateway::upstream::example::upstream;

    fn name(limit_by: &[ConnectionPart], headers: &[(&'static str, &str)]) -> String {
        let upstream = Upstream { limit_by: limit_by.to_vec(), ..upstream("https://api.example") };
        let headers = headers
            .iter()
            .map(|(name, value)| (header::HeaderName::from_static(name), value.parse().unwrap()));
        let plain = ["x-partition-key".to_owned(), "x-api-key".to_owned()];
        let request =
            Parts { headers: &headers.collect(), query: "", caller: None, model: Some("gpt") };
        connection_name("u", &upstream, request, &plain).unwrap()
    }

    #[test]
    fn a_header_that_suggests_a_secret_is_hashed_unless_it_is_listed_as_plain() {
        let by = |header: &'static str| {
            name(&[ConnectionPart::Header(header.to_owned())], &[(header, "acme")])
        };
        assert_eq!(by("x-partition-key"), "acme");
        assert_eq!([by("x-shop-token").len(), by("x-api-key").len()], [16, 16]);
    }

    #[test]
    fn the_token_of_a_bot_is_hashed_even_if_its_segment_is_called_an_id() {
        let shown = |value| shown_segment(&upstream("https://api.example"), "bot_id", value);
        assert_eq!(shown("123"), "123");
        assert!(!shown("bot123:secret").contains("secret"));
    }

    #[test]
    fn parts_are_joined_and_absent_ones_replaced() {
        let team = ConnectionPart::Header("x-team".to_owned());
        assert_eq!(name(&[], &[("x-team", "a")]), "u");
        assert_eq!(name(&[ConnectionPart::Model, team.clone()], &[("x-team", "a")]), "gpt/a");
        assert_eq!(name(&[team, ConnectionPart::Credential], &[]), "-/-");
    }

    #[test]
    fn a_credential_is_the_same_in_every_header_and_never_shown() {
        let id = |header, value| name(&[ConnectionPart::Credential], &[(header, value)]);
        let bearer = id("authorization", "Bearer secret-a");
        assert_eq!(bearer.len(), 16);
        assert!(bearer.bytes().all(|digit| digit.is_ascii_hexdigit()));
        for header in ["x-api-key", "api-key", "x-goog-api-key"] {
            assert_eq!(id(header, "secret-a"), bearer);
            // An operator may also name the header itself.
            let by_header =
                name(&[ConnectionPart::Header(header.to_owned())], &[(header, "secret-a")]);
            assert_eq!(by_header, bearer);
        }
        assert_ne!(id("authorization", "Bearer secret-b"), bearer);
    }
}
