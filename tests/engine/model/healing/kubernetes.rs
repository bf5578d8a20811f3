//! The explorations in which the nodes ask Kubernetes for their peers, and take the Lease.

use super::model::Change::{
    Crash, Cut, DeleteLease, End, Kill, List, Mend, Reject, Restart, Start, StartAsNew, StopDns,
    Unlist,
};
use super::model::{Beginning, Event, HealingModel};
use super::variant::{EMPTY_GRANTS, ONE_MANDATE, SUCCESSOR_GRANTS, Variant};
use super::{explore_model, refute, refute_by_any_way};

const fn running(events: &'static [Event]) -> HealingModel {
    HealingModel { ttl: 0, events, variant: Variant::Correct, beginning: Beginning::Kubernetes }
}

#[test]
fn founding_without_compare_and_swap_lets_both_halves_of_a_first_deploy_grant() {
    let events: &[Event] = &[&[Reject("AB"), Start("AB")], &[Start("DE")]];
    let model = HealingModel { beginning: Beginning::FirstDeploy, ..running(events) };
    explore_model("a first deploy is split in two", &model, &[EMPTY_GRANTS]);
    refute(ONE_MANDATE, &HealingModel { variant: Variant::NoCompareAndSwap, ..model });
}

#[test]
fn a_successor_that_takes_a_deletion_by_force_for_an_end_grants_beside_its_predecessor() {
    let model = running(&[&[Cut("AB"), Start("DE"), Unlist("AB")], &[StopDns("AB")]]);
    explore_model("two voters are deleted by force", &model, &[SUCCESSOR_GRANTS]);
    refute(ONE_MANDATE, &HealingModel { variant: Variant::VanishedHasEnded, ..model });
}

#[test]
fn voters_that_end_one_after_the_other_never_grant_beside_their_successor() {
    let model = running(&[&[Cut("AB"), Start("DE"), End("A")], &[End("B")]]);
    explore_model("two voters end", &model, &[SUCCESSOR_GRANTS]);
}

#[test]
fn a_deleted_lease_lets_no_second_cluster_grant_while_the_first_is_listed() {
    let model = running(&[&[Cut("ABC"), Start("DE")], &[DeleteLease]]);
    explore_model("the Lease is deleted", &model, &[]);
}

#[test]
fn nodes_that_the_holder_does_not_know_wait_for_the_end_of_its_pods() {
    let restarted: &[Event] =
        &[&[End("C")], &[Cut("AB"), StopDns("AB"), Start("DE"), List("C"), Restart("C")]];
    let empty: &[Event] =
        &[&[End("C")], &[Cut("AB"), StopDns("AB"), Start("CDE"), StartAsNew("C")], &[End("AB")]];
    explore_model("an old log outnumbers the holder", &running(restarted), &[]);
    explore_model("new pods outnumber the holder", &running(empty), &[EMPTY_GRANTS]);
    for events in [restarted, empty] {
        refute_by_any_way(HealingModel { variant: Variant::StrangersAreMissed, ..running(events) });
    }
}

#[test]
fn a_node_that_the_holder_misses_replaces_it_without_the_end_of_its_pods() {
    let model = running(&[&[Cut("AB"), Start("DE")], &[StopDns("AB")]]);
    explore_model("two voters lose the API server and their peers", &model, &[SUCCESSOR_GRANTS]);
}

#[test]
fn exception_all_pods_are_deleted_by_force_and_run_on_without_the_api_server() {
    refute(ONE_MANDATE, &running(&[&[Cut("ABC"), StopDns("ABC"), Unlist("ABC"), Start("DE")]]));
}

#[test]
#[ignore = "takes seconds: `make test SUITE=model LONG=1` runs it"]
fn more_events_in_kubernetes_never_let_two_clusters_grant() {
    let explorations: [(&str, &[Event]); 3] = [
        ("voters end, and the Lease is deleted", &[&[End("AB")], &[Start("DE")], &[DeleteLease]]),
        (
            "a firewall refuses, and a voter ends",
            &[&[Reject("AB"), Start("DE")], &[End("A")], &[Mend]],
        ),
        (
            "voters restart after their successor has died",
            &[&[Cut("AB"), Start("DE")], &[Kill("CDE"), Unlist("CDE"), Crash("AB"), Restart("AB")]],
        ),
    ];
    for (name, events) in explorations {
        explore_model(name, &running(events), &[SUCCESSOR_GRANTS]);
    }
}

#[test]
fn exception_the_lease_is_deleted_together_with_pods_that_run_on() {
    refute(ONE_MANDATE, &running(&[&[Cut("ABC"), Unlist("ABC"), DeleteLease, Start("DE")]]));
}
