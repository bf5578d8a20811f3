//! Charges calls to a connection and to their scopes.
//!
//! The ledger first opens each account and finds its capacity. It then counts the calls in order,
//! and finally charges each account the sum of the calls that fit.
//!
//! Promises: a call is charged to the connection and to all of its scopes, or to none of them. A
//! scope without capacity refuses only its own calls, and no call of a scope overtakes another.

use super::account::{Account, RETRY_AFTER_EVENT, Rules};
use super::saves::SaveWait;
use super::waits::Waits;
use super::{ChargeStart, Demand, Ledger, SlotReturn};
use crate::accounting::limiter::{Budgets, CallsReport};
use crate::base::fault::Fault;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::cost::{Cost, Dimension};
use crate::model::grant::{Charge, Incarnation};
use crate::model::hold::ConcurrencySlots;
use crate::model::key::ConnectionKey;
use crate::model::rate::{Limits, Niceness};
use crate::model::scope::ScopeName;

/// As [`Action::Slots`](super::Action::Slots), for a connection and some of its scopes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ScopedSlots {
    /// Slots of the connection that this owner charged but handed to no request.
    pub returns: Vec<SlotReturn>,
    /// Takes the role of `reports` in a ledger of a level up to 11.
    pub starts: Vec<ChargeStart>,
    /// The limits, the class and the delivery bound of `calls`. `None` if there are no calls.
    pub demand: Option<Demand>,
    /// The scopes, each at most once.
    pub scopes: Vec<ScopeSlots>,
    /// The calls to charge, in the order in which they are served.
    pub calls: Vec<ScopedCall>,
    /// The budgets of the connection before these calls.
    #[cfg_attr(feature = "serde", serde(with = "Since::<17>"))]
    pub budgets: Budgets,
    /// The calls that have started since the last proposal.
    #[cfg_attr(feature = "serde", serde(with = "Since::<19>"))]
    pub reports: Vec<CallsReport>,
}

/// The part of a proposal that concerns one scope.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ScopeSlots {
    /// The scope.
    pub name: ScopeName,
    /// Slots that this owner charged but handed to no request.
    pub returns: Vec<SlotReturn>,
    /// Takes the role of `reports` in a ledger of a level up to 11.
    pub starts: Vec<ChargeStart>,
    /// The limits that the scope's calls declare, and the class of the least urgent call. `None` if
    /// the scope has no calls.
    pub demand: Option<(Limits, Niceness)>,
    /// The budgets of the scope before these calls.
    #[cfg_attr(feature = "serde", serde(with = "Since::<17>"))]
    pub budgets: Budgets,
    /// The calls that have started since the last proposal.
    #[cfg_attr(feature = "serde", serde(with = "Since::<19>"))]
    pub reports: Vec<CallsReport>,
}

/// One call of a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ScopedCall {
    /// What the call takes from the connection.
    pub cost: Cost,
    /// For each scope of the call: the scope's position in [`ScopedSlots::scopes`], and the units
    /// that the call takes from the scope.
    pub scopes: Vec<(usize, u64)>,
}

/// The ledger's answer to [`ScopedSlots`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ScopedVerdict {
    /// Ledger time of the charge.
    pub stamp: LedgerTime,
    /// What the connection was charged.
    pub connection: Charged,
    /// What each scope of the proposal was charged.
    pub scopes: Vec<Charged>,
    /// Whether a call that has capacity was refused, because a checkpoint must be saved first.
    #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
    pub awaits_save: bool,
}

/// What a connection or a scope was charged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Charged {
    /// The total cost of the calls that were charged.
    pub cost: Cost,
    /// When the first refused call may fit into the account.
    pub not_before: Option<LedgerTime>,
    /// Set if the calls have taken concurrency slots.
    #[cfg_attr(feature = "serde", serde(rename = "places", with = "Since::<13>"))]
    pub concurrency_slots: Option<ConcurrencySlots>,
}

/// The capacity of one account, and what the calls counted so far take of it.
#[derive(Debug, Default)]
struct Tally {
    capacity: Cost,
    /// The capacity for a call that is charged alone, if a limit follows its platform.
    alone: Option<Cost>,
    /// The most that may be charged without a further save.
    allowance: Cost,
    /// The cost of all calls, whether or not they fit.
    demanded: Cost,
    taken: Cost,
    free_concurrency_slots: usize,
    calls: usize,
    /// The cost of the first call that did not fit. No later call is counted.
    refused: Option<Cost>,
    /// Set if the account can't be charged, whatever its capacity.
    closed_until: Option<LedgerTime>,
}

