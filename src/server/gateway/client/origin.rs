//! The server of an upstream.

use axum::http::uri::{Authority, Scheme};
use axum::http::{HeaderValue, Uri};

use crate::gateway::GatewayConfig;

/// The server that an upstream's URL names.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(in crate::gateway) struct Origin {
    pub(in crate::gateway) scheme: Scheme,
    /// As in the URL: with a port only if the URL has one.
    pub(in crate::gateway) authority: Authority,
    /// Whether the operator allows private addresses and plain HTTP.
    pub(in crate::gateway) is_allowed: bool,
}

impl Origin {
    /// Returns the server of `url`, or `None` if it has no host.
    pub(in crate::gateway) fn of(url: &Uri, config: &GatewayConfig) -> Option<Self> {
        let authority = url.authority()?.clone();
        let scheme = url.scheme()?.clone();
        let is_allowed = config.allows(authority.host());
        Some(Self { scheme, authority, is_allowed })
    }

    pub(super) fn is_tls(&self) -> bool {
        self.scheme == Scheme::HTTPS
    }

    /// The host, without the brackets of an IPv6 address.
    pub(super) fn host(&self) -> &str {
        let host = self.authority.host();
        host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host)
    }

    pub(super) fn port(&self) -> u16 {
        self.authority.port_u16().unwrap_or(if self.is_tls() { 443 } else { 80 })
    }

    /// The value of the `Host` header.
    pub(super) fn host_header(&self) -> Option<HeaderValue> {
        HeaderValue::from_str(self.authority.as_str()).ok()
    }
}
