//! The mandate: a cluster's lease to grant, which expires unless pings and lookups renew it.
//!
//! ```text
//!              a majority has belonged to the cluster for long enough
//!   Awaited ─────────────────────────────────────────────────────────► Held ◄─┐ renewed by pings
//!      ▲                                                                │  └──┘ and lookups
//!      └───── enough missing nodes are back ──── Lapsed ◄── expired ────┘
//! ```
//!
//! Only the leader acquires a mandate. The other replicas adopt the mandate from a member, and then
//! renew independently, so that a newly elected leader can grant immediately. `acquisition` decides
//! when a mandate may begin, `renewal` computes the expiry, and `delay` extends the expiry.
//!
//! An empty cluster gets a mandate early, so that the nodes can start and operators can set limits.
//! The cluster is then on *probation* until any previous cluster must have stopped: ledger time
//! stands still, so the cold-start wait cannot end. In Kubernetes, both the wait for a mandate and
//! probation end with taking the Lease: see `lease_tracker`.

use std::time::Duration;

use super::acquisition::Acquisition;
use super::delay::{self, Delay};
use super::lapse::Lapse;
use super::lease_tracker::{self, LeaseTracker, LeaseWrite, WriteReason};
use super::renewal::Renewal;
use super::strangers::Strangers;
use super::wait::Wait;
use super::{
    GATHERING_TIMEOUT, HealingStatus, LogPosition, PING_VALIDITY, PeerView, Predecessor,
    RaftStatus, Report,
};
use crate::base::fault::Fault;
use crate::base::time::Timestamp;

/// The state of a node's mandate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum MandateState {
    /// The node has no mandate, but may acquire a mandate or adopt another member's.
    #[default]
    Awaited,
    /// The node may commit charges as the leader.
    Held,
    /// The mandate has expired, and a missing node may have founded a successor since. This cluster
    /// lacks the successor's charges, so simply resuming could exceed a limit.
    Lapsed,
}

/// One node's copy of its cluster's lease to grant. `A` is the type of an address.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Mandate<A> {
    predecessor: Predecessor<A>,
    state: MandateState,
    /// The expiry of the last mandate. `None` if the node has held no mandate as a replica.
    until: Option<Timestamp>,
    /// `None` unless a previous mandate has expired.
    lapse: Option<Lapse<A>>,
    /// Whether the mandate had lapsed when the previous process ended, and no member has reported a
    /// mandate since.
    has_stored_lapse: bool,
    strangers: Strangers,
    /// Whether the records have ever listed this node.
    was_listed: bool,
    delay: Delay,
    /// Every replica times the wait, so that an election does not restart the wait.
    wait: Wait<A>,
    /// `None` unless the node leads and awaits a mandate.
    claim: Option<Claim>,
    is_on_probation: bool,
    lease_tracker: LeaseTracker,
}

/// A leader's attempt to acquire a mandate.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Claim {
    began_at: Timestamp,
    /// Whether other nodes should join.
    gathers: bool,
}

impl<A: Ord + Clone> Mandate<A> {
    /// Creates the state of a starting node, which holds no mandate yet.
    #[must_use]
    pub fn new(predecessor: Predecessor<A>) -> Self {
        Self {
            predecessor,
            state: MandateState::Awaited,
            until: None,
            lapse: None,
            has_stored_lapse: false,
            strangers: Strangers::default(),
            was_listed: false,
            delay: Delay::default(),
            wait: Wait::new(),
            claim: None,
            is_on_probation: true,
            lease_tracker: LeaseTracker::default(),
        }
    }

    /// Creates the state of a node that had stored a lapse: see [`Self::lapse_to_store`]. Only a
    /// member with a mandate can show that the cluster was not replaced.
    #[must_use]
    pub fn after_lapse() -> Self {
        let new = Self::new(Predecessor::Unknown);
        Self { state: MandateState::Lapsed, has_stored_lapse: true, ..new }
    }

    /// Whether the node's next process must begin with [`Self::after_lapse`]. `None` if the stored
    /// value stays as it is.
    #[must_use]
    pub fn lapse_to_store(&self, view: &PeerView<'_, A>, raft: RaftStatus) -> Option<bool> {
        // The Lease outlives a restart, and shows whether the cluster was replaced.
        let has_lapsed = self.state == MandateState::Lapsed && !raft.needs_lease;
        // A node that is shutting down gives up the delay, for which other clusters still wait.
        (!has_lapsed || !view.own.is_leaving).then_some(has_lapsed)
    }

