//! The model checker, which `make test SUITE=model LONG=1` runs.

#![allow(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    missing_docs,
    unreachable_pub,
    reason = "a test panics on an unexpected result, and its items are public only to each other"
)]

mod model;
#[path = "../support"]
mod support {
    #[expect(dead_code, reason = "the simulator uses the rest")]
    pub(crate) mod seeds;
}
