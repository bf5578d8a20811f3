//! Raises the ledger's level when no node of an older release is left, while this node leads.
//!
//! Promises: the level stays while a replica is silent, and while any node of an older release
//! answers. Until the level is raised, every node can be rolled back.
//!
//! The committer, not this module, raises a level below [`Level::OLDEST_SERVED`].

use std::sync::Arc;
use std::time::Duration;

use super::Parts;
use super::parts::links::Links;
use super::parts::own_node::OwnNode;
use crate::consensus::log_raised_level;
use crate::consensus::submitter::Submitter;
use crate::engine::accounting::ledger::{Command, Level};
use crate::engine::cluster::membership::Replicas;
use crate::events;
use crate::opaque::OpaqueArc;

/// For how long after its last answer a node of an older release keeps the level. It may be
/// restarting, or too busy to answer a ping.
const OLDER_RELEASE_GRACE: Duration = Duration::from_secs(10);

/// Ends an upgrade. The loop that repairs the replicas calls it when there is nothing to repair.
#[derive(Debug)]
pub(super) struct LevelRaiser {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
}

impl LevelRaiser {
    pub(super) fn new(parts: &Parts) -> Self {
        Self { own: Arc::clone(&parts.own), links: parts.links.clone() }
    }

    /// Raises the level to the newest one that all nodes know.
    pub(super) async fn raise_level(&self, submitter: &Submitter, replicas: &Replicas) {
        let level = submitter.level().max(Level::OLDEST_SERVED);
        // A restart forgets the answers of nodes without a log, and the node may lead again
        // immediately.
        let now = self.own.now();
        let has_forgotten =
            self.own.restarted_at().is_some_and(|at| now < at + OLDER_RELEASE_GRACE);
        if level == Level::newest() || has_forgotten {
            return;
        }
        let Some(to) = self.known_by_all(replicas).filter(|known| *known > level) else { return };
        match submitter.submit(&Command::RaiseLevel { to }).await {
            Ok(_) => log_raised_level(to),
            Err(error) => events::debug!(%error, "could not raise the ledger's level; retrying"),
        }
    }

    /// The newest level that all nodes know. `None` while a replica is silent, or an address has
    /// not been tried yet.
    fn known_by_all(&self, replicas: &Replicas) -> Option<Level> {
        let cluster = self.own.cluster();
        let now = self.own.now();
        let is_reachable = |node| {
            node == self.own.node()
                || self.links.reachable().any(|peer| peer.incarnation.node == node)
        };
        let is_tried = self.links.all().iter().all(|link| link.last_ping().is_some());
        // A node without a cluster is about to join this one.
        let levels = self
            .links
            .observations()
            .filter(|peer| peer.cluster.is_none_or(|other| other == cluster))
            .filter(|peer| now.saturating_since(peer.at) < OLDER_RELEASE_GRACE)
            .map(|peer| peer.status.newest_level);
        (is_tried && replicas.all().all(is_reachable))
            .then(|| levels.fold(Level::newest(), Level::min))
    }
}
