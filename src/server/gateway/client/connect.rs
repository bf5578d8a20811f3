//! Opens connections to upstreams, with TLS and HTTP/2 where the upstream supports it.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderValue;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::OnceCell;
use tokio_rustls::TlsConnector;

use super::Origin;
use super::address::{is_local_name, is_public};
use super::proxy::{Proxies, Proxy};
use crate::clock;
use crate::discovery::HostResolver;
use crate::gateway::ProxyConfig;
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
        "{host} is the name of a local network: an operator can allow this host \
         (gateway_allow_hosts)"
    )]
    LocalName { host: String },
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
        !matches!(self, Self::Failed { .. })
    }
}

/// A connection, with any layers of TLS and tunnels.
pub(super) type Stream = Box<dyn Io>;

pub(super) trait Io: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

/// How requests are sent on a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Protocol {
    Http1,
    Http2,
    /// HTTP/1.1 with whole URLs, to a proxy that takes these credentials.
    Forwarded(Option<HeaderValue>),
}

pub(super) struct Connector {
    resolver: HostResolver,
    proxies: Proxies,
    /// Created for the first TLS connection, because it reads the system's certificates.
    tls: OnceCell<Tls>,
}

struct Tls {
    to_upstreams: TlsConnector,
    /// Does not offer HTTP/2.
    to_proxies: TlsConnector,
}

impl Connector {
    pub(super) fn new(proxy: &ProxyConfig) -> Self {
        Self { resolver: Default::default(), proxies: Proxies::new(proxy), tls: Default::default() }
    }

    /// Opens a connection.
    ///
    /// # Errors
    /// If the address is not permitted, or there is no connection within [`CONNECT_TIMEOUT`].
    pub(super) async fn connect(
        &self,
        origin: &Origin,
    ) -> Result<(Stream, Protocol), ConnectError> {
        let proxy = self.proxies.of(origin);
        let opened = clock::timeout(CONNECT_TIMEOUT, self.open(origin, proxy.as_ref())).await;
        match (opened.unwrap_or_else(|timed_out| Err(failed(origin, timed_out))), proxy) {
            (Err(ConnectError::Failed { host, reason }), Some(proxy)) => {
                let host = format!("{host} through the proxy {}", proxy.origin.authority);
                Err(ConnectError::Failed { host, reason })
            }
            (opened, _) => opened,
        }
    }

    async fn open(
        &self,
        origin: &Origin,
        proxy: Option<&Proxy>,
    ) -> Result<(Stream, Protocol), ConnectError> {
        if !origin.is_tls() && !origin.is_allowed {
            return Err(ConnectError::Unencrypted { host: origin.host().to_owned() });
        }
        let stream = match proxy {
            None => self.open_tcp(origin).await?,
            Some(proxy) => {
                self.check_for_proxy(origin).await?;
                let stream = self.open_to_proxy(&proxy.origin).await;
                let stream = stream.map_err(|reason| failed(origin, reason))?;
                if !origin.is_tls() {
                    return Ok((stream, Protocol::Forwarded(proxy.credentials.clone())));
                }
                proxy.tunnel(stream, origin).await.map_err(|reason| failed(origin, reason))?
            }
        };
        if !origin.is_tls() {
            return Ok((stream, Protocol::Http1));
        }
        self.encrypt(stream, origin, |tls| &tls.to_upstreams).await
    }

    async fn open_tcp(&self, origin: &Origin) -> Result<Stream, ConnectError> {
        let addresses = self.addresses(origin).await?;
        let stream = connect_to_any(&addresses).await.map_err(|error| failed(origin, error))?;
        stream.set_nodelay(true).map_err(|error| failed(origin, error))?;
        Ok(Box::new(stream))
    }

    async fn open_to_proxy(&self, proxy: &Origin) -> Result<Stream, ConnectError> {
        let stream = self.open_tcp(proxy).await?;
        if !proxy.is_tls() {
            return Ok(stream);
        }
        Ok(self.encrypt(stream, proxy, |tls| &tls.to_proxies).await?.0)
    }

    async fn encrypt(
        &self,
        stream: Stream,
        origin: &Origin,
        select: fn(&Tls) -> &TlsConnector,
    ) -> Result<(Stream, Protocol), ConnectError> {
        let tls = self.tls.get_or_try_init(Tls::load).await;
        let tls = select(tls.map_err(|reason| failed(origin, reason))?);
        let name = ServerName::try_from(origin.host().to_owned());
        let name = name.map_err(|error| failed(origin, error))?;
        let stream = tls.connect(name, stream).await.map_err(|error| failed(origin, error))?;
        let is_http2 = stream.get_ref().1.alpn_protocol() == Some(b"h2");
        Ok((Box::new(stream), if is_http2 { Protocol::Http2 } else { Protocol::Http1 }))
    }

