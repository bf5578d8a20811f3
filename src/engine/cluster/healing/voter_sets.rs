//! Distinguishes a slow election from a lost quorum, so that a slow cluster is not replaced.

use std::collections::BTreeSet;

use super::{LogPosition, MandateState, PeerView, Report};
use crate::model::grant::NodeId;

/// The voters of the newest membership in a node's log: one set, or two sets during joint
/// consensus. A node without a log has no set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct VoterSets(pub Vec<BTreeSet<NodeId>>);

impl VoterSets {
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.0.iter().flatten().copied()
    }

    /// Whether a majority of the voters answers with a log, so that the cluster can elect a leader.
    pub(super) fn has_quorum<A: Ord>(&self, view: &PeerView<'_, A>) -> bool {
        !self.0.is_empty() && self.has_majority(view, |_| true)
    }

    /// Whether this node could win an election, and would then have a mandate.
    ///
    /// The logs are compared as in a Raft election. A node with a shorter log may count voters that
    /// the cluster has replaced, and would prevent healing for ever.
    pub(super) fn can_elect<A: Ord>(&self, view: &PeerView<'_, A>) -> bool {
        let own = view.own;
        let members = || view.others().chain([own]).filter(|report| view.is_member(report));
        let can_acquire_mandate = || {
            view.suspected().next().is_none()
                && members().all(|member| member.healing.mandate != MandateState::Lapsed)
        };
        own.healing.heals
            && self.voters().any(|voter| voter == own.incarnation.node)
            && self.has_majority(view, |log| Some(log) <= own.healing.log)
            && (own.healing.mandate == MandateState::Held || can_acquire_mandate())
    }

    /// Whether most voters of each set answer as members, with a log that `accepts_log` accepts.
    fn has_majority<A: Ord>(
        &self,
        view: &PeerView<'_, A>,
        accepts_log: impl Fn(LogPosition) -> bool,
    ) -> bool {
        let members = || view.others().chain([view.own]).filter(|report| view.is_member(report));
        let counts = |voter: &&NodeId| {
            members().any(|Report { incarnation, healing, .. }| {
                incarnation.node == **voter && healing.log.is_some_and(&accepts_log)
            })
        };
        self.0.iter().all(|set| set.iter().filter(counts).count() > set.len() / 2)
    }
}
