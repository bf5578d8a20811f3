//! Chooses the calls of the next proposal.
//!
//! Planning is greedy: the planner takes ready heads in order of rank while the connection has
//! capacity, and sends a head that a scope blocks to a gate. The plan is speculative, so
//! `assignment` rolls back the calls that get no slot.

use std::collections::BTreeMap;
use std::time::Duration;

use super::super::Patience;
use super::super::demand::MAX_WAITERS_PER_PROPOSAL;
use super::super::load::Load;
use super::super::mirror::Mirror;
use super::super::slow_share::may_be_spread;
use super::super::workers::{Workers, bound_for, is_passed_over};
use super::accounts::AccountId;
use super::constraint::{ChargeTerms, Constraint, PlannedCost};
use super::gates::GateId;
use super::movement::ScopeConstraint;
use super::ready::ReadyKey;
use super::requests::{EntryId, JoinedGate, State};
use super::turns::Rank;
use super::{Lanes, MAX_MOVES_PER_PLAN, StepContext};
use crate::accounting::ledger::Demand;
use crate::accounting::limiter::{Availability, DeliveryBounds, RETRY_IF_IMPOSSIBLE};
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::RequestId;
use crate::model::rate::Niceness;
use crate::model::scope::MAX_SCOPES;
use crate::scheduling::queue::{Queue, QueuePosition, SlabIndex};

/// The most scopes with calls in one proposal, and the most further scopes with reports. The limit
/// bounds the size of the log entry and the work of the ledger.
pub(super) const MAX_SCOPES_PER_PROPOSAL: usize = 256;

/// The calls of one proposal. Until the verdict, each call counts as served: the call no longer
/// contends, and the tenant's turn has advanced.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub calls: Vec<EntryId>,
    /// The gates that each call had passed, if any. A call that is rolled back joins them again.
    pub passed_gates: BTreeMap<EntryId, Vec<ScopeConstraint>>,
    /// The scopes with a planned cost, in the order of the proposal.
    pub scopes: Vec<AccountId>,
    /// Whether the calls may no longer be the best-ranked requests.
    pub is_outdated: bool,
    /// The highest niceness among the calls.
    max_niceness: Option<Niceness>,
    /// The latest queue position among the calls.
    max_position: Option<QueuePosition>,
    /// The delivery bounds that all accounts of the calls allow.
    bounds: DeliveryBounds,
    /// The widest bound that the late worker of a call needs.
    needed_bound: Duration,
    /// Whether planning stopped although the next head may fit.
    is_truncated: bool,
}

/// Why the first head is not the next call.
enum NotPlanned {
    /// The head has joined a gate, changed rank, or left. Planning continues.
    Moved,
    /// The head cannot share a proposal with the planned calls.
    NeedsNextProposal,
    /// The connection is full until this time. `None` if only an event can free capacity.
    NoCapacity(Option<LedgerTime>),
}

/// For each account of a lane, the terms of the charge if the lane's head joins the plan.
type TermsPerAccount = [Option<ChargeTerms>; MAX_SCOPES + 1];

impl Plan {
    /// Marks the plan as outdated if a new waiter may rank before a planned call.
    pub(super) fn on_enqueued(&mut self, niceness: Niceness, position: QueuePosition) {
        self.is_outdated |= self.max_niceness.is_some_and(|max| niceness < max)
            || self.max_position.is_some_and(|max| position < max);
    }

    /// Removes a call whose request has left the queue.
    pub(super) fn remove_call(&mut self, id: EntryId) {
        self.calls.retain(|call| *call != id);
        self.passed_gates.remove(&id);
        self.is_outdated = true;
    }
}

impl Lanes {
    /// Plans the next calls, and returns their demand at the connection.
    pub(in crate::scheduling::throttle) fn plan<T>(
        &mut self,
        step: &mut StepContext<'_, T>,
        workers: &impl Workers<T>,
    ) -> Option<Demand> {
        let mut moves_left = MAX_MOVES_PER_PLAN;
        self.plan.is_truncated = step.now.ledger < self.refused_until;
        if self.plan.is_truncated {
            self.settle(step);
            self.capacity_at = Some(self.refused_until);
            return None;
        }
        while self.plan_next_call(&mut moves_left, step, workers).is_some() {}
        let (first, lane) = self.requests.get(*self.plan.calls.first()?)?;
        let least = first.cost_at(lane.connection_index());
        let most = self.planned.loads.total().cost;
        let ChargeTerms { limits, class } = self.planned.demand.clone()?;
        let delivery = self.plan.bounds.closest_to(self.plan.needed_bound);
        Some(Demand { limits, delivery, least, most, class })
    }

