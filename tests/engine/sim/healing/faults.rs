//! What happens to a fleet: faults, and what its orchestrator does.

use rand::RngExt as _;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use turnstile_engine::cluster::healing::{Origin, Predecessor};

use super::coverage::Event;
use super::fleet::{ADDRESSES, Addresses, Fleet, MACHINES, Pod};
use super::judge::Violation;
use super::kubernetes::{Phase, PodObject};
use crate::sim::clock::{Moment, SECOND};

/// How long a pod may take to leave before it is killed.
const GRACE_PERIOD: Moment = 30 * SECOND;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    KillPods,
    KillVoters,
    /// Its pods are silent, and may stay listed.
    KillMachine,
    RestartWithData,
    RestartWithoutData,
    Partition,
    OneWayPartition,
    /// Two machines do not reach each other, and the others reach both.
    Bridge,
    /// A machine is cut off, and its pods are replaced while they run.
    Eviction,
    /// All machines are cut off, also from DNS, and their pods are replaced on a new machine.
    Isolation,
    DnsOutage,
    Pause,
    /// All disks or CPUs are too slow for an election.
    SlowVoters,
    ScaleUp,
    ScaleDown,
    ReplaceAll,
    ApiOutage,
    DeleteLease,
    /// Pods vanish from the API, and run on for a while.
    DeleteByForce,
    /// All pods end in order, and new ones follow.
    Recreate,
    /// A rollout from DNS to Kubernetes, or back.
    Migration,
}

impl Fault {
    pub const ALL: [Self; 16] = [
        Self::KillPods,
        Self::KillVoters,
        Self::KillMachine,
        Self::RestartWithData,
        Self::RestartWithoutData,
        Self::Partition,
        Self::OneWayPartition,
        Self::Bridge,
        Self::Eviction,
        Self::Isolation,
        Self::DnsOutage,
        Self::Pause,
        Self::SlowVoters,
        Self::ScaleUp,
        Self::ScaleDown,
        Self::ReplaceAll,
    ];

    pub const OF_KUBERNETES: [Self; 5] =
        [Self::ApiOutage, Self::DeleteLease, Self::DeleteByForce, Self::Recreate, Self::Migration];
}

/// Something that the orchestrator does later.
#[derive(Debug, Clone, Copy)]
pub enum Change {
    /// Creates a pod on another machine than this one.
    Create {
        avoids: Option<usize>,
    },
    /// Creates a pod on this machine.
    CreateOn(usize),
    Delete(usize),
    /// Replaces the pods that have the former source, one after the other.
    Migrate {
        pace: Moment,
    },
}

