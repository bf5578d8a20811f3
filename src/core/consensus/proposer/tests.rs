//! Tests of the proposer's pipeline, against a leader whose answers the test controls.

use std::num::NonZeroU64;

use openraft::EntryPayload;
use openraft::vote::RaftLeaderId as _;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use super::*;
use crate::config::Storage;
use crate::consensus::state_machine::StateMachine;
use crate::consensus::transport::{CallFuture, CallKind, Transport, Unreachable};
use crate::consensus::types::{Entry, LeaderId, LogId};
use crate::consensus::{Consensus, open};
use crate::engine::accounting::ledger::{LedgerEntry, Level};
use crate::engine::base::time::LedgerTime;
use crate::engine::model::grant::{LogIndex, NodeId};
use crate::engine::model::key::ConnectionKey;
use crate::wire::codec;

const EPOCH: Epoch = Epoch(LogIndex(1));

/// Dropping it loses the answer.
type Reply = oneshot::Sender<CommandOutcome>;

#[derive(Debug)]
struct Leader(mpsc::Sender<(Command, Reply)>);

impl Transport for Leader {
    fn call(&self, node: NodeId, _: CallKind, body: Vec<u8>, _: Duration) -> CallFuture<'_> {
        let (reply, outcome) = oneshot::channel();
        self.0.try_send((codec::decode(&body).unwrap(), reply)).unwrap();
        Box::pin(async move {
            let lost = |_| Unreachable { node, reason: "the answer is lost".to_owned() };
            Ok(codec::encode(&Ok::<_, CommitError>(outcome.await.map_err(lost)?)).unwrap())
        })
    }

    fn leader(&self) -> Option<NodeId> {
        Some(NodeId::new(2))
    }

    fn level(&self) -> Level {
        Level::newest()
    }
}

async fn upgraded_ledger(clock: Clock) -> StateMachine {
    let machine = open(&Storage::Memory, None, clock).await.unwrap().state_machine;
    let commands = vec![Command::RaiseLevel { to: Level::newest() }];
    let payload = EntryPayload::Normal(LedgerEntry { stamp: LedgerTime::ZERO, commands }.into());
    machine
        .apply_all([Entry { log_id: LogId::new(LeaderId::new(1, 1), 1), payload }])
        .await
        .unwrap();
    machine
}

/// A running proposer whose commands reach a [`Leader`].
struct Follower {
    proposer: Proposer,
    task: JoinHandle<StopReason>,
    consensus: Consensus,
    _owns: watch::Sender<bool>,
}

impl Follower {
    async fn start(
        clock: Clock,
        machine: &StateMachine,
        cold_start_hold: Duration,
    ) -> (Self, mpsc::Receiver<(Command, Reply)>) {
        let node = NodeId::new(1);
        let (calls, received) = mpsc::channel(8);
        let opened = open(&Storage::Memory, Some(node), clock).await.unwrap();
        let consensus = Consensus::start(opened, Arc::new(Leader(calls)), clock).await.unwrap();
        let (submitter, _commits) = consensus.submitter(Duration::ZERO);
        let (owns, may_own) = watch::channel(true);
        let ownership = Ownership { may_own, cold_start_hold, is_opened: None };
        let member = Incarnation { node, run: NonZeroU64::MIN };
        let (proposer, task) =
            Proposer::new(member, ShardCount::MIN, submitter, machine.reader(), ownership, clock);
        (Self { proposer, task: tokio::spawn(task), consensus, _owns: owns }, received)
    }

    async fn stop(self) {
        self.task.abort();
        self.consensus.shutdown().await;
    }
}

/// Answers the first command of a founder whose own ledger is empty with the leader's `epoch`, and
/// returns the founder's next command.
async fn second_command_of_a_founder(epoch: Epoch) -> Command {
    let clock = Clock::start();
    let empty = open(&Storage::Memory, None, clock).await.unwrap().state_machine;
    let (follower, mut received) = Follower::start(clock, &empty, Duration::from_secs(60)).await;

    let (first, reply) = received.recv().await.unwrap();
    assert!(matches!(first, Command::Join { .. }), "{first:?}");
    reply.send(CommandOutcome::Outdated { epoch }).unwrap();
    let (second, _reply) = received.recv().await.unwrap();
    follower.stop().await;
    second
}

#[tokio::test]
async fn a_founder_of_a_new_cluster_begins_the_cold_start_wait() {
    let command = second_command_of_a_founder(Epoch::default()).await;
    assert!(matches!(command, Command::ColdStartWait { .. }), "{command:?}");
}

/// Without a snapshot, a restarted node has an empty ledger until it has applied its log.
#[tokio::test]
async fn a_restarted_founder_begins_no_cold_start_wait() {
    let command = second_command_of_a_founder(EPOCH).await;
    assert!(matches!(command, Command::Join { seen: EPOCH, .. }), "{command:?}");
}

#[tokio::test]
async fn a_batch_does_not_wait_for_the_previous_answer() {
    let clock = Clock::start();
    let upgraded = upgraded_ledger(clock).await;
    let (follower, mut received) = Follower::start(clock, &upgraded, Duration::ZERO).await;
    let proposer = &follower.proposer;
    received.recv().await.unwrap().1.send(CommandOutcome::Joined { epoch: EPOCH }).unwrap();
    proposer.joined().wait_for(Option::is_some).await.unwrap();

    let answered = Arc::new(Mutex::new(Vec::new()));
    let results = Arc::clone(&answered);
    let inbox: Inbox = Arc::new(move |more| results.lock().extend(more));
    let propose = |name| {
        let key = ConnectionKey::new("test", name).unwrap();
        let proposal = Proposal { epoch: EPOCH, key, action: Action::Adjust(Adjustment::Pause) };
        proposer.propose(proposal, clock.now(), &inbox);
    };
    let mut expect = async |number, unanswered| {
        let call = clock::timeout(Duration::from_secs(60), received.recv()).await;
        let Ok(Some((Command::Propose(batch), reply))) = call else { panic!("no batch {number}") };
        assert_eq!((batch.number.0.get(), batch.unanswered), (number, unanswered));
        reply
    };
    let verdicts = || CommandOutcome::Verdicts(vec![Verdict::Moved { epoch: EPOCH }]);

    propose("first");
    let lost = expect(1, 0).await;
    propose("second");
    expect(2, 1).await.send(verdicts()).unwrap();
    drop(lost);
    let first = expect(1, 0).await;
    let overtaking = expect(2, 1).await;
    overtaking.send(CommandOutcome::Outdated { epoch: EPOCH }).unwrap();
    first.send(verdicts()).unwrap();
    expect(2, 0).await.send(verdicts()).unwrap();
    drop(proposer.between_batches().await);
    assert!(
        answered.lock().iter().map(|proposal| proposal.key.connection()).eq(["first", "second"])
    );
    follower.stop().await;
}
