//! Calls that report their usage and their response while they run.

use std::sync::Arc;

use parking_lot::Mutex;

use super::backend::SlotObserver;
use super::{AcquireError, Observation, Permit, Request};
use crate::engine::model::cost::{Cost, Dimension};

/// Lets the function of [`Request::throttle_with`] report about its call. No method waits or fails.
/// A reporter is cheap to clone.
#[derive(Debug, Clone)]
pub struct Reporter(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// `None` if no limit follows its platform.
    observer: Option<SlotObserver>,
    estimate: Cost,
    actual: Mutex<Option<Cost>>,
}

impl Reporter {
    pub(super) fn of(permit: &Permit) -> Self {
        Self(Arc::new(Shared {
            observer: permit.wants_readings().then(|| permit.slot().observer()),
            estimate: permit.cost(),
            actual: Mutex::new(None),
        }))
    }

    /// Whether a limit of the request follows its platform, so that [`Reporter::observe`] is of use.
    #[must_use]
    pub fn wants_readings(&self) -> bool {
        self.0.observer.is_some()
    }

    /// Reports the response to the call, as [`Permit::observe`] does.
    pub fn observe(&self, observation: impl Into<Observation>) {
        if let Some(observer) = &self.0.observer {
            observer.observe(observation.into().0);
        }
    }

    /// States the `tokens` that the call has used. When the function returns, the last figure
    /// replaces the estimate, as with [`Permit::reconcile`].
    pub fn reconcile(&self, tokens: u32) {
        *self.0.actual.lock() = Some(self.0.estimate.with(Dimension::Tokens, tokens.into()));
    }

    /// Like [`Reporter::reconcile`], for limits that count input and output tokens separately.
    pub fn reconcile_input_output(&self, input: u32, output: u32) {
        let actual = self.0.estimate.with_input_output_tokens(input.into(), output.into());
        *self.0.actual.lock() = Some(actual);
    }

    /// Ends the permit, and replaces its estimate if the function has stated its usage.
    pub(super) async fn finish(self, permit: Permit) {
        let actual = self.0.actual.lock().take();
        if let Some(actual) = actual {
            // The call is already paid for, so a failed reconciliation must not discard the answer.
            drop(permit.reconciliation(actual).await);
        }
    }
}

impl Request<'_> {
    /// Like [`Request::throttle`], for a `call` that reports its tokens or its response.
    ///
    /// If `call` has stated its usage, this method returns after the ledger has counted the usage.
    /// So the caller's next request already sees a refund or an overage.
    ///
    /// ```
    /// # use turnstile_core as turnstile;
    /// # use std::time::Duration;
    /// # use turnstile::{Connection, Dimension, RateLimit, Throttler};
    /// # async fn example(throttler: Throttler) -> Result<(), Box<dyn std::error::Error>> {
    /// let limit = RateLimit::new(30_000, Duration::from_secs(60))?.counting(Dimension::Tokens);
    /// let model = Connection::new("openai", "acme/gpt", limit)?;
    /// let request = throttler.request(&model).tokens(3_000);
    /// let answer = request
    ///     .throttle_with(async |report| {
    ///         // … the call …
    ///         report.reconcile(2_150);
    ///         "the answer"
    ///     })
    ///     .await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// See [`Request::throttle`].
    pub async fn throttle_with<F, C>(self, call: C) -> Result<F::Output, AcquireError>
    where
        C: FnOnce(Reporter) -> F,
        F: Future,
    {
        let connection = self.connection();
        let mut permit = self.acquire().await?;
        let reporter = Reporter::of(&permit);
        let call = std::pin::pin!(call(reporter.clone()));
        let output = permit.run_held(connection, call, |_| true).await;
        reporter.finish(permit).await;
        output
    }
}
