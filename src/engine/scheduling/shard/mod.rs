//! One shard: the state of an owner actor, which owns a part of the ring's connections and handles
//! one event at a time.
//!
//! ```text
//! acquires, verdicts, ring changes, time ──► Shard ──► proposals, grants, refusals
//! ```
//!
//! Each connection has a [`Throttle`], which makes all scheduling decisions. The shard routes
//! events to the throttles, loads them, wakes them and hands them over. The shard reads no clock,
//! because each event comes with its time.
//!
//! # The path of a request
//!
//! 1. [`Shard::acquire`] checks by the ring that this shard owns the connection. Otherwise the
//!    request is refused as moved, and its router finds the new owner.
//! 2. If the connection or one of the request's scopes is not in memory, the shard **loads** it:
//!    the limiter is copied from the node's replica of the ledger.
//! 3. The throttle queues the request. Every event at a connection goes through `Shard::update`,
//!    which then polls the throttle. If the limits have capacity, the result is
//!    [`Effect::Propose`]. Otherwise the shard sets a timer, and [`Shard::wake`] polls the throttle
//!    again.
//! 4. [`Shard::on_verdicts`] passes the ledger's verdict to the throttle, and each charged slot
//!    that a waiter takes becomes an [`Effect::Grant`].
//! 5. The caller reports its call ([`Shard::started`]), returns the slot ([`Shard::give_back`]), or
//!    waits again because the grant came too late ([`Shard::requeue`]).
//! 6. An idle connection leaves memory. Only its recent grants stay, for retries.
//!
//! # Promises
//!
//! - Connections are independent, so a full connection delays no other connection.
//! - A slot is granted only after the ledger has charged the slot for this shard.
//! - When a connection moves to another owner, its waiters are sent there, but not while a proposal
//!   may be charging slots for them.
//!
//! # Files
//!
//! | file | content |
//! |---|---|
//! | `connections`, `wakes`, `retained` | the connections, timers and retained grants |
//! | `loading`, `changes` | the copy from the ledger, and the changes that the copy lacks |
//! | `ownership`, `graces` | the ring, and the wait for returning waiters after a failover |
//! | `moves`, `departures`, `sweeps` | large amounts of work, which is done in steps |
//! | `callers` | the requests that hold concurrency slots |
//! | `effect`, `outbox` | the shard's inputs and outputs |
//! | `inspection`, `report`, `queue_report`, `client_shares` | the state as operators see it |

mod callers;
mod changes;
mod client_shares;
mod connections;
mod departures;
mod effect;
mod graces;
mod inspection;
mod loading;
mod moves;
mod outbox;
mod ownership;
mod queue_report;
mod report;
mod retained;
mod sweeps;
mod wakes;

use self::callers::Callers;
pub use self::callers::{CallerReport, HolderReport};
use self::changes::LimiterChange;
pub use self::client_shares::ClientShares;
use self::connections::{Connections, LoadedConnection};
use self::departures::Departures;
use self::effect::WorkersAt;
pub use self::effect::{Effect, MemoryBounds, NodeView, ProposalResult, ReplyChannel, StartedCall};
use self::graces::Graces;
use self::loading::Loader;
use self::moves::MoveSearch;
use self::outbox::Outbox;
use self::ownership::Ownership;
pub use self::queue_report::{QueuePage, QueueReport, WaiterReport};
pub use self::report::{
    ConnectionReport, FollowedBudget, Fullness, PauseStatus, ScopeReport, ScopesReport, Utilization,
};
use self::sweeps::Sweeps;
use crate::accounting::ledger::{AdjustmentOutcome, Proposal, Verdict};
use crate::accounting::limiter::Reservation;
use crate::base::fault::Fault;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::grant::{CallReport, Grant, RequestId, Sequence, ShardId};
use crate::model::key::ConnectionKey;
use crate::model::reading::{ReadingOutcome, Report};
use crate::model::scope::Scoping;
use crate::scheduling::throttle::{
    Acquire, Effect as ThrottleEffect, LedgerClock, Now, Refusal, SlowestDelivery, Throttle,
    ThrottleConfig,
};

/// The most connections that one step updates. Further connections follow after the pending events.
const MAX_CONNECTIONS_PER_STEP: usize = 500;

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
    /// The shard's start time, if the shard replaces a crashed shard whose waiters may return.
    pub respawned_at: Option<Timestamp>,
}

