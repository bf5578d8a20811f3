//! Runs the binary as processes that end with their test.

use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{ChildStdout, Command, Output, Stdio};
use std::time::Instant;

use serde_json::Value;
use turnstile_core::engine::scheduling::attempts::TRY_TIMEOUT;

use crate::support::{
    KillOnDrop, ServerProcess, fail_syncs, free_addresses, memory_node, send_signal, turnstile,
    wait_until,
};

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

/// Runs a command whose node is running. Repeats it if it has timed out, because the node stalled.
pub(crate) fn run_patiently(command: &mut Command) -> CommandOutput {
    let mut output = None;
    wait_until("the node answers", || {
        let began = Instant::now();
        let output = output.insert(run(command));
        // A refusal is printed to the standard output, and invalid input has another exit code.
        let has_failed = output.code == Some(1) && output.stdout.is_empty();
        !has_failed || began.elapsed() < TRY_TIMEOUT || !has_timed_out(&output.stderr)
    });
    output.unwrap()
}

fn has_timed_out(error: &str) -> bool {
    ["no node served the request", "no node answered", "did not answer"]
        .iter()
        .any(|phrase| error.contains(phrase))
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

    pub(crate) fn process_id(&self) -> u32 {
        self.process.0.id()
    }

    /// Waits for the exit, and returns the output that was not read yet.
    pub(crate) fn wait(mut self) -> CommandOutput {
        let mut stdout = String::new();
        let mut stderr = String::new();
        self.stdout.read_to_string(&mut stdout).unwrap();
        self.process.0.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
        let code = self.process.0.wait().unwrap().code();
        CommandOutput { stdout, stderr, code }
    }
}

/// A node process that is ready. It is killed when it is dropped.
pub(crate) struct RunningNode {
    pub(crate) server: ServerProcess,
    pub(crate) id: String,
    pub(crate) address: String,
}

impl RunningNode {
    /// Starts a node, and waits for the line that reports its address.
    pub(crate) fn start(command: &mut Command) -> Self {
        let server = ServerProcess::start(command);
        let id = server.ready["node"].as_str().unwrap().to_owned();
        Self { id, address: server.address().to_string(), server }
    }

    /// Starts a node with its log in memory, on a free port.
    pub(crate) fn in_memory() -> Self {
        Self::start(&mut memory_node())
    }

    /// Starts a node with this data directory, on a free port.
    pub(crate) fn on_disk(data: &Path) -> Self {
        Self::start(turnstile(&["node", "--listen", "127.0.0.1:0", "--data"]).arg(data))
    }

    /// Runs a command against this node.
    pub(crate) fn run(&self, args: &[&str]) -> CommandOutput {
        run_patiently(turnstile(args).env("TURNSTILE_NODES", &self.address))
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
        self.server.signal(name);
    }

    /// Makes each sync of the log fail from now on. Returns `None` if `strace` does not work.
    pub(crate) fn fail_syncs(&self) -> Option<KillOnDrop> {
        fail_syncs(self.server.pid())
    }

    /// Waits for the exit, and returns the log and the output after the address.
    pub(crate) fn wait(&mut self) -> CommandOutput {
        let code = self.server.wait().code();
        let stdout = self.server.output().split_inclusive('\n').skip(1).collect();
        CommandOutput { stdout, stderr: self.server.log(), code }
    }
}

/// An address that refuses connections.
pub(crate) fn unused_address() -> String {
    free_addresses(1)[0].to_string()
}
