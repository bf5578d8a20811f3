//! The leader's side of a commit: batches commands, stamps them with ledger time and writes them as
//! one log entry.
//!
//! ```text
//! commands ──► queued while an entry is written or paced ──► stamped ──► openraft ──► answers
//! ```
//!
//! Promises: stamps increase in log order. A command is answered after its entry was committed and
//! applied. No command is applied below [`Level::OLDEST_SERVED`].
//!
//! Must not: stamp a command before this leader has applied an entry of its own term, because only
//! then does the leader know the newest stamp. Must not stamp a command without a mandate, which is
//! the cluster's lease to grant.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::{ClientWriteError, RaftError};
use serde::{Deserialize, Serialize};
use thiserror::Error;
use tokio::sync::{mpsc, oneshot, watch};

use super::calendar::CalendarWriter;
use super::mandate_gate::MandateGate;
use super::raft_status::{Roles, since_quorum_ack};
use super::state_machine::LedgerReader;
use super::stopwatch::Stopwatch;
use super::storage_failure::StorageFailure;
use super::types::{Metrics, Raft};
use super::{Consensus, log_raised_level};
use crate::clock::{self, Clock};
use crate::engine::accounting::ledger::{
    Command, CommandOutcome, LeaderClock, LedgerEntry, Level, UpgradeNeeded,
};
use crate::engine::base::time::LedgerTime;
use crate::engine::model::grant::NodeId;
use crate::engine::scheduling::proposals::CommitPacer;
use crate::stop_reason::StopReason;

/// The maximum number of commands in one log entry. Each command may be a batch of proposals.
const MAX_COMMANDS_PER_ENTRY: usize = 64;

/// How many commands may wait while an entry is being written.
const QUEUE_LENGTH: usize = 256;

/// Why a command has no answer.
#[derive(Debug, Clone, PartialEq, Eq, Error, Serialize, Deserialize)]
pub(crate) enum CommitError {
    /// This node is not the leader, or stopped being the leader. The command may still be
    /// committed.
    #[error(
        "this node is not the leader{}",
        leader.map(|leader| format!("; the leader is node {leader}")).unwrap_or_default()
    )]
    NotLeader {
        /// The leader, if it is known.
        leader: Option<NodeId>,
    },
    /// Consensus has stopped permanently. This error is never sent to another node, because that
    /// node would conclude that its own consensus has stopped.
    #[error("consensus has stopped: {reason}")]
    #[serde(skip)]
    Stopped {
        /// The reason, as far as consensus knows it.
        reason: StopReason,
    },
    /// The command needs a newer level than the cluster has, and was not submitted.
    #[error(transparent)]
    #[serde(skip)]
    UpgradeNeeded(UpgradeNeeded),
}

struct Submission {
    command: Command,
    reply: oneshot::Sender<Result<CommandOutcome, CommitError>>,
}

/// A handle that submits commands to the log writer of this node.
#[derive(Debug, Clone)]
pub(crate) struct Committer {
    submissions: mpsc::Sender<Submission>,
}

impl std::fmt::Debug for Submission {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Submission").finish_non_exhaustive()
    }
}

impl Committer {
    /// Creates a committer and its task. The task ends when all handles are dropped.
    pub(super) fn new(
        consensus: &Consensus,
        pacer: CommitPacer,
    ) -> (Self, impl Future<Output = ()> + Send + use<>) {
        let (submissions, inbox) = mpsc::channel(QUEUE_LENGTH);
        (Self { submissions }, Writer::new(consensus).run(inbox, pacer))
    }

    /// Commits a command and returns its answer after it was applied.
    ///
    /// # Errors
    /// When this node is not the leader or Raft has stopped. The command may still be committed.
    pub(crate) async fn submit(&self, command: Command) -> Result<CommandOutcome, CommitError> {
        let gone =
            || CommitError::Stopped { reason: StopReason::internal("the committer has ended") };
        let (reply, answer) = oneshot::channel();
        self.submissions.send(Submission { command, reply }).await.map_err(|_| gone())?;
        answer.await.map_err(|_| gone())?
    }
}