impl Tally {
    fn has_capacity(&mut self, cost: Cost) -> bool {
        let capacity = self.alone.filter(|_| self.calls == 0).unwrap_or(self.capacity);
        let fits = self.calls < self.free_concurrency_slots
            && (self.taken + cost).fits_in(capacity.min(self.allowance));
        if self.closed_until.is_some() || !fits {
            self.refused.get_or_insert(cost);
        }
        self.refused.is_none()
    }

    /// Whether the counted calls fit into the capacity and the free concurrency slots.
    fn is_within_capacity(&self) -> bool {
        let capacity = self.alone.filter(|_| self.calls == 1).unwrap_or(self.capacity);
        self.calls <= self.free_concurrency_slots && self.taken.fits_in(capacity)
    }

    fn take(&mut self, cost: Cost) {
        self.taken = self.taken + cost;
        self.calls += 1;
    }
}

/// The part of a proposal that concerns one account.
struct Part<'a> {
    key: ConnectionKey,
    returns: &'a [SlotReturn],
    starts: &'a [ChargeStart],
    reports: &'a [CallsReport],
    demand: Option<(&'a Limits, Niceness)>,
    budgets: &'a Budgets,
}

impl ScopedSlots {
    /// The size of this proposal in the log, and its work, measured in proposals without scopes.
    #[must_use]
    pub fn weight(&self) -> usize {
        let of_scopes = self.scopes.iter().map(|scope| scope.returns.len() + scope.reports.len());
        let own = self.calls.len() + self.returns.len() + self.reports.len();
        1 + self.scopes.len() + (own + of_scopes.sum::<usize>()) / 8
    }
}

impl Ledger {
    pub(super) fn apply_scoped(
        &mut self,
        owner: Incarnation,
        key: &ConnectionKey,
        slots: &ScopedSlots,
    ) -> ScopedVerdict {
        let ScopedSlots { returns, starts, demand, scopes, calls, budgets, reports } = slots;
        let of_demand = demand.as_ref().map(|demand| (&demand.limits, demand.class));
        let own = Part { key: key.clone(), returns, starts, reports, demand: of_demand, budgets };
        let parts =
            scopes.iter().map(|ScopeSlots { name, returns, starts, demand, budgets, reports }| {
                let demand = demand.as_ref().map(|(limits, class)| (limits, *class));
                Part { key: key.with_scope(name), returns, starts, reports, demand, budgets }
            });
        let parts: Vec<_> = parts.collect();
        let mut connection = self.open(owner, &own);
        let mut tallies: Vec<_> = parts.iter().map(|part| self.open(owner, part)).collect();
        count(calls, &mut connection, &mut tallies);
        debug_assert!(connection.is_within_capacity(), "the counted calls fit into the connection");
        let delivery = demand.as_ref().map(|demand| demand.delivery).unwrap_or_default();
        let charge = Charge { stamp: self.now, delivery };
        let mut awaits_save = false;
        let mut settle = |part, tally| {
            let (charged, wait) = self.settle(owner, part, tally, charge);
            awaits_save |= wait == Some(SaveWait::Brief);
            charged
        };
        let connection = settle(&own, &connection);
        let scopes = parts.iter().zip(&tallies).map(|(part, tally)| settle(part, tally)).collect();
        ScopedVerdict { stamp: self.now, connection, scopes, awaits_save }
    }

    /// Applies the returns, reports and budgets of an account, and finds the account's capacity.
    fn open(&mut self, owner: Incarnation, part: &Part<'_>) -> Tally {
        let stamp = self.now;
        self.change_account(&part.key, |account, rules| {
            account.report(owner, part.returns, part.starts, part.reports, stamp);
            let prepare = |(limits, _)| account.prepare(limits, rules, stamp).err();
            let closed_until = part.demand.and_then(prepare);
            let allowance = account.allowance(rules.waits.saves, stamp);
            let limiter = &mut account.limiter;
            for (limit, budget) in part.budgets {
                limiter.set_budget(limit, budget, stamp);
            }
            let Some((_, class)) = part.demand else { return Tally::default() };
            let beside_losses = rules.waits.available(limiter, stamp, class);
            let capacity = limiter.available_for(stamp, class).min(beside_losses);
            let alone = limiter.is_following().then(|| limiter.available_alone(stamp, class));
            let alone = alone.map(|alone| alone.min(beside_losses));
            let free_concurrency_slots = limiter.free_concurrency_slots(stamp, class);
            Tally {
                capacity,
                alone,
                allowance,
                free_concurrency_slots,
                closed_until,
                ..Tally::default()
            }
        })
    }

