//! The errors of the API, independent of the protocol.
//!
//! Every [`Problem`] has a reason for programs and a message for humans. Problems that can be
//! retried say when. gRPC and HTTP each map a [`ProblemKind`] to one status code.

use std::error::Error;
use std::time::Duration;

use crate::admin::AdminError;
use crate::client::{AcquireError, ReconcileError};
use crate::engine::accounting::ledger::UpstreamName;
use crate::engine::model::cost::Dimension;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::rate::RateLimit;
use crate::engine::model::scope::ScopeName;
use crate::stop_reason::StopReason;
use crate::wire::fields::BadField;

/// Retry interval after a bound was reached or a node was unavailable: long enough for a node to
/// start.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// The category of a problem. It has one status code in each protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProblemKind {
    /// A field is invalid.
    BadInput,
    /// A bound is reached.
    BoundReached,
    /// No slot is free now, or within the longest wait. Only HTTP reports this as an error.
    NotNow,
    /// The deadline passed while the request waited.
    DeadlineExceeded,
    /// The call can succeed later, or at another node.
    Unavailable,
    /// The call conflicts with the state of the system.
    Precondition,
    /// The permit, request or limits do not exist.
    NotFound,
    /// The request id is in use.
    AlreadyExists,
    /// A retry took the place of this call.
    Aborted,
    /// The call is not enabled at this node.
    Unimplemented,
    /// The caller is not known.
    Unauthenticated,
    /// The caller may not make this call.
    Forbidden,
}

/// The name and the value of a bound that is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReachedBound {
    pub name: &'static str,
    pub max: usize,
}

/// The reason for which a call failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub kind: ProblemKind,
    /// Reason for programs, such as `NOT_NOW`.
    pub reason: &'static str,
    /// Message for humans.
    pub message: String,
    /// The invalid field and its rule.
    pub field: Option<Box<BadField>>,
    /// The bound that is reached.
    pub bound: Option<ReachedBound>,
    /// Time until a retry can succeed; a lower bound.
    pub retry_after: Option<Duration>,
    /// The limits that refuse the request, if it can never be granted.
    pub limits: Box<[RateLimit]>,
    /// The scope that has caused the problem.
    pub scope: Option<ScopeName>,
}

/// A field of an acquire, or of another call about a connection. Each protocol has its own names
/// for them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AcquireField {
    /// The acquire as a whole, not one field.
    Whole,
    Platform,
    Connection,
    Cost,
    /// The tokens that this dimension counts.
    Tokens(Dimension),
    Limits,
    Scopes,
    FairnessKey,
    FairnessWeight,
    Timeout,
    DeferAfter,
    Ticket,
    Pause,
}

impl Problem {
    pub fn new(kind: ProblemKind, reason: &'static str, message: String) -> Self {
        let limits = Box::default();
        let scope = None;
        Self { kind, reason, message, field: None, bound: None, retry_after: None, limits, scope }
    }

    fn with_retry_after(self, retry_after: Duration) -> Self {
        Self { retry_after: Some(retry_after), ..self }
    }

    fn with_field(self, field: String) -> Self {
        let rule = self.message.clone();
        Self { field: Some(Box::new(BadField { field, rule })), ..self }
    }

    /// Converts the error of an acquire, a pause or another call about a connection. `name` returns
    /// the name of a field in the caller's protocol.
    pub fn from_acquire_error(error: &AcquireError, name: impl Fn(AcquireField) -> String) -> Self {
        // A scope has its own cost and limits, but not its own tokens.
        let name = |field| {
            let is_of_scope = matches!(field, AcquireField::Cost | AcquireField::Limits);
            name(if is_of_scope && error.scope().is_some() { AcquireField::Scopes } else { field })
        };
        let scope = error.scope().and_then(|name| ScopeName::new(name).ok());
        Self { scope, ..Self::classify(error, error.to_string(), &name) }
    }

