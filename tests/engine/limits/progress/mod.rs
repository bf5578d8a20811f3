//! Progress: if a waiting request fits all of its limits, and no request that ranks before it needs
//! that room, it is granted.
//!
//! `specification`, `account` and `budget` state the rules for all features. `script` draws
//! scenarios, `engine` plays them against a real shard and ledger, and `comparison` demands the same
//! grants of both. `features` counts what has met. `combinations` has cases with known answers.

mod account;
mod budget;
mod combinations;
mod comparison;
mod engine;
mod features;
mod script;
mod specification;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use turnstile_engine::accounting::ledger::Adjustment;
use turnstile_engine::model::rate::RateLimit;

use self::comparison::Comparison;
use self::engine::{Answer, Engine, Event, Kind, Neutral};
use self::features::{Features, rarest_pair};
use self::script::{CONNECTION, Script, Step};
use crate::support::seeds::{env_number, on_all_cores, silently};

/// Estimates may differ by this much, because stamps and starts are rounded.
const TOLERANCE: Duration = Duration::from_micros(200);

const SHORT_SEEDS: u64 = 600;

/// Runs a check on the scenario of each seed. Shrinks and prints the first one that fails.
fn check_all<T: Send>(check: impl Fn(&Script) -> T + Sync) -> Vec<T> {
    check_seeds(SHORT_SEEDS, check)
}

/// Like [`check_all`], with `short` seeds in the short test.
fn check_seeds<T: Send>(short: u64, check: impl Fn(&Script) -> T + Sync) -> Vec<T> {
    let count = env_number("TURNSTILE_TEST_SEEDS").unwrap_or(short);
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(1);
    let attempt = |script: &Script| catch_unwind(AssertUnwindSafe(|| check(script))).ok();
    let results = silently(|| {
        on_all_cores(first..first + count, |seed| attempt(&Script::with_partial_policies(seed)))
    });
    let failed: Vec<_> = (first..)
        .zip(&results)
        .filter(|result| result.1.is_none())
        .map(|result| result.0)
        .collect();
    if let Some(&seed) = failed.first() {
        let mut script = Script::with_partial_policies(seed);
        for index in (0..script.steps.len()).rev().cycle().take(3 * script.steps.len()) {
            let mut smaller = script.clone();
            smaller.steps.extract_if(index.min(script.steps.len()).., |_| true).next();
            if silently(|| attempt(&smaller).is_none()) {
                script = smaller;
            }
        }
        println!(
            "{} of {count} seeds fail: {:?}\n{script}",
            failed.len(),
            &failed[..failed.len().min(100)]
        );
        check(&script);
    }
    results.into_iter().map(Option::unwrap).collect()
}

/// Takes out what is not immediate even if commits are: see `comparison`.
fn exact(script: &Script) -> Script {
    script.without_buckets(if script.limits_concurrency() { CONNECTION } else { 0 })
}

#[test]
fn the_engine_grants_what_the_specification_grants() {
    let scenarios: Vec<Features> = check_all(|script| Comparison::play(&exact(script), 0).features);
    let (count, pair) = rarest_pair(&scenarios);
    println!("{} scenarios agree. The rarest pair, {pair:?}, is in {count}", scenarios.len());
    assert!(count >= scenarios.len() / 50, "only {count} scenarios have {pair:?}");
}

/// Whether the engine and the specification differ in one of the scenarios of the short test.
#[cfg(feature = "planted-faults")]
pub(super) fn finds_fault() -> bool {
    let play = |seed| drop(Comparison::play(&exact(&Script::with_partial_policies(seed)), 0));
    silently(|| (1..=SHORT_SEEDS).any(|seed| catch_unwind(|| play(seed)).is_err()))
}

/// The remainder has capacity for a call that costs more than the count, but `up_to` has not.
#[test]
fn an_owner_does_not_keep_proposing_a_call_beyond_up_to() {
    Comparison::play(&exact(&Script::of(23_777)), 0);
}

/// A call that costs more than a count of tokens is next to a call without tokens.
#[test]
fn a_call_that_must_be_charged_alone_changes_no_order() {
    for seed in [3_291, 14_948, 20_579, 27_398] {
        Comparison::play(&exact(&Script::of(seed)), 0);
    }
}

#[test]
fn a_slot_from_before_a_reset_adds_nothing_to_a_later_reading() {
    Comparison::play(&exact(&Script::of(52_051)), 0);
}

#[test]
fn a_reading_also_sets_the_pace_of_a_limit_that_an_operator_has_replaced() {
    Comparison::play(&exact(&Script::of(91_248)), 0);
}

/// Together, the requests at a gate need more than the whole bucket.
#[test]
fn a_gate_wakes_when_the_reading_of_a_bucket_expires() {
    Comparison::play(&exact(&Script::of(91_258)), 0);
}

