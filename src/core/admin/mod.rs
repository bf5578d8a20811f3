//! The operator's interface to a node and its cluster: status, limits, connections and draining.

#[cfg(feature = "server")]
mod allocations;
mod connections;
mod consistency;
mod doctor;
mod limits;
mod measure;
#[cfg(feature = "server")]
mod overview;
mod readiness;
mod recovery;
#[cfg(feature = "server")]
mod settings_file;
#[cfg(feature = "server")]
mod state;
#[cfg(feature = "server")]
mod upstreams;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use thiserror::Error;
use tokio::sync::watch;

pub use self::connections::TopConnections;
#[doc(hidden)]
pub use self::doctor::{Doctor, Finding};
use self::measure::Gauges;
pub use self::readiness::NotReady;
pub use self::recovery::Recovery;
use crate::consensus::Consensus;
use crate::consensus::exits::Exit;
use crate::consensus::submitter::Submitter;
use crate::drain::Drain;
pub use crate::drain::DrainError;
use crate::engine::accounting::ledger::{Level, RegisteredUpstreams, UpgradeNeeded};
pub use crate::engine::accounting::limiter::BudgetReport;
use crate::engine::base::format::RELEASE;
pub use crate::engine::cluster::membership::Role;
pub use crate::engine::model::grant::NodeId;
use crate::engine::model::grant::ShardId;
use crate::engine::model::key::ConnectionKey;
pub use crate::engine::model::pattern::LimitPattern;
pub use crate::engine::model::rate::Limits;
use crate::engine::model::rate::MAX_LIMITS;
pub use crate::engine::model::scope::ScopeName;
pub use crate::engine::scheduling::shard::{
    ConnectionReport, PauseStatus, ScopeReport, ScopesReport,
};
use crate::opaque::OpaqueArc;
pub use crate::owner::ShardReport;
use crate::owner::{AdminResponder, OwnersHandle};
pub use crate::peers::PeerReport;
#[cfg(feature = "server")]
use crate::peers::Relay;
use crate::peers::{NodeNames, Peers};
#[doc(hidden)]
pub use crate::peers::{StallRecord, WorkerStalls};
use crate::router::{Router, StopReceiver};
use crate::stop_reason::StopReason;

/// The status of a node, and of its cluster as this node sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// The node that reports this status.
    pub node: NodeId,
    /// The id of its cluster, as 32 hexadecimal digits.
    pub cluster: String,
    /// The current Raft term.
    pub term: u64,
    /// Log index of the entry that created the ring.
    pub epoch: u64,
    /// The leader, if this node knows one.
    pub leader: Option<NodeId>,
    /// Whether this node considers itself the leader.
    pub is_leader: bool,
    /// On a leader: time since a majority last acknowledged it. A leader that was cut off still
    /// considers itself the leader, and this value grows.
    pub since_quorum: Option<Duration>,
    /// The role of this node.
    pub role: Role,
    /// The voters, as far as this node knows.
    pub voters: BTreeSet<NodeId>,
    /// The learners. They have the log, too, and can replace voters.
    pub learners: BTreeSet<NodeId>,
    /// The nodes that own connections according to the ring.
    pub members: BTreeSet<NodeId>,
    /// The level of the ledger's rules: see [`Status::newest_level`].
    pub level: u32,
    /// The newest level that this node's release supports. The cluster's level is raised when all
    /// of its nodes support a newer one.
    pub newest_level: u32,
    /// This node's release.
    pub release: &'static str,
    /// Index of the newest entry in this node's log.
    pub last_log_index: u64,
    /// Index of the newest entry that this node has applied.
    pub applied_index: u64,
    /// The number of connections and scopes in the whole cluster with charges that still count.
    pub tracked: usize,
    /// The number of connections that this node owns and holds in memory.
    pub active_keys: usize,
    /// The number of requests that wait for them.
    pub waiters: usize,
    /// The other nodes, by the addresses that this node tries.
    pub peers: Vec<PeerReport>,
    /// The names of this node and of the others in this status: see [`NodeConfig::name`]. A node is
    /// missing if it has never answered this one, or if its release has no names.
    ///
    /// [`NodeConfig::name`]: crate::NodeConfig::name
    pub names: BTreeMap<NodeId, String>,
    /// The nodes that have left the ring lately and have not returned, the latest first.
    #[doc(hidden)]
    pub exits: Vec<Exit>,
}

impl Status {
    /// All nodes that this status mentions, some of them more than once.
    fn nodes(&self) -> impl Iterator<Item = NodeId> {
        let listed = self.voters.iter().chain(&self.learners).chain(&self.members).copied();
        let peers = self.peers.iter().filter_map(|peer| peer.node);
        let gone = self.exits.iter().map(|exit| exit.node);
        listed.chain(peers).chain(gone).chain(self.leader).chain([self.node])
    }

