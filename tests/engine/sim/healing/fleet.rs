//! The pods, their machines and the network, and the course of a run.

use std::num::NonZeroUsize;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::cluster::healing::{DEFAULT_DELAY, MAX_TTL};
use turnstile_engine::model::grant::NodeId;

use super::coverage::{Coverage, Event};
use super::faults::Change;
use super::judge::{Judge, Violation};
use super::kubernetes::{Api, PodObject, Source};
use super::names::NameServer;
use super::node::{Node, Storage};
use super::raft::Cluster;
use crate::sim::clock::{MILLISECOND, Moment, SECOND, nanos};

/// The step of simulated time. It is longer than that of a real node, which is the harder case.
pub const TICK: Moment = 250 * MILLISECOND;
pub const MACHINES: usize = 6;
pub const ADDRESSES: usize = 64;

/// A set of addresses. An address is the index of a pod.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Addresses(pub u64);

impl Addresses {
    pub const fn has(self, address: usize) -> bool {
        self.0 >> address & 1 == 1
    }

    pub const fn insert(&mut self, address: usize) {
        self.0 |= 1 << address;
    }

    pub fn iter(mut self) -> impl Iterator<Item = usize> {
        std::iter::from_fn(move || {
            let first = (self.0 != 0).then(|| self.0.trailing_zeros() as usize)?;
            self.0 &= self.0 - 1;
            Some(first)
        })
    }
}

impl FromIterator<usize> for Addresses {
    fn from_iter<I: IntoIterator<Item = usize>>(addresses: I) -> Self {
        Self(addresses.into_iter().fold(0, |set, address| set | 1 << address))
    }
}

/// An address, and what is there.
#[derive(Debug)]
pub struct Pod {
    pub machine: usize,
    /// Whether the orchestrator counts it towards the size of the fleet.
    pub is_wanted: bool,
    /// When it leaves the records.
    pub listed_until: Moment,
    /// Whether the address refuses connections while no process runs. Otherwise it is silent.
    pub refuses: bool,
    pub object: PodObject,
    pub source: Source,
    pub heals: bool,
    /// Its delay of healing.
    pub delay: Moment,
    /// Until when a network policy rejects its connections and those to it.
    pub rejected_until: Moment,
    pub storage: Storage,
    pub node: Option<Box<Node>>,
    /// When its process starts, if it has none.
    pub starts_at: Option<Moment>,
}

#[derive(Debug)]
pub struct Fleet {
    pub now: Moment,
    pub random: StdRng,
    pub expect: NonZeroUsize,
    pub size: usize,
    pub machines: usize,
    /// Whether the addresses of deleted pods refuse connections, as ports of one machine do.
    pub deleted_refuse: bool,
    /// Whether a mesh accepts the connections to pods without a process, so that none is refused.
    pub is_meshed: bool,
    /// Whether a firewall rejects the connections between machines that are cut off.
    pub rejects: bool,
    /// The settings of new pods.
    pub source: Source,
    pub heals: bool,
    pub delay: Moment,
    /// Whether the answer to a ping arrives only after the next step of its node.
    pub is_slow: bool,
    /// Whether the run has only changes that must stop nothing.
    pub is_calm: bool,
    pub pods: Vec<Pod>,
    pub clusters: Vec<Cluster>,
    pub names: NameServer,
    pub api: Api,
    /// Until when one machine cannot open a connection to another.
    pub cut_until: [[Moment; MACHINES]; MACHINES],
    /// What the orchestrator does later.
    pub planned: Vec<(Moment, Change)>,
    pub judge: Judge,
    pub coverage: Coverage,
    pub story: Vec<String>,
}

impl Fleet {
    pub fn new(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let size = [3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 6, 7, 9, 12][random.random_range(0..14)];
        let ttl = [0, 1, 1, 5, 5, 5, 10, 30][random.random_range(0..8)] * SECOND;
        let delay = [0, 8, 8, 20, 20, nanos(DEFAULT_DELAY) / SECOND][random.random_range(0..6)];
        let mut fleet = Self::with(random, size, ttl, delay * SECOND);
        fleet.is_meshed = fleet.random.random_ratio(1, 8) && delay > 0;
        fleet.is_calm &= !fleet.is_meshed || delay * SECOND > 2 * ttl + 12 * SECOND;
        match fleet.random.random_range(0..12) {
            0 => fleet.pods.iter_mut().for_each(|pod| pod.heals = fleet.random.random()),
            1 if !fleet.is_calm => {
                fleet.pods.iter_mut().for_each(|pod| pod.delay *= fleet.random.random_range(0..2));
            }
            kind => fleet.rejects = kind < 5 && delay > 0,
        }
        fleet.is_meshed &= fleet.pods.iter().all(|pod| pod.heals);
        let meshed = fleet.is_meshed;
        let rejects = fleet.rejects;
        fleet.tell(format!("delay {delay} s, a mesh: {meshed}, cuts reject: {rejects}"));
        fleet
    }

    pub fn with(mut random: StdRng, size: usize, ttl: Moment, delay: Moment) -> Self {
        let mut fleet = Self {
            now: 0,
            expect: NonZeroUsize::new(random.random_range(2..=3)).unwrap(),
            size,
            machines: [2, 2, 3, 3, 4, MACHINES][random.random_range(0..6)],
            deleted_refuse: random.random_ratio(1, 3),
            is_meshed: false,
            rejects: false,
            source: Source::Dns,
            heals: true,
            delay,
            is_slow: random.random(),
            is_calm: random.random_ratio(1, 6),
            pods: Vec::new(),
            clusters: Vec::new(),
            names: NameServer::new(ttl, random.random_ratio(1, 3)),
            api: Api::unused(),
            cut_until: [[0; MACHINES]; MACHINES],
            planned: Vec::new(),
            judge: Judge::default(),
            coverage: Coverage::default(),
            story: Vec::new(),
            random,
        };
        fleet.tell(format!("{size} pods, expect {}, TTL {} s", fleet.expect, ttl / SECOND));
        for _ in 0..size {
            fleet.create_pod(None);
        }
        fleet
    }

