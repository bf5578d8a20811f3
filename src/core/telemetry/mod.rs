//! The metrics of a node. [`METRICS`] lists all of them, and the table in
//! `docs/operations/monitoring.md` is checked against it.
//!
//! Each part of the node registers its metrics when it is created, with the recorder of the
//! `metrics` facade. That is the recorder of the program which embeds the node, or of `turnstile
//! node`. Without a recorder, nothing is recorded.
//!
//! Promises: every metric is in the table. No label contains a connection, caller or node, and the
//! number of platforms is capped, so the number of series is bounded.
//! Must not: install a recorder. That is up to the program, not to a library.

mod by_band;
#[doc(hidden)]
mod gateway;
mod platforms;

use metrics::{Counter, Gauge, Histogram, Key, Label, Level, Metadata, Unit};

pub use self::by_band::{BANDS, ByBand, band_of};
#[cfg(feature = "server")]
pub use self::gateway::STATUS_CLASSES;
pub use self::gateway::{
    GATEWAY_BATCH_SIZE, GATEWAY_BUFFERED_BYTES, GATEWAY_FIRST_BYTE, GATEWAY_REQUESTS,
    GATEWAY_RESPONSES, GATEWAY_RETRIES, GATEWAY_WAIT, GATEWAY_WAITING,
};
pub(crate) use self::platforms::{PlatformLabel, PlatformMetrics, set_platform_waiters};

/// The type of a metric.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub enum MetricKind {
    /// A counter, which starts at 0 when the node starts.
    Counter,
    /// A current value, which can rise and fall.
    Gauge,
    /// A histogram with these upper bounds of its buckets.
    Histogram(&'static [f64]),
}

/// A label and all of its values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MetricLabel {
    /// The label's name.
    pub name: &'static str,
    /// All possible values. The label `platform` also gets the names of platforms in use.
    pub values: &'static [&'static str],
}

/// A metric of a node.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub struct Metric {
    /// The name under which it is scraped.
    pub name: &'static str,
    /// Its type.
    pub kind: MetricKind,
    /// Its label, if it has one.
    pub label: Option<MetricLabel>,
    /// Its help text.
    pub description: &'static str,
    unit: Unit,
}

const RESULT: MetricLabel = MetricLabel {
    name: "result",
    values: &["granted", "throttled", "deadline", "refused", "unavailable", "cancelled"],
};
const HOLD_RESULT: MetricLabel =
    MetricLabel { name: "result", values: &["ended", "renewed", "not_held", "unanswered"] };
const READING_RESULT: MetricLabel = MetricLabel {
    name: "result",
    values: &[
        "used",
        "outdated",
        "unknown_permit",
        "ambiguous",
        "unmatched",
        "missing",
        "invalid",
        "contradictory",
        "cached",
        "lost",
    ],
};
const NICENESS_BAND: MetricLabel = MetricLabel { name: "niceness_band", values: &BANDS };
const PEER_STATE: MetricLabel = MetricLabel { name: "state", values: &["reachable", "silent"] };
const RELEASE: MetricLabel = MetricLabel { name: "release", values: &[env!("CARGO_PKG_VERSION")] };

/// Buckets in seconds, from a commit in memory to half an hour in the queue.
const QUEUE_SECONDS: &[f64] =
    &[0.001, 0.005, 0.025, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0, 1800.0];
/// Buckets in seconds, from a disk that does not really sync to one that is too slow for elections.
const DISK_SECONDS: &[f64] =
    &[0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5];

const fn counter(name: &'static str, description: &'static str) -> Metric {
    Metric { name, kind: MetricKind::Counter, label: None, description, unit: Unit::Count }
}

const fn gauge(name: &'static str, description: &'static str) -> Metric {
    Metric { name, kind: MetricKind::Gauge, label: None, description, unit: Unit::Count }
}

