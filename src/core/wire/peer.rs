//! Acquires and their answers in messages between nodes.
//!
//! Every message from a peer is parsed here, once. An invalid message is rejected with the name of
//! the field and the rule.

use std::collections::BTreeMap;
use std::num::{NonZeroU16, NonZeroU64};
use std::time::Duration;

use super::adjustment::{parse_adjusted, parse_adjustments};
use super::blocker::{parse_blocker, to_blocker};
use super::charge::{parse_cost, parse_hold_terms, to_cost, to_hold_terms};
use super::explanation::{parse_explain_request, parse_explanation};
use super::fields::{
    BadField, epoch, parse_call_report, parse_duration, parse_is_look, parse_key, parse_limit,
    parse_limits, parse_optional_duration, parse_request_id, parse_required_duration, parse_ticket,
    request_id_bytes, to_duration, to_job_call, to_key, to_limit, to_limits, to_ticket,
};
use super::report::parse_report;
use super::scoping::{ScopingFields, parse_scope_name, parse_scoping, to_scope_name, to_scoping};
use super::v1;
use super::v1::owner_message::Message;
use super::v1::routed_acquire::Patience as RoutedPatience;
use super::v1::routed_refusal::Reason;
use super::v1::router_message::Message as RouterMessage;
use crate::engine::accounting::ledger::{Adjustment, AdjustmentOutcome};
use crate::engine::base::time::{LedgerTime, Timestamp, nanos_of};
use crate::engine::model::cost::{Cost, UnstatedTokens};
use crate::engine::model::grant::{
    ArrivalNumber, Attempt, Charge, Epoch, Grant, GrantNumber, OwnerGeneration, RequestId,
    StartReport,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::label::Label;
use crate::engine::model::rate::{Issuer, Niceness};
use crate::engine::model::reading::Report;
use crate::engine::model::scope::{ScopeName, Scoping};
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::session::{
    LateWorker, PatienceLeft, RoutedAcquire, ToOwner, WorkerId,
};
use crate::engine::scheduling::throttle::{Explained, Refusal};

/// A request of a router that needs no slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RoutedControl {
    /// Adjust a connection and its scopes together.
    Adjust(Vec<(ConnectionKey, Adjustment)>),
    /// Explain the position of this request in the queue.
    Explain(ConnectionKey, RequestId),
    /// Take the readings of a response. There is no answer.
    Observe(ConnectionKey, Box<Report>),
}

/// The reason for which an owner on another node refused an acquire.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RoutedRefusal {
    /// A refusal by the connection's queue. Never [`Refusal::Moved`], which is sent as `Moved`.
    Refusal(Refusal),
    /// The connection has another owner by the ring of this epoch.
    Moved(Epoch),
    /// The owner has too many connections in memory: the maximum.
    TooManyKeys(usize),
    /// Too many acquires of this session are open: the maximum.
    TooManyInFlight(usize),
}

/// The answer of an owner on another node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RoutedAnswer {
    /// A slot was granted. All times are those of the router's clock.
    Granted(Grant),
    /// The acquire was refused.
    Refused(RoutedRefusal),
    /// The outcomes of adjustments.
    Adjusted(Vec<AdjustmentOutcome>),
    /// The position of a request in the queue; `None` if it does not wait there.
    Explained(Option<Explained>),
}

pub(crate) fn to_acquire(acquire: &RoutedAcquire) -> v1::RoutedAcquire {
    let patience = match acquire.patience {
        PatienceLeft::Endless => None,
        PatienceLeft::Deadline(left) => Some(RoutedPatience::DeadlineIn(to_duration(left))),
        PatienceLeft::MaxWait(left) | PatienceLeft::Defer(left) => {
            Some(RoutedPatience::MaxWait(to_duration(left)))
        }
        PatienceLeft::Never => Some(RoutedPatience::Never(v1::RoutedEnd {})),
    };
    let ScopingFields { scopes, fairness_key, fairness_weight } =
        to_scoping(acquire.terms.scoping.as_ref());
    let mut of_scopes = Scoping::scopes_of(acquire.terms.scoping.as_ref()).iter();
    let to_issuer = |issuer: Option<Issuer>| issuer.map_or(0, |Issuer(number)| number.get().into());
    v1::RoutedAcquire {
        key: Some(to_key(&acquire.key)),
        epoch: acquire.epoch.0.0,
        request_id: request_id_bytes(acquire.id),
        attempt: acquire.attempt.map_or(0, Attempt::get),
        turn: acquire.attempt.map_or(0, Attempt::message_number),
        niceness: acquire.terms.niceness.get(),
        cost: Some(to_cost(acquire.terms.cost)),
        unstated_tokens: acquire.terms.unstated.bits().into(),
        limits: to_limits(acquire.terms.limits.iter()),
        issuer: to_issuer(acquire.terms.limits.issuer()),
        scopes,
        scope_issuer: to_issuer(of_scopes.find_map(|scope| scope.limits().issuer())),
        fairness_key,
        fairness_weight,
        label: Label::text_of(acquire.terms.label.as_ref()).to_owned(),
        began_at_nanos: acquire.began_at.map(Timestamp::as_nanos),
        ranks_by_nanos: acquire.ranks_by.map(Timestamp::as_nanos),
        patience,
        defers: matches!(acquire.patience, PatienceLeft::Defer(_)),
        ticket: to_ticket(acquire.ticket.as_deref()),
        job_call: to_job_call(acquire.terms.is_look).into(),
        worker: acquire.worker.map_or(0, |WorkerId(id)| id.get()),
    }
}

