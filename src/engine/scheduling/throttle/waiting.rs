//! The requests that wait for one connection, and the order in which they are served.
//!
//! Promises: a waiter leaves the queue only together with its reply, which is then granted, refused
//! or cancelled. Requests that `workers` passes over are skipped, but keep their queue positions.
//! This module demands and grants no slots.

use std::time::Duration;

use super::deferral::{InheritedTurn, TOLERANCE_FOR_HOLDERS};
use super::forecast::{Blockage, EstimateInput, Forecast};
use super::lanes::{HolderId, Lanes, has_capacity};
use super::mirror::Mirror;
use super::overtaking::Overtaking;
use super::supply::SlotSupply;
use super::workers::{Workers, is_passed_over};
use super::{Acquire, Effect, FailoverGrace, Now, Patience, Refusal};
use crate::accounting::ledger::SlotReturn;
use crate::accounting::limiter::{DeliveryBounds, Limiter};
use crate::base::time::Timestamp;
use crate::model::grant::{GrantNumber, RequestId, Sequence};
use crate::model::rate::RateLimit;
use crate::model::scope::Scoping;
use crate::model::ticket::Ticket;
use crate::scheduling::queue::{MAX_PER_STEP, Queue, QueuePosition, Waiter};

/// The waiting and the deferred requests of one connection.
#[derive(Debug)]
pub(super) struct WaitingRequests<T> {
    queue: Queue<T>,
    /// The failover grace, during which the waiters of the previous owner return in any order and
    /// nothing is granted.
    grace: Option<FailoverGrace>,
    /// `None` unless a request has overtaken others during one of the last two commits.
    overtaking: Option<Box<Overtaking>>,
    /// The fair-queuing order, which replaces the queue's own order while requests have scopes,
    /// tenants or tickets, or take concurrency slots. For other requests the plain queue makes the
    /// same decisions, and is several times faster.
    lanes: Option<Box<Lanes>>,
}

impl<T> WaitingRequests<T> {
    pub(super) fn new() -> Self {
        Self { queue: Queue::new(), grace: None, overtaking: None, lanes: None }
    }

    #[inline]
    pub(super) fn lanes(&self) -> Option<&Lanes> {
        self.lanes.as_deref()
    }

    #[inline]
    pub(super) fn lanes_mut(&mut self) -> Option<&mut Lanes> {
        self.lanes.as_deref_mut()
    }

    pub(super) fn lanes_and_queue(&mut self) -> Option<(&mut Lanes, &mut Queue<T>)> {
        Some((self.lanes.as_deref_mut()?, &mut self.queue))
    }

    /// Orders the waiters by lanes from now on. Lanes use no prefetched slots, so those are
    /// returned.
    pub(super) fn use_lanes(&mut self, now: Now, supply: &mut SlotSupply) -> &mut Lanes {
        self.lanes.get_or_insert_with(|| {
            supply.return_prefetched(now.ledger);
            self.queue.record_changes();
            // The request that needs the lanes may be admitted or refused by an estimate before the
            // next poll.
            let mut lanes = Box::<Lanes>::default();
            lanes.sync_queue(now, &mut self.queue);
            lanes
        })
    }

    /// Switches to lanes if a limit has concurrency slots or probes, because only lanes count the
    /// number of calls as well as their cost.
    #[inline]
    pub(super) fn count_calls_if_needed(&mut self, now: Now, supply: &mut SlotSupply) {
        if supply.limiter().counts_calls() {
            self.use_lanes(now, supply);
        }
    }

