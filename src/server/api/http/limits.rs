//! `/v1/limits`: the limits set by operators.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;

use super::HttpState;
use super::body::JsonBody;
use super::message::PolicyBody;
use super::query::{Query, ScopedKey};
use super::routes::{Route, route};
use crate::engine::model::pattern::LimitPattern;
use crate::serving::{HttpError, Problem};
use crate::wire::admin::{MAX_PAGE_SIZE, PageRequest, next_page_token, parse_page};
use crate::wire::fields::BadField;
use crate::wire::json::{JsonPolicies, JsonPolicy, JsonPolicySet};

pub(super) const ROUTES: &[Route] = &[
    route! {
        /// List the limits set by operators, ordered by pattern.
        get "/v1/limits", Reader, list;
        id: "listLimits", tag: "limits",
        parameters: {
            /// Name of a platform, to list only its limits. Default: all platforms.
            platform: Option<String>,
            /// Largest number of policies in the page.
            #[schemars(range(min = 1, max = MAX_PAGE_SIZE), extend("default" = MAX_PAGE_SIZE))]
            page_size: Option<u32>,
            /// `nextPageToken` of the previous page.
            page_token: Option<String>,
        },
        success: "One page of limits.",
        errors: [Unavailable],
    },
    route! {
        /// Show the operator's limits that apply to a connection or scope.
        ///
        /// If several patterns match, the one with the longest connection applies, and of those
        /// the one with the longest scope.
        get "/v1/limits/*/*", Reader, get;
        id: "getLimits", tag: "limits",
        parameters: {
            platform: Platform, connection: ConnectionPattern, scope: Option<ScopePattern>,
        },
        success: "The limits that apply, and their pattern.",
        errors: [NotFound, Unavailable],
    },
    route! {
        /// Set the limits of one connection, or of all connections with a common name prefix.
        ///
        /// Each limit replaces only the limits of the same kind and window, of the callers and of
        /// this pattern. Waiting requests keep their position, and earlier grants still count. With
        /// `scope`, they are the limits of each matching scope within these connections.
        put "/v1/limits/*/*", Operator, set;
        id: "setLimits", tag: "limits",
        parameters: {
            platform: Platform, connection: ConnectionPattern, scope: Option<ScopePattern>,
        },
        success: "The limits are in force.",
        errors: [BoundReached, Unavailable],
    },
    route! {
        /// Delete the limits of exactly this pattern.
        ///
        /// They end immediately. Earlier calls still count against the limits that apply next.
        delete "/v1/limits/*/*", Operator, delete;
        id: "deleteLimits", tag: "limits",
        parameters: {
            platform: Platform, connection: ConnectionPattern, scope: Option<ScopePattern>,
        },
        success: "The limits are deleted.",
        errors: [NotFound, Unavailable],
    },
];

async fn list(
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
    let policies = shared.admin.list_policies(platform.as_deref(), after, size).await;
    let policies = policies.map_err(|error| Problem::from_admin_error(&error))?;
    let next_page_token = next_page_token(&policies, size);
    Ok(Json(JsonPolicies {
        limits: policies.iter().map(JsonPolicy::from).collect(),
        next_page_token,
    }))
}

async fn get(
    State(shared): State<HttpState>,
    ScopedKey(key): ScopedKey,
) -> Result<Json<JsonPolicy>, HttpError> {
    let policy =
        shared.admin.policy(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
    Ok(Json(JsonPolicy::from(&policy.ok_or_else(Problem::no_limits)?)))
}

async fn set(
    State(shared): State<HttpState>,
    ScopedKey(key): ScopedKey,
    JsonBody(body): JsonBody<PolicyBody>,
) -> Result<Json<JsonPolicySet>, HttpError> {
    let set = crate::api::limits::set(&shared.admin, LimitPattern::of(&key), body.parse()?).await?;
    Ok(Json(JsonPolicySet::from(&set)))
}

async fn delete(
    State(shared): State<HttpState>,
    ScopedKey(key): ScopedKey,
) -> Result<StatusCode, HttpError> {
    let deleted = shared.admin.delete_limits(LimitPattern::of(&key)).await;
    if deleted.map_err(|error| Problem::from_admin_error(&error))? {
        Ok(StatusCode::NO_CONTENT)
    } else {
        Err(Problem::no_limits().into())
    }
}
