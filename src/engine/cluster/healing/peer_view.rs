//! Healing's failure detector: one node's view of the listed addresses and of the peers there.
//!
//! The question is whether an address may count towards another cluster's majority. An address is
//! *cleared* while a recent ping rules that out, and *suspected* otherwise. So a silent peer is
//! never assumed to be dead.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{MARGIN, MAX_ANSWER_AGE, MAX_STALL, MAX_TTL, MandateState, PodView, RECORDS_VALIDITY};
use crate::base::time::Timestamp;
use crate::model::grant::{ClusterId, Incarnation, NodeId};

/// The last entry of a Raft log. Within a cluster, the higher position has the longer ledger.
/// Between clusters only the index is comparable: a successor continues the index, but each cluster
/// has separate elections and terms.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogPosition {
    /// The term of the entry.
    pub term: u64,
    /// The index of the entry.
    pub index: u64,
}

impl LogPosition {
    /// What a node reports while its ledger is empty. Raft's own entries must not outweigh a short
    /// log that has an operator's limits.
    pub const EMPTY: Self = Self { term: 0, index: 0 };
}

/// A node's identity and log in the cluster that the node has left for a successor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PreviousRun {
    /// The cluster that the node has left.
    pub cluster: ClusterId,
    /// The node's id in that cluster.
    pub node: NodeId,
    /// The end of the node's log at the time of leaving.
    pub log: LogPosition,
}

/// The part of a node's status that healing needs. The fields are named after the wire message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct HealingStatus {
    /// Whether the node takes part in healing, and grants only with a mandate.
    pub heals: bool,
    /// The node's mandate, by [`Mandate::state_at`](super::Mandate::state_at).
    pub mandate: MandateState,
    /// How long the mandate lasts without another renewal.
    pub mandate_left: Duration,
    /// The setting `heal_delay`: how long the node's cluster keeps granting while too many peers
    /// are suspected. A successor without proof that the old cluster has stopped waits that much
    /// longer. With a delay of zero, a refused connection clears an address.
    pub delay: Duration,
    /// Whether the node's cluster began without a ledger, and does not grant yet.
    pub is_on_probation: bool,
    /// Whether the node has belonged to another cluster, which may still grant.
    pub doubts_former: bool,
    /// Whether the node can account for every member of the current and the previous cluster,
    /// because no member has fallen silent.
    pub knows_all: bool,
    /// Whether the node knows that every node of the previous cluster has ended or left.
    pub has_proof: bool,
    /// Whether the node keeps the previous cluster's log, because the successor's log has not
    /// arrived yet.
    pub keeps_log: bool,
    /// Whether the node has no data directory, so that a restart loses the log.
    pub is_in_memory: bool,
    /// Whether the node leads a cluster that is about to get a mandate, and other nodes should
    /// join.
    pub gathers: bool,
    /// Whether the node has abandoned its cluster, and would join a new cluster.
    pub is_lost: bool,
    /// Whether the node is a voter that could win an election and then grant.
    pub is_electable: bool,
    /// The last cluster in which the node's process has worked. That cluster knows the node, and
    /// renews no mandate without fresh records while the node is missing.
    pub known_to: Option<ClusterId>,
    /// The node's previous run, if the node had a log and has followed a successor.
    pub previous: Option<PreviousRun>,
    /// The end of the node's log, or `None` without entries. See also [`LogPosition::EMPTY`].
    pub log: Option<LogPosition>,
    /// The old cluster, if an operator has forced this node's cluster as a replacement.
    pub replaces: Option<ClusterId>,
}

impl HealingStatus {
    /// The length of the node's log, for a comparison with a node of another cluster.
    pub(super) fn log_index(&self) -> Option<u64> {
        self.log.map(|log| log.index)
    }
}

/// The status that a node returns in the answer to a ping.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Report {
    /// The node's id and run number, by which peers notice a restart.
    pub incarnation: Incarnation,
    /// The cluster that the node belongs to, if any. A node with a cluster is called *bound*.
    pub cluster: Option<ClusterId>,
    /// Whether the node has the log and belongs to a working cluster, which may still be on
    /// probation.
    pub serves: bool,
    /// Whether the node has announced that it is shutting down.
    pub is_leaving: bool,
    /// The node's mandate and succession state.
    pub healing: HealingStatus,
}

/// The answer to a ping.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Answer {
    /// When the ping was sent. The time of arrival would prove nothing, because the receiver may
    /// have been paused with the answer in its socket.
    pub asked_at: Timestamp,
    /// What the node has reported.
    pub report: Report,
}

/// The results of the pings of one address.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Contact {
    /// The last answer, from a node of any cluster.
    pub answer: Option<Answer>,
    /// The send time of the last ping whose connection was refused. Either no node was running at
    /// the address, or a firewall rejects this node's connections.
    pub refused_at: Option<Timestamp>,
}

