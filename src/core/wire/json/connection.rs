//! The state of connections, and the position of a waiting request.

use serde::Serialize;

use super::holder::JsonHolder;
use super::queue::JsonCause;
use super::{JsonBlocker, JsonLimit, JsonPolicy};
use crate::engine::accounting::limiter::Share;
use crate::engine::base::ignored::IgnoredReading;
use crate::engine::model::grant::NodeId;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::{Niceness, RateLimit};
use crate::engine::model::scope::ScopeName;
use crate::engine::scheduling::shard::{ConnectionReport, PauseStatus, ScopeReport};
use crate::engine::scheduling::throttle::Explained;
use crate::wire::allocation::to_rate;
use crate::wire::v1;

/// The busiest connections.
#[derive(Debug, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "ConnectionList"))]
pub struct JsonConnections {
    /// The connections, the busiest first.
    connections: Vec<JsonConnection>,
    /// Ids of the nodes that did not answer in time. Their connections are missing from the list.
    missing: Vec<String>,
}

/// The state of one connection, or of one of its scopes.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Connection"))]
pub struct JsonConnection {
    /// Name of the platform.
    platform: String,
    /// Name of the connection.
    connection: String,
    /// Name of the scope, if the report is about one.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
    /// Id of the node that owns the connection.
    owner: String,
    /// Name of that node. `null` if it is not known.
    owner_name: Option<String>,
    /// Total number of waiting requests.
    waiters: usize,
    /// Number of waiting requests, by niceness.
    waiting: Vec<WaitingCount>,
    /// The limits in force, each with its use.
    limits: Vec<LimitFill>,
    /// True if the connection is paused, for some time or until it is resumed.
    is_paused: bool,
    /// Remaining time of the pause. `null` if the connection is not paused, or is paused until it
    /// is resumed.
    paused_for_seconds: Option<f64>,
    /// Time that the longest-waiting request has waited. `null` if no request waits.
    longest_wait_seconds: Option<f64>,
    /// Number of clients that share the limits of the connection. 0 in lists.
    client_count: usize,
    /// The largest shares of these clients, at most 100, in descending order.
    shares: Vec<JsonClientShare>,
    /// Number of scopes that the owner has in memory. 0 in lists.
    scope_count: usize,
    /// Number of tenants with waiting requests. 0 in lists.
    tenant_count: usize,
    /// The scopes that block the most requests, at most 20, in descending order. Empty in lists.
    blocking_scopes: Vec<JsonBlockingScope>,
    /// The calls that hold concurrency slots: at most 100 of the connection or scope, then at most
    /// 10 of each scope that blocks requests. Each of these groups begins with the oldest call. Not
    /// set in lists, and if the owner has not answered in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    holders: Option<Vec<JsonHolder>>,
    /// The operator's limits that apply. Not set if there are none, and in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    policy: Option<JsonPolicy>,
}

/// A scope for which requests wait.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonBlockingScope {
    /// Name of the scope.
    name: String,
    /// Number of requests that wait for this scope.
    waiters: usize,
    /// The limits of the scope, each with its use.
    limits: Vec<LimitFill>,
    /// True if the scope is paused, for some time or until it is resumed.
    is_paused: bool,
    /// Remaining time of the pause. `null` if the scope is not paused, or is paused until it is
    /// resumed.
    paused_for_seconds: Option<f64>,
}

/// What a client may use.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonClientShare {
    /// Id of the client.
    client_id: String,
    /// Requests per second. 0 while the client waits for a share.
    rate: f64,
    /// Requests that can be saved up and made at once.
    burst: f64,
}

