//! Why a node has stopped.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

use crate::engine::accounting::ledger::UnknownLevel;

/// The reason why a node has stopped. There is one variant for each decision that its caller or
/// operator can make. A stopped node grants nothing, and it has lost no grant.
///
/// ```no_run
/// # use turnstile_core as turnstile;
/// # async fn example(node: turnstile::node::RunningNode) {
/// use turnstile::StopReason;
///
/// match node.stopped().await {
///     StopReason::DiskFull { path, .. } => eprintln!("clean up the disk of {}", path.display()),
///     reason => eprintln!("the node has stopped: {reason}"),
/// }
/// # }
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum StopReason {
    /// `Node::shutdown` was called.
    #[error("it was shut down")]
    ShutDown,
    /// The `Node` was dropped without a shutdown.
    #[error("its `Node` was dropped; keep it as long as its throttlers are in use")]
    Dropped,
    /// The tokio runtime in which the node was started has ended.
    #[error("its tokio runtime has ended; start it in a runtime that outlives its throttlers")]
    RuntimeEnded,
    /// The disk is full, or a quota is used up.
    #[error(
        "cannot {operation} {}: {message}; free some space and start the node again",
        path.display()
    )]
    DiskFull {
        /// The operation, as a verb: "write", "sync", "create".
        operation: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The operating system's error.
        message: String,
    },
    /// An operation of the file system failed, but not for lack of space.
    #[error(
        "cannot {operation} {}: {message}; check the disk and start the node again",
        path.display()
    )]
    DiskFailed {
        /// The operation, as a verb: "write", "sync", "create".
        operation: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The category of the operating system's error.
        kind: io::ErrorKind,
        /// The operating system's error.
        message: String,
    },
    /// Another process has joined the cluster with this node's id and data.
    #[error(
        "another process has joined the cluster as this node; check that its data directory was \
         not copied"
    )]
    Replaced,
    /// The cluster needs a newer release than this node's.
    #[error(transparent)]
    UnknownLevel(UnknownLevel),
    /// The node has just started, and a node that it reaches has no format in common with it, or
    /// differs in the setting `heal`.
    #[error("cannot form a cluster with {address}: {message}")]
    IncompatiblePeer {
        /// The address of the other node.
        address: String,
        /// How the two nodes differ, and what to do.
        message: String,
    },
    /// A node without peers and without a log cannot read its checkpoint.
    #[error("cannot start from the checkpoint {checkpoint}: {message}")]
    UnreadableCheckpoint {
        /// The file or the Secret.
        checkpoint: String,
        /// What is wrong with the checkpoint, and what to do.
        message: String,
    },
    /// Consensus or another task of the node ended unexpectedly.
    #[error("{message}; start the node again")]
    Internal {
        /// What has ended, and its error if there was one.
        message: String,
    },
}

impl StopReason {
    pub(crate) fn internal(message: impl Into<String>) -> Self {
        Self::Internal { message: message.into() }
    }
}
