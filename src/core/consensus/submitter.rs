//! Submits commands to the leader's committer, on this node or another.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::cluster_level::ClusterLevel;
use super::committer::{CommitError, Committer};
use super::raft_status::Roles;
use super::transport::{CallKind, Transport};
use crate::engine::grant::NodeId;
use crate::engine::ledger::{Command, CommandOutcome, Level};
use crate::events;
use crate::stop_reason::StopReason;
use crate::wire::codec;

/// How long a forwarded command may take. A disk that needs 200 ms for each sync is slow, but
/// works.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);

/// Submits commands to this node's committer while it leads, and to the leader otherwise.
#[derive(Clone)]
pub(crate) struct Submitter {
    node: NodeId,
    roles: watch::Receiver<Roles>,
    committer: Committer,
    transport: Arc<dyn Transport>,
    level: ClusterLevel,
}

impl std::fmt::Debug for Submitter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Submitter").field("node", &self.node).finish_non_exhaustive()
    }
}

impl Submitter {
    pub(super) fn new(
        node: NodeId,
        roles: watch::Receiver<Roles>,
        committer: Committer,
        transport: Arc<dyn Transport>,
        levels: watch::Receiver<Level>,
    ) -> Self {
        let level = ClusterLevel::new(levels, &transport);
        Self { node, roles, committer, transport, level }
    }

    /// The level that the cluster has at least.
    pub(crate) fn level(&self) -> Level {
        self.level.get()
    }

    /// Reads the level without keeping consensus alive.
    pub(crate) const fn cluster_level(&self) -> &ClusterLevel {
        &self.level
    }

    /// Refuses a command that a former release in the cluster could not decode.
    fn check_level(&self, command: &Command) -> Result<(), CommitError> {
        let level = self.level();
        if level == Level::newest() {
            return Ok(());
        }
        let needed = codec::encode(command).ok().as_deref().and_then(codec::format_of);
        level.require(needed.map_or(level, Level::of)).map_err(CommitError::UpgradeNeeded)
    }

    /// Commits a command and returns its answer after the leader has applied it.
    ///
    /// # Errors
    /// When the cluster's level does not allow the command. When no leader answered or Raft has
    /// stopped: the command may still be committed then.
    pub(crate) async fn submit(&self, command: &Command) -> Result<CommandOutcome, CommitError> {
        self.check_level(command)?;
        let leader = self.roles.borrow().leader;
        // A node without a log learns the leader from its peers.
        let leader = leader.or_else(|| self.transport.leader());
        match leader {
            Some(leader) if leader != self.node => self.forward(leader, command).await,
            Some(_) | None => self.committer.submit(command.clone()).await,
        }
    }

    async fn forward(
        &self,
        leader: NodeId,
        command: &Command,
    ) -> Result<CommandOutcome, CommitError> {
        let no_answer = || CommitError::NotLeader { leader: Some(leader) };
        let body = codec::encode(command).map_err(|error| CommitError::Stopped {
            reason: StopReason::internal(error.to_string()),
        })?;
        let mut roles = self.roles.clone();
        let known = roles.borrow().leader;
        let new_leader = roles.wait_for(|roles| roles.leader != known);
        let answer = tokio::select! {
            answer = self.transport.call(leader, CallKind::Commit, body, COMMIT_TIMEOUT) => answer,
            // A stopped leader does not answer. Give up as soon as another leader is elected.
            _ = new_leader => return Err(no_answer()),
        };
        match answer {
            Ok(body) => codec::decode::<Result<CommandOutcome, CommitError>>(&body).unwrap_or_else(
                |error| {
                    events::warn!(%leader, %error, "cannot decode the leader's answer");
                    Err(no_answer())
                },
            ),
            Err(error) => {
                events::debug!(%error, "the leader did not answer a forwarded command");
                Err(no_answer())
            }
        }
    }

    /// Commits a command that another node has forwarded, and returns the encoded answer.
    ///
    /// # Errors
    /// When the bytes cannot be decoded as a command.
    pub(crate) async fn answer(&self, body: &[u8]) -> Result<Vec<u8>, codec::CodecError> {
        let command = codec::decode::<Command>(body)?;
        // Never forward it again. If two nodes each took the other for the leader, the command
        // would travel between them for ever.
        let answer = match self.committer.submit(command).await {
            // The submitting node continues when this one has stopped.
            Err(CommitError::Stopped { .. }) => Err(CommitError::NotLeader { leader: None }),
            answer => answer,
        };
        codec::encode(&answer)
    }
}
