//! The network API of a node: gRPC, HTTP/JSON, health checks and metrics on one port.
//!
//! Promises:
//! - Connections, requests and memory stay within [`Bounds`], and no client can stop the server.
//! - When the server or its node stops, waiting calls end with an error that names this reason.
//!
//! Must not: decide which request gets a slot. This module parses a call, passes it to the router
//! or to [`Admin`], and formats the response. The module `serving` maps all errors.

mod access;
mod acquire;
mod allocation;
mod connections;
mod grpc;
mod http;
mod limits;
mod observe;
mod probes;
mod starting;
mod state;
mod status;

use std::fmt::{self, Debug, Formatter};
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::watch;

pub use self::access::{ACCESS_RULES, Access, AccessRule, Needed};
pub use self::access::{AccessControl, AllowedOrigins};
pub use self::access::{Role, hex_digest};
pub use self::grpc::acquire_problem;
pub use self::starting::StartingApi;
use crate::admin::Admin;
use crate::client::Throttler;
use crate::clock;
pub use crate::gateway::{GatewayConfig, InvalidProxyUrl, ProxyConfig, ProxyUrl};
use crate::gateway::{OpenRequests, Upstreams};
use crate::listener::{self, HttpServer, Services, wait_for_drain};
use crate::serving::{Problem, Slots};

/// Whether operators can inject faults, for tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum FaultInjection {
    /// `InjectPartition` fails with UNIMPLEMENTED.
    #[default]
    Disabled,
    /// `InjectPartition` cuts the node off from its peers.
    Enabled,
}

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

/// Maximum size of a request message. An acquire with eight limits has about 1 KB.
const MAX_MESSAGE_BYTES: usize = 64 * 1024;

/// The resource limits of an API server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bounds {
    /// Maximum number of connections. A few more are accepted for health checks and metrics; other
    /// calls on them are rejected. Default: 8,192.
    pub max_connections: usize,
    /// Maximum number of concurrent calls on one connection, sessions included. HTTP/2 makes the
    /// client wait before it starts more. Default: 4,096.
    pub max_streams_per_connection: u32,
    /// Maximum number of open requests in one session, waiting or granted. More are rejected,
    /// except that connections, tenants and priorities with few requests share as many again.
    /// Default: 10,000.
    pub max_session_requests: usize,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            max_connections: 8192,
            max_streams_per_connection: 4096,
            max_session_requests: 10_000,
        }
    }
}

/// The parts of a node that an API server exposes.
#[derive(Debug, Clone)]
pub struct ApiServices {
    slots: Slots,
    admin: Admin,
    upstreams: Upstreams,
    gateway: Arc<GatewayConfig>,
    fault_injection: FaultInjection,
    metrics: Option<MetricsRenderer>,
    /// The gateway's requests that have not ended.
    open_requests: OpenRequests,
    access_control: AccessControl,
}

/// Renders the metrics of this process in Prometheus text format.
#[derive(Clone)]
pub(crate) struct MetricsRenderer(Arc<dyn Fn() -> String + Send + Sync>);

impl MetricsRenderer {
    pub(crate) fn new(render: impl Fn() -> String + Send + Sync + 'static) -> Self {
        Self(Arc::new(render))
    }

    fn render(&self) -> String {
        self.0()
    }
}

impl Debug for MetricsRenderer {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.debug_tuple("MetricsRenderer").finish()
    }
}

impl ApiServices {
    /// Exposes a node without fault injection and without metrics.
    ///
    /// Both handles are those of that node. If `throttler` is connected to other processes, the
    /// node of `admin` serves all calls.
    #[must_use]
    pub fn new(throttler: Throttler, admin: Admin) -> Self {
        let router = Arc::clone(throttler.router().unwrap_or(admin.router()));
        let upstreams = Upstreams::new(&admin);
        let gateway = Arc::default();
        let open_requests = OpenRequests::default();
        Self {
            slots: Slots::new(router, admin.clone()),
            admin,
            upstreams,
            gateway,
            fault_injection: Default::default(),
            metrics: Default::default(),
            open_requests,
            access_control: AccessControl::default(),
        }
    }

    /// Serves only these callers, and each only as its role allows.
    #[must_use]
    pub fn with_access(mut self, access: Option<Access>) -> Self {
        self.access_control.access = access;
        self
    }

    /// Serves web pages of these origins, such as `https://admin.example.com`. A host name alone
    /// stands for any scheme and port. A server on loopback also answers to these hosts. By default,
    /// requests that a browser sends for another site are refused.
    ///
    /// # Errors
    /// The first entry that is no origin or host name.
    pub fn with_allowed_origins<'a>(
        mut self,
        origins: impl IntoIterator<Item = &'a str>,
    ) -> Result<Self, &'a str> {
        self.access_control.origins = AllowedOrigins::parse(origins)?;
        Ok(self)
    }

    pub(crate) fn with_gate(self, access_control: AccessControl) -> Self {
        Self { access_control, ..self }
    }

    /// Enables or disables fault injection.
    #[must_use]
    pub const fn with_fault_injection(mut self, fault_injection: FaultInjection) -> Self {
        self.fault_injection = fault_injection;
        self
    }

    /// Sets how the gateway forwards requests.
    #[must_use]
    pub fn with_gateway(mut self, config: GatewayConfig) -> Self {
        self.gateway = Arc::new(config);
        self
    }

    /// Serves `/metrics`. `render` returns the metrics in Prometheus text format, from the recorder
    /// that the process installed before it started the node.
    #[must_use]
    pub fn with_metrics(self, render: impl Fn() -> String + Send + Sync + 'static) -> Self {
        self.with_renderer(Some(MetricsRenderer::new(render)))
    }

    pub(crate) fn with_renderer(self, metrics: Option<MetricsRenderer>) -> Self {
        Self { metrics, ..self }
    }
}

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
async fn build_services(
    api: &ApiServices,
    draining: watch::Receiver<bool>,
    bounds: Bounds,
) -> (Services, grpc::Health) {
    let (grpc, health) = grpc::services(api, draining.clone(), bounds).await;
    (http::services(api, draining, grpc, bounds), health)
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

/// Time that the cluster has to commit an operator's command or a client's report.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(5);

/// Awaits an operation that needs a quorum, or fails after [`QUORUM_TIMEOUT`].
async fn within_quorum_timeout<T>(operation: impl Future<Output = T>) -> Result<T, Problem> {
    clock::timeout(QUORUM_TIMEOUT, operation).await.map_err(|error| Problem::no_quorum(&error))
}
