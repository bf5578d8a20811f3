//! All that is known about the wait of a request.

use super::{Blocker, Cause, Explanation};
use crate::engine::scheduling::throttle::Explained;

/// The position and the estimated wait of a waiting request, and what blocks it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FullExplanation {
    /// The position and the estimated wait. With fair turns, the position is an estimate too.
    pub explanation: Explanation,
    /// The number of deferred requests ahead of this request. The owner skips deferred requests
    /// while they are away.
    pub deferred_ahead: usize,
    /// What blocks the request.
    pub blocked_by: Option<Blocker>,
    /// The scope that the request waits for, and in which its position counts. `None` if the
    /// request waits for the connection.
    pub scope: Option<String>,
    /// Why the request waits, in more detail.
    pub cause: Option<Cause>,
}

impl FullExplanation {
    pub(super) fn of(explained: Explained) -> Self {
        let Explained { explanation, deferred_ahead, blocked_by, scope, cause } = explained;
        Self { explanation, deferred_ahead, blocked_by, scope: scope.map(String::from), cause }
    }
}
