//! The client's side of TLS, for gRPC channels.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::version::TLS13;
use rustls::{ClientConfig, InvalidMessage};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tonic::codegen::Service;
use tonic::codegen::http::Uri;

use super::from_files::FromFiles;
use super::{SecurityError, TlsFiles, crypto_provider};
use crate::clock;

/// Opens connections to servers with certificates of known CAs.
#[derive(Debug, Clone)]
pub struct TlsClient {
    config: FromFiles<ClientConfig>,
    /// The name that the certificate must have, instead of the host.
    server_name: Option<ServerName<'static>>,
    tcp_timeout: Option<Duration>,
}

impl TlsClient {
    /// # Errors
    /// If the files cannot be used, or the name is not a DNS name.
    pub(crate) fn new(files: &TlsFiles, server_name: Option<&str>) -> Result<Self, SecurityError> {
        let server_name = server_name.map(|name| ServerName::try_from(name.to_owned()));
        let server_name = server_name.transpose().map_err(SecurityError::refused)?;
        let source = files.clone();
        let config = FromFiles::new(files.paths(), move |occasion| {
            let config = ClientConfig::builder_with_provider(crypto_provider())
                .with_protocol_versions(&[&TLS13])
                .map_err(SecurityError::refused)?
                .with_root_certificates(source.roots()?);
            let mut config = match source.identity(occasion)? {
                Some((cert, key)) => {
                    config.with_client_auth_cert(cert, key).map_err(SecurityError::refused)?
                }
                None => config.with_no_client_auth(),
            };
            config.alpn_protocols = vec![b"h2".to_vec()];
            Ok(config)
        })?;
        Ok(Self { config, server_name, tcp_timeout: None })
    }

    /// Gives the handshake of TCP less time than the endpoint gives both handshakes.
    #[cfg(feature = "node")]
    pub(crate) fn with_tcp_timeout(self, timeout: Duration) -> Self {
        Self { tcp_timeout: Some(timeout), ..self }
    }

    async fn connect(self, uri: Uri) -> io::Result<TokioIo<TlsStream<TcpStream>>> {
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let connecting = TcpStream::connect((host, uri.port_u16().unwrap_or(443)));
        let stream = match self.tcp_timeout {
            Some(timeout) => {
                clock::timeout(timeout, connecting).await.map_err(|_| io::ErrorKind::TimedOut)?
            }
            None => connecting.await,
        }?;
        stream.set_nodelay(true)?;
        let name = match self.server_name {
            Some(name) => name,
            None => ServerName::try_from(host.to_owned()).map_err(io::Error::other)?,
        };
        let connector = TlsConnector::from(self.config.current().await);
        Ok(TokioIo::new(connector.connect(name, stream).await.map_err(explain)?))
    }
}

/// A node without TLS answers a handshake with an error of HTTP.
fn explain(error: io::Error) -> io::Error {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    if matches!(cause, Some(rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType))) {
        return io::Error::other("it does not use TLS: remove https:// from its address");
    }
    error
}

impl Service<Uri> for TlsClient {
    type Response = TokioIo<TlsStream<TcpStream>>;
    type Error = io::Error;
    type Future = Pin<Box<dyn Future<Output = io::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        Box::pin(self.clone().connect(uri))
    }
}
