//! Free ports.

use std::net::SocketAddr;

#[path = "../../src/cli/lab/demo/ports.rs"]
mod demo;

/// Local addresses that refuse connections, and stay free until a process listens there.
pub(crate) fn free_addresses(count: usize) -> Vec<SocketAddr> {
    demo::free_addresses(count.try_into().unwrap()).unwrap()
}
