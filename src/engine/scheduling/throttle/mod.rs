//! The scheduler of one connection at its owner: a priority queue in front of a limiter.
//!
//! Only the replicated ledger may charge a slot, and each charge takes a commit. So the throttle
//! keeps the requests in order, works out locally when a charge is worth proposing, and assigns the
//! slots when the verdict arrives. The throttle reads no clock, and does not sleep or log: the
//! owner passes `now`, and performs the effects.
//!
//! # Terms
//!
//! - A **slot** is the capacity for one call. A **charge** is the ledger's record of a group of
//!   slots, and a **grant** gives one charged slot to one request.
//! - The **mirror** is the owner's copy of the connection's limiter. The mirror only shows when a
//!   proposal is worthwhile. The ledger decides.
//! - A **demand** asks the ledger for slots without naming requests. A **proposal** carries a
//!   demand, unused slots and reports of calls to the ledger, and the **verdict** is the ledger's
//!   answer.
//! - A **prefetched slot** is charged before its request arrives.
//! - The **delivery bound** is the time within which the call of a charged slot must start.
//! - A **try** is a request that does not wait. A **deferred** request leaves the queue with a
//!   ticket that keeps its queue position.
//!
//! # The path of a request
//!
//! ```text
//! acquire ──► queue ──► poll: the mirror has capacity ──► Action::Slots ──► ledger
//!                                                                             │
//! Effect::Grant ◄──── the waiters that are first *now* ◄───── verdict ◄───────┘
//! ```
//!
//! 1. [`Throttle::acquire`] recognises a retry, checks the bounds and the limits, and queues or
//!    refuses the request (`admission`).
//! 2. [`Throttle::poll`] ends the waits that have expired, and grants prefetched slots to the first
//!    waiters. If no proposal is in flight, the throttle then demands slots for as many waiters as
//!    fit the mirror (`demand`). If none fits, [`Throttle::next_wake`] returns when to poll again.
//! 3. [`Throttle::verdict`] copies the charge into the mirror, and grants the slots to the waiters
//!    that are first at that moment (`assignment`). The requests of silent workers are passed over
//!    (`workers`). Slots that no waiter takes are kept as prefetched slots, or are returned.
//! 4. [`Throttle::reported`] records when the call has started, and a later proposal takes that
//!    report to the ledger (`reports`). [`Throttle::give_back`] returns an unused slot, and
//!    [`Throttle::requeue`] also queues the request again.
//!
//! While requests have scopes, tenants or tickets, or a limit counts concurrent calls or follows a
//! platform's budget, `lanes` chooses the waiters in steps 2 and 3. `scopes` has those variants of
//! the steps.
//!
//! # Promises
//!
//! - In the plain queue, requests of equal niceness are granted in arrival order, after all waiting
//!   requests of higher priority.
//! - Every acquire gets one answer.
//! - A slot is granted only after the verdict that charged it, and an unused slot is returned to
//!   the ledger.
//!
//! # Files
//!
//! Three types own the state: `WaitingRequests`, `SlotSupply` and [`RecentGrants`]. A step that
//! needs several of these types borrows them.
//!
//! | file | content |
//! |---|---|
//! | `waiting`, `deferral`, `overtaking` | the waiters, tickets, and a starvation guard |
//! | `supply`, `in_flight`, `prefetch`, `returns` | the demanded, kept and returned slots |
//! | `mirror`, `pace` | the copy of the limiter, and the even spacing of calls |
//! | `reports`, `pending_charge`, `durations` | the reports of calls |
//! | `recent_grants`, `renewed_grants` | the grants that a retry must find |
//! | `workers`, `slow_share` | the rules for silent and late workers |
//! | `observation`, `following` | the budgets that platforms report |
//! | `forecast`, `explain`, `blocker` | the estimated wait of a request |
//! | `cause`, `crowding`, `remedy`, `misuse` | why a request waits, in words for people |
//! | `estimate`, `handover` | ledger time and delivery delays, and the move to another owner |

