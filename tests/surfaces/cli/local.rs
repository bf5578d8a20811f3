//! `turnstile local`: one node for all programs of a user.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixListener;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, geteuid, test_kill_process};
use serde_json::Value;
use tempfile::TempDir;

use super::support::{run, run_patiently};
use crate::support::{ServerProcess, skip, temporary_directory, turnstile, wait_until};

/// A user with directories of its own. The node ends with it.
struct User {
    home: TempDir,
    runtime: TempDir,
    temporary: TempDir,
}

impl User {
    fn new() -> Self {
        let [home, runtime, temporary] = [(); 3].map(|()| temporary_directory());
        Self { home, runtime, temporary }
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = turnstile(args);
        command.env("HOME", self.home.path()).env("TMPDIR", self.temporary.path());
        command.env("XDG_RUNTIME_DIR", self.runtime.path());
        command
    }

    /// `turnstile local` as cron starts it. `None` if the real user has a login session, whose node
    /// it would find.
    fn without_session(&self) -> Option<Command> {
        let mut command = self.command(&["local"]);
        command.env_remove("XDG_RUNTIME_DIR");
        (!Path::new(&format!("/run/user/{}", geteuid().as_raw())).exists()).then_some(command)
    }

    /// The runtime directory without a login session.
    fn sessionless_directory(&self) -> PathBuf {
        self.temporary.path().join(format!("turnstile-{}", geteuid().as_raw()))
    }

    /// `turnstile local` in a login that shares only the home directory with the others.
    fn in_login(&self, directory: &Path) -> Command {
        let mut command = self.command(&["local"]);
        command.env("XDG_RUNTIME_DIR", directory).env("TMPDIR", directory);
        command
    }

    /// Starts the node of a data directory.
    fn node_with(&self, data: &Path) -> FoundNode {
        FoundNode::by(self.command(&["local", "--data"]).arg(data))
    }

    /// Asks for a slot of a connection that has `limit`.
    fn request(&self, command: &str, limit: &str) -> Command {
        let connection = ["--node=local", "--platform=test", "--connection=local", "--limit"];
        self.command(&[&[command], &connection[..], &[limit]].concat())
    }

    fn socket(&self) -> PathBuf {
        self.runtime.path().join("turnstile/node.sock")
    }

    /// The node, which is started if it does not run.
    fn node(&self) -> Value {
        let found = run(&mut self.command(&["local"]));
        serde_json::from_str(&found.stdout).unwrap_or_else(|_| panic!("{}", found.stderr))
    }

    /// Kills the node, and waits until it has ended.
    fn kill_node(&self) {
        let pid = self.node()["pid"].to_string();
        Command::new("kill").args(["-KILL", &pid]).status().unwrap();
        wait_until("the node has ended", || has_ended(&pid));
    }
}

impl Drop for User {
    fn drop(&mut self) {
        if self.socket().exists() {
            self.kill_node();
        }
    }
}

/// A node that `turnstile local` has reported. Dropping it kills the node.
#[derive(Debug, PartialEq)]
struct FoundNode(Value);

impl FoundNode {
    fn by(command: &mut Command) -> Self {
        Self(ready_line(command))
    }

    /// Whether a try gets a slot. Each limit has a connection of its own.
    fn grants(&self, limit: &str) -> bool {
        let node = self.0["listening"].as_str().unwrap();
        let connection = limit.replace('/', "-");
        let flags = ["--connection", &connection, "--limit", limit, "--node", node];
        let tried = run_patiently(turnstile(&["try", "--platform=test"]).args(flags));
        assert!(matches!(tried.code, Some(0 | 1)), "{}", tried.stderr);
        tried.code == Some(0)
    }

    fn has_ended(&self) -> bool {
        has_ended(&self.0["pid"].to_string())
    }
}

impl Drop for FoundNode {
    fn drop(&mut self) {
        if !self.has_ended() {
            Command::new("kill").args(["-KILL", &self.0["pid"].to_string()]).status().unwrap();
            wait_until("the node has ended", || self.has_ended());
        }
    }
}

fn ready_line(command: &mut Command) -> Value {
    let found = run(command);
    serde_json::from_str(&found.stdout).unwrap_or_else(|_| panic!("{}", found.stderr))
}

/// Makes it look to the next node as if the wall clock had moved on by this many hours.
fn move_wall_clock(data: &Path, hours: i64) {
    let line = fs::read_to_string(data.join("clock")).unwrap();
    let words: Vec<&str> = line.split(' ').collect();
    let origin = words[0].parse::<i64>().unwrap() - hours * 3_600_000_000_000;
    let fields = format!("{origin} {} {}", words[1], words[2]);
    let line = format!("{fields} {}\n", crc32fast::hash(fields.as_bytes()));
    fs::write(data.join("clock"), line).unwrap();
}

/// Whether a process has ended. It may stay as a zombie, which it is as soon as its first thread has
/// ended. Its files and locks last until all threads have.
fn has_ended(pid: &str) -> bool {
    match fs::read_to_string(Path::new("/proc").join(pid).join("status")) {
        Ok(status) => status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n"),
        // The system may have no /proc.
        Err(_) => pid
            .parse()
            .ok()
            .and_then(Pid::from_raw)
            .is_none_or(|pid| test_kill_process(pid).is_err()),
    }
}

