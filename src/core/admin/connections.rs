//! Queries for connections of the whole cluster. Any node can answer them.

use futures_util::future::BoxFuture;
use futures_util::future::join_all;

use super::{Admin, AdminError, CLUSTER_TIMEOUT};
use crate::engine::model::grant::{NodeId, ShardId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::shard::ConnectionReport;
use crate::events;
use crate::owner::{AdminQuery, AdminReply};

/// No node that could answer has replied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct NoAnswer;

/// The busiest connections of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopConnections {
    /// The busiest first, each with the node that owns it.
    pub connections: Vec<(NodeId, ConnectionReport)>,
    /// Owners that did not answer within a second. Their connections are missing.
    pub missing: Vec<NodeId>,
}

impl Admin {
    /// Returns the busiest connections of all nodes: those with the most waiting requests first,
    /// then paused ones, even if they are idle, then those with the highest utilization. Each node
    /// visits its connections in small groups, so one that moves or changes meanwhile may be
    /// missed.
    pub async fn top_connections(&self, top: usize) -> TopConnections {
        let owners: Vec<NodeId> =
            self.parts().consensus.ledger().ring().borrow().members().keys().copied().collect();
        let answers = owners
            .iter()
            .map(|&node| async move { (node, self.query(node, AdminQuery::Busiest(top)).await) });
        let mut top_connections = TopConnections::default();
        for (node, answer) in join_all(answers).await {
            match answer {
                Ok(AdminReply::Connections(found)) => top_connections
                    .connections
                    .extend(found.into_iter().map(|report| (node, report))),
                Ok(_) | Err(NoAnswer) => top_connections.missing.push(node),
            }
        }
        top_connections.connections.sort_by_cached_key(|(_, report)| report.rank());
        top_connections.connections.truncate(top);
        top_connections
    }

    /// Returns the state of a connection, or of one of its scopes, and the node that owns it. The
    /// report of an unused one is empty.
    ///
    /// # Errors
    /// When the connection has no owner, or its owner does not answer.
    pub async fn connection(
        &self,
        key: &ConnectionKey,
    ) -> Result<(NodeId, ConnectionReport), AdminError> {
        let no_quorum = |_| AdminError::NoQuorum { waited: CLUSTER_TIMEOUT };
        let owner = self.parts().consensus.ledger().ring().borrow().owner(key);
        let ShardId { node, .. } = owner.ok_or(NoAnswer).map_err(no_quorum)?;
        let reply = self.query(node, AdminQuery::Connection(key.clone())).await;
        let found = match reply.map_err(no_quorum)? {
            AdminReply::Connections(mut found) => found.pop(),
            AdminReply::Policies(_)
            | AdminReply::Allocation(_)
            | AdminReply::Resources(_)
            | AdminReply::Files(_)
            | AdminReply::Export(_)
            | AdminReply::Queue(_)
            | AdminReply::Survey(_)
            | AdminReply::Reach(_)
            | AdminReply::Holders(_)
            | AdminReply::Waiters(_) => None,
        };
        Ok((node, found.unwrap_or_else(|| ConnectionReport::unused(key.clone()))))
    }

    /// Sends a query to a node, which may be this one. Boxed, so that it is compiled only once.
    pub(super) fn query(
        &self,
        node: NodeId,
        query: AdminQuery,
    ) -> BoxFuture<'_, Result<AdminReply, NoAnswer>> {
        Box::pin(async move {
            if node == self.parts().consensus.node() {
                return Ok(self.parts().responder.answer(query).await);
            }
            let peers = self.parts().peers.clone().ok_or(NoAnswer)?;
            peers.admin_query(node, &query).await.map_err(|error| {
                events::debug!(%error, "a node did not answer an operator's query");
                NoAnswer
            })
        })
    }

    /// Answers a query on this node if it has the log, and otherwise on the first replica that
    /// replies.
    pub(super) async fn query_replica(&self, query: AdminQuery) -> Result<AdminReply, NoAnswer> {
        let ring = self.parts().consensus.ledger().ring().borrow().clone();
        if self.parts().peers.is_none() || ring.has(self.parts().consensus.node()) {
            return Ok(self.parts().responder.answer(query).await);
        }
        for node in ring.members().keys() {
            if let Ok(reply) = self.query(*node, query.clone()).await {
                return Ok(reply);
            }
        }
        Err(NoAnswer)
    }
}
