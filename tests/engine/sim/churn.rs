//! Membership changes during a run: nodes join, are drained, or are lost for good with their disks.
//! Each run has as many as its cluster tolerates.

use std::collections::BTreeSet;

use rand::RngExt as _;
use turnstile_engine::model::rate::RateLimit;

use crate::sim::call::CallOutcome;
use crate::sim::clock::{MILLISECOND, Moment, SECOND};
use crate::sim::log::Log;
use crate::sim::scenario::{Connection, Severity};
use crate::sim::world::{Event, World};

/// A change of the set of nodes.
#[derive(Debug, Clone, Copy)]
pub enum ChurnEvent {
    /// A new node with an empty log starts.
    Join,
    /// An operator drains a node.
    Drain,
    /// A node is killed and its disk is lost.
    Lose,
    /// The process of a drained node exits: its index and its run.
    Exit(usize, u64),
}

fn limits_concurrency(connection: &Connection) -> bool {
    let mut limits = connection.accounts().flat_map(|account| account.limits.iter().flatten());
    limits.any(RateLimit::is_concurrent)
}

impl World {
    /// Draws the changes of this run and their times. Enough nodes join that some become observers.
    pub fn schedule_churn(&mut self) {
        let joins = 6 - self.scenario.founders + self.random.random_range(0..=1);
        for _ in 0..joins {
            self.churn_between(SECOND / 2, 6 * SECOND, ChurnEvent::Join);
        }
        for _ in 0..self.random.random_range(1..=2) {
            self.churn_between(4 * SECOND, 18 * SECOND, ChurnEvent::Drain);
        }
        if self.scenario.severity == Severity::Rough {
            self.churn_between(5 * SECOND, 18 * SECOND, ChurnEvent::Lose);
        } else if self.scenario.connections.iter().any(limits_concurrency) {
            self.schedule_rollout();
        }
    }

    /// Replaces one node after the other. A connection rarely moves just when it has an unused
    /// place, and only runs without failures can show that such a place is wasted.
    fn schedule_rollout(&mut self) {
        for at in (6..18).step_by(2).map(|second| second * SECOND) {
            self.churn_between(at - SECOND, at, ChurnEvent::Join);
            self.churn_between(at, at + SECOND, ChurnEvent::Drain);
        }
    }

    fn churn_between(&mut self, first: Moment, last: Moment, event: ChurnEvent) {
        let after = self.random.random_range(first..=last);
        let is_change = !matches!(event, ChurnEvent::Exit(..));
        if is_change && self.changes == self.scenario.size.changes {
            return;
        }
        self.changes += usize::from(is_change);
        self.pending_churn += 1;
        self.schedule(after, Event::Churn(event));
    }

    pub fn churn_within(&mut self, longest: Moment, event: ChurnEvent) {
        self.churn_between(MILLISECOND, longest, event);
    }

    pub fn apply_churn(&mut self, event: ChurnEvent) {
        self.pending_churn -= 1;
        match event {
            ChurnEvent::Join => self.add(Log::new(self.nodes.len())),
            ChurnEvent::Drain => self.request_drain(),
            ChurnEvent::Lose => self.lose_node(),
            ChurnEvent::Exit(n, run) if self.is_running(n, run) => self.exit_drained(n),
            // It was killed after it was drained. A node that restarted meanwhile is drained again.
            ChurnEvent::Exit(n, _) if !self.nodes[n].is_up => self.remove_for_good(n),
            ChurnEvent::Exit(..) => {}
        }
    }

    /// Drains a node: the leader in one case of three. Half of the nodes have a grace period first.
    fn request_drain(&mut self) {
        let leads = |n: &usize| self.nodes[*n].log.leads();
        let stays = |n: &usize| self.nodes[*n].is_up && !self.nodes[*n].drain_requested;
        let is_one_lost = self.recorder.coverage.lost > 0;
        let tolerates = |n: &usize| !is_one_lost || self.has_majority_without(*n);
        let staying: Vec<usize> = (0..self.nodes.len()).filter(stays).filter(tolerates).collect();
        let leader = staying.iter().copied().find(leads);
        let any = staying.get(self.random.random_range(0..staying.len().max(1))).copied();
        let is_leader = self.random.random_ratio(1, 3);
        match leader.filter(|_| is_leader).or(any) {
            Some(n) => {
                self.tell(None, || format!("node {n} is drained"));
                self.nodes[n].drain_requested = true;
                if n % 2 == 1 {
                    self.nodes[n].is_stopping = true;
                    self.nodes[n].next_drain = self.now + self.now % (2 * SECOND);
                }
            }
            None => self.churn_within(SECOND, ChurnEvent::Drain),
        }
    }

