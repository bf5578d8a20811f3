//! `/v1/clients` and `/v1/resources`: clients that share a limit, and how it is shared.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_key;
use super::query::{PathSegments, Query};
use crate::api::access::AuthorizedCaller;
use crate::gateway::json_field;
use crate::serving::{HttpError, Problem};
use crate::wire::allocation::to_resource;
use crate::wire::fields::{BadField, parse_limit, to_limit};
use crate::wire::json::JsonLimit;
use crate::wire::json::value::optional;
use crate::wire::v1;

/// A registration.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct ClientBody {
    #[serde(default)]
    token: String,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsonClient {
    token: String,
    heartbeat_interval_seconds: f64,
}

/// A heartbeat: all resources that the client is interested in.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct HeartbeatBody {
    #[serde(default)]
    token: String,
    resources: Vec<InterestBody>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct InterestBody {
    resource_id: String,
    #[serde(default, deserialize_with = "optional")]
    wants: Option<f64>,
    #[serde(default)]
    rate: f64,
    #[serde(default)]
    burst: f64,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsonHeartbeat {
    allocations: Vec<JsonAllocation>,
    heartbeat_interval_seconds: f64,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsonAllocation {
    resource_id: String,
    rate: f64,
    burst: f64,
    expires_in_seconds: f64,
    #[serde(skip_serializing_if = "String::is_empty")]
    reason: String,
}

/// The limit of a resource.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct JsonResourceLimit {
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    rate: Option<f64>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    burst: Option<f64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rate_limits: Vec<JsonLimit>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    sharing: Option<String>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    static_rate: Option<f64>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    leasable: Option<f64>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsonResource {
    resource_id: String,
    #[serde(flatten)]
    limit: JsonResourceLimit,
    active_client_count: u32,
}

#[derive(Debug, Serialize)]
pub(super) struct JsonResources {
    resources: Vec<JsonResource>,
}

/// The names of the policies in JSON.
const SHARING: [(&str, v1::SharingPolicy); 4] = [
    ("equal", v1::SharingPolicy::Equal),
    ("max_min_fair", v1::SharingPolicy::MaxMinFair),
    ("proportional", v1::SharingPolicy::Proportional),
    ("static", v1::SharingPolicy::Static),
];

fn seconds(duration: Option<prost_types::Duration>) -> f64 {
    duration.and_then(|span| Duration::try_from(span).ok()).unwrap_or_default().as_secs_f64()
}

/// Names the invalid field as in JSON.
fn in_json(problem: Problem) -> HttpError {
    match problem.field {
        Some(bad) => {
            let field = json_field(bad.field.trim_start_matches("resource."));
            BadField { field, rule: bad.rule }.into()
        }
        None => problem.into(),
    }
}

fn to_json(allocation: v1::Allocation) -> JsonAllocation {
    let v1::Allocation { resource_id, rate, burst, expires_in, reason } = allocation;
    JsonAllocation { resource_id, rate, burst, expires_in_seconds: seconds(expires_in), reason }
}

pub(super) async fn register(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([client_id]): PathSegments<1>,
    JsonBody(ClientBody { token }): JsonBody<ClientBody>,
) -> Result<Json<JsonClient>, HttpError> {
    let request = v1::RegisterClientRequest { client_id, token };
    let v1::RegisterClientResponse { token, heartbeat_interval } =
        shared.allocations.register(&caller, request).await.map_err(in_json)?;
    Ok(Json(JsonClient { token, heartbeat_interval_seconds: seconds(heartbeat_interval) }))
}

pub(super) async fn unregister(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([client_id]): PathSegments<1>,
) -> Result<StatusCode, HttpError> {
    let request = v1::UnregisterClientRequest { client_id, token: String::new() };
    shared.allocations.unregister(&caller, request).await.map_err(in_json)?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn heartbeat(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([client_id]): PathSegments<1>,
    JsonBody(HeartbeatBody { token, resources }): JsonBody<HeartbeatBody>,
) -> Result<Json<JsonHeartbeat>, HttpError> {
    let interest = |body: InterestBody| {
        let InterestBody { resource_id, wants, rate, burst } = body;
        v1::ResourceInterest { resource_id, wants, rate, burst }
    };
    let resources = resources.into_iter().map(interest).collect();
    let request = v1::HeartbeatRequest { client_id, token, resources };
    let v1::HeartbeatResponse { allocations, heartbeat_interval } =
        shared.allocations.heartbeat(&caller, request).await.map_err(in_json)?;
    Ok(Json(JsonHeartbeat {
        allocations: allocations.into_iter().map(to_json).collect(),
        heartbeat_interval_seconds: seconds(heartbeat_interval),
    }))
}

pub(super) async fn allocation(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    PathSegments([client_id, resource_id]): PathSegments<2>,
) -> Result<Json<JsonAllocation>, HttpError> {
    let request = v1::GetAllocationRequest { client_id, resource_id };
    let found = shared.allocations.allocation(&caller, request).await.map_err(in_json)?;
    Ok(Json(to_json(found.allocation.unwrap_or_default())))
}

pub(super) async fn list(
    State(shared): State<HttpState>,
    query: Query,
) -> Result<Json<JsonResources>, HttpError> {
    query.allow_only(&[])?;
    let found = shared.allocations.list(v1::ListResourcesRequest {}).await?;
    Ok(Json(JsonResources {
        resources: found.resources.into_iter().map(to_resource_json).collect(),
    }))
}

pub(super) async fn get(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<Json<JsonResource>, HttpError> {
    let resource_id = to_resource(&parse_key(&platform, &connection)?);
    let found = shared.allocations.limit(v1::GetResourceLimitRequest { resource_id }).await?;
    Ok(Json(to_resource_json(found)))
}

pub(super) async fn set(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
    JsonBody(body): JsonBody<JsonResourceLimit>,
) -> Result<Json<crate::wire::json::JsonPolicySet>, HttpError> {
    let resource_id = to_resource(&parse_key(&platform, &connection)?);
    let resource = Some(body.into_message(resource_id)?);
    let request = v1::SetResourceLimitRequest { resource };
    let set = shared.allocations.set_limit(request).await.map_err(in_json)?;
    Ok(Json(crate::wire::json::JsonPolicySet { has_replaced: set.has_replaced }))
}

pub(super) async fn delete(
    State(shared): State<HttpState>,
    PathSegments([platform, connection]): PathSegments<2>,
) -> Result<StatusCode, HttpError> {
    let resource_id = to_resource(&parse_key(&platform, &connection)?);
    shared.allocations.delete_limit(v1::DeleteResourceLimitRequest { resource_id }).await?;
    Ok(StatusCode::NO_CONTENT)
}

impl JsonResourceLimit {
    fn into_message(self, resource_id: String) -> Result<v1::ResourceLimit, BadField> {
        let Self { rate, burst, rate_limits, sharing, static_rate, leasable } = self;
        if rate.is_none() && rate_limits.is_empty() {
            return Err(BadField::new("rate", "is not set: set `rate` or `rateLimits`"));
        }
        let policy = |name: &str| SHARING.iter().find(|(known, _)| *known == name);
        let sharing = match sharing.as_deref().map(|name| (name, policy(name))) {
            None => v1::SharingPolicy::Equal,
            Some((_, Some((_, sharing)))) => *sharing,
            Some((name, None)) => {
                let names = SHARING.map(|(name, _)| name).join(", ");
                return Err(BadField::new(
                    "sharing",
                    format!("is {name:?}: must be one of {names}"),
                ));
            }
        };
        let limits = rate_limits.iter().enumerate().map(|(index, limit)| {
            let parsed = limit.parse().map_err(|bad| bad.within_item("rateLimits", index));
            parsed.map(|limit| to_limit(&limit))
        });
        Ok(v1::ResourceLimit {
            resource_id,
            rate: rate.unwrap_or_default(),
            burst,
            limits: limits.collect::<Result<_, _>>()?,
            sharing: sharing.into(),
            static_rate: static_rate.unwrap_or_default(),
            leasable,
        })
    }
}

fn to_resource_json(found: v1::GetResourceLimitResponse) -> JsonResource {
    let resource = found.resource.unwrap_or_default();
    let sharing = SHARING.iter().find(|(_, policy)| *policy == resource.sharing());
    let limits = resource.limits.iter().filter_map(|limit| parse_limit(limit).ok());
    let has_rate = resource.limits.is_empty();
    let is_static = resource.sharing() == v1::SharingPolicy::Static;
    let limit = JsonResourceLimit {
        rate: has_rate.then_some(resource.rate),
        burst: resource.burst,
        rate_limits: limits.map(|limit| JsonLimit::from(&limit)).collect(),
        sharing: sharing.map(|(name, _)| (*name).to_owned()),
        static_rate: is_static.then_some(resource.static_rate),
        leasable: resource.leasable.filter(|leasable| *leasable < 1.0),
    };
    let active_client_count = found.active_client_count;
    JsonResource { resource_id: resource.resource_id, limit, active_client_count }
}
