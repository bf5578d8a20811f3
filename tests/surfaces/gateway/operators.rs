//! What an operator has set holds immediately, and at every node.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::batching::JSON;
use super::node::{Gateway, limit, with};
use super::upstream::{Reply, Upstream};
use crate::support::{
    HttpResponse, eventually, read_response, send_request, short_or_long, soon, turnstile,
};

const HOUR: Duration = Duration::from_secs(3600);
/// A node that is silent for this long is not waited for.
const STALL: Duration = Duration::from_millis(500);

async fn operate(node: &Gateway, method: &str, path: &str, body: &Value) {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let answer = send_request(node.address, method, path, &[JSON], body.as_bytes()).await;
    assert!(matches!(answer.status, 200 | 204), "{method} {path}: {answer:?}");
}

/// A call that does not wait for long.
async fn call(node: &Gateway, path: &str, header: &str) -> HttpResponse {
    send_request(node.address, "GET", path, &["Turnstile-Max-Wait: 20s", header], b"").await
}

async fn passes(node: &Gateway) -> bool {
    let answer = call(node, "/proxy/u/a", "Accept: */*").await;
    assert!(matches!(answer.status, 200 | 429), "{answer:?}");
    answer.status == 200
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upstream_without_limits_keeps_to_pauses_and_to_the_limits_of_an_operator() {
    let upstream = Upstream::start(|seen, _| match &*seen.line {
        "GET /refused" => Reply::refuse("429 Too Many Requests", &["Retry-After: 3600"], ""),
        _ => Reply::ok(""),
    })
    .await;
    let nodes = Gateway::cluster(3, &upstream, json!({})).await;
    operate(&nodes[0], "POST", "/v1/connections/u/u/pause", &Value::Null).await;
    assert!(!passes(&nodes[1]).await && !passes(&nodes[2]).await);
    operate(&nodes[0], "POST", "/v1/connections/u/u/resume", &Value::Null).await;
    assert!(passes(&nodes[1]).await);

    assert_eq!(call(&nodes[0], "/proxy/u/refused", "Accept: */*").await.status, 429);
    assert!(!passes(&nodes[1]).await && !passes(&nodes[2]).await);
    operate(&nodes[0], "POST", "/v1/connections/u/u/resume", &Value::Null).await;

    operate(&nodes[0], "PUT", "/v1/limits/u/*", &limit(2, HOUR)).await;
    operate(&nodes[0], "POST", "/v1/connections/u/u/reset", &Value::Null).await;
    let passed = [passes(&nodes[1]).await, passes(&nodes[2]).await, passes(&nodes[0]).await];
    assert_eq!(passed, [true, true, false]);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_limits_of_an_upstream_replace_the_former_ones_and_count_their_calls() {
    let upstream = Upstream::echo().await;
    let url = format!("http://{}", upstream.address);
    let nodes = Gateway::cluster(3, &upstream, limit(1, HOUR)).await;
    assert!(passes(&nodes[0]).await && !passes(&nodes[1]).await);
    nodes[2].register("u", &url, limit(3, HOUR)).await;
    let passed = [passes(&nodes[0]).await, passes(&nodes[1]).await, passes(&nodes[2]).await];
    assert_eq!(passed, [true, true, false]);

    // A request that waits already is not held by the former limit either.
    let waiting =
        nodes[0].start_request("GET", "/proxy/u/b", &["Turnstile-Max-Wait: 2h"], b"").await;
    let waiters = async || nodes[2].get("/v1/connections/u/u").await.json()["waiters"] == 1;
    eventually("the request waits", waiters).await;
    nodes[1].register("u", &url, limit(4, HOUR)).await;
    assert_eq!(soon(read_response(waiting)).await.status, 200);
    assert!(!passes(&nodes[1]).await);
}

/// Some of the seven nodes are observers, which have no log.
#[tokio::test(flavor = "multi_thread")]
async fn what_a_call_has_answered_holds_at_every_node() {
    let upstream = Upstream::echo().await;
    let url = format!("http://{}", upstream.address);
    let nodes = Gateway::cluster(7, &upstream, json!({})).await;
    let changes = [
        ("PUT", "/v1/upstreams/new", json!({ "url": url }), "/proxy/new/a", 200),
        ("DELETE", "/v1/upstreams/new", Value::Null, "/proxy/new/a", 404),
        ("PUT", "/v1/limits/p/c", limit(1, HOUR), "/v1/limits/p/c", 200),
        ("DELETE", "/v1/limits/p/c", Value::Null, "/v1/limits/p/c", 404),
        ("PUT", "/v1/resources/p/r", json!({ "rate": 9 }), "/v1/resources/p/r", 200),
        ("DELETE", "/v1/resources/p/r", Value::Null, "/v1/resources/p/r", 404),
    ];
    for node in nodes.iter().cycle().take(short_or_long(7, 14)) {
        for (method, path, body, read, status) in &changes {
            let began = Instant::now();
            operate(node, method, path, body).await;
            let answers =
                futures_util::future::join_all(nodes.iter().map(|node| node.get(read))).await;
            let statuses: Vec<u16> = answers.iter().map(|answer| answer.status).collect();
            let may_be_stale = began.elapsed() >= STALL;
            assert!(statuses == [*status; 7] || may_be_stale, "{statuses:?} after {method} {path}");
        }
        for (change, is_paused) in [("pause", true), ("resume", false)] {
            operate(node, "POST", &format!("/v1/connections/u/u/{change}"), &Value::Null).await;
            for other in &nodes {
                let began = Instant::now();
                let shown = other.get("/v1/connections/u/u").await.json();
                let may_be_stale = began.elapsed() >= STALL;
                assert!((shown["isPaused"] == true) == is_paused || may_be_stale, "{shown}");
            }
        }
    }
}

#[tokio::test]
async fn a_name_has_limits_of_its_own_only_if_the_upstream_limits_by_it() {
    let upstream = Upstream::echo().await;
    for (parts, expected) in [
        (json!([]), [200, 429, 429, 429]),
        (json!(["credential"]), [200, 429, 429, 200]),
        (json!(["caller"]), [200, 200, 200, 429]),
        (json!(["caller", "credential"]), [200, 200, 200, 200]),
    ] {
        let node = Gateway::start(&upstream, with(limit(1, HOUR), "limitBy", parts.clone())).await;
        let mut statuses = Vec::new();
        for (name, key) in [("@a", 1), ("@b", 1), ("", 1), ("@a", 2)] {
            let path = format!("/proxy/u{name}/a");
            statuses.push(call(&node, &path, &format!("X-Api-Key: {key}")).await.status);
        }
        assert_eq!(statuses, expected, "{parts}");
    }
}

#[tokio::test]
async fn an_upstream_can_refuse_the_names_of_callers() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, with(limit(1, HOUR), "noCallerQueues", true)).await;
    assert!(passes(&node).await);
    let refused = node.get("/proxy/u@mine/a").await;
    assert!(refused.status == 400 && refused.body.contains("names a caller"), "{refused:?}");
    assert_eq!(upstream.heads(), 1);
}

