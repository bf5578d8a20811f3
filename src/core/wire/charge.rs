//! Costs, charges and holds in messages between nodes.
//!
//! Every message from a peer is parsed here, once. An invalid message is rejected with the name of
//! the field and the rule.

use std::time::Duration;

use super::fields::{BadField, parse_duration, parse_required_duration, to_duration};
use super::v1;
use crate::engine::base::time::LedgerTime;
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{Charge, GrantNumber};
use crate::engine::model::hold::{HoldId, HoldTerms};

pub(super) const fn to_cost(cost: Cost) -> v1::RoutedCost {
    let Cost { units, tokens, input_tokens, output_tokens } = cost;
    v1::RoutedCost { units, tokens, input_tokens, output_tokens }
}

/// Parses a required cost.
///
/// # Errors
/// If the cost is missing.
pub(super) fn parse_cost(field: &str, message: Option<v1::RoutedCost>) -> Result<Cost, BadField> {
    let v1::RoutedCost { units, tokens, input_tokens, output_tokens } =
        message.ok_or_else(|| BadField::missing(field))?;
    Ok(Cost { units, tokens, input_tokens, output_tokens })
}

/// Parses a charge from its ledger time in nanoseconds and its delivery bound.
///
/// # Errors
/// If the delivery bound is missing or invalid.
pub(super) fn parse_charge(
    stamp_nanos: u64,
    delivery: Option<prost_types::Duration>,
) -> Result<Charge, BadField> {
    let delivery: Duration =
        parse_duration("delivery", delivery.ok_or_else(|| BadField::missing("delivery"))?)?;
    Ok(Charge { stamp: LedgerTime::from_nanos(stamp_nanos), delivery })
}

pub(super) const fn to_hold_id(HoldId { stamp, grant }: HoldId) -> v1::RoutedHold {
    v1::RoutedHold { charged_at_nanos: stamp.as_nanos(), grant_number: grant.get() }
}

pub(super) const fn parse_hold_id(message: v1::RoutedHold) -> HoldId {
    let stamp = LedgerTime::from_nanos(message.charged_at_nanos);
    HoldId { stamp, grant: GrantNumber::from_wire(message.grant_number) }
}

pub(super) fn to_hold_terms(terms: HoldTerms) -> v1::HoldTerms {
    v1::HoldTerms { lease: Some(to_duration(terms.lease())), accounts: terms.accounts().into() }
}

/// Parses the terms of a grant's hold, if it has one.
///
/// # Errors
/// If the lease is missing or invalid.
pub(super) fn parse_hold_terms(
    message: Option<v1::HoldTerms>,
) -> Result<Option<HoldTerms>, BadField> {
    let Some(v1::HoldTerms { lease, accounts }) = message else { return Ok(None) };
    let lease = parse_required_duration("hold.lease", lease)?;
    Ok(HoldTerms::new(lease, u8::try_from(accounts).unwrap_or_default()))
}
