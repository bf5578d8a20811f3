//! No output repeats a secret or a long text, whichever setting or field has got it by mistake.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use turnstile_core::wire::v1;
use turnstile_embedded::settings::key::flag;
use turnstile_embedded::settings::table::ALL;
use turnstile_server::gateway::{Declared, Field, FieldMut, json_name};

use super::support::{RunningNode, run};
use crate::support::{send_request, temporary_directory, turnstile, wait_until};

const MARK: &str = "hunter2";

/// Nothing connects to these addresses.
fn mistakes() -> [String; 5] {
    [
        format!("https://127.0.0.1:1/v1?key={MARK}"),
        format!("me:{MARK}@127.0.0.1:1"),
        "x".repeat(20_000),
        format!("http://127.0.0.1:1/#{MARK}"),
        // A cut must not remove the `@` by which a password is found.
        format!("http://me:{}@127.0.0.1:1", MARK.repeat(30)),
    ]
}

#[track_caller]
fn check_hidden(output: &str) {
    assert!(!output.is_empty());
    let is_whole = |line: &&str| line.contains(MARK) || line.contains(&"x".repeat(5_000));
    let start = |line: &str| line.chars().take(300).collect::<String>();
    assert_eq!(output.lines().find(is_whole).map(start), None);
}

#[track_caller]
fn check_command(command: &mut Command) {
    let output = run(command);
    assert!(matches!(output.code, Some(0 | 2)), "{:?}: {}", output.code, output.stderr);
    check_hidden(&(output.stdout + &output.stderr));
}

#[test]
fn no_setting_is_printed_with_a_secret_or_at_any_length() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    for text in &mistakes() {
        let names = || ALL.iter().map(|key| key.name);
        let lines = names().chain([text.as_str()]).map(|name| format!("{name:?} = {text:?}\n"));
        fs::write(&file, lines.collect::<String>()).unwrap();
        // Both print the problems, too.
        for words in [&["config", "show"][..], &["config", "show", "--json"][..]] {
            let variable = |name: &str| (format!("TURNSTILE_{}", name.to_uppercase()), text);
            let flags = names().map(|name| format!("{}={text}", flag(name)));
            check_command(turnstile(words).args(flags));
            check_command(turnstile(words).envs(names().map(variable)));
            check_command(turnstile(words).arg("--config").arg(&file));
        }
        // Files are read only if all settings are valid.
        for flags in [&["--config"][..], &["--access-file"][..], &["--tls-cert", "--tls-key"][..]] {
            let flags = flags.iter().map(|flag| format!("{flag}={text}"));
            check_command(turnstile(&["config", "check", "--memory"]).args(flags));
        }
    }
}

/// An upstream in which one field has a text.
struct Case {
    in_file: Value,
    in_json: Value,
    flag: String,
}

/// A case for each field of `M`. `upstream` puts the fields of such an object into an upstream.
fn cases<M: Declared>(
    text: &str,
    required: &Value,
    upstream: impl Fn(Value) -> Value,
    flag: impl Fn(&str) -> String,
) -> Vec<Case> {
    let case = |field: &Field<M>| {
        let is_list = field.inspect(|place| matches!(place, FieldMut::List(_)));
        let with = |name: &str, fairness_by: &str| {
            let mut fields = required.clone();
            fields[name] = if is_list { json!([text]) } else { json!(text) };
            if field.key == "fairness_weights" {
                fields[fairness_by] = json!(["credential"]);
            }
            upstream(fields)
        };
        let name = match field.key {
            "rate_limits" => "limit".to_owned(),
            "routes" | "scopes" => field.key.trim_end_matches('s').to_owned(),
            key => key.replace('_', "-"),
        };
        Case {
            in_file: with(field.key, "fairness_by"),
            in_json: with(&json_name(field), "fairnessBy"),
            flag: flag(&format!("{name}={text}")),
        }
    };
    M::FIELDS.iter().map(case).collect()
}

const URL: &str = "https://a.example";

