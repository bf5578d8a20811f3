//! The sort key of a request among the requests of the same niceness.

use crate::base::time::LedgerTime;
use crate::model::grant::ArrivalNumber;

/// The first position that is an owner's own arrival number.
const FIRST_NUMBERED: u64 = 1 << 63;

/// Lower positions are served first. Requests with the same ticket share a position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueuePosition(u64);

impl QueuePosition {
    /// The position before all other positions.
    pub const FIRST: Self = Self(0);

    /// The position behind all other positions.
    pub const LAST: Self = Self(u64::MAX);

    /// How many of `count` evenly spread positions from `first` to `last` are before this position.
    #[must_use]
    pub fn rank_among(self, first: Self, last: Self, count: usize) -> usize {
        let part = self.0.saturating_sub(first.0);
        let whole = last.0.saturating_sub(first.0).max(1);
        let rank = u128::from(part) * count.saturating_sub(1) as u128 / u128::from(whole);
        usize::try_from(rank).unwrap_or(count)
    }

    /// The position of a request with this number, which first arrived at `since`.
    ///
    /// A request with a previous owner's ticket has no number. Such requests arrived before this
    /// owner had the connection, so they come before all numbered requests, in the order of their
    /// arrival.
    #[must_use]
    pub fn of(arrival: ArrivalNumber, since: LedgerTime) -> Self {
        if arrival == ArrivalNumber::NONE {
            Self(since.as_nanos().min(FIRST_NUMBERED - 1))
        } else {
            Self(FIRST_NUMBERED | arrival.get())
        }
    }
}