    /// Kills a node for good if the cluster tolerates it, and schedules a replacement.
    fn lose_node(&mut self) {
        let candidates: Vec<usize> =
            (0..self.nodes.len()).filter(|&n| self.can_be_lost(n)).collect();
        if candidates.is_empty() {
            return self.churn_within(SECOND, ChurnEvent::Lose);
        }
        let n = candidates[self.random.random_range(0..candidates.len())];
        self.tell(None, || format!("node {n} is lost with its disk"));
        self.recorder.coverage.lost += 1;
        self.remove_for_good(n);
        self.churn_within(3 * SECOND, ChurnEvent::Join);
    }

    /// Whether the cluster tolerates the loss of this node and its disk.
    fn can_be_lost(&self, n: usize) -> bool {
        let node = &self.nodes[n];
        !node.is_removed
            && !node.drain_requested
            && self.has_majority_without(n)
            && self.can_elect_without(n)
    }

    /// Whether a majority of the voters stays without this node, in every configuration that may be
    /// in force. While one of three voters is drained, the others may have to agree on that.
    fn has_majority_without(&self, n: usize) -> bool {
        let stays = |voter: usize| {
            let node = &self.nodes[voter];
            voter != n && !node.is_removed && !node.drain_requested
        };
        let from = self.recorder.membership.last_index();
        let logs = self.living().map(|living| &self.nodes[living].log);
        logs.flat_map(|log| log.configurations_from(from)).all(|known| known.has_majority(stays))
    }

    /// Whether another node could be elected if all but this one were connected. Entries that were
    /// never committed may be on so few disks that only their leader can still be elected.
    fn can_elect_without(&self, n: usize) -> bool {
        let others: Vec<usize> = self.living().filter(|&other| other != n).collect();
        others.iter().any(|&candidate| {
            let log = &self.nodes[candidate].log;
            let votes = |v| others.contains(&v) && self.nodes[v].log.age() <= log.age();
            log.configuration().is_some_and(|(_, configuration)| {
                configuration.has_voter(candidate) && configuration.has_quorum(votes)
            })
        })
    }

    /// Ends the process of a drained node. Its open calls are cancelled.
    fn exit_drained(&mut self, n: usize) {
        let open: Vec<usize> =
            (0..self.calls.len()).filter(|&call| self.calls[call].node == n).collect();
        let waiting = open.iter().map(|&call| &self.calls[call]).filter(|call| call.is_open());
        self.recorder.ended_by_exit.extend(waiting.map(|call| call.request.id));
        open.into_iter().for_each(|call| self.end_call(call, CallOutcome::Cancelled));
        self.recorder.membership.check_drained(n);
        self.remove_for_good(n);
    }

    fn remove_for_good(&mut self, n: usize) {
        if self.nodes[n].is_up {
            self.crash(n);
        }
        let node = &mut self.nodes[n];
        node.is_removed = true;
        node.following = None;
        node.drain = None;
        node.unrouted.clear();
    }

    /// The nodes that are not removed for good.
    pub fn living(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.nodes.len()).filter(|&n| !self.nodes[n].is_removed)
    }

    /// Why the cluster has not settled yet, or `None` if membership, ring and status are final
    /// everywhere.
    pub fn unsettled(&self) -> Option<String> {
        if self.pending_churn > 0 || self.living().any(|n| self.nodes[n].drain_requested) {
            return Some("a node is still to join or to leave".to_owned());
        }
        let Some(leader) = self.living().find(|&n| self.leads(n)) else {
            return Some("there is no leader".to_owned());
        };
        let log = &self.nodes[leader].log;
        let ring = &self.nodes[leader].ring;
        let (at, configuration) = log.configuration().expect("a leader has a log");
        if *at > log.committed
            || configuration.next.is_some()
            || self.leader_step(leader, configuration).is_some()
        {
            return Some(format!("the configuration is still changing: {configuration:?}"));
        }
        let members: BTreeSet<usize> = ring.members().keys().map(|&id| self.index_of(id)).collect();
        if members != configuration.replicas() {
            return Some(format!("ring members {members:?} differ from {configuration:?}"));
        }
        let known = self.replicas(configuration);
        self.living().find_map(|n| {
            let node = &self.nodes[n];
            let is_behind = configuration.has(n) && node.applied < log.committed;
            let knows =
                node.status.known.as_ref().is_some_and(|known_here| known_here.replicas == known);
            let what = if is_behind {
                "is behind"
            } else if node.ring.epoch() != ring.epoch() {
                "does not have the newest ring"
            } else if !knows {
                "does not know the configuration"
            } else {
                return None;
            };
            Some(format!("node {n}, {:?}, {what}: {:?}", node.role(), node.status))
        })
    }
}
