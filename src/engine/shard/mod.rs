//! One shard: an actor that owns a share of the ring's connections and handles one event at a time.
//!
//! ```text
//! acquires, verdicts, ring changes, time ──► Shard ──► proposals, grants, refusals
//! ```
//!
//! Promises: connections are independent, so a full one delays no other; a slot is granted only
//! after the ledger has charged it for this shard; when a connection moves to another owner, its
//! waiters are sent there, but not while a slot may be on its way to them. Must not: decide for a
//! connection, which [`crate::engine::throttle`] does, or read a clock. Each event has its time.
//!
//! `loading` copies a connection from the ledger, `remembered` keeps its grants when it is idle,
//! `moves` handles ring changes, `suspension` silent sessions, and `wakes` the timers.

mod changes;
mod effect;
mod loading;
mod moves;
mod remembered;
mod report;
mod returns;
mod suspension;
mod sweeps;
mod wakes;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use self::changes::LimiterChange;
pub use self::effect::{Effect, NodeView, ProposalResult, ReplyChannel, StartedCall};
use self::loading::LoadedConnection;
use self::moves::MoveSearch;
use self::remembered::Remembered;
pub use self::report::{ConnectionReport, PauseStatus, Utilization};
use self::sweeps::Sweeps;
use crate::engine::fault::Fault;
use crate::engine::grant::{Epoch, RequestId, Sequence, ShardId};
use crate::engine::key::ConnectionKey;
use crate::engine::key_map::KeyMap;
use crate::engine::ledger::{Policies, Proposal, Verdict};
use crate::engine::ring::Ring;
use crate::engine::throttle::{
    Acquire, Effect as ThrottleEffect, Explained, FailoverGrace, LatestStart, LedgerClock, Now,
    Refusal, SlowestDelivery, Throttle, ThrottleConfig,
};
use crate::engine::time::Timestamp;

/// After a restart, a shard grants nothing until no waiter has returned for this long.
const QUIET_PERIOD: Duration = Duration::from_millis(30);

/// The same when a connection has come from another node. All nodes learn of a new ring within one
/// or two heartbeats.
const QUIET_PERIOD_AFTER_MOVE: Duration = Duration::from_millis(100);

/// The longest time that a new owner waits for returning waiters, however many there are.
const MAX_GRACE: Duration = Duration::from_secs(1);

/// How long after a takeover or the loss of a router waiters may return. Distant nodes learn of a
/// new ring late.
const MAX_RETURN_DELAY: Duration = Duration::from_secs(10);

/// The most connections that are updated at once. The others follow after the events that wait.
const MAX_AT_ONCE: usize = 500;

/// The most deferred requests that a shard knows, over all connections: about 40 MB. Further ones
/// get their tickets, but estimates do not count them.
const MAX_DEFERRED: usize = 250_000;

/// The initial state of a shard.
#[derive(Debug, Clone)]
pub struct ShardConfig {
    /// The id of the shard.
    pub id: ShardId,
    /// The configuration of each connection's throttle.
    pub throttle_config: ThrottleConfig,
    /// The most connections that the node keeps in memory, and that the ledger tracks.
    pub max_keys: usize,
    /// The counter for arrival and grant numbers.
    pub sequence: Sequence,
    /// A clock that estimates ledger time. It must not run ahead.
    pub ledger_clock: LedgerClock,
    /// When the shard starts, if it replaces a crashed one whose waiters may return.
    pub respawned_at: Option<Timestamp>,
}

/// All connections owned by one shard.
#[derive(Debug)]
pub struct Shard<T> {
    id: ShardId,
    throttle_config: ThrottleConfig,
    max_keys: usize,
    /// The ring by which the shard currently owns connections.
    ring: Arc<Ring>,
    /// The ring before the current one.
    former_ring: Arc<Ring>,
    /// The newest epoch that the ledger has reported.
    newest_epoch: Epoch,
    /// Boxed, because most slots of the map are empty or hold idle connections.
    connections: KeyMap<Box<LoadedConnection<T>>>,
    /// Connections that are not in memory, but have recent grants.
    remembered: KeyMap<Remembered>,
    /// How many requests wait, over all connections.
    waiters: usize,
    /// How many deferred requests the connections know.
    deferred: usize,
    wakes: BTreeSet<(Timestamp, ConnectionKey)>,
    /// Connections with requests that wait for room or a new ring, and no proposal in flight.
    waiting: BTreeSet<ConnectionKey>,
    policies: Arc<Policies>,
    /// Connections with waiters whose sessions are silent.
    suspended: BTreeSet<ConnectionKey>,
    sequence: Sequence,
    ledger_clock: LedgerClock,
    slowest: SlowestDelivery,
    latest_start: LatestStart,
    /// When the shard last became the owner of connections, or a router was lost: waiters may
    /// return from another owner, or through another node.
    disturbed_at: Timestamp,
    /// Until then, waiters of a crashed shard may return.
    respawn_grace_until: Option<Timestamp>,
    /// Until then, waiters of connections gained with the last ring change may return.
    move_grace_until: Option<Timestamp>,
    moves: MoveSearch,
    sweeps: Sweeps,
    /// Changes of connections that are not in memory, until this node has applied their entries.
    unapplied: Vec<(ConnectionKey, LimiterChange)>,
    throttle_effects: Vec<ThrottleEffect<T>>,
    effects: Vec<Effect<T>>,
}

