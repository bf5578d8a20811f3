//! `/v1/upstreams`: the platforms to which the gateway forwards requests.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;

use super::HttpState;
use super::body::JsonBody;
use super::query::{PathSegments, Query};
use super::routes::{Route, route};
use crate::engine::accounting::ledger::UpstreamName;
use crate::gateway::{
    JsonNamedUpstream, JsonUpstream, JsonUpstreamSet, JsonUpstreams, clarify_routes,
    encode_upstream, json_field,
};
use crate::serving::{HttpError, Problem};
use crate::wire::fields::BadField;

pub(super) const ROUTES: &[Route] = &[
    route! {
        /// List the platforms to which the gateway forwards requests, ordered by name.
        get "/v1/upstreams", Reader, list;
        id: "listUpstreams", tag: "gateway",
        success: "All upstreams.",
        errors: [Unavailable],
    },
    route! {
        /// Show an upstream.
        get "/v1/upstreams/*", Reader, get;
        id: "getUpstream", tag: "gateway",
        parameters: { name: Upstream },
        success: "The upstream. Fields with their default are left out.",
        errors: [NotFound, Unavailable],
    },
    route! {
        /// Register an upstream, or replace its definition.
        ///
        /// All nodes forward requests from `/proxy/NAME/` to it, from now on.
        put "/v1/upstreams/*", Operator, set;
        id: "setUpstream", tag: "gateway",
        parameters: { name: Upstream },
        success: "The upstream is registered.",
        errors: [UpgradeNeeded, BoundReached, Unavailable],
    },
    route! {
        /// Delete an upstream.
        delete "/v1/upstreams/*", Operator, delete;
        id: "deleteUpstream", tag: "gateway",
        parameters: { name: Upstream },
        success: "The upstream is deleted.",
        errors: [NotFound, Unavailable],
    },
];

async fn list(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonUpstreams>, HttpError> {
    query.allow_only(&[])?;
    let upstreams = shared.upstreams.list();
    let upstreams =
        upstreams.iter().map(|(name, one)| JsonNamedUpstream::new(name, one).without_keys());
    Ok(Json(JsonUpstreams { upstreams: upstreams.collect() }))
}

async fn get(
    State(shared): State<HttpState>,
    PathSegments([name]): PathSegments<1>,
) -> Result<Json<JsonNamedUpstream>, HttpError> {
    let name = parse_name(&name)?;
    let upstream = shared.upstreams.get(name.as_str());
    let upstream = upstream.ok_or_else(|| Problem::unknown_upstream(&name))?;
    Ok(Json(JsonNamedUpstream::new(&name, &upstream).without_keys()))
}

async fn set(
    State(shared): State<HttpState>,
    PathSegments([name]): PathSegments<1>,
    JsonBody(body): JsonBody<JsonUpstream>,
) -> Result<Json<JsonUpstreamSet>, HttpError> {
    let mut message = body.into_message(name)?;
    shared.upstreams.restore_keys(&mut message);
    let warnings = clarify_routes(&mut message).iter().map(ToString::to_string).collect();
    let (name, upstream) = encode_upstream(message, &shared.gateway)
        .map_err(|BadField { field, rule }| BadField { field: json_field(&field), rule })?;
    let set = shared.admin.set_upstream(name, upstream).await;
    let has_replaced = set.map_err(|error| Problem::from_admin_error(&error))?;
    Ok(Json(JsonUpstreamSet { has_replaced, warnings }))
}

async fn delete(
    State(shared): State<HttpState>,
    PathSegments([name]): PathSegments<1>,
) -> Result<StatusCode, HttpError> {
    let name = parse_name(&name)?;
    let deleted = shared.admin.delete_upstream(name.clone()).await;
    if deleted.map_err(|error| Problem::from_admin_error(&error))? {
        Ok(StatusCode::NO_CONTENT)
    } else {
        Err(Problem::unknown_upstream(&name).into())
    }
}

fn parse_name(name: &str) -> Result<UpstreamName, BadField> {
    UpstreamName::new(name).map_err(|invalid| BadField::new("name", invalid))
}
