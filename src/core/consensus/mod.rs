//! Raft consensus: commits the proposals of owners to the replicated ledger.
//!
//! A slot may be granted only after its charge is stored by a majority of the voters. Otherwise the
//! next owner of the connection could grant the same capacity again. Only this folder uses
//! openraft.
//!
//! # Terms
//!
//! - A *proposal* is an owner's request to the ledger, and a *verdict* is the ledger's answer.
//! - A *batch* is a numbered group of proposals from one node.
//! - A *command* is a batch, or another change to the ledger, such as a join. One log *entry* has
//!   several commands.
//! - *Ledger time* is the clock of all limits. The leader writes that time into each entry as a
//!   *stamp*, so that all replicas reach the same verdicts.
//!
//! # The path of one request
//!
//! 1. An owner needs slots for its waiting requests, and passes a proposal to [`proposer`], which
//!    gathers the proposals of all owners on this node into a batch.
//! 2. [`submitter`] sends the batch to the leader, which may be this node.
//! 3. On the leader, [`committer`] stamps the queued commands and writes them as one entry (group
//!    commit).
//! 4. openraft replicates the entry through `network`, and each replica persists the entry in
//!    [`storage`].
//! 5. When a majority has the entry, [`state_machine`] applies the entry to the ledger, which
//!    charges or refuses each proposal.
//! 6. The verdicts return along the same path, and the proposer delivers them to the owners.
//!
//! [`Consensus`] connects these parts for one node. The other modules handle elections, snapshots,
//! the set of replicas, and recovery.

mod acknowledgements;
mod append_calls;
mod calendar;
mod cluster_events;
mod cluster_identity;
mod cluster_level;
pub(crate) mod committer;
mod downtime;
mod elections;
mod entry_body;
pub mod exits;
mod joining;
mod mandate_gate;
mod messages;
mod network;
mod open;
pub(crate) mod proposer;
mod raft_config;
mod raft_status;
#[cfg(test)]
pub(crate) mod recorded_log;
pub mod recovery;
mod replicas;
pub(crate) mod snapshot_codec;
mod snapshot_schedule;
mod snapshot_transfer;
mod snapshots;
pub(crate) mod state_machine;
mod stopwatch;
pub(crate) mod storage;
mod storage_failure;
pub(crate) mod submitter;
mod succession;
#[cfg(test)]
mod tests;
pub mod timeline;
pub(crate) mod transport;
mod types;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::{Fatal, InitializeError, RaftError};
use thiserror::Error;
use tokio::sync::watch;

use self::acknowledgements::Acknowledgements;
pub(crate) use self::cluster_identity::{ClusterIdentity, ClusterIdentityError, FoundingAnswer};
use self::committer::{CommitError, Committer};
use self::elections::Elections;
#[cfg(test)]
pub(crate) use self::joining::join_ring;
pub(crate) use self::joining::{
    begin_cold_start_wait, log_raised_level, raise_level, until_level_is_served,
};
use self::mandate_gate::MandateGate;
use self::network::Network;
#[cfg(fuzzing)]
pub(crate) use self::network::decode_raft_message;
pub(crate) use self::open::{OpenedNode, open};
use self::raft_config::raft_config;
use self::raft_status::{Roles, watch_roles};
use self::snapshot_schedule::{Sizes, SnapshotSchedule};
use self::snapshot_transfer::IncomingSnapshot;
use self::state_machine::LedgerReader;
pub(crate) use self::stopwatch::{Stall, Stopwatches};
pub use self::storage::{LogDamage, StorageError};
use self::storage::{LogReader, disk_length};
use self::storage_failure::StorageFailure;
use self::submitter::Submitter;
pub(crate) use self::succession::KeptLedger;
use self::transport::Transport;
use self::types::{Raft, TypeConfig};
use crate::clock::{self, Clock};
use crate::engine::accounting::ledger::{Command, UnknownLevel};
use crate::engine::cluster::founding::Founding;
use crate::engine::model::grant::{ClusterId, NodeId};
use crate::engine::scheduling::proposals::CommitPacer;
use crate::events;
use crate::stop_reason::StopReason;
use crate::wire::codec::CodecError;

