//! The network API of a node: the calls of gRPC and of HTTP/JSON, and who may make them.
//!
//! The crate `turnstile-embedded` serves them on one port, beside the gRPC services for operators.
//!
//! Must not: decide which request gets a slot. This module parses a call, passes it to the router
//! or to [`Admin`], and formats the response. The module `serving` maps all errors.

pub mod access;
mod acquire;
pub mod allocation;
pub mod connections;
pub mod grpc;
pub mod http;
pub mod limits;
mod observe;
pub mod status;

use std::fmt::{self, Debug, Formatter};
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

pub use self::access::{ACCESS_RULES, Access, AccessRule, Needed};
pub use self::access::{AccessControl, AllowedOrigins};
pub use self::access::{Role, hex_digest};
pub use self::grpc::acquire_problem;
use crate::admin::Admin;
use crate::client::Throttler;
use crate::clock;
pub use crate::gateway::{GatewayConfig, InvalidProxyUrl, ProxyConfig, ProxyUrl};
use crate::gateway::{OpenRequests, Upstreams};
use crate::listener::wait_for_drain;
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

/// Maximum size of a request message. An acquire with eight limits has about 1 KB.
pub const MAX_MESSAGE_BYTES: usize = 64 * 1024;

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
    pub slots: Slots,
    pub admin: Admin,
    pub upstreams: Upstreams,
    pub gateway: Arc<GatewayConfig>,
    pub fault_injection: FaultInjection,
    pub metrics: Option<MetricsRenderer>,
    /// The gateway's requests that have not ended.
    pub open_requests: OpenRequests,
    pub access_control: AccessControl,
}

/// Renders the metrics of this process in Prometheus text format.
#[derive(Clone)]
pub struct MetricsRenderer(Arc<dyn Fn() -> String + Send + Sync>);

impl MetricsRenderer {
    pub fn new(render: impl Fn() -> String + Send + Sync + 'static) -> Self {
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

    pub fn with_gate(self, access_control: AccessControl) -> Self {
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

    pub fn with_renderer(self, metrics: Option<MetricsRenderer>) -> Self {
        Self { metrics, ..self }
    }
}

/// Time that the cluster has to commit an operator's command or a client's report.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(5);

/// Awaits an operation that needs a quorum, or fails after [`QUORUM_TIMEOUT`].
pub async fn within_quorum_timeout<T>(operation: impl Future<Output = T>) -> Result<T, Problem> {
    clock::timeout(QUORUM_TIMEOUT, operation).await.map_err(|error| Problem::no_quorum(&error))
}
