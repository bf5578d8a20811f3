//! What is known about a request when it has ended: its metrics and its line in the access log.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::response::Parts;
use axum::http::{Method, StatusCode};
use metrics::{Counter, Histogram};

use super::GatewayError;
use super::call::Slot;
use super::tokens::Settlement;
use crate::clock::Clock;
use crate::engine::base::time::Timestamp;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::scope::{Scoping, Tenant};
use crate::telemetry::{
    GATEWAY_BATCH_SIZE, GATEWAY_FIRST_BYTE, GATEWAY_REQUESTS, GATEWAY_RESPONSES, GATEWAY_RETRIES,
    GATEWAY_WAIT, STATUS_CLASSES,
};

/// The requests of a gateway that have not ended. Clones share the number.
#[derive(Debug, Clone, Default)]
pub struct OpenRequests(Arc<AtomicUsize>);

impl OpenRequests {
    pub fn count(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }
}

/// The metrics of a gateway.
#[derive(Debug)]
pub(super) struct GatewayMetrics {
    answered: Counter,
    refused: Counter,
    failed: Counter,
    cancelled: Counter,
    wait: Histogram,
    first_byte: Histogram,
    retries: Counter,
    /// Responses of upstreams by their status: 2xx, 3xx, 4xx, 5xx.
    responses: [Counter; 4],
    pub batch_size: Histogram,
}

impl GatewayMetrics {
    /// Registers the metrics with this process's recorder.
    pub(super) fn new() -> Self {
        Self {
            answered: GATEWAY_REQUESTS.counter_of("answered"),
            refused: GATEWAY_REQUESTS.counter_of("refused"),
            failed: GATEWAY_REQUESTS.counter_of("failed"),
            cancelled: GATEWAY_REQUESTS.counter_of("cancelled"),
            wait: GATEWAY_WAIT.histogram(),
            first_byte: GATEWAY_FIRST_BYTE.histogram(),
            retries: GATEWAY_RETRIES.counter(),
            responses: STATUS_CLASSES.map(|class| GATEWAY_RESPONSES.counter_of(class)),
            batch_size: GATEWAY_BATCH_SIZE.histogram(),
        }
    }

    /// Counts a response of an upstream.
    pub(super) fn count_response(&self, status: StatusCode) {
        let class = usize::from(status.as_u16() / 100).checked_sub(2);
        if let Some(counter) = class.and_then(|class| self.responses.get(class)) {
            counter.increment(1);
        }
    }

    /// Records the time until an upstream's response began.
    pub(super) fn response_began(&self, after: Duration) {
        self.first_byte.record(after);
    }
}

/// How a request has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The client has got a complete answer of the upstream.
    Answered,
    /// The gateway has refused the request.
    Refused,
    /// The upstream has given no answer, or has broken it off.
    Failed,
    /// The client has left.
    Cancelled,
}

/// One request. When it is dropped, the request is counted and logged.
#[derive(Debug)]
pub(super) struct Record {
    metrics: Arc<GatewayMetrics>,
    open: OpenRequests,
    clock: Clock,
    began_at: Timestamp,
    pub upstream: String,
    pub connection: Option<ConnectionKey>,
    pub scoping: Option<Scoping>,
    /// The scope that has kept the request from being sent.
    pub blocked_by: Option<String>,
    pub method: Method,
    /// It may have a key, and is never shown.
    pub path: String,
    /// The position of the request's route among those of its upstream.
    pub route: Option<usize>,
    pub status: Option<StatusCode>,
    pub waited: Duration,
    /// How many bytes of the body were read before the request waited.
    pub request_bytes: u64,
    pub response_bytes: u64,
    pub attempts: u32,
    /// Corrects the estimated tokens, if the call uses any.
    pub settlement: Option<Box<Settlement>>,
    pub outcome: Outcome,
    /// Whether another node has received the request, and counts it.
    pub is_relayed: bool,
    /// The span of the request, if it is recorded.
    #[cfg(feature = "opentelemetry")]
    pub trace: Option<Box<opentelemetry::Context>>,
}