    /// Takes back a granted slot that was not used, in the connection and its scopes.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        supply: &mut SlotSupply,
        slot: SlotReturn,
        number: GrantNumber,
        scoping: Option<&Scoping>,
    ) {
        let reports = supply.give_back(now, slot, number);
        if let Some(lanes) = &mut self.lanes {
            lanes.give_back(now, scoping, slot, number);
            lanes.reported(now, reports.map(|reports| reports.scopes).unwrap_or_default());
        }
    }

    /// Returns to the order of the queue if the lanes are no longer used.
    pub(super) fn drop_unused_lanes(&mut self, now: Now) {
        if self.queue.is_empty() && self.lanes.take_if(|lanes| lanes.is_unused(now)).is_some() {
            self.queue.ignore_changes();
        }
    }

    #[inline]
    pub(super) const fn queue(&self) -> &Queue<T> {
        &self.queue
    }

    /// The forecast of when the waiting requests get slots from `supply`.
    pub(super) fn forecast<'a>(&'a self, now: Now, supply: &'a SlotSupply) -> Forecast<'a, T> {
        let opens_at = self.grace_ends_at().map_or(now.local, |end| end.max(now.local));
        let mirror = supply.mirror();
        let prefetched = supply.prefetched();
        let queue = &self.queue;
        let lanes = self.lanes();
        let is_proposing = supply.is_demanding();
        Forecast {
            now,
            opens_at,
            queue,
            mirror,
            prefetched,
            lanes,
            is_proposing,
            counted_ahead: None,
        }
    }

    /// Starts a failover grace, unless one is running.
    pub(super) fn begin_grace(&mut self, grace: FailoverGrace) {
        self.grace.get_or_insert(grace);
    }

    /// Extends a running grace, because a waiter has come back.
    pub(super) fn extend_grace(&mut self, now: Timestamp) {
        self.grace = self.grace.map(|grace| grace.extended(now));
    }

    /// When the failover grace ends. `None` if none is running.
    #[inline]
    pub(super) fn grace_ends_at(&self) -> Option<Timestamp> {
        self.grace.map(FailoverGrace::ends_at)
    }

    /// Ends a failover grace whose time is over. Returns whether slots may be granted.
    #[inline]
    pub(super) fn open(&mut self, now: Timestamp) -> bool {
        self.grace.take_if(|grace| now >= grace.ends_at());
        self.grace.is_none()
    }

    /// Queues a request, however long it will wait.
    pub(super) fn insert(&mut self, waiter: Waiter<T>) {
        self.queue.insert(waiter);
    }

    /// Queues an admitted request. If the request may be deferred and is expected to wait too long,
    /// the next poll defers the request, unless a slot is free for it.
    #[inline]
    pub(super) fn admit(&mut self, now: Now, mut waiter: Waiter<T>, supply: &mut SlotSupply) {
        if let Patience::Defer(at) = &mut waiter.patience {
            *at = now.local.max(*at);
            let tolerance = waiter.since.map_or(Duration::ZERO, |_| TOLERANCE_FOR_HOLDERS);
            let latest = *at + tolerance;
            if !self.forecast(now, supply).is_expected_by(&waiter, latest) {
                self.use_lanes(now, supply).add_non_waiting(waiter.request);
            }
        }
        if supply.is_demanding() {
            let overtakes = self.queue.has_less_urgent(waiter.terms.niceness);
            if overtakes || self.overtaking.is_some() {
                self.overtaking.get_or_insert_default().note_arrival(waiter.requeued_at, overtakes);
            }
        }
        self.queue.insert(waiter);
    }

    /// Applies the rule of `overtaking` when a commit has charged slots. Suspends the late arrivals
    /// that must leave these slots to the earlier waiters, and returns their ids.
    #[inline]
    pub(super) fn hold_back(&mut self, now: Now, supply: &SlotSupply) -> Vec<RequestId> {
        let Some(overtaking) = self.overtaking.take() else { return Vec::new() };
        self.overtaking = overtaking.next().map(Box::new);
        let Some(from) = overtaking.held_back_from() else { return Vec::new() };
        let terms = || self.queue.last_arrivals(from).map(|waiter| &waiter.terms);
        if !has_capacity(supply.mirror(), now, terms().map(|terms| (terms.niceness, terms.cost)))
            || self.lanes().is_some_and(|lanes| !lanes.charged_scopes_have_capacity(now, terms()))
        {
            return Vec::new();
        }
        let arrivals: Vec<_> =
            self.queue.last_arrivals(from).map(|waiter| waiter.request).collect();
        for request in &arrivals {
            if let Some(index) = self.queue.find(*request) {
                self.queue.suspend(index);
            }
        }
        arrivals
    }

    /// Reverses [`WaitingRequests::hold_back`].
    #[inline]
    pub(super) fn end_hold_back(&mut self, requests: Vec<RequestId>, sequence: &mut Sequence) {
        for request in requests {
            self.queue.recall_one(sequence, request);
        }
    }

    /// Answers a look with the turn of its job, whether or not the limits have capacity. The job
    /// begins if the look may wait until that turn.
    pub(super) fn look(
        &mut self,
        now: Now,
        look: Waiter<T>,
        inherited: Option<InheritedTurn>,
        supply: &mut SlotSupply,
        sequence: &Sequence,
    ) -> Effect<T> {
        self.sync_queue(now);
        let id = self.use_lanes(now, supply).add_job(now, &look);
        let (due, blockage) = self.forecast(now, supply).turn(&look, inherited);
        let retry_after = due.at.saturating_since(now.ledger);
        let patience = match look.patience {
            Patience::Defer(at) | Patience::Deadline(at) => at.saturating_since(now.local),
            Patience::Endless | Patience::MaxWait(_) | Patience::Never => Duration::ZERO,
        };
        let lanes = self.use_lanes(now, supply);
        let ticket = lanes.issue_ticket(now, &look, &due, sequence);
        if retry_after <= patience {
            lanes.begin_job(now, id);
        } else {
            lanes.hold(HolderId::Job(id), look.position(), due);
        }
        deferral(look.reply, retry_after, ticket, blockage)
    }

    /// Removes a waiter, and issues its ticket.
    fn defer(
        &mut self,
        now: Now,
        request: RequestId,
        supply: &mut SlotSupply,
        sequence: &Sequence,
    ) -> Option<Effect<T>> {
        self.sync_queue(now);
        let waiter = self.queue.get(request)?;
        let (due, blockage) =
            self.forecast(now, supply).due(EstimateInput::new(&waiter.terms, waiter.position()));
        let retry_after = due.at.saturating_since(now.ledger);
        let waiter = self.queue.remove(request)?;
        let lanes = self.use_lanes(now, supply);
        let ticket = lanes.issue_ticket(now, &waiter, &due, sequence);
        lanes.defer(now, &waiter, due);
        Some(deferral(waiter.reply, retry_after, ticket, blockage))
    }

    /// Gives the position of a waiter to its retry, and returns the previous reply.
    pub(super) fn supersede(&mut self, retry: Acquire<T>, sequence: &mut Sequence) -> Option<T> {
        let previous =
            self.queue.supersede(retry.request, retry.attempt, retry.patience, retry.reply);
        // A caller that sends its request again is present.
        self.queue.recall_one(sequence, retry.request);
        previous
    }

    /// Removes a waiter if `is_gone` returns `true` for its reply, and returns that reply.
    pub(super) fn cancel(
        &mut self,
        request: RequestId,
        is_gone: impl FnOnce(&T) -> bool,
    ) -> Option<T> {
        self.queue.get(request).filter(|waiter| is_gone(&waiter.reply))?;
        self.queue.remove(request).map(|waiter| waiter.reply)
    }

    /// Removes the first waiter for a grant, if it `fits`.
    #[inline]
    pub(super) fn pop_first_if(&mut self, fits: impl Fn(&Waiter<T>) -> bool) -> Option<Waiter<T>> {
        self.queue.pop_first_if(fits)
    }

    /// Refuses or defers the waiters whose patience has ended. Returns `false` if more of them are
    /// left for the next step.
    #[inline]
    pub(super) fn expire(
        &mut self,
        now: Now,
        supply: &mut SlotSupply,
        sequence: &Sequence,
        effects: &mut Vec<Effect<T>>,
    ) -> bool {
        for _ in 0..MAX_PER_STEP {
            let Some(request) = self.queue.expired(now.local) else { return true };
            match self.queue.get(request).map(|waiter| waiter.patience) {
                Some(Patience::Defer(_)) => {
                    effects.extend(self.defer(now, request, supply, sequence))
                }
                Some(Patience::MaxWait(_)) => self.refuse_now(now, vec![request], supply, effects),
                _ => effects.extend(self.queue.remove(request).map(|waiter| {
                    let waited = now.local.saturating_since(waiter.arrived_at);
                    Effect::Refuse { reply: waiter.reply, refusal: Refusal::Deadline { waited } }
                })),
            }
        }
        self.queue.next_expiry().is_none_or(|at| at > now.local)
    }

    /// Refuses the requests with [`Patience::Never`] that are not among the first `served`.
    #[inline]
    pub(super) fn refuse_tries(
        &mut self,
        now: Now,
        served: usize,
        supply: &SlotSupply,
        effects: &mut Vec<Effect<T>>,
    ) {
        if !self.queue.has_tries() {
            return;
        }
        let unserved = self.queue.iter().skip(served).chain(self.queue.suspended());
        let tries = unserved.filter(|waiter| waiter.patience == Patience::Never);
        self.refuse_now(now, tries.map(|waiter| waiter.request).collect(), supply, effects);
    }

    /// Refuses the tries among these requests, and defers the other requests.
    pub(super) fn turn_away(
        &mut self,
        now: Now,
        mut requests: Vec<RequestId>,
        supply: &mut SlotSupply,
        sequence: &Sequence,
        effects: &mut Vec<Effect<T>>,
    ) {
        let is_try = |request: &mut RequestId| self.queue.get(*request).is_some_and(Waiter::is_try);
        let tries = requests.extract_if(.., is_try).collect();
        self.refuse_now(now, tries, supply, effects);
        effects.extend(
            requests.into_iter().filter_map(|request| self.defer(now, request, supply, sequence)),
        );
        self.sync_queue(now);
    }

    /// Removes these requests, and refuses each with the estimate that a new request would get.
    fn refuse_now(
        &mut self,
        now: Now,
        requests: Vec<RequestId>,
        supply: &SlotSupply,
        effects: &mut Vec<Effect<T>>,
    ) {
        // All requests leave first, so that the estimate for one request does not count the others.
        let leaving: Vec<_> = requests.into_iter().filter_map(|id| self.queue.remove(id)).collect();
        for waiter in leaving {
            self.sync_queue(now);
            let refusal = self
                .forecast(now, supply)
                .not_now(EstimateInput::new(&waiter.terms, QueuePosition::LAST));
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
        }
    }

    fn sync_queue(&mut self, now: Now) {
        if let Some(lanes) = &mut self.lanes {
            lanes.sync_queue(now, &mut self.queue);
        }
    }

    /// Refuses all oversized waiters if one of them is first and blocks the queue.
    pub(super) fn refuse_oversized_head(
        &mut self,
        limiter: &Limiter,
        effects: &mut Vec<Effect<T>>,
    ) {
        if self.queue.first().is_some_and(|first| exceeded(limiter, first).is_some()) {
            self.refuse_oversized(limiter, effects);
        }
    }

    /// Refuses all waiters that cost more than a limit allows in a whole window, or that lack a
    /// count of tokens.
    pub(super) fn refuse_oversized(&mut self, limiter: &Limiter, effects: &mut Vec<Effect<T>>) {
        self.refuse_exceeding(|waiter| exceeded(limiter, waiter), effects);
    }

    /// Refuses all waiters that cost more than their own limits allow. Such waiters were admitted
    /// under an operator's higher limit.
    pub(super) fn refuse_over_own_limits(&mut self, mirror: &Mirror, effects: &mut Vec<Effect<T>>) {
        let exceeded = |waiter: &Waiter<T>| {
            let need = waiter.terms.need();
            let limits = mirror.effective_limits(&waiter.terms.limits);
            limits.iter().copied().find(|limit| need.is_refused_by(limit))
        };
        self.refuse_exceeding(exceeded, effects);
    }

    fn refuse_exceeding(
        &mut self,
        exceeded: impl Fn(&Waiter<T>) -> Option<RateLimit>,
        effects: &mut Vec<Effect<T>>,
    ) {
        // A long queue is not searched, because the lanes refuse each such waiter when it is first.
        if self.lanes.is_some() && self.queue.len() > MAX_PER_STEP {
            return;
        }
        for waiter in self.queue.drain_where(|waiter| exceeded(waiter).is_some()) {
            if let Some(limit) = exceeded(&waiter) {
                let refusal = Refusal::by_limit(limit, waiter.terms.need(), None);
                effects.push(Effect::Refuse { reply: waiter.reply, refusal });
            }
        }
    }

    /// Refuses the next waiters with [`Refusal::Moved`]. Returns `true` when no waiters and no
    /// lanes are left.
    pub(super) fn hand_over(&mut self, effects: &mut Vec<Effect<T>>) -> bool {
        let moved =
            |waiter: Waiter<T>| Effect::Refuse { reply: waiter.reply, refusal: Refusal::Moved };
        if self.queue.len() > MAX_PER_STEP {
            self.queue.ignore_changes();
            effects
                .extend(std::iter::from_fn(|| self.queue.pop_any()).take(MAX_PER_STEP).map(moved));
            return false;
        }
        effects.extend(std::mem::take(&mut self.queue).into_waiters().map(moved));
        self.lanes.take_if(|lanes| lanes.free_step());
        self.lanes.is_none()
    }

    /// Suspends the requests at the front of the queue that must be passed over, before slots
    /// within these bounds are granted.
    ///
    /// Call this only when there is a slot to grant: a caller that is briefly silent at any other
    /// time must not lose its turn.
    #[inline]
    pub(super) fn pass_over(
        &mut self,
        now: Now,
        bounds: DeliveryBounds,
        supply: &SlotSupply,
        workers: &impl Workers<T>,
    ) {
        let is_share_full = supply.is_slow_share_full(now);
        self.queue.suspend_while(|first| {
            is_passed_over(first, bounds, supply.limiter(), is_share_full, workers)
        });
    }

    /// Recalls the suspended requests that no longer have to be passed over.
    pub(super) fn recall(
        &mut self,
        now: Now,
        slowest: Duration,
        supply: &SlotSupply,
        sequence: &mut Sequence,
        workers: &impl Workers<T>,
    ) {
        let own_bounds = supply.mirror().delivery_bounds(slowest);
        let is_share_full = supply.is_slow_share_full(now);
        let lanes = self.lanes.as_deref();
        self.queue.recall(sequence, |waiter| {
            let scoping = waiter.terms.scoping.as_ref();
            let of_scopes = lanes.map(|lanes| lanes.delivery_bounds(scoping, slowest));
            let bounds = own_bounds.and(of_scopes.unwrap_or_default());
            !is_passed_over(waiter, bounds, supply.limiter(), is_share_full, workers)
        });
    }

    pub(super) fn shrink(&mut self) {
        self.queue.shrink();
        self.overtaking.take_if(|_| self.queue.is_empty());
    }
}

fn deferral<T>(reply: T, retry_after: Duration, ticket: Ticket, blockage: Blockage) -> Effect<T> {
    let Blockage { blocked_by, scope } = blockage;
    let ticket = Box::new(ticket);
    Effect::Refuse { reply, refusal: Refusal::Deferred { retry_after, blocked_by, ticket, scope } }
}

fn exceeded<T>(limiter: &Limiter, waiter: &Waiter<T>) -> Option<RateLimit> {
    limiter.refusing_limit(waiter.terms.need())
}