    /// The state as of the last update.
    #[must_use]
    pub const fn state(&self) -> MandateState {
        self.state
    }

    /// The state to report to other nodes. A paused process may answer a ping before the next
    /// update, and must not let a peer adopt an expired mandate.
    #[must_use]
    pub fn state_at(&self, now: Timestamp) -> MandateState {
        if self.until().is_some_and(|until| until <= now) {
            MandateState::Lapsed
        } else {
            self.state
        }
    }

    /// Returns `status` with the mandate's fields filled in as of `now`.
    #[must_use]
    pub fn status_at(&self, now: Timestamp, status: HealingStatus) -> HealingStatus {
        HealingStatus {
            mandate: self.state_at(now),
            mandate_left: self.until().unwrap_or(now).saturating_since(now),
            is_on_probation: status.heals && self.is_on_probation,
            has_proof: self.state != MandateState::Held && self.predecessor.is_accounted_for(),
            doubts_former: self.is_on_probation && self.predecessor.may_grant(),
            ..status
        }
    }

    /// The mandate's expiry, from which the node must not stamp a log entry. `None` unless the
    /// mandate is held.
    #[must_use]
    pub fn until(&self) -> Option<Timestamp> {
        self.until.filter(|_| self.state == MandateState::Held)
    }

    /// Whether ledger time must stand still while this node leads.
    #[must_use]
    pub const fn is_on_probation(&self) -> bool {
        self.is_on_probation
    }

    /// Whether the records have listed this node, and no longer do.
    #[must_use]
    pub fn is_delisted(&self, view: &PeerView<'_, A>) -> bool {
        self.was_listed && !view.lists_own()
    }

    /// Whether the node leads a cluster that is about to get a mandate, and other nodes should
    /// join.
    #[must_use]
    pub fn gathers(&self) -> bool {
        self.claim.as_ref().is_some_and(|claim| claim.gathers)
    }

    /// The write to the Kubernetes Lease that the caller must perform, as of the last update.
    #[must_use]
    pub const fn lease_write(&self) -> Option<LeaseWrite> {
        self.lease_tracker.pending_write()
    }

    /// Renews, ends or acquires the mandate. Must be called several times per [`PING_VALIDITY`].
    pub fn update(&mut self, view: &PeerView<'_, A>, raft: RaftStatus) {
        self.was_listed = self.was_listed || view.lists_own();
        if raft.is_successor {
            self.predecessor.adopt_proof(view);
        }
        self.predecessor.observe(view);
        if self.strangers.observe(view) && raft.is_new {
            self.predecessor.discard_proof();
        }
        self.has_stored_lapse &= !has_member_with_mandate(view);
        if self.lease_tracker.observe(view) {
            // Another cluster has written the Lease, and may have just begun to grant.
            self.wait = Wait::new();
        }
        let agreed = delay::agreed(view);
        let delay = self.delay.usable(view, agreed);
        if !raft.is_replica {
            // A restarted replica knows its role only when its log is applied.
            self.state =
                if self.has_stored_lapse { MandateState::Lapsed } else { MandateState::Awaited };
            self.until = None;
            self.claim = None;
            self.lapse = None;
            self.wait = Wait::new();
            return;
        }
        if self.is_on_probation || self.state_at(view.now) != MandateState::Held {
            self.wait.observe(view);
        } else {
            self.wait = Wait::new();
        }
        let renewal = self.renewal(&view.with_delay(agreed), raft, delay);
        self.update_state(view, raft, renewal, delay);
        self.is_on_probation &= raft.needs_probation && !self.is_forced();
        if self.state == MandateState::Held {
            self.update_probation(view, raft);
        }
    }

    /// When the cluster may begin to grant, if the members and the records do not change. `None` if
    /// the cluster is not waiting, or if time alone cannot end the wait.
    #[must_use]
    pub fn waits_until(&self, view: &PeerView<'_, A>, raft: RaftStatus) -> Option<Timestamp> {
        let rules = self.rules(view, raft);
        let claim = match self.state {
            MandateState::Awaited => Some(rules.claim_ends_at()?),
            MandateState::Held => None,
            MandateState::Lapsed => return None,
        };
        if self.is_on_probation { claim.max(Some(rules.probation_ends_at()?)) } else { claim }
    }

