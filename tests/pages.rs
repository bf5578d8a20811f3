//! The pages tell the truth: their programs and commands run, their links and folders exist, and
//! their tables match the code.
//!
//! In the output of a command digits, ids and spaces may differ, `…` stands for any text, and lines
//! may be missing. Arguments of `make` must be targets; nothing is made.

#![allow(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a test stops at the first surprise"
)]

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

mod support {
    pub(crate) mod knowledge_provider;
    pub(crate) mod process;
    pub(crate) mod server_process;
}

use serde_json::{Value, json};
use support::knowledge_provider;
use support::process::{remove_settings, turnstile};
use support::server_process::ServerProcess;
use turnstile::api::{ACCESS_RULES, AccessRule, Needed};

/// Each page with its largest size in bytes.
const PAGES: [(&str, usize); 35] = [
    ("README.md", 10_240),
    ("ARCHITECTURE.md", 25_000),
    ("CHANGELOG.md", 8_192),
    ("examples/README.md", 14_336),
    ("proto/README.md", 8_192),
    ("deploy/README.md", 20_480),
    ("deploy/gateway.md", 8_192),
    ("deploy/security.md", 12_288),
    ("SECURITY.md", 4_096),
    ("deploy/allocations.md", 6_144),
    ("deploy/batching.md", 8_192),
    ("deploy/packages/README.md", 4_096),
    ("docs/operations/upgrading.md", 20_480),
    ("docs/operations/kubernetes.md", 12_288),
    ("docs/operations/recovery.md", 8_192),
    ("docs/operations/state.md", 10_240),
    ("docs/job-systems.md", 6_144),
    ("docs/job-systems/temporal-typescript.md", 10_240),
    ("docs/job-systems/temporal-python.md", 10_240),
    ("docs/job-systems/bullmq.md", 6_144),
    ("docs/job-systems/celery.md", 8_192),
    ("examples/connectors-worker/README.md", 4_096),
    ("docs/headroom.md", 6_144),
    ("docs/tickets.md", 6_144),
    ("docs/guard.md", 6_144),
    ("docs/local-node.md", 8_192),
    ("docs/default-client.md", 4_096),
    ("docs/values.md", 6_144),
    ("docs/internals/healing.md", 8_192),
    ("docs/internals/formats.md", 8_192),
    ("tests/README.md", 12_288),
    ("tests/releases/README.md", 4_096),
    ("clients/python/README.md", 13_312),
    ("clients/typescript/README.md", 13_312),
    ("deploy/turnstile.toml", 8_192),
];

/// The address of a node in the pages.
const DEFAULT_ADDRESS: &str = "127.0.0.1:7878";

/// Commands that are not run, because they need another cluster or a tool that may be missing.
const NOT_RUN: [&str; 4] =
    ["grpcurl ", "turnstile node ", "turnstile proxy", "turnstile force-new-cluster "];

/// A provider in the pages. One of this test answers instead.
const PROVIDER: &str = "https://kp.example.com";

/// The pages whose commands run here. The clients' tests run those of their own pages.
fn pages() -> impl Iterator<Item = (&'static str, String)> {
    let is_own = |page: &&str| page.ends_with(".md") && !page.starts_with("clients/");
    PAGES.iter().map(|(page, _)| *page).filter(is_own).map(|page| (page, read(page)))
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn binary() -> PathBuf {
    PathBuf::from(env!("CARGO_BIN_EXE_turnstile"))
}

/// The blocks of a language in a page, without their fences.
fn blocks<'a>(page: &'a str, language: &str) -> Vec<Vec<&'a str>> {
    let (mut blocks, mut open): (Vec<Vec<&str>>, Option<bool>) = (Vec::new(), None);
    for line in page.lines() {
        match (line.trim_start().strip_prefix("```"), open) {
            (Some(begins), None) => {
                open = Some(begins == language);
                if begins == language {
                    blocks.push(Vec::new());
                }
            }
            (Some(_), Some(_)) => open = None,
            (None, Some(true)) => blocks.last_mut().unwrap().push(line),
            (None, _) => {}
        }
    }
    blocks
}

