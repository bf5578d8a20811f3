//! Single rules of following limits.

use std::time::Duration;

use turnstile_engine::accounting::limiter::{Availability, Limiter};
use turnstile_engine::base::ignored::IgnoredReason;
use turnstile_engine::model::cost::{Cost, Dimension};
use turnstile_engine::model::follow::Source;
use turnstile_engine::model::invalid::InvalidInput;
use turnstile_engine::model::rate::{Niceness, RateLimit};
use turnstile_engine::model::reading::{Reading, ReadingOutcome, Renewal};
use turnstile_engine::model::scope::{Scope, Scoping};
use turnstile_engine::scheduling::shard::QueueReport;
use turnstile_engine::scheduling::throttle::{Blocker, CauseKind, Patience, Refusal};

use super::callers::{Callers, HOUR, MOMENT, SECOND, left, limits, until};
use super::{DAY, MINUTE};
use crate::support::owner::Owner;

#[test]
fn the_first_call_goes_alone_and_its_reading_sets_the_count_up_to_the_bound() {
    for (stated, size, expected) in
        [("10/1m:follow", 100, 98), ("10/1m:follow:up-to=30", 100, 30), ("10/1m:follow", 4, 4)]
    {
        let mut callers = Callers::new(stated);
        assert_eq!(callers.ask(200), 1);
        let Owner { shard, now, key, .. } = &callers.owner;
        let second = callers.acquires[1].request;
        let cause = shard.explain_with_cause(*now, key, second, None).unwrap().cause.unwrap();
        assert_eq!(cause.kind, CauseKind::Budget);
        assert_eq!(callers.answer(0, left(size - 1, size)), expected, "{stated}");
    }
}

#[test]
fn without_a_report_the_stated_count_applies_after_a_second() {
    let mut callers = Callers::new("10/1m:follow");
    assert_eq!([callers.ask(20), callers.wait(SECOND), callers.wait(30 * SECOND)], [1, 10, 10]);
}

#[test]
fn no_request_is_turned_away_by_a_count_that_the_first_reading_replaces() {
    let mut callers = Callers::new("10/1h:follow");
    callers.like.patience = Patience::MaxWait(callers.owner.now + MINUTE);
    callers.ask(50);
    assert_eq!(callers.answer(0, left(99, 100)), 50);
    callers.ask(60);
    assert_eq!(callers.refusals.len(), 10);
}

#[test]
pub(super) fn a_reading_counts_only_for_a_grant_of_this_owner_that_is_newer_than_the_last() {
    let mut callers = Callers::new("100/1m:follow");
    callers.ask(3);
    callers.answer(0, left(99, 100));
    callers.answer(2, left(97, 100));
    assert_eq!(
        [1, 2].map(|request| callers.outcome(request, left(0, 5))),
        [ReadingOutcome::Outdated; 2]
    );
    callers.ask(1);
    let tokens = Reading { dimension: Dimension::Tokens, ..left(0, 5) };
    assert_eq!(callers.outcome(3, tokens), ReadingOutcome::Ignored(IgnoredReason::Missing));
    callers.owner.fail_over();
    assert_eq!(callers.outcome(3, left(0, 5)), ReadingOutcome::UnknownPermit);
    assert_eq!((callers.stored().limit.get(), callers.stored().remaining), (100, Some(96)));
}

#[test]
fn a_new_owner_keeps_the_count_the_room_and_the_reset() {
    let after_failover = |remaining| {
        let mut callers = Callers::new("10/1h:follow:leave=0%");
        callers.ask(1);
        callers.answer(0, until(left(remaining, 100), 20 * MINUTE));
        callers.owner.fail_over();
        callers
    };
    assert_eq!(after_failover(30).ask(50), 31);
    let mut callers = after_failover(0);
    callers.ask(1);
    assert_eq!([callers.wait(19 * MINUTE), callers.wait(MINUTE + 3 * SECOND)], [1, 2]);
}

#[test]
fn a_restated_limit_keeps_its_budget() {
    let mut callers = Callers::new("10/1h:follow");
    callers.ask(50);
    assert_eq!(callers.answer(0, left(99, 100)), 50);
    callers.like.terms.limits = limits("20/1h:follow:leave=10%").unwrap();
    assert_eq!(callers.ask(50), 90);
}

