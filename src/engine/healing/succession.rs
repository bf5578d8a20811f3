//! When a node gives its cluster up, and what it does then.
//!
//! Promises: a node leaves its log only for a cluster that grants, for an heir whose ledger is at
//! least as long, for one that an operator has chosen, or after a [`HandOver`] that has broken off.
//! In the first two cases, it keeps the log until the successor's is safe. Must not: be relied on
//! for safety. That is the job of the mandate.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::time::Duration;

use super::hand_over::HandOver;
use super::witness::Witness;
use super::{
    Census, Electorate, HealingStatus, LEFT_LASTS, LOST_AFTER, LogPosition, Obstacle, Origin,
    PreviousRun, RECENT, RESTARTING_FOR, Report, STARTING_FOR, Step,
};
use crate::grant::NodeId;
use crate::membership::VOTERS;
use crate::time::Timestamp;

/// How long the conditions for a new cluster must hold, so that it includes the nodes that give up
/// at about the same time.
const STABLE_FOR: Duration = Duration::from_millis(600);

/// Decides when one node leaves its cluster.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Succession {
    expect: NonZeroUsize,
    /// Whether the node has not seen its cluster work since it found it in its storage.
    is_restarted: bool,
    /// Whether the node has left a former cluster for this one, or founded it as the heir.
    is_successor: bool,
    /// Whether the node has served callers.
    has_served: bool,
    /// When its cluster last worked, or when the node started.
    worked_at: Timestamp,
    /// When the node last knew of a log of its cluster.
    log_seen_at: Timestamp,
    /// When the node last reported that it is leaving.
    leaving_at: Option<Timestamp>,
    /// Since when nothing has prevented a new cluster.
    possible_since: Option<Timestamp>,
    /// When the node took its last step.
    stepped_at: Timestamp,
    witness: Witness,
    electorate: Electorate,
    is_electable: bool,
    /// Until when the cluster counts as able to elect a leader.
    elects_until: Timestamp,
    previous: Option<PreviousRun>,
    is_lost: bool,
    /// While the node keeps the log of its former cluster: when it last saw a successor.
    successor_seen_at: Option<Timestamp>,
    /// `None` for a node that has found its cluster in its storage.
    hand_over: Option<HandOver>,
}

impl Succession {
    /// For a node that starts at `now`. An empty cluster needs at least `expect` nodes.
    #[must_use]
    pub fn new(now: Timestamp, origin: Origin, expect: NonZeroUsize) -> Self {
        Self {
            expect,
            is_restarted: matches!(origin, Origin::Restarted | Origin::Heir { .. }),
            is_successor: matches!(origin, Origin::Following { .. } | Origin::Heir { .. }),
            has_served: false,
            worked_at: now,
            log_seen_at: now,
            leaving_at: None,
            possible_since: None,
            stepped_at: now,
            witness: Witness::new(origin),
            electorate: Electorate::default(),
            is_electable: false,
            elects_until: Timestamp::ZERO,
            previous: if let Origin::Following { previous, .. } = origin { previous } else { None },
            successor_seen_at: matches!(origin, Origin::Following { .. }).then_some(now),
            is_lost: false,
            hand_over: (origin == Origin::New).then(HandOver::default),
        }
    }

    /// Records that the node serves callers. From then on, only healing ends its binding: it may be
    /// one of many observers that are cut off together.
    pub const fn on_serving(&mut self) {
        self.has_served = true;
    }

    /// Records the voters by the node's own log. Call it before each step.
    pub fn set_electorate(&mut self, electorate: Electorate) {
        self.electorate = electorate;
    }

    /// Adds to a node's status what its last step has found.
    #[must_use]
    pub const fn status(&self, status: HealingStatus) -> HealingStatus {
        let (keeps_log, knows_all) = (self.keeps_log(), self.witness.knows_all());
        let Self { is_lost, is_electable, previous, .. } = *self;
        HealingStatus { is_lost, is_electable, previous, keeps_log, knows_all, ..status }
    }

    /// The origin of the node's next run, after a step that ends this one. That run knows only the
    /// listed addresses.
    #[must_use]
    pub fn origin_after<A: Ord + Clone>(&self, step: &Step<A>, census: &Census<'_, A>) -> Origin {
        let knows_all = self.witness.passes_on(census);
        match step {
            Step::Follow => {
                let previous = if self.keeps_log() { self.previous } else { census.own_run() };
                Origin::Following { knows_all, previous }
            }
            Step::Inherit(_) => Origin::Heir { knows_all },
            Step::Stay | Step::Wait(_) | Step::StartAsNewNode | Step::StartEmpty(_) => Origin::New,
        }
    }

    /// Whether the node must keep the log of its former cluster, as of the last step.
    #[must_use]
    pub const fn keeps_log(&self) -> bool {
        self.successor_seen_at.is_some()
    }

