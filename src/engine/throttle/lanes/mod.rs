//! Whose turn it is at a connection whose requests have scopes, tenants or tickets, take places,
//! or follow a budget.
//!
//! ```text
//! queue ──► lane ──► its head ──► gates that it has joined ──► front ──► proposal ──► grant
//!                                      ▲                         │
//!                                      └── a scope has no room ──┘
//! ```
//!
//! Requests with the same niceness, tenant and scopes form a lane, and only its head competes. In
//! each account, heads rank by niceness, by the turns of their tenants, and by arrival. The first
//! head at the front is granted if all of its accounts have room. If a limit of a scope is in its
//! way, it joins the gate of that limit, and the next head is first.
//!
//! A gate keeps room for as many heads as fit, by rank. A head passes its gates from the longest
//! window to the shortest, and a pause comes before all. So it never keeps room while it waits for
//! longer than that room takes to return, and no heads wait for each other in a circle.
//!
//! The holder of a ticket stays in its lane while it is away. Around the time when it is due, it
//! competes like a head, but only keeps its room.
//!
//! Promises: a request that fits is granted unless one of a better rank needs that room. The result
//! does not depend on the order in which gates are updated, and `tests/limits/progress` specifies
//! it. One step does a bounded amount of work, and demands no slot while heads are left to move.
//!
//! The state: `members` has the requests and lanes, `turns` the ranks, `accounts` the scopes,
//! `gates` and `front` the heads, and `holders` the times of tickets. The steps: `admission` checks
//! new requests, `passage` moves heads, `proposal` demands slots, `assignment` hands them out, and
//! `ahead` and `job_sizes` count for estimates.

mod accounts;
mod admission;
mod ahead;
mod assignment;
mod consistency;
mod constraint;
mod gates;
mod holders;
mod job_sizes;
mod movement;
mod proposal;
mod ready;
mod requests;
mod tenants;
mod turns;

use std::collections::VecDeque;
use std::time::Duration;

pub(super) use self::accounts::{AccountId, CONNECTION};
pub(super) use self::ahead::Counting;
pub(super) use self::holders::Due;

use self::accounts::{Account, Accounts};
use self::constraint::PlannedCost;
use self::gates::Gates;
use self::holders::Holders;
use self::job_sizes::JobSizes;
use self::proposal::{Plan, ProposedScope};
use self::ready::ReadyQueue;
use self::requests::Requests;
use super::mirror::Mirror;
use super::{Effect, Now, UNUSED_FOR};
use crate::grant::{Charge, GrantNumber, RequestId};
use crate::hold::HoldId;
use crate::key::ConnectionKey;
use crate::ledger::{ChargeStart, Policies, SlotReturn};
use crate::limiter::Limiter;
use crate::queue::Queue;
use crate::rate::Niceness;
use crate::scope::{ScopeName, Scoping};
use crate::time::LedgerTime;

/// The most moves of one step, and the most scopes that it checks.
const MAX_WORK_PER_STEP: usize = 1024;

/// The most moves while one plan is made. Each planned call may cause several moves at gates.
const MAX_MOVES_PER_PLAN: usize = 8 * MAX_WORK_PER_STEP;

/// The lanes and the scopes of one connection.
#[derive(Debug, Default)]
pub(super) struct Lanes {
    accounts: Accounts,
    requests: Requests,
    gates: Gates,
    ready: ReadyQueue,
    holders: Holders,
    job_sizes: JobSizes,
    /// What the next proposal, or the one in flight, takes of the connection itself.
    planned: PlannedCost,
    plan: Plan,
    /// The scopes of the proposal in flight, in its order.
    proposed: Vec<ProposedScope>,
    /// The requests that leave unless the next proposal is for them. Some may have left already.
    non_waiting: Vec<RequestId>,
    /// The scopes of the charges whose starts are awaited, in the order of their stamps.
    awaited: VecDeque<AwaitedCharge>,
    /// Changed policies, and the scope from which on they are still to be applied.
    sweep: Option<PolicySweep>,
    /// When the connection may have room for the first head.
    capacity_at: Option<LedgerTime>,
    /// The end of a brief refusal by the ledger. No calls are planned before it.
    refused_until: LedgerTime,
    /// Whether the last step has left heads to move.
    has_pending_moves: bool,
    /// When a request last had scopes or a tenant.
    used_at: LedgerTime,
}

/// A committed charge whose calls have not all started yet.
#[derive(Debug)]
struct AwaitedCharge {
    charge: Charge,
    scopes: Box<[ScopeName]>,
}

