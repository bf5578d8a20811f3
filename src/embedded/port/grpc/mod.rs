//! The gRPC services for operators and for shares, and the standard health and reflection services.

mod admin;
mod allocation;
mod health;
pub(super) mod recovery;
mod reflection;
mod state;

use tokio::sync::watch;

use self::admin::AdminApi;
use self::allocation::AllocationApi;
pub(super) use self::health::Health;
use self::state::StateApi;
use crate::api::allocation::Allocations;
use crate::api::grpc::{into_router, throttle_service};
use crate::api::{ApiServices, Bounds, MAX_MESSAGE_BYTES};
use crate::wire::v1::admin_service_server::AdminServiceServer;
use crate::wire::v1::allocation_service_server::AllocationServiceServer;
use crate::wire::v1::state_service_server::StateServiceServer;

/// Builds the gRPC services of a node, and the handle that reports its health.
pub(super) async fn services(
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    bounds: Bounds,
) -> (axum::Router, Health) {
    let (health, health_service) = Health::serving().await;
    let admin = AdminServiceServer::new(AdminApi::new(api));
    let allocation =
        AllocationServiceServer::new(AllocationApi(Allocations::new(api.admin.clone())));
    let state = StateServiceServer::new(StateApi::new(api));
    let routes = throttle_service(api, draining, bounds)
        .add_service(admin.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(allocation.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(state.max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(recovery::service(api.admin.recovery().clone(), Some(api.admin.clone())))
        .add_service(health_service)
        .add_service(reflection::service());
    (into_router(routes), health)
}
