//! `turnstile limits`, `connections`, `pause` and `resume`, and `top` without a terminal, against a
//! real node.

use serde_json::{Value, json};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::admin_service_client::AdminServiceClient;

use super::support::{RunningNode, run, unused_address};
use crate::support::{connect, memory_node, turnstile};

/// The arguments of `command` for a connection of the platform `test`.
fn for_connection<'a>(command: &[&'a str], connection: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    [command, &["--platform", "test", "--connection", connection], more].concat()
}

#[test]
fn limits_apply_until_they_are_deleted() {
    let node = RunningNode::in_memory();
    assert_eq!(
        node.run(&["limits", "list"]).stdout,
        "no limits are set: the callers' own limits apply\n"
    );
    let set = for_connection(
        &["limits", "set"],
        "a*",
        &["--limit", "2/1h", "--limit", "90/1m:tokens:token_bucket", "--json"],
    );
    assert_eq!(node.json(&set)["hasReplaced"], false);
    let output = node.run(&for_connection(
        &["limits", "set"],
        "a*",
        &["--limit", "2/1h", "--limit", "90/1m:tokens:token_bucket"],
    ));
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""));
    assert!(
        output.stdout.starts_with("test/a* may take ")
            && output.stdout.contains(", replacing the previous limits\n"),
        "{}",
        output.stdout
    );
    assert_eq!(
        node.run(&for_connection(&["limits", "set"], "b", &["--limit", "7/1s"])).stdout,
        "test/b may take 7 per 1s\nit matches no known connection\n"
    );

    let policy = node.json(&for_connection(&["limits", "get"], "abc", &["--json"]));
    let hourly = json!({ "requestCount": 2, "windowSeconds": 3600.0 });
    let tokens = json!({
        "requestCount": 90, "windowSeconds": 60.0,
        "dimension": "tokens", "algorithm": "token_bucket",
    });
    assert_eq!((&policy["platform"], &policy["connection"]), (&"test".into(), &"a*".into()));
    let limits = policy["rateLimits"].as_array().unwrap();
    assert!(limits.len() == 2 && limits.contains(&hourly) && limits.contains(&tokens), "{policy}");
    assert_eq!(
        node.run(&for_connection(&["limits", "get"], "b", &[])).stdout,
        "7 per 1s, set for test/b\n"
    );
    let listed = node.json(&["limits", "list", "--json"]);
    assert_eq!(
        [&listed["limits"][0]["connection"], &listed["limits"][1]["connection"]],
        ["a*", "b"]
    );
    assert_eq!(
        node.json(&["limits", "list", "--json", "--platform", "other"]),
        json!({ "limits": [] })
    );
    let page = node.run(&["limits", "list"]).stdout;
    assert!(
        page.starts_with("connections  limits\ntest/a*      ")
            && page.ends_with("\ntest/b       7 per 1s\n"),
        "{page}"
    );

    // They override the limits that callers state, and `connections show` names their pattern.
    let call = for_connection(&["try"], "abc", &["--limit", "100/1h", "--tokens", "1"]);
    let tries: Vec<_> = (0..3).map(|_| node.run(&call).code).collect();
    assert_eq!(tries, [Some(0), Some(0), Some(1)]);
    let queue = node.run(&for_connection(&["connections", "show"], "abc", &[])).stdout;
    assert!(
        queue.contains("set by an operator for test/a*") && queue.contains("2 of 2 per 3600s"),
        "{queue}"
    );
    let shown = node.json(&for_connection(&["connections", "show"], "abc", &["--json"]));
    assert_eq!(shown["policy"]["connection"], "a*");

    assert_eq!(
        node.json(&for_connection(&["limits", "delete"], "a*", &["--json"]))["deleted"],
        true
    );
    assert!(
        node.run(&for_connection(&["limits", "delete"], "b", &[]))
            .stdout
            .starts_with("the limits of test/b were deleted")
    );
    for command in ["get", "delete"] {
        let none = node.run(&for_connection(&["limits", command], "b", &[]));
        assert_eq!((none.code, none.stdout.as_str()), (Some(1), ""), "{command}");
        assert!(
            none.stderr.ends_with(": no limits are set for this connection or pattern\n"),
            "{}",
            none.stderr
        );
    }
}

