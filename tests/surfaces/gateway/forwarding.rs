//! What reaches the upstream, and what comes back.

use serde_json::json;

use super::node::Gateway;
use super::upstream::{Reply, Upstream};
use crate::support::{HttpResponse, send_request};

#[tokio::test]
async fn case_01_a_request_arrives_unchanged_with_the_host_of_the_upstream() {
    let upstream = Upstream::start(|_, _| {
        Reply::refuse("201 Created", &["X-Id: 7", "Connection: X-Hop", "X-Hop: 1"], "made")
    })
    .await;
    let node = Gateway::start(&upstream, json!({})).await;
    let headers = ["Authorization: Bearer key", "Niceness: 2", "X-Forwarded-For: 1.2.3.4"];
    let path = "/proxy/u/v1/chat?a=%20b&c";
    let answer = send_request(node.address, "POST", path, &headers, b"{\"a\": 1}").await;
    assert_eq!((answer.status, answer.body.as_str()), (201, "made"));
    assert_eq!((answer.header("x-id"), answer.header("x-hop")), (Some("7"), None));
    assert!(answer.header("turnstile-waited").is_some());
    assert_eq!(answer.header("turnstile-request-id").map(str::len), Some(36));
    let [seen] = &upstream.seen()[..] else { panic!("one request") };
    assert_eq!(
        (seen.line.as_str(), &seen.body[..]),
        ("POST /v1/chat?a=%20b&c", &b"{\"a\": 1}"[..])
    );
    assert_eq!(seen.header("authorization"), Some("Bearer key"));
    assert_eq!(seen.header("host"), Some(upstream.address.to_string().as_str()));
    assert_eq!((seen.header("niceness"), seen.header("x-forwarded-for")), (None, None));
}

#[tokio::test]
async fn case_17_a_stream_is_passed_on_byte_for_byte() {
    const EVENTS: &str = "data: {\"a\":1}\n\ndata: [DONE]\n\n";
    let (upstream, permits) = Upstream::stream(&[EVENTS]).await;
    permits.add_permits(1);
    let node = Gateway::start(&upstream, json!({})).await;
    let body = br#"{"model":"gpt-x","stream":true}"#;
    let answer = send_request(node.address, "POST", "/proxy/u/v1/chat", &[], body).await;
    assert_eq!(answer.header("content-type"), Some("text/event-stream"));
    assert!(answer.body.contains(EVENTS), "{answer:?}");
    assert_eq!(upstream.seen()[0].body, body);
}

#[tokio::test]
async fn case_19_the_next_page_is_behind_the_gateway() {
    let upstream = Upstream::start(|seen, _| {
        let host = seen.header("host").unwrap();
        let link = format!("Link: <http://{host}/items?page=2>; rel=\"next\"");
        Reply::refuse("200 OK", &[&link], "[]")
    })
    .await;
    let node = Gateway::start(&upstream, json!({})).await;
    let host = format!("Host: {}", node.address);
    let answer = send_request(node.address, "GET", "/proxy/u@a~1/items", &[&host], b"").await;
    let next = answer.header("link").unwrap().split(['<', '>']).nth(1).unwrap().to_owned();
    assert!(next.ends_with("/proxy/u@a~1/items?page=2"), "{next}");
    let path = next.split_at(next.find("/proxy").unwrap()).1;
    assert_eq!(node.get(path).await.status, 200);
    assert_eq!(upstream.lines(), ["GET /items", "GET /items?page=2"]);
}

#[tokio::test]
async fn case_20_a_redirect_is_passed_on_and_leads_through_the_gateway() {
    let upstream =
        Upstream::start(|_, _| Reply::refuse("307 Temporary Redirect", &["Location: /v1/y"], ""))
            .await;
    let node = Gateway::start(&upstream, json!({})).await;
    let answer = node.get("/proxy/u/v1/x").await;
    assert_eq!(
        (answer.status, answer.header("location")),
        (307, Some("http://localhost/proxy/u/v1/y"))
    );
    assert_eq!(upstream.seen().len(), 1);
}

#[tokio::test]
async fn case_26_a_name_with_a_private_address_is_not_called() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, json!({})).await;
    let port = upstream.address.port();
    node.register("name", &format!("https://localhost:{port}"), json!({})).await;
    let refused = node.get("/proxy/name/x").await;
    assert_eq!(refused.problem(), (502, "FORBIDDEN_ADDRESS".to_owned(), String::new()));
    assert_eq!(refused.header("turnstile-error"), Some("FORBIDDEN_ADDRESS"));
    assert!(upstream.seen().is_empty());
}

#[tokio::test]
async fn case_27_paths_are_forwarded_unchanged_or_refused() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, json!({})).await;
    assert_eq!(node.get("/proxy/u/%2e%2e/a").await.problem().0, 400);
    let unknown = node.get("/proxy/other/a").await;
    assert_eq!(unknown.problem(), (404, "UNKNOWN_UPSTREAM".to_owned(), String::new()));
    let error = &unknown.json()["error"];
    assert_eq!((&error["type"], &error["code"]), (&json!("turnstile"), &json!("UNKNOWN_UPSTREAM")));
    assert_eq!(node.get("/proxy/u/a%2Fb").await.body, "GET /a%2Fb");
    assert_eq!(node.get("/proxy/u").await.body, "GET /");
    assert_eq!(upstream.seen().len(), 2);
}

#[tokio::test]
async fn requests_for_other_protocols_and_loops_are_refused() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, json!({})).await;
    let upgrade = ["Connection: Upgrade", "Upgrade: websocket"];
    let refused = send_request(node.address, "GET", "/proxy/u/a", &upgrade, b"").await;
    assert_eq!(refused.problem().1, "UPGRADE");
    // An upstream that leads back to this gateway.
    node.register("loop", &format!("http://{}/proxy/loop", node.address), json!({})).await;
    assert_eq!(node.get("/proxy/loop/a").await.problem().0, 508);
    assert!(upstream.seen().is_empty());
}

#[tokio::test]
async fn a_body_over_the_maximum_is_refused() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, json!({ "maxBodyBytes": 10 })).await;
    let post = async |body: &[u8]| -> HttpResponse {
        send_request(node.address, "POST", "/proxy/u/a", &[], body).await
    };
    assert_eq!(post(b"0123456789").await.status, 200);
    assert_eq!(post(b"0123456789a").await.status, 413);
}
