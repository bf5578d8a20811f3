//! The gRPC service that grants slots, and the errors of all services.

mod decode_errors;
mod heartbeats;
mod session;
mod status;
mod throttle;

use axum::middleware::map_response;
use tokio::sync::watch;
use tonic::service::Routes;

pub use self::status::acquire_problem;
use self::throttle::ThrottleApi;
use super::acquire::to_grant;
use super::{ApiServices, Bounds, MAX_MESSAGE_BYTES};
use crate::client::Reconciled;
use crate::wire::throttle::to_token_count;
use crate::wire::v1;
use crate::wire::v1::throttle_service_server::ThrottleServiceServer;

/// Builds `ThrottleService`, to which the other services are added.
#[must_use]
pub fn throttle_service(
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    bounds: Bounds,
) -> Routes {
    let throttle = ThrottleServiceServer::new(ThrottleApi::new(api, draining, bounds));
    Routes::new(throttle.max_decoding_message_size(MAX_MESSAGE_BYTES))
}

/// Completes the services, so that each refuses a message that does not decode as bad input.
pub fn into_router(services: Routes) -> axum::Router {
    services.prepare().into_axum_router().layer(map_response(decode_errors::correct_response))
}

fn to_reconcile_response(reconciled: &Reconciled) -> v1::ReconcileResponse {
    let Reconciled { refunded, overage } = *reconciled;
    v1::ReconcileResponse {
        refunded: Some(to_token_count(refunded)),
        overage: Some(to_token_count(overage)),
    }
}
