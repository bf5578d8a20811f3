//! Decides when a node abandons its cluster, and whether the node founds or joins a successor.
//!
//! Promises: a node leaves its log only for a cluster that grants, for a successor whose ledger is
//! at least as long, for a cluster that an operator has forced, or after an aborted [`HandOver`].
//! In the first two cases, the node keeps the old log until the successor's log is replicated. Must
//! not: be relied on for safety. The mandate prevents split brain.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::time::Duration;

use super::hand_over::HandOver;
use super::lease_tracker;
use super::mandate::grants;
use super::node_tracker::NodeTracker;
use super::{
    ABANDON_AFTER, HealingStatus, LEAVE_VALIDITY, LogPosition, MAX_ANSWER_AGE, Obstacle, Origin,
    PeerView, PreviousRun, RESTART_GRACE, Report, STARTUP_GRACE, Step, VoterSets,
};
use crate::base::time::Timestamp;
use crate::cluster::membership::VOTERS;
use crate::model::grant::{ClusterId, NodeId};

/// How long the conditions for a new cluster must hold. The period exceeds one ping interval, so
/// the choice of the successor includes nodes that abandon the cluster at about the same time.
const STABLE_FOR: Duration = Duration::from_millis(600);

/// Decides when one node leaves its cluster.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Succession {
    expect: NonZeroUsize,
    /// Whether the node has loaded a cluster from storage or has founded a successor, and has not
    /// seen that cluster work since.
    is_restarted: bool,
    /// Whether the node has left a previous cluster to join or found this cluster.
    is_in_successor: bool,
    /// Whether the node has served callers.
    has_served: bool,
    /// When the cluster last worked, or else when the node started.
    worked_at: Timestamp,
    /// When any member, including this node, was last seen to have a log.
    log_seen_at: Timestamp,
    /// When the node last announced its shutdown.
    leaving_at: Option<Timestamp>,
    /// Since when nothing has prevented a new cluster.
    possible_since: Option<Timestamp>,
    /// When `next` was last called. A long gap reveals a process pause.
    stepped_at: Timestamp,
    node_tracker: NodeTracker,
    voter_sets: VoterSets,
    is_electable: bool,
    /// Until when the cluster counts as able to elect a leader.
    elects_until: Timestamp,
    previous: Option<PreviousRun>,
    known_to: Option<ClusterId>,
    is_lost: bool,
    /// When the node last saw a successor. `None` unless the node keeps the previous cluster's log.
    successor_seen_at: Option<Timestamp>,
    /// `None` unless the node started without a cluster.
    hand_over: Option<HandOver>,
}

impl Succession {
    /// Creates the state of a node that starts at `now`. An empty cluster needs `expect` nodes.
    #[must_use]
    pub fn new(now: Timestamp, origin: Origin, expect: NonZeroUsize) -> Self {
        Self {
            expect,
            is_restarted: matches!(origin, Origin::Restarted | Origin::Successor { .. }),
            is_in_successor: matches!(origin, Origin::Following { .. } | Origin::Successor { .. }),
            has_served: false,
            worked_at: now,
            log_seen_at: now,
            leaving_at: None,
            possible_since: None,
            stepped_at: now,
            node_tracker: NodeTracker::new(origin),
            voter_sets: VoterSets::default(),
            is_electable: false,
            elects_until: Timestamp::ZERO,
            previous: if let Origin::Following { previous, .. } = origin { previous } else { None },
            known_to: match origin {
                Origin::Following { known_to, .. } | Origin::Successor { known_to, .. } => known_to,
                Origin::New | Origin::Restarted => None,
            },
            successor_seen_at: matches!(origin, Origin::Following { .. }).then_some(now),
            is_lost: false,
            hand_over: (origin == Origin::New).then(HandOver::default),
        }
    }

    /// Records that the node serves callers. From then on, the node does not leave merely because
    /// no member with a log answers: many observers may be partitioned from the replicas together.
    pub const fn on_serving(&mut self) {
        self.has_served = true;
    }

    /// Records the voters according to the node's own log. Must be called before each step.
    pub fn set_voter_sets(&mut self, voter_sets: VoterSets) {
        self.voter_sets = voter_sets;
    }

