//! Runs the binary as processes that end with their test.

use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{ChildStdout, Command, Output, Stdio};

use serde_json::Value;

#[path = "../support"]
mod shared {
    pub(crate) mod blocking;
    pub(crate) mod deadline;
    pub(crate) mod grpc;
    pub(crate) mod platform;
    pub(crate) mod ports;
    pub(crate) mod process;
    pub(crate) mod server_process;
    pub(crate) mod signal;
    pub(crate) mod syncs;
}

pub(crate) use shared::blocking::wait_until;
pub(crate) use shared::deadline::soon;
pub(crate) use shared::grpc::{acquire, connect};
pub(crate) use shared::platform::start_platform;
use shared::ports::free_addresses;
use shared::process::KillOnDrop;
pub(crate) use shared::process::turnstile;
use shared::signal::send_signal;
use shared::syncs::fail_syncs;

/// The output and the exit code of a command. `code` is `None` after a signal.
pub(crate) struct CommandOutput {
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    pub(crate) code: Option<i32>,
}

impl CommandOutput {
    /// Fails unless the arguments were refused with an error that contains `parts`.
    #[track_caller]
    pub(crate) fn check_refused(&self, parts: &[&str]) {
        assert_eq!((self.code, self.stdout.as_str()), (Some(2), ""), "{parts:?}: {}", self.stderr);
        assert!(parts.iter().all(|part| self.stderr.contains(part)), "{parts:?}: {}", self.stderr);
        assert!(!self.stderr.contains("panicked"), "{}", self.stderr);
    }
}

pub(crate) fn run(command: &mut Command) -> CommandOutput {
    let Output { status, stdout, stderr } = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    CommandOutput { stdout: text(stdout), stderr: text(stderr), code: status.code() }
}

/// A command that runs in the background. It is killed when it is dropped.
pub(crate) struct BackgroundCommand {
    process: KillOnDrop,
    stdout: BufReader<ChildStdout>,
}

impl BackgroundCommand {
    pub(crate) fn start(command: &mut Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let stdout = BufReader::new(child.stdout.take().unwrap());
        Self { process: KillOnDrop(child), stdout }
    }

    /// Waits for the next line on standard output.
    pub(crate) fn next_line(&mut self) -> String {
        let mut line = String::new();
        self.stdout.read_line(&mut line).unwrap();
        line
    }

    /// Sends a signal, such as `TERM`.
    pub(crate) fn signal(&self, name: &str) {
        send_signal(&self.process.0, name);
    }

    /// Waits for the exit, and returns the output that was not read yet.
    pub(crate) fn wait(mut self) -> CommandOutput {
        self.finish()
    }

    fn finish(&mut self) -> CommandOutput {
        let (mut stdout, mut stderr) = (String::new(), String::new());
        self.stdout.read_to_string(&mut stdout).unwrap();
        self.process.0.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
        let code = self.process.0.wait().unwrap().code();
        CommandOutput { stdout, stderr, code }
    }
}

/// A node process that is ready. It is killed when it is dropped.
pub(crate) struct RunningNode {
    command: BackgroundCommand,
    pub(crate) id: String,
    pub(crate) address: String,
    pub(crate) pid: u64,
}

impl RunningNode {
    /// Starts a node, and waits for the line that reports its address.
    pub(crate) fn start(command: &mut Command) -> Self {
        let mut command = BackgroundCommand::start(command);
        let line = command.next_line();
        if line.is_empty() {
            panic!("the node did not start: {}", command.finish().stderr);
        }
        let ready: Value = serde_json::from_str(&line).unwrap();
        let text = |name: &str| ready[name].as_str().unwrap().to_owned();
        let pid = ready["pid"].as_u64().unwrap();
        Self { command, id: text("node"), address: text("listening"), pid }
    }

    /// Starts a node with its log in memory, on a free port.
    pub(crate) fn in_memory() -> Self {
        Self::start(&mut turnstile(&["node", "--memory", "--listen", "127.0.0.1:0"]))
    }

    /// Starts a node with this data directory, on a free port.
    pub(crate) fn on_disk(data: &Path) -> Self {
        Self::start(turnstile(&["node", "--listen", "127.0.0.1:0", "--data"]).arg(data))
    }

    /// Runs a command against this node.
    pub(crate) fn run(&self, args: &[&str]) -> CommandOutput {
        run(turnstile(args).env("TURNSTILE_NODES", &self.address))
    }

    /// Runs a command against this node, and parses its output.
    pub(crate) fn json(&self, args: &[&str]) -> Value {
        let output = self.run(args);
        serde_json::from_str(&output.stdout)
            .unwrap_or_else(|_| panic!("{args:?}: {}{}", output.stdout, output.stderr))
    }

    /// Runs a command against this node, and fails unless it succeeds. Returns its output.
    #[track_caller]
    pub(crate) fn succeed(&self, command: &str) -> String {
        let output = self.run(&command.split_whitespace().collect::<Vec<_>>());
        assert_eq!(output.code, Some(0), "{command}: {}", output.stderr);
        output.stdout
    }

    /// Starts a command against this node.
    pub(crate) fn start_command(&self, args: &[&str]) -> BackgroundCommand {
        BackgroundCommand::start(turnstile(args).env("TURNSTILE_NODES", &self.address))
    }

    /// Waits until `count` requests are queued for a connection of the platform `test`.
    pub(crate) fn wait_for_waiters(&self, connection: &str, count: u64) {
        let queue = ["connections", "show", "--json", "--platform", "test", "--connection"];
        let queue = [&queue[..], &[connection]].concat();
        let what = format!("{count} requests wait for {connection}");
        wait_until(&what, || self.json(&queue)["waiters"] == count);
    }

    /// Sends a signal, such as `TERM`.
    pub(crate) fn signal(&self, name: &str) {
        self.command.signal(name);
    }

    /// Makes each sync of the log fail from now on. Returns `None` if `strace` does not work.
    pub(crate) fn fail_syncs(&self) -> Option<KillOnDrop> {
        fail_syncs(self.command.process.0.id())
    }

    /// Waits for the exit, and returns the output that was not read yet.
    pub(crate) fn wait(&mut self) -> CommandOutput {
        self.command.finish()
    }
}

/// An address that refuses connections.
pub(crate) fn unused_address() -> String {
    free_addresses(1)[0].to_string()
}
