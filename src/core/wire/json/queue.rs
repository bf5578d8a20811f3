//! The waiters of a connection, and why they wait.

use serde::Serialize;

use super::JsonLimit;
use crate::engine::accounting::limiter::{Counted, LimitCharges};
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::shard::{QueueReport, WaiterReport};
use crate::engine::scheduling::throttle::Cause;

/// A page of a connection's queue, with what counts against its limits.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Queue"))]
pub struct JsonQueue {
    #[serde(flatten)]
    waiters: JsonWaiters,
    /// Time until the connection's own limits have capacity for an urgent call; 0 if they have.
    /// `null` during a pause without an end, and while all concurrency slots are taken.
    next_slot_seconds: Option<f64>,
    /// What counts against each limit of the connection that is in use.
    charges: Vec<JsonCharges>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub struct JsonWaiters {
    /// Number of all waiting requests.
    total: usize,
    /// Number of requests before this page.
    offset: usize,
    /// The requests, by niceness and then by arrival. Those of silent callers come last. Scopes and
    /// fair turns can serve them in another order.
    waiters: Vec<JsonWaiter>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonWaiter {
    /// Position in the list, from 1.
    position: usize,
    /// Id of the request as a UUID, which `/v1/explain` accepts. Other text appears as its hash.
    request_id: String,
    /// Priority of the request.
    niceness: u32,
    /// Time that it has waited so far.
    waited_seconds: f64,
    /// Number of units that it needs.
    cost: u64,
    /// Its fairness key, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<String>,
    /// Its label, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<String>,
    /// Why it waits.
    cause: JsonCause,
    /// Probable time until its grant, if no more urgent request arrives. `null` if that is not
    /// known, as during a pause without an end, and after the first 100 requests of a page.
    estimated_wait_seconds: Option<f64>,
}

/// Why a request waits.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Cause"))]
pub(super) struct JsonCause {
    /// `limit`, `reserve`, `pace`, `budget`, `pause`, `coldStart`, `failover`, `silentCaller` or
    /// `queue`.
    kind: &'static str,
    /// The cause as one sentence for people. Its wording may change.
    text: String,
    /// Name of the scope that holds the request, unless the connection does.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
    /// The limit, for the kinds `limit`, `reserve`, `pace` and `budget`.
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_limit: Option<JsonLimit>,
    /// Count that readings have put in force for the limit, if that is not its `requestCount`.
    #[serde(skip_serializing_if = "Option::is_none")]
    count_in_force: Option<u32>,
    /// Time until a pause, the wait of a new cluster or a failover ends, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    left_seconds: Option<f64>,
    /// What ends or prevents such a wait, for people, if anything needs to. Commands are in
    /// backticks.
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<String>,
    /// Set if the wait needs attention. A backlog that waits for its limit is ordinary.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_unusual: Option<bool>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonCharges {
    /// One limit of the connection.
    rate_limit: JsonLimit,
    /// Its charges, the oldest first. Those that are close together are merged.
    counted: Vec<JsonCounted>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct JsonCounted {
    /// Number of units, tokens or calls in flight.
    amount: u32,
    /// Time until they no longer count.
    remaining_seconds: f64,
}

impl JsonQueue {
    pub fn new(report: &QueueReport, key: &ConnectionKey, offset: usize) -> Self {
        let to_counted = |units: &Counted| JsonCounted {
            amount: units.amount,
            remaining_seconds: units.remaining.as_secs_f64(),
        };
        let to_charges = |charges: &LimitCharges| JsonCharges {
            rate_limit: JsonLimit::from(&charges.limit),
            counted: charges.counted.iter().map(to_counted).collect(),
        };
        Self {
            waiters: JsonWaiters::new(report, key, offset),
            next_slot_seconds: report.next_slot.map(|span| span.as_secs_f64()),
            charges: report.charges.iter().map(to_charges).collect(),
        }
    }
}

impl JsonWaiters {
    pub fn new(report: &QueueReport, key: &ConnectionKey, offset: usize) -> Self {
        let text = |text: &String| (!text.is_empty()).then(|| text.clone());
        let to_waiter = |(index, waiter): (usize, &WaiterReport)| JsonWaiter {
            position: offset + index + 1,
            request_id: waiter.request.to_string(),
            niceness: waiter.niceness.get(),
            waited_seconds: waiter.waited.as_secs_f64(),
            cost: waiter.cost,
            tenant: text(&waiter.tenant),
            label: text(&waiter.label),
            cause: JsonCause::new(&waiter.cause, key),
            estimated_wait_seconds: waiter.estimated_wait.map(|span| span.as_secs_f64()),
        };
        let waiters = report.waiters.iter().enumerate().map(to_waiter).collect();
        Self { total: report.total, offset, waiters }
    }
}

impl JsonCause {
    pub(super) fn new(cause: &Cause, key: &ConnectionKey) -> Self {
        Self {
            kind: cause.kind.name(),
            text: cause.to_string(),
            scope: cause.scope.as_ref().map(ToString::to_string),
            rate_limit: cause.limit.as_ref().map(JsonLimit::from),
            count_in_force: cause.count_in_force.map(u32::from),
            left_seconds: cause.left.map(|left| left.as_secs_f64()),
            remedy: cause.remedy(key, None),
            is_unusual: cause.is_unusual().then_some(true),
        }
    }
}
