//! Addresses, as they are copied from a browser or a log.

use std::net::{Ipv4Addr, SocketAddr};

/// Splits `https://node:7878/` into whether it asks for TLS, and `node:7878`. The scheme is
/// optional. `None` for another scheme than http and https.
pub fn split_scheme(text: &str) -> Option<(bool, &str)> {
    let (scheme, rest) = text.trim().split_once("://").unwrap_or(("http", text.trim()));
    let is_tls = scheme.eq_ignore_ascii_case("https");
    (is_tls || scheme.eq_ignore_ascii_case("http"))
        .then(|| (is_tls, rest.strip_suffix('/').unwrap_or(rest)))
}

/// Parses an IP address, or `localhost`, with a port. `https://` is refused, because it would not
/// turn TLS on.
pub fn socket_address(text: &str) -> Option<SocketAddr> {
    let (_, address) = split_scheme(text).filter(|(is_tls, _)| !is_tls)?;
    match address.split_once(':') {
        Some((host, port)) if host.eq_ignore_ascii_case("localhost") => {
            format!("{}:{port}", Ipv4Addr::LOCALHOST).parse().ok()
        }
        _ => address.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_may_be_written_as_a_url() {
        assert_eq!(split_scheme(" HTTPS://node:1/ "), Some((true, "node:1")));
        assert_eq!(split_scheme("grpc://node:1"), None);
        for text in ["127.0.0.1:1", "localhost:1", "http://LocalHost:1/", " 127.0.0.1:1\n"] {
            assert_eq!(socket_address(text), Some(([127, 0, 0, 1], 1).into()), "{text}");
        }
        for text in [":1", "1", "localhost", "node:1", "https://127.0.0.1:1"] {
            assert_eq!(socket_address(text), None, "{text}");
        }
    }
}