pub(crate) fn to_late_workers(workers: &BTreeMap<WorkerId, LateWorker>) -> v1::LateWorkers {
    let workers = workers.iter().map(|(WorkerId(id), worker)| v1::LateWorker {
        id: id.get(),
        silent_for_nanos: nanos_of(worker.silent_for),
        lateness_nanos: nanos_of(worker.lateness),
        usual_gap_nanos: nanos_of(worker.usual_gap),
    });
    v1::LateWorkers { workers: workers.collect() }
}

pub(crate) fn parse_late_workers(message: &v1::LateWorkers) -> BTreeMap<WorkerId, LateWorker> {
    let parse = |worker: &v1::LateWorker| {
        let state = LateWorker {
            silent_for: Duration::from_nanos(worker.silent_for_nanos),
            lateness: Duration::from_nanos(worker.lateness_nanos),
            usual_gap: Duration::from_nanos(worker.usual_gap_nanos),
        };
        Some((WorkerId(NonZeroU64::new(worker.id)?), state))
    };
    message.workers.iter().filter_map(parse).collect()
}

/// Parses a message of a router.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_router_message(
    message: RouterMessage,
) -> Result<ToOwner<RoutedControl>, BadField> {
    Ok(match message {
        RouterMessage::Acquire(acquire) => ToOwner::Acquire(parse_acquire(acquire)?),
        RouterMessage::Adjust(adjust) => {
            ToOwner::Control(RoutedControl::Adjust(parse_adjustments(adjust)?))
        }
        RouterMessage::Explain(query) => {
            let (key, request) = parse_explain_request(query)?;
            ToOwner::Control(RoutedControl::Explain(key, request))
        }
        RouterMessage::Observe(report) => {
            let (key, report) = parse_report(*report)?;
            ToOwner::Control(RoutedControl::Observe(key, Box::new(report)))
        }
        RouterMessage::Cancel(_) => ToOwner::Cancel,
        RouterMessage::TooLate(_) => ToOwner::TooLate,
        RouterMessage::GiveBack(_) => ToOwner::GiveBack,
        RouterMessage::Done(done) => {
            ToOwner::Done(parse_call_report(done.started_age, done.duration)?)
        }
    })
}

fn parse_acquire(message: v1::RoutedAcquire) -> Result<RoutedAcquire, BadField> {
    let patience = match message.patience {
        None => PatienceLeft::Endless,
        Some(RoutedPatience::DeadlineIn(left)) => {
            PatienceLeft::Deadline(parse_duration("deadline_in", left)?)
        }
        Some(RoutedPatience::MaxWait(left)) if message.defers => {
            PatienceLeft::Defer(parse_duration("max_wait", left)?)
        }
        Some(RoutedPatience::MaxWait(left)) => {
            PatienceLeft::MaxWait(parse_duration("max_wait", left)?)
        }
        Some(RoutedPatience::Never(_)) => PatienceLeft::Never,
    };
    let limits = parse_limits("limits", &message.limits)?;
    let [issuer, scope_issuer] = [message.issuer, message.scope_issuer]
        .map(|number| u16::try_from(number).ok().and_then(NonZeroU16::new).map(Issuer));
    Ok(RoutedAcquire {
        key: parse_key("key", message.key)?,
        epoch: epoch(message.epoch),
        worker: NonZeroU64::new(message.worker).map(WorkerId),
        ranks_by: message.ranks_by_nanos.map(Timestamp::from_nanos),
        id: parse_request_id("request_id", &message.request_id)?,
        attempt: Attempt::new(message.attempt)
            .map(|attempt| attempt.with_message_number(message.turn)),
        terms: Terms {
            retryable: true,
            is_look: parse_is_look("job_call", message.job_call)?,
            niceness: Niceness::new(message.niceness),
            cost: parse_cost("cost", message.cost)?,
            unstated: u8::try_from(message.unstated_tokens)
                .map(UnstatedTokens::from_bits)
                .map_err(|_| BadField::new("unstated_tokens", "must be less than 256"))?,
            limits: if issuer.is_some() { limits.issued_by(issuer) } else { limits },
            scoping: parse_scoping(
                &message.scopes,
                &message.fairness_key,
                message.fairness_weight,
                scope_issuer,
            )?,
            label: super::fields::parse_label("label", &message.label)?,
        },
        began_at: message.began_at_nanos.map(Timestamp::from_nanos),
        patience,
        ticket: parse_ticket("ticket", &message.ticket)?,
    })
}

