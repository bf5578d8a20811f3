//! Nodes that cannot or must not join a cluster: they report the reason, and the cluster keeps
//! serving.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use turnstile::{Node, StartError};

use crate::checks::{COUNT, WINDOW, cluster};
use crate::nodes::{config, connection, shut_down, start};
use crate::process::Worker;
use crate::support::{
    ServerProcess, TIME_LIMIT, cluster_node, free_addresses, soon, temporary_directory, wait_until,
};

/// Starts the third node of a cluster with this data directory, and waits for a log line that
/// contains all of `words`. Fails if the node serves.
fn start_and_expect_log(data: &Path, addresses: &[SocketAddr], words: &[&str]) -> ServerProcess {
    let node = ServerProcess::spawn(&mut cluster_node(data, "127.0.0.1:0", addresses, 2));
    wait_until(&format!("a line contains {words:?}"), || {
        let log = node.log();
        assert!(!log.contains("serving") && node.output().is_empty(), "the node serves");
        log.lines().any(|line| words.iter().all(|word| line.contains(word)))
    });
    node
}

/// Waits until a worker reports an error that contains all of `words` for the peer at `address`.
fn await_peer_error(worker: &mut Worker, address: SocketAddr, words: &[&str]) {
    let is_reported = |error: &str| words.iter().all(|word| error.contains(word));
    worker.wait_for_reply(&format!("trouble {address}"), is_reported);
}

/// Fails unless every call on these workers is granted, for connections of all owners.
fn assert_all_serve(workers: &mut [Worker], round: &str) {
    for worker in workers.iter_mut() {
        (0..6).for_each(|name| {
            worker.send(&format!(
                "load {round}-{}-{name} {COUNT} {} 0 5",
                worker.index,
                WINDOW.as_millis()
            ))
        });
    }
    for worker in workers {
        assert_eq!(worker.starts(30, TIME_LIMIT).len(), 30, "every call is granted");
    }
}

async fn acquire_on_all(nodes: &[Node]) {
    for (number, node) in nodes.iter().enumerate() {
        for name in 0..6 {
            let connection = connection(&format!("{number}-{name}"), 1, Duration::from_secs(1));
            drop(soon(node.throttler().acquire(&connection)).await.unwrap());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_peer_address_in_use_is_reported_and_its_node_keeps_serving() {
    let home = temporary_directory();
    let addresses = free_addresses(1);
    let nodes = start(home.path(), &addresses).await;
    let another = temporary_directory();
    let refused = soon(Node::start(config(another.path(), &addresses, 0))).await.unwrap_err();
    assert!(matches!(refused, StartError::Listen(_)), "{refused:?}");
    let reason = format!(
        "could not listen for peers on {}: Address already in use (os error 98)",
        addresses[0]
    );
    assert_eq!(refused.to_string(), reason);
    acquire_on_all(&nodes).await;
    shut_down(nodes).await;
}

/// Creates a data directory of another cluster. Returns its path and the id of that cluster.
fn foreign_directory(home: &Path) -> (PathBuf, String) {
    let (mut workers, ..) = cluster(home);
    let id = workers[2].query("cluster", "cluster");
    (home.join("node-2"), id)
}

#[test]
fn a_directory_of_another_cluster_is_refused_with_both_cluster_ids() {
    let home = temporary_directory();
    let other_home = temporary_directory();
    let (data, foreign) = foreign_directory(other_home.path());
    let (mut workers, _, addresses) = cluster(home.path());
    let own = workers[0].query("cluster", "cluster");
    drop(workers.pop().unwrap().leave());

    let both = [format!("cluster {foreign}"), format!("cluster {own}")];
    let both = [both[0].as_str(), both[1].as_str()];
    let _refused = start_and_expect_log(&data, &addresses, &both);
    for worker in &mut workers {
        await_peer_error(worker, addresses[2], &both);
    }
    assert_all_serve(&mut workers, "others");
}

#[test]
fn a_copied_data_directory_is_refused_by_the_original_node() {
    let home = temporary_directory();
    let (mut workers, ids, addresses) = cluster(home.path());
    assert_all_serve(&mut workers, "before");
    // Node 2 returns with a copy of node 1's data directory.
    drop(workers.pop().unwrap().leave());
    let copy = temporary_directory();
    for file in std::fs::read_dir(home.path().join("node-1")).unwrap() {
        let file = file.unwrap();
        std::fs::copy(file.path(), copy.path().join(file.file_name())).unwrap();
    }
    let words = [&format!("node {} is this one", ids[1]), "another process uses its id"];
    let _refused = start_and_expect_log(copy.path(), &addresses, &words);
    // The copy must not disturb the others during the next seconds either.
    for round in 0..10 {
        assert_all_serve(&mut workers, &format!("after-{round}"));
        std::thread::sleep(Duration::from_millis(500));
    }
}
