//! Simulation of fleets of pods that lose their majority, and heal.
//!
//! Mandates, successions, ledgers and the plan for the replicas are the real ones. Raft, the name
//! server, Kubernetes and the network are models. Every fourth seed runs in Kubernetes.
//!
//! ```text
//! faults ─► fleet ─► node (pings, lookups, engine::cluster::healing) ─► raft (engine::accounting::ledger) ─► judge
//! ```
//!
//! `docs/internals/healing.md` has the promises and their exceptions. `judge` recognises an
//! exception by what has really happened, and counts it. `days` has no disasters, and demands that
//! grants flow.

mod coverage;
mod days;
mod faults;
mod fleet;
mod judge;
mod kubernetes;
mod names;
mod node;
mod platform;
mod raft;
mod speed;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};

use self::coverage::Coverage;
use self::fleet::Fleet;
use self::judge::Violation;
use crate::support::seeds::env_number;

/// How many seeds a test run covers by default.
const SEEDS: u64 = 240;

/// The result of one seed.
#[derive(Debug, PartialEq, Eq)]
struct Outcome {
    seed: u64,
    violation: Option<Violation>,
    coverage: Coverage,
    story: Vec<String>,
}

fn run(seed: u64) -> Outcome {
    let mut fleet =
        if seed.is_multiple_of(4) { Fleet::in_kubernetes(seed) } else { Fleet::new(seed) };
    let result = catch_unwind(AssertUnwindSafe(|| fleet.run()));
    let violation = result.unwrap_or_else(|_| Err(("no panic", "see above".to_owned()))).err();
    Outcome { seed, violation, coverage: fleet.coverage, story: fleet.story }
}

/// Runs `count` seeds on all cores. Returns their coverage, and the runs that fail, in order.
fn run_all(first: u64, count: u64) -> (Coverage, Vec<Outcome>) {
    let next = AtomicU64::new(first);
    let results = std::sync::Mutex::new((Coverage::default(), Vec::new()));
    let work = || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        for outcome in seeds.take_while(|seed| *seed < first + count).map(run) {
            let (coverage, broken) = &mut *results.lock().unwrap();
            coverage.add(&outcome.coverage);
            broken.extend(outcome.violation.is_some().then_some(outcome));
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    let (coverage, mut broken) = results.into_inner().unwrap();
    broken.sort_by_key(|outcome| outcome.seed);
    (coverage, broken)
}

/// Prints the story of a run, and the command that repeats it.
fn tell(Outcome { seed, violation, story, .. }: &Outcome) {
    println!("healing, seed {seed}:");
    story.iter().for_each(|event| println!("  {event}"));
    if let Some((promise, what)) = violation {
        println!("  breaks \"{promise}\": {what}");
        println!("again: make test SUITE=engine ONLY=promise_of_healing SEED={seed}");
    }
}

#[test]
fn no_seed_breaks_a_promise_of_healing() {
    if let Some(seed) = env_number("TURNSTILE_TEST_SEED") {
        let outcome = run(seed);
        tell(&outcome);
        assert!(outcome.violation.is_none(), "seed {seed} breaks a promise");
        return;
    }
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(1);
    let count = env_number("TURNSTILE_TEST_SEEDS").unwrap_or(SEEDS);
    let (coverage, broken) = run_all(first, count);
    println!("healing, {count} seeds from {first} on:\n{coverage}");
    broken.iter().take(3).for_each(tell);
    let seeds: Vec<(u64, &str)> =
        broken.iter().map(|run| (run.seed, run.violation.as_ref().unwrap().0)).collect();
    assert!(seeds.is_empty(), "{} of {count} seeds violate an invariant: {seeds:?}", seeds.len());
    let missing = coverage.missing();
    assert!(count < SEEDS || missing.is_empty(), "these events never happened: {missing:?}");
}

#[test]
fn a_seed_gives_the_same_healing_each_time() {
    assert_eq!([run(3), run(4)], [run(3), run(4)]);
}

/// Runs seeds until one violates an invariant, and prints the result.
#[cfg(feature = "planted-faults")]
pub fn finds_fault(planted: &str) -> bool {
    let found = (1..=SEEDS).map(run).find_map(|run| Some((run.seed, run.violation?)));
    match &found {
        Some((seed, (name, what))) => {
            let what = what.lines().next().unwrap_or_default();
            println!("{planted:<26} found by seed {seed:<5} {name}: {what}");
        }
        None => println!("{planted:<26} NOT FOUND in {SEEDS} seeds"),
    }
    found.is_some()
}
