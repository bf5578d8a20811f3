//! References to permits, with which any node can give back or reconcile a grant.

use super::{AcquireError, ReconcileError, Reconciled};
use crate::engine::cost::Cost;
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{Adjustment, AdjustmentOutcome, PermitId, Reconcile, Release};
use crate::owner::GrantedSlot;
use crate::router::Router;

/// Identifies a permit that is not held in this process. Clients carry it as a permit token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PermitRef {
    pub key: ConnectionKey,
    pub slot: Release,
}

impl PermitRef {
    pub(crate) fn of(slot: &GrantedSlot) -> Self {
        let grant = slot.grant();
        let permit =
            PermitId { owner_generation: grant.owner_generation, grant_number: grant.grant_number };
        let release =
            Release { permit, request: slot.request(), charge: grant.charge, cost: grant.cost };
        Self { key: slot.key().clone(), slot: release }
    }

    /// Replaces the estimated cost of the call by its actual cost.
    pub(crate) async fn reconcile(
        &self,
        router: &Router,
        actual: Cost,
    ) -> Result<Reconciled, ReconcileError> {
        let Release { permit, charge, cost: estimate, .. } = self.slot;
        let reconcile = Reconcile { permit, charge, estimate, actual };
        match router
            .adjust(&self.key, Adjustment::Reconcile(reconcile))
            .await
            .map_err(AcquireError::from)?
        {
            AdjustmentOutcome::Reconciled { refunded, overage, .. } => {
                Ok(Reconciled { refunded, overage })
            }
            // This is a retry: the reply to the first attempt was lost.
            AdjustmentOutcome::Duplicate => {
                Ok(Reconciled { refunded: estimate - actual, overage: actual - estimate })
            }
            AdjustmentOutcome::Unknown
            | AdjustmentOutcome::Paused { .. }
            | AdjustmentOutcome::Reset(())
            | AdjustmentOutcome::Resumed
            | AdjustmentOutcome::Released { .. } => Err(ReconcileError::NotOpen),
        }
    }
}
