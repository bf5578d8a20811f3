//! One run of a node: its lookups and pings, and what it does about them.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use rand::RngExt as _;
use turnstile_engine::accounting::ledger::LeaderClock;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::cluster::healing::{
    Answer, Candidacy, Contact, HealingStatus, MAX_ANSWER_AGE, Mandate, MandateState, Obstacle,
    Origin, PeerView, Predecessor, RECORDS_VALIDITY, Records, Report, Step, Succession,
};
use turnstile_engine::model::grant::{ClusterId, Incarnation, NodeId};

use super::coverage::Event;
use super::fleet::{ADDRESSES, Addresses, Fleet, TICK};
use super::judge::Violation;
use super::kubernetes::{Source, View};
use crate::sim::clock::{Clock, Moment, SECOND};

const LOOKUP_INTERVAL: Moment = 2 * SECOND;
const FORGOTTEN_AFTER: Moment = 60 * SECOND;

/// What a restart with data keeps.
#[derive(Debug, Clone, Copy)]
pub struct Storage {
    pub id: NodeId,
    pub cluster: Option<usize>,
    /// How many entries of its cluster's log it has.
    pub log: usize,
    pub is_replica: bool,
    /// The cluster whose mandate it has seen lapse.
    pub lapsed: Option<usize>,
}

#[derive(Debug)]
pub struct Node {
    pub incarnation: Incarnation,
    pub clock: Clock,
    pub mandate: Mandate<usize>,
    succession: Succession,
    pub step: Step<usize>,
    /// The storage of its former run, until it has the log of the successor.
    pub kept: Option<Storage>,
    pub contacts: BTreeMap<usize, Contact>,
    /// When each address was last listed or answered.
    known_at: [Moment; ADDRESSES],
    /// The results of pings that are on their way. `None` is a refused connection.
    in_flight: Vec<(usize, Timestamp, Option<Report>)>,
    /// The nodes of its cluster that answer. It passes them on as hints.
    members: Addresses,
    /// Addresses that other nodes have told it since its last step.
    hints: Addresses,
    pub records: Option<Records<usize>>,
    /// `None` if it finds its peers by DNS.
    pub view: Option<View>,
    /// Whether its cluster worked at its last step.
    works: bool,
    looks_up_at: Moment,
    steps_at: Moment,
    /// Since when it has seen enough nodes to found a cluster.
    may_found_since: Option<Moment>,
    pub candidacy: Candidacy,
    pub started_at: Moment,
    pub paused_until: Moment,
    pub is_terminated: bool,
    /// When it last was a replica, or began to leave. `None` unless it reports that it leaves.
    leaving_since: Option<Moment>,
    /// Until when it reports that its cluster grants.
    pub serves_until: Moment,
    pub first_mandate_at: Option<Moment>,
    /// Whether it has started with a stored lapse.
    pub had_lapsed: bool,
    /// When it first had a mandate, and was not on probation.
    pub may_grant_since: Option<Moment>,
    /// The newest stamp of its log, and when it was applied.
    pub applied: (LedgerTime, Timestamp),
    pub leader_clock: LeaderClock,
    /// For the judge: when it last was without current records.
    pub blind_at: Moment,
}

impl Node {
    /// The reports of the nodes that answer now.
    pub fn reports(&self, now: Moment) -> impl Iterator<Item = (usize, Report)> {
        let now = self.clock.at(now);
        self.contacts.iter().filter_map(move |(address, contact)| {
            let Answer { asked_at, report } = contact.answer?;
            let is_current = now < asked_at + MAX_ANSWER_AGE && contact.refused_at < Some(asked_at);
            is_current.then_some((*address, report))
        })
    }

    pub fn holds_mandate(&self, now: Moment) -> bool {
        self.mandate.until().is_some_and(|until| self.clock.at(now) < until)
    }

    /// Whether a probe of its readiness succeeds.
    pub const fn is_ready(&self, now: Moment) -> bool {
        self.works && !self.is_terminated && self.paused_until <= now
    }

    fn receive(&mut self, now: Moment) {
        for (address, asked_at, report) in self.in_flight.drain(..) {
            let contact = self.contacts.entry(address).or_default();
            let Some(report) = report else {
                contact.refused_at = Some(asked_at);
                continue;
            };
            contact.answer = Some(Answer { asked_at, report });
            self.known_at[address] = now;
        }
    }

