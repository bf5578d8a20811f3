//! Changes of a connection's limiter that no waiting request has caused: adjustments and leases.

use crate::engine::ledger::AdjustmentOutcome;
use crate::engine::limiter::Reservation;
use crate::engine::throttle::Throttle;
use crate::engine::time::LedgerTime;

/// A change that the ledger has made to the limiter of a connection, with its stamp.
#[derive(Debug, Clone, Copy)]
pub(super) enum LimiterChange {
    Adjusted(LedgerTime, AdjustmentOutcome),
    Reserved(LedgerTime, Option<Reservation>),
}

impl LimiterChange {
    /// Whether a copy of the ledger at this stamp lacks the change.
    pub(super) fn is_after(&self, copied_at: LedgerTime) -> bool {
        let (Self::Adjusted(stamp, _) | Self::Reserved(stamp, _)) = self;
        *stamp > copied_at
    }

    pub(super) fn apply_to<T>(&self, throttle: &mut Throttle<T>) {
        match self {
            Self::Adjusted(stamp, outcome) => throttle.adjusted(*stamp, outcome),
            Self::Reserved(stamp, reservation) => throttle.reserve(*stamp, *reservation),
        }
    }
}
