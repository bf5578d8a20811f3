//! Whose turn it is at a connection whose requests have scopes or tenants, or take places.
//!
//! ```text
//! queue ──► line of the narrowest scope ──► … ──► line of the connection ──► proposal ──► grant
//!             first, and there is room ──┘          │
//!                    ▲                              │
//!                    └──── its room has gone ───────┘
//! ```
//!
//! The queue still stores the waiters. This follows its changes, and keeps each waiter in exactly one
//! line. A request that passes a scope keeps its room there, uncharged, against later requests of no
//! higher priority. If a pause or a more urgent request takes that room, the request goes back to the
//! scope when it is first at the connection.
//!
//! Promises: a scope without room holds up only its own requests. One step does a bounded amount of
//! work, and no slot is demanded while requests are left that could move on.
//!
//! `lines` has the order, `gates` the scopes, `tenants` the fairness keys and `order` the check
//! against circles. `passage` moves requests, `admission` checks new ones, `proposal` demands slots,
//! `assignment` hands them out, and `outlook` estimates waits.

mod admission;
mod assignment;
mod gates;
mod lines;
mod order;
mod outlook;
mod passage;
mod proposal;
mod tenants;

use std::collections::VecDeque;

pub(super) use self::outlook::{Due, Outlook, Wish};
pub(super) use self::proposal::Planning;

use self::gates::{Gate, Gates};
use self::lines::{GateId, Lines};
use self::order::Order;
use self::outlook::Horizons;
use self::passage::Entry;
use self::proposal::Proposed;
use self::tenants::Tenants;
use super::mirror::Mirror;
use super::{Now, UNUSED_FOR};
use crate::grant::{Charge, GrantNumber, RequestId};
use crate::hold::HoldId;
use crate::key::ConnectionKey;
use crate::ledger::{ChargeStart, Policies, SlotReturn};
use crate::limiter::Limiter;
use crate::pages::PagedTable;
use crate::rate::Niceness;
use crate::scope::{ScopeName, Scoping};
use crate::time::LedgerTime;

/// The most requests that one step moves, and the most scopes that it checks.
const MAX_AT_ONCE: usize = 1024;

/// The most charges whose scopes are remembered until their calls have started.
const MAX_AWAITED: usize = 1024;

/// The scopes and the tenants of one connection.
#[derive(Debug, Default)]
pub(super) struct Scoped {
    gates: Gates,
    lines: Lines,
    tenants: Tenants,
    order: Order,
    /// The waiters, by their index in the queue.
    entries: PagedTable<Entry>,
    /// The requests that do not wait. Some may have left.
    tries: Vec<RequestId>,
    /// The scopes of the proposal in flight, in its order.
    proposed: Vec<Proposed>,
    /// The scopes of the charges whose starts are awaited, in the order of their stamps.
    awaited: VecDeque<(Charge, Box<[ScopeName]>)>,
    horizons: Horizons,
    /// Changed policies, and the scope from which on they are still to be applied.
    sweep: Option<(ConnectionKey, Policies, GateId)>,
    /// Whether the last step has left requests that could move on.
    is_behind: bool,
    /// When a request last had scopes or a tenant.
    used_at: LedgerTime,
}

impl Scoped {
    /// The number of scopes in memory.
    pub(super) fn len(&self) -> usize {
        self.gates.len()
    }

    /// The stamp at which a scope was copied from the ledger. `None` if it is not in memory.
    pub(super) fn copied_at(&self, name: &ScopeName) -> Option<LedgerTime> {
        self.gates.get(self.gates.find(name)?).map(|gate| gate.copied_at)
    }

    /// Adds a scope that is not in memory.
    pub(super) fn load(&mut self, now: Now, name: &ScopeName, mirror: Mirror, at: LedgerTime) {
        self.gates.insert(now.ledger, name, mirror, at);
    }

    /// Changes the mirror of a scope, if it is in memory.
    pub(super) fn change(&mut self, name: &ScopeName, change: impl FnOnce(&mut Mirror)) {
        if let Some(id) = self.gates.find(name)
            && let Some(gate) = self.gates.get_mut(id)
        {
            change(&mut gate.mirror);
            self.stir(id);
        }
    }

    /// Begins to apply changed policies to the scopes of the connection `key`.
    pub(super) fn follow_policies(&mut self, key: &ConnectionKey, policies: &Policies) {
        self.sweep = Some((key.clone(), policies.clone(), 0));
    }