    /// Adds the best-ranked head that fits to the plan. Returns `None` when planning must stop.
    pub(super) fn plan_next_call<T>(
        &mut self,
        moves_left: &mut usize,
        step: &mut StepContext<'_, T>,
        workers: &impl Workers<T>,
    ) -> Option<EntryId> {
        self.capacity_at = None;
        while self.settle_within(moves_left, step) {
            let first = self.ready.first()?;
            match self.check_first_head(first, step, workers) {
                Ok(terms) => {
                    self.add_to_plan(first.id, terms);
                    return Some(first.id);
                }
                Err(NotPlanned::Moved) => *moves_left -= 1,
                Err(NotPlanned::NeedsNextProposal) => break,
                Err(NotPlanned::NoCapacity(at)) => {
                    self.capacity_at = at;
                    return None;
                }
            }
        }
        self.plan.is_truncated = true;
        None
    }

    /// Decides whether the first ready head can be the next call of the plan. A head that a scope
    /// blocks joins a gate here.
    fn check_first_head<T>(
        &mut self,
        first @ Rank { niceness, id, .. }: Rank,
        step: &mut StepContext<'_, T>,
        workers: &impl Workers<T>,
    ) -> Result<TermsPerAccount, NotPlanned> {
        if self.refuse_oversized(id, step) {
            return Err(NotPlanned::Moved);
        }
        let (terms, has_extra_limits) =
            self.terms_with(id, step).ok_or(NotPlanned::NeedsNextProposal)?;
        let now = step.now.ledger;
        let constraint = self.blocking_constraint(id, now);
        if constraint.is_none_or(|found| found.constraint != Constraint::Closed)
            && self.catch_up(id)
        {
            return Err(NotPlanned::Moved);
        }
        match constraint {
            // The head may fit in a proposal without the limits that other calls have stated.
            Some(_) if has_extra_limits => return Err(NotPlanned::NeedsNextProposal),
            Some(_) if Fault::BlockedScopeHoldsUp.is_planted() => {
                return Err(NotPlanned::NoCapacity(Some(now + RETRY_IF_IMPOSSIBLE)));
            }
            Some(found) => return Err(self.wait_at_gate(id, found)),
            None if self.requests.get(id).is_some_and(|(entry, _)| entry.path.is_empty()) => {
                self.requests.mark_blocked(id, None);
            }
            None => {}
        }
        let (entry, lane) = self.requests.get(id).ok_or(NotPlanned::NeedsNextProposal)?;
        let own = Load::of(entry.cost_at(lane.connection_index()));
        if let Some(at) = self.connection_full_until(first, own, step.mirror, now) {
            let at = Some(at).filter(|at| *at < LedgerTime::END);
            return Err(if has_extra_limits {
                NotPlanned::NeedsNextProposal
            } else {
                NotPlanned::NoCapacity(at)
            });
        }
        let mut bounds = DeliveryBounds::default();
        for (account_index, lane_account) in lane.accounts.iter().enumerate() {
            let account = self.accounts.get_mut(lane_account.account);
            let own = (&mut *step.mirror, &self.planned);
            let (mirror, planned) =
                account.map_or(own, |account| (&mut account.mirror, &account.planned));
            // The ledger checks all calls against the headroom that the least urgent call must
            // leave.
            let raises_class = planned
                .demand
                .as_ref()
                .is_some_and(|demand| demand.class < mirror.limiter().class_of(niceness));
            let uncharged = || (planned.loads.total() - planned.credit).cost;
            if raises_class && !uncharged().fits_in(mirror.available_for(now, niceness)) {
                return Err(NotPlanned::NeedsNextProposal);
            }
            // The ledger lets a call exceed a reported count only if the call is alone in its
            // account. A refusal there would let the later calls of the plan pass this head.
            if planned.demand.is_some() && mirror.limiter().is_following() {
                let together = planned.loads.total().cost + entry.cost_at(account_index);
                if !(together - planned.credit.cost).fits_in(mirror.available_for(now, niceness)) {
                    return Err(NotPlanned::NeedsNextProposal);
                }
            }
            bounds = bounds.and(mirror.delivery_bounds(step.slowest));
        }
        let index = entry.state.index().ok_or(NotPlanned::NeedsNextProposal)?;
        self.add_bounds(index, bounds, step, workers)?;
        Ok(terms)
    }

