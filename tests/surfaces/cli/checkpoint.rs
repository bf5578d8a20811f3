//! A checkpoint in a file. `tests/deployment/kubernetes` has the same in a Secret.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use flate2::bufread::GzDecoder;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;
use serde_json::{Value, json};

use super::support::{RunningNode, run};
use crate::support::{memory_node, temporary_directory, turnstile, wait_until};

const DAILY: &str = "test/daily --limit 10/1d";

fn start(checkpoint: &Path, flags: &[&str]) -> RunningNode {
    let mut command = memory_node();
    RunningNode::start(command.arg("--checkpoint").arg(checkpoint).args(flags))
}

fn stop(mut node: RunningNode) -> String {
    node.signal("TERM");
    let output = node.wait();
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    output.stderr
}

fn is_granted(node: &RunningNode, request: &str) -> bool {
    node.run(&Vec::from_iter(["try"].into_iter().chain(request.split(' ')))).code == Some(0)
}

fn text(checkpoint: &Path) -> String {
    let mut text = String::new();
    MultiGzDecoder::new(File::open(checkpoint).unwrap()).read_to_string(&mut text).unwrap();
    text
}

fn header(checkpoint: &Path) -> Value {
    let first: Value = serde_json::from_str(text(checkpoint).lines().next().unwrap()).unwrap();
    first["turnstileExport"].clone()
}

fn compressed(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

/// A hold that outlasts the test.
const HOLD: &[&str] = &["--cold-start-hold=1h"];

#[test]
fn only_an_orderly_end_spares_the_next_node_its_hold() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    let first = start(&checkpoint, &[]);
    first.succeed(&format!("try {DAILY} --cost 7"));
    first.succeed("try test/short --limit 1/59s");
    first.succeed("pause test/stopped");
    stop(first);
    assert_eq!(fs::metadata(&checkpoint).unwrap().permissions().mode() & 0o777, 0o600);

    let second = start(&checkpoint, HOLD);
    assert_eq!(header(&checkpoint)["checkpoint"]["isFinal"], false, "it is used up");
    assert!(!is_granted(&second, "test/short --limit 1/59s"));
    assert!(!is_granted(&second, "test/stopped --limit 1/1s"));
    assert_eq!((0..11).take_while(|_| is_granted(&second, DAILY)).count(), 3);
    second.signal("KILL");
    drop(second);

    let third = start(&checkpoint, HOLD);
    assert!(!is_granted(&third, "test/other --limit 1/1h"));
    assert!(third.succeed("export").contains("stopped"));
}

#[test]
fn a_killed_node_loses_no_command_and_no_burst() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    let scoped = "test/scoped --limit 99/1s --scope user=2/1d";
    let mut first = start(&checkpoint, &[]);
    for request in [DAILY, scoped] {
        assert!(is_granted(&first, request) && is_granted(&first, request));
    }
    first.succeed("limits set test/set --limit 4711/1h");
    first.server.kill();

    let second = start(&checkpoint, &[]);
    assert!(second.succeed("export").contains(":4711,"));
    assert_eq!((0..11).take_while(|_| is_granted(&second, DAILY)).count(), 8);
    second.succeed("acquire test/scoped --limit 99/1s --scope other=2/1d");
    assert!(!is_granted(&second, scoped));
}

#[test]
fn while_saving_fails_only_a_burst_beyond_the_lead_waits() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    let node = start(&checkpoint, &[]);
    node.succeed("pause test/saved");
    fs::write(&checkpoint, "not a checkpoint").unwrap();
    node.succeed("acquire test/large --limit 1600/1d --cost 100");
    node.succeed("acquire test/short --limit 1600/60s --cost 1600");
    assert!(!is_granted(&node, "test/large --limit 1600/1d --cost 100"));
    fs::remove_file(&checkpoint).unwrap();
    node.succeed("acquire test/large --limit 1600/1d --cost 1500 --timeout 30");
}

#[test]
fn a_data_directory_waits_for_no_save_after_its_checkpoint_is_turned_off() {
    let directory = temporary_directory();
    let data = directory.path().join("data");
    let mut command = turnstile(&["node", "--listen=127.0.0.1:0", "--data"]);
    command.arg(&data).arg("--checkpoint").arg(directory.path().join("state.gz"));
    stop(RunningNode::start(&mut command));
    RunningNode::on_disk(&data).succeed(&format!("acquire {DAILY} --cost 7 --timeout 20"));
}

#[test]
fn an_orderly_end_does_not_shorten_the_hold() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    for _ in 0..3 {
        let node = start(&checkpoint, HOLD);
        assert!(!is_granted(&node, "test/lost --limit 1/1h"));
        stop(node);
        assert_eq!(header(&checkpoint)["checkpoint"]["isFinal"], true);
    }
}

#[test]
fn a_link_stays_a_link_and_its_target_can_be_imported() {
    let directory = temporary_directory();
    let link = directory.path().join("link.gz");
    let shared = directory.path().join("shared.gz");
    std::os::unix::fs::symlink("shared.gz", &link).unwrap();
    let first = start(&link, &[]);
    first.succeed("pause test/stopped");
    stop(first);
    assert!(link.is_symlink());

    let other = RunningNode::start(&mut memory_node());
    assert_eq!(other.run(&["import", shared.to_str().unwrap()]).code, Some(0));
    assert!(!is_granted(&other, "test/stopped --limit 1/1s"));
}

