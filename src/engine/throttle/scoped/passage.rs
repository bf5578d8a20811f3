//! The way of a request through its scopes, from the narrowest to the line of the connection.

use super::super::{Effect, Now, Patience, Refusal};
use super::lines::{CONNECTION, GateId, Lines, Load, Member, TenantId};
use super::tenants::{key_of, weight_of};
use super::{MAX_AT_ONCE, Scoped};
use crate::cost::Cost;
use crate::fault::Fault;
use crate::limiter::RETRY_IF_IMPOSSIBLE;
use crate::queue::{Place, Queue, SlabIndex, Waiter};
use crate::rate::Niceness;
use crate::scope::{MAX_SCOPES, Scope, Scoping};
use crate::time::LedgerTime;

/// A waiter on its way. It has all that is needed to undo that way after the waiter has left.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub index: SlabIndex,
    pub niceness: Niceness,
    pub place: Place,
    pub cost: Cost,
    pub tenant: TenantId,
    scoping: Option<Scoping>,
    gates: [GateId; MAX_SCOPES],
    /// The number of scopes that keep room for it. It waits in the next line.
    pub passed: usize,
    /// A suspended waiter is in no line, and no room is kept for it.
    pub is_suspended: bool,
}

impl Entry {
    /// Its scopes, from narrow to wide.
    pub(super) fn scopes(&self) -> impl Iterator<Item = (GateId, &Scope)> {
        self.gates.into_iter().zip(Scoping::scopes_of(self.scoping.as_ref()))
    }

    /// The scope that it waits for. `None` if it waits for the connection.
    pub(super) fn scope(&self) -> Option<(GateId, &Scope)> {
        self.scopes().nth(self.passed)
    }

    pub(super) fn member(&self) -> Member {
        let in_scope = |(gate, scope): (GateId, &Scope)| (gate, scope.cost_of(self.cost));
        let (gate, cost) = self.scope().map_or((CONNECTION, self.cost), in_scope);
        let (lane, weight) = ((gate, self.niceness, self.tenant), weight_of(self.scoping.as_ref()));
        Member { lane, place: self.place, index: self.index, cost, weight }
    }
}

impl Scoped {
    /// Follows the changes of the queue, and lets requests pass the scopes that have room. Returns
    /// whether all of that is done. Otherwise the next step continues.
    pub(in crate::throttle) fn settle<T>(
        &mut self,
        now: Now,
        queue: &mut Queue<T>,
        effects: &mut Vec<Effect<T>>,
    ) -> bool {
        let mut budget = MAX_AT_ONCE;
        self.settle_within(&mut budget, now, queue, effects)
    }

    /// As [`Scoped::settle`], with what is left of the moves of this step.
    pub(super) fn settle_within<T>(
        &mut self,
        budget: &mut usize,
        now: Now,
        queue: &mut Queue<T>,
        effects: &mut Vec<Effect<T>>,
    ) -> bool {
        self.is_behind = true;
        while *budget > 0 {
            if let Some(index) = queue.pop_change() {
                *budget -= usize::from(self.follow(now, index, queue));
            } else if let Some((_, id)) = self.gates.next_wake().filter(|(at, _)| *at <= now.ledger)
            {
                *budget -= 1;
                self.let_first_pass(now, id, queue, effects);
            } else {
                self.is_behind = false;
                break;
            }
        }
        !self.is_behind
    }

    /// The first request of a line.
    pub(super) fn first(&self, gate: GateId) -> Option<&Entry> {
        self.entry(self.lines.first(gate)?)
    }

