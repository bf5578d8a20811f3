//! Keeps connections for the next requests to the same server.

use std::collections::HashMap;
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, Request, Response, StatusCode, Uri, Version, header};
use foldhash::fast::RandomState;
use hyper::body::{Body as _, Incoming};
use hyper::client::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use tokio::task::JoinSet;

use super::connect::{ConnectError, Connector, Protocol, Stream};
use super::origin::Origin;
use super::stream_errors::{is_refused, is_unopened};
use crate::clock::{self, Clock};
use crate::engine::base::time::Timestamp;
use crate::events;
use crate::gateway::ProxyConfig;

/// How long a connection may be idle. Most servers close theirs after 60 s or later.
const IDLE_TIMEOUT: Duration = Duration::from_secs(50);

/// How often idle connections are closed.
const EVICTION_INTERVAL: Duration = Duration::from_secs(10);

/// The most concurrent calls on one HTTP/2 connection. Its server may allow fewer.
const MAX_STREAMS: usize = 100;

/// How long a connection may take to be ready after its last answer has ended.
const READY_TIMEOUT: Duration = Duration::from_millis(5);

/// A ping is sent to an HTTP/2 server that is silent for this long during a call, and it has as
/// long to answer.
const PING_INTERVAL: Duration = Duration::from_secs(20);

/// Connections to upstreams. Dropping the pool closes them.
pub(in crate::gateway) struct Pool {
    connector: Connector,
    idle: Arc<Idle>,
    tasks: Mutex<JoinSet<()>>,
}

/// The connections that can take a request.
struct Idle {
    clock: Clock,
    connections: Mutex<HashMap<Origin, Vec<IdleConnection>, RandomState>>,
}

struct IdleConnection {
    sender: Sender,
    since: Timestamp,
}

enum Sender {
    Http1(http1::SendRequest<Body>),
    /// To a proxy that forwards the request, with the credentials for it. It is not kept, because
    /// some proxies close it after the answer without notice.
    Forwarded(http1::SendRequest<Body>, Option<HeaderValue>),
    /// With the most calls that it takes. The calls in progress each have a clone of this number.
    Http2(http2::SendRequest<Body>, Arc<AtomicUsize>),
}

/// A connection that is reserved for one request. Dropping it ends the call.
pub(in crate::gateway) struct PooledConnection {
    sender: Sender,
    origin: Origin,
    idle: Weak<Idle>,
}

/// Why a request has no response.
#[derive(Debug)]
pub(in crate::gateway) enum SendError {
    Unprocessed(Unprocessed),
    /// The request may have been processed.
    Failed(hyper::Error),
}

/// Why it is certain that the upstream has not processed a request.
#[derive(Debug)]
pub(in crate::gateway) enum Unprocessed {
    /// The connection was closed before the request was sent. This is its body.
    NotSent(Body),
    /// The server has refused its stream (RFC 9113, 8.7).
    Refused,
    /// The proxy has not accepted the gateway's credentials.
    ProxyCredentials,
}

impl Pool {
    pub(in crate::gateway) fn new(clock: Clock, proxy: &ProxyConfig) -> Self {
        let idle = Arc::new(Idle { clock, connections: Mutex::default() });
        let mut tasks = JoinSet::new();
        tasks.spawn(evict(Arc::downgrade(&idle)));
        Self { connector: Connector::new(proxy), idle, tasks: Mutex::new(tasks) }
    }

    /// Returns an open connection that can take a request without any wait.
    pub(in crate::gateway) fn ready(&self, origin: &Origin) -> Option<PooledConnection> {
        let sender = self.idle.take(origin, Sender::is_ready)?;
        Some(self.reserved(sender, origin))
    }

    /// Returns a connection that can take a request now. Opens one if there is none.
    ///
    /// # Errors
    /// See [`ConnectError`].
    pub(in crate::gateway) async fn connection(
        &self,
        origin: &Origin,
    ) -> Result<PooledConnection, ConnectError> {
        while let Some(mut sender) = self.idle.take(origin, |_| true) {
            let is_ready = match &mut sender {
                // The last answer may have ended a moment ago.
                Sender::Http1(sender) => clock::timeout(READY_TIMEOUT, sender.ready())
                    .await
                    .is_ok_and(|ready| ready.is_ok()),
                Sender::Forwarded(..) | Sender::Http2(..) => true,
            };
            if is_ready {
                return Ok(self.reserved(sender, origin));
            }
        }
        self.connect(origin).await
    }

