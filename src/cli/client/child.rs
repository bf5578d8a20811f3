//! The child process of `turnstile exec`. It shares the terminal, and signals are forwarded to it.
//!
//! A command with a hold must stop together with the processes that it has started, so it leads a
//! process group. In the foreground of a terminal it can't: another group could not read from it.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal as _};
use std::os::fd::AsFd;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitCode, ExitStatus};
use std::time::Duration;

use rustix::process::{Pid, Signal, getpgrp, kill_process, kill_process_group};
use tokio::process::Command;

use super::watchdog::Watchdog;
use crate::clock;
use crate::shutdown::Signals;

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

/// A command that was started.
pub(super) struct Child {
    process: tokio::process::Child,
    /// Its process group, if it leads one.
    group: Option<Pid>,
    _watchdog: Option<Watchdog>,
}

/// Starts a command. It inherits standard input and output, the directory and the environment.
pub(super) fn spawn(command: &[OsString], has_hold: bool) -> Result<Child, SpawnError> {
    let (program, arguments) = command
        .split_first()
        .map_or((OsString::new(), &[][..]), |(first, rest)| (first.clone(), rest));
    let leads_group = has_hold && !File::open("/dev/tty").is_ok_and(is_foreground_of);
    let mut command = Command::new(&program);
    if leads_group {
        command.process_group(0);
    }
    let process = command
        .args(arguments)
        .spawn()
        .map_err(|source| SpawnError { command: program, source })?;
    let id = pid(&process);
    let watchdog = id.filter(|_| has_hold).and_then(|id| {
        let watchdog = Watchdog::start(id, leads_group);
        let warn =
            |error: &_| eprintln!("turnstile: a kill would not stop the command: sh: {error}");
        watchdog.inspect_err(warn).ok()
    });
    Ok(Child { group: id.filter(|_| leads_group), process, _watchdog: watchdog })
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
            status = child.process.wait() => return status.map(exit_code),
            signal = signals.next_signal() => forward(child, signal),
        }
    }
}

/// Asks the command to end, and kills it if it has not ended `within` this time.
pub(super) async fn stop(child: &mut Child, within: Duration) -> io::Result<()> {
    forward(child, Signal::TERM);
    let ended = clock::timeout(within, child.process.wait()).await;
    // Its own processes may have outlived it.
    forward(child, Signal::KILL);
    match ended {
        Ok(status) => status.map(drop),
        Err(_) => child.process.wait().await.map(drop),
    }
}

fn forward(child: &Child, signal: Signal) {
    // The terminal sends Ctrl-C to the command too. A second signal could make it abort its
    // cleanup.
    if signal == Signal::INT && is_in_foreground() {
        return;
    }
    // The command may have just ended.
    if let Some(group) = child.group {
        kill_process_group(group, signal).ok();
    } else if let Some(pid) = pid(&child.process) {
        kill_process(pid, signal).ok();
    }
}

/// `None` after the process was waited for.
fn pid(process: &tokio::process::Child) -> Option<Pid> {
    process.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw)
}

/// Whether the terminal sends its signals to this process group.
fn is_in_foreground() -> bool {
    let stdin = io::stdin();
    stdin.is_terminal() && is_foreground_of(stdin)
}

fn is_foreground_of(terminal: impl AsFd) -> bool {
    rustix::termios::tcgetpgrp(terminal).is_ok_and(|foreground| foreground == getpgrp())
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