#[test]
fn an_export_carries_the_budget() {
    for reading in
        [until(left(60, 100), HOUR), Reading { renewal: Renewal::Refill(None), ..left(60, 100) }]
    {
        let mut callers = Callers::new("10/24h:follow");
        callers.ask(30);
        callers.answer(0, reading);
        let now = callers.owner.ledger_now();
        let mut other = Limiter::default();
        other.import(&callers.in_ledger().export(now, Duration::ZERO), now);
        assert_eq!(other.budget_reports(now).next().unwrap().1, callers.stored());
        assert_eq!((callers.stored().remaining, other.available(now).units), (Some(31), 70));
    }
}

#[test]
fn no_reading_stops_a_connection_for_longer_than_max_pause() {
    let slow = Reading { renewal: Renewal::Refill(Some(300 * DAY)), ..left(0, 900) };
    for reading in [until(left(0, 900), 300 * DAY), left(0, 1), slow] {
        for stated in ["900/24h:follow", "900/24h:follow:pace", "900/24h:follow:token_bucket"] {
            let mut callers = Callers::new(stated);
            callers.like.terms.niceness = Niceness::new(1);
            callers.ask(5);
            assert_eq!(callers.answer(0, reading), 1);
            assert!(callers.wait(HOUR + SECOND) > 1, "{stated}, {reading:?}");
            assert!(callers.wait(HOUR + SECOND) > 2, "{stated}, {reading:?}");
            assert_eq!(callers.owner.replica.ledger.limit_violations(), 0);
        }
    }
}

/// A new owner may have copied the account before the last budget of the former one arrived.
#[test]
fn the_ledger_refuses_for_no_longer_than_max_pause_either() {
    let mut callers = Callers::new("900/24h:follow");
    callers.ask(1);
    callers.answer(0, left(0, 1));
    let now = callers.owner.ledger_now();
    let room = callers.in_ledger().check_for(now, Cost::ONE, Niceness::URGENT);
    assert!(matches!(room, Availability::NotBefore(at) if at <= now + HOUR), "{room:?}");
}

#[test]
fn an_estimate_takes_one_window_for_each_call_that_costs_more_than_the_count() {
    let mut callers = Callers::new("100/1m:follow");
    callers.like.terms.cost = Cost::of(30);
    callers.ask(5);
    callers.answer(0, left(0, 1));
    let Owner { shard, now, key, .. } = &callers.owner;
    let explained = shard.explain(*now, key, callers.acquires[4].request).unwrap();
    let wait = explained.explanation.estimated_wait.unwrap();
    assert!(3 * MINUTE < wait && wait < 5 * MINUTE, "{wait:?}");
    assert_eq!([callers.wait(3 * MINUTE + 30 * SECOND), callers.wait(MINUTE)], [4, 5]);
}

#[test]
fn a_cost_above_the_count_goes_alone_and_only_one_above_the_bound_is_refused() {
    let mut callers = Callers::new("10/1m:follow:up-to=50");
    callers.like.terms.cost = Cost::of(30);
    assert_eq!([callers.ask(2), callers.wait(30 * SECOND), callers.wait(31 * SECOND)], [1, 1, 2]);
    callers.like.terms.cost = Cost::of(51);
    callers.ask(1);
    assert!(matches!(callers.refusals[..], [Refusal::CostOverLimit { .. }]));
    assert_eq!(callers.owner.replica.ledger.limit_violations(), 0);
}

/// The first call was free, so the remainder would admit the second call.
#[test]
fn a_cost_above_the_count_is_told_when_up_to_has_capacity_for_it() {
    let mut callers = Callers::new("10/1m:follow:leave=0%:up-to=50");
    // The first reading shows that the remainder does not lag, so the later calls were free.
    for (number, (cost, remaining)) in [(1, 9), (1, 10), (30, 10)].into_iter().enumerate() {
        callers.like.terms.cost = Cost::of(cost);
        callers.ask(1);
        callers.answer(number, until(left(remaining, 10), MINUTE));
    }
    callers.like.patience = Patience::Never;
    assert_eq!(callers.ask(1), 3);
    let [Refusal::NotNow { retry_after, blocked_by, .. }] = &callers.refusals[..] else {
        panic!("{:?}", callers.refusals);
    };
    assert!(*retry_after > MINUTE - SECOND, "{retry_after:?}");
    assert!(matches!(blocked_by, Blocker::Limit { .. }), "{blocked_by:?}");
    callers.like.terms.cost = Cost::of(18);
    assert_eq!(callers.ask(1), 4);
}