/// A change of policies that is applied to one batch of scopes in each step.
#[derive(Debug)]
struct PolicySweep {
    key: ConnectionKey,
    policies: Policies,
    /// The first scope of the next batch.
    next: AccountId,
}

/// What one step needs of the connection itself.
pub(super) struct StepContext<'a, T> {
    pub now: Now,
    pub slowest: Duration,
    pub queue: &'a mut Queue<T>,
    pub mirror: &'a mut Mirror,
    pub effects: &'a mut Vec<Effect<T>>,
}

impl Lanes {
    /// The number of scopes in memory.
    pub(super) fn scope_count(&self) -> usize {
        self.accounts.len()
    }

    pub(super) const fn job_sizes(&self) -> &JobSizes {
        &self.job_sizes
    }

    pub(super) const fn job_sizes_mut(&mut self) -> &mut JobSizes {
        &mut self.job_sizes
    }

    /// A scope that is in memory, with its mirror.
    pub(super) fn find(&self, name: &ScopeName) -> Option<(AccountId, &Mirror)> {
        let id = self.accounts.find(name)?;
        Some((id, &self.accounts.get(id)?.mirror))
    }

    /// The stamp at which a scope was copied from the ledger. `None` if it is not in memory.
    pub(super) fn copied_at(&self, name: &ScopeName) -> Option<LedgerTime> {
        self.accounts.get(self.accounts.find(name)?).map(|account| account.copied_at)
    }

    /// Adds a scope that is not in memory.
    pub(super) fn load(&mut self, now: Now, name: &ScopeName, mirror: Mirror, at: LedgerTime) {
        self.accounts.insert(now.ledger, name, mirror, at);
    }

    /// Changes the mirror of a scope, if it is in memory.
    pub(super) fn update_mirror(&mut self, name: &ScopeName, change: impl FnOnce(&mut Mirror)) {
        if let Some(id) = self.accounts.find(name) {
            self.accounts.update_mirror(id, change);
            self.mark_dirty(id);
        }
    }

    /// Updates the gates of a scope with the next step, because its room may have changed.
    fn mark_dirty(&mut self, id: AccountId) {
        let Some(account) = self.accounts.get(id) else { return };
        for gate in &account.gates {
            self.gates.mark_dirty(*gate);
        }
    }

    /// Begins to apply changed policies to the scopes of the connection `key`.
    pub(super) fn start_policy_sweep(&mut self, key: &ConnectionKey, policies: &Policies) {
        self.sweep = Some(PolicySweep { key: key.clone(), policies: policies.clone(), next: 0 });
    }