    /// The waiter that is first at the connection.
    pub(in crate::throttle) fn first_waiter<'a, T>(
        &self,
        queue: &'a Queue<T>,
    ) -> Option<&'a Waiter<T>> {
        queue.waiter(self.lines.first(CONNECTION)?)
    }

    pub(super) fn entry(&self, index: SlabIndex) -> Option<&Entry> {
        self.entries.get(index as usize)
    }

    /// Checks a scope for room with the next step, if requests wait for it.
    pub(super) fn stir(&mut self, id: GateId) {
        if self.lines.len(id) > 0 {
            self.gates.wake_at(id, Some(LedgerTime::ZERO));
        }
    }

    /// Replaces the entry at an index by one for the waiter that is there now. Returns whether there
    /// was either.
    pub(in crate::throttle) fn follow<T>(
        &mut self,
        now: Now,
        index: SlabIndex,
        queue: &Queue<T>,
    ) -> bool {
        let former = self.entries.remove(index as usize);
        if let Some(former) = &former {
            if !former.is_suspended {
                self.lines.remove(former.member());
                former.scope().into_iter().for_each(|(id, _)| self.stir(id));
            }
            self.leave(now, former);
        }
        let Some(waiter) = queue.waiter(index) else { return former.is_some() };
        if waiter.patience == Patience::Never {
            self.tries.push(waiter.request);
        }
        let entry = self.enter(now, index, waiter, queue.is_suspended(index));
        if entry.is_suspended {
            self.store(entry);
        } else {
            self.line_up(now, entry);
        }
        true
    }

    fn enter<T>(
        &mut self,
        now: Now,
        index: SlabIndex,
        waiter: &Waiter<T>,
        is_suspended: bool,
    ) -> Entry {
        let scopes = Scoping::scopes_of(waiter.terms.scoping.as_ref());
        // An id of no scope never has room. Admission has found all of them in memory.
        let mut gates = [CONNECTION - 1; MAX_SCOPES];
        for (id, scope) in gates.iter_mut().zip(scopes) {
            *id = self.gates.find(scope.name()).unwrap_or(*id);
        }
        let entry = Entry {
            index,
            niceness: waiter.terms.niceness,
            place: waiter.place(),
            cost: waiter.terms.cost,
            tenant: self.tenants.add_waiter(key_of(waiter.terms.scoping.as_ref())),
            scoping: waiter.terms.scoping.clone(),
            gates,
            passed: 0,
            is_suspended,
        };
        self.count_users(now, &entry, 1);
        entry
    }

    /// Forgets a waiter that is in no line any more.
    pub(super) fn leave(&mut self, now: Now, entry: &Entry) {
        self.release_from(entry, 0);
        self.count_users(now, entry, -1);
        self.tenants.remove_waiter(entry.tenant);
    }

    fn count_users(&mut self, now: Now, entry: &Entry, change: isize) {
        let ids = || entry.scopes().map(|(id, _)| id);
        ids().for_each(|id| self.gates.count_user(now.ledger, id, change));
        ids().zip(ids().skip(1)).for_each(|link| self.order.count(now.ledger, link, change));
    }

    /// Frees the room that is kept for a request, in its scopes from this position on.
    fn release_from(&mut self, entry: &Entry, position: usize) {
        for (id, scope) in entry.scopes().take(entry.passed).skip(position) {
            self.gates.release(id, entry.niceness, scope.cost_of(entry.cost));
            self.stir(id);
        }
    }

    /// Sends the first request of the connection back to the line of its scope at this position.
    pub(super) fn send_back(&mut self, entry: &Entry, position: usize) {
        self.lines.remove(entry.member());
        self.release_from(entry, position);
        self.join_line(Entry { passed: position, ..entry.clone() }, Lines::insert_again);
    }

    /// Lets a request that is in no line pass the scopes that nobody waits for, as far as they have
    /// room, and puts it into the next line.
    fn line_up(&mut self, now: Now, mut entry: Entry) {
        while entry.scope().is_some_and(|(id, _)| self.lines.len(id) == 0)
            && self.pass(now, &entry).is_ok()
        {
            entry.passed += 1;
        }
        if Fault::BlockedScopeHoldsUp.is_planted() {
            entry.passed = entry.scopes().count();
        }
        self.join_line(entry, Lines::insert);
    }

    fn join_line(&mut self, entry: Entry, insert: fn(&mut Lines, Member)) {
        insert(&mut self.lines, entry.member());
        if let Some((id, _)) = entry.scope()
            && self.lines.first(id) == Some(entry.index)
        {
            self.stir(id);
        }
        self.store(entry);
    }

    fn store(&mut self, entry: Entry) {
        self.entries.insert(entry.index as usize, entry);
    }

    /// Keeps room for a request in the scope that it waits for. If there is none, returns when to
    /// try again.
    fn pass(&mut self, now: Now, entry: &Entry) -> Result<(), Option<LedgerTime>> {
        let ((id, scope), niceness, now) = (entry.scope().ok_or(None)?, entry.niceness, now.ledger);
        let cost = scope.cost_of(entry.cost);
        let needed = Load::of(cost) + self.gates.kept_against(id, niceness);
        let gate = self.gates.get_mut(id).ok_or(None)?;
        let has_room = gate.has_room(now, scope.limits(), needed, niceness);
        let limiter = gate.mirror.limiter();
        if !has_room || gate.pace.holds_back(limiter, now, limiter.class_of(niceness), Cost::ZERO) {
            // Beyond the limit itself, only a request that leaves or a limit that lapses can help.
            let lapses_at = || Some(now + RETRY_IF_IMPOSSIBLE);
            let is_paused = limiter.paused_until(now).is_some();
            return Err(gate
                .room_at(now, needed, niceness)
                .or_else(|| lapses_at().filter(|_| !is_paused)));
        }
        gate.pace.count(limiter, now, (cost, Cost::ZERO), niceness);
        self.gates.keep(id, niceness, cost);
        Ok(())
    }

    /// Moves the first request of a scope on, or refuses it, or sets when to try again.
    fn let_first_pass<T>(
        &mut self,
        now: Now,
        id: GateId,
        queue: &mut Queue<T>,
        effects: &mut Vec<Effect<T>>,
    ) {
        let Some(entry) = self.first(id).cloned() else { return self.gates.wake_at(id, None) };
        let member @ Member { cost, .. } = entry.member();
        if let Some(gate) = self.gates.get_mut(id)
            && let Some((_, scope)) = entry.scope()
            && let Some(limit) = gate.mirror.exceeded_for(scope.limits(), cost, entry.niceness)
        {
            // The ledger may have refused this very cost, which must not hold up the others.
            gate.mirror.forget_refusal();
            let refusal = Refusal::CostOverLimit { cost, limit, scope: Some(gate.name.clone()) };
            let refused = queue.remove_at(entry.index);
            return effects.extend(refused.map(|it| Effect::Refuse { reply: it.reply, refusal }));
        }
        match self.pass(now, &entry) {
            Ok(()) => {
                self.lines.serve(member);
                self.line_up(now, Entry { passed: entry.passed + 1, ..entry });
            }
            Err(at) => self.gates.wake_at(id, at),
        }
    }
}
