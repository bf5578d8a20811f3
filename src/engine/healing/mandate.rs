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
//! it. The others take it over from a node of their cluster that holds it. `renewal` has the rules
//! that renew it, `delay` for how long it outlasts them, and `wait` what comes before it.
//!
//! An empty cluster gets its mandate without a wait, so that its nodes can start. It is then on
//! *probation*: its ledger time stands still, and so its hold does not end, until it has waited
//! like an heir. In Kubernetes, either wait ends with taking the Lease: see `tenure`.

use std::time::Duration;

use super::delay::{self, Delay};
use super::lapse::Lapse;
use super::renewal::Renewal;
use super::tenure::{self, Taking, Tenure, Title};
use super::wait::{Unlisted, Wait};
use super::{CONTACT_LASTS, Census, GATHERING_FOR, HealingStatus, Predecessor, Report};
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
    /// Whether its ledger has a level at which all nodes wait out the delay.
    pub may_delay: bool,
    /// Whether its peers come from Kubernetes, so that its cluster must take the Lease.
    pub needs_lease: bool,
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
    delay: Delay,
    /// Every replica waits by itself, so that a new leader does not begin again.
    wait: Wait<A>,
    /// `None` unless the node leads and awaits its mandate.
    claim: Option<Claim>,
    is_on_probation: bool,
    tenure: Tenure,
}

/// A leader's attempt to acquire a mandate.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Claim {
    began_at: Timestamp,
    /// Whether other nodes should join.
    gathers: bool,
}

