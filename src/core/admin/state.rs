//! Export and import: the state of the cluster in pages, through any node.

use super::limits::unexpected;
use super::{Admin, AdminError, CLUSTER_TIMEOUT};
use crate::engine::accounting::ledger::{
    Command, CommandOutcome, ExportCursor, ExportPage, ExportRequest, Import, Merged, SaveStep,
};
use crate::owner::{AdminQuery, AdminReply};
use crate::peers::Audience;

impl Admin {
    /// The id of this node's cluster, as in its status.
    #[doc(hidden)]
    pub fn cluster_id(&self) -> String {
        self.parts().consensus.identity().cluster().to_string()
    }

    /// The setting `max_keys` of this node.
    #[doc(hidden)]
    pub fn max_keys(&self) -> usize {
        self.parts().owners.max_keys()
    }

    /// A page of the cluster's state.
    ///
    /// # Errors
    /// When the cluster does not answer, or the node has stopped.
    #[doc(hidden)]
    pub async fn export(&self, request: ExportRequest) -> Result<ExportPage, AdminError> {
        if request.cursor == ExportCursor::Start {
            // A node that is cut off would export an outdated ledger, without the latest charges.
            self.commit(&Command::Tick).await?;
        }
        let query = AdminQuery::Export(request);
        let leader = self.parts().peers.as_ref().and_then(crate::peers::Peers::leader);
        // The leader has applied all that was answered.
        let of_leader = match leader {
            Some(leader) => self.query(leader, query.clone()).await.ok(),
            None => None,
        };
        let reply = match of_leader {
            Some(reply) => Ok(reply),
            None => self.query_replica(query).await,
        };
        match reply {
            Ok(AdminReply::Export(page)) => Ok(page),
            _ => Err(AdminError::NoQuorum { waited: CLUSTER_TIMEOUT }),
        }
    }

    /// Merges a part of an export.
    ///
    /// # Errors
    /// When the cluster does not answer, or the node has stopped.
    #[doc(hidden)]
    pub async fn import(&self, import: Import) -> Result<Merged, AdminError> {
        let has_settings = import.entries.iter().any(|entry| entry.counts_for().is_none());
        let merged = self.merge(&Command::Import(import)).await?;
        self.until_known(Audience::AllNodes).await;
        if has_settings {
            self.until_saved().await?;
        } else {
            // The charges come in thousands of parts, which cannot each wait for a save.
            self.take_save_step(SaveStep::Request).await?;
        }
        Ok(merged)
    }

    /// Commits a command that merges settings, and waits until this node knows its upstreams.
    pub(super) async fn merge(&self, command: &Command) -> Result<Merged, AdminError> {
        #[expect(clippy::wildcard_enum_match_arm, reason = "other commands have these outcomes")]
        match self.commit(command).await?.outcome {
            CommandOutcome::Merged(merged) => {
                self.wait_for_upstreams(merged.upstreams_at).await;
                Ok(merged)
            }
            other => Err(unexpected(&other)),
        }
    }
}
