//! The routers in the simulated world. Each keeps the pending calls of its node until they have an
//! answer.

use std::rc::Rc;
use std::time::Duration;

use rand::RngExt as _;
use turnstile_engine::cluster::membership::Role;
use turnstile_engine::model::grant::{CallReport, Epoch, Grant};
use turnstile_engine::model::scope::Scoping;
use turnstile_engine::scheduling::attempts::Attempts;
use turnstile_engine::scheduling::session::{PatienceLeft, RoutedAcquire, ToOwner};
use turnstile_engine::scheduling::shard::StartedCall;
use turnstile_engine::scheduling::throttle::{Acquire, Refusal};

use crate::sim::call::{Call, CallLocation, CallOutcome};
use crate::sim::clock::{MILLISECOND, Moment};
use crate::sim::scopes::describe;
use crate::sim::session::{Reply, ReplyTarget, ToRouter};
use crate::sim::world::{Event, World};

impl World {
    pub fn begin_call(&mut self, call: usize) {
        self.reassign_call(call);
        let node = self.calls[call].node;
        // A process that is down makes no calls.
        if self.nodes[node].serves() && !self.calls[call].is_orphaned {
            let now = self.now;
            let local = self.local(node);
            let begun = &mut self.calls[call];
            begun.request.patience = begun.patience.at(local);
            begun.attempts = Attempts::new(&begun.request, local);
            begun.began = now;
            begun.location = CallLocation::Unrouted(Epoch::default());
            let connection = begun.connection;
            let ends_at = Attempts::end_of(&begun.request, local);
            if let Some(at) = ends_at.map(|at| self.nodes[node].clock.moment_of(at)) {
                self.schedule(at - now, Event::EndCall(call));
            }
            self.tell(Some(connection), || {
                let Call { patience, request, .. } = &self.calls[call];
                let units = request.terms.cost.units;
                let niceness = request.terms.niceness.get();
                let waits = match patience {
                    PatienceLeft::Endless => "waits".to_owned(),
                    PatienceLeft::Deadline(time) => format!("waits for {time:?}"),
                    PatienceLeft::MaxWait(time) => format!("waits at most {time:?}"),
                    PatienceLeft::Defer(time) => format!("is deferred after {time:?}"),
                    PatienceLeft::Never => "does not wait".to_owned(),
                };
                let what = format!("{units} units{}", describe(request.terms.scoping.as_ref()));
                format!("call {call} at node {node}, {what}, niceness {niceness}, {waits}")
            });
            self.nodes[node].unrouted.insert(call);
            self.route(node, call);
            self.perform_effects(node);
        }
    }

    /// Moves a call to another running node if its own is removed, and otherwise half of the time.
    /// This gives calls to nodes that joined later.
    fn reassign_call(&mut self, call: usize) {
        if self.nodes[self.calls[call].node].is_removed || self.random.random_ratio(1, 2) {
            let is_running = |n: &usize| self.nodes[*n].serves() && !self.nodes[*n].is_stopped;
            let running: Vec<usize> = (0..self.nodes.len()).filter(is_running).collect();
            if !running.is_empty() {
                self.calls[call].node = running[self.random.random_range(0..running.len())];
            }
        }
    }

    /// Ends a call without an answer of its owner.
    pub fn end_call(&mut self, call: usize, outcome: CallOutcome) {
        if self.calls[call].is_open() {
            self.withdraw(call);
            self.finish_call(call, outcome);
            self.perform_effects(self.calls[call].node);
        }
    }

    fn finish_call(&mut self, call: usize, outcome: CallOutcome) {
        let Call { node, connection, .. } = self.calls[call];
        self.tell(Some(connection), || format!("call {call} at node {node} {outcome}"));
        self.nodes[node].unrouted.remove(&call);
        self.calls[call].outcomes.push(outcome);
        self.calls[call].ended = self.now;
    }

    /// Removes a call from wherever it waits.
    fn withdraw(&mut self, number: usize) {
        let call = &mut self.calls[number];
        match call.location {
            CallLocation::Local(shard) => {
                call.caller = Rc::default();
                let n = call.node;
                let key = call.request.key.clone();
                let request = call.request.id;
                self.with_shard(n, shard, |shard, local, _| shard.cancel(local, &key, request));
            }
            CallLocation::Remote(session, at) => {
                let Some(open) = self.sessions.get_mut(&session) else { return };
                if open.at_router.close(at).is_some() {
                    self.send_to_owner(session, Some((at, ToOwner::Cancel)));
                }
            }
            CallLocation::Unrouted(_) | CallLocation::NotStarted => {}
        }
    }