/// The number of requests of one niceness.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct WaitingCount {
    /// Niceness of the requests.
    niceness: u32,
    /// Number of requests.
    count: usize,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct LimitFill {
    /// One limit of the connection or scope.
    rate_limit: JsonLimit,
    /// Number of units or tokens that count now, or of calls in flight.
    used: u64,
    /// For a calendar quota: time until its next period opens.
    #[serde(skip_serializing_if = "Option::is_none")]
    resets_in_seconds: Option<f64>,
    /// Set if the limit follows its platform, and has had a reading.
    #[serde(skip_serializing_if = "Option::is_none")]
    budget: Option<JsonBudget>,
    /// Readings that the limit has ignored: the last one of up to four sizes, newest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    ignored_readings: Vec<JsonIgnored>,
}

/// A reading that was not shown to belong to the limit.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonIgnored {
    /// Reported size. `null` for a response without a reading.
    limit: Option<u32>,
    /// `missing`, `otherSource`, `otherWindow`, `ambiguous`, `longerWindow`, `unknownWindow`,
    /// `otherCalls`, `refusedCall`, `secondBudget` or `unconfirmed`.
    reason: &'static str,
    /// What was ignored and why, for people. Its wording may change.
    text: String,
    /// Time since the reading.
    age_seconds: f64,
}

impl From<&IgnoredReading> for JsonIgnored {
    fn from(reading: &IgnoredReading) -> Self {
        Self {
            limit: reading.size.map(u32::from),
            reason: reading.reason.name(),
            text: reading.to_string(),
            age_seconds: reading.age.as_secs_f64(),
        }
    }
}

/// What is known of the budget that a limit follows.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonBudget {
    /// Size that the platform has reported. It replaces `requestCount`, as far as `upTo` allows.
    limit: u32,
    /// What is left after the calls since the reading. `null` if that is too old to tell.
    remaining: Option<u32>,
    /// Part of the size that stays free for other programs.
    leave: u64,
    /// Time since the reading.
    age_seconds: f64,
    /// Time until the reset that the platform has named. `null` if there is none.
    reset_seconds: Option<f64>,
}

/// The queue position and estimated wait of a request.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Explained"))]
pub struct JsonExplanation {
    /// Position in the queue; 1 is served next.
    position: usize,
    /// Number of requests ahead, by niceness.
    ahead: Vec<WaitingCount>,
    /// Lower bound of the remaining wait. `null` while the connection is paused until it is
    /// resumed, or if the request no longer fits a limit.
    estimated_wait_seconds: Option<f64>,
    /// Time that the request has waited so far.
    waited_seconds: f64,
    /// Number of deferred requests ahead. They are not in `position` and `ahead`, because they are
    /// skipped while they are away.
    deferred_ahead: usize,
    /// What blocks the request. If it names a scope, `position` and `ahead` are those within that
    /// scope. With fair turns they are estimates.
    #[serde(skip_serializing_if = "Option::is_none")]
    blocked_by: Option<JsonBlocker>,
    /// Why the request waits, in more detail.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<JsonCause>,
}

impl JsonConnections {
    /// Converts the reports of the owners. `missing` are the owners that did not answer.
    pub fn new(
        connections: &[(NodeId, ConnectionReport)],
        missing: &[NodeId],
        name_of: impl Fn(NodeId) -> Option<String>,
    ) -> Self {
        let convert = |found: &(NodeId, ConnectionReport)| {
            let (owner, _) = found;
            JsonConnection::from(found).with_owner_name(name_of(*owner))
        };
        Self {
            connections: connections.iter().map(convert).collect(),
            missing: missing.iter().map(NodeId::to_string).collect(),
        }
    }
}

impl JsonConnection {
    /// Sets the operator's limits that apply to the connection, if there are any.
    pub fn with_policy(self, policy: Option<JsonPolicy>) -> Self {
        Self { policy, ..self }
    }

    /// Sets the name of the owner, if that is known.
    pub fn with_owner_name(self, owner_name: Option<String>) -> Self {
        Self { owner_name, ..self }
    }

