//! Collects the facts that `turnstile doctor` judges, from this node and from the others.
//!
//! ```text
//! any node ──► each node that it pings: examine yourself
//!          ──► if it owns nothing, also one owner ──► each node, and the ledger
//! ```
//!
//! Promises: needs no majority, and ends within [`FLEET_TIMEOUT`]. A node makes one call to each
//! peer, and reads its ledger for one caller at a time. Must not: judge, or change anything.

mod fleet;
mod history;
mod ledger;
mod lookups;
mod network;
mod volumes;
mod workers;

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use self::fleet::FleetCaller;
pub(super) use self::history::LinkHistory;
pub(super) use self::lookups::Lookups;
use self::network::NetworkExaminer;
pub(crate) use self::workers::SHORTEST_HANG;
pub use self::workers::{StallRecord, WorkerStalls};
use super::{NodeNames, Parts};
use crate::clock;
use crate::config::{NodeConfig, Storage};
use crate::consensus::Consensus;
use crate::engine::accounting::ledger::{ColdStart, Level};
use crate::engine::base::format::RELEASE;
use crate::engine::model::grant::NodeId;
use crate::opaque::OpaqueArc;
use crate::owner::OwnersHandle;
use crate::security::TlsServer;
use crate::wire::v1;

/// How long a peer may take to examine the whole fleet.
const FLEET_TIMEOUT: Duration = Duration::from_millis(4500);

/// How long the search of the connections may take. It must leave time for the answer.
const MISUSES_TIMEOUT: Duration = Duration::from_secs(1);

/// How long the ledger may take, with the wait for other callers.
const LEDGER_TIMEOUT: Duration = Duration::from_secs(4);

/// What the saver of a checkpoint reports. Clones share it.
pub(crate) type SharedCheckpointHealth = Arc<Mutex<v1::CheckpointHealth>>;

/// Examines one run of a node. The examiner does not keep the consensus of that run alive.
#[derive(Debug)]
pub(crate) struct Examiner {
    node: NodeId,
    consensus: Weak<Consensus>,
    /// `None` for a node without peers, like `network`.
    peers: Option<FleetCaller>,
    network: Option<OpaqueArc<NetworkExaminer>>,
    names: NodeNames,
    clock: clock::Clock,
    /// By [`clock::machine_now`].
    started_at: Duration,
    is_in_memory: bool,
    cold_start_hold: Duration,
    checkpoint: Option<SharedCheckpointHealth>,
    settings_problems: Mutex<Option<String>>,
    tls: Mutex<Vec<TlsServer>>,
    ledger_turn: Arc<Semaphore>,
    /// `None` until the run serves.
    owners: Mutex<Option<OwnersHandle>>,
    workers: Mutex<WorkerStalls>,
}

impl Examiner {
    pub(crate) fn new(
        config: &NodeConfig,
        consensus: &Arc<Consensus>,
        parts: Option<&Parts>,
        names: NodeNames,
        checkpoint: Option<SharedCheckpointHealth>,
        clock: clock::Clock,
    ) -> Self {
        Self {
            node: consensus.node(),
            consensus: Arc::downgrade(consensus),
            peers: parts.map(FleetCaller::new),
            network: parts.map(|parts| OpaqueArc::new(NetworkExaminer::new(parts))),
            names,
            clock,
            started_at: clock::machine_now(),
            is_in_memory: match &config.storage {
                Storage::Memory => true,
                Storage::Disk(directory) => volumes::ends_with_pod(directory),
            },
            settings_problems: Mutex::default(),
            cold_start_hold: config.effective_cold_start_hold(),
            checkpoint,
            tls: Mutex::default(),
            ledger_turn: Arc::new(Semaphore::new(1)),
            owners: Mutex::default(),
            workers: Mutex::default(),
        }
    }

    /// Includes the certificates of a port, if it has any.
    pub(crate) fn watch_certificates(&self, tls: Option<TlsServer>) {
        self.tls.lock().extend(tls);
    }

    /// Includes the waiting requests of these owners.
    pub(crate) fn watch_owners(&self, owners: OwnersHandle) {
        *self.owners.lock() = Some(owners);
    }

    /// Includes the workers that have sessions with the node.
    pub(crate) fn watch_workers(&self, workers: WorkerStalls) {
        *self.workers.lock() = workers;
    }

    pub(crate) fn set_settings_problems(&self, problems: Option<String>) {
        *self.settings_problems.lock() = problems;
    }

    /// Answers a peer.
    pub(super) async fn answer(&self, request: v1::ExamineRequest) -> v1::ExamineResponse {
        if request.includes_fleet {
            return self.examine_neighbours().await;
        }
        v1::ExamineResponse { nodes: vec![self.examine_with_queues().await], ..Default::default() }
    }

    /// Examines all nodes that answer, and the ledger. This node comes first.
    pub(crate) async fn examine_fleet(&self) -> v1::ExamineResponse {
        let by_owner = async {
            let peers = self.peers.as_ref()?;
            let owner = self.owner_to_ask()?;
            let request = v1::ExamineRequest { includes_fleet: true };
            Some((owner, peers.ask(owner, request, FLEET_TIMEOUT).await.ok()?))
        };
        let (mut fleet, by_owner) = tokio::join!(self.examine_neighbours(), by_owner);
        if let Some((owner, further)) = by_owner {
            merge(&mut fleet, owner, further);
        }
        fleet
    }

