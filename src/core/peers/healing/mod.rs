//! The task that renews this node's mandate (the cluster's lease to grant), and ends the node's run
//! when the cluster must be replaced.
//!
//! [`crate::engine::cluster::healing`] makes the decisions, and defines the terms. `records` and
//! `peer_view` collect the engine's input, `outage` and `waits` explain the decisions to operators,
//! and `force` lets an operator override the engine. `between_clusters` keeps holds alive during
//! healing. `agreement` refuses nodes with another setting, and `stored_lapse` lets a lapse outlive
//! a restart.
//!
//! Must not: change the node's log. The task returns a [`Restart`], which `node` performs.

mod agreement;
mod between_clusters;
#[cfg(feature = "server")]
mod force;
mod outage;
mod peer_view;
mod records;
mod stored_lapse;
mod waits;

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;

pub(crate) use self::between_clusters::BetweenClusters;
#[cfg(feature = "server")]
pub(super) use self::force::ForcedRecovery;
#[cfg(feature = "server")]
pub use self::force::{ForceError, Survivor};
use self::outage::{OWN_STALL, OutageExplainer, OutageLog};
pub(super) use self::peer_view::PeerViews;
pub(super) use self::records::PeerRecords;
use self::stored_lapse::store_lapses;
use self::waits::{OldPodsLog, StopWarningLog, describe_probation};
use super::QUORUM_TIMEOUT;
use crate::consensus::{Consensus, KeptLedger};
use crate::engine::accounting::ledger::LeaderClock;
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::healing::{
    HealingStatus, LogPosition, Mandate, Origin, PeerView, Predecessor, RaftStatus, Step,
    Succession, VoterSets,
};
use crate::engine::cluster::membership::{PRESENT_WITHIN, Role};
use crate::engine::model::grant::{ClusterId, Epoch};
use crate::kubernetes::Kubernetes;
use crate::opaque::OpaqueArc;
use crate::peers::Parts;
use crate::peers::parts::changes::Changes;
use crate::peers::parts::links::Links;
use crate::peers::parts::own_node::OwnNode;
use crate::peers::parts::own_status::OwnStatus;
use crate::peers::parts::quorum::QuorumWatch;
use crate::stop_reason::StopReason;
use crate::wire::v1::StopWarning;
use crate::{clock, events};

/// The time between steps while the cluster works. A mandate is renewed eight times within the
/// validity of a ping, so a late step does no harm.
const STEADY_INTERVAL: Duration = Duration::from_millis(500);

/// The time between steps while the cluster does not grant, when each interval prolongs the outage.
const OUTAGE_INTERVAL: Duration = Duration::from_millis(100);

/// How a node takes part in healing.
#[derive(Debug, Clone)]
pub(crate) struct HealingConfig {
    /// Whether the node heals, and grants only with a mandate.
    pub heals: bool,
    /// See [`HealingStatus::delay`].
    pub delay: Duration,
    /// Whether a new cluster makes a cold-start wait. If not, the operator has ruled out a previous
    /// cluster.
    pub has_cold_start_wait: bool,
    /// The minimum number of nodes that found an empty cluster.
    pub expect: NonZeroUsize,
    /// Whether the node id in the data directory must not change.
    pub keeps_id: bool,
    pub is_in_memory: bool,
    pub inheritance: Inheritance,
    /// `None` unless the peers come from Kubernetes.
    pub kubernetes: Option<Kubernetes>,
}

/// What all runs of a node share.
#[derive(Debug, Clone, Default)]
pub(crate) struct AcrossRuns {
    /// The previous run's ledger, which is kept until the successor's log is replicated.
    pub kept_ledger: Arc<Mutex<Option<KeptLedger>>>,
    pub between_clusters: BetweenClusters,
    /// Whether a peer that uses DNS has ever answered.
    pub has_met_dns: Arc<AtomicBool>,
    /// Whether the node's worker has announced that it has begun to stop.
    pub is_stop_announced: Arc<AtomicBool>,
}

/// What one run of a node passes to the next run.
#[derive(Debug, Clone, Default)]
pub(crate) struct Inheritance {
    pub predecessor: Predecessor<String>,
    /// The previous cluster, if an operator has forced the replacement.
    pub replaces: Option<ClusterId>,
    /// `None` if the origin follows from whether the storage has a cluster.
    pub origin: Option<Origin>,
    pub across_runs: AcrossRuns,
}

