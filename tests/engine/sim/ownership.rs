//! The owners in the simulated world: the real shards, a view of their node's ledger, and the
//! effects they request.

use std::sync::Arc;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{Ledger, Policies, Verdict};
use turnstile_engine::accounting::limiter::Limiter;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::grant::{Grant, OwnerGeneration, RequestId, Sequence, ShardId};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::ring::Ring;
use turnstile_engine::model::scope::Scoping;
use turnstile_engine::scheduling::proposals::PendingProposal;
use turnstile_engine::scheduling::session::Replied;
use turnstile_engine::scheduling::shard::{Effect, NodeView, Shard, ShardConfig};
use turnstile_engine::scheduling::throttle::{LedgerClock, Refusal, ThrottleConfig};

use crate::sim::session::{Reply, ReplyTarget, ToRouter};
use crate::sim::world::{Event, World};

/// The consistency check visits every request of a shard, so only some calls are followed by one.
/// The number is prime, so that the checks do not fall into step with a cycle of calls.
const CALLS_PER_CONSISTENCY_CHECK: u64 = 31;

/// The state of a node that its shards can read.
#[derive(Debug)]
pub struct LocalView<'a> {
    ring: &'a Arc<Ring>,
    ledger: &'a Ledger,
    applied_at: Timestamp,
    loaded: usize,
}

impl NodeView for LocalView<'_> {
    fn ring(&self) -> Arc<Ring> {
        Arc::clone(self.ring)
    }

    fn newest_stamp(&self) -> (LedgerTime, Timestamp) {
        (self.ledger.now(), self.applied_at)
    }

    fn limiter(&self, key: &ConnectionKey) -> (Result<Limiter, usize>, LedgerTime) {
        (self.ledger.limiter(key).ok_or_else(|| self.ledger.weight()), self.ledger.now())
    }

    fn policies(&self) -> Arc<Policies> {
        Arc::new(self.ledger.policies().clone())
    }

    fn loaded(&self) -> usize {
        self.loaded
    }
}

