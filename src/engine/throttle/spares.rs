//! Spare slots: charged ahead, so that a busy connection grants most requests at once.
//!
//! ```text
//! demand = first waiters + expected requests ──► ledger ──► first waiters
//!                                                  └──────► spares ──► later requests
//!                                                             └──────► returned when time is over
//! ```
//!
//! Promises: spares are charged like all slots, and go to the first waiters. They take at most a
//! thirty-second of each limit. So this is also the most that is wasted if their owner crashes.
//! They are returned as soon as a waiter needs their room.

use std::time::Duration;

use super::{ChargedSlots, Effect, InFlight, Now, Throttle};
use crate::engine::cost::{Cost, Dimension};
use crate::engine::grant::Sequence;
use crate::engine::ledger::{Demand, SlotReturn};
use crate::engine::limiter::{Availability, Limiter, MAX_DELIVERY};
use crate::engine::rate::{Limits, Niceness};
use crate::engine::time::Timestamp;

/// Fewer slots are not charged ahead. Returning the unused ones would cost more than it saves.
const FEWEST: Cost = Cost::of(4);

/// Spares are replaced when at most this part of them is left.
const REPLACED_AT: u64 = 8;

/// The precision of [`limited`].
const PARTS: u32 = 1024;

/// What a connection has granted in the current period, and in the one before.
#[derive(Debug, Default)]
pub(super) struct RecentUse {
    period_began_at: Timestamp,
    current: Cost,
    previous: Cost,
    /// The limits that the last request has stated.
    limits: Option<Limits>,
}

impl RecentUse {
    pub(super) fn add(&mut self, now: Timestamp, period: Duration, cost: Cost, limits: &Limits) {
        self.rotate(now, period);
        self.current = self.current + cost;
        if self.limits.as_ref().is_none_or(|last| !last.is_same(limits)) {
            self.limits = Some(limits.clone());
        }
    }

    /// What the next period is expected to need: as much as the last complete one.
    fn expected(&mut self, now: Timestamp, period: Duration) -> Cost {
        self.rotate(now, period);
        self.previous
    }

    fn rotate(&mut self, now: Timestamp, period: Duration) {
        let passed = now.saturating_since(self.period_began_at);
        if passed >= period {
            self.previous = if passed < 2 * period { self.current } else { Cost::ZERO };
            (self.current, self.period_began_at) = (Cost::ZERO, now);
        }
    }
}

impl<T> Throttle<T> {
    /// Grants spare slots to the first waiters, and returns those whose time has ended.
    pub(super) fn use_spares(
        &mut self,
        now: Now,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) {
        for _ in 0..self.spares.len() {
            let slots = self.spares.remove(0);
            self.assign(now, slots, sequence, effects, is_present);
        }
    }

    /// The sum of all spare slots.
    fn spare_cost(&self) -> Cost {
        self.spares.iter().fold(Cost::ZERO, |sum, slots| sum + slots.cost)
    }

    /// A copy of the mirror as it would be if all spare slots were returned.
    pub(super) fn limiter_without_spares(&self, now: Now) -> Limiter {
        let mut limiter = self.limiter.clone();
        for slots in &self.spares {
            limiter.refund(now.ledger, slots.charge, slots.cost);
        }
        limiter
    }

    /// Returns all spare slots. Those of the proposal in flight follow with its verdict.
    pub(super) fn return_spares(&mut self) {
        for ChargedSlots { charge, cost, .. } in std::mem::take(&mut self.spares) {
            self.add_return(SlotReturn { charge, cost });
        }
        if let Some(InFlight { demanded: Some(demanded), .. }) = &mut self.in_flight {
            demanded.spare_until = None;
        }
    }

    /// Returns the spare slots if the first waiter needs their room, or if there are too many. A
    /// charge leaves too many if its waiters have gone, or if the limits have become stricter.
    pub(super) fn return_obstructing_spares(&mut self, now: Now) {
        if self.spares.is_empty() {
            return;
        }
        let is_first_blocked = self.queue.first().is_some_and(|first| {
            self.not_before > now.ledger
                || self.limiter.check_for(now.ledger, first.cost, first.niceness)
                    != Availability::Ready
        });
        if is_first_blocked || !self.spare_cost().fits_in(self.limiter.max_spares()) {
            self.return_spares();
        }
    }

    /// When the first spare slots must be returned.
    pub(super) fn spares_end_at(&self) -> Option<Timestamp> {
        self.spares.iter().filter_map(|slots| slots.spare_until).min()
    }

    /// Adds spare slots to a demand for all waiters, or demands only spares if none wait. Returns
    /// until when they may be granted.
    pub(super) fn add_spares(
        &mut self,
        now: Now,
        slowest: Duration,
        demand: &mut Option<Demand>,
    ) -> Option<Timestamp> {
        let period = self.limiter.charge_ahead_time();
        if period.is_zero() || self.not_before > now.ledger {
            return None;
        }
        let expected = self.recent_use.expected(now.local, period);
        if !FEWEST.fits_in(expected) {
            return None;
        }
        let demanded = demand.as_ref().map_or(Cost::ZERO, |demand| demand.most);
        let room = self.limiter.spare_room(now.ledger, demanded);
        let (spares, time) = limited(expected, period, room);
        let left = self.spare_cost();
        let for_delivery = self.delivery_bound(slowest);
        let delivery = for_delivery + time;
        if !FEWEST.fits_in(spares)
            || left.units > spares.units / REPLACED_AT
            || delivery > MAX_DELIVERY
        {
            return None;
        }
        let missing = spares - left;
        match demand {
            Some(demand) => (demand.delivery, demand.most) = (delivery, demand.most + missing),
            None => {
                let limits = self.policy.as_ref().or(self.recent_use.limits.as_ref())?.clone();
                *demand = Some(Demand {
                    limits,
                    delivery,
                    least: Cost::ONE,
                    most: missing,
                    class: Niceness::URGENT,
                });
            }
        }
        Some(now.local + time + for_delivery / 2)
    }
}

/// Reduces what is expected within a period to what fits in `room`, and the period in proportion.
fn limited(expected: Cost, period: Duration, room: Cost) -> (Cost, Duration) {
    let part_of = |dimension: &Dimension| {
        let (wanted, room) = (expected.along(*dimension), room.along(*dimension));
        if wanted <= room { PARTS.into() } else { room.saturating_mul(PARTS.into()) / wanted }
    };
    let parts = Dimension::ALL.iter().map(part_of).min().unwrap_or_default();
    let reduced = Dimension::ALL.into_iter().fold(Cost::ZERO, |cost, dimension| {
        cost.with(dimension, expected.along(dimension).saturating_mul(parts) / u64::from(PARTS))
    });
    (reduced, period * u32::try_from(parts).unwrap_or_default() / PARTS)
}