    fn classify(
        error: &AcquireError,
        message: String,
        name: &dyn Fn(AcquireField) -> String,
    ) -> Self {
        match error {
            AcquireError::InScope { error, .. } => Self::classify(error, message, name),
            AcquireError::UpgradeNeeded { .. } => Self::upgrade_needed(message),
            AcquireError::MissingTokens { limit } => {
                let field = name(AcquireField::Tokens(limit.dimension()));
                Self { limits: [*limit].into(), ..BadField::new(field, error).into() }
            }
            AcquireError::Invalid(invalid) => {
                BadField::new(name(invalid_field(invalid)), invalid).into()
            }
            AcquireError::CostOverLimit { limit, .. } => {
                let field = match limit.dimension() {
                    Dimension::Units => AcquireField::Cost,
                    tokens @ (Dimension::Tokens
                    | Dimension::InputTokens
                    | Dimension::OutputTokens) => AcquireField::Tokens(tokens),
                };
                let limits = [*limit].into();
                let problem = Self::new(ProblemKind::BadInput, "COST_OVER_LIMIT", message);
                Self { limits, ..problem.with_field(name(field)) }
            }
            AcquireError::NotNow { retry_after, .. } => {
                Self::new(ProblemKind::NotNow, "NOT_NOW", message).with_retry_after(*retry_after)
            }
            AcquireError::Deferred { retry_after, .. } => {
                Self::new(ProblemKind::NotNow, "DEFERRED", message).with_retry_after(*retry_after)
            }
            AcquireError::DeadlineExceeded { .. } => {
                Self::new(ProblemKind::DeadlineExceeded, "DEADLINE_EXCEEDED", message)
            }
            AcquireError::BoundReached { bound, max } => {
                Self::bound_reached(bound.name(), *max).with_remedy(bound.remedy())
            }
            AcquireError::LimitsDiffer { in_force } => {
                let problem = Self::new(ProblemKind::Precondition, "LIMITS_DIFFER", message);
                let limits = in_force.as_slice().into();
                Self { limits, ..problem.with_field(name(AcquireField::Limits)) }
            }
            AcquireError::RequestIdReused => {
                Self::new(ProblemKind::AlreadyExists, "REQUEST_ID_REUSED", message)
            }
            AcquireError::AlreadyGranted => {
                Self::new(ProblemKind::AlreadyExists, "ALREADY_GRANTED", message)
            }
            AcquireError::HoldLost => Self::not_held(),
            AcquireError::Superseded => Self::new(ProblemKind::Aborted, "SUPERSEDED", message),
            AcquireError::Unavailable { .. } => Self::unavailable("OWNER_UNAVAILABLE", message),
            AcquireError::Stopped { reason } => Self::stopped(reason, message),
            AcquireError::Unreachable { .. } | AcquireError::Disconnected => {
                Self::unavailable("UNREACHABLE", message)
            }
            AcquireError::NestedCall { .. } => {
                Self::new(ProblemKind::Precondition, "NESTED_CALL", message)
            }
            AcquireError::Refused { .. } => {
                Self::new(ProblemKind::Precondition, "REFUSED", message)
            }
            _ => Self::unlisted(message),
        }
    }

    pub(crate) fn from_reconcile_error(error: &ReconcileError) -> Self {
        match error {
            ReconcileError::LedgerUnavailable(error) => {
                Self::from_acquire_error(error, |_| "permit".to_owned())
            }
            ReconcileError::NotOpen => Self::not_found("NOT_OPEN", &error.to_string()),
            _ => Self::unlisted(error.to_string()),
        }
    }

    pub(crate) fn bound_reached(bound: &'static str, max: usize) -> Self {
        let problem = Self::new(
            ProblemKind::BoundReached,
            "BOUND_REACHED",
            format!("{bound} is reached: {max}"),
        );
        Self {
            bound: Some(ReachedBound { name: bound, max }),
            ..problem.with_retry_after(RETRY_AFTER)
        }
    }

    /// Appends to the message.
    pub(crate) fn with_remedy(mut self, remedy: &str) -> Self {
        self.message.push_str(remedy);
        self
    }

    /// The request has waited for too long, and can come back at once.
    pub(crate) fn not_now(message: String) -> Self {
        Self::new(ProblemKind::NotNow, "NOT_NOW", message).with_retry_after(RETRY_AFTER)
    }

    /// The node has stopped. Another node can serve the call, whatever the reason.
    pub(crate) fn stopped(reason: &StopReason, message: String) -> Self {
        let code = match reason {
            StopReason::ShutDown | StopReason::Dropped | StopReason::RuntimeEnded => "NODE_STOPPED",
            StopReason::DiskFull { .. } => "DISK_FULL",
            StopReason::DiskFailed { .. }
            | StopReason::Replaced
            | StopReason::UnknownLevel(_)
            | StopReason::IncompatiblePeer { .. }
            | StopReason::UnreadableCheckpoint { .. }
            | StopReason::Internal { .. } => "NODE_FAILED",
            _ => return Self::unlisted(message),
        };
        Self::unavailable(code, message)
    }

    /// For the last arm of a match on an error of another crate, which the compiler requires.
    /// clippy reports each variant that would reach it.
    pub(crate) fn unlisted(message: String) -> Self {
        Self::unavailable("NODE_FAILED", message)
    }

