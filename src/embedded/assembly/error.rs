//! Why a server does not start.

use std::error::Error;
use std::net::SocketAddr;
use std::{fmt, io};

use super::descriptors::MIN_DESCRIPTORS;
use super::directories::DirectoryError;
use crate::node::StartError;
use crate::security::SecurityError;
use crate::spelling::safe_message;

/// The reason why a [`Server`](super::Server) did not start. Nothing keeps running then.
#[derive(thiserror::Error)]
#[non_exhaustive]
pub enum ServerError {
    /// The limit of open files is too low.
    #[error(
        "this process may open {allowed} files and connections; a node needs at least \
         {MIN_DESCRIPTORS}: raise the limit with `ulimit -n {MIN_DESCRIPTORS}`"
    )]
    #[non_exhaustive]
    TooFewDescriptors {
        /// The limit of the process.
        allowed: u64,
    },
    /// The public address is in use, or does not belong to this machine.
    #[error("{setting}: cannot listen on {address}")]
    #[non_exhaustive]
    Listen {
        /// The setting with the address, as its source names it.
        setting: String,
        /// The address.
        address: SocketAddr,
        /// The error of the system.
        #[source]
        source: io::Error,
    },
    /// The access file or a file for TLS cannot be used.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// The storage, the address for peers or consensus has failed.
    #[error("the node did not start")]
    Node(#[from] StartError),
    /// The node is for the programs of one user, but the system does not tell who calls.
    #[error(
        "cannot keep other users out, because neither /proc/net/tcp nor lsof lists the sockets; \
         run `turnstile node` and give programs its address, or give an embedded node the setting \
         access_file, or insecure if all users are trusted"
    )]
    UnknownUsers,
    /// The node has no peers and no setting for its log, and the user has no directory for the log.
    #[error("cannot keep the log on disk; set data to a directory, or memory to true")]
    #[non_exhaustive]
    DefaultData {
        /// What is wrong with the user's directories.
        #[source]
        source: DirectoryError,
    },
    /// The node has no peers and no setting for its log, and another such node of this user runs.
    #[error(
        "another program of this user has a node without peers, and each would grant the whole \
         limit; give each its own data directory, or let them share one node: in Python and \
         TypeScript, use Turnstile.local() in both"
    )]
    SecondLoneNode,
}

/// `main` prints the error that it returns in this form, so it is the one for people.
impl fmt::Debug for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", safe_message(&with_causes(self)))
    }
}

/// Formats an error and its causes on one line.
pub fn with_causes(error: &dyn Error) -> String {
    let mut line = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        let text = inner.to_string();
        // Some errors quote their cause, for programs that show only the message.
        if !line.contains(text.trim_end()) {
            line.push_str(": ");
            line.push_str(text.trim_end());
        }
        cause = inner.source();
    }
    line
}
