//! Moves contenders from their lanes through the joined gates to the ready queue.
//!
//! Settling is a work-list algorithm. Each move applies one change of the queue, fires one ticket
//! timer or updates one dirty gate. A move may mark further gates as dirty, and the moves continue
//! until a fixed point or the work limit of the step.

use super::super::load::Load;
use super::super::{Effect, Now, Refusal};
use super::constraint::Constraint;
use super::gates::{Boundary, GateId, Member, Side};
use super::ready::{HolderClaim, ReadyKey};
use super::requests::{EntryId, JoinedGate, LaneId, State};
use super::{Lanes, MAX_WORK_PER_STEP, StepContext, must_exist};
use crate::accounting::limiter::{Availability, RETRY_IF_IMPOSSIBLE};
use crate::base::time::LedgerTime;
use crate::model::cost::UnstatedTokens;
use crate::model::terms::Need;
use crate::scheduling::queue::{Queue, SlabIndex};

/// A constraint in one of the scopes of a lane.
#[derive(Debug, Clone, Copy)]
pub(super) struct ScopeConstraint {
    /// The index of the scope among the accounts of the lane.
    pub account_index: usize,
    pub constraint: Constraint,
}

impl Lanes {
    /// Makes the pending moves without planning calls. The next step continues any remaining work.
    pub(in crate::scheduling::throttle) fn settle<T>(&mut self, step: &mut StepContext<'_, T>) {
        self.settle_within(&mut { MAX_WORK_PER_STEP }, step);
    }

    /// Makes at most `moves_left` moves, and refreshes the ranks. Returns true if no move is
    /// pending.
    pub(super) fn settle_within<T>(
        &mut self,
        moves_left: &mut usize,
        step: &mut StepContext<'_, T>,
    ) -> bool {
        self.has_pending_moves = true;
        while *moves_left > 0 && step.effects.len() < MAX_WORK_PER_STEP {
            if let Some(index) = step.queue.pop_change() {
                *moves_left -= usize::from(self.sync_queue_index(step.now, index, step.queue));
            } else if self.advance_holder(step.now) {
                *moves_left -= 1;
            } else if let Some(gate) = self.gates.pop_due(step.now.ledger) {
                *moves_left -= 1;
                self.update_gate(gate, step);
            } else {
                self.has_pending_moves = false;
                break;
            }
        }
        self.gates.refresh_ranks(self.requests.turns());
        self.ready.refresh_ranks(self.requests.turns());
        !self.has_pending_moves
    }

    /// Applies one batch of the queue's changes, so that an estimate counts the right waiters.
    pub(in crate::scheduling::throttle) fn sync_queue<T>(
        &mut self,
        now: Now,
        queue: &mut Queue<T>,
    ) {
        for _ in 0..MAX_WORK_PER_STEP {
            let Some(index) = queue.pop_change() else { break };
            self.sync_queue_index(now, index, queue);
        }
    }

    /// Replaces the entry for a queue index by the waiter that has the index now. Returns whether
    /// an entry was added or removed. The new entry is added first, so that a tenant of both
    /// requests keeps its turn.
    fn sync_queue_index<T>(&mut self, now: Now, index: SlabIndex, queue: &Queue<T>) -> bool {
        let previous = self.requests.at_queue_index(index);
        let waiter = queue.waiter(index);
        if let Some(waiter) = waiter {
            let is_suspended = queue.has_suspended() && queue.is_suspended(index);
            let state = if is_suspended { State::Suspended(index) } else { State::Waiting(index) };
            let position = waiter.position();
            let id = self.requests.insert(
                now.ledger,
                &mut self.accounts,
                &waiter.terms,
                position,
                state,
            );
            if !is_suspended {
                self.plan.on_enqueued(waiter.terms.niceness, position);
                self.enqueue(id);
            }
            if waiter.since.is_some() {
                self.forget_holder(now, position);
            }
            if waiter.is_try() {
                self.non_waiting.push(waiter.request);
            }
        }
        if let Some(previous) = previous {
            match self.requests.get(previous).map(|(entry, _)| entry.state) {
                Some(State::Planned(_)) => self.plan.remove_call(previous),
                Some(State::Waiting(_)) => self.dequeue(previous),
                _ => {}
            }
            self.requests.remove(now.ledger, &mut self.accounts, previous);
        }
        previous.is_some() || waiter.is_some()
    }