    /// Learns the addresses of hints and records, and forgets those that are no longer used.
    fn update_addresses(&mut self, now: Moment) {
        let listed = self.records.iter().flat_map(|records| &records.addresses);
        let listed: Addresses = listed.copied().collect();
        let mut new = Addresses(std::mem::take(&mut self.hints).0 | listed.0);
        new.iter().for_each(|address| self.known_at[address] = now);
        let lacks_api = self.view.as_ref().is_some_and(|view| !view.is_watching);
        self.contacts.retain(|address, _| {
            new.0 &= !(1 << address);
            lacks_api || now < self.known_at[*address] + FORGOTTEN_AFTER
        });
        self.contacts.extend(new.iter().map(|address| (address, Contact::default())));
    }
}

impl Fleet {
    pub fn start_node(&mut self, address: usize, origin: Origin, former: Predecessor<usize>) {
        let drift = self.random.random_range(-250..=250);
        let clock = Clock::starting(self.now, self.random.random_range(0..1 << 50), drift);
        let run = NonZeroU64::new(self.random.random()).unwrap_or(NonZeroU64::MIN);
        let pod = &mut self.pods[address];
        // The view has times, so the clock must outlive a run with it.
        let (clock, view) =
            match pod.node.as_mut().and_then(|node| Some((node.clock, node.view.take()?))) {
                Some((clock, view)) => (clock, Some(view.for_next_run())),
                None => (clock, (pod.source == Source::Kubernetes).then(View::default)),
            };
        let local = clock.at(self.now);
        let is_terminated = pod.node.as_ref().is_some_and(|node| node.is_terminated);
        let has_lapsed = pod.storage.lapsed.is_some_and(|id| pod.storage.cluster == Some(id));
        if has_lapsed {
            self.coverage.count(Event::RestartedAfterLapse);
        }
        pod.starts_at = None;
        pod.refuses = true;
        pod.node = Some(Box::new(Node {
            incarnation: Incarnation { node: pod.storage.id, run },
            clock,
            mandate: if has_lapsed { Mandate::after_lapse() } else { Mandate::new(former) },
            succession: Succession::new(local, origin, self.expect),
            step: Step::Stay,
            kept: None,
            contacts: BTreeMap::new(),
            known_at: [0; ADDRESSES],
            in_flight: Vec::new(),
            members: Addresses::default(),
            hints: Addresses::default(),
            records: None,
            view,
            works: false,
            looks_up_at: 0,
            steps_at: 0,
            may_found_since: None,
            candidacy: Candidacy::default(),
            started_at: self.now,
            paused_until: 0,
            is_terminated,
            leaving_since: None,
            serves_until: 0,
            first_mandate_at: None,
            had_lapsed: has_lapsed,
            may_grant_since: None,
            applied: (LedgerTime::ZERO, local),
            leader_clock: LeaderClock::default(),
            blind_at: 0,
        }));
    }

    pub fn report(&self, address: usize) -> Report {
        let pod = &self.pods[address];
        let node = self.node(address);
        let serves = self.now < node.serves_until;
        let Storage { cluster, log, .. } = pod.storage;
        let status = HealingStatus {
            heals: pod.heals,
            mandate: if serves { MandateState::Held } else { MandateState::Awaited },
            delay: std::time::Duration::from_nanos(if pod.heals { pod.delay } else { 0 }),
            gathers: node.mandate.gathers(),
            log: cluster.and_then(|cluster| self.clusters[cluster].position(log)),
            ..HealingStatus::default()
        };
        let local = node.clock.at(self.now);
        let status = node.succession.status(status);
        Report {
            incarnation: node.incarnation,
            cluster: cluster.map(|cluster| ClusterId(cluster as u128)),
            serves,
            is_leaving: node.leaving_since.is_some(),
            healing: if pod.heals { node.mandate.status_at(local, status) } else { status },
        }
    }

