//! Serves the public port, from before a node's start until its end, and the port for probes.
//!
//! Promises:
//! - Connections, requests and memory stay within [`Bounds`], and no client can stop the server.
//! - When the server or its node stops, waiting calls end with an error that names this reason.

mod grpc;
mod probes;
mod starting;
mod state;

use std::pin::pin;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::net::TcpListener;
use tokio::sync::watch;

pub use self::starting::StartingApi;
use crate::api::{ApiServices, Bounds, http};
use crate::listener::{self, HttpServer, Services};

/// Time that calls have to end when the server stops. Waiting calls are ended at once.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Time that a client has to send its first byte.
const FIRST_BYTE_TIMEOUT: Duration = Duration::from_secs(10);

/// The fewest connections that are accepted beyond the maximum, for health checks and metrics.
const RESERVED_CONNECTIONS: usize = 32;

/// HTTP/2 flow-control windows: the unread bytes that a client can send on one stream, and on all
/// streams of a connection.
const STREAM_WINDOW_BYTES: u32 = 64 * 1024;
const CONNECTION_WINDOW_BYTES: u32 = 1024 * 1024;

/// Serves a node on `listener` until `shutdown` completes, with the default [`Bounds`].
///
/// Then waiting calls fail with UNAVAILABLE. The function returns when all calls have ended, after
/// 5 s at the latest.
pub async fn serve(api: ApiServices, listener: TcpListener, shutdown: impl Future<Output = ()>) {
    serve_with_bounds(Bounds::default(), api, listener, shutdown).await;
}

/// Serves a node as [`serve`] does, with these bounds.
pub async fn serve_with_bounds(
    bounds: Bounds,
    api: ApiServices,
    listener: TcpListener,
    shutdown: impl Future<Output = ()>,
) {
    let (drain, draining) = watch::channel(false);
    let (services, health) = build_services(&api, draining.clone(), bounds).await;
    let server = HttpServer::new(listener, services, http_bounds(bounds), draining);
    serve_until(shutdown, server, &api, drain, health).await;
}

/// The routes of a node, for requests without a connection: see `make test SUITE=fuzz`.
#[cfg(fuzzing)]
pub async fn routes(api: &ApiServices) -> axum::Router {
    let draining = Box::leak(Box::new(watch::Sender::new(false))).subscribe();
    build_services(api, draining, Bounds::default()).await.0.usual
}

/// Builds the routes of a node, and the handle that reports its health.
///
/// As `dyn`, the future and all handlers are compiled here, and not again in each calling crate.
fn build_services(
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    bounds: Bounds,
) -> BoxFuture<'_, (Services, grpc::Health)> {
    Box::pin(async move {
        let (grpc, health) = grpc::services(api, draining.clone(), bounds).await;
        (http::services(http::ROUTES, api, draining, grpc, bounds), health)
    })
}

/// Serves a node until `shutdown` completes, then ends all calls.
async fn serve_until(
    shutdown: impl Future<Output = ()>,
    mut server: HttpServer,
    api: &ApiServices,
    drain: watch::Sender<bool>,
    health: grpc::Health,
) {
    let mut shutdown = pin!(shutdown);
    let mut node_stopped = pin!(api.slots.stopped());
    let mut is_serving = true;
    loop {
        tokio::select! {
            () = &mut shutdown => break,
            () = &mut node_stopped, if is_serving => {
                is_serving = false;
                health.set_not_serving().await;
            }
            never = server.serve() => match never {},
        }
    }
    let closing = server.close();
    drain.send_replace(true);
    health.end().await;
    // Requests that an upstream is answering may take longer than the node's own calls.
    let is_forwarding = api.open_requests.count() > 0;
    let timeout = if is_forwarding { api.gateway.drain.max(DRAIN_TIMEOUT) } else { DRAIN_TIMEOUT };
    closing.drain(timeout).await;
}

/// The time for a client to read the last grants of its session, and to end their holds.
const GOAWAY_DELAY: Duration = Duration::from_millis(100);

fn http_bounds(bounds: Bounds) -> listener::HttpBounds {
    listener::HttpBounds {
        max_connections: bounds.max_connections,
        reserved_connections: RESERVED_CONNECTIONS.max(bounds.max_connections / 8),
        first_byte_timeout: FIRST_BYTE_TIMEOUT,
        allows_http1: true,
        goaway_delay: GOAWAY_DELAY,
        max_streams_per_connection: bounds.max_streams_per_connection,
        stream_window_bytes: STREAM_WINDOW_BYTES,
        connection_window_bytes: CONNECTION_WINDOW_BYTES,
    }
}
