//! The mandate: the right of a cluster to grant, which the listed nodes give it.
//!
//! ```text
//!              a majority has belonged to the cluster for long enough
//!   Awaited ─────────────────────────────────────────────────────────► Held ◄─┐ renewed by pings
//!      ▲                                                                │  └──┘ and lookups
//!      └───── enough missing nodes are back ──── Lapsed ◄── expired ────┘
//! ```
//!
//! Every replica keeps a mandate of its own, so that a new leader has one. Only the leader acquires
//! it. The others take it over from a node of their cluster that holds it.
//!
//! An empty cluster gets its mandate without a wait, so that its nodes can start. It is then on
//! *probation*: its ledger time stands still, and so its hold does not end, until it has waited
//! like an heir.

use std::collections::BTreeSet;
use std::time::Duration;

use super::lapse::Lapse;
use super::wait::{Wait, for_unlisted_nodes};
use super::{CONTACT_LASTS, Census, GATHERING_FOR, MARGIN, RECORDS_LAST, Report};
use crate::fault::Fault;
use crate::time::Timestamp;

/// The state of a node's mandate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum MandateState {
    /// The node has no mandate, and knows no reason against one.
    #[default]
    Awaited,
    /// The node may commit charges while it leads.
    Held,
    /// The mandate has expired, and a missing node may have become the heir since. The cluster
    /// lacks the heir's charges, so it must not simply continue.
    Lapsed,
}

/// What a node is in its cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Duty {
    /// Whether it has the log. An observer never leads, and pings too few nodes for a mandate.
    pub is_replica: bool,
    /// Whether it leads, and a majority of the voters acknowledges it.
    pub leads: bool,
    /// Whether it is the only voter, and reaches all learners.
    pub is_only_voter: bool,
    /// Whether its cluster has committed nothing since it was founded or inherited.
    pub is_new: bool,
    /// Whether its cluster continues another one, and has committed nothing since.
    pub is_heir: bool,
    /// Whether its ledger has a hold that may have to outlast an unknown cluster: ledger time has
    /// not advanced since the ledger was empty.
    pub is_untried: bool,
}

/// What a node knew about its former cluster when it became the heir.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Predecessor<A> {
    /// Some of its nodes may be running unseen. This is assumed if nothing is known.
    #[default]
    MayRun,
    /// Each of its nodes has ended, or has left it.
    AccountedFor,
    /// The same, apart from the nodes at these addresses. They may go on until they have left it.
    Remains(BTreeSet<A>),
    /// An operator has declared its missing nodes dead. They were at these addresses.
    DeclaredDead(BTreeSet<A>),
}

/// The mandate of one node. `A` is an address.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Mandate<A> {
    predecessor: Predecessor<A>,
    state: MandateState,
    /// The end of the last mandate. `None` if there was none.
    until: Option<Timestamp>,
    /// `None` unless a former mandate has ended.
    lapse: Option<Lapse<A>>,
    /// Whether the records have ever listed this node.
    was_listed: bool,
    /// `None` unless the node leads and awaits its mandate.
    claim: Option<Claim<A>>,
    /// `None` when the probation has ended.
    probation: Option<Wait<A>>,
}

/// A leader's progress towards a mandate.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Claim<A> {
    began_at: Timestamp,
    wait: Wait<A>,
    /// Whether other nodes should join.
    gathers: bool,
}

impl<A: Ord + Clone> Mandate<A> {
    /// The mandate of a node that starts.
    #[must_use]
    pub const fn new(predecessor: Predecessor<A>) -> Self {
        Self {
            predecessor,
            state: MandateState::Awaited,
            until: None,
            lapse: None,
            was_listed: false,
            claim: None,
            probation: Some(Wait::new()),
        }
    }

    /// The state as of the last update.
    #[must_use]
    pub const fn state(&self) -> MandateState {
        self.state
    }

    /// The state to report to other nodes. A process that was paused may answer a ping before its
    /// next update, and must not hand on a mandate that has expired.
    #[must_use]
    pub fn state_at(&self, now: Timestamp) -> MandateState {
        if self.until().is_some_and(|until| until <= now) {
            MandateState::Lapsed
        } else {
            self.state
        }
    }

