//! Three nodes: each serves all connections, also after another was killed.

use std::net::SocketAddr;
use std::process::Command;

use serde_json::{Value, json};

use super::support::{JSON, hourly, post, start_acquire, with_fields};
use crate::support::{
    ServerProcess, eventually, memory_node, read_response, send_request, skip, start_cluster,
    temporary_directory,
};

async fn get(address: SocketAddr, path: &str) -> Value {
    crate::support::get(address, path).await.json()
}

/// Returns the id of the node that owns a connection.
async fn owner(at: &ServerProcess, connection: &str) -> String {
    get(at.address(), &format!("/v1/connections/test/{connection}")).await["owner"]
        .as_str()
        .unwrap_or_default()
        .to_owned()
}

/// Returns the name of a connection that `by` owns, and of one that it does not own.
async fn owned_and_not(nodes: &[ServerProcess], by: &ServerProcess) -> [String; 2] {
    let mut names = [None, None];
    for number in 0..1000 {
        let name = format!("connection{number}");
        let index = usize::from(owner(&nodes[0], &name).await != by.ready["node"]);
        names[index].get_or_insert(name);
        if let [Some(owned), Some(other)] = &names {
            return [owned.clone(), other.clone()];
        }
    }
    panic!("one node owns all or nothing")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_retried_at_another_node_after_a_kill_is_charged_once() {
    let home = temporary_directory();
    let mut nodes = start_cluster(home.path(), 3, &[]).await;
    let victim = nodes.pop().unwrap();
    let connections = owned_and_not(&nodes, &victim).await;
    let mut permits = Vec::new();
    let mut lost = Vec::new();
    let mut bodies = Vec::new();
    for (number, connection) in connections.iter().enumerate() {
        let acquired = post(nodes[0].address(), "/v1/acquire", &hourly(connection, 1)).await;
        permits.push(acquired.granted()["permit"].clone());
        let body =
            with_fields(hourly(connection, 1), &json!({ "requestId": format!("{number:032x}") }));
        lost.push(start_acquire(victim.address(), &body).await);
        bodies.push(body);
    }
    let waiting = async |count: usize| {
        let mut waiting = 0;
        for connection in &connections {
            let status =
                get(nodes[0].address(), &format!("/v1/connections/test/{connection}")).await;
            waiting += status["waiting"].as_array().map_or(0, Vec::len);
        }
        waiting == count
    };
    eventually("both requests wait", || waiting(2)).await;
    drop(victim);
    let mut again = Vec::new();
    for body in &bodies {
        again.push(start_acquire(nodes[1].address(), body).await);
    }
    eventually("both requests wait again, once each", || waiting(2)).await;
    for permit in permits {
        // This node has granted neither, and the owner of one of them is gone.
        assert_eq!(
            post(nodes[1].address(), "/v1/give-back", &json!({ "permit": permit })).await.status,
            204
        );
    }
    for (stream, body) in again.into_iter().zip(&bodies) {
        assert_eq!(read_response(stream).await.granted()["requestId"], body["requestId"]);
        let connection = body["connection"].as_str().unwrap();
        let status = get(nodes[0].address(), &format!("/v1/connections/test/{connection}")).await;
        assert_eq!(
            (&status["limits"][0]["used"], &status["waiting"]),
            (&json!(1), &json!([])),
            "charged once: {status}"
        );
        // Another retry learns that its slot was already granted.
        assert_eq!(
            post(nodes[0].address(), "/v1/acquire", body).await.problem().1,
            "ALREADY_GRANTED"
        );
    }
    drop(lost);
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_quorum_changes_fail_but_the_status_is_served() {
    let home = temporary_directory();
    let mut nodes = start_cluster(home.path(), 3, &[]).await;
    nodes.truncate(1);
    let limit = json!({ "rateLimit": { "requestCount": 2, "windowSeconds": 3600 } }).to_string();
    let refused =
        send_request(nodes[0].address(), "PUT", "/v1/limits/test/*", &[JSON], limit.as_bytes())
            .await;
    assert_eq!(refused.problem().1, "NO_QUORUM");
    assert_eq!((refused.status, refused.header("retry-after")), (503, Some("1")));
    let cluster = get(nodes[0].address(), "/v1/cluster").await;
    assert_eq!(cluster["peers"].as_array().map(Vec::len), Some(2));
    let body = hourly("any", 9).to_string();
    let tried = send_request(nodes[0].address(), "POST", "/v1/try", &[JSON], body.as_bytes()).await;
    assert_eq!(tried.status, 503);
}

#[tokio::test(flavor = "multi_thread")]
async fn curl_can_take_a_slot() {
    if Command::new("curl").arg("--version").output().is_err() {
        return skip("curl is not installed");
    }
    let node = ServerProcess::start(&mut memory_node());
    let body = hourly("curled", 1).to_string();
    let url = format!("http://{}/v1/try", node.address());
    let curl = |more: &[&str]| {
        let output = Command::new("curl")
            .args(["-s", "-m", "60", "--json", &body])
            .args(more)
            .arg(&url)
            .output()
            .unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    let (code, granted) = curl(&["--fail-with-body"]);
    assert_eq!(
        (code, serde_json::from_str::<Value>(&granted).unwrap()["granted"].clone()),
        (0, json!(true))
    );
    let (code, refused) = curl(&["--fail-with-body"]);
    assert_eq!(
        (code, serde_json::from_str::<Value>(&refused).unwrap()["reason"].clone()),
        (22, json!("NOT_NOW"))
    );
    let (_, by_http2) =
        curl(&["--http2-prior-knowledge", "-o", "/dev/null", "-w", "%{http_version} %{http_code}"]);
    assert_eq!(by_http2, "2 429");
}
