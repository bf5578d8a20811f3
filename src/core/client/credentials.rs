//! How a program identifies itself to nodes.

use std::fmt::{self, Debug, Formatter};
#[cfg(feature = "tls")]
use std::sync::{Arc, OnceLock};

use tonic::codegen::http::HeaderValue;

use super::ConnectError;
#[cfg(feature = "tls")]
use crate::security::{TlsClient, TlsFiles};
#[cfg(feature = "tls")]
use crate::spelling::path;
use crate::spelling::variable;

/// The token and the TLS files with which a program authenticates itself to nodes, and verifies the
/// nodes.
#[derive(Clone, Default)]
pub struct Credentials {
    pub(super) authorization: Option<HeaderValue>,
    #[cfg(feature = "tls")]
    tls: TlsFiles,
    /// Created for the first node with TLS and shared by all nodes, because creating a TLS client
    /// reads all CAs of the system.
    #[cfg(feature = "tls")]
    tls_client: Arc<OnceLock<TlsClient>>,
}

impl Credentials {
    /// Reads the token from the variable `TURNSTILE_TOKEN`, and the files for TLS from
    /// `TURNSTILE_TLS_CERT`, `TURNSTILE_TLS_KEY` and `TURNSTILE_TLS_CA`. Each variable is optional.
    /// Clients use these credentials by default.
    ///
    /// # Errors
    /// [`ConnectError::Credentials`] if the token has invalid characters.
    pub fn from_environment() -> Result<Self, ConnectError> {
        let credentials = Self::default();
        #[cfg(feature = "tls")]
        let credentials = {
            let file = |name: &str| match variable(name) {
                Ok(text) => text.as_deref().map(path).transpose().map_err(|rule| {
                    ConnectError::Credentials { reason: format!("{name} is invalid: {rule}") }
                }),
                Err(other_encoding) => Ok(Some(other_encoding.into())),
            };
            let identity = file("TURNSTILE_TLS_CERT")?.zip(file("TURNSTILE_TLS_KEY")?);
            credentials.with_tls(TlsFiles { identity, ca: file("TURNSTILE_TLS_CA")? })
        };
        match variable("TURNSTILE_TOKEN").map_err(|_| invalid_token())? {
            Some(token) => credentials.with_token(&token),
            None => Ok(credentials),
        }
    }

    /// Sends this token with each call.
    ///
    /// # Errors
    /// [`ConnectError::Credentials`] if the token has invalid characters.
    pub fn with_token(mut self, token: &str) -> Result<Self, ConnectError> {
        // Only as bytes may a value have letters beyond ASCII.
        let value = HeaderValue::from_bytes(format!("Bearer {token}").as_bytes());
        let mut value = value.map_err(|_| invalid_token())?;
        value.set_sensitive(true);
        self.authorization = Some(value);
        Ok(self)
    }

    /// Uses these files for addresses that begin with `https://`.
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn with_tls(self, files: TlsFiles) -> Self {
        Self { tls: files, tls_client: Arc::default(), ..self }
    }

    /// # Errors
    /// [`ConnectError::Credentials`] if a file cannot be used.
    #[cfg(feature = "tls")]
    pub(super) fn tls_client(&self) -> Result<TlsClient, ConnectError> {
        if let Some(client) = self.tls_client.get() {
            return Ok(client.clone());
        }
        let client = TlsClient::new(&self.tls, None)
            .map_err(|error| ConnectError::Credentials { reason: error.to_string() })?;
        Ok(self.tls_client.get_or_init(|| client).clone())
    }

    /// Recognises nodes by this name in their certificates, instead of by their hosts.
    ///
    /// # Errors
    /// If the files for TLS cannot be used.
    #[cfg(feature = "cli")]
    #[doc(hidden)]
    pub fn with_server_name(self, name: &str) -> Result<Self, crate::security::SecurityError> {
        let tls_client = Arc::new(TlsClient::new(&self.tls, Some(name))?.into());
        Ok(Self { tls_client, ..self })
    }

    #[cfg(feature = "cli")]
    #[doc(hidden)]
    pub const fn tls_files(&self) -> &TlsFiles {
        &self.tls
    }
}

fn invalid_token() -> ConnectError {
    ConnectError::Credentials { reason: "the token has characters that no token has".to_owned() }
}

impl Debug for Credentials {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_may_have_any_letters_but_no_line_break() {
        let sent = Credentials::default().with_token("clé").unwrap().authorization.unwrap();
        assert_eq!(sent.as_bytes(), "Bearer clé".as_bytes());
        assert!(Credentials::default().with_token("a\nb").is_err());
    }
}
