//! Adjustments and their outcomes in messages between nodes.
//!
//! Every message from a peer is parsed here, once. An invalid message is rejected with the name of
//! the field and the rule.

use super::charge::{parse_charge, parse_cost, parse_hold_id, to_cost, to_hold_id};
use super::fields::{
    BadField, parse_duration, parse_request_id, parse_required_duration, parse_scoped_key,
    request_id_bytes, to_duration, to_key,
};
use super::permit_token::{parse_permit_token, to_permit_token};
use super::v1;
use super::v1::routed_adjusted::Outcome;
use super::v1::routed_adjustment::Adjustment as Routed;
use crate::engine::accounting::ledger::{Adjustment, AdjustmentOutcome, PermitId, Reconcile};
use crate::engine::base::time::LedgerTime;
use crate::engine::model::grant::{Epoch, GrantNumber, OwnerGeneration};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::scope::MAX_SCOPES;

/// The most adjustments in one message. A frame of answers then stays below two megabytes.
pub(crate) const MAX_TOGETHER: usize = 48;

// A permit is given back and ended in each of its accounts.
const _: () = assert!(MAX_TOGETHER >= 2 * (1 + MAX_SCOPES));

/// The message for adjustments of one connection and its scopes. `epoch` is that of the ring by
/// which the router found their owner.
pub(crate) fn to_adjustments(
    epoch: Epoch,
    all: &[(ConnectionKey, Adjustment)],
) -> v1::RoutedAdjustment {
    let mut all = all.iter().map(|(key, adjustment)| to_adjustment(key, adjustment));
    let first = all.next().unwrap_or_default();
    v1::RoutedAdjustment { epoch: epoch.0.0, together: all.collect(), ..first }
}

fn to_adjustment(key: &ConnectionKey, adjustment: &Adjustment) -> v1::RoutedAdjustment {
    let adjustment = match adjustment {
        Adjustment::Penalize(pause) => Routed::Penalize(to_duration(*pause)),
        Adjustment::Pause => Routed::Pause(v1::RoutedEnd {}),
        Adjustment::Resume => Routed::Resume(v1::RoutedEnd {}),
        Adjustment::Reset(()) => Routed::Reset(v1::RoutedEnd {}),
        Adjustment::EndHold(id) => Routed::EndHold(to_hold_id(*id)),
        Adjustment::Renew(id) => Routed::Renew(to_hold_id(*id)),
        // Only stored logs have this adjustment. An owner refuses the empty message.
        Adjustment::Report(_) => return v1::RoutedAdjustment::default(),
        Adjustment::Release(slot) => Routed::Release(to_permit_token(key, slot)),
        Adjustment::Reconcile(reconcile) => Routed::Reconcile(v1::RoutedReconcile {
            owner_generation: reconcile.permit.owner_generation.get(),
            grant_number: reconcile.permit.grant_number.get(),
            charged_at_nanos: reconcile.charge.stamp.as_nanos(),
            delivery: Some(to_duration(reconcile.charge.delivery)),
            estimate: Some(to_cost(reconcile.estimate)),
            actual: Some(to_cost(reconcile.actual)),
        }),
    };
    v1::RoutedAdjustment {
        key: Some(to_key(key)),
        adjustment: Some(adjustment),
        ..v1::RoutedAdjustment::default()
    }
}

/// Parses the adjustments of a message. There is at least one.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_adjustments(
    mut message: v1::RoutedAdjustment,
) -> Result<Vec<(ConnectionKey, Adjustment)>, BadField> {
    let together = std::mem::take(&mut message.together);
    let all = [message].into_iter().chain(together).map(parse_adjustment);
    let all: Vec<_> = all.collect::<Result<_, _>>()?;
    if all.is_sorted_by(|(key, _), (next, _)| key.without_scope() == next.without_scope()) {
        Ok(all)
    } else {
        Err(BadField::new("together", "names another connection: all must be of one"))
    }
}

