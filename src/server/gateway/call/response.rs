//! The response to the client: the upstream's answer, with links that lead through the gateway.

use std::time::Duration;

use axum::body::Body;
use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};
use axum::http::{StatusCode, Uri};
use axum::response::Response;

use super::Call;
use crate::gateway::Upstream;
use crate::gateway::record::Record;
use crate::gateway::request::headers::clean_response;
use crate::gateway::request::route::PREFIX;
use crate::gateway::response::answer::Answer;
use crate::gateway::response::held::HeldBody;
use crate::gateway::response::links::{self, Links};
use crate::refusal;
use crate::wire::throttle::ClientRequestId;

const REQUEST_ID: HeaderName = HeaderName::from_static("turnstile-request-id");
const WAITED: HeaderName = HeaderName::from_static("turnstile-waited");

/// The URL under which the client has found the upstream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct CalledAs {
    /// `None` if the request names no host.
    host: Option<String>,
    /// Whether this node or a proxy has received the request with TLS.
    is_tls: bool,
    /// The first segment of the path after [`PREFIX`].
    segment: String,
    /// Whether the path goes on after that segment.
    has_rest: bool,
}

impl CalledAs {
    pub(super) fn new(segment: String, uri: &Uri, headers: &HeaderMap, is_tls: bool) -> Self {
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
        // HTTP/2 has the host in the URI.
        let host = text(header::HOST).or_else(|| Some(uri.authority()?.as_str()));
        // Each proxy may add its scheme. The first one is the client's.
        let schemes = text(HeaderName::from_static("x-forwarded-proto"));
        let first = schemes.and_then(|schemes| schemes.split(',').next());
        let is_tls =
            is_tls || first.is_some_and(|scheme| scheme.trim().eq_ignore_ascii_case("https"));
        let has_rest = uri.path().len() > PREFIX.len() + segment.len();
        Self { host: host.map(str::to_owned), is_tls, segment, has_rest }
    }

    /// The URL, without a slash at the end. `base` is the gateway's public URL, if it is known.
    fn url(&self, base: Option<&str>) -> String {
        let scheme = if self.is_tls { "https" } else { "http" };
        let by_host = || self.host.as_ref().map(|host| format!("{scheme}://{host}"));
        let base = base.map(str::to_owned).or_else(by_host).unwrap_or_default();
        format!("{}{PREFIX}{}", base.trim_end_matches('/'), self.segment)
    }
}

impl Call {
    pub(super) fn links(&self) -> Links {
        let gateway = self.called_as.url(self.gateway.config.url.as_deref());
        let Upstream { uri, rewrite_urls, .. } = &*self.upstream;
        let base = uri.path().trim_end_matches('/');
        let rest = self.uri.path().strip_prefix(base).unwrap_or_default();
        // An upstream without a path is called at `/` for both.
        let rest = if self.called_as.has_rest { rest } else { "" }.to_owned();
        Links { upstream: uri.clone(), gateway, rest, includes_json: *rewrite_urls }
    }

    pub(super) fn respond(self, mut answer: Answer, mut record: Box<Record>) -> Response {
        let status = answer.head.status;
        record.status = Some(status);
        let remedy =
            "keep the upstream's max_wait below the lifetime that callers' tokens have left";
        refusal::warn_if_expired(status.as_u16(), self.turns.waited, remedy);
        let mut headers = std::mem::take(&mut answer.head.headers);
        clean_response(&mut headers);
        let has_links = self.upstream.rewrite_urls || links::has_links(&headers);
        add_own_headers(&mut headers, &self.request_id, self.turns.waited);
        let hold = answer.hold.take();
        let body = answer.into_body(self.upstream.idle_timeout, record);
        let body = match hold {
            Some(hold) => Body::new(HeldBody::new(body, *hold, self.gateway.clock)),
            None => Body::new(body),
        };
        let response = response(status, headers, body);
        if has_links { self.links().rewrite(response) } else { response }
    }
}

/// Adds the headers of the gateway.
pub(super) fn add_own_headers(headers: &mut HeaderMap, id: &ClientRequestId, waited: Duration) {
    if let Ok(id) = HeaderValue::try_from(id.to_text()) {
        headers.insert(REQUEST_ID, id);
    }
    headers.insert(WAITED, in_seconds(waited));
}

/// With three decimals. Every response has one, and floats are slow to format.
fn in_seconds(span: Duration) -> HeaderValue {
    const NO_TIME: HeaderValue = HeaderValue::from_static("0.000");
    match (span.as_micros() + 500) / 1000 {
        0 => NO_TIME,
        millis => format!("{}.{:03}", millis / 1000, millis % 1000).try_into().unwrap_or(NO_TIME),
    }
}

pub(super) fn response(status: StatusCode, headers: HeaderMap, body: Body) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    *response.headers_mut() = headers;
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_is_rounded_to_milliseconds() {
        for (micros, text) in
            [(0, "0.000"), (499, "0.000"), (7_500, "0.008"), (61_999_900, "62.000")]
        {
            assert_eq!(in_seconds(Duration::from_micros(micros)), text);
        }
    }

    #[test]
    fn the_gateway_is_called_as_before_unless_its_url_is_known() {
        let url = |uri: &str, lines: &[(&'static str, &'static str)], base| {
            let headers = lines.iter().map(|(name, value)| {
                (HeaderName::from_static(name), HeaderValue::from_static(value))
            });
            let uri = uri.parse().unwrap();
            CalledAs::new("u~7".to_owned(), &uri, &headers.collect(), false).url(base)
        };
        assert_eq!(url("/a", &[("host", "n:78")], None), "http://n:78/proxy/u~7");
        assert_eq!(url("http://n:78/a", &[], None), "http://n:78/proxy/u~7");
        let behind_proxy = [("host", "n"), ("x-forwarded-proto", "https")];
        assert_eq!(url("/a", &behind_proxy, None), "https://n/proxy/u~7");
        assert_eq!(url("/a", &behind_proxy, Some("http://m/t/")), "http://m/t/proxy/u~7");
        assert_eq!(url("/a", &[], None), "/proxy/u~7");
    }
}
