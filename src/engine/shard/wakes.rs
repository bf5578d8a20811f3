//! Timers: when a shard updates its connections without another event.

use super::{MAX_AT_ONCE, ReplyChannel, Shard};
use crate::engine::key::ConnectionKey;
use crate::engine::throttle::Now;
use crate::engine::time::Timestamp;

impl<T: ReplyChannel> Shard<T> {
    /// When to call [`Shard::wake`], if no other event comes first.
    #[must_use]
    pub fn next_wake(&self) -> Option<Timestamp> {
        // What is left of a ring change or a sweep is due at once.
        let search =
            (self.moves.is_running() || self.sweeps.are_running()).then_some(self.disturbed_at);
        let first = self.wakes.first().map(|&(at, _)| at);
        search.into_iter().chain(first).min()
    }

    /// Updates connections that are due. If there are many, [`Shard::next_wake`] is not later than
    /// `local` afterwards.
    pub fn wake(&mut self, local: Timestamp) {
        let now = self.ledger_clock.now(local);
        self.search_moves(now);
        self.sweep_policies(now);
        self.sweep_suspended(now);
        for _ in 0..MAX_AT_ONCE {
            if self.wakes.first().is_none_or(|&(at, _)| at > local) {
                break;
            }
            let Some((_, key)) = self.wakes.pop_first() else { break };
            match self.connections.get_mut(&key) {
                Some(connection) => {
                    connection.wakes_at = None;
                    self.update(now, &key, |_, _, _| ());
                }
                None => self.forget_grants(now, &key),
            }
        }
    }

    /// Keeps a connection until a newer ring arrives, which updates it.
    pub(super) fn await_ring(&mut self, key: &ConnectionKey) {
        if let Some(connection) = self.connections.get_mut(key)
            && !std::mem::replace(&mut connection.is_waiting, true)
        {
            self.waiting.insert(key.clone());
        }
    }

    /// Schedules the next wake of a connection, or removes an idle connection from memory.
    pub(super) fn schedule(&mut self, now: Now, key: &ConnectionKey) {
        let Some(connection) = self.connections.get_mut(key) else { return };
        if connection.throttle.is_idle(now) {
            self.unload_idle(now, key);
            return;
        }
        if connection.throttle.queue().is_empty() {
            connection.throttle.shrink();
        }
        let is_waiting = !connection.throttle.queue().is_empty()
            && !connection.throttle.has_proposal_in_flight();
        if std::mem::replace(&mut connection.is_waiting, is_waiting) != is_waiting {
            if is_waiting {
                self.waiting.insert(key.clone())
            } else {
                self.waiting.remove(key)
            };
        }
        let Some(at) = connection.throttle.next_wake(now) else { return };
        if connection.wakes_at.is_none_or(|earlier| at < earlier) {
            if let Some(later) = connection.wakes_at.replace(at) {
                self.wakes.remove(&(later, key.clone()));
            }
            self.wakes.insert((at, key.clone()));
        }
    }
}
