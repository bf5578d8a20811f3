//! Opens connections to upstreams, with TLS and HTTP/2 where the upstream supports it.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use thiserror::Error;
use tokio::net::TcpStream;
use tokio::sync::OnceCell;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::Origin;
use super::address::is_public;
use crate::clock;
use crate::discovery::HostResolver;
use crate::security::{crypto_provider, system_roots};

/// How long it may take to open a connection: name, TCP and TLS together.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long one address may take if there are others.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(3);

/// Why there is no connection to an upstream. Nothing was sent.
#[derive(Debug, Error)]
pub(crate) enum ConnectError {
    /// The connection was not attempted.
    #[error(
        "{host} has the address {address}, which is not public: an operator can allow this host \
         (gateway_allow_hosts)"
    )]
    PrivateAddress { host: String, address: IpAddr },
    /// The connection was not attempted.
    #[error(
        "{host} would be called without encryption: use https, or an operator can allow this host \
         (gateway_allow_hosts)"
    )]
    Unencrypted { host: String },
    #[error("cannot connect to {host}: {reason}")]
    Failed { host: String, reason: String },
}

impl ConnectError {
    /// Whether the connection was not attempted, because its address is not permitted.
    pub(crate) const fn is_refusal(&self) -> bool {
        matches!(self, Self::PrivateAddress { .. } | Self::Unencrypted { .. })
    }
}

/// A new connection.
pub(super) enum Stream {
    Plain(TcpStream),
    /// The upstream has selected HTTP/1.1 or HTTP/2.
    Tls(Box<TlsStream<TcpStream>>, Protocol),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    Http1,
    Http2,
}

#[derive(Default)]
pub(super) struct Connector {
    resolver: HostResolver,
    /// Created for the first TLS connection, because it reads the system's certificates.
    tls: OnceCell<TlsConnector>,
}

impl Connector {
    /// Opens a connection.
    ///
    /// # Errors
    /// If the address is not permitted, or there is no connection within [`CONNECT_TIMEOUT`].
    pub(super) async fn connect(&self, origin: &Origin) -> Result<Stream, ConnectError> {
        clock::timeout(CONNECT_TIMEOUT, self.open(origin))
            .await
            .unwrap_or_else(|timed_out| Err(failed(origin, timed_out)))
    }

    async fn open(&self, origin: &Origin) -> Result<Stream, ConnectError> {
        if !origin.is_tls() && !origin.is_allowed {
            return Err(ConnectError::Unencrypted { host: origin.host().to_owned() });
        }
        let addresses = self.addresses(origin).await?;
        let stream = connect_to_any(&addresses).await.map_err(|error| failed(origin, error))?;
        stream.set_nodelay(true).map_err(|error| failed(origin, error))?;
        if !origin.is_tls() {
            return Ok(Stream::Plain(stream));
        }
        let tls = self.tls.get_or_try_init(tls_connector).await;
        let tls = tls.map_err(|reason| failed(origin, reason))?;
        let name = ServerName::try_from(origin.host().to_owned());
        let name = name.map_err(|error| failed(origin, error))?;
        let stream = tls.connect(name, stream).await.map_err(|error| failed(origin, error))?;
        let is_http2 = stream.get_ref().1.alpn_protocol() == Some(b"h2");
        let protocol = if is_http2 { Protocol::Http2 } else { Protocol::Http1 };
        Ok(Stream::Tls(Box::new(stream), protocol))
    }

    /// Returns the addresses of the host. All of them must be permitted.
    async fn addresses(&self, origin: &Origin) -> Result<Vec<SocketAddr>, ConnectError> {
        let addresses = match origin.host().parse::<IpAddr>() {
            Ok(address) => vec![address],
            Err(_) => self
                .resolver
                .lookup(origin.host())
                .await
                .map_err(|reason| failed(origin, reason))?,
        };
        let private = addresses.iter().find(|address| !is_public(**address));
        if let Some(&address) = private.filter(|_| !origin.is_allowed) {
            return Err(ConnectError::PrivateAddress { host: origin.host().to_owned(), address });
        }
        Ok(addresses.into_iter().map(|address| (address, origin.port()).into()).collect())
    }
}

fn failed(origin: &Origin, reason: impl ToString) -> ConnectError {
    ConnectError::Failed { host: origin.host().to_owned(), reason: reason.to_string() }
}

/// Tries the addresses one after the other.
async fn connect_to_any(addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let mut last_error = io::Error::new(io::ErrorKind::NotFound, "the name has no addresses");
    for (index, address) in addresses.iter().enumerate() {
        let connecting = TcpStream::connect(address);
        let is_last = index + 1 == addresses.len();
        let timeout = if is_last { CONNECT_TIMEOUT } else { ADDRESS_TIMEOUT };
        match clock::timeout(timeout, connecting).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => last_error = error,
            Err(timed_out) => last_error = io::Error::new(io::ErrorKind::TimedOut, timed_out),
        }
    }
    Err(last_error)
}

/// Trusts the CAs of the system.
async fn tls_connector() -> Result<TlsConnector, String> {
    let roots = tokio::task::spawn_blocking(system_roots).await;
    let roots = roots.map_err(|error| error.to_string())??;
    let config = ClientConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?;
    let mut config = config.with_root_certificates(roots).with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(TlsConnector::from(Arc::new(config)))
}

#[cfg(test)]
#[allow(dead_code, clippy::unwrap_used, reason = "a server for tests, which others use fully")]
#[path = "../../../tests/cluster/name_server.rs"]
mod name_server;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gateway::GatewayConfig;

    fn origin(url: &str) -> Origin {
        Origin::of(&url.parse().unwrap(), &GatewayConfig::default()).unwrap()
    }

    #[tokio::test]
    async fn a_name_that_turns_to_a_private_address_is_refused() {
        let names = name_server::NameServer::start();
        let resolver = HostResolver::querying(names.address());
        let connector = Connector { resolver, ..Connector::default() };
        let upstream = origin("https://api.example");
        names.set_records("api.example", name_server::address_records(&["192.0.1.1"]));
        // These addresses are connected to, without another lookup.
        let addresses = connector.addresses(&upstream).await.unwrap();
        assert_eq!(addresses, ["192.0.1.1:443".parse().unwrap()]);
        let turned = name_server::address_records(&["192.0.1.1", "127.0.0.1"]);
        names.set_records("api.example", turned);
        assert!(connector.addresses(&upstream).await.unwrap_err().is_refusal());
    }

    /// The tests of [`is_public`] have the other ranges, because it cannot connect.
    #[tokio::test]
    async fn other_targets_than_the_internet_with_tls_are_refused() {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = server.local_addr().unwrap().port();
        for host in ["https://[::ffff:127.0.0.1]", "https://127.0.0.1", "http://127.0.0.1"] {
            let (url, is_plain) = (&format!("{host}:{port}"), host.starts_with("http:"));
            let refused = Connector::default().connect(&origin(url)).await.err().unwrap();
            assert!(refused.is_refusal(), "{refused}");
            assert_eq!(matches!(refused, ConnectError::Unencrypted { .. }), is_plain);
        }
        server.set_nonblocking(true).unwrap();
        assert_eq!(server.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}
