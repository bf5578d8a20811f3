//! What another user of the machine gets from a node.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::geteuid;
use turnstile::{Server, Settings};

use super::support::{RunningNode, run, unused_address};
use crate::support::{skip, temporary_directory, turnstile};

const NOBODY: u32 = 65_534;

/// The status of a request that another user makes.
fn status_for_other(url: &str, flags: &[&str]) -> String {
    let mut curl = Command::new("curl");
    curl.args([
        "--silent",
        "--noproxy",
        "*",
        "--output",
        "/dev/null",
        "--write-out",
        "%{http_code}",
    ]);
    run(curl.args(flags).arg(url).uid(NOBODY).current_dir("/")).stdout
}

fn start(flags: &[&str]) -> RunningNode {
    let mut node = turnstile(&["node", "--memory", "--listen=127.0.0.1:0"]);
    RunningNode::start(node.args(flags).stdin(Stdio::piped()))
}

#[test]
fn an_embedded_node_serves_only_its_user_and_its_program_unless_it_is_opened() {
    if !geteuid().is_root() {
        return skip("only root can run a process of another user");
    }
    let embedded = ["--until-input-ends", "--parent-token=ours"];
    for (flags, token, expected) in [
        (&embedded[..], "", "403"),
        (&embedded, "theirs", "403"),
        (&embedded, "ours", "200"),
        (&["--until-input-ends", "--insecure"], "", "200"),
        (&[], "", "200"),
    ] {
        let node = start(flags);
        let header = format!("Authorization: Bearer {token}");
        let status =
            |path| status_for_other(&format!("http://{}{path}", node.address), &["-H", &header]);
        assert_eq!(status("/v1/connections"), expected, "{flags:?} {token}");
        assert_eq!(status("/readyz"), "200");
    }
}

#[test]
fn another_user_is_no_peer_of_an_embedded_node() {
    if !geteuid().is_root() {
        return skip("only root can run a process of another user");
    }
    for (flag, expected) in [("--until-input-ends", "403"), ("--shards=1", "200")] {
        let peer = unused_address();
        let _node = start(&[flag, "--peer-listen", &peer, "--peers", &peer]);
        let url = format!("http://{peer}/turnstile.v1.PeerService/Ping");
        assert_eq!(status_for_other(&url, &["--http2-prior-knowledge", "-XPOST"]), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_inside_a_program_serves_only_its_user() {
    if !geteuid().is_root() {
        return skip("only root can run a process of another user");
    }
    let settings = Settings::builder().set("memory", true).load().unwrap();
    let server = Server::start(settings).await.unwrap();
    let url = format!("http://{}/v1/connections", server.address());
    assert_eq!(status_for_other(&url, &[]), "403");
    server.shutdown().await;
}

#[test]
fn the_files_in_an_open_directory_are_private_even_if_they_were_not() {
    let data = temporary_directory();
    let open = |path: &Path| fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
    let files = || fs::read_dir(data.path()).unwrap().map(|entry| entry.unwrap().path());
    open(data.path());
    for _ in 0..2 {
        let mut node = RunningNode::on_disk(data.path());
        node.succeed("acquire mail/customer --limit 5/1h");
        node.signal("TERM");
        node.wait();
        assert!(files().count() > 3);
        for file in files() {
            assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o077, 0, "{file:?}");
            open(&file);
        }
    }
}