/// The stamp of the next entry, and the term in which this node may write the entry.
struct NextStamp {
    stamp: LedgerTime,
    term: u64,
}

/// The committer's task, which writes one log entry at a time.
struct Writer {
    raft: Raft,
    ledger: LedgerReader,
    roles: watch::Receiver<Roles>,
    mandate: Arc<MandateGate>,
    failure: StorageFailure,
    calendar: CalendarWriter,
    clock: Clock,
    leader_clock: LeaderClock,
    stopwatch: Stopwatch,
}

impl Writer {
    fn new(consensus: &Consensus) -> Self {
        Self {
            raft: consensus.raft.clone(),
            ledger: consensus.ledger.clone(),
            roles: consensus.roles.clone(),
            mandate: Arc::clone(&consensus.mandate),
            failure: consensus.failure.clone(),
            calendar: CalendarWriter::new(
                consensus.ledger.policies(),
                &consensus.transport,
                consensus.clock,
            ),
            clock: consensus.clock,
            leader_clock: LeaderClock::default(),
            stopwatch: consensus.stopwatches.commit.clone(),
        }
    }

    async fn run(mut self, mut inbox: mpsc::Receiver<Submission>, mut pacer: CommitPacer) {
        let mut gathered = Vec::with_capacity(MAX_COMMANDS_PER_ENTRY);
        while inbox.recv_many(&mut gathered, MAX_COMMANDS_PER_ENTRY).await > 0 {
            if let Some(until) = pacer.wait_until(self.clock.now()) {
                self.clock.sleep_until(until).await;
                let arrived = std::iter::from_fn(|| inbox.try_recv().ok());
                gathered.extend(arrived.take(MAX_COMMANDS_PER_ENTRY - gathered.len()));
            }
            let (commands, replies): (Vec<_>, Vec<_>) =
                gathered.drain(..).map(|submission| (submission.command, submission.reply)).unzip();
            match self.write(commands).await {
                Ok(answers) => {
                    for (reply, answer) in replies.into_iter().zip(answers) {
                        // The submitter may have stopped waiting.
                        drop(reply.send(Ok(answer)));
                    }
                }
                Err(error) => {
                    for reply in replies {
                        drop(reply.send(Err(error.clone())));
                    }
                }
            }
        }
    }

    async fn write(
        &mut self,
        mut commands: Vec<Command>,
    ) -> Result<Vec<CommandOutcome>, CommitError> {
        let stopwatch = self.stopwatch.clone();
        let _running = stopwatch.start();
        self.await_lease().await;
        let NextStamp { stamp, term } = self.stamp()?;
        let calendar = self.calendar.command_before(&commands, stamp, term, &self.raft);
        if commands.iter().any(|command| matches!(command, Command::Restore(_))) {
            // The command may set ledger time, so the next stamp continues from the applied stamp.
            self.leader_clock = LeaderClock::default();
            self.calendar.forget_ledger_time();
        }
        let new_level = self.new_level();
        let raise = new_level.map(|to| Command::RaiseLevel { to });
        let own = usize::from(raise.is_some()) + usize::from(calendar.is_some());
        commands.splice(..0, raise.into_iter().chain(calendar));
        let is_new_cluster = new_level.is_some() && self.ledger.is_empty();
        let another_term = self.roles.wait_for(|roles| roles.term > term);
        let written = tokio::select! {
            biased;
            written = self.raft.client_write(LedgerEntry { stamp, commands }.into()) => written,
            // A deposed leader may never learn whether its entry was committed.
            _ = another_term => return Err(CommitError::NotLeader { leader: None }),
        };
        match written {
            Ok(mut response) => {
                if let Some(level) = new_level.filter(|_| !is_new_cluster) {
                    log_raised_level(level);
                }
                response.data.drain(..own);
                Ok(response.data)
            }
            Err(RaftError::APIError(
                ClientWriteError::ForwardToLeader(forward)
                | ClientWriteError::LogEntryDiscarded(forward),
            )) => Err(CommitError::NotLeader { leader: forward.leader_id.map(NodeId::new) }),
            Err(RaftError::APIError(error)) => {
                Err(CommitError::Stopped { reason: StopReason::internal(error.to_string()) })
            }
            Err(RaftError::Fatal(fatal)) => {
                Err(CommitError::Stopped { reason: self.failure.reason_of(&fatal) })
            }
        }
    }

