//! Futures that nobody polls take no slots, with a node in this process and in another.

use std::time::Duration;

use futures_util::{StreamExt as _, poll, stream};
use tokio::time::{Instant, sleep};
use turnstile::{Connection, NodeConfig, RateLimit, Throttler};

use super::rust_scopes::embedded_and_remote;
use super::support::{HOUR, SECOND};
use crate::support::{short_or_long, wait_for_waiters};

const ANSWER: Duration = Duration::from_millis(20);

fn crm(limit: RateLimit) -> Connection {
    Connection::new("crm", "acme", limit).unwrap()
}

async fn call(throttler: &Throttler, connection: &Connection) {
    throttler.throttle(connection, || sleep(ANSWER)).await.unwrap();
}

/// Makes two calls for each item. The stream is not polled during the second one.
async fn fetch_and_store(throttler: &Throttler, connection: &Connection, items: u32) {
    let mut fetched =
        stream::iter(0..items).map(|_| call(throttler, connection)).buffer_unordered(20);
    while fetched.next().await.is_some() {
        call(throttler, connection).await;
    }
}

/// Returns the longest wait of the calls that another task makes until `work` has ended.
async fn beside(work: impl Future, throttler: Throttler, connection: Connection) -> Duration {
    let (stop, mut stopped) = tokio::sync::oneshot::channel::<()>();
    let other = tokio::spawn(async move {
        let mut longest = Duration::ZERO;
        while tokio::time::timeout(2 * SECOND, &mut stopped).await.is_err() {
            let asked_at = Instant::now();
            call(&throttler, &connection).await;
            longest = longest.max(asked_at.elapsed());
        }
        longest
    });
    work.await;
    drop(stop);
    other.await.unwrap()
}

#[tokio::test]
async fn a_buffered_stream_ends_under_a_concurrency_limit() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        let places = RateLimit::concurrent(4).unwrap().with_lease(HOUR).unwrap();
        fetch_and_store(throttler, &crm(places), short_or_long(25, 60)).await;
    })
    .await;
}

#[tokio::test]
async fn an_unpolled_request_gives_its_slot_to_the_next_one_and_keeps_its_rank() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, node| {
        let connection = crm(RateLimit::concurrent(1).unwrap());
        let permit = throttler.acquire(&connection).await.unwrap();
        let mut unpolled = Box::pin(throttler.acquire(&connection));
        assert!(poll!(&mut unpolled).is_pending());
        wait_for_waiters(&node.throttler(), 1).await;
        drop(permit);
        let permit = throttler.acquire(&connection).await.unwrap();

        let mut later = Box::pin(throttler.acquire(&connection));
        assert!(poll!(&mut later).is_pending());
        wait_for_waiters(&node.throttler(), 1).await;
        assert!(poll!(&mut unpolled).is_pending());
        wait_for_waiters(&node.throttler(), 2).await;
        drop(permit);
        tokio::select! {
            first = unpolled => drop(first.unwrap()),
            _ = later => panic!("a later request has passed"),
        }
    })
    .await;
}

mod timed {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_buffered_stream_ends_in_time_and_holds_up_no_other_worker() {
        for _ in 0..short_or_long(1, 5) {
            embedded_and_remote(NodeConfig::in_memory(), async |throttler, node| {
                let connection = crm(RateLimit::new(10, SECOND).unwrap());
                let items = short_or_long(25, 60);
                let began_at = Instant::now();
                let work = fetch_and_store(throttler, &connection, items);
                let wait = beside(work, node.throttler(), connection.clone()).await;
                let took = began_at.elapsed();
                let ideal = SECOND * items / 5;
                println!("{took:.1?} for {ideal:?} of calls; another waited {wait:.2?}");
                assert!(took <= ideal * 3 / 2 && wait <= 3 * SECOND);
            })
            .await;
        }
    }
}
