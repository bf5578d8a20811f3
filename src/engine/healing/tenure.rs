//! A cluster's hold on the Lease.
//!
//! A cluster takes the Lease when its wait has ended, and grants only then. So the waits keep
//! clusters apart as they do with DNS, and the Lease decides between those that need none.
//!
//! Promises: a node asks for the Lease only in place of the value that it has read. A cluster that
//! has lost the Lease to another never grants again.

use super::{Census, Lease, Predecessor};
use crate::fault::Fault;

/// A node's order to write its cluster into the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Taking {
    /// The write must fail unless the Lease still has this value. Only a planted fault has `None`.
    pub instead_of: Option<Lease>,
    /// Whether the cluster has not waited, because there is no former one or that has ended in
    /// order.
    pub is_at_once: bool,
}

/// Why a node's cluster should have the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Title {
    /// It is empty, and no other cluster exists.
    Alone,
    /// Its wait has ended, or an operator has chosen it.
    Waited,
    /// It grants already: it has come from DNS, or someone has deleted the Lease.
    Grants,
}

/// What a node has seen of the Lease.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Tenure {
    last: Option<Lease>,
    was_named: bool,
    is_ousted: bool,
    taking: Option<Taking>,
}

impl Tenure {
    /// Returns whether another cluster has just taken the Lease.
    pub(super) fn observe<A: Ord>(&mut self, census: &Census<'_, A>) -> bool {
        let former = std::mem::replace(&mut self.last, census.lease());
        self.was_named |= is_named(census);
        self.is_ousted |= self.was_named && names_another(census);
        self.taking = None;
        former.is_some() && former != self.last && names_another(census)
    }

    /// Whether the Lease has passed from this node's cluster to another.
    pub(super) const fn is_ousted(&self) -> bool {
        self.is_ousted
    }

    pub(super) const fn taking(&self) -> Option<Taking> {
        self.taking
    }

    pub(super) fn claim<A: Ord>(&mut self, census: &Census<'_, A>, title: Title) {
        let Some(lease) = census.lease() else { return };
        let is_due = match title {
            Title::Alone | Title::Waited => true,
            // The holder may be at an address in doubt.
            Title::Grants => lease.is_vacant() || census.in_doubt().next().is_none(),
        };
        // A node that leaves must not take back what its leader has released.
        let may_write = census.has_fresh_records() && census.lists_own() && !census.own.is_leaving;
        self.taking =
            (is_due && may_write && !is_named(census) && !self.is_ousted).then(|| Taking {
                instead_of: Some(lease).filter(|_| !Fault::LeaseTakenBlindly.is_planted()),
                is_at_once: title == Title::Alone,
            });
    }
}

/// Whether this node's cluster holds the Lease.
pub(super) fn is_named<A: Ord>(census: &Census<'_, A>) -> bool {
    census.own.cluster.is_some_and(|own| census.lease() == Some(Lease::Held(own)))
}

/// Whether another cluster has had the Lease last.
pub(super) fn names_another<A: Ord>(census: &Census<'_, A>) -> bool {
    census.lease().and_then(Lease::cluster).is_some_and(|last| Some(last) != census.own.cluster)
}

/// Whether no other cluster exists, so that an empty one need not wait.
pub(super) fn is_alone<A: Ord>(census: &Census<'_, A>, predecessor: &Predecessor<A>) -> bool {
    let is_vacant = match census.lease() {
        // A cluster that finds its peers by DNS takes no Lease.
        Some(Lease::Unused) => {
            let mut answers = census.contacts.keys().filter_map(|address| census.answer(address));
            *predecessor == Predecessor::Unknown
                && !answers.any(|last| census.is_foreign(&last.report))
        }
        Some(Lease::Released(_)) => true,
        Some(Lease::Held(_)) | None => false,
    };
    is_vacant && census.in_doubt().all(|address| census.is_starting(address))
}
