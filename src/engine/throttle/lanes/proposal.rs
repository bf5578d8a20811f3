//! What to demand from the ledger: slots for the first heads, while all of their accounts have room.

use std::time::Duration;

use super::super::demand::MAX_WAITERS_PER_PROPOSAL;
use super::super::line::is_absent;
use super::super::load::Load;
use super::super::mirror::Mirror;
use super::super::{Now, Patience};
use super::accounts::AccountId;
use super::members::{EntryId, State};
use super::obstacle::{Obstacle, Tab};
use super::turns::Rank;
use super::{Lanes, MAX_AT_ONCE, Step};
use crate::cost::Cost;
use crate::fault::Fault;
use crate::grant::RequestId;
use crate::hold::Places;
use crate::ledger::{Action, ChargeStart, Demand, ScopeSlots, ScopedCall, ScopedSlots, SlotReturn};
use crate::limiter::{Availability, RETRY_IF_IMPOSSIBLE};
use crate::queue::{Place, Queue};
use crate::rate::{Limits, Niceness};
use crate::scope::MAX_SCOPES;
use crate::time::LedgerTime;

/// The most scopes of one proposal, which bounds its size in the log and the work of the ledger.
const MAX_SCOPES_PER_PROPOSAL: usize = 256;

/// A scope of the proposal in flight.
#[derive(Debug)]
pub(super) struct Proposed {
    pub id: AccountId,
    /// The limits and the class under which its slots are demanded.
    pub demand: Option<(Limits, Niceness)>,
    /// What must be proposed again if the ledger has applied nothing.
    pub returns: Vec<SlotReturn>,
    pub starts: Vec<ChargeStart>,
    /// What the ledger has charged, and no request has got yet.
    pub slots: Cost,
    pub places: Option<Places>,
}

/// The calls of a proposal. They have left the heads and used their turns, until the verdict.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub calls: Vec<EntryId>,
    /// The scopes whose tabs have calls.
    pub scopes: Vec<AccountId>,
    /// Whether the calls may no longer be the first requests.
    pub is_outdated: bool,
    /// The highest niceness and the latest place of the calls.
    last: Option<(Niceness, Place)>,
    delivery: Duration,
    /// Whether it has ended before a head that may have room.
    is_cut: bool,
}

/// Why the first head is not the next call.
enum Hindrance {
    /// It has moved or left.
    Moved,
    /// It needs a proposal of its own.
    Cut,
    /// The connection has no room for it. `None` if only an event can make room.
    NoRoom(Option<LedgerTime>),
}

/// For each stop, the limits and the class of its tab with one more call.
type Demands = [Option<(Limits, Niceness)>; MAX_SCOPES + 1];

impl Plan {
    /// Notes a request that begins to wait.
    pub(super) fn notice(&mut self, niceness: Niceness, place: Place) {
        self.is_outdated |= self.last.is_some_and(|last| niceness < last.0 || place < last.1);
    }

    /// Notes a call whose request has left.
    pub(super) fn forget(&mut self, id: EntryId) {
        self.calls.retain(|call| *call != id);
        self.is_outdated = true;
    }
}

impl Lanes {
    /// Plans the next calls, and returns their demand at the connection.
    pub(in crate::throttle) fn plan<T>(
        &mut self,
        step: &mut Step<'_, T>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Option<Demand> {
        // Moves at gates count too, and each call may cause several.
        let mut budget = 8 * MAX_AT_ONCE;
        self.plan.is_cut = step.now.ledger < self.refused_until;
        if self.plan.is_cut {
            self.settle(step);
            self.room_at = Some(self.refused_until);
            return None;
        }
        while self.next_call(&mut budget, step, is_present).is_some() {}
        let (first, lane) = self.members.get(*self.plan.calls.first()?)?;
        let (least, most) = (first.cost_at(lane.last_stop()), self.tab.planned.total().cost);
        let (limits, class) = self.tab.demand.clone()?;
        Some(Demand { limits, delivery: self.plan.delivery, least, most, class })
    }

    /// Adds the first head that has room to the plan.
    pub(super) fn next_call<T>(
        &mut self,
        budget: &mut usize,
        step: &mut Step<'_, T>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Option<EntryId> {
        self.room_at = None;
        while self.settle_within(budget, step) {
            let first @ (.., id) = self.front.first()?;
            match self.examine(first, step, is_present) {
                Ok(demands) => {
                    self.take(id, demands);
                    return Some(id);
                }
                Err(Hindrance::Moved) => *budget -= 1,
                Err(Hindrance::Cut) => break,
                Err(Hindrance::NoRoom(at)) => {
                    self.room_at = at;
                    return None;
                }
            }
        }
        self.plan.is_cut = true;
        None
    }

