//! Errors of an acquire.

use std::fmt;
use std::time::Duration;

use thiserror::Error;

use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::rate::RateLimit;
use crate::engine::model::scope::ScopeName;
use crate::engine::model::ticket::Ticket;
use crate::engine::scheduling::throttle::Blocker;
#[cfg(feature = "node")]
use crate::engine::scheduling::throttle::Refusal;
#[cfg(feature = "node")]
use crate::router::RouteError;
use crate::stop_reason::StopReason;

/// The reason why an acquire ended without a permit. There is one variant for each decision that
/// the caller can make.
///
/// If the connection has scopes, match on [`AcquireError::kind`] or
/// [`AcquireError::without_scope`].
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum AcquireError {
    /// The request is invalid and must be changed.
    #[error(transparent)]
    Invalid(#[from] InvalidInput),
    /// The request costs more than a limit can ever grant to the request.
    #[error("cost of {cost} is over the limit of {limit}{}", reserve_advice(*cost, limit))]
    CostOverLimit {
        /// The cost in the unit that the limit counts: requests or tokens.
        cost: u64,
        /// The limit that can never have that much capacity.
        limit: RateLimit,
    },
    /// A limit counts tokens, but the request has no estimate of them. The kind of this error is
    /// `Invalid`.
    #[error(
        "{} is not set, but the limit of {limit} applies: state an estimate, or 0 for a call that \
         uses none",
        limit.dimension().name()
    )]
    MissingTokens {
        /// The limit. Another caller or an operator may have stated it.
        limit: RateLimit,
    },
    /// The wait is longer than the caller's `max_wait`.
    #[error("no slot now: {blocked_by}; try again in {retry_after:?}")]
    NotNow {
        /// The minimum wait. If the connection is paused without an end, the time after which to
        /// try again.
        retry_after: Duration,
        /// The limit or pause that blocks the request.
        blocked_by: Blocker,
    },
    /// The wait is longer than the caller's `defer_after`. The request keeps its queue position.
    #[error("deferred: {blocked_by}; send the request again with its ticket in {retry_after:?}")]
    Deferred {
        /// The time until its slot is expected.
        retry_after: Duration,
        /// The limit or pause that blocks the request.
        blocked_by: Blocker,
        /// The proof of the queue position. Pass the ticket to
        /// [`Request::ticket`](crate::Request::ticket).
        ticket: Box<Ticket>,
    },
    /// The deadline passed while the request was waiting.
    #[error("deadline passed after {waited:?} in the queue")]
    DeadlineExceeded {
        /// The time that the request spent in the queue.
        waited: Duration,
    },
    /// A bound of the client, the node or the connection is reached.
    #[error("{bound} is reached: {max}{}", bound.remedy())]
    BoundReached {
        /// The bound.
        bound: Bound,
        /// The value of the bound.
        max: usize,
    },
    /// The stated limits differ from the limits in force, and the node has `strict_limits` enabled.
    #[error("limits differ from those in force: {}", list(in_force))]
    LimitsDiffer {
        /// The limits that apply now.
        in_force: Vec<RateLimit>,
    },
    /// The request id belongs to a request with another niceness, cost, limits, scopes or tenant.
    #[error("the request id was used before with another niceness, cost or limits")]
    RequestIdReused,
    /// A request with this id was already granted.
    #[error("a request with this id was already granted")]
    AlreadyGranted,
    /// A retry with the same request id has taken over this request's queue position.
    #[error("a retry with the same request id replaced this request")]
    Superseded,
    /// The owner of the connection, which may be another node, did not answer in time.
    #[error("the connection's owner did not answer within {waited:?}")]
    Unavailable {
        /// How long the request waited for an answer.
        waited: Duration,
    },
    /// The node in this process has stopped.
    #[error("the node has stopped: {reason}")]
    Stopped {
        /// Why the node has stopped.
        reason: StopReason,
    },
    /// None of the nodes in other processes answered in time.
    #[error(
        "no node answered within {waited:?}: {nodes}; check the addresses, and that a node is \
         running there"
    )]
    Unreachable {
        /// How long the request waited for an answer.
        waited: Duration,
        /// The address of each node, and why it did not answer.
        nodes: String,
    },
    /// The sessions of the throttler have ended with their tokio runtime. They use the caller's
    /// runtime only in a process that cannot start a thread.
    #[error("the tokio runtime of this throttler has ended; connect again in another one")]
    Disconnected,
    /// A node in another process refused the request or the client for another reason, the node's
    /// answer was invalid, or the server is not a node. No call fails open with this error.
    #[error("{message}")]
    Refused {
        /// The machine-readable reason that the node has sent. The reason may be empty.
        reason: String,
        /// The message of the node.
        message: String,
    },
    /// A scope of the request has caused the error, not the connection itself.
    #[error("{}", describe_in_scope(scope, error))]
    InScope {
        /// The name of the scope.
        scope: ScopeName,
        /// [`NotNow`](Self::NotNow), [`Deferred`](Self::Deferred),
        /// [`CostOverLimit`](Self::CostOverLimit), [`LimitsDiffer`](Self::LimitsDiffer), or
        /// [`MissingTokens`](Self::MissingTokens).
        error: Box<AcquireError>,
    },
    /// The hold of a running call could not be renewed, or had expired when it was taken over.
    #[error("the hold of the call is lost: it was ended, has lapsed, or could not be renewed")]
    HoldLost,
    /// The request has scopes, a fairness key or a kind of limit that not all nodes know.
    /// No call fails open with this error.
    #[error("{message}")]
    #[non_exhaustive]
    UpgradeNeeded {
        /// What is missing, and the remedy.
        message: String,
    },
    /// The request can never get a concurrency slot. The request was made inside another call, and
    /// all concurrency slots belong to calls that wait for inner calls.
    #[error("{message}")]
    #[non_exhaustive]
    NestedCall {
        /// The outer call, the limit and the remedy.
        message: String,
    },
}