mod admission;
mod assignment;
mod blocker;
mod cause;
mod crowding;
mod deferral;
mod demand;
mod durations;
mod effect;
mod estimate;
mod explain;
mod following;
mod forecast;
mod handover;
mod in_flight;
mod lanes;
mod load;
mod mirror;
mod misuse;
mod observation;
mod overtaking;
mod pace;
mod pending_charge;
mod prefetch;
mod recent_grants;
mod remedy;
mod renewed_grants;
mod reports;
mod returns;
mod scopes;
mod slow_share;
mod supply;
mod waiting;
mod workers;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

pub use self::blocker::{Blocker, LimitOrigin};
pub use self::cause::{Cause, CauseDetails, CauseKind};
pub use self::crowding::{Crowding, LargeRequest};
pub use self::effect::{Acquire, Effect, Now, Patience, Refusal, ThrottleConfig};
pub use self::estimate::{FailoverGrace, LedgerClock, SlowestDelivery};
pub use self::explain::{Explained, Explanation};
pub(crate) use self::following::next_in_budgets;
pub use self::misuse::{LONG_URGENT_WAIT, Misuse, MisuseKind};
pub use self::recent_grants::{MAX_RECENT_GRANTS, RecentGrants};
pub use self::scopes::BlockingScope;
pub use self::workers::{PromptWorkers, Workers};

use self::admission::Admission;
use self::assignment::Assignment;
use self::demand::{NextDemand, next_demand};
use self::lanes::Lanes;
use self::supply::SlotSupply;
use self::waiting::WaitingRequests;
use self::workers::is_very_slow;
use crate::accounting::ledger::{Action, AdjustmentOutcome, ColdStart, SlotReturn, Verdict};
use crate::accounting::limiter::{Limiter, Reservation};
use crate::base::fault::Fault;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::calendar::Calendar;
use crate::model::cost::Cost;
use crate::model::grant::{CallReport, Charge, Grant, GrantNumber, RequestId, Sequence};
use crate::model::policy::Policy;
use crate::model::scope::Scoping;
use crate::model::ticket::Ticket;
use crate::scheduling::queue::{Queue, QueuePosition, SlabIndex, Waiter};

/// A connection leaves memory when nothing was acquired for this long, unless the throttle has
/// state that the ledger lacks.
const UNUSED_FOR: Duration = Duration::from_secs(10);

/// One connection: its waiters, a mirror of its limiter, and at most one proposal in flight.
#[derive(Debug)]
pub struct Throttle<T> {
    waiting: WaitingRequests<T>,
    supply: SlotSupply,
    recent_grants: RecentGrants,
    last_acquire_at: Timestamp,
}

impl<T> Throttle<T> {
    /// Creates a connection from the state of its limiter in the ledger.
    #[must_use]
    pub fn new(limiter: Limiter) -> Self {
        Self {
            waiting: WaitingRequests::new(),
            supply: SlotSupply::new(limiter),
            recent_grants: RecentGrants::default(),
            last_acquire_at: Timestamp::ZERO,
        }
    }

    /// Creates a connection that was taken over from another owner. Nothing is granted until
    /// `grace` has ended, so that the waiters of the previous owner can return first.
    #[must_use]
    pub fn taken_over(limiter: Limiter, grace: FailoverGrace) -> Self {
        let mut throttle = Self::new(limiter);
        throttle.begin_failover_grace(grace);
        throttle
    }

    /// Sets the operator's limits of a new connection. `None` if there are none.
    #[must_use]
    pub fn with_policy(mut self, policy: Option<Policy>) -> Self {
        self.supply.mirror_mut().adopt_policy(policy);
        self
    }

    /// Sets the calendar to that of the ledger. Call [`Throttle::poll`] next.
    pub fn set_calendar(&mut self, calendar: Option<&Arc<Calendar>>) {
        self.supply.mirror_mut().set_calendar(calendar);
    }

    /// Forgets a refusal by a cold-start wait that has changed at `stamp`. Call [`Throttle::poll`]
    /// next.
    pub fn reopen(&mut self, stamp: LedgerTime) {
        self.supply.mirror_mut().reopen(stamp);
    }

