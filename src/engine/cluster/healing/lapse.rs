//! Decides whether a cluster may resume after its mandate has expired.
//!
//! Resuming skips the cold-start wait, and so is safe only if no other cluster can have granted in
//! the meantime. Another cluster would have needed a majority of the listed nodes.
//!
//! Without fresh records from DNS, a node cannot rule that out: new nodes may have replaced the
//! whole cluster, granted, and ended again. In Kubernetes, they would have taken the Lease.

use std::collections::BTreeSet;

use super::PeerView;

/// What a node has observed since the mandate expired. `A` is the type of an address.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Lapse<A> {
    /// The addresses at which a node has belonged to any cluster.
    bound: BTreeSet<A>,
    /// The listed addresses that were suspected, and have not answered since.
    silent: BTreeSet<A>,
    /// The largest number of addresses that was never a majority of the records. Zero if the node
    /// has at some time lacked fresh records, or was not listed.
    max_missing: usize,
    /// Whether the node has at some time lacked fresh records, and has no Lease to consult.
    was_blind: bool,
}

impl<A: Ord + Clone> Lapse<A> {
    pub(super) const fn new() -> Self {
        Self {
            bound: BTreeSet::new(),
            silent: BTreeSet::new(),
            max_missing: usize::MAX,
            was_blind: false,
        }
    }

    pub(super) fn observe(&mut self, view: &PeerView<'_, A>, has_lease: bool) {
        self.was_blind |= !has_lease && !view.has_fresh_records();
        let was_bound = |address: &&A| {
            view.answer(address).is_some_and(|answer| answer.report.cluster.is_some())
        };
        self.bound.extend(view.contacts.keys().filter(was_bound).cloned());
        self.bound.retain(|address| !view.has_left(address));
        self.silent.extend(view.suspected().cloned());
        self.silent.retain(|address| view.report(address).is_none());
        let sees_records = view.has_fresh_records() && view.lists_own();
        self.max_missing =
            self.max_missing.min(if sees_records { view.listed().count() / 2 } else { 0 });
    }

    /// Whether the nodes that have not returned as members are too few to have formed another
    /// cluster.
    pub(super) fn is_harmless(&self, view: &PeerView<'_, A>) -> bool {
        let is_back =
            |address: &A| view.report(address).is_some_and(|report| view.is_member(&report));
        let missing = self.bound.union(&self.silent).filter(|address| !is_back(address));
        !self.was_blind && missing.count() <= self.max_missing
    }
}