    /// The level to which the next entry must raise the ledger before its commands, if any.
    ///
    /// This raise does not wait for silent replicas, because nothing is granted before it.
    fn new_level(&self) -> Option<Level> {
        if self.ledger.level() >= Level::OLDEST_SERVED {
            return None;
        }
        Some(if self.ledger.is_empty() { Level::newest() } else { Level::OLDEST_SERVED })
    }

    /// Waits briefly until Raft's leader lease is valid.
    ///
    /// openraft refuses a write while that lease has expired. After a short stall, the next
    /// heartbeat renews the lease, whereas a refusal would make the submitters suspect an election.
    async fn await_lease(&self) {
        let lease = Duration::from_millis(self.raft.config().election_timeout_max);
        let has_expired =
            |metrics: &Metrics| since_quorum_ack(metrics).is_some_and(|since| since >= lease);
        let mut metrics = self.raft.metrics();
        if has_expired(&metrics.borrow_watched()) {
            drop(
                clock::timeout(lease * 2, metrics.wait_until(|metrics| !has_expired(metrics)))
                    .await,
            );
        }
    }

    /// Advances ledger time for the next entry. Fails unless this node may write as the leader.
    fn stamp(&mut self) -> Result<NextStamp, CommitError> {
        let now = self.clock.now();
        let (term, leader, last_applied_term) = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            if let Err(fatal) = &metrics.running_state {
                return Err(CommitError::Stopped { reason: self.failure.reason_of(fatal) });
            }
            (
                metrics.current_term,
                metrics.current_leader,
                metrics.last_applied.map(|last| last.leader_id.term),
            )
        };
        if !self.mandate.is_open(now) {
            return Err(CommitError::NotLeader { leader: None });
        }
        let applied = (last_applied_term == Some(term)).then(|| self.ledger.newest_stamp());
        let runs_from = self.mandate.runs_from().min(now);
        let applied =
            applied.map(|(stamp, at)| (LeaderClock::continued_from(stamp), at.max(runs_from)));
        self.leader_clock.stand_still_until(runs_from);
        let stamp = self.leader_clock.stamp(now, term, applied);
        stamp
            .map(|stamp| NextStamp { stamp, term })
            .ok_or(CommitError::NotLeader { leader: leader.map(NodeId::new) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Storage;
    use crate::consensus::open;
    use crate::consensus::transport::NoTransport;

    #[tokio::test]
    async fn a_leader_stamps_after_applying_an_entry_of_its_own_term() {
        let clock = Clock::start();
        let opened = open(&Storage::Memory, Some(NodeId::new(1)), clock).await.unwrap();
        let consensus = Consensus::start(opened, Arc::new(NoTransport), clock).await.unwrap();
        let raft = &consensus.raft;
        let mut writer = Writer::new(&consensus);
        assert_eq!(
            writer.stamp().map(|next| next.stamp),
            Err(CommitError::NotLeader { leader: None })
        );
        raft.initialize(std::collections::BTreeSet::from([1])).await.unwrap();
        let mut metrics = raft.metrics();
        let applied = |metrics: &Metrics| {
            metrics.last_applied.is_some_and(|last| last.leader_id.term == metrics.current_term)
        };
        metrics.wait_until(applied).await.unwrap();
        let stamps: Vec<LedgerTime> = (0..100).map(|_| writer.stamp().unwrap().stamp).collect();
        assert!(stamps.is_sorted_by(|earlier, later| earlier < later), "{stamps:?}");
        raft.shutdown().await.unwrap();
        assert!(matches!(writer.stamp(), Err(CommitError::Stopped { .. })));
    }
}
