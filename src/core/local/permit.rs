//! The permit of a local limiter.

use super::LocalLimiter;
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::{Cost, Dimension};

/// What a [`LocalLimiter`] has granted. It stays used when this is dropped.
#[derive(Debug)]
pub struct LocalPermit<'a> {
    limiter: &'a LocalLimiter,
    cost: Cost,
    charged_at: Timestamp,
}

impl<'a> LocalPermit<'a> {
    pub(super) const fn new(limiter: &'a LocalLimiter, cost: Cost, charged_at: Timestamp) -> Self {
        Self { limiter, cost, charged_at }
    }

    /// Ends the permit after its call, as dropping it does. Its cost stays charged.
    pub const fn done(self) {}

    /// Returns the permit without using it. The limits are refunded as far as they still count the
    /// charge.
    pub fn give_back(self) {
        self.set_cost(Cost::ZERO);
    }

    /// Replaces the estimated tokens of a call by the `tokens` that it used.
    ///
    /// If it used fewer tokens, the difference is refunded as far as the limits still count it. If
    /// it used more, the difference counts from now on, and later calls wait for it.
    ///
    /// ```
    /// # use turnstile_core as turnstile;
    /// use std::time::Duration;
    /// use turnstile::client::Cost;
    /// use turnstile::local::LocalLimiter;
    /// use turnstile::{Dimension, RateLimit};
    ///
    /// let minute = Duration::from_secs(60);
    /// let limiter = LocalLimiter::new(RateLimit::new(500, minute).unwrap())
    ///     .and_limit(RateLimit::new(30_000, minute).unwrap().counting(Dimension::Tokens))
    ///     .unwrap();
    /// let permit = limiter.acquire_cost(Cost::ONE.with_tokens(30_000)).unwrap();
    /// let next = Cost::ONE.with_tokens(3_000);
    /// assert!(limiter.try_acquire_cost(next).is_err(), "all tokens are charged");
    /// permit.reconcile(2_150);
    /// assert!(limiter.try_acquire_cost(next).is_ok());
    /// ```
    pub fn reconcile(self, tokens: u32) {
        let actual = self.cost.with(Dimension::Tokens, tokens.into());
        self.set_cost(actual);
    }

    /// As [`LocalPermit::reconcile`], for limits that count input and output tokens separately.
    pub fn reconcile_input_output(self, input: u32, output: u32) {
        let actual = self.cost.with_input_output_tokens(input.into(), output.into());
        self.set_cost(actual);
    }

    fn set_cost(self, actual: Cost) {
        let (mut state, now) = self.limiter.lock_now();
        state.refund(now, self.charged_at, self.cost - actual);
        state.charge_overage(now, actual - self.cost);
        state.wake_first();
    }
}
