//! The scenario of a seed: the cluster, its network and disks, the connections, and the faults.

use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::cluster::leadership::ElectionTimeouts;
use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::headroom::Headroom;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};

use crate::sim::clock::{MILLISECOND, Moment, SECOND};
use crate::sim::configuration::QuorumRule;
use crate::sim::following::{FIRST_SEED, add_following};
use crate::sim::holders::with_places;
use crate::sim::jobs::with_everything;
use crate::sim::scopes::{add_scopes, with_blocked_scope};
use crate::sim::shrink::Size;
use crate::sim::wall_clocks::with_quota;

/// A connection and its load.
#[derive(Debug, Clone)]
pub struct Connection {
    pub key: ConnectionKey,
    /// One or two sets of limits. If there are two, most callers state the first and some the
    /// second.
    pub limits: Vec<Limits>,
    /// The count of the strictest limit.
    pub units: u64,
    /// One of this many calls costs several units.
    pub costly_one_in: u32,
    /// The number of calls, and the average time between them.
    pub calls: usize,
    pub call_interval: Moment,
    /// Its scopes from narrow to wide, each described like a connection with one set of limits.
    pub scopes: Vec<Connection>,
}

impl Connection {
    /// Its scopes, and itself.
    pub fn accounts(&self) -> impl Iterator<Item = &Self> {
        self.scopes.iter().chain([self])
    }

    pub fn is_following(&self) -> bool {
        self.limits.iter().flatten().any(RateLimit::is_following)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Messages are lost, duplicated and delayed, and leaders change. No node fails.
    Lossy,
    /// All kinds of faults.
    Rough,
}

#[derive(Debug)]
pub struct Scenario {
    pub size: Size,
    /// The number of founding voters. Other nodes join later.
    pub founders: usize,
    /// How agreements are counted for commits and elections.
    pub rule: QuorumRule,
    pub shards: u16,
    pub severity: Severity,
    pub connections: Vec<Connection>,
    /// Whether calls come from job systems: with headroom, tickets and reports of their duration.
    pub has_jobs: bool,
    /// Whether limits follow the platform.
    pub is_following: bool,
    /// The shortest and the longest latency between two nodes.
    pub latency: (Moment, Moment),
    /// The shortest and the longest disk write.
    pub sync_latency: (Moment, Moment),
    /// How many of 1000 datagrams are lost, and how many are duplicated.
    pub lost_per_mille: u32,
    pub duplicated_per_mille: u32,
    /// How much faster or slower a clock may run, in millionths.
    pub max_drift: i64,
    /// How long faults are injected.
    pub fault_period: Moment,
    /// The average time between two faults.
    pub fault_interval: Moment,
}

impl Scenario {
    /// The timeouts that all nodes use. A disk of a real node would be measured at its start.
    pub fn timeouts(&self) -> ElectionTimeouts {
        ElectionTimeouts::for_disk(Duration::from_nanos(self.sync_latency.1))
    }

