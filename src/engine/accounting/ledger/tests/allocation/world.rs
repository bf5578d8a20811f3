//! A small world: clients that spend all they may, their owner, the ledger, and a slow network.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use crate::accounting::allocation::{
    Allocation, Allocator, ClientId, HeartbeatError, Interest, LeaseRound, NamedClient, NoShare,
    ResourceSettings, RoundNumber, Token, TokenBucket, View,
};
use crate::accounting::ledger::{
    Action, Batch, BatchNumber, Command, CommandOutcome, Demand, Ledger, LedgerEntry, Level,
    Proposal, Verdict,
};
use crate::accounting::limiter::{MILLION, Share, delay_of};
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::grant::{Incarnation, LogIndex, NodeId, ShardCount};
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;
use crate::model::rate::{Limits, RateLimit};

const LEASE: Duration = Duration::from_secs(30);
const HEARTBEAT: Duration = Duration::from_secs(10);
const OWNER: Incarnation = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };

/// The process with a number that is larger by this has the same id.
pub(super) const TWIN: usize = 100;

pub(super) struct Setup {
    pub(super) seed: u64,
    pub(super) limit: RateLimit,
    /// Whether messages are lost, clients die and return, and owners are lost.
    pub(super) fails: bool,
    /// Whether requests wait in the queue all the time.
    pub(super) queue: bool,
}

enum Event {
    /// The client sends its next heartbeat.
    Beat(usize, Token),
    /// The owner gets a heartbeat: what the client uses.
    Asked(usize, Token, Timestamp, Share),
    /// The client gets the answer to the heartbeat that it sent then.
    Answered(usize, Token, Timestamp, Allocation),
    /// The client learns that a later run has registered.
    Superseded(usize, Token),
    /// The ledger gets a round of this owner.
    Proposed(u64, RoundNumber, LeaseRound),
    /// The owner gets the ledger's answer.
    Decided(u64, RoundNumber, Vec<Share>),
    /// The client makes all the calls that it may.
    Spend(usize, Token),
    /// The owner asks for slots for its queue.
    Demand,
}

struct Client {
    token: Token,
    bucket: TokenBucket,
    sent_at: Timestamp,
    wants: u64,
    is_alive: bool,
    /// Whether its heartbeats reach no node.
    is_cut_off: bool,
}

pub(super) struct World {
    now: Timestamp,
    pub(super) seed: u64,
    random: StdRng,
    fails: bool,
    has_queue: bool,
    events: BTreeMap<(Timestamp, u64), Event>,
    numbered: u64,
    clients: BTreeMap<usize, Client>,
    allocator: Allocator,
    /// Which of the owners one after the other.
    owner: u64,
    ledger: Ledger,
    batches: u64,
    key: ConnectionKey,
    limit: Option<RateLimit>,
    /// The limit that decides how late calls may arrive.
    margins: RateLimit,
    pub(super) settings: ResourceSettings,
    /// When calls have reached the platform.
    pub(super) arrivals: Vec<u64>,
    pub(super) queued: usize,
}

impl View for World {
    fn limits(&self, _: &ConnectionKey) -> Result<Vec<RateLimit>, NoShare> {
        self.limit.map(|limit| vec![limit]).ok_or(NoShare::Unconfigured)
    }

    fn settings(&self, _: &ConnectionKey) -> ResourceSettings {
        self.settings
    }

    fn has_waiters(&self, _: &ConnectionKey) -> bool {
        self.has_queue
    }

    fn lease_holder(&self, key: &ConnectionKey, lease: ClientId) -> Option<Token> {
        self.ledger.lease_holder(key, lease)
    }
}

impl World {
    pub(super) fn new(Setup { seed, limit, fails, queue }: Setup) -> Self {
        let mut world = Self {
            now: Timestamp::from_nanos(1),
            seed,
            random: StdRng::seed_from_u64(seed),
            fails,
            has_queue: queue,
            events: BTreeMap::new(),
            numbered: 0,
            clients: BTreeMap::new(),
            allocator: Allocator::new(LEASE),
            owner: 0,
            ledger: Ledger::new(),
            batches: 0,
            key: ConnectionKey::new("resource", "r").unwrap(),
            limit: None,
            margins: limit,
            settings: ResourceSettings::default(),
            arrivals: Vec::new(),
            queued: 0,
        };
        let seen = world.ledger.ring().epoch();
        world.commit(Command::Join { incarnation: OWNER, shards: ShardCount::MIN, seen });
        world.commit(Command::RaiseLevel { to: Level::newest() });
        world.set_limit(Some(limit));
        if queue {
            world.after(Duration::ZERO, Event::Demand);
        }
        world
    }