    /// Fits the plan's delivery bound to the waiter at `index`, whose accounts allow `bounds`.
    /// Suspends the waiter instead if it must be passed over.
    fn add_bounds<T>(
        &mut self,
        index: SlabIndex,
        bounds: DeliveryBounds,
        step: &mut StepContext<'_, T>,
        workers: &impl Workers<T>,
    ) -> Result<(), NotPlanned> {
        let waiter = step.queue.waiter(index).ok_or(NotPlanned::NeedsNextProposal)?;
        let limiter = step.mirror.limiter();
        let is_share_full = step.slow_share.is_full(step.now.ledger, limiter, Cost::ZERO);
        if is_passed_over(waiter, bounds, limiter, is_share_full, workers) {
            step.queue.suspend(index);
            return Err(NotPlanned::Moved);
        }
        let lateness = workers.lateness(&waiter.reply);
        if may_be_spread(waiter, lateness) {
            let now = step.now.ledger;
            let planned = self.planned.loads.total().cost;
            let capacity = step.mirror.available_for(now, waiter.terms.niceness);
            let portion_at =
                step.slow_share.portion_at(now, step.mirror.limiter(), planned, lateness);
            if portion_at.is_some() && !step.queue.load().fits_in(capacity) {
                return Err(NotPlanned::NoCapacity(portion_at));
            }
        }
        let own = if lateness.is_zero() { Duration::ZERO } else { bound_for(lateness, bounds) };
        let needed = self.plan.needed_bound.max(own);
        let together = self.plan.bounds.and(bounds);
        // A bound that the scope of one call states must not starve the late worker of another.
        if needed > together.widest {
            return Err(NotPlanned::NeedsNextProposal);
        }
        self.plan.bounds = together;
        self.plan.needed_bound = needed;
        Ok(())
    }

    /// Merges the limits that a head states with the limits of the planned calls, and prepares the
    /// mirrors for the result. Also returns whether the result has limits that the head did not
    /// state. `None` if the plan is full or the limits cannot be merged.
    fn terms_with<T>(
        &mut self,
        id: EntryId,
        step: &mut StepContext<'_, T>,
    ) -> Option<(TermsPerAccount, bool)> {
        let (entry, lane) = self.requests.get(id)?;
        if self.plan.calls.len() == MAX_WAITERS_PER_PROPOSAL
            || self.plan.scopes.len() + lane.connection_index() > MAX_SCOPES_PER_PROPOSAL
        {
            return None;
        }
        let mut terms = TermsPerAccount::default();
        let mut has_extra_limits = false;
        for ((account_index, member), demand) in lane.accounts.iter().enumerate().zip(&mut terms) {
            let (mirror, planned, stated) = match entry.scope(account_index) {
                Some(scope) => {
                    let account = self.accounts.get_mut(member.account)?;
                    (&mut account.mirror, &account.planned, scope.limits())
                }
                None => {
                    let waiter = step.queue.waiter(entry.state.index()?)?;
                    (&mut *step.mirror, &self.planned, &waiter.terms.limits)
                }
            };
            let ignores_stated = mirror.ignores_stated_limits();
            let (limits, class) = match &planned.demand {
                Some(ChargeTerms { limits, class })
                    if ignores_stated || limits.contains_all(stated) =>
                {
                    (limits.clone(), *class)
                }
                Some(ChargeTerms { limits, class }) => (limits.union(stated).ok()?, *class),
                None => (stated.clone(), Niceness::URGENT),
            };
            has_extra_limits |= !ignores_stated && limits.iter().len() > stated.iter().len();
            mirror.prepare(&limits, step.now.ledger);
            let class = class.max(mirror.limiter().class_of(lane.niceness));
            *demand = Some(ChargeTerms { limits, class });
        }
        Some((terms, has_extra_limits))
    }

