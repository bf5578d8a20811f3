//! The API of a node that is starting: liveness, and why the start takes long.

use std::convert::Infallible;
use std::future::Future;
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::header;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tonic::Status;
use tonic::codegen::Service as _;

use super::{build_services, http_bounds, probes, serve_until};
use crate::admin::{Admin, Recovery};
use crate::api::{AccessControl, ApiServices, Bounds, MetricsRenderer, http};
use crate::clock;
use crate::listener::{HttpServer, Services};
use crate::security::{SecurityError, TlsFiles, TlsServer};

/// How long a request to the gateway waits for the node's start. Its upstream is not known before.
const GATEWAY_PATIENCE: Duration = Duration::from_secs(60);

/// What those who waited for the node's start need of it.
#[derive(Debug, Clone)]
pub(super) struct Started {
    pub admin: Admin,
    pub metrics: Option<MetricsRenderer>,
    routes: Router,
}

/// The API server of a node that is starting. It answers `/livez` with 200, and all other calls
/// with 503 or UNAVAILABLE.
#[derive(Debug)]
pub struct StartingApi {
    server: HttpServer,
    drain: watch::Sender<bool>,
    bounds: Bounds,
    tls: Option<TlsServer>,
    started: watch::Sender<Option<Started>>,
}

impl StartingApi {
    /// Creates a server with the default [`Bounds`]. It answers calls only while
    /// [`StartingApi::serve_while`] or [`StartingApi::serve`] runs.
    #[must_use]
    pub fn new(listener: TcpListener) -> Self {
        Self::with_bounds(Bounds::default(), listener)
    }

    /// Creates a server with these bounds.
    #[must_use]
    pub fn with_bounds(bounds: Bounds, listener: TcpListener) -> Self {
        let (drain, draining) = watch::channel(false);
        let routes = startup_routes(Recovery::default());
        let services = Services { usual: routes.clone(), when_full: routes, ..Services::default() };
        Self {
            server: HttpServer::new(listener, services, http_bounds(bounds), draining),
            drain,
            bounds,
            tls: None,
            started: watch::Sender::new(None),
        }
    }

    /// Requires TLS, with these files of the server. Clients may have a certificate of the CA.
    ///
    /// # Errors
    /// If a file cannot be used.
    pub fn with_tls(self, files: &TlsFiles) -> Result<Self, SecurityError> {
        let tls = Some(TlsServer::new(files, None)?);
        Ok(Self { server: self.server.with_tls(tls.clone()), tls, ..self })
    }

    /// Explains why the start takes long, and serves `RecoveryService`. A node without a majority
    /// never finishes its start. With `holds_gateway`, requests to the gateway wait for the start.
    pub(crate) fn offer_recovery(
        &self,
        recovery: &Recovery,
        access_control: &AccessControl,
        holds_gateway: bool,
    ) {
        let when_full = startup_routes(recovery.clone());
        recovery.doctor().watch_certificates(self.tls.clone());
        let service = super::grpc::recovery::service(recovery.clone(), None);
        let service = axum::routing::any_service(service);
        let service = std::sync::Arc::new(access_control.clone()).guard_grpc(service);
        let service = Router::new().route("/turnstile.v1.RecoveryService/{method}", service);
        let mut usual = service.fallback_service(when_full.clone());
        if holds_gateway {
            usual = usual.layer(from_fn_with_state(self.started.subscribe(), hold_for_gateway));
        }
        self.server
            .replace(Services { usual, when_full, ..Services::default() }, self.drain.subscribe());
    }

    /// Serves health checks and metrics on another port, until the future is dropped.
    pub(crate) fn serve_probes(
        &self,
        listener: TcpListener,
        recovery: Recovery,
    ) -> impl Future<Output = Infallible> + Send + use<> {
        probes::serve(listener, self.started.subscribe(), recovery)
    }

    /// Refuses the calls of other users of this machine. Returns whether users can be told apart.
    pub(crate) fn reserve_for_own_user(&mut self) -> bool {
        self.server.reserve_for_own_user()
    }

    /// How many connections are open.
    pub(crate) fn open_connections(&self) -> watch::Receiver<usize> {
        self.server.open_connections()
    }

    /// Answers calls until `start` completes, and returns its output. Cancel-safe.
    pub async fn serve_while<T>(&mut self, start: impl Future<Output = T>) -> T {
        tokio::select! {
            started = start => started,
            never = self.server.serve() => match never {},
        }
    }

    /// Serves the started node as [`serve`](super::serve) does. Connections from before are closed
    /// when their current calls have ended.
    pub async fn serve(self, api: ApiServices, shutdown: impl Future<Output = ()>) {
        let (drain, draining) = watch::channel(false);
        let (services, health) = build_services(&api, draining.clone(), self.bounds).await;
        let admin = api.admin.clone();
        let metrics = api.metrics.clone();
        self.started.send_replace(Some(Started { admin, metrics, routes: services.usual.clone() }));
        self.server.replace(services, draining);
        self.drain.send_replace(true);
        serve_until(shutdown, self.server, &api, drain, health).await;
    }
}

fn startup_routes(recovery: Recovery) -> Router {
    http::startup_routes(recovery.clone()).layer(from_fn_with_state(recovery, answer_grpc))
}

/// The SDK of a platform knows no other node, and may not retry. A request that bounds its own wait
/// is refused at once.
async fn hold_for_gateway(
    State(mut started): State<watch::Receiver<Option<Started>>>,
    request: Request,
    next: Next,
) -> Response {
    if request.uri().path().starts_with("/proxy/")
        && !request.headers().contains_key("turnstile-max-wait")
    {
        drop(clock::timeout(GATEWAY_PATIENCE, started.wait_for(Option::is_some)).await);
        let routes = started.borrow().as_ref().map(|started| started.routes.clone());
        if let Some(mut routes) = routes {
            return routes.call(request).await.unwrap_or_else(|never| match never {});
        }
    }
    next.run(request).await
}

/// Answers gRPC calls with a gRPC status, so that clients see its message instead of an HTTP error.
async fn answer_grpc(State(recovery): State<Recovery>, request: Request, next: Next) -> Response {
    let content_type = request.headers().get(header::CONTENT_TYPE);
    if content_type.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc")) {
        let outage = recovery.outage().map(|outage| format!(": {outage}")).unwrap_or_default();
        return Status::unavailable(format!("the node is starting{outage}")).into_http();
    }
    next.run(request).await
}
