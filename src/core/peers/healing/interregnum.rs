//! The time between two clusters, in which no lease runs out. Healing takes longer than most
//! leases, so a node then renews holds by itself.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::engine::healing::RECENT;
use crate::engine::time::Timestamp;

/// Until when a node counts as between two clusters. It outlives the node's runs.
#[derive(Debug, Clone, Default)]
pub(crate) struct Interregnum(Arc<AtomicU64>);

impl Interregnum {
    /// A finding lapses by itself, so a process that was paused does not act on it.
    pub(super) fn record(&self, now: Timestamp, is_between_clusters: bool) {
        let until = if is_between_clusters { now + RECENT } else { Timestamp::ZERO };
        self.0.store(until.as_nanos(), Ordering::Release);
    }

    pub(crate) fn lasts(&self, now: Timestamp) -> bool {
        now.as_nanos() < self.0.load(Ordering::Acquire)
    }
}
