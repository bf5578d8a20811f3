//! Kills of nodes under load, and how long they interrupt grants.

use std::time::Duration;

use crate::checks::{
    COUNT, QUIET, WINDOW, check_order, check_windows, cluster, collect_all, gap, owned_by,
};
use crate::process::{Start, now};

enum Victim {
    Owner,
    Leader,
    Follower,
}

/// Kills a node while requests wait for a connection, and returns how long no slot was granted. The
/// victim owns the connection, unless it is a follower.
fn kill_under_load(victim: &Victim) -> Duration {
    const CALLS: usize = 30;
    let home = tempfile::tempdir().unwrap();
    let (mut workers, ids, _) = cluster(home.path());
    let status = workers[0].query("status", "status");
    let leader = status.split(' ').nth(2).unwrap().to_owned();
    let leader = ids.iter().position(|id| *id == leader).unwrap();
    let follower = (leader + 1) % 3;
    let dies = match victim {
        Victim::Leader => leader,
        Victim::Owner | Victim::Follower => follower,
    };
    let owner = match victim {
        Victim::Owner | Victim::Leader => dies,
        Victim::Follower => leader,
    };
    let name = owned_by(&mut workers, &ids[owner], "busy");
    // Opens each worker's session with the owner, so that its calls arrive there in order.
    let warm = owned_by(&mut workers, &ids[owner], "warm");
    for worker in &mut workers {
        worker.send(&format!("load {warm} {COUNT} {} 0 1", WINDOW.as_millis()));
        assert_eq!(worker.starts(1, QUIET).len(), 1);
    }
    let mut starts = Vec::new();
    for worker in workers.iter_mut().filter(|worker| worker.index != dies) {
        for niceness in [5, 0] {
            worker.send(&format!("load {name} {COUNT} {} {niceness} {CALLS}", WINDOW.as_millis()));
        }
    }
    // The kill happens in mid-window, with a backlog.
    let first = workers.iter().find(|worker| worker.index != dies).unwrap();
    starts.extend(first.starts(8, QUIET));
    let dying = workers.remove(dies);
    let killed_at = now();
    starts.extend(dying.kill());
    collect_all(&workers, &mut starts, 4 * CALLS);
    check_windows(&starts);
    // A new owner starts its numbers again, so only its own grants are compared.
    let settled = killed_at + Duration::from_millis(300);
    let after: Vec<Start> = starts.iter().filter(|start| start.at > settled).cloned().collect();
    check_order(&after);
    gap(&starts, killed_at)
}

/// Longest allowed time without a grant.
const MAX_OUTAGE: Duration = Duration::from_millis(1500);

/// Fails unless one of three kills has a pause within `bound`. A busy machine can split an election,
/// which doubles one pause. `make failover` bounds each of many.
fn check_pause(bound: Duration, kill: impl Fn() -> Duration) {
    let mut pauses = Vec::new();
    while pauses.last().is_none_or(|pause| *pause > bound) {
        assert!(pauses.len() < 3, "no grant for {pauses:?}, at most {bound:?}");
        pauses.push(kill());
    }
    println!("no grant for {pauses:?}, at most {bound:?}");
}

#[test]
fn a_killed_owner_costs_its_waiters_only_a_short_pause() {
    check_pause(MAX_OUTAGE, || kill_under_load(&Victim::Owner));
}

#[test]
fn a_killed_leader_costs_its_waiters_only_a_short_pause() {
    check_pause(MAX_OUTAGE, || kill_under_load(&Victim::Leader));
}

#[test]
fn a_killed_follower_does_not_interrupt_another_owner() {
    check_pause(MAX_OUTAGE, || kill_under_load(&Victim::Follower));
}

/// The node that owns the connection of an outage test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ConnectionOwner {
    /// The node that is killed.
    Killed,
    /// Another node.
    Survivor,
}

/// Kills a node under load, and returns the longest time without a started call. `leads` selects
/// the leader.
///
/// The connection never reaches its limit, so no full window hides the outage.
fn outage(leads: bool, connection_owner: ConnectionOwner) -> Duration {
    const CALLS: usize = 500;
    let home = tempfile::tempdir().unwrap();
    let (mut workers, ids, _) = cluster(home.path());
    let status = workers[0].query("status", "status");
    let leader = ids.iter().position(|id| status.ends_with(id.as_str())).unwrap();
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
    let mut starts = workers[0].starts(50, QUIET);
    let killed_at = now();
    starts.extend(dying.kill());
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
        let pause = outage(leads, ConnectionOwner::Killed);
        println!("{victim} killed, run {run} of {runs}: no grant for {pause:?}");
        pauses.push(pause);
    }
    pauses.sort_unstable();
    let (median, longest) = (pauses[pauses.len() / 2], pauses[pauses.len() - 1]);
    println!("{victim} killed: median {median:?}, longest {longest:?}, at most {MAX_OUTAGE:?}");
    assert!(longest <= MAX_OUTAGE, "an outage was too long");
    median
}

#[test]
fn a_killed_owner_is_replaced_within_a_second_and_a_half() {
    check_pause(MAX_OUTAGE, || outage(false, ConnectionOwner::Killed));
}

#[test]
fn other_owners_pause_only_during_an_election() {
    // An election takes longer than this.
    const NO_ELECTION: Duration = Duration::from_millis(500);
    check_pause(NO_ELECTION, || outage(false, ConnectionOwner::Survivor));
    check_pause(MAX_OUTAGE, || outage(true, ConnectionOwner::Survivor));
}

#[test]
#[ignore = "takes minutes: `make failover`"]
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
