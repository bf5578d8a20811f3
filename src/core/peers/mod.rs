//! Communication with the other nodes: discovery, liveness, calls and sessions.
//!
//! The folder has three kinds of types. A *part* owns state that several tasks share. A *loop* is a
//! task, and owns the state that no other task needs. A *job* does one kind of work for a caller.
//! The constructor of each loop and job takes only the parts that it needs from [`Parts`], so its
//! fields show what it can read and change. [`Peers`] creates the parts, and is the handle for the
//! modules outside this folder.
//!
//! ```text
//! PeerDiscovery or PodDiscovery ──► LinkTasks ──► LinkKeeper, for each address
//!                                                  ├─► Pinger ──► Links
//!                                                  └─► SessionRunner ──► RouterSession
//! other nodes ──► PeerServer ──► Verifier ──► Greeter, OwnerSession, RingFeed, consensus, ...
//! ```
//!
//! | part | state |
//! |---|---|
//! | [`OwnNode`] | This node's identity, address and clock. |
//! | [`Links`] | One link for each address, and the last answer there. |
//! | [`OwnStatus`] | The status that this node reports, with the newest known replicas. |
//! | [`Changes`] | The notification that wakes the loops. |
//! | [`QuorumWatch`] | The last contact with a majority. |
//! | [`Shutdown`] | How far this node has come in leaving. |
//! | [`Newcomer`] | Whether a new node still delays its readiness. |
//! | [`Hints`], [`Lookups`] | The addresses that peers have reported, and the last discovery. |
//! | [`Pods`] | What Kubernetes reports about the pods. |
//! | [`PeerRecords`], [`HealingState`] | The input and the results of healing. |
//! | [`Exclusions`] | The processes that this leader keeps out of the ring. |
//! | [`Followers`] | The nodes that receive the ring from this node. |
//! | [`Detours`] | The sessions that lead through a third node. |
//! | [`RelayEndpoint`] | The gateway that answers relayed requests. |
//! | [`NodeNames`] | The names by which people know the nodes. |
//! | [`Partition`] | The nodes that fault injection has cut off. |
//!
//! | loop | task |
//! |---|---|
//! | [`PeerDiscovery`], [`PodDiscovery`] | Find addresses, and run a link to each. |
//! | [`link::LinkKeeper`] | Pings one address, and keeps a session with the node there. |
//! | [`Formation`] | Joins or founds a cluster. |
//! | [`StatusLoop`] | Updates this node's status, and whether it may own connections. |
//! | [`VitalsLoop`] | Measures this node's health. A slow leader hands over. |
//! | [`MarkDownLoop`] | Marks silent and unhealthy members down. |
//! | [`ReplicaRepair`] | Replaces missing replicas, and ends an upgrade. |
//! | [`FollowLoop`] | Receives the ring, for a node without a log. |
//! | [`DetourLoop`] | Keeps sessions through a third node while a link is cut. |
//! | [`Healer`] | Renews the mandate, and leaves a cluster that has lost its majority. |
//! | [`RevertedLogWatch`] | Learns that this node's log lacks acknowledged entries. |
//! | [`share_memory_state`] | Shares whether a replica has no memory left. |
//!
//! | job | work |
//! |---|---|
//! | [`PeerTransport`] | Sends Raft messages, commands for the leader, and admin queries. |
//! | [`PeerSessions`] | Gives the router its session with an owner. |
//! | [`PeerServer`] | Answers the calls and sessions of other nodes. |
//! | [`Verifier`] | Checks the sender of each message. |
//! | [`greeting::Greeter`] | Builds and answers pings. |
//! | [`PingSchedule`] | Decides how often an address is pinged. |
//! | [`Compatibility`] | Finds nodes and levels that this release cannot work with. |
//! | [`forwarding::Forwarder`] | Passes messages on, as the middle of a detour. |
//! | [`CatchUp`] | Waits until all nodes know a committed change. |
//! | [`NodeSurvey`] | Collects the input for the choice of replicas and of a leader. |
//! | `Relay` | Sends requests of the gateway to the owner, which merges them. |
//! | [`Examiner`] | Collects the facts for `turnstile doctor`. |
//!
//! Promises: every message names its sender, and is refused unless it comes from this cluster, is
//! meant for this node, and has a supported protocol version. Must not: decide which node owns a
//! connection, or which request is served.