impl World {
    /// Calls a shard. [`World::perform_effects`] then carries out the effects.
    pub fn with_shard(
        &mut self,
        n: usize,
        shard: usize,
        call: impl FnOnce(&mut Shard<Reply>, Timestamp, &LocalView<'_>),
    ) {
        let local = self.local(n);
        let node = &mut self.nodes[n];
        let loaded = node.shards.iter().map(Shard::loaded).sum();
        let view = LocalView {
            ring: &node.ring,
            ledger: &node.ledger,
            applied_at: node.applied_at,
            loaded,
        };
        call(&mut node.shards[shard], local, &view);
        node.shard_calls += 1;
        if node.shard_calls.is_multiple_of(CALLS_PER_CONSISTENCY_CHECK) {
            node.shards[shard].assert_consistent();
        }
    }

    pub fn wake(&mut self, n: usize) {
        let spins = self.recorder.count_wake(self.now);
        assert!(!spins, "an owner on node {n} spins");
        self.nodes[n].next_wake = None;
        for shard in 0..self.nodes[n].shards.len() {
            self.with_shard(n, shard, |shard, local, _| shard.wake(local));
        }
        self.perform_effects(n);
    }

    /// Starts the shards once the node has applied a ring that contains it, or follows one as an
    /// observer. If the ring no longer contains the node, asks the ledger whether it is still a
    /// member.
    pub fn run_ownership(&mut self, n: usize) {
        let node = &mut self.nodes[n];
        let is_in_ring = node.ring.has(node.id);
        let joined =
            node.proposer.batches.joined().is_some_and(|joined| node.ring.epoch() >= joined);
        let observes = node.is_observer() && !is_in_ring && !node.ring.members().is_empty();
        if node.shards.is_empty() && (joined && is_in_ring || observes) {
            let shards = (0..usize::from(self.scenario.shards))
                .map(|shard| self.new_shard(n, shard, 0, false))
                .collect();
            let ring = Arc::clone(&self.nodes[n].ring);
            self.nodes[n].shards = shards;
            self.ring_changed(n, &ring);
        } else if node.is_removed_from_ring() {
            if !node.proposer.batches.is_in_flight() {
                node.proposer.begin_batch(self.now);
            }
            self.submit_pending(n);
        }
        self.redirect_proposals(n);
    }

    /// Refuses the pending proposals of a node that is no longer a member, so that their waiters
    /// move to the new owners.
    fn redirect_proposals(&mut self, n: usize) {
        let node = &mut self.nodes[n];
        // By a ring that still contains this node the waiters would return here at once.
        let is_member = node.proposer.batches.joined().is_some();
        if !is_member && !node.ring.has(node.id) && !node.proposer.queue.is_empty() {
            let batch = node.proposer.queue.take_batch();
            let epoch = node.ring.epoch();
            let moved = vec![Verdict::Moved { epoch }; batch.len()];
            self.deliver_verdicts(n, batch, moved);
            self.perform_effects(n);
        }
    }

    /// A new shard. Its numbers begin after `last`.
    pub fn new_shard(&self, n: usize, shard: usize, last: u64, is_respawn: bool) -> Shard<Reply> {
        let node = &self.nodes[n];
        let start = ShardConfig {
            id: ShardId { node: node.id, index: u16::try_from(shard).unwrap() },
            throttle_config: ThrottleConfig { max_waiters: 1_000, strict_limits: false },
            max_keys: 1_000,
            // A restarted shard continues the numbers of the same owner generation.
            sequence: Sequence::after(
                OwnerGeneration::new(node.first_owner_generation + u64::try_from(shard).unwrap()),
                last,
            ),
            ledger_clock: LedgerClock::starting(node.ledger.now(), node.applied_at),
            respawned_at: is_respawn.then(|| self.local(n)),
        };
        Shard::new(
            start,
            &LocalView {
                ring: &node.ring,
                ledger: &node.ledger,
                applied_at: node.applied_at,
                loaded: 0,
            },
        )
    }

    /// Sends the requests again that waited at a crashed shard.
    pub fn recover_lost_replies(&mut self, n: usize) {
        let lost = std::mem::take(&mut *self.lost_replies.borrow_mut());
        for to in lost {
            match to {
                ReplyTarget::Local(call) => self.mark_unrouted(n, call),
                ReplyTarget::Remote { session, number, .. } => {
                    self.refuse_remotely(n, session, number, Refusal::Moved);
                }
            }
        }
    }

    /// The node has applied or followed another ring.
    pub fn ring_changed(&mut self, n: usize, former: &Ring) {
        self.recorder.count_disruption();
        self.tell(None, || {
            let ring = &self.nodes[n].ring;
            let members: Vec<_> = ring.members().keys().map(|&id| self.index_of(id)).collect();
            format!("node {n} knows ring {} of the nodes {members:?}", ring.epoch().0.0)
        });
        self.nodes[n].allocator.ring_changed();
        for shard in 0..self.nodes[n].shards.len() {
            self.with_shard(n, shard, |shard, local, view| shard.ring_changed(local, view));
        }
        self.perform_effects(n);
        self.close_departed_sessions(n, former);
        self.unpark(n);
        self.route_unrouted(n);
    }

    /// The shard of this node that owns the connection, by the node's ring.
    pub fn shard_of(&self, n: usize, key: &ConnectionKey) -> Option<usize> {
        let node = &self.nodes[n];
        let owner = node
            .ring
            .owner(key)
            .filter(|owner| owner.node == node.id && !node.shards.is_empty())?;
        Some(usize::from(owner.index))
    }

    /// Carries out the effects of all shards until there are no more, and schedules the next wake.
    pub fn perform_effects(&mut self, n: usize) {
        loop {
            let mut effects = Vec::new();
            for (index, shard) in self.nodes[n].shards.iter_mut().enumerate() {
                effects.extend(shard.take_effects().map(|effect| (index, effect)));
            }
            if effects.is_empty() {
                break;
            }
            for (shard, effect) in effects {
                self.perform(n, shard, effect);
            }
        }
        self.submit_if_room(n);
        let next = self.nodes[n].shards.iter().filter_map(Shard::next_wake).min();
        let Some(at) = next.map(|local| self.nodes[n].clock.moment_of(local).max(self.now)) else {
            return;
        };
        if self.nodes[n].next_wake.is_none_or(|armed| at < armed) {
            self.nodes[n].next_wake = Some(at);
            self.schedule(at - self.now, Event::Wake(n, self.nodes[n].run));
        }
    }

    fn submit_if_room(&mut self, n: usize) {
        let proposer = &self.nodes[n].proposer;
        let may_begin = proposer.requests.is_empty() || proposer.may_begin();
        if may_begin && !proposer.queue.is_empty() {
            self.submit_pending(n);
        }
    }

    fn perform(&mut self, n: usize, shard: usize, effect: Effect<Reply>) {
        let proposed_at = self.local(n);
        match effect {
            Effect::Propose(proposal) => {
                let inbox = (shard, self.nodes[n].shard_crashes[shard]);
                let pending = PendingProposal { proposal, proposed_at, inbox };
                self.nodes[n].proposer.queue.push(pending);
            }
            Effect::Grant { key, reply, request, grant, scoping } => {
                let owner_run = (self.epoch(n), self.nodes[n].shard_crashes[shard]);
                let connection =
                    self.scenario.connections.iter().position(|connection| connection.key == key);
                self.tell(connection, || {
                    let units = grant.cost.units;
                    let number = grant.grant_number.get();
                    format!("node {n} grants {units} units as number {number}")
                });
                self.recorder.record_grant(
                    &key,
                    request,
                    (&grant, scoping.as_ref()),
                    self.nodes[n].proposer.batches.member(),
                    owner_run,
                );
                self.grant(n, shard, &key, reply, request, (grant, scoping.as_ref()));
            }
            Effect::Refuse { reply, refusal } => self.refuse(n, reply, refusal),
            Effect::EndHold { key, id } => self.end_unused_hold(key, id),
            Effect::TooManyKeys { .. } => panic!("no run has that many keys"),
            Effect::LimitsDiffer { .. } | Effect::Moved { .. } => {}
        }
    }

    fn grant(
        &mut self,
        n: usize,
        shard: usize,
        key: &ConnectionKey,
        reply: Reply,
        request: RequestId,
        (grant, scoping): (Grant, Option<&Scoping>),
    ) {
        let is_taken = match reply.answer() {
            Some(ReplyTarget::Local(call)) => {
                self.grant_locally(n, call, shard, grant);
                true
            }
            Some(ReplyTarget::Remote { session, number, .. }) => {
                self.grant_remotely(n, session, number, shard, grant)
            }
            None => false,
        };
        if !is_taken {
            self.with_shard(n, shard, |shard, local, view| {
                shard.give_back(local, key, request, &grant, scoping, view)
            });
        }
    }

    /// Sends a grant to the router. Returns `false` if the request is no longer open.
    fn grant_remotely(
        &mut self,
        n: usize,
        id: u64,
        number: u64,
        shard: usize,
        grant: Grant,
    ) -> bool {
        let local = self.local(n);
        let Some(session) = self.sessions.get_mut(&id) else { return false };
        let end = &mut session.at_owner;
        let Some(Replied::Acquire(open)) = end.on_reply(number) else { return false };
        let stated_bound = open.acquire.terms.stated_delivery_bound();
        end.grant(number, open, (shard, grant));
        let silent_for = Duration::from_nanos(self.now - session.heard_at);
        self.recorder.check_presence(silent_for, stated_bound, &grant);
        let echoed = Timestamp::from_nanos(end.router_shows(local));
        let age = local.saturating_since(grant.proposed_at);
        self.send_to_router(id, ToRouter::Granted { number, grant, echoed, age });
        true
    }

    fn refuse(&mut self, n: usize, reply: Reply, refusal: Refusal) {
        match reply.answer() {
            Some(ReplyTarget::Local(call)) => self.on_refused(n, call, refusal),
            Some(ReplyTarget::Remote { session, number, .. }) => {
                self.refuse_remotely(n, session, number, refusal);
            }
            None => {}
        }
    }

    fn refuse_remotely(&mut self, n: usize, id: u64, number: u64, refusal: Refusal) {
        let session = self.sessions.get_mut(&id);
        if session.is_some_and(|session| session.at_owner.on_reply(number).is_some()) {
            let message = match refusal {
                Refusal::Moved => ToRouter::Moved(number, self.epoch(n)),
                refusal => ToRouter::Refused(number, refusal),
            };
            self.send_to_router(id, message);
        }
    }
}
