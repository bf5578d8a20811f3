//! Tests of one connection, as tables of (millisecond, input, expected output). The connection is
//! polled after each input, as its owner does.

mod backlog;
mod expired;
mod headroom;
mod late_workers;
mod limits;
mod looks;
mod order;
mod patience;
mod policy;
mod prefetch;
mod proposal;
mod requests;
mod resends;
mod starts;
mod suspension;
mod tickets;

use std::collections::{BTreeMap, BTreeSet};

use super::*;
use crate::accounting::ledger::Demand;
use crate::accounting::limiter::CallsReport;
use crate::base::time::Timestamp;
use crate::model::cost::Cost;
use crate::model::rate::Limits;
use crate::model::rate::Niceness;
use crate::model::rate::RateLimit;
use crate::model::terms::Terms;

/// An input of the connection.
#[derive(Debug, Clone)]
enum In {
    /// A request arrives.
    Acquire(Acquire<u32>),
    /// A waiting request is cancelled.
    Cancel(u128),
    /// The ledger has charged this cost.
    Charged(Cost),
    /// The ledger has no capacity before this millisecond.
    NotBefore(u64),
    /// The ledger has applied a proposal that demanded no slots.
    Done,
    /// The ledger has rejected the proposal because the ring has changed.
    Moved,
    /// The connection moves to another owner.
    HandOver,
    /// The ledger has committed a pause until this millisecond.
    Pause(u64),
    /// The ledger has committed a pause without an end.
    PauseUntilResumed,
    Resume,
    /// An operator has set or deleted limits.
    SetPolicy(Option<Limits>),
    /// The grant of this request arrived too late, and the request is queued again.
    Expired(u128),
    /// The call of this request started when its grant was this many milliseconds old.
    Started(u128, u64),
    /// The slot of this request was returned unused.
    Unused(u128),
    /// The callers behind these replies fall silent.
    Silent(&'static [u32]),
    /// Only the callers behind these replies are silent. All others are heard from again.
    SilentOnly(&'static [u32]),
    /// Time has passed.
    Wake,
}

/// An output of the connection. Replies and requests are identified by their numbers.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Out {
    Release(u32),
    Refuse(u32, Refusal),
    /// Slots are returned to the ledger.
    Return(u64),
    /// Slots are demanded from the ledger: at least, at most.
    Demand(u64, u64),
}
use Out::{Demand as Demands, Refuse, Release, Return as Returns};

fn demands(count: u64) -> Out {
    Demands(1, count)
}

fn charged(units: u64) -> In {
    In::Charged(Cost::of(units))
}

fn wait(request: u128) -> Acquire<u32> {
    at_niceness(request, 5)
}

fn at_niceness(request: u128, niceness: u32) -> Acquire<u32> {
    Acquire {
        ticket: None,
        request: RequestId::new(request),
        terms: Terms {
            retryable: true,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::new(niceness),
            cost: Cost::ONE,
            limits: limits(&[(2, 10)]),
            scoping: None,
            label: None,
        },
        attempt: None,
        waited: Duration::ZERO,
        ranks_by: None,
        patience: Patience::Endless,
        reply: u32::try_from(request).unwrap(),
    }
}

fn costly(request: u128, units: u64) -> Acquire<u32> {
    wait(request).with(|terms| terms.cost = Cost::of(units))
}

fn try_once(request: u128) -> Acquire<u32> {
    Acquire { patience: Patience::Never, ..wait(request) }
}

fn with_deadline(request: u128, deadline: u64) -> Acquire<u32> {
    Acquire { patience: Patience::Deadline(local(deadline)), ..wait(request) }
}

fn with_max_wait(request: u128, latest: u64) -> Acquire<u32> {
    Acquire { patience: Patience::MaxWait(local(latest)), ..wait(request) }
}

fn with_limits(acquire: Acquire<u32>, stated: &[(u32, u64)]) -> Acquire<u32> {
    Acquire { terms: Terms { limits: limits(stated), ..acquire.terms }, ..acquire }
}

/// Limits of (count, seconds) without margins.
fn limits(stated: &[(u32, u64)]) -> Limits {
    Limits::new(stated.iter().map(|&(count, seconds)| bare(count, seconds))).unwrap()
}

fn bare(count: u32, seconds: u64) -> RateLimit {
    let limit = RateLimit::new(count, Duration::from_secs(seconds)).unwrap();
    limit.with_delivery_bound(Duration::ZERO).unwrap().with_guard(Duration::ZERO).unwrap()
}

/// Sets a limit of 2 in 10 s with a delivery bound of 100 ms and a guard of 55 ms.
fn with_margins(acquire: Acquire<u32>) -> Acquire<u32> {
    let limit =
        RateLimit::new(2, Duration::from_secs(10)).unwrap().with_delivery_bound(ms(100)).unwrap();
    let limit = limit.with_guard(ms(55)).unwrap();
    Acquire { terms: Terms { limits: Limits::new([limit]).unwrap(), ..acquire.terms }, ..acquire }
}

const fn local(millis: u64) -> Timestamp {
    Timestamp::from_nanos(millis * 1_000_000)
}

const fn ledger(millis: u64) -> LedgerTime {
    LedgerTime::from_nanos(millis * 1_000_000)
}

const fn now(millis: u64) -> Now {
    Now { local: local(millis), ledger: ledger(millis) }
}

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

const fn not_now(retry_after_millis: u64) -> Refusal {
    Refusal::NotNow { retry_after: ms(retry_after_millis), blocked_by: Blocker::Queue, scope: None }
}

/// A connection, with everything that its owner keeps for it.
struct Owner {
    throttle: Throttle<u32>,
    sequence: Sequence,
    config: ThrottleConfig,
    slowest: Duration,
    /// All requests so far. `grants` has the last grant of each.
    acquires: BTreeMap<u128, Acquire<u32>>,
    grants: BTreeMap<u128, Grant>,
    demand: Option<Demand>,
    /// The reports of the last proposal.
    reported: Vec<CallsReport>,
    /// What blocked the last refused request.
    blocked_by: Option<Blocker>,
    workers: TestWorkers,
}

impl Owner {
    fn of(throttle: Throttle<u32>) -> Self {
        let config = ThrottleConfig { max_waiters: 100, strict_limits: false };
        let sequence = Sequence::default();
        let slowest = Duration::ZERO;
        let acquires = BTreeMap::new();
        let grants = BTreeMap::new();
        Self {
            throttle,
            sequence,
            config,
            slowest,
            acquires,
            grants,
            demand: None,
            reported: Vec::new(),
            blocked_by: None,
            workers: TestWorkers::default(),
        }
    }

