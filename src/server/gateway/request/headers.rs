//! Which headers are forwarded.
//!
//! Headers about one connection end at the gateway. So do those that name earlier proxies, because
//! they are of no concern to the platform, and those about the platform's origin, which the client
//! does not see. All others are forwarded.

use axum::body::Bytes;
use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};

/// Marks requests to hosts that could be a gateway themselves.
pub(in crate::gateway) const HOP: HeaderName = HeaderName::from_static("turnstile-hop");

/// Headers of a response that a client would apply to the gateway, and so to all upstreams.
const ABOUT_ORIGIN: [&str; 12] = [
    "accept-ch",
    "alt-svc",
    "clear-site-data",
    "critical-ch",
    "expect-ct",
    "nel",
    "public-key-pins",
    "report-to",
    "service-worker-allowed",
    "set-cookie2",
    "set-login",
    "strict-transport-security",
];

/// Removes the headers of a request that are not for the upstream.
pub(in crate::gateway) fn clean_request(headers: &mut HeaderMap) {
    let accepts_trailers = list(headers, &header::TE).any(|coding| is(coding, "trailers"));
    // The gateway has answered `Expect`, or answers it when the body is sent.
    remove_hop_by_hop(headers, |name| {
        matches!(name, "expect" | "host" | "forwarded" | "x-real-ip")
            || is_for_gateway(name)
            || name.starts_with("x-forwarded-")
    });
    if accepts_trailers {
        headers.insert(header::TE, HeaderValue::from_static("trailers"));
        headers.insert(header::CONNECTION, HeaderValue::from_static("te"));
    }
}

/// Whether a header is one of the gateway's own.
pub(super) fn is_for_gateway(name: &str) -> bool {
    name == "niceness" || name.starts_with("turnstile-")
}

/// Asks for an answer whose bytes the gateway can read, change or add to.
pub(in crate::gateway) fn accept_plain_answer(headers: &mut HeaderMap) {
    headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static("identity"));
}

/// Asks for the whole answer if the client wants to continue one. Its beginning may have been
/// rewritten, and then the upstream's offsets do not fit it.
pub(in crate::gateway) fn prevent_resuming(headers: &mut HeaderMap) {
    if headers.remove(header::IF_RANGE).is_some() {
        headers.remove(header::RANGE);
    }
}

/// Copies the values. They are parts of the connection's buffer, which would stay in memory for as
/// long as the request waits.
pub(in crate::gateway) fn detach(headers: &mut HeaderMap) {
    let mut all = Vec::with_capacity(headers.values().map(HeaderValue::len).sum());
    for value in headers.values() {
        all.extend_from_slice(value.as_bytes());
    }
    let mut all = Bytes::from(all);
    for value in headers.values_mut() {
        if let Ok(copy) = HeaderValue::from_maybe_shared(all.split_to(value.len())) {
            *value = copy;
        }
    }
}

/// Removes the headers of a response that concern the connection to the upstream, or its origin.
pub(in crate::gateway) fn clean_response(headers: &mut HeaderMap) {
    remove_hop_by_hop(headers, |name| ABOUT_ORIGIN.contains(&name));
}

/// Whether a body has a transfer coding that the gateway has not offered, and cannot remove.
pub(in crate::gateway) fn has_unknown_coding(headers: &HeaderMap) -> bool {
    list(headers, &header::TRANSFER_ENCODING)
        .any(|encoding| !is(encoding, "chunked") && !is(encoding, "identity"))
}

/// Whether the content of a body is compressed.
pub(in crate::gateway) fn is_compressed(headers: &HeaderMap) -> bool {
    list(headers, &header::CONTENT_ENCODING)
        .any(|encoding| !encoding.is_empty() && !is(encoding, "identity"))
}

/// Whether the client wants another protocol on this connection, such as WebSocket. HTTP/2 is
/// offered by some clients with every request, and needs no answer.
pub(in crate::gateway) fn wants_upgrade(headers: &HeaderMap) -> bool {
    list(headers, &header::CONNECTION).any(|name| is(name, "upgrade"))
        && list(headers, &header::UPGRADE).any(|protocol| !is(protocol, "h2c"))
}

/// Removes the headers that concern one connection, and those whose names are `unwanted`.
fn remove_hop_by_hop(headers: &mut HeaderMap, unwanted: impl Fn(&str) -> bool) {
    let named = list(headers, &header::CONNECTION).filter(|name| !is(name, "keep-alive"));
    let named = named.filter_map(|name| name.parse().ok());
    let is_removed = |name: &str| {
        matches!(name, "connection" | "keep-alive" | "te" | "transfer-encoding" | "upgrade")
            || name.starts_with("proxy-")
            || unwanted(name)
    };
    let known = headers.keys().filter(|name| is_removed(name.as_str())).cloned();
    let removed: Vec<HeaderName> = known.chain(named).collect();
    for name in removed {
        headers.remove(name);
    }
}

/// The members of a header that is a list.
fn list<'a>(headers: &'a HeaderMap, name: &HeaderName) -> impl Iterator<Item = &'a str> {
    let values = headers.get_all(name).iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

fn is(member: &str, wanted: &str) -> bool {
    member.eq_ignore_ascii_case(wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(lines: &[(&'static str, &'static str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in lines {
            headers.append(*name, HeaderValue::from_static(value));
        }
        headers
    }

    #[test]
    fn headers_about_the_connection_and_the_gateway_are_removed() {
        let mut sent = headers(&[
            ("connection", "close, X-Once"),
            ("x-once", "1"),
            ("keep-alive", "timeout=5"),
            ("proxy-authorization", "secret"),
            ("te", "gzip"),
            ("transfer-encoding", "chunked"),
            ("upgrade", "h2c"),
            ("forwarded", "for=1.2.3.4"),
            ("x-forwarded-for", "1.2.3.4"),
            ("x-real-ip", "1.2.3.4"),
            ("host", "node"),
            ("expect", "100-continue"),
            ("niceness", "3"),
            ("turnstile-max-wait", "3"),
            ("authorization", "Bearer a"),
            ("cookie", "a=1"),
            ("cookie", "b=2"),
            ("priority", "u=1"),
            ("x-stainless-lang", "python"),
        ]);
        clean_request(&mut sent);
        let kept = headers(&[
            ("authorization", "Bearer a"),
            ("cookie", "a=1"),
            ("cookie", "b=2"),
            ("priority", "u=1"),
            ("x-stainless-lang", "python"),
        ]);
        assert_eq!(sent, kept);
    }

    #[test]
    fn detached_headers_are_the_same() {
        let lines = [("a", "1"), ("b", "22"), ("a", ""), ("c", "4444"), ("b", "55555"), ("a", "6")];
        let mut detached = headers(&lines);
        detach(&mut detached);
        assert_eq!(detached, headers(&lines));
    }

    #[test]
    fn a_client_that_accepts_trailers_still_does() {
        let mut sent = headers(&[("te", "gzip, trailers"), ("connection", "TE")]);
        clean_request(&mut sent);
        assert_eq!(sent, headers(&[("te", "trailers"), ("connection", "te")]));
    }

    #[test]
    fn only_other_protocols_are_upgrades() {
        for (lines, wants) in [
            (&[("connection", "Upgrade"), ("upgrade", "websocket")] as &[_], true),
            (&[("connection", "Upgrade, HTTP2-Settings"), ("upgrade", "h2c")], false),
            (&[("upgrade", "websocket")], false),
        ] {
            assert_eq!(wants_upgrade(&headers(lines)), wants, "{lines:?}");
        }
    }
}
