//! `AllocationService` over gRPC.

use tonic::{Request, Response, Status};

use crate::api::access::AuthorizedCaller;
use crate::api::allocation::Allocations;
use crate::wire::v1;
use crate::wire::v1::allocation_service_server::AllocationService;

pub(super) struct AllocationApi(pub(super) Allocations);

#[tonic::async_trait]
impl AllocationService for AllocationApi {
    async fn register_client(
        &self,
        request: Request<v1::RegisterClientRequest>,
    ) -> Result<Response<v1::RegisterClientResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        Ok(Response::new(self.0.register(&caller, request.into_inner()).await?))
    }

    async fn unregister_client(
        &self,
        request: Request<v1::UnregisterClientRequest>,
    ) -> Result<Response<v1::UnregisterClientResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        Ok(Response::new(self.0.unregister(&caller, request.into_inner()).await?))
    }

    async fn heartbeat(
        &self,
        request: Request<v1::HeartbeatRequest>,
    ) -> Result<Response<v1::HeartbeatResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        Ok(Response::new(self.0.heartbeat(&caller, request.into_inner()).await?))
    }

    async fn get_allocation(
        &self,
        request: Request<v1::GetAllocationRequest>,
    ) -> Result<Response<v1::GetAllocationResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        Ok(Response::new(self.0.allocation(&caller, request.into_inner()).await?))
    }

    async fn set_resource_limit(
        &self,
        request: Request<v1::SetResourceLimitRequest>,
    ) -> Result<Response<v1::SetResourceLimitResponse>, Status> {
        Ok(Response::new(self.0.set_limit(request.into_inner()).await?))
    }

    async fn get_resource_limit(
        &self,
        request: Request<v1::GetResourceLimitRequest>,
    ) -> Result<Response<v1::GetResourceLimitResponse>, Status> {
        Ok(Response::new(self.0.limit(request.into_inner()).await?))
    }

    async fn list_resources(
        &self,
        request: Request<v1::ListResourcesRequest>,
    ) -> Result<Response<v1::ListResourcesResponse>, Status> {
        Ok(Response::new(self.0.list(request.into_inner()).await?))
    }

    async fn delete_resource_limit(
        &self,
        request: Request<v1::DeleteResourceLimitRequest>,
    ) -> Result<Response<v1::DeleteResourceLimitResponse>, Status> {
        Ok(Response::new(self.0.delete_limit(request.into_inner()).await?))
    }
}
