//! A tower layer that throttles a service.

use std::error::Error;
use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use tower_layer::Layer;
use tower_service::Service;

use crate::client::{Connection, Observation, Permit, Throttler};

type BoxError = Box<dyn Error + Send + Sync>;

/// A layer that makes the requests of a service wait for a slot. See [`Throttled`].
#[derive(Clone)]
pub struct ThrottleLayer<C, O = (), T = ()> {
    throttler: Throttler,
    connection_of: C,
    observer: O,
    estimator: T,
}

/// A service whose requests wait for a slot of their connection. The permit and its hold last until
/// the response has arrived. Put a service that reads the body inside, if that must count too.
///
/// `connection_of` returns the connection of a request, or `None` to send it at once. A waiting
/// request occupies no capacity of the inner service, such as a place of a concurrency limit.
/// Dropping the response future leaves the queue.
///
/// As with tower's own layers, the error is a box. It contains the unchanged error of the inner
/// service, or an [`AcquireError`](crate::AcquireError).
#[derive(Clone)]
pub struct Throttled<S, C, O = (), T = ()> {
    inner: S,
    throttler: Throttler,
    connection_of: C,
    observer: O,
    estimator: T,
}

impl<C> ThrottleLayer<C> {
    /// Creates a layer that uses this throttler. `connection_of` receives a reference to the
    /// request and returns its [`Connection`], if it has one.
    pub const fn new(throttler: Throttler, connection_of: C) -> Self {
        Self { throttler, connection_of, observer: (), estimator: () }
    }
}

impl<C, T> ThrottleLayer<C, (), T> {
    /// Reports each response to the limits that [follow](crate::Follow) their platform. The layer
    /// does not know the type of responses, so `observation_of` reads them. For HTTP, it returns
    /// `Observation::of_response(response.status().as_u16(), response.headers())`.
    pub fn observing<R, O: Fn(&R) -> Observation>(
        self,
        observation_of: O,
    ) -> ThrottleLayer<C, O, T> {
        let Self { throttler, connection_of, observer: (), estimator } = self;
        ThrottleLayer { throttler, connection_of, observer: observation_of, estimator }
    }
}

impl<C, O> ThrottleLayer<C, O> {
    /// Charges each request the input tokens and the most output tokens that `tokens_of` returns.
    /// A limit on tokens needs this. The layer does not read responses, so the estimate stands.
    pub fn with_tokens<R, T: Fn(&R) -> (u32, u32)>(self, tokens_of: T) -> ThrottleLayer<C, O, T> {
        let Self { throttler, connection_of, observer, estimator: () } = self;
        ThrottleLayer { throttler, connection_of, observer, estimator: tokens_of }
    }
}

/// Reads responses for a [`ThrottleLayer`]: the function of [`ThrottleLayer::observing`], or `()`,
/// which reads nothing.
pub trait Observer<R>: Clone + Send + 'static {
    /// What a response says about the budgets of its platform.
    fn observe(&self, response: &R) -> Observation;
}

/// The empty report still ends the wait of other calls for a probe.
impl<R> Observer<R> for () {
    fn observe(&self, _: &R) -> Observation {
        Observation::default()
    }
}

impl<R, F: Fn(&R) -> Observation + Clone + Send + 'static> Observer<R> for F {
    fn observe(&self, response: &R) -> Observation {
        self(response)
    }
}

/// Estimates requests for a [`ThrottleLayer`]: the function of [`ThrottleLayer::with_tokens`], or
/// `()`, which has no estimate.
pub trait Estimator<R> {
    /// The input tokens of a request, and the most output tokens that it can cause.
    fn estimate(&self, request: &R) -> Option<(u32, u32)>;
}

impl<R> Estimator<R> for () {
    fn estimate(&self, _: &R) -> Option<(u32, u32)> {
        None
    }
}

impl<R, F: Fn(&R) -> (u32, u32)> Estimator<R> for F {
    fn estimate(&self, request: &R) -> Option<(u32, u32)> {
        Some(self(request))
    }
}

impl<S, C: Clone, O: Clone, T: Clone> Layer<S> for ThrottleLayer<C, O, T> {
    type Service = Throttled<S, C, O, T>;

    fn layer(&self, inner: S) -> Self::Service {
        Throttled {
            inner,
            throttler: self.throttler.clone(),
            connection_of: self.connection_of.clone(),
            observer: self.observer.clone(),
            estimator: self.estimator.clone(),
        }
    }
}

impl<S, C, O, T, R> Service<R> for Throttled<S, C, O, T>
where
    S: Service<R> + Clone + Send + 'static,
    S::Error: Into<BoxError>,
    S::Future: Send,
    C: Fn(&R) -> Option<Connection>,
    O: Observer<S::Response>,
    T: Estimator<R>,
    R: Send + 'static,
{
    type Response = S::Response;
    type Error = BoxError;
    type Future = Pin<Box<dyn Future<Output = Result<S::Response, Self::Error>> + Send>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.inner.poll_ready(cx).map_err(Into::into)
    }

    fn call(&mut self, request: R) -> Self::Future {
        // `poll_ready` made `self.inner` ready, not its clone. So this call takes the original.
        let clone = self.inner.clone();
        let mut ready = std::mem::replace(&mut self.inner, clone);
        let throttler = self.throttler.clone();
        let connection = (self.connection_of)(&request);
        let tokens = connection.as_ref().and_then(|_| self.estimator.estimate(&request));
        let observer = self.observer.clone();
        Box::pin(async move {
            let Some(connection) = connection else {
                return ready.call(request).await.map_err(Into::into);
            };
            // The ready service may have reserved capacity, which more urgent requests need first.
            let mut service = ready.clone();
            drop(ready);
            let mut permit =
                acquire_and_ready(&throttler, &connection, tokens, &mut service).await?;
            let call = pin!(service.call(request));
            let output = permit.run_held(&connection, call, Result::is_ok).await;
            let response = output?.map_err(Into::into)?;
            if permit.wants_readings() {
                permit.observe(observer.observe(&response));
            }
            Ok(response)
        })
    }
}

/// Returns when the request has a slot, and the service is ready for it.
async fn acquire_and_ready<S: Service<R, Error: Into<BoxError>>, R>(
    throttler: &Throttler,
    connection: &Connection,
    tokens: Option<(u32, u32)>,
    service: &mut S,
) -> Result<Permit, BoxError> {
    let wanted = || match tokens {
        Some((input, output)) => throttler.request(connection).input_output_tokens(input, output),
        None => throttler.request(connection),
    };
    let clock = throttler.clock();
    let made_at = clock.now();
    let permit = wanted().acquire().await?;
    match permit.before_start(poll_fn(|context| service.poll_ready(context))).await {
        Some(Ok(())) => return Ok(permit),
        Some(Err(error)) => {
            permit.give_back();
            return Err(error.into());
        }
        // A later start could exceed the limit at the platform.
        None => permit.give_back(),
    }
    // The request keeps the service ready this time, so it needs no third slot.
    poll_fn(|context| service.poll_ready(context)).await.map_err(Into::into)?;
    let age = clock.now().saturating_since(made_at);
    Ok(wanted().acquire_again(age).await?)
}

impl<C, O, T> fmt::Debug for ThrottleLayer<C, O, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ThrottleLayer").field("throttler", &self.throttler).finish_non_exhaustive()
    }
}

impl<S: fmt::Debug, C, O, T> fmt::Debug for Throttled<S, C, O, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Throttled").field("inner", &self.inner).finish_non_exhaustive()
    }
}
