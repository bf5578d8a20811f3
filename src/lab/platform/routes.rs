//! The HTTP routes of the emulator: calls, and the report.
//!
//! Promises: a call counts when its handler starts, by one clock for all connections.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use parking_lot::Mutex;
use serde_json::json;

use super::connection::Connection;
use super::report::{PlatformAnswer, Report};
use super::window::Window;
use crate::connections::ConnectionSpec;
use turnstile_cli::time::Stopwatch;

/// The header with the id of a request.
pub(crate) const REQUEST_ID: &str = "x-request-id";

/// The header that tells when a call was due, in nanoseconds of the machine's monotonic clock.
pub(super) const DUE: &str = "x-due";

/// The longest request id, in bytes.
const LONGEST_ID: usize = 128;

/// All connections, and the clock that counts their calls.
#[derive(Debug)]
pub(super) struct Platforms {
    clock: Stopwatch,
    /// In the order of the connections file.
    connections: Vec<Named>,
    /// The index of each connection, by platform and name.
    places: HashMap<String, HashMap<String, usize>>,
}

#[derive(Debug)]
struct Named {
    platform: String,
    connection: String,
    state: Mutex<Connection>,
}

/// How a call was counted.
struct Counted {
    answer: PlatformAnswer,
    /// By the clock of the machine.
    at: Duration,
    /// When a refused call may come again.
    retry_after: Duration,
}

impl Platforms {
    /// `None` if a limit counts more calls than this machine can address.
    pub(super) fn new(specs: Vec<ConnectionSpec>) -> Option<Self> {
        let mut connections = Vec::with_capacity(specs.len());
        let mut places: HashMap<String, HashMap<String, usize>> = HashMap::new();
        for (place, spec) in specs.into_iter().enumerate() {
            let state = Mutex::new(Connection::new(Window::new(&spec.limits)?));
            places.entry(spec.platform.clone()).or_default().insert(spec.connection.clone(), place);
            connections.push(Named { platform: spec.platform, connection: spec.connection, state });
        }
        Some(Self { clock: Stopwatch::start(), connections, places })
    }

    fn call(
        &self,
        platform: &str,
        connection: &str,
        due: Option<Duration>,
        id: Option<&str>,
    ) -> Option<Counted> {
        let place = *self.places.get(platform)?.get(connection)?;
        let mut state = self.connections.get(place)?.state.lock();
        // Read under the lock, so that times enter the window in ascending order.
        let now = self.clock.elapsed();
        let due = due.map_or(now, |due| self.clock.elapsed_at(due));
        let (answer, retry_after) = state.call(now, due, id);
        Some(Counted { answer, at: self.clock.moment(now), retry_after })
    }

    fn report(&self) -> Report {
        let report = |named: &Named| named.state.lock().report(&named.platform, &named.connection);
        Report { connections: self.connections.iter().map(report).collect() }
    }
}

pub(super) fn router(platforms: Arc<Platforms>) -> Router {
    Router::new()
        .route("/_report", get(report))
        .route("/{platform}/{connection}", get(call_bare))
        .route("/{platform}/{connection}/{*rest}", get(call))
        .with_state(platforms)
}

async fn report(State(platforms): State<Arc<Platforms>>) -> Response {
    Json(platforms.report()).into_response()
}

async fn call_bare(
    State(platforms): State<Arc<Platforms>>,
    Path((platform, connection)): Path<(String, String)>,
    headers: HeaderMap,
) -> Response {
    answer(&platforms, &platform, &connection, &headers)
}

async fn call(
    State(platforms): State<Arc<Platforms>>,
    Path((platform, connection, _rest)): Path<(String, String, String)>,
    headers: HeaderMap,
) -> Response {
    answer(&platforms, &platform, &connection, &headers)
}

fn answer(
    platforms: &Platforms,
    platform: &str,
    connection: &str,
    headers: &HeaderMap,
) -> Response {
    let id = match headers.get(REQUEST_ID).map(|value| value.to_str()) {
        None => None,
        Some(Ok(id)) if id.len() <= LONGEST_ID => Some(id),
        Some(_) => {
            let error = format!("{REQUEST_ID} must be at most {LONGEST_ID} bytes of visible ASCII");
            return (StatusCode::BAD_REQUEST, Json(json!({ "error": error }))).into_response();
        }
    };
    let due = headers
        .get(DUE)
        .and_then(|value| value.to_str().ok()?.parse().ok())
        .map(Duration::from_nanos);
    let Some(Counted { answer, at, retry_after }) = platforms.call(platform, connection, due, id)
    else {
        let error = format!("no connection {platform}/{connection}");
        return (StatusCode::NOT_FOUND, Json(json!({ "error": error }))).into_response();
    };
    let at_nanos = u64::try_from(at.as_nanos()).unwrap_or(u64::MAX);
    match answer {
        PlatformAnswer::Accepted | PlatformAnswer::Repeated => {
            Json(json!({ "ok": true, "answer": answer, "atNanos": at_nanos })).into_response()
        }
        PlatformAnswer::Refused | PlatformAnswer::RefusedLate => {
            // The header has whole seconds, rounded up: a caller must not return too early.
            let whole = retry_after.as_secs() + u64::from(retry_after.subsec_nanos() > 0);
            let body = json!({
                "ok": false,
                "answer": answer,
                "atNanos": at_nanos,
                "error": "rate limited",
                "retryAfterSeconds": retry_after.as_secs_f64(),
            });
            let header = [(header::RETRY_AFTER, whole.to_string())];
            (StatusCode::TOO_MANY_REQUESTS, header, Json(body)).into_response()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connections;

    const CONNECTIONS: &str = r#"
        [[connection]]
        platform = "slack"
        connection = "acme"
        limits = [{ requests = 1, window_seconds = 3600 }]
    "#;

    fn platforms() -> Arc<Platforms> {
        let specs = connections::parse(CONNECTIONS).expect("the text is right");
        Arc::new(Platforms::new(specs).expect("a small count"))
    }

    fn status(platforms: &Platforms, connection: &str) -> (StatusCode, Option<String>) {
        let response = answer(platforms, "slack", connection, &HeaderMap::new());
        let retry = response.headers().get(header::RETRY_AFTER);
        let retry = retry.and_then(|value| value.to_str().ok()).map(str::to_owned);
        (response.status(), retry)
    }

    #[test]
    fn a_refused_call_has_the_time_to_retry() {
        let platforms = platforms();
        assert_eq!(status(&platforms, "acme"), (StatusCode::OK, None));
        let later = Some("3600".to_owned());
        assert_eq!(status(&platforms, "acme"), (StatusCode::TOO_MANY_REQUESTS, later));
        let report = platforms.report();
        let counts =
            report.connections.iter().map(|one| (one.accepted, one.refused, one.worst_fill));
        assert_eq!(counts.collect::<Vec<_>>(), [(1, 1, 1.0)]);
    }

    #[test]
    fn an_unknown_connection_is_not_found() {
        assert_eq!(status(&platforms(), "nobody").0, StatusCode::NOT_FOUND);
    }

    #[test]
    fn a_call_with_a_long_request_id_is_not_counted() {
        let platforms = platforms();
        let mut headers = HeaderMap::new();
        let id = "x".repeat(LONGEST_ID + 1).parse().expect("visible ASCII");
        headers.insert(REQUEST_ID, id);
        let response = answer(&platforms, "slack", "acme", &headers);
        assert_eq!(response.status(), StatusCode::BAD_REQUEST);
        assert_eq!(status(&platforms, "acme").0, StatusCode::OK);
    }
}
