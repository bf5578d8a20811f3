//! Nodes with disks that are started again: one by one, or with an older data directory.

use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::task::JoinSet;
use turnstile::{Connection, RateLimit, Throttler};

use super::pods::Fleet;
use super::runs;
use crate::support::{eventually, soon};

const FLAGS: [&str; 2] = ["--cold-start-hold=0s", "--heal=false"];
const PODS: [usize; 3] = [0, 1, 2];

async fn three_pods() -> Fleet {
    let mut fleet = Fleet::new(&FLAGS);
    fleet.start(PODS.len());
    fleet.until_complete(&PODS).await;
    fleet
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-R").args([from, to]).status().unwrap().success());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replica_from_an_older_backup_joins_again_under_a_new_id() {
    let mut fleet = three_pods().await;
    let [leader, restored, other] = fleet.by_role(&PODS).await[..] else { unreachable!() };
    let data = fleet.pods[restored].data.clone();
    let backup = data.with_extension("backup");
    let id = fleet.api(restored).status().await["node"].clone();
    fleet.kill(&[restored]);
    copy(&data, &backup);
    fleet.run(&[restored]);
    fleet.until_complete(&PODS).await;
    assert_eq!(fleet.api(restored).status().await["node"], id, "its own directory is valid");
    eventually("the only slot", async || fleet.api(leader).take("daily", 1, 86_400).await).await;
    let has_charge = async || fleet.api(restored).status().await["tracked"] == 1;
    eventually("the replica has the charge", has_charge).await;
    let term = fleet.api(leader).status().await["term"].clone();

    fleet.kill(&[restored]);
    std::fs::remove_dir_all(&data).unwrap();
    std::fs::rename(&backup, &data).unwrap();
    fleet.run(&[restored]);
    eventually("the replica votes again, with the whole log", async || {
        let status = fleet.api(restored).status().await;
        status["role"] == "voter" && status["tracked"] == 1
    })
    .await;
    fleet.until_complete(&PODS).await;
    let status = fleet.api(restored).status().await;
    // On a busy machine, a new leader may have taken over, which knows no acknowledgement.
    if status["term"] == term {
        assert_ne!(status["node"], id);
        assert!(data.join("retired/identity").exists(), "the backup is kept");
    }
    fleet.kill(&[other]);
    eventually("a grant", async || fleet.api(restored).take("free", 1_000, 1).await).await;
    assert!(!fleet.api(restored).take("daily", 1, 86_400).await, "the window is still full");
}

/// Keeps all slots of three connections busy while each node restarts, and then takes all of them.
async fn restart_under_load() {
    const SLOTS: u32 = 4;
    let mut fleet = three_pods().await;
    // No lease runs out during a test.
    let limit = RateLimit::concurrent(SLOTS).unwrap().with_lease(Duration::from_secs(600)).unwrap();
    let connections = ["a", "b", "c"].map(|name| Connection::new("test", name, limit).unwrap());
    let is_over = Arc::new(AtomicBool::new(false));
    let mut callers = JoinSet::new();
    let mut clients = Vec::new();
    for first in PODS {
        // With no other address, the client repeats its requests only at their next owners.
        let address = fleet.api(first).address.to_string();
        let client = soon(Throttler::connect([address]).into_future()).await.unwrap();
        for connection in connections.iter().cycle().take(9) {
            let client = client.clone();
            let connection = connection.clone();
            let is_over = Arc::clone(&is_over);
            callers.spawn(async move {
                while !is_over.load(Ordering::Relaxed) {
                    let call = tokio::time::sleep(Duration::from_millis(rand::random_range(5..40)));
                    client.throttle(&connection, async || call.await).await.unwrap();
                }
            });
        }
        clients.push(client);
    }
    for pod in PODS {
        fleet.signal(&[pod], "TERM");
        eventually("the node ends", async || fleet.process(pod).has_ended()).await;
        fleet.run(&[pod]);
        fleet.until_complete(&PODS).await;
    }
    is_over.store(true, Ordering::Relaxed);
    soon(callers.join_all()).await;
    let all_slots = connections.iter().cycle().take(connections.len() * SLOTS as usize);
    let permits = join_all(all_slots.map(|connection| clients[0].acquire(connection)));
    assert!(soon(permits).await.iter().all(Result::is_ok));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolling_restart_leaves_no_concurrency_slot_taken() {
    for _ in 0..runs(1) {
        restart_under_load().await;
    }
}
