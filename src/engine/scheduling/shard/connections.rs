//! The connections that a shard has in memory, with their totals, indexes and timers.
//!
//! Promises: the totals are the sums over all connections. A connection that leaves memory leaves
//! every index. The recent grants of an idle connection are retained until the connection is loaded
//! again.

use std::collections::BTreeSet;
use std::mem;

use super::ownership::Ownership;
use super::retained::RetainedGrants;
use super::wakes::Wakes;
use crate::accounting::ledger::Policies;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::grant::{Epoch, LogIndex};
use crate::model::key::ConnectionKey;
use crate::model::key_map::KeyMap;
use crate::scheduling::throttle::{Effect, Now, RecentGrants, Throttle};

/// The most deferred requests that a shard knows, over all connections: about 70 MB. Further
/// requests get their tickets, but estimates do not count them.
const MAX_DEFERRED: usize = 250_000;

/// A connection in memory.
#[derive(Debug)]
pub(super) struct LoadedConnection<T> {
    throttle: Throttle<T>,
    /// Whether the connection moves to another owner as soon as its proposal in flight is answered.
    is_leaving: bool,
    /// The stamp of the newest entry that was applied when the limiter was copied.
    copied_at: LedgerTime,
    /// The epoch of the ring by which the connection's owner was last checked.
    epoch: Epoch,
    /// The version of the policies that were last applied to the connection.
    policies_at: LogIndex,
    /// The connection's timer in [`Connections::wakes`], which may be earlier than necessary, but
    /// never later.
    wakes_at: Option<Timestamp>,
    /// Whether the connection is in [`Connections::waiting`].
    is_waiting: bool,
}

impl<T> LoadedConnection<T> {
    pub(super) const fn new(
        throttle: Throttle<T>,
        copied_at: LedgerTime,
        epoch: Epoch,
        policies_at: LogIndex,
    ) -> Self {
        Self {
            throttle,
            is_leaving: false,
            copied_at,
            epoch,
            policies_at,
            wakes_at: None,
            is_waiting: false,
        }
    }

    pub(super) const fn throttle(&self) -> &Throttle<T> {
        &self.throttle
    }

    #[inline]
    pub(super) const fn throttle_mut(&mut self) -> &mut Throttle<T> {
        &mut self.throttle
    }

    #[inline]
    pub(super) const fn is_leaving(&self) -> bool {
        self.is_leaving
    }

    pub(super) const fn copied_at(&self) -> LedgerTime {
        self.copied_at
    }

    /// Whether the connection's owner was checked against the shard's current ring.
    #[inline]
    pub(super) fn is_checked_against(&self, ownership: &Ownership) -> bool {
        self.epoch == ownership.epoch()
    }

    /// Checks whether a new ring has moved the connection. Returns `true` only for the first check
    /// that finds the move.
    ///
    /// A connection that has moved away and back in the meantime stays. The throttle still knows
    /// what was granted here, and the ledger knows what was charged elsewhere.
    #[inline]
    pub(super) fn check_ownership(&mut self, key: &ConnectionKey, ownership: &Ownership) -> bool {
        if self.is_checked_against(ownership) {
            return false;
        }
        self.epoch = ownership.epoch();
        let has_moved = !ownership.owns(key);
        !mem::replace(&mut self.is_leaving, has_moved) && has_moved
    }

    /// Whether the policies have changed since this connection was last used.
    pub(super) fn lags_behind(&self, policies: &Policies) -> bool {
        self.policies_at != policies.changed_at()
    }

    /// Applies the policy of this connection, if it has changed.
    #[inline]
    pub(super) fn apply_policies(
        &mut self,
        now: Now,
        key: &ConnectionKey,
        policies: &Policies,
        effects: &mut Vec<Effect<T>>,
    ) {
        if self.policies_at == policies.changed_at() {
            return;
        }
        self.policies_at = policies.changed_at();
        self.throttle.set_calendar(policies.calendar());
        self.throttle.reopen(policies.reopened_at());
        self.throttle.apply_scope_policies(now, key, policies);
        let policy = policies.effective_policy(key).map(|(_, policy)| policy);
        if self.throttle.policy() != policy {
            self.throttle.set_policy(now, policy.cloned(), effects);
        }
    }
}

/// All connections of one shard that take memory.
#[derive(Debug)]
pub(super) struct Connections<T> {
    /// Boxed, because most slots of the map are empty or hold idle connections.
    loaded: KeyMap<Box<LoadedConnection<T>>>,
    /// No key is in both maps.
    retained: RetainedGrants,
    /// How many requests wait.
    waiters: usize,
    /// How many deferred requests are known.
    deferred: usize,
    /// How many scopes are in memory.
    scopes: usize,
    wakes: Wakes,
    waiting: BTreeSet<ConnectionKey>,
    suspended: BTreeSet<ConnectionKey>,
}

