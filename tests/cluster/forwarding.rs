//! Requests on one node for connections that another node owns.

use std::time::Duration;

use crate::nodes::{connection, shut_down, start};
use crate::support::{eventually, free_addresses, soon, temporary_directory};

const HOUR: Duration = Duration::from_secs(3600);

#[tokio::test(flavor = "multi_thread")]
async fn every_node_grants_slots_of_every_connection() {
    let home = temporary_directory();
    let nodes = start(home.path(), &free_addresses(3)).await;
    let mut owners = Vec::new();
    for name in 0..30 {
        let connection = connection(&format!("connection {name}"), 3, HOUR);
        for node in &nodes {
            drop(soon(node.throttler().acquire(&connection)).await.unwrap());
        }
        // All nodes share one limit.
        for node in &nodes {
            assert_eq!(
                soon(node.throttler().try_throttle(&connection, || async {})).await.unwrap(),
                None
            );
        }
        owners.push(nodes[0].admin().owner(connection.key()).unwrap().0);
    }
    for node in &nodes {
        // A follower applies committed entries one heartbeat later.
        eventually("every charge is applied", async || {
            let status = node.admin().status().await;
            (status.voters.len(), status.members.len(), status.tracked) == (3, 3, 30)
        })
        .await;
        let status = node.admin().status().await;
        assert_eq!(status.cluster, nodes[0].admin().status().await.cluster);
        assert!(owners.contains(&node.id()), "{} owns nothing", node.id());
    }
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slot_that_one_node_returns_is_granted_on_another() {
    let home = temporary_directory();
    let nodes = start(home.path(), &free_addresses(3)).await;
    for name in 0..6 {
        let hourly = connection(&format!("hourly {name}"), 1, HOUR);
        for node in nodes.iter().chain(&nodes) {
            soon(node.throttler().acquire(&hourly)).await.unwrap().give_back();
        }
    }
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pause_that_is_set_on_any_node_applies_to_all_nodes() {
    let home = temporary_directory();
    let nodes = start(home.path(), &free_addresses(3)).await;
    for (name, node) in nodes.iter().enumerate() {
        let connection = connection(&format!("paused {name}"), 100, Duration::from_secs(1));
        soon(node.throttler().penalize(&connection, HOUR)).await.unwrap();
        for node in &nodes {
            assert_eq!(
                soon(node.throttler().try_throttle(&connection, || async {})).await.unwrap(),
                None
            );
        }
    }
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_abandoned_acquire_leaves_the_queue_of_a_remote_owner() {
    let home = temporary_directory();
    let nodes = start(home.path(), &free_addresses(3)).await;
    for name in 0..6 {
        let hourly = connection(&format!("left {name}"), 1, HOUR);
        let held = soon(nodes[0].throttler().acquire(&hourly)).await.unwrap();
        for node in &nodes {
            let waits =
                tokio::time::timeout(Duration::from_millis(20), node.throttler().acquire(&hourly))
                    .await;
            assert!(waits.is_err(), "an acquire was granted without a free slot");
        }
        held.give_back();
        // The abandoned acquires are no longer ahead of this one.
        drop(soon(nodes[1].throttler().acquire(&hourly)).await.unwrap());
    }
    shut_down(nodes).await;
}