/// Converts a grant. `stamp_nanos` is what the router's clock shows at least.
pub(crate) fn to_grant(grant: &Grant, stamp_nanos: u64, now: Timestamp) -> Message {
    Message::Granted(v1::RoutedGrant {
        owner_generation: grant.owner_generation.get(),
        arrival: grant.arrival.get(),
        requeued_at: grant.requeued_at.get(),
        grant_number: grant.grant_number.get(),
        charged_at_nanos: grant.charge.stamp.as_nanos(),
        delivery: Some(to_duration(grant.charge.delivery)),
        guard: Some(to_duration(grant.guard)),
        stamp_nanos,
        age: Some(to_duration(now.saturating_since(grant.proposed_at))),
        waited: Some(to_duration(grant.released_at.saturating_since(grant.arrived_at))),
        others_wait: grant.start_report == StartReport::AtStart,
        report_within: (!grant.report_within.is_zero()).then(|| to_duration(grant.report_within)),
        hold: grant.hold.map(to_hold_terms),
        wants_readings: grant.wants_readings,
    })
}

pub(crate) fn to_refusal(refusal: &RoutedRefusal) -> Message {
    let count = |bound: usize| u64::try_from(bound).unwrap_or(u64::MAX);
    let end = v1::RoutedEnd {};
    let mut concerned = None;
    let reason = match refusal {
        RoutedRefusal::Moved(epoch) => Reason::Moved(epoch.0.0),
        RoutedRefusal::TooManyKeys(bound) => Reason::TooManyKeys(count(*bound)),
        RoutedRefusal::TooManyInFlight(bound) => Reason::TooManyInFlight(count(*bound)),
        RoutedRefusal::Refusal(refusal) => match refusal {
            Refusal::NotNow { retry_after, blocked_by, scope } => {
                Reason::NotNow(v1::RoutedNotNow {
                    retry_after: Some(to_duration(*retry_after)),
                    blocked_by: Some(to_blocker(blocked_by, scope.as_ref())),
                    ticket: String::new(),
                })
            }
            Refusal::Deferred { retry_after, blocked_by, ticket, scope } => {
                Reason::NotNow(v1::RoutedNotNow {
                    retry_after: Some(to_duration(*retry_after)),
                    blocked_by: Some(to_blocker(blocked_by, scope.as_ref())),
                    ticket: ticket.to_string(),
                })
            }
            Refusal::TicketOverdue => Reason::TicketOverdue(end),
            Refusal::Deadline { waited } => Reason::Deadline(to_duration(*waited)),
            Refusal::CostOverLimit { limit, scope, .. } => {
                concerned = scope.as_ref();
                Reason::CostOverLimit(to_limit(limit))
            }
            Refusal::MissingTokens { limit, scope } => {
                concerned = scope.as_ref();
                Reason::MissingTokens(to_limit(limit))
            }
            Refusal::QueueFull { max_waiters } => Reason::QueueFull(count(*max_waiters)),
            Refusal::TooManyLimits { retry_after, scope } => {
                concerned = scope.as_ref();
                Reason::TooManyLimits(to_duration(*retry_after))
            }
            Refusal::LimitsDiffer { in_force, scope } => {
                concerned = scope.as_ref();
                Reason::LimitsDiffer(v1::RateLimits { limits: to_limits(in_force) })
            }
            Refusal::RequestIdReused => Reason::RequestIdReused(end),
            Refusal::Superseded => Reason::Superseded(end),
            Refusal::AlreadyGranted => Reason::AlreadyGranted(end),
            // Not used: the session sends `RoutedRefusal::Moved` with the epoch instead.
            Refusal::Moved => Reason::Moved(0),
        },
    };
    Message::Refused(v1::RoutedRefusal { reason: Some(reason), scope: to_scope_name(concerned) })
}