impl AcquireError {
    /// The name of the scope that has caused the error, or `None` if no scope has.
    #[must_use]
    pub fn scope(&self) -> Option<&str> {
        self.scope_name().map(ScopeName::as_str)
    }

    /// The underlying error, whether a scope or the connection has caused the error. The result is
    /// never [`AcquireError::InScope`].
    #[must_use]
    pub fn without_scope(&self) -> &Self {
        if let Self::InScope { error, .. } = self { error.without_scope() } else { self }
    }

    /// The time after which to send the request again, if the request found no slot or was
    /// deferred.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        let (Self::NotNow { retry_after, .. } | Self::Deferred { retry_after, .. }) =
            self.without_scope()
        else {
            return None;
        };
        Some(*retry_after)
    }

    #[doc(hidden)]
    pub const fn scope_name(&self) -> Option<&ScopeName> {
        if let Self::InScope { scope, .. } = self { Some(scope) } else { None }
    }

    /// The same error, caused by this scope. `None` stands for the connection.
    #[doc(hidden)]
    pub fn in_scope(self, scope: Option<ScopeName>) -> Self {
        match scope {
            Some(scope) => Self::InScope { scope, error: Box::new(self) },
            None => self,
        }
    }

    /// The error for a request that found no slot in time. A ticket means that the request was
    /// deferred.
    #[doc(hidden)]
    pub fn throttled(
        retry_after: Duration,
        blocked_by: Blocker,
        ticket: Option<Box<Ticket>>,
    ) -> Self {
        match ticket {
            Some(ticket) => Self::Deferred { retry_after, blocked_by, ticket },
            None => Self::NotNow { retry_after, blocked_by },
        }
    }

    /// Whether the cluster is out of reach, so that a call may fail open.
    pub(super) const fn is_unreachable(&self) -> bool {
        match self {
            // The cluster answers, but in a protocol that this release does not know.
            Self::Stopped {
                reason: StopReason::UnknownLevel(_) | StopReason::IncompatiblePeer { .. },
            } => false,
            Self::Unavailable { .. }
            | Self::Unreachable { .. }
            | Self::Disconnected
            | Self::Stopped { .. } => true,
            Self::Invalid(_)
            | Self::CostOverLimit { .. }
            | Self::MissingTokens { .. }
            | Self::NotNow { .. }
            | Self::Deferred { .. }
            | Self::DeadlineExceeded { .. }
            | Self::BoundReached { .. }
            | Self::LimitsDiffer { .. }
            | Self::RequestIdReused
            | Self::AlreadyGranted
            | Self::Superseded
            | Self::HoldLost
            | Self::NestedCall { .. }
            | Self::InScope { .. }
            | Self::UpgradeNeeded { .. }
            | Self::Refused { .. } => false,
        }
    }
}

/// A bound that refuses requests, so that a process does not run out of memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Bound {
    /// [`NodeConfig::max_waiters_per_connection`](crate::NodeConfig::max_waiters_per_connection)
    MaxWaitersPerConnection,
    /// [`NodeConfig::max_keys`](crate::NodeConfig::max_keys)
    MaxKeys,
    /// [`NodeConfig::max_in_flight`](crate::NodeConfig::max_in_flight)
    MaxInFlight,
    /// The number of different limits that callers state for one connection.
    LimitsPerConnection,
    /// The open requests of one session with a node in another process, waiting or granted.
    MaxSessionRequests,
    /// The waiting calls of a throttler for nodes in other processes: `Connect::max_waiting`.
    MaxWaiting,
}

impl Bound {
    /// The bound with this name.
    #[cfg(feature = "client")]
    pub(super) fn from_name(name: &str) -> Option<Self> {
        let all = [
            Self::MaxWaitersPerConnection,
            Self::MaxKeys,
            Self::MaxInFlight,
            Self::LimitsPerConnection,
            Self::MaxSessionRequests,
        ];
        all.into_iter().find(|bound| bound.name() == name)
    }

