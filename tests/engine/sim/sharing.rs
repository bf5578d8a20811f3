//! Clients that share the limit of one connection in every run. They join, die, return under the
//! same id, and send their heartbeats through a network that loses them.

use std::time::Duration;

use rand::RngExt as _;
use turnstile_engine::accounting::allocation::{
    Allocation, Allocator, ClientId, HeartbeatError, Interest, NamedClient, NoShare,
    ResourceSettings, RoundNumber, Token, TokenBucket, View,
};
use turnstile_engine::accounting::ledger::{Action, Command, Ledger, Proposal, Verdict};
use turnstile_engine::accounting::limiter::Share;
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Limits, RateLimit};
use turnstile_engine::scheduling::proposals::PendingProposal;
use turnstile_engine::scheduling::shard::ProposalResult;

use crate::sim::clock::{Clock, MILLISECOND, Moment, SECOND};
use crate::sim::world::{Event, World};

/// The inbox of rounds, instead of the index of a shard.
pub const ALLOCATOR: usize = usize::MAX;

/// How long a lease lasts without a heartbeat.
pub const LEASE: Duration = Duration::from_secs(3);

const HEARTBEAT_INTERVAL: Moment = SECOND;
const CLIENTS: usize = 4;

#[derive(Debug)]
pub enum ClientEvent {
    /// A client starts, dies, or starts again under the same id.
    Change(usize),
    /// It sends a heartbeat.
    Beat(usize, Token),
    /// A node gets the heartbeat: what the client uses, and when it was sent by its clock.
    Asked {
        to: usize,
        client: usize,
        token: Token,
        sent_at: Timestamp,
        uses: Share,
    },
    /// A node gets the message that the client has stopped.
    Left {
        to: usize,
        client: usize,
        token: Token,
    },
    Answered {
        client: usize,
        token: Token,
        sent_at: Timestamp,
        allocation: Allocation,
    },
    /// It makes all the calls that it may.
    Spend(usize, Token),
    /// An operator sets the limit, and deletes it in the end.
    Limit,
}

#[derive(Debug)]
struct Client {
    token: Token,
    bucket: TokenBucket,
    clock: Clock,
    sent_at: Timestamp,
    is_alive: bool,
}

/// The connection that clients share, and what the platform saw.
#[derive(Debug)]
pub struct Sharing {
    pub key: ConnectionKey,
    pub limit: RateLimit,
    clients: Vec<Client>,
    /// The rounds of all allocators.
    rounds: Vec<RoundNumber>,
    /// When calls have reached the platform.
    pub arrivals: Vec<(Moment, u64)>,
}

impl Default for Sharing {
    fn default() -> Self {
        Self {
            key: ConnectionKey::new("sim", "shared").unwrap(),
            limit: RateLimit::new(20, Duration::from_secs(2)).unwrap(),
            clients: Vec::new(),
            rounds: Vec::new(),
            arrivals: Vec::new(),
        }
    }
}

/// What an allocator reads from its node.
struct LocalLedger<'a>(&'a Ledger);

impl View for LocalLedger<'_> {
    fn limits(&self, key: &ConnectionKey) -> Result<Vec<RateLimit>, NoShare> {
        let limits = self.0.policies().effective_limits(key).ok_or(NoShare::Unconfigured)?.1;
        Ok(limits.iter().copied().collect())
    }

    fn settings(&self, key: &ConnectionKey) -> ResourceSettings {
        self.0.policies().resource(key).unwrap_or_default()
    }

    fn has_waiters(&self, _: &ConnectionKey) -> bool {
        false
    }

    fn lease_holder(&self, key: &ConnectionKey, lease: ClientId) -> Option<Token> {
        self.0.lease_holder(key, lease)
    }
}

impl World {
    pub fn schedule_clients(&mut self) {
        self.schedule(0, Event::Client(ClientEvent::Limit));
        for client in 0..CLIENTS {
            let first = self.random.random_range(0..3 * SECOND);
            self.schedule(first, Event::Client(ClientEvent::Change(client)));
        }
    }

