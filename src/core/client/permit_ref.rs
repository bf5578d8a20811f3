//! References to permits, with which any node can give back or reconcile a grant, and renew or end
//! its hold.

use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::try_join_all;
use futures_util::stream::FuturesUnordered;

use super::hold::Renewal;
use super::{AcquireError, ReconcileError, Reconciled};
use crate::clock;
use crate::engine::cost::Cost;
use crate::engine::hold::{HoldId, HoldTerms};
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{Adjustment, AdjustmentOutcome, PermitId, Reconcile, Release};
use crate::engine::scope::Scoping;
use crate::owner::GrantedSlot;
use crate::router::Router;
use crate::telemetry;
use crate::wire::fields::BadField;
use crate::wire::permit_token::{parse_permit_bytes, to_permit_bytes};

/// For how long renewals are awaited while none is answered. Holds at an owner that has died must
/// not delay the answer for the others.
const RENEWAL_SILENCE: Duration = Duration::from_millis(500);

/// Identifies a permit that is not held in this process. Clients carry it as a permit token.
#[derive(Debug, Clone, PartialEq, Eq)]
#[doc(hidden)]
pub struct PermitRef {
    pub key: ConnectionKey,
    pub slot: Release,
    /// The scopes that were charged too. A token has neither their limits nor the tenant.
    pub scoping: Option<Scoping>,
    pub hold: Option<HoldTerms>,
}

#[doc(hidden)]
impl PermitRef {
    pub fn of(slot: &GrantedSlot) -> Self {
        let grant = slot.grant();
        let permit =
            PermitId { owner_generation: grant.owner_generation, grant_number: grant.grant_number };
        let release =
            Release { permit, request: slot.request(), charge: grant.charge, cost: grant.cost };
        Self {
            key: slot.key().clone(),
            slot: release,
            scoping: slot.scoping().cloned(),
            hold: grant.hold,
        }
    }

    /// Parses the token that a client has sent.
    pub fn parse(field: &str, bytes: &[u8]) -> Result<Self, BadField> {
        let (key, slot, scoping, hold) = parse_permit_bytes(field, bytes)?;
        Ok(Self { key, slot, scoping, hold })
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        to_permit_bytes(&self.key, &self.slot, self.scoping.as_ref(), self.hold)
    }

    /// Frees the places of its hold. Returns whether it had one.
    pub async fn end_hold(&self, router: &Router) -> Result<bool, AcquireError> {
        let outcomes = self.adjust_hold(router, Adjustment::EndHold).await?;
        let has_ended = outcomes.iter().any(|it| matches!(it, AdjustmentOutcome::HoldEnded(_)));
        if has_ended {
            telemetry::HOLDS.counter_of("ended").increment(1);
        }
        Ok(has_ended)
    }

    /// Renews the holds of these permits, and returns a result for each.
    pub async fn renew_all(all: &[Self], router: &Router, within: Duration) -> Vec<Renewal> {
        let mut renewals = vec![Renewal::Unanswered; all.len()];
        let pending = all.iter().zip(&mut renewals).map(|(permit, renewal)| async move {
            *renewal = permit.renew(router).await;
        });
        let mut pending: FuturesUnordered<_> = pending.collect();
        let answered = async {
            while let Ok(Some(())) = clock::timeout(RENEWAL_SILENCE, pending.next()).await {}
        };
        clock::timeout(within, answered).await.ok();
        drop(pending);
        let count = |is_meant: fn(&&Renewal) -> bool| renewals.iter().filter(is_meant).count();
        for (result, count) in [
            ("renewed", count(|it| matches!(it, Renewal::Renewed(_)))),
            ("not_held", count(|it| matches!(it, Renewal::NotHeld))),
            ("unanswered", count(|it| matches!(it, Renewal::Unanswered))),
        ] {
            telemetry::HOLDS.counter_of(result).increment(count.try_into().unwrap_or(u64::MAX));
        }
        renewals
    }

    /// A hold lasts only as long as all of its places do.
    async fn renew(&self, router: &Router) -> Renewal {
        let Ok(outcomes) = self.adjust_hold(router, Adjustment::Renew).await else {
            return Renewal::Unanswered;
        };
        let lease_of = |outcome| {
            if let AdjustmentOutcome::Renewed((_, lease)) = outcome { Some(lease) } else { None }
        };
        outcomes
            .into_iter()
            .map(lease_of)
            .min()
            .flatten()
            .map_or(Renewal::NotHeld, Renewal::Renewed)
    }

