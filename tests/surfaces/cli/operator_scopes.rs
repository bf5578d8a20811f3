//! What operators do with scopes: limits, pauses, resets, the settings file, export and import.

use std::fs;

use serde_json::Value;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use super::support::{RunningNode, run};
use crate::support::{acquire, connect, try_over_grpc, turnstile, wait_until};

/// A request for `test/app`, in a scope with two slots a day.
fn in_scope(name: &str) -> v1::Acquire {
    let day = std::time::Duration::from_secs(86_400);
    let scope =
        v1::Scope { name: name.to_owned(), limits: acquire("app", 2, day).limits, cost: None };
    v1::Acquire { scopes: vec![scope], fairness_key: name.to_owned(), ..acquire("app", 100, day) }
}

/// How many of five requests in a scope are granted.
async fn grants(node: &RunningNode, scope: &str) -> usize {
    let client = ThrottleServiceClient::new(connect(node.address.parse().unwrap()).await);
    for granted in 0..5 {
        if try_over_grpc(&client, in_scope(scope)).await.grant.is_none() {
            return granted;
        }
    }
    5
}

fn json_of(node: &RunningNode, command: &str) -> Value {
    serde_json::from_str(&node.succeed(&format!("{command} --json"))).unwrap()
}

fn is_paused(node: &RunningNode, names: &str) -> bool {
    json_of(node, &format!("connections show {names}"))["isPaused"] == true
}

#[test]
fn limits_of_scopes_are_apart_from_those_of_their_connections() {
    let node = RunningNode::in_memory();
    node.succeed("limits set test/* --scope site/* --limit 3/1h");
    assert_eq!(node.run(&["limits", "get", "test/app"]).code, Some(1));
    node.succeed("limits set test/app --limit 9/1h");
    let set = json_of(&node, "limits set test/app --scope site/a* --limit 4/1h");
    assert_eq!(set["hasReplaced"], false);
    for (scope, pattern) in [("site/acme", ["app", "site/a*"]), ("site/b", ["*", "site/*"])] {
        let policy = json_of(&node, &format!("limits get test/app --scope {scope}"));
        assert_eq!([&policy["connection"], &policy["scope"]], pattern);
    }
    assert_eq!(node.run(&["limits", "get", "test/app", "--scope", "user/1"]).code, Some(1));
    let table = node.succeed("limits list");
    let cells = table.lines().map(|row| row.split_whitespace().take(2).collect::<Vec<_>>());
    let expected = [
        ["connections", "scopes"],
        ["test/*", "\"site/*\""],
        ["test/app", "-"],
        ["test/app", "\"site/a*\""],
    ];
    assert_eq!(cells.collect::<Vec<_>>(), expected);

    assert_eq!(json_of(&node, "limits delete test/app --scope site/a*")["scope"], "site/a*");
    assert_eq!(json_of(&node, "limits get test/app").get("scope"), None);
    node.run(&["pause", "test/app", "--scope", ""]).check_refused(&["scope is empty"]);
    node.run(&["allocations", "set", "api", "--rate=1", "--scope=a"]).check_refused(&["--scope"]);
    let escaped = node.run(&["pause", "test/app", "--scope", "a\u{1b}[2J\n"]).stdout;
    assert!(escaped.contains("[2J\\n") && !escaped.contains('\u{1b}'), "{escaped:?}");
}

