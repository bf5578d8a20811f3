//! The socket at which a shared node reports its address, for programs without a home directory.
//!
//! A node binds it in the runtime directory of the program that started it. If that program had no
//! home directory, the node has no record. A link in the home directory then leads to the socket,
//! so that the user's other logins find the same node.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::{FileTypeExt as _, symlink};
use std::os::unix::net::{SocketAddr, UnixStream};
use std::path::{Path, PathBuf};

use turnstile_embedded::assembly::directories::{Directories, is_private};

use super::{ANSWER_TIMEOUT, LocalError};
use crate::node::Ready;

/// The paths at which the socket of one node, or a link to it, may be.
#[derive(Debug)]
pub(super) struct Sockets {
    in_home: Option<PathBuf>,
    runtime: Option<PathBuf>,
}

impl Sockets {
    pub(super) fn of(name: &str, directories: &Directories) -> Self {
        let within = |directory: &Option<PathBuf>| {
            directory.as_ref().map(|directory| directory.join(format!("{name}.sock")))
        };
        Self { in_home: within(&directories.home), runtime: within(&directories.runtime) }
    }

    /// The socket that a new node binds. A node with a record in the home directory needs none.
    ///
    /// # Errors
    /// [`LocalError::LongPath`] if programs would have no way to find the node.
    pub(super) fn for_new_node(&self) -> Result<Option<&Path>, LocalError> {
        match self.runtime.as_deref() {
            Some(path) if SocketAddr::from_pathname(path).is_ok() => Ok(Some(path)),
            Some(path) if self.in_home.is_none() => {
                Err(LocalError::LongPath { socket: path.to_owned() })
            }
            _ => Ok(None),
        }
    }

    pub(super) fn in_runtime(&self) -> Option<&Path> {
        self.runtime.as_deref()
    }

    /// The paths at which a node may have bound its socket.
    pub(super) fn all(&self) -> impl Iterator<Item = PathBuf> {
        self.remembered().into_iter().chain(self.runtime.clone())
    }

    /// The sockets of nodes that have ended while they were used. Only valid if none runs.
    pub(super) fn abandoned(&self) -> impl Iterator<Item = PathBuf> {
        self.all().filter(|path| is_socket(path))
    }

    /// Asks the sockets for the address of a node. `None` if there is no node.
    ///
    /// # Errors
    /// [`LocalError::Silent`] if it does not answer.
    pub(super) fn find(&self) -> Result<Option<Ready>, LocalError> {
        for socket in self.all() {
            if let Some(ready) = ask(&socket)? {
                self.remember(Some(&socket));
                return Ok(Some(ready));
            }
        }
        Ok(None)
    }

    /// Notes in the home directory where the node's socket is, or that it has none.
    pub(super) fn remember(&self, socket: Option<&Path>) {
        match (&self.in_home, socket) {
            (Some(in_home), Some(socket)) => link(in_home, socket),
            (Some(in_home), None) => drop(fs::remove_file(in_home)),
            (None, _) => {}
        }
    }

    /// The socket to which the home directory leads. Its directory may have been removed since, and
    /// created again by another user.
    fn remembered(&self) -> Option<PathBuf> {
        let socket = fs::read_link(self.in_home.as_ref()?).ok()?;
        socket.parent().is_some_and(is_private).then_some(socket)
    }
}

/// Whether `path` is a socket itself, and not a link to one.
fn is_socket(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|found| found.file_type().is_socket())
}

/// Replaces `path` by a link. A failure is ignored, because this program has its node anyway.
fn link(path: &Path, socket: &Path) {
    let temporary = path.with_extension(std::process::id().to_string());
    drop(symlink(socket, &temporary).and_then(|()| fs::rename(&temporary, path)));
}

/// Asks the node at this socket for its address. `None` if there is no node.
///
/// # Errors
/// [`LocalError::Silent`] if it does not answer.
fn ask(socket: &Path) -> Result<Option<Ready>, LocalError> {
    let Ok(stream) = UnixStream::connect(socket) else { return Ok(None) };
    let mut line = String::new();
    // macOS refuses this if the node has answered and closed already. Then reading does not block.
    drop(stream.set_read_timeout(Some(ANSWER_TIMEOUT)));
    let read = BufReader::new(stream).read_line(&mut line);
    read.map_err(|source| LocalError::Silent { socket: socket.to_owned(), source })?;
    // A node that has just ended closes the connection without an answer.
    Ok(serde_json::from_str(&line).ok())
}
