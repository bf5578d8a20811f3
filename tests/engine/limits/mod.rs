//! Property tests of the limits: windows, queues, connections, scopes and the ledger against naive
//! oracles, in virtual time.
//!
//! No test reads a clock or sleeps. When a property fails, proptest prints the smallest input and
//! stores its seed beside this file.

mod account_oracle;
mod budgets;
mod charge_oracle;
mod connection;
mod estimates_oracle;
mod fate;
mod ledger;
mod ledger_oracle;
mod long_windows;
mod merges;
mod moves;
mod progress;
mod queue;
mod scoped_oracle;
mod scopes;
mod split_charges;
mod state;
mod tries;
mod window;
mod world;

use proptest::test_runner::Config;

use crate::support::size::short_or_long;

/// The number of cases of all properties together. Each property has a share.
const TOTAL_CASES: u32 = 100_000;
const WINDOW_CASES: u32 = 28_000;
const LARGE_WINDOW_CASES: u32 = 2_000;
const QUEUE_CASES: u32 = 36_400;
const CONNECTION_CASES: u32 = 12_000;
const LEDGER_CASES: u32 = 17_000;
const STATE_CASES: u32 = 4_000;
/// Of each of the two properties of turns.
const TURN_CASES: u32 = 300;

#[test]
fn the_case_counts_add_up_to_the_total() {
    assert_eq!(
        WINDOW_CASES
            + LARGE_WINDOW_CASES
            + QUEUE_CASES
            + CONNECTION_CASES
            + LEDGER_CASES
            + STATE_CASES
            + 2 * TURN_CASES,
        TOTAL_CASES
    );
}

/// The short test tries a quarter of the cases. The environment variable `PROPTEST_CASES` overrides
/// the number for every property.
fn cases(cases: u32) -> Config {
    Config::with_cases(short_or_long(cases / 4, cases))
}

/// `make test SUITE=planted` runs it, alone in its process.
#[test]
#[cfg(feature = "planted-faults")]
fn every_planted_fault_of_stated_limits_is_found() {
    use turnstile_engine::base::fault::Fault;

    let oracles = [progress::finds_fault, merges::finds_fault, connection::finds_fault];
    assert!(!oracles.iter().any(|finds_fault| finds_fault()), "an oracle fails without a fault");
    for fault in Fault::OF_STATED_LIMITS {
        fault.plant();
        let is_found = match fault {
            Fault::LatestLimitMerged => merges::finds_fault(),
            Fault::UnstatedTokensGranted => connection::finds_fault(),
            _ => progress::finds_fault(),
        };
        assert!(is_found, "{fault:?} is not found");
    }
}
