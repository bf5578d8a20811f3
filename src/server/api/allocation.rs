//! The calls of `AllocationService`, for gRPC and HTTP.

use futures_util::future::try_join_all;

use super::access::AuthorizedCaller;
use crate::admin::Admin;
use crate::engine::accounting::allocation::{
    Allocation, ClientId, HeartbeatError, NamedClient, NoShare,
};
use crate::engine::model::key::ConnectionKey;
use crate::serving::Problem;
use crate::wire::fields::{BadField, to_duration};
use crate::wire::{allocation as wire, v1};

/// Answers calls about allocations.
#[derive(Debug, Clone)]
pub struct Allocations(Admin);

type Answer<T> = Result<T, Problem>;

fn failed(error: crate::admin::AdminError) -> Problem {
    Problem::from_admin_error(&error)
}

/// The client of this name that belongs to the caller. Two callers may use the same name.
fn own_client(caller: &AuthorizedCaller, name: &str) -> Result<NamedClient, BadField> {
    let client = wire::parse_client(name)?;
    let id = caller.client_name().map_or(client.id, |owner| id_within(owner, client.id));
    Ok(NamedClient { id, ..client })
}

/// The clients of this name that the caller may see and remove: an operator may do so with all.
fn reachable_ids(
    caller: &AuthorizedCaller,
    name: &str,
) -> Result<impl Iterator<Item = ClientId> + use<>, BadField> {
    let own = own_client(caller, name)?.id;
    let others = caller.governed_clients().into_iter().map(move |owner| id_within(&owner, own));
    Ok([own].into_iter().chain(others))
}

/// A hash, so that no name that another caller can choose has the same id.
fn id_within(owner: &str, ClientId(id): ClientId) -> ClientId {
    let hash = hmac_sha256::HMAC::mac(id.to_be_bytes(), owner);
    ClientId(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
}

impl Allocations {
    pub const fn new(admin: Admin) -> Self {
        Self(admin)
    }

    pub async fn register(
        &self,
        caller: &AuthorizedCaller,
        request: v1::RegisterClientRequest,
    ) -> Answer<v1::RegisterClientResponse> {
        let client = own_client(caller, &request.client_id)?;
        let former = (!request.token.is_empty()).then_some(wire::parse_token(&request.token)?);
        let registered = self.0.register_client(client, former).await.map_err(failed)?;
        let token = registered.map_err(|_| Problem::superseded_client())?;
        let heartbeat_interval = Some(to_duration(self.0.heartbeat_interval()));
        Ok(v1::RegisterClientResponse { token: wire::to_token(token), heartbeat_interval })
    }

    pub async fn unregister(
        &self,
        caller: &AuthorizedCaller,
        request: v1::UnregisterClientRequest,
    ) -> Answer<v1::UnregisterClientResponse> {
        let ids = reachable_ids(caller, &request.client_id)?;
        let token = wire::parse_token(&request.token)?;
        try_join_all(ids.map(|id| self.0.unregister_client(id, token))).await.map_err(failed)?;
        Ok(v1::UnregisterClientResponse {})
    }

    pub async fn heartbeat(
        &self,
        caller: &AuthorizedCaller,
        request: v1::HeartbeatRequest,
    ) -> Answer<v1::HeartbeatResponse> {
        let client = own_client(caller, &request.client_id)?;
        let token = wire::parse_token(&request.token)?;
        let interests = wire::parse_interests(request.resources)?;
        for interest in &interests {
            caller.check_platform(interest.key.platform())?;
        }
        let shares = self.0.heartbeat(client, token, &interests).await.map_err(failed)?;
        let shares = shares.map_err(|error| match error {
            HeartbeatError::Unknown => Problem::unknown_client(),
            HeartbeatError::Superseded(_) => Problem::superseded_client(),
        })?;
        let allocations = interests.iter().zip(&shares);
        // The share of a former run can become free at any moment.
        let is_held = shares.iter().any(|share| share.reason == Some(NoShare::HeldByPreviousRun));
        let interval = self.0.heartbeat_interval() / if is_held { 10 } else { 1 };
        Ok(v1::HeartbeatResponse {
            allocations: allocations
                .map(|(interest, share)| wire::to_allocation(&interest.key, share))
                .collect(),
            heartbeat_interval: Some(to_duration(interval)),
        })
    }

    pub async fn allocation(
        &self,
        caller: &AuthorizedCaller,
        request: v1::GetAllocationRequest,
    ) -> Answer<v1::GetAllocationResponse> {
        let ids = reachable_ids(caller, &request.client_id)?;
        let key = wire::parse_resource("resource_id", &request.resource_id)?;
        caller.check_platform(key.platform())?;
        let found =
            try_join_all(ids.map(|id| self.0.allocation(id, &key))).await.map_err(failed)?;
        let unknown = Allocation::none(NoShare::NotInterested);
        let allocation = found.into_iter().find(|found| *found != unknown).unwrap_or(unknown);
        Ok(v1::GetAllocationResponse { allocation: Some(wire::to_allocation(&key, &allocation)) })
    }

    pub async fn set_limit(
        &self,
        request: v1::SetResourceLimitRequest,
    ) -> Answer<v1::SetResourceLimitResponse> {
        let resource = request.resource.ok_or_else(|| BadField::missing("resource"))?;
        let wire::ParsedResource { key, limits, settings } =
            wire::parse_resource_limit(&resource).map_err(|bad| bad.within("resource"))?;
        let set = self.0.set_resource(key, limits, Some(settings)).await;
        Ok(v1::SetResourceLimitResponse { has_replaced: set.map_err(failed)? })
    }

    pub async fn limit(
        &self,
        request: v1::GetResourceLimitRequest,
    ) -> Answer<v1::GetResourceLimitResponse> {
        let key = wire::parse_resource("resource_id", &request.resource_id)?;
        let resources = self.0.resources().await.map_err(failed)?;
        let settings = resources.into_iter().find(|(other, _)| *other == key);
        self.describe(&key, settings.map(|(_, settings)| settings)).await
    }

    pub async fn list(&self, _: v1::ListResourcesRequest) -> Answer<v1::ListResourcesResponse> {
        let resources = self.0.resources().await.map_err(failed)?;
        let described = resources.iter().map(|(key, settings)| self.describe(key, Some(*settings)));
        let resources = try_join_all(described).await?;
        Ok(v1::ListResourcesResponse { resources })
    }

    pub async fn delete_limit(
        &self,
        request: v1::DeleteResourceLimitRequest,
    ) -> Answer<v1::DeleteResourceLimitResponse> {
        let key = wire::parse_resource("resource_id", &request.resource_id)?;
        let deleted = self.0.set_resource(key, None, None).await.map_err(failed)?;
        if !deleted {
            return Err(Problem::no_limits());
        }
        Ok(v1::DeleteResourceLimitResponse {})
    }

    async fn describe(
        &self,
        key: &ConnectionKey,
        settings: Option<crate::engine::accounting::allocation::ResourceSettings>,
    ) -> Answer<v1::GetResourceLimitResponse> {
        let limits = self.0.limits(key).await.map_err(failed)?.map(|(_, limits)| limits);
        if limits.is_none() && settings.is_none() {
            return Err(Problem::no_limits());
        }
        let clients = self.0.client_count(key).await.map_err(failed)?;
        let settings = settings.unwrap_or_default();
        Ok(v1::GetResourceLimitResponse {
            resource: Some(wire::to_resource_limit(key, limits.as_ref(), settings)),
            active_client_count: u32::try_from(clients).unwrap_or(u32::MAX),
        })
    }
}