    /// Charges an account the cost of its counted calls, and announces the other calls if they only
    /// lack a save.
    fn settle(
        &mut self,
        owner: Incarnation,
        part: &Part<'_>,
        tally: &Tally,
        charge: Charge,
    ) -> (Charged, Option<SaveWait>) {
        let Some((limits, class)) = part.demand else { return Default::default() };
        let mut save_wait = None;
        let cost = tally.taken;
        let mut concurrency_slots = None;
        let mut is_violated = false;
        let not_before = self.change_account(&part.key, |account, rules| {
            if cost != Cost::ZERO {
                // This can't fail, because `prepare` has accepted these limits.
                if rules.keeps_stated_limits() {
                    account.limiter.declare_under(rules.policy, limits, charge.stamp).ok();
                }
                account.commit(owner, charge, cost);
                account.count_unsaved(rules.waits.saves, charge.stamp, cost);
                let count = u32::try_from(tally.calls).unwrap_or(u32::MAX);
                concurrency_slots =
                    account.limiter.lease().map(|lease| ConcurrencySlots { count, lease });
                if let Some(taken) = concurrency_slots {
                    account.limiter.take_concurrency_slots(charge.stamp, taken);
                }
                is_violated = account.limiter.is_violated_by(cost);
            }
            let refused = tally.refused?;
            let concurrency_slot_at = (tally.calls >= tally.free_concurrency_slots)
                .then(|| charge.stamp + RETRY_AFTER_EVENT);
            let not_before = tally.closed_until.or_else(|| {
                let capacity_at = account.capacity_at(&rules.waits, charge.stamp, refused, class);
                capacity_at.max(concurrency_slot_at)
            });
            if not_before.is_some() || (cost + refused).fits_in(tally.allowance) {
                return not_before;
            }
            // The limits must last until the next checkpoint counts the announcement in them.
            if rules.keeps_stated_limits() {
                account.limiter.declare_under(rules.policy, limits, charge.stamp).ok();
            }
            let rest = (tally.demanded.min(tally.capacity) - cost).max(refused);
            match save_wait.insert(account.announce(rules.waits.saves, charge.stamp, rest)) {
                SaveWait::Brief => None,
                SaveWait::Overdue { retry_at } => Some(*retry_at),
            }
        });
        self.limit_violations += u64::from(is_violated);
        (Charged { cost, not_before, concurrency_slots }, save_wait)
    }

    /// Changes an account. `change` also gets the account's rules.
    pub(super) fn change_account<T>(
        &mut self,
        key: &ConnectionKey,
        change: impl FnOnce(&mut Account, &mut Rules<'_>) -> T,
    ) -> T {
        let waits = Waits::new(&mut self.cold_start, &mut self.saves, self.level);
        let rules = &mut Rules::of(key, &self.policies, waits);
        let account = self.accounts.get_or_default(key);
        account.follow_level(self.level);
        self.heap_bytes -= account.heap_bytes();
        let result = change(account, rules);
        account.list(key, self.now, &mut self.expiries);
        self.heap_bytes += account.heap_bytes();
        result
    }
}

/// Adds each call to the connection and to all of the call's scopes, if all of these have capacity.
fn count(calls: &[ScopedCall], connection: &mut Tally, scopes: &mut [Tally]) {
    for call in calls {
        connection.demanded = connection.demanded + call.cost;
        for &(position, units) in &call.scopes {
            if let Some(tally) = scopes.get_mut(position) {
                tally.demanded = tally.demanded + call.cost.with(Dimension::Units, units);
            }
        }
    }
    for call in calls {
        let in_scope = |units| call.cost.with(Dimension::Units, units);
        let is_allowed = call.scopes.iter().all(|&(position, units)| {
            scopes.get_mut(position).is_some_and(|tally| tally.has_capacity(in_scope(units)))
        });
        if !is_allowed && !Fault::PartialCharge.is_planted() {
            continue;
        }
        if !connection.has_capacity(call.cost) {
            break;
        }
        connection.take(call.cost);
        for &(position, units) in call.scopes.iter().filter(|_| is_allowed) {
            if let Some(tally) = scopes.get_mut(position) {
                tally.take(in_scope(units));
            }
        }
    }
}
