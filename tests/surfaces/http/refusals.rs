//! Refused requests: the error, its `Retry-After`, and the effect on the limits.

use serde_json::json;

use super::support::{hourly, with_fields};
use crate::support::Server;

const WEEK: u32 = 7 * 24 * 3600;

#[tokio::test]
async fn an_open_ended_pause_returns_a_short_retry_after() {
    let server = Server::start().await;
    assert_eq!(server.post("/v1/connections/test/paused/pause", &json!({})).await.status, 204);
    let refused = server.post("/v1/try", &hourly("paused", 1)).await;
    assert_eq!(refused.problem(), (429, "NOT_NOW".to_owned(), String::new()));
    assert_eq!(refused.header("retry-after"), Some("5"));
    assert_eq!(refused.json()["blockedBy"], json!({ "kind": "pause" }));
    assert!(refused.json()["detail"].as_str().unwrap().contains("the connection is paused"));
    assert_eq!(server.post("/v1/connections/test/paused/resume", &json!({})).await.status, 204);
    server.post("/v1/try", &hourly("paused", 1)).await.granted();
    // A platform may send `Retry-After: 0`, which means no pause.
    assert_eq!(
        server.post("/v1/connections/test/other/penalize", &json!({ "seconds": 0 })).await.status,
        204
    );
    server.post("/v1/try", &hourly("other", 1)).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn zero_tokens_cost_nothing_and_unstated_tokens_are_refused() {
    let server = Server::start().await;
    let limits = ["tokens", "output_tokens"].map(|dimension| {
        json!({
            "requestCount": 10, "windowSeconds": 3600, "dimension": dimension,
            "deliveryBoundSeconds": 0, "guardSeconds": 0,
        })
    });
    let call =
        json!({ "platform": "test", "connection": "model", "niceness": 0, "rateLimits": limits });
    let used = async || {
        let status = server.get("/v1/connections/test/model").await.json();
        [0, 1].map(|limit| status["limits"][limit]["used"].as_u64().unwrap())
    };
    server
        .post("/v1/try", &with_fields(call.clone(), &json!({ "tokens": 0, "outputTokens": 0 })))
        .await
        .granted();
    assert_eq!(used().await, [0, 0]);
    server
        .post(
            "/v1/try",
            &with_fields(call.clone(), &json!({ "inputTokens": 3, "outputTokens": 0 })),
        )
        .await
        .granted();
    assert_eq!(used().await, [3, 0]);
    assert_eq!(server.post("/v1/try", &call).await.problem().1, "BAD_INPUT");
    assert_eq!(used().await, [3, 0]);
    server.stop().await;
}

#[tokio::test]
async fn a_refusal_names_the_limit_and_its_origin() {
    let server = Server::start().await;
    let nine = hourly("shared", 9);
    let mistake = json!({ "rateLimit": { "requestCount": 1, "windowSeconds": WEEK } });
    server.post("/v1/try", &nine).await.granted();
    let refused = server.post("/v1/try", &with_fields(nine.clone(), &mistake)).await;
    let expected = json!({
        "kind": "limit", "origin": "request",
        "rateLimit": { "requestCount": 1, "windowSeconds": f64::from(WEEK) },
    });
    assert_eq!(refused.json()["blockedBy"], expected);
    server.post("/v1/try", &nine).await.granted();

    let fresh = hourly("fresh", 9);
    server.post("/v1/try", &with_fields(fresh.clone(), &mistake)).await.granted();
    let refused = server.post("/v1/try", &fresh).await;
    assert_eq!(refused.json()["blockedBy"]["origin"], "otherCaller");
    let detail = refused.json()["detail"].as_str().unwrap().to_owned();
    assert!(
        detail
            .contains("the limit of 1 per 604800s, which another caller of the connection states"),
        "{detail}"
    );
    server.stop().await;
}
