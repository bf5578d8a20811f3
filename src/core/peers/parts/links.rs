//! The links to all addresses, which of them lead to a node, and which nodes are reachable.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use foldhash::fast::RandomState;
use parking_lot::Mutex;

use crate::clock::Clock;
use crate::engine::cluster::membership::PRESENT_WITHIN;
use crate::engine::model::grant::{Incarnation, NodeId};
use crate::peers::duplicate_node_id::{self, DuplicateNodeId};
use crate::peers::link::{Link, PeerObservation};
use crate::peers::router_session::RouterSession;

/// Links in the order in which they were added.
pub(in crate::peers) type LinkList = Arc<Vec<Arc<Link>>>;

/// One link for each address. Finding the links to a node takes the same time however many nodes
/// there are, because every message between nodes needs it.
#[derive(Debug)]
pub(in crate::peers) struct Links {
    own: Incarnation,
    clock: Clock,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    all: LinkList,
    by_address: HashMap<String, Arc<Link>>,
    /// The links at which the last answer came from a node, or from a copy of that node.
    by_node: HashMap<NodeId, LinkList, RandomState>,
}

impl Links {
    pub(in crate::peers) fn new(own: Incarnation, clock: Clock) -> Self {
        Self { own, clock, state: Mutex::default() }
    }

    pub(in crate::peers) fn all(&self) -> LinkList {
        Arc::clone(&self.state.lock().all)
    }

    pub(in crate::peers) fn at(&self, address: &str) -> Option<Arc<Link>> {
        self.state.lock().by_address.get(address).cloned()
    }

    /// The links at which the last answer came from `node`, or from a copy of `node`.
    pub(in crate::peers) fn to(&self, node: NodeId) -> LinkList {
        self.state.lock().by_node.get(&node).cloned().unwrap_or_default()
    }

    pub(in crate::peers) fn add(&self, link: Arc<Link>) {
        let mut state = self.state.lock();
        let previous = state.by_address.insert(link.address().to_owned(), Arc::clone(&link));
        debug_assert!(previous.is_none(), "an address has one link");
        Arc::make_mut(&mut state.all).push(link);
    }

    /// Removes the link to `address`, and returns it.
    pub(in crate::peers) fn remove(&self, address: &str) -> Option<Arc<Link>> {
        let mut state = self.state.lock();
        let link = state.by_address.remove(address)?;
        Arc::make_mut(&mut state.all).retain(|other| !Arc::ptr_eq(other, &link));
        state.index(&link, &nodes_at(&link), &BTreeSet::new());
        Some(link)
    }

    /// Records the answer of a peer at `link`, and returns the previous one.
    ///
    /// # Errors
    /// When another run of the same node is reachable at another link.
    pub(in crate::peers) fn record_observation(
        &self,
        link: &Arc<Link>,
        peer: PeerObservation,
    ) -> Result<Option<PeerObservation>, DuplicateNodeId> {
        let mut state = self.state.lock();
        let others = state.by_node.get(&peer.incarnation.node).cloned().unwrap_or_default();
        let before = nodes_at(link);
        let previous = duplicate_node_id::record_observation(&others, link, peer);
        // An answer may arrive just after its address was removed.
        if state.by_address.contains_key(link.address()) {
            state.index(link, &before, &nodes_at(link));
        }
        previous
    }

    /// The last observation of each link, however old, except those of this node itself.
    pub(in crate::peers) fn observations(&self) -> impl Iterator<Item = PeerObservation> {
        let links = self.all();
        let own = self.own.node;
        let peers: Vec<PeerObservation> = links
            .iter()
            .filter_map(|link| link.observation())
            .filter(|peer| peer.incarnation.node != own)
            .collect();
        peers.into_iter()
    }

    /// The recent observations. Their nodes count as reachable.
    pub(in crate::peers) fn reachable(&self) -> impl Iterator<Item = PeerObservation> {
        let now = self.clock.now();
        self.observations().filter(move |peer| now.saturating_since(peer.at) < PRESENT_WITHIN)
    }

    /// The time since `node` was last observed; `None` if it never was.
    pub(in crate::peers) fn silent_for(&self, node: NodeId) -> Option<Duration> {
        let now = self.clock.now();
        let links = self.to(node);
        let answered_at = links.iter().filter_map(|link| link.answered_at(node)).max();
        answered_at.map(|at| now.saturating_since(at))
    }

    /// Whether `node` is this node, or has answered recently.
    pub(in crate::peers) fn is_present(&self, node: NodeId) -> bool {
        node == self.own.node || self.silent_for(node).is_some_and(|silent| silent < PRESENT_WITHIN)
    }

