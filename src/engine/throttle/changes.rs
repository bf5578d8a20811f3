//! Changes that don't come from waiting requests: pauses, reconciled costs, returned permits, and
//! limits set by an operator.

use super::{Effect, Now, RecentUse, Throttle};
use crate::engine::cost::Cost;
use crate::engine::ledger::AdjustmentOutcome;
use crate::engine::limiter::Reservation;
use crate::engine::rate::Limits;
use crate::engine::time::LedgerTime;

impl<T> Throttle<T> {
    /// Applies an adjustment that the ledger committed at `stamp`.
    pub fn adjusted(&mut self, stamp: LedgerTime, outcome: &AdjustmentOutcome) {
        match *outcome {
            AdjustmentOutcome::Paused { until } => {
                self.limiter.pause(until);
                self.return_spares();
            }
            AdjustmentOutcome::Resumed => {
                self.limiter.resume();
                self.resumed_at = self.resumed_at.max(stamp);
                self.has_room_since(stamp);
            }
            AdjustmentOutcome::Reset(()) => {
                self.limiter.reset();
                // Their charges are gone, so they would be granted beyond the limit.
                self.spares.clear();
                self.resumed_at = self.resumed_at.max(stamp);
                self.has_room_since(stamp);
            }
            AdjustmentOutcome::Released { charge, refunded, .. } => {
                self.limiter.refund(stamp, charge, refunded);
                self.has_room_since(stamp);
            }
            AdjustmentOutcome::Reconciled { charge, refunded, overage } => {
                self.limiter.refund(stamp, charge, refunded);
                self.limiter.charge_overage(stamp, overage);
                if refunded != Cost::ZERO {
                    self.has_room_since(stamp);
                }
            }
            AdjustmentOutcome::Duplicate | AdjustmentOutcome::Unknown => {}
        }
    }

    /// Takes the pause that the ledger has at `stamp`, after a settings file or an import has
    /// changed it.
    pub fn copy_pause(&mut self, stamp: LedgerTime, until: Option<LedgerTime>) {
        // An operator may have resumed the connection by an entry that this node has not applied.
        let is_outdated = self.resumed_at > stamp;
        self.adjusted(stamp.max(self.resumed_at), &AdjustmentOutcome::Resumed);
        if let Some(until) = until.filter(|_| !is_outdated) {
            self.adjusted(stamp, &AdjustmentOutcome::Paused { until });
        }
    }

    /// The ledger may have room from now on, although it has answered that there was none.
    pub(super) const fn has_room_since(&mut self, stamp: LedgerTime) {
        (self.not_before, self.freed_at) = (LedgerTime::ZERO, Some(stamp));
    }

    /// Leaves room for leases, as the ledger has done at `stamp`.
    pub fn reserve(&mut self, stamp: LedgerTime, reservation: Option<Reservation>) {
        self.limiter.reserve(stamp, reservation);
        self.not_before = LedgerTime::ZERO;
    }

    /// Sets the operator's limits of a new connection. `None` if there are none.
    #[must_use]
    pub fn with_policy(self, policy: Option<Limits>) -> Self {
        Self { policy, ..self }
    }

    /// The limits set by an operator, if any.
    #[must_use]
    pub const fn policy(&self) -> Option<&Limits> {
        self.policy.as_ref()
    }

    /// Replaces the operator's limits. With `None`, the limits that callers state apply again.
    ///
    /// Waiters keep their positions, but those that cost more than a new limit allows are refused.
    /// Call [`Throttle::poll`] next.
    pub fn set_policy(&mut self, now: Now, policy: Option<Limits>, effects: &mut Vec<Effect<T>>) {
        self.policy = policy;
        self.return_spares();
        // The mirror may learn the new limits only from the next request.
        self.recent_use = RecentUse::default();
        if let Some(policy) = &self.policy {
            self.limiter.replace_limits(policy, now.ledger);
            self.refuse_oversized(effects);
        }
        // The ledger's last answer was based on other limits.
        self.not_before = LedgerTime::ZERO;
    }

    /// The limits that apply to a request that states `stated`.
    pub(super) fn effective_limits<'a>(&'a self, stated: &'a Limits) -> &'a Limits {
        self.policy.as_ref().unwrap_or(stated)
    }

    /// Applies the limits that a caller states to the mirror, for all callers from now on. Fails if
    /// too many limits apply at once, and returns when the first may lapse.
    pub(super) fn declare_limits(
        &mut self,
        limits: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        match &self.policy {
            Some(policy) => {
                self.limiter.replace_limits(policy, now);
                Ok(())
            }
            None => self.limiter.declare_limits(limits, now),
        }
    }

    /// Like [`Throttle::declare_limits`], for a request that may get no slot. Its limits apply to
    /// no other request yet.
    pub(super) fn declare_provisionally(
        &mut self,
        limits: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        match &self.policy {
            Some(policy) => {
                self.limiter.replace_limits(policy, now);
                Ok(())
            }
            None => self.limiter.declare_provisionally(limits, now),
        }
    }
}
