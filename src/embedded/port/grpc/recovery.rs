//! `RecoveryService`: checks the fleet, explains an outage, and lets an operator end it.

use std::time::Duration;

use tonic::{Request, Response, Status};

use crate::admin::{Admin, Recovery};
use crate::api::MAX_MESSAGE_BYTES;
use crate::clock;
use crate::engine::model::grant::NodeId;
use crate::peers::{ForceError, Survivor};
use crate::serving::{Problem, ProblemKind};
use crate::wire::v1;
use crate::wire::v1::recovery_service_server::{RecoveryService, RecoveryServiceServer};

/// How long a node may take to convert its log. A million connections take seconds.
const FORCE_TIMEOUT: Duration = Duration::from_secs(60);

/// How long a request waits for a node that has just started. The command line waits for 2 s.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(1500);
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub(in crate::port) struct RecoveryApi {
    recovery: Recovery,
    /// `None` while the node is starting.
    admin: Option<Admin>,
}

pub(in crate::port) fn service(
    recovery: Recovery,
    admin: Option<Admin>,
) -> RecoveryServiceServer<RecoveryApi> {
    let service = RecoveryServiceServer::new(RecoveryApi { recovery, admin });
    service.max_decoding_message_size(MAX_MESSAGE_BYTES)
}

impl RecoveryApi {
    /// Waits for the node to catch up, so that a script can force a cluster right after a start.
    async fn survivor(&self) -> Result<Survivor, ForceError> {
        let caught_up = async {
            loop {
                match self.recovery.survivor() {
                    Err(ForceError::CatchingUp) => clock::sleep(CATCH_UP_INTERVAL).await,
                    survivor => return survivor,
                }
            }
        };
        clock::timeout(CATCH_UP_TIMEOUT, caught_up).await.unwrap_or(Err(ForceError::CatchingUp))
    }
}

#[tonic::async_trait]
impl RecoveryService for RecoveryApi {
    async fn get_outage(
        &self,
        _: Request<v1::GetOutageRequest>,
    ) -> Result<Response<v1::GetOutageResponse>, Status> {
        Ok(Response::new(v1::GetOutageResponse { outage: self.recovery.outage() }))
    }

    async fn diagnose(
        &self,
        _: Request<v1::DiagnoseRequest>,
    ) -> Result<Response<v1::DiagnoseResponse>, Status> {
        Ok(Response::new(match &self.admin {
            Some(admin) => admin.diagnose().await,
            None => self.recovery.doctor().diagnose_start().await,
        }))
    }

    async fn force_new_cluster(
        &self,
        request: Request<v1::ForceNewClusterRequest>,
    ) -> Result<Response<v1::ForceNewClusterResponse>, Status> {
        let Survivor { node, cluster, voters, log, tracked, longer_log_at } =
            self.survivor().await.map_err(refusal)?;
        let new_cluster = match request.into_inner().cluster {
            None => None,
            Some(expected) if expected != cluster.to_string() => {
                return Err(refusal(ForceError::OtherCluster { expected, found: cluster }));
            }
            Some(_) => {
                let forced = clock::timeout(FORCE_TIMEOUT, self.recovery.force_new_cluster()).await;
                Some(forced.map_err(|error| Problem::no_quorum(&error))?.map_err(refusal)?)
            }
        };
        Ok(Response::new(v1::ForceNewClusterResponse {
            node: node.to_string(),
            cluster: cluster.to_string(),
            voters: voters.iter().map(NodeId::to_string).collect(),
            last_index: log.index,
            last_term: log.term,
            tracked: u64::try_from(tracked).unwrap_or(u64::MAX),
            longer_log_at,
            new_cluster: new_cluster.map(|cluster| cluster.to_string()),
        }))
    }
}

fn refusal(error: ForceError) -> Status {
    Problem::new(ProblemKind::Precondition, "NOT_RECOVERABLE", error.to_string()).into()
}
