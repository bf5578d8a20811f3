//! Connections with requests that are skipped while their sessions are silent.

use super::{ReplyChannel, Shard};
use crate::engine::key::ConnectionKey;
use crate::engine::time::Timestamp;

impl<T: ReplyChannel> Shard<T> {
    /// Queues suspended requests again if their sessions have responded.
    pub fn requeue_suspended(&mut self, local: Timestamp) {
        self.sweeps.has_session_returned = true;
        self.sweep_suspended(self.ledger_clock.now(local));
    }

    /// Updates the set of connections with suspended requests.
    pub(super) fn track_suspended(&mut self, key: &ConnectionKey, has_suspended: bool) {
        if has_suspended {
            if !self.suspended.contains(key) {
                self.suspended.insert(key.clone());
            }
        } else if !self.suspended.is_empty() {
            self.suspended.remove(key);
        }
    }
}
