//! The messages of a session, as seen by the client.

use std::time::Duration;

use tonic::{Code, Status};

use super::failure::NodeFailure;
use super::waiting::WaitingAcquire;
use crate::client::permit::GrantSummary;
use crate::client::{AcquireError, PermitMargin};
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::Dimension;
use crate::engine::model::grant::{
    ArrivalNumber, Attempt, CallReport, GrantNumber, NodeId, OwnerGeneration, RequestId,
};
use crate::engine::model::label::Label;
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::throttle::{Blocker, Patience};
use crate::wire::blocker::parse_blocker;
use crate::wire::fields::{
    BadField, parse_optional_duration, parse_required_duration, parse_ticket, to_duration,
    to_job_call, to_key, to_limits, to_ticket,
};
use crate::wire::scoping::{ScopingFields, to_scoping};
use crate::wire::throttle::{MAX_WAIT, to_usage};
use crate::wire::v1;
use crate::wire::v1::session_response::Message;

/// A grant as it was received.
#[derive(Debug)]
pub(super) struct ReceivedGrant {
    pub(super) grant: GrantSummary,
    /// The number of the session in which the grant arrived.
    pub(super) session: u64,
    /// Identifies the slot at any node.
    pub(super) token: Vec<u8>,
    /// The owner of the connection, if it is not the node of this session.
    pub(super) owner: Option<NodeId>,
    /// The request's attempt and queue position. A retry inherits both from the earlier call.
    pub(super) attempt: Option<Attempt>,
    pub(super) queued_at: Timestamp,
}

/// The answer to an acquire.
#[derive(Debug)]
pub(super) enum Answer {
    Granted(Box<v1::Granted>),
    /// No slot is free in time, or the request was deferred.
    NotNow(AcquireError),
    Failed(Status),
    /// The request was cancelled, or its slot returned.
    Ended,
}

impl Answer {
    /// Parses the message of a response.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn parse(message: Message) -> Result<Self, BadField> {
        Ok(match message {
            Message::Granted(granted) => Self::Granted(Box::new(granted)),
            Message::Throttled(v1::Throttled { retry_after, blocked_by, ticket, .. }) => {
                let retry_after = parse_required_duration("throttled.retry_after", retry_after)?;
                // The blocker only explains the wait, and a newer node may know more kinds of
                // limits.
                let (blocked_by, scope) = parse_blocker("throttled.blocked_by", blocked_by)
                    .unwrap_or((Blocker::Queue, None));
                let ticket = parse_ticket("throttled.ticket", &ticket)?;
                Self::NotNow(
                    AcquireError::throttled(retry_after, blocked_by, ticket).in_scope(scope),
                )
            }
            Message::Failed(v1::Failed { code, message, status_details }) => Self::Failed(
                Status::with_details(Code::from_i32(code), message, status_details.into()),
            ),
            Message::Ended(_) | Message::Reconciled(_) => Self::Ended,
        })
    }

    /// Returns when to send the request again, if the node refused the request because of its
    /// maximum wait.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::NotNow(error) => error.retry_after(),
            // Other errors with this code end the session.
            Self::Failed(status) => (status.code() == Code::Unavailable).then_some(Duration::ZERO),
            Self::Granted(_) | Self::Ended => None,
        }
    }

    /// The failure of a node that has sent this answer although no request expects it.
    pub(super) fn unexpected(&self, id: RequestId) -> NodeFailure {
        let kind = match self {
            Self::Granted(_) => "a grant".to_owned(),
            Self::NotNow(_) => "a time to retry".to_owned(),
            Self::Failed(status) => format!("the error {:?}", status.message()),
            Self::Ended => "a confirmation".to_owned(),
        };
        NodeFailure::invalid(format!("no request with the id {id} expects {kind}"))
    }
}

impl ReceivedGrant {
    /// Returns a report that is safe whatever the call does: the call starts as late as allowed,
    /// and still runs. Returns `None` if the grant has no delivery bound.
    pub(super) fn latest_start(&self) -> Option<CallReport> {
        let age = self.grant.margin.delivery;
        (!age.is_zero()).then_some(CallReport { age, duration: Some(CallReport::UNFINISHED) })
    }

