//! Joins or founds a cluster when a node starts.
//!
//! A node with a log stays in its cluster. Any other node joins the cluster of the nodes that it
//! reaches, if that cluster grants or is about to. If no reachable node has a cluster, and there
//! are enough nodes, they found a cluster by a Paxos round: see `engine::cluster::founding`. The
//! node with the lowest id proposes, or in Kubernetes the winner of the Lease: see [`Candidacy`].

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use tonic::Status;

use super::Parts;
use super::compatibility::Compatibility;
use super::healing::{HealingState, PeerViews};
use super::link::PeerObservation;
use super::parts::links::Links;
use super::parts::own_node::OwnNode;
use super::peer_discovery::LOOKUP_INTERVAL_SEARCHING;
use super::ping_schedule::PingSchedule;
use super::transport::PeerTransport;
use crate::consensus::transport::{CallKind, Transport as _};
use crate::consensus::{ClusterIdentityError, Consensus, ConsensusError, FoundingAnswer};
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::founding::{Ballot, Founding, Proposer};
use crate::engine::cluster::healing::Candidacy;
use crate::engine::model::grant::{ClusterId, NodeId};
use crate::kubernetes::Kubernetes;
use crate::opaque::OpaqueArc;
use crate::wire::codec;
use crate::{clock, events};

/// How often a node checks which others are reachable.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long the set of reachable nodes must be unchanged before a node proposes a founding. The
/// wait lets the founding include the nodes that start at the same time.
const STABLE_FOR: Duration = Duration::from_millis(300);

/// How long to wait for an answer. The other node syncs its disk first.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// The longest pause before the next attempt. It is random, so that two proposers do not keep
/// outbidding each other.
const MAX_BACKOFF_MILLIS: u64 = 300;

/// How often a node without a cluster logs what it waits for.
const WARN_INTERVAL: Duration = Duration::from_secs(10);

/// A message of the founding round.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum FoundingMessage {
    Prepare(Ballot),
    Accept(Ballot, Founding),
    /// The founding that was chosen.
    Chosen(Founding),
}

/// Finds a cluster for this node when it starts.
pub(crate) struct Formation {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    healing: Arc<HealingState>,
    schedule: PingSchedule,
    views: PeerViews,
    transport: PeerTransport,
    compatibility: Compatibility,
    consensus: Arc<Consensus>,
    /// The minimum number of nodes that found a cluster.
    expect: NonZeroUsize,
    kubernetes: Option<Kubernetes>,
}

