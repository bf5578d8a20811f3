//! A real shard with a real ledger, in virtual time. Nothing is lost between them.

use std::cell::Cell;
use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Batch, BatchNumber, Command, CommandOutcome, Ledger, LedgerEntry, Level, Policies, Proposal,
    Verdict,
};
use turnstile_engine::accounting::limiter::Limiter;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{
    Epoch, Grant, Incarnation, LogIndex, NodeId, OwnerGeneration, RequestId, Sequence, ShardCount,
    ShardId,
};
use turnstile_engine::model::hold::HoldId;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::ring::Ring;
use turnstile_engine::model::scope::Scoping;
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::session::Worker;
use turnstile_engine::scheduling::shard::{
    Effect, NodeView, ProposalResult, ReplyChannel, Shard, ShardConfig,
};
use turnstile_engine::scheduling::throttle::{
    Acquire, LedgerClock, Patience, Refusal, ThrottleConfig,
};

const NODE: Incarnation = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };
const BOUND: usize = 1_000_000;

/// A sliding window without margins.
pub(crate) fn exact_limit(count: u32, window: Duration) -> RateLimit {
    let limit = RateLimit::new(count, window).unwrap().with_guard(Duration::ZERO).unwrap();
    limit.with_delivery_bound(Duration::ZERO).unwrap()
}

/// The caller of a request, known by a number.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    pub(crate) number: usize,
    pub(crate) is_gone: Rc<Cell<bool>>,
    /// `None` for a worker that is always present and prompt.
    pub(crate) worker: Option<Arc<Worker>>,
}

impl ReplyChannel for Caller {
    fn is_present(&self, _: Timestamp, _: Duration) -> bool {
        true
    }

    fn is_worker_present(&self, now: Timestamp, silence: Duration) -> bool {
        self.worker.as_ref().is_none_or(|worker| worker.is_present(now, silence))
    }

    fn lateness(&self) -> Duration {
        self.worker.as_ref().map(|worker| worker.lateness()).unwrap_or_default()
    }

    fn usual_gap(&self) -> Duration {
        self.worker.as_ref().map(|worker| worker.usual_gap()).unwrap_or_default()
    }

    fn is_closed(&self) -> bool {
        self.is_gone.get()
    }
}

/// A request of niceness 0 and cost 1 that waits without a bound.
pub(crate) fn request(number: usize, limits: &Limits, scoping: Option<Scoping>) -> Acquire<Caller> {
    // Spreads the ids as random ones would be.
    let id = (number as u128 + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835);
    Acquire {
        request: RequestId::new(id),
        terms: Terms {
            retryable: false,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::URGENT,
            cost: Cost::ONE,
            limits: limits.clone(),
            scoping,
            label: None,
        },
        attempt: None,
        waited: Duration::ZERO,
        ranks_by: None,
        patience: Patience::Endless,
        ticket: None,
        reply: Caller { number, is_gone: Rc::default(), worker: None },
    }
}

/// What the shard reads of its node.
pub(crate) struct Replica {
    pub(crate) ledger: Ledger,
    ring: Arc<Ring>,
    applied_at: Timestamp,
}

impl NodeView for Replica {
    fn ring(&self) -> Arc<Ring> {
        Arc::clone(&self.ring)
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
        0
    }
}

fn config(generation: u64, ledger: &Ledger, applied_at: Timestamp) -> ShardConfig {
    ShardConfig {
        id: ShardId { node: NODE.node, index: 0 },
        throttle_config: ThrottleConfig { max_waiters: BOUND, strict_limits: false },
        max_keys: BOUND,
        sequence: Sequence::after(OwnerGeneration::new(generation), 0),
        ledger_clock: LedgerClock::starting(ledger.now(), applied_at),
        respawned_at: None,
    }
}

/// The owner of one connection.
pub(crate) struct Owner {
    pub(crate) key: ConnectionKey,
    pub(crate) shard: Shard<Caller>,
    pub(crate) replica: Replica,
    pub(crate) now: Timestamp,
    /// How long the next proposals take to their commit.
    pub(crate) commit_delay: Duration,
    /// The answers so far, each with the number of its caller.
    pub(crate) answers: Vec<(usize, Result<Grant, Refusal>)>,
    /// The holds that the shard has left to the next owner.
    pub(crate) ended_holds: Vec<(ConnectionKey, HoldId)>,
    /// Each proposal with the times at which it was made and will be committed.
    in_flight: VecDeque<(Proposal, Timestamp, Timestamp)>,
    entries: u64,
}

impl Owner {
    pub(crate) fn new() -> Self {
        Self::of_generation(0)
    }

