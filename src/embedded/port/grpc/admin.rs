//! `AdminService`: status, limits, pauses and upstreams for operators, and fault injection for
//! tests.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::admin::{Admin, TopConnections};
use crate::api::access::AuthorizedCaller;
use crate::api::acquire_problem;
use crate::api::connections::{Change, change_connection, holders};
use crate::api::status::to_status;
use crate::api::{ApiServices, FaultInjection, within_quorum_timeout};
use crate::drain::DrainError;
use crate::engine::accounting::ledger::UpstreamName;
use crate::engine::scheduling::shard::QueuePage;
use crate::events;
use crate::gateway::{GatewayConfig, Upstreams, clarify_routes, encode_upstream};
use crate::serving::{Problem, Slots};
use crate::wire::fields::BadField;
use crate::wire::v1::admin_service_server::AdminService;
use crate::wire::waiters::{DEFAULT_WAITERS, MAX_WAITERS, to_waiters};
use crate::wire::{admin as wire, fields, v1};

#[derive(Debug, Clone)]
pub(super) struct AdminApi {
    slots: Slots,
    admin: Admin,
    upstreams: Upstreams,
    gateway: Arc<GatewayConfig>,
    fault_injection: FaultInjection,
}

impl AdminApi {
    pub(super) fn new(api: &ApiServices) -> Self {
        let ApiServices { slots, admin, upstreams, gateway, fault_injection, .. } = api.clone();
        Self { slots, admin, upstreams, gateway, fault_injection }
    }
}

impl AdminApi {
    async fn change(
        &self,
        caller: &AuthorizedCaller,
        key: Option<v1::ConnectionKey>,
        change: Change,
    ) -> Result<(), Problem> {
        let key = fields::parse_scoped_key("key", key)?;
        let changed = change_connection(&self.slots, &self.admin, caller, &key, change);
        changed.await?.map_err(|error| acquire_problem("key", &error))
    }
}

#[tonic::async_trait]
impl AdminService for AdminApi {
    async fn get_status(
        &self,
        _: Request<v1::GetStatusRequest>,
    ) -> Result<Response<v1::GetStatusResponse>, Status> {
        Ok(Response::new(to_status(self.admin.status().await)))
    }

    async fn get_owner(
        &self,
        request: Request<v1::GetOwnerRequest>,
    ) -> Result<Response<v1::GetOwnerResponse>, Status> {
        let key =
            fields::parse_scoped_key("key", request.into_inner().key).map_err(Problem::from)?;
        let (node, shard) = self.admin.owner(&key).ok_or_else(Problem::no_owner)?;
        Ok(Response::new(v1::GetOwnerResponse { node: node.to_string(), shard: shard.into() }))
    }

    async fn drain(
        &self,
        request: Request<v1::DrainRequest>,
    ) -> Result<Response<v1::DrainResponse>, Status> {
        let timeout = wire::parse_drain_timeout(request.into_inner()).map_err(Problem::from)?;
        match self.admin.drain(timeout).await {
            Ok(()) => Ok(Response::new(v1::DrainResponse {})),
            Err(error @ DrainError::NoPeers) => Err(Problem::no_peers(&error).into()),
            Err(error) => Err(Problem::not_drained(&error).into()),
        }
    }

    async fn set_limits(
        &self,
        request: Request<v1::SetLimitsRequest>,
    ) -> Result<Response<v1::SetLimitsResponse>, Status> {
        let (pattern, policy) =
            wire::parse_set_limits(request.into_inner()).map_err(Problem::from)?;
        Ok(Response::new(crate::api::limits::set(&self.admin, pattern, policy).await?))
    }

