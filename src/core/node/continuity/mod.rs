//! Passes state from one cluster to the next when no node survives, by the Lease and the
//! checkpoint.
//!
//! ```text
//!   opening                    saving                   end
//!   Lease, checkpoint ──► ledger ──► checkpoint ──► final checkpoint ──► release of the Lease
//! ```
//!
//! Promises: a new cluster skips the cold-start wait only if there was no previous cluster, or if
//! it has restored the final charges of the previous cluster. Otherwise the wait covers all that
//! the checkpoint may lack. While no checkpoint can be saved, every limit still grants at its even
//! pace.

mod holds;
mod opening;
mod predecessor;
mod saver;

use std::sync::Arc;
use std::time::Duration;

use self::saver::{Occasion, POLL_INTERVAL, Saver};
use super::StartError;
use super::peer_key::PeerKey;
use super::tasks::Tasks;
use crate::admin::Recovery;
use crate::checkpoint::{self, CheckpointPlace, Checkpoints, Store};
use crate::clock::{self, Clock};
use crate::config::{NodeConfig, Storage};
use crate::consensus::Consensus;
use crate::consensus::storage::DataDir;
use crate::consensus::submitter::Submitter;
use crate::engine::accounting::ledger::SaveStep;
use crate::engine::base::time::LedgerTime;
use crate::engine::model::grant::Epoch;
use crate::events;
use crate::kubernetes::{self, Kubernetes, Needs};
use crate::peers::{Peers, QUORUM_TIMEOUT, SharedCheckpointHealth};

/// How long each request may take while the node ends.
const END_TIMEOUT: Duration = Duration::from_secs(2);

/// The parts of a node that outlive its cluster. It is cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct Continuity {
    /// `None` unless the peers come from Kubernetes.
    kubernetes: Option<Kubernetes>,
    has_lease: bool,
    saver: Option<Arc<Saver>>,
    has_peers: bool,
    /// The setting `cold_start_hold`, if it is stated.
    hold: Option<Duration>,
    /// Whether the node has belonged to another cluster.
    has_restarted: bool,
}

/// The state in which the last leader leaves its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    /// No node of the cluster will grant again.
    Orderly,
    /// Some nodes of the cluster may still grant.
    Uncertain,
}

impl Continuity {
    /// Checks what the configuration names, and adds the tasks that follow Kubernetes.
    ///
    /// # Errors
    /// When the node lacks access to Kubernetes or to the file of the checkpoint.
    pub(super) async fn open(
        config: &NodeConfig,
        checkpoints: Option<Checkpoints>,
        recovery: &Recovery,
        clock: Clock,
        tasks: &mut Tasks,
    ) -> Result<Self, StartError> {
        let peers = config
            .cluster
            .as_ref()
            .and_then(|cluster| Some((cluster.kubernetes.clone()?, cluster.listen)));
        let has_pods = peers.is_some();
        let heals = config.heals()?;
        let lease = peers.as_ref().filter(|_| heals).map(|(name, _)| kubernetes::lease_of(name));
        let secret = checkpoints.as_ref().and_then(|checkpoints| match &checkpoints.place {
            CheckpointPlace::Secret(name) => Some(name.clone()),
            CheckpointPlace::File(_) => None,
        });
        let mut api = None;
        if has_pods || secret.is_some() {
            let key = config.cluster.as_ref().and_then(PeerKey::of);
            let secrets =
                secret.into_iter().chain(key.as_ref().map(|key| key.secret.clone())).collect();
            let has_log =
                matches!(&config.storage, Storage::Disk(path) if DataDir::has_identity(path));
            let needs = Needs {
                account: config.kubernetes_account.clone(),
                peers,
                lease,
                secrets,
                has_generated_key: key.is_some(),
                has_run: has_log || key.as_ref().is_some_and(PeerKey::has_copy),
            };
            let connected = api.insert(Box::pin(Kubernetes::connect(needs, clock)).await?);
            tasks.spawn(connected.clone().follow());
            recovery.doctor().watch_pods(connected.view());
            if let Some(key) = key {
                Box::pin(key.obtain(connected, recovery)).await?;
                tasks.spawn(key.follow(connected.clone(), recovery.clone()));
            }
        }
        let store = match (
            checkpoints.as_ref().map(|checkpoints| checkpoints.place.clone()),
            api.clone(),
        ) {
            (Some(CheckpointPlace::File(path)), _) => {
                let failed = |source| StartError::Checkpoint { path: path.clone(), source };
                checkpoint::check_file(&path).map_err(failed)?;
                Some(Store::File(path))
            }
            (Some(CheckpointPlace::Secret(name)), Some(api)) => Some(Store::Secret(name, api)),
            (Some(CheckpointPlace::Secret(_)) | None, _) => None,
        };
        let hold = config.cold_start_hold;
        let saver = store
            .zip(checkpoints)
            .map(|(store, checkpoints)| Arc::new(Saver::new(store, checkpoints, hold, clock)));
        let kubernetes = api.filter(|_| has_pods);
        let has_lease = has_pods && heals;
        let has_peers = config.cluster.is_some();
        Ok(Self { kubernetes, has_lease, saver, has_peers, hold, has_restarted: false })
    }

