//! A node whose disk fails stops with the reason, and the others keep serving.

use std::path::Path;
use std::time::Duration;

use crate::checks::{COUNT, WINDOW, await_all, check_windows, collect, gap, owned_by, starts_of};
use crate::process::{Worker, now};
use crate::support::{
    TIME_LIMIT, Tool, check_time, fail_syncs, free_addresses, temporary_directory,
};

/// A cluster whose node 2 runs with `tool` and keeps its data in `disk`.
fn cluster(home: &Path, tool: &Tool, disk: &Path) -> (Vec<Worker>, Vec<String>) {
    let addresses = free_addresses(3);
    let spawn = |index| match index {
        2 => Worker::spawn_with_tool(tool, disk, &addresses, index),
        _ => Worker::spawn(home, &addresses, index),
    };
    let mut workers: Vec<Worker> = (0..3).map(spawn).collect();
    let ids = await_all(&mut workers);
    (workers, ids)
}

/// Breaks the disk of node 2 while requests on all nodes wait for a connection that it owns.
///
/// `keep_process` keeps the process of the stopped node alive. Returns the reason that the node
/// reported, or `None` if the disk cannot be broken on this machine.
fn fail_disk_under_load<B>(
    mut workers: Vec<Worker>,
    ids: &[String],
    keep_process: bool,
    break_disk: impl FnOnce(&mut Worker) -> Option<B>,
) -> Option<String> {
    const CALLS: usize = 20;
    let name = owned_by(&mut workers, &ids[2], "broken");
    let load = format!("load {name} {COUNT} {} 0 {CALLS}", WINDOW.as_millis());
    workers[..2].iter_mut().for_each(|worker| worker.send(&load));
    let mut starts = workers[0].starts(3, TIME_LIMIT);
    workers[2].send(&load);
    // One of these calls still waits when the node stops, however late that is.
    workers[2].send("load hourly 1 3600000 0 2");
    workers[2].query("status", "status");
    let _broken = break_disk(&mut workers[2])?;
    let reason = workers[2].expect_line("stopped");
    let stopped_at = now();
    let failure = workers[2].expect_line("failed");
    assert!(failure.contains(&reason), "the waiting calls on node 2 report the reason: {failure}");
    let mut stopped = workers.pop();
    if !keep_process {
        // The process ends, as that of `turnstile node` does.
        starts.extend(stopped.take().into_iter().flat_map(Worker::kill));
    }
    let by_2 = starts.iter().filter(|start| start.worker == 2).count();
    collect(&workers, &mut starts, by_2 + 2 * CALLS);
    assert_eq!(starts.len(), by_2 + 2 * CALLS, "every call on the other nodes is granted once");
    let own = starts_of(&name, &starts);
    check_time("the pause after the stop", gap(&own, stopped_at), Duration::from_millis(1500));
    workers[0].wait_for_reply("members", |members| !members.contains(&ids[2]));
    check_windows(&own);
    Some(reason)
}

#[test]
fn a_node_with_a_full_disk_stops_and_the_others_keep_serving() {
    let home = temporary_directory();
    let disk = temporary_directory();
    let Some(tool) = Tool::small_disk(disk.path(), 64) else { return };
    let (workers, ids) = cluster(home.path(), &tool, disk.path());
    // Each connection adds an entry to the log.
    let fill = |worker: &mut Worker| {
        (0..2000).for_each(|number| worker.send(&format!("load filler-{number} 1 60000 0 1")));
        Some(())
    };
    let reason = fail_disk_under_load(workers, &ids, false, fill).unwrap();
    // The file is the log, or the vote if an election comes first.
    let directory = disk.path().join("node-2/");
    assert!(reason.contains(&format!("cannot write {}", directory.display())), "{reason}");
    assert!(reason.contains("No space left on device"), "{reason}");
}

#[test]
fn a_node_with_failing_syncs_stops_and_is_marked_as_down_although_its_process_lives() {
    let home = temporary_directory();
    let (workers, ids) = cluster(home.path(), &Tool::none(), home.path());
    let Some(reason) = fail_disk_under_load(workers, &ids, true, |worker| fail_syncs(worker.pid()))
    else {
        return;
    };
    let log = home.path().join("node-2/log-");
    assert!(reason.contains(&format!("cannot sync {}", log.display())), "{reason}");
    assert!(reason.contains("Input/output error"), "{reason}");
}
