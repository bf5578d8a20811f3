//! The owners of one node: the actors that queue the requests of their connections, and grant
//! slots.
//!
//! All requests of a connection must meet in one queue, so that priority and order hold across the
//! cluster. The ring therefore gives each connection one owner. This module is the asynchronous
//! shell around the owners: it has their mailboxes, clocks and timers, while the engine decides.
//!
//! # Terms
//!
//! - A *shard* is an actor that owns a part of the node's connections. The shard is the *owner* of
//!   these connections.
//! - A *waiter* is a request in the queue of an owner.
//! - A *proposal* is an owner's request to the ledger, for example to charge slots. The ledger
//!   answers with a *verdict*.
//! - A *hold* is a running call's lease on its concurrency slots.
//!
//! # The path of one request
//!
//! 1. The router sends a [`Message::Acquire`] to the shard's mailbox. Mailboxes are unbounded, so
//!    `admission` bounds the requests in flight instead.
//! 2. `shard` passes the message and the current time to the engine, which queues or refuses the
//!    request.
//! 3. Unless a prefetched slot is available, the engine demands slots. The shard passes the
//!    proposal to the node's [`Proposer`], and continues with its other messages.
//! 4. The verdict arrives as a [`Message::Verdicts`]. The engine gives each charged slot to the
//!    waiter that is first at that moment.
//! 5. The shard sends the grant to the router as an [`Offer`]. If no caller takes the offer, the
//!    slot returns to the shard.
//! 6. The caller reports the start of its call, which reaches the shard through `starts`.
//!
//! `adjust` and `pending_adjustments` commit pauses, costs and holds, and `allocations` divides
//! limits among clients with shares. The remaining modules mostly serve metrics and the queries of
//! operators.
//!
//! # Crashes
//!
//! A supervisor restarts a crashed shard from the ledger. The shard's waiters lose their reply
//! channels, and their routers queue them again with the time that they have already waited. Slots
//! that were charged but not granted stay used until they leave the window. If shards keep
//! crashing, the owners stop, and the node stops with them.

mod activity;
mod adjust;
mod admin_query;
mod admission;
mod allocations;
mod idle;
mod log_limiter;
mod message;
mod misuses;
mod offer;
mod pending_adjustments;
mod scan;
mod shard;
mod starts;
mod stats;
mod survey;
mod top_connections;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::time::Duration;

use futures_util::future::BoxFuture;
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, SpawnErr, SupervisionEvent};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

#[cfg(feature = "server")]
pub use self::activity::{ActivityReport, percentile};
pub(crate) use self::adjust::adjust;
pub(crate) use self::admin_query::{AdminQuery, AdminReply, AdminResponder};
pub(crate) use self::admission::{Admission, AdmissionGuard};
#[cfg(feature = "server")]
pub(crate) use self::allocations::{AllocationQuery, AllocationReply};
use self::allocations::{Allocations, run_allocations};
pub(crate) use self::message::Message;
pub use self::message::ShardReport;
pub(crate) use self::misuses::worst_misuse;
pub(crate) use self::offer::{
    CallerGuard, GrantedSlot, Offer, OwnerReply, RemoteOwner, RemoteRouter, ReplySender,
};
pub(crate) use self::pending_adjustments::PendingAdjustments;
use self::shard::{ShardActor, ShardArguments, ShardContext, ShardMetrics};
#[cfg(feature = "server")]
pub use self::survey::{Listing, Order, Position, Survey, Totals};
use crate::clock::{self, Clock};
use crate::config::NodeConfig;
use crate::consensus::proposer::Proposer;
use crate::consensus::state_machine::LedgerReader;
use crate::engine::accounting::ledger::Adjustment;
use crate::engine::base::time::Timestamp;
use crate::engine::model::grant::{NodeId, OwnerGeneration, ShardId};
use crate::engine::model::key::ConnectionKey;
use crate::events;
use crate::memory::Memory;

/// The most crashes that are tolerated within [`CRASH_WINDOW`]. More crashes are not transient: the
/// returning waiters probably trigger the cause again after every restart.
const MAX_CRASHES: usize = 100;

