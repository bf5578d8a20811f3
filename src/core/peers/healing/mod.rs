//! Keeps this node's mandate up to date, and decides when the node leaves its cluster.
//!
//! [`crate::engine::healing`] makes the decisions. `census` gives it the records and the answers to
//! pings, `outage` and `waits` explain to operators what it waits for, and `force` lets them decide
//! instead.
//!
//! Must not: change the node's storage. It returns a [`Restart`], which `node` performs.

mod census;
#[cfg(feature = "server")]
mod force;
mod interregnum;
mod outage;
mod waits;

use std::num::NonZeroUsize;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;

#[cfg(feature = "server")]
pub use self::force::{ForceError, Survivor};
pub(crate) use self::interregnum::Interregnum;
use self::outage::{OWN_STALL, OutageLog};
use self::waits::{DoubtLog, describe_probation};
use super::{Peers, QUORUM_TIMEOUT};
use crate::clock;
use crate::consensus::{Consensus, Estate};
use crate::engine::grant::ClusterId;
use crate::engine::healing::{
    Census, Duty, Electorate, HealingStatus, LogPosition, Mandate, Origin, Predecessor, Records,
    Step, Succession,
};
use crate::engine::ledger::{LeaderClock, Level};
use crate::engine::membership::{PRESENT_WITHIN, Role};
use crate::engine::time::Timestamp;
use crate::events;
use crate::kubernetes::Kubernetes;
use crate::wire::v1::StopWarning;

/// How often the mandate is renewed while the cluster works, and otherwise.
const STEADY_INTERVAL: Duration = Duration::from_millis(500);
const INTERVAL: Duration = Duration::from_millis(100);

/// How a node takes part in healing.
#[derive(Debug, Clone)]
pub(crate) struct HealingConfig {
    /// Whether it heals, and grants only with a mandate.
    pub heals: bool,
    /// See [`HealingStatus::delay`].
    pub delay: Duration,
    /// Whether a new cluster holds back. Otherwise the operator has ruled out a former one.
    pub holds: bool,
    /// The fewest nodes of a new cluster.
    pub expect: NonZeroUsize,
    /// Whether its data directory must keep its node id.
    pub keeps_id: bool,
    pub is_in_memory: bool,
    pub inheritance: Inheritance,
    /// `None` unless the peers come from Kubernetes.
    pub kubernetes: Option<Kubernetes>,
}

/// What all runs of a node share.
#[derive(Debug, Clone, Default)]
pub(crate) struct Lineage {
    /// The ledger of the former run, until this one has the log of the successor.
    pub estate: Arc<Mutex<Option<Estate>>>,
    pub interregnum: Interregnum,
    /// Whether a node has answered whose records come from DNS.
    pub has_met_dns: Arc<AtomicBool>,
}

/// What a node remembers of its former cluster.
#[derive(Debug, Clone, Default)]
pub(crate) struct Inheritance {
    pub predecessor: Predecessor<String>,
    /// The former cluster, if an operator has replaced it.
    pub replaces: Option<ClusterId>,
    /// `None` if the storage tells it.
    pub origin: Option<Origin>,
    pub lineage: Lineage,
}

/// How a node continues when it has left its cluster.
#[derive(Debug, Clone)]
pub(crate) struct Restart {
    pub role: NextRole,
    pub inheritance: Inheritance,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NextRole {
    NewNode,
    /// A new node that keeps its ledger until it has the log of the successor.
    Follower,
    Heir,
}

/// The state of healing that other tasks of the node read and write.
#[derive(Debug)]
pub(super) struct HealingState {
    mandate: Mutex<Mandate<String>>,
    /// Without the state of the mandate, which depends on the time.
    status: Mutex<HealingStatus>,
    records: Mutex<Option<Arc<Records<String>>>>,
    /// [`Lineage::has_met_dns`]. It is set only if the records come from Kubernetes.
    has_met_dns: OnceLock<Arc<AtomicBool>>,
    /// Why the last lookup has failed, if it has.
    lookup_error: Mutex<Option<String>>,
    /// Why nothing is granted, and what to do about it.
    outage: Mutex<Option<String>>,
    /// What an operator has ordered.
    forced: Mutex<Option<Inheritance>>,
    serves_since: Mutex<Option<Timestamp>>,
    /// Why the hold of a new cluster has not begun. `None` if it has.
    probation: Mutex<Option<String>>,
    /// Set while this node leads a cluster that is about to stop for safety.
    stop_warning: Mutex<Option<StopWarning>>,
}

impl HealingState {
    pub(super) fn new() -> Self {
        let mandate = Mutex::new(Mandate::new(Predecessor::default()));
        let (status, records, lookup_error, outage, forced, serves_since, probation) =
            Default::default();
        Self {
            mandate,
            status,
            records,
            lookup_error,
            outage,
            forced,
            serves_since,
            probation,
            stop_warning: Mutex::default(),
            has_met_dns: OnceLock::new(),
        }
    }
}

impl Peers {
    /// This node's part in healing, as it reports it to others.
    pub(super) fn healing_status(&self) -> HealingStatus {
        let status = *self.shared.healing.status.lock();
        self.shared.healing.mandate.lock().status_at(self.clock().now(), status)
    }

