//! Acquires a slot for a call of any protocol, and converts its permit.

use std::future::Future;
use std::time::Duration;

use crate::client::{AcquireError, Connection, Permit, Throttler};
use crate::engine::acquire_request::AcquireRequest;
use crate::engine::invalid::InvalidInput;
use crate::engine::throttle::{Blocker, Patience};
use crate::engine::ticket::Ticket;
use crate::wire::fields::to_duration;
use crate::wire::throttle::{ClientRequestId, ParsedAcquire};
use crate::wire::v1;

/// The result of an acquire that did not fail.
#[derive(Debug)]
pub(super) enum AcquireOutcome {
    Granted(Box<Permit>),
    /// No slot is free now, or within the caller's longest wait.
    Throttled {
        /// Time until a retry can succeed; a lower bound.
        retry_after: Duration,
        blocked_by: Blocker,
        /// Set if the request was deferred.
        ticket: Option<Box<Ticket>>,
    },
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
    throttler: Throttler,
    parsed: ParsedAcquire,
    mode: AcquireMode,
) -> impl Future<Output = Result<AcquireOutcome, AcquireError>> + Send {
    let request = prepare(&throttler, &parsed, mode);
    // Owns only what it needs while it waits: a node has one of these for each waiting request.
    async move {
        let permit = match request {
            Ok(ref request) => throttler.acquire_prepared(request).await,
            Err(invalid) => Err(invalid.into()),
        };
        match permit {
            Ok(permit) => Ok(AcquireOutcome::Granted(Box::new(permit))),
            Err(AcquireError::NotNow { retry_after, blocked_by }) => {
                Ok(AcquireOutcome::Throttled { retry_after, blocked_by, ticket: None })
            }
            Err(AcquireError::Deferred { retry_after, blocked_by, ticket }) => {
                Ok(AcquireOutcome::Throttled { retry_after, blocked_by, ticket: Some(ticket) })
            }
            Err(error) => Err(error),
        }
    }
}

fn prepare(
    throttler: &Throttler,
    parsed: &ParsedAcquire,
    mode: AcquireMode,
) -> Result<AcquireRequest, InvalidInput> {
    let connection = Connection::from_parts(parsed.key.clone(), parsed.limits.clone());
    let mut request = throttler
        .request(&connection)
        .niceness(parsed.niceness)
        .cost(parsed.units)
        .token_estimate(parsed.tokens)
        .waited(parsed.waited)
        .attempt(parsed.attempt);
    if let Some(request_id) = &parsed.id {
        request = request.request_id(request_id.id);
    }
    if let Some(timeout) = parsed.wait_bounds.timeout {
        request = request.timeout(timeout);
    }
    if let Some(max_wait) = parsed.wait_bounds.max_wait {
        request = request.max_wait(max_wait);
    }
    if let Some(defer_after) = parsed.wait_bounds.defer_after {
        request = request.defer_after(defer_after);
    }
    if let Some(ticket) = &parsed.ticket {
        request = request.ticket(ticket);
    }
    request.prepare(match mode {
        AcquireMode::Wait => request.patience()?,
        AcquireMode::Try => Patience::Never,
    })
}

/// Converts a permit to a grant. `request_id` is the client's, unless the server generated one.
/// `start_within` is the time within which the caller must start its request.
pub(super) fn to_grant(
    permit: &Permit,
    request_id: Option<&ClientRequestId>,
    start_within: Option<Duration>,
) -> v1::Grant {
    let margin = permit.margin();
    v1::Grant {
        request_id: request_id.map_or_else(|| permit.request().to_string(), ToString::to_string),
        owner_generation: permit.owner_generation().get(),
        arrival: permit.arrival().get(),
        requeued_at: permit.requeued_at().get(),
        grant_number: permit.grant_number().get(),
        waited: Some(to_duration(permit.waited())),
        start_within: start_within.map(to_duration),
        margin: Some(v1::Margin {
            delivery: Some(to_duration(margin.delivery)),
            guard: Some(to_duration(margin.guard)),
        }),
        permit: permit.token(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_waiting_request_takes_little_memory() {
        fn output_size<F>(_: impl FnOnce(Throttler, ParsedAcquire, AcquireMode) -> F) -> usize {
            size_of::<F>()
        }
        // In bytes. There may be 100,000 of them.
        let size = output_size(run_acquire);
        assert!(size <= 424, "{size}");
    }
}
