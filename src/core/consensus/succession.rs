//! Turns the storage of a node whose Raft has ended into that of its next run: the heir of its
//! cluster, or a new node.

use std::sync::Arc;
use std::time::Duration;

use openraft::RaftLogReader as _;
use openraft::storage::RaftStateMachine as _;

use super::cluster_identity::ClusterIdentity;
use super::recovery::{self, RecoverableNode, RecoveryError};
use super::state_machine::StateMachine;
use super::storage::{DataDir, LogStore, SnapshotStore};
use super::{Consensus, ConsensusError, OpenedNode, open, raft_error};
use crate::config::Storage;
use crate::engine::grant::ClusterId;

impl Consensus {
    /// Opens the storage as that of a new cluster with this node's ledger, and this node as its only
    /// voter. Connections are held back for at most `hold`. Call it after [`Self::shutdown`].
    ///
    /// # Errors
    /// When the log cannot be read, or the data directory cannot be written.
    pub(crate) async fn reopen_as_heir(
        &self,
        storage: &Storage,
        hold: Duration,
    ) -> Result<OpenedNode, ConsensusError> {
        let Storage::Disk(path) = storage else {
            return self.inherit_in_memory(hold).await.map_err(|error| raft_error(&error));
        };
        let inherited = async {
            let node = RecoverableNode::open_heir(path.clone(), self.node, self.clock).await?;
            node.inherit(hold).await
        };
        match inherited.await {
            Ok(_) => open(storage, Some(self.node), self.clock).await,
            Err(RecoveryError::Storage(error)) => Err(error.into()),
            Err(error) => Err(raft_error(&error)),
        }
    }

    /// Opens the storage as that of a new node. Call it after [`Self::shutdown`].
    ///
    /// # Errors
    /// When the data directory cannot be written.
    pub(crate) async fn reopen_as_new_node(
        &self,
        storage: &Storage,
    ) -> Result<OpenedNode, ConsensusError> {
        if let Storage::Disk(path) = storage.clone() {
            let retired = tokio::task::spawn_blocking(move || DataDir::retire(&path)).await;
            retired.map_err(|error| raft_error(&error))??;
        }
        open(storage, None, self.clock).await
    }

    async fn inherit_in_memory(&self, hold: Duration) -> Result<OpenedNode, RecoveryError> {
        let (meta, ledger) = self.ledger.snapshot();
        let mut machine = StateMachine::load(SnapshotStore::in_memory(), self.clock)?;
        machine.install_snapshot(&meta, Box::new(ledger)).await.map_err(recovery::failed)?;
        let next = meta.last_log_id.map_or(0, |last| last.index.saturating_add(1));
        let entries = self.log.clone().try_get_log_entries(next..).await;
        machine.apply(entries.map_err(recovery::failed)?).await.map_err(recovery::failed)?;
        let (mut log, term) = (LogStore::in_memory(), self.raft_status().term);
        recovery::begin_new_cluster(&mut log, &mut machine, self.node, term, hold).await?;
        let identity = ClusterIdentity::in_memory(self.node);
        identity.bind(ClusterId(rand::random())).map_err(recovery::failed)?;
        Ok(OpenedNode::in_memory(self.node, Arc::new(identity), log, machine))
    }
}
