//! What to demand from the ledger: slots for the first requests that their scopes allow.

use std::collections::BTreeMap;
use std::time::Duration;

use super::super::demand::MAX_WAITERS_PER_PROPOSAL;
use super::super::line::is_absent;
use super::super::mirror::Mirror;
use super::super::pace::Pace;
use super::super::{Effect, Now, Refusal};
use super::lines::{CONNECTION, GateId, Load};
use super::passage::Entry;
use super::{MAX_AT_ONCE, Scoped};
use crate::cost::Cost;
use crate::fault::Fault;
use crate::grant::RequestId;
use crate::hold::Places;
use crate::ledger::{Action, ChargeStart, Demand, ScopeSlots, ScopedCall, ScopedSlots, SlotReturn};
use crate::queue::{Queue, SlabIndex, Waiter};
use crate::rate::{Limits, Niceness};

/// The most scopes of one proposal, which bounds its size in the log and the work of the ledger.
const MAX_SCOPES_PER_PROPOSAL: usize = 256;

/// A scope of the proposal in flight.
#[derive(Debug)]
pub(super) struct Proposed {
    pub id: GateId,
    /// The limits and the class under which its slots are demanded.
    pub demand: Option<(Limits, Niceness)>,
    /// What must be proposed again if the ledger has applied nothing.
    pub returns: Vec<SlotReturn>,
    pub starts: Vec<ChargeStart>,
    /// What the ledger has charged, and no request has got yet.
    pub slots: Cost,
    pub places: Option<Places>,
}

/// The calls of the next proposal.
#[derive(Debug, Default)]
pub(in crate::throttle) struct Plan {
    pub demand: Option<Demand>,
    /// Whether the connection counts concurrent calls, so that the ledger needs their list.
    pub takes_places: bool,
    calls: Vec<ScopedCall>,
    requests: Vec<RequestId>,
    /// Whether one proposal can take no more calls.
    is_full: bool,
    /// Whether a request behind the calls has given up room in its scopes. One that is before them
    /// may have got that room.
    may_be_overtaken: bool,
    scopes: BTreeMap<GateId, Planned>,
    /// The requests that do not wait and are not among the calls.
    pub unserved_tries: Vec<RequestId>,
}

/// A scope of the calls.
#[derive(Debug)]
struct Planned {
    position: usize,
    limits: Limits,
    /// The niceness of its last call, and what the calls of that niceness take. The room of more
    /// urgent calls is known as kept room.
    niceness: Niceness,
    taken: Load,
}

/// What a plan needs of the connection itself.
pub(in crate::throttle) struct Planning<'a, T> {
    pub now: Now,
    pub slowest: Duration,
    pub queue: &'a mut Queue<T>,
    pub pace: &'a Pace,
    pub mirror: &'a mut Mirror,
    pub effects: &'a mut Vec<Effect<T>>,
}

impl Scoped {
    /// Finds the calls that the mirrors have room for, in order. They keep their places and turns
    /// until the verdict, but tenants that join meanwhile come behind them.
    pub(in crate::throttle) fn plan<T>(
        &mut self,
        mut step: Planning<'_, T>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Plan {
        let mut budget = MAX_AT_ONCE;
        loop {
            let mut plan = self.draft(&mut step, &mut budget, is_present);
            if plan.may_be_overtaken && budget > plan.calls.len() {
                budget -= plan.calls.len();
                continue;
            }
            if !self.is_behind && !self.tries.is_empty() {
                let served = std::mem::take(&mut plan.requests);
                plan.unserved_tries = self.unserved_tries(step.queue, served, plan.is_full);
            }
            return plan;
        }
    }