impl Formation {
    pub(crate) fn new(
        parts: &Parts,
        consensus: Arc<Consensus>,
        expect: NonZeroUsize,
        kubernetes: Option<Kubernetes>,
    ) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            healing: Arc::clone(&parts.healing),
            schedule: PingSchedule::new(parts),
            views: PeerViews::new(parts),
            transport: PeerTransport::new(parts),
            compatibility: Compatibility::new(parts),
            consensus,
            expect,
            kubernetes,
        }
    }

    /// Joins or founds a cluster, and returns as soon as this node is in one.
    ///
    /// # Errors
    /// When consensus has stopped, the cluster's ledger has a level that this release does not
    /// know, the only nodes with a cluster may be those of an incompatible release, or the other
    /// nodes differ in the setting `heal`.
    pub(crate) async fn run(self) -> Result<(), ConsensusError> {
        let lease = self.kubernetes.clone().filter(|_| self.healing.status().heals);
        let mut election = lease.map(Election::new);
        let clock = self.own.clock();
        let identity = self.consensus.identity();
        let mut stable: Option<StableNodes> = None;
        let mut highest = None;
        let mut warn_at = clock.now() + Duration::from_secs(2);
        loop {
            if self.consensus.has_log().await? {
                return Ok(());
            }
            if identity.is_bound() {
                // The node may have stopped after the founding was chosen, and before the first
                // entry.
                return match identity.chosen() {
                    Some(founding) => self.consensus.found(&founding).await,
                    None => Ok(()),
                };
            }
            let now = clock.now();
            let reachable: Vec<PeerObservation> = self.links.reachable().collect();
            let mut serving: BTreeSet<ClusterId> = reachable
                .iter()
                .filter(|peer| peer.status.serves)
                .filter_map(|peer| peer.cluster)
                .collect();
            if serving.is_empty() {
                serving = self.views.gathering_clusters();
            }
            let bound = reachable.iter().filter(|peer| peer.cluster.is_some()).count();
            if let (1, Some(cluster)) = (serving.len(), serving.first()) {
                for peer in reachable.iter().filter(|peer| peer.status.serves) {
                    peer.status.level.check()?;
                }
                if let Some(reason) = self.views.mix_of_healing(Some(*cluster)) {
                    return Err(ConsensusError::Stopped(reason));
                }
                events::info!(%cluster, "joining a cluster");
                self.consensus.bind(*cluster).await?;
                continue;
            }
            let unbound: BTreeSet<NodeId> = reachable
                .iter()
                .filter(|peer| peer.cluster.is_none())
                .map(|peer| peer.incarnation.node)
                .chain([self.own.node()])
                .collect();
            let since = match stable.take() {
                Some(previous) if previous.nodes == unbound => previous.since,
                _ => now,
            };
            let expect = self.views.with(|view| view.founders_needed(self.expect));
            if let Some(election) = election.as_mut().filter(|_| bound > 0) {
                election.candidacy = Candidacy::default();
            }
            // The cluster of an incompatible node may be granting, so this node must not found a
            // second cluster.
            let incompatible =
                self.compatibility.incompatible_peer().or_else(|| self.views.mix_of_healing(None));
            if bound == 0
                && incompatible.is_none()
                && !self.views.expects_successor()
                && unbound.len() >= expect.get()
                && now.saturating_since(since) >= STABLE_FOR
                && match &mut election {
                    Some(election) => election.is_won(&self.views, self.own.node()).await,
                    None => unbound.first() == Some(&self.own.node()),
                }
            {
                highest = self.try_founding(expect, &unbound, highest).await?;
            }
            if now >= warn_at {
                if let Some(reason) = incompatible.filter(|_| bound == 0) {
                    return Err(ConsensusError::Stopped(reason));
                }
                let seen = unbound.len();
                let clusters = serving.len();
                let report = self.schedule.report();
                events::warn!(
                    seen, %expect, bound, clusters, peers = ?report,
                    "waiting for enough nodes to found a cluster, or for a cluster with a quorum"
                );
                warn_at = now + WARN_INTERVAL;
            }
            stable = Some(StableNodes { nodes: unbound, since });
            clock::sleep(POLL_INTERVAL).await;
        }
    }

    /// Proposes a founding to the `seen` nodes, and announces it if it is chosen. Returns the
    /// highest ballot known.
    async fn try_founding(
        &self,
        expect: NonZeroUsize,
        seen: &BTreeSet<NodeId>,
        highest: Option<Ballot>,
    ) -> Result<Option<Ballot>, ConsensusError> {
        let identity = self.consensus.identity();
        let ballot = Ballot::after(highest.max(identity.promised()), self.own.node());
        let mut proposer = Proposer::new(ballot, expect, Founding::of(identity.cluster(), seen));
        debug_assert!(seen.contains(&self.own.node()), "a proposer is one of the founders");
        let own = BTreeSet::from([self.own.node()]);
        let others = seen.difference(&own).copied().collect();
        // This node's own promise is on disk before other nodes see the ballot, so no ballot is
        // used twice.
        let mut promises = self.broadcast(&own, &FoundingMessage::Prepare(ballot)).await;
        promises.extend(self.broadcast(&others, &FoundingMessage::Prepare(ballot)).await);
        for (node, answer) in promises {
            if let FoundingAnswer::Promise(promise) = answer {
                proposer.on_promise(node, promise);
            }
        }
        if let Some(founding) = proposer.accept_request().cloned() {
            for (node, answer) in
                self.broadcast(seen, &FoundingMessage::Accept(ballot, founding)).await
            {
                if let FoundingAnswer::Acceptance(acceptance) = answer {
                    proposer.on_acceptance(node, acceptance);
                }
            }
        }
        if let Some(founding) = proposer.chosen().cloned() {
            events::info!(
                cluster = %founding.cluster,
                voters = ?founding.voters,
                "founded a cluster"
            );
            self.broadcast(seen, &FoundingMessage::Chosen(founding)).await;
            return Ok(None);
        }
        clock::sleep(Duration::from_millis(rand::random_range(0..MAX_BACKOFF_MILLIS))).await;
        Ok(Some(proposer.highest_ballot()))
    }

    /// Sends `message` to all `nodes` concurrently, and returns the answers that arrive in time.
    /// `nodes` may include this node.
    async fn broadcast(
        &self,
        nodes: &BTreeSet<NodeId>,
        message: &FoundingMessage,
    ) -> Vec<(NodeId, FoundingAnswer)> {
        let Ok(body) = codec::encode(message) else { return Vec::new() };
        let mut calls = JoinSet::new();
        for &node in nodes {
            let own = self.own.node();
            let transport = self.transport.clone();
            let consensus = Arc::clone(&self.consensus);
            let body = body.clone();
            calls.spawn(async move {
                let answer = if node == own {
                    answer(&consensus, &body).await.map_err(|status| status.message().to_owned())
                } else {
                    transport
                        .call(node, CallKind::Founding, body, ANSWER_TIMEOUT)
                        .await
                        .map_err(|error| error.to_string())
                };
                (
                    node,
                    answer.and_then(|body| codec::decode(&body).map_err(|error| error.to_string())),
                )
            });
        }
        let mut answers = Vec::new();
        while let Some(call) = calls.join_next().await {
            match call {
                Ok((node, Ok(answer))) => answers.push((node, answer)),
                Ok((node, Err(error))) => {
                    events::debug!(%node, %error, "a node did not answer a founding message")
                }
                Err(error) => events::warn!(%error, "the task of a founding message failed"),
            }
        }
        answers
    }
}

