//! The default guard of forwarded calls.

use std::time::{Duration, Instant};

use super::node::{Gateway, limit};
use super::upstream::{Reply, Upstream};

#[tokio::test]
async fn a_call_that_a_busy_process_delays_counts_until_its_answer() {
    const STALL: Duration = Duration::from_millis(800);
    // The gateway shares this thread, so it cannot know when in the stall its call has arrived.
    let upstream = Upstream::start(|_, number| {
        let began = Instant::now();
        while number == 0 && began.elapsed() < STALL {
            std::thread::park_timeout(STALL / 10);
        }
        Reply::ok("")
    })
    .await;
    let gateway = Gateway::start(&upstream, limit(1, Duration::from_secs(4))).await;
    let began = Instant::now();
    for _ in 0..2 {
        assert_eq!(gateway.get("/proxy/u/call").await.status, 200);
    }
    let second_after = upstream.seen()[1].at - began;
    assert!(second_after >= Duration::from_secs(4) + STALL, "{second_after:?}");
}
