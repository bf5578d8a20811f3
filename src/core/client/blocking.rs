//! A throttler for code that may block its thread.

use std::future::Future;
use std::task::{Context, Poll, Waker};

use tokio::runtime::Handle;
use tokio::task::coop;

use super::{AcquireError, Connection, Permit, Reporter, Throttler};
use crate::engine::model::invalid::InvalidInput;

/// A [`Throttler`] for code that may block: plain threads, `spawn_blocking` and `block_in_place`. It
/// is cheap to clone.
///
/// The runtime of a node in this process must keep running on other threads. Otherwise the calls
/// never return.
///
/// ```
/// # use turnstile_core as turnstile;
/// # use std::time::Duration;
/// # use turnstile::{Connection, RateLimit, Throttler};
/// # fn example(throttler: Throttler) -> Result<(), Box<dyn std::error::Error>> {
/// let blocking = throttler.blocking();
/// let slack = Connection::new("slack", "acme", RateLimit::new(5, Duration::from_secs(1))?)?;
/// let answer =
///     std::thread::spawn(move || blocking.throttle(&slack, || "posted")).join().unwrap()?;
/// assert_eq!(answer, "posted");
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct BlockingThrottler {
    throttler: Throttler,
    runtime: Handle,
}

impl BlockingThrottler {
    pub(super) const fn new(throttler: Throttler, runtime: Handle) -> Self {
        Self { throttler, runtime }
    }

    /// Blocks until there is a slot for `connection`, and then runs `call` once.
    ///
    /// # Errors
    /// [`AcquireError`] if there is no slot; `call` has not run. [`InvalidInput::InsideRuntime`] in
    /// asynchronous code.
    pub fn throttle<R>(
        &self,
        connection: &Connection,
        call: impl FnOnce() -> R,
    ) -> Result<R, AcquireError> {
        Ok(self.acquire(connection)?.run_blocking(connection, call))
    }

    /// Like [`BlockingThrottler::throttle`], for a `call` that reports its tokens or its response.
    ///
    /// # Errors
    /// See [`BlockingThrottler::throttle`].
    pub fn throttle_with<R>(
        &self,
        connection: &Connection,
        call: impl FnOnce(Reporter) -> R,
    ) -> Result<R, AcquireError> {
        let mut permit = self.acquire(connection)?;
        let reporter = Reporter::of(&permit);
        let output = permit.run_blocking(connection, || call(reporter.clone()));
        self.runtime.block_on(reporter.finish(permit));
        Ok(output)
    }

    /// Runs `call` once if a slot is free now. Otherwise returns `None` immediately, or within a
    /// second if the connection's owner is unreachable.
    ///
    /// # Errors
    /// See [`BlockingThrottler::throttle`].
    pub fn try_throttle<R>(
        &self,
        connection: &Connection,
        call: impl FnOnce() -> R,
    ) -> Result<Option<R>, AcquireError> {
        match self.block_on(self.throttler.request(connection).try_acquire())? {
            Ok(Some(mut permit)) => Ok(Some(permit.run_blocking(connection, call))),
            Ok(None) | Err(AcquireError::Unavailable { .. } | AcquireError::Unreachable { .. }) => {
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Blocks until there is a slot for `connection`.
    ///
    /// # Errors
    /// See [`BlockingThrottler::throttle`].
    pub fn acquire(&self, connection: &Connection) -> Result<Permit, AcquireError> {
        self.block_on(self.throttler.acquire(connection))?
    }

    /// Blocks until a future of this throttler is ready. Use it for calls without a blocking
    /// variant, such as [`Request::acquire`](super::Request::acquire) or [`Permit::reconcile`].
    ///
    /// # Errors
    /// [`InvalidInput::InsideRuntime`] in asynchronous code, where the wait would block other
    /// tasks.
    pub fn block_on<F: Future>(&self, future: F) -> Result<F::Output, InvalidInput> {
        if is_in_async_code() {
            return Err(InvalidInput::InsideRuntime);
        }
        Ok(self.runtime.block_on(future))
    }
}

/// Whether tokio is polling a future on this thread.
///
/// A runtime is also current in `spawn_blocking` and `block_in_place`, and tokio has no method that
/// tells these apart. But only a poll has a cooperative budget, which is less than 256 units.
fn is_in_async_code() -> bool {
    if Handle::try_current().is_err() {
        return false;
    }
    let mut context = Context::from_waker(Waker::noop());
    // Dropping the first unit restores the whole budget.
    let Poll::Ready(_first_unit) = coop::poll_proceed(&mut context) else { return true };
    let mut spend_unit = || coop::poll_proceed(&mut context).map(|unit| unit.made_progress());
    (0..u8::MAX).any(|_| spend_unit().is_pending())
}