/// The reachable nodes without a cluster, and since when that set has not changed.
struct StableNodes {
    nodes: BTreeSet<NodeId>,
    since: Timestamp,
}

/// A node's part in choosing the founder by the Lease.
struct Election {
    kubernetes: Kubernetes,
    candidacy: Candidacy,
    /// The earliest time for the next claim, which needs a new read of the Lease.
    claims_from: Timestamp,
}

impl Election {
    fn new(kubernetes: Kubernetes) -> Self {
        Self { kubernetes, candidacy: Candidacy::default(), claims_from: Timestamp::ZERO }
    }

    async fn is_won(&mut self, views: &PeerViews, own: NodeId) -> bool {
        let (now, read) = views.with(|view| (view.now, self.candidacy.claim(view)));
        let Some(read) = read.filter(|_| now >= self.claims_from) else { return false };
        self.claims_from = now + LOOKUP_INTERVAL_SEARCHING;
        let claimed = Box::pin(self.kubernetes.claim_founding(own, read)).await;
        claimed.unwrap_or_else(|error| {
            events::warn!(%error, "cannot write the Lease to found a cluster; retrying");
            false
        })
    }
}

/// Answers a founding message, which may come from this node itself.
///
/// # Errors
/// A status that describes the invalid message, or the failure of this node.
pub(super) async fn answer(consensus: &Arc<Consensus>, body: &[u8]) -> Result<Vec<u8>, Status> {
    let identity = Arc::clone(consensus.identity());
    let message = codec::decode::<FoundingMessage>(body)
        .map_err(|error| Status::invalid_argument(format!("body: {error}")))?;
    let answer = match message {
        FoundingMessage::Prepare(ballot) => blocking(move || identity.prepare(ballot)).await?,
        FoundingMessage::Accept(ballot, founding) => {
            blocking(move || identity.accept(ballot, founding)).await?
        }
        FoundingMessage::Chosen(founding) => {
            consensus
                .found(&founding)
                .await
                .map_err(|error| Status::unavailable(error.to_string()))?;
            FoundingAnswer::Bound
        }
    };
    codec::encode(&answer).map_err(|error| Status::internal(error.to_string()))
}

async fn blocking(
    work: impl FnOnce() -> Result<FoundingAnswer, ClusterIdentityError> + Send + 'static,
) -> Result<FoundingAnswer, Status> {
    let done = tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Status::internal(error.to_string()))?;
    done.map_err(|error| Status::unavailable(error.to_string()))
}
