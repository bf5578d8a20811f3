//! Reports the settings file of this node to the ledger, which follows the files of all nodes.

use super::{Admin, AdminError, CLUSTER_TIMEOUT};
use crate::engine::accounting::ledger::{Command, FileReport, FilesStatus, Fingerprint, Merged};
use crate::owner::{AdminQuery, AdminReply};

impl Admin {
    /// Whether the ledger has a version of the settings file, and how many it has.
    ///
    /// # Errors
    /// When this node has no log and no replica answers.
    #[doc(hidden)]
    pub async fn files_status(&self, fingerprint: Fingerprint) -> Result<FilesStatus, AdminError> {
        match self.query_replica(AdminQuery::Files(fingerprint)).await {
            Ok(AdminReply::Files(status)) => Ok(status),
            _ => Err(AdminError::NoQuorum { waited: CLUSTER_TIMEOUT }),
        }
    }

    /// Reports which settings file this node has.
    ///
    /// # Errors
    /// When the cluster does not answer, or the node has stopped.
    #[doc(hidden)]
    pub async fn report_file(&self, report: FileReport) -> Result<Merged, AdminError> {
        self.merge(&Command::Declare(report)).await
    }
}
