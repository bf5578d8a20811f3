//! `GET /v1/cluster`: the status of the node that answers and its cluster.

use axum::Json;
use axum::extract::State;

use super::HttpState;
use super::query::Query;
use super::routes::{Route, route};
use crate::api::status::to_status;
use crate::serving::HttpError;
use crate::wire::json::JsonStatus;

pub(super) const ROUTES: &[Route] = &[route! {
    /// Show the cluster as the node that answers sees it.
    get "/v1/cluster", Reader, status;
    id: "getCluster", tag: "operations",
    success: "The status of the node and its cluster.",
    errors: [],
}];

async fn status(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonStatus>, HttpError> {
    query.allow_only(&[])?;
    Ok(Json(to_status(shared.admin.status().await).into()))
}
