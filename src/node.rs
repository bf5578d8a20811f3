//! A node: consensus, owners and a router in one process.

mod joining;
mod start_error;

use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::watch;
use tokio::task::JoinSet;

use self::joining::{join_cluster, wait_until_serving};
pub use self::start_error::StartError;
use crate::admin::Admin;
use crate::client::Throttler;
use crate::clock::Clock;
use crate::config::{NodeConfig, Storage};
use crate::consensus::proposer::{Ownership, Proposer};
use crate::consensus::transport::{NoTransport, Transport};
use crate::consensus::{self, Consensus};
pub use crate::consensus::{LogDamage, StorageError};
use crate::drain::Drain;
use crate::engine::grant::{Incarnation, NodeId};
pub use crate::engine::ledger::{Level, UnknownLevel, UpgradeNeeded};
use crate::owner::{AdminResponder, Owners, OwnersHandle};
pub use crate::peers::BindError;
use crate::peers::{self, LocalNode, NodeServices, PeerServer, PeerSessions, Peers};
use crate::router::Router;
use crate::security::PeerTls;
pub use crate::stop_reason::StopReason;
use crate::telemetry;
pub use crate::wire::codec::CodecError;

/// How long a shutdown may take to hand over connections and replicas.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(10);

/// A running node. Dropping it stops it at once. [`Node::shutdown`] first hands its connections
/// over, and waits until all of its tasks have ended.
#[derive(Debug)]
pub struct Node {
    id: NodeId,
    throttler: Throttler,
    admin: Admin,
    consensus: Arc<Consensus>,
    owners: Option<Owners>,
    stopped: watch::Sender<Option<StopReason>>,
    tasks: JoinSet<()>,
}

impl Node {
    /// Starts a node, and returns when it can serve requests. A node that can own connections has
    /// then joined the ring, which needs a majority of the voters. An observer then knows the ring.
    ///
    /// # Errors
    /// When the storage, the address for peers or consensus fails. Nothing keeps running then.
    pub fn start(config: NodeConfig) -> impl Future<Output = Result<Self, StartError>> + Send {
        // As `dyn`, the future is compiled here, and not again in each crate that starts a node.
        let start: BoxFuture<'static, _> = Box::pin(Self::open_and_join(config));
        start
    }

    async fn open_and_join(config: NodeConfig) -> Result<Self, StartError> {
        if let (Storage::Memory, Some(expected)) = (&config.storage, config.expected_node) {
            return Err(StartError::ExpectedNodeInMemory { expected });
        }
        telemetry::register();
        let clock = Clock::start();
        let opened = consensus::open(&config.storage, config.expected_node, clock).await?;
        let member = Incarnation { node: opened.node(), run: random_run() };
        // If the start fails or is cancelled, dropping this set aborts all tasks.
        let mut tasks = JoinSet::new();
        let services = watch::Sender::new(NodeServices::default());
        let peers = match &config.cluster {
            Some(cluster) => {
                let tls = cluster.tls.as_ref().map(PeerTls::load).transpose()?;
                let (tls_server, tls_client) = tls.unzip();
                let peers = Peers::new(
                    member,
                    Arc::clone(opened.identity()),
                    clock,
                    cluster.advertised_address(),
                    tls_client,
                );
                let listener = peers::bind(cluster.listen).await?;
                tasks.spawn(peers::serve(
                    PeerServer::new(peers.clone(), services.subscribe()),
                    listener,
                    tls_server,
                ));
                Some(peers)
            }
            None => None,
        };
        let transport: Arc<dyn Transport> = match &peers {
            Some(peers) => Arc::new(peers.clone()),
            None => Arc::new(NoTransport),
        };
        let consensus = Arc::new(Consensus::start(opened, transport, clock).await?);
        tasks.spawn(consensus.log_cluster_events());
        if config.storage != Storage::Memory {
            tasks.spawn(consensus.save_raised_levels());
        }
        match Self::join_and_serve(config, clock, member, peers, services, &consensus, tasks).await
        {
            Ok(node) => Ok(node),
            Err(error) => {
                // Whichever part has ended first, a failed disk is the cause.
                let failure = consensus.storage_failure();
                consensus.shutdown().await;
                Err(failure.map_or(error, |reason| StartError::Stopped { reason }))
            }
        }
    }

