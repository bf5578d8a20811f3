//! Faults in the syncs of a running process, which `strace` injects.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use super::process::KillOnDrop;
use super::skip::skip;

/// Makes every sync of a process fail until the result is dropped. Returns `None` if `strace` does
/// not work on this machine.
pub(crate) fn fail_syncs(pid: u32) -> Option<KillOnDrop> {
    inject_into_syncs(pid, "error=EIO", Path::new("/dev/null"))
}

/// Like [`fail_syncs`], for any fault of `strace`. Logs each sync to `trace`.
pub(crate) fn inject_into_syncs(pid: u32, fault: &str, trace: &Path) -> Option<KillOnDrop> {
    let inject = format!("inject=fsync,fdatasync:{fault}");
    let mut strace = Command::new("strace");
    strace.args(["-f", "-e", "trace=fsync,fdatasync", "-e", &inject, "-o"]).arg(trace).arg("-p");
    let strace = strace.arg(pid.to_string()).stdin(Stdio::null()).stderr(Stdio::piped()).spawn();
    let mut tracer = strace.ok().map(KillOnDrop);
    let mut line = String::new();
    let stderr = tracer.as_mut().and_then(|tracer| tracer.0.stderr.as_mut());
    drop(stderr.map(|stderr| BufReader::new(stderr).read_line(&mut line)));
    if !line.contains("attached") {
        skip("strace does not work here");
        return None;
    }
    tracer
}
