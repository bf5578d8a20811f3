//! Connections in memory: each is copied from the ledger when it is first used.

use super::{MAX_GRACE, NodeView, QUIET_PERIOD, QUIET_PERIOD_AFTER_MOVE, ReplyChannel, Shard};
use crate::engine::grant::{Epoch, LogIndex};
use crate::engine::key::ConnectionKey;
use crate::engine::limiter::Limiter;
use crate::engine::throttle::{FailoverGrace, Now, Throttle};
use crate::engine::time::{LedgerTime, Timestamp};

/// A connection in memory.
#[derive(Debug)]
pub(super) struct LoadedConnection<T> {
    pub throttle: Throttle<T>,
    /// Whether it moves to another owner as soon as its proposal in flight is answered.
    pub is_leaving: bool,
    /// When it is due in [`Shard::wakes`]. This may be earlier than necessary, never later.
    pub wakes_at: Option<Timestamp>,
    /// The stamp of the newest entry that was applied when its limiter was copied.
    pub copied_at: LedgerTime,
    /// The epoch of the ring that it follows.
    pub epoch: Epoch,
    /// The version of the policies that it follows.
    pub policies_at: LogIndex,
    /// Whether it is in [`Shard::waiting`].
    pub is_waiting: bool,
}

impl<T: ReplyChannel> Shard<T> {
    /// Loads a connection from the ledger unless it is in memory. Returns false if there are too
    /// many connections.
    pub(super) fn load(&mut self, now: Now, key: &ConnectionKey, view: &impl NodeView) -> bool {
        if self.connections.contains_key(key) {
            return true;
        }
        let (limiter, copied_at) = view.limiter(key);
        let limiter = match limiter {
            Ok(limiter) => limiter,
            Err(tracked) if tracked >= self.max_keys => return false,
            Err(_) => Limiter::default(),
        };
        if view.loaded() >= self.max_keys {
            return false;
        }
        let is_open = |until: Option<Timestamp>| until.is_some_and(|at| at > now.local);
        let has_moved =
            is_open(self.move_grace_until) && self.former_ring.owner(key) != Some(self.id);
        let quiet_period = if has_moved {
            Some(QUIET_PERIOD_AFTER_MOVE)
        } else {
            is_open(self.respawn_grace_until).then_some(QUIET_PERIOD)
        };
        let grace = quiet_period.map(|quiet| FailoverGrace::starting(now.local, quiet, MAX_GRACE));
        let mut throttle = match grace {
            Some(grace) => Throttle::taken_over(limiter, grace),
            None => Throttle::new(limiter),
        }
        .with_policy(self.policies.effective_limits(key).map(|(_, limits)| limits.clone()));
        let missed =
            self.unapplied.iter().filter(|(of, change)| of == key && change.stamp > copied_at);
        missed.for_each(|(_, change)| change.apply_to(&mut throttle));
        let remembered = self.remembered.remove(key);
        let (wakes_at, grants) = remembered.map(|of| (of.wakes_at, of.grants)).unzip();
        *throttle.recent_grants_mut() = grants.unwrap_or_default();
        let policies_at = self.policies.changed_at();
        let connection = LoadedConnection {
            throttle,
            is_leaving: false,
            wakes_at,
            copied_at,
            epoch: self.ring.epoch(),
            policies_at,
            is_waiting: false,
        };
        self.connections.insert(key.clone(), Box::new(connection));
        true
    }

    /// Removes a connection from memory.
    pub(super) fn unload(&mut self, key: &ConnectionKey) {
        let Some(connection) = self.connections.remove(key) else { return };
        self.deferred -= connection.throttle.deferred();
        self.track_suspended(key, false);
        if connection.is_waiting {
            self.waiting.remove(key);
        }
        if let Some(at) = connection.wakes_at {
            self.wakes.remove(&(at, key.clone()));
        }
    }
}
