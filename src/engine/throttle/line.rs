//! The requests that wait for one connection, and whose turn it is.
//!
//! Promises: a waiter leaves the line only with its reply, which is then granted, refused or
//! cancelled. When a failover grace ends, all waiters are ordered by age. Requests of silent
//! callers are skipped, but keep their positions. Must not: change the supply of slots.

use std::time::Duration;

use super::deferral::{Deferrals, TOLERANCE_FOR_HOLDERS, shortest_window};
use super::forecast::Forecast;
use super::pace::Pace;
use super::supply::Supply;
use super::{Acquire, Effect, FailoverGrace, Now, Patience, Refusal};
use crate::engine::grant::{ArrivalNumber, RequestId, Sequence};
use crate::engine::limiter::Limiter;
use crate::engine::queue::{Queue, Waiter};
use crate::engine::rate::RateLimit;
use crate::engine::time::{LedgerTime, Timestamp};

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
}

impl<T> Line<T> {
    pub(super) fn new() -> Self {
        let (deferrals, pace) = Default::default();
        Self { queue: Queue::new(), deferrals, pace, grace: None }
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
        Forecast { now, opens_at, queue, deferrals, pace, mirror, spares }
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
        if self.grace.take_if(|grace| grace.ends_at() <= now).is_some() {
            self.queue.renumber(sequence);
        }
        self.grace.is_none()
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
        let (at, due) = (at.max(now.local), forecast.due_of(&waiter).max(told.unwrap_or_default()));
        let tolerance = was_due.map_or(Duration::ZERO, |_| TOLERANCE_FOR_HOLDERS);
        if now.local_time_of(due) <= at + tolerance
            || (told.is_none() && forecast.may_skip_holders(&waiter))
        {
            waiter.patience = Patience::Defer(at);
            self.queue.insert(waiter);
            return Ok(());
        }
        let refusal = if self.queue.len() + self.deferrals.len() >= max_waiters {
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
        due: LedgerTime,
        supply: &Supply,
        sequence: &Sequence,
    ) -> Refusal {
        let ticket = Box::new(self.deferrals.issue(now, waiter, due, sequence));
        let blocked_by =
            self.forecast(now, supply).blocker(waiter.niceness, &waiter.limits, waiter.cost);
        Refusal::Deferred { retry_after: due.saturating_since(now.ledger), blocked_by, ticket }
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

    /// Refuses or defers the waiters whose time has ended.
    #[inline]
    pub(super) fn expire(
        &mut self,
        now: Now,
        supply: &Supply,
        sequence: &Sequence,
        effects: &mut Vec<Effect<T>>,
    ) {
        self.deferrals.forget_late(now, supply.limiter());
        while let Some(waiter) = self.queue.pop_expired(now.local) {
            let forecast = self.forecast(now, supply);
            let refusal = match waiter.patience {
                Patience::MaxWait(_) => {
                    forecast.not_now_for(waiter.niceness, &waiter.limits, waiter.cost)
                }
                Patience::Defer(_) => {
                    self.defer(now, &waiter, forecast.due_of(&waiter), supply, sequence)
                }
                Patience::Deadline(_) | Patience::Endless | Patience::Never => {
                    Refusal::Deadline { waited: now.local.saturating_since(waiter.arrived_at) }
                }
            };
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
        }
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
        let tries: Vec<RequestId> = tries.map(|waiter| waiter.request).collect();
        // All leave first, so that the estimate for one does not count the others.
        let leaving: Vec<_> = tries.into_iter().filter_map(|id| self.queue.remove(id)).collect();
        let forecast = self.forecast(now, supply);
        for waiter in leaving {
            let refusal = forecast.not_now_for(waiter.niceness, &waiter.limits, waiter.cost);
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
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
        for waiter in self.queue.drain_where(|waiter| exceeded(limiter, waiter).is_some()) {
            if let Some(limit) = exceeded(limiter, &waiter) {
                let refusal = Refusal::CostOverLimit { cost: waiter.cost, limit };
                effects.push(Effect::Refuse { reply: waiter.reply, refusal });
            }
        }
    }

    /// Refuses all waiters with [`Refusal::Moved`].
    pub(super) fn hand_over(&mut self, effects: &mut Vec<Effect<T>>) {
        let moved = std::mem::take(&mut self.queue).into_waiters();
        effects.extend(
            moved.map(|waiter| Effect::Refuse { reply: waiter.reply, refusal: Refusal::Moved }),
        );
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
            let silence = delivery / SILENCES_PER_DELIVERY;
            self.queue.suspend_while(|first| !is_present(&first.reply, silence));
        }
    }

    /// Returns suspended requests to their old positions if their callers were heard from again.
    pub(super) fn recall(
        &mut self,
        delivery: Duration,
        sequence: &mut Sequence,
        is_present: impl Fn(&T, Duration) -> bool,
    ) {
        let is_back =
            |reply: &T| delivery.is_zero() || is_present(reply, delivery / SILENCES_PER_DELIVERY);
        self.queue.recall(sequence, |waiter| is_back(&waiter.reply));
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

fn exceeded<T>(limiter: &Limiter, waiter: &Waiter<T>) -> Option<RateLimit> {
    limiter.exceeded_for(waiter.cost, waiter.niceness)
}
