//! The configuration of a node.

use std::net::SocketAddr;
use std::num::{NonZeroU16, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use thiserror::Error;

use crate::discovery::{Discovery, PeerSource};
use crate::engine::cluster::healing::DEFAULT_DELAY;
use crate::engine::model::grant::NodeId;
use crate::kubernetes::DEFAULT_ACCOUNT;
use crate::security::PeerTls;

const DEFAULT_MAX_WAITERS: usize = 100_000;
const DEFAULT_MAX_KEYS: usize = 1_000_000;
const DEFAULT_MAX_IN_FLIGHT: usize = 250_000;

/// The bounds that the user has stated. They do not follow the node's memory.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StatedBounds {
    pub max_waiters_per_connection: bool,
    pub max_keys: bool,
    pub max_in_flight: bool,
}

/// Where a node stores its log.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Storage {
    /// In memory only: for tests, demos, and limits that may be forgotten when the process ends.
    Memory,
    /// In this directory. It belongs to one node permanently.
    Disk(PathBuf),
}

/// How a node finds its cluster and is reached by it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterConfig {
    /// The address on which this node listens for other nodes. Unless it is on loopback, the node
    /// needs `tls` or `insecure`.
    pub listen: SocketAddr,
    /// The address at which other nodes reach this one, as `host:port`. Set it if the port is
    /// mapped or the node is reached by name. `None` uses `listen`. If that is all interfaces,
    /// peers use the address from which this node connects.
    pub advertise: Option<String>,
    /// Where to find the other nodes. This node's own address may be included, so that all nodes
    /// can have the same list.
    pub peers: Vec<PeerSource>,
    /// The Service of Kubernetes that selects the pods of all nodes. It takes the place of `peers`,
    /// and needs the feature `kubernetes`.
    pub kubernetes: Option<String>,
    /// The name server that resolves names in `peers`. `None` uses the system's.
    pub nameserver: Option<SocketAddr>,
    /// How many nodes without a log must see each other before they found a cluster. It must be
    /// more than half of the nodes that may ever start together, or two clusters could be founded.
    /// The safe value is the number of all nodes. With `kubernetes`, nodes that heal choose their
    /// founder by the Lease, so 1 is safe, and they never wait for more pods than exist.
    pub expect: NonZeroUsize,
    /// How the nodes recognise each other. By default, all that reach `listen` can act as a node.
    pub tls: Option<PeerTls>,
    /// Whether other machines may reach `listen` without `tls`. Set it only if all are trusted.
    pub insecure: bool,
    /// Whether the processes of other users are refused as peers.
    #[doc(hidden)]
    pub is_for_own_user: bool,
    /// The setting `peer_key_dir`. It needs `kubernetes`.
    #[doc(hidden)]
    pub peer_key_dir: Option<PathBuf>,
    /// Whether a cluster that has lost its majority is replaced without an operator. The DNS records
    /// of `peers` then decide which nodes exist, so all entries must be names. `None`, the default,
    /// heals if they are or come from Kubernetes, and [`NodeConfig::expected_node`] is not set.
    pub heal: Option<bool>,
    /// How long a cluster that heals goes on granting while DNS or most listed addresses fail. A
    /// new cluster waits that much longer, unless it has proof that its predecessor has ended. Give
    /// all nodes the same. Default: two minutes.
    pub heal_delay: Duration,
}

/// Why a node cannot heal, although [`ClusterConfig::heal`] is set.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum CannotHeal {
    /// A peer is given by its address.
    #[error(
        "the peer {address} is a plain address, which does not tell a dead node from one that is \
         cut off; give all peers as dns:NAME:PORT or srv:NAME, or turn healing off"
    )]
    PlainAddress {
        /// The first such address.
        address: String,
    },
    /// The data directory must belong to one particular node.
    #[error(
        "a node joins a healed cluster under a new id, so it cannot be an expected node; expect \
         no particular node, or turn healing off"
    )]
    ExpectedNode,
}

impl ClusterConfig {
    /// A node that listens on `listen` and finds the others at `peers`. `expect` nodes found the
    /// cluster; see the fields for the defaults of the rest.
    #[must_use]
    pub fn new(
        listen: SocketAddr,
        peers: impl IntoIterator<Item = PeerSource>,
        expect: NonZeroUsize,
    ) -> Self {
        Self {
            listen,
            advertise: None,
            peers: peers.into_iter().collect(),
            kubernetes: None,
            nameserver: None,
            expect,
            tls: None,
            insecure: false,
            is_for_own_user: false,
            peer_key_dir: None,
            heal: None,
            heal_delay: DEFAULT_DELAY,
        }
    }

