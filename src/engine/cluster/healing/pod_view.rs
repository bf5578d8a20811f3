//! What Kubernetes reports beyond addresses: the state of each pod, and the Lease.
//!
//! Unlike DNS, Kubernetes can confirm that a node has ended, which lets a new cluster skip waits.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;

use super::{MAX_POD_LAG, PeerView, Report};
use crate::base::time::Timestamp;
use crate::model::grant::{ClusterId, NodeId};

/// The state of the Kubernetes Lease, which names the cluster that may grant. Unlike a mandate, the
/// Lease never expires, so an outage of the API server alone ends no mandate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Lease {
    /// The Lease was never held, or has been deleted.
    Unused,
    /// The given cluster was the last to take the Lease.
    Held(ClusterId),
    /// The given cluster has shut down cleanly, and grants nothing more.
    Released(ClusterId),
}

impl Lease {
    /// The current or most recent holder.
    #[must_use]
    pub const fn cluster(self) -> Option<ClusterId> {
        match self {
            Self::Unused => None,
            Self::Held(cluster) | Self::Released(cluster) => Some(cluster),
        }
    }

    /// Whether no cluster holds the Lease.
    #[must_use]
    pub const fn is_vacant(self) -> bool {
        !matches!(self, Self::Held(_))
    }
}

/// The fields of the Lease that change with each write, also if the holder stays the same.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct LeaseVersion {
    /// How often a cluster has taken or rewritten the Lease. The count serves as a fencing token.
    pub transitions: u32,
    /// The node that has won the right to found a cluster since the last transition.
    pub founder: Option<NodeId>,
}

/// One reading of the Lease, which a compare-and-swap uses as the expected value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ExpectedLease {
    /// Which cluster held the Lease, if any.
    pub lease: Lease,
    /// Distinguishes readings that have the same holder.
    pub version: LeaseVersion,
}

/// The part of the records that only Kubernetes supplies. `A` is the type of an address.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct PodView<A> {
    /// The newest reading of the Lease. A late response must not replace a newer value.
    pub lease: Lease,
    /// The version of `lease`.
    pub version: LeaseVersion,
    /// The addresses of pods in which the node's container has terminated, each with the time at
    /// which this node found out. A force-deleted pod is not included, because its container may
    /// still run. An address must be removed when a pod is listed there again.
    pub ended: BTreeMap<A, Timestamp>,
    /// The listed addresses of pods that are not ready.
    pub unready: BTreeSet<A>,
    /// The addresses of pods in which the node's container awaits a restart. Such pods are not
    /// listed.
    pub restarting: BTreeSet<A>,
    /// How many pods run a node, or are going to.
    pub pods: usize,
}

impl<'a, A: Ord> PeerView<'a, A> {
    pub(super) fn pod_view(&self) -> Option<&'a PodView<A>> {
        self.records?.pod_view.as_ref()
    }

    /// The Lease as of the last records.
    #[must_use]
    pub fn lease(&self) -> Option<Lease> {
        self.pod_view().map(|pod_view| pod_view.lease)
    }

    /// How many nodes an empty cluster needs. The Lease rules out a second founder, so `expect`
    /// only waits for pods that exist, and whose volumes may have a log.
    #[must_use]
    pub fn founders_needed(&self, expect: NonZeroUsize) -> NonZeroUsize {
        let pods =
            |pod_view: &PodView<A>| NonZeroUsize::new(pod_view.pods).unwrap_or(NonZeroUsize::MIN);
        self.pod_view().map_or(expect, pods).min(expect)
    }

    /// Whether another cluster holds the Lease, and may grant in the suspected pods for any time.
    /// The holder renews without the API server, unless it misses a node that it knows.
    #[must_use]
    pub fn awaits_old_pods(&self) -> bool {
        let Some(Lease::Held(holder)) = self.lease() else { return false };
        // The holder clears the address of a node that has announced a shutdown.
        let is_missed =
            |member: Report| member.healing.known_to == Some(holder) && !member.is_leaving;
        let may_run =
            |address: &A| !self.is_starting(address) && self.recent_member(address).is_none();
        self.own.cluster != Some(holder)
            && self.suspected().any(may_run)
            && !self.listed().filter_map(|address| self.recent_member(address)).any(is_missed)
    }

    /// Whether a node that has ended at this address may restart there with the same log.
    pub(super) fn may_restart(&self, address: &A) -> bool {
        self.is_listed(address)
            || self.pod_view().is_some_and(|pods| pods.restarting.contains(address))
    }

    /// Whether the pod at an address has ended, and no other pod has reused the address since.
    pub(super) fn has_ended(&self, address: &A) -> bool {
        self.pod_view().and_then(|pod_view| pod_view.ended.get(address)).is_some_and(|ended_at| {
            let is_earlier = self.answer(address).is_none_or(|last| last.asked_at <= *ended_at);
            is_earlier && !self.is_listed(address)
        })
    }

    /// The pods that have ended so recently that the records may not list their replacements yet. A
    /// replacement may have taken over the log.
    pub(super) fn just_ended(&self) -> impl Iterator<Item = &'a A> + use<'a, A> {
        let asked_at = self.records.map(|records| records.asked_at);
        let ended = self.pod_view().into_iter().flat_map(|pod_view| &pod_view.ended);
        ended.filter(move |(_, at)| asked_at < Some(**at + MAX_POD_LAG)).map(|(address, _)| address)
    }

    /// Whether a pod's node has yet to start. The pod must be unready, because a refused connection
    /// alone may come from a firewall.
    pub(super) fn is_starting(&self, address: &A) -> bool {
        self.pod_view().is_some_and(|pod_view| pod_view.unready.contains(address))
            && self.refuses(address)
            && self.answer(address).is_none_or(|last| last.report.cluster.is_none())
    }
}
