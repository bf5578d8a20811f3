//! Limits on concurrent calls and calendar quotas in the commands.

use std::os::unix::process::CommandExt as _;
use std::sync::mpsc;
use std::time::Duration;
use std::{fs, thread};

use super::support::{BackgroundCommand, RunningNode};
use crate::support::{turnstile, wait_until};

fn args<'a>(command: &'a str, limit: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    [&[command, "test/app", "--limit", limit], more].concat()
}

#[test]
fn exec_holds_a_place_while_its_command_runs() {
    let node = RunningNode::in_memory();
    let limit = "1:concurrent:lease=1h";
    let script = ["--", "sh", "-c", "echo running; exec sleep 600"];
    let mut running = node.start_command(&args("exec", limit, &script));
    assert_eq!(running.next_line().trim(), "running");
    let refused = node.run(&args("try", limit, &[]));
    assert!(refused.code == Some(1) && refused.stdout.contains("1 at once"), "{}", refused.stdout);
    running.signal("TERM");
    running.wait();
    for (program, code) in [("false", 1), ("/no/such/program", 127), ("true", 0)] {
        assert_eq!(
            node.run(&args("exec", limit, &["--timeout", "60", "--", program])).code,
            Some(code)
        );
    }
}

#[test]
fn exec_stops_its_command_if_the_hold_cannot_be_renewed() {
    let node = RunningNode::in_memory();
    let script = ["--", "sh", "-c", "echo running; exec sleep 600"];
    let mut running = node.start_command(&args("exec", "1:concurrent:lease=2s", &script));
    running.next_line();
    node.signal("KILL");
    let stopped = running.wait();
    assert!(stopped.code == Some(75) && stopped.stderr.contains("is lost"), "{}", stopped.stderr);
}

#[test]
fn exec_also_stops_the_processes_that_its_command_has_started() {
    let node = RunningNode::in_memory();
    let script = ["--", "sh", "-c", "sleep 600 & echo running; wait"];
    let stops: [&dyn Fn(&BackgroundCommand); 3] = [
        &|running| running.signal("TERM"),
        &|_| drop(node.succeed("reset test/app")),
        &|running| {
            // A kill in the instant between the two starts goes unnoticed.
            let id = running.process_id();
            let children = format!("/proc/{id}/task/{id}/children");
            let has_watchdog = |list: String| list.split_whitespace().count() == 2;
            wait_until("both have started", || {
                fs::read_to_string(&children).map_or(true, has_watchdog)
            });
            running.signal("KILL");
        },
    ];
    for stop in stops {
        let mut command = turnstile(&args("exec", "1:concurrent:lease=3s", &script));
        // A new group is not in the foreground of the terminal that runs the tests.
        command.env("TURNSTILE_NODES", &node.address).process_group(0);
        let mut running = BackgroundCommand::start(&mut command);
        running.next_line();
        stop(&running);
        // The output ends only when `sleep`, which shares it, has ended too.
        let (sender, ended) = mpsc::channel();
        thread::spawn(move || sender.send(running.next_line()));
        assert_eq!(ended.recv_timeout(Duration::from_secs(60)).as_deref(), Ok(""));
    }
}

#[test]
fn a_new_limit_is_shown_before_the_next_request() {
    let former = RunningNode::in_memory();
    let node = RunningNode::in_memory();
    former.succeed("acquire test/app --limit 4/1h");
    // An imported connection is in the ledger, but not in its owner's memory.
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, former.succeed("export")).unwrap();
    node.succeed(&format!("import {}", file.path().display()));
    node.succeed("limits set test/app --limit 1/1h");
    let page = node.succeed("connections show test/app");
    assert!(page.contains("1 of 1 per 3600s") && !page.contains("of 4"), "{page}");
}

#[test]
fn connections_show_names_the_holders_and_a_label_stays_text() {
    let node = RunningNode::in_memory();
    let limit = "3:concurrent:lease=1h";
    let acquire = |label| node.json(&args("acquire", limit, &["--json", "--label", label]));
    let grants = ["done", "import", "\x1b[2J\nforged"].map(acquire);
    node.succeed(&format!("done {}", grants[0]["permit"].as_str().unwrap()));
    let shown = node.json(&["connections", "show", "test/app", "--json"]);
    let holders = shown["holders"].as_array().unwrap();
    let labels: Vec<_> = holders.iter().map(|holder| &holder["label"]).collect();
    assert_eq!(labels, ["import", "\x1b[2J\nforged"]);

    let page = node.succeed("connections show test/app");
    let (_, table) = page.split_once("\n\nheld for").unwrap();
    let rows: Vec<&str> = table.lines().skip(1).collect();
    assert!(rows.len() == 2 && !page.contains('\x1b'), "{page:?}");
    for part in ["import", holders[0]["requestId"].as_str().unwrap(), node.id.as_str()] {
        assert!(rows[0].contains(part), "{page}");
    }
}

#[test]
fn a_script_renews_and_ends_the_hold_of_a_permit() {
    let node = RunningNode::in_memory();
    let limit = "1:concurrent";
    let grant = node.json(&args("acquire", limit, &["--json"]));
    let permit = grant["permit"].as_str().unwrap();
    assert_eq!(grant["leaseSeconds"], 30.0);
    assert!(node.succeed(&format!("renew {permit}")).starts_with("renewed for 30"));
    let _waiting = node.start_command(&args("acquire", limit, &["--request-id", "next"]));
    node.wait_for_waiters("app", 1);
    let page = node.succeed("explain test/app --request-id next");
    assert!(page.contains("1 at once"), "{page}");
    node.succeed(&format!("done {permit}"));
    node.wait_for_waiters("app", 0);
    for command in ["done", "renew"] {
        let refused = node.run(&[command, permit]);
        assert!(refused.code == Some(1) && refused.stderr.contains("hold"), "{}", refused.stderr);
    }
}

#[test]
fn an_export_carries_quotas_and_places_to_another_cluster() {
    let former = RunningNode::in_memory();
    let next = RunningNode::in_memory();
    let quota = "3/calendar-month:zone=asia/tokyo";
    let places = "1:concurrent:lease=1h";
    former.succeed(&format!("limits set test/quota --limit {quota}"));
    former.succeed(&format!("acquire test/quota --limit {quota} --cost 2"));
    former.succeed(&format!("acquire test/app --limit {places}"));
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, former.succeed("export")).unwrap();
    next.succeed(&format!("import {}", file.path().display()));
    let page = next.succeed("connections show test/quota");
    assert!(page.contains("2 of 3 per calendar month in Asia/Tokyo, resets in"), "{page}");
    assert_eq!(next.run(&args("try", places, &[])).code, Some(1));
}

#[test]
fn a_bad_limit_is_refused_with_value_and_rule() {
    let node = RunningNode::in_memory();
    for (limit, rule) in [
        ("0:concurrent", "at least 1"),
        ("5:concurrent:lease=2h", "3600"),
        ("5:concurrent:pace", "concurrent"),
        ("5/calendar-day:zone=Mars", "\"Mars\""),
        ("5/calendar-week", "month"),
        ("5/1h:zone=UTC", "calendar-day"),
        ("5/month", "calendar-month"),
        ("5/concurrent", "COUNT:concurrent"),
    ] {
        node.run(&args("try", limit, &[])).check_refused(&[limit, rule]);
    }
}
