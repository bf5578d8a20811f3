//! The table of settings. A row is all that a setting needs: its flag, variable, key, help, checks
//! and entry in the reference follow from it.
//!
//! A row has the form `NAME: Type = RULE destination { fields of Row }`, and its comment continues
//! the help in the reference. The destination is one of these:
//!
//! - `=> node.field` or `=> gateway.field` sets a field of the library's configuration.
//! - `as field` adds a field to [`ProcessSettings`]. The setting must have a default.
//! - Nothing, for a setting that depends on others. The module for its topic reads it.
//!
//! `config show` prints the rows in this order. Run `make generate` after a change.

use std::net::SocketAddr;
use std::num::{NonZeroU16, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use super::DEFAULT_NODE;
use super::key::{Key, Row, Setting};
use super::{LibraryConfig, LogFilter, LogFormat, Reader, rule};
use crate::api::{AllowedOrigins, Bounds, FaultInjection};
use crate::checkpoint::CheckpointPlace;
use crate::config::NodeConfig;
use crate::engine::cluster::healing::DEFAULT_DELAY;
use crate::engine::model::grant::NodeId;
use crate::gateway::{GatewayConfig, ProxyUrl};
use crate::kubernetes::DEFAULT_ACCOUNT;

/// The heading of the flags that only tests and other programs need.
pub const TESTING: &str = "Testing";
pub(super) const GATEWAY: &str = "Gateway";

/// Defines a constant for each row, and all that lists the rows.
macro_rules! settings {
    ($($heading:expr => {$(
        $(#[doc = $details:literal])*
        $id:ident: $type:ty = $rule:ident $(=> $($place:ident).+)? $(as $own:ident)? {
            $($field:ident: $value:expr,)+
        }
    )+})+) => {
        $($(
            $(#[doc = $details])*
            pub const $id: Setting<$type> = Setting {
                key: &Row {
                    heading: $heading,
                    syntax: rule::$rule.syntax,
                    rule: rule::$rule.text,
                    details: concat!($($details, "\n"),*),
                    $($field: $value,)+
                    ..Row::BLANK
                },
                read: rule::$rule.read,
            };
        )+)+

        pub const ALL: &[Key] = &[$($($id.key,)+)+];

        /// The settings that the program uses itself, rather than the library.
        #[derive(Debug, Clone)]
        pub struct ProcessSettings {
            $($($(pub $own: $type,)?)+)+
        }

        /// Reads all settings that have a destination. `None` if one of them is invalid.
        pub(super) fn read(from: &mut Reader, into: &mut LibraryConfig) -> Option<ProcessSettings> {
            let before = from.problems.len();
            $($(
                $(if let Some(value) = from.read($id) {
                    into.$($place).+ = value.into();
                })?
                $(let $own = from.read($id);)?
            )+)+
            let process = ProcessSettings { $($($($own: $own?,)?)+)+ };
            (from.problems.len() == before).then_some(process)
        }
    };
}

settings! {
    "Public address" => {
        /// This port serves gRPC, HTTP, health checks and metrics. By default only this machine can
        /// reach it. If others can, the node requires TLS and an access file, or `insecure`.
        LISTEN: SocketAddr = ADDRESS {
            name: "listen",
            help: "Public IP address and port",
            default: || value(DEFAULT_NODE),
            example: r#""127.0.0.1:7878""#,
        }
        /// This port has no TLS and no roles. It is for a node whose `listen` is on loopback beside
        /// its callers, which start without waiting for a cluster: here `/startz` succeeds within
        /// 5 s, and the gateway lets requests wait while the node starts.
        PROBE_LISTEN: SocketAddr = PEER_ADDRESS {
            name: "probe_listen",
            help: "IP address and port that serve only health checks and metrics",
            default_text: "none",
            example: r#""0.0.0.0:7879""#,
        }
    }
    "Storage" => {
        /// The directory belongs to one node permanently, and must be on a disk that outlives the
        /// process. It has no default, because a log in an unexpected place is easily lost.
        DATA: PathBuf = DIRECTORY {
            name: "data",
            help: "Directory of the log; created if it is missing",
            required: "set this or --memory",
            example: r#""/var/lib/turnstile""#,
        }
        /// If both this and `data` are set, the one from the stronger source applies. Setting both
        /// in the same source is an error.
        MEMORY: bool = SWITCH {
            name: "memory",
            help: "Keep the log in memory, so that it does not outlast a restart",
            default: || value(false),
            example: "true",
        }
        /// The node refuses to start if its directory is empty or belongs to another node.
        EXPECTED_NODE: NodeId = NODE {
            name: "expected_node",
            help: "Id of the node to which the directory must belong, to detect a lost volume",
            default_text: "any",
            example: r#""0123456789abcdef""#,
        }
        /// The leader saves what operators have set and the charges that still count, and a new
        /// cluster starts from it. All nodes must reach the same file or Secret.
        CHECKPOINT: Option<CheckpointPlace> = CHECKPOINT_PLACE {
            name: "checkpoint",
            help: "Where the state outlives all nodes: secret:NAME in Kubernetes, a file, or off",
            default_text: "secret:SERVICE-checkpoint with kubernetes:SERVICE, otherwise off",
            example: r#""/mnt/shared/turnstile.jsonl.gz""#,
        }
    }
    "Cluster" => {
        /// In Kubernetes, the name of the host is that of the pod. Names are for people: they need
        /// not be unique, and nodes recognise each other by their ids.
        NAME: String = NODE_NAME => node.name {
            name: "name",
            help: "Name of this node in the status, the logs and the page",
            default_text: "the name of the host",
            example: r#""node-1""#,
        }
        /// If other machines can reach this address, the node requires TLS or `insecure`.
        PEER_LISTEN: SocketAddr = PEER_ADDRESS {
            name: "peer_listen",
            help: "IP address and port for the other nodes",
            required: "required with --peers",
            example: r#""10.0.0.1:7978""#,
        }
        /// Set it if the port is mapped to another one, or if the node is reached by a name.
        PEER_ADVERTISE: String = ADVERTISED_ADDRESS {
            name: "peer_advertise",
            help: "Address at which the other nodes reach this one",
            default_text: "--peer-listen",
            example: r#""203.0.113.7:7978""#,
        }
        /// All nodes can have the same list, because each recognises its own address in it.
        /// `dns:NAME:PORT` stands for all addresses of a name, such as a headless service of
        /// Kubernetes. `srv:NAME` stands for the SRV records of a name, such as a Consul service.
        /// `kubernetes:SERVICE` stands alone, for the pods that a Service selects.
        PEERS: Vec<String> = PEERS {
            name: "peers",
            help: "Nodes of the cluster, as HOST:PORT, dns:NAME:PORT or srv:NAME, separated by \
                   commas, or kubernetes:SERVICE",
            default_text: "none, the node runs alone",
            example: r#"["10.0.0.1:7978", "10.0.0.2:7978", "10.0.0.3:7978"]"#,
        }
        NAMESERVER: SocketAddr = NAME_SERVER {
            name: "nameserver",
            help: "DNS server for the names in --peers",
            default_text: "those of the system",
            example: r#""127.0.0.1:8600""#,
        }
        /// It has the files `token`, `ca.crt` and `namespace`. The API server is the one that
        /// `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT` name.
        KUBERNETES_ACCOUNT: PathBuf = DIRECTORY => node.kubernetes_account {
            name: "kubernetes_account",
            help: "Directory of the pod's service account",
            default: || value(DEFAULT_ACCOUNT),
        }
        /// This many nodes without a log must see each other before they found a cluster. With half
        /// of the nodes or fewer, two clusters could form. It is also required if the node cannot
        /// tell whether `peers` includes it, such as when it listens on 0.0.0.0. With
        /// `kubernetes:` and healing, the Lease chooses one founder, so any number is safe, and
        /// nodes wait for no more pods than exist.
        EXPECT: NonZeroUsize = COUNT {
            name: "expect",
            help: "Number of new nodes that found a cluster, more than half of all",
            default_text: "all in --peers; 1 with kubernetes:; required with dns: or srv:",
            example: "3",
        }
        /// Healing needs no operator. The records decide which nodes exist, so all peers must be
        /// names. A node with `expected_node` does not heal, because it would get a new id.
        /// All nodes need the same value, so stop all of them to change it.
        HEAL: bool = SWITCH {
            name: "heal",
            help: "Replace a cluster that has lost its majority, by the DNS records of --peers",
            default_text: "true if all peers are names",
            example: "false",
        }
        /// Stale records, slow pods and an outage of DNS stop nothing if they pass within this
        /// time. A new cluster waits as much longer, also at a first start with DNS, unless it has
        /// proof that its predecessor has ended. Give all nodes the same. With `"0s"`, a refused
        /// connection counts as such proof.
        HEAL_DELAY: Duration = SPAN {
            name: "heal_delay",
            help: "Time for which a cluster that heals goes on while DNS or most listed addresses \
                   do not answer",
            default: || span(DEFAULT_DELAY),
            example: r#""2m""#,
        }
        /// A new cluster holds each connection back for its longest window, or until a checkpoint
        /// or `turnstile end-wait` ends that wait. This setting bounds the wait instead, so calls
        /// in longer windows can be granted twice. Set it to `"0s"` in tests.
        COLD_START_HOLD: Duration = SPAN {
            name: "cold_start_hold",
            help: "Longest time for which a new cluster or node grants nothing on a connection, in \
                   case another has just used its limit",
            default_text: "each connection's longest window, and none without --peers",
            example: r#""60s""#,
        }
    }
    TESTING => {
        /// This is meant for tests. Leave it off in production.
        ENABLE_FAULT_INJECTION: FaultInjection = FAULT_INJECTION as fault_injection {
            name: "enable_fault_injection",
            help: "Allow `turnstile fault partition` to disconnect this node from others",
            default: || value(false),
        }
    }
    "Capacity and limits" => {
        /// The default leaves one core for the log, for snapshots, and for the programs beside the
        /// node. A busy gateway that has its cores to itself needs a thread for each of them.
        THREADS: NonZeroUsize = THREADS as threads {
            name: "threads",
            help: "Number of threads that serve",
            default: || value((cores() - 1).clamp(1, 16)),
            default_text: "one less than the cores, from 1 to 16",
        }
        /// Each connection that this node owns belongs to one of these actors.
        SHARDS: NonZeroU16 = SHARDS => node.shards {
            name: "shards",
            help: "Number of actors that share the connections",
            default: || value(NodeConfig::in_memory().shards),
            default_text: "one per core, at most 8",
        }
        /// Calls then share log entries, which saves CPU time on all replicas, but wait up to this
        /// much longer for each commit. Only the leader's value counts, and the standard sidecar
        /// sets `"5ms"`. See [the cost of a commit](../performance.md#the-cost-of-a-commit).
        COMMIT_INTERVAL: Duration = COMMIT_INTERVAL => node.commit_interval {
            name: "commit_interval",
            help: "Time between two log entries, while entries would otherwise be more frequent",
            default: || value("0s"),
        }
        /// The node refuses load before its process exceeds this limit, or its cgroup exceeds its
        /// own. See [Memory](../operations/memory.md). It needs Linux.
        MEMORY_LIMIT: u64 = SIZE => node.memory_limit {
            name: "memory_limit",
            help: "Memory that the node may take; the bounds that are not set follow it",
            default_text: "the limit of the cgroup",
        }
        /// Further requests for that connection are refused, with an error that names this bound.
        /// With fairness keys it holds for each tenant by itself. Unless it or `max_in_flight` is
        /// set, it is lower while memory is short.
        MAX_WAITERS_PER_CONNECTION: NonZeroUsize = COUNT => node.max_waiters_per_connection {
            name: "max_waiters_per_connection",
            help: "Maximum number of waiting requests per connection and tenant",
            default: || value(NodeConfig::in_memory().max_waiters_per_connection),
        }
        /// It bounds the connections with waiting requests on this node, and the connections with
        /// charges in the whole cluster. Each scope counts as a connection does, and larger
        /// connections count as more than one. Requests for further ones are refused. Unless it is
        /// set, it is lower while memory is short.
        MAX_KEYS: NonZeroUsize = COUNT => node.max_keys {
            name: "max_keys",
            former_names: &["max_connections"],
            help: "Maximum number of connections and scopes in use, at most 4 KB each on average",
            default: || value(NodeConfig::in_memory().max_keys),
        }
        /// The node refuses further requests, with an error that names this bound. Unless it is
        /// set, it is lower while memory is short.
        MAX_IN_FLIGHT: NonZeroUsize = COUNT => node.max_in_flight {
            name: "max_in_flight",
            help: "Maximum number of waiting requests and permits in use, on all connections",
            default: || value(NodeConfig::in_memory().max_in_flight),
        }
        /// The client libraries stay within this bound and within the default, and let further
        /// calls wait in the client. So raise it only for your own clients. With a lower value,
        /// calls can fail before a client has learnt that value.
        MAX_SESSION_REQUESTS: NonZeroUsize = COUNT => bounds.max_session_requests {
            name: "max_session_requests",
            help: "Maximum number of waiting requests and permits in use, in one client's session",
            default: || value(Bounds::default().max_session_requests),
        }
        /// It applies to allocations, whose clients send a heartbeat in a third of this time.
        CLIENT_TIMEOUT: Duration = CLIENT_TIMEOUT => node.client_timeout {
            name: "client_timeout",
            help: "How long a client that shares a limit may be silent before others get its part",
            default: || span(NodeConfig::in_memory().client_timeout),
        }
        /// It has no effect on connections whose limits an operator has set.
        STRICT_LIMITS: bool = SWITCH => node.strict_limits {
            name: "strict_limits",
            help: "Reject requests whose limits differ from those in force, instead of applying \
                   the strictest",
            default: || value(NodeConfig::in_memory().strict_limits),
        }
    }
    GATEWAY => {
        GATEWAY_ALLOW_HOSTS: Vec<String> = HOSTS => gateway.allow_hosts {
            name: "gateway_allow_hosts",
            help: "Hosts to which the gateway may forward although they are not public or use \
                   plain http",
            default_text: "none",
            example: r#"["localhost", "10.0.0.5"]"#,
        }
        /// Even if it is set, the node refuses bodies that do not fit into its free memory.
        GATEWAY_BUFFER_BYTES: u64 = SIZE => gateway.buffer_bytes {
            name: "gateway_buffer_bytes",
            help: "Memory for the bodies of waiting requests",
            default: || value(GatewayConfig::default().buffer_bytes),
        }
        GATEWAY_DRAIN: Duration = SPAN => gateway.drain {
            name: "gateway_drain",
            help: "Time for forwarded calls to end when the node shuts down",
            default: || span(GatewayConfig::default().drain),
        }
        GATEWAY_URL: String = URL => gateway.url {
            name: "gateway_url",
            help: "Public URL of the gateway, for links in responses",
            default_text: "the host that the client calls",
            example: r#""https://turnstile.example.com""#,
        }
        /// A header of `limit_by` names connections by a hash of its value, if its name has a word
        /// such as key, token or auth. The headers that are known to carry credentials are always
        /// hashed. Give all nodes the same list.
        GATEWAY_PLAIN_HEADERS: Vec<String> = HEADERS => gateway.plain_headers {
            name: "gateway_plain_headers",
            help: "Headers whose values name connections without being hashed",
            default_text: "none",
        }
        /// The spans go there by OTLP over HTTP, without TLS.
        OTLP_ENDPOINT: String = COLLECTOR => otlp_endpoint {
            name: "otlp_endpoint",
            help: "OpenTelemetry collector that gets a span for each request to the gateway",
            default_text: "none",
            example: r#""http://127.0.0.1:4318""#,
        }
        /// Its user and password are never printed. Set them in the file or the environment,
        /// because other users of the machine can see flags.
        GATEWAY_PROXY: ProxyUrl = PROXY {
            name: "gateway_proxy",
            help: "Proxy through which the gateway reaches upstreams",
            default_text: "none",
            example: r#""http://proxy.example.com:3128""#,
            without_secret: rule::proxy_without_secret,
        }
        /// A domain includes its subdomains.
        GATEWAY_NO_PROXY: Vec<String> = PROXY_EXCEPTIONS {
            name: "gateway_no_proxy",
            help: "Hosts that the gateway calls without the proxy",
            default_text: "none",
            example: r#"["example.com", "10.0.0.0/8"]"#,
        }
        /// `gateway_proxy` and `gateway_no_proxy` override the variables.
        GATEWAY_PROXY_FROM_ENV: bool = SWITCH {
            name: "gateway_proxy_from_env",
            help: "Take the gateway's proxy from HTTPS_PROXY, HTTP_PROXY and NO_PROXY",
            default: || value(false),
        }
    }
    "Security" => {
        /// It requires `tls_key`, and in a cluster also `tls_ca`.
        TLS_CERT: PathBuf = FILE {
            name: "tls_cert",
            help: "PEM file with the certificate of this node, for both ports",
            default_text: "none, no TLS",
            example: r#""/etc/turnstile/tls.crt""#,
        }
        TLS_KEY: PathBuf = FILE {
            name: "tls_key",
            help: "PEM file with the private key of the certificate",
            example: r#""/etc/turnstile/tls.key""#,
        }
        TLS_CA: PathBuf = FILE {
            name: "tls_ca",
            help: "PEM file with the CA that issues the certificates of nodes and clients",
            example: r#""/etc/turnstile/ca.crt""#,
        }
        /// Nodes recognise each other by this name, so it requires `peers`.
        TLS_PEER_NAME: String = DNS_NAME {
            name: "tls_peer_name",
            help: "DNS name in the certificates of all nodes, and of no client",
            default_text: "the first one in --tls-cert",
            example: r#""turnstile.example.com""#,
        }
        /// The first node generates the key, and stores it in the Secret `SERVICE-key`. The key
        /// does not expire. It requires `kubernetes:SERVICE` as `peers`, and excludes `tls_cert`.
        PEER_KEY_DIR: PathBuf = DIRECTORY {
            name: "peer_key_dir",
            help: "Use TLS between nodes with a generated key, and keep its copy in this directory",
            default_text: "none",
        }
        /// The file lists the callers and their roles.
        ACCESS_FILE: PathBuf = FILE {
            name: "access_file",
            help: "File with a ROLE:NAME:CREDENTIAL per line; see `turnstile token`",
            default_text: "none, all callers may do everything",
            example: r#""/etc/turnstile/access""#,
        }
        ALLOW_ORIGINS: AllowedOrigins = ORIGINS {
            name: "allow_origins",
            help: "Origins of web pages that may call this node, and host names besides localhost \
                   under which it is called on loopback, separated by commas",
            default_text: "none",
            example: r#"["https://admin.example.com"]"#,
        }
        /// Set it only if all machines that can reach the node are trusted. It also opens an
        /// embedded node to the other users of its machine.
        INSECURE: bool = SWITCH {
            name: "insecure",
            help: "Let other machines reach this node without TLS and roles",
            default: || value(false),
            example: "false",
        }
    }
    "Logging" => {
        /// The module `openraft` is silent unless the filter names it.
        LOG: LogFilter = FILTER as log {
            name: "log",
            help: r#"Log level, also for single modules, such as "info,openraft=debug""#,
            default: || value("info"),
            example: r#""info""#,
        }
        /// Text is meant for people. JSON has one object per line, and is meant for programs.
        LOG_FORMAT: LogFormat = FORMAT as log_format {
            name: "log_format",
            help: "Format of the log on standard error",
            default: || value("text"),
            example: r#""json""#,
        }
    }
}

fn value(default: impl serde::Serialize) -> Option<toml::Value> {
    toml::Value::try_from(default).ok()
}

fn span(default: Duration) -> Option<toml::Value> {
    value(format!("{default:?}"))
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, NonZeroUsize::get)
}
