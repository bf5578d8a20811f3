//! One connection as its owner sees it: a priority queue in front of a limiter.
//!
//! ```text
//! acquire ──► queue ──► poll: the mirror has room ──► Action::Slots ──► ledger
//!                                                                         │
//! Effect::Release ◄── the waiters that are first *now* ◄── verdict ◄──────┘
//! ```
//!
//! Promises: requests of equal niceness are granted in arrival order, after all waiting requests of
//! higher priority. Every acquire gets one answer. A slot is granted only after the verdict that
//! charged it, and an unused slot is returned to the ledger.
//!
//! Must not: read a clock, sleep, or log. The owner passes `now` and performs the effects. Must not
//! decide by its own limiter either: this is a mirror that shows when a proposal is worthwhile. The
//! ledger decides.
//!
//! `admission` checks new requests, `proposal` demands slots, `assignment` hands them out, `spares`
//! charges some ahead, `returns` takes slots back, and `suspension` skips silent callers.
//! `forecast` estimates waits, `deferral` issues tickets, and `pace` spreads requests out.

mod admission;
mod assignment;
mod blocker;
mod changes;
mod deferral;
mod effect;
mod estimate;
mod explain;
mod forecast;
mod holders;
mod idle;
mod pace;
mod proposal;
mod recent_grants;
mod returns;
mod spares;
mod starts;
mod suspension;

use std::time::Duration;

pub use self::blocker::{Blocker, LimitOrigin};
pub use self::effect::{Acquire, Effect, Now, Patience, Refusal, ThrottleConfig};
pub use self::estimate::{FailoverGrace, LatestStart, LedgerClock, SlowestDelivery};
pub use self::explain::{Explained, Explanation};
pub use self::recent_grants::{MAX_RECENT_GRANTS, RecentGrants};

use self::assignment::ChargedSlots;
use self::holders::Holders;
use self::pace::Pace;
use self::proposal::{Demanded, InFlight};
use self::spares::RecentUse;
use self::starts::StartTracker;
use crate::engine::fault::Fault;
use crate::engine::grant::{Charge, RequestId, Sequence};
use crate::engine::ledger::{Action, ChargeStart, SlotReturn, Verdict};
use crate::engine::limiter::Limiter;
use crate::engine::queue::Queue;
use crate::engine::rate::{Limits, Niceness};
use crate::engine::time::{LedgerTime, Timestamp};

/// One connection: its waiters, a mirror of its limiter, and at most one proposal in flight.
#[derive(Debug)]
pub struct Throttle<T> {
    queue: Queue<T>,
    limiter: Limiter,
    in_flight: Option<InFlight>,
    returns: Vec<SlotReturn>,
    /// Returns that the mirror has counted, but the ledger has rejected because the ring had
    /// changed. They are proposed again.
    rejected_returns: Vec<SlotReturn>,
    /// Slots for requests that arrive soon, oldest first.
    spares: Vec<ChargedSlots>,
    recent_use: RecentUse,
    last_acquire_at: Timestamp,
    recent_grants: RecentGrants,
    start_tracker: StartTracker,
    /// Starts that the mirror has counted. The next proposal reports them.
    unreported_starts: Vec<ChargeStart>,
    /// The ledger has no room before this time, even if the mirror has.
    not_before: LedgerTime,
    /// The class of the demand that the ledger has answered with `not_before`.
    refused_class: Niceness,
    pace: Pace,
    /// `None` while no request is deferred.
    holders: Option<Box<Holders>>,
    /// When the ledger last got room other than by the passing of time.
    freed_at: Option<LedgerTime>,
    /// The stamp at which the ledger last ended a pause.
    resumed_at: LedgerTime,
    /// While it lasts, waiters of the previous owner come back in any order, and nothing is
    /// granted.
    failover_grace: Option<FailoverGrace>,
    /// Limits set by an operator. They replace the limits that callers state.
    policy: Option<Limits>,
}

impl<T> Throttle<T> {
    /// Creates a connection from the state of its limiter in the ledger.
    #[must_use]
    pub fn new(limiter: Limiter) -> Self {
        Self {
            queue: Queue::new(),
            limiter,
            in_flight: None,
            returns: Vec::new(),
            rejected_returns: Vec::new(),
            spares: Vec::new(),
            recent_use: RecentUse::default(),
            last_acquire_at: Timestamp::ZERO,
            recent_grants: RecentGrants::default(),
            start_tracker: StartTracker::default(),
            unreported_starts: Vec::new(),
            not_before: LedgerTime::ZERO,
            refused_class: Niceness::URGENT,
            pace: Pace::default(),
            holders: None,
            freed_at: None,
            resumed_at: LedgerTime::ZERO,
            failover_grace: None,
            policy: None,
        }
    }

