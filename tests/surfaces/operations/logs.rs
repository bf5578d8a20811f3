//! The log as JSON: each line is an object. Cluster events are logged once, and calls are not
//! logged.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;

use serde::de::{Deserialize, Deserializer, Error as _, MapAccess, Visitor};
use serde_json::Value;

use super::cluster::Cluster;
use super::support::{HOUR, client};
use crate::support::{acquire, eventually, get, try_over_grpc};

/// A JSON object without duplicate names.
struct LogLine(BTreeMap<String, Value>);

impl<'de> Deserialize<'de> for LogLine {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Fields;
        impl<'de> Visitor<'de> for Fields {
            type Value = LogLine;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<LogLine, A::Error> {
                let mut fields = BTreeMap::new();
                while let Some((name, value)) = map.next_entry::<String, Value>()? {
                    if fields.insert(name.clone(), value).is_some() {
                        return Err(A::Error::custom(format!("{name} is there twice")));
                    }
                }
                Ok(LogLine(fields))
            }
        }
        deserializer.deserialize_map(Fields)
    }
}

impl LogLine {
    fn text(&self, name: &str) -> &str {
        self.0.get(name).and_then(Value::as_str).unwrap_or_default()
    }

    fn has(&self, names: &[&str]) -> bool {
        names.iter().all(|name| self.0.contains_key(*name))
    }
}

/// Parses the log of a node, and checks that each line has the standard fields.
fn log_lines(cluster: &Cluster, index: usize) -> Vec<LogLine> {
    let logged = cluster.read_log(index);
    let parse = |line: &str| {
        let line: LogLine =
            serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
        for name in ["timestamp", "level", "target", "message"] {
            assert!(!line.text(name).is_empty(), "{name}: {:?}", line.0);
        }
        line
    };
    logged.lines().map(parse).collect()
}

/// Returns the lines with a message that starts with `message`.
fn with_message<'a>(lines: &'a [LogLine], message: &str) -> Vec<&'a LogLine> {
    lines.iter().filter(|line| line.text("message").starts_with(message)).collect()
}

/// Tries each of 30 connections with a limit of `count` an hour.
async fn try_all(address: SocketAddr, count: u32) {
    let caller = client(address).await;
    for name in 0..30 {
        try_over_grpc(&caller, acquire(&format!("connection {name}"), count, HOUR)).await;
    }
}

/// With one node, because a busy machine causes events in a larger cluster.
#[tokio::test]
async fn differing_limits_are_logged_once_and_calls_are_not() {
    let cluster = Cluster::started(1).await;
    for count in [2, 3] {
        try_all(cluster.addresses[0], count).await;
    }
    let before = log_lines(&cluster, 0).len();
    for count in [2, 3] {
        try_all(cluster.addresses[0], count).await;
    }
    let after = log_lines(&cluster, 0);
    assert_eq!(after.len(), before, "60 calls are not logged: {}", cluster.read_log(0));
    let differing = with_message(&after, "callers state different limits");
    assert_eq!(differing.len(), 30, "once for each connection");
    assert!(
        differing.iter().all(|line| line.has(&["key", "limits"]) && line.text("level") == "WARN")
    );
}

#[tokio::test]
async fn cluster_events_are_logged() {
    let mut cluster = Cluster::started(3).await;
    let first = cluster.addresses[0];
    try_all(first, 2).await;
    for lines in &[0, 1, 2].map(|index| log_lines(&cluster, index)) {
        assert_eq!(
            with_message(lines, "serving")
                .iter()
                .filter(|line| line.has(&["node", "epoch"]))
                .count(),
            1
        );
        assert!(
            with_message(lines, "a leader was elected")
                .iter()
                .any(|line| line.has(&["term", "leader"]))
        );
        assert!(
            with_message(lines, "the replicas of the log have changed")
                .iter()
                .any(|line| line.has(&["voters", "learners"]))
        );
    }

    cluster.kill(2);
    wait_until_left(&cluster, 2).await;
    // The new owners load the connections of the third node, and return them when it is back.
    try_all(first, 2).await;
    cluster.start(2);
    cluster.wait_until_connected().await;
    let moved = |index: usize| {
        with_message(&log_lines(&cluster, index), "the ring has changed")
            .iter()
            .filter(|line| line.has(&["shard", "epoch", "connections"]))
            .count()
    };
    eventually("the hand-over to the third node is logged", || async { moved(0) + moved(1) > 0 })
        .await;

    cluster.stop(1).await;
    let ended = log_lines(&cluster, 1);
    for message in ["draining", "drained"] {
        assert_eq!(
            with_message(&ended, message).iter().filter(|line| line.has(&["node"])).count(),
            1,
            "{message}"
        );
    }
    wait_until_left(&cluster, 1).await;
    assert_eq!(get(first, "/livez").await.status, 200);
}

#[tokio::test]
async fn the_log_has_the_names_of_the_node_and_its_peers() {
    let mut cluster = Cluster::started(3).await;
    let is_logged = |cluster: &Cluster, message: &str, field: &str, name: &str| {
        let lines = log_lines(cluster, 0);
        with_message(&lines, message).iter().any(|line| line.text(field).contains(name))
    };
    assert!(is_logged(&cluster, "serving", "name", "node-0"));
    for name in ["node-1", "node-2"] {
        assert!(is_logged(&cluster, "a peer is reachable", "name", name));
    }
    // Only the leader is sure to know its name at that moment.
    let names_the_leader = |index: usize| {
        let lines = log_lines(&cluster, index);
        with_message(&lines, "a leader was").iter().any(|line| line.has(&["name"]))
    };
    assert!((0..3).any(names_the_leader));
    assert!(is_logged(&cluster, "the replicas of the log", "voter_names", "node-0"));

    cluster.kill(2);
    wait_until_left(&cluster, 2).await;
    assert!(is_logged(&cluster, "the owners of connections", "left_names", "node-2"));
    let has_marked_it_down = |index: usize| {
        let lines = log_lines(&cluster, index);
        with_message(&lines, "marking a silent").iter().any(|line| line.text("name") == "node-2")
    };
    assert!(has_marked_it_down(0) || has_marked_it_down(1));

    cluster.kill(1);
    eventually("the outage names both voters", async || {
        let problem = get(cluster.addresses[0], "/readyz").await.body;
        problem.contains("(node-1)") && problem.contains("(node-2)")
    })
    .await;
}

/// Waits until node 0 has logged a ring without the node at `index`.
async fn wait_until_left(cluster: &Cluster, index: usize) {
    let id = with_message(&log_lines(cluster, index), "serving")[0].text("node").to_owned();
    eventually("the change of owners is logged", async || {
        let lines = log_lines(cluster, 0);
        let changes = with_message(&lines, "the owners of connections have changed");
        changes.iter().any(|line| line.text("left").contains(&id))
    })
    .await;
}
