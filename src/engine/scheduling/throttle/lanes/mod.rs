//! The fair-queuing scheduler of one connection, which is one rate-limited account at a platform.
//!
//! The plain queue serves requests by priority and then by arrival. With scopes, this order causes
//! head-of-line blocking: a request whose scope is full would delay the requests of all other
//! scopes. A connection therefore switches to this scheduler when requests have scopes, tenants or
//! tickets, or when a limit counts concurrent calls or follows a platform's budget. The queue still
//! stores the waiters, and [`Lanes`] keeps a second order by reading the queue's change log.
//!
//! # Terms
//!
//! - An **account** is a set of limits with their usage: the connection itself, or one scope. A
//!   request needs capacity in all of its accounts at the same time. The replicated ledger has the
//!   true usage, and the scheduler decides by a local copy, the account's **mirror**.
//! - A **lane** is a fair-queuing flow: the requests with the same niceness (priority), tenant and
//!   scopes, in order of arrival. The oldest waiting request is the lane's **head**.
//! - A **contender** is a request that competes for capacity: a head, or a ticket holder that is
//!   expected back.
//! - The **rank** orders the contenders of one account: by niceness, then by the tenant's **turn**
//!   (the start tag of start-time fair queuing), then by arrival.
//! - A **gate** is the wait list of one limit of one scope. A pause, a pace (the even spacing of
//!   calls) and a reported budget have gates too. A gate **reserves** capacity for the best-ranked
//!   contenders that fit together. Such a reservation is local bookkeeping, and is unrelated to the
//!   reserve of a limit's headroom.
//! - The **ready queue** has the contenders that no gate blocks.
//!
//! # The path of a request
//!
//! ```text
//! queue ──► lane ──► head ──► joined gates ──► ready queue ──► plan ──► ledger ──► grant
//!                                  ▲                │
//!                                  └────────────────┘ a scope blocks the head
//! ```
//!
//! 1. A new head has joined no gate, and enters the ready queue directly.
//! 2. The planner examines the first ready head. If a limit of a scope is full, or other contenders
//!    are at the limit's gate, the head joins the gate and the planner examines the next head.
//! 3. When all joined gates have reserved capacity for the head, the head is ready again. The
//!    reservations keep worse-ranked requests from starving a head that needs several scopes.
//!    Priority is strict, so more urgent requests can delay any head without bound. A contender
//!    with a better rank can preempt a reservation.
//! 4. A head that fits all of its accounts becomes a call of the **plan**, and the next request of
//!    the lane becomes the head. Planning ends when the connection itself is full.
//! 5. The plan goes to the ledger as one proposal, and only one proposal is in flight. The ledger's
//!    verdict reports the charged slots, which are then granted.
//!
//! Reserving at one gate while waiting at another could deadlock. As in lock ordering, all
//! contenders pass their gates in one global order: pauses first, then from the longest window to
//! the shortest, where the window of a pace is its interval. This order also keeps a contender from
//! reserving quickly renewed capacity during a wait for a slower limit.
//!
//! A deferred request leaves the queue with a ticket, but stays in its lane. Around the due time,
//! the ticket holder contends and reserves capacity, but gets no grant until the caller returns.
//! The jobs that ask for their turn with a **look** have lanes of their own, and never contend.
//!
//! # Promises
//!
//! - A request that fits is granted, unless a request with a better rank needs the same capacity.
//! - The result does not depend on the order in which gates are updated.
//!   `tests/engine/limits/progress` specifies the result.
//! - One **step**, which is one call from the throttle, does bounded work. An event only marks
//!   gates as dirty, and a step makes a limited number of **moves**: one change of the queue, of a
//!   ticket holder or of a gate each. No call is planned while moves are pending.
//!
//! # Files
//!
//! | file | content |
//! |---|---|
//! | `requests`, `tenants`, `holders` | the requests and lanes, the tenants, the ticket timers |
//! | `accounts`, `constraint` | the scopes in memory, and the capacity check of one limit |
//! | `turns` | virtual time and ranks |
//! | `gates`, `ready`, `movement` | where contenders wait, and how contenders move |
//! | `admission`, `plan`, `proposal`, `assignment` | the four steps from a request to its grant |
//! | `ahead`, `job_sizes` | the input of wait estimates |
//! | `consistency` | the check that all indexes agree, for tests |

mod accounts;
mod admission;
mod ahead;
mod assignment;
mod capacity;
mod consistency;
mod constraint;
mod gates;
mod holders;
mod job_sizes;
mod movement;
mod plan;
mod proposal;
mod ready;
mod requests;
mod tenants;
#[cfg(test)]
mod tests;
mod turns;

use std::time::Duration;