    /// The moment from which the node must not stamp a log entry. `None` if it holds no mandate.
    #[must_use]
    pub fn until(&self) -> Option<Timestamp> {
        self.until.filter(|_| self.state == MandateState::Held)
    }

    /// Whether ledger time must stand still while this node leads.
    #[must_use]
    pub const fn is_on_probation(&self) -> bool {
        self.probation.is_some()
    }

    /// Whether the node leads a cluster that is about to get its mandate.
    #[must_use]
    pub fn gathers(&self) -> bool {
        self.claim.as_ref().is_some_and(|claim| claim.gathers)
    }

    /// Renews, ends or acquires the mandate. Call it several times within [`CONTACT_LASTS`].
    pub fn update(&mut self, census: &Census<'_, A>, duty: Duty) {
        self.update_state(census, duty);
        self.advance_probation(census, duty);
    }

    fn update_state(&mut self, census: &Census<'_, A>, duty: Duty) {
        self.was_listed = self.was_listed || census.lists_own();
        self.observe_predecessor(census);
        if !duty.is_replica {
            (self.state, self.until, self.claim) = (MandateState::Awaited, None, None);
            self.lapse = None;
            return;
        }
        let renewal = self.renewal(census, duty).filter(|until| census.now < *until);
        if self.until().is_some_and(|until| census.now < until) {
            self.until = self.until.max(renewal);
            return;
        }
        self.state = self.state_without_mandate(census);
        let members = || census.others().filter(|report| census.is_member(report));
        let is_handed_on = members().any(|report| report.healing.mandate == MandateState::Held);
        let may_claim = duty.leads
            && self.state == MandateState::Awaited
            && members().all(|report| report.healing.mandate != MandateState::Lapsed)
            && !census.listed_reports().any(|other| self.yields_to(&other, census, duty));
        if !may_claim {
            self.claim = None;
        }
        let is_acquired = may_claim && self.advance_claim(census, duty);
        if renewal.is_some() && (is_handed_on || is_acquired) {
            (self.state, self.until, self.claim) = (MandateState::Held, renewal, None);
            self.lapse = None;
        }
    }

    fn observe_predecessor(&mut self, census: &Census<'_, A>) {
        match &mut self.predecessor {
            Predecessor::DeclaredDead(dead) => {
                dead.retain(|address| census.report(address).is_none());
            }
            Predecessor::Remains(rest) => {
                rest.retain(|address| census.is_in_doubt(address));
                if rest.is_empty() {
                    self.predecessor = Predecessor::AccountedFor;
                }
            }
            Predecessor::MayRun | Predecessor::AccountedFor => {}
        }
    }

    /// Whether a node of another cluster may have charges or settings that this cluster would lose.
    /// Without a claim, the nodes of both clusters give up, and the longest ledger is inherited.
    fn yields_to(&self, other: &Report, census: &Census<'_, A>, duty: Duty) -> bool {
        let has_more = if duty.is_new {
            other.healing.log_index() > census.own.healing.log_index()
        } else {
            // It may have granted, and this cluster would continue without a hold.
            other.healing.mandate != MandateState::Awaited
        };
        has_more && other.healing.heals && census.is_foreign(other) && !self.is_forced()
    }

    /// Until when the census rules out that another cluster acquires a mandate.
    fn renewal(&self, census: &Census<'_, A>, duty: Duty) -> Option<Timestamp> {
        if Fault::OldGenerationGrants.is_planted() && self.until.is_some() {
            return Some(Timestamp::END);
        }
        match census.records {
            Some(_) => self.by_majority(census).max(self.by_all(census)),
            // A first node may be listed only when it is ready.
            None => self.by_all(census).filter(|_| duty.is_only_voter),
        }
    }

    /// Another cluster needs more than half of the listed nodes, so half of them rule it out.
    fn by_majority(&self, census: &Census<'_, A>) -> Option<Timestamp> {
        let records = census.records.filter(|_| census.lists_own() || !self.was_listed)?;
        let mut cleared: Vec<Timestamp> =
            census.listed().filter_map(|address| self.cleared_at(census, address)).collect();
        cleared.sort_unstable_by(|earlier, later| later.cmp(earlier));
        // If the assumptions were broken and two clusters grant, a tie must not keep both.
        let has_rival =
            census.listed_reports().any(|report| census.is_foreign(&report) && report.serves);
        let listed = records.addresses.len();
        let needed = if has_rival { listed / 2 + 1 } else { listed.div_ceil(2) };
        let oldest = *cleared.get(needed.checked_sub(1)?)?;
        Some((oldest + CONTACT_LASTS).min(records.asked_at + RECORDS_LAST))
    }