    fn upgrade_needed(message: String) -> Self {
        Self::new(ProblemKind::Precondition, "UPGRADE_NEEDED", message)
    }

    pub(crate) fn draining() -> Self {
        Self::unavailable("SERVER_STOPPING", "the server is stopping".to_owned())
    }

    /// The node could not be drained and stays in service.
    pub fn not_drained(error: &dyn Error) -> Self {
        Self::unavailable("NOT_DRAINED", error.to_string())
    }

    /// No node owns connections, because the ring is empty.
    pub fn no_owner() -> Self {
        Self::unavailable("NO_OWNER", "no node of the cluster owns connections now".to_owned())
    }

    pub fn no_quorum(error: &dyn Error) -> Self {
        Self::unavailable("NO_QUORUM", error.to_string())
    }

    /// Adds why the cluster grants nothing, and the remedy, if they are known.
    pub(crate) fn with_outage(self, outage: Option<String>) -> Self {
        let Some(outage) = outage else { return self };
        Self { message: format!("{}: {outage}", self.message), ..self }
    }

    /// The call can succeed later, or at another node.
    pub(crate) fn unavailable(reason: &'static str, message: String) -> Self {
        Self::new(ProblemKind::Unavailable, reason, message).with_retry_after(RETRY_AFTER)
    }

    pub fn not_found(reason: &'static str, message: &str) -> Self {
        Self::new(ProblemKind::NotFound, reason, message.to_owned())
    }

    pub(crate) fn not_open() -> Self {
        let message = "the permit cannot be returned: its window has passed, or it was reconciled";
        Self::not_found("NOT_OPEN", message)
    }

    pub fn not_held() -> Self {
        let message = "the permit has no hold: it never had one, the hold has ended, or its lease \
                       has run out";
        Self::not_found("NOT_HELD", message)
    }

    pub fn no_limits() -> Self {
        Self::not_found("NO_LIMITS", "no limits are set for this connection or pattern")
    }

    pub(crate) fn unknown_client() -> Self {
        let message = "the client is not registered, or was silent for too long: register it again";
        Self::not_found("UNKNOWN_CLIENT", message)
    }

    pub(crate) fn superseded_client() -> Self {
        let message = "a later run of this client has registered: only one process can use the id";
        Self::new(ProblemKind::Aborted, "CLIENT_SUPERSEDED", message.to_owned())
    }

    pub fn unknown_upstream(name: &UpstreamName) -> Self {
        let message = format!(
            "upstream {name} is not registered: see `turnstile upstreams list` or /v1/upstreams"
        );
        Self::not_found("UNKNOWN_UPSTREAM", &message)
    }

    pub(crate) fn not_waiting() -> Self {
        Self::not_found(
            "NOT_WAITING",
            "no request with this id waits for this connection: it is unknown, was granted, or has \
             ended",
        )
    }

    pub fn from_admin_error(error: &AdminError) -> Self {
        match error {
            AdminError::TooManyPatterns { max } => Self::bound_reached("limit patterns", *max),
            AdminError::TooManyClients { max } => Self::bound_reached("allocation clients", *max),
            AdminError::TooManyUpstreams { max } => Self::bound_reached("upstreams", *max),
            AdminError::UpstreamExists => {
                Self::new(ProblemKind::AlreadyExists, "UPSTREAM_EXISTS", error.to_string())
            }
            AdminError::ConflictingLimits => {
                Self::new(ProblemKind::Precondition, "CONFLICTING_LIMITS", error.to_string())
            }
            AdminError::UpgradeNeeded(_) => Self::upgrade_needed(error.to_string()),
            AdminError::Stopped { reason } => Self::stopped(reason, error.to_string()),
            AdminError::NoQuorum { .. } => Self::no_quorum(error),
            // Not `Unavailable`, because another node would wait for the same save.
            AdminError::NotSaved { .. } => {
                Self::new(ProblemKind::Precondition, "NOT_SAVED", error.to_string())
            }
            _ => Self::unlisted(error.to_string()),
        }
    }

    pub(crate) fn request_id_in_use() -> Self {
        let message = "a request with this id is already open in this session";
        Self::new(ProblemKind::AlreadyExists, "REQUEST_ID_IN_USE", message.to_owned())
    }

    pub fn no_fault_injection() -> Self {
        let message = "fault injection is not enabled at this node (enable_fault_injection)";
        Self::new(ProblemKind::Unimplemented, "FAULT_INJECTION_DISABLED", message.to_owned())
    }

    /// The node is not part of a cluster.
    pub fn no_peers(error: &dyn Error) -> Self {
        Self::new(ProblemKind::Precondition, "NO_PEERS", error.to_string())
            .with_field("nodes".to_owned())
    }
}

