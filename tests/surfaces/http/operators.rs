//! The endpoints for operators: limits, pauses, connections and status.

use serde_json::{Value, json};

use super::support::{JSON, hourly, with_fields};
use crate::support::{HttpResponse, Server, read_response, send_request};

impl Server {
    async fn put(&self, path: &str, body: &Value) -> HttpResponse {
        send_request(self.address, "PUT", path, &[JSON], body.to_string().as_bytes()).await
    }

    async fn delete(&self, path: &str) -> HttpResponse {
        send_request(self.address, "DELETE", path, &[], b"").await
    }
}

fn limit(count: u32) -> Value {
    json!({ "requestCount": count, "windowSeconds": 3600.0 })
}

#[tokio::test]
async fn limits_can_be_managed_and_override_callers() {
    let server = Server::start().await;
    assert_eq!(server.get("/v1/limits/test/a%2Fb").await.problem().1, "NO_LIMITS");
    assert_eq!(
        server.put("/v1/limits/test/*", &json!({ "rateLimit": limit(1) })).await.json(),
        json!({ "hasReplaced": false, "matched": 0 })
    );
    let both = json!({ "rateLimits": [
        limit(2), { "requestCount": 9, "windowSeconds": 60, "algorithm": "token_bucket" },
    ] });
    assert_eq!(
        server.put("/v1/limits/test/a%2Fb", &both).await.json(),
        json!({ "hasReplaced": false, "matched": 0 })
    );
    assert_eq!(
        server.put("/v1/limits/test/a%2Fb", &both).await.json(),
        json!({ "hasReplaced": true, "matched": 0 })
    );

    let narrow = server.get("/v1/limits/test/a%2Fb").await.json();
    assert_eq!(
        (&narrow["connection"], narrow["rateLimits"].as_array().unwrap().len()),
        (&json!("a/b"), 2)
    );
    let wide = json!({
        "platform": "test", "connection": "*", "rateLimits": [limit(1)], "isPartial": true,
    });
    assert_eq!(server.get("/v1/limits/test/other").await.json(), wide);
    assert_eq!(server.get("/v1/limits").await.json()["limits"], json!([wide, narrow]));
    let page = server.get("/v1/limits?platform=test&pageSize=1").await.json();
    let token = page["nextPageToken"].as_str().unwrap().replace('%', "%25");
    let next = server.get(&format!("/v1/limits?pageSize=1&pageToken={token}")).await.json();
    assert_eq!((&page["limits"], &next["limits"]), (&json!([wide]), &json!([narrow])));

    server.post("/v1/try", &hourly("other", 9)).await.granted();
    assert_eq!(
        server.post("/v1/try", &hourly("other", 9)).await.status,
        429,
        "one an hour, although the caller states nine"
    );
    assert_eq!(server.delete("/v1/limits/test/*").await.status, 204);
    assert_eq!(
        server.delete("/v1/limits/test/*").await.problem(),
        (404, "NO_LIMITS".to_owned(), String::new())
    );
    server.stop().await;
}

#[tokio::test]
async fn a_connection_can_be_shown_paused_penalized_and_resumed() {
    let server = Server::start().await;
    let path = |what: &str| format!("/v1/connections/test/busy{what}");
    assert_eq!(server.post(&path("/pause"), &json!({})).await.status, 204);
    assert_eq!(
        server.get(&path("")).await.json()["isPaused"],
        true,
        "a connection can be paused before its first use"
    );
    let waiting = server.start_waiting_request("busy").await;
    let status = server.get(&path("")).await.json();
    assert_eq!((&status["isPaused"], &status["pausedForSeconds"]), (&json!(true), &json!(null)));
    assert_eq!(status["waiting"], json!([{ "niceness": 0, "count": 1 }]));
    assert_eq!(server.post(&path("/resume"), &json!({})).await.status, 204);
    read_response(waiting).await.granted();

    assert_eq!(server.post(&path("/penalize"), &json!({ "seconds": 100 })).await.status, 204);
    let refused = server.post("/v1/try", &hourly("another", 1)).await;
    refused.granted();
    let status = server.get("/v1/connections?top=1").await.json();
    let busy = &status["connections"][0];
    assert_eq!(
        (&busy["connection"], &status["missing"]),
        (&json!("busy"), &json!([])),
        "both are full, and the paused one comes first"
    );
    let status = server.get(&path("")).await.json();
    assert!(status["pausedForSeconds"].as_f64().unwrap() > 50.0, "{status}");
    assert_eq!(status["limits"][0]["used"], 1);
    server.stop().await;
}

