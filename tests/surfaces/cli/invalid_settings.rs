//! Invalid settings: each error names the source, the value and the rule.

use super::support::run;
use crate::support::{temporary_directory, turnstile};

/// The errors of `config check` for a file, environment variables and flags.
fn config_errors(file: &str, variables: &[(&str, &str)], flags: &[&str]) -> Vec<String> {
    let directory = temporary_directory();
    std::fs::write(directory.path().join("node.toml"), file).unwrap();
    let mut command = turnstile(&["config", "check", "--config", "node.toml"]);
    let output =
        run(command.args(flags).envs(variables.iter().copied()).current_dir(directory.path()));
    assert_eq!((output.code, output.stdout.as_str()), (Some(2), ""), "{}", output.stderr);
    output.stderr.lines().map(|line| line.trim_start_matches("turnstile: ").to_owned()).collect()
}

#[test]
fn an_unknown_key_is_refused_with_a_suggestion() {
    let file = "memory = true\nshardz = 2\ncolour = \"red\"\n";
    let errors = config_errors(file, &[], &[]);
    assert_eq!(
        errors,
        [
            "node.toml: colour is not a setting",
            "node.toml: shardz is not a setting; did you mean shards?"
        ]
    );
}

#[test]
fn an_unknown_variable_is_refused_with_a_suggestion() {
    let errors = config_errors(
        "memory = true",
        &[("TURNSTILE_SHARDZ", "2"), ("TURNSTILE_COLOUR", "red")],
        &[],
    );
    let colour = "warning: TURNSTILE_COLOUR in the environment is not a setting, and is ignored";
    let shards =
        "TURNSTILE_SHARDZ in the environment is not a setting; did you mean TURNSTILE_SHARDS?";
    assert_eq!(errors, [colour, shards]);
}

#[test]
fn the_former_key_of_a_setting_has_no_variable_and_no_flag() {
    let errors = config_errors("memory = true", &[("TURNSTILE_MAX_CONNECTIONS", "2")], &[]);
    let expected = "TURNSTILE_MAX_CONNECTIONS in the environment is not a setting; did you mean \
                    TURNSTILE_MAX_KEYS?";
    assert_eq!(errors, [expected]);
    let errors = config_errors("memory = true", &[], &["--max-connections=2"]);
    assert!(errors[0].contains("unexpected argument '--max-connections"), "{errors:?}");
}

#[test]
fn a_file_must_not_have_both_keys_of_a_setting() {
    let errors = config_errors("memory = true\nmax_connections = 1\nmax_keys = 2", &[], &[]);
    let expected = "node.toml: max_connections is the former name of max_keys, which is set too; \
                    remove max_connections";
    assert_eq!(errors, [expected]);
}

#[test]
fn invalid_values_are_refused_with_source_value_and_rule() {
    let file = "data = \"\"\nlisten = \"node:7878\"\nshards = 0\nmax_keys = \
                \"5k\"\nexpected_node = 17\nlog = [1]\n";
    let variables =
        [("TURNSTILE_MAX_WAITERS_PER_CONNECTION", "many"), ("TURNSTILE_LOG_FORMAT", "xml")];
    let flags = ["--max-in-flight", "-1", "--strict-limits=maybe"];
    let filter =
        "off, error, warn, info, debug or trace, or a list such as \"info,openraft=debug\"";
    let expected = [
        "node.toml: listen is \"node:7878\"; it must be an IP address and a port, such as \
         127.0.0.1:7878 or [::1]:7878",
        "node.toml: data is \"\"; it must be the path of a directory, such as /var/lib/turnstile \
         or ~/turnstile, without variables",
        "node.toml: expected_node is 17; it must be a node id of 16 hexadecimal digits, in quotes \
         if it is in a file",
        "node.toml: shards is 0; it must be a whole number from 1 to 65535",
        "TURNSTILE_MAX_WAITERS_PER_CONNECTION is \"many\"; it must be a whole number from 1",
        "node.toml: max_keys is \"5k\"; it must be a whole number from 1",
        "--max-in-flight is -1; it must be a whole number from 1",
        "--strict-limits is \"maybe\"; it must be true or false",
        &format!("node.toml: log is a list; it must be {filter}"),
        "TURNSTILE_LOG_FORMAT is \"xml\"; it must be text or json",
    ];
    assert_eq!(config_errors(file, &variables, &flags), expected);
}

