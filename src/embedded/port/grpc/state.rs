//! `StateService`: exports and imports what operators have set.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::admin::Admin;
use crate::api::ApiServices;
use crate::api::access::AuthorizedCaller;
use crate::gateway::{GatewayConfig, Upstreams};
use crate::port::state;
use crate::wire::v1;
use crate::wire::v1::state_service_server::StateService;

#[derive(Debug)]
pub(super) struct StateApi {
    admin: Admin,
    gateway: Arc<GatewayConfig>,
    upstreams: Upstreams,
}

impl StateApi {
    pub(super) fn new(api: &ApiServices) -> Self {
        Self {
            admin: api.admin.clone(),
            gateway: Arc::clone(&api.gateway),
            upstreams: api.upstreams.clone(),
        }
    }
}

#[tonic::async_trait]
impl StateService for StateApi {
    async fn export_state(
        &self,
        request: Request<v1::ExportStateRequest>,
    ) -> Result<Response<v1::ExportStateResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        Ok(Response::new(state::export(&self.admin, &caller, request.into_inner()).await?))
    }

    async fn import_state(
        &self,
        request: Request<v1::ImportStateRequest>,
    ) -> Result<Response<v1::ImportStateResponse>, Status> {
        let Self { admin, gateway, upstreams } = self;
        Ok(Response::new(state::import(admin, gateway, upstreams, request.into_inner()).await?))
    }
}
