//! Recent grants of connections that have left memory. A request that is sent again must find its
//! grant for as long as its slot counts, which may be a week.

use super::{ReplyChannel, Shard};
use crate::engine::key::ConnectionKey;
use crate::engine::throttle::{Now, RecentGrants};
use crate::engine::time::Timestamp;

/// The recent grants of one connection.
#[derive(Debug)]
pub(super) struct Remembered {
    pub grants: RecentGrants,
    /// When it is due in [`Shard::wakes`].
    pub wakes_at: Timestamp,
}

impl<T: ReplyChannel> Shard<T> {
    /// Removes an idle connection from memory, but not its recent grants.
    pub(super) fn unload_idle(&mut self, now: Now, key: &ConnectionKey) {
        let grants = self.recent_grants(key).map(std::mem::take).unwrap_or_default();
        self.unload(key);
        self.remember(now, key, grants);
    }

    fn remember(&mut self, now: Now, key: &ConnectionKey, grants: RecentGrants) {
        if grants.is_empty() {
            return;
        }
        let wakes_at = now.local_time_of(grants.next_expiry());
        self.wakes.insert((wakes_at, key.clone()));
        self.remembered.insert(key.clone(), Remembered { grants, wakes_at });
    }

    /// Forgets the expired grants of a connection that is not in memory, or all if it has moved.
    pub(super) fn forget_grants(&mut self, now: Now, key: &ConnectionKey) {
        let Some(Remembered { mut grants, wakes_at }) = self.remembered.remove(key) else { return };
        self.wakes.remove(&(wakes_at, key.clone()));
        if self.ring.owner(key) == Some(self.id) {
            grants.prune(now.ledger);
            self.remember(now, key, grants);
        }
    }

    /// The recent grants of a connection, whether or not it is in memory.
    pub(super) fn recent_grants(&mut self, key: &ConnectionKey) -> Option<&mut RecentGrants> {
        match self.connections.get_mut(key) {
            Some(connection) => Some(connection.throttle.recent_grants_mut()),
            None => self.remembered.get_mut(key).map(|remembered| &mut remembered.grants),
        }
    }
}
