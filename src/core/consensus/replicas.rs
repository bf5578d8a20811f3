//! Raft's membership: reads it, changes it, and transfers leadership.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::{ChangeMembers, EmptyNode};
use thiserror::Error;

use super::Consensus;
use super::types::{Metrics, StoredMembership};
use crate::clock;
use crate::engine::cluster::healing::VoterSets;
use crate::engine::cluster::membership::{self, KnownReplicas, MembershipChange, Replicas};
use crate::engine::model::grant::NodeId;
use crate::events;

/// How long a membership change may take. Without a quorum it would wait for one, and be outdated
/// by the time it was committed.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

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
fn known_replicas_in(stored: &StoredMembership) -> Option<KnownReplicas> {
    let at = stored.log_id().map(|log_id| (log_id.leader_id.term, log_id.index))?;
    let voters = stored.membership().voter_ids().map(NodeId::new).collect();
    let learners = stored.membership().non_write_voter_ids().map(NodeId::new).collect();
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
        let metrics = metrics.borrow_watched();
        let known = known_replicas_in(&metrics.membership_config)?;
        let is_applied = metrics.last_applied.is_some_and(|applied| applied.index >= known.at.1);
        Some((known, is_applied))
    }

    /// The voters according to this node's log.
    pub(crate) fn voter_sets(&self) -> VoterSets {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let sets = metrics.membership_config.membership().get_joint_config().iter();
        VoterSets(sets.map(|set| set.iter().copied().map(NodeId::new).collect()).collect())
    }

    /// On the leader: whether a replica has caught up with the log.
    pub(crate) fn is_caught_up(&self, node: NodeId) -> bool {
        membership::is_caught_up(self.replication_lag(node))
    }

    /// On the leader: whether a replica has stored the entry with the newest replicas.
    pub(crate) fn has_newest_replicas(&self, node: NodeId) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        stored_index(&metrics, node) >= metrics.membership_config.log_id().map(|id| id.index)
    }

    /// On the leader: the last entry that a replica has stored.
    pub(crate) fn stored_by(&self, node: NodeId) -> Option<u64> {
        stored_index(&self.raft.metrics().borrow_watched(), node)
    }

    /// On the leader: the replicas that have lost entries which they had acknowledged.
    pub(crate) fn reverted_replicas(&self) -> BTreeSet<NodeId> {
        self.acknowledgements.reverted()
    }

    /// On the leader: how many entries a replica is known to lag.
    fn replication_lag(&self, node: NodeId) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let stored = stored_index(&metrics, node)?;
        Some(metrics.last_log_index.unwrap_or_default().saturating_sub(stored))
    }

    /// Whether this node is transferring its leadership. The membership must not change meanwhile.
    pub(crate) fn is_transferring_leadership(&self) -> bool {
        self.elections.is_transferring(self.clock.now())
    }

    /// The change that completes an unfinished (joint) membership change of an earlier leader.
    pub(crate) fn unfinished_change(&self) -> Option<MembershipChange> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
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
        changed.map(drop).map_err(|error| MembershipChangeError::Refused(error.to_string()))
    }

    /// Allows or forbids this node to start elections. A node that is no longer a voter may not
    /// know that from its own log.
    pub(crate) fn allow_elections(&self, allowed: bool) {
        let config = self.raft.runtime_config();
        // Each change wakes Raft.
        if config.is_elect_enabled() != allowed {
            config.elect(allowed);
        }
    }

    /// Transfers leadership from this node to another voter. Returns when another node leads, or
    /// when none was elected in time. An ordinary election follows then. Cancel-safe.
    pub(crate) async fn transfer_leadership(&self, node: NodeId) {
        let until = self.clock.now() + self.elections.timeouts().takeover();
        self.elections.transfer_until(until);
        if self.raft.trigger().transfer_leader(node.get()).await.is_err() {
            return;
        }
        let mut roles = self.roles.clone();
        let deposed =
            roles.wait_for(|roles| roles.leader.is_some_and(|leader| leader != self.node));
        if self.clock.timeout_at(until, deposed).await.is_none() {
            events::warn!(%node, "leadership was not transferred in time");
        }
        self.elections.transfer_until(self.clock.now());
    }
}
