//! The parts that the four bucket algorithms share: margins, refunds, and limit changes.
//!
//! With capacity C and T = 1 / rate, at most C + t · rate units reach the platform in any span `t`.
//! After a long idle time a request of up to C units is granted at once. A request can be granted
//! exactly at the time that [`Bucket::check`] returns, and not earlier. All four algorithms grant
//! at identical times. Rounding delays a grant by less than 1 ns (see [`super::refill_rate`]).
//!
//! **Margins.** A charge made at `s`, with a delivery bound `d` and the limit's guard `g`, arrives
//! in [s, s + d + g]. It is *tested* at `s` and *counts* from e = s + d + g on. In terms of GCRA:
//! it may be made if a ≤ C and TAT ≤ s + (C − a)T, and then TAT ← max(e, TAT) + aT. The other three
//! algorithms do the same in their own terms.
//!
//! Proof: take any span [x, y], the first charge (0) that may arrive at x or later, and the last
//! charge (n) that may arrive by y. After the first, TAT ≥ e₀ + a₀T ≥ x + a₀T. Each charge adds at
//! least its aT. So before the last, x + T·(a₀ + … + aₙ₋₁) ≤ TAT ≤ sₙ + (C − aₙ)T ≤ y + (C − aₙ)T.
//! Therefore T·(a₀ + … + aₙ) ≤ (y − x) + CT.
//!
//! What the margins cost: a burst of single calls is limited to C − rate·(d + g). With C = 1, the
//! interval between calls is T + d + g. The full rate is reached if (C − 1)T > d + g. All times are
//! ledger time. T is slightly longer than the limit's, because another clock may run slower
//! ([`crate::model::rate::RateLimit::period`]). Without margins this is the plain algorithm.
//!
//! **Starts.** When a call is known to have started at s + r with r < d, its charge counts from e =
//! s + r + g. The proof only requires that the call has arrived by e, so the TAT may be recomputed
//! with the earlier e. [`super::unconfirmed_charges`] keeps the state for that.
//!
//! **Default guards.** Until its report, a charge counts from up to half of the window ahead, and
//! the test above would leave only half of the capacity for a burst. So such a bucket is tested as
//! if its unconfirmed charges counted from the time of the test at the latest. With sₙ < e₀, the
//! proof then yields a₀ + … + aₙ ≤ C, which is allowed in any span. Calls in transit therefore take
//! their own units, and only delay the refill.
//!
//! **Refunds.** Units leak in the order in which they were charged. A refund is at most the part of
//! the charge that had not leaked when any later charge began to count. So it moves the TAT back by
//! at most as much as the charge moved it forward. The TAT is never earlier than if the charge had
//! been smaller from the beginning, and every grant made since would have been made then, too.
//!
//! **Limit changes.** The bucket knows since when it was never empty, and therefore how much was
//! charged since then. The new bucket counts these units as early as possible. It counts the units
//! that had not leaked at the last charge as late as possible. So it is at least as full as if it
//! had existed from the beginning. It starts at most full at the last charge, because a platform
//! that applies the new limit has refused the rest.

use std::borrow::Cow;
use std::time::Duration;

use super::availability::Availability;
use super::fill_level::{AlgorithmState, FillLevel};
use super::recent_charges::RecentCharges;
use super::refill_rate::{RefillRate, SubNanos};
use super::sliding_window::SlidingWindow;
use super::unconfirmed_charges::UnconfirmedCharges;
use crate::base::time::{Moment, TimeLine};

/// A bucket on time line `L`: at most `capacity + t · rate` units in any span `t`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(bound = ""))]
pub struct Bucket<L: TimeLine> {
    rate: RefillRate,
    guard: Duration,
    /// The time of the latest charge. An earlier `now` is treated as this time.
    charged_at: Moment<L>,
    level: FillLevel<L>,
    /// The latest charges, beginning with the first one without a reported start.
    unconfirmed: Option<Box<UnconfirmedCharges<L>>>,
    recent: RecentCharges<L>,
}

impl<L: TimeLine> Bucket<L> {
    /// An empty bucket.
    pub(super) const fn new(
        rate: RefillRate,
        guard: Duration,
        algorithm: AlgorithmState<L>,
    ) -> Self {
        let level = FillLevel { algorithm, busy_since: Moment::ZERO, counts_from: Moment::ZERO };
        Self {
            rate,
            guard,
            charged_at: Moment::ZERO,
            level,
            unconfirmed: None,
            recent: RecentCharges::new(),
        }
    }