/// Callers of a bucket that has grown while it was full. No call is reported, so each may arrive
/// half of the window late.
fn with_grown_bucket() -> Callers {
    let mut callers = Callers::new("1000/1m:token_bucket:follow:leave=0%:up-to=2000");
    callers.reports_starts = false;
    for (number, reading) in [left(1, 2), left(1_998, 2_000)].into_iter().enumerate() {
        assert_eq!(callers.ask(1), number + 1);
        callers.answer(number, reading);
    }
    callers
}

#[test]
fn a_full_bucket_that_grows_refills_while_its_calls_are_in_transit() {
    let mut callers = with_grown_bucket();
    assert_eq!([callers.ask(100), callers.wait(4 * SECOND)], [2, 102]);
}

#[test]
fn a_bucket_that_grows_and_shrinks_again_sends_a_probe_after_its_guard() {
    let mut callers = with_grown_bucket();
    assert_eq!([callers.ask(1), callers.wait(SECOND)], [2, 3]);
    let permit = (&callers.acquires[2], &callers.grants[&2]);
    callers.owner.observe(permit, vec![left(0, 2)], 5 * SECOND);
    callers.ask(1);
    assert!(callers.wait(40 * SECOND) > 3);
}

/// One token of GitHub has shown two counters in turn, and a reset that wobbles.
#[test]
fn alternating_counters_and_resets_stop_nothing_while_both_have_room() {
    let mut callers = Callers::new("5000/1h:follow");
    for call in 0..200_u32 {
        let number = callers.ask(1) - 1;
        assert_eq!(number, callers.acquires.len() - 1);
        let (remaining, reset) = if call % 2 == 0 { (4_900, 50) } else { (400, 10) };
        callers.answer(
            number,
            until(left(remaining - call, 5_000), reset * MINUTE + call % 3 * SECOND),
        );
    }
}

#[test]
fn the_first_call_after_a_reset_goes_alone_even_without_a_gap() {
    let mut callers = Callers::new("100/1h:follow:leave=0%");
    callers.ask(10);
    assert_eq!(callers.answer(0, until(left(0, 100), SECOND)), 1);
    while callers.wait(MOMENT) == 1 {}
    assert_eq!([callers.wait(SECOND / 2), callers.answer(1, left(3, 100))], [2, 5]);
}

#[test]
fn a_probe_that_is_given_back_leaves_its_turn_to_the_next_call() {
    let mut callers = Callers::new("10/1m:follow");
    callers.ask(5);
    callers.owner.return_unused(&callers.acquires[0], &callers.grants[&0]);
    assert_eq!(callers.wait(MOMENT), 2);
}

#[test]
fn a_reading_that_fits_several_budgets_needs_their_names() {
    let refused = limits("190/10s:follow, 625000/25h:follow=hubspot-daily");
    assert!(matches!(refused, Err(InvalidInput::AmbiguousFollow { .. })));
    limits("190/10s:follow=hubspot, 625000/25h:follow=hubspot-daily, 9/1m:tokens:follow").unwrap();
    for (of_scope, outcome) in [
        ("5/1s:follow", ReadingOutcome::Ignored(IgnoredReason::Ambiguous)),
        ("5/1s:follow=shopify", ReadingOutcome::Used),
    ] {
        let mut callers = Callers::new("10/1m:follow");
        let scope = Scope::new("shop", [of_scope.parse::<RateLimit>().unwrap()]).unwrap();
        callers.like.terms.scoping = Scoping::new(vec![scope], None).unwrap();
        callers.ask(1);
        assert_eq!(callers.outcome(0, left(1, 2)), outcome);
    }
}

#[test]
fn a_count_that_rises_shortens_the_turn_that_the_last_call_has_taken() {
    for (stated, cost, size, seconds) in [
        ("10/1h:follow:pace", 1, 360, 10),
        ("10/1h:follow:pace:up-to=180", 1, 360, 20),
        ("5000/1h:follow:pace", 10_000, 500_000, 72),
    ] {
        let mut callers = Callers::new(stated);
        callers.like.terms.niceness = Niceness::new(1);
        callers.like.terms.cost = Cost::of(cost.into());
        callers.ask(2);
        callers.answer(0, until(left(size - cost, size), HOUR));
        let granted = [(seconds - 1) * SECOND, SECOND].map(|span| callers.wait(span));
        assert_eq!(granted, [1, 2], "{stated}");
    }
}

