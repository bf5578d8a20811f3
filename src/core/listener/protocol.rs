//! Runs the TLS handshake of a connection, and detects from its first bytes whether its client
//! speaks HTTP/1.1 or HTTP/2.
//!
//! Promises: a client that sends nothing is dropped in time; the bytes read for detection are read
//! again by the HTTP implementation.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use rustix::net::sockopt;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use crate::clock::{self, TimedOut};
use crate::security::{ClientNames, TlsServer};

/// The first bytes that an HTTP/2 client sends.
const PREFACE: &[u8; 24] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// TCP keepalive: how long a connection is idle before the first probe, the time between probes,
/// and how many may stay unanswered.
///
/// The idle time is a prime, so that our probes rarely coincide with those of a client. If two
/// probes cross on a busy machine, Linux can drop one for its outdated timestamp. reqwest probes
/// every 15 s, and fails a waiting request after a single lost probe.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(13);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
const KEEPALIVE_PROBES: u32 = 3;

/// The protocol that a client speaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    /// HTTP/2 with prior knowledge, as gRPC clients use it.
    Http2,
    /// Anything else, which is treated as HTTP/1.1.
    Http1,
}

/// Why the protocol of a connection could not be detected.
#[derive(Debug, Error)]
pub(super) enum DetectionError {
    #[error("the connection was lost: {0}")]
    Lost(#[from] io::Error),
    #[error("TLS: {0}")]
    Tls(io::Error),
    #[error("the client sent too little to recognise its protocol: {0}")]
    Silent(#[from] TimedOut),
    #[error("the client sent too little, and its place is needed for another one")]
    Displaced,
}

/// A connection with or without TLS.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// A connection that replays the first bytes, which were read to detect the protocol.
pub(super) struct ReplayStream {
    stream: Box<dyn Stream>,
    first: [u8; PREFACE.len()],
    read: usize,
    /// How many of those bytes were read again.
    replayed: usize,
}

/// A connection with its protocol.
pub(super) struct Detected {
    pub(super) protocol: Protocol,
    pub(super) stream: ReplayStream,
    pub(super) client: ClientNames,
}

/// Reads until the protocol is known.
///
/// # Errors
/// When the client is gone, sends too little within `timeout`, or fails in the TLS handshake.
pub(super) async fn detect_protocol(
    stream: TcpStream,
    tls: Option<TlsServer>,
    timeout: Duration,
) -> Result<Detected, DetectionError> {
    stream.set_nodelay(true)?;
    enable_keepalive(&stream)?;
    let detecting = async {
        let (stream, client): (Box<dyn Stream>, _) = match tls {
            Some(tls) => {
                let (stream, client) = tls.accept(stream).await.map_err(DetectionError::Tls)?;
                (Box::new(stream), client)
            }
            None => (Box::new(stream), ClientNames::default()),
        };
        let mut stream = ReplayStream { stream, first: [0; PREFACE.len()], read: 0, replayed: 0 };
        let protocol = stream.detect().await?;
        Ok(Detected { protocol, stream, client })
    };
    clock::timeout(timeout, detecting).await?
}

/// Enables TCP keepalive. HTTP/1.1 has no ping of its own, so without it a lost client would go
/// unnoticed while its request waits for an answer.
fn enable_keepalive(stream: &TcpStream) -> io::Result<()> {
    sockopt::set_socket_keepalive(stream, true)?;
    sockopt::set_tcp_keepidle(stream, KEEPALIVE_IDLE)?;
    sockopt::set_tcp_keepintvl(stream, KEEPALIVE_INTERVAL)?;
    sockopt::set_tcp_keepcnt(stream, KEEPALIVE_PROBES)?;
    Ok(())
}

impl ReplayStream {
    async fn detect(&mut self) -> io::Result<Protocol> {
        loop {
            let rest = self.first.get_mut(self.read..).unwrap_or_default();
            match self.stream.read(rest).await? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                more => self.read += more,
            }
            match PREFACE.strip_prefix(self.first.get(..self.read).unwrap_or_default()) {
                None => return Ok(Protocol::Http1),
                Some([]) => return Ok(Protocol::Http2),
                Some(_) => {}
            }
        }
    }
}

impl AsyncRead for ReplayStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Self { stream, first, read, replayed } = &mut *self;
        let unread = first.get(*replayed..*read).unwrap_or_default();
        if unread.is_empty() {
            return Pin::new(stream).poll_read(cx, buffer);
        }
        let now = unread.get(..unread.len().min(buffer.remaining())).unwrap_or_default();
        buffer.put_slice(now);
        *replayed += now.len();
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ReplayStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn keepalive_probes_avoid_those_of_common_clients_for_two_minutes() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        enable_keepalive(&stream).unwrap();
        let period = usize::try_from(sockopt::tcp_keepidle(&stream).unwrap().as_secs()).unwrap();
        for second in (period..=120).step_by(period) {
            for client_period in [10, 15, 30, 60] {
                assert_ne!(second % client_period, 0, "both ends probe after {second} s");
            }
        }
    }
}
