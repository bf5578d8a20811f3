//! Kills a command whose `turnstile exec` was killed, because nothing renews its hold any more.
//!
//! Only another process can notice a SIGKILL. It waits for the end of a pipe, which works on every
//! system and for a whole process group, unlike Linux's signal at the death of a parent.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use rustix::process::Pid;

const SCRIPT: &str = r#"read -r line; kill -s KILL -- "$1""#;

/// The watching process. Dropping it leaves the command alone.
pub(super) struct Watchdog(Child);

impl Watchdog {
    /// Watches over a process, and over its group if it leads one.
    pub(super) fn start(command: Pid, leads_group: bool) -> io::Result<Self> {
        let id = command.as_raw_nonzero().get();
        let target = if leads_group { -id } else { id };
        let process = Command::new("/bin/sh")
            .args(["-c", SCRIPT, "turnstile-watchdog", &target.to_string()])
            // A signal to the group of this process must not reach it.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        Ok(Self(process))
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        // Waiting closes the pipe, so the kill must come first.
        self.0.kill().and_then(|()| self.0.wait()).ok();
    }
}
