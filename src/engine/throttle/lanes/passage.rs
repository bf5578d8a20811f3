//! The way of a head through the gates that it has joined, to the front.

use super::super::load::Load;
use super::super::{Effect, Now, Refusal};
use super::gates::{GateId, Member, Side};
use super::members::{EntryId, LaneId, State};
use super::obstacle::Obstacle;
use super::{Lanes, MAX_AT_ONCE, Step};
use crate::limiter::{Availability, RETRY_IF_IMPOSSIBLE};
use crate::queue::{Queue, SlabIndex};
use crate::time::LedgerTime;

impl Lanes {
    /// Does the work that needs no proposal. If some is left, the next step continues.
    pub(in crate::throttle) fn settle<T>(&mut self, step: &mut Step<'_, T>) {
        self.settle_within(&mut { MAX_AT_ONCE }, step);
    }

    /// Follows the changes of the queue and of the holders, and updates the gates, with what is left
    /// of the moves of this step. Returns whether all of that is done.
    pub(super) fn settle_within<T>(&mut self, budget: &mut usize, step: &mut Step<'_, T>) -> bool {
        self.is_behind = true;
        while *budget > 0 && step.effects.len() < MAX_AT_ONCE {
            if let Some(index) = step.queue.pop_change() {
                *budget -= usize::from(self.follow(step.now, index, step.queue));
            } else if self.advance_holder(step.now) {
                *budget -= 1;
            } else if let Some(gate) = self.gates.pop_due(step.now.ledger) {
                *budget -= 1;
                self.update(gate, step);
            } else {
                self.is_behind = false;
                break;
            }
        }
        self.gates.refresh(self.members.turns());
        self.front.refresh(self.members.turns());
        !self.is_behind
    }

    /// Follows some changes of the queue, so that an estimate counts the right waiters.
    pub(in crate::throttle) fn follow_queue<T>(&mut self, now: Now, queue: &mut Queue<T>) {
        for _ in 0..MAX_AT_ONCE {
            let Some(index) = queue.pop_change() else { break };
            self.follow(now, index, queue);
        }
    }

    /// Replaces the request at an index by the waiter that is there now. Returns whether there was
    /// either. The new one comes first, so that their tenant keeps its turn.
    fn follow<T>(&mut self, now: Now, index: SlabIndex, queue: &Queue<T>) -> bool {
        let (former, waiter) = (self.members.at(index), queue.waiter(index));
        if let Some(waiter) = waiter {
            let is_suspended = queue.has_suspended() && queue.is_suspended(index);
            let state = if is_suspended { State::Suspended(index) } else { State::Waiting(index) };
            let (accounts, place) = ((now.ledger, &mut self.accounts), waiter.place());
            let id = self.members.insert(accounts, &waiter.terms, place, state);
            if !is_suspended {
                self.plan.notice(waiter.terms.niceness, place);
                self.line_up(id);
            }
            if waiter.since.is_some() {
                self.forget_holder(now, place);
            }
            if waiter.is_try() {
                self.hasty.push(waiter.request);
            }
        }
        if let Some(former) = former {
            match self.members.get(former).map(|(entry, _)| entry.state) {
                Some(State::Planned(_)) => self.plan.forget(former),
                Some(State::Waiting(_)) => self.step_out(former),
                _ => {}
            }
            self.members.remove((now.ledger, &mut self.accounts), former);
        }
        former.is_some() || waiter.is_some()
    }

    /// Adds a request to the waiting ones of its lane.
    pub(super) fn line_up(&mut self, id: EntryId) {
        let Some((entry, lane, _)) = self.members.get_mut(id) else { return };
        lane.waiting.insert(entry.place, id, entry.cost_at(lane.last_stop()));
        let lane = entry.lane;
        self.renew_head(lane);
    }

    /// Removes a request from the waiting ones of its lane.
    pub(super) fn step_out(&mut self, id: EntryId) {
        let Some((entry, lane, _)) = self.members.get_mut(id) else { return };
        let cost = entry.cost_at(lane.last_stop());
        if lane.waiting.first() == Some(id) {
            lane.waiting.pop_first(cost);
        } else {
            lane.waiting.remove(entry.place, id, cost);
        }
        let lane = entry.lane;
        self.renew_head(lane);
    }

    /// Lets the first waiter of a lane compete, instead of the former head.
    fn renew_head(&mut self, id: LaneId) {
        let Some(lane) = self.members.lane_mut(id) else { return };
        let first = lane.waiting.first();
        let former = std::mem::replace(&mut lane.head, first);
        if former != first {
            former.into_iter().for_each(|former| self.retire(former));
            first.into_iter().for_each(|first| self.advance(first));
        }
    }