impl<T> Connections<T> {
    pub(super) fn new() -> Self {
        let loaded = KeyMap::new();
        let retained = RetainedGrants::new();
        Self {
            loaded,
            retained,
            waiters: Default::default(),
            deferred: Default::default(),
            scopes: Default::default(),
            wakes: Default::default(),
            waiting: Default::default(),
            suspended: Default::default(),
        }
    }

    #[inline]
    pub(super) const fn loaded(&self) -> &KeyMap<Box<LoadedConnection<T>>> {
        &self.loaded
    }

    #[inline]
    pub(super) fn get(&self, key: &ConnectionKey) -> Option<&LoadedConnection<T>> {
        self.loaded.get(key).map(Box::as_ref)
    }

    pub(super) const fn waiters(&self) -> usize {
        self.waiters
    }

    pub(super) const fn scopes(&self) -> usize {
        self.scopes
    }

    /// The timers of the connections without a proposal in flight, and of the retained grants.
    pub(super) const fn wakes(&self) -> &Wakes {
        &self.wakes
    }

    /// Connections with requests that wait for capacity or a new ring, and no proposal in flight.
    pub(super) const fn waiting(&self) -> &BTreeSet<ConnectionKey> {
        &self.waiting
    }

    /// Connections with waiters whose sessions are silent.
    pub(super) const fn suspended(&self) -> &BTreeSet<ConnectionKey> {
        &self.suspended
    }

    /// Adds a connection that is not in memory. The connection takes over its retained grants and
    /// their timer.
    pub(super) fn insert(&mut self, key: &ConnectionKey, mut connection: LoadedConnection<T>) {
        let (grants, wakes_at) = self.retained.take(key);
        *connection.throttle.recent_grants_mut() = grants;
        connection.wakes_at = wakes_at;
        self.loaded.insert(key.clone(), Box::new(connection));
    }

    /// Changes a connection, and updates the totals. `None` if the connection is not in memory.
    ///
    /// If the connection's requests may have changed, call [`Connections::schedule`],
    /// [`Connections::await_ring`] or [`Connections::hand_over`] next.
    #[inline]
    pub(super) fn change<R>(
        &mut self,
        now: Now,
        key: &ConnectionKey,
        change: impl FnOnce(&mut LoadedConnection<T>) -> R,
    ) -> Option<R> {
        let connection = self.loaded.get_mut(key)?;
        self.waiters -= connection.throttle.queue().len();
        self.deferred -= connection.throttle.deferred();
        self.scopes -= connection.throttle.scope_count();
        let result = change(connection);
        let throttle = &mut connection.throttle;
        self.waiters += throttle.queue().len();
        self.scopes += throttle.scope_count();
        let excess = (self.deferred + throttle.deferred()).saturating_sub(MAX_DEFERRED);
        throttle.forget_deferred(now, excess);
        self.deferred += throttle.deferred();
        Some(result)
    }

    /// Schedules the next wake of a connection, or removes an idle connection from memory.
    pub(super) fn schedule(&mut self, now: Now, key: &ConnectionKey) {
        let Some(connection) = self.loaded.get_mut(key) else { return };
        let throttle = &mut connection.throttle;
        if throttle.is_idle(now) {
            let grants = mem::take(throttle.recent_grants_mut());
            self.remove(key);
            self.retained.keep(now, key, grants, &mut self.wakes);
            return;
        }
        if throttle.queue().is_empty() {
            throttle.shrink();
        }
        include(&mut self.suspended, key, throttle.queue().has_suspended());
        let is_waiting = !throttle.queue().is_empty() && !throttle.has_proposal_in_flight();
        if mem::replace(&mut connection.is_waiting, is_waiting) != is_waiting {
            include(&mut self.waiting, key, is_waiting);
        }
        if let Some(at) = throttle.next_wake(now) {
            self.wakes.set_by(key, &mut connection.wakes_at, at);
        }
    }

    /// Marks a connection as waiting, so that the next ring change updates the connection.
    pub(super) fn await_ring(&mut self, key: &ConnectionKey) {
        let Some(connection) = self.loaded.get_mut(key) else { return };
        include(&mut self.suspended, key, connection.throttle.queue().has_suspended());
        if !mem::replace(&mut connection.is_waiting, true) {
            include(&mut self.waiting, key, true);
        }
    }

    /// Sends the waiters of a connection to its new owner, unless a proposal is in flight. Returns
    /// the connection if the handover needs more steps.
    pub(super) fn hand_over(
        &mut self,
        key: &ConnectionKey,
        effects: &mut Vec<Effect<T>>,
    ) -> Option<Box<LoadedConnection<T>>> {
        self.get(key).filter(|connection| !connection.throttle.has_proposal_in_flight())?;
        let mut connection = self.remove(key)?;
        (!connection.throttle.hand_over(effects)).then_some(connection)
    }

