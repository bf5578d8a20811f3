//! The tower layer among tower's own layers.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tower::timeout::error::Elapsed;
use tower::{BoxError, ServiceBuilder, ServiceExt as _, service_fn};
use turnstile::adaptors::ThrottleLayer;
use turnstile::testing::TestNode;
use turnstile::{AcquireError, Connection};

use super::connection;

const SECOND: Duration = Duration::from_secs(1);

/// A request is its niceness and its number.
type Request = (u32, u32);

fn five_per_second((niceness, _): &Request) -> Option<Connection> {
    Some(connection("layers", 5, SECOND).with_niceness((*niceness).into()))
}

#[tokio::test(start_paused = true)]
async fn errors_of_a_stack_with_a_timeout_pass_a_question_mark_unchanged() {
    let node = TestNode::start().await.unwrap();
    let stack = ServiceBuilder::new()
        .layer(ThrottleLayer::new(node.throttler(), five_per_second))
        .timeout(10 * SECOND)
        .service_fn(async |(_, seconds): Request| {
            sleep(SECOND * seconds).await;
            Ok::<_, std::io::Error>(seconds)
        });
    let send = async |seconds| Ok::<_, BoxError>(stack.clone().oneshot((0, seconds)).await? + 1);
    assert_eq!(send(9).await.unwrap(), 10);
    assert!(send(11).await.unwrap_err().is::<Elapsed>());
    drop(node);
    let stopped = send(0).await.unwrap_err();
    assert!(matches!(stopped.downcast_ref(), Some(AcquireError::Stopped { .. })), "{stopped}");
}

/// Sends 40 background requests through four places, and then an urgent one. Returns the starts of
/// all calls, each of which takes `duration`.
async fn starts_behind_a_concurrency_limit(duration: Duration) -> Vec<(Request, Duration)> {
    let node = TestNode::start().await.unwrap();
    let began_at = Instant::now();
    let starts = Arc::new(Mutex::new(Vec::new()));
    let recorded = Arc::clone(&starts);
    let platform = service_fn(move |request: Request| {
        recorded.lock().unwrap().push((request, began_at.elapsed()));
        async move {
            sleep(duration).await;
            Ok::<_, Infallible>(())
        }
    });
    let layer = ThrottleLayer::new(node.throttler(), five_per_second);
    let stack = ServiceBuilder::new().layer(layer).concurrency_limit(4).service(platform);
    let mut calls = JoinSet::new();
    for number in 0..40 {
        calls.spawn(stack.clone().oneshot((10, number)));
    }
    sleep(SECOND * 3 / 10).await;
    calls.spawn(stack.oneshot((0, 40)));
    assert!(calls.join_all().await.iter().all(Result::is_ok));
    starts.lock().unwrap().clone()
}

#[tokio::test(start_paused = true)]
async fn waiting_requests_leave_the_places_of_an_inner_concurrency_limit_to_urgent_ones() {
    for duration in [Duration::ZERO, SECOND / 30, SECOND / 4] {
        let starts = starts_behind_a_concurrency_limit(duration).await;
        let urgent = starts.iter().find(|((niceness, _), _)| *niceness == 0).unwrap();
        assert!(urgent.1 < 2 * SECOND, "{duration:?}: {starts:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_limit_holds_when_an_inner_concurrency_limit_delays_granted_requests() {
    for duration in [SECOND / 4, SECOND * 9 / 10, 3 * SECOND] {
        let starts = starts_behind_a_concurrency_limit(duration).await;
        assert_eq!(starts.len(), 41);
        let is_within_limit = |six: &[(Request, Duration)]| six[5].1 - six[0].1 >= SECOND;
        assert!(starts.windows(6).all(is_within_limit), "{duration:?}: {starts:?}");
        let ideal = (8 * SECOND).max(10 * duration);
        assert!(starts[40].1 <= ideal * 3 / 2, "{duration:?}: {starts:?}");
    }
}