    /// Lets a holder compete. It joins all gates of its scopes, because it is never first at the
    /// front.
    pub(super) fn expect(&mut self, now: Now, id: EntryId) {
        let Some((entry, lane, _)) = self.members.get_mut(id) else { return };
        entry.state = State::Expected;
        let mut all = Vec::new();
        for (stop, it) in lane.stops.iter().enumerate() {
            if let Some((scope, account)) = entry.scope(stop).zip(self.accounts.get_mut(it.account))
            {
                account.mirror.prepare(scope.limits(), now.ledger);
                let obstacles =
                    Obstacle::all_of(account.mirror.limiter()).chain([Obstacle::Closure]);
                all.extend(obstacles.map(|obstacle| (stop, obstacle)));
            }
        }
        self.advance(id);
        self.join(id, all);
    }

    /// Adds the gates of these obstacles to the path of a head.
    pub(super) fn join(&mut self, id: EntryId, new: impl IntoIterator<Item = (usize, Obstacle)>) {
        self.withdraw(id, 0);
        let Some((entry, lane, _)) = self.members.get_mut(id) else { return };
        for (stop, obstacle) in new {
            let Some(id) = lane.stops.get(stop).map(|stop| stop.account) else { continue };
            let Some(account) = self.accounts.get_mut(id) else { continue };
            let known = self.gates.find(&account.gates, &obstacle);
            if known.is_none_or(|(gate, _)| !entry.path.contains(&(gate, stop))) {
                entry.path.push((self.gates.join((id, &mut account.gates), obstacle), stop));
            }
        }
        entry.path.sort_unstable_by_key(|(gate, _)| {
            let gate = self.gates.get(*gate)?;
            Some((gate.obstacle.order(), &self.accounts.get(gate.account)?.name))
        });
        self.advance(id);
    }

    /// Ends the competition of a head.
    pub(super) fn retire(&mut self, id: EntryId) {
        self.withdraw(id, 0);
        let Some((entry, ..)) = self.members.get_mut(id) else { return };
        for (gate, _) in std::mem::take(&mut entry.path) {
            if let Some(account) = self.gates.leave(gate).and_then(|it| self.accounts.get_mut(it)) {
                account.gates.retain(|other| *other != gate);
            }
        }
    }

    /// A head as the gate at this position of its path sees it. `None` at the front.
    fn member(&self, id: EntryId, position: usize) -> Option<(GateId, Member)> {
        let (entry, lane) = self.members.get(id)?;
        let &(gate, stop) = entry.path.get(position)?;
        let load = Load::of(entry.cost_at(stop));
        let amount = self.gates.get(gate)?.obstacle.amount(lane.niceness, load);
        let (share, step) = (lane.share_at(stop), entry.step_at(stop));
        Some((gate, Member { share, place: entry.place, id, step, amount }))
    }

    /// Takes a head from where it waits, and frees its room from this position of its path on.
    fn withdraw(&mut self, id: EntryId, from: usize) {
        let Some((entry, lane, _)) = self.members.get_mut(id) else { return };
        let passed = std::mem::replace(&mut entry.passed, from);
        if passed == entry.path.len() {
            self.front.remove((lane.share_at(lane.last_stop()), entry.place, id));
        }
        for position in from..=passed {
            let side = if position < passed { Side::Keeping } else { Side::Waiting };
            if let Some((gate, member)) = self.member(id, position) {
                self.gates.remove(gate, side, member);
            }
        }
    }

    /// Lets a head that waits nowhere wait at its next gate, or at the front.
    fn advance(&mut self, id: EntryId) {
        let Some(mut passed) = self.members.get(id).map(|(entry, _)| entry.passed) else { return };
        while let Some((gate, member)) = self.member(id, passed) {
            // The keepers of a group come first. If there is no room, the last of them gives way.
            if !self.gates.has_later_keeper(gate, member) {
                self.gates.insert(gate, Side::Waiting, member);
                break;
            }
            self.gates.insert(gate, Side::Keeping, member);
            passed += 1;
        }
        let Some((entry, lane, _)) = self.members.get_mut(id) else { return };
        entry.passed = passed;
        if passed == entry.path.len() {
            let stop = lane.last_stop();
            let kept = || (entry.step_at(stop), entry.cost_at(stop));
            let holder = (entry.state == State::Expected).then(kept);
            self.front.insert((lane.share_at(stop), entry.place, id), holder);
        }
    }