    /// The units that may be charged at `now`.
    #[must_use]
    pub fn available(&self, now: Moment<L>) -> u64 {
        let now = now.max(self.charged_at);
        let level = self.level_at(now);
        let spare =
            self.rate.sub_nanos(now).saturating_sub(level.algorithm.conforms_at(self.rate, 0));
        if spare >= self.rate.full_refill_time() {
            self.rate.capacity()
        } else {
            self.rate.units_within(spare)
        }
    }

    /// Whether `amount` may be charged at `now`, or else when. Zero may always be charged.
    #[must_use]
    pub fn check(&self, now: Moment<L>, amount: u64) -> Availability<Moment<L>> {
        if amount == 0 {
            return Availability::Ready;
        }
        if amount > self.rate.capacity() {
            return Availability::Never;
        }
        let now = now.max(self.charged_at);
        let level = self.level_for(now, amount, Duration::ZERO);
        let conforms_at = level.algorithm.conforms_at(self.rate, amount);
        if conforms_at <= self.rate.sub_nanos(now) {
            return Availability::Ready;
        }
        // Past the end of the time line.
        self.rate.round_up(conforms_at).map_or(Availability::Never, Availability::NotBefore)
    }

    /// A lower bound for the time at which `amount` can be charged when `ahead` units are charged
    /// before it. `None` if `amount` exceeds the capacity.
    #[must_use]
    pub fn earliest(&self, now: Moment<L>, ahead: u64, amount: u64) -> Option<Moment<L>> {
        self.earliest_after_reports(now, ahead, amount, Duration::ZERO)
    }

    /// As [`Bucket::earliest`], if the awaited reports take `guard` off their charges.
    pub(super) fn earliest_after_reports(
        &self,
        now: Moment<L>,
        ahead: u64,
        amount: u64,
        guard: Duration,
    ) -> Option<Moment<L>> {
        if amount > self.rate.capacity() {
            return None;
        }
        let now = now.max(self.charged_at);
        // A request of 0 is served together with the last unit before it.
        let (ahead, amount) = match (ahead, amount) {
            (0, 0) => return Some(now),
            (ahead, 0) => (ahead - 1, 1),
            (ahead, amount) => (ahead, amount),
        };
        let total = ahead.saturating_add(amount);
        let level = self.level_for(now, total, guard);
        let mut conforms_at = level.algorithm.conforms_at(self.rate, amount);
        if ahead > 0 {
            // The units ahead count from now plus the guard or later. Their delivery bound is not
            // known yet. With a default guard, they do not delay a burst within the capacity.
            let is_burst = !guard.is_zero() && total <= self.rate.capacity();
            let ahead_from = if is_burst { now } else { now + self.guard };
            let tolerance =
                self.rate.full_refill_time().saturating_sub(self.rate.refill_time(amount));
            let unless_busy = self.rate.sub_nanos(ahead_from).saturating_sub(tolerance);
            conforms_at = conforms_at.max(unless_busy).saturating_add(self.rate.refill_time(ahead));
        }
        Some(self.rate.round_up(conforms_at).unwrap_or(Moment::from_nanos(u64::MAX)).max(now))
    }

    /// The unconfirmed charges, if they have a default guard.
    fn guarded(&self) -> Option<&UnconfirmedCharges<L>> {
        self.unconfirmed.as_deref().filter(|unconfirmed| unconfirmed.is_guarded())
    }