    pub(super) fn set_limit(&mut self, limit: Option<RateLimit>) {
        self.limit = limit;
        let pattern = LimitPattern::new("resource", "r").unwrap();
        self.commit(match limit {
            Some(limit) => {
                Command::SetLimits { pattern, limits: Limits::from(limit), is_partial: false }
            }
            None => Command::DeleteLimits { pattern },
        });
    }

    /// Starts a client, or another run of it.
    pub(super) fn start(&mut self, client: usize) {
        let token = Token(self.now.as_nanos());
        let bucket = TokenBucket::new();
        let sent_at = self.now;
        let started =
            Client { token, bucket, sent_at, wants: u64::MAX, is_alive: true, is_cut_off: false };
        self.clients.insert(client, started);
        self.after(Duration::ZERO, Event::Beat(client, token));
        self.after(Duration::ZERO, Event::Spend(client, token));
    }

    pub(super) fn want(&mut self, client: usize, rate: u64) {
        self.clients.get_mut(&client).unwrap().wants = rate * MILLION;
    }

    pub(super) fn kill(&mut self, client: usize) {
        self.clients.get_mut(&client).unwrap().is_alive = false;
    }

    pub(super) fn cut_off(&mut self, client: usize) {
        self.clients.get_mut(&client).unwrap().is_cut_off = true;
    }

    /// Ends a process, and reports that to the owner.
    pub(super) fn leave(&mut self, client: usize) {
        self.kill(client);
        let token = self.clients[&client].token;
        self.allocator.unregister(self.now, id(client), token);
    }

    pub(super) fn lose_owner(&mut self) {
        self.allocator = Allocator::new(LEASE);
        self.owner += 1;
    }

    pub(super) fn open_queue(&mut self) {
        self.has_queue = true;
        self.after(Duration::ZERO, Event::Demand);
    }

    /// What a client may use now, in millionths of a call per second.
    pub(super) fn rate(&self, client: usize) -> u64 {
        self.clients[&client].bucket.share(self.now).rate
    }

    pub(super) fn run(&mut self, time: Duration) {
        let until = self.now + time;
        loop {
            if self.fails && self.random.random_bool(0.0005) {
                self.fail();
            }
            let next = self.events.first_key_value().map_or(until, |((at, _), _)| *at);
            let due = self.allocator.next_due().map_or(until, |due| due.max(self.now));
            self.now = next.min(due).min(until);
            if self.now == until {
                return;
            }
            if due <= next {
                let mut allocator = std::mem::replace(&mut self.allocator, Allocator::new(LEASE));
                let due = allocator.due(self.now);
                for (_, number, round) in allocator.begin_rounds(self.now, due, self) {
                    let delay = self.delay();
                    self.after(delay, Event::Proposed(self.owner, number, round));
                }
                self.allocator = allocator;
            } else if let Some((_, event)) = self.events.pop_first() {
                self.handle(event);
            }
        }
    }

    fn fail(&mut self) {
        let client = self.random.random_range(0..5) + TWIN * self.random.random_range(0..2);
        match self.random.random_range(0..6) {
            0 => self.lose_owner(),
            _ if !self.clients.contains_key(&client) => self.start(client),
            1 => self.kill(client),
            2 => self.leave(client),
            3 => self.cut_off(client),
            _ => self.start(client),
        }
    }

    fn delay(&mut self) -> Duration {
        let most = if self.fails && self.random.random_bool(0.05) { 2_000 } else { 5 };
        Duration::from_micros(self.random.random_range(100..most * 1_000))
    }

    fn after(&mut self, delay: Duration, event: Event) {
        self.numbered += 1;
        self.events.insert((self.now + delay, self.numbered), event);
    }

    /// Sends a message, which may be lost.
    fn send(&mut self, event: Event) {
        let delay = self.delay();
        if !(self.fails && self.random.random_bool(0.05)) {
            self.after(delay, event);
        }
    }