/// All connections owned by one shard.
#[derive(Debug)]
pub struct Shard<T> {
    throttle_config: ThrottleConfig,
    connections: Connections<T>,
    ownership: Ownership,
    loader: Loader,
    graces: Graces,
    moves: MoveSearch,
    sweeps: Sweeps,
    departures: Departures<T>,
    sequence: Sequence,
    ledger_clock: LedgerClock,
    slowest: SlowestDelivery,
    callers: Callers,
    outbox: Outbox<T>,
}

impl<T: ReplyChannel> Shard<T> {
    /// A shard without connections in memory.
    pub fn new(config: ShardConfig, view: &impl NodeView) -> Self {
        let (_, applied_at) = view.newest_stamp();
        Self {
            throttle_config: config.throttle_config,
            connections: Connections::new(),
            ownership: Ownership::new(config.id, view.ring()),
            loader: Loader::new(config.max_keys, view.policies()),
            graces: Graces::new(config.respawned_at, applied_at),
            moves: MoveSearch::default(),
            sweeps: Sweeps::default(),
            departures: Departures::new(),
            sequence: config.sequence,
            ledger_clock: config.ledger_clock,
            slowest: SlowestDelivery::default(),
            callers: Callers::new(config.id.node),
            outbox: Outbox::new(),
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
        let is_loaded = self.is_loaded_and_stays(key);
        if !is_loaded && !self.owns(now, key, view) {
            self.outbox.push(Effect::Refuse { reply: acquire.reply, refusal: Refusal::Moved });
            return;
        }
        if Fault::QueueDroppedOnFailover.is_planted() && !acquire.waited.is_zero() {
            return;
        }
        if !(is_loaded || self.load(now, key, view))
            || !self.load_scopes(now, key, acquire.terms.scoping.as_ref(), view)
        {
            // A connection that was loaded for the refused request needs a timer, to leave memory
            // again.
            self.poll(now, key);
            let max_keys = self.loader.reached_bound(view);
            self.outbox.push(Effect::TooManyKeys { reply: acquire.reply, max_keys });
            return;
        }
        let mut config = self.throttle_config;
        config.max_waiters = config.max_waiters.min(view.memory_bounds().max_waiters);
        let graces = self.graces;
        let mut differing = None;
        self.update(now, key, |throttle, sequence, throttle_effects| {
            if !acquire.waited.is_zero()
                && let Some(grace) = graces.on_return(now, throttle.limiter())
                && !throttle.knows(&acquire)
            {
                throttle.begin_failover_grace(grace);
            }
            let known = throttle.limiter().limits().count();
            throttle.note_lateness(now, acquire.reply.lateness(), |reply| reply.lateness());
            throttle.acquire(now, acquire, config, sequence, throttle_effects);
            if known > 0 && throttle.limiter().limits().count() > known {
                differing = Some(throttle.limiter().limits().collect());
            }
        });
        if let Some(limits) = differing {
            self.outbox.push(Effect::LimitsDiffer { key: key.clone(), limits });
        }
    }

    /// Removes a request from the queue if its caller is gone. Nothing happens if another caller
    /// has taken over the request.
    pub fn cancel(&mut self, local: Timestamp, key: &ConnectionKey, request: RequestId) {
        let now = self.ledger_clock.now(local);
        self.update(now, key, |throttle, _, _| drop(throttle.cancel(request, T::is_closed)));
    }

    /// Handles the ledger's verdicts on proposals of this shard. Pass all results of one batch in
    /// one call.
    pub fn on_verdicts(&mut self, local: Timestamp, results: Vec<ProposalResult>) {
        // All proposals of a batch take as long as the slowest.
        let charged = results.iter().filter(|result| result.verdict.has_charged());
        if let Some(proposed_at) = charged.map(|result| result.proposed_at).min() {
            self.slowest.observe(local, local.saturating_since(proposed_at));
        }
        for ProposalResult { key, verdict, proposed_at } in results {
            match &verdict {
                Verdict::Charged { stamp, .. }
                | Verdict::NotBefore { stamp, .. }
                | Verdict::AwaitsSave(stamp)
                | Verdict::Done { stamp }
                | Verdict::Adjusted { stamp, .. }
                | Verdict::Leased { stamp, .. } => {
                    self.ledger_clock.observe(*stamp, proposed_at, local);
                }
                Verdict::Scoped(scoped) => {
                    self.ledger_clock.observe(scoped.stamp, proposed_at, local)
                }
                Verdict::Moved { epoch } => self.ownership.ledger_is_at(*epoch),
            }
            let now = self.ledger_clock.now(local);
            let slowest = self.slowest.get(local);
            self.update(now, &key, |throttle, sequence, throttle_effects| {
                throttle.verdict(
                    now,
                    slowest,
                    &verdict,
                    sequence,
                    throttle_effects,
                    &WorkersAt(local),
                )
            });
        }
    }

    /// Takes back a slot that came too late to start a call, and queues its request again.
    pub fn requeue(
        &mut self,
        local: Timestamp,
        key: &ConnectionKey,
        grant: &Grant,
        acquire: Acquire<T>,
        view: &impl NodeView,
    ) {
        let now = self.ledger_clock.now(local);
        // A prefetched slot was charged before its request arrived.
        let since = grant.proposed_at.max(grant.arrived_at);
        self.slowest.observe(local, local.saturating_since(since));
        let scoping = acquire.terms.scoping.as_ref();
        let is_own = grant.owner_generation == self.sequence.owner_generation()
            && self.load_if_owned(now, key, view)
            && self.load_scopes(now, key, scoping, view);
        self.end_hold_unless(is_own, key, grant, scoping);
        if is_own {
            self.update(now, key, |throttle, sequence, throttle_effects| {
                throttle.requeue(now, grant, acquire, sequence, throttle_effects)
            });
        } else {
            // Another shard granted the slot. The request is queued by the time it has waited.
            self.update(now, key, |throttle, _, _| {
                throttle.give_back(now, acquire.request, grant, acquire.terms.scoping.as_ref())
            });
            self.acquire(local, key, acquire, view);
        }
    }

    /// Takes back the slot of a call that was not started.
    pub fn give_back(
        &mut self,
        local: Timestamp,
        key: &ConnectionKey,
        request: RequestId,
        grant: &Grant,
        scoping: Option<&Scoping>,
        view: &impl NodeView,
    ) {
        let now = self.ledger_clock.now(local);
        // The connection may have left memory since the grant.
        let is_loaded =
            self.load_if_owned(now, key, view) && self.load_scopes(now, key, scoping, view);
        let is_own = is_loaded && grant.owner_generation == self.sequence.owner_generation();
        self.end_hold_unless(is_own, key, grant, scoping);
        self.update(now, key, |throttle, _, _| throttle.give_back(now, request, grant, scoping));
    }

    /// Ends the hold of an unused slot, unless this shard has granted the slot (`is_own`). The
    /// throttle then ends the hold by returning the slot.
    fn end_hold_unless(
        &mut self,
        is_own: bool,
        key: &ConnectionKey,
        grant: &Grant,
        scoping: Option<&Scoping>,
    ) {
        self.callers.given_back(grant);
        if !is_own {
            for (key, id) in grant.holds(key, scoping) {
                self.outbox.end_hold(key, id);
            }
        }
    }

    /// Records that calls have started. This is faster if the calls of one connection are adjacent.
    pub fn started(&mut self, local: Timestamp, calls: &[StartedCall]) {
        let now = self.ledger_clock.now(local);
        for calls in calls.chunk_by(|one, next| one.key == next.key) {
            let Some(key) = calls.first().map(|call| &call.key) else { continue };
            let may_propose = self.connections.change(now, key, |connection| {
                let throttle = connection.throttle_mut();
                let mut has_changed = false;
                for &StartedCall { charge, grant_number, age, duration, .. } in calls {
                    let report = CallReport { age, duration };
                    has_changed |= throttle.reported(now, charge, grant_number, report);
                }
                // With a proposal in flight, the connection is updated when its verdict arrives.
                has_changed && !throttle.has_proposal_in_flight() && throttle.awaits_reports()
            });
            if may_propose == Some(true) {
                self.poll(now, key);
            }
        }
    }

    /// Applies the budgets that a platform has reported in its response to a granted call.
    pub fn observe(
        &mut self,
        local: Timestamp,
        key: &ConnectionKey,
        report: &Report,
    ) -> ReadingOutcome {
        let now = self.ledger_clock.now(local);
        let mut outcome = ReadingOutcome::UnknownPermit;
        if report.permit.owner_generation == self.sequence.owner_generation() {
            self.update(now, key, |throttle, _, _| outcome = throttle.observe(now, report));
        }
        outcome
    }

    /// Applies an adjustment that the ledger has made at a stamp.
    pub fn adjusted(
        &mut self,
        local: Timestamp,
        key: ConnectionKey,
        stamp: LedgerTime,
        adjusted: AdjustmentOutcome,
        view: &impl NodeView,
    ) {
        self.adjusted_together(local, &[(key, stamp, adjusted)], view);
    }

    /// Applies adjustments of one connection and its scopes, and only then polls the throttle. So
    /// no request gets a permit's concurrency slot in one account while the permit still holds its
    /// slot in another account.
    pub fn adjusted_together(
        &mut self,
        local: Timestamp,
        all: &[(ConnectionKey, LedgerTime, AdjustmentOutcome)],
        view: &impl NodeView,
    ) {
        for (key, stamp, adjusted) in all {
            self.callers.adjusted(*stamp, adjusted);
            if let Some(grants) = self.connections.recent_grants(&key.without_scope()) {
                grants.adjusted(*stamp, adjusted);
            }
        }
        let changes = all
            .iter()
            .map(|(key, stamp, adjustment)| (key, LimiterChange::Adjusted(*stamp, *adjustment)));
        self.apply_changes(local, changes, view);
    }

    /// Reserves capacity for clients' leases, as the ledger has done at `stamp`.
    pub fn reserved(
        &mut self,
        local: Timestamp,
        key: ConnectionKey,
        stamp: LedgerTime,
        reservation: Option<Reservation>,
        view: &impl NodeView,
    ) {
        let change = LimiterChange::Reserved(stamp, reservation);
        self.apply_changes(local, [(&key, change)].into_iter(), view);
    }

    /// Switches to the newest policies. A sweep applies the policies to the connections with
    /// waiting requests. Other connections get the policies when they are used next.
    pub fn policies_changed(&mut self, local: Timestamp, view: &impl NodeView) {
        let previous = self.loader.replace_policies(view.policies());
        let policies = self.loader.policies();
        for pattern in policies.changed_since(&previous) {
            self.sweeps.policy_changed(&pattern.without_scope());
        }
        if policies.calendar() != previous.calendar()
            || policies.reopened_at() != previous.reopened_at()
        {
            self.sweeps.all_changed(self.connections.waiting());
        }
        let now = self.ledger_clock.now(local);
        let loaded = |key: &&ConnectionKey| self.connections.get(&key.without_scope()).is_some();
        let repaused: Vec<_> = policies.repaused_since(&previous).filter(loaded).cloned().collect();
        for key in repaused {
            let (limiter, stamp) = view.limiter(&key);
            let until = limiter.ok().and_then(|limiter| limiter.paused_until(stamp));
            self.update(now, &key.without_scope(), |throttle, _, _| match key.scope_name() {
                Some(scope) => throttle.copy_scope_pause(&scope, stamp, until),
                None => throttle.copy_pause(stamp, until),
            });
        }
        self.sweep_policies(now);
    }

    /// Switches to the newest ring that the node has applied, and begins to search for connections
    /// that have moved.
    pub fn ring_changed(&mut self, local: Timestamp, view: &impl NodeView) {
        if !self.ownership.switch_to(view.ring()) {
            return;
        }
        // The age of grants must not be underestimated, so the clock learns the newest stamp.
        let (stamp, applied_at) = view.newest_stamp();
        self.ledger_clock.learn(stamp, applied_at);
        self.graces.ring_changed(local);
        self.moves.begin();
        self.search_moves(self.ledger_clock.now(local));
    }

    /// Records that the session with a router has ended. The clients of that node return through
    /// other nodes, and keep their order by the time that they have waited.
    pub fn router_lost(&mut self, local: Timestamp) {
        self.graces.router_lost(local);
    }

    /// Queues suspended requests again if their sessions have responded.
    pub fn requeue_suspended(&mut self, local: Timestamp) {
        self.sweeps.session_returned();
        self.sweep_suspended(self.ledger_clock.now(local));
    }

    /// When to call [`Shard::wake`], if no other event comes first.
    #[must_use]
    pub fn next_wake(&self) -> Option<Timestamp> {
        // The remaining work of a ring change or a sweep is due immediately.
        let is_busy =
            self.moves.is_running() || self.sweeps.are_running() || self.departures.are_running();
        let search = is_busy.then_some(self.graces.disturbed_at());
        search.into_iter().chain(self.connections.wakes().next()).min()
    }

    /// Updates the connections that are due. If too many are due for one step, [`Shard::next_wake`]
    /// is not later than `local` afterwards.
    pub fn wake(&mut self, local: Timestamp) {
        let now = self.ledger_clock.now(local);
        self.search_moves(now);
        self.sweep_policies(now);
        self.sweep_suspended(now);
        self.departures.step(&mut self.outbox, &mut self.callers);
        // A large connection is due again after each of its steps, and must take only one step
        // here.
        let due =
            std::iter::from_fn(|| self.connections.pop_due(local)).take(MAX_CONNECTIONS_PER_STEP);
        for key in due.collect::<Vec<_>>() {
            if !self.poll(now, &key) {
                self.connections.forget_grants(now, &key, &self.ownership);
            }
        }
    }

    /// Removes and returns all pending effects.
    pub fn take_effects(&mut self) -> std::vec::Drain<'_, Effect<T>> {
        self.outbox.drain()
    }