    /// Routes the calls without an owner.
    pub fn route_unrouted(&mut self, n: usize) {
        let unrouted: Vec<usize> = self.nodes[n].unrouted.iter().copied().collect();
        unrouted.into_iter().for_each(|call| self.route(n, call));
        self.perform_effects(n);
    }

    /// The call has lost its owner and must be routed again.
    pub fn mark_unrouted(&mut self, n: usize, call: usize) {
        self.calls[call].location = CallLocation::Unrouted(Epoch::default());
        self.nodes[n].unrouted.insert(call);
    }

    fn route(&mut self, n: usize, number: usize) {
        let call = &self.calls[number];
        let CallLocation::Unrouted(epoch) = call.location else { return };
        if !call.is_open() || epoch > self.epoch(n) {
            return;
        }
        let Some(owner) = self.nodes[n].ring.owner(&call.request.key) else { return };
        if owner.node == self.nodes[n].id {
            let shard = usize::from(owner.index);
            let key = call.request.key.clone();
            let acquire = self.local_acquire(n, number);
            self.set_location(n, number, CallLocation::Local(shard));
            self.with_shard(n, shard, |shard, local, view| {
                shard.acquire(local, &key, acquire, view)
            });
        } else if let Some(id) = self.session_with(n, self.index_of(owner.node)) {
            let local = self.local(n);
            let epoch = self.epoch(n);
            let call = &mut self.calls[number];
            let message = call.attempts.next(&call.request);
            let routed = RoutedAcquire::new(&call.request, local, epoch, message);
            let end = &mut self.sessions.get_mut(&id).unwrap().at_router;
            let at = end.open(Some(&routed.terms), number);
            self.set_location(n, number, CallLocation::Remote(id, at));
            self.send_to_owner(id, Some((at, ToOwner::Acquire(routed))));
        }
    }

    fn set_location(&mut self, n: usize, call: usize, location: CallLocation) {
        self.calls[call].location = location;
        self.nodes[n].unrouted.remove(&call);
    }

    /// The next message about a call to an owner on its node.
    fn local_acquire(&mut self, n: usize, number: usize) -> Acquire<Reply> {
        let local = self.local(n);
        let call = &mut self.calls[number];
        let message = call.attempts.next(&call.request);
        call.caller = Rc::new(());
        let reply = Reply::new(ReplyTarget::Local(number), &call.caller, &self.lost_replies);
        Acquire::new(&call.request, message, local, reply)
    }

    /// Handles a grant by an owner on this node.
    pub fn grant_locally(&mut self, n: usize, call: usize, shard: usize, grant: Grant) {
        let key = self.calls[call].request.key.clone();
        let request = self.calls[call].request.id;
        let scoping = self.calls[call].request.terms.scoping.clone();
        if grant.is_expired(self.local(n)) {
            self.recorder.coverage.expired_grants += 1;
            let acquire = self.local_acquire(n, call);
            match self.shard_of(n, &key) {
                Some(shard) => self.with_shard(n, shard, |shard, local, view| {
                    shard.requeue(local, &key, &grant, acquire, view)
                }),
                None => {
                    self.with_shard(n, shard, |shard, local, view| {
                        shard.give_back(local, &key, request, &grant, scoping.as_ref(), view)
                    });
                    self.mark_unrouted(n, call);
                }
            }
        } else if let Some(latency) = self.try_start(call, &grant) {
            if let Some(CallReport { age, duration }) = self.report(n, &grant, latency) {
                let call = StartedCall {
                    key,
                    charge: grant.charge,
                    grant_number: grant.grant_number,
                    age,
                    duration,
                };
                let late = self.random.random_range(0..500 * MILLISECOND)
                    * u64::from(self.random.random_ratio(1, 5));
                self.schedule(late, Event::Started(n, shard, call));
            }
            self.finish_call(call, CallOutcome::Started);
        } else {
            self.with_shard(n, shard, |shard, local, view| {
                shard.give_back(local, &key, request, &grant, scoping.as_ref(), view)
            });
            self.finish_call(call, CallOutcome::GivenBack);
        }
    }

