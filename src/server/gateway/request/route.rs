//! The route of a request: `/proxy/NAME[@CALLER][~NICENESS]/REST?QUERY`.

use std::borrow::Cow;

use axum::http::Uri;
use percent_encoding::percent_decode_str;

use crate::engine::model::rate::Niceness;
use crate::wire::fields::BadField;

/// The path under which the gateway serves its upstreams.
pub(crate) const PREFIX: &str = "/proxy/";

/// The parts of a request's path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::gateway) struct Route {
    /// The name of the upstream.
    pub upstream: String,
    /// The name of the caller. In a request that another node relays, the name of the connection.
    pub caller: Option<String>,
    pub niceness: Option<Niceness>,
    /// The first part as the client has sent it, for links back to this route.
    pub segment: String,
    /// The path on the upstream, as the client has sent it: empty, or with a slash in front.
    pub rest: String,
}

impl Route {
    /// Parses the path of a request.
    ///
    /// # Errors
    /// Names the invalid part.
    pub(in crate::gateway) fn parse(uri: &Uri) -> Result<Self, BadField> {
        let path = uri.path().strip_prefix(PREFIX).unwrap_or_default();
        let (segment, rest) = path.split_at(path.find('/').unwrap_or(path.len()));
        let text = decode("path", segment)?;
        let (text, niceness) = match text.rsplit_once('~') {
            Some((text, number)) => (text, Some(parse_niceness("path", number)?)),
            None => (text.as_ref(), None),
        };
        let (upstream, caller) = match text.split_once('@') {
            Some((upstream, caller)) => (upstream, Some(caller.to_owned())),
            None => (text, None),
        };
        if let Some(step) =
            decode("path", rest)?.split(['/', '\\']).find(|segment| matches!(*segment, "." | ".."))
        {
            return Err(BadField::new(
                "path",
                format!("contains {step:?}: must have no dot segments"),
            ));
        }
        Ok(Self {
            upstream: upstream.to_owned(),
            caller,
            niceness,
            segment: segment.to_owned(),
            rest: rest.to_owned(),
        })
    }
}

fn decode<'a>(field: &str, text: &'a str) -> Result<Cow<'a, str>, BadField> {
    percent_decode_str(text)
        .decode_utf8()
        .map_err(|_| BadField::new(field, format!("is {text:?}: must be percent-encoded UTF-8")))
}

/// Parses a niceness.
///
/// # Errors
/// If it is not a whole number of 32 bits.
pub(in crate::gateway) fn parse_niceness(field: &str, text: &str) -> Result<Niceness, BadField> {
    let is_number = !text.is_empty() && text.bytes().all(|digit| digit.is_ascii_digit());
    let number = text.parse().ok().filter(|_| is_number);
    number.map(Niceness::new).ok_or_else(|| {
        let rule =
            format!("has the niceness {text:?}: must be a whole number from 0 to {}", u32::MAX);
        BadField::new(field, rule)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(path: &str) -> Result<Route, BadField> {
        Route::parse(&path.parse().unwrap())
    }

    #[test]
    fn the_first_segment_names_upstream_caller_and_niceness() {
        for (path, upstream, caller, niceness, rest) in [
            ("/proxy/openai/v1/models?a=b", "openai", None, None, "/v1/models"),
            ("/proxy/openai", "openai", None, None, ""),
            ("/proxy/openai/", "openai", None, None, "/"),
            ("/proxy/openai@team~7/v1", "openai", Some("team"), Some(7), "/v1"),
            ("/proxy/openai~0/v1", "openai", None, Some(0), "/v1"),
            ("/proxy/openai%40a%2Fb%7E9/v1", "openai", Some("a/b"), Some(9), "/v1"),
            ("/proxy/u/a%2Fb//c/.hidden/..x", "u", None, None, "/a%2Fb//c/.hidden/..x"),
        ] {
            let route = parse(path).unwrap();
            let parts = (route.upstream.as_str(), route.caller.as_deref(), route.niceness);
            assert_eq!(parts, (upstream, caller, niceness.map(Niceness::new)), "{path}");
            assert_eq!(route.rest, rest);
        }
    }

    #[test]
    fn dot_segments_and_invalid_numbers_are_rejected() {
        for path in [
            "/proxy/u/../a",
            "/proxy/u/%2e%2e/a",
            "/proxy/u/a/.%2E",
            "/proxy/u/./a",
            "/proxy/u/a%2F..%2Fb",
            "/proxy/u/..%5Cb",
            "/proxy/u~x/a",
            "/proxy/u~/a",
            "/proxy/u~+1/a",
            "/proxy/u~4294967296/a",
            "/proxy/u%ff/a",
        ] {
            assert!(parse(path).is_err(), "{path}");
        }
    }
}