#[test]
fn a_try_behind_a_probe_is_told_its_account_and_a_time_to_wait() {
    for (stated, of_scope) in [("100/1h:follow", None), ("900/1h", Some("100/1h:follow"))] {
        let mut callers = Callers::new(stated);
        let scope =
            of_scope.map(|limit| Scope::new("a", [limit.parse::<RateLimit>().unwrap()]).unwrap());
        callers.like.terms.scoping = Scoping::new(Vec::from_iter(scope), None).unwrap();
        callers.like.patience = Patience::Never;
        assert_eq!([callers.ask(1), callers.ask(1)], [1, 1]);
        let [Refusal::NotNow { retry_after, scope, blocked_by: Blocker::Queue }] =
            &callers.refusals[..]
        else {
            panic!("{:?}", callers.refusals);
        };
        assert_eq!((*retry_after, scope.is_some()), (5 * MOMENT, of_scope.is_some()));
    }
}

#[test]
fn a_job_that_is_deferred_behind_a_probe_is_told_a_time_to_wait() {
    let mut callers = Callers::new("100/1h:follow");
    callers.ask(1);
    callers.like.patience = Patience::Defer(callers.owner.now);
    callers.ask(1);
    callers.wait(SECOND / 2);
    let [Refusal::Deferred { retry_after, .. }] = &callers.refusals[..] else {
        panic!("{:?}", callers.refusals)
    };
    assert_eq!(*retry_after, 5 * MOMENT);
}

#[test]
fn free_calls_exceed_the_count_but_not_up_to_nor_a_lagging_remainder() {
    for (stated, source, expected) in [
        ("10/1h:follow", Source::Common, 50),
        ("10/1h:follow:up-to=25", Source::Common, 25),
        ("10/1h:follow:up-to=10", Source::Common, 10),
        ("10/1h:follow", Source::Salesforce, 10),
    ] {
        let mut callers = Callers::new(stated);
        for number in 0..50 {
            if callers.ask(1) > number {
                callers.answer(number, Reading { source: Some(source), ..left(9, 10) });
            }
        }
        assert_eq!(callers.grants.len(), expected, "{stated}, {source}");
        assert_eq!(callers.owner.replica.ledger.limit_violations(), 0);
    }
}

#[test]
pub(super) fn a_remainder_that_lags_admits_no_call_beyond_the_size() {
    for (stated, has_reset) in [(40, true), (40, false), (10, true), (10, false)] {
        for calls_per_second in [1, 2, 10, 50] {
            let mut callers = Callers::new(&format!("{stated}/1h:follow:leave=0%"));
            let gap = SECOND / calls_per_second;
            for number in 0..60 {
                let index = usize::try_from(number).unwrap();
                if callers.ask(1) > index {
                    // The remainder lacks the calls of the last second, including this call.
                    let counted = (number + 1_u32).saturating_sub(calls_per_second);
                    let reading = left(40_u32.saturating_sub(counted), 40);
                    let reset = HOUR - gap * number;
                    callers.answer(index, if has_reset { until(reading, reset) } else { reading });
                }
                callers.wait(gap);
            }
            let case = format!("{stated} stated, {calls_per_second} a second, reset: {has_reset}");
            assert_eq!(callers.grants.len(), 40, "{case}");
        }
    }
}

#[test]
fn calls_that_are_open_together_do_not_hide_what_others_have_spent() {
    // Others have spent 10 of 40. The call that is answered is the first to reach the platform.
    for (in_turn, answered) in [(28, 29), (1, 1), (1, 29)] {
        let mut callers = Callers::new("10/1h:follow:leave=0%");
        for number in 0..in_turn {
            callers.ask(1);
            callers.answer(number as usize, until(left(29 - number, 40), HOUR));
        }
        assert_eq!(callers.ask(40), 30);
        let reading = until(left(29 - in_turn, 40), HOUR);
        assert_eq!(callers.answer(answered, reading), 30, "call {answered} after {in_turn}");
    }
}

#[test]
fn a_first_reading_within_a_burst_frees_no_more_than_it_shows() {
    // Others have spent 10 of 40. The probe is slow, so the stated count goes without a reading.
    let mut callers = Callers::new("20/1h:follow:leave=0%");
    assert_eq!([callers.ask(60), callers.wait(2 * SECOND)], [1, 20]);
    // The reading may lack the probe.
    assert_eq!(callers.answer(1, until(left(28, 40), HOUR)), 29);
}