    /// Ends probation when due, and requests the Lease for a cluster that holds a mandate.
    fn update_probation(&mut self, view: &PeerView<'_, A>, raft: RaftStatus) {
        let has_waited = self.is_on_probation
            && self.rules(view, raft).probation_ends_at().is_some_and(|at| at <= view.now);
        let has_passed =
            if raft.needs_lease { lease_tracker::is_confirmed(view) } else { has_waited };
        self.is_on_probation &= !has_passed;
        let reason = if self.is_forced() && raft.is_new {
            WriteReason::Waited
        } else if !self.is_on_probation {
            WriteReason::Grants
        } else if raft.leads && self.lease_tracker.is_alone(view, &self.predecessor) {
            WriteReason::Alone
        } else if raft.leads && has_waited {
            WriteReason::Waited
        } else {
            return;
        };
        self.lease_tracker.request_write(view, &self.predecessor, reason);
    }

    fn update_state(
        &mut self,
        view: &PeerView<'_, A>,
        raft: RaftStatus,
        renewal: Option<Timestamp>,
        delay: Duration,
    ) {
        let now = view.now;
        if self.lease_tracker.has_lost_lease() {
            self.state = MandateState::Lapsed;
            self.claim = None;
            return;
        }
        if !Fault::OldGenerationGrants.is_planted() {
            self.until = self.until.map(|until| until.min(now + PING_VALIDITY + delay));
        }
        // After a release of the Lease, the next cluster may skip the cold-start wait. So this
        // cluster must take the Lease back before granting again.
        let is_released = self.lease_tracker.is_released(view);
        self.until = self.until.map(|until| if is_released { until.min(now) } else { until });
        if self.until().is_some_and(|until| now < until) {
            self.until = self.until.max(renewal);
            return;
        }
        self.state = self.state_without_mandate(view, raft);
        let members = || view.others().filter(|report| view.is_member(report));
        let member_has_mandate = !is_released && has_member_with_mandate(view);
        let may_claim = raft.leads
            && self.state == MandateState::Awaited
            && members().all(|report| report.healing.mandate != MandateState::Lapsed)
            && !view.listed_reports().any(|other| self.yields_to(&other, view, raft));
        let began_at = self.claim.take().map_or(now, |claim| claim.began_at);
        if may_claim {
            let is_unopposed = self.rules(view, raft).is_unopposed();
            // A resuming leader must invite the nodes whose answers have ended the lapse. Otherwise
            // those nodes would found a new cluster.
            let is_resuming = self.until.is_some() && renewal.is_some() && !delay.is_zero();
            let gathers = self.wait.has_majority()
                || (raft.is_new && (is_unopposed || now < began_at + GATHERING_TIMEOUT))
                || (is_resuming && !view.listed_reports().any(|report| view.is_foreign(&report)));
            self.claim = Some(Claim { began_at, gathers });
        }
        let is_acquired = may_claim && renewal.is_some() && self.acquires(view, raft);
        // A follower that has held a mandate fences too, because the leader may be unable to reach
        // the API server.
        let may_fence = !(member_has_mandate || is_acquired || raft.is_new)
            && (raft.leads || self.until.is_some())
            && lease_tracker::may_fence(view);
        if may_fence && raft.leads {
            // Keep the other nodes from founding a successor until the API server has answered.
            self.claim = Some(Claim { began_at, gathers: true });
        }
        let has_fenced = may_fence && renewal.is_some() && self.lease_tracker.fence(view);
        if renewal.is_some() && (member_has_mandate || is_acquired || has_fenced) {
            self.state = MandateState::Held;
            self.until = renewal;
            self.claim = None;
            self.lapse = None;
        }
    }

