//! Users' tests under `#[tokio::test(start_paused = true)]`.

use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use tokio::time::{Instant, advance, sleep, timeout};
use turnstile::client::AcquireErrorKind;
use turnstile::local::LocalLimiter;
use turnstile::testing::{Outcome, TestNode};
use turnstile::{Connection, Node, NodeConfig, RateLimit, Scope, Throttler};

use super::{connect, connection, current_thread};
use crate::support::{ServerProcess, check_time, memory_node};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_hours(1);

/// Uses up the first window, and then queues `count` calls with three priorities together. Returns
/// their numbers in the order of their starts, each with its time.
async fn run_backlog(throttler: &Throttler, limit: RateLimit, count: u32) -> Vec<(u32, Duration)> {
    let crm = Connection::new("crm", "acme", limit).unwrap();
    let began_at = Instant::now();
    let whole_window = throttler.request(&crm).cost(limit.request_count().get());
    whole_window.throttle(|| async {}).await.unwrap();
    let starts = std::sync::Mutex::new(Vec::new());
    let calls = (0..count).map(|number| {
        let starts = &starts;
        let request = throttler.request(&crm).niceness((number % 3).into());
        request.throttle(async move || starts.lock().unwrap().push((number, began_at.elapsed())))
    });
    assert!(join_all(calls).await.iter().all(Result::is_ok));
    starts.into_inner().unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_thousand_calls_under_an_hourly_limit_take_no_real_time() {
    let began_at = std::time::Instant::now();
    let node = TestNode::start().await.unwrap();
    let starts = run_backlog(&node.throttler(), RateLimit::new(100, HOUR).unwrap(), 1_000).await;
    check_time("ten hours", began_at.elapsed(), SECOND);
    let mut expected: Vec<u32> = (0..1_000).collect();
    expected.sort_by_key(|number| number % 3);
    assert_eq!(starts.iter().map(|(number, _)| *number).collect::<Vec<_>>(), expected);
    for (position, (_, time)) in (0..).zip(starts) {
        let window = HOUR * (position / 100 + 1);
        // The margins of each window are less than a thousandth of it.
        assert!((window..window + window / 1000).contains(&time), "call {position} at {time:?}");
    }
}

#[test]
fn a_test_node_gives_the_order_and_the_times_of_a_real_node() {
    let limit = RateLimit::new(4, SECOND).unwrap();
    let simulated = current_thread(true).block_on(async {
        let node = TestNode::start().await.unwrap();
        run_backlog(&node.throttler(), limit, 12).await
    });
    let real = current_thread(false).block_on(async {
        let node = Node::start(NodeConfig::in_memory()).await.unwrap();
        run_backlog(&node.throttler(), limit, 12).await
    });
    for ((number, time), (real_number, real_time)) in simulated.into_iter().zip(real) {
        assert_eq!(number, real_number);
        check_time("the difference", time.abs_diff(real_time), SECOND / 10);
        assert!(time <= real_time + SECOND / 10, "{time:?}, but really {real_time:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_test_sees_each_request_and_its_outcome() {
    let node = TestNode::start().await.unwrap();
    let throttler = node.throttler();
    let scope = Scope::new("site/a", []).unwrap();
    let crm = connection("seen", "2/1h").and_scope(scope.clone()).unwrap();
    let crm = crm.with_label("import").unwrap();
    sleep(SECOND).await;
    throttler.request(&crm).niceness(5.into()).cost(2).throttle(|| async {}).await.unwrap();
    assert_eq!(throttler.try_throttle(&crm, || async {}).await, Ok(None));
    throttler.request(&crm).timeout(60 * SECOND).acquire().await.unwrap_err();
    timeout(SECOND, throttler.acquire(&crm)).await.unwrap_err();
    let mut waiting = std::pin::pin!(throttler.acquire(&crm));
    assert!(futures_util::poll!(&mut waiting).is_pending());

    let requests = node.requests();
    let outcomes: Vec<_> = requests.iter().map(|request| request.outcome).collect();
    let [not_now, late] =
        [AcquireErrorKind::NotNow, AcquireErrorKind::DeadlineExceeded].map(Outcome::Failed);
    assert_eq!(outcomes, [Outcome::Granted, not_now, late, Outcome::Cancelled, Outcome::Waiting]);
    let first = &requests[0];
    assert_eq!((&first.key, &first.scopes, &*first.label), (crm.key(), &vec![scope], "import"));
    assert_eq!((first.niceness.get(), first.cost.units), (5, 2));
    assert_eq!((first.requested_at, first.granted_at), (SECOND, Some(SECOND)));
    assert_eq!(requests[3].requested_at.as_secs(), 61);
}

#[tokio::test(start_paused = true)]
async fn quotas_pauses_and_holds_follow_the_paused_clock() {
    let node = TestNode::start().await.unwrap();
    let throttler = node.throttler();
    let quota = connection("quota", "1/calendar-hour");
    let call = async |connection| {
        throttler.throttle(connection, || async { Instant::now() }).await.unwrap()
    };
    let [_, second, third] = [call(&quota).await, call(&quota).await, call(&quota).await];
    assert!((third - second).abs_diff(HOUR) < 60 * SECOND, "{:?}", third - second);

    let single = connection("single", "1:concurrent");
    throttler.penalize(&single, HOUR).await.unwrap();
    let long_call = throttler.throttle(&single, || sleep(600 * SECOND));
    let (first, next) = tokio::join!(biased; long_call, call(&single));
    assert_eq!((first, (next - third).as_secs()), (Ok(()), 3_600 + 600));
}

#[tokio::test(start_paused = true)]
async fn a_buffered_stream_keeps_no_slot_of_a_test_node() {
    let node = TestNode::start().await.unwrap();
    let throttler = node.throttler();
    let single = connection("single", "1:concurrent");
    let call = || throttler.throttle(&single, || async {});
    let mut fetched = stream::iter(0..5).map(|_| call()).buffer_unordered(5);
    while let Some(result) = fetched.next().await {
        result.unwrap();
        timeout(SECOND, call()).await.unwrap().unwrap();
    }
}

/// Makes seven calls at three per `window`, and returns the time that tokio's clock has seen.
async fn seven_calls(throttler: &Throttler, window: Duration) -> Duration {
    let crm = Connection::new("crm", "acme", RateLimit::new(3, window).unwrap()).unwrap();
    let began_at = Instant::now();
    for _ in 0..7 {
        throttler.request(&crm).timeout(2 * HOUR).throttle(|| async {}).await.unwrap();
    }
    began_at.elapsed()
}

#[tokio::test(start_paused = true)]
async fn a_lone_node_follows_the_paused_clock() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    assert_eq!(seven_calls(&node.throttler(), HOUR).await.as_secs() / 60, 120);
    node.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_session_leaves_the_paused_clock_alone() {
    let process = ServerProcess::start(&mut memory_node());
    let began_at = Instant::now();
    let throttler = connect(&process).await;
    seven_calls(&throttler, SECOND / 5).await;
    throttler.resume(&connection("other", "1/1s")).await.unwrap();
    assert_eq!(began_at.elapsed(), Duration::ZERO);
}

#[test]
fn a_local_limiter_follows_the_paused_clock_of_each_test() {
    let limiter = LocalLimiter::new(RateLimit::new(3, HOUR).unwrap());
    for _ in 0..2 {
        current_thread(true).block_on(async {
            let began_at = Instant::now();
            for _ in 0..7 {
                limiter.acquire_async(1).await.unwrap().done();
            }
            assert_eq!(began_at.elapsed().as_secs(), 2 * 3_600);
            advance(HOUR).await;
            limiter.try_acquire(3).unwrap().give_back();
        });
    }
}

#[tokio::test(start_paused = true)]
async fn a_thread_that_blocks_under_a_paused_clock_waits_in_real_time() {
    let window = SECOND / 20;
    let limiter = LocalLimiter::new(RateLimit::new(1, window).unwrap());
    let began_at = std::time::Instant::now();
    limiter.acquire(1).unwrap().done();
    limiter.acquire(1).unwrap().done();
    assert!(began_at.elapsed() >= window);
}
