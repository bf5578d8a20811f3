//! What concerns all waiters of a long queue is done in steps, and has the same outcome as in one.

use std::time::Duration;

use turnstile_engine::accounting::ledger::Command;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::scope::{Scope, Scoping, Tenant};
use turnstile_engine::scheduling::queue::MAX_PER_STEP;
use turnstile_engine::scheduling::throttle::{Acquire, Patience, Refusal};

use crate::limits::ledger_oracle::ms;
use crate::support::owner::{Caller, Owner, exact_limit, request};

const WAITERS: usize = 5 * MAX_PER_STEP;
const WINDOW: Duration = Duration::from_secs(10);
/// The slots of the connection in each window.
const SLOTS: usize = 1_000;

/// What the requests of a queue state.
#[derive(Debug, Clone, Copy)]
enum Kind {
    Plain,
    SharedScope,
    OwnScopeAndTenant,
}

const KINDS: [Kind; 3] = [Kind::Plain, Kind::SharedScope, Kind::OwnScopeAndTenant];

impl Kind {
    fn request(self, number: usize) -> Acquire<Caller> {
        let scope = |name: &str| vec![Scope::new(name, [exact_limit(100_000, WINDOW)]).unwrap()];
        let name = number.to_string();
        let scoping = match self {
            Self::Plain => Ok(None),
            Self::SharedScope => Scoping::new(scope("shared"), None),
            Self::OwnScopeAndTenant => Scoping::new(scope(&name), Tenant::new(&name, 1).ok()),
        };
        request(number, &exact_limit(SLOTS.try_into().unwrap(), WINDOW).into(), scoping.unwrap())
    }
}

type Answer = (usize, Result<(), Refusal>);

/// The answers within `span`. No step may give more than a bounded number.
fn answers_within(owner: &mut Owner, span: Duration) -> Vec<Answer> {
    let until = owner.now + span;
    let mut all = Vec::new();
    for _ in 0..100_000 {
        let count = owner.answers.len();
        assert!(count <= 2 * MAX_PER_STEP, "{count} answers in one step");
        all.extend(owner.answers.drain(..).map(|(number, answer)| (number, answer.map(drop))));
        if !owner.step(until) {
            return all;
        }
    }
    panic!("the owner never rests");
}

/// An owner whose first window is used up, and at which these requests wait.
fn owner_with(requests: impl Iterator<Item = Acquire<Caller>>) -> Owner {
    let mut owner = Owner::new();
    owner.acquire(
        Kind::Plain.request(2 * WAITERS).with(|terms| terms.cost = Cost::of(SLOTS as u64)),
    );
    assert_eq!(answers_within(&mut owner, ms(1)), [(2 * WAITERS, Ok(()))]);
    requests.for_each(|request| owner.acquire(request));
    assert_eq!(answers_within(&mut owner, ms(1)), []);
    owner
}

fn granted(answers: &[Answer]) -> Vec<usize> {
    answers.iter().filter(|(_, answer)| answer.is_ok()).map(|(number, _)| *number).collect()
}

#[test]
fn waiters_whose_time_ends_at_once_are_all_refused_and_get_no_slot() {
    for kind in KINDS {
        // The next slots come at the same time.
        let patience = Patience::Deadline(Owner::new().now + WINDOW);
        let leaving = (0..WAITERS).map(|number| Acquire { patience, ..kind.request(number) });
        let mut owner = owner_with(leaving.chain([kind.request(WAITERS)]));
        let answers = answers_within(&mut owner, WINDOW);
        assert_eq!((answers.len(), granted(&answers)), (WAITERS + 1, vec![WAITERS]), "{kind:?}");
    }
}