/// How a node continues after leaving a cluster.
#[derive(Debug, Clone)]
pub(crate) struct Restart {
    pub role: NextRole,
    pub inheritance: Inheritance,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NextRole {
    NewNode,
    /// A new node that keeps the old ledger until the successor's log is replicated.
    Follower,
    Successor,
    /// A new node in the same cluster, because the node's log has gone back.
    Replacement,
}

/// The state of healing that other tasks of the node read and write.
#[derive(Debug)]
pub(super) struct HealingState {
    own: Arc<OwnNode>,
    quorum: Arc<QuorumWatch>,
    mandate: Mutex<Mandate<String>>,
    /// The status as of the last step. The mandate depends on the time, and is added on each read.
    stepped_status: Mutex<HealingStatus>,
    /// The cause and the remedy of the current outage.
    outage: Mutex<Option<String>>,
    /// An operator's pending request to force a new cluster.
    forced: Mutex<Option<Inheritance>>,
    /// The time of the last step at which silent peers were really silent, and did not only seem so
    /// because this node had just started or stalled.
    caught_up_at: Mutex<Option<Timestamp>>,
    serves_since: Mutex<Option<Timestamp>>,
    /// Why the cold-start wait has not begun. `None` unless the cluster is on probation.
    probation: Mutex<Option<String>>,
    /// Set while this node leads a cluster whose mandate is about to expire.
    stop_warning: Mutex<Option<StopWarning>>,
}

impl HealingState {
    pub(super) fn new(own: Arc<OwnNode>, quorum: Arc<QuorumWatch>) -> Self {
        Self {
            own,
            quorum,
            mandate: Mutex::new(Mandate::new(Predecessor::default())),
            stepped_status: Mutex::default(),
            outage: Mutex::default(),
            forced: Mutex::default(),
            caught_up_at: Mutex::default(),
            serves_since: Mutex::default(),
            probation: Mutex::default(),
            stop_warning: Mutex::default(),
        }
    }

    /// The healing status that this node reports to peers.
    pub(in crate::peers) fn status(&self) -> HealingStatus {
        let status = *self.stepped_status.lock();
        self.mandate.lock().status_at(self.own.now(), status)
    }

    /// Explains to operators why the cold-start wait has not begun. `None` if the cluster is not on
    /// probation, or if this node is an observer.
    pub(in crate::peers) fn probation(&self) -> Option<String> {
        self.probation.lock().clone()
    }

    /// When the cluster will stop granting to avoid split brain. `None` unless this node leads and
    /// the mandate is about to expire.
    pub(in crate::peers) fn stop_warning(&self) -> Option<StopWarning> {
        self.stop_warning.lock().clone()
    }

    /// Why this node's cluster grants nothing, with the remedy. `None` while the cluster works.
    pub(in crate::peers) fn outage(&self) -> Option<String> {
        let now = self.own.now();
        // A node that has just started may not have heard from a quorum yet.
        let since_start = || self.serves_since.lock().map(|since| now.saturating_since(since));
        // The readiness check quotes this text, so both must use the same measure of silence.
        let silence = self.quorum.since_contact().or_else(since_start);
        self.outage.lock().clone().filter(|_| silence.is_none_or(|span| span >= QUORUM_TIMEOUT))
    }

