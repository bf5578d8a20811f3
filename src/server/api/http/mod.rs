//! The HTTP/JSON API, on the same port as gRPC. `make generate` writes its description,
//! `openapi.json`, from the routes and the types of their handlers.
//!
//! Promises:
//! - Every error is a problem document (RFC 9457). An invalid field is named.
//! - A field or a parameter is obeyed or refused, apart from harmless [`extras`]. Health checks,
//!   metrics and files ignore any query, which monitors and caches add.
//! - If a client disconnects, its request leaves the queue.

mod acquire;
mod allocations;
mod batching_proxy;
mod body;
mod cluster;
mod connections;
mod extras;
mod gateway;
mod holds;
mod limits;
mod message;
mod observe;
#[cfg(test)]
#[cfg(feature = "openapi")]
mod openapi;
pub mod operations;
mod overview;
mod page;
mod permit;
mod query;
mod routes;
mod scopes;
mod upstreams;

use std::ops::Deref;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, Uri, header};
use axum::response::IntoResponse;
use axum::routing::{MethodRouter, any};
use tokio::sync::watch;
use tonic::codegen::Service as _;

pub use self::operations::startup_routes;
pub use self::routes::Route;
use super::access::Needed;
use super::allocation::Allocations;
use super::{ApiServices, Bounds, MetricsRenderer};
use crate::admin::Admin;
use crate::gateway::{Gateway, GatewayConfig, Upstreams};
use crate::listener::Services;
use crate::memory::Memory;
use crate::opaque::OpaqueArc;
use crate::serving::{HttpError, Problem, Slots};

/// The routes of each topic. Of two routes that fit a path, the one that serves it comes first.
///
/// The handlers in a `const` are compiled in the crate that uses it, which installs do not
/// optimise. So the topics that requests pass through have their routes in a `static`.
pub const ROUTES: &[&[Route]] = &[
    acquire::ROUTES,
    permit::ROUTES,
    observe::ROUTES,
    holds::ROUTES,
    limits::ROUTES,
    connections::ROUTES,
    allocations::ROUTES,
    upstreams::ROUTES,
    cluster::ROUTES,
    overview::ROUTES,
    operations::ROUTES,
    page::ROUTES,
    gateway::ROUTES,
    batching_proxy::ROUTES,
];

/// The state that the handlers share. It is cloned for each request.
#[derive(Debug, Clone)]
pub(super) struct HttpState(OpaqueArc<Shared>);

#[derive(Debug)]
pub(super) struct Shared {
    slots: Slots,
    admin: Admin,
    allocations: Allocations,
    upstreams: Upstreams,
    gateway: Arc<GatewayConfig>,
    forwarder: Arc<Gateway>,
    metrics: Option<MetricsRenderer>,
    viewers: overview::Viewers,
    draining: watch::Receiver<bool>,
}

impl Deref for HttpState {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

/// Builds the routes of `topics`, which are [`ROUTES`]. Other requests go to `grpc`.
#[must_use]
pub fn services(
    topics: &[&[Route]],
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    grpc: Router,
    bounds: Bounds,
) -> Services {
    let state = HttpState(OpaqueArc::new(Shared {
        slots: api.slots.clone(),
        admin: api.admin.clone(),
        allocations: Allocations::new(api.admin.clone()),
        upstreams: api.upstreams.clone(),
        gateway: Arc::clone(&api.gateway),
        // The other connections are for calls that do not wait.
        forwarder: gateway::start(api, draining.clone(), bounds.max_connections / 4 * 3),
        metrics: api.metrics.clone(),
        viewers: overview::Viewers::default(),
        draining,
    }));
    let access_control = Arc::new(api.access_control.clone());
    let when_full = routes_when_full(grpc.clone(), bounds.max_connections, api.slots.memory());
    let grpc_or_not_found = async move |request: Request| {
        if is_grpc(request.uri(), request.headers()) {
            grpc.clone().call(request).await.unwrap_or_else(|never| match never {})
        } else {
            HttpError::unknown_path(request.uri().path()).into_response()
        }
    };
    let wrong_method =
        access_control.guard(any(async || HttpError::wrong_method()), Needed::AnyRole, false);
    let usual = routes::router(topics, &access_control, |_| true)
        .method_not_allowed_fallback(wrong_method)
        .fallback(access_control.guard_grpc(any(grpc_or_not_found)))
        .with_state(state.clone());
    // Connections beyond the maximum get health checks and metrics only.
    let when_full = routes::router(topics, &access_control, |rule| {
        rule.needs == Needed::Nothing && !rule.path.starts_with("/ui") || rule.path == "/metrics"
    })
    .fallback(access_control.guard_grpc(when_full))
    .with_state(state);
    Services { usual, when_full, memory: api.slots.memory() }
}

/// Answers gRPC health checks. Other calls are rejected, so that clients go to another node.
fn routes_when_full(
    grpc: Router,
    max_connections: usize,
    memory: Memory,
) -> MethodRouter<HttpState> {
    any(async move |request: Request| {
        if request.uri().path().starts_with("/grpc.health.") {
            return grpc.clone().call(request).await.unwrap_or_else(|never| match never {});
        }
        let refused = match memory.max_sockets() {
            fitting if fitting < max_connections => format!(
                "this node has memory for {fitting} connections: call another node, share \
                 connections, or give the node more memory"
            ),
            _ => format!(
                "this node has {max_connections} connections, its maximum: call another node, or \
                 share connections"
            ),
        };
        if is_grpc(request.uri(), request.headers()) {
            return tonic::Status::unavailable(refused).into_http();
        }
        HttpError::from(Problem::unavailable("TOO_MANY_CONNECTIONS", refused)).into_response()
    })
}

pub(super) fn is_grpc(uri: &Uri, headers: &HeaderMap) -> bool {
    let has_grpc_type = headers
        .get(header::CONTENT_TYPE)
        .is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"));
    has_grpc_type
        || ["/turnstile.v1.", "/grpc."].iter().any(|service| uri.path().starts_with(service))
}