    /// Owners of different generations do not know the numbers in each other's tickets.
    pub(crate) fn of_generation(generation: u64) -> Self {
        let now = Timestamp::from_nanos(0);
        let mut ledger = Ledger::new();
        let join =
            Command::Join { incarnation: NODE, shards: ShardCount::MIN, seen: Epoch::default() };
        let commands = vec![join, Command::RaiseLevel { to: Level::newest() }];
        ledger.apply(LogIndex(1), &LedgerEntry { stamp: LedgerTime::ZERO, commands });
        let config = config(generation, &ledger, now);
        let replica = Replica { ring: Arc::new(ledger.ring().clone()), ledger, applied_at: now };
        Self {
            key: ConnectionKey::new("platform", "connection").unwrap(),
            shard: Shard::new(config, &replica),
            replica,
            // Any grace for the waiters of a former owner is over.
            now: now + Duration::from_secs(60),
            commit_delay: Duration::ZERO,
            answers: Vec::new(),
            ended_holds: Vec::new(),
            in_flight: VecDeque::new(),
            entries: 1,
        }
    }

    pub(crate) fn acquire(&mut self, acquire: Acquire<Caller>) {
        self.shard.acquire(self.now, &self.key, acquire, &self.replica);
        self.perform_effects();
    }

    /// Handles the next commit or wake that is due by `until`. If there is none, sets the clock to
    /// `until` and returns `false`.
    pub(crate) fn step(&mut self, until: Timestamp) -> bool {
        let commit_at = self.in_flight.front().map(|(_, _, at)| *at);
        let next = commit_at.into_iter().chain(self.shard.next_wake()).min();
        let Some(at) = next.filter(|at| *at <= until) else {
            self.now = until;
            return false;
        };
        self.now = self.now.max(at);
        if let Some((proposal, proposed_at, _)) = self.in_flight.pop_front_if(|entry| entry.2 == at)
        {
            let key = proposal.key.clone();
            let verdict = self.commit(proposal);
            self.shard.on_verdicts(self.now, vec![ProposalResult { key, verdict, proposed_at }]);
        } else {
            self.shard.wake(self.now);
        }
        self.perform_effects();
        true
    }

    pub(crate) fn commit(&mut self, proposal: Proposal) -> Verdict {
        self.commit_together(vec![proposal]).remove(0)
    }

    pub(crate) fn commit_together(&mut self, proposals: Vec<Proposal>) -> Vec<Verdict> {
        let number = BatchNumber(NonZeroU64::new(self.entries).unwrap());
        let count = proposals.len();
        let batch = Batch { owner: NODE, number, proposals, unanswered: 0 };
        let outcome = self.apply(Command::Propose(batch));
        if outcome == CommandOutcome::NotMember {
            return vec![Verdict::Moved { epoch: self.replica.ring.epoch() }; count];
        }
        let CommandOutcome::Verdicts(verdicts) = outcome else {
            panic!("a batch gets verdicts, not {outcome:?}")
        };
        verdicts
    }

    pub(crate) fn apply(&mut self, command: Command) -> CommandOutcome {
        self.entries += 1;
        self.replica.applied_at = self.now;
        let stamp = LedgerTime::from_nanos(self.now.as_nanos());
        let entry = LedgerEntry { stamp, commands: vec![command] };
        self.replica.ledger.apply(LogIndex(self.entries), &entry).remove(0)
    }

    pub(crate) fn perform_effects(&mut self) {
        for effect in self.shard.take_effects() {
            match effect {
                Effect::Propose(proposal) => {
                    self.in_flight.push_back((proposal, self.now, self.now + self.commit_delay));
                }
                Effect::Grant { reply, grant, .. } => self.answers.push((reply.number, Ok(grant))),
                Effect::Refuse { reply, refusal } => {
                    self.answers.push((reply.number, Err(refusal)));
                }
                Effect::EndHold { key, id } => self.ended_holds.push((key, id)),
                Effect::TooManyKeys { .. } => panic!("more than {BOUND} keys"),
                Effect::LimitsDiffer { .. } | Effect::Moved { .. } => {}
            }
        }
    }

    /// Applies the oldest proposal in flight, and loses the verdict.
    #[allow(dead_code, reason = "benchmarks do not need it")]
    pub(crate) fn commit_unanswered(&mut self) {
        self.commit(self.in_flight.front().unwrap().0.clone());
    }

    /// Takes the node out of the ring, so that its connection moves away.
    pub(crate) fn leave_ring(&mut self) {
        let incarnation = Incarnation { node: NodeId::new(2), ..NODE };
        let seen = self.replica.ring.epoch();
        self.apply(Command::Join { incarnation, shards: ShardCount::MIN, seen });
        self.apply(Command::MarkDown { incarnation: NODE });
        self.replica.ring = Arc::new(self.replica.ledger.ring().clone());
        self.shard.ring_changed(self.now, &self.replica);
        self.perform_effects();
    }

    /// Replaces the shard by one that has only the ledger. Its waiters get no answer.
    #[allow(dead_code, reason = "benchmarks do not need it")]
    pub(crate) fn fail_over(&mut self) {
        let config = config(self.entries, &self.replica.ledger, self.replica.applied_at);
        self.shard = Shard::new(config, &self.replica);
        self.in_flight.clear();
    }

    /// Whether no proposal is in flight.
    #[allow(dead_code, reason = "benchmarks do not need it")]
    pub(crate) fn is_settled(&self) -> bool {
        self.in_flight.is_empty()
    }
}
