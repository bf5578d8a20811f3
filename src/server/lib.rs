//! The calls of a node's public port: gRPC, HTTP and the gateway.
//!
//! Programs use the crate `turnstile`. What is public here and not exported there may change.

#![allow(missing_debug_implementations, reason = "most types are public only for the program")]

#[doc(hidden)]
pub mod api;
#[doc(hidden)]
pub mod export;
#[doc(hidden)]
pub mod gateway;
#[cfg(test)]
#[cfg(feature = "openapi")]
#[allow(dead_code, reason = "the pages of this crate wrap no text")]
#[path = "../../tests/support/generated.rs"]
mod generated;
#[doc(hidden)]
pub mod serving;

use turnstile_core::{
    admin, causes, checkpoint, client, clock, consensus, discovery, engine, events, listener,
    memory, opaque, owner, peers, readings, refusal, router, security, spelling, stop_reason,
    telemetry, wire,
};
