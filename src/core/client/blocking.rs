//! A throttler for threads outside the async runtime.

use std::future::Future;

use tokio::runtime::Handle;

use super::{AcquireError, Connection, Permit, Throttler};
use crate::engine::invalid::InvalidInput;

/// A [`Throttler`] for threads outside the async runtime, such as those of a thread pool. It is
/// cheap to clone.
///
/// The runtime in which the node was started must keep running on its own threads. Otherwise the
/// calls never return.
///
/// ```
/// # use turnstile_core as turnstile;
/// # use std::time::Duration;
/// # use turnstile::{Connection, Node, NodeConfig, RateLimit};
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let runtime = tokio::runtime::Runtime::new()?;
/// let node = runtime.block_on(Node::start(NodeConfig::in_memory()))?;
/// let blocking = node.throttler().blocking();
/// let slack = Connection::new("slack", "acme", RateLimit::new(5, Duration::from_secs(1))?)?;
/// let answer =
///     std::thread::spawn(move || blocking.throttle(&slack, || "posted")).join().unwrap()?;
/// assert_eq!(answer, "posted");
/// # runtime.block_on(node.shutdown());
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
    /// [`AcquireError`] if there is no slot; `call` has not run. [`InvalidInput::InsideRuntime`] on
    /// a thread of an async runtime.
    pub fn throttle<R>(
        &self,
        connection: &Connection,
        call: impl FnOnce() -> R,
    ) -> Result<R, AcquireError> {
        Ok(self.acquire(connection)?.run_blocking(connection, call))
    }

    /// Runs `call` once if there is a slot now. Otherwise returns `None`: at once, or within a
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
            Ok(Some(permit)) => Ok(Some(permit.run_blocking(connection, call))),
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
    /// [`InvalidInput::InsideRuntime`] on a thread of an async runtime, because it would block
    /// other tasks.
    pub fn block_on<F: Future>(&self, future: F) -> Result<F::Output, InvalidInput> {
        if Handle::try_current().is_ok() {
            return Err(InvalidInput::InsideRuntime);
        }
        Ok(self.runtime.block_on(future))
    }
}