#[test]
fn programs_that_start_at_once_share_one_node_and_its_limit() {
    let user = User::new();
    let tries = (0..20).map(|_| {
        let mut command = user.request("try", "3/60s");
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    });
    let tries: Vec<_> = tries.collect();
    let ended = tries.into_iter().map(|child| child.wait_with_output().unwrap());
    let codes: Vec<_> = ended.map(|output| output.status.code()).collect();
    assert_eq!(codes.iter().filter(|code| **code == Some(0)).count(), 3, "{codes:?}");
    assert!(codes.iter().all(|code| matches!(code, Some(0 | 1))), "{codes:?}");
}

#[test]
fn a_runtime_directory_may_be_too_deep_for_a_socket_if_there_is_a_home_directory() {
    let user = User::new();
    let deep = user.temporary.path().join("deep".repeat(30));
    fs::create_dir(&deep).unwrap();
    let node = FoundNode::by(&mut user.in_login(&deep));
    assert_eq!(ready_line(&mut user.in_login(&deep)), node.0);
    assert_eq!(user.node(), node.0);
    assert!(node.grants("1/60s"));

    let refused = run(user.in_login(&deep).env("HOME", deep.join("missing")));
    assert_ne!(refused.code, Some(0));
    assert!(refused.stderr.contains("node.sock is too long for a socket"), "{}", refused.stderr);
}

#[test]
fn a_node_that_replaces_a_killed_one_has_its_charges_and_does_not_wait() {
    let user = User::new();
    for home in [user.home.path().to_owned(), user.home.path().join("missing")] {
        let start = |args: &[&str]| FoundNode::by(user.command(args).env("HOME", &home));
        assert!(start(&["local", "--reset"]).grants("1/24h"));
        let next = start(&["local"]);
        assert_eq!([next.grants("1/24h"), next.grants("2/24h")], [false, true]);
    }
}

#[test]
fn a_node_that_lacks_the_log_of_a_killed_one_holds_back_a_whole_window() {
    let user = User::new();
    let missing = user.home.path().join("missing");
    drop(FoundNode(user.node()));
    for home in [&missing, user.home.path(), &missing] {
        let node = FoundNode::by(user.command(&["local"]).env("HOME", home));
        let address = node.0["listening"].as_str().unwrap();
        let mut command = turnstile(&["try", "test/a", "--limit=1/24h", "--json", "--node"]);
        let refusal = ready_line(command.arg(address));
        assert!(refusal["retryAfterSeconds"].as_f64() > Some(80_000.0), "{refusal}");
    }
}

