//! Charges in a form that another ledger can take: amounts with their remaining times.
//!
//! Promises: an imported charge counts for at least as long as it had left at its export, and in
//! addition to the charges that the limiter has already.

use std::time::Duration;

use super::{LimitEntry, LimitState, Limiter};
use crate::hold::Places;
use crate::rate::{MAX_LIMITS, RateLimit};
use crate::time::{LedgerTime, LedgerTimeLine};

/// A window with more charges is divided into this many parts, each with one amount.
const PARTS: u32 = 127;

/// The most amounts of one exported limit: those of its parts, and that of its leases.
pub const MAX_COUNTED: usize = 130;

/// Units that leave a window together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Counted {
    /// The number of units or tokens.
    pub amount: u32,
    /// The time until one span after their calls. They leave a bucket earlier, as it leaks.
    pub remaining: Duration,
}

/// The charges that count against one limit.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LimitCharges {
    /// The limit.
    pub limit: RateLimit,
    /// The charges, oldest first.
    pub counted: Vec<Counted>,
}

impl Limiter {
    /// The charges that count at `now` against limits with a window of at least `min_window`.
    /// What leases allow counts as charged when they end.
    #[must_use]
    pub fn export(&self, now: LedgerTime, min_window: Duration) -> Vec<LimitCharges> {
        let of_entry = |entry: &LimitEntry| {
            let limit = entry.limit;
            let mut counted = coarse(entry.state.counted(&limit, now), limit.span());
            if limit.is_concurrent() {
                let amount = u32::try_from(self.held(now)).unwrap_or(u32::MAX);
                counted
                    .push(Counted { amount, remaining: self.held_until().saturating_since(now) });
            }
            if let Some(leases) = &self.reservation {
                counted.push(Counted::new(
                    leases.leased.units_of(&limit),
                    leases.until,
                    &limit,
                    now,
                ));
            }
            counted.retain(|units| units.amount > 0 && !units.remaining.is_zero());
            (!counted.is_empty()).then_some(LimitCharges { limit, counted })
        };
        let is_long = |entry: &&LimitEntry| entry.limit.window() >= min_window;
        self.all()
            .filter(|entry| !entry.is_provisional)
            .filter(is_long)
            .filter_map(of_entry)
            .collect()
    }

    /// Adds the charges of another ledger at `now`. Their limits apply as if the requests of those
    /// charges had declared them here. Each limit counts the charges of both ledgers.
    pub fn import(&mut self, charges: &[LimitCharges], now: LedgerTime) {
        let other = Self {
            entries: charges.iter().map(|charges| charges.entry(now)).collect(),
            ..Self::default()
        };
        // New limits inherit the charges made here before any others are added to those.
        let is_new = |new: &&LimitEntry| self.all().all(|own| own.limit != new.limit);
        let added: Vec<_> = (other.entries.iter().filter(is_new))
            .map(|new| LimitEntry {
                declared_at: new.declared_at,
                ..self.entry_of(&new.limit, now)
            })
            .collect();
        let mut entries = std::mem::take(&mut self.entries).into_vec();
        let mut replaced = std::mem::take(&mut self.replaced).into_vec();
        for entry in added {
            if entries.len() < MAX_LIMITS {
                entries.push(entry);
            } else if replaced.len() < MAX_LIMITS {
                replaced.push(entry);
            }
        }
        entries.sort_unstable_by_key(|entry| entry.limit);
        (self.entries, self.replaced) = (entries.into(), replaced.into());
        self.reserve_in_new_limits(now);
        // Their holders can neither renew nor end them here, so they stay until their leases end.
        let held = charges.iter().filter(|it| it.limit.is_concurrent()).flat_map(|it| &it.counted);
        if let Some(held) = held.filter(|it| it.amount > 0).max_by_key(|it| it.amount) {
            self.take_places(now, Places { count: held.amount, lease: held.remaining });
        }
        for entry in self.all_mut() {
            let limit = entry.limit;
            match charges.iter().find(|charges| charges.limit == limit) {
                Some(same) => {
                    entry.state.add_counted(&limit, &same.counted, now);
                    entry.declared_at = entry.declared_at.max(same.latest(now));
                    entry.is_provisional = false;
                }
                None => {
                    let inherited = other.entry_of(&limit, now).state.counted(&limit, now);
                    entry.state.add_counted(&limit, &inherited, now);
                }
            }
        }
    }
}

