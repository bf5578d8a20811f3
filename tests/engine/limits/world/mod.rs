//! One connection with its owner, the ledger and the workers, in virtual time.
//!
//! ```text
//! caller ─► throttle ─► batch ─(commit delay, may be lost)─► ledger ─(answer delay)─► throttle
//! throttle ─(delivery delay)─► worker ─► platform
//! ```
//!
//! All delays and losses are drawn beforehand ([`Fate`], [`Delivery`]), so the same input gives the
//! same run.

mod inputs;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU64;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Action, Batch, BatchNumber, Command, CommandOutcome, Ledger, LedgerEntry, Proposal, Verdict,
};
use turnstile_engine::accounting::limiter::Limiter;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{
    CallReport, Grant, Incarnation, LogIndex, NodeId, Sequence, ShardCount,
};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::Limits;
use turnstile_engine::scheduling::throttle::{
    Acquire, Effect, LedgerClock, Now, SlowestDelivery, Throttle,
};

use crate::limits::fate::{Delivery, Fate, GrantRecord, Loss, Start};

#[derive(Debug)]
enum Event {
    Commit { batch: Batch, fate: Fate },
    Answered { verdict: Verdict, number: BatchNumber },
    Delivered { grant: Grant, acquire: Acquire<usize>, delivery: Delivery },
    Started { grant: Grant, age: Duration },
}

/// How long an owner waits for an answer before it sends a proposal again.
const RESEND: Duration = Duration::from_millis(40);

pub(crate) struct World {
    pub(crate) ledger: Ledger,
    pub(crate) throttle: Throttle<usize>,
    pub(crate) now: Timestamp,
    pub(crate) fates: VecDeque<Fate>,
    pub(crate) deliveries: VecDeque<Delivery>,
    pub(crate) starts: Vec<Start>,
    pub(crate) grants: Vec<GrantRecord>,
    /// What the ledger has charged, and what was returned to it.
    pub(crate) charged: Cost,
    pub(crate) returned: Cost,
    /// How many answers each call got.
    pub(crate) reply_counts: Vec<u32>,
    /// How far ledger time is behind the clock.
    lag: Duration,
    acquires: Vec<Acquire<usize>>,
    /// Calls of workers that are disconnected.
    silent: BTreeSet<usize>,
    sequence: Sequence,
    clock: LedgerClock,
    slowest: SlowestDelivery,
    guard: Duration,
    key: ConnectionKey,
    owner: Incarnation,
    index: u64,
    number: u64,
    /// The number of the last batch with an answer. A repeated answer charges nothing.
    answered: u64,
    proposed_at: Timestamp,
    events: BTreeMap<(Timestamp, u64), Event>,
    scheduled: u64,
    wake_at: Option<Timestamp>,
}

