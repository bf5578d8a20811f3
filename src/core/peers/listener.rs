//! The listener for peers.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::map_request;
use futures_util::future::BoxFuture;
use thiserror::Error;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tonic::service::Routes;

use super::link::MAX_MESSAGE_BYTES;
use super::server::PeerServer;
use crate::events;
use crate::listener::{Arrival, HttpBounds, HttpServer, Services};
use crate::security::TlsServer;
use crate::wire::v1::peer_service_server::PeerServiceServer;

/// Each node keeps one connection to each replica, and there may be hundreds of nodes. The reserved
/// connections are for other replicas. The windows are large because log entries are.
const BOUNDS: HttpBounds = HttpBounds {
    max_connections: 1024,
    reserved_connections: 64,
    first_byte_timeout: Duration::from_secs(2),
    allows_http1: false,
    goaway_delay: Duration::ZERO,
    max_streams_per_connection: 1024,
    stream_window_bytes: 1024 * 1024,
    connection_window_bytes: 4 * 1024 * 1024,
};

/// The address for peers could not be bound.
#[derive(Debug, Error)]
#[error("could not listen for peers on {address}: {source}")]
#[non_exhaustive]
pub struct BindError {
    /// The configured address.
    pub address: SocketAddr,
    /// The operating system's error.
    pub source: io::Error,
}

/// The socket for peers. It stays open while a node changes its cluster: a refused connection tells
/// other nodes that no node runs here.
#[derive(Debug)]
pub(crate) struct PeerListener {
    socket: std::net::TcpListener,
    address: SocketAddr,
}

impl PeerListener {
    pub(crate) async fn bind(address: SocketAddr) -> Result<Self, BindError> {
        let socket = TcpListener::bind(address).await.and_then(TcpListener::into_std);
        Ok(Self { socket: socket.map_err(|source| BindError { address, source })?, address })
    }

    /// A listener on the same socket, for one server.
    pub(crate) fn share(&self) -> Result<TcpListener, BindError> {
        let shared = self.socket.try_clone().and_then(TcpListener::from_std);
        shared.map_err(|source| BindError { address: self.address, source })
    }
}

/// Serves peers until the node has ended, or until it is dropped. A node that has ended must not
/// answer pings.
pub(crate) fn serve(
    server: PeerServer,
    listener: TcpListener,
    tls: Option<TlsServer>,
    is_for_own_user: bool,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let node_ended = server.node_ended();
        let service = PeerServiceServer::new(server);
        let service = service
            .max_decoding_message_size(MAX_MESSAGE_BYTES)
            .max_encoding_message_size(MAX_MESSAGE_BYTES);
        // Calls between nodes need no drain: their senders retry.
        let (_drain, draining) = watch::channel(false);
        let mut usual = Routes::new(service).prepare().into_axum_router();
        if is_for_own_user {
            usual = usual.layer(map_request(refuse_other_users));
        }
        let services = Services { when_full: usual.clone(), usual, ..Services::default() };
        let mut http_server = HttpServer::new(listener, services, BOUNDS, draining).with_tls(tls);
        if is_for_own_user && !http_server.reserve_for_own_user() {
            events::warn!(
                "all peers are refused, because the users of sockets are unknown: set up TLS"
            );
        }
        tokio::select! {
            never = http_server.serve() => match never {},
            () = node_ended => {}
        }
    })
}

async fn refuse_other_users(request: Request) -> Result<Request, StatusCode> {
    match request.extensions().get() {
        Some(Arrival { is_of_other_user: true, .. }) => Err(StatusCode::FORBIDDEN),
        _ => Ok(request),
    }
}