/// The addresses of all nodes, from the last lookup that was complete and not empty.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Records<A> {
    /// One address for each node.
    pub addresses: BTreeSet<A>,
    /// When the lookup began.
    pub asked_at: Timestamp,
    /// The longest time to live (TTL) that any lookup has returned. A DNS cache may be this stale.
    ///
    /// Records from Kubernetes are not cached, so their TTL is zero. The TTL becomes [`MAX_TTL`]
    /// once a peer that uses DNS has answered, because that peer's records may be stale.
    pub ttl: Duration,
    /// `None` unless the records come from Kubernetes.
    pub pod_view: Option<PodView<A>>,
}

/// A peer that serves in another cluster. If both clusters grant, there is a split brain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rival {
    /// The peer's id.
    pub node: NodeId,
    /// The cluster in which the peer serves.
    pub cluster: ClusterId,
}

/// A snapshot of what one node knows about its peers. `A` is the type of an address.
#[derive(Debug, Clone, Copy)]
pub struct PeerView<'a, A> {
    /// The current time.
    pub now: Timestamp,
    /// The status that this node would return to a ping.
    pub own: Report,
    /// `None` until a lookup has succeeded.
    pub records: Option<&'a Records<A>>,
    /// The ping results of all addresses, listed or not, including this node's own address.
    pub contacts: &'a BTreeMap<A, Contact>,
}

impl<'a, A: Ord> PeerView<'a, A> {
    /// The addresses of the last records.
    pub(super) fn listed(&self) -> impl Iterator<Item = &'a A> + use<'a, A> {
        self.records.into_iter().flat_map(|records| &records.addresses)
    }

    pub(super) fn is_listed(&self, address: &A) -> bool {
        self.records.is_some_and(|records| records.addresses.contains(address))
    }

    /// Whether the last records list this node.
    pub(super) fn lists_own(&self) -> bool {
        self.listed().any(|address| self.is_own(address))
    }

    /// Whether the last successful lookup is recent enough to renew a mandate.
    #[must_use]
    pub fn has_fresh_records(&self) -> bool {
        self.records.is_some_and(|records| self.now < records.asked_at + RECORDS_VALIDITY)
    }

    /// How stale the records of any node may be.
    pub(super) fn ttl(&self) -> Duration {
        self.records.map_or(Duration::ZERO, |records| records.ttl.min(MAX_TTL))
    }

    /// How stale this node's own records may be.
    pub(super) fn lag(&self) -> Duration {
        if self.pod_view().is_some() { Duration::ZERO } else { self.ttl() }
    }

    /// How long a new cluster waits after collecting a majority of the listed nodes, if the other
    /// nodes never answer. The TTL counts twice, because the records of both sides may be stale.
    #[must_use]
    pub fn longest_wait(&self) -> Duration {
        self.ttl() * 2 + RECORDS_VALIDITY + MARGIN + self.own.healing.delay
    }

    /// Whether `count` addresses are more than half of the listed ones.
    pub(super) fn is_majority(&self, count: usize) -> bool {
        count > self.listed().count() / 2
    }

    pub(super) fn is_own(&self, address: &A) -> bool {
        let answer = self.contacts.get(address).and_then(|contact| contact.answer);
        answer.is_some_and(|answer| answer.report.incarnation == self.own.incarnation)
    }

    /// The last answer from an address. For this node's own address, the answer is always current.
    pub(super) fn answer(&self, address: &A) -> Option<Answer> {
        if self.is_own(address) {
            return Some(Answer { asked_at: self.now, report: self.own });
        }
        self.contacts.get(address)?.answer
    }

    /// The report of the node that is at an address now.
    pub(super) fn report(&self, address: &A) -> Option<Report> {
        let answer = self.answer(address).filter(|answer| self.is_recent(answer.asked_at))?;
        let is_there = self.refused_at(address) < Some(answer.asked_at) && !self.has_ended(address);
        is_there.then_some(answer.report)
    }

    /// The last report from an address, however old, if the sender was a member of this cluster.
    pub(super) fn last_member(&self, address: &A) -> Option<Report> {
        self.answer(address).map(|answer| answer.report).filter(|last| self.is_member(last))
    }

    /// The reports of all other nodes that answer now.
    pub(super) fn others(&self) -> impl Iterator<Item = Report> {
        let others = self.contacts.keys().filter(|address| !self.is_own(address));
        others.filter_map(|address| self.report(address))
    }

    /// The reports of the listed nodes that answer now, including this node.
    pub(super) fn listed_reports(&self) -> impl Iterator<Item = Report> {
        self.listed().filter_map(|address| self.report(address))
    }

    /// Describes the current run for the node's next run. `None` without a cluster or a log.
    pub(super) fn own_run(&self) -> Option<PreviousRun> {
        let Report { incarnation, cluster, healing, .. } = self.own;
        Some(PreviousRun { cluster: cluster?, node: incarnation.node, log: healing.log? })
    }

    pub(super) fn is_member(&self, report: &Report) -> bool {
        report.cluster.is_some() && report.cluster == self.own.cluster
    }

