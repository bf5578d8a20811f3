//! Tests of events that concern more connections than a shard updates in one step.

use std::cell::Cell;

use std::collections::BTreeSet;

use super::*;
use crate::accounting::ledger::{Command, Ledger, LedgerEntry};
use crate::model::pattern::LimitPattern;

/// Wakes the shard until nothing is due. Returns the number of proposals after each event.
fn proposals_in_steps<T: ReplyChannel>(shard: &mut Shard<T>) -> Vec<usize> {
    let mut steps = Vec::new();
    loop {
        let effects = shard.take_effects();
        steps.push(effects.filter(|effect| matches!(effect, Effect::Propose(_))).count());
        if shard.next_wake().is_none_or(|at| at > Timestamp::ZERO) {
            return steps;
        }
        shard.wake(Timestamp::ZERO);
    }
}

#[test]
fn a_policy_reaches_many_connections_in_steps() {
    let (mut shard, mut view) = many_waiting_connections();
    let mut ledger = Ledger::new();
    let pattern = LimitPattern::new("test", "*").unwrap();
    let limits = RateLimit::new(5, Duration::from_secs(1)).unwrap().into();
    let commands = vec![Command::SetLimits { pattern, limits, is_partial: false }];
    ledger.apply(LogIndex(1), &LedgerEntry { stamp: at(0), commands });
    view.policies = Arc::new(ledger.policies().clone());
    shard.policies_changed(Timestamp::ZERO, &view);
    assert_eq!(proposals_in_steps(&mut shard), [MAX_CONNECTIONS_PER_STEP; 3]);
}

/// A waiter that is present while its session responds.
struct Routed<'a>(&'a Cell<bool>);

impl ReplyChannel for Routed<'_> {
    fn is_present(&self, _: Timestamp, _: Duration) -> bool {
        self.0.get()
    }

    fn is_closed(&self) -> bool {
        false
    }
}

#[test]
fn the_requests_of_a_session_that_responds_again_return_in_steps() {
    let responds = Cell::new(false);
    let view = Applied::new(Limiter::default(), at(0));
    let mut shard = Shard::new(config(0), &view);
    for number in 0..3 * MAX_CONNECTIONS_PER_STEP {
        let key = ConnectionKey::new("test", &number.to_string()).unwrap();
        let limits = RateLimit::new(5, Duration::from_secs(1)).unwrap().into();
        let acquire = acquire_for(Routed(&responds), Cost::ONE).with(|terms| terms.limits = limits);
        shard.acquire(Timestamp::ZERO, &key, acquire, &view);
    }
    assert_eq!(proposals_in_steps(&mut shard), [0]);
    responds.set(true);
    shard.requeue_suspended(Timestamp::ZERO);
    assert_eq!(proposals_in_steps(&mut shard), [MAX_CONNECTIONS_PER_STEP; 3]);
}

#[test]
fn a_scan_visits_each_connection_once_in_steps() {
    let (shard, _) = many_waiting_connections();
    let mut visited = BTreeSet::new();
    let mut next = Some(0);
    while let Some(cursor) = next {
        let before = visited.len();
        next =
            shard.scan(Timestamp::ZERO, cursor, |key, _, _| assert!(visited.insert(key.clone())));
        assert!(visited.len() - before < 2 * MAX_CONNECTIONS_PER_STEP);
    }
    assert_eq!(visited.len(), shard.loaded());
}