    fn examine<T>(
        &mut self,
        first @ (niceness, _, _, id): Rank,
        step: &mut Step<'_, T>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Result<Demands, Hindrance> {
        if self.refuse_oversized(id, step) {
            return Err(Hindrance::Moved);
        }
        let (demands, is_widened) = self.demands_with(id, step).ok_or(Hindrance::Cut)?;
        let now = step.now.ledger;
        let obstacle = self.obstacle_of(id, now);
        if !matches!(obstacle, Some((_, Obstacle::Closure))) && self.catch_up(id) {
            return Err(Hindrance::Moved);
        }
        match obstacle {
            // Its own limits may have room.
            Some(_) if is_widened => return Err(Hindrance::Cut),
            Some(_) if Fault::BlockedScopeHoldsUp.is_planted() => {
                return Err(Hindrance::NoRoom(Some(now + RETRY_IF_IMPOSSIBLE)));
            }
            Some(found) => return Err(self.wait_for(id, found)),
            None if self.members.get(id).is_some_and(|(entry, _)| entry.path.is_empty()) => {
                self.members.mark_blocked(id, None);
            }
            None => {}
        }
        let (entry, lane) = self.members.get(id).ok_or(Hindrance::Cut)?;
        let own = Load::of(entry.cost_at(lane.last_stop()));
        if let Some(at) = self.lacks_room(first, own, step.mirror, now) {
            let at = Some(at).filter(|at| *at < LedgerTime::END);
            return Err(if is_widened { Hindrance::Cut } else { Hindrance::NoRoom(at) });
        }
        let (mut delivery, factor) = (self.plan.delivery, step.mirror.widening_factor(now));
        for stop in &lane.stops {
            let account = self.accounts.get_mut(stop.account);
            let own = (&mut *step.mirror, &self.tab);
            let (mirror, tab) = account.map_or(own, |it| (&mut it.mirror, &it.tab));
            // The ledger checks all calls against the reserves that the least urgent must leave.
            let rises =
                tab.demand.as_ref().is_some_and(|it| it.1 < mirror.limiter().class_of(niceness));
            let planned = || (tab.planned.total() - tab.credit).cost;
            if rises && !planned().fits_in(mirror.available_for(now, niceness)) {
                return Err(Hindrance::Cut);
            }
            let bounds =
                [delivery, mirror.widened_delivery_bound(step.slowest, factor)].into_iter();
            delivery = bounds.filter(|bound| !bound.is_zero()).min().unwrap_or_default();
        }
        let index = entry.state.index().ok_or(Hindrance::Cut)?;
        if step.queue.waiter(index).is_some_and(|it| is_absent(it, delivery, is_present)) {
            step.queue.suspend(index);
            return Err(Hindrance::Moved);
        }
        self.plan.delivery = delivery;
        Ok(demands)
    }

    /// Applies the limits of a head and of the planned calls to its mirrors. Also returns whether
    /// these are more than its own. `None` if the plan can't take it.
    fn demands_with<T>(&mut self, id: EntryId, step: &mut Step<'_, T>) -> Option<(Demands, bool)> {
        let (entry, lane) = self.members.get(id)?;
        if self.plan.calls.len() == MAX_WAITERS_PER_PROPOSAL
            || self.plan.scopes.len() + lane.last_stop() > MAX_SCOPES_PER_PROPOSAL
        {
            return None;
        }
        let (mut demands, mut is_widened) = (Demands::default(), false);
        for ((stop, it), demand) in lane.stops.iter().enumerate().zip(&mut demands) {
            let (mirror, tab, stated) = match entry.scope(stop) {
                Some(scope) => {
                    let account = self.accounts.get_mut(it.account)?;
                    (&mut account.mirror, &account.tab, scope.limits())
                }
                None => {
                    let waiter = step.queue.waiter(entry.state.index()?)?;
                    (&mut *step.mirror, &self.tab, &waiter.terms.limits)
                }
            };
            let has_policy = mirror.policy().is_some();
            let (limits, class) = match &tab.demand {
                Some((limits, class)) if has_policy || limits.contains_all(stated) => {
                    (limits.clone(), *class)
                }
                Some((limits, class)) => (limits.union(stated).ok()?, *class),
                None => (stated.clone(), Niceness::URGENT),
            };
            is_widened |= !has_policy && limits.iter().len() > stated.iter().len();
            mirror.prepare(&limits, step.now.ledger);
            *demand = Some((limits, class.max(mirror.limiter().class_of(lane.niceness))));
        }
        Some((demands, is_widened))
    }

