//! I3: requests of one niceness and one tenant are granted in arrival order, by the owner's own
//! numbers.

use turnstile_engine::model::scope::{Scoping, Tenant};

use super::priority::{describe, passed_over};
use crate::sim::recorder::RecordedGrant;
use crate::sim::world::World;

pub fn check(world: &World) -> Option<String> {
    world.recorder.connections.iter().find_map(|history| {
        let pair = passed_over(&history.grants, |waiter, other| {
            waiter.grant.niceness == other.grant.niceness
                && tenant(waiter) == tenant(other)
                && waiter.grant.arrival < other.grant.arrival
        })?;
        Some(describe(history, pair))
    })
}

fn tenant(granted: &RecordedGrant) -> Option<&Tenant> {
    granted.scoping.as_ref().and_then(Scoping::tenant)
}
