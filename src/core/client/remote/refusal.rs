//! Converts the errors of nodes.

use std::collections::HashMap;
use std::fmt::Display;
use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::{ErrorInfo, StatusExt as _};

use crate::client::{AcquireError, Bound, InvalidInput};
use crate::engine::model::cost::Cost;
use crate::engine::model::scope::{ScopeName, Scoping};
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::wire::limit_details::{SCOPE_KEY, limits_of};

/// The reason of a node that serves, but cannot reach the owner of a connection.
const OWNER_UNAVAILABLE: &str = "OWNER_UNAVAILABLE";

/// Whether the node can serve no request now. If only the owner of one connection does not answer,
/// the node still serves others.
pub(super) fn is_out_of_service(status: &Status) -> bool {
    status.code() == Code::Unavailable && error_info(status).reason != OWNER_UNAVAILABLE
}

/// Converts the error of a call that is not an acquire.
pub(super) fn to_call_error(status: &Status) -> AcquireError {
    to_acquire_error(status, Duration::ZERO, None)
}

/// Converts the error of a request that has waited for this time.
pub(super) fn to_acquire_error(
    status: &Status,
    waited: Duration,
    request: Option<&AcquireRequest>,
) -> AcquireError {
    let ErrorInfo { reason, metadata, .. } = error_info(status);
    let limits = limits_of(status);
    let scope = metadata.get(SCOPE_KEY).and_then(|name| ScopeName::new(name).ok());
    match (reason.as_str(), limits.as_slice()) {
        ("DEADLINE_EXCEEDED", _) => return AcquireError::DeadlineExceeded { waited },
        ("COST_OVER_LIMIT", [limit, ..]) => {
            let cost = request.map_or(Cost::ZERO, |request| cost_in(request, scope.as_ref()));
            let cost = cost.along(limit.dimension());
            return AcquireError::CostOverLimit { cost, limit: *limit }.in_scope(scope);
        }
        ("BAD_INPUT", [limit, ..]) => {
            return AcquireError::MissingTokens { limit: *limit }.in_scope(scope);
        }
        ("LIMITS_DIFFER", [_, ..]) => {
            return AcquireError::LimitsDiffer { in_force: limits }.in_scope(scope);
        }
        ("UPGRADE_NEEDED", _) => {
            return AcquireError::UpgradeNeeded { message: status.message().to_owned() };
        }
        ("REQUEST_ID_REUSED", _) => return AcquireError::RequestIdReused,
        // A permit of this throttler has the id.
        ("ALREADY_GRANTED" | "REQUEST_ID_IN_USE", _) => return AcquireError::AlreadyGranted,
        // The other faults of a ticket are found before it is sent.
        ("BAD_INPUT", _) if is_about_ticket(status) => return InvalidInput::OverdueTicket.into(),
        ("SUPERSEDED", _) => return AcquireError::Superseded,
        (OWNER_UNAVAILABLE, _) => return AcquireError::Unavailable { waited },
        _ => {}
    }
    let bound = metadata.get("bound").and_then(|name| Bound::from_name(name));
    if let Some((bound, max)) = bound.zip(metadata.get("max").and_then(|max| max.parse().ok())) {
        return AcquireError::BoundReached { bound, max };
    }
    let is_bad_input = reason.is_empty() && status.code() == Code::InvalidArgument;
    let reason = if is_bad_input { "BAD_INPUT".to_owned() } else { reason };
    AcquireError::Refused { reason, message: status.message().to_owned() }
}

/// What a request costs in one of its scopes, or with `None` in its connection.
fn cost_in(request: &AcquireRequest, name: Option<&ScopeName>) -> Cost {
    let mut scopes = Scoping::scopes_of(request.terms.scoping.as_ref()).iter();
    let scope = scopes.find(|scope| Some(scope.name()) == name);
    scope.map_or(request.terms.cost, |scope| scope.cost_of(request.terms.cost))
}

/// The error for an answer that breaks the protocol.
pub(super) fn invalid_answer(bad: impl Display) -> AcquireError {
    let message = format!("a node sent an invalid answer: {bad}");
    AcquireError::Refused { reason: "INVALID_ANSWER".to_owned(), message }
}

/// The error for a server that does not speak the protocol of this client.
pub(super) fn other_protocol(message: String) -> AcquireError {
    AcquireError::Refused { reason: "OTHER_PROTOCOL".to_owned(), message }
}

fn is_about_ticket(status: &Status) -> bool {
    let violations = status.get_details_bad_request().map(|bad| bad.field_violations);
    violations.iter().flatten().any(|violation| violation.field.ends_with(".ticket"))
}

fn error_info(status: &Status) -> ErrorInfo {
    let info = status.get_details_error_info();
    info.unwrap_or_else(|| ErrorInfo::new("", "", HashMap::new()))
}
