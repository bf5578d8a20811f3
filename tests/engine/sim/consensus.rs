//! The log in the simulated world: messages, disk writes, and proposals on their way to the ledger.

use std::rc::Rc;
use std::sync::Arc;

use rand::RngExt as _;
use turnstile_engine::accounting::ledger::{Command, CommandOutcome, LedgerEntry, Level, Verdict};
use turnstile_engine::cluster::membership::Role;
use turnstile_engine::model::grant::LogIndex;
use turnstile_engine::scheduling::proposals::{
    PendingProposal, Progress, RETRY_AFTER, results_by_inbox,
};

use crate::sim::clock::{MILLISECOND, Moment, nanos};
use crate::sim::configuration::Configuration;
use crate::sim::faults::Repair;
use crate::sim::holders::ADJUSTER;
use crate::sim::log::Body;
use crate::sim::node::PendingEntry;
use crate::sim::proposer::{Inbox, Request};
use crate::sim::sharing::ALLOCATOR;
use crate::sim::world::{Datagram, Event, World};

const REPLY_TIMEOUT: Moment = 400 * MILLISECOND;
const MAX_COMMANDS_PER_ENTRY: usize = 64;

impl World {
    pub fn receive(&mut self, from: usize, to: usize, body: Datagram) {
        match body {
            Datagram::Ping(sent_at, status) => self.on_ping(to, from, sent_at, status),
            Datagram::Ring(ring) => self.on_ring(to, from, &ring),
            Datagram::TimeoutNow => self.elect(to, true),
            Datagram::Append(append) => {
                if append.term >= self.nodes[to].log.term {
                    self.nodes[to].leader_seen_at = self.now;
                }
                let reply = self.nodes[to].log.receive(from, append);
                self.step_down(to);
                if let Some(reply) = reply {
                    self.send(to, from, Datagram::Appended(reply));
                }
                self.write_to_disk(to);
                self.apply(to);
            }
            Datagram::Appended(appended) => {
                self.nodes[to].log.appended(from, appended, self.now);
                self.step_down(to);
                self.apply(to);
            }
            Datagram::Submit(request, command) => self.on_submit(to, from, request, command),
            Datagram::SubmitResult(request, outcome) => self.on_result(to, request, outcome),
        }
    }

    /// Drops the unwritten commands of a node that no longer leads.
    pub fn step_down(&mut self, n: usize) {
        let node = &mut self.nodes[n];
        if !node.log.leads() {
            node.inbox.clear();
            node.writing = None;
        }
    }

    pub fn broadcast(&mut self, n: usize) {
        let Some((_, configuration)) =
            self.nodes[n].log.configuration().filter(|_| !self.nodes[n].is_silent()).cloned()
        else {
            return;
        };
        for to in configuration.replicas().into_iter().filter(|&to| to != n) {
            if let Some(append) = self.nodes[n].log.to_send(to) {
                self.send(n, to, Datagram::Append(append));
            }
        }
    }

    pub fn write_to_disk(&mut self, n: usize) {
        if self.nodes[n].log.begins_sync() {
            self.nodes[n].health.sync_began_at = Some(self.now);
            let (shortest, longest) = self.scenario.sync_latency;
            let slowness = if self.nodes[n].is_disk_slow { 40 } else { 1 };
            let takes = self.random.random_range(shortest..=longest) * slowness;
            let hangs = self.nodes[n].health.disk_hangs_until.saturating_sub(self.now);
            self.schedule(takes + hangs, Event::Synced(n, self.nodes[n].run));
        }
    }

    pub fn synced(&mut self, n: usize) {
        if self.nodes[n].next_write_fails {
            self.crash(n);
            return self.schedule(1_000 * MILLISECOND, Event::Repair(Repair::Restart(n)));
        }
        self.nodes[n].log.synced();
        self.nodes[n].health.sync_began_at = None;
        let log = &self.nodes[n].log;
        if let Some(leader) = log.leader.filter(|&leader| leader != n) {
            let reply = log.acknowledges();
            self.send(n, leader, Datagram::Appended(reply));
        }
        self.write_to_disk(n);
        self.apply(n);
    }

    pub fn run_consensus(&mut self, n: usize) {
        if self.nodes[n].log.leads() {
            if self.now >= self.nodes[n].next_heartbeat {
                self.nodes[n].next_heartbeat =
                    self.now + nanos(self.scenario.timeouts().heartbeat_interval());
                self.broadcast(n);
            }
        } else if self.now - self.nodes[n].leader_seen_at > self.nodes[n].election_timeout {
            self.elect(n, false);
        }
        self.check_health(n);
        self.repair_replicas(n);
        self.tick(n);
        self.submit_pending(n);
    }

    /// Lets ledger time advance while the ledger has something to expire.
    fn tick(&mut self, n: usize) {
        let node = &mut self.nodes[n];
        if node.log.leads() && node.ledger.tracked() > 0 && self.now >= node.next_tick {
            node.next_tick = self.now + nanos(node.ledger.tick_interval());
            self.on_submit(n, n, 0, Command::Tick);
        }
    }

