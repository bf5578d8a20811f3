//! The part of each limit that is reserved for [leases](crate::accounting::allocation).
//!
//! A client makes the calls of a lease without acquiring slots, so the queue must leave capacity
//! for all that the leases allow. While a part of a limit is reserved, the queue has a limit of the
//! remaining units in the same window. A share that the leases give up counts as charged at that
//! moment, because the share's last calls may have just been made.
//!
//! The queue and the leases together stay within the limit, because a lease begins with nothing
//! saved up. Before the lease begins, only the queue makes calls, under the whole limit. Afterwards
//! the queue keeps to the rest of the limit, and the lease keeps to its rate and burst. A sliding
//! window gives a part to the leases only when the queue's charges have left that part. A bucket
//! may give a part immediately, because the queue's bucket then refills more slowly by what the
//! lease can call.

use std::num::NonZeroU32;
use std::ops::{Add, Sub};
use std::time::Duration;

use super::{Availability, LimitEntry, LimitState, Limiter, RETRY_IF_IMPOSSIBLE};
use crate::base::fault::Fault;
use crate::base::time::{LedgerTime, nanos_of};
use crate::model::cost::Cost;
use crate::model::rate::{Niceness, RateLimit};

/// One request, in the unit of [`Share`].
pub const MILLION: u64 = 1_000_000;

/// The calls that a client may make without acquiring slots: at most `burst + t · rate` in any span
/// `t`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Share {
    /// Requests per second, in millionths.
    pub rate: u64,
    /// Requests that may be made at once, in millionths.
    pub burst: u64,
}

impl Share {
    /// No calls.
    pub const ZERO: Self = Self { rate: 0, burst: 0 };

    /// The larger rate and the larger burst.
    #[must_use]
    pub fn max(self, other: Self) -> Self {
        Self { rate: self.rate.max(other.rate), burst: self.burst.max(other.burst) }
    }

    /// The smaller rate and the smaller burst.
    #[must_use]
    pub fn min(self, other: Self) -> Self {
        Self { rate: self.rate.min(other.rate), burst: self.burst.min(other.burst) }
    }

    /// The units of `limit` that such calls can take, rounded up.
    ///
    /// A call reaches the platform up to the start allowance and the guard after it was allowed.
    #[must_use]
    pub fn units_of(self, limit: &RateLimit) -> u64 {
        let rate = u128::from(self.rate);
        let burst = u128::from(self.burst);
        let within = |span: Duration| {
            (rate * u128::from(nanos_of(span))).div_ceil(Duration::from_secs(1).as_nanos())
        };
        let delay = delay_of(limit);
        let millionths = if limit.algorithm().is_bucket() {
            within(limit.period()).max(burst + within(delay))
        } else {
            burst + within(limit.period() + delay)
        };
        u64::try_from(millionths.div_ceil(MILLION.into())).unwrap_or(u64::MAX)
    }
}

/// How long after it was allowed a call may reach the platform. Zero for a limit with margins of
/// zero, because such a limit applies to the starts of calls.
pub(crate) fn delay_of(limit: &RateLimit) -> Duration {
    let is_immediate = limit.configured_delivery_bound().is_some_and(|bound| bound.is_zero());
    let allowance = if is_immediate { Duration::ZERO } else { limit.start_allowance() };
    allowance + limit.guard()
}

impl Add for Share {
    type Output = Self;

    /// Saturates.
    fn add(self, other: Self) -> Self {
        Self {
            rate: self.rate.saturating_add(other.rate),
            burst: self.burst.saturating_add(other.burst),
        }
    }
}

impl Sub for Share {
    type Output = Self;

    /// Not less than zero.
    fn sub(self, other: Self) -> Self {
        Self {
            rate: self.rate.saturating_sub(other.rate),
            burst: self.burst.saturating_sub(other.burst),
        }
    }
}

impl std::iter::Sum for Share {
    fn sum<I: Iterator<Item = Self>>(shares: I) -> Self {
        shares.fold(Self::ZERO, Add::add)
    }
}

/// What is reserved for leases.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Reservation {
    /// The sum of all leases.
    pub leased: Share,
    /// What the leases are about to have. The queue already leaves this capacity free.
    pub planned: Share,
    /// When the last lease ends.
    pub until: LedgerTime,
}

impl Reservation {
    /// The units of `limit` that the queue can't use.
    fn units_of(&self, limit: &RateLimit) -> u64 {
        self.leased.units_of(limit).max(self.planned.units_of(limit))
    }
}