    /// Examines this node. The work grows only with the number of its peers.
    pub(crate) fn examine_self(&self) -> v1::Examination {
        let mut own = v1::Examination {
            node: self.node.get(),
            description: self.names.describe(self.node),
            release: RELEASE.to_owned(),
            uptime_millis: millis(clock::machine_now().saturating_sub(self.started_at)),
            wall_millis: wall_millis(),
            is_in_memory: self.is_in_memory,
            cold_start_hold_millis: millis(self.cold_start_hold),
            checkpoint: self.checkpoint.as_ref().map(|health| health.lock().clone()),
            settings_problems: self.settings_problems.lock().clone(),
            certificates: self.certificates(),
            network: self.network.as_deref().map(NetworkExaminer::examine_network),
            worker_stalls: self.workers.lock().report(),
            ..Default::default()
        };
        let Some(consensus) = self.consensus.upgrade() else { return own };
        let ledger = consensus.ledger();
        let peers = self.peers.as_ref();
        own.is_leader = consensus.raft_status().is_leader;
        own.stall = consensus.stopwatches().stall().map(|stall| stall.to_string());
        own.is_replica = peers.is_none_or(FleetCaller::is_replica);
        let level = ledger.level().max(peers.map_or(Level::FIRST, FleetCaller::level));
        own.is_level_behind = level < Level::newest();
        // Ledger time advances only with entries, and an idle cluster writes none.
        let (stamp, applied_at) = ledger.newest_stamp();
        let now = stamp + self.clock.now().saturating_since(applied_at);
        let ends_at = ledger.cold_start().map(ColdStart::matters_until).unwrap_or_default();
        own.wait_left_millis = millis(ends_at.saturating_since(now));
        let ring = Arc::clone(&ledger.ring().borrow());
        for silent in own.network.iter_mut().flat_map(|network| &mut network.silent_replicas) {
            silent.owns_connections = ring.has(NodeId::new(silent.node));
        }
        own
    }

    /// As [`Examiner::examine_self`], with a search of the connections that the node owns.
    async fn examine_with_queues(&self) -> v1::Examination {
        let owners = self.owners.lock().clone();
        let misuses = match owners {
            Some(owners) => clock::timeout(MISUSES_TIMEOUT, owners.misuses()).await.ok(),
            None => Some(v1::Misuses::default()),
        };
        v1::Examination { misuses, ..self.examine_self() }
    }

    fn certificates(&self) -> Vec<v1::CertificateDates> {
        let dates: BTreeSet<_> = self.tls.lock().iter().flat_map(TlsServer::dates).collect();
        let messages = dates.into_iter().map(|dates| v1::CertificateDates {
            file: dates.file.display().to_string(),
            not_before_seconds: dates.not_before.as_secs(),
            not_after_seconds: dates.not_after.as_secs(),
        });
        messages.collect()
    }

    /// Examines this node, the nodes that it pings, and its own ledger. A replica pings all nodes.
    async fn examine_neighbours(&self) -> v1::ExamineResponse {
        let mut calls = Vec::new();
        if let Some(peers) = &self.peers {
            calls.extend(peers.answering().into_iter().map(|node| peers.examine_peer(node)));
        }
        let (own, answers, ledger) =
            tokio::join!(self.examine_with_queues(), join_all(calls), self.examine_ledger());
        let mut fleet = v1::ExamineResponse { nodes: vec![own], unexamined: Vec::new(), ledger };
        for answer in answers {
            match answer {
                Ok(examination) => fleet.nodes.push(examination),
                Err(unexamined) => fleet.unexamined.push(unexamined),
            }
        }
        fleet
    }

    /// `None` unless this node owns connections. The ledger of another node may be empty.
    async fn examine_ledger(&self) -> Option<v1::LedgerExamination> {
        let reader = self.consensus.upgrade()?.ledger().clone();
        if !reader.ring().borrow().has(self.node) {
            return None;
        }
        let examining = async {
            let turn = Arc::clone(&self.ledger_turn).acquire_owned().await.ok()?;
            let policies = Arc::clone(&reader.policies().borrow());
            let copy = reader.copy();
            let tracked = reader.tracked();
            let reading = tokio::task::spawn_blocking(move || {
                let examination = ledger::examine(&copy, &policies, tracked);
                drop(turn);
                examination
            });
            reading.await.ok()
        };
        clock::timeout(LEDGER_TIMEOUT, examining).await.ok().flatten()
    }

    /// An owner that answers, unless this node is an owner itself.
    fn owner_to_ask(&self) -> Option<NodeId> {
        let peers = self.peers.as_ref()?;
        let consensus = self.consensus.upgrade()?;
        let ring = Arc::clone(&consensus.ledger().ring().borrow());
        if ring.has(self.node) {
            return None;
        }
        peers.choose_owner(&ring)
    }
}

/// Adds what only `owner` has found.
fn merge(fleet: &mut v1::ExamineResponse, owner: NodeId, further: v1::ExamineResponse) {
    let of_owner = fleet.nodes.iter().find(|node| node.node == owner.get());
    let owner_ahead = of_owner.map_or(0, |node| node.clock_ahead_millis);
    let mut known: BTreeSet<u64> = fleet.nodes.iter().map(|node| node.node).collect();
    for mut examination in further.nodes {
        if known.insert(examination.node) {
            let ahead = examination.clock_ahead_millis.saturating_add(owner_ahead);
            examination.clock_ahead_millis = ahead;
            fleet.nodes.push(examination);
        }
    }
    fleet.unexamined.extend(further.unexamined);
    fleet.unexamined.retain(|node| known.insert(node.node));
    fleet.ledger = further.ledger;
}

/// The clock by which calendar quotas and certificates are judged.
fn wall_millis() -> u64 {
    millis(clock::wall_reading().shown)
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