#[test]
fn a_name_that_is_empty_long_or_not_printable_is_refused() {
    let long = "n".repeat(254);
    for name in ["", " ", long.as_str(), "a\nb", "a\u{1b}[2J", "a\u{202e}b"] {
        let errors = config_errors("memory = true", &[], &["--name", name]);
        let [error] = errors.as_slice() else { panic!("{errors:?}") };
        assert!(error.starts_with("--name is ") && error.contains("1 to 253 printable"), "{error}");
    }
    let longest = run(turnstile(&["config", "check", "--memory", "--name"]).arg("é".repeat(253)));
    assert_eq!(longest.code, Some(0), "{}", longest.stderr);
}

#[test]
fn a_misspelt_log_level_is_refused() {
    for filter in ["inof", "info,debug", "openraft=", "=info", ""] {
        let errors = config_errors("memory = true", &[], &["--log", filter]);
        assert!(
            errors.len() == 1
                && errors[0].starts_with(&format!("--log is {filter:?}; it must be off, error")),
            "{errors:?}"
        );
    }
}

#[test]
fn exactly_one_of_data_and_memory_is_required() {
    let errors = config_errors("", &[], &[]);
    assert!(
        errors.len() == 1 && errors[0].starts_with("no storage is set; set --data DIRECTORY"),
        "{errors:?}"
    );
    let both = "--data and --memory are both set; the log is either in a directory or in memory, \
                so remove one of them";
    assert_eq!(config_errors("", &[], &["--memory", "--data", "x"]), [both]);
}

#[test]
fn a_non_breaking_space_is_named_as_the_cause() {
    for line in
        ["memory\u{a0}= true", "memory =\u{a0}true", "\u{a0}memory = true", "name = 'a'\u{a0}"]
    {
        let errors = config_errors(line, &[], &[]);
        assert!(errors[0].contains("non-breaking space"), "{line:?}: {errors:?}");
    }
}

#[test]
fn a_file_that_is_not_toml_is_refused_with_line_and_column() {
    let errors = config_errors("memory = true\nshards = \n", &[], &[]);
    assert!(
        errors.len() == 1 && errors[0].starts_with("node.toml, line 2, column 10: not TOML: "),
        "{errors:?}"
    );
}

#[test]
fn an_unreadable_file_is_refused_with_the_setting_that_names_it() {
    let by_flag = run(&mut turnstile(&["config", "check", "--config", "/nowhere.toml"]));
    assert_eq!((by_flag.code, by_flag.stderr.lines().count()), (Some(2), 1), "{}", by_flag.stderr);
    assert!(
        by_flag.stderr.starts_with("turnstile: --config: cannot read /nowhere.toml: No such file"),
        "{}",
        by_flag.stderr
    );
    let by_variable =
        run(turnstile(&["config", "check", "--memory"]).env("TURNSTILE_CONFIG", "/nowhere.toml"));
    assert!(
        by_variable.stderr.starts_with("turnstile: TURNSTILE_CONFIG: cannot read"),
        "{}",
        by_variable.stderr
    );
}

#[test]
fn a_node_with_invalid_settings_does_not_start() {
    let directory = temporary_directory();
    let data = directory.path().join("data");
    let output = run(turnstile(&["node", "--shards", "0", "--data"]).arg(&data));
    assert_eq!((output.code, output.stdout.as_str()), (Some(2), ""));
    assert_eq!(
        output.stderr,
        "turnstile: --shards is 0; it must be a whole number from 1 to 65535\n"
    );
    assert!(!data.exists());
}
