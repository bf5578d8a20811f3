//! Health checks, metrics and the description of the API.
//!
//! `/livez` succeeds while the process responds, whatever the state of the cluster, because a
//! restart would not restore a quorum. `/readyz` fails with a problem document that has the reason.

use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderName, header};
use axum::response::IntoResponse;
use axum::routing::get;
use axum::{Json, Router};
use serde::Serialize;

use super::routes::{Route, route};
use super::{HttpState, Shared};
use crate::admin::{Admin, NotReady, Recovery};
use crate::api::MetricsRenderer;
use crate::clock;
use crate::events;
use crate::serving::{HttpError, Problem};

pub(super) const ROUTES: &[Route] = &[
    route! {
        /// Check that the process responds.
        get "/livez", Nothing, ok;
        id: "livez", tag: "health",
        success: "The process responds.",
        errors: [],
    },
    route! {
        /// Check that the node has started.
        get "/startz", Nothing, ok;
        id: "startz", tag: "health",
        success: "The node has started.",
        errors: [Unavailable],
    },
    route! {
        /// Check that the node can serve callers.
        get "/readyz", Nothing, ready;
        id: "readyz", tag: "health",
        success: "The node can serve callers.",
        errors: [Unavailable],
    },
    route! {
        /// Get the node's metrics for Prometheus.
        get "/metrics", Reader, metrics;
        id: "metrics", tag: "health",
        success: "The metrics in Prometheus text format.",
        errors: [NotFound, Unavailable],
    },
    route! {
        /// Get the description of this API in OpenAPI 3.1.
        get "/openapi.json", AnyRole, description
    },
];

/// Time to refresh the gauges for a scrape. After that, the scrape gets the previous values.
const GAUGES_TIMEOUT: Duration = Duration::from_secs(2);

/// A response in plain text, with its `Content-Type`.
pub(in crate::api) type Text = ([(HeaderName, &'static str); 1], String);

/// The answer to a health check that has passed.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub struct Healthy {
    #[cfg_attr(feature = "openapi", schemars(extend("const" = "ok")))]
    status: &'static str,
}

/// Builds the routes of a node that is starting: `/livez` only. Other requests get 503.
pub fn startup_routes(recovery: Recovery) -> Router {
    let starting = async move || HttpError::from(starting(&recovery)).into_response();
    Router::new().route("/livez", get(ok)).fallback(starting)
}

pub async fn ok() -> Json<Healthy> {
    Json(Healthy { status: "ok" })
}

async fn description() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/json")], include_str!("openapi.json"))
}

pub fn starting(recovery: &Recovery) -> Problem {
    let message = "the node is starting: it opens its log and joins its cluster";
    Problem::unavailable("STARTING", message.to_owned()).with_outage(recovery.outage())
}

async fn ready(State(shared): State<HttpState>) -> Result<Json<Healthy>, HttpError> {
    let Shared { admin, draining, .. } = &*shared;
    if *draining.borrow() {
        return Err(Problem::draining().into());
    }
    check_ready(admin)?;
    Ok(ok().await)
}

pub fn check_ready(admin: &Admin) -> Result<(), Problem> {
    admin.ready().map_err(|error| not_ready(&error).with_outage(admin.outage()))
}

async fn metrics(State(shared): State<HttpState>) -> Result<Text, HttpError> {
    render_metrics(&shared.admin, shared.metrics.as_ref()).await
}

pub async fn render_metrics(
    admin: &Admin,
    renderer: Option<&MetricsRenderer>,
) -> Result<Text, HttpError> {
    let Some(renderer) = renderer else {
        let message =
            "this server was started without metrics; its program must call `with_metrics`";
        return Err(Problem::not_found("NO_METRICS", message).into());
    };
    if let Err(error) = clock::timeout(GAUGES_TIMEOUT, admin.measure()).await {
        events::debug!(%error, "gauges not refreshed in time: this scrape has old values");
    }
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], renderer.render()))
}

fn not_ready(error: &NotReady) -> Problem {
    let message = error.to_string();
    match error {
        NotReady::Stopped { reason } => Problem::stopped(reason, message),
        NotReady::Draining => Problem::unavailable("DRAINING", message),
        NotReady::NoOwner => Problem::unavailable("NO_OWNER", message),
        NotReady::ReplacingVoter => Problem::unavailable("REPLACING_VOTER", message),
        NotReady::DiskStalled => Problem::unavailable("DISK_STALLED", message),
        NotReady::CommitStalled => Problem::unavailable("COMMIT_STALLED", message),
        NotReady::NoQuorum => Problem::unavailable("NO_QUORUM", message),
        _ => Problem::unlisted(message),
    }
}
