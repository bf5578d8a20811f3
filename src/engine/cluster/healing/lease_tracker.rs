//! Tracks the Kubernetes Lease, and decides when a node writes the Lease.
//!
//! A cluster takes the Lease at the end of its wait, and grants only afterwards. So the waits
//! prevent split brain as with DNS, and compare-and-swap decides between clusters that need no
//! wait.
//!
//! After a lapse, the holder resumes by writing the Lease again. That write is a *fence*: the write
//! fails if another cluster has taken the Lease, and otherwise restarts every other cluster's wait.
//!
//! Promises: every requested write is conditional on the value that the node has read. A cluster
//! that has lost the Lease to another cluster never grants again.

use super::{Lease, PING_VALIDITY, PeerView, Predecessor};
use crate::base::fault::Fault;
use crate::base::time::Timestamp;

/// A requested compare-and-swap that makes this node's cluster the holder of the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LeaseWrite {
    /// The write must fail unless the Lease still has this value. Only a planted fault has `None`.
    pub instead_of: Option<Lease>,
    /// The write must also fail unless the Lease still has this number of transitions.
    pub transitions: u32,
    /// Whether the cluster has skipped the wait, because there was no previous cluster or the
    /// previous cluster has shut down cleanly.
    pub skips_wait: bool,
}

/// Why a node's cluster should have the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WriteReason {
    /// The cluster is empty, and no other cluster exists.
    Alone,
    /// The cluster's wait has ended, or an operator has forced the cluster.
    Waited,
    /// The cluster already grants: the nodes have migrated from DNS, or the Lease was deleted.
    Grants,
}

/// What a node has seen of the Lease.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct LeaseTracker {
    last: Option<Lease>,
    transitions: u32,
    /// The fencing write that this node has requested last.
    fence: Option<Fence>,
    /// Whether the node has seen any holder. If so, an unused Lease must have been deleted.
    was_used: bool,
    has_held_lease: bool,
    has_lost_lease: bool,
    pending_write: Option<LeaseWrite>,
}

/// A fencing write. The write has succeeded once the Lease shows another number of transitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Fence {
    transitions_before: u32,
    requested_at: Timestamp,
}

impl LeaseTracker {
    /// Records the current reading. Returns whether another cluster has just written the Lease.
    pub(super) fn observe<A: Ord>(&mut self, view: &PeerView<'_, A>) -> bool {
        let previous = std::mem::replace(&mut self.last, view.lease());
        self.was_used |= self.last.and_then(Lease::cluster).is_some();
        self.has_held_lease |= holds_lease(view);
        self.has_lost_lease |= self.has_held_lease && names_another(view);
        self.pending_write = None;
        let transitions = view.pod_view().map_or(0, |pod_view| pod_view.version.transitions);
        let is_rewritten = std::mem::replace(&mut self.transitions, transitions) != transitions;
        previous.is_some() && (previous != self.last || is_rewritten) && names_another(view)
    }

    /// Requests a fencing write, and returns whether the write has succeeded. Requires
    /// [`may_fence`].
    pub(super) fn fence<A: Ord>(&mut self, view: &PeerView<'_, A>) -> bool {
        debug_assert!(holds_lease(view), "only the holder of the Lease may fence");
        // An old fence proves nothing, because the waits that it restarted may have ended.
        self.fence.take_if(|fence| view.now >= fence.requested_at + PING_VALIDITY);
        if !view.has_fresh_records() {
            return false;
        }
        let fence = Fence { transitions_before: self.transitions, requested_at: view.now };
        let transitions = self.fence.get_or_insert(fence).transitions_before;
        let has_succeeded = transitions != self.transitions;
        self.pending_write = (!has_succeeded).then_some(LeaseWrite {
            instead_of: self.last,
            transitions,
            skips_wait: false,
        });
        has_succeeded
    }

    /// Whether the Lease has passed from this node's cluster to another.
    pub(super) const fn has_lost_lease(&self) -> bool {
        self.has_lost_lease
    }

