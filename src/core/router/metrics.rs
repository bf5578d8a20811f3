//! Counts how the acquires of this node end.
//!
//! Promises: each acquire is counted exactly once, with one of six results. Counting costs one
//! atomic addition, because the counters are looked up in advance.

use metrics::{Counter, Histogram};

use super::{RouteError, RoutedGrant};
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::throttle::Refusal;
use crate::telemetry::{self, ByBand, REQUESTS};

/// The metrics of one router.
#[derive(Debug)]
pub(super) struct RouterMetrics {
    granted: Counter,
    /// There was no slot, or none within the maximum wait.
    throttled: Counter,
    deadline: Counter,
    /// A bound was reached, or the request was invalid.
    refused: Counter,
    /// There was no owner, or the node had stopped.
    unavailable: Counter,
    /// The caller stopped waiting.
    cancelled: Counter,
    time_in_queue: ByBand<Histogram>,
    stale_grants: Counter,
}

impl RouterMetrics {
    /// Registers the metrics with this process's recorder.
    pub(super) fn new() -> Self {
        Self {
            granted: REQUESTS.counter_of("granted"),
            throttled: REQUESTS.counter_of("throttled"),
            deadline: REQUESTS.counter_of("deadline"),
            refused: REQUESTS.counter_of("refused"),
            unavailable: REQUESTS.counter_of("unavailable"),
            cancelled: REQUESTS.counter_of("cancelled"),
            time_in_queue: ByBand::new(|band| telemetry::TIME_IN_QUEUE.histogram_of(band)),
            stale_grants: telemetry::STALE_GRANTS.counter(),
        }
    }

    /// Starts to track one acquire.
    pub(super) const fn start_request(&self) -> RequestGuard<'_> {
        RequestGuard { metrics: self, has_ended: false }
    }

    /// Counts a grant that arrived after its delivery bound.
    pub(super) fn count_stale_grant(&self) {
        self.stale_grants.increment(1);
    }

    const fn refusal_counter(&self, refusal: &Refusal) -> &Counter {
        match refusal {
            Refusal::NotNow { .. } | Refusal::Deferred { .. } => &self.throttled,
            Refusal::Deadline { .. } => &self.deadline,
            Refusal::Moved => &self.unavailable,
            Refusal::CostOverLimit { .. }
            | Refusal::MissingTokens { .. }
            | Refusal::QueueFull { .. }
            | Refusal::TooManyLimits { .. }
            | Refusal::LimitsDiffer { .. }
            | Refusal::RequestIdReused
            | Refusal::TicketOverdue
            | Refusal::Superseded
            | Refusal::AlreadyGranted => &self.refused,
        }
    }
}

/// Counts the result of one acquire. If the guard is dropped before [`finish`](Self::finish), the
/// acquire counts as cancelled.
pub(super) struct RequestGuard<'a> {
    metrics: &'a RouterMetrics,
    has_ended: bool,
}

impl RequestGuard<'_> {
    /// Counts the result. An answered look is no call, and is not counted.
    pub(super) fn finish(mut self, terms: &Terms, routed: &Result<RoutedGrant, RouteError>) {
        self.has_ended = true;
        let metrics = self.metrics;
        let counter = match routed {
            Ok(routed) => {
                metrics.time_in_queue.of(terms.niceness).record(routed.waited);
                &metrics.granted
            }
            Err(RouteError::Refused(Refusal::Deferred { .. })) if terms.is_look => return,
            Err(RouteError::Refused(refusal)) => metrics.refusal_counter(refusal),
            Err(RouteError::TooManyKeys { .. } | RouteError::TooManyInFlight { .. }) => {
                &metrics.refused
            }
            Err(RouteError::OwnerUnreachable { .. } | RouteError::Stopped { .. }) => {
                &metrics.unavailable
            }
        };
        counter.increment(1);
    }
}

impl Drop for RequestGuard<'_> {
    fn drop(&mut self) {
        if !self.has_ended {
            self.metrics.cancelled.increment(1);
        }
    }
}
