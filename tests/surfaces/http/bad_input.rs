//! Invalid requests: each gets a 4xx status, and the error names the field.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::support::{JSON, hourly, with_fields};
use crate::support::{HttpResponse, Server, send_request, soon};

/// Fields that make an acquire invalid, with the field name and part of the rule in the error.
fn invalid_fields() -> Vec<(Value, &'static str, &'static str)> {
    let limit = |count: Value, window: Value| {
        let rate_limit = json!({ "requestCount": count, "windowSeconds": window });
        json!({ "rateLimit": rate_limit })
    };
    let limit_with = |more: Value| {
        let rate_limit = json!({ "requestCount": 1, "windowSeconds": 1 });
        json!({ "rateLimit": with_fields(rate_limit, &more) })
    };
    vec![
        (json!({ "platform": "" }), "platform", "platform is empty: must be 1 to 256 bytes"),
        (json!({ "platform": "p".repeat(257) }), "platform", "platform has 257 bytes"),
        (json!({ "platform": 7 }), "platform", "invalid type: integer `7`, expected a string"),
        (json!({ "platform": null }), "platform", "missing field"),
        (json!({ "connection": "" }), "connection", "connection is empty"),
        (json!({ "connection": "a\u{0}" }), "connection", "contains a NUL byte"),
        (json!({ "connection": ["acme"] }), "connection", "invalid type: sequence"),
        (json!({ "niceness": -1 }), "niceness", "expected a whole number from 0 to 4294967295"),
        (json!({ "niceness": 0.5 }), "niceness", "expected a whole number"),
        (json!({ "niceness": 4_294_967_296_u64 }), "niceness", "expected a whole number"),
        (json!({ "niceness": "0" }), "niceness", "expected a whole number"),
        (json!({ "cost": 0 }), "cost", "expected a whole number from 1 to 4294967295"),
        (json!({ "cost": 10 }), "cost", "cost of 10 is over the limit of 9 per 3600s"),
        (json!({ "tokens": 1e300 }), "tokens", "expected a whole number"),
        (json!({ "inputTokens": true }), "inputTokens", "expected a whole number"),
        (json!({ "outputTokens": {} }), "outputTokens", "expected a whole number"),
        (
            json!({ "requestId": "" }),
            "requestId",
            "request id is empty: must be 1 to 256 bytes of UTF-8, such as a UUID",
        ),
        (json!({ "requestId": "é".repeat(129) }), "requestId", "has 258 bytes"),
        (json!({ "requestId": 7 }), "requestId", "invalid type: integer `7`, expected a string"),
        (
            json!({ "timeoutSeconds": 0 }),
            "timeoutSeconds",
            "is 0: must be more than 0 and at most 30 days",
        ),
        (
            json!({ "timeoutSeconds": -1 }),
            "timeoutSeconds",
            "is -1: must be more than 0 and at most 30 days",
        ),
        (
            json!({ "timeoutSeconds": 2_592_001 }),
            "timeoutSeconds",
            "is 2592001: must be 0 to 2592000 seconds",
        ),
        (json!({ "maxWaitSeconds": "1" }), "maxWaitSeconds", "invalid type: string"),
        (json!({ "rateLimit": null }), "rateLimit", ""),
        (json!({ "rateLimits": [] }), "rateLimits", "is set together with rateLimit"),
        (
            limit(json!(0), json!(1)),
            "rateLimit.requestCount",
            "expected a whole number from 1 to 4294967295",
        ),
        (limit(json!(1.5), json!(1)), "rateLimit.requestCount", "expected a whole number"),
        (
            limit(json!(1), json!(0)),
            "rateLimit.windowSeconds",
            "window is 0ns: must be 1ms to 366 days",
        ),
        (limit(json!(1), json!(31_622_401)), "rateLimit.windowSeconds", "must be 1ms to 366 days"),
        (
            limit(json!(1), json!(-1)),
            "rateLimit.windowSeconds",
            "is -1: must be 0.001 to 31622400 seconds",
        ),
        (limit(json!(1), json!("60")), "rateLimit.windowSeconds", "expected a number of seconds"),
        (json!({ "rateLimit": { "requestCount": 1 } }), "rateLimit.windowSeconds", "is required"),
        (limit_with(json!({ "algorithm": "magic" })), "rateLimit.algorithm", "magic"),
        (
            limit_with(json!({ "dimension": "bytes" })),
            "rateLimit.dimension",
            "must be one of units, tokens, input_tokens, output_tokens",
        ),
        (
            limit_with(json!({ "guardSeconds": 61 })),
            "rateLimit.guardSeconds",
            "guard is 61s: must be 0s to 60s",
        ),
        (limit_with(json!({ "burst": 1 })), "rateLimit.burst", "unknown field"),
        (json!({ "ratelimit": 1 }), "ratelimit", "unknown field"),
    ]
}

