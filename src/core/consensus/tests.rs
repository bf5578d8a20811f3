//! Tests for one node's consensus across shutdowns and restarts, and for distant nodes.

use std::num::NonZeroU64;

use super::proposer::{Inbox, Ownership, Proposer};
use super::*;
use crate::config::Storage;
use crate::engine::accounting::ledger::{
    Action, Batch, BatchNumber, CommandOutcome, Demand, Level, Proposal, Verdict,
};
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{Epoch, Incarnation, LogIndex, ShardCount};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::{Limits, RateLimit};
use crate::engine::model::ring::Ring;

/// A single-node cluster that has an owner.
pub(super) struct Running {
    pub(super) consensus: Consensus,
    submitter: Submitter,
    commits: tokio::task::JoinHandle<()>,
    incarnation: Incarnation,
    epoch: Epoch,
}

pub(super) async fn start(directory: &std::path::Path) -> Running {
    let clock = Clock::start();
    let opened = open(&Storage::Disk(directory.to_owned()), None, clock).await.unwrap();
    let consensus =
        Consensus::start(opened, Arc::new(transport::NoTransport), clock).await.unwrap();
    consensus.found_single_node().await.unwrap();
    let (submitter, commits) = consensus.submitter(Duration::ZERO);
    let commits = tokio::spawn(commits);
    let incarnation =
        Incarnation { node: consensus.node(), run: NonZeroU64::new(rand::random()).unwrap() };
    let epoch = join_ring(&submitter, incarnation, ShardCount::MIN).await;
    Running { consensus, submitter, commits, incarnation, epoch }
}

impl Running {
    /// Charges one slot of each connection in `names`.
    async fn charge(&self, number: u64, names: std::ops::Range<u64>) {
        let limits = Limits::new([RateLimit::new(1, Duration::from_secs(3600)).unwrap()]).unwrap();
        let demand = Demand {
            limits,
            delivery: Duration::ZERO,
            least: Cost::ONE,
            most: Cost::ONE,
            class: Default::default(),
        };
        let proposals = names.map(|name| Proposal {
            epoch: self.epoch,
            key: ConnectionKey::new("test", &format!("connection {name}")).unwrap(),
            action: Action::Slots {
                returns: Vec::new(),
                starts: Vec::new(),
                reports: Vec::new(),
                demand: Some(demand.clone()),
            },
        });
        let number = BatchNumber(NonZeroU64::new(number).unwrap());
        let batch = Batch {
            owner: self.incarnation,
            number,
            proposals: proposals.collect(),
            unanswered: 0,
        };
        let Ok(CommandOutcome::Verdicts(verdicts)) =
            self.submitter.submit(&Command::Propose(batch)).await
        else {
            unreachable!("this node is the leader")
        };
        assert!(verdicts.iter().all(|verdict| matches!(verdict, Verdict::Charged { .. })));
    }

    pub(super) async fn end(self) {
        self.consensus.shutdown().await;
        drop(self.submitter);
        self.commits.await.unwrap();
    }
}

#[tokio::test]
async fn the_first_entry_of_a_cluster_raises_it_to_the_newest_level() {
    let clock = Clock::start();
    let opened = open(&Storage::Memory, None, clock).await.unwrap();
    let consensus =
        Consensus::start(opened, Arc::new(transport::NoTransport), clock).await.unwrap();
    consensus.found_single_node().await.unwrap();
    let (submitter, commits) = consensus.submitter(Duration::ZERO);
    tokio::spawn(commits);
    let outcome = loop {
        match submitter.submit(&Command::Tick).await {
            Ok(outcome) => break outcome,
            Err(_) => tokio::task::yield_now().await,
        }
    };
    assert_eq!(outcome, CommandOutcome::Ticked);
    assert_eq!(consensus.ledger().level(), Level::newest());
    consensus.shutdown().await;
}

#[tokio::test]
async fn a_new_directory_names_the_oldest_release_that_opens_it() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let needs = std::fs::read_to_string(directory.path().join("format")).unwrap();
    assert_eq!(needs, "format 19\nrelease 0.5.0\n");
    node.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shutdown_while_a_snapshot_is_written_leaves_a_usable_directory() {
    const BATCHES: u64 = 20;
    const BATCH: u64 = 2000;
    let parent = tempfile::tempdir().unwrap();
    let running = start(&parent.path().join("data")).await;
    for batch in 0..BATCHES {
        running.charge(batch + 1, batch * BATCH..(batch + 1) * BATCH).await;
    }
    running.consensus.raft.trigger().snapshot().await.unwrap();
    let is_of_a_snapshot = |file: std::io::Result<std::fs::DirEntry>| {
        file.unwrap().file_name().to_string_lossy().contains("snapshot")
    };
    while !std::fs::read_dir(parent.path().join("data")).unwrap().any(is_of_a_snapshot) {
        tokio::task::yield_now().await;
    }
    running.end().await;
    let again = start(&parent.path().join("data")).await;
    assert_eq!(u64::try_from(again.consensus.ledger().tracked()), Ok(BATCHES * BATCH));
    again.end().await;
}