    fn new() -> Self {
        Self::of(Throttle::new(Limiter::default()))
    }

    /// Applies one input and polls the connection. Returns the effects in order, then the proposal.
    fn step(&mut self, millis: u64, input: In) -> Vec<Out> {
        let now = now(millis);
        let mut effects = Vec::new();
        match input {
            In::Acquire(acquire) => {
                self.acquires.insert(acquire.request.get(), acquire.clone());
                self.throttle.acquire(now, acquire, self.config, &mut self.sequence, &mut effects);
            }
            In::Cancel(request) => {
                self.throttle.cancel(RequestId::new(request), |_| true).expect("it waits");
            }
            In::Charged(cost) => {
                self.verdict(now, &Verdict::Charged { stamp: now.ledger, cost }, &mut effects)
            }
            In::NotBefore(at) => self.verdict(
                now,
                &Verdict::NotBefore { stamp: now.ledger, at: ledger(at) },
                &mut effects,
            ),
            In::Done => self.verdict(now, &Verdict::Done { stamp: now.ledger }, &mut effects),
            In::Moved => self.verdict(
                now,
                &Verdict::Moved { epoch: crate::model::grant::Epoch::default() },
                &mut effects,
            ),
            In::HandOver => while !self.throttle.hand_over(&mut effects) {},
            In::SetPolicy(policy) => {
                self.throttle.set_policy(now, policy.map(Policy::replacing_all), &mut effects)
            }
            In::Resume => self.throttle.adjusted(now.ledger, &AdjustmentOutcome::Resumed),
            In::PauseUntilResumed => self
                .throttle
                .adjusted(now.ledger, &AdjustmentOutcome::Paused { until: LedgerTime::END }),
            In::Pause(until) => self
                .throttle
                .adjusted(now.ledger, &AdjustmentOutcome::Paused { until: ledger(until) }),
            In::Started(request, age) => {
                let Grant { charge, grant_number, .. } = self.grants[&request];
                // The call returns immediately, but a stated guard still counts in full.
                let limits = &self.acquires[&request].terms.limits;
                let is_default = limits.iter().all(|limit| limit.configured_guard().is_none());
                let report =
                    CallReport { age: ms(age), duration: is_default.then_some(Duration::ZERO) };
                self.throttle.reported(now, charge, grant_number, report);
            }
            In::Expired(request) => {
                let acquire = self.acquires[&request].clone();
                self.throttle.requeue(
                    now,
                    &self.grants[&request],
                    acquire,
                    &mut self.sequence,
                    &mut effects,
                );
            }
            In::Unused(request) => {
                self.throttle.give_back(now, RequestId::new(request), &self.grants[&request], None)
            }
            In::Silent(replies) => self.workers.absent.extend(replies),
            In::SilentOnly(replies) => {
                self.workers.absent = replies.iter().copied().collect();
                self.throttle.recall(now, self.slowest, &mut self.sequence, &self.workers);
            }
            In::Wake => {}
        }
        let action =
            self.throttle.poll(now, self.slowest, &mut self.sequence, &mut effects, &self.workers);
        let mut out: Vec<Out> = effects.into_iter().map(|effect| self.note(effect)).collect();
        self.demand = None;
        if let Some(Action::Slots { returns, reports, demand, .. }) = action {
            self.reported = reports;
            out.extend(returns.iter().map(|given_back| Returns(given_back.cost.units)));
            out.extend(demand.iter().map(|ask| Demands(ask.least.units, ask.most.units)));
            self.demand = demand;
        } else {
            self.expect_no_spin(now, !out.is_empty());
        }
        out
    }

