//! Reaches an owner through a third node while the direct link is cut.
//!
//! ```text
//!   router ──► replica that reaches both ──► owner          (`forwarding` is the middle part)
//! ```
//!
//! Neither node is at fault for a cut link, so the leader marks neither down. Sessions and the
//! calls for operators take the detour. Pings and Raft never do, so the failure detector and
//! healing judge only direct links.
//!
//! Promises: a detour lasts only while there is no direct session.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::link::{Link, PeerObservation};
use super::parts::changes::Changes;
use super::parts::links::Links;
use super::parts::names::NodeNames;
use super::parts::own_node::OwnNode;
use super::parts::own_status::OwnStatus;
use super::session_runner::SessionRunner;
use super::{Parts, RouterSession};
use crate::engine::cluster::membership::{PING_INTERVAL_REPLICA, Role};
use crate::engine::model::grant::NodeId;
use crate::engine::model::ring::Ring;
use crate::opaque::OpaqueArc;
use crate::{clock, events};

/// How long it takes at most to notice that an owner has fallen silent, or that a detour has
/// failed.
const CHECK_INTERVAL: Duration = PING_INTERVAL_REPLICA;

/// The sessions that lead through another node, by their owners. An entry is `None` while its
/// session starts.
#[derive(Debug, Default)]
pub(super) struct Detours {
    sessions: Mutex<BTreeMap<NodeId, Option<Arc<RouterSession>>>>,
}

impl Detours {
    pub(super) fn session_with(&self, owner: NodeId) -> Option<Arc<RouterSession>> {
        self.sessions.lock().get(&owner)?.clone()
    }

    pub(super) fn end_all(&self) {
        for session in std::mem::take(&mut *self.sessions.lock()).into_values().flatten() {
            session.end();
        }
    }
}

/// Chooses the node through which a detour leads.
#[derive(Debug, Clone)]
pub(super) struct DetourFinder {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
}

impl DetourFinder {
    pub(super) fn new(parts: &Parts) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
        }
    }

    /// The link to a replica that can forward messages to `node`. `None` if `node` answers itself.
    pub(super) fn link_towards(&self, node: NodeId) -> Option<Arc<Link>> {
        if self.links.is_present(node) {
            return None;
        }
        let cluster = Some(self.own.cluster());
        let can_forward = |peer: &PeerObservation| {
            peer.cluster == cluster
                && self.status.role_of(peer.incarnation.node) != Role::Observer
                && peer.status.vitals.as_ref().is_some_and(|own| !own.unreachable.contains(&node))
        };
        let quickest =
            self.links.reachable().filter(can_forward).min_by_key(|peer| peer.round_trip)?;
        self.links.link_to(quickest.incarnation.node)
    }
}

/// Starts and ends the sessions that lead through another node.
pub(crate) struct DetourLoop {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    changes: Arc<Changes>,
    detours: Arc<Detours>,
    names: NodeNames,
    detour_finder: DetourFinder,
    session_runner: SessionRunner,
    rings: watch::Receiver<Arc<Ring>>,
}

impl DetourLoop {
    pub(crate) fn new(parts: &Parts, rings: watch::Receiver<Arc<Ring>>) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            changes: Arc::clone(&parts.changes),
            detours: Arc::clone(&parts.detours),
            names: parts.names.clone(),
            detour_finder: DetourFinder::new(parts),
            session_runner: SessionRunner::new(parts),
            rings,
        }
    }

    /// Keeps a session with each owner that only other nodes reach. Runs until it is dropped.
    pub(crate) fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let mut running = FuturesUnordered::new();
            loop {
                let ring = Arc::clone(&self.rings.borrow());
                for &owner in ring.members().keys() {
                    let mut detours = self.detours.sessions.lock();
                    if detours.contains_key(&owner) || self.links.session_with(owner).is_some() {
                        continue;
                    }
                    if let Some(link) = self.detour_finder.link_towards(owner) {
                        detours.insert(owner, None);
                        running.push(self.run_detour(link, owner, self.rings.clone()));
                    }
                }
                let until_next_check = async {
                    while running.next().await.is_some() {}
                    std::future::pending::<()>().await;
                };
                clock::timeout(clock::until_tick(CHECK_INTERVAL), until_next_check).await.ok();
            }
        })
    }

    /// Runs a session through the node at `link` until it fails or is no longer needed.
    async fn run_detour(
        &self,
        link: Arc<Link>,
        owner: NodeId,
        mut rings: watch::Receiver<Arc<Ring>>,
    ) {
        debug_assert_ne!(owner, self.own.node(), "a node always reaches itself");
        let detours = &self.detours.sessions;
        let session = self.session_runner.new_session(owner);
        let on_start = || {
            events::warn!(
                node = %owner,
                name = self.names.of(owner),
                through = link.address(),
                "this node has no link to an owner, so it calls through another node; check the \
                 network"
            );
            detours.lock().insert(owner, Some(Arc::clone(&session)));
        };
        // The owner ends this session when a direct session begins.
        tokio::select! {
            ended = self.session_runner.run(&link, &session, on_start) => {
                if let Err(status) = ended {
                    events::debug!(node = %owner, %status, "lost a session through another node");
                }
            }
            _ = rings.wait_for(|ring| !ring.has(owner)) => {}
        }
        detours.lock().remove(&owner);
        session.end();
        self.changes.notify();
    }
}
