//! The state of the whole cluster, and the queue of one connection.

use futures_util::future::join_all;

use super::connections::NoAnswer;
use super::{Admin, AdminError, CLUSTER_TIMEOUT};
use crate::engine::model::grant::NodeId;
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::shard::{ConnectionReport, HolderReport, QueuePage, QueueReport};
use crate::owner::{AdminQuery, AdminReply, Listing, Survey};

impl Admin {
    /// Returns a page of the requests that wait for a connection.
    ///
    /// # Errors
    /// When the connection's owner does not answer.
    #[doc(hidden)]
    pub async fn queue(
        &self,
        key: &ConnectionKey,
        page: QueuePage,
    ) -> Result<QueueReport, AdminError> {
        let no_answer = AdminError::NoQuorum { waited: CLUSTER_TIMEOUT };
        let Some((owner, _)) = self.owner(key) else { return Err(no_answer) };
        match self.query(owner, AdminQuery::Queue(Some((key.clone(), page)))).await {
            Ok(AdminReply::Queue(Some(report))) => Ok(report),
            Ok(_) | Err(NoAnswer) => Err(no_answer),
        }
    }

    /// Returns the calls that hold the places in a report of this owner. `None` if the owner does
    /// not answer.
    #[doc(hidden)]
    pub async fn holders(
        &self,
        owner: NodeId,
        report: &ConnectionReport,
    ) -> Option<Vec<HolderReport>> {
        if !has_held_places(report) {
            return Some(Vec::new());
        }
        let reply = self.query(owner, AdminQuery::Holders(Some(report.key.clone()))).await;
        if let Ok(AdminReply::Holders(holders)) = reply { holders } else { None }
    }

    /// Asks each owner and this node for a survey. That of a node which does not answer is `None`.
    #[doc(hidden)]
    pub async fn surveys(&self, listing: &Listing) -> Vec<(NodeId, Option<Survey>)> {
        let replies =
            self.ask_owners_and_self(AdminQuery::Survey(listing.clone())).await.into_iter();
        let survey =
            |reply| if let Some(AdminReply::Survey(survey)) = reply { Some(*survey) } else { None };
        replies.map(|(node, reply)| (node, survey(reply))).collect()
    }

    /// The id of a node for a text, followed by its name if that is known. The node may have left.
    #[doc(hidden)]
    #[must_use]
    pub fn describe_node(&self, node: NodeId) -> String {
        self.parts().names.describe(node)
    }

    /// The name of a node, if that is known. The node may have left.
    #[doc(hidden)]
    #[must_use]
    pub fn node_name(&self, node: NodeId) -> Option<String> {
        self.parts().names.of(node)
    }

    /// The number of requests that wait at all owners which answer.
    #[doc(hidden)]
    pub async fn all_waiters(&self) -> usize {
        let replies = self.ask_owners_and_self(AdminQuery::Waiters(())).await.into_iter();
        let count = |reply| if let Some(AdminReply::Waiters(count)) = reply { count } else { 0 };
        replies.map(|(_, reply)| count(reply)).sum()
    }

    async fn ask_owners_and_self(&self, query: AdminQuery) -> Vec<(NodeId, Option<AdminReply>)> {
        let parts = self.parts();
        let mut nodes: Vec<NodeId> =
            parts.consensus.ledger().ring().borrow().members().keys().copied().collect();
        if !nodes.contains(&parts.consensus.node()) {
            nodes.push(parts.consensus.node());
        }
        let query = &query;
        let ask = |node| async move { self.query(node, query.clone()).await.ok() };
        nodes.iter().copied().zip(join_all(nodes.iter().copied().map(ask)).await).collect()
    }
}

fn has_held_places(report: &ConnectionReport) -> bool {
    let of_scopes = report.scopes().blocking.iter().flat_map(|scope| &scope.limits);
    report.limits.iter().chain(of_scopes).any(|(limit, used)| limit.is_concurrent() && *used > 0)
}
