//! Scopes and fair turns: several limits on one call, by the parts of a request.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::net::TcpStream;
use turnstile::NodeConfig;
use turnstile_server::api::Bounds;

use super::batching::JSON;
use super::node::{Gateway, one_at_a_time, with};
use super::routes::{check, hourly, send};
use super::tokens::gzip;
use super::upstream::{Reply, Upstream};
use crate::support::{read_response, send_request, soon};

const HOUR: Duration = Duration::from_secs(3600);

/// An upstream at which each caller may make `count` calls.
fn by_caller(count: u32) -> Value {
    json!({ "scopes": [{ "name": "user", "by": ["caller"], "rateLimits": hourly(count) }] })
}

/// Sends a request such as `@a/b`, which waits for its turn however long that takes.
async fn start(node: &Gateway, path: &str, headers: &[&str]) -> TcpStream {
    let headers = [headers, &["Turnstile-Max-Wait: 24h"]].concat();
    node.start_request("GET", &format!("/proxy/u{path}"), &headers, b"").await
}

#[tokio::test]
async fn a_call_counts_against_its_scopes_and_its_connection_or_against_none() {
    let upstream = Upstream::echo().await;
    let ticket = json!({ "name": "ticket", "by": ["path:id"], "rateLimits": hourly(1) });
    let route = json!({ "path": "/t/{id}", "scopes": [ticket, { "name": "user", "cost": 2 }] });
    let definition = with(with(by_caller(3), "rateLimits", hourly(4)), "routes", json!([route]));
    let node = Gateway::start(&upstream, definition).await;
    check(&node, &[("PUT @a/t/x", 200)]).await;
    for (request, scope) in [("PUT @b/T/%58/", "ticket/x"), ("PUT @a/t/y", "user/a")] {
        let refused = send(&node, request, &[], "").await;
        assert!(refused.status == 429 && refused.body.contains(scope), "{refused:?}");
    }
    check(&node, &[("PUT @b/t/y", 200), ("GET @a/", 200), ("GET @a/", 429)]).await;
    check(&node, &[("GET @c/", 200), ("GET @d/", 429)]).await;
}