    pub fn step_node(&mut self, address: usize) -> Result<(), Violation> {
        let now = self.now;
        let storage = self.pods[address].storage;
        if now < self.node(address).steps_at {
            return Ok(());
        }
        self.node_mut(address).receive(now);
        let own = self.report(address);
        let is_served = |(_, other): (usize, Report)| other.serves && other.cluster == own.cluster;
        let works = own.serves || self.node(address).reports(now).any(is_served);
        let only_observes = works && !storage.is_replica;
        if self.node(address).view.is_some() {
            self.ask_api(address, works);
        } else if !only_observes {
            self.look_up(address);
        }
        self.ping(address, only_observes);
        let node = self.node_mut(address);
        node.works = works;
        node.steps_at = now + if works { 2 * TICK } else { TICK };
        if works {
            node.succession.on_serving();
        }
        let (step, origin) = self.decide(address);
        self.take_lease(address);
        match step {
            Step::StartAsNewNode => self.drop_log(address, Predecessor::Unknown)?,
            Step::StartEmpty(predecessor) => self.drop_log(address, predecessor)?,
            Step::Follow => {
                if self.node(address).kept.is_none() {
                    self.check_dropped_log(address)?;
                }
                let kept = self.node(address).kept.unwrap_or(storage);
                self.pods[address].storage = self.new_storage();
                self.start_node(address, origin, Predecessor::Unknown);
                self.node_mut(address).kept = Some(kept);
            }
            Step::Inherit(predecessor) => {
                if let Some(kept) = self.node(address).kept {
                    self.coverage.count(Event::InheritedKeptLog);
                    self.pods[address].storage = Storage { id: storage.id, ..kept };
                }
                self.inherit(address);
                self.start_node(address, origin, predecessor);
            }
            _ if self.node(address).is_terminated => self.leave(address),
            _ if storage.cluster.is_none() => self.find_cluster(address),
            _ => {}
        }
        Ok(())
    }

    fn drop_log(&mut self, address: usize, former: Predecessor<usize>) -> Result<(), Violation> {
        self.check_dropped_log(address)?;
        self.pods[address].storage = self.new_storage();
        self.start_node(address, Origin::New, former);
        Ok(())
    }

    fn look_up(&mut self, address: usize) {
        let now = self.now;
        let pod = &mut self.pods[address];
        let node = pod.node.as_mut().unwrap();
        if now < node.looks_up_at {
            return;
        }
        let Some((listed, ttl)) = self.names.look_up(now, pod.machine) else { return };
        let ttl = node.records.as_ref().map_or(ttl, |former| former.ttl.max(ttl));
        let asked_at = node.clock.at(now);
        node.records =
            Some(Records { addresses: listed.iter().collect(), asked_at, ttl, pod_view: None });
        node.looks_up_at = now + LOOKUP_INTERVAL;
    }

    fn ping(&mut self, from: usize, only_replicas: bool) {
        let now = self.now;
        let cluster = self.pods[from].storage.cluster;
        self.node_mut(from).update_addresses(now);
        let known: Addresses = self.node(from).contacts.keys().copied().collect();
        let asked_at = self.node(from).clock.at(now);
        let mut members = Addresses::default();
        let mut hints = Addresses::default();
        let mut meets_dns = false;
        for to in known.iter() {
            let pod = &self.pods[to];
            if only_replicas && !pod.storage.is_replica {
                continue;
            }
            let report = match &pod.node {
                _ if self.is_rejected(from, to) && !self.is_meshed => None,
                _ if !self.reaches(from, to) => continue,
                Some(node) if node.paused_until <= now => Some(self.report(to)),
                None if pod.refuses && !self.is_meshed => None,
                _ => continue,
            };
            if report.is_some() {
                meets_dns |= pod.source == Source::Dns;
                if cluster.is_none() || cluster == pod.storage.cluster {
                    members.insert(to);
                    hints.0 |= self.node(to).members.0;
                }
                self.node_mut(to).hints.insert(from);
            }
            self.node_mut(from).in_flight.push((to, asked_at, report));
        }
        let is_slow = self.is_slow;
        let node = self.node_mut(from);
        node.members = members;
        node.hints.0 |= hints.0;
        node.view.iter_mut().for_each(|view| view.has_met_dns |= meets_dns);
        if !is_slow {
            node.receive(now);
        }
    }

