//! With `commit_interval`, frequent calls share log entries.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use turnstile::{Node, NodeConfig};

use super::support::connection;
use crate::support::soon;

const INTERVAL: Duration = Duration::from_millis(10);

/// The entries that may be written ahead of their turns, and the entry whose turn has come.
const BURST: u128 = 21;

#[tokio::test]
async fn frequent_calls_get_at_most_one_entry_in_each_interval() {
    let mut config = NodeConfig::in_memory();
    config.commit_interval = INTERVAL;
    let node = Node::start(config).await.unwrap();
    let throttler = node.throttler();
    let began = Instant::now();
    let first_entry = node.admin().status().await.last_log_index;
    let caller = async |caller| {
        for call in 0..60 {
            let own = connection(&format!("{caller}-{call}"), 1, Duration::from_secs(3600));
            throttler.throttle(&own, async || ()).await.unwrap();
        }
    };
    soon(join_all((0..5).map(caller))).await;

    let entries = node.admin().status().await.last_log_index - first_entry;
    // Rounding adds a turn, and so does an entry that was in flight at the start.
    let turns = began.elapsed().as_millis() / INTERVAL.as_millis() + 2;
    assert!(u128::from(entries) <= turns + BURST, "{entries} entries in {turns} turns");
    node.shutdown().await;
}
