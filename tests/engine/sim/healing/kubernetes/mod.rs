//! The API server of Kubernetes, and the kubelets that report to it.
//!
//! `view` is what a node knows of it, `checkpoint` how a cluster begins and ends, and `faults` what
//! can happen only here. A machine reaches the API whenever it reaches the name server.

mod checkpoint;
mod faults;
mod founding;
mod speed;
mod view;

use rand::RngExt as _;
use turnstile_engine::cluster::healing::{Lease, LeaseVersion, LeaseWrite};
use turnstile_engine::model::grant::ClusterId;

use self::checkpoint::Checkpoint;
pub use self::view::View;
use super::coverage::{Event, Exception};
use super::fleet::{Addresses, Fleet, Pod};
use crate::sim::clock::{Moment, SECOND};

/// How late a kubelet reports a change.
const KUBELET_LAG: Moment = 2 * SECOND;

/// Where a node finds its peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    Dns,
    Kubernetes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    Pending,
    Unready,
    Ready,
    /// The node's container has crashed, and waits for its restart.
    Restarting,
    Ended,
    Gone,
}

/// A pod as the API has it.
#[derive(Debug)]
pub struct PodObject {
    pub phase: Phase,
    /// Whether its container starts long before its node does.
    pub starts_early: bool,
    pub is_deleted: bool,
    /// When it ceased to be pending.
    pub listed_at: Moment,
    /// When the object is removed, whether or not the pod has ended.
    pub vanishes_at: Moment,
    reports_at: Option<Moment>,
}

impl PodObject {
    pub const fn new(starts_early: bool) -> Self {
        let phase = Phase::Pending;
        let vanishes_at = Moment::MAX;
        Self { phase, starts_early, is_deleted: false, listed_at: 0, vanishes_at, reports_at: None }
    }
}

/// The answer to a list of the pods.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PodList {
    pub listed: Addresses,
    unready: Addresses,
    ended: Addresses,
    restarting: Addresses,
    pending: Addresses,
}

/// The Lease, and how often it has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Reading {
    lease: Lease,
    /// The former value, if the holder has taken it without a wait.
    follows: Option<Lease>,
    fields: LeaseVersion,
    version: u64,
}

/// A write of the Lease that is on its way.
#[derive(Debug)]
struct Write {
    from: usize,
    sent_at: Moment,
    lands_at: Moment,
    lease: Lease,
    /// `None` without compare-and-swap.
    instead_of: Option<Reading>,
    skips_wait: bool,
    has_met_dns: bool,
}

#[derive(Debug)]
pub struct Api {
    /// The source of the first pods. With `None`, no pod ever asks the API.
    pub first_source: Option<Source>,
    /// Whether the fleet may change its source.
    pub may_migrate: bool,
    /// Whether writes and their answers may be late or lost.
    is_flaky: bool,
    /// Whether nodes found a cluster by `expect` alone, as those of release 0.3.0 do.
    pub founds_without_lease: bool,
    pub pods: PodList,
    /// The pods one tick ago, which is what a watch has delivered.
    former_pods: PodList,
    current: Reading,
    pub was_lease_deleted: bool,
    writes: Vec<Write>,
    checkpoint: Option<Checkpoint>,
}

impl Api {
    pub fn unused() -> Self {
        Self {
            first_source: None,
            may_migrate: false,
            is_flaky: false,
            founds_without_lease: false,
            pods: PodList::default(),
            former_pods: PodList::default(),
            current: Reading {
                lease: Lease::Unused,
                follows: None,
                fields: LeaseVersion::default(),
                version: 0,
            },
            was_lease_deleted: false,
            writes: Vec::new(),
            checkpoint: None,
        }
    }

    pub const fn is_used(&self) -> bool {
        self.first_source.is_some()
    }

    fn set(&mut self, lease: Lease) {
        let transitions = match lease {
            Lease::Unused => 0,
            _ => self.current.fields.transitions + u32::from(!lease.is_vacant()),
        };
        let fields = LeaseVersion { transitions, founder: None };
        self.current = Reading { lease, follows: None, fields, version: self.current.version + 1 };
    }
}

impl Fleet {
    /// Runs the API beside a fleet whose pods have not started.
    pub fn deploy_with(&mut self, source: Source) {
        self.api.first_source = Some(source);
        self.source = source;
        self.pods.iter_mut().for_each(|pod| pod.source = source);
        self.tell(format!("in Kubernetes, the pods find their peers by {source:?}"));
    }

    /// Whether a cluster must reckon with a former one. The hold of the first would only make a run
    /// with DNS longer.
    pub fn needs_hold(&self, cluster: usize) -> bool {
        cluster > 0 || self.api.first_source == Some(Source::Kubernetes)
    }

    pub fn reaches_api(&self, address: usize) -> bool {
        self.names.down_until[self.pods[address].machine] <= self.now
    }

