//! The runs of one node, one after the other. A node begins another run when its cluster is
//! replaced, and its handles stay valid.
//!
//! ```text
//!   open ──► Run ──► serves ──► ends ──┬─► the node stops
//!             ▲                        │
//!             └── as the successor, or as a new node
//! ```

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tokio::sync::{oneshot, watch};

use super::continuity::Continuity;
use super::run::{Run, RunEnd, Serving, cold_start_wait_of};
use super::tasks::Tasks;
use super::{StartError, set_stop_reason};
use crate::admin::{Admin, Recovery};
use crate::checkpoint::Checkpoints;
use crate::clock::{self, Clock};
use crate::config::NodeConfig;
use crate::consensus;
use crate::consensus::timeline::{ClusterEvent, Timeline};
use crate::engine::accounting::ledger::RegisteredUpstreams;
use crate::engine::model::grant::LogIndex;
use crate::events;
use crate::memory::Memory;
use crate::peers::{AcrossRuns, BetweenClusters, Inheritance, NextRole, PeerListener, Restart};
use crate::router::Router;
use crate::stop_reason::StopReason;
use crate::telemetry;

/// How long the upstreams of a new cluster may arrive after its ring. Until then the previous
/// upstreams stay, because the gateway ends the waiting requests of an upstream that disappears.
const UPSTREAMS_TIMEOUT: Duration = Duration::from_millis(200);

/// The handles that callers keep across runs.
#[derive(Debug)]
pub(super) struct Handles {
    pub(super) router: Arc<Router>,
    pub(super) admin: Admin,
    pub(super) upstreams: watch::Sender<Arc<RegisteredUpstreams>>,
    pub(super) stopped: watch::Sender<Option<StopReason>>,
}

/// Every orderly stop publishes its reason first. This publishes a reason for all other cases,
/// because callers in other runtimes would otherwise wait for ever.
impl Drop for Handles {
    fn drop(&mut self) {
        let reason = if std::thread::panicking() {
            StopReason::internal("its supervisor has panicked")
        } else {
            StopReason::RuntimeEnded
        };
        set_stop_reason(&self.stopped, reason);
    }
}

/// The current run of a node, and what the next run needs.
#[derive(Debug)]
pub(super) struct Runs {
    config: NodeConfig,
    memory: Memory,
    clock: Clock,
    listener: Option<PeerListener>,
    recovery: Recovery,
    timeline: Timeline,
    run: Run,
    across_runs: AcrossRuns,
    continuity: Continuity,
    /// The tasks that outlive a run. Dropping the set aborts them.
    tasks: Tasks,
}

impl Runs {
    /// Opens the storage and begins the first run.
    ///
    /// # Errors
    /// When the storage, the address for peers or consensus fails.
    pub(super) async fn open(
        config: NodeConfig,
        recovery: Recovery,
        checkpoints: Option<Checkpoints>,
        clock: Clock,
    ) -> Result<Self, StartError> {
        if let Some(cluster) = &config.cluster
            && cluster.is_unprotected()
            && !cluster.listen.ip().is_loopback()
        {
            return Err(StartError::Exposed { address: cluster.listen });
        }
        let mut tasks = Tasks::default();
        let continuity =
            Continuity::open(&config, checkpoints, &recovery, clock, &mut tasks).await?;
        let opened = consensus::open(&config.storage, config.expected_node, clock).await?;
        let listener = match &config.cluster {
            Some(cluster) => Some(PeerListener::bind(cluster.listen).await?),
            None => None,
        };
        let inheritance = Inheritance::default();
        let timeline = Timeline::starting(opened.node(), clock);
        let across_runs = inheritance.across_runs.clone();

        let run = Run::start(
            &config,
            opened,
            listener.as_ref(),
            inheritance,
            continuity.clone(),
            timeline.clone(),
            clock,
        )
        .await?;
        recovery.doctor().attach(run.examiner());
        recovery.attach(run.peers(), run.consensus());
        Ok(Self {
            memory: if clock.is_simulated() { Memory::default() } else { Memory::of(&config) },
            config,
            clock,
            listener,
            recovery,
            timeline,
            run,
            across_runs,
            continuity,
            tasks,
        })
    }

    pub(super) fn between_clusters(&self) -> BetweenClusters {
        self.across_runs.between_clusters.clone()
    }