mod catch_up;
mod compatibility;
mod detour;
mod duplicate_node_id;
mod examination;
mod exchange;
mod exit_notices;
mod follow;
mod formation;
mod forwarding;
#[cfg(fuzzing)]
mod fuzz;
mod greeting;
mod healing;
mod link;
mod listener;
mod local_node;
mod mark_down;
mod memory_state;
mod owner_session;
mod parts;
mod peer_discovery;
mod peer_identity;
mod peer_sessions;
mod ping;
mod ping_schedule;
mod pod_discovery;
mod raise_level;
mod relay;
#[cfg(feature = "server")]
mod relay_client;
mod replica_repair;
mod reverted_log;
mod router_session;
mod server;
mod session_runner;
mod status;
mod survey;
mod transport;
mod vitals;

use std::sync::Arc;
use std::time::Duration;

pub use self::catch_up::Audience;
use self::catch_up::CatchUp;
use self::compatibility::Compatibility;
pub(crate) use self::detour::DetourLoop;
use self::detour::Detours;
use self::examination::Lookups;
pub(crate) use self::examination::{Examiner, SHORTEST_HANG, SharedCheckpointHealth};
pub use self::examination::{StallRecord, WorkerStalls};
pub(crate) use self::follow::FollowLoop;
use self::follow::Followers;
pub(crate) use self::formation::Formation;
#[cfg(test)]
pub(crate) use self::formation::FoundingMessage;
#[cfg(fuzzing)]
pub use self::fuzz::decode_from_peer;
#[cfg(feature = "server")]
use self::healing::ForcedRecovery;
pub(crate) use self::healing::{
    AcrossRuns, BetweenClusters, Healer, HealingConfig, Inheritance, NextRole, Restart,
};
#[cfg(feature = "server")]
pub use self::healing::{ForceError, Survivor};
use self::healing::{HealingState, PeerRecords};
pub use self::listener::BindError;
pub(crate) use self::listener::{PeerListener, serve};
pub(crate) use self::local_node::LocalNode;
pub(crate) use self::mark_down::MarkDownLoop;
pub(crate) use self::memory_state::{MemorySharing, share_memory_state};
use self::parts::changes::Changes;
use self::parts::exclusions::Exclusions;
use self::parts::hints::Hints;
use self::parts::links::Links;
pub(crate) use self::parts::names::NodeNames;
#[cfg(feature = "server")]
pub use self::parts::names::node_name;
use self::parts::newcomer::Newcomer;
use self::parts::own_node::OwnNode;
use self::parts::own_status::OwnStatus;
use self::parts::partition::Partition;
use self::parts::pods::Pods;
pub(crate) use self::parts::quorum::QUORUM_TIMEOUT;
use self::parts::quorum::QuorumWatch;
use self::parts::shutdown::Shutdown;
pub(crate) use self::peer_discovery::PeerDiscovery;
pub(crate) use self::peer_identity::Verifier;
pub(crate) use self::peer_sessions::PeerSessions;
use self::ping_schedule::PingSchedule;
pub(crate) use self::pod_discovery::PodDiscovery;
use self::relay::RelayEndpoint;
pub use self::relay::RelayService;
#[cfg(feature = "server")]
pub use self::relay_client::Relay;
pub(crate) use self::replica_repair::ReplicaRepair;
pub(crate) use self::reverted_log::RevertedLogWatch;
pub(crate) use self::router_session::RouterSession;
pub(crate) use self::server::{NodeServices, OpenLog, PeerServer};
pub(crate) use self::status::StatusLoop;
use self::survey::NodeSurvey;
pub(crate) use self::transport::PeerTransport;
pub(crate) use self::vitals::VitalsLoop;
use crate::clock::Clock;
use crate::consensus::exits::Exits;
use crate::consensus::transport::Unreachable;
use crate::consensus::{ClusterIdentity, Consensus};
use crate::engine::accounting::ledger::UnknownLevel;
use crate::engine::cluster::membership::{Replicas, Role};
use crate::engine::model::grant::{Incarnation, NodeId};
use crate::opaque::OpaqueArc;
use crate::owner::{AdminQuery, AdminReply, OwnersHandle, PendingAdjustments};
use crate::security::TlsClient;
use crate::stop_reason::StopReason;

/// The oldest version of the peer protocol that this release speaks. A release with incompatible
/// messages also speaks the former version, until all nodes are upgraded.
const OLDEST_PROTOCOL: u32 = 1;

/// The newest version of the peer protocol that this release speaks.
const NEWEST_PROTOCOL: u32 = 1;

/// The state that the loops and jobs of one run share. Only their constructors see this struct:
/// each constructor takes the parts that its type needs.
#[derive(Debug)]
pub(crate) struct Parts {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    changes: Arc<Changes>,
    quorum: Arc<QuorumWatch>,
    shutdown: Arc<Shutdown>,
    newcomer: Arc<Newcomer>,
    partition: Arc<Partition>,
    hints: Arc<Hints>,
    lookups: Arc<Lookups>,
    pods: Arc<Pods>,
    records: Arc<PeerRecords>,
    healing: Arc<HealingState>,
    exclusions: Arc<Exclusions>,
    followers: Arc<Followers>,
    detours: Arc<Detours>,
    relay: Arc<RelayEndpoint>,
    names: NodeNames,
    exits: Exits,
    pending_adjustments: PendingAdjustments,
}

