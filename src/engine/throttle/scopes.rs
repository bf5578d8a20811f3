//! What a [`Throttle`] does for scopes and tenants. It has none of this state until a request needs
//! it, and drops it when it is no longer used.

use std::time::Duration;

use super::mirror::Mirror;
use super::scoped::Planning;
use super::{Effect, Now, Throttle};
use crate::grant::Sequence;
use crate::key::ConnectionKey;
use crate::ledger::{Action, AdjustmentOutcome, Policies, Verdict};
use crate::limiter::Limiter;
use crate::rate::{Limits, Niceness};
use crate::scope::ScopeName;
use crate::time::{LedgerTime, Timestamp};

impl<T> Throttle<T> {
    /// The number of scopes in memory.
    #[must_use]
    pub fn scope_count(&self) -> usize {
        self.line.scoped().map_or(0, |scoped| scoped.len())
    }

    /// The number of fairness keys with waiting requests.
    #[must_use]
    pub fn tenant_count(&self) -> usize {
        self.line.scoped().map_or(0, |scoped| scoped.tenants())
    }

    /// The stamp at which a scope was copied from the ledger. `None` if it is not in memory.
    #[must_use]
    pub fn scope_copied_at(&self, name: &ScopeName) -> Option<LedgerTime> {
        self.line.scoped()?.copied_at(name)
    }

    /// The mirror of a scope's limiter and the number of requests that wait for it at each niceness,
    /// if the scope is in memory.
    #[must_use]
    pub fn scope(&self, name: &ScopeName) -> Option<(&Limiter, Vec<(Niceness, usize)>)> {
        self.line.scoped()?.scope(name)
    }

    /// The scopes that block requests, with their limiters and the number of these, most first.
    pub fn blocking_scopes(&self) -> impl Iterator<Item = (&ScopeName, &Limiter, usize)> {
        self.line.scoped().into_iter().flat_map(|scoped| scoped.blocking())
    }

    /// Adds a scope that is not in memory, from the state of its limiter in the ledger at a stamp.
    /// All scopes of a request must be in memory when it arrives or gives its slot back.
    pub fn load_scope(
        &mut self,
        now: Now,
        name: &ScopeName,
        (limiter, copied_at): (Limiter, LedgerTime),
        policy: Option<Limits>,
    ) {
        let mut mirror = Mirror::new(limiter);
        mirror.adopt_policy(policy);
        mirror.set_calendar(self.supply.mirror().calendar());
        self.line.use_scopes(&mut self.supply).load(now, name, mirror, copied_at);
    }

    /// As [`Throttle::adjusted`], for a scope.
    pub fn scope_adjusted(
        &mut self,
        name: &ScopeName,
        stamp: LedgerTime,
        outcome: &AdjustmentOutcome,
    ) {
        if let Some(scoped) = self.line.scoped_mut() {
            scoped.change(name, |mirror| mirror.adjusted(stamp, outcome));
        }
    }

    /// As [`Throttle::copy_pause`], for a scope.
    pub fn copy_scope_pause(
        &mut self,
        name: &ScopeName,
        stamp: LedgerTime,
        until: Option<LedgerTime>,
    ) {
        if let Some(scoped) = self.line.scoped_mut() {
            scoped.change(name, |mirror| {
                mirror.pause_changes(stamp, until).for_each(|(at, it)| mirror.adjusted(at, &it));
            });
        }
    }

    /// Begins to apply changed policies to the scopes. `key` is that of the connection.
    pub fn follow_scope_policies(&mut self, key: &ConnectionKey, policies: &Policies) {
        if let Some(scoped) = self.line.scoped_mut() {
            scoped.follow_policies(key, policies);
        }
    }

    /// The part of [`Throttle::poll`] for a connection with scopes or tenants.
    pub(super) fn poll_scoped(
        &mut self,
        now: Now,
        slowest: Duration,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Option<Action> {
        let may_propose = self.line.open(now.local, sequence) && !self.has_proposal_in_flight();
        let (scoped, queue, pace) = self.line.scoped_parts()?;
        scoped.sweep_policies(now);
        if !may_propose {
            scoped.settle(now, queue, effects);
            scoped.tidy(now);
            return None;
        }
        let returns = self.supply.take_returns(now, || None);
        let mirror = self.supply.mirror_mut();
        let mut plan =
            scoped.plan(Planning { now, slowest, queue, pace, mirror, effects }, is_present);
        scoped.tidy(now);
        let (tries, demand) = (std::mem::take(&mut plan.unserved_tries), plan.demand.take());
        plan.takes_places = demand.is_some() && self.supply.limiter().has_places();
        let action = (demand.is_some() || !returns.is_empty() || scoped.has_reports())
            .then(|| scoped.propose(now, plan, self.supply.propose(now, returns, demand, None)));
        let has_refused = !tries.is_empty();
        self.line.refuse_now(now, tries, &self.supply, effects);
        if action.is_none() && has_refused {
            // Another request is first now, and its scopes may no longer allow it.
            return self.poll_scoped(now, slowest, sequence, effects, is_present);
        }
        if action.is_none() {
            self.line.drop_unused_scopes(now);
        }
        action
    }

    /// The part of [`Throttle::verdict`] for a connection with scopes or tenants.
    pub(super) fn verdict_scoped(
        &mut self,
        now: Now,
        verdict: &Verdict,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        is_present: &impl Fn(&T, Duration) -> bool,
    ) {
        let slots = self.supply.verdict(verdict);
        let charge = slots.as_ref().map(|slots| slots.charge);
        if let Some(scoped) = self.line.scoped_mut() {
            scoped.verdict(verdict, charge.map(|charge| charge.delivery).unwrap_or_default());
        }
        if let Some(slots) = slots {
            self.assignment(now, sequence, effects).assign_scoped(slots, is_present);
        }
        if let Some(scoped) = self.line.scoped_mut() {
            scoped.close_proposal(now, charge);
        }
    }

    /// The part of [`Throttle::next_wake`] for a connection with scopes or tenants.
    pub(super) fn next_scoped_wake(&self, now: Now) -> Option<Timestamp> {
        let (scoped, queue) = (self.line.scoped()?, self.queue());
        let grace_end = self.line.grace_ends_at();
        let may_propose = !self.has_proposal_in_flight() && grace_end.is_none();
        let forecast = self.line.forecast(now, &self.supply);
        let first = scoped.first_waiter(queue).filter(|_| may_propose);
        let ready_at = first.map(|first| forecast.ready_without_holders(first));
        let changed_at = queue.has_changes().then_some(now.ledger);
        let times = [ready_at, changed_at, scoped.next_wake(now, may_propose)];
        let times = times.into_iter().flatten().map(|at| now.local_time_of(at));
        times.chain(grace_end).chain(queue.next_expiry()).min()
    }
}
