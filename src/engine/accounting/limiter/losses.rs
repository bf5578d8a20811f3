//! The charges that a limiter may lack, because a previous cluster has ended without saving them.
//!
//! A limit with a window of more than a minute is **long**. Its **lead** is how far its charges may
//! run ahead of the last checkpoint: a sixteenth of its count, plus its even pace since that
//! checkpoint. So after a crash, a long limit counts its lead as used. Any other limit counts as
//! full for one window.

use std::time::Duration;

use super::{Availability, LimitEntry, LimitState, Limiter, MAX_REMAINING, RETRY_IF_IMPOSSIBLE};
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::rate::{Niceness, RateLimit};

/// The longest window that is not long. Saving such windows would take more than waiting for them.
pub const SHORT_WINDOW: Duration = Duration::from_secs(60);

/// A lead is one part in so many of a count, without the pace.
const PARTS: u32 = 16;

/// How many losses are kept apart.
const MAX_LOSSES: usize = 4;

/// The unsaved charges of one cluster, or of several clusters in a row.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Loss {
    /// How long ago the last of these charges was made, at least.
    pub age: Duration,
    /// The sixteenths of each long limit that may be missing.
    pub parts: u32,
    /// For how long each long limit may also have been charged at its even pace.
    pub paced_for: Duration,
    /// Whether clients had leases. They spend a lease without charges, so all of an operator's
    /// limit may be missing.
    pub has_leases: bool,
}

impl Loss {
    /// A loss of which only the time is known.
    #[must_use]
    pub const fn whole(age: Duration) -> Self {
        Self { age, parts: PARTS, paced_for: Duration::ZERO, has_leases: false }
    }

    fn is_whole_in(&self, entry: &LimitEntry) -> bool {
        !is_long(&entry.limit)
            || self.has_leases && entry.is_operators
            || self.amount_in(&entry.limit) >= limit_count(&entry.limit)
    }

    fn amount_in(&self, limit: &RateLimit) -> u64 {
        lead_of(limit, self.parts, self.paced_for)
    }

    /// One loss that stands for both.
    fn and(self, other: Self) -> Self {
        Self {
            age: self.age.min(other.age),
            parts: self.parts.saturating_add(other.parts),
            paced_for: self.paced_for.saturating_add(other.paced_for),
            has_leases: self.has_leases || other.has_leases,
        }
    }
}

/// The losses whose charges may still count, the latest first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Losses([Loss; MAX_LOSSES]);

impl Losses {
    /// The losses, the latest first.
    pub fn iter(&self) -> impl Iterator<Item = &Loss> {
        self.0.iter().filter(|loss| loss.parts > 0)
    }

    /// Whether there is no loss.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.iter().next().is_none()
    }

    /// These losses and a later one. If they are too many, the two oldest become one.
    #[must_use]
    pub fn and(self, later: Loss) -> Self {
        let Self([first, second, third, oldest]) = self;
        let third = if oldest.parts > 0 { third.and(oldest) } else { third };
        if Fault::EarlierLossForgotten.is_planted() {
            return Self([later, Loss::default(), Loss::default(), Loss::default()]);
        }
        Self([later, first, second, third])
    }

    /// The losses that may still count this much later.
    #[must_use]
    pub fn after(self, span: Duration) -> Self {
        Self(self.0.map(|loss| {
            let age = loss.age.saturating_add(span);
            let may_count = loss.parts > 0 && age < MAX_REMAINING;
            if may_count { Loss { age, ..loss } } else { Loss::default() }
        }))
    }
}

fn is_long(limit: &RateLimit) -> bool {
    limit.window() > SHORT_WINDOW && !limit.is_concurrent()
}

/// The stated count. A count that follows readings would differ between two clusters.
fn limit_count(limit: &RateLimit) -> u64 {
    limit.request_count().get().into()
}

fn lead_of(limit: &RateLimit, parts: u32, paced_for: Duration) -> u64 {
    let window = limit.window().as_nanos();
    let of_parts = window * u128::from(parts.min(PARTS));
    let of_pace = paced_for.as_nanos().min(window) * u128::from(PARTS);
    let lead = u128::from(limit_count(limit)) * (of_parts + of_pace) / (window * u128::from(PARTS));
    u64::try_from(lead).unwrap_or(u64::MAX)
}

impl Limiter {
    /// Whether a limit that applies is long.
    pub(crate) fn has_long_limit(&self) -> bool {
        self.entries.iter().any(|entry| is_long(&entry.limit))
    }

