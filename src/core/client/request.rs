//! One request, with its options.

use std::future::Future;
use std::time::Duration;

use super::nesting::NestedRequest;
use super::{AcquireError, Connection, Permit, Throttler};
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::rate::Niceness;
use crate::engine::model::terms::Terms;
use crate::engine::model::ticket::Ticket;
use crate::engine::scheduling::acquire_request::{AcquireRequest, WaitBounds};
use crate::engine::scheduling::throttle::Patience;

/// What [`Request::try_throttle`] does if the connection's owner is unreachable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum OnUnreachable {
    /// Fail closed: the call does not run, as if there were no slot.
    #[default]
    Closed,
    /// Fail open: the call runs without a permit. If a node answers with an error of protocol or
    /// input, the call does not run, and that error is returned.
    Open,
}

/// A request to a [`Throttler`], with its options. Nothing happens until one of its final methods
/// is awaited.
///
/// ```no_run
/// # use turnstile_core as turnstile;
/// # use std::time::Duration;
/// # use turnstile::{AcquireError, Connection, Throttler};
/// # async fn example(throttler: Throttler, connection: Connection) -> Result<(), AcquireError> {
/// let pages = throttler
///     .request(&connection)
///     .cost(3)
///     .max_wait(Duration::from_secs(10))
///     .throttle(|| async { "three pages" })
///     .await?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
#[must_use = "a request does nothing until a method such as `acquire` or `throttle` sends it"]
pub struct Request<'a> {
    throttler: &'a Throttler,
    connection: &'a Connection,
    niceness: Niceness,
    units: u32,
    tokens: TokenEstimate,
    timeout: Option<Duration>,
    deadline: Option<std::time::Instant>,
    max_wait: Option<Duration>,
    defer_after: Option<Duration>,
    ticket: Option<&'a Ticket>,
    id: Option<RequestId>,
    on_unreachable: OnUnreachable,
}

impl<'a> Request<'a> {
    pub(super) const fn new(throttler: &'a Throttler, connection: &'a Connection) -> Self {
        Self {
            throttler,
            connection,
            niceness: connection.niceness(),
            units: 1,
            tokens: TokenEstimate { tokens: None, input: None, output: None },
            timeout: None,
            deadline: None,
            max_wait: None,
            defer_after: None,
            ticket: None,
            id: None,
            on_unreachable: OnUnreachable::Closed,
        }
    }

