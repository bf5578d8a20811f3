//! `try_throttle` and `try_acquire`, which never wait.

use std::time::Duration;

use turnstile::{AcquireError, OnUnreachable};

use super::support::{HOUR, connection, node};
use crate::support::{repeat_if_stalled, soon};

#[tokio::test]
async fn a_try_without_a_free_slot_returns_none_and_costs_nothing() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("try", 2, HOUR);
    let attempt = || throttler.try_throttle(&connection, || async { "ran" });
    assert_eq!(repeat_if_stalled(|tried| *tried == Ok(None), attempt).await, Ok(Some("ran")));
    let held = throttler.acquire(&connection).await.unwrap();
    for _ in 0..100 {
        assert_eq!(attempt().await, Ok(None));
    }
    held.give_back();
    drop(soon(throttler.acquire(&connection)).await.unwrap());
    node.shutdown().await;
}

#[tokio::test]
async fn a_try_at_a_stopped_node_follows_on_unreachable() {
    let node = node().await;
    let throttler = node.throttler();
    let connection = connection("gone", 1, Duration::from_secs(1));
    node.shutdown().await;
    let closed = throttler.try_throttle(&connection, || async { 1 }).await;
    assert!(matches!(closed, Err(AcquireError::Stopped { .. })), "{closed:?}");
    let open = throttler.request(&connection).on_unreachable(OnUnreachable::Open);
    assert_eq!(open.try_throttle(|| async { 1 }).await, Ok(Some(1)));
    let refused = throttler.request(&connection).try_acquire().await.map(drop);
    assert!(matches!(refused, Err(AcquireError::Stopped { .. })), "{refused:?}");
}