    async fn get_limits(
        &self,
        request: Request<v1::GetLimitsRequest>,
    ) -> Result<Response<v1::GetLimitsResponse>, Status> {
        let key =
            fields::parse_scoped_key("key", request.into_inner().key).map_err(Problem::from)?;
        let policy =
            self.admin.policy(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
        let (pattern, policy) = policy.ok_or_else(Problem::no_limits)?;
        Ok(Response::new(v1::GetLimitsResponse {
            policy: Some(wire::to_shown_policy(&pattern, &policy)),
        }))
    }

    async fn list_limits(
        &self,
        request: Request<v1::ListLimitsRequest>,
    ) -> Result<Response<v1::ListLimitsResponse>, Status> {
        let v1::ListLimitsRequest { platform, page_size, page_token } = request.into_inner();
        let page = wire::parse_page(&platform, page_size, &page_token).map_err(Problem::from)?;
        let policies =
            self.admin.list_policies(page.platform.as_deref(), page.after, page.size).await;
        let policies = policies.map_err(|error| Problem::from_admin_error(&error))?;
        Ok(Response::new(wire::to_list_limits_response(policies, page.size)))
    }

    async fn delete_limits(
        &self,
        request: Request<v1::DeleteLimitsRequest>,
    ) -> Result<Response<v1::DeleteLimitsResponse>, Status> {
        let pattern =
            wire::parse_pattern("pattern", request.into_inner().pattern).map_err(Problem::from)?;
        let were_set = self
            .admin
            .delete_limits(pattern)
            .await
            .map_err(|error| Problem::from_admin_error(&error))?;
        if !were_set {
            return Err(Problem::no_limits().into());
        }
        Ok(Response::new(v1::DeleteLimitsResponse {}))
    }

    async fn pause_connection(
        &self,
        request: Request<v1::PauseConnectionRequest>,
    ) -> Result<Response<v1::PauseConnectionResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        self.change(&caller, request.into_inner().key, Change::Pause).await?;
        Ok(Response::new(v1::PauseConnectionResponse {}))
    }

