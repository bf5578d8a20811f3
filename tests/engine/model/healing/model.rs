//! The fleet, its events, and the passing of a second.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::time::Duration;

use stateright::{Model, Property};
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::cluster::healing::{
    HealingStatus, Lease, MARGIN, Mandate, MandateState, Origin, Predecessor, RECORDS_VALIDITY,
    Report, STARTUP_GRACE, Step,
};
use turnstile_engine::model::grant::ClusterId;

use super::api::Api;
use super::node::{EXPECT, Run};
use super::variant::{Variant, properties};

pub const PODS: usize = 5;
pub const FIRST_CLUSTER: Cluster = Cluster {
    number: 1,
    voters: Pods(0b111),
    ids: [0; PODS],
    log: 10,
    is_inherited: false,
    began_on_probation: false,
};

/// The delay of healing. Longer ones only add states.
const DELAY: Duration = Duration::from_secs(8);

/// The exploration ends before the next cluster.
const MAX_CLUSTERS: u8 = 5;

/// The origin of the clock. All other numbers in a state are smaller.
const ORIGIN: Timestamp = Timestamp::from_nanos(1 << 50);

/// A set of pods.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Pods(u8);

impl Pods {
    fn named(letters: &str) -> Self {
        letters.bytes().map(|letter| usize::from(letter - b'A')).collect()
    }

    pub const fn has(self, pod: usize) -> bool {
        self.0 >> pod & 1 == 1
    }

    pub fn iter(self) -> impl Iterator<Item = usize> {
        (0..PODS).filter(move |pod| self.has(*pod))
    }
}

impl FromIterator<usize> for Pods {
    fn from_iter<I: IntoIterator<Item = usize>>(pods: I) -> Self {
        Self(pods.into_iter().fold(0, |set, pod| set | 1 << pod))
    }
}