    async fn join_and_serve(
        config: NodeConfig,
        clock: Clock,
        member: Incarnation,
        peers: Option<Peers>,
        services: watch::Sender<NodeServices>,
        consensus: &Arc<Consensus>,
        mut tasks: JoinSet<()>,
    ) -> Result<Self, StartError> {
        let id = member.node;
        let (submitter, commits) = consensus.submitter();
        tasks.spawn(commits);
        services.send_modify(|services| {
            services.consensus = Some((Arc::clone(consensus), submitter.clone()))
        });
        // A node without peers may own connections at once.
        let may_own = watch::Sender::new(peers.is_none());
        let cold_start_hold = config.effective_cold_start_hold();
        let ownership = Ownership { may_own: may_own.subscribe(), cold_start_hold };
        match (&peers, &config.cluster) {
            (Some(peers), Some(cluster)) => {
                join_cluster(peers, cluster, consensus, &submitter, may_own, &mut tasks).await?;
            }
            _ => {
                consensus.found_single_node().await?;
                let (submitter, level) = (submitter.clone(), consensus.ledger().level());
                // No other node can be too old for the new level. If consensus ends, the node stops
                // below.
                tasks.spawn(async move {
                    drop(consensus::raise_level(&submitter, level, Level::newest()).await)
                });
            }
        }
        let (ledger, max_in_flight) = (consensus.ledger().clone(), config.max_in_flight);
        let (proposer, proposals) = Proposer::new(
            member,
            config.shards,
            submitter.clone(),
            ledger.clone(),
            ownership,
            clock,
        );
        let (rings, mut proposals) = (ledger.ring(), Box::pin(proposals));
        // Owners that start with the ring that added this node have nothing to take over.
        let epoch = tokio::select! {
            epoch = wait_until_serving(id, peers.as_ref(), proposer.joined(), rings.clone()) => {
                epoch?
            }
            reason = consensus.ended() => return Err(StartError::Stopped { reason }),
            reason = &mut proposals => return Err(StartError::Stopped { reason }),
            reason = release_outdated(peers.as_ref()) => {
                return Err(StartError::Stopped { reason });
            }
        };
        let owners = Owners::start(id, config, clock, proposer.clone(), ledger).await;
        let owners = owners.map_err(|error| StartError::Stopped {
            reason: StopReason::internal(format!("its owners did not start: {error}")),
        })?;
        let sessions = peers.clone().map_or(PeerSessions::none(), PeerSessions::new);
        if let Some(peers) = &peers {
            let (owners, proposer) = (owners.handle(), proposer.clone());
            let responder = AdminResponder::new(owners.clone(), consensus.ledger().clone());
            let local = LocalNode {
                peers: peers.clone(),
                owners,
                responder,
                rings: rings.clone(),
                proposer,
                clock,
                max_in_flight,
            };
            services.send_modify(|services| services.local = Some(local));
            tasks.spawn(sessions.clone().end_departed(rings.clone()));
        }
        let stopped = watch::Sender::new(None);
        let router = Router::new(
            owners.handle(),
            rings.clone(),
            sessions,
            proposer,
            stopped.subscribe(),
            clock,
            max_in_flight,
        );
        tasks.spawn(consensus.upkeep(submitter.clone()));
        tasks.spawn(stop_with_components(
            proposals,
            Arc::clone(consensus),
            owners.handle(),
            peers.clone(),
            services,
            stopped.clone(),
        ));
        tracing::info!(node = %id, epoch = epoch.0.0, "serving");
        let drain = peers.clone().map(|peers| {
            Drain::new(peers, Arc::clone(consensus), submitter.clone(), owners.handle())
        });
        let admin = Admin::new(
            Arc::clone(consensus),
            peers,
            owners.handle(),
            submitter,
            drain,
            stopped.subscribe(),
        );
        let (throttler, consensus) = (Throttler::new(Arc::new(router)), Arc::clone(consensus));
        Ok(Self { id, throttler, admin, consensus, owners: Some(owners), stopped, tasks })
    }