    fn handle(&mut self, event: Event) {
        let is_current = |world: &Self, client: &usize, token: &Token| {
            world.clients.get(client).is_some_and(|known| known.token == *token && known.is_alive)
        };
        match event {
            Event::Beat(client, token) if is_current(self, &client, &token) => {
                let now = self.now;
                let known = self.clients.get_mut(&client).unwrap();
                known.sent_at = now;
                let uses = known.bucket.share(now);
                if !known.is_cut_off {
                    self.send(Event::Asked(client, token, now, uses));
                }
                self.after(HEARTBEAT, Event::Beat(client, token));
            }
            Event::Asked(client, token, sent_at, uses) => {
                let wants = self.clients[&client].wants;
                let interests = [Interest { key: self.key.clone(), wants, uses }];
                let now = self.now;
                let id = id(client);
                let mut answer = self.allocator.heartbeat(now, id, token, &interests);
                if answer == Err(HeartbeatError::Unknown)
                    && self
                        .allocator
                        .register(now, NamedClient { id, name: String::new() }, token)
                        .is_ok()
                {
                    answer = self.allocator.heartbeat(now, id, token, &interests);
                }
                if matches!(answer, Err(HeartbeatError::Superseded(_))) {
                    self.send(Event::Superseded(client, token));
                } else if self.allocator.is_joining(id, &self.key) {
                    // The answer waits for the round.
                    self.after(
                        Duration::from_millis(10),
                        Event::Asked(client, token, sent_at, uses),
                    );
                } else if let Ok([allocation]) = answer.as_deref() {
                    self.send(Event::Answered(client, token, sent_at, *allocation));
                }
            }
            Event::Answered(client, token, sent_at, allocation)
                if is_current(self, &client, &token) =>
            {
                let known = self.clients.get_mut(&client).unwrap();
                if known.sent_at == sent_at {
                    let ends_at = sent_at + allocation.expires_in;
                    known.bucket.set_share(self.now, allocation.share, ends_at);
                }
            }
            Event::Superseded(client, token) if is_current(self, &client, &token) => {
                self.leave(client);
            }
            // The ledger refuses what a previous owner has proposed.
            Event::Proposed(owner, number, round) if owner == self.owner => {
                let verdict = self.propose(Action::Lease(round));
                let Verdict::Leased { shares, .. } = verdict else { panic!("{verdict:?}") };
                let delay = self.delay();
                self.after(delay, Event::Decided(owner, number, shares));
            }
            Event::Decided(owner, number, shares) if owner == self.owner => {
                self.allocator.end_round(self.now, &self.key, number, Some(&shares));
            }
            Event::Spend(client, token) if is_current(self, &client, &token) => {
                while self.clients.get_mut(&client).unwrap().bucket.try_take(self.now, 1) {
                    self.call(Duration::ZERO);
                }
                let ready = self.clients[&client].bucket.wait_for(self.now, 1);
                let pause = match ready.filter(|_| !self.fails) {
                    Some(pause) => pause.max(Duration::from_nanos(1)),
                    None => Duration::from_micros(self.random.random_range(100..200_000)),
                };
                self.after(pause, Event::Spend(client, token));
            }
            Event::Demand => self.demand(),
            // Of a client or an owner that is gone.
            Event::Beat(..)
            | Event::Answered(..)
            | Event::Superseded(..)
            | Event::Proposed(..)
            | Event::Decided(..)
            | Event::Spend(..) => {}
        }
    }

    /// A call begins after `late` at most, and arrives within the guard.
    fn call(&mut self, late: Duration) {
        let limit = self.margins;
        let most = if late.is_zero() {
            delay_of(&limit.with_steady_guard())
        } else {
            late + limit.guard()
        };
        let nanos = u64::try_from(most.as_nanos()).unwrap();
        let delay = if self.fails { self.random.random_range(0..=nanos) } else { 0 };
        self.arrivals.push(self.now.as_nanos() + delay);
    }

    fn demand(&mut self) {
        let limits = Limits::from(self.margins);
        let delivery = self.margins.delivery_bound();
        let demand = Demand {
            limits,
            delivery,
            least: Cost::ONE,
            most: Cost::of(7),
            class: Default::default(),
        };
        let slots = Action::Slots {
            returns: Vec::new(),
            starts: Vec::new(),
            reports: Vec::new(),
            demand: Some(demand),
        };
        let verdict = self.propose(slots);
        if let Verdict::Charged { cost, .. } = verdict {
            for _ in 0..cost.units {
                self.call(delivery);
                self.queued += 1;
            }
        }
        self.after(Duration::from_millis(10), Event::Demand);
    }

    fn propose(&mut self, action: Action) -> Verdict {
        self.batches += 1;
        let number = BatchNumber(NonZeroU64::new(self.batches).unwrap());
        let epoch = self.ledger.ring().epoch();
        let proposals = vec![Proposal { epoch, key: self.key.clone(), action }];
        let outcome =
            self.commit(Command::Propose(Batch { owner: OWNER, number, proposals, unanswered: 0 }));
        let CommandOutcome::Verdicts(mut verdicts) = outcome else { panic!("{outcome:?}") };
        verdicts.pop().unwrap()
    }

    fn commit(&mut self, command: Command) -> CommandOutcome {
        self.numbered += 1;
        let stamp = LedgerTime::from_nanos(self.now.as_nanos());
        let entry = LedgerEntry { stamp, commands: vec![command] };
        self.ledger.apply(LogIndex(self.numbered), &entry).pop().unwrap()
    }
}

fn id(client: usize) -> ClientId {
    ClientId((client % TWIN) as u128)
}
