//! The binary, and processes that end with their test.

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The binary that Cargo has built with the tests. The examples are in a folder beside it.
pub(crate) const TEST_BUILD: &str = env!("CARGO_BIN_EXE_turnstile");

/// The binary under test: that of `TURNSTILE_BIN`, or else the test build.
pub(crate) fn binary() -> PathBuf {
    let named = std::env::var_os("TURNSTILE_BIN").filter(|path| !path.is_empty());
    named.map_or_else(|| TEST_BUILD.into(), |path| std::path::absolute(path).unwrap())
}

/// The binary with these arguments.
pub(crate) fn turnstile(args: &[&str]) -> Command {
    let mut command = Command::new(binary());
    remove_settings(&mut command);
    command.args(args).stdin(Stdio::null());
    command
}

/// Removes the `TURNSTILE_` variables of this process, which the binary would read as settings.
pub(crate) fn remove_settings(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("TURNSTILE_") {
            command.env_remove(name);
        }
    }
}

/// This test program, which runs only the test with this full name, even if it is ignored.
pub(crate) fn test_again(name: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    // Without `--quiet`, the harness may print the name on the first line of the test's output.
    command.args([name, "--exact", "--include-ignored", "--nocapture", "--quiet"]);
    command
}

/// Sends a signal, given by its name without `SIG`.
pub(crate) fn send_signal(process: &Child, name: &str) {
    let mut kill = Command::new("kill");
    assert!(kill.arg(format!("-{name}")).arg(process.id().to_string()).status().unwrap().success());
}

/// Allows this process to open as many files as the system permits.
pub(crate) fn raise_descriptor_limit() {
    let limit = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).unwrap();
}

/// Kills its process when it is dropped.
pub(crate) struct KillOnDrop(pub(crate) Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        // Both fail if the process has already exited.
        self.0.kill().ok();
        self.0.wait().ok();
    }
}