#[test]
fn all_waiters_are_sent_to_the_next_owner() {
    for kind in KINDS {
        let mut owner = owner_with((0..WAITERS).map(|number| kind.request(number)));
        owner.leave_ring();
        let mut answers = answers_within(&mut owner, ms(1));
        answers.sort_by_key(|(number, _)| *number);
        let moved = (0..WAITERS).map(|number| (number, Err(Refusal::Moved)));
        assert!(answers.into_iter().eq(moved), "{kind:?}");
        let shard = &owner.shard;
        assert_eq!((shard.keys(), shard.waiters(), shard.next_wake()), (0, 0, None), "{kind:?}");
    }
}

#[test]
fn the_waiters_of_a_former_owner_are_served_by_age() {
    for kind in KINDS {
        let mut owner = Owner::new();
        owner.shard.router_lost(owner.now);
        // 7 and the number of waiters have no common divisor.
        for number in (0..WAITERS).map(|turn| turn * 7 % WAITERS) {
            let waited = ms((WAITERS - number) as u64);
            owner.acquire(Acquire { waited, ..kind.request(number) });
        }
        let answers = answers_within(&mut owner, 6 * WINDOW);
        assert!(granted(&answers).into_iter().eq(0..WAITERS), "{kind:?}");
    }
}

#[test]
fn the_first_scope_at_a_long_queue_changes_no_order() {
    let plain = (0..WAITERS).map(|number| Kind::Plain.request(number));
    let mut owner = owner_with(plain.chain([Kind::SharedScope.request(WAITERS)]));
    assert!(granted(&answers_within(&mut owner, 7 * WINDOW)).into_iter().eq(0..=WAITERS));
}

#[test]
fn a_lowered_limit_refuses_those_that_it_can_never_hold_and_serves_the_others() {
    let is_costly = |number: &usize| !number.is_multiple_of(4);
    for kind in [Kind::SharedScope, Kind::OwnScopeAndTenant] {
        let mut owner = owner_with((0..WAITERS).map(|number| {
            let cost = Cost::of(if is_costly(&number) { 900 } else { 1 });
            kind.request(number).with(|terms| terms.cost = cost)
        }));
        let pattern = LimitPattern::new("platform", "*").unwrap();
        owner.apply(Command::SetLimits {
            pattern,
            limits: exact_limit(800, WINDOW).into(),
            is_partial: false,
        });
        owner.shard.policies_changed(owner.now, &owner.replica);
        owner.perform_effects();
        let answers = answers_within(&mut owner, 4 * WINDOW);
        assert_eq!(answers.len(), WAITERS, "{kind:?}");
        for (number, answer) in answers {
            let is_refused = matches!(answer, Err(Refusal::CostOverLimit { .. }));
            assert_eq!((is_refused, answer.is_ok()), (is_costly(&number), !is_costly(&number)));
        }
    }
}

#[test]
fn scopes_cost_no_work_while_their_requests_wait_and_leave_memory_after_them() {
    let mut owner = Owner::new();
    let hour = Duration::from_secs(3_600);
    for number in 0..3 {
        let scope = |name: &str| Scope::new(name, [exact_limit(9, WINDOW)]).unwrap();
        let scoping = Scoping::new(vec![scope(&number.to_string()), scope("all")], None).unwrap();
        owner.acquire(request(number, &exact_limit(1, hour).into(), scoping));
    }
    assert_eq!(granted(&answers_within(&mut owner, 6 * WINDOW)), [0]);
    assert!(owner.shard.next_wake().unwrap() > owner.now + hour / 2);
    assert_eq!(granted(&answers_within(&mut owner, 4 * hour)), [1, 2]);
    assert_eq!(owner.shard.keys(), 0);
}

#[test]
fn the_position_far_back_in_a_scope_is_estimated_closely() {
    let owner = owner_with((0..WAITERS).map(|number| Kind::SharedScope.request(number)));
    for number in [0, MAX_PER_STEP - 1, MAX_PER_STEP, WAITERS / 2, WAITERS - 2, WAITERS - 1] {
        let id = Kind::SharedScope.request(number).request;
        let position = owner.shard.explain(owner.now, &owner.key, id).unwrap().explanation.position;
        assert!(position.abs_diff(number + 1) <= number / 100, "{position} for {number}");
    }
}
