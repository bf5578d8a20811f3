//! The child process of `turnstile exec`. It shares the terminal, and signals are forwarded to it.

use std::ffi::OsString;
use std::io::{self, IsTerminal as _};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitCode, ExitStatus};
use std::time::Duration;

use rustix::process::{Pid, Signal, getpgrp, kill_process};
use tokio::process::{Child, Command};

use crate::cli::shutdown::Signals;
use crate::clock;

/// The exit codes of shells for commands that do not exist, and for commands that cannot be run.
const NOT_FOUND: u8 = 127;
const NOT_EXECUTABLE: u8 = 126;

#[derive(Debug, thiserror::Error)]
#[error("cannot run {command:?}")]
pub(crate) struct SpawnError {
    command: OsString,
    source: io::Error,
}

impl SpawnError {
    /// The exit code that a shell would return.
    pub(super) fn exit_code(&self) -> ExitCode {
        ExitCode::from(if self.source.kind() == io::ErrorKind::NotFound {
            NOT_FOUND
        } else {
            NOT_EXECUTABLE
        })
    }
}

/// Starts a command. It inherits standard input and output, the directory and the environment.
pub(super) fn spawn(command: &[OsString]) -> Result<Child, SpawnError> {
    let (program, arguments) = command
        .split_first()
        .map_or((OsString::new(), &[][..]), |(first, rest)| (first.clone(), rest));
    Command::new(&program)
        .args(arguments)
        .spawn()
        .map_err(|source| SpawnError { command: program, source })
}

/// Waits until the command has ended, and forwards signals to it. Returns the exit code of the
/// command.
pub(super) async fn wait_forwarding_signals(
    child: &mut Child,
    signals: &mut Signals,
) -> io::Result<ExitCode> {
    loop {
        tokio::select! {
            // Cancel-safe: the exit status stays available.
            status = child.wait() => return status.map(exit_code),
            signal = signals.next_signal() => forward(child, signal),
        }
    }
}

/// Asks the command to end, and kills it if it has not ended `within` this time.
pub(super) async fn stop(child: &mut Child, within: Duration) -> io::Result<()> {
    forward(child, Signal::TERM);
    match clock::timeout(within, child.wait()).await {
        Ok(status) => status.map(drop),
        Err(_) => child.kill().await,
    }
}

fn forward(child: &Child, signal: Signal) {
    // The terminal sends Ctrl-C to the command too. A second signal could make it abort its
    // cleanup.
    if signal == Signal::INT && is_in_foreground() {
        return;
    }
    let pid = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
    if let Some(pid) = pid {
        // The command may have just ended.
        kill_process(pid, signal).ok();
    }
}

/// Whether the terminal sends its signals to this process group.
fn is_in_foreground() -> bool {
    let stdin = io::stdin();
    stdin.is_terminal()
        && rustix::termios::tcgetpgrp(&stdin).is_ok_and(|foreground| foreground == getpgrp())
}

fn exit_code(status: ExitStatus) -> ExitCode {
    match (status.code(), status.signal()) {
        (Some(code), _) => ExitCode::from(u8::try_from(code).unwrap_or(u8::MAX)),
        (None, Some(signal)) => signal_exit_code(signal),
        (None, None) => ExitCode::FAILURE,
    }
}

/// The exit code of shells for processes that were ended by a signal.
pub(super) fn signal_exit_code(signal: i32) -> ExitCode {
    ExitCode::from(u8::try_from(signal.saturating_add(128)).unwrap_or(u8::MAX))
}