    pub fn on_client_event(&mut self, event: ClientEvent) {
        match event {
            ClientEvent::Change(client) => self.change_client(client),
            ClientEvent::Beat(client, token) => self.send_heartbeat(client, token),
            ClientEvent::Asked { to, client, token, sent_at, uses } => {
                self.answer_heartbeat(to, client, token, sent_at, uses);
            }
            ClientEvent::Answered { client, token, sent_at, allocation } => {
                let now = self.now;
                let Some(known) = self.client(client, token) else { return };
                if known.sent_at == sent_at {
                    let lasts = allocation.expires_in - allocation.expires_in / 1_000;
                    known.bucket.set_share(known.clock.at(now), allocation.share, sent_at + lasts);
                }
            }
            ClientEvent::Left { to, client, token } => {
                let local = self.local(to);
                self.nodes[to].allocator.unregister(local, ClientId(client as u128), token);
            }
            ClientEvent::Spend(client, token) => self.spend(client, token),
            ClientEvent::Limit => self.limit_clients(),
        }
    }

    fn client(&mut self, client: usize, token: Token) -> Option<&mut Client> {
        let known = self.sharing.clients.get_mut(client);
        known.filter(|known| known.token == token && known.is_alive)
    }

    fn is_over(&self) -> bool {
        self.now >= self.scenario.fault_period
    }

    fn change_client(&mut self, client: usize) {
        let is_alive = !self.is_over() && self.random.random_ratio(2, 3);
        let drift = self.random.random_range(-self.scenario.max_drift..=self.scenario.max_drift);
        let clock = Clock::starting(self.now, SECOND, drift);
        let token = Token(self.now + 1);
        let sent_at = clock.at(self.now);
        let bucket = TokenBucket::new();
        let changed = Client { token, bucket, clock, sent_at, is_alive };
        // Clients start in any order, and ids are places in the list.
        while self.sharing.clients.len() <= client {
            let absent = Client { is_alive: false, token: Token::ANY, ..changed };
            self.sharing.clients.push(absent);
        }
        let former = std::mem::replace(&mut self.sharing.clients[client], changed);
        // Half of them say that they stop. Before the first run, there is nothing to stop.
        if self.random.random_bool(0.5) && former.token != Token::ANY {
            self.ask_owner(|to| ClientEvent::Left { to, client, token: former.token });
        }
        if is_alive {
            self.schedule(0, Event::Client(ClientEvent::Beat(client, token)));
            self.schedule(0, Event::Client(ClientEvent::Spend(client, token)));
        }
        if !self.is_over() {
            let after = self.random.random_range(SECOND..15 * SECOND);
            self.schedule(after, Event::Client(ClientEvent::Change(client)));
        }
    }

    /// Sends a message to the owner, through any node.
    fn ask_owner(&mut self, message: impl Fn(usize) -> ClientEvent) {
        let living: Vec<usize> = self.living().filter(|&n| self.nodes[n].serves()).collect();
        if living.is_empty() {
            return;
        }
        let from = living[self.random.random_range(0..living.len())];
        if let Some(owner) = self.nodes[from].ring.owner(&self.sharing.key) {
            let to = self.index_of(owner.node);
            for delay in self.network.delivery_delays(&mut self.random, from, to) {
                self.schedule(delay, Event::Client(message(to)));
            }
        }
    }

    fn send_heartbeat(&mut self, client: usize, token: Token) {
        let now = self.now;
        let is_over = self.is_over();
        let Some(known) = self.client(client, token).filter(|_| !is_over) else { return };
        let sent_at = known.clock.at(now);
        known.sent_at = sent_at;
        let uses = known.bucket.share(sent_at);
        self.ask_owner(|to| ClientEvent::Asked { to, client, token, sent_at, uses });
        // Some heartbeats come late.
        let late = if self.random.random_ratio(1, 10) { 3 * SECOND } else { 0 };
        self.schedule(HEARTBEAT_INTERVAL + late, Event::Client(ClientEvent::Beat(client, token)));
    }

