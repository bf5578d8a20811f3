//! What a process knows of the pods and the Lease. It outlives the runs of its node.

use std::collections::BTreeMap;
use std::time::Duration;

use turnstile_engine::base::time::Timestamp;
use turnstile_engine::cluster::healing::{Lease, MAX_TTL, PodView, Records};
use turnstile_engine::model::grant::ClusterId;

use super::{PodList, Reading};
use crate::sim::clock::{Moment, SECOND};
use crate::sim::healing::fleet::Fleet;

/// Only the end of a watch shows that it has missed nothing.
const WATCH_LASTS: Moment = 4 * SECOND;
const WRITE_TIMEOUT: Moment = 2 * SECOND;
const ENDS_ARE_KEPT: Duration = Duration::from_secs(600);

#[derive(Debug, Default)]
pub struct View {
    pods: PodList,
    ended: BTreeMap<usize, Timestamp>,
    /// When the pods were last known to be current.
    watched_at: Option<Timestamp>,
    pub is_watching: bool,
    watches_at: Moment,
    pub(super) reading: Option<Reading>,
    read_at: Option<Timestamp>,
    reads_at: Moment,
    /// When it sent the write for which it waits.
    wrote_at: Option<Moment>,
    /// When the answer arrives, and what it says.
    answer: Option<(Moment, Reading)>,
    pub(super) has_had_other_runs: bool,
    /// Whether a node has answered that finds its peers by DNS.
    pub has_met_dns: bool,
}

impl View {
    pub fn for_next_run(self) -> Self {
        Self { has_had_other_runs: true, ..self }
    }

    pub(super) fn lease(&self) -> Option<Lease> {
        self.reading.map(|reading| reading.lease)
    }

    pub(super) fn on_landed(&mut self, sent_at: Moment, answer: Option<(Moment, Reading)>) {
        if self.wrote_at == Some(sent_at) {
            self.answer = answer;
        }
    }

    fn see(&mut self, pods: PodList, now: Timestamp) {
        let former = std::mem::replace(&mut self.pods, pods);
        self.ended.retain(|address, at| !pods.listed.has(*address) && now < *at + ENDS_ARE_KEPT);
        let is_news = |address: &usize| {
            !former.ended.has(*address)
                || former.restarting.has(*address) != pods.restarting.has(*address)
        };
        let ended = pods.ended.iter().filter(is_news);
        self.ended.extend(ended.map(|address| (address, now)));
    }

    fn read(&mut self, reading: Reading) {
        if self.reading.is_none_or(|former| former.version < reading.version) {
            self.reading = Some(reading);
        }
    }

    fn pod_view(&self) -> Option<PodView<usize>> {
        let ended = self.ended.clone();
        let unready = self.pods.unready.iter().collect();
        let Reading { lease, fields: version, .. } = self.reading?;
        let PodList { listed, restarting, pending, .. } = self.pods;
        let pods = (listed.0 | restarting.0 | pending.0).count_ones() as usize;
        Some(PodView {
            lease,
            version,
            ended,
            unready,
            restarting: restarting.iter().collect(),
            pods,
        })
    }
}

impl Fleet {
    pub(super) fn view(&self, address: usize) -> &View {
        self.node(address).view.as_ref().expect("it asks the API")
    }

    /// Updates the view and the records of a node. `works` is whether its cluster does.
    pub fn ask_api(&mut self, address: usize, works: bool) {
        let now = self.now;
        let reaches_api = self.reaches_api(address);
        let api = &self.api;
        let only_observes = works && !self.pods[address].storage.is_replica;
        let node = self.pods[address].node.as_mut().unwrap();
        let local = node.clock.at(now);
        let view = node.view.as_mut().unwrap();
        let former = (view.pods, view.reading, view.ended.len());
        view.is_watching &= reaches_api;
        if reaches_api && view.watches_at <= now {
            view.is_watching = true;
            view.watches_at = now + WATCH_LASTS;
            view.watched_at = Some(local);
            view.see(api.pods, local);
        } else if view.is_watching {
            view.see(api.former_pods, local);
        }
        if let Some((_, reading)) = view.answer.take_if(|(at, _)| *at <= now) {
            view.wrote_at = None;
            view.read(reading);
        }
        if reaches_api && !only_observes && view.reads_at <= now {
            view.reads_at = now + if works { 2 * SECOND } else { SECOND };
            view.read_at = Some(local);
            view.read(api.current);
        }
        let Some(asked_at) = view.watched_at.min(view.read_at) else { return };
        let ttl = if view.has_met_dns { MAX_TTL } else { Duration::ZERO };
        match &mut node.records {
            Some(records) if former == (view.pods, view.reading, view.ended.len()) => {
                records.asked_at = asked_at;
                records.ttl = ttl;
            }
            records => {
                let addresses = view.pods.listed.iter().collect();
                *records = Some(Records { addresses, asked_at, ttl, pod_view: view.pod_view() });
            }
        }
    }

    /// Sends the write that the mandate asks for, unless the node still waits for an answer.
    pub fn take_lease(&mut self, address: usize) {
        let now = self.now;
        let cluster = self.pods[address].storage.cluster;
        let node = self.node_mut(address);
        let (Some(lease_write), Some(view)) = (node.mandate.lease_write(), &mut node.view) else {
            return;
        };
        if view.wrote_at.is_none_or(|at| at + WRITE_TIMEOUT <= now) {
            view.wrote_at = Some(now);
            self.write_lease(
                address,
                Lease::Held(ClusterId(cluster.unwrap() as u128)),
                Some(lease_write),
            );
        }
    }
}