/// How long a crash is counted.
const CRASH_WINDOW: Duration = Duration::from_secs(10);

/// How long a stopping node tries to free the concurrency slots that no call uses.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(1);

/// The shards by index. The list changes when a shard is restarted.
type Shards = Vec<ActorRef<Message>>;

/// The running owners of this node. Dropping the value stops the owners.
#[derive(Debug)]
pub(crate) struct Owners {
    handle: OwnersHandle,
    supervisor: ActorRef<()>,
    supervisor_task: JoinHandle<()>,
    /// Divides limits among clients.
    allocator: JoinHandle<()>,
}

/// A handle to the owners of this node.
#[derive(Debug, Clone)]
pub struct OwnersHandle {
    node: NodeId,
    shards: watch::Receiver<Shards>,
    ledger: LedgerReader,
    max_keys: usize,
    memory: Memory,
    allocations: Allocations,
    pending_adjustments: PendingAdjustments,
}

impl Owners {
    /// Starts the supervisor and all shards.
    ///
    /// # Errors
    /// Fails when an actor cannot be spawned.
    pub(crate) fn start(
        node: NodeId,
        config: NodeConfig,
        clock: Clock,
        proposer: Proposer,
        ledger: LedgerReader,
        pending_adjustments: PendingAdjustments,
        memory: Memory,
    ) -> BoxFuture<'static, Result<Self, SpawnErr>> {
        Box::pin(async move {
            let ids = (0..config.shards.get()).map(|index| ShardId { node, index }).collect();
            let reader = ledger.clone();
            let max_keys = config.max_keys;
            let measured = ledger.clone();
            memory.follow_ledger(move || measured.size());
            let allocations = Allocations::new(config.client_timeout, clock);
            let allocating = proposer.clone();
            let shared = Arc::new(ShardContext {
                config,
                clock,
                proposer,
                ledger,
                loaded: AtomicUsize::new(0),
                memory: memory.clone(),
                metrics: ShardMetrics::new(),
                pending_adjustments: pending_adjustments.clone(),
            });
            let table = watch::Sender::new(Vec::new());
            let shards = table.subscribe();
            let (supervisor, supervisor_task) =
                Actor::spawn(None, Supervisor, SupervisorArguments { shared, ids, table }).await?;
            let handle = OwnersHandle {
                node,
                shards,
                ledger: reader,
                max_keys,
                memory,
                allocations,
                pending_adjustments,
            };
            let allocator = tokio::spawn(run_allocations(handle.clone(), allocating, clock));
            Ok(Self { handle, supervisor, supervisor_task, allocator })
        })
    }

    pub(crate) fn handle(&self) -> OwnersHandle {
        self.handle.clone()
    }

    /// Stops all shards and waits until they have ended. Their waiters lose their reply channel.
    pub(crate) async fn stop(mut self) {
        self.supervisor.stop(None);
        if let Err(error) = (&mut self.supervisor_task).await {
            events::warn!(%error, "the supervisor of the shards ended abnormally");
        }
    }
}

impl Drop for Owners {
    fn drop(&mut self) {
        // An actor does not stop when its last reference is dropped.
        self.supervisor.stop(None);
        self.allocator.abort();
    }
}

impl OwnersHandle {
    /// The node of these owners.
    #[cfg(feature = "server")]
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// The actor of a shard. Returns `None` if the shard belongs to another node or does not exist.
    pub(crate) fn shard(&self, id: ShardId) -> Option<ActorRef<Message>> {
        if id.node != self.node {
            return None;
        }
        self.shards.borrow().get(usize::from(id.index)).cloned()
    }

    /// Waits until a new shard has replaced `gone`. Returns `None` if the owners have ended.
    /// Cancel-safe.
    pub(crate) async fn successor(
        &mut self,
        id: ShardId,
        gone: &ActorRef<Message>,
    ) -> Option<ActorRef<Message>> {
        let has_changed = |shards: &Shards| {
            shards.get(usize::from(id.index)).is_some_and(|shard| shard.get_id() != gone.get_id())
        };
        let shards = self.shards.wait_for(has_changed).await.ok()?;
        shards.get(usize::from(id.index)).cloned()
    }

