//! Signals that end a process: Ctrl-C, SIGTERM, and for child processes the end of standard input.

use std::io::{self, BufRead, Read as _};
use std::sync::Arc;

use tokio::sync::{Notify, oneshot};

/// The line by which the parent process announces that it has begun to stop.
const STOPPING: &[u8] = b"stopping";

/// Longer lines of standard input are read in parts.
const MAX_LINE_BYTES: u64 = 256;

/// Signals that were received since [`Signals::listen`].
#[derive(Debug)]
pub struct Signals {
    input: Option<oneshot::Receiver<()>>,
    parent_stops: Arc<Notify>,
    #[cfg(unix)]
    interrupt: tokio::signal::unix::Signal,
    #[cfg(unix)]
    terminate: tokio::signal::unix::Signal,
}

impl Signals {
    /// Handles the signals from now on. By default, they end the process at once.
    ///
    /// # Errors
    /// If the system rejects the registration.
    #[cfg(unix)]
    pub fn listen() -> io::Result<Self> {
        use tokio::signal::unix::{SignalKind, signal};
        Ok(Self {
            input: None,
            parent_stops: Arc::default(),
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
        })
    }

    /// Handles Ctrl-C from now on. By default, it ends the process at once.
    ///
    /// # Errors
    /// Never on this system.
    #[cfg(not(unix))]
    pub fn listen() -> io::Result<Self> {
        Ok(Self { input: None, parent_stops: Arc::default() })
    }

    /// Treats the end of standard input as a signal too. So a child process ends with its parent,
    /// however the parent ended.
    ///
    /// # Errors
    /// If the thread that reads standard input cannot be started.
    pub fn with_stdin(self) -> io::Result<Self> {
        let (sender, ended) = oneshot::channel();
        let parent_stops = self.parent_stops();
        // A separate thread that is never joined. A blocking read cannot be interrupted, and on the
        // runtime it would prevent the shutdown.
        std::thread::Builder::new().name("stdin".to_owned()).spawn(move || {
            read_to_end(io::stdin().lock(), &parent_stops);
            sender.send(()).ok();
        })?;
        Ok(Self { input: Some(ended), ..self })
    }

    /// Is notified when the parent process announces on standard input that it has begun to stop.
    pub fn parent_stops(&self) -> Arc<Notify> {
        Arc::clone(&self.parent_stops)
    }

    /// Returns at the first signal. Cancel-safe.
    #[cfg(unix)]
    pub async fn shutdown_requested(&mut self) {
        let Self { input, interrupt, terminate, .. } = self;
        // Cancel-safe: all arms only receive.
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            () = ended(input) => {}
        }
    }

    /// Returns the next signal, for a process that forwards it. Cancel-safe.
    #[cfg(unix)]
    pub async fn next_signal(&mut self) -> rustix::process::Signal {
        let Self { interrupt, terminate, .. } = self;
        // Cancel-safe: both arms only receive.
        tokio::select! {
            _ = interrupt.recv() => rustix::process::Signal::INT,
            _ = terminate.recv() => rustix::process::Signal::TERM,
        }
    }

    /// Returns at the first signal. Cancel-safe.
    #[cfg(not(unix))]
    pub async fn shutdown_requested(&mut self) {
        tokio::select! {
            Ok(()) = tokio::signal::ctrl_c() => {}
            () = ended(&mut self.input) => {}
            else => std::future::pending().await,
        }
    }
}

fn read_to_end(mut input: impl BufRead, parent_stops: &Notify) {
    let mut line = Vec::new();
    while input.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut line).is_ok_and(|n| n > 0) {
        if line.trim_ascii() == STOPPING {
            parent_stops.notify_one();
        }
        line.clear();
    }
}

/// Returns when standard input has ended. Never returns if it is not read.
async fn ended(input: &mut Option<oneshot::Receiver<()>>) {
    match input {
        // A message and a dropped sender both mean that the reader has ended.
        Some(ended) => drop(ended.await),
        None => std::future::pending().await,
    }
}
