//! Keeps the cookies of an upstream apart from those of the others.
//!
//! Clients file cookies by host and path, and all upstreams have the gateway's host. So each cookie
//! gets a path within the URL under which the client has found its upstream.
//!
//! Promises: a cookie returns with the requests to that URL that would have had it without the
//! gateway, and with no others. Its name and value stay, because programs read them.
//! Source: RFC 6265, sections 5.1 to 5.3.

use std::net::IpAddr;

use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::uri::Scheme;

use super::links::Links;

/// Begins the second name of a cookie whose own name makes demands that the gateway cannot meet.
const ALIAS: &str = "turnstile-";

/// Replaces each `Set-Cookie` by what the client has to store.
pub(super) fn confine(headers: &mut HeaderMap, links: &Links) {
    let header::Entry::Occupied(entry) = headers.entry(header::SET_COOKIE) else { return };
    let lines: Vec<String> = entry.remove_entry_mult().1.map(|line| to_text(&line)).collect();
    for line in lines.iter().flat_map(|line| confined(line, links)) {
        if let Some(line) = to_value(&line) {
            headers.append(header::SET_COOKIE, line);
        }
    }
}

/// Gives the cookies of a request the names that the upstream has set.
pub(in crate::gateway) fn restore_names(headers: &mut HeaderMap) {
    let lines: Vec<String> = headers.get_all(header::COOKIE).iter().map(to_text).collect();
    let pairs = || lines.iter().flat_map(|line| line.split(';')).map(str::trim_ascii);
    if !pairs().any(|pair| behind_alias(pair).is_some()) {
        return;
    }
    // A jar that ignores the demands of names has both.
    let has = |wanted: &str| pairs().any(|pair| split(pair).0 == split(wanted).0);
    let restored = pairs().filter_map(|pair| match behind_alias(pair) {
        Some(own) => (!has(own)).then_some(own),
        None => Some(pair),
    });
    if let Some(line) = to_value(&restored.collect::<Vec<_>>().join("; ")) {
        headers.insert(header::COOKIE, line);
    }
}

fn behind_alias(pair: &str) -> Option<&str> {
    pair.strip_prefix(ALIAS).filter(|own| Demand::of(own).is_some())
}

/// What a client demands of a cookie because of the prefix of its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Demand {
    /// It has `Secure`.
    Secure,
    /// It also has `Path=/`, and no `Domain`.
    WholeHost,
}

impl Demand {
    fn of(name: &str) -> Option<Self> {
        match name.strip_prefix("__")?.split_once('-')?.0.to_ascii_lowercase().as_str() {
            "host" => Some(Self::WholeHost),
            "secure" | "http" => Some(Self::Secure),
            _ => None,
        }
    }
}

/// The lines that stand for one `Set-Cookie`. There are none if clients would have ignored it.
fn confined(line: &str, links: &Links) -> Vec<String> {
    let mut attributes = line.split(';').map(str::trim_ascii);
    let pair = attributes.next().unwrap_or_default();
    let attribute = |wanted: &str| {
        let mut all = attributes.clone().map(split);
        all.rfind(|(name, _)| name.eq_ignore_ascii_case(wanted)).map(|(_, value)| value)
    };
    let domain = attribute("domain").filter(|domain| !domain.is_empty());
    let host = links.upstream.host().unwrap_or_default();
    if domain.is_some_and(|domain| !is_in_domain(host, domain)) {
        return Vec::new();
    }
    let is_secure = attribute("secure").is_some();
    let has_upstream_tls = links.upstream.scheme() == Some(&Scheme::HTTPS);
    let has_gateway_tls = links.gateway.starts_with("https:");
    let drops_secure = is_secure && has_upstream_tls && !has_gateway_tls;
    let may_return = !is_secure || has_upstream_tls || !has_gateway_tls;
    let stated_path = attribute("path").map(|path| path.trim_matches('"'));
    let called = links.called_path();
    let path = stated_path.filter(|path| path.starts_with('/')).unwrap_or(directory(&called));
    let path = format!("Path={}", path_at_gateway(path, may_return, links));
    let kept = attributes.clone().filter(|attribute| {
        let (name, value) = split(attribute);
        match name.to_ascii_lowercase().as_str() {
            "" | "path" | "domain" => false,
            // Browsers refuse the other two without `Secure`.
            "secure" | "partitioned" => !drops_secure,
            "samesite" if value.eq_ignore_ascii_case("none") => !drops_secure,
            _ => true,
        }
    });
    let line = [pair, &path].into_iter().chain(kept).collect::<Vec<_>>().join("; ");
    let needs_alias = match Demand::of(pair) {
        Some(Demand::WholeHost) => is_secure && stated_path == Some("/") && domain.is_none(),
        Some(Demand::Secure) => drops_secure,
        None => false,
    };
    let alias = needs_alias.then(|| format!("{ALIAS}{line}"));
    [line].into_iter().chain(alias).collect()
}