    #[cfg(feature = "server")]
    pub(crate) const fn max_keys(&self) -> usize {
        self.max_keys
    }

    pub(crate) const fn memory(&self) -> &Memory {
        &self.memory
    }

    /// Checks that the ledger has the capacity to store these pauses. A connection that the ledger
    /// already tracks can always be paused.
    ///
    /// # Errors
    /// Fails with the bound on connections if the ledger already tracks that many.
    pub(crate) fn admit_pauses(&self, all: &[(ConnectionKey, Adjustment)]) -> Result<(), usize> {
        // Check only pauses, because reading a limiter copies the limiter with all of its holds.
        let pauses = all.iter().filter(|(_, adjustment)| {
            matches!(adjustment, Adjustment::Penalize(_) | Adjustment::Pause)
        });
        for (key, _) in pauses {
            let max_keys = self.max_keys.min(self.memory.owner_bounds().max_tracked);
            let (limiter, _) = self.ledger.limiter(key);
            if limiter.is_err_and(|tracked| tracked >= max_keys) {
                return Err(max_keys);
            }
        }
        Ok(())
    }

    pub(crate) const fn allocations(&self) -> &Allocations {
        &self.allocations
    }

    pub(crate) const fn pending_adjustments(&self) -> &PendingAdjustments {
        &self.pending_adjustments
    }

    /// Waits briefly until the ledger knows of unused concurrency slots and of slow calls.
    pub(crate) async fn settle(&self) {
        let settled = async {
            for shard in self.all() {
                while is_proposing(&shard).await {
                    clock::sleep(Duration::from_millis(2)).await;
                }
            }
            self.pending_adjustments.all_finished().await;
        };
        if clock::timeout(SETTLE_TIMEOUT, settled).await.is_err() {
            events::debug!("unused places may stay taken until their leases run out");
        }
    }

    fn all(&self) -> Shards {
        self.shards.borrow().clone()
    }

    /// Notifies all shards that the session with a router has ended. That router's clients may
    /// return through other nodes.
    pub(crate) fn router_lost(&self) {
        for shard in self.shards.borrow().iter() {
            // A crashed shard expects all of its waiters to return anyway.
            drop(shard.cast(Message::RouterLost));
        }
    }

    /// Returns when all shards follow the policies that this node has applied.
    pub(crate) async fn follow_policies(&self) {
        for shard in self.shards.borrow().iter() {
            // A crashed shard reads the policies when it restarts.
            drop(shard.cast(Message::PoliciesChanged));
        }
        // A shard answers its messages in order.
        self.report().await;
    }

    /// Queues suspended waiters again if their routers are responsive again.
    pub(crate) fn requeue_suspended(&self) {
        for shard in self.shards.borrow().iter() {
            // A crashed shard has no suspended waiters.
            drop(shard.cast(Message::RequeueSuspended));
        }
    }

    /// Waits until the owners have ended, for any reason. Cancel-safe.
    pub(crate) async fn ended(mut self) {
        while self.shards.changed().await.is_ok() {}
    }

    /// Counts the connections and waiters of all shards.
    pub(crate) async fn report(&self) -> ShardReport {
        let mut total = ShardReport::default();
        for shard in self.all() {
            let (reply, report) = oneshot::channel();
            if shard.cast(Message::Report(reply)).is_ok()
                && let Ok(report) = report.await
            {
                total.connections += report.connections;
                total.waiters += report.waiters;
            }
        }
        total
    }
}

async fn is_proposing(shard: &ActorRef<Message>) -> bool {
    let (reply, answer) = oneshot::channel();
    shard.cast(Message::IsProposing(reply)).is_ok() && answer.await == Ok(true)
}

/// The actor that restarts crashed shards.
struct Supervisor;

/// The part of a shard that survives its crashes.
#[derive(Debug, Clone)]
struct ShardIdentity {
    id: ShardId,
    owner_generation: OwnerGeneration,
    numbers: Arc<AtomicU64>,
}