    /// Takes back what a request was charged in its scopes.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        scoping: Option<&Scoping>,
        (SlotReturn { charge, cost, .. }, grant): (SlotReturn, GrantNumber),
    ) {
        for scope in Scoping::scopes_of(scoping) {
            if let Some(id) = self.gates.find(scope.name())
                && let Some(gate) = self.gates.get(id)
            {
                let places = gate.mirror.limiter().place_of(HoldId { stamp: charge.stamp, grant });
                self.refund(now, id, SlotReturn { charge, cost: scope.cost_of(cost), places });
            }
        }
    }

    fn refund(&mut self, now: Now, id: GateId, slot: SlotReturn) {
        let Some(gate) = self.gates.for_report(id) else { return };
        gate.mirror.refund(now.ledger, slot);
        match gate.returns.last_mut().filter(|last| last.merges_with(&slot)) {
            Some(last) => last.cost = last.cost + slot.cost,
            None => gate.returns.push(slot),
        }
        self.stir(id);
    }

    /// Counts a charge from the last start of its calls, in all of its scopes.
    pub(super) fn started(&mut self, start: &ChargeStart) {
        let position = self.awaited.binary_search_by_key(&start.charge.stamp, |(of, _)| of.stamp);
        let Some((_, names)) = position.ok().and_then(|at| self.awaited.remove(at)) else { return };
        for name in names {
            if let Some(id) = self.gates.find(&name)
                && let Some(gate) = self.gates.for_report(id)
            {
                gate.mirror.record_start(start);
                gate.starts.push(*start);
                self.stir(id);
            }
        }
    }

    /// The limiter of a scope and its waiters at each niceness, if it is in memory.
    pub(super) fn scope(&self, name: &ScopeName) -> Option<(&Limiter, Vec<(Niceness, usize)>)> {
        let id = self.gates.find(name)?;
        Some((
            self.gates.get(id)?.mirror.limiter(),
            self.lines.levels(id).map(|(of, load)| (of, load.count)).collect(),
        ))
    }

    /// The scopes that block requests, with their number, most first.
    pub(super) fn blocking(&self) -> impl Iterator<Item = (&ScopeName, &Limiter, usize)> {
        self.lines.longest().filter_map(|(id, waiting)| {
            self.gates.get(id).map(|gate| (&gate.name, gate.mirror.limiter(), waiting))
        })
    }

    /// The number of fairness keys with waiting requests.
    pub(super) fn tenants(&self) -> usize {
        self.tenants.named()
    }

    /// Applies changed policies to the next scopes.
    pub(super) fn sweep_policies(&mut self, now: Now) {
        let Some(&(_, _, first)) = self.sweep.as_ref() else { return };
        let end = self.gates.capacity().min(first + MAX_AT_ONCE);
        (first..end).for_each(|id| self.follow_policy(now.ledger, id));
        let rest = self.sweep.take().filter(|_| end < self.gates.capacity());
        self.sweep = rest.map(|(key, policies, _)| (key, policies, end));
    }

    /// Applies the policies of a running sweep to one scope.
    fn follow_policy(&mut self, now: LedgerTime, id: GateId) {
        let Some((key, policies, _)) = &self.sweep else { return };
        let Some(scope) = self.gates.key_of(id, key) else { return };
        let policy = policies.effective_limits(&scope).map(|(_, limits)| limits);
        let Some(Gate { mirror, .. }) = self.gates.get_mut(id) else { return };
        let (has_other_calendar, has_other_policy) =
            (mirror.set_calendar(policies.calendar()), mirror.policy() != policy);
        if has_other_policy {
            mirror.set_policy(now, policy.cloned());
        }
        if has_other_calendar || has_other_policy {
            self.stir(id);
        }
    }

    /// Does a step of forgetting what is no longer in use.
    pub(super) fn tidy(&mut self, now: Now) {
        // Waiters that are not followed yet do not count as users of their scopes.
        let is_due =
            |at: Option<LedgerTime>| !self.is_behind && at.is_some_and(|at| at <= now.ledger);
        for _ in 0..MAX_AT_ONCE {
            if is_due(self.order.next_check()) {
                let forgotten = self.order.check_next(now.ledger);
                for id in forgotten.into_iter().flat_map(<[GateId; 2]>::from) {
                    self.gates.count_user(now.ledger, id, -1);
                }
            } else if is_due(self.gates.next_check()) {
                self.gates.check_next(now.ledger);
            } else if !self.horizons.forget_passed(now.ledger) {
                break;
            }
        }
    }

    /// When there is work without an event. Scopes report only while no proposal is in flight.
    pub(super) fn next_wake(&self, now: Now, may_propose: bool) -> Option<LedgerTime> {
        if self.is_behind || self.sweep.is_some() || may_propose && self.gates.has_reports() {
            return Some(now.ledger);
        }
        let unused_at = Some(self.unused_at()).filter(|at| *at > now.ledger);
        let room = self.gates.next_wake().map(|(at, _)| at);
        [room, self.gates.next_check(), self.order.next_check(), unused_at]
            .into_iter()
            .flatten()
            .min()
    }

    /// Frees a part of the memory, after which this is of no use. Returns whether little is left.
    pub(super) fn shed(&mut self) -> bool {
        self.entries.shed()
            && self.lines.shed()
            && self.tenants.shed()
            && self.order.shed()
            && self.horizons.shed()
            && self.gates.shed()
    }

    /// Whether nothing is lost if this is dropped while no request waits.
    pub(super) fn is_unused(&self, now: Now) -> bool {
        self.gates.len() == 0 && self.unused_at() <= now.ledger
    }

    fn unused_at(&self) -> LedgerTime {
        (self.used_at + UNUSED_FOR).max(self.horizons.last())
    }
}