/// Converts the path of a cookie.
fn path_at_gateway(path: &str, may_return: bool, links: &Links) -> String {
    let base = links.upstream.path().trim_end_matches('/');
    let within = if covers(path, base) || path == "/" {
        Some("")
    } else {
        path.strip_prefix(base).filter(|rest| rest.starts_with('/'))
    };
    let own = links.gateway_path();
    let path = match within.filter(|_| may_return) {
        Some(rest) => format!("{own}{rest}"),
        // Programs can read this cookie, but the gateway forwards no request with such a path.
        None => format!("{own}/..{path}"),
    };
    path.replace(';', "%3B")
}

/// Whether a cookie with the path `cookie` is sent with a request to `path`.
fn covers(cookie: &str, path: &str) -> bool {
    path.strip_prefix(cookie)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/') || cookie.ends_with('/'))
}

/// The path of a cookie that states none.
fn directory(path: &str) -> &str {
    path.rsplit_once('/').map(|(start, _)| start).filter(|start| !start.is_empty()).unwrap_or("/")
}

fn is_in_domain(host: &str, domain: &str) -> bool {
    let domain = domain.trim_matches('"').trim_start_matches('.').to_ascii_lowercase();
    host == domain || (host.ends_with(&format!(".{domain}")) && host.parse::<IpAddr>().is_err())
}

/// The name and the value of a cookie or an attribute.
fn split(pair: &str) -> (&str, &str) {
    let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
    (name.trim_ascii(), value.trim_ascii())
}

/// One character for each byte, because a value need not be UTF-8.
fn to_text(line: &HeaderValue) -> String {
    line.as_bytes().iter().copied().map(char::from).collect()
}

fn to_value(text: &str) -> Option<HeaderValue> {
    let bytes: Option<Vec<u8>> = text.chars().map(|letter| u8::try_from(letter).ok()).collect();
    HeaderValue::try_from(bytes?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(upstream: &str, gateway: &str, line: &[u8]) -> Vec<Vec<u8>> {
        let links = Links {
            upstream: upstream.parse().unwrap(),
            gateway: gateway.to_owned(),
            rest: String::new(),
            includes_json: false,
        };
        let line = HeaderValue::from_bytes(line).unwrap();
        let mut headers = HeaderMap::from_iter([(header::SET_COOKIE, line)]);
        confine(&mut headers, &links);
        headers.values().map(|line| line.as_bytes().to_vec()).collect()
    }

    #[test]
    fn secure_stays_only_where_it_means_the_same() {
        let line = b"a=\xe9; Secure; SameSite=None; Domain=.Example.com";
        for (upstream, gateway, expected) in [
            ("https", "https", &b"a=\xe9; Path=/t/proxy/u; Secure; SameSite=None"[..]),
            ("https", "http", b"a=\xe9; Path=/t/proxy/u"),
            ("http", "http", b"a=\xe9; Path=/t/proxy/u; Secure; SameSite=None"),
            ("http", "https", b"a=\xe9; Path=/t/proxy/u/../; Secure; SameSite=None"),
        ] {
            let upstream = format!("{upstream}://api.example.com");
            assert_eq!(stored(&upstream, &format!("{gateway}://n/t/proxy/u"), line), [expected]);
        }
    }

    #[test]
    fn a_cookie_of_another_domain_is_dropped() {
        for (host, domain) in [("a.example", "n"), ("ba.example", "a.example"), ("8.8.8.8", "8.8")]
        {
            let line = format!("a=1; Domain={domain}");
            let lines = stored(&format!("https://{host}"), "http://n/proxy/u", line.as_bytes());
            assert!(lines.is_empty(), "{host}");
        }
    }
}
