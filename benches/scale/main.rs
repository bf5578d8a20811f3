//! Measures a cluster at its intended sizes and at smaller ones. This shows costs that grow faster
//! than the size.
//!
//! Prints the results next to their targets and asserts nothing. To run one part:
//! `make bench PART=scale ONLY=keys`.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a benchmark reads the clock and panics on an unexpected result"
)]

mod clients;
mod cluster;
mod commits;
mod distance;
mod holders;
mod idle;
mod keys;
#[path = "../machine/mod.rs"]
mod machine;
mod nodes;
#[path = "../../tests/support/owner.rs"]
mod owner;
mod policies;
mod scopes;
mod session;
#[path = "../../tests/support/mod.rs"]
mod support;
mod waiters;

/// The allocator of the binary, for the parts that measure in this process.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() {
    machine::print_size();
    // Each of the thousands of clients needs a file descriptor in this process.
    support::raise_descriptor_limit();
    // Cargo adds flags.
    let wanted = std::env::args().skip(1).find(|argument| !argument.starts_with("--"));
    let is_wanted = |part: &str| wanted.as_deref().is_none_or(|wanted| part == wanted);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        if is_wanted("scopes") {
            scopes::measure().await;
        }
        if is_wanted("holders") {
            holders::measure().await;
        }
        if is_wanted("keys") {
            keys::measure().await;
        }
        if is_wanted("waiters") {
            waiters::measure().await;
        }
        if is_wanted("limits") {
            policies::measure().await;
        }
        if is_wanted("clients") {
            clients::measure().await;
        }
        if is_wanted("nodes") {
            nodes::measure().await;
        }
        if is_wanted("commits") {
            commits::measure().await;
        }
        if is_wanted("distance") {
            distance::measure().await;
        }
        if is_wanted("idle") {
            idle::measure().await;
        }
    });
}
