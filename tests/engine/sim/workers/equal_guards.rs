//! Every call gets the same guard, whatever reports it and whichever limits it has.

use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::rate::{Limits, RateLimit};

use super::run::{Call, Run};
use super::{assert_covered, call, limit, ms};

fn bucket(count: u32, seconds: u64) -> RateLimit {
    limit(count, seconds).with_algorithm(Algorithm::TokenBucket)
}

fn unseen(call: Call) -> Call {
    Call { has_unseen_end: true, ..call }
}

/// A backlog of six windows. The calls of one window are delayed by `delay` milliseconds.
fn backlog(limit: RateLimit, slow_window: u64, delay: u64) -> impl Iterator<Item = Call> {
    let count = u64::from(limit.request_count().get());
    (0..6 * count).map(move |n| call(n, if n / count == slow_window { delay } else { 1 }, 5))
}

fn beside(limit: RateLimit, other: RateLimit, calls: impl Iterator<Item = Call>) -> Run {
    let mut run = Run::new(limit, calls);
    run.limits = Limits::new([limit, other]).unwrap();
    run
}

#[test]
fn a_call_whose_end_is_not_seen_has_the_guard_of_a_steadily_slow_call() {
    for limit in [limit(5, 6), limit(100, 10), bucket(5, 6), bucket(100, 10)] {
        for (slow_window, delay) in [(0, 2_900), (3, 900)] {
            let calls = || backlog(limit, slow_window, delay).map(unseen);
            assert_covered(limit, || Run::new(limit, calls()));
        }
    }
}

#[test]
fn a_window_keeps_its_guard_beside_a_shorter_window_or_a_bucket() {
    let minute = limit(50, 60);
    let stated = bucket(100, 1).with_guard(ms(20)).unwrap();
    for other in [limit(100, 1), limit(5, 1), bucket(100, 1), stated] {
        for (slow_window, delay) in [(0, 25_000), (3, 5_000)] {
            assert_covered(minute, || beside(minute, other, backlog(minute, slow_window, delay)));
        }
    }
}

#[test]
fn a_bucket_covers_the_delays_that_a_window_covers() {
    for (count, window, delay) in [(1, 1, 400), (3, 1, 400), (50, 60, 5_000), (100, 10, 2_000)] {
        let limit = bucket(count, window);
        for slow_window in [0, 3] {
            assert_covered(limit, || Run::new(limit, backlog(limit, slow_window, delay)));
        }
    }
}

/// Each call has a charge of its own, so that the bucket must merge them.
#[test]
fn calls_in_transit_leave_the_rest_of_a_bucket_to_a_burst() {
    let limit = bucket(100, 60);
    for has_unseen_end in [false, true] {
        let one_by_one = |n| Call { made_at: ms(5 * n), has_unseen_end, ..call(n, 20_000, 5) };
        let calls = (0..100)
            .map(one_by_one)
            .chain((100..200).map(|n| Call { made_at: ms(1_000), ..call(n, 1, 5) }));
        let run = Run::new(limit, calls).finish();
        assert!(run.starts[99].1 < ms(600), "{:?}", run.starts[99]);
        assert_eq!(run.refused(limit), 0);
    }
}

#[test]
fn equal_guards_cost_a_bounded_part_of_the_limit() {
    let day = Some(limit(1_000_000, 86_400));
    // The limit, another limit beside it, the answer, whether the end is seen, and the least use.
    let rows = [
        (limit(100, 1), None, 5, false, 85.0),
        (limit(100, 60), None, 5, false, 98.0),
        (limit(100, 1), day, 5, true, 98.0),
        (limit(100, 1), day, 300, true, 85.0),
        (limit(100, 1), day, 2_000, true, 62.0),
        (limit(100, 60), day, 20_000, true, 98.0),
        (limit(100, 60), Some(limit(100, 1)), 20_000, true, 98.0),
        (bucket(1, 1), None, 5, true, 98.0),
        (bucket(1, 1), None, 300, true, 85.0),
        (bucket(100, 1), None, 5, true, 99.0),
        (bucket(100, 1), None, 2_000, true, 99.0),
        (bucket(100, 60), None, 20_000, true, 99.0),
        (bucket(100, 60), None, 5, false, 99.0),
    ];
    let are_bounded = rows.map(|(limit, other, answer, is_seen, least)| {
        let calls = (0..3_000).map(|n| Call { has_unseen_end: !is_seen, ..call(n, 1, answer) });
        let mut run = Run::new(limit, calls);
        run.limits = Limits::new(other.into_iter().chain([limit])).unwrap();
        let used = run.finish().used(limit);
        let other = other.map_or("nothing".to_owned(), |other| other.to_string());
        println!(
            "{limit} beside {other}, answers in {answer} ms, seen: {is_seen}: {used:.1} % used"
        );
        used >= least
    });
    assert_eq!(are_bounded, [true; 13]);
}

#[cfg(feature = "planted-faults")]
#[test]
fn every_planted_fault_of_guards_is_found() {
    use turnstile_engine::base::fault::Fault;

    let cases: [fn(); 3] = [
        a_call_whose_end_is_not_seen_has_the_guard_of_a_steadily_slow_call,
        a_bucket_covers_the_delays_that_a_window_covers,
        a_window_keeps_its_guard_beside_a_shorter_window_or_a_bucket,
    ];
    for (fault, case) in Fault::OF_GUARDS.into_iter().zip(cases) {
        fault.plant();
        let result = crate::support::seeds::silently(|| std::panic::catch_unwind(case));
        assert!(result.is_err(), "{fault:?} is not found");
    }
}