pub(super) use self::accounts::{AccountId, CONNECTION};
pub(super) use self::ahead::Counting;
pub(super) use self::holders::{Due, HolderId};

use self::accounts::{Account, Accounts};
pub(super) use self::capacity::has_capacity;
use self::constraint::PlannedCost;
use self::gates::Gates;
use self::holders::Holders;
use self::job_sizes::JobSizes;
use self::plan::Plan;
use self::proposal::ProposedScope;
use self::ready::ReadyQueue;
use self::requests::Requests;
use super::mirror::Mirror;
use super::reports::add_report;
use super::scopes::BlockingScope;
use super::slow_share::SlowShare;
use super::{Effect, Now, UNUSED_FOR};
use crate::accounting::ledger::{Policies, SlotReturn};
use crate::accounting::limiter::{CallsReport, DeliveryBounds, Limiter};
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::{GrantNumber, RequestId};
use crate::model::hold::HoldId;
use crate::model::key::ConnectionKey;
use crate::model::rate::Niceness;
use crate::model::scope::{ScopeName, Scoping};
use crate::scheduling::queue::Queue;

/// The most moves that one step makes outside of planning, and the most scopes or requests that
/// one step visits. The bound keeps a busy connection from stalling the other connections of the
/// shard.
const MAX_WORK_PER_STEP: usize = 1024;

/// The most moves while one plan is made. Each planned call may cause several moves at gates.
const MAX_MOVES_PER_PLAN: usize = 8 * MAX_WORK_PER_STEP;

/// The lanes and the scopes of one connection.
#[derive(Debug, Default)]
pub(super) struct Lanes {
    accounts: Accounts,
    requests: Requests,
    /// The jobs that have looked, and have not begun. They never contend.
    jobs: Requests,
    gates: Gates,
    ready: ReadyQueue,
    holders: Holders,
    job_sizes: JobSizes,
    /// The cost of the plan at the connection itself. Each scope has a planned cost too.
    planned: PlannedCost,
    plan: Plan,
    /// The scopes of the proposal in flight, in the same order as in the proposal.
    proposed: Vec<ProposedScope>,
    /// The requests that are refused or deferred unless the next proposal includes them. The list
    /// may still name requests that have left the queue.
    non_waiting: Vec<RequestId>,
    /// The policy change that has not reached all scopes yet.
    sweep: Option<PolicySweep>,
    /// When the connection may have capacity for the first ready head.
    capacity_at: Option<LedgerTime>,
    /// The end of a brief refusal by the ledger. No calls are planned before this time.
    refused_until: LedgerTime,
    /// Whether the last step reached the work limit before all moves were made.
    has_pending_moves: bool,
    /// When a request last had scopes or a tenant, or was a look.
    used_at: LedgerTime,
}

/// A change of policies that is applied to one batch of scopes in each step.
#[derive(Debug)]
struct PolicySweep {
    key: ConnectionKey,
    policies: Policies,
    /// The first scope of the next batch.
    next: AccountId,
}