    /// The node's id.
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// A handle for calls through this node.
    #[must_use]
    pub fn throttler(&self) -> Throttler {
        self.throttler.clone()
    }

    /// A handle to inspect and operate the node and its cluster.
    #[must_use]
    pub fn admin(&self) -> Admin {
        self.admin.clone()
    }

    /// Waits until the node stops by itself, and returns the reason, such as a full disk.
    /// Cancel-safe.
    pub async fn stopped(&self) -> StopReason {
        let mut stopped = self.stopped.subscribe();
        let reason = stopped.wait_for(Option::is_some).await.ok().and_then(|reason| reason.clone());
        // The channel stays open while `self` exists.
        reason.unwrap_or(StopReason::ShutDown)
    }

    /// Returns when the node has been drained: see [`Admin::drain`]. Its process can end then.
    /// Cancel-safe.
    pub async fn drained(&self) {
        self.admin.drained().await;
    }

    /// Stops the node. Its waiting requests fail with an error that names the reason. Its
    /// connections, and its role as a replica, are handed over to other nodes, for at most 10 s.
    /// Returns when the log is closed and all tasks have ended.
    pub fn shutdown(self) -> impl Future<Output = ()> + Send {
        let stop: BoxFuture<'static, _> = Box::pin(self.hand_over_and_stop());
        stop
    }

    async fn hand_over_and_stop(mut self) {
        let serves = set_stop_reason(&self.stopped, StopReason::ShutDown);
        if serves {
            // The shutdown continues in any case. A failed drain was logged.
            drop(self.admin.drain(HAND_OVER_TIMEOUT).await);
        }
        if let Some(owners) = self.owners.take() {
            owners.stop().await;
        }
        self.consensus.shutdown().await;
        self.tasks.shutdown().await;
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // The owners stop with their handle. Raft ends and releases the data directory when the
        // last task that uses it has been aborted.
        set_stop_reason(&self.stopped, StopReason::Dropped);
    }
}

/// Waits until the proposer, consensus or the owners end. Then it publishes the reason and stops
/// answering peers, so that they consider this node gone.
async fn stop_with_components(
    proposals: impl Future<Output = StopReason>,
    consensus: Arc<Consensus>,
    owners: OwnersHandle,
    peers: Option<Peers>,
    services: watch::Sender<NodeServices>,
    stopped: watch::Sender<Option<StopReason>>,
) {
    let end = tokio::select! {
        reason = proposals => reason,
        // The disk may fail while no proposals are made.
        reason = consensus.ended() => reason,
        () = owners.ended() => StopReason::internal("its owners have ended"),
        reason = release_outdated(peers.as_ref()) => reason,
    };
    let reason = consensus.storage_failure().unwrap_or(end);
    if set_stop_reason(&stopped, reason.clone()) {
        tracing::error!(%reason, "the node has stopped");
    }
    drop(services);
}

/// Returns when this release is too old for its cluster. That never happens to a node without
/// peers. Cancel-safe.
async fn release_outdated(peers: Option<&Peers>) -> StopReason {
    match peers {
        Some(peers) => StopReason::UnknownLevel(peers.outdated().await),
        None => std::future::pending().await,
    }
}

/// Publishes why the node has stopped, and returns `true`, if no reason was published before.
fn set_stop_reason(stopped: &watch::Sender<Option<StopReason>>, reason: StopReason) -> bool {
    stopped.send_if_modified(|current| {
        let is_first = current.is_none();
        if is_first {
            *current = Some(reason);
        }
        is_first
    })
}

fn random_run() -> NonZeroU64 {
    NonZeroU64::new(rand::random()).unwrap_or(NonZeroU64::MIN)
}

#[cfg(test)]
mod tests;