/// Parses an owner's answer to a request of this niceness and cost.
///
/// The times of a grant are converted to the router's clock. They are never later than the actual
/// times, so a grant never seems younger than it is.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_owner_message(
    message: Message,
    niceness: Niceness,
    cost: Cost,
) -> Result<RoutedAnswer, BadField> {
    match message {
        Message::Granted(granted) => {
            parse_grant(&granted, niceness, cost).map(RoutedAnswer::Granted)
        }
        Message::Refused(refused) => {
            let reason = refused.reason.ok_or_else(|| BadField::missing("reason"))?;
            let scope = parse_scope_name("scope", &refused.scope)?;
            parse_refusal(reason, scope, cost).map(RoutedAnswer::Refused)
        }
        Message::Explained(message) => parse_explanation(message).map(RoutedAnswer::Explained),
        Message::Adjusted(message) => parse_adjusted(message).map(RoutedAnswer::Adjusted),
    }
}

fn parse_grant(
    granted: &v1::RoutedGrant,
    niceness: Niceness,
    cost: Cost,
) -> Result<Grant, BadField> {
    let required = |field: &str, message: Option<prost_types::Duration>| {
        parse_duration(field, message.ok_or_else(|| BadField::missing(field))?)
    };
    let echoed = Timestamp::from_nanos(granted.stamp_nanos);
    Ok(Grant {
        owner_generation: OwnerGeneration::new(granted.owner_generation),
        arrival: ArrivalNumber::from_wire(granted.arrival),
        requeued_at: ArrivalNumber::from_wire(granted.requeued_at),
        grant_number: GrantNumber::from_wire(granted.grant_number),
        niceness,
        cost,
        charge: Charge {
            stamp: LedgerTime::from_nanos(granted.charged_at_nanos),
            delivery: required("delivery", granted.delivery)?,
        },
        guard: required("guard", granted.guard)?,
        proposed_at: echoed.saturating_sub(required("age", granted.age)?),
        arrived_at: echoed.saturating_sub(required("waited", granted.waited)?),
        released_at: echoed,
        start_report: if granted.others_wait { StartReport::AtStart } else { StartReport::AtEnd },
        report_within: parse_optional_duration("report_within", granted.report_within)?
            .unwrap_or_default(),
        hold: parse_hold_terms(granted.hold)?,
        wants_readings: granted.wants_readings,
    })
}

fn parse_refusal(
    reason: Reason,
    scope: Option<ScopeName>,
    cost: Cost,
) -> Result<RoutedRefusal, BadField> {
    let count = |bound: u64| usize::try_from(bound).unwrap_or(usize::MAX);
    let refusal = match reason {
        Reason::NotNow(message) => {
            let retry_after = parse_required_duration("not_now", message.retry_after)?;
            let (blocked_by, scope) = parse_blocker("blocked_by", message.blocked_by)?;
            match parse_ticket("ticket", &message.ticket)? {
                Some(ticket) => Refusal::Deferred { retry_after, blocked_by, ticket, scope },
                None => Refusal::NotNow { retry_after, blocked_by, scope },
            }
        }
        Reason::TicketOverdue(_) => Refusal::TicketOverdue,
        Reason::Deadline(waited) => {
            Refusal::Deadline { waited: parse_duration("deadline", waited)? }
        }
        Reason::CostOverLimit(limit) => {
            let limit = parse_limit(&limit).map_err(|bad| bad.within("cost_over_limit"))?;
            Refusal::CostOverLimit { cost, limit, scope }
        }
        Reason::MissingTokens(limit) => {
            let limit = parse_limit(&limit).map_err(|bad| bad.within("missing_tokens"))?;
            Refusal::MissingTokens { limit, scope }
        }
        Reason::QueueFull(bound) => Refusal::QueueFull { max_waiters: count(bound) },
        Reason::TooManyLimits(after) => {
            Refusal::TooManyLimits { retry_after: parse_duration("too_many_limits", after)?, scope }
        }
        Reason::LimitsDiffer(message) => Refusal::LimitsDiffer {
            in_force: parse_limits("limits_differ", &message.limits)?.iter().copied().collect(),
            scope,
        },
        Reason::RequestIdReused(_) => Refusal::RequestIdReused,
        Reason::Superseded(_) => Refusal::Superseded,
        Reason::AlreadyGranted(_) => Refusal::AlreadyGranted,
        Reason::Moved(number) => return Ok(RoutedRefusal::Moved(epoch(number))),
        Reason::TooManyKeys(bound) => return Ok(RoutedRefusal::TooManyKeys(count(bound))),
        Reason::TooManyInFlight(bound) => return Ok(RoutedRefusal::TooManyInFlight(count(bound))),
    };
    Ok(RoutedRefusal::Refusal(refusal))
}

/// Converts a time of this process's clock to a timestamp in nanoseconds.
pub(crate) fn stamp(now: Timestamp) -> u64 {
    now.as_nanos()
}