#[tokio::test]
async fn a_key_selects_its_queue_wherever_it_is_and_is_never_shown() {
    let upstream = Upstream::echo().await;
    for (part, query, header) in [
        ("credential", "", "PRIVATE-TOKEN: KEY"),
        ("credential", "?a=1&key=KEY", "Accept: */*"),
        ("header:X-Shop-Token", "", "X-Shop-Token: KEY"),
        ("credential:header:X-Shop", "", "X-Shop: KEY"),
        ("credential:query:appid", "?appid=KEY", "Accept: */*"),
    ] {
        let node = Gateway::start(&upstream, with(limit(1, HOUR), "limitBy", json!([part]))).await;
        for (key, status) in [("hidden-1", 200), ("hidden-2", 200), ("hidden-1", 429)] {
            let path = format!("/proxy/u/a{query}").replace("KEY", key);
            let answer = call(&node, &path, &header.replace("KEY", key)).await;
            assert_eq!(answer.status, status, "{part} {key}: {answer:?}");
            assert!(status == 200 || !answer.body.contains("hidden"), "{answer:?}");
        }
        let shown = node.get("/v1/connections").await;
        assert_eq!(shown.json()["connections"].as_array().unwrap().len(), 2, "{shown:?}");
        assert!(!shown.body.contains("hidden"), "{part}: {shown:?}");
    }
}

#[tokio::test]
async fn commands_show_that_an_upstream_has_no_limit() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, json!({})).await;
    let address = node.address.to_string();
    for words in [&["connections"][..], &["connections", "show", "u/u"]] {
        // A connection forgets its limits when it is idle.
        eventually("the command shows the connection's limit", async || {
            assert!(passes(&node).await);
            let mut command = turnstile(&[words, &["--node", address.as_str()][..]].concat());
            let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap();
            let text = String::from_utf8(output.unwrap().stdout).unwrap();
            assert!(!text.contains("4294967295"), "{text}");
            text.contains("(no limit)")
        })
        .await;
    }
}
