//! Exhaustive exploration of cluster founding: no order of events founds two clusters.
//!
//! Acceptors, proposers and foundings are the real ones (`engine::cluster::founding`). The network and the
//! disks are models. A message may arrive at any later time, any number of times, or never. Any
//! node may crash at any time. It restarts with the acceptor that is on its disk, and without its
//! attempt.
//!
//! - `model`: the nodes and the possible steps.
//! - `variant`: the invariants, the situations that must be reachable, and variants of the protocol
//!   that leave out one rule each.
//! - `trace` prints counterexamples.
//!
//! # Abstractions
//!
//! - Refusals are left out, because they only raise the next ballot. In the model a node may start
//!   the next ballot after any that it has promised.
//! - A node may found a cluster by any of its views, in any order. How a view becomes stable is not
//!   modelled.
//! - Nodes that learn of a chosen founding adopt it. This is not explored.
//!
//! The bounds are the views and the number of ballots.

mod model;
mod trace;
mod variant;

use std::collections::BTreeSet;

use stateright::{Checker, Model};
use turnstile_engine::model::grant::NodeId;

use self::model::{Bounds, FoundingModel};
use self::trace::Trace;
use self::variant::{CHOSEN_IS_CHOSEN, ONE_FOUNDING, REACHABLE, Variant};
use super::shortest;

/// Views as strings of letters: node 1 is A.
fn views(views: &[&str]) -> Vec<BTreeSet<NodeId>> {
    let node = |letter: u8| NodeId::new(u64::from(letter - b'A' + 1));
    views.iter().map(|letters| letters.bytes().map(node).collect()).collect()
}

/// The explorations of every test run.
fn explorations() -> Vec<(&'static str, Bounds)> {
    vec![
        ("three nodes, one of which does not see the lowest", narrow()),
        (
            "three nodes in any views",
            Bounds { views: views(&["AB", "AC", "ABC", "BC"]), ..narrow() },
        ),
    ]
}

/// The additional explorations of `make test SUITE=model PART=largest`.
fn wide_explorations() -> Vec<(&'static str, Bounds)> {
    vec![
        (
            "three nodes, one of which does not see the lowest, three ballots",
            Bounds { attempts: 3, ..narrow() },
        ),
        (
            "four nodes in two overlapping views",
            Bounds { nodes: 4, expect: 3, views: views(&["ABC", "BCD"]), ..narrow() },
        ),
    ]
}

/// Three nodes. The second does not see the first.
fn narrow() -> Bounds {
    Bounds { nodes: 3, expect: 2, views: views(&["ABC", "BC"]), attempts: 2 }
}

/// Explores all states. Asserts that the invariants hold and that every required situation occurs.
fn explore(name: &str, bounds: Bounds) {
    let checker = FoundingModel { bounds, variant: Variant::Correct }.checker().spawn_dfs().join();
    println!(
        "{name}: {} states, {} transitions",
        checker.unique_state_count(),
        checker.state_count()
    );
    for invariant in [ONE_FOUNDING, CHOSEN_IS_CHOSEN] {
        if let Some(path) = checker.discovery(invariant) {
            panic!("{name} violates: {invariant}\n{}", Trace { path });
        }
    }
    assert!(checker.is_done());
    let unreachable: Vec<_> = REACHABLE
        .iter()
        .map(|&(situation, _)| situation)
        .filter(|&situation| checker.discovery(situation).is_none())
        .collect();
    assert!(unreachable.is_empty(), "{name}: never reached: {unreachable:?}");
}

#[test]
fn every_order_of_events_founds_at_most_one_cluster() {
    for (name, bounds) in explorations() {
        explore(name, bounds);
    }
}

#[test]
#[ignore = "takes minutes: `make test SUITE=model PART=largest` runs it"]
fn more_nodes_and_ballots_found_at_most_one_cluster() {
    for (name, bounds) in wide_explorations() {
        explore(name, bounds);
    }
}

/// Asserts that this variant can found two clusters, and prints the shortest way.
fn assert_founds_two(variant: Variant, bounds: Bounds) {
    let path = shortest(&FoundingModel { bounds, variant }, ONE_FOUNDING);
    let path = path.unwrap_or_else(|| panic!("{variant:?} never founds two clusters"));
    let length = path.clone().into_actions().len();
    println!("{variant:?} violates after {length} steps: {ONE_FOUNDING}\n{}", Trace { path });
}

#[test]
fn a_quorum_of_half_the_nodes_founds_two_clusters() {
    assert_founds_two(
        Variant::Correct,
        Bounds { nodes: 4, views: views(&["AB", "CD"]), ..narrow() },
    );
}

#[test]
fn an_acceptor_that_forgets_its_promise_founds_two_clusters() {
    assert_founds_two(Variant::ForgetsPromise, narrow());
}

#[test]
fn a_proposer_that_ignores_accepted_values_founds_two_clusters() {
    assert_founds_two(Variant::IgnoresAccepted, narrow());
}

#[test]
fn a_reused_ballot_founds_two_clusters() {
    assert_founds_two(
        Variant::SameBallotAgain,
        Bounds { views: views(&["AB", "ABC"]), ..narrow() },
    );
}