struct SupervisorArguments {
    shared: Arc<ShardContext>,
    ids: Vec<ShardId>,
    table: watch::Sender<Shards>,
}

struct SupervisorState {
    shared: Arc<ShardContext>,
    identities: Vec<ShardIdentity>,
    table: watch::Sender<Shards>,
    /// The times of the latest crashes, at most [`MAX_CRASHES`] of them.
    crashes: VecDeque<Timestamp>,
}

impl Actor for Supervisor {
    type Msg = ();
    type State = SupervisorState;
    type Arguments = SupervisorArguments;

    async fn pre_start(
        &self,
        myself: ActorRef<()>,
        arguments: SupervisorArguments,
    ) -> Result<SupervisorState, ActorProcessingErr> {
        let SupervisorArguments { shared, ids, table } = arguments;
        let identity = |id| ShardIdentity {
            id,
            owner_generation: OwnerGeneration::new(rand::random()),
            numbers: Arc::new(AtomicU64::new(0)),
        };
        let identities: Vec<_> = ids.into_iter().map(identity).collect();
        let mut shards = Vec::with_capacity(identities.len());
        for identity in &identities {
            shards.push(spawn(&myself, &shared, identity, false).await?);
        }
        table.send_replace(shards);
        Ok(SupervisorState { shared, identities, table, crashes: VecDeque::new() })
    }

    async fn post_stop(
        &self,
        myself: ActorRef<()>,
        _: &mut SupervisorState,
    ) -> Result<(), ActorProcessingErr> {
        // ractor would only kill the shards, without waiting for their end.
        myself.stop_children_and_wait(None, None).await;
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<()>,
        event: SupervisionEvent,
        state: &mut SupervisorState,
    ) -> Result<(), ActorProcessingErr> {
        let (gone, cause) = match event {
            SupervisionEvent::ActorFailed(gone, error) => (gone, error.to_string()),
            SupervisionEvent::ActorTerminated(gone, _, reason) => {
                (gone, reason.unwrap_or_else(|| "the shard was stopped".to_owned()))
            }
            SupervisionEvent::ActorStarted(_) | SupervisionEvent::ProcessGroupChanged(_) => {
                return Ok(());
            }
        };
        let Some(index) = state.index_of(&gone) else { return Ok(()) };
        if state.record_crash() {
            events::error!(shard = index, %cause, "shards keep crashing; stopping this node's \
                                                    owners");
            myself.stop(None);
            return Ok(());
        }
        events::error!(shard = index, %cause, "a shard crashed; restarting it from the ledger");
        let Some(identity) = state.identities.get(index) else { return Ok(()) };
        let shard = spawn(&myself, &state.shared, identity, true).await?;
        state.table.send_modify(|shards| {
            if let Some(current) = shards.get_mut(index) {
                *current = shard;
            }
        });
        Ok(())
    }
}

impl SupervisorState {
    /// Records a crash. Returns whether there were too many within [`CRASH_WINDOW`].
    fn record_crash(&mut self) -> bool {
        let now = self.shared.clock.now();
        self.crashes.push_back(now);
        if self.crashes.len() <= MAX_CRASHES {
            return false;
        }
        self.crashes.pop_front().is_some_and(|first| now.saturating_since(first) < CRASH_WINDOW)
    }

    fn index_of(&self, gone: &ActorCell) -> Option<usize> {
        self.table.borrow().iter().position(|shard| shard.get_id() == gone.get_id())
    }
}

async fn spawn(
    supervisor: &ActorRef<()>,
    shared: &Arc<ShardContext>,
    identity: &ShardIdentity,
    is_respawn: bool,
) -> Result<ActorRef<Message>, SpawnErr> {
    let ShardIdentity { id, owner_generation, numbers } = identity.clone();
    let arguments =
        ShardArguments { id, shared: Arc::clone(shared), owner_generation, numbers, is_respawn };
    let (shard, _task) =
        Actor::spawn_linked(None, ShardActor, arguments, supervisor.get_cell()).await?;
    Ok(shard)
}
