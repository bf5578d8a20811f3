//! The commands of the `turnstile` binary that run a node or call one.
//!
//! Exit codes: 0 for success, 1 if a run failed or a guarantee was violated, 2 for invalid flags or
//! settings. `turnstile exec` returns the exit code of its command.
//!
//! What is public here serves the binary and the lab, and may change.

#[doc(hidden)]
pub mod admin;
mod algorithms;
mod arguments;
#[doc(hidden)]
pub mod client;
mod command;
mod completions;
mod config_command;
pub mod exit;
mod force_new_cluster;
#[cfg(test)]
#[expect(dead_code, reason = "other crates use the rest")]
#[path = "../../tests/support/generated.rs"]
mod generated;
pub mod help;
mod keyboard;
mod local;
mod man_pages;
#[doc(hidden)]
pub mod node;
#[doc(hidden)]
pub mod operate;
#[doc(hidden)]
pub mod palette;
#[doc(hidden)]
pub mod screen;
mod secrets;
#[doc(hidden)]
pub mod setting_flags;
#[doc(hidden)]
pub mod shutdown;
mod state;
mod switches;
#[doc(hidden)]
pub mod table;
pub mod time;
mod token;
mod upstreams;

use turnstile_core::{
    causes, clock, config, consensus, discovery, engine, security, spelling, telemetry, wire,
};
use turnstile_embedded::settings;
use turnstile_server::{api, export, gateway, serving};

pub use command::{RuntimeError, definition, parse, run, runtime};

/// The target of this crate's log events.
const LOG_TARGET: &str = "turnstile::cli";