    /// Like [`Self::new`], for a node that finds the others among the pods of this Service.
    #[must_use]
    pub fn in_kubernetes(
        listen: SocketAddr,
        service: impl Into<String>,
        expect: NonZeroUsize,
    ) -> Self {
        Self { kubernetes: Some(service.into()), ..Self::new(listen, [], expect) }
    }

    /// Sets [`ClusterConfig::tls`].
    #[must_use]
    pub fn with_tls(self, tls: PeerTls) -> Self {
        Self { tls: Some(tls), ..self }
    }

    /// Sets [`ClusterConfig::insecure`].
    #[must_use]
    pub fn with_insecure(self, insecure: bool) -> Self {
        Self { insecure, ..self }
    }

    /// Whether peers need no certificate, although nobody has chosen that.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_unprotected(&self) -> bool {
        self.tls.is_none() && self.peer_key_dir.is_none() && !self.insecure
    }

    /// Sets [`ClusterConfig::advertise`].
    #[must_use]
    pub fn with_advertise(self, address: impl Into<String>) -> Self {
        Self { advertise: Some(address.into()), ..self }
    }

    /// Sets [`ClusterConfig::nameserver`].
    #[must_use]
    pub fn with_nameserver(self, address: SocketAddr) -> Self {
        Self { nameserver: Some(address), ..self }
    }

    /// Sets [`ClusterConfig::heal`].
    #[must_use]
    pub fn with_heal(self, heal: bool) -> Self {
        Self { heal: Some(heal), ..self }
    }

    /// Sets [`ClusterConfig::heal_delay`].
    #[must_use]
    pub fn with_heal_delay(self, heal_delay: Duration) -> Self {
        Self { heal_delay, ..self }
    }

    /// The address that this node sends to its peers.
    pub(crate) fn advertised_address(&self) -> String {
        self.advertise.clone().unwrap_or_else(|| self.listen.to_string())
    }

    /// The discovery of this node's peers.
    pub(crate) fn discovery(&self) -> Discovery {
        Discovery::new(self.peers.clone(), self.nameserver)
    }
}

/// The configuration of a node. Every field has a default that works for most nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeConfig {
    /// The name by which the status, the logs and the page show this node, beside its id. `None`,
    /// the default, uses the name of the host, which in a pod is that of the pod. Control
    /// characters are escaped, and a name is cut after 253 characters.
    pub name: Option<String>,
    /// Where the log is stored.
    pub storage: Storage,
    /// The node to which the data directory must belong. `None`, the default, accepts any. A node
    /// in memory is always new, so it cannot be expected.
    pub expected_node: Option<NodeId>,
    /// Whether a node without peers counts the time for which it was down, by the wall clock.
    #[doc(hidden)]
    pub counts_downtime: bool,
    /// How many owner actors share the node's connections. The default is one for each core, at
    /// most 8.
    pub shards: NonZeroU16,
    /// The most memory that this process should take, in bytes. The node refuses load before it
    /// exceeds this limit or that of its cgroup. To do so, it lowers each of the next three bounds
    /// that has its default value. `None`, the default, leaves only the cgroup. It needs Linux.
    pub memory_limit: Option<u64>,
    /// The bounds that count as stated although they have their default values.
    #[doc(hidden)]
    pub stated: StatedBounds,
    /// The maximum number of requests that wait for one connection. The default is 100,000. Each
    /// takes about 2 KB, including its caller's task.
    pub max_waiters_per_connection: usize,
    /// The maximum number of connections with waiting requests on this node, and of connections
    /// with charges in the whole cluster, which every node stores. The default is 1,000,000, which
    /// may take 4 GB on each node that has the log. A connection that takes more than 4 KB on
    /// average counts as more than one. Calls for further connections are refused.
    pub max_keys: usize,
    /// The maximum number of requests of this node that are waiting or hold a permit. The default
    /// is 250,000.
    pub max_in_flight: usize,
    /// How long a client that shares a limit may be silent before others get its part. The default
    /// is 30 s. Clients send a heartbeat in a third of this time.
    pub client_timeout: Duration,
    /// While this node leads and log entries are frequent, it writes only one entry in this time.
    /// Calls then share entries, which saves CPU time on all replicas, but wait up to this much
    /// longer. The default is zero, and a value above 25 ms counts as 25 ms.
    pub commit_interval: Duration,
    /// The cluster to join. `None`, the default, starts a node without peers.
    pub cluster: Option<ClusterConfig>,
    /// How long at most a new cluster, or a node without peers and without a log, holds each
    /// connection back, because an earlier one may have granted calls just before. Each connection
    /// waits for its longest window. A limit with a window longer than this is only guaranteed from
    /// one window after the start. `None`, the default, covers every window, and lets a checkpoint
    /// shorten the wait. Without peers and without a checkpoint, it means no wait.
    pub cold_start_hold: Option<Duration>,
    /// The directory with the `token`, `ca.crt` and `namespace` of the pod's service account. The
    /// default is where Kubernetes mounts them.
    pub kubernetes_account: PathBuf,
    /// Whether to refuse an acquire if its limits differ from those in force. By default, the
    /// strictest of the configured limits applies.
    pub strict_limits: bool,
}

