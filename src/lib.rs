//! Turnstile shares the limits of rate-limited APIs between many workers.
//!
//! `throttle(connection, fn)` waits for a slot and then runs `fn`. Requests are served by priority,
//! and in arrival order within a priority. A limit allows at most N requests in any rolling window,
//! or a burst and a rate if it is a bucket.
//!
//! There is no separate server: each worker embeds a [`Node`], and the nodes form a Raft cluster.
//! Every grant is committed to the log before it is released. So a crash can delay requests, but it
//! cannot cause more grants than the limit allows.
//!
//! ```
//! use std::time::Duration;
//! use turnstile::{Connection, Niceness, Node, NodeConfig, RateLimit};
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! // One node, in this process; `NodeConfig::on_disk("data")` survives a crash.
//! let node = Node::start(NodeConfig::in_memory()).await?;
//! let throttler = node.throttler();
//!
//! // Slack allows 20 calls of this method per minute. Garbage collection has a lower priority.
//! let slack = Connection::new("slack", "acme", RateLimit::new(20, Duration::from_secs(60))?)?;
//! let garbage_collection = slack.clone().with_niceness(Niceness::new(10));
//!
//! let messages = throttler.throttle(&slack, || async { "the platform's answer" }).await?;
//! assert_eq!(messages, "the platform's answer");
//!
//! // `try_throttle` does not wait: it returns `None` if there is no slot now.
//! let swept = throttler.try_throttle(&garbage_collection, || async { "swept" }).await?;
//! assert_eq!(swept, Some("swept"));
//! node.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! # One acquire
//!
//! 1. [`Throttler`] passes a [`Request`] to the router. The router keeps it as a pending acquire
//!    and finds the owner of the connection on the ring.
//! 2. The owner is an actor. It queues the request in the connection's
//!    [`throttle`](engine::throttle). When the throttle expects room, the owner demands slots.
//! 3. The proposer collects the demands of all owners while another batch is in flight. The
//!    committer stamps the batch with ledger time and writes it to the log.
//! 4. The [`ledger`](engine::ledger) decides: it charges the slots, or returns the time when there
//!    is room.
//! 5. The owner grants each charged slot to the request that is first at that moment, and the
//!    caller gets its [`Permit`]. A grant that arrives after its delivery bound is not used: the
//!    request goes back to its position in the queue.
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `node` (default) | `Node`: a node in this process |
//! | `client` | `Throttler::connect`: nodes in other processes, with few dependencies |
//! | `server` | `api`: serves the node of this process to programs in other languages |
//! | `local` (default), `local-async` | `LocalLimiter`: limits of one process, without a node |
//! | `tower`, `reqwest-middleware` | `adaptors`: throttle the requests of an HTTP client |
//! | `cli` | the `turnstile` binary |
//!
//! For a small client of nodes that run elsewhere, set `default-features = false` and enable
//! `client`. Without any feature, only the pure [`engine`] is built.

#[doc(hidden)]
pub use turnstile_engine as engine;

#[cfg(feature = "server")]
pub mod api;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod cli;
mod deprecated;
#[cfg(feature = "server")]
mod gateway;
#[cfg(test)]
#[cfg(feature = "cli")]
#[path = "../tests/support/generated.rs"]
mod generated;
#[cfg(feature = "server")]
mod serving;

#[cfg(any(feature = "tower", feature = "reqwest-middleware"))]
pub use turnstile_core::adaptors;
#[cfg(any(feature = "client", feature = "node"))]
pub use turnstile_core::client;
#[cfg(feature = "node")]
use turnstile_core::config;
#[cfg(feature = "local")]
pub use turnstile_core::local;
#[cfg(feature = "tls")]
pub use turnstile_core::security;
#[cfg(any(feature = "client", feature = "node"))]
use turnstile_core::stop_reason;
#[cfg(feature = "node")]
pub use turnstile_core::{admin, discovery, node, telemetry};
#[cfg(feature = "server")]
use turnstile_core::{
    clock, consensus, drain, listener, owner, peers, refusal, router, spelling, wire,
};

#[cfg(any(feature = "client", feature = "node"))]
pub use client::{AcquireError, Connection, Hold, OnUnreachable, Permit, Request, Throttler};
#[cfg(feature = "node")]
pub use config::{CannotHeal, ClusterConfig, NodeConfig, Storage};
#[doc(hidden)]
pub use deprecated::*;
pub use engine::algorithm::Algorithm;
pub use engine::calendar::{Period, TimeZone};
pub use engine::cost::Dimension;
pub use engine::grant::RequestId;
pub use engine::headroom::Headroom;
pub use engine::rate::{Niceness, RateLimit};
pub use engine::scope::Scope;
pub use engine::ticket::Ticket;
#[cfg(feature = "node")]
pub use node::{Node, StartError};
#[cfg(fuzzing)]
#[doc(hidden)]
pub use peers::decode_from_peer;
#[cfg(fuzzing)]
#[doc(hidden)]
pub use spelling::parse_all;
#[cfg(any(feature = "client", feature = "node"))]
pub use stop_reason::StopReason;
