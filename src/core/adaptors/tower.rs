//! A tower layer that throttles a service.

use std::error::Error;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use tower_layer::Layer;
use tower_service::Service;

use crate::client::{AcquireError, Connection, Throttler};

/// A layer that makes the requests of a service wait for a slot. See [`Throttled`].
#[derive(Clone)]
pub struct ThrottleLayer<C> {
    throttler: Throttler,
    connection_of: C,
}

/// A service whose requests wait for a slot of their connection. The permit and its hold last until
/// the response has arrived. Put a service that reads the body inside, if that must count too.
///
/// `connection_of` returns the connection of a request, or `None` to send it at once. While a
/// request waits, it occupies the capacity that the inner service reserved in `poll_ready`.
/// Dropping the response future leaves the queue.
#[derive(Clone)]
pub struct Throttled<S, C> {
    inner: S,
    throttler: Throttler,
    connection_of: C,
}

/// The error of a [`Throttled`] service.
#[derive(Debug)]
#[non_exhaustive]
pub enum ThrottledError<E> {
    /// There was no slot, and the request was not sent.
    NotGranted(AcquireError),
    /// The error of the inner service.
    Service(E),
    /// The [hold](crate::Hold) of the request was lost, and its response future was dropped.
    HoldLost,
}

impl<C> ThrottleLayer<C> {
    /// Creates a layer that uses this throttler. `connection_of` receives a reference to the
    /// request and returns its [`Connection`], if it has one.
    pub const fn new(throttler: Throttler, connection_of: C) -> Self {
        Self { throttler, connection_of }
    }
}

impl<S, C: Clone> Layer<S> for ThrottleLayer<C> {
    type Service = Throttled<S, C>;

    fn layer(&self, inner: S) -> Throttled<S, C> {
        Throttled {
            inner,
            throttler: self.throttler.clone(),
            connection_of: self.connection_of.clone(),
        }
    }
}

impl<S, C, R> Service<R> for Throttled<S, C>
where
    S: Service<R> + Clone + Send + 'static,
    S::Future: Send,
    C: Fn(&R) -> Option<Connection>,
    R: Send + 'static,
{
    type Response = S::Response;
    type Error = ThrottledError<S::Error>;
    type Future = Pin<Box<dyn Future<Output = Result<S::Response, Self::Error>> + Send>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.inner.poll_ready(cx).map_err(ThrottledError::Service)
    }

    fn call(&mut self, request: R) -> Self::Future {
        // `poll_ready` made `self.inner` ready, not its clone. So this call takes the original.
        let clone = self.inner.clone();
        let mut ready = std::mem::replace(&mut self.inner, clone);
        let (throttler, connection) = (self.throttler.clone(), (self.connection_of)(&request));
        Box::pin(async move {
            let Some(connection) = connection else {
                return ready.call(request).await.map_err(ThrottledError::Service);
            };
            let permit =
                throttler.acquire(&connection).await.map_err(ThrottledError::NotGranted)?;
            let call = permit.run(&connection, ready.call(request), Result::is_ok);
            call.await.map_err(|_| ThrottledError::HoldLost)?.map_err(ThrottledError::Service)
        })
    }
}

impl<C> fmt::Debug for ThrottleLayer<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ThrottleLayer").field("throttler", &self.throttler).finish_non_exhaustive()
    }
}

impl<S: fmt::Debug, C> fmt::Debug for Throttled<S, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Throttled").field("inner", &self.inner).finish_non_exhaustive()
    }
}

impl<E: fmt::Display> fmt::Display for ThrottledError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotGranted(error) => write!(f, "the request was not sent: {error}"),
            Self::Service(error) => error.fmt(f),
            Self::HoldLost => fmt::Display::fmt(&AcquireError::HoldLost, f),
        }
    }
}

impl<E: Error + 'static> Error for ThrottledError<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            Self::NotGranted(error) => Some(error),
            Self::Service(error) => error.source(),
            Self::HoldLost => None,
        }
    }
}