impl NodeConfig {
    /// A node that keeps its log in memory and loses it when the process ends.
    #[must_use]
    pub fn in_memory() -> Self {
        Self::new(Storage::Memory)
    }

    /// A node that stores its log in `directory`, which is created if it does not exist.
    #[must_use]
    pub fn on_disk(directory: impl Into<PathBuf>) -> Self {
        Self::new(Storage::Disk(directory.into()))
    }

    /// Sets [`NodeConfig::name`].
    #[must_use]
    pub fn with_name(self, name: impl Into<String>) -> Self {
        Self { name: Some(name.into()), ..self }
    }

    /// Sets [`NodeConfig::cluster`].
    #[must_use]
    pub fn with_cluster(self, cluster: ClusterConfig) -> Self {
        Self { cluster: Some(cluster), ..self }
    }

    /// Sets [`NodeConfig::cold_start_hold`]. Zero is for tests, and for clusters that replace none.
    #[must_use]
    pub fn with_cold_start_hold(self, hold: Duration) -> Self {
        Self { cold_start_hold: Some(hold), ..self }
    }

    /// Sets [`NodeConfig::expected_node`].
    #[must_use]
    pub fn with_expected_node(self, node: NodeId) -> Self {
        Self { expected_node: Some(node), ..self }
    }

    /// Sets [`NodeConfig::shards`].
    #[must_use]
    pub fn with_shards(self, shards: NonZeroU16) -> Self {
        Self { shards, ..self }
    }

    /// Sets [`NodeConfig::strict_limits`].
    #[must_use]
    pub fn with_strict_limits(self, strict_limits: bool) -> Self {
        Self { strict_limits, ..self }
    }

    /// Whether this node heals.
    ///
    /// # Errors
    /// When it is configured to, and cannot.
    #[doc(hidden)]
    pub fn heals(&self) -> Result<bool, CannotHeal> {
        let Some(cluster) = &self.cluster else { return Ok(false) };
        let has_pods = cluster.kubernetes.is_some();
        let address = cluster.peers.iter().find_map(PeerSource::address).filter(|_| !has_pods);
        let obstacle = address
            .map(|address| CannotHeal::PlainAddress { address: address.to_owned() })
            .or_else(|| self.expected_node.map(|_| CannotHeal::ExpectedNode));
        match (cluster.heal, obstacle) {
            (Some(true), Some(obstacle)) => Err(obstacle),
            (Some(false), _) | (None, Some(_)) => Ok(false),
            (Some(true) | None, None) => Ok(has_pods || !cluster.peers.is_empty()),
        }
    }

    /// The bounds that do not follow the node's memory.
    pub(crate) const fn stated_bounds(&self) -> StatedBounds {
        StatedBounds {
            max_waiters_per_connection: self.stated.max_waiters_per_connection
                || self.max_waiters_per_connection != DEFAULT_MAX_WAITERS,
            max_keys: self.stated.max_keys || self.max_keys != DEFAULT_MAX_KEYS,
            max_in_flight: self.stated.max_in_flight || self.max_in_flight != DEFAULT_MAX_IN_FLIGHT,
        }
    }

    /// The longest cold-start wait of a cluster that finds no checkpoint.
    pub(crate) fn effective_cold_start_hold(&self) -> Duration {
        let default = if self.cluster.is_some() { Duration::MAX } else { Duration::ZERO };
        self.cold_start_hold.unwrap_or(default)
    }

    fn new(storage: Storage) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, |cores| cores.get().min(8));
        Self {
            name: None,
            storage,
            expected_node: None,
            counts_downtime: false,
            shards: u16::try_from(cores).ok().and_then(NonZeroU16::new).unwrap_or(NonZeroU16::MIN),
            memory_limit: None,
            stated: StatedBounds::default(),
            max_waiters_per_connection: DEFAULT_MAX_WAITERS,
            max_keys: DEFAULT_MAX_KEYS,
            client_timeout: Duration::from_secs(30),
            max_in_flight: DEFAULT_MAX_IN_FLIGHT,
            commit_interval: Duration::ZERO,
            cluster: None,
            cold_start_hold: None,
            kubernetes_account: DEFAULT_ACCOUNT.into(),
            strict_limits: false,
        }
    }
}