impl World {
    pub(crate) fn new(limits: &Limits) -> Self {
        let owner = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };
        let mut world = Self {
            ledger: Ledger::new(),
            throttle: Throttle::new(Limiter::default()),
            now: Timestamp::from_nanos(1_000_000_000),
            fates: VecDeque::new(),
            deliveries: VecDeque::new(),
            starts: Vec::new(),
            grants: Vec::new(),
            charged: Cost::ZERO,
            returned: Cost::ZERO,
            reply_counts: Vec::new(),
            lag: Duration::ZERO,
            acquires: Vec::new(),
            silent: BTreeSet::new(),
            sequence: Sequence::default(),
            clock: LedgerClock::starting(LedgerTime::ZERO, Timestamp::ZERO),
            slowest: SlowestDelivery::default(),
            guard: limits
                .iter()
                .map(|limit| limit.guard())
                .min()
                .expect("a connection has a limit"),
            key: ConnectionKey::new("platform", "connection").unwrap(),
            owner,
            index: 0,
            number: 0,
            answered: 0,
            proposed_at: Timestamp::ZERO,
            events: BTreeMap::new(),
            scheduled: 0,
            wake_at: None,
        };
        world.apply(Command::Join {
            incarnation: owner,
            shards: ShardCount::MIN,
            seen: turnstile_engine::model::grant::Epoch::default(),
        });
        world
    }

    /// Handles all events until `until`, then sets the clock to it.
    pub(crate) fn run_until(&mut self, until: Timestamp) {
        while self.next_at().is_some_and(|at| at <= until) {
            self.step();
        }
        self.now = until;
    }

    /// Handles all events.
    pub(crate) fn run_to_end(&mut self) {
        let mut steps = 0;
        while self.next_at().is_some() {
            self.step();
            steps += 1;
            assert!(steps < 20_000, "the run does not end");
        }
    }

    pub(crate) fn next_at(&self) -> Option<Timestamp> {
        let event = self.events.keys().next().map(|&(at, _)| at);
        event.into_iter().chain(self.wake_at).min()
    }

    /// Handles the next event or wake.
    pub(crate) fn step(&mut self) {
        let event_at = self.events.keys().next().map(|&(at, _)| at);
        if event_at.is_none() || self.wake_at.is_some_and(|wake| Some(wake) < event_at) {
            self.now = self.now.max(self.wake_at.take().expect("there is a next event"));
            self.run_owner(Vec::new());
            return;
        }
        if let Some(((at, _), event)) = self.events.pop_first() {
            self.now = self.now.max(at);
            self.handle(event);
        }
    }

    fn handle(&mut self, event: Event) {
        let mut effects = Vec::new();
        match event {
            Event::Commit { batch, fate } => {
                let sent_again = Event::Commit {
                    batch: batch.clone(),
                    fate: Fate { loss: Loss::Nothing, ..fate },
                };
                match fate.loss {
                    Loss::Proposal => return self.schedule(RESEND, sent_again),
                    Loss::Answer => self.schedule(RESEND, sent_again),
                    Loss::Repeated => self.schedule(RESEND * 3, sent_again),
                    Loss::Nothing => {}
                }
                let number = batch.number;
                let CommandOutcome::Verdicts(verdicts) = self.apply(Command::Propose(batch)) else {
                    return;
                };
                if !matches!(fate.loss, Loss::Answer) {
                    let [verdict] = verdicts.try_into().expect("one verdict for one proposal");
                    self.schedule(fate.reply_after, Event::Answered { verdict, number });
                }
                return;
            }
            Event::Answered { number, .. } if number.0.get() != self.number => return,
            Event::Answered { verdict, number } => {
                self.slowest.observe(self.now, self.now.saturating_since(self.proposed_at));
                if let Some(stamp) = stamp_of(&verdict) {
                    self.clock.observe(stamp, self.proposed_at, self.now);
                }
                let is_first =
                    std::mem::replace(&mut self.answered, number.0.get()) < number.0.get();
                if let Verdict::Charged { cost, .. } = verdict
                    && is_first
                {
                    self.charged = self.charged + cost;
                }
                let now = self.clocks();
                let workers = Silent(&self.silent);
                self.throttle.verdict(
                    now,
                    Duration::ZERO,
                    &verdict,
                    &mut self.sequence,
                    &mut effects,
                    &workers,
                );
            }
            Event::Delivered { grant, acquire, delivery } => {
                self.deliver(&grant, acquire, delivery, &mut effects)
            }
            Event::Started { grant, age } => {
                let report = CallReport::started_at(age);
                self.throttle.reported(self.clocks(), grant.charge, grant.grant_number, report);
            }
        }
        self.run_owner(effects);
    }

    fn deliver(
        &mut self,
        grant: &Grant,
        acquire: Acquire<usize>,
        delivery: Delivery,
        effects: &mut Vec<Effect<usize>>,
    ) {
        self.slowest.observe(self.now, self.now.saturating_since(grant.proposed_at));
        if delivery.unused {
            self.throttle.give_back(self.clock.now(self.now), acquire.request, grant, None);
            self.answer(acquire.reply);
        } else if grant.is_expired(self.now) {
            self.throttle.requeue(self.clocks(), grant, acquire, &mut self.sequence, effects);
        } else {
            let latency = self.guard / 1000 * delivery.latency_per_mille.min(1000);
            self.starts.push(Start {
                request: acquire.request,
                cost: grant.cost,
                reached_at: self.now + latency,
            });
            if let Some(after) = delivery.reported_after {
                let age = self.now.saturating_since(grant.proposed_at);
                self.schedule(after, Event::Started { grant: *grant, age });
            }
            self.answer(acquire.reply);
        }
    }

    /// Performs the effects and polls the throttle. Then sends its proposal or notes the next wake.
    fn run_owner(&mut self, mut effects: Vec<Effect<usize>>) {
        let now = self.clocks();
        let slowest = self.slowest.get(self.now);
        let workers = Silent(&self.silent);
        let action = self.throttle.poll(now, slowest, &mut self.sequence, &mut effects, &workers);
        let changed = !effects.is_empty();
        for effect in effects {
            self.perform(effect);
        }
        self.wake_at = self.throttle.next_wake(now);
        if let Some(action) = action {
            if let Action::Slots { returns, .. } = &action {
                self.returned =
                    returns.iter().fold(self.returned, |sum, returned| sum + returned.cost);
            }
            let batch = self.batch(action);
            self.proposed_at = self.now;
            let fate = self.fates.pop_front().unwrap_or_default();
            self.schedule(fate.commit_after, Event::Commit { batch, fate });
        } else if !self.is_proposal_pending() {
            let spins = self.wake_at.is_some_and(|at| at <= self.now) && !changed;
            assert!(
                !spins,
                "nothing to propose at {now:?}, but the next wake is at {:?}",
                self.wake_at
            );
        }
    }

    fn perform(&mut self, effect: Effect<usize>) {
        match effect {
            Effect::Refuse { reply, .. } => self.answer(reply),
            Effect::Grant { reply, request, grant, .. } => {
                let acquire = self.acquires[reply].clone();
                assert_eq!(acquire.request, request);
                assert!(!grant.is_expired(self.now), "granted although it is expired");
                assert!(!self.silent.contains(&reply), "granted to a disconnected worker");
                let arrival = grant.arrival.get();
                let requeued_at = grant.requeued_at.get();
                self.grants.push(GrantRecord {
                    niceness: grant.niceness,
                    arrival,
                    requeued_at,
                    grant_number: grant.grant_number.get(),
                });
                let delivery = self.deliveries.pop_front().unwrap_or_default();
                self.schedule(delivery.after, Event::Delivered { grant, acquire, delivery });
            }
        }
    }

    fn answer(&mut self, reply: usize) {
        self.reply_counts[reply] += 1;
        assert_eq!(self.reply_counts[reply], 1, "call {reply} is answered twice");
    }

    fn clocks(&self) -> Now {
        self.clock.now(self.now)
    }

    /// Whether the owner could unload the connection.
    pub(crate) fn is_idle(&mut self) -> bool {
        let now = self.clocks();
        self.throttle.is_idle(now)
    }

    /// Whether a proposal is in flight.
    fn is_proposal_pending(&self) -> bool {
        self.events
            .values()
            .any(|event| matches!(event, Event::Commit { .. } | Event::Answered { .. }))
    }

    fn batch(&mut self, action: Action) -> Batch {
        self.number += 1;
        let proposals =
            vec![Proposal { epoch: self.ledger.ring().epoch(), key: self.key.clone(), action }];
        let number = BatchNumber(NonZeroU64::new(self.number).expect("counted from 1"));
        Batch { owner: self.owner, number, proposals, unanswered: 0 }
    }

    fn schedule(&mut self, after: Duration, event: Event) {
        self.scheduled += 1;
        self.events.insert((self.now + after, self.scheduled), event);
    }

    pub(crate) fn apply(&mut self, command: Command) -> CommandOutcome {
        self.index += 1;
        let stamp = LedgerTime::from_nanos(self.now.as_nanos()).saturating_sub(self.lag);
        let mut answers = self
            .ledger
            .apply(LogIndex(self.index), &LedgerEntry { stamp, commands: vec![command] });
        answers.pop().expect("one answer for one command")
    }
}

fn stamp_of(verdict: &Verdict) -> Option<LedgerTime> {
    match verdict {
        Verdict::Charged { stamp, .. }
        | Verdict::NotBefore { stamp, .. }
        | Verdict::AwaitsSave(stamp)
        | Verdict::Done { stamp }
        | Verdict::Adjusted { stamp, .. }
        | Verdict::Leased { stamp, .. } => Some(*stamp),
        Verdict::Scoped(scoped) => Some(scoped.stamp),
        Verdict::Moved { .. } => None,
    }
}

/// Prompt workers, of which those behind these replies are silent.
struct Silent<'a>(&'a BTreeSet<usize>);

impl turnstile_engine::scheduling::throttle::Workers<usize> for Silent<'_> {
    fn is_present(&self, reply: &usize, _: Duration) -> bool {
        !self.0.contains(reply)
    }

    fn lateness(&self, _: &usize) -> Duration {
        Duration::ZERO
    }
}
