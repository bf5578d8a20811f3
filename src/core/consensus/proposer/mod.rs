//! The node's side of a commit: submits the proposals of its owners and delivers their verdicts.
//!
//! [`crate::engine::scheduling::proposals`] decides which proposals form a batch, and when a batch
//! is submitted again. The task in this file has two states. While the node is a member of the
//! ring, the task submits batches. Otherwise the task answers each proposal with
//! [`Verdict::Moved`], and waits until the node may join.
//!
//! Promises: the node joins the ring whenever the node is allowed to own connections and is not a
//! member.
//!
//! Must not: give up on a batch while the node is a member. The batch's answer may still arrive,
//! and its slots belong to waiting requests.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesOrdered;
use metrics::{Counter, Histogram};
use parking_lot::Mutex;
use tokio::sync::{Notify, RwLock, RwLockWriteGuard, watch};

use super::begin_cold_start_wait;
use super::committer::CommitError;
use super::state_machine::LedgerReader;
use super::submitter::Submitter;
use crate::clock::{self, Clock};
use crate::engine::accounting::ledger::{
    Action, Adjustment, AdjustmentOutcome, Command, CommandOutcome, Level, Proposal, Verdict,
};
use crate::engine::base::time::Timestamp;
use crate::engine::model::grant::{Epoch, Incarnation, ShardCount};
use crate::engine::scheduling::proposals::{
    Batches, PendingProposal, Progress, ProposalQueue, RETRY_AFTER, results_by_inbox,
};
use crate::engine::scheduling::shard::ProposalResult;
use crate::events;
use crate::stop_reason::StopReason;
use crate::telemetry;

/// Receives an owner's verdicts, all results of one batch in one call.
pub(crate) type Inbox = Arc<dyn Fn(Vec<ProposalResult>) + Send + Sync>;

/// A handle that accepts proposals from this node's owners.
#[derive(Clone)]
pub(crate) struct Proposer {
    shared: Arc<Shared>,
}

/// The state that the handles share with the task. The queue needs no bound of its own: each
/// connection has at most one proposal in flight, and so does each caller that pauses a connection.
struct Shared {
    pending: Mutex<ProposalQueue<Inbox>>,
    arrived: Notify,
    /// Each batch in flight holds a read lock.
    submitting: RwLock<()>,
    /// The epoch in which this node last became a member of the ring.
    joined: watch::Sender<Option<Epoch>>,
}

impl Shared {
    /// Returns when the queue has a proposal. Cancel-safe.
    async fn until_queued(&self) {
        while self.pending.lock().is_empty() {
            self.arrived.notified().await;
        }
    }
}

impl std::fmt::Debug for Proposer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Proposer").field("pending", &self.shared.pending.lock().len()).finish()
    }
}

impl Proposer {
    /// Creates a proposer and its task. The task joins the ring whenever this node is allowed to
    /// own connections. The task runs until consensus ends or the task is aborted, and returns the
    /// reason for its end.
    pub(crate) fn new(
        member: Incarnation,
        shards: ShardCount,
        submitter: Submitter,
        ledger: LedgerReader,
        ownership: Ownership,
        clock: Clock,
    ) -> (Self, BoxFuture<'static, StopReason>) {
        let shared = Arc::new(Shared {
            pending: Mutex::default(),
            arrived: Notify::new(),
            submitting: RwLock::default(),
            joined: watch::Sender::new(None),
        });
        let work = ProposerTask {
            shared: Arc::clone(&shared),
            batches: Batches::new(member, shards),
            submitter,
            ledger,
            ownership,
            metrics: ProposerMetrics::new(clock),
        };
        (Self { shared }, Box::pin(work.run()))
    }

    /// The epoch in which this process last became a member of the ring. `None` before the first
    /// time.
    pub(crate) fn joined(&self) -> watch::Receiver<Option<Epoch>> {
        self.shared.joined.subscribe()
    }

    /// Waits for the answers to the batches in flight. No further batch is submitted until the
    /// returned guard is dropped. Cancel-safe.
    pub(crate) async fn between_batches(&self) -> RwLockWriteGuard<'_, ()> {
        self.shared.submitting.write().await
    }

    /// Queues a proposal. Its verdict is sent to `inbox`. Never blocks.
    pub(crate) fn propose(&self, proposal: Proposal, proposed_at: Timestamp, inbox: &Inbox) {
        self.propose_together([proposal], proposed_at, inbox);
    }

    /// Queues several proposals, with no other proposal between them.
    pub(crate) fn propose_together(
        &self,
        proposals: impl IntoIterator<Item = Proposal>,
        proposed_at: Timestamp,
        inbox: &Inbox,
    ) {
        let mut pending = self.shared.pending.lock();
        for proposal in proposals {
            pending.push(PendingProposal { proposal, proposed_at, inbox: Arc::clone(inbox) });
        }
        drop(pending);
        self.shared.arrived.notify_one();
    }
}

