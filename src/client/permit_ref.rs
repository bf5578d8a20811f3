//! References to permits, with which any node can release or reconcile a grant.

#[cfg(feature = "server")]
use super::Throttler;
#[cfg(feature = "server")]
use super::backend::Backend;
use super::{AcquireError, ReconcileError, Reconciled};
use crate::engine::cost::Cost;
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{Adjustment, AdjustmentOutcome, PermitId, Reconcile, Release};
use crate::owner::GrantedSlot;
use crate::router::Router;
#[cfg(feature = "server")]
use crate::wire::permit_token::to_permit_bytes;

/// Identifies a permit that is not held in this process. Clients carry it as a permit token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PermitRef {
    pub key: ConnectionKey,
    pub slot: Release,
}

impl PermitRef {
    pub(super) fn of(slot: &GrantedSlot) -> Self {
        let grant = slot.grant();
        let permit =
            PermitId { owner_generation: grant.owner_generation, grant_number: grant.grant_number };
        let release =
            Release { permit, request: slot.request(), charge: grant.charge, cost: grant.cost };
        Self { key: slot.key().clone(), slot: release }
    }

    #[cfg(feature = "server")]
    pub(super) fn to_token(&self) -> Vec<u8> {
        to_permit_bytes(&self.key, &self.slot)
    }

    /// Replaces the estimated cost of the call by its actual cost.
    pub(super) async fn reconcile(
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

    #[cfg(feature = "server")]
    async fn release(&self, router: &Router) -> Result<bool, AcquireError> {
        match router.adjust(&self.key, Adjustment::Release(self.slot)).await? {
            AdjustmentOutcome::Released { .. } | AdjustmentOutcome::Duplicate => Ok(true),
            AdjustmentOutcome::Unknown
            | AdjustmentOutcome::Reconciled { .. }
            | AdjustmentOutcome::Paused { .. }
            | AdjustmentOutcome::Reset(())
            | AdjustmentOutcome::Resumed => Ok(false),
        }
    }
}

#[cfg(feature = "server")]
impl Throttler {
    /// Replaces the estimated cost of a call by its actual cost.
    ///
    /// # Errors
    /// See [`ReconcileError`].
    pub(crate) async fn reconcile(
        &self,
        permit: &PermitRef,
        actual: Cost,
    ) -> Result<Reconciled, ReconcileError> {
        match self.backend() {
            Backend::Embedded(router) => permit.reconcile(router, actual).await,
            #[cfg(feature = "client")]
            Backend::Remote(remote) => remote.calls().reconcile(permit.to_token(), actual).await,
        }
    }

    /// Returns a slot to its limits. Returns `false` if the permit is no longer open. A retry
    /// returns the same result and changes nothing.
    ///
    /// # Errors
    /// [`AcquireError`], as for [`Throttler::pause`].
    pub(crate) async fn release(&self, permit: &PermitRef) -> Result<bool, AcquireError> {
        match self.backend() {
            Backend::Embedded(router) => permit.release(router).await,
            #[cfg(feature = "client")]
            Backend::Remote(remote) => remote.calls().release(permit.to_token()).await,
        }
    }
}