impl<A: Ord + Clone> Mandate<A> {
    /// The mandate of a node that starts.
    #[must_use]
    pub fn new(predecessor: Predecessor<A>) -> Self {
        Self {
            predecessor,
            state: MandateState::Awaited,
            until: None,
            lapse: None,
            was_listed: false,
            delay: Delay::default(),
            wait: Wait::new(),
            claim: None,
            is_on_probation: true,
            tenure: Tenure::default(),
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

    /// Adds to a node's status what its mandate is at this moment.
    #[must_use]
    pub fn status_at(&self, now: Timestamp, status: HealingStatus) -> HealingStatus {
        HealingStatus {
            mandate: self.state_at(now),
            mandate_left: self.until().unwrap_or(now).saturating_since(now),
            is_on_probation: status.heals && self.is_on_probation,
            doubts_former: self.is_on_probation && self.predecessor.may_grant(),
            ..status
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
        self.is_on_probation
    }

    /// Whether the node leads a cluster that is about to get its mandate.
    #[must_use]
    pub fn gathers(&self) -> bool {
        self.claim.as_ref().is_some_and(|claim| claim.gathers)
    }

    /// Whether the node must write its cluster into the Lease, as of the last update.
    #[must_use]
    pub const fn takes_lease(&self) -> Option<Taking> {
        self.tenure.taking()
    }

    /// Renews, ends or acquires the mandate. Call it several times within [`CONTACT_LASTS`].
    pub fn update(&mut self, census: &Census<'_, A>, duty: Duty) {
        self.was_listed = self.was_listed || census.lists_own();
        self.predecessor.observe(census);
        if self.tenure.observe(census) {
            // That cluster may have begun without a wait.
            self.wait = Wait::new();
        }
        let agreed = delay::agreed(census, duty);
        let delay = self.delay.usable(census, agreed);
        if !duty.is_replica {
            (self.state, self.until, self.claim) = (MandateState::Awaited, None, None);
            (self.lapse, self.wait) = (None, Wait::new());
            return;
        }
        if self.is_on_probation || self.state_at(census.now) != MandateState::Held {
            // The name of a single node may never have records.
            let is_alone = census.records.is_none() && duty.is_only_voter;
            self.wait.observe(census, is_alone || census.has_fresh_records());
        } else {
            self.wait = Wait::new();
        }
        let renewal = self.renewal(&census.with_delay(agreed), duty, delay);
        self.update_state(census, duty, (renewal, delay));
        let is_held = self.state == MandateState::Held;
        let has_waited =
            is_held && self.probation_ends_at(census).is_some_and(|at| at <= census.now);
        let is_proven =
            if duty.needs_lease { is_held && tenure::is_named(census) } else { has_waited };
        self.is_on_probation &= duty.is_untried && !is_proven && !self.is_forced();
        let title = if !is_held {
            None
        } else if self.is_forced() && duty.is_new {
            Some(Title::Waited)
        } else if !self.is_on_probation {
            Some(Title::Grants)
        } else if duty.leads && tenure::is_alone(census, &self.predecessor) {
            Some(Title::Alone)
        } else {
            (duty.leads && has_waited).then_some(Title::Waited)
        };
        title.into_iter().for_each(|title| self.tenure.claim(census, title));
    }

    /// When the cluster may begin to grant, if its nodes and the records stay as they are. `None`
    /// if they must change first, or if it does not wait.
    #[must_use]
    pub fn waits_until(&self, census: &Census<'_, A>, duty: Duty) -> Option<Timestamp> {
        let claim = match self.state {
            MandateState::Awaited => Some(self.claim_ends_at(census, duty)?),
            MandateState::Held => None,
            MandateState::Lapsed => return None,
        };
        if self.is_on_probation { claim.max(Some(self.probation_ends_at(census)?)) } else { claim }
    }

    fn update_state(
        &mut self,
        census: &Census<'_, A>,
        duty: Duty,
        (renewal, delay): (Option<Timestamp>, Duration),
    ) {
        let now = census.now;
        if self.tenure.is_ousted() {
            (self.state, self.claim) = (MandateState::Lapsed, None);
            return;
        }
        if !Fault::OldGenerationGrants.is_planted() {
            self.until = self.until.map(|until| until.min(now + CONTACT_LASTS + delay));
        }
        if self.until().is_some_and(|until| now < until) {
            self.until = self.until.max(renewal);
            return;
        }
        self.state = self.state_without_mandate(census, duty);
        let members = || census.others().filter(|report| census.is_member(report));
        let is_handed_on = members().any(|report| report.healing.mandate == MandateState::Held);
        let may_claim = duty.leads
            && self.state == MandateState::Awaited
            && members().all(|report| report.healing.mandate != MandateState::Lapsed)
            && !census.listed_reports().any(|other| self.yields_to(&other, census, duty));
        let began_at = self.claim.take().map_or(now, |claim| claim.began_at);
        if may_claim {
            let is_unopposed = self.is_unopposed(census, duty);
            // Otherwise the nodes whose answers end a lapse would found a new cluster.
            let is_resuming = self.until.is_some() && renewal.is_some() && !delay.is_zero();
            let gathers = self.wait.has_majority()
                || (duty.is_new && (is_unopposed || now < began_at + GATHERING_FOR))
                || (is_resuming && !census.listed_reports().any(|it| census.is_foreign(&it)));
            self.claim = Some(Claim { began_at, gathers });
        }
        let is_acquired = may_claim && renewal.is_some() && self.acquires(census, duty);
        if renewal.is_some() && (is_handed_on || is_acquired) {
            (self.state, self.until, self.claim) = (MandateState::Held, renewal, None);
            self.lapse = None;
        }
    }

    /// Whether the leader gets its mandate now. If only the Lease is missing, it asks for that.
    fn acquires(&mut self, census: &Census<'_, A>, duty: Duty) -> bool {
        let has_waited = self.claim_ends_at(census, duty).is_some_and(|at| at <= census.now);
        // An operator's choice must not depend on the API.
        if !duty.needs_lease || self.is_forced() {
            return has_waited;
        }
        if tenure::is_named(census) {
            // A new cluster has taken it at the end of its wait.
            return has_waited || duty.is_new;
        }
        if self.is_on_probation && duty.is_untried {
            return has_waited;
        }
        if has_waited {
            let is_empty = duty.is_new && !duty.is_heir;
            let is_alone = is_empty && tenure::is_alone(census, &self.predecessor);
            self.tenure.claim(census, if is_alone { Title::Alone } else { Title::Waited });
        }
        false
    }

    /// Whether a node of another cluster may have charges or settings that this cluster would lose.
    /// Without a claim, the nodes of both clusters give up, and the longest ledger is inherited.
    fn yields_to(&self, other: &Report, census: &Census<'_, A>, duty: Duty) -> bool {
        let has_more = if duty.is_new {
            grants(other) || other.healing.log_index() > census.own.healing.log_index()
        } else {
            // It may have granted, and this cluster would continue without a hold.
            other.healing.mandate != MandateState::Awaited
        };
        has_more && other.healing.heals && census.is_foreign(other) && !self.is_forced()
    }

    /// Until when no other cluster can acquire a mandate. `None` if one might by now.
    fn renewal(&self, census: &Census<'_, A>, duty: Duty, delay: Duration) -> Option<Timestamp> {
        if Fault::OldGenerationGrants.is_planted() && self.until.is_some() {
            return Some(Timestamp::END);
        }
        // The former cluster has outlasted the partition, and has the ledger.
        let has_survived = |other: Report| grants(&other) && self.yields_to(&other, census, duty);
        if self.is_on_probation && duty.is_untried && census.listed_reports().any(has_survived) {
            return None;
        }
        let rules = Renewal { census, predecessor: &self.predecessor };
        let until = match census.records {
            Some(_) if census.lists_own() || !self.was_listed => {
                rules.by_majority().max(rules.by_all())
            }
            Some(_) => rules.by_all(),
            // A first node may be listed only when it is ready.
            None => rules.by_all().filter(|_| duty.is_only_voter),
        };
        let own = until.filter(|until| census.now < *until).map(|until| until + delay);
        own.max(self.delay.lent_until())
    }

    const fn is_forced(&self) -> bool {
        matches!(self.predecessor, Predecessor::DeclaredDead(_))
    }

    fn state_without_mandate(&mut self, census: &Census<'_, A>, duty: Duty) -> MandateState {
        // Unlike a lapse, the Lease outlives a restart.
        if duty.leads && !duty.is_new && !duty.is_untried && tenure::names_another(census) {
            return MandateState::Lapsed;
        }
        if self.until.is_none() {
            return MandateState::Awaited;
        }
        let lapse = self.lapse.get_or_insert_with(Lapse::new);
        lapse.observe(census);
        if lapse.is_harmless(census) { MandateState::Awaited } else { MandateState::Lapsed }
    }

    /// Whether no listed address stands against a mandate.
    fn is_unopposed(&self, census: &Census<'_, A>, duty: Duty) -> bool {
        if duty.is_heir && !self.is_forced() {
            let is_clear = census.has_fresh_records() && census.in_doubt().next().is_none();
            return is_clear || self.predecessor.is_over(census);
        }
        // Records that list no node of this cluster may be too old to list another one.
        let is_known =
            duty.is_only_voter || census.listed_reports().any(|report| census.is_member(&report));
        // Pods that are starting must not hold up a cluster that has probation ahead of it, or that
        // most nodes would continue.
        let cleared = census.listed().count() - census.in_doubt().count();
        let trusts_refusals = duty.is_new || census.is_majority(cleared);
        let is_vacant = |address: &A| {
            self.predecessor.declares_dead(address) || (trusts_refusals && census.refuses(address))
        };
        (self.is_forced() || is_known) && census.in_doubt().all(is_vacant)
    }

    /// When the mandate of any other cluster has ended, or will have.
    fn claim_ends_at(&self, census: &Census<'_, A>, duty: Duty) -> Option<Timestamp> {
        let unopposed = if duty.is_heir && self.predecessor.is_over(census) {
            Some(census.now)
        } else if duty.is_heir && !self.is_forced() {
            let has_proof = self.predecessor.is_accounted_for();
            let unlisted = if has_proof { Unlisted::Ended } else { Unlisted::MayRun };
            self.wait.end_unopposed(census, unlisted).filter(|_| census.has_fresh_records())
        } else {
            self.is_unopposed(census, duty).then_some(census.now)
        };
        // Probation waits out the delay, unless the operator has ruled out a former cluster.
        let is_empty = duty.is_new && !duty.is_heir;
        let delay = if is_empty { Duration::ZERO } else { census.own.healing.delay };
        unopposed.into_iter().chain(self.wait.end_in_majority(&census.with_delay(delay))).min()
    }

    fn probation_ends_at(&self, census: &Census<'_, A>) -> Option<Timestamp> {
        let mut members = census.contacts.keys().filter_map(|address| census.last_member(address));
        let doubts = census.own.healing.doubts_former || members.any(|it| it.healing.doubts_former);
        let unlisted = if doubts { Unlisted::MayRun } else { Unlisted::Unknown };
        let unopposed = self.wait.end_unopposed(census, unlisted);
        unopposed.into_iter().chain(self.wait.end_in_majority(census)).min()
    }
}

/// Whether a node shows that its cluster has begun to grant.
const fn grants(report: &Report) -> bool {
    report.serves && !report.healing.is_on_probation
}