    /// Returns `status` with the succession fields filled in as of the last step.
    #[must_use]
    pub const fn status(&self, status: HealingStatus) -> HealingStatus {
        let keeps_log = self.keeps_log();
        let knows_all = self.node_tracker.knows_all();
        let Self { is_lost, is_electable, previous, known_to, .. } = *self;
        HealingStatus { is_lost, is_electable, previous, known_to, keeps_log, knows_all, ..status }
    }

    /// The origin of the node's next run, after a `step` that ends the current run.
    #[must_use]
    pub fn origin_after<A: Ord + Clone>(&self, step: &Step<A>, view: &PeerView<'_, A>) -> Origin {
        let knows_all = self.node_tracker.next_run_knows_all(view);
        let known_to = self.known_to;
        match step {
            Step::Follow => {
                let previous = if self.keeps_log() { self.previous } else { view.own_run() };
                Origin::Following { knows_all, known_to, previous }
            }
            Step::Inherit(_) => Origin::Successor { knows_all, known_to },
            Step::Stay | Step::Wait(_) | Step::StartAsNewNode | Step::StartEmpty(_) => Origin::New,
        }
    }

    /// Whether the node must keep the previous cluster's log, as of the last step.
    #[must_use]
    pub const fn keeps_log(&self) -> bool {
        self.successor_seen_at.is_some()
    }

    /// Whether no cluster grants, and the next cluster will be a successor. A successor's ledger
    /// time continues where the log ends, so no hold (a leased concurrency slot) can expire
    /// meanwhile. `lacks_quorum` is true if at least half of the voters do not answer.
    ///
    /// Unlike a mandate, this check trusts a refused connection, because most holds would expire
    /// before the records supplied proof.
    #[must_use]
    pub fn is_between_clusters<A: Ord>(&self, view: &PeerView<'_, A>, lacks_quorum: bool) -> bool {
        let may_return = |address: &A| {
            let has_disk =
                view.last_member(address).is_some_and(|report| !report.healing.is_in_memory);
            has_disk && view.has_refused(address) && view.may_restart(address)
        };
        let has_ended =
            (self.is_in_successor && !self.has_served) || (self.is_lost && lacks_quorum);
        has_ended
            && view.own.healing.heals
            && self.node_tracker.knows_all()
            && !view.others().chain([view.own]).any(|report| report.serves)
            && !view.contacts.keys().any(may_return)
    }

    /// Decides what the node does next. Must be called several times a second.
    pub fn next<A: Ord + Clone>(&mut self, view: &PeerView<'_, A>) -> Step<A> {
        self.observe(view);
        let now = view.now;
        let own = view.own;
        let down_for = now.saturating_since(self.worked_at);
        // Peers count this node's address as vacant after an announced shutdown, so the node must
        // not count towards another cluster's majority.
        let has_left = self.leaving_at.is_some_and(|at| now < at + LEAVE_VALIDITY + MAX_ANSWER_AGE);
        let may_elect = now < self.elects_until && view.rival().is_none();
        self.is_lost = own.cluster.is_some()
            && !has_left
            && !may_elect
            && down_for >= self.timeout_or_grace(ABANDON_AFTER);
        let possible_since = self.possible_since.take();
        if let Some(seen_at) = self.successor_seen_at.filter(|_| !own.is_leaving) {
            if now >= seen_at + ABANDON_AFTER {
                return Step::Inherit(self.node_tracker.predecessor(view, &self.voter_sets));
            }
            // The successor that this node has joined may have yielded to another successor.
            let has_given_way = down_for >= ABANDON_AFTER && has_successor(view);
            return if has_given_way { Step::Follow } else { Step::Stay };
        }
        if own.cluster.is_none() || own.is_leaving {
            return Step::Stay;
        }
        if self.has_joined_dead_cluster(now) {
            return Step::StartAsNewNode;
        }
        if down_for < ABANDON_AFTER {
            return Step::Stay;
        }
        let has_ledger = own.healing.log.is_some_and(|log| log != LogPosition::EMPTY);
        if !has_left && (is_replaced_by_force(view) || self.is_hand_over_aborted(view)) {
            return Step::StartAsNewNode;
        }
        if may_elect {
            return Step::Wait(Obstacle::Electing);
        }
        if !has_left && has_successor(view) {
            return if has_ledger { Step::Follow } else { Step::StartAsNewNode };
        }
        if let Some(obstacle) = self.obstacle(view, down_for) {
            return Step::Wait(obstacle);
        }
        if now < *self.possible_since.insert(possible_since.unwrap_or(now)) + STABLE_FOR {
            return Step::Wait(Obstacle::InProgress);
        }
        let needed = view.founders_needed(self.expect).get();
        match choose_successor(view) {
            // There is no ledger to inherit, so the nodes found a cluster as on a first start.
            None if ready_nodes(view) >= needed => {
                Step::StartEmpty(self.node_tracker.predecessor(view, &self.voter_sets))
            }
            None => {
                let ready = ready_nodes(view);
                let listed = view.listed().count();
                Step::Wait(Obstacle::TooFew { ready, needed, listed })
            }
            Some(successor) if successor == own.incarnation.node => {
                Step::Inherit(self.node_tracker.predecessor(view, &self.voter_sets))
            }
            Some(_) => Step::Wait(Obstacle::InProgress),
        }
    }

