//! The options of a request: timeout, deadline, longest wait, cost, niceness, id and limits.

use std::time::{Duration, Instant};

use turnstile::client::InvalidInput;
use turnstile::{AcquireError, Connection, Node, NodeConfig, RateLimit, RequestId};

use super::support::{HOUR, bare_limit, connection, node};
use crate::support::{TryPatiently, soon, wait_for_waiters};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test]
async fn a_timeout_ends_the_wait_and_costs_no_slot() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("timeout", 1, HOUR);
    let held = throttler.acquire(&connection).await.unwrap();
    let timeout = Duration::from_millis(100);
    let began = Instant::now();
    let ended = throttler.request(&connection).timeout(timeout).acquire().await.map(drop);
    // The timeout includes the way to the queue, and `waited` does not.
    assert!(began.elapsed() >= timeout);
    assert!(
        matches!(ended, Err(AcquireError::DeadlineExceeded { waited }) if waited <= began.elapsed()),
        "{ended:?}"
    );
    held.give_back();
    drop(soon(throttler.acquire(&connection)).await.unwrap());
    node.shutdown().await;
}

#[tokio::test]
async fn a_deadline_in_the_past_is_refused() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("past", 1, SECOND);
    let past = Instant::now();
    let refused = throttler.request(&connection).deadline(past).acquire().await.map(drop);
    assert!(
        matches!(refused, Err(AcquireError::Invalid(InvalidInput::DeadlineInThePast { .. }))),
        "{refused:?}"
    );
    let future = Instant::now() + HOUR;
    drop(soon(throttler.request(&connection).deadline(future).acquire()).await.unwrap());
    node.shutdown().await;
}

#[tokio::test]
async fn a_max_wait_of_zero_takes_only_a_free_slot() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("no wait", 1, HOUR);
    let now = || throttler.request(&connection).max_wait(Duration::ZERO).acquire();
    drop(soon(now()).await.unwrap());
    let refused = soon(now()).await.map(drop);
    assert!(
        matches!(refused, Err(AcquireError::NotNow { retry_after, .. }) if !retry_after.is_zero()),
        "{refused:?}"
    );
    node.shutdown().await;
}

#[tokio::test]
async fn a_cost_outside_the_limit_is_refused() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("cost", 3, SECOND);
    let zero = throttler.request(&connection).cost(0).acquire().await.unwrap_err();
    assert_eq!(zero.to_string(), "cost is 0: must be at least 1");
    let over = throttler.request(&connection).cost(4).acquire().await.unwrap_err();
    assert_eq!(over, AcquireError::CostOverLimit { cost: 4, limit: bare_limit(3, SECOND) });
    assert_eq!(over.to_string(), "cost of 4 is over the limit of 3 per 1s");
    drop(soon(throttler.request(&connection).cost(3).acquire()).await.unwrap());
    node.shutdown().await;
}

#[tokio::test]
async fn a_request_id_is_charged_once_and_cannot_be_reused() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("ids", 2, HOUR);
    let id = RequestId::new(7);
    drop(soon(throttler.request(&connection).request_id(id).acquire()).await.unwrap());
    let again = throttler.request(&connection).request_id(id).acquire().await.map(drop);
    assert_eq!(again, Err(AcquireError::AlreadyGranted));
    let other = throttler.request(&connection).request_id(id).cost(2).acquire().await.map(drop);
    assert_eq!(other, Err(AcquireError::RequestIdReused));
    // Neither refused request used the second slot.
    assert!(throttler.request(&connection).try_patiently().await.unwrap().is_some());
    node.shutdown().await;
}

