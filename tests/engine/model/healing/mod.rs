//! Exhaustive exploration of healing: no timing of faults lets two clusters grant.
//!
//! Mandates and successions are the real ones (`engine::cluster::healing`). A, B and C are the voters of a
//! cluster that grants, and D and E are pods that may start. An exploration names some events. Each
//! happens once, at any second or never, in any order.
//!
//! - `model`: the fleet and its events.
//! - `node`: one run of a node.
//! - `api`: the Lease and the pods in Kubernetes, and `kubernetes`: the explorations with them.
//! - `variant`: the invariants, the situations that must be reachable, and variants that leave out
//!   one rule or assumption each.
//! - `trace` prints counterexamples.
//!
//! # Abstractions
//!
//! - All nodes share a clock that counts seconds. Each second, a node gets the answers to its last
//!   pings and lookup, decides, and asks again. The simulator has drifting clocks.
//! - The answers of the name server are as old as the time to live allows for A and B, or for the
//!   other nodes, and current for the rest. Both cases are explored.
//! - The first voter that reaches a majority of the voters leads. The voters never change, so an
//!   successor needs no other node for its quorum. All other nodes of a cluster are learners.
//! - States that differ only in their time, or in ages beyond the longest wait, count as one.
//! - No node leaves gracefully, and there are no charges. The simulator has both.
//! - Kubernetes reports a change within a second, and loses no write. The simulator is harsher.

#![allow(clippy::indexing_slicing, reason = "pods are indexed by their number")]

mod api;
mod kubernetes;
mod model;
mod node;
mod trace;
mod variant;

use stateright::{Checker, HasDiscoveries, Model};

use self::model::Change::{
    Crash, Cut, Inherit, Kill, List, Mend, Pause, Reject, Restart, Resume, Start, StartAsNew,
    StartDns, StopDns, Unlist,
};
use self::model::{Beginning, Event, HealingModel};
use self::trace::Trace;
use self::variant::{
    EMPTY_GRANTS, LAPSES, NO_RETURN, ONE_MANDATE, RESUMES, SUCCESSOR_GRANTS, SUCCESSOR_YIELDS,
    TWO_SUCCESSORS, VOTER_RETURNS, Variant,
};
use super::shortest;

const fn with_dns(variant: Variant, ttl: u8, events: &'static [Event]) -> HealingModel {
    HealingModel { ttl, events, variant, beginning: Beginning::Dns }
}

fn explore(name: &str, ttl: u8, events: &'static [Event], situations: &[&'static str]) {
    explore_model(name, &with_dns(Variant::Correct, ttl, events), situations);
}

