//! Replaces the estimated tokens of a call by the call's actual usage.

use futures_util::future::BoxFuture;
use thiserror::Error;

use super::{AcquireError, Permit};
use crate::engine::model::cost::{Cost, Dimension};

/// The result of [`Permit::reconcile`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Reconciled {
    /// The cost that no longer counts: the unused part of the estimate, less the part that has
    /// already left its bucket.
    pub refunded: Cost,
    /// The cost that counts from now on in addition to the estimate, even if the limit has no
    /// capacity left. Later calls wait for the overage.
    pub overage: Cost,
}

const UNCHANGED: Reconciled = Reconciled { refunded: Cost::ZERO, overage: Cost::ZERO };

/// The reason why [`Permit::try_reconcile`] changed nothing.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum ReconcileError {
    /// The estimate no longer counts.
    #[error(
        "the permit is not open: its connection has no limit on tokens, or the estimate's window \
         has passed"
    )]
    NotOpen,
    /// The ledger was not reached.
    #[error(transparent)]
    LedgerUnavailable(#[from] AcquireError),
}

impl Permit {
    /// Ends the request, and replaces its estimated tokens by the `tokens` that the call has used.
    ///
    /// If the call used fewer tokens, the difference is refunded. If the call used more, the
    /// difference counts from now on. The call has already succeeded, so only later calls wait for
    /// the difference.
    ///
    /// The usage is counted once, even if it is sent several times or if the future is dropped
    /// after its first poll. A request that is not reconciled counts as estimated until its window
    /// has passed.
    ///
    /// The result has zeros if the estimate's window has passed, if no limit counts tokens, or if
    /// no node answers in time. [`Permit::try_reconcile`] tells these cases apart.
    ///
    /// ```
    /// # use turnstile_core as turnstile;
    /// # use std::time::Duration;
    /// # use turnstile::{Connection, Dimension, RateLimit, Throttler};
    /// # async fn example(throttler: Throttler) -> Result<(), Box<dyn std::error::Error>> {
    /// let minute = Duration::from_secs(60);
    /// let model = Connection::new("openai", "acme/gpt", RateLimit::new(500, minute)?)?
    ///     .and_limit(RateLimit::new(30_000, minute)?.counting(Dimension::Tokens))?;
    /// // 2,000 input tokens, and at most 1,000 output tokens.
    /// let permit = throttler.request(&model).tokens(3_000).acquire().await?;
    /// // … the call …
    /// let reconciled = permit.reconcile(2_150).await?;
    /// assert_eq!(reconciled.refunded.tokens, 850);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// Never fails, so that `?` cannot discard the answer of a call that is already paid for.
    pub async fn reconcile(self, tokens: u32) -> Result<Reconciled, ReconcileError> {
        Ok(self.try_reconcile(tokens).await.unwrap_or(UNCHANGED))
    }

    /// Like [`Permit::reconcile`], for limits that count input and output tokens separately.
    ///
    /// # Errors
    /// Never fails, like [`Permit::reconcile`].
    pub async fn reconcile_input_output(
        self,
        input: u32,
        output: u32,
    ) -> Result<Reconciled, ReconcileError> {
        Ok(self.try_reconcile_input_output(input, output).await.unwrap_or(UNCHANGED))
    }

    /// Like [`Permit::reconcile`], for a caller that must know whether the estimate was corrected.
    ///
    /// # Errors
    /// [`ReconcileError`] if nothing was changed.
    pub async fn try_reconcile(mut self, tokens: u32) -> Result<Reconciled, ReconcileError> {
        let actual = self.cost().with(Dimension::Tokens, tokens.into());
        self.report_return();
        self.reconciliation(actual).await
    }

    /// Like [`Permit::try_reconcile`], for limits that count input and output tokens separately.
    ///
    /// # Errors
    /// [`ReconcileError`] if nothing was changed.
    pub async fn try_reconcile_input_output(
        mut self,
        input: u32,
        output: u32,
    ) -> Result<Reconciled, ReconcileError> {
        let actual = self.cost().with_input_output_tokens(input.into(), output.into());
        self.report_return();
        self.reconciliation(actual).await
    }

    /// Replaces the estimated cost by the actual cost. The future does not need the permit.
    pub(crate) fn reconciliation(
        &self,
        actual: Cost,
    ) -> BoxFuture<'static, Result<Reconciled, ReconcileError>> {
        self.slot().reconcile(actual)
    }
}