#[tokio::test]
async fn the_parameter_scope_addresses_one_scope() {
    let server = Server::start().await;
    for query in ["", "?scope=a%2F*", "?scope=b"] {
        let path = format!("/v1/limits/test/app{query}");
        let set = server.put(&path, &json!({ "rateLimit": limit(1) })).await;
        assert_eq!(set.json()["hasReplaced"], false);
    }
    assert_eq!(server.get("/v1/limits/test/app?scope=a/1").await.json()["scope"], "a/*");
    let mut scopes = Vec::new();
    let mut page = server.get("/v1/limits?pageSize=1").await.json();
    while let Some(token) = page["nextPageToken"].as_str().map(|token| token.replace('%', "%25")) {
        scopes.push(page["limits"][0]["scope"].clone());
        page = server.get(&format!("/v1/limits?pageSize=1&pageToken={token}")).await.json();
    }
    assert_eq!(scopes, [json!(null), json!("a/*"), json!("b")]);
    assert_eq!(server.delete("/v1/limits/test/app?scope=b").await.status, 204);
    assert_eq!(server.get("/v1/limits/test/app?scope=b").await.status, 404);

    let path = |rest: &str| format!("/v1/connections/test/app{rest}");
    for (rest, body, status) in [
        ("/pause?scope=a", json!({}), 204),
        ("/penalize?scope=b", json!({ "seconds": 900 }), 204),
        ("/penalize", json!({ "seconds": 900, "scope": "c" }), 204),
        ("/resume?scope=a", json!({}), 204),
        ("/reset?scope=b", json!({}), 204),
        ("/pause?scope=", json!({}), 400),
        ("/penalize", json!({ "seconds": 900, "scope": "" }), 400),
        ("/penalize?scope=a", json!({ "seconds": 900, "scope": "c" }), 400),
    ] {
        assert_eq!(server.post(&path(rest), &body).await.status, status, "{rest} {body}");
    }
    for (rest, is_paused) in
        [("", false), ("?scope=a", false), ("?scope=b", true), ("?scope=c", true)]
    {
        assert_eq!(server.get(&path(rest)).await.json()["isPaused"], is_paused, "{rest}");
    }
    let shared = server.put("/v1/resources/test/app?scope=a", &json!({ "rate": 1 })).await;
    assert_eq!((shared.status, shared.problem().2.as_str()), (400, "scope"));
    server.stop().await;
}

