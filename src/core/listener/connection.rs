//! One HTTP connection, and the timeouts that close it when its client is silent or gone.
//!
//! Promises: a connection is closed if its client sends nothing at first, or does not respond for a
//! while (4 s with HTTP/2, 75 s with HTTP/1.1); a client may cancel a thousand calls at once
//! without losing the connection; a call ends as soon as its client is gone.

use std::future::Future;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::protocol::{Detected, DetectionError, Protocol, detect_protocol};
use super::same_user::SOCKETS;
use super::{
    ActiveServices, Arrival, Entrance, HttpBounds, QuotaGuard, RemoteAddress, ReservedConnection,
    Services, wait_for_drain,
};
use crate::clock;
use crate::events;
use crate::security::TlsServer;

/// How long an HTTP/2 connection is idle before the server sends a ping, and how long the client
/// may take to answer. Short, because slots granted to a client that was cut off are lost to
/// others. Most of the time goes to the answer, which a busy event loop gives only between two
/// slices.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(3);

/// How long an HTTP/1.1 connection may be without a complete request: between two requests, or
/// while one begins. Longer than the 60 s of load balancers (AWS): they would otherwise send a
/// request on a connection that is being closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(75);

/// How long a reserved connection may take until its protocol is known, and how long it may last
/// after that.
const RESERVED_LIFETIME: Duration = Duration::from_secs(3);

/// How long a reserved connection keeps its place while all places are taken: until its first byte,
/// for the TLS handshake, and for its calls. A health check waits in the backlog for about this
/// long for each round of idle clients before it, and Kubernetes gives it one second.
const FIRST_BYTE_GRACE: Duration = Duration::from_millis(50);
const HANDSHAKE_GRACE: Duration = Duration::from_millis(200);
const CALLS_GRACE: Duration = Duration::from_millis(100);

/// The largest size of a request's headers.
const MAX_HEADER_BYTES: u32 = 16 * 1024;

/// Serves one connection until it ends, or until the server is draining and its calls have ended.
pub(super) fn serve(
    stream: TcpStream,
    from: SocketAddr,
    guard: QuotaGuard,
    active: Arc<Mutex<ActiveServices>>,
    bounds: HttpBounds,
    Entrance { tls, is_loopback, is_for_one_user }: Entrance,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let is_of_other_user = is_for_one_user && !is_own_user(from, &stream).await;
        let arrival = Arrival { is_tls: tls.is_some(), is_loopback, is_of_other_user };
        let current = || active.lock().clone();
        let mut detection = pin!(detect(stream, tls, &guard, bounds.first_byte_timeout));
        let detected = loop {
            let mut draining = current().draining;
            tokio::select! {
                detected = detection.as_mut() => break detected,
                () = wait_for_drain(&mut draining) => {}
            }
            // The services may have been replaced: then this connection gets the new ones.
            let draining = current().draining;
            if *draining.borrow() || draining.has_changed().is_err() {
                return;
            }
        };
        let Detected { protocol, stream, client } = match detected {
            Ok(detected) => detected,
            Err(error @ DetectionError::Tls(_)) => {
                events::warn!(%from, %error, "refused a connection");
                return;
            }
            Err(error) => {
                events::debug!(%error, "refused a connection");
                return;
            }
        };
        let ActiveServices { services: Services { usual, when_full, .. }, draining } = current();
        let reserved = guard.is_reserved().then(ReservedConnection::default);
        let is_reserved = reserved.is_some();
        let services = TowerToHyperService::new(if is_reserved { when_full } else { usual });
        let extension = reserved.clone();
        // A call, and the acquire that waits in it, ends as soon as the connection is gone.
        let services = service_fn(move |mut request: hyper::Request<Incoming>| {
            request.extensions_mut().insert(RemoteAddress(from));
            request.extensions_mut().insert(arrival);
            request.extensions_mut().insert(client.clone());
            if let Some(reserved) = &extension {
                request.extensions_mut().insert(reserved.clone());
            }
            services.call(request)
        });
        let serving = async {
            match protocol {
                Protocol::Http2 => {
                    let serving =
                        http2_builder(bounds).serve_connection(TokioIo::new(stream), services);
                    let shut_down = http2::Connection::graceful_shutdown;
                    until_drained(serving, shut_down, draining, bounds.goaway_delay).await;
                }
                Protocol::Http1 if bounds.allows_http1 => {
                    let serving = http1_builder()
                        .keep_alive(!is_reserved)
                        .serve_connection(TokioIo::new(stream), services);
                    let shut_down = http1::Connection::graceful_shutdown;
                    until_drained(serving, shut_down, draining, Duration::ZERO).await;
                }
                Protocol::Http1 => {
                    events::debug!("refused a connection: its client does not speak HTTP/2")
                }
            }
        };
        let mut serving = pin!(serving);
        if let Some(reserved) = reserved {
            let calls = guard.unless_displaced(CALLS_GRACE, serving.as_mut());
            if let Ok(Some(())) = clock::timeout(RESERVED_LIFETIME, calls).await {
                return;
            }
            if !reserved.is_kept() {
                events::debug!("closed a reserved connection: all regular connections are taken");
                return;
            }
        }
        serving.await;
    })
}

