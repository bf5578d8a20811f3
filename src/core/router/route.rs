//! Finds the owner of a connection in the node's current cluster.

use std::sync::Arc;

use tokio::sync::watch;

use super::Router;
use super::pending_acquire::{Owner, OwnerRef, Unanswered};
use crate::consensus::proposer::Proposer;
use crate::engine::model::grant::{Epoch, ShardId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::ring::Ring;
use crate::opaque::OpaqueArc;
use crate::owner::OwnersHandle;
use crate::peers::PeerSessions;

/// Everything that the router needs to reach the owners of one cluster. A route ends with the
/// node's run in that cluster.
#[derive(Debug, Clone)]
pub(crate) struct Route {
    pub owners: OwnersHandle,
    pub ring: watch::Receiver<Arc<Ring>>,
    pub sessions: PeerSessions,
    pub proposer: Proposer,
}

impl Route {
    pub(super) fn epoch(&self) -> Epoch {
        self.ring.borrow().epoch()
    }

    /// Returns the connection's owner, if a request can be sent to the owner immediately.
    pub(super) fn reachable_owner(&self, key: &ConnectionKey) -> Option<Owner> {
        let owner = self.ring.borrow().owner(key);
        self.local_owner(owner).or_else(|| self.sessions.with(owner?.node).map(Owner::Remote))
    }

    fn local_owner(&self, owner: Option<ShardId>) -> Option<Owner> {
        owner.and_then(|id| self.owners.shard(id).map(|shard| Owner::Local(id, shard)))
    }

    /// Waits until the ring has an owner for the connection, and this node can reach that owner.
    /// Returns `None` if the route has ended.
    pub(super) async fn await_owner(&self, key: &ConnectionKey) -> Option<Owner> {
        let mut ring = self.ring.clone();
        loop {
            ring.has_changed().ok()?;
            let owner = ring.borrow_and_update().owner(key);
            if let Some(owner) = self.local_owner(owner) {
                return Some(owner);
            }
            let session = async {
                match owner {
                    Some(id) => self.sessions.wait_for(id.node).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                session = session => return Some(Owner::Remote(session)),
                changed = ring.changed() => changed.ok()?,
            }
        }
    }

    /// Waits until this node has applied the ring of `epoch`, which another node has reported, or
    /// until the route has ended.
    pub(super) async fn await_ring(&self, epoch: Epoch) {
        drop(self.ring.clone().wait_for(|ring| ring.epoch() >= epoch).await);
    }
}

impl Router {
    /// The current route.
    pub(super) fn route(&self) -> OpaqueArc<Route> {
        OpaqueArc::clone(&self.routes.borrow())
    }

    /// Switches to the node's next cluster. Waiting requests move to that cluster with their ages.
    pub(crate) fn switch_to(&self, route: Route) {
        self.routes.send_replace(OpaqueArc::new(route));
    }

    /// Replaces an ended route by the next route. If the node has stopped instead, the wait never
    /// ends, so callers must also wait for [`Self::stopped`].
    pub(super) async fn replace_ended(&self, route: &mut OpaqueArc<Route>) {
        let mut routes = self.routes.subscribe();
        // The channel cannot close, because `self` has its sender.
        drop(routes.wait_for(|next| !OpaqueArc::ptr_eq(next, route)).await);
        *route = self.route();
    }

    /// Waits for the connection's owner according to the newest ring. If `route` has ended,
    /// replaces `route` by the route that leads to the owner.
    pub(super) async fn await_owner(
        &self,
        route: &mut OpaqueArc<Route>,
        key: &ConnectionKey,
    ) -> Owner {
        loop {
            if let Some(owner) = route.await_owner(key).await {
                return owner;
            }
            self.replace_ended(route).await;
        }
    }

    /// Waits for the owner that takes over from an owner that has not answered.
    pub(super) async fn next_owner(
        &self,
        route: &mut OpaqueArc<Route>,
        key: &ConnectionKey,
        previous: OwnerRef,
        unanswered: Unanswered,
    ) -> Owner {
        match (unanswered, previous) {
            (Unanswered::Ended, OwnerRef::Local(id, shard)) => {
                if let Some(next) = route.owners.clone().successor(id, &shard).await {
                    return Owner::Local(id, next);
                }
                self.replace_ended(route).await;
            }
            (Unanswered::NotOwner(epoch), _) => route.await_ring(epoch).await,
            (Unanswered::Ended | Unanswered::Moved, _) => {}
        }
        self.await_owner(route, key).await
    }
}
