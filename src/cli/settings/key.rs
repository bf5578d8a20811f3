//! The settings of `turnstile node` by name.
//!
//! Promises: the key in the file determines the names of the environment variable and the flag.

use std::fmt;
use std::path::PathBuf;

/// The prefix of the environment variables of all settings.
pub(crate) const PREFIX: &str = "TURNSTILE_";

/// A setting of `turnstile node`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Key {
    /// The public address.
    Listen,
    /// The directory of the log.
    Data,
    /// Whether the log is kept in memory.
    Memory,
    /// The node to which the directory must belong.
    ExpectedNode,
    /// The address on which the node listens for its peers.
    PeerListen,
    /// The address at which the peers reach the node, if it differs.
    PeerAdvertise,
    /// The addresses or names of the nodes of the cluster.
    Peers,
    /// The DNS server for these names.
    Nameserver,
    /// How many nodes found the cluster.
    Expect,
    /// Whether a cluster that has lost its majority is replaced without an operator.
    Heal,
    /// The longest time for which a new cluster or node grants nothing on a connection.
    ColdStartHold,
    /// Whether an operator may disconnect the node from others.
    EnableFaultInjection,
    /// The number of threads that serve.
    Threads,
    /// How many actors share the connections.
    Shards,
    /// The maximum number of waiting requests per connection.
    MaxWaitersPerConnection,
    /// The maximum number of connections in use.
    MaxKeys,
    /// The maximum number of waiting requests and permits in use.
    MaxInFlight,
    /// How long a client that shares a limit may be silent.
    ClientTimeout,
    /// Whether limits that differ from those in force are rejected.
    StrictLimits,
    /// The hosts to which the gateway may forward although they are not public.
    GatewayAllowHosts,
    /// The memory for the bodies of waiting requests.
    GatewayBufferBytes,
    /// How long forwarded calls may take to end at shutdown.
    GatewayDrain,
    /// The public URL of the gateway.
    GatewayUrl,
    /// The certificate of the node.
    TlsCert,
    /// The private key of the certificate.
    TlsKeyFile,
    /// The CAs of the other nodes and of clients.
    TlsCa,
    /// The name in the certificates of all nodes.
    TlsPeerName,
    /// The callers and their roles.
    AccessFile,
    /// The web pages and host names that may call the node.
    AllowOrigins,
    /// Whether other machines may reach the node without TLS and roles.
    Insecure,
    /// The log filter.
    Log,
    /// The log format.
    LogFormat,
}

/// The type of a setting's value in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ValueKind {
    /// A string or a list of strings.
    Text,
    Number,
    Switch,
}

impl Key {
    /// All settings in display order.
    pub(crate) const ALL: [Self; 32] = [
        Self::Listen,
        Self::Data,
        Self::Memory,
        Self::ExpectedNode,
        Self::PeerListen,
        Self::PeerAdvertise,
        Self::Peers,
        Self::Nameserver,
        Self::Expect,
        Self::Heal,
        Self::ColdStartHold,
        Self::EnableFaultInjection,
        Self::Threads,
        Self::Shards,
        Self::MaxWaitersPerConnection,
        Self::MaxKeys,
        Self::MaxInFlight,
        Self::ClientTimeout,
        Self::StrictLimits,
        Self::GatewayAllowHosts,
        Self::GatewayBufferBytes,
        Self::GatewayDrain,
        Self::GatewayUrl,
        Self::TlsCert,
        Self::TlsKeyFile,
        Self::TlsCa,
        Self::TlsPeerName,
        Self::AccessFile,
        Self::AllowOrigins,
        Self::Insecure,
        Self::Log,
        Self::LogFormat,
    ];

