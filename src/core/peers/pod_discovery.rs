//! Finds the other nodes among the pods that Kubernetes lists, and supplies healing with records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::Parts;
use super::examination::Lookups;
use super::healing::PeerRecords;
use super::parts::changes::Changes;
use super::parts::hints::Hints;
use super::parts::own_status::OwnStatus;
use super::parts::pods::Pods;
use super::parts::quorum::QuorumWatch;
use super::peer_discovery::{LOOKUP_INTERVAL_MANDATE, LOOKUP_INTERVAL_SEARCHING, LinkTasks};
use crate::clock;
use crate::engine::cluster::healing::Records;
use crate::engine::cluster::membership::Site;
use crate::kubernetes::Kubernetes;

/// Finds the other nodes by the API of Kubernetes.
pub(crate) struct PodDiscovery {
    status: Arc<OwnStatus>,
    changes: Arc<Changes>,
    quorum: Arc<QuorumWatch>,
    hints: Arc<Hints>,
    lookups: Arc<Lookups>,
    pods: Arc<Pods>,
    records: Arc<PeerRecords>,
    link_tasks: LinkTasks,
    kubernetes: Kubernetes,
}

impl PodDiscovery {
    pub(crate) fn new(parts: &Parts, kubernetes: Kubernetes) -> Self {
        Self {
            status: Arc::clone(&parts.status),
            changes: Arc::clone(&parts.changes),
            quorum: Arc::clone(&parts.quorum),
            hints: Arc::clone(&parts.hints),
            lookups: Arc::clone(&parts.lookups),
            pods: Arc::clone(&parts.pods),
            records: Arc::clone(&parts.records),
            link_tasks: LinkTasks::new(parts),
            kubernetes,
        }
    }

    /// Pings the pods, and keeps sessions with those that own connections. Runs until it is
    /// dropped.
    pub(crate) async fn run(mut self) {
        let mut views = self.kubernetes.view();
        let mut changed = self.changes.subscribe();
        loop {
            let PodListing { addresses, records, error, sites } = {
                let view = views.borrow_and_update();
                self.pods.set_stopping(view.stopping());
                PodListing {
                    addresses: view.addresses(),
                    records: view.records(),
                    error: view.error().map(str::to_owned),
                    sites: view.sites(),
                }
            };
            self.lookups.record(addresses.clone(), error.clone());
            self.link_tasks.add_found(addresses);
            // A silent node that is newer than the records may be replacing this cluster, and
            // relies on being missed.
            if error.is_none() {
                self.link_tasks.remove_unused();
            }
            self.link_tasks.add_hints();
            self.records.record_pods(records, error);
            self.pods.set_sites(sites);
            self.kubernetes.read_every(self.lease_interval());
            // All branches only wait.
            tokio::select! {
                _ = views.changed() => {}
                _ = changed.changed() => {}
                () = self.hints.added() => {}
                () = clock::sleep(clock::until_tick(LOOKUP_INTERVAL_SEARCHING)) => {}
            }
        }
    }

    /// There may be hundreds of observers, and they need no records while their cluster works.
    fn lease_interval(&self) -> Option<Duration> {
        if self.quorum.has_working_cluster() {
            (!self.status.is_observer()).then_some(LOOKUP_INTERVAL_MANDATE)
        } else {
            Some(LOOKUP_INTERVAL_SEARCHING)
        }
    }
}

/// A copy of what Kubernetes has reported, so that the view is locked only briefly.
struct PodListing {
    addresses: BTreeSet<String>,
    records: Option<Records<String>>,
    error: Option<String>,
    sites: BTreeMap<String, Site>,
}
