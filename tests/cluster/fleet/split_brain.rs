//! Nodes that the new cluster has never met do not grant beside it, or after it.

use super::pods::{Fleet, NAME};
use crate::support::eventually;

/// Starts three pods, and returns when their cluster grants.
async fn start_three(fleet: &mut Fleet) -> Vec<usize> {
    let pods = fleet.start(3);
    fleet.until_complete(&pods).await;
    eventually("a grant", async || grants(fleet, pods[0]).await).await;
    pods
}

async fn grants(fleet: &Fleet, pod: usize) -> bool {
    fleet.api(pod).take("free", 1_000, 1).await
}

fn lose_dns(fleet: &mut Fleet, pods: &[usize]) {
    for pod in pods {
        fleet.pods[*pod].is_stale = true;
        fleet.pods[*pod].names.stop_answering(NAME);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_without_dns_has_stopped_when_its_replacement_grants() {
    let mut fleet = Fleet::new(&["--memory", "--cold-start-hold=1s", "--heal-delay=8s"]);
    let old = fleet.start(3);
    fleet.until_complete(&old).await;
    // Only the wait of the replacement matters.
    fleet.api(old[0]).succeed("end-wait").await;
    eventually("a grant", async || grants(&fleet, old[0]).await).await;
    lose_dns(&mut fleet, &old);
    fleet.set_listed(&old, false);
    start_three(&mut fleet).await;
    for pod in old {
        assert!(!grants(&fleet, pod).await, "two clusters grant");
        let (_, readiness) = fleet.api(pod).get("/readyz").await.unwrap();
        assert!(readiness.to_string().contains("cannot look up its peers"), "{readiness}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_ends_the_wait_for_a_previous_cluster() {
    let mut fleet = Fleet::new(&["--memory", "--heal-delay=10m"]);
    let pods = fleet.start(3);
    fleet.until_complete(&pods).await;
    let api = fleet.api(pods[0]);
    assert!(!api.take("slow", 1, 1).await);
    api.succeed("end-wait").await;
    // The second slot needs the ledger's time to run.
    for _ in 0..2 {
        eventually("a grant", async || api.take("slow", 1, 1).await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_may_have_been_replaced_heals_even_after_a_restart() {
    let mut fleet = Fleet::new(&["--cold-start-hold=0s", "--heal-delay=0s"]);
    let pods = start_three(&mut fleet).await;
    let previous = fleet.until_complete(&pods).await;
    lose_dns(&mut fleet, &pods);
    let is_stored = |pod: &usize| fleet.pods[*pod].data.join("lapse").exists();
    eventually("the lapse is stored", async || pods.iter().all(is_stored)).await;
    fleet.kill(&pods);
    pods.iter().for_each(|pod| fleet.pods[*pod].is_stale = false);
    fleet.run(&pods);
    assert_ne!(fleet.until_complete(&pods).await, previous);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_heal_differs_from_its_clusters_stops_with_the_remedy() {
    let trial = async |flag: &str, other_flag: &str, message: &str| {
        let mut fleet = Fleet::new(&["--cold-start-hold=0s", flag]);
        let pods = start_three(&mut fleet).await;
        let restarted = fleet.by_role(&pods).await[2];
        fleet.kill(&[restarted]);
        fleet.replace_flag(flag, other_flag);
        let new = fleet.add();
        for pod in [restarted, new] {
            fleet.run(&[pod]);
            eventually("the node stops", async || fleet.unlist_ended(&[pod])).await;
            let log = fleet.log(pod);
            assert!(log.contains(message) && log.contains("the same `heal`"), "{log}");
        }
        let staying = pods.into_iter().find(|pod| *pod != restarted).unwrap();
        eventually("the cluster goes on", async || grants(&fleet, staying).await).await;
    };
    trial("--heal=true", "--heal=false", "is on at that node and off at this one").await;
    trial("--heal=false", "--heal=true", "is off at that node and on at this one").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_that_differ_in_heal_found_no_cluster() {
    let mut fleet = Fleet::new(&["--memory", "--heal=true"]);
    let mut pods = fleet.start(2);
    fleet.replace_flag("--heal=true", "--heal=false");
    pods.extend(fleet.start(1));
    let is_refused = |pod: &usize| fleet.log(*pod).contains("the same `heal`");
    eventually("a node stops", async || pods.iter().any(is_refused)).await;
    assert!(pods.iter().all(|pod| !fleet.log(*pod).contains("founded a cluster")));
}
