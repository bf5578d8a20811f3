//! Calls to nodes: to all of them at once, to one, or to one after another until one can serve the
//! request.

use std::ffi::OsString;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use futures_util::future::join_all;
use tonic::Status;

use super::{CommandError, printable, status_message};
use crate::causes::root_cause;
use crate::discovery::host_and_port;
use crate::local::{self, LocalArgs};
use crate::security::PeerTls;
use crate::spelling::{FileBound, Redacted, list, path, split_scheme, variable};
use crate::time::timeout;
use crate::wire::v1::admin_service_client::AdminServiceClient;
use turnstile_core::client::{Credentials, NodeChannel, Target};

pub(crate) use crate::settings::{DEFAULT_NODE, NODES_VARIABLE};

/// The time limit for a reply, including the connection.
pub(crate) const REPLY_TIMEOUT: Duration = Duration::from_secs(2);

/// The time limit for a reply for which the node may have to query its cluster. That takes it at
/// most 5 s.
const CLUSTER_REPLY_TIMEOUT: Duration = Duration::from_secs(6);

const TOKEN_FILE: FileBound = FileBound { kind: "the file of a token", mebibytes: 1 };

/// Stands for the node that all programs of this user share.
const LOCAL: &str = "local";

/// The flags that select the nodes to call, and identify the command to them.
#[derive(Debug, Clone, clap::Args)]
pub struct NodesArgs {
    /// Public address of a node, with https:// if it uses TLS, or "local" for that of `turnstile
    /// local`; repeat it or separate several by commas [env: TURNSTILE_NODES] [default:
    /// 127.0.0.1:7878]
    #[arg(long = "node", value_name = "HOST:PORT", value_parser = nodes)]
    nodes: Vec<Addresses>,
    #[command(flatten)]
    credentials: CredentialsArgs,
}

/// The value of one flag. As a plain `Vec`, clap would take it for the values of all flags.
type Addresses = Box<[String]>;

/// The flags that identify a command to nodes that serve only known callers.
#[derive(Debug, Clone, Default, clap::Args)]
#[command(next_help_heading = "Options for nodes with TLS and roles")]
pub(crate) struct CredentialsArgs {
    /// File with the token of this caller [env: TURNSTILE_TOKEN has the token itself]
    #[arg(long, value_parser = path, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// CA of the nodes [env: TURNSTILE_TLS_CA] [default: those of the system]
    #[arg(long, value_parser = path, value_name = "FILE")]
    tls_ca: Option<PathBuf>,
    /// Certificate of this caller [env: TURNSTILE_TLS_CERT]
    #[arg(long, value_parser = path, value_name = "FILE", requires = "tls_key")]
    tls_cert: Option<PathBuf>,
    /// Its private key [env: TURNSTILE_TLS_KEY]
    #[arg(long, value_parser = path, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
}

/// The nodes to call, and how the command identifies itself to them.
#[derive(Debug, Clone)]
pub struct Nodes {
    addresses: Vec<String>,
    credentials: Credentials,
}

impl NodesArgs {
    /// Whether neither a flag nor the variable names a node.
    pub(crate) fn is_default(&self) -> bool {
        self.nodes.is_empty() && variable(NODES_VARIABLE).ok().flatten().is_none()
    }

    /// Like [`Self::resolve`]. In the container of a node with TLS, the default is that node, which
    /// the command calls with the node's own certificate.
    ///
    /// # Errors
    /// If a flag or a variable is invalid.
    pub(crate) fn resolve_beside_node(self) -> Result<Nodes, CommandError> {
        let text = |name| variable(name).ok().flatten();
        let is_default = self.is_default();
        let nodes = self.resolve()?;
        let files = nodes.credentials.tls_files().clone();
        let listen =
            text("TURNSTILE_LISTEN").and_then(|address| address.parse::<SocketAddr>().ok());
        let Some(mut listen) = listen.filter(|_| is_default && files.identity.is_some()) else {
            return Ok(nodes);
        };
        if listen.ip().is_unspecified() {
            listen.set_ip(if listen.is_ipv4() {
                Ipv4Addr::LOCALHOST.into()
            } else {
                Ipv6Addr::LOCALHOST.into()
            });
        }
        let name = PeerTls { files, name: text("TURNSTILE_TLS_PEER_NAME") }.own_name();
        let credentials = name.and_then(|name| nodes.credentials.with_server_name(&name));
        let credentials = credentials
            .map_err(|error| CommandError::InvalidFlags { reason: error.to_string() })?;
        Ok(Nodes { addresses: vec![format!("https://{listen}")], credentials })
    }