    pub(super) const fn pending_write(&self) -> Option<LeaseWrite> {
        self.pending_write
    }

    /// Whether this node's cluster has released the Lease during this run.
    pub(super) fn is_released<A: Ord>(&self, view: &PeerView<'_, A>) -> bool {
        self.has_held_lease && self.last == view.own.cluster.map(Lease::Released)
    }

    /// Whether no other cluster exists, so that an empty cluster need not wait.
    pub(super) fn is_alone<A: Ord>(
        &self,
        view: &PeerView<'_, A>,
        predecessor: &Predecessor<A>,
    ) -> bool {
        let Some(pod_view) = view.pod_view() else { return false };
        // A cluster that uses DNS leaves no trace in the Lease, so check the pings too.
        let is_other_cluster = |address: &A| {
            view.answer(address).is_some_and(|last| {
                view.is_foreign(&last.report) && last.report.cluster != pod_view.lease.cluster()
            })
        };
        let is_gone = |address: &A| !view.is_listed(address) && view.report(address).is_none();
        let is_vacant = match pod_view.lease {
            // A vanished pod may have granted without the Lease, or before the Lease was deleted.
            Lease::Unused => {
                !self.was_used
                    && *predecessor == Predecessor::Unknown
                    && !view.suspects_predecessor()
                    && pod_view.ended.is_empty()
                    && !view.contacts.keys().any(is_gone)
            }
            Lease::Released(_) => true,
            Lease::Held(_) => false,
        };
        is_vacant
            && !view.contacts.keys().any(is_other_cluster)
            && view.suspected().all(|address| view.is_starting(address))
    }

    /// Requests a write, if `reason` justifies replacing the last reading of the Lease.
    pub(super) fn request_write<A: Ord>(
        &mut self,
        view: &PeerView<'_, A>,
        predecessor: &Predecessor<A>,
        reason: WriteReason,
    ) {
        let Some(lease) = view.lease() else { return };
        let is_due = match reason {
            WriteReason::Alone | WriteReason::Waited => true,
            // The current holder may be running at a suspected address.
            WriteReason::Grants => {
                lease.is_vacant()
                    || view.suspected().all(|address| predecessor.declares_dead(address))
            }
        };
        // A node that is shutting down must not take back a Lease that the leader has released.
        let may_write = view.has_fresh_records() && view.lists_own() && !view.own.is_leaving;
        self.pending_write = (is_due && may_write && !holds_lease(view) && !self.has_lost_lease)
            .then(|| LeaseWrite {
                instead_of: (!Fault::LeaseTakenBlindly.is_planted()).then_some(lease),
                transitions: self.transitions,
                skips_wait: reason == WriteReason::Alone,
            });
    }
}

/// Whether this node's cluster holds the Lease.
pub(super) fn holds_lease<A: Ord>(view: &PeerView<'_, A>) -> bool {
    view.own.cluster.is_some_and(|own| view.lease() == Some(Lease::Held(own)))
}

/// Whether a fence would prove that no other cluster has granted, and this cluster could then renew
/// a mandate. The records need not be fresh.
pub(super) fn may_fence<A: Ord>(view: &PeerView<'_, A>) -> bool {
    // A nonzero TTL means that some peer uses DNS. Such a peer ignores the Lease, and so cannot be
    // fenced.
    holds_lease(view)
        && view.ttl().is_zero()
        && view.lists_own()
        && !view.own.is_leaving
        && !view.is_majority(view.suspected().count())
        && view.rival().is_none()
}

/// Whether a fresh reading shows that this node's cluster holds the Lease. A paused node may
/// receive the response to a write long after another cluster has taken over.
pub(super) fn is_confirmed<A: Ord>(view: &PeerView<'_, A>) -> bool {
    holds_lease(view) && view.has_fresh_records()
}

/// Whether the current or most recent holder of the Lease is another cluster.
pub(super) fn names_another<A: Ord>(view: &PeerView<'_, A>) -> bool {
    view.lease().and_then(Lease::cluster).is_some_and(|last| Some(last) != view.own.cluster)
}
