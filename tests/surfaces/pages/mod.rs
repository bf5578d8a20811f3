//! The pages tell the truth: their programs and commands run, their links and the files that they
//! name exist, and a reader of the README can reach all of them.
//!
//! In the output of a command digits, ids and spaces may differ, `…` stands for any text, and lines
//! may be missing. Arguments of `make` must be targets; nothing is made.

mod troubleshooting;

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::support::{
    ServerProcess, TEST_BUILD, answer, binary, memory_node, remove_settings, temporary_directory,
};

/// Folders with what was built or installed. Their pages are not ours.
const NOT_OURS: [&str; 4] = ["target", "node_modules", "build", "dist"];

/// The pages that guide contributors through the code.
const CODE_MAPS: [&str; 6] = [
    "ARCHITECTURE.md",
    "docs/internals/contributing.md",
    "docs/internals/design.md",
    "docs/internals/releasing.md",
    "docs/internals/testing.md",
    "docs/internals/time.md",
];

/// The address of a node in the pages.
const DEFAULT_ADDRESS: &str = "127.0.0.1:7878";

/// Commands that are not run, because they need another cluster or a tool that may be missing.
const NOT_RUN: [&str; 4] =
    ["grpcurl ", "turnstile node ", "turnstile proxy", "turnstile force-new-cluster "];

/// A provider in the pages. One of this test answers instead.
const PROVIDER: &str = "https://kp.example.com";

/// Every Markdown page of the repository, by its path from the root.
fn all_pages() -> BTreeSet<String> {
    let mut pages = BTreeSet::new();
    let mut folders = vec![root().to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') || NOT_OURS.contains(&name.as_str()) {
                continue;
            }
            if entry.file_type().unwrap().is_dir() {
                folders.push(entry.path());
            } else if name.ends_with(".md") {
                pages.insert(entry.path().strip_prefix(root()).unwrap().display().to_string());
            }
        }
    }
    pages
}

/// The pages whose commands run here. The clients' tests run those of their own pages.
fn pages() -> impl Iterator<Item = (String, String)> {
    all_pages().into_iter().filter(|page| !page.starts_with("clients/")).map(|page| {
        let text = read(&page);
        (page, text)
    })
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The blocks of a language in a page, without their fences.
fn blocks<'a>(page: &'a str, language: &str) -> Vec<Vec<&'a str>> {
    let mut blocks: Vec<Vec<&str>> = Vec::new();
    let mut open: Option<bool> = None;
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

