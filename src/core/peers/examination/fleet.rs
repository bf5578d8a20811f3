//! Asks the other nodes to examine themselves.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use prost::Message as _;

use super::wall_millis;
use crate::consensus::transport::{CallKind, Transport as _};
use crate::engine::accounting::ledger::Level;
use crate::engine::cluster::membership::Role;
use crate::engine::model::grant::NodeId;
use crate::engine::model::ring::Ring;
use crate::opaque::OpaqueArc;
use crate::peers::Parts;
use crate::peers::parts::links::Links;
use crate::peers::parts::names::NodeNames;
use crate::peers::parts::own_status::OwnStatus;
use crate::peers::ping_schedule::PingSchedule;
use crate::peers::transport::PeerTransport;
use crate::wire::v1;

/// How long a peer may take to examine itself.
const NODE_TIMEOUT: Duration = Duration::from_millis(1500);

/// A peer that has been silent for longer is not called, because the call would only time out.
const CALLED_WITHIN: Duration = Duration::from_secs(2);

/// Chooses the nodes to examine, and calls them.
#[derive(Debug)]
pub(super) struct FleetCaller {
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    names: NodeNames,
    schedule: PingSchedule,
    transport: PeerTransport,
}

impl FleetCaller {
    pub(super) fn new(parts: &Parts) -> Self {
        Self {
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            names: parts.names.clone(),
            schedule: PingSchedule::new(parts),
            transport: PeerTransport::new(parts),
        }
    }

    /// The nodes that this node pings, and that have answered lately.
    pub(super) fn answering(&self) -> BTreeSet<NodeId> {
        let reports = self.schedule.report().into_iter();
        let recent =
            reports.filter(|peer| peer.silent_for.is_some_and(|span| span < CALLED_WITHIN));
        recent.filter_map(|peer| peer.node).collect()
    }

    pub(super) async fn examine_peer(
        &self,
        node: NodeId,
    ) -> Result<v1::Examination, v1::Unexamined> {
        let unexamined =
            || v1::Unexamined { node: node.get(), description: self.names.describe(node) };
        let before = wall_millis();
        let answer = self.ask(node, v1::ExamineRequest::default(), NODE_TIMEOUT).await;
        let after = wall_millis();
        let own = answer.ok().and_then(|fleet| fleet.nodes.into_iter().next());
        let mut examination = own.ok_or_else(unexamined)?;
        // The peer has read its clock at some moment of the call, so a slow call shows no
        // difference.
        let shown = examination.wall_millis;
        let nearest = shown.clamp(before.min(after), before.max(after));
        examination.clock_ahead_millis = shown.wrapping_sub(nearest).cast_signed();
        Ok(examination)
    }

    pub(super) async fn ask(
        &self,
        node: NodeId,
        request: v1::ExamineRequest,
        within: Duration,
    ) -> Result<v1::ExamineResponse, String> {
        let answer =
            self.transport.call(node, CallKind::Examine, request.encode_to_vec(), within).await;
        let body = answer.map_err(|unreachable| unreachable.reason)?;
        v1::ExamineResponse::decode(&*body).map_err(|error| error.to_string())
    }

    /// Chooses an owner that answers, and prefers one of this node's release.
    pub(super) fn choose_owner(&self, ring: &Ring) -> Option<NodeId> {
        // During an upgrade, owners of another release may be unable to answer.
        let is_upgraded = |node: &NodeId| {
            self.links.link_to(*node).is_some_and(|link| link.history.other_release().is_none())
        };
        let present = ring.members().keys().copied().filter(|node| self.links.is_present(*node));
        present.max_by_key(is_upgraded)
    }

    /// Whether this node has a log.
    pub(super) fn is_replica(&self) -> bool {
        self.status.own_role() != Role::Observer
    }

    /// The highest level of the ledger that peers have reported.
    pub(super) fn level(&self) -> Level {
        self.transport.level()
    }
}
