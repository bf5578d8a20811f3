//! A budget: the capacity that a platform has reported, less what was charged since.
//!
//! Promises: charges lower the capacity, and refunds raise it. The ledger only stores a budget, so
//! that the budget survives a change of the owner.
//!
//! Must not: refuse a charge. The owner decides which requests fit into the capacity.

use std::num::NonZeroU32;
use std::time::Duration;

use super::refill_rate::{RefillRate, SubNanos};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::ignored::Ignored;
use crate::base::time::LedgerTime;
use crate::model::rate::{RateLimit, left_to_others};

/// The budget that a limit follows.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Budget {
    /// The reported size.
    pub(crate) size: NonZeroU32,
    #[cfg_attr(feature = "serde", serde(rename = "room"))]
    pub(crate) capacity: Capacity,
    pub(crate) read_at: LedgerTime,
    /// The time of the last reading or charge.
    pub(crate) changed_at: LedgerTime,
    /// When the capacity stops being an upper bound: at the reset, or one window after the reading.
    pub(crate) ends_at: LedgerTime,
    pub(crate) max_pause: Duration,
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<18>"))]
    pub(crate) authority: Authority,
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<18>"))]
    pub(crate) ignored: Vec<Ignored>,
}

/// What a stored budget means for its limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(crate) enum Authority {
    /// The size is the count, and no call exceeds the count. This is the rule of level 10, of
    /// imported budgets, and of remainders that may lag or belong to a shorter window.
    #[default]
    Restricts,
    /// The size is the count, and the remainder also admits calls beyond the count.
    Decides,
    /// The stated limit applies. Only the record of ignored readings is valid.
    Absent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename = "Room"))]
pub(crate) enum Capacity {
    Window {
        /// Negative if more was charged than was left.
        left: i64,
        /// What the platform has counted beyond the charges of the limit.
        others: u32,
        /// Set if the reading has named a reset: the reading's remainder, plus the refunds since.
        before_reset: Option<u32>,
    },
    Bucket {
        fills_in: Duration,
        full_at: SubNanos,
    },
}

/// A [`Budget`] for operators and for other ledgers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct BudgetReport {
    /// The size that the platform has reported.
    pub limit: NonZeroU32,
    /// What is left after the calls since the reading. `None` if the reading is too old.
    pub remaining: Option<u32>,
    /// The time since the reading.
    pub age: Duration,
    /// The time until the reset that the platform has named.
    pub resets_in: Option<Duration>,
    /// For a bucket, the time in which an empty one fills.
    pub fills_in: Option<Duration>,
    /// The longest time for which the reading may stop the connection.
    pub max_pause: Duration,
}

impl Capacity {
    /// A bucket of this size that has `left` at `now`.
    pub(crate) fn bucket(size: NonZeroU32, fills_in: Duration, now: LedgerTime, left: i64) -> Self {
        let rate = RefillRate::new(size, fills_in);
        let missing = u64::try_from(i64::from(size.get()).saturating_sub(left)).unwrap_or(0);
        Self::Bucket { fills_in, full_at: rate.sub_nanos(now) + rate.refill_time(missing) }
    }
}

impl Budget {
    /// The stored form of a limit that has no budget in force.
    pub(crate) const fn absent() -> Self {
        Self {
            size: NonZeroU32::MIN,
            capacity: Capacity::Window { left: 0, others: 0, before_reset: None },
            read_at: LedgerTime::ZERO,
            changed_at: LedgerTime::ZERO,
            ends_at: LedgerTime::ZERO,
            max_pause: Duration::ZERO,
            authority: Authority::Absent,
            ignored: Vec::new(),
        }
    }

    pub(crate) fn is_in_force(&self) -> bool {
        self.authority != Authority::Absent
    }

    /// Whether other programs count as having spent a part of the window.
    pub(crate) const fn is_shared(&self) -> bool {
        self.others() > 0
    }