fn parse_adjustment(
    message: v1::RoutedAdjustment,
) -> Result<(ConnectionKey, Adjustment), BadField> {
    let adjustment = match message.adjustment.ok_or_else(|| BadField::missing("adjustment"))? {
        Routed::Penalize(pause) => Adjustment::Penalize(parse_duration("penalize", pause)?),
        Routed::Pause(_) => Adjustment::Pause,
        Routed::Resume(_) => Adjustment::Resume,
        Routed::Reset(_) => Adjustment::Reset(()),
        Routed::EndHold(id) => Adjustment::EndHold(parse_hold_id(id)),
        Routed::Renew(id) => Adjustment::Renew(parse_hold_id(id)),
        Routed::Release(slot) => Adjustment::Release(parse_permit_token(slot)?.1),
        Routed::Reconcile(reconcile) => Adjustment::Reconcile(Reconcile {
            permit: PermitId {
                owner_generation: OwnerGeneration::new(reconcile.owner_generation),
                grant_number: GrantNumber::from_wire(reconcile.grant_number),
            },
            charge: parse_charge(reconcile.charged_at_nanos, reconcile.delivery)?,
            estimate: parse_cost("estimate", reconcile.estimate)?,
            actual: parse_cost("actual", reconcile.actual)?,
        }),
    };
    Ok((parse_scoped_key("key", message.key)?, adjustment))
}

pub(crate) fn to_adjusted(all: &[AdjustmentOutcome]) -> v1::RoutedAdjusted {
    let mut all = all.iter().map(to_outcome);
    let outcome = all.next().and_then(|first| first.outcome);
    v1::RoutedAdjusted { outcome, together: all.collect() }
}

fn to_outcome(adjusted: &AdjustmentOutcome) -> v1::RoutedAdjusted {
    let outcome = match adjusted {
        AdjustmentOutcome::Paused { until } => Outcome::PausedUntilNanos(until.as_nanos()),
        AdjustmentOutcome::Reconciled { charge, refunded, overage } => {
            Outcome::Reconciled(v1::RoutedReconciled {
                charged_at_nanos: charge.stamp.as_nanos(),
                delivery: Some(to_duration(charge.delivery)),
                refunded: Some(to_cost(*refunded)),
                overage: Some(to_cost(*overage)),
            })
        }
        AdjustmentOutcome::Resumed => Outcome::Resumed(v1::RoutedEnd {}),
        AdjustmentOutcome::Released { request, charge, refunded } => {
            Outcome::Released(v1::RoutedReleased {
                request_id: request_id_bytes(*request),
                charged_at_nanos: charge.stamp.as_nanos(),
                delivery: Some(to_duration(charge.delivery)),
                refunded: Some(to_cost(*refunded)),
            })
        }
        AdjustmentOutcome::Reset(()) => Outcome::Reset(v1::RoutedEnd {}),
        AdjustmentOutcome::HoldEnded(id) => Outcome::HoldEnded(to_hold_id(*id)),
        AdjustmentOutcome::Renewed((id, lease)) => Outcome::Renewed(v1::RoutedRenewed {
            hold: Some(to_hold_id(*id)),
            lease: Some(to_duration(*lease)),
        }),
        AdjustmentOutcome::Duplicate => Outcome::Known(v1::RoutedEnd {}),
        AdjustmentOutcome::Unknown | AdjustmentOutcome::Reported(_) => {
            Outcome::Unknown(v1::RoutedEnd {})
        }
    };
    v1::RoutedAdjusted { outcome: Some(outcome), together: Vec::new() }
}

/// Parses the outcomes of adjustments. There is at least one.
///
/// # Errors
/// Names the first invalid field.
pub(super) fn parse_adjusted(
    mut message: v1::RoutedAdjusted,
) -> Result<Vec<AdjustmentOutcome>, BadField> {
    let together = std::mem::take(&mut message.together);
    [message].into_iter().chain(together).map(parse_outcome).collect()
}