    fn verdict(&mut self, now: Now, verdict: &Verdict, effects: &mut Vec<Effect<u32>>) {
        self.throttle.verdict(
            now,
            self.slowest,
            verdict,
            &mut self.sequence,
            effects,
            &self.workers,
        );
    }

    fn note(&mut self, effect: Effect<u32>) -> Out {
        match effect {
            Effect::Grant { reply, request, grant, .. } => {
                self.grants.insert(request.get(), grant);
                Release(reply)
            }
            // The tables leave out what blocks a request. This has tests of its own.
            Effect::Refuse { reply, refusal: Refusal::NotNow { retry_after, blocked_by, .. } } => {
                self.blocked_by = Some(blocked_by);
                Refuse(
                    reply,
                    Refusal::NotNow { retry_after, blocked_by: Blocker::Queue, scope: None },
                )
            }
            Effect::Refuse { reply, refusal } => Refuse(reply, refusal),
        }
    }

    /// Checks that a connection without a proposal does not want to wake immediately, again and
    /// again.
    fn expect_no_spin(&self, now: Now, changed: bool) {
        let wake = self.throttle.next_wake(now);
        let is_later = wake.is_none_or(|at| at > now.local);
        assert!(
            is_later || changed,
            "nothing to propose at {now:?}, but the next wake is at {wake:?}"
        );
    }

    /// Checks a table: at each millisecond one input, and the complete output.
    #[track_caller]
    fn expect(&mut self, rows: &[(u64, In, &[Out])]) {
        for (row, (millis, input, expected)) in rows.iter().enumerate() {
            assert_eq!(
                self.step(*millis, input.clone()),
                *expected,
                "row {row} at {millis} ms: {input:?}"
            );
        }
    }
}

#[derive(Default)]
struct TestWorkers {
    /// The replies whose callers are silent for too long for a delivery bound of 100 ms.
    absent: BTreeSet<u32>,
    /// The lateness of the workers behind some replies.
    late: BTreeMap<u32, Duration>,
    /// Whether that lateness comes from missed grants, and not from gaps between timestamps.
    has_regular_timestamps: bool,
}

impl Workers<u32> for TestWorkers {
    fn is_present(&self, reply: &u32, bound: Duration) -> bool {
        !self.absent.contains(reply) || bound > ms(100)
    }

    fn lateness(&self, reply: &u32) -> Duration {
        self.late.get(reply).copied().unwrap_or_default()
    }

    fn usual_gap(&self, reply: &u32) -> Duration {
        if self.has_regular_timestamps { Duration::ZERO } else { self.lateness(reply) }
    }
}

fn acquire(acquire: Acquire<u32>) -> In {
    In::Acquire(acquire)
}

/// An owner whose limit of 2 in 10 s was used up at 0 ms by the requests 91 and 92.
fn full_owner() -> Owner {
    let mut owner = Owner::new();
    owner.expect(&[
        (0, acquire(wait(91)), &[demands(1)]),
        (0, acquire(wait(92)), &[]),
        (0, charged(1), &[Release(91), demands(1)]),
        (0, charged(1), &[Release(92)]),
    ]);
    owner
}
