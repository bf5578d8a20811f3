//! The kinds of limits: windows, calendar quotas, and concurrency limits.

use std::time::Duration;

use super::RateLimit;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::model::calendar::{Cycle, Period, TimeZone};
use crate::model::cost::Cost;
use crate::model::follow::PackedFollow;
use crate::model::hold::{DEFAULT_LEASE, LEASE_RANGE};
use crate::model::invalid::InvalidInput;

/// The kind of a limit, which decides when a charge stops counting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) enum Kind {
    /// One window after the call.
    #[default]
    Window,
    /// At the end of the period.
    Calendar(Cycle),
    /// At the end of the call. The limit's window is the lease.
    Concurrent,
    /// As `Window`, for a limit that follows its platform. Following is a kind instead of a field,
    /// so that all other limits keep the layout in which programs have saved them.
    #[cfg_attr(
        feature = "serde",
        serde(serialize_with = "Since::<17>::variant", deserialize_with = "Since::<17>::content")
    )]
    FollowingWindow(PackedFollow),
    /// As `Calendar`, for a limit that follows its platform.
    #[cfg_attr(
        feature = "serde",
        serde(serialize_with = "Since::<17>::variant", deserialize_with = "Since::<17>::content")
    )]
    FollowingCalendar((Cycle, PackedFollow)),
}

impl RateLimit {
    /// A calendar quota: at most `request_count` units in each hour, day or month of a time zone.
    ///
    /// ```
    /// # use turnstile_engine::model::calendar::{Period, TimeZone};
    /// # use turnstile_engine::model::rate::RateLimit;
    /// let daily = RateLimit::per(10_000, Period::Day, TimeZone::named("America/Los_Angeles")?)?;
    /// assert_eq!(daily.to_string(), "10000 per calendar day in America/Los_Angeles");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// [`InvalidInput::ZeroCount`] if the count is 0.
    pub fn per(request_count: u32, period: Period, zone: TimeZone) -> Result<Self, InvalidInput> {
        let kind = Kind::Calendar((period, zone));
        Ok(Self { kind, ..Self::new(request_count, period.length())? })
    }

    /// At most `max` calls in flight. Each call takes one concurrency slot, whatever its cost, from
    /// its grant until its end. The lease is 30 s.
    ///
    /// # Errors
    /// [`InvalidInput::ZeroConcurrent`] if `max` is 0.
    pub fn concurrent(max: u32) -> Result<Self, InvalidInput> {
        let limit = Self::new(max, DEFAULT_LEASE).map_err(|_| InvalidInput::ZeroConcurrent)?;
        Ok(Self { kind: Kind::Concurrent, ..limit })
    }

    /// The same limit on concurrent calls with another lease (1 s to 3,600 s): the time after which
    /// a concurrency slot is free again, unless its holder renews the lease.
    ///
    /// # Errors
    /// [`InvalidInput`] if the lease is outside its range, or the limit is of another kind.
    pub fn with_lease(self, lease: Duration) -> Result<Self, InvalidInput> {
        if !self.is_concurrent() {
            return Err(self.has_no("lease"));
        }
        if !LEASE_RANGE.contains(&lease) {
            return Err(InvalidInput::LeaseOutOfRange { lease });
        }
        Ok(Self { window: lease.into(), ..self })
    }

    /// The period and the time zone, if this is a calendar quota.
    #[must_use]
    pub const fn calendar(&self) -> Option<(Period, TimeZone)> {
        match self.kind {
            Kind::Calendar(cycle) | Kind::FollowingCalendar((cycle, _)) => Some(cycle),
            Kind::Window | Kind::FollowingWindow(_) | Kind::Concurrent => None,
        }
    }

    /// The lease, if this is a limit on concurrent calls.
    #[must_use]
    pub const fn lease(&self) -> Option<Duration> {
        if self.is_concurrent() { Some(self.window()) } else { None }
    }

    /// Whether this is a limit on concurrent calls.
    #[must_use]
    pub const fn is_concurrent(&self) -> bool {
        matches!(self.kind, Kind::Concurrent)
    }

    /// Whether this is a rolling window or a bucket.
    #[must_use]
    pub const fn is_window(&self) -> bool {
        matches!(self.kind, Kind::Window | Kind::FollowingWindow(_))
    }

    /// The part of a cost that this limit counts. A concurrency limit counts holds instead.
    pub(crate) const fn amount_of(&self, cost: Cost) -> u64 {
        if self.is_concurrent() { 0 } else { cost.along(self.dimension) }
    }

    /// The error for an option that belongs to another kind of limit.
    #[doc(hidden)]
    pub const fn has_no(&self, option: &'static str) -> InvalidInput {
        let kind = match self.kind {
            Kind::Window | Kind::FollowingWindow(_) => "a window",
            Kind::Calendar(_) | Kind::FollowingCalendar(_) => "a calendar quota",
            Kind::Concurrent => "a limit on concurrent calls",
        };
        InvalidInput::NotForKind { option, kind }
    }
}
