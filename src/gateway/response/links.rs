//! Rewrites links to an upstream so that they lead through the gateway.
//!
//! Clients follow redirects and next pages. Without this, they would go to the upstream directly,
//! with their credential and without waiting for their turn.

use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::uri::{Authority, Scheme};
use axum::http::{HeaderName, Uri};

/// Where an upstream is, and where its clients find it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::gateway) struct Links {
    /// The upstream's URL, without a slash at the end.
    pub upstream: Uri,
    /// The URL of the upstream's route on the gateway, without a slash at the end.
    pub gateway: String,
}

impl Links {
    /// Rewrites the `Location` and `Link` headers of a response.
    pub(in crate::gateway) fn rewrite(&self, headers: &mut HeaderMap) {
        self.rewrite_header(headers, &header::LOCATION, |value| self.through_gateway(value));
        self.rewrite_header(headers, &header::LINK, |value| Some(self.rewrite_list(value)));
    }

    fn rewrite_header(
        &self,
        headers: &mut HeaderMap,
        name: &HeaderName,
        rewrite: impl Fn(&str) -> Option<String>,
    ) {
        let header::Entry::Occupied(mut entry) = headers.entry(name) else { return };
        for value in entry.iter_mut() {
            let rewritten = value.to_str().ok().and_then(&rewrite);
            if let Some(Ok(rewritten)) = rewritten.map(|text| HeaderValue::from_str(&text)) {
                *value = rewritten;
            }
        }
    }

    /// Rewrites the URLs of a `Link` header, which are in angle brackets.
    fn rewrite_list(&self, value: &str) -> String {
        let mut parts = value.split('<');
        let mut rewritten = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            rewritten.push('<');
            match part.split_once('>') {
                Some((url, rest)) => {
                    rewritten
                        .push_str(&self.through_gateway(url).unwrap_or_else(|| url.to_owned()));
                    rewritten.push('>');
                    rewritten.push_str(rest);
                }
                None => rewritten.push_str(part),
            }
        }
        rewritten
    }

    /// Returns the URL on the gateway that leads to `url`. Returns `None` if it stays as it is: a
    /// relative one, or one of another server.
    fn through_gateway(&self, url: &str) -> Option<String> {
        let (path, fragment) = url.split_at(url.find('#').unwrap_or(url.len()));
        let is_path = path.starts_with('/') && !path.starts_with("//");
        let path = if is_path { path.to_owned() } else { self.path_on_upstream(path)? };
        let rest = path.strip_prefix(self.upstream.path().trim_end_matches('/'))?;
        if !(rest.is_empty() || rest.starts_with(['/', '?'])) {
            return None;
        }
        Some(format!("{}{rest}{fragment}", self.gateway))
    }

    /// Returns path and query of an absolute URL, if it belongs to the upstream's server.
    fn path_on_upstream(&self, url: &str) -> Option<String> {
        let scheme = self.upstream.scheme()?;
        let url: Uri = match url.strip_prefix("//") {
            Some(rest) => format!("{scheme}://{rest}").parse().ok()?,
            None => url.parse().ok()?,
        };
        let is_same = url.scheme() == Some(scheme)
            && server(scheme, url.authority()?) == server(scheme, self.upstream.authority()?);
        is_same.then(|| url.path_and_query().map(ToString::to_string))?
    }
}

fn server(scheme: &Scheme, authority: &Authority) -> (String, u16) {
    let usual_port = if *scheme == Scheme::HTTPS { 443 } else { 80 };
    (authority.host().to_ascii_lowercase(), authority.port_u16().unwrap_or(usual_port))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rewritten(upstream: &str, name: HeaderName, value: &str) -> String {
        let upstream = upstream.parse().unwrap();
        let links = Links { upstream, gateway: "http://node:7878/proxy/u".to_owned() };
        let mut headers = HeaderMap::from_iter([(name.clone(), value.parse().unwrap())]);
        links.rewrite(&mut headers);
        headers[name].to_str().unwrap().to_owned()
    }

    #[test]
    fn a_redirect_within_the_upstream_stays_behind_the_gateway() {
        for (upstream, location, expected) in [
            ("https://a.example", "/v1/y", "http://node:7878/proxy/u/v1/y"),
            ("https://a.example", "https://a.example/y?b=c#d", "http://node:7878/proxy/u/y?b=c#d"),
            ("https://a.example", "https://A.example:443/y", "http://node:7878/proxy/u/y"),
            ("https://a.example", "//a.example/y", "http://node:7878/proxy/u/y"),
            ("https://a.example/api", "/api/y", "http://node:7878/proxy/u/y"),
            ("https://a.example/api", "https://a.example/api?y", "http://node:7878/proxy/u?y"),
            // Not within the upstream, or relative to the request.
            ("https://a.example/api", "/apis/y", "/apis/y"),
            ("https://a.example", "https://b.example/y", "https://b.example/y"),
            ("https://a.example", "http://a.example/y", "http://a.example/y"),
            ("https://a.example", "y?b=c", "y?b=c"),
        ] {
            assert_eq!(rewritten(upstream, header::LOCATION, location), expected, "{location}");
        }
    }

    #[test]
    fn every_page_of_a_list_leads_through_the_gateway() {
        let pages = r#"<https://a.example/i?page=2>; rel="next", <https://b.example/>; rel="x""#;
        let expected =
            r#"<http://node:7878/proxy/u/i?page=2>; rel="next", <https://b.example/>; rel="x""#;
        assert_eq!(rewritten("https://a.example", header::LINK, pages), expected);
    }
}
