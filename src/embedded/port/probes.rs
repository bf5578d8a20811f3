//! The port for the kubelet and Prometheus, beside a public port that only the pod reaches.
//!
//! Promises: no other route is served here. `/startz` never depends on a majority for longer than
//! [`START_PATIENCE`].

use std::convert::Infallible;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::http_bounds;
use super::starting::Started;
use crate::admin::Recovery;
use crate::api::Bounds;
use crate::api::http::operations::{check_ready, ok, render_metrics, starting};
use crate::clock::Stopwatch;
use crate::listener::{HttpServer, Services};
use crate::serving::{HttpError, Problem};

/// How long the workers' start waits for the node. Joining a healthy cluster takes less, so a
/// rollout ends an old node only when the new one can replace it.
const START_PATIENCE: Duration = Duration::from_secs(5);

/// Other pods reach this port, and must not use up the descriptors of callers.
const MAX_CONNECTIONS: usize = 32;

#[derive(Debug, Clone)]
struct Probes {
    started: watch::Receiver<Option<Started>>,
    recovery: Recovery,
    uptime: Stopwatch,
}

impl Probes {
    fn started(&self) -> Result<Started, Problem> {
        self.started.borrow().clone().ok_or_else(|| starting(&self.recovery))
    }
}

/// Serves the port until the future is dropped.
pub(super) async fn serve(
    listener: TcpListener,
    started: watch::Receiver<Option<Started>>,
    recovery: Recovery,
) -> Infallible {
    let elsewhere = "this port has only /livez, /startz, /readyz and /metrics: call `listen`";
    let usual = Router::new()
        .route("/livez", get(ok))
        .route("/startz", get(has_started))
        .route("/readyz", get(ready))
        .route("/metrics", get(metrics))
        .fallback(async move || HttpError::from(Problem::not_found("UNKNOWN_PATH", elsewhere)))
        .with_state(Probes { started, recovery, uptime: Stopwatch::start() });
    let (_drain, draining) = watch::channel(false);
    let mut bounds = Bounds::default();
    bounds.max_connections = MAX_CONNECTIONS;
    let services = Services { when_full: usual.clone(), usual, ..Services::default() };
    HttpServer::new(listener, services, http_bounds(bounds), draining).serve().await
}

async fn has_started(probes: State<Probes>) -> Result<Response, HttpError> {
    // A node without its key must not replace a healthy one.
    if probes.uptime.elapsed() >= START_PATIENCE && probes.recovery.doctor().is_attached() {
        return Ok(ok().await.into_response());
    }
    ready(probes).await
}

async fn ready(probes: State<Probes>) -> Result<Response, HttpError> {
    check_ready(&probes.started()?.admin)?;
    Ok(ok().await.into_response())
}

async fn metrics(probes: State<Probes>) -> Result<Response, HttpError> {
    let Started { admin, metrics, .. } = probes.started()?;
    Ok(render_metrics(&admin, metrics.as_ref()).await?.into_response())
}