fn examples() -> Vec<PathBuf> {
    std::fs::read_dir(root().join("examples"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
        .collect()
}

#[test]
fn rust_blocks_are_parts_of_examples() {
    let lines = |text: &str| text.lines().map(|line| line.trim().to_owned()).collect::<Vec<_>>();
    let files = examples().into_iter().chain([root().join("tests/surfaces/rust_worker/manual.rs")]);
    let sources: Vec<Vec<String>> =
        files.map(|file| lines(&std::fs::read_to_string(file).unwrap())).collect();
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
}

#[test]
fn the_first_examples_run() {
    run_examples(["first.rs", "client.rs"].map(PathBuf::from));
}

#[test]
fn every_example_runs() {
    // These need arguments or a signal. The tests of the tutorial and of fleets start them.
    let run_elsewhere = ["tutorial.rs", "connectors_worker.rs"];
    let runs_here = |file: &PathBuf| !run_elsewhere.iter().any(|name| file.ends_with(name));
    run_examples(examples().into_iter().filter(runs_here));
}

fn run_examples(files: impl IntoIterator<Item = PathBuf>) {
    let node = ServerProcess::start(&mut memory_node());
    for file in files {
        let example =
            Path::new(TEST_BUILD).with_file_name("examples").join(file.file_stem().unwrap());
        assert!(example.exists(), "{example:?} is missing; build it with cargo test");
        let nodes = node.address().to_string();
        // A node without settings keeps its log in the home directory.
        let home = temporary_directory();
        let mut command = Command::new(&example);
        command.env("TURNSTILE_NODES", nodes).env("HOME", home.path());
        let run = command.stdin(Stdio::null()).output().unwrap();
        assert!(run.status.success(), "{example:?}: {}", String::from_utf8_lossy(&run.stderr));
    }
}

#[test]
fn settings_in_the_pages_are_valid() {
    let home = temporary_directory();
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
fn commands_print_what_the_pages_show() {
    let home = temporary_directory();
    let mut count = 0;
    let provider = start_provider();
    for (page, text) in pages() {
        for block in blocks(&text, "") {
            let commands = commands_of(&block);
            if commands.is_empty() {
                continue;
            }
            // Each block starts with unused limits.
            let node = ServerProcess::start(memory_node().arg("--gateway-allow-hosts=127.0.0.1"));
            let address = node.address().to_string();
            for (command, expected) in commands {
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
fn lines_have_at_most_100_columns() {
    for page in all_pages() {
        for (number, line) in read(&page).lines().enumerate() {
            let may_be_long = line.starts_with(['|', '$', '!'])
                || line.contains("](")
                || line.contains("--json '{");
            let columns = line.chars().count();
            assert!(columns <= 100 || may_be_long, "{page}:{}: {columns} columns", number + 1);
        }
    }
}

#[test]
fn links_lead_to_files_and_headings_that_exist() {
    let mut broken = Vec::new();
    for page in all_pages() {
        for (path, anchor) in links(&page) {
            if !root().join(&path).exists() {
                broken.push(format!("{page}: there is no {path}"));
            } else if let Some(anchor) = anchor.filter(|anchor| !anchors(&path).contains(anchor)) {
                broken.push(format!("{page}: {path} has no heading #{anchor}"));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn every_page_of_the_manual_is_reachable_from_the_readme() {
    let mut unreached = all_pages();
    let mut reached = vec!["README.md".to_owned()];
    while let Some(page) = reached.pop() {
        if unreached.remove(&page) {
            reached.extend(links(&page).into_iter().map(|(path, _)| path));
        }
    }
    unreached.retain(|page| page.starts_with("docs/"));
    assert!(unreached.is_empty(), "add these pages to docs/README.md: {unreached:?}");
}

#[test]
fn the_maps_of_the_code_name_only_what_exists() {
    let tops = ["src", "tests", "clients", "proto", "deploy", "benches", "examples", "docs"];
    let mut count = 0;
    for page in CODE_MAPS {
        for name in prose(&read(page)).join(" ").split('`').skip(1).step_by(2) {
            if tops.contains(&name.split('/').next().unwrap()) {
                count += 1;
                let exists = |name: &str| root().join(name).exists();
                assert!(exists(name) || exists(&format!("{name}.rs")), "{page}: no {name}");
            }
        }
    }
    assert!(count >= 30, "only {count}");
}

/// The lines of a page that are outside of its code blocks.
fn prose(text: &str) -> Vec<&str> {
    let mut is_code = false;
    let is_prose = |line: &&str| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    };
    text.lines().filter(is_prose).collect()
}

/// The links of a page into the repository: the path from the root, and the anchor.
fn links(page: &str) -> Vec<(String, Option<String>)> {
    let text = prose(&read(page)).join(" ");
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let resolve = |target: &str| {
        let (relative, anchor) = target.split_once('#').unzip();
        let mut path = PathBuf::from(page);
        let relative = relative.unwrap_or(target);
        if !relative.is_empty() {
            path.pop();
            for part in relative.split('/') {
                match part {
                    ".." => assert!(path.pop(), "{page}: {target} leaves the repository"),
                    _ => path.push(part),
                }
            }
        }
        (path.display().to_string(), anchor.map(str::to_owned))
    };
    targets.filter(|target| !target.contains("://")).map(resolve).collect()
}

/// The anchors of the headings of a page, as GitHub derives them.
fn anchors(page: &str) -> Vec<String> {
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.chars().filter(|letter| letter.is_alphanumeric() || "-_".contains(*letter)).collect()
    };
    prose(&read(page)).into_iter().filter(|line| line.starts_with('#')).map(anchor).collect()
}

/// Starts a provider that answers queries, and requests with ids. Returns its URL.
fn start_provider() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = BufReader::new(stream.unwrap());
            let mut line = String::new();
            let mut length = 0;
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
            let body = match request["ids"].as_array() {
                Some(ids) => json!({ "items": ids.iter().map(item).collect::<Vec<_>>() }),
                None => answer(&request),
            };
            let answer = body.to_string();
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
