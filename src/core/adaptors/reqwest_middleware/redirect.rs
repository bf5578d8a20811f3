//! The request that a redirect asks for, by the rules that reqwest follows itself.

use std::time::Duration;

use reqwest::header::{self, HeaderName};
use reqwest::{Method, Request, Response, Url};
use thiserror::Error;

/// What describes a body, and goes with it.
const OF_THE_BODY: [HeaderName; 4] = [
    header::CONTENT_TYPE,
    header::CONTENT_LENGTH,
    header::CONTENT_ENCODING,
    header::TRANSFER_ENCODING,
];

/// What another origin must not get.
const OF_THE_ORIGIN: [HeaderName; 6] = [
    header::AUTHORIZATION,
    header::COOKIE,
    HeaderName::from_static("cookie2"),
    header::PROXY_AUTHORIZATION,
    header::WWW_AUTHENTICATE,
    header::HOST,
];

/// The error of a request whose redirect the client has followed itself.
#[derive(Debug, Error)]
#[error(
    "the client has followed a redirect to {origin} without a slot, and each call needs one: build \
     the client with redirect(Policy::none()), and use ThrottleMiddleware::with_redirects"
)]
pub(super) struct Unthrottled {
    /// The rest of the URL may have a secret.
    origin: String,
}

impl Unthrottled {
    pub(super) fn to(url: &Url) -> Self {
        Self { origin: url.origin().ascii_serialization() }
    }
}

/// The error of a request that is redirected to another origin, if there is no client for that.
#[derive(Debug, Error)]
#[error(
    "the request was redirected to {origin}, which a later middleware could send a credential: use \
     ThrottleMiddleware::with_other_origins"
)]
pub(super) struct OtherOrigin {
    origin: String,
}

impl OtherOrigin {
    pub(super) fn at(url: &Url) -> Self {
        Self { origin: url.origin().ascii_serialization() }
    }
}

/// A copy of a request that is about to be sent.
pub(super) struct Original {
    request: Request,
    /// Whether its body is a stream, which the copy lacks.
    has_lost_body: bool,
}

impl Original {
    pub(super) fn of(request: &Request) -> Self {
        let without_body = || {
            let mut copy = Request::new(request.method().clone(), request.url().clone());
            copy.headers_mut().clone_from(request.headers());
            *copy.timeout_mut() = request.timeout().copied();
            Self { request: copy, has_lost_body: true }
        };
        let whole = request.try_clone().map(|request| Self { request, has_lost_body: false });
        whole.unwrap_or_else(without_body)
    }

    /// Returns the request at the URL of `response`, if the client has followed a redirect to it.
    ///
    /// Further parameters are no sign of a redirect, because a later middleware may sign with them.
    pub(super) fn followed_by_client(self, response: &Response) -> Option<Request> {
        let mut request = self.request;
        let sent = request.url();
        let answered = response.url();
        let is_kept = |pair| answered.query_pairs().any(|other| other == pair);
        let is_same = sent.origin() == answered.origin()
            && sent.path() == answered.path()
            && (sent.query() == answered.query() || sent.query_pairs().all(is_kept));
        // A response that a middleware has made up, as a cache does, has a placeholder for its URL.
        if is_same || answered.host_str() == Some("no.url.provided.local") {
            return None;
        }
        request.url_mut().clone_from(answered);
        Some(request)
    }

    /// Returns the next request, or `None` if `response` is no redirect that can be followed. The
    /// response `took` a part of the timeout.
    pub(super) fn follow(self, response: &Response, took: Duration) -> Option<Request> {
        let mut request = self.request;
        let becomes_get = match response.status().as_u16() {
            301 | 302 => request.method() == Method::POST,
            303 => request.method() != Method::HEAD,
            307 | 308 => false,
            _ => return None,
        };
        let location = str::from_utf8(response.headers().get(header::LOCATION)?.as_bytes()).ok()?;
        let url = response.url().join(location).ok()?;
        if !matches!(url.scheme(), "http" | "https") || (self.has_lost_body && !becomes_get) {
            return None;
        }
        if becomes_get {
            *request.method_mut() = Method::GET;
            *request.body_mut() = None;
            remove(&mut request, &OF_THE_BODY);
        }
        if url.origin() != request.url().origin() {
            remove(&mut request, &OF_THE_ORIGIN);
        }
        *request.url_mut() = url;
        *request.timeout_mut() = request.timeout().map(|timeout| timeout.saturating_sub(took));
        Some(request)
    }
}

fn remove(request: &mut Request, names: &[HeaderName]) {
    for name in names {
        request.headers_mut().remove(name);
    }
}