impl Fleet {
    pub fn inject_fault(&mut self) {
        if self.api.is_used() && self.random.random_ratio(2, 5) {
            return self.inject_fault_of_kubernetes();
        }
        let any = *Fault::ALL.choose(&mut self.random).unwrap();
        let grave = [Fault::KillMachine, Fault::Eviction, Fault::Partition];
        let grave = *grave.choose(&mut self.random).unwrap();
        let fault = if self.random.random_ratio(1, 4) { grave } else { any };
        // Kubernetes replaces no pod that it cannot reach, unless an operator deletes it by force.
        let can_isolate = !self.api.is_used() && self.machines < MACHINES && !self.rejects;
        let fault = if fault == Fault::Isolation && !can_isolate { Fault::Eviction } else { fault };
        // An address that is not listed and refuses connections is assumed to have no node.
        let fault = if self.rejects && fault == Fault::Eviction { Fault::Partition } else { fault };
        self.coverage.count(Event::Fault(fault));
        let voters = self.voters();
        let voters_on =
            |machine: &usize| voters.iter().filter(|at| self.pods[*at].machine == *machine).count();
        let worst = (0..self.machines).max_by_key(voters_on).unwrap();
        let any = self.random.random_range(0..self.machines);
        let machine = if self.random.random_ratio(2, 3) { worst } else { any };
        let longest = [8 * SECOND, 90 * SECOND + 4 * self.names.ttl + self.delay];
        let longest = longest[usize::from(self.random.random_ratio(2, 3))];
        let until = self.now + self.random.random_range(SECOND..=longest);
        let pods = match fault {
            Fault::KillMachine | Fault::Eviction => self.wanted(|pod| pod.machine == machine),
            Fault::KillVoters => self.some(self.voters(), 2),
            Fault::ReplaceAll | Fault::Isolation => self.wanted(|_| true),
            Fault::ScaleDown => self.surplus(),
            Fault::KillPods | Fault::RestartWithData | Fault::RestartWithoutData | Fault::Pause => {
                let count = self.random.random_range(1..=self.size);
                self.some(self.wanted(|_| true), count)
            }
            _ => Addresses::default(),
        };
        let whom: Vec<usize> = pods.iter().collect();
        self.tell(format!("FAULT {fault:?} {whom:?}, until {} s if it lasts", until / SECOND));
        match fault {
            Fault::Partition | Fault::OneWayPartition => {
                let side = Addresses(self.random.random_range(1..(1 << self.machines) - 1));
                let side = if self.random.random() { side } else { Addresses(1 << machine) };
                self.cut_off(side, fault == Fault::Partition, until);
            }
            Fault::Bridge => {
                let other = (machine + 1) % self.machines;
                self.tell(format!("machines {machine} and {other} do not reach each other"));
                self.cut_until[machine][other] = until;
                self.cut_until[other][machine] = until;
            }
            Fault::Eviction => self.cut_off([machine].into_iter().collect(), true, until),
            Fault::Isolation => self.isolate(until),
            Fault::DnsOutage => self.stop_dns(until),
            Fault::SlowVoters => self.stall_elections(until),
            Fault::ScaleUp => self.scale_up(),
            _ => {}
        }
        // New pods cannot replace a cluster while as many old pods are listed.
        let is_listed_on = self.random.random() && fault != Fault::Isolation;
        for address in pods.iter() {
            self.strike(fault, address, until, is_listed_on);
        }
    }

    /// Does to one pod what a fault does. A lost pod may stay listed until the fault ends.
    pub fn strike(&mut self, fault: Fault, address: usize, until: Moment, is_listed_on: bool) {
        let soon = self.now + self.random.random_range(0..=3 * SECOND);
        let machine = self.pods[address].machine;
        match fault {
            Fault::KillPods | Fault::KillVoters => {
                self.delete_pod(address);
                self.planned.push((soon, Change::Create { avoids: None }));
            }
            Fault::KillMachine | Fault::Eviction | Fault::Isolation => {
                let pod = &mut self.pods[address];
                pod.is_wanted = false;
                pod.starts_at = None;
                pod.listed_until = if is_listed_on { Moment::MAX } else { soon };
                pod.object.vanishes_at = pod.listed_until;
                if fault == Fault::KillMachine {
                    pod.node = None;
                    pod.refuses = false;
                }
                let replacement = match fault {
                    Fault::Isolation => Change::CreateOn(self.machines - 1),
                    _ => Change::Create { avoids: Some(machine) },
                };
                self.planned.push((soon, replacement));
                self.planned.push((until, Change::Delete(address)));
            }
            Fault::RestartWithData | Fault::RestartWithoutData => {
                if fault == Fault::RestartWithoutData {
                    self.pods[address].storage = self.new_storage();
                }
                let starts_at = if self.random.random() { soon } else { until };
                let pod = &mut self.pods[address];
                // Its machine may be rebooting.
                pod.node = None;
                pod.starts_at = Some(starts_at);
                pod.refuses = is_listed_on;
            }
            Fault::Pause => {
                self.pods[address].node.iter_mut().for_each(|node| node.paused_until = until);
            }
            Fault::ScaleDown => self.terminate(address, GRACE_PERIOD),
            Fault::ReplaceAll => {
                let grace = self.random.random_range(0..=5 * SECOND);
                self.terminate(address, grace);
                self.planned.push((soon, Change::Create { avoids: None }));
            }
            _ => {}
        }
    }