    fn answer_heartbeat(
        &mut self,
        to: usize,
        client: usize,
        token: Token,
        sent_at: Timestamp,
        uses: Share,
    ) {
        let local = self.local(to);
        let key = self.sharing.key.clone();
        if !self.nodes[to].serves() || self.shard_of(to, &key).is_none() {
            return;
        }
        let allocator = &mut self.nodes[to].allocator;
        let id = ClientId(client as u128);
        let interests = [Interest { key: key.clone(), wants: u64::MAX, uses }];
        let mut answer = allocator.heartbeat(local, id, token, &interests);
        let named = NamedClient { id, name: client.to_string() };
        if answer == Err(HeartbeatError::Unknown) && allocator.register(local, named, token).is_ok()
        {
            answer = allocator.heartbeat(local, id, token, &interests);
        }
        let is_joining = allocator.is_joining(id, &key);
        if is_joining {
            let again = ClientEvent::Asked { to, client, token, sent_at, uses };
            self.schedule(20 * MILLISECOND, Event::Client(again));
        } else if let Ok([allocation]) = answer.as_deref() {
            let allocation = *allocation;
            let answered = ClientEvent::Answered { client, token, sent_at, allocation };
            let delay = self.network.delay(&mut self.random);
            self.schedule(delay, Event::Client(answered));
        }
    }

    fn spend(&mut self, client: usize, token: Token) {
        let now = self.now;
        let limit = self.sharing.limit;
        let longest = crate::sim::clock::nanos(limit.start_allowance() + limit.longest_guard());
        let Some(known) = self.client(client, token) else { return };
        let local = known.clock.at(now);
        let mut calls = 0;
        while known.bucket.try_take(local, 1) {
            calls += 1;
        }
        for _ in 0..calls {
            let arrives_at = now + self.random.random_range(0..=longest);
            self.sharing.arrivals.push((arrives_at, 1));
        }
        self.recorder.coverage.shared_calls += calls;
        let pause = self.random.random_range(MILLISECOND..300 * MILLISECOND);
        self.schedule(pause, Event::Client(ClientEvent::Spend(client, token)));
    }

    fn limit_clients(&mut self) {
        let leader = self.living().find(|&n| self.nodes[n].log.leads());
        if let Some(n) = leader {
            let key = self.sharing.key.clone();
            let is_set = self.nodes[n].ledger.policies().resource(&key).is_some();
            let set = (!self.is_over()).then(ResourceSettings::default);
            let limits = set.map(|_| Limits::from(self.sharing.limit));
            if is_set != set.is_some() {
                self.on_submit(n, n, 0, Command::SetResource { key, limits, settings: set });
            }
        }
        self.schedule(SECOND / 2, Event::Client(ClientEvent::Limit));
    }

    /// Proposes the rounds of a node that are due.
    pub fn begin_rounds(&mut self, n: usize) {
        let local = self.local(n);
        let epoch = self.epoch(n);
        let node = &mut self.nodes[n];
        let view = LocalLedger(&node.ledger);
        let due = node.allocator.due(local);
        for (key, number, round) in node.allocator.begin_rounds(local, due, &view) {
            let proposal = Proposal { epoch, key, action: Action::Lease(round) };
            let inbox = (ALLOCATOR, self.sharing.rounds.len() as u64);
            self.sharing.rounds.push(number);
            node.proposer.queue.push(PendingProposal { proposal, proposed_at: local, inbox });
        }
        self.perform_effects(n);
    }

    /// Passes the ledger's answer to the allocator. `round` is its place in [`Sharing`].
    pub fn end_round(&mut self, n: usize, round: u64, results: Vec<ProposalResult>) {
        let local = self.local(n);
        let number = self.sharing.rounds[usize::try_from(round).unwrap()];
        for ProposalResult { key, verdict, .. } in results {
            let shares = if let Verdict::Leased { stamp, shares, reservation } = verdict {
                if let Some(shard) = self.shard_of(n, &key) {
                    self.with_shard(n, shard, |shard, local, view| {
                        shard.reserved(local, key.clone(), stamp, reservation, view);
                    });
                }
                Some(shares)
            } else {
                None
            };
            let allocator = &mut self.nodes[n].allocator;
            allocator.end_round(local, &key, number, shares.as_deref());
        }
    }
}

pub fn new_allocator() -> Allocator {
    Allocator::new(LEASE)
}
