//! The position and the estimated wait of a waiting request.

use std::time::Duration;

use super::{Blocker, Cause};
use crate::model::rate::Niceness;
use crate::model::scope::ScopeName;

/// The position and the estimated wait of a waiting request at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    /// The request's position in the order in which requests are served: 1 is next.
    pub position: usize,
    /// How many requests are served before this request at each niceness, highest priority first.
    pub ahead: Vec<(Niceness, usize)>,
    /// The shortest time until the request is granted, if no request ahead leaves the queue. `None`
    /// if the request costs more than a changed limit allows, or if the connection is paused
    /// without an end.
    pub estimated_wait: Option<Duration>,
    /// How long the request has waited so far.
    pub waited: Duration,
}

/// An [`Explanation`], with the details that only nodes and the clients in other languages show.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explained {
    /// The position and the estimated wait.
    pub explanation: Explanation,
    /// How many deferred requests have earlier queue positions. Deferred requests are skipped while
    /// they are away.
    pub deferred_ahead: usize,
    /// What blocks the request.
    pub blocked_by: Option<Blocker>,
    /// The scope that the request waits for, in which its position counts. `None` for the
    /// connection.
    pub scope: Option<ScopeName>,
    /// Why the request waits, in more detail. The shard adds it.
    pub cause: Option<Cause>,
}
