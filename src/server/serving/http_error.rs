//! Converts a problem to an HTTP response: a status, headers, and `application/problem+json` (RFC
//! 9457).

use std::time::Duration;

use axum::Json;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

use super::Throttled;
use super::problem::{AcquireField, Problem, ProblemKind};
use crate::client::AcquireError;
use crate::engine::model::cost::Dimension;
use crate::engine::model::rate::{Limits, RateLimit};
use crate::engine::model::scope::ScopeName;
use crate::engine::model::ticket::Ticket;
use crate::engine::scheduling::throttle::Blocker;
use crate::wire::fields::BadField;
use crate::wire::json::JsonBlocker;

/// An error response.
#[derive(Debug)]
pub struct HttpError {
    status: StatusCode,
    problem: Problem,
    /// Set if no slot is free.
    throttled: Option<Box<Throttled>>,
    /// The limits that the request declares, for the headers. Set if no slot is free.
    limits: Option<Limits>,
    /// Whether the response is for the SDK of a platform, which knows other errors than these.
    is_for_sdk: bool,
    /// Whether SDKs must not send the request again by themselves.
    is_final: bool,
}

/// The body of an error: a problem document of RFC 9457.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Problem"))]
pub(crate) struct ProblemBody<'a> {
    /// The reason as a URN.
    r#type: String,
    /// Name of the HTTP status.
    title: &'static str,
    /// The HTTP status.
    status: u16,
    /// Error message for humans.
    detail: &'a str,
    /// Reason for programs, such as `NOT_NOW`.
    reason: &'static str,
    /// Set if no slot is free now, or within the longest wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(extend("const" = false)))]
    granted: Option<bool>,
    /// Path of the invalid field.
    #[serde(skip_serializing_if = "Option::is_none")]
    field: Option<&'a str>,
    /// Value of the field and the rule that it violates.
    #[serde(skip_serializing_if = "Option::is_none")]
    rule: Option<&'a str>,
    /// Name of the scope that has caused the error. Not set if none has.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<&'a str>,
    /// Name of the bound that was reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    bound: Option<&'a str>,
    /// Value of the bound.
    #[serde(skip_serializing_if = "Option::is_none")]
    max: Option<usize>,
    /// Time until a retry can succeed; a lower bound. While the connection is paused until it is
    /// resumed, a polling interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    retry_after_seconds: Option<f64>,
    /// What blocks the request. Set if no slot is free.
    #[serde(skip_serializing_if = "Option::is_none")]
    blocked_by: Option<JsonBlocker>,
    /// Set if the request was deferred: the text to send as `ticket` after `retryAfterSeconds`.
    #[serde(skip_serializing_if = "Option::is_none")]
    ticket: Option<String>,
    /// Set only by the gateway, whose routes are not in `openapi.json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(skip))]
    error: Option<SdkError<'a>>,
    /// The same for the SDKs of GitHub and Notion, which look at the top level.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(skip))]
    message: Option<&'a str>,
    /// Notion's SDK repeats a 429 only if it has this code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(skip))]
    code: Option<&'static str>,
}

/// The error as the SDKs of most platforms read it.
#[derive(Debug, Serialize)]
pub(crate) struct SdkError<'a> {
    message: &'a str,
    r#type: &'static str,
    code: &'static str,
}

impl HttpError {
    pub(crate) const fn new(status: StatusCode, problem: Problem) -> Self {
        Self { status, problem, throttled: None, limits: None, is_for_sdk: false, is_final: false }
    }

    /// The same error with status 422 if a field is invalid, for clients that expect this status.
    pub(crate) fn unprocessable(self) -> Self {
        let is_invalid = self.status == StatusCode::BAD_REQUEST;
        let status = if is_invalid { StatusCode::UNPROCESSABLE_ENTITY } else { self.status };
        Self { status, ..self }
    }

    /// The same error for the SDK of a platform.
    pub(crate) fn for_sdk(self) -> Self {
        Self { is_for_sdk: true, ..self }
    }

    /// The same error, with a header that keeps SDKs from sending the request again.
    pub(crate) fn not_to_be_repeated(self) -> Self {
        Self { is_final: true, ..self }
    }

    /// The error as an SDK reads it.
    pub(crate) fn sdk_error(&self) -> SdkError<'_> {
        let Problem { reason, message, .. } = &self.problem;
        SdkError { message, r#type: "turnstile", code: reason }
    }

    /// No slot is free now, or within the longest wait. With a ticket, the request was deferred.
    pub(crate) fn not_now(throttled: Throttled) -> Self {
        let error = Self::from_acquire_error(&throttled.clone().into_error());
        Self { throttled: Some(Box::new(throttled)), ..error }
    }

    /// Adds the `RateLimit` headers for the limits that the request declares where it is blocked.
    pub(crate) fn with_limits(self, limits: Limits) -> Self {
        Self { limits: Some(limits).filter(|limits| limits.iter().next().is_some()), ..self }
    }

