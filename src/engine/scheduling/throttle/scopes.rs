//! The steps of a [`Throttle`] with scopes and lanes. A throttle creates its lanes when a request
//! needs them, and drops them when they are no longer used.

use std::time::Duration;

use super::lanes::{Lanes, StepContext};
use super::mirror::Mirror;
use super::workers::Workers;
use super::{Effect, Now, Throttle};
use crate::accounting::ledger::{Action, AdjustmentOutcome, Policies, Verdict};
use crate::accounting::limiter::Limiter;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::grant::Sequence;
use crate::model::key::ConnectionKey;
use crate::model::policy::Policy;
use crate::model::rate::Niceness;
use crate::model::scope::ScopeName;

/// A scope that blocks requests.
#[derive(Debug, Clone, Copy)]
pub struct BlockingScope<'a> {
    /// The name of the scope.
    pub name: &'a ScopeName,
    /// The mirror of the scope's limiter.
    pub limiter: &'a Limiter,
    /// How many requests the scope blocks.
    pub waiting: usize,
}

/// A longer queue is not checked, because tests with a large backlog would take quadratic time.
const MAX_CHECKED_WAITERS: usize = 256;

impl<T> Throttle<T> {
    /// The number of scopes in memory.
    #[must_use]
    pub fn scope_count(&self) -> usize {
        self.waiting.lanes().map_or(0, Lanes::scope_count)
    }

    /// The number of fairness keys with waiting requests.
    #[must_use]
    pub fn tenant_count(&self) -> usize {
        self.waiting.lanes().map_or(0, Lanes::tenant_count)
    }

    /// Checks that all indexes of the lanes agree, and those of the queue unless it is long. The
    /// check is slow, and is meant for tests.
    ///
    /// # Panics
    /// If an index is broken.
    pub fn assert_consistent(&self) {
        if self.queue().len() <= MAX_CHECKED_WAITERS {
            self.queue().assert_consistent();
        }
        if let Some(lanes) = self.waiting.lanes() {
            lanes.assert_consistent(self.queue());
        }
    }

    /// The stamp at which a scope was copied from the ledger. `None` if it is not in memory.
    #[must_use]
    pub fn scope_copied_at(&self, name: &ScopeName) -> Option<LedgerTime> {
        self.waiting.lanes()?.copied_at(name)
    }

    /// The mirror of a scope's limiter and the number of requests that wait for it at each
    /// niceness, if the scope is in memory.
    #[must_use]
    pub fn scope(&self, name: &ScopeName) -> Option<(&Limiter, Vec<(Niceness, usize)>)> {
        self.waiting.lanes()?.scope(name)
    }

