//! Nodes that join, leave, die and move while requests wait.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use crate::checks::{
    COUNT, WINDOW, check_windows, cluster, collect, collect_all, gap, longest_gap, owned_by,
    starts_of,
};
use crate::process::{Worker, now};
use crate::support::{TIME_LIMIT, check_time, free_addresses, temporary_directory, wait_until};

/// How long a hand-over may interrupt grants.
const HAND_OVER: Duration = Duration::from_secs(1);

/// Starts one more worker, which knows the addresses in `known`. Returns it with its own address.
pub(crate) fn join(home: &Path, known: &[SocketAddr], index: usize) -> (Worker, SocketAddr) {
    let own = free_addresses(1)[0];
    let mut addresses = vec![own];
    addresses.extend(known);
    // The process has index 0, the position of its own address in the list. The test tells workers
    // apart by `index`.
    let mut worker = Worker::spawn(&home.join(format!("joined-{index}")), &addresses, 0);
    worker.index = index;
    worker.expect_line("serving");
    (worker, own)
}

/// Starts `calls` concurrent acquires on a worker, and returns when they wait.
pub(crate) fn load(worker: &mut Worker, name: &str, niceness: u32, calls: usize) {
    worker.send(&format!("load {name} {COUNT} {} {niceness} {calls}", WINDOW.as_millis()));
    // The worker replies after it has queued the calls.
    worker.query("status", "status");
}

/// Waits until a worker reports these replicas: its own role, and the numbers of voters and
/// learners.
pub(crate) fn await_replicas(worker: &mut Worker, expected: &str) {
    worker.wait_for_reply("replicas", |found| found == expected);
}

#[test]
fn joining_nodes_become_learners_then_observers_and_all_are_served() {
    let home = temporary_directory();
    let (mut workers, _, addresses) = cluster(home.path());
    let mut known = addresses;
    for index in 3..6 {
        let (worker, address) = join(home.path(), &known[..1], index);
        workers.push(worker);
        known.push(address);
    }
    await_replicas(&mut workers[0], "Voter 3 2");
    let mut observers = 0;
    for worker in &mut workers {
        // A change reaches the nodes at different times.
        worker.wait_for_reply("replicas", |replicas| replicas.ends_with(" 3 2"));
        worker.await_members(5);
        observers += usize::from(worker.query("replicas", "replicas").starts_with("Observer"));
    }
    assert_eq!(observers, 1);
    for worker in &mut workers {
        load(worker, "all", 0, 5);
    }
    let mut starts = Vec::new();
    collect_all(&workers, &mut starts, 30);
    check_windows(&starts);
}

#[test]
fn no_waiting_request_is_lost_when_nodes_join_and_leave() {
    let home = temporary_directory();
    let (mut workers, ids, addresses) = cluster(home.path());
    // One connection of each owner, so that every change of members moves some.
    let names: Vec<String> = ids.iter().map(|id| owned_by(&mut workers, id, "moved")).collect();
    // Node 2 gets no calls, because it leaves and its waiting calls would fail.
    for worker in &mut workers[..2] {
        names.iter().for_each(|name| load(worker, name, 0, 30));
    }
    let mut starts = Vec::new();
    collect(&workers, &mut starts, 30);
    let joined_at = now();
    let (joiner, _) = join(home.path(), &addresses, 3);
    workers.push(joiner);
    // `join` has returned, so the node is a member.
    let joined = now();
    let total = 2 * 30 * names.len();
    let enough = total.min(starts.len() + 60);
    collect(&workers, &mut starts, enough);
    let leaves_at = now();
    starts.extend(workers.remove(2).leave());
    println!("joined after {:?}; left after {:?}", joined - joined_at, now() - leaves_at);
    collect_all(&workers, &mut starts, total);
    for name in &names {
        let own = starts_of(name, &starts);
        check_windows(&own);
        check_time("the pause after the join", gap(&own, joined_at), HAND_OVER);
        check_time("the pause after the leave", gap(&own, leaves_at), HAND_OVER);
    }
}

