//! Routes: queues, limits and costs by method and path.

use serde_json::{Value, json};

use super::batching::JSON;
use super::node::Gateway;
use super::upstream::{Reply, Upstream};
use crate::support::{HttpResponse, eventually, read_response, send_request, soon};

pub(crate) fn hourly(count: u32) -> Value {
    json!([{ "requestCount": count, "windowSeconds": 3600 }])
}

/// Sends a request such as `GET /a`, which is refused if its limit is reached.
pub(crate) async fn send(
    node: &Gateway,
    request: &str,
    headers: &[&str],
    body: &str,
) -> HttpResponse {
    let (method, path) = request.split_once(' ').unwrap();
    let path = format!("/proxy/u{path}");
    let headers = [headers, &["Turnstile-Max-Wait: 20s"]];
    send_request(node.address, method, &path, &headers.concat(), body.as_bytes()).await
}

pub(crate) async fn check(node: &Gateway, steps: &[(&str, u16)]) {
    for (request, status) in steps {
        let answer = send(node, request, &[], "").await;
        assert_eq!(answer.status, *status, "{request}: {answer:?}");
    }
}

/// The names of all connections in use.
pub(crate) async fn connections(node: &Gateway) -> Vec<String> {
    let listed = node.get("/v1/connections").await.json();
    let all = listed["connections"].as_array().unwrap().iter();
    let mut names: Vec<_> =
        all.map(|connection| connection["connection"].as_str().unwrap().to_owned()).collect();
    names.sort();
    names
}

#[tokio::test]
async fn a_route_has_its_own_queue_and_limits_for_each_caller() {
    let upstream = Upstream::echo().await;
    let definition = json!({ "rateLimits": hourly(1), "limitBy": ["header:x-team"], "routes": [
        { "methods": ["POST"], "path": "/*/search", "queue": "search", "rateLimits": hourly(2) },
        { "path": "/find", "queue": "search" },
    ] });
    let node = Gateway::start(&upstream, definition).await;
    check(&node, &[("POST /a/search", 200), ("GET /find", 200), ("POST /b/search", 429)]).await;
    check(&node, &[("GET /a/search", 200), ("GET /other", 429), ("GET @named/find", 429)]).await;
    assert_eq!(send(&node, "GET /find", &["X-Team: b"], "").await.status, 200);
    assert_eq!(connections(&node).await, ["-", "-/search", "b/search"]);
}

#[tokio::test]
async fn a_call_is_charged_the_cost_and_the_fixed_tokens_of_its_route() {
    let upstream = Upstream::echo().await;
    let limits = json!([
        { "requestCount": 10, "windowSeconds": 3600 },
        { "requestCount": 9, "windowSeconds": 3600, "dimension": "tokens" },
    ]);
    let definition = json!({ "rateLimits": limits, "routes": [
        { "path": "/file", "query": "alt=media", "cost": 6, "fixedTokens": 0 },
        { "methods": ["PUT"], "path": "/**", "fixedTokens": 4 },
    ] });
    let node = Gateway::start(&upstream, definition).await;
    check(&node, &[("PUT /a", 200), ("PUT /a", 200), ("PUT /a", 429)]).await;
    check(&node, &[("GET /file", 200), ("GET /file", 429)]).await;
    check(&node, &[("GET /file?alt=media", 200), ("GET /file?x&alt=%6Dedia", 429)]).await;
}

#[tokio::test]
async fn no_spelling_of_a_path_escapes_its_queue() {
    let upstream = Upstream::echo().await;
    let route = json!({ "path": "/v0/{base}/rows", "queue": "{base}", "rateLimits": hourly(1) });
    let node = Gateway::start(&upstream, json!({ "routes": [route] })).await;
    check(&node, &[("GET //v0/%61ppA/rows/", 200), ("GET /v0/appB/rows", 200)]).await;
    for path in ["/v0/appA/rows", "/v0//appA/rows/", "/V0/APPA/r%6Fws", "/v0%2FappA%5crows"] {
        check(&node, &[(&format!("GET {path}"), 429)]).await;
    }
    assert_eq!(upstream.lines(), ["GET //v0/%61ppA/rows/", "GET /v0/appB/rows"]);
    assert_eq!(connections(&node).await, ["u/appa", "u/appb"]);
}

#[tokio::test]
async fn a_path_of_another_notation_holds_or_gets_a_warning() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start_with_defaults().await;
    let definition = json!({ "url": format!("http://{}/api", upstream.address), "routes": [
        { "path": "/a/:id", "queue": "a/{id}", "rateLimits": hourly(1) },
        { "path": "/b/{id:int}", "queue": "b", "rateLimits": hourly(1) },
        { "path": "/api/c" },
    ] });
    let body = definition.to_string();
    let set = send_request(node.address, "PUT", "/v1/upstreams/u", &[JSON], body.as_bytes()).await;
    let warning = set.json()["warnings"][2].to_string();
    assert!(warning.contains("routes[2].path: begins with"), "{set:?}");
    check(&node, &[("GET /a/7", 200), ("GET /a/7", 429), ("GET /a/8", 200)]).await;
    check(&node, &[("GET /b/7", 200), ("GET /b/8", 429), ("GET /b/new", 200)]).await;
}