    /// The latest exit of each node that is still missing, of `all` with the newest first.
    fn open_exits(&self, all: Vec<Exit>) -> Vec<Exit> {
        let mut seen = self.members.clone();
        let is_replica = |node| self.voters.contains(&node) || self.learners.contains(&node);
        let latest = all.into_iter().filter(|exit| seen.insert(exit.node));
        let open = latest.filter(|exit| exit.ago < EXITS_SHOWN_FOR || is_replica(exit.node));
        open.take(MAX_EXITS).collect()
    }
}

/// For how long a status lists a node that has left, unless it is still a replica.
const EXITS_SHOWN_FOR: Duration = Duration::from_secs(3600);

/// As many as a cluster has replicas.
const MAX_EXITS: usize = 5;

/// How long the cluster may take to answer a query or a command.
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a command waits before it is submitted again.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Why an operator's command or query has failed. After [`AdminError::NoQuorum`] a command may
/// still take effect, and it is safe to repeat it.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum AdminError {
    /// No majority of the voters, or no owner, has answered.
    #[error(
        "the cluster did not answer within {waited:?}: check that a majority of the voters is \
         running"
    )]
    NoQuorum {
        /// How long the call waited.
        waited: Duration,
    },
    /// Limits are set for the maximum number of patterns.
    #[error("limits are already set for {max} patterns, the maximum: delete some first")]
    TooManyPatterns {
        /// The maximum number.
        max: usize,
    },
    /// The new limits do not go together with those that the pattern keeps. Nothing changed.
    #[error(
        "with the limits that it keeps, the pattern would have more than {MAX_LIMITS}, or two that \
         follow the same reading: delete its limits, and then set all that should apply"
    )]
    ConflictingLimits,
    /// The maximum number of upstreams is registered.
    #[error("{max} upstreams are already registered, the maximum: delete some first")]
    TooManyUpstreams {
        /// The maximum number.
        max: usize,
    },
    /// The maximum number of clients shares limits.
    #[error("{max} clients already share limits, the maximum: use `throttle` for the others")]
    TooManyClients {
        /// The maximum number.
        max: usize,
    },
    /// An upstream with this name is registered already.
    #[error("an upstream with this name is already registered: delete it first")]
    UpstreamExists,
    /// The command needs a release that not all nodes of the cluster run yet. Nothing changed.
    #[error(transparent)]
    UpgradeNeeded(#[from] UpgradeNeeded),
    /// The change is in force, but a new cluster could lack it. It is safe to repeat the command.
    #[error(
        "the change is in force, but no checkpoint was saved within {waited:?}, so a crash of all \
         nodes could undo it: `turnstile doctor` has the cause"
    )]
    NotSaved {
        /// How long the call waited.
        waited: Duration,
    },
    /// The node has stopped.
    #[error("the node has stopped: {reason}")]
    Stopped {
        /// Why it has stopped.
        reason: StopReason,
    },
}

/// The node has no peers to be partitioned from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("the node has no peers: it is not part of a cluster")]
#[non_exhaustive]
pub struct NoPeers;

/// A handle to inspect and operate a node and its cluster. It is cheap to clone.
#[derive(Debug, Clone)]
pub struct Admin {
    parts: watch::Sender<OpaqueArc<Parts>>,
    recovery: Recovery,
    /// Those of the cluster that the node is in now.
    #[cfg_attr(not(feature = "server"), expect(dead_code, reason = "only the gateway has any"))]
    upstreams: watch::Receiver<Arc<RegisteredUpstreams>>,
    #[cfg(feature = "server")]
    relay: Relay,
    #[cfg_attr(not(feature = "server"), expect(dead_code, reason = "only the API asks for it"))]
    router: Arc<Router>,
    stopped: StopReceiver,
    gauges: Arc<Gauges>,
}

/// The parts of a node that belong to one cluster.
#[derive(Debug)]
pub(crate) struct Parts {
    pub consensus: Arc<Consensus>,
    pub peers: Option<Peers>,
    pub names: NodeNames,
    pub owners: OwnersHandle,
    pub responder: AdminResponder,
    pub submitter: Submitter,
    /// `None` for a node without peers.
    pub drain: Option<Drain>,
    pub has_checkpoint: bool,
}

impl Admin {
    pub(crate) fn new(
        parts: Parts,
        recovery: Recovery,
        upstreams: watch::Receiver<Arc<RegisteredUpstreams>>,
        router: Arc<Router>,
        stopped: StopReceiver,
    ) -> Self {
        Self {
            #[cfg(feature = "server")]
            relay: Relay::new(parts.peers.clone(), parts.consensus.ledger().ring()),
            parts: watch::Sender::new(OpaqueArc::new(parts)),
            recovery,
            upstreams,
            router,
            stopped,
            gauges: Gauges::new(),
        }
    }