    /// What a new cluster waits for before its hold begins, for people. `None` if it does not wait,
    /// or if this node is an observer.
    pub(super) fn probation(&self) -> Option<String> {
        self.shared.healing.probation.lock().clone()
    }

    /// When the cluster stops for safety. `None` unless that is near, and this node leads.
    pub(super) fn stop_warning(&self) -> Option<StopWarning> {
        self.shared.healing.stop_warning.lock().clone()
    }

    /// Why this node's cluster grants nothing, and what to do about it. `None` while it works.
    pub(crate) fn outage(&self) -> Option<String> {
        let (state, now) = (&self.shared.healing, self.clock().now());
        // A node that has just started may not have heard of its majority yet.
        let since_start = || state.serves_since.lock().map(|since| now.saturating_since(since));
        // By the same reading as readiness, which quotes this.
        let silence = self.since_quorum_contact().or_else(since_start);
        state.outage.lock().clone().filter(|_| silence.is_none_or(|span| span >= QUORUM_TIMEOUT))
    }

    /// Records that this node serves callers.
    pub(crate) fn on_serving(&self) {
        *self.shared.healing.serves_since.lock() = Some(self.clock().now());
    }
}

/// Prepares healing, and returns its task. The task ends when the node must leave its cluster.
pub(crate) fn heal(
    peers: Peers,
    consensus: Arc<Consensus>,
    config: HealingConfig,
) -> impl Future<Output = Restart> + Send + 'static {
    let (now, Inheritance { predecessor, replaces, origin, lineage }) =
        (peers.clock().now(), config.inheritance.clone());
    let stored = if peers.shared.identity.is_bound() { Origin::Restarted } else { Origin::New };
    let has_its_log =
        |it: &Origin| !matches!(it, Origin::Following { .. }) || lineage.estate.lock().is_some();
    let succession =
        Succession::new(now, origin.filter(has_its_log).unwrap_or(stored), config.expect);
    // Both before the first ping is answered, and before the first entry is stamped.
    let (heals, delay, log) = (config.heals, config.delay, reported_log(&consensus));
    let is_in_memory = config.is_in_memory;
    let status =
        HealingStatus { heals, delay, is_in_memory, log, replaces, ..HealingStatus::default() };
    *peers.shared.healing.status.lock() = succession.status(status);
    if heals {
        consensus.mandate().require();
    }
    if config.kubernetes.is_some() {
        peers.shared.healing.has_met_dns.get_or_init(|| Arc::clone(&lineage.has_met_dns));
    }
    *peers.shared.healing.mandate.lock() = Mandate::new(predecessor);
    Healer {
        peers,
        consensus,
        config,
        succession,
        outages: OutageLog::new(now),
        doubts: DoubtLog::default(),
        catches_up_until: now,
    }
    .run()
}

/// The end of the log, as nodes compare it. After a restart, the ledger is empty only because the
/// log is not applied yet.
fn reported_log(consensus: &Consensus) -> Option<LogPosition> {
    let position = consensus.log_position()?;
    let is_applied = consensus.raft_status().applied_index == Some(position.index);
    Some(if is_applied && consensus.ledger().is_empty() { LogPosition::EMPTY } else { position })
}

struct Healer {
    peers: Peers,
    consensus: Arc<Consensus>,
    config: HealingConfig,
    succession: Succession,
    outages: OutageLog,
    doubts: DoubtLog,
    /// Until when the silence of peers may be due to a stall of this node.
    catches_up_until: Timestamp,
}

impl Healer {
    async fn run(mut self) -> Restart {
        loop {
            let peers = self.peers.clone();
            if let Some(restart) = peers.with_census(|census| self.step(census)) {
                return restart;
            }
            let awaits_mandate = self.config.heals
                && !self.consensus.has_mandate()
                && peers.role_of(peers.node()) != Role::Observer;
            let is_steady = peers.has_working_cluster() && !awaits_mandate;
            let interval = if is_steady { STEADY_INTERVAL } else { INTERVAL };
            // A new replica may be the leader within a moment, so a change of roles ends the wait.
            let mut changed = peers.shared.changed.subscribe();
            let slept_at = peers.clock().now();
            drop(clock::timeout(clock::until_tick(interval), changed.changed()).await);
            if peers.clock().now() >= slept_at + PRESENT_WITHIN {
                self.catches_up_until = peers.clock().now() + PRESENT_WITHIN;
            }
        }
    }

