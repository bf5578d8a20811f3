//! A middleware that throttles a reqwest client.

mod held;
mod peek;
mod redirect;

use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use http::Extensions;
use parking_lot::Mutex;
use reqwest::{Client, Method, Request, Response};
use reqwest_middleware::{Error, Middleware, Next};

use crate::client::{AcquireError, Connection, MAX_PAUSE, Observation, Permit, Throttler};
use crate::clock;
use crate::events;
use crate::refusal::{self, Callers, DEFAULT_MAX_PAUSE, Refusal, Wait};

/// Returns the input tokens of a request, and the most output tokens that it can cause.
type TokensOf = fn(&Request) -> (u32, u32);

/// Makes each request of a client wait for a slot of its connection. The permit is held until the
/// head of the response has arrived, and its hold until the body has ended or is dropped. If the
/// platform refuses the request for a time, no process calls the connection for this time, and the
/// caller gets the response as it is. If the connection has scopes, only the first one is paused,
/// unless the refusal concerns more. Limits that follow their platform get the head of each response.
///
/// `connection_of` returns the connection of a request, or `None` to send it at once. Add this
/// middleware after a middleware that retries, so that each retry waits for its own slot, and
/// before one that signs, so that no credential expires in the queue. A request without a slot
/// fails with [`Error::Middleware`], which contains an [`AcquireError`].
///
/// Build the client with `.redirect(Policy::none())`, and follow redirects
/// [here](ThrottleMiddleware::with_redirects). A middleware cannot delay a redirect that reqwest
/// follows itself, so a request fails if its response comes from another throttled URL. For the
/// same reason, add this middleware after one that changes the host or the path.
///
/// The timeout of a request or of its client begins after the wait. Only
/// [`ThrottleMiddleware::with_max_wait`] or dropping the future ends a wait.
pub struct ThrottleMiddleware<C> {
    throttler: Throttler,
    connection_of: C,
    max_wait: Option<Duration>,
    max_pause: Duration,
    max_redirects: usize,
    for_other_origins: Option<Client>,
    tokens_of: Option<TokensOf>,
}

/// A response, and for how long its request has waited for a slot.
struct Sent {
    response: Response,
    waited: Duration,
}

/// The permit of a request whose tokens were estimated, among the extensions of its response.
#[derive(Clone)]
struct Estimated(Arc<Mutex<Option<Permit>>>);

/// Takes the permit out of a response, so that you can replace the estimate of
/// [`ThrottleMiddleware::with_tokens`] by the usage, with [`Permit::reconcile_input_output`].
/// Returns `None` if no estimate counts.
pub fn take_permit(response: &mut Response) -> Option<Permit> {
    response.extensions_mut().remove::<Estimated>()?.0.lock().take()
}