    /// The nodes without duplicates, in the given order.
    ///
    /// # Errors
    /// If a flag or a variable is invalid.
    pub fn resolve(self) -> Result<Nodes, CommandError> {
        let given = if self.nodes.is_empty() {
            nodes_variable(variable(NODES_VARIABLE))?
        } else {
            self.nodes.concat()
        };
        let mut addresses: Vec<String> = Vec::new();
        for address in given {
            let address = if address == LOCAL {
                local::find_or_start(&LocalArgs::default())?.listening.to_string()
            } else {
                address
            };
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        self.credentials.for_nodes(addresses)
    }
}

impl CredentialsArgs {
    /// For a command that has flags for TLS of its own: the CA, the certificate and its key.
    pub(crate) fn new(token_file: Option<PathBuf>, tls: [Option<PathBuf>; 3]) -> Self {
        let [tls_ca, tls_cert, tls_key] = tls;
        Self { token_file, tls_ca, tls_cert, tls_key }
    }

    /// The nodes at these addresses.
    ///
    /// # Errors
    /// If a flag or a variable is invalid.
    pub(crate) fn for_nodes(self, addresses: Vec<String>) -> Result<Nodes, CommandError> {
        Ok(Nodes { addresses, credentials: self.resolve()? })
    }

    /// The credentials of the flags, and of the environment where a flag is missing.
    fn resolve(self) -> Result<Credentials, CommandError> {
        let invalid = |reason: String| CommandError::InvalidFlags { reason };
        let environment = Credentials::from_environment();
        let mut credentials = environment.map_err(|error| invalid(error.to_string()))?;
        let mut tls = credentials.tls_files().clone();
        tls.identity = self.tls_cert.zip(self.tls_key).or(tls.identity);
        tls.ca = self.tls_ca.or(tls.ca);
        credentials = credentials.with_tls(tls);
        let Some(path) = self.token_file else { return Ok(credentials) };
        let token = TOKEN_FILE.read_text(&path);
        let token = token.map_err(|error| {
            let path = Redacted::long(&path.to_string_lossy());
            invalid(format!("--token-file: cannot read {path}: {error}"))
        })?;
        credentials.with_token(token.trim()).map_err(|error| invalid(error.to_string()))
    }
}

impl Nodes {
    /// Nodes that this command has started itself.
    pub fn own(addresses: Vec<String>) -> Self {
        Self { addresses, credentials: Credentials::default() }
    }

    pub fn addresses(&self) -> &[String] {
        &self.addresses
    }

    /// The value of `--node` that a printed command needs to reach these nodes, if it needs any.
    pub(crate) fn flag_value(&self) -> Option<&str> {
        self.addresses.first().map(String::as_str).filter(|address| *address != DEFAULT_NODE)
    }

    /// Other nodes, which are called with the same credentials.
    pub(crate) fn at(&self, addresses: Vec<String>) -> Self {
        Self { addresses, credentials: self.credentials.clone() }
    }

    pub const fn credentials(&self) -> &Credentials {
        &self.credentials
    }