    /// The level against which a charge is tested at `now`.
    fn level_at(&self, now: Moment<L>) -> Cow<'_, FillLevel<L>> {
        match self.guarded().filter(|_| self.level.counts_from > now) {
            Some(guarded) => Cow::Owned(guarded.level_at(self.rate, now)),
            None => Cow::Borrowed(&self.level),
        }
    }

    /// See [`UnconfirmedCharges::level_for`].
    fn level_for(&self, now: Moment<L>, amount: u64, guard: Duration) -> Cow<'_, FillLevel<L>> {
        match self.guarded().filter(|_| self.level.counts_from > now) {
            Some(guarded) => Cow::Owned(guarded.level_for(self.rate, now, amount, guard)),
            None => Cow::Borrowed(&self.level),
        }
    }

    /// As [`Bucket::charge`], for calls with a default guard, which [`Bucket::report`] shortens.
    pub(super) fn charge_unreported(&mut self, now: Moment<L>, from: Moment<L>, amount: u32) {
        if amount > 0 {
            let after_level = || Box::new(UnconfirmedCharges::after(self.level.clone()));
            self.unconfirmed.get_or_insert_with(after_level).begin_guarding();
            self.charge(now, from, amount);
        }
    }

    /// Counts `amount`. Its call starts by `from`. The caller has checked that it is available.
    pub fn charge(&mut self, now: Moment<L>, from: Moment<L>, amount: u32) {
        self.add(now, from, amount.into(), amount.into());
    }

    /// Counts `amount` from `now` on. It can't be refunded.
    pub(super) fn charge_nonrefundable(&mut self, now: Moment<L>, amount: u32) {
        self.add(now, now, amount.into(), 0);
    }

    /// Adds units that can't be refunded, until at least `fill` units count at `now`.
    ///
    /// They go before the charges with a default guard. Behind those, they would not leak until the
    /// guards have ended, and a smaller bucket would inherit them in full.
    pub(super) fn fill_to(&mut self, now: Moment<L>, fill: u64) {
        let used = self.used(now);
        let guarded = self.unconfirmed.as_deref_mut().filter(|charges| charges.is_guarded());
        let Some(guarded) = guarded else {
            let lacking = fill.saturating_sub(used);
            return self.charge_nonrefundable(now, lacking.try_into().unwrap_or(u32::MAX));
        };
        // More than the capacity would only repeat the guards, which these charges keep.
        let fill = fill.min(self.rate.capacity());
        if used < fill {
            self.charged_at = self.charged_at.max(now);
            let from = self.charged_at + self.guard;
            let added = guarded.fill_before(self.rate, self.charged_at, from, fill);
            self.recent.record(now, added, 0);
            self.recompute_level(self.charged_at);
        }
    }

    fn add(&mut self, now: Moment<L>, from: Moment<L>, amount: u64, refundable: u64) {
        if amount == 0 {
            return;
        }
        self.charged_at = self.charged_at.max(now);
        let earliest = self.charged_at + self.guard;
        let from = from.max(self.charged_at) + self.guard;
        if from > earliest && self.unconfirmed.is_none() {
            self.unconfirmed = Some(Box::new(UnconfirmedCharges::after(self.level.clone())));
        }
        if let Some(unconfirmed) = &mut self.unconfirmed {
            unconfirmed.record(self.rate, self.charged_at, now, from, amount);
        }
        if self.guarded().is_some() {
            // Recording may have merged two charges.
            self.recompute_level(self.charged_at);
        } else {
            self.level.charge(self.rate, self.charged_at, from, amount);
        }
        self.recent.record(now, amount, refundable);
        let rate = self.rate;
        let level = self.drained_at().saturating_sub(self.rate.sub_nanos(self.charged_at));
        self.recent.prune_while(|after| level <= rate.refill_time(after));
    }

    /// Counts the charge made at `charged_at` from `from` on, if that is earlier than before,
    /// because its call has started. Does nothing if the charge is not among the latest ones.
    pub fn record_start(&mut self, charged_at: Moment<L>, from: Moment<L>) {
        self.report(self.charged_at, charged_at, from);
    }

    /// As [`Bucket::record_start`], for a report that arrives at `now`.
    pub(super) fn report(&mut self, now: Moment<L>, charged_at: Moment<L>, from: Moment<L>) {
        if let Some(unconfirmed) = &mut self.unconfirmed {
            unconfirmed.record_start(charged_at, from + self.guard);
            self.recompute_level(now);
        }
    }

    /// Recomputes the level after a change to one of the unconfirmed charges.
    fn recompute_level(&mut self, now: Moment<L>) {
        if let Some(unconfirmed) = &mut self.unconfirmed {
            self.level = unconfirmed.level(self.rate);
            if unconfirmed.fold_started(self.rate, now) {
                self.unconfirmed = None;
            }
        }
    }

    /// Refunds up to `amount` of the charge made at exactly `charged_at`. Returns the refunded
    /// units: fewer if a part was refunded before or has leaked.
    ///
    /// Units that leaked after the last charge may be refunded as well. That changes nothing,
    /// because no other charge has used them.
    pub fn refund(&mut self, charged_at: Moment<L>, amount: u32) -> u32 {
        let Some(found) = self.recent.find(charged_at, amount.into()) else {
            return 0;
        };
        let left = match self.guarded() {
            Some(guarded) => guarded.refundable(self.rate, charged_at, found.charged_after),
            None => self.level.left_before(self.rate, found.charged_after),
        };
        let refunded = u64::from(amount).min(found.refundable).min(left);
        self.recent.refund(found, refunded);
        match &mut self.unconfirmed {
            Some(unconfirmed) => {
                unconfirmed.refund(self.rate, charged_at, refunded);
                self.recompute_level(self.charged_at);
            }
            None => self.level.refund(self.rate, refunded),
        }
        u32::try_from(refunded).unwrap_or(amount)
    }

    fn drained_at(&self) -> SubNanos {
        self.level.drained_at(self.rate)
    }

    /// When no charge counts. [`Moment::ZERO`] if there is none.
    #[must_use]
    pub fn empty_at(&self) -> Moment<L> {
        self.rate.round_up(self.drained_at()).unwrap_or(Moment::from_nanos(u64::MAX))
    }

    /// The units that have not leaked at `now`, rounded up.
    #[must_use]
    pub fn used(&self, now: Moment<L>) -> u64 {
        let now = now.max(self.charged_at);
        self.level_at(now).charged_since(self.rate, now)
    }

    /// At least the units that were charged to count from `moment` or later. These are the units
    /// that leak after `moment`, because units leak in order.
    pub(super) fn charged_since(&self, moment: Moment<L>) -> u64 {
        self.level.charged_since(self.rate, moment)
    }

    /// The start and the amount of one charge that would leave an empty bucket as this one is.
    pub(super) fn as_one_charge(&self, now: Moment<L>) -> (Moment<L>, u64) {
        let amount = self.used(now);
        let from =
            self.rate.round_up(self.drained_at().saturating_sub(self.rate.refill_time(amount)));
        (from.map_or(now, |from| from.saturating_sub(self.guard)), amount)
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> usize {
        size_of::<Self>()
            + self.recent.bytes()
            + self.unconfirmed.as_ref().map_or(0, |unconfirmed| unconfirmed.bytes())
    }

    /// The latest time from which a charge counts.
    pub(super) const fn counts_from(&self) -> Moment<L> {
        self.level.counts_from
    }

    /// This bucket after the charges of a window, at their original times.
    pub(super) fn replaying_window(mut self, window: &SlidingWindow<L>) -> Self {
        self.level.busy_since =
            window.runs().next().map_or(self.level.busy_since, |(from, _)| from + self.guard);
        for (from, amount) in window.runs() {
            self.level.count(self.rate, from + self.guard, amount);
        }
        self.drop_excess();
        self
    }

    /// This bucket after what another bucket was charged since it was last empty.
    ///
    /// With charges `aⱼ` that count from `eⱼ`, this bucket drains at the latest `eⱼ + T·(aⱼ + …)`.
    /// The other bucket only knows that `aⱼ + …` leak between `eⱼ` and the time at which it is
    /// empty. The maximum is at one of two ends: all units from the first time on, or the units
    /// left at the last time from there on. Counting these two parts yields the later one.
    ///
    /// Unconfirmed charges with a default guard stay unconfirmed, so that their reports still
    /// count.
    pub(super) fn replaying_bucket(mut self, other: &Self) -> Self {
        let later = self.guard.saturating_sub(other.guard);
        let level = other.guarded().map_or(&other.level, UnconfirmedCharges::before);
        let all = level.charged_since(other.rate, level.busy_since);
        let last = level.charged_since(other.rate, level.counts_from);
        self.level.busy_since = level.busy_since + later;
        for (from, amount) in
            [(level.busy_since, all.saturating_sub(last)), (level.counts_from, last)]
        {
            if amount > 0 {
                self.level.count(self.rate, from + later, amount);
            }
        }
        self.drop_excess();
        if let Some(guarded) = other.guarded() {
            self.unconfirmed = Some(Box::new(guarded.moved_after(self.level.clone(), later)));
            self.recompute_level(other.charged_at);
        }
        self
    }

    /// Drops the units above the capacity.
    fn drop_excess(&mut self) {
        let full = self
            .rate
            .sub_nanos(self.level.counts_from)
            .saturating_add(self.rate.full_refill_time());
        self.level
            .algorithm
            .refund(self.rate, self.rate.units_within(self.drained_at().saturating_sub(full)));
    }

    /// Merges two accounts of the same charges: takes the one that is empty later, with the longest
    /// busy time of both.
    pub(super) fn merge(&mut self, other: Self) {
        if other.drained_at() <= 0 {
            return;
        }
        if self.drained_at() <= 0 {
            *self = other;
            return;
        }
        let busy_since = self.level.busy_since.min(other.level.busy_since);
        let counts_from = self.level.counts_from.max(other.level.counts_from);
        if other.drained_at() > self.drained_at() {
            *self = other;
        }
        self.level.busy_since = busy_since;
        self.level.counts_from = counts_from;
    }
}
