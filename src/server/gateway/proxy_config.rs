//! The proxy through which the gateway reaches upstreams.
//!
//! Promises: the user and the password of a proxy are in no message and no debug output.

use std::fmt;
use std::str::FromStr;

use axum::http::Uri;
use thiserror::Error;
use url::{Position, Url};

/// Which upstreams are called through a proxy. The default is none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProxyConfig {
    /// The proxy that forwards the requests to `http` upstreams.
    pub http: Option<ProxyUrl>,
    /// The proxy that opens tunnels to `https` upstreams.
    pub https: Option<ProxyUrl>,
    /// The hosts that are called directly, as in `NO_PROXY`: domains with their subdomains, IP
    /// addresses, networks such as `10.0.0.0/8`, or `*`.
    pub exceptions: Vec<String>,
}

/// The URL of a proxy, such as `http://user:password@proxy.example.com:3128`. Without a scheme, it
/// is `http`. It is printed without user and password.
#[derive(Clone, PartialEq, Eq)]
pub struct ProxyUrl(Url);

/// A text is not the URL of a proxy. The error does not repeat it, because it may have a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("the URL of a proxy must be {}", Self::RULE)]
#[non_exhaustive]
pub struct InvalidProxyUrl;

impl InvalidProxyUrl {
    pub const RULE: &str = "an http or https URL without a path, such as \
        http://proxy:3128 or user:password@proxy:3128, with special characters percent-encoded";
}

impl ProxyUrl {
    pub(super) fn with_credentials(&self) -> String {
        self.0.to_string()
    }
}

impl FromStr for ProxyUrl {
    type Err = InvalidProxyUrl;

    fn from_str(text: &str) -> Result<Self, InvalidProxyUrl> {
        let scheme = if text.contains("://") { "" } else { "http://" };
        let url = Url::parse(&format!("{scheme}{}", text.trim())).map_err(|_| InvalidProxyUrl)?;
        // The matcher of proxies ignores a URL that is no `Uri`, and requests would bypass it.
        let is_valid = ["http", "https"].contains(&url.scheme())
            && &url[Position::BeforePath..] == "/"
            && url.as_str().parse::<Uri>().is_ok();
        is_valid.then_some(Self(url)).ok_or(InvalidProxyUrl)
    }
}

impl fmt::Display for ProxyUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(url) = self;
        let user = if url.authority().contains('@') { "***@" } else { "" };
        write!(f, "{}://{user}{}", url.scheme(), &url[Position::BeforeHost..Position::AfterPort])
    }
}

impl fmt::Debug for ProxyUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_is_printed_without_its_credentials() {
        for (text, printed) in [
            ("proxy:3128", "http://proxy:3128"),
            ("https://me:secret@Proxy/", "https://***@proxy"),
            ("token@[::1]:8", "http://***@[::1]:8"),
        ] {
            let url: ProxyUrl = text.parse().unwrap();
            assert_eq!([url.to_string(), format!("{url:?}")], [printed; 2]);
        }
        for text in ["", "socks5://proxy:1080", "http://me:1/2@proxy", "me:secret", "proxy/a.pac"] {
            assert_eq!(text.parse::<ProxyUrl>(), Err(InvalidProxyUrl), "{text}");
        }
    }
}
