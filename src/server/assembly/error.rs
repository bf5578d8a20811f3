//! Why a server does not start.

use std::io;
use std::net::SocketAddr;

use super::descriptors::MIN_DESCRIPTORS;
use crate::node::StartError;
use crate::security::SecurityError;

/// The reason why a [`Server`](super::Server) did not start. Nothing keeps running then.
#[derive(Debug, thiserror::Error)]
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
}
