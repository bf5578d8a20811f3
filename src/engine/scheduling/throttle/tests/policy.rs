//! Limits set by an operator, and pauses.

use super::*;
use crate::model::cost::{Dimension, TokenEstimate};

fn set_policy(stated: &[(u32, u64)]) -> In {
    In::SetPolicy(Some(limits(stated)))
}

#[test]
fn a_policy_replaces_stricter_and_looser_limits_of_callers() {
    let mut owner = Owner::new();
    owner.expect(&[
        (0, set_policy(&[(3, 10)]), &[]),
        // The first request states a limit of 2, the second one of 9.
        (1, acquire(costly(1, 3)), &[Demands(3, 3)]),
        (1, charged(3), &[Release(1)]),
        (2, acquire(with_limits(wait(2), &[(9, 10)])), &[]),
        (10_001, In::Wake, &[demands(1)]),
        (10_001, charged(1), &[Release(2)]),
    ]);
    assert!(owner.throttle.limiter().limits().eq(limits(&[(3, 10)]).iter().copied()));
    let refusal = Refusal::CostOverLimit { cost: Cost::of(4), limit: bare(3, 10), scope: None };
    owner.expect(&[(
        10_002,
        acquire(with_limits(costly(3, 4), &[(9, 10)])),
        &[Refuse(3, refusal)],
    )]);
}

#[test]
fn a_new_policy_applies_immediately_and_keeps_positions_and_charges() {
    let mut owner = full_owner();
    let refusal = Refusal::CostOverLimit { cost: Cost::of(2), limit: bare(1, 20), scope: None };
    owner.expect(&[
        (1, acquire(costly(1, 2)), &[]),
        (2, acquire(wait(2)), &[]),
        (3, acquire(at_niceness(3, 0)), &[]),
        (4, set_policy(&[(1, 20)]), &[Refuse(1, refusal)]),
        // The two grants of 0 ms count against the new limit, for its whole window.
        (10_000, In::Wake, &[]),
        (20_000, In::Wake, &[demands(1)]),
        (20_000, charged(1), &[Release(3)]),
        // The new limit has capacity, so that the next request does not have to wait.
        (20_001, set_policy(&[(5, 20)]), &[demands(1)]),
        (20_001, charged(1), &[Release(2)]),
    ]);
}

#[test]
fn a_deleted_policy_ends_immediately_and_its_charges_still_count() {
    let mut owner = Owner::new();
    owner.expect(&[
        (0, set_policy(&[(1, 10)]), &[]),
        (0, acquire(wait(1)), &[demands(1)]),
        (0, charged(1), &[Release(1)]),
        (1, In::SetPolicy(None), &[]),
        (2, acquire(wait(2)), &[demands(1)]),
        (2, charged(1), &[Release(2)]),
        (3, acquire(wait(3)), &[]),
        (10_000, In::Wake, &[demands(1)]),
    ]);
}

#[test]
fn strict_limits_has_no_effect_where_a_policy_is_set() {
    let mut owner = full_owner();
    owner.config.strict_limits = true;
    owner.expect(&[
        (1, set_policy(&[(3, 10)]), &[]),
        (2, acquire(with_limits(wait(1), &[(9, 10)])), &[demands(1)]),
    ]);
}

#[test]
fn a_retry_is_recognized_after_a_policy_was_set() {
    let mut owner = full_owner();
    owner.expect(&[
        (1, acquire(wait(1)), &[]),
        (2, set_policy(&[(1, 20)]), &[]),
        (3, acquire(Acquire { reply: 11, ..wait(1) }), &[Refuse(1, Refusal::Superseded)]),
        (4, acquire(wait(91)), &[Refuse(91, Refusal::AlreadyGranted)]),
    ]);
}

#[test]
fn a_pause_without_an_end_needs_no_timer_and_keeps_the_order() {
    let mut owner = Owner::new();
    let not_now = not_now(5_000);
    owner.expect(&[
        (0, In::PauseUntilResumed, &[]),
        (1, acquire(wait(1)), &[]),
        (2, acquire(at_niceness(2, 0)), &[]),
        (3, acquire(try_once(3)), &[Refuse(3, not_now)]),
        (1_000_000, In::Wake, &[]),
    ]);
    let explained = owner.throttle.explain(now(1_000_000), RequestId::new(1)).expect("it waits");
    assert_eq!((explained.position, explained.estimated_wait), (2, None));
    owner.expect(&[
        (1_000_001, In::Resume, &[demands(2)]),
        (1_000_001, charged(2), &[Release(2), Release(1)]),
    ]);
}

#[test]
fn a_new_limit_on_tokens_refuses_waiters_without_an_estimate_but_no_look() {
    let unestimated = |acquire: Acquire<u32>| {
        acquire.with(|terms| terms.unstated = TokenEstimate::default().unstated())
    };
    let limit = bare(500, 10).counting(Dimension::Tokens);
    let both = Limits::new([bare(2, 10), limit]).unwrap();
    let of_caller = acquire(wait(3).with(|terms| terms.limits = both.clone()));
    for adds_limit in [In::SetPolicy(Some(both.clone())), of_caller] {
        let mut owner = full_owner();
        owner.expect(&[
            (1, acquire(unestimated(wait(1))), &[]),
            (2, acquire(wait(2)), &[]),
            (3, adds_limit, &[Refuse(1, Refusal::MissingTokens { limit, scope: None })]),
        ]);
        let look = Acquire { patience: Patience::Defer(Timestamp::ZERO), ..wait(4) };
        let out = owner.step(4, acquire(unestimated(look).with(|terms| terms.is_look = true)));
        assert!(matches!(out[..], [Refuse(4, Refusal::Deferred { .. })]), "{out:?}");
    }
}