#[tokio::test]
async fn a_shutdown_returns_only_when_the_data_directory_is_free() {
    let parent = tempfile::tempdir().unwrap();
    let mut running = start(&parent.path().join("data")).await;
    let (held, in_use) = watch::channel(());
    running.consensus.in_use = in_use;
    let mut shutdown = std::pin::pin!(running.consensus.shutdown());
    tokio::select! {
        biased;
        () = &mut shutdown => unreachable!("the directory is held"),
        end = running.consensus.ended() => {
            assert_eq!(end, StopReason::internal("consensus has ended: raft stopped"));
        }
    }
    for _ in 0..100 {
        let poll =
            std::future::poll_fn(|context| std::task::Poll::Ready(shutdown.as_mut().poll(context)))
                .await;
        assert!(poll.is_pending(), "the directory is held");
        tokio::task::yield_now().await;
    }
    drop(held);
    shutdown.await;
}

#[tokio::test]
async fn ledger_time_continues_after_a_restart() {
    let parent = tempfile::tempdir().unwrap();
    let empty = crate::engine::base::time::LedgerTime::ZERO;
    let mut newest = crate::engine::accounting::ledger::LeaderClock::continued_from(empty);
    for run in 0..5 {
        let running = start(&parent.path().join("data")).await;
        let (began, _) = running.consensus.ledger().newest_stamp();
        assert!(
            began > newest,
            "run {run} began at {began:?}, but the previous run had reached {newest:?}"
        );
        assert!(
            began < newest + Duration::from_secs(20),
            "run {run} jumped from {newest:?} to {began:?}"
        );
        running.charge(1, run * 10..run * 10 + 5).await;
        (newest, _) = running.consensus.ledger().newest_stamp();
        assert!(newest > began);
        running.end().await;
    }
}

#[tokio::test]
async fn a_hold_delays_grants_for_a_connection() {
    let parent = tempfile::tempdir().unwrap();
    let running = start(&parent.path().join("data")).await;
    begin_cold_start_wait(&running.submitter, Duration::from_secs(60)).await.unwrap();
    let (now, _) = running.consensus.ledger().newest_stamp();
    let name = ConnectionKey::new("test", "held back").unwrap();
    let limits = Limits::new([RateLimit::new(1, Duration::from_secs(1)).unwrap()]).unwrap();
    let demand = Demand {
        limits,
        delivery: Duration::ZERO,
        least: Cost::ONE,
        most: Cost::ONE,
        class: Default::default(),
    };
    let action = Action::Slots {
        returns: Vec::new(),
        starts: Vec::new(),
        reports: Vec::new(),
        demand: Some(demand),
    };
    let proposals = vec![Proposal { epoch: running.epoch, key: name, action }];
    let batch = Batch {
        owner: running.incarnation,
        number: BatchNumber(NonZeroU64::MIN),
        proposals,
        unanswered: 0,
    };
    let answer = running.submitter.submit(&Command::Propose(batch)).await.unwrap();
    let CommandOutcome::Verdicts(verdicts) = answer else { unreachable!("it is a batch") };
    assert!(
        matches!(
            verdicts[..],
            [Verdict::NotBefore { at, .. }] if at > now + Duration::from_secs(1)
        ),
        "{verdicts:?}"
    );
    running.end().await;
}

