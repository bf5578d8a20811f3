//! A model of Raft. An entry is committed at once if the leader reaches a majority of the voters.
//! Replicas that it does not reach fall behind, and learners always lag a little.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use rand::RngExt as _;
use turnstile_engine::accounting::ledger::{
    Command, CommandOutcome, LeaderClock, Ledger, LedgerEntry,
};
use turnstile_engine::cluster::healing::{
    LogPosition, MandateState, RaftStatus, Report, VoterSets,
};
use turnstile_engine::cluster::membership::{
    MembershipChange, NodeObservation, Replicas, Role, VOTERS, plan,
};
use turnstile_engine::model::grant::{Incarnation, LogIndex, NodeId};

use super::coverage::Event;
use super::fleet::{Addresses, Fleet};
use super::judge::{Birth, Violation};
use super::node::Storage;
use super::platform::HOLD;
use crate::sim::clock::{Moment, SECOND};

#[derive(Debug, Clone)]
pub struct Entry {
    term: u64,
    /// The cluster that has committed it.
    pub cluster: usize,
    /// `None` for Raft's own entries.
    content: Option<Rc<LedgerEntry>>,
    /// How many limits an operator has set up to here.
    pub policies: usize,
    voters: BTreeSet<NodeId>,
}

#[derive(Debug)]
pub struct Cluster {
    pub log: Vec<Entry>,
    pub ledger: Ledger,
    pub birth: Birth,
    pub replicas: Replicas,
    term: u64,
    leader: Option<(usize, Incarnation)>,
    pub elects_at: Moment,
    /// The number of the last batch.
    pub batches: u64,
}

impl Cluster {
    /// The end of a log with this many entries.
    pub fn position(&self, length: usize) -> Option<LogPosition> {
        let term = self.log[..length].last()?.term;
        let is_empty = self.log[..length].iter().all(|entry| entry.content.is_none());
        Some(if is_empty { LogPosition::EMPTY } else { LogPosition { term, index: length as u64 } })
    }

    fn append(&mut self, cluster: usize, entry: Option<LedgerEntry>) -> Vec<CommandOutcome> {
        let index = LogIndex(self.log.len() as u64 + 1);
        let outcomes = entry.as_ref().map(|entry| self.ledger.apply(index, entry));
        let policies = self.ledger.policies().iter().count();
        let content = entry.map(Rc::new);
        let voters = self.replicas.voters.clone();
        self.log.push(Entry { term: self.term, cluster, content, policies, voters });
        outcomes.unwrap_or_default()
    }

    pub fn is_new(&self) -> bool {
        self.ledger.is_just_inherited() || self.ledger.now().as_nanos() == 0
    }
}

fn replay(log: &[Entry]) -> Ledger {
    let mut ledger = Ledger::new();
    for (index, entry) in (1..).zip(log) {
        entry.content.iter().for_each(|entry| drop(ledger.apply(LogIndex(index), entry)));
    }
    ledger
}

impl Fleet {
    pub fn found(&mut self, founder: usize, nodes: Addresses) {
        let cluster = self.clusters.len();
        let count = nodes.iter().count();
        self.tell(format!("pods {:?} found cluster {cluster}", nodes.iter().collect::<Vec<_>>()));
        let voters = nodes.iter().take(if count < VOTERS { 1 } else { VOTERS }).collect();
        let birth = self.birth(founder, None);
        nodes.iter().for_each(|address| self.pods[address].storage.cluster = Some(cluster));
        self.add_cluster(birth, Vec::new(), voters);
    }

    pub fn inherit(&mut self, successor: usize) {
        let Storage { cluster: former, log, .. } = self.pods[successor].storage;
        let cluster = self.clusters.len();
        let former = former.unwrap();
        self.tell(format!("pod {successor} continues cluster {former} as cluster {cluster}"));
        self.coverage.count(Event::Inherited);
        let birth = self.birth(successor, Some(former));
        let log = &self.clusters[former].log[..log];
        self.add_cluster(birth, log.to_vec(), [successor].into_iter().collect());
    }

    fn add_cluster(&mut self, birth: Birth, log: Vec<Entry>, voters: Addresses) {
        let ledger = replay(&log);
        let inheritance = log.last().map(|_| ledger.inheritance(HOLD));
        let ids = voters.iter().map(|address| self.pods[address].storage.id);
        let mut cluster = Cluster {
            term: log.last().map_or(0, |entry| entry.term) + 1,
            log,
            ledger,
            birth,
            replicas: Replicas { voters: ids.collect(), ..Replicas::default() },
            leader: None,
            elects_at: self.now,
            batches: 0,
        };
        let id = self.clusters.len();
        cluster.append(id, inheritance);
        cluster.append(id, None);
        for address in voters.iter() {
            let storage = &mut self.pods[address].storage;
            storage.cluster = Some(id);
            storage.log = cluster.log.len();
            storage.is_replica = true;
        }
        self.clusters.push(cluster);
    }