    /// Without current records, any number of new nodes may exist, and one missing node is enough
    /// to be their heir. So no node may be missing.
    fn by_all(&self, census: &Census<'_, A>) -> Option<Timestamp> {
        let listed_at = census.records.map(|records| records.asked_at);
        // The records may have been too old to list it. It may answer as the heir by now.
        let may_be_new = |address: &&A| {
            let answer = census.answer(address);
            answer.is_some_and(|answer| Some(answer.asked_at + census.ttl() + MARGIN) > listed_at)
        };
        let mut all = census.listed().chain(census.contacts.keys().filter(may_be_new));
        let oldest = all.try_fold(census.now, |oldest, address| {
            Some(oldest.min(self.cleared_at(census, address)?))
        });
        Some(oldest? + CONTACT_LASTS)
    }

    fn cleared_at(&self, census: &Census<'_, A>, address: &A) -> Option<Timestamp> {
        if self.is_declared_dead(address) { Some(census.now) } else { census.cleared_at(address) }
    }

    const fn is_forced(&self) -> bool {
        matches!(self.predecessor, Predecessor::DeclaredDead(_))
    }

    fn is_declared_dead(&self, address: &A) -> bool {
        matches!(&self.predecessor, Predecessor::DeclaredDead(dead) if dead.contains(address))
    }

    fn state_without_mandate(&mut self, census: &Census<'_, A>) -> MandateState {
        if self.until.is_none() {
            return MandateState::Awaited;
        }
        let lapse = self.lapse.get_or_insert_with(Lapse::new);
        lapse.observe(census);
        if lapse.is_harmless(census) { MandateState::Awaited } else { MandateState::Lapsed }
    }

    /// Returns whether the mandate of any other cluster has ended by now.
    fn advance_claim(&mut self, census: &Census<'_, A>, duty: Duty) -> bool {
        let now = census.now;
        let is_fresh = census.has_fresh_records();
        // Records that list no node of this cluster may be too old to list another one.
        let is_known =
            duty.is_only_voter || census.listed_reports().any(|report| census.is_member(&report));
        let is_unopposed = (self.is_forced() || if duty.is_heir { is_fresh } else { is_known })
            && census.in_doubt().all(|address| self.is_declared_dead(address));
        let claim =
            self.claim.get_or_insert(Claim { began_at: now, wait: Wait::new(), gathers: false });
        claim.wait.observe(census, is_unopposed);
        claim.gathers = claim.wait.has_majority()
            || (duty.is_new && (is_unopposed || now < claim.began_at + GATHERING_FOR));

        let unopposed_for = match self.predecessor {
            _ if !duty.is_heir => Duration::ZERO,
            Predecessor::DeclaredDead(_) => Duration::ZERO,
            Predecessor::AccountedFor => CONTACT_LASTS + MARGIN,
            Predecessor::MayRun | Predecessor::Remains(_) => for_unlisted_nodes(census),
        };
        claim.wait.is_over(census, unopposed_for)
    }

    /// Every replica waits by itself, so that a new leader does not begin again.
    fn advance_probation(&mut self, census: &Census<'_, A>, duty: Duty) {
        let (is_forced, is_held) = (self.is_forced(), self.state == MandateState::Held);
        let Some(wait) = &mut self.probation else { return };
        if !duty.is_replica {
            *wait = Wait::new();
            return;
        }
        // The name of a single node may never have records.
        let is_alone = census.records.is_none() && duty.is_only_voter;
        let is_known = is_alone || census.has_fresh_records();
        wait.observe(census, is_known && census.in_doubt().next().is_none());
        let has_waited = is_held && wait.is_over(census, for_unlisted_nodes(census));
        if has_waited || is_forced || !duty.is_untried {
            self.probation = None;
        }
    }
}
