//! Tests of the ledger: membership, batches, charges and snapshots.

#![expect(clippy::wildcard_enum_match_arm, reason = "a test names the outcome it expects")]

mod allocation;
mod cold_start;
mod declaring;
mod forgetting;
mod importing;
mod members;
mod reconciling;
mod reserve;
mod returns;
mod saves;
mod sizes;
mod steps;
mod upstreams;

use std::num::NonZeroU64;

use super::*;
use crate::model::cost::{Cost, Dimension};
use crate::model::grant::{Charge, Incarnation, ShardCount};
use crate::model::rate::{Limits, RateLimit};

const NODE: NodeId = NodeId::new(1);
const OTHER: NodeId = NodeId::new(2);

fn run(node: NodeId, run: u64) -> Incarnation {
    Incarnation { node, run: NonZeroU64::new(run).unwrap() }
}

fn key(name: &str) -> ConnectionKey {
    ConnectionKey::new("slack", name).unwrap()
}

fn at(millis: u64) -> LedgerTime {
    LedgerTime::from_nanos(millis * 1_000_000)
}

/// A limit with neither delivery bound nor guard.
fn per(count: u32, millis: u64) -> Limits {
    let limit = RateLimit::new(count, Duration::from_millis(millis)).unwrap();
    let bare =
        limit.with_delivery_bound(Duration::ZERO).unwrap().with_guard(Duration::ZERO).unwrap();
    Limits::new([bare]).unwrap()
}

fn demand(units: u64, limits: &Limits) -> Action {
    let cost = Cost::of(units);
    let demand = Demand {
        limits: limits.clone(),
        delivery: Duration::ZERO,
        least: cost,
        most: cost,
        class: Default::default(),
    };
    Action::Slots {
        returns: Vec::new(),
        starts: Vec::new(),
        reports: Vec::new(),
        demand: Some(demand),
    }
}

fn give_back(stamp: LedgerTime, units: u64) -> Action {
    let charge = Charge { stamp, delivery: Duration::ZERO };
    Action::Slots {
        returns: vec![SlotReturn::new(charge, Cost::of(units))],
        starts: Vec::new(),
        reports: Vec::new(),
        demand: None,
    }
}

/// A ledger with the last index of its log and the last batch number.
#[derive(Debug, Clone)]
struct Log {
    ledger: Ledger,
    index: u64,
    number: u64,
}

impl Log {
    /// A log with one member, `run(NODE, 1)`.
    fn new() -> Self {
        let mut log = Self { ledger: Ledger::new(), index: 0, number: 0 };
        log.join(0, run(NODE, 1));
        log
    }

    fn entry(&mut self, millis: u64, command: Command) -> CommandOutcome {
        self.index += 1;
        let mut outcomes = self.ledger.apply(
            LogIndex(self.index),
            &LedgerEntry { stamp: at(millis), commands: vec![command] },
        );
        outcomes.pop().expect("one outcome for one command")
    }

    fn join(&mut self, millis: u64, incarnation: Incarnation) -> Epoch {
        let seen = self.ledger.ring().epoch();
        match self.entry(millis, Command::Join { incarnation, shards: ShardCount::MIN, seen }) {
            CommandOutcome::Joined { epoch } => epoch,
            other => unreachable!("the outcome of a join is its epoch, not {other:?}"),
        }
    }

    fn batch(
        &mut self,
        millis: u64,
        owner: Incarnation,
        number: u64,
        proposals: Vec<Proposal>,
    ) -> CommandOutcome {
        let number = BatchNumber(NonZeroU64::new(number).unwrap());
        self.entry(millis, Command::Propose(Batch { owner, number, proposals, unanswered: 0 }))
    }

    /// Applies one proposal in a batch of its own, by the current ring.
    fn propose(&mut self, millis: u64, owner: Incarnation, name: &str, action: Action) -> Verdict {
        self.number += 1;
        let proposals =
            vec![Proposal { epoch: self.ledger.ring().epoch(), key: key(name), action }];
        match self.batch(millis, owner, self.number, proposals) {
            CommandOutcome::Verdicts(mut verdicts) => {
                verdicts.pop().expect("one verdict for one proposal")
            }
            other => unreachable!("a new batch gets verdicts, not {other:?}"),
        }
    }

    fn used(&self, name: &str) -> u64 {
        self.ledger
            .limiter(&key(name))
            .and_then(|limiter| {
                limiter
                    .usage(self.ledger.now())
                    .filter(|(limit, _)| limit.dimension() == Dimension::Units)
                    .map(|(_, used)| used)
                    .max()
            })
            .unwrap_or(0)
    }

    fn tick(&mut self, millis: u64) {
        assert_eq!(self.entry(millis, Command::Tick), CommandOutcome::Ticked);
    }
}

