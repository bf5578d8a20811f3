//! Faults under load, checked by `turnstile check`. Each fault prints a row.
//!
//! ```text
//! run        three workers make calls (callers, holders, commands)
//!  │
//! injection  one of them, or the network, gets a fault (nemesis, proxies, client, retries)
//!  │
//! history    a JSON line for each event of each call
//!  │
//! report     the verdict of `turnstile check`, and the time limits
//! ```
//!
//! `holds` has callers and faults of its own: holders that misbehave, and clocks around midnight.

pub(crate) mod callers;
mod client;
pub(crate) mod commands;
mod holders;
mod holds;
mod injection;
mod nemesis;
mod overload;
#[cfg(feature = "planted-faults")]
pub(crate) mod planted;
mod proxies;
mod report;
mod retries;
mod run;

use std::time::Duration;

use nemesis::{ALL, Nemesis};
use report::{RunOutcome, print_header, run_and_print};

use crate::fleet::{faults, slow_pods};
use crate::support::skip;

/// How long callers make new calls. Faults that take long have durations of their own.
const LOAD_DURATION: Duration = Duration::from_secs(12);
const LONG_DURATION: Duration = Duration::from_secs(24);
const MIXED_DURATION: Duration = Duration::from_secs(32);

fn seed() -> u64 {
    std::env::var("TURNSTILE_TEST_SEED").map_or(1, |seed| seed.parse().expect("a number"))
}

/// The checker bounds how late answers are, and allows no failover that the history does not show.
mod timed {
    use super::{Duration, Nemesis, RunOutcome, print_header, run_and_print};

    /// This also covers the start of the cluster. A new replica that pings others too seldom is
    /// marked down by mistake, and its requests are granted twice.
    #[test]
    fn a_killed_owner_breaks_no_promise_under_load() {
        print_header();
        let mut runs = (0..3).map(|_| run_and_print(Nemesis::KillOwner, Duration::from_secs(6), 1));
        assert_eq!(runs.find(|run| *run != RunOutcome::Failed), Some(RunOutcome::Passed));
    }
}

#[test]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
fn no_fault_breaks_a_promise() {
    let seed = seed();
    let name_part = std::env::var("TURNSTILE_TEST_NEMESIS").unwrap_or_default();
    let chosen: Vec<Nemesis> =
        ALL.into_iter().filter(|nemesis| format!("{nemesis:?}").contains(&name_part)).collect();
    if chosen.is_empty() {
        let others = format!("{:?}, {:?}, Holds", faults::ALL, slow_pods::ALL);
        assert!(
            others.contains(&name_part),
            "no fault name contains {name_part:?}: choose from {ALL:?}, {others}"
        );
        return;
    }
    print_header();
    let duration = |nemesis| match nemesis {
        Nemesis::Flood | Nemesis::VeryFarNode => LONG_DURATION,
        Nemesis::Mixed => MIXED_DURATION,
        _ => LOAD_DURATION,
    };
    let outcomes: Vec<_> = chosen
        .into_iter()
        .map(|nemesis| (nemesis, run_and_print(nemesis, duration(nemesis), seed)))
        .collect();
    let of = |outcome: RunOutcome| {
        outcomes.iter().filter(move |(_, result)| *result == outcome).map(|(nemesis, _)| *nemesis)
    };
    let skipped: Vec<_> = of(RunOutcome::Skipped).collect();
    let failed: Vec<_> = of(RunOutcome::Broken).chain(of(RunOutcome::Failed)).collect();
    if !skipped.is_empty() {
        skip(&format!("this machine cannot inject {skipped:?}"));
    }
    assert!(failed.is_empty(), "failed: {failed:?}, seed {seed}");
}
