//! Threads that share a limit. The tests wait for conditions, and assert lower bounds on times, so
//! a slow machine does not fail them.

use std::sync::Arc;
use std::sync::mpsc;
use std::time::Instant;

use super::*;
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::cost::Dimension;

fn limiter(algorithm: Algorithm, count: u32, millis: u64) -> LocalLimiter {
    LocalLimiter::new(
        RateLimit::new(count, Duration::from_millis(millis)).unwrap().with_algorithm(algorithm),
    )
}

#[expect(clippy::disallowed_methods, reason = "a test of spans of time reads the clock")]
fn now() -> Instant {
    Instant::now()
}

/// Returns when `count` requests are waiting.
fn until_waiting(limiter: &LocalLimiter, count: usize) {
    while limiter.lock().waiting() < count {
        thread::yield_now();
    }
}

#[test]
fn try_acquire_returns_the_minimum_wait_if_there_is_no_room() {
    for algorithm in Algorithm::ALL {
        let limiter = limiter(algorithm, 4, 3_600_000);
        limiter.acquire(3).unwrap();
        let refused = limiter.try_acquire(2).unwrap_err();
        let LocalError::NotNow { retry_after } = refused else { panic!("{refused:?}") };
        let least = if algorithm.is_bucket() { 800 } else { 3_500 };
        assert!(retry_after > Duration::from_secs(least), "{algorithm}: {retry_after:?}");
        limiter.try_acquire(1).unwrap().give_back();
        limiter.try_acquire(1).unwrap();
        limiter.try_acquire(0).unwrap();
        limiter.acquire(0).unwrap();
        assert_eq!(
            limiter.acquire(5).unwrap_err(),
            LocalError::OverCapacity { amount: 5, capacity: 4 }
        );
    }
}

#[test]
fn a_permit_that_is_done_stays_charged() {
    let limiter = limiter(Algorithm::TokenBucket, 1, 3_600_000);
    limiter.acquire(1).unwrap().done();
    assert!(matches!(limiter.try_acquire(1), Err(LocalError::NotNow { .. })));
}

#[test]
fn a_wait_that_times_out_leaves_the_queue_and_no_charge() {
    let limiter = limiter(Algorithm::TokenBucket, 2, 3_600_000);
    let held = limiter.acquire(2).unwrap();
    let timeout = Duration::from_millis(5);
    assert_eq!(limiter.acquire_timeout(1, timeout).unwrap_err(), LocalError::TimedOut { timeout });
    held.give_back();
    limiter.try_acquire(2).unwrap();
}

#[test]
fn every_algorithm_spaces_its_calls() {
    for algorithm in Algorithm::ALL {
        let limiter = limiter(algorithm, 2, 20);
        let began = now();
        for _ in 0..6 {
            limiter.acquire(1).unwrap();
        }
        assert!(began.elapsed() >= Duration::from_millis(40), "{algorithm}");
    }
}

#[test]
fn a_large_request_at_the_front_holds_back_small_ones() {
    // A window, because a bucket refunds less for a slot that is returned after a later charge.
    let limiter = Arc::new(limiter(Algorithm::SlidingWindow, 2, 3_600_000));
    let held = limiter.acquire(1).unwrap();
    let (sender, order) = mpsc::channel();
    let waiters: Vec<_> = [(0, 2), (1, 1), (2, 1)]
        .map(|(position, amount)| {
            let shared = Arc::clone(&limiter);
            let sender = sender.clone();
            let waiter = thread::spawn(move || {
                let permit = shared.acquire(amount).unwrap();
                sender.send(position).unwrap();
                permit.give_back();
            });
            until_waiting(&limiter, position + 1);
            waiter
        })
        .into();
    // One unit is free. The second waiter could use it, but must wait for the first.
    assert!(matches!(limiter.try_acquire(1), Err(LocalError::NotNow { .. })));
    held.give_back();
    for waiter in waiters {
        waiter.join().unwrap();
    }
    assert_eq!(order.try_iter().collect::<Vec<_>>()[0], 0);
    limiter.try_acquire(2).unwrap();
}

