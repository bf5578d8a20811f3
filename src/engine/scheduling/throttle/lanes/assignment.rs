//! Assigns the slots that the ledger has charged to a connection and its scopes.
//!
//! The slots normally go to the planned calls. If a request has left during the commit, or a
//! request with a better rank has arrived, the calls are planned again. The new plan skips a
//! request whose scopes were not charged, but leaves capacity free for the skipped request.
//! Stopping at such a request would be head-of-line blocking: a steady flow of urgent requests
//! would starve the other requests in spite of free capacity.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::super::Now;
use super::super::following::Granted;
use super::super::in_flight::ChargedSlots;
use super::super::load::Load;
use super::super::workers::{Workers, can_start_within, is_passed_over, is_very_slow};
use super::constraint::{ChargeTerms, PlannedCost};
use super::proposal::ProposedScope;
use super::requests::{EntryId, State};
use super::{Lanes, MAX_MOVES_PER_PLAN, StepContext};
use crate::accounting::ledger::{ScopedVerdict, SlotReturn, Verdict};
use crate::accounting::limiter::{DefaultGuard, GuardTimes};
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::{CallReport, Charge, Sequence};
use crate::model::hold::{ConcurrencySlots, HoldTerms};
use crate::model::scope::{ScopeName, Scoping};
use crate::scheduling::queue::Waiter;
use crate::scheduling::throttle::supply::SAVE_POLL_INTERVAL;

/// The longest refusal of a scope for which the whole connection waits.
///
/// Such a brief refusal means that the mirror's clock is ahead, which can recur in every window. If
/// the refusal closed the scope, a request would lose its reservations in other scopes each time.
const BRIEF_REFUSAL: Duration = Duration::from_millis(1);

/// What the scopes of a charge contribute to each grant: safety margins, leases and wanted reports.
#[derive(Debug, Default)]
pub(in crate::scheduling::throttle) struct ScopeTerms {
    /// The longest guard time among the scopes.
    pub guard: Duration,
    /// Set if any scope has a use for reports of calls.
    pub times: Option<GuardTimes>,
    /// The default guards of the scopes, without duplicates.
    pub default_guards: Vec<DefaultGuard>,
    /// Whether any scope is more than lightly used.
    pub is_busy: bool,
    /// Until when the charge counts in any scope.
    pub counts_until: LedgerTime,
    /// The lease time of each scope that has charged concurrency slots.
    leases: BTreeMap<ScopeName, Duration>,
    /// The scopes with a limit that follows its platform.
    following: BTreeSet<ScopeName>,
}

impl ScopeTerms {
    /// Whether a limit of one of these scopes follows its platform.
    pub(in crate::scheduling::throttle) fn is_following(&self, scoping: Option<&Scoping>) -> bool {
        Scoping::scopes_of(scoping).iter().any(|scope| self.following.contains(scope.name()))
    }

    /// The terms of the hold (a leased semaphore permit) for a grant with the given scopes. `own`
    /// has the concurrency slots of the connection itself.
    pub(in crate::scheduling::throttle) fn hold_of(
        &self,
        own: Option<ConcurrencySlots>,
        scoping: Option<&Scoping>,
    ) -> Option<HoldTerms> {
        let scopes = Scoping::scopes_of(scoping).iter();
        let of_scopes = scopes.map(|scope| self.leases.get(scope.name()).copied());
        HoldTerms::of(
            [own.map(|concurrency_slots| concurrency_slots.lease)].into_iter().chain(of_scopes),
        )
    }
}

/// The most that a charge can serve. Only concurrency slots bound the number of calls.
fn capacity_of(cost: Cost, concurrency_slots: Option<ConcurrencySlots>) -> Load {
    let count =
        concurrency_slots.and_then(|concurrency_slots| concurrency_slots.count.try_into().ok());
    Load { count: count.unwrap_or(usize::MAX), cost }
}