#[test]
fn a_pace_is_checked_again_at_the_reset_of_a_shared_budget() {
    Comparison::play(&exact(&Script::of(80_809)), 0);
}

#[test]
fn slow_commits_only_delay_grants() {
    check_all(|script| drop(Comparison::play(script, 1 + u32::from(script.steps.len() % 2 == 0))));
}

#[test]
fn neutral_changes_change_no_grant_no_order_and_no_estimate() {
    use Neutral::{
        LimitsInAScope, MillionPlaces, OneFairnessKey, ScopeWithoutLimits, ScopesInReverse,
    };

    // Each seed is played up to eight times.
    check_seeds(150, |script| {
        check_neutral(&exact(script), &[OneFairnessKey, ScopeWithoutLimits, ScopesInReverse]);
        let has_buckets =
            script.limits[CONNECTION].iter().any(|limit| limit.algorithm().is_bucket());
        if !has_buckets {
            check_neutral(&script.without_buckets(CONNECTION), &[MillionPlaces]);
        }
        if !has_buckets || !script.limits[CONNECTION].iter().any(RateLimit::is_concurrent) {
            // Beside other scopes, it matters which of them a request waits for first.
            check_neutral(&script.without_scopes(), &[LimitsInAScope]);
        }
    });
}

#[test]
fn the_first_request_with_a_scope_or_a_tenant_counts_those_that_wait_already() {
    for seed in [27_498, 31_444, 47_063] {
        check_neutral(&exact(&Script::of(seed)), &[Neutral::OneFairnessKey]);
    }
    check_neutral(&Script::of(41_482).without_scopes(), &[Neutral::LimitsInAScope]);
}

#[test]
fn equal_waits_for_concurrency_slots_give_one_estimate_in_any_order_of_the_scopes() {
    for seed in [21_201, 22_947] {
        check_neutral(&exact(&Script::of(seed)), &[Neutral::ScopesInReverse]);
    }
}

/// In a scope, the heads of other scopes would pass those that wait for a probe.
#[test]
fn a_platform_that_reports_the_stated_limit_changes_no_grant_no_order_and_no_estimate() {
    check_all(check_following_itself);
}

/// In these scenarios, a slot is given back after the period of its quota has ended.
#[test]
fn a_refund_from_the_previous_period_is_not_taken_for_the_use_of_other_programs() {
    for seed in [50_631, 58_707, 94_432] {
        check_following_itself(&Script::of(seed));
    }
}

fn check_following_itself(script: &Script) {
    // A pace spreads the room until the reset, so it notices a call that may have been
    // overtaken, and a reset that is a nanosecond after the end of the period.
    if !script.is_following() && !script.has_paced_quota() {
        let mut plain = exact(script).without_scopes();
        // The platform keeps its limits.
        plain.steps.retain(|step| !matches!(step, Step::Limit(..) | Step::PartialLimit(..)));
        check_neutral(&plain, &[Neutral::FollowingItself]);
    }
}

fn check_neutral(script: &Script, changes: &[Neutral]) {
    let Comparison { history, engine: unchanged, .. } = Comparison::play(script, 0);
    let decision = |&(number, kind, _): &Answer| (number, kind);
    let is_close = |(one, other): (&Answer, &Answer)| one.2.abs_diff(other.2) <= TOLERANCE;
    for &change in changes {
        let mut engine = Engine::new(&script.limits, Some(change));
        let mut lost_holds = Vec::new();
        for (event, expected) in &history {
            // A reset drops the added concurrency slots, and a lost hold is renewed in no scope.
            match event {
                Event::Adjust(CONNECTION, Adjustment::Reset(()))
                    if change == Neutral::MillionPlaces && script.limits_concurrency() =>
                {
                    lost_holds = engine.grants.keys().copied().collect();
                }
                Event::Renew(number) if lost_holds.contains(number) => break,
                _ => {}
            }
            let deferrals = engine.blockers.len();
            let answers = engine.perform(event);
            let decides_alike = answers.iter().map(decision).eq(expected.iter().map(decision));
            let estimates_alike = answers.iter().zip(expected).all(is_close);
            // A start with a place is rounded, which can swap two waits that end in the same tick.
            // The first one's estimate counts the other, and later steps depend on that.
            let waits_tie = matches!(event, Event::Time(_))
                && answers.iter().filter(|(_, kind, _)| *kind != Kind::Granted).count() > 1;
            // It can also swap two accounts that defer a request for equally long. Later estimates
            // count the ticket in only one of these accounts.
            let accounts_tie = !unchanged.blockers.starts_with(&engine.blockers[..deferrals]);
            let is_tie = change == Neutral::MillionPlaces && (waits_tie || accounts_tie);
            if decides_alike && !estimates_alike && is_tie {
                break;
            }
            assert!(
                decides_alike && estimates_alike,
                "{change:?} answers {event:?} with {answers:?}, not with {expected:?}"
            );
        }
    }
}