#[tokio::test]
async fn invalid_fields_are_named_with_their_values() {
    let server = Server::start().await;
    for (more, field, rule) in invalid_fields() {
        for path in ["/v1/acquire", "/v1/try"] {
            let refused = server.post(path, &with_fields(hourly("roomy", 9), &more)).await;
            assert_eq!(
                (refused.problem().0, refused.problem().2.as_str()),
                (400, field),
                "{more}: {refused:?}"
            );
            assert!(
                refused.json()["rule"].as_str().unwrap().contains(rule),
                "{more}: {}",
                refused.body
            );
        }
    }
    for name in ["timeoutSeconds", "maxWaitSeconds"] {
        let refused =
            server.post("/v1/try", &with_fields(hourly("roomy", 9), &json!({ name: 1 }))).await;
        assert_eq!(
            (refused.problem().2.as_str(), refused.json()["rule"].as_str()),
            (name, Some("is 1: a try must not set it"))
        );
    }
    let without = json!({ "platform": "test", "connection": "x" });
    assert_eq!(server.post("/v1/acquire", &without).await.problem().2, "rateLimit");
    let nine = with_fields(
        without,
        &json!({ "rateLimits": vec![json!({ "requestCount": 1, "windowSeconds": 1 }); 9] }),
    );
    assert_eq!(server.post("/v1/acquire", &nine).await.problem().2, "rateLimits");
    server.post("/v1/acquire", &hourly("roomy", 9)).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn invalid_json_and_oversized_bodies_are_refused() {
    let server = Server::start().await;
    let post = |headers: &'static [&'static str], body: Vec<u8>| {
        send_request(server.address, "POST", "/v1/acquire", headers, Vec::leak(body))
    };
    let body = || hourly("roomy", 9).to_string().into_bytes();
    for (headers, body, status, field) in [
        ([JSON].as_slice(), Vec::new(), 400, "body"),
        (&[JSON], b"[]".to_vec(), 400, "body"),
        (&[JSON], b"{\"platform\":\"".to_vec(), 400, "platform"),
        (&[JSON], b"{\"platform\":\"\xff\xfe\"}".to_vec(), 400, "platform"),
        (&[JSON], "[".repeat(30_000).into_bytes(), 400, "body"),
        (&[JSON], format!("{{\"platform\":{}", "[".repeat(30_000)).into_bytes(), 400, "platform"),
        (&[JSON], [body(), b" {}".to_vec()].concat(), 400, "body"),
        (&[JSON], b"{\"platform\":\"a\",\"platform\":\"b\"}".to_vec(), 400, "platform"),
        (&[JSON], [body(), vec![b' '; 65_536]].concat(), 413, ""),
        (&[], body(), 415, "Content-Type"),
        (&["Content-Type: text/plain"], body(), 415, "Content-Type"),
        (
            &["Content-Type: application/x-www-form-urlencoded"],
            b"platform=test".to_vec(),
            415,
            "Content-Type",
        ),
    ] {
        let refused = post(headers, body).await;
        assert_eq!(
            (refused.problem().0, refused.problem().2.as_str()),
            (status, field),
            "{refused:?}"
        );
    }
    let accepted = post(&["Content-Type: application/json; charset=utf-8"], body()).await;
    accepted.granted();
    server.stop().await;
}