fn parse_outcome(message: v1::RoutedAdjusted) -> Result<AdjustmentOutcome, BadField> {
    Ok(match message.outcome.ok_or_else(|| BadField::missing("outcome"))? {
        Outcome::PausedUntilNanos(until) => {
            AdjustmentOutcome::Paused { until: LedgerTime::from_nanos(until) }
        }
        Outcome::Reconciled(reconciled) => AdjustmentOutcome::Reconciled {
            charge: parse_charge(reconciled.charged_at_nanos, reconciled.delivery)?,
            refunded: parse_cost("refunded", reconciled.refunded)?,
            overage: parse_cost("overage", reconciled.overage)?,
        },
        Outcome::Resumed(_) => AdjustmentOutcome::Resumed,
        Outcome::Released(released) => AdjustmentOutcome::Released {
            request: parse_request_id("request_id", &released.request_id)?,
            charge: parse_charge(released.charged_at_nanos, released.delivery)?,
            refunded: parse_cost("refunded", released.refunded)?,
        },
        Outcome::Reset(_) => AdjustmentOutcome::Reset(()),
        Outcome::HoldEnded(id) => AdjustmentOutcome::HoldEnded(parse_hold_id(id)),
        Outcome::Renewed(v1::RoutedRenewed { hold, lease }) => AdjustmentOutcome::Renewed((
            parse_hold_id(hold.ok_or_else(|| BadField::missing("hold"))?),
            parse_required_duration("lease", lease)?,
        )),
        Outcome::Known(_) => AdjustmentOutcome::Duplicate,
        Outcome::Unknown(_) => AdjustmentOutcome::Unknown,
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::engine::accounting::ledger::Release;
    use crate::engine::model::cost::Cost;
    use crate::engine::model::grant::{Charge, RequestId};
    use crate::wire::fields::epoch;

    #[test]
    fn adjustments_and_their_outcomes_survive_a_round_trip() {
        let charge =
            Charge { stamp: LedgerTime::from_nanos(7), delivery: Duration::from_millis(8) };
        let permit = PermitId {
            owner_generation: OwnerGeneration::new(3),
            grant_number: GrantNumber::from_wire(4),
        };
        let estimate = Cost::ONE.with_input_output_tokens(60, 30);
        let actual = Cost::ONE.with_tokens(9);
        let reconcile = Reconcile { permit, charge, estimate, actual };
        let paused = AdjustmentOutcome::Paused { until: LedgerTime::from_nanos(5) };
        let reconciled =
            AdjustmentOutcome::Reconciled { charge, refunded: estimate, overage: actual };
        let request = RequestId::new(11);
        let release = Adjustment::Release(Release { permit, request, charge, cost: estimate });
        let penalty = Adjustment::Penalize(Duration::from_secs(1));
        let key = ConnectionKey::new("a", "b").expect("a key");
        let mut all = [
            penalty,
            Adjustment::Pause,
            Adjustment::Resume,
            Adjustment::Reset(()),
            Adjustment::Reconcile(reconcile),
            release,
        ]
        .map(|adjustment| (key.clone(), adjustment));
        assert_eq!(parse_adjustments(to_adjustments(epoch(6), &all)), Ok(all.to_vec()));
        all[1].0 = ConnectionKey::new("a", "c").expect("a key");
        parse_adjustments(to_adjustments(epoch(6), &all)).expect_err("another connection");
        let released = AdjustmentOutcome::Released { request, charge, refunded: estimate };
        let outcomes = [
            paused,
            AdjustmentOutcome::Resumed,
            AdjustmentOutcome::Reset(()),
            reconciled,
            released,
            AdjustmentOutcome::Duplicate,
            AdjustmentOutcome::Unknown,
        ];
        assert_eq!(parse_adjusted(to_adjusted(&outcomes)), Ok(outcomes.to_vec()));
    }

    #[test]
    fn a_missing_field_is_named() {
        let empty = v1::RoutedAdjustment::default();
        assert_eq!(
            parse_adjustment(empty).map_err(|error| error.to_string()),
            Err("adjustment: is not set: it is required".to_owned())
        );
        let reconcile = Routed::Reconcile(v1::RoutedReconcile {
            delivery: Some(to_duration(Duration::ZERO)),
            ..v1::RoutedReconcile::default()
        });
        let without =
            v1::RoutedAdjustment { adjustment: Some(reconcile), ..v1::RoutedAdjustment::default() };
        assert_eq!(
            parse_adjustment(without).map_err(|error| error.to_string()),
            Err("estimate: is not set: it is required".to_owned())
        );
    }
}
