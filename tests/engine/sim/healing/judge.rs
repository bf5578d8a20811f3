//! The invariants, and the exceptions under which they may be broken. The judge sees all nodes.

use std::collections::BTreeSet;

use turnstile_engine::cluster::healing::{RECORDS_VALIDITY, Records};
use turnstile_engine::model::grant::NodeId;

use super::coverage::{Event, Exception};
use super::fleet::{Fleet, Pod};
use super::kubernetes::Phase;
use super::platform::Calls;
use crate::sim::clock::{Moment, SECOND};

/// The promise that is broken, and how.
pub type Violation = (&'static str, String);

#[derive(Debug, Default)]
pub struct Judge {
    /// The cluster that grants in this tick.
    pub granting: Option<usize>,
    /// The cluster that has granted last, and when.
    pub last_granted: Option<(usize, Moment)>,
    /// Whether that cluster has a leader in this tick.
    pub has_quorum: bool,
    pub has_granted: BTreeSet<usize>,
    /// The clusters that have had a mandate, if only on probation.
    pub has_served: BTreeSet<usize>,
    /// Whether nothing may stop the grants.
    pub must_grant: bool,
    /// Whether an exception has occurred. From then on, two clusters may grant.
    pub is_excused: bool,
    pub calls: Vec<Calls>,
    pub has_exceeded: bool,
}

/// How a cluster came to be.
#[derive(Debug)]
pub struct Birth {
    at: Moment,
    /// The cluster of the successor. `None` for an empty cluster.
    predecessor: Option<usize>,
    /// The nodes whose answers the founder had.
    known: BTreeSet<NodeId>,
    /// How many of the operator's limits a replica had that the founder could reach.
    owed_policies: usize,
    /// Why it could not know of a former cluster, if it has taken the Lease without a wait.
    pub excuse: Option<Exception>,
    /// Whether the node that has taken the Lease for it had met none that uses DNS.
    pub ignores_ttl: bool,
}

impl Fleet {
    pub fn birth(&self, founder: usize, predecessor: Option<usize>) -> Birth {
        let node = self.node(founder);
        let is_witness = |address: &usize| {
            let pod = &self.pods[*address];
            let other = self.node(*address);
            let disturbed_at = (self.cut_until(founder, *address))
                .max(pod.rejected_until.max(self.pods[founder].rejected_until))
                .max(self.names.down_until[self.pods[founder].machine])
                .max(other.paused_until)
                .max(other.started_at);
            let is_listed = match &node.view {
                Some(_) => {
                    self.api.pods.listed.has(*address)
                        && node
                            .records
                            .as_ref()
                            .is_some_and(|records| records.addresses.contains(address))
                        && pod.object.listed_at + 2 * SECOND <= self.now
                }
                None => self.names.always_lists(*address),
            };
            disturbed_at + 3 * SECOND <= self.now && is_listed && pod.heals && !other.is_terminated
        };
        let witnesses = self.awake().iter().filter(is_witness).map(|address| &self.pods[address]);
        let logs: BTreeSet<_> = (self.awake().iter().map(|address| self.pods[address].storage))
            .filter_map(|storage| storage.cluster.filter(|_| storage.log > 0))
            .collect();
        let most = witnesses.map(|pod| self.policies(pod)).max().unwrap_or(0);
        // Of the logs of several clusters, only one is continued. All have the first limit.
        let owed_policies = if logs.len() == 1 { most } else { most.min(1) };
        let staying = node.contacts.values().filter_map(|contact| contact.answer);
        let staying = staying.filter(|answer| !answer.report.is_leaving);
        Birth {
            at: self.now,
            predecessor,
            known: staying.map(|answer| answer.report.incarnation.node).collect(),
            owed_policies,
            excuse: None,
            ignores_ttl: false,
        }
    }

    /// How many of the operator's limits the log of a pod has.
    fn policies(&self, pod: &Pod) -> usize {
        let storage = pod.node.as_ref().and_then(|node| node.kept).unwrap_or(pod.storage);
        let log = storage.cluster.map(|id| &self.clusters[id].log[..storage.log]);
        log.and_then(<[_]>::last).map_or(0, |entry| entry.policies)
    }

    /// A node never drops the last copy of the operator's limits, unless a cluster grants without.
    pub fn check_dropped_log(&mut self, address: usize) -> Result<(), Violation> {
        let pod = &self.pods[address];
        let node = self.node(address);
        let is_replaced =
            self.judge.last_granted.is_some_and(|granted| Some(granted.0) != pod.storage.cluster);
        let has_copy =
            |id: usize| self.clusters[id].log.last().is_some_and(|entry| entry.policies > 0);
        let is_safe = node.reports(self.now).filter_map(|(_, other)| other.cluster).any(|id| {
            let id = usize::try_from(id.0).unwrap();
            Some(id) != pod.storage.cluster && has_copy(id)
        });
        let were_lost = self.judge.has_served.iter().any(|id| !has_copy(*id));
        if self.policies(pod) > 0 && !is_safe && !were_lost {
            return Err(("the operator's limits are kept", format!("pod {address} drops them")));
        }
        if is_replaced && self.is_voter(&pod.storage) {
            self.coverage.count(Event::VoterReturned);
        }
        Ok(())
    }

    /// A cluster that grants has what it owes, and was not replaced in between.
    pub fn check_granting(&mut self, id: usize, leader: usize) -> Result<(), Violation> {
        self.judge.granting = Some(id);
        let last = self.judge.last_granted.replace((id, self.now));
        let Some((other, at)) = last.filter(|(other, _)| *other != id) else {
            self.judge.has_granted.insert(id);
            return Ok(());
        };
        if !self.judge.has_granted.insert(id) {
            let what = format!("cluster {id} grants after cluster {other}");
            let has_lease =
                self.api.is_used() && !self.api.may_migrate && !self.api.was_lease_deleted;
            let forgotten = !has_lease && self.has_forgotten(id, leader, at);
            let cause = match (self.api.was_lease_deleted, self.api.may_migrate) {
                (true, _) => Exception::LeaseDeleted,
                (false, true) => Exception::SourceChanged,
                (false, false) => Exception::OldDataStarted,
            };
            let forgotten = forgotten.then_some(cause);
            let exception = self.exception(id, other).or(self.exception(other, id)).or(forgotten);
            return self.excuse(exception, ("a replaced cluster never grants again", what));
        }
        self.tell(format!("CLUSTER {id} GRANTS"));
        let cluster = &self.clusters[id];
        let owed = cluster.birth.owed_policies;
        let has = cluster.ledger.policies().iter().count();
        if has < owed {
            let what = format!("cluster {id} has {has} of {owed} limits");
            return Err(("the operator's limits are kept", what));
        }
        let is_successor = cluster.birth.predecessor.is_some();
        let is_dead = |pod: &Pod| pod.node.is_none() && !pod.refuses && self.now < pod.listed_until;
        let events = [
            (Event::StateKept, owed > 0),
            (Event::StartedEmpty, !is_successor),
            (Event::Healed, is_successor),
            (Event::HealedAtOnce, is_successor && self.now < cluster.birth.at + 6 * SECOND),
            (Event::HealedBesideOldNodes, is_successor && self.members(other).0 != 0),
            (Event::HealedBesideListedDead, is_successor && self.pods.iter().any(is_dead)),
        ];
        events
            .into_iter()
            .filter(|event| event.1)
            .for_each(|(event, _)| self.coverage.count(event));
        Ok(())
    }

    /// No two clusters hold a mandate after their probation, whether or not they have a leader.
    pub fn check_mandates(&mut self, was_granting: Option<usize>) -> Result<(), Violation> {
        if self.judge.must_grant {
            let (id, at) = self.judge.last_granted.unwrap();
            if self.now > at + 2 * SECOND || was_granting.is_some_and(|former| former != id) {
                return Err(("a planned change stops nothing", self.describe_nodes()));
            }
        }
        let holds = |pod: &&Pod| {
            let node = pod.node.as_ref();
            // The last nodes of a cluster that has released the Lease own no connections.
            let is_released = pod.storage.cluster.is_some_and(|id| self.is_released(id));
            let node = node.filter(|node| !(is_released && node.is_terminated));
            node.is_some_and(|node| node.holds_mandate(self.now) && node.may_grant_since.is_some())
        };
        let holders = self.pods.iter().filter(holds).filter_map(|pod| pod.storage.cluster);
        let mut holders = holders.chain(self.judge.granting);
        let Some(one) = holders.next() else { return Ok(()) };
        let Some(other) = holders.find(|other| *other != one) else { return Ok(()) };
        let exception = self.exception(one, other).or(self.exception(other, one));
        let what = format!("clusters {one} and {other} hold a mandate{}", self.describe_nodes());
        self.excuse(exception, ("never two clusters that grant", what))
    }

    pub fn excuse(&mut self, by: Option<Exception>, violation: Violation) -> Result<(), Violation> {
        if !self.judge.is_excused {
            let exception = by.ok_or(violation)?;
            self.tell(format!("EXCEPTION {exception:?}"));
            self.coverage.count(Event::Exception(exception));
            self.judge.is_excused = true;
        }
        Ok(())
    }

    /// The exception by which cluster `old` may go on although cluster `new` exists.
    fn exception(&self, old: usize, new: usize) -> Option<Exception> {
        let birth = &self.clusters[new].birth;
        let members =
            || self.members(old).iter().map(|address| (&self.pods[address], self.node(address)));
        let holders = || members().filter(|(_, node)| node.holds_mandate(self.now));
        let is_stranger =
            |pod: &Pod| birth.predecessor != Some(old) || !birth.known.contains(&pod.storage.id);
        if members().any(|(pod, _)| !pod.heals && is_stranger(pod)) {
            return Some(Exception::HealingOff);
        }
        // Only the holder of the Lease goes on without fresh records.
        let lacks_api = holders().any(|(_, node)| {
            // A paused node has not yet noticed that its records are old.
            let is_old = |records: &Records<_>| {
                records.asked_at + RECORDS_VALIDITY <= node.clock.at(self.now)
            };
            let is_asleep =
                node.paused_until > self.now && node.records.as_ref().is_some_and(is_old);
            node.view.is_some() && (node.blind_at >= birth.at || is_asleep)
        });
        let has_dns = |id| self.members(id).iter().any(|address| self.node(address).view.is_none());
        let has_stale_dns = birth.ignores_ttl && holders().any(|(_, node)| node.view.is_none());
        let is_gone = |(pod, _): (&Pod, _)| pod.object.phase == Phase::Gone;
        let acts = [
            (Exception::DeletedByForce, lacks_api && holders().all(is_gone)),
            (Exception::LeaseDeleted, lacks_api && self.api.was_lease_deleted),
            (Exception::SourceChanged, has_stale_dns || (lacks_api && has_dns(new))),
        ];
        birth.excuse.or(acts.into_iter().find_map(|(act, applies)| applies.then_some(act)))
    }

    /// Whether no node that the leader reaches has had a mandate in its current run before `at`, or
    /// has stored a lapse.
    fn has_forgotten(&self, id: usize, leader: usize, at: Moment) -> bool {
        let members = self.members(id);
        let reached = self.node(leader).reports(self.now).map(|(address, _)| address);
        let mut reached = reached.chain([leader]).filter(|address| members.has(*address));
        reached.all(|address| {
            let node = self.node(address);
            node.first_mandate_at.is_none_or(|first| first > at) && !node.had_lapsed
        })
    }
}
