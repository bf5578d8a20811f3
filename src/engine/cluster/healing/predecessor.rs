//! The evidence that a node's previous cluster has stopped granting.
//!
//! The evidence decides how long a successor waits for a mandate. With *proof*, which means that
//! every old node is accounted for, the successor does not wait out the delay.

use std::collections::BTreeSet;

use super::{PeerView, PreviousRun, Report};
use crate::model::grant::{ClusterId, NodeId};

/// What a node knows about its previous cluster. `A` is the type of an address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Predecessor<A> {
    /// The node had no previous cluster, or has followed a successor. If the node comes to lead a
    /// successor before a member has reported proof, the wait is as long as with `MayRun`.
    #[default]
    Unknown,
    /// Some old nodes may be running behind a partition.
    MayRun,
    /// Like `MayRun`, but becomes `AccountedFor` when all old nodes have joined the successor.
    ///
    /// The old cluster can only have changed its membership by an entry that an old voter has
    /// stored. So the old cluster has ended when each voter has left with a log that is no longer
    /// than the successor's.
    AwaitingJoins {
        /// The identity and log that the successor's founder had in the old cluster.
        founder: PreviousRun,
        /// The voters that have not joined yet.
        voters: BTreeSet<NodeId>,
        /// The addresses of all nodes that have not joined yet.
        remaining: BTreeSet<A>,
    },
    /// Every old node has ended, or has left the old cluster.
    AccountedFor,
    /// Like `AccountedFor`, except for the nodes at these addresses, which may still be running in
    /// the old cluster.
    MayRunAt(BTreeSet<A>),
    /// Like `MayRunAt`, and Kubernetes has shown what became of each pod. No node counts as ended
    /// merely because of an announced shutdown, so only the `remaining` nodes can hold a mandate.
    PodsTracked {
        /// The previous cluster.
        cluster: ClusterId,
        /// The addresses at which old nodes may still run, or have only just ended.
        remaining: BTreeSet<A>,
        /// The addresses at which members of any cluster have answered. A pod there may have a log,
        /// and so never counts as starting.
        bound: BTreeSet<A>,
    },
    /// An operator has forced a new cluster, and so declared the nodes at these addresses dead.
    DeclaredDead(BTreeSet<A>),
}

impl<A: Ord + Clone> Predecessor<A> {
    /// Takes over the proof of another member of a successor. The proof is a fact about the
    /// previous cluster, so it holds for the next leader if the founder dies.
    pub(super) fn adopt_proof(&mut self, view: &PeerView<'_, A>) {
        let has_proof = |other: Report| view.is_member(&other) && other.healing.has_proof;
        if *self == Self::Unknown && view.others().any(has_proof) {
            *self = Self::AccountedFor;
        }
    }

    /// Discards the evidence that would shorten the wait, because an unknown cluster may grant.
    pub(super) fn discard_proof(&mut self) {
        if !matches!(self, Self::Unknown | Self::DeclaredDead(_)) {
            *self = Self::MayRun;
        }
    }

    /// Removes the old nodes that have ended or left, and discards evidence that has proved wrong.
    pub(super) fn observe(&mut self, view: &PeerView<'_, A>) {
        let is_rival = |other: Report| view.is_foreign(&other) && other.serves;
        match self {
            Self::DeclaredDead(dead) => dead.retain(|address| view.report(address).is_none()),
            // Another cluster still serves, so the refused connections came from a firewall.
            Self::MayRunAt(_) | Self::PodsTracked { .. } | Self::AccountedFor
                if view.others().any(is_rival) =>
            {
                *self = Self::MayRun;
            }
            // A node that wakes from a pause may still report that the previous cluster serves.
            Self::AwaitingJoins { founder, .. }
                if view
                    .others()
                    .any(|other| is_rival(other) && other.cluster != Some(founder.cluster)) =>
            {
                *self = Self::MayRun;
            }
            Self::AwaitingJoins { founder, voters, remaining } => {
                let joined = view.others().filter(|other| view.is_member(other));
                for previous in joined.filter_map(|member| member.healing.previous) {
                    if previous.cluster == founder.cluster && previous.log <= founder.log {
                        voters.remove(&previous.node);
                    }
                }
                remaining.retain(|address| view.last_member(address).is_none());
                if voters.is_empty() && remaining.is_empty() {
                    *self = Self::AccountedFor;
                }
            }
            Self::MayRunAt(remaining) => {
                remaining.retain(|address| view.is_suspected(address));
                if remaining.is_empty() {
                    *self = Self::AccountedFor;
                }
            }
            Self::PodsTracked { remaining, bound, .. } => {
                if !remaining.is_empty() {
                    // The remaining old nodes may admit new members.
                    remaining.extend(view.suspected().chain(view.just_ended()).cloned());
                }
                let is_new = |address: &A| view.is_starting(address) && !bound.contains(address);
                let is_gone = |address: &A| view.has_refused(address) && !view.is_listed(address);
                let may_run = |address: &A| {
                    view.is_suspected(address) && !is_new(address) && !is_gone(address)
                };
                remaining.retain(|address| {
                    may_run(address) || view.just_ended().any(|ended| ended == address)
                });
            }
            Self::Unknown | Self::MayRun | Self::AccountedFor => {}
        }
    }
}

impl<A: Ord> Predecessor<A> {
    /// Whether an operator has forced this node's cluster to replace the previous cluster.
    pub(super) const fn is_declared_dead(&self) -> bool {
        matches!(self, Self::DeclaredDead(_))
    }

    pub(super) fn declares_dead(&self, address: &A) -> bool {
        matches!(self, Self::DeclaredDead(dead) if dead.contains(address))
    }

    /// Whether every old node has ended, has left the old cluster, or has announced a shutdown.
    pub(super) fn is_accounted_for(&self) -> bool {
        matches!(self, Self::AccountedFor)
            || matches!(self, Self::PodsTracked { remaining, .. } if remaining.is_empty())
    }

    /// Whether the node knows of a previous cluster that may still grant.
    pub(super) fn may_grant(&self) -> bool {
        matches!(
            self,
            Self::MayRun
                | Self::AwaitingJoins { .. }
                | Self::MayRunAt(_)
                | Self::PodsTracked { .. }
        ) && !self.is_accounted_for()
    }

    /// Whether Kubernetes shows that no old node runs, and that no other cluster has taken the
    /// Lease since. The successor then needs no wait.
    pub(super) fn has_provably_ended(&self, view: &PeerView<'_, A>) -> bool {
        let Self::PodsTracked { cluster, remaining, bound } = self else { return false };
        let is_last = view.lease().is_some_and(|lease| lease.cluster() == Some(*cluster));
        let is_new = |address: &A| view.is_starting(address) && !bound.contains(address);
        remaining.is_empty() && is_last && view.has_fresh_records() && view.suspected().all(is_new)
    }
}