    /// Goes through the line of the connection once, with what is left of the moves of this step.
    fn draft<T>(
        &mut self,
        step: &mut Planning<'_, T>,
        budget: &mut usize,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Plan {
        let (now, mut plan, mut served) = (step.now, Plan::default(), Vec::new());
        while self.settle_within(budget, now, step.queue, step.effects)
            && let Some(entry) = self.first(CONNECTION).cloned()
        {
            plan.is_full = served.len() == MAX_WAITERS_PER_PROPOSAL
                || plan.scopes.len() + entry.scopes().count() > MAX_SCOPES_PER_PROPOSAL;
            if plan.is_full {
                break;
            }
            let (cost, stated) =
                (entry.cost, step.queue.waiter(entry.index).map(|it| &it.terms.limits));
            if let Some(limit) =
                stated.and_then(|it| step.mirror.exceeded_for(it, cost, entry.niceness))
            {
                let refusal = Refusal::CostOverLimit { cost, limit, scope: None };
                let refused = step.queue.remove_at(entry.index);
                step.effects.extend(refused.map(|it| Effect::Refuse { reply: it.reply, refusal }));
                plan.may_be_overtaken |= !served.is_empty();
                continue;
            }
            let limits = match self.check_scopes(now, &entry, &plan) {
                Ok(limits) => limits,
                Err(Some(_)) if Fault::BlockedScopeHoldsUp.is_planted() => {
                    step.mirror.expect_refusal(now.ledger + Duration::from_millis(100));
                    break;
                }
                Err(Some(position)) => {
                    self.send_back(&entry, position);
                    plan.may_be_overtaken |= !served.is_empty();
                    *budget -= 1;
                    continue;
                }
                Err(None) => break,
            };
            let Some(mut demand) = with_call(step, &plan, entry.index) else {
                break;
            };
            let gates = entry.scopes().filter_map(|(id, _)| self.gates.get(id));
            let bounds = gates.map(|gate| gate.mirror.delivery_bound(step.slowest));
            let bounds = bounds.chain([step.mirror.delivery_bound(step.slowest), demand.delivery]);
            demand.delivery = bounds.filter(|bound| !bound.is_zero()).min().unwrap_or_default();
            let Some(waiter) = step.queue.waiter(entry.index) else { break };
            if is_absent(waiter, demand.delivery, is_present) {
                step.queue.suspend(entry.index);
                continue;
            }
            plan.requests.push(waiter.request);
            plan.add(&entry, demand, limits);
            served.push(self.lines.serve(entry.member()));
        }
        served.into_iter().rev().for_each(|served| self.lines.put_back(served));
        plan
    }

    /// The requests that do not wait and are not among the `served`. If the proposal is full, those
    /// that their scopes allow stay for the next one, because there may be room for them.
    fn unserved_tries<T>(
        &mut self,
        queue: &Queue<T>,
        mut served: Vec<RequestId>,
        is_full: bool,
    ) -> Vec<RequestId> {
        served.sort_unstable();
        self.tries.retain(|request| queue.get(*request).is_some_and(Waiter::is_try));
        let is_allowed = |request| {
            let entry = queue.find(request).and_then(|index| self.entry(index));
            entry.is_some_and(|entry| entry.scope().is_none() && !entry.is_suspended)
        };
        let stays = |request: &RequestId| {
            served.binary_search(request).is_ok() || is_full && is_allowed(*request)
        };
        self.tries.iter().copied().filter(|request| !stays(request)).collect()
    }

    /// Checks that the scopes of the connection's first request still allow it, and returns the
    /// limits under which each is charged. Fails with the position of a scope that it must wait for
    /// again, or with `None` if it only needs a proposal of its own.
    fn check_scopes(
        &mut self,
        now: Now,
        entry: &Entry,
        plan: &Plan,
    ) -> Result<Vec<Limits>, Option<usize>> {
        let niceness = entry.niceness;
        let checked = entry.scopes().enumerate().map(|(position, (id, scope))| {
            let planned = plan.scopes.get(&id);
            let limits = match planned.map(|planned| &planned.limits) {
                Some(limits) if limits.contains_all(scope.limits()) => limits.clone(),
                Some(limits) => limits.union(scope.limits()).map_err(|_| None)?,
                None => scope.limits().clone(),
            };
            let taken = planned.filter(|it| it.niceness == niceness).map(|it| it.taken);
            let needed = Load::of(scope.cost_of(entry.cost))
                + taken.unwrap_or_default()
                + self.gates.kept_before(id, niceness);
            if self.lines.has_before((id, niceness, entry.tenant), entry.place) {
                return Err(Some(position));
            }
            let gate = self.gates.get_mut(id).ok_or(Some(position))?;
            if gate.has_room(now.ledger, &limits, needed, niceness) {
                return Ok(limits);
            }
            // Its own limits may have room. Then it would pass again at once.
            Err(limits.is_same(scope.limits()).then_some(position))
        });
        checked.collect()
    }

    /// Whether scopes have something to tell the ledger.
    pub(in crate::throttle) fn has_reports(&self) -> bool {
        self.gates.has_reports()
    }

    /// Adds the scopes to the connection's own proposal.
    pub(in crate::throttle) fn propose(&mut self, now: Now, plan: Plan, own: Action) -> Action {
        let Plan { calls, scopes, takes_places, .. } = plan;
        let mut planned: Vec<_> = scopes.into_iter().collect();
        planned.sort_unstable_by_key(|(_, planned)| planned.position);
        let mut scopes = Vec::with_capacity(planned.len());
        for (id, Planned { limits, niceness, .. }) in planned {
            scopes.extend(self.include(now, id, Some((limits, niceness))));
        }
        for _ in 0..MAX_SCOPES_PER_PROPOSAL {
            let Some(id) = self.gates.pop_reporting() else { break };
            if self.gates.get(id).is_some_and(|it| !it.returns.is_empty() || !it.starts.is_empty())
            {
                scopes.extend(self.include(now, id, None));
            }
        }
        if scopes.is_empty() && !takes_places {
            return own;
        }
        let Action::Slots { returns, starts, demand } = own else { return own };
        Action::Scoped(Box::new(ScopedSlots { returns, starts, demand, scopes, calls }))
    }

    fn include(
        &mut self,
        now: Now,
        id: GateId,
        demand: Option<(Limits, Niceness)>,
    ) -> Option<ScopeSlots> {
        self.gates.count_user(now.ledger, id, 1);
        let gate = self.gates.get_mut(id)?;
        let demand = demand.map(|(limits, niceness)| {
            (
                gate.mirror.effective_limits(&limits).clone(),
                gate.mirror.limiter().class_of(niceness),
            )
        });
        let (returns, starts) =
            (std::mem::take(&mut gate.returns), std::mem::take(&mut gate.starts));
        self.proposed.push(Proposed {
            id,
            demand: demand.clone(),
            returns: returns.clone(),
            starts: starts.clone(),
            slots: Cost::ZERO,
            places: None,
        });
        Some(ScopeSlots { name: gate.name.clone(), returns, starts, demand })
    }
}

impl Plan {
    fn add(&mut self, entry: &Entry, demand: Demand, limits: Vec<Limits>) {
        let niceness = entry.niceness;
        let scopes = entry.scopes().zip(limits).map(|((id, scope), limits)| {
            let (cost, next) = (scope.cost_of(entry.cost), self.scopes.len());
            let former = self.scopes.get(&id);
            let position = former.map_or(next, |former| former.position);
            let taken = former.filter(|it| it.niceness == niceness).map(|it| it.taken);
            let taken = taken.unwrap_or_default() + Load::of(cost);
            let niceness = former.map_or(niceness, |former| former.niceness.max(niceness));
            self.scopes.insert(id, Planned { position, limits, niceness, taken });
            (position, cost.units)
        });
        let scopes = scopes.collect();
        self.calls.push(ScopedCall { cost: entry.cost, scopes });
        self.demand = Some(demand);
    }
}

/// The demand with one more waiter. `None` if the connection has no room for it, or if it needs a
/// proposal of its own.
fn with_call<T>(step: &mut Planning<'_, T>, plan: &Plan, index: SlabIndex) -> Option<Demand> {
    let former = plan.demand.as_ref();
    let (now, waiter, mirror) = (step.now.ledger, step.queue.waiter(index)?, &mut *step.mirror);
    if mirror.not_before_for(waiter.terms.niceness) > now {
        return None;
    }
    let own = mirror.effective_limits(&waiter.terms.limits);
    let limits = match former.map(|former| &former.limits) {
        Some(limits) if limits.contains_all(own) => limits.clone(),
        Some(limits) => limits.union(own).ok()?,
        None => own.clone(),
    };
    if let Err(until) = mirror.declare_provisionally(&limits, now) {
        former.is_none().then(|| mirror.expect_refusal(until));
        return None;
    }
    let class = mirror.limiter().class_of(waiter.terms.niceness);
    let (least, ahead, delivery) = match former {
        // The ledger checks one class for the whole demand.
        Some(former) if former.class != class => return None,
        Some(former) => (former.least, former.most, former.delivery),
        None => (waiter.terms.cost, Cost::ZERO, Duration::ZERO),
    };
    let most = ahead + waiter.terms.cost;
    (most.fits_in(mirror.available_for(now, class))
        && plan.calls.len() < mirror.limiter().free_places(now, class)
        && !step.pace.holds_back(mirror.limiter(), now, class, ahead))
    .then_some(Demand { limits, delivery, least, most, class })
}
