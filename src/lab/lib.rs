//! The tools that try a cluster out: the demo, the load generator, the checker of histories, and
//! the emulator of platforms. No node needs them to serve, so the container image leaves them out.

mod check;
mod command;
mod connections;
mod demo;
mod load;
pub mod name_server;
mod platform;
pub mod ports;

#[cfg(test)]
use turnstile_core::Algorithm;
use turnstile_core::{
    Connection, Niceness, Permit, RateLimit, Scope, Throttler, client, clock, engine, spelling,
    wire,
};
use turnstile_embedded::settings;

pub use command::{run, with_subcommands};
