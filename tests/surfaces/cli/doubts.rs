//! What is valid, but probably meant otherwise, causes a warning.

use std::fs;

use serde_json::json;

use super::support::{RunningNode, run};
use crate::support::{memory_node, temporary_directory, turnstile};

/// What a command that succeeds prints on its two outputs.
fn outputs(node: &RunningNode, command: &str) -> (String, String) {
    let output = node.run(&command.split(' ').collect::<Vec<_>>());
    assert_eq!(output.code, Some(0), "{command}: {}", output.stderr);
    (output.stdout, output.stderr)
}

#[test]
fn patterns_scopes_and_zones_of_other_tools_get_a_remedy() {
    let node = RunningNode::in_memory();
    for (command, remedy) in [
        ("limits set */* --limit 1/h", "once for each platform"),
        ("limits set p/*-prod --limit 1/h", r#"write "*""#),
        ("limits set p/* --scope issue/{id}/write --limit 1/h", r#"write "issue/*""#),
        ("limits set q/a --limit 1/calendar-day:zone=EST", "America/New_York"),
        ("upstreams set e --url https://a.example --scope s=1/calendar-day:zone=EST", "New_York"),
        ("try r/a --limit 1/calendar-day:zone=MST", "America/Denver"),
        ("try r/b --limit 9/h --scope user/17:1/h", r#"write "user/17=1/h""#),
    ] {
        let (_, warning) = outputs(&node, command);
        assert!(warning.contains("warning: ") && warning.contains(remedy), "{command}: {warning}");
    }
    for command in ["limits set s/a* --limit 1/h", "try t/a --limit 9/h --scope a:1/h=none"] {
        assert_eq!(outputs(&node, command).1, "", "{command}");
    }
    node.succeed("pause u/*");
    let log = node.server.log();
    assert!(log.contains("* is a pattern only for limits"), "{log}");
    assert!(log.contains("once for each platform") && log.contains("America/Denver"), "{log}");

    let file = tempfile::NamedTempFile::new().unwrap();
    let limits = r#"limits = { "p/*-prod" = "1/h", "q/a" = "1/calendar-day:zone=EST" }"#;
    fs::write(&file, format!("memory = true\n{limits}")).unwrap();
    let checked = run(turnstile(&["config", "check", "--config"]).arg(file.path()));
    assert_eq!(checked.code, Some(0));
    let warnings = checked.stderr;
    assert!(warnings.contains("p/*-prod matches only") && warnings.contains("EST"), "{warnings}");
}

#[test]
fn the_spaces_around_the_limits_of_a_scope_are_no_part_of_its_name() {
    let node = RunningNode::in_memory();
    let try_in = |scope| node.run(&["try", "p/a", "--limit", "9/h", "--scope", scope]).code;
    assert_eq!(try_in("u = 1/h"), Some(0));
    assert_ne!(try_in("u=1/h"), Some(0));
}

#[test]
fn a_new_policy_tells_what_it_matches_and_replaces() {
    let node = RunningNode::in_memory();
    for call in ["p/a1 --limit 5/1h", "p/a2 --limit 5/1h --limit 90/1d", "p/b --limit 7/1h"] {
        outputs(&node, &format!("try {call}"));
    }
    let (told, _) = outputs(&node, "limits set p/a* --limit 50:concurrent");
    assert!(told.ends_with("it matches 2 known connections\n"), "{told}");
    let (told, _) = outputs(&node, "limits set p/a* --limit 50:concurrent --replace-all");
    let replaced = "5 per 3600s, 90 per 86400s";
    let reach = format!("it matches 2 known connections, and replaces the callers' {replaced}\n");
    assert!(told.ends_with(&reach), "{told}");
    assert!(outputs(&node, "limits get p/a1").0.contains("(replaces all)"));

    let set = node.json(&["limits", "set", "p/b", "--limit", "9/1h", "--json"]);
    let replaced = &set["replacedLimits"][0]["requestCount"];
    assert_eq!((&set["matched"], replaced, &set["warnings"]), (&json!(1), &json!(7), &json!(null)));
    let (told, _) = outputs(&node, "limits set p/typo* --limit 9/1h");
    assert!(told.ends_with("it matches no known connection\n"), "{told}");
}

#[test]
fn a_pause_warns_of_a_connection_without_calls() {
    let node = RunningNode::in_memory();
    outputs(&node, "try slack/acme --limit 5/1h");
    let (_, warning) = outputs(&node, "pause slack/acmee");
    assert!(warning.contains("slack/acmee has no recent calls"), "{warning}");
    assert_eq!(outputs(&node, "pause slack/acme").1, "");
}

#[test]
fn a_zone_that_the_system_lacks_has_the_rules_of_the_program() {
    // A database that is not empty: a zone without any change, in version 1 of the format.
    let zones = temporary_directory();
    let counts = [0_u32, 0, 0, 0, 1, 4].map(u32::to_be_bytes).concat();
    fs::write(
        zones.path().join("UTC"),
        [b"TZif", &[0; 16][..], &counts, &[0; 6], b"UTC\0"].concat(),
    )
    .unwrap();
    let node = RunningNode::start(memory_node().env("TZDIR", zones.path()));
    node.succeed("try p/a --limit 1/calendar-month:zone=US/Pacific");
    let report = node.json(&["connections", "show", "p/a", "--json"]);
    assert!(report["limits"][0]["resetsInSeconds"].is_number(), "{report}");
}
