//! A partial policy beside the limits of callers.

use super::*;
use crate::model::policy::Policy;

fn parsed(text: &str) -> Limits {
    Limits::unbounded(text.split(' ').map(|limit| limit.parse().unwrap()))
}

fn declare(limiter: &mut Limiter, policy: &str, stated: &str, millis: u64) {
    let policy = (!policy.is_empty()).then(|| Policy::partial(parsed(policy)));
    limiter.declare_under(policy.as_ref(), &parsed(stated), at(millis)).unwrap();
}

#[track_caller]
fn assert_applies(limiter: &Limiter, expected: &str) {
    assert_eq!(Limits::unbounded(limiter.limits()), parsed(expected));
}

fn new_limiter() -> Limiter {
    let mut limiter = merging_limiter();
    limiter.use_newest_rules();
    limiter
}

#[test]
fn the_limits_of_all_callers_stay_until_they_expire() {
    let mut limiter = new_limiter();
    declare(&mut limiter, "", "5/1s 3/1m", 0);
    limiter.charge(charged_at(0), Cost::of(2));
    declare(&mut limiter, "100/1s", "7/1s", 1);
    assert_applies(&limiter, "100/1s 3/1m");
    assert_eq!(limiter.available(at(1)).units, 1);
    declare(&mut limiter, "100/1s", "7/1s", 100_000);
    assert_applies(&limiter, "100/1s");
}

#[test]
fn a_changed_or_deleted_policy_ends_immediately_and_its_charges_count() {
    let stated = "200/1m:reserve=20";
    let mut limiter = new_limiter();
    declare(&mut limiter, "", stated, 0);
    limiter.apply_policy(&Policy::partial(parsed("100/1m")), at(1));
    assert_applies(&limiter, "100/1m:reserve=10");
    for (millis, policy, expected, available) in [
        (2, "100/1m:reserve=50", "100/1m:reserve=50", 90),
        (3, "100/1m", "100/1m:reserve=10", 80),
        (4, "400/1m", "400/1m:reserve=20", 370),
        (5, "9:concurrent", "9:concurrent 200/1m:reserve=20", 160),
        (6, "", stated, 150),
    ] {
        limiter.charge(charged_at(millis), Cost::of(10));
        declare(&mut limiter, policy, stated, millis);
        assert_applies(&limiter, expected);
        assert_eq!(limiter.available(at(millis)).units, available, "{policy}");
    }
}

#[test]
fn a_policy_adds_to_the_most_limits_that_callers_may_state() {
    let stated = "9/1s 9/2s 9/3s 9/4s 9/5s 9/6s 9/7s 9/8s";
    let mut limiter = new_limiter();
    declare(&mut limiter, "5/1m 5/1h", stated, 0);
    assert_applies(&limiter, &format!("{stated} 5/1m 5/1h"));
}

#[test]
fn computed_reserves_are_merged_under_one_count() {
    let mut limiter = new_limiter();
    for reserve in (1..50).rev() {
        declare(&mut limiter, "900/1m", &format!("100/1m:reserve={reserve}"), 50 - reserve);
    }
    assert_eq!(limiter.available_for(at(50), Niceness::new(1)).units, 851);
}
