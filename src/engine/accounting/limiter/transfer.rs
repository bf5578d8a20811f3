//! Charges in a form that another ledger can take: amounts with their remaining times.
//!
//! Promises: an imported charge counts for at least the time that remained at its export, and in
//! addition to the charges that the limiter already has. The charge's limit applies for as long as
//! it would have applied in the exporting ledger.

use std::time::Duration;

use super::{BudgetReport, LimitEntry, LimitState, Limiter};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::{LedgerTime, LedgerTimeLine};
use crate::model::hold::ConcurrencySlots;
use crate::model::rate::{MAX_LIMITS, RateLimit, WINDOW_RANGE};

/// A window with more charges is divided into this many parts, each with one amount.
const PARTS: u32 = 127;

/// The most amounts of one exported limit: those of its parts, and that of its leases.
pub const MAX_COUNTED: usize = 130;

/// The longest remaining time of a charge: the longest window, and its margins.
pub const MAX_REMAINING: Duration = WINDOW_RANGE.end().saturating_add(Duration::from_hours(24));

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
    /// `None` in an export of a previous release. The limit then applies until its charges have
    /// expired.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<15>"))]
    pub standing: Option<Standing>,
    /// Set if the limit follows its platform, and has had a reading.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<17>"))]
    pub budget: Option<BudgetReport>,
}

/// Whether a limit applies, and for how long. A limit that was raised, replaced or deleted still
/// has charges, but must not block any request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Standing {
    /// The time until the limit is dropped, unless a request or a policy states it again.
    pub lapses_in: Duration,
    /// Whether the limit only counts charges, and applies again the next time that it is stated.
    pub is_replaced: bool,
}

impl Limiter {
    /// The charges that count at `now` against limits with a window of at least `min_window`, and
    /// all holds. What leases allow counts as charged when they end.
    #[must_use]
    pub fn export(&self, now: LedgerTime, min_window: Duration) -> Vec<LimitCharges> {
        // An operator's limit returns with its policy, if that still exists.
        let applying = self.entries.iter().map(|entry| (entry, entry.is_operators));
        let all = applying.chain(self.replaced.iter().map(|entry| (entry, true)));
        let is_long = |limit: &RateLimit| limit.window() >= min_window;
        let listed = all.filter(|(entry, _)| is_long(&entry.limit) || entry.limit.is_concurrent());
        let listed = listed.map(|(entry, is_replaced)| LimitCharges {
            limit: entry.limit,
            counted: self.counted(entry, now),
            standing: Some(Standing {
                lapses_in: entry.expires_at().saturating_since(now),
                is_replaced,
            }),
            budget: entry.budget().map(|budget| budget.export(&entry.limit, now)),
        });
        let mut listed: Vec<_> = listed.collect();
        // Holds outlast their limit. If that limit is gone, export the holds under a limit that has
        // lapsed.
        if self.held(now) > 0
            && !listed.iter().any(|charges| charges.limit.is_concurrent())
            && let Ok(limit) = RateLimit::concurrent(1)
        {
            let standing = Some(Standing { lapses_in: Duration::ZERO, is_replaced: true });
            let counted = self.lapses(&limit, now);
            listed.push(LimitCharges { limit, counted, standing, budget: None });
        }
        // Empty limits are listed beside others, whose charges they would otherwise inherit.
        let matters = |charges: &LimitCharges| {
            !charges.counted.is_empty()
                || is_long(&charges.limit) && !charges.is_replaced() && !charges.has_lapsed()
        };
        if listed.iter().any(matters) { listed } else { Vec::new() }
    }

