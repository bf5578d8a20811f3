//! What to demand from the ledger: slots for the first waiters, and spares.

use std::time::Duration;

use super::line::Line;
use super::mirror::Mirror;
use super::supply::Supply;
use super::{Effect, Now};
use crate::cost::Cost;
use crate::ledger::Demand;
use crate::rate::Niceness;
use crate::time::Timestamp;

/// The most waiters that one proposal demands slots for.
pub(super) const MAX_WAITERS_PER_PROPOSAL: usize = 1024;

/// Demands slots for as many waiters as the mirror has room for, starting with the first. Refuses
/// requests that do not wait and are not among them. If all waiters are, adds spares, and returns
/// until when these may be granted.
pub(super) fn next_demand<T>(
    now: Now,
    slowest: Duration,
    line: &mut Line<T>,
    supply: &mut Supply,
    effects: &mut Vec<Effect<T>>,
    is_present: &impl Fn(&T, Duration) -> bool,
) -> (Option<Demand>, Option<Timestamp>) {
    let mirror = supply.mirror_mut();
    line.refuse_oversized_head(mirror.limiter(), effects);
    if let Some(first) = line.queue().first() {
        mirror.keep_refusal_for(first.terms.niceness);
    }
    // Absent waiters further behind are found when the slots are assigned.
    if !mirror.is_refusing(now.ledger)
        && Cost::ONE.fits_in(mirror.available_for(now.ledger, Niceness::URGENT))
    {
        line.suspend_absent(mirror.delivery_bound(slowest), is_present);
        // Another waiter may be first now.
        if line.queue().has_suspended() {
            line.refuse_oversized_head(mirror.limiter(), effects);
        }
    }
    let (mut demand, served) = match batch_waiters(now, slowest, line, mirror) {
        Some((demand, served)) => (Some(demand), served),
        None => (None, 0),
    };
    line.refuse_tries(now, served, supply, effects);
    let all_served = served == line.queue().len();
    let spare_until = if all_served { supply.add_spares(now, slowest, &mut demand) } else { None };
    (demand, spare_until)
}

/// Returns the demand for the waiters that fit, and their number.
fn batch_waiters<T>(
    now: Now,
    slowest: Duration,
    line: &Line<T>,
    mirror: &mut Mirror,
) -> Option<(Demand, usize)> {
    let first = line.queue().first()?;
    if mirror.is_refusing(now.ledger) {
        return None;
    }
    let (mut limits, least) =
        (mirror.effective_limits(&first.terms.limits).clone(), first.terms.cost);
    let niceness = first.terms.niceness;
    if let Err(until) = mirror.declare_provisionally(&limits, now.ledger) {
        mirror.expect_refusal(until);
        return None;
    }
    let class = mirror.limiter().class_of(niceness);
    let mut room = mirror.available_for(now.ledger, class);
    let (mut most, mut served) = (Cost::ZERO, 0);
    let (mut due, mut held) = (line.deferrals().due(now).into_iter().peekable(), Cost::ZERO);
    for waiter in line.queue().iter().take(MAX_WAITERS_PER_PROPOSAL) {
        while let Some((_, cost)) =
            due.next_if(|(of, _)| *of < (waiter.terms.niceness, waiter.place()))
        {
            held = held + cost;
        }
        if mirror.policy().is_none() && !limits.contains_all(&waiter.terms.limits) {
            // Callers state different limits. All of these limits apply to the whole demand.
            let Ok(union) = limits.union(&waiter.terms.limits) else {
                break;
            };
            if mirror.declare_provisionally(&union, now.ledger).is_err() {
                break;
            }
            room = mirror.available_for(now.ledger, class);
            if !(most + waiter.terms.cost).fits_in(room)
                || mirror.limiter().class_of(waiter.terms.niceness) != class
            {
                break;
            }
            limits = union;
        }
        let (sum, limiter) = (most + waiter.terms.cost, mirror.limiter());
        // The ledger checks one class for the whole demand.
        let is_of_class =
            waiter.terms.niceness == niceness || limiter.class_of(waiter.terms.niceness) == class;
        if !(sum + held).fits_in(room)
            || !is_of_class
            || line.pace().holds_back(limiter, now.ledger, class, most)
        {
            break;
        }
        (most, served) = (sum, served + 1);
    }
    if served == 0 {
        return None;
    }
    let delivery = mirror.delivery_bound(slowest);
    Some((Demand { limits, delivery, least, most, class }, served))
}