#[tokio::test]
async fn a_retry_supersedes_the_waiting_request() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("retry", 1, HOUR);
    let held = throttler.acquire(&connection).await.unwrap();
    let id = RequestId::new(8);
    let worker = throttler.clone();
    let own = connection.clone();
    let first =
        tokio::spawn(async move { worker.request(&own).request_id(id).acquire().await.map(drop) });
    wait_for_waiters(&throttler, 1).await;
    let superseded = async {
        assert_eq!(soon(first).await.unwrap(), Err(AcquireError::Superseded));
        held.give_back();
    };
    let second = soon(throttler.request(&connection).request_id(id).acquire());
    tokio::join!(second, superseded).0.unwrap().done();
    node.shutdown().await;
}

#[tokio::test]
async fn a_retry_waits_according_to_its_own_timeout() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("patience", 1, HOUR);
    let held = throttler.acquire(&connection).await.unwrap();
    let call = || throttler.request(&connection).request_id(RequestId::new(10));
    let after_the_timeout = async {
        tokio::time::sleep(4 * SECOND).await;
        held.give_back();
    };
    let short = call().timeout(3 * SECOND).acquire();
    let (first, second, ()) = tokio::join!(short, soon(call().acquire()), after_the_timeout);
    assert_eq!(first.map(drop), Err(AcquireError::Superseded));
    drop(second.unwrap());
    let other = || throttler.request(&connection).request_id(RequestId::new(11));
    let (first, second) = tokio::join!(other().acquire(), other().try_acquire());
    assert_eq!(first.map(drop), Err(AcquireError::Superseded));
    assert!(second.unwrap().is_none(), "it only tries");
    assert_eq!(throttler.report().await.waiters, 0);
    node.shutdown().await;
}

#[tokio::test]
async fn strict_limits_refuse_a_caller_with_other_limits() {
    let mut config = NodeConfig::in_memory();
    config.strict_limits = true;
    let node = Node::start(config).await.unwrap();
    let throttler = node.throttler();
    let first = connection("strict", 5, HOUR);
    let second = connection("strict", 2, HOUR);
    drop(throttler.acquire(&first).await.unwrap());
    let refused = throttler.acquire(&second).await.map(drop).unwrap_err();
    assert_eq!(refused, AcquireError::LimitsDiffer { in_force: vec![bare_limit(5, HOUR)] });
    assert_eq!(refused.to_string(), "limits differ from those in force: 5 per 3600s");
    node.shutdown().await;
}

#[test]
fn invalid_connections_and_limits_cannot_be_constructed() {
    let limit = RateLimit::new(1, SECOND).unwrap();
    let long = "x".repeat(257);
    for (platform, name, message) in [
        ("", "acme", "platform is empty: must be 1 to 256 bytes of UTF-8"),
        ("slack", &long, "connection has 257 bytes: must be 1 to 256 bytes of UTF-8"),
        ("slack", "a\0b", "connection \"a\\0b\" contains a NUL byte: must be text without NUL"),
    ] {
        assert_eq!(Connection::new(platform, name, limit).unwrap_err().to_string(), message);
    }
    assert_eq!(
        RateLimit::new(0, SECOND).unwrap_err().to_string(),
        "request count is 0: must be at least 1"
    );
    for window in [Duration::ZERO, Duration::from_micros(999), Duration::from_secs(31_622_401)] {
        assert_eq!(
            RateLimit::new(1, window).unwrap_err(),
            InvalidInput::WindowOutOfRange { window }
        );
    }
}

#[tokio::test]
async fn a_retry_is_granted_after_the_superseded_request_is_dropped() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("hedged", 1, HOUR);
    let held = throttler.acquire(&connection).await.unwrap();
    let id = RequestId::new(9);
    let moment = Duration::from_millis(5);
    let mut first = Box::pin(throttler.request(&connection).request_id(id).acquire());
    assert!(tokio::time::timeout(moment, &mut first).await.is_err(), "the window is full");
    let mut second = Box::pin(throttler.request(&connection).request_id(id).acquire());
    // The first is dropped before it has read that it was superseded.
    assert!(tokio::time::timeout(moment, &mut second).await.is_err(), "the window is full");
    drop(first);
    held.give_back();
    drop(soon(second).await.unwrap());
    node.shutdown().await;
}
