//! Notices when a cluster of nodes that this node has never met may have begun to grant.
//!
//! Proof that the previous cluster has ended says nothing about such a cluster, so the proof is
//! then no reason to skip a wait.

use super::{PeerView, RECORDS_VALIDITY};
use crate::base::time::Timestamp;

/// What a node knows about clusters of unknown nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Strangers {
    /// When the last lookup began which showed that no such cluster was waiting for a mandate.
    ruled_out_at: Option<Timestamp>,
}

impl Strangers {
    /// Records the current view. Returns whether unknown nodes have had the time to acquire a
    /// mandate. In Kubernetes they cannot, because they wait for the end of this node's pod.
    pub(super) fn observe<A: Ord>(&mut self, view: &PeerView<'_, A>) -> bool {
        if view.pod_view().is_some() {
            return false;
        }
        let ruled_out_at = *self.ruled_out_at.get_or_insert(view.now);
        let silent = view.listed().filter(|address| view.is_silent(address)).count();
        if view.lists_own() && !view.is_majority(silent) {
            self.ruled_out_at = view.records.map(|records| records.asked_at);
        }
        view.now > ruled_out_at + RECORDS_VALIDITY + view.own.healing.delay
    }
}