impl Counted {
    fn new(amount: u64, from: LedgerTime, limit: &RateLimit, now: LedgerTime) -> Self {
        // No limit is larger, so this amount blocks for as long as a larger one.
        let amount = u32::try_from(amount).unwrap_or(u32::MAX);
        Self { amount, remaining: (from + limit.span()).saturating_since(now) }
    }

    /// The time from which the units count. It is later if ledger time does not reach back so far.
    fn counts_from(self, limit: &RateLimit, now: LedgerTime) -> LedgerTime {
        (now + self.remaining).saturating_sub(limit.span())
    }
}

impl LimitCharges {
    /// The time of the latest charge, but not after `now`.
    fn latest(&self, now: LedgerTime) -> LedgerTime {
        // A quota's charges count in the period of the import, so its limit must last as long.
        let counted = self.counted.iter().filter(|_| self.limit.calendar().is_none());
        let times = counted.map(|units| units.counts_from(&self.limit, now));
        times.max().unwrap_or(now).min(now)
    }

    /// The limit with only these charges.
    fn entry(&self, now: LedgerTime) -> LimitEntry {
        let (limit, mut state) = (self.limit, LimitState::new(&self.limit));
        state.add_counted(&limit, &self.counted, now);
        LimitEntry {
            counts_since: LedgerTime::ZERO,
            is_operators: false,
            limit,
            declared_at: self.latest(now),
            is_provisional: false,
            reserved: 0,
            state,
        }
    }
}

impl LimitState<LedgerTimeLine> {
    /// The units that count at `now`, oldest first.
    fn counted(&self, limit: &RateLimit, now: LedgerTime) -> Vec<Counted> {
        match self {
            Self::Window(window) => (window.runs())
                .map(|(from, amount)| Counted::new(amount, from, limit, now))
                .filter(|units| !units.remaining.is_zero())
                .collect(),
            Self::Bucket(bucket) => {
                vec![Counted::new(bucket.used(now), bucket.counts_from().max(now), limit, now)]
            }
            Self::Quota(quota) => {
                let amount = u32::try_from(quota.used(now)).unwrap_or(u32::MAX);
                vec![Counted { amount, remaining: quota.empty_at().saturating_since(now) }]
            }
        }
    }

    fn add_counted(&mut self, limit: &RateLimit, counted: &[Counted], now: LedgerTime) {
        for units in counted.iter().filter(|_| !limit.is_concurrent()) {
            let from = units.counts_from(limit, now);
            match self {
                Self::Window(window) => window.charge_nonrefundable(now, from, units.amount),
                Self::Bucket(bucket) => bucket.charge(now, from, units.amount),
                Self::Quota(quota) => quota.charge(now, now, units.amount.into()),
            }
        }
    }
}

/// Merges the charges of each part of a window into the latest one, if there are too many.
fn coarse(mut counted: Vec<Counted>, span: Duration) -> Vec<Counted> {
    if counted.len() >= MAX_COUNTED {
        let part = |units: &Counted| {
            let part = units.remaining.as_nanos() * u128::from(PARTS) / span.as_nanos().max(1);
            part.min(PARTS.into())
        };
        counted.dedup_by(|later, earlier| {
            let is_same = part(later) == part(earlier);
            if is_same {
                *earlier =
                    Counted { amount: earlier.amount.saturating_add(later.amount), ..*later };
            }
            is_same
        });
    }
    counted
}
