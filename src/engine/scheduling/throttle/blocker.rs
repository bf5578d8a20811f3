//! What blocks a request.

use std::fmt;

use crate::model::rate::RateLimit;

/// Where a limit comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum LimitOrigin {
    /// The request itself states the limit.
    Request,
    /// Another caller of the connection has stated the limit within the limit's last window.
    OtherCaller,
    /// An operator has set the limit.
    Operator,
}

/// What blocks a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Blocker {
    /// A limit has no capacity.
    Limit {
        /// The limit that takes longest to have capacity.
        limit: RateLimit,
        /// Where the limit comes from.
        origin: LimitOrigin,
    },
    /// The connection is paused.
    Pause,
    /// No recorded call fills a limit, but a previous cluster may have used it.
    ColdStart,
    /// Other requests are ahead in the queue.
    Queue,
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Limit { limit, origin: LimitOrigin::Request } => {
                write!(f, "the limit of {limit} has no room")
            }
            Self::Limit { limit, origin: LimitOrigin::OtherCaller } => {
                write!(
                    f,
                    "the limit of {limit}, which another caller of the connection states or an \
                     earlier run has stated, has no room"
                )
            }
            Self::Limit { limit, origin: LimitOrigin::Operator } => {
                write!(f, "the limit of {limit}, which an operator has set, has no room")
            }
            Self::Pause => f.write_str("the connection is paused"),
            Self::ColdStart => {
                f.write_str("the cluster is new, and a former one may have used the limit")
            }
            Self::Queue => f.write_str("other requests come first"),
        }
    }
}