    /// The most that may be charged in this time after a checkpoint, by dimension.
    pub(crate) fn lead(&self, since_checkpoint: Duration) -> Cost {
        self.limits().filter(is_long).fold(Cost::MAX, |most, limit| {
            let lead = lead_of(&limit, 1, since_checkpoint);
            most.with(limit.dimension(), most.along(limit.dimension()).min(lead))
        })
    }

    /// Counts `cost` in the long limits as a charge that is made by `until`, even if it is not
    /// available.
    pub(crate) fn charge_in_advance(&mut self, now: LedgerTime, until: LedgerTime, cost: Cost) {
        for entry in self.all_mut().filter(|entry| is_long(&entry.limit)) {
            let amount = entry.charged_amount(cost);
            match &mut entry.state {
                LimitState::Window(window) => window.charge_nonrefundable(now, until, amount),
                LimitState::Bucket(bucket) => bucket.charge(now, until, amount),
                LimitState::Quota(quota) => quota.charge(now, until, amount.into()),
            }
        }
    }

    /// Until when `losses`, whose ages count at `at`, may have filled a limit.
    pub(crate) fn full_until(&self, losses: &Losses, at: LedgerTime) -> LedgerTime {
        let ends = self.entries.iter().flat_map(|entry| {
            let whole = losses.iter().filter(move |loss| loss.is_whole_in(entry));
            whole.map(move |loss| self.outlasts_loss(entry, at, loss.age))
        });
        ends.max().unwrap_or_default()
    }

    /// When no charge of `losses` counts any more.
    pub(crate) fn outlasts_all(&self, losses: &Losses, at: LedgerTime) -> LedgerTime {
        let ends = self.entries.iter().flat_map(|entry| {
            losses.iter().map(move |loss| self.outlasts_loss(entry, at, loss.age))
        });
        ends.max().unwrap_or_default()
    }

    /// The most that may be charged at `now` beside `losses`, by dimension.
    pub(crate) fn available_beside(
        &self,
        losses: &Losses,
        at: LedgerTime,
        now: LedgerTime,
        niceness: Niceness,
    ) -> Cost {
        self.entries.iter().fold(Cost::MAX, |most, entry| {
            let Some((lost, _)) = self.lost_in(entry, losses, at, now) else { return most };
            let taken = entry.state.used(now).saturating_add(lost);
            let free = entry.unreserved().saturating_sub(taken);
            let left = free.saturating_sub(entry.kept_from(niceness));
            most.with(entry.limit.dimension(), most.along(entry.limit.dimension()).min(left))
        })
    }

    /// When to try again, if `cost` does not fit beside `losses` at `now`.
    pub(crate) fn capacity_beside_at(
        &self,
        losses: &Losses,
        at: LedgerTime,
        now: LedgerTime,
        cost: Cost,
        niceness: Niceness,
    ) -> Option<LedgerTime> {
        if cost.fits_in(self.available_beside(losses, at, now, niceness)) {
            return None;
        }
        let times =
            self.entries.iter().filter(|entry| entry.amount(cost) > 0).filter_map(|entry| {
                let (lost, shrinks_at) = self.lost_in(entry, losses, at, now)?;
                let needed = entry.amount(cost).saturating_add(entry.kept_from(niceness));
                match entry.state.check(now, needed.saturating_add(lost)) {
                    Availability::Ready => None,
                    Availability::NotBefore(fits_at) => Some(fits_at.min(shrinks_at)),
                    Availability::Never => Some(shrinks_at),
                }
            });
        Some(times.max().unwrap_or(now + RETRY_IF_IMPOSSIBLE))
    }

    /// What a long limit may lack at `now`, and when that gets less. `None` if it lacks nothing.
    fn lost_in(
        &self,
        entry: &LimitEntry,
        losses: &Losses,
        at: LedgerTime,
        now: LedgerTime,
    ) -> Option<(u64, LedgerTime)> {
        if !is_long(&entry.limit) || Fault::LostLeadForgotten.is_planted() {
            return None;
        }
        (losses.iter())
            .map(|loss| (loss.amount_in(&entry.limit), self.outlasts_loss(entry, at, loss.age)))
            .filter(|(amount, ends_at)| *amount > 0 && *ends_at > now)
            .reduce(|one, other| (one.0.saturating_add(other.0), one.1.min(other.1)))
    }
}
