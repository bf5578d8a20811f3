//! The precedence of flags, environment, file and defaults, as `config show` reports it.

use std::path::Path;

use serde_json::Value;

use super::support::run;
use crate::support::{temporary_directory, turnstile};

fn run_json(command: &mut std::process::Command) -> Value {
    let output = run(command);
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""));
    serde_json::from_str(&output.stdout).unwrap()
}

#[test]
fn flags_override_the_environment_which_overrides_the_file() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    std::fs::write(&file, "memory = true\nshards = 2\nmax_keys = 2\nmax_in_flight = 2\n").unwrap();
    let file = file.to_str().unwrap();
    let mut command =
        turnstile(&["config", "show", "--json", "--max-in-flight", "4", "--config", file]);
    let settings =
        run_json(command.env("TURNSTILE_MAX_KEYS", "3").env("TURNSTILE_MAX_IN_FLIGHT", "3"));
    assert_eq!(
        settings["max_waiters_per_connection"],
        serde_json::json!({ "value": 100_000, "source": "default" })
    );
    assert_eq!(
        settings["shards"],
        serde_json::json!({ "value": 2, "source": "file", "name": file })
    );
    let variable =
        serde_json::json!({ "value": 3, "source": "environment", "name": "TURNSTILE_MAX_KEYS" });
    assert_eq!(settings["max_keys"], variable);
    assert_eq!(
        settings["max_in_flight"],
        serde_json::json!({ "value": 4, "source": "flag", "name": "--max-in-flight" })
    );
}

#[test]
fn a_stored_file_may_have_the_former_key_of_a_setting() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    std::fs::write(&file, "memory = true\nmax_connections = 2\n").unwrap();
    for (flags, expected) in [(&[][..], 2), (&["--max-keys=3"], 3)] {
        let shown =
            run(turnstile(&["config", "show", "--json", "--config"]).arg(&file).args(flags));
        assert_eq!(shown.code, Some(0), "{}", shown.stderr);
        assert!(shown.stderr.contains("rename it to max_keys"), "{}", shown.stderr);
        let settings: Value = serde_json::from_str(&shown.stdout).unwrap();
        assert_eq!(settings["max_keys"]["value"], expected);
    }
}

#[test]
fn the_table_names_the_source_of_each_setting() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    std::fs::write(&file, "data = \"/var/lib/turnstile\"\n").unwrap();
    let mut command = turnstile(&["config", "show", "--log", "warn"]);
    let output = run(command.env("TURNSTILE_CONFIG", &file).env("TURNSTILE_SHARDS", "3"));
    let row = |key: &str| {
        let line =
            output.stdout.lines().find(|line| line.split_whitespace().next() == Some(key)).unwrap();
        line.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    assert_eq!(row("listen"), "listen 127.0.0.1:7878 default");
    assert_eq!(row("data"), format!("data /var/lib/turnstile file {}", file.display()));
    assert_eq!(row("shards"), "shards 3 environment TURNSTILE_SHARDS");
    assert_eq!(row("log"), "log warn flag --log");
    assert_eq!(row("expected_node"), "expected_node - default");
    assert_eq!(row("peers"), "peers - default");
    assert_eq!(row("enable_fault_injection"), "enable_fault_injection false default");
    assert_eq!(output.code, Some(0));
}

#[test]
fn the_config_flag_overrides_its_variable() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    std::fs::write(&file, "memory = true\nshards = 7\n").unwrap();
    let mut command = turnstile(&["config", "show", "--json", "--config", file.to_str().unwrap()]);
    assert_eq!(run_json(command.env("TURNSTILE_CONFIG", "/nowhere"))["shards"]["value"], 7);
}

#[test]
fn data_and_memory_override_each_other_by_source() {
    let both = |args: &[&str], variable: (&str, &str)| {
        run_json(turnstile(args).env(variable.0, variable.1))
    };
    let memory = both(&["config", "show", "--json", "--memory"], ("TURNSTILE_DATA", "/data"));
    assert_eq!(
        (&memory["data"]["overruledBy"], &memory["memory"]["overruledBy"]),
        (&"--memory".into(), &Value::Null)
    );
    let data = both(&["config", "show", "--json", "--data", "/data"], ("TURNSTILE_MEMORY", "true"));
    assert_eq!(
        (&data["memory"]["overruledBy"], &data["data"]["overruledBy"]),
        (&"--data".into(), &Value::Null)
    );
}

#[test]
fn an_id_of_digits_in_the_environment_stays_text() {
    let mut command = turnstile(&["config", "show", "--json", "--data", "/data"]);
    let settings = run_json(command.env("TURNSTILE_EXPECTED_NODE", "00000000000000e5"));
    assert_eq!(settings["expected_node"]["value"], "00000000000000e5");
}

#[test]
fn service_variables_of_kubernetes_are_ignored() {
    let mut command = turnstile(&["config", "check", "--memory"]);
    command.env("TURNSTILE_SERVICE_HOST", "10.0.0.1").env("TURNSTILE_SERVICE_PORT_GRPC", "7878");
    command
        .env("TURNSTILE_PORT", "tcp://10.0.0.1:7878")
        .env("TURNSTILE_PORT_7878_TCP_ADDR", "10.0.0.1");
    let output = run(&mut command);
    assert_eq!(
        (output.code, output.stdout.as_str(), output.stderr.as_str()),
        (Some(0), "ok\n", "")
    );
}

#[test]
fn the_example_in_deploy_is_valid() {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy/turnstile.toml");
    let output = run(turnstile(&["config", "check", "--config"]).arg(&example));
    assert_eq!(
        (output.code, output.stdout.as_str(), output.stderr.as_str()),
        (Some(0), "ok\n", "")
    );
}
