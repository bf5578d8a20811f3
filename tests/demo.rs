//! The platform emulator and the demo, as processes.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a test reads the clock and stops where it finds what it did not expect"
)]

use std::net::TcpStream;
use std::process::Output;
use std::time::Duration;

use serde_json::Value;

mod support {
    pub(crate) mod deadline;
    pub(crate) mod http;
    pub(crate) mod platform;
    pub(crate) mod process;
    pub(crate) mod server_process;
}

use support::http::{get, send_request};
use support::platform::start_platform;
use support::process::turnstile;

const HOUR: Duration = Duration::from_secs(3600);

#[tokio::test]
async fn the_emulator_counts_calls_and_recognises_repeated_ones() {
    let emulator = start_platform("acme", 2, HOUR);
    let call = async |path: &str, id: &str| {
        let id = format!("x-request-id: {id}");
        send_request(emulator.address(), "GET", path, &[&id], b"").await
    };
    for answer in ["accepted", "repeated"] {
        let response = call("/test/acme/api/chat", "a").await;
        assert!(response.status == 200 && response.body.contains(answer), "{response:?}");
    }
    let refused = call("/test/acme", "b").await;
    assert_eq!((refused.status, refused.header("retry-after")), (429, Some("3600")));
    assert_eq!(refused.json()["answer"], "refused");
    assert_eq!(call("/test/unknown/api", "c").await.status, 404);

    let report = get(emulator.address(), "/_report").await.json();
    let numbers = ["accepted", "refused", "duplicates", "worstFill"]
        .map(|name| report["connections"][0][name].as_f64());
    assert_eq!(numbers, [Some(2.0), Some(1.0), Some(1.0), Some(1.0)]);
}

#[test]
fn the_emulator_ends_when_its_input_closes() {
    let mut emulator = start_platform("acme", 2, HOUR);
    // An open TCP connection must not keep it alive.
    let _held = TcpStream::connect(emulator.address()).unwrap();
    drop(emulator.process.0.stdin.take());
    assert!(emulator.process.0.wait().unwrap().success());
}

/// The verdict of the demo: the last line that it prints.
fn verdict(output: &Output) -> Value {
    let [stdout, stderr] =
        [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    serde_json::from_str(stdout.lines().last().expect(&stderr)).unwrap()
}

#[test]
fn the_demo_prints_one_json_object() {
    let flags = ["demo", "--seconds", "2", "--workers", "3", "--kill", "none", "--json"];
    let output = turnstile(&flags).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let verdict = verdict(&output);
    for name in ["refused", "priorityInversions", "fifoInversions", "unanswered", "duplicates"] {
        assert_eq!(verdict.get(name), Some(&Value::from(0)), "{name}");
    }
    assert!(verdict.get("granted").and_then(Value::as_u64) > Some(0));
    assert_eq!(verdict.get("failoverGapSeconds"), Some(&Value::Null));
    // A run that is too short for its utilisation has a verdict, unless a busy machine hid one.
    let guarantees = verdict["guarantees"].as_object().unwrap().iter();
    let all_hold =
        guarantees.filter(|(name, _)| *name != "utilisation").all(|(_, it)| it == "holds");
    assert_eq!((&verdict["utilisation"], verdict["verdict"] == "holds"), (&Value::Null, all_hold));
    let lowest_priority = &verdict["byNiceness"][2];
    assert_eq!(lowest_priority["niceness"], 20);
    assert!(lowest_priority["waitSeconds"]["p50"].is_f64(), "{verdict}");
}

#[test]
fn plain_http_clients_have_the_same_guarantees() {
    let output = turnstile(&["demo", "--gateway", "--seconds", "8", "--json"]).output().unwrap();
    let (page, verdict) = (String::from_utf8_lossy(&output.stderr), verdict(&output));
    for guarantee in ["limit", "priority", "answer"] {
        assert_eq!(verdict["guarantees"][guarantee], "holds", "{page}");
    }
    // The others depend on the other load of the machine.
    assert_ne!(verdict["guarantees"]["failover"], "violated", "{page}");
    assert!(verdict["granted"].as_u64() > Some(100), "{verdict}");
    assert_eq!(verdict["failed"], 0, "{verdict}");
}

#[test]
fn clients_with_shares_keep_to_the_limit_together() {
    let output =
        turnstile(&["demo", "--allocation", "--seconds", "18", "--json"]).output().unwrap();
    let (page, verdict) = (String::from_utf8_lossy(&output.stderr), verdict(&output));
    assert_eq!(verdict["guarantees"]["limit"], "holds", "{page}");
    // How much of it they use depends on the other load of the machine.
    assert!(verdict["accepted"].as_u64() > Some(1_000), "{page}");
    assert!(page.contains("5 clients were killed") && page.contains("they returned"), "{page}");
}

#[test]
fn the_demo_heals_after_its_majority_is_killed() {
    let output = turnstile(&["demo", "--seconds", "4", "--kill", "majority", "--json"]).output();
    let output = output.unwrap();
    let (page, verdict) = (String::from_utf8_lossy(&output.stderr), verdict(&output));
    assert!(page.contains("were killed; the cluster healed after"), "{page}");
    for guarantee in ["limit", "priority", "order", "answer", "once"] {
        assert_eq!(verdict["guarantees"][guarantee], "holds", "{page}");
    }
    assert!(verdict["guarantees"]["healing"].is_string(), "{page}");
}

#[test]
fn the_demo_survives_the_death_of_an_owner() {
    let folder = tempfile::tempdir().unwrap();
    let history = folder.path().join("history.jsonl").display().to_string();
    let flags = ["demo", "--seconds", "14", "--seed", "5", "--json", "--history", &history];
    let output = turnstile(&flags).output().unwrap();
    let page = String::from_utf8_lossy(&output.stderr);
    assert!(page.contains(", which owned hubspot/acme-crm, was killed at 7."), "{page}");
    let verdict = verdict(&output);
    for guarantee in ["limit", "priority", "order", "answer", "once", "failover"] {
        assert_eq!(verdict["guarantees"][guarantee], "holds", "{page}");
    }
    let gap = verdict.get("failoverGapSeconds").and_then(Value::as_f64).expect("a gap");
    println!("next grant after {gap} s, {} requests waited", verdict["requeued"]);
    assert!(gap <= 1.5 && verdict["requeued"].as_u64() >= Some(20), "{verdict}");
    // The history is kept, and the checker comes to the same result.
    let checked = turnstile(&["check", &history]).output().unwrap();
    let page = String::from_utf8(checked.stdout).unwrap();
    println!("{page}");
    assert!(checked.status.success() && page.contains(" 1 faults"), "{page}");
}
