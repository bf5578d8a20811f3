//! When a connection must be polled again, and whether it can leave memory.

use std::time::Duration;

use super::{Now, RecentGrants, Throttle};
use crate::engine::cost::Cost;
use crate::engine::limiter::{Availability, RETRY_IF_IMPOSSIBLE};
use crate::engine::queue::Waiter;
use crate::engine::time::{LedgerTime, Timestamp};

/// A connection leaves memory when nothing was acquired for this long, unless something of it is
/// known only here.
const UNUSED_FOR: Duration = Duration::from_secs(10);

impl<T> Throttle<T> {
    /// When to call [`Throttle::poll`] again if nothing else happens before. `None` if no timer is
    /// needed, because a verdict is on its way or the connection is idle.
    #[must_use]
    pub fn next_wake(&self, now: Now) -> Option<Timestamp> {
        let slots = match (self.queue.first(), &self.in_flight, self.failover_grace) {
            (_, Some(_), _) => None,
            (_, None, Some(grace)) => Some(grace.ends_at()),
            (Some(first), None, None) => Some(now.local_time_of(self.ready_at(now, first))),
            (None, None, None) => {
                // A time that has passed must not be returned: an idle connection would wake
                // forever.
                Some(self.dispensable_at(now)).filter(|idle_at| *idle_at > now.local)
            }
        };
        let can_return = self.in_flight.is_none() && self.failover_grace.is_none();
        let spares = self.spares_end_at().filter(|_| can_return);
        [slots, spares, self.queue.next_expiry()].into_iter().flatten().min()
    }

    /// When the first waiter may get its slot.
    fn ready_at(&self, now: Now, first: &Waiter<T>) -> LedgerTime {
        let room_at = |cost| match self.limiter.check_for(now.ledger, cost, first.niceness) {
            Availability::Ready => now.ledger,
            Availability::NotBefore(at) => at,
            // Another limit may apply by then.
            Availability::Never => now.ledger + RETRY_IF_IMPOSSIBLE,
        };
        let mut ready = room_at(first.cost + self.held_before(now, first));
        if let Some((first_end, _)) = self.holds_end() {
            ready = ready.min(first_end.max(room_at(first.cost)));
        }
        let turn = self.pace.turn(&self.limiter, now.ledger, &|_| Cost::ZERO, first.niceness);
        let turn = turn.map(|(turn, _)| turn).unwrap_or_default();
        ready.max(turn).max(self.not_before_for(first.niceness))
    }

    /// Whether the connection can leave memory without losing anything but its recent grants.
    #[must_use]
    pub fn is_idle(&self, now: Now) -> bool {
        let has_no_work = self.queue.is_empty()
            && self.in_flight.is_none()
            && self.returns.is_empty()
            && self.spares.is_empty()
            && self.rejected_returns.is_empty()
            && self.failover_grace.is_none();
        has_no_work && self.dispensable_at(now) <= now.local
    }

    /// When the ledger's record of the charges is enough: when none counts, or when nothing was
    /// acquired for a while and all starts of its calls are reported.
    ///
    /// This node may apply an entry later than the connection learns of it. So what has freed slots
    /// is remembered for a while: a copy of the older record would have no room.
    fn dispensable_at(&self, now: Now) -> Timestamp {
        // Until the ledger learns of a start, it counts that charge for longer than the mirror.
        let unreported = self.unreported_starts.iter();
        let in_ledger = unreported.map(|start| self.limiter.counts_until(start.charge));
        let empty_at = now.local_time_of(in_ledger.fold(self.limiter.empty_at(), Ord::max));
        let unused_at = if self.start_tracker.is_empty() && self.unreported_starts.is_empty() {
            empty_at.min(self.last_acquire_at + UNUSED_FOR)
        } else {
            empty_at
        };
        let freed_at = self.freed_at.map(|at| now.local_time_of(at + UNUSED_FOR));
        let holds_end = self.holds_end().map(|(_, last)| last).unwrap_or_default();
        let only_here = self.pace.ends_at().max(holds_end);
        let only_here = (only_here > now.ledger).then(|| now.local_time_of(only_here));
        unused_at.max(freed_at.max(only_here).unwrap_or_default())
    }

    /// The recent grants, which outlive the connection in memory.
    pub const fn recent_grants_mut(&mut self) -> &mut RecentGrants {
        &mut self.recent_grants
    }

    /// Frees memory that is not needed before the next acquire, which then allocates it again.
    pub fn shrink(&mut self) {
        self.queue.shrink();
    }
}