    /// Returns whether the leader acquires the mandate now. Requests the Lease if nothing else is
    /// missing.
    fn acquires(&mut self, view: &PeerView<'_, A>, raft: RaftStatus) -> bool {
        let ends_at = self.rules(view, raft).claim_ends_at();
        let has_waited = ends_at.is_some_and(|at| at <= view.now);
        // Forcing a new cluster must work while the API server is down.
        if !raft.needs_lease || self.is_forced() {
            return has_waited;
        }
        // After a restart, the ledger looks empty until the log is applied.
        if raft.is_empty() && view.own.healing.log_index() > Some(LogPosition::EMPTY.index) {
            return false;
        }
        if lease_tracker::holds_lease(view) {
            // A new cluster has already waited before taking the Lease.
            return if raft.is_new { lease_tracker::is_confirmed(view) } else { has_waited };
        }
        if self.is_on_probation && raft.needs_probation {
            return has_waited;
        }
        if has_waited {
            let is_alone = raft.is_empty() && self.lease_tracker.is_alone(view, &self.predecessor);
            let reason = if is_alone { WriteReason::Alone } else { WriteReason::Waited };
            self.lease_tracker.request_write(view, &self.predecessor, reason);
        }
        false
    }

    const fn rules<'a>(
        &'a self,
        view: &'a PeerView<'a, A>,
        raft: RaftStatus,
    ) -> Acquisition<'a, A> {
        Acquisition { view, raft, predecessor: &self.predecessor, wait: &self.wait }
    }

    /// Whether a node of another cluster may have charges or settings that this cluster lacks. The
    /// leader then claims no mandate, so that the nodes abandon both clusters, and the successor
    /// inherits the longest ledger.
    fn yields_to(&self, other: &Report, view: &PeerView<'_, A>, raft: RaftStatus) -> bool {
        let has_more = if raft.is_new {
            grants(other) || other.healing.log_index() > view.own.healing.log_index()
        } else {
            // The other cluster may have granted, and this cluster would resume without a
            // cold-start wait.
            other.healing.mandate != MandateState::Awaited
        };
        has_more && other.healing.heals && view.is_foreign(other) && !self.is_forced()
    }

    /// The expiry of a mandate that is renewed now: no other cluster can acquire a mandate earlier.
    /// `None` if a renewal would risk split brain.
    fn renewal(
        &self,
        view: &PeerView<'_, A>,
        raft: RaftStatus,
        delay: Duration,
    ) -> Option<Timestamp> {
        if Fault::OldGenerationGrants.is_planted() && self.until.is_some() {
            return Some(Timestamp::END);
        }
        // A cluster on probation gives way to a previous cluster that has survived the partition,
        // because the previous cluster has the ledger.
        let has_survived = |other: Report| grants(&other) && self.yields_to(&other, view, raft);
        if self.is_on_probation && raft.needs_probation && view.listed_reports().any(has_survived) {
            return None;
        }
        let rules = Renewal { view, predecessor: &self.predecessor };
        // The first node may not be listed until it is ready, and readiness needs a mandate. Its
        // cluster then still has to pass probation, or to take the Lease.
        let needs_no_records = raft.is_only_voter
            && (raft.is_new || raft.needs_probation || raft.needs_lease || self.is_forced());
        let until = match view.records {
            Some(_) if view.lists_own() || !self.was_listed => rules.by_half().max(rules.by_all()),
            Some(_) => rules.by_all(),
            None => rules.by_all().filter(|_| needs_no_records),
        };
        let own = until.filter(|until| view.now < *until).map(|until| until + delay);
        own.max(self.delay.members_until())
    }

    const fn is_forced(&self) -> bool {
        self.predecessor.is_declared_dead()
    }

    fn state_without_mandate(&mut self, view: &PeerView<'_, A>, raft: RaftStatus) -> MandateState {
        if self.has_stored_lapse {
            return MandateState::Lapsed;
        }
        // After a restart, the Lease still shows that the cluster was replaced.
        if raft.leads && !raft.is_new && !raft.needs_probation && lease_tracker::names_another(view)
        {
            return MandateState::Lapsed;
        }
        if self.until.is_none() {
            return MandateState::Awaited;
        }
        let lapse = self.lapse.get_or_insert_with(Lapse::new);
        lapse.observe(view, raft.needs_lease);
        if lapse.is_harmless(view) { MandateState::Awaited } else { MandateState::Lapsed }
    }
}

fn has_member_with_mandate<A: Ord>(view: &PeerView<'_, A>) -> bool {
    view.others().any(|other| view.is_member(&other) && other.healing.mandate == MandateState::Held)
}

/// Whether a report shows that the sender's cluster has begun to grant.
pub(super) const fn grants(report: &Report) -> bool {
    report.serves && !report.healing.is_on_probation
}