    /// Adds a request to the lane's list of waiters.
    pub(super) fn enqueue(&mut self, id: EntryId) {
        let Some((entry, lane, _)) = self.requests.get_mut(id) else { return };
        lane.waiting.insert(entry.position, id, entry.cost_at(lane.connection_index()));
        let lane = entry.lane;
        self.update_head(lane);
    }

    /// Removes a request from the lane's list of waiters.
    pub(super) fn dequeue(&mut self, id: EntryId) {
        let Some((entry, lane, _)) = self.requests.get_mut(id) else { return };
        let cost = entry.cost_at(lane.connection_index());
        if lane.waiting.first() == Some(id) {
            lane.waiting.pop_first(cost);
        } else {
            let was_waiting = lane.waiting.remove(entry.position, id, cost);
            debug_assert!(was_waiting, "the request is not in the list of its lane");
        }
        let lane = entry.lane;
        self.update_head(lane);
    }

    /// Makes the first waiter of a lane the head, in place of the previous head.
    fn update_head(&mut self, id: LaneId) {
        let Some(lane) = self.requests.lane_mut(id) else { return };
        let first = lane.waiting.first();
        let previous = std::mem::replace(&mut lane.head, first);
        if previous != first {
            if let Some(previous) = previous {
                self.stop_contending(previous);
            }
            if let Some(first) = first {
                self.advance(first);
            }
        }
    }

    /// Makes a ticket holder a contender. The holder joins all gates of its scopes immediately,
    /// because the planner, which sends heads to gates on demand, never examines a holder.
    pub(super) fn expect_holder(&mut self, now: Now, id: EntryId) {
        let Some((entry, lane, _)) = self.requests.get_mut(id) else { return };
        entry.state = State::Expected;
        let mut all = Vec::new();
        for (account_index, member) in lane.accounts.iter().enumerate() {
            if let Some((scope, account)) =
                entry.scope(account_index).zip(self.accounts.get_mut(member.account))
            {
                account.mirror.prepare(scope.limits(), now.ledger);
                let constraints =
                    Constraint::all_of(account.mirror.limiter()).chain([Constraint::Closed]);
                all.extend(
                    constraints.map(|constraint| ScopeConstraint { account_index, constraint }),
                );
            }
        }
        self.advance(id);
        self.join_gates(id, all);
    }

    /// Adds gates to the path of a contender. The contender releases all reservations and starts
    /// again at the first gate, because a new gate may come before a passed gate.
    pub(super) fn join_gates(
        &mut self,
        id: EntryId,
        new: impl IntoIterator<Item = ScopeConstraint>,
    ) {
        self.withdraw(id, 0);
        let Some((entry, lane, _)) = self.requests.get_mut(id) else { return };
        for ScopeConstraint { account_index, constraint } in new {
            let Some(id) =
                must_exist(lane.accounts.get(account_index)).map(|member| member.account)
            else {
                continue;
            };
            let Some(account) = self.accounts.get_mut(id) else { continue };
            let known = self.gates.find(&account.gates, &constraint);
            if known
                .is_none_or(|(gate, _)| !entry.path.contains(&JoinedGate { gate, account_index }))
            {
                let gate = self.gates.join(id, &mut account.gates, constraint);
                entry.path.push(JoinedGate { gate, account_index });
            }
        }
        // All contenders pass gates in the same global order, which prevents deadlock.
        entry.path.sort_unstable_by_key(|joined| {
            let gate = self.gates.get(joined.gate)?;
            Some((gate.constraint.order(), &self.accounts.get(gate.account)?.name))
        });
        self.advance(id);
    }

