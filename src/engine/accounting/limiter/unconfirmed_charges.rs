//! The latest charges of a bucket, until their calls are known to have started. A reported start
//! lets a charge count earlier.
//!
//! The level of a bucket depends on the times from which its charges count, in their order. So this
//! keeps the level before the first charge without a reported start, and all charges since.
//! When a start is reported, the level is recomputed from there.
//!
//! It keeps at most [`MAX_UNCONFIRMED`] charges. Older ones count from their latest allowed start.
//!
//! Charges with a default guard are **guarded**: each stays here until its calls have certainly
//! arrived, because the bucket tests calls in transit differently. If there are too many guarded
//! charges, two neighbours are merged, and count from the later of their times.

use std::collections::VecDeque;
use std::time::Duration;

use super::fill_level::FillLevel;
use super::refill_rate::RefillRate;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::{Moment, TimeLine};

/// Calls start within milliseconds. The bound keeps later charges cheap when a report was lost.
const MAX_UNCONFIRMED: usize = 32;

#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(bound = ""))]
struct UnconfirmedCharge<L: TimeLine> {
    stamp: Moment<L>,
    charged_at: Moment<L>,
    from: Moment<L>,
    amount: u64,
    has_started: bool,
}

/// In the order in which they were made.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(bound = ""))]
pub(super) struct UnconfirmedCharges<L: TimeLine> {
    before: FillLevel<L>,
    charges: VecDeque<UnconfirmedCharge<L>>,
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<20>"))]
    is_guarded: bool,
}

impl<L: TimeLine> UnconfirmedCharges<L> {
    /// No charges yet, after the level `before`.
    pub(super) const fn after(before: FillLevel<L>) -> Self {
        Self { before, charges: VecDeque::new(), is_guarded: false }
    }

    /// The same charges after another level, each counting from this much `later`.
    pub(super) fn moved_after(&self, before: FillLevel<L>, later: Duration) -> Self {
        let mut moved = Self { before, ..self.clone() };
        for charge in &mut moved.charges {
            charge.from = charge.from + later;
        }
        moved
    }

    pub(super) const fn before(&self) -> &FillLevel<L> {
        &self.before
    }

    pub(super) const fn is_guarded(&self) -> bool {
        self.is_guarded
    }

    pub(super) const fn begin_guarding(&mut self) {
        self.is_guarded = true;
    }

    /// Adds a charge that was made at `charged_at` and is identified by `stamp`.
    pub(super) fn record(
        &mut self,
        rate: RefillRate,
        charged_at: Moment<L>,
        stamp: Moment<L>,
        from: Moment<L>,
        amount: u64,
    ) {
        self.charges.push_back(UnconfirmedCharge {
            stamp,
            charged_at,
            from,
            amount,
            has_started: false,
        });
        if self.charges.len() <= MAX_UNCONFIRMED {
            return;
        }
        if self.is_guarded && self.charges.front().is_some_and(|first| first.from > charged_at) {
            self.merge_neighbours();
        } else {
            self.fold_first(rate);
        }
    }

    /// Merges the two neighbours that together cover the shortest time. No charge therefore grows
    /// to cover much more time than the others.
    fn merge_neighbours(&mut self) {
        let times = self.charges.iter().map(|charge| charge.charged_at);
        let spans =
            times.clone().zip(times.skip(2)).map(|(first, end)| end.saturating_since(first));
        let Some((index, _)) = spans.enumerate().min_by_key(|(_, span)| *span) else { return };
        if let Some(second) = self.charges.remove(index + 1)
            && let Some(first) = self.charges.get_mut(index)
        {
            first.from = first.from.max(second.from);
            first.amount = first.amount.saturating_add(second.amount);
            // The report of one charge proves nothing about the other.
            first.has_started = true;
        }
    }

    /// Records that the call of a charge has started. The charge counts from `from` on, if that is
    /// earlier.
    pub(super) fn record_start(&mut self, stamp: Moment<L>, from: Moment<L>) {
        if let Some(charge) = self.charges.iter_mut().find(|charge| charge.stamp == stamp)
            && !(self.is_guarded && charge.has_started)
        {
            charge.from = charge.from.min(from);
            charge.has_started = true;
        }
    }

    /// The index of a charge, or of the charge into which it was merged.
    fn position(&self, stamp: Moment<L>) -> Option<usize> {
        let merged = || self.charges.iter().rposition(|charge| charge.stamp < stamp);
        let own = self.charges.iter().position(|charge| charge.stamp == stamp);
        if self.is_guarded { own.or_else(merged) } else { own }
    }