#[tokio::test]
async fn limits_are_listed_beyond_the_first_page() {
    let node = RunningNode::in_memory();
    let mut client = AdminServiceClient::new(connect(node.address.parse().unwrap()).await);
    let window = Some(prost_types::Duration { seconds: 1, nanos: 0 });
    for number in 0..1_001 {
        let pattern = v1::LimitPattern {
            platform: "test".to_owned(),
            connection: format!("{number:04}"),
            scope: String::new(),
        };
        let limits = vec![v1::RateLimit { request_count: 1, window, ..v1::RateLimit::default() }];
        let policy = Some(v1::LimitPolicy { pattern: Some(pattern), limits, replace_all: None });
        client.set_limits(v1::SetLimitsRequest { policy }).await.unwrap();
    }
    let listed = node.json(&["limits", "list", "--json"])["limits"].take();
    let listed = listed.as_array().unwrap();
    assert_eq!((listed.len(), &listed[1_000]["connection"]), (1_001, &"1000".into()));
}

#[test]
fn the_busiest_connections_are_shown_with_their_waiters() {
    let node = RunningNode::start(memory_node().arg("--name=first"));
    let empty = node.run(&["connections"]);
    assert_eq!(empty.code, Some(0));
    assert!(
        empty.stdout.ends_with("(no requests are waiting, and all windows are empty)\n"),
        "{}",
        empty.stdout
    );
    for connection in ["a", "b"] {
        assert_eq!(
            node.run(&for_connection(&["try"], connection, &["--limit", "1/1h"])).code,
            Some(0)
        );
    }
    let args = for_connection(&["acquire"], "b", &["--limit", "1/1h", "--niceness", "5"]);
    let waiting = node.start_command(&args);
    node.wait_for_waiters("b", 1);

    let all = node.json(&["connections", "--json"]);
    assert_eq!(all["missing"], json!([]));
    let busiest = &all["connections"][0];
    assert_eq!(
        (&busiest["connection"], &busiest["owner"], &busiest["waiters"]),
        (&"b".into(), &node.id.as_str().into(), &1.into())
    );
    assert_eq!(busiest["waiting"], json!([{ "niceness": 5, "count": 1 }]));
    assert_eq!((&busiest["limits"][0]["used"], &busiest["isPaused"]), (&1.into(), &false.into()));
    assert!(busiest["longestWaitSeconds"].as_f64() > Some(0.0), "{busiest}");
    assert_eq!(
        node.json(&["connections", "--json", "--top", "1"])["connections"]
            .as_array()
            .unwrap()
            .len(),
        1
    );
    let page = node.run(&["connections"]).stdout;
    let row = page.lines().nth(1).unwrap();
    assert!(
        row.starts_with(&format!("test/b      {}  -       1 of 1 per 3600s  5: 1", node.id)),
        "{page}"
    );
    assert!(row.ends_with(" first") && busiest["ownerName"] == "first", "{page}");
    let queue = node.run(&for_connection(&["connections", "show"], "b", &[])).stdout;
    let expected =
        format!("test/b\n  owner    node {} (first)\n  limits   stated by its callers\n", node.id);
    assert!(queue.starts_with(&expected) && queue.contains("1 of niceness 5\n"), "{queue}");
    waiting.signal("INT");
    waiting.wait();
    node.run(&["connections", "--top", "0"]).check_refused(&["1..=1000"]);
}

