//! `/proxy/…`: requests that the gateway forwards.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use tokio::sync::watch;

use super::HttpState;
use super::routes::{Route, route};
use crate::api::ApiServices;
use crate::api::access::AuthorizedCaller;
use crate::gateway::Gateway;
use crate::serving::HttpError;

pub(super) static ROUTES: &[Route] = &[PROXY.forwarded()];

const PROXY: Route = route! {
    /// Forward a request to an upstream when it is the request's turn.
    any "/proxy/**", Client, forward
};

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
        api.slots.clone(),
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
    if caller.is_identified()
        && let Some(upstream) = gateway.upstream_of(request.uri())
    {
        caller.check_platform(&upstream.platform).map_err(HttpError::from)?;
    }
    Ok(Box::pin(gateway.forward(request)).await?)
}