    pub(crate) fn from_acquire_error(error: &AcquireError) -> Self {
        Self::problem_of(error).into()
    }

    /// The problem of an acquire, with the names that its fields have in HTTP.
    pub(crate) fn problem_of(error: &AcquireError) -> Problem {
        Problem::from_acquire_error(error, |field| field_name(field).to_owned())
    }

    pub(crate) fn unknown_path(path: &str) -> Self {
        Problem::not_found(
            "UNKNOWN_PATH",
            &format!("path {path:?} does not exist: see /openapi.json"),
        )
        .into()
    }

    pub(crate) fn wrong_method() -> Self {
        let message = "this path does not support this method: see the Allow header";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, Problem::not_found("WRONG_METHOD", message))
    }

    pub(crate) fn too_large(max: usize) -> Self {
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, Problem::bound_reached("bytes of a body", max))
    }

    /// The body is not JSON, according to its `Content-Type`.
    pub(crate) fn wrong_type(found: Option<&HeaderValue>) -> Self {
        let rule = format!(
            "is {}: must be application/json",
            found.map_or("not set".to_owned(), |found| format!("{found:?}"))
        );
        Self::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, BadField::new("Content-Type", rule).into())
    }

    pub(crate) fn slow_body(within: Duration) -> Self {
        let rule = format!("did not arrive within {within:?}");
        Self::new(StatusCode::REQUEST_TIMEOUT, BadField::new("body", rule).into())
    }

    /// Returns the problem document as JSON text.
    pub(crate) fn json(&self) -> String {
        serde_json::to_string(&self.body()).unwrap_or_default()
    }

    fn body(&self) -> ProblemBody<'_> {
        let Problem { kind, reason, message, field, bound, retry_after, scope, .. } = &self.problem;
        let throttled = self.throttled.as_deref();
        ProblemBody {
            r#type: format!(
                "urn:turnstile:problem:{}",
                reason.to_ascii_lowercase().replace('_', "-")
            ),
            title: self.status.canonical_reason().unwrap_or("Error"),
            status: self.status.as_u16(),
            detail: message,
            reason,
            granted: (*kind == ProblemKind::NotNow).then_some(false),
            field: field.as_ref().map(|bad| bad.field.as_str()),
            rule: field.as_ref().map(|bad| bad.rule.as_str()),
            scope: scope.as_ref().map(ScopeName::as_str),
            bound: bound.map(|bound| bound.name),
            max: bound.map(|bound| bound.max),
            retry_after_seconds: retry_after.map(|span| span.as_secs_f64()),
            blocked_by: throttled
                .map(|throttled| JsonBlocker::new(&throttled.blocked_by, throttled.scope.as_ref())),
            ticket: throttled
                .and_then(|throttled| throttled.ticket.as_deref())
                .map(Ticket::to_string),
            error: self.is_for_sdk.then(|| self.sdk_error()),
            message: self.is_for_sdk.then_some(message),
            code: (self.is_for_sdk && self.status == StatusCode::TOO_MANY_REQUESTS)
                .then_some("rate_limited"),
        }
    }
}

impl From<Problem> for HttpError {
    fn from(problem: Problem) -> Self {
        let status = match problem.kind {
            ProblemKind::BadInput => StatusCode::BAD_REQUEST,
            ProblemKind::BoundReached | ProblemKind::NotNow => StatusCode::TOO_MANY_REQUESTS,
            ProblemKind::DeadlineExceeded => StatusCode::GATEWAY_TIMEOUT,
            ProblemKind::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
            ProblemKind::NotFound => StatusCode::NOT_FOUND,
            ProblemKind::Precondition | ProblemKind::AlreadyExists | ProblemKind::Aborted => {
                StatusCode::CONFLICT
            }
            ProblemKind::Unimplemented => StatusCode::NOT_IMPLEMENTED,
            ProblemKind::Unauthenticated => StatusCode::UNAUTHORIZED,
            ProblemKind::Forbidden => StatusCode::FORBIDDEN,
        };
        Self::new(status, problem)
    }
}

impl From<BadField> for HttpError {
    fn from(bad: BadField) -> Self {
        Problem::from(bad).into()
    }
}

impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        let mut response = (self.status, Json(self.body())).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if self.status == StatusCode::UNAUTHORIZED {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if self.is_for_sdk {
            let reason = HeaderValue::from_static(self.problem.reason);
            headers.insert(HeaderName::from_static("turnstile-error"), reason);
        }
        if self.is_final {
            let name = HeaderName::from_static("x-should-retry");
            headers.insert(name, HeaderValue::from_static("false"));
        }
        if let Some(retry_after) = self.problem.retry_after {
            let seconds = whole_seconds(retry_after);
            headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
            if let (Some(limits), Some(throttled)) = (&self.limits, &self.throttled) {
                let [policy, state] = rate_limit(limits, throttled.blocked_by, seconds);
                for (name, value) in [("ratelimit-policy", policy), ("ratelimit", state)] {
                    if let Ok(value) = HeaderValue::from_str(&value) {
                        headers.insert(HeaderName::from_static(name), value);
                    }
                }
            }
        }
        response
    }
}

