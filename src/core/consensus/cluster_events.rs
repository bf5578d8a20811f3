//! Logs and keeps changes of the cluster as this node sees them: leaders, replicas and owners.

use std::collections::BTreeSet;

use super::Consensus;
use super::timeline::{ClusterEvent, Timeline};
use crate::engine::model::grant::NodeId;
use crate::engine::model::ring::Ring;
use crate::events;
use crate::telemetry;

/// The state that was last logged.
#[derive(Debug)]
struct LastLogged<N> {
    name_of: N,
    term: u64,
    leader: Option<NodeId>,
    voters: BTreeSet<NodeId>,
    learners: BTreeSet<NodeId>,
    members: BTreeSet<NodeId>,
}

impl Consensus {
    /// Logs elections and changes of the replicas and the ring, and counts elections. Runs until it
    /// is dropped. `name_of` returns the name of a node, if that is known.
    pub(crate) fn log_cluster_events(
        &self,
        timeline: Timeline,
        name_of: impl Fn(NodeId) -> Option<String> + Send + 'static,
    ) -> impl Future<Output = ()> + Send + 'static {
        let mut raft = self.roles.clone();
        let mut rings = self.ledger.ring();
        let elections = telemetry::ELECTIONS.counter();
        let first = raft.borrow().term;
        let voters = Default::default();
        let mut last = LastLogged {
            name_of,
            term: first,
            leader: Default::default(),
            voters,
            learners: Default::default(),
            members: Default::default(),
        };
        raft.mark_changed();
        rings.mark_changed();
        async move {
            loop {
                // Both are cancel-safe.
                let changed = tokio::select! {
                    changed = raft.changed() => changed,
                    changed = rings.changed() => changed,
                };
                if changed.is_err() {
                    return;
                }
                {
                    let server = raft.borrow_and_update();
                    let term = server.term;
                    elections.increment(term.saturating_sub(last.term));
                    last.log_leader(term, server.leader, &timeline);
                    let membership = server.membership.membership();
                    let voters = membership.voter_ids().map(NodeId::new).collect();
                    last.log_replicas(
                        voters,
                        membership.non_write_voter_ids().map(NodeId::new).collect(),
                    );
                }
                last.log_members(&rings.borrow_and_update(), &timeline);
            }
        }
    }
}

impl<N: Fn(NodeId) -> Option<String>> LastLogged<N> {
    fn log_leader(&mut self, term: u64, leader: Option<NodeId>, timeline: &Timeline) {
        if let Some(leader) = leader.filter(|_| (term, leader) != (self.term, self.leader)) {
            let name = (self.name_of)(leader);
            events::info!(term, %leader, name, "a leader was elected");
            timeline.add(ClusterEvent::Elected(leader, term));
        } else if leader.is_none() && self.leader.is_some() && term > self.term {
            timeline.add(ClusterEvent::NoLeader);
        }
        self.term = term;
        self.leader = leader;
    }

    fn log_replicas(&mut self, voters: BTreeSet<NodeId>, learners: BTreeSet<NodeId>) {
        if (&voters, &learners) != (&self.voters, &self.learners) {
            events::info!(
                voters = %list(&voters),
                learners = %list(&learners),
                voter_names = self.names(&voters),
                learner_names = self.names(&learners),
                "the replicas of the log have changed"
            );
            self.voters = voters;
            self.learners = learners;
        }
    }

    fn log_members(&mut self, ring: &Ring, timeline: &Timeline) {
        let members: BTreeSet<NodeId> = ring.members().keys().copied().collect();
        if members != self.members {
            let joined = list(members.difference(&self.members));
            let left = list(self.members.difference(&members));
            events::info!(
                epoch = ring.epoch().0.0,
                members = %list(&members),
                %joined,
                %left,
                joined_names = self.names(members.difference(&self.members)),
                left_names = self.names(self.members.difference(&members)),
                "the owners of connections have changed"
            );
            // The first ring shows who is there, not who has come.
            let joined = members.difference(&self.members).filter(|_| !self.members.is_empty());
            for node in joined {
                timeline.add(ClusterEvent::Joined(*node));
            }
            for node in self.members.difference(&members) {
                timeline.exits().left(*node, ring.epoch());
                timeline.add(ClusterEvent::Left(*node));
            }
            self.members = members;
        }
    }

    /// The names of `nodes`, with the id in place of an unknown one. `None` if there are no nodes.
    fn names<'a>(&self, nodes: impl IntoIterator<Item = &'a NodeId>) -> Option<String> {
        let name = |node: &NodeId| (self.name_of)(*node).unwrap_or_else(|| node.to_string());
        let names: Vec<String> = nodes.into_iter().map(name).collect();
        (!names.is_empty()).then(|| names.join(", "))
    }
}

fn list<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    nodes.into_iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}
