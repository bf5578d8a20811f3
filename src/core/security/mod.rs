//! TLS between processes, with certificates from files that may change while a program runs.
//!
//! ```text
//! TlsFiles ──► FromFiles ─┬─► TlsServer ── accept ──► stream, and the client's certificate
//!                         └─► TlsClient ── connect ──► stream
//! ```
//!
//! Promises: only TLS 1.3; a connection uses files that are at most a second old; files that
//! cannot be used leave the former ones in force; no error has the content of a file.
//! Must not: decide what a client may do.

mod client;
mod from_files;
#[cfg(feature = "node")]
mod peers;
#[cfg(feature = "node")]
mod server;
#[cfg_attr(not(feature = "node"), allow(dead_code, reason = "only a node reports the expiry"))]
mod validity;

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::RootCertStore;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use thiserror::Error;

pub(crate) use self::client::TlsClient;
#[cfg(feature = "server")]
pub use self::from_files::FromFiles;
use self::from_files::Occasion;
#[cfg(feature = "node")]
pub use self::peers::PeerTls;
#[cfg(feature = "node")]
pub use self::server::{ClientNames, TlsServer};
use crate::events;
use crate::spelling::{FileBound, Redacted, as_utf8, safe_message};

/// Enough for 100,000 callers, or for all public CAs many times over.
#[doc(hidden)]
pub const FILE_BOUND: FileBound =
    FileBound { kind: "a file of certificates, keys or callers", mebibytes: 16 };

/// PEM files for TLS. They are read again when they change.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TlsFiles {
    /// The certificate of this process, followed by those between it and its CA; and its private
    /// key.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// The certificates of the CAs that have issued those of the other side. `None` for the CAs of
    /// the system.
    pub ca: Option<PathBuf>,
}

/// Why files cannot be used for TLS.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum SecurityError {
    /// A file cannot be read.
    #[error("cannot read {}: {reason}", Redacted::long(&path.to_string_lossy()))]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The system's reason.
        reason: std::io::Error,
    },
    /// A file does not have what it should have.
    #[error("{} {}", path.display(), safe_message(rule))]
    Invalid {
        /// The file.
        path: PathBuf,
        /// What is wrong, and what it must have.
        rule: String,
    },
    /// The files do not fit together.
    #[error("the certificates cannot be used: {reason}")]
    Refused {
        /// The reason.
        reason: String,
    },
}

impl SecurityError {
    fn refused(reason: impl ToString) -> Self {
        Self::Refused { reason: reason.to_string() }
    }
}

type Identity = (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>);

impl TlsFiles {
    /// All paths that are set.
    fn paths(&self) -> Vec<PathBuf> {
        let identity = self.identity.iter().flat_map(|(cert, key)| [cert, key]);
        identity.chain(&self.ca).cloned().collect()
    }

    fn identity(&self, occasion: Occasion) -> Result<Option<Identity>, SecurityError> {
        let Some((path, key)) = &self.identity else { return Ok(None) };
        let key = private_key(key)?;
        let chain = certificates(path)?;
        if let Some(rule) = chain.first().and_then(validity::outside_its_time) {
            let error = invalid(path, format!("has a certificate that {rule}"));
            if occasion == Occasion::Change {
                return Err(error);
            }
            // There is no other one, and it may be renewed while the program runs.
            events::warn!(%error, "the other side will refuse this certificate");
        }
        Ok(Some((chain, key)))
    }

    pub(crate) fn roots(&self) -> Result<RootCertStore, SecurityError> {
        let Some(ca) = &self.ca else { return system_roots().map_err(SecurityError::refused) };
        let mut roots = RootCertStore::empty();
        for certificate in certificates(ca)? {
            roots.add(certificate).map_err(|error| {
                invalid(ca, format!("has a certificate that is not one of a CA: {error}"))
            })?;
        }
        Ok(roots)
    }
}

fn read(path: &Path) -> Result<Vec<u8>, SecurityError> {
    FILE_BOUND
        .read_bytes(path)
        .map_err(|reason| SecurityError::Unreadable { path: path.to_owned(), reason })
}

fn invalid(path: &Path, rule: String) -> SecurityError {
    SecurityError::Invalid { path: path.to_owned(), rule }
}

/// The content of a PEM file. It is not validated as text, because comments may be in any encoding.
fn read_pem(path: &Path) -> Result<Vec<u8>, SecurityError> {
    let mut content = Vec::new();
    let decoded = as_utf8(read(path)?.as_slice()).read_to_end(&mut content);
    decoded.map_err(|reason| SecurityError::Unreadable { path: path.to_owned(), reason })?;
    Ok(content)
}

/// The cause of an error of the library, whose own message quotes the file. That may be a key.
const fn cause_of(error: &pem::Error) -> &'static str {
    if matches!(error, pem::Error::NoItemsFound) {
        "no line begins such a block, as when it is indented or follows a byte order mark"
    } else if matches!(error, pem::Error::MissingSectionEnd { .. }) {
        "no line ends its block, so it is cut off, or its lines are joined"
    } else if matches!(error, pem::Error::IllegalSectionStart { .. }) {
        "the first line of a block is damaged, or its lines are joined"
    } else {
        "a block is not valid base64"
    }
}

fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, SecurityError> {
    PrivateKeyDer::from_pem_slice(&read_pem(path)?).map_err(|error| {
        let cause = cause_of(&error);
        let rule = format!(
            "has no private key in PEM format: {cause}; if the key is encrypted, decrypt it, such \
             as by `openssl pkey -in FILE -out tls.key`"
        );
        invalid(path, rule)
    })
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, SecurityError> {
    let content = read_pem(path)?;
    let refuse = |cause: &str| invalid(path, format!("has no certificate in PEM format: {cause}"));
    let found = CertificateDer::pem_slice_iter(&content).collect::<Result<Vec<_>, _>>();
    let found = found.map_err(|error| refuse(cause_of(&error)))?;
    // The library skips what it does not recognise, and a CA must not be missing silently.
    if found.len() < String::from_utf8_lossy(&content).matches("-BEGIN CERTIFICATE-").count() {
        let rule = "has a certificate that does not begin at the start of a line: remove what \
                    precedes it, such as spaces or a byte order mark, or add a line end";
        return Err(invalid(path, rule.to_owned()));
    }
    if found.is_empty() { Err(refuse(cause_of(&pem::Error::NoItemsFound))) } else { Ok(found) }
}

/// The CAs that the system trusts, so that they are updated with it and operators can add their
/// own.
///
/// # Errors
/// If there are none.
pub fn system_roots() -> Result<RootCertStore, String> {
    let found = rustls_native_certs::load_native_certs();
    let mut roots = RootCertStore::empty();
    let (added, _) = roots.add_parsable_certificates(found.certs);
    if added == 0 {
        let reason = found.errors.first().map(|error| format!(": {error}")).unwrap_or_default();
        return Err(format!(
            "this machine has no root certificates{reason}: install them (ca-certificates), or set \
             SSL_CERT_FILE"
        ));
    }
    Ok(roots)
}

#[doc(hidden)]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    #[expect(deprecated, reason = "the other provider takes minutes to build")]
    Arc::new(rustls::crypto::ring::default_provider())
}
