//! Rewrites links to an upstream so that they lead through the gateway.
//!
//! Clients follow redirects and next pages, and poll operations. Without this, they would go to the
//! upstream directly, with their credential and without waiting for their turn.

use axum::body::Body;
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::uri::Scheme;
use axum::http::{HeaderName, StatusCode, Uri};
use axum::response::Response;
use percent_encoding::percent_decode_str;
use url::Url;

use super::cookies;
use super::json_urls::{RewrittenBody, UrlRewriter};
use crate::gateway::request::headers::is_compressed;

/// Headers that describe the bytes of a body. `ETag` is not among them: at one URL of the gateway,
/// equal answers are rewritten equally, and `If-Match` needs the upstream's strong tag.
const ABOUT_BYTES: [HeaderName; 6] = [
    header::CONTENT_LENGTH,
    header::ACCEPT_RANGES,
    HeaderName::from_static("content-md5"),
    HeaderName::from_static("content-digest"),
    HeaderName::from_static("repr-digest"),
    HeaderName::from_static("digest"),
];

/// Headers whose value is a URL that clients call: a redirect, an operation to poll, or its result.
/// Other headers may have a URL as data, such as an origin or the metadata of a stored file.
static LOCATIONS: [HeaderName; 5] = [
    header::LOCATION,
    header::CONTENT_LOCATION,
    HeaderName::from_static("operation-location"),
    HeaderName::from_static("resource-location"),
    HeaderName::from_static("azure-asyncoperation"),
];

/// Whether a header may have a link or a cookie to rewrite.
pub(in crate::gateway) fn has_links(headers: &HeaderMap) -> bool {
    LOCATIONS
        .iter()
        .chain(&[header::LINK, header::SET_COOKIE])
        .any(|name| headers.contains_key(name))
}

/// Where an upstream is, and where its clients find it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::gateway) struct Links {
    /// The upstream's URL, without a slash at the end.
    pub upstream: Uri,
    /// The URL of the upstream's route on the gateway, without a slash at the end.
    pub gateway: String,
    /// The path of the request after these URLs.
    pub rest: String,
    /// Whether the URLs in JSON bodies are rewritten, too.
    pub includes_json: bool,
}

impl Links {
    /// Returns the response with links and cookies that lead through the gateway.
    pub(in crate::gateway) fn rewrite(&self, mut response: Response) -> Response {
        self.rewrite_headers(response.headers_mut());
        if !self.includes_json || !is_json_document(&response) {
            return response;
        }
        for name in ABOUT_BYTES {
            response.headers_mut().remove(name);
        }
        let rewriter = UrlRewriter::new(&self.upstream, &self.gateway);
        response.map(|body| Body::new(RewrittenBody::new(body, rewriter)))
    }

    /// The path of the request on the upstream.
    pub(super) fn called_path(&self) -> String {
        [self.upstream.path().trim_end_matches('/'), &self.rest].concat()
    }

    /// The path of the upstream's route on the gateway.
    pub(super) fn gateway_path(&self) -> &str {
        let url = self.gateway.split_once("://").map_or(&*self.gateway, |(_, rest)| rest);
        url.find('/').and_then(|slash| url.get(slash..)).unwrap_or_default()
    }

    fn rewrite_headers(&self, headers: &mut HeaderMap) {
        cookies::confine(headers, self);
        for name in &LOCATIONS {
            self.rewrite_header(headers, name, |value| self.for_client(value));
        }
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
                    rewritten.push_str(&self.for_client(url).unwrap_or_else(|| url.to_owned()));
                    rewritten.push('>');
                    rewritten.push_str(rest);
                }
                None => rewritten.push_str(part),
            }
        }
        rewritten
    }

    /// Returns the URL that leads a client to `url`. Returns `None` if it stays as it is.
    ///
    /// The client resolves a relative URL on the gateway. One that leaves the upstream's route
    /// there would take its credentials to another upstream, or to the node's own API.
    fn for_client(&self, url: &str) -> Option<String> {
        let path = url.split(['?', '#']).next().unwrap_or_default();
        let may_leave = has_dot_segment(path);
        if !may_leave && let Some(rewritten) = self.through_gateway(url) {
            return Some(rewritten);
        }
        let stays_below = !may_leave && !path.starts_with('/') && !self.rest.is_empty();
        if path.is_empty() || stays_below {
            return None;
        }
        let origin = format!("{}://{}", self.upstream.scheme()?, self.upstream.authority()?);
        let resolved = Url::parse(&(origin + &self.called_path())).ok()?.join(url).ok()?;
        let is_relative = Url::parse(url).is_err();
        self.through_gateway(resolved.as_str()).or_else(|| is_relative.then(|| resolved.into()))
    }

    /// Returns the URL on the gateway that leads to `url`, if that is within the upstream.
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
        let is_same = url.scheme() == Some(scheme) && server(&url)? == server(&self.upstream)?;
        is_same.then(|| url.path_and_query().map(ToString::to_string))?
    }
}

/// Whether a client may resolve a path to one above its beginning.
fn has_dot_segment(path: &str) -> bool {
    let path = percent_decode_str(path).decode_utf8_lossy();
    // Some clients read a backslash as a slash, and skip a tab.
    path.contains(['\\', '\t']) || path.split('/').any(|segment| matches!(segment, "." | ".."))
}

fn server(url: &Uri) -> Option<(String, u16)> {
    Some((url.host()?.to_ascii_lowercase(), url.port_u16().unwrap_or_else(|| usual_port(url))))
}

pub(super) fn usual_port(url: &Uri) -> u16 {
    if url.scheme() == Some(&Scheme::HTTPS) { 443 } else { 80 }
}

/// Whether a response has a whole JSON document of the API. A downloaded file must stay as it is.
fn is_json_document(response: &Response) -> bool {
    let word = |name| {
        let value = response.headers().get(name)?.to_str().ok()?;
        Some(value.split(';').next()?.trim().to_ascii_lowercase())
    };
    // GitHub serves files as `application/vnd.github.raw+json`.
    let is_json = |kind: String| {
        let endings = ["/json", "+json", "/jsonl", "ndjson"];
        endings.iter().any(|ending| kind.ends_with(ending)) && !kind.contains(".raw")
    };
    word(header::CONTENT_TYPE).is_some_and(is_json)
        && word(header::CONTENT_DISPOSITION).is_none_or(|kind| kind != "attachment")
        && !is_compressed(response.headers())
        && response.status() != StatusCode::PARTIAL_CONTENT
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rewritten(upstream: &str, name: HeaderName, value: &str) -> String {
        let upstream = upstream.parse().unwrap();
        let gateway = "http://node:7878/proxy/u".to_owned();
        let links = Links { upstream, gateway, rest: "/v1/x".to_owned(), includes_json: false };
        let mut headers = HeaderMap::from_iter([(name.clone(), value.parse().unwrap())]);
        links.rewrite_headers(&mut headers);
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
            ("https://a.example", "../../other/y", "http://node:7878/proxy/u/other/y"),
            ("https://a.example", "https://a.example/../y", "http://node:7878/proxy/u/y"),
            // Not within the upstream, or relative to the request.
            ("https://a.example/api", "/apis/y", "https://a.example/apis/y"),
            ("https://a.example/api", "/proxy/other/y", "https://a.example/proxy/other/y"),
            ("https://a.example/api", "../../other/y", "https://a.example/other/y"),
            ("https://a.example/api", "/api/%2e%2e/other", "https://a.example/other"),
            ("https://a.example", "//b.example/y", "https://b.example/y"),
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
