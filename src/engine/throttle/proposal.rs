//! What to demand from the ledger: slots for the first waiters, and spares.

use std::time::Duration;

use super::{Effect, Now, Patience, Throttle};
use crate::engine::cost::Cost;
use crate::engine::grant::RequestId;
use crate::engine::ledger::{ChargeStart, Demand, SlotReturn};
use crate::engine::rate::{Limits, Niceness};
use crate::engine::time::Timestamp;

/// The most waiters that one proposal demands slots for.
const MAX_WAITERS_PER_PROPOSAL: usize = 1024;

/// The delivery bound is at least this many times the slowest recent delivery, so that a grant that
/// is as slow again does not expire.
const SLOWNESS_FACTOR: u32 = 4;

/// The proposal that waits for the ledger's verdict.
#[derive(Debug)]
pub(super) struct InFlight {
    pub proposed_at: Timestamp,
    /// Slots that it returns.
    pub returns: Vec<SlotReturn>,
    /// Call starts that it reports.
    pub starts: Vec<ChargeStart>,
    /// `None` if it demands no slots.
    pub demanded: Option<Demanded>,
}

/// How the slots of a demand may be used.
#[derive(Debug, Clone)]
pub(super) struct Demanded {
    pub limits: Limits,
    pub delivery: Duration,
    pub class: Niceness,
    /// Until when requests that arrive later may get them, if there are spares among them.
    pub spare_until: Option<Timestamp>,
}

impl<T> Throttle<T> {
    /// Demands slots for as many waiters as the mirror has room for, starting with the first.
    /// Refuses requests with [`Patience::Never`] that are not among them. If all waiters are, adds
    /// spares, and returns until when these may be granted.
    pub(super) fn next_demand(
        &mut self,
        now: Now,
        slowest: Duration,
        effects: &mut Vec<Effect<T>>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> (Option<Demand>, Option<Timestamp>) {
        if let Some(first) = self.queue.first() {
            self.not_before = self.not_before_for(first.niceness);
        }
        // Absent waiters further behind are found when the slots are assigned.
        if self.not_before <= now.ledger && Cost::ONE.fits_in(self.limiter.available(now.ledger)) {
            self.suspend_absent(self.delivery_bound(slowest), is_present);
            // Another waiter may be first now.
            self.refuse_oversized_head(effects);
        }
        let (mut demand, served) = match self.batch_waiters(now, slowest) {
            Some((demand, served)) => (Some(demand), served),
            None => (None, 0),
        };
        let unserved_tries: Vec<RequestId> = if self.queue.has_tries() {
            let unserved = self.queue.iter().skip(served).chain(self.queue.suspended());
            unserved
                .filter(|waiter| waiter.patience == Patience::Never)
                .map(|waiter| waiter.request)
                .collect()
        } else {
            Vec::new()
        };
        for waiter in unserved_tries
            .into_iter()
            .filter_map(|request| self.queue.remove(request))
            .collect::<Vec<_>>()
        {
            let refusal = self.not_now_for(now, waiter.niceness, &waiter.limits, waiter.cost);
            effects.push(Effect::Refuse { reply: waiter.reply, refusal });
        }
        let all_served = served == self.queue.len();
        let spare_until =
            if all_served { self.add_spares(now, slowest, &mut demand) } else { None };
        (demand, spare_until)
    }

    /// Returns the demand for the waiters that fit, and their number.
    fn batch_waiters(&mut self, now: Now, slowest: Duration) -> Option<(Demand, usize)> {
        let first = self.queue.first()?;
        if self.not_before > now.ledger {
            return None;
        }
        let (mut limits, least) = (self.effective_limits(&first.limits).clone(), first.cost);
        let niceness = first.niceness;
        if let Err(until) = self.declare_provisionally(&limits, now.ledger) {
            self.not_before = until;
            return None;
        }
        let class = self.limiter.class_of(niceness);
        let mut room = self.limiter.available_for(now.ledger, class);
        let (mut most, mut served) = (Cost::ZERO, 0);
        let (mut due, mut held) = (self.due_holders(now).into_iter().peekable(), Cost::ZERO);
        for waiter in self.queue.iter().take(MAX_WAITERS_PER_PROPOSAL) {
            while let Some((_, cost)) =
                due.next_if(|(of, _)| *of < (waiter.niceness, waiter.place()))
            {
                held = held + cost;
            }
            if self.policy.is_none() && !limits.contains_all(&waiter.limits) {
                // Callers state different limits. All of these limits apply to the whole demand.
                let Ok(union) = limits.union(&waiter.limits) else {
                    break;
                };
                if self.limiter.declare_provisionally(&union, now.ledger).is_err() {
                    break;
                }
                room = self.limiter.available_for(now.ledger, class);
                if !(most + waiter.cost).fits_in(room)
                    || self.limiter.class_of(waiter.niceness) != class
                {
                    break;
                }
                limits = union;
            }
            let sum = most + waiter.cost;
            // The ledger checks one class for the whole demand.
            let is_of_class =
                waiter.niceness == niceness || self.limiter.class_of(waiter.niceness) == class;
            if !(sum + held).fits_in(room) || !is_of_class || self.is_paced(now, class, most) {
                break;
            }
            (most, served) = (sum, served + 1);
        }
        if served == 0 {
            return None;
        }
        let delivery = self.delivery_bound(slowest);
        Some((Demand { limits, delivery, least, most, class }, served))
    }

    /// Whether a request of this class must wait for its turn, behind `ahead` of the same class.
    fn is_paced(&self, now: Now, class: Niceness, ahead: Cost) -> bool {
        let ahead = |up_to| if up_to >= class { ahead } else { Cost::ZERO };
        class > Niceness::URGENT
            && self
                .pace
                .turn(&self.limiter, now.ledger, &ahead, class)
                .is_some_and(|(turn, _)| turn > now.ledger)
    }

    /// The delivery bound for slots that are demanded now.
    pub(super) fn delivery_bound(&self, slowest: Duration) -> Duration {
        self.limiter.delivery_bound(slowest.saturating_mul(SLOWNESS_FACTOR))
    }
}
