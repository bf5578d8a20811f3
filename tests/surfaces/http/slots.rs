//! Slots: acquire, try, release, reconcile and explain.

use std::time::Duration;

use serde_json::json;
use tokio::io::AsyncReadExt as _;
use turnstile::{Connection, RateLimit};

use super::support::{JSON, hourly, start_acquire, with_fields};
use crate::support::{Server, read_response, send_request, soon, start_request};

#[tokio::test]
async fn a_grant_describes_its_slot() {
    let server = Server::start().await;
    let original = json!({
        "platform": "slack", "connection": "acme", "niceness": 0,
        "rateLimit": { "requestCount": 3, "windowSeconds": 60 },
        "cost": 1, "requestId": "order-1234/charge", "timeoutSeconds": 30,
    });
    let granted = server.post("/v1/acquire", &original).await.granted();
    assert_eq!(granted["requestId"], "order-1234/charge");
    assert!(granted["arrival"].as_u64() < granted["grantNumber"].as_u64());
    let within = granted["startWithinSeconds"].as_f64().unwrap();
    assert!(within > 0.0 && within <= 0.1, "{within}");
    assert!(granted["waitedSeconds"].as_f64().unwrap() < 20.0);
    assert!(
        granted["permit"].as_str().unwrap().len() > 20
            && granted["ownerGeneration"].as_str().unwrap().len() == 16
    );

    let bare = server.post("/v1/acquire", &hourly("bare", 1)).await.granted();
    assert_eq!(bare["startWithinSeconds"], json!(null), "any jitter is accepted");
    assert_eq!(bare["requestId"].as_str().unwrap().len(), 36, "a UUID: {bare}");
    server.stop().await;
}

#[tokio::test]
async fn a_throttled_request_gets_429_with_retry_after() {
    let server = Server::start().await;
    server.post("/v1/try", &hourly("full", 1)).await.granted();
    let refusals = [
        server.post("/v1/try", &hourly("full", 1)).await,
        server
            .post(
                "/v1/acquire",
                &with_fields(hourly("full", 1), &json!({ "maxWaitSeconds": 30.5 })),
            )
            .await,
    ];
    for refused in refusals {
        assert_eq!(refused.problem(), (429, "NOT_NOW".to_owned(), String::new()));
        let body = refused.json();
        assert_eq!(body["granted"], false);
        let seconds = body["retryAfterSeconds"].as_f64().unwrap();
        assert!(seconds > 3500.0 && seconds <= 3600.0, "{seconds}");
        let whole: f64 = refused.header("retry-after").unwrap().parse().unwrap();
        assert!(
            whole >= seconds && whole < seconds + 1.0,
            "{whole} is the next whole second after {seconds}"
        );
        assert_eq!(
            refused.header("ratelimit-policy"),
            Some("\"limit-1\";q=1;qu=\"requests\";w=3600")
        );
        assert_eq!(
            refused.header("ratelimit"),
            Some(format!("\"limit-1\";r=0;t={whole}").as_str())
        );
    }
    let limits = [(1, 3600), (99, 60)]
        .map(|(count, seconds)| json!({ "requestCount": count, "windowSeconds": seconds }));
    let two = json!({ "platform": "test", "connection": "two", "rateLimits": limits });
    server.post("/v1/try", &two).await.granted();
    let refused = server.post("/v1/try", &two).await;
    let state = format!("\"limit-1\";r=0;t={}", refused.header("retry-after").unwrap());
    assert_eq!(refused.header("ratelimit"), Some(state.as_str()), "the other limit has room");
    let late = server
        .post("/v1/acquire", &with_fields(hourly("full", 1), &json!({ "timeoutSeconds": 0.05 })))
        .await;
    assert_eq!(late.problem(), (504, "DEADLINE_EXCEEDED".to_owned(), String::new()));
    server.stop().await;
}

#[tokio::test]
async fn tokens_are_estimated_and_reconciled() {
    let server = Server::start().await;
    let limit = json!({ "requestCount": 100, "windowSeconds": 3600, "dimension": "tokens" });
    let model = |tokens: u32| {
        json!({
            "platform": "test", "connection": "model", "rateLimits": [limit], "tokens": tokens,
        })
    };
    let permit = server.post("/v1/acquire", &model(80)).await.granted()["permit"].clone();
    assert_eq!(server.post("/v1/try", &model(21)).await.status, 429);
    let reconciled = server.post("/v1/reconcile", &json!({ "permit": permit, "tokens": 30 })).await;
    assert_eq!(reconciled.status, 200);
    let refunded = json!({ "tokens": 50, "inputTokens": 0, "outputTokens": 0 });
    let overage = json!({ "tokens": 0, "inputTokens": 0, "outputTokens": 0 });
    assert_eq!(reconciled.json(), json!({ "refunded": refunded, "overage": overage }));
    server.post("/v1/try", &model(70)).await.granted();
    let used = server.post("/v1/give-back", &json!({ "permit": permit })).await;
    assert_eq!(used.problem(), (404, "NOT_OPEN".to_owned(), String::new()));
    server.stop().await;
}