    /// The key in the file.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Listen => "listen",
            Self::Data => "data",
            Self::Memory => "memory",
            Self::ExpectedNode => "expected_node",
            Self::PeerListen => "peer_listen",
            Self::PeerAdvertise => "peer_advertise",
            Self::Peers => "peers",
            Self::Nameserver => "nameserver",
            Self::Expect => "expect",
            Self::Heal => "heal",
            Self::ColdStartHold => "cold_start_hold",
            Self::EnableFaultInjection => "enable_fault_injection",
            Self::Threads => "threads",
            Self::Shards => "shards",
            Self::MaxWaitersPerConnection => "max_waiters_per_connection",
            Self::MaxKeys => "max_keys",
            Self::MaxInFlight => "max_in_flight",
            Self::ClientTimeout => "client_timeout",
            Self::StrictLimits => "strict_limits",
            Self::GatewayAllowHosts => "gateway_allow_hosts",
            Self::GatewayBufferBytes => "gateway_buffer_bytes",
            Self::GatewayDrain => "gateway_drain",
            Self::GatewayUrl => "gateway_url",
            Self::TlsCert => "tls_cert",
            Self::TlsKeyFile => "tls_key",
            Self::TlsCa => "tls_ca",
            Self::TlsPeerName => "tls_peer_name",
            Self::AccessFile => "access_file",
            Self::AllowOrigins => "allow_origins",
            Self::Insecure => "insecure",
            Self::Log => "log",
            Self::LogFormat => "log_format",
        }
    }

    /// The environment variable.
    pub(crate) fn variable(self) -> String {
        variable(self.name())
    }

    pub(crate) fn flag(self) -> String {
        flag(self.name())
    }

    pub(super) const fn kind(self) -> ValueKind {
        match self {
            Self::Listen
            | Self::Data
            | Self::ExpectedNode
            | Self::PeerListen
            | Self::PeerAdvertise
            | Self::Peers
            | Self::Nameserver
            | Self::ColdStartHold
            | Self::ClientTimeout
            | Self::GatewayAllowHosts
            | Self::GatewayDrain
            | Self::GatewayUrl
            | Self::TlsCert
            | Self::TlsKeyFile
            | Self::TlsCa
            | Self::TlsPeerName
            | Self::AccessFile
            | Self::AllowOrigins
            | Self::Log
            | Self::LogFormat => ValueKind::Text,
            Self::Expect
            | Self::Threads
            | Self::Shards
            | Self::MaxWaitersPerConnection
            | Self::MaxKeys
            | Self::MaxInFlight
            | Self::GatewayBufferBytes => ValueKind::Number,
            Self::Memory
            | Self::Heal
            | Self::EnableFaultInjection
            | Self::StrictLimits
            | Self::Insecure => ValueKind::Switch,
        }
    }
}

/// The environment variable for a key of the file.
pub(super) fn variable(name: &str) -> String {
    format!("{PREFIX}{}", name.to_ascii_uppercase())
}

fn flag(name: &str) -> String {
    format!("--{}", name.replace('_', "-"))
}

/// The kind of source of a value. Later variants override earlier ones.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    Default,
    File(PathBuf),
    Environment,
    Flag,
}

/// Where a setting has its value from: the default, a key of the file, an environment variable, or
/// a flag. Errors name it so that the user finds it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SettingSource {
    pub(crate) key: Key,
    pub(crate) origin: Origin,
    /// The key of the file for the name that the source uses, which may be a former name.
    pub(super) name: &'static str,
}

impl SettingSource {
    /// The key, the variable or the flag, as the source has it.
    pub(crate) fn spelling(&self) -> String {
        self.spell(self.name)
    }

    /// The current name of the setting, as this source would have it.
    pub(super) fn current_spelling(&self) -> String {
        self.spell(self.key.name())
    }

    fn spell(&self, name: &str) -> String {
        match self.origin {
            Origin::Default | Origin::File(_) => name.to_owned(),
            Origin::Environment => variable(name),
            Origin::Flag => flag(name),
        }
    }
}

impl fmt::Display for SettingSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.origin {
            Origin::Default => write!(f, "{} (the default)", self.name),
            Origin::File(path) => write!(f, "{}: {}", path.display(), self.name),
            Origin::Environment | Origin::Flag => f.write_str(&self.spelling()),
        }
    }
}