#[test]
fn a_timeout_at_the_front_of_the_queue_wakes_the_next_waiter() {
    let limiter = Arc::new(limiter(Algorithm::SlidingWindow, 2, 3_600_000));
    let _held = limiter.acquire(1).unwrap();
    let shared = Arc::clone(&limiter);
    let large =
        thread::spawn(move || shared.acquire_timeout(2, Duration::from_millis(30)).map(drop));
    until_waiting(&limiter, 1);
    limiter.acquire(1).unwrap();
    assert!(matches!(large.join().unwrap(), Err(LocalError::TimedOut { .. })));
}

/// Makes one call after another, and returns how late the latest grant was.
fn lateness(algorithm: Algorithm, amounts: &[u32], expected_millis: &[u64]) -> Duration {
    let limiter = limiter(algorithm, 2, 200);
    let began = now();
    let each = amounts.iter().cycle().zip(expected_millis).map(|(amount, expected)| {
        limiter.acquire(*amount).unwrap();
        let at = began.elapsed();
        let expected = Duration::from_millis(*expected);
        assert!(at >= expected, "{algorithm}: {at:?} is earlier than {expected:?}");
        at - expected
    });
    each.max().unwrap_or_default()
}

#[test]
fn grants_are_at_most_5_ms_late_on_a_real_clock() {
    // One of several runs must succeed, because other tests share the machine.
    let holds = |algorithm| {
        (0..10).any(|_| {
            let ones = lateness(algorithm, &[1], &[0, 0, 100, 200, 300, 400]);
            let mixed = lateness(algorithm, &[1, 2], &[0, 100, 200, 400, 500, 700]);
            ones.max(mixed) <= Duration::from_millis(5)
        })
    };
    let buckets = Algorithm::ALL.into_iter().filter(|algorithm| algorithm.is_bucket());
    let runs: Vec<_> =
        buckets.map(|algorithm| thread::spawn(move || (algorithm, holds(algorithm)))).collect();
    for run in runs {
        let (algorithm, holds) = run.join().unwrap();
        assert!(holds, "{algorithm}: later than 5 ms in ten runs");
    }
}

/// Allows 100 requests and 100 tokens an hour.
fn model() -> LocalLimiter {
    let hourly = RateLimit::new(100, Duration::from_secs(3600)).unwrap();
    LocalLimiter::new(hourly).and_limit(hourly.counting(Dimension::Tokens)).unwrap()
}

#[test]
fn requests_and_tokens_are_charged_together_and_reconciled() {
    let limiter = model();
    let permit = limiter.acquire_cost(Cost::ONE.with_tokens(60)).unwrap();
    assert!(limiter.try_acquire_cost(Cost::ONE.with_tokens(41)).is_err());
    permit.reconcile(20);
    let permit = limiter.try_acquire_cost(Cost::ONE.with_tokens(80)).unwrap();
    permit.reconcile(500);
    let unestimated = limiter.try_acquire(1);
    assert!(matches!(unestimated, Err(LocalError::MissingTokens { .. })), "{unestimated:?}");
    assert!(matches!(limiter.acquire(1), Err(LocalError::MissingTokens { .. })));
    let over = limiter.try_acquire_cost(Cost::ONE.with_tokens(101)).unwrap_err();
    assert_eq!(over, LocalError::OverCapacity { amount: 101, capacity: 100 });
}

#[cfg(feature = "local-async")]
#[tokio::test]
async fn tasks_and_threads_share_one_queue_and_a_dropped_future_leaves_it() {
    let limiter = Arc::new(limiter(Algorithm::SlidingWindow, 2, 3_600_000));
    let held = limiter.acquire_async(2).await.unwrap();
    let waiting = limiter.acquire_cost_async(Cost::of(1));
    assert!(tokio::time::timeout(Duration::from_millis(5), waiting).await.is_err());
    assert_eq!(limiter.lock().waiting(), 0);
    let shared = Arc::clone(&limiter);
    let task = tokio::spawn(async move { shared.acquire_async(1).await.map(drop) });
    while limiter.lock().waiting() < 1 {
        tokio::task::yield_now().await;
    }
    let shared = Arc::clone(&limiter);
    let behind = thread::spawn(move || shared.acquire(1).map(drop));
    while limiter.lock().waiting() < 2 {
        tokio::task::yield_now().await;
    }
    held.give_back();
    assert_eq!(task.await.unwrap(), Ok(()));
    assert_eq!(behind.join().unwrap(), Ok(()));
}
