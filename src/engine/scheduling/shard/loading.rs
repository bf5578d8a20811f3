//! Loads a connection into memory when it is first used, by copying its limiter from the ledger.
//!
//! Promises: a copy has every change of its limiter exactly once, whether or not this node had
//! applied the entry of the change.

use std::sync::Arc;

use super::changes::LimiterChange;
use super::connections::LoadedConnection;
use super::{MemoryBounds, NodeView};
use crate::accounting::ledger::Policies;
use crate::accounting::limiter::Limiter;
use crate::base::time::LedgerTime;
use crate::model::grant::Epoch;
use crate::model::key::ConnectionKey;
use crate::model::policy::Policy;
use crate::model::scope::{Scope, Scoping};
use crate::scheduling::throttle::{FailoverGrace, Now, Throttle};

/// Loads connections, and adds what the node's replica of their limiters lacks.
#[derive(Debug)]
pub(super) struct Loader {
    max_keys: usize,
    policies: Arc<Policies>,
    /// Changes of connections that are not in memory, until this node has applied their entries.
    unapplied: Vec<(ConnectionKey, LimiterChange)>,
}

impl Loader {
    pub(super) const fn new(max_keys: usize, policies: Arc<Policies>) -> Self {
        Self { max_keys, policies, unapplied: Vec::new() }
    }

    /// The value of the bound that has refused a connection or scope.
    pub(super) fn reached_bound(&self, view: &impl NodeView) -> usize {
        let MemoryBounds { max_tracked, max_loaded, .. } = view.memory_bounds();
        if max_tracked < self.max_keys { max_tracked } else { max_loaded.min(self.max_keys) }
    }

    #[inline]
    pub(super) fn policies(&self) -> &Policies {
        &self.policies
    }

    /// Switches to newer policies, and returns the previous policies.
    pub(super) const fn replace_policies(&mut self, policies: Arc<Policies>) -> Arc<Policies> {
        std::mem::replace(&mut self.policies, policies)
    }

    /// Keeps the change of a connection that is not in memory, unless the node has applied it.
    pub(super) fn keep(&mut self, key: ConnectionKey, change: LimiterChange, applied: LedgerTime) {
        if change.is_after(applied) {
            self.unapplied.push((key, change));
        }
    }

    /// Forgets the changes that the node has applied.
    pub(super) fn forget_applied(&mut self, applied: LedgerTime) {
        self.unapplied.retain(|(_, change)| change.is_after(applied));
    }

    /// Copies a connection from the ledger. `None` if there are too many connections.
    pub(super) fn load<T>(
        &self,
        key: &ConnectionKey,
        epoch: Epoch,
        grace: Option<FailoverGrace>,
        view: &impl NodeView,
    ) -> Option<LoadedConnection<T>> {
        let (limiter, copied_at) = self.copy(key, 0, view)?;
        let mut throttle = match grace {
            Some(grace) => Throttle::taken_over(limiter, grace),
            None => Throttle::new(limiter),
        }
        .with_policy(self.policy(key));
        throttle.set_calendar(self.policies.calendar());
        for change in self.missed(key, copied_at) {
            change.apply_to(&mut throttle, None);
        }
        Some(LoadedConnection::new(throttle, copied_at, epoch, self.policies.changed_at()))
    }

    /// Copies the scopes of a request that its connection lacks. Returns false, and copies none, if
    /// there are too many connections and scopes.
    pub(super) fn load_scopes<T>(
        &self,
        now: Now,
        connection: &ConnectionKey,
        scoping: &Scoping,
        throttle: &mut Throttle<T>,
        view: &impl NodeView,
    ) -> bool {
        let names = scoping.scopes().iter().map(Scope::name);
        let lacking = names.filter(|name| throttle.scope_copied_at(name).is_none());
        let copies = lacking.enumerate().map(|(before, name)| {
            let key = connection.with_scope(name);
            Some((name, self.copy(&key, before, view)?, key))
        });
        let Some(copies) = copies.collect::<Option<Vec<_>>>() else { return false };
        for (name, (limiter, copied_at), key) in copies {
            throttle.load_scope(now, name, limiter, copied_at, self.policy(&key));
            for change in self.missed(&key, copied_at) {
                change.apply_to(throttle, Some(name));
            }
        }
        true
    }

    /// Copies a limiter from the ledger, and returns it with its stamp. `None` if this key would
    /// exceed a bound on connections and scopes, after `before` other new keys.
    fn copy(
        &self,
        key: &ConnectionKey,
        before: usize,
        view: &impl NodeView,
    ) -> Option<(Limiter, LedgerTime)> {
        let MemoryBounds { max_tracked, max_loaded, .. } = view.memory_bounds();
        let (limiter, copied_at) = view.limiter(key);
        let limiter = match limiter {
            Ok(limiter) => limiter,
            Err(tracked) if tracked + before >= self.max_keys.min(max_tracked) => return None,
            Err(_) => Limiter::default(),
        };
        (view.loaded() + before < self.max_keys.min(max_loaded)).then_some((limiter, copied_at))
    }

    fn policy(&self, key: &ConnectionKey) -> Option<Policy> {
        self.policies.effective_policy(key).map(|(_, policy)| policy.clone())
    }

    /// The changes that a copy lacks.
    fn missed(
        &self,
        key: &ConnectionKey,
        copied_at: LedgerTime,
    ) -> impl Iterator<Item = &LimiterChange> {
        let changes =
            self.unapplied.iter().filter(move |(of, _)| of == key).map(|(_, change)| change);
        changes.filter(move |change| change.is_after(copied_at))
    }
}
