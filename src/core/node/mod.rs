//! A node: consensus, owners and a router in one process.

mod continuity;
mod joining;
mod peer_key;
mod run;
mod runs;
mod start_error;
mod tasks;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::future::BoxFuture;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use self::run::Serving;
use self::runs::{Handles, Runs};
pub use self::start_error::StartError;
use crate::admin::{Admin, Recovery};
use crate::checkpoint::Checkpoints;
use crate::client::Throttler;
use crate::clock::{self, Clock};
use crate::config::{NodeConfig, Storage};
pub use crate::consensus::{LogDamage, StorageError};
pub use crate::engine::accounting::ledger::{Level, UnknownLevel, UpgradeNeeded};
use crate::engine::cluster::membership::HAND_OVER_TIMEOUT;
use crate::engine::model::grant::NodeId;
use crate::events;
pub use crate::kubernetes::KubernetesError;
pub use crate::peers::BindError;
use crate::router::Router;
pub use crate::stop_reason::StopReason;
use crate::telemetry;
pub use crate::wire::codec::CodecError;

/// A running node. Dropping it stops it at once. [`Node::shutdown`] first hands its connections
/// over, and waits until all of its tasks have ended.
#[derive(Debug)]
pub struct Node {
    id: NodeId,
    throttler: Throttler,
    admin: Admin,
    stopped: watch::Sender<Option<StopReason>>,
    is_stop_announced: Arc<AtomicBool>,
    /// Dropping this sender makes the supervisor stop the run in an orderly way.
    closing: Option<oneshot::Sender<()>>,
    /// The one task that owns the node's runs. Dropping the set aborts it.
    supervisor: JoinSet<()>,
}

impl Node {
    /// Starts a node, and returns when it can serve requests. A node that can own connections has
    /// then joined the ring, which needs a majority of the voters. An observer then knows the ring.
    ///
    /// In a test that has paused tokio's clock, a node without peers and disk follows that clock,
    /// as a [`TestNode`](crate::testing::TestNode) does.
    ///
    /// # Errors
    /// When the storage, the address for peers or consensus fails. Nothing keeps running then.
    pub fn start(config: NodeConfig) -> impl Future<Output = Result<Self, StartError>> + Send {
        let start: BoxFuture<'static, _> = Box::pin(async move {
            let is_alone = config.cluster.is_none() && config.storage == Storage::Memory;
            if is_alone && clock::is_paused() {
                return Self::start_simulated(config).await;
            }
            Self::start_with(config, Recovery::default(), None).await
        });
        start
    }

    /// Starts a node that follows tokio's clock. It must have neither peers nor a disk.
    pub(crate) fn start_simulated(
        config: NodeConfig,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(Self::open_and_join(config, Recovery::default(), None, Clock::start_simulated))
    }

    /// Like [`Self::start`]. `recovery` refers to the node before the start has ended.
    #[doc(hidden)]
    pub fn start_with(
        config: NodeConfig,
        recovery: Recovery,
        checkpoints: Option<Checkpoints>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        // As `dyn`, the future is compiled here, and not again in each crate that starts a node.
        Box::pin(Self::open_and_join(config, recovery, checkpoints, Clock::start))
    }

    async fn open_and_join(
        config: NodeConfig,
        recovery: Recovery,
        checkpoints: Option<Checkpoints>,
        start_clock: fn() -> Clock,
    ) -> Result<Self, StartError> {
        if let (Storage::Memory, Some(expected)) = (&config.storage, config.expected_node) {
            return Err(StartError::ExpectedNodeInMemory { expected });
        }
        config.heals()?;
        telemetry::register();
        let clock = start_clock();
        let max_in_flight = config.max_in_flight;
        // If the start fails or is cancelled, dropping the runs aborts all tasks.
        let mut runs = Runs::open(config, recovery.clone(), checkpoints, clock).await?;
        let Serving { route, admin } = runs.until_serving().await?;
        let id = admin.consensus.node();
        let stopped = watch::Sender::new(None);
        let upstreams = Arc::clone(&admin.consensus.ledger().upstreams().borrow());
        let upstreams = watch::Sender::new(upstreams);
        let router = Arc::new(Router::new(
            route,
            stopped.subscribe(),
            runs.between_clusters(),
            clock,
            max_in_flight,
        ));
        let admin = Admin::new(
            admin,
            recovery,
            upstreams.subscribe(),
            Arc::clone(&router),
            stopped.subscribe(),
        );
        let throttler = Throttler::new(Arc::clone(&router));
        let handles = Handles { router, admin: admin.clone(), upstreams, stopped: stopped.clone() };
        let is_stop_announced = runs.is_stop_announced();
        let (closing, closed) = oneshot::channel();
        let mut supervisor = JoinSet::new();
        supervisor.spawn(runs.supervise(handles, closed));
        let closing = Some(closing);
        Ok(Self { id, throttler, admin, stopped, is_stop_announced, closing, supervisor })
    }

    /// The id with which the node has started. It gets another one if it joins a cluster that has
    /// replaced its own; [`Admin::status`] has the current one.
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

    /// Announces that this process has begun to stop, and may be killed before it calls
    /// [`Self::shutdown`]. Other nodes take the node's vote and connections as soon as they can,
    /// and the node goes on serving its callers. Call it on SIGTERM if the worker then finishes
    /// its jobs. A node that finds its peers in Kubernetes needs no announcement.
    pub fn announce_stop(&self) {
        if !self.is_stop_announced.swap(true, Ordering::Relaxed) {
            events::info!("the worker has begun to stop, so other nodes may take over");
        }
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
            self.throttler.flush().await;
            self.admin.drain_before_end(HAND_OVER_TIMEOUT).await;
        }
        self.closing = None;
        if let Some(Err(error)) = self.supervisor.join_next().await {
            events::warn!(%error, "the node ended abnormally");
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        set_stop_reason(&self.stopped, StopReason::Dropped);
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

#[cfg(test)]
mod tests;