impl LimitEntry {
    /// The units that are not reserved for leases.
    pub(super) fn unreserved(&self) -> u64 {
        self.count() - u64::from(self.reserved)
    }

    /// Returns `Ready` if a request of `cost` may be charged at `now`, and otherwise when it may. A
    /// request that needs the reserved units waits until the leases have ended.
    pub(super) fn check(
        &self,
        now: LedgerTime,
        cost: Cost,
        niceness: Niceness,
        leased_until: LedgerTime,
    ) -> Availability<LedgerTime> {
        let needed = self.needed_by(cost, niceness);
        let amount = self.amount(needed);
        if self.reserved > 0 && amount > self.unreserved() && !self.limit.is_exceeded_by(needed) {
            return Availability::NotBefore(leased_until.max(now + RETRY_IF_IMPOSSIBLE));
        }
        self.check_with_remainder(now, amount, self.excess_of(cost, niceness))
    }

    /// Leaves all but `units` to the queue.
    fn reserve(&mut self, units: u64, at: LedgerTime) {
        let count = self.limit.request_count().get();
        let reserved = u32::try_from(units).unwrap_or(u32::MAX).min(count);
        if reserved == self.reserved || !self.limit.is_window() || self.limit.is_following() {
            return;
        }
        self.reserved = reserved;
        // If no unit is left, the limiter does not check the state.
        let left = NonZeroU32::new(count - reserved).unwrap_or(NonZeroU32::MIN);
        let rest = self.limit.with_request_count(left);
        let mut state = LimitState::new(&rest);
        state.inherit(&rest, &self.state, at);
        self.state = state;
    }
}

impl Limiter {
    /// Returns a function that gives a limit the guard of leased calls. Their ends are not seen, so
    /// they count as steadily slow calls.
    pub(super) fn lease_guard(&self) -> impl Fn(RateLimit) -> RateLimit + use<> {
        let is_guarded = self.guards_every_limit;
        move |limit| if is_guarded { limit.with_steady_guard() } else { limit }
    }

    /// Replaces the reservation at `at`. What the leases have given up counts from then on.
    pub fn reserve(&mut self, at: LedgerTime, reservation: Option<Reservation>) {
        let previous = std::mem::replace(&mut self.reservation, reservation.map(Box::new));
        let leased = |of: Option<&Reservation>| of.map_or(Share::ZERO, |of| of.leased);
        let before = leased(previous.as_deref());
        let after = leased(reservation.as_ref());
        let guarded = self.lease_guard();
        for entry in self.entries.iter_mut().chain(&mut self.replaced) {
            let limit = guarded(entry.limit);
            entry.reserve(reservation.map_or(0, |of| of.units_of(&limit)), at);
            let given_up = before.units_of(&limit).saturating_sub(after.units_of(&limit));
            if !Fault::EndedLeaseForgotten.is_planted() {
                entry.state.charge_overage(at, u32::try_from(given_up).unwrap_or(u32::MAX));
            }
        }
    }

    /// Reserves the same in limits that were added.
    pub(super) fn reserve_in_new_limits(&mut self, now: LedgerTime) {
        let Some(reservation) = self.reservation.as_deref().copied() else { return };
        let guarded = self.lease_guard();
        for entry in self.entries.iter_mut().chain(&mut self.replaced) {
            entry.reserve(reservation.units_of(&guarded(entry.limit)), now);
        }
    }

    /// Ends the reservation if all leases have ended.
    pub(super) fn end_reservation(&mut self, now: LedgerTime) {
        if let Some(until) = self.reservation.as_ref().map(|of| of.until).filter(|at| *at <= now) {
            self.reserve(until, None);
        }
    }

    /// What is reserved for leases.
    #[must_use]
    pub fn reservation(&self) -> Option<&Reservation> {
        self.reservation.as_deref()
    }

    /// Whether the leases may have `total` together. In a sliding window, the queue's charges must
    /// first leave that part of the limit. In a bucket, the charges leak while the new leases save
    /// up their burst.
    #[must_use]
    pub fn can_lease(&self, now: LedgerTime, total: Share) -> bool {
        let guarded = self.lease_guard();
        self.entries.iter().all(|entry| {
            let count = u64::from(entry.limit.leasable_count());
            let charged =
                if entry.limit.algorithm().is_bucket() { 0 } else { entry.state.used(now) };
            total.units_of(&guarded(entry.limit)).saturating_add(charged) <= count
        })
    }
}