    /// Starts a failover grace, unless one is running. Call this when a waiter returns from another
    /// owner, because older waiters may follow and must be queued before anything is granted.
    pub fn begin_failover_grace(&mut self, grace: FailoverGrace) {
        self.waiting.begin_grace(grace);
    }

    /// Whether the request waits here already, or has a grant that its caller could not use. Such a
    /// request keeps its position, so that it needs no failover grace.
    #[must_use]
    pub fn knows(&self, acquire: &Acquire<T>) -> bool {
        self.queue().get(acquire.request).is_some()
            || self.recent_grants.has_undelivered_grant(acquire)
    }

    /// Queues a request, or refuses it immediately. Call [`Throttle::poll`] next.
    pub fn acquire(
        &mut self,
        now: Now,
        acquire: Acquire<T>,
        config: ThrottleConfig,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
    ) {
        self.last_acquire_at = now.local;
        self.admission(now, sequence, effects).acquire(acquire, config);
    }

    /// Records the lateness of the worker whose request is about to join the queue. `of` returns
    /// the lateness of the worker behind a waiter's reply.
    #[inline]
    pub fn note_lateness(&mut self, now: Now, lateness: Duration, of: impl Fn(&T) -> Duration) {
        let (mirror, slow_share) = self.supply.mirror_and_share();
        let is_slow = |lateness| is_very_slow(lateness, mirror.limiter());
        // Every new worker looks prompt, so only a request that meets very slow workers counts.
        let meets_slow = slow_share.is_occupied()
            || self.waiting.queue().first().is_some_and(|first| is_slow(of(&first.reply)));
        if meets_slow && !is_slow(lateness) {
            slow_share.note_prompt_request(now.ledger, mirror.limiter());
        }
    }

    /// Removes a waiter if `is_gone` returns `true` for its reply, and returns that reply. A retry
    /// that has taken over the position has another reply and stays.
    pub fn cancel(&mut self, request: RequestId, is_gone: impl FnOnce(&T) -> bool) -> Option<T> {
        self.waiting.cancel(request, is_gone)
    }

    /// Ends the waits that have expired, grants prefetched slots, and returns the next proposal for
    /// the ledger, if one is needed.
    ///
    /// `slowest` is the slowest recent delivery by the nodes.
    pub fn poll(
        &mut self,
        now: Now,
        slowest: Duration,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        workers: &impl Workers<T>,
    ) -> Option<Action> {
        let (mirror, slow_share) = self.supply.mirror_and_share();
        if slow_share.poll(now.ledger, mirror.limiter()) {
            self.recall(now, slowest, sequence, workers);
        }
        if !self.waiting.expire(now, &mut self.supply, sequence, effects) {
            return None;
        }
        self.recent_grants.prune(now.ledger);
        if !self.queue().is_empty() {
            self.waiting.count_calls_if_needed(now, &mut self.supply);
        }
        if self.waiting.lanes().is_some() {
            return self.poll_lanes(now, slowest, sequence, effects, workers);
        }
        if !self.waiting.open(now.local) {
            return None;
        }
        self.assignment(now, slowest, sequence, effects).grant_prefetched(workers);
        if self.supply.has_proposal_in_flight() {
            return None;
        }
        let first =
            || self.waiting.queue().first().map(|first| (first.terms.cost, first.terms.niceness));
        let returns = self.supply.take_returns(now, first);
        let NextDemand { demand, prefetched_until } =
            next_demand(now, slowest, &mut self.waiting, &mut self.supply, effects, workers);
        if demand.is_none() && returns.is_empty() && !self.supply.are_reports_due(now) {
            return None;
        }
        if Fault::GrantBeforeCommit.is_planted() {
            let mut assignment = self.assignment(now, slowest, sequence, effects);
            assignment.assign_uncommitted(demand.as_ref(), prefetched_until, workers);
        }
        Some(self.supply.propose(now, returns, demand, prefetched_until))
    }

