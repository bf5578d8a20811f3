//! The proposals of one node: collected while a batch is in flight, and proposed in numbered
//! batches.
//!
//! ```text
//! proposals ──► queue ──► batch ──► command ──► ledger ──► outcome ──► verdicts
//!                 ▲                                           │
//!                 └────────────── not a member ───────────────┘
//! ```
//!
//! Promises: every proposal gets one verdict, in the order of proposing. Until it is answered, a
//! batch is proposed again with the same number, so it is charged once.

use std::num::NonZeroU64;
use std::time::Duration;

use super::fault::Fault;
use super::grant::{Epoch, Incarnation, ShardCount};
use super::ledger::{Batch, BatchNumber, Command, CommandOutcome, Proposal, Verdict};
use super::ring::Ring;
use super::shard::ProposalResult;
use super::time::Timestamp;

/// The pause before a command is submitted again that no leader has accepted.
pub const RETRY_AFTER: Duration = Duration::from_millis(20);

/// The number of proposals that fills a batch, by their weight. It keeps a log entry well below a
/// megabyte.
const MAX_PROPOSALS_PER_BATCH: usize = 2048;

/// The most adjustments of a connection and its scopes that are applied by one entry for certain.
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

/// The membership and the batches of one node. It joins the ring again whenever it was removed.
#[derive(Debug)]
pub struct Batches<I> {
    /// The incarnation with which the node joins next, or has joined.
    member: Incarnation,
    shards: ShardCount,
    /// The newest epoch that has refused a join.
    seen: Epoch,
    joined: Option<Epoch>,
    /// The number of the batch in flight, or of the next one.
    number: NonZeroU64,
    in_flight: Option<Vec<PendingProposal<I>>>,
}

/// What follows from an outcome.
#[derive(Debug)]
pub enum Progress<I> {
    /// The command is to be submitted again.
    Nothing,
    /// The node is a member from this epoch on.
    Joined(Epoch),
    /// The batch has one verdict for each proposal.
    Answered(Vec<PendingProposal<I>>, Vec<Verdict>),
    /// The node is no longer a member. Its batch belongs back into the queue. The next incarnation
    /// proposes it, or answers that the connections have moved.
    Left(Vec<PendingProposal<I>>),
    /// A later process with this node's id is a member. This one must stop.
    Superseded,
}

impl<I> Batches<I> {
    /// Begins as no member. The node will own connections with `shards` owners.
    #[must_use]
    pub fn new(member: Incarnation, shards: ShardCount) -> Self {
        let (seen, joined, in_flight) = (Epoch::default(), None, None);
        Self { member, shards, seen, joined, number: NonZeroU64::MIN, in_flight }
    }

    /// The incarnation with which the node joins next, or has joined.
    #[must_use]
    pub const fn member(&self) -> Incarnation {
        self.member
    }

    /// The epoch in which the node has joined. `None` while it is no member.
    #[must_use]
    pub const fn joined(&self) -> Option<Epoch> {
        self.joined
    }

    /// Whether a batch has no answer yet.
    #[must_use]
    pub const fn is_in_flight(&self) -> bool {
        self.in_flight.is_some()
    }

    /// Whether `ring` is newer than the node's join, and does not contain the node.
    #[must_use]
    pub fn is_removed_by(&self, ring: &Ring) -> bool {
        self.joined.is_some_and(|joined| ring.epoch() >= joined) && !ring.has(self.member.node)
    }

    /// Begins the next batch. The last one must have been answered. An empty batch finds out
    /// whether the node is still a member.
    pub fn begin(&mut self, batch: Vec<PendingProposal<I>>) {
        debug_assert!(self.in_flight.is_none(), "one batch is in flight at a time");
        self.in_flight = Some(batch);
    }

    /// The command by which the node joins. To be submitted until it is answered.
    #[must_use]
    pub const fn join(&self) -> Command {
        Command::Join { incarnation: self.member, shards: self.shards, seen: self.seen }
    }

    /// The command with the batch in flight. To be submitted until it is answered.
    pub fn batch(&mut self) -> Option<Command> {
        let batch = self.in_flight.as_ref()?;
        if Fault::BatchRenumbered.is_planted() {
            self.number = self.number.saturating_add(1);
        }
        let proposals = batch.iter().map(|pending| pending.proposal.clone()).collect();
        let number = BatchNumber(self.number);
        Some(Command::Propose(Batch { owner: self.member, number, proposals }))
    }

