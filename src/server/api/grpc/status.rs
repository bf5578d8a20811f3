//! Converts a problem to a gRPC status: a code, a message, and `google.rpc` details.

use std::collections::HashMap;

use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

use crate::client::AcquireError;
use crate::engine::model::cost::Dimension;
use crate::serving::{AcquireField, Problem, ProblemKind};
use crate::wire::limit_details::{SCOPE_KEY, with_limits};

/// The domain in `ErrorInfo`.
const DOMAIN: &str = "turnstile";

impl From<Problem> for Status {
    fn from(problem: Problem) -> Self {
        let Problem { kind, reason, message, field, bound, retry_after, limits, scope } = problem;
        let mut metadata = HashMap::new();
        if let Some(bound) = bound {
            metadata.insert("bound".to_owned(), bound.name.to_owned());
            metadata.insert("max".to_owned(), bound.max.to_string());
        }
        metadata.extend(scope.map(|scope| (SCOPE_KEY.to_owned(), scope.into())));
        let mut details = ErrorDetails::with_error_info(reason, DOMAIN, metadata);
        if let Some(bound) = bound {
            details.add_quota_failure_violation(bound.name, &message);
        }
        match field {
            Some(bad) if kind == ProblemKind::Precondition => {
                let kind = if bad.field == "nodes" { "PEERS" } else { "LIMITS" };
                details.add_precondition_failure_violation(kind, bad.field, bad.rule);
            }
            Some(bad) => {
                details.add_bad_request_violation(bad.field, bad.rule);
            }
            None => {}
        }
        if let Some(retry_after) = retry_after {
            details.set_retry_info(Some(retry_after));
        }
        let status = Self::with_error_details(code(kind), message, details);
        if limits.is_empty() { status } else { with_limits(&status, &limits) }
    }
}

const fn code(kind: ProblemKind) -> Code {
    match kind {
        ProblemKind::BadInput => Code::InvalidArgument,
        ProblemKind::BoundReached | ProblemKind::NotNow => Code::ResourceExhausted,
        ProblemKind::DeadlineExceeded => Code::DeadlineExceeded,
        ProblemKind::Unavailable => Code::Unavailable,
        ProblemKind::Precondition => Code::FailedPrecondition,
        ProblemKind::NotFound => Code::NotFound,
        ProblemKind::AlreadyExists => Code::AlreadyExists,
        ProblemKind::Aborted => Code::Aborted,
        ProblemKind::Unimplemented => Code::Unimplemented,
        ProblemKind::Unauthenticated => Code::Unauthenticated,
        ProblemKind::Forbidden => Code::PermissionDenied,
    }
}

/// Converts the error of an acquire. `field` is the path of the acquire in the request message.
pub fn acquire_problem(field: &str, error: &AcquireError) -> Problem {
    Problem::from_acquire_error(error, |invalid| {
        let name = match invalid {
            AcquireField::Whole => return field.to_owned(),
            AcquireField::Platform => "key.platform",
            AcquireField::Connection => "key.connection",
            AcquireField::Cost => "cost",
            AcquireField::Tokens(Dimension::InputTokens) => "input_tokens",
            AcquireField::Tokens(Dimension::OutputTokens) => "output_tokens",
            AcquireField::Tokens(Dimension::Tokens | Dimension::Units) => "tokens",
            AcquireField::Limits => "limits",
            AcquireField::Scopes => "scopes",
            AcquireField::FairnessKey => "fairness_key",
            AcquireField::FairnessWeight => "fairness_weight",
            AcquireField::Timeout => "timeout",
            AcquireField::DeferAfter => "defer_after",
            AcquireField::Ticket => "ticket",
            AcquireField::Pause => "pause",
        };
        format!("{field}.{name}")
    })
}
