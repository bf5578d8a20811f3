//! What blocks a request.

use serde::Serialize;

use super::JsonLimit;
use crate::engine::model::scope::ScopeName;
use crate::engine::scheduling::throttle::{Blocker, LimitOrigin};

/// What blocks a request.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Blocker"))]
pub struct JsonBlocker {
    /// `limit`: a limit has no capacity. `pause`: the connection or scope is paused. `coldStart`: a
    /// former cluster may have used a limit. `queue`: other requests are served first.
    #[cfg_attr(feature = "openapi", schemars(extend("enum" = ["limit", "pause", "coldStart", "queue"])))]
    kind: &'static str,
    /// The limit that has no capacity.
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_limit: Option<JsonLimit>,
    /// Count that readings have put in force for the limit, if that is not its `requestCount`.
    #[serde(skip_serializing_if = "Option::is_none")]
    count_in_force: Option<u32>,
    /// Origin of the limit: declared by the request itself, declared by another caller, or set by
    /// an operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schemars(
        extend("enum" = ["request", "otherCaller", "operator"])
    ))]
    origin: Option<&'static str>,
    /// Name of the scope that has the limit, the pause or the requests. Not set for the connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
}

impl JsonBlocker {
    pub fn new(blocked_by: &Blocker, scope: Option<&ScopeName>) -> Self {
        let scope = scope.map(ScopeName::to_string);
        let queue =
            Self { kind: "queue", rate_limit: None, count_in_force: None, origin: None, scope };
        match blocked_by {
            Blocker::Limit { limit, origin } => {
                let origin = Some(match origin {
                    LimitOrigin::Request => "request",
                    LimitOrigin::OtherCaller => "otherCaller",
                    LimitOrigin::Operator => "operator",
                });
                let count_in_force = limit.count_in_force().map(u32::from);
                Self {
                    kind: "limit",
                    rate_limit: Some(limit.into()),
                    count_in_force,
                    origin,
                    ..queue
                }
            }
            Blocker::Pause => Self { kind: "pause", ..queue },
            Blocker::ColdStart => Self { kind: "coldStart", ..queue },
            Blocker::Queue => queue,
        }
    }
}
