//! How long a fleet of four pods takes to heal when two of its voters die.

use rand::SeedableRng as _;
use rand::rngs::StdRng;

use super::faults::Fault;
use super::fleet::Fleet;
use crate::sim::clock::{Moment, SECOND};

/// What the survivors see of the dead pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Dead {
    Refuse,
    Silent,
    SilentAndListed,
}

/// The time from the kill to the first entry of the heir. New pods start within 5 s.
fn healing_time(seed: u64, ttl: Moment, dead: Dead) -> Moment {
    let mut fleet = Fleet::with(StdRng::seed_from_u64(seed), 4, ttl);
    fleet.pods.iter_mut().for_each(|pod| pod.heals = true);
    fleet.deleted_refuse = dead == Dead::Refuse;
    fleet.settle().unwrap();
    fleet.pass(ttl + 4 * SECOND).unwrap();
    let killed_at = fleet.now;
    let fault = if dead == Dead::SilentAndListed { Fault::KillMachine } else { Fault::KillVoters };
    for voter in fleet.voters().iter().take(2) {
        fleet.strike(fault, voter, Moment::MAX, true);
    }
    fleet.tick().unwrap();
    fleet.settle().unwrap();
    assert_eq!(fleet.clusters.len(), 2, "seed {seed} needs more than one heir");
    assert!(fleet.clusters[1].ledger.policies().iter().count() > 0);
    fleet.now - killed_at
}

#[test]
fn two_dead_voters_of_three_are_replaced_in_time() {
    // What the survivors see -> so many seconds, and so many times to live
    for (dead, seconds, ttls) in
        [(Dead::Refuse, 18, 1), (Dead::Silent, 20, 2), (Dead::SilentAndListed, 20, 3)]
    {
        for ttl in [0, 1, 5, 30].map(|seconds| seconds * SECOND) {
            let slowest = (1..=10).map(|seed| healing_time(seed, ttl, dead)).max().unwrap();
            println!("{dead:?}, TTL {} s: {:.2} s", ttl / SECOND, slowest as f64 / SECOND as f64);
            assert!(slowest <= seconds * SECOND + ttls * ttl);
        }
    }
}