    /// Records that this node serves callers.
    pub(in crate::peers) fn on_serving(&self) {
        *self.serves_since.lock() = Some(self.own.now());
    }
}

/// The log position that this node reports for the choice of a successor. An empty ledger counts as
/// empty only once the log is applied, because every ledger looks empty after a restart.
fn reported_log(consensus: &Consensus) -> Option<LogPosition> {
    let position = consensus.log_position()?;
    let is_applied = consensus.raft_status().applied_index == Some(position.index);
    Some(if is_applied && consensus.ledger().is_empty() { LogPosition::EMPTY } else { position })
}

/// The loop that renews the mandate, and decides when this node leaves its cluster.
pub(crate) struct Healer {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    changes: Arc<Changes>,
    quorum: Arc<QuorumWatch>,
    healing: Arc<HealingState>,
    views: PeerViews,
    explainer: OutageExplainer,
    consensus: Arc<Consensus>,
    config: HealingConfig,
    succession: Succession,
    /// Whether the data directory must record a lapse of the mandate.
    has_lapsed: watch::Sender<bool>,
    outages: OutageLog,
    stop_warnings: StopWarningLog,
    old_pods: OldPodsLog,
    started_at: Timestamp,
    stepped_at: Timestamp,
    /// Until when the silence of peers may be due to a stall of this node.
    catches_up_until: Timestamp,
}

impl Healer {
    /// Prepares healing. The node must not answer pings or write its log before.
    pub(crate) fn new(parts: &Parts, consensus: Arc<Consensus>, config: HealingConfig) -> Self {
        let now = parts.own.now();
        let Inheritance { predecessor, replaces, origin, across_runs } = config.inheritance.clone();
        let stored = if parts.own.is_bound() { Origin::Restarted } else { Origin::New };
        let has_its_log = |origin: &Origin| {
            !matches!(origin, Origin::Following { .. }) || across_runs.kept_ledger.lock().is_some()
        };
        let succession =
            Succession::new(now, origin.filter(has_its_log).unwrap_or(stored), config.expect);
        // Set up before the task runs: the first answer to a ping needs the status, and the first
        // log entry must already require a mandate.
        let heals = config.heals;
        let delay = config.delay;
        let log = reported_log(&consensus);
        let is_in_memory = config.is_in_memory;
        let status =
            HealingStatus { heals, delay, is_in_memory, log, replaces, ..HealingStatus::default() };
        *parts.healing.stepped_status.lock() = succession.status(status);
        if heals {
            consensus.mandate().require();
        }
        if config.kubernetes.is_some() {
            parts.records.use_kubernetes(&across_runs.has_met_dns);
        }
        let had_lapsed = heals && consensus.identity().had_lapsed();
        *parts.healing.mandate.lock() =
            if had_lapsed { Mandate::after_lapse() } else { Mandate::new(predecessor) };
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            changes: Arc::clone(&parts.changes),
            quorum: Arc::clone(&parts.quorum),
            healing: Arc::clone(&parts.healing),
            views: PeerViews::new(parts),
            explainer: OutageExplainer::new(parts),
            consensus,
            config,
            succession,
            has_lapsed: watch::Sender::new(had_lapsed),
            outages: OutageLog::new(now),
            stop_warnings: StopWarningLog::default(),
            old_pods: OldPodsLog::default(),
            started_at: now,
            stepped_at: now,
            catches_up_until: now,
        }
    }

    /// The task that stores lapses of the mandate, and returns when the disk fails. It is a task of
    /// its own, so that a slow disk delays no renewal.
    pub(crate) fn store_lapses(&self) -> impl Future<Output = StopReason> + use<> {
        store_lapses(Arc::clone(self.consensus.identity()), self.has_lapsed.subscribe())
    }

    /// Runs until the node must leave its cluster.
    pub(crate) async fn run(mut self) -> Restart {
        let views = self.views.clone();
        loop {
            if let Some(restart) = views.with(|view| self.step(view)) {
                return restart;
            }
            let awaits_mandate = self.config.heals
                && !self.consensus.has_mandate()
                && self.status.own_role() != Role::Observer;
            let is_steady = self.quorum.has_working_cluster() && !awaits_mandate;
            let interval = if is_steady { STEADY_INTERVAL } else { OUTAGE_INTERVAL };
            // A new replica may be the leader within a moment, so a change of roles ends the wait.
            let mut changed = self.changes.subscribe();
            drop(clock::timeout(clock::until_tick(interval), changed.changed()).await);
        }
    }

    fn step(&mut self, view: &PeerView<'_, String>) -> Option<Restart> {
        if let Some(inheritance) = self.healing.forced.lock().take() {
            events::warn!("an operator has forced a new cluster with this node's ledger");
            return Some(Restart { role: NextRole::Successor, inheritance });
        }
        if view.now >= std::mem::replace(&mut self.stepped_at, view.now) + PRESENT_WITHIN {
            self.catches_up_until = view.now + PRESENT_WITHIN;
        }
        let waits_until = self.config.heals.then(|| self.update_mandate(view)).flatten();
        let state = &self.healing;
        if self.config.keeps_id || state.serves_since.lock().is_some() {
            self.succession.on_serving();
        }
        self.succession.set_voter_sets(self.voter_sets());
        let step = self.succession.next(view);
        let across_runs = &self.config.inheritance.across_runs;
        let is_delisted = state.mandate.lock().is_delisted(view);
        self.status
            .set_stopping(is_delisted || across_runs.is_stop_announced.load(Ordering::Relaxed));
        if !self.succession.keeps_log() {
            across_runs.kept_ledger.lock().take();
        }
        let lacks_quorum = self.explainer.lost_quorum(&self.consensus).is_some();
        across_runs
            .between_clusters
            .record(view.now, self.succession.is_between_clusters(view, lacks_quorum));
        let gathers = state.mandate.lock().gathers();
        let log = reported_log(&self.consensus);
        let status = self.succession.status(HealingStatus { gathers, log, ..view.own.healing });
        if std::mem::replace(&mut *state.stepped_status.lock(), status).is_lost != status.is_lost {
            // A node that has abandoned its cluster must ping all peers, so wake the peer tasks.
            self.changes.notify();
        }
        let outage =
            self.explainer.describe_outage(view, &step, waits_until, &self.config, &self.consensus);
        let has_stalled = lacks_quorum && view.now < self.catches_up_until;
        let outage = outage.map(|text| if has_stalled { OWN_STALL.to_owned() } else { text });
        // A node that is shutting down reports no outage, which must not be logged as a recovery.
        if !view.own.is_leaving {
            self.outages.log(view.now, outage.as_deref());
        }
        *state.outage.lock() = outage;
        if view.now >= self.catches_up_until.max(self.started_at + PRESENT_WITHIN) {
            *state.caught_up_at.lock() = Some(view.now);
        }
        self.restart_after(&step, view)
    }