    #[inline]
    fn is_loaded_and_stays(&self, key: &ConnectionKey) -> bool {
        self.connections.get(key).is_some_and(|connection| {
            connection.is_checked_against(&self.ownership) && !connection.is_leaving()
        })
    }

    /// Whether this shard owns the connection by the newest ring that its node has applied. The
    /// caller may have seen that ring before this shard.
    fn owns(&mut self, now: Now, key: &ConnectionKey, view: &impl NodeView) -> bool {
        if self.is_loaded_and_stays(key) {
            return true;
        }
        self.ring_changed(now.local, view);
        self.ownership.owns(key)
    }

    /// Loads a connection from the ledger unless it is in memory. Returns false if there are too
    /// many connections.
    fn load(&mut self, now: Now, key: &ConnectionKey, view: &impl NodeView) -> bool {
        if self.connections.loaded().contains_key(key) {
            return true;
        }
        let grace = self.graces.on_load(now.local, || !self.ownership.owned_before(key));
        let loaded = self.loader.load(key, self.ownership.epoch(), grace, view);
        loaded.map(|connection| self.connections.insert(key, connection)).is_some()
    }

    /// Loads the scopes of a request to a connection in memory. Returns false if there are too many
    /// connections and scopes.
    #[inline]
    fn load_scopes(
        &mut self,
        now: Now,
        key: &ConnectionKey,
        scoping: Option<&Scoping>,
        view: &impl NodeView,
    ) -> bool {
        scoping.is_none_or(|scoping| {
            let load = |connection: &mut LoadedConnection<T>| {
                self.loader.load_scopes(now, key, scoping, connection.throttle_mut(), view)
            };
            self.connections.change(now, key, load) == Some(true)
        })
    }

