//! The node's side of a commit: submits the proposals of its owners and delivers their verdicts.
//!
//! [`crate::engine::proposals`] decides what is submitted. Promises: the node joins the ring
//! whenever it is allowed to own connections and is not a member. Must not: give up on a batch
//! while this run is a member. Its answer may still arrive, and the slots in it belong to waiting
//! requests.

use std::sync::Arc;
use std::time::Duration;

use metrics::{Counter, Histogram};
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use super::committer::CommitError;
use super::hold_connections;
use super::state_machine::LedgerReader;
use super::submitter::Submitter;
use crate::clock::{self, Clock};
use crate::engine::grant::{Epoch, Incarnation, ShardCount};
use crate::engine::ledger::{
    Action, Adjustment, AdjustmentOutcome, Command, CommandOutcome, Proposal, Verdict,
};
use crate::engine::proposals::{
    Batches, PendingProposal, Progress, ProposalQueue, RETRY_AFTER, results_by_inbox,
};
use crate::engine::ring::Ring;
use crate::engine::shard::ProposalResult;
use crate::engine::time::Timestamp;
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

/// The owners bound the number of proposals: one in flight for each connection, and one for each
/// caller that pauses a connection.
struct Shared {
    pending: Mutex<ProposalQueue<Inbox>>,
    arrived: Notify,
    /// Locked while a batch waits for its answer.
    submitting: tokio::sync::Mutex<()>,
    /// The epoch in which this node last became a member of the ring.
    joined: watch::Sender<Option<Epoch>>,
}

impl std::fmt::Debug for Proposer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Proposer").field("pending", &self.shared.pending.lock().len()).finish()
    }
}

impl Proposer {
    /// Creates a proposer and its task. The task joins the ring whenever this node is allowed to
    /// own connections. It ends with consensus, or when it is aborted, and returns the reason.
    pub(crate) fn new(
        member: Incarnation,
        shards: ShardCount,
        submitter: Submitter,
        ledger: LedgerReader,
        ownership: Ownership,
        clock: Clock,
    ) -> (Self, impl Future<Output = StopReason> + Send + 'static) {
        let shared = Arc::new(Shared {
            pending: Mutex::default(),
            arrived: Notify::new(),
            submitting: tokio::sync::Mutex::default(),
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
        (Self { shared }, work.run())
    }

    /// The epoch in which this process last became a member of the ring. `None` before the first
    /// time.
    pub(crate) fn joined(&self) -> watch::Receiver<Option<Epoch>> {
        self.shared.joined.subscribe()
    }

    /// Waits for the answer to the batch in flight. No other is submitted until the result is
    /// dropped. Cancel-safe.
    pub(crate) async fn between_batches(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.shared.submitting.lock().await
    }

    /// Queues a proposal. Its verdict is sent to `inbox`. Never blocks.
    pub(crate) fn propose(&self, proposal: Proposal, proposed_at: Timestamp, inbox: &Inbox) {
        self.propose_together([proposal], proposed_at, inbox);
    }

    /// Queues proposals with no other one between them.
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
            let outcome = if self.batches.joined().is_some() {
                self.submit_batch().await
            } else {
                tokio::select! {
                    outcome = self.join_when_allowed() => outcome.map(Some),
                    () = self.redirect_proposals() => {
                        return StopReason::internal("the ledger has ended");
                    }
                }
            };
            let progress = match outcome {
                Ok(Some(outcome)) => self.batches.on_outcome(outcome),
                Ok(None) => Progress::Left(self.batches.leave()),
                Err(reason) => return reason,
            };
            match progress {
                Progress::Nothing => {}
                Progress::Joined(epoch) => drop(self.shared.joined.send_replace(Some(epoch))),
                Progress::Answered(batch, verdicts) => {
                    self.metrics.count(&batch, &verdicts);
                    deliver(batch, verdicts);
                }
                Progress::Left(batch) => {
                    let node = self.batches.member().node;
                    events::info!(%node, "this node is no longer a member of the ring");
                    self.shared.pending.lock().put_back(batch);
                    self.shared.arrived.notify_one();
                }
                Progress::Superseded => return StopReason::Replaced,
            }
        }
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
        let is_first_ring = self.ledger.ring().borrow().epoch() == Epoch::default()
            && self.ownership.is_opened.is_none();
        if is_first_ring {
            events::info!(
                "the cluster is new and starts empty: it has no charges, and no limits, pauses, \
                 upstreams or allocations but those of the settings file; `turnstile import` \
                 restores an export"
            );
        }
        if is_first_ring && !self.ownership.cold_start_hold.is_zero() {
            // Each of the first members does this before any node can own a connection.
            hold_connections(&self.submitter, self.ownership.cold_start_hold).await?;
        }
        match self.submit(&self.batches.join(), || false).await? {
            Some(outcome) => Ok(outcome),
            None => std::future::pending().await,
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
            let batch = gather(&self.shared).await;
            let moved = vec![Verdict::Moved { epoch }; batch.len()];
            deliver(batch, moved);
        }
    }