    /// The obstacle whose gate a head must join, and its stop: a closure, or else the last one that
    /// has no room for it or has other heads. So it waits for that one without keeping any room.
    fn obstacle_of(&self, id: EntryId, now: LedgerTime) -> Option<(usize, Obstacle)> {
        let ((entry, lane), mut closed, mut last) = (self.members.get(id)?, None, None);
        for (stop, it) in lane.stops.iter().enumerate() {
            let Some(account) = self.accounts.get(it.account) else { continue };
            let is_in_the_way = |obstacle: &Obstacle| {
                let gate = self.gates.find(&account.gates, obstacle);
                let has_members = gate.is_some_and(|(_, gate)| gate.members > 0);
                let own = obstacle.amount(lane.niceness, Load::of(entry.cost_at(stop)));
                let room = || {
                    obstacle.check((&account.mirror, &account.tab), now, (0, own), lane.niceness)
                };
                gate.is_none_or(|(gate, _)| !entry.path.contains(&(gate, stop)))
                    && (has_members && *obstacle != Obstacle::Closure
                        || room() != Availability::Ready)
            };
            if is_in_the_way(&Obstacle::Closure) {
                closed = closed.max(Some((&account.name, stop)));
            }
            for obstacle in Obstacle::all_of(account.mirror.limiter()).filter(is_in_the_way) {
                last = last.max(Some((obstacle.order(), &account.name, stop)));
            }
        }
        let closed = closed.map(|(_, stop)| (stop, Obstacle::Closure));
        closed.or(last.map(|((_, obstacle), _, stop)| (stop, obstacle)))
    }

    /// Lets a head join the gate of an obstacle. A pause of any other scope must free what it keeps
    /// there, so it joins their closures too.
    fn wait_for(&mut self, id: EntryId, found @ (at, _): (usize, Obstacle)) -> Hindrance {
        let scopes = 0..self.members.get(id).map_or(0, |(_, lane)| lane.last_stop());
        let closures = scopes.filter(|stop| *stop != at).map(|stop| (stop, Obstacle::Closure));
        self.join(id, closures.chain([found]));
        self.members.mark_blocked(id, Some(at));
        Hindrance::Moved
    }

    /// If the turn of a tenant has passed at the connection while its head waited for scopes, gives
    /// it the lead that it has there. Otherwise all such tenants would be next, whatever their
    /// weights. Returns whether its rank has changed.
    fn catch_up(&mut self, id: EntryId) -> bool {
        let Some((entry, lane, turns)) = self.members.get_mut(id) else { return false };
        let is_limit =
            |gate| self.gates.get(gate).is_some_and(|it| it.obstacle != Obstacle::Closure);
        let joined = entry.path.iter().filter(|(gate, _)| is_limit(*gate));
        let lead = joined.map(|(_, stop)| turns.lead(lane.share_at(*stop))).max();
        let share = lane.share_at(lane.last_stop());
        let has_changed = lead.is_some_and(|lead| turns.catch_up(share, lead));
        has_changed.then(|| self.front.rerank(share)).is_some()
    }

    /// When the connection may have room for the first head. `None` if it has now.
    fn lacks_room(
        &self,
        first: Rank,
        own: Load,
        mirror: &Mirror,
        now: LedgerTime,
    ) -> Option<LedgerTime> {
        let (niceness, holders) = (first.0, self.front.kept_before(self.members.turns(), first));
        let obstacles = Obstacle::all_of(mirror.limiter()).chain([Obstacle::Closure]);
        let times = obstacles.filter_map(|obstacle| {
            let amounts = (obstacle.amount_of_all(&holders), obstacle.amount(niceness, own));
            match obstacle.check((mirror, &self.tab), now, amounts, niceness) {
                Availability::Ready => None,
                Availability::NotBefore(at) => Some(at),
                // Another limit may apply by then.
                Availability::Never => Some(now + RETRY_IF_IMPOSSIBLE),
            }
        });
        times.max()
    }

    /// Makes the first head a call of the plan.
    fn take(&mut self, id: EntryId, demands: Demands) {
        let Some((entry, lane, turns)) = self.members.get_mut(id) else { return };
        for ((stop, it), demand) in lane.stops.iter().enumerate().zip(demands) {
            let (tab, is_oldest): (&mut Tab, _) = match self.accounts.get_mut(it.account) {
                Some(account) => {
                    if account.tab.demand.is_none() {
                        account.tab.position = self.plan.scopes.len();
                        self.plan.scopes.push(it.account);
                    }
                    let has_older = |gate: &usize| {
                        self.gates.get(*gate).is_some_and(|it| it.obstacle != Obstacle::Closure)
                            && self.gates.has_earlier_keeper(*gate, it.share, entry.place)
                    };
                    let is_oldest = !account.gates.iter().any(has_older);
                    account.gates.iter().for_each(|gate| self.gates.rerank(*gate, it.share));
                    (&mut account.tab, is_oldest)
                }
                None => (&mut self.tab, self.front.steps_before((it.share, entry.place, id)) == 0),
            };
            tab.planned.add(lane.niceness, Load::of(entry.cost_at(stop)));
            tab.demand = demand;
            turns.serve(it.share, (entry.step_at(stop), entry.place), is_oldest);
        }
        entry.state = entry.state.index().map_or(entry.state, State::Planned);
        let (niceness, place) = self.plan.last.unwrap_or((lane.niceness, entry.place));
        self.plan.last = Some((niceness.max(lane.niceness), place.max(entry.place)));
        self.plan.calls.push(id);
        self.step_out(id);
    }

