//! Refuses a mix of nodes with and without healing.
//!
//! A node without healing grants without a mandate, so it would go on beside a successor of its
//! cluster.

use super::PeerViews;
use crate::clock;
use crate::engine::cluster::healing::MAX_ANSWER_AGE;
use crate::engine::model::grant::ClusterId;
use crate::stop_reason::StopReason;

impl PeerViews {
    /// Why this node must not be a part of `cluster`, or with `None` of a founding.
    pub(in crate::peers) fn mix_of_healing(
        &self,
        cluster: Option<ClusterId>,
    ) -> Option<StopReason> {
        self.with(|view| {
            let address = view.differs_in_healing(cluster)?.clone();
            let (theirs, own) = if view.own.healing.heals { ("off", "on") } else { ("on", "off") };
            let message = format!(
                "`heal` is {theirs} at that node and {own} at this one, which could cause a split \
                 brain: give all nodes the same `heal`, or stop all nodes to change it \
                 (`expected_node` and a plain address in `peers` turn it off)"
            );
            Some(StopReason::IncompatiblePeer { address, message })
        })
    }

    /// Returns if this node has restarted with another setting than its cluster has. It checks only
    /// once, so that a peer which restarts later cannot stop a running node.
    pub(in crate::peers) async fn until_mix_is_found(&self, cluster: ClusterId) -> StopReason {
        clock::sleep(MAX_ANSWER_AGE).await;
        match self.mix_of_healing(Some(cluster)) {
            Some(reason) => reason,
            None => std::future::pending().await,
        }
    }
}