    /// Submits the batch in flight, or the next one. Returns `None` when this node was removed from
    /// the ring and there is no answer.
    async fn submit_batch(&mut self) -> Result<Option<CommandOutcome>, StopReason> {
        let mut rings = self.ledger.ring();
        if !self.batches.is_in_flight() {
            let batch = tokio::select! {
                batch = gather(&self.shared) => batch,
                () = self.wait_until_removed(&mut rings) => Vec::new(),
            };
            self.batches.begin(batch);
        }
        let Some(command) = self.batches.batch() else { return Ok(None) };
        let _submitting = self.shared.submitting.lock().await;
        let _running = self.submitter.stopwatches.batch.start();
        // A replica that was marked down still needs the verdicts, to free their concurrency slots.
        // A node that leaves, or has no log any more, may never learn of a new leader.
        let gives_up =
            || !*self.ownership.may_own.borrow() && self.batches.is_removed_by(&rings.borrow());
        self.submit(&command, gives_up).await
    }

    /// Returns when a newer ring does not contain this node. Cancel-safe.
    async fn wait_until_removed(&self, rings: &mut watch::Receiver<Arc<Ring>>) {
        if rings.wait_for(|ring| self.batches.is_removed_by(ring)).await.is_err() {
            std::future::pending::<()>().await;
        }
    }

    /// Submits a command until a leader answers. Returns `None` if there is no leader and
    /// `gives_up`.
    async fn submit(
        &self,
        command: &Command,
        gives_up: impl Fn() -> bool,
    ) -> Result<Option<CommandOutcome>, StopReason> {
        loop {
            match self.submitter.submit(command).await {
                Ok(outcome) => return Ok(Some(outcome)),
                Err(CommitError::NotLeader { .. }) if gives_up() => return Ok(None),
                Err(CommitError::NotLeader { .. }) => clock::sleep(RETRY_AFTER).await,
                Err(CommitError::Stopped { reason }) => return Err(reason),
                // A batch has the requests of many callers, so it is too late to refuse one here.
                Err(CommitError::UpgradeNeeded(needed)) => {
                    let message = format!("an owner has admitted a request too early: {needed}");
                    return Err(StopReason::internal(message));
                }
            }
        }
    }
}

/// Decides when a node joins the ring.
#[derive(Debug)]
pub(crate) struct Ownership {
    /// Whether this node is allowed to own connections.
    pub may_own: watch::Receiver<bool>,
    /// How long at most each connection is held back when a new cluster gets its first members.
    pub cold_start_hold: Duration,
    /// Whether the ledger is ready for its first member, if another task decides on the hold.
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

/// Takes the queued proposals, up to a full batch. Cancel-safe: it takes them only when it returns.
async fn gather(shared: &Shared) -> Vec<PendingProposal<Inbox>> {
    loop {
        let batch = shared.pending.lock().take_batch();
        if !batch.is_empty() {
            return batch;
        }
        shared.arrived.notified().await;
    }
}

/// Sends each inbox its results of this batch.
fn deliver(batch: Vec<PendingProposal<Inbox>>, verdicts: Vec<Verdict>) {
    for (inbox, results) in results_by_inbox(batch, verdicts, Arc::ptr_eq) {
        inbox(results);
    }
}
