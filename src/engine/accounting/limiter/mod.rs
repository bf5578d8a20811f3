//! The limiter: all limits of one connection or scope, and the charges that count against them.
//!
//! The ledger has the authoritative limiter of each account. The owner plans with a copy, its
//! mirror.
//!
//! Terms:
//!
//! - An **entry** is one limit with its state: a sliding window, a bucket or a calendar quota.
//! - Requests **declare** limits, and an operator's policy **replaces** them (`declare`).
//! - The **count** is what a limit allows, and the **capacity** is the part that is still free.
//! - The **span** of a limit is how long a charge counts: the window with its margins.
//! - A **hold** is one call's use of a concurrency slot (`concurrency`, `holds`).
//! - A **budget** is what a platform has reported about a limit (`following`, `budget`).
//!
//! A slot is checked (`headroom`), charged, and later either refunded or counted from the reported
//! arrival of its call (`arrival`).
//!
//! Promises:
//!
//! - A charge counts against every limit or against none.
//! - A [`Limiter::charge`] of at most [`Limiter::available`] never exceeds a limit in force.
//! - A changed limit keeps the charges of the previous limits.
//!
//! Must not: decide the order in which requests are served. The [`queue`](crate::scheduling::queue)
//! does that.

mod arrival;
mod availability;
mod bucket;
mod budget;
mod concurrency;
mod declare;
mod delivery;
mod fill_level;
mod following;
mod gcra;
mod headroom;
mod history;
mod holds;
mod leaky_bucket;
mod limit_state;
mod losses;
mod merge;
mod periods;
mod policy;
mod prefetch;
mod quota;
mod recent_charges;
mod refill_rate;
mod remainder;
mod reservation;
mod schedule;
mod sliding_window;
mod token_bucket;
mod transfer;
mod unconfirmed_charges;
mod whole_charges;

use std::time::Duration;

pub use self::arrival::{CallsReport, Returned, WindowExcess};
pub(crate) use self::arrival::{DefaultGuard, GuardTimes};
pub use self::availability::Availability;
pub use self::bucket::Bucket;
pub(crate) use self::budget::{Authority, Capacity};
pub use self::budget::{Budget, BudgetReport};
pub use self::concurrency::SHORTEST_CONCURRENCY_WAIT;
pub(crate) use self::delivery::DeliveryBounds;
pub use self::following::Budgets;
use self::holds::Holds;
pub use self::limit_state::LimitState;
pub use self::losses::{Loss, Losses, SHORT_WINDOW};
pub(crate) use self::periods::part_of;
pub use self::quota::Quota;
pub(crate) use self::reservation::delay_of;
pub use self::reservation::{MILLION, Reservation, Share};
pub use self::schedule::{ScheduleError, ScheduledCall, grant_times};
pub use self::sliding_window::{MAX_RUNS, SlidingWindow};
pub use self::transfer::{Counted, LimitCharges, MAX_COUNTED, MAX_REMAINING, Standing};
pub use self::whole_charges::Delayed;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::{LedgerTime, LedgerTimeLine};
use crate::model::cost::Cost;
use crate::model::grant::Charge;
use crate::model::rate::{Limits, Niceness, RateLimit};

/// The upper bound of [`Limiter::delivery_bound`], however slow deliveries are.
pub const MAX_DELIVERY: Duration = Duration::from_secs(60);

/// The retry delay for a cost that the limits can never fit.
pub const RETRY_IF_IMPOSSIBLE: Duration = Duration::from_secs(1);

/// A limit and the charges that count against it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct LimitEntry {
    limit: RateLimit,
    /// When a request last declared the limit.
    declared_at: LedgerTime,
    /// Whether the limit was only declared by a request that has no grant yet. Such a limit does
    /// not apply to other requests.
    is_provisional: bool,
    /// The units that are reserved for leases. `state` enforces a limit of the remaining units.
    reserved: u32,
    state: LimitState<LedgerTimeLine>,
    /// The stamp of the first charge that `state` may count. An earlier charge is not refunded,
    /// because the refund would free the capacity that another charge uses.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<14>"))]
    counts_since: LedgerTime,
    /// Whether an operator has set the limit. Such a limit ends when the operator deletes it.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<14>"))]
    is_operators: bool,
    /// Set from the first reading on, if the limit follows its platform. `state` then enforces the
    /// budget's count.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<17>"))]
    budget: Option<Box<Budget>>,
    /// Whether this is an operator's limit whose headroom comes from callers.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<20>"))]
    has_callers_headroom: bool,
}