    /// Loads a connection unless it is in memory or has another owner. Returns whether it is in
    /// memory.
    fn load_if_owned(&mut self, now: Now, key: &ConnectionKey, view: &impl NodeView) -> bool {
        self.connections.loaded().contains_key(key)
            || (self.owns(now, key, view) && self.load(now, key, view))
    }

    /// Applies changes to one connection and its scopes. Each change counts once, whether or not
    /// this node has applied the change's log entry yet.
    fn apply_changes<'a>(
        &mut self,
        local: Timestamp,
        changes: impl Iterator<Item = (&'a ConnectionKey, LimiterChange)>,
        view: &impl NodeView,
    ) {
        let (applied, _) = view.newest_stamp();
        self.loader.forget_applied(applied);
        let mut missing = Vec::new();
        for (key, change) in changes {
            let loaded = self.connections.get(&key.without_scope());
            let copied_at = loaded.and_then(|loaded| match key.scope_name() {
                Some(scope) => loaded.throttle().scope_copied_at(&scope),
                None => Some(loaded.copied_at()),
            });
            match copied_at {
                Some(copied_at) if change.is_after(copied_at) => missing.push((key, change)),
                // The limiter was copied from a ledger that includes the change.
                Some(_) => {}
                None => self.loader.keep(key.clone(), change, applied),
            }
        }
        let Some(connection) = missing.first().map(|(key, _)| key.without_scope()) else { return };
        self.update(self.ledger_clock.now(local), &connection, |throttle, _, _| {
            for (key, change) in &missing {
                change.apply_to(throttle, key.scope_name().as_ref());
            }
        });
    }