    /// Removes a contender from all gates and from the ready queue.
    pub(super) fn stop_contending(&mut self, id: EntryId) {
        self.withdraw(id, 0);
        let Some((entry, ..)) = self.requests.get_mut(id) else { return };
        for JoinedGate { gate, .. } in std::mem::take(&mut entry.path) {
            if let Some(account) =
                self.gates.leave(gate).and_then(|account_id| self.accounts.get_mut(account_id))
            {
                account.gates.retain(|other| *other != gate);
            }
        }
    }

    /// The gate at an index of a contender's path, and the contender as a member of this gate.
    /// `None` beyond the last gate.
    pub(super) fn member_at(&self, id: EntryId, path_index: usize) -> Option<(GateId, Member)> {
        let (entry, lane) = self.requests.get(id)?;
        let &JoinedGate { gate, account_index } = entry.path.get(path_index)?;
        let load = Load::of(entry.cost_at(account_index));
        let amount = self.gates.get(gate)?.constraint.amount(lane.niceness, load);
        let share = lane.share_at(account_index);
        let stride = entry.stride_at(account_index);
        Some((gate, Member { share, position: entry.position, id, stride, amount }))
    }

    /// Takes a contender out of the current wait list, and releases the reservations from the path
    /// index `from` onwards.
    fn withdraw(&mut self, id: EntryId, from: usize) {
        let Some((entry, lane, _)) = self.requests.get_mut(id) else { return };
        let passed = std::mem::replace(&mut entry.passed, from);
        if passed == entry.path.len() {
            let share = lane.share_at(lane.connection_index());
            self.ready.remove(ReadyKey { share, position: entry.position, id });
        }
        for path_index in from..=passed {
            let side = if path_index < passed { Side::Reserved } else { Side::Waiting };
            if let Some((gate, member)) = self.member_at(id, path_index) {
                self.gates.remove(gate, side, member);
            }
        }
    }

    /// Puts a contender that is in no wait list into the next gate, or into the ready queue.
    fn advance(&mut self, id: EntryId) {
        let Some(mut passed) = self.requests.get(id).map(|(entry, _)| entry.passed) else { return };
        while let Some((gate, member)) = self.member_at(id, passed) {
            // The reserved side of a group must come first in order of arrival. So an earlier
            // arrival reserves unchecked, and the gate's update revokes the last reservation if
            // capacity is short.
            if !self.gates.has_later_reservation(gate, member) {
                self.gates.insert(gate, Side::Waiting, member);
                break;
            }
            self.gates.insert(gate, Side::Reserved, member);
            passed += 1;
        }
        let Some((entry, lane, _)) = self.requests.get_mut(id) else { return };
        entry.passed = passed;
        if passed == entry.path.len() {
            let index = lane.connection_index();
            let claim =
                || HolderClaim { stride: entry.stride_at(index), cost: entry.cost_at(index) };
            let key = ReadyKey { share: lane.share_at(index), position: entry.position, id };
            self.ready.insert(key, (entry.state == State::Expected).then(claim));
        }
    }

    /// Makes one move towards the state in which a gate has reserved capacity for exactly the
    /// best-ranked members that fit. A move marks the gate as dirty again.
    fn update_gate<T>(&mut self, gate: GateId, step: &mut StepContext<'_, T>) {
        self.gates.wake_at(gate, None);
        self.gates.refresh_ranks(self.requests.turns());
        let now = step.now.ledger;
        let Boundary { last_reserved, first_waiting } = self.gates.boundary(gate);
        if let Some(last) = last_reserved
            && self.check_gate(gate, last.id, Side::Reserved, now) != Availability::Ready
        {
            return self.revoke_reservation(last.id, gate);
        }
        let Some(first) = first_waiting else { return };
        let at = match self.check_gate(gate, first.id, Side::Waiting, now) {
            Availability::Ready => return self.reserve(first.id),
            Availability::NotBefore(at) => Some(at).filter(|at| *at < LedgerTime::END),
            // The end of a reservation marks the gate as dirty. Without reservations, a timer is
            // needed, because a limit may cease to apply.
            Availability::Never => last_reserved.is_none().then(|| now + RETRY_IF_IMPOSSIBLE),
        };
        if self.refuse_oversized(first.id, step) {
            self.gates.mark_dirty(gate);
        } else if let Some(last) = last_reserved
            && last > first
        {
            // The waiting member has the better rank, and preempts the reservation.
            self.revoke_reservation(last.id, gate);
        } else {
            self.gates.wake_at(gate, at);
        }
    }

