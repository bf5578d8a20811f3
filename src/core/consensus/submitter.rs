//! Submits commands to the leader's committer, which runs on this node or on another node.
//!
//! The submitter makes one attempt. If the leader changes or does not answer, the attempt fails
//! although the command may still be committed, and the caller decides whether to repeat the
//! command.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::Stopwatches;
use super::cluster_level::ClusterLevel;
use super::committer::{CommitError, Committer};
use super::raft_status::Roles;
use super::transport::{CallKind, Transport};
use crate::clock;
use crate::engine::accounting::ledger::{Command, CommandOutcome, Level};
use crate::engine::cluster::health::CHECK_INTERVAL;
use crate::engine::model::grant::NodeId;
use crate::events;
use crate::stop_reason::StopReason;
use crate::wire::codec;

/// How long a forwarded command may take. A disk that needs 200 ms for each sync is slow, but
/// works.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);

/// Submits commands to this node's committer while this node leads, and forwards commands to the
/// leader otherwise.
#[derive(Clone)]
pub(crate) struct Submitter {
    node: NodeId,
    roles: watch::Receiver<Roles>,
    committer: Committer,
    transport: Arc<dyn Transport>,
    level: ClusterLevel,
    pub(super) stopwatches: Stopwatches,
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
        stopwatches: Stopwatches,
    ) -> Self {
        let level = ClusterLevel::new(levels, &transport);
        Self { node, roles, committer, transport, level, stopwatches }
    }

    /// Returns a lower bound on the cluster's level.
    pub(crate) fn level(&self) -> Level {
        self.level.get()
    }

    /// Refuses a command that a previous release in the cluster could not decode.
    fn check_level(&self, command: &Command) -> Result<(), CommitError> {
        // The committer raises a lower level before the command.
        let level = self.level().max(Level::OLDEST_SERVED);
        if level == Level::newest() {
            return Ok(());
        }
        let needed = codec::encode(command).ok().as_deref().and_then(codec::format_of);
        level.require(needed.map_or(level, Level::of)).map_err(CommitError::UpgradeNeeded)
    }

    /// Commits a command and returns its answer after the leader has applied it.
    ///
    /// # Errors
    /// Fails if the cluster's level does not allow the command. Also fails if no leader answered or
    /// Raft has stopped, and in these two cases the command may still be committed.
    pub(crate) async fn submit(&self, command: &Command) -> Result<CommandOutcome, CommitError> {
        self.check_level(command)?;
        let leader = self.leader();
        let submitted = async {
            match leader {
                Some(leader) if leader != self.node => self.forward(leader, command).await,
                Some(_) | None => self.committer.submit(command.clone()).await,
            }
        };
        let replaced = async {
            let mut roles = self.roles.clone();
            // Peers report a new leader without a change of the roles.
            while self.leader().is_none_or(|known| Some(known) == leader) {
                if let Ok(Err(_stopped)) = clock::timeout(CHECK_INTERVAL, roles.changed()).await {
                    std::future::pending::<()>().await;
                }
            }
        };
        tokio::select! {
            biased;
            answer = submitted => answer,
            // A leader that has stopped or hangs does not answer.
            () = replaced => Err(CommitError::NotLeader { leader: None }),
        }
    }

    /// Like [`Self::submit`], but never forwards the command. Use this method for a command that
    /// must not reach another leader late.
    ///
    /// # Errors
    /// Fails as [`Self::submit`] does, and also if this node does not lead.
    pub(crate) async fn submit_as_leader(
        &self,
        command: Command,
    ) -> Result<CommandOutcome, CommitError> {
        self.check_level(&command)?;
        self.committer.submit(command).await
    }

    /// Returns the leader to submit to.
    ///
    /// Normally the node's own log names the leader. A node whose disk has stalled prefers the
    /// leader that its peers report. An observer uses only the peers' reports, because the log of a
    /// previous replica names an outdated leader.
    fn leader(&self) -> Option<NodeId> {
        let by_log = self.roles.borrow().leader;
        let by_log = by_log.filter(|_| !self.transport.is_observer());
        let is_stalled = self.stopwatches.is_disk_stalled();
        let reported = is_stalled.then(|| self.transport.serving_leader()).flatten();
        reported.or(by_log).or_else(|| self.transport.leader())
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
        match self.transport.call(leader, CallKind::Commit, body, COMMIT_TIMEOUT).await {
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
    /// `may_join` returns whether that node may own connections.
    ///
    /// # Errors
    /// When the bytes cannot be decoded as a command.
    pub(crate) async fn answer(
        &self,
        body: &[u8],
        may_join: impl Fn() -> bool,
    ) -> Result<Vec<u8>, codec::CodecError> {
        let command = codec::decode::<Command>(body)?;
        if matches!(command, Command::Join { .. }) && !may_join() {
            // Delay the refusal, because the node repeats its join as soon as it has the answer.
            clock::sleep(CHECK_INTERVAL).await;
            let refusal = CommitError::NotLeader { leader: None };
            return codec::encode(&Err::<CommandOutcome, _>(refusal));
        }
        // Never forward the command again. If two nodes each took the other for the leader, the
        // command would travel between them for ever.
        let answer = match self.committer.submit(command).await {
            // Only this node has stopped. The submitting node must continue with the next leader.
            Err(CommitError::Stopped { .. }) => Err(CommitError::NotLeader { leader: None }),
            answer => answer,
        };
        codec::encode(&answer)
    }
}