impl LimitEntry {
    /// When the limit expires unless a request declares it again. A provisional limit counts as
    /// expired.
    fn expires_at(&self) -> LedgerTime {
        if self.is_provisional { LedgerTime::ZERO } else { self.declared_at + self.limit.span() }
    }

    fn amount(&self, cost: Cost) -> u64 {
        self.limit.amount_of(cost)
    }

    fn charged_amount(&self, cost: Cost) -> u32 {
        u32::try_from(self.amount(cost)).unwrap_or(u32::MAX)
    }
}

/// The limiter of one connection, in ledger time.
///
/// Requests may declare different limits. Every limit that was declared within its own last window
/// applies, so the strictest one decides.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Limiter {
    /// Sorted by limit, without duplicates, at most
    /// [`MAX_LIMITS`](crate::model::rate::MAX_LIMITS) in addition to those of a partial policy.
    entries: Box<[LimitEntry]>,
    /// The limits that an operator has replaced, at most `MAX_LIMITS`. These limits
    /// block nothing. They still count charges, because they apply again when the operator's limits
    /// are deleted.
    replaced: Box<[LimitEntry]>,
    paused_until: LedgerTime,
    /// The part of the limits that the queue leaves to leases.
    reservation: Option<Box<Reservation>>,
    /// `None` until a call takes a concurrency slot.
    #[cfg_attr(feature = "serde", serde(with = "Since::<13>"))]
    holds: Option<Box<Holds>>,
    /// See [`Limiter::use_newest_rules`].
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<14>"))]
    has_newest_rules: bool,
    /// See [`Limiter::count_by_call`].
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<19>"))]
    counts_by_call: bool,
    /// See [`Limiter::merge_closest`].
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<20>"))]
    merges_closest: bool,
    /// See [`Limiter::guard_every_limit`].
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<20>"))]
    guards_every_limit: bool,
    /// See [`Limiter::note_reported_through`]. Always zero in the ledger.
    #[cfg_attr(feature = "serde", serde(skip))]
    reported_through: LedgerTime,
}

impl Limiter {
    /// Applies the rules that previous releases lack, from now on:
    ///
    /// - A limit refunds only charges that it has counted, so none from before a reset.
    /// - The limits of an operator end when they are deleted.
    /// - A new limit does not take the count of a longer quota if another limit has recent charges.
    /// - A new limit with a shorter guard counts the calls that have returned for its whole window.
    /// - A cold start holds a quota back only until its next period.
    #[inline]
    pub const fn use_newest_rules(&mut self) {
        self.has_newest_rules = true;
    }

    fn all(&self) -> impl Iterator<Item = &LimitEntry> {
        self.entries.iter().chain(&self.replaced)
    }

    fn all_mut(&mut self) -> impl Iterator<Item = &mut LimitEntry> {
        self.entries.iter_mut().chain(&mut self.replaced)
    }

