//! The standard health service, `grpc.health.v1.Health`, for load balancers and orchestrators.
//!
//! It reports SERVING while the node serves, and NOT_SERVING afterwards. Watchers get the change,
//! and their streams end with the server.

use tonic_health::ServingStatus;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};

use crate::api::MAX_MESSAGE_BYTES;
use crate::wire::v1::{
    admin_service_server, allocation_service_server, recovery_service_server, state_service_server,
    throttle_service_server,
};

/// The names that a health check can use: the server (the empty name) and its services. All have
/// the same status.
const SERVICE_NAMES: [&str; 6] = [
    "",
    throttle_service_server::SERVICE_NAME,
    admin_service_server::SERVICE_NAME,
    allocation_service_server::SERVICE_NAME,
    state_service_server::SERVICE_NAME,
    recovery_service_server::SERVICE_NAME,
];

/// Sets the status that the health service reports.
#[derive(Debug)]
pub(in crate::port) struct Health {
    reporter: HealthReporter,
}

impl Health {
    /// Creates the health service with status SERVING, and the handle that changes its status.
    pub(in crate::port) async fn serving() -> (Self, HealthServer<HealthService>) {
        let health = Self { reporter: HealthReporter::new() };
        health.set(ServingStatus::Serving).await;
        let service = HealthService::from_health_reporter(health.reporter.clone());
        (health, HealthServer::new(service).max_decoding_message_size(MAX_MESSAGE_BYTES))
    }

    pub(in crate::port) async fn set_not_serving(&self) {
        self.set(ServingStatus::NotServing).await;
    }

    /// Reports NOT_SERVING and ends all watches, because open streams would keep their connections
    /// open.
    pub(in crate::port) async fn end(mut self) {
        self.set_not_serving().await;
        for name in SERVICE_NAMES {
            self.reporter.clear_service_status(name).await;
        }
    }

    async fn set(&self, status: ServingStatus) {
        for name in SERVICE_NAMES {
            self.reporter.set_service_status(name, status).await;
        }
    }
}