/// A replaced voter never learns who leads. If only a leader's answer could end its batch, its
/// requests would wait forever (simulator, seeds 63 and 179).
#[tokio::test]
async fn a_removed_member_without_a_leader_redirects_its_proposals() {
    let parent = tempfile::tempdir().unwrap();
    let running = start(&parent.path().join("data")).await;
    let ledger = running.consensus.ledger().clone();
    let may_own = watch::Sender::new(true);
    let ownership = Ownership {
        may_own: may_own.subscribe(),
        cold_start_hold: Duration::ZERO,
        is_opened: None,
    };
    let member = running.incarnation.next();
    let (proposer, work) = Proposer::new(
        member,
        ShardCount::MIN,
        running.submitter.clone(),
        ledger.clone(),
        ownership,
        running.consensus.clock,
    );
    let work = tokio::spawn(work);
    let joined = *proposer.joined().wait_for(Option::is_some).await.unwrap();
    // From now on this node writes nothing, as if another node were the leader.
    running.consensus.mandate().require();
    let (sender, mut verdicts) = tokio::sync::mpsc::unbounded_channel();
    let inbox: Inbox = Arc::new(move |results| drop(sender.send(results)));
    let action = Action::Slots {
        returns: Vec::new(),
        starts: Vec::new(),
        reports: Vec::new(),
        demand: None,
    };
    let key = ConnectionKey::new("test", "moved").unwrap();
    proposer.propose(
        Proposal { epoch: joined.unwrap(), key, action },
        running.consensus.clock.now(),
        &inbox,
    );
    // The node has no log any more and adopts the ring of the replicas.
    may_own.send_replace(false);
    let other = NodeId::new(member.node.get() ^ 1);
    let epoch = Epoch(LogIndex(1_000));
    ledger.follow_ring(
        member.node,
        Ring::new(epoch, std::iter::once((other, ShardCount::MIN)).collect()),
    );
    let results = clock::timeout(Duration::from_secs(10), verdicts.recv()).await.unwrap().unwrap();
    assert!(matches!(results[..], [ref one] if one.verdict == Verdict::Moved { epoch }));
    work.abort();
    drop((work.await, proposer));
    running.end().await;
}

/// The delay of each message at a round trip of 150 ms.
const DISTANT: Duration = Duration::from_millis(75);

/// A transport that delays each message.
#[derive(Debug, Default)]
struct DelayedTransport {
    delay: parking_lot::Mutex<Duration>,
    nodes: parking_lot::Mutex<std::collections::BTreeMap<NodeId, Arc<Consensus>>>,
}

impl DelayedTransport {
    fn delay(&self) -> Duration {
        *self.delay.lock()
    }
}

impl Transport for DelayedTransport {
    fn call(
        &self,
        to: NodeId,
        _: transport::CallKind,
        body: Vec<u8>,
        within: Duration,
    ) -> transport::CallFuture<'_> {
        Box::pin(async move {
            let gone =
                |reason: &str| transport::Unreachable { node: to, reason: reason.to_owned() };
            let there = self.nodes.lock().get(&to).cloned().ok_or_else(|| gone("not there"))?;
            let answer = async {
                clock::sleep(self.delay()).await;
                let answer = there.answer(&body).await.map_err(|error| gone(&error.to_string()));
                clock::sleep(self.delay()).await;
                answer
            };
            clock::timeout(within, answer).await.map_err(|late| gone(&late.to_string()))?
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn distant_nodes_commit_entries_and_keep_their_leader() {
    tokio::join!(commit_at_a_distance(DISTANT), commit_at_a_distance(Duration::ZERO));
}

/// The nodes elect a leader and commit with the delay `at_first`, and then become distant.
async fn commit_at_a_distance(at_first: Duration) {
    let clock = Clock::start();
    let network = Arc::new(DelayedTransport {
        delay: parking_lot::Mutex::new(at_first),
        ..DelayedTransport::default()
    });
    let mut nodes = Vec::new();
    for _ in 0..3 {
        let opened = open(&Storage::Memory, None, clock).await.unwrap();
        nodes.push(Arc::new(
            Consensus::start(opened, Arc::<DelayedTransport>::clone(&network), clock)
                .await
                .unwrap(),
        ));
    }
    network.nodes.lock().extend(nodes.iter().map(|node| (node.node(), Arc::clone(node))));
    let voters: BTreeSet<NodeId> = nodes.iter().map(|node| node.node()).collect();
    for node in &nodes {
        node.begin_log(&voters).await.unwrap();
    }
    let leader = clock::timeout(Duration::from_secs(20), async {
        loop {
            match nodes.iter().find(|node| node.commits().latency.is_some()) {
                Some(leader) => return Arc::clone(leader),
                None => clock::sleep(Duration::from_millis(10)).await,
            }
        }
    });
    let leader = leader.await.expect("a leader is elected");
    let (submitter, commits) = leader.submitter(Duration::ZERO);
    let commits = tokio::spawn(commits);
    let term = leader.raft_status().term;
    for delay in [at_first; 4].into_iter().chain([DISTANT; 6]) {
        *network.delay.lock() = delay;
        let committed = clock::timeout(Duration::from_secs(5), submitter.submit(&Command::Tick))
            .await
            .expect("the command is committed");
        assert!(matches!(committed, Ok(CommandOutcome::Ticked)), "{committed:?}");
    }
    // Each reply to a heartbeat now answers a later heartbeat, which names a later entry.
    clock::sleep(leader.elections.timeouts().takeover()).await;
    assert_eq!(leader.raft_status().term, term, "there was no other election");
    network.nodes.lock().clear();
    for node in &nodes {
        node.shutdown().await;
    }
    drop(submitter);
    commits.await.unwrap();
}
