//! One run of a node in one cluster: its consensus, its peers and its owners.

use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::StartError;
use super::continuity::{self, Continuity, Ending};
use super::joining::{join_cluster, wait_until_serving};
use super::peer_key::PeerKey;
use super::tasks::Tasks;
use crate::admin;
use crate::clock::Clock;
use crate::config::{NodeConfig, Storage};
use crate::consensus::proposer::{Ownership, Proposer};
use crate::consensus::submitter::Submitter;
use crate::consensus::timeline::Timeline;
use crate::consensus::transport::{NoTransport, Transport};
use crate::consensus::{self, Consensus, OpenedNode};
use crate::drain::Drain;
use crate::engine::accounting::ledger::Level;
use crate::engine::model::grant::Incarnation;
use crate::events;
use crate::memory::Memory;
use crate::owner::{AdminResponder, Owners};
use crate::peers::{
    self, Examiner, Healer, HealingConfig, Inheritance, LocalNode, MemorySharing, NextRole,
    NodeNames, NodeServices, OpenLog, PeerListener, PeerServer, PeerSessions, PeerTransport, Peers,
    Restart, RevertedLogWatch, Verifier,
};
use crate::router::Route;
use crate::security::PeerTls;
use crate::stop_reason::StopReason;

/// Why a run ends.
#[derive(Debug, Clone)]
pub(super) enum RunEnd {
    /// The node stops.
    Stop(StopReason),
    /// The node continues in another cluster.
    Restart(Box<Restart>),
}

/// What the node's handles use of a run that serves.
#[derive(Debug)]
pub(super) struct Serving {
    pub(super) route: Route,
    pub(super) admin: admin::Parts,
}

/// One run of a node. Dropping it aborts its tasks. Raft ends, and releases the data directory,
/// when the last task that uses it has been aborted.
#[derive(Debug)]
pub(super) struct Run {
    member: Incarnation,
    clock: Clock,
    consensus: Arc<Consensus>,
    submitter: Submitter,
    peers: Option<Peers>,
    names: NodeNames,
    continuity: Continuity,
    examiner: Arc<Examiner>,
    /// `None` when the run no longer answers its peers.
    services: Option<watch::Sender<NodeServices>>,
    /// `None` until the run serves.
    owners: Option<Owners>,
    timeline: Timeline,
    /// The first end that a task has reported.
    end: watch::Sender<Option<RunEnd>>,
    tasks: Tasks,
}