    /// Whether no cluster grants, and the next one will be an heir. Its ledger time continues where
    /// the log ends, so no lease is running out. `lacks_quorum` is whether half of the voters or
    /// more do not answer.
    ///
    /// Unlike a mandate, this trusts a refused connection. Proof would come after most leases.
    #[must_use]
    pub fn is_between_clusters<A: Ord>(&self, census: &Census<'_, A>, lacks_quorum: bool) -> bool {
        let may_return = |address: &A| {
            let has_disk = census.last_member(address).is_some_and(|it| !it.healing.is_in_memory);
            has_disk && census.has_refused(address) && census.may_restart(address)
        };
        let has_ended = (self.is_successor && !self.has_served) || (self.is_lost && lacks_quorum);
        has_ended
            && census.own.healing.heals
            && self.witness.knows_all()
            && !census.others().chain([census.own]).any(|report| report.serves)
            && !census.contacts.keys().any(may_return)
    }

    /// The next step. Call it several times a second.
    pub fn next<A: Ord + Clone>(&mut self, census: &Census<'_, A>) -> Step<A> {
        self.observe(census);
        let (now, own) = (census.now, census.own);
        let down_for = now.saturating_since(self.worked_at);
        // Others count the address of a node that has announced its end as vacant.
        let has_left = self.leaving_at.is_some_and(|at| now < at + LEFT_LASTS + RECENT);
        let may_elect = now < self.elects_until && census.rival().is_none();
        self.is_lost = own.cluster.is_some()
            && !has_left
            && !may_elect
            && down_for >= self.patience(LOST_AFTER);
        let possible_since = self.possible_since.take();
        if let Some(seen_at) = self.successor_seen_at.filter(|_| !own.is_leaving) {
            if now >= seen_at + LOST_AFTER {
                return Step::Inherit(self.witness.predecessor(census, &self.electorate));
            }
            // The cluster that it has joined may have given way to the one that it sees.
            let has_given_way = down_for >= LOST_AFTER && has_successor(census);
            return if has_given_way { Step::Follow } else { Step::Stay };
        }
        if own.cluster.is_none() || own.is_leaving {
            return Step::Stay;
        }
        if self.has_binding_lapsed(now) {
            return Step::StartAsNewNode;
        }
        if down_for < LOST_AFTER {
            return Step::Stay;
        }
        let has_ledger = own.healing.log.is_some_and(|log| log != LogPosition::EMPTY);
        if !has_left && (is_replaced_by_force(census) || self.has_hand_over_broken_off(census)) {
            return Step::StartAsNewNode;
        }
        if may_elect {
            return Step::Wait(Obstacle::Electing);
        }
        if !has_left && has_successor(census) {
            return if has_ledger { Step::Follow } else { Step::StartAsNewNode };
        }
        if let Some(obstacle) = self.obstacle(census, down_for) {
            return Step::Wait(obstacle);
        }
        if now < *self.possible_since.insert(possible_since.unwrap_or(now)) + STABLE_FOR {
            return Step::Wait(Obstacle::InProgress);
        }
        let needed = census.founders_needed(self.expect).get();
        match heir(census) {
            // Nodes without a cluster found one as usual.
            None if ready_nodes(census) >= needed => {
                Step::StartEmpty(self.witness.predecessor(census, &self.electorate))
            }
            None => {
                let (ready, listed) = (ready_nodes(census), census.listed().count());
                Step::Wait(Obstacle::TooFew { ready, needed, listed })
            }
            Some(heir) if heir == own.incarnation.node => {
                Step::Inherit(self.witness.predecessor(census, &self.electorate))
            }
            Some(_) => Step::Wait(Obstacle::InProgress),
        }
    }

    fn observe<A: Ord>(&mut self, census: &Census<'_, A>) {
        let (now, own) = (census.now, census.own);
        let members = || census.others().chain([own]).filter(|report| census.is_member(report));
        if own.cluster.is_none() || members().any(|report| is_working(&report)) {
            (self.worked_at, self.is_restarted) = (now, false);
        }
        if own.cluster.is_none() || members().any(|report| report.healing.log.is_some()) {
            self.log_seen_at = now;
        }
        if own.is_leaving {
            self.leaving_at = Some(now);
        }
        let was_paused = now >= self.stepped_at + RECENT;
        self.witness.observe(census, was_paused);
        self.stepped_at = now;
        self.is_electable = self.electorate.can_elect(census);
        self.elects_until = self.elects_until.max(elects_until(census));
        // After a pause, the voters only seem to be silent.
        if self.is_electable || (was_paused && own.healing.heals) {
            self.elects_until = now + RECENT;
        }
        if self.keeps_log() && (was_paused || census.others().any(|it| is_working(&it))) {
            self.successor_seen_at = Some(now);
        }
        let has_log = |it: &Report| it.healing.log.is_some_and(|log| log != LogPosition::EMPTY);
        if has_log(&own) || members().filter(|it| it.serves && has_log(it)).count() >= VOTERS {
            self.successor_seen_at = None;
        }
        // Healing continues such a cluster, and keeps its ledger.
        if let Some(hand_over) = self.hand_over.as_mut().filter(|_| !own.healing.heals) {
            if was_paused {
                hand_over.on_pause(now);
            }
            hand_over.observe(census);
        }
    }