    /// Creates a connection that was taken over from another owner. Nothing is granted until
    /// `grace` has ended, so that the waiters of that owner can come back first.
    #[must_use]
    pub fn taken_over(limiter: Limiter, grace: FailoverGrace) -> Self {
        Self { failover_grace: Some(grace), ..Self::new(limiter) }
    }

    /// Starts a failover grace, unless one is running. Call this when a waiter of another owner
    /// comes back: others may follow, and all are ordered by age before anything is granted.
    pub fn begin_failover_grace(&mut self, grace: FailoverGrace) {
        self.failover_grace.get_or_insert(grace);
    }

    /// Whether the request waits here already, or has a grant that its caller could not use. Such a
    /// request keeps its position, so that it needs no failover grace.
    #[must_use]
    pub fn knows(&self, acquire: &Acquire<T>) -> bool {
        self.queue.get(acquire.request).is_some()
            || self.recent_grants.has_undelivered_grant(acquire)
    }

    /// Queues a request, or refuses it at once. Call [`Throttle::poll`] next.
    pub fn acquire(
        &mut self,
        now: Now,
        acquire: Acquire<T>,
        config: ThrottleConfig,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
    ) {
        self.last_acquire_at = now.local;
        // This includes requests that are not retryable: a router that has lost its session sends
        // them again, possibly before the loss is known here.
        if let Some(waiter) = self.queue.get(acquire.request) {
            let is_late = acquire
                .attempt
                .zip(waiter.attempt)
                .is_some_and(|(late, newest)| late.precedes(newest) == Some(true));
            let refused = if is_late {
                Some((acquire.reply, Refusal::Superseded))
            } else if acquire.is_retry_of(waiter) {
                let superseded = self.queue.supersede(
                    acquire.request,
                    acquire.attempt,
                    acquire.patience,
                    acquire.reply,
                );
                // A caller that sends its request again is present.
                self.queue.recall_one(sequence, acquire.request);
                superseded.map(|reply| (reply, Refusal::Superseded))
            } else {
                Some((acquire.reply, Refusal::RequestIdReused))
            };
            effects.extend(refused.map(|(reply, refusal)| Effect::Refuse { reply, refusal }));
            return;
        }
        self.recent_grants.prune(now.ledger);
        let old_position = match self.reclaim(&acquire) {
            Err(_) if Fault::NoDeduplication.is_planted() => Ok(None),
            old_position => old_position,
        };
        let admitted = old_position.and_then(|old_position| {
            self.admit(now, &acquire, config, sequence, effects).map(|()| old_position)
        });
        match admitted {
            Err(refusal) => effects.push(Effect::Refuse { reply: acquire.reply, refusal }),
            Ok(old_position) => {
                let waited = acquire.waited;
                if !waited.is_zero() && old_position.is_none() {
                    self.failover_grace =
                        self.failover_grace.map(|grace| grace.extended(now.local));
                }
                let requeued_at = sequence.next_arrival();
                let (arrival, arrived_at) =
                    old_position.unwrap_or((requeued_at, now.local.saturating_sub(waited)));
                let was_due = acquire.ticket.as_ref().map(|ticket| ticket.due);
                let waiter = acquire.into_waiter(arrived_at, arrival, requeued_at, sequence);
                if let Err((reply, refusal)) =
                    self.queue_or_defer(now, waiter, was_due, config.max_waiters, sequence)
                {
                    effects.push(Effect::Refuse { reply, refusal });
                }
            }
        }
    }

    /// Removes a waiter if `is_gone` returns `true` for its reply, and returns that reply. A retry
    /// that has taken over the position has another reply and stays.
    pub fn cancel(&mut self, request: RequestId, is_gone: impl FnOnce(&T) -> bool) -> Option<T> {
        self.queue.get(request).filter(|waiter| is_gone(&waiter.reply))?;
        self.queue.remove(request).map(|waiter| waiter.reply)
    }

