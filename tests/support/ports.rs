//! Free ports.

use std::net::SocketAddr;

/// Local addresses that refuse connections, and stay free until a process listens there.
pub(crate) fn free_addresses(count: usize) -> Vec<SocketAddr> {
    turnstile_lab::ports::free_addresses(count.try_into().unwrap()).unwrap()
}