#[test]
fn the_only_voter_can_leave_when_another_node_replaces_it() {
    let home = temporary_directory();
    let addresses = free_addresses(1);
    let mut first = Worker::spawn(home.path(), &addresses, 0);
    first.expect_line("serving");
    let (mut second, _) = join(home.path(), &addresses, 1);
    await_replicas(&mut first, "Voter 1 1");
    load(&mut second, "left", 0, 30);
    let mut starts = second.starts(15, TIME_LIMIT);
    let leaves_at = now();
    first.leave();
    starts.extend(second.starts(15, TIME_LIMIT));
    assert_eq!(starts.len(), 30, "every call is granted once");
    check_windows(&starts);
    check_time("the longest pause", longest_gap(&starts, leaves_at), HAND_OVER);
    await_replicas(&mut second, "Voter 1 0");
}

#[test]
fn replacing_every_node_breaks_no_limit_and_hardly_pauses_grants() {
    let home = temporary_directory();
    let (mut workers, ids, mut known) = cluster(home.path());
    let name = owned_by(&mut workers, &ids[0], "replaced");
    let began = now();
    let mut starts = Vec::new();
    for round in 0..3 {
        let (joiner, address) = join(home.path(), &known, 3 + round);
        workers.push(joiner);
        known.push(address);
        let last = workers.len() - 1;
        load(&mut workers[last], &name, 0, 40);
        let enough = starts.len() + 12;
        collect(&workers, &mut starts, enough);
        // The oldest node leaves, whatever its role.
        let leaver = workers.remove(0);
        known.remove(0);
        starts.extend(leaver.leave());
    }
    collect_all(&workers, &mut starts, 3 * 40);
    check_windows(&starts);
    check_time("the longest pause", longest_gap(&starts, began), Duration::from_millis(1500));
    await_replicas(&mut workers[0], "Voter 3 0");
}

#[test]
fn learners_replace_killed_voters() {
    let home = temporary_directory();
    let (mut workers, _, mut known) = cluster(home.path());
    for index in 3..5 {
        let (worker, address) = join(home.path(), &known[..1], index);
        workers.push(worker);
        known.push(address);
    }
    await_replicas(&mut workers[4], "Learner 3 2");
    load(&mut workers[4], "killed", 0, 60);
    let mut starts = Vec::new();
    for _ in 0..2 {
        let first = workers.remove(0);
        starts.extend(first.kill());
        // Two of three voters are a majority, so the next kill has to wait for a replacement.
        let began = Instant::now();
        wait_until("the killed voter is replaced", || is_replaced(&mut workers));
        println!("replaced after {:?}", began.elapsed());
    }
    collect_all(&workers, &mut starts, 60);
    check_windows(&starts);
}

/// Whether all voters are among these workers. During a change, the previous voters count, too.
fn is_replaced(workers: &mut [Worker]) -> bool {
    workers
        .iter_mut()
        .map(|worker| worker.query("replicas", "replicas"))
        .filter(|role| role.starts_with("Voter 3 "))
        .count()
        == 3
}

#[test]
fn nodes_that_restart_at_new_addresses_respect_their_windows() {
    let home = temporary_directory();
    let (mut workers, _, _) = cluster(home.path());
    load(&mut workers[0], "moved", 0, 30);
    let mut starts = workers[0].starts(usize::try_from(COUNT).unwrap() + 3, TIME_LIMIT);
    starts.extend(workers.into_iter().flat_map(Worker::kill));
    let addresses = free_addresses(3);
    let mut workers: Vec<Worker> =
        (0..3).map(|index| Worker::spawn(home.path(), &addresses, index)).collect();
    for worker in &mut workers {
        worker.expect_line("serving");
        load(worker, "moved", 0, 10);
    }
    let all = starts.len() + 30;
    collect_all(&workers, &mut starts, all);
    check_windows(&starts);
}