    /// Makes one change that must stop nothing, and waits until all caches know it.
    pub fn change_calmly(&mut self) -> Result<(), Violation> {
        match self.random.random_range(0..if self.api.is_used() { 6 } else { 4 }) {
            0 => {
                let span = self.random.random_range(10 * SECOND..=70 * SECOND);
                let has_dns = !self.api.is_used() || self.api.may_migrate;
                let span = if has_dns { span.min(self.delay + 4 * SECOND) } else { span };
                self.stop_dns(self.now + span);
                self.pass(span)?;
            }
            1 => self.scale_up(),
            2 => self.surplus().iter().for_each(|address| self.terminate(address, GRACE_PERIOD)),
            4 => self.delete_lease(),
            _ => self.roll_out()?,
        }
        self.pass(self.names.ttl + 12 * SECOND)
    }

    /// Replaces one pod after the other, each when its successor has joined.
    fn roll_out(&mut self) -> Result<(), Violation> {
        let pace = self.random.random_range(SECOND..=5 * SECOND);
        if self.api.may_migrate {
            self.change_source();
        }
        for old in self.wanted(|_| true).iter() {
            self.create_pod(None);
            while !self.is_settled() {
                self.tick()?;
            }
            self.pass(pace)?;
            self.terminate(old, GRACE_PERIOD);
        }
        Ok(())
    }

    /// Repairs everything. Pods with healing off are replaced, because they prevent a healing.
    pub fn end_faults(&mut self) {
        self.tell("THE FAULTS END".to_owned());
        let now = self.now;
        let ends = self.cut_until.iter_mut().flatten().chain(&mut self.names.down_until);
        ends.for_each(|until| *until = now.min(*until));
        self.planned.iter_mut().for_each(|(at, _)| *at = now);
        for cluster in &mut self.clusters {
            cluster.elects_at = cluster.elects_at.min(now + SECOND);
        }
        for pod in &mut self.pods {
            pod.starts_at = pod.starts_at.map(|_| now);
            pod.node.iter_mut().for_each(|node| node.paused_until = node.paused_until.min(now));
        }
        for address in self.wanted(|pod| !pod.heals).iter() {
            self.delete_pod(address);
            self.create_pod(None);
        }
        self.orchestrate();
    }

    pub fn orchestrate(&mut self) {
        let now = self.now;
        let due: Vec<_> = self.planned.extract_if(.., |(at, _)| *at <= now).collect();
        for (_, change) in due {
            match change {
                Change::Create { avoids } => drop(self.create_pod(avoids)),
                Change::CreateOn(machine) => drop(self.create_pod_on(machine)),
                Change::Delete(address) => self.delete_pod(address),
                Change::Migrate { pace } => self.migrate(pace),
            }
        }
        for address in self.pods_where(|pod| pod.starts_at.is_some_and(|at| at <= now)).iter() {
            let is_pending =
                self.api.is_used() && self.pods[address].object.phase == Phase::Pending;
            if is_pending && !self.reaches_api(address) {
                continue;
            }
            let is_bound = self.pods[address].storage.cluster.is_some();
            let origin = if is_bound { Origin::Restarted } else { Origin::New };
            self.start_node(address, origin, Predecessor::Unknown);
        }
    }

    pub fn create_pod(&mut self, avoids: Option<usize>) -> usize {
        let mut machine = self.random.random_range(0..self.machines);
        if Some(machine) == avoids {
            machine = (machine + 1) % self.machines;
        }
        self.create_pod_on(machine)
    }

    /// A pod is listed before its process starts. It may get the address of a deleted one.
    fn create_pod_on(&mut self, machine: usize) -> usize {
        let is_free = |pod: &Pod| {
            let is_gone = !self.api.is_used() || pod.object.phase == Phase::Gone;
            is_gone && pod.node.is_none() && pod.listed_until <= self.now
        };
        let free = self.pods_where(is_free).iter().find(|address| {
            !self
                .planned
                .iter()
                .any(|(_, change)| matches!(change, Change::Delete(at) if at == address))
        });
        let reuses = self.pods.len() == ADDRESSES || self.random.random_ratio(1, 4);
        let pod = Pod {
            machine,
            is_wanted: true,
            listed_until: Moment::MAX,
            refuses: true,
            object: PodObject::new(self.api.is_used() && self.random.random()),
            source: self.source,
            heals: self.heals,
            delay: self.delay,
            rejected_until: 0,
            storage: self.new_storage(),
            node: None,
            starts_at: Some(self.now + self.random.random_range(0..=2 * SECOND)),
        };
        let address = free.filter(|_| reuses).unwrap_or(self.pods.len());
        self.pods.splice(address..self.pods.len().min(address + 1), [pod]);
        self.tell(format!("pod {address} is created on machine {machine}"));
        address
    }