    /// Gives an empty cluster the first entries of a former one, and lets the downtime pass.
    pub fn restore(&mut self, id: usize, leader: usize, from: (usize, usize), downtime: Duration) {
        self.tell(format!("cluster {id} starts from the checkpoint of cluster {}", from.0));
        let former = &self.clusters[from.0];
        let members = self.members(id);
        let log = former.log[..from.1].to_vec();
        let term = former.term;
        let cluster = &mut self.clusters[id];
        let own = self.pods[leader].storage.log;
        cluster.ledger = replay(&log);
        cluster.term += term;
        cluster.log = log;
        let all_down =
            cluster.ledger.members().map(|incarnation| Command::MarkDown { incarnation });
        let entry =
            LedgerEntry { stamp: cluster.ledger.now() + downtime, commands: all_down.collect() };
        cluster.append(id, Some(entry));
        // Replicas may have any of the entries that were replaced.
        while cluster.log.len() <= own {
            cluster.append(id, None);
        }
        let reached =
            members.iter().filter(|to| self.awake().has(*to) && self.reaches(leader, *to));
        self.replicate(id, leader, reached.collect(), true);
    }

    pub fn is_voter(&self, storage: &Storage) -> bool {
        storage.cluster.is_some_and(|id| self.clusters[id].replicas.voters.contains(&storage.id))
    }

    pub fn voter_sets(&self, address: usize) -> VoterSets {
        let Storage { cluster, log, .. } = self.pods[address].storage;
        let last = cluster.and_then(|id| self.clusters[id].log[..log].last());
        VoterSets(last.map(|entry| entry.voters.clone()).into_iter().collect())
    }

    /// The nodes answer pings, but are too slow to keep or elect a leader.
    pub fn stall_elections(&mut self, until: Moment) {
        for cluster in &mut self.clusters {
            cluster.leader = None;
            cluster.elects_at = until;
        }
    }

    pub fn raft_status(&self, address: usize) -> RaftStatus {
        let Storage { cluster, is_replica, log, id, .. } = self.pods[address].storage;
        let Some(index) = cluster else { return RaftStatus::default() };
        let cluster = &self.clusters[index];
        let node = self.node(address);
        let Replicas { voters, learners } = &cluster.replicas;
        let answers = |learner: &NodeId| {
            node.reports(self.now).any(|(_, other)| other.incarnation.node == *learner)
        };
        let is_current = log == cluster.log.len();
        RaftStatus {
            is_replica,
            leads: cluster.leader == Some((address, node.incarnation)),
            is_only_voter: voters.len() == 1
                && voters.contains(&id)
                && learners.iter().all(answers),
            is_new: is_current && cluster.is_new(),
            is_successor: is_current && cluster.ledger.is_just_inherited(),
            needs_lease: node.view.is_some(),
            needs_probation: self.needs_hold(index) && LeaderClock::has_not_begun(node.applied.0),
        }
    }

    pub fn step_cluster(&mut self, id: usize) -> Result<(), Violation> {
        let members = Addresses(self.awake().0 & self.members(id).0);
        let Some(leader) = self.elect(id, members) else { return Ok(()) };
        let reached: Addresses = members.iter().filter(|to| self.reaches(leader, *to)).collect();
        let may_grant = self.may_grant(leader);
        self.judge.has_quorum |= self.judge.last_granted.is_some_and(|(last, _)| last == id);
        let is_drained = may_grant && self.is_drained(leader);
        if may_grant && !is_drained {
            self.grant(id, leader)?;
        }
        let awaits = self.node(leader).mandate.state() == MandateState::Awaited;
        if may_grant || (awaits && self.clusters[id].is_new()) {
            self.change_replicas(id, leader, reached);
        }
        self.replicate(id, leader, reached, may_grant);
        if let Some(next) = self.next_leader(id, leader, members) {
            self.make_leader(id, next);
        } else if is_drained {
            self.release(id, leader);
        }
        Ok(())
    }

    /// A leader hands over to a voter that is better: above all it holds a mandate, and it stays.
    fn next_leader(&self, id: usize, leader: usize, members: Addresses) -> Option<usize> {
        let rank = |address: usize| (self.may_grant(address), !self.node(address).is_terminated);
        let better = members.iter().filter(|member| rank(*member) > rank(leader));
        better
            .filter(|member| self.reaches(leader, *member))
            .find(|member| self.may_lead(id, *member, members))
    }

    /// The pods of a cluster whose process runs.
    pub fn members(&self, id: usize) -> Addresses {
        self.pods_where(|pod| pod.node.is_some() && pod.storage.cluster == Some(id))
    }

    fn may_grant(&self, address: usize) -> bool {
        !self.pods[address].heals || self.node(address).holds_mandate(self.now)
    }

    /// Whether a node is a voter with the whole log, and reaches a majority of the voters.
    fn may_lead(&self, id: usize, address: usize, members: Addresses) -> bool {
        let cluster = &self.clusters[id];
        let storage = &self.pods[address].storage;
        let votes =
            |to: &usize| self.reaches(address, *to) && self.is_voter(&self.pods[*to].storage);
        self.is_voter(storage)
            && storage.log == cluster.log.len()
            && members.iter().filter(votes).count() > cluster.replicas.voters.len() / 2
    }

