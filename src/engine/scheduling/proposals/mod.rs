//! The proposals of one node, in numbered and pipelined batches.
//!
//! ```text
//! proposals ──► queue ──► batch ──► command ──► ledger ──► outcome ──► verdicts
//!                 ▲                                           │
//!                 └────────────── not a member ───────────────┘
//! ```
//!
//! Promises: every proposal gets one verdict, in the order of proposing. An unanswered batch is
//! proposed again with the same number, so the batch is charged only once. If one batch is lost,
//! all later batches are sent again, too (go-back-N).

mod pacer;

use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::time::Duration;

pub use self::pacer::{CommitPacer, MAX_COMMIT_INTERVAL};
use crate::accounting::ledger::{Batch, BatchNumber, Command, CommandOutcome, Proposal, Verdict};
use crate::base::fault::Fault;
use crate::base::time::Timestamp;
use crate::model::grant::{Epoch, Incarnation, LogIndex, ShardCount};
use crate::model::ring::Ring;
use crate::scheduling::shard::ProposalResult;

/// The delay before a retry of a command that no leader has accepted.
pub const RETRY_AFTER: Duration = Duration::from_millis(20);

/// For how long after a proposal a node that has left the ring for good still asks for the verdict.
const LAST_VERDICT_TIMEOUT: Duration = Duration::from_secs(2);

/// The total weight of the proposals that fills a batch. The bound keeps a log entry well below a
/// megabyte.
const MAX_PROPOSALS_PER_BATCH: usize = 2048;

/// How many batches of a node may wait for their answers.
const MAX_BATCHES_IN_FLIGHT: usize = 8;

/// With this many proposals in flight or just answered, the node is so busy that fuller batches
/// gain more than earlier ones.
const MAX_PIPELINED_PROPOSALS: usize = 32;

/// The most adjustments of a connection and its scopes that are guaranteed to share one log entry.
pub const MAX_TOGETHER: usize = 256;

/// A proposal that has no verdict yet.
#[derive(Debug, Clone)]
pub struct PendingProposal<I> {
    /// The proposal.
    pub proposal: Proposal,
    /// When the owner proposed it.
    pub proposed_at: Timestamp,
    /// Where its verdict goes.
    pub inbox: I,
}

/// The proposals that wait for the next batch.
#[derive(Debug)]
pub struct ProposalQueue<I>(Vec<PendingProposal<I>>);

impl<I> Default for ProposalQueue<I> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<I> ProposalQueue<I> {
    /// Adds a proposal.
    pub fn push(&mut self, proposal: PendingProposal<I>) {
        self.0.push(proposal);
    }

    /// The number of proposals.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no proposals.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the oldest proposals, up to a full batch. The adjustments of a permit stay together.
    pub fn take_batch(&mut self) -> Vec<PendingProposal<I>> {
        let mut weight = 0;
        let last = self.0.iter().position(|pending| {
            weight += pending.proposal.action.weight();
            weight >= MAX_PROPOSALS_PER_BATCH
        });
        let Some(last) = last else { return std::mem::take(&mut self.0) };
        let together = self.0.windows(2).skip(last).take(MAX_TOGETHER).take_while(
            |pair| matches!(pair, [one, next] if one.proposal.is_applied_with(&next.proposal)),
        );
        let count = last + 1 + together.count();
        self.0.drain(..count).collect()
    }

    /// Puts a batch back in front of the others.
    pub fn put_back(&mut self, batch: Vec<PendingProposal<I>>) {
        self.0.splice(0..0, batch);
    }
}

/// The membership and the batches of one node. The node joins the ring again whenever it was
/// removed.
#[derive(Debug)]
pub struct Batches<I> {
    /// The incarnation with which the node joins next, or has joined.
    member: Incarnation,
    shards: ShardCount,
    /// The newest epoch that has refused a join.
    seen: Epoch,
    joined: Option<Epoch>,
    /// The number of the oldest batch in flight, or of the next one.
    number: NonZeroU64,
    in_flight: VecDeque<Vec<PendingProposal<I>>>,
    /// How many of the batches in flight have been submitted.
    submitted: u8,
    /// The number of proposals in the last answered batch.
    last_answered: usize,
}

/// What the node must do after the outcome of a command.
#[derive(Debug)]
pub enum Progress<I> {
    /// The join, or all batches in flight, are to be submitted again.
    Nothing,
    /// The node is a member from this epoch on.
    Joined(Epoch),
    /// The batch has one verdict for each proposal.
    Answered(Vec<PendingProposal<I>>, Vec<Verdict>),
    /// The node is no longer a member. Its batches belong back into the queue. The next incarnation
    /// proposes them, or answers that the connections have moved.
    Left(Vec<PendingProposal<I>>),
    /// A later process with this node's id is a member. This process must stop.
    Superseded,
}

impl<I> Batches<I> {
    /// Creates the state of a node that is not a member yet, and that will run `shards` owners.
    #[must_use]
    pub fn new(member: Incarnation, shards: ShardCount) -> Self {
        let seen = Epoch::default();
        let joined = None;
        let in_flight = VecDeque::new();
        Self {
            member,
            shards,
            seen,
            joined,
            number: NonZeroU64::MIN,
            in_flight,
            submitted: 0,
            last_answered: 0,
        }
    }

    /// The incarnation with which the node joins next, or has joined.
    #[must_use]
    pub const fn member(&self) -> Incarnation {
        self.member
    }

    /// The epoch in which the node has joined. `None` while the node is not a member.
    #[must_use]
    pub const fn joined(&self) -> Option<Epoch> {
        self.joined
    }

    /// Whether a batch has no answer yet.
    #[must_use]
    pub fn is_in_flight(&self) -> bool {
        !self.in_flight.is_empty()
    }