#[tokio::test]
async fn no_request_escapes_a_scope_and_no_secret_is_shown() {
    let upstream = Upstream::echo().await;
    let by = ["credential", "header:x-team", "field:room"];
    let definition = json!({ "scopes": [{ "name": "s", "by": by, "rateLimits": hourly(1) }] });
    let node = Gateway::start(&upstream, definition).await;
    let long = format!("X-Team: {}", "x".repeat(300));
    for (request, headers, body, status) in [
        ("GET /", &[] as &[&str], "", 200),
        ("POST /?room=", &["X-Team: "], r#"{"other":{"room":"a"}}"#, 429),
        ("GET /?room=%61", &[], "", 200),
        ("POST /", &[], r#"{"text":[1],"r\u006fom":"a"}"#, 429),
        ("POST /", &[], "text=1&room=a", 429),
        ("POST /?room=b", &[], "room=a", 400),
        ("POST /", &[], r#"{"room":"b","room":"a"}"#, 400),
        ("GET /", &["X-Team: a", "X-Team: b"], "", 400),
        ("GET /?room=%00/", &[&long], "", 200),
        ("GET /?room=%00/", &[&long], "", 429),
        ("GET /", &["Turnstile-Relayed-Scope: s/other"], "", 429),
        ("GET /", &["Authorization: Bearer hunter2"], "", 200),
        ("GET /", &["X-Api-Key: hunter2"], "", 429),
    ] {
        let answer = send(&node, request, headers, body).await;
        assert_eq!(answer.status, status, "{request} {headers:?} {body}: {answer:?}");
        assert!(!answer.body.contains("hunter2"), "{answer:?}");
    }
}

#[tokio::test]
async fn a_field_names_its_scope_in_any_body_or_the_request_is_refused() {
    const FORM: &str = "Content-Type: multipart/form-data; boundary=b";
    const GZIP: &str = "Content-Encoding: gzip";
    let upstream = Upstream::echo().await;
    let scope = json!({ "name": "s", "by": ["field:room"], "rateLimits": hourly(1) });
    let node = Gateway::start(&upstream, json!({ "scopes": [scope], "maxWaitSeconds": 20 })).await;
    check(&node, &[("GET /?room=a", 200)]).await;
    let part = |name: &str, content: &str| {
        format!("--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{content}\r\n")
    };
    let form = |first: String| (first + &part("room", "a") + "--b--\r\n").into_bytes();
    let large = "x".repeat(17 << 20);
    let cut_off = |body: Value| {
        let mut zipped = gzip(&body);
        zipped.truncate(zipped.len() / 2);
        zipped
    };
    for (number, (header, body, status)) in [
        (FORM, form(String::new()), 429),
        (FORM, form(part("room; filename=f", &large)), 429),
        (FORM, form(part("room", "b")), 400),
        (JSON, format!(r#"{{"text":"{large}","room":"a"}}"#).into_bytes(), 429),
        ("Accept: */*", format!("text={large}&room=a").into_bytes(), 429),
        (GZIP, gzip(&json!({ "room": "a" })), 429),
        (GZIP, cut_off(json!({ "room": "a", "text": large })), 429),
        (GZIP, cut_off(json!({ "note": large, "room": "a" })), 400),
        ("Content-Encoding: compress", vec![7; 9], 400),
        (GZIP, gzip(&json!({ "text": "no room" })), 200),
    ]
    .into_iter()
    .enumerate()
    {
        let answer = send_request(node.address, "POST", "/proxy/u/", &[header], &body).await;
        assert_eq!(answer.status, status, "body {number}: {answer:?}");
        assert!(status != 429 || answer.body.contains("s/a"), "body {number}: {answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_scope_holds_up_no_other_and_gets_the_limits_of_a_new_definition() {
    let upstream = Upstream::echo().await;
    let url = format!("http://{}", upstream.address);
    let node = Gateway::start(&upstream, by_caller(1)).await;
    check(&node, &[("GET @a/", 200)]).await;
    let waiting = start(&node, "@a/", &[]).await;
    node.wait_for_waiters(1).await;
    check(&node, &[("GET @b/", 200)]).await;
    node.register("u", &url, by_caller(2)).await;
    assert_eq!(soon(read_response(waiting)).await.status, 200);
    check(&node, &[("GET @a/", 429), ("GET @b/", 200)]).await;
}

#[tokio::test]
async fn a_refusal_pauses_the_scope_that_it_concerns() {
    let scopes = |pauses: bool| {
        let endpoint = json!({ "name": "verb", "by": ["method"], "pauseOnRefusal": pauses });
        json!({ "scopes": [endpoint, { "name": "user", "by": ["caller"] }] })
    };
    for (pauses, reason, [same_verb, same_user, other]) in [
        (true, "RateLimit-Reason: jira-burst-based", [429, 200, 200]),
        (false, "RateLimit-Reason: jira-burst-based", [200, 429, 200]),
        (true, "RateLimit-Reason: jira-quota-tenant-based", [200, 429, 200]),
        (true, "RateLimit-Reason: jira-quota-global-based", [429, 429, 429]),
    ] {
        let upstream = Upstream::start(move |_, number| match number {
            0 => Reply::refuse("429 Too Many Requests", &["Retry-After: 900", reason], ""),
            _ => Reply::ok(""),
        });
        let upstream = upstream.await;
        let node = Gateway::start(&upstream, scopes(pauses)).await;
        check(&node, &[("GET @a/", 429), ("GET @b/", same_verb), ("PUT @a/", same_user)]).await;
        check(&node, &[("PUT @b/", other)]).await;
    }
}

#[tokio::test]
async fn tenants_take_turns_by_their_weights_and_cannot_raise_their_share() {
    let upstream = Upstream::echo().await;
    let definition = with(one_at_a_time(), "fairnessWeights", json!(["b*=2"]));
    let definition = with(definition, "fairnessBy", json!(["header:turnstile-tenant"]));
    let node = Gateway::start(&upstream, definition).await;
    node.pause("u", HOUR).await;
    check(&node, &[("GET @own/", 429)]).await;
    let mut open = Vec::new();
    for _ in 0..6 {
        open.push(start(&node, "/a", &["Turnstile-Tenant: a", "Niceness: 0"]).await);
    }
    node.wait_for_waiters(6).await;
    for _ in 0..6 {
        open.push(start(&node, "/b", &["Turnstile-Tenant: big"]).await);
    }
    node.wait_for_waiters(12).await;
    node.resume("u").await;
    for stream in open {
        assert_eq!(soon(read_response(stream)).await.status, 200);
    }
    let lines = upstream.lines();
    let of_big = lines[..9].iter().filter(|line| *line == "GET /b").count();
    assert!(of_big >= 5, "{lines:?}");
}

#[tokio::test]
async fn one_tenant_cannot_take_all_room_for_waiting_requests() {
    let upstream = Upstream::echo().await;
    let mut bounds = Bounds::default();
    // Three quarters of them may wait.
    bounds.max_connections = 16;
    let node = Gateway::start_with(NodeConfig::in_memory(), bounds).await;
    node.register("u", &format!("http://{}", upstream.address), by_caller(1)).await;
    check(&node, &[("GET @a/", 200), ("GET @b/", 200)]).await;
    let mut open = Vec::new();
    for _ in 0..6 {
        open.push(start(&node, "@a/", &[]).await);
    }
    node.wait_for_waiters(6).await;
    let refused = soon(read_response(start(&node, "@a/", &[]).await)).await;
    assert!(refused.body.contains("one tenant or scope"), "{refused:?}");
    open.push(start(&node, "@b/", &[]).await);
    node.wait_for_waiters(7).await;
}

#[tokio::test]
async fn the_tokens_of_a_call_are_corrected_in_its_scope() {
    let usage = r#"{"usage":{"prompt_tokens":5,"completion_tokens":5}}"#;
    let upstream = Upstream::start(move |_, _| Reply::refuse("200 OK", &[JSON], usage)).await;
    let limits = json!([{ "requestCount": 1000, "windowSeconds": 3600, "dimension": "tokens" }]);
    let scope = json!({ "name": "model", "by": ["model"], "rateLimits": limits });
    let node = Gateway::start(&upstream, json!({ "tokens": "usage", "scopes": [scope] })).await;
    // Two estimates do not fit into the scope.
    let body = json!({ "model": "m", "prompt": "a", "max_tokens": 900 }).to_string();
    for _ in 0..3 {
        let path = "/proxy/u/v1/completions";
        let headers = [JSON, "Turnstile-Max-Wait: 24h"];
        let answer = send_request(node.address, "POST", path, &headers, body.as_bytes());
        assert_eq!(soon(answer).await.status, 200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn merged_requests_keep_their_scopes_on_the_way_to_their_owner() {
    let upstream = Upstream::start(|_, _| Reply::ok(r#"[{"id":1}]"#)).await;
    let scope = json!({ "name": "team", "by": ["header:turnstile-team"], "rateLimits": hourly(1) });
    let batching = json!({ "format": "json-array", "path": "/query" });
    let definition = json!({ "batching": batching, "scopes": [scope] });
    let nodes = Gateway::cluster(3, &upstream, definition).await;
    let body = r#"{"ids":[1]}"#;
    let mut open = Vec::new();
    for (number, node) in nodes.iter().enumerate() {
        let team = format!("Turnstile-Team: {number}");
        assert_eq!(send(node, "POST /query", &[JSON, &team], body).await.status, 200);
        assert_eq!(send(node, "GET /other", &[&team], "").await.status, 429);
        // It waits for its scope, and is not merged into the call of the next team.
        let headers = [JSON, &team, "Turnstile-Max-Wait: 24h"];
        open.push(node.start_request("POST", "/proxy/u/query", &headers, body.as_bytes()).await);
    }
    assert_eq!(upstream.seen().len(), 3);
    assert!(upstream.seen().iter().all(|seen| seen.header("turnstile-relayed-scope").is_none()));
}

#[tokio::test]
async fn a_definition_is_shown_as_it_was_set_and_an_invalid_one_is_named_as_in_json() {
    let node = Gateway::start_with_defaults().await;
    let mut definition = json!({
        "url": "https://a.example", "minNiceness": 0, "fairnessBy": ["credential"],
        "fairnessWeights": ["a=2"],
        "scopes": [{ "name": "a", "by": ["method"], "cost": 2, "pauseOnRefusal": false }],
        "routes": [{ "path": "/", "scopes": [{ "name": "b" }] }],
    });
    node.register("u", "https://a.example", definition.clone()).await;
    assert_eq!(node.get("/v1/upstreams/u").await.json(), with(definition.clone(), "name", "u"));
    let zero = json!([{ "requestCount": 1, "windowSeconds": 0 }]);
    definition["routes"][0]["scopes"][0]["rateLimits"] = zero;
    let body = definition.to_string();
    let set = send_request(node.address, "PUT", "/v1/upstreams/u", &[JSON], body.as_bytes()).await;
    assert!(set.status == 400 && set.body.contains("routes[0].scopes[0].rateLimits[0]"), "{set:?}");
}
