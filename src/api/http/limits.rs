//! `/v1/limits`: the limits set by operators.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;

use super::HttpState;
use super::body::JsonBody;
use super::message::{LimitsBody, parse_key};
use super::query::{PathSegments, Query};
use crate::engine::pattern::LimitPattern;
use crate::serving::{HttpError, Problem};
use crate::wire::admin::{MAX_PAGE_SIZE, PageRequest, next_page_token, parse_page};
use crate::wire::fields::BadField;
use crate::wire::json::{JsonPolicies, JsonPolicy, JsonPolicySet};

pub(super) async fn list(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonPolicies>, HttpError> {
    let query = query.allow_only(&["platform", "pageSize", "pageToken"])?;
    let size = query.number_up_to("pageSize", MAX_PAGE_SIZE, MAX_PAGE_SIZE)?;
    let wanted = parse_page(
        query.get("platform").unwrap_or_default(),
        size,
        query.get("pageToken").unwrap_or_default(),
    );
    let PageRequest { platform, after, size } =
        wanted.map_err(|bad| BadField::new("pageToken", bad.rule))?;
    let policies = shared.admin.list_limits(platform.as_deref(), after, size).await;
    let policies = policies.map_err(|error| Problem::from_admin_error(&error))?;
    let next_page_token = next_page_token(&policies, size);
    Ok(Json(JsonPolicies {
        limits: policies.iter().map(JsonPolicy::from).collect(),
        next_page_token,
    }))
}

pub(super) async fn get(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<Json<JsonPolicy>, HttpError> {
    let policy = shared
        .admin
        .limits(&parse_key(&platform, &connection)?)
        .await
        .map_err(|error| Problem::from_admin_error(&error))?;
    Ok(Json(JsonPolicy::from(&policy.ok_or_else(Problem::no_limits)?)))
}

pub(super) async fn set(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
    JsonBody(body): JsonBody<LimitsBody>,
) -> Result<Json<JsonPolicySet>, HttpError> {
    let (pattern, limits) = (parse_pattern(&platform, &connection)?, body.parse()?);
    let set = shared.admin.set_limits(pattern, limits).await;
    Ok(Json(JsonPolicySet {
        has_replaced: set.map_err(|error| Problem::from_admin_error(&error))?,
    }))
}

pub(super) async fn delete(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    let deleted = shared.admin.delete_limits(parse_pattern(&platform, &connection)?).await;
    if deleted.map_err(|error| Problem::from_admin_error(&error))? {
        Ok(StatusCode::NO_CONTENT)
    } else {
        Err(Problem::no_limits().into())
    }
}

fn parse_pattern(platform: &str, connection: &str) -> Result<LimitPattern, BadField> {
    parse_key(platform, connection)?;
    LimitPattern::new(platform, connection).map_err(|invalid| BadField::new("connection", invalid))
}
