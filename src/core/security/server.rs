//! The server's side of TLS.

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use rustls::ServerConfig;
use rustls::pki_types::CertificateDer;
use rustls::server::WebPkiClientVerifier;
use rustls::version::TLS13;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::from_files::FromFiles;
use super::validity::{self, Dates};
use super::{SecurityError, TlsFiles, certificates, crypto_provider};
use crate::telemetry::CERTIFICATE_EXPIRY;

/// The DNS names in the certificate of a client. Empty if it has none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClientNames(pub Arc<[String]>);

/// Accepts connections of clients.
#[derive(Debug, Clone)]
pub struct TlsServer {
    config: FromFiles<ServerConfig>,
    /// The name that a client's certificate must have.
    required_name: Option<String>,
    /// Those of the certificates in use.
    dates: Arc<Mutex<Vec<Dates>>>,
}

impl TlsServer {
    /// Clients may have a certificate of one of the CAs in `files`. With `required_name`, they must
    /// have one, with this name.
    ///
    /// # Errors
    /// If the files cannot be used.
    pub fn new(files: &TlsFiles, required_name: Option<&str>) -> Result<Self, SecurityError> {
        let source = files.clone();
        let is_required = required_name.is_some();
        let dates = Arc::new(Mutex::new(Vec::new()));
        let dates_in_use = Arc::clone(&dates);
        let config = FromFiles::new(files.paths(), move |occasion| {
            let config = ServerConfig::builder_with_provider(crypto_provider())
                .with_protocol_versions(&[&TLS13])
                .map_err(SecurityError::refused)?;
            let config = if source.ca.is_some() {
                let roots = Arc::new(source.roots()?);
                let verifier =
                    WebPkiClientVerifier::builder_with_provider(roots, crypto_provider());
                let verifier =
                    if is_required { verifier } else { verifier.allow_unauthenticated() };
                config.with_client_cert_verifier(verifier.build().map_err(SecurityError::refused)?)
            } else {
                config.with_no_client_auth()
            };
            let (cert, key) = source.identity(occasion)?.ok_or_else(|| {
                SecurityError::refused("a server needs a certificate and its key")
            })?;
            let expires_at = cert.first().and_then(validity::expires_at);
            let new_dates = dates_of(&source, &cert);
            let mut config = config.with_single_cert(cert, key).map_err(SecurityError::refused)?;
            CERTIFICATE_EXPIRY.gauge().set(expires_at.unwrap_or_default());
            *dates_in_use.lock() = new_dates;
            config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
            Ok(config)
        })?;
        Ok(Self { config, required_name: required_name.map(str::to_owned), dates })
    }

    /// The dates of the certificates on which this server depends.
    pub(crate) fn dates(&self) -> Vec<Dates> {
        self.dates.lock().clone()
    }

    /// Reads the files again if they have changed.
    pub(crate) async fn refresh(&self) {
        self.config.current().await;
    }

    /// Runs the handshake of a new connection.
    ///
    /// # Errors
    /// If the client does not speak TLS 1.3, or its certificate is not valid.
    pub(crate) async fn accept(
        &self,
        stream: TcpStream,
    ) -> io::Result<(TlsStream<TcpStream>, ClientNames)> {
        let acceptor = TlsAcceptor::from(self.config.current().await);
        let stream = acceptor.accept(stream).await?;
        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let names = certificate.map(names_in).unwrap_or_default();
        if let Some(required) = &self.required_name
            && !names.contains(required)
        {
            let names = names.join(", ");
            return Err(io::Error::new(
                io::ErrorKind::PermissionDenied,
                format!("the certificate of the client is for {names:?}, not for {required:?}"),
            ));
        }
        Ok((stream, ClientNames(names.into())))
    }
}

/// The dates of a chain, and of the CA that lasts longest. A file may keep a CA that was replaced.
fn dates_of(files: &TlsFiles, chain: &[CertificateDer<'_>]) -> Vec<Dates> {
    let mut all = Vec::new();
    if let Some((file, _)) = &files.identity {
        all.extend(chain.iter().filter_map(|certificate| validity::dates(file, certificate)));
    }
    if let Some(file) = &files.ca {
        let authorities = certificates(file).unwrap_or_default();
        let dates = authorities.iter().filter_map(|certificate| validity::dates(file, certificate));
        all.extend(dates.max_by_key(|dates| dates.not_after));
    }
    all
}

/// The DNS names for which a certificate is valid.
pub(super) fn names_in(certificate: &CertificateDer<'_>) -> Vec<String> {
    let parsed = webpki::EndEntityCert::try_from(certificate);
    parsed.map(|cert| cert.valid_dns_names().map(str::to_owned).collect()).unwrap_or_default()
}
