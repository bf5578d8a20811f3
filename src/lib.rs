//! Turnstile shares the limits of rate-limited APIs between many workers.
//!
//! [`throttle(&connection, call)`](Throttler::throttle) waits for a slot and then runs `call`.
//! Requests are served by priority, and in arrival order within a priority. A limit allows at most
//! N requests in any rolling window, over all workers.
//!
//! ```
//! use turnstile::{Connection, Niceness, Node, NodeConfig};
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let node = Node::start(NodeConfig::in_memory()).await?;
//! let throttler = node.throttler();
//!
//! // Slack allows 20 calls of this method per minute.
//! let slack = Connection::new("slack", "acme", "20/60s".parse()?)?;
//! let answer = throttler.throttle(&slack, async || "the platform's answer").await?;
//! assert_eq!(answer, "the platform's answer");
//!
//! // A call with a higher niceness waits while more urgent calls do.
//! let background = slack.clone().with_niceness(Niceness::new(10));
//! throttler.throttle(&background, async || println!("imported")).await?;
//! node.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! A [`Connection`] names an account and states its limits. [`Throttler`] is cheap to clone, so pass
//! it to the code that makes calls. [`Throttler::request`] adds options such as a cost or a timeout,
//! and [`Throttler::throttle_with`] lets a call report its tokens and its response.
//!
//! # A node in each pod
//!
//! The node above serves one process. To share limits, each worker starts a node with the feature
//! `server`, and the nodes form a Raft cluster. There is no datastore. Every grant is committed to
//! the log first, so a crash can delay requests, but it cannot exceed a limit.
//!
//! ```no_run
//! # #[cfg(feature = "server")]
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! use turnstile::{Connection, Server, Settings};
//!
//! let server = Server::start(Settings::from_environment()?).await?;
//! let slack = Connection::new("slack", "acme", "20/60s".parse()?)?;
//! server.throttler().throttle(&slack, async || println!("posted")).await?;
//! // Call this on SIGTERM, so that the other nodes take over without a pause.
//! server.shutdown().await;
//! # Ok(())
//! # }
//! # #[cfg(not(feature = "server"))]
//! # fn main() {}
//! ```
//!
//! The environment of each pod tells its node how to find the others. In Kubernetes, the
//! repository's Kustomize component `turnstile-in-process` sets all variables, and the crate needs
//! the feature `kubernetes`. Elsewhere, set these:
//!
//! | variable | meaning |
//! |---|---|
//! | `TURNSTILE_PEERS` | the other nodes, such as `dns:workers:7978` |
//! | `TURNSTILE_PEER_LISTEN` | the address at which they reach this node |
//! | `TURNSTILE_EXPECT` | how many nodes found the cluster |
//!
//! If the nodes run elsewhere, as in sidecars, `Throttler::connect` returns the same [`Throttler`].
//!
//! # Tests
//!
//! A [`TestNode`](testing::TestNode) follows tokio's paused clock, so a test skips every wait.
//!
//! ```
//! use turnstile::Connection;
//! use turnstile::testing::TestNode;
//!
//! # #[tokio::main(flavor = "current_thread", start_paused = true)]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let node = TestNode::start().await?;
//! let hourly = Connection::new("slack", "acme", "1/1h".parse()?)?;
//! for _ in 0..2 {
//!     node.throttler().throttle(&hourly, async || ()).await?;
//! }
//! assert_eq!(node.requests()[1].granted_at.map(|time| time.as_secs() / 60), Some(60));
//! # Ok(())
//! # }
//! ```
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `node` (default) | `Node`: a node in this process |
//! | `client` | `Throttler::connect`: nodes in other processes, with few dependencies |
//! | `server` | `Server`: the node with its settings, probes and public API |
//! | `local` (default), `local-async` | `LocalLimiter`: limits of one process, without a node |
//! | `tower`, `reqwest-middleware` | `adaptors`: throttle the requests of an HTTP client |
//! | `cli` | the `turnstile` binary |
//!
//! For a small client of nodes that run elsewhere, set `default-features = false` and enable
//! `client`. Without any feature, only the values, such as [`RateLimit`], are built.

#[cfg(any(feature = "client", feature = "node"))]
pub use turnstile_core::{
    AcquireError, Connection, Hold, Observation, OnUnreachable, Permit, Reading, Reporter, Request,
    StopReason, Throttler,
};
pub use turnstile_core::{
    Algorithm, Dimension, Follow, Headroom, Niceness, Period, RateLimit, RequestId, Scope, Source,
    Ticket, TimeZone,
};
#[cfg(feature = "node")]
pub use turnstile_core::{CannotHeal, ClusterConfig, NodeConfig, StartError, Storage};
#[cfg(feature = "server")]
pub use turnstile_embedded::assembly::{
    InvalidSettings, Server, ServerError, Settings, SettingsBuilder,
};
#[cfg(feature = "node")]
pub use turnstile_embedded::node::Node;

