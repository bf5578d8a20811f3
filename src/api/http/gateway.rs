//! `/proxy/…`: requests that the gateway forwards, and its errors.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use tokio::sync::watch;

use super::HttpState;
use super::error::HttpError;
use crate::api::ApiServices;
use crate::api::access::AuthorizedCaller;
use crate::api::problem::Problem;
use crate::gateway::{BodyError, CallFailure, Gateway, GatewayError};

/// Starts the gateway. At most `max_waiting` requests wait for their turn.
pub(super) fn start(
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    max_waiting: usize,
) -> Arc<Gateway> {
    Gateway::new(
        Arc::clone(&api.gateway),
        api.upstreams.clone(),
        api.admin.relay(),
        api.throttler.clone(),
        draining,
        api.open_requests.clone(),
        max_waiting,
    )
}

/// Forwards a request if its caller may use the platform of the upstream.
pub(super) async fn forward(
    State(shared): State<HttpState>,
    request: Request,
) -> Result<Response, HttpError> {
    let gateway = Arc::clone(&shared.forwarder);
    let caller = AuthorizedCaller::of(request.extensions())?;
    if let Some(upstream) = gateway.upstream_of(request.uri()) {
        caller.check_platform(&upstream.platform).map_err(HttpError::from)?;
    }
    Ok(Box::pin(gateway.forward(request)).await?)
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
                Problem::bound_reached("waiting requests", max).into()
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
            GatewayError::NoResponse { .. } => {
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
            Problem::bound_reached("gateway_buffer_bytes", number(max)).into()
        }
        BodyError::Interrupted { .. } => {
            let problem = Problem::not_found("BAD_INPUT", &error.to_string());
            HttpError::new(StatusCode::BAD_REQUEST, problem)
        }
    }
}
