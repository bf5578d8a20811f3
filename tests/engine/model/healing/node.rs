//! One run of a node, and what it does each second.

use std::collections::BTreeMap;
use std::num::{NonZeroU64, NonZeroUsize};
use std::time::Duration;

use turnstile_engine::base::time::Timestamp;
use turnstile_engine::cluster::healing::{
    Answer, Contact, HealingStatus, LogPosition, Mandate, MandateState, Origin, PeerView,
    Predecessor, RaftStatus, Records, Report, Step, Succession, VoterSets,
};
use turnstile_engine::model::grant::{ClusterId, Incarnation, NodeId};

use super::api::Api;
use super::model::{Cluster, Fleet, HealingModel, PODS, Pods};
use super::variant::Variant;

/// How many nodes a new cluster needs.
pub const EXPECT: NonZeroUsize = NonZeroUsize::new(2).unwrap();

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Run {
    pub mandate: Mandate<usize>,
    pub succession: Succession,
    contacts: BTreeMap<usize, Contact>,
    records: Option<Records<usize>>,
    /// The answers that are on their way, or wait in the sockets of a paused process.
    pending: Option<Pending>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Pending {
    asked_at: Timestamp,
    listed: Option<Pods>,
    api: Option<Api>,
    reports: [Option<Report>; PODS],
    refused: Pods,
}

impl Run {
    pub fn new(now: Timestamp, origin: Origin, predecessor: Predecessor<usize>) -> Self {
        Self {
            mandate: Mandate::new(predecessor),
            succession: Succession::new(now, origin, EXPECT),
            contacts: BTreeMap::new(),
            records: None,
            pending: None,
        }
    }

    /// Takes the pending answers in. Returns the reports among them.
    pub fn receive(&mut self, model: &HealingModel, now: Timestamp) -> [Option<Report>; PODS] {
        let Some(Pending { asked_at, listed, api, reports, refused }) = self.pending.take() else {
            return [None; PODS];
        };
        let asked_at = if model.variant == Variant::StampedOnArrival { now } else { asked_at };
        let ttl = if model.variant == Variant::TtlIgnored { 0 } else { model.ttl.into() };
        match (listed, &mut self.records) {
            (Some(listed), records) => {
                let addresses = listed.iter().collect();
                let former = records.take().and_then(|former| former.pod_view);
                *records = Some(Records {
                    addresses,
                    asked_at,
                    ttl: Duration::from_secs(ttl),
                    pod_view: api.map(|api| api.pod_view(former, asked_at)),
                });
            }
            (None, Some(last)) if model.variant == Variant::FailedLookupRenews => {
                last.asked_at = asked_at;
            }
            (None, _) => {}
        }
        for (address, report) in reports.into_iter().enumerate() {
            if let Some(report) = report {
                let answer = Some(Answer { asked_at, report });
                self.contacts.insert(address, Contact { answer, refused_at: None });
            } else if refused.has(address) {
                self.contacts.entry(address).or_default().refused_at = Some(asked_at);
            }
        }
        reports
    }

    pub const fn keeps_log(&self) -> bool {
        self.succession.keeps_log()
    }

    pub fn decide(
        &mut self,
        now: Timestamp,
        own: Report,
        raft: RaftStatus,
        variant: Variant,
    ) -> (Step<usize>, Origin) {
        let view = PeerView { now, own, records: self.records.as_ref(), contacts: &self.contacts };
        let refreshed = self.records.clone().map(|records| Records { asked_at: now, ..records });
        let refreshed = PeerView { records: refreshed.as_ref(), ..view };
        let is_fresh = view.has_fresh_records();
        match variant {
            Variant::BlindnessIgnored
                if !is_fresh && own.healing.mandate == MandateState::Lapsed => {}
            Variant::OldRecordsEndWait if is_fresh && raft.needs_probation => {
                self.mandate.update(&refreshed, raft);
            }
            _ => self.mandate.update(&view, raft),
        }
        let view = if variant == Variant::ProofIsKept { refreshed } else { view };
        let step = self.succession.next(&view);
        let origin = self.succession.origin_after(&step, &view);
        (step, origin)
    }
}

fn node_id(pod: usize, ids: u8) -> NodeId {
    NodeId::new(pod as u64 + PODS as u64 * u64::from(ids))
}

impl Fleet {
    pub fn report(&self, node: usize) -> Report {
        let pod = &self.pods[node];
        let run = self.run(node);
        let id = node_id(node, pod.ids);
        let mut status = run.succession.status(HealingStatus::default());
        if self.variant == Variant::StrangersAreMissed {
            status.known_to = self.api.and_then(|api| api.lease.cluster());
        }
        Report {
            incarnation: Incarnation {
                node: id,
                run: NonZeroU64::MIN.saturating_add(pod.runs.into()),
            },
            cluster: pod.cluster.map(|cluster| ClusterId(cluster.number.into())),
            serves: self
                .leader(node)
                .is_some_and(|leader| self.holds_mandate(leader, Variant::Correct)),
            is_leaving: false,
            healing: run.mandate.status_at(
                self.now(),
                HealingStatus {
                    heals: self.heals(node),
                    delay: self.delay,
                    gathers: run.mandate.gathers(),
                    log: pod
                        .cluster
                        .map(|cluster| LogPosition { term: 1, index: cluster.log.into() }),
                    ..status
                },
            ),
        }
    }

    pub fn store_lapse(&mut self, node: usize, own: Report, raft: RaftStatus) {
        let Run { mandate, records, contacts, .. } = self.run(node);
        let view = PeerView { now: self.now(), own, records: records.as_ref(), contacts };
        let has_lapsed = mandate.lapse_to_store(&view, raft);
        if let Some(has_lapsed) = has_lapsed.filter(|_| self.variant != Variant::LapseNotStored) {
            self.pods[node].lapsed = self.pods[node].cluster.filter(|_| has_lapsed);
        }
    }

    pub fn voter_sets(&self, node: usize) -> VoterSets {
        let ids_of = |cluster: Cluster| {
            cluster.voters.iter().map(|voter| node_id(voter, cluster.ids[voter])).collect()
        };
        VoterSets(self.pods[node].cluster.map(ids_of).into_iter().collect())
    }

    pub fn raft_status(&self, node: usize, variant: Variant) -> RaftStatus {
        let Some(cluster) = self.pods[node].cluster else { return RaftStatus::default() };
        let is_new = !self.served.contains(&cluster);
        let mut members = (0..PODS).filter(|other| self.pods[*other].cluster == Some(cluster));
        RaftStatus {
            is_replica: true,
            leads: self.leads(node),
            is_only_voter: cluster.voters.iter().eq([node])
                && members.all(|other| self.answers(node, other)),
            is_new,
            needs_lease: self.api.is_some(),
            is_successor: is_new
                && cluster.is_inherited
                && variant != Variant::SuccessorDoesNotWait,
            needs_probation: self.needs_probation(cluster) && variant != Variant::NoProbation,
        }
    }

    /// Looks the records up, and pings the listed addresses and all that the node has met.
    pub fn ask(&mut self, node: usize, reports: &[Option<Report>; PODS]) {
        let listed = self.look_up(node);
        let run = self.run(node);
        let is_known = |other: &usize| {
            listed.is_some_and(|listed| listed.has(*other))
                || run.records.as_ref().is_some_and(|records| records.addresses.contains(other))
                || run.contacts.contains_key(other)
        };
        let known: Pods = (0..PODS).filter(is_known).collect();
        let refuses = |other: &usize| match self.reaches(node, *other) {
            true => self.pods[*other].run.is_none() && self.pods[*other].refuses,
            false => self.rejects,
        };
        let pending = Pending {
            asked_at: self.now(),
            listed,
            api: listed.and(self.api),
            reports: std::array::from_fn(|other| {
                reports[other].filter(|_| known.has(other) && self.answers(node, other))
            }),
            refused: known.iter().filter(refuses).collect(),
        };
        self.run_mut(node).pending = Some(pending);
    }
}
