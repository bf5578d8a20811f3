//! The socket and the record by which `turnstile local` finds the node that all programs of a user
//! share.
//!
//! Promises: the node ends by itself only when no program has used it for a while and no charge
//! counts. Only then is the socket file removed and the record cleared. So a file without a
//! listener, or a record without a node, tells that the node has ended while it was used.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::io::AsyncWriteExt as _;
use tokio::net::UnixListener;
use tokio::sync::watch;

use crate::clock;
use crate::local::HeldRecord;
use turnstile_core::admin::Admin;

/// The pause after a connection could not be accepted.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// How often an unused node checks whether charges still count. The ledger ticks as often.
const CHARGES_INTERVAL: Duration = Duration::from_secs(1);

/// The flags with which `turnstile local` starts a node.
#[derive(Debug, Clone, clap::Args)]
#[command(group(clap::ArgGroup::new("shared").multiple(true).requires("idle_timeout")))]
pub(crate) struct SharedSocketArgs {
    /// Socket that tells programs of this user where the node listens
    #[arg(long, hide = true, group = "shared")]
    shared_socket: Option<PathBuf>,
    /// File that tells programs of this user where the node listens
    #[arg(long, hide = true, group = "shared")]
    shared_record: Option<PathBuf>,
    /// End after this time without a connection, unless a charge still counts
    #[arg(long, hide = true, value_parser = crate::spelling::duration, requires = "shared")]
    idle_timeout: Option<Duration>,
}

/// A bound socket, a held record, or both.
#[derive(Debug)]
pub(super) struct SharedSocket {
    socket: Option<(UnixListener, PathBuf)>,
    record: Option<HeldRecord>,
    idle_timeout: Duration,
    /// The line that each connection gets.
    line: String,
}

impl SharedSocketArgs {
    /// Whether `turnstile local` has started this node.
    pub(super) const fn is_shared(&self) -> bool {
        self.idle_timeout.is_some()
    }

    /// Binds the socket and writes the record, if the node is shared. Programs get `line`.
    ///
    /// # Errors
    /// If a file cannot be replaced.
    pub(super) fn bind(&self, line: String) -> io::Result<Option<SharedSocket>> {
        let Some(idle_timeout) = self.idle_timeout else { return Ok(None) };
        let socket = self.shared_socket.clone().map(|path| {
            remove_if_present(&path)?;
            UnixListener::bind(&path).map(|listener| (listener, path))
        });
        let socket = socket.transpose()?;
        let record = self.shared_record.as_deref().map(|path| HeldRecord::create(path, &line));
        Ok(Some(SharedSocket { socket, record: record.transpose()?, idle_timeout, line }))
    }
}

impl SharedSocket {
    /// Serves the socket until no connection to the node was open for a while, and no charge
    /// counts. Then it withdraws the address, so that the next program starts another node.
    pub(super) async fn serve_until_idle(
        &self,
        mut open_connections: watch::Receiver<usize>,
        admin: Admin,
    ) {
        tokio::select! {
            never = self.serve() => match never {},
            () = idle(&mut open_connections, self.idle_timeout, &admin) => {}
        }
        if let Some((_, path)) = &self.socket
            && let Err(error) = remove_if_present(path)
        {
            tracing::warn!(target: crate::LOG_TARGET, %error, path = %path.display(), "cannot remove the socket");
        }
        if let Some(Err(error)) = self.record.as_ref().map(HeldRecord::clear) {
            tracing::warn!(target: crate::LOG_TARGET, %error, "cannot clear the record of this node");
        }
        tracing::info!(target: crate::LOG_TARGET, idle = ?self.idle_timeout, "no program uses this node any more");
    }

    async fn serve(&self) -> ! {
        let Some((listener, _)) = &self.socket else { std::future::pending::<!>().await };
        loop {
            match listener.accept().await {
                // The line fits into the buffer of the socket. The program may be gone.
                Ok((mut program, _)) => drop(program.write_all(self.line.as_bytes()).await),
                Err(error) => {
                    tracing::warn!(target: crate::LOG_TARGET, %error, "could not accept a program");
                    clock::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }
}

/// Returns when no connection was open for `timeout`, and the ledger has no charge or pause.
async fn idle(open_connections: &mut watch::Receiver<usize>, timeout: Duration, admin: &Admin) {
    // A closed channel means that the server has ended.
    while open_connections.wait_for(|open| *open == 0).await.is_ok() {
        let mut wait = timeout;
        while clock::timeout(wait, open_connections.changed()).await.is_err() {
            let is_empty = admin.status().await.tracked == 0;
            // A program may have connected while the status was gathered.
            if is_empty && !open_connections.has_changed().unwrap_or(false) {
                return;
            }
            wait = CHARGES_INTERVAL;
        }
    }
}

fn remove_if_present(path: &Path) -> io::Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