/// How long a shutdown waits for the data directory to be released. A snapshot may still be being
/// written to a slow disk.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(60);

/// The values of this folder's own types that are stored or sent, for the test of their formats.
#[cfg(test)]
pub(crate) type PrivateValues = (
    (storage::Identity, cluster_identity::AcceptorState, storage::PurgePoint, types::Vote),
    (types::Entry, storage::EncodedMeta),
    (messages::RaftMessage, messages::RaftReply),
);

/// Why consensus could not start.
#[derive(Debug, Error)]
pub(crate) enum ConsensusError {
    /// The data directory cannot be used.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A later release wrote the ledger at a level that this release does not know.
    #[error(transparent)]
    UnknownLevel(#[from] UnknownLevel),
    /// Consensus refused to start, or stopped at once.
    #[error("consensus did not start: {0}")]
    Stopped(StopReason),
}

impl From<ConsensusError> for StopReason {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::Storage(error) => Self::from(&error),
            ConsensusError::UnknownLevel(unknown) => Self::UnknownLevel(unknown),
            ConsensusError::Stopped(reason) => reason,
        }
    }
}

impl From<ClusterIdentityError> for ConsensusError {
    fn from(error: ClusterIdentityError) -> Self {
        match error {
            ClusterIdentityError::Storage(error) => Self::Storage(error),
            ClusterIdentityError::OtherCluster { .. } | ClusterIdentityError::Stopped => {
                raft_error(&error)
            }
        }
    }
}

/// The Raft instance of one node, with its identity, ledger and network.
pub(crate) struct Consensus {
    raft: Raft,
    node: NodeId,
    identity: Arc<ClusterIdentity>,
    transport: Arc<dyn Transport>,
    ledger: LedgerReader,
    /// Notified when an entry has raised the level.
    level_raised: watch::Receiver<()>,
    log: LogReader<TypeConfig>,
    log_bytes: Arc<AtomicU64>,
    mandate: Arc<MandateGate>,
    roles: watch::Receiver<Roles>,
    elections: Arc<Elections>,
    acknowledgements: Arc<Acknowledgements>,
    stopwatches: Stopwatches,
    failure: StorageFailure,
    /// Closed when no task of this node uses the data directory any more.
    in_use: watch::Receiver<()>,
    clock: Clock,
    /// The snapshot that a leader is sending to this node.
    incoming: IncomingSnapshot,
}

impl std::fmt::Debug for Consensus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Consensus").field("node", &self.node).finish_non_exhaustive()
    }
}

