//! Tracks whether a node can account for every member of its cluster, to build a [`Predecessor`].
//!
//! A cluster may admit new members while this node is partitioned, so the end of all known members
//! does not prove that the cluster has stopped. The node rules out unknown members by uninterrupted
//! pings, or by an uninterrupted watch of the pods in Kubernetes.

use std::collections::BTreeSet;

use super::strangers::Strangers;
use super::{MAX_STALL, MandateState, Origin, PeerView, Predecessor, Report, VoterSets};
use crate::base::time::Timestamp;

/// What a node has observed since the cluster last granted.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct NodeTracker {
    /// Whether no member has fallen silent. Otherwise the cluster may have admitted members that
    /// this node has never heard of.
    knows_all: bool,
    /// Whether the node still knows each silent pod that Kubernetes has listed.
    has_tracked_pods: bool,
    /// Since when some address has been silent and not listed.
    vanished_at: Option<Timestamp>,
    strangers: Strangers,
}

impl NodeTracker {
    pub(super) fn new(origin: Origin) -> Self {
        let knows_all = matches!(
            origin,
            Origin::Following { knows_all: true, .. } | Origin::Successor { knows_all: true, .. }
        );
        Self {
            knows_all,
            has_tracked_pods: false,
            vanished_at: None,
            strangers: Strangers::default(),
        }
    }

    pub(super) const fn knows_all(&self) -> bool {
        self.knows_all
    }

    pub(super) fn observe<A: Ord>(&mut self, view: &PeerView<'_, A>, was_paused: bool) {
        let members = || view.others().chain([view.own]).filter(|report| view.is_member(report));
        let is_missing = |address: &A| {
            let was_bound =
                view.answer(address).is_some_and(|answer| answer.report.cluster.is_some());
            was_bound && view.is_silent(address)
        };
        // Followers adopt a successor's knowledge. If the successor fails before granting, the next
        // successor needs the same proof.
        let vouches =
            |report: Report| report.serves || (report.healing.gathers && report.healing.knows_all);
        if self.strangers.observe(view) {
            self.knows_all = false;
        }
        self.knows_all = (self.knows_all || members().any(vouches))
            && !was_paused
            && !view.contacts.keys().any(is_missing);
        // A new pod may be known shortly before being listed. A force-deleted pod stays silent and
        // is eventually forgotten, so a long silence makes the tracking incomplete.
        let has_vanished = |address: &A| !view.is_listed(address) && view.is_silent(address);
        let is_unseen = view.pod_view().is_some() && view.contacts.keys().any(has_vanished);
        self.vanished_at = is_unseen.then(|| self.vanished_at.unwrap_or(view.now));
        self.has_tracked_pods = view.pod_view().is_some()
            && (self.has_tracked_pods || members().any(|report| report.serves))
            && view.has_fresh_records()
            && !was_paused
            && self.vanished_at.is_none_or(|at| view.now < at + MAX_STALL);
    }

    /// Whether the node's next run can account for all members too. A run begins with only the
    /// listed addresses.
    pub(super) fn next_run_knows_all<A: Ord + Clone>(&self, view: &PeerView<'_, A>) -> bool {
        self.knows_all && remaining_addresses(view).iter().all(|address| view.is_listed(address))
    }

    /// The evidence about the current cluster that the node would take along by leaving now.
    pub(super) fn predecessor<A: Ord + Clone>(
        &self,
        view: &PeerView<'_, A>,
        voter_sets: &VoterSets,
    ) -> Predecessor<A> {
        let has_only_announced = |address: &A| {
            view.has_left(address) && !view.has_refused(address) && view.report(address).is_none()
        };
        let are_pods_tracked = view.pod_view().is_some()
            && (self.knows_all || self.has_tracked_pods)
            && !view.contacts.keys().any(has_only_announced);
        match view.own.cluster {
            Some(cluster) if are_pods_tracked => {
                let was_bound = |address: &&A| {
                    view.answer(address).is_some_and(|last| last.report.cluster.is_some())
                };
                let bound = view.contacts.keys().filter(was_bound).cloned().collect();
                let mut remaining = remaining_addresses(view);
                remaining.extend(view.suspected().chain(view.just_ended()).cloned());
                Predecessor::PodsTracked { cluster, remaining, bound }
            }
            _ if self.knows_all => Predecessor::MayRunAt(remaining_addresses(view)),
            _ => awaiting_joins(view, voter_sets).unwrap_or(Predecessor::MayRun),
        }
    }
}

/// The nodes that must join a successor to prove that this node's cluster has ended. `None` without
/// a mandate, because a third cluster may have begun to grant then.
fn awaiting_joins<A: Ord + Clone>(
    view: &PeerView<'_, A>,
    voter_sets: &VoterSets,
) -> Option<Predecessor<A>> {
    let founder = view.own_run().filter(|_| view.own.healing.mandate == MandateState::Held)?;
    let voters: BTreeSet<_> = voter_sets.voters().filter(|voter| *voter != founder.node).collect();
    (!voters.is_empty()).then(|| Predecessor::AwaitingJoins {
        founder,
        voters,
        remaining: remaining_addresses(view),
    })
}

/// The addresses at which other members of any cluster may run. An address that has refused a
/// connection is left out, because the successor waits anyway while that address is listed.
fn remaining_addresses<A: Ord + Clone>(view: &PeerView<'_, A>) -> BTreeSet<A> {
    let remains = |address: &&A| {
        let is_bound = view.report(address).is_some_and(|report| report.cluster.is_some());
        !view.is_own(address) && (is_bound || view.is_silent(address))
    };
    view.contacts.keys().chain(view.listed()).filter(remains).cloned().collect()
}
