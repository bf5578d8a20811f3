//! Who is served when.

use std::time::Duration;

use serde_json::json;

use super::batching::JSON;
use super::node::{Gateway, limit, one_at_a_time};
use super::upstream::Upstream;
use crate::support::{eventually, get, read_response, send_request, soon, start_request};

const HOUR: Duration = Duration::from_secs(3600);
const PATIENT: &str = "Turnstile-Max-Wait: 86400";

#[tokio::test]
async fn case_04_urgent_requests_go_first() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, one_at_a_time()).await;
    let mut open = Vec::new();
    node.pause("u", HOUR).await;
    for path in ["7/1", "7/2", "7/3", "0/urgent"] {
        open.push(node.start_get(&format!("/proxy/u~{path}")).await);
        node.wait_for_waiters(open.len()).await;
    }
    node.resume("u").await;
    for stream in open {
        assert_eq!(soon(read_response(stream)).await.status, 200);
    }
    assert_eq!(upstream.lines(), ["GET /urgent", "GET /1", "GET /2", "GET /3"]);
}

#[tokio::test]
async fn case_05_the_header_counts_before_the_path_and_the_priority() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, limit(1, HOUR)).await;
    assert_eq!(node.get("/proxy/u/a").await.status, 200);
    for (path, headers, niceness) in [
        ("/proxy/u~5/a", &["Niceness: 2", "Priority: u=0", PATIENT] as &[_], 2),
        ("/proxy/u/a", &["Priority: u=9", PATIENT], 3),
    ] {
        let waiting = start_request(node.address, "GET", path, headers, b"").await;
        eventually("the request waits with this niceness", async || {
            let connection = get(node.address, "/v1/connections/u/u").await.json();
            let expected = json!({ "niceness": niceness, "count": 1 });
            connection["waiting"].as_array().unwrap().contains(&expected)
        })
        .await;
        drop(waiting);
    }
    let refused = send_request(node.address, "GET", "/proxy/u/a", &["Niceness: x"], b"").await;
    assert_eq!(refused.problem(), (400, "BAD_INPUT".to_owned(), "Niceness".to_owned()));
}

#[tokio::test]
async fn a_request_that_was_refused_after_waiting_has_its_old_place() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, one_at_a_time()).await;
    let operate = async |action: &str, body: &[u8]| {
        let path = format!("/v1/connections/u/u/{action}");
        let json = [JSON];
        assert!(send_request(node.address, "POST", &path, &json, body).await.status < 300);
    };
    operate("penalize", br#"{"seconds": 600}"#).await;
    let patient = async |path, count| {
        let client = node.start_request("GET", path, &[PATIENT], b"").await;
        node.wait_for_waiters(count).await;
        client
    };
    let first = patient("/proxy/u/1", 1).await;
    // A request that has a place is not refused at once, although its wait is known to be too long.
    drop(patient("/proxy/u/2", 2).await);
    node.wait_for_waiters(1).await;
    let impatient = ["Turnstile-Max-Wait: 0.3"];
    let refused = send_request(node.address, "GET", "/proxy/u/2", &impatient, b"").await;
    assert_eq!(
        (refused.problem().1.as_str(), refused.header("retry-after")),
        ("NOT_NOW", Some("1"))
    );
    node.wait_for_waiters(1).await;
    let clients = [first, patient("/proxy/u/3", 2).await, patient("/proxy/u/2", 3).await];
    operate("resume", b"").await;
    for client in clients {
        assert_eq!(soon(read_response(client)).await.status, 200);
    }
    assert_eq!(upstream.lines(), ["GET /1", "GET /2", "GET /3"]);
}

#[tokio::test]
async fn case_07_a_client_that_leaves_for_good_costs_nothing() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, limit(1, HOUR)).await;
    node.pause("u", HOUR).await;
    let leaving = node.start_request("GET", "/proxy/u/leaving", &[PATIENT], b"").await;
    node.wait_for_waiters(1).await;
    drop(leaving);
    node.wait_for_waiters(0).await;
    // It would have had the only slot.
    node.resume("u").await;
    assert_eq!(node.get("/proxy/u/last").await.status, 200);
    assert_eq!(upstream.lines(), ["GET /last"]);
}

#[tokio::test]
async fn case_08_a_wait_that_is_known_to_be_too_long_is_refused_at_once() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, limit(1, HOUR)).await;
    assert_eq!(node.get("/proxy/u/a").await.status, 200);
    let headers = ["Turnstile-Max-Wait: 1800"];
    let refused = send_request(node.address, "GET", "/proxy/u/b", &headers, b"").await;

    assert_eq!(refused.problem(), (429, "NOT_NOW".to_owned(), String::new()));
    let retry_after: u64 = refused.header("retry-after").unwrap().parse().unwrap();
    assert!((3_500..=3_605).contains(&retry_after), "{refused:?}");
    assert_eq!(upstream.seen().len(), 1);
}