    /// Checks a host that a proxy is to resolve, as far as this node can. Behind a proxy, the names
    /// of the internet often have no addresses.
    async fn check_for_proxy(&self, origin: &Origin) -> Result<(), ConnectError> {
        if origin.is_allowed {
            return Ok(());
        }
        if is_local_name(origin.host()) {
            return Err(ConnectError::LocalName { host: origin.host().to_owned() });
        }
        self.addresses(origin).await.err().filter(ConnectError::is_refusal).map_or(Ok(()), Err)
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

impl Tls {
    /// Trusts the CAs of the system.
    async fn load() -> Result<Self, String> {
        let roots = tokio::task::spawn_blocking(system_roots).await;
        let roots = roots.map_err(|error| error.to_string())??;
        let config = ClientConfig::builder_with_provider(crypto_provider())
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?;
        let mut config = config.with_root_certificates(roots).with_no_client_auth();
        let to_proxies = Arc::new(config.clone()).into();
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(Self { to_upstreams: Arc::new(config).into(), to_proxies })
    }
}

#[cfg(test)]
#[expect(dead_code, unreachable_pub, reason = "the lab, which is above this crate, exports it")]
#[path = "../../../lab/name_server.rs"]
mod name_server;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gateway::GatewayConfig;

    fn origin(url: &str) -> Origin {
        Origin::of(&url.parse().unwrap(), &GatewayConfig::default()).unwrap()
    }

    fn address_records(addresses: &[&str]) -> Vec<name_server::Record> {
        addresses
            .iter()
            .map(|address| name_server::Record::Address(address.parse().unwrap()))
            .collect()
    }

    fn direct() -> Connector {
        Connector::new(&ProxyConfig::default())
    }

    #[tokio::test]
    async fn a_proxy_is_given_only_hosts_that_are_not_known_to_be_private() {
        let names = name_server::NameServer::start(60).unwrap();
        let connector = Connector { resolver: HostResolver::querying(names.address()), ..direct() };
        names.set_records("public.example", address_records(&["192.0.1.1"]));
        names.set_records("private.example", address_records(&["127.0.0.1"]));
        for (host, is_given) in [
            ("public.example", true),
            ("unknown.example", true),
            ("private.example", false),
            ("127.0.0.1", false),
            ("[::1]", false),
            ("wiki", false),
            ("wiki.internal.", false),
        ] {
            let checked = connector.check_for_proxy(&origin(&format!("https://{host}"))).await;
            assert_eq!(checked.is_ok(), is_given, "{host}: {checked:?}");
        }
    }

    #[tokio::test]
    async fn a_name_that_turns_to_a_private_address_is_refused() {
        let names = name_server::NameServer::start(60).unwrap();
        let resolver = HostResolver::querying(names.address());
        let connector = Connector { resolver, ..direct() };
        let upstream = origin("https://api.example");
        names.set_records("api.example", address_records(&["192.0.1.1"]));
        // These addresses are connected to, without another lookup.
        let addresses = connector.addresses(&upstream).await.unwrap();
        assert_eq!(addresses, ["192.0.1.1:443".parse().unwrap()]);
        let turned = address_records(&["192.0.1.1", "127.0.0.1"]);
        names.set_records("api.example", turned);
        assert!(connector.addresses(&upstream).await.unwrap_err().is_refusal());
    }

    /// The tests of [`is_public`] have the other ranges, because it cannot connect.
    #[tokio::test]
    async fn other_targets_than_the_internet_with_tls_are_refused() {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = server.local_addr().unwrap().port();
        for host in ["https://[::ffff:127.0.0.1]", "https://127.0.0.1", "http://127.0.0.1"] {
            let url = &format!("{host}:{port}");
            let is_plain = host.starts_with("http:");
            let refused = direct().connect(&origin(url)).await.err().unwrap();
            assert!(refused.is_refusal(), "{refused}");
            assert_eq!(matches!(refused, ConnectError::Unencrypted { .. }), is_plain);
        }
        server.set_nonblocking(true).unwrap();
        assert_eq!(server.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}
