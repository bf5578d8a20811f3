//! The level that a node knows its cluster to have.

use std::sync::{Arc, Weak};

use tokio::sync::watch;

use super::transport::Transport;
use crate::engine::accounting::ledger::Level;

/// Reads the level of the cluster.
#[derive(Debug, Clone)]
pub(crate) struct ClusterLevel {
    /// The level of this node's ledger.
    own: watch::Receiver<Level>,
    /// Weak, because a router may outlive its node, whose tasks must end.
    transport: Weak<dyn Transport>,
}

impl ClusterLevel {
    pub(super) fn new(own: watch::Receiver<Level>, transport: &Arc<dyn Transport>) -> Self {
        Self { own, transport: Arc::downgrade(transport) }
    }

    /// The level that the cluster has at least. A node without a log learns it from its peers.
    pub(crate) fn get(&self) -> Level {
        let own = *self.own.borrow();
        if own >= Level::newest() {
            return own;
        }
        self.transport.upgrade().map_or(own, |transport| own.max(transport.level()))
    }
}
