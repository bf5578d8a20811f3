//! A middleware that throttles a reqwest client.

use std::fmt;

use http::Extensions;
use reqwest::{Request, Response, StatusCode};
use reqwest_middleware::{Error, Middleware, Next};

use crate::client::{Connection, Throttler};
use crate::wire::retry_after::retry_after;

/// Makes each request of a client wait for a slot of its connection. The permit is held until the
/// head of the response has arrived. If it is a 429 or 503 with `Retry-After`, no process calls the
/// connection for this time.
///
/// `connection_of` returns the connection of a request, or `None` to send it at once. Add this
/// middleware after a middleware that retries, so that each retry waits for its own slot. A request
/// without a slot fails with [`Error::Middleware`], which contains an
/// [`AcquireError`](crate::AcquireError).
pub struct ThrottleMiddleware<C> {
    throttler: Throttler,
    connection_of: C,
}

impl<C> ThrottleMiddleware<C>
where
    C: Fn(&Request) -> Option<Connection> + Send + Sync + 'static,
{
    /// Creates a middleware that uses this throttler.
    pub const fn new(throttler: Throttler, connection_of: C) -> Self {
        Self { throttler, connection_of }
    }
}

#[tonic::async_trait]
impl<C> Middleware for ThrottleMiddleware<C>
where
    C: Fn(&Request) -> Option<Connection> + Send + Sync + 'static,
{
    async fn handle(
        &self,
        request: Request,
        extensions: &mut Extensions,
        next: Next<'_>,
    ) -> Result<Response, Error> {
        let Some(connection) = (self.connection_of)(&request) else {
            return next.run(request, extensions).await;
        };
        let permit = self.throttler.acquire(&connection).await.map_err(Error::middleware)?;
        let response = permit.run(next.run(request, extensions), Result::is_ok).await?;
        let refusals = [StatusCode::TOO_MANY_REQUESTS, StatusCode::SERVICE_UNAVAILABLE];
        if refusals.contains(&response.status())
            && let Some(pause) = retry_after(response.headers())
            && let Err(error) = self.throttler.penalize(&connection, pause).await
        {
            tracing::warn!(%error, ?pause, "cannot pause a connection that was refused");
        }
        Ok(response)
    }
}

impl<C> fmt::Debug for ThrottleMiddleware<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ThrottleMiddleware")
            .field("throttler", &self.throttler)
            .finish_non_exhaustive()
    }
}