impl<T: ReplyChannel> Shard<T> {
    /// A shard without connections in memory.
    pub fn new(config: ShardConfig, view: &impl NodeView) -> Self {
        let ring = view.ring();
        Self {
            id: config.id,
            throttle_config: config.throttle_config,
            max_keys: config.max_keys,
            former_ring: Arc::clone(&ring),
            newest_epoch: ring.epoch(),
            ring,
            connections: KeyMap::new(),
            remembered: KeyMap::new(),
            waiters: 0,
            deferred: 0,
            wakes: BTreeSet::new(),
            waiting: BTreeSet::new(),
            policies: view.policies(),
            suspended: BTreeSet::new(),
            sequence: config.sequence,
            ledger_clock: config.ledger_clock,
            slowest: SlowestDelivery::default(),
            latest_start: LatestStart::default(),
            disturbed_at: config.respawned_at.unwrap_or(view.newest_stamp().1),
            respawn_grace_until: config.respawned_at.map(|at| at + QUIET_PERIOD),
            move_grace_until: None,
            moves: MoveSearch::default(),
            sweeps: Sweeps::default(),
            unapplied: Vec::new(),
            throttle_effects: Vec::new(),
            effects: Vec::new(),
        }
    }

    /// Queues an acquire, or refuses it.
    pub fn acquire(
        &mut self,
        local: Timestamp,
        key: &ConnectionKey,
        acquire: Acquire<T>,
        view: &impl NodeView,
    ) {
        let now = self.ledger_clock.now(local);
        if !self.owns(now, key, view) {
            self.effects.push(Effect::Refuse { reply: acquire.reply, refusal: Refusal::Moved });
            return;
        }
        if Fault::QueueDroppedOnFailover.is_planted() && !acquire.waited.is_zero() {
            return;
        }
        if !self.load(now, key, view) {
            let max_keys = self.max_keys;
            self.effects.push(Effect::TooManyKeys { reply: acquire.reply, max_keys });
            return;
        }
        let has_moved = self.move_grace_until.is_some_and(|at| at > local);
        let quiet_period = if has_moved { QUIET_PERIOD_AFTER_MOVE } else { QUIET_PERIOD };
        // Waiters also return after a grant that came too late. Then the owner has not changed, and
        // the other waiters need no grace.
        let is_disturbed = local < self.disturbed_at + MAX_RETURN_DELAY;
        let (config, mut differing) = (self.throttle_config, None);
        self.update(now, key, |throttle, sequence, throttle_effects| {
            // Calls that the platform has refused pause their connection, and wait again.
            let was_paused =
                || throttle.limiter().paused_until(now.ledger.saturating_sub(MAX_GRACE)).is_some();
            let has_returned = !acquire.waited.is_zero() && (is_disturbed || was_paused());
            if has_returned && !throttle.knows(&acquire) {
                let grace = FailoverGrace::starting(local, quiet_period, MAX_GRACE);
                throttle.begin_failover_grace(grace);
            }
            let known = throttle.limiter().limits().count();
            throttle.acquire(now, acquire, config, sequence, throttle_effects);
            if known > 0 && throttle.limiter().limits().count() > known {
                differing = Some(throttle.limiter().limits().collect());
            }
        });
        self.effects
            .extend(differing.map(|limits| Effect::LimitsDiffer { key: key.clone(), limits }));
    }

    /// The session with a router has ended. The clients of that node return through other nodes,
    /// and keep their order by the time that they have waited.
    pub fn router_lost(&mut self, local: Timestamp) {
        self.disturbed_at = self.disturbed_at.max(local);
    }

    /// Removes a request from the queue if its caller is gone. Nothing happens if another caller
    /// has taken over the request.
    pub fn cancel(&mut self, local: Timestamp, key: &ConnectionKey, request: RequestId) {
        let now = self.ledger_clock.now(local);
        self.update(now, key, |throttle, _, _| drop(throttle.cancel(request, T::is_closed)));
    }

    /// Explains what a waiting request waits for; `None` if it does not wait here.
    #[must_use]
    pub fn explain(
        &self,
        local: Timestamp,
        key: &ConnectionKey,
        request: RequestId,
    ) -> Option<Explained> {
        self.connections.get(key)?.throttle.explain_all(self.ledger_clock.now(local), request)
    }

