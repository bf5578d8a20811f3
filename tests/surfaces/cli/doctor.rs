//! `turnstile doctor` with a standalone node. The tests of clusters have the faults of a fleet.

use std::time::{Duration, UNIX_EPOCH};

use rcgen::date_time_ymd;

use super::support::{RunningNode, run, unused_address};
use crate::support::{
    Authority, Diagnosis, memory_node, temporary_directory, turnstile, wait_until,
};

fn diagnose(node: &RunningNode) -> Diagnosis {
    Diagnosis::of(&node.address, &[])
}

#[test]
fn an_idle_node_has_no_problem_and_one_line_for_each_check() {
    let node = RunningNode::start(memory_node().arg("--cold-start-hold=60s"));
    node.succeed("limits set slack/* --limit 20/60s");
    let page = node.succeed("doctor");
    let lines = page.lines().map(|line| line.split_whitespace().take(2).collect::<Vec<_>>());
    let lines: Vec<String> = lines.map(|words| words.join(" ")).collect();
    let expected = "note cluster, ok peers, ok records, ok versions, ok clocks, ok certificates, \
                    ok pauses, note limits, ok deploy";
    assert_eq!(lines.join(", "), expected, "{page}");
    assert!(page.contains("slack/* match nothing in use. No connection is in use."), "{page}");
}

#[test]
fn pauses_misspelt_limits_and_long_windows_are_named_until_they_are_mended() {
    let node = RunningNode::in_memory();
    node.succeed("acquire slack/acme --limit 5/60s");
    node.succeed("pause jira/throttled --for 600");
    assert_eq!(diagnose(&node).problems(), [""; 0]);

    node.succeed("pause jira/acme");
    node.succeed("limits set Slack/acme --limit 5/60s");
    node.succeed("limits set jira/*-prod --limit 5/1h");
    let found = diagnose(&node);
    assert_eq!(found.problems(), ["paused", "unmatchedLimit", "longWindows"]);
    found.check_names("paused", "jira/acme");
    found.check_names("paused", "turnstile resume");
    found.check_names("unmatchedLimit", "Slack/acme does not match slack/acme");
    found.check_names("unmatchedLimit", "jira/*-prod matches only");
    found.check_names("longWindows", "5 per 3600s of jira/*-prod");
    let page = node.run(&["doctor"]);
    let http = format!("http://{}/v1/overview", node.address);
    assert_eq!(page.code, Some(1));
    assert_eq!(page.stdout.lines().filter(|line| line.starts_with("problem ")).count(), 3);

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let overview: serde_json::Value = runtime.block_on(async {
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        client.get(http).send().await.unwrap().json().await.unwrap()
    });
    let banner =
        overview["problems"].as_array().unwrap().iter().map(|problem| problem["kind"].clone());
    assert_eq!(banner.collect::<Vec<_>>(), found.problems());

    node.succeed("resume jira/acme");
    node.succeed("limits delete Slack/acme");
    node.succeed("limits delete jira/*-prod");
    assert_eq!(diagnose(&node).problems(), [""; 0]);
}

#[test]
fn a_long_window_needs_a_disk_or_a_checkpoint_that_is_saved() {
    let home = temporary_directory();
    let saved = home.path().join("saved");
    let damaged = home.path().join("damaged");
    let nodes = [
        RunningNode::on_disk(&home.path().join("data")),
        RunningNode::start(memory_node().arg("--checkpoint").arg(saved)),
        RunningNode::start(memory_node().arg("--checkpoint").arg(&damaged)),
    ];
    for node in &nodes {
        node.succeed("acquire github/acme --limit 5000/1h");
    }
    std::fs::write(&damaged, "not a checkpoint").unwrap();
    let unsaved =
        nodes[2].start_command(&["limits", "set", "github/acme", "--limit=5000/1h"]).wait();
    assert!(unsaved.stderr.contains("no checkpoint was saved"), "{}", unsaved.stderr);
    assert!(!unsaved.stderr.contains("no node served"), "{}", unsaved.stderr);
    wait_until("the checkpoint has failed", || !diagnose(&nodes[2]).problems().is_empty());
    let found = diagnose(&nodes[2]);
    assert_eq!(found.problems(), ["checkpointFails"]);
    found.check_names("checkpointFails", "move the file away");
    for node in &nodes[..2] {
        assert_eq!(diagnose(node).problems(), [""; 0]);
    }
}