    /// Checks whether a gate has capacity for the last reservation or for the first waiting member.
    fn check_gate(
        &mut self,
        gate: GateId,
        id: EntryId,
        side: Side,
        now: LedgerTime,
    ) -> Availability<LedgerTime> {
        let mut check = || {
            let (entry, lane) = self.requests.get(id)?;
            let account_index = entry.path.iter().find(|joined| joined.gate == gate)?.account_index;
            let gate = self.gates.get(gate)?;
            let account = self.accounts.get_mut(gate.account)?;
            account.mirror.prepare(entry.scope(account_index)?.limits(), now);
            let own = gate.constraint.amount(lane.niceness, Load::of(entry.cost_at(account_index)));
            let reserved = if side == Side::Reserved { gate.reserved - own } else { gate.reserved };
            Some(gate.constraint.check(
                &account.mirror,
                &account.planned,
                now,
                reserved,
                own,
                lane.niceness,
            ))
        };
        must_exist(check()).unwrap_or(Availability::Never)
    }

    /// Reserves capacity for a contender at the gate where the contender waits, and moves on.
    fn reserve(&mut self, id: EntryId) {
        let Some((entry, ..)) = self.requests.get_mut(id) else { return };
        entry.passed += 1;
        let path_index = entry.passed - 1;
        if let Some((gate, member)) = self.member_at(id, path_index) {
            self.gates.remove(gate, Side::Waiting, member);
            self.gates.insert(gate, Side::Reserved, member);
        }
        self.advance(id);
    }

    /// Makes a contender wait at `gate` again, and releases the reservations at later gates too.
    fn revoke_reservation(&mut self, id: EntryId, gate: GateId) {
        let Some((entry, _)) = self.requests.get(id) else { return };
        if let Some(path_index) =
            must_exist(entry.path.iter().position(|passed| passed.gate == gate))
        {
            self.withdraw(id, path_index);
            self.advance(id);
        }
    }

    /// Refuses a contender that a limit can never grant, and returns true in this case. A
    /// ticket holder cannot be answered, and becomes overdue instead.
    pub(super) fn refuse_oversized<T>(
        &mut self,
        id: EntryId,
        step: &mut StepContext<'_, T>,
    ) -> bool {
        let Some((entry, lane)) = self.requests.get(id) else { return false };
        let index = entry.state.index();
        let niceness = lane.niceness;
        let terms = index.and_then(|index| step.queue.waiter(index)).map(|waiter| &waiter.terms);
        let stated = terms.map(|terms| &terms.limits);
        let unstated = terms.map_or(UnstatedTokens::NONE, |terms| terms.need().unstated);
        let refusal = lane.accounts.iter().enumerate().find_map(|(account_index, member)| {
            let need = Need { cost: entry.cost_at(account_index), niceness, unstated };
            let scope = entry.scope(account_index);
            let (mirror, stated) = match scope {
                Some(scope) => (&mut self.accounts.get_mut(member.account)?.mirror, scope.limits()),
                None => (&mut *step.mirror, stated?),
            };
            let limit = mirror.refusing_limit(stated, need)?;
            // The ledger may have refused this very cost, and the refusal must not delay other
            // requests.
            mirror.forget_refusal();
            Some(Refusal::by_limit(limit, need, scope.map(|scope| scope.name().clone())))
        });
        let Some(refusal) = refusal else { return false };
        let accounts: Vec<_> = lane.accounts.iter().map(|member| member.account).collect();
        for account in accounts {
            self.mark_dirty(account);
        }
        match index.and_then(|index| step.queue.remove_at(index)) {
            Some(waiter) => step.effects.push(Effect::Refuse { reply: waiter.reply, refusal }),
            None => self.mark_holder_overdue(id),
        }
        true
    }
}
