//! A node: consensus, owners and a router in one process.

use futures_util::future::BoxFuture;
use turnstile_core::node::RunningNode;
pub use turnstile_core::node::{StartError, StopReason, StorageError};

use crate::admin::{Admin, Recovery};
use crate::checkpoint::Checkpoints;
use crate::client::Throttler;
use crate::clock::{self, Clock};
use crate::config::{NodeConfig, Storage};
use crate::engine::model::grant::NodeId;

/// A running node. Dropping it stops it at once. [`Node::shutdown`] first hands its connections
/// over, and waits until all of its tasks have ended.
#[derive(Debug)]
pub struct Node(RunningNode);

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
        Self::start_with_clock(config, Recovery::default(), None, Clock::start_simulated)
    }

    /// Like [`Self::start`]. `recovery` refers to the node before the start has ended.
    pub(crate) fn start_with(
        config: NodeConfig,
        recovery: Recovery,
        checkpoints: Option<Checkpoints>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Self::start_with_clock(config, recovery, checkpoints, Clock::start)
    }

    /// As `dyn`, the future is compiled here, and not again in each crate that starts a node.
    fn start_with_clock(
        config: NodeConfig,
        recovery: Recovery,
        checkpoints: Option<Checkpoints>,
        start_clock: fn() -> Clock,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(async move {
            RunningNode::start(config, recovery, checkpoints, start_clock).await.map(Self)
        })
    }

    /// The id with which the node has started. It gets another one if it joins a cluster that has
    /// replaced its own; [`Admin::status`] has the current one.
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.0.id()
    }

    /// A handle for calls through this node.
    #[must_use]
    pub fn throttler(&self) -> Throttler {
        self.0.throttler()
    }

    /// A handle to inspect and operate the node and its cluster.
    #[must_use]
    pub fn admin(&self) -> Admin {
        self.0.admin()
    }

    /// Waits until the node stops by itself, and returns the reason, such as a full disk.
    /// Cancel-safe.
    pub async fn stopped(&self) -> StopReason {
        self.0.stopped().await
    }

    /// Returns when the node has been drained: see [`Admin::drain`]. Its process can end then.
    /// Cancel-safe.
    pub async fn drained(&self) {
        self.0.admin().drained().await;
    }

    /// Announces that this process has begun to stop, and may be killed before it calls
    /// [`Self::shutdown`]. Other nodes take the node's vote and connections as soon as they can,
    /// and the node goes on serving its callers. Call it on SIGTERM if the worker then finishes
    /// its jobs. A node that finds its peers in Kubernetes needs no announcement.
    pub fn announce_stop(&self) {
        self.0.announce_stop();
    }

    /// Stops the node. Its waiting requests fail with an error that names the reason. Its
    /// connections, and its role as a replica, are handed over to other nodes, for at most 10 s.
    /// Returns when the log is closed and all tasks have ended.
    pub fn shutdown(self) -> impl Future<Output = ()> + Send {
        let stop: BoxFuture<'static, _> = Box::pin(self.0.shutdown());
        stop
    }
}
