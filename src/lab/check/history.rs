//! The history format: what clients of a cluster recorded, one JSON object a line.
//!
//! ```text
//! {"event":"enqueue","at_nanos":5,"request":"w1-7","client":"w1","platform":"slack",
//!  "connection":"acme","limits":[{"requests":3,"window_seconds":1.0}],"niceness":5}
//! {"event":"queued","at_nanos":6,"request":"w1-7"}
//! {"event":"grant","at_nanos":9,"request":"w1-7","owner_generation":1,"arrival":2,
//!  "grant_number":3}
//! {"event":"done","at_nanos":20,"request":"w1-7"}
//! {"event":"fault","at_nanos":7,"what":"kill owner"}
//! {"event":"end","at_nanos":30}
//! ```
//!
//! A request starts to wait (`enqueue`), and its call starts (`grant`) and ends (`done`). A request
//! without a grant ends with `cancel` (its caller gave up), `deadline` (its timeout passed) or
//! `error` (with a `message`). `queued` is optional: by then the request certainly waits at its
//! owner.
//!
//! A limit may have `"headroom":{"reserve":1,"up_to_niceness":0,"pace":true}`. An attempt that is
//! deferred ends with `defer`, which may have `retry_after_seconds`. The next attempt of its
//! request has `"ticket":true`.
//!
//! A limit on concurrent calls is `{"requests":5,"lease_seconds":30}`. Its calls record `done`
//! before they end their holds, with `"hold_lost":true` unless they still had them. A calendar
//! quota is `{"requests":100,"per":"day","time_zone":"Europe/Berlin"}`, and needs one line
//! `{"event":"clock","at_nanos":0,"unix_seconds":1798761600.5}`.
//!
//! A window or a quota that follows its platform has `"follow":{"up_to":900,"source":"common"}`;
//! both fields are optional. A granted call records each count before it reports it:
//! `{"event":"reading","at_nanos":15,"request":"w1-7","count":600}`, with a `scope` or a `source`
//! if that is needed to name the limit, and with `max_pause_seconds` unless that is an hour.
//!
//! An `enqueue` may have `"scopes":[{"name":"site/a","limits":[…],"cost":2}]`, a `fairness_key` and
//! a `fairness_weight`.
//!
//! All times are of one monotonic clock; the lines may have any order. A retry is another `enqueue`
//! with the same `request` and a new `attempt`, which its other lines repeat. Unknown fields are
//! refused, because a misspelt field would disable a check.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::engine::model::algorithm::Algorithm;
use crate::platform::PlatformAnswer;
use crate::settings::by_name;

/// One line.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Line {
    Enqueue(Enqueue),
    Queued(AttemptEvent),
    Grant(Granted),
    Reading(Reported),
    Done(Done),
    Cancel(AttemptEvent),
    Deadline(AttemptEvent),
    Defer(Deferred),
    Error(Failed),
    Fault(Fault),
    Machine(Machine),
    /// The wall clock at one moment, which places the periods of calendar quotas.
    Clock {
        at_nanos: u64,
        unix_seconds: f64,
    },
    /// No request waits any more. One that has no answer by now was lost.
    End {
        at_nanos: u64,
    },
}

impl Line {
    /// When it happened.
    pub(crate) const fn at(&self) -> Duration {
        Duration::from_nanos(match self {
            Self::Enqueue(Enqueue { at_nanos, .. })
            | Self::Queued(AttemptEvent { at_nanos, .. })
            | Self::Grant(Granted { at_nanos, .. })
            | Self::Reading(Reported { at_nanos, .. })
            | Self::Done(Done { at_nanos, .. })
            | Self::Cancel(AttemptEvent { at_nanos, .. })
            | Self::Deadline(AttemptEvent { at_nanos, .. })
            | Self::Defer(Deferred { at_nanos, .. })
            | Self::Error(Failed { at_nanos, .. })
            | Self::Fault(Fault { at_nanos, .. })
            | Self::Machine(Machine { at_nanos, .. })
            | Self::Clock { at_nanos, .. }
            | Self::End { at_nanos } => *at_nanos,
        })
    }

