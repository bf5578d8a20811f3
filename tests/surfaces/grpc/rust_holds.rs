//! Holds in the Rust API, with a node in this process and in another.

use std::future::pending;
use std::time::Duration;

use futures_util::FutureExt as _;
use turnstile::{AcquireError, Connection, Node, NodeConfig, RateLimit, Throttler};

use super::rust_client::Front;
use super::rust_scopes::embedded_and_remote;
use super::support::HOUR;
use crate::support::soon;

fn one_place(lease: Duration) -> Connection {
    let limit = RateLimit::concurrent(1).unwrap().with_lease(lease).unwrap();
    Connection::new("test", "places", limit).unwrap()
}

async fn is_full(throttler: &Throttler, connection: &Connection) -> bool {
    throttler.try_throttle(connection, || async {}).await.unwrap().is_none()
}

#[tokio::test]
async fn a_hold_ends_with_its_call_also_on_an_error_a_panic_or_a_cancellation() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        // Each call gets the place only if the one before has freed it.
        let connection = one_place(HOUR);
        let failing = throttler.throttle(&connection, || async { Err::<(), _>("failed") });
        assert_eq!(failing.await, Ok(Err("failed")));
        let panicking = throttler.throttle(&connection, || async { panic!("in the call") });
        assert!(std::panic::AssertUnwindSafe(panicking).catch_unwind().await.is_err());
        let (started, start) = tokio::sync::oneshot::channel();
        let endless = throttler.throttle(&connection, || async {
            started.send(is_full(throttler, &connection).await).unwrap();
            pending::<()>().await;
        });
        tokio::select! {
            was_full = start => assert!(was_full.unwrap()),
            ended = endless => panic!("{ended:?}"),
        }
        throttler.acquire(&connection).await.unwrap().give_back();
        assert_eq!(throttler.throttle(&connection, || async { 1 }).await, Ok(1));
    })
    .await;
}

#[tokio::test]
async fn a_hold_is_handed_on_by_its_permit() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, node| {
        let connection = one_place(HOUR);
        let permit = throttler.acquire(&connection).await.unwrap().hand_on().unwrap();
        throttler.flush().await;
        assert!(is_full(throttler, &connection).await);
        let hold = node.throttler().take_over(&permit).await.unwrap();
        assert_eq!((hold.lease(), hold.end().await), (HOUR, Ok(true)));
        assert_eq!(throttler.take_over(&permit).await.unwrap_err(), AcquireError::HoldLost);
        assert!(matches!(throttler.take_over("no permit").await, Err(AcquireError::Invalid(_))));
        drop(throttler.acquire(&connection).await.unwrap());
    })
    .await;
}

#[tokio::test]
async fn the_place_of_a_blocking_call_is_free_although_its_process_freezes_afterwards() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let front = Front::of(&node).await;
    let address = front.address.to_string();
    let function = std::thread::spawn(move || {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let throttler = runtime.block_on(Throttler::connect([address]).into_future()).unwrap();
        throttler.blocking().throttle(&one_place(HOUR), || ()).unwrap();
        runtime.shutdown_background();
    });
    tokio::task::spawn_blocking(|| function.join().unwrap()).await.unwrap();
    soon(node.throttler().acquire(&one_place(HOUR))).await.unwrap().done();
    front.stop().await;
    node.shutdown().await;
}