    /// The constraint whose gate a head must join next, if any.
    ///
    /// A closed scope comes first. Otherwise the result is the last constraint in gate order that
    /// is full or has other contenders. The head then waits there without reserving capacity at the
    /// earlier gates that the head has not joined.
    fn blocking_constraint(&self, id: EntryId, now: LedgerTime) -> Option<ScopeConstraint> {
        let (entry, lane) = self.requests.get(id)?;
        let mut closed = None;
        let mut last = None;
        for (account_index, member) in lane.accounts.iter().enumerate() {
            let Some(account) = self.accounts.get(member.account) else { continue };
            let is_in_the_way = |constraint: &Constraint| {
                let gate = self.gates.find(&account.gates, constraint);
                let has_members = gate.is_some_and(|(_, gate)| gate.members > 0);
                let own = constraint.amount(lane.niceness, Load::of(entry.cost_at(account_index)));
                let availability = || {
                    constraint.check(&account.mirror, &account.planned, now, 0, own, lane.niceness)
                };
                gate.is_none_or(|(gate, _)| {
                    !entry.path.contains(&JoinedGate { gate, account_index })
                }) && (has_members && *constraint != Constraint::Closed
                    || availability() != Availability::Ready)
            };
            if is_in_the_way(&Constraint::Closed) {
                closed = closed.max(Some((&account.name, account_index)));
            }
            for constraint in Constraint::all_of(account.mirror.limiter()).filter(is_in_the_way) {
                last = last.max(Some((constraint.order(), &account.name, account_index)));
            }
        }
        let closed = closed.map(|(_, account_index)| ScopeConstraint {
            account_index,
            constraint: Constraint::Closed,
        });
        closed.or(last.map(|((_, constraint), _, account_index)| ScopeConstraint {
            account_index,
            constraint,
        }))
    }

    /// Sends a head to the gate of a constraint. The head also joins the `Closed` gates of all its
    /// other scopes, so that a pause of any of them releases the head's reservations.
    fn wait_at_gate(&mut self, id: EntryId, found: ScopeConstraint) -> NotPlanned {
        let scopes = 0..self.requests.get(id).map_or(0, |(_, lane)| lane.connection_index());
        let closed_gates = scopes
            .filter(|index| *index != found.account_index)
            .map(|account_index| ScopeConstraint { account_index, constraint: Constraint::Closed });
        self.join_gates(id, closed_gates.chain([found]));
        self.requests.mark_blocked(id, Some(found.account_index));
        NotPlanned::Moved
    }

    /// Moves a tenant's turn at the connection forward if the turn has passed while the head waited
    /// at gates. The tenant gets the largest lead that the tenant has in the scopes of these gates.
    /// Otherwise all such tenants would be next, whatever their weights. Returns whether the rank
    /// has changed.
    fn catch_up(&mut self, id: EntryId) -> bool {
        let Some((entry, lane, turns)) = self.requests.get_mut(id) else { return false };
        let is_limit =
            |gate| self.gates.get(gate).is_some_and(|gate| gate.constraint != Constraint::Closed);
        let joined = entry.path.iter().filter(|joined| is_limit(joined.gate));
        let lead = joined.map(|joined| turns.lead(lane.share_at(joined.account_index))).max();
        let share = lane.share_at(lane.connection_index());
        let has_changed = lead.is_some_and(|lead| turns.catch_up(share, lead));
        if has_changed {
            self.ready.invalidate_rank(share);
        }
        has_changed
    }

    /// When the connection may have capacity for the first head and for the ticket holders with
    /// better ranks. `None` if the capacity is free now.
    fn connection_full_until(
        &self,
        first: Rank,
        own: Load,
        mirror: &Mirror,
        now: LedgerTime,
    ) -> Option<LedgerTime> {
        let niceness = first.niceness;
        let holders = self.ready.reserved_before(self.requests.turns(), first);
        let constraints = Constraint::all_of(mirror.limiter()).chain([Constraint::Closed]);
        let times = constraints.filter_map(|constraint| {
            let reserved = constraint.amount_of_all(&holders);
            let needed = constraint.amount(niceness, own);
            match constraint.check(mirror, &self.planned, now, reserved, needed, niceness) {
                Availability::Ready => None,
                Availability::NotBefore(at) => Some(at),
                // Another limit may apply by then.
                Availability::Never => Some(now + RETRY_IF_IMPOSSIBLE),
            }
        });
        times.max()
    }

