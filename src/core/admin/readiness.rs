//! Readiness: whether callers should use this node.

use thiserror::Error;

use super::Admin;
use crate::consensus::Stall;
use crate::peers::{Peers, QUORUM_TIMEOUT};
use crate::stop_reason::StopReason;

/// Why callers should use another node.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum NotReady {
    /// The node has stopped serving.
    #[error("the node has stopped: {reason}")]
    Stopped {
        /// Why it has stopped.
        reason: StopReason,
    },
    /// The node is leaving its cluster, and its process will end.
    #[error("the node is being drained")]
    Draining,
    /// No node owns connections, so requests have to wait.
    #[error(
        "this node knows no owner of connections: wait until a majority of the voters is running"
    )]
    NoOwner,
    /// The node has no contact with a majority, so its requests cannot be granted.
    #[error(
        "this node had no contact with a majority of the cluster's voters within the last \
         {QUORUM_TIMEOUT:?}"
    )]
    NoQuorum,
    /// The node is new, and a voter is being replaced. If a rollout ended the next old node now, the
    /// cluster could lose its majority. The node serves requests meanwhile.
    #[error("this node is new, and waits until a missing or leaving voter has been replaced")]
    ReplacingVoter,
    /// The node's disk hangs. In a cluster, its connections move, and it serves requests meanwhile.
    #[error("this node {}", Stall::Disk)]
    DiskStalled,
    /// The node has contact with a majority, but its charges are not committed.
    #[error("this node {}", Stall::Commit)]
    CommitStalled,
}

impl Admin {
    /// Whether callers should use this node. It must be running and not draining, and know the
    /// owners of connections. It must also have been in contact with a majority of the voters
    /// recently, through the leader or another node, and neither its disk nor its commits may hang.
    ///
    /// # Errors
    /// When the node is not ready. The error tells why.
    pub fn ready(&self) -> Result<(), NotReady> {
        if let Some(reason) = self.stopped.borrow().clone() {
            return Err(NotReady::Stopped { reason });
        }
        let parts = self.parts();
        if parts.peers.as_ref().is_some_and(Peers::is_leaving) {
            return Err(NotReady::Draining);
        }
        let stall = parts.consensus.stopwatches().stall();
        if stall == Some(Stall::Disk) {
            return Err(NotReady::DiskStalled);
        }
        if parts.consensus.ledger().ring().borrow().members().is_empty() {
            return Err(NotReady::NoOwner);
        }
        let is_in_touch = match &parts.peers {
            Some(peers) => peers.since_quorum_contact().is_some_and(|since| since < QUORUM_TIMEOUT),
            // A single node is its own majority.
            None => parts.consensus.raft_status().is_leader,
        };
        if !is_in_touch {
            return Err(NotReady::NoQuorum);
        }
        if stall == Some(Stall::Commit) {
            return Err(NotReady::CommitStalled);
        }
        if parts.peers.as_ref().is_some_and(Peers::awaits_voters) {
            return Err(NotReady::ReplacingVoter);
        }
        Ok(())
    }

    /// Why this node's cluster grants nothing, and what to do about it, as text for people. `None`
    /// while the cluster works, and for the first 2 s without a majority.
    #[must_use]
    pub fn outage(&self) -> Option<String> {
        self.recovery.outage()
    }

    /// Waits until this node has lost its contact with a majority. Cancel-safe.
    #[cfg(feature = "server")]
    #[doc(hidden)]
    pub async fn isolated(&self) {
        match &self.parts().peers {
            Some(peers) => peers.isolated().await,
            None => std::future::pending().await,
        }
    }
}
