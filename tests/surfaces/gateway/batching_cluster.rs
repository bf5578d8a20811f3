//! Merged queries on nodes that are processes.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::batching::{calls, provider};
use super::node::with;
use super::upstream::Upstream;
use crate::support::{
    ServerProcess, answer, eventually, get, query, read_response, send_request, short_or_long,
    soon, start_cluster, start_request, temporary_directory, turnstile,
};

const JSON: &str = "Content-Type: application/json";
const ALLOWED: [&str; 2] = ["--gateway-allow-hosts", "127.0.0.1"];

async fn post(address: SocketAddr, path: &str, body: &Value) {
    let posted = send_request(address, "POST", path, &[JSON], body.to_string().as_bytes()).await;
    assert!(matches!(posted.status, 200 | 204), "{posted:?}");
}

async fn register(address: SocketAddr, upstream: &Upstream, seconds: f64) {
    let url = format!("http://{}/query", upstream.address);
    let registration = json!({
        "url": url, "request_qty": 1, "request_duration": seconds, "batch_delay": 0.01,
    });
    post(address, "/register/kp", &registration).await;
}

/// A query that cannot be merged with those of other numbers.
fn numbered(number: usize) -> Value {
    with(query(&["CHEBI:6801"], &["biolink:treats"], &[]), "number", number)
}

/// Pauses the upstream, so that the next requests are merged however late they arrive.
async fn pause(address: SocketAddr) {
    post(address, "/v1/connections/proxy/kp/penalize", &json!({ "seconds": 55 })).await;
}

async fn resume(address: SocketAddr) {
    post(address, "/v1/connections/proxy/kp/resume", &json!({})).await;
}

#[tokio::test]
async fn cases_21_and_22_nodes_share_a_limit_and_survive_its_owner() {
    let home = temporary_directory();
    let distance = Duration::from_millis(250);
    let upstream = provider().await;
    let mut nodes = start_cluster(home.path(), 3, &ALLOWED).await;
    register(nodes[0].address(), &upstream, distance.as_secs_f64()).await;
    let path = "/v1/connections/proxy/kp";
    for node in &nodes {
        let known = async || get(node.address(), "/v1/upstreams/kp").await.status == 200;
        eventually("the node knows the upstream", known).await;
    }
    // The owner merges the queries of all nodes.
    pause(nodes[0].address()).await;
    let mut open = Vec::new();
    for (node, chemical) in nodes.iter().zip(["CHEBI:6801", "CHEBI:6802", "CHEBI:6803"]) {
        let query = query(&[chemical], &["biolink:treats"], &[]);
        let address = node.address();
        let body = query.to_string();
        let stream = start_request(address, "POST", "/kp/query", &[JSON], body.as_bytes());
        open.push((query, stream.await));
    }
    let all_wait = async || join_all(nodes.iter().map(waiting)).await.contains(&3);
    eventually("all three wait at the owner", all_wait).await;
    resume(nodes[0].address()).await;
    for (query, stream) in open {
        assert_eq!(soon(read_response(stream)).await.json(), answer(&query));
    }
    assert_eq!(calls(&upstream).len(), 1);
    let owner = get(nodes[1].address(), path).await.json()["owner"].clone();
    let index = nodes.iter().position(|node| node.ready["node"] == owner).unwrap();
    let victim = nodes.remove(index);
    let began = Instant::now();
    let mut open = Vec::new();
    for number in 0..16 {
        let address = nodes[number % 2].address();
        let body = numbered(number).to_string();
        let headers = [JSON];
        open.push(start_request(address, "POST", "/kp/query", &headers, body.as_bytes()).await);
    }
    eventually("the first are answered", async || upstream.seen().len() >= 5).await;
    drop(victim);
    for (number, stream) in open.into_iter().enumerate() {
        let given = soon(read_response(stream)).await;
        assert_eq!(given.json(), answer(&numbered(number)));
    }
    assert!(upstream.seen().len() >= 17);
    upstream.check_pace(began, 1, distance);
}

/// How many requests wait at a node.
async fn waiting(node: &ServerProcess) -> usize {
    let metrics = get(node.address(), "/metrics").await.body;
    let line = metrics.lines().find_map(|line| line.strip_prefix("turnstile_gateway_waiting "));
    line.map_or(0, |number| number.parse().unwrap())
}

#[tokio::test]
async fn many_callers_share_few_calls() {
    const CALLERS: usize = 200;
    const GROUPS: usize = 10;
    let upstream = provider().await;
    let node = ServerProcess::start(
        turnstile(&["proxy", "--memory", "--listen=127.0.0.1:0", "--log=error"]).args(ALLOWED),
    );
    let address = node.address();
    register(address, &upstream, 0.1).await;
    let chemicals = ["CHEBI:6801", "CHEBI:6802", "CHEBI:6803", "CHEBI:6804", "CHEBI:6805"];
    for round in 1..=short_or_long(2, 10) {
        pause(address).await;
        let mut open = Vec::new();
        for caller in 0..CALLERS {
            let chemical = chemicals[(caller / GROUPS) % chemicals.len()];
            let query = query(&[chemical], &["biolink:treats"], &[]);
            let query = with(query, "submitter", format!("team {}", caller % GROUPS));
            let body = query.to_string();
            let stream = start_request(address, "POST", "/kp/query", &[JSON], body.as_bytes());
            open.push((query, stream.await));
        }
        eventually("all of them wait", async || waiting(&node).await == CALLERS).await;
        // A quarter of the callers leaves.
        open.truncate(CALLERS * 3 / 4);
        eventually("the others wait", async || waiting(&node).await == open.len()).await;
        resume(address).await;
        for (query, stream) in open {
            assert_eq!(soon(read_response(stream)).await.json(), answer(&query));
        }
        assert_eq!(calls(&upstream).len(), round * GROUPS);
    }
}
