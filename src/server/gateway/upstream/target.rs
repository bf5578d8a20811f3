//! Where requests may be forwarded: the URLs of upstreams.

use std::net::IpAddr;

use thiserror::Error;
use url::Url;

use super::keys::without_keys;
use crate::gateway::GatewayConfig;
use crate::gateway::client::address::is_public;
use crate::spelling::Redacted;

pub(super) const MAX_URL_BYTES: usize = 2_048;

/// Why the URL of an upstream is refused.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum InvalidUrl {
    #[error("has {bytes} bytes: must have at most {MAX_URL_BYTES}")]
    TooLong { bytes: usize },
    /// The URL is not repeated, because it may contain a password.
    #[error("has a user or password: remove it, because clients send their own credentials")]
    User,
    #[error("is {url:?}: must be http or https with a host, such as https://api.example.com/v1")]
    NotHttp { url: Redacted },
    #[error("is {url:?}: must have no query and no fragment, because requests bring their own")]
    Query { url: Redacted },
    #[error(
        "is {url:?}: plain http is allowed only for the hosts in gateway_allow_hosts of this node"
    )]
    Plain { url: Redacted },
    #[error(
        "is {url:?}: {address} is not a public address: add it to gateway_allow_hosts of each node"
    )]
    NotPublic { url: Redacted, address: IpAddr },
}

/// Parses the URL of an upstream. Returns it in its usual form, without a slash at the end.
///
/// # Errors
/// If it is too long, is not HTTP, or has parts other than host, port and path.
pub fn parse_url(text: &str) -> Result<String, InvalidUrl> {
    if text.len() > MAX_URL_BYTES {
        return Err(InvalidUrl::TooLong { bytes: text.len() });
    }
    let authority = text.split("://").nth(1).and_then(|rest| rest.split(['/', '?', '#']).next());
    if authority.is_some_and(|authority| authority.contains('@')) {
        return Err(InvalidUrl::User);
    }
    let not_http = || InvalidUrl::NotHttp { url: shown(text) };
    // `Url` would drop some of these characters.
    if text.contains(|letter: char| letter.is_control() || letter.is_whitespace()) {
        return Err(not_http());
    }
    let url = Url::parse(text).map_err(|_| not_http())?;
    // `Url` would also take `https:host`.
    if !["http", "https"].contains(&url.scheme()) || authority.is_none_or(str::is_empty) {
        return Err(not_http());
    }
    if url.query().is_some() || url.fragment().is_some() {
        return Err(InvalidUrl::Query { url: shown(text) });
    }
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

/// Checks that a node may forward requests to a URL, as far as the URL shows it. The address of a
/// name is checked for each connection.
///
/// # Errors
/// If its host is not allowed, and it uses plain HTTP or has an address that is not public.
pub(crate) fn check_target(url: &str, config: &GatewayConfig) -> Result<(), InvalidUrl> {
    let invalid = |_| InvalidUrl::NotHttp { url: shown(url) };
    let parsed = Url::parse(url).map_err(invalid)?;
    let host = parsed.host_str().unwrap_or_default();
    if config.allows(host) {
        return Ok(());
    }
    if parsed.scheme() == "http" {
        return Err(InvalidUrl::Plain { url: shown(url) });
    }
    match host.trim_matches(['[', ']']).parse() {
        Ok(address) if !is_public(address) => {
            Err(InvalidUrl::NotPublic { url: shown(url), address })
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

fn shown(url: &str) -> Redacted {
    Redacted::new(&without_keys(&Redacted::long(url).unescaped()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_has_a_host_a_port_and_a_path_only() {
        for (text, expected) in [
            ("https://api.openai.com", "https://api.openai.com"),
            ("https://API.openai.com:443/", "https://api.openai.com"),
            ("http://localhost:8080/v1/", "http://localhost:8080/v1"),
            ("https://example.com/@scope", "https://example.com/@scope"),
        ] {
            assert_eq!(parse_url(text).as_deref(), Ok(expected), "{text}");
        }
        for (text, expected) in [
            ("", "must be http or https with a host"),
            ("api.openai.com", "must be http or https with a host"),
            ("ftp://x", "must be http or https with a host"),
            ("https://", "must be http or https with a host"),
            ("https:h", "must be http or https with a host"),
            ("https://a b", "must be http or https with a host"),
            ("me:secret@h:1", "must be http or https with a host"),
            ("https://h?secret", "must have no query"),
            ("https://h#secret", "must have no query"),
            ("https://me:secret@h/", "has a user or password"),
        ] {
            let refused = parse_url(text).unwrap_err().to_string();
            assert!(refused.contains(expected) && !refused.contains("secret"), "{refused}");
        }
        let long = format!("https://h/{}", "a".repeat(MAX_URL_BYTES));
        assert_eq!(parse_url(&long), Err(InvalidUrl::TooLong { bytes: long.len() }));
    }

    #[test]
    fn targets_that_are_not_public_must_be_allowed() {
        let config = GatewayConfig {
            allow_hosts: vec!["localhost".to_owned(), "10.0.0.1".to_owned(), "::1".to_owned()],
            ..GatewayConfig::default()
        };
        for (url, is_allowed) in [
            ("https://example.com", true),
            ("https://8.8.8.8", true),
            ("https://[2606:4700::1]", true),
            ("http://localhost:1", true),
            ("http://10.0.0.1/a", true),
            ("http://[::1]:1", true),
            ("http://example.com", false),
            ("https://10.0.0.2", false),
            // Another spelling of 127.0.0.1.
            ("https://2130706433", false),
        ] {
            let url = parse_url(url).unwrap();
            assert_eq!(check_target(&url, &config).is_ok(), is_allowed, "{url}");
        }
    }
}