#[tokio::test]
async fn each_command_changes_only_what_it_names() {
    let node = RunningNode::in_memory();
    node.succeed("limits set test/* --scope big/* --limit 3/1d");
    assert_eq!(json_of(&node, "pause test/app --scope a")["scope"], "a");
    node.succeed("pause test/app --scope b --for 1h");
    node.succeed("resume test/app");
    assert!(is_paused(&node, "test/app --scope a") && !is_paused(&node, "test/app"));
    for (scope, expected) in [("a", 0), ("b", 0), ("c", 2), ("big/1", 3)] {
        assert_eq!(grants(&node, scope).await, expected, "{scope}");
    }
    node.succeed("resume test/app --scope a");
    assert_eq!(grants(&node, "a").await, 2);

    let hint = node.succeed("reset test/app");
    assert!(hint.contains("its scopes keep their charges"), "{hint}");
    assert_eq!(grants(&node, "c").await, 0);
    node.succeed("reset test/app --scope c");
    assert_eq!((grants(&node, "c").await, grants(&node, "a").await), (2, 0));
    assert_eq!(json_of(&node, "connections show test/app")["limits"][0]["used"], 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_names_the_scopes_that_block() {
    let node = RunningNode::in_memory();
    node.succeed("pause test/app --scope stopped");
    assert_eq!(grants(&node, "full").await, 2);
    let client = ThrottleServiceClient::new(connect(node.address.parse().unwrap()).await);
    for scope in ["full", "full", "stopped"] {
        let mut client = client.clone();
        let request = v1::AcquireRequest { acquire: Some(in_scope(scope)) };
        tokio::spawn(async move { client.acquire(request).await });
    }
    node.wait_for_waiters("app", 3);
    let report = json_of(&node, "connections show test/app");
    assert_eq!([&report["scopeCount"], &report["tenantCount"]], [2, 2]);
    let [full, stopped] = [0, 1].map(|index| &report["blockingScopes"][index]);
    assert_eq!([&full["name"], &stopped["name"]], ["full", "stopped"]);
    assert_eq!([&full["waiters"], &full["limits"][0]["used"], &stopped["waiters"]], [2, 2, 1]);
    let text = node.succeed("connections show test/app");
    assert!(text.contains("\"stopped\" blocks 1, paused until resumed"), "{text}");
    assert_eq!(json_of(&node, "connections show test/app --scope full")["waiters"], 2);
    let text = node.succeed("connections show test/app --scope full");
    assert!(text.contains("waiting  2"), "{text}");
    let status = &json_of(&node, "status")["nodes"][0];
    assert_eq!([&status["waiters"], &status["activeKeys"], &status["tracked"]], [3, 1, 3]);
}

#[tokio::test]
async fn an_export_carries_the_limits_pauses_and_charges_of_scopes() {
    let old = RunningNode::in_memory();
    let new = RunningNode::in_memory();
    old.succeed("limits set test/app --scope big/* --limit 3/1d");
    old.succeed("pause test/app --scope stopped");
    assert_eq!(grants(&old, "full").await, 2);
    let export = old.succeed("export");
    let file = tempfile::NamedTempFile::new().unwrap();
    assert_eq!(export.matches("\"scope\":").count(), 3, "the connection's line has none: {export}");
    let import = |text: &str| {
        fs::write(&file, text).unwrap();
        new.run(&["import", file.path().to_str().unwrap()])
    };
    import(&export.replace("\"stopped\"", "\"\"")).check_refused(&["scope is empty"]);
    import(&export.replace("\"stopped\"", "null")).check_refused(&["pause.scope"]);
    let output = import(&export);
    let counts = "connections with charges 1, scopes with charges 1";
    assert!(output.stdout.contains(counts), "{}{}", output.stdout, output.stderr);
    for (scope, expected) in [("stopped", 0), ("full", 0), ("big/1", 3), ("other", 2)] {
        assert_eq!(grants(&new, scope).await, expected, "{scope}");
    }
}

#[tokio::test]
async fn the_settings_file_declares_limits_and_pauses_of_scopes() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let write = |tables: &str| {
        fs::write(&file, format!("memory = true\nlisten = \"127.0.0.1:0\"\n{tables}")).unwrap();
    };
    write(
        r#"
        [limits."test/app"]
        rate_limits = "50/1d"
        scopes = { "big/*" = "3/1d" }
        [pauses]
        "test/app".scopes = { a = true, b = { until = 2999-01-01T00:00:00Z }, c = false }
        "test/both" = { paused = true, scopes = { a = true } }
        "#,
    );
    let node = RunningNode::start(turnstile(&["node", "--config"]).arg(file.path()));
    for (scope, expected) in [("a", 0), ("b", 0), ("c", 2), ("big/1", 3)] {
        assert_eq!(grants(&node, scope).await, expected, "{scope}");
    }
    assert!(is_paused(&node, "test/both") && is_paused(&node, "test/both --scope a"));
    write("# no entries\n");
    wait_until("the pause ends with its entry", || !is_paused(&node, "test/app --scope a"));
    assert_eq!(grants(&node, "a").await, 2);

    write(
        r#"
        limits = { "a/b".scopes = { "" = "1/1s" }, "a/c".scopes = ["x"], "a/d".scopes.x = "1" }
        allocations = { api = { rate = 1, scopes = { x = "1/1s" } } }
        pauses = { "a/b".scopes = { "x*" = true } }
        "#,
    );
    run(turnstile(&["config", "check", "--config"]).arg(file.path())).check_refused(&[
        r#"limits."a/b".scopes."": scope is empty"#,
        r#"limits."a/c".scopes: is ["x"]; it must be a table"#,
        r#"limits."a/d".scopes.x: is "1""#,
        "unknown field `scopes`",
        r#"pauses."a/b".scopes."x*": is a pattern: a pause must name one scope"#,
    ]);
}

#[test]
fn a_client_may_pause_only_the_scopes_of_its_platforms() {
    let made = run(&mut turnstile(&["token", "client", "worker", "--platforms", "test"])).stdout;
    let line = |number| made.lines().nth(number).unwrap().trim();
    let access = tempfile::NamedTempFile::new().unwrap();
    fs::write(&access, line(3)).unwrap();
    let args = ["node", "--memory", "--listen=127.0.0.1:0", "--access-file"];
    let node = RunningNode::start(turnstile(&args).arg(access.path()));
    let call = |args: &[&str]| {
        let mut command = turnstile(args);
        run(command.args(["--scope=a", "--node", &node.address]).env("TURNSTILE_TOKEN", line(1)))
    };
    let allowed = call(&["pause", "test/app", "--for=1h"]);
    assert_eq!(allowed.code, Some(0), "{}", allowed.stderr);
    let other = call(&["pause", "other/app", "--for=1h"]).stderr;
    assert!(other.contains("may not use the platform \"other\""), "{other}");
    assert!(call(&["resume", "test/app"]).stderr.contains("this call needs operator"));
}
