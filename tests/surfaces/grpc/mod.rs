//! The gRPC API: a real server on a loopback port, called by the generated client and by the Rust
//! client.

mod admin;
mod attempts;
mod bad_input;
mod budgets;
mod client_log;
mod disconnects;
mod fail_open;
mod listener;
mod old_nodes;
mod operators;
mod permits;
mod relay;
mod request_ids;
mod rust_backlog;
mod rust_busy_worker;
mod rust_client;
mod rust_holds;
mod rust_nesting;
mod rust_same_result;
mod rust_scopes;
mod rust_unpolled;
mod scopes;
mod scripted_node;
mod session;
mod standard;
mod support;
#[cfg(target_os = "linux")]
mod suspend;
mod unary;
