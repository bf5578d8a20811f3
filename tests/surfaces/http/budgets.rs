//! Limits with `follow`, and `POST /v1/observe`.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::support::{JSON, hourly, post, start_acquire, with_fields};
use crate::support::{Server, budget_of, eventually, get, send_request, wait_for_budget};

/// An acquire of a connection that has `count` slots an hour until its first reading. Unless
/// `options` say otherwise, it leaves nothing to other programs.
pub(super) fn following(connection: &str, count: u32, options: &Value) -> Value {
    let mut acquire = hourly(connection, count);
    acquire["rateLimit"]["follow"] = with_fields(json!({ "leavePercent": 0 }), options);
    acquire
}

/// The report of a response with the common headers, and a reset in 50 minutes.
pub(super) fn headers(limit: u32, remaining: u32) -> Value {
    let headers = json!({
        "X-RateLimit-Limit": limit.to_string(), "x-ratelimit-remaining": remaining,
        "x-ratelimit-reset": ["3000"], "content-type": "text/plain",
    });
    json!({ "status": 200, "headers": headers })
}

/// The report of what a caller has read in a body.
pub(super) fn reading(limit: u32, remaining: u32) -> Value {
    json!({ "readings": [{ "limit": limit, "remaining": remaining }] })
}

/// Waits for a slot, and returns its permit.
pub(super) async fn permit(address: SocketAddr, acquire: &Value) -> Value {
    let mut grant = post(address, "/v1/acquire", acquire).await.granted();
    assert_eq!(grant["wantsReadings"], true, "{grant}");
    grant["permit"].take()
}

pub(super) async fn observe(address: SocketAddr, permit: &Value, report: &Value) {
    let body = with_fields(json!({ "permit": permit }), report);
    let response = post(address, "/v1/observe", &body).await;
    assert_eq!((response.status, response.body.as_str()), (204, ""));
}

/// Makes a call, and reports its response.
pub(super) async fn call(address: SocketAddr, acquire: &Value, report: &Value) {
    observe(address, &permit(address, acquire).await, report).await;
}

/// How many slots are free now. It takes them.
pub(super) async fn free_slots(address: SocketAddr, acquire: &Value) -> u32 {
    for granted in 0..50 {
        let response = post(address, "/v1/try", acquire).await;
        if response.status != 200 {
            assert_eq!(response.problem().1, "NOT_NOW", "{response:?}");
            return granted;
        }
    }
    panic!("nothing limits {acquire}")
}

#[tokio::test]
async fn a_refusal_withdraws_a_higher_size_that_has_capacity_and_names_no_window() {
    let server = Server::start().await;
    let mut acquire = following("burst", 5, &json!({}));
    acquire["rateLimit"]["algorithm"] = json!("token_bucket");
    for (status, remaining) in [(200, 349), (429, 348), (429, 347)] {
        let headers = json!({ "x-ratelimit-limit": 350, "x-ratelimit-remaining": remaining });
        call(server.address, &acquire, &json!({ "status": status, "headers": headers })).await;
        if status == 200 {
            wait_for_budget(server.address, "test/burst", 350).await;
        }
    }
    eventually("the stated limit applies", async || {
        budget_of(server.address, "test/burst").await.is_null()
    })
    .await;
    let shown = get(server.address, "/v1/connections/test/burst").await.body;
    assert!(shown.contains("refusedCall"), "{shown}");
    assert_eq!(free_slots(server.address, &acquire).await, 0);
    server.stop().await;
}

#[tokio::test]
async fn a_connection_shows_its_budget_until_it_is_reset() {
    let server = Server::start().await;
    let address = server.address;
    let acquire = following("c", 2, &json!({ "upTo": 50 }));
    let first = permit(address, &acquire).await;
    assert_eq!(budget_of(address, "test/c").await, Value::Null);
    observe(address, &first, &headers(90, 40)).await;
    let budget = wait_for_budget(address, "test/c", 90).await;
    let [age, reset] = ["ageSeconds", "resetSeconds"].map(|name| budget[name].as_f64().unwrap());
    assert!((age + reset - 3000.0).abs() < 1.0, "{budget}");
    assert_eq!(budget["remaining"], 40);

    permit(address, &acquire).await;
    let fill = server.get("/v1/connections/test/c").await.json()["limits"][0].take();
    assert_eq!((&fill["used"], &fill["budget"]["remaining"]), (&json!(2), &json!(39)));
    assert_eq!(fill["rateLimit"]["requestCount"], 2, "a limit stays as it was stated");
    assert_eq!(fill["rateLimit"]["follow"], acquire["rateLimit"]["follow"]);

    let reset = send_request(address, "POST", "/v1/connections/test/c/reset", &[], b"").await;
    assert!(reset.status < 300, "{reset:?}");
    call(address, &acquire, &json!({})).await;
    assert_eq!(budget_of(address, "test/c").await, Value::Null);
    permit(address, &acquire).await;
    assert_eq!(free_slots(address, &acquire).await, 0);
    server.stop().await;
}