    /// The fleet starts, suffers its faults, and recovers.
    pub fn run(&mut self) -> Result<(), Violation> {
        self.settle()?;
        self.pass(4 * SECOND)?;
        if self.is_calm {
            self.coverage.count(Event::CalmRun);
            self.judge.must_grant = true;
            for _ in 0..self.random.random_range(1..=2) {
                self.change_calmly()?;
            }
            return Ok(());
        }
        for _ in 0..self.random.random_range(1..=5) {
            self.inject_fault();
            let longest = [2 * SECOND, 8 * SECOND, 20 * SECOND + 2 * self.names.ttl + self.delay];
            let longest = longest[self.random.random_range(0..3)];
            let pause = self.random.random_range(0..=longest);
            self.pass(pause)?;
        }
        let rest = self.random.random_range(0..=50 * SECOND + 3 * self.names.ttl + self.delay);
        self.pass(rest)?;
        self.end_faults();
        let took = self.settle()?;
        self.coverage.slowest_recovery = took;
        // A new cluster charges long windows only after its hold.
        self.pass(if self.judge.granting == Some(0) { 6 * SECOND } else { 40 * SECOND })
    }

    /// Waits until all nodes are in one cluster that grants. Returns how long that took.
    pub fn settle(&mut self) -> Result<Moment, Violation> {
        // An address is forgotten after 60 s. Then a new cluster may have to wait for its mandate.
        let ttl = if self.api.may_migrate { nanos(MAX_TTL) } else { self.names.ttl };
        let began = self.now;
        let bound = 90 * SECOND + 3 * ttl + self.delay;
        while !self.is_settled() {
            if self.now > began + bound {
                return Err(("the fleet grants again", self.describe_nodes()));
            }
            self.tick()?;
        }
        Ok(self.now - began)
    }

    pub fn is_settled(&self) -> bool {
        let mut wanted = self.pods.iter().filter(|pod| pod.is_wanted);
        self.judge.granting.is_some()
            && wanted.all(|pod| pod.node.is_some() && pod.storage.cluster == self.judge.granting)
    }

    pub fn pass(&mut self, span: Moment) -> Result<(), Violation> {
        (0..span / TICK).try_for_each(|_| self.tick())
    }

    pub fn tick(&mut self) -> Result<(), Violation> {
        self.now += TICK;
        self.coverage.simulated = self.now;
        self.orchestrate();
        self.names.publish(self.now, self.pods_where(|pod| self.now < pod.listed_until));
        if self.api.is_used() {
            self.step_api();
        }
        for address in self.awake().iter() {
            self.step_node(address)?;
        }
        let bound = self.pods.iter().filter(|pod| pod.node.is_some());
        let mut clusters: Vec<usize> = bound.filter_map(|pod| pod.storage.cluster).collect();
        clusters.sort_unstable();
        clusters.dedup();
        let was_granting = self.judge.granting.take();
        self.judge.has_quorum = false;
        for cluster in clusters {
            self.step_cluster(cluster)?;
        }
        self.check_mandates(was_granting)
    }

    pub fn pods_where(&self, condition: impl Fn(&Pod) -> bool) -> Addresses {
        (0..self.pods.len()).filter(|address| condition(&self.pods[*address])).collect()
    }

    /// The pods whose process runs and is not paused.
    pub fn awake(&self) -> Addresses {
        self.pods_where(|pod| pod.node.as_ref().is_some_and(|node| node.paused_until <= self.now))
    }

    pub fn node(&self, address: usize) -> &Node {
        self.pods[address].node.as_ref().expect("its process runs")
    }

    pub fn node_mut(&mut self, address: usize) -> &mut Node {
        self.pods[address].node.as_mut().expect("its process runs")
    }

    /// When the last cut between the machines of two pods ends, or has ended.
    pub fn cut_until(&self, from: usize, to: usize) -> Moment {
        self.cut_until[self.pods[from].machine][self.pods[to].machine]
    }

    pub fn reaches(&self, from: usize, to: usize) -> bool {
        self.cut_until(from, to) <= self.now && !self.is_rejected(from, to)
    }

    pub fn is_rejected(&self, from: usize, to: usize) -> bool {
        let by_policy = self.pods[from].rejected_until.max(self.pods[to].rejected_until);
        let by_firewall = if self.rejects { self.cut_until(from, to) } else { 0 };
        from != to && self.now < by_policy.max(by_firewall)
    }

    pub fn new_storage(&mut self) -> Storage {
        Storage {
            id: NodeId::new(self.random.random()),
            cluster: None,
            log: 0,
            is_replica: false,
            lapsed: None,
        }
    }

    pub fn tell(&mut self, what: String) {
        let seconds = self.now / SECOND;
        let millis = self.now % SECOND / MILLISECOND;
        self.story.push(format!("{seconds:>4}.{millis:03} s  {what}"));
    }

    pub fn describe_nodes(&self) -> String {
        let describe = |address: usize| {
            let storage = &self.pods[address].storage;
            let node = self.node(address);
            let cluster = storage.cluster;
            let log = storage.log;
            let mandate = node.mandate.state();
            format!(
                "\n    pod {address}: cluster {cluster:?}, log {log}, {mandate:?}, {:?}",
                node.step
            )
        };
        self.awake().iter().map(describe).collect()
    }
}
