//! The HTTP/JSON API: real servers on loopback ports, called by a plain HTTP client.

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

mod allocations;
mod bad_input;
mod cluster;
mod commands;
mod holds;
mod jobs;
mod many_clients;
mod nodes;
mod openapi;
mod operators;
mod overview;
mod refusals;
mod scopes;
mod slots;
mod support;
mod upstreams;
mod waiters;
