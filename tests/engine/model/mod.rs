//! Exhaustive exploration of ownership hand-over: no order of crashes, partitions, late messages
//! and clock ticks breaks an invariant.
//!
//! Other tests draw random histories or kill processes. This one covers every history within its
//! bounds. Nodes join, propose, start calls, crash, restart, are isolated and are marked down, in
//! any order. A message to the log is committed at any later time, twice if it was repeated, or
//! never. The ledger is the real one (`engine::accounting::ledger`, `engine::accounting::limiter` and `engine::model::ring`). The
//! nodes that use it are models.
//!
//! - `log`: the ledger, and the messages that may become entries.
//! - `node`: one process of a node.
//! - `cluster`: the possible steps.
//! - `audit` sees all nodes and checks the invariants.
//! - `variant`: the invariants, and variants of the protocol that leave out one rule each. The
//!   checker must find that every one of them breaks an invariant.
//! - `reachability`: situations that must occur. Otherwise the invariants could hold because
//!   nothing happens.
//! - `trace` prints counterexamples.
//! - `founding` is a separate model: how nodes form a cluster.
//! - `healing` is another one: how a cluster that has lost its majority is replaced.
//! - `holds` and `calendar` are models of concurrent calls, and of the clocks behind a quota.
//!
//! # Abstractions
//!
//! - Consensus: there is one log. An entry is committed or not, and every node that is not isolated
//!   can reach it.
//! - Clocks: processes and ledger share one clock that counts ticks. An entry is stamped when it is
//!   committed, and the guard is zero. Clock differences are not explored, nor is ledger time that
//!   falls back when the leader changes.
//! - Waiters: at any time an owner may have waiting requests or none. Order and niceness do not
//!   occur.
//! - Owners: an owner, its router and its worker are one process with one shard. It proposes for
//!   one connection and demands or returns one slot at a time. It may demand a slot even if its
//!   mirror of the ledger shows no room.
//! - Snapshots, changing limits and pauses do not occur.
//! - An entry without effect (a refusal, or an answer from memory) leaves no stamp. The model
//!   asserts that it had no effect.
//!
//! # Bounds
//!
//! [`explorations`] and [`wide_explorations`] list them. Window and delivery bound are one tick
//! each, so a charge counts for two ticks. Batches are counted for each run, and only entries with
//! an effect are counted. `make test SUITE=model LONG=1` prints the number of states.

mod audit;
mod calendar;
mod cluster;
mod founding;
mod healing;
mod holds;
mod log;
mod node;
mod random_walks;
mod reachability;
mod trace;
mod variant;

use std::hash::Hash;

use stateright::{Checker, HasDiscoveries, Model, Path};

use self::cluster::{Bounds, Cluster};
use self::log::Connection;
use self::trace::Trace;
use self::variant::{Invariant, Variant};

const WINDOW: log::Tick = 1;
const DELIVERY: log::Tick = 1;

/// A connection that allows `count` starts in a window.
fn per_window(count: u8) -> Connection {
    Connection::new(count, WINDOW, DELIVERY)
}

/// The explorations of every test run. They take about ten seconds.
fn explorations() -> Vec<(&'static str, Bounds)> {
    vec![
        (
            "two nodes over whole windows of one grant",
            Bounds {
                nodes: 2,
                connection: per_window(1),
                ticks: 3,
                entries: 5,
                batches: 1,
                faults: 1,
            },
        ),
        (
            "two nodes within a window of two grants, with returned slots",
            Bounds {
                nodes: 2,
                connection: per_window(2),
                ticks: 1,
                entries: 4,
                batches: 2,
                faults: 1,
            },
        ),
        (
            "two nodes over whole windows of one grant, with start reports",
            Bounds {
                nodes: 2,
                connection: per_window(1),
                ticks: 2,
                entries: 5,
                batches: 2,
                faults: 0,
            },
        ),
        (
            "three nodes within a window of two grants",
            Bounds {
                nodes: 3,
                connection: per_window(2),
                ticks: 1,
                entries: 4,
                batches: 1,
                faults: 1,
            },
        ),
    ]
}

/// The additional explorations of `make test SUITE=model LONG=1`.
fn wide_explorations() -> Vec<(&'static str, Bounds)> {
    vec![
        (
            "two nodes over whole windows of one grant, two faults",
            Bounds {
                nodes: 2,
                connection: per_window(1),
                ticks: 3,
                entries: 4,
                batches: 1,
                faults: 2,
            },
        ),
        (
            "two nodes within a window of two grants, two faults",
            Bounds {
                nodes: 2,
                connection: per_window(2),
                ticks: 1,
                entries: 5,
                batches: 1,
                faults: 2,
            },
        ),
    ]
}