    /// Applies the ledger's answer to the proposal in flight. Charged slots go to the waiters that
    /// are first and present now. Call [`Throttle::poll`] next.
    pub fn verdict(
        &mut self,
        now: Now,
        slowest: Duration,
        verdict: &Verdict,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        workers: &impl Workers<T>,
    ) {
        if self.waiting.lanes().is_some() {
            self.verdict_in_lanes(now, slowest, verdict, sequence, effects, workers);
        } else if let Some(slots) = self.supply.verdict(verdict)
            && !Fault::GrantBeforeCommit.is_planted()
        {
            let held_back = self.waiting.hold_back(now, &self.supply);
            self.assignment(now, slowest, sequence, effects).assign_new(slots, workers);
            self.waiting.end_hold_back(held_back, sequence);
        }
    }

    /// Takes back a granted slot that was not used. Call [`Throttle::poll`] next.
    pub fn give_back(
        &mut self,
        now: Now,
        request: RequestId,
        grant: &Grant,
        scoping: Option<&Scoping>,
    ) {
        if !self.recent_grants.was_reclaimed(grant) {
            self.recent_grants.mark_returned(request, grant.charge);
            let slot = SlotReturn::new(grant.charge, grant.cost);
            self.waiting.give_back(now, &mut self.supply, slot, grant.grant_number, scoping);
        }
    }

    /// Takes back a slot that reached its worker too late, and queues the request again at its old
    /// position. Call [`Throttle::poll`] next.
    pub fn requeue(
        &mut self,
        now: Now,
        grant: &Grant,
        acquire: Acquire<T>,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
    ) {
        self.give_back(now, acquire.request, grant, acquire.terms.scoping.as_ref());
        self.admission(now, sequence, effects).requeue(grant, acquire);
    }

    /// Returns suspended requests to their old positions if their callers respond again. Call
    /// [`Throttle::poll`] next.
    pub fn recall(
        &mut self,
        now: Now,
        slowest: Duration,
        sequence: &mut Sequence,
        workers: &impl Workers<T>,
    ) {
        self.waiting.recall(now, slowest, &self.supply, sequence, workers);
    }