    /// Takes back what a request was charged in its scopes.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        scoping: Option<&Scoping>,
        SlotReturn { charge, cost, .. }: SlotReturn,
        grant: GrantNumber,
    ) {
        for scope in Scoping::scopes_of(scoping) {
            if let Some(id) = self.accounts.find(scope.name())
                && let Some(Account { mirror, .. }) = self.accounts.get_mut(id)
            {
                let places = mirror.limiter().place_of(HoldId { stamp: charge.stamp, grant });
                let slot = SlotReturn { charge, cost: scope.cost_of(cost), places };
                mirror.ungrant(now.ledger, slot, grant);
                self.refund(now, id, slot);
            }
        }
    }

    fn refund(&mut self, now: Now, id: AccountId, slot: SlotReturn) {
        let Some(account) = self.accounts.for_report(id) else { return };
        account.mirror.refund(now.ledger, slot);
        match account.returns.last_mut().filter(|last| last.merges_with(&slot)) {
            Some(last) => last.cost = last.cost + slot.cost,
            None => account.returns.push(slot),
        }
        self.mark_dirty(id);
    }

    /// The slots of scopes that are still to be returned to the ledger.
    pub(super) fn returns(&self) -> impl Iterator<Item = (&ScopeName, &SlotReturn)> {
        self.accounts.reporting().flat_map(|it| it.returns.iter().map(|slot| (&it.name, slot)))
    }

    /// Counts a charge from the last start of its calls, in all of its scopes.
    pub(super) fn started(&mut self, starts: &[ChargeStart]) {
        let Some(start) = starts.first() else { return };
        let index = self.awaited.binary_search_by_key(&start.charge.stamp, |it| it.charge.stamp);
        let Some(awaited) = index.ok().and_then(|at| self.awaited.remove(at)) else { return };
        for name in awaited.scopes {
            if let Some(id) = self.accounts.find(&name)
                && let Some(account) = self.accounts.for_report(id)
            {
                account.mirror.record_starts(starts);
                account.starts.extend(starts);
                self.mark_dirty(id);
            }
        }
    }

    /// The limiter of a scope and the waiters that it blocks at each niceness, if it is in memory.
    pub(super) fn scope(&self, name: &ScopeName) -> Option<(&Limiter, Vec<(Niceness, usize)>)> {
        let (id, mirror) = self.find(name)?;
        let levels = self.requests.turns().levels(id).map(|(of, level)| (of, level.blocked));
        Some((mirror.limiter(), levels.filter(|(_, count)| *count > 0).collect()))
    }

    /// The scopes that block requests, with their number, most first.
    pub(super) fn blocking(&self) -> impl Iterator<Item = (&ScopeName, &Limiter, usize)> {
        self.requests.turns().most_blocking().filter_map(|(id, waiting)| {
            self.accounts.get(id).map(|it| (&it.name, it.mirror.limiter(), waiting))
        })
    }

    /// The number of fairness keys with waiting requests.
    pub(super) const fn tenant_count(&self) -> usize {
        self.requests.tenants().keys_with_waiters()
    }

    /// Applies changed policies to the next scopes.
    pub(super) fn sweep_policies(&mut self, now: Now) {
        let Some(PolicySweep { next: first, .. }) = self.sweep else { return };
        let end = self.accounts.capacity().min(first + MAX_WORK_PER_STEP);
        for id in first..end {
            if self.accounts.contains(id) {
                self.apply_policy(now.ledger, id);
            }
        }
        let rest = self.sweep.take().filter(|_| end < self.accounts.capacity());
        self.sweep = rest.map(|sweep| PolicySweep { next: end, ..sweep });
    }

    /// Applies the policies of a running sweep to one scope.
    fn apply_policy(&mut self, now: LedgerTime, id: AccountId) {
        let Some(PolicySweep { key, policies, .. }) = &self.sweep else { return };
        let Some(Account { name, mirror, .. }) = self.accounts.get_mut(id) else { return };
        let policy = policies.effective_limits(&key.with_scope(name)).map(|(_, limits)| limits);
        let (has_other_calendar, has_other_policy) =
            (mirror.set_calendar(policies.calendar()), mirror.policy() != policy);
        if has_other_policy {
            mirror.set_policy(now, policy.cloned());
            self.holders.must_rejoin_gates = true;
        }
        if has_other_calendar || has_other_policy {
            self.mark_dirty(id);
        }
    }

    /// Does a step of forgetting the scopes that are no longer in use.
    pub(super) fn evict_unused_scopes(&mut self, now: Now) {
        // Waiters that are not followed yet do not count as users of their scopes.
        for _ in 0..MAX_WORK_PER_STEP {
            if self.has_pending_moves || !self.accounts.evict_next(now.ledger) {
                break;
            }
        }
    }

    /// When there is work without an event. Scopes report only while no proposal is in flight.
    pub(super) fn next_wake(&self, now: Now, may_propose: bool) -> Option<LedgerTime> {
        let has_reports = may_propose && self.accounts.has_reports();
        if self.has_pending_moves || self.gates.has_dirty() || self.sweep.is_some() || has_reports {
            return Some(now.ledger);
        }
        let unused_at = Some(self.used_at + UNUSED_FOR).filter(|at| *at > now.ledger);
        let capacity_at = self.capacity_at.filter(|_| may_propose);
        let timers = [
            self.gates.next_wake(),
            self.holders.next_change(),
            self.accounts.next_eviction_check(),
        ];
        timers.into_iter().chain([capacity_at, unused_at]).flatten().min()
    }

    /// Frees a part of the memory, after which this is of no use. Returns whether little is left.
    pub(super) fn free_step(&mut self) -> bool {
        self.requests.free_step()
            && self.gates.free_step()
            && self.ready.free_step()
            && self.holders.free_step()
            && self.accounts.free_step()
    }

    /// Whether nothing is lost if this is dropped while no request waits.
    pub(super) fn is_unused(&self, now: Now) -> bool {
        self.accounts.len() == 0 && self.deferred() == 0 && self.used_at + UNUSED_FOR <= now.ledger
    }
}

/// Passes on the result of a lookup that can only fail if an index is broken.
///
/// Debug builds panic on `None`. In release builds the caller skips the item, because a panic would
/// interrupt every connection of the shard.
#[inline]
#[cfg_attr(debug_assertions, track_caller)]
fn must_exist<T>(found: Option<T>) -> Option<T> {
    debug_assert!(found.is_some(), "an index of the lanes refers to a missing item");
    found
}