    pub(super) fn is_stop_announced(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.across_runs.is_stop_announced)
    }

    /// Returns when the current run or a later run serves.
    ///
    /// # Errors
    /// When the node stops before. Nothing keeps running then.
    pub(super) async fn until_serving(&mut self) -> Result<Serving, StartError> {
        loop {
            match self.run.serve(&self.config, &self.memory).await {
                Ok(serving) => return Ok(serving),
                Err(RunEnd::Restart(restart)) => self.restart(*restart).await?,
                Err(RunEnd::Stop(reason)) => {
                    self.run.stop().await;
                    return Err(StartError::Stopped { reason });
                }
            }
        }
    }

    /// Switches `handles` to each run that serves. Returns after `closing`, when the log is closed
    /// and all tasks have ended.
    pub(super) async fn supervise(mut self, handles: Handles, mut closing: oneshot::Receiver<()>) {
        let failure = self.until_end(&handles, &mut closing).await;
        let ending = self.run.ending().filter(|_| failure.is_none());
        if let Some(reason) = failure {
            if set_stop_reason(&handles.stopped, reason.clone()) {
                events::error!(%reason, "the node has stopped");
            }
            self.run.fall_silent();
            self.listener = None;
            // A dropped sender also means that the node is closing.
            drop(closing.await);
        }
        self.run.stop().await;
        self.tasks.shutdown().await;
        if let Some(ending) = ending {
            Box::pin(self.continuity.end(self.run.consensus(), ending)).await;
        }
    }

    /// Returns why the node has stopped by itself, or `None` after `closing`.
    async fn until_end(
        &mut self,
        handles: &Handles,
        closing: &mut oneshot::Receiver<()>,
    ) -> Option<StopReason> {
        let mut is_serving = true;
        loop {
            let upstreams = self.run.consensus().ledger().upstreams();
            // A run is stopped after any of these, so `serve` may be cancelled.
            let end = tokio::select! {
                _ = &mut *closing => return None,
                end = self.run.ended(), if is_serving => end,
                () = forward(upstreams, &handles.upstreams), if is_serving => continue,
                next = self.run.serve(&self.config, &self.memory), if !is_serving => match next {
                    Ok(Serving { route, admin }) => {
                        handles.admin.switch_to(admin);
                        handles.router.switch_to(route);
                        is_serving = true;
                        continue;
                    }
                    Err(end) => end,
                },
            };
            let restart = match end {
                RunEnd::Stop(reason) => return Some(reason),
                RunEnd::Restart(restart) => *restart,
            };
            if let Err(error) = self.restart(restart).await {
                return Some(stop_reason_of(error));
            }
            is_serving = false;
        }
    }

    async fn restart(&mut self, restart: Restart) -> Result<(), StartError> {
        let Restart { role, mut inheritance } = restart;
        let previous = Arc::clone(self.run.consensus());
        let storage = &self.config.storage;
        let mut kept = self.across_runs.kept_ledger.lock().take();
        if role == NextRole::Follower {
            let kept_ledger = match kept.take() {
                Some(kept) => Ok(kept),
                None => previous.kept_ledger().await,
            };
            match kept_ledger {
                Ok(kept_ledger) => *self.across_runs.kept_ledger.lock() = Some(kept_ledger),
                Err(error) => events::warn!(%error, "could not keep the log of the former cluster"),
            }
        }
        self.run.stop().await;
        self.continuity.on_run_ended();
        let wait = cold_start_wait_of(&inheritance, &self.config);
        let opened = match (role, kept) {
            (NextRole::NewNode | NextRole::Follower | NextRole::Replacement, _) => {
                previous.reopen_as_new_node(storage).await?
            }
            (NextRole::Successor, None) => previous.reopen_as_successor(storage, wait).await?,
            (NextRole::Successor, Some(kept)) => {
                kept.found_successor(previous.reopen_as_new_node(storage).await?, wait).await?
            }
        };
        inheritance.across_runs = self.across_runs.clone();
        if role != NextRole::Replacement {
            telemetry::CLUSTER_CHANGES.counter().increment(1);
            self.timeline.add(ClusterEvent::Healed);
        }
        let listener = self.listener.as_ref();
        let timeline = self.timeline.clone();
        let continuity = self.continuity.clone();
        self.run = Run::start(
            &self.config,
            opened,
            listener,
            inheritance,
            continuity,
            timeline,
            self.clock,
        )
        .await?;
        self.recovery.doctor().attach(self.run.examiner());
        self.recovery.attach(self.run.peers(), self.run.consensus());
        Ok(())
    }
}

/// Passes the upstreams of one run on to the node's handles. Never returns.
async fn forward(
    mut from: watch::Receiver<Arc<RegisteredUpstreams>>,
    to: &watch::Sender<Arc<RegisteredUpstreams>>,
) {
    let arrived = from.wait_for(|upstreams| upstreams.changed_at() != LogIndex::default());
    drop(clock::timeout(UPSTREAMS_TIMEOUT, arrived).await);
    loop {
        to.send_replace(Arc::clone(&from.borrow_and_update()));
        if from.changed().await.is_err() {
            return std::future::pending().await;
        }
    }
}

fn stop_reason_of(error: StartError) -> StopReason {
    match error {
        StartError::Stopped { reason } => reason,
        StartError::Storage(error) => StopReason::from(&error),
        StartError::ExpectedNodeInMemory { .. }
        | StartError::CannotHeal(_)
        | StartError::Checkpoint { .. }
        | StartError::Exposed { .. }
        | StartError::Kubernetes(_)
        | StartError::Listen(_)
        | StartError::PeerKey { .. }
        | StartError::Tls(_) => StopReason::internal(error.to_string()),
    }
}
