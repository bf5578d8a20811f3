//! The types that openraft is instantiated with.

use crate::engine::ledger::{CommandOutcome, LedgerEntry, LedgerSnapshot};

openraft::declare_raft_types!(
    /// Log entries hold ledger commands, and each command has an answer. Members are ids only: the
    /// transport finds their addresses.
    pub TypeConfig:
        D = LedgerEntry,
        R = Vec<CommandOutcome>,
        NodeId = u64,
        Node = openraft::EmptyNode,
        Entry = openraft::Entry<TypeConfig>,
        SnapshotData = LedgerSnapshot,
        AsyncRuntime = openraft::TokioRuntime,
);

/// The Raft instance of this node.
pub(super) type Raft = openraft::Raft<TypeConfig>;

/// The metrics that Raft publishes.
pub(super) type Metrics = openraft::RaftMetrics<u64, openraft::EmptyNode>;
