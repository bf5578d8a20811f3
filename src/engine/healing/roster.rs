//! What the API of Kubernetes tells beyond the addresses of the pods.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;

use super::{Census, REPORTED_WITHIN};
use crate::grant::{ClusterId, NodeId};
use crate::time::Timestamp;

/// The state of the Lease, which names the cluster that may grant. It never expires, so an outage
/// of the API ends no mandate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Lease {
    /// It was never held, or someone has deleted it.
    Unused,
    /// This cluster has taken it last.
    Held(ClusterId),
    /// This cluster has ended in order, and grants nothing more.
    Released(ClusterId),
}

impl Lease {
    /// The cluster that holds it, or has held it last.
    #[must_use]
    pub const fn cluster(self) -> Option<ClusterId> {
        match self {
            Self::Unused => None,
            Self::Held(cluster) | Self::Released(cluster) => Some(cluster),
        }
    }

    /// Whether no cluster holds it.
    #[must_use]
    pub const fn is_vacant(self) -> bool {
        !matches!(self, Self::Held(_))
    }
}

/// The fields of the Lease that change with each write, also if the holder stays the same.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct LeaseVersion {
    /// How often a cluster has written itself into the Lease. This is its fencing token.
    pub transitions: u32,
    /// The node that has won the right to found a cluster since the last transition.
    pub founder: Option<NodeId>,
}

/// The part of the records that DNS does not have. `A` is an address.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Roster<A> {
    /// The Lease. A late answer must not replace a newer value.
    pub lease: Lease,
    /// The version of that reading.
    pub version: LeaseVersion,
    /// The addresses of pods whose node's container has terminated, each with the time at which the
    /// node has learnt that. A pod that was deleted by force is not among them: it may still run.
    /// An address must be removed when a pod is listed there.
    pub ended: BTreeMap<A, Timestamp>,
    /// The listed addresses of pods that are not ready.
    pub unready: BTreeSet<A>,
    /// The addresses of pods whose node's container waits for its restart. They are not listed.
    pub restarting: BTreeSet<A>,
    /// How many pods run a node, or are going to.
    pub pods: usize,
}

impl<'a, A: Ord> Census<'a, A> {
    pub(super) fn roster(&self) -> Option<&'a Roster<A>> {
        self.records?.roster.as_ref()
    }

    /// The Lease as of the last records.
    #[must_use]
    pub fn lease(&self) -> Option<Lease> {
        self.roster().map(|roster| roster.lease)
    }

    /// How many nodes an empty cluster needs. The Lease rules out a second founder, so `expect`
    /// only waits for pods that exist, and whose volumes may have a log.
    #[must_use]
    pub fn founders_needed(&self, expect: NonZeroUsize) -> NonZeroUsize {
        let pods = |roster: &Roster<A>| NonZeroUsize::new(roster.pods).unwrap_or(NonZeroUsize::MIN);
        self.roster().map_or(expect, pods).min(expect)
    }

    /// Whether a node that has ended at this address may start there again, with its log.
    pub(super) fn may_restart(&self, address: &A) -> bool {
        self.is_listed(address) || self.roster().is_some_and(|it| it.restarting.contains(address))
    }

    /// Whether the pod at an address has ended, and no other has taken the address since.
    pub(super) fn has_ended(&self, address: &A) -> bool {
        self.roster().and_then(|roster| roster.ended.get(address)).is_some_and(|ended_at| {
            let is_earlier = self.answer(address).is_none_or(|last| last.asked_at <= *ended_at);
            is_earlier && !self.is_listed(address)
        })
    }

    /// The pods that may have handed over to others which the records do not list yet.
    pub(super) fn just_ended(&self) -> impl Iterator<Item = &'a A> + use<'a, A> {
        let asked_at = self.records.map(|records| records.asked_at);
        let ended = self.roster().into_iter().flat_map(|roster| &roster.ended);
        ended.filter(move |(_, at)| asked_at < Some(**at + REPORTED_WITHIN)).map(|it| it.0)
    }

    /// Whether the node of a pod is still to start. A refusal alone may come from a firewall.
    pub(super) fn is_starting(&self, address: &A) -> bool {
        self.roster().is_some_and(|roster| roster.unready.contains(address))
            && self.refuses(address)
            && self.answer(address).is_none_or(|last| last.report.cluster.is_none())
    }
}
