//! The parts of a request that tell connections, scopes and tenants apart, and how a definition
//! spells them.

use std::fmt;

use axum::http::HeaderName;

use super::fields::{MAX_PARTS, MAX_TEXT_BYTES};
use crate::spelling::Redacted;
use crate::wire::fields::BadField;

/// A part of a request that tells connections apart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConnectionPart {
    /// The credential in the request's headers, as a keyed hash.
    Credential,
    /// The name after `@` in the URL.
    Caller,
    /// The language model.
    Model,
    /// The value of this header. It is hashed if the name is that of a secret.
    Header(String),
    /// The value of this header, as a keyed hash.
    CredentialHeader(String),
    /// The value of this parameter of the query, as a keyed hash.
    CredentialQuery(String),
}

/// A part of a request that tells scopes or tenants apart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::gateway) enum ScopePart {
    Connection(ConnectionPart),
    Method,
    /// The pattern of the request's route.
    Route,
    /// The segment with this name in the pattern of the route.
    Path(String),
    /// This parameter of the query, or this field of a body that is JSON or a form.
    Field(String),
}

impl ConnectionPart {
    /// Parses the field `limit_by`.
    pub(super) fn parse_all(texts: &[String]) -> Result<Vec<Self>, BadField> {
        let rule = "must be credential, caller, model or header:NAME, or for a key elsewhere \
                    credential:header:NAME or credential:query:NAME";
        parse_all("limit_by", texts, Self::parse, rule)
    }

    fn parse(text: &str) -> Option<Self> {
        let header = |name: &str| {
            let name = HeaderName::from_bytes(short(name)?.as_bytes());
            Some(name.ok()?.to_string())
        };
        match *text.splitn(3, ':').map(str::trim).collect::<Vec<_>>() {
            ["credential"] => Some(Self::Credential),
            ["caller"] => Some(Self::Caller),
            ["model"] => Some(Self::Model),
            ["header", name] => header(name).map(Self::Header),
            ["credential", "header", name] => header(name).map(Self::CredentialHeader),
            ["credential", "query", name] => short(name).map(Self::CredentialQuery),
            _ => None,
        }
    }
}

impl ScopePart {
    /// Parses the list `field`, and brings its texts into one spelling.
    pub(super) fn parse_all(field: &str, texts: &mut Vec<String>) -> Result<Vec<Self>, BadField> {
        let rule = "must be credential, caller, model, method, route, header:NAME, path:NAME or \
                    field:NAME, or for a key elsewhere credential:header:NAME or \
                    credential:query:NAME";
        let parts = parse_all(field, texts, Self::parse, rule)?;
        *texts = parts.iter().map(ToString::to_string).collect();
        Ok(parts)
    }

    fn parse(text: &str) -> Option<Self> {
        match *text.splitn(2, ':').map(str::trim).collect::<Vec<_>>() {
            ["method"] => Some(Self::Method),
            ["route"] => Some(Self::Route),
            ["path", name] => short(name).map(Self::Path),
            ["field", name] => short(name).map(Self::Field),
            _ => ConnectionPart::parse(text).map(Self::Connection),
        }
    }

    /// Whether it tells who calls, and not what is called.
    pub(super) const fn names_caller(&self) -> bool {
        match self {
            Self::Connection(part) => !matches!(part, ConnectionPart::Model),
            Self::Method | Self::Route | Self::Path(_) | Self::Field(_) => false,
        }
    }
}

fn short(name: &str) -> Option<String> {
    (1..=MAX_TEXT_BYTES).contains(&name.len()).then(|| name.to_owned())
}

fn parse_all<P: PartialEq + fmt::Display>(
    field: &str,
    texts: &[String],
    parse: fn(&str) -> Option<P>,
    rule: &str,
) -> Result<Vec<P>, BadField> {
    if texts.len() > MAX_PARTS {
        let rule = format!("has {} parts: must have at most {MAX_PARTS}", texts.len());
        return Err(BadField::new(field, rule));
    }
    let mut parts = Vec::with_capacity(texts.len());
    for (index, text) in texts.iter().enumerate() {
        let bad = |rule: String| BadField::new(format!("{field}[{index}]"), rule);
        let part = parse(text).ok_or_else(|| {
            let shown = Redacted::new(text);
            bad(format!("is {shown:?}: {rule}"))
        })?;
        if parts.contains(&part) {
            return Err(bad(format!("repeats {part}: list each part once")));
        }
        parts.push(part);
    }
    Ok(parts)
}

/// Written as in settings and requests, such as `header:x-team`.
impl fmt::Display for ConnectionPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Credential => f.write_str("credential"),
            Self::Caller => f.write_str("caller"),
            Self::Model => f.write_str("model"),
            Self::Header(name) => write!(f, "header:{name}"),
            Self::CredentialHeader(name) => write!(f, "credential:header:{name}"),
            Self::CredentialQuery(name) => write!(f, "credential:query:{name}"),
        }
    }
}

impl fmt::Display for ScopePart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connection(part) => part.fmt(f),
            Self::Method => f.write_str("method"),
            Self::Route => f.write_str("route"),
            Self::Path(name) => write!(f, "path:{name}"),
            Self::Field(name) => write!(f, "field:{name}"),
        }
    }
}
