//! Health checks and metrics: `/livez`, `/startz`, `/readyz` and `/metrics`.
//!
//! `/livez` succeeds while the process responds, whatever the state of the cluster, because a
//! restart would not restore a quorum. `/readyz` fails with a problem document that has the reason.

use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use serde_json::json;

use super::{HttpState, Shared};
use crate::admin::{NotReady, Recovery};
use crate::clock;
use crate::serving::{HttpError, Problem};

/// Time to refresh the gauges for a scrape. After that, the scrape gets the previous values.
const GAUGES_TIMEOUT: Duration = Duration::from_secs(2);

/// Builds the routes of a node that is starting: `/livez` only. Other requests get 503.
pub(in crate::api) fn startup_routes(recovery: Recovery) -> Router {
    let starting = async move || HttpError::from(starting(&recovery)).into_response();
    Router::new().route("/livez", get(ok)).fallback(starting)
}

pub(super) async fn ok() -> Response {
    axum::Json(json!({ "status": "ok" })).into_response()
}

fn starting(recovery: &Recovery) -> Problem {
    let message = "the node is starting: it opens its log and joins its cluster";
    Problem::unavailable("STARTING", message.to_owned()).with_outage(recovery.outage())
}

pub(super) async fn ready(State(shared): State<HttpState>) -> Response {
    let Shared { admin, draining, .. } = &*shared;
    if *draining.borrow() {
        return HttpError::from(Problem::draining()).into_response();
    }
    match admin.ready() {
        Ok(()) => ok().await,
        Err(error) => {
            HttpError::from(not_ready(&error).with_outage(admin.outage())).into_response()
        }
    }
}

pub(super) async fn metrics(State(shared): State<HttpState>) -> Response {
    let Shared { admin, metrics: renderer, .. } = &*shared;
    let Some(renderer) = renderer else {
        return HttpError::from(Problem::not_found(
            "NO_METRICS",
            "this server was started without metrics",
        ))
        .into_response();
    };
    if let Err(error) = clock::timeout(GAUGES_TIMEOUT, admin.measure()).await {
        tracing::debug!(%error, "gauges not refreshed in time: this scrape has old values");
    }
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], renderer.render())
        .into_response()
}

fn not_ready(error: &NotReady) -> Problem {
    let message = error.to_string();
    match error {
        NotReady::Stopped { reason } => Problem::stopped(reason, message),
        NotReady::Draining => Problem::unavailable("DRAINING", message),
        NotReady::NoOwner => Problem::unavailable("NO_OWNER", message),
        NotReady::NoQuorum => Problem::unavailable("NO_QUORUM", message),
        NotReady::ReplacingVoter => Problem::unavailable("REPLACING_VOTER", message),
    }
}