/// Explores all states and asserts that the invariants hold. Returns the required situations that
/// occurred.
fn explore(
    name: &str,
    bounds: Bounds,
    variant: Variant,
    invariants: &[Invariant],
) -> Vec<&'static str> {
    // Depth first, because it keeps fewer states in memory.
    let checker = Cluster { bounds, variant }.checker().spawn_dfs().join();
    println!(
        "{name}: {} states, {} transitions",
        checker.unique_state_count(),
        checker.state_count()
    );
    for invariant in invariants {
        if let Some(path) = checker.discovery(invariant.name()) {
            panic!(
                "{name} violates: {}\n{}",
                invariant.name(),
                Trace { cluster: checker.model(), path }
            );
        }
    }
    assert!(checker.is_done());
    reachability::REACHABLE
        .iter()
        .map(|&(situation, _)| situation)
        .filter(|situation| checker.discovery(situation).is_some())
        .collect()
}

#[test]
fn every_order_of_events_keeps_the_invariants() {
    let explored = explorations()
        .into_iter()
        .map(|(name, bounds)| explore(name, bounds, Variant::Correct, &Invariant::ALL));
    let reached: Vec<_> = explored.flatten().collect();
    let unreachable: Vec<_> = reachability::REACHABLE
        .iter()
        .map(|&(situation, _)| situation)
        .filter(|situation| !reached.contains(situation))
        .collect();
    assert!(unreachable.is_empty(), "never reached: {unreachable:?}");
}

#[test]
#[ignore = "takes a minute: `make test SUITE=model LONG=1` runs it"]
fn two_faults_in_any_order_keep_the_invariants() {
    for (name, bounds) in wide_explorations() {
        explore(name, bounds, Variant::Correct, &Invariant::ALL);
    }
}

/// The smallest bounds within which a variant breaks its invariants.
fn narrow(variant: Variant) -> Bounds {
    let least =
        Bounds { nodes: 2, connection: per_window(1), ticks: 0, entries: 4, batches: 1, faults: 1 };
    match variant {
        Variant::Correct | Variant::NodeIdOnly => least,
        Variant::GrantBeforeCommit => Bounds { batches: 2, ..least },
        Variant::SuccessorReturnsSlots => Bounds { entries: 5, ..least },
        Variant::NoEpoch => Bounds { connection: per_window(2), entries: 5, ..least },
        Variant::NoDeliveryBound => Bounds { ticks: 3, faults: 0, ..least },
        Variant::StartsTooEarly => Bounds { ticks: 2, batches: 2, faults: 0, ..least },
    }
}

/// The shortest path that breaks an invariant. Increases the depth until there is one.
fn shortest<M>(model: &M, invariant: &'static str) -> Option<Path<M::State, M::Action>>
where
    M: Model + Clone + Send + Sync + 'static,
    M::State: Hash + Send + Sync + Clone + PartialEq + 'static,
    M::Action: Clone + PartialEq,
{
    (1..40).find_map(|depth| {
        let broken = HasDiscoveries::AnyOf([invariant].into());
        model
            .clone()
            .checker()
            .finish_when(broken)
            .target_max_depth(depth)
            .spawn_bfs()
            .join()
            .discovery(invariant)
    })
}

fn counterexample(variant: Variant, invariant: Invariant) -> (usize, String) {
    let cluster = Cluster { bounds: narrow(variant), variant };
    let path = shortest(&cluster, invariant.name());
    let path = path.unwrap_or_else(|| panic!("{variant:?} does not violate: {}", invariant.name()));
    (path.clone().into_actions().len(), Trace { cluster: &cluster, path }.to_string())
}

fn assert_breaks_invariants(variant: Variant) {
    assert!(!variant.breaks().is_empty());
    for &invariant in variant.breaks() {
        let (length, trace) = counterexample(variant, invariant);
        println!("{variant:?} violates after {length} steps: {}\n{trace}", invariant.name());
    }
}

#[test]
fn a_grant_before_the_commit_breaks_the_limit() {
    assert_breaks_invariants(Variant::GrantBeforeCommit);
}

#[test]
fn runs_with_the_same_identity_start_a_charge_twice() {
    assert_breaks_invariants(Variant::NodeIdOnly);
}

#[test]
fn a_successor_that_returns_old_slots_breaks_the_limit() {
    assert_breaks_invariants(Variant::SuccessorReturnsSlots);
}

#[test]
fn a_proposal_without_an_epoch_misses_charges_of_others() {
    assert_breaks_invariants(Variant::NoEpoch);
    // The ledger itself still keeps the limit. Only the succession of owners is broken.
    explore(
        "proposals without an epoch",
        narrow(Variant::NoEpoch),
        Variant::NoEpoch,
        &[Invariant::Limit, Invariant::Charged],
    );
}

#[test]
fn starts_that_are_reported_too_early_break_the_limit() {
    assert_breaks_invariants(Variant::StartsTooEarly);
}

#[test]
fn grants_without_a_delivery_bound_break_the_limit() {
    assert_breaks_invariants(Variant::NoDeliveryBound);
}
