//! Callers that compute their counts state more limits than a connection can hold, so the ledger
//! merges some. No stated count may end early, and a low count must not outlast its window.

use std::ops::Range;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::model::rate::Limits;

use crate::support::owner::{Owner, exact_limit, request};

const SEEDS: u64 = 20;
const CALLS: usize = 400;

/// A window has [`CALLS_PER_WINDOW`] calls, so even a low count grants each call immediately.
const WINDOW: Duration = Duration::from_millis(1_975);
const GAP: Duration = Duration::from_millis(50);
const CALLS_PER_WINDOW: usize = 40;

const USUAL_COUNTS: Range<u32> = 400..600;
const LOW_COUNTS: Range<u32> = 50..100;

/// Returns how the count in force differs from those that callers have stated, if it does.
fn wrong_count(seed: u64) -> Option<String> {
    let random = &mut StdRng::seed_from_u64(seed);
    let mut owner = Owner::new();
    let mut stated = Vec::new();
    (0..CALLS).find_map(|call| {
        let counts = if random.random_ratio(1, 80) { LOW_COUNTS } else { USUAL_COUNTS };
        stated.push(random.random_range(counts));
        owner.acquire(request(call, &Limits::from(exact_limit(stated[call], WINDOW)), None));
        let next_call_at = owner.now + GAP;
        while owner.step(next_call_at) {}

        let limiter = owner.replica.ledger.limiter(&owner.key).unwrap();
        let in_force = limiter.limits().map(|limit| limit.request_count().get()).min().unwrap();
        let lowest = *stated.iter().rev().take(CALLS_PER_WINDOW).min().unwrap();
        let is_right = in_force <= lowest
            && USUAL_COUNTS.contains(&in_force) == USUAL_COUNTS.contains(&lowest);
        (!is_right).then(|| format!("seed {seed}, call {call}: {in_force} instead of {lowest}"))
    })
}

#[test]
fn no_count_ends_early_and_no_low_count_outlasts_its_window() {
    assert_eq!((0..SEEDS).find_map(wrong_count), None);
}

#[cfg(feature = "planted-faults")]
pub(super) fn finds_fault() -> bool {
    (0..SEEDS).find_map(wrong_count).is_some()
}