#[test]
fn rust_blocks_are_parts_of_examples_and_every_example_runs() {
    let files: Vec<PathBuf> = std::fs::read_dir(root().join("examples"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
        .collect();
    let lines = |text: &str| text.lines().map(|line| line.trim().to_owned()).collect::<Vec<_>>();
    let sources: Vec<Vec<String>> =
        files.iter().map(|file| lines(&std::fs::read_to_string(file).unwrap())).collect();
    let mut count = 0;
    for (page, text) in pages() {
        for block in blocks(&text, "rust") {
            count += 1;
            let block = lines(&block.join("\n"));
            let is_part =
                |source: &Vec<String>| source.windows(block.len()).any(|part| part == block);
            assert!(sources.iter().any(is_part), "{page}: no example has these lines: {block:#?}");
        }
    }
    assert!(count >= 4, "only {count}");
    let node =
        ServerProcess::start(&mut turnstile(&["node", "--memory", "--listen", "127.0.0.1:0"]));
    for file in files {
        let example = binary().parent().unwrap().join("examples").join(file.file_stem().unwrap());
        assert!(example.exists(), "{example:?} is missing; build it with cargo test");
        let nodes = node.address().to_string();
        let run =
            Command::new(&example).env("TURNSTILE_NODES", nodes).stdin(Stdio::null()).output();
        let run = run.unwrap();
        assert!(run.status.success(), "{example:?}: {}", String::from_utf8_lossy(&run.stderr));
    }
}

#[test]
fn settings_in_the_pages_are_valid() {
    let home = tempfile::tempdir().unwrap();
    let blocks: Vec<String> = pages()
        .flat_map(|(_, text)| {
            blocks(&text, "toml").iter().map(|block| block.join("\n")).collect::<Vec<_>>()
        })
        .collect();
    assert!(!blocks.is_empty());
    for block in blocks {
        let file = home.path().join("turnstile.toml");
        std::fs::write(&file, &block).unwrap();
        let command = format!("turnstile config check --no-files --config {}", file.display());
        let (output, code) = bash(home.path(), "", &command);
        assert_eq!(code, Some(0), "{block}: {output}");
    }
}

#[test]
fn the_table_of_settings_has_every_setting_and_its_default() {
    let home = tempfile::tempdir().unwrap();
    let (output, _) = bash(home.path(), "", "turnstile config show --json --memory");
    let settings: Value = serde_json::from_str(&output).unwrap();
    let page = read("deploy/README.md");
    let current =
        settings.as_object().unwrap().iter().filter(|(_, row)| row.get("replacedBy").is_none());
    for (key, setting) in current {
        let row = page.lines().find(|line| line.starts_with(&format!("| `{key}` |")));
        let row = row.unwrap_or_else(|| panic!("deploy/README.md has no row for {key}"));
        // `shards` and `threads` depend on the machine, and `memory` was set above.
        let is_fixed = setting["source"] == "default" && !setting["value"].is_null();
        if is_fixed && key != "shards" && key != "threads" {
            let default = format!("| `{}` |", setting["value"]);
            assert!(row.contains(&default), "{key} has the default {default}: {row}");
        }
    }
}

#[test]
fn the_table_of_roles_has_every_rule() {
    let rows = ACCESS_RULES.iter().map(|AccessRule { method, path, needs, .. }| {
        let call = format!("{method} {path}");
        let may_call = match needs {
            Needed::Nothing => "yes | yes | yes | yes",
            Needed::AnyRole => "no | yes | yes | yes",
            Needed::Client => "no | yes | no | yes",
            Needed::Reader => "no | no | yes | yes",
            Needed::Operator => "no | no | no | yes",
        };
        format!("| `{}` | {may_call} |\n", call.trim_start_matches("* "))
    });
    let table: String = rows.collect();
    assert!(read("deploy/security.md").ends_with(&table), "the table must be:\n{table}");
}

#[test]
fn commands_print_what_the_pages_show() {
    let home = tempfile::tempdir().unwrap();
    let mut count = 0;
    let provider = start_provider();
    for (page, text) in pages() {
        for block in blocks(&text, "") {
            // Each block starts with unused limits.
            let args = ["node", "--memory", "--listen", "127.0.0.1:0", "--log", "warn"];
            let allowed = ["--gateway-allow-hosts", "127.0.0.1"];
            let node = ServerProcess::start(turnstile(&args).args(allowed));
            let address = node.address().to_string();
            for (command, expected) in commands_of(&block) {
                count += 1;
                if let Some(targets) = command.strip_prefix("make ") {
                    targets
                        .split("&&")
                        .for_each(|target| check_target(target.trim().trim_start_matches("make ")));
                } else if !NOT_RUN.iter().any(|begin| command.starts_with(begin)) {
                    let command = command.replace(PROVIDER, &provider);
                    let (output, code) = bash(home.path(), &address, &command);
                    let output = output.replace(&provider, PROVIDER);
                    check_output(&format!("{page}: {command}"), &expected, &output, code);
                }
            }
        }
    }
    assert!(count >= 12, "only {count}");
}

#[test]
fn pages_are_short_and_their_links_exist() {
    for (page, max) in PAGES {
        let text = read(page);
        assert!(text.len() <= max, "{page} has {} bytes, at most {max} are allowed", text.len());
        let folder = root().join(page).parent().unwrap().to_owned();
        for (number, line) in text.lines().enumerate() {
            let may_be_long = line.starts_with(['|', '$', '!'])
                || line.contains("](")
                || line.contains("--json '{");
            let columns = line.chars().count();
            assert!(columns <= 100 || may_be_long, "{page}:{}: {columns} columns", number + 1);
            for link in line.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
                let path = link.split('#').next().unwrap();
                let is_local = !path.is_empty() && !path.contains("://");
                assert!(!is_local || folder.join(path).exists(), "{page}: {link} does not exist");
            }
        }
    }
}

#[test]
fn the_architecture_names_only_what_exists() {
    let text = read("ARCHITECTURE.md");
    let mut count = 0;
    for name in text.split('`').skip(1).step_by(2) {
        let tops = ["src", "tests", "clients", "proto", "deploy", "benches", "examples", "docs"];
        let is_path = tops.contains(&name.split('/').next().unwrap());
        if is_path {
            count += 1;
            let exists = root().join(name).exists() || root().join(format!("{name}.rs")).exists();
            assert!(exists, "ARCHITECTURE.md names {name}, which does not exist");
        }
    }
    assert!(count >= 30, "only {count}");
}

/// Starts a provider that answers queries, and requests with ids. Returns its URL.
fn start_provider() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = BufReader::new(stream.unwrap());
            let (mut line, mut length) = (String::new(), 0);
            while stream.read_line(&mut line).unwrap_or(0) > 2 {
                let value = line.to_ascii_lowercase();
                if let Some(value) = value.strip_prefix("content-length:") {
                    length = value.trim().parse().unwrap();
                }
                line.clear();
            }
            let mut body = vec![0; length];
            stream.read_exact(&mut body).unwrap();
            let request: Value = serde_json::from_slice(&body).unwrap();
            let item = |id: &Value| json!({ "id": id });
            let answer = match request["ids"].as_array() {
                Some(ids) => json!({ "items": ids.iter().map(item).collect::<Vec<_>>() }),
                None => knowledge_provider::answer(&request),
            };
            let answer = answer.to_string();
            let head = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close";
            let response = format!("{head}\r\nContent-Length: {}\r\n\r\n{answer}", answer.len());
            stream.get_mut().write_all(response.as_bytes()).unwrap();
        }
    });
    url
}

