//! Why a request to an owner fails.

use std::time::Duration;

use thiserror::Error;

use super::AcquireRequest;
use crate::engine::model::scope::Scoping;
use crate::engine::scheduling::throttle::Refusal;
use crate::stop_reason::StopReason;

/// Why an acquire or adjustment has failed.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum RouteError {
    /// The owner refused the request.
    #[error("refused")]
    Refused(Refusal),
    /// Too many connections are in memory.
    #[error("too many connections: the bound is {max_keys}")]
    TooManyKeys {
        /// The maximum number.
        max_keys: usize,
    },
    /// This node has too many acquires in flight.
    #[error("too many acquires in flight: the bound is {max_in_flight}")]
    TooManyInFlight {
        /// The maximum number.
        max_in_flight: usize,
    },
    /// The owner did not answer in time.
    #[error("the connection's owner did not answer within {waited:?}")]
    OwnerUnreachable {
        /// How long the caller waited.
        waited: Duration,
    },
    /// The node has stopped.
    #[error("the node has stopped: {reason}")]
    Stopped {
        /// Why the node has stopped.
        reason: StopReason,
    },
}

impl RouteError {
    /// Fills in the cost that `request` has in the refusing scope, because an owner on another node
    /// does not send that cost.
    pub(super) fn of(mut self, request: &AcquireRequest) -> Self {
        if let Self::Refused(Refusal::CostOverLimit { cost, scope: Some(name), .. }) = &mut self {
            let mut scopes = Scoping::scopes_of(request.terms.scoping.as_ref()).iter();
            *cost = scopes
                .find(|scope| scope.name() == name)
                .map_or(*cost, |scope| scope.cost_of(request.terms.cost));
        }
        self
    }
}

/// The error for an answer that cannot arrive any more.
pub(super) fn stopped_error(message: &str) -> RouteError {
    RouteError::Stopped { reason: StopReason::internal(message) }
}