#[test]
fn the_time_without_a_node_counts() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    let first = start(&checkpoint, &[]);
    for command in
        ["try test/hour --limit 1/1h", "try test/day --limit 1/1d", "pause test/timed --for 1h"]
    {
        first.succeed(command);
    }
    stop(first);
    let saved_at = header(&checkpoint)["checkpoint"]["savedAtMillis"].as_u64().unwrap();
    let earlier =
        text(&checkpoint).replace(&saved_at.to_string(), &(saved_at - 7_200_000).to_string());
    let bytes = fs::read(&checkpoint).unwrap();
    let mut after_header = bytes.as_slice();
    GzDecoder::new(&mut after_header).read_to_end(&mut Vec::new()).unwrap();
    let header = compressed(earlier.split_inclusive('\n').next().unwrap());
    for with_and_without_snapshot in [[&header, after_header].concat(), compressed(&earlier)] {
        fs::write(&checkpoint, with_and_without_snapshot).unwrap();
        let second = start(&checkpoint, HOLD);
        let requests =
            ["test/hour --limit 1/1h", "test/timed --limit 1/1h", "test/day --limit 1/1d"];
        assert_eq!(requests.map(|request| is_granted(&second, request)), [true, true, false]);
    }
}

#[test]
fn commands_outlive_the_nodes_and_removed_entries_of_the_file_do_not() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    let file = directory.path().join("node.toml");
    let flags = ["--config", file.to_str().unwrap()];
    fs::write(&file, "[limits]\n\"test/changed\" = \"1/1h\"\n\"test/removed\" = \"1/1h\"\n")
        .unwrap();
    let first = start(&checkpoint, &flags);
    first.succeed("limits set test/changed --limit 4711/1h");
    stop(first);
    fs::write(&file, "[limits]\n\"test/changed\" = \"1/1h\"\n").unwrap();

    let export = start(&checkpoint, &flags).succeed("export");
    assert!(export.contains(":4711,") && !export.contains("removed"), "{export}");
}

#[tokio::test]
async fn a_checkpoint_keeps_what_a_data_directory_keeps() {
    let directory = temporary_directory();
    let [checkpoint, file] = ["state.gz", "node.toml"].map(|name| directory.path().join(name));
    fs::write(&file, "limits.'a/deleted' = '1/h'\npauses.'a/resumed' = true").unwrap();
    let flags = ["--config", file.to_str().unwrap(), "--gateway-allow-hosts=127.0.0.1"];
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let post = async |node: &RunningNode, path: &str, body: &Value| {
        let sent = client.post(format!("http://{}/v1/{path}", node.address)).json(body).send();
        sent.await.unwrap().error_for_status().unwrap().json::<Value>().await.unwrap_or_default()
    };
    let request = json!({
        "platform": "a", "connection": "model", "tokens": 900, "timeoutSeconds": 30,
        "rateLimits": [
            { "maxConcurrent": 1, "leaseSeconds": 3600 },
            { "requestCount": 1000, "windowSeconds": 86400, "dimension": "tokens" },
        ],
    });
    let first = start(&checkpoint, &flags);
    for command in [
        "limits delete a/deleted",
        "resume a/resumed",
        "upstreams set crm --url http://127.0.0.1:1",
    ] {
        first.succeed(command);
    }
    let grant = post(&first, "acquire", &request).await;
    stop(first);
    // This node does not allow the upstream's host, and leaves a checkpoint that is not final.
    start(&checkpoint, &flags[..2]).signal("KILL");

    // The killed node may have granted holds, which would be waited for.
    let last = start(&checkpoint, &[&flags[..], &["--cold-start-hold=0s"]].concat());
    post(&last, "reconcile", &json!({ "permit": grant["permit"], "tokens": 10 })).await;
    post(&last, "acquire", &request).await;
    let export = last.succeed("export");
    assert_eq!(
        ["crm", "deleted", "resumed"].map(|name| export.contains(name)),
        [true, false, false]
    );
    // Ledger time runs.
    for _ in 0..2 {
        last.succeed("acquire a/brief --limit 1/100ms");
    }
}

#[test]
fn a_checkpoint_that_cannot_be_read_stays_untouched_and_ends_the_start() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("state.gz");
    let first = start(&checkpoint, &[]);
    wait_until("the first checkpoint", || checkpoint.exists());
    stop(first);
    let whole = fs::read(&checkpoint).unwrap();
    let newer = compressed(&text(&checkpoint).replace(r#""release":""#, r#""release":"99"#));
    for (bytes, problem) in [(whole[..whole.len() - 3].to_vec(), "is damaged"), (newer, "is newer")]
    {
        fs::write(&checkpoint, &bytes).unwrap();
        let output = run(memory_node().arg("--checkpoint").arg(&checkpoint));
        let log = output.stderr;
        assert_ne!(output.code, Some(0));
        assert!(log.contains(problem) && log.contains("move the file away"), "{log}");
        assert_eq!(fs::read(&checkpoint).unwrap(), bytes);
    }
}

#[test]
fn a_node_that_could_not_save_does_not_start() {
    let directory = temporary_directory();
    for name in ["missing/state.gz", "missing/", "."] {
        for mut command in [memory_node(), turnstile(&["config", "check", "--memory"])] {
            let output = run(command.arg("--checkpoint").arg(directory.path().join(name)));
            assert_ne!(output.code, Some(0));
            assert!(output.stderr.contains("as the checkpoint"), "{}", output.stderr);
        }
    }
}