#[test]
fn a_remainder_that_lags_does_not_hide_what_others_have_spent() {
    // Others have spent 10 of 40, and the platform counts each call a second late.
    for failover_after in [None, Some(0), Some(4), Some(12), Some(28)] {
        let mut callers = Callers::new("10/1h:follow:leave=0%");
        for number in 0..30_u32 {
            callers.ask(1);
            let counted = 10 + (number + 1).saturating_sub(10);
            callers.answer(number as usize, until(left(40 - counted, 40), HOUR));
            if failover_after == Some(number) {
                callers.owner.fail_over();
            }
            callers.wait(SECOND / 10 - 2 * MOMENT);
        }
        // The first reading looks as if others had spent 9.
        assert_eq!(callers.ask(20), 31, "failover after {failover_after:?}");
    }
}

#[test]
fn a_remainder_that_lags_does_not_free_the_unread_calls_of_a_previous_owner() {
    let mut callers = Callers::new("40/1h:follow:leave=0%");
    callers.ask(1);
    callers.wait(2 * SECOND);
    assert_eq!(callers.ask(29), 30);
    callers.owner.fail_over();
    assert_eq!(callers.ask(1), 31);
    // The platform has counted only the probe so far.
    callers.answer(30, until(left(39, 40), HOUR));
    assert_eq!(callers.ask(40), 40);
}

#[test]
fn what_others_have_spent_is_free_after_a_window_of_steady_calls() {
    let mut callers = Callers::new("40/10s:follow:leave=0%");
    callers.ask(1);
    callers.answer(0, left(29, 40));
    // Two calls a second. The calls of the other program leave the window after the first reading.
    for number in 1..30_u32 {
        callers.wait(SECOND / 2);
        callers.ask(1);
        callers.answer(number as usize, left(40 - (number + 1).min(20), 40));
    }
    assert_eq!(callers.ask(40), 50);
}

#[test]
fn the_platform_s_reset_opens_a_full_window_also_for_a_new_owner() {
    let mut callers = Callers::new("10/1h:follow");
    callers.ask(10);
    callers.answer(0, until(left(9, 10), MINUTE));
    callers.owner.fail_over();
    assert_eq!([callers.ask(30), callers.wait(MINUTE), callers.wait(5 * SECOND)], [10, 10, 11]);
    assert_eq!(callers.answer(10, until(left(9, 10), HOUR)), 20);
}

#[test]
fn only_a_shared_budget_gets_an_opening_probe_after_a_silence() {
    for (remaining, expected) in [(99, 11), (50, 2)] {
        let mut callers = Callers::new("100/1h:follow");
        callers.ask(1);
        callers.answer(0, until(left(remaining, 100), HOUR));
        callers.wait(5 * MINUTE);
        assert_eq!(callers.ask(10), expected);
    }
}

#[test]
fn an_imported_full_budget_gets_a_probe_unless_its_reading_was_empty() {
    for remaining in [0, 10] {
        let mut callers = Callers::new("100/1h:follow");
        callers.ask(20);
        callers.answer(0, until(left(remaining, 100), HOUR));
        let now = callers.owner.ledger_now();
        let mut imported = Limiter::default();
        imported.import(&callers.in_ledger().export(now, Duration::ZERO), now);
        let wait = QueueReport::resting(&imported, now, None).next_slot.unwrap();
        assert_eq!(wait < 4 * MINUTE, remaining > 0, "{wait:?}");
    }
}

#[test]
fn a_refusal_has_the_stated_limit_and_the_count_in_force() {
    let mut callers = Callers::new("10/1h:follow");
    callers.ask(30);
    callers.answer(0, left(29, 30));
    callers.like.patience = Patience::Never;
    callers.ask(1);
    let [Refusal::NotNow { blocked_by: Blocker::Limit { limit, .. }, .. }] = callers.refusals[..]
    else {
        panic!("{:?}", callers.refusals)
    };
    assert!(callers.like.terms.limits.contains(&limit));
    assert_eq!(limit.to_string(), "30 per 3600s following the platform (stated as 10)");
}

#[test]
fn neither_tokens_nor_a_bucket_that_is_always_full_admit_calls_beyond_the_count() {
    for (stated, reading) in [
        ("10/1h:tokens:follow", Reading { dimension: Dimension::Tokens, ..left(9, 10) }),
        ("10/1h:follow", Reading { renewal: Renewal::Refill(None), ..left(10, 10) }),
    ] {
        let mut callers = Callers::new(stated);
        callers.like.terms.cost = Cost::ONE.with_tokens(1);
        for number in 0..10 {
            callers.ask(1);
            callers.answer(number, reading);
        }
        assert_eq!(callers.ask(1), 10, "{stated}");
    }
}