    /// Records the report of a call. Returns whether the report may have changed when the limits
    /// have capacity. If so, call [`Throttle::poll`] next.
    pub fn reported(
        &mut self,
        now: Now,
        charge: Charge,
        number: GrantNumber,
        report: CallReport,
    ) -> bool {
        let Some(reports) = self.supply.slot_ended(now, charge, number, Some(report)) else {
            return false;
        };
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.reported(now, reports.scopes);
        }
        true
    }

    /// Whether a new report may free capacity for a waiting request, or may need a proposal of its
    /// own.
    #[must_use]
    pub fn awaits_reports(&self) -> bool {
        !self.queue().is_empty() || !self.supply.is_lightly_used()
    }

    /// Applies an adjustment that the ledger committed at `stamp`.
    pub fn adjusted(&mut self, stamp: LedgerTime, outcome: &AdjustmentOutcome) {
        self.supply.adjusted(stamp, outcome);
        if let AdjustmentOutcome::Reconciled { refunded, overage, .. } = *outcome
            && let Some(lanes) = self.waiting.lanes_mut()
        {
            lanes.job_sizes_mut().reconciled(refunded, overage);
        }
    }

    /// Copies the pause that the ledger has at `stamp`, after a settings file or an import has
    /// changed the pause.
    pub fn copy_pause(&mut self, stamp: LedgerTime, until: Option<LedgerTime>) {
        let changes = self.supply.mirror().pause_changes(stamp, until);
        for (at, outcome) in changes {
            self.adjusted(at, &outcome);
        }
    }

    /// Reserves capacity for clients' leases, as the ledger has done at `stamp`.
    pub fn reserve(&mut self, stamp: LedgerTime, reservation: Option<Reservation>) {
        self.supply.mirror_mut().reserve(stamp, reservation);
    }

    /// Replaces the operator's limits. With `None`, the limits that callers state apply again.
    ///
    /// Waiters keep their positions, but waiters that cost more than a new limit allows are
    /// refused. Call [`Throttle::poll`] next.
    pub fn set_policy(&mut self, now: Now, policy: Option<Policy>, effects: &mut Vec<Effect<T>>) {
        let had_policy = self.policy().is_some();
        self.supply.set_policy(now, policy);
        if self.policy().is_some() {
            self.waiting.refuse_oversized(self.supply.limiter(), effects);
        }
        if had_policy && !self.supply.mirror().ignores_stated_limits() {
            self.waiting.refuse_over_own_limits(self.supply.mirror(), effects);
        }
    }

    /// Returns the position and the estimated wait of a request, or `None` if it does not wait
    /// here.
    #[must_use]
    pub fn explain(&self, now: Now, request: RequestId) -> Option<Explanation> {
        self.explain_all(now, request).map(|all| all.explanation)
    }

    /// As [`Throttle::explain`], and also counts the deferred requests that are ahead.
    #[must_use]
    pub fn explain_all(&self, now: Now, request: RequestId) -> Option<Explained> {
        self.waiting.forecast(now, &self.supply).explain(request)
    }

    /// The estimated waits of up to `count` waiters, from `offset` on. The list ends before the
    /// first suspended waiter. A wait is `None` where [`Throttle::explain`] has no estimate.
    #[must_use]
    pub fn estimates(&self, now: Now, offset: usize, count: usize) -> Vec<Option<Duration>> {
        let listed = self.queue().listed_from(offset).take(count);
        let present = listed.take_while(|(index, _)| !self.queue().is_suspended(*index));
        self.waiting.forecast(now, &self.supply).estimates(present.map(|(_, waiter)| waiter))
    }

    /// Why the waiter at this index of the queue waits. `ahead` is the total cost of the waiters
    /// before it.
    #[must_use]
    pub fn cause(
        &self,
        now: Now,
        index: SlabIndex,
        waiter: &Waiter<T>,
        ahead: Cost,
        cold_start: Option<ColdStart>,
    ) -> Cause {
        let cause =
            self.waiting.forecast(now, &self.supply).cause(index, waiter, ahead, cold_start);
        self.of_starving_request(now, waiter, &cause).unwrap_or(cause)
    }

    /// When to call [`Throttle::poll`] again if nothing else happens before. `None` if no timer is
    /// needed, because a verdict is on its way or the connection is idle.
    #[must_use]
    pub fn next_wake(&self, now: Now) -> Option<Timestamp> {
        let of_waiting = match self.waiting.lanes() {
            Some(_) => self.next_wake_of_lanes(now),
            None => self.next_wake_of_queue(now),
        };
        let may_propose = !self.has_proposal_in_flight() && self.waiting.grace_ends_at().is_none();
        let reports_at = self.supply.next_reports_at(now).filter(|_| may_propose);
        let share_at = self.supply.slow_share().next_wake();
        let of_supply = [reports_at, share_at].into_iter().flatten().min();
        of_waiting.into_iter().chain(of_supply.map(|at| now.local_time_of(at))).min()
    }

    /// The part of [`Throttle::next_wake`] for a connection without lanes.
    fn next_wake_of_queue(&self, now: Now) -> Option<Timestamp> {
        let (slots, prefetched) = if self.has_proposal_in_flight() {
            (None, None)
        } else if let Some(grace_end) = self.waiting.grace_ends_at() {
            (Some(grace_end), None)
        } else if let Some(first) = self.queue().first() {
            let ready_at = self.waiting.forecast(now, &self.supply).ready_at(first);
            let ready_at = ready_at.max(self.supply.slow_share().not_before());
            // Tries that have arrived during the wait for a save are answered at its end.
            let ready_at = Some(self.supply.awaits_save_until())
                .filter(|until| *until > now.ledger)
                .unwrap_or(ready_at);
            (Some(now.local_time_of(ready_at)), self.supply.prefetched().end_at())
        } else if !self.supply.prefetched().is_empty() {
            // The connection cannot become idle before its prefetched slots are returned, and that
            // return schedules the connection again.
            (None, self.supply.prefetched().end_at())
        } else {
            // A time that has passed must not be returned: an idle connection would wake forever.
            let idle_at = Some(self.dispensable_at(now)).filter(|at| *at > now.local);
            (idle_at, None)
        };
        [slots, prefetched, self.queue().next_expiry()].into_iter().flatten().min()
    }

    /// Whether the connection can leave memory without losing anything but its recent grants.
    #[must_use]
    pub fn is_idle(&self, now: Now) -> bool {
        self.queue().is_empty()
            && self.waiting.lanes().is_none()
            && self.supply.is_settled()
            && self.waiting.grace_ends_at().is_none()
            && self.dispensable_at(now) <= now.local
    }

    /// Whether a proposal waits for its verdict.
    #[must_use]
    pub const fn has_proposal_in_flight(&self) -> bool {
        self.supply.has_proposal_in_flight()
    }

    /// The waiting requests.
    #[must_use]
    pub const fn queue(&self) -> &Queue<T> {
        self.waiting.queue()
    }

    /// The mirror of the connection's limiter.
    #[must_use]
    pub const fn limiter(&self) -> &Limiter {
        self.supply.limiter()
    }

    /// The limits set by an operator, if any.
    #[must_use]
    pub const fn policy(&self) -> Option<&Policy> {
        self.supply.mirror().policy()
    }

    /// The number of deferred requests that are known here.
    #[must_use]
    pub fn deferred(&self) -> usize {
        self.waiting.lanes().map_or(0, Lanes::deferred)
    }

    /// Forgets up to `count` deferred requests, beginning with the request that is due last. Their
    /// tickets stay valid.
    pub fn forget_deferred(&mut self, now: Now, count: usize) {
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.forget_last(now, count);
        }
    }

    /// The time in which capacity is kept for the holder of a ticket. `None` if the ticket is not
    /// known here.
    #[must_use]
    pub fn expected(&self, ticket: &Ticket) -> Option<Range<LedgerTime>> {
        self.waiting.lanes()?.expected(QueuePosition::of(ticket.arrival, ticket.since))
    }

    /// The recent grants, which outlive the connection in memory.
    pub const fn recent_grants_mut(&mut self) -> &mut RecentGrants {
        &mut self.recent_grants
    }

    /// Frees memory that is not needed before the next acquire, which then allocates it again.
    pub fn shrink(&mut self) {
        self.waiting.shrink();
    }

    /// When the connection may leave memory, because the ledger's record of its charges is enough.
    /// That is when no charge counts any more, or when nothing was acquired for a while and the
    /// ledger lacks no report that matters.
    ///
    /// The node's replica may apply a log entry later than the throttle learns of the entry. So the
    /// connection stays for a while after capacity was freed, because a new copy from the replica
    /// would lack that capacity.
    fn dispensable_at(&self, now: Now) -> Timestamp {
        let reports = self.supply.reports();
        let empty_at = now.local_time_of(reports.ledger_empty_at(self.limiter()));
        let mut unused_at = self.last_acquire_at + UNUSED_FOR;
        // Only the owner remembers the readings from which a following limit learns its window.
        if unused_at <= now.local && (!reports.is_empty() || self.limiter().is_following()) {
            if !self.supply.is_lightly_used() {
                unused_at = empty_at;
            } else if reports.has_pending() {
                unused_at = self.last_acquire_at + CallReport::UNFINISHED;
            }
        }
        let unused_at = unused_at.min(empty_at);
        let freed_at = self.supply.mirror().freed_at().map(|at| now.local_time_of(at + UNUSED_FOR));
        let only_here = self.supply.mirror().needed_until();
        let only_here = (only_here > now.ledger).then(|| now.local_time_of(only_here));
        unused_at.max(freed_at.max(only_here).unwrap_or_default())
    }

    #[inline]
    const fn admission<'a>(
        &'a mut self,
        now: Now,
        sequence: &'a mut Sequence,
        effects: &'a mut Vec<Effect<T>>,
    ) -> Admission<'a, T> {
        let Self { waiting, supply, recent_grants, .. } = self;
        Admission { now, waiting, supply, recent_grants, sequence, effects }
    }

    #[inline]
    const fn assignment<'a>(
        &'a mut self,
        now: Now,
        slowest: Duration,
        sequence: &'a mut Sequence,
        effects: &'a mut Vec<Effect<T>>,
    ) -> Assignment<'a, T> {
        let Self { waiting, supply, recent_grants, .. } = self;
        Assignment { now, slowest, waiting, supply, recent_grants, sequence, effects }
    }
}

#[cfg(test)]
mod tests;