async fn is_own_user(from: SocketAddr, stream: &TcpStream) -> bool {
    let Ok(to) = stream.local_addr() else { return false };
    SOCKETS.is_same_user(from, to).await
}

/// Detects the protocol. A reserved connection has less time than `timeout`, above all while its
/// place is needed.
async fn detect(
    stream: TcpStream,
    tls: Option<TlsServer>,
    guard: &QuotaGuard,
    timeout: Duration,
) -> Result<Detected, DetectionError> {
    if !guard.is_reserved() {
        return detect_protocol(stream, tls, timeout).await;
    }
    let timeout = timeout.min(RESERVED_LIFETIME);
    // Boxed, because a TLS stream is large, and few connections are reserved.
    let detecting = Box::pin(async {
        let spoken = guard.unless_displaced(FIRST_BYTE_GRACE, stream.readable()).await;
        spoken.ok_or(DetectionError::Displaced)??;
        let handshake = detect_protocol(stream, tls, timeout);
        guard.unless_displaced(HANDSHAKE_GRACE, handshake).await.ok_or(DetectionError::Displaced)?
    });
    clock::timeout(timeout, detecting).await?
}

fn http2_builder(bounds: HttpBounds) -> http2::Builder<TokioExecutor> {
    let streams = bounds.max_streams_per_connection;
    // A client may cancel all its open calls at once. With the default, 20, h2 would end the
    // connection for all of them.
    let resets = usize::try_from(streams).unwrap_or(usize::MAX);
    let mut http2 = http2::Builder::new(TokioExecutor::new());
    http2
        .timer(TokioTimer::new())
        .keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT)
        .max_concurrent_streams(streams)
        .max_pending_accept_reset_streams(resets)
        .max_local_error_reset_streams(resets)
        .max_header_list_size(MAX_HEADER_BYTES)
        .initial_stream_window_size(bounds.stream_window_bytes)
        .initial_connection_window_size(bounds.connection_window_bytes);
    http2
}

fn http1_builder() -> http1::Builder {
    let mut http1 = http1::Builder::new();
    // A client that closes its side of the connection is gone, so its call ends.
    http1.timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT).half_close(false);
    http1.max_buf_size(usize::try_from(MAX_HEADER_BYTES).unwrap_or(usize::MAX));
    http1
}

/// Runs a connection to its end. When the server drains, it ends after its open calls.
async fn until_drained<C: Future<Output = hyper::Result<()>>>(
    connection: C,
    shut_down: impl FnOnce(Pin<&mut C>),
    mut draining: watch::Receiver<bool>,
    delay: Duration,
) {
    let mut serving = pin!(connection);
    let is_due = async {
        wait_for_drain(&mut draining).await;
        if !delay.is_zero() {
            clock::sleep(delay).await;
        }
    };
    let ended = tokio::select! {
        // Requests that have already arrived are answered, even if the server starts to drain now.
        biased;
        ended = serving.as_mut() => ended,
        () = is_due => {
            shut_down(serving.as_mut());
            serving.await
        }
    };
    if let Err(error) = ended {
        events::debug!(%error, "a connection ended with an error");
    }
}
