//! Tokens are charged for what a call does.

use std::io::Read as _;
use std::sync::Arc;
use std::time::Duration;

use flate2::Compression;
use flate2::read::GzEncoder;
use futures_util::future::join_all;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use turnstile::RateLimit;

use super::node::{Gateway, with};
use super::upstream::{Reply, Upstream};
use crate::support::{HttpResponse, eventually, free_addresses, read_response, soon};

const JSON: &str = "Content-Type: application/json";
const MESSAGES: &str = "/v1/messages";

/// An upstream that allows 30,000 tokens an hour, and whose requests wait for a minute at most.
fn definition(accounting: &str) -> Value {
    let limit = json!({ "requestCount": 30_000, "windowSeconds": 3600, "dimension": "tokens" });
    json!({ "tokens": accounting, "rateLimits": [limit], "maxWaitSeconds": 60 })
}

/// A request with this much input, and 100 tokens of output at most.
fn prompt(tokens: usize) -> Value {
    json!({ "max_tokens": 100, "messages": [{ "content": "abc ".repeat(tokens) }] })
}

/// A request with a marked prefix of 40,000 tokens.
fn cached_prompt(question: &str, lifetime: &str) -> Value {
    let marker = json!({ "type": "ephemeral", "ttl": lifetime });
    let system =
        json!([{ "type": "text", "text": "abc ".repeat(40_000), "cache_control": marker }]);
    json!({ "max_tokens": 100, "system": system, "messages": [{ "content": question }] })
}

fn usage(usage: &Value) -> Reply {
    Reply::refuse("200 OK", &[JSON], &json!({ "usage": usage }).to_string())
}

fn cache_read() -> Reply {
    usage(&json!({ "input_tokens": 20, "cache_read_input_tokens": 40_000, "output_tokens": 5 }))
}

pub(crate) fn gzip(body: &Value) -> Vec<u8> {
    let text = body.to_string();
    let mut zipped = Vec::new();
    GzEncoder::new(text.as_bytes(), Compression::fast()).read_to_end(&mut zipped).unwrap();
    zipped
}

async fn start_post(node: &Gateway, path: &str, body: &Value) -> TcpStream {
    let path = format!("/proxy/u{path}");
    node.start_request("POST", &path, &[JSON], body.to_string().as_bytes()).await
}

async fn post(node: &Gateway, path: &str, body: &Value) -> HttpResponse {
    soon(read_response(start_post(node, path, body).await)).await
}

/// What counts against the first limit of a connection.
async fn used_by(node: &Gateway, connection: &str) -> Option<u64> {
    node.get(&format!("/v1/connections/u/{connection}")).await.json()["limits"][0]["used"].as_u64()
}

async fn expect_used(node: &Gateway, tokens: u64) {
    let what = format!("{tokens} tokens are used");
    eventually(&what, async || used_by(node, "u").await == Some(tokens)).await;
}