struct ProposerTask {
    shared: Arc<Shared>,
    batches: Batches<Inbox>,
    submitter: Submitter,
    ledger: LedgerReader,
    ownership: Ownership,
    metrics: ProposerMetrics,
}

impl ProposerTask {
    async fn run(mut self) -> StopReason {
        loop {
            if let Err(reason) = self.run_membership().await {
                return reason;
            }
        }
    }

    /// Joins the ring, and returns when this node is no longer a member.
    async fn run_membership(&mut self) -> Result<(), StopReason> {
        while self.batches.joined().is_none() {
            let outcome = tokio::select! {
                outcome = self.join_when_allowed() => outcome?,
                () = self.redirect_proposals() => {
                    return Err(StopReason::internal("the ledger has ended"));
                }
            };
            self.batches.on_outcome(outcome);
        }
        self.shared.joined.send_replace(self.batches.joined());
        let unanswered = self.submit_batches().await?;
        let node = self.batches.member().node;
        events::info!(%node, "this node is no longer a member of the ring");
        self.shared.pending.lock().put_back(unanswered);
        Ok(())
    }

    /// Submits a join as soon as this node is allowed to own connections.
    async fn join_when_allowed(&self) -> Result<CommandOutcome, StopReason> {
        let mut may_own = self.ownership.may_own.clone();
        if may_own.wait_for(|may_own| *may_own).await.is_err() {
            // The node is shutting down.
            std::future::pending::<()>().await;
        }
        if let Some(mut is_opened) = self.ownership.is_opened.clone()
            && is_opened.wait_for(|is_opened| *is_opened).await.is_err()
        {
            std::future::pending::<()>().await;
        }
        // Only the leader's ledger tells whether the cluster is new, because a node that has
        // restarted has not applied its log yet.
        if self.ownership.is_opened.is_none() && !self.batches.has_seen_ring() {
            let outcome = self.commit(self.batches.ask_for_epoch()).await?;
            if outcome != (CommandOutcome::Outdated { epoch: Epoch::default() }) {
                return Ok(outcome);
            }
            self.open_new_cluster().await?;
        }
        self.commit(self.batches.join()).await
    }

    /// Begins the cold-start wait. Each of the first members does so before it joins, so the wait
    /// has begun before any node can own a connection.
    async fn open_new_cluster(&self) -> Result<(), StopReason> {
        events::info!(
            "the cluster is new and starts empty: it has no charges, and no limits, pauses, \
             upstreams or allocations but those of the settings file; `turnstile import` \
             restores an export"
        );
        if self.ownership.cold_start_hold.is_zero() {
            return Ok(());
        }
        begin_cold_start_wait(&self.submitter, self.ownership.cold_start_hold).await
    }

    /// Submits a command until a leader answers.
    async fn commit(&self, command: Command) -> Result<CommandOutcome, StopReason> {
        loop {
            match submit(&self.submitter, command.clone()).await? {
                Some(outcome) => return Ok(outcome),
                None => clock::sleep(RETRY_AFTER).await,
            }
        }
    }

    /// Answers proposals with [`Verdict::Moved`] while this node is not a member. Returns when the
    /// ledger has ended.
    async fn redirect_proposals(&self) {
        let mut rings = self.ledger.ring();
        let node = self.batches.member().node;
        loop {
            // With a ring that still contains this node, the owners would propose again at once.
            let Ok(epoch) = rings.wait_for(|ring| !ring.has(node)).await.map(|ring| ring.epoch())
            else {
                return;
            };
            self.shared.until_queued().await;
            let batch = self.shared.pending.lock().take_batch();
            let moved = vec![Verdict::Moved { epoch }; batch.len()];
            deliver(batch, moved);
        }
    }

