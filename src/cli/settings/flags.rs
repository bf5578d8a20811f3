//! The settings as flags, with their help texts.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use super::deprecated::FormerFlags;
use super::key::Key;
use super::source::FILE_VARIABLE;

/// Explains the sources of the settings at the end of `--help`.
pub(crate) const SOURCES: &str = "\
Each setting can be a flag (--shards 4), an environment variable (TURNSTILE_SHARDS=4) or a key of
the settings file (shards = 4). A flag overrides the environment, which overrides the file.
`turnstile config show` prints each value with its source.";

/// The heading of the flags that only tests and other programs need.
pub(crate) const TESTING: &str = "Testing";

/// The end of a long help: the sources of the settings, and examples.
pub(crate) fn sources_and_examples(examples: &[&str]) -> String {
    let heading = if examples.len() == 1 { "Example" } else { "Examples" };
    format!("{SOURCES}\n\n{heading}:\n  {}", examples.join("\n  "))
}

/// The settings of `turnstile node` as flags. All values are text, because the values of all
/// sources are parsed in one place. The flags without a heading come first in the help.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct SettingsArgs {
    /// Directory of the log; created if it is missing [no default: set this or --memory]
    #[arg(long, value_name = "DIRECTORY")]
    data: Option<String>,
    /// Public IP address and port [default: 127.0.0.1:7878]
    #[arg(long, value_name = "ADDRESS:PORT")]
    listen: Option<String>,
    /// Nodes of the cluster, as HOST:PORT, dns:NAME:PORT or srv:NAME, separated by commas
    /// [default: none, the node runs alone]
    #[arg(long, value_name = "PEER,…")]
    peers: Option<String>,
    /// IP address and port for the other nodes [no default: required with --peers]
    #[arg(long, value_name = "ADDRESS:PORT")]
    peer_listen: Option<String>,
    /// Number of new nodes that found a cluster, more than half of all [default: all in --peers;
    /// required with dns: or srv:]
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    expect: Option<String>,
    /// TOML file with settings [env: TURNSTILE_CONFIG]
    #[arg(long, value_name = "FILE", value_parser = crate::spelling::path)]
    pub(super) config: Option<PathBuf>,

    /// Keep the log in memory, so that a restart forgets all charges [default: false]
    #[arg(
        long,
        value_name = "true|false",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        help_heading = "Storage"
    )]
    memory: Option<String>,
    /// Id of the node to which the directory must belong, to detect a lost volume [default: any]
    #[arg(long, value_name = "NODE", help_heading = "Storage")]
    expected_node: Option<String>,

    /// Address at which the other nodes reach this one [default: --peer-listen]
    #[arg(long, value_name = "HOST:PORT", help_heading = "Cluster")]
    peer_advertise: Option<String>,
    /// DNS server for the names in --peers [default: those of the system]
    #[arg(long, value_name = "ADDRESS:PORT", help_heading = "Cluster")]
    nameserver: Option<String>,
    /// Replace a cluster that has lost its majority, by the DNS records of --peers [default: true
    /// if all peers are names]
    #[arg(
        long,
        value_name = "true|false",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        help_heading = "Cluster"
    )]
    heal: Option<String>,
    /// Longest time for which a new cluster or node grants nothing on a connection, in case another
    /// has just used its limit [default: 60s, and none without --peers]
    #[arg(long, value_name = "SPAN", help_heading = "Cluster")]
    cold_start_hold: Option<String>,

    /// Number of threads that serve [default: one less than the cores, from 1 to 16]
    #[arg(
        long,
        value_name = "COUNT",
        allow_hyphen_values = true,
        help_heading = "Capacity and limits"
    )]
    threads: Option<String>,
    /// Number of actors that share the connections [default: one per core, at most 8]
    #[arg(
        long,
        value_name = "COUNT",
        allow_hyphen_values = true,
        help_heading = "Capacity and limits"
    )]
    shards: Option<String>,
    /// Maximum number of waiting requests per connection, about 1 KB each [default: 100000]
    #[arg(
        long,
        value_name = "COUNT",
        allow_hyphen_values = true,
        help_heading = "Capacity and limits"
    )]
    max_waiters_per_connection: Option<String>,
    /// Maximum number of connections in use, at most 4 KB each on average [default: 1000000]
    #[arg(
        long,
        value_name = "COUNT",
        allow_hyphen_values = true,
        help_heading = "Capacity and limits"
    )]
    max_keys: Option<String>,
    /// Maximum number of waiting requests and permits in use, on all connections [default: 250000]
    #[arg(
        long,
        value_name = "COUNT",
        allow_hyphen_values = true,
        help_heading = "Capacity and limits"
    )]
    max_in_flight: Option<String>,
    /// How long a client that shares a limit may be silent before others get its part
    /// [default: 30s]
    #[arg(
        long,
        value_name = "TIME",
        allow_hyphen_values = true,
        help_heading = "Capacity and limits"
    )]
    client_timeout: Option<String>,
    /// Reject requests whose limits differ from those in force, instead of applying the strictest
    /// [default: false]
    #[arg(
        long,
        value_name = "true|false",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        help_heading = "Capacity and limits"
    )]
    strict_limits: Option<String>,

    /// Hosts to which the gateway may forward although they are not public or use plain http
    /// [default: none]
    #[arg(long, value_name = "HOST,…", help_heading = "Gateway")]
    gateway_allow_hosts: Option<String>,
    /// Memory for the bodies of waiting requests [default: 1073741824]
    #[arg(long, value_name = "BYTES", allow_hyphen_values = true, help_heading = "Gateway")]
    gateway_buffer_bytes: Option<String>,
    /// Time for forwarded calls to end when the node shuts down [default: 30s]
    #[arg(long, value_name = "SPAN", help_heading = "Gateway")]
    gateway_drain: Option<String>,
    /// Public URL of the gateway, for links in responses [default: the host that the client calls]
    #[arg(long, value_name = "URL", help_heading = "Gateway")]
    gateway_url: Option<String>,

    /// PEM file with the certificate of this node, for both ports [default: none, no TLS]
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    tls_cert: Option<String>,
    /// PEM file with the private key of the certificate
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    tls_key: Option<String>,
    /// PEM file with the CA that issues the certificates of nodes and clients
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    tls_ca: Option<String>,
    /// DNS name in the certificates of all nodes, and of no client [default: the first one in
    /// --tls-cert]
    #[arg(long, value_name = "NAME", help_heading = "Security")]
    tls_peer_name: Option<String>,
    /// File with a ROLE:NAME:CREDENTIAL per line; see `turnstile token` [default: none, all callers
    /// may do everything]
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    access_file: Option<String>,
    /// Origins of web pages that may call this node, and host names besides localhost under which
    /// it is called on loopback, separated by commas [default: none]
    #[arg(long, value_name = "ORIGIN,…", help_heading = "Security")]
    allow_origins: Option<String>,
    /// Let other machines reach this node without TLS and roles [default: false]
    #[arg(
        long,
        value_name = "true|false",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        help_heading = "Security"
    )]
    insecure: Option<String>,

    /// Log level, also for single modules, such as "info,openraft=debug" [default: info]
    #[arg(long, value_name = "FILTER", help_heading = "Logging")]
    log: Option<String>,
    /// Format of the log on standard error [default: text]
    #[arg(long, value_name = "text|json", help_heading = "Logging")]
    log_format: Option<String>,

    /// Allow `turnstile fault partition` to disconnect this node from others [default: false]
    #[arg(
        long,
        value_name = "true|false",
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        help_heading = TESTING
    )]
    enable_fault_injection: Option<String>,

    #[command(flatten)]
    former: FormerFlags,
}