impl From<BadField> for Problem {
    fn from(bad: BadField) -> Self {
        let message = bad.to_string();
        Self {
            field: Some(Box::new(bad)),
            ..Self::new(ProblemKind::BadInput, "BAD_INPUT", message)
        }
    }
}

/// Returns the field that an engine error is about. Parsing finds most invalid fields before the
/// engine does.
fn invalid_field(invalid: &InvalidInput) -> AcquireField {
    match invalid {
        InvalidInput::EmptyKey { part }
        | InvalidInput::OversizeKey { part, .. }
        | InvalidInput::NulInKey { part, .. } => match *part {
            "platform" => AcquireField::Platform,
            "scope" => AcquireField::Scopes,
            "fairness key" => AcquireField::FairnessKey,
            _ => AcquireField::Connection,
        },
        InvalidInput::ScopeCount { .. }
        | InvalidInput::ScopeLimitCount { .. }
        | InvalidInput::DuplicateScope { .. } => AcquireField::Scopes,
        InvalidInput::WeightOutOfRange { .. } | InvalidInput::WeightWithoutKey { .. } => {
            AcquireField::FairnessWeight
        }
        InvalidInput::ZeroCost => AcquireField::Cost,
        InvalidInput::DeadlineInThePast { .. } => AcquireField::Timeout,
        InvalidInput::ZeroCount
        | InvalidInput::WindowOutOfRange { .. }
        | InvalidInput::UnknownAlgorithm { .. }
        | InvalidInput::MarginOutOfRange { .. }
        | InvalidInput::ReserveTooLarge { .. }
        | InvalidInput::ZeroConcurrent
        | InvalidInput::LeaseOutOfRange { .. }
        | InvalidInput::NotForKind { .. }
        | InvalidInput::UnknownPeriod { .. }
        | InvalidInput::UnknownTimeZone { .. }
        | InvalidInput::UnreadableLimit { .. }
        | InvalidInput::LeaveOutOfRange { .. }
        | InvalidInput::UpToTooLow { .. }
        | InvalidInput::UnknownSource { .. }
        | InvalidInput::AmbiguousFollow { .. }
        | InvalidInput::LimitCount { .. } => AcquireField::Limits,
        InvalidInput::DamagedTicket { .. }
        | InvalidInput::ForeignTicket
        | InvalidInput::OverdueTicket => AcquireField::Ticket,
        InvalidInput::DeferralWithMaxWait => AcquireField::DeferAfter,
        InvalidInput::PauseOutOfRange { .. } => AcquireField::Pause,
        // Only calls within a process cause these errors.
        InvalidInput::EmptyRequestId
        | InvalidInput::OversizeRequestId { .. }
        | InvalidInput::DamagedPermit { .. }
        | InvalidInput::LabelTooLong { .. }
        | InvalidInput::InsideRuntime => AcquireField::Whole,
        _ => AcquireField::Whole,
    }
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind;

    use super::*;

    #[test]
    fn a_node_that_needs_its_operator_has_another_reason_than_one_that_was_shut_down() {
        let operation = "write";
        let path = "/data/log-1".into();
        let message = "no".to_owned();
        let full = StopReason::DiskFull { operation, path, message };
        let kind = ErrorKind::Other;
        let path = "/data/log-1".into();
        let message = "no".to_owned();
        let failed = StopReason::DiskFailed { operation, path, kind, message };
        for (reason, code) in [
            (StopReason::ShutDown, "NODE_STOPPED"),
            (StopReason::Dropped, "NODE_STOPPED"),
            (full, "DISK_FULL"),
            (failed, "NODE_FAILED"),
            (StopReason::Replaced, "NODE_FAILED"),
        ] {
            let of_acquire = AcquireError::Stopped { reason: reason.clone() };
            let problem = Problem::from_acquire_error(&of_acquire, |_| String::new());
            assert_eq!((problem.kind, problem.reason), (ProblemKind::Unavailable, code));
            let of_admin = AdminError::Stopped { reason };
            assert_eq!(Problem::from_admin_error(&of_admin).reason, code);
        }
    }

    #[test]
    fn a_feature_of_a_newer_level_is_a_failed_precondition() {
        use crate::engine::accounting::ledger::Level;

        let needed = Level::FIRST.require(Level::newest()).unwrap_err();
        let problem = Problem::from_admin_error(&needed.into());
        assert_eq!((problem.kind, problem.reason), (ProblemKind::Precondition, "UPGRADE_NEEDED"));
        assert!(problem.message.contains("upgrade all nodes"), "{}", problem.message);
    }
}
