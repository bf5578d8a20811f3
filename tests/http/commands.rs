//! The commands print with `--json` what the API responds.

use std::net::SocketAddr;

use serde_json::{Value, json};

use crate::support::{
    eventually, get, post, send_request, start_acquire, start_cluster, turnstile, with_fields,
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

/// Fields that only the commands print, because a former release did.
const DEPRECATED: [&str; 8] = [
    "algorithm",
    "applied_index",
    "dimension",
    "is_leader",
    "last_log_index",
    "newest_level",
    "silent_for_seconds",
    "since_quorum_seconds",
];

/// What a command prints about this node.
fn print(address: SocketAddr, command: &[&str]) -> Value {
    let node = address.to_string();
    let output = turnstile(command).args(["--json", "--node", &node]).output().unwrap();
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)))
}

/// Fails at the first field that one of them lacks, or that has another value. Only the types of
/// changing values are compared.
fn assert_same(path: &str, printed: &Value, responded: &Value) {
    match (printed, responded) {
        (Value::Object(one), Value::Object(other)) => {
            let names = |object: &serde_json::Map<String, Value>| {
                object.keys().cloned().collect::<std::collections::BTreeSet<_>>()
            };
            let mut printed = names(one);
            printed.retain(|name| other.contains_key(name) || !DEPRECATED.contains(&name.as_str()));
            assert_eq!(printed, names(other), "{path}");
            for (name, value) in other {
                assert_same(&format!("{path}.{name}"), &one[name], value);
            }
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            for (index, (value, other)) in one.iter().zip(other).enumerate() {
                assert_same(&format!("{path}[{index}]"), value, other);
            }
        }
        (one, other) if CHANGING.iter().any(|name| path.ends_with(&format!(".{name}"))) => {
            assert_eq!((one.is_number(), one.is_string()), (other.is_number(), other.is_string()));
        }
        _ => assert_eq!(printed, responded, "{path}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_print_what_the_api_responds() {
    let home = tempfile::tempdir().unwrap();
    let nodes = start_cluster(home.path(), 3, &[]);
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

    let mut status = print(node, &["status"])["nodes"][0].take();
    for name in ["address", "state"] {
        assert!(status.as_object_mut().unwrap().remove(name).is_some(), "{status}");
    }
    assert_eq!(status["peers"].as_array().map(Vec::len), Some(2));
    assert_same("status", &status, &get(node, "/v1/cluster").await.json());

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
        let printed = print(node, &command.split(' ').collect::<Vec<_>>());
        assert_same(command, &printed, &get(node, path).await.json());
    }

    let take = |connection| {
        let key = ["try", "--platform", "test", "--connection", connection];
        print(node, &[&key[..], &["--limit", "1/1h"]].concat())
    };
    let refused = post(node, "/v1/try", &hourly("busy")).await;
    assert_same("refused", &take("busy"), &refused.json());
    let fields = |grant: &Value| grant.as_object().unwrap().keys().cloned().collect::<Vec<_>>();
    let granted = post(node, "/v1/try", &hourly("one")).await.granted();
    assert_eq!(fields(&take("other")), fields(&granted));
}