#[tokio::test]
async fn a_single_node_serves_its_status_and_its_openapi_file() {
    let server = Server::start().await;
    let cluster = server.get("/v1/cluster").await.json();
    assert_eq!((&cluster["node"], &cluster["role"]), (&cluster["leader"], &json!("voter")));
    assert_eq!(cluster["members"], json!([cluster["node"]]));
    let described = server.get("/openapi.json").await;
    assert_eq!(
        (described.header("content-type"), &described.json()["openapi"]),
        (Some("application/json"), &json!("3.1.0"))
    );
    let waiting = with_fields(hourly("x", 1), &json!({ "timeoutSeconds": 60 }));
    server.post("/v1/acquire", &waiting).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn a_reset_ends_the_debt_of_a_wrong_report() {
    let server = Server::start().await;
    let limit = json!({
        "requestCount": 1_000, "windowSeconds": 3600, "dimension": "tokens",
        "algorithm": "token_bucket",
    });
    let call = json!({ "platform": "p", "connection": "c", "rateLimits": [limit], "tokens": 600 });
    let permit = server.post("/v1/try", &call).await.granted()["permit"].clone();
    let wrong = json!({ "permit": permit, "tokens": 1_800_000_000 });
    assert_eq!(server.post("/v1/reconcile", &wrong).await.status, 200);
    assert_eq!(server.post("/v1/try", &call).await.status, 429);

    let reset = send_request(server.address, "POST", "/v1/connections/p/c/reset", &[], b"").await;
    assert_eq!(reset.status, 204, "{reset:?}");
    server.post("/v1/try", &call).await.granted();
    assert_eq!(server.post("/v1/try", &call).await.status, 429, "the limit still holds");
    server.stop().await;
}

#[tokio::test]
async fn a_body_may_have_a_byte_order_mark() {
    let server = Server::start().await;
    let body = format!("\u{feff}{}", hourly("c", 1));
    send_request(server.address, "POST", "/v1/try", &[JSON], body.as_bytes()).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn a_call_must_state_the_tokens_that_any_limit_counts() {
    let server = Server::start().await;
    let counting =
        |dimension| json!({ "requestCount": 1000, "windowSeconds": 3600, "dimension": dimension });
    let refusal = async |request: &Value| {
        let refused = server.post("/v1/try", request).await;
        assert!(refused.json()["detail"].as_str().unwrap().contains("state an estimate, or 0"));
        refused.problem()
    };
    let missing = |field: &str| (400, "BAD_INPUT".to_owned(), field.to_owned());

    let own = with_fields(hourly("own", 9), &json!({ "rateLimit": counting("tokens") }));
    assert_eq!(refusal(&own).await, missing("tokens"));
    // The refused call has imposed its limit on no other call.
    server.post("/v1/try", &hourly("own", 9)).await.granted();

    server.post("/v1/try", &with_fields(own, &json!({ "inputTokens": 5 }))).await.granted();
    assert_eq!(refusal(&hourly("own", 9)).await, missing("tokens"));

    let policy = json!({ "rateLimit": counting("output_tokens") });
    assert_eq!(server.put("/v1/limits/test/set", &policy).await.status, 200);
    let with_total = |tokens: u32| with_fields(hourly("set", 9), &json!({ "tokens": tokens }));
    assert_eq!(refusal(&with_total(5)).await, missing("outputTokens"));
    server.post("/v1/try", &with_total(0)).await.granted();

    let scopes = json!({ "scopes": [{ "name": "model", "rateLimit": counting("tokens") }] });
    let scoped = with_fields(hourly("scoped", 9), &scopes);
    assert_eq!(refusal(&scoped).await, missing("tokens"));
    assert_eq!(server.post("/v1/try", &scoped).await.json()["scope"], "model");
    server.stop().await;
}

#[tokio::test]
async fn an_override_keeps_the_other_limits_of_callers_unless_it_replaces_all() {
    let server = Server::start().await;
    let partial = json!({ "rateLimit": { "requestCount": 100, "windowSeconds": 1 } });
    let whole = with_fields(partial.clone(), &json!({ "replaceAll": true }));
    for (name, policy, second_try) in [("partial", partial, 429), ("whole", whole, 200)] {
        let path = format!("/v1/limits/test/{name}");
        assert_eq!(server.put(&path, &policy).await.status, 200);
        assert_eq!(server.get(&path).await.json()["isPartial"] == true, name == "partial");
        server.post("/v1/try", &hourly(name, 1)).await.granted();
        assert_eq!(server.post("/v1/try", &hourly(name, 1)).await.status, second_try, "{name}");
    }
    server.stop().await;
}

#[tokio::test]
async fn a_second_override_keeps_the_other_limits_of_its_pattern() {
    let server = Server::start().await;
    let set = async |policy: Value| server.put("/v1/limits/test/twice", &policy).await;
    let of_seconds = |seconds: u32| json!({ "requestCount": 100, "windowSeconds": seconds });
    assert_eq!(set(json!({ "rateLimit": limit(1) })).await.status, 200);
    let second = set(json!({ "rateLimit": of_seconds(1) })).await.json();
    assert_eq!(second["keptLimits"], json!([limit(1)]));

    let seven_more: Vec<_> = (2..9).map(of_seconds).collect();
    let too_many = set(json!({ "rateLimits": seven_more })).await;
    assert_eq!(too_many.json()["reason"], "CONFLICTING_LIMITS", "{}", too_many.json());

    assert_eq!(server.post("/v1/try", &hourly("twice", 9)).await.status, 200);
    assert_eq!(server.post("/v1/try", &hourly("twice", 9)).await.status, 429);
    server.stop().await;
}