#[test]
fn an_unreadable_checkpoint_of_a_previous_release_fails_the_start_with_its_cause() {
    let user = User::new();
    drop(FoundNode(user.node()));
    let hosts = user.home.path().join(".local/state/turnstile-local");
    let directory = fs::read_dir(hosts).unwrap().next().unwrap().unwrap().path();
    let checkpoint = directory.join("node.checkpoint");
    fs::write(directory.join("node.json"), r#"{"saves_checkpoints":true}"#).unwrap();
    fs::write(&checkpoint, "not a checkpoint").unwrap();
    for _ in 0..2 {
        let failed = run(&mut user.command(&["local"]));
        assert!(failed.stderr.contains("move the file away"), "{}", failed.stderr);
    }
    fs::remove_file(checkpoint).unwrap();
    assert!(!FoundNode(user.node()).grants("1/1h"));
}

#[test]
fn a_node_that_is_not_used_ends_and_leaves_nothing_to_hold_back_for() {
    let user = User::new();
    let started = run(&mut user.command(&["local", "--idle-timeout", "3s"]));
    let node: Value = serde_json::from_str(&started.stdout).unwrap();
    wait_until("the node has ended", || has_ended(&node["pid"].to_string()));
    assert!(!user.socket().exists());
    assert_eq!(run_patiently(&mut user.request("try", "1/60s")).code, Some(0));
}

#[test]
fn a_node_that_does_not_answer_is_not_replaced() {
    let user = User::new();
    fs::create_dir(user.runtime.path().join("turnstile")).unwrap();
    let stopped = UnixListener::bind(user.socket()).unwrap();
    let refused = run(&mut user.command(&["local"]));
    assert_eq!((refused.code, refused.stdout.as_str()), (Some(1), ""));
    assert!(refused.stderr.contains("does not answer"), "{}", refused.stderr);
    drop(stopped);
    fs::remove_file(user.socket()).unwrap();
}

#[test]
fn a_directory_that_others_can_change_is_refused() {
    let user = User::new();
    let directory = user.runtime.path().join("turnstile");
    fs::create_dir(&directory).unwrap();
    fs::set_permissions(&directory, fs::Permissions::from_mode(0o777)).unwrap();
    let refused = run(&mut user.command(&["local"]));
    assert_eq!((refused.code, refused.stdout.as_str()), (Some(1), ""));
    assert!(refused.stderr.contains("others can change it"), "{}", refused.stderr);
}

#[test]
fn an_unused_node_stays_while_a_charge_counts() {
    let user = User::new();
    let node = FoundNode::by(&mut user.command(&["local", "--idle-timeout", "4s"]));
    let began = Instant::now();
    assert!(node.grants("1/7s"));
    wait_until("the node has ended", || node.has_ended());
    assert!(began.elapsed() >= Duration::from_secs(7), "{:?}", began.elapsed());
}

#[test]
fn a_killed_node_with_a_directory_counts_its_downtime_once() {
    let user = User::new();
    let data = temporary_directory();
    let grants = || {
        let node = user.node_with(data.path());
        [node.grants("1/1h"), node.grants("1/3h")]
    };
    assert_eq!(grants(), [true, true]);
    move_wall_clock(data.path(), 2);
    assert_eq!(grants(), [true, false]);
    assert_eq!(grants(), [false, false]);

    // The clock is wrong during one run, and right again at the next start.
    move_wall_clock(data.path(), -48);
    assert_eq!(grants(), [false, false]);
    move_wall_clock(data.path(), 48);
    assert_eq!(grants(), [false, false]);
}

#[test]
fn downtime_is_not_counted_after_another_program_has_used_the_directory() {
    let user = User::new();
    let data = temporary_directory();
    drop(user.node_with(data.path()));
    move_wall_clock(data.path(), 2);
    let mut other = turnstile(&["node", "--listen=127.0.0.1:0", "--log=error", "--data"]);
    let other = ServerProcess::start(other.arg(data.path()));
    assert!(FoundNode(other.ready.clone()).grants("1/1h"));
    assert!(!user.node_with(data.path()).grants("1/1h"));
}

#[test]
fn all_logins_of_a_user_get_the_same_node() {
    let user = User::new();
    let first = temporary_directory();
    let second = temporary_directory();
    let node = FoundNode::by(&mut user.in_login(first.path()));
    // A logout removes the runtime directory.
    first.close().unwrap();
    assert_eq!(ready_line(&mut user.in_login(second.path())), node.0);
    if let Some(mut cron) = user.without_session() {
        assert_eq!(ready_line(&mut cron), node.0);
    }
    assert!(node.grants("1/1h"));
    drop(node);
    let next = FoundNode::by(&mut user.in_login(second.path()));
    assert!(!next.grants("1/1h"), "the killed node of another login has granted this slot");
}

#[test]
fn the_node_of_a_program_without_a_home_directory_is_found_from_other_logins() {
    let user = User::new();
    let login = temporary_directory();
    let missing = user.home.path().join("missing");
    let node = ready_line(user.command(&["local"]).env("HOME", missing));
    assert_eq!(user.node(), node);
    assert_eq!(ready_line(&mut user.in_login(login.path())), node);
}

#[test]
fn a_program_without_a_home_directory_finds_the_node_of_its_runtime_directory() {
    let user = User::new();
    let node = user.node();
    let missing = user.home.path().join("missing");
    assert_eq!(ready_line(user.command(&["local"]).env("HOME", missing)), node);
}

#[test]
fn a_temporary_directory_that_others_can_change_is_not_used() {
    let user = User::new();
    fs::create_dir(user.sessionless_directory()).unwrap();
    fs::set_permissions(user.sessionless_directory(), fs::Permissions::from_mode(0o777)).unwrap();
    let planted = UnixListener::bind(user.sessionless_directory().join("node.sock")).unwrap();
    planted.set_nonblocking(true).unwrap();
    let mut command = user.without_session().unwrap_or_else(|| user.command(&["local"]));
    let node = FoundNode::by(&mut command);
    assert_eq!(user.node(), node.0);
    assert_eq!(planted.accept().unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    assert_eq!(fs::read_dir(user.sessionless_directory()).unwrap().count(), 1);
}

#[test]
fn a_user_without_a_home_directory_of_its_own_has_a_node() {
    let user = User::new();
    fs::set_permissions(user.home.path(), fs::Permissions::from_mode(0o777)).unwrap();
    assert_eq!(user.node(), user.node());
    assert_eq!(fs::read_dir(user.home.path()).unwrap().count(), 0);
}

#[test]
fn another_user_of_the_machine_cannot_use_the_node_or_read_its_data() {
    if !geteuid().is_root() {
        return skip("only root can run a process of another user");
    }
    let user = User::new();
    let data = user.home.path().join("new/data");
    let node = user.node_with(&data);
    let url = format!("http://{}/v1/connections/p/c/pause", node.0["listening"].as_str().unwrap());
    let pause = |user| {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--include", "--noproxy", "*", "--request", "POST", &url]);
        run(curl.uid(user).current_dir("/")).stdout
    };
    assert!(pause(65_534).contains("OTHER_USER"));
    assert!(pause(0).starts_with("HTTP/1.1 204"));
    assert_eq!(fs::metadata(&data).unwrap().permissions().mode() & 0o777, 0o700);
}