    const fn patience(&self, usual: Duration) -> Duration {
        if self.is_restarted { STARTING_FOR } else { usual }
    }

    /// Whether the cluster has ended before this node got anything from it.
    fn has_binding_lapsed(&self, now: Timestamp) -> bool {
        !self.has_served && now >= self.log_seen_at + self.patience(RECENT)
    }

    fn has_hand_over_broken_off<A: Ord>(&self, census: &Census<'_, A>) -> bool {
        let hand_over = self.hand_over.as_ref();
        hand_over.is_some_and(|it| it.has_broken_off(census, self.worked_at, self.expect))
    }

    fn obstacle<A: Ord>(&self, census: &Census<'_, A>, down_for: Duration) -> Option<Obstacle> {
        if !census.own.healing.heals {
            return Some(Obstacle::HealingOff);
        }
        if !census.has_fresh_records() {
            return Some(Obstacle::NoRecords);
        }
        if !census.lists_own() {
            return Some(Obstacle::NotListed);
        }
        let last_member = |address: &A| census.last_member(address);
        // It never joins an heir. It may restart with its log.
        let may_run = |address: &&A| {
            !census.has_left(address) && (census.may_restart(address) || !census.refuses(address))
        };
        let mut members = census.contacts.keys().filter(may_run).filter_map(last_member);
        if let Some(last) = members.find(|last| !last.healing.heals) {
            return Some(Obstacle::Unguarded(last.incarnation.node));
        }
        let is_restarting = |address: &A| {
            census.may_restart(address)
                && census.refuses(address)
                && last_member(address).is_some_and(|last| !last.is_leaving)
        };
        if !self.is_lost || (down_for < RESTARTING_FOR && census.contacts.keys().any(is_restarting))
        {
            return Some(Obstacle::Restarting);
        }
        if census.listed_reports().any(|report| is_working(&report) || report.healing.keeps_log) {
            return Some(Obstacle::InProgress);
        }
        let (ready, listed) = (ready_nodes(census), census.listed().count());
        // Pods that are starting have no say, but a mandate needs half of all.
        let starting = census.listed().filter(|address| census.is_starting(address)).count();
        let needed = ((listed - starting) / 2 + 1).max(listed.div_ceil(2));
        (ready < needed).then_some(Obstacle::TooFew { ready, needed, listed })
    }
}

/// Until when the reports of the other voters show that the cluster can elect a leader.
fn elects_until<A: Ord>(census: &Census<'_, A>) -> Timestamp {
    let answers = census.contacts.values().filter_map(|contact| contact.answer);
    let of_members = answers.filter(|answer| census.is_member(&answer.report));
    let electable = of_members.filter(|answer| answer.report.healing.is_electable);
    electable.map(|answer| answer.asked_at + RECENT).max().unwrap_or(Timestamp::ZERO)
}

/// How many listed nodes would join a new cluster.
fn ready_nodes<A: Ord>(census: &Census<'_, A>) -> usize {
    let is_ready = |report: &Report| {
        report.healing.heals && (report.healing.is_lost || report.cluster.is_none())
    };
    let ready = census.listed_reports().filter(is_ready).map(|node| node.incarnation.node);
    ready.collect::<BTreeSet<NodeId>>().len()
}

/// Whether a node shows that its cluster grants, or is about to.
const fn is_working(report: &Report) -> bool {
    report.serves || report.healing.gathers
}

fn is_replaced_by_force<A: Ord>(census: &Census<'_, A>) -> bool {
    census.others().any(|other| is_working(&other) && other.healing.replaces == census.own.cluster)
}

/// Whether another cluster has taken the place of this node's by healing.
fn has_successor<A: Ord>(census: &Census<'_, A>) -> bool {
    let own = census.own;
    let is_healed = |other: Report| {
        let has_longer_ledger =
            other.healing.gathers && other.healing.log_index() >= own.healing.log_index();
        census.is_foreign(&other) && other.healing.heals && (other.serves || has_longer_ledger)
    };
    own.healing.heals && census.listed_reports().any(is_healed)
}

/// The listed node with the longest ledger. `None` if there is no ledger.
fn heir<A: Ord>(census: &Census<'_, A>) -> Option<NodeId> {
    let staying = census.listed_reports().filter(|node| node.healing.heals && !node.is_leaving);
    let mut best_of_cluster = BTreeMap::new();
    for node in staying {
        let best = best_of_cluster.entry(node.cluster).or_insert(None);
        *best = node.healing.log.map(|log| (log, Reverse(node.incarnation.node))).max(*best);
    }
    let ranks = best_of_cluster.into_values().flatten().map(|(log, node)| (log.index, node));
    ranks
        .max()
        .filter(|(index, _)| *index > LogPosition::EMPTY.index)
        .map(|(_, Reverse(node))| node)
}
