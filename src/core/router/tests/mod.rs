//! Tests of a router whose owners crash or whose grants arrive late, which need access to the
//! crate's internals.

mod chaos;
mod patience;

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use ractor::ActorRef;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use super::{AcquireRequest, Route, RouteError, Router};
use crate::clock::{self, Clock};
use crate::config::NodeConfig;
use crate::consensus::proposer::{Ownership, Proposer};
use crate::consensus::{self, Consensus};
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{Grant, Incarnation, RequestId, ShardId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::{Limits, Niceness, RateLimit};
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::throttle::{Acquire, Patience, Refusal};
use crate::owner::{Message, OwnerReply, Owners, ReplySender};
use crate::stop_reason::StopReason;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);

/// The parts of a node with one shard.
struct Parts {
    router: Arc<Router>,
    owners: Owners,
    consensus: Consensus,
    clock: Clock,
    tasks: JoinSet<()>,
    /// The proposer's future. It is not polled before [`Parts::answer`].
    proposals: Option<Pin<Box<dyn Future<Output = StopReason> + Send>>>,
    _stopped: watch::Sender<Option<StopReason>>,
}

/// Starts a node that makes no proposals before [`Parts::answer`].
async fn start(mut config: NodeConfig) -> Parts {
    config.shards = std::num::NonZeroU16::MIN;
    let clock = Clock::start();
    let opened = consensus::open(&config.storage, None, clock).await.unwrap();
    let consensus =
        Consensus::start(opened, Arc::new(consensus::transport::NoTransport), clock).await.unwrap();
    consensus.found_single_node().await.unwrap();
    let incarnation = Incarnation { node: consensus.node(), run: std::num::NonZeroU64::MIN };
    let (submitter, commits) = consensus.submitter(Duration::ZERO);
    let mut tasks = JoinSet::new();
    tasks.spawn(commits);
    consensus::join_ring(&submitter, incarnation, config.shards).await;
    let ledger = consensus.ledger().clone();
    // The node has already joined the ring, which the proposer will find out.
    let ownership = Ownership {
        may_own: watch::channel(true).1,
        cold_start_hold: Duration::ZERO,
        is_opened: None,
    };
    let (proposer, proposals) = Proposer::new(
        incarnation,
        config.shards,
        submitter.clone(),
        ledger.clone(),
        ownership,
        clock,
    );
    let ring = ledger.ring();
    let max_in_flight = config.max_in_flight;
    let owners = Owners::start(
        consensus.node(),
        config,
        clock,
        proposer.clone(),
        ledger,
        crate::owner::PendingAdjustments::default(),
        crate::memory::Memory::default(),
    )
    .await
    .unwrap();
    let stopped = watch::Sender::new(None);
    let sessions = crate::peers::PeerSessions::none();
    let route = Route { owners: owners.handle(), ring, sessions, proposer };
    let router = Router::new(route, stopped.subscribe(), Default::default(), clock, max_in_flight);
    let proposals: Pin<Box<dyn Future<Output = StopReason> + Send>> = Box::pin(proposals);
    Parts {
        router: Arc::new(router),
        owners,
        consensus,
        clock,
        tasks,
        proposals: Some(proposals),
        _stopped: stopped,
    }
}

async fn start_answering() -> Parts {
    let mut parts = start(NodeConfig::in_memory()).await;
    parts.answer();
    parts
}

impl Parts {
    fn answer(&mut self) {
        let proposals = self.proposals.take().unwrap();
        self.tasks.spawn(async { drop(proposals.await) });
    }

    fn shard_id(&self) -> ShardId {
        ShardId { node: self.consensus.node(), index: 0 }
    }

    fn shard(&self) -> ActorRef<Message> {
        self.owners.handle().shard(self.shard_id()).unwrap()
    }

    /// Kills the shard, and waits until another has replaced it.
    async fn replace_shard(&self) {
        let gone = self.shard();
        gone.kill();
        soon(self.owners.handle().successor(self.shard_id(), &gone)).await.unwrap();
    }

    async fn until_waiting(&self, count: usize) {
        soon(async {
            while self.router.owners().report().await.waiters != count {
                tokio::task::yield_now().await;
            }
        })
        .await;
    }

