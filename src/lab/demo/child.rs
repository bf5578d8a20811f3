//! A process of the demo: this program with other arguments.
//!
//! Promises: no process outlives the demo, however that ends. Each ends with its standard input,
//! whose other end is held here.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use crate::settings::PREFIX;
use turnstile_cli::time;

/// How long a process may write nothing. Nodes that start wait for each other.
const LINE_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a process may take to end by itself.
const END_TIMEOUT: Duration = Duration::from_secs(7);

/// How much of the standard error of a process is reported, in bytes.
const REPORTED_BYTES: usize = 2048;

/// Why a process cannot be used. `name` is what the user sees.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ChildError {
    #[error("cannot start {name}")]
    Start {
        name: String,
        #[source]
        source: io::Error,
    },
    #[error("{name} wrote nothing for {LINE_TIMEOUT:?}")]
    Silent { name: String },
    #[error("{name} ended unexpectedly ({status}): {stderr}")]
    Ended { name: String, status: ExitStatus, stderr: String },
    #[error("cannot watch {name}")]
    Watch {
        name: String,
        #[source]
        source: io::Error,
    },
    #[error("{name} wrote {line:?}, which was not expected")]
    BadLine { name: String, line: String },
}

/// A running process. Dropping it kills it.
#[derive(Debug)]
pub(crate) struct ChildProcess {
    name: String,
    child: Child,
    /// Held open until the process is to end.
    stdin: Option<ChildStdin>,
    lines: Lines<BufReader<ChildStdout>>,
    /// The file with its standard error.
    stderr: PathBuf,
}

impl ChildProcess {
    /// Starts this program with these arguments. Its standard error goes to a file in the folder.
    ///
    /// # Errors
    /// When the process or the file cannot be created.
    pub(crate) fn start(
        name: &str,
        folder: &Path,
        arguments: &[String],
    ) -> Result<Self, ChildError> {
        Self::spawn(name, folder, arguments)
            .map_err(|source| ChildError::Start { name: name.to_owned(), source })
    }

    fn spawn(name: &str, folder: &Path, arguments: &[String]) -> io::Result<Self> {
        let stderr = folder.join(format!("{}.log", name.replace(' ', "-")));
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(std::fs::File::create(&stderr)?)
            .kill_on_drop(true);
        // The user's settings are meant for other nodes.
        let variables = std::env::vars_os().map(|(variable, _)| variable);
        for variable in variables.filter(|variable| variable.to_string_lossy().starts_with(PREFIX))
        {
            command.env_remove(variable);
        }
        // Ctrl-C goes to the process group of the terminal, and these must end later.
        #[cfg(unix)]
        command.process_group(0);
        let mut child = command.spawn()?;
        let stdin = child.stdin.take();
        let stdout = child.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let lines = BufReader::new(stdout).lines();
        Ok(Self { name: name.to_owned(), child, stdin, lines, stderr })
    }

    /// Waits for the next line of the process. It writes the first one when it is ready. Cancel-safe.
    ///
    /// # Errors
    /// When the process ends before, takes too long, or writes something else.
    pub(crate) async fn line<T: DeserializeOwned>(&mut self) -> Result<T, ChildError> {
        let name = self.name.clone();
        match time::timeout(LINE_TIMEOUT, self.lines.next_line()).await {
            Ok(Ok(Some(line))) => {
                serde_json::from_str(&line).map_err(|_| ChildError::BadLine { name, line })
            }
            Ok(Ok(None)) => Err(self.ended().await),
            Ok(Err(source)) => Err(ChildError::Watch { name, source }),
            Err(_) => Err(ChildError::Silent { name }),
        }
    }

    /// Returns when the process has ended by itself, which is an error. Cancel-safe.
    pub(crate) async fn ended(&mut self) -> ChildError {
        let name = self.name.clone();
        match self.child.wait().await {
            Ok(status) => ChildError::Ended { name, status, stderr: last_words(&self.stderr) },
            Err(source) => ChildError::Watch { name, source },
        }
    }

    /// Kills the process without a warning.
    ///
    /// # Errors
    /// When the system refuses.
    pub(crate) async fn kill(mut self) -> Result<(), ChildError> {
        let killed = self.child.kill().await;
        killed.map_err(|source| ChildError::Watch { name: self.name, source })
    }

    /// Closes the input of the process, and kills it if it does not end.
    pub(crate) async fn stop(mut self) {
        drop(self.stdin.take());
        if time::timeout(END_TIMEOUT, self.child.wait()).await.is_err() {
            // It may have ended by now. Then there is nothing to kill.
            self.child.kill().await.ok();
        }
    }
}

/// The end of what a process wrote on standard error.
fn last_words(file: &Path) -> String {
    // A missing file means that nothing is known.
    let bytes = std::fs::read(file).unwrap_or_default();
    let end = bytes.get(bytes.len().saturating_sub(REPORTED_BYTES)..).unwrap_or_default();
    match String::from_utf8_lossy(end).trim() {
        "" => "no message".to_owned(),
        words => words.to_owned(),
    }
}