    /// The units that other programs have spent of a window. Zero for a bucket.
    pub(crate) const fn others(&self) -> u32 {
        match self.capacity {
            Capacity::Window { others, .. } => others,
            Capacity::Bucket { .. } => 0,
        }
    }

    /// The units of our own calls that the platform's window counts. `None` for a bucket.
    pub(crate) fn ours(&self) -> Option<u64> {
        let Capacity::Window { left, others, .. } = self.capacity else { return None };
        i64::from(self.size.get().saturating_sub(others)).saturating_sub(left).try_into().ok()
    }

    /// The count that this budget puts in force for `limit`.
    pub(crate) fn count_of(&self, limit: &RateLimit) -> NonZeroU32 {
        if !self.is_in_force() {
            return limit.request_count();
        }
        NonZeroU32::new(limit.highest_count()).map_or(self.size, |most| most.min(self.size))
    }

    /// The units that a limit leaves to other programs.
    pub(crate) fn left_to_others(&self, limit: &RateLimit) -> u64 {
        left_to_others(limit, self.size, self.fills_in().is_some())
    }

    pub(crate) const fn fills_in(&self) -> Option<Duration> {
        if let Capacity::Bucket { fills_in, .. } = self.capacity { Some(fills_in) } else { None }
    }

    /// The reset that the reading has named. It may have passed.
    pub(crate) const fn resets_at(&self) -> Option<LedgerTime> {
        match self.capacity {
            Capacity::Window { before_reset: Some(_), .. } => Some(self.ends_at),
            Capacity::Window { .. } | Capacity::Bucket { .. } => None,
        }
    }

    /// The capacity at `now`, including the part that is left to other programs.
    pub(crate) fn capacity(&self, now: LedgerTime) -> i64 {
        match self.capacity {
            Capacity::Window { left, .. } => left,
            Capacity::Bucket { fills_in, full_at } => {
                let rate = RefillRate::new(self.size, fills_in);
                let now = rate.sub_nanos(now.max(self.changed_at));
                let missing = rate.units_covering(full_at.saturating_sub(now));
                i64::from(self.size.get()).saturating_sub_unsigned(missing)
            }
        }
    }

    /// When a bucket has refilled enough for `amount`. `None` for a window.
    pub(crate) fn refilled_at(&self, now: LedgerTime, amount: u64) -> Option<LedgerTime> {
        let Capacity::Bucket { fills_in, full_at } = self.capacity else { return None };
        let rate = RefillRate::new(self.size, fills_in);
        let empty_at = full_at.max(rate.sub_nanos(now)) - rate.full_refill_time();
        let at = rate.round_up(empty_at.saturating_add(rate.refill_time(amount)));
        Some(at.unwrap_or(LedgerTime::END))
    }

    /// When one call may start regardless of the reading. A window that is no longer than
    /// `max_pause` needs no such call, because every wait in that window ends soon enough.
    pub(crate) fn stops_until(&self, limit: &RateLimit) -> LedgerTime {
        if limit.window() > self.max_pause {
            self.changed_at + self.max_pause
        } else {
            LedgerTime::END
        }
    }

    pub(super) fn charge(&mut self, now: LedgerTime, amount: u32) {
        if amount == 0 {
            return;
        }
        self.changed_at = self.changed_at.max(now);
        match &mut self.capacity {
            Capacity::Window { left, .. } => *left = left.saturating_sub(amount.into()),
            Capacity::Bucket { fills_in, full_at } => {
                let rate = RefillRate::new(self.size, *fills_in);
                let from = rate.sub_nanos(now).max(*full_at);
                *full_at = from.saturating_add(rate.refill_time(amount.into()));
            }
        }
    }

    pub(super) fn refund(&mut self, amount: u32) {
        match &mut self.capacity {
            Capacity::Window { left, before_reset, .. } => {
                *left = left.saturating_add(amount.into()).min(self.size.get().into());
                *before_reset = before_reset.map(|shown| shown.saturating_add(amount));
            }
            Capacity::Bucket { fills_in, full_at } => {
                let time = RefillRate::new(self.size, *fills_in).refill_time(amount.into());
                *full_at = full_at.saturating_sub(time);
            }
        }
    }

