//! A node that missed log entries which its peers have purged catches up from a snapshot.

use std::time::Instant;

use crate::checks::{COUNT, WINDOW, cluster, owned_by};
use crate::process::Worker;
use crate::support::{TIME_LIMIT, temporary_directory, wait_until};

const HOUR_MILLIS: u64 = 3_600_000;

/// Writes more than 1 MiB to the logs, after which a snapshot replaces them.
fn fill_logs(worker: &mut Worker) {
    // More calls at once would keep an unoptimised node from answering pings.
    const TOGETHER: usize = 100;
    let padding = "x".repeat(240);
    for first in (0..6_000).step_by(TOGETHER) {
        for name in first..first + TOGETHER {
            worker.send(&format!("load {name}-{padding} 1 1000 0 1"));
        }
        assert_eq!(worker.starts(TOGETHER, TIME_LIMIT).len(), TOGETHER);
    }
}

#[test]
fn a_returning_node_restores_a_snapshot_and_respects_its_windows() {
    let home = temporary_directory();
    let (mut workers, ids, addresses) = cluster(home.path());
    let file = |index: usize, name: &str| {
        std::fs::read(home.path().join(format!("node-{index}")).join(name)).ok()
    };
    // Every replica saves a first snapshot when the new cluster raises its level.
    for index in 0..3 {
        wait_until("the first snapshot", || file(index, "purged").is_some());
    }
    let first = [0, 1, 2].map(|index| file(index, "purged"));
    let has_later_snapshot = |index: usize| file(index, "purged") != first[index];
    // Node 2 owns this connection, and learns of its full window only from the snapshot.
    let name = owned_by(&mut workers, &ids[2], "hourly");
    drop(workers.pop().unwrap().kill());
    workers[0].send(&format!("load {name} {COUNT} {HOUR_MILLIS} 0 {COUNT}"));
    assert_eq!(
        workers[0].starts(usize::try_from(COUNT).unwrap(), TIME_LIMIT).len(),
        usize::try_from(COUNT).unwrap()
    );
    fill_logs(&mut workers[0]);
    for index in 0..2 {
        wait_until("a snapshot replaces the log", || has_later_snapshot(index));
    }
    assert!(!has_later_snapshot(2));

    let began = Instant::now();
    let back = Worker::spawn(home.path(), &addresses, 2);
    assert_eq!(back.expect_line("serving"), ids[2]);
    // Node 2 has too little log for a snapshot of its own, so this one came from a peer.
    wait_until("the node receives a snapshot", || has_later_snapshot(2));
    println!("snapshot received {:?} after the start", began.elapsed());
    workers.push(back);
    for worker in &mut workers {
        worker.wait_for_reply(&format!("owner {name}"), |owner| owner == ids[2]);
        assert_eq!(
            worker.query(&format!("try {name} {COUNT} {HOUR_MILLIS}"), "tried"),
            "Ok(false)",
            "the window is full"
        );
    }
    let fresh = owned_by(&mut workers, &ids[2], "fresh");
    for worker in &mut workers {
        worker.send(&format!("load {fresh} {COUNT} {} 0 3", WINDOW.as_millis()));
    }
    for worker in &workers {
        assert_eq!(worker.starts(3, TIME_LIMIT).len(), 3);
    }
}