impl Lanes {
    /// Applies the ledger's verdict to the scopes of the proposal in flight. Call
    /// [`Lanes::close_proposal`] after the slots are assigned.
    pub(in crate::scheduling::throttle) fn verdict(
        &mut self,
        verdict: &Verdict,
        delivery: Duration,
    ) {
        let Verdict::Scoped(verdict) = verdict else {
            for ProposedScope { id, returns, reports, .. } in &mut self.proposed {
                let has_reports = !returns.is_empty() || !reports.is_empty();
                if has_reports && let Some(account) = self.accounts.for_report(*id) {
                    account.returns.append(returns);
                    account.reports.splice(..0, reports.drain(..));
                }
            }
            return;
        };
        let ScopedVerdict { stamp, ref scopes, awaits_save, .. } = **verdict;
        if awaits_save {
            self.refused_until = self.refused_until.max(stamp + SAVE_POLL_INTERVAL);
        }
        for (proposed, charged) in self.proposed.iter_mut().zip(scopes) {
            let Some((account, ChargeTerms { limits, class })) =
                self.accounts.get_mut(proposed.id).zip(proposed.demand.as_ref())
            else {
                continue;
            };
            proposed.slots = charged.cost;
            proposed.concurrency_slots = charged.concurrency_slots;
            if let Some(concurrency_slots) = charged.concurrency_slots {
                account.mirror.take_concurrency_slots(stamp, concurrency_slots);
            }
            if charged.cost != Cost::ZERO {
                account.mirror.charged(limits, Charge { stamp, delivery }, charged.cost);
            }
            let rest = account.planned.loads.total().cost - charged.cost;
            let Some(at) = charged.not_before else { continue };
            if at <= stamp + BRIEF_REFUSAL {
                self.refused_until = self.refused_until.max(at);
            } else if !account.has_reports()
                && !account.mirror.explains_refusal(stamp, limits, *class, rest)
            {
                account.mirror.refused(stamp, at, *class);
            }
        }
    }

    /// Combines the terms of the scopes that the last verdict has charged.
    pub(in crate::scheduling::throttle) fn scope_terms(
        &mut self,
        now: Now,
        charge: Charge,
    ) -> ScopeTerms {
        let mut scope_terms = ScopeTerms::default();
        for proposed in self.proposed.iter().filter(|proposed| proposed.slots != Cost::ZERO) {
            let Some(account) = self.accounts.get_mut(proposed.id) else { continue };
            let name = &account.name;
            let mirror = &mut account.mirror;
            scope_terms
                .leases
                .extend(proposed.concurrency_slots.map(|taken| (name.clone(), taken.lease)));
            if mirror.limiter().is_following() {
                scope_terms.following.insert(name.clone());
            }
            scope_terms.counts_until =
                scope_terms.counts_until.max(mirror.limiter().counts_until(charge));
            if let Some(times) = mirror.limiter().guard_times() {
                scope_terms.is_busy |= !mirror.is_lightly_used(now.ledger);
                scope_terms.guard = scope_terms.guard.max(mirror.limiter().guard());
                scope_terms.times =
                    Some(scope_terms.times.map_or(times, |others| others.and(times)));
                for guard in mirror.limiter().default_guards() {
                    if !scope_terms.default_guards.contains(&guard) {
                        scope_terms.default_guards.push(guard);
                    }
                }
                account.awaited_charges += u32::from(!charge.delivery.is_zero());
                let lost_at = charge.counted_from() + CallReport::UNFINISHED;
                let lost_at = lost_at.min(mirror.limiter().counts_unreported_until(charge));
                account.awaited_until = account.awaited_until.max(lost_at);
            }
        }
        scope_terms
    }