    pub(crate) async fn connect(&self, address: &str) -> NodeResult<NodeChannel> {
        let target = Target::parse(address, &self.credentials);
        let target = target.map_err(|error| error.to_string())?;
        let connected = target.connect(&target.endpoint()).await;
        connected.map_err(|error| printable(&root_cause(&error)))
    }
}

fn nodes_variable(value: Result<Option<String>, OsString>) -> Result<Vec<String>, CommandError> {
    let invalid = |entry: &str| CommandError::InvalidVariable { entry: entry.to_owned() };
    let text = value.map_err(|text| invalid(&text.to_string_lossy()))?;
    let text = text.as_deref().filter(|text| list(text).next().is_some()).unwrap_or(DEFAULT_NODE);
    list(text).map(|entry| node(entry).map_err(|_| invalid(entry))).collect()
}

fn nodes(text: &str) -> Result<Addresses, String> {
    // An empty flag is an error, so that a script with an unset variable does not call the default.
    list(text).chain(list(text).next().is_none().then_some(text)).map(node).collect()
}

/// Parses an address, or the name of the local node.
fn node(text: &str) -> Result<String, String> {
    if text == LOCAL { Ok(text.to_owned()) } else { address(text) }
}

/// Parses the address of a flag.
pub fn address(text: &str) -> Result<String, String> {
    let rule = || format!("it must be a host and a port, such as {DEFAULT_NODE}");
    let parts = split_scheme(text).filter(|(_, address)| host_and_port(address).is_some());
    let (is_tls, address) = parts.ok_or_else(rule)?;
    Ok(format!("{}{address}", if is_tls { "https://" } else { "" }))
}

/// The reply of one node, or the reason why there is none.
pub type NodeResult<T> = Result<T, String>;

/// Calls all nodes at once. The replies are in the order of the addresses.
pub(crate) async fn call_all<T, F>(
    nodes: &Nodes,
    call: impl Fn(AdminServiceClient<NodeChannel>) -> F,
) -> Vec<NodeResult<T>>
where
    F: Future<Output = Result<tonic::Response<T>, Status>>,
{
    let addresses = nodes.addresses.iter();
    join_all(addresses.map(|address| call_one(nodes, address, REPLY_TIMEOUT, &call))).await
}

/// Calls one of the nodes. `within` limits the time for the connection and the reply.
pub(crate) async fn call_one<T, F>(
    nodes: &Nodes,
    address: &str,
    within: Duration,
    call: &impl Fn(AdminServiceClient<NodeChannel>) -> F,
) -> NodeResult<T>
where
    F: Future<Output = Result<tonic::Response<T>, Status>>,
{
    let reply = async {
        let channel = nodes.connect(address).await?;
        call(AdminServiceClient::new(channel))
            .await
            .map(tonic::Response::into_inner)
            .map_err(|status| status_message(&status))
    };
    timeout(within, reply).await.unwrap_or_else(|_| Err(no_reply(within)))
}

/// Calls one node after another until one serves the request, or rejects it as any other node
/// would.
///
/// # Errors
/// [`CommandError::Refused`] or [`CommandError::AllNodesFailed`].
pub async fn call_first_available<Q: Clone, T, F>(
    nodes: &Nodes,
    request: Q,
    call: impl Fn(NodeChannel, Q) -> F,
) -> Result<T, CommandError>
where
    F: Future<Output = Result<tonic::Response<T>, Status>>,
{
    let mut reasons = Vec::new();
    for address in &nodes.addresses {
        let channel = match timeout(REPLY_TIMEOUT, nodes.connect(address)).await {
            Ok(Ok(channel)) => channel,
            Ok(Err(reason)) => {
                reasons.push(format!("{address}: {reason}"));
                continue;
            }
            Err(_) => {
                reasons.push(format!("{address}: {}", no_reply(REPLY_TIMEOUT)));
                continue;
            }
        };
        match timeout(CLUSTER_REPLY_TIMEOUT, call(channel, request.clone())).await {
            Ok(Ok(reply)) => return Ok(reply.into_inner()),
            Ok(Err(status)) if can_try_next_node(&status) => {
                reasons.push(format!("{address}: {}", status_message(&status)))
            }
            Ok(Err(status)) => return Err(refusal(address, &status)),
            Err(_) => reasons.push(format!("{address}: {}", no_reply(CLUSTER_REPLY_TIMEOUT))),
        }
    }
    Err(CommandError::AllNodesFailed { reasons: reasons.join("; ") })
}

/// Whether another node may serve the request: this one is unavailable, or its reply was lost.
pub(crate) fn can_try_next_node(status: &Status) -> bool {
    status.code() == tonic::Code::Unavailable || std::error::Error::source(status).is_some()
}

pub(crate) fn refusal(address: &str, status: &Status) -> CommandError {
    CommandError::Refused {
        address: address.to_owned(),
        code: status.code(),
        reason: status_message(status),
    }
}

fn no_reply(within: Duration) -> String {
    format!("no reply within {within:?}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variable_lists_addresses_and_has_a_default() {
        let read = |value: Option<&str>| {
            nodes_variable(Ok(value.map(str::to_owned))).map_err(|error| error.to_string())
        };
        assert_eq!(read(None), Ok(vec![DEFAULT_NODE.to_owned()]));
        assert_eq!(read(Some("http://a:1/, b:2,")), Ok(vec!["a:1".to_owned(), "b:2".to_owned()]));
        assert!(
            read(Some("a:1,b"))
                .unwrap_err()
                .starts_with("TURNSTILE_NODES has \"b\"; each must be a host and a port")
        );
    }
}
