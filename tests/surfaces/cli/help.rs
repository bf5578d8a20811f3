//! `turnstile --help` and the shell completions.

use serde_json::Value;

use super::support::run;
use crate::support::turnstile;

#[test]
fn the_help_lists_every_setting_with_default_and_sources() {
    let help = run(&mut turnstile(&["node", "--help"]));
    assert_eq!(help.code, Some(0));
    let output = run(&mut turnstile(&["config", "show", "--json", "--memory"]));
    let settings: Value = serde_json::from_str(&output.stdout).unwrap();
    let text = help.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    for (key, row) in settings.as_object().unwrap() {
        assert!(text.contains(&format!("--{}", key.replace('_', "-"))), "{key}\n{}", help.stdout);
        // Skipped: settings without a default, those that depend on the machine, and `memory`.
        let is_fixed = key != "shards" && key != "threads";
        if row["source"] == "default" && !row["value"].is_null() && is_fixed {
            let default = row["value"].to_string();
            let default = default.trim_matches('"');
            assert!(
                text.contains(&format!("default: {default}")),
                "{key}: {default}\n{}",
                help.stdout
            );
        }
    }
    for source in ["TURNSTILE_SHARDS=4", "TURNSTILE_CONFIG", "shards = 4", "turnstile config show"]
    {
        assert!(text.contains(source), "{source}\n{}", help.stdout);
    }
}

#[test]
fn the_help_lists_the_subcommands() {
    let help = run(&mut turnstile(&["--help"])).stdout;
    for line in [
        "Get slots:",
        "node               Run a node",
        "config             Check or show the settings",
        "force-new-cluster  Start a new cluster",
        "acquire            Wait for a slot",
        "try                Take a slot",
        "exec               Wait for a slot, then run a command",
        "explain            Show a waiting request's position",
        "status             Show the state of each node",
        "top                Watch",
        "connections        Show the busiest",
        "owner              Show which node owns",
        "limits             Set, show and delete",
        "pause              Hold back all requests",
        "resume             End a pause",
        "export             Print all",
        "import             Merge an export",
        "drain              Hand a node's connections",
        "fault              Inject faults",
        "demo               Saturate",
        "load               Generate load",
        "check              Check recorded histories",
        "algorithms         Compare",
        "completions        Print shell completions",
    ] {
        assert!(help.contains(line), "{help}");
    }
    assert!(!help.contains("platform "), "{help}");
    let positions: Vec<usize> =
        ["Run a node:", "Get slots:", "Operate a cluster:", "Try it out:", "Options:"]
            .map(|heading| help.find(heading).unwrap_or_else(|| panic!("{heading}: {help}")))
            .into();
    assert!(positions.is_sorted(), "{help}");
}

#[test]
fn completions_omit_hidden_subcommands_in_every_shell() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = run(&mut turnstile(&["completions", shell]));
        assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{shell}");
        assert!(output.stdout.contains("acquire") && output.stdout.contains("max-wait"), "{shell}");
        assert!(
            !output.stdout.contains("Run one worker of the demo")
                && !output.stdout.contains("Emulate rate-limited"),
            "{shell}"
        );
        assert!(
            !output.stdout.contains("turnstile__worker")
                && !output.stdout.contains("turnstile__subcmd__worker"),
            "{shell}"
        );
    }
    let unknown = run(&mut turnstile(&["completions", "tcsh"]));
    assert_eq!(unknown.code, Some(2));
    assert!(unknown.stderr.contains("'tcsh'"), "{}", unknown.stderr);
}
