//! The flags of `acquire`, `try` and `exec` for scopes and fairness keys.

use super::support::RunningNode;

/// The arguments of `command` for a connection with three slots an hour.
fn args<'a>(command: &'a str, flags: &'a str) -> Vec<&'a str> {
    let connection = [command, "test/app", "--limit", "3/1h"];
    connection.into_iter().chain(flags.split_whitespace()).collect()
}

#[test]
fn the_commands_charge_scopes_and_name_the_one_that_blocks() {
    let node = RunningNode::in_memory();
    let flags = "--scope issue/1=9/1s,5/1h --scope site=3/1h --scope-cost site=2 --scope app \
                 --fairness-key acme --fairness-weight 2";
    let ran = node.run(&args("exec", &format!("{flags} -- echo ran")));
    assert_eq!((ran.code, ran.stdout.as_str()), (Some(0), "ran\n"), "{}", ran.stderr);

    let refused = node.run(&args("try", flags));
    let expected = "no slot now: in the scope \"site\", the limit of 3 per 3600s has no room;";
    assert!(refused.stdout.starts_with(expected), "{}", refused.stdout);
    assert_eq!(refused.code, Some(1));
    let refused = node.json(&args("try", &format!("{flags} --json")));
    assert_eq!(refused["blockedBy"]["scope"], "site");
    let skipped = node.run(&args("exec", &format!("{flags} --try -- echo ran")));
    assert_eq!((skipped.code, skipped.stdout.as_str()), (Some(75), ""));
    assert!(skipped.stderr.contains(expected), "{}", skipped.stderr);

    let _waiting = node.start_command(&args("acquire", &format!("{flags} --request-id late")));
    node.wait_for_waiters("app", 1);
    let page = node.succeed("explain test/app --request-id late");
    assert!(page.contains("\nblocked   in the scope \"site\", the limit of 3 per"), "{page}");
    let explained = node.json(&["explain", "test/app", "--request-id", "late", "--json"]);
    assert_eq!(explained["blockedBy"]["scope"], "site");
    assert_eq!(node.run(&args("try", "--scope other=1/1h")).code, Some(0));
}

#[test]
fn a_name_can_contain_an_equals_sign() {
    let node = RunningNode::in_memory();
    let flags = "--scope user=7=2/1h:reserve=0 --scope-cost user=7=2 --scope YWI==none --json";
    assert_eq!(node.json(&args("try", flags))["granted"], true);
    assert_eq!(node.json(&args("try", flags))["blockedBy"]["scope"], "user=7");
}

#[test]
fn bad_scopes_are_refused_with_flag_and_rule_and_charge_nothing() {
    let node = RunningNode::in_memory();
    let good = "--scope user=3/1h --scope team=3/1h";
    assert_eq!(node.run(&args("try", good)).code, Some(0));
    let many: String = (0..5_000).map(|number| format!("--scope {number} ")).collect();
    for (flags, parts) in [
        ("--scope a --scope b --scope c --scope d --scope e", ["--scope", "5 scopes", "4"]),
        (&many, ["--scope", "5000 scopes", "4"]),
        ("--scope a --scope a=1/1s", ["--scope", "\"a\"", "once"]),
        ("--scope =1/1s", ["--scope", "empty", "1 to 256"]),
        ("--scope a=0/1s", ["--scope", "is 0", "at least 1"]),
        ("--scope a=20", ["--scope", "a=20", "COUNT/WINDOW"]),
        ("--scope a=1/1s:reserve=x", ["--scope", "reserve=x", "whole number"]),
        ("--scope a=2/1h --scope-cost a=3", ["\"a\"", "cost of 3", "limit of 2"]),
        ("--scope a --scope-cost a=0", ["--scope-cost", "is \"0\"", "at least 1"]),
        ("--scope a --scope-cost a", ["--scope-cost", "'a'", "NAME=UNITS"]),
        ("--scope a --scope-cost b=1", ["--scope-cost", "\"b\"", "no --scope"]),
        ("--scope a --scope-cost a=1 --scope-cost a=2", ["--scope-cost", "\"a\"", "once"]),
        ("--fairness-key a --fairness-weight 0", ["--fairness-weight", "is 0", "1 to 1"]),
        ("--fairness-weight 2", ["--fairness-key", "required", "not provided"]),
    ] {
        node.run(&args("try", flags)).check_refused(&parts);
    }
    let opposite = "--scope team=3/1h --scope user=3/1h --cost 2";
    assert_eq!(node.run(&args("try", opposite)).code, Some(0));
}