impl Run {
    /// Starts consensus, and answers peers. `listener` is `None` for a node without peers.
    ///
    /// # Errors
    /// When the certificates, the address for peers or consensus fails.
    pub(super) async fn start(
        config: &NodeConfig,
        opened: OpenedNode,
        listener: Option<&PeerListener>,
        inheritance: Inheritance,
        continuity: Continuity,
        timeline: Timeline,
        clock: Clock,
    ) -> Result<Self, StartError> {
        let member = Incarnation { node: opened.node(), run: random_run() };
        let heals = config.heals()?;
        let cluster = config.cluster.as_ref();
        let generated = cluster.and_then(PeerKey::of).map(|key| key.tls());
        let tls = cluster
            .and_then(|cluster| cluster.tls.as_ref())
            .or(generated.as_ref())
            .map(PeerTls::load);
        let (tls_server, tls_client) = tls.transpose()?.unzip();
        let listener = listener.map(PeerListener::share).transpose()?;
        let peers = cluster.map(|cluster| {
            let identity = Arc::clone(opened.identity());
            let address = cluster.advertised_address();
            Peers::new(member, identity, clock, address, tls_client, timeline.exits().clone())
        });
        let names = peers.as_ref().map(Peers::names).unwrap_or_default();
        names.set_own(member.node, config.name.as_deref());
        let transport: Arc<dyn Transport> = match &peers {
            Some(peers) => Arc::new(PeerTransport::new(peers.parts())),
            None => Arc::new(NoTransport),
        };
        let consensus = Arc::new(Consensus::start(opened, transport, clock).await?);
        let (submitter, commits) = consensus.submitter(config.commit_interval);
        let parts = peers.as_ref().map(Peers::parts);
        let checkpoint = continuity.checkpoint_health();
        let examiner =
            Arc::new(Examiner::new(config, &consensus, parts, names.clone(), checkpoint, clock));
        examiner.watch_certificates(tls_server.clone());
        let (services, served) = watch::channel(NodeServices {
            log: Some(OpenLog { consensus: Arc::clone(&consensus), submitter: submitter.clone() }),
            examiner: Some(Arc::clone(&examiner)),
            local: None,
        });
        let mut run = Self {
            member,
            clock,
            consensus: Arc::clone(&consensus),
            submitter,
            peers: peers.clone(),
            names: names.clone(),
            continuity,
            examiner,
            services: Some(services),
            owners: None,
            timeline: timeline.clone(),
            end: watch::Sender::new(None),
            tasks: Tasks::default(),
        };
        if let (Some(peers), Some(cluster), Some(listener)) = (peers, cluster, listener) {
            let expect = cluster.expect;
            let keeps_id = config.expected_node.is_some();
            let has_cold_start_wait = !config.effective_cold_start_hold().is_zero();
            let delay = if heals { cluster.heal_delay } else { Duration::ZERO };
            let is_in_memory = config.storage == Storage::Memory;
            let kubernetes = run.continuity.kubernetes().cloned();
            let healing = HealingConfig {
                heals,
                delay,
                has_cold_start_wait,
                expect,
                keeps_id,
                is_in_memory,
                inheritance,
                kubernetes,
            };
            let healer = Healer::new(peers.parts(), Arc::clone(&consensus), healing);
            let lapses = healer.store_lapses();
            run.end_with(async move { RunEnd::Stop(lapses.await) });
            run.end_with(async move { RunEnd::Restart(Box::new(healer.run().await)) });
            run.end_with(replace_reverted_log(RevertedLogWatch::new(peers.parts()), keeps_id));
            run.tasks.spawn(peers::serve(
                PeerServer::new(peers.parts(), served),
                listener,
                tls_server,
                cluster.is_for_own_user,
            ));
        }
        run.tasks.spawn(commits);
        run.tasks.spawn(consensus.log_cluster_events(timeline, move |node| names.of(node)));
        if config.storage != Storage::Memory {
            run.tasks.spawn(consensus.save_raised_levels());
        }
        // The disk may fail while no proposals are made.
        run.end_with(async move { RunEnd::Stop(consensus.ended().await) });
        Ok(run)
    }

    pub(super) const fn consensus(&self) -> &Arc<Consensus> {
        &self.consensus
    }

    pub(super) const fn examiner(&self) -> &Arc<Examiner> {
        &self.examiner
    }

    pub(super) const fn peers(&self) -> Option<&Peers> {
        self.peers.as_ref()
    }

    /// Joins or founds a cluster, and returns when the run can serve requests. If it is cancelled,
    /// the run must be stopped.
    ///
    /// # Errors
    /// If the run ends before it serves.
    pub(super) async fn serve(
        &mut self,
        config: &NodeConfig,
        memory: &Memory,
    ) -> Result<Serving, RunEnd> {
        let ended = self.ended();
        let failure = tokio::select! {
            biased;
            end = ended => return Err(end),
            serving = Box::pin(self.join_and_start_owners(config, memory)) => match serving {
                Ok(serving) => return Ok(serving),
                Err(reason) => reason,
            },
        };
        // Whichever part has ended first, a failed disk is the cause.
        Err(RunEnd::Stop(self.consensus.storage_failure().unwrap_or(failure)))
    }