/// Something that happens to the pods with these letters. `trace` describes each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Start(&'static str),
    List(&'static str),
    Unlist(&'static str),
    Cut(&'static str),
    /// A cut by a firewall that refuses connections.
    Reject(&'static str),
    Mend,
    StopDns(&'static str),
    StartDns,
    Pause(&'static str),
    Resume,
    Kill(&'static str),
    /// Kubernetes reports that their containers have ended.
    End(&'static str),
    DeleteLease,
    Crash(&'static str),
    Restart(&'static str),
    Inherit(&'static str),
    StartAsNew(&'static str),
}

/// Changes that happen together.
pub type Event = &'static [Change];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Tick,
    /// The event with this index.
    Happen(usize, Event),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Cluster {
    pub number: u8,
    pub voters: Pods,
    /// How many ids each pod had used when the cluster was founded.
    pub ids: [u8; PODS],
    /// The length of its log.
    pub log: u8,
    pub is_inherited: bool,
    /// Whether no cluster had granted with its ledger when it was founded.
    pub began_on_probation: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Pod {
    pub cluster: Option<Cluster>,
    /// How many ids and runs it has had.
    pub ids: u8,
    pub runs: u8,
    pub run: Option<Run>,
    /// The cluster whose log it keeps while it follows a successor.
    pub kept: Option<Cluster>,
    /// Whether its address refuses connections while no process runs.
    pub refuses: bool,
    /// The cluster whose lapse its data directory records.
    pub lapsed: Option<Cluster>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fleet {
    pub second: u64,
    /// Beyond this age, no decision depends on how old something is.
    longest_wait: Duration,
    pub delay: Duration,
    pub variant: Variant,
    pub pods: [Pod; PODS],
    /// The records of the last seconds. The first are one time to live old.
    records: VecDeque<Pods>,
    pub listed: Pods,
    /// `None` if the records come from DNS.
    pub api: Option<Api>,
    gets_stale_records: Pods,
    gets_no_records: Pods,
    cut_off: Pods,
    pub rejects: bool,
    paused: Pods,
    /// One bit for each event.
    happened: u8,
    clusters: u8,
    /// The clusters that have granted, in order.
    pub granted: Vec<Cluster>,
    /// The clusters that have had a mandate, if only on probation.
    pub served: Vec<Cluster>,
    pub has_returned: bool,
    pub has_stopped: bool,
}

/// Hashes each timestamp as its age. Mandates keep theirs private, so they are told by their size.
struct ByAge<'a, H> {
    hasher: &'a mut H,
    now: Timestamp,
    oldest: Timestamp,
}

impl<H: Hasher> Hasher for ByAge<'_, H> {
    fn finish(&self) -> u64 {
        self.hasher.finish()
    }

    fn write(&mut self, bytes: &[u8]) {
        self.hasher.write(bytes);
    }

    fn write_u64(&mut self, value: u64) {
        let age = || self.now.as_nanos().wrapping_sub(value.max(self.oldest.as_nanos()));
        self.hasher.write_u64(if value < ORIGIN.as_nanos() { value } else { age() });
    }
}

impl Hash for Fleet {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let oldest = self.now().saturating_sub(self.longest_wait);
        self.pods.hash(&mut ByAge { hasher, now: self.now(), oldest });
        (&self.records, self.listed, self.gets_stale_records, self.gets_no_records).hash(hasher);
        (self.cut_off, self.rejects, self.paused, self.happened, self.clusters).hash(hasher);
        (&self.granted, &self.served, self.has_returned, self.has_stopped, self.api).hash(hasher);
    }
}

impl Fleet {
    pub fn now(&self) -> Timestamp {
        ORIGIN + Duration::from_secs(self.second)
    }

    pub fn run(&self, node: usize) -> &Run {
        self.pods[node].run.as_ref().unwrap()
    }

    pub fn run_mut(&mut self, node: usize) -> &mut Run {
        self.pods[node].run.as_mut().unwrap()
    }

    pub fn awake(&self) -> impl Iterator<Item = usize> + use<> {
        let runs = |node: &usize| self.pods[*node].run.is_some() && !self.paused.has(*node);
        (0..PODS).filter(runs).collect::<Pods>().iter()
    }

    pub const fn reaches(&self, from: usize, to: usize) -> bool {
        self.cut_off.has(from) == self.cut_off.has(to)
    }

    pub fn answers(&self, from: usize, to: usize) -> bool {
        self.reaches(from, to) && self.pods[to].run.is_some() && !self.paused.has(to)
    }

    /// The leader that a node follows.
    pub fn leader(&self, node: usize) -> Option<usize> {
        let cluster = self.pods[node].cluster?;
        let votes = |other: &usize| {
            self.answers(node, *other) && self.pods[*other].cluster == Some(cluster)
        };
        let reached: Pods = cluster.voters.iter().filter(votes).collect();
        reached.iter().next().filter(|_| reached.0.count_ones() > cluster.voters.0.count_ones() / 2)
    }

    pub fn leads(&self, node: usize) -> bool {
        self.leader(node) == Some(node)
    }

    pub fn heals(&self, node: usize) -> bool {
        self.variant != Variant::MixAllowed || !Pods::named("AB").has(node)
    }

    pub fn holds_mandate(&self, node: usize, variant: Variant) -> bool {
        // A node without healing needs no mandate, and grants whenever it leads.
        if !self.heals(node) {
            return self.leads(node);
        }
        let mandate = &self.run(node).mandate;
        let checks = variant != Variant::ExpiryUnchecked;
        (if checks { mandate.state_at(self.now()) } else { mandate.state() }) == MandateState::Held
    }

    pub fn may_grant(&self, node: usize, variant: Variant) -> bool {
        self.holds_mandate(node, variant) && !self.run(node).mandate.is_on_probation()
    }

    pub fn needs_probation(&self, cluster: Cluster) -> bool {
        cluster.began_on_probation && !self.granted.contains(&cluster)
    }

    pub fn granting(&self) -> Option<Cluster> {
        let grants = |node: &usize| self.may_grant(*node, Variant::Correct) && self.leads(*node);
        self.pods[self.awake().find(grants)?].cluster
    }

    pub fn look_up(&self, node: usize) -> Option<Pods> {
        let is_stale = self.gets_stale_records.has(node);
        let listed = if is_stale { self.records[0] } else { self.listed };
        (listed != Pods::default() && !self.gets_no_records.has(node)).then_some(listed)
    }

    fn start(&mut self, node: usize, predecessor: Predecessor<usize>) {
        let origin =
            if self.pods[node].cluster.is_some() { Origin::Restarted } else { Origin::New };
        self.start_from(origin, node, predecessor);
    }

    fn start_from(&mut self, origin: Origin, node: usize, predecessor: Predecessor<usize>) {
        let now = self.now();
        let pod = &mut self.pods[node];
        pod.run = Some(Run::new(now, origin, predecessor));
        pod.runs += 1;
        pod.kept = None;
        if pod.lapsed.is_some() && pod.lapsed == pod.cluster {
            self.run_mut(node).mandate = Mandate::after_lapse();
        }
    }

    fn perform(&mut self, node: usize, (step, origin): (Step<usize>, Origin)) {
        let keeps_log = self.run(node).keeps_log();
        let former = self.pods[node].kept.filter(|_| keeps_log).or(self.pods[node].cluster);
        let began_on_probation = former.is_some_and(|former| self.needs_probation(former));
        let ids = self.pods.each_ref().map(|pod| pod.ids);
        let pod = &mut self.pods[node];
        pod.kept = pod.kept.filter(|_| keeps_log);
        match (step, former) {
            (Step::Follow, Some(_)) => {
                pod.cluster = None;
                pod.ids += 1;
                self.start_from(origin, node, Predecessor::Unknown);
                self.pods[node].kept = former;
            }
            (Step::StartEmpty(predecessor), Some(_)) => {
                pod.cluster = None;
                pod.ids += 1;
                self.start(node, predecessor);
            }
            (Step::StartAsNewNode, Some(_)) => {
                pod.cluster = None;
                pod.ids += 1;
                self.start(node, Predecessor::Unknown);
            }
            (Step::Inherit(predecessor), Some(former)) => {
                self.clusters += 1;
                let number = self.clusters;
                let voters = [node].into_iter().collect();
                pod.cluster = Some(Cluster {
                    number,
                    voters,
                    ids,
                    log: former.log + 2,
                    is_inherited: true,
                    began_on_probation,
                });
                self.start_from(origin, node, predecessor);
            }
            _ => {}
        }
    }

    /// An unbound node binds to the one cluster that works, or founds one with other such nodes.
    fn find_cluster(&mut self, node: usize, seen: &[Option<Report>; PODS]) {
        let works = |other: &usize| {
            seen[*other].is_some_and(|report| report.serves || report.healing.gathers)
        };
        let is_as_seen = |other: &usize| {
            let number = self.pods[*other].cluster.map(|cluster| u128::from(cluster.number));
            seen[*other].is_some_and(|report| report.cluster.map(|id| id.0) == number)
        };
        let mut working =
            (0..PODS).filter(works).filter(is_as_seen).map(|other| self.pods[other].cluster);
        if let Some(one) = working.next() {
            self.pods[node].cluster = one.filter(|_| working.all(|other| other == one));
            return;
        }
        let voters: Pods = (0..PODS).filter(is_as_seen).collect();
        let are_unbound = seen
            .iter()
            .flatten()
            .all(|report| report.cluster.is_none() && !report.healing.keeps_log);
        if are_unbound && voters.iter().count() >= EXPECT.get() {
            self.clusters += 1;
            let cluster = Cluster {
                number: self.clusters,
                voters,
                ids: self.pods.each_ref().map(|pod| pod.ids),
                log: 0,
                is_inherited: false,
                began_on_probation: true,
            };
            voters.iter().for_each(|voter| self.pods[voter].cluster = Some(cluster));
        }
    }

    fn tick(&mut self, model: &HealingModel) {
        self.second += 1;
        self.records.push_back(self.listed);
        self.records.pop_front();
        let now = self.now();
        for node in self.awake() {
            let own = self.report(node);
            let raft = self.raft_status(node, model.variant);
            let seen = self.run_mut(node).receive(model, now);
            let is_hasty = match model.variant {
                Variant::SuccessorSkipsDelay => raft.is_successor,
                Variant::EmptySkipsDelay => raft.needs_probation,
                _ => false,
            };
            let delay = if is_hasty { Duration::ZERO } else { own.healing.delay };
            let own = Report { healing: HealingStatus { delay, ..own.healing }, ..own };
            let voter_sets = self.voter_sets(node);
            self.run_mut(node).succession.set_voter_sets(voter_sets);
            let step = self.run_mut(node).decide(now, own, raft, model.variant);
            self.store_lapse(node, own, raft);
            self.perform(node, step);
            if own.cluster.is_none() {
                self.find_cluster(node, &seen);
            }
        }
        let mut reports = [None; PODS];
        self.awake().for_each(|node| reports[node] = Some(self.report(node)));
        self.probe(&reports);
        for node in self.awake() {
            self.take_lease(node, model.variant);
            self.ask(node, &reports);
        }
    }

    fn apply(&mut self, change: Change, variant: Variant) {
        match change {
            Change::Start(pods) => {
                self.apply(Change::List(pods), variant);
                Pods::named(pods).iter().for_each(|node| self.start(node, Predecessor::Unknown));
            }
            Change::List(pods) => {
                self.listed.0 |= Pods::named(pods).0;
                self.api.iter_mut().for_each(|api| api.ended.0 &= !Pods::named(pods).0);
            }
            Change::Unlist(pods) | Change::End(pods) => {
                let is_end = matches!(change, Change::End(_));
                self.listed.0 &= !Pods::named(pods).0;
                if is_end || variant == Variant::VanishedHasEnded {
                    self.api.iter_mut().for_each(|api| api.ended.0 |= Pods::named(pods).0);
                }
                if is_end {
                    self.apply(Change::Kill(pods), variant);
                }
            }
            Change::DeleteLease => self.api.iter_mut().for_each(|api| api.lease = Lease::Unused),
            Change::Cut(pods) => self.cut_off = Pods::named(pods),
            Change::Reject(pods) => {
                self.cut_off = Pods::named(pods);
                self.rejects = true;
            }
            Change::Mend => self.cut_off = Pods::default(),
            Change::StopDns(pods) => self.gets_no_records = Pods::named(pods),
            Change::StartDns => self.gets_no_records = Pods::default(),
            Change::Pause(pods) => self.paused = Pods::named(pods),
            Change::Resume => self.paused = Pods::default(),
            Change::Kill(pods) | Change::Crash(pods) => {
                for node in Pods::named(pods).iter() {
                    let pod = &mut self.pods[node];
                    pod.run = None;
                    pod.refuses = matches!(change, Change::Crash(_));
                }
            }
            Change::Restart(pods) => {
                Pods::named(pods).iter().for_each(|node| self.start(node, Predecessor::Unknown));
            }
            Change::Inherit(pods) => {
                let origin = Origin::Successor { knows_all: false, known_to: None };
                let step = (Step::Inherit(Predecessor::MayRun), origin);
                Pods::named(pods).iter().for_each(|node| self.perform(node, step.clone()));
            }
            Change::StartAsNew(pods) => {
                let step = (Step::StartAsNewNode, Origin::New);
                Pods::named(pods).iter().for_each(|node| self.perform(node, step.clone()));
            }
        }
    }

    fn record_grants(&mut self) {
        for node in self.awake() {
            let serves = self.holds_mandate(node, Variant::Correct) && self.leads(node);
            let new =
                self.pods[node].cluster.filter(|cluster| serves && !self.served.contains(cluster));
            self.served.extend(new);
        }
        match self.granting() {
            Some(cluster) if self.granted.last() != Some(&cluster) => {
                self.has_returned |= self.granted.contains(&cluster);
                self.granted.push(cluster);
            }
            Some(_) => {}
            None => self.has_stopped = true,
        }
    }
}

/// What exists before the first event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Beginning {
    /// A cluster that finds its peers by DNS.
    Dns,
    /// A cluster that holds the Lease.
    Kubernetes,
    /// No pod, and no Lease.
    FirstDeploy,
}

#[derive(Debug, Clone)]
pub struct HealingModel {
    pub beginning: Beginning,
    /// The time to live of the records, in seconds.
    pub ttl: u8,
    pub events: &'static [Event],
    pub variant: Variant,
}

impl HealingModel {
    /// A cluster that has granted for so long that nothing changes any more.
    fn steady_fleet(&self, gets_stale_records: Pods) -> Fleet {
        let mut changes = self.events.iter().copied().flatten();
        let restarts = changes.any(|change| matches!(change, Change::Restart(_)));
        let delay = if self.variant == Variant::NoDelay { Duration::ZERO } else { DELAY };
        let for_mandate =
            Duration::from_secs(2 * u64::from(self.ttl)) + RECORDS_VALIDITY + MARGIN + delay;
        let longest_wait = if restarts { STARTUP_GRACE.max(for_mandate) } else { for_mandate };
        let first = (self.beginning != Beginning::FirstDeploy).then_some(FIRST_CLUSTER);
        let listed = first.map(|first| first.voters).unwrap_or_default();
        let lease =
            first.map_or(Lease::Unused, |cluster| Lease::Held(ClusterId(cluster.number.into())));
        let mut fleet = Fleet {
            second: 0,
            longest_wait,
            delay,
            variant: self.variant,
            pods: Default::default(),
            records: vec![listed; usize::from(self.ttl) + 1].into(),
            listed,
            api: (self.beginning != Beginning::Dns).then(|| Api::with(lease)),
            gets_stale_records,
            gets_no_records: Pods::default(),
            cut_off: Pods::default(),
            rejects: false,
            paused: Pods::default(),
            happened: 0,
            clusters: 1,
            granted: Vec::from_iter(first),
            served: Vec::from_iter(first),
            has_returned: false,
            has_stopped: false,
        };
        for node in listed.iter() {
            fleet.pods[node].cluster = Some(FIRST_CLUSTER);
            fleet.start(node, Predecessor::Unknown);
        }
        (0..10).for_each(|_| fleet.tick(self));
        assert_eq!(fleet.granting(), first);
        fleet
    }
}

impl Model for HealingModel {
    type State = Fleet;
    type Action = Action;

    fn init_states(&self) -> Vec<Fleet> {
        let stale = if self.ttl == 0 { &[""][..] } else { &["AB", "CDE"] };
        stale.iter().map(|pods| self.steady_fleet(Pods::named(pods))).collect()
    }

    fn actions(&self, fleet: &Fleet, actions: &mut Vec<Action>) {
        let open =
            self.events.iter().enumerate().filter(|(index, _)| fleet.happened >> index & 1 == 0);
        actions.extend(open.map(|(index, event)| Action::Happen(index, event)));
        actions.push(Action::Tick);
    }

    fn next_state(&self, fleet: &Fleet, action: Action) -> Option<Fleet> {
        let mut fleet = fleet.clone();
        match action {
            Action::Tick => fleet.tick(self),
            Action::Happen(index, event) => {
                fleet.happened |= 1 << index;
                event.iter().for_each(|change| fleet.apply(*change, self.variant));
            }
        }
        fleet.record_grants();
        Some(fleet)
    }

    fn within_boundary(&self, fleet: &Fleet) -> bool {
        fleet.clusters <= MAX_CLUSTERS
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties()
    }
}
