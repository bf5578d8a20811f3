//! Calls to other nodes: consensus messages and admin queries.

use std::sync::Arc;
use std::time::Duration;

use super::detour::DetourFinder;
use super::parts::links::Links;
use super::parts::own_node::OwnNode;
use super::parts::own_status::OwnStatus;
use super::parts::partition::Partition;
use super::{Parts, exchange};
use crate::clock;
use crate::consensus::transport::{CallFuture, CallKind, Transport, Unreachable};
use crate::engine::accounting::ledger::Level;
use crate::engine::model::calendar::Reading;
use crate::engine::model::grant::NodeId;
use crate::opaque::OpaqueArc;
use crate::owner::{AdminQuery, AdminReply};
use crate::wire::codec::{self, CodecError};
use crate::wire::v1;

/// How long a replica may take to answer an admin query.
const ADMIN_QUERY_TIMEOUT: Duration = Duration::from_secs(1);

/// For how long the reading of a peer's wall clock is carried forward by this node's clock.
const MAX_READING_AGE: Duration = Duration::from_secs(30);

/// Makes calls to other nodes, over the direct link or a detour.
#[derive(Debug, Clone)]
pub(crate) struct PeerTransport {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    partition: Arc<Partition>,
    detour_finder: DetourFinder,
}

impl PeerTransport {
    pub(crate) fn new(parts: &Parts) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            partition: Arc::clone(&parts.partition),
            detour_finder: DetourFinder::new(parts),
        }
    }

    /// Sends an admin query to a replica.
    ///
    /// # Errors
    /// [`Unreachable`] when there is no answer within [`ADMIN_QUERY_TIMEOUT`].
    pub(super) async fn admin_query(
        &self,
        node: NodeId,
        query: &AdminQuery,
    ) -> Result<AdminReply, Unreachable> {
        let unreachable = |error: CodecError| Unreachable { node, reason: error.to_string() };
        let body = codec::encode(query).map_err(unreachable)?;
        codec::decode(&self.call(node, CallKind::AdminQuery, body, ADMIN_QUERY_TIMEOUT).await?)
            .map_err(unreachable)
    }
}

impl Transport for PeerTransport {
    fn call(&self, to: NodeId, call: CallKind, body: Vec<u8>, within: Duration) -> CallFuture<'_> {
        let unreachable = move |reason: String| Unreachable { node: to, reason };
        Box::pin(async move {
            let may_detour =
                matches!(call, CallKind::Commit | CallKind::AdminQuery | CallKind::CatchUp);
            let detour = may_detour.then(|| self.detour_finder.link_towards(to)).flatten();
            let is_direct = detour.is_none();
            let link = detour
                .or_else(|| self.links.link_to(to))
                .ok_or_else(|| unreachable("its address is not known".to_owned()))?;
            if is_direct && self.partition.cuts_off(to) {
                return Err(unreachable("it is cut off by fault injection".to_owned()));
            }
            let kind = match call {
                CallKind::Raft => v1::CallKind::Raft,
                CallKind::Commit => v1::CallKind::Commit,
                CallKind::Founding => v1::CallKind::Found,
                CallKind::AdminQuery => v1::CallKind::AdminQuery,
                CallKind::CatchUp => v1::CallKind::CatchUp,
                CallKind::Examine => v1::CallKind::Examine,
            };
            let shares_stream = matches!(call, CallKind::Raft | CallKind::Commit)
                && body.len() <= exchange::MAX_BODY_BYTES;
            let request =
                v1::CallRequest { sender: Some(self.own.sender(to)), kind: kind.into(), body };
            let calling = async {
                if shares_stream {
                    return link.exchange().call(request).await;
                }
                let response = link.client().call(request).await;
                response
                    .map(|response| response.into_inner().body)
                    .map_err(|status| status.message().to_owned())
            };
            match clock::timeout(within, calling).await {
                Ok(Ok(body)) => {
                    link.refresh_observation(to, self.own.now());
                    Ok(body)
                }
                Ok(Err(reason)) => Err(unreachable(reason)),
                Err(timed_out) => Err(unreachable(timed_out.to_string())),
            }
        })
    }

    fn leader(&self) -> Option<NodeId> {
        self.status.leader(&self.links)
    }

    fn is_observer(&self) -> bool {
        self.status.is_observer()
    }

    fn serving_leader(&self) -> Option<NodeId> {
        let mut serving = self.links.reachable().filter(|peer| peer.status.serves);
        serving
            .find_map(|peer| peer.status.leader.filter(|leader| *leader == peer.incarnation.node))
    }

    fn level(&self) -> Level {
        let cluster = Some(self.own.cluster());
        let members = self.links.observations().filter(|peer| peer.cluster == cluster);
        members.map(|peer| peer.status.level).max().unwrap_or_default()
    }

    fn wall_clock(&self, node: NodeId) -> Option<Reading> {
        let of_node = self.links.observations().filter(|peer| peer.incarnation.node == node);
        let sample =
            of_node.filter_map(|peer| peer.wall_clock).max_by_key(|sample| sample.received_at)?;
        let age = self.own.now().saturating_since(sample.received_at);
        (age <= MAX_READING_AGE).then(|| sample.reading.after(age))
    }
}
