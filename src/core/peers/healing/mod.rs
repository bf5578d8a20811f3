//! Keeps this node's mandate up to date, and decides when the node leaves its cluster.
//!
//! [`crate::engine::healing`] makes the decisions. `census` gives it the records and the answers to
//! pings, `outage` explains to operators what it waits for, and `force` lets them decide instead.
//!
//! Must not: change the node's storage. It returns a [`Restart`], which `node` performs.

mod census;
#[cfg(feature = "server")]
mod force;
mod outage;

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

#[cfg(feature = "server")]
pub use self::force::{ForceError, Survivor};
use self::outage::OutageLog;
use super::{Peers, QUORUM_TIMEOUT};
use crate::clock;
use crate::consensus::Consensus;
use crate::engine::grant::ClusterId;
use crate::engine::healing::{
    Census, Duty, HealingStatus, LogPosition, Mandate, Origin, Predecessor, Records, Step,
    Succession,
};
use crate::engine::ledger::LeaderClock;
use crate::engine::membership::Role;
use crate::engine::time::Timestamp;
use crate::events;

/// How often the mandate is renewed while the cluster works, and otherwise.
const STEADY_INTERVAL: Duration = Duration::from_millis(500);
const INTERVAL: Duration = Duration::from_millis(100);

/// How a node takes part in healing.
#[derive(Debug, Clone)]
pub(crate) struct HealingConfig {
    /// Whether it heals, and grants only with a mandate.
    pub heals: bool,
    /// Whether a new cluster holds back. Otherwise the operator has ruled out a former one.
    pub holds: bool,
    /// The fewest nodes of a new cluster.
    pub expect: NonZeroUsize,
    /// Whether its data directory must keep its node id.
    pub keeps_id: bool,
    pub inheritance: Inheritance,
}

/// What an heir remembers of the cluster that it continues.
#[derive(Debug, Clone, Default)]
pub(crate) struct Inheritance {
    pub predecessor: Predecessor<String>,
    /// The former cluster, if an operator has replaced it.
    pub replaces: Option<ClusterId>,
}

/// How a node continues when it has left its cluster.
#[derive(Debug, Clone)]
pub(crate) enum Restart {
    AsNewNode,
    AsHeir(Inheritance),
}

/// The state of healing that other tasks of the node read and write.
#[derive(Debug)]
pub(super) struct HealingState {
    mandate: Mutex<Mandate<String>>,
    /// Without the state of the mandate, which depends on the time.
    status: Mutex<HealingStatus>,
    records: Mutex<Option<Arc<Records<String>>>>,
    /// Why the last lookup has failed, if it has.
    lookup_error: Mutex<Option<String>>,
    /// Why nothing is granted, and what to do about it.
    outage: Mutex<Option<String>>,
    /// What an operator has ordered.
    forced: Mutex<Option<Inheritance>>,
    serves_since: Mutex<Option<Timestamp>>,
}

impl HealingState {
    pub(super) fn new() -> Self {
        let mandate = Mutex::new(Mandate::new(Predecessor::default()));
        let (status, records, lookup_error, outage, forced, serves_since) = Default::default();
        Self { mandate, status, records, lookup_error, outage, forced, serves_since }
    }
}

impl Peers {
    /// This node's part in healing, as it reports it to others.
    pub(super) fn healing_status(&self) -> HealingStatus {
        let mandate = self.shared.healing.mandate.lock().state_at(self.clock().now());
        HealingStatus { mandate, ..*self.shared.healing.status.lock() }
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
    let (now, Inheritance { predecessor, replaces }) =
        (peers.clock().now(), config.inheritance.clone());
    // Both before the first ping is answered, and before the first entry is stamped.
    let (heals, log) = (config.heals, reported_log(&consensus));
    *peers.shared.healing.status.lock() =
        HealingStatus { heals, log, replaces, ..HealingStatus::default() };
    if heals {
        consensus.mandate().require();
    }
    let origin = if peers.shared.identity.is_bound() { Origin::Restarted } else { Origin::New };
    let succession = Succession::new(now, origin, config.expect);
    *peers.shared.healing.mandate.lock() = Mandate::new(predecessor);
    Healer { peers, consensus, config, succession, outages: OutageLog::new(now) }.run()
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
            drop(clock::timeout(clock::until_tick(interval), changed.changed()).await);
        }
    }

    fn step(&mut self, census: &Census<'_, String>) -> Option<Restart> {
        let state = &self.peers.shared.healing;
        if let Some(inheritance) = state.forced.lock().take() {
            events::warn!("an operator has forced a new cluster with this node's ledger");
            return Some(Restart::AsHeir(inheritance));
        }
        if self.config.heals {
            let duty = self.duty();
            let mut mandate = state.mandate.lock();
            let was_on_probation = mandate.is_on_probation() && mandate.until().is_some();
            mandate.update(census, duty);
            self.consensus.mandate().follow(census.now, &mandate);
            let is_on_probation = mandate.is_on_probation() && mandate.until().is_some();
            if duty.leads && is_on_probation && !was_on_probation {
                events::info!(
                    "the hold of this new cluster begins when no former one can be granting, which \
                     takes the records' time to live plus 11 s; `cold_start_hold = \"0s\"` skips both"
                );
            }
        }
        if self.config.keeps_id || state.serves_since.lock().is_some() {
            self.succession.on_serving();
        }
        let step = self.succession.next(census);
        let gathers = state.mandate.lock().gathers();
        let status = HealingStatus {
            gathers,
            is_lost: self.succession.is_lost(),
            log: reported_log(&self.consensus),
            ..census.own.healing
        };
        if std::mem::replace(&mut *state.status.lock(), status).is_lost != status.is_lost {
            // It now needs to know all other nodes, or no longer does.
            self.peers.shared.changed.send_replace(());
        }
        let outage = self.peers.describe_outage(census, &step, &self.config, &self.consensus);
        // A node that leaves reports no outage, although that has not ended.
        if !census.own.is_leaving {
            self.outages.log(census.now, outage.as_deref());
        }
        *state.outage.lock() = outage;
        match step {
            Step::Stay | Step::Wait(_) => None,
            Step::StartAsNewNode if self.config.keeps_id => None,
            Step::StartAsNewNode => {
                events::warn!("this node's cluster has ended: it starts again as a new node");
                Some(Restart::AsNewNode)
            }
            Step::Inherit(predecessor) => {
                events::warn!(
                    "the cluster has lost its majority: this node has the longest ledger, and \
                     continues with it as a new cluster"
                );
                Some(Restart::AsHeir(Inheritance { predecessor, replaces: None }))
            }
        }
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
            is_heir: ledger.is_just_inherited(),
            is_untried: self.config.holds && LeaderClock::has_not_begun(ledger.newest_stamp().0),
        }
    }
}
