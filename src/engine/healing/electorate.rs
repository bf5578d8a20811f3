//! Whether a cluster without a leader is only slow, so that an election will resume it.

use std::collections::BTreeSet;

use super::{Census, MandateState, Report};
use crate::grant::NodeId;

/// The voters by the newest membership in a node's log: one set, or two during a joint consensus.
/// A node without a log has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Electorate(pub Vec<BTreeSet<NodeId>>);

impl Electorate {
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.0.iter().flatten().copied()
    }

    /// Whether this node could win an election, and would then have a mandate.
    ///
    /// The logs are compared as in a Raft election. A node with a shorter log may count voters that
    /// the cluster has replaced, and would prevent healing for ever.
    pub(super) fn can_elect<A: Ord>(&self, census: &Census<'_, A>) -> bool {
        let own = census.own;
        let members = || census.others().chain([own]).filter(|report| census.is_member(report));
        let would_vote = |voter: &&NodeId| {
            members().any(|Report { incarnation, healing, .. }| {
                incarnation.node == **voter
                    && healing.log.is_some()
                    && healing.log <= own.healing.log
            })
        };
        let can_acquire_mandate = || {
            census.in_doubt().next().is_none()
                && members().all(|member| member.healing.mandate != MandateState::Lapsed)
        };
        own.healing.heals
            && self.voters().any(|voter| voter == own.incarnation.node)
            && self.0.iter().all(|set| set.iter().filter(would_vote).count() > set.len() / 2)
            && (own.healing.mandate == MandateState::Held || can_acquire_mandate())
    }
}
