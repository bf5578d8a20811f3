//! Parses the values of settings. Each type of setting has a rule: a function and a text for
//! errors.

use std::net::{IpAddr, SocketAddr};
use std::num::{NonZeroU16, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use toml::Value;
use tracing::level_filters::LevelFilter;

use super::{LogFilter, LogFormat};
use crate::api::{AllowedOrigins, FaultInjection};
use crate::checkpoint::CheckpointPlace;
use crate::discovery::host_and_port;
use crate::engine::model::grant::NodeId;
use crate::engine::scheduling::proposals::MAX_COMMIT_INTERVAL;
use crate::gateway::{InvalidProxyUrl, ProxyUrl, normalize_host, parse_url};
use crate::peers::node_name;
use crate::spelling::{Redacted, duration, list, path, size, socket_address, split_scheme, switch};

/// What a value must be, as text and as a function.
pub(super) struct ValueRule<T> {
    pub(super) syntax: Syntax,
    pub(super) text: &'static str,
    pub(super) read: fn(&Value) -> Option<T>,
}

/// How a flag or a variable has a value, with the name of that value in the help.
#[derive(Debug, Clone, Copy)]
pub enum Syntax {
    Text(&'static str),
    /// Text for a quantity with a lower bound.
    Bounded(&'static str),
    /// Text with commas, which may be empty.
    List(&'static str),
    Number(&'static str),
    Switch,
}

impl Syntax {
    pub const fn placeholder(self) -> &'static str {
        match self {
            Self::Text(name) | Self::Bounded(name) | Self::List(name) | Self::Number(name) => name,
            Self::Switch => "true|false",
        }
    }

    /// The value that a file would have. Other text stays text, so that the error can show it.
    pub(super) fn value_of(self, text: &str) -> Value {
        let typed = match self {
            Self::Text(_) | Self::Bounded(_) | Self::List(_) => None,
            Self::Number(_) => text.parse().map(Value::Integer).ok(),
            Self::Switch => switch(text).map(Value::Boolean),
        };
        typed.unwrap_or_else(|| text.into())
    }
}

pub(super) const ADDRESS: ValueRule<SocketAddr> = ValueRule {
    syntax: Syntax::Text("ADDRESS:PORT"),
    text: "an IP address and a port, such as 127.0.0.1:7878 or [::1]:7878",
    read: |value| socket_address(value.as_str()?),
};

pub(super) const DIRECTORY: ValueRule<PathBuf> = ValueRule {
    syntax: Syntax::Text("DIRECTORY"),
    text: "the path of a directory, such as /var/lib/turnstile or ~/turnstile, without variables",
    read: |value| path(value.as_str()?).ok(),
};

pub(super) const FILE: ValueRule<PathBuf> = ValueRule {
    syntax: Syntax::Text("FILE"),
    text: "the path of a file, such as /etc/turnstile/x or ~/x, without variables",
    read: DIRECTORY.read,
};

pub(super) const CHECKPOINT_PLACE: ValueRule<Option<CheckpointPlace>> = ValueRule {
    syntax: Syntax::Text("PLACE"),
    text: "secret:NAME with the name of a Secret, the path of a file, or off",
    read: super::checkpoint::place,
};

pub(super) const DNS_NAME: ValueRule<String> = ValueRule {
    syntax: Syntax::Text("NAME"),
    text: "a DNS name, such as turnstile.example.com",
    read: |value| {
        let is_name_byte = |byte: u8| byte.is_ascii_alphanumeric() || b"-.".contains(&byte);
        let name = value.as_str().filter(|name| !name.is_empty() && name.bytes().all(is_name_byte));
        name.map(str::to_owned)
    },
};

pub(super) const SWITCH: ValueRule<bool> = ValueRule {
    syntax: Syntax::Switch,
    text: "true or false",
    read: |value| value.as_bool().or_else(|| switch(&text(value)?)),
};

pub(super) const FAULT_INJECTION: ValueRule<FaultInjection> = ValueRule {
    syntax: SWITCH.syntax,
    text: SWITCH.text,
    read: |value| {
        Some(if (SWITCH.read)(value)? { FaultInjection::Enabled } else { FaultInjection::Disabled })
    },
};

/// The port must not be 0, because the peers could not know the chosen port.
pub(super) const PEER_ADDRESS: ValueRule<SocketAddr> = ValueRule {
    syntax: Syntax::Text("ADDRESS:PORT"),
    text: "an IP address and a port from 1, such as 10.0.0.1:7978 or [::1]:7978",
    read: |value| (ADDRESS.read)(value).filter(|address| address.port() != 0),
};

/// The host may be a name that only the peers can resolve.
pub(super) const ADVERTISED_ADDRESS: ValueRule<String> = ValueRule {
    syntax: Syntax::Text("HOST:PORT"),
    text: "a host and a port from 1, such as 203.0.113.7:7978 or node-1.example:7978",
    read: |value| {
        Some(plain_address(value.as_str()?).to_owned())
            .filter(|address| host_and_port(address).is_some())
    },
};

pub(super) const NAME_SERVER: ValueRule<SocketAddr> = ValueRule {
    syntax: Syntax::Text("ADDRESS:PORT"),
    text: "an IP address and a port from 1, such as 127.0.0.1:8600 or [::1]:53",
    read: PEER_ADDRESS.read,
};

/// The entries of a list, or of a string with commas. Each entry is parsed later.
pub(super) const PEERS: ValueRule<Vec<String>> = ValueRule {
    syntax: Syntax::Text("PEER,…"),
    text: "at least one address or name, such as [\"10.0.0.1:7978\", \"10.0.0.2:7978\"], or a \
           string with commas",
    read: |value| {
        let entries = entries(value)?.into_iter().map(|entry| plain_address(entry).to_owned());
        Some(entries.collect::<Vec<_>>()).filter(|entries| !entries.is_empty())
    },
};

pub(super) const NODE: ValueRule<NodeId> = ValueRule {
    syntax: Syntax::Text("NODE"),
    text: "a node id of 16 hexadecimal digits, in quotes if it is in a file",
    read: |value| NodeId::from_digits(value.as_str()?),
};

pub(super) const NODE_NAME: ValueRule<String> = ValueRule {
    syntax: Syntax::Text("NAME"),
    text: "a name of 1 to 253 printable characters, such as \"node-1\"",
    read: |value| {
        let text = value.as_str()?.trim();
        node_name(text).filter(|name| name == text)
    },
};

pub(super) const THREADS: ValueRule<NonZeroUsize> = ValueRule {
    syntax: Syntax::Number("COUNT"),
    text: "a whole number from 1 to 1024",
    read: |value| (COUNT.read)(value).filter(|threads| threads.get() <= 1024),
};

pub(super) const SHARDS: ValueRule<NonZeroU16> = ValueRule {
    syntax: Syntax::Number("COUNT"),
    text: "a whole number from 1 to 65535",
    read: |value| NonZeroU16::new(whole(value)?.try_into().ok()?),
};

pub(super) const COUNT: ValueRule<NonZeroUsize> = ValueRule {
    syntax: Syntax::Number("COUNT"),
    text: "a whole number from 1",
    read: |value| NonZeroUsize::new(whole(value)?.try_into().ok()?),
};

pub(super) const SPAN: ValueRule<Duration> = ValueRule {
    syntax: Syntax::Text("SPAN"),
    text: "a number of seconds or a duration with units (ms, s, m, h or d), such as \"60s\" or \"1h30m\"",
    read: |value| duration(&text(value)?).ok(),
};

/// Clients send a heartbeat in a third of this time.
pub(super) const CLIENT_TIMEOUT: ValueRule<Duration> = ValueRule {
    syntax: Syntax::Bounded("TIME"),
    text: "a duration from \"1s\" to \"1h\"",
    read: |value| {
        let range = Duration::from_secs(1)..=Duration::from_secs(3600);
        (SPAN.read)(value).filter(|timeout| range.contains(timeout))
    },
};

pub(super) const COMMIT_INTERVAL: ValueRule<Duration> = ValueRule {
    syntax: Syntax::Bounded("TIME"),
    text: "a duration from \"0s\" to \"25ms\"",
    read: |value| (SPAN.read)(value).filter(|interval| *interval <= MAX_COMMIT_INTERVAL),
};

/// Host names in lower case, and IP addresses.
pub(super) const HOSTS: ValueRule<Vec<String>> = ValueRule {
    syntax: Syntax::List("HOST,…"),
    text: "host names and IP addresses without ports, such as [\"localhost\", \"10.0.0.5\"], or a \
           string with commas",
    read: |value| entries(value)?.into_iter().map(host).collect(),
};

/// Names of headers in lower case.
pub(super) const HEADERS: ValueRule<Vec<String>> = ValueRule {
    syntax: Syntax::List("HEADER,…"),
    text: "names of headers, such as [\"X-Partition-Key\"], or a string with commas",
    read: |value| {
        let name =
            |entry: &str| Some(entry.parse::<axum::http::HeaderName>().ok()?.as_str().to_owned());
        entries(value)?.into_iter().map(name).collect()
    },
};

pub(super) const PROXY: ValueRule<ProxyUrl> = ValueRule {
    syntax: Syntax::Text("URL"),
    text: InvalidProxyUrl::RULE,
    read: |value| value.as_str()?.parse().ok(),
};

pub(super) const PROXY_EXCEPTIONS: ValueRule<Vec<String>> = ValueRule {
    syntax: Syntax::List("HOST,…"),
    text: "domains, IP addresses and networks without ports, such as [\"example.com\", \
           \"10.0.0.0/8\"], or a string with commas",
    read: |value| {
        let is_valid = |entry: &str| match entry.split_once('/') {
            Some((address, bits)) => {
                let bits = address.parse::<IpAddr>().ok().zip(bits.parse::<u8>().ok());
                bits.is_some_and(|(address, bits)| bits <= if address.is_ipv4() { 32 } else { 128 })
            }
            None => entry == "*" || host(entry.strip_prefix("*.").unwrap_or(entry)).is_some(),
        };
        entries(value)?.into_iter().map(|entry| is_valid(entry).then(|| entry.to_owned())).collect()
    },
};

pub(super) const SIZE: ValueRule<u64> = ValueRule {
    syntax: Syntax::Number("BYTES"),
    text: "a whole number of bytes from 1, such as 1048576 or \"512MiB\"",
    read: |value| size(&text(value)?).filter(|bytes| *bytes > 0),
};

pub(super) const ORIGINS: ValueRule<AllowedOrigins> = ValueRule {
    syntax: Syntax::List("ORIGIN,…"),
    text: "origins or host names, such as [\"https://admin.example.com\", \"turnstile.internal\"], or \
           a string with commas",
    read: |value| AllowedOrigins::parse(entries(value)?).ok(),
};

pub(super) const URL: ValueRule<String> = ValueRule {
    syntax: Syntax::Text("URL"),
    text: "an http or https URL without query, such as https://turnstile.example.com",
    read: |value| parse_url(value.as_str()?).ok(),
};

pub(super) const COLLECTOR: ValueRule<String> = ValueRule {
    syntax: Syntax::Text("URL"),
    text: "an http URL without query, such as http://collector:4318",
    read: |value| parse_url(value.as_str()?).ok().filter(|url| url.starts_with("http://")),
};

pub(super) const FILTER: ValueRule<LogFilter> = ValueRule {
    syntax: Syntax::Text("FILTER"),
    text: "off, error, warn, info, debug or trace, or a list such as \"info,openraft=debug\"",
    read: |value| filter(value.as_str()?),
};

pub(super) const FORMAT: ValueRule<LogFormat> = ValueRule {
    syntax: Syntax::Text("text|json"),
    text: "text or json",
    read: |value| match value.as_str()?.trim().to_ascii_lowercase().as_str() {
        "text" => Some(LogFormat::Text),
        "json" => Some(LogFormat::Json),
        _ => None,
    },
};

/// A host name in lower case, or an IP address.
fn host(entry: &str) -> Option<String> {
    let host = normalize_host(entry.trim());
    let is_name_byte = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    let is_name = !host.is_empty() && host.bytes().all(is_name_byte);
    (is_name || host.parse::<IpAddr>().is_ok()).then_some(host)
}

/// Hides the credentials of a proxy. In an invalid URL, they could be anywhere.
pub(super) fn proxy_without_secret(value: Value) -> Value {
    (PROXY.read)(&value).map_or_else(|| "***".to_owned(), |url| url.to_string()).into()
}

/// An unsigned number, which may be in quotes.
fn whole(value: &Value) -> Option<u128> {
    text(value)?.trim().replace('_', "").parse().ok()
}

/// The text of a string or a number.
fn text(value: &Value) -> Option<String> {
    let is_number = value.is_integer() || value.is_float();
    value.as_str().map(str::to_owned).or_else(|| is_number.then(|| shown(value)))
}

/// The entries of a list, or of a string with commas.
fn entries(value: &Value) -> Option<Vec<&str>> {
    let texts = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter();
    let texts = texts.map(Value::as_str).collect::<Option<Vec<_>>>()?;
    // No entry has a login or a query. One with a comma must stay whole, so that errors hide it.
    let split = |text| {
        if str::contains(text, ['@', '?', '#']) { vec![text] } else { list(text).collect() }
    };
    Some(texts.into_iter().flat_map(split).collect())
}

/// An address without `http://`. Whether nodes use TLS does not depend on their addresses.
fn plain_address(text: &str) -> &str {
    // Any other URL keeps its scheme, by which errors find its private parts.
    let is_plain = |address: &str| !address.contains(['@', '?', '#']);
    split_scheme(text)
        .filter(|(is_tls, address)| !is_tls && is_plain(address))
        .map_or(text, |(_, address)| address)
}

/// Parses a log filter. It is stricter than that of `tracing`, which takes a misspelt level for the
/// name of a module and then logs nothing else.
fn filter(text: &str) -> Option<LogFilter> {
    // openraft logs many internal details. The node logs the events that matter to users itself.
    let mut modules = vec![("openraft".to_owned(), LevelFilter::OFF)];
    let mut rest = None;
    for directive in text.split(',').map(str::trim) {
        match directive.split_once('=') {
            None if rest.is_none() => rest = Some(level(directive)?),
            None => return None,
            Some(("", _)) => return None,
            Some((part, text)) => modules.push((part.to_owned(), level(text)?)),
        }
    }
    Some(LogFilter { modules, others: rest.unwrap_or(LevelFilter::INFO) })
}

fn level(name: &str) -> Option<LevelFilter> {
    match name.trim().to_ascii_lowercase().as_str() {
        "off" => Some(LevelFilter::OFF),
        "error" => Some(LevelFilter::ERROR),
        "warn" | "warning" => Some(LevelFilter::WARN),
        "info" => Some(LevelFilter::INFO),
        "debug" => Some(LevelFilter::DEBUG),
        "trace" => Some(LevelFilter::TRACE),
        _ => None,
    }
}

/// Formats a value for an error.
pub(super) fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => format!("{:?}", Redacted::new(text)),
        Value::Boolean(value) => value.to_string(),
        Value::Integer(number) => number.to_string(),
        Value::Float(number) => number.to_string(),
        // `config show` prints a date as a table, too.
        Value::Table(_) | Value::Datetime(_) => "a table".to_owned(),
        Value::Array(_) => "a list".to_owned(),
    }
}
