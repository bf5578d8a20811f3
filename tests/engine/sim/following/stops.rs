//! Watches the connection with the long window, whose stated limits always have room. So a wait in
//! which its owner has nothing to propose is the work of a reading, and must end with `max_pause`.

use std::time::Duration;

use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::scheduling::shard::QueuePage;
use turnstile_engine::scheduling::throttle::{Cause, CauseKind};

use super::scenario::{SHORT_PAUSE, has_long_window};
use crate::sim::clock::{Moment, nanos};
use crate::sim::world::World;

/// The wait for a probe, and one tick of the ledger.
const TOLERANCE: Duration = Duration::from_secs(2);

/// For how long the holder of a ticket keeps its room.
const KEPT_FOR: Duration = Duration::from_secs(6);

/// A time without a reading in which requests wait.
#[derive(Debug, Clone, Copy)]
pub struct Stop {
    since: (Moment, LedgerTime),
    /// The owner's node, and the numbers of events on the connection and of disruptions.
    circumstances: (usize, usize, u64),
}

/// A lowered bucket does not know how much of its `up_to` is left. So its probe waits for a refill,
/// which begins only when the guard of the last call has ended.
fn wait_for_up_to(cause: &Cause) -> Duration {
    let Some(limit) = cause.limit else { return Duration::ZERO };
    let has_up_to = limit.follow().is_some_and(|follow| follow.up_to.is_some());
    let is_lowered = cause.count_in_force.is_some_and(|count| count < limit.request_count());
    if has_up_to && is_lowered && limit.algorithm().is_bucket() {
        limit.delayed_guard()
    } else {
        Duration::ZERO
    }
}

impl World {
    pub(super) fn watch_stops(&mut self) {
        let connection = self.scenario.connections.iter().position(has_long_window).unwrap();
        let Some((n, cause)) = self.first_waiter(connection) else {
            self.platform.stops.remove(&connection);
            return;
        };
        self.recorder.coverage.following.waits += u64::from(cause.kind == CauseKind::Budget);
        let node = &self.nodes[n];
        let history = &self.recorder.connections[connection];
        let events = history.charges.len() + history.events.len();
        let circumstances = (n, events, self.recorder.disruptions);
        let new = Stop { since: (self.now, node.ledger.now()), circumstances };
        let stop = self.platform.stops.entry(connection).or_insert(new);
        if stop.circumstances != circumstances {
            *stop = new;
        }
        // Ledger time stands still while the cluster has no leader.
        let lasts =
            (self.now - stop.since.0).min(nanos(new.since.1.saturating_since(stop.since.1)));
        let kept_for = if self.scenario.has_jobs { KEPT_FOR } else { Duration::ZERO };
        let allowed = SHORT_PAUSE + TOLERANCE + kept_for + wait_for_up_to(&cause);
        if lasts > nanos(allowed) && node.proposer.is_idle() {
            let key = &history.connection.key;
            let since = stop.since.0;
            let what = format!("{key}: stopped from {since} to {} ns: {cause}", self.now);
            self.platform.stopped.get_or_insert(what);
        }
    }

    /// The owner's node, and why its first request waits, unless a fault or an operator is why.
    fn first_waiter(&self, connection: usize) -> Option<(usize, Cause)> {
        let key = &self.scenario.connections[connection].key;
        let leader = self.living().find(|&n| self.nodes[n].log.leads())?;
        let n = self.index_of(self.nodes[leader].ring.owner(key)?.node);
        let shard = &self.nodes[n].shards[self.shard_of(n, key)?];
        if shard.waiters() == 0 || self.nodes[n].is_stopped {
            return None;
        }
        let first = QueuePage { offset: 0, count: 1 };
        let cause = shard.queue_report(self.local(n), key, first, None)?.waiters.pop()?.cause;
        let excuses = [CauseKind::Pause, CauseKind::Failover, CauseKind::SilentCaller];
        (!excuses.contains(&cause.kind)).then_some((n, cause))
    }
}
