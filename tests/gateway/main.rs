//! The queueing gateway: real nodes between plain HTTP clients and an upstream that misbehaves on
//! command. The tests are named by the cases of the gateway's specification.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::large_futures,
    clippy::panic,
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    reason = "tests may panic and read the clock"
)]

mod bad_input;
mod batching;
mod batching_cluster;
mod batching_failures;
mod bodies;
mod cluster;
mod forwarding;
mod framing;
mod holds;
mod http2;
mod leaving;
mod merging;
mod node;
mod operators;
mod order;
mod presets;
mod proxy;
mod refusals;
mod routes;
mod scopes;
mod site;
mod streams;
mod support;
mod tokens;
mod traces;
mod upstream;
mod urls;
