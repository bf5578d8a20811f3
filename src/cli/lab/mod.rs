//! The tools that try a cluster out: the demo, the load generator, the checker of histories, and
//! the emulator of platforms. No node needs them to serve.

pub(super) mod check;
mod connections;
pub(super) mod demo;
pub(super) mod load;
pub(super) mod platform;