    pub(super) const fn connection(&self) -> &'a Connection {
        self.connection
    }

    /// Sets the priority. The default is the niceness of the connection.
    pub const fn niceness(mut self, niceness: Niceness) -> Self {
        self.niceness = niceness;
        self
    }

    /// How many units the request costs, at least 1. By default 1.
    pub const fn cost(mut self, units: u32) -> Self {
        self.units = units;
        self
    }

    /// The estimated number of tokens, for limits that count tokens: the input and the maximum
    /// output. Such a limit refuses a request without an estimate, so state 0 for a call that uses
    /// no tokens. Report the actual usage with [`Permit::reconcile`].
    pub const fn tokens(mut self, tokens: u32) -> Self {
        self.tokens.tokens = Some(tokens);
        self
    }

    /// Like [`Request::tokens`], for limits that count input and output tokens separately.
    pub const fn input_output_tokens(mut self, input: u32, output: u32) -> Self {
        self.tokens = TokenEstimate { tokens: None, input: Some(input), output: Some(output) };
        self
    }

    /// The same request with a new random id.
    pub(super) const fn without_id(mut self) -> Self {
        self.id = None;
        self
    }

    /// How long the request may wait before it ends with [`AcquireError::DeadlineExceeded`]. By
    /// default, forever.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Sets the time at which a waiting request ends with [`AcquireError::DeadlineExceeded`]. If
    /// the request also has a timeout, the earlier of the two applies.
    pub const fn deadline(mut self, deadline: std::time::Instant) -> Self {
        self.deadline = Some(deadline);
        self
    }

    /// Sets the longest wait that the caller accepts. The request ends with
    /// [`AcquireError::NotNow`] as soon as its wait is known to be longer. With zero, the request
    /// gets a slot only if a slot is free now.
    pub const fn max_wait(mut self, max_wait: Duration) -> Self {
        self.max_wait = Some(max_wait);
        self
    }

    /// Sets the longest time to wait in this process. If the wait is longer, the request ends with
    /// [`AcquireError::Deferred`], whose ticket keeps the queue position. This option cannot be
    /// combined with [`Request::max_wait`].
    pub const fn defer_after(mut self, defer_after: Duration) -> Self {
        self.defer_after = Some(defer_after);
        self
    }

    /// Gives the request the queue position of a deferred request. The ticket is valid at any node,
    /// for any number of requests of its connection, until an hour after the ticket was due.
    pub const fn ticket(mut self, ticket: &'a Ticket) -> Self {
        self.ticket = Some(ticket);
        self
    }

    /// Sets the request id, which is random by default. A retry with the same id is the same
    /// request: the retry keeps the queue position, and is charged only once while the owner lives.
    ///
    /// Any text of 1 to 256 bytes can be parsed as an id: `"order-1234/charge".parse()?`.
    pub const fn request_id(mut self, id: RequestId) -> Self {
        self.id = Some(id);
        self
    }

    /// What [`Request::try_throttle`] does if the connection's owner is unreachable. By default,
    /// the call does not run.
    pub const fn on_unreachable(mut self, on_unreachable: OnUnreachable) -> Self {
        self.on_unreachable = on_unreachable;
        self
    }

    /// Waits for a slot. Dropping the future leaves the queue and costs nothing.
    ///
    /// # Errors
    /// [`AcquireError`] if there is no slot.
    pub async fn acquire(self) -> Result<Permit, AcquireError> {
        let throttler = self.throttler;
        let request = self.prepare(self.patience()?)?;
        if let Some(inner) = NestedRequest::of(&request) {
            // Boxed, so that this future does not enlarge the future of every other request.
            let waiting = Box::pin(inner.during(throttler, wait(throttler, &request)));
            return Ok(waiting.await?.kept_by(throttler));
        }
        Ok(wait(throttler, &request).await?.kept_by(throttler))
    }

    /// Waits for a slot at the queue position of a request that was made `age` ago.
    #[cfg(feature = "tower")]
    pub(crate) async fn acquire_again(self, age: Duration) -> Result<Permit, AcquireError> {
        let request = AcquireRequest { waited: age, ..self.prepare(self.patience()?)? };
        Ok(wait(self.throttler, &request).await?.kept_by(self.throttler))
    }

    /// Takes a slot if a slot is free now. Otherwise returns `None` immediately.
    ///
    /// # Errors
    /// [`AcquireError`] if the request is refused; never [`AcquireError::NotNow`].
    pub async fn try_acquire(self) -> Result<Option<Permit>, AcquireError> {
        let throttler = self.throttler;
        let request = self.prepare(Patience::Never)?;
        match wait(throttler, &request).await {
            Ok(permit) => Ok(Some(permit.kept_by(throttler))),
            Err(error) if matches!(error.without_scope(), AcquireError::NotNow { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Waits for a slot, runs `call` once, and returns its output. An error that `call` returns
    /// does not release the slot.
    ///
    /// # Errors
    /// [`AcquireError`] if the request gets no slot, in which case `call` has not run. The
    /// exception is [`AcquireError::HoldLost`]: `call` has started, and was dropped.
    pub async fn throttle<F, C>(self, call: C) -> Result<F::Output, AcquireError>
    where
        C: FnOnce() -> F,
        F: Future,
    {
        let connection = self.connection;
        let permit = self.acquire().await?;
        permit.run(connection, call(), |_| true).await
    }

    /// Runs `call` once if a slot is free now. Otherwise returns `None` immediately. If the
    /// connection's owner is unreachable, [`Request::on_unreachable`] decides.
    ///
    /// # Errors
    /// [`AcquireError`] if the request is refused or the node has stopped; `call` has not run.
    /// Never [`AcquireError::NotNow`] or [`AcquireError::Unavailable`].
    pub async fn try_throttle<F, C>(self, call: C) -> Result<Option<F::Output>, AcquireError>
    where
        C: FnOnce() -> F,
        F: Future,
    {
        let Self { connection, on_unreachable, .. } = self;
        match self.try_acquire().await {
            Ok(Some(permit)) => permit.run(connection, call(), |_| true).await.map(Some),
            Ok(None) => Ok(None),
            Err(error) if on_unreachable == OnUnreachable::Open && error.is_unreachable() => {
                Ok(Some(call().await))
            }
            Err(AcquireError::Unavailable { .. } | AcquireError::Unreachable { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Validates the options, and builds the request that the owner gets.
    pub(super) fn prepare(&self, patience: Patience) -> Result<AcquireRequest, InvalidInput> {
        if self.units == 0 {
            return Err(InvalidInput::ZeroCost);
        }
        self.ticket.map_or(Ok(()), |ticket| ticket.check_for(self.connection.key()))?;
        let limits = self.connection.limits().clone();
        // A try does not wait, so a try has no use for a ticket's queue position.
        let ticket = self.ticket.filter(|_| patience != Patience::Never);
        Ok(AcquireRequest {
            key: self.connection.key().clone(),
            id: self.id.unwrap_or_else(RequestId::random),
            terms: Terms {
                retryable: self.id.is_some(),
                is_look: false,
                niceness: self.niceness,
                cost: self.tokens.cost(self.units.into()),
                unstated: self.tokens.unstated(),
                limits,
                scoping: self.connection.scoping().cloned(),
                label: self.connection.label().cloned(),
            },
            patience,
            ticket: ticket.copied().map(Box::new),
            waited: Duration::ZERO,
            made_at: None,
            attempt: Attempt::new(rand::random()),
        })
    }

    /// Combines the deadline with the other bounds of the wait. The earliest bound applies.
    pub(super) fn patience(&self) -> Result<Patience, InvalidInput> {
        let Self { timeout, max_wait, defer_after, .. } = *self;
        let mut bounds = WaitBounds { timeout, max_wait, defer_after };
        if bounds.is_endless() && self.deadline.is_none() {
            return Ok(Patience::Endless);
        }
        let clock = self.throttler.backend().clock();
        let now = clock.now();
        if let Some(until) = self.deadline.map(|deadline| clock.at(deadline)) {
            if until <= now {
                return Err(InvalidInput::DeadlineInThePast { ago: now.saturating_since(until) });
            }
            let left = until.saturating_since(now);
            bounds.timeout = Some(timeout.map_or(left, |timeout| timeout.min(left)));
        }
        bounds.patience(now)
    }
}

/// Waits for a slot, within a span if the caller's own span is recorded.
#[inline]
async fn wait(throttler: &Throttler, request: &AcquireRequest) -> Result<Permit, AcquireError> {
    let backend = throttler.backend();
    #[cfg(feature = "node")]
    if let Some(recorder) = &throttler.recorder {
        return Box::pin(async { recorder.record(request, backend.acquire(request)).await }).await;
    }
    #[cfg(feature = "opentelemetry")]
    if let Some(parent) = super::wait_span::recording_context() {
        // Boxed, so that the span does not enlarge the future of a request without a span.
        return Box::pin(async move {
            let mut span = super::wait_span::WaitSpan::start(&parent, request);
            let explain = backend.explain(&request.key, request.id);
            let waiting = span.during(backend.acquire(request), explain);
            let acquired = backend.with_timers(waiting).await;
            span.end(acquired.as_ref().err());
            acquired
        })
        .await;
    }
    backend.acquire(request).await
}