    /// Makes one move towards the state in which a gate keeps room for the first heads that fit. A
    /// move stirs the gate again.
    fn update<T>(&mut self, gate: GateId, step: &mut Step<'_, T>) {
        self.gates.wake_at(gate, None);
        self.gates.refresh(self.members.turns());
        let (now, (last, first)) = (step.now.ledger, self.gates.ends(gate));
        if let Some((.., keeper)) = last
            && self.check(gate, keeper, Side::Keeping, now) != Availability::Ready
        {
            return self.send_back(keeper, gate);
        }
        let Some((.., waiter)) = first else { return };
        let at = match self.check(gate, waiter, Side::Waiting, now) {
            Availability::Ready => return self.let_pass(waiter),
            Availability::NotBefore(at) => Some(at).filter(|at| *at < LedgerTime::END),
            // If there are keepers, one of them leaves first. Otherwise, a limit may lapse.
            Availability::Never => last.is_none().then(|| now + RETRY_IF_IMPOSSIBLE),
        };
        match last.filter(|_| last > first) {
            _ if self.refuse_oversized(waiter, step) => self.gates.stir(gate),
            Some((.., keeper)) => self.send_back(keeper, gate),
            None => self.gates.wake_at(gate, at),
        }
    }

    /// Whether a gate has room for its last keeper or its first waiter.
    fn check(
        &mut self,
        gate: GateId,
        id: EntryId,
        side: Side,
        now: LedgerTime,
    ) -> Availability<LedgerTime> {
        let mut check = || {
            let (entry, lane) = self.members.get(id)?;
            let &(_, stop) = entry.path.iter().find(|(joined, _)| *joined == gate)?;
            let gate = self.gates.get(gate)?;
            let account = self.accounts.get_mut(gate.account)?;
            account.mirror.prepare(entry.scope(stop)?.limits(), now);
            let own = gate.obstacle.amount(lane.niceness, Load::of(entry.cost_at(stop)));
            let kept = if side == Side::Keeping { gate.kept - own } else { gate.kept };
            Some(gate.obstacle.check(
                (&account.mirror, &account.tab),
                now,
                (kept, own),
                lane.niceness,
            ))
        };
        check().unwrap_or(Availability::Never)
    }

    fn let_pass(&mut self, id: EntryId) {
        let Some((entry, ..)) = self.members.get_mut(id) else { return };
        entry.passed += 1;
        let position = entry.passed - 1;
        if let Some((gate, member)) = self.member(id, position) {
            self.gates.remove(gate, Side::Waiting, member);
            self.gates.insert(gate, Side::Keeping, member);
        }
        self.advance(id);
    }

    /// Lets the last keeper of a gate wait there again.
    fn send_back(&mut self, id: EntryId, gate: GateId) {
        let path = self.members.get(id).into_iter().flat_map(|(entry, _)| &entry.path);
        if let Some(position) = path.into_iter().position(|(joined, _)| *joined == gate) {
            self.withdraw(id, position);
            self.advance(id);
        }
    }

    /// Refuses a head that costs more than a limit can ever hold. Returns whether it has done so.
    pub(super) fn refuse_oversized<T>(&mut self, id: EntryId, step: &mut Step<'_, T>) -> bool {
        let Some((entry, lane)) = self.members.get(id) else { return false };
        let (index, niceness) = (entry.state.index(), lane.niceness);
        let stated = index.and_then(|it| step.queue.waiter(it)).map(|it| &it.terms.limits);
        let refusal = lane.stops.iter().enumerate().find_map(|(stop, it)| {
            let (cost, scope) = (entry.cost_at(stop), entry.scope(stop));
            let (mirror, stated) = match scope {
                Some(scope) => (&mut self.accounts.get_mut(it.account)?.mirror, scope.limits()),
                None => (&mut *step.mirror, stated?),
            };
            let limit = mirror.exceeded_for(stated, cost, niceness)?;
            // The ledger may have refused this very cost, which must not hold up the others.
            mirror.forget_refusal();
            Some(Refusal::CostOverLimit { cost, limit, scope: scope.map(|it| it.name().clone()) })
        });
        let Some(refusal) = refusal else { return false };
        let accounts: Vec<_> = lane.stops.iter().map(|stop| stop.account).collect();
        accounts.into_iter().for_each(|account| self.stir(account));
        match index.and_then(|index| step.queue.remove_at(index)) {
            Some(waiter) => step.effects.push(Effect::Refuse { reply: waiter.reply, refusal }),
            None => self.give_up_on(id),
        }
        true
    }
}