    /// Whether a node belongs to another cluster than this node.
    pub(super) fn is_foreign(&self, report: &Report) -> bool {
        report.cluster.is_some() && report.cluster != self.own.cluster
    }

    /// A peer that serves as a member of another cluster.
    #[must_use]
    pub fn rival(&self) -> Option<Rival> {
        let rival = self.others().find(|other| other.serves && self.is_foreign(other))?;
        Some(Rival { node: rival.incarnation.node, cluster: rival.cluster? })
    }

    /// The address of a peer of `cluster` whose setting `heal` differs from this node's. With
    /// `None`, the peers without a cluster are compared. A cluster that is mixed already has no
    /// such peer, because release 0.5.0 allowed a mix, and its clusters must survive an upgrade.
    #[must_use]
    pub fn differs_in_healing(&self, cluster: Option<ClusterId>) -> Option<&'a A> {
        let mut differing = None;
        for address in self.contacts.keys().filter(|address| !self.is_own(address)) {
            match self.report(address).filter(|peer| peer.cluster == cluster) {
                Some(peer) if peer.healing.heals != self.own.healing.heals => {
                    differing = Some(address)
                }
                Some(_) if cluster.is_some() => return None,
                Some(_) | None => {}
            }
        }
        differing
    }

    /// Whether any member of this cluster has come from a previous cluster that may still grant.
    pub(super) fn suspects_predecessor(&self) -> bool {
        let mut members = self.contacts.keys().filter_map(|address| self.last_member(address));
        self.own.healing.doubts_former || members.any(|member| member.healing.doubts_former)
    }

    /// Whether an address refuses connections now.
    pub(super) fn refuses(&self, address: &A) -> bool {
        self.refused_at(address).is_some_and(|at| self.is_recent(at)) && self.has_refused(address)
    }

    /// Whether an address has refused a connection since the last answer, or the pod there has
    /// ended. A firewall can refuse too, so a refusal proves the node's end only once the address
    /// is unlisted.
    pub(super) fn has_refused(&self, address: &A) -> bool {
        self.refused_at(address) > self.answer(address).map(|answer| answer.asked_at)
            || self.has_ended(address)
    }

    /// Whether an address, listed or not, gives no evidence either way: the node there may be dead
    /// or partitioned.
    pub(super) fn is_silent(&self, address: &A) -> bool {
        self.report(address).is_none() && !self.has_left(address) && !self.has_refused(address)
    }

    /// The last report from an address, if the sender is a member that has been silent for less
    /// than [`MAX_STALL`].
    pub(super) fn recent_member(&self, address: &A) -> Option<Report> {
        let answer =
            self.answer(address).filter(|answer| self.now < answer.asked_at + MAX_STALL)?;
        (self.is_member(&answer.report) && !self.has_refused(address)).then_some(answer.report)
    }

    /// A copy of the view in which this node has the given delay.
    pub(super) const fn with_delay(&self, delay: Duration) -> Self {
        let own = Report { healing: HealingStatus { delay, ..self.own.healing }, ..self.own };
        Self { own, ..*self }
    }

    /// Whether the last node at an address has announced its shutdown, and no new node is expected
    /// there.
    ///
    /// A new node may reuse the address immediately, and count towards another cluster's majority.
    /// So an address that stays listed must become suspected again before that cluster's wait ends.
    pub(super) fn has_left(&self, address: &A) -> bool {
        self.answer(address).is_some_and(|Answer { asked_at, report }| {
            let is_listed_again = |records: &Records<A>| {
                records.asked_at >= asked_at + self.lag() * 2 + MAX_ANSWER_AGE
                    && self.is_listed(address)
            };
            report.is_leaving
                && !self.is_foreign(&report)
                && !self.records.is_some_and(is_listed_again)
        })
    }

    /// The last time at which an address was known to have no node of another cluster.
    pub(super) fn cleared_at(&self, address: &A) -> Option<Timestamp> {
        if self.has_left(address) || self.has_ended(address) {
            return Some(self.now);
        }
        let refused_at = self.refused_at(address).filter(|_| self.own.healing.delay.is_zero());
        match (self.answer(address), refused_at) {
            (Some(answer), refused_at) if self.is_foreign(&answer.report) => {
                refused_at.filter(|at| *at > answer.asked_at)
            }
            (answer, refused_at) => refused_at.max(answer.map(|answer| answer.asked_at)),
        }
    }

    /// Whether a node of another cluster may be at an address now.
    pub(super) fn is_suspected(&self, address: &A) -> bool {
        !self.cleared_at(address).is_some_and(|at| self.is_recent(at))
    }

    /// The listed addresses at which a node of another cluster may be now.
    pub fn suspected(&self) -> impl Iterator<Item = &'a A> {
        self.listed().filter(|address| self.is_suspected(address))
    }

    fn refused_at(&self, address: &A) -> Option<Timestamp> {
        self.contacts.get(address)?.refused_at
    }

    fn is_recent(&self, at: Timestamp) -> bool {
        self.now.saturating_since(at) < MAX_ANSWER_AGE
    }
}
