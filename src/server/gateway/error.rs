//! Why the gateway itself refuses a request, or has no answer for it.

use std::time::Duration;

use axum::http::StatusCode;
use thiserror::Error;

use super::batch::CallFailure;
use super::client::ConnectError;
use super::request::body::BodyError;
use crate::client::AcquireError;
use crate::client::MEMORY_REMEDY;
use crate::engine::model::scope::ScopeName;
use crate::serving::{HttpError, Problem};
use crate::wire::fields::BadField;

/// Why a request has no answer of its upstream.
#[derive(Debug, Error)]
pub(crate) enum GatewayError {
    #[error(transparent)]
    BadInput(#[from] BadField),
    #[error("upstream {name:?} is not registered: see /v1/upstreams or `turnstile upstreams list`")]
    UnknownUpstream { name: String },
    #[error(transparent)]
    Body(#[from] BodyError),
    #[error("{max} requests wait at this node, its maximum: call another node")]
    TooManyWaiting { max: usize },
    #[error("{waiting} requests of this tenant or scope wait at this node, its share: send fewer")]
    TenantWaitsTooMuch { waiting: usize },
    #[error("the caller uses {max} queues of this route, its maximum: raise its max_queues")]
    TooManyQueues { max: usize },
    #[error(transparent)]
    Acquire(#[from] AcquireError),
    /// The longest wait has passed. The request keeps its place for a while.
    #[error(
        "no slot{} within {waited:?}: send the same request again within 10 s to keep its place",
        scope.as_ref().map(|scope| format!(" in the scope {:?}", scope.as_str())).unwrap_or_default()
    )]
    WaitedTooLong { waited: Duration, scope: Option<ScopeName> },
    #[error("the server is stopping")]
    Stopping,
    #[error("the gateway forwards requests and responses only, and no other protocol")]
    Upgrade,
    #[error("the request has passed a gateway before: the upstream's URL leads back to a gateway")]
    Loop,
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("the upstream has closed the connection without a response: {reason}")]
    NoResponse { reason: String },
    #[error("the upstream has not processed the request: {reason}")]
    Unprocessed { reason: &'static str },
    #[error("the upstream's response {reason}")]
    BadResponse { reason: &'static str },
    #[error("the upstream has not responded within {within:?}")]
    FirstByteTimeout { within: Duration },
    /// A call for several requests has failed.
    #[error(transparent)]
    Call(#[from] CallFailure),
}

impl GatewayError {
    /// The scope that has blocked the request, if one has.
    pub(super) fn scope(&self) -> Option<String> {
        if let Self::Acquire(error) = self {
            return error.scope().map(ToString::to_string);
        }
        let Self::WaitedTooLong { scope, .. } = self else { return None };
        scope.as_ref().map(ToString::to_string)
    }

    /// Whether a limit counts tokens that the request has not stated.
    pub(super) fn lacks_tokens(&self) -> bool {
        let Self::Acquire(error) = self else { return false };
        matches!(error.without_scope(), AcquireError::MissingTokens { .. })
    }

    /// Whether the next slot is too far away.
    pub(super) fn is_not_now(&self) -> bool {
        let Self::Acquire(error) = self else { return false };
        matches!(error.without_scope(), AcquireError::NotNow { .. })
    }
}

impl From<GatewayError> for HttpError {
    fn from(error: GatewayError) -> Self {
        let message = error.to_string();
        let with_status = |status, reason| Self::new(status, Problem::not_found(reason, &message));
        let error = match error {
            GatewayError::BadInput(bad) => bad.into(),
            GatewayError::UnknownUpstream { .. } => {
                with_status(StatusCode::NOT_FOUND, "UNKNOWN_UPSTREAM")
            }
            GatewayError::Body(error) => from_body_error(&error),
            GatewayError::TooManyWaiting { max } => {
                Problem::bound_reached("waiting requests", max).with_remedy(MEMORY_REMEDY).into()
            }
            GatewayError::TenantWaitsTooMuch { waiting } => {
                Problem::bound_reached("waiting requests of one tenant or scope", waiting).into()
            }
            GatewayError::TooManyQueues { max } => {
                Problem::bound_reached("max_queues of the route", max).into()
            }
            GatewayError::Acquire(error) => Self::from_acquire_error(&error),
            GatewayError::WaitedTooLong { .. } => Problem::not_now(message).into(),
            GatewayError::Stopping => Problem::draining().into(),
            GatewayError::Upgrade => with_status(StatusCode::NOT_IMPLEMENTED, "UPGRADE"),
            GatewayError::Loop => with_status(StatusCode::LOOP_DETECTED, "LOOP"),
            GatewayError::Connect(error) => {
                let reason =
                    if error.is_refusal() { "FORBIDDEN_ADDRESS" } else { "UPSTREAM_UNREACHABLE" };
                with_status(StatusCode::BAD_GATEWAY, reason)
            }
            GatewayError::NoResponse { .. }
            | GatewayError::Unprocessed { .. }
            | GatewayError::BadResponse { .. } => {
                with_status(StatusCode::BAD_GATEWAY, "UPSTREAM_UNREACHABLE")
            }
            GatewayError::Call(ref failure @ CallFailure::TimedOut { .. }) => {
                with_status(StatusCode::GATEWAY_TIMEOUT, failure.code())
            }
            GatewayError::Call(ref failure) => with_status(StatusCode::BAD_GATEWAY, failure.code()),
            GatewayError::FirstByteTimeout { .. } => {
                with_status(StatusCode::GATEWAY_TIMEOUT, "UPSTREAM_TIMEOUT").not_to_be_repeated()
            }
        };
        error.for_sdk()
    }
}

fn from_body_error(error: &BodyError) -> HttpError {
    let number = |bytes: u64| usize::try_from(bytes).unwrap_or(usize::MAX);
    match *error {
        BodyError::TooLarge { max_bytes } => HttpError::too_large(number(max_bytes)),
        BodyError::TooSlow { within } => HttpError::slow_body(within),
        BodyError::BuffersFull { max } => {
            Problem::bound_reached("gateway_buffer_bytes", number(max))
                .with_remedy(MEMORY_REMEDY)
                .into()
        }
        BodyError::Interrupted { .. } => {
            let problem = Problem::not_found("BAD_INPUT", &error.to_string());
            HttpError::new(StatusCode::BAD_REQUEST, problem)
        }
    }
}
