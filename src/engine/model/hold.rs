//! Holds. A hold is one call's use of a concurrency slot, while the call is in flight.
//!
//! A hold begins with the charge of its grant. The hold lasts until it is ended, or until
//! its lease runs out without a renewal.

use std::num::NonZeroU8;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::base::time::LedgerTime;
use crate::model::ids::GrantNumber;

/// The lease of a concurrency limit that states no lease.
pub const DEFAULT_LEASE: Duration = Duration::from_secs(30);

/// The allowed length of a lease.
pub const LEASE_RANGE: RangeInclusive<Duration> =
    Duration::from_secs(1)..=Duration::from_secs(3600);

/// Identifies a hold, in its connection and in each of its scopes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct HoldId {
    /// The stamp of the hold's charge. Only one owner has numbered the grants of that charge.
    pub stamp: LedgerTime,
    /// The number of the hold's grant.
    pub grant: GrantNumber,
}

/// One concurrency slot that is held, as far as a limiter knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct HeldConcurrencySlot {
    /// The stamp of the slot's charge.
    pub stamp: LedgerTime,
    /// The number of the slot's grant, if the limiter knows that number.
    pub grant: Option<GrantNumber>,
    /// When the slot's lease runs out.
    pub until: LedgerTime,
}

/// The concurrency slots that one charge has taken from a connection or a scope.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename = "Places"))]
pub struct ConcurrencySlots {
    /// The number of slots, one for each call.
    pub count: u32,
    /// For how long each slot is held without a renewal.
    pub lease: Duration,
}

/// The concurrency slots that return to the ledger together with unused slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename = "ReturnedPlaces"))]
pub enum ReturnedConcurrencySlots {
    /// The returned slots include no concurrency slot.
    #[default]
    None,
    /// This many concurrency slots that no request has received. Only stored logs have this:
    /// see `SlotReturn::unused`.
    Unused(u32),
    /// The concurrency slot of the grant with this number.
    Of(GrantNumber),
}

impl ReturnedConcurrencySlots {
    /// The ids of the holds whose ends free these concurrency slots of the charge at `stamp`. Slots
    /// that no request has received get grant numbers that no owner ever draws.
    pub fn ids(self, stamp: LedgerTime) -> impl Iterator<Item = HoldId> {
        let (last, count) = match self {
            Self::None => (0, 0),
            Self::Unused(count) => (u64::MAX, count.into()),
            Self::Of(grant) => (grant.get(), 1),
        };
        (0..count).map(move |back| HoldId { stamp, grant: GrantNumber::from_wire(last - back) })
    }
}

/// What the holder of a grant must know about its hold. The type is small, because every grant
/// contains a field for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HoldTerms {
    lease_millis: u32,
    accounts: NonZeroU8,
}

impl HoldTerms {
    /// The terms of a grant with these leases: first the lease in the connection, then the lease in
    /// each scope. `None` if the grant has no concurrency slot in any of these accounts.
    pub fn of(leases: impl IntoIterator<Item = Option<Duration>>) -> Option<Self> {
        let held = (0..u8::BITS).zip(leases).filter_map(|(bit, lease)| Some((bit, lease?)));
        let (accounts, shortest) = held.fold((0, Duration::MAX), |(bits, least), (bit, lease)| {
            (bits | 1 << bit, least.min(lease))
        });
        Self::new(shortest, accounts)
    }

    /// The terms with the values of [`Self::lease`] and [`Self::accounts`].
    #[must_use]
    pub fn new(lease: Duration, accounts: u8) -> Option<Self> {
        let lease_millis = u32::try_from(lease.as_millis()).unwrap_or(u32::MAX);
        Some(Self { lease_millis, accounts: NonZeroU8::new(accounts)? })
    }

    /// The shortest lease of the grant's concurrency slots.
    #[must_use]
    pub fn lease(self) -> Duration {
        Duration::from_millis(self.lease_millis.into())
    }

    /// The accounts in which the grant has a concurrency slot. Bit 0 stands for the connection, and
    /// bit N for the Nth scope.
    #[must_use]
    pub const fn accounts(self) -> u8 {
        self.accounts.get()
    }

    /// Selects the accounts in which the grant has a concurrency slot. `all` lists the connection,
    /// and then the scopes.
    pub fn select<T>(self, all: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
        let is_held = move |(bit, _): &(u32, T)| self.accounts.get() >> bit & 1 == 1;
        (0..u8::BITS).zip(all).filter(is_held).map(|(_, account)| account)
    }
}
