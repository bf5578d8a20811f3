//! Starts and stops the parts of a node: consensus, owners and a router.
//!
//! The crate `turnstile-embedded` boxes these futures, and so compiles them. Installs do not
//! optimise that crate, so each part that requests pass through boxes its own future.

mod continuity;
mod joining;
mod peer_key;
mod run;
mod runs;
mod start_error;
mod tasks;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use self::run::Serving;
use self::runs::{Handles, Runs};
pub use self::start_error::StartError;
use crate::admin::{Admin, Recovery};
use crate::checkpoint::Checkpoints;
use crate::client::Throttler;
use crate::clock::Clock;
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

/// What a `Node` consists of. Dropping it stops the node at once.
#[derive(Debug)]
pub struct RunningNode {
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

impl RunningNode {
    /// Starts a node, and returns when it serves. `recovery` refers to the node before that.
    ///
    /// # Errors
    /// When the storage, the address for peers or consensus fails. Nothing keeps running then.
    pub async fn start(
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

    /// The id with which the node has started.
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

    /// Lets other nodes take this node's vote and connections.
    pub fn announce_stop(&self) {
        if !self.is_stop_announced.swap(true, Ordering::Relaxed) {
            events::info!("the worker has begun to stop, so other nodes may take over");
        }
    }

    /// Hands the node's connections and role over, and returns when all tasks have ended.
    pub async fn shutdown(mut self) {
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

impl Drop for RunningNode {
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
