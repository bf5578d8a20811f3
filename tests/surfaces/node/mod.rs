//! One node through the public API of the library: calls, bounds and data directory.

mod batches;
mod bounds;
mod calls;
mod commit_interval;
mod crash;
mod data_directory;
mod delays;
mod errors;
mod explain;
mod full_disk;
mod headroom;
mod margins;
mod memory;
mod names;
mod requests;
mod server;
mod shutdown;
mod snapshots;
mod support;
mod tokens;
mod top_connections;
mod try_throttle;
