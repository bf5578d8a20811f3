//! The interface through which consensus calls other nodes.

use std::fmt::Debug;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use thiserror::Error;

use crate::engine::accounting::ledger::Level;
use crate::engine::model::calendar::Reading;
use crate::engine::model::grant::NodeId;

/// The purpose of a call between nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallKind {
    /// Raft's own messages.
    Raft,
    /// A command for the leader's committer.
    Commit,
    /// A message of the Paxos round that founds a cluster.
    Founding,
    /// A query for connections or limits, sent on behalf of an operator.
    AdminQuery,
    /// A wait until the node knows an operator's change.
    CatchUp,
    /// A query for the facts that `turnstile doctor` judges.
    Examine,
}

/// A call that was not answered. The other node may have received and processed it.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("node {node} did not answer: {reason}")]
pub struct Unreachable {
    /// The node that was called.
    pub node: NodeId,
    pub reason: String,
}

/// The future reply to a call.
pub(crate) type CallFuture<'a> =
    Pin<Box<dyn Future<Output = Result<Vec<u8>, Unreachable>> + Send + 'a>>;

/// Sends calls to the other nodes of the cluster. Callers encode and decode the bodies.
pub(crate) trait Transport: Debug + Send + Sync + 'static {
    /// Calls node `to` and returns its reply.
    fn call(&self, to: NodeId, call: CallKind, body: Vec<u8>, within: Duration) -> CallFuture<'_>;

    /// The leader that peers have reported, if any.
    fn leader(&self) -> Option<NodeId> {
        None
    }

    /// Whether the newest known replicas do not include this node.
    fn is_observer(&self) -> bool {
        false
    }

    /// A peer that reports that it leads and has a quorum, whatever this node's log says.
    fn serving_leader(&self) -> Option<NodeId> {
        None
    }

    /// The highest ledger level that peers of this cluster have reported.
    fn level(&self) -> Level {
        Level::FIRST
    }

    /// What the wall clock of a peer shows now, if it has answered lately.
    fn wall_clock(&self, _node: NodeId) -> Option<Reading> {
        None
    }
}

/// The transport of a node without peers.
#[derive(Debug)]
pub(crate) struct NoTransport;

impl Transport for NoTransport {
    fn call(&self, to: NodeId, _: CallKind, _: Vec<u8>, _: Duration) -> CallFuture<'_> {
        Box::pin(async move {
            Err(Unreachable { node: to, reason: "this node has no peers".to_owned() })
        })
    }
}