    /// The next step, and the origin of the run after it.
    fn decide(&mut self, address: usize) -> (Step<usize>, Origin) {
        let now = self.now;
        let own = self.report(address);
        let raft = self.raft_status(address);
        let voter_sets = self.voter_sets(address);
        let node = self.node_mut(address);
        node.succession.set_voter_sets(voter_sets);
        let local = node.clock.at(now);
        let records = node.records.as_ref();
        if records.is_none_or(|records| records.asked_at + RECORDS_VALIDITY <= local) {
            node.blind_at = now;
        }
        let view = PeerView { now: local, own, records, contacts: &node.contacts };
        let former = node.mandate.state();
        if own.healing.heals {
            node.mandate.update(&view, raft);
        }
        let state = node.mandate.state();
        let has_lapsed = node.mandate.lapse_to_store(&view, raft);
        let step = node.succession.next(&view);
        let is_last = !matches!(step, Step::Stay | Step::Wait(_));
        let origin = if is_last { node.succession.origin_after(&step, &view) } else { Origin::New };
        let former_step = std::mem::replace(&mut node.step, step.clone());
        node.kept = node.kept.filter(|_| node.succession.keeps_log());
        let had_mandate = node.first_mandate_at.is_some();
        if state == MandateState::Held || !own.healing.heals {
            node.first_mandate_at.get_or_insert(now);
        }
        if (state == MandateState::Held && !node.mandate.is_on_probation()) || !own.healing.heals {
            node.may_grant_since.get_or_insert(now);
        }
        if let Some(has_lapsed) = has_lapsed {
            let storage = &mut self.pods[address].storage;
            storage.lapsed = storage.cluster.filter(|_| has_lapsed);
        }
        if state != former && raft.is_replica {
            self.tell(format!("pod {address} of cluster {:?}: {state:?}", own.cluster.unwrap().0));
            if former == MandateState::Held {
                self.coverage.count(Event::Lapsed);
            } else if state == MandateState::Held && had_mandate && raft.leads {
                self.coverage.count(Event::Resumed);
            }
        }
        if step != former_step && step != Step::Stay {
            self.tell(format!("pod {address}: {step:?}"));
            if matches!(step, Step::Wait(Obstacle::PeerWithoutHealing(_))) {
                self.coverage.count(Event::PeerWithoutHealing);
            }
        }
        (step, origin)
    }

    /// A node that is told to leave hands leadership over, and ends once it is an observer.
    fn leave(&mut self, address: usize) {
        let now = self.now;
        let is_replica = self.pods[address].storage.is_replica;
        // A former replica may end before the others have heard of it.
        let was_replica = self.pods[address].storage.log > 0;
        let since = self.node_mut(address).leaving_since.get_or_insert(now);
        if is_replica {
            *since = now;
        } else if now >= *since + 6 * TICK || (was_replica && self.random.random()) {
            self.delete_pod(address);
        }
    }

    /// An unbound node binds to the one cluster that works, or founds one with other such nodes.
    fn find_cluster(&mut self, address: usize) {
        let now = self.now;
        let since = self.node_mut(address).may_found_since.take().unwrap_or(now);
        let node = self.node(address);
        let working = node.reports(now).filter(|(_, other)| other.serves || other.healing.gathers);
        let working: BTreeSet<ClusterId> = working.filter_map(|(_, other)| other.cluster).collect();
        if let (Some(cluster), 1) = (working.first(), working.len()) {
            self.pods[address].storage.cluster = Some(usize::try_from(cluster.0).unwrap());
            self.tell(format!("pod {address} binds to cluster {}", cluster.0));
            return;
        }
        let local = node.clock.at(now);
        let may_inherit = |contact: &Contact| {
            contact.answer.is_some_and(|Answer { asked_at, report }| {
                let HealingStatus { is_lost, log, keeps_log, .. } = report.healing;
                let has_log = (is_lost && log.is_some()) || keeps_log;
                has_log && local < asked_at + std::time::Duration::from_nanos(FORGOTTEN_AFTER)
            })
        };
        if node.reports(now).any(|(_, other)| other.cluster.is_some())
            || node.kept.is_some()
            || node.contacts.values().any(may_inherit)
        {
            self.node_mut(address).candidacy = Candidacy::default();
            return;
        }
        let is_unbound = |other: &usize| {
            let pod = &self.pods[*other];
            let is_awake = self.awake().has(*other);
            is_awake && pod.storage.cluster.is_none() && !self.node(*other).is_terminated
        };
        let others = node.reports(now).map(|(other, _)| other);
        let view: Addresses = others.chain([address]).filter(is_unbound).collect();
        if view.iter().count() < self.founders_needed(address) {
            return;
        }
        self.node_mut(address).may_found_since = Some(since);
        if now >= since + SECOND && self.wins_founding(address) {
            self.found(address, view);
        }
    }
}
