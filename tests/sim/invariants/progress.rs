//! Progress: once the faults are over, every job gets its slot, and no caller waits for long beside
//! free places.

use crate::sim::clock::{Moment, SECOND};
use crate::sim::jobs::INTERVAL;
use crate::sim::world::World;

/// How long the cluster may take to recover from the last fault.
const RECOVERY: Moment = 10 * SECOND;

/// Holders of tickets and a pace may keep a place free for a part of this time.
const LONGEST_IDLE: Moment = 4 * SECOND;

pub fn check(world: &World) -> Option<String> {
    let starved = world.calls.iter().find(|call| call.is_unfinished_job());
    starved.map(|call| format!("a job is never granted: {call:?}")).or_else(|| {
        let samples = usize::try_from(LONGEST_IDLE / INTERVAL).unwrap() + 1;
        world.recorder.idle_places.windows(samples).find_map(|idle| {
            let ((from, before), (until, after)) = (idle[0], idle[samples - 1]);
            let is_calm = before == after && from > world.scenario.fault_period + RECOVERY;
            (is_calm && until - from == LONGEST_IDLE).then(|| {
                format!("a caller waited from {from} to {until} ns, and all places were free")
            })
        })
    })
}