    /// Removes and returns the waiters that get the slots, and deducts each waiter's cost from the
    /// slots of the scopes. The caller must number the grants in the same order from `numbers`,
    /// because the mirrors record these numbers here.
    pub(in crate::scheduling::throttle) fn recipients<T>(
        &mut self,
        step: &mut StepContext<'_, T>,
        slots: &ChargedSlots,
        mut numbers: Sequence,
        workers: &impl Workers<T>,
    ) -> Vec<Waiter<T>> {
        let mut left = capacity_of(slots.cost, slots.concurrency_slots);
        let mut free: Vec<_> = self
            .proposed
            .iter()
            .map(|proposed| capacity_of(proposed.slots, proposed.concurrency_slots))
            .collect();
        // A proposal that was sent before the connection switched to lanes has no planned calls.
        let must_replan =
            self.plan.is_outdated || self.plan.calls.is_empty() || step.queue.has_changes();
        if must_replan {
            self.end_plan();
            self.planned.credit = left;
            for (proposed, credit) in self.proposed.iter().zip(&free) {
                if let Some(account) = self.accounts.get_mut(proposed.id) {
                    account.planned.credit = *credit;
                }
            }
        }
        let mut moves_left = MAX_MOVES_PER_PLAN;
        let mut granted = Vec::new();
        let mut call_index = 0;
        let own_bounds = step.mirror.delivery_bounds(step.slowest);
        let mut slow_cost = Cost::ZERO;
        while left.cost != Cost::ZERO && left.count > 0 {
            let next = if must_replan {
                self.plan_next_call(&mut moves_left, step, workers)
            } else {
                self.plan.calls.get(call_index).copied()
            };
            call_index += 1;
            let Some(id) = next else { break };
            let Some(index) = self.requests.get(id).and_then(|(entry, _)| entry.state.index())
            else {
                break;
            };
            let Some(waiter) = step.queue.waiter(index) else { break };
            let of_scopes = self.delivery_bounds(waiter.terms.scoping.as_ref(), step.slowest);
            let bounds = own_bounds.and(of_scopes).of_slots(slots.charge.delivery);
            let limiter = step.mirror.limiter();
            let is_share_full = step.slow_share.is_full(step.now.ledger, limiter, slow_cost);
            if is_passed_over(waiter, bounds, limiter, is_share_full, workers) {
                step.queue.suspend(index);
                continue;
            }
            let lateness = workers.lateness(&waiter.reply);
            if !can_start_within(slots.charge.delivery, lateness, bounds) {
                break;
            }
            let cost = waiter.terms.cost;
            if !self.take_from_scopes(id, &mut free) {
                continue;
            }
            if !cost.fits_in(left.cost) || !slots.may_go_to(waiter, step.mirror) {
                break;
            }
            left = left - Load::of(cost);
            if is_very_slow(lateness, limiter) {
                slow_cost = slow_cost + cost;
            }
            granted.push((id, index));
        }
        let mut ids: Vec<_> = granted.iter().map(|(id, _)| *id).collect();
        ids.sort_unstable();
        self.plan.calls.retain(|call| ids.binary_search(call).is_err());
        self.end_plan();
        let mut recipients = Vec::with_capacity(granted.len());
        for (id, index) in granted {
            let Some(waiter) = step.queue.remove_at(index) else { continue };
            let call = Granted { request: waiter.request, number: numbers.next_grant() };
            self.charge_scopes(step.now, slots.charge, id, call);
            self.requests.remove(step.now.ledger, &mut self.accounts, id);
            self.job_sizes.granted(&waiter.terms);
            recipients.push(waiter);
        }
        recipients
    }