    /// Handles a message from an owner on another node.
    pub fn on_router_message(&mut self, id: u64, message: ToRouter) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        let (n, number) = match &message {
            ToRouter::Granted { number, .. }
            | ToRouter::Refused(number, _)
            | ToRouter::Moved(number, _) => (session.router, *number),
        };
        // Cancelled meanwhile. The owner takes the slot back when it reads the cancellation.
        let Some(call) = session.at_router.close(number) else { return };
        match message {
            ToRouter::Granted { grant, echoed, age, .. } => {
                let grant = Grant { proposed_at: echoed.saturating_sub(age), ..grant };
                if grant.is_expired(self.local(n)) {
                    self.recorder.coverage.expired_grants += 1;
                    let terms = &self.calls[call].request.terms;
                    let end = &mut self.sessions.get_mut(&id).unwrap().at_router;
                    end.reopen(number, Some(terms), call);
                    self.send_to_owner(id, Some((number, ToOwner::TooLate)));
                    self.end_unused_holds(call, &grant);
                } else if let Some(latency) = self.try_start(call, &grant) {
                    self.recorder.coverage.routed_by_observers +=
                        u64::from(self.nodes[n].role() == Role::Observer);
                    let report = self.report(n, &grant, latency);
                    self.send_to_owner(id, Some((number, ToOwner::Done(report))));
                    self.finish_call(call, CallOutcome::Started);
                } else {
                    self.send_to_owner(id, Some((number, ToOwner::GiveBack)));
                    self.end_unused_holds(call, &grant);
                    self.finish_call(call, CallOutcome::GivenBack);
                }
            }
            ToRouter::Refused(_, refusal) => self.on_refused(n, call, refusal),
            ToRouter::Moved(_, epoch) => {
                self.calls[call].location = CallLocation::Unrouted(epoch);
                self.nodes[n].unrouted.insert(call);
                self.route_unrouted(n);
            }
        }
    }

    /// The owner on another node may end before it reads that a slot is unused.
    fn end_unused_holds(&mut self, call: usize, grant: &Grant) {
        let request = &self.calls[call].request;
        let holds: Vec<_> = grant.holds(&request.key, request.terms.scoping.as_ref()).collect();
        holds.into_iter().for_each(|(key, id)| self.end_unused_hold(key, id));
    }

    pub fn on_refused(&mut self, n: usize, call: usize, refusal: Refusal) {
        if refusal == Refusal::Moved {
            self.mark_unrouted(n, call);
        } else {
            self.on_deferred(call, &refusal);
            self.finish_call(call, CallOutcome::Refused(refusal));
        }
    }

    /// The report of a call that reaches the platform after `latency`. One in ten is lost. Most jobs
    /// add the duration, which is the latency or more.
    fn report(&mut self, n: usize, grant: &Grant, latency: Moment) -> Option<CallReport> {
        let age = self.local(n).saturating_since(grant.proposed_at);
        let is_timed = self.scenario.has_jobs && self.random.random_ratio(4, 5);
        let duration = is_timed.then(|| latency + self.random.random_range(0..=latency));
        let report = CallReport { age, duration: duration.map(Duration::from_nanos) };
        (!self.random.random_ratio(1, 10)).then_some(report)
    }

    /// Reports the start of a call to its owner.
    pub fn on_started(&mut self, n: usize, shard: usize, call: StartedCall) {
        if shard < self.nodes[n].shards.len() {
            self.with_shard(n, shard, |shard, local, _| shard.started(local, &[call]));
            self.perform_effects(n);
        }
    }

    /// Starts a call, which then travels to the platform. One call in thirty is no longer needed
    /// and does not start. Returns how long the way takes.
    fn try_start(&mut self, number: usize, grant: &Grant) -> Option<Moment> {
        if self.random.random_ratio(1, 30) {
            return None;
        }
        let call = &self.calls[number];
        // The guard covers the way to the platform. A part of it is kept for clock drift.
        let scopes = Scoping::scopes_of(call.request.terms.scoping.as_ref());
        let guard = call
            .request
            .terms
            .limits
            .iter()
            .chain(scopes.iter().flat_map(|scope| scope.limits().iter()))
            .map(|limit| limit.guard().saturating_sub(limit.window() / 2_000))
            .min()
            .unwrap_or_default();
        let latency = self.random.random_range(0..=u64::try_from(guard.as_nanos()).unwrap());
        self.recorder.record_start(call, grant, self.now + latency);
        self.begin_hold(number, grant);
        self.call_platform(number, grant, latency);
        assert!(!self.calls[number].request.terms.is_look, "a look has taken a slot");
        Some(latency)
    }
}