/// Explores all states. Asserts that the invariants hold and that the situations occur.
fn explore_model(name: &str, model: &HealingModel, situations: &[&'static str]) {
    let checker = model.clone().checker().spawn_dfs().join();
    let states = checker.unique_state_count();
    let transitions = checker.state_count();
    println!("{name}: {states} states, {transitions} transitions");
    for invariant in [ONE_MANDATE, NO_RETURN] {
        if let Some(path) = checker.discovery(invariant) {
            panic!("{name} violates: {invariant}\n{}", Trace { path });
        }
    }
    assert!(checker.is_done());
    for situation in situations {
        assert!(checker.discovery(situation).is_some(), "{name}: never reached: {situation}");
    }
}

#[test]
fn voters_that_are_cut_off_never_grant_beside_their_successor() {
    let events: &[Event] = &[&[Cut("AB")], &[Start("DE")], &[Mend]];
    explore(
        "two voters are cut off, and return",
        1,
        events,
        &[SUCCESSOR_GRANTS, VOTER_RETURNS, SUCCESSOR_YIELDS],
    );
}

#[test]
fn stale_and_empty_answers_never_let_two_clusters_grant() {
    let events: &[Event] = &[&[Cut("AB"), Start("DE")], &[Unlist("AB")], &[StopDns("AB")]];
    explore("two voters are replaced while they run", 2, events, &[SUCCESSOR_GRANTS, LAPSES]);
}

#[test]
fn paused_voters_never_grant_beside_their_successor() {
    let events: &[Event] = &[&[Pause("AB"), Start("DE")], &[Unlist("AB")], &[Resume]];
    explore("two voters are paused", 1, events, &[SUCCESSOR_GRANTS, VOTER_RETURNS, RESUMES]);
}

#[test]
fn nodes_that_inherit_at_any_time_never_grant_together() {
    let events: &[Event] = &[&[Cut("AD"), Start("DE")], &[Inherit("A")], &[Inherit("C")]];
    explore("two nodes inherit at any time", 0, events, &[TWO_SUCCESSORS, SUCCESSOR_GRANTS]);
}

#[test]
#[ignore = "takes minutes: `make test SUITE=model PART=largest` runs it"]
fn more_events_at_any_times_never_let_two_clusters_grant() {
    let explorations: [(&str, &[Event]); 7] = [
        ("cut off, replaced and back", &[&[Cut("AB")], &[Start("DE")], &[Unlist("AB")], &[Mend]]),
        (
            "cut off while DNS fails and returns",
            &[&[Cut("AB"), Start("DE")], &[StopDns("ABC")], &[StartDns], &[Mend]],
        ),
        (
            "the successor dies, and paused voters return",
            &[&[Pause("AB"), Start("DE")], &[Kill("C")], &[Unlist("C")], &[Resume]],
        ),
        (
            "voters crash, and restart behind a partition",
            &[&[Crash("AB"), Start("DE")], &[Cut("AB")], &[Restart("AB")]],
        ),
        (
            "nodes inherit and drop their logs at any time",
            &[&[Cut("AD"), Start("DE")], &[Inherit("C")], &[StartAsNew("B")], &[Mend]],
        ),
        (
            "cut off, replaced, without DNS, and back",
            &[&[Cut("AB")], &[Start("DE")], &[Unlist("AB")], &[StopDns("AB")], &[Mend]],
        ),
        (
            "a second partition during the healing",
            &[&[Cut("AB"), Start("DE")], &[Cut("ABC")], &[Unlist("A")], &[Mend]],
        ),
    ];
    for (name, events) in explorations {
        explore(name, 1, events, &[SUCCESSOR_GRANTS]);
    }
}

fn assert_violates(invariant: &'static str, variant: Variant, ttl: u8, events: &'static [Event]) {
    refute(invariant, &with_dns(variant, ttl, events));
}

/// Asserts that a variant violates an invariant, and prints the shortest way.
fn refute(invariant: &'static str, model: &HealingModel) {
    let variant = model.variant;
    let path = shortest(model, invariant);
    let path = path.unwrap_or_else(|| panic!("{variant:?} never violates: {invariant}"));
    let length = path.clone().into_actions().len();
    println!("{variant:?} violates after {length} steps: {invariant}\n{}", Trace { path });
}

/// Asserts that two clusters hold a mandate, after more steps than [`refute`] tries.
fn refute_by_any_way(model: HealingModel) {
    let variant = model.variant;
    let broken = HasDiscoveries::AnyOf([ONE_MANDATE].into());
    let checker = model.checker().finish_when(broken).spawn_dfs().join();
    assert!(checker.discovery(ONE_MANDATE).is_some(), "{variant:?} never violates: {ONE_MANDATE}");
}

/// Asserts that a variant lets two clusters grant, by events that are harmless with all rules.
fn assert_rule_is_needed(variant: Variant, ttl: u8, events: &'static [Event]) {
    explore(&format!("the events of {variant:?}"), ttl, events, &[SUCCESSOR_GRANTS]);
    assert_violates(ONE_MANDATE, variant, ttl, events);
}

const REPLACED: Event = &[Cut("AB"), Start("DE"), Unlist("AB")];
const PAUSED: Event = &[Pause("AB"), Start("DE"), Unlist("AB")];

#[test]
fn a_firewall_that_refuses_connections_lets_two_clusters_grant_only_without_a_delay() {
    assert_rule_is_needed(Variant::NoDelay, 0, &[&[Reject("AB"), Start("DE")], &[Mend]]);
}

#[test]
fn a_successor_that_does_not_wait_out_the_delay_grants_beside_its_predecessor() {
    let events: &[Event] = &[&[Cut("AB")], &[Start("DE"), Unlist("AB"), StopDns("AB")]];
    assert_rule_is_needed(Variant::SuccessorSkipsDelay, 0, events);
}

#[test]
fn answers_older_than_their_time_to_live_let_two_clusters_grant() {
    assert_rule_is_needed(Variant::TtlIgnored, 24, &[REPLACED]);
}

#[test]
fn a_failed_lookup_that_renews_the_records_lets_two_clusters_grant() {
    let events: &[Event] = &[&[Cut("AB"), Start("DE"), StopDns("AB")]];
    assert_rule_is_needed(Variant::FailedLookupRenews, 0, events);
}

#[test]
fn a_successor_that_does_not_wait_grants_beside_its_predecessor() {
    assert_rule_is_needed(Variant::SuccessorDoesNotWait, 6, &[REPLACED]);
}

#[test]
fn an_empty_cluster_without_probation_grants_beside_nodes_that_are_not_listed() {
    let events: &[Event] = &[&[Cut("ABC"), Start("DE")], &[Unlist("ABC")]];
    explore("all nodes are replaced while they run", 2, events, &[EMPTY_GRANTS]);
    assert_violates(ONE_MANDATE, Variant::NoProbation, 2, events);
}

#[test]
fn answers_that_count_from_their_arrival_let_paused_voters_grant() {
    assert_rule_is_needed(Variant::StampedOnArrival, 0, &[PAUSED, &[Resume]]);
}

#[test]
fn a_leader_that_does_not_read_its_clock_grants_after_a_pause() {
    assert_rule_is_needed(Variant::ExpiryUnchecked, 0, &[PAUSED, &[Resume]]);
}

/// All nodes lose DNS, and new nodes take their place in the records.
const ISOLATED: Event = &[Cut("ABC"), StopDns("ABC"), Unlist("ABC"), Start("DE")];

#[test]
fn a_whole_cluster_without_dns_stops_before_its_replacement_grants() {
    let events: &[Event] = &[&[Cut("ABC"), StopDns("ABC")], &[Unlist("ABC"), Start("DE")]];
    explore("all nodes lose DNS, and are replaced", 1, events, &[EMPTY_GRANTS, LAPSES]);
    assert_violates(ONE_MANDATE, Variant::FailedLookupRenews, 1, events);
    assert_violates(ONE_MANDATE, Variant::EmptySkipsDelay, 1, events);
}

#[test]
fn a_whole_cluster_that_was_paused_does_not_grant_beside_its_replacement() {
    let events: &[Event] =
        &[&[Pause("ABC"), Unlist("ABC"), Start("DE")], &[Resume, Cut("ABC"), StopDns("ABC")]];
    explore("all nodes are paused, and are replaced", 0, events, &[EMPTY_GRANTS]);
}

#[test]
fn a_cluster_that_has_stopped_without_dns_does_not_resume_after_its_replacement() {
    let events: &[Event] = &[ISOLATED, &[Kill("DE"), Unlist("DE"), List("ABC"), StartDns]];
    explore("the replacement ends unseen", 0, events, &[EMPTY_GRANTS, SUCCESSOR_GRANTS]);
    assert_violates(NO_RETURN, Variant::BlindnessIgnored, 0, events);
}

#[test]
fn a_cluster_that_returns_to_the_records_never_grants_beside_its_replacement() {
    let events: &[Event] = &[ISOLATED, &[Unlist("DE"), List("ABC"), StopDns("DE")]];
    explore("the records change sides twice", 0, events, &[EMPTY_GRANTS, SUCCESSOR_GRANTS]);
    refute_by_any_way(with_dns(Variant::ProofIsKept, 0, events));
    refute_by_any_way(with_dns(Variant::OldRecordsEndWait, 0, events));
}

#[test]
fn a_restart_that_forgets_a_lapse_lets_a_replaced_cluster_grant_again() {
    let events: &[Event] =
        &[&[Cut("AB"), Start("DE")], &[Kill("CDE"), Unlist("CDE"), Crash("AB"), Restart("AB")]];
    explore("replaced voters restart", 0, events, &[SUCCESSOR_GRANTS]);
    assert_violates(NO_RETURN, Variant::LapseNotStored, 0, events);
}

/// Only a restart makes C forget that it must wait for the end of A and B.
#[test]
fn voters_without_healing_grant_beside_the_successor_of_a_voter_with_healing() {
    let events: &[Event] = &[&[Cut("AB"), Start("DE")], &[Crash("C"), Restart("C")]];
    explore("a voter restarts while two are cut off", 0, events, &[SUCCESSOR_GRANTS]);
    refute_by_any_way(with_dns(Variant::MixAllowed, 0, events));
}

#[test]
fn exception_an_operator_starts_the_data_of_a_cluster_that_was_replaced_while_it_was_down() {
    let events: &[Event] = &[
        &[Crash("ABC"), Unlist("ABC"), Start("DE")],
        &[Kill("DE"), Unlist("DE"), List("ABC"), Restart("ABC")],
    ];
    assert_violates(NO_RETURN, Variant::Correct, 0, events);
}
