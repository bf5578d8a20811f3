//! What one node knows about the listed addresses and the nodes there.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{MARGIN, MAX_TTL, MandateState, RECENT, RECORDS_LAST, Roster, STALL};
use crate::grant::{ClusterId, Incarnation, NodeId};
use crate::time::Timestamp;

/// The last entry of a log. Within a cluster, the higher position has the longer ledger. Between
/// clusters only the index compares: an heir continues it, but each cluster has its own elections.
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

/// What a node was in the cluster that it has left for a successor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PreviousRun {
    /// The cluster that the node has left.
    pub cluster: ClusterId,
    /// The node's id in that cluster.
    pub node: NodeId,
    /// The end of the node's log when it left.
    pub log: LogPosition,
}

/// The part of a node's status that healing needs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct HealingStatus {
    /// Whether the node takes part in healing, and grants only with a mandate.
    pub heals: bool,
    /// The node's mandate, by [`Mandate::state_at`](super::Mandate::state_at).
    pub mandate: MandateState,
    /// For how long that mandate lasts if nothing renews it.
    pub mandate_left: Duration,
    /// For how long its mandate may outlast doubt, and how much longer it waits for one without
    /// proof. With zero, a refused connection is proof that no node runs at an address.
    pub delay: Duration,
    /// Whether its cluster began empty, and grants nothing yet.
    pub is_on_probation: bool,
    /// Whether the node has belonged to another cluster, which may still grant.
    pub doubts_former: bool,
    /// Whether no node of its cluster, or of a former one, has gone out of its sight.
    pub knows_all: bool,
    /// Whether the node keeps the log of its former cluster, because it lacks that of the
    /// successor.
    pub keeps_log: bool,
    /// Whether its log ends with its process.
    pub is_in_memory: bool,
    /// Whether the node leads a cluster that is about to get its mandate, and others should join.
    pub gathers: bool,
    /// Whether the node has given its cluster up, and would join a new one.
    pub is_lost: bool,
    /// Whether the node is a voter that could win an election and then grant.
    pub is_electable: bool,
    /// Set if the node has followed a successor with its log.
    pub previous: Option<PreviousRun>,
    /// The end of the node's log. `None` if it has no entries; see also [`LogPosition::EMPTY`].
    pub log: Option<LogPosition>,
    /// The cluster that an operator has replaced by this node's.
    pub replaces: Option<ClusterId>,
}

impl HealingStatus {
    /// The length of the node's log, for a comparison with a node of another cluster.
    pub(super) fn log_index(&self) -> Option<u64> {
        self.log.map(|log| log.index)
    }
}

/// What a node reports about itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Report {
    /// The node and its run.
    pub incarnation: Incarnation,
    /// The cluster that the node is bound to, if any.
    pub cluster: Option<ClusterId>,
    /// Whether the node has the log, and its cluster grants.
    pub serves: bool,
    /// Whether the node is about to end.
    pub is_leaving: bool,
    /// Its part in healing.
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
    /// When the last ping was sent whose connection was refused: no node was running there, or a
    /// firewall rejects this one.
    pub refused_at: Option<Timestamp>,
}

/// The result of the last lookup that was complete and not empty.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Records<A> {
    /// One address for each node.
    pub addresses: BTreeSet<A>,
    /// When the lookup began.
    pub asked_at: Timestamp,
    /// The longest time to live that any lookup has returned. A cache may be this far behind.
    ///
    /// Records from Kubernetes are never behind, but those of other nodes may be. So they have
    /// [`MAX_TTL`] once a node that finds its peers by DNS has answered, and otherwise zero.
    pub ttl: Duration,
    /// `None` unless the records come from Kubernetes.
    pub roster: Option<Roster<A>>,
}

/// What one node knows at one moment. `A` is an address.
#[derive(Debug, Clone, Copy)]
pub struct Census<'a, A> {
    /// The current time.
    pub now: Timestamp,
    /// What this node would report.
    pub own: Report,
    /// `None` until a lookup has succeeded.
    pub records: Option<&'a Records<A>>,
    /// All addresses that this node pings, listed or not. They include its own.
    pub contacts: &'a BTreeMap<A, Contact>,
}

impl<'a, A: Ord> Census<'a, A> {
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

    pub(super) fn has_fresh_records(&self) -> bool {
        self.records.is_some_and(|records| self.now < records.asked_at + RECORDS_LAST)
    }

    /// How far a lookup of any node may be behind.
    pub(super) fn ttl(&self) -> Duration {
        self.records.map_or(Duration::ZERO, |records| records.ttl.min(MAX_TTL))
    }

    /// How far this node's own records may be behind.
    pub(super) fn lag(&self) -> Duration {
        if self.roster().is_some() { Duration::ZERO } else { self.ttl() }
    }