    /// Deducts the cost of a call from the free slots of each scope, and returns true. Returns
    /// false if a scope has too few slots that were charged under the call's limits and class. Such
    /// a scope then serves no later call either, which keeps the order within the scope.
    fn take_from_scopes(&self, id: EntryId, free: &mut [Load]) -> bool {
        let Some((entry, lane)) = self.requests.get(id) else { return false };
        let scopes = || {
            let accounts = lane.accounts.iter().enumerate();
            accounts.filter_map(|(account_index, account)| {
                Some((account_index, self.accounts.get(account.account)?))
            })
        };
        for (account_index, account) in scopes() {
            let Some(at) = account.proposed_at else { return false };
            let demand = self.proposed.get(at).and_then(|proposed| proposed.demand.as_ref());
            let Some((slots, ChargeTerms { limits, class })) = free.get_mut(at).zip(demand) else {
                return false;
            };
            let has_limits =
                entry.scope(account_index).is_some_and(|scope| limits.contains_all(scope.limits()));
            if !entry.cost_at(account_index).fits_in(slots.cost)
                || slots.count == 0
                || account.mirror.limiter().class_of(lane.niceness) > *class
                || !account.mirror.ignores_stated_limits() && !has_limits
            {
                *slots = Load::default();
                return false;
            }
        }
        for (account_index, account) in scopes() {
            if let Some(slots) = account.proposed_at.and_then(|at| free.get_mut(at)) {
                *slots = *slots - Load::of(entry.cost_at(account_index));
            }
        }
        true
    }

    /// Records a grant in each scope of the request: in the pace, the budgets and the slots left.
    fn charge_scopes(&mut self, now: Now, charge: Charge, id: EntryId, call: Granted) {
        let Some((entry, lane)) = self.requests.get(id) else { return };
        for (account_index, member) in lane.accounts.iter().enumerate() {
            if let Some(account) = self.accounts.get_mut(member.account)
                && let Some(proposed) = account.proposed_at.and_then(|at| self.proposed.get_mut(at))
            {
                let cost = entry.cost_at(account_index);
                account.mirror.count_pace(now.ledger, charge, cost, proposed.slots, lane.niceness);
                account.mirror.count_call(now.ledger, call, cost, proposed.slots);
                proposed.slots = proposed.slots - cost;
                if let Some(concurrency_slots) = &mut proposed.concurrency_slots {
                    concurrency_slots.count -= 1;
                }
            }
        }
    }

    /// Rolls back the calls that were not granted: each call returns to its lane, and the tenant
    /// gets the turn back. Also clears the planned costs.
    ///
    /// A call also returns to the gates that the call had passed. Otherwise the requests that wait
    /// behind the call would take the reserved capacity, and could starve a costly request.
    fn end_plan(&mut self) {
        let mut plan = std::mem::take(&mut self.plan);
        for id in plan.calls.into_iter().rev() {
            let Some((entry, lane, turns)) = self.requests.get_mut(id) else { continue };
            entry.state = entry.state.index().map_or(entry.state, State::Waiting);
            for (account_index, member) in lane.accounts.iter().enumerate() {
                turns.undo_serve(member.share, entry.stride_at(account_index));
                let Some(account) = self.accounts.get(member.account) else { continue };
                for gate in &account.gates {
                    self.gates.invalidate_rank(*gate, member.share);
                }
            }
            self.ready.invalidate_rank(lane.share_at(lane.connection_index()));
            self.enqueue(id);
            if let Some(gates) = plan.passed_gates.remove(&id)
                && self.requests.get(id).is_some_and(|(_, lane)| lane.head == Some(id))
            {
                self.join_gates(id, gates);
            }
        }
        self.planned = PlannedCost::default();
        for id in plan.scopes {
            if let Some(account) = self.accounts.get_mut(id) {
                account.planned = PlannedCost::default();
            }
            self.mark_dirty(id);
        }
    }

    /// Ends the proposal in flight, and refunds the slots of scopes that were not granted.
    pub(in crate::scheduling::throttle) fn close_proposal(
        &mut self,
        now: Now,
        charge: Option<Charge>,
    ) {
        self.end_plan();
        for ProposedScope { id, slots: cost, concurrency_slots, .. } in
            std::mem::take(&mut self.proposed)
        {
            for unused in charge
                .into_iter()
                .flat_map(|charge| SlotReturn::unused(charge, cost, concurrency_slots))
            {
                self.refund(now, id, unused);
            }
            if let Some(account) = self.accounts.get_mut(id) {
                account.proposed_at = None;
                account.planned.credit = Load::default();
            }
            self.accounts.change_ref_count(now.ledger, id, -1);
            self.mark_dirty(id);
        }
    }
}