    /// Hands over the next connections that have moved, and repeats the proposals that the ledger
    /// has refused because of the previous ring.
    fn search_moves(&mut self, now: Now) {
        let waiting = self.connections.waiting();
        let wakes = self.connections.wakes();
        let Some(keys) = self.moves.step(waiting, wakes) else { return };
        for key in keys {
            match self.connections.get(&key) {
                Some(found) if found.is_checked_against(&self.ownership) => {}
                Some(_) => _ = self.poll(now, &key),
                None if self.ownership.owns(&key) => {}
                None => self.connections.forget_grants(now, &key, &self.ownership),
            }
        }
        self.report_moved();
    }

    /// Reports how many connections have moved, unless the search is still running. A connection
    /// with a proposal in flight is found when its verdict arrives.
    fn report_moved(&mut self) {
        if let Some(connections) = self.moves.take_found() {
            self.outbox.push(Effect::Moved { epoch: self.ownership.epoch(), connections });
        }
    }

    /// Applies changed policies to the next connections with waiting requests.
    fn sweep_policies(&mut self, now: Now) {
        let mut left = MAX_CONNECTIONS_PER_STEP;
        while let Some(keys) = self.sweeps.step_policies(self.connections.waiting(), &mut left) {
            for key in keys {
                self.poll(now, &key);
            }
        }
    }

