//! Conversion between the engine's types and their encodings: protobuf messages for clients and
//! peers, and a binary form for disks and peers.

#[cfg(feature = "node")]
pub(crate) mod adjustment;
#[cfg(feature = "server")]
pub mod admin;
#[cfg(feature = "server")]
pub mod allocation;
pub mod blocker;
#[cfg(feature = "server")]
mod budget;
pub(crate) mod cause;
#[cfg(feature = "node")]
pub(crate) mod charge;
#[cfg(feature = "node")]
pub(crate) mod codec;
#[cfg(feature = "node")]
pub(crate) mod explanation;
pub mod fields;
#[cfg(feature = "node")]
pub(crate) mod healing;
#[cfg(feature = "server")]
pub mod json;
pub mod limit;
#[cfg(any(feature = "client", feature = "server"))]
pub mod limit_details;
#[cfg(feature = "node")]
pub(crate) mod node_status;
#[cfg(feature = "node")]
pub(crate) mod peer;
#[cfg(feature = "node")]
pub(crate) mod permit_token;
pub mod protobuf;
#[cfg(feature = "node")]
pub(crate) mod report;
pub(crate) mod scoping;
#[cfg(feature = "server")]
pub mod state;
#[cfg(any(feature = "client", feature = "server"))]
pub mod throttle;
#[cfg(feature = "server")]
pub mod upstream;
pub mod v1;
#[cfg(feature = "server")]
pub mod waiters;
