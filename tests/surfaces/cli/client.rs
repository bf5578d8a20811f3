//! `turnstile acquire`, `try`, `exec` and `explain`, against a real node.

use std::time::Instant;

use serde_json::Value;

use super::support::{BackgroundCommand, RunningNode, run, unused_address};
use crate::support::turnstile;

const ID: &str = "order-1234/charge";

/// The arguments of `command` for a connection of `test` with a limit of one an hour.
fn hourly<'a>(command: &'a str, connection: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    let args = [command, "--platform", "test", "--connection", connection, "--limit", "1/1h"];
    [args.as_slice(), more].concat()
}

#[test]
fn acquire_and_try_print_a_grant_or_when_to_retry() {
    let node = RunningNode::in_memory();
    let granted = node.run(&hourly("acquire", "a", &["--json", "--request-id", ID]));
    assert_eq!((granted.code, granted.stderr.as_str()), (Some(0), ""));
    let granted: Value = serde_json::from_str(&granted.stdout).unwrap();
    assert_eq!((&granted["granted"], &granted["requestId"]), (&true.into(), &ID.into()));
    assert!(granted["grantNumber"].as_u64() > granted["arrival"].as_u64(), "{granted}");
    assert!(
        granted["startWithinSeconds"].is_f64() && granted["waitedSeconds"].is_f64(),
        "{granted}"
    );
    let permit = granted["permit"].as_str().unwrap();
    assert!(
        permit.bytes().all(|letter| letter.is_ascii_alphanumeric() || b"-_".contains(&letter)),
        "{permit}"
    );

    for command in ["try", "acquire"] {
        let more: &[&str] =
            if command == "try" { &["--json"] } else { &["--json", "--max-wait", "30"] };
        let refused = node.run(&hourly(command, "a", more));
        let body: Value = serde_json::from_str(&refused.stdout).unwrap();
        assert_eq!((refused.code, &body["granted"]), (Some(1), &false.into()));
        assert!(
            (3_000.0..3_700.0).contains(&body["retryAfterSeconds"].as_f64().unwrap()),
            "{body}"
        );
    }
    let page = node.run(&hourly("try", "a", &[]));
    assert_eq!(page.code, Some(1));
    let expected = "no slot now: the limit of 1 per 3600s has no room; try again in 3";
    assert!(page.stdout.starts_with(expected), "{}", page.stdout);
    let page = node.run(&hourly("acquire", "b", &[]));
    assert!(
        page.stdout.starts_with("granted after ") && page.stdout.contains("\npermit  "),
        "{}",
        page.stdout
    );
    let late = node.run(&hourly("acquire", "a", &["--timeout", "200ms"]));
    assert_eq!((late.code, late.stdout.as_str()), (Some(1), ""));
    assert!(late.stderr.contains("deadline passed after "), "{}", late.stderr);
}

#[test]
fn tokens_and_several_limits_are_charged_together() {
    let node = RunningNode::in_memory();
    let both = [
        "--limit",
        "9/1h",
        "--limit",
        "100/1h:tokens",
        "--limit",
        "50/1h:output_tokens:token_bucket",
    ];
    let args = |more: &[&'static str]| {
        let args = ["try", "--json", "--platform", "test", "--connection", "llm"];
        [args.as_slice(), &both, more].concat()
    };
    assert_eq!(
        node.json(&args(&["--input-tokens", "60", "--output-tokens", "30"]))["granted"],
        true
    );
    let with_input = |tokens| args(&["--input-tokens", tokens, "--output-tokens", "0"]);
    assert_eq!(node.json(&with_input("11"))["granted"], false);
    assert_eq!(node.json(&with_input("10"))["granted"], true);
    let over = node.run(&with_input("101"));
    assert_eq!((over.code, over.stdout.as_str()), (Some(2), ""));
    assert!(over.stderr.contains("is over the limit of 100 tokens per 3600s"), "{}", over.stderr);
    let queue =
        node.json(&["connections", "show", "--json", "--platform", "test", "--connection", "llm"]);
    let used: Vec<_> = queue["limits"]
        .as_array()
        .unwrap()
        .iter()
        .map(|limit| (&limit["rateLimit"]["dimension"], &limit["used"]))
        .collect();
    assert!(
        used.contains(&(&"tokens".into(), &100.into()))
            && used.contains(&(&Value::Null, &2.into())),
        "{queue}"
    );
}

