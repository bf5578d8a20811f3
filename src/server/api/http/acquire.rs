//! `POST /v1/acquire`, `POST /v1/try` and `GET /v1/explain`.

use std::convert::Infallible;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures_util::stream;

use super::HttpState;
use super::body::JsonBody;
use super::message::{AcquireBody, TryBody, parse_key};
use super::query::Query;
use super::routes::{Route, route};
use crate::api::access::AuthorizedCaller;
use crate::api::acquire::{AcquireMode, AcquireOutcome, run_acquire, to_grant};
use crate::api::wait_for_drain;
use crate::engine::model::scope::{Scope, Scoping};
use crate::serving::{HttpError, Problem};
use crate::wire::json::{JsonExplanation, JsonGrant};
use crate::wire::throttle::{ParsedAcquire, parse_request_id, start_allowance};

pub(super) static ROUTES: &[Route] = &[
    route! {
        /// Wait for a slot.
        ///
        /// Queues the request and responds when a slot is granted. The caller must start its
        /// request within `startWithinSeconds`, or return the slot with `/v1/give-back`. A client
        /// that disconnects leaves the queue. With `Accept: text/event-stream`, the response is a
        /// stream: a comment every 10 s while the request waits, so that proxies keep the
        /// connection open, then one event, `granted` or `problem`.
        post "/v1/acquire", Client, acquire;
        id: "acquire", tag: "slots",
        success: "A slot was granted.",
        errors: [Conflict, NotNow, Unavailable, DeadlineExceeded],
    },
    route! {
        /// Take a slot if one is free now.
        ///
        /// The request never queues.
        post "/v1/try", Client, try_acquire;
        id: "tryAcquire", tag: "slots",
        success: "A slot was granted.",
        errors: [Conflict, NotNow, Unavailable],
    },
    route! {
        /// Show the queue position and estimated wait of a waiting request.
        get "/v1/explain", Client, explain;
        id: "explain", tag: "slots",
        parameters: {
            platform: Platform,
            connection: Connection,
            /// Id of the waiting request: 1 to 256 bytes of UTF-8.
            request_id: Id,
        },
        success: "The request is waiting.",
        errors: [NotFound, BoundReached, Unavailable],
    },
];

/// Interval of comments on an event stream, because proxies close silent connections.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(10);

/// The `Accept` header of a client that wants an event stream.
pub(super) const EVENT_STREAM: &str = "text/event-stream";

/// The response to an acquire: a [`JsonGrant`], or an event stream.
#[derive(Debug)]
pub(super) struct GrantOrEvents(Response);

impl IntoResponse for GrantOrEvents {
    fn into_response(self) -> Response {
        self.0
    }
}

async fn acquire(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    headers: HeaderMap,
    JsonBody(body): JsonBody<AcquireBody>,
) -> Result<GrantOrEvents, HttpError> {
    let parsed = body.parse()?;
    caller.check_platform(parsed.key.platform())?;
    if wants_events(&headers) {
        return Ok(GrantOrEvents(event_stream(shared, parsed)));
    }
    Ok(GrantOrEvents(Json(acquire_slot(shared, parsed, AcquireMode::Wait).await?).into_response()))
}

pub(super) fn wants_events(headers: &HeaderMap) -> bool {
    let mut kinds = headers.get_all(header::ACCEPT).iter();
    kinds.any(|kind| kind.to_str().is_ok_and(|kind| kind.contains(EVENT_STREAM)))
}

async fn try_acquire(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<TryBody>,
) -> Result<Json<JsonGrant>, HttpError> {
    let parsed = body.parse()?;
    caller.check_platform(parsed.key.platform())?;
    Ok(Json(acquire_slot(shared, parsed, AcquireMode::Try).await?))
}

async fn explain(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    query: Query,
) -> Result<Json<JsonExplanation>, HttpError> {
    let query = query.allow_only(&["platform", "connection", "requestId"])?;
    let key = parse_key(query.required("platform")?, query.required("connection")?)?;
    let id = parse_request_id("requestId", query.required("requestId")?)?;
    caller.check_platform(key.platform())?;
    let explained = shared
        .slots
        .explain(&key, id)
        .await
        .map_err(|error| HttpError::from_acquire_error(&error))?;
    let explained = explained.ok_or_else(Problem::not_waiting)?;
    Ok(Json(JsonExplanation::new(&explained, &key)))
}

/// Acquires a slot in the handler's own future. Dropping it leaves the queue.
async fn acquire_slot(
    shared: HttpState,
    parsed: ParsedAcquire,
    mode: AcquireMode,
) -> Result<JsonGrant, HttpError> {
    let limits = parsed.limits.clone();
    let mut draining = shared.draining.clone();
    let request_id = parsed.id.clone();
    let scoping = parsed.scoping.clone();
    let answer = tokio::select! {
        answer = run_acquire(shared.slots.clone(), parsed, mode) => answer,
        () = wait_for_drain(&mut draining) => return Err(Problem::draining().into()),
    };
    let to_problem = |error| shared.slots.explain_deadline(HttpError::problem_of(&error));
    match answer.map_err(to_problem)? {
        AcquireOutcome::Granted(mut permit) => {
            let start_within =
                permit.start_within_at_most(start_allowance(&limits, scoping.as_ref()));
            Ok(JsonGrant::from(&to_grant(&permit, request_id.as_ref(), start_within)))
        }
        AcquireOutcome::Throttled(throttled) => {
            let mut scopes = Scoping::scopes_of(scoping.as_ref()).iter();
            let blocking = scopes.find(|scope| Some(scope.name()) == throttled.scope.as_ref());
            let limits = blocking.map_or(&limits, Scope::limits).clone();
            Err(HttpError::not_now(throttled).with_limits(limits))
        }
    }
}

/// Acquires a slot and streams the result: comments while the request waits, then one event,
/// `granted` or `problem`.
fn event_stream(shared: HttpState, parsed: ParsedAcquire) -> Response {
    let event = async move {
        let event = match acquire_slot(shared, parsed, AcquireMode::Wait).await {
            Ok(granted) => Event::default().event("granted").json_data(granted).unwrap_or_default(),
            Err(error) => Event::default().event("problem").data(error.json()),
        };
        Ok::<_, Infallible>(event)
    };
    let keep_alive = KeepAlive::new().interval(KEEP_ALIVE_INTERVAL).text("waiting");
    Sse::new(stream::once(event)).keep_alive(keep_alive).into_response()
}