    pub fn of(seed: u64, rule: QuorumRule, size: Size) -> (Self, StdRng) {
        let mut random = StdRng::seed_from_u64(seed);
        let severity = if seed.is_multiple_of(4) { Severity::Lossy } else { Severity::Rough };
        let is_slow = random.random_ratio(1, 5);
        let mut scenario = Self {
            size,
            founders: if random.random_ratio(1, 5) { 1 } else { 3 },
            rule,
            shards: random.random_range(1..=2),
            severity,
            connections: (0..random.random_range(2..=6))
                .map(|index| connection(&mut random, index))
                .collect(),
            has_jobs: matches!(seed % 10, 2 | 7 | 8),
            is_following: seed >= FIRST_SEED,
            latency: if is_slow {
                (5 * MILLISECOND, 60 * MILLISECOND)
            } else {
                (MILLISECOND / 10, 4 * MILLISECOND)
            },
            sync_latency: if is_slow {
                (MILLISECOND, 40 * MILLISECOND)
            } else {
                (MILLISECOND / 10, 3 * MILLISECOND)
            },
            lost_per_mille: random.random_range(0..=50),
            duplicated_per_mille: random.random_range(0..=50),
            max_drift: 200,
            fault_period: 20 * SECOND,
            fault_interval: random.random_range(SECOND / 2..=4 * SECOND),
        };
        // Some seeds with jobs have scopes too. The first connection never has any.
        let has_scopes = matches!(seed % 10, 2 | 4 | 9);
        if has_scopes {
            scenario
                .connections
                .iter_mut()
                .skip(1)
                .for_each(|connection| add_scopes(&mut random, connection));
        }
        if scenario.has_jobs {
            scenario
                .connections
                .iter_mut()
                .for_each(|connection| add_headroom_and_guard(&mut random, connection));
        }
        scenario.connections.extend(has_scopes.then(with_blocked_scope));
        if matches!(seed % 10, 3 | 6 | 7) {
            scenario.connections.truncate(2);
            scenario.connections.extend([with_places(&mut random), with_quota(&mut random)]);
        }
        if seed % 10 == 8 {
            scenario.connections.truncate(1);
            scenario.connections.push(with_everything(&mut random));
        }
        if scenario.is_following {
            add_following(&mut random, &mut scenario.connections);
        }
        let varied = StdRng::seed_from_u64(seed.rotate_left(32) ^ size.variant);
        (scenario, if size.variant == 0 { random } else { varied })
    }
}

pub fn connection(random: &mut StdRng, index: usize) -> Connection {
    let window = [400, 1_000, 1_000, 3_000, 5_000][random.random_range(0..5)];
    // With a high limit, slots are charged ahead.
    let is_high = random.random_ratio(1, 8);
    let units = if is_high { random.random_range(128..=200) } else { random.random_range(1..=6) };
    // Half of the limits are sliding windows, the others buckets of any kind.
    let mut limit = |units: u32, millis: u64| {
        let algorithm = Algorithm::ALL[random.random_range(0..8_usize).saturating_sub(3)];
        RateLimit::new(units, Duration::from_millis(millis)).unwrap().with_algorithm(algorithm)
    };
    let first = limit(units, window);
    let second = limit(units * 2, window * 4);
    let other = limit(units + 1, window * 2);
    let mut limits = vec![Limits::new([first]).unwrap()];
    match random.random_range(0..6) {
        // Two limits at once.
        0 => limits = vec![Limits::new([first, second]).unwrap()],
        // Callers state different limits.
        1 => limits.push(Limits::new([other]).unwrap()),
        _ => {}
    }
    let every = window * MILLISECOND / if is_high { 25 } else { u64::from(units) };
    Connection {
        key: ConnectionKey::new("sim", &format!("connection {index}")).unwrap(),
        limits,
        units: u64::from(units),
        costly_one_in: if is_high { 40 } else { 5 },
        calls: random.random_range(10..80),
        // The load is between half and twice the limit.
        call_interval: every * random.random_range(50..=200) / 100,
        scopes: Vec::new(),
    }
}

fn add_headroom_and_guard(random: &mut StdRng, connection: &mut Connection) {
    let mut vary = |limit: &RateLimit| {
        let reserve = random.random_range(0..limit.request_count().get().div_ceil(2));
        let headroom =
            Headroom::reserving(reserve).up_to_niceness(Niceness::new(random.random_range(0..3)));
        let headroom = if random.random_ratio(1, 3) { headroom.paced() } else { headroom };
        let limit = limit.with_headroom(headroom).unwrap();
        if random.random_ratio(1, 2) {
            limit.with_guard(limit.window() / 4).unwrap()
        } else {
            limit
        }
    };
    let varied = connection.limits.iter().map(|limits| Limits::new(limits.iter().map(&mut vary)));
    connection.limits = varied.map(Result::unwrap).collect();
    connection.scopes.iter_mut().for_each(|scope| add_headroom_and_guard(random, scope));
}
