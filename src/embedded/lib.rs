//! Starts and stops a node in a program: `Node`, `TestNode`, and `Server` with its settings.
//!
//! No request for a slot passes through this crate, so installs do not optimise it.
//!
//! Programs use the crate `turnstile`. What is public here and not exported there may change.

#![allow(missing_debug_implementations, reason = "most types are public only for the program")]

#[cfg(feature = "server")]
pub mod assembly;
#[cfg(test)]
#[cfg(feature = "server")]
#[path = "../../tests/support/generated.rs"]
mod generated;
pub mod node;
#[cfg(feature = "server")]
#[doc(hidden)]
pub mod port;
#[cfg(feature = "server")]
#[doc(hidden)]
pub mod settings;
pub mod testing;

use turnstile_core::{admin, checkpoint, client, clock, config, engine};
#[cfg(feature = "server")]
use turnstile_core::{
    discovery, drain, events, kubernetes, listener, peers, security, spelling, wire,
};
#[cfg(feature = "server")]
use turnstile_server::{api, export, gateway, serving};
