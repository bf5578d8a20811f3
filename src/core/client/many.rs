//! Several permits of one connection, queued together.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::stream::{FusedStream, FuturesUnordered, Stream, StreamExt as _};

use super::{AcquireError, Permit, Request};

type Acquires<'a> =
    FuturesUnordered<Pin<Box<dyn Future<Output = Result<Permit, AcquireError>> + Send + 'a>>>;

/// The permits of [`Request::acquire_many`], in the order in which they are granted. Dropping the
/// value removes the waiting requests from the queue.
#[must_use = "the requests wait only while `next` is awaited"]
pub struct Permits<'a> {
    waiting: Acquires<'a>,
}

impl Permits<'_> {
    /// Waits for the next permit. Returns `None` when all permits were returned.
    ///
    /// A permit has a delivery bound, so make its call before you wait for the next permit, or at
    /// the same time. Cancel-safe.
    ///
    /// # Errors
    /// [`AcquireError`] of one request. The other requests keep waiting.
    pub async fn next(&mut self) -> Option<Result<Permit, AcquireError>> {
        self.waiting.next().await
    }

    /// The number of permits that were not returned yet.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }
}

impl Stream for Permits<'_> {
    type Item = Result<Permit, AcquireError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.waiting.poll_next_unpin(context)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.waiting.len(), Some(self.waiting.len()))
    }
}

impl FusedStream for Permits<'_> {
    fn is_terminated(&self) -> bool {
        self.waiting.is_terminated()
    }
}

impl fmt::Debug for Permits<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Permits").field("waiting", &self.waiting.len()).finish_non_exhaustive()
    }
}

impl<'a> Request<'a> {
    /// Queues `count` requests together, each with this cost. Requests that are queued together
    /// keep their queue positions, however long one call takes.
    ///
    /// The requests are queued in order when [`Permits::next`] is first awaited. Each request has
    /// its own id. If a request id was set, only the first request gets that id.
    ///
    /// ```
    /// # use turnstile_core as turnstile;
    /// # use std::time::Duration;
    /// # use turnstile::{Connection, RateLimit, Throttler};
    /// # async fn example(throttler: Throttler) -> Result<(), Box<dyn std::error::Error>> {
    /// let slack = Connection::new("slack", "acme", RateLimit::new(100, Duration::from_secs(1))?)?;
    /// let mut permits = throttler.request(&slack).acquire_many(3);
    /// while let Some(permit) = permits.next().await {
    ///     let _permit = permit?;
    ///     // … one call …
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn acquire_many(self, count: usize) -> Permits<'a> {
        let first = self.clone();
        let others = std::iter::repeat_with(move || self.clone().without_id());
        let requests = std::iter::once(first).chain(others).take(count);
        Permits { waiting: requests.map(|request| Box::pin(request.acquire()) as _).collect() }
    }
}
