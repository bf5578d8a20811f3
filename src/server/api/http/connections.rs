//! `/v1/connections`: the state of connections and their scopes, and pauses.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::Deserialize;

use super::HttpState;
use super::body::{JsonBody, OptionalBody};
use super::query::{PathKey, Query, ScopedKey};
use super::routes::{Route, route};
use crate::admin::TopConnections;
use crate::api::access::AuthorizedCaller;
use crate::api::connections::{Change, change_connection, in_detail};
use crate::client::MAX_PAUSE;
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::shard::QueuePage;
use crate::serving::{HttpError, Problem};
use crate::wire::admin::{DEFAULT_TOP, MAX_TOP, within_scope};
use crate::wire::fields::BadField;
use crate::wire::json::value::{optional, optional_seconds, parse_seconds, seconds};
use crate::wire::json::{JsonConnection, JsonConnections, JsonPolicy, JsonQueue};
use crate::wire::waiters::{DEFAULT_WAITERS, MAX_WAITERS};

pub(super) const ROUTES: &[Route] = &[
    route! {
        /// List the busiest connections of the cluster.
        ///
        /// The connections with the most waiting requests come first, then paused ones, even if
        /// they are idle, then those with the highest utilization of a limit. Nodes scan their
        /// connections in batches, so a connection can be missed while others appear and disappear.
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
        /// Show the queue, limits, pause and holders of one connection or scope.
        get "/v1/connections/*/*", Reader, one;
        id: "getConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection, scope: Option<Scope> },
        success: "The state of the connection. A connection that is not in use has an empty \
            report.",
        errors: [Unavailable],
    },
    route! {
        /// List the requests that wait for a connection, and why each one waits.
        get "/v1/connections/*/*/waiters", Reader, waiters;
        id: "listWaiters", tag: "operations",
        parameters: {
            platform: Platform,
            connection: Connection,
            /// Number of requests to skip.
            #[schemars(extend("default" = 0))]
            offset: Option<u32>,
            /// Largest number of requests in the list.
            #[schemars(range(min = 1, max = MAX_WAITERS), extend("default" = DEFAULT_WAITERS))]
            count: Option<u32>,
        },
        success: "A page of the queue.",
        errors: [Conflict, Unavailable],
    },
    route! {
        /// Stop all grants for a connection or scope until it is resumed, or for some time.
        post "/v1/connections/*/*/pause", Operator, pause;
        id: "pauseConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection, scope: Option<Scope> },
        success: "The connection is paused.",
        errors: [BoundReached, Unavailable],
    },
    route! {
        /// End every pause of a connection or scope.
        ///
        /// The scopes of a resumed connection keep their own pauses.
        post "/v1/connections/*/*/resume", Operator, resume;
        id: "resumeConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection, scope: Option<Scope> },
        success: "The connection is not paused.",
        errors: [BoundReached, Unavailable],
    },
    route! {
        /// Forget all charges of a connection or scope. Its pauses and limits stay.
        ///
        /// The scopes of a connection keep their charges, and so does the connection of a scope.
        post "/v1/connections/*/*/reset", Operator, reset;
        id: "resetConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection, scope: Option<Scope> },
        success: "No charge of the connection counts.",
        errors: [BoundReached, Unavailable],
    },
    route! {
        /// Stop all grants for a connection or scope for some time, such as a Retry-After.
        ///
        /// Clients may call this, because they are the first to learn that a platform refuses
        /// requests.
        post "/v1/connections/*/*/penalize", Client, penalize;
        id: "penalizeConnection", tag: "operations",
        parameters: { platform: Platform, connection: Connection, scope: Option<Scope> },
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
    /// Name of the scope to pause, in place of the parameter `scope`.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "crate::wire::json::schema::KeyPart"))]
    scope: Option<String>,
}

/// What to pause, and for how long.
#[derive(Debug, Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "PauseOptions"))]
struct PauseBody {
    /// Length of the pause from now on. Never shortens a longer one. Default: until it is resumed.
    #[serde(default, deserialize_with = "optional_seconds")]
    #[cfg_attr(feature = "openapi", schemars(range(min = 0, max = MAX_PAUSE.as_secs())))]
    seconds: Option<f64>,
    /// Name of the scope to pause, in place of the parameter `scope`.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "crate::wire::json::schema::KeyPart"))]
    scope: Option<String>,
}

/// The scope that a call concerns.
#[derive(Debug, Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "ScopeOption"))]
struct ScopeBody {
    /// Name of the scope, in place of the parameter `scope`.
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(with = "crate::wire::json::schema::KeyPart"))]
    scope: Option<String>,
}

