//! The requests that wait for one connection, and whose turn it is.
//!
//! Promises: a waiter leaves the line only with its reply, which is then granted, refused or
//! cancelled. When a failover grace ends, all waiters are ordered by age. Requests of silent
//! callers are skipped, but keep their positions. Must not: change the supply of slots.

use std::time::Duration;

use super::deferral::{Deferrals, TOLERANCE_FOR_HOLDERS, shortest_window};
use super::forecast::Forecast;
use super::pace::Pace;
use super::scoped::{Due, Outlook, Scoped, Wish};
use super::supply::Supply;
use super::{Acquire, Effect, FailoverGrace, Now, Patience, Refusal};
use crate::grant::{ArrivalNumber, GrantNumber, RequestId, Sequence};
use crate::ledger::SlotReturn;
use crate::limiter::Limiter;
use crate::queue::{MAX_PER_STEP, Place, Queue, Renumbering, Waiter};
use crate::rate::RateLimit;
use crate::scope::Scoping;
use crate::time::{LedgerTime, Timestamp};

/// A caller may be silent for the delivery bound divided by this. The rest of the bound is for the
/// delivery of the slot.
const SILENCES_PER_DELIVERY: u32 = 2;

/// The waiting and the deferred requests of one connection.
#[derive(Debug)]
pub(super) struct Line<T> {
    queue: Queue<T>,
    deferrals: Deferrals,
    pace: Pace,
    /// While it lasts, waiters of the previous owner come back in any order, and nothing is
    /// granted.
    grace: Option<FailoverGrace>,
    /// The last part of a grace at a long queue.
    renumbering: Option<Box<Renumbering>>,
    /// The order instead of the queue's own, while requests have scopes or tenants.
    scoped: Option<Box<Scoped>>,
}

impl<T> Line<T> {
    pub(super) fn new() -> Self {
        let (deferrals, pace) = Default::default();
        Self { queue: Queue::new(), deferrals, pace, grace: None, renumbering: None, scoped: None }
    }

    #[inline]
    pub(super) fn scoped(&self) -> Option<&Scoped> {
        self.scoped.as_deref()
    }

    #[inline]
    pub(super) fn scoped_mut(&mut self) -> Option<&mut Scoped> {
        self.scoped.as_deref_mut()
    }

    pub(super) fn scoped_parts(&mut self) -> Option<(&mut Scoped, &mut Queue<T>, &Pace)> {
        Some((self.scoped.as_deref_mut()?, &mut self.queue, &self.pace))
    }

    /// Orders the waiters by scopes and tenants from now on. That order has no use for spares.
    pub(super) fn use_scopes(&mut self, supply: &mut Supply) -> &mut Scoped {
        self.scoped.get_or_insert_with(|| {
            supply.return_spares();
            self.queue.record_changes();
            Box::default()
        })
    }

    /// Uses the order of scopes if a limit counts concurrent calls, because it alone counts calls
    /// beside their cost.
    #[inline]
    pub(super) fn count_calls_for_places(&mut self, supply: &mut Supply) {
        if supply.limiter().has_places() {
            self.use_scopes(supply);
        }
    }