    /// The request and the number of its attempt, if the line is about one.
    pub(crate) fn attempt(&self) -> Option<(&str, u32)> {
        match self {
            Self::Enqueue(Enqueue { request, attempt, .. })
            | Self::Queued(AttemptEvent { request, attempt, .. })
            | Self::Grant(Granted { request, attempt, .. })
            | Self::Reading(Reported { request, attempt, .. })
            | Self::Done(Done { request, attempt, .. })
            | Self::Cancel(AttemptEvent { request, attempt, .. })
            | Self::Deadline(AttemptEvent { request, attempt, .. })
            | Self::Defer(Deferred { request, attempt, .. })
            | Self::Error(Failed { request, attempt, .. }) => Some((request, *attempt)),
            Self::Fault(_) | Self::Machine(_) | Self::Clock { .. } | Self::End { .. } => None,
        }
    }
}

/// A request starts to wait.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Enqueue {
    pub(crate) at_nanos: u64,
    /// The name of the request. A retry has the same.
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    pub(crate) client: String,
    pub(crate) platform: String,
    pub(crate) connection: String,
    pub(crate) limits: Vec<Limit>,
    /// 0 is served first.
    #[serde(default)]
    pub(crate) niceness: u32,
    /// The units that the request takes of each limit.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub(crate) cost: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) timeout_seconds: Option<f64>,
    /// Whether it has the ticket of an earlier attempt.
    #[serde(default, skip_serializing_if = "by_name::is_default")]
    pub(crate) ticket: bool,
    /// The scopes that it also counts against.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) scopes: Vec<Scope>,
    /// Its tenant. Requests without one are a tenant together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) fairness_key: Option<String>,
    /// Only for readers: the checker does not judge the size of turns.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub(crate) fairness_weight: u32,
}

/// A part of a connection with limits of its own.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Scope {
    pub(crate) name: String,
    #[serde(default)]
    pub(crate) limits: Vec<Limit>,
    /// The units that the request takes here. By default, the cost of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cost: Option<u32>,
}

/// So many units in a window or a calendar period, or so many concurrent calls.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Limit {
    pub(crate) requests: u32,
    /// The rolling window, or the time in which a bucket is refilled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) window_seconds: Option<f64>,
    /// The lease of a limit on concurrent calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lease_seconds: Option<f64>,
    /// The period of a calendar quota: `hour`, `day` or `month`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) per: Option<String>,
    /// The zone of that period. By default, UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) time_zone: Option<String>,
    #[serde(default, with = "by_name", skip_serializing_if = "by_name::is_default")]
    pub(crate) algorithm: Algorithm,
    #[serde(default, skip_serializing_if = "by_name::is_default")]
    pub(crate) headroom: Headroom,
    /// Set if readings replace `requests`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) follow: Option<Follow>,
}

/// How a limit follows its platform.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Follow {
    /// The highest count that a reading can set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) up_to: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) source: Option<String>,
}

/// What a limit keeps for requests up to a niceness.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Headroom {
    pub(crate) reserve: u32,
    pub(crate) up_to_niceness: u32,
    pub(crate) pace: bool,
}

impl Headroom {
    /// Whether a request of this niceness is not urgent.
    pub(super) const fn binds(self, niceness: u32) -> bool {
        niceness > self.up_to_niceness
    }

    /// What a request of this niceness must leave free.
    pub(super) fn kept_from(self, niceness: u32) -> u64 {
        if self.binds(niceness) { self.reserve.into() } else { 0 }
    }
}

/// An event of one attempt that needs no more fields.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AttemptEvent {
    pub(crate) at_nanos: u64,
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
}

/// A request got a ticket.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Deferred {
    pub(crate) at_nanos: u64,
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    /// The time until it is due. Without it, room may be kept for the request until it returns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) retry_after_seconds: Option<f64>,
}

/// A call starts. The order numbers are optional: either all are given, or none. Their aliases are
/// the names in older stored histories.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Granted {
    pub(crate) at_nanos: u64,
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    /// The run of the owner that drew the numbers.
    #[serde(default, alias = "tenure", skip_serializing_if = "Option::is_none")]
    pub(crate) owner_generation: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) arrival: Option<u64>,
    /// Since when the request waited without a break, in the same numbers. By default, its arrival.
    #[serde(default, alias = "waits_since", skip_serializing_if = "Option::is_none")]
    pub(crate) requeued_at: Option<u64>,
    #[serde(default, alias = "release", skip_serializing_if = "Option::is_none")]
    pub(crate) grant_number: Option<u64>,
    /// The delivery bound: how late the call may start after its slot was charged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) delivery_seconds: Option<f64>,
    /// The margin for the way to the platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) guard_seconds: Option<f64>,
    /// How long ago the slot was charged when the call started, at most.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) age_seconds: Option<f64>,
}