    /// What counts against a limit at `now`, oldest first.
    fn counted(&self, entry: &LimitEntry, now: LedgerTime) -> Vec<Counted> {
        let limit = entry.limit;
        if limit.is_concurrent() {
            return self.lapses(&limit, now);
        }
        let mut counted = if let (LimitState::Bucket(bucket), 0) = (&entry.state, entry.reserved) {
            let (from, amount) = bucket.as_one_charge(now);
            vec![Counted::new(amount, from, &limit, now)]
        } else {
            // Beside leases, a bucket leaks more slowly than it will after an import.
            entry.state.counted(&limit, now)
        };
        counted = coarse(counted, limit.span());
        if let Some(leases) = &self.reservation {
            let guarded = self.lease_guard();
            let units = leases.leased.units_of(&guarded(limit));
            counted.push(Counted::new(units, leases.until, &limit, now));
        }
        counted.retain(|units| units.amount > 0 && !units.remaining.is_zero());
        counted
    }

    /// The holds at `now`, each with the rest of its lease.
    fn lapses(&self, limit: &RateLimit, now: LedgerTime) -> Vec<Counted> {
        let lapses = self.holds.iter().flat_map(|holds| holds.lapses()).filter(|(at, _)| *at > now);
        coarse(lapses.map(|(end, amount)| Counted::until(end, amount, now)).collect(), limit.span())
    }

    /// Adds the charges of another ledger at `now`. Their limits apply as if the requests of those
    /// charges had declared them here. Each limit counts the charges of both ledgers.
    pub fn import(&mut self, charges: &[LimitCharges], now: LedgerTime) {
        let other = Self {
            entries: charges.iter().map(|charges| charges.entry(now)).collect(),
            ..Self::default()
        };
        // A new limit inherits the charges of this ledger before the imported charges are added.
        let is_new = |new: &&LimitCharges| self.all().all(|own| own.limit != new.limit);
        let added: Vec<_> = (charges.iter().filter(is_new))
            .map(|new| {
                let declared_at = new.declared_at(now);
                (LimitEntry { declared_at, ..self.entry_of(&new.limit, now) }, new.is_replaced())
            })
            .collect();
        let mut entries = std::mem::take(&mut self.entries).into_vec();
        let mut replaced = std::mem::take(&mut self.replaced).into_vec();
        for (entry, is_replaced) in added {
            let lists = if is_replaced {
                [&mut replaced, &mut entries]
            } else {
                [&mut entries, &mut replaced]
            };
            if let Some(list) = lists.into_iter().find(|list| list.len() < MAX_LIMITS) {
                list.push(entry);
            }
        }
        entries.sort_unstable_by_key(|entry| entry.limit);
        self.entries = entries.into();
        self.replaced = replaced.into();
        self.reserve_in_new_limits(now);
        self.import_holds(charges, now);
        for entry in self.all_mut() {
            let limit = entry.limit;
            match charges.iter().find(|charges| charges.limit == limit) {
                Some(same) => {
                    same.add_to(entry, now);
                    if !same.is_replaced() {
                        if entry.is_provisional && same.standing.is_some() {
                            // The limit has not applied so far.
                            entry.declared_at = LedgerTime::ZERO;
                        }
                        entry.declared_at = entry.declared_at.max(same.declared_at(now));
                        entry.is_provisional = false;
                    }
                }
                None => {
                    let inherited = other.entry_of(&limit, now).state.counted(&limit, now);
                    entry.state.add_counted(&limit, &inherited, now);
                }
            }
        }
    }

    /// Imports the holds. Their holders can neither renew nor end them in this ledger, so each hold
    /// stays until its lease ends.
    fn import_holds(&mut self, charges: &[LimitCharges], now: LedgerTime) {
        let lists = charges.iter().filter(|charges| charges.limit.is_concurrent());
        // Each of these limits lists all holds.
        if let Some(held) = lists.clone().find(|charges| charges.standing.is_some()) {
            let longest = held.counted.iter().map(|units| units.remaining);
            let lease = longest.fold(held.limit.window(), Duration::max);
            for units in held.counted.iter().filter(|units| units.amount > 0) {
                let began_at = (now + units.remaining).saturating_sub(lease);
                self.take_concurrency_slots(
                    began_at,
                    ConcurrencySlots { count: units.amount, lease },
                );
            }
            return;
        }
        let held = lists.flat_map(|charges| &charges.counted);
        if let Some(held) = held.filter(|units| units.amount > 0).max_by_key(|units| units.amount) {
            self.take_concurrency_slots(
                now,
                ConcurrencySlots { count: held.amount, lease: held.remaining },
            );
        }
    }
}

