//! Bugs planted in real processes, which chaos runs must find.

use turnstile_core::engine::base::fault::Fault;

use super::nemesis::Nemesis;
use crate::support::test_again;

/// Environment variable with the bug that is planted in a process and in those that it starts.
const PLANTED_ENV: &str = "TURNSTILE_TEST_PLANTED";

/// Each planted bug, with the fault that reveals it.
///
/// The other bugs need a message or a failure at an exact moment, or break only what cannot be
/// checked from outside, such as the order across a failover.
const DETECTED_BY: [(Fault, Nemesis); 7] = [
    (Fault::GrantBeforeCommit, Nemesis::CutAll),
    (Fault::FailedOwnerRefunded, Nemesis::KillOwner),
    (Fault::FixedWindow, Nemesis::Nothing),
    (Fault::Lifo, Nemesis::Nothing),
    (Fault::NoDeduplication, Nemesis::LateRetries),
    (Fault::MarginIgnored, Nemesis::Nothing),
    (Fault::FreedPlaceIgnored, Nemesis::Nothing),
];

/// Number of runs in which a bug must be found. It shows only if calls come at the wrong moment.
const RUNS: u64 = 8;

/// Plants the bug that the environment names, if any.
pub(crate) fn plant() {
    let Ok(name) = std::env::var(PLANTED_ENV) else { return };
    Fault::ALL
        .into_iter()
        .find(|fault| format!("{fault:?}") == name)
        .expect("the name of a known fault")
        .plant();
}

#[test]
#[ignore = "takes minutes: `make test SUITE=planted`"]
fn planted_faults_are_found() {
    let mut missed = Vec::new();
    for (fault, nemesis) in DETECTED_BY {
        let fault = format!("{fault:?}");
        let nemesis = format!("{nemesis:?}");
        match (1..=RUNS).find_map(|seed| Some((seed, violation_row(&fault, &nemesis, seed)?))) {
            Some((seed, row)) => println!("{fault:<26} found by seed {seed}, {row}"),
            None => {
                println!("{fault:<26} NOT FOUND by {RUNS} runs of {nemesis}");
                missed.push(fault);
            }
        }
    }
    assert!(missed.is_empty(), "not found: {missed:?}");
}

/// Runs a fault with a planted bug. Returns the printed row if it shows a violation.
fn violation_row(fault: &str, nemesis: &str, seed: u64) -> Option<String> {
    let mut chaos = test_again("chaos::no_fault_breaks_a_promise");
    chaos
        .env(PLANTED_ENV, fault)
        .env("TURNSTILE_TEST_NEMESIS", nemesis)
        .env("TURNSTILE_TEST_SEED", seed.to_string());
    let output = String::from_utf8(chaos.output().unwrap().stdout).unwrap();
    output
        .lines()
        .find(|line| line.starts_with(nemesis) && line.contains("violated"))
        .map(str::to_owned)
}
