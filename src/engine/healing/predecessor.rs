//! What a node knows about the cluster that it has left.

use std::collections::BTreeSet;

use super::{Census, PreviousRun, Report};
use crate::grant::{ClusterId, NodeId};

/// What a node knew about its former cluster when it left it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Predecessor<A> {
    /// It has had none, or has followed a successor. An heir must then assume the worst.
    #[default]
    Unknown,
    /// Some of its nodes may be running unseen.
    MayRun,
    /// Like `MayRun`, until all of its nodes have joined the successor.
    ///
    /// The cluster can only have replaced its voters by an entry that one of them has stored. So it
    /// has ended when each voter has left with a log that is no longer than the successor's.
    Scattered {
        /// What the successor's founder was in the cluster.
        founder: PreviousRun,
        /// The voters that have not joined yet.
        voters: BTreeSet<NodeId>,
        /// The addresses of all nodes that have not joined yet.
        rest: BTreeSet<A>,
    },
    /// Each of its nodes has ended, or has left it.
    AccountedFor,
    /// The same, apart from the nodes at these addresses. They may go on until they have left it.
    Remains(BTreeSet<A>),
    /// Like `Remains`, and Kubernetes has shown what became of each pod. No node has merely
    /// announced its end, so no mandate outlasts those that remain.
    Witnessed {
        /// The former cluster.
        cluster: ClusterId,
        /// Where its nodes may go on, or have just ended.
        rest: BTreeSet<A>,
        /// Where nodes of any cluster have answered. No pod is merely starting there.
        bound: BTreeSet<A>,
    },
    /// An operator has declared its missing nodes dead. They were at these addresses.
    DeclaredDead(BTreeSet<A>),
}

impl<A: Ord + Clone> Predecessor<A> {
    /// Strikes off the nodes that have ended or left since.
    pub(super) fn observe(&mut self, census: &Census<'_, A>) {
        let lives = |other: Report| census.is_foreign(&other) && other.serves;
        match self {
            Self::DeclaredDead(dead) => dead.retain(|address| census.report(address).is_none()),
            // Its connections were refused by a firewall.
            Self::Remains(_) | Self::Witnessed { .. } | Self::AccountedFor
                if census.others().any(lives) =>
            {
                *self = Self::MayRun;
            }
            // A node that wakes from a pause may still report that the previous cluster serves.
            Self::Scattered { founder, .. }
                if census
                    .others()
                    .any(|other| lives(other) && other.cluster != Some(founder.cluster)) =>
            {
                *self = Self::MayRun;
            }
            Self::Scattered { founder, voters, rest } => {
                let joined = census.others().filter(|other| census.is_member(other));
                for previous in joined.filter_map(|member| member.healing.previous) {
                    if previous.cluster == founder.cluster && previous.log <= founder.log {
                        voters.remove(&previous.node);
                    }
                }
                rest.retain(|address| census.last_member(address).is_none());
                if voters.is_empty() && rest.is_empty() {
                    *self = Self::AccountedFor;
                }
            }
            Self::Remains(rest) => {
                rest.retain(|address| census.is_in_doubt(address));
                if rest.is_empty() {
                    *self = Self::AccountedFor;
                }
            }
            Self::Witnessed { rest, bound, .. } => {
                if !rest.is_empty() {
                    // The nodes that remain may take new ones in.
                    rest.extend(census.in_doubt().chain(census.just_ended()).cloned());
                }
                let is_new = |address: &A| census.is_starting(address) && !bound.contains(address);
                let is_gone =
                    |address: &A| census.has_refused(address) && !census.is_listed(address);
                let may_run = |it: &A| census.is_in_doubt(it) && !is_new(it) && !is_gone(it);
                rest.retain(|it| may_run(it) || census.just_ended().any(|ended| ended == it));
            }
            Self::Unknown | Self::MayRun | Self::AccountedFor => {}
        }
    }
}

impl<A: Ord> Predecessor<A> {
    /// Whether an operator has chosen this node's cluster in its place.
    pub(super) const fn is_declared_dead(&self) -> bool {
        matches!(self, Self::DeclaredDead(_))
    }

    pub(super) fn declares_dead(&self, address: &A) -> bool {
        matches!(self, Self::DeclaredDead(dead) if dead.contains(address))
    }

    /// Whether each of its nodes has ended, has left it, or has announced its end.
    pub(super) fn is_accounted_for(&self) -> bool {
        matches!(self, Self::AccountedFor)
            || matches!(self, Self::Witnessed { rest, .. } if rest.is_empty())
    }

    /// Whether the node knows of a former cluster that may still grant.
    pub(super) fn may_grant(&self) -> bool {
        matches!(
            self,
            Self::MayRun | Self::Scattered { .. } | Self::Remains(_) | Self::Witnessed { .. }
        ) && !self.is_accounted_for()
    }

    /// Whether no node of it runs, and no cluster has come after it.
    pub(super) fn is_over(&self, census: &Census<'_, A>) -> bool {
        let Self::Witnessed { cluster, rest, bound } = self else { return false };
        let is_last = census.lease().is_some_and(|lease| lease.cluster() == Some(*cluster));
        let is_new = |address: &A| census.is_starting(address) && !bound.contains(address);
        rest.is_empty() && is_last && census.has_fresh_records() && census.in_doubt().all(is_new)
    }
}