    /// Adjusts its hold wherever it has a place.
    async fn adjust_hold(
        &self,
        router: &Router,
        adjustment: fn(HoldId) -> Adjustment,
    ) -> Result<Vec<AdjustmentOutcome>, AcquireError> {
        let Some(terms) = self.hold else { return Ok(Vec::new()) };
        let id = HoldId { stamp: self.slot.charge.stamp, grant: self.slot.permit.grant_number };
        let mut keys = vec![self.key.clone()];
        let scopes = Scoping::scopes_of(self.scoping.as_ref());
        keys.extend(scopes.iter().map(|scope| self.key.with_scope(scope.name())));
        let mut all = Vec::new();
        for key in terms.select(keys) {
            all.push(async move { router.adjust(&key, adjustment(id)).await });
        }
        Ok(try_join_all(all).await?)
    }

    /// Returns the unused slot and its places. Returns `false` if the permit is no longer open.
    #[cfg(feature = "server")]
    pub async fn give_back(&self, router: &Router) -> Result<bool, AcquireError> {
        let release = |cost| Adjustment::Release(Release { cost, ..self.slot });
        let (outcomes, was_held) =
            tokio::try_join!(self.adjust_all(router, release), self.end_hold(router))?;
        Ok(was_held
            || outcomes.iter().any(|outcome| {
                matches!(outcome, AdjustmentOutcome::Released { .. } | AdjustmentOutcome::Duplicate)
            }))
    }

    /// Adjusts the connection and each scope, by the cost that was charged there. Each of them
    /// applies an adjustment once, so a retry completes what an interrupted attempt has begun.
    async fn adjust_all(
        &self,
        router: &Router,
        adjustment: impl Fn(Cost) -> Adjustment,
    ) -> Result<Vec<AdjustmentOutcome>, AcquireError> {
        let own = router.adjust(&self.key, adjustment(self.slot.cost));
        let Some(scoping) = &self.scoping else { return Ok(vec![own.await?]) };
        let of_scopes = scoping.scopes().iter().map(|scope| {
            let key = self.key.with_scope(scope.name());
            let adjustment = adjustment(scope.cost_of(self.slot.cost));
            async move { router.adjust(&key, adjustment).await }
        });
        let (own, mut outcomes) = tokio::try_join!(own, try_join_all(of_scopes))?;
        outcomes.push(own);
        Ok(outcomes)
    }

    /// Replaces the estimated cost of the call by its actual cost.
    pub async fn reconcile(
        &self,
        router: &Router,
        actual: Cost,
    ) -> Result<Reconciled, ReconcileError> {
        let Release { permit, charge, cost: estimate, .. } = self.slot;
        let reconcile =
            |estimate| Adjustment::Reconcile(Reconcile { permit, charge, estimate, actual });
        let outcomes = self.adjust_all(router, reconcile).await?;
        let reconciled = outcomes.into_iter().filter_map(|outcome| match outcome {
            AdjustmentOutcome::Reconciled { refunded, overage, .. } => {
                Some(Reconciled { refunded, overage })
            }
            // This is a retry: the reply to the first attempt was lost.
            AdjustmentOutcome::Duplicate => {
                Some(Reconciled { refunded: estimate - actual, overage: actual - estimate })
            }
            AdjustmentOutcome::Unknown
            | AdjustmentOutcome::Paused { .. }
            | AdjustmentOutcome::Reset(())
            | AdjustmentOutcome::Resumed
            | AdjustmentOutcome::HoldEnded(_)
            | AdjustmentOutcome::Renewed(_)
            | AdjustmentOutcome::Released { .. } => None,
        });
        // The connection and its scopes may count different kinds of tokens.
        let merge = |one: Reconciled, other: Reconciled| Reconciled {
            refunded: one.refunded.max(other.refunded),
            overage: one.overage.max(other.overage),
        };
        reconciled.reduce(merge).ok_or(ReconcileError::NotOpen)
    }
}