    fn observe<A: Ord>(&mut self, view: &PeerView<'_, A>) {
        let now = view.now;
        let own = view.own;
        let members = || view.others().chain([own]).filter(|report| view.is_member(report));
        if own.cluster.is_none() || members().any(|report| is_working(&report)) {
            self.worked_at = now;
            self.is_restarted = false;
        }
        // A cluster may take the Lease, and fail before it grants.
        let is_in_charge = |report: Report| {
            grants(&report) || (report.healing.gathers && lease_tracker::holds_lease(view))
        };
        if members().any(is_in_charge) {
            self.known_to = own.cluster;
        }
        if own.cluster.is_none() || members().any(|report| report.healing.log.is_some()) {
            self.log_seen_at = now;
        }
        if own.is_leaving {
            self.leaving_at = Some(now);
        }
        let was_paused = now >= self.stepped_at + MAX_ANSWER_AGE;
        self.node_tracker.observe(view, was_paused);
        self.stepped_at = now;
        self.is_electable = self.voter_sets.can_elect(view);
        self.elects_until = self.elects_until.max(elects_until(view));
        // After a process pause, all answers are stale, so the voters only seem to be silent.
        if self.is_electable || (was_paused && own.healing.heals) {
            self.elects_until = now + MAX_ANSWER_AGE;
        }
        if self.keeps_log() && (was_paused || view.others().any(|report| is_working(&report))) {
            self.successor_seen_at = Some(now);
        }
        let has_log =
            |report: &Report| report.healing.log.is_some_and(|log| log != LogPosition::EMPTY);
        if has_log(&own)
            || members().filter(|report| report.serves && has_log(report)).count() >= VOTERS
        {
            self.successor_seen_at = None;
        }
        // With healing on, a successor recovers from an aborted hand-over and keeps the ledger.
        if let Some(hand_over) = self.hand_over.as_mut().filter(|_| !own.healing.heals) {
            if was_paused {
                hand_over.on_pause(now);
            }
            hand_over.observe(view);
        }
    }

    const fn timeout_or_grace(&self, usual: Duration) -> Duration {
        if self.is_restarted { STARTUP_GRACE } else { usual }
    }

    /// Whether the cluster has ended before this node received the log or served a caller.
    fn has_joined_dead_cluster(&self, now: Timestamp) -> bool {
        !self.has_served && now >= self.log_seen_at + self.timeout_or_grace(MAX_ANSWER_AGE)
    }

    fn is_hand_over_aborted<A: Ord>(&self, view: &PeerView<'_, A>) -> bool {
        let is_aborted =
            |hand_over: &HandOver| hand_over.is_aborted(view, self.worked_at, self.expect);
        // A cluster with a quorum is only slow, and a voter that left now could end that quorum.
        self.hand_over.as_ref().is_some_and(is_aborted) && !self.voter_sets.has_quorum(view)
    }

