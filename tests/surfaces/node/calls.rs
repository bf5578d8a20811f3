//! `throttle`, `acquire` and `penalize`: results, order, cancellation and pauses.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use turnstile::client::InvalidInput;
use turnstile::{AcquireError, Niceness, RequestId, StopReason};

use super::support::{HOUR, connection, node};
use crate::support::{soon, wait_for_waiters};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test]
async fn a_failing_function_runs_once_and_keeps_its_slot() {
    let node = node().await;
    let connection = connection("fails", 1, Duration::from_millis(400));
    let throttler = node.throttler();
    let runs = Arc::new(AtomicU32::new(0));
    let began = Instant::now();
    let counted = Arc::clone(&runs);
    let failed = throttler.throttle(&connection, || async move {
        counted.fetch_add(1, Ordering::SeqCst);
        Err::<(), _>("the platform refused")
    });
    assert_eq!(failed.await.unwrap(), Err("the platform refused"));
    throttler.throttle(&connection, || async {}).await.unwrap();
    assert!(
        began.elapsed() >= Duration::from_millis(399),
        "the slot of the failed call was given away after {:?}",
        began.elapsed()
    );
    assert_eq!(runs.load(Ordering::SeqCst), 1);
    node.shutdown().await;
}

#[tokio::test]
async fn grants_follow_niceness_and_then_arrival_order() {
    let node = node().await;
    let throttler = node.throttler();
    let base = connection("order", 1, Duration::from_millis(100));
    throttler.pause(&base).await.unwrap();
    let mut calls = JoinSet::new();
    for (name, niceness) in
        [("gc 1", 20), ("gc 2", 20), ("fresh 1", 0), ("usual", 5), ("fresh 2", 0)]
    {
        let worker = throttler.clone();
        let own = base.clone().with_niceness(Niceness::new(niceness));
        calls.spawn(async move { (worker.acquire(&own).await.unwrap().grant_number(), name) });
        let waiting = calls.len();
        wait_for_waiters(&throttler, waiting).await;
    }
    throttler.resume(&base).await.unwrap();
    let mut order = soon(calls.join_all()).await;
    order.sort_unstable();
    let names: Vec<&str> = order.into_iter().map(|(_, name)| name).collect();
    assert_eq!(names, ["fresh 1", "fresh 2", "usual", "gc 1", "gc 2"]);
    node.shutdown().await;
}

#[tokio::test]
async fn a_connection_at_its_limit_does_not_delay_others() {
    let node = node().await;
    let throttler = node.throttler();
    let full = connection("full", 1, HOUR);
    drop(throttler.acquire(&full).await.unwrap());
    let mut stuck = JoinSet::new();
    for _ in 0..500 {
        let throttler = throttler.clone();
        let full = full.clone();
        stuck.spawn(async move { throttler.acquire(&full).await.map(drop) });
    }
    wait_for_waiters(&throttler, 500).await;
    for call in 0..100 {
        let other = connection(&format!("other {call}"), 1, SECOND);
        drop(soon(throttler.acquire(&other)).await.unwrap());
    }
    stuck.shutdown().await;
    wait_for_waiters(&throttler, 0).await;
    node.shutdown().await;
}

#[tokio::test]
async fn a_returned_permit_frees_its_slot_but_a_dropped_one_does_not() {
    let node = node().await;
    let throttler = node.throttler();
    let hourly = connection("given back", 1, HOUR);
    let permit = throttler.acquire(&hourly).await.unwrap();
    let waiting = {
        let throttler = throttler.clone();
        let hourly = hourly.clone();
        tokio::spawn(async move { throttler.acquire(&hourly).await })
    };
    wait_for_waiters(&throttler, 1).await;
    permit.give_back();
    drop(soon(waiting).await.unwrap().unwrap());
    let refused =
        throttler.request(&hourly).timeout(Duration::from_millis(50)).acquire().await.map(drop);
    assert!(matches!(refused, Err(AcquireError::DeadlineExceeded { .. })), "{refused:?}");
    node.shutdown().await;
}

#[tokio::test]
async fn a_penalty_pauses_the_connection_for_all_callers() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("penalty", 100, SECOND);
    throttler.penalize(&connection, HOUR).await.unwrap();
    assert_eq!(throttler.try_throttle(&connection, || async {}).await.unwrap(), None);
    throttler.resume(&connection).await.unwrap();
    let began = Instant::now();
    throttler.penalize(&connection, Duration::from_millis(300)).await.unwrap();
    drop(soon(throttler.acquire(&connection)).await.unwrap());
    assert!(began.elapsed() >= Duration::from_millis(299), "after {:?}", began.elapsed());
    // Platforms send a pause of zero to mean "at once".
    throttler.penalize(&connection, Duration::ZERO).await.unwrap();
    let pause = Duration::from_secs(604_801);
    let refused = throttler.penalize(&connection, pause).await.unwrap_err();
    assert_eq!(refused, AcquireError::Invalid(InvalidInput::PauseOutOfRange { pause }));
    node.shutdown().await;
}

#[tokio::test]
async fn waiting_acquires_fail_with_the_reason_when_the_node_stops() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("ended", 1, HOUR);
    drop(throttler.acquire(&connection).await.unwrap());
    let mut waiting = JoinSet::new();
    for request in 0..20 {
        let throttler = throttler.clone();
        let connection = connection.clone();
        waiting.spawn(async move {
            throttler
                .request(&connection)
                .request_id(RequestId::new(request))
                .acquire()
                .await
                .map(drop)
        });
    }
    wait_for_waiters(&throttler, 20).await;
    node.shutdown().await;
    for response in soon(waiting.join_all()).await {
        assert_eq!(response, Err(AcquireError::Stopped { reason: StopReason::ShutDown }));
    }
    // The owners have ended too, but the error names the cause.
    for _ in 0..50 {
        let late = throttler.acquire(&connection).await.map(drop);
        assert_eq!(late, Err(AcquireError::Stopped { reason: StopReason::ShutDown }));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn callers_on_many_threads_are_granted_in_arrival_order() {
    let node = node().await;
    let connection = connection("threads", 50, Duration::from_millis(20));
    let mut calls = JoinSet::new();
    for _ in 0..3000 {
        let throttler = node.throttler();
        let connection = connection.clone();
        calls.spawn(async move {
            let permit = throttler.acquire(&connection).await.unwrap();
            (permit.grant_number(), permit.arrival())
        });
    }
    let mut order = soon(calls.join_all()).await;
    order.sort_unstable();
    let overtaken = order.windows(2).find(|pair| pair[0].1 > pair[1].1);
    assert_eq!(overtaken, None, "(release, arrival): the second had arrived before the first");
    node.shutdown().await;
}