/// Runs `work`, in which serde reads and writes limits and reports as release 0.1.0 did.
///
/// Only formats without the names of fields need it, such as bincode and postcard: there, a
/// [`RateLimit`] of 0.1.0 has three fields fewer. What 0.1.0 did not have, such as headroom, is not
/// written.
#[cfg(feature = "serde")]
pub fn with_serde_layout_0_1<T>(work: impl FnOnce() -> T) -> T {
    turnstile_engine::base::format::Format::OLDEST_READ.apply(work).0
}

/// Adaptors that throttle the requests of other libraries, each behind a feature of its name.
///
/// - A layer for [tower](https://docs.rs/tower) services, such as HTTP and gRPC clients.
/// - A middleware for [reqwest](https://docs.rs/reqwest) clients.
#[cfg(any(feature = "tower", feature = "reqwest-middleware"))]
pub mod adaptors {
    #[cfg(feature = "tower")]
    pub use turnstile_core::adaptors::{Estimator, Observer, ThrottleLayer, Throttled};
    #[cfg(feature = "reqwest-middleware")]
    pub use turnstile_core::adaptors::{ThrottleMiddleware, take_permit};
}

/// The operator's interface to a node and its cluster: status, limits, connections and draining.
#[cfg(feature = "node")]
pub mod admin {
    pub use turnstile_core::admin::{
        Admin, AdminError, BudgetReport, ConnectionReport, DrainError, LimitPattern, Limits,
        NoPeers, NodeId, NotReady, PauseStatus, PeerReport, Role, ScopeName, ScopeReport,
        ScopesReport, ShardReport, Status, TopConnections,
    };
}

/// The library's client API: [`Throttler`], its requests, permits and errors.
#[cfg(any(feature = "client", feature = "node"))]
pub mod client {
    pub use turnstile_core::client::{
        AcquireError, AcquireErrorKind, ArrivalNumber, Blocker, BlockingThrottler, Bound, Cause,
        CauseKind, Connection, ConnectionKey, Cost, Explanation, FullExplanation, GrantNumber,
        Hold, InvalidInput, LimitOrigin, Observation, OnUnreachable, OwnerGeneration, Permit,
        PermitMargin, Permits, Reading, ReconcileError, Reconciled, Reporter, Request, Scope,
        ScopeName, Throttler,
    };
    #[cfg(feature = "client")]
    pub use turnstile_core::client::{
        Allocation, AllocationClient, AllocationError, AllocationMetrics, Connect, ConnectError,
        Credentials,
    };
}

/// Where a node finds the other nodes: at addresses, or behind DNS names.
#[cfg(feature = "node")]
pub mod discovery {
    pub use turnstile_core::discovery::{InvalidPeerSource, PeerSource};
}

/// Limits for the threads and tasks of one process, without a cluster.
///
/// Waiting threads and tasks are served in arrival order, so a large request at the front holds
/// back small ones behind it. A wait that times out or is dropped leaves no charge. The algorithms
/// run without the margins of a cluster.
#[cfg(feature = "local")]
pub mod local {
    pub use turnstile_core::local::{
        KeyedLimiter, LocalError, LocalLimiter, LocalPermit, TooManyKeys,
    };
}

/// A node: consensus, owners and a router in one process.
#[cfg(feature = "node")]
pub mod node {
    pub use turnstile_core::node::{
        BindError, CodecError, KubernetesError, Level, LogDamage, StartError, StopReason,
        StorageError, UnknownLevel, UpgradeNeeded,
    };
    pub use turnstile_embedded::node::Node;
}

/// TLS 1.3 between processes, with certificates from files that may change while a program runs.
#[cfg(feature = "tls")]
pub mod security {
    #[cfg(feature = "node")]
    pub use turnstile_core::security::PeerTls;
    pub use turnstile_core::security::{SecurityError, TlsFiles};
}

/// The metrics that a node reports to the recorder of the crate `metrics`.
#[cfg(feature = "node")]
pub mod telemetry {
    pub use turnstile_core::telemetry::{METRICS, Metric, MetricKind, MetricLabel};
}

/// A node for the tests of your program, which follows tokio's paused clock.
#[cfg(feature = "node")]
pub mod testing {
    pub use turnstile_embedded::testing::{Outcome, RecordedRequest, TestNode};
}