    fn elect(&mut self, id: usize, members: Addresses) -> Option<usize> {
        if let Some((leader, run)) = self.clusters[id].leader {
            let runs = members.has(leader) && self.node(leader).incarnation == run;
            if runs && self.may_lead(id, leader, members) {
                return Some(leader);
            }
            let timeout = self.random.random_range(SECOND / 2..=3 * SECOND / 2);
            self.clusters[id].leader = None;
            self.clusters[id].elects_at = self.now + timeout;
        }
        let fit: Vec<usize> =
            members.iter().filter(|member| self.may_lead(id, *member, members)).collect();
        if fit.is_empty() || self.now < self.clusters[id].elects_at {
            return None;
        }
        let leader = fit[self.random.random_range(0..fit.len())];
        self.make_leader(id, leader);
        Some(leader)
    }

    fn make_leader(&mut self, id: usize, leader: usize) {
        self.tell(format!("pod {leader} leads cluster {id}"));
        let run = self.node(leader).incarnation;
        let cluster = &mut self.clusters[id];
        cluster.leader = Some((leader, run));
        cluster.term += 1;
        cluster.append(id, None);
        let awake = Addresses(self.awake().0 & self.members(id).0);
        let reached = awake.iter().filter(|to| self.reaches(leader, *to)).collect();
        self.replicate(id, leader, reached, false);
    }

    /// Commits commands. Ledger time stands still until the leader's run may first grant.
    pub fn commit(&mut self, id: usize, at: usize, commands: Vec<Command>) -> Vec<CommandOutcome> {
        let cluster = &mut self.clusters[id];
        let node = self.pods[at].node.as_mut().unwrap();
        let runs_from = node.clock.at(node.may_grant_since.unwrap_or(self.now));
        let applied =
            (LeaderClock::continued_from(cluster.ledger.now()), node.applied.1.max(runs_from));
        node.leader_clock.stand_still_until(runs_from);
        let stamp = node.leader_clock.stamp(node.clock.at(self.now), cluster.term, Some(applied));
        cluster.append(id, Some(LedgerEntry { stamp: stamp.unwrap(), commands }))
    }

    fn replicate(&mut self, id: usize, leader: usize, reached: Addresses, serves: bool) {
        let cluster = &self.clusters[id];
        for address in reached.iter() {
            let pod = &mut self.pods[address];
            let role = cluster.replicas.role(pod.storage.id);
            let node = pod.node.as_mut().unwrap();
            if role == Role::Observer {
                pod.storage.is_replica = false;
                continue;
            }
            if role == Role::Voter || self.random.random() {
                pod.storage.log = cluster.log.len();
                pod.storage.is_replica = true;
                if node.applied.0 != cluster.ledger.now() {
                    node.applied = (cluster.ledger.now(), node.clock.at(self.now));
                }
            }
            if serves && pod.storage.is_replica {
                node.serves_until = self.now + if address == leader { SECOND / 2 } else { SECOND };
            }
        }
    }

    fn change_replicas(&mut self, id: usize, leader: usize, reached: Addresses) {
        let node = self.node(leader);
        let own = self.report(leader);
        let cluster = &self.clusters[id];
        let local = node.clock.at(self.now);
        let others = node.contacts.iter().filter_map(|(address, contact)| {
            let answer = contact.answer.filter(|answer| answer.report.cluster == own.cluster)?;
            Some((*address, answer.report, local.saturating_since(answer.asked_at)))
        });
        let observe = |(address, report, silent_for): (usize, Report, _)| {
            let storage = &self.pods[address].storage;
            let has_log = reached.has(address)
                && storage.id == report.incarnation.node
                && storage.log + 2 >= cluster.log.len();
            let is_leaving = report.is_leaving;
            let is_caught_up = has_log;
            let seen = NodeObservation {
                silent_for,
                is_leaving,
                is_stopping: false,
                is_caught_up,
                has_newest_replicas: has_log,
                is_in_ring: true,
                site: Default::default(),
            };
            (report.incarnation.node, seen)
        };
        let seen: BTreeMap<_, _> =
            others.chain([(leader, own, Default::default())]).map(observe).collect();
        let Some(change) = plan(own.incarnation.node, &cluster.replicas, &seen) else { return };
        let ids = reached.iter().map(|address| (self.pods[address].storage.id, address));
        let ids: BTreeMap<NodeId, usize> = ids.collect();
        let replicas = &mut self.clusters[id].replicas;
        match change {
            MembershipChange::AddLearner(node) => drop(replicas.learners.insert(node)),
            MembershipChange::RemoveLearner(node) => drop(replicas.learners.remove(&node)),
            MembershipChange::MoveVote(_) => unreachable!("no site is known"),
            MembershipChange::SetVoters(voters) => {
                let present: Vec<usize> =
                    voters.iter().filter_map(|voter| ids.get(voter)).copied().collect();
                if present.len() <= voters.len() / 2 {
                    return;
                }
                replicas.learners.retain(|learner| !voters.contains(learner));
                replicas.voters = voters;
                self.tell(format!("the voters of cluster {id} include pods {present:?}"));
            }
        }
        self.clusters[id].append(id, None);
    }
}
