//! The state of Raft, as this node sees it.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::EmptyNode;
use openraft::metrics::RaftServerMetrics;
use tokio::sync::watch;

use super::Consensus;
use super::mandate_gate::MandateGate;
use crate::clock;
use crate::engine::grant::NodeId;
use crate::engine::healing::LogPosition;

/// The state of consensus as seen by one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RaftStatus {
    pub term: u64,
    /// The leader, if this node knows one.
    pub leader: Option<NodeId>,
    /// Whether this node considers itself the leader. A leader that was cut off still does: check
    /// `since_quorum_ack`.
    pub is_leader: bool,
    pub voters: BTreeSet<NodeId>,
    /// Index of the newest entry in this node's log.
    pub last_log_index: Option<u64>,
    /// Index of the newest entry that this node has applied.
    pub applied_index: Option<u64>,
    /// On a leader: time since a quorum last acknowledged it.
    pub since_quorum_ack: Option<Duration>,
}

/// Changes of the leader, the term and the replicas.
#[derive(Debug)]
pub(crate) struct RaftChanges(watch::Receiver<RaftServerMetrics<u64, EmptyNode>>);

impl RaftChanges {
    /// Returns after the next change, and at the latest after `longest`. Cancel-safe.
    pub(crate) async fn wait(&mut self, longest: Duration) {
        if let Ok(Err(_stopped)) = clock::timeout(longest, self.0.changed()).await {
            clock::sleep(longest).await;
        }
    }
}

impl Consensus {
    pub(crate) fn raft_changes(&self) -> RaftChanges {
        RaftChanges(self.raft.server_metrics())
    }

    /// Returns when this node has applied the entry at `index`, or Raft has stopped.
    pub(crate) async fn until_applied(&self, index: u64) {
        let mut metrics = self.raft.metrics();
        let applied = metrics.wait_for(|it| it.last_applied.map_or(0, |last| last.index) >= index);
        drop(applied.await);
    }

    pub(crate) fn raft_status(&self) -> RaftStatus {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        RaftStatus {
            term: metrics.current_term,
            leader: metrics.current_leader.map(NodeId::new),
            is_leader: metrics.state.is_leader(),
            voters: metrics.membership_config.membership().voter_ids().map(NodeId::new).collect(),
            last_log_index: metrics.last_log_index,
            applied_index: metrics.last_applied.map(|last| last.index),
            since_quorum_ack: metrics.millis_since_quorum_ack.map(Duration::from_millis),
        }
    }

    /// The end of this node's log. `None` if it has no entries.
    pub(crate) fn log_position(&self) -> Option<LogPosition> {
        self.log.last().map(|last| LogPosition { term: last.leader_id.term, index: last.index })
    }

    /// Until when this node may stamp entries.
    pub(crate) fn mandate(&self) -> &MandateGate {
        &self.mandate
    }

    /// Whether this node may stamp entries now, if it leads.
    pub(crate) fn has_mandate(&self) -> bool {
        self.mandate.is_open(self.clock.now())
    }

    /// Whether this node has a mandate, and is not on probation.
    pub(crate) fn may_grant(&self) -> bool {
        self.has_mandate() && self.mandate.runs_from() <= self.clock.now()
    }

    /// Whether this node is the leader and a quorum has recently acknowledged it.
    pub(crate) fn leads(&self) -> bool {
        let RaftStatus { is_leader, since_quorum_ack, .. } = self.raft_status();
        is_leader && since_quorum_ack.is_some_and(|since| since < self.timeouts.quorum())
    }
}
