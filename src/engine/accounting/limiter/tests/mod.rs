//! Several limits on one connection, changing limits, pauses, and margins.

use std::time::Duration;

use super::*;
use crate::model::cost::Dimension;

fn limit(count: u32, seconds: u64) -> RateLimit {
    let limit = RateLimit::new(count, Duration::from_secs(seconds)).unwrap();
    limit.with_delivery_bound(Duration::ZERO).unwrap().with_guard(Duration::ZERO).unwrap()
}

fn limits(pairs: &[(u32, u64)]) -> Limits {
    Limits::new(pairs.iter().map(|&(count, seconds)| limit(count, seconds))).unwrap()
}

fn at(millis: u64) -> LedgerTime {
    LedgerTime::from_nanos(millis * 1_000_000)
}

fn charged_at(millis: u64) -> Charge {
    Charge { stamp: at(millis), delivery: Duration::ZERO }
}

fn limiter_with(limits: &Limits) -> Limiter {
    let mut limiter = Limiter::default();
    limiter.declare_limits(limits, at(0)).unwrap();
    limiter
}

#[test]
fn several_limits_are_charged_together_or_not_at_all() {
    let mut limiter = limiter_with(&limits(&[(20, 2), (100, 30)]));
    for round in 0..5 {
        let now = at(round * 2000);
        assert_eq!(limiter.available(now).units, 20, "round {round}");
        limiter.charge(Charge { stamp: now, delivery: Duration::ZERO }, Cost::of(20));
    }
    assert_eq!(limiter.available(at(10_000)), Cost { units: 0, ..Cost::MAX });
    assert_eq!(limiter.check(at(10_000), Cost::ONE), Availability::NotBefore(at(30_000)));
}

#[test]
fn each_limit_counts_its_own_dimension() {
    let tokens = limit(30_000, 60).counting(Dimension::Tokens);
    let mut limiter = limiter_with(&Limits::new([limit(500, 60), tokens]).unwrap());
    limiter.charge(charged_at(0), Cost::of(1).with_tokens(29_000));
    assert_eq!(limiter.available(at(1)), Cost { units: 499, tokens: 1000, ..Cost::MAX });
    assert_eq!(
        limiter.check(at(1), Cost::of(1).with_tokens(1001)),
        Availability::NotBefore(at(60_000))
    );
    assert_eq!(limiter.check(at(1), Cost::of(1).with_tokens(30_001)), Availability::Never);
}

#[test]
fn the_strictest_limit_declared_within_its_window_applies() {
    let mut limiter = limiter_with(&limits(&[(5, 60)]));
    limiter.declare_limits(&limits(&[(3, 60)]), at(1000)).unwrap();
    assert_eq!(limiter.available(at(1000)).units, 3);
    limiter.declare_limits(&limits(&[(5, 60)]), at(60_999)).unwrap();
    assert_eq!(
        limiter.available(at(60_999)).units,
        3,
        "the stricter limit was declared less than a window ago"
    );
    limiter.declare_limits(&limits(&[(5, 60)]), at(61_000)).unwrap();
    assert_eq!(limiter.available(at(61_000)).units, 5);
}

#[test]
fn a_changed_limit_keeps_earlier_charges() {
    let mut limiter = limiter_with(&limits(&[(10, 60)]));
    limiter.charge(charged_at(1000), Cost::of(8));
    limiter.declare_limits(&limits(&[(9, 30)]), at(2000)).unwrap();
    assert_eq!(limiter.available(at(2000)).units, 1);
    limiter.declare_limits(&limits(&[(9, 30)]), at(61_000)).unwrap();
    assert_eq!(limiter.limits().collect::<Vec<_>>(), vec![limit(9, 30)]);
}

#[test]
fn too_many_limits_are_refused_until_the_first_expires() {
    let mut limiter = Limiter::default();
    for count in 1..=8 {
        limiter.declare_limits(&limits(&[(count, 60)]), at(u64::from(count))).unwrap();
    }
    assert_eq!(limiter.declare_limits(&limits(&[(9, 60)]), at(100)), Err(at(60_001)));
    assert_eq!(limiter.limits().count(), 8);
    limiter.declare_limits(&limits(&[(9, 60)]), at(60_001)).unwrap();
    assert_eq!(limiter.available(at(60_001)).units, 2);
}

fn merging_limiter() -> Limiter {
    let mut limiter = Limiter::default();
    limiter.count_by_call();
    limiter.merge_closest();
    limiter
}

#[test]
fn computed_counts_are_merged_and_none_is_exceeded_within_its_window() {
    let growing: Vec<u32> = (600..900).collect();
    let falling = growing.iter().rev().copied().collect();
    let scattered = growing.iter().map(|count| 600 + count * 7919 % 300).collect();
    for counts in [growing, falling, scattered] {
        let mut limiter = merging_limiter();
        for (second, count) in counts.iter().enumerate() {
            let now = at(second as u64 * 1000);
            limiter.declare_limits(&limits(&[(*count, 60)]), now).unwrap();
            let least_of = |seconds: usize| {
                u64::from(*counts[second.saturating_sub(seconds)..=second].iter().min().unwrap())
            };
            let in_force = limiter.available(now).units;
            assert!(in_force <= least_of(59), "{in_force} after {second} s");
            if counts.is_sorted() {
                assert!(in_force >= least_of(121), "{in_force} after {second} s");
            }
            assert!(limiter.limits().count() <= crate::model::rate::MAX_LIMITS);
        }
    }
}

