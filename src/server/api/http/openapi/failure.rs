//! The error responses that routes can name. Their examples are errors as the server makes them.

use std::time::Duration;

use axum::response::IntoResponse as _;
use serde_json::{Value, json};

use super::schemas::Schemas;
use crate::api::http::body::BODY_TIMEOUT;
use crate::api::{MAX_MESSAGE_BYTES, QUORUM_TIMEOUT};
use crate::client::AcquireError;
use crate::engine::model::rate::RateLimit;
use crate::engine::scheduling::throttle::{Blocker, LimitOrigin};
use crate::serving::{HttpError, Problem, ProblemBody, ProblemKind, Throttled};
use crate::wire::fields::BadField;

/// A response in `components.responses`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::api::http) enum Failure {
    BadInput,
    NotFound,
    SlowBody,
    Conflict,
    UpgradeNeeded,
    TooLarge,
    WrongType,
    BoundReached,
    NotNow,
    Unavailable,
    DeadlineExceeded,
}

/// The headers that are described if an example has them.
const HEADERS: [(&str, &str, &str); 3] = [
    ("Retry-After", "integer", "Whole seconds until a retry can succeed; a lower bound."),
    (
        "RateLimit",
        "string",
        "The limit that has no room, or `pause` or `queue`, and the seconds until a retry \
         (draft-ietf-httpapi-ratelimit-headers).",
    ),
    (
        "RateLimit-Policy",
        "string",
        "Limits that the request declares where it is blocked, and any other that blocks it.",
    ),
];

impl Failure {
    pub(super) const ALL: [Self; 11] = {
        use Failure::*;
        [
            BadInput,
            NotFound,
            SlowBody,
            Conflict,
            UpgradeNeeded,
            TooLarge,
            WrongType,
            BoundReached,
            NotNow,
            Unavailable,
            DeadlineExceeded,
        ]
    };

    pub(super) fn name(self) -> String {
        format!("{self:?}")
    }

    pub(super) fn status(self) -> String {
        self.example().into_response().status().as_str().to_owned()
    }

    /// The response object of OpenAPI.
    pub(super) fn response(self, schemas: &mut Schemas) -> Value {
        let example: Value = serde_json::from_str(&self.example().json()).expect("JSON");
        let schema = schemas.of_response::<ProblemBody<'_>>();
        let mut response = json!({
            "description": self.meaning(),
            "content": { "application/problem+json": { "schema": schema, "example": example } },
        });
        let sent = self.example().into_response();
        for (name, kind, description) in HEADERS {
            if sent.headers().contains_key(name) {
                response["headers"][name] =
                    json!({ "description": description, "schema": { "type": kind } });
            }
        }
        response
    }

    fn meaning(self) -> String {
        let text = match self {
            Self::BadInput => "A field is invalid.",
            Self::NotFound => "The permit, request or limits do not exist.",
            Self::SlowBody => "The body did not arrive in time.",
            Self::Conflict => {
                "The request id is in use or was already granted, a retry took the place of this \
                 call, or the limits differ from those in force and the node requires equal limits."
            }
            Self::UpgradeNeeded => {
                "Not all nodes run a release that can do this: `reason` is `UPGRADE_NEEDED`."
            }
            Self::TooLarge => &format!("The body is larger than {} KiB.", MAX_MESSAGE_BYTES / 1024),
            Self::WrongType => "The body is not JSON.",
            Self::BoundReached => "A bound of the node or connection is reached. `bound` names it.",
            Self::NotNow => {
                "No slot is free now, or within the longest wait: `granted` is false, and the \
                 response has `RateLimit` headers. If the request was deferred, it has a `ticket`. \
                 Or a bound is reached: `bound` names it."
            }
            Self::Unavailable => {
                "Temporarily unavailable: no quorum, the connection's owner does not answer, or \
                 the node is stopping or has stopped. `reason` is `DISK_FULL` or `NODE_FAILED` if \
                 an operator has to help."
            }
            Self::DeadlineExceeded => {
                "The timeout passed while the request waited. No slot was charged."
            }
        };
        text.to_owned()
    }

    fn example(self) -> HttpError {
        match self {
            Self::BadInput => {
                let rule = "is 0: must be more than 0 and at most 30 days";
                BadField::new("timeoutSeconds", rule).into()
            }
            Self::NotFound => Problem::not_open().into(),
            Self::SlowBody => HttpError::slow_body(BODY_TIMEOUT),
            Self::Conflict => HttpError::from_acquire_error(&AcquireError::AlreadyGranted),
            Self::UpgradeNeeded => {
                let message = "not all nodes run a release that can do this".to_owned();
                Problem::new(ProblemKind::Precondition, "UPGRADE_NEEDED", message).into()
            }
            Self::TooLarge => HttpError::too_large(MAX_MESSAGE_BYTES),
            Self::WrongType => HttpError::wrong_type(None),
            Self::BoundReached => Problem::bound_reached("max_in_flight", 100_000).into(),
            Self::NotNow => {
                let limit = RateLimit::new(3, Duration::from_secs(60)).expect("a limit");
                let blocked_by = Blocker::Limit { limit, origin: LimitOrigin::Request };
                HttpError::not_now(Throttled::by(blocked_by, Duration::from_millis(12_500)))
                    .with_limits(limit.into())
            }
            Self::Unavailable => {
                let error = crate::admin::AdminError::NoQuorum { waited: QUORUM_TIMEOUT };
                Problem::from_admin_error(&error).into()
            }
            Self::DeadlineExceeded => {
                let waited = Duration::from_secs(30);
                HttpError::from_acquire_error(&AcquireError::DeadlineExceeded { waited })
            }
        }
    }
}