/// Rounds up to whole seconds. The minimum is 1, because 0 would mean an immediate retry.
fn whole_seconds(span: Duration) -> u64 {
    span.as_secs() + u64::from(span.subsec_nanos() > 0 || span.as_secs() == 0)
}

/// Returns the values of the `RateLimit-Policy` and `RateLimit` headers
/// (draft-ietf-httpapi-ratelimit-headers). The latter names only what blocks the request, because
/// a refusal does not tell what the other limits have left.
fn rate_limit(declared: &Limits, blocked_by: Blocker, retry_after: u64) -> [String; 2] {
    let name = |index: usize| format!("\"limit-{}\"", index + 1);
    let policy = |(index, limit): (usize, &RateLimit)| {
        let unit = match limit.dimension() {
            Dimension::Units => "requests",
            Dimension::Tokens | Dimension::InputTokens | Dimension::OutputTokens => "tokens",
        };
        let limit_name = name(index);
        let quota = limit.request_count();
        let window = whole_seconds(limit.window());
        if limit.is_concurrent() {
            return format!("{limit_name};q={quota};qu=\"concurrent-requests\"");
        }
        format!("{limit_name};q={quota};qu=\"{unit}\";w={window}")
    };
    let mut policies: Vec<String> = declared.iter().enumerate().map(policy).collect();
    let blocker = match blocked_by {
        Blocker::Limit { limit, .. } => match declared.iter().position(|own| *own == limit) {
            Some(index) => name(index),
            // An operator or another caller has stated it.
            None => {
                let index = policies.len();
                policies.push(policy((index, &limit)));
                name(index)
            }
        },
        Blocker::Pause => "\"pause\"".to_owned(),
        Blocker::ColdStart => "\"cold-start\"".to_owned(),
        Blocker::Queue => "\"queue\"".to_owned(),
    };
    [policies.join(", "), format!("{blocker};r=0;t={retry_after}")]
}

/// Returns the name of a field in the JSON request.
const fn field_name(field: AcquireField) -> &'static str {
    match field {
        AcquireField::Whole => "body",
        AcquireField::Platform => "platform",
        AcquireField::Connection => "connection",
        AcquireField::Cost => "cost",
        AcquireField::Tokens(Dimension::InputTokens) => "inputTokens",
        AcquireField::Tokens(Dimension::OutputTokens) => "outputTokens",
        AcquireField::Tokens(Dimension::Tokens | Dimension::Units) => "tokens",
        AcquireField::Limits => "rateLimit",
        AcquireField::Scopes => "scopes",
        AcquireField::FairnessKey => "fairnessKey",
        AcquireField::FairnessWeight => "fairnessWeight",
        AcquireField::Timeout => "timeoutSeconds",
        AcquireField::DeferAfter => "deferAfterSeconds",
        AcquireField::Ticket => "ticket",
        AcquireField::Pause => "seconds",
    }
}

/// Returns the problem document that says that no slot is free: the body of `POST /v1/try`.
pub fn not_now_json(throttled: Throttled) -> String {
    HttpError::not_now(throttled).json()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::scheduling::throttle::LimitOrigin;

    #[test]
    fn a_throttled_response_lists_the_limits_and_names_only_its_blocker_as_exhausted() {
        let limit = |count, millis| RateLimit::new(count, Duration::from_millis(millis)).unwrap();
        let tokens = limit(100, 60_000).counting(Dimension::Tokens);
        let limits = Limits::new([limit(3, 1500), tokens]).unwrap();
        let declared = r#""limit-1";q=3;qu="requests";w=2, "limit-2";q=100;qu="tokens";w=60"#;
        for (blocker, name, more) in [
            (Blocker::Limit { limit: tokens, origin: LimitOrigin::Request }, "limit-2", ""),
            (
                Blocker::Limit { limit: limit(1, 9000), origin: LimitOrigin::Operator },
                "limit-3",
                r#", "limit-3";q=1;qu="requests";w=9"#,
            ),
            (Blocker::Pause, "pause", ""),
            (Blocker::Queue, "queue", ""),
        ] {
            let error = HttpError::not_now(Throttled::by(blocker, Duration::from_millis(1001)));
            let response = error.with_limits(limits.clone()).into_response();
            let header = |name: &str| response.headers()[name].to_str().unwrap().to_owned();
            assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
            assert_eq!(header("retry-after"), "2");
            assert_eq!(header("ratelimit-policy"), format!("{declared}{more}"));
            assert_eq!(header("ratelimit"), format!("\"{name}\";r=0;t=2"));
            assert_eq!(header("content-type"), "application/problem+json");
        }
    }
}
