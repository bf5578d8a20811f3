//! Tests of the queue and the batches.

use std::collections::BTreeMap;

use super::*;
use crate::accounting::ledger::Action;
use crate::model::grant::{LogIndex, NodeId};
use crate::model::key::ConnectionKey;

const MEMBER: Incarnation = Incarnation { node: NodeId::new(7), run: NonZeroU64::MIN };

fn epoch(index: u64) -> Epoch {
    Epoch(LogIndex(index))
}

fn pending(key: &str, inbox: u8) -> PendingProposal<u8> {
    let action = Action::Slots {
        returns: Vec::new(),
        starts: Vec::new(),
        reports: Vec::new(),
        demand: None,
    };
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
    let Some(Command::Propose(batch)) = batches.next_command() else { panic!("no batch") };
    (batch.owner, batch.number.0.get(), batch.proposals.len())
}

#[test]
fn a_batch_keeps_its_number_until_it_is_answered() {
    let mut batches = joined();
    assert!(batches.next_command().is_none());
    for expected in 1..=3 {
        batches.begin(vec![pending("a", 1), pending("b", 2), pending("c", 1)]);
        for _attempt in 0..2 {
            assert_eq!(number(&mut batches), (MEMBER, expected, 3));
            batches.resubmit();
        }
        let verdicts = [1, 2, 3].map(|index| Verdict::Moved { epoch: epoch(index) });
        let answered = batches.on_outcome(CommandOutcome::Verdicts(verdicts.to_vec()));
        let Progress::Answered(batch, verdicts) = answered else { panic!("{answered:?}") };
        let results = results_by_inbox(batch, verdicts, |one, other| one == other);
        let keys = |results: &[ProposalResult]| {
            results.iter().map(|one| one.key.connection().to_owned()).collect::<Vec<_>>()
        };
        let keys: Vec<_> = results.iter().map(|(inbox, one)| (*inbox, keys(one))).collect();
        assert_eq!(keys, [(1, vec!["a".to_owned(), "c".to_owned()]), (2, vec!["b".to_owned()])]);
    }
}

#[test]
fn a_removed_node_joins_again_with_its_batch() {
    let mut batches = joined();
    let mut queue = ProposalQueue::default();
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
fn batches_are_pipelined_and_sent_again_from_the_oldest() {
    let mut batches = joined();
    let submit = |batches: &mut Batches<u8>| {
        let numbers = std::iter::from_fn(|| batches.next_command()).map(|command| {
            let Command::Propose(batch) = command else { panic!("{command:?}") };
            (batch.number.0.get(), batch.unanswered)
        });
        numbers.collect::<Vec<_>>()
    };
    for key in ["a", "b", "c"] {
        batches.begin(vec![pending(key, 1)]);
    }
    assert_eq!(submit(&mut batches), [(1, 0), (2, 1), (3, 2)]);
    drop(batches.on_outcome(CommandOutcome::Verdicts(Vec::new())));
    batches.begin(vec![pending("d", 1)]);
    assert_eq!(submit(&mut batches), [(4, 2)]);
    drop(batches.on_outcome(CommandOutcome::Outdated { epoch: epoch(4) }));
    assert_eq!(submit(&mut batches), [(2, 0), (3, 1), (4, 2)]);
    let left = batches.leave();
    assert!(left.iter().map(|pending| pending.proposal.key.connection()).eq(["b", "c", "d"]));
}

#[test]
fn the_pipeline_is_bounded() {
    for (size, expected) in [(1, 8), (20, 2), (500, 1)] {
        let mut batches = joined();
        while batches.may_begin() {
            batches.begin(vec![pending("a", 1); size]);
        }
        assert_eq!(batches.in_flight.len(), expected, "batches of {size}");
    }
    let mut busy = joined();
    busy.begin(vec![pending("a", 1); 500]);
    busy.on_outcome(CommandOutcome::Verdicts(vec![Verdict::Moved { epoch: epoch(5) }; 500]));
    busy.begin(vec![pending("a", 1)]);
    assert!(!busy.may_begin());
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
    for _ in 0..=MAX_PROPOSALS_PER_BATCH {
        queue.push(pending("a", 1));
    }
    assert_eq!([queue.take_batch().len(), queue.take_batch().len()], [2048, 1]);
    assert!(queue.is_empty());
}
