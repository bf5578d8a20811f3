//! The public port of a Turnstile node: gRPC, HTTP and the gateway.
//!
//! Programs use the crate `turnstile`. What is public here and not exported there may change.

#![allow(missing_debug_implementations, reason = "most types are public only for the program")]

pub mod api;
#[doc(hidden)]
pub mod gateway;
#[cfg(test)]
#[path = "../../tests/support/generated.rs"]
mod generated;
#[doc(hidden)]
pub mod serving;

use turnstile_core::{
    admin, client, clock, consensus, discovery, drain, engine, events, listener, owner, peers,
    refusal, router, security, spelling, stop_reason, telemetry, wire,
};
