//! The gateway reports each response to the limits that follow their platform.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::node::{Gateway, with};
use super::upstream::{Reply, Upstream};

/// One call an hour, until a response says otherwise. A wait for the reset is refused at once.
fn following() -> Value {
    let follow = json!({ "leavePercent": 0 });
    let limit = json!({ "requestCount": 1, "windowSeconds": 3600, "follow": follow });
    json!({ "rateLimits": [limit], "maxWaitSeconds": 100 })
}

/// An upstream with a budget of 50, of which other programs have left us `left`.
async fn with_budget(status: &'static str, left: usize) -> Upstream {
    Upstream::start(move |_, number| {
        let remaining = format!("X-RateLimit-Remaining: {}", left.saturating_sub(number + 1));
        Reply::refuse(status, &["X-RateLimit-Limit: 50", &remaining, "X-RateLimit-Reset: 3000"], "")
    })
    .await
}

#[tokio::test]
async fn the_nodes_together_make_as_many_calls_as_the_platform_has_left() {
    let upstream = with_budget("200 OK", 5).await;
    let nodes = Gateway::cluster(2, &upstream, following()).await;
    for (node, left) in nodes.iter().cycle().zip(["4", "3", "2", "1", "0"]) {
        let response = node.get("/proxy/u/a").await;
        assert_eq!((response.status, response.header("x-ratelimit-remaining")), (200, Some(left)));
    }
    // At the node of the last call, its report is certainly ahead of this request.
    let refused = nodes[0].get("/proxy/u/a").await;
    assert_eq!((refused.status, upstream.seen().len()), (429, 5), "{refused:?}");
    let retry_after: u32 = refused.header("retry-after").unwrap().parse().unwrap();
    assert!((2800..3100).contains(&retry_after), "{refused:?}");
}

#[tokio::test]
async fn an_error_of_the_platform_has_a_reading_too() {
    let upstream = with_budget("404 Not Found", 3).await;
    let gateway = Gateway::start(&upstream, following()).await;
    for status in [404, 404, 404, 429] {
        assert_eq!(gateway.get("/proxy/u/a").await.status, status);
    }
}

#[tokio::test]
async fn an_empty_budget_stops_an_upstream_for_at_most_its_max_pause() {
    let upstream = with_budget("200 OK", 1).await;
    let gateway = Gateway::start(&upstream, with(following(), "maxPauseSeconds", 1)).await;
    let began = Instant::now();
    // The second response confirms the first.
    for _ in 0..3 {
        assert_eq!(gateway.get("/proxy/u/a").await.status, 200);
    }
    assert!(began.elapsed() >= Duration::from_secs(1), "{:?}", began.elapsed());
}
