//! Requests of the gateway that other nodes have received. This one owns their connections, so it
//! can merge the requests of all nodes.

use std::fmt::Debug;
use std::pin::Pin;

use tonic::Status;

use super::Peers;
use crate::wire::v1;

type Answering = Pin<Box<dyn Future<Output = Result<v1::RelayResponse, Status>> + Send>>;

/// Answers the requests that other nodes have received.
pub trait RelayService: Debug + Send + Sync {
    /// Dropping the future ends the request.
    fn answer(&self, request: v1::RelayRequest) -> Answering;
}

impl Peers {
    /// Answers a request that another node has received.
    pub(super) async fn answer_relayed(
        &self,
        request: v1::RelayRequest,
    ) -> Result<v1::RelayResponse, Status> {
        self.verify_member(request.sender.as_ref())?;
        let service = self.shared.relay.lock().clone();
        let service = service.ok_or_else(|| Status::unavailable("this node has no gateway"))?;
        service.answer(request).await
    }
}