impl SettingsArgs {
    /// Sets `--memory` if no source says where the log is.
    pub(crate) fn default_to_memory(&mut self, environment: &BTreeMap<OsString, OsString>) {
        let variables = [Key::Data.variable(), Key::Memory.variable(), FILE_VARIABLE.to_owned()];
        let is_set = variables
            .iter()
            .any(|name| environment.get(OsStr::new(name)).is_some_and(|value| !value.is_empty()));
        if !is_set && self.data.is_none() && self.config.is_none() {
            self.memory.get_or_insert_with(|| "true".to_owned());
        }
    }

    /// The flags for the CA, the certificate and its key.
    pub(crate) fn tls_files(&self) -> [Option<PathBuf>; 3] {
        [&self.tls_ca, &self.tls_cert, &self.tls_key].map(|file| {
            file.as_ref().map(|text| crate::spelling::path(text).unwrap_or_else(|_| text.into()))
        })
    }

    /// The flags that were given, each as a key of the file with its value.
    pub(super) fn values(&self) -> impl Iterator<Item = (&str, &str)> {
        let given = |key: Key| Some((key.name(), self.of(key).as_deref()?));
        let former = self.former.0.iter().map(|(name, text)| (*name, text.as_str()));
        Key::ALL.into_iter().filter_map(given).chain(former)
    }

    const fn of(&self, key: Key) -> &Option<String> {
        match key {
            Key::Listen => &self.listen,
            Key::Data => &self.data,
            Key::Memory => &self.memory,
            Key::ExpectedNode => &self.expected_node,
            Key::PeerListen => &self.peer_listen,
            Key::PeerAdvertise => &self.peer_advertise,
            Key::Peers => &self.peers,
            Key::Nameserver => &self.nameserver,
            Key::Expect => &self.expect,
            Key::Heal => &self.heal,
            Key::ColdStartHold => &self.cold_start_hold,
            Key::EnableFaultInjection => &self.enable_fault_injection,
            Key::Threads => &self.threads,
            Key::Shards => &self.shards,
            Key::MaxWaitersPerConnection => &self.max_waiters_per_connection,
            Key::MaxKeys => &self.max_keys,
            Key::MaxInFlight => &self.max_in_flight,
            Key::ClientTimeout => &self.client_timeout,
            Key::StrictLimits => &self.strict_limits,
            Key::GatewayAllowHosts => &self.gateway_allow_hosts,
            Key::GatewayBufferBytes => &self.gateway_buffer_bytes,
            Key::GatewayDrain => &self.gateway_drain,
            Key::GatewayUrl => &self.gateway_url,
            Key::TlsCert => &self.tls_cert,
            Key::TlsKeyFile => &self.tls_key,
            Key::TlsCa => &self.tls_ca,
            Key::TlsPeerName => &self.tls_peer_name,
            Key::AccessFile => &self.access_file,
            Key::AllowOrigins => &self.allow_origins,
            Key::Insecure => &self.insecure,
            Key::Log => &self.log,
            Key::LogFormat => &self.log_format,
        }
    }
}
