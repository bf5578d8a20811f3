//! An upstream that refuses requests because of its rate.

use std::io::Write as _;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use flate2::write::GzEncoder;
use serde_json::json;

use super::node::{Gateway, limit, one_at_a_time, with};
use super::upstream::{Reply, Upstream};
use crate::support::{eventually, get, read_response, send_request, soon};

const TOO_MANY: &str = "429 Too Many Requests";
const FORBIDDEN: &str = "403 Forbidden";
const OVERLOADED: &str = "503 Service Unavailable";
const SHOPIFY: &[&str] = &["X-Shopify-API-Version: 2026-10", "Content-Type: application/json"];
const THROTTLED: &str = r#"{"errors":[{"extensions":{"code":"THROTTLED"}}],"extensions":{"cost":{
    "requestedQueryCost":900,"throttleStatus":{"currentlyAvailable":0,"restoreRate":1}}}}"#;

/// Refuses the first request, and answers the others.
async fn refuse_first(
    status: &'static str,
    headers: &'static [&str],
    body: &'static str,
) -> Upstream {
    Upstream::start(move |_, number| {
        if number == 0 { Reply::refuse(status, headers, body) } else { Reply::ok("answer") }
    })
    .await
}

#[tokio::test]
async fn case_10_a_refusal_pauses_all_nodes_and_is_hidden() {
    let upstream = refuse_first(TOO_MANY, &["Retry-After: 2"], "").await;
    let nodes = Gateway::cluster(2, &upstream, one_at_a_time()).await;
    let first = nodes[0].start_get("/proxy/u/first").await;
    eventually("the connection is paused, and the request waits again", async || {
        let connection = get(nodes[1].address, "/v1/connections/u/u").await.json();
        // A test that has stalled may miss the pause.
        connection["isPaused"] == true && connection["waiters"] == 1 || upstream.heads() > 1
    })
    .await;
    assert_eq!(nodes[1].get("/proxy/u/second").await.status, 200);
    let first = soon(read_response(first)).await;
    assert_eq!((first.status, first.body.as_str()), (200, "answer"));
    let seen = upstream.seen();
    assert_eq!(seen.len(), 3);
    let silence = seen[1].at - seen[0].at;
    assert!(silence >= Duration::from_millis(1_900), "{silence:?}");
    assert_eq!(seen[1].line, "GET /first");
}

#[tokio::test]
async fn case_11_a_missing_quota_is_passed_on_without_a_pause() {
    let body = r#"{"error":{"code":"insufficient_quota"}}"#;
    let upstream = refuse_first(TOO_MANY, &["Retry-After: 3600"], body).await;
    let node = Gateway::start(&upstream, limit(100, Duration::from_secs(1))).await;
    let refused = node.get("/proxy/u/a").await;
    assert_eq!((refused.status, refused.body.as_str()), (429, body));
    assert_eq!(node.get("/proxy/u/a").await.status, 200);
}

#[tokio::test]
async fn case_12_a_long_pause_is_passed_on_at_once() {
    let upstream = refuse_first(TOO_MANY, &["Retry-After: 3600"], "later").await;
    let node = Gateway::start(&upstream, limit(100, Duration::from_secs(1))).await;
    let refused = node.get("/proxy/u/a").await;
    assert_eq!((refused.status, refused.body.as_str()), (429, "later"));
    assert_eq!(refused.header("retry-after"), Some("3600"));
    // The next one would only hear the same.
    assert_eq!(node.get("/proxy/u/b").await.problem().1, "NOT_NOW");
    assert_eq!(upstream.seen().len(), 1);
}

