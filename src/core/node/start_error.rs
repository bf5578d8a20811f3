//! The reasons why a node does not start.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use thiserror::Error;

use crate::config::CannotHeal;
use crate::consensus::{ConsensusError, StorageError};
use crate::engine::model::grant::NodeId;
use crate::kubernetes::KubernetesError;
use crate::peers::BindError;
use crate::security::SecurityError;
use crate::stop_reason::StopReason;

/// Why a node did not start.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum StartError {
    /// The data directory could not be opened.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A particular node was expected, but a node in memory has no earlier state. As a voter it
    /// would have forgotten its votes.
    #[error(
        "node {expected} is expected, but a node in memory is always new: configure its data \
         directory, or expect no particular node"
    )]
    ExpectedNodeInMemory {
        /// The node that was expected.
        expected: NodeId,
    },
    /// The node is configured to heal, and cannot.
    #[error("the node cannot heal: {0}")]
    CannotHeal(#[from] CannotHeal),
    /// Every machine that reaches the address for peers could act as a node.
    #[error(
        "the address for peers is {address}, which other machines can reach: use \
         ClusterConfig::with_tls, or with_insecure if all of them are trusted"
    )]
    #[non_exhaustive]
    Exposed {
        /// The address for peers.
        address: SocketAddr,
    },
    /// The node cannot listen on its address for peers.
    #[error(transparent)]
    Listen(#[from] BindError),
    /// The certificates for connections with other nodes cannot be used.
    #[error("cannot use the certificates for connections with other nodes")]
    Tls(#[from] SecurityError),
    /// The node cannot use Kubernetes.
    #[error(transparent)]
    Kubernetes(#[from] KubernetesError),
    /// The node cannot read or replace the file of its checkpoint.
    #[error(
        "cannot use {} as the checkpoint: {source}; name a file that the node can read, in a \
         directory that it can write",
        path.display()
    )]
    #[non_exhaustive]
    Checkpoint {
        /// The file.
        path: PathBuf,
        /// The error of the system.
        source: io::Error,
    },
    /// The node cannot write its copy of the peers' key.
    #[error(
        "cannot write the key of the peers to {}: {source}; set `peer_key_dir` to a directory that \
         the node can write",
        path.display()
    )]
    #[non_exhaustive]
    PeerKey {
        /// The file.
        path: PathBuf,
        /// The error of the system.
        source: io::Error,
    },
    /// The node stopped before it could serve requests.
    #[error("the node stopped before it could serve requests: {reason}")]
    Stopped {
        /// Why it has stopped.
        reason: StopReason,
    },
}

impl From<ConsensusError> for StartError {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::Storage(error) => Self::Storage(error),
            ConsensusError::UnknownLevel(unknown) => {
                Self::Stopped { reason: StopReason::UnknownLevel(unknown) }
            }
            ConsensusError::Stopped(reason) => Self::Stopped { reason },
        }
    }
}