#[tokio::test]
async fn a_limit_without_follow_wants_no_readings_and_takes_none() {
    let server = Server::start().await;
    let grant = server.post("/v1/acquire", &hourly("c", 3)).await.granted();
    assert_eq!(grant.get("wantsReadings"), None);
    observe(server.address, &grant["permit"], &headers(9, 0)).await;
    assert_eq!(free_slots(server.address, &hourly("c", 3)).await, 2);
    assert_eq!(budget_of(server.address, "test/c").await, Value::Null);
    server.stop().await;
}

#[tokio::test]
async fn an_empty_budget_is_the_cause_of_a_wait_until_its_reset() {
    let server = Server::start().await;
    let acquire = following("c", 9, &json!({}));
    for _ in 0..2 {
        call(server.address, &acquire, &headers(20, 0)).await;
    }
    wait_for_budget(server.address, "test/c", 20).await;
    let refused = server.post("/v1/try", &acquire).await.json();
    assert!(
        (2800.0..3001.0).contains(&refused["retryAfterSeconds"].as_f64().unwrap()),
        "{refused}"
    );

    let blocker = &refused["blockedBy"];
    assert_eq!([&blocker["rateLimit"]["requestCount"], &blocker["countInForce"]], [9, 20]);

    let named = with_fields(acquire, &json!({ "requestId": "late" }));
    let _waiting = start_acquire(server.address, &named).await;
    server.wait_for_waiters(1).await;
    let explained =
        server.get("/v1/explain?platform=test&connection=c&requestId=late").await.json();
    assert_eq!(explained["cause"]["kind"], "budget", "{explained}");
    assert_eq!(explained["cause"]["countInForce"], 20);
    assert_eq!(explained["cause"]["rateLimit"]["follow"], named["rateLimit"]["follow"]);
    server.stop().await;
}

#[tokio::test]
async fn a_reading_stops_a_connection_for_at_most_max_pause() {
    let server = Server::start().await;
    // The first has no room, and the second a count that one call has used up.
    for (name, size) in [("empty", 20), ("tiny", 1)] {
        let acquire = following(name, 9, &json!({}));
        let report = with_fields(reading(size, 0), &json!({ "maxPauseSeconds": 0.5 }));
        let began = Instant::now();
        call(server.address, &acquire, &report).await;
        wait_for_budget(server.address, &format!("test/{name}"), size).await;
        permit(server.address, &acquire).await;
        assert!(began.elapsed() >= Duration::from_millis(490), "{name}: {:?}", began.elapsed());
    }
    server.stop().await;
}

#[tokio::test]
async fn a_bucket_of_tokens_admits_more_than_its_stated_count_after_its_refill() {
    let server = Server::start().await;
    let mut acquire = with_fields(following("c", 100, &json!({})), &json!({ "tokens": 10 }));
    acquire["rateLimit"]["dimension"] = json!("tokens");
    let bucket =
        json!({ "dimension": "tokens", "limit": 2000, "remaining": 0, "refillPerSecond": 1000 });
    let began = Instant::now();
    call(server.address, &acquire, &json!({ "readings": [bucket] })).await;
    wait_for_budget(server.address, "test/c", 2000).await;
    permit(server.address, &with_fields(acquire, &json!({ "tokens": 500 }))).await;
    assert!(began.elapsed() >= Duration::from_millis(490), "{:?}", began.elapsed());
    server.stop().await;
}

#[tokio::test]
async fn an_operators_limit_follows_although_those_of_the_callers_do_not() {
    let server = Server::start().await;
    let policy = json!({ "rateLimits": [following("", 2, &json!({}))["rateLimit"]] }).to_string();
    let set = send_request(server.address, "PUT", "/v1/limits/test/c*", &[JSON], policy.as_bytes());
    assert_eq!(set.await.status, 200);
    call(server.address, &hourly("c", 1), &headers(6, 4)).await;
    wait_for_budget(server.address, "test/c", 6).await;
    assert_eq!(free_slots(server.address, &hourly("c", 1)).await, 4);
    server.stop().await;
}