    async fn connect(&self, origin: &Origin) -> Result<PooledConnection, ConnectError> {
        // Boxed, so that requests on open connections have no memory for it.
        let (stream, protocol) = Box::pin(self.connector.connect(origin)).await?;
        let sender = Box::pin(self.handshake(stream, protocol)).await.map_err(|error| {
            let host = origin.host().to_owned();
            let reason = error.to_string();
            ConnectError::Failed { host, reason }
        })?;
        if let Sender::Http2(sender, calls) = &sender {
            // Other requests can use it at the same time.
            self.idle.put(origin, Sender::Http2(sender.clone(), Arc::clone(calls)));
        }
        Ok(self.reserved(sender, origin))
    }

    async fn handshake(&self, stream: Stream, protocol: Protocol) -> hyper::Result<Sender> {
        let io = TokioIo::new(stream);
        if protocol == Protocol::Http2 {
            return self.http2_handshake(io).await;
        }
        let (sender, connection) = http1::handshake(io).await?;
        self.drive(connection);
        Ok(match protocol {
            Protocol::Forwarded(credentials) => Sender::Forwarded(sender, credentials),
            Protocol::Http1 | Protocol::Http2 => Sender::Http1(sender),
        })
    }

    async fn http2_handshake(&self, io: TokioIo<Stream>) -> hyper::Result<Sender> {
        let mut http2 = http2::Builder::new(TokioExecutor::new());
        http2.timer(TokioTimer::new());
        http2.keep_alive_interval(PING_INTERVAL).keep_alive_timeout(PING_INTERVAL);
        let (sender, mut connection) = http2.handshake(io).await?;
        let calls = Arc::new(AtomicUsize::new(MAX_STREAMS));
        let max_calls = Arc::downgrade(&calls);
        // A call beyond the server's maximum would wait in the connection, and start later than its
        // slot allows.
        self.drive(poll_fn(move |context| {
            let polled = Pin::new(&mut connection).poll(context);
            if let Some(max_calls) = max_calls.upgrade() {
                let allowed = connection.current_max_send_streams().min(MAX_STREAMS);
                max_calls.store(allowed, Ordering::Relaxed);
            }
            polled
        }));
        Ok(Sender::Http2(sender, calls))
    }

    /// Runs a connection until it is closed.
    fn drive(&self, connection: impl Future<Output = hyper::Result<()>> + Send + 'static) {
        let mut tasks = self.tasks.lock();
        while tasks.try_join_next().is_some() {}
        tasks.spawn(async {
            if let Err(error) = connection.await {
                events::debug!(%error, "a connection to an upstream has ended with an error");
            }
        });
    }

    fn reserved(&self, sender: Sender, origin: &Origin) -> PooledConnection {
        let idle = Arc::downgrade(&self.idle);
        PooledConnection { sender, origin: origin.clone(), idle }
    }
}

impl Idle {
    fn put(&self, origin: &Origin, sender: Sender) {
        let idle = IdleConnection { sender, since: self.clock.now() };
        let mut connections = self.connections.lock();
        if let Some(same) = connections.get_mut(origin) {
            same.push(idle);
        } else {
            connections.insert(origin.clone(), vec![idle]);
        }
    }

    /// Returns the open connection that was used last among those that suit. One with HTTP/2 also
    /// stays.
    fn take(&self, origin: &Origin, suits: impl Fn(&Sender) -> bool) -> Option<Sender> {
        let mut connections = self.connections.lock();
        let same = connections.get_mut(origin)?;
        let is_usable = |IdleConnection { sender, .. }: &IdleConnection| {
            !sender.is_closed() && sender.has_room() && suits(sender)
        };
        let position = same.iter().rposition(is_usable)?;
        if let Some(IdleConnection { sender: Sender::Http2(sender, calls), since }) =
            same.get_mut(position)
        {
            *since = self.clock.now();
            return Some(Sender::Http2(sender.clone(), Arc::clone(calls)));
        }
        Some(same.remove(position).sender)
    }

    /// Gives no more requests to an HTTP/2 connection. Its calls in progress continue.
    fn retire(&self, origin: &Origin, calls: &Arc<AtomicUsize>) {
        if let Some(same) = self.connections.lock().get_mut(origin) {
            same.retain(
                |idle| !matches!(&idle.sender, Sender::Http2(_, own) if Arc::ptr_eq(own, calls)),
            );
        }
    }

    fn evict(&self) {
        let now = self.clock.now();
        let is_kept = |idle: &IdleConnection| {
            let is_recent = now.saturating_since(idle.since) < IDLE_TIMEOUT;
            !idle.sender.is_closed() && (is_recent || idle.sender.is_busy())
        };
        self.connections.lock().retain(|_, same| {
            same.retain(is_kept);
            !same.is_empty()
        });
    }
}

