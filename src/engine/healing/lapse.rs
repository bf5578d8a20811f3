//! Whether another cluster may have granted since a mandate ended.

use std::collections::BTreeSet;

use super::Census;

/// What a node has seen since its mandate ended. `A` is an address.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Lapse<A> {
    /// The addresses at which a node has belonged to any cluster.
    bound: BTreeSet<A>,
    /// The listed addresses that were in doubt, and have not answered since.
    silent: BTreeSet<A>,
    /// So many addresses were never a majority of the records. 0 if the node has missed some.
    too_few: usize,
}

impl<A: Ord + Clone> Lapse<A> {
    pub(super) const fn new() -> Self {
        Self { bound: BTreeSet::new(), silent: BTreeSet::new(), too_few: usize::MAX }
    }

    pub(super) fn observe(&mut self, census: &Census<'_, A>) {
        let was_bound = |address: &&A| {
            census.answer(address).is_some_and(|answer| answer.report.cluster.is_some())
        };
        self.bound.extend(census.contacts.keys().filter(was_bound).cloned());
        self.bound.retain(|address| !census.has_left(address));
        self.silent.extend(census.in_doubt().cloned());
        self.silent.retain(|address| census.report(address).is_none());
        let sees_records = census.has_fresh_records() && census.lists_own();
        self.too_few = self.too_few.min(if sees_records { census.listed().count() / 2 } else { 0 });
    }

    /// Whether the nodes that do not answer as members now were too few for another cluster.
    pub(super) fn is_harmless(&self, census: &Census<'_, A>) -> bool {
        let is_back =
            |address: &A| census.report(address).is_some_and(|report| census.is_member(&report));
        self.bound.union(&self.silent).filter(|address| !is_back(address)).count() <= self.too_few
    }
}