#[tokio::test]
async fn unknown_paths_methods_and_parameters_are_refused() {
    let server = Server::start().await;
    for (method, path, status, reason, field) in [
        ("GET", "/", 404, "UNKNOWN_PATH", ""),
        ("GET", "/v1/nothing", 404, "UNKNOWN_PATH", ""),
        ("POST", "/v2/acquire", 404, "UNKNOWN_PATH", ""),
        ("GET", "/v1/limits/test", 404, "UNKNOWN_PATH", ""),
        ("GET", "/v1/acquire", 405, "WRONG_METHOD", ""),
        ("DELETE", "/v1/cluster", 405, "WRONG_METHOD", ""),
        ("PATCH", "/v1/limits/test/x", 405, "WRONG_METHOD", ""),
        ("GET", "/v1/cluster?verbose=1", 400, "BAD_INPUT", "verbose"),
        ("GET", "/v1/connections?top=0", 400, "BAD_INPUT", "top"),
        ("GET", "/v1/connections?top=1001", 400, "BAD_INPUT", "top"),
        ("GET", "/v1/connections?top=1&top=2", 400, "BAD_INPUT", "top"),
        ("GET", "/v1/limits?pageSize=x", 400, "BAD_INPUT", "pageSize"),
        ("GET", "/v1/limits?pageToken=x", 400, "BAD_INPUT", "pageToken"),
        ("GET", "/v1/limits/test/%ff", 400, "BAD_INPUT", "connection"),
        ("GET", "/v1/limits/%00/x", 400, "BAD_INPUT", "platform"),
        ("GET", "/v1/explain", 400, "BAD_INPUT", "platform"),
        (
            "GET",
            "/v1/explain?platform=a&connection=%FE&requestId=1",
            400,
            "BAD_INPUT",
            "connection",
        ),
        ("GET", "/v1/explain?platform=a&connection=b&requestId=", 400, "BAD_INPUT", "requestId"),
    ] {
        let refused = send_request(server.address, method, path, &[], b"").await;
        assert_eq!(
            refused.problem(),
            (status, reason.to_owned(), field.to_owned()),
            "{method} {path}"
        );
        if status == 405 {
            assert!(
                refused.header("allow").is_some_and(|allowed| !allowed.contains(method)),
                "{refused:?}"
            );
        }
    }
    for (path, body, field) in [
        ("/v1/give-back", json!({}), "permit"),
        ("/v1/give-back", json!({ "permit": "" }), "permit"),
        ("/v1/give-back", json!({ "permit": "a".repeat(5000) }), "permit"),
        ("/v1/give-back", json!({ "permit": "=?", "key": 1 }), "key"),
        ("/v1/reconcile", json!({ "permit": "AAAA" }), "permit"),
        ("/v1/connections/a/b/penalize", json!({ "seconds": -1 }), "seconds"),
        ("/v1/connections/a/b/penalize", json!({ "seconds": 604_801 }), "seconds"),
    ] {
        let refused = server.post(path, &body).await;
        assert_eq!(
            (refused.problem().0, refused.problem().2.as_str()),
            (400, field),
            "{path} {body}: {refused:?}"
        );
    }
    server.stop().await;
}

#[tokio::test]
async fn an_incomplete_body_times_out_and_queues_nothing() {
    let server = Server::start().await;
    let head = format!(
        "POST /v1/acquire HTTP/1.1\r\nHost: localhost\r\n{JSON}\r\nContent-Length: \
         1000\r\n\r\n{{\"platform\":"
    );
    let mut dropped = TcpStream::connect(server.address).await.unwrap();
    dropped.write_all(head.as_bytes()).await.unwrap();
    drop(dropped);
    let mut slow = TcpStream::connect(server.address).await.unwrap();
    let began = Instant::now();
    slow.write_all(head.as_bytes()).await.unwrap();
    let mut response = Vec::new();
    soon(slow.read_buf(&mut response)).await.unwrap();
    let timed_out_after = began.elapsed();
    drop(soon(slow.read_to_end(&mut response)).await);
    assert!(timed_out_after >= Duration::from_secs(9));
    let response = HttpResponse::parse(&response);
    assert_eq!(response.problem(), (408, "BAD_INPUT".to_owned(), "body".to_owned()));
    assert_eq!(server.throttler.report().await.waiters, 0);
    server.stop().await;
}