    fn obstacle<A: Ord>(&self, view: &PeerView<'_, A>, down_for: Duration) -> Option<Obstacle> {
        if !view.own.healing.heals {
            return Some(Obstacle::HealingOff);
        }
        if !view.has_fresh_records() {
            return Some(Obstacle::NoRecords);
        }
        if !view.lists_own() {
            return Some(Obstacle::NotListed);
        }
        let last_member = |address: &A| view.last_member(address);
        // A member with healing off never joins a successor, and may restart with the old log.
        let may_run = |address: &&A| {
            !view.has_left(address) && (view.may_restart(address) || !view.refuses(address))
        };
        let mut members = view.contacts.keys().filter(may_run).filter_map(last_member);
        if let Some(last) = members.find(|last| !last.healing.heals) {
            return Some(Obstacle::PeerWithoutHealing(last.incarnation.node));
        }
        let is_restarting = |address: &A| {
            view.may_restart(address)
                && view.refuses(address)
                && last_member(address).is_some_and(|last| !last.is_leaving)
        };
        if !self.is_lost || (down_for < RESTART_GRACE && view.contacts.keys().any(is_restarting)) {
            return Some(Obstacle::Restarting);
        }
        if view.listed_reports().any(|report| is_working(&report) || report.healing.keeps_log) {
            return Some(Obstacle::InProgress);
        }
        let ready = ready_nodes(view);
        let listed = view.listed().count();
        // Starting pods do not count towards the majority, but renewing the mandate will need half
        // of all listed addresses.
        let starting = view.listed().filter(|address| view.is_starting(address)).count();
        let needed = ((listed - starting) / 2 + 1).max(listed.div_ceil(2));
        (ready < needed).then_some(Obstacle::TooFew { ready, needed, listed })
    }
}

/// Until when the reports of the other voters show that the cluster can elect a leader.
fn elects_until<A: Ord>(view: &PeerView<'_, A>) -> Timestamp {
    let answers = view.contacts.values().filter_map(|contact| contact.answer);
    let of_members = answers.filter(|answer| view.is_member(&answer.report));
    let electable = of_members.filter(|answer| answer.report.healing.is_electable);
    electable.map(|answer| answer.asked_at + MAX_ANSWER_AGE).max().unwrap_or(Timestamp::ZERO)
}

/// How many listed nodes would join a new cluster.
fn ready_nodes<A: Ord>(view: &PeerView<'_, A>) -> usize {
    let is_ready = |report: &Report| {
        report.healing.heals && (report.healing.is_lost || report.cluster.is_none())
    };
    let ready = view.listed_reports().filter(is_ready).map(|node| node.incarnation.node);
    ready.collect::<BTreeSet<NodeId>>().len()
}

/// Whether a report shows that the sender's cluster grants, or is about to grant.
const fn is_working(report: &Report) -> bool {
    report.serves || report.healing.gathers
}

fn is_replaced_by_force<A: Ord>(view: &PeerView<'_, A>) -> bool {
    // Without a cluster id, the comparison would match every peer that replaces no cluster.
    debug_assert!(view.own.cluster.is_some(), "only a node with a cluster can be replaced");
    view.others().any(|other| is_working(&other) && other.healing.replaces == view.own.cluster)
}

/// Whether a listed node belongs to a successor that this node should join.
fn has_successor<A: Ord>(view: &PeerView<'_, A>) -> bool {
    let own = view.own;
    let is_healed = |other: Report| {
        let is_successor =
            other.healing.gathers && other.healing.log_index() >= own.healing.log_index();
        view.is_foreign(&other) && other.healing.heals && (other.serves || is_successor)
    };
    own.healing.heals && view.listed_reports().any(is_healed)
}

/// The listed node with the longest ledger. `None` if there is no ledger.
fn choose_successor<A: Ord>(view: &PeerView<'_, A>) -> Option<NodeId> {
    let staying = view.listed_reports().filter(|node| node.healing.heals && !node.is_leaving);
    let mut best_of_cluster = BTreeMap::new();
    for node in staying {
        let best = best_of_cluster.entry(node.cluster).or_insert(None);
        let id = Reverse(node.incarnation.node);
        *best = node.healing.log.map(|log| Candidate { log, id }).max(*best);
    }
    // Terms of different clusters are not comparable.
    let candidates = best_of_cluster.into_values().flatten();
    let best = candidates.max_by_key(|candidate| (candidate.log.index, candidate.id))?;
    (best.log.index > LogPosition::EMPTY.index).then_some(best.id.0)
}

/// A possible successor. Within one cluster, the most up-to-date log wins, by term and then
/// by index. The lowest id breaks a tie.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    log: LogPosition,
    id: Reverse<NodeId>,
}