fn all_cases(text: &str) -> Vec<Case> {
    let own = cases::<v1::Upstream>(
        text,
        &json!({ "url": URL }),
        |text| text,
        |text| format!("--{text}"),
    );
    let of_routes = cases::<v1::UpstreamRoute>(
        text,
        &json!({ "path": "/a" }),
        |route| json!({ "url": URL, "routes": [route] }),
        |word| format!("--route=/a {word}"),
    );
    let of_scopes = cases::<v1::UpstreamScope>(
        text,
        &json!({ "name": "a" }),
        |scope| json!({ "url": URL, "scopes": [scope] }),
        |word| format!("--scope=a {word}"),
    );
    let of_batching = cases::<v1::Batching>(
        text,
        &json!({ "format": "json-array", "path": "/a" }),
        |batching| json!({ "url": URL, "batching": batching }),
        |word| format!("--batching-{word}").replace("-format=", "="),
    );
    [own, of_routes, of_scopes, of_batching].into_iter().flatten().collect()
}

fn as_toml(value: &Value) -> String {
    let joined = |parts: Vec<String>| parts.join(", ");
    match value {
        Value::Array(items) => format!("[{}]", joined(items.iter().map(as_toml).collect())),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{key} = {}", as_toml(value)));
            format!("{{ {} }}", joined(fields.collect()))
        }
        other => other.to_string(),
    }
}

#[tokio::test]
async fn no_field_of_an_upstream_is_printed_with_a_secret_or_at_any_length() {
    let node = RunningNode::in_memory();
    let directory = temporary_directory();
    let address = node.server.address();
    let file = directory.path().join("node.toml");
    for (index, text) in mistakes().iter().enumerate() {
        let mut entries = format!("memory = true\n[upstreams]\n{text:?} = {{ {text:?} = 1 }}\n");
        for (number, Case { in_file, in_json, flag }) in all_cases(text).iter().enumerate() {
            entries += &format!("u{number} = {}\n", as_toml(in_file));
            let headers = ["Content-Type: application/json"];
            let body = in_json.to_string();
            let put = send_request(address, "PUT", "/v1/upstreams/u", &headers, body.as_bytes());
            check_hidden(&put.await.json().to_string());
            // A flag takes a process of its own, so each field gets only some of the texts.
            if index < 2 || number % 3 == index % 3 {
                let mut command = turnstile(&["upstreams", "set", "u", "--node", &node.address]);
                check_command(command.args(required_with(flag)).arg(flag));
            }
        }
        fs::write(&file, entries).unwrap();
        check_command(turnstile(&["config", "check", "--config"]).arg(&file));
    }
    check_hidden(&node.server.log());
}

/// The flags without which the value of `flag` would not be looked at.
fn required_with(flag: &str) -> Vec<String> {
    let mut required = vec![format!("--url={URL}")];
    if flag.starts_with("--batching") {
        required.extend(["--batching=json-array", "--batching-path=/a"].map(str::to_owned));
    } else if flag.starts_with("--fairness-weights") {
        required.push("--fairness-by=credential".to_owned());
    }
    required.retain(|other| other.split('=').next() != flag.split('=').next());
    required
}

#[test]
fn a_mistyped_route_is_printed_without_its_key() {
    let mut command = turnstile(&["upstreams", "set", "bot", "--url=https://example.com"]);
    check_command(command.args(["--limit=1/s", &format!("--route=/bot1:{MARK}/** cots=2")]));
}

#[test]
fn a_log_in_json_has_no_secret_of_a_changed_file() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    let valid = "memory = true\nlisten = \"127.0.0.1:0\"\nlog_format = \"json\"\n";
    fs::write(&file, valid).unwrap();
    let node = RunningNode::start(turnstile(&["node", "--config"]).arg(&file));
    let [query, login, long, ..] = mistakes();
    let invalid = format!("gateway_url = {query:?}\nshards = {login:?}\n{long} = 1\n");
    fs::write(&file, format!("{valid}{invalid}")).unwrap();
    wait_until("the file is refused", || node.server.log().contains("gateway_url is"));
    let log = node.server.log();
    check_hidden(&log);
    assert!(log.lines().all(|line| serde_json::from_str::<Value>(line).is_ok()), "{log}");
}

#[test]
fn a_comma_in_a_secret_does_not_split_it_out_of_its_url() {
    for url in ["http://me:MARKED,x@127.0.0.1:1", "https://127.0.0.1:1/?a=1,2&key=MARKED"] {
        let flags = ["--memory", "--peer-listen=127.0.0.1:1", "--peers", url];
        let output = run(turnstile(&["config", "check"]).args(flags));
        output.check_refused(&["--peers has"]);
        assert!(!output.stderr.contains("MARKED"), "{}", output.stderr);
    }
}