    /// Updates and publishes the mandate. Returns when a waiting cluster may begin to grant, if
    /// known.
    fn update_mandate(&mut self, view: &PeerView<'_, String>) -> Option<Timestamp> {
        let state = &self.healing;
        let raft = self.raft_status();
        let mut mandate = state.mandate.lock();
        mandate.update(view, raft);
        self.consensus.mandate().follow(view.now, &mandate);
        if let Some(has_lapsed) = mandate.lapse_to_store(view, raft) {
            self.has_lapsed
                .send_if_modified(|stored| std::mem::replace(stored, has_lapsed) != has_lapsed);
        }
        if let Some(kubernetes) = &self.config.kubernetes {
            kubernetes.take_lease(view.own.cluster.zip(mandate.lease_write()));
        }
        let waits_until = mandate.waits_until(view, raft);
        let is_on_probation = mandate.is_on_probation() && mandate.until().is_some();
        let probation = is_on_probation.then(|| describe_probation(view));
        let left = waits_until.map(|until| until.saturating_since(view.now));
        let left = is_on_probation.then(|| left.unwrap_or_else(|| view.longest_wait()));
        self.consensus.ledger().set_standstill(left.unwrap_or_default());
        let previous = std::mem::replace(&mut *state.probation.lock(), probation);
        if raft.leads && is_on_probation && previous.is_none() && !raft.needs_lease {
            events::info!(
                "this new cluster waits until no previous one can be granting, which takes \
                 `heal_delay` plus the records' time to live plus 11 s; each connection then waits \
                 for its window; if no cluster came before, `turnstile end-wait` skips both"
            );
        }
        self.old_pods.log(view, raft.leads && is_on_probation);
        let warning = self.stop_warnings.log(view, mandate.until().filter(|_| raft.leads));
        *state.stop_warning.lock() = warning;
        waits_until
    }

    fn restart_after(&self, step: &Step<String>, view: &PeerView<'_, String>) -> Option<Restart> {
        let (role, predecessor) = match step {
            Step::Stay | Step::Wait(_) => return None,
            Step::StartAsNewNode if self.config.keeps_id => return None,
            Step::StartAsNewNode => (NextRole::NewNode, Predecessor::Unknown),
            Step::StartEmpty(predecessor) => (NextRole::NewNode, predecessor.clone()),
            Step::Follow => (NextRole::Follower, Predecessor::Unknown),
            Step::Inherit(predecessor) => (NextRole::Successor, predecessor.clone()),
        };
        if role != NextRole::Successor {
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
        let origin = Some(self.succession.origin_after(step, view));
        let inheritance = Inheritance { predecessor, origin, ..Inheritance::default() };
        Some(Restart { role, inheritance })
    }

    /// The voters in this node's log. Empty if peers have reported a newer membership.
    fn voter_sets(&self) -> VoterSets {
        let by_log = self.consensus.known_replicas().map(|(known, _)| known.at);
        let is_current = by_log >= self.status.get().known.map(|known| known.at);
        if is_current { self.consensus.voter_sets() } else { VoterSets::default() }
    }

    fn raft_status(&self) -> RaftStatus {
        let ledger = self.consensus.ledger();
        let own = self.own.node();
        let replicas = self.status.replicas().unwrap_or_default();
        // The wait begins before the first node joins the ring, so an operator has ended it.
        let is_opened = ledger.ring().borrow().epoch() != Epoch::default();
        let is_wait_ended = is_opened && ledger.cold_start().is_none();
        RaftStatus {
            is_replica: replicas.role(own) != Role::Observer,
            leads: self.consensus.leads(),
            is_only_voter: replicas.voters.iter().eq([&own])
                && replicas.learners.iter().all(|learner| self.links.is_present(*learner)),
            is_new: ledger.is_new(),
            is_successor: ledger.is_just_inherited(),
            needs_probation: self.config.has_cold_start_wait
                && !is_wait_ended
                && LeaderClock::has_not_begun(ledger.newest_stamp().0)
                && !self.consensus.mandate().has_ruled_out_former(),
            needs_lease: self.config.kubernetes.is_some(),
        }
    }
}