#[tokio::test]
async fn a_slot_is_given_back() {
    let server = Server::start().await;
    let permit = server.post("/v1/try", &hourly("unused", 1)).await.granted()["permit"].clone();
    assert_eq!(server.post("/v1/try", &hourly("unused", 1)).await.status, 429);
    assert_eq!(server.post("/v1/give-back", &json!({ "permit": permit })).await.status, 204);
    server.post("/v1/try", &hourly("unused", 1)).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn a_waiting_request_is_explained() {
    let server = Server::start().await;
    server.post("/v1/acquire", &hourly("full", 1)).await.granted();
    let id = "Müller 7/charge";
    let body = with_fields(hourly("full", 1), &json!({ "requestId": id }));
    let waiting = start_acquire(server.address, &body).await;
    server.wait_for_waiters(1).await;
    let path = "/v1/explain?platform=test&connection=full&requestId=M%C3%BCller+7/charge";
    let explained = server.get(path).await.json();
    assert_eq!((&explained["position"], &explained["ahead"]), (&json!(1), &json!([])));
    assert!(explained["estimatedWaitSeconds"].as_f64().unwrap() > 3500.0);
    let limit = RateLimit::new(1, Duration::from_secs(3600)).unwrap();
    let full = Connection::new("test", "full", limit).unwrap();
    let in_rust = server.throttler.explain(&full, id.parse().unwrap()).await.unwrap();
    assert_eq!(in_rust.map(|explained| explained.position), Some(1));
    drop(waiting);
    server.wait_for_waiters(0).await;
    assert_eq!(server.get(path).await.problem(), (404, "NOT_WAITING".to_owned(), String::new()));
    server.stop().await;
}

#[tokio::test]
async fn an_event_stream_starts_at_once_and_ends_with_the_grant() {
    let server = Server::start().await;
    let permit = server.post("/v1/acquire", &hourly("full", 1)).await.granted()["permit"].clone();
    let body = hourly("full", 1).to_string();
    let mut events = start_request(
        server.address,
        "POST",
        "/v1/acquire",
        &[JSON, "Accept: text/event-stream"],
        body.as_bytes(),
    )
    .await;
    server.wait_for_waiters(1).await;
    // The head is sent before the grant, so that proxies see a response early.
    let mut head = [0; 15];
    soon(events.read_exact(&mut head)).await.unwrap();
    assert_eq!(&head, b"HTTP/1.1 200 OK");
    server.post("/v1/give-back", &json!({ "permit": permit })).await;
    let mut rest = Vec::new();
    soon(events.read_to_end(&mut rest)).await.unwrap();
    let rest = String::from_utf8(rest).unwrap();
    assert!(
        rest.contains("content-type: text/event-stream")
            && rest.contains("event: granted\ndata: {\"granted\":true"),
        "{rest}"
    );

    let late = with_fields(hourly("full", 1), &json!({ "timeoutSeconds": 0.05 })).to_string();
    let refused = send_request(
        server.address,
        "POST",
        "/v1/acquire",
        &[JSON, "Accept: text/event-stream"],
        late.as_bytes(),
    )
    .await;
    assert_eq!(refused.status, 200);
    assert!(
        refused.body.contains("event: problem")
            && refused.body.contains("\"reason\":\"DEADLINE_EXCEEDED\""),
        "{refused:?}"
    );
    server.stop().await;
}

#[tokio::test]
async fn a_waiting_request_gets_503_when_the_server_stops() {
    let server = Server::start().await;
    server.post("/v1/acquire", &hourly("full", 1)).await.granted();
    let waiting = server.start_waiting_request("full").await;
    let (response, ()) = tokio::join!(read_response(waiting), server.stop());
    assert_eq!(response.problem(), (503, "SERVER_STOPPING".to_owned(), String::new()));
    assert_eq!(response.header("retry-after"), Some("1"));
}

#[tokio::test]
async fn a_connection_is_reused_for_several_requests() {
    use tokio::io::AsyncWriteExt as _;
    let server = Server::start().await;
    let mut stream = tokio::net::TcpStream::connect(server.address).await.unwrap();
    let body = hourly("roomy", 9).to_string();
    for _ in 0..3 {
        let head = format!(
            "POST /v1/try HTTP/1.1\r\nHost: localhost\r\n{JSON}\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(head.as_bytes()).await.unwrap();
        let mut response = Vec::new();
        while !response.ends_with(b"}") {
            assert!(soon(stream.read_buf(&mut response)).await.unwrap() > 0);
        }
        assert!(response.starts_with(b"HTTP/1.1 200 OK"));
    }
    server.stop().await;
}