    /// Handles the ledger's verdicts on proposals of this shard. Pass all results of one batch at
    /// once.
    pub fn on_verdicts(&mut self, local: Timestamp, results: Vec<ProposalResult>) {
        // All proposals of a batch take as long as the slowest.
        let charged =
            results.iter().filter(|results| matches!(results.verdict, Verdict::Charged { .. }));
        if let Some(proposed_at) = charged.map(|results| results.proposed_at).min() {
            self.slowest.observe(local, local.saturating_since(proposed_at));
        }
        for ProposalResult { key, verdict, proposed_at } in results {
            match &verdict {
                Verdict::Charged { stamp, .. }
                | Verdict::NotBefore { stamp, .. }
                | Verdict::Done { stamp }
                | Verdict::Adjusted { stamp, .. }
                | Verdict::Leased { stamp, .. } => {
                    self.ledger_clock.observe(*stamp, proposed_at, local);
                }
                Verdict::Moved { epoch } => self.newest_epoch = self.newest_epoch.max(*epoch),
            }
            let now = self.ledger_clock.now(local);
            let present = |reply: &T, silence| reply.is_present(local, silence);
            self.update(now, &key, |throttle, sequence, throttle_effects| {
                throttle.verdict(now, &verdict, sequence, throttle_effects, present)
            });
        }
    }

    /// Removes and returns all pending effects.
    pub fn take_effects(&mut self) -> std::vec::Drain<'_, Effect<T>> {
        self.effects.drain(..)
    }

    /// The id of the shard.
    #[must_use]
    pub const fn id(&self) -> ShardId {
        self.id
    }

    /// The number drawn last. A successor must continue after it.
    #[must_use]
    pub const fn last_number(&self) -> u64 {
        self.sequence.last()
    }

    /// How many connections are in memory.
    #[must_use]
    pub fn loaded(&self) -> usize {
        self.connections.len()
    }

    /// How many requests wait, over all connections.
    #[must_use]
    pub const fn waiters(&self) -> usize {
        self.waiters
    }

    /// Applies `action` to a connection and performs everything that follows from it. Does nothing
    /// if the connection is not in memory.
    fn update(
        &mut self,
        now: Now,
        key: &ConnectionKey,
        action: impl FnOnce(&mut Throttle<T>, &mut Sequence, &mut Vec<ThrottleEffect<T>>),
    ) {
        let Some(connection) = self.connections.get_mut(key) else { return };
        let others = self.waiters - connection.throttle.queue().len();
        let deferred_elsewhere = self.deferred - connection.throttle.deferred();
        if connection.epoch != self.ring.epoch() && connection.follow_ring(key, self.id, &self.ring)
        {
            self.moves.found += 1;
        }
        if connection.policies_at != self.policies.changed_at() {
            connection.apply_policies(&self.policies, now, key, &mut self.throttle_effects);
        }
        action(&mut connection.throttle, &mut self.sequence, &mut self.throttle_effects);
        if connection.is_leaving {
            self.waiters = others + connection.throttle.queue().len();
            self.deferred = deferred_elsewhere + connection.throttle.deferred();
            self.report_moved();
            self.hand_over(key);
            return;
        }
        // The ledger refuses proposals by an outdated ring. The new ring will arrive soon.
        let is_current = self.newest_epoch <= self.ring.epoch();
        let slowest = self.slowest.get(now.local);
        let present = |reply: &T, silence| reply.is_present(now.local, silence);
        let poll = || {
            connection.throttle.poll(
                now,
                slowest,
                &mut self.sequence,
                &mut self.throttle_effects,
                present,
            )
        };
        let action = is_current.then(poll).flatten();
        self.waiters = others + connection.throttle.queue().len();
        let deferred = deferred_elsewhere + connection.throttle.deferred();
        connection.throttle.forget_deferred(deferred.saturating_sub(MAX_DEFERRED));
        self.deferred = deferred_elsewhere + connection.throttle.deferred();
        let has_suspended = connection.throttle.queue().has_suspended();
        self.track_suspended(key, has_suspended);
        let epoch = self.ring.epoch();
        self.effects.extend(
            action.map(|action| Effect::Propose(Proposal { epoch, key: key.clone(), action })),
        );
        self.forward_effects(key);
        if is_current {
            self.schedule(now, key);
        } else {
            self.await_ring(key);
        }
    }

    /// Turns the throttle's effects for a connection into effects of the shard.
    fn forward_effects(&mut self, key: &ConnectionKey) {
        self.effects.extend(self.throttle_effects.drain(..).map(|effect| match effect {
            ThrottleEffect::Release { reply, request, grant } => {
                Effect::Grant { key: key.clone(), reply, request, grant }
            }
            ThrottleEffect::Refuse { reply, mut refusal } => {
                if let Refusal::Deferred { ticket, .. } = &mut refusal {
                    ticket.bind(key);
                }
                Effect::Refuse { reply, refusal }
            }
        }));
    }
}

#[cfg(test)]
mod tests;
