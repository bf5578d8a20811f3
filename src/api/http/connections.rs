//! `/v1/connections`: the state of connections, and pauses.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::Deserialize;

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_key;
use super::query::{PathSegments, Query};
use crate::admin::TopConnections;
use crate::api::access::AuthorizedCaller;
use crate::api::connections::{Change, change_connection};
use crate::client::MAX_PAUSE;
use crate::engine::key::ConnectionKey;
use crate::serving::{HttpError, Problem};
use crate::wire::admin::{DEFAULT_TOP, MAX_TOP};
use crate::wire::json::value::{parse_seconds, seconds};
use crate::wire::json::{JsonConnection, JsonConnections, JsonPolicy};

/// The length of a pause.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PenaltyBody {
    #[serde(deserialize_with = "seconds")]
    seconds: f64,
}

pub(super) async fn busiest(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonConnections>, HttpError> {
    let top = query.allow_only(&["top"])?.number_up_to("top", DEFAULT_TOP, MAX_TOP)?;
    let TopConnections { connections, missing } =
        shared.admin.top_connections(usize::try_from(top).unwrap_or(usize::MAX)).await;
    Ok(Json(JsonConnections::new(&connections, &missing)))
}

pub(super) async fn one(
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

pub(super) async fn pause(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, &parse_key(&platform, &connection)?, Change::Pause).await
}

pub(super) async fn resume(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, &parse_key(&platform, &connection)?, Change::Resume).await
}

pub(super) async fn reset(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    change(&shared, &caller, &parse_key(&platform, &connection)?, Change::Reset).await
}

pub(super) async fn penalize(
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