    /// Removes the earliest timer if it is due, and returns its connection.
    pub(super) fn pop_due(&mut self, now: Timestamp) -> Option<ConnectionKey> {
        let key = self.wakes.pop_due(now)?;
        if let Some(connection) = self.loaded.get_mut(&key) {
            connection.wakes_at = None;
        }
        Some(key)
    }

    /// The recent grants of a connection, whether or not it is in memory.
    pub(super) fn recent_grants(&mut self, key: &ConnectionKey) -> Option<&mut RecentGrants> {
        match self.loaded.get_mut(key) {
            Some(connection) => Some(connection.throttle.recent_grants_mut()),
            None => self.retained.get_mut(key),
        }
    }

    /// Forgets the expired grants of a connection that is not in memory, or all its grants if the
    /// connection has moved.
    pub(super) fn forget_grants(&mut self, now: Now, key: &ConnectionKey, ownership: &Ownership) {
        let mut grants = self.retained.remove(key, &mut self.wakes);
        if ownership.owns(key) {
            grants.prune(now.ledger);
            self.retained.keep(now, key, grants, &mut self.wakes);
        }
    }

    fn remove(&mut self, key: &ConnectionKey) -> Option<Box<LoadedConnection<T>>> {
        let connection = self.loaded.remove(key)?;
        self.waiters -= connection.throttle.queue().len();
        self.deferred -= connection.throttle.deferred();
        self.scopes -= connection.throttle.scope_count();
        include(&mut self.suspended, key, false);
        if connection.is_waiting {
            self.waiting.remove(key);
        }
        self.wakes.cancel(key, connection.wakes_at);
        Some(connection)
    }
}

/// Adds a key to an index, or removes it.
#[inline]
fn include(index: &mut BTreeSet<ConnectionKey>, key: &ConnectionKey, is_included: bool) {
    if is_included {
        index.insert(key.clone());
    } else if !index.is_empty() {
        index.remove(key);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::accounting::limiter::Limiter;
    use crate::model::cost::Cost;
    use crate::model::grant::{RequestId, Sequence};
    use crate::model::rate::{Limits, Niceness, RateLimit};
    use crate::model::terms::Terms;
    use crate::scheduling::throttle::{Acquire, Patience, ThrottleConfig, Workers};

    const NOW: Now = Now { local: Timestamp::ZERO, ledger: LedgerTime::ZERO };

    /// A reply is whether its caller is present.
    struct ByReply;

    impl Workers<bool> for ByReply {
        fn is_present(&self, reply: &bool, _: Duration) -> bool {
            *reply
        }

        fn lateness(&self, _: &bool) -> Duration {
            Duration::ZERO
        }
    }

    /// Adds a connection with one request whose caller is silent, and one whose caller is present.
    fn add(connections: &mut Connections<bool>, name: &str) -> ConnectionKey {
        let key = ConnectionKey::new("test", name).unwrap();
        let throttle = Throttle::new(Limiter::default());
        let at = LogIndex(0);
        connections.insert(&key, LoadedConnection::new(throttle, NOW.ledger, Epoch(at), at));
        let mut sequence = Sequence::default();
        let mut effects = Vec::new();
        let config = ThrottleConfig { max_waiters: 10, strict_limits: false };
        let acquire = |is_present: bool| Acquire {
            request: RequestId::new(is_present.into()),
            terms: Terms {
                retryable: false,
                is_look: false,
                unstated: Default::default(),
                niceness: Niceness::URGENT,
                cost: Cost::ONE,
                limits: Limits::new([RateLimit::new(5, Duration::from_secs(1)).unwrap()]).unwrap(),
                scoping: None,
                label: None,
            },
            attempt: None,
            waited: Duration::ZERO,
            ranks_by: None,
            patience: Patience::Endless,
            ticket: None,
            reply: is_present,
        };
        connections.change(NOW, &key, |connection| {
            let throttle = connection.throttle_mut();
            throttle.acquire(NOW, acquire(false), config, &mut sequence, &mut effects);
            throttle.poll(NOW, Duration::ZERO, &mut sequence, &mut effects, &ByReply);
            throttle.acquire(NOW, acquire(true), config, &mut sequence, &mut effects);
        });
        connections.schedule(NOW, &key);
        key
    }

    #[test]
    fn a_connection_that_is_handed_over_leaves_the_totals_and_every_index() {
        let mut connections = Connections::new();
        let leaving = add(&mut connections, "a");
        let staying = add(&mut connections, "b");
        assert_eq!((connections.waiters(), connections.waiting().len()), (4, 2));
        let mut effects = Vec::new();
        connections.hand_over(&leaving, &mut effects);
        assert_eq!((effects.len(), connections.waiters()), (2, 2));
        assert!(connections.waiting().iter().eq([&staying]));
        assert!(connections.suspended().iter().eq([&staying]));
        assert_eq!(connections.pop_due(NOW.local), Some(staying));
        assert_eq!(connections.wakes().next(), None);
    }
}