    async fn end(mut self) {
        self.owners.stop().await;
        self.consensus.shutdown().await;
        self.tasks.shutdown().await;
    }
}

async fn soon<F: Future>(future: F) -> F::Output {
    clock::timeout(Duration::from_secs(20), future).await.unwrap()
}

fn limits(count: u32, window: Duration) -> Limits {
    let limit = RateLimit::new(count, window).unwrap().with_delivery_bound(Duration::ZERO).unwrap();
    Limits::new([limit.with_guard(Duration::ZERO).unwrap()]).unwrap()
}

fn request(id: u128, limits: Limits) -> AcquireRequest {
    AcquireRequest {
        ticket: None,
        key: ConnectionKey::new("test", "owner").unwrap(),
        id: RequestId::new(id),
        terms: Terms {
            retryable: false,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::new(0),
            cost: Cost::ONE,
            limits,
            scoping: None,
            label: None,
        },
        attempt: None,
        patience: Patience::Endless,
        waited: Duration::ZERO,
        made_at: None,
    }
}

/// Sends an acquire to the shard's mailbox, like the router.
fn send(shard: &ActorRef<Message>, request: &AcquireRequest) -> oneshot::Receiver<OwnerReply> {
    let (reply, answer) = ReplySender::channel();
    let AcquireRequest {
        key,
        id,
        terms: Terms { retryable, niceness, cost, limits, .. },
        patience,
        ..
    } = request.clone();
    let acquire = Acquire {
        ticket: None,
        request: id,
        terms: Terms {
            retryable,
            is_look: false,
            unstated: Default::default(),
            niceness,
            cost,
            limits,
            scoping: None,
            label: None,
        },
        attempt: None,
        waited: Duration::ZERO,
        ranks_by: None,
        patience,
        reply,
    };
    shard.cast(Message::Acquire(key, acquire)).unwrap();
    answer
}