    /// The approximate heap size in bytes.
    pub(super) const fn bytes(&self) -> usize {
        size_of::<Self>() + self.ignored.len() * size_of::<Ignored>()
    }

    /// The report for another ledger. That ledger treats an exhausted budget with a reset as
    /// confirmed by the platform, and sends no probes. So the report omits the reset if a shared
    /// budget is exhausted only by our estimate.
    pub(super) fn export(&self, limit: &RateLimit, now: LedgerTime) -> BudgetReport {
        let report = self.report(now);
        let leave = self.left_to_others(limit);
        let Capacity::Window { left, before_reset: Some(reported), others: 1.. } = self.capacity
        else {
            return report;
        };
        let is_estimate = left.saturating_sub_unsigned(leave) <= 0 && u64::from(reported) > leave;
        BudgetReport { resets_in: report.resets_in.filter(|_| !is_estimate), ..report }
    }

    pub(super) fn report(&self, now: LedgerTime) -> BudgetReport {
        let is_current = now < self.ends_at;
        BudgetReport {
            limit: self.size,
            remaining: is_current.then(|| u32::try_from(self.capacity(now)).unwrap_or(0)),
            age: now.saturating_since(self.read_at),
            resets_in: self.resets_at().filter(|_| is_current).map(|at| at.saturating_since(now)),
            fills_in: self.fills_in(),
            max_pause: self.max_pause,
        }
    }
}

impl BudgetReport {
    #[doc(hidden)]
    #[must_use]
    pub const fn new(limit: NonZeroU32, age: Duration, max_pause: Duration) -> Self {
        Self { limit, remaining: None, age, resets_in: None, fills_in: None, max_pause }
    }

    /// The count that is in force for a limit with this budget.
    #[must_use]
    pub fn count_of(&self, limit: &RateLimit) -> u32 {
        self.limit.get().min(limit.highest_count())
    }

    /// The part of the budget that a limit leaves to other programs.
    #[must_use]
    pub fn left_to_others(&self, limit: &RateLimit) -> u64 {
        left_to_others(limit, self.limit, self.fills_in.is_some())
    }

    /// The report as it would be this much later, if nothing was charged or refilled.
    pub(super) fn after(self, span: Duration) -> Self {
        let has_reset = self.resets_in.is_some_and(|left| left <= span);
        Self {
            remaining: self.remaining.filter(|_| !has_reset),
            age: self.age.saturating_add(span),
            resets_in: self.resets_in.filter(|_| !has_reset).map(|left| left.saturating_sub(span)),
            ..self
        }
    }

    /// The budget of a limit in another ledger, which has counted `used`.
    pub(super) fn restore(&self, limit: &RateLimit, now: LedgerTime, used: u64) -> Budget {
        let remaining = self.remaining.unwrap_or(0).min(self.limit.get());
        let capacity = match self.fills_in {
            Some(fills_in) => Capacity::bucket(self.limit, fills_in, now, remaining.into()),
            None => Capacity::Window {
                left: remaining.into(),
                others: (self.limit.get() - remaining)
                    .saturating_sub(used.try_into().unwrap_or(u32::MAX)),
                before_reset: self.resets_in.map(|_| remaining),
            },
        };
        let lasts = self.resets_in.unwrap_or(limit.span().saturating_sub(self.age));
        Budget {
            size: self.limit,
            capacity,
            read_at: now.saturating_sub(self.age),
            changed_at: now.saturating_sub(self.age),
            ends_at: now + self.remaining.map_or(Duration::ZERO, |_| lasts.min(limit.span())),
            max_pause: self.max_pause,
            authority: Authority::Restricts,
            ignored: Vec::new(),
        }
    }
}