#[tokio::test]
async fn case_13_an_overloaded_upstream_gets_only_idempotent_requests_again() {
    for (method, headers, status) in
        [("GET", &[] as &[&str], 200), ("POST", &[], 503), ("POST", &["Idempotency-Key: a"], 200)]
    {
        let upstream = refuse_first(OVERLOADED, &["Retry-After: 0.3"], "").await;
        let node = Gateway::start(&upstream, limit(100, Duration::from_secs(1))).await;
        let answer = send_request(node.address, method, "/proxy/u/a", headers, b"body").await;
        assert_eq!(answer.status, status, "{method} {headers:?}");
        let bodies: Vec<_> = upstream.seen().into_iter().map(|seen| seen.body).collect();
        assert_eq!(bodies, vec![b"body"; if status == 200 { 2 } else { 1 }]);
    }
}

#[tokio::test]
async fn an_upstream_without_limits_is_paused_too() {
    let upstream = refuse_first(TOO_MANY, &["Retry-After: 0.5"], "").await;
    let node = Gateway::start(&upstream, json!({})).await;
    assert_eq!(node.get("/proxy/u/a").await.status, 200);
    let seen = upstream.seen();
    assert!(seen.len() == 2 && seen[1].at - seen[0].at >= Duration::from_millis(490));
}

/// Sends a request that is refused and may not wait. Returns for how many seconds the next one is
/// then kept from the upstream.
async fn pause_after(refusal: Reply, definition: serde_json::Value) -> u64 {
    let upstream = Upstream::start(move |_, number| match number {
        0 => refusal.clone(),
        _ => Reply::ok("answer"),
    })
    .await;
    let node = Gateway::start(&upstream, with(definition, "maxWaitSeconds", 10)).await;
    let mut refused = node.start_get("/proxy/u/a").await;
    // The body may be compressed, so only the status is read.
    soon(tokio::io::AsyncReadExt::read_exact(&mut refused, &mut [0; 12])).await.unwrap();
    assert_eq!(upstream.seen().len(), 1, "the request was repeated");
    let next = node.get("/proxy/u/b").await;
    assert_eq!(upstream.seen().len(), if next.status == 200 { 2 } else { 1 });
    next.header("retry-after").map_or(0, |seconds| seconds.parse().unwrap())
}

fn unix_time_in(seconds: u64) -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() + seconds
}

