//! Clocks that are corrected under load: wall clocks jump and monotonic clocks are slewed.

use std::time::Duration;

use crate::checks::{
    COUNT, WINDOW, check_windows, cluster_with_tools, collect_all, longest_gap, owned_by,
};
use crate::process::{Worker, now};
use crate::support::{TIME_LIMIT, Tool, check_time, temporary_directory};
use crate::tools::set_clock_offset;

/// Size of each jump.
const HOUR_SECONDS: u64 = 3600;

/// The wall clock of a worker, in seconds.
fn wall(worker: &mut Worker) -> u64 {
    worker.query("wall", "wall").parse().unwrap()
}

/// The leader owns the connection, too.
#[test]
fn a_jump_of_the_leaders_wall_clock_has_no_effect() {
    const CALLS: usize = 20;
    let home = temporary_directory();
    let clocks: Vec<_> = (0..3).map(|index| home.path().join(format!("clock-{index}"))).collect();
    let tools: Option<Vec<Tool>> =
        clocks.iter().map(|clock| Tool::adjustable_clock(clock)).collect();
    let Some(tools) = tools else { return };
    let (mut workers, ids, _) = cluster_with_tools(&tools, home.path());
    let leader = workers[0].leader(&ids);
    let name = owned_by(&mut workers, &ids[leader], "jumped");

    for worker in &mut workers {
        worker.send(&format!("load {name} {COUNT} {} 0 {CALLS}", WINDOW.as_millis()));
    }
    let mut starts = workers[0].starts(3, TIME_LIMIT);
    let began = now();
    for by in ["+3600", "-3600", "+0"] {
        let real = wall(&mut workers[(leader + 1) % 3]);
        set_clock_offset(&clocks[leader], by);
        let jumped = wall(&mut workers[leader]);
        let expected = real.checked_add_signed(by.parse().unwrap()).unwrap();
        assert!(
            jumped.abs_diff(expected) < HOUR_SECONDS / 60,
            "the clock was not shifted by {by}: it shows {jumped}, another node's {real}"
        );
        // Each offset lasts longer than a window.
        starts.extend(workers.iter().flat_map(|worker| worker.starts(usize::MAX, WINDOW / 2)));
    }
    collect_all(&workers, &mut starts, 3 * CALLS);
    check_windows(&starts);
    check_time("the longest pause", longest_gap(&starts, began), Duration::from_millis(1500));
    workers[0].await_members(3);
}

#[test]
fn slewed_monotonic_clocks_break_no_limit() {
    const CALLS: usize = 10;
    let home = temporary_directory();
    // A directory in memory may forbid programs.
    let library = tempfile::tempdir().unwrap();
    let Some(slewed) = Tool::slewed_clock(library.path()) else { return };
    let (mut workers, ids, _) =
        cluster_with_tools(&[slewed.clone(), slewed.clone(), slewed], home.path());
    let name = owned_by(&mut workers, &ids[0], "slewed");
    for worker in &mut workers {
        worker.send(&format!("load {name} {COUNT} {} 0 {CALLS}", WINDOW.as_millis()));
    }
    let mut starts = Vec::new();
    collect_all(&workers, &mut starts, 3 * CALLS);
    check_windows(&starts);
}