#[test]
fn a_waiting_request_is_explained_and_leaves_on_a_signal() {
    let node = RunningNode::in_memory();
    assert_eq!(node.run(&hourly("try", "a", &[])).code, Some(0));
    let wait = |more: &[&'static str]| node.start_command(&hourly("acquire", "a", more));
    let first = wait(&[]);
    node.wait_for_waiters("a", 1);
    let second = wait(&["--niceness", "5", "--request-id", ID]);
    node.wait_for_waiters("a", 2);
    let explain = ["explain", "--platform", "test", "--connection", "a", "--request-id", ID];
    let explained = node.json(&[&explain[..], &["--json"]].concat());
    assert_eq!(explained["position"], 2);
    assert_eq!(explained["ahead"], serde_json::json!([{ "niceness": 0, "count": 1 }]));
    assert!(
        explained["estimatedWaitSeconds"].as_f64() > explained["waitedSeconds"].as_f64(),
        "{explained}"
    );
    let page = node.run(&explain);
    assert!(
        page.stdout.starts_with("position  2\nahead     1 of niceness 0\nwaited    "),
        "{}",
        page.stdout
    );
    for (caller, signal, left) in [(first, "INT", 1), (second, "TERM", 0)] {
        caller.signal(signal);
        let output = caller.wait();
        assert_eq!((output.code, output.stdout.as_str()), (Some(1), ""), "{}", output.stderr);
        node.wait_for_waiters("a", left);
    }
    let gone = node.run(&explain);
    assert_eq!(gone.code, Some(1));
    assert!(gone.stderr.contains("no request with this id waits"), "{}", gone.stderr);
}

#[test]
fn a_waiting_request_fails_over_to_the_next_node() {
    let first = RunningNode::in_memory();
    let second = RunningNode::in_memory();
    let nodes = format!("{},{},{}", unused_address(), first.address, second.address);
    assert_eq!(first.run(&hourly("try", "a", &[])).code, Some(0));
    let args = hourly("acquire", "a", &["--json", "--request-id", ID, "--timeout", "60"]);
    let waiting = BackgroundCommand::start(turnstile(&args).env("TURNSTILE_NODES", &nodes));
    first.wait_for_waiters("a", 1);
    first.signal("KILL");
    let output = waiting.wait();
    let granted: Value =
        serde_json::from_str(&output.stdout).unwrap_or_else(|_| panic!("{}", output.stderr));
    assert_eq!(
        (output.code, &granted["granted"], &granted["requestId"]),
        (Some(0), &true.into(), &ID.into())
    );

    let one = unused_address();
    let other = unused_address();
    for command in ["acquire", "try"] {
        let output =
            run(&mut turnstile(&hourly(command, "a", &["--node", &one, "--node", &other])));
        let reason = "Connection refused (os error 111)";
        let expected = format!(
            "turnstile: no node served the request: {one}: {reason}; {other}: {reason}; check that \
             a node runs there, or give another address with --node or TURNSTILE_NODES\n"
        );
        assert_eq!(
            (output.code, output.stdout.as_str(), output.stderr),
            (Some(1), "", expected),
            "{command}"
        );
    }
}

#[test]
fn exec_runs_a_command_and_returns_its_exit_code() {
    let node = RunningNode::in_memory();
    let exec = |connection: &str, more: &[&str]| {
        node.run(&[&hourly("exec", connection, &[])[..], more].concat())
    };
    let output = exec("a", &["--", "sh", "-c", "echo out; echo err >&2; exit 7"]);
    assert_eq!(
        (output.code, output.stdout.as_str(), output.stderr.as_str()),
        (Some(7), "out\n", "err\n")
    );
    assert_eq!(exec("b", &["--json", "--", "sh", "-c", "kill -9 $$"]).code, Some(137));

    let now = exec("a", &["--try", "--", "echo", "never"]);
    assert_eq!((now.code, now.stdout.as_str()), (Some(75), ""));
    let expected = "turnstile: no slot now: the limit of 1 per 3600s has no room; try again in 3";
    assert!(now.stderr.starts_with(expected), "{}", now.stderr);
    let json: Value =
        serde_json::from_str(&exec("a", &["--try", "--json", "--", "echo", "never"]).stderr)
            .unwrap();
    assert_eq!(json["granted"], false);
    let late = exec("a", &["--timeout", "0.1", "--", "echo", "never"]);
    assert_eq!((late.code, late.stdout.as_str()), (Some(75), ""));

    // No command was started, so the slot is free again.
    let missing = exec("c", &["--", "/does/not/exist"]);
    assert_eq!(missing.code, Some(127));
    assert_eq!(
        missing.stderr,
        "turnstile: cannot run \"/does/not/exist\": No such file or directory (os error 2)\n"
    );
    let directory = exec("c", &["--try", "--", "/"]);
    assert_eq!(directory.code, Some(126), "{}", directory.stderr);
    assert_eq!(exec("c", &["--try", "--", "true"]).code, Some(0));
}

#[test]
fn a_command_counts_until_it_has_exited_and_a_printed_grant_for_its_whole_guard() {
    let node = RunningNode::in_memory();
    let free_in = |connection| {
        let args = ["try", connection, "--limit", "1/1m", "--json"];
        node.json(&args)["retryAfterSeconds"].as_f64().unwrap()
    };
    let began = Instant::now();
    node.succeed("exec test/slow --limit 1/1m -- sleep 2");
    let left = free_in("test/slow");
    assert!(left + began.elapsed().as_secs_f64() >= 62.0 && left < 61.0, "{left}");

    let began = Instant::now();
    node.succeed("acquire test/unseen --limit 1/1m");
    let left = free_in("test/unseen");
    assert!(left + began.elapsed().as_secs_f64() >= 90.0 && left < 91.0, "{left}");
}

#[test]
fn signals_are_forwarded_to_the_command_or_end_the_wait() {
    let node = RunningNode::in_memory();
    let start = |connection: &'static str, script: &'static str| {
        node.start_command(&hourly("exec", connection, &["--", "sh", "-c", script]))
    };
    for (connection, signal) in [("a", "TERM"), ("b", "INT")] {
        let mut running =
            start(connection, "trap 'kill $p; exit 9' TERM INT; sleep 60 & p=$!; echo ready; wait");
        assert_eq!(running.next_line(), "ready\n");
        running.signal(signal);
        assert_eq!(running.wait().code, Some(9), "{signal}");
    }
    for (signal, code) in [("INT", 130), ("TERM", 143)] {
        let waiting = start("a", "echo never");
        node.wait_for_waiters("a", 1);
        waiting.signal(signal);
        let output = waiting.wait();
        assert_eq!((output.code, output.stdout.as_str()), (Some(code), ""), "{}", output.stderr);
        node.wait_for_waiters("a", 0);
    }
}

#[test]
fn invalid_arguments_are_refused_with_value_and_rule() {
    let command = ["acquire", "--platform", "p", "--connection", "c"];
    let at = |args: &str| run(turnstile(&command).args(args.split_whitespace()));
    let long = "x".repeat(257);
    for (args, value, rule) in [
        ("", "--limit <COUNT/WINDOW>", "required"),
        ("--limit 3", "'3' for '--limit", "it must be COUNT/WINDOW, such as 3/60s"),
        ("--limit 0/1s", "'0/1s'", "must be at least 1"),
        ("--limit -1/1s", "'-1/1s'", "the count is \"-1\""),
        ("--limit 1/8y", "'1/8y'", "the window is \"8y\""),
        ("--limit 1/367d", "'1/367d'", "must be 1ms to 366 days"),
        ("--limit 1/1s:request", "'1/1s:request'", "unknown suffix \"request\""),
        ("--limit 1/1s --cost 0", "0", "1..=4294967295"),
        ("--limit 1/1s --niceness -1", "'-1' for '--niceness", "0..=4294967295"),
        ("--limit 1/1s --timeout 0", "'0' for '--timeout", "more than 0s, at most 30 days"),
        ("--limit 1/1s --max-wait -1", "'-1' for '--max-wait", "a number of seconds, such as 0.3"),
        (
            &format!("--limit 1/1s --request-id {long}"),
            "for '--request-id",
            "has 257 bytes: must be 1 to 256 bytes of UTF-8",
        ),
        ("--limit 1/1s --tokens 1 --input-tokens 1", "--tokens", "cannot be used with"),
        ("--limit 1/1s --node here", "'here' for '--node", "it must be a host and a port"),
    ] {
        at(args).check_refused(&[value, rule]);
    }
    let nine = at(&(1..=9).map(|count| format!(" --limit={count}/1s")).collect::<String>());
    assert_eq!(
        (nine.code, nine.stderr.as_str()),
        (Some(2), "turnstile: --limit: connection has 9 limits: must have 1 to 8\n")
    );
    for (platform, rule) in
        [("", "platform is empty: must be 1 to 256 bytes"), (&long, "platform has 257 bytes")]
    {
        let args = ["try", "--platform", platform, "--connection", "c", "--limit", "1/1s"];
        run(&mut turnstile(&args)).check_refused(&[rule]);
    }
    for args in [&["--"][..], &["--try", "--timeout", "1", "--", "true"]] {
        run(&mut turnstile(&hourly("exec", "a", args))).check_refused(&[]);
    }
}
