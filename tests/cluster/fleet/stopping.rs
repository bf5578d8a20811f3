//! Pods whose workers outlast their grace period, and are killed with their nodes.

use std::time::{Duration, Instant};

use futures_util::future::{join, join_all};
use tokio::sync::watch;
use turnstile::{Connection, RateLimit, Throttler};

use super::pods::Fleet;
use super::runs;
use crate::support::{eventually, soon};

const FLAGS: [&str; 4] =
    ["--memory", "--until-input-ends", "--cold-start-hold=0s", "--heal-delay=120s"];
const OLD: [usize; 4] = [0, 1, 2, 3];

async fn until_observers(fleet: &Fleet, pods: &[usize]) {
    for pod in pods {
        let is_observer = async || fleet.api(*pod).status().await["role"] == "observer";
        eventually("the stopping pod has handed over", is_observer).await;
    }
}

async fn until_ready(fleet: &Fleet, pods: &[usize]) {
    for pod in pods {
        eventually("the pod is ready", async || fleet.api(*pod).is_ready().await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn stopping_pods_hand_over_and_go_on_serving_until_they_are_killed() {
    let mut fleet = Fleet::of_four(&FLAGS).await;
    let cluster = fleet.api(0).status().await["cluster"].clone();
    eventually("the only slot", async || fleet.api(0).take("daily", 1, 86_400).await).await;
    let new = fleet.start(4);
    until_ready(&fleet, &new).await;
    fleet.announce_stop(&OLD[..2]);
    // These pods learn of their stop from the records.
    fleet.set_listed(&OLD[2..], false);
    until_observers(&fleet, &OLD).await;
    for pod in OLD {
        eventually("a grant", async || fleet.api(pod).take("free", 1_000, 1).await).await;
    }
    fleet.kill(&OLD);
    assert_eq!(fleet.until_complete(&new).await, cluster);
    assert!(!fleet.api(new[0]).take("daily", 1, 86_400).await, "the window is still full");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_pod_that_ends_without_notice_is_a_failed_ping() {
    let mut fleet = Fleet::of_four(&FLAGS).await;
    let roles = fleet.by_role(&OLD).await;
    let leader = roles[0];
    let leaving = roles[1];
    let crashing = roles[2];
    let starting = fleet.add();
    fleet.set_listed(&[starting], true);
    fleet.signal(&[leaving], "TERM");
    let logs = |fleet: &Fleet, pod: usize, message: &str| {
        let address = format!("address={}:", fleet.api(pod).address.ip());
        fleet.log(leader).lines().any(|line| line.contains(message) && line.contains(&address))
    };
    let pods = [starting, leaving];
    eventually("the pod has left", async || fleet.process(leaving).has_ended()).await;
    for pod in pods {
        eventually("a note", async || logs(&fleet, pod, "starts or has left")).await;
    }
    fleet.kill(&[crashing]);
    eventually("a warning", async || logs(&fleet, crashing, "a ping failed")).await;
    assert!(!pods.iter().any(|pod| logs(&fleet, *pod, "a ping failed")), "{}", fleet.log(leader));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_pod_of_a_scale_down_becomes_the_only_voter() {
    let mut fleet = Fleet::of_four(&FLAGS).await;
    let cluster = fleet.api(0).status().await["cluster"].clone();
    let mut stopping = fleet.by_role(&OLD).await;
    let stays = stopping.pop().unwrap();
    fleet.announce_stop(&stopping);
    eventually("one voter is left", async || {
        let status = fleet.api(stays).status().await;
        status["isLeader"] == true && status["voters"].as_array().unwrap().len() == 1
    })
    .await;
    fleet.kill(&stopping);
    eventually("a grant", async || fleet.api(stays).take("free", 1_000, 1).await).await;
    assert_eq!(fleet.api(stays).status().await["cluster"], cluster);
}

/// Calls eight connections in turn until `is_over`, and returns the longest wait.
async fn longest_wait(client: Throttler, is_over: watch::Receiver<bool>) -> Duration {
    let limit = RateLimit::new(10_000, Duration::from_secs(1)).unwrap();
    let mut longest = Duration::ZERO;
    let mut turns = tokio::time::interval(Duration::from_millis(25));
    for number in (0..8).cycle().take_while(|_| !*is_over.borrow()) {
        turns.tick().await;
        let connection = Connection::new("test", &number.to_string(), limit).unwrap();
        let began = Instant::now();
        soon(client.throttle(&connection, async || ())).await.unwrap();
        longest = longest.max(began.elapsed());
    }
    longest
}

/// The grace periods of the old pods begin `apart`, and each ends with a kill. Returns the longest
/// wait in a new pod.
async fn deploy(apart: Duration) -> Duration {
    const GRACE: Duration = Duration::from_secs(5);
    let mut fleet = Fleet::of_four(&FLAGS).await;
    let new = fleet.start(4);
    until_ready(&fleet, &new).await;
    let (end, is_over) = watch::channel(false);
    let mut callers = Vec::new();
    for pod in &new {
        let connect = Throttler::connect([fleet.api(*pod).address.to_string()]);
        callers.push(longest_wait(soon(connect.into_future()).await.unwrap(), is_over.clone()));
    }
    let stop = async {
        for pod in OLD {
            fleet.announce_stop(&[pod]);
            tokio::time::sleep(apart).await;
        }
        tokio::time::sleep(GRACE.saturating_sub(apart * 4)).await;
        for pod in OLD {
            fleet.kill(&[pod]);
            tokio::time::sleep(apart).await;
        }
        fleet.until_complete(&new).await;
        tokio::time::sleep(GRACE).await;
        end.send_replace(true);
    };
    join(join_all(callers), stop).await.0.into_iter().max().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
async fn new_pods_wait_at_most_two_seconds_when_the_old_ones_are_killed() {
    let mut waits = Vec::new();
    for apart in [Duration::ZERO, Duration::from_secs(1)].into_iter().cycle().take(runs(10)) {
        waits.push(deploy(apart).await);
    }
    println!("KilledAfterGrace: the longest waits in the new pods were {waits:.2?}");
    assert!(waits.iter().all(|wait| *wait <= Duration::from_secs(2)));
}