    /// The parts that served last. While the node changes its cluster, they have ended.
    pub(crate) fn parts(&self) -> OpaqueArc<Parts> {
        OpaqueArc::clone(&self.parts.borrow())
    }

    /// Continues in the node's next cluster.
    pub(crate) fn switch_to(&self, parts: Parts) {
        #[cfg(feature = "server")]
        self.relay.switch_to(parts.peers.clone(), parts.consensus.ledger().ring());
        parts.names.inherit(&self.parts().names);
        self.parts.send_replace(OpaqueArc::new(parts));
    }

    #[cfg(feature = "server")]
    #[doc(hidden)]
    pub const fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    #[cfg(feature = "server")]
    #[doc(hidden)]
    pub const fn router(&self) -> &Arc<Router> {
        &self.router
    }

    /// Returns the status of the node and its cluster.
    pub async fn status(&self) -> Status {
        let parts = self.parts();
        let raft = parts.consensus.raft_status();
        let ledger = parts.consensus.ledger();
        let report = parts.owners.report().await;
        let ring = Arc::clone(&ledger.ring().borrow());
        let by_log = || {
            parts.consensus.known_replicas().map(|(known, _)| known.replicas).unwrap_or_default()
        };
        let replicas = parts.peers.as_ref().and_then(Peers::replicas).unwrap_or_else(by_log);
        let role = replicas.role(parts.consensus.node());
        let mut status = Status {
            node: parts.consensus.node(),
            cluster: parts.consensus.identity().cluster().to_string(),
            term: raft.term,
            epoch: ring.epoch().0.0,
            leader: raft
                .leader
                .filter(|_| role != Role::Observer)
                .or_else(|| parts.peers.as_ref()?.leader()),
            is_leader: raft.is_leader,
            since_quorum: raft.since_quorum_ack,
            role,
            voters: replicas.voters,
            learners: replicas.learners,
            members: ring.members().keys().copied().collect(),
            level: parts.submitter.level().get(),
            newest_level: Level::newest().get(),
            release: RELEASE,
            last_log_index: raft.last_log_index.unwrap_or_default(),
            applied_index: raft.applied_index.unwrap_or_default(),
            tracked: ledger.tracked(),
            active_keys: report.connections,
            waiters: report.waiters,
            peers: parts.peers.as_ref().map(Peers::report).unwrap_or_default(),
            names: BTreeMap::new(),
            exits: Vec::new(),
        };
        status.exits = status.open_exits(parts.responder.exits());
        status.names =
            status.nodes().filter_map(|node| Some((node, parts.names.of(node)?))).collect();
        status
    }

    /// Returns the owner of a connection according to the ring that this node has applied: the
    /// node, and the index of the owner actor on it. `None` while there is no owner.
    #[must_use]
    pub fn owner(&self, key: &ConnectionKey) -> Option<(NodeId, u16)> {
        let owner = self.parts().consensus.ledger().ring().borrow().owner(key);
        owner.map(|ShardId { node, index }| (node, index))
    }

    /// Hands this node's connections and their waiting requests, its leadership and its role as a
    /// replica over to other nodes. Returns when that is done, or at once if it was done before.
    /// The node keeps routing requests until its process ends.
    ///
    /// # Errors
    /// When there is no other node, or the hand-over takes longer than `timeout`. The node
    /// continues as before.
    pub async fn drain(&self, timeout: Duration) -> Result<(), DrainError> {
        self.parts().drain.as_ref().ok_or(DrainError::NoPeers)?.run(timeout).await
    }

    /// Like [`Self::drain`], for a node that ends whatever the result. A failure is logged.
    pub(crate) async fn drain_before_end(&self, timeout: Duration) {
        let parts = self.parts();
        match &parts.drain {
            Some(drain) if drain.run_before_end(timeout).await.is_ok() => {}
            Some(_) | None => parts.owners.settle().await,
        }
    }

    /// Returns when the node has been drained. Cancel-safe.
    #[doc(hidden)]
    pub async fn drained(&self) {
        let mut parts = self.parts.subscribe();
        loop {
            let drain = parts.borrow_and_update().drain.clone();
            let Some(drain) = drain else { return std::future::pending().await };
            tokio::select! {
                () = drain.drained() => return,
                // The channel cannot close, because `self` has its sender.
                _ = parts.changed() => {}
            }
        }
    }

    /// Simulates a network partition between this node and exactly these nodes, for tests. An empty
    /// list ends it.
    ///
    /// # Errors
    /// When the node has no peers.
    pub fn inject_partition(&self, nodes: impl IntoIterator<Item = NodeId>) -> Result<(), NoPeers> {
        self.parts().peers.as_ref().ok_or(NoPeers)?.inject_partition(nodes);
        Ok(())
    }
}
