//! Counts of the events that the runs must reach. Otherwise they prove little.

use std::collections::BTreeMap;
use std::fmt;

use super::faults::Fault;
use crate::sim::clock::{Moment, SECOND};

/// Something that happens in a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    Fault(Fault),
    /// A run had only changes that must stop nothing.
    CalmRun,
    /// A node became the successor.
    Inherited,
    /// It had kept its log for a successor that failed.
    InheritedKeptLog,
    /// The cluster of a successor granted.
    Healed,
    /// The same while nodes of its predecessor were running.
    HealedBesideOldNodes,
    /// The same while silent nodes were listed.
    HealedBesideListedDead,
    /// An empty cluster granted after another cluster.
    StartedEmpty,
    /// A running node lost its mandate.
    Lapsed,
    /// A leader acquired its mandate again.
    Resumed,
    /// A voter of a replaced cluster started as a new node.
    VoterReturned,
    /// A node did not heal because of a node with healing off.
    PeerWithoutHealing,
    /// A new cluster had to have the operator's limits, and had them.
    StateKept,
    /// A long window had more than its limit, within the bound.
    GrantedTwice,
    /// Two halves of the first pods did not reach each other.
    SplitDeploy,
    /// An empty cluster began without a hold, because the Lease was unused.
    FoundedAtOnce,
    /// The same from the checkpoint of a cluster that had released it.
    Restored,
    /// A successor granted without a wait, because it had seen each former pod end.
    HealedAtOnce,
    /// A write failed, because another cluster had taken the Lease.
    RaceLost,
    /// The holder of the Lease wrote it again, to resume.
    Fenced,
    /// A cluster that had come from DNS, or whose Lease was deleted, created it.
    LeaseTakenWhileGranting,
    /// A node started with a stored lapse.
    RestartedAfterLapse,
    /// The exceptions of `docs/guarantees.md`. They need not happen.
    Exception(Exception),
}

/// An operator's act or choice, after which the promises do not hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exception {
    DeletedByForce,
    LeaseDeleted,
    SourceChanged,
    OldDataStarted,
    HealingOff,
}

const REQUIRED: [Event; 19] = [
    Event::CalmRun,
    Event::Inherited,
    Event::Healed,
    Event::HealedBesideOldNodes,
    Event::HealedBesideListedDead,
    Event::StartedEmpty,
    Event::Lapsed,
    Event::Resumed,
    Event::VoterReturned,
    Event::PeerWithoutHealing,
    Event::StateKept,
    Event::GrantedTwice,
    Event::SplitDeploy,
    Event::FoundedAtOnce,
    Event::Restored,
    Event::HealedAtOnce,
    Event::RaceLost,
    Event::Fenced,
    Event::LeaseTakenWhileGranting,
];

/// How often each event happened.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    counts: BTreeMap<Event, u64>,
    pub grants: u64,
    pub simulated: Moment,
    /// The longest time from the end of the faults until all nodes were in a cluster that grants.
    pub slowest_recovery: Moment,
}

impl Coverage {
    pub fn count(&mut self, event: Event) {
        *self.counts.entry(event).or_default() += 1;
    }

    pub fn add(&mut self, other: &Self) {
        for (event, count) in &other.counts {
            *self.counts.entry(*event).or_default() += count;
        }
        self.grants += other.grants;
        self.simulated += other.simulated;
        self.slowest_recovery = self.slowest_recovery.max(other.slowest_recovery);
    }

    /// The required events that never happened.
    pub fn missing(&self) -> Vec<Event> {
        let faults = Fault::ALL.into_iter().chain(Fault::OF_KUBERNETES);
        let required = REQUIRED.into_iter().chain(faults.map(Event::Fault));
        required.filter(|event| !self.counts.contains_key(event)).collect()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (event, count) in &self.counts {
            writeln!(f, "{count:>9} {event:?}")?;
        }
        let simulated = self.simulated / SECOND;
        let slowest = self.slowest_recovery / SECOND;
        write!(f, "{} grants in {simulated} s; the slowest recovery took {slowest} s", self.grants)
    }
}