    /// Makes the first head a call of the plan.
    fn add_to_plan(&mut self, id: EntryId, terms: TermsPerAccount) {
        let Some((entry, lane, turns)) = self.requests.get_mut(id) else { return };
        for ((account_index, member), demand) in lane.accounts.iter().enumerate().zip(terms) {
            let (planned, is_oldest): (&mut PlannedCost, _) =
                match self.accounts.get_mut(member.account) {
                    Some(account) => {
                        if account.planned.demand.is_none() {
                            account.planned.proposal_index = self.plan.scopes.len();
                            self.plan.scopes.push(member.account);
                        }
                        let has_older = |gate: &GateId| {
                            self.gates
                                .get(*gate)
                                .is_some_and(|gate| gate.constraint != Constraint::Closed)
                                && self.gates.has_earlier_reservation(
                                    *gate,
                                    member.share,
                                    entry.position,
                                )
                        };
                        let is_oldest = !account.gates.iter().any(has_older);
                        for gate in &account.gates {
                            self.gates.invalidate_rank(*gate, member.share);
                        }
                        (&mut account.planned, is_oldest)
                    }
                    None => {
                        let key = ReadyKey { share: member.share, position: entry.position, id };
                        (&mut self.planned, self.ready.strides_before(key) == 0)
                    }
                };
            planned.loads.add(lane.niceness, Load::of(entry.cost_at(account_index)));
            planned.demand = demand;
            turns.serve(member.share, entry.stride_at(account_index), entry.position, is_oldest);
        }
        entry.state = entry.state.index().map_or(entry.state, State::Planned);
        self.plan.max_niceness = self.plan.max_niceness.max(Some(lane.niceness));
        self.plan.max_position = self.plan.max_position.max(Some(entry.position));
        self.plan.calls.push(id);
        if !entry.path.is_empty() {
            let passed = entry.path.iter().filter_map(|&JoinedGate { gate, account_index }| {
                Some(ScopeConstraint {
                    account_index,
                    constraint: self.gates.get(gate)?.constraint,
                })
            });
            self.plan.passed_gates.insert(id, passed.collect());
        }
        self.dequeue(id);
    }

    /// Registers a request that is refused or deferred unless the next proposal includes the
    /// request.
    pub(in crate::scheduling::throttle) fn add_non_waiting(&mut self, request: RequestId) {
        self.non_waiting.push(request);
    }

    /// The non-waiting requests that are not in the plan, which the caller must refuse or defer. If
    /// the plan was truncated, a request that no scope blocks stays for the next plan.
    pub(in crate::scheduling::throttle) fn unserved<T>(
        &mut self,
        queue: &Queue<T>,
    ) -> Vec<RequestId> {
        if self.has_pending_moves {
            return Vec::new();
        }
        let may_wait = |request| {
            let waiter = queue.get(request).map(|waiter| waiter.patience);
            !matches!(waiter, Some(Patience::Never | Patience::Defer(_)))
        };
        self.non_waiting.retain(|request| !may_wait(*request));
        let stays = |request: &RequestId| {
            let found = queue
                .find(*request)
                .and_then(|index| self.requests.get(self.requests.at_queue_index(index)?));
            found.is_some_and(|(entry, lane)| match entry.state {
                State::Planned(_) => true,
                State::Waiting(_) if self.plan.is_truncated => {
                    let head = lane.head.and_then(|head| self.requests.get(head));
                    head.is_some_and(|(head, _)| head.passed == head.path.len())
                }
                State::Waiting(_) | State::Suspended(_) => false,
                State::Away | State::Expected | State::Overdue | State::DueJob => false,
            })
        };
        self.non_waiting.iter().copied().filter(|request| !stays(request)).collect()
    }
}