impl Consensus {
    /// Starts Raft. A node that already has a log continues as a member of its cluster.
    ///
    /// # Errors
    /// When Raft does not start, or the node cannot be bound to its cluster.
    pub(crate) fn start(
        opened: OpenedNode,
        transport: Arc<dyn Transport>,
        clock: Clock,
    ) -> BoxFuture<'static, Result<Self, ConsensusError>> {
        Box::pin(async move {
            let OpenedNode { node, identity, log, state_machine, timeouts, in_use } = opened;
            let log_bytes = log.log_bytes();
            let ledger = state_machine.reader();
            let level_raised = state_machine.level_raised();
            let log_reader = log.reader();
            let failure = StorageFailure([log.failure(), state_machine.failure()]);
            let elections = Arc::new(Elections::new(timeouts));
            let acknowledgements = Arc::default();
            let network = Network {
                transport: Arc::clone(&transport),
                elections: Arc::clone(&elections),
                acknowledgements: Arc::clone(&acknowledgements),
                clock,
            };
            let stopwatches = Stopwatches { disk: log.stopwatch(), ..Stopwatches::default() };
            let config = raft_config(timeouts).map_err(|error| raft_error(&error))?;
            let raft = Raft::new(node.get(), config, network, log, state_machine).await.map_err(
                |error| failure.reason().map_or(raft_error(&error), ConsensusError::Stopped),
            )?;
            elections.watch(&raft);
            let (roles, publishing) = watch_roles(&raft);
            tokio::spawn(publishing);
            let incoming = IncomingSnapshot::default();
            let consensus = Self {
                raft,
                node,
                identity,
                transport,
                ledger,
                level_raised,
                log: log_reader,
                log_bytes,
                mandate: Arc::default(),
                roles,
                elections,
                acknowledgements,
                stopwatches,
                failure,
                in_use,
                clock,
                incoming,
            };
            if consensus.has_log().await? {
                consensus.bind(consensus.identity.cluster()).await?;
            }
            Ok(consensus)
        })
    }

    /// Binds this node to `cluster`.
    ///
    /// # Errors
    /// When the node is already bound to another cluster, or its identity cannot be saved.
    pub(crate) async fn bind(&self, cluster: ClusterId) -> Result<(), ConsensusError> {
        let identity = Arc::clone(&self.identity);
        let bound = tokio::task::spawn_blocking(move || identity.bind(cluster)).await;
        Ok(bound.map_err(|error| raft_error(&error))??)
    }

    /// Founds a cluster with this node as the only voter, unless the node has a log already.
    ///
    /// # Errors
    /// When the identity cannot be saved, or Raft has stopped.
    pub(crate) async fn found_single_node(&self) -> Result<(), ConsensusError> {
        let cluster = self.identity.cluster();
        let voters = BTreeSet::from([self.node]);
        self.bind(cluster).await?;
        self.begin_log(&voters).await
    }

    /// Records the founding that was chosen, and initialises the log if this node is one of its
    /// voters. Each voter does this with the same set of voters.
    ///
    /// # Errors
    /// When the identity cannot be saved, or Raft has stopped.
    pub(crate) async fn found(&self, founding: &Founding) -> Result<(), ConsensusError> {
        let identity = Arc::clone(&self.identity);
        let chosen = founding.clone();
        let taken = tokio::task::spawn_blocking(move || identity.choose(&chosen)).await;
        taken.map_err(|error| raft_error(&error))??;
        self.begin_log(&founding.voters).await
    }

    async fn begin_log(&self, voters: &BTreeSet<NodeId>) -> Result<(), ConsensusError> {
        if !voters.contains(&self.node) || self.has_log().await? {
            return Ok(());
        }
        let ids: BTreeSet<u64> = voters.iter().map(|node| node.get()).collect();
        match self.raft.initialize(ids).await {
            // Another voter may have initialised the cluster and replicated to this node meanwhile.
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) | Ok(()) => Ok(()),
            Err(RaftError::Fatal(fatal)) => {
                Err(ConsensusError::Stopped(self.failure.reason_of(&fatal)))
            }
            Err(error) => Err(raft_error(&error)),
        }
    }

    /// Whether the log belongs to a cluster.
    ///
    /// # Errors
    /// When Raft has stopped.
    pub(crate) async fn has_log(&self) -> Result<bool, ConsensusError> {
        let initialized = self.raft.is_initialized().await;
        initialized.map_err(|fatal| ConsensusError::Stopped(self.failure.reason_of(&fatal)))
    }

    pub(crate) const fn identity(&self) -> &Arc<ClusterIdentity> {
        &self.identity
    }

    /// Passes a peer's message to Raft and returns the encoded reply.
    ///
    /// # Errors
    /// When the message cannot be decoded.
    pub(crate) async fn answer(&self, body: &[u8]) -> Result<Vec<u8>, CodecError> {
        network::answer(&self.raft, &self.incoming, body).await
    }

    pub(crate) const fn node(&self) -> NodeId {
        self.node
    }

    /// Read access to the ledger that this node has applied.
    pub(crate) const fn ledger(&self) -> &LedgerReader {
        &self.ledger
    }

    /// A handle that submits commands to the leader, and the committer's task behind it.
    pub(crate) fn submitter(
        &self,
        commit_interval: Duration,
    ) -> (Submitter, BoxFuture<'static, ()>) {
        let (committer, commits) = Committer::new(self, CommitPacer::new(commit_interval));
        (
            Submitter::new(
                self.node,
                self.roles.clone(),
                committer,
                Arc::clone(&self.transport),
                self.ledger.levels(),
                self.stopwatches.clone(),
            ),
            Box::pin(commits),
        )
    }

    /// Returns the reason when Raft has ended. Cancel-safe.
    pub(crate) async fn ended(&self) -> StopReason {
        let mut roles = self.roles.clone();
        while roles.changed().await.is_ok() {}
        let end = self.raft.metrics().borrow_watched().running_state.clone();
        self.failure.reason_of(&end.err().unwrap_or(Fatal::Stopped))
    }

    /// The error of the storage, if it has failed.
    pub(crate) fn storage_failure(&self) -> Option<StopReason> {
        self.failure.reason()
    }

    /// The maintenance task. On the leader it advances ledger time while any connection is tracked.
    /// On every node it triggers a snapshot when the log has grown.
    pub(crate) fn upkeep(&self, submitter: Submitter) -> impl Future<Output = ()> + Send + 'static {
        let raft = self.raft.clone();
        let ledger = self.ledger.clone();
        let log_bytes = Arc::clone(&self.log_bytes);
        let mut snapshots = SnapshotSchedule::new(self.node);
        let simulated_period = self.clock.is_simulated().then_some(clock::SIMULATED_PERIOD);
        async move {
            loop {
                let until_tick = || clock::until_tick(ledger.tick_interval());
                clock::sleep(simulated_period.unwrap_or_else(until_tick)).await;
                let leads = raft.metrics().borrow_watched().state.is_leader();
                let needs_tick = leads && ledger.tracked() > 0;
                if needs_tick
                    && matches!(
                        submitter.submit(&Command::Tick).await,
                        Err(CommitError::Stopped { .. })
                    )
                {
                    return;
                }
                let sizes = Sizes {
                    log_bytes: log_bytes.load(Ordering::Relaxed),
                    ledger_bytes: disk_length(ledger.bytes()),
                };
                let ring = Arc::clone(&ledger.ring().borrow());
                let (stamp, _) = ledger.newest_stamp();
                let is_due = snapshots.is_due(sizes, stamp, &ring);
                if is_due && raft.trigger().snapshot().await.is_err() {
                    return;
                }
            }
        }
    }

    /// Saves a snapshot whenever an entry has raised the ledger's level. A release that does not
    /// know the level then refuses the data directory before it changes anything.
    pub(crate) fn save_raised_levels(&self) -> impl Future<Output = ()> + Send + 'static {
        let raft = self.raft.clone();
        let mut raised = self.level_raised.clone();
        async move {
            while raised.changed().await.is_ok() {
                // If Raft has ended, the channel closes, too.
                drop(raft.trigger().snapshot().await);
            }
        }
    }

    /// Stops Raft and closes the log. Returns when another process can open the data directory.
    pub(crate) async fn shutdown(&self) {
        if let Err(error) = self.raft.shutdown().await {
            events::warn!(%error, "the Raft core ended abnormally");
        }
        // Raft's other tasks end after its core: one applies entries, another may be writing a
        // snapshot.
        let mut in_use = self.in_use.clone();
        let released = async { while in_use.changed().await.is_ok() {} };
        if let Err(error) = clock::timeout(RELEASE_TIMEOUT, released).await {
            events::warn!(%error, "the data directory was not released before the timeout");
        }
    }
}

fn raft_error(error: &dyn std::error::Error) -> ConsensusError {
    ConsensusError::Stopped(StopReason::internal(error.to_string()))
}
