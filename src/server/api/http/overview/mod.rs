//! `GET /v1/overview`: all that the page in the browser shows, once or as a stream of events.
//!
//! Promises: the number of streams is bounded. A sample is taken only when its viewer has read the
//! one before, and the owners answer between their other work, so no viewer delays a grant. A
//! stream ends when its caller is revoked.

mod json;
mod problems;
mod view;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::sse::{Event, Sse};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt as _, stream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

pub(super) use self::json::JsonOverview;
use self::view::View;
use super::HttpState;
use super::acquire::wants_events;
use super::query::Query;
use super::routes::{Route, route};
use crate::api::access::{AuthorizedCaller, Needed};
use crate::api::connections::in_detail;
use crate::api::wait_for_drain;
use crate::clock;
use crate::engine::scheduling::shard::QueuePage;
use crate::serving::{HttpError, Problem};
use crate::wire::json::{JsonConnection, JsonPolicy, JsonQueue};
use crate::wire::waiters::DEFAULT_WAITERS;

pub(super) const ROUTES: &[Route] = &[route! {
    /// Show the whole cluster: its nodes, grants, waits, problems and latest events.
    ///
    /// The parameters add a page of the connections that are in use or paused, and one connection
    /// with its queue. With `Accept: text/event-stream`, the response is a stream that has an event
    /// `overview` about every second. A node serves at most 16 such streams.
    get "/v1/overview", Reader, overview;
    id: "getOverview", tag: "operations",
    parameters: {
        /// Largest number of connections in the list. With 0, there is no list.
        #[schemars(range(min = 0, max = view::MAX_COUNT), extend("default" = 0))]
        count: Option<u32>,
        /// Text that `platform/connection` must contain, in upper or lower case. It also finds idle
        /// connections that the ledger tracks.
        search: Option<String>,
        /// Order of the list: `name`, or descending by `waiters`, `utilization` or `wait`.
        #[schemars(extend("enum" = ["waiters", "utilization", "wait", "name"], "default" = "waiters"))]
        sort: Option<String>,
        /// The `next` of the page before.
        after: Option<String>,
        /// With `connection`: the connection to show with its queue.
        platform: Option<Platform>,
        /// With `platform`: the connection to show with its queue.
        connection: Option<Connection>,
        /// Number of waiters to skip.
        offset: Option<u32>,
    },
    success: "The state of the cluster.",
    errors: [Unavailable],
}];

const MAX_VIEWERS: usize = 16;

/// The usual time from one sample to the next.
const INTERVAL: Duration = Duration::from_secs(1);

/// A sample visits every connection. So many of them add a second to the interval.
const CONNECTIONS_PER_SECOND: u32 = 100_000;

/// The places for the streams of one node.
#[derive(Debug)]
pub(super) struct Viewers(Arc<Semaphore>);

impl Default for Viewers {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(MAX_VIEWERS)))
    }
}

/// A [`JsonOverview`], or a stream of them.
#[derive(Debug)]
pub(super) struct OverviewOrEvents(Response);

impl IntoResponse for OverviewOrEvents {
    fn into_response(self) -> Response {
        self.0
    }
}

/// What one caller looks at.
struct Viewer {
    shared: HttpState,
    view: View,
    caller: AuthorizedCaller,
}

async fn overview(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    headers: HeaderMap,
    query: Query,
) -> Result<OverviewOrEvents, HttpError> {
    let viewer = Viewer { shared, view: View::parse(query)?, caller };
    if !wants_events(&headers) {
        return Ok(OverviewOrEvents(Json(viewer.sample().await).into_response()));
    }
    let place = Arc::clone(&viewer.shared.viewers.0).try_acquire_owned().map_err(|_| {
        let message = format!(
            "this node has {MAX_VIEWERS} viewers, its maximum: close a page, or open another node's"
        );
        Problem::unavailable("TOO_MANY_VIEWERS", message)
    })?;
    Ok(OverviewOrEvents(viewer.events(place)))
}

impl Viewer {
    fn events(self, place: OwnedSemaphorePermit) -> Response {
        let mut draining = self.shared.draining.clone();
        let events =
            stream::unfold((self, place, Duration::ZERO), async |(viewer, place, pause)| {
                clock::sleep(pause).await;
                if !viewer.caller.still_meets(Needed::Reader) {
                    return None;
                }
                let sample = viewer.sample().await;
                let connections = u32::try_from(sample.connections_in_memory).unwrap_or(u32::MAX);
                let pause = INTERVAL + INTERVAL * connections / CONNECTIONS_PER_SECOND;
                let event =
                    Event::default().event("overview").json_data(sample).unwrap_or_default();
                Some((Ok::<_, Infallible>(event), (viewer, place, pause)))
            });
        let drained = async move { wait_for_drain(&mut draining).await };
        // nginx would keep the events in its buffer.
        ([("x-accel-buffering", "no")], Sse::new(events.take_until(drained))).into_response()
    }

    async fn sample(&self) -> JsonOverview {
        let admin = &self.shared.admin;
        let listing = &self.view.listing;
        let (status, surveys, (connection, queue)) =
            tokio::join!(admin.status(), admin.surveys(listing), self.selected());
        let problems = problems::of(admin, &status, &surveys).await;
        JsonOverview {
            may_operate: self.caller.still_meets(Needed::Operator),
            problems,
            connection,
            queue,
            ..JsonOverview::new(admin, &status, surveys, listing.count)
        }
    }

    /// The connection that the view selects, and its queue.
    async fn selected(&self) -> (Option<JsonConnection>, Option<JsonQueue>) {
        let admin = &self.shared.admin;
        let offset = self.view.offset;
        let Some(key) = &self.view.connection else { return (None, None) };
        let page = QueuePage { offset, count: DEFAULT_WAITERS as usize };
        let (found, policy, queue) =
            tokio::join!(admin.connection(key), admin.policy(key), admin.queue(key, page));
        let policy = policy.ok().flatten().as_ref().map(JsonPolicy::from);
        let queue = queue.ok().map(|queue| JsonQueue::new(&queue, key, offset));
        let Ok(found) = found else { return (None, queue) };
        (Some(in_detail(admin, &found).await.with_policy(policy)), queue)
    }
}
