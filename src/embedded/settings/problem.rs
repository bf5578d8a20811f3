//! Errors in the settings.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use super::key::{Key, SettingSource, flag};
use super::table::{EXPECT, PEER_LISTEN, PEERS};
use crate::config::CannotHeal;
use crate::discovery::InvalidPeerSource;
use crate::gateway::InvalidProxyUrl;
use crate::security::SecurityError;
use crate::spelling::Redacted;
use crate::wire::fields::BadField;

/// An error in the settings that the user must correct.
#[derive(Debug, thiserror::Error)]
pub enum SettingsProblem {
    #[error("{named_by}: cannot read {path}: {source}")]
    Unreadable {
        /// The flag or variable with the path of the file.
        named_by: &'static str,
        path: Redacted,
        source: io::Error,
    },
    #[error("{}, line {line}, column {column}: not TOML: {reason}", path.display())]
    NotToml {
        path: PathBuf,
        /// Starts at 1.
        line: usize,
        /// In bytes, starts at 1.
        column: usize,
        reason: String,
    },
    #[error("{}: {name} is not a setting{}", path.display(), hint(*suggestion))]
    UnknownKey { path: PathBuf, name: Redacted, suggestion: Option<&'static str> },
    #[error("{name} is not a setting{}", hint(*suggestion))]
    UnknownName { name: Redacted, suggestion: Option<&'static str> },
    /// A variable whose name is close to that of a setting.
    #[error("{name} in the environment is not a setting; did you mean {suggestion}?")]
    UnknownVariable { name: Redacted, suggestion: String },
    /// A file that a setting names.
    #[error(transparent)]
    File(#[from] SecurityError),
    #[error("{name} is {value}; it must be UTF-8")]
    NotUtf8 { name: String, value: Redacted },
    #[error("{setting} is {value}; it must be {}", setting.key.rule)]
    Value { setting: SettingSource, value: String },
    /// The value is not shown, because it may have a password.
    #[error("{switch} is set, so {variable} must be {}", InvalidProxyUrl::RULE)]
    ProxyVariable { switch: SettingSource, variable: String },
    #[error(
        "{data} and {memory} are both set; the log is either in a directory or in memory, so \
         remove one of them"
    )]
    TwoStorages { data: SettingSource, memory: SettingSource },
    /// The file has a setting under its current and its former name.
    #[error(
        "{former} is the former name of {current}, which is set too; remove {}",
        former.spelling(),
        current = former.key.name
    )]
    TwoNames { former: SettingSource },
    #[error(
        "{setting} has {:?}; each must be {}; in Kubernetes, the only entry may be \
         kubernetes:SERVICE",
        Redacted::new(&invalid.entry),
        InvalidPeerSource::RULE
    )]
    Peer { setting: SettingSource, invalid: InvalidPeerSource },
    #[error(
        "{setting} is {value:?}; kubernetes:SERVICE must be the only entry, with the name of a \
         Service in the pod's namespace and without a port, such as kubernetes:turnstile-peers"
    )]
    Service { setting: SettingSource, value: Redacted },
    #[error("{setting} has {entry:?} {count} times; list each node once")]
    PeerTwice { setting: SettingSource, entry: Redacted, count: usize },
    #[error(
        "{peers} is set, but the other nodes cannot reach this one; set {} ADDRESS:PORT",
        flag(PEER_LISTEN.key.name)
    )]
    NoPeerListen { peers: SettingSource },
    #[error(
        "{nameserver} is set, but {peers} has no names to resolve; add dns:NAME:PORT or srv:NAME, \
         or remove it"
    )]
    NoNames { nameserver: SettingSource, peers: SettingSource },
    #[error(
        "{setting} is set, but there are no peers; set {} HOST:PORT,…, or remove it if the node \
         runs alone",
        flag(PEERS.key.name)
    )]
    NoPeers { setting: SettingSource },
    #[error(
        "{setting} is {expect}; it must be at most {nodes}, the number of nodes in {peers}{}",
        including_this_node(*nodes, *listed)
    )]
    ExpectTooLarge {
        setting: SettingSource,
        expect: usize,
        peers: SettingSource,
        nodes: usize,
        /// The number of entries in the list.
        listed: usize,
    },
    /// With half of the nodes or fewer, two clusters could form.
    #[error(
        "{setting} is {expect}; it must be {least} to {nodes}, more than half of all nodes, so \
         that two clusters cannot form"
    )]
    ExpectTooSmall {
        setting: SettingSource,
        expect: usize,
        nodes: usize,
        /// The smallest valid number.
        least: usize,
    },
    /// A name may resolve to any number of nodes.
    #[error(
        "{peers} has {name}, which may resolve to any number of nodes; set {} COUNT to more than \
         half of the nodes that may start together",
        flag(EXPECT.key.name)
    )]
    ExpectUnstated { peers: SettingSource, name: String },
    /// It is unclear whether the list includes this node.
    #[error(
        "{peer_listen} ({address}) does not show whether {peers} includes this node; set {} COUNT \
         to the number of all nodes",
        flag(EXPECT.key.name)
    )]
    ExpectUnknown { peer_listen: SettingSource, address: SocketAddr, peers: SettingSource },
    #[error("{heal} is true, but {reason}")]
    CannotHeal { heal: SettingSource, reason: CannotHeal },
    #[error("{set} is set, but {} is not: set both", flag(missing.name))]
    Incomplete { set: SettingSource, missing: Key },
    #[error(
        "{setting} is set, which needs kubernetes:SERVICE as --peers and excludes --tls-cert: \
         change these, or remove it"
    )]
    PeerKey { setting: SettingSource },
    #[error(
        "cannot use {path} as the checkpoint: {source}; name a file that the node can read, in a \
         directory that it can write"
    )]
    Checkpoint { path: Redacted, source: io::Error },
    #[error(
        "{setting} is {address}, which other machines can reach: set {needed}, or --insecure if \
         only trusted machines can"
    )]
    Exposed {
        setting: SettingSource,
        address: SocketAddr,
        /// The flags that protect it.
        needed: &'static str,
    },
    #[error(
        "{}: preset belongs to an upstream; write it below a line such as [upstreams.github]",
        path.display()
    )]
    LoosePreset { path: PathBuf },
    /// An invalid field of an upstream, a limit, an allocation or a pause.
    #[error("{}: {invalid}", path.display())]
    Entry { path: PathBuf, invalid: BadField },
    #[error(
        "no storage is set; set --data DIRECTORY, or --memory if a restart may forget all charges"
    )]
    NoStorage,
    #[error("there are more problems; correct these first")]
    More,
}

impl SettingsProblem {
    /// Whether a source could not be read, so that its settings are unknown.
    pub(super) const fn hides_settings(&self) -> bool {
        matches!(self, Self::Unreadable { .. } | Self::NotToml { .. })
    }
}

fn including_this_node(nodes: usize, listed: usize) -> &'static str {
    if nodes == listed { "" } else { " plus this node" }
}

fn hint(suggestion: Option<impl AsRef<str>>) -> String {
    suggestion.map_or_else(String::new, |name| format!("; did you mean {}?", name.as_ref()))
}
