//! The metrics of the gateway.

use metrics::Unit;

use super::{Metric, MetricKind, MetricLabel, QUEUE_SECONDS, counter, gauge, seconds};

const OUTCOME: MetricLabel =
    MetricLabel { name: "outcome", values: &["answered", "refused", "failed", "cancelled"] };
pub const STATUS_CLASSES: [&str; 4] = ["2xx", "3xx", "4xx", "5xx"];
const STATUS: MetricLabel = MetricLabel { name: "status", values: &STATUS_CLASSES };

pub const GATEWAY_REQUESTS: Metric = counter(
    "turnstile_gateway_requests_total",
    "requests to the gateway that have ended: with an answer of the upstream, refused by the \
     gateway, without a complete answer, or left by the client",
)
.with_label(OUTCOME);
pub const GATEWAY_WAIT: Metric = seconds(
    "turnstile_gateway_wait_seconds",
    QUEUE_SECONDS,
    "how long the answered requests of the gateway waited for their turns",
);
pub const GATEWAY_FIRST_BYTE: Metric = seconds(
    "turnstile_gateway_first_byte_seconds",
    QUEUE_SECONDS,
    "time from sending a request to an upstream until its response began",
);
pub const GATEWAY_RETRIES: Metric = counter(
    "turnstile_gateway_retries_total",
    "requests that the gateway sent again because an upstream had refused them",
);
pub const GATEWAY_RESPONSES: Metric = counter(
    "turnstile_gateway_upstream_responses_total",
    "responses of upstreams, also those that were refused or split, by status",
)
.with_label(STATUS);
pub const GATEWAY_BATCH_SIZE: Metric = Metric {
    name: "turnstile_gateway_batch_size",
    kind: MetricKind::Histogram(&[1.0, 2.0, 5.0, 10.0, 20.0, 50.0, 100.0, 1000.0]),
    label: None,
    description: "requests that one call to an upstream has answered, where they are merged",
    unit: Unit::Count,
};
pub const GATEWAY_WAITING: Metric =
    gauge("turnstile_gateway_waiting", "requests to the gateway that wait for their turn");
pub const GATEWAY_BUFFERED_BYTES: Metric = gauge(
    "turnstile_gateway_buffered_bytes",
    "bytes of request bodies that the gateway holds in memory",
);
