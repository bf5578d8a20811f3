//! The API of Kubernetes: the Lease, and the pods that have ended or are not ready.

use std::collections::BTreeMap;

use turnstile_engine::base::time::Timestamp;
use turnstile_engine::cluster::healing::{Lease, LeaseVersion, PodView, Report};
use turnstile_engine::model::grant::ClusterId;

use super::model::{Fleet, PODS, Pods};
use super::variant::Variant;

/// What a lookup returns beyond the addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Api {
    pub lease: Lease,
    version: LeaseVersion,
    pub ended: Pods,
    unready: Pods,
}

impl Api {
    pub fn with(lease: Lease) -> Self {
        Self {
            lease,
            version: LeaseVersion::default(),
            ended: Pods::default(),
            unready: Pods::default(),
        }
    }

    /// The pod view of a node that learns this at `now`.
    pub fn pod_view(self, former: Option<PodView<usize>>, now: Timestamp) -> PodView<usize> {
        let mut ended = former.map_or_else(BTreeMap::new, |former| former.ended);
        ended.retain(|pod, _| self.ended.has(*pod));
        for pod in self.ended.iter() {
            ended.entry(pod).or_insert(now);
        }
        PodView {
            lease: self.lease,
            version: self.version,
            ended,
            unready: self.unready.iter().collect(),
            restarting: [].into(),
            pods: PODS,
        }
    }
}

impl Fleet {
    /// A pod is ready while its node serves.
    pub fn probe(&mut self, reports: &[Option<Report>; PODS]) {
        let is_unready = |pod: &usize| !reports[*pod].is_some_and(|report| report.serves);
        let unready = self.listed.iter().filter(is_unready).collect();
        self.api.iter_mut().for_each(|api| api.unready = unready);
    }

    /// Makes the write that a node's mandate asks for. The node has read the Lease a second ago.
    pub fn take_lease(&mut self, node: usize, variant: Variant) {
        let lease_write =
            self.run(node).mandate.lease_write().filter(|_| self.look_up(node).is_some());
        let (Some(lease_write), Some(api), Some(own)) =
            (lease_write, &mut self.api, self.pods[node].cluster)
        else {
            return;
        };
        let is_unchanged = lease_write.instead_of == Some(api.lease)
            && lease_write.transitions == api.version.transitions;
        if variant == Variant::NoCompareAndSwap || is_unchanged {
            api.version.transitions += 1;
            api.lease = Lease::Held(ClusterId(own.number.into()));
        }
    }
}