const fn seconds(name: &'static str, bounds: &'static [f64], description: &'static str) -> Metric {
    Metric {
        name,
        kind: MetricKind::Histogram(bounds),
        label: None,
        description,
        unit: Unit::Seconds,
    }
}

pub(crate) const REQUESTS: Metric =
    counter("turnstile_requests_total", "acquires at this node that have ended, by result")
        .with_label(RESULT);
pub(crate) const TIME_IN_QUEUE: Metric = seconds(
    "turnstile_time_in_queue_seconds",
    QUEUE_SECONDS,
    "how long the granted acquires of this node waited",
)
.with_label(NICENESS_BAND);
pub(crate) const QUEUED_REQUESTS: Metric =
    gauge("turnstile_queued_requests", "waiting requests for connections that this node owns")
        .with_label(NICENESS_BAND);
pub(crate) const ACTIVE_KEYS: Metric =
    gauge("turnstile_active_keys", "connections that this node owns and holds in memory");
pub(crate) const ALLOCATION_CLIENTS: Metric = gauge(
    "turnstile_allocation_clients",
    "clients that get shares of limits, as known to this node",
);
pub(crate) const SHARED_CONNECTIONS: Metric =
    gauge("turnstile_shared_connections", "connections of this node that clients share");
pub(crate) const TRACKED_CONNECTIONS: Metric = gauge(
    "turnstile_tracked_connections",
    "connections and scopes of the cluster with charges that still count, as applied on this node",
);
pub(crate) const MEMORY_FREE: Metric = gauge(
    "turnstile_memory_free_bytes",
    "memory that is left below this node's limit; 0 without a limit",
);
pub(crate) const LEDGER_IS_FULL: Metric = gauge(
    "turnstile_ledger_is_full",
    "1 while this node has no memory for more connections and scopes, so that the cluster refuses \
     new ones",
);
pub(crate) const LIMIT_UTILIZATION_MAX: Metric = gauge(
    "turnstile_limit_utilization_max_ratio",
    "highest utilization of any limit of the connections in this node's memory, from 0 to 1",
);
pub(crate) const SATURATED_LIMITS: Metric = gauge(
    "turnstile_saturated_limits",
    "connections in this node's memory with a limit used to 95 % or more",
);
pub(crate) const GRANTS: Metric = counter(
    "turnstile_grants_total",
    "slots that the owners on this node granted to waiting requests",
);
pub(crate) const HOLDS: Metric =
    counter("turnstile_holds_total", "ends and renewals of holds at this node, by result")
        .with_label(HOLD_RESULT);
pub(crate) const READINGS: Metric =
    counter("turnstile_readings_total", "reports of platforms' budgets at this node, by result")
        .with_label(READING_RESULT);
