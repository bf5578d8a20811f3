//! The OpenTelemetry span of a wait.
//!
//! Promises: the query for the cause of a wait neither delays nor fails its request, and only a few
//! such queries are in flight.

use std::future::pending;
use std::time::Duration;

use opentelemetry::global::{self, BoxedSpan};
use opentelemetry::trace::{Span as _, Status, TraceContextExt as _, Tracer as _};
use opentelemetry::{Context, KeyValue};
use tokio::sync::Semaphore;

use super::AcquireError;
use crate::clock;
use crate::engine::model::label::Label;
use crate::engine::model::scope::Scoping;
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::throttle::Explained;

/// The name of the tracer.
pub const TRACER: &str = "turnstile";

/// A shorter wait is not worth a query to the owner.
const EXPLAINED_AFTER: Duration = Duration::from_millis(100);

static CAUSE_QUERIES: Semaphore = Semaphore::const_new(8);

/// The current context, if its span is recorded.
#[inline]
pub(super) fn recording_context() -> Option<Context> {
    Context::map_current(|context| context.span().is_recording().then(|| context.clone()))
}

/// The span of one wait. The span ends when the value is dropped.
pub struct WaitSpan {
    span: BoxedSpan,
    outcome: &'static str,
}

impl WaitSpan {
    pub fn start(parent: &Context, request: &AcquireRequest) -> Self {
        let mut span = global::tracer(TRACER).start_with_context("turnstile.wait", parent);
        let tenant = request
            .terms
            .scoping
            .as_ref()
            .and_then(Scoping::tenant)
            .map_or("", |tenant| tenant.key());
        let texts = [
            ("turnstile.platform", request.key.platform()),
            ("turnstile.connection", request.key.connection()),
            ("turnstile.label", Label::text_of(request.terms.label.as_ref())),
            ("turnstile.tenant", tenant),
        ];
        let texts = texts.into_iter().filter(|(_, text)| !text.is_empty());
        span.set_attributes(texts.map(|(name, text)| KeyValue::new(name, text.to_owned())));
        span.set_attributes([
            KeyValue::new("turnstile.niceness", i64::from(request.terms.niceness.get())),
            KeyValue::new(
                "turnstile.cost",
                i64::try_from(request.terms.cost.units).unwrap_or(i64::MAX),
            ),
        ]);
        Self { span, outcome: "cancelled" }
    }

    /// Runs `waiting`. If the wait is long, awaits `explain` concurrently and records the cause.
    pub async fn during<T>(
        &mut self,
        waiting: impl Future<Output = T>,
        explain: impl Future<Output = Result<Option<Explained>, AcquireError>>,
    ) -> T {
        let querying = async {
            clock::sleep(EXPLAINED_AFTER).await;
            if let Ok(_query) = CAUSE_QUERIES.try_acquire()
                && let Ok(Some(Explained { cause: Some(cause), .. })) = explain.await
            {
                let scope = cause.scope.as_ref().map(ToString::to_string);
                self.span.set_attributes(
                    scope.map(|scope| KeyValue::new("turnstile.cause.scope", scope)),
                );
                self.span.set_attributes([
                    KeyValue::new("turnstile.cause", cause.kind.name()),
                    KeyValue::new("turnstile.cause.text", cause.to_string()),
                ]);
            }
            pending().await
        };
        tokio::select! {
            biased;
            output = waiting => output,
            output = querying => output,
        }
    }

    /// Ends the span of a wait that has ended with a grant, or with this error.
    pub fn end(self, error: Option<&AcquireError>) {
        let Some(error) = error else { return self.end_as("granted", None) };
        let outcome = match error.without_scope() {
            AcquireError::NotNow { .. } => return self.end_as("not_now", None),
            AcquireError::Deferred { .. } => return self.end_as("deferred", None),
            AcquireError::Invalid(_) | AcquireError::MissingTokens { .. } => "bad_input",
            AcquireError::CostOverLimit { .. } => "cost_over_limit",
            AcquireError::DeadlineExceeded { .. } => "deadline_exceeded",
            AcquireError::BoundReached { .. } => "bound_reached",
            AcquireError::LimitsDiffer { .. } => "limits_differ",
            AcquireError::RequestIdReused => "request_id_reused",
            AcquireError::AlreadyGranted => "already_granted",
            AcquireError::Superseded => "superseded",
            AcquireError::NestedCall { .. } => "nested_call",
            AcquireError::UpgradeNeeded { .. } => "upgrade_needed",
            AcquireError::Unavailable { .. } | AcquireError::Unreachable { .. } => "unavailable",
            AcquireError::Stopped { .. } | AcquireError::Disconnected => "closed",
            AcquireError::Refused { .. }
            | AcquireError::InScope { .. }
            | AcquireError::HoldLost => "refused",
        };
        self.end_as(outcome, Some(error.to_string()));
    }

    /// Ends the span with this outcome. `failure` is the error message, if the outcome is a
    /// failure.
    pub fn end_as(mut self, outcome: &'static str, failure: Option<String>) {
        self.outcome = outcome;
        if let Some(message) = failure {
            self.span.set_status(Status::error(message));
        }
    }
}

impl Drop for WaitSpan {
    fn drop(&mut self) {
        self.span.set_attribute(KeyValue::new("turnstile.outcome", self.outcome));
        self.span.end();
    }
}
