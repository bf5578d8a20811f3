//! Node addresses as configured: a host and a port.

/// Splits `10.0.0.1:7878`, `node-1:7878` or `[::1]:7878` into host and port. Returns `None` for any
/// other text, and for port 0. An IPv6 host keeps its brackets.
pub fn host_and_port(text: &str) -> Option<(&str, u16)> {
    let (host, port) = text.rsplit_once(':')?;
    let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(address) => address.parse::<std::net::Ipv6Addr>().is_ok(),
        None => is_host_name(host),
    };
    let is_number = port.bytes().all(|digit| digit.is_ascii_digit());
    let port = port.parse().ok().filter(|port| is_number && *port != 0)?;
    is_host.then_some((host, port))
}

/// Whether `text` consists of the characters of a host name and is not too long.
fn is_host_name(text: &str) -> bool {
    let is_part = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_');
    !text.is_empty() && text.len() <= 253 && text.bytes().all(is_part)
}

/// Whether `text` is a valid DNS name: labels of 1 to 63 bytes, with or without a trailing dot.
pub(super) fn is_dns_name(text: &str) -> bool {
    let labels = text.strip_suffix('.').unwrap_or(text);
    is_host_name(labels) && labels.split('.').all(|label| (1..=63).contains(&label.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_host_and_a_port() {
        for (text, host, port) in [
            ("10.0.0.1:7878", "10.0.0.1", 7878),
            ("node-1.local:1", "node-1.local", 1),
            ("[::1]:65535", "[::1]", 65535),
        ] {
            assert_eq!(host_and_port(text), Some((host, port)));
        }
    }

    #[test]
    fn any_other_text_is_not_an_address() {
        for text in [
            "",
            "node",
            ":1",
            "node:",
            "node:0",
            "node:65536",
            "node:+1",
            "::1:7878",
            "[node]:1",
            "a b:1",
            "http://a:1",
            "a/b:1",
        ] {
            assert_eq!(host_and_port(text), None, "{text:?}");
        }
    }

    #[test]
    fn labels_of_a_dns_name_have_1_to_63_bytes() {
        let longest = "a".repeat(63);
        for name in ["a", "a.", "_turnstile._tcp.example", "10.0.0.1", longest.as_str()] {
            assert!(is_dns_name(name), "{name:?}");
        }
        let longer = "a".repeat(64);
        for name in ["", ".", "a..", "a..b", ".a", "a b", "a:1", "[::1]", longer.as_str()] {
            assert!(!is_dns_name(name), "{name:?}");
        }
    }
}