    /// How long a new cluster waits from when it has most of the listed nodes, if the others never
    /// answer. Its records may be one time to live behind, and those of the other side as well.
    #[must_use]
    pub fn longest_wait(&self) -> Duration {
        self.ttl() * 2 + RECORDS_LAST + MARGIN + self.own.healing.delay
    }

    /// Whether `count` addresses are more than half of the listed ones.
    pub(super) fn is_majority(&self, count: usize) -> bool {
        count > self.listed().count() / 2
    }

    pub(super) fn is_own(&self, address: &A) -> bool {
        let answer = self.contacts.get(address).and_then(|contact| contact.answer);
        answer.is_some_and(|answer| answer.report.incarnation == self.own.incarnation)
    }

    /// The last answer at an address. This node answers itself at every moment.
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

    /// The last report at an address, however old, if it came from a node of this cluster.
    pub(super) fn last_member(&self, address: &A) -> Option<Report> {
        self.answer(address).map(|answer| answer.report).filter(|last| self.is_member(last))
    }

    /// The reports of all other nodes that answer now.
    pub(super) fn others(&self) -> impl Iterator<Item = Report> {
        let others = self.contacts.keys().filter(|address| !self.is_own(address));
        others.filter_map(|address| self.report(address))
    }

    /// The reports of the listed nodes that answer now, including this one.
    pub(super) fn listed_reports(&self) -> impl Iterator<Item = Report> {
        self.listed().filter_map(|address| self.report(address))
    }

    /// What this node is, for a run that follows this one. `None` if the node has no log.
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

    /// A node that grants as a member of another cluster, with that cluster.
    #[must_use]
    pub fn rival(&self) -> Option<(NodeId, ClusterId)> {
        let rival = self.others().find(|other| other.serves && self.is_foreign(other))?;
        Some((rival.incarnation.node, rival.cluster?))
    }

    /// Whether a node of this cluster has belonged to another, which may still grant.
    pub(super) fn doubts_former(&self) -> bool {
        let mut members = self.contacts.keys().filter_map(|address| self.last_member(address));
        self.own.healing.doubts_former || members.any(|it| it.healing.doubts_former)
    }

    /// Whether an address refuses connections now.
    pub(super) fn refuses(&self, address: &A) -> bool {
        self.refused_at(address).is_some_and(|at| self.is_recent(at)) && self.has_refused(address)
    }

    /// Whether an address has refused a connection since its last answer, or its pod has ended.
    /// Once it is not listed, that is proof that its node has ended.
    pub(super) fn has_refused(&self, address: &A) -> bool {
        self.refused_at(address) > self.answer(address).map(|answer| answer.asked_at)
            || self.has_ended(address)
    }

    /// Whether a node may run unseen at an address, even if it is not listed.
    pub(super) fn is_silent(&self, address: &A) -> bool {
        self.report(address).is_none() && !self.has_left(address) && !self.has_refused(address)
    }

    /// The last report at an address, if it is that of a member which at most [stalls](STALL).
    pub(super) fn recent_member(&self, address: &A) -> Option<Report> {
        let answer = self.answer(address).filter(|answer| self.now < answer.asked_at + STALL)?;
        (self.is_member(&answer.report) && !self.has_refused(address)).then_some(answer.report)
    }

    /// The same census, for a node with this delay.
    pub(super) const fn with_delay(&self, delay: Duration) -> Self {
        let own = Report { healing: HealingStatus { delay, ..self.own.healing }, ..self.own };
        Self { own, ..*self }
    }

    /// Whether the last node at an address has announced its end, and no other is expected there.
    ///
    /// A new node may take the address at once, and count for another cluster. So the address must
    /// be in doubt again before that cluster has waited for its mandate.
    pub(super) fn has_left(&self, address: &A) -> bool {
        self.answer(address).is_some_and(|Answer { asked_at, report }| {
            let is_listed_again = |records: &Records<A>| {
                records.asked_at >= asked_at + self.lag() * 2 + RECENT && self.is_listed(address)
            };
            report.is_leaving
                && !self.is_foreign(&report)
                && !self.records.is_some_and(is_listed_again)
        })
    }

    /// The last moment at which no node of another cluster was at an address.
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
    pub(super) fn is_in_doubt(&self, address: &A) -> bool {
        !self.cleared_at(address).is_some_and(|at| self.is_recent(at))
    }

    /// The listed addresses at which a node of another cluster may be now.
    pub fn in_doubt(&self) -> impl Iterator<Item = &'a A> {
        self.listed().filter(|address| self.is_in_doubt(address))
    }

    fn refused_at(&self, address: &A) -> Option<Timestamp> {
        self.contacts.get(address)?.refused_at
    }

    fn is_recent(&self, at: Timestamp) -> bool {
        self.now.saturating_since(at) < RECENT
    }
}
