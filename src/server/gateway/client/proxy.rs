//! The outgoing proxy: which upstreams are behind it, and tunnels through it.

use axum::body::Body;
use axum::http::{HeaderValue, Request, StatusCode, Uri, header};
use hyper::client::conn::http1;
use hyper_util::client::proxy::matcher::Matcher;
use hyper_util::rt::TokioIo;

use super::Origin;
use super::connect::Stream;
use crate::gateway::{ProxyConfig, ProxyUrl};

/// The error if the proxy asks for credentials.
pub(in crate::gateway) const PROXY_CREDENTIALS: &str =
    "the proxy requires a valid user and password in its URL (gateway_proxy)";

/// Selects the proxy of an upstream.
pub(super) struct Proxies(Matcher);

/// The proxy of one upstream.
pub(super) struct Proxy {
    pub origin: Origin,
    /// The value of `Proxy-Authorization`.
    pub credentials: Option<HeaderValue>,
}

impl Proxies {
    pub(super) fn new(config: &ProxyConfig) -> Self {
        let url = |url: &Option<ProxyUrl>| url.as_ref().map(ProxyUrl::with_credentials);
        let exceptions = config.exceptions.iter().map(|entry| match entry.trim() {
            // The matcher applies `*` to names only, and knows no other wildcard.
            "*" => "*,0.0.0.0/0,::/0",
            entry => entry.trim_start_matches(['*', '[']).trim_end_matches(']'),
        });
        let matcher = Matcher::builder()
            .http(url(&config.http).unwrap_or_default())
            .https(url(&config.https).unwrap_or_default())
            .no(exceptions.collect::<Vec<_>>().join(","));
        Self(matcher.build_lossy())
    }

    /// Returns `None` if the upstream is called directly.
    pub(super) fn of(&self, upstream: &Origin) -> Option<Proxy> {
        let url = Uri::builder().scheme(upstream.scheme.clone());
        let url = url.authority(upstream.authority.clone()).path_and_query("/").build().ok()?;
        let proxy = self.0.intercept(&url)?;
        let scheme = proxy.uri().scheme()?.clone();
        let authority = proxy.uri().authority()?.clone();
        // The operator has named it, so it may have a private address.
        let origin = Origin { scheme, authority, is_allowed: true };
        Some(Proxy { origin, credentials: proxy.basic_auth().cloned() })
    }
}

impl Proxy {
    /// Turns a connection to this proxy into one to `upstream`. hyper-util's tunnel would not
    /// report the status with which a proxy refuses.
    ///
    /// # Errors
    /// Describes why there is no tunnel.
    pub(super) async fn tunnel(&self, stream: Stream, upstream: &Origin) -> Result<Stream, String> {
        let target = format!("{}:{}", upstream.authority.host(), upstream.port());
        let mut request = Request::connect(&target).header(header::HOST, &target);
        if let Some(credentials) = &self.credentials {
            request = request.header(header::PROXY_AUTHORIZATION, credentials);
        }
        let request = request.body(Body::empty()).map_err(|error| error.to_string())?;
        let describe = |error: hyper::Error| error.to_string();
        let (mut sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(describe)?;
        let opening = async {
            let response = sender.send_request(request).await.map_err(describe)?;
            match response.status() {
                // tinyproxy answers a wrong password with 401.
                StatusCode::PROXY_AUTHENTICATION_REQUIRED | StatusCode::UNAUTHORIZED => {
                    Err(PROXY_CREDENTIALS.to_owned())
                }
                status if status.is_success() => {
                    hyper::upgrade::on(response).await.map_err(describe)
                }
                status => Err(format!("the proxy has answered {status}")),
            }
        };
        // The request reports the errors of its connection.
        let driving = async { Ok(connection.with_upgrades().await) };
        let (tunnel, _) = tokio::try_join!(opening, driving)?;
        Ok(Box::new(TokioIo::new(tunnel)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gateway::GatewayConfig;

    fn proxy(url: &str, exceptions: &[&str], upstream: &str) -> Option<Proxy> {
        let exceptions = exceptions.iter().map(ToString::to_string).collect();
        let config = ProxyConfig { http: None, https: Some(url.parse().unwrap()), exceptions };
        let upstream = Origin::of(&upstream.parse().unwrap(), &GatewayConfig::default());
        Proxies::new(&config).of(&upstream.unwrap())
    }

    #[test]
    fn exceptions_are_called_directly() {
        for (exception, upstream, is_direct) in [
            ("a.example", "https://a.example:8443", true),
            ("a.example", "https://b.A.example", true),
            ("*.a.example", "https://b.a.example", true),
            ("a.example", "https://ba.example", false),
            ("192.0.2.0/24", "https://192.0.2.7", true),
            ("[::1]", "https://[::1]", true),
            ("*", "https://192.0.2.7", true),
            ("*", "https://a.example", true),
            ("", "https://a.example", false),
            ("", "http://a.example", true),
        ] {
            let proxy = proxy("proxy:3128", &[exception], upstream);
            assert_eq!(proxy.is_none(), is_direct, "{exception} {upstream}");
        }
    }

    #[test]
    fn credentials_may_have_any_character() {
        for url in ["http://me:a%40b%3Ac@proxy:3128", "me:a@b:c@proxy:3128/"] {
            let proxy = proxy(url, &[], "https://a.example").unwrap();
            assert_eq!(proxy.origin.authority, "proxy:3128");
            assert_eq!(proxy.credentials.unwrap(), "Basic bWU6YUBiOmM=");
        }
    }
}
