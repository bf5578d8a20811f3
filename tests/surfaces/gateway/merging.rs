//! A merged request gets what it would get alone, from platforms with awkward habits.

use serde_json::{Value, json};

use super::batching::{DELAY, JSON, TREATS, ask, calls, register, start};
use super::node::{Gateway, register as register_upstream};
use super::upstream::{Reply, Seen, Upstream};
use crate::support::{
    HttpResponse, ServerProcess, answer, memory_node, query, read_response, skip, soon,
    start_request,
};

fn ids_of(seen: &Seen) -> Vec<Value> {
    let request: Value = serde_json::from_slice(&seen.body).unwrap();
    request["ids"].as_array().unwrap().clone()
}

fn ok(body: &Value) -> Reply {
    Reply::Respond("200 OK", vec![JSON.to_owned()], body.to_string())
}

/// A node that merges the requests for `/items`. `more` has other fields of `batching`.
async fn merging(upstream: &Upstream, more: Value) -> Gateway {
    let mut batching = json!({ "format": "json-array", "path": "/items", "delaySeconds": DELAY });
    batching.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    Gateway::start(upstream, json!({ "batching": batching })).await
}

/// Sends all requests together, each with one more header, and returns the answers.
async fn look_up(
    node: std::net::SocketAddr,
    requests: impl IntoIterator<Item = (&str, String)>,
) -> Vec<HttpResponse> {
    let mut open = Vec::new();
    for (header, ids) in requests {
        let body = format!(r#"{{"ids":{ids}}}"#);
        let path = "/proxy/u/items";
        open.push(start_request(node, "POST", path, &[JSON, header], body.as_bytes()).await);
    }
    soon(futures_util::future::join_all(open.into_iter().map(read_response))).await
}

const ANYONE: &str = "Accept: */*";

#[tokio::test]
async fn no_caller_gets_what_was_read_with_the_key_of_another() {
    let upstream = Upstream::start(|seen, _| {
        let key = seen.header("x-shop-secret").or(seen.header("private-token"));
        ok(&ids_of(seen).iter().map(|id| json!({ "id": id, "read with": key })).collect())
    })
    .await;
    let node = merging(&upstream, json!({})).await;
    let callers = [
        ("PRIVATE-TOKEN: alice", Some("alice")),
        ("PRIVATE-TOKEN: bob", Some("bob")),
        ("X-Shop-Secret: carol", Some("carol")),
        ("User-Agent: first", None),
        ("traceparent: second", None),
    ];
    let requests = (0..).zip(callers).map(|(id, (header, _))| (header, format!("[{id}]")));
    for ((id, (_, key)), given) in (0..).zip(callers).zip(look_up(node.address, requests).await) {
        assert_eq!(given.json(), json!([{ "id": id, "read with": key }]));
    }
    assert_eq!(upstream.seen().len(), 4, "only the harmless headers may differ");
}

#[tokio::test]
async fn a_platform_that_cuts_its_answers_off_and_has_text_ids_answers_every_caller_in_full() {
    let upstream = Upstream::start(|seen, _| {
        ok(&ids_of(seen).iter().take(25).map(|id| json!({ "id": id.to_string() })).collect())
    })
    .await;
    let own = |caller: u32| (caller * 10..caller * 10 + 10).collect::<Vec<_>>();
    for (more, most_ids) in [(json!({}), 80), (json!({ "maxIds": 25 }), 25)] {
        let node = merging(&upstream, more).await;
        let before = upstream.seen().len();
        let requests = (0..8).map(|caller| (ANYONE, json!(own(caller)).to_string()));
        for (caller, given) in (0..).zip(look_up(node.address, requests).await) {
            let items = own(caller).into_iter().map(|id| json!({ "id": id.to_string() }));
            assert_eq!(given.json(), items.collect::<Value>());
        }
        let calls = upstream.seen().split_off(before);
        assert!(calls.len() < 8 && calls.iter().all(|seen| ids_of(seen).len() <= most_ids));
    }
}

#[tokio::test]
async fn an_id_that_is_invalid_or_unknown_fails_only_its_caller() {
    let upstream = Upstream::start(|seen, _| {
        if ids_of(seen).contains(&json!("13")) {
            return Reply::refuse("404 Not Found", &["X-Reason: gone"], "no 13");
        }
        ok(&ids_of(seen).iter().map(|id| json!({ "id": id })).collect())
    })
    .await;
    let node = merging(&upstream, json!({})).await;
    let ids = (0..32).map(|id| format!(r#"["{id}"]"#)).chain([r#"["\ud800"]"#.to_owned()]);
    let answers = look_up(node.address, ids.map(|ids| (ANYONE, ids))).await;
    for (id, given) in answers.iter().enumerate() {
        match id {
            13 => assert_eq!((given.status, given.header("x-reason")), (404, Some("gone"))),
            32 => assert_eq!(given.problem(), (400, "BAD_INPUT".into(), "body".into())),
            _ => assert_eq!(given.json(), json!([{ "id": id.to_string() }])),
        }
    }
    // By halves it takes 11 calls if all requests have arrived within the delay.
    assert!(upstream.seen().len() < 20, "{} calls", upstream.seen().len());
}

#[tokio::test]
async fn callers_get_the_error_of_the_provider_before_their_time_is_over() {
    let upstream = Upstream::start(|_, _| Reply::refuse("404 Not Found", &[], "")).await;
    let node = start(&upstream, 1, 3_600.0, json!({})).await;
    let mut open = Vec::new();
    for id in ["a", "b", "c"] {
        let headers = [JSON, "Request-Timeout: 7"];
        let body = query(&[id], TREATS, &[]).to_string();
        open.push(node.start_request("POST", "/kp/query", &headers, body.as_bytes()).await);
    }
    for stream in open {
        let given = soon(read_response(stream)).await;
        assert_eq!(given.status, 502, "{given:?}");
        assert_eq!(given.header("turnstile-error"), Some("UPSTREAM_STATUS"));
    }
}

#[tokio::test]
async fn a_provider_that_expands_ids_gets_only_equal_queries_together() {
    let upstream =
        Upstream::start(|seen, _| ok(&answer(&serde_json::from_slice(&seen.body).unwrap()))).await;
    let node = start(&upstream, 0, 1.0, json!({ "expands_ids": true })).await;
    let queries = ["CHEBI:6801", "CHEBI:6802", "CHEBI:6801"].map(|id| query(&[id], TREATS, &[]));
    assert_eq!(ask(&node, &queries).await, queries.each_ref().map(answer));
    let mut calls = calls(&upstream);
    calls.sort();
    assert_eq!(calls, [["CHEBI:6801"], ["CHEBI:6802"]]);

    let incomplete = json!({ "url": format!("http://{}/q", upstream.address), "request_qty": 1 });
    assert_eq!(register(&node, &incomplete).await.json()["field"], "request_duration");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_parts_of_a_large_answer_share_its_memory() {
    const LARGE: usize = 4 << 20;
    let upstream = Upstream::start(|seen, _| {
        let text = |id: &Value| "x".repeat(if id == 0 { LARGE } else { 1 });
        ok(&ids_of(seen).iter().map(|id| json!({ "id": id, "text": text(id) })).collect())
    })
    .await;
    let mut command = memory_node();
    command.args(["--gateway-allow-hosts=127.0.0.1", "--gateway-buffer-bytes=32MiB"]);
    let node = ServerProcess::start(&mut command);
    let batching = json!({ "format": "json-array", "path": "/items", "delaySeconds": DELAY });
    let url = format!("http://{}", upstream.address);
    register_upstream(node.address(), "u", &url, json!({ "batching": batching })).await;
    let peak = || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", node.ready["pid"])).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
        line.trim_end_matches("kB").trim().parse::<usize>().ok()
    };
    let Some(before) = peak() else { return skip("this system has no /proc") };
    let answers = look_up(node.address(), (1..=60).map(|id| (ANYONE, format!("[0,{id}]")))).await;
    assert!(answers.iter().all(|given| given.status == 200 && given.body.len() > LARGE));
    let grown = peak().unwrap() - before;
    assert!(grown < 64 << 10, "{grown} KiB for parts of 240 MiB together");
}
