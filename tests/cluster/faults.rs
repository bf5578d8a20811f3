//! Crashes, stops, partitions and restarts of nodes under load.

use std::time::{Duration, Instant};

use crate::checks::{
    COUNT, WINDOW, check_windows, cluster, collect, collect_all, longest_gap, owned_by, starts_of,
};
use crate::process::{Start, Worker, now};
use crate::support::{TIME_LIMIT, check_time, temporary_directory};

/// Starts `calls` concurrent acquires on each worker, and returns when they wait.
fn load(workers: &mut [Worker], name: &str, calls: usize) {
    for worker in workers {
        worker.send(&format!("load {name} {COUNT} {} 0 {calls}", WINDOW.as_millis()));
        // The worker replies after it has queued the calls.
        worker.query("status", "status");
    }
}

/// Prints the number of started calls and the status of each worker.
fn report(workers: &mut [Worker], starts: &[Start]) {
    for worker in workers {
        let count = starts.iter().filter(|start| start.worker == worker.index).count();
        let index = worker.index;
        let status = worker.query("status", "status");
        println!("worker {index}: {count} starts; members, waiters, leader: {status}");
    }
}

/// The time from `since` until the next of these calls started.
fn next_start(starts: &[Start], since: Duration) -> Duration {
    starts.iter().filter_map(|start| start.at.checked_sub(since)).min().unwrap_or_default()
}

/// Owners must start only when their ring is applied. With an older ledger time, they take windows
/// for younger than they are, and connections wait for seconds (chaos, `KillAll`).
#[test]
fn limits_hold_after_all_nodes_are_killed_and_restarted() {
    let home = temporary_directory();
    let (mut workers, _, addresses) = cluster(home.path());
    load(&mut workers[..1], "busy", 50);
    let mut starts = workers[0].starts(usize::try_from(COUNT).unwrap() + 3, TIME_LIMIT);
    starts.extend(workers.into_iter().flat_map(Worker::kill));
    let began = Instant::now();
    let mut workers: Vec<Worker> =
        (0..3).map(|index| Worker::spawn(home.path(), &addresses, index)).collect();
    for worker in &workers {
        worker.expect_line("serving");
    }
    println!("serving again after {:?}", began.elapsed());
    load(&mut workers, "busy", 5);
    let first = workers[0].starts(1, TIME_LIMIT);
    check_time("the first grant after the restart", began.elapsed(), Duration::from_secs(5));
    let total = starts.len() + 15;
    starts.extend(first);
    collect_all(&workers, &mut starts, total);
    check_windows(&starts);
}

#[test]
fn calls_do_not_start_with_grants_that_expired_during_a_stop() {
    let home = temporary_directory();
    let (mut workers, ids, _) = cluster(home.path());
    let name = owned_by(&mut workers, &ids[1], "stopped");
    load(&mut workers[..1], &name, 30);
    let mut starts = workers[0].starts(8, TIME_LIMIT);
    // Calls on the owner's node wait there as well as those on the others.
    load(&mut workers[1..], &name, 30);
    workers[1].signal("STOP");
    let stopped_at = now();
    let resume_at = Instant::now() + Duration::from_secs(5);
    let until = |starts: &mut Vec<Start>| {
        while Instant::now() < resume_at {
            let left = resume_at.saturating_duration_since(Instant::now());
            starts.extend(workers[0].starts(1, left));
        }
    };
    until(&mut starts);
    workers[1].signal("CONT");
    collect(&workers, &mut starts, 90);
    report(&mut workers, &starts);
    assert_eq!(starts.len(), 90, "every call is granted once");
    check_windows(&starts);
    println!("the longest pause: {:?}", longest_gap(&starts, stopped_at));
}

#[test]
fn an_isolated_owner_grants_nothing_and_the_others_keep_serving() {
    let home = temporary_directory();
    let (mut workers, ids, _) = cluster(home.path());
    let name = owned_by(&mut workers, &ids[1], "cut");
    load(&mut workers[..1], &name, 30);
    let mut starts = workers[0].starts(8, TIME_LIMIT);
    load(&mut workers[1..], &name, 30);
    let others = format!("{},{}", ids[0], ids[2]);
    workers[1].query(&format!("refuse {others}"), "refusing");
    workers[0].query(&format!("refuse {}", ids[1]), "refusing");
    workers[2].query(&format!("refuse {}", ids[1]), "refusing");
    let cut_at = now();
    load(&mut workers[1..2], "isolated", 1);
    // The majority serves its own callers.
    for index in [0, 2] {
        let before = starts.iter().filter(|start| start.worker == index).count();
        starts.extend(workers[index].starts(30 - before, TIME_LIMIT));
    }
    check_time("the majority's pause", next_start(&starts, cut_at), Duration::from_secs(3));
    let minority = workers[1].starts(usize::MAX, Duration::from_millis(50));
    assert_eq!(starts_of("isolated", &minority), [], "an isolated node has granted a slot");
    let last = minority.iter().map(|start| start.at.saturating_sub(cut_at)).max();
    check_time("the last grant on its way", last.unwrap_or_default(), Duration::from_millis(600));
    starts.extend(minority);
    for worker in &mut workers {
        worker.query("refuse ", "refusing");
    }
    let healed_at = now();
    let before = starts.iter().filter(|start| start.worker == 1).count();
    let healed = workers[1].starts(31 - before, TIME_LIMIT);
    check_time("the minority's pause", next_start(&healed, healed_at), Duration::from_secs(2));
    starts.extend(healed);
    report(&mut workers, &starts);
    assert_eq!(starts.len(), 91, "every call is granted once");
    check_windows(&starts_of(&name, &starts));
}