    /// Notes a request that is deferred unless the next proposal is for it.
    pub(in crate::throttle) fn hurry(&mut self, request: RequestId) {
        self.hasty.push(request);
    }

    /// The requests that do not wait, and that the plan has no room for. If the plan was cut, those
    /// that no scope blocks stay for the next one.
    pub(in crate::throttle) fn unserved<T>(&mut self, queue: &Queue<T>) -> Vec<RequestId> {
        if self.is_behind {
            return Vec::new();
        }
        let may_wait = |request| {
            let waiter = queue.get(request).map(|waiter| waiter.patience);
            !matches!(waiter, Some(Patience::Never | Patience::Defer(_)))
        };
        self.hasty.retain(|request| !may_wait(*request));
        let stays = |request: &RequestId| {
            let found = queue.find(*request).and_then(|it| self.members.get(self.members.at(it)?));
            found.is_some_and(|(entry, lane)| match entry.state {
                State::Planned(_) => true,
                State::Waiting(_) if self.plan.is_cut => {
                    let head = lane.head.and_then(|head| self.members.get(head));
                    head.is_some_and(|(head, _)| head.passed == head.path.len())
                }
                State::Waiting(_) | State::Suspended(_) => false,
                State::Away | State::Expected | State::Overdue => false,
            })
        };
        self.hasty.iter().copied().filter(|request| !stays(request)).collect()
    }

    /// Whether scopes have something to tell the ledger.
    pub(in crate::throttle) fn has_reports(&self) -> bool {
        self.accounts.has_reports()
    }

    /// Adds the scopes and the calls to the connection's own proposal. The ledger needs the calls if
    /// they have scopes, or a limit counts them.
    pub(in crate::throttle) fn propose(
        &mut self,
        now: Now,
        own: Action,
        mirror: &mut Mirror,
    ) -> Action {
        let planned = self.plan.scopes.clone().into_iter();
        let mut scopes: Vec<_> = planned.filter_map(|id| self.include(now, id, true)).collect();
        for _ in 0..MAX_SCOPES_PER_PROPOSAL {
            let Some(id) = self.accounts.pop_reporting() else { break };
            if self.accounts.get(id).is_some_and(|account| account.has_reports()) {
                scopes.extend(self.include(now, id, false));
            }
        }
        let budgets = mirror.take_budgets();
        if scopes.is_empty()
            && budgets.is_empty()
            && (!mirror.limiter().counts_calls() || self.plan.calls.is_empty())
        {
            return own;
        }
        let Action::Slots { returns, starts, demand } = own else { return own };
        let calls = self.plan.calls.iter().filter_map(|id| self.members.get(*id));
        let calls = calls.map(|(entry, lane)| {
            let scopes = lane.stops.iter().enumerate().filter_map(|(stop, it)| {
                Some((self.accounts.get(it.account)?.tab.position, entry.cost_at(stop).units))
            });
            ScopedCall { cost: entry.cost_at(lane.last_stop()), scopes: scopes.collect() }
        });
        let calls = calls.collect();
        Action::Scoped(Box::new(ScopedSlots { returns, starts, demand, scopes, calls, budgets }))
    }

    fn include(&mut self, now: Now, id: AccountId, has_calls: bool) -> Option<ScopeSlots> {
        self.accounts.count_user(now.ledger, id, 1);
        let account = self.accounts.get_mut(id)?;
        account.proposed_at = has_calls.then_some(self.proposed.len());
        let demand = account.tab.demand.clone();
        let (returns, starts) =
            (std::mem::take(&mut account.returns), std::mem::take(&mut account.starts));
        self.proposed.push(Proposed {
            id,
            demand: demand.clone(),
            returns: returns.clone(),
            starts: starts.clone(),
            slots: Cost::ZERO,
            places: None,
        });
        let budgets = account.mirror.take_budgets();
        Some(ScopeSlots { name: account.name.clone(), returns, starts, demand, budgets })
    }
}
