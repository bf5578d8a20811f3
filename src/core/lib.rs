//! The clients and the node of Turnstile: all that lies between the engine and the public port.
//!
//! Programs use the crate `turnstile`. What is public here and not exported there may change.

#![allow(missing_debug_implementations, reason = "most types are public only for the crates above")]
#![cfg_attr(not(feature = "cli"), allow(unreachable_pub, reason = "each feature exports a part"))]
#![allow(rustdoc::private_intra_doc_links, reason = "these docs are read with the private items")]

pub use turnstile_engine as engine;

#[cfg(any(feature = "tower", feature = "reqwest-middleware"))]
pub mod adaptors;
#[cfg(feature = "node")]
pub mod admin;
#[cfg(any(feature = "client", feature = "node"))]
#[doc(hidden)]
pub mod causes;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod checkpoint;
#[cfg(any(feature = "client", feature = "node"))]
mod claims;
#[cfg(any(feature = "client", feature = "node"))]
pub mod client;
#[cfg(any(feature = "client", feature = "tls"))]
#[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "each feature uses a part"))]
#[doc(hidden)]
pub mod clock;
#[cfg(feature = "node")]
pub mod config;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod consensus;
#[cfg(feature = "node")]
pub mod discovery;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod drain;
#[doc(hidden)]
pub mod events;
#[cfg(any(feature = "node", feature = "reqwest-middleware"))]
#[cfg_attr(not(feature = "server"), allow(dead_code, reason = "each feature uses a part"))]
mod header_values;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod kubernetes;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod listener;
#[cfg(feature = "local")]
pub mod local;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod memory;
#[cfg(feature = "node")]
pub mod node;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod opaque;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod owner;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod peers;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod readings;
#[cfg(any(feature = "reqwest-middleware", feature = "server"))]
#[cfg_attr(not(feature = "server"), allow(dead_code, reason = "an adaptor repeats no request"))]
#[doc(hidden)]
pub mod refusal;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod router;
#[cfg(feature = "tls")]
pub mod security;
#[cfg(any(feature = "client", feature = "tls"))]
#[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "each feature uses a part"))]
#[doc(hidden)]
pub mod spelling;
#[cfg(any(feature = "client", feature = "node"))]
#[cfg_attr(not(feature = "node"), allow(dead_code, reason = "only a node stops"))]
pub mod stop_reason;
#[cfg(feature = "node")]
pub mod telemetry;
#[cfg(any(feature = "client", feature = "node"))]
#[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "each feature uses a part"))]
#[doc(hidden)]
pub mod wire;

// The names that `turnstile` has at its root.
#[cfg(any(feature = "client", feature = "node"))]
pub use client::{
    AcquireError, Connection, Hold, Observation, OnUnreachable, Permit, Reading, Reporter, Request,
    Throttler,
};
#[cfg(feature = "node")]
pub use config::{CannotHeal, ClusterConfig, NodeConfig, Storage};
pub use engine::model::algorithm::Algorithm;
pub use engine::model::calendar::{Period, TimeZone};
pub use engine::model::cost::Dimension;
pub use engine::model::follow::{Follow, Source};
pub use engine::model::grant::RequestId;
pub use engine::model::headroom::Headroom;
pub use engine::model::rate::{Niceness, RateLimit};
pub use engine::model::scope::Scope;
pub use engine::model::ticket::Ticket;
#[cfg(feature = "node")]
pub use node::StartError;
#[cfg(any(feature = "client", feature = "node"))]
pub use stop_reason::StopReason;
