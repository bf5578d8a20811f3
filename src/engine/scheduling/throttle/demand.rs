//! Decides what the plain queue demands from the ledger: slots for the first waiters, and slots to
//! prefetch.

use std::time::Duration;

use super::load::{Load, Loads};
use super::slow_share::may_be_spread;
use super::supply::SlotSupply;
use super::waiting::WaitingRequests;
use super::workers::{Workers, bound_for};
use super::{Effect, Now};
use crate::accounting::ledger::Demand;
use crate::base::time::Timestamp;
use crate::model::cost::Cost;
use crate::model::rate::Niceness;
use crate::model::terms::Terms;

/// The most waiters that one proposal demands slots for.
pub(super) const MAX_WAITERS_PER_PROPOSAL: usize = 1024;

/// The demand of the next proposal.
pub(super) struct NextDemand {
    /// `None` if no slots are needed, or if none fit.
    pub demand: Option<Demand>,
    /// Until when the slots may be granted to later requests, if the demand prefetches any.
    pub prefetched_until: Option<Timestamp>,
}

/// Demands slots for as many waiters as fit the mirror, starting with the first waiter. Refuses the
/// tries that are not among those waiters. If the demand covers all waiters, slots to prefetch are
/// added.
pub(super) fn next_demand<T>(
    now: Now,
    slowest: Duration,
    waiting: &mut WaitingRequests<T>,
    supply: &mut SlotSupply,
    effects: &mut Vec<Effect<T>>,
    workers: &impl Workers<T>,
) -> NextDemand {
    if now.ledger < supply.awaits_save_until() {
        return NextDemand { demand: None, prefetched_until: None };
    }
    let mirror = supply.mirror_mut();
    waiting.refuse_oversized_head(mirror.limiter(), effects);
    // Absent waiters further behind are found when the slots are assigned.
    if let Some(first) = waiting.queue().first()
        && mirror.not_before_for(first.terms.niceness) <= now.ledger
        && Cost::ONE.fits_in(mirror.available_for(now.ledger, Niceness::URGENT))
    {
        waiting.pass_over(now, mirror.delivery_bounds(slowest), supply, workers);
        // Another waiter may be first now.
        if waiting.queue().has_suspended() {
            waiting.refuse_oversized_head(supply.limiter(), effects);
        }
    }
    let (mut demand, served) = match demand_for_waiters(now, slowest, waiting, supply, workers) {
        Some((demand, served)) => (Some(demand), served),
        None => (None, 0),
    };
    waiting.refuse_tries(now, served, supply, effects);
    let all_served = served == waiting.queue().len();
    let prefetched_until =
        if all_served { supply.add_prefetch(now, slowest, &mut demand) } else { None };
    NextDemand { demand, prefetched_until }
}

/// Returns the demand for the waiters that fit, and their number.
fn demand_for_waiters<T>(
    now: Now,
    slowest: Duration,
    waiting: &WaitingRequests<T>,
    supply: &mut SlotSupply,
    workers: &impl Workers<T>,
) -> Option<(Demand, usize)> {
    let (mirror, slow_share) = supply.mirror_and_share();
    slow_share.await_portion(false);
    let first = waiting.queue().first()?;
    if mirror.not_before_for(first.terms.niceness) > now.ledger {
        return None;
    }
    // A demand has the callers' limits, never an operator's. If the policy were deleted meanwhile,
    // the ledger would keep the operator's limits as if a caller had stated them.
    let mut limits = first.terms.limits.clone();
    let least = first.terms.cost;
    let mut niceness = first.terms.niceness;
    if let Err(until) = mirror.declare_provisionally(&limits, now.ledger) {
        mirror.expect_refusal(until);
        return None;
    }
    let mut class = mirror.limiter().class_of(niceness);
    let mut capacity = mirror.available_for(now.ledger, class);
    let mut most = Cost::ZERO;
    let mut served = 0;
    // The load of the waiters so far. It is brought up to `most` at each waiter that is not urgent.
    let mut ahead = Loads::default();
    let mut lateness = Duration::ZERO;
    for waiter in waiting.queue().iter().take(MAX_WAITERS_PER_PROPOSAL) {
        let Terms { cost, niceness: own, limits: ref stated, .. } = waiter.terms;
        let mut union = None;
        if !mirror.ignores_stated_limits() && !limits.contains_all(stated) {
            // Callers state different limits. All of these limits apply to the whole demand.
            let Ok(all) = limits.union(stated) else { break };
            if mirror.declare_provisionally(&all, now.ledger).is_err() {
                break;
            }
            union = Some(all);
        }
        // The ledger checks the whole demand against the reserves that the least urgent waiter must
        // leave.
        let mut own_class = class;
        if own != niceness || union.is_some() {
            own_class = mirror.limiter().class_of(own);
            capacity = mirror.available_for(now.ledger, own_class);
        }
        if !(most + cost).fits_in(capacity) {
            break;
        }
        if own_class > Niceness::URGENT {
            ahead.add(class, Load { count: served, cost: most } - ahead.total());
            let turn = mirror.pace().turn(mirror.limiter(), now.ledger, &ahead, own);
            if turn.map(|(turn, _)| turn).max(Some(mirror.not_before_for(own))) > Some(now.ledger) {
                break;
            }
        }
        let own_lateness = workers.lateness(&waiter.reply);
        if may_be_spread(waiter, own_lateness)
            && !waiting.queue().load().fits_in(capacity)
            && slow_share.portion_at(now.ledger, mirror.limiter(), most, own_lateness).is_some()
        {
            slow_share.await_portion(served == 0);
            break;
        }
        if let Some(all) = union {
            limits = all;
        }
        most = most + cost;
        served += 1;
        class = own_class;
        niceness = own;
        lateness = lateness.max(own_lateness);
    }
    if served == 0 {
        return None;
    }
    let delivery = bound_for(lateness, mirror.delivery_bounds(slowest));
    Some((Demand { limits, delivery, least, most, class }, served))
}