    /// The name of the setting, or `limits per connection`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::MaxWaitersPerConnection => "max_waiters_per_connection",
            Self::MaxKeys => "max_keys",
            Self::MaxInFlight => "max_in_flight",
            Self::LimitsPerConnection => "limits per connection",
            Self::MaxSessionRequests => "max_session_requests",
            Self::MaxWaiting => "max_waiting",
        }
    }

    /// The end of the error's message.
    #[doc(hidden)]
    #[must_use]
    pub const fn remedy(self) -> &'static str {
        if matches!(self, Self::MaxKeys | Self::MaxInFlight) { MEMORY_REMEDY } else { "" }
    }
}

/// The end of the error message for a bound that may follow the node's memory.
#[doc(hidden)]
pub const MEMORY_REMEDY: &str =
    "; this bound may follow the node's memory: reduce the load, or give the nodes more memory";

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What blocks a request, in words. `scope` is `None` for the connection.
pub fn describe_blocker(blocked_by: &Blocker, scope: Option<&ScopeName>) -> String {
    match (scope.map(ScopeName::as_str), blocked_by) {
        (None, _) => blocked_by.to_string(),
        (Some(scope), Blocker::Pause) => format!("the scope {scope:?} is paused"),
        (Some(scope), Blocker::Limit { .. } | Blocker::ColdStart | Blocker::Queue) => {
            format!("in the scope {scope:?}, {blocked_by}")
        }
    }
}

/// The message of an error that a scope has caused.
fn describe_in_scope(scope: &ScopeName, error: &AcquireError) -> String {
    let (AcquireError::NotNow { blocked_by, .. } | AcquireError::Deferred { blocked_by, .. }) =
        error
    else {
        return format!("in the scope {:?}, {error}", scope.as_str());
    };
    let in_scope = describe_blocker(blocked_by, Some(scope));
    error.to_string().replacen(&blocked_by.to_string(), &in_scope, 1)
}

/// What to do about a cost that fits only with the reserve.
fn reserve_advice(cost: u64, limit: &RateLimit) -> String {
    let count = limit.highest_count();
    let headroom = limit.headroom();
    if cost > u64::from(count) {
        return String::new();
    }
    format!(
        ", which leaves {} to this request: lower the cost or the reserve, or use a niceness of at \
         most {}",
        count.saturating_sub(headroom.reserve),
        headroom.up_to_niceness.get()
    )
}

fn list(limits: &[RateLimit]) -> String {
    let each = limits.iter().map(RateLimit::to_string);
    each.collect::<Vec<_>>().join(" and ")
}

#[cfg(feature = "node")]
impl From<RouteError> for AcquireError {
    fn from(error: RouteError) -> Self {
        match error {
            RouteError::Refused(refusal) => refusal.into(),
            RouteError::TooManyKeys { max_keys } => {
                Self::BoundReached { bound: Bound::MaxKeys, max: max_keys }
            }
            RouteError::TooManyInFlight { max_in_flight } => {
                Self::BoundReached { bound: Bound::MaxInFlight, max: max_in_flight }
            }
            RouteError::OwnerUnreachable { waited } => Self::Unavailable { waited },
            RouteError::Stopped { reason } => Self::Stopped { reason },
        }
    }
}

#[cfg(feature = "node")]
impl From<Refusal> for AcquireError {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::NotNow { retry_after, blocked_by, scope } => {
                Self::throttled(retry_after, blocked_by, None).in_scope(scope)
            }
            Refusal::Deferred { retry_after, blocked_by, ticket, scope } => {
                Self::throttled(retry_after, blocked_by, Some(ticket)).in_scope(scope)
            }
            Refusal::TicketOverdue => InvalidInput::OverdueTicket.into(),
            Refusal::Deadline { waited } => Self::DeadlineExceeded { waited },
            Refusal::CostOverLimit { cost, limit, scope } => {
                Self::CostOverLimit { cost: cost.along(limit.dimension()), limit }.in_scope(scope)
            }
            Refusal::MissingTokens { limit, scope } => {
                Self::MissingTokens { limit }.in_scope(scope)
            }
            Refusal::QueueFull { max_waiters } => {
                Self::BoundReached { bound: Bound::MaxWaitersPerConnection, max: max_waiters }
            }
            Refusal::TooManyLimits { .. } => Self::BoundReached {
                bound: Bound::LimitsPerConnection,
                max: crate::engine::model::rate::MAX_LIMITS,
            },
            Refusal::LimitsDiffer { in_force, scope } => {
                Self::LimitsDiffer { in_force }.in_scope(scope)
            }
            Refusal::RequestIdReused => Self::RequestIdReused,
            Refusal::AlreadyGranted => Self::AlreadyGranted,
            Refusal::Superseded => Self::Superseded,
            // The router follows the connection to its new owner, so no caller gets this.
            Refusal::Moved => Self::Unavailable { waited: Duration::ZERO },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::accounting::ledger::{Level, UnknownLevel};

    #[test]
    fn a_node_that_is_too_old_for_its_cluster_does_not_fail_open() {
        let stopped = |reason| AcquireError::Stopped { reason };
        assert!(stopped(StopReason::ShutDown).is_unreachable());
        let too_old = StopReason::UnknownLevel(UnknownLevel::of(Level::FIRST));
        assert!(!stopped(too_old).is_unreachable());
    }
}