fn charged(stamp: LedgerTime, units: u64) -> Verdict {
    Verdict::Charged { stamp, cost: Cost::of(units) }
}

#[test]
fn a_demand_beyond_the_limit_is_refused_until_there_is_room() {
    let mut log = Log::new();
    let owner = run(NODE, 1);
    let limits = per(3, 1000);
    assert_eq!(log.propose(100, owner, "a", demand(2, &limits)), charged(at(100), 2));
    assert_eq!(
        log.propose(200, owner, "a", demand(2, &limits)),
        Verdict::NotBefore { stamp: at(200), at: at(1100) }
    );
    assert_eq!(
        log.propose(1099, owner, "a", demand(2, &limits)),
        Verdict::NotBefore { stamp: at(1099), at: at(1100) }
    );
    assert_eq!(log.propose(1100, owner, "a", demand(2, &limits)), charged(at(1100), 2));
}

#[test]
fn a_demand_is_charged_as_far_as_there_is_room() {
    let mut log = Log::new();
    let limits = per(5, 1000);
    let demand = Demand {
        limits,
        delivery: Duration::ZERO,
        least: Cost::of(2),
        most: Cost::of(9),
        class: Default::default(),
    };
    let action = Action::Slots {
        returns: Vec::new(),
        starts: Vec::new(),
        reports: Vec::new(),
        demand: Some(demand),
    };
    assert_eq!(log.propose(1, run(NODE, 1), "a", action), charged(at(1), 5));
}

#[test]
fn a_connection_at_its_limit_delays_no_other() {
    let mut log = Log::new();
    let owner = run(NODE, 1);
    let limits = per(1, 60_000);
    let epoch = log.ledger.ring().epoch();
    log.propose(1, owner, "full", demand(1, &limits));
    let proposals = ["full", "other"]
        .map(|name| Proposal { epoch, key: key(name), action: demand(1, &limits) })
        .to_vec();
    let refused = Verdict::NotBefore { stamp: at(2), at: at(60_001) };
    assert_eq!(
        log.batch(2, owner, 9, proposals),
        CommandOutcome::Verdicts(vec![refused, charged(at(2), 1)])
    );
}

#[test]
fn a_pause_lasts_from_the_stamp_of_its_entry() {
    let mut log = Log::new();
    let owner = run(NODE, 1);
    let limits = per(3, 1000);
    let pause = Action::Adjust(Adjustment::Penalize(Duration::from_secs(5)));
    assert_eq!(
        log.propose(100, owner, "a", pause),
        Verdict::Adjusted {
            stamp: at(100),
            adjusted: AdjustmentOutcome::Paused { until: at(5_100) }
        }
    );
    assert_eq!(
        log.propose(200, owner, "a", demand(1, &limits)),
        Verdict::NotBefore { stamp: at(200), at: at(5100) }
    );
    assert_eq!(log.propose(5100, owner, "a", demand(1, &limits)), charged(at(5100), 1));
}

#[test]
fn stamps_strictly_increase_even_if_those_of_the_leader_do_not() {
    let mut log = Log::new();
    let mut last = log.ledger.now();
    for millis in [5, 5, 3, 0, 6, 6, 1] {
        log.tick(millis);
        assert!(log.ledger.now() > last);
        assert!(log.ledger.now() >= at(millis));
        last = log.ledger.now();
    }
    assert_eq!(last, at(6) + Duration::from_nanos(2));
}

/// The ledger after a snapshot, which is encoded and decoded with the feature `serde`.
fn through_a_snapshot(ledger: &Ledger) -> Ledger {
    let mut snapshot = LedgerSnapshot::default();
    for chunk in ledger.snapshot().into_chunks() {
        #[cfg(feature = "serde")]
        let chunk = {
            let mut bytes = Vec::new();
            ciborium::into_writer(&chunk, &mut bytes).unwrap();
            ciborium::from_reader(bytes.as_slice()).unwrap()
        };
        snapshot.add(chunk);
    }
    snapshot.into_ledger()
}

#[test]
fn a_ledger_restored_from_a_snapshot_behaves_identically() {
    let mut log = Log::new();
    for number in 0..40 {
        log.propose(number * 10, run(NODE, 1), &format!("{}", number % 7), demand(1, &per(3, 200)));
    }
    log.join(405, run(OTHER, 3));
    let restored = through_a_snapshot(&log.ledger);
    assert_eq!(restored, log.ledger);
    let mut copy = Log { ledger: restored, ..log.clone() };
    for number in 0..40 {
        let millis = 410 + number * 20;
        let name = format!("{}", number % 9);
        let verdicts = [&mut log, &mut copy]
            .map(|log| log.propose(millis, run(NODE, 1), &name, demand(1, &per(3, 200))));
        assert_eq!(verdicts[0], verdicts[1]);
        assert_eq!(copy.ledger, log.ledger);
    }
}