    async fn join_and_start_owners(
        &mut self,
        config: &NodeConfig,
        memory: &Memory,
    ) -> Result<Serving, StopReason> {
        let id = self.member.node;
        let clock = self.clock;
        let consensus = Arc::clone(&self.consensus);
        // A node without peers may own connections immediately.
        let may_own = watch::Sender::new(self.peers.is_none());
        let cold_start_hold = config.effective_cold_start_hold();
        let allowed = may_own.subscribe();
        self.join(config, may_own).await?;
        consensus::until_level_is_served(&consensus, &self.submitter).await?;
        let is_opened = self.continuity.is_active().then(|| self.open_ledger());
        self.keep_ledger(is_opened.clone());
        let ownership = Ownership { may_own: allowed, cold_start_hold, is_opened };
        let ledger = consensus.ledger().clone();
        let submitter = self.submitter.clone();
        let (proposer, proposals) =
            Proposer::new(self.member, config.shards, submitter, ledger.clone(), ownership, clock);
        self.end_with(async move { RunEnd::Stop(proposals.await) });
        let rings = ledger.ring();
        let peers = self.peers.clone();
        // Owners that start with the ring that added this node have nothing to take over.
        let epoch =
            wait_until_serving(id, peers.as_ref(), proposer.joined(), rings.clone()).await?;
        let pending = peers.as_ref().map(Peers::pending_adjustments).unwrap_or_default();
        let owners = Owners::start(
            id,
            config.clone(),
            clock,
            proposer.clone(),
            ledger.clone(),
            pending,
            memory.clone(),
        );
        let owners = owners
            .await
            .map_err(|error| StopReason::internal(format!("its owners did not start: {error}")))?;
        let owners = self.owners.insert(owners).handle();
        self.examiner.watch_owners(owners.clone());
        let owners_ended = owners.clone().ended();
        self.end_with(async move {
            owners_ended.await;
            RunEnd::Stop(StopReason::internal("its owners have ended"))
        });
        let sessions =
            peers.as_ref().map(Peers::parts).map_or(PeerSessions::none(), PeerSessions::new);
        let responder = AdminResponder::new(owners.clone(), ledger, self.timeline.clone(), clock);
        if let (Some(peers), Some(services)) = (&peers, &self.services) {
            let local = LocalNode {
                own: peers.own_node(),
                verifier: Verifier::new(peers.parts()),
                owners: owners.clone(),
                responder: responder.clone(),
                rings: rings.clone(),
                proposer: proposer.clone(),
                clock,
                max_in_flight: config.max_in_flight,
            };
            services.send_modify(|services| services.local = Some(local));
            self.tasks.spawn(sessions.clone().end_departed(rings.clone()));
            peers.on_serving();
        }
        let submitter = self.submitter.clone();
        self.tasks.spawn(consensus.upkeep(submitter.clone()));
        self.tasks.spawn(peers::share_memory_state(
            peers.as_ref().map(Peers::parts).map(MemorySharing::new),
            memory.clone(),
            consensus.ledger().clone(),
        ));
        let names = self.names.clone();
        events::info!(node = %id, name = names.of(id), epoch = epoch.0.0, "serving");
        let drain = peers.clone().map(|peers| {
            let consensus = Arc::clone(&consensus);
            Drain::new(peers, consensus, submitter.clone(), proposer.clone(), owners.clone())
        });
        let route = Route { owners: owners.clone(), ring: rings, sessions, proposer };
        self.tasks.spawn(route.clone().send_pending_adjustments(clock));
        Ok(Serving {
            route,
            admin: admin::Parts {
                consensus,
                peers,
                names,
                owners,
                responder,
                submitter,
                drain,
                has_checkpoint: self.continuity.has_checkpoint(),
            },
        })
    }

    /// Starts the task that fills an empty ledger. Returns whether nodes may join the ring.
    #[inline]
    fn open_ledger(&mut self) -> watch::Receiver<bool> {
        let continuity = self.continuity.clone();
        let consensus = Arc::clone(&self.consensus);
        let submitter = self.submitter.clone();
        let (opened, is_opened) = watch::channel(false);
        self.end_with(async move {
            if let Err(reason) = continuity.open_ledger(&consensus, &submitter).await {
                return RunEnd::Stop(reason);
            }
            opened.send_replace(true);
            std::future::pending().await
        });
        is_opened
    }

    /// Starts the task that saves checkpoints and warns of the cold-start wait.
    #[inline]
    fn keep_ledger(&mut self, is_opened: Option<watch::Receiver<bool>>) {
        let continuity = self.continuity.clone();
        let consensus = Arc::clone(&self.consensus);
        let submitter = self.submitter.clone();
        self.tasks.spawn(async move {
            if let Some(mut is_opened) = is_opened
                && is_opened.wait_for(|is_opened| *is_opened).await.is_err()
            {
                return;
            }
            Box::pin(continuity.keep(&consensus, &submitter)).await;
        });
    }