#[test]
fn one_low_count_among_computed_counts_expires_after_its_window() {
    let scattered = |call: u32| 400 + call * call % 201 * 7919 % 201;
    let falling = |call: u32| 600 - call % 200;
    let growing = |call: u32| 400 + call % 200;
    for count_of in [scattered, falling, growing] {
        let mut limiter = merging_limiter();
        for call in 0..2_000 {
            let now = at(u64::from(call) * 20);
            let count = if call == 10 { 4 } else { count_of(call) };
            limiter.declare_limits(&limits(&[(count, 2)]), now).unwrap();
            let in_force = limiter.available(now).units;
            assert_eq!(in_force < 400, (10..110).contains(&call), "{in_force} at call {call}");
        }
    }
}

#[test]
fn a_log_of_level_12_replays_with_its_own_merges() {
    let mut limiter = Limiter::default();
    limiter.count_by_call();
    for (call, count) in (0..).zip([4, 600, 599, 598, 597, 596, 595, 594, 593]) {
        limiter.declare_limits(&limits(&[(count, 2)]), at(call * 100)).unwrap();
    }
    let counts: Vec<u32> = limiter.limits().map(|limit| limit.request_count().get()).collect();
    assert_eq!(counts, [4, 593, 595, 596, 597, 598, 599, 600]);
}

#[test]
fn computed_counts_with_default_headroom_are_merged() {
    let mut limiter = merging_limiter();
    for count in (1..40).map(|step| step * 10) {
        let limit: RateLimit = format!("{count}/m:headroom").parse().unwrap();
        limiter.declare_limits(&limit.into(), at(count)).unwrap();
    }
    assert_eq!(limiter.available_for(at(400), Niceness::new(1)).units, 9);
}

#[test]
fn a_limit_that_has_replaced_another_outlasts_its_refused_request() {
    let mut limiter = merging_limiter();
    for window in 61..68 {
        limiter.declare_limits(&limits(&[(1000, window)]), at(0)).unwrap();
    }
    limiter.declare_limits(&limits(&[(10, 60)]), at(0)).unwrap();
    limiter.declare_provisionally(&limits(&[(9, 60)]), at(1)).unwrap();
    limiter.declare_limits(&limits(&[(1000, 61)]), at(2)).unwrap();
    assert_eq!(limiter.available(at(2)).units, 9);
}

#[test]
fn a_pause_blocks_all_charges_and_is_never_shortened() {
    let mut limiter = limiter_with(&limits(&[(5, 1)]));
    limiter.pause(at(3000));
    limiter.pause(at(2000));
    assert_eq!(limiter.available(at(2500)), Cost::ZERO);
    assert_eq!(limiter.check(at(2500), Cost::ONE), Availability::NotBefore(at(3000)));
    assert_eq!(limiter.available(at(3000)).units, 5);
    assert_eq!(limiter.empty_at(), at(3000));
}

#[test]
fn a_charge_counts_for_window_delivery_bound_and_guard() {
    let window = Duration::from_secs(1);
    let mut limiter = limiter_with(&Limits::new([RateLimit::new(1, window).unwrap()]).unwrap());
    let delivery = limiter.delivery_bound(Duration::ZERO);
    assert_eq!(delivery, Duration::from_millis(100));
    let charge = Charge { stamp: at(0), delivery };
    limiter.charge(charge, Cost::ONE);
    let counted = LedgerTime::ZERO + Duration::from_micros(1_110_500);
    assert_eq!(limiter.check(at(1), Cost::ONE), Availability::NotBefore(counted));
    // Its call started after 3 ms.
    limiter.record_start(charge, Duration::from_millis(3));
    let counted = LedgerTime::ZERO + Duration::from_micros(1_013_500);
    assert_eq!(limiter.check(at(1), Cost::ONE), Availability::NotBefore(counted));
}

#[test]
fn with_any_algorithm_a_charge_counts_for_at_most_a_window_after_delivery() {
    for algorithm in crate::model::algorithm::Algorithm::ALL {
        let limiter = limiter_with(&Limits::new([limit(5, 1).with_algorithm(algorithm)]).unwrap());
        let charge = Charge { stamp: at(0), delivery: Duration::from_millis(800) };
        assert_eq!(limiter.counts_until(charge), at(1800), "{algorithm}");
    }
}

#[test]
fn slow_deliveries_raise_the_delivery_bound_unless_it_is_zero() {
    let second = RateLimit::new(1, Duration::from_secs(1)).unwrap();
    let slow = Duration::from_millis(800);
    assert_eq!(limiter_with(&Limits::new([second]).unwrap()).delivery_bound(slow), slow);
    assert_eq!(limiter_with(&limits(&[(1, 1)])).delivery_bound(slow), Duration::ZERO);
}

mod arrival;
mod buckets;
mod changes;
mod every_algorithm;
mod extremes;
mod golden;
mod policy;