/// The commands of a block with their expected output. They begin with `$ ` and may continue in
/// indented lines.
fn commands_of(block: &[&str]) -> Vec<(String, Vec<String>)> {
    let mut commands: Vec<(String, Vec<String>)> = Vec::new();
    for line in block {
        if let Some(command) = line.strip_prefix("$ ") {
            commands.push((command.to_owned(), Vec::new()));
        } else if let Some((command, output)) = commands.last_mut() {
            let is_open = command.matches('\'').count() % 2 == 1 || command.ends_with('\\');
            let continues = output.is_empty() && is_open;
            if continues && line.starts_with("    ") {
                command.push_str(&format!("\n{line}"));
            } else {
                output.push((*line).to_owned());
            }
        }
    }
    commands
}

fn check_target(words: &str) {
    let words: Vec<&str> = words.split_whitespace().collect();
    let run = Command::new("make").arg("-n").args(&words).current_dir(root()).output().unwrap();
    assert!(run.status.success(), "make {words:?}: {}", String::from_utf8_lossy(&run.stderr));
}

/// Runs a command in a shell. Returns what it prints, errors included, and its exit code.
fn bash(home: &Path, address: &str, command: &str) -> (String, Option<i32>) {
    let path =
        format!("{}:{}", binary().parent().unwrap().display(), std::env::var("PATH").unwrap());
    let mut bash = Command::new("bash");
    remove_settings(&mut bash);
    if !address.is_empty() {
        bash.env("TURNSTILE_NODES", address);
    }
    let command = format!("exec 2>&1; {}", command.replace(DEFAULT_ADDRESS, address));
    let run = bash
        .args(["-c", &command])
        .env("PATH", path)
        .current_dir(home)
        .stdin(Stdio::null())
        .output()
        .unwrap();
    (String::from_utf8_lossy(&run.stdout).into_owned(), run.status.code())
}

/// Fails unless every expected line is in the output, in order.
fn check_output(command: &str, expected: &[String], output: &str, code: Option<i32>) {
    let mut lines = output.lines().map(shape);
    for line in expected.iter().filter(|line| !line.trim().is_empty()) {
        let wanted = shape(line);
        let parts: Vec<&str> = wanted.split('…').collect();
        let fits = |line: String| {
            let mut rest = line.as_str();
            parts
                .iter()
                .all(|part| rest.find(part).map(|at| rest = &rest[at + part.len()..]).is_some())
        };
        assert!(
            lines.any(fits),
            "$ {command}\nexit code {code:?}, and no line like {line:?} in\n{output}"
        );
    }
    assert!(code.is_some_and(|code| code < 2), "$ {command}\nexit code {code:?}\n{output}");
}

/// A line without what differs between runs: numbers and ids become `#`, spaces one space.
fn shape(line: &str) -> String {
    let is_part = |letter: char| letter.is_ascii_hexdigit() || letter == '.' || letter == '-';
    let words = line.split_inclusive(|letter: char| {
        !is_part(letter) && !letter.is_alphanumeric() && letter != '_'
    });
    let word = |word: &str| {
        let (body, end) = match word.chars().last() {
            Some(last) if !is_part(last) && !last.is_alphanumeric() && last != '_' => {
                word.split_at(word.len() - last.len_utf8())
            }
            _ => (word, ""),
        };
        let is_id = body.len() >= 8 && body.chars().all(is_part);
        let has_digit = body.chars().any(|letter| letter.is_ascii_digit());
        format!("{}{end}", if is_id || has_digit { "#" } else { body })
    };
    words.map(word).collect::<String>().split_whitespace().collect::<Vec<_>>().join(" ")
}