pub(crate) const STALE_GRANTS: Metric = counter(
    "turnstile_stale_grants_total",
    "grants that reached this node after their delivery bound; their requests were queued again",
);
pub(crate) const RETURNED_SLOTS: Metric = counter(
    "turnstile_returned_slots_total",
    "unused units that the owners on this node returned to the ledger",
);
pub(crate) const LIMIT_VIOLATIONS: Metric = counter(
    "turnstile_limit_violations_total",
    "charges over a limit in the cluster's ledger, as applied on this node; anything but 0 is a \
     bug",
);
pub(crate) const EPOCH: Metric = gauge(
    "turnstile_epoch",
    "log index of the entry that created the newest ring known to this node",
);
pub(crate) const HANDOVERS: Metric = counter(
    "turnstile_handovers_total",
    "connections in this node's memory that a new ring assigned to other owners",
);
pub(crate) const ELECTIONS: Metric = counter(
    "turnstile_elections_total",
    "Raft terms that have begun since this node started; each begins with an election",
);
pub(crate) const CLUSTER_CHANGES: Metric = counter(
    "turnstile_cluster_changes_total",
    "times that this node has left a cluster without a majority for a new one",
);
pub(crate) const IS_LEADER: Metric = gauge(
    "turnstile_is_leader",
    "1 while this node is the leader and a majority has recently acknowledged it",
);
pub(crate) const TERM: Metric = gauge("turnstile_term", "Raft term of this node");
pub(crate) const LAST_APPLIED: Metric = gauge(
    "turnstile_last_applied_index",
    "log index of the newest entry that this node has applied",
);
pub(crate) const COMMIT_LATENCY: Metric = seconds(
    "turnstile_commit_latency_seconds",
    DISK_SECONDS,
    "time from proposal to verdict, for the oldest proposal of each batch of this node",
);
pub(crate) const FSYNC_LATENCY: Metric = seconds(
    "turnstile_fsync_latency_seconds",
    DISK_SECONDS,
    "duration of a write to the log, including its sync",
);
pub(crate) const PEERS: Metric = gauge(
    "turnstile_peers",
    "addresses of other nodes, by whether one answered within the last second",
)
.with_label(PEER_STATE);
#[doc(hidden)]
pub const SESSIONS: Metric = gauge("turnstile_sessions", "open sessions of clients with this node");
pub(crate) const CERTIFICATE_EXPIRY: Metric = Metric {
    unit: Unit::Seconds,
    ..gauge(
        "turnstile_certificate_expiry_timestamp_seconds",
        "when the certificate that this node uses expires, in seconds since 1970; 0 without TLS",
    )
};
pub(crate) const KUBERNETES_TOKEN_REFUSED: Metric = gauge(
    "turnstile_kubernetes_token_refused",
    "1 while the API server of Kubernetes refuses the token of this node",
);
pub(crate) const BUILD_INFO: Metric =
    gauge("turnstile_build_info", "always 1; the label contains the release of this node")
        .with_label(RELEASE);

/// All metrics of a node. A program that embeds a node can use them to configure its own recorder.
pub const METRICS: &[Metric] = &[
    REQUESTS,
    TIME_IN_QUEUE,
    QUEUED_REQUESTS,
    ACTIVE_KEYS,
    ALLOCATION_CLIENTS,
    SHARED_CONNECTIONS,
    TRACKED_CONNECTIONS,
    MEMORY_FREE,
    LEDGER_IS_FULL,
    LIMIT_UTILIZATION_MAX,
    SATURATED_LIMITS,
    GRANTS,
    STALE_GRANTS,
    RETURNED_SLOTS,
    HOLDS,
    READINGS,
    platforms::PLATFORM_GRANTS,
    platforms::PLATFORM_URGENT_WAIT,
    platforms::PLATFORM_BACKGROUND_WAIT,
    platforms::PLATFORM_WAITERS,
    platforms::PLATFORM_PAUSES,
    LIMIT_VIOLATIONS,
    EPOCH,
    HANDOVERS,
    ELECTIONS,
    CLUSTER_CHANGES,
    IS_LEADER,
    TERM,
    LAST_APPLIED,
    COMMIT_LATENCY,
    FSYNC_LATENCY,
    PEERS,
    SESSIONS,
    GATEWAY_REQUESTS,
    GATEWAY_WAIT,
    GATEWAY_FIRST_BYTE,
    GATEWAY_RETRIES,
    GATEWAY_RESPONSES,
    GATEWAY_BATCH_SIZE,
    GATEWAY_WAITING,
    GATEWAY_BUFFERED_BYTES,
    CERTIFICATE_EXPIRY,
    KUBERNETES_TOKEN_REFUSED,
    BUILD_INFO,
];

/// Identifies the source of the metrics, for recorders that filter.
const METADATA: Metadata<'static> = Metadata::new("turnstile", Level::INFO, Some("turnstile"));

