//! Reads request bodies: JSON objects of bounded size, within a timeout.

use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody as _};
use axum::extract::{FromRequest, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use axum::middleware::Next;
use axum::response::Response;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::extras::{self, Fields};
use super::query::unread_query;
use crate::api::MAX_MESSAGE_BYTES;
use crate::clock;
use crate::serving::HttpError;
use crate::spelling::without_mark;
use crate::wire::fields::BadField;
use crate::wire::json::value::JsonObject;

/// Time that a client has to send the body.
pub(super) const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// The parameters by which routes without a body select what they return.
const SELECTORS: &[&str] =
    &["requestId", "top", "offset", "count", "pageSize", "pageToken", "search", "sort", "after"];

/// The deserialized body of a request.
#[derive(Debug)]
pub(super) struct JsonBody<T>(pub(super) T);

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for JsonBody<T> {
    type Rejection = HttpError;

    async fn from_request(request: Request, _: &S) -> Result<Self, HttpError> {
        let (head, body) = request.into_parts();
        wrong_type(&head.headers).map_or(Ok(()), Err)?;
        let bytes = read(body).await?;
        check_unread_query::<T>(&head, &bytes)?;
        Ok(Self(parse(&bytes)?))
    }
}

/// A body that may be left out, which stands for its default. It may have harmless extras, so `T`
/// must allow unknown fields.
#[derive(Debug)]
pub(super) struct OptionalBody<T>(pub(super) T);

impl<S: Sync, T: DeserializeOwned + Default> FromRequest<S> for OptionalBody<T> {
    type Rejection = HttpError;

    async fn from_request(request: Request, _: &S) -> Result<Self, HttpError> {
        let (head, body) = request.into_parts();
        let bytes = read(body).await?;
        check_unread_query::<T>(&head, &bytes)?;
        let known = extras::field_names::<T>();
        let (own, others): (Fields, Fields) = fields_of(&head, &bytes)?
            .into_iter()
            .partition(|(name, _)| known.contains(&name.as_str()));
        let remedy = format!("this body has only {}", known.join(" and "));
        extras::check(&others, known, &extras::stated_by(&head.uri), &remedy)?;
        if own.is_empty() {
            return Ok(Self(T::default()));
        }
        wrong_type(&head.headers).map_or(Ok(()), Err)?;
        Ok(Self(parse(&bytes)?))
    }
}

/// A layer for routes without a body. It refuses a body that is meant to have an effect.
pub(super) async fn discard_body(request: Request, next: Next) -> Result<Response, HttpError> {
    let (head, body) = request.into_parts();
    if !body.is_end_stream() {
        let bytes = read(body).await?;
        let remedy = format!("{} has no body; use the path and the query", head.method);
        let stated = extras::stated_by(&head.uri);
        extras::check(&fields_of(&head, &bytes)?, SELECTORS, &stated, &remedy)?;
    }
    Ok(next.run(Request::from_parts(head, Body::empty())).await)
}

/// Refuses a parameter that belongs into the body `T`, if the handler reads no query.
fn check_unread_query<T: DeserializeOwned>(head: &Parts, body: &[u8]) -> Result<(), BadField> {
    let Some(query) = unread_query(head) else { return Ok(()) };
    // The caller reports an invalid body.
    let stated: Fields = parse(body).unwrap_or_default();
    let remedy = "this path has no parameters; use the fields of its body";
    extras::check(&extras::of_form(query.as_bytes()), extras::field_names::<T>(), &stated, remedy)
}

/// The fields of a body that is a JSON object, or a form as `curl -d reason=incident` sends it.
fn fields_of(head: &Parts, bytes: &[u8]) -> Result<Fields, BadField> {
    if says_nothing(bytes) {
        return Ok(Fields::new());
    }
    let is_form =
        wrong_type(&head.headers).is_some() && bytes.first().is_some_and(u8::is_ascii_alphabetic);
    if is_form { Ok(extras::of_form(bytes)) } else { parse(bytes) }
}

/// Whether these bytes are what HTTP clients send for no body.
fn says_nothing(bytes: &[u8]) -> bool {
    let letters = without_mark(bytes).iter().filter(|byte| !byte.is_ascii_whitespace());
    [&b""[..], b"{}", b"null", b"\"\""].into_iter().any(|nothing| letters.clone().eq(nothing))
}

/// The error for a body that is not declared as JSON.
fn wrong_type(headers: &HeaderMap) -> Option<HttpError> {
    let kind = headers.get(header::CONTENT_TYPE);
    let essence = kind.and_then(|kind| kind.to_str().ok()).and_then(|kind| kind.split(';').next());
    let is_json =
        essence.is_some_and(|essence| essence.trim().eq_ignore_ascii_case("application/json"));
    (!is_json).then(|| HttpError::wrong_type(kind))
}

async fn read(body: Body) -> Result<Bytes, HttpError> {
    let body = Limited::new(body, MAX_MESSAGE_BYTES).collect();
    let body =
        clock::timeout(BODY_TIMEOUT, body).await.map_err(|_| HttpError::slow_body(BODY_TIMEOUT))?;
    let body = body.map_err(|error| {
        if error.is::<LengthLimitError>() {
            HttpError::too_large(MAX_MESSAGE_BYTES)
        } else {
            // The client has usually disconnected, and does not get this response.
            BadField::new("body", format!("was interrupted: {error}")).into()
        }
    })?;
    Ok(body.to_bytes())
}

/// Deserializes a JSON object, or names the invalid field. A field that is `null` counts as left
/// out, as many serializers mean it.
fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, BadField> {
    let bytes = without_mark(bytes);
    parse_strictly(bytes).or_else(|bad| {
        // A tree takes time and has no positions, so only a body that needs it gets one.
        if !bad.rule.contains("null") {
            return Err(bad);
        }
        let mut tree: Value = parse_strictly::<Map<_, _>>(bytes)?.into();
        remove_nulls(&mut tree);
        parse_strictly(tree.to_string().as_bytes()).map_err(|bad| {
            let rule = bad.rule.split(" at line ").next().unwrap_or_default();
            BadField::new(bad.field.clone(), rule)
        })
    })
}

fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn parse_strictly<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, BadField> {
    let mut reader = serde_json::Deserializer::from_slice(bytes);
    let JsonObject(value) = serde_path_to_error::deserialize(&mut reader).map_err(|error| {
        let path = error.path().to_string();
        let rule = rule_of(error.inner(), bytes);
        BadField::new(field_of_error(&path, &rule), rule)
    })?;
    reader.end().map_err(|error| BadField::new("body", rule_of(&error, bytes)))?;
    Ok(value)
}

/// The message of an error in `bytes`, with the cause if it is a habit from other formats.
fn rule_of(error: &serde_json::Error, bytes: &[u8]) -> String {
    let line = bytes.split(|byte| *byte == b'\n').nth(error.line().saturating_sub(1));
    let found = line.and_then(|line| line.get(error.column().saturating_sub(1)..));
    let rule = error.to_string();
    let remedy = match found.filter(|_| error.is_syntax()) {
        Some([b'/', b'/' | b'*', ..] | [b'#', ..]) => ": JSON has no comments; remove this one",
        Some([0xc2, 0xa0, ..]) => ": this is a non-breaking space; type a plain one",
        _ if rule.starts_with("trailing comma") => ": JSON has none; remove it",
        _ => "",
    };
    rule + remedy
}

/// Returns the path of the invalid field. For a missing or unknown field, serde's path ends at its
/// parent, and only the error message names the field.
fn field_of_error(path: &str, rule: &str) -> String {
    let named = ["unknown field `", "missing field `", "duplicate field `"]
        .iter()
        .find_map(|begin| rule.strip_prefix(begin));
    let name = named.and_then(|rest| rest.split('`').next()).unwrap_or_default();
    // A `?` stands for a name that could not be read.
    let path = path.strip_suffix('?').filter(|_| name.is_empty()).unwrap_or(path);
    match (path.trim_matches('.'), name) {
        ("", "") => "body".to_owned(),
        ("", name) => name.to_owned(),
        (path, "") => path.to_owned(),
        (path, name) if path == name || path.ends_with(&format!(".{name}")) => path.to_owned(),
        (path, name) => format!("{path}.{name}"),
    }
}

#[cfg(test)]
mod tests {
    use super::super::message::AcquireBody;
    use super::*;

    fn invalid_field(text: &str) -> String {
        parse::<AcquireBody>(text.as_bytes()).expect_err("an invalid body").field
    }

    #[test]
    fn an_optional_field_may_be_null_at_any_depth() {
        let body = r#"{"platform":"p","connection":"c","cost":null,"rateLimits":null,
            "rateLimit":{"requestCount":1,"windowSeconds":1,"headroom":null},
            "scopes":[{"name":"site","rateLimit":null}],"timeoutSeconds":null}"#;
        parse::<AcquireBody>(body.as_bytes()).unwrap();
        assert_eq!(invalid_field(&body.replace(r#""p""#, "null")), "platform");
    }

    #[test]
    fn a_comment_or_a_non_breaking_space_is_named_as_the_cause() {
        for (body, cause) in [
            ("{\"platform\":\"p\", // ours\n}", "no comments"),
            ("{\n\"platform\":\"p\" /* ours */}", "no comments"),
            ("# ours\n{}", "no comments"),
            ("{} // ours", "no comments"),
            ("{\"platform\":\u{a0}\"p\"}", "non-breaking space"),
        ] {
            let rule = parse::<Fields>(body.as_bytes()).unwrap_err().rule;
            assert!(rule.contains(cause), "{body}: {rule}");
        }
    }

    #[test]
    fn the_invalid_field_is_named() {
        let with = |more: &str| {
            format!(
                r#"{{"platform":"p","connection":"c",
                "rateLimit":{{"requestCount":1,"windowSeconds":1}}{more}}}"#
            )
        };
        assert!(parse::<AcquireBody>(with("").as_bytes()).is_ok());
        assert_eq!(invalid_field(r#"{"platform":7}"#), "platform");
        assert_eq!(invalid_field(r#"{"connection":"c"}"#), "platform");
        assert_eq!(invalid_field(&with(r#","niceness":-1"#)), "niceness");
        assert_eq!(invalid_field(&with(r#","nicenes":1"#)), "nicenes");
        assert_eq!(invalid_field(&with(r#","cost":1,"cost":1"#)), "cost");
        assert_eq!(
            invalid_field(&with(r#","rateLimits":[{"requestCount":"3"}]"#)),
            "rateLimits[0].requestCount"
        );
        assert_eq!(invalid_field(&with(r#","timeoutSeconds":1e999"#)), "timeoutSeconds");
        assert_eq!(invalid_field(""), "body");
        assert_eq!(invalid_field(&with(",")), "body");
        assert_eq!(invalid_field(r#"{"rateLimit":{"requestCount":1,}}"#), "rateLimit");
        assert_eq!(invalid_field("[]"), "body");
        assert_eq!(invalid_field(r#"["p","c"]"#), "body");
        assert_eq!(invalid_field(&with(r#","rateLimits":[[1,1]]"#)), "rateLimits[0]");
        assert_eq!(invalid_field(&format!("{} {{}}", with(""))), "body");
        assert_eq!(invalid_field(&"[".repeat(5000)), "body");
        let not_utf8 = [br#"{"platform":""#.as_slice(), &[0xff, 0xfe], b"\"}"].concat();
        assert_eq!(parse::<AcquireBody>(&not_utf8).expect_err("invalid UTF-8").field, "platform");
    }
}