    pub fn delete_pod(&mut self, address: usize) {
        self.planned.retain(|(_, change)| !matches!(change, Change::Delete(at) if *at == address));
        let unlisted_at = self.now + self.random.random_range(0..=2 * SECOND);
        let pod = &mut self.pods[address];
        pod.is_wanted = false;
        pod.node = None;
        pod.starts_at = None;
        pod.object.is_deleted = true;
        pod.listed_until = pod.listed_until.min(unlisted_at);
        pod.refuses = self.deleted_refuse;
        self.tell(format!("pod {address} is deleted"));
    }

    pub fn terminate(&mut self, address: usize, grace: Moment) {
        self.tell(format!("pod {address} is told to leave"));
        let pod = &mut self.pods[address];
        pod.is_wanted = false;
        pod.node.iter_mut().for_each(|node| node.is_terminated = true);
        let grace = if pod.node.is_some() { grace } else { 0 };
        self.planned.push((self.now + grace, Change::Delete(address)));
    }

    fn scale_up(&mut self) {
        let more = self.random.random_range(1..=self.size + 1).min(12 - self.size);
        self.size += more;
        for _ in 0..more {
            self.create_pod(None);
        }
    }

    /// Lowers the size of the fleet, and returns the pods that must go.
    fn surplus(&mut self) -> Addresses {
        let fewer = self.random.random_range(0..=self.size - 3);
        let surplus = self.some(self.wanted(|_| true), fewer);
        self.size -= surplus.iter().count();
        surplus
    }

    /// Cuts these machines off from the others, and sometimes from the name server too.
    fn cut_off(&mut self, side: Addresses, is_both_ways: bool, until: Moment) {
        let loses_dns = self.random.random();
        let machines: Vec<usize> = side.iter().collect();
        self.tell(format!("machines {machines:?} are cut off (from DNS too: {loses_dns})"));
        for inside in side.iter() {
            for outside in (0..MACHINES).filter(|machine| !side.has(*machine)) {
                self.cut_until[inside][outside] = until;
                if is_both_ways {
                    self.cut_until[outside][inside] = until;
                }
            }
            if loses_dns {
                self.names.down_until[inside] = until;
            }
        }
    }

    /// Adds a machine, and cuts all others off from it and from the name server.
    fn isolate(&mut self, until: Moment) {
        let new = self.machines;
        self.machines += 1;
        for old in 0..new {
            self.cut_until[old][new] = until;
            self.cut_until[new][old] = until;
            self.names.down_until[old] = until;
        }
    }

    pub fn stop_dns(&mut self, until: Moment) {
        let some = Addresses(self.random.random_range(1..1 << self.machines));
        let is_total = self.random.random();
        let machines: Vec<usize> =
            (0..self.machines).filter(|machine| is_total || some.has(*machine)).collect();
        self.tell(format!("machines {machines:?} get failed or empty lookups"));
        machines.into_iter().for_each(|machine| self.names.down_until[machine] = until);
    }

    pub fn wanted(&self, condition: impl Fn(&Pod) -> bool) -> Addresses {
        self.pods_where(|pod| pod.is_wanted && condition(pod))
    }

    pub fn voters(&self) -> Addresses {
        self.wanted(|pod| self.is_voter(&pod.storage))
    }

    pub fn some(&mut self, among: Addresses, count: usize) -> Addresses {
        let mut all: Vec<usize> = among.iter().collect();
        all.shuffle(&mut self.random);
        all.into_iter().take(count).collect()
    }
}