#[tokio::test]
async fn a_refused_call_does_not_hold_up_the_next_one() {
    const STATUSES: [&str; 4] = ["400 Bad", "401 Who", "529 Overloaded", "429 Too Many"];
    let upstream = Upstream::start(|_, number| {
        Reply::refuse(STATUSES[number % 4], &[JSON], r#"{"error":{"code":"insufficient_quota"}}"#)
    })
    .await;
    for accounting in ["usage", "openai"] {
        let node = Gateway::start(&upstream, definition(accounting)).await;
        for status in STATUSES {
            let refused = post(&node, MESSAGES, &prompt(40_000)).await;
            assert_eq!(refused.header("turnstile-error"), None, "{status}");
            assert!(status.starts_with(&refused.status.to_string()));
        }
        expect_used(&node, 0).await;
    }
}

#[tokio::test]
async fn a_repeated_call_is_charged_once_and_its_refund_lets_no_call_into_the_pause() {
    let upstream = Upstream::start(|_, number| match number {
        0 => Reply::refuse("429 Too Many Requests", &["Retry-After: 1"], ""),
        _ => usage(&json!({ "input_tokens": 10, "output_tokens": 5 })),
    })
    .await;
    let node = Gateway::start(&upstream, with(definition("usage"), "maxWaitSeconds", 9000)).await;
    let body = prompt(20_000);
    let answers = join_all([(); 2].map(|()| post(&node, MESSAGES, &body))).await;
    assert!(answers.iter().all(|answer| answer.status == 200), "{answers:?}");
    let seen = upstream.seen();
    assert!(seen[1].at - seen[0].at >= Duration::from_secs(1));
    expect_used(&node, 30).await;
}

#[tokio::test]
async fn a_failed_call_keeps_what_it_may_have_used() {
    let upstream = Upstream::start(|_, number| match number {
        0 => Reply::refuse("500 Internal Server Error", &[], ""),
        1 => Reply::refuse("504 Gateway Timeout", &[], ""),
        _ => Reply::BreakOff(""),
    })
    .await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    for (status, used) in [(500, 1000), (504, 2100), (502, 3200)] {
        assert_eq!(post(&node, MESSAGES, &prompt(1000)).await.status, status);
        expect_used(&node, used).await;
    }
}

#[tokio::test]
async fn a_call_that_has_not_reached_the_platform_costs_nothing() {
    let upstream = Upstream::echo().await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    let mut client = TcpStream::connect(node.address).await.unwrap();
    let head = "POST /proxy/u/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99000000\r\n\r\n";
    client.write_all(head.as_bytes()).await.unwrap();
    client.write_all(&vec![b'a'; 3 << 20]).await.unwrap();
    eventually("the call has begun", async || upstream.heads() == 1).await;
    expect_used(&node, 30_000).await;
    drop(client);
    expect_used(&node, 0).await;
    node.register("u", &format!("http://{}", free_addresses(1)[0]), definition("usage")).await;
    assert_eq!(post(&node, MESSAGES, &prompt(20_000)).await.status, 502);
    expect_used(&node, 0).await;
}

#[tokio::test]
async fn a_cached_prompt_is_charged_for_its_new_tokens_and_only_for_its_own_key() {
    let upstream = Upstream::start(|_, _| cache_read()).await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    for number in 0..5 {
        let body = cached_prompt(&format!("question {number}"), "5m");
        assert_eq!(post(&node, MESSAGES, &body).await.status, 200);
    }
    expect_used(&node, 125).await;
    let headers = [JSON, "X-Api-Key: other"];
    let body = cached_prompt("", "5m").to_string();
    let other = node.start_request("POST", "/proxy/u/v1/messages", &headers, body.as_bytes()).await;
    assert_eq!(soon(read_response(other)).await.problem().0, 429);
}

#[tokio::test]
async fn requests_that_wait_behind_the_first_use_of_a_prefix_profit_from_it() {
    const EVENTS: &[&str] = &[
        "data: {\"message\":{\"usage\":{\"input_tokens\":20,\
         \"cache_read_input_tokens\":40000}}}\n\n",
        "data: {\"delta\":{\"stop_reason\":\"end_turn\"},\"usage\":{\"output_tokens\":5}}\n\n",
    ];
    let permits = Arc::new(Semaphore::new(0));
    let first = Reply::Stream(EVENTS, Arc::clone(&permits));
    let upstream =
        Upstream::start(move |_, n| if n == 0 { first.clone() } else { cache_read() }).await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    let mut calls = Vec::new();
    for number in 0..6 {
        calls.push(start_post(&node, MESSAGES, &cached_prompt(&number.to_string(), "5m")).await);
        eventually("the first call has begun", async || upstream.heads() == 1).await;
    }
    node.wait_for_waiters(5).await;
    permits.add_permits(2);
    for call in calls {
        assert_eq!(soon(read_response(call)).await.status, 200);
    }
    expect_used(&node, 150).await;
}

#[tokio::test]
async fn a_burst_whose_prefix_has_expired_in_the_queue_is_charged_in_full() {
    let upstream = Upstream::start(|_, n| if n == 0 { cache_read() } else { Reply::Silence }).await;
    let mut definition = with(definition("usage"), "maxWaitSeconds", 86_400);
    definition["rateLimits"][0]["requestCount"] = json!(100_000);
    let node = Gateway::start(&upstream, definition).await;
    assert_eq!(post(&node, MESSAGES, &cached_prompt("", "2s")).await.status, 200);
    node.pause("u", Duration::from_secs(3)).await;
    let mut calls = Vec::new();
    for number in 0..5 {
        calls.push(start_post(&node, MESSAGES, &cached_prompt(&number.to_string(), "2s")).await);
    }
    eventually("two calls fit", async || upstream.heads() >= 3).await;
    node.wait_for_waiters(3).await;
    assert!(used_by(&node, "u").await > Some(80_000));
    assert_eq!(upstream.heads(), 3);
}

#[tokio::test]
async fn calls_that_generate_nothing_cost_no_tokens_and_need_none() {
    let large = json!({ "input_tokens": 5_000_000, "output_tokens": 400_000 });
    let upstream = Upstream::start(move |_, _| usage(&large)).await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    let free_calls = async || {
        for path in ["/v1/responses/resp_1", "/v1/batches/batch_1"] {
            assert_eq!(node.get(&format!("/proxy/u{path}")).await.status, 200, "{path}");
        }
        for path in ["/v1/messages/count_tokens", "/v1/messages/batches", "/v1/audio/speech"] {
            assert_eq!(post(&node, path, &prompt(40_000)).await.status, 200, "{path}");
        }
    };
    free_calls().await;
    expect_used(&node, 0).await;
    assert_eq!(post(&node, "/unknown", &prompt(1)).await.status, 200);
    eventually("the usage counts", async || used_by(&node, "u").await >= Some(30_000)).await;
    free_calls().await;
}

#[tokio::test]
async fn every_form_of_input_is_charged_before_the_call() {
    let upstream = Upstream::start(|_, _| Reply::Silence).await;
    let node =
        Gateway::start(&upstream, with(definition("openai"), "limitBy", json!(["caller"]))).await;
    let text = "abc ".repeat(9000);
    let plain = |body: Value| (JSON, body.to_string().into_bytes());
    let bodies = [
        plain(json!({ "input": vec![[1234; 9]; 1000] })),
        plain(json!({ "source": { "data": text } })),
        ("Content-Encoding: gzip", gzip(&json!({ "input": text }))),
        ("Content-Encoding: compress", vec![7; 4500]),
        ("Content-Type: text/plain", text.clone().into_bytes()),
        plain(json!({ "data": "A".repeat(17 << 20), "input": "abc ".repeat(8000) })),
    ];
    for (number, (header, body)) in bodies.iter().enumerate() {
        let path = format!("/proxy/u@{number}/v1/embeddings");
        let _call = node.start_request("POST", &path, &[header], body).await;
        eventually("the call has begun", async || upstream.heads() > number).await;
        assert_eq!(used_by(&node, &number.to_string()).await, Some(9000), "body {number}");
    }
}

#[tokio::test]
async fn an_upload_waits_in_the_queue_of_its_model_even_if_the_model_comes_last() {
    let upstream = Upstream::echo().await;
    let limit = json!({ "requestCount": 9, "windowSeconds": 3600 });
    let node =
        Gateway::start(&upstream, json!({ "rateLimits": [limit], "limitBy": ["model"] })).await;
    let file = "A".repeat(17 << 20);
    let field = |name, content| {
        format!("--b\r\nContent-Disposition: form-data; {name}\r\n\r\n{content}\r\n")
    };
    let form =
        field("name=file; filename=a", &*file) + &field("name=model", "whisper") + "--b--\r\n";
    for (model, kind, body) in [
        ("whisper", "Content-Type: multipart/form-data; boundary=b", form),
        ("vision", JSON, format!(r#"{{"file_data":"{file}","model":"vision"}}"#)),
    ] {
        let path = "/proxy/u/v1/audio/transcriptions";
        let call = node.start_request("POST", path, &[kind], body.as_bytes()).await;
        assert_eq!(soon(read_response(call)).await.status, 200);
        assert_eq!(used_by(&node, model).await, Some(1), "{model}");
    }
}

#[tokio::test]
async fn a_stream_without_a_usage_is_charged_for_what_has_passed() {
    let upstream = Upstream::start(|_, number| {
        let event = "data: {\"choices\":[{\"delta\":{\"content\":\"abc \"}}]}\n\n";
        let stream = event.repeat([5, 5000][number]) + "data: [DONE]\n\n";
        Reply::refuse("200 OK", &["Content-Type: text/event-stream"], &stream)
    })
    .await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    let body = json!({ "stream": true, "messages": [{ "content": "abc ".repeat(10) }] });
    for used in [15, 15 + 5010] {
        assert_eq!(post(&node, "/v1/chat/completions", &body).await.status, 200);
        expect_used(&node, used).await;
    }
}

#[tokio::test]
async fn the_usage_of_a_response_that_is_compressed_against_the_request_counts() {
    let usage = gzip(&json!({ "usageMetadata": { "promptTokenCount": 7, "totalTokenCount": 30 } }));
    let length = usage.len();
    let head = format!(
        "HTTP/1.1 200 OK\r\n{JSON}\r\nContent-Encoding: gzip\r\nContent-Length: {length}\r\n\r\n"
    );
    let upstream =
        Upstream::start(move |_, _| Reply::Bytes([head.as_bytes(), &usage].concat())).await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    assert_eq!(post(&node, "/v1beta/models/m:generateContent", &prompt(900)).await.status, 200);
    assert_eq!(upstream.seen()[0].header("accept-encoding"), Some("identity"));
    expect_used(&node, 30).await;
}

#[tokio::test]
async fn a_request_is_not_refused_for_estimates_that_may_be_lowered() {
    const EVENTS: &[&str] = &["data: {\"usage\":{\"prompt_tokens\":9,\"total_tokens\":10}}\n\n"];
    let (upstream, permits) = Upstream::stream(EVENTS).await;
    let node = Gateway::start(&upstream, definition("usage")).await;
    let first = start_post(&node, MESSAGES, &prompt(20_000)).await;
    eventually("the first call has begun", async || upstream.heads() == 1).await;
    let second = start_post(&node, MESSAGES, &prompt(20_000)).await;
    node.wait_for_waiters(1).await;
    permits.add_permits(2);
    for call in [first, second] {
        assert_eq!(soon(read_response(call)).await.status, 200);
    }
    expect_used(&node, 20).await;
}

fn hourly_tokens(count: u32) -> RateLimit {
    format!("{count}/1h:tokens").parse().unwrap()
}

#[tokio::test]
async fn an_estimate_is_cut_only_to_the_limit_in_force_beside_its_reserve() {
    let upstream = Upstream::start(|_, _| Reply::ok("")).await;
    for (of_operator, tokens, charged) in [
        ("240000/1h:tokens", 100_000, Some(100_000)),
        ("240000/1h:tokens", 300_000, Some(240_000)),
        ("240000/1h:tokens:reserve=40000", 300_000, Some(200_000)),
        ("10000/1h:tokens", 20_000, None),
    ] {
        let node = Gateway::start(&upstream, definition("openai")).await;
        node.set_limits(of_operator.parse().unwrap()).await;
        let answer = post(&node, MESSAGES, &prompt(tokens)).await;
        if charged.is_some() {
            assert_eq!((answer.status, used_by(&node, "u").await), (200, charged), "{answer:?}");
        } else {
            assert_eq!(answer.header("turnstile-error"), Some("COST_OVER_LIMIT"), "{answer:?}");
        }
    }
}

#[tokio::test]
async fn requests_that_wait_while_their_limit_is_raised_are_charged_in_full() {
    let upstream = Upstream::start(|_, _| Reply::Silence).await;
    let definition = with(definition("openai"), "maxWaitSeconds", 86_400);
    let node = Gateway::start(&upstream, definition).await;
    node.pause("u", Duration::from_secs(3600)).await;
    let mut calls = Vec::new();
    for _ in 0..6 {
        calls.push(start_post(&node, MESSAGES, &prompt(100_000)).await);
    }
    node.wait_for_waiters(6).await;
    node.set_limits(hourly_tokens(240_000)).await;
    node.resume("u").await;
    eventually("two calls fit", async || upstream.heads() >= 2).await;
    node.wait_for_waiters(4).await;
    expect_used(&node, 200_000).await;
    assert_eq!(upstream.heads(), 2);
}

#[tokio::test]
async fn an_upstream_that_counts_no_tokens_keeps_to_the_limit_of_an_operator() {
    let used = json!({ "input_tokens": 100_000, "output_tokens": 10_000 });
    let upstream = Upstream::start(move |_, _| usage(&used)).await;
    let node = Gateway::start(&upstream, json!({ "maxWaitSeconds": 60 })).await;
    assert_eq!(post(&node, MESSAGES, &prompt(90_000)).await.status, 200);
    assert_eq!(upstream.seen()[0].header("accept-encoding"), None);

    node.set_limits(hourly_tokens(240_000)).await;
    for used in [110_000, 220_000] {
        assert_eq!(post(&node, MESSAGES, &prompt(90_000)).await.status, 200);
        expect_used(&node, used).await;
    }
    let impatient = [JSON, "Turnstile-Max-Wait: 0"];
    let body = prompt(90_000).to_string();
    let third = node.start_request("POST", "/proxy/u/a", &impatient, body.as_bytes()).await;
    assert_eq!(soon(read_response(third)).await.status, 429);
    assert_eq!(node.get("/proxy/u/v1/models").await.status, 200);
    expect_used(&node, 220_000).await;
}