#[tokio::test]
async fn one_call_meets_a_block_however_the_platform_announces_it() {
    let at = unix_time_in(900);
    let reset = format!("X-RateLimit-Reset: {at}");
    let unix = format!("Retry-After: {at}");
    let date = jiff::Timestamp::try_from(UNIX_EPOCH + Duration::from_secs(at)).unwrap();
    let date = format!("Retry-After: {}", date.strftime("%a, %d %b %Y %H:%M:%S GMT"));
    for (status, headers, body, seconds) in [
        (FORBIDDEN, &["X-RateLimit-Remaining: 0", &reset] as &[&str], "", 900),
        (FORBIDDEN, &["Retry-After: 900"], "", 900),
        (FORBIDDEN, &[], r#"{"message":"You have exceeded a secondary rate limit"}"#, 60),
        (FORBIDDEN, &[], r#"{"error":{"errors":[{"reason":"userRateLimitExceeded"}]}}"#, 60),
        ("529 Overloaded", &["Retry-After: 900"], "", 900),
        (TOO_MANY, &[r#"RateLimit: "hour";r=0;t=900"#], "", 900),
        (TOO_MANY, &[], r#"{"error":{"details":[{"retryDelay":"900s"}]}}"#, 900),
        (TOO_MANY, &[], r#"{"errors":[{"error":"RATE_LIMIT_REACHED"}]}"#, 30),
        ("200 OK", SHOPIFY, THROTTLED, 900),
        (TOO_MANY, &[&unix], "", 900),
        (TOO_MANY, &[&date], "", 900),
    ] {
        let pause = pause_after(Reply::refuse(status, headers, body), json!({})).await;
        assert!((seconds / 2..=seconds + 2).contains(&pause), "{pause} s after {headers:?} {body}");
    }
}

#[tokio::test]
async fn a_throttled_query_is_sent_again_unless_a_part_of_it_has_run() {
    const ERRORS: &str = r#""errors":[{"extensions":{"code":"THROTTLED"}}]"#;
    let partial = format!(r#"{{{ERRORS},"data":{{"a":1}}}}"#);
    let long = format!(r#"{{"data":"{}"}}"#, "throttled".repeat(20_000));
    let bodies = [format!("{{{ERRORS}}}"), partial.clone(), long.clone()];
    let upstream =
        Upstream::start(move |_, number| Reply::refuse("200 OK", SHOPIFY, &bodies[number])).await;
    let node = Gateway::start(&upstream, json!({})).await;
    for (expected, calls) in [(partial, 2), (long, 3)] {
        let answer = send_request(node.address, "POST", "/proxy/u/graphql.json", &[], b"{}").await;
        assert_eq!((answer.status, upstream.seen().len()), (200, calls));
        assert!(answer.body == expected);
    }
}

#[tokio::test]
async fn the_operator_caps_a_pause_and_sets_the_penalty() {
    let month = || Reply::refuse(TOO_MANY, &["Retry-After: 2592000"], "");
    assert!((3_000..=3_601).contains(&pause_after(month(), json!({})).await));
    assert!((50..=101).contains(&pause_after(month(), json!({ "maxPauseSeconds": 100 })).await));
    let silent = Reply::refuse(TOO_MANY, &[], "");
    assert!((50..=101).contains(&pause_after(silent, json!({ "penaltySeconds": 100 })).await));
}

#[tokio::test]
async fn what_no_wait_can_change_pauses_nobody() {
    let mut gzip = GzEncoder::new(Vec::new(), flate2::Compression::best());
    gzip.write_all(br#"{"error":{"code":"insufficient_quota"}}"#.repeat(9).as_slice()).unwrap();
    let body = gzip.finish().unwrap();
    let head = format!(
        "HTTP/1.1 {TOO_MANY}\r\nRetry-After: 900\r\nContent-Encoding: gzip\r\n\
         Connection: close\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    let too_large = r#"{"error":{"message":"Request too large for gpt-4o on tokens per min"}}"#;
    for refusal in [
        Reply::Bytes([head.into_bytes(), body].concat()),
        Reply::refuse(TOO_MANY, &["Retry-After: 900"], too_large),
        Reply::refuse(FORBIDDEN, &["X-RateLimit-Remaining: 9", "X-RateLimit-Reset: 900"], "no"),
    ] {
        assert_eq!(pause_after(refusal.clone(), json!({})).await, 0, "{refusal:?}");
    }
}

#[tokio::test]
async fn a_limit_on_one_object_holds_only_its_request() {
    const ONE_ISSUE: &str = "RateLimit-Reason: jira-per-issue-on-write";
    let long = Reply::refuse(TOO_MANY, &[ONE_ISSUE, "Retry-After: 900"], "");
    assert_eq!(pause_after(long, json!({})).await, 0);
    let upstream = refuse_first(TOO_MANY, &[ONE_ISSUE, "Retry-After: 0.5"], "").await;
    let node = Gateway::start(&upstream, json!({})).await;
    assert_eq!(node.get("/proxy/u/a").await.status, 200);
    let seen = upstream.seen();
    assert!(seen.len() == 2 && seen[1].at - seen[0].at >= Duration::from_millis(490));
}

#[tokio::test]
async fn a_limit_of_the_account_pauses_all_queues_of_its_caller() {
    for (body, of_search) in [("secondary rate limit", 429), ("rate limit exceeded", 200)] {
        let upstream = refuse_first(FORBIDDEN, &["Retry-After: 900"], body).await;
        let routes = json!([{ "path": "/search", "queue": "search" }]);
        let node =
            Gateway::start(&upstream, json!({ "routes": routes, "limitBy": ["caller"] })).await;
        for (path, status) in
            [("a/repos", 403), ("a/repos", 429), ("a/search", of_search), ("b/search", 200)]
        {
            assert_eq!(node.get(&format!("/proxy/u@{path}")).await.status, status, "{body} {path}");
        }
    }
}
