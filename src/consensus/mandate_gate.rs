//! Until when this node may stamp log entries: see [`crate::engine::healing`].

use std::sync::atomic::{AtomicU64, Ordering};

use crate::engine::time::Timestamp;

/// The end of this node's mandate, as the committer reads it for every entry.
#[derive(Debug)]
pub(crate) struct MandateGate {
    until: AtomicU64,
    /// When the first mandate of this run began. Zero if there was none, or none is needed.
    opened_at: AtomicU64,
}

impl Default for MandateGate {
    /// A node that does not heal needs no mandate.
    fn default() -> Self {
        Self { until: Timestamp::END.as_nanos().into(), opened_at: 0.into() }
    }
}

impl MandateGate {
    /// Sets the end of the mandate. `None` closes the gate.
    pub(crate) fn set(&self, now: Timestamp, until: Option<Timestamp>) {
        if until.is_some() && self.opened_at() == Timestamp::ZERO {
            self.opened_at.store(now.as_nanos(), Ordering::Release);
        }
        self.until.store(until.unwrap_or(Timestamp::ZERO).as_nanos(), Ordering::Release);
    }

    pub(crate) fn is_open(&self, now: Timestamp) -> bool {
        now.as_nanos() < self.until.load(Ordering::Acquire)
    }

    /// Ledger time stands still until this moment. Otherwise the hold of an heir would pass while
    /// the former cluster may still grant.
    pub(super) fn opened_at(&self) -> Timestamp {
        Timestamp::from_nanos(self.opened_at.load(Ordering::Acquire))
    }
}
