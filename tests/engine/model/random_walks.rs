//! Random orders of events, in clusters that have too many states to explore them all.

use stateright::{Checker, Model, UniformChooser};

use super::cluster::{Bounds, Cluster};
use super::per_window;
use super::trace::Trace;
use super::variant::{Invariant, Variant};
use crate::support::seeds::{env_number, on_all_cores};

const STATES_PER_SEED: usize = 300_000;
const SEEDS: u64 = 8;

/// The seed also selects the size of the cluster and its limit.
fn walk(seed: u64) -> Option<String> {
    let nodes = 2 + seed % 2;
    let connection = per_window(if seed % 4 < 2 { 1 } else { 2 });
    let bounds = Bounds { nodes, connection, ticks: 6, entries: 12, batches: 4, faults: 3 };
    let cluster = Cluster { bounds, variant: Variant::Correct };
    let checker = cluster.checker().target_state_count(STATES_PER_SEED);
    let checker = checker.spawn_simulation(seed, UniformChooser).join();
    Invariant::ALL.iter().find_map(|invariant| {
        let trace = Trace { cluster: checker.model(), path: checker.discovery(invariant.name())? };
        Some(format!("seed {seed} violates: {}\n{trace}", invariant.name()))
    })
}

#[test]
fn larger_clusters_keep_the_invariants() {
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(1);
    let violations: Vec<_> =
        on_all_cores(first..first + SEEDS, walk).into_iter().flatten().collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}