    /// The limits that were declared within their own last window.
    pub fn in_force(&self, now: LedgerTime) -> impl Iterator<Item = RateLimit> + '_ {
        self.entries.iter().filter(move |entry| entry.expires_at() > now).map(|entry| entry.limit)
    }

    /// All limits that still apply, including expired ones that were not removed yet.
    pub fn limits(&self) -> impl Iterator<Item = RateLimit> + '_ {
        self.entries.iter().map(|entry| entry.limit)
    }

    /// The limits that callers have stated recently, even if a policy has replaced them.
    pub(crate) fn stated(&self, now: LedgerTime) -> impl Iterator<Item = RateLimit> + '_ {
        let is_recent = move |entry: &&LimitEntry| entry.is_provisional || entry.expires_at() > now;
        self.all().filter(|entry| !entry.is_operators).filter(is_recent).map(|entry| entry.limit)
    }

    /// Whether `limit` applies to all requests, not only provisionally.
    #[must_use]
    pub fn is_declared(&self, limit: &RateLimit) -> bool {
        self.entries.iter().any(|entry| entry.limit == *limit && !entry.is_provisional)
    }

    /// When a limit lapses unless a request declares it again. `None` if it does not apply.
    pub(crate) fn expiry_of(&self, limit: &RateLimit) -> Option<LedgerTime> {
        self.entries.iter().find(|entry| entry.limit == *limit).map(LimitEntry::expires_at)
    }

    /// Whether these are exactly the limits that apply.
    #[must_use]
    pub fn has_exactly(&self, limits: &Limits) -> bool {
        let is_equal = |(entry, limit): (&LimitEntry, &RateLimit)| entry.limit == *limit;
        self.entries.len() == limits.iter().len() && self.entries.iter().zip(limits).all(is_equal)
    }

    /// A limit that `cost` alone exceeds, even for an urgent request.
    #[must_use]
    pub fn exceeded_by(&self, cost: Cost) -> Option<RateLimit> {
        self.exceeded_for(cost, Niceness::URGENT)
    }

    /// The limit that blocks an urgent request of `cost` for the longest time, if any does.
    #[must_use]
    pub fn blocking_limit(&self, now: LedgerTime, cost: Cost) -> Option<RateLimit> {
        self.blocking_limit_for(now, cost, Niceness::URGENT)
    }

    /// The most that may be charged at `now`, by dimension, reserves included. Zero while paused.
    pub fn available(&mut self, now: LedgerTime) -> Cost {
        self.available_for(now, Niceness::URGENT)
    }

    /// When the last lease ends.
    fn leased_until(&self) -> LedgerTime {
        self.reservation.as_ref().map_or(LedgerTime::ZERO, |reservation| reservation.until)
    }

    /// Returns `Ready` if an urgent request of `cost` may be charged at `now`, and otherwise when
    /// it may.
    #[must_use]
    pub fn check(&self, now: LedgerTime, cost: Cost) -> Availability<LedgerTime> {
        self.check_for(now, cost, Niceness::URGENT)
    }

    /// A lower bound for the time at which an urgent request of `cost` can be charged when requests
    /// of `ahead` are served before it. `None` if it can never be charged.
    #[must_use]
    pub fn earliest(&self, now: LedgerTime, ahead: Cost, cost: Cost) -> Option<LedgerTime> {
        self.earliest_for(now.max(self.paused_until), &|_| ahead, cost, Niceness::URGENT)
    }

    /// Charges `cost` to every limit. The caller has checked [`Limiter::available`].
    pub fn charge(&mut self, charge: Charge, cost: Cost) {
        let Self { counts_by_call, guards_every_limit, .. } = *self;
        for entry in self.all_mut() {
            let amount = entry.charged_amount(cost);
            entry.end_overflow(charge.stamp);
            if counts_by_call {
                entry.charge_unreported(charge, amount, guards_every_limit);
            } else {
                entry.state.charge(charge.stamp, charge.counted_from(), amount);
            }
            entry.counts_since = entry.counts_since.min(charge.stamp);
            if let Some(budget) = &mut entry.budget {
                budget.charge(charge.stamp, amount);
            }
        }
    }

    /// Refunds up to `cost` of a charge at `now`. Returns the refunded part.
    pub fn refund(&mut self, now: LedgerTime, charge: Charge, cost: Cost) -> Cost {
        let counting = self.all_mut().filter(|entry| entry.counts_since <= charge.stamp);
        counting.fold(Cost::ZERO, |total, entry| {
            let amount = entry.charged_amount(cost);
            let refunded = entry.state.refund(now, charge.stamp, charge.counted_from(), amount);
            if let Some(budget) = &mut entry.budget {
                budget.refund(refunded);
            }
            let dimension = entry.limit.dimension();
            total.with(dimension, total.along(dimension).max(u64::from(refunded)))
        })
    }

    /// Charges what calls consumed beyond their estimates, from `now` on. Those calls have already
    /// run, so this is the only charge that may exceed a limit. Later requests wait until it has
    /// expired.
    pub fn charge_overage(&mut self, now: LedgerTime, cost: Cost) {
        for entry in self.all_mut() {
            let amount = entry.charged_amount(cost);
            entry.state.charge_overage(now, amount);
            if let Some(budget) = &mut entry.budget {
                budget.charge(now, amount);
            }
        }
    }

    /// Until when a charge can be reconciled: for the longest window of the limits that count
    /// estimates. `None` if there is no such limit.
    #[must_use]
    pub fn reconcilable_until(&self, charge: Charge) -> Option<LedgerTime> {
        let spans = self
            .entries
            .iter()
            .filter(|entry| entry.limit.dimension().is_estimated())
            .map(|entry| entry.limit.span());
        spans.max().map(|longest| charge.counted_from() + longest)
    }

    /// Blocks all charges until `until`. Never shortens a pause.
    pub fn pause(&mut self, until: LedgerTime) {
        self.paused_until = self.paused_until.max(until);
    }

    /// Ends the pause.
    pub fn resume(&mut self) {
        self.paused_until = LedgerTime::ZERO;
    }

    /// The end of the current pause, if there is one. [`LedgerTime::END`] for a pause that lasts
    /// until it is ended by [`Limiter::resume`].
    #[must_use]
    pub fn paused_until(&self, now: LedgerTime) -> Option<LedgerTime> {
        Some(self.paused_until).filter(|until| *until > now)
    }

    /// Whether a limit that counts `cost` is exceeded right after `cost` was charged. Only a bug
    /// causes this. Overage does not, because an exceeded limit admits no further charge.
    #[must_use]
    pub fn is_violated_by(&self, cost: Cost) -> bool {
        let counts = |entry: &&LimitEntry| entry.amount(cost) > 0;
        let is_exceeded =
            |entry: &LimitEntry| entry.state.exceeds(entry.most_after(entry.amount(cost)));
        self.entries.iter().filter(counts).any(is_exceeded)
    }

    /// When the limiter can be deleted: no charge counts, no pause is active, and every limit has
    /// expired.
    #[must_use]
    pub fn expires_at(&self) -> LedgerTime {
        self.entries.iter().map(LimitEntry::expires_at).fold(self.empty_at(), LedgerTime::max)
    }

    /// Until when a charge counts against any limit if its calls start at the delivery bound and
    /// arrive promptly. In a bucket it may have leaked before.
    #[must_use]
    pub fn counts_until(&self, charge: Charge) -> LedgerTime {
        let longest = self.all().map(|entry| entry.limit.span()).max().unwrap_or_default();
        charge.counted_from() + longest
    }

    /// When no charge counts, no concurrency slot is held and no pause is active.
    #[must_use]
    pub fn empty_at(&self) -> LedgerTime {
        let longest = || self.all().map(|entry| entry.limit.span()).max().unwrap_or_default();
        let leased = self.reservation.as_ref().map(|reservation| reservation.until + longest());
        let until = self.paused_until.max(leased.unwrap_or_default()).max(self.held_until());
        self.all().map(LimitEntry::empty_at).fold(until, LedgerTime::max)
    }

    /// The longest guard of the limits.
    #[must_use]
    pub fn guard(&self) -> Duration {
        self.entries.iter().map(|entry| entry.limit.guard()).max().unwrap_or_default()
    }

    /// The approximate heap size in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let reservation = self.reservation.as_ref().map_or(0, |_| size_of::<Reservation>());
        let entries = self.all().map(|entry| {
            let budget = entry.budget.as_deref().map_or(0, Budget::bytes);
            size_of::<LimitEntry>() + entry.state.bytes() + budget
        });
        reservation + entries.sum::<usize>() + self.holds.as_deref().map_or(0, Holds::bytes)
    }

    /// The used units of each limit at `now`, including all that leases allow.
    pub fn usage(&self, now: LedgerTime) -> impl Iterator<Item = (RateLimit, u64)> + '_ {
        let leased = self.reservation.as_ref().filter(|leases| leases.until > now);
        let leased = leased.map_or(Share::ZERO, |leases| leases.leased);
        let guarded = self.lease_guard();
        let used = move |entry: &LimitEntry| {
            if entry.limit.is_concurrent() {
                return self.held(now);
            }
            entry.state.used(now).saturating_add(leased.units_of(&guarded(entry.limit)))
        };
        self.entries.iter().map(move |entry| (entry.limit, used(entry)))
    }
}

#[cfg(test)]
mod tests;
