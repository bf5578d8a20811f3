//! Slow workers with default margins: stalls, busy event loops, and delays before a call arrives.

mod equal_guards;
mod late;
mod neutral;
mod run;
mod worker;

use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::cost::Dimension;
use turnstile_engine::model::rate::{Limits, RateLimit};

use self::neutral::Neutral;
use self::run::{Call, Run};
use self::worker::Worker;
use crate::support::seeds::{env_number, on_all_cores};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn limit(count: u32, seconds: u64) -> RateLimit {
    RateLimit::new(count, Duration::from_secs(seconds)).unwrap()
}

/// A call of a backlog, with its delay and its answer in milliseconds.
fn call(number: u64, delay: u64, answer: u64) -> Call {
    let made_at = Duration::from_micros(number);
    Call { made_at, delay: ms(delay), answer: ms(answer), ..Call::default() }
}

/// Checks that the platform refuses nothing, however the limit is stated.
#[track_caller]
fn assert_covered(limit: RateLimit, run: impl Fn() -> Run) {
    for change in Neutral::ALL.into_iter().chain(Neutral::SHORT_GUARDS) {
        assert_eq!(change.apply(run()).finish().refused(limit), 0, "{limit}, {change:?}");
    }
}

#[test]
fn a_worker_that_computes_in_slices_is_served_in_order() {
    for slice in [150, 700, 4_000, 40_000] {
        for change in Neutral::ALL {
            let worker = Worker { slice: ms(slice), ..Worker::default() };
            let calls = (0..5).map(|n| Call { worker: worker.clone(), ..call(n, 1, 1) });
            let run = change.apply(Run::new(limit(10, 1), calls)).finish();
            assert!(run.starts.is_sorted() && run.starts[4].1 <= 6 * ms(slice), "{:?}", run.starts);
        }
    }
}

#[test]
#[should_panic(expected = "only 0 calls have started")]
fn a_stated_delivery_bound_does_not_follow_the_worker() {
    let worker = Worker { slice: ms(900), ..Worker::default() };
    let stated = limit(10, 1).with_delivery_bound(ms(300)).unwrap();
    Run::new(stated, [Call { worker, ..call(0, 1, 1) }]).finish();
}

#[test]
fn requests_keep_their_order_however_long_their_worker_stalls() {
    for end in [1_500, 4_900, 30_600] {
        for change in Neutral::ALL {
            let worker = Worker { stall: ms(900)..ms(end), ..Worker::default() };
            let calls = (0..80).map(|n| Call { worker: worker.clone(), ..call(n, 1, 1) });
            let run = change.apply(Run::new(limit(2, 1), calls)).finish();
            assert!(run.starts.is_sorted(), "{change:?}: {:?}", run.starts);
        }
    }
}

#[test]
fn cold_sockets_and_the_refresh_of_a_token_are_covered_in_any_window() {
    for (count, window, delay) in [(3, 1, 400), (50, 60, 2_000), (50, 60, 5_000), (100, 10, 2_000)]
    {
        for (slow_window, answer) in [(0, 5), (0, 300), (0, 3_000), (3, 5), (3, 300)] {
            let limit = limit(count, window);
            let delay = |n| if n / u64::from(count) == slow_window { delay } else { 10 };
            let calls = || (0..u64::from(6 * count)).map(|n| call(n, delay(n), answer));
            assert_covered(limit, || Run::new(limit, calls()));
        }
    }
}

#[test]
fn the_wait_for_a_pooled_socket_is_covered_in_any_window() {
    for slow_window in [0, 3] {
        assert_covered(limit(100, 10), || {
            let answer = |n| if n / 100 == slow_window { 200 } else { 80 };
            let mut run = Run::new(limit(100, 10), (0..600).map(|n| call(n, 20, answer(n))));
            run.sockets = vec![Duration::ZERO; 5];
            run
        });
    }
}

#[test]
fn the_first_calls_of_an_unused_limit_are_covered() {
    assert_covered(limit(100, 10), || {
        let backlog = (5..115).map(|n| Call { made_at: ms(1_000), ..call(n, 10, 50) });
        Run::new(limit(100, 10), (0..5).map(|n| call(n, 900, 50)).chain(backlog))
    });
}

/// A long window has moved their charges to its history when the reports arrive.
#[test]
fn delayed_calls_with_prefetched_slots_are_covered() {
    for dimension in [Dimension::Units, Dimension::Tokens] {
        let limit = limit(3_000, 60).counting(dimension);
        assert_covered(limit, || {
            let delay = |n| if (400..500).contains(&n) { 9_000 } else { 1 };
            let made_at = |n: u64| ms(50 * n.min(1_000));
            Run::new(
                limit,
                (0..4_500).map(|n| Call { made_at: made_at(n), ..call(n, delay(n), 5) }),
            )
        });
    }
}