    /// The scopes that block requests. The scope that blocks the most requests comes first.
    pub fn blocking_scopes(&self) -> impl Iterator<Item = BlockingScope<'_>> {
        self.waiting.lanes().into_iter().flat_map(|lanes| lanes.blocking())
    }

    /// Adds a scope that is not in memory, from the state of its limiter in the ledger at
    /// `copied_at`. All scopes of a request must be in memory when it arrives or gives its slot
    /// back.
    pub fn load_scope(
        &mut self,
        now: Now,
        name: &ScopeName,
        limiter: Limiter,
        copied_at: LedgerTime,
        policy: Option<Policy>,
    ) {
        let mut mirror = Mirror::new(limiter);
        mirror.adopt_policy(policy);
        mirror.set_calendar(self.supply.mirror().calendar());
        self.waiting.use_lanes(now, &mut self.supply).load(now, name, mirror, copied_at);
    }

    /// As [`Throttle::adjusted`], for a scope.
    pub fn scope_adjusted(
        &mut self,
        name: &ScopeName,
        stamp: LedgerTime,
        outcome: &AdjustmentOutcome,
    ) {
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.update_mirror(name, |mirror| mirror.adjusted(stamp, outcome));
        }
    }

    /// As [`Throttle::copy_pause`], for a scope.
    pub fn copy_scope_pause(
        &mut self,
        name: &ScopeName,
        stamp: LedgerTime,
        until: Option<LedgerTime>,
    ) {
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.update_mirror(name, |mirror| {
                for (at, outcome) in mirror.pause_changes(stamp, until) {
                    mirror.adjusted(at, &outcome);
                }
            });
        }
    }

    /// Begins to apply changed policies to the scopes. `key` is that of the connection.
    pub fn apply_scope_policies(&mut self, now: Now, key: &ConnectionKey, policies: &Policies) {
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.start_policy_sweep(key, policies);
            lanes.sweep_policies(now);
        }
    }

    /// The part of [`Throttle::poll`] for a connection with lanes.
    pub(super) fn poll_lanes(
        &mut self,
        now: Now,
        slowest: Duration,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        workers: &impl Workers<T>,
    ) -> Option<Action> {
        let may_propose = self.waiting.open(now.local) && !self.has_proposal_in_flight();
        let are_reports_due = self.supply.are_reports_due(now);
        let (lanes, queue) = self.waiting.lanes_and_queue()?;
        lanes.sweep_policies(now);
        let returns = if may_propose { self.supply.take_returns(now, || None) } else { Vec::new() };
        let (mirror, slow_share) = self.supply.mirror_and_share();
        let mut step = StepContext { now, slowest, queue, mirror, slow_share, effects };
        if !may_propose {
            lanes.settle(&mut step);
            lanes.evict_unused_scopes(now);
            return None;
        }
        let demand = lanes.plan(&mut step, workers);
        lanes.evict_unused_scopes(now);
        let unserved = lanes.unserved(queue);
        let has_reports = are_reports_due || lanes.has_reports() || self.supply.mirror().has_news();
        let action = (demand.is_some() || !returns.is_empty() || has_reports).then(|| {
            let own = self.supply.propose(now, returns, demand, None);
            lanes.propose(now, own, self.supply.mirror_mut())
        });
        let has_refused = !unserved.is_empty();
        self.waiting.turn_away(now, unserved, &mut self.supply, sequence, effects);
        if action.is_none() && has_refused {
            // Another request is first now.
            return self.poll_lanes(now, slowest, sequence, effects, workers);
        }
        if action.is_none() {
            self.waiting.drop_unused_lanes(now);
        }
        action
    }

    /// The part of [`Throttle::verdict`] for a connection with lanes.
    pub(super) fn verdict_in_lanes(
        &mut self,
        now: Now,
        slowest: Duration,
        verdict: &Verdict,
        sequence: &mut Sequence,
        effects: &mut Vec<Effect<T>>,
        workers: &impl Workers<T>,
    ) {
        let slots = self.supply.verdict(verdict);
        let charge = slots.as_ref().map(|slots| slots.charge);
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.verdict(verdict, charge.map(|charge| charge.delivery).unwrap_or_default());
        }
        if let Some(slots) = slots {
            let held_back = self.waiting.hold_back(now, &self.supply);
            self.assignment(now, slowest, sequence, effects).assign_in_lanes(slots, workers);
            self.waiting.end_hold_back(held_back, sequence);
        }
        if let Some(lanes) = self.waiting.lanes_mut() {
            lanes.close_proposal(now, charge);
        }
    }

    /// The part of [`Throttle::next_wake`] for a connection with lanes.
    pub(super) fn next_wake_of_lanes(&self, now: Now) -> Option<Timestamp> {
        let lanes = self.waiting.lanes()?;
        let queue = self.queue();
        let grace_end = self.waiting.grace_ends_at();
        let may_propose = !self.has_proposal_in_flight() && grace_end.is_none();
        let changed_at = queue.has_changes().then_some(now.ledger);
        let times = [changed_at, lanes.next_wake(now, may_propose)];
        let times = times.into_iter().flatten().map(|at| now.local_time_of(at));
        times.chain(grace_end).chain(queue.next_expiry()).min()
    }
}