impl Record {
    pub(super) fn new(
        metrics: &Arc<GatewayMetrics>,
        open: &OpenRequests,
        clock: Clock,
        method: Method,
    ) -> Self {
        open.0.fetch_add(1, Ordering::Relaxed);
        Self {
            metrics: Arc::clone(metrics),
            open: open.clone(),
            clock,
            began_at: clock.now(),
            upstream: String::new(),
            connection: None,
            scoping: None,
            blocked_by: None,
            method,
            path: String::new(),
            route: None,
            status: None,
            waited: Duration::ZERO,
            request_bytes: 0,
            response_bytes: 0,
            attempts: 0,
            settlement: None,
            outcome: Outcome::Cancelled,
            is_relayed: false,
            #[cfg(feature = "opentelemetry")]
            trace: None,
        }
    }

    /// Counts a request that was sent to the upstream.
    pub(super) fn count_attempt(&mut self) {
        self.attempts += 1;
        if self.attempts > 1 {
            self.metrics.retries.increment(1);
        }
    }

    /// Counts a part of the answer.
    pub(super) fn count(&mut self, part: &Bytes) {
        self.response_bytes += u64::try_from(part.len()).unwrap_or(0);
        if let Some(settlement) = &mut self.settlement {
            settlement.push(part);
        }
    }

    /// Records that the request is about to be sent with this slot.
    pub(super) fn sending(&mut self, slot: &Slot) {
        if let Some(settlement) = &mut self.settlement
            && let Some(permit) = slot.permit_ref()
        {
            settlement.begin(permit);
        }
    }

    /// Records the head of the upstream's response, and the time until it arrived.
    pub(super) fn response_began(&mut self, head: &Parts, after: Duration) {
        self.metrics.response_began(after);
        if let Some(settlement) = &mut self.settlement {
            settlement.response_began(head);
        }
    }

    /// Returns the tokens that the last attempt has not used, if it has ended without success.
    /// `error` is why it has no response.
    ///
    /// A pause must be committed first, because these tokens let waiting requests go.
    pub(super) async fn refund(&mut self, error: Option<&GatewayError>) {
        let Some(settlement) = &mut self.settlement else { return };
        if matches!(error, Some(GatewayError::Body(_))) {
            settlement.abort();
        }
        settlement.refund().await;
    }
}

impl Drop for Record {
    fn drop(&mut self) {
        self.open.0.fetch_sub(1, Ordering::Relaxed);
        if let Some(settlement) = &mut self.settlement {
            settlement.response_ended(self.outcome == Outcome::Answered);
        }
        if self.is_relayed {
            return;
        }
        let counter = match self.outcome {
            Outcome::Answered => {
                self.metrics.wait.record(self.waited);
                &self.metrics.answered
            }
            Outcome::Refused => &self.metrics.refused,
            Outcome::Failed => &self.metrics.failed,
            Outcome::Cancelled => &self.metrics.cancelled,
        };
        counter.increment(1);
        #[cfg(feature = "opentelemetry")]
        if let Some(context) = &self.trace {
            super::trace::end(context, self);
        }
        let usage = self.settlement.as_deref().map(Settlement::usage).unwrap_or_default();
        let scoping = self.scoping.as_ref();
        tracing::debug!(
            target: "gateway",
            upstream = self.upstream,
            connection = self.connection.as_ref().map(ConnectionKey::connection),
            scopes = scoping.and_then(scope_names),
            tenant = scoping.and_then(Scoping::tenant).map(Tenant::key),
            blocked_by = self.blocked_by,
            method = %self.method,
            route = self.route,
            status = self.status.map(|status| status.as_u16()),
            outcome = ?self.outcome,
            waited = ?self.waited,
            took = ?self.clock.now().saturating_since(self.began_at),
            request_bytes = self.request_bytes,
            response_bytes = self.response_bytes,
            attempts = self.attempts,
            input_tokens = usage.input,
            output_tokens = usage.output,
            "request ended"
        );
    }
}

/// The names of the scopes, with spaces between them. `None` if there are none.
fn scope_names(scoping: &Scoping) -> Option<String> {
    let names: Vec<_> = scoping.scopes().iter().map(|scope| scope.name().as_str()).collect();
    (!names.is_empty()).then(|| names.join(" "))
}
