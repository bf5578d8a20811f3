//! Slow disks on all nodes: everything takes longer, and all guarantees hold.

use std::time::Instant;

use crate::checks::{COUNT, WINDOW, check_windows, cluster_with_tools, collect_all, starts_of};
use crate::support::{Tool, temporary_directory};

/// Delay of each sync.
const SYNC_MICROS: u32 = 200_000;

#[test]
fn a_cluster_with_slow_disks_grants_every_call_within_its_limits() {
    const CALLS: usize = 10;
    let Some(tool) = Tool::slow_syncs(SYNC_MICROS) else { return };
    let home = temporary_directory();
    let began = Instant::now();
    let (mut workers, ..) = cluster_with_tools(&[tool.clone(), tool.clone(), tool], home.path());
    println!("serving after {:?}", began.elapsed());
    // Several connections, so that each node owns one and each has callers on other nodes.
    let names = ["slow-0", "slow-1", "slow-2", "slow-3"];
    for worker in &mut workers {
        for name in names {
            worker.send(&format!("load {name} {COUNT} {} 0 {CALLS}", WINDOW.as_millis()));
        }
    }
    let total = workers.len() * names.len() * CALLS;
    let mut starts = Vec::new();
    collect_all(&workers, &mut starts, total);
    for name in names {
        let own = starts_of(name, &starts);
        check_windows(&own);
    }
}