    /// Parses the grant of a waiting request.
    ///
    /// # Errors
    /// Names the first missing or invalid field.
    pub(super) fn parse(
        granted: v1::Granted,
        waiting: &WaitingAcquire,
        session: u64,
        now: Timestamp,
    ) -> Result<Self, BadField> {
        let v1::Granted {
            grant, stamp_nanos, age, report_start, owner_node, report_within, ..
        } = granted;
        let grant = grant.ok_or_else(|| BadField::missing("granted.grant"))?;
        let margin = grant.margin.ok_or_else(|| BadField::missing("granted.grant.margin"))?;
        let stamp = stamp_nanos.ok_or_else(|| BadField::missing("granted.stamp_nanos"))?;
        let age = parse_required_duration("granted.age", age)?;
        let summary = GrantSummary {
            request: waiting.request.id,
            owner_generation: OwnerGeneration::new(grant.owner_generation),
            arrival: ArrivalNumber::from_wire(grant.arrival),
            requeued_at: ArrivalNumber::from_wire(grant.requeued_at),
            grant_number: GrantNumber::from_wire(grant.grant_number),
            cost: waiting.request.terms.cost,
            margin: PermitMargin {
                delivery: parse_required_duration(
                    "granted.grant.margin.delivery",
                    margin.delivery,
                )?,
                guard: parse_required_duration("granted.grant.margin.guard", margin.guard)?,
            },
            // This process's clock showed at least `stamp` when the node measured the age.
            proposed_at: Timestamp::from_nanos(stamp).saturating_sub(age),
            waited: now.saturating_since(waiting.queued_at),
            others_wait: report_start,
            report_within: parse_optional_duration("granted.report_within", report_within)?
                .unwrap_or_default(),
            lease: parse_optional_duration("granted.grant.lease", grant.lease)?,
            wants_readings: grant.wants_readings,
        };
        let owner = (owner_node != 0).then(|| NodeId::new(owner_node));
        let attempt = waiting.request.attempt;
        let queued_at = waiting.queued_at;
        let token = grant.permit;
        Ok(Self { grant: summary, session, token, owner, attempt, queued_at })
    }
}

/// The message for a waiting request.
pub(super) fn to_acquire(waiting: &WaitingAcquire, now: Timestamp) -> v1::Acquire {
    let AcquireRequest {
        key,
        id,
        terms: Terms { niceness, cost, unstated, limits, .. },
        patience,
        attempt,
        ticket,
        ..
    } = &waiting.request;
    let left = |at: Timestamp| at.saturating_since(now);
    let (timeout, max_wait) = match *patience {
        Patience::Endless | Patience::Defer(_) => (None, None),
        // This process also ends the wait, so a timeout that is too long may be left out. A timeout
        // must not be zero.
        Patience::Deadline(at) => {
            (Some(left(at).max(Duration::from_nanos(1))).filter(|left| *left <= MAX_WAIT), None)
        }
        Patience::MaxWait(at) => (None, Some(left(at).min(MAX_WAIT))),
        Patience::Never => (None, Some(Duration::ZERO)),
    };
    let defer_after = if let Patience::Defer(at) = *patience { Some(left(at)) } else { None };
    let waited = now.saturating_since(waiting.queued_at).min(MAX_WAIT);
    let tokens = to_usage(*cost);
    let ScopingFields { scopes, fairness_key, fairness_weight } =
        to_scoping(waiting.request.terms.scoping.as_ref());
    v1::Acquire {
        request_id: id.to_text(),
        key: Some(to_key(key)),
        limits: to_limits(limits),
        niceness: niceness.get(),
        cost: u32::try_from(cost.units).ok(),
        tokens: tokens.tokens.filter(|_| !unstated.contains(Dimension::Tokens)),
        input_tokens: tokens.input_tokens.filter(|_| !unstated.contains(Dimension::InputTokens)),
        output_tokens: tokens.output_tokens.filter(|_| !unstated.contains(Dimension::OutputTokens)),
        timeout: timeout.map(to_duration),
        max_wait: max_wait.map(to_duration),
        waited: (waiting.is_returning && !waited.is_zero()).then(|| to_duration(waited)),
        made_at_nanos: Some(waiting.queued_at.as_nanos()),
        attempt: attempt.map_or(0, Attempt::get),
        defer_after: defer_after.map(|left| to_duration(left.min(MAX_WAIT))),
        ticket: to_ticket(ticket.as_deref()),
        job_call: to_job_call(waiting.request.terms.is_look).into(),
        scopes,
        fairness_key,
        fairness_weight,
        label: Label::text_of(waiting.request.terms.label.as_ref()).to_owned(),
        lateness: waiting.lateness.map(|lateness| to_duration(lateness.min(MAX_WAIT))),
    }
}
