//! Widens the default delivery bound of a connection whose grants reach their workers too late.
//!
//! This is exponential backoff, as for a retransmission timeout. Without it, a worker that is always
//! slower than the bound would never start a call.

use std::time::Duration;

use crate::limiter::MAX_DELIVERY;
use crate::time::LedgerTime;

/// Each round of late grants multiplies the bound by this. A single stall then changes little, and
/// three rounds take the shortest default bound from 0.1 s to 6.4 s.
const STEP: u32 = 4;

/// This factor takes the shortest default bound beyond the longest allowed bound.
const MAX_FACTOR: u32 = 1024;

/// How long a wider bound outlasts the last grant that needed it. A worker may be away for this
/// long and still be served.
const KEPT_FOR: Duration = MAX_DELIVERY;

/// The factor of one connection's default delivery bounds.
#[derive(Debug, Default)]
pub(super) struct Widening {
    factor: u32,
    widened_at: LedgerTime,
    ends_at: LedgerTime,
}

impl Widening {
    #[inline]
    pub(super) fn factor(&self, now: LedgerTime) -> u32 {
        if now < self.ends_at { self.factor } else { 1 }
    }

    pub(super) const fn ends_at(&self) -> LedgerTime {
        self.ends_at
    }

    /// Notes that a grant has come back unused, which was charged at `charged_by` or earlier.
    /// Grants from before the last step say nothing about the present bound.
    pub(super) fn late_grant(&mut self, now: LedgerTime, charged_by: LedgerTime) {
        if charged_by >= self.widened_at {
            self.factor = (self.factor(charged_by) * STEP).min(MAX_FACTOR);
            (self.widened_at, self.ends_at) = (now, now + KEPT_FOR);
        }
    }

    /// Keeps a wider bound while calls start too late for half of the next narrower bound.
    #[inline]
    pub(super) fn call_started(&mut self, now: LedgerTime, age: Duration, bound: Duration) {
        if now < self.ends_at && age > bound / (2 * STEP) {
            self.ends_at = now + KEPT_FOR;
        }
    }
}
