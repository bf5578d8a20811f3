//! The loop that updates this node's status and its contact with a majority.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::Parts;
use super::follow::lacks_log;
use super::parts::links::Links;
use super::parts::newcomer::Newcomer;
use super::parts::own_node::OwnNode;
use super::parts::own_status::OwnStatus;
use super::parts::quorum::QuorumWatch;
use super::parts::shutdown::Shutdown;
use crate::clock;
use crate::consensus::Consensus;
use crate::engine::cluster::membership::{Leader, NodeRights, PING_INTERVAL_REPLICA, Role};
use crate::opaque::OpaqueArc;

/// How often this node updates its status, unless Raft's state changes before.
const STATUS_INTERVAL: Duration = Duration::from_millis(100);

/// Derives this node's status and rights from consensus and from the reports of its peers.
pub(crate) struct StatusLoop {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    quorum: Arc<QuorumWatch>,
    shutdown: Arc<Shutdown>,
    newcomer: Arc<Newcomer>,
    consensus: Arc<Consensus>,
    /// Whether this node may own connections.
    may_own: watch::Sender<bool>,
}

impl StatusLoop {
    pub(crate) fn new(
        parts: &Parts,
        consensus: Arc<Consensus>,
        may_own: watch::Sender<bool>,
    ) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            quorum: Arc::clone(&parts.quorum),
            shutdown: Arc::clone(&parts.shutdown),
            newcomer: Arc::clone(&parts.newcomer),
            consensus,
            may_own,
        }
    }

    /// Keeps the reported status up to date, and sets `may_own`. Only a replica that has applied
    /// the log entry which made it one may own connections. Runs until it is dropped.
    pub(crate) async fn run(self) {
        let mut raft_changes = self.consensus.raft_changes();
        let mut is_handing_over = self.shutdown.watch_handover();
        loop {
            let by_log = self.consensus.known_replicas();
            // A membership from an uncommitted entry is not reported. The entry may be truncated,
            // or may need the disk of a node that would learn from the report that it may leave.
            self.status.learn(
                by_log.as_ref().filter(|(_, is_applied)| *is_applied).map(|(known, _)| known),
            );
            let rights =
                NodeRights::of(self.own.node(), self.status.get().known.as_ref(), by_log.as_ref());
            let own = self.consensus.raft_status();
            let reports_quorum = |node| {
                self.links
                    .reachable()
                    .any(|peer| peer.incarnation.node == node && peer.status.serves)
            };
            let serves = rights.serves(match own.leader {
                _ if own.is_leader => Leader::Own {
                    has_quorum: self.consensus.leads() && self.consensus.has_mandate(),
                },
                Some(leader) => Leader::Other { serves: reports_quorum(leader) },
                None => Leader::Unknown,
            });
            // An observer has no log. The replicas report to it whether they have a quorum.
            let is_observer = rights.role == Role::Observer;
            let relies_on_peers =
                is_observer || lacks_log(&self.status, &self.links, &self.consensus);
            if serves || (relies_on_peers && self.links.reachable().any(|peer| peer.status.serves))
            {
                self.quorum.record_contact();
            }
            self.quorum.update_isolation();
            // Ends the wait of a new node, even if its readiness is never queried.
            self.newcomer.awaits_voters();
            let level = self.consensus.ledger().level();
            // Without a quorum, the cluster cannot do without these replicas.
            let reverted = if own.is_leader && serves {
                self.consensus.reverted_replicas()
            } else {
                BTreeSet::new()
            };
            let leader = own.leader.filter(|_| !is_observer);
            self.status.set_consensus(leader, serves, level, reverted);
            self.consensus.allow_elections(rights.may_campaign);
            let may = rights.may_own && !*is_handing_over.borrow_and_update();
            self.may_own.send_if_modified(|current| std::mem::replace(current, may) != may);
            // In a steady state, the status is needed only as often as pings report it.
            let is_steady = serves && may && by_log.is_some_and(|(_, is_applied)| is_applied);
            let interval = if is_steady { PING_INTERVAL_REPLICA } else { STATUS_INTERVAL };
            // Both branches are cancel-safe.
            tokio::select! {
                () = raft_changes.wait(clock::until_tick(interval)) => {}
                // A node that drains would otherwise join the ring again as soon as it has left it.
                Ok(()) = is_handing_over.changed() => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;
    use std::sync::atomic::{AtomicU32, Ordering};

    use futures_util::FutureExt as _;

    use super::*;
    use crate::clock::Clock;
    use crate::config::Storage;
    use crate::consensus;
    use crate::consensus::exits::Exits;
    use crate::consensus::transport::{CallFuture, CallKind, NoTransport, Transport};
    use crate::engine::cluster::founding::Founding;
    use crate::engine::model::grant::{ClusterId, Incarnation, NodeId};
    use crate::peers::Peers;

    const OWN: NodeId = NodeId::new(1);

    /// Peers that never answer, and count the requests for their votes.
    #[derive(Debug, Default)]
    struct SilentPeers(AtomicU32);

    impl Transport for SilentPeers {
        fn call(
            &self,
            to: NodeId,
            kind: CallKind,
            body: Vec<u8>,
            within: Duration,
        ) -> CallFuture<'_> {
            self.0.fetch_add(1, Ordering::Relaxed);
            NoTransport.call(to, kind, body, within)
        }
    }

    /// A node that has founded a cluster of these voters.
    async fn founded(
        voters: BTreeSet<NodeId>,
        others: Arc<SilentPeers>,
    ) -> (Peers, Arc<Consensus>) {
        let clock = Clock::start();
        let opened = consensus::open(&Storage::Memory, Some(OWN), clock).await.unwrap();
        let run = Incarnation { node: OWN, run: NonZeroU64::MIN };
        let identity = Arc::clone(opened.identity());
        let address = "127.0.0.1:1".to_owned();
        let peers = Peers::new(run, identity, clock, address, None, Exits::new(clock));
        let consensus = Consensus::start(opened, others, clock).await.unwrap();
        consensus.found(&Founding { cluster: ClusterId(7), voters }).await.unwrap();
        (peers, Arc::new(consensus))
    }

    fn status_loop(
        peers: &Peers,
        consensus: &Arc<Consensus>,
        may_own: &watch::Sender<bool>,
    ) -> StatusLoop {
        StatusLoop::new(peers.parts(), Arc::clone(consensus), may_own.clone())
    }

    #[tokio::test]
    async fn a_node_that_hands_over_may_own_nothing_from_then_on() {
        let (peers, consensus) = founded(BTreeSet::from([OWN]), Arc::default()).await;
        let (sender, mut may_own) = watch::channel(false);
        let mut status_loop = Box::pin(status_loop(&peers, &consensus, &sender).run());
        tokio::select! {
            () = &mut status_loop => {}
            allowed = may_own.wait_for(|may| *may) => drop(allowed.unwrap()),
        }
        peers.hand_over();
        // No timer ends meanwhile.
        status_loop.now_or_never();
        assert!(!*may_own.borrow());
        consensus.shutdown().await;
    }

    #[cfg(feature = "server")]
    #[tokio::test]
    async fn a_node_that_never_had_a_majority_becomes_isolated() {
        let (peers, consensus) =
            founded(BTreeSet::from([OWN, NodeId::new(2)]), Arc::default()).await;
        let may_own = watch::Sender::new(false);
        let mut status_loop = Box::pin(status_loop(&peers, &consensus, &may_own).run());
        (&mut status_loop).now_or_never();
        assert_eq!(peers.isolated().now_or_never(), None);
        let timeout = crate::peers::QUORUM_TIMEOUT * 5;
        tokio::select! {
            () = status_loop => unreachable!("the loop never ends"),
            result = clock::timeout(timeout, peers.isolated()) => result.unwrap(),
        }
        consensus.shutdown().await;
    }

    /// A draining voter that trusts uncommitted membership leaves while it still counts for the
    /// majority (simulator, seed 142).
    #[tokio::test]
    async fn uncommitted_replicas_hold_elections_but_are_not_reported() {
        // The other voter does not run, so nothing is ever committed.
        let others = Arc::<SilentPeers>::default();
        let (peers, consensus) =
            founded(BTreeSet::from([OWN, NodeId::new(2)]), Arc::clone(&others)).await;
        let (known, is_applied) = consensus.known_replicas().unwrap();
        assert_eq!((known.replicas.role(OWN), is_applied), (Role::Voter, false));
        consensus.allow_elections(false);
        let may_own = watch::Sender::new(false);
        let starts_elections = async {
            while others.0.load(Ordering::Relaxed) < 3 {
                clock::sleep(STATUS_INTERVAL).await;
            }
        };
        tokio::select! {
            () = status_loop(&peers, &consensus, &may_own).run() => {}
            result = clock::timeout(Duration::from_secs(10), starts_elections) => result.unwrap(),
        }
        assert_eq!((peers.parts.status.get().known, *may_own.borrow()), (None, false));
        consensus.shutdown().await;
    }
}