    async fn resume_connection(
        &self,
        request: Request<v1::ResumeConnectionRequest>,
    ) -> Result<Response<v1::ResumeConnectionResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        self.change(&caller, request.into_inner().key, Change::Resume).await?;
        Ok(Response::new(v1::ResumeConnectionResponse {}))
    }

    async fn reset_connection(
        &self,
        request: Request<v1::ResetConnectionRequest>,
    ) -> Result<Response<v1::ResetConnectionResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        self.change(&caller, request.into_inner().key, Change::Reset).await?;
        Ok(Response::new(v1::ResetConnectionResponse {}))
    }

    async fn end_cold_start_wait(
        &self,
        _: Request<v1::EndColdStartWaitRequest>,
    ) -> Result<Response<v1::EndColdStartWaitResponse>, Status> {
        let ended = self.admin.end_cold_start_wait().await;
        ended.map_err(|error| Problem::from_admin_error(&error))?;
        Ok(Response::new(v1::EndColdStartWaitResponse {}))
    }

    async fn penalize_connection(
        &self,
        request: Request<v1::PenalizeConnectionRequest>,
    ) -> Result<Response<v1::PenalizeConnectionResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let v1::PenalizeConnectionRequest { key, pause } = request.into_inner();
        let key = fields::parse_scoped_key("key", key).map_err(Problem::from)?;
        caller.check_platform(key.platform())?;
        let pause = fields::parse_required_duration("pause", pause).map_err(Problem::from)?;
        let penalized = within_quorum_timeout(self.slots.throttler().penalize(&key, pause)).await?;
        penalized.map_err(|error| Problem::from_acquire_error(&error, |_| "pause".to_owned()))?;
        Ok(Response::new(v1::PenalizeConnectionResponse {}))
    }

    async fn list_connections(
        &self,
        request: Request<v1::ListConnectionsRequest>,
    ) -> Result<Response<v1::ListConnectionsResponse>, Status> {
        let top = request.into_inner().top;
        let top = wire::parse_count("top", top, wire::DEFAULT_TOP, wire::MAX_TOP)
            .map_err(Problem::from)?;
        let (TopConnections { connections, missing }, waiters) =
            tokio::join!(self.admin.top_connections(top), self.admin.all_waiters());
        let to_report = |(owner, report)| {
            wire::to_connection_report(owner, report, |node| self.admin.node_name(node))
        };
        Ok(Response::new(v1::ListConnectionsResponse {
            connections: connections.into_iter().map(to_report).collect(),
            missing: missing.iter().map(ToString::to_string).collect(),
            waiters: Some(u64::try_from(waiters).unwrap_or(u64::MAX)),
        }))
    }

    async fn list_waiters(
        &self,
        request: Request<v1::ListWaitersRequest>,
    ) -> Result<Response<v1::ListWaitersResponse>, Status> {
        let v1::ListWaitersRequest { key, offset, count } = request.into_inner();
        let key = fields::parse_key("key", key).map_err(Problem::from)?;
        let count = wire::parse_count("count", count, DEFAULT_WAITERS, MAX_WAITERS)
            .map_err(Problem::from)?;
        let page = QueuePage { offset: usize::try_from(offset).unwrap_or(usize::MAX), count };
        let queue = self.admin.queue(&key, page).await;
        let queue = queue.map_err(|error| Problem::from_admin_error(&error))?;
        Ok(Response::new(to_waiters(queue, &key)))
    }

    async fn get_connection(
        &self,
        request: Request<v1::GetConnectionRequest>,
    ) -> Result<Response<v1::GetConnectionResponse>, Status> {
        let key =
            fields::parse_scoped_key("key", request.into_inner().key).map_err(Problem::from)?;
        let connection =
            self.admin.connection(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
        let policy =
            self.admin.policy(&key).await.map_err(|error| Problem::from_admin_error(&error))?;
        let (owner, report) = connection;
        let holders = holders(&self.admin, owner, &report).await;
        let connection =
            wire::to_connection_report(owner, report, |node| self.admin.node_name(node));
        let connection = Some(connection);
        let policy = policy.map(|(pattern, policy)| wire::to_shown_policy(&pattern, &policy));
        Ok(Response::new(v1::GetConnectionResponse { connection, policy, holders }))
    }

    async fn set_upstream(
        &self,
        request: Request<v1::SetUpstreamRequest>,
    ) -> Result<Response<v1::SetUpstreamResponse>, Status> {
        let upstream = request.into_inner().upstream;
        let mut upstream = upstream.ok_or_else(|| Problem::from(BadField::missing("upstream")))?;
        self.upstreams.restore_keys(&mut upstream);
        let warnings = clarify_routes(&mut upstream);
        let (name, upstream) = encode_upstream(upstream, &self.gateway)
            .map_err(|bad| Problem::from(bad.within("upstream")))?;
        for warning in warnings {
            events::warn!(upstream = %name, "{warning}");
        }
        let set = self.admin.set_upstream(name, upstream).await;
        let has_replaced = set.map_err(|error| Problem::from_admin_error(&error))?;
        Ok(Response::new(v1::SetUpstreamResponse { has_replaced }))
    }

    async fn get_upstream(
        &self,
        request: Request<v1::GetUpstreamRequest>,
    ) -> Result<Response<v1::GetUpstreamResponse>, Status> {
        let name = parse_upstream_name(&request.into_inner().name)?;
        let upstream = self.upstreams.get(name.as_str());
        let upstream = upstream.ok_or_else(|| Problem::unknown_upstream(&name))?;
        let upstream = Some(upstream.without_keys());
        Ok(Response::new(v1::GetUpstreamResponse { upstream }))
    }

    async fn list_upstreams(
        &self,
        _: Request<v1::ListUpstreamsRequest>,
    ) -> Result<Response<v1::ListUpstreamsResponse>, Status> {
        let upstreams = self.upstreams.list();
        let upstreams = upstreams.iter().map(|(_, upstream)| upstream.without_keys());
        Ok(Response::new(v1::ListUpstreamsResponse { upstreams: upstreams.collect() }))
    }

    async fn delete_upstream(
        &self,
        request: Request<v1::DeleteUpstreamRequest>,
    ) -> Result<Response<v1::DeleteUpstreamResponse>, Status> {
        let name = parse_upstream_name(&request.into_inner().name)?;
        let deleted = self.admin.delete_upstream(name.clone()).await;
        if !deleted.map_err(|error| Problem::from_admin_error(&error))? {
            return Err(Problem::unknown_upstream(&name).into());
        }
        Ok(Response::new(v1::DeleteUpstreamResponse {}))
    }

    async fn inject_partition(
        &self,
        request: Request<v1::InjectPartitionRequest>,
    ) -> Result<Response<v1::InjectPartitionResponse>, Status> {
        if self.fault_injection == FaultInjection::Disabled {
            return Err(Problem::no_fault_injection().into());
        }
        let nodes =
            wire::parse_node_ids("nodes", &request.into_inner().nodes).map_err(Problem::from)?;
        events::warn!(?nodes, "fault injection: cut off from these nodes");
        self.admin.inject_partition(nodes).map_err(|error| Problem::no_peers(&error))?;
        Ok(Response::new(v1::InjectPartitionResponse {}))
    }
}

fn parse_upstream_name(name: &str) -> Result<UpstreamName, Problem> {
    UpstreamName::new(name).map_err(|invalid| BadField::new("name", invalid).into())
}
