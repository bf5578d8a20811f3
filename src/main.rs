//! The `turnstile` binary. The module `cli` does the work.

mod cli;
#[cfg(test)]
#[path = "../tests/support/generated.rs"]
mod generated;

use std::process::ExitCode;

#[cfg(test)]
use turnstile_core::Algorithm;
use turnstile_core::{
    Connection, Niceness, Permit, RateLimit, Scope, Throttler, admin, client, clock, config,
    consensus, discovery, engine, node, security, spelling, telemetry, wire,
};
use turnstile_server::{api, export, gateway, serving, settings};

/// jemalloc returns freed memory to the system. The default allocator and mimalloc keep it after
/// 100,000 connections were in use.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    cli::run()
}