    /// How the cluster ends, if this run stops now as its last leader.
    pub(super) fn ending(&self) -> Option<Ending> {
        continuity::ending(&self.consensus, self.peers.as_ref())
    }

    /// Returns when the node is in a cluster, which may be its own.
    async fn join(
        &mut self,
        config: &NodeConfig,
        may_own: watch::Sender<bool>,
    ) -> Result<(), StopReason> {
        let Self { consensus, submitter, tasks, .. } = self;
        if let (Some(peers), Some(cluster)) = (self.peers.clone(), &config.cluster) {
            let kubernetes = self.continuity.kubernetes().cloned();
            join_cluster(&peers, cluster, kubernetes, consensus, submitter, may_own, tasks).await?;
            let others = peers.clone();
            self.end_with(async move { RunEnd::Stop(others.until_mix_is_found().await) });
            self.end_with(
                async move { RunEnd::Stop(StopReason::UnknownLevel(peers.outdated().await)) },
            );
            return Ok(());
        }
        consensus.found_single_node().await?;
        if let (Storage::Disk(path), true) = (&config.storage, config.counts_downtime) {
            tasks.spawn(consensus.count_downtime(path, self.member).await);
        }
        let submitter = submitter.clone();
        // The committer raises the level as far as that.
        let level = consensus.ledger().level().max(Level::OLDEST_SERVED);
        // No other node can be too old for the new level. If consensus ends, so does the run.
        tasks.spawn(async move {
            drop(consensus::raise_level(&submitter, level, Level::newest()).await);
        });
        Ok(())
    }

    /// Runs `task`, and ends the run when it ends.
    fn end_with(&mut self, task: impl Future<Output = RunEnd> + Send + 'static) {
        let end = self.end.clone();
        self.tasks.spawn(async move {
            let found = task.await;
            end.send_modify(|end| *end = end.take().or(Some(found)));
        });
    }

    /// Waits until a task has ended the run. Cancel-safe.
    pub(super) fn ended(&self) -> impl Future<Output = RunEnd> + Send + use<> {
        let mut ends = self.end.subscribe();
        let consensus = Arc::clone(&self.consensus);
        async move {
            let end = ends.wait_for(Option::is_some).await.ok().and_then(|end| end.clone());
            // Whichever part has ended first, a failed disk is the cause.
            let failure = consensus.storage_failure().map(RunEnd::Stop);
            failure.or(end).unwrap_or(RunEnd::Stop(StopReason::Dropped))
        }
    }

    /// Stops answering peers, so that they consider this node gone.
    pub(super) fn fall_silent(&mut self) {
        self.services = None;
    }

    /// Stops the run. Returns when the log is closed and all tasks have ended.
    pub(super) async fn stop(&mut self) {
        if let Some(owners) = self.owners.take() {
            owners.stop().await;
        }
        self.consensus.shutdown().await;
        self.tasks.shutdown().await;
        self.fall_silent();
        if let Some(peers) = &self.peers {
            peers.end_sessions();
        }
    }
}

/// Ends the run when the leader reports that this node's log has gone back.
async fn replace_reverted_log(log: RevertedLogWatch, keeps_id: bool) -> RunEnd {
    log.until_log_is_reverted().await;
    let cause = "this node's data directory lacks entries that the node had stored, as after a \
                 restore from a backup";
    if keeps_id {
        let remedy = "it can join only under a new id, so remove the setting `expected_node`";
        return RunEnd::Stop(StopReason::internal(format!("{cause}: {remedy}")));
    }
    events::warn!("{cause}: it joins again under a new id, and keeps the files in `retired`");
    let restart = Restart { role: NextRole::Replacement, inheritance: Inheritance::default() };
    RunEnd::Restart(Box::new(restart))
}

/// The cold-start wait of a successor. In a forced cluster, each connection waits a whole window.
pub(super) fn cold_start_wait_of(inheritance: &Inheritance, config: &NodeConfig) -> Duration {
    if inheritance.replaces.is_some() { Duration::MAX } else { config.effective_cold_start_hold() }
}

fn random_run() -> NonZeroU64 {
    NonZeroU64::new(rand::random()).unwrap_or(NonZeroU64::MIN)
}