    /// Whether `node` also answers at an earlier address. One frequently pinged address per node is
    /// enough.
    pub(in crate::peers) fn is_redundant(&self, link: &Link, node: NodeId) -> bool {
        let now = self.clock.now();
        let is_recent = |peer: &PeerObservation| {
            peer.incarnation.node == node && now.saturating_since(peer.at) < PRESENT_WITHIN
        };
        let links = self.to(node);
        links
            .iter()
            .take_while(|other| other.address() != link.address())
            .any(|other| other.observed(is_recent))
    }

    /// The link where `node` answered last.
    pub(in crate::peers) fn link_to(&self, node: NodeId) -> Option<Arc<Link>> {
        let links = self.to(node);
        let observed = links.iter().filter_map(|link| Some((link.answered_at(node)?, link)));
        observed.max_by_key(|(at, _)| *at).map(|(_, link)| Arc::clone(link))
    }

    /// The session with `node` over a direct link, if there is one.
    pub(in crate::peers) fn session_with(&self, node: NodeId) -> Option<Arc<RouterSession>> {
        let links = self.to(node);
        links.iter().find_map(|link| link.session().filter(|session| session.node() == node))
    }

    /// Whether a replica serves under a leader that does not answer this node.
    pub(in crate::peers) fn is_cut_from_leader(&self) -> bool {
        let serving = self.reachable().filter(|peer| peer.status.serves);
        serving.filter_map(|peer| peer.status.leader).any(|leader| !self.is_present(leader))
    }

    /// Whether this run of this node has answered at `address`.
    pub(in crate::peers) fn is_own_address(&self, address: &str) -> bool {
        let answer = self.at(address).and_then(|link| link.contact().answer);
        answer.is_some_and(|answer| answer.report.incarnation == self.own)
    }
}

impl State {
    /// Updates the index after the nodes at `link` have changed.
    fn index(&mut self, link: &Arc<Link>, before: &BTreeSet<NodeId>, after: &BTreeSet<NodeId>) {
        for node in after.difference(before) {
            Arc::make_mut(self.by_node.entry(*node).or_default()).push(Arc::clone(link));
        }
        for node in before.difference(after) {
            let Some(links) = self.by_node.get_mut(node) else { continue };
            Arc::make_mut(links).retain(|other| !Arc::ptr_eq(other, link));
            if links.is_empty() {
                self.by_node.remove(node);
            }
        }
    }
}

/// The node that has answered at `link` last, and the node whose id a copy at `link` uses.
fn nodes_at(link: &Link) -> BTreeSet<NodeId> {
    let observed = link.observation().map(|peer| peer.incarnation);
    observed.into_iter().chain(link.duplicate()).map(|incarnation| incarnation.node).collect()
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use super::*;
    use crate::engine::base::time::Timestamp;

    use crate::wire::node_status::NodeStatus;

    fn observation(node: u64, run: u64) -> PeerObservation {
        PeerObservation {
            wall_clock: None,
            incarnation: Incarnation {
                node: NodeId::new(node),
                run: NonZeroU64::new(run).unwrap(),
            },
            cluster: None,
            status: NodeStatus::default(),
            at: Timestamp::ZERO,
            round_trip: Duration::ZERO,
        }
    }

    #[tokio::test]
    async fn finds_the_links_to_a_node() {
        let links = Links::new(observation(1, 1).incarnation, Clock::start());
        let [first, second] = ["first:1", "second:2"].map(|address| {
            links.add(Arc::new(Link::new(address, None)));
            links.at(address).unwrap()
        });
        let to = |node| {
            let found = links.to(NodeId::new(node));
            found.iter().map(|link| link.address().to_owned()).collect::<Vec<_>>()
        };
        assert!(to(7).is_empty());

        links.record_observation(&first, observation(7, 1)).unwrap();
        links.record_observation(&first, observation(7, 1)).unwrap();
        assert_eq!(to(7), ["first:1"]);
        links.record_observation(&second, observation(7, 1)).unwrap();
        assert_eq!(to(7), ["first:1", "second:2"]);

        // Another node at the same address, and a copy of that node.
        links.record_observation(&second, observation(8, 1)).unwrap();
        assert_eq!((to(7), to(8)), (vec!["first:1".into()], vec!["second:2".into()]));
        links.record_observation(&first, observation(8, 2)).unwrap_err();
        assert_eq!(
            (to(7), to(8)),
            (vec!["first:1".into()], vec!["second:2".into(), "first:1".into()])
        );

        links.remove("first:1").unwrap();
        assert_eq!((to(7).len(), to(8).len(), links.all().len()), (0, 1, 1));
        links.record_observation(&first, observation(7, 1)).unwrap();
        assert!(to(7).is_empty(), "its address was removed");
    }
}
