//! `top_connections` with many connections.

use std::num::NonZeroU16;
use std::time::Duration;

use futures_util::future::join_all;
use turnstile::{Node, NodeConfig};

use super::support::connection;
use crate::support::{soon, wait_for_waiters};

const HOUR: Duration = Duration::from_secs(3600);

#[tokio::test]
async fn the_busiest_of_many_connections_are_found_in_order() {
    let mut config = NodeConfig::in_memory();
    config.shards = NonZeroU16::MIN;
    let node = Node::start(config).await.unwrap();
    let throttler = node.throttler();
    // More than one scan of a shard covers. Their usage is 1 of 1000 to 1000 of 1000.
    let acquires = (1..=1000).map(async |number| {
        let request_of = connection(&format!("{number:04}"), 1000, HOUR);
        drop(soon(throttler.request(&request_of).cost(number).acquire()).await.unwrap());
    });
    join_all(acquires).await;
    // The connection with the lowest usage gets a waiter.
    let first = connection("0001", 1000, HOUR);
    let waiting = tokio::spawn({
        let throttler = throttler.clone();
        async move { throttler.request(&first).cost(1000).acquire().await }
    });
    wait_for_waiters(&throttler, 1).await;
    let busiest = soon(node.admin().top_connections(4)).await;
    let names: Vec<_> =
        busiest.connections.iter().map(|(_, report)| report.key.connection()).collect();
    assert_eq!(names, ["0001", "1000", "0999", "0998"]);
    assert!(busiest.missing.is_empty());
    waiting.abort();
    node.shutdown().await;
}