#[tokio::test]
async fn a_post_that_overrides_its_method_takes_the_route_that_lists_it() {
    let upstream = Upstream::echo().await;
    let definition = json!({ "routes": [
        { "methods": ["DELETE"], "path": "/a", "queue": "deletes", "rateLimits": hourly(1) },
        { "methods": ["POST"], "path": "/b", "queue": "posts", "rateLimits": hourly(1) },
        { "path": "/**" },
    ] });
    let node = Gateway::start(&upstream, definition).await;
    check(&node, &[("DELETE /a", 200), ("POST /a", 200), ("POST /b", 200)]).await;
    for name in ["X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override"] {
        // No route lists DELETE for `/b`, and only a POST can stand for another method.
        for (request, status) in [("POST /a", 429), ("POST /b", 429), ("GET /a", 200)] {
            let answer = send(&node, request, &[&format!("{name}: delete")], "").await;
            assert_eq!(answer.status, status, "{request} with {name}");
        }
    }
    check(&node, &[("POST /a?_method=DELETE", 429), ("POST /a?x&%24httpMethod=DELETE", 429)]).await;
}

#[tokio::test]
async fn a_caller_can_name_only_so_many_queues() {
    let upstream = Upstream::echo().await;
    let route = json!({ "path": "/{name}", "queue": "{name}", "maxQueues": 2 });
    let definition =
        json!({ "rateLimits": hourly(9), "limitBy": ["credential"], "routes": [route] });
    let node = Gateway::start(&upstream, definition).await;
    check(&node, &[("GET /a", 200), ("GET /b", 200)]).await;
    let refused = send(&node, "GET /c", &[], "").await;
    assert!(refused.body.contains("BOUND_REACHED"), "{refused:?}");
    assert!(refused.body.contains("max_queues of the route is reached: 2"), "{refused:?}");
    check(&node, &[("GET /a", 200), ("GET /c?key=other", 200)]).await;
    check(&node, &[(&format!("GET /{}?key=other", "x-".repeat(150)), 400)]).await;
    assert_eq!(connections(&node).await.len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_limits_of_a_route_apply_to_waiting_requests_at_every_node() {
    let upstream = Upstream::echo().await;
    let url = format!("http://{}", upstream.address);
    let definition = |count| {
        let route = json!({ "path": "/{it}", "queue": "{it}", "rateLimits": hourly(count) });
        json!({ "rateLimits": hourly(100), "routes": [route] })
    };
    let nodes = Gateway::cluster(3, &upstream, definition(1)).await;
    check(&nodes[0], &[("GET /a", 200)]).await;
    check(&nodes[1], &[("GET /a", 429)]).await;
    let waiting =
        nodes[0].start_request("GET", "/proxy/u/a", &["Turnstile-Max-Wait: 2h"], b"").await;
    let waits = async || nodes[2].get("/v1/connections/u/u%2Fa").await.json()["waiters"] == 1;
    eventually("the request waits", waits).await;
    nodes[1].register("u", &url, definition(2)).await;
    assert_eq!(soon(read_response(waiting)).await.status, 200);
    check(&nodes[2], &[("GET /a", 429)]).await;
}

#[tokio::test]
async fn a_route_decides_whether_tokens_count() {
    let upstream = Upstream::echo().await;
    let limits = json!([{ "requestCount": 1000, "windowSeconds": 3600, "dimension": "tokens" }]);
    let definition = json!({ "rateLimits": limits, "tokens": "azure", "routes": [
        { "path": "/v1/chat/completions", "countsTokens": false },
        { "path": "/v1/files", "countsTokens": true },
    ] });
    let node = Gateway::start(&upstream, definition).await;
    let body = json!({ "prompt": "x".repeat(2400), "max_tokens": 1 }).to_string();
    let free = "POST /v1/chat/completions";
    let counted = "POST /v1/files";
    for (request, status) in [(free, 200), (free, 200), (counted, 200), (counted, 429)] {
        assert_eq!(send(&node, request, &[JSON], &body).await.status, status, "{request}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn merged_requests_of_all_nodes_wait_in_the_queue_of_their_route() {
    let upstream = Upstream::start(|_, _| Reply::ok(r#"[{"id":1}]"#)).await;
    let definition = json!({
        "batching": { "format": "json-array", "path": "/query" },
        "routes": [{ "path": "/query", "queue": "merged", "rateLimits": hourly(3) }],
    });
    let nodes = Gateway::cluster(3, &upstream, definition).await;
    for node in &nodes {
        assert_eq!(send(node, "POST /query", &[JSON], r#"{"ids":[1]}"#).await.status, 200);
    }
    check(&nodes[0], &[("GET /query", 429)]).await;
}

#[tokio::test]
async fn an_invalid_route_is_named_as_in_json() {
    let node = Gateway::start_with_defaults().await;
    let zero = json!([{ "requestCount": 1, "windowSeconds": 0 }]);
    for (route, expected) in [
        (json!({ "path": "a" }), "routes[1].path: is"),
        (json!({ "path": "/", "cost": 0 }), "routes[1].cost"),
        (json!({ "path": "/", "maxQueues": 20_000 }), "routes[1].maxQueues: is 20000"),
        (json!({ "path": "/", "queue": "q", "rateLimits": zero }), "routes[1].rateLimits[0]"),
        (json!({ "path": "/", "limit": 1 }), "unknown field `limit`"),
        (json!({ "cost": 1 }), "path"),
    ] {
        let body = json!({ "url": "https://a.example", "routes": [{ "path": "/" }, route] });
        let body = body.to_string();
        let set = send_request(node.address, "PUT", "/v1/upstreams/u", &[JSON], body.as_bytes());
        let refused = set.await;
        assert!(refused.status == 400 && refused.body.contains(expected), "{refused:?}");
    }
}