    /// Queues the suspended requests of the next connections again, if their sessions respond.
    fn sweep_suspended(&mut self, now: Now) {
        let Some(keys) = self.sweeps.step_suspended(self.connections.suspended()) else { return };
        let slowest = self.slowest.get(now.local);
        for key in keys {
            self.update(now, &key, |throttle, sequence, _| {
                throttle.recall(now, slowest, sequence, &WorkersAt(now.local))
            });
        }
    }

    /// Updates a connection without an event of its own. Returns whether it was in memory.
    fn poll(&mut self, now: Now, key: &ConnectionKey) -> bool {
        self.update(now, key, |_, _, _| ())
    }

    /// Applies `action` to a connection's throttle, and then polls the throttle, sets its timer and
    /// forwards its effects. A connection that has moved is handed over instead of polled.
    ///
    /// Returns false and does nothing if the connection is not in memory.
    fn update(
        &mut self,
        now: Now,
        key: &ConnectionKey,
        action: impl FnOnce(&mut Throttle<T>, &mut Sequence, &mut Vec<ThrottleEffect<T>>),
    ) -> bool {
        // The ledger refuses proposals by an outdated ring. The new ring will arrive soon.
        let epoch = self.ownership.epoch();
        let is_current = self.ownership.is_current();
        let is_leaving = self.connections.change(now, key, |connection| {
            if connection.check_ownership(key, &self.ownership) {
                self.moves.found_one();
            }
            let effects = self.outbox.of_throttle();
            connection.apply_policies(now, key, self.loader.policies(), effects);
            action(connection.throttle_mut(), &mut self.sequence, effects);
            if connection.is_leaving() {
                return true;
            }
            let throttle = connection.throttle_mut();
            let slowest = self.slowest.get(now.local);
            if is_current
                && let Some(action) =
                    throttle.poll(now, slowest, &mut self.sequence, effects, &WorkersAt(now.local))
            {
                self.outbox.push(Effect::Propose(Proposal { epoch, key: key.clone(), action }));
            }
            false
        });
        match is_leaving {
            None => return false,
            Some(true) => {
                self.report_moved();
                self.connections
                    .change(now, key, |loaded| self.outbox.pass_on(key, loaded.throttle()));
                if let Some(rest) = self.connections.hand_over(key, self.outbox.of_throttle()) {
                    self.departures.add(key, rest);
                }
            }
            Some(false) if is_current => self.connections.schedule(now, key),
            Some(false) => self.connections.await_ring(key),
        }
        self.outbox.forward(key, &mut self.callers);
        true
    }
}

#[cfg(test)]
mod tests;