    fn total(&self) -> u64 {
        self.charges.iter().map(|charge| charge.amount).sum()
    }

    /// The most that can be refunded of a charge, after which at most `later` units were charged.
    /// The level is recomputed after a refund, so the charges here restrict no refund.
    pub(super) fn refundable(&self, rate: RefillRate, stamp: Moment<L>, later: u64) -> u64 {
        match self.position(stamp).and_then(|index| self.charges.get(index)) {
            Some(charge) => charge.amount,
            None => self.before.left_before(rate, later.saturating_sub(self.total())),
        }
    }

    /// Raises the level before these charges, so that at least `fill` units count at `now` together
    /// with them. Returns the added units, which count from `from` on.
    pub(super) fn fill_before(
        &mut self,
        rate: RefillRate,
        now: Moment<L>,
        from: Moment<L>,
        fill: u64,
    ) -> u64 {
        // Behind even one new unit, the charges that have leaked already count again.
        let counted = self.before.charged_since(rate, now).saturating_add(self.total());
        let added = fill.saturating_sub(counted).max(1);
        self.before.charge(rate, now, from, added);
        added
    }

    /// Refunds `amount` of a charge.
    pub(super) fn refund(&mut self, rate: RefillRate, stamp: Moment<L>, amount: u64) {
        match self.position(stamp).and_then(|index| self.charges.get_mut(index)) {
            Some(charge) => charge.amount = charge.amount.saturating_sub(amount),
            None => self.before.refund(rate, amount),
        }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> usize {
        size_of::<Self>() + self.charges.len() * size_of::<UnconfirmedCharge<L>>()
    }

    /// The level after all charges.
    pub(super) fn level(&self, rate: RefillRate) -> FillLevel<L> {
        self.level_with(rate, |charge| charge.from)
    }

    /// The level if no charge counted from later than `now`.
    pub(super) fn level_at(&self, rate: RefillRate, now: Moment<L>) -> FillLevel<L> {
        self.level_with(rate, |charge| charge.from.min(now))
    }

    /// The level that decides when, from `now` on, `amount` passes the test of [`Self::level_at`].
    /// The last charges that fit into the bucket together with `amount` never delay it. Awaited
    /// reports are expected to take `guard` off their charges.
    pub(super) fn level_for(
        &self,
        rate: RefillRate,
        now: Moment<L>,
        amount: u64,
        guard: Duration,
    ) -> FillLevel<L> {
        let mut needed = self.total().saturating_add(amount);
        self.level_with(rate, |charge| {
            let fits = needed <= rate.capacity();
            needed -= charge.amount;
            let is_awaited = !charge.has_started && charge.from > now;
            let from = if is_awaited { charge.from.saturating_sub(guard) } else { charge.from };
            if fits { from.min(now) } else { from }
        })
    }

    /// The level after all charges, each of which counts from the time that `from_of` returns.
    fn level_with(
        &self,
        rate: RefillRate,
        mut from_of: impl FnMut(&UnconfirmedCharge<L>) -> Moment<L>,
    ) -> FillLevel<L> {
        let mut level = self.before.clone();
        for charge in &self.charges {
            charge.add_to(&mut level, rate, from_of(charge));
        }
        level
    }

    /// Moves the started charges at the front into the level before, guarded ones only if they
    /// count at `now`. Returns whether none is left.
    pub(super) fn fold_started(&mut self, rate: RefillRate, now: Moment<L>) -> bool {
        let is_guarded = self.is_guarded;
        let is_final = |charge: &UnconfirmedCharge<L>| {
            charge.amount == 0 || charge.has_started && (!is_guarded || charge.from <= now)
        };
        while self.charges.front().is_some_and(is_final) {
            self.fold_first(rate);
        }
        self.charges.is_empty()
    }

    fn fold_first(&mut self, rate: RefillRate) {
        if let Some(charge) = self.charges.pop_front() {
            charge.add_to(&mut self.before, rate, charge.from);
        }
    }
}

impl<L: TimeLine> UnconfirmedCharge<L> {
    fn add_to(&self, level: &mut FillLevel<L>, rate: RefillRate, from: Moment<L>) {
        if self.amount > 0 {
            level.charge(rate, self.charged_at, from, self.amount);
        }
    }
}
