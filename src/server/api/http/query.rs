//! Reads the percent-encoded path and query of a request.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use percent_encoding::percent_decode_str;

use super::message::parse_key;
use crate::engine::model::key::ConnectionKey;
use crate::serving::HttpError;
use crate::wire::admin::within_scope;
use crate::wire::fields::BadField;

/// The parameters of a query. Each name occurs once.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Query(Vec<(String, String)>);

impl<S: Sync> FromRequestParts<S> for Query {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpError> {
        Ok(Self::of(parts)?)
    }
}

/// Marks a request whose query an extractor has read.
#[derive(Debug, Clone, Copy)]
struct IsRead;

/// The query of a request, if its handler reads none.
pub(super) fn unread_query(parts: &Parts) -> Option<&str> {
    parts.uri.query().filter(|_| parts.extensions.get::<IsRead>().is_none())
}

impl Query {
    fn of(parts: &mut Parts) -> Result<Self, BadField> {
        let Some(query) = parts.uri.query() else { return Ok(Self::default()) };
        parts.extensions.insert(IsRead);
        Self::parse(query)
    }

    fn parse(query: &str) -> Result<Self, BadField> {
        let mut parameters: Vec<(String, String)> = Vec::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()).into_owned() {
            // The library replaces invalid UTF-8, which would give different names the same text.
            if value.contains(char::REPLACEMENT_CHARACTER) {
                decode(&name, query)?;
            }
            if parameters.iter().any(|(other, _)| *other == name) {
                return Err(BadField::new(name, "is set more than once"));
            }
            parameters.push((name, value));
        }
        decode("query", query)?;
        Ok(Self(parameters))
    }

    /// Rejects parameters with other names than these.
    ///
    /// # Errors
    /// Names the first unknown parameter.
    pub(super) fn allow_only(self, names: &[&str]) -> Result<Self, BadField> {
        let known = || {
            if names.is_empty() {
                "has no parameters".to_owned()
            } else {
                format!("has the parameters {}", names.join(", "))
            }
        };
        match self.0.iter().find(|(name, _)| !names.contains(&name.as_str())) {
            Some((name, _)) => {
                Err(BadField::new(name.clone(), format!("is unknown: this path {}", known())))
            }
            None => Ok(self),
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// Returns a required parameter.
    ///
    /// # Errors
    /// If it is missing.
    pub(super) fn required(&self, name: &str) -> Result<&str, BadField> {
        self.get(name).ok_or_else(|| BadField::missing(name))
    }

    /// Returns a number from 1 to `max`, or `default` if the parameter is missing.
    ///
    /// # Errors
    /// If it has another value.
    pub(super) fn number_up_to(&self, name: &str, default: u32, max: u32) -> Result<u32, BadField> {
        let Some(value) = self.get(name) else { return Ok(default) };
        let number = value.parse().ok().filter(|number| (1..=max).contains(number));
        number.ok_or_else(|| BadField::new(name, format!("is {value:?}: must be 1 to {max}")))
    }

    /// Returns a number from 0 to `max`, or 0 if the parameter is missing.
    ///
    /// # Errors
    /// If it has another value.
    pub(super) fn number_from_zero(&self, name: &str, max: u32) -> Result<usize, BadField> {
        let value = self.get(name).unwrap_or("0");
        let number = value.parse().ok().filter(|number: &u32| *number <= max);
        let bad = || BadField::new(name, format!("is {value:?}: must be 0 to {max}"));
        Ok(number.ok_or_else(bad)? as usize)
    }
}

/// The variable segments of a path: a name, platform and connection, or the path of a client's run.
#[derive(Debug)]
pub(super) struct PathSegments<const COUNT: usize>(pub(super) [String; COUNT]);

impl<S: Sync, const COUNT: usize> FromRequestParts<S> for PathSegments<COUNT> {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpError> {
        let segments = decode_segments(parts)?;
        Query::of(parts)?.allow_only(&[])?;
        Ok(Self(segments))
    }
}

/// The platform and the connection of a path, with the parameter `scope` of its query.
#[derive(Debug)]
pub(super) struct ScopedKey(pub(super) ConnectionKey);

impl<S: Sync> FromRequestParts<S> for ScopedKey {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpError> {
        let [platform, connection] = decode_segments(parts)?;
        let query = Query::of(parts)?.allow_only(&["scope"])?;
        Ok(Self(within_scope(parse_key(&platform, &connection)?, query.get("scope"))?))
    }
}

/// The platform and the connection of a path. Its query is left to the handler.
#[derive(Debug)]
pub(super) struct PathKey(pub(super) ConnectionKey);

impl<S: Sync> FromRequestParts<S> for PathKey {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpError> {
        let [platform, connection] = decode_segments(parts)?;
        Ok(Self(parse_key(&platform, &connection)?))
    }
}

fn decode_segments<const COUNT: usize>(parts: &Parts) -> Result<[String; COUNT], BadField> {
    // They follow the first two segments, such as `/v1/limits`. Each is decoded after the split,
    // because a name can contain an encoded slash.
    let mut encoded = parts.uri.path().split('/').skip(3);
    let mut segments = [const { String::new() }; COUNT];
    let names = match COUNT {
        1 => &["name"][..],
        2 => &["platform", "connection"],
        _ => &["name", "runs", "token"],
    };
    for (segment, name) in segments.iter_mut().zip(names) {
        *segment = decode(name, encoded.next().unwrap_or_default())?;
    }
    Ok(segments)
}

fn decode(name: &str, encoded: &str) -> Result<String, BadField> {
    let decoded = percent_decode_str(encoded).decode_utf8();
    decoded
        .map(String::from)
        .map_err(|_| BadField::new(name, format!("is {encoded:?}: must be percent-encoded UTF-8")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_decoded_and_checked() {
        let query = Query::parse("platform=a%2Fb&connection=x+y%25&empty").unwrap();
        assert_eq!(
            (query.get("platform"), query.get("connection"), query.get("empty")),
            (Some("a/b"), Some("x y%"), Some(""))
        );
        let parse_top = |query: &str| {
            Query::parse(query)
                .and_then(|query| query.allow_only(&["top"])?.number_up_to("top", 20, 100))
        };
        assert_eq!(parse_top(""), Ok(20));
        assert_eq!(parse_top("top=100"), Ok(100));
        for (query, field) in [
            ("top=0", "top"),
            ("top=x", "top"),
            ("top=1&top=2", "top"),
            ("tap=1", "tap"),
            ("top=%ff", "top"),
            ("%ff=1", "query"),
        ] {
            assert_eq!(parse_top(query).unwrap_err().field, field, "{query}");
        }
    }
}