impl Counted {
    fn until(end: LedgerTime, amount: u64, now: LedgerTime) -> Self {
        // No limit is larger than `u32::MAX`, so that amount blocks for as long as a larger amount
        // would.
        let amount = u32::try_from(amount).unwrap_or(u32::MAX);
        Self { amount, remaining: end.saturating_since(now) }
    }

    fn new(amount: u64, from: LedgerTime, limit: &RateLimit, now: LedgerTime) -> Self {
        Self::until(from + limit.span(), amount, now)
    }

    /// The time from which the units count. It is later if ledger time does not reach back so far.
    fn counts_from(self, limit: &RateLimit, now: LedgerTime) -> LedgerTime {
        (now + self.remaining).saturating_sub(limit.span())
    }
}

impl LimitCharges {
    /// The charges as they would have been exported this much later.
    #[must_use]
    pub fn after(mut self, span: Duration) -> Self {
        for units in &mut self.counted {
            units.remaining = units.remaining.saturating_sub(span);
        }
        self.counted.retain(|units| !units.remaining.is_zero());
        if let Some(standing) = &mut self.standing {
            standing.lapses_in = standing.lapses_in.saturating_sub(span);
        }
        self.budget = self.budget.map(|budget| budget.after(span));
        self
    }

    fn has_lapsed(&self) -> bool {
        self.standing.is_some_and(|standing| standing.lapses_in.is_zero())
    }

    fn is_replaced(&self) -> bool {
        self.standing.is_some_and(|standing| standing.is_replaced)
    }

    /// When the limit was stated last. Without a standing, the time of the latest charge.
    fn declared_at(&self, now: LedgerTime) -> LedgerTime {
        if let Some(Standing { lapses_in, .. }) = self.standing {
            return (now + lapses_in).saturating_sub(self.limit.span()).min(now);
        }
        // A quota's charges count in the period of the import, so its limit must last as long.
        let counted = self.counted.iter().filter(|_| self.limit.calendar().is_none());
        let times = counted.map(|units| units.counts_from(&self.limit, now));
        times.max().unwrap_or(now).min(now)
    }

    fn add_to(&self, entry: &mut LimitEntry, now: LedgerTime) {
        // The charges need the count under which they were made.
        if let Some(budget) = self.budget.filter(|_| self.limit.is_following())
            && entry.budget().is_none()
        {
            let used = self.counted.iter().map(|units| u64::from(units.amount)).sum();
            entry.set_budget(budget.restore(&self.limit, now, used), now);
        }
        let state = &mut entry.state;
        // In an export of a previous release, the charges of a bucket leak only from the import on.
        let (LimitState::Bucket(bucket), Some(_)) = (&mut *state, self.standing) else {
            return state.add_counted(&self.limit, &self.counted, now);
        };
        for units in &self.counted {
            let from = units.counts_from(&self.limit, now);
            bucket.charge(from.min(now), from, units.amount);
        }
    }

    /// The limit with only these charges.
    fn entry(&self, now: LedgerTime) -> LimitEntry {
        let mut entry = LimitEntry {
            counts_since: LedgerTime::ZERO,
            is_operators: false,
            has_callers_headroom: false,
            limit: self.limit,
            declared_at: self.declared_at(now),
            is_provisional: false,
            reserved: 0,
            state: LimitState::new(&self.limit),
            budget: None,
        };
        self.add_to(&mut entry, now);
        entry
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
            Self::Quota(quota) => vec![Counted::until(quota.empty_at(), quota.used(now), now)],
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

/// If there are too many charges, merges the charges of each part of the window into that part's
/// latest charge.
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
