//! Changes of a connection that no waiting request has caused: adjustments, leases and policies.

use super::{LoadedConnection, NodeView, ReplyChannel, Shard, ThrottleEffect};
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{AdjustmentOutcome, Policies};
use crate::engine::limiter::Reservation;
use crate::engine::throttle::{Now, Throttle};
use crate::engine::time::{LedgerTime, Timestamp};

/// A change that the ledger has made to the limiter of a connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct LimiterChange {
    pub stamp: LedgerTime,
    kind: ChangeKind,
}

#[derive(Debug, Clone, Copy)]
enum ChangeKind {
    Adjusted(AdjustmentOutcome),
    Reserved(Option<Reservation>),
}

impl LimiterChange {
    pub(super) fn apply_to<T>(&self, throttle: &mut Throttle<T>) {
        match &self.kind {
            ChangeKind::Adjusted(outcome) => throttle.adjusted(self.stamp, outcome),
            ChangeKind::Reserved(reservation) => throttle.reserve(self.stamp, *reservation),
        }
    }
}

impl<T: ReplyChannel> Shard<T> {
    /// Applies an adjustment that the ledger has made at a stamp.
    pub fn adjusted(
        &mut self,
        local: Timestamp,
        key: ConnectionKey,
        (stamp, adjusted): (LedgerTime, AdjustmentOutcome),
        view: &impl NodeView,
    ) {
        if let AdjustmentOutcome::Released { request, charge, .. } = adjusted
            && let Some(grants) = self.recent_grants(&key)
        {
            grants.mark_returned(request, charge);
        }
        let change = LimiterChange { stamp, kind: ChangeKind::Adjusted(adjusted) };
        self.apply_change(local, key, change, view);
    }

    /// Leaves room for leases, as the ledger has done at a stamp.
    pub fn reserved(
        &mut self,
        local: Timestamp,
        key: ConnectionKey,
        (stamp, reservation): (LedgerTime, Option<Reservation>),
        view: &impl NodeView,
    ) {
        let change = LimiterChange { stamp, kind: ChangeKind::Reserved(reservation) };
        self.apply_change(local, key, change, view);
    }

    /// The change counts once, whether or not this node has applied its entry yet.
    fn apply_change(
        &mut self,
        local: Timestamp,
        key: ConnectionKey,
        change: LimiterChange,
        view: &impl NodeView,
    ) {
        let applied = view.newest_stamp().0;
        self.unapplied.retain(|(_, earlier)| earlier.stamp > applied);
        match self.connections.get(&key).map(|connection| connection.copied_at) {
            Some(copied_at) if copied_at < change.stamp => {
                let now = self.ledger_clock.now(local);
                self.update(now, &key, |throttle, _, _| change.apply_to(throttle));
            }
            None if applied < change.stamp => self.unapplied.push((key, change)),
            // The limiter was or will be copied from a ledger that includes the change.
            Some(_) | None => {}
        }
    }

    /// Switches to the newest policies. Connections with waiting requests follow in a sweep, the
    /// others when they are used next.
    pub fn policies_changed(&mut self, local: Timestamp, view: &impl NodeView) {
        let former = std::mem::replace(&mut self.policies, view.policies());
        for pattern in self.policies.changed_since(&former) {
            self.sweeps.policies.insert(pattern.clone(), pattern.range_start());
        }
        let now = self.ledger_clock.now(local);
        let loaded = |key: &&ConnectionKey| self.connections.contains_key(key);
        let repaused: Vec<_> =
            self.policies.repaused_since(&former).filter(loaded).cloned().collect();
        for key in repaused {
            let (limiter, stamp) = view.limiter(&key);
            let until = limiter.ok().and_then(|limiter| limiter.paused_until(stamp));
            self.update(now, &key, |throttle, _, _| throttle.copy_pause(stamp, until));
        }
        self.sweep_policies(now);
    }
}

impl<T> LoadedConnection<T> {
    /// Applies the policy of this connection, if it has changed.
    pub(super) fn apply_policies(
        &mut self,
        policies: &Policies,
        now: Now,
        key: &ConnectionKey,
        throttle_effects: &mut Vec<ThrottleEffect<T>>,
    ) {
        self.policies_at = policies.changed_at();
        let policy = policies.effective_limits(key).map(|(_, limits)| limits);
        if self.throttle.policy() != policy {
            self.throttle.set_policy(now, policy.cloned(), throttle_effects);
        }
    }
}