#[test]
fn a_certificate_is_named_if_its_renewal_is_overdue() {
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let now = date_time_ymd(1970, 1, 1) + UNIX_EPOCH.elapsed().unwrap();
    let issue = |age_minutes: u64, left_minutes: u64| {
        ca.issue_with("node", &["127.0.0.1"], |params| {
            params.not_before = now - Duration::from_mins(age_minutes);
            params.not_after = now + Duration::from_mins(left_minutes);
        })
    };
    let [cert, key] = issue(100_000, 3_000);
    let node = RunningNode::start(memory_node().args(["--tls-cert", &cert, "--tls-key", &key]));
    let over_tls =
        || Diagnosis::of(&format!("https://{}", node.address), &["--tls-ca", &ca.file()]);
    let found = over_tls();
    assert_eq!(found.problems(), ["certificate"]);
    found.check_names("certificate", "expires in 2 days");
    found.check_names("certificate", &cert);

    // This one has much less time left, but most of its life.
    issue(10, 50);
    wait_until("the short-lived certificate is in order", || over_tls().problems().is_empty());
}

#[test]
fn an_empty_settings_file_is_valid_and_a_typing_error_is_named() {
    let home = temporary_directory();
    let file = home.path().join("node.toml");
    std::fs::write(&file, "").unwrap();
    let node = RunningNode::start(memory_node().arg("--config").arg(&file));
    std::fs::write(&file, "[limtis]").unwrap();
    wait_until("the error is found", || diagnose(&node).problems() == ["invalidSettings"]);
    diagnose(&node).check_names("invalidSettings", "limtis");
    std::fs::write(&file, "").unwrap();
    wait_until("the file is valid", || diagnose(&node).problems().is_empty());
}

#[test]
fn doctor_needs_no_flags_in_the_container_of_a_node_with_tls_and_roles() {
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let access = home.path().join("access");
    std::fs::write(&access, "client:worker:cert=worker").unwrap();
    let listen = unused_address();
    let peer = unused_address();
    let in_container = |arguments: &[&str], name: &str| {
        let [cert, key] = ca.issue_with(name, &[name], |_| {});
        let mut command = turnstile(arguments);
        command.env("TURNSTILE_LISTEN", &listen).env("TURNSTILE_TLS_CA", ca.file());
        command.env("TURNSTILE_TLS_CERT", cert).env("TURNSTILE_TLS_KEY", key);
        command
    };
    let url = format!("https://localhost:{}", listen.rsplit(':').next().unwrap());
    let mut calls = [
        (in_container(&["doctor"], "localhost"), 0),
        (in_container(&["export", "--node", &url], "localhost"), 1),
        (in_container(&["doctor", "--node", &url], "worker"), 1),
    ];
    let flags = ["node", "--memory", "--peers", &peer, "--peer-listen", &peer, "--access-file"];
    let _node = RunningNode::start(in_container(&flags, "localhost").arg(&access));
    for (command, code) in &mut calls {
        let output = run(command);
        assert_eq!(
            (output.code, output.stdout.is_empty()),
            (Some(*code), *code != 0),
            "{}",
            output.stderr
        );
    }
}

#[test]
fn doctor_fails_if_no_node_answers() {
    let output = run(&mut turnstile(&["doctor", "--node", &unused_address()]));
    assert_eq!((output.code, output.stdout.as_str()), (Some(1), ""));
    assert!(output.stderr.contains("check that a node runs there"), "{}", output.stderr);
}
