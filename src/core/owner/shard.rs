//! The actor around one [`crate::engine::scheduling::shard`]: a mailbox, a clock and a timer.
//!
//! For each message, the actor reads the clock, passes the event to the engine, performs the
//! engine's effects, and sets the timer for the engine's next wake-up.
//!
//! Promises: the actor never blocks or waits while processing a message.
//!
//! Must not: make decisions. The engine decides. The actor passes the time and performs the
//! effects.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use metrics::Counter;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::task::JoinHandle;

use super::activity::Activity;
use super::log_limiter::LogLimiter;
use super::message::{Message, ShardReport};
use super::misuses::{UrgentWait, UrgentWaits};
use super::offer::{LocalOwner, Offer, OwnerReply, ReplySender};
use super::pending_adjustments::PendingAdjustments;
use super::starts::StartReports;
use crate::clock::Clock;
use crate::config::NodeConfig;
use crate::consensus::proposer::{Inbox, Proposer};
use crate::consensus::state_machine::LedgerReader;
use crate::engine;
use crate::engine::accounting::ledger::{AdjustmentOutcome, Policies};
use crate::engine::accounting::limiter::Limiter;
use crate::engine::base::time::{LedgerTime, Timestamp};
use crate::engine::model::grant::{OwnerGeneration, Sequence, ShardId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::ring::Ring;
use crate::engine::scheduling::shard::{Effect, MemoryBounds, NodeView, ShardConfig, StartedCall};
use crate::engine::scheduling::throttle::{LONG_URGENT_WAIT, LedgerClock, ThrottleConfig};
use crate::events;
use crate::memory::Memory;
use crate::readings;
use crate::spelling::printable;
use crate::telemetry::{self, PlatformMetrics};

/// The capacity that the buffer for start reports keeps between messages.
const REPORT_BUFFER_CAPACITY: usize = 1024;

/// The data that all shards of a node share.
#[derive(Debug)]
pub(super) struct ShardContext {
    pub config: NodeConfig,
    pub clock: Clock,
    pub proposer: Proposer,
    /// The ledger up to the last entry that this node has applied.
    pub ledger: LedgerReader,
    /// The number of connections and scopes that all shards have in memory.
    pub loaded: AtomicUsize,
    pub memory: Memory,
    pub metrics: ShardMetrics,
    pub pending_adjustments: PendingAdjustments,
}

#[derive(Debug)]
pub(super) struct ShardMetrics {
    grants: Counter,
    handovers: Counter,
}

impl ShardMetrics {
    pub(super) fn new() -> Self {
        Self { grants: telemetry::GRANTS.counter(), handovers: telemetry::HANDOVERS.counter() }
    }
}

#[derive(Debug, Clone)]
pub(super) struct ShardArguments {
    pub id: ShardId,
    pub shared: Arc<ShardContext>,
    /// Stays the same when a crashed shard is restarted.
    pub owner_generation: OwnerGeneration,
    /// The last sequence number drawn so far. A restarted shard continues after it.
    pub numbers: Arc<AtomicU64>,
    /// Whether the shard replaces a crashed shard, whose waiters may return.
    pub is_respawn: bool,
}

impl NodeView for ShardContext {
    fn ring(&self) -> Arc<Ring> {
        Arc::clone(&self.ledger.ring().borrow())
    }

    fn newest_stamp(&self) -> (LedgerTime, Timestamp) {
        self.ledger.newest_stamp()
    }

    fn limiter(&self, key: &ConnectionKey) -> (Result<Limiter, usize>, LedgerTime) {
        self.ledger.limiter(key)
    }

    fn policies(&self) -> Arc<Policies> {
        Arc::clone(&self.ledger.policies().borrow())
    }

    fn loaded(&self) -> usize {
        self.loaded.load(Ordering::Relaxed)
    }

    fn memory_bounds(&self) -> MemoryBounds {
        self.memory.owner_bounds()
    }
}

#[derive(Debug)]
pub(super) struct ShardActor;

pub(super) struct ShardState {
    engine: engine::scheduling::shard::Shard<ReplySender>,
    shared: Arc<ShardContext>,
    numbers: Arc<AtomicU64>,
    /// The number of connections that this shard has added to [`ShardContext::loaded`].
    counted: usize,
    myself: ActorRef<Message>,
    inbox: Inbox,
    /// The number of proposals without a verdict.
    proposing: usize,
    starts: Arc<StartReports>,
    /// A reused buffer, empty between messages.
    started: Vec<StartedCall>,
    watcher: JoinHandle<()>,
    timer: Option<WakeTimer>,
    /// Limits the warnings about callers that declare different limits.
    limit_warnings: LogLimiter,
    activity: Activity,
    urgent_waits: UrgentWaits,
    platforms: PlatformMetrics,
}

/// The task that sends [`Message::Wake`] to the shard.
struct WakeTimer {
    fires_at: Timestamp,
    task: JoinHandle<()>,
}

impl Actor for ShardActor {
    type Msg = Message;
    type State = ShardState;
    type Arguments = ShardArguments;

    async fn pre_start(
        &self,
        myself: ActorRef<Message>,
        arguments: ShardArguments,
    ) -> Result<ShardState, ActorProcessingErr> {
        let ShardArguments { id, shared, owner_generation, numbers, is_respawn } = arguments;
        let (stamp, applied_at) = shared.ledger.newest_stamp();
        let own = myself.clone();
        let inbox: Inbox = Arc::new(move |results| {
            // If the shard has crashed, the charged slots stay used until they leave the window.
            drop(own.cast(Message::Verdicts(results)));
        });
        let mut rings = shared.ledger.ring();
        let mut policies = shared.ledger.policies();
        rings.mark_unchanged();
        policies.mark_unchanged();
        let own = myself.clone();
        let watcher = tokio::spawn(async move {
            loop {
                let (changed, message) = tokio::select! {
                    changed = rings.changed() => (changed, Message::RingChanged),
                    changed = policies.changed() => (changed, Message::PoliciesChanged),
                };
                if changed.is_err() || own.cast(message).is_err() {
                    return;
                }
            }
        });
        let config = &shared.config;
        let start = ShardConfig {
            id,
            throttle_config: ThrottleConfig {
                max_waiters: config.max_waiters_per_connection,
                strict_limits: config.strict_limits,
            },
            max_keys: config.max_keys,
            sequence: Sequence::after(owner_generation, numbers.load(Ordering::Acquire)),
            ledger_clock: LedgerClock::starting(stamp, applied_at),
            respawned_at: is_respawn.then(|| shared.clock.now()),
        };
        let engine = engine::scheduling::shard::Shard::new(start, &*shared);
        Ok(ShardState {
            engine,
            shared,
            numbers,
            counted: 0,
            myself,
            inbox,
            proposing: 0,
            starts: Arc::default(),
            started: Vec::new(),
            watcher,
            timer: None,
            limit_warnings: LogLimiter::default(),
            activity: Activity::default(),
            urgent_waits: UrgentWaits::default(),
            platforms: PlatformMetrics::default(),
        })
    }

    async fn handle(
        &self,
        _: ActorRef<Message>,
        message: Message,
        state: &mut ShardState,
    ) -> Result<(), ActorProcessingErr> {
        let now = state.shared.clock.now();
        let ShardState { engine, shared, starts, started, .. } = state;
        // Process the start reports first, because they may free slots for this message.
        starts.take(started);
        if !started.is_empty() {
            engine.started(now, started);
            started.clear();
            started.shrink_to(REPORT_BUFFER_CAPACITY);
        }
        match message {
            Message::CallsStarted => {}
            Message::Acquire(key, acquire) => {
                engine.acquire(now, &key, acquire, &**shared);
            }
            Message::Cancel(key, request, _admission_guard) => engine.cancel(now, &key, request),
            Message::Requeue(key, grant, acquire) => {
                engine.requeue(now, &key, &grant, acquire, &**shared)
            }
            Message::GiveBack(key, request, grant, scoping) => {
                engine.give_back(now, &key, request, &grant, scoping.as_ref(), &**shared)
            }
            Message::Observe(key, report, _admission_guard) => {
                let outcome = engine.observe(now, &key, &report);
                // If the response had no readings, the node that parsed the response has already
                // counted the reason.
                if !report.readings.is_empty() {
                    readings::count_outcome(outcome);
                }
            }
            Message::Verdicts(results) => {
                state.proposing = state.proposing.saturating_sub(results.len());
                engine.on_verdicts(now, results);
            }
            Message::Explain(key, request, reply) => {
                let explained =
                    engine.explain_with_cause(now, &key, request, shared.ledger.cold_start());
                reply.send(OwnerReply::Explained(explained.map(Box::new)))
            }
            Message::Adjusted(all) => {
                for (key, _, outcome) in &all {
                    if matches!(outcome, AdjustmentOutcome::Paused { .. }) {
                        state.platforms.count_pause(key.platform());
                    }
                }
                engine.adjusted_together(now, &all, &**shared);
            }
            Message::Reserved(key, stamp, reservation) => {
                engine.reserved(now, key, stamp, reservation, &**shared)
            }
            Message::RingChanged => engine.ring_changed(now, &**shared),
            Message::PoliciesChanged => engine.policies_changed(now, &**shared),
            // The receiver is gone if the query was cancelled.
            Message::Inspect(key, reply) => {
                engine.refresh(now, &key);
                drop(reply.send(engine.report(now, &key)));
            }
            Message::ListQueue(key, page, reply) => {
                engine.refresh(now, &key);
                drop(reply.send(engine.queue_report(now, &key, page, shared.ledger.cold_start())));
            }
            Message::ListHolders(key, reply) => {
                drop(reply.send(engine.holders(now, &key, &**shared)));
            }
            Message::KeepIdle(mut keys, reply) => {
                keys.retain(|key| !engine.is_loaded(key));
                drop(reply.send(keys));
            }
            Message::ReportActivity(reply) => drop(reply.send(state.activity.report(now))),
            Message::RouterLost => engine.router_lost(now),
            Message::RequeueSuspended => engine.requeue_suspended(now),
            Message::Wake => {
                if let Some(timer) = state.timer.take() {
                    // Another wake-up may have arrived before this timer expired.
                    timer.task.abort();
                }
                engine.wake(now);
            }
            Message::Report(reply) => {
                let report =
                    ShardReport { connections: engine.loaded(), waiters: engine.waiters() };
                // The receiver is gone if the query was cancelled.
                reply.send(report).ok();
            }
            Message::IsProposing(reply) => reply.send(state.proposing > 0).unwrap_or_default(),
            Message::CollectStats(request) => request.run(engine, now),
            Message::CollectTop(request) => request.run(engine, now),
            Message::Survey(request) => request.run(engine, now),
            Message::FindMisuses(mut request) => {
                request.visitor_mut().urgent_waits.clone_from(&state.urgent_waits);
                request.run(engine, now);
            }
        }
        state.apply_effects(now);
        state.arm_timer(now);
        Ok(())
    }
}

impl ShardState {
    /// Performs the effects of the last event.
    fn apply_effects(&mut self, now: Timestamp) {
        // Store the last number before any reply is sent, so that a successor does not draw it
        // again.
        self.numbers.store(self.engine.last_number(), Ordering::Release);
        self.update_loaded(self.engine.keys());
        let mut grants = 0;
        let mut long_waits: Vec<UrgentWait> = Vec::new();
        let shard = self.engine.id().index;
        for effect in self.engine.take_effects() {
            match effect {
                Effect::Propose(proposal) => {
                    self.proposing += 1;
                    self.shared.proposer.propose(proposal, now, &self.inbox)
                }
                Effect::Grant { key, reply, request, grant, scoping } => {
                    grants += 1;
                    let waited = grant.released_at.saturating_since(grant.arrived_at);
                    let niceness = grant.niceness;
                    self.activity.record(now, niceness, waited);
                    self.platforms.count_grant(key.platform(), niceness, waited);
                    // Of a connection's grants in one event, the first is the most urgent.
                    let is_first = long_waits.last().is_none_or(|wait| wait.key != key);
                    if waited >= LONG_URGENT_WAIT && is_first {
                        let key = key.clone();
                        long_waits.push(UrgentWait { key, niceness, waited, granted_at: now });
                    }
                    // If no caller takes the offer, the slot returns by itself.
                    let owner =
                        LocalOwner { actor: self.myself.clone(), starts: Arc::clone(&self.starts) };
                    let offer = Offer::new(key, request, grant, scoping, owner);
                    reply.send(OwnerReply::Granted(offer));
                }
                Effect::EndHold { key, id } => {
                    self.shared.pending_adjustments.end_holds([(key, id)])
                }
                Effect::Refuse { reply, refusal } => {
                    reply.send(OwnerReply::Refused(Box::new(refusal)))
                }
                Effect::TooManyKeys { reply, max_keys } => {
                    reply.send(OwnerReply::TooManyKeys { max_keys });
                }
                Effect::LimitsDiffer { key, limits }
                    if self.limit_warnings.should_log(now, &key) =>
                {
                    let key = printable(&key.to_string());
                    let limits: Vec<_> = limits.iter().map(ToString::to_string).collect();
                    events::warn!(%key, ?limits, "callers state different limits; each applies \
                                                   until one window after it was last stated");
                }
                Effect::LimitsDiffer { .. } => {}
                Effect::Moved { epoch, connections } => {
                    events::info!(
                        shard,
                        epoch = epoch.0.0,
                        connections,
                        "the ring has changed; connections move to other owners"
                    );
                    self.shared
                        .metrics
                        .handovers
                        .increment(u64::try_from(connections).unwrap_or(u64::MAX));
                }
            }
        }
        for wait in long_waits {
            if self.engine.has_less_urgent(&wait.key, wait.niceness) {
                self.urgent_waits.record(wait);
            }
        }
        if grants > 0 {
            self.shared.metrics.grants.increment(grants);
        }
    }

    /// Updates this shard's part of the number of connections in memory.
    fn update_loaded(&mut self, connections: usize) {
        let counted = std::mem::replace(&mut self.counted, connections);
        if connections > counted {
            self.shared.loaded.fetch_add(connections - counted, Ordering::Relaxed);
        } else if connections < counted {
            self.shared.loaded.fetch_sub(counted - connections, Ordering::Relaxed);
        }
    }

    /// Keeps one timer, set to the engine's next wake-up time.
    fn arm_timer(&mut self, now: Timestamp) {
        /// A timer that is this late has probably stood still while the machine was suspended.
        const OVERDUE: Duration = Duration::from_millis(100);

        let Some(at) = self.engine.next_wake().map(|at| at.max(now)) else { return };
        if self
            .timer
            .as_ref()
            .is_some_and(|timer| timer.fires_at <= at && now < timer.fires_at + OVERDUE)
        {
            return;
        }
        let clock = self.shared.clock;
        let myself = self.myself.clone();
        let task = tokio::spawn(async move {
            clock.sleep_until(at).await;
            drop(myself.cast(Message::Wake));
        });
        if let Some(later) = self.timer.replace(WakeTimer { fires_at: at, task }) {
            later.task.abort();
        }
    }
}

impl Drop for ShardState {
    fn drop(&mut self) {
        self.update_loaded(0);
        self.watcher.abort();
        if let Some(timer) = self.timer.take() {
            timer.task.abort();
        }
    }
}