#[test]
fn a_paused_connection_grants_nothing_until_it_is_resumed() {
    let node = RunningNode::in_memory();
    let tried = || {
        node.json(&for_connection(&["try"], "a", &["--limit", "100/1s", "--json"]))["granted"]
            .clone()
    };
    let queue = || node.json(&for_connection(&["connections", "show"], "a", &["--json"]));
    assert_eq!(tried(), true);
    assert_eq!(
        node.run(&for_connection(&["pause"], "a", &[])).stdout,
        "test/a is paused until it is resumed\n"
    );
    assert_eq!((tried(), &queue()["isPaused"]), (false.into(), &true.into()));
    assert_eq!(node.json(&for_connection(&["resume"], "a", &["--json"]))["isPaused"], false);
    assert_eq!(tried(), true);
    let penalty = node.json(&for_connection(&["pause"], "a", &["--for", "1h", "--json"]));
    assert_eq!(
        (&penalty["isPaused"], &penalty["pausedForSeconds"]),
        (&true.into(), &3600.0.into())
    );
    assert_eq!(tried(), false);
    assert!(queue()["pausedForSeconds"].as_f64() > Some(3_000.0));
    assert_eq!(
        node.run(&for_connection(&["resume"], "a", &[])).stdout,
        "test/a is no longer paused\n"
    );
    assert_eq!(
        node.run(&for_connection(&["pause"], "a", &["--for", "90"])).stdout,
        "test/a is paused for at least 90.000 s\n"
    );
    assert_eq!(tried(), false);

    for (args, expected) in [
        (for_connection(&["pause"], "a", &["--for", "169h"]), "it must be at most 7 days"),
        (for_connection(&["resume"], "", &[]), "connection is empty"),
        (for_connection(&["limits", "set"], "a", &[]), "--limit <COUNT/WINDOW>"),
    ] {
        node.run(&args).check_refused(&[expected]);
    }
}

#[test]
fn top_without_a_terminal_prints_once_unless_every_is_set() {
    let node = RunningNode::in_memory();
    let page = node.run(&["top"]);
    assert_eq!((page.code, page.stderr.as_str()), (Some(0), ""));
    assert!(
        page.stdout.contains(&format!("leader {}", node.id)) && !page.stdout.contains('\u{1b}'),
        "{}",
        page.stdout
    );
    let view = node.json(&["top", "--once", "--json"]);
    assert_eq!(
        (&view["clusters"][0]["leader"], &view["nodes"][0]["state"]),
        (&node.id.as_str().into(), &"leader".into())
    );

    let mut top = node.start_command(&["top", "--json", "--every", "0.1"]);
    for _ in 0..3 {
        let view: Value = serde_json::from_str(&top.next_line()).unwrap();
        assert_eq!((&view["nodes"][0]["waiters"], &view["missing"]), (&json!(0), &json!([])));
    }
    top.signal("TERM");
    assert_eq!(top.wait().code, Some(0));

    let gone = unused_address();
    let output = run(&mut turnstile(&["top", "--once", "--node", &gone]));
    let expected = format!(
        "turnstile: no node served the request: {gone}: Connection refused (os error 111); check \
         that a node runs there, or give another address with --node or TURNSTILE_NODES\n"
    );
    assert_eq!((output.code, output.stdout.as_str(), output.stderr), (Some(1), "", expected));
    for flags in [["--every", "0"], ["--every", "x"], ["--top", "1001"]] {
        assert_eq!(run(turnstile(&["top"]).args(flags)).code, Some(2), "{flags:?}");
    }
}

#[test]
fn admin_commands_fail_over_to_the_next_node() {
    let node = RunningNode::in_memory();
    let nodes = format!("{},{}", unused_address(), node.address);
    for args in [
        for_connection(&["limits", "set"], "a", &["--limit", "1/1s"]),
        for_connection(&["connections", "show"], "a", &[]),
        vec!["connections"],
    ] {
        let output = run(turnstile(&args).env("TURNSTILE_NODES", &nodes));
        assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{args:?}");
    }
}