    /// Whether another batch may begin.
    #[must_use]
    pub fn may_begin(&self) -> bool {
        let proposals = self.last_answered + self.in_flight.iter().map(Vec::len).sum::<usize>();
        self.in_flight.is_empty()
            || self.in_flight.len() < MAX_BATCHES_IN_FLIGHT && proposals < MAX_PIPELINED_PROPOSALS
    }

    /// Whether `ring` is newer than the node's join, and does not contain the node.
    #[must_use]
    pub fn is_removed_by(&self, ring: &Ring) -> bool {
        self.joined.is_some_and(|joined| ring.epoch() >= joined) && !ring.has(self.member.node)
    }

    /// Whether a node that will not join again should stop submitting its batches, and
    /// [leave](Self::leave).
    ///
    /// The leader may remove a node while a batch is in flight. Without the verdicts, the batch's
    /// concurrency slots stay taken for a lease. But such a node may find no leader any more, so it
    /// asks only for a short time.
    #[must_use]
    pub fn is_given_up(&self, now: Timestamp, ring: &Ring) -> bool {
        let is_overdue = |pending: &PendingProposal<I>| {
            now.saturating_since(pending.proposed_at) >= LAST_VERDICT_TIMEOUT
        };
        self.is_removed_by(ring) && self.in_flight.iter().flatten().all(is_overdue)
    }

    /// Begins the next batch, if [`Self::may_begin`] allows that. An empty batch finds out whether
    /// the node is still a member.
    pub fn begin(&mut self, batch: Vec<PendingProposal<I>>) {
        debug_assert!(self.may_begin(), "too many batches are in flight");
        self.in_flight.push_back(batch);
    }

    /// The command by which the node joins. Submit the command until it is answered.
    #[must_use]
    pub const fn join(&self) -> Command {
        Command::Join { incarnation: self.member, shards: self.shards, seen: self.seen }
    }

    /// Whether a ledger has refused a join because that ledger has had members.
    #[must_use]
    pub fn has_seen_ring(&self) -> bool {
        self.seen != Epoch::default()
    }

    /// A join that names no real ring. Every ledger refuses that join, and states its own epoch.
    #[must_use]
    pub const fn ask_for_epoch(&self) -> Command {
        let seen = Epoch(LogIndex(u64::MAX));
        Command::Join { incarnation: self.member, shards: self.shards, seen }
    }

    /// The command with the oldest batch that is not submitted yet.
    pub fn next_command(&mut self) -> Option<Command> {
        let unanswered = self.submitted;
        let batch = self.in_flight.get(unanswered.into())?;
        self.submitted += 1;
        let proposals = batch.iter().map(|pending| pending.proposal.clone()).collect();
        let number = BatchNumber(self.number.saturating_add(unanswered.into()));
        Some(Command::Propose(Batch { owner: self.member, number, proposals, unanswered }))
    }

    /// Starts again with the oldest batch. The answers to all earlier commands must be dropped.
    pub fn resubmit(&mut self) {
        if Fault::BatchRenumbered.is_planted() {
            self.number = self.number.saturating_add(self.submitted.into());
        }
        self.submitted = 0;
    }

    /// Handles the answer to the oldest unanswered command.
    pub fn on_outcome(&mut self, outcome: CommandOutcome) -> Progress<I> {
        match (self.joined, outcome) {
            (None, CommandOutcome::Joined { epoch }) => {
                self.joined = Some(epoch);
                Progress::Joined(epoch)
            }
            (None, CommandOutcome::Outdated { epoch }) => {
                self.seen = epoch;
                Progress::Nothing
            }
            // A join has no other answers.
            (None, _) => Progress::Nothing,
            (Some(_), CommandOutcome::Verdicts(verdicts)) => {
                self.number = self.number.saturating_add(1);
                self.submitted = self.submitted.saturating_sub(1);
                self.last_answered = verdicts.len();
                Progress::Answered(self.in_flight.pop_front().unwrap_or_default(), verdicts)
            }
            (Some(_), CommandOutcome::Outdated { .. }) => {
                self.resubmit();
                Progress::Nothing
            }
            (Some(_), CommandOutcome::NotMember) => Progress::Left(self.leave()),
            (Some(_), _) => Progress::Superseded,
        }
    }

    /// Ends the membership, and returns the proposals without an answer. If an earlier attempt was
    /// charged, its slots expire with their windows.
    pub fn leave(&mut self) -> Vec<PendingProposal<I>> {
        self.member = self.member.next();
        self.joined = None;
        self.number = NonZeroU64::MIN;
        self.submitted = 0;
        self.in_flight.drain(..).flatten().collect()
    }
}

/// Groups the verdicts of a batch by inbox. `is_same` compares two inboxes.
pub fn results_by_inbox<I>(
    batch: Vec<PendingProposal<I>>,
    verdicts: impl IntoIterator<Item = Verdict>,
    is_same: impl Fn(&I, &I) -> bool,
) -> Vec<(I, Vec<ProposalResult>)> {
    let mut by_inbox: Vec<(I, Vec<ProposalResult>)> = Vec::new();
    for (PendingProposal { proposal, proposed_at, inbox }, verdict) in
        batch.into_iter().zip(verdicts)
    {
        let result = ProposalResult { key: proposal.key, verdict, proposed_at };
        let repeated = Fault::AnswerAppliedTwice.is_planted().then(|| result.clone());
        let results = [result].into_iter().chain(repeated);
        match by_inbox.iter_mut().find(|(other, _)| is_same(other, &inbox)) {
            Some((_, all)) => all.extend(results),
            None => by_inbox.push((inbox, results.collect())),
        }
    }
    by_inbox
}

#[cfg(test)]
mod tests;