/// Closes connections that have been idle for too long.
async fn evict(idle: Weak<Idle>) {
    loop {
        clock::sleep(EVICTION_INTERVAL).await;
        let Some(idle) = idle.upgrade() else { return };
        idle.evict();
    }
}

impl Sender {
    fn is_closed(&self) -> bool {
        match self {
            Self::Http1(sender) | Self::Forwarded(sender, _) => sender.is_closed(),
            Self::Http2(sender, _) => sender.is_closed(),
        }
    }

    fn is_ready(&self) -> bool {
        match self {
            Self::Http1(sender) => sender.is_ready(),
            Self::Forwarded(..) | Self::Http2(..) => true,
        }
    }

    fn has_room(&self) -> bool {
        match self {
            Self::Http1(_) | Self::Forwarded(..) => true,
            // The pool has a clone, too.
            Self::Http2(_, calls) => Arc::strong_count(calls) <= calls.load(Ordering::Relaxed),
        }
    }

    /// Whether an idle connection has calls in progress.
    fn is_busy(&self) -> bool {
        matches!(self, Self::Http2(_, calls) if Arc::strong_count(calls) > 1)
    }
}

impl PooledConnection {
    /// Sends a request with an absolute URI. It is handed to the connection at the first poll.
    ///
    /// # Errors
    /// See [`SendError`].
    pub(in crate::gateway) async fn send(
        &mut self,
        mut request: Request<Body>,
    ) -> Result<Response<Incoming>, SendError> {
        if !matches!(self.sender, Sender::Http2(..))
            && let Some(host) = self.origin.host_header()
        {
            request.headers_mut().insert(header::HOST, host);
        }
        let is_harmless = request.method().is_idempotent() || !request.body().is_end_stream();
        let sent = match &mut self.sender {
            Sender::Http1(sender) => {
                if let Some(path) = request.uri().path_and_query().cloned() {
                    *request.uri_mut() = Uri::from(path);
                }
                sender.try_send_request(request).await
            }
            Sender::Forwarded(sender, credentials) => {
                let headers = request.headers_mut();
                headers.append(header::CONNECTION, HeaderValue::from_static("close"));
                headers
                    .extend(credentials.take().map(|value| (header::PROXY_AUTHORIZATION, value)));
                let sent = sender.try_send_request(request).await;
                let status = sent.as_ref().ok().map(Response::status);
                if status == Some(StatusCode::PROXY_AUTHENTICATION_REQUIRED) {
                    return Err(SendError::Unprocessed(Unprocessed::ProxyCredentials));
                }
                sent
            }
            Sender::Http2(sender, _) => {
                request.headers_mut().remove(header::CONNECTION);
                *request.version_mut() = Version::HTTP_2;
                sender.try_send_request(request).await
            }
        };
        sent.map_err(|mut error| match error.take_message() {
            Some(unsent) => self.unprocessed(Unprocessed::NotSent(unsent.into_body())),
            None if is_refused(error.error()) => self.unprocessed(Unprocessed::Refused),
            // Its head may have left in the last moment, but not its body.
            None if is_harmless && self.was_held_back(error.error()) => {
                self.unprocessed(Unprocessed::Refused)
            }
            None => SendError::Failed(error.into_error()),
        })
    }

    /// Whether a request was waiting for a free stream when the connection ended. After an
    /// unanswered ping, hyper drops such a request, and reports that as an error of its user.
    fn was_held_back(&self, error: &hyper::Error) -> bool {
        matches!(self.sender, Sender::Http2(..))
            && (is_unopened(error) || (self.sender.is_closed() && error.is_user()))
    }

    /// Makes sure that the request is sent again on another connection.
    fn unprocessed(&self, cause: Unprocessed) -> SendError {
        if let (Sender::Http2(_, calls), Some(idle)) = (&self.sender, self.idle.upgrade()) {
            idle.retire(&self.origin, calls);
        }
        SendError::Unprocessed(cause)
    }

    /// Keeps the connection for the next request. Call it when the answer has ended.
    pub(in crate::gateway) fn release(self) {
        if let (Sender::Http1(_), Some(idle)) = (&self.sender, self.idle.upgrade())
            && !self.sender.is_closed()
        {
            idle.put(&self.origin, self.sender);
        }
    }
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").finish_non_exhaustive()
    }
}

impl fmt::Debug for PooledConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PooledConnection").field("origin", &self.origin).finish_non_exhaustive()
    }
}