/// The other nodes, as this node knows them. This handle serves the modules outside this folder.
#[derive(Debug, Clone)]
pub(crate) struct Peers {
    parts: OpaqueArc<Parts>,
}

/// What this node knows about another node, or about an address where no node has answered yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerReport {
    /// The address that is pinged.
    pub address: String,
    /// The node that answered there last.
    pub node: Option<NodeId>,
    /// The time since it last answered.
    pub silent_for: Option<Duration>,
    /// The round-trip time of the last answered ping.
    pub round_trip: Option<Duration>,
    /// Why the last ping failed, if it did.
    pub last_error: Option<String>,
}

impl Peers {
    /// Creates the state for this node, which its peers reach at `listens_at`. No peer is known
    /// yet.
    pub(crate) fn new(
        incarnation: Incarnation,
        identity: Arc<ClusterIdentity>,
        clock: Clock,
        listens_at: String,
        tls: Option<TlsClient>,
        exits: Exits,
    ) -> Self {
        let own = Arc::new(OwnNode::new(incarnation, identity, clock, listens_at, tls));
        let links = OpaqueArc::new(Links::new(incarnation, clock));
        let changes = Arc::new(Changes::new());
        let names = NodeNames::default();
        let status = Arc::new(OwnStatus::new(Arc::clone(&own), Arc::clone(&changes)));
        let quorum = Arc::new(QuorumWatch::new(Arc::clone(&own)));
        let shutdown =
            Arc::new(Shutdown::new(Arc::clone(&own), links.clone(), Arc::clone(&status)));
        let newcomer = Arc::new(Newcomer::new(
            Arc::clone(&own),
            links.clone(),
            Arc::clone(&status),
            Arc::clone(&quorum),
        ));
        let partition = Arc::new(Partition::new(links.clone(), Arc::clone(&changes)));
        let hints = Arc::new(Hints::new(links.clone()));
        let pods = Arc::new(Pods::new(links.clone()));
        let records = Arc::new(PeerRecords::new(links.clone(), Arc::clone(&changes)));
        let healing = Arc::new(HealingState::new(Arc::clone(&own), Arc::clone(&quorum)));
        let lookups = Arc::new(Lookups::new(
            Arc::clone(&own),
            links.clone(),
            Arc::clone(&records),
            Arc::clone(&healing),
        ));
        let exclusions = Arc::new(Exclusions::new(Arc::clone(&own), links.clone(), names.clone()));
        let parts = Parts {
            own,
            links,
            status,
            changes,
            quorum,
            shutdown,
            newcomer,
            partition,
            hints,
            lookups,
            pods,
            records,
            healing,
            exclusions,
            followers: Arc::default(),
            detours: Arc::default(),
            relay: Arc::default(),
            names,
            exits,
            pending_adjustments: PendingAdjustments::default(),
        };
        Self { parts: OpaqueArc::new(parts) }
    }

    /// The shared state, for the constructor of a loop or a job.
    pub(crate) fn parts(&self) -> &Parts {
        &self.parts
    }

    pub(crate) fn own_node(&self) -> Arc<OwnNode> {
        Arc::clone(&self.parts.own)
    }

    pub(crate) fn node(&self) -> NodeId {
        self.parts.own.node()
    }

    pub(crate) fn clock(&self) -> Clock {
        self.parts.own.clock()
    }

    /// The names of this node and of the nodes that have answered it.
    pub(crate) fn names(&self) -> NodeNames {
        self.parts.names.clone()
    }

    /// Why nodes have left the ring. The pings pass it on.
    pub(crate) fn exits(&self) -> &Exits {
        &self.parts.exits
    }

    /// Where the sessions put the holds of slots that this node has not used.
    pub(crate) fn pending_adjustments(&self) -> PendingAdjustments {
        self.parts.pending_adjustments.clone()
    }

    /// Ends all sessions, so that their requests look for another owner.
    pub(crate) fn end_sessions(&self) {
        for link in self.parts.links.all().iter() {
            link.end_session();
        }
        self.parts.detours.end_all();
    }

    /// Reports one address of each other node that is pinged, and all addresses without an answer.
    pub(crate) fn report(&self) -> Vec<PeerReport> {
        PingSchedule::new(&self.parts).report()
    }

    /// See [`OwnStatus::is_observer`].
    pub(crate) fn is_observer(&self) -> bool {
        self.parts.status.is_observer()
    }

