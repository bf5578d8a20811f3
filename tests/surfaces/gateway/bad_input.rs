//! Clients and upstreams that send too much.

use std::time::Duration;

use serde_json::json;
use turnstile::NodeConfig;
use turnstile_server::api::Bounds;

use super::node::{Gateway, limit, with};
use super::upstream::{Reply, Upstream};
use crate::support::{read_response, send_request, soon};

#[tokio::test]
async fn too_many_headers_are_refused_in_both_directions() {
    let bomb: Vec<String> =
        (0..2_000).map(|number| format!("X-{number}: {number:0>100}")).collect();
    let upstream = Upstream::start(move |seen, _| match seen.line.as_str() {
        "GET /bomb" => Reply::Respond("200 OK", bomb.clone(), String::new()),
        _ => Reply::ok("fine"),
    })
    .await;
    let node = Gateway::start(&upstream, json!({})).await;
    let refused = node.get("/proxy/u/bomb").await;
    assert_eq!(refused.problem().1, "UPSTREAM_UNREACHABLE");
    let value = format!("X-Long: {}", "a".repeat(100_000));
    let refused = send_request(node.address, "GET", "/proxy/u/a", &[&value], b"").await;
    assert_eq!(refused.status, 431);
    assert_eq!(node.get("/proxy/u/a").await.body, "fine");
    assert_eq!(upstream.lines(), ["GET /bomb", "GET /a"]);
}

#[tokio::test]
async fn the_number_of_credentials_is_bounded() {
    let upstream = Upstream::echo().await;
    let mut config = NodeConfig::in_memory();
    config.max_keys = 20;
    let node = Gateway::start_with(config, Bounds::default()).await;
    let definition = with(limit(1, Duration::from_secs(3600)), "limitBy", json!(["credential"]));
    node.register("u", &format!("http://{}", upstream.address), definition).await;
    let mut refused = 0;
    for number in 0..100 {
        let key = format!("Authorization: Bearer {number}");
        let answer = send_request(node.address, "GET", "/proxy/u/a", &[&key], b"").await;
        if answer.status != 200 {
            assert_eq!(answer.problem().1, "BOUND_REACHED");
            assert_eq!(answer.header("retry-after"), Some("1"));
            refused += 1;
        }
    }
    assert_eq!((refused, upstream.seen().len()), (80, 20));
}

#[tokio::test]
async fn waiting_requests_leave_connections_for_others() {
    let upstream = Upstream::echo().await;
    let mut bounds = Bounds::default();
    bounds.max_connections = 8;
    let node = Gateway::start_with(NodeConfig::in_memory(), bounds).await;
    let url = format!("http://{}", upstream.address);
    node.register("u", &url, limit(1, Duration::from_secs(3600))).await;
    node.register("free", &url, json!({})).await;
    assert_eq!(node.get("/proxy/u/a").await.status, 200);
    let mut waiting = Vec::new();
    for number in 1..=6 {
        let patient = ["Turnstile-Max-Wait: 86400"];
        let path = format!("/proxy/u/{number}");
        waiting.push(node.start_request("GET", &path, &patient, b"").await);
        node.wait_for_waiters(number).await;
    }
    let patient = ["Turnstile-Max-Wait: 86400"];
    let one_more = node.start_request("GET", "/proxy/u/7", &patient, b"").await;
    assert_eq!(soon(read_response(one_more)).await.problem().1, "BOUND_REACHED");
    assert_eq!(node.get("/proxy/free/a").await.status, 200);
}
