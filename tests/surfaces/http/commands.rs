//! The commands print with `--json` what the API responds.

use std::net::SocketAddr;

use serde_json::{Value, json};

use super::support::{post, start_acquire, with_fields};
use crate::support::{
    Polling, eventually, get, send_request, start_cluster, temporary_directory, turnstile,
};

/// Values that differ between two calls, because time passes and the log grows.
const CHANGING: [&str; 10] = [
    "appliedIndex",
    "detail",
    "estimatedWaitSeconds",
    "lastLogIndex",
    "longestWaitSeconds",
    "retryAfterSeconds",
    "roundTripSeconds",
    "silentForSeconds",
    "sinceQuorumSeconds",
    "waitedSeconds",
];

/// What a command prints about this node.
fn print(address: SocketAddr, command: &[&str]) -> Value {
    let node = address.to_string();
    let output = turnstile(command).args(["--json", "--node", &node]).output().unwrap();
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)))
}

/// The first field that one of them lacks, or that has another value. Only the types of changing
/// values are compared.
fn difference(path: &str, printed: &Value, responded: &Value) -> Option<String> {
    let differ = || Some(format!("{path}: {printed} is printed, and {responded} is responded"));
    match (printed, responded) {
        (Value::Object(one), Value::Object(other)) => {
            let is_extra = |name: &String| !other.contains_key(name);
            if one.keys().any(is_extra) || other.keys().any(|name| !one.contains_key(name)) {
                return differ();
            }
            other
                .iter()
                .find_map(|(name, value)| difference(&format!("{path}.{name}"), &one[name], value))
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            (0..one.len()).find_map(|at| difference(&format!("{path}[{at}]"), &one[at], &other[at]))
        }
        (one, other) if CHANGING.iter().any(|name| path.ends_with(&format!(".{name}"))) => {
            let kind = |value: &Value| (value.is_number(), value.is_string());
            if kind(one) == kind(other) { None } else { differ() }
        }
        _ if printed == responded => None,
        _ => differ(),
    }
}

/// Compares what is `printed` with the response at `path`. It is repeated if they differ, because
/// an election between the two changes what both show.
async fn assert_same(node: SocketAddr, path: &str, printed: impl Fn() -> Value) {
    let polling = Polling::start();
    while let Some(found) = difference(path, &printed(), &get(node, path).await.json()) {
        tokio::time::sleep(polling.next_pause(found)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_print_what_the_api_responds() {
    let home = temporary_directory();
    let nodes = start_cluster(home.path(), 3, &[]).await;
    let node = nodes[0].address();
    let limit = json!({ "rateLimit": { "requestCount": 1, "windowSeconds": 3600 } });
    let hourly = |connection: &str| {
        with_fields(json!({ "platform": "test", "connection": connection }), &limit)
    };
    post(node, "/v1/acquire", &hourly("busy")).await.granted();
    let id = "0123456789abcdef0123456789abcdef";
    let waiting = with_fields(hourly("busy"), &json!({ "requestId": id, "niceness": 5 }));
    let _waits = start_acquire(node, &waiting).await;
    eventually("the request waits", || async {
        get(node, "/v1/connections/test/busy").await.json()["waiters"] == 1
    })
    .await;
    let paused = send_request(node, "POST", "/v1/connections/test/idle/pause", &[], b"").await;
    assert_eq!(paused.status, 204);
    let set =
        ["limits", "set", "--platform", "test", "--connection", "i*", "--limit", "9/1m:tokens"];
    assert_eq!(print(node, &set)["hasReplaced"], false);
    let set = ["upstreams", "set", "openai", "--preset", "openai"];
    assert_eq!(print(node, &set), json!({ "hasReplaced": false }));

    let status = || {
        let mut status = print(node, &["status"])["nodes"][0].take();
        for name in ["address", "state"] {
            assert!(status.as_object_mut().unwrap().remove(name).is_some(), "{status}");
        }
        status
    };
    assert_same(node, "/v1/cluster", status).await;
    assert_eq!(get(node, "/v1/cluster").await.json()["peers"].as_array().map(Vec::len), Some(2));

    let explain = format!("/v1/explain?platform=test&connection=busy&requestId={id}");
    for (command, path) in [
        ("connections", "/v1/connections"),
        ("connections show --platform test --connection busy", "/v1/connections/test/busy"),
        ("connections show --platform test --connection idle", "/v1/connections/test/idle"),
        ("limits get --platform test --connection idle", "/v1/limits/test/idle"),
        ("limits list", "/v1/limits"),
        ("upstreams get openai", "/v1/upstreams/openai"),
        ("upstreams list", "/v1/upstreams"),
        (&format!("explain --platform test --connection busy --request-id {id}"), &explain),
    ] {
        assert_same(node, path, || print(node, &command.split(' ').collect::<Vec<_>>())).await;
    }

    let take = |connection| {
        let key = ["try", "--platform", "test", "--connection", connection];
        print(node, &[&key[..], &["--limit", "1/1h"]].concat())
    };
    let refused = post(node, "/v1/try", &hourly("busy")).await;
    assert_eq!(difference("refused", &take("busy"), &refused.json()), None);
    let fields = |grant: &Value| grant.as_object().unwrap().keys().cloned().collect::<Vec<_>>();
    let granted = post(node, "/v1/try", &hourly("one")).await.granted();
    assert_eq!(fields(&take("other")), fields(&granted));
}
