//! Waits until all nodes know a committed change, so that the change applies at whichever node a
//! caller uses next.
//!
//! ```text
//! node ──► leader: how long is the log?
//!      ──► each replica: apply that much ──► each observer that follows it: know these upstreams
//! ```
//!
//! Promises: a node that does not answer delays the wait by a bounded time. Such a node may be
//! behind afterwards, but it cannot commit a charge by an outdated limit or past a pause.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use prost::Message as _;

use super::Parts;
use super::follow::Followers;
use super::parts::links::Links;
use super::parts::own_node::OwnNode;
use super::ping_schedule::PingSchedule;
use super::transport::PeerTransport;
use crate::consensus::Consensus;
use crate::consensus::transport::{CallKind, Transport as _};
use crate::engine::model::grant::{LogIndex, NodeId};
use crate::opaque::OpaqueArc;
use crate::owner::OwnersHandle;
use crate::wire::v1;
use crate::{clock, events};

/// How long one node may take. Healthy nodes need a few milliseconds.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// Which nodes need a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// Enough for any change except one of the upstreams, because observers query a replica for
    /// everything else.
    Replicas,
    AllNodes,
}

/// Asks other nodes to catch up, and answers their requests to do so.
#[derive(Debug, Clone)]
pub(super) struct CatchUp {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    followers: Arc<Followers>,
    schedule: PingSchedule,
    transport: PeerTransport,
}

impl CatchUp {
    pub(super) fn new(parts: &Parts) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            followers: Arc::clone(&parts.followers),
            schedule: PingSchedule::new(parts),
            transport: PeerTransport::new(parts),
        }
    }

    /// Returns when each node that answers knows everything that was committed before the call.
    pub(super) async fn until_known(
        &self,
        audience: Audience,
        consensus: &Consensus,
        owners: &OwnersHandle,
    ) {
        let ask = async |node: NodeId, request: v1::CatchUpRequest| {
            if node == self.own.node() {
                return Some(self.answer(request, consensus, owners).await);
            }
            self.call_to_catch_up(node, request, CATCH_UP_TIMEOUT * 2).await
        };
        let Some(leader) = self.transport.leader() else { return };
        let Some(newest) = ask(leader, v1::CatchUpRequest::default()).await else { return };
        let request = v1::CatchUpRequest {
            applied_index: newest.last_log_index,
            includes_observers: audience == Audience::AllNodes,
            upstreams_index: 0,
        };
        // A replica that is down is not in the ring. A replica that has not joined the ring yet may
        // still have observers.
        let ring = Arc::clone(&consensus.ledger().ring().borrow());
        let serving = self.links.reachable().filter(|peer| peer.status.serves);
        let serving = serving.map(|peer| peer.incarnation.node);
        let replicas: BTreeSet<NodeId> = ring.members().keys().copied().chain(serving).collect();
        join_all(replicas.into_iter().map(|node| ask(node, request))).await;
    }

    /// Answers a request to catch up, at the latest after twice [`CATCH_UP_TIMEOUT`].
    pub(super) async fn answer(
        &self,
        request: v1::CatchUpRequest,
        consensus: &Consensus,
        owners: &OwnersHandle,
    ) -> v1::CatchUpResponse {
        let mut upstreams = consensus.ledger().upstreams();
        let caught_up = async {
            consensus.until_applied(request.applied_index).await;
            let wanted = LogIndex(request.upstreams_index);
            drop(upstreams.wait_for(|upstreams| upstreams.changed_at() >= wanted).await);
            owners.follow_policies().await;
        };
        if clock::timeout(CATCH_UP_TIMEOUT, caught_up).await.is_err() {
            events::debug!("this node has not caught up with an operator's change in time");
        } else if request.includes_observers {
            let upstreams_index = upstreams.borrow().changed_at().0;
            let request = v1::CatchUpRequest { upstreams_index, ..v1::CatchUpRequest::default() };
            let observers = self.followers.all().into_iter();
            join_all(observers.map(|node| self.call_to_catch_up(node, request, CATCH_UP_TIMEOUT)))
                .await;
        }
        let last_log_index = consensus.raft_status().last_log_index.unwrap_or_default();
        v1::CatchUpResponse { last_log_index }
    }

    /// `None` if the node does not answer.
    async fn call_to_catch_up(
        &self,
        node: NodeId,
        request: v1::CatchUpRequest,
        within: Duration,
    ) -> Option<v1::CatchUpResponse> {
        let answer =
            self.transport.call(node, CallKind::CatchUp, request.encode_to_vec(), within).await;
        // A replica keeps no connection to its observers, of which there may be hundreds.
        if let Some(link) =
            self.links.link_to(node).filter(|link| self.schedule.interval(link).is_none())
        {
            link.disconnect();
        }
        if let Err(error) = &answer {
            events::debug!(%error, "a node may be behind");
        }
        v1::CatchUpResponse::decode(&*answer.ok()?).ok()
    }
}
