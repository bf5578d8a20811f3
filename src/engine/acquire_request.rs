//! An acquire as a caller makes it, before it is sent to the connection's owner.

use std::time::Duration;

use crate::engine::cost::Cost;
use crate::engine::grant::{Attempt, RequestId};
use crate::engine::key::ConnectionKey;
use crate::engine::queue::Patience;
use crate::engine::rate::{Limits, Niceness};
use crate::engine::ticket::Ticket;

/// A request for a slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcquireRequest {
    /// The connection to call.
    pub key: ConnectionKey,
    /// Identifies the request across retries.
    pub id: RequestId,
    /// Whether the caller chose `id` and may send the request again.
    pub retryable: bool,
    /// The priority. 0 is served first.
    pub niceness: Niceness,
    /// The cost of the call.
    pub cost: Cost,
    /// The connection's limits as the caller has configured them.
    pub limits: Limits,
    /// How long the caller is willing to wait.
    pub patience: Patience,
    /// The ticket by which it has its place. Boxed, because few requests have one.
    pub ticket: Option<Box<Ticket>>,
    /// How long the request has already waited at other nodes.
    pub waited: Duration,
    /// The caller's attempt with this `id`. It stays the same when the request is sent again.
    pub attempt: Option<Attempt>,
}