    pub fn step_api(&mut self) {
        (0..self.pods.len()).for_each(|address| self.step_kubelet(address));
        let with = |phases: &[Phase]| self.pods_where(|pod| phases.contains(&pod.object.phase));
        let pods = PodList {
            listed: with(&[Phase::Unready, Phase::Ready]),
            unready: with(&[Phase::Unready]),
            ended: with(&[Phase::Ended, Phase::Restarting]),
            restarting: with(&[Phase::Restarting]),
            pending: with(&[Phase::Pending]),
        };
        self.api.former_pods = std::mem::replace(&mut self.api.pods, pods);
        let now = self.now;
        let due: Vec<_> = self.api.writes.extract_if(.., |write| write.lands_at <= now).collect();
        due.iter().for_each(|write| self.land(write));
    }

    fn step_kubelet(&mut self, address: usize) {
        let now = self.now;
        let reaches_api = self.reaches_api(address);
        let Pod { object, node, refuses, .. } = &mut self.pods[address];
        if object.vanishes_at <= now {
            object.phase = Phase::Gone;
            return;
        }
        let phase = match node {
            _ if object.is_deleted => Phase::Ended,
            Some(node) if node.is_ready(now) => Phase::Ready,
            None if object.phase == Phase::Pending && !object.starts_early => Phase::Pending,
            // The kubelet of a machine that is down reports nothing.
            None if !object.starts_early && (*refuses || object.phase == Phase::Restarting) => {
                Phase::Restarting
            }
            _ => Phase::Unready,
        };
        if phase == object.phase || !reaches_api {
            object.reports_at = None;
            return;
        }
        let lag = || now + self.random.random_range(0..=KUBELET_LAG);
        if *object.reports_at.get_or_insert_with(lag) <= now {
            if matches!(object.phase, Phase::Pending | Phase::Restarting) {
                object.listed_at = now;
            }
            object.phase = phase;
            object.reports_at = None;
            if phase == Phase::Ended {
                object.vanishes_at = now + self.random.random_range(SECOND..=5 * SECOND);
            }
        }
    }

    /// Sends a write in place of what the node has read. `taking` is `None` for a release.
    fn write_lease(&mut self, from: usize, lease: Lease, lease_write: Option<LeaseWrite>) {
        let now = self.now;
        let lag = self.lag_of_api();
        let View { reading, has_met_dns, .. } = *self.view(from);
        let write = lag.filter(|_| self.reaches_api(from)).map(|lag| Write {
            from,
            sent_at: now,
            lands_at: now + lag,
            lease,
            instead_of: reading
                .filter(|_| lease_write.is_none_or(|write| write.instead_of.is_some())),
            skips_wait: lease_write.is_some_and(|write| write.skips_wait),
            has_met_dns,
        });
        self.api.writes.extend(write);
    }

    /// How much longer than a tick a message takes. `None` if it is lost.
    fn lag_of_api(&mut self) -> Option<Moment> {
        match if self.api.is_flaky { self.random.random_range(0..4) } else { 2 } {
            0 => None,
            1 => Some(self.random.random_range(0..=6 * SECOND)),
            _ => Some(0),
        }
    }

    fn land(&mut self, write: &Write) {
        let from = write.from;
        let lease = write.lease;
        let former = self.api.current;
        // A Lease that does not exist has no version.
        let is_unchanged = |read: Reading| {
            read == former || (read.lease == Lease::Unused && former.lease == Lease::Unused)
        };
        if write.instead_of.is_none_or(is_unchanged) {
            self.tell(format!("pod {from} writes {lease:?}, at once: {}", write.skips_wait));
            self.api.set(lease);
            self.api.current.follows = write.skips_wait.then_some(former.lease);
            self.judge_write(write, former.lease);
        } else if former.lease.cluster() != lease.cluster() {
            self.coverage.count(Event::RaceLost);
        }
        let answer = self.lag_of_api().map(|lag| (self.now + lag, self.api.current));
        let view = self.pods[from].node.as_mut().and_then(|node| node.view.as_mut());
        view.into_iter().for_each(|view| view.on_landed(write.sent_at, answer));
    }

    /// Notes for the judge what a cluster could not know when it took the Lease.
    fn judge_write(&mut self, write: &Write, former: Lease) {
        let Lease::Held(id) = write.lease else { return };
        let id = index(id);
        let last = self.judge.last_granted.map(|(last, _)| last);
        if last == Some(id) && former == Lease::Unused {
            self.coverage.count(Event::LeaseTakenWhileGranting);
        }
        if former == write.lease {
            self.coverage.count(Event::Fenced);
        }
        self.clusters[id].birth.ignores_ttl |= !write.has_met_dns;
        let is_in_sight = |address: usize| {
            self.api.pods.listed.has(address) && !self.is_rejected(write.from, address)
        };
        let is_hidden = last.is_none_or(|last| !self.members(last).iter().any(is_in_sight));
        if !write.skips_wait || !former.is_vacant() || !is_hidden {
            return;
        }
        let is_unnamed = last.is_some() && last != former.cluster().map(index);
        self.clusters[id].birth.excuse = if former == Lease::Unused && self.api.was_lease_deleted {
            Some(Exception::LeaseDeleted)
        } else {
            (is_unnamed && self.api.may_migrate).then_some(Exception::SourceChanged)
        };
    }

    /// Whether the Lease says that this cluster has ended in order.
    pub fn is_released(&self, cluster: usize) -> bool {
        self.api.current.lease == Lease::Released(ClusterId(cluster as u128))
    }
}

fn index(cluster: ClusterId) -> usize {
    usize::try_from(cluster.0).unwrap()
}