    /// Submits the proposer's commands, again if the leader changed or did not answer in time.
    pub fn submit_pending(&mut self, n: usize) {
        let local = self.local(n);
        let leader = self.leader_for_proposals(n);
        let node = &mut self.nodes[n];
        let may_own = node.may_own;
        let is_held = node.drain.as_ref().is_some_and(|drain| drain.holds_batches);
        let is_due = !is_held && !node.shards.is_empty() && !node.proposer.queue.is_empty();
        if is_due && node.proposer.may_begin() {
            node.proposer.begin_batch(self.now);
        }
        let Some(leader) = leader else { return node.rejoin_if_removed(local) };
        let is_lost = |request: &Request| {
            request.leader != leader || self.now - request.sent_at >= REPLY_TIMEOUT
        };
        if node.proposer.requests.front().is_some_and(is_lost) {
            node.proposer.requests.clear();
            node.proposer.batches.resubmit();
            node.rejoin_if_removed(local);
        }
        if may_own && node.proposer.batches.joined().is_none() && node.proposer.requests.is_empty()
        {
            let join = node.proposer.batches.join();
            self.submit_to(n, leader, join);
        }
        while let Some(command) = self.nodes[n].proposer.batches.next_command() {
            self.submit_to(n, leader, command);
        }
    }

    /// The log of a previous replica names an outdated leader, so an observer relies on pings.
    fn leader_for_proposals(&self, n: usize) -> Option<usize> {
        let node = &self.nodes[n];
        if node.role() != Role::Observer || !node.proposer.batches.is_in_flight() {
            return node.log.leader;
        }
        self.living().find(|&other| self.nodes[other].log.leads() && self.is_alive(n, other))
    }

    fn submit_to(&mut self, n: usize, leader: usize, command: Command) {
        self.last_request += 1;
        let request = self.last_request;
        let sent = Request { number: request, leader, sent_at: self.now, outcome: None };
        self.nodes[n].proposer.requests.push_back(sent);
        if leader == n {
            self.on_submit(n, n, request, command);
        } else if self.now >= self.nodes[n].health.cannot_call_until {
            self.send(n, leader, Datagram::Submit(request, command));
        }
    }

    pub fn on_submit(&mut self, n: usize, from: usize, request: u64, command: Command) {
        let is_allowed = !matches!(command, Command::Join { .. }) || self.may_join(n, from);
        if is_allowed && self.nodes[n].log.leads() && !self.nodes[n].is_transferring() {
            self.nodes[n].inbox.push_back((from, request, command));
            self.stamp(n);
        } else if from != n {
            self.send(n, from, Datagram::SubmitResult(request, None));
        }
    }

    /// Writes the submitted commands as one entry, if no entry is pending and ledger time is known.
    fn stamp(&mut self, n: usize) {
        let local = self.local(n);
        let node = &mut self.nodes[n];
        if node.writing.is_some()
            || node.inbox.is_empty()
            || !node.log.leads()
            || node.is_transferring()
        {
            return;
        }
        let term = node.log.term;
        let applied = (node.applied_term == term).then(|| (node.ledger.now(), node.applied_at));
        let Some(stamp) = node.leader_clock.stamp(local, term, applied) else { return };
        let count = node.inbox.len().min(MAX_COMMANDS_PER_ENTRY);
        let mut requests = Vec::new();
        let mut commands = Vec::new();
        for (from, request, command) in node.inbox.drain(..count) {
            requests.push((from, request));
            commands.push(command);
        }
        if let Some(command) = self.calendar_command(n, stamp, &commands) {
            requests.insert(0, (n, 0));
            commands.insert(0, command);
        }
        let node = &mut self.nodes[n];
        if node.ledger.level() < Level::newest() {
            requests.insert(0, (n, 0));
            commands.insert(0, Command::RaiseLevel { to: Level::newest() });
        }
        let index = node.log.append(Body::Commands(Rc::new(LedgerEntry { stamp, commands })));
        node.health.entry_began_at = self.now;
        node.writing = Some(PendingEntry { index, term, requests });
        self.broadcast(n);
        self.write_to_disk(n);
    }