    /// Refuses waiters whose time has ended, and returns what to propose to the ledger, if
    /// anything.
    ///
    /// `slowest` is the slowest recent delivery. `is_present` returns whether the caller behind a
    /// reply was heard from within the given time.
    pub fn poll(
        &mut self,
        now: Now,
        slowest: Duration,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        is_present: impl Fn(&T, Duration) -> bool,
    ) -> Option<Action> {
        self.forget_late_holders(now);
        self.expire(now, sequence, effects);
        self.recent_grants.prune(now.ledger);
        if self.failover_grace.is_some_and(|grace| grace.ends_at() <= now.local) {
            self.failover_grace = None;
            self.queue.renumber(sequence);
        }
        if self.failover_grace.is_some() {
            return None;
        }
        self.use_spares(now, sequence, effects, &is_present);
        if self.in_flight.is_some() {
            return None;
        }
        self.return_obstructing_spares(now);
        let mut returns = std::mem::take(&mut self.returns);
        for given_back in &returns {
            self.limiter.refund(now.ledger, given_back.charge, given_back.cost);
        }
        returns.append(&mut self.rejected_returns);
        if !returns.is_empty() {
            self.has_room_since(now.ledger);
        }
        self.refuse_oversized_head(effects);
        let (demand, spare_until) = self.next_demand(now, slowest, effects, &is_present);
        if demand.is_none() && returns.is_empty() {
            return None;
        }
        if let Some(demand) = demand.as_ref().filter(|_| Fault::ReleaseBeforeCommit.is_planted()) {
            let charge = Charge { stamp: now.ledger, delivery: demand.delivery };
            let slots = ChargedSlots {
                proposed_at: now.local,
                charge,
                cost: demand.most,
                limits: demand.limits.clone(),
                class: demand.class,
                spare_until,
            };
            self.assign(now, slots, sequence, effects, &is_present);
        }
        let demanded = demand.as_ref().map(|demand| Demanded {
            limits: demand.limits.clone(),
            delivery: demand.delivery,
            class: demand.class,
            spare_until,
        });
        let starts = std::mem::take(&mut self.unreported_starts);
        self.in_flight = Some(InFlight {
            proposed_at: now.local,
            returns: returns.clone(),
            starts: starts.clone(),
            demanded,
        });
        Some(Action::Slots { returns, starts, demand })
    }

    /// Applies the ledger's answer to the proposal in flight. Charged slots go to the waiters that
    /// are first and present now. Call [`Throttle::poll`] next.
    pub fn verdict(
        &mut self,
        now: Now,
        verdict: &Verdict,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        is_present: impl Fn(&T, Duration) -> bool,
    ) {
        let Some(in_flight) = self.in_flight.take() else { return };
        match (verdict, in_flight.demanded) {
            (Verdict::Charged { stamp, cost }, Some(demanded)) => {
                let Demanded { limits, delivery, class, spare_until } = demanded;
                let charge = Charge { stamp: *stamp, delivery };
                // The ledger has accepted these limits, and the mirror follows the same rules.
                if self.declare_limits(&limits, *stamp).is_ok() {
                    self.limiter.charge(charge, *cost);
                }
                let slots = ChargedSlots {
                    proposed_at: in_flight.proposed_at,
                    charge,
                    cost: *cost,
                    limits,
                    class,
                    spare_until,
                };
                if !Fault::ReleaseBeforeCommit.is_planted() {
                    self.assign(now, slots, sequence, effects, &is_present);
                }
            }
            // The end of a declared pause can overtake a verdict that the pause has caused.
            (Verdict::NotBefore { stamp, .. }, _)
                if *stamp <= self.resumed_at && self.resumed_at > LedgerTime::ZERO => {}
            (Verdict::NotBefore { at, .. }, demanded) => {
                self.not_before = *at;
                self.refused_class = demanded.map(|demanded| demanded.class).unwrap_or_default();
            }
            // The ledger has applied nothing, so returns and starts are proposed again.
            (Verdict::Moved { .. }, _) => {
                self.rejected_returns = in_flight.returns;
                self.unreported_starts.extend(in_flight.starts);
            }
            (
                Verdict::Done { .. }
                | Verdict::Charged { .. }
                | Verdict::Adjusted { .. }
                | Verdict::Leased { .. },
                _,
            ) => {}
        }
    }

    /// Refuses all waiters with [`Refusal::Moved`], so that they go to the new owner. Must not be
    /// called while a proposal is in flight, because the slots that it charges belong to these
    /// waiters.
    pub fn hand_over(&mut self, effects: &mut Vec<Effect<T>>) {
        let moved = std::mem::take(&mut self.queue).into_waiters();
        effects.extend(
            moved.map(|waiter| Effect::Refuse { reply: waiter.reply, refusal: Refusal::Moved }),
        );
    }

    /// Whether a proposal waits for its verdict.
    #[must_use]
    pub const fn has_proposal_in_flight(&self) -> bool {
        self.in_flight.is_some()
    }

    fn expire(&mut self, now: Now, sequence: &Sequence, effects: &mut Vec<Effect<T>>) {
        while let Some(waiter) = self.queue.pop_expired(now.local) {
            let refusal = match waiter.patience {
                Patience::MaxWait(_) => {
                    self.not_now_for(now, waiter.niceness, &waiter.limits, waiter.cost)
                }
                Patience::Defer(_) => self.defer(now, &waiter, self.due_of(now, &waiter), sequence),
                Patience::Deadline(_) | Patience::Endless | Patience::Never => {
                    Refusal::Deadline { waited: now.local.saturating_since(waiter.arrived_at) }
                }
            };
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
        }
    }

    /// The waiting requests.
    #[must_use]
    pub const fn queue(&self) -> &Queue<T> {
        &self.queue
    }

    /// The mirror of the connection's limiter.
    #[must_use]
    pub const fn limiter(&self) -> &Limiter {
        &self.limiter
    }
}

#[cfg(test)]
mod tests;
