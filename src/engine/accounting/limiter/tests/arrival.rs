//! A call counts by the lesser of its guard and its duration.

use super::*;
use crate::model::algorithm::Algorithm;
use crate::model::calendar::Bounds;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// A limiter whose only slot was charged at 1 s, for a call that started 2 ms later.
fn after_a_call(limit: RateLimit, took: u64, is_complete: bool) -> (Limiter, Charge) {
    let mut limiter = limiter_with(&limit.into());
    let charge = Charge { stamp: at(1_000), delivery: ms(100) };
    limiter.charge(charge, Cost::ONE.with_tokens(1));
    limiter.record_calls(charge, ms(2), Some(Returned { by: ms(2 + took), is_complete }));
    (limiter, charge)
}

#[test]
fn the_slot_is_free_one_window_after_the_call_has_certainly_arrived() {
    // Its default guard is 11 ms, of which 1 ms is for clocks, and 333 ms with a duration.
    let usual = RateLimit::new(1, ms(2_000)).unwrap();
    let generous = usual.with_guard(ms(900)).unwrap();
    for (limit, took, is_complete, counts_for) in [
        (usual, 3, true, 11),
        (usual, 200, true, 201),
        (usual, 200, false, 201),
        (usual, 60_000, true, 333),
        (generous, 3, true, 11),
        (generous, 200, true, 201),
        (generous, 60_000, true, 900),
        // Another call of the charge may still be on its way, or the estimate may be refunded.
        (generous, 3, false, 900),
        (generous.counting(Dimension::Tokens), 3, true, 900),
        (usual.with_guard(Duration::ZERO).unwrap(), 200, true, 0),
    ] {
        let (limiter, _) = after_a_call(limit, took, is_complete);
        let free_at = limiter.empty_at().as_nanos() / 1_000_000;
        assert_eq!(free_at, 3_002 + counts_for, "{limit:?} after {took} ms");
    }
}

#[test]
fn a_charge_that_counts_from_another_time_can_still_be_refunded() {
    let usual = RateLimit::new(1, ms(2_000)).unwrap();
    for (limit, took) in [(usual, 300), (usual.with_guard(ms(900)).unwrap(), 3)] {
        let (mut limiter, charge) = after_a_call(limit, took, true);
        assert_eq!(limiter.refund(at(1_400), charge, Cost::ONE), Cost::ONE);
    }
}

#[test]
fn a_limit_with_a_shorter_guard_counts_an_earlier_call_for_all_of_its_window() {
    let generous = RateLimit::new(1, ms(2_000)).unwrap().with_guard(ms(900)).unwrap();
    let (mut limiter, _) = after_a_call(generous, 3, true);
    limiter.use_newest_rules();
    limiter.replace_limits(&RateLimit::new(1, ms(2_000)).unwrap().into(), at(1_500));
    assert_eq!([3_012, 3_014].map(|millis| limiter.available(at(millis)).units), [0, 1]);
}

fn guarded(limit: RateLimit) -> Limiter {
    let mut limiter = limiter_with(&limit.into());
    limiter.count_by_call();
    limiter.guard_every_limit();
    limiter
}

fn bucket(count: u32, window: Duration) -> RateLimit {
    RateLimit::new(count, window).unwrap().with_algorithm(Algorithm::TokenBucket)
}

/// The report of all calls of a charge, which started immediately and took this long.
fn returned_after(charge: Charge, took: Duration) -> CallsReport {
    CallsReport {
        charge,
        age: Duration::ZERO,
        returned: Some(Returned { by: took, is_complete: true }),
        excess: Duration::ZERO,
        unreported: Cost::ZERO,
        lesser_excesses: Vec::new(),
    }
}

#[test]
fn a_bucket_counts_a_call_until_its_return_only_from_level_13_on() {
    let limit = bucket(1, ms(2_000));
    let mut of_level_12 = limiter_with(&limit.into());
    of_level_12.count_by_call();
    let charge = Charge { stamp: at(1_000), delivery: ms(100) };
    for (mut limiter, unreported, reported) in
        [(of_level_12, 3_112, 3_012), (guarded(limit), 4_101, 3_202)]
    {
        limiter.charge(charge, Cost::ONE);
        assert_eq!(limiter.empty_at(), at(unreported));
        limiter.record_report(at(1_200), &returned_after(charge, ms(200)));
        assert_eq!(limiter.empty_at(), at(reported));
    }
}

#[test]
fn calls_in_transit_do_not_prevent_the_refund_of_a_bucket() {
    let mut limiter = guarded(bucket(1_000, ms(60_000)));
    let charges =
        Vec::from_iter((0..100).map(|n| Charge { stamp: at(100 * n), delivery: ms(3_000) }));
    for charge in &charges {
        limiter.charge(*charge, Cost::of(10));
    }
    assert_eq!(limiter.available(at(10_000)).units, 0);
    for charge in &charges {
        assert_eq!(limiter.refund(at(10_000), *charge, Cost::of(9)), Cost::of(9));
    }
    assert_eq!(limiter.available(at(10_000)).units, 900);
}

#[test]
fn a_changed_bucket_still_takes_the_reports_of_its_calls() {
    let mut limiter = guarded(bucket(10, ms(60_000)));
    let charge = Charge { stamp: at(1_000), delivery: ms(3_000) };
    limiter.charge(charge, Cost::ONE);
    limiter.replace_limits(&bucket(20, ms(60_000)).into(), at(1_100));
    assert_eq!(limiter.available(at(1_100)).units, 19);
    limiter.record_report(at(1_200), &returned_after(charge, ms(200)));
    assert!(limiter.empty_at() < at(8_000), "{:?}", limiter.empty_at());
}

#[test]
fn a_quota_counts_a_call_in_the_next_period_if_a_steady_delay_takes_it_there() {
    let daily: RateLimit = "10/calendar-day".parse().unwrap();
    let mut limiter = guarded(daily);
    let LimitState::Quota(quota) = &mut limiter.entries[0].state else { panic!("no quota") };
    quota.follow(Bounds {
        number: 1,
        opened_at: at(0),
        overlap_from: at(10_000),
        next_at: at(12_000),
        ends_at: Duration::ZERO,
    });
    for stamp in [7_900, 8_100] {
        limiter.charge(Charge { stamp: at(stamp), delivery: ms(1_000) }, Cost::ONE);
    }
    assert_eq!(limiter.available(at(12_000)).units, 9);
}
