//! Keeps web pages from using a node through the browser of someone who can reach it.
//!
//! A page can send forms and load images from any address. If its name is rebound to 127.0.0.1, it
//! can also send any request to that machine, and read the answer.

use std::net::IpAddr;

use axum::extract::Request;
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderName, Version, header};

use crate::listener::Arrival;
use crate::serving::Problem;
use crate::spelling::split_scheme;

const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// The origins and host names that an operator has allowed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowedOrigins(Vec<AllowedOrigin>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct AllowedOrigin {
    /// `None` for a host name, which allows any scheme.
    is_tls: Option<bool>,
    authority: Authority,
}

/// The scheme, host and port of a web page.
struct Origin {
    is_tls: bool,
    authority: Authority,
}

impl AllowedOrigins {
    /// An entry is an origin, such as `https://admin.example.com`, or a host name for any scheme and
    /// port.
    ///
    /// # Errors
    /// The first entry that is neither.
    pub fn parse<'a>(entries: impl IntoIterator<Item = &'a str>) -> Result<Self, &'a str> {
        let parse = |entry: &'a str| {
            let Origin { is_tls, authority } =
                origin(entry).filter(|_| !entry.contains('*')).ok_or(entry)?;
            Ok(AllowedOrigin { is_tls: entry.contains("://").then_some(is_tls), authority })
        };
        entries.into_iter().map(parse).collect::<Result<_, _>>().map(Self)
    }

    /// # Errors
    /// If a browser may have sent the request for a foreign page. `is_forwarded` is true if the
    /// request's headers are meant for a platform.
    pub(super) fn check(&self, request: &Request, is_forwarded: bool) -> Result<(), Problem> {
        let arrival = request.extensions().get::<Arrival>().copied().unwrap_or_default();
        // No browser speaks HTTP/2 without TLS.
        if request.version() == Version::HTTP_2 && !arrival.is_tls {
            return Ok(());
        }
        let headers = request.headers();
        let host = text(headers, &header::HOST).and_then(|host| host.parse().ok());
        let host: Option<Authority> = host.or_else(|| request.uri().authority().cloned());
        // With TLS, a browser refuses the certificate for a rebound name.
        if let Some(host) = host.as_ref().filter(|_| arrival.is_loopback && !arrival.is_tls)
            && !is_loopback(host.host())
            && !self.0.iter().any(|allowed| is_same_host(&allowed.authority, host))
        {
            return Err(Problem::foreign_host(host.host()));
        }
        // Programs send platforms the referrer that their keys are restricted to.
        let referrer = text(headers, &header::REFERER).filter(|_| !is_forwarded);
        let site = text(headers, &FETCH_SITE);
        let page = text(headers, &header::ORIGIN).or(referrer);
        let page_origin = page.and_then(|page| origin(page.get(..end_of_origin(page))?));
        let is_own = match site {
            Some(site) => matches!(site, "same-origin" | "none"),
            None => {
                page.is_none()
                    || page_origin.as_ref().map(|origin| &origin.authority) == host.as_ref()
            }
        };
        let is_foreign_origin = headers.contains_key(header::ORIGIN)
            && site != Some("same-origin")
            && page_origin.as_ref().is_none_or(|origin| Some(&origin.authority) != host.as_ref());
        if (is_own && !is_foreign_origin) || page_origin.is_some_and(|origin| self.allows(&origin))
        {
            return Ok(());
        }
        Err(Problem::foreign_page(page.and_then(|page| page.get(..end_of_origin(page)))))
    }

    fn allows(&self, origin: &Origin) -> bool {
        self.0.iter().any(|AllowedOrigin { is_tls, authority }| match is_tls {
            Some(is_tls) => *is_tls == origin.is_tls && *authority == origin.authority,
            None => {
                *authority == origin.authority
                    || authority.port().is_none() && is_same_host(authority, &origin.authority)
            }
        })
    }
}

fn text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    // What is not text is no origin or host that is allowed.
    headers.get(name).map(|value| value.to_str().unwrap_or("?"))
}

/// Where the path of a URL begins.
fn end_of_origin(url: &str) -> usize {
    url.match_indices('/').nth(2).map_or(url.len(), |(at, _)| at)
}

fn origin(text: &str) -> Option<Origin> {
    let (is_tls, authority) = split_scheme(text)?;
    // Browsers leave the usual port out.
    let authority =
        authority.strip_suffix(if is_tls { ":443" } else { ":80" }).unwrap_or(authority);
    Some(Origin { is_tls, authority: authority.parse().ok()? })
}

fn is_same_host(one: &Authority, other: &Authority) -> bool {
    one.host().eq_ignore_ascii_case(other.host())
}

/// Whether no name server can make a host stand for another machine.
fn is_loopback(host: &str) -> bool {
    let host = host.trim_matches(['[', ']']).trim_end_matches('.').to_ascii_lowercase();
    let is_address = host.parse().is_ok_and(|ip: IpAddr| ip.to_canonical().is_loopback());
    is_address || host == "localhost" || host.ends_with(".localhost")
}