    fn step(&mut self, census: &Census<'_, String>) -> Option<Restart> {
        if let Some(inheritance) = self.peers.shared.healing.forced.lock().take() {
            events::warn!("an operator has forced a new cluster with this node's ledger");
            return Some(Restart { role: NextRole::Heir, inheritance });
        }
        let waits_until = self.config.heals.then(|| self.update_mandate(census)).flatten();
        let state = &self.peers.shared.healing;
        if self.config.keeps_id || state.serves_since.lock().is_some() {
            self.succession.on_serving();
        }
        self.succession.set_electorate(self.electorate());
        let step = self.succession.next(census);
        let lineage = &self.config.inheritance.lineage;
        if !self.succession.keeps_log() {
            lineage.estate.lock().take();
        }
        let lacks_quorum = self.peers.missing_majority(&self.consensus).is_some();
        lineage
            .interregnum
            .record(census.now, self.succession.is_between_clusters(census, lacks_quorum));
        let (gathers, log) = (state.mandate.lock().gathers(), reported_log(&self.consensus));
        let status = self.succession.status(HealingStatus { gathers, log, ..census.own.healing });
        if std::mem::replace(&mut *state.status.lock(), status).is_lost != status.is_lost {
            // It now needs to know all other nodes, or no longer does.
            self.peers.shared.changed.send_replace(());
        }
        let outage =
            self.peers.describe_outage(census, (&step, waits_until), &self.config, &self.consensus);
        let has_stalled = lacks_quorum && census.now < self.catches_up_until;
        let outage = outage.map(|text| if has_stalled { OWN_STALL.to_owned() } else { text });
        // A node that leaves reports no outage, although that has not ended.
        if !census.own.is_leaving {
            self.outages.log(census.now, outage.as_deref());
        }
        *state.outage.lock() = outage;
        self.restart_after(&step, census)
    }

    /// Returns when the cluster may begin to grant, if it waits for a known time.
    fn update_mandate(&mut self, census: &Census<'_, String>) -> Option<Timestamp> {
        let (state, duty) = (&self.peers.shared.healing, self.duty());
        let mut mandate = state.mandate.lock();
        mandate.update(census, duty);
        self.consensus.mandate().follow(census.now, &mandate);
        if let Some(kubernetes) = &self.config.kubernetes {
            kubernetes.take_lease(census.own.cluster.zip(mandate.takes_lease()));
        }
        let waits_until = mandate.waits_until(census, duty);
        let is_on_probation = mandate.is_on_probation() && mandate.until().is_some();
        let probation = is_on_probation.then(|| describe_probation(census));
        let left = waits_until.map(|until| until.saturating_since(census.now));
        let left = is_on_probation.then(|| left.unwrap_or_else(|| census.longest_wait()));
        self.consensus.ledger().set_standstill(left.unwrap_or_default());
        let former = std::mem::replace(&mut *state.probation.lock(), probation);
        if duty.leads && is_on_probation && former.is_none() && !duty.needs_lease {
            events::info!(
                "this new cluster waits until no former one can be granting, which takes the \
                 records' time to live plus 11 s, and longer while a listed address does not \
                 answer; each connection then waits for its window; `cold_start_hold = \"0s\"` \
                 skips both"
            );
        }
        let warning = self.doubts.log(census, mandate.until().filter(|_| duty.leads));
        *state.stop_warning.lock() = warning;
        waits_until
    }

    fn restart_after(&self, step: &Step<String>, census: &Census<'_, String>) -> Option<Restart> {
        let (role, predecessor) = match step {
            Step::Stay | Step::Wait(_) => return None,
            Step::StartAsNewNode if self.config.keeps_id => return None,
            Step::StartAsNewNode => (NextRole::NewNode, Predecessor::Unknown),
            Step::StartEmpty(predecessor) => (NextRole::NewNode, predecessor.clone()),
            Step::Follow => (NextRole::Follower, Predecessor::Unknown),
            Step::Inherit(predecessor) => (NextRole::Heir, predecessor.clone()),
        };
        if role != NextRole::Heir {
            events::warn!("this node's cluster has ended: it starts again as a new node");
        } else if self.succession.keeps_log() {
            events::warn!(
                "the new cluster has failed before it copied its log: this node continues with its \
                 former ledger as another one"
            );
        } else {
            events::warn!(
                "the cluster has lost its majority: this node has the longest ledger, and \
                 continues with it as a new cluster"
            );
        }
        let origin = Some(self.succession.origin_after(step, census));
        let inheritance = Inheritance { predecessor, origin, ..Inheritance::default() };
        Some(Restart { role, inheritance })
    }

    /// Empty if other nodes have reported newer voters than this node's log has.
    fn electorate(&self) -> Electorate {
        let by_log = self.consensus.known_replicas().map(|(known, _)| known.at);
        let is_current = by_log >= self.peers.status().known.map(|known| known.at);
        if is_current { self.consensus.electorate() } else { Electorate::default() }
    }

    fn duty(&self) -> Duty {
        let (peers, ledger) = (&self.peers, self.consensus.ledger());
        let (own, replicas) = (peers.node(), peers.replicas().unwrap_or_default());
        Duty {
            is_replica: replicas.role(own) != Role::Observer,
            leads: self.consensus.leads(),
            is_only_voter: replicas.voters.iter().eq([&own])
                && replicas.learners.iter().all(|learner| peers.is_present(*learner)),
            is_new: ledger.is_new(),
            may_delay: ledger.level() >= Level::of_heal_delay(),
            is_heir: ledger.is_just_inherited(),
            is_untried: self.config.holds
                && LeaderClock::has_not_begun(ledger.newest_stamp().0)
                && !self.consensus.mandate().has_ruled_out_former(),
            needs_lease: self.config.kubernetes.is_some(),
        }
    }
}
