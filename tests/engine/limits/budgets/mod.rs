//! Limits that follow a platform which other programs use too, with a real shard and ledger.
//!
//! `platform` counts calls as vendors do, `run` works off a backlog against it, and `cases` and
//! `attribution` have single rules with known answers. `never_worse` compares `follow` with the
//! fixed limit on `generated` platforms.

mod attribution;
mod callers;
mod cases;
mod generated;
mod never_worse;
mod platform;
mod run;

use std::time::Duration;

use self::platform::Shape;
use self::run::{Outcome, Scenario};
use crate::support::seeds::on_all_cores;

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);

/// A plan of 600 calls a minute, for 64 callers alone.
const ALONE: Scenario = Scenario {
    limit: "600/60s:follow:leave=0%",
    shape: Shape::Bucket,
    size: 600,
    window: MINUTE,
    others_percent: 0,
    callers: 64,
    response_time: Duration::from_millis(200),
};
const SHARED: Scenario = Scenario { limit: "600/60s:follow", others_percent: 30, ..ALONE };

/// Responses take long, so many calls are granted after each reading's own. What is left to others
/// covers their calls in that time.
const SLOW: Scenario = Scenario {
    limit: "300/60s:follow:leave=20%",
    callers: 300,
    response_time: Duration::from_secs(20),
    ..SHARED
};

/// A thousand callers start together.
const CROWD: Scenario = Scenario {
    limit: "3000/60s:follow:leave=35%",
    shape: Shape::Fixed,
    size: 3_000,
    callers: 1_000,
    ..SHARED
};

impl Outcome {
    /// Whether so many calls in a thousand are used, and at most 0.5 % of ours and 1 % of the others'
    /// are refused.
    const fn reaches(&self, used: u64) -> bool {
        self.used >= used && self.ours_refused <= 5 && self.others_refused <= 10
    }
}

#[test]
fn a_backlog_uses_what_the_platform_has_and_leaves_others_theirs() {
    let mut rows = vec![
        (SHARED, 950),
        (Scenario { limit: "600/60s:token_bucket:follow", ..SHARED }, 950),
        (Scenario { limit: "600/60s:follow:pace", shape: Shape::Fixed, ..SHARED }, 950),
        (SLOW, 900),
        (CROWD, 800),
    ];
    let limit = "15000/24h:follow:leave=5%:pace";
    let shape = Shape::Rolling;
    rows.push((Scenario { limit, shape, size: 3_000, window: DAY, ..SHARED }, 900));
    for shape in [Shape::Bucket, Shape::Fixed, Shape::Rolling] {
        let limits = ["40/60s:follow:leave=0%", "1200/60s:follow:leave=0%", ALONE.limit];
        rows.extend(limits.map(|limit| (Scenario { limit, shape, ..ALONE }, 950)));
    }
    let outcomes =
        on_all_cores(0..rows.len() as u64, |row| rows[usize::try_from(row).unwrap()].0.run(row));
    let mut missed = 0;
    for ((scenario, used), outcome) in rows.iter().zip(&outcomes) {
        println!("{:?} of {}, {}: {outcome:?}", scenario.shape, scenario.size, scenario.limit);
        missed += usize::from(!outcome.reaches(*used));
    }
    assert_eq!(missed, 0);
}

/// `make test SUITE=planted` runs it, alone in its process.
#[test]
#[cfg(feature = "planted-faults")]
fn every_planted_fault_of_budgets_is_found() {
    use turnstile_engine::base::fault::Fault;

    // Only the opening probe keeps the first burst within a plan that is smaller than stated.
    let small_plan = Scenario { size: 600, ..CROWD };
    let sound = small_plan.run(1);
    assert!(sound.reaches(800), "{sound:?}");

    // A backlog reaches its targets even with a stale reading, and its platform never lags.
    let cases: [(Fault, fn()); 2] = [
        (
            Fault::StaleReadingUsed,
            cases::a_reading_counts_only_for_a_grant_of_this_owner_that_is_newer_than_the_last,
        ),
        (Fault::LagIgnored, cases::a_remainder_that_lags_admits_no_call_beyond_the_size),
    ];
    for (fault, case) in cases {
        fault.plant();
        let result = crate::support::seeds::silently(|| std::panic::catch_unwind(case));
        assert!(result.is_err(), "{fault:?} is not found");
    }

    for (fault, scenario, used) in [
        (Fault::LaterCallsForgotten, SLOW, 900),
        (Fault::OvertakingIgnored, CROWD, 800),
        (Fault::NoProbe, small_plan, 800),
    ] {
        fault.plant();
        let outcome = scenario.run(1);
        println!("{fault:?}: {outcome:?}");
        assert!(!outcome.reaches(used), "{fault:?} is not found");
    }
}