    /// See [`OwnStatus::replicas`].
    pub(crate) fn replicas(&self) -> Option<Replicas> {
        self.parts.status.replicas()
    }

    /// See [`OwnStatus::role_of`].
    pub(crate) fn role_of(&self, node: NodeId) -> Role {
        self.parts.status.role_of(node)
    }

    /// See [`OwnStatus::leader`].
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.parts.status.leader(&self.parts.links)
    }

    /// See [`NodeSurvey::next_leader`].
    pub(crate) fn next_leader(&self, consensus: &Consensus) -> Option<NodeId> {
        NodeSurvey::new(&self.parts).next_leader(consensus)
    }

    /// See [`QuorumWatch::since_contact`].
    pub(crate) fn since_quorum_contact(&self) -> Option<Duration> {
        self.parts.quorum.since_contact()
    }

    /// See [`QuorumWatch::isolated`].
    #[cfg(feature = "server")]
    pub(crate) async fn isolated(&self) {
        self.parts.quorum.isolated().await;
    }

    /// See [`Newcomer::awaits_voters`].
    pub(crate) fn awaits_voters(&self) -> bool {
        self.parts.newcomer.awaits_voters()
    }

    /// See [`Shutdown::hand_over`].
    pub(crate) fn hand_over(&self) {
        self.parts.shutdown.hand_over();
    }

    /// See [`Shutdown::announce_leaving`].
    pub(crate) fn announce_leaving(&self) {
        self.parts.shutdown.announce_leaving();
    }

    /// See [`Shutdown::cancel_leaving`].
    pub(crate) fn cancel_leaving(&self) {
        self.parts.shutdown.cancel_leaving();
    }

    /// See [`Shutdown::set_closed`].
    pub(crate) fn set_closed(&self, is_closed: bool) {
        self.parts.shutdown.set_closed(is_closed);
    }

    /// See [`Shutdown::is_leaving`].
    pub(crate) fn is_leaving(&self) -> bool {
        self.parts.shutdown.is_leaving()
    }

    /// See [`Shutdown::has_announced_leaving`].
    pub(crate) fn has_announced_leaving(&self, node: NodeId) -> bool {
        self.parts.shutdown.has_announced_leaving(node)
    }

    /// See [`Shutdown::reaches_others`].
    pub(crate) fn reaches_others(&self) -> bool {
        self.parts.shutdown.reaches_others()
    }

    /// See [`Shutdown::others_stay`].
    pub(crate) fn others_stay(&self) -> bool {
        self.parts.shutdown.others_stay()
    }

    /// See [`Compatibility::outdated`].
    pub(crate) async fn outdated(&self) -> UnknownLevel {
        Compatibility::new(&self.parts).outdated().await
    }

    /// See [`healing::PeerViews::until_mix_is_found`].
    pub(crate) async fn until_mix_is_found(&self) -> StopReason {
        healing::PeerViews::new(&self.parts).until_mix_is_found(self.parts.own.cluster()).await
    }

    /// See [`Compatibility::reaches_serving_replica`].
    pub(crate) fn reaches_serving_replica(&self) -> bool {
        Compatibility::new(&self.parts).reaches_serving_replica()
    }

    /// See [`HealingState::outage`].
    pub(crate) fn outage(&self) -> Option<String> {
        self.parts.healing.outage()
    }

    /// See [`HealingState::on_serving`].
    pub(crate) fn on_serving(&self) {
        self.parts.healing.on_serving();
    }

    /// See [`ForcedRecovery::survivor`].
    #[cfg(feature = "server")]
    pub(crate) fn survivor(&self, consensus: &Consensus) -> Result<Survivor, ForceError> {
        ForcedRecovery::new(&self.parts).survivor(consensus)
    }

    /// See [`ForcedRecovery::force_new_cluster`].
    #[cfg(feature = "server")]
    pub(crate) fn force_new_cluster(&self) {
        ForcedRecovery::new(&self.parts).force_new_cluster();
    }

    /// See [`CatchUp::until_known`].
    pub(crate) async fn until_known(
        &self,
        audience: Audience,
        consensus: &Consensus,
        owners: &OwnersHandle,
    ) {
        CatchUp::new(&self.parts).until_known(audience, consensus, owners).await;
    }

    /// See [`PeerTransport::admin_query`].
    pub(crate) async fn admin_query(
        &self,
        node: NodeId,
        query: &AdminQuery,
    ) -> Result<AdminReply, Unreachable> {
        PeerTransport::new(&self.parts).admin_query(node, query).await
    }

    /// See [`Partition::inject`].
    pub(crate) fn inject_partition(&self, nodes: impl IntoIterator<Item = NodeId>) {
        self.parts.partition.inject(nodes);
    }
}