/// A call is about to report the size of a budget.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reported {
    pub(crate) at_nanos: u64,
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    pub(crate) count: u32,
    /// The scope whose limit is meant. By default, the connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) scope: Option<String>,
    /// The source of that limit, if several follow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) source: Option<String>,
    /// The longest time for which the report may stop the connection. By default, an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) max_pause_seconds: Option<f64>,
}

/// A call has ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Done {
    pub(crate) at_nanos: u64,
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    /// How the platform counted the call, if it tells.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) platform: Option<PlatformAnswer>,
    /// Whether the call had a hold, and has lost it by now.
    #[serde(default, skip_serializing_if = "by_name::is_default")]
    pub(crate) hold_lost: bool,
}

/// A request failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Failed {
    pub(crate) at_nanos: u64,
    pub(crate) request: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) attempt: u32,
    pub(crate) message: String,
}

/// A fault was injected into the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Fault {
    pub(crate) at_nanos: u64,
    pub(crate) what: String,
    /// When the fault was repaired. A killed node that stays down has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) until_nanos: Option<u64>,
    /// Whether the fault took effect.
    #[serde(default = "yes", skip_serializing_if = "is_yes")]
    pub(crate) struck: bool,
}

impl Fault {
    pub(crate) const fn at(&self) -> Duration {
        Duration::from_nanos(self.at_nanos)
    }

    /// When it was repaired, or when it happened if it was not.
    pub(crate) fn until(&self) -> Duration {
        Duration::from_nanos(self.until_nanos.unwrap_or(self.at_nanos))
    }
}

/// How late timers fired on the machine that recorded the history, and how slow its disk was. Both
/// explain findings that depend on time.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Machine {
    pub(crate) at_nanos: u64,
    pub(crate) mean_delay_seconds: f64,
    pub(crate) max_delay_seconds: f64,
    /// The longest time that a small write took, if the nodes use the same disk.
    #[serde(default)]
    pub(crate) slowest_write_seconds: f64,
}

impl Machine {
    /// Whether the machine was too busy to judge anything that depends on time. Timers of an idle
    /// machine are 1 to 2 ms late.
    pub(crate) fn is_busy(&self) -> bool {
        self.mean_delay_seconds > 0.004
            || self.max_delay_seconds > 0.25
            || self.slowest_write_seconds > 0.25
    }
}

/// A line that does not belong to a history.
#[derive(Debug, thiserror::Error)]
#[error("line {number}: {reason}")]
pub(crate) struct BadLine {
    /// Counted from 1.
    pub(crate) number: usize,
    pub(crate) reason: String,
}

/// Parses a history. Empty lines are skipped.
///
/// # Errors
/// The first line that cannot be parsed.
pub(crate) fn parse(text: &str) -> Result<Vec<(usize, Line)>, BadLine> {
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
    lines
        .map(|(number, line)| match serde_json::from_str(line) {
            Ok(line) => Ok((number, line)),
            Err(error) => Err(BadLine { number, reason: error.to_string() }),
        })
        .collect()
}

const fn one() -> u32 {
    1
}

const fn yes() -> bool {
    true
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
const fn is_one(cost: &u32) -> bool {
    *cost == 1
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
const fn is_zero(attempt: &u32) -> bool {
    *attempt == 0
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
const fn is_yes(struck: &bool) -> bool {
    *struck
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_machine_is_busy_when_its_timers_or_its_disk_are_slow() {
        let is_busy = |mean_delay_seconds, max_delay_seconds, slowest_write_seconds| {
            let at_nanos = 0;
            Machine { at_nanos, mean_delay_seconds, max_delay_seconds, slowest_write_seconds }
                .is_busy()
        };
        assert!(!is_busy(0.002, 0.012, 0.1));
        assert!(is_busy(0.006, 0.012, 0.0));
        assert!(is_busy(0.002, 0.251, 0.0));
        assert!(is_busy(0.002, 0.012, 0.251));
    }
}
