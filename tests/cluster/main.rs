//! Tests of clusters: worker processes that embed a node each, and nodes within this process.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::tests_outside_test_module,
    clippy::wildcard_enum_match_arm,
    missing_docs,
    reason = "a test panics on an unexpected result"
)]

mod allocations;
mod bad_peers;
mod bad_sessions;
mod broken_disk;
mod calendar;
mod chaos;
mod checks;
mod clocks;
mod dated;
mod discovery;
mod embedded;
mod fake_peer;
mod faults;
mod fleet;
mod formation;
mod forwarding;
mod kills;
mod listener;
mod membership;
mod name_server;
mod nodes;
mod observers;
mod places;
mod policies;
mod predecessors;
mod process;
mod recovery;
mod remote_clients;
mod rolling_deploy;
mod sessions;
mod slow_disks;
mod snapshots;
mod start_errors;
mod stopped_router;
#[path = "../support/mod.rs"]
mod support;
mod tickets;
mod tokens;
mod tools;
mod worker;