async fn busiest(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonConnections>, HttpError> {
    let top = query.allow_only(&["top"])?.number_up_to("top", DEFAULT_TOP, MAX_TOP)?;
    let TopConnections { connections, missing } =
        shared.admin.top_connections(usize::try_from(top).unwrap_or(usize::MAX)).await;
    Ok(Json(JsonConnections::new(&connections, &missing, |node| shared.admin.node_name(node))))
}

async fn one(
    State(shared): State<HttpState>,
    ScopedKey(key): ScopedKey,
) -> Result<Json<JsonConnection>, HttpError> {
    let found =
        shared.admin.connection(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
    let policy =
        shared.admin.policy(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
    let policy = policy.as_ref().map(JsonPolicy::from);
    Ok(Json(in_detail(&shared.admin, &found).await.with_policy(policy)))
}

async fn waiters(
    State(shared): State<HttpState>,
    PathKey(key): PathKey,
    query: Query,
) -> Result<Json<JsonQueue>, HttpError> {
    let query = query.allow_only(&["offset", "count"])?;
    let count = query.number_up_to("count", DEFAULT_WAITERS, MAX_WAITERS)? as usize;
    let offset = query.number_from_zero("offset", u32::MAX)?;
    let queue = shared.admin.queue(&key, QueuePage { offset, count }).await;
    let queue = queue.map_err(|error| Problem::from_admin_error(&error))?;
    Ok(Json(JsonQueue::new(&queue, &key, offset)))
}

async fn pause(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    ScopedKey(key): ScopedKey,
    OptionalBody(body): OptionalBody<PauseBody>,
) -> Result<StatusCode, HttpError> {
    let length = body.seconds.map(|seconds| parse_seconds("seconds", seconds, MAX_PAUSE));
    let pause = length.transpose()?.map_or(Change::Pause, Change::Penalize);
    change(&shared, &caller, key, body.scope, pause).await
}

async fn resume(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    ScopedKey(key): ScopedKey,
    OptionalBody(body): OptionalBody<ScopeBody>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, key, body.scope, Change::Resume).await
}

async fn reset(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    ScopedKey(key): ScopedKey,
    OptionalBody(body): OptionalBody<ScopeBody>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, key, body.scope, Change::Reset).await
}

async fn penalize(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    ScopedKey(key): ScopedKey,
    JsonBody(body): JsonBody<PenaltyBody>,
) -> Result<StatusCode, HttpError> {
    let pause = parse_seconds("seconds", body.seconds, MAX_PAUSE)?;
    change(&shared, &caller, key, body.scope, Change::Penalize(pause)).await
}

/// Changes the connection or scope of the path and the query, or the `scope` of the body.
async fn change(
    shared: &HttpState,
    caller: &AuthorizedCaller,
    key: ConnectionKey,
    scope: Option<String>,
    change: Change,
) -> Result<StatusCode, HttpError> {
    if scope.as_deref().zip(key.scope()).is_some_and(|(one, other)| one != other) {
        let rule = "is set in the query and in the body: set it once";
        return Err(BadField::new("scope", rule).into());
    }
    let key = within_scope(key, scope.as_deref())?;
    let changed = change_connection(&shared.slots, &shared.admin, caller, &key, change);
    changed.await?.map_err(|error| HttpError::from_acquire_error(&error))?;
    Ok(StatusCode::NO_CONTENT)
}
