//! The `turnstile` binary. The library's `cli` module does the work.

use std::process::ExitCode;

/// jemalloc returns freed memory to the system. The default allocator and mimalloc keep it after
/// 100,000 connections were in use.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    turnstile::cli::run()
}
