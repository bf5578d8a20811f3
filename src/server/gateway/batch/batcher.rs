//! How requests of one format are merged.

use std::fmt::Debug;
use std::time::Duration;

use axum::body::Bytes;
use thiserror::Error;

use super::habits::Habits;
use super::parts::Parts;
use super::queue::Group;

/// What decides with which others a request can be merged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Shape {
    /// Requests of one group differ only in what they look up. `None` if the answer to this one may
    /// depend on all of its ids together, so that it shares a call only with equal requests.
    pub group: Option<Group>,
    /// How many ids it has.
    pub ids: usize,
}

/// Merges requests into one, and splits its answer.
///
/// Promises: each caller gets what it would have got alone, or no part. All functions are pure, and
/// may take a while for large bodies.
pub(crate) trait Batcher: Debug + Send + Sync {
    /// Checks a request, so that it cannot fail a call for others.
    ///
    /// # Errors
    /// If the request does not have the format.
    fn shape(&self, request: &[u8]) -> Result<Shape, BadBody>;

    /// Merges one or more requests of one group.
    ///
    /// # Errors
    /// If a request does not have the format.
    fn merge(&self, requests: &[Bytes]) -> Result<Bytes, BadBody>;

    /// Gives the whole answer to requests that are all equal.
    ///
    /// # Errors
    /// If the answer does not have the format.
    fn share(&self, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody>;

    /// Splits the answer to requests that differ. A request gets no part if it might have got
    /// another answer alone.
    ///
    /// # Errors
    /// If the answer does not have the format, and would not have it for a single request either.
    fn split(&self, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody>;

    /// Whether habits are those of one group. Otherwise they are the upstream's.
    fn has_habits_by_group(&self) -> bool;

    /// Returns the regular answer to a request after its call has failed because of `cause`. `None`
    /// if the format has none.
    fn failure(&self, request: &[u8], cause: &CallFailure) -> Option<Vec<u8>>;

    /// Whether callers get the error responses of the upstream as they are.
    fn passes_errors_on(&self) -> bool;
}

/// A request or an answer does not have the format that merging needs.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{0}")]
pub(crate) struct BadBody(pub String);

impl From<serde_json::Error> for BadBody {
    fn from(error: serde_json::Error) -> Self {
        Self(format!("is not valid JSON of this format: {error}"))
    }
}

/// Why a call has brought no answer that can be split.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub(crate) enum CallFailure {
    #[error("the upstream cannot be reached: {reason}")]
    Unreachable { reason: String },
    #[error("the upstream has not answered within {within:?}")]
    TimedOut { within: Duration },
    #[error("the upstream has answered with status {status}")]
    Status { status: u16 },
    #[error("the answer of the upstream {0}")]
    BadAnswer(BadBody),
}

impl CallFailure {
    /// The code of the failure in answers.
    pub(crate) const fn code(&self) -> &'static str {
        match self {
            Self::Unreachable { .. } => "UPSTREAM_UNREACHABLE",
            Self::TimedOut { .. } => "UPSTREAM_TIMEOUT",
            Self::Status { .. } => "UPSTREAM_STATUS",
            Self::BadAnswer(_) => "UPSTREAM_ANSWER",
        }
    }
}
