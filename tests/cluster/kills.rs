//! Kills of nodes under load, and how long they interrupt grants.

use std::time::Duration;

use crate::checks::{
    COUNT, WINDOW, check_order, check_order_of_each_worker, check_windows, cluster, collect_all,
    gap, owned_by,
};
use crate::process::{Start, Worker, now};
use crate::support::{TIME_LIMIT, check_time, temporary_directory};

enum Victim {
    Owner,
    Leader,
}

/// Kills a node while requests wait for a connection, and returns how long no slot was granted. The
/// victim owns the connection.
fn kill_under_load(victim: &Victim) -> Duration {
    const CALLS: usize = 15;
    let home = temporary_directory();
    let (mut workers, ids, _) = cluster(home.path());
    let leader = workers[0].leader(&ids);
    let dies = match victim {
        Victim::Leader => leader,
        Victim::Owner => (leader + 1) % 3,
    };
    let epoch = workers[0].query("epoch", "epoch");
    let name = owned_by(&mut workers, &ids[dies], "busy");
    // Opens each worker's session with the owner, so that its calls arrive there in order.
    let warm = owned_by(&mut workers, &ids[dies], "warm");
    for worker in &mut workers {
        worker.send(&format!("load {warm} {COUNT} {} 0 1", WINDOW.as_millis()));
        assert_eq!(worker.starts(1, TIME_LIMIT).len(), 1);
    }
    let mut starts = Vec::new();
    for worker in workers.iter_mut().filter(|worker| worker.index != dies) {
        for niceness in [5, 0] {
            worker.send(&format!("load {name} {COUNT} {} {niceness} {CALLS}", WINDOW.as_millis()));
        }
    }
    // The kill happens in mid-window, with a backlog.
    let first = workers.iter().find(|worker| worker.index != dies).unwrap();
    starts.extend(first.starts(8, TIME_LIMIT));
    let had_sessions = workers[0].query("epoch", "epoch") == epoch;
    let dying = workers.remove(dies);
    let killed_at = now();
    starts.extend(dying.kill());
    collect_all(&workers, &mut starts, 4 * CALLS);
    check_windows(&starts);
    check_order(&starts);
    if had_sessions {
        check_order_of_each_worker(&starts);
    }
    gap(&starts, killed_at)
}

/// Longest allowed time without a grant.
const MAX_OUTAGE: Duration = Duration::from_millis(1500);

#[test]
fn the_waiters_of_a_killed_owner_are_served_in_order() {
    check_time("the pause", kill_under_load(&Victim::Owner), MAX_OUTAGE);
}

#[test]
fn the_waiters_of_a_killed_leader_are_served_in_order() {
    check_time("the pause", kill_under_load(&Victim::Leader), MAX_OUTAGE);
}

/// The node that owns the connection of an outage test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ConnectionOwner {
    /// The node that is killed.
    Killed,
    /// Another node.
    Survivor,
}

/// Ends a node under load, and returns the longest time without a started call. `leads` selects
/// the leader.
///
/// The connection never reaches its limit, so no full window hides the outage.
fn outage(
    leads: bool,
    connection_owner: ConnectionOwner,
    end: fn(Worker) -> Vec<Start>,
) -> Duration {
    const CALLS: usize = 500;
    let home = temporary_directory();
    let (mut workers, ids, _) = cluster(home.path());
    let leader = workers[0].leader(&ids);
    let dies = if leads { leader } else { (leader + 1) % 3 };
    let owner = match connection_owner {
        ConnectionOwner::Killed => dies,
        ConnectionOwner::Survivor => (dies + 1) % 3,
    };
    let name = owned_by(&mut workers, &ids[owner], "roomy");
    let dying = workers.remove(dies);
    for worker in &mut workers {
        worker.send(&format!("chain {name} {CALLS}"));
    }
    let mut starts = workers[0].starts(50, TIME_LIMIT);
    let killed_at = now();
    starts.extend(end(dying));
    collect_all(&workers, &mut starts, 2 * CALLS);
    let mut at: Vec<Duration> = starts.iter().map(|start| start.at).collect();
    at.sort_unstable();
    assert!(*at.last().unwrap() > killed_at, "all calls were granted before the kill");
    at.windows(2).map(|two| two[1] - two[0]).max().unwrap()
}

/// Kills an owner in each of `runs` clusters, and returns the median outage. `leads` selects owners
/// that lead.
fn outages(runs: usize, leads: bool) -> Duration {
    let victim = if leads { "owner and leader" } else { "owner" };
    let mut pauses = Vec::new();
    for run in 1..=runs {
        let pause = outage(leads, ConnectionOwner::Killed, Worker::kill);
        println!("{victim} killed, run {run} of {runs}: no grant for {pause:?}");
        pauses.push(pause);
    }
    pauses.sort_unstable();
    let median = pauses[pauses.len() / 2];
    let longest = pauses[pauses.len() - 1];
    println!("{victim} killed: median {median:?}, longest {longest:?}, at most {MAX_OUTAGE:?}");
    assert!(longest <= MAX_OUTAGE, "an outage was too long");
    median
}

/// `make bench PART=failover` bounds each of many pauses.
mod timed {
    use super::ConnectionOwner::{Killed, Survivor};
    use super::{Duration, MAX_OUTAGE, Worker, outage};
    use crate::support::check_best_of_three;

    #[test]
    fn a_killed_owner_is_replaced_within_a_second_and_a_half() {
        check_best_of_three(MAX_OUTAGE, || outage(false, Killed, Worker::kill));
        check_best_of_three(MAX_OUTAGE, || outage(true, Killed, Worker::kill));
    }

    #[test]
    fn other_owners_pause_only_during_an_election() {
        // An election takes longer than this.
        const NO_ELECTION: Duration = Duration::from_millis(500);
        check_best_of_three(NO_ELECTION, || outage(false, Survivor, Worker::kill));
        check_best_of_three(MAX_OUTAGE, || outage(true, Survivor, Worker::kill));
    }

    #[test]
    fn a_leader_that_leaves_interrupts_grants_for_at_most_a_second() {
        check_best_of_three(Duration::from_secs(1), || outage(true, Killed, Worker::leave));
    }
}

#[test]
#[ignore = "takes minutes: `make bench PART=failover`"]
fn owners_that_are_killed_repeatedly_are_replaced_quickly() {
    const MEDIAN: Duration = Duration::from_millis(800);
    let runs = std::env::var("TURNSTILE_TEST_RUNS")
        .map_or(10, |runs| runs.parse().expect("a number of runs"));
    let median = outages(runs, false);
    let leading = outages(runs, true);
    assert!(
        median <= MEDIAN && leading <= MEDIAN,
        "the medians are {median:?} and {leading:?}, at most {MEDIAN:?}"
    );
}