    /// Handles the answer to the last command.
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
                Progress::Answered(self.in_flight.take().unwrap_or_default(), verdicts)
            }
            (Some(_), CommandOutcome::NotMember) => Progress::Left(self.leave()),
            (Some(_), _) => Progress::Superseded,
        }
    }

    /// Ends the membership, and returns the batch without an answer. If an earlier attempt was
    /// charged, its slots expire with their windows.
    pub fn leave(&mut self) -> Vec<PendingProposal<I>> {
        (self.member, self.joined, self.number) = (self.member.next(), None, NonZeroU64::MIN);
        self.in_flight.take().unwrap_or_default()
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
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::grant::{LogIndex, NodeId};
    use crate::key::ConnectionKey;
    use crate::ledger::Action;

    const MEMBER: Incarnation = Incarnation { node: NodeId::new(7), run: NonZeroU64::MIN };

    fn epoch(index: u64) -> Epoch {
        Epoch(LogIndex(index))
    }

    fn pending(key: &str, inbox: u8) -> PendingProposal<u8> {
        let action = Action::Slots { returns: Vec::new(), starts: Vec::new(), demand: None };
        let key = ConnectionKey::new("test", key).unwrap();
        let proposal = Proposal { epoch: epoch(1), key, action };
        PendingProposal { proposal, proposed_at: Timestamp::from_nanos(5), inbox }
    }

    /// Batches of a node that has joined in epoch 4.
    fn joined() -> Batches<u8> {
        let mut batches = Batches::new(MEMBER, ShardCount::MIN);
        let refused = batches.on_outcome(CommandOutcome::Outdated { epoch: epoch(3) });
        assert!(matches!(refused, Progress::Nothing));
        let Command::Join { incarnation, seen, .. } = batches.join() else { panic!() };
        assert_eq!((incarnation, seen), (MEMBER, epoch(3)));
        let joined = batches.on_outcome(CommandOutcome::Joined { epoch: epoch(4) });
        assert!(matches!(joined, Progress::Joined(at) if at == epoch(4)));
        batches
    }

    fn number(batches: &mut Batches<u8>) -> (Incarnation, u64, usize) {
        let Some(Command::Propose(batch)) = batches.batch() else { panic!("no batch") };
        (batch.owner, batch.number.0.get(), batch.proposals.len())
    }

    #[test]
    fn a_batch_keeps_its_number_until_it_is_answered() {
        let mut batches = joined();
        assert!(batches.batch().is_none());
        for expected in 1..=3 {
            batches.begin(vec![pending("a", 1), pending("b", 2), pending("c", 1)]);
            for _attempt in 0..2 {
                assert_eq!(number(&mut batches), (MEMBER, expected, 3));
            }
            let verdicts = [1, 2, 3].map(|index| Verdict::Moved { epoch: epoch(index) });
            let answered = batches.on_outcome(CommandOutcome::Verdicts(verdicts.to_vec()));
            let Progress::Answered(batch, verdicts) = answered else { panic!("{answered:?}") };
            let results = results_by_inbox(batch, verdicts, |one, other| one == other);
            let keys = |results: &[ProposalResult]| {
                results.iter().map(|one| one.key.connection().to_owned()).collect::<Vec<_>>()
            };
            let keys: Vec<_> = results.iter().map(|(inbox, one)| (*inbox, keys(one))).collect();
            assert_eq!(
                keys,
                [(1, vec!["a".to_owned(), "c".to_owned()]), (2, vec!["b".to_owned()])]
            );
        }
    }

    #[test]
    fn a_removed_node_joins_again_with_its_batch() {
        let (mut batches, mut queue) = (joined(), ProposalQueue::default());
        queue.push(pending("later", 1));
        batches.begin(vec![pending("first", 1)]);
        let Progress::Left(batch) = batches.on_outcome(CommandOutcome::NotMember) else { panic!() };
        queue.put_back(batch);
        assert_eq!((batches.joined(), batches.member()), (None, MEMBER.next()));
        drop(batches.on_outcome(CommandOutcome::Joined { epoch: epoch(9) }));
        let batch = queue.take_batch();
        assert_eq!(batch[0].proposal.key.connection(), "first");
        batches.begin(batch);
        assert_eq!(number(&mut batches), (MEMBER.next(), 1, 2));
        assert!(matches!(batches.on_outcome(CommandOutcome::Superseded), Progress::Superseded));
    }

    #[test]
    fn only_a_newer_ring_removes_a_node() {
        let batches = joined();
        let others = BTreeMap::from([(NodeId::new(8), ShardCount::MIN)]);
        let all = BTreeMap::from([(MEMBER.node, ShardCount::MIN)]);
        assert!(!batches.is_removed_by(&Ring::new(epoch(3), others.clone())));
        assert!(!batches.is_removed_by(&Ring::new(epoch(9), all)));
        assert!(batches.is_removed_by(&Ring::new(epoch(9), others)));
    }

    #[test]
    fn a_long_queue_is_proposed_in_several_batches() {
        let mut queue = ProposalQueue::default();
        (0..=MAX_PROPOSALS_PER_BATCH).for_each(|_| queue.push(pending("a", 1)));
        assert_eq!([queue.take_batch().len(), queue.take_batch().len()], [2048, 1]);
        assert!(queue.is_empty());
    }
}
