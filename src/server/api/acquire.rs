//! Acquires a slot for a call of any protocol, and converts its permit.

use std::future::Future;
use std::time::Duration;

use crate::client::AcquireError;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::throttle::Patience;
use crate::serving::{HeldPermit, Slots, Throttled};
use crate::wire::fields::to_duration;
use crate::wire::throttle::{ClientRequestId, ParsedAcquire};
use crate::wire::v1;

/// The result of an acquire that did not fail.
#[derive(Debug)]
pub(super) enum AcquireOutcome {
    Granted(Box<HeldPermit>),
    Throttled(Throttled),
}

/// Whether an acquire waits in the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AcquireMode {
    /// Waits within the bounds of the acquire.
    Wait,
    /// Never waits.
    Try,
}

/// Acquires a slot. Dropping the future leaves the queue.
///
/// # Errors
/// Any [`AcquireError`] except [`AcquireError::NotNow`] and [`AcquireError::Deferred`], which are
/// outcomes here.
pub(super) fn run_acquire(
    slots: Slots,
    parsed: ParsedAcquire,
    mode: AcquireMode,
) -> impl Future<Output = Result<AcquireOutcome, AcquireError>> + Send {
    let request = prepare(&slots, parsed, mode);
    // Owns only what it needs while it waits: a node has one of these for each waiting request.
    async move {
        let permit = match request {
            Ok(ref request) => slots.acquire(request).await,
            Err(invalid) => Err(invalid.into()),
        };
        match permit {
            Ok(permit) => Ok(AcquireOutcome::Granted(Box::new(permit))),
            Err(error) => Throttled::of(&error).map(AcquireOutcome::Throttled).ok_or(error),
        }
    }
}

fn prepare(
    slots: &Slots,
    parsed: ParsedAcquire,
    mode: AcquireMode,
) -> Result<AcquireRequest, InvalidInput> {
    let patience = match mode {
        AcquireMode::Wait => slots.patience(parsed.wait_bounds)?,
        AcquireMode::Try => Patience::Never,
    };
    let ParsedAcquire { id, key, limits, scoping, niceness, units, tokens, ticket, .. } = parsed;
    ticket.as_ref().map_or(Ok(()), |ticket| ticket.check_for(&key))?;
    Ok(AcquireRequest {
        key,
        terms: Terms {
            retryable: id.is_some(),
            // A try does not wait, so it neither has a place nor gets one.
            is_look: parsed.is_look && patience != Patience::Never,
            niceness,
            cost: tokens.cost(units.into()),
            unstated: tokens.unstated(),
            limits,
            scoping,
            label: parsed.label,
        },
        id: id.map_or_else(RequestId::random, |id| id.id),
        patience,
        // A try does not wait, so a place is of no use to it.
        ticket: ticket.filter(|_| patience != Patience::Never),
        waited: parsed.waited,
        made_at: parsed.made_at,
        attempt: parsed.attempt.or_else(|| Attempt::new(rand::random())),
    })
}

/// Converts a permit to a grant. `request_id` is the client's, unless the server generated one.
/// `start_within` is the time within which the caller must start its request.
pub(super) fn to_grant(
    permit: &HeldPermit,
    request_id: Option<&ClientRequestId>,
    start_within: Option<Duration>,
) -> v1::Grant {
    let grant = permit.grant();
    let reference = permit.permit_ref();
    v1::Grant {
        request_id: request_id.map_or_else(|| permit.request().to_text(), ClientRequestId::to_text),
        owner_generation: grant.owner_generation.get(),
        arrival: grant.arrival.get(),
        requeued_at: grant.requeued_at.get(),
        grant_number: grant.grant_number.get(),
        waited: Some(to_duration(permit.waited())),
        start_within: start_within.map(to_duration),
        margin: Some(v1::Margin {
            delivery: Some(to_duration(grant.charge.delivery)),
            guard: Some(to_duration(grant.guard)),
        }),
        permit: reference.to_bytes(),
        is_scoped: reference.scoping.is_some(),
        lease: grant.hold.map(|terms| to_duration(terms.lease())),
        wants_readings: grant.wants_readings,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_waiting_request_takes_little_memory() {
        fn output_size<F>(_: impl FnOnce(Slots, ParsedAcquire, AcquireMode) -> F) -> usize {
            size_of::<F>()
        }
        // In bytes. There may be 100,000 of them.
        let size = output_size(run_acquire);
        assert!(size <= 504, "{size}");
    }
}