    /// Takes back a granted slot that was not used, in the connection and its scopes.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        supply: &mut Supply,
        (slot, number): (SlotReturn, GrantNumber),
        scoping: Option<&Scoping>,
    ) {
        let start = supply.give_back(slot, number);
        if let Some(scoped) = &mut self.scoped {
            scoped.give_back(now, scoping, (slot, number));
            start.iter().for_each(|start| scoped.started(start));
        }
    }

    /// Returns to the order of the queue if scopes and tenants are no longer used.
    pub(super) fn drop_unused_scopes(&mut self, now: Now) {
        if self.queue.is_empty() && self.scoped.take_if(|scoped| scoped.is_unused(now)).is_some() {
            self.queue.ignore_changes();
        }
    }

    #[inline]
    pub(super) const fn queue(&self) -> &Queue<T> {
        &self.queue
    }

    #[inline]
    pub(super) const fn deferrals(&self) -> &Deferrals {
        &self.deferrals
    }

    #[inline]
    pub(super) const fn deferrals_mut(&mut self) -> &mut Deferrals {
        &mut self.deferrals
    }

    #[inline]
    pub(super) const fn pace(&self) -> &Pace {
        &self.pace
    }

    #[inline]
    pub(super) const fn pace_mut(&mut self) -> &mut Pace {
        &mut self.pace
    }

    /// Estimates of when requests of this line get slots of `supply`.
    pub(super) fn forecast<'a>(&'a self, now: Now, supply: &'a Supply) -> Forecast<'a, T> {
        let Self { queue, deferrals, pace, .. } = self;
        let opens_at = self.grace_ends_at().map_or(now.local, |end| end.max(now.local));
        let (mirror, spares) = (supply.mirror(), supply.spares());
        Forecast { now, opens_at, queue, deferrals, pace, mirror, spares, scoped: self.scoped() }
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
    pub(super) fn open(&mut self, now: Timestamp, sequence: &mut Sequence) -> bool {
        self.grace.is_none_or(|grace| self.end_grace(grace, now, sequence))
    }

    fn end_grace(&mut self, grace: FailoverGrace, now: Timestamp, sequence: &mut Sequence) -> bool {
        // One that a waiter has extended begins again, because this waiter may be older than others.
        let begun = self.renumbering.take();
        if now < grace.ends_at() {
            return false;
        }
        if self.queue.len() <= MAX_PER_STEP {
            self.queue.renumber(sequence);
        } else {
            let mut progress =
                begun.unwrap_or_else(|| Box::new(self.queue.begin_renumbering(sequence)));
            if !self.queue.renumber_some(&mut progress, MAX_PER_STEP) {
                self.renumbering = Some(progress);
                return false;
            }
        }
        self.grace = None;
        true
    }

    /// Queues a request, however long it will wait.
    pub(super) fn insert(&mut self, waiter: Waiter<T>) {
        self.queue.insert(waiter);
    }

    /// Queues an admitted request, or defers it if it would wait longer than it may. `was_due` is
    /// the time of its ticket.
    #[inline]
    pub(super) fn queue_or_defer(
        &mut self,
        now: Now,
        mut waiter: Waiter<T>,
        was_due: Option<LedgerTime>,
        max_waiters: usize,
        supply: &Supply,
        sequence: &Sequence,
    ) -> Result<(), (T, Refusal)> {
        let Patience::Defer(at) = waiter.patience else {
            self.queue.insert(waiter);
            return Ok(());
        };
        // Only the former owner knew the holders before one who is back long before its time.
        let told = was_due.filter(|due| {
            waiter.arrival == ArrivalNumber::NONE
                && *due > now.ledger + shortest_window(supply.limiter())
        });
        let forecast = self.forecast(now, supply);
        let (at, mut due) = (at.max(now.local), forecast.due_of(&waiter));
        due.at = due.at.max(told.unwrap_or_default());
        let tolerance = was_due.map_or(Duration::ZERO, |_| TOLERANCE_FOR_HOLDERS);
        if now.local_time_of(due.at) <= at + tolerance
            || (told.is_none() && forecast.may_skip_holders(&waiter))
        {
            waiter.patience = Patience::Defer(at);
            self.queue.insert(waiter);
            return Ok(());
        }
        // The holders are not counted by tenant, and those of one must not lock out the others.
        let refusal =
            if self.scoped.is_none() && self.queue.len() + self.deferrals.len() >= max_waiters {
                Refusal::QueueFull { max_waiters }
            } else {
                self.defer(now, &waiter, due, supply, sequence)
            };
        Err((waiter.reply, refusal))
    }

    /// Issues the ticket of a request that is not in the queue.
    fn defer(
        &mut self,
        now: Now,
        waiter: &Waiter<T>,
        due: Due,
        supply: &Supply,
        sequence: &Sequence,
    ) -> Refusal {
        let ticket = Box::new(self.deferrals.issue(now, waiter, due.at, sequence));
        let retry_after = due.at.saturating_since(now.ledger);
        let Outlook { blocked_by, scope, .. } =
            self.forecast(now, supply).outlook(Wish::of_waiter(waiter, Place::LAST));
        if let Some(scoped) = &mut self.scoped {
            scoped.deferred(due);
        }
        Refusal::Deferred { retry_after, blocked_by, ticket, scope }
    }

    /// Gives the position of a waiter to its retry, and returns the former reply.
    pub(super) fn supersede(&mut self, retry: Acquire<T>, sequence: &mut Sequence) -> Option<T> {
        let former =
            self.queue.supersede(retry.request, retry.attempt, retry.patience, retry.reply);
        // A caller that sends its request again is present.
        self.queue.recall_one(sequence, retry.request);
        former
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

    /// Refuses or defers the waiters whose time has ended. Returns whether none of them is left for
    /// the next step.
    #[inline]
    pub(super) fn expire(
        &mut self,
        now: Now,
        supply: &Supply,
        sequence: &Sequence,
        effects: &mut Vec<Effect<T>>,
    ) -> bool {
        self.deferrals.forget_late(now, supply.limiter());
        for _ in 0..MAX_PER_STEP {
            let Some(waiter) = self.queue.pop_expired(now.local) else { return true };
            self.follow_queue(now);
            let forecast = self.forecast(now, supply);
            let refusal = match waiter.patience {
                Patience::MaxWait(_) => forecast.not_now_for(&waiter),
                Patience::Defer(_) => {
                    self.defer(now, &waiter, forecast.due_of(&waiter), supply, sequence)
                }
                Patience::Deadline(_) | Patience::Endless | Patience::Never => {
                    Refusal::Deadline { waited: now.local.saturating_since(waiter.arrived_at) }
                }
            };
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
        }
        self.queue.next_expiry().is_none_or(|at| at > now.local)
    }

    /// Refuses the requests with [`Patience::Never`] that are not among the first `served`.
    #[inline]
    pub(super) fn refuse_tries(
        &mut self,
        now: Now,
        served: usize,
        supply: &Supply,
        effects: &mut Vec<Effect<T>>,
    ) {
        if !self.queue.has_tries() {
            return;
        }
        let unserved = self.queue.iter().skip(served).chain(self.queue.suspended());
        let tries = unserved.filter(|waiter| waiter.patience == Patience::Never);
        self.refuse_now(now, tries.map(|waiter| waiter.request).collect(), supply, effects);
    }

    /// Refuses these requests, which do not wait.
    pub(super) fn refuse_now(
        &mut self,
        now: Now,
        tries: Vec<RequestId>,
        supply: &Supply,
        effects: &mut Vec<Effect<T>>,
    ) {
        // All leave first, so that the estimate for one does not count the others.
        let leaving: Vec<_> = tries.into_iter().filter_map(|id| self.queue.remove(id)).collect();
        (0..leaving.len()).for_each(|_| self.follow_queue(now));
        let forecast = self.forecast(now, supply);
        for waiter in leaving {
            let refusal = forecast.not_now_for(&waiter);
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
        }
    }

    /// Lets the order of scopes follow one change, so that no estimate counts a waiter that has left.
    fn follow_queue(&mut self, now: Now) {
        if let Some(scoped) = &mut self.scoped
            && let Some(index) = self.queue.pop_change()
        {
            scoped.follow(now, index, &self.queue);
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

    /// Refuses all waiters that cost more than a limit allows in a whole window.
    pub(super) fn refuse_oversized(&mut self, limiter: &Limiter, effects: &mut Vec<Effect<T>>) {
        self.refuse_exceeding(|waiter| exceeded(limiter, waiter), effects);
    }

    /// Refuses all waiters that cost more than their own limits allow. Only a higher limit of an
    /// operator can have admitted them.
    pub(super) fn refuse_over_own_limits(&mut self, effects: &mut Vec<Effect<T>>) {
        let exceeded = |waiter: &Waiter<T>| {
            waiter
                .terms
                .limits
                .iter()
                .copied()
                .find(|it| it.is_exceeded_for(waiter.terms.cost, waiter.terms.niceness))
        };
        self.refuse_exceeding(exceeded, effects);
    }

    fn refuse_exceeding(
        &mut self,
        exceeded: impl Fn(&Waiter<T>) -> Option<RateLimit>,
        effects: &mut Vec<Effect<T>>,
    ) {
        // The order of scopes refuses each of them when it is first.
        if self.scoped.is_some() && self.queue.len() > MAX_PER_STEP {
            return;
        }
        for waiter in self.queue.drain_where(|waiter| exceeded(waiter).is_some()) {
            if let Some(limit) = exceeded(&waiter) {
                let refusal =
                    Refusal::CostOverLimit { cost: waiter.terms.cost, limit, scope: None };
                effects.push(Effect::Refuse { reply: waiter.reply, refusal });
            }
        }
    }

    /// Refuses the next waiters with [`Refusal::Moved`]. Returns whether nothing is left of the line.
    pub(super) fn hand_over(&mut self, effects: &mut Vec<Effect<T>>) -> bool {
        let moved = |it: Waiter<T>| Effect::Refuse { reply: it.reply, refusal: Refusal::Moved };
        if self.queue.len() > MAX_PER_STEP {
            self.queue.ignore_changes();
            effects
                .extend(std::iter::from_fn(|| self.queue.pop_any()).take(MAX_PER_STEP).map(moved));
            return false;
        }
        effects.extend(std::mem::take(&mut self.queue).into_waiters().map(moved));
        self.scoped.take_if(|scoped| scoped.shed());
        self.scoped.is_none()
    }

    /// Suspends silent requests at the front of the queue, before slots with this delivery bound
    /// are granted. Does nothing if the bound is zero, because such slots never expire.
    ///
    /// The process of a silent caller is stopped or disconnected, so a slot would reach it too
    /// late. Call this only when there is a slot to grant: a caller that is silent for a moment at
    /// any other time loses nothing.
    pub(super) fn suspend_absent(
        &mut self,
        delivery: Duration,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) {
        if !delivery.is_zero() {
            self.queue.suspend_while(|first| is_absent(first, delivery, is_present));
        }
    }

    /// Returns suspended requests to their old positions if their callers were heard from again.
    pub(super) fn recall(
        &mut self,
        delivery: Duration,
        sequence: &mut Sequence,
        is_present: impl Fn(&T, Duration) -> bool,
    ) {
        self.queue.recall(sequence, |waiter| !is_absent(waiter, delivery, &is_present));
    }

    /// From when on nothing is lost if the pace and the holders are forgotten.
    pub(super) fn dispensable_at(&self, limiter: &Limiter) -> LedgerTime {
        let holds_end = self.deferrals.holds_end(limiter).map(|(_, last)| last);
        self.pace.ends_at().max(holds_end.unwrap_or_default())
    }

    pub(super) fn shrink(&mut self) {
        self.queue.shrink();
    }
}

/// Whether the caller of a waiter has been silent for too long to use a slot with this delivery bound.
#[inline]
pub(super) fn is_absent<T>(
    waiter: &Waiter<T>,
    delivery: Duration,
    is_present: &impl Fn(&T, Duration) -> bool,
) -> bool {
    !delivery.is_zero() && !is_present(&waiter.reply, delivery / SILENCES_PER_DELIVERY)
}

fn exceeded<T>(limiter: &Limiter, waiter: &Waiter<T>) -> Option<RateLimit> {
    limiter.exceeded_for(waiter.terms.cost, waiter.terms.niceness)
}
