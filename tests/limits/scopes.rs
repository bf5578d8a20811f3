//! Scopes: a real shard and ledger under random requests, judged by a naive model of the rules.
//!
//! `script` draws the input, `run` plays it, `accounts` counts what was granted, and `rules` judges
//! each grant and each request that still waits. `turns` tests the shares of tenants, and
//! `steps` that work on many waiters is divided.

mod accounts;
mod rules;
mod run;
mod script;
mod steps;
mod turns;

use proptest::prelude::*;

use self::run::Run;
use self::script::{CONNECTION, Request, Script, Stated, Step, script};
use crate::limits::{SCOPE_CASES, cases};

proptest! {
    #![proptest_config(cases(SCOPE_CASES))]

    #[test]
    fn a_free_slot_goes_to_the_first_request_that_its_scopes_allow(script in script()) {
        Run::play(&script);
    }
}

#[test]
fn a_request_that_only_a_deleted_limit_could_hold_is_refused() {
    let stated = Stated { units: Some(2), tokens: None, window: 50 };
    for (account, scopes, units) in [(0, vec![(0, Some(3))], 1), (CONNECTION, Vec::new(), 3)] {
        let request =
            Request { scopes, units, tokens: 0, niceness: 0, tenant: None, timeout: None };
        let steps = vec![
            Step::Limit(account, Some(3)),
            Step::Pause(CONNECTION, 10),
            Step::Acquire(request),
            Step::Limit(account, None),
        ];
        Run::play(&Script { accounts: vec![stated; CONNECTION + 1], commit_delay: 0, steps });
    }
}

#[test]
fn a_request_that_gets_the_room_of_a_later_one_is_charged_with_those_behind_it() {
    let stated = |units, window| Stated { units: Some(units), tokens: None, window };
    let mut accounts = vec![stated(9, 50); CONNECTION + 1];
    (accounts[0], accounts[2], accounts[CONNECTION]) =
        (stated(2, 50), stated(2, 50), stated(3, 300));
    let acquire = |(scopes, units): (&[(usize, Option<u32>)], u32)| {
        let scopes = scopes.to_vec();
        Step::Acquire(Request {
            scopes,
            units,
            tokens: 0,
            niceness: 0,
            tenant: None,
            timeout: None,
        })
    };
    let requests: [(&[_], _); 8] = [
        (&[], 3),
        (&[(0, Some(2))], 3),
        // It reaches its last scope after the last request, which keeps all room there.
        (&[(0, None), (1, None), (2, None)], 1),
        (&[(1, None)], 1),
        (&[], 1),
        (&[], 1),
        (&[(2, Some(2))], 1),
        (&[], 1),
    ];
    Run::play(&Script { accounts, commit_delay: 0, steps: requests.map(acquire).into() });
}

#[test]
fn a_request_whose_tokens_an_urgent_one_has_taken_is_not_passed_in_its_scope() {
    let accounts = vec![Stated { units: Some(40), tokens: None, window: 50 }; CONNECTION + 1];
    let acquire = |scopes: &[usize], tokens, niceness| {
        let scopes = scopes.iter().map(|scope| (*scope, None)).collect();
        Step::Acquire(Request { scopes, units: 1, tokens, niceness, tenant: None, timeout: None })
    };
    let steps = vec![
        acquire(&[0, 3], 1, 1),
        acquire(&[0, 3], 0, 1),
        acquire(&[], 2, 1),
        acquire(&[], 0, 0),
        acquire(&[0], 0, 1),
        Step::Wait(1),
        acquire(&[0], 1, 0),
    ];
    Run::play(&Script { accounts, commit_delay: 1, steps });
}

#[test]
fn a_paused_scope_holds_up_no_request_after_a_refused_try() {
    let accounts = vec![Stated { units: Some(3), tokens: None, window: 50 }; CONNECTION + 1];
    let plain = |units| Request {
        scopes: Vec::new(),
        units,
        tokens: 0,
        niceness: 0,
        tenant: None,
        timeout: None,
    };
    let steps = vec![
        Step::Acquire(plain(1)),
        Step::Acquire(Request { scopes: vec![(1, None)], ..plain(3) }),
        Step::Pause(1, 30),
        Step::Acquire(Request { tenant: Some(0), timeout: Some(0), ..plain(3) }),
        Step::Acquire(plain(1)),
    ];
    Run::play(&Script { accounts, commit_delay: 2, steps });
}