    /// Applies committed entries and sends the results to the nodes that submitted the commands.
    pub fn apply(&mut self, n: usize) {
        let before = Arc::clone(&self.nodes[n].ring);
        let policies_before = self.nodes[n].ledger.policies().changed_at();
        while self.nodes[n].applied < self.nodes[n].log.committed {
            let local = self.local(n);
            let node = &mut self.nodes[n];
            let index = node.applied + 1;
            let entry = node.log.entry(index).clone();
            node.applied = index;
            node.applied_term = entry.term;
            let mut outcomes = Vec::new();
            if let Body::Commands(body) = &entry.body {
                outcomes = node.ledger.apply(LogIndex(u64::try_from(index).unwrap()), body);
                node.applied_at = local;
            }
            self.recorder.record_entry(index, &entry, &outcomes, self.nodes[n].ledger.now());
            if self.nodes[n].writing.as_ref().is_some_and(|writing| writing.index == index) {
                let writing = self.nodes[n].writing.take().unwrap();
                if writing.term == entry.term {
                    self.send_results(n, writing, outcomes);
                }
            }
        }
        if self.nodes[n].ledger.policies().changed_at() != policies_before {
            self.policies_changed(n);
        }
        if self.nodes[n].ledger.ring().epoch() > self.epoch(n) {
            self.nodes[n].ring = Arc::new(self.nodes[n].ledger.ring().clone());
            self.ring_changed(n, &before);
        }
        self.resign_if_removed(n);
        self.stamp(n);
    }

    /// A leader that the committed configuration no longer lists as a voter resigns after a last
    /// broadcast.
    fn resign_if_removed(&mut self, n: usize) {
        let log = &self.nodes[n].log;
        let is_removed = |(at, configuration): &(usize, Rc<Configuration>)| {
            *at <= log.committed && !configuration.has_voter(n)
        };
        if log.leads() && log.configuration().is_some_and(is_removed) {
            self.broadcast(n);
            self.nodes[n].log.resign();
            self.step_down(n);
        }
    }

    fn send_results(&mut self, n: usize, writing: PendingEntry, outcomes: Vec<CommandOutcome>) {
        for ((from, request), outcome) in writing.requests.into_iter().zip(outcomes) {
            if from == n {
                self.on_result(n, request, Some(outcome));
            } else {
                self.send(n, from, Datagram::SubmitResult(request, Some(outcome)));
            }
        }
    }

    fn on_result(&mut self, n: usize, request: u64, outcome: Option<CommandOutcome>) {
        let local = self.local(n);
        let node = &mut self.nodes[n];
        let Some(sent) = node.proposer.requests.iter_mut().find(|sent| sent.number == request)
        else {
            return;
        };
        if outcome.is_none() {
            // Sets the time of the request so that it is sent again soon.
            sent.sent_at = self.now.saturating_sub(REPLY_TIMEOUT - nanos(RETRY_AFTER));
            sent.leader = node.log.leader.unwrap_or(n);
            return node.rejoin_if_removed(local);
        }
        sent.outcome = outcome;
        while let Some(outcome) = self.nodes[n].proposer.next_outcome() {
            self.on_outcome(n, outcome);
        }
    }

    fn on_outcome(&mut self, n: usize, outcome: CommandOutcome) {
        if matches!(outcome, CommandOutcome::Joined { .. })
            && self.recorder.membership.is_first_join(n)
            && n >= self.scenario.founders
        {
            self.recorder.coverage.joined += 1;
        }
        self.recorder.coverage.joined_again += u64::from(outcome == CommandOutcome::NotMember);
        let proposer = &mut self.nodes[n].proposer;
        let progress = proposer.batches.on_outcome(outcome);
        if !matches!(progress, Progress::Answered(..)) {
            proposer.requests.clear();
        }
        match progress {
            Progress::Nothing if proposer.batches.is_in_flight() => {
                self.recorder.coverage.overtaken_batches += 1;
                self.submit_pending(n);
            }
            Progress::Nothing | Progress::Joined(_) => {}
            Progress::Answered(batch, verdicts) => {
                proposer.began_at.pop_front();
                self.deliver_verdicts(n, batch, verdicts);
            }
            Progress::Left(batch) => {
                proposer.began_at.clear();
                proposer.queue.put_back(batch);
            }
            Progress::Superseded => {
                self.recorder.count_superseded();
                self.crash(n);
                self.schedule(1_000 * MILLISECOND, Event::Repair(Repair::Restart(n)));
                return;
            }
        }
        self.perform_effects(n);
    }

    /// Passes the verdicts on to the shards that proposed.
    pub fn deliver_verdicts(
        &mut self,
        n: usize,
        batch: Vec<PendingProposal<Inbox>>,
        verdicts: Vec<Verdict>,
    ) {
        let (others, by_shard): (Vec<_>, Vec<_>) =
            results_by_inbox(batch, verdicts, |one, other| one == other)
                .into_iter()
                .partition(|((shard, _), _)| [ALLOCATOR, ADJUSTER].contains(shard));
        for ((inbox, number), results) in others {
            match inbox {
                ALLOCATOR => self.end_round(n, number, results),
                _ => self.end_adjustment(n, number, results),
            }
        }
        // A shard that crashed since cannot grant the slots. They expire with their window.
        let is_same_run = |&((shard, crashes), _): &((usize, u64), _)| {
            self.nodes[n].shard_crashes[shard] == crashes
        };
        for ((shard, _), results) in by_shard.into_iter().filter(is_same_run).collect::<Vec<_>>() {
            self.with_shard(n, shard, |shard, local, _| shard.on_verdicts(local, results));
        }
    }
}
