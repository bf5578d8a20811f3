//! The messages of a session: parts of requests, and responses.

use std::time::Duration;

use tonic::Status;

use crate::api::acquire::AcquireMode;
use crate::api::grpc::to_grant;
use crate::engine::model::grant::{CallReport, NodeId, RequestId, StartReport};
use crate::serving::{HeldPermit, Problem, Throttled};
use crate::wire::blocker::to_blocker;
use crate::wire::fields::{self, BadField};
use crate::wire::throttle::{self as wire, ClientRequestId};
use crate::wire::v1;
use crate::wire::v1::session_response::Message as Reply;

/// Converts a permit to a grant with its age.
///
/// The client's clock showed at least `stamp_nanos` before the age is measured. So the time that it
/// has counted since then covers all of the grant's age that `age` does not.
pub(super) fn granted(
    permit: &HeldPermit,
    request_id: &ClientRequestId,
    stamp_nanos: Option<u64>,
) -> v1::Granted {
    let age: Duration = permit.age();
    v1::Granted {
        grant: Some(to_grant(permit, Some(request_id), permit.start_within_at(age))),
        stamp_nanos,
        ticket: String::new(),
        age: Some(fields::to_duration(age)),
        report_start: permit.grant().start_report == StartReport::AtStart,
        owner_node: permit.remote_owner().map_or(0, NodeId::get),
        report_within: Some(permit.grant().report_within)
            .filter(|within| !within.is_zero())
            .map(fields::to_duration),
    }
}

/// The response to an acquire that would have to wait too long.
pub(super) fn throttled(Throttled { retry_after, blocked_by, scope, ticket }: Throttled) -> Reply {
    Reply::Throttled(v1::Throttled {
        retry_after: Some(fields::to_duration(retry_after)),
        blocked_by: Some(to_blocker(&blocked_by, scope.as_ref())),
        ticket: fields::to_ticket(ticket.as_deref()),
        look_after: ticket.map(|ticket| fields::to_duration(ticket.look_after(retry_after))),
    })
}

/// The name of the message that starts an acquire.
pub(super) const fn field_of(mode: AcquireMode) -> &'static str {
    match mode {
        AcquireMode::Wait => "acquire",
        AcquireMode::Try => "try_acquire",
    }
}

/// Parses the report that a call has started.
pub(super) fn parse_started_call(
    call: &v1::StartedCall,
) -> Result<(RequestId, CallReport), BadField> {
    let id = wire::parse_request_id("started.calls.request_id", &call.request_id)?;
    let age = fields::parse_required_duration("started.calls.age", call.age)?;
    let duration = fields::parse_optional_duration("started.calls.duration", call.duration)?;
    Ok((id, CallReport { age, duration }))
}

/// Parses the optional report about the call of a request that ends. `message` is the name of the
/// message that contains it.
pub(super) fn parse_report(
    message: &str,
    started_age: Option<prost_types::Duration>,
    duration: Option<prost_types::Duration>,
) -> Result<Option<CallReport>, Problem> {
    fields::parse_call_report(started_age, duration).map_err(|bad| bad.within(message).into())
}

/// Ends a request. Without a report, it has started before now.
pub(super) fn end_permit(mut permit: HeldPermit, report: Option<CallReport>) {
    match report {
        Some(report) => permit.report(report),
        None => permit.report_started(),
    }
}

/// Ends a request whose hold goes on. Without a report, its call may start until the delivery
/// bound.
pub(super) fn hand_on(mut permit: HeldPermit, report: Option<CallReport>) {
    if report.is_none() {
        permit.start_within_at_most(Duration::MAX);
    }
    end_permit(permit, report);
}

pub(super) fn response_to(request_id: &ClientRequestId, reply: Reply) -> v1::SessionResponse {
    v1::SessionResponse { request_id: request_id.to_text(), message: Some(reply) }
}

pub(super) fn not_open() -> Problem {
    Problem::not_found("UNKNOWN_REQUEST", "no request with this id is open in this session")
}

pub(super) fn failed(problem: Problem) -> Reply {
    let status = Status::from(problem);
    let code = i32::from(status.code());
    let message = status.message().to_owned();
    Reply::Failed(v1::Failed { code, message, status_details: status.details().to_vec() })
}
