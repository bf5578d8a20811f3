//! `GET /v1/cluster`: the status of the node that answers and its cluster.

use axum::Json;
use axum::extract::State;

use super::HttpState;
use super::query::Query;
use crate::api::status::to_status;
use crate::serving::HttpError;
use crate::wire::json::JsonStatus;

pub(super) async fn status(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonStatus>, HttpError> {
    query.allow_only(&[])?;
    Ok(Json(to_status(shared.admin.status().await).into()))
}