fn granted(outcome: OwnerReply) -> Grant {
    let OwnerReply::Granted(offer) = outcome else { unreachable!("{outcome:?}") };
    *offer.take().unwrap().grant()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn waiters_of_a_killed_shard_are_granted_once_and_in_order() {
    const LIMIT: usize = 10;
    // All waiters must be queued within the first one, even on a busy machine.
    let window = Duration::from_secs(2);
    let parts = start_answering().await;
    let limits = limits(10, window);
    let mut grants = Vec::new();
    let mut waiting = JoinSet::new();
    for id in 0..10 {
        grants.push(
            *soon(parts.router.acquire(&request(id, limits.clone()))).await.unwrap().slot.grant(),
        );
    }
    let last_before = grants[LIMIT - 1].grant_number.get();
    for id in 10..60 {
        let router = Arc::clone(&parts.router);
        let request = request(id, limits.clone());
        waiting.spawn(async move {
            (id, router.acquire(&request).await.map(|routed| *routed.slot.grant()))
        });
        parts.until_waiting(waiting.len()).await;
    }
    parts.shard().kill();
    let mut answers = soon(waiting.join_all()).await;
    answers.sort_unstable_by_key(|(id, _)| *id);
    assert_eq!(answers.len(), 50);
    let after: Vec<Grant> = answers.into_iter().map(|(_, answer)| answer.unwrap()).collect();
    assert!(
        after.is_sorted_by_key(|grant| grant.grant_number),
        "the grants are not in the order of waiting time"
    );
    // The crashed shard drew the fifty numbers after `last_before` for the queued arrivals.
    assert!(
        after.iter().all(|grant| grant.requeued_at.get() > last_before + 50),
        "a number was drawn twice"
    );
    grants.extend(after);
    for (first, last) in grants.iter().zip(&grants[LIMIT..]) {
        let span = last.charge.stamp.saturating_since(first.charge.stamp);
        assert!(span >= window, "{} grants within {span:?}", LIMIT + 1);
    }
    parts.end().await;
}

/// A waker that panics inside the shard, while it processes a message.
struct Bomb;

impl Wake for Bomb {
    fn wake(self: Arc<Self>) {
        panic!("intended panic of the test");
    }
}

#[tokio::test]
async fn a_shard_that_panics_between_two_grants_reuses_no_number() {
    let parts = start_answering().await;
    let limits = limits(2, Duration::from_millis(200));
    let both = AcquireRequest {
        terms: Terms { cost: Cost::of(2), ..request(0, limits.clone()).terms },
        ..request(0, limits.clone())
    };
    granted(soon(send(&parts.shard(), &both)).await.unwrap());
    let one = send(&parts.shard(), &request(1, limits.clone()));
    let mut two = send(&parts.shard(), &request(2, limits.clone()));
    parts.until_waiting(2).await;
    let bomb = Waker::from(Arc::new(Bomb));
    assert!(std::pin::pin!(&mut two).poll(&mut Context::from_waker(&bomb)).is_pending());
    let one = granted(soon(one).await.unwrap());
    let two = granted(soon(two).await.unwrap());
    let three = *soon(parts.router.acquire(&request(3, limits))).await.unwrap().slot.grant();
    assert!(one.grant_number < two.grant_number, "{one:?} {two:?}");
    assert!(three.arrival.get() > two.grant_number.get(), "{two:?} {three:?}");
    assert!(
        three.charge.stamp.saturating_since(one.charge.stamp) >= Duration::from_millis(200),
        "{three:?}"
    );
    parts.end().await;
}

#[tokio::test]
async fn a_crash_with_a_proposal_in_flight_wastes_only_that_slot() {
    let mut parts = start(NodeConfig::in_memory()).await;
    let limits = limits(3, HOUR);
    let router = Arc::clone(&parts.router);
    let own = request(1, limits.clone());
    let waiting = tokio::spawn(async move { router.acquire(&own).await.map(|routed| routed.slot) });
    parts.until_waiting(1).await;
    parts.replace_shard().await;
    parts.until_waiting(1).await;
    parts.answer();
    soon(waiting).await.unwrap().unwrap();
    let tries = [2, 3]
        .map(|id| AcquireRequest { patience: Patience::Never, ..request(id, limits.clone()) });
    soon(parts.router.acquire(&tries[0])).await.unwrap();
    let refused = soon(parts.router.acquire(&tries[1])).await.map(|routed| routed.slot);
    assert!(matches!(refused, Err(RouteError::Refused(Refusal::NotNow { .. }))), "{refused:?}");
    parts.end().await;
}

#[tokio::test]
async fn a_shard_keeps_one_timer_however_often_it_wakes() {
    let parts = start_answering().await;
    let limits = limits(1, HOUR);
    granted(soon(send(&parts.shard(), &request(0, limits.clone()))).await.unwrap());
    let _waiting = send(&parts.shard(), &request(1, limits));
    parts.until_waiting(1).await;
    let before = tokio::runtime::Handle::current().metrics().num_alive_tasks();
    for _ in 0..1000 {
        parts.shard().cast(Message::Wake).unwrap();
    }
    parts.until_waiting(1).await;
    // An aborted task ends only when the runtime polls it again.
    soon(async {
        while tokio::runtime::Handle::current().metrics().num_alive_tasks() > before {
            tokio::task::yield_now().await;
        }
    })
    .await;
    parts.end().await;
}

#[tokio::test]
async fn connections_of_a_crashed_shard_do_not_count_towards_max_keys() {
    let mut config = NodeConfig::in_memory();
    config.max_keys = 5;
    let mut parts = start(config).await;
    parts.answer();
    let tries: Vec<AcquireRequest> = (0..6)
        .map(|id| {
            let key = ConnectionKey::new("test", &format!("connection {id}")).unwrap();
            AcquireRequest { key, patience: Patience::Never, ..request(id, limits(1, HOUR)) }
        })
        .collect();
    for tried in &tries[..5] {
        granted(soon(send(&parts.shard(), tried)).await.unwrap());
    }
    parts.replace_shard().await;
    for tried in &tries[..5] {
        let outcome = soon(send(&parts.shard(), tried)).await.unwrap();
        let OwnerReply::Refused(refusal) = outcome else { unreachable!("{outcome:?}") };
        assert!(matches!(*refusal, Refusal::NotNow { .. }), "{refusal:?}");
    }
    let sixth = soon(send(&parts.shard(), &tries[5])).await.unwrap();
    assert!(matches!(sixth, OwnerReply::TooManyKeys { max_keys: 5 }), "{sixth:?}");
    parts.end().await;
}