    /// Sets the calls that hold places, if they are known.
    pub fn with_holders(self, list: Option<v1::HolderList>) -> Self {
        let holders = list.map(|list| list.holders.into_iter().map(JsonHolder::from).collect());
        Self { holders, ..self }
    }
}

impl JsonBlockingScope {
    fn new(report: &ScopeReport, whole: &ConnectionReport) -> Self {
        Self {
            name: report.name.to_string(),
            waiters: report.waiting,
            limits: fills(&report.limits, Some(&report.name), whole),
            is_paused: report.pause.is_some(),
            paused_for_seconds: paused_for_seconds(report.pause),
        }
    }
}

impl From<&(NodeId, ConnectionReport)> for JsonConnection {
    fn from((owner, report): &(NodeId, ConnectionReport)) -> Self {
        let share = |(client, share): &(String, Share)| JsonClientShare {
            client_id: client.clone(),
            rate: to_rate(share.rate),
            burst: to_rate(share.burst),
        };
        Self {
            platform: report.key.platform().to_owned(),
            connection: report.key.connection().to_owned(),
            scope: report.key.scope().map(str::to_owned),
            owner: owner.to_string(),
            owner_name: None,
            waiters: report.waiters(),
            waiting: waiting_counts(&report.waiting),
            limits: fills(&report.limits, None, report),
            is_paused: report.pause.is_some(),
            paused_for_seconds: paused_for_seconds(report.pause),
            longest_wait_seconds: report.longest_wait.map(|span| span.as_secs_f64()),
            client_count: report.clients.count,
            shares: report.clients.largest.iter().map(share).collect(),
            scope_count: report.scopes().count,
            tenant_count: report.scopes().tenants,
            blocking_scopes: report
                .scopes()
                .blocking
                .iter()
                .map(|scope| JsonBlockingScope::new(scope, report))
                .collect(),
            holders: None,
            policy: None,
        }
    }
}

impl JsonExplanation {
    pub fn new(explained: &Explained, key: &ConnectionKey) -> Self {
        let Explained { explanation, deferred_ahead, blocked_by, scope, cause } = explained;
        Self {
            position: explanation.position,
            ahead: waiting_counts(&explanation.ahead),
            estimated_wait_seconds: explanation.estimated_wait.map(|span| span.as_secs_f64()),
            waited_seconds: explanation.waited.as_secs_f64(),
            deferred_ahead: *deferred_ahead,
            blocked_by: blocked_by.map(|blocker| JsonBlocker::new(&blocker, scope.as_ref())),
            cause: cause.as_ref().map(|cause| JsonCause::new(cause, key)),
        }
    }
}

fn fills(
    limits: &[(RateLimit, u64)],
    scope: Option<&ScopeName>,
    whole: &ConnectionReport,
) -> Vec<LimitFill> {
    let fill = |(limit, used): &_| LimitFill {
        rate_limit: JsonLimit::from(limit),
        used: *used,
        resets_in_seconds: whole.resets_in(limit).map(|left| left.as_secs_f64()),
        ignored_readings: whole.ignored_readings(scope, limit).iter().map(Into::into).collect(),
        budget: whole.budget(scope, limit).map(|budget| JsonBudget {
            limit: budget.limit.get(),
            remaining: budget.remaining,
            leave: budget.left_to_others(limit),
            age_seconds: budget.age.as_secs_f64(),
            reset_seconds: budget.resets_in.map(|left| left.as_secs_f64()),
        }),
    };
    limits.iter().map(fill).collect()
}

fn paused_for_seconds(pause: Option<PauseStatus>) -> Option<f64> {
    match pause? {
        PauseStatus::For(span) => Some(span.as_secs_f64()),
        PauseStatus::UntilResumed => None,
    }
}

fn waiting_counts(waiting: &[(Niceness, usize)]) -> Vec<WaitingCount> {
    waiting
        .iter()
        .map(|(niceness, count)| WaitingCount { niceness: niceness.get(), count: *count })
        .collect()
}
