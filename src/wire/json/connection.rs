//! The state of connections, and the position of a waiting request.

use serde::Serialize;

use super::deprecated::FormerConnectionFields;
use super::{JsonLimit, JsonPolicy};
use crate::engine::grant::NodeId;
use crate::engine::limiter::Share;
use crate::engine::rate::Niceness;
use crate::engine::shard::{ConnectionReport, PauseStatus};
use crate::engine::throttle::Explained;
use crate::wire::allocation::to_rate;

/// The busiest connections.
#[derive(Debug, Default, Serialize)]
pub(crate) struct JsonConnections {
    connections: Vec<JsonConnection>,
    /// Ids of the owners that did not answer in time.
    missing: Vec<String>,
}

/// The state of one connection.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JsonConnection {
    platform: String,
    connection: String,
    owner: String,
    waiters: usize,
    waiting: Vec<WaitingCount>,
    limits: Vec<LimitFill>,
    /// Whether it is paused, for some time or until it is resumed.
    is_paused: bool,
    /// `None` also while it is paused until it is resumed.
    paused_for_seconds: Option<f64>,
    longest_wait_seconds: Option<f64>,
    /// The number of clients that share the limits. 0 in lists.
    client_count: usize,
    /// The largest shares first.
    shares: Vec<JsonClientShare>,
    /// The operator's limits that apply. Only set in the response about a single connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    policy: Option<JsonPolicy>,
    #[serde(flatten)]
    former: FormerConnectionFields,
}

/// What a client may use.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct JsonClientShare {
    client_id: String,
    rate: f64,
    burst: f64,
}

/// The number of requests of one niceness.
#[derive(Debug, Serialize)]
struct WaitingCount {
    niceness: u32,
    count: usize,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct LimitFill {
    rate_limit: JsonLimit,
    used: u64,
}

/// The queue position and estimated wait of a request.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JsonExplanation {
    position: usize,
    ahead: Vec<WaitingCount>,
    /// `None` while the connection is paused until it is resumed, or if the request never fits.
    estimated_wait_seconds: Option<f64>,
    waited_seconds: f64,
    deferred_ahead: usize,
}

impl JsonConnections {
    /// Converts the reports of the owners. `missing` are the owners that did not answer.
    pub(crate) fn new(connections: &[(NodeId, ConnectionReport)], missing: &[NodeId]) -> Self {
        Self {
            connections: connections.iter().map(JsonConnection::from).collect(),
            missing: missing.iter().map(NodeId::to_string).collect(),
        }
    }
}

impl JsonConnection {
    /// Sets the operator's limits that apply to the connection, if there are any.
    pub(crate) fn with_policy(self, policy: Option<JsonPolicy>) -> Self {
        Self { policy: policy.clone(), former: FormerConnectionFields { policy }, ..self }
    }
}

impl From<&(NodeId, ConnectionReport)> for JsonConnection {
    fn from((owner, report): &(NodeId, ConnectionReport)) -> Self {
        let fill =
            |(limit, used): &_| LimitFill { rate_limit: JsonLimit::from(limit), used: *used };
        let share = |(client, share): &(String, Share)| JsonClientShare {
            client_id: client.clone(),
            rate: to_rate(share.rate),
            burst: to_rate(share.burst),
        };
        Self {
            platform: report.key.platform().to_owned(),
            connection: report.key.connection().to_owned(),
            owner: owner.to_string(),
            waiters: report.waiters(),
            waiting: waiting_counts(&report.waiting),
            limits: report.limits.iter().map(fill).collect(),
            is_paused: report.pause.is_some(),
            paused_for_seconds: match report.pause {
                Some(PauseStatus::For(span)) => Some(span.as_secs_f64()),
                Some(PauseStatus::UntilResumed) | None => None,
            },
            longest_wait_seconds: report.longest_wait.map(|span| span.as_secs_f64()),
            client_count: report.clients.count,
            shares: report.clients.largest.iter().map(share).collect(),
            policy: None,
            former: FormerConnectionFields::default(),
        }
    }
}

impl From<&Explained> for JsonExplanation {
    fn from(Explained { explanation, deferred_ahead }: &Explained) -> Self {
        Self {
            position: explanation.position,
            ahead: waiting_counts(&explanation.ahead),
            estimated_wait_seconds: explanation.estimated_wait.map(|span| span.as_secs_f64()),
            waited_seconds: explanation.waited.as_secs_f64(),
            deferred_ahead: *deferred_ahead,
        }
    }
}

fn waiting_counts(waiting: &[(Niceness, usize)]) -> Vec<WaitingCount> {
    waiting
        .iter()
        .map(|(niceness, count)| WaitingCount { niceness: niceness.get(), count: *count })
        .collect()
}