    /// The source of the peers, if that is Kubernetes.
    pub(super) const fn kubernetes(&self) -> Option<&Kubernetes> {
        self.kubernetes.as_ref()
    }

    /// The access to the Lease, if the cluster takes one.
    fn lease(&self) -> Option<&Kubernetes> {
        self.kubernetes().filter(|_| self.has_lease)
    }

    /// The result of the last attempt to save the checkpoint. `None` if there is no checkpoint.
    pub(super) fn checkpoint_health(&self) -> Option<SharedCheckpointHealth> {
        self.saver.as_ref().map(|saver| Arc::clone(&saver.health))
    }

    pub(super) const fn has_checkpoint(&self) -> bool {
        self.saver.is_some()
    }

    /// Whether a new cluster can learn about a previous cluster, from the Lease or a checkpoint.
    pub(super) const fn is_active(&self) -> bool {
        self.has_lease || self.saver.is_some()
    }

    /// Records that the node's run has ended.
    pub(super) fn on_run_ended(&mut self) {
        self.has_restarted = true;
        if let Some(kubernetes) = &self.kubernetes {
            kubernetes.take_lease(None);
        }
    }

    /// Saves checkpoints while this node leads, and warns of the cold-start wait. Runs until it is
    /// dropped.
    pub(super) async fn keep(&self, consensus: &Consensus, submitter: &Submitter) {
        let saving = async {
            match &self.saver {
                Some(saver) => saver.save_regularly(consensus, submitter).await,
                None => end_leads(consensus, submitter).await,
            }
        };
        tokio::join!(saving, holds::warn_of_holds(consensus));
    }

    /// Saves the last checkpoint, and releases the Lease after an orderly end. Call this when the
    /// run has stopped.
    pub(super) async fn end(&self, consensus: &Consensus, ending: Ending) {
        let is_final = ending == Ending::Orderly;
        if let Some(saver) = &self.saver {
            saver.save(consensus, Occasion::End { is_final }).await;
        }
        if let Some(kubernetes) = self.kubernetes.as_ref().filter(|_| is_final) {
            let release = kubernetes.release_lease(consensus.identity().cluster());
            let released = clock::timeout(END_TIMEOUT, release).await;
            if let Err(error) = released.unwrap_or_else(|late| Err(late.to_string())) {
                events::warn!(%error, "could not release the Lease, so the next cluster waits");
            }
        }
    }
}

/// Frees long limits from waiting for saves, after an operator has turned the checkpoint off. Runs
/// until it is dropped.
async fn end_leads(consensus: &Consensus, submitter: &Submitter) {
    let mut saves = consensus.ledger().saves();
    while saves.wait_for(|saves| saves.has_lead()).await.is_ok() {
        if speaks_for_cluster(consensus) {
            let ended = SaveStep::Landed { stamp: LedgerTime::ZERO, has_lead: false };
            drop(submitter.submit_as_leader(ended.into()).await);
        }
        clock::sleep(clock::until_tick(POLL_INTERVAL)).await;
    }
}

/// Whether any node has owned connections in this cluster, or in one that it continues.
fn has_opened(consensus: &Consensus) -> bool {
    consensus.ledger().ring().borrow().epoch() != Epoch::default()
}

/// Whether this node leads, so that its ledger is authoritative. No other ledger may be saved.
fn speaks_for_cluster(consensus: &Consensus) -> bool {
    let raft = consensus.raft_status();
    // The other voters of a cluster that ends may be gone a moment earlier.
    let is_current = raft.since_quorum_ack.is_some_and(|since| since < QUORUM_TIMEOUT);
    raft.is_leader && is_current && consensus.may_grant() && has_opened(consensus)
}

/// How the cluster ends, if this node stops now. `None` unless this node has the authoritative
/// ledger.
pub(super) fn ending(consensus: &Consensus, peers: Option<&Peers>) -> Option<Ending> {
    // A node that leaves joins no ring, and only a leader adds replicas.
    let is_over = |peers: &Peers| {
        let replicas = consensus.known_replicas().map(|(known, _)| known.replicas);
        consensus.ledger().members().is_empty()
            && replicas.is_some_and(|replicas| {
                replicas.all().all(|node| peers.has_announced_leaving(node))
            })
    };
    let ending = if peers.is_none_or(is_over) { Ending::Orderly } else { Ending::Uncertain };
    speaks_for_cluster(consensus).then_some(ending)
}
