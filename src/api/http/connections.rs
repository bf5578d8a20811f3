//! `/v1/connections`: the state of connections, and pauses.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::Deserialize;

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_key;
use super::query::{PathSegments, Query};
use super::routes::{Route, route};
use crate::admin::TopConnections;
use crate::api::access::AuthorizedCaller;
use crate::api::connections::{Change, change_connection};
use crate::client::MAX_PAUSE;
use crate::engine::key::ConnectionKey;
use crate::serving::{HttpError, Problem};
use crate::wire::admin::{DEFAULT_TOP, MAX_TOP};
use crate::wire::json::value::{parse_seconds, seconds};
use crate::wire::json::{JsonConnection, JsonConnections, JsonPolicy};

pub(super) const ROUTES: &[Route] = &[
    route! {
        /// List the busiest connections of the cluster.
        ///
        /// The connections with the most waiting requests come first, then those with the highest
        /// utilization of a limit. Nodes scan their connections in batches, so a connection can be
        /// missed while others appear and disappear.
        get "/v1/connections", Reader, busiest;
        id: "listConnections", tag: "operations",
        parameters: {
            /// Largest number of connections in the list.
            #[schemars(range(min = 1, max = MAX_TOP), extend("default" = DEFAULT_TOP))]
            top: Option<u32>,
        },
        success: "The busiest connections.",
        errors: [],
    },
    route! {
        /// Show the queue, limits and pause of one connection.
        get "/v1/connections/*/*", Reader, one;
        id: "getConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection },
        success: "The state of the connection. A connection that is not in use has an empty \
            report.",
        errors: [Unavailable],
    },
    route! {
        /// Stop all grants for a connection until it is resumed.
        post "/v1/connections/*/*/pause", Operator, pause;
        id: "pauseConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection },
        success: "The connection is paused.",
        errors: [BoundReached, Unavailable],
    },
    route! {
        /// End every pause of a connection.
        post "/v1/connections/*/*/resume", Operator, resume;
        id: "resumeConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection },
        success: "The connection is not paused.",
        errors: [BoundReached, Unavailable],
    },
    route! {
        /// Forget all charges of a connection. Its pauses and limits stay.
        post "/v1/connections/*/*/reset", Operator, reset;
        id: "resetConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection },
        success: "No charge of the connection counts.",
        errors: [UpgradeNeeded, BoundReached, Unavailable],
    },
    route! {
        /// Stop all grants for a connection for some time, such as the platform's own Retry-After.
        ///
        /// Clients may call this, because they are the first to learn that a platform refuses
        /// requests.
        post "/v1/connections/*/*/penalize", Client, penalize;
        id: "penalizeConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection },
        success: "The connection is paused.",
        errors: [BoundReached, Unavailable],
    },
];

/// The length of a pause.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Penalty"))]
struct PenaltyBody {
    /// Length of the pause from now on; 0 has no effect. Never shortens a longer pause.
    #[serde(deserialize_with = "seconds")]
    #[cfg_attr(feature = "openapi", schemars(range(min = 0, max = MAX_PAUSE.as_secs())))]
    seconds: f64,
}

async fn busiest(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonConnections>, HttpError> {
    let top = query.allow_only(&["top"])?.number_up_to("top", DEFAULT_TOP, MAX_TOP)?;
    let TopConnections { connections, missing } =
        shared.admin.top_connections(usize::try_from(top).unwrap_or(usize::MAX)).await;
    Ok(Json(JsonConnections::new(&connections, &missing)))
}

async fn one(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<Json<JsonConnection>, HttpError> {
    let key = parse_key(&platform, &connection)?;
    let found =
        shared.admin.connection(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
    let policy =
        shared.admin.limits(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
    let policy = policy.as_ref().map(JsonPolicy::from);
    Ok(Json(JsonConnection::from(&found).with_policy(policy)))
}

async fn pause(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, &parse_key(&platform, &connection)?, Change::Pause).await
}

async fn resume(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, &parse_key(&platform, &connection)?, Change::Resume).await
}

async fn reset(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, &parse_key(&platform, &connection)?, Change::Reset).await
}

async fn penalize(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
    JsonBody(body): JsonBody<PenaltyBody>,
) -> Result<StatusCode, HttpError> {
    let (key, pause) =
        (parse_key(&platform, &connection)?, parse_seconds("seconds", body.seconds, MAX_PAUSE)?);
    change(&shared, &caller, &key, Change::Penalize(pause)).await
}

async fn change(
    shared: &HttpState,
    caller: &AuthorizedCaller,
    key: &ConnectionKey,
    change: Change,
) -> Result<StatusCode, HttpError> {
    let changed = change_connection((&shared.slots, &shared.admin), caller, key, change);
    changed.await?.map_err(|error| HttpError::from_acquire_error(&error))?;
    Ok(StatusCode::NO_CONTENT)
}
