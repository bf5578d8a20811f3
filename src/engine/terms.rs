//! What a request states about itself, on its whole way from the caller to the owner's queue.

use crate::cost::Cost;
use crate::label::Label;
use crate::rate::{Limits, Niceness};
use crate::scope::Scoping;

/// The terms of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Terms {
    /// Whether the caller or its router may send the request again. If so, its grant is remembered.
    /// It is here because it fits beside the niceness, and a queue has many waiters.
    pub retryable: bool,
    /// The priority: 0 is served first.
    pub niceness: Niceness,
    /// What the request takes from each limit. It is refused if a whole window has less.
    pub cost: Cost,
    /// The limits that the caller states for the connection.
    pub limits: Limits,
    /// Its scopes and its tenant, if it has any.
    pub scoping: Option<Scoping>,
    /// The caller's text for operators.
    pub label: Option<Label>,
}
