//! The gRPC services of a node: `turnstile.v1`, and the standard health and reflection services.

mod admin;
mod allocation;
mod decode_errors;
mod health;
mod heartbeats;
pub(super) mod recovery;
mod reflection;
mod session;
mod state;
mod status;
mod throttle;

use axum::middleware::map_response;
use tokio::sync::watch;
use tonic::service::Routes;

use self::admin::AdminApi;
pub(super) use self::health::Health;
use self::state::StateApi;
pub use self::status::acquire_problem;
use self::throttle::ThrottleApi;
use super::acquire::to_grant;
use super::allocation::Allocations;
use super::{ApiServices, Bounds, MAX_MESSAGE_BYTES};
use crate::client::Reconciled;
use crate::wire::throttle::to_token_count;
use crate::wire::v1;
use crate::wire::v1::admin_service_server::AdminServiceServer;
use crate::wire::v1::allocation_service_server::AllocationServiceServer;
use crate::wire::v1::state_service_server::StateServiceServer;
use crate::wire::v1::throttle_service_server::ThrottleServiceServer;

/// Builds the gRPC services of a node, and the handle that reports its health.
pub(super) async fn services(
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    bounds: Bounds,
) -> (axum::Router, Health) {
    let (health, health_service) = Health::serving().await;
    let throttle = ThrottleServiceServer::new(ThrottleApi::new(api, draining, bounds));
    let admin = AdminServiceServer::new(AdminApi::new(api));
    let allocation = AllocationServiceServer::new(Allocations::new(api.admin.clone()));
    let state = StateServiceServer::new(StateApi::new(api));
    let routes = Routes::new(throttle.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(admin.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(allocation.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(state.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(recovery::service(api.admin.recovery().clone(), Some(api.admin.clone())))
        .add_service(health_service)
        .add_service(reflection::service());
    let routes = routes.prepare().into_axum_router();
    (routes.layer(map_response(decode_errors::correct_response)), health)
}

fn to_reconcile_response(reconciled: &Reconciled) -> v1::ReconcileResponse {
    let Reconciled { refunded, overage } = *reconciled;
    v1::ReconcileResponse {
        refunded: Some(to_token_count(refunded)),
        overage: Some(to_token_count(overage)),
    }
}
