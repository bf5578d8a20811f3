//! Pods that are replaced: all together, or one after the other.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use turnstile_core::wire::v1;

use super::pods::{Fleet, WORKERS};
use super::{in_groups, runs};
use crate::fake_peer::FakePeer;
use crate::support::{eventually, short_or_long};

const NO_HOLD: &str = "--cold-start-hold=0s";

/// The longest time between the signal to the old pods and the start of the new ones.
const LONGEST_DELAY: Duration = Duration::from_secs(3);

#[tokio::test(flavor = "multi_thread")]
async fn a_binding_lapses_if_the_node_never_gets_the_log() {
    let mut fleet = Fleet::new(&["--heal=false", NO_HOLD]);
    let mut pods = fleet.start(1);
    let address = SocketAddr::new(fleet.api(0).address.ip(), fleet.peer_port);
    let listens = async || tokio::net::TcpStream::connect(address).await.is_ok();
    eventually("the node listens", listens).await;
    // The last message of a leader that then ends. It binds the node, and carries no entry.
    let mut leader = FakePeer::connect(address).await;
    drop(leader.call(Some(leader.sender()), v1::CallKind::Raft.into(), Vec::new()).await);
    assert!(FakePeer::connect(address).await.node_identity.is_bound);
    pods.extend(fleet.start(2));
    fleet.until_complete(&pods).await;
    assert!(pods.iter().any(|pod| fleet.log(*pod).contains("starts empty")));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_pod_is_ready_only_when_the_dead_voter_is_replaced() {
    let mut fleet = Fleet::new(&[NO_HOLD]);
    let old = fleet.start(3);
    fleet.until_complete(&old).await;
    let dead = fleet.api(0).status().await["node"].clone();
    fleet.kill(&[0]);
    fleet.set_listed(&[0], false);
    let new = fleet.start(1)[0];
    eventually("the pod is ready", async || fleet.api(new).is_ready().await).await;
    let status = fleet.api(new).status().await;
    assert_eq!(status["role"], "voter");
    assert!(!status["voters"].as_array().unwrap().contains(&dead), "{status}");
}

#[tokio::test(flavor = "multi_thread")]
async fn workers_in_rust_keep_their_ledger_through_a_rollout() {
    let mut fleet = Fleet::of_four(&[WORKERS, "--memory", NO_HOLD]).await;
    eventually("a grant", async || fleet.api(0).take("daily", 1, 86_400).await).await;
    fleet.api(0).succeed("limits set --platform test --connection kept --limit 1/1h").await;
    for old in 0..4 {
        let new = fleet.start(1)[0];
        eventually("the new pod is ready", async || fleet.api(new).is_ready().await).await;
        fleet.signal(&[old], "TERM");
        eventually("the old pod ends", async || fleet.unlist_ended(&[old])).await;
        assert!(fleet.process(old).wait().success(), "{}", fleet.log(old));
        assert!(fleet.log(old).contains("turnstile::cli::node: shutting down"));
    }
    fleet.until_complete(&[4, 5, 6, 7]).await;
    assert!(fleet.api(7).succeed("limits list").await.contains("kept"));
    eventually("a message", async || fleet.process(7).output().contains("sent a message")).await;
    assert!(!fleet.api(7).take("daily", 1, 86_400).await, "the window is still full");
}

/// Ends all four pods, and starts four new ones after `delay`. Returns whether they have the ledger
/// of the old ones, and how long after their start they were ready.
async fn replace_all(heal: &str, delay: Duration) -> (bool, Duration) {
    let mut fleet = Fleet::of_four(&[heal, NO_HOLD]).await;
    let old = [0, 1, 2, 3];
    fleet.api(0).succeed("limits set --platform test --connection kept --limit 1/1h").await;
    fleet.signal(&old, "TERM");
    let starts_at = Instant::now() + delay;
    while let Some(left) = starts_at.checked_duration_since(Instant::now()) {
        fleet.unlist_ended(&old);
        tokio::time::sleep(left.min(Duration::from_millis(20))).await;
    }
    let new = fleet.start(4);
    eventually("the old pods end", async || fleet.unlist_ended(&old)).await;
    fleet.until_complete(&new).await;
    let took = starts_at.elapsed();
    eventually("a grant", async || fleet.api(new[0]).take("any", 1, 1).await).await;
    (fleet.api(new[0]).succeed("limits list").await.contains("kept"), took)
}

/// Spreads `count` trials evenly over the delays up to `longest`.
async fn replace_all_with_delays(heal: &'static str, count: usize, longest: Duration) {
    let delay = |number| longest.mul_f64(number as f64 / (count - 1).max(1) as f64);
    let trials = in_groups(count, 2, async |number| replace_all(heal, delay(number)).await).await;
    let handed_over = trials.iter().filter(|(is_kept, _)| *is_kept).count();
    let slowest = trials.iter().map(|(_, took)| *took).max().unwrap();
    println!(
        "{heal}: {count} of {count} serve again, {handed_over} with the former ledger; the slowest \
         {slowest:.1?} after the new pods started"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_ends_hands_its_ledger_over_or_takes_no_newcomer() {
    // Without healing, which would repair a failure.
    replace_all_with_delays("--heal=false", short_or_long(3, 4), Duration::from_millis(1500)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
async fn no_fleet_stays_down_when_all_pods_are_replaced() {
    for heal in ["--heal=true", "--heal=false"] {
        replace_all_with_delays(heal, runs(200), LONGEST_DELAY).await;
    }
}