    /// Submits batches while this node is a member. Returns the proposals without a verdict.
    async fn submit_batches(&mut self) -> Result<Vec<PendingProposal<Inbox>>, StopReason> {
        let shared = &self.shared;
        let submitter = &self.submitter;
        let mut calls = FuturesOrdered::new();
        let mut guards = VecDeque::new();
        loop {
            while let Some(command) = self.batches.next_command() {
                calls.push_back(submit(submitter, command));
            }
            let next_batch = async {
                tokio::select! {
                    () = shared.until_queued() => {}
                    () = self.wait_until_removed(), if !self.batches.is_in_flight() => {}
                }
                shared.submitting.read().await
            };
            // Both branches are cancel-safe. If no call is in flight, another batch is allowed, so
            // at least one branch is enabled.
            let outcome = tokio::select! {
                biased;
                Some(outcome) = calls.next() => outcome?,
                lock = next_batch, if self.batches.may_begin() => {
                    let mut batch = shared.pending.lock().take_batch();
                    if submitter.level() < Level::of_equal_guards() {
                        for pending in &mut batch {
                            pending.proposal.action.drop_lesser_excesses();
                        }
                    }
                    self.batches.begin(batch);
                    guards.push_back((lock, submitter.stopwatches.batch.start()));
                    continue;
                }
            };
            match outcome.map(|outcome| self.batches.on_outcome(outcome)) {
                Some(Progress::Answered(batch, verdicts)) => {
                    guards.pop_front();
                    self.metrics.count(&batch, &verdicts);
                    deliver(batch, verdicts);
                }
                Some(Progress::Nothing | Progress::Joined(_)) => calls = FuturesOrdered::new(),
                Some(Progress::Left(unanswered)) => return Ok(unanswered),
                Some(Progress::Superseded) => return Err(StopReason::Replaced),
                None if self.gives_up() => return Ok(self.batches.leave()),
                None => {
                    calls = FuturesOrdered::new();
                    self.batches.resubmit();
                    clock::sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    /// Whether to stop resubmitting the batches in flight. A replica that was only marked down
    /// never does, because that replica will join again.
    fn gives_up(&self) -> bool {
        !*self.ownership.may_own.borrow()
            && self.batches.is_given_up(self.metrics.clock.now(), &self.ledger.ring().borrow())
    }

    /// Returns when a newer ring does not contain this node. Cancel-safe.
    async fn wait_until_removed(&self) {
        if self.ledger.ring().wait_for(|ring| self.batches.is_removed_by(ring)).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// Submits a command once. Returns `None` if no leader answers.
async fn submit(
    submitter: &Submitter,
    command: Command,
) -> Result<Option<CommandOutcome>, StopReason> {
    match submitter.submit(&command).await {
        Ok(outcome) => Ok(Some(outcome)),
        Err(CommitError::NotLeader { .. }) => Ok(None),
        Err(CommitError::Stopped { reason }) => Err(reason),
        // A batch has the requests of many callers, so it is too late to refuse one here.
        Err(CommitError::UpgradeNeeded(needed)) => {
            let message = format!("an owner has admitted a request too early: {needed}");
            Err(StopReason::internal(message))
        }
    }
}

/// Decides when a node joins the ring.
#[derive(Debug)]
pub(crate) struct Ownership {
    /// Whether this node is allowed to own connections.
    pub may_own: watch::Receiver<bool>,
    /// The longest cold-start wait of each connection, which starts when a new cluster gets its
    /// first members.
    pub cold_start_hold: Duration,
    /// Whether the ledger is ready for its first member. Present only if another task decides on
    /// the cold-start wait.
    pub is_opened: Option<watch::Receiver<bool>>,
}

/// Metrics of batches and their proposals.
struct ProposerMetrics {
    clock: Clock,
    latency: Histogram,
    returned: Counter,
}

impl ProposerMetrics {
    fn new(clock: Clock) -> Self {
        Self {
            clock,
            latency: telemetry::COMMIT_LATENCY.histogram(),
            returned: telemetry::RETURNED_SLOTS.counter(),
        }
    }

    fn count(&self, batch: &[PendingProposal<Inbox>], verdicts: &[Verdict]) {
        if let Some(oldest) = batch.iter().map(|pending| pending.proposed_at).min() {
            self.latency.record(self.clock.now().saturating_since(oldest));
        }
        let returned: u64 = batch
            .iter()
            .zip(verdicts)
            .map(|(pending, verdict)| returned_units(&pending.proposal.action, verdict))
            .sum();
        if returned > 0 {
            self.returned.increment(returned);
        }
    }
}

/// The units that a proposal returned to the ledger.
fn returned_units(action: &Action, verdict: &Verdict) -> u64 {
    match (action, verdict) {
        // The owner proposes these returns again.
        (_, Verdict::Moved { .. }) => 0,
        (Action::Slots { returns, .. }, _) => {
            returns.iter().map(|returned| returned.cost.units).sum()
        }
        (Action::Scoped(slots), _) => {
            slots.returns.iter().map(|returned| returned.cost.units).sum()
        }
        (
            Action::Adjust(Adjustment::Release(release)),
            Verdict::Adjusted { adjusted: AdjustmentOutcome::Released { .. }, .. },
        ) => release.cost.units,
        (Action::Adjust(_) | Action::Lease(_), _) => 0,
    }
}

/// Sends each owner's inbox the results of that owner's proposals in this batch.
fn deliver(batch: Vec<PendingProposal<Inbox>>, verdicts: Vec<Verdict>) {
    for (inbox, results) in results_by_inbox(batch, verdicts, Arc::ptr_eq) {
        inbox(results);
    }
}

#[cfg(test)]
mod tests;
