//! Files and values as people save and type them: each gives the result of the clean one.

use std::fs;

use serde_json::{Value, json};

use super::support::{RunningNode, run};
use crate::support::{temporary_directory, turnstile};

const LISTEN: &str = "--listen=127.0.0.1:0";

#[test]
fn a_limit_and_a_connection_have_several_spellings() {
    let node = RunningNode::in_memory();
    for (limit, seconds) in [("100/s", 1), ("100/min", 60), ("100/1h30m", 5_400), ("100/60S", 60)] {
        node.succeed(&format!("limits set slack/acme --limit {limit} --replace-all"));
        for key in ["slack/acme", "--platform=slack/acme", "--connection=slack/acme"] {
            let set = &node.json(&["limits", "get", "--json", key])["rateLimits"][0];
            let read = (set["requestCount"].as_u64(), set["windowSeconds"].as_f64());
            assert_eq!(read, (Some(100), Some(seconds.into())), "{limit} {key}");
        }
    }
    assert!(node.run(&["pause", "slack/*"]).stderr.contains("* is no pattern here"));
    for (args, cause) in [
        (["slack/acme", "--limit=100/1M"], "minutes or months: write m or d"),
        (["slack/acme", "--limit=1,000/h"], "such as 10000"),
        (["slack", "--limit=1/h"], "such as slack/acme"),
    ] {
        node.run(&[&["limits", "set"], &args[..]].concat()).check_refused(&[cause]);
    }
}

#[test]
fn the_word_headroom_is_stored_as_a_reserve_and_a_pace() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    let text = r#"
        [limits]
        "file/text" = "50/m:headroom"
        "file/table" = { request_count = 50, window = "1m", headroom = true }
    "#;
    fs::write(&file, text).unwrap();
    let node = RunningNode::start(turnstile(&["node", "--memory", LISTEN, "--config"]).arg(&file));
    node.succeed("limits set clean/c --limit 50/m:reserve=5:pace");
    node.succeed("limits set flag/c --limit 50/m:headroom");
    let read = |name: &str| node.json(&["limits", "get", "--json", name])["rateLimits"].clone();
    for name in ["file/text", "file/table", "flag/c"] {
        assert_eq!(read(name), read("clean/c"), "{name}");
    }
}

#[test]
fn rates_reserves_dates_presets_and_lists_of_limits_are_read_as_meant() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    let text = r#"
        [limits]
        "file/text" = "1/s, 90/m:reserve=10%"
        "file/table" = ["1/s", { request_count = 90, window = "1m", headroom.reserve = "10%" }]
        [allocations]
        file = { rate = "30/min", leasable = "80%" }
        [pauses]
        "a/date" = { until = 2130-01-31T06:00Z }
        "a/text" = { until = "2130-01-31 07:00+01:00" }
        [upstreams.file]
        url = "https://a.example"
        rate_limits = "1/s, 90/m:reserve=10%"
        [upstreams.github]
        preset = "github"
        max_wait = "30s"
    "#;
    fs::write(&file, text).unwrap();
    let node = RunningNode::start(turnstile(&["node", "--memory", LISTEN, "--config"]).arg(&file));
    node.succeed("limits set clean/c --limit 1/s --limit 90/m:reserve=9");
    let limits = "--limit=1/s, 90/m:reserve=10%";
    node.run(&["limits", "set", "flag/c", limits]);
    node.run(&["upstreams", "set", "flag", "--url=https://a.example", limits]);
    let read =
        |kind: &str, name: &str| node.json(&[kind, "get", "--json", name])["rateLimits"].clone();
    let clean = read("limits", "clean/c");
    for name in ["file/text", "file/table", "flag/c"] {
        assert_eq!(read("limits", name), clean, "{name}");
    }
    // An upstream is shown without the defaults of its limits.
    node.succeed("upstreams set clean --url https://a.example --limit 1/s --limit 90/m:reserve=9");
    for name in ["file", "flag"] {
        assert_eq!(read("upstreams", name), read("upstreams", "clean"), "{name}");
    }
    assert!(node.succeed("allocations list").contains("0.5 per second"));
    assert!(node.succeed("allocations set api --rate 100/s").contains("100 per second"));
    node.run(&["allocations", "set", "api", "--rate=fast"]).check_refused(&["such as 100, 100/s"]);

    node.succeed("upstreams set hub --preset github --max-wait 30s");
    let [declared, set] =
        ["github", "hub"].map(|name| node.json(&["upstreams", "get", "--json", name]));
    for field in ["url", "rateLimits", "routes", "maxWaitSeconds"] {
        assert_eq!(declared[field], set[field], "{field}");
    }
    let misplaced = directory.path().join("misplaced.toml");
    fs::write(&misplaced, "preset = \"github\"\n[upstreams.a]\npreset = \"hub\"\n").unwrap();
    run(turnstile(&["config", "check", "--memory", "--config"]).arg(&misplaced)).check_refused(&[
        "such as [upstreams.github]",
        "upstreams.a.preset: is \"hub\"; it must be",
    ]);
}

#[test]
fn the_address_of_a_node_may_be_a_url() {
    let node = RunningNode::in_memory();
    for nodes in [format!("http://{}/", node.address), format!("\"{}, \"", node.address)] {
        let output = run(turnstile(&["status"]).env("TURNSTILE_NODES", &nodes));
        assert_eq!(output.code, Some(0), "{nodes}: {}", output.stderr);
    }
}

