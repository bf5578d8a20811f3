//! A cluster's hold on the Lease.
//!
//! A cluster takes the Lease when its wait has ended, and grants only then. So the waits keep
//! clusters apart as they do with DNS, and the Lease decides between those that need none.
//!
//! The holder resumes after a lapse by writing the Lease again. That write is a fence: it fails if
//! another cluster has taken the Lease, and it makes every other cluster's wait begin again.
//!
//! Promises: a node asks for the Lease only in place of the value that it has read. A cluster that
//! has lost the Lease to another never grants again.

use super::{CONTACT_LASTS, Census, Lease, Predecessor};
use crate::fault::Fault;
use crate::time::Timestamp;

/// A node's order to write its cluster into the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Taking {
    /// The write must fail unless the Lease still has this value. Only a planted fault has `None`.
    pub instead_of: Option<Lease>,
    /// The same for the number of its transitions.
    pub transitions: u32,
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
    transitions: u32,
    /// The transitions that the Lease had when this node ordered its fence, and the time.
    fence: Option<(u32, Timestamp)>,
    /// Whether any cluster has had it. If it is unused now, it was deleted.
    was_used: bool,
    was_named: bool,
    is_ousted: bool,
    taking: Option<Taking>,
}

impl Tenure {
    /// Returns whether another cluster has just written the Lease.
    pub(super) fn observe<A: Ord>(&mut self, census: &Census<'_, A>) -> bool {
        let former = std::mem::replace(&mut self.last, census.lease());
        self.was_used |= self.last.and_then(Lease::cluster).is_some();
        self.was_named |= is_named(census);
        self.is_ousted |= self.was_named && names_another(census);
        self.taking = None;
        let transitions = census.roster().map_or(0, |roster| roster.version.transitions);
        let is_rewritten = std::mem::replace(&mut self.transitions, transitions) != transitions;
        former.is_some() && (former != self.last || is_rewritten) && names_another(census)
    }

    /// Orders a fence, and returns whether one has landed. Call it only while [`may_fence`] holds.
    pub(super) fn fence<A: Ord>(&mut self, census: &Census<'_, A>) -> bool {
        // The waits of other clusters may have ended since an old fence.
        self.fence.take_if(|(_, ordered_at)| census.now >= *ordered_at + CONTACT_LASTS);
        if !census.has_fresh_records() {
            return false;
        }
        let (transitions, _) = *self.fence.get_or_insert((self.transitions, census.now));
        let has_landed = transitions != self.transitions;
        self.taking = (!has_landed).then_some(Taking {
            instead_of: self.last,
            transitions,
            is_at_once: false,
        });
        has_landed
    }

    /// Whether the Lease has passed from this node's cluster to another.
    pub(super) const fn is_ousted(&self) -> bool {
        self.is_ousted
    }

    pub(super) const fn taking(&self) -> Option<Taking> {
        self.taking
    }

    /// Whether this node's cluster has given the Lease up during this run.
    pub(super) fn is_released<A: Ord>(&self, census: &Census<'_, A>) -> bool {
        self.was_named && self.last == census.own.cluster.map(Lease::Released)
    }

    /// Whether no other cluster exists, so that an empty one need not wait.
    pub(super) fn is_alone<A: Ord>(&self, census: &Census<'_, A>, former: &Predecessor<A>) -> bool {
        let Some(roster) = census.roster() else { return false };
        // A cluster that finds its peers by DNS takes no Lease.
        let is_stranger = |address: &A| {
            census.answer(address).is_some_and(|last| {
                census.is_foreign(&last.report) && last.report.cluster != roster.lease.cluster()
            })
        };
        let is_gone = |address: &A| !census.is_listed(address) && census.report(address).is_none();
        let is_vacant = match roster.lease {
            // A pod that is gone may have granted, without the Lease or before it was deleted.
            Lease::Unused => {
                !self.was_used
                    && *former == Predecessor::Unknown
                    && !census.doubts_former()
                    && roster.ended.is_empty()
                    && !census.contacts.keys().any(is_gone)
            }
            Lease::Released(_) => true,
            Lease::Held(_) => false,
        };
        is_vacant
            && !census.contacts.keys().any(is_stranger)
            && census.in_doubt().all(|address| census.is_starting(address))
    }

    /// Orders the write, if the title is good against the last reading.
    pub(super) fn claim<A: Ord>(
        &mut self,
        census: &Census<'_, A>,
        former: &Predecessor<A>,
        title: Title,
    ) {
        let Some(lease) = census.lease() else { return };
        let is_due = match title {
            Title::Alone | Title::Waited => true,
            // The holder may be at an address in doubt.
            Title::Grants => {
                lease.is_vacant() || census.in_doubt().all(|it| former.declares_dead(it))
            }
        };
        // A node that leaves must not take back what its leader has released.
        let may_write = census.has_fresh_records() && census.lists_own() && !census.own.is_leaving;
        self.taking =
            (is_due && may_write && !is_named(census) && !self.is_ousted).then(|| Taking {
                instead_of: Some(lease).filter(|_| !Fault::LeaseTakenBlindly.is_planted()),
                transitions: self.transitions,
                is_at_once: title == Title::Alone,
            });
    }
}

/// Whether this node's cluster holds the Lease.
pub(super) fn is_named<A: Ord>(census: &Census<'_, A>) -> bool {
    census.own.cluster.is_some_and(|own| census.lease() == Some(Lease::Held(own)))
}

/// Whether a fence would prove that no other cluster has granted, and the cluster could then keep
/// its mandate. The records may be old.
pub(super) fn may_fence<A: Ord>(census: &Census<'_, A>) -> bool {
    // A cluster that finds its peers by DNS grants without the Lease.
    is_named(census)
        && census.ttl().is_zero()
        && census.lists_own()
        && !census.own.is_leaving
        && !census.is_majority(census.in_doubt().count())
        && census.rival().is_none()
}

/// Whether a fresh reading names this node's cluster. A node that was paused may find the answer to
/// its write long after.
pub(super) fn is_confirmed<A: Ord>(census: &Census<'_, A>) -> bool {
    is_named(census) && census.has_fresh_records()
}

/// Whether another cluster has had the Lease last.
pub(super) fn names_another<A: Ord>(census: &Census<'_, A>) -> bool {
    census.lease().and_then(Lease::cluster).is_some_and(|last| Some(last) != census.own.cluster)
}
