//! Raft's membership: reads it, changes it, and transfers leadership.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::error::{ClientWriteError, RaftError};
use openraft::{ChangeMembers, EmptyNode, StoredMembership};
use thiserror::Error;

use super::Consensus;
use super::transport::CallKind;
use super::types::Metrics;
use crate::clock;
use crate::engine::grant::NodeId;
use crate::engine::healing::Electorate;
use crate::engine::leadership::{LeadershipTransfer, TransferStep};
use crate::engine::membership::{self, KnownReplicas, MembershipChange, Replicas};
use crate::events;

/// How long a membership change may take. Without a quorum it would wait for one, and be outdated
/// by the time it was committed.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

/// How often the progress of a leadership transfer is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// How long the next leader may take to answer the request for an election.
const ELECTION_REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// Why a membership change has failed, as far as this node knows.
#[derive(Debug, Error)]
pub(crate) enum MembershipChangeError {
    /// Raft refused the change, or this node stopped leading.
    #[error("{0}")]
    Refused(String),
    /// The change was not committed in time. There may be no quorum.
    #[error("the change was not committed within {CHANGE_TIMEOUT:?}")]
    TimedOut,
}

/// Converts Raft's membership.
fn known_replicas_in(stored: &StoredMembership<u64, EmptyNode>) -> Option<KnownReplicas> {
    let at = stored.log_id().map(|log_id| (log_id.leader_id.term, log_id.index))?;
    let voters = stored.membership().voter_ids().map(NodeId::new).collect();
    let learners = stored.membership().learner_ids().map(NodeId::new).collect();
    Some(KnownReplicas { at, replicas: Replicas { voters, learners } })
}

/// On the leader: up to which entry a replica is known to have stored the log.
fn stored_index(metrics: &Metrics, node: NodeId) -> Option<u64> {
    metrics.replication.as_ref()?.get(&node.get())?.map(|stored| stored.index)
}

impl Consensus {
    /// The replicas according to this node's log, if it has one, and whether the entry that defines
    /// them was applied.
    pub(crate) fn known_replicas(&self) -> Option<(KnownReplicas, bool)> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        let known = known_replicas_in(&metrics.membership_config)?;
        let is_applied = metrics.last_applied.is_some_and(|applied| applied.index >= known.at.1);
        Some((known, is_applied))
    }

    /// The voters according to this node's log.
    pub(crate) fn electorate(&self) -> Electorate {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        let sets = metrics.membership_config.membership().get_joint_config().iter();
        Electorate(sets.map(|set| set.iter().copied().map(NodeId::new).collect()).collect())
    }

    /// On the leader: whether a replica has caught up with the log.
    pub(crate) fn is_caught_up(&self, node: NodeId) -> bool {
        membership::is_caught_up(self.replication_lag(node))
    }

    /// On the leader: whether a replica has stored the entry with the newest replicas.
    pub(crate) fn has_newest_replicas(&self, node: NodeId) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        stored_index(&metrics, node) >= metrics.membership_config.log_id().map(|id| id.index)
    }

    /// On the leader: how many entries a replica is known to lag.
    fn replication_lag(&self, node: NodeId) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        let stored = stored_index(&metrics, node)?;
        Some(metrics.last_log_index.unwrap_or_default().saturating_sub(stored))
    }

    /// Whether this node is transferring its leadership. The membership must not change meanwhile.
    pub(crate) fn is_transferring_leadership(&self) -> bool {
        self.check_quorum.is_transferring()
    }

    /// The change that completes an unfinished (joint) membership change of an earlier leader.
    pub(crate) fn unfinished_change(&self) -> Option<MembershipChange> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        match metrics.membership_config.membership().get_joint_config().as_slice() {
            [_, .., last] => {
                Some(MembershipChange::SetVoters(last.iter().copied().map(NodeId::new).collect()))
            }
            _ => None,
        }
    }

    /// Changes the membership and returns when the change is committed. Only the leader can do
    /// this.
    ///
    /// # Errors
    /// When the change was refused or not committed in time. It may still be committed later.
    pub(crate) async fn change_membership(
        &self,
        change: &MembershipChange,
    ) -> Result<(), MembershipChangeError> {
        let ids = |nodes: &BTreeSet<NodeId>| nodes.iter().map(|node| node.get()).collect();
        let changed = async {
            match change {
                // Does not wait until the new replica has the whole log, because that has no time
                // limit.
                MembershipChange::AddLearner(node) => {
                    self.raft.add_learner(node.get(), EmptyNode {}, false).await
                }
                MembershipChange::RemoveLearner(node) => {
                    self.raft
                        .change_membership(
                            ChangeMembers::RemoveNodes(ids(&BTreeSet::from([*node]))),
                            false,
                        )
                        .await
                }
                MembershipChange::SetVoters(voters) | MembershipChange::MoveVote(voters) => {
                    let keeps_learner = matches!(change, MembershipChange::MoveVote(_));
                    let replaced = ChangeMembers::ReplaceAllVoters(ids(voters));
                    self.raft.change_membership(replaced, keeps_learner).await
                }
            }
        };
        let changed = clock::timeout(CHANGE_TIMEOUT, changed)
            .await
            .map_err(|_| MembershipChangeError::TimedOut)?;
        changed.map(drop).map_err(|error: RaftError<u64, ClientWriteError<u64, EmptyNode>>| {
            MembershipChangeError::Refused(error.to_string())
        })
    }

    /// Allows or forbids this node to start elections. A node that is no longer a voter may not
    /// know that from its own log.
    pub(crate) fn allow_elections(&self, allowed: bool) {
        self.raft.runtime_config().elect(allowed);
    }

    /// Starts an election, because the leader has requested one to transfer its leadership.
    pub(crate) async fn trigger_election(&self) {
        if let Err(error) = self.raft.trigger().elect().await {
            events::debug!(%error, "cannot start an election");
        }
    }

    /// Transfers leadership from this node to another voter, as [`LeadershipTransfer`] describes.
    /// Returns when this node is no longer the leader, or when no other leader was elected in time.
    /// Cancel-safe: this node then continues to lead.
    pub(crate) async fn transfer_leadership(&self, node: NodeId) {
        let guard = self.check_quorum.begin_transfer();
        let mut transfer = LeadershipTransfer::begin(self.clock.now(), self.timeouts);
        loop {
            let leads = self.raft_status().is_leader;
            let step = transfer.next(self.clock.now(), leads, self.replication_lag(node));
            if transfer.is_silent() {
                guard.fall_silent();
            }
            match step {
                TransferStep::Wait => clock::sleep(POLL_INTERVAL).await,
                TransferStep::RequestElection => {
                    let (kind, longest) = (CallKind::TriggerElection, ELECTION_REQUEST_TIMEOUT);
                    if let Err(error) = self.transport.call(node, kind, Vec::new(), longest).await {
                        events::debug!(%error, "the next leader did not answer the call");
                    }
                }
                TransferStep::End => {
                    if leads {
                        events::warn!(%node, "leadership was not transferred in time");
                    }
                    return;
                }
            }
        }
    }
}