#[test]
fn a_settings_file_is_read_as_editors_save_it() {
    let home = temporary_directory();
    let text = "\u{feff}data = \"~/ledger\"\r\ncold_start_hold = \"1d\"\r\n\
        client_timeout = \"1.5s\"\r\n\
        [limits]\r\n\"p/c\" = \"500/min\"\r\n\
        [upstreams.a]\r\nurl = \"https://a.example\"\r\nrate_limits = [\"500/60s\"]\r\n\
        [upstreams.b]\r\nurl = \"https://b.example\"\r\n\
        rate_limits = [{ request_count = 500, window_seconds = 60 }]\r\n";
    let wide: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [text.as_bytes(), &wide] {
        fs::write(home.path().join("node.toml"), bytes).unwrap();
        let mut command = turnstile(&["node", LISTEN, "--config=node.toml"]);
        let node = RunningNode::start(command.current_dir(&home).env("HOME", home.path()));
        for [kind, name] in [["limits", "p/c"], ["upstreams", "a"], ["upstreams", "b"]] {
            let limit = &node.json(&[kind, "get", "--json", name])["rateLimits"][0];
            assert_eq!(
                [&limit["requestCount"], &limit["windowSeconds"]],
                [&json!(500), &json!(60.0)]
            );
        }
        assert!(home.path().join("ledger/identity").exists() && !home.path().join("~").exists());
    }
}

#[test]
fn a_switch_may_have_a_value() {
    let node = RunningNode::in_memory();
    let set = |switch| node.run(&["upstreams", "set", "a", "--url=https://a.example", switch]);
    for (switch, is_on) in [
        ("--no-caller-queues=yes", true),
        ("--no-caller-queues=Off", false),
        ("--no-caller-queues=1", true),
        ("--early-events=true", false),
    ] {
        assert_eq!(set(switch).code, Some(0), "{switch}");
        let upstream = node.json(&["upstreams", "get", "--json=on", "a"]);
        assert_eq!(upstream["noCallerQueues"] == true, is_on, "{switch}");
    }
    set("--no-caller-queues=maybe").check_refused(&["'maybe'", "it must be true or false"]);
    // A switch without a value does not take the next argument for one.
    let mixed = ["upstreams", "set", "--early-events", "b", "--url=https://b.example", "--json=1"];
    assert_eq!(node.json(&mixed), json!({ "hasReplaced": false }));
    assert_eq!(node.json(&["upstreams", "get", "--json", "b"])["earlyEvents"], true);
}

#[test]
fn variables_may_be_empty_or_belong_to_another_product() {
    let check = |variables: &[(&str, &str)]| {
        let mut command = turnstile(&["config", "check"]);
        run(command.env("TURNSTILE_MEMORY", "1").envs(variables.iter().copied()))
    };
    let empty = ["TURNSTILE_DATA", "TURNSTILE_CONFIG", "TURNSTILE_PEERS"].map(|name| (name, ""));
    let output = check(&empty);
    assert_eq!((&*output.stdout, &*output.stderr), ("ok\n", ""));
    let output = check(&[("TURNSTILE_TEST_WRITE", "1"), ("TURNSTILE_TEST_THREADS", "x")]);
    assert_eq!((&*output.stdout, &*output.stderr), ("ok\n", ""));
    let output = check(&[("TURNSTILE_SECRET_KEY", "0x4AAA"), ("TURNSTILE_SITE_KEY", "0x4BBB")]);
    assert_eq!((&*output.stdout, output.stderr.matches("is ignored").count()), ("ok\n", 2));
    assert!(!output.stderr.contains("0x4"), "{}", output.stderr);
    check(&[("TURNSTILE_LISTN", "127.0.0.1:1")]).check_refused(&["did you mean TURNSTILE_LISTEN?"]);
}

#[test]
fn the_entries_of_a_list_have_no_spaces() {
    let node = RunningNode::in_memory();
    let lists = ["--model-groups", "a, b", "--limit-by", "credential, model"];
    node.run(&[&["upstreams", "set", "u", "--url=https://a.example"], &lists[..]].concat());
    let upstream = node.json(&["upstreams", "get", "--json", "u"]);
    let lists: [&Value; 2] = [&upstream["modelGroups"], &upstream["limitBy"]];
    assert_eq!(lists, [&json!(["a", "b"]), &json!(["credential", "model"])]);
}

#[test]
fn an_export_and_a_token_may_have_a_byte_order_mark() {
    let home = temporary_directory();
    let made = run(&mut turnstile(&["token", "operator", "me"])).stdout;
    let [token, line] = [1, 3].map(|number| made.lines().nth(number).unwrap().trim());
    let save = |name: &str, text: &str| {
        let path = home.path().join(name);
        fs::write(&path, format!("\u{feff}{text}\r\n")).unwrap();
        path.display().to_string()
    };
    let access = save("access", &format!("{line}  # until March"));
    let node =
        RunningNode::start(&mut turnstile(&["node", "--memory", LISTEN, "--access-file", &access]));
    let token = format!("--token-file={}", save("token", token));
    node.succeed(&format!("limits set p/c --limit 1/h {token}"));
    let export = save("export.json", &node.succeed(&format!("export {token}")));
    node.succeed(&format!("limits delete p/c {token}"));
    node.succeed(&format!("import {export} {token}"));
    node.succeed(&format!("limits get p/c {token}"));
}

#[test]
fn a_check_does_not_pass_a_file_that_it_cannot_read() {
    let home = temporary_directory();
    let missing = home.path().join("missing").display().to_string();
    let args = ["config", "check", "--memory", "--access-file", &missing];
    run(&mut turnstile(&args)).check_refused(&["cannot read", &missing]);
    assert_eq!(run(turnstile(&args).arg("--no-files")).stdout, "ok\n");
    run(&mut turnstile(&["check", &missing])).check_refused(&[&missing]);
}
