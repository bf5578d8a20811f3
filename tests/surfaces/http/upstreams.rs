//! `/v1/upstreams`: the platforms to which the gateway forwards requests.

use std::net::SocketAddr;

use serde_json::{Value, json};

use super::support::{JSON, with_fields};
use crate::support::{
    HttpResponse, Server, ServerProcess, eventually, get, send_request, start_cluster,
    temporary_directory,
};

async fn put(address: SocketAddr, name: &str, body: &Value) -> HttpResponse {
    let path = format!("/v1/upstreams/{name}");
    send_request(address, "PUT", &path, &[JSON], body.to_string().as_bytes()).await
}

async fn delete(address: SocketAddr, name: &str) -> HttpResponse {
    send_request(address, "DELETE", &format!("/v1/upstreams/{name}"), &[], b"").await
}

fn openai() -> Value {
    json!({
        "url": "https://api.openai.com",
        "tokens": "openai",
        "rateLimits": [{ "requestCount": 500, "windowSeconds": 60.0 }],
    })
}

/// All fields, none of them with its default.
fn full() -> Value {
    json!({
        "url": "https://example.com:8443/api",
        "rateLimits": [
            { "requestCount": 5, "windowSeconds": 1.5, "algorithm": "token_bucket" },
            { "requestCount": 9, "windowSeconds": 60.0, "dimension": "tokens" },
        ],
        "platform": "shared",
        "limitBy": ["credential", "model", "header:x-team"],
        "modelGroups": ["gpt-4o-mini", "gpt-4o"],
        "tokens": "usage",
        "outputEstimate": 50,
        "niceness": 7,
        "minNiceness": 1,
        "maxWaitSeconds": 0.5,
        "firstByteSeconds": 30.0,
        "idleSeconds": 1.0,
        "maxBodyBytes": 10_000_000_000_u64,
        "earlyEvents": true,
    })
}

#[tokio::test]
async fn upstreams_can_be_registered_listed_and_deleted() {
    let server = Server::start().await;
    let node = server.address;
    assert_eq!(get(node, "/v1/upstreams").await.json(), json!({ "upstreams": [] }));
    for (name, body) in [("openai", openai()), ("a.b_c-1", full())] {
        for has_replaced in [false, true] {
            let set = put(node, name, &body).await;
            assert_eq!(set.json(), json!({ "hasReplaced": has_replaced }));
        }
        let named = with_fields(json!({ "name": name }), &body);
        assert_eq!(get(node, &format!("/v1/upstreams/{name}")).await.json(), named);
    }
    let listed = get(node, "/v1/upstreams").await.json();
    let names = listed["upstreams"].as_array().unwrap().iter().map(|one| &one["name"]);
    assert_eq!(names.collect::<Vec<_>>(), ["a.b_c-1", "openai"]);

    assert_eq!(delete(node, "openai").await.status, 204);
    let unknown = (404, "UNKNOWN_UPSTREAM".to_owned(), String::new());
    assert_eq!(delete(node, "openai").await.problem(), unknown);
    assert_eq!(get(node, "/v1/upstreams/openai").await.problem(), unknown);
    server.stop().await;
}

#[tokio::test]
async fn an_invalid_field_of_an_upstream_is_named() {
    let server = Server::start().await;
    let tokens = json!([{ "requestCount": 9, "windowSeconds": 1, "dimension": "tokens" }]);
    for (changed, field) in [
        (json!({ "url": "ftp://x" }), "url"),
        (json!({ "url": "https://10.0.0.1" }), "url"),
        (json!({ "url": "https://h?q" }), "url"),
        (json!({ "url": "http://127.0.0.1:1" }), "url"),
        (json!({ "tokens": 7 }), "tokens"),
        (json!({ "tokens": "all" }), "tokens"),
        (
            json!({ "rateLimits": [{ "requestCount": 1, "windowSeconds": 0 }] }),
            "rateLimits[0].windowSeconds",
        ),
        (json!({ "limitBy": ["model", "user"] }), "limitBy[1]"),
        (json!({ "outputEstimate": 1_000_001 }), "outputEstimate"),
        (json!({ "minNiceness": -1 }), "minNiceness"),
        (json!({ "maxWaitSeconds": 86_401 }), "maxWaitSeconds"),
        (json!({ "firstByteSeconds": 0 }), "firstByteSeconds"),
        (json!({ "idleSeconds": 0.5 }), "idleSeconds"),
        (json!({ "maxBodyBytes": 0 }), "maxBodyBytes"),
        (json!({ "max_wait": 1 }), "max_wait"),
    ] {
        let refused = put(server.address, "u", &with_fields(openai(), &changed)).await;
        assert_eq!(refused.problem(), (400, "BAD_INPUT".to_owned(), field.to_owned()));
    }
    let unaccounted = json!({ "url": "https://example.com", "rateLimits": tokens });
    let refused = put(server.address, "u", &unaccounted).await;
    assert_eq!(refused.problem(), (400, "BAD_INPUT".to_owned(), "tokens".to_owned()));
    let refused = put(server.address, "Upper", &openai()).await;
    assert_eq!(refused.problem(), (400, "BAD_INPUT".to_owned(), "name".to_owned()));
    assert_eq!(get(server.address, "/v1/upstreams").await.json(), json!({ "upstreams": [] }));
    server.stop().await;
}

/// The role of a node, such as `observer`.
async fn role(node: &ServerProcess) -> Value {
    get(node.address(), "/v1/cluster").await.json()["role"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_knows_every_change_of_the_upstreams() {
    let home = temporary_directory();
    // Three voters, two learners and an observer, which has no log.
    let nodes = start_cluster(home.path(), 6, &[]).await;
    eventually("one node is an observer", async || {
        let mut observers = 0;
        for node in &nodes {
            observers += usize::from(role(node).await == "observer");
        }
        observers == 1
    })
    .await;
    let path = "/v1/upstreams/openai";
    for (index, writer) in nodes.iter().enumerate() {
        let limit = json!([{ "requestCount": index + 1, "windowSeconds": 60.0 }]);
        let body = with_fields(openai(), &json!({ "rateLimits": limit }));
        let set = put(writer.address(), "openai", &body).await;
        assert_eq!(set.json(), json!({ "hasReplaced": index > 0 }));
        let expected = with_fields(json!({ "name": "openai" }), &body);
        assert_eq!(
            get(writer.address(), path).await.json(),
            expected,
            "the writer knows it at once"
        );
        for reader in &nodes {
            eventually("the node knows the change", async || {
                get(reader.address(), path).await.json() == expected
            })
            .await;
        }
    }
    assert_eq!(delete(nodes[0].address(), "openai").await.status, 204);
    for reader in &nodes {
        eventually("the node knows the deletion", async || {
            get(reader.address(), path).await.status == 404
        })
        .await;
    }
}