/// Registers every metric and each of its series with this process's recorder, so that the first
/// scrape lists all of them.
pub(crate) fn register() {
    for metric in METRICS.iter().copied() {
        let Metric { name, kind, label, description, unit } = metric;
        metrics::with_recorder(|recorder| match kind {
            MetricKind::Counter => {
                recorder.describe_counter(name.into(), Some(unit), description.into())
            }
            MetricKind::Gauge => {
                recorder.describe_gauge(name.into(), Some(unit), description.into())
            }
            MetricKind::Histogram(_) => {
                recorder.describe_histogram(name.into(), Some(unit), description.into())
            }
        });
        let values = label.map_or(&[] as &[_], |label| label.values);
        let keys = values
            .iter()
            .map(|value| metric.key(Some(value)))
            .chain(values.is_empty().then(|| metric.key(None)));
        for key in keys {
            metrics::with_recorder(|recorder| match kind {
                MetricKind::Counter => drop(recorder.register_counter(&key, &METADATA)),
                MetricKind::Gauge => drop(recorder.register_gauge(&key, &METADATA)),
                MetricKind::Histogram(_) => drop(recorder.register_histogram(&key, &METADATA)),
            });
        }
    }
}

impl Metric {
    const fn with_label(mut self, label: MetricLabel) -> Self {
        self.label = Some(label);
        self
    }

    fn key(&self, value: Option<&'static str>) -> Key {
        let label =
            self.label.zip(value).map(|(label, value)| Label::from_static_parts(label.name, value));
        Key::from_parts(self.name, label.into_iter().collect::<Vec<_>>())
    }

    /// Registers a counter without a label.
    #[doc(hidden)]
    pub fn counter(&self) -> Counter {
        let key = self.key(None);
        metrics::with_recorder(|recorder| recorder.register_counter(&key, &METADATA))
    }

    /// Registers a counter for one value of its label.
    #[doc(hidden)]
    pub fn counter_of(&self, value: &'static str) -> Counter {
        metrics::with_recorder(|recorder| {
            recorder.register_counter(&self.key(Some(value)), &METADATA)
        })
    }

    /// Registers a gauge without a label.
    #[doc(hidden)]
    pub fn gauge(&self) -> Gauge {
        let key = self.key(None);
        metrics::with_recorder(|recorder| recorder.register_gauge(&key, &METADATA))
    }

    /// Registers a gauge for one value of its label.
    pub(crate) fn gauge_of(&self, value: &'static str) -> Gauge {
        metrics::with_recorder(|recorder| {
            recorder.register_gauge(&self.key(Some(value)), &METADATA)
        })
    }

    /// Registers a histogram without a label.
    #[doc(hidden)]
    pub fn histogram(&self) -> Histogram {
        metrics::with_recorder(|recorder| recorder.register_histogram(&self.key(None), &METADATA))
    }

    /// Registers a histogram for one value of its label.
    pub(crate) fn histogram_of(&self, value: &'static str) -> Histogram {
        metrics::with_recorder(|recorder| {
            recorder.register_histogram(&self.key(Some(value)), &METADATA)
        })
    }
}

/// Increments a gauge for as long as it exists.
#[cfg(feature = "server")]
#[derive(Debug)]
pub struct GaugeGuard(Gauge);

#[cfg(feature = "server")]
impl GaugeGuard {
    /// Increments the gauge of `metric`.
    pub fn of(metric: &Metric) -> Self {
        let gauge = metric.gauge();
        gauge.increment(1.0);
        Self(gauge)
    }
}

#[cfg(feature = "server")]
impl Drop for GaugeGuard {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metric_names_are_unique_and_follow_the_conventions() {
        let mut names: Vec<_> = METRICS.iter().map(|metric| metric.name).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), METRICS.len());
        for Metric { name, kind, label, unit, .. } in METRICS {
            assert!(name.starts_with("turnstile_"), "{name}");
            assert_eq!(name.ends_with("_total"), *kind == MetricKind::Counter, "{name}");
            assert_eq!(name.ends_with("_seconds"), *unit == Unit::Seconds, "{name}");
            assert!(label.is_none_or(|label| label.values.len() <= 10), "{name}");
        }
    }
}