/// The state of the connection that the lanes borrow for one step.
pub(super) struct StepContext<'a, T> {
    pub now: Now,
    /// The slowest recent delivery of a grant to a caller.
    pub slowest: Duration,
    pub queue: &'a mut Queue<T>,
    pub mirror: &'a mut Mirror,
    pub slow_share: &'a SlowShare,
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

    /// Returns the id and the mirror of a scope, if the scope is in memory.
    pub(super) fn find(&self, name: &ScopeName) -> Option<(AccountId, &Mirror)> {
        let id = self.accounts.find(name)?;
        Some((id, &self.accounts.get(id)?.mirror))
    }

    /// The stamp at which a scope was copied from the ledger. `None` if the scope is not in memory.
    pub(super) fn copied_at(&self, name: &ScopeName) -> Option<LedgerTime> {
        self.accounts.get(self.accounts.find(name)?).map(|account| account.copied_at)
    }

    /// Adds a scope that is not in memory.
    pub(super) fn load(&mut self, now: Now, name: &ScopeName, mirror: Mirror, at: LedgerTime) {
        self.accounts.insert(now.ledger, name, mirror, at);
    }

    /// Changes the mirror of a scope, if the scope is in memory.
    pub(super) fn update_mirror(&mut self, name: &ScopeName, change: impl FnOnce(&mut Mirror)) {
        if let Some(id) = self.accounts.find(name) {
            self.accounts.update_mirror(id, change);
            self.mark_dirty(id);
        }
    }

    /// Schedules an update of all gates of a scope whose capacity may have changed.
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

    /// Refunds an unused grant in each scope of the request.
    pub(super) fn give_back(
        &mut self,
        now: Now,
        scoping: Option<&Scoping>,
        SlotReturn { charge, cost, .. }: SlotReturn,
        grant: GrantNumber,
    ) {
        self.job_sizes.given_back(cost);
        for scope in Scoping::scopes_of(scoping) {
            if let Some(id) = self.accounts.find(scope.name())
                && let Some(Account { mirror, .. }) = self.accounts.get_mut(id)
            {
                let concurrency_slots =
                    mirror.limiter().concurrency_slot_of(HoldId { stamp: charge.stamp, grant });
                let slot = SlotReturn { charge, cost: scope.cost_of(cost), concurrency_slots };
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
        self.accounts
            .reporting()
            .flat_map(|account| account.returns.iter().map(|slot| (&account.name, slot)))
    }

    /// Records the report of a call in each scope of the call.
    pub(super) fn reported(&mut self, now: Now, reports: Vec<(ScopeName, CallsReport)>) {
        for (name, report) in reports {
            let Some(id) = self.accounts.find(&name) else { continue };
            let is_awaited =
                self.accounts.get(id).is_some_and(|account| account.awaited_charges > 0);
            if is_awaited && let Some(account) = self.accounts.for_report(id) {
                account.mirror.record_report(now.ledger, &report);
                account.awaited_charges -= u32::from(report.unreported == Cost::ZERO);
                if account.awaited_charges == 0 {
                    account.mirror.note_reported_through(report.charge.stamp);
                }
                add_report(&mut account.reports, report);
                self.mark_dirty(id);
            }
        }
    }

    /// The delivery bounds that the given scopes allow together.
    pub(super) fn delivery_bounds(
        &self,
        scoping: Option<&Scoping>,
        slowest: Duration,
    ) -> DeliveryBounds {
        let scopes = Scoping::scopes_of(scoping).iter().filter_map(|scope| self.find(scope.name()));
        let bounds = scopes.map(|(_, mirror)| mirror.delivery_bounds(slowest));
        bounds.fold(DeliveryBounds::default(), DeliveryBounds::and)
    }

    /// The limiter of a scope in memory, and the number of waiters that the scope blocks at each
    /// niceness.
    pub(super) fn scope(&self, name: &ScopeName) -> Option<(&Limiter, Vec<(Niceness, usize)>)> {
        let (id, mirror) = self.find(name)?;
        let levels = self.requests.turns().levels(id).map(|(of, level)| (of, level.blocked));
        Some((mirror.limiter(), levels.filter(|(_, count)| *count > 0).collect()))
    }

    /// The scopes that block waiters, each with the number of blocked waiters, highest number
    /// first.
    pub(super) fn blocking(&self) -> impl Iterator<Item = BlockingScope<'_>> {
        self.requests.turns().most_blocking().filter_map(|(id, waiting)| {
            self.accounts.get(id).map(|account| BlockingScope {
                name: &account.name,
                limiter: account.mirror.limiter(),
                waiting,
            })
        })
    }

    /// The number of fairness keys with waiting requests.
    pub(super) const fn tenant_count(&self) -> usize {
        self.requests.tenants().keys_with_waiters()
    }

    /// Applies changed policies to the next batch of scopes.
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
        let policy = policies.effective_policy(&key.with_scope(name)).map(|(_, policy)| policy);
        let has_other_calendar = mirror.set_calendar(policies.calendar());
        let has_reopened = mirror.reopen(policies.reopened_at());
        let has_other_policy = mirror.policy() != policy;
        if has_other_policy {
            mirror.set_policy(now, policy.cloned());
            self.holders.must_rejoin_gates = true;
        }
        if has_other_calendar || has_reopened || has_other_policy {
            self.mark_dirty(id);
        }
    }

    /// Evicts one batch of the scopes that are no longer in use.
    pub(super) fn evict_unused_scopes(&mut self, now: Now) {
        // While moves are pending, a new waiter may need a scope that no lane refers to yet.
        for _ in 0..MAX_WORK_PER_STEP {
            if self.has_pending_moves || !self.accounts.evict_next(now.ledger) {
                break;
            }
        }
    }

    /// When the next step is due if no event arrives. The reports of scopes count as work only if
    /// `may_propose` is true, because reports travel in proposals.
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

    /// Frees one batch of entries. Returns true when the rest is cheap to drop. Do not use the
    /// lanes afterwards.
    pub(super) fn free_step(&mut self) -> bool {
        self.requests.free_step()
            && self.jobs.free_step()
            && self.gates.free_step()
            && self.ready.free_step()
            && self.holders.free_step()
            && self.accounts.free_step()
    }

    /// Whether the lanes can be dropped without losing state, provided that the queue is empty.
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
