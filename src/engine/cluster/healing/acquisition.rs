//! Decides when a leader has waited long enough to acquire a mandate, and when probation ends.
//!
//! The less a node knows about other clusters, the longer the node waits. Where several rules
//! apply, the earliest end counts, because each rule is safe alone.

use std::time::Duration;

use super::wait::{Unlisted, Wait};
use super::{PeerView, Predecessor, RaftStatus};
use crate::base::time::Timestamp;

/// The rules that choose which wait applies to a node.
pub(super) struct Acquisition<'a, A> {
    pub view: &'a PeerView<'a, A>,
    pub raft: RaftStatus,
    pub predecessor: &'a Predecessor<A>,
    pub wait: &'a Wait<A>,
}

impl<A: Ord + Clone> Acquisition<'_, A> {
    /// Whether the listed addresses show no sign of a competing cluster.
    pub(super) fn is_unopposed(&self) -> bool {
        let view = self.view;
        let raft = self.raft;
        if raft.is_successor && !self.predecessor.is_declared_dead() {
            let is_clear = view.has_fresh_records() && view.suspected().next().is_none();
            return is_clear || self.predecessor.has_provably_ended(view);
        }
        // Records without any node of this cluster may be so stale that another cluster is missing,
        // too.
        let is_known =
            raft.is_only_voter || view.listed_reports().any(|report| view.is_member(&report));
        // A starting pod refuses connections. Such pods must not delay a new cluster, which still
        // has to pass probation, or a restarted cluster that has cleared most listed addresses.
        let cleared = view.listed().count() - view.suspected().count();
        let trusts_refusals = raft.is_new || view.is_majority(cleared);
        let is_vacant = |address: &A| {
            self.predecessor.declares_dead(address) || (trusts_refusals && view.refuses(address))
        };
        (self.predecessor.is_declared_dead() || is_known) && view.suspected().all(is_vacant)
    }

    /// When the mandate of every other cluster must have expired, so that the leader may acquire a
    /// mandate. `None` while no rule applies.
    pub(super) fn claim_ends_at(&self) -> Option<Timestamp> {
        let view = self.view;
        let raft = self.raft;
        let unopposed = if raft.is_successor && self.predecessor.has_provably_ended(view) {
            Some(view.now)
        } else if raft.is_successor && !self.predecessor.is_declared_dead() {
            let has_proof = self.predecessor.is_accounted_for();
            let unlisted = if has_proof { Unlisted::Ended } else { Unlisted::MayRun };
            self.wait.end_unopposed(view, unlisted).filter(|_| view.has_fresh_records())
        } else {
            self.is_unopposed().then_some(view.now)
        };
        // An empty cluster waits for a previous cluster later, during probation, unless the
        // operator has ruled out a previous cluster.
        let in_majority = if raft.is_empty() {
            self.wait.end_in_majority(&view.with_delay(Duration::ZERO))
        } else {
            self.wait.end_beside_holder(view)
        };
        unopposed.into_iter().chain(in_majority).min()
    }

    /// When an empty cluster can be sure that no previous cluster still grants. `None` while no
    /// rule applies.
    pub(super) fn probation_ends_at(&self) -> Option<Timestamp> {
        let view = self.view;
        // A nonzero TTL in Kubernetes means that some peer uses DNS.
        let knows_pods = view.pod_view().is_some() && view.ttl().is_zero();
        let unlisted = if knows_pods && !view.suspects_predecessor() {
            Unlisted::DeletedByForce
        } else {
            Unlisted::MayRun
        };
        let unopposed = self.wait.end_unopposed(view, unlisted);
        unopposed.into_iter().chain(self.wait.end_beside_holder(view)).min()
    }
}
