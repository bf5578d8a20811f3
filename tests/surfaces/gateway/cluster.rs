//! Several nodes in front of one upstream.

use std::time::{Duration, Instant};

use super::node::{Gateway, limit};
use super::upstream::Upstream;
use crate::support::{eventually, get, read_response, soon};

#[tokio::test(flavor = "multi_thread")]
async fn case_29_all_requests_are_answered_in_order_although_the_owner_dies() {
    let count = 10;
    let window = Duration::from_millis(500);
    let upstream = Upstream::echo().await;
    let mut nodes = Gateway::cluster(3, &upstream, limit(10, window)).await;
    let owner = get(nodes[0].address, "/v1/connections/u/u").await.json()["owner"].clone();
    let index = nodes.iter().position(|node| owner == node.id()).unwrap();
    let victim = nodes.remove(index);
    let mut open = Vec::new();
    let began = Instant::now();
    for number in 0..50 {
        open.push(nodes[number % 2].start_get(&format!("/proxy/u/{number:02}")).await);
    }
    eventually("the first are served", async || upstream.seen().len() >= count).await;
    victim.kill();
    for stream in open {
        assert_eq!(soon(read_response(stream)).await.status, 200);
    }
    let seen = upstream.seen();
    assert_eq!(seen.len(), 50);
    upstream.check_pace(began, count, window);
}
