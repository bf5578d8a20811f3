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
//! that renew it, `delay` for how long it outlasts them, and `acquisition` when it may begin.
//!
//! An empty cluster gets its mandate without a wait, so that its nodes can start. It is then on
//! *probation*: its ledger time stands still, and so its hold does not end, until it has waited
//! like an heir. In Kubernetes, either wait ends with taking the Lease: see `tenure`.

use std::time::Duration;

use super::acquisition::Acquisition;
use super::delay::{self, Delay};
use super::lapse::Lapse;
use super::renewal::Renewal;
use super::tenure::{self, Taking, Tenure, Title};
use super::wait::Wait;
use super::{
    CONTACT_LASTS, Census, Duty, GATHERING_FOR, HealingStatus, LogPosition, Predecessor, Report,
};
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
        self.is_on_probation &= duty.is_untried && !self.is_forced();
        if self.state == MandateState::Held {
            self.update_probation(census, duty);
        }
    }

    /// When the cluster may begin to grant, if its nodes and the records stay as they are. `None`
    /// if they must change first, or if it does not wait.
    #[must_use]
    pub fn waits_until(&self, census: &Census<'_, A>, duty: Duty) -> Option<Timestamp> {
        let rules = self.rules(census, duty);
        let claim = match self.state {
            MandateState::Awaited => Some(rules.claim_ends_at()?),
            MandateState::Held => None,
            MandateState::Lapsed => return None,
        };
        if self.is_on_probation { claim.max(Some(rules.probation_ends_at()?)) } else { claim }
    }

    /// Ends probation, and has the Lease name a cluster that holds a mandate.
    fn update_probation(&mut self, census: &Census<'_, A>, duty: Duty) {
        let has_waited = self.is_on_probation
            && self.rules(census, duty).probation_ends_at().is_some_and(|at| at <= census.now);
        self.is_on_probation &=
            !if duty.needs_lease { tenure::is_confirmed(census) } else { has_waited };
        let title = if self.is_forced() && duty.is_new {
            Title::Waited
        } else if !self.is_on_probation {
            Title::Grants
        } else if duty.leads && self.tenure.is_alone(census, &self.predecessor) {
            Title::Alone
        } else if duty.leads && has_waited {
            Title::Waited
        } else {
            return;
        };
        self.tenure.claim(census, &self.predecessor, title);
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
        // The next cluster may begin without a hold, so this one must take the Lease back first.
        let is_released = self.tenure.is_released(census);
        self.until = self.until.map(|until| if is_released { until.min(now) } else { until });
        if self.until().is_some_and(|until| now < until) {
            self.until = self.until.max(renewal);
            return;
        }
        self.state = self.state_without_mandate(census, duty);
        let members = || census.others().filter(|report| census.is_member(report));
        let is_handed_on =
            !is_released && members().any(|report| report.healing.mandate == MandateState::Held);
        let may_claim = duty.leads
            && self.state == MandateState::Awaited
            && members().all(|report| report.healing.mandate != MandateState::Lapsed)
            && !census.listed_reports().any(|other| self.yields_to(&other, census, duty));
        let began_at = self.claim.take().map_or(now, |claim| claim.began_at);
        if may_claim {
            let is_unopposed = self.rules(census, duty).is_unopposed();
            // Otherwise the nodes whose answers end a lapse would found a new cluster.
            let is_resuming = self.until.is_some() && renewal.is_some() && !delay.is_zero();
            let gathers = self.wait.has_majority()
                || (duty.is_new && (is_unopposed || now < began_at + GATHERING_FOR))
                || (is_resuming && !census.listed_reports().any(|it| census.is_foreign(&it)));
            self.claim = Some(Claim { began_at, gathers });
        }
        let is_acquired = may_claim && renewal.is_some() && self.acquires(census, duty);
        // A replica that has had a mandate fences, too, because its leader may not reach the API.
        let may_fence = !(is_handed_on || is_acquired || duty.is_new)
            && (duty.leads || self.until.is_some())
            && tenure::may_fence(census);
        if may_fence && duty.leads {
            // The other nodes must not heal before the API has answered.
            self.claim = Some(Claim { began_at, gathers: true });
        }
        let has_fenced = may_fence && renewal.is_some() && self.tenure.fence(census);
        if renewal.is_some() && (is_handed_on || is_acquired || has_fenced) {
            (self.state, self.until, self.claim) = (MandateState::Held, renewal, None);
            self.lapse = None;
        }
    }

    /// Whether the leader gets its mandate now. If only the Lease is missing, it asks for that.
    fn acquires(&mut self, census: &Census<'_, A>, duty: Duty) -> bool {
        let ends_at = self.rules(census, duty).claim_ends_at();
        let has_waited = ends_at.is_some_and(|at| at <= census.now);
        // An operator's choice must not depend on the API.
        if !duty.needs_lease || self.is_forced() {
            return has_waited;
        }
        // After a restart, the ledger looks empty until the log is applied.
        if duty.is_empty() && census.own.healing.log_index() > Some(LogPosition::EMPTY.index) {
            return false;
        }
        if tenure::is_named(census) {
            // A new cluster has taken it at the end of its wait.
            return if duty.is_new { tenure::is_confirmed(census) } else { has_waited };
        }
        if self.is_on_probation && duty.is_untried {
            return has_waited;
        }
        if has_waited {
            let is_alone = duty.is_empty() && self.tenure.is_alone(census, &self.predecessor);
            let title = if is_alone { Title::Alone } else { Title::Waited };
            self.tenure.claim(census, &self.predecessor, title);
        }
        false
    }

    const fn rules<'a>(&'a self, census: &'a Census<'a, A>, duty: Duty) -> Acquisition<'a, A> {
        Acquisition { census, duty, predecessor: &self.predecessor, wait: &self.wait }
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
        self.predecessor.is_declared_dead()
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
}

/// Whether a node shows that its cluster has begun to grant.
const fn grants(report: &Report) -> bool {
    report.serves && !report.healing.is_on_probation
}