/// The short delivery bound of the second lets the minute compress its charges before the reports.
#[test]
fn a_minute_keeps_its_steady_guard_beside_a_second() {
    let minute = limit(600, 60);
    let calls = (0..1_200).map(|n| {
        let delay = if (300..400).contains(&n) { 650 } else { 1 };
        Call { made_at: ms(50 * n), ..call(n, delay, 700 - delay) }
    });
    let mut run = Run::new(minute, calls);
    run.limits = Limits::new([minute, limit(100, 1)]).unwrap();
    assert_eq!(run.finish().refused(minute), 0);
}

#[test]
fn delayed_calls_stay_covered_if_the_owner_changes_or_another_report_is_lost() {
    let calls = || (0..100).map(|n| call(n, if n < 49 { 8_000 } else { 1 }, 5));
    assert_covered(limit(50, 60), || {
        let mut run = Run::new(limit(50, 60), calls());
        run.fail_over_at(ms(20_000));
        run
    });
    assert_covered(limit(50, 60), || {
        let calls = calls().enumerate().map(|(n, call)| Call { loses_report: n == 49, ..call });
        Run::new(limit(50, 60), calls)
    });
}

#[test]
fn a_stated_guard_does_not_grow() {
    let stated = limit(1, 60).with_guard(ms(200)).unwrap();
    let run = Run::new(stated, (0..2).map(|n| call(n, 1, 9_000))).finish();
    assert!((ms(60_200)..ms(60_220)).contains(&run.starts[1].1), "{:?}", run.starts);
}

#[test]
fn slow_answers_cost_a_bounded_part_of_the_limit() {
    // The window, the range of usual answers, the answer of one call in 50, and the least use.
    let rows = [
        (1, 5..6, 5, 98.0),
        (1, 300..301, 300, 85.0),
        (1, 2_000..2_001, 2_000, 85.0),
        (1, 100..600, 600, 70.0),
        (10, 50..100, 5_000, 88.0),
        (10, 1_000..8_000, 8_000, 68.0),
        (60, 20_000..20_001, 20_000, 98.0),
        (60, 2_000..30_000, 30_000, 90.0),
    ];
    let are_bounded = rows.map(|(window, usual, rare, least)| {
        let mut random = StdRng::seed_from_u64(1);
        let mut answer = |n| if n % 50 == 7 { rare } else { random.random_range(usual.clone()) };
        let limit = limit(100, window);
        let used = Run::new(limit, (0..3_000).map(|n| call(n, 1, answer(n)))).finish().used(limit);
        println!("{limit}, answers in {usual:?} ms, one in 50 in {rare} ms: {used:.1} % used");
        used >= least
    });
    assert_eq!(are_bounded, [true; 8]);
}

#[test]
fn no_seed_breaks_a_promise_to_slow_workers() {
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(1);
    let all = first..first + env_number("TURNSTILE_TEST_SEEDS").unwrap_or(300);
    on_all_cores(env_number("TURNSTILE_TEST_SEED").map_or(all, |seed| seed..seed + 1), run_seed);
}

/// These seeds have limits of one to three calls, and several slow calls in a row.
#[test]
fn a_few_slow_calls_are_no_baseline() {
    for seed in [1_049, 1_091, 1_523, 2_026, 2_624] {
        run_seed(seed);
    }
}

/// After its stall, a busy worker makes all calls of two windows. Then another call is delayed.
#[test]
fn the_backlog_of_a_stalled_worker_is_no_baseline() {
    run_seed(8_340);
}

/// Every call starts, and none is refused. A worker that stalls reports too late for its calls to
/// be delayed as well.
fn run_seed(seed: u64) {
    let random = &mut StdRng::seed_from_u64(seed);
    let count = random.random_range(1..40);
    let window = [1, 3, 10, 60][random.random_range(0..4)];
    let limit = limit(count, window);
    let window = window * 1_000;
    let stalls_at = ms(random.random_range(0..3 * window));
    let stall = stalls_at..stalls_at + ms(random.random_range(0..5 * window));
    let workers = [
        Worker::default(),
        Worker { slice: ms(random.random_range(1..200)), ..Worker::default() },
        Worker { slice: ms(random.random_range(0..3_000)), stall, ..Worker::default() },
    ];
    let answer = random.random_range(1..100);
    let spread = random.random_range(1..8 * window);
    let change = Neutral::ALL[random.random_range(0..Neutral::ALL.len())];
    let calls = (0..8 * u64::from(count)).map(|n| {
        let worker = random.random_range(0..workers.len());
        let is_delayed = worker < 2 && random.random_ratio(1, 10);
        let delay = random.random_range(0..if is_delayed { 5_000.min(window / 3) } else { 9 });
        let made_at = ms(random.random_range(0..spread));
        Call { made_at, worker: workers[worker].clone(), ..call(n, delay, answer) }
    });
    let calls = Vec::from_iter(calls);
    for limit in [limit, limit.with_algorithm(Algorithm::TokenBucket)] {
        let run = change.apply(Run::new(limit, calls.clone())).finish();
        assert_eq!(run.refused(limit), 0, "seed {seed}: {limit}, {change:?}, {workers:?}");
    }
}