impl<C> ThrottleMiddleware<C>
where
    C: Fn(&Request) -> Option<Connection> + Send + Sync + 'static,
{
    /// Creates a middleware that uses this throttler.
    pub const fn new(throttler: Throttler, connection_of: C) -> Self {
        Self {
            throttler,
            connection_of,
            max_wait: None,
            max_pause: DEFAULT_MAX_PAUSE,
            max_redirects: 0,
            for_other_origins: None,
            tokens_of: None,
        }
    }

    /// Sets the longest wait for a slot. A request fails with [`AcquireError::NotNow`] as soon as
    /// its wait is known to be longer.
    #[must_use]
    pub const fn with_max_wait(mut self, max_wait: Duration) -> Self {
        self.max_wait = Some(max_wait);
        self
    }

    /// Sets the longest pause that a response can impose: by default an hour, and at most 7 days.
    #[must_use]
    pub fn with_max_pause(mut self, max_pause: Duration) -> Self {
        self.max_pause = max_pause.min(MAX_PAUSE);
        self
    }

    /// Follows up to `max_redirects` redirects, each with a slot of its own. Build the client with
    /// `.redirect(Policy::none())`, because a middleware does not see those that it follows itself.
    /// A redirect to another origin also needs [`ThrottleMiddleware::with_other_origins`].
    #[must_use]
    pub const fn with_redirects(mut self, max_redirects: usize) -> Self {
        self.max_redirects = max_redirects;
        self
    }

    /// Sends the redirects that leave the origin of their request with `client`, usually the one
    /// that the middlewares wrap. They must skip the later middlewares, which may add credentials.
    #[must_use]
    pub fn with_other_origins(mut self, client: Client) -> Self {
        self.for_other_origins = Some(client);
        self
    }

    /// Charges each request the input tokens and the most output tokens that `tokens_of` returns.
    /// They come back if the response is a 4xx or a refusal. Otherwise see [`take_permit`].
    ///
    /// A limit on tokens needs this for all requests but those that read or delete, which use none.
    #[must_use]
    pub const fn with_tokens(mut self, tokens_of: fn(&Request) -> (u32, u32)) -> Self {
        self.tokens_of = Some(tokens_of);
        self
    }

    /// Sends one request, and fails if the client has made a further, throttled call for it.
    async fn send(
        &self,
        request: Request,
        extensions: &mut Extensions,
        sender: Sender<'_>,
    ) -> Result<Sent, Error> {
        let original = redirect::Original::of(&request);
        let sent = self.send_in_turn(request, extensions, sender).await?;
        let Some(followed) = original.followed_by_client(&sent.response) else { return Ok(sent) };
        let Some(connection) = (self.connection_of)(&followed) else { return Ok(sent) };
        // The response may have a concurrency slot of the same connection.
        drop(sent);
        // The platform has counted the call, so later calls must wait for it if that is possible.
        drop(self.acquire(&connection, &followed).await);
        Err(Error::middleware(redirect::Unthrottled::to(followed.url())))
    }

    /// Sends one request in its turn.
    async fn send_in_turn(
        &self,
        request: Request,
        extensions: &mut Extensions,
        sender: Sender<'_>,
    ) -> Result<Sent, Error> {
        let Some(connection) = (self.connection_of)(&request) else {
            let response = sender.send(request, extensions).await?;
            return Ok(Sent { response, waited: Duration::ZERO });
        };
        let clock = self.throttler.clock();
        let began_at = clock.now();
        let mut permit = self.acquire(&connection, &request).await.map_err(Error::middleware)?;
        let waited = clock.now().saturating_since(began_at);
        let response = permit
            .run_held(&connection, pin!(sender.send(request, extensions)), Result::is_ok)
            .await
            .map_err(Error::middleware)??;
        if permit.wants_readings() {
            let head = Observation::of_response(response.status().as_u16(), response.headers());
            permit.observe(head.with_max_pause(self.max_pause));
        }
        let hold = permit.take_hold();
        let permit = self.tokens_of.map(|_| permit);
        let (mut response, refusal) = read_refusal(response).await;
        if let Some(refusal) = refusal {
            self.pause(&connection, refusal).await;
        }
        if let Some(hold) = hold {
            response = held::until_last_byte(response, hold);
        }
        let Some(permit) = permit else { return Ok(Sent { response, waited }) };
        if response.status().is_client_error()
            || refusal.is_some_and(|refusal| !refusal.may_be_processed)
        {
            // If this fails, the estimate counts, which is the safe side.
            drop(permit.reconcile_input_output(0, 0).await);
        } else {
            response.extensions_mut().insert(Estimated(Arc::new(Mutex::new(Some(permit)))));
        }
        Ok(Sent { response, waited })
    }

    async fn acquire(
        &self,
        connection: &Connection,
        request: &Request,
    ) -> Result<Permit, AcquireError> {
        let mut wanted = self.throttler.request(connection);
        if let Some(max_wait) = self.max_wait {
            wanted = wanted.max_wait(max_wait);
        }
        if let Some((input, output)) = self.tokens_of.map(|tokens_of| tokens_of(request)) {
            wanted = wanted.input_output_tokens(input, output);
        } else if request.method().is_safe() || request.method() == Method::DELETE {
            wanted = wanted.input_output_tokens(0, 0);
        }
        wanted.acquire().await
    }

    async fn pause(&self, connection: &Connection, refusal: Refusal) {
        let (Wait::Named(pause) | Wait::Penalty(pause)) = refusal.wait else { return };
        let key = match (refusal.callers, connection.scopes().last()) {
            (Callers::Request, _) => return,
            (Callers::Account, Some(last)) => connection.key().with_scope(last.name()),
            (Callers::App, _) => connection.key().clone(),
            (Callers::Account | Callers::Connection, _) => connection.as_ref().clone(),
        };
        let pause = refusal::capped(pause, self.max_pause, &key);
        if let Err(error) = self.throttler.penalize(&key, pause).await {
            events::warn!(%error, ?pause, "cannot pause a connection that was refused");
        }
    }
}

#[tonic::async_trait]
impl<C> Middleware for ThrottleMiddleware<C>
where
    C: Fn(&Request) -> Option<Connection> + Send + Sync + 'static,
{
    async fn handle(
        &self,
        mut request: Request,
        extensions: &mut Extensions,
        next: Next<'_>,
    ) -> Result<Response, Error> {
        let clock = self.throttler.clock();
        let origin = request.url().origin();
        let mut sender = Sender::Middlewares(next);
        for _ in 0..self.max_redirects {
            let copy = redirect::Original::of(&request);
            let began_at = clock.now();
            let Sent { response, waited } = self.send(request, extensions, sender.clone()).await?;
            let took = clock.now().saturating_since(began_at).saturating_sub(waited);
            let Some(redirected) = copy.follow(&response, took) else { return Ok(response) };
            if redirected.url().origin() != origin {
                let refused = || Error::middleware(redirect::OtherOrigin::at(redirected.url()));
                sender = Sender::Client(self.for_other_origins.as_ref().ok_or_else(refused)?);
            }
            request = redirected;
        }
        Ok(self.send(request, extensions, sender).await?.response)
    }
}

/// What sends a request that has its slot.
#[derive(Clone)]
enum Sender<'a> {
    Middlewares(Next<'a>),
    Client(&'a Client),
}

impl Sender<'_> {
    async fn send(self, request: Request, extensions: &mut Extensions) -> Result<Response, Error> {
        match self {
            Self::Middlewares(next) => next.run(request, extensions).await,
            Self::Client(client) => Ok(client.execute(request).await?),
        }
    }
}

async fn read_refusal(response: Response) -> (Response, Option<Refusal>) {
    if !refusal::may_refuse(response.status(), response.headers()) {
        return (response, None);
    }
    let (response, start) = peek::peek(response).await;
    let refusal = refusal::read(response.status(), response.headers(), &start, clock::wall_now());
    (response, refusal)
}

impl<C> fmt::Debug for ThrottleMiddleware<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ThrottleMiddleware")
            .field("throttler", &self.throttler)
            .finish_non_exhaustive()
    }
}
