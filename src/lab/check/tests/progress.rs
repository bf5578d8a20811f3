//! Histories in which requests wait long, with and without a reason.

use super::kinds::{call, daily, in_scope, judged, places, with};
use super::*;

fn stalls(requests: &[Vec<String>]) -> u64 {
    judged(requests).count("progress")
}

/// A request that waits until its caller gives up.
fn waiter(request: u64, fields: &Value, from: u64, until: u64) -> Vec<String> {
    vec![with(&enqueue(request, 0, from), fields), left(request, until)]
}

fn and(fields: &Value, name: &str, value: impl Into<Value>) -> Value {
    let mut fields = fields.clone();
    fields[name] = value.into();
    fields
}

/// A request that is deferred at each of these times, and is due ten seconds later.
fn deferred(request: u64, fields: &Value, times: &[u64]) -> Vec<String> {
    let visit = |(attempt, at): (u32, &u64)| {
        let enqueue = enqueue_attempt(request, attempt, 0, *at, None).to_string();
        let deferral = json!({"attempt": attempt, "retry_after_seconds": 10});
        [
            with(&enqueue, &and(fields, "ticket", attempt > 0)),
            with(&event("defer", request, at + 1), &deferral),
        ]
    };
    (0..).zip(times).flat_map(visit).collect()
}

#[test]
fn a_place_that_stays_unused_after_its_call_is_a_stall() {
    for fields in [places(1), in_scope("a", &places(1))] {
        let backlog = |first_ends| {
            let waiting = (2..50).flat_map(|request| waiter(request, &fields, 0, 30_000));
            judged(&[call(1, &fields, [0, 5, first_ends]), waiting.collect()])
        };
        assert_eq!(backlog(25_000).outcome(), Outcome::Holds, "{}", backlog(25_000));
        let stalled = backlog(1_000);
        assert_eq!((stalled.outcome(), stalled.count("progress")), (Outcome::Violated, 1));
        assert!(stalled.to_string().contains("waited for 28.5 s although"), "{stalled}");
    }
}

#[test]
fn a_queue_that_moves_has_no_stall_however_much_room_there_is() {
    let served_every = |millis: u64| {
        let calls = (0..9).map(|number| call(number, &places(100), [0, number * millis, 99_000]));
        stalls(&calls.collect::<Vec<_>>())
    };
    assert_eq!([served_every(5_000), served_every(5_001)], [0, 1]);
}

#[test]
fn a_place_may_stay_taken_if_its_hold_was_lost_or_its_caller_vanished() {
    let behind = |first: &[String], at| stalls(&[first.to_vec(), call(9, &places(1), [9, at, at])]);
    let mut first = call(1, &places(1), [0, 5, 1_000]);
    assert_eq!(behind(&first[..2], 500_000), 0);
    let vanished = [first.clone(), waiter(2, &places(1), 0, 1_000)].concat();
    assert_eq!([behind(&vanished, 36_000), behind(&vanished, 37_000)], [0, 1]);
    first[2] = with(&first[2], &json!({"hold_lost": true}));
    assert_eq!([behind(&first, 36_000), behind(&first, 37_000)], [0, 1]);
}

#[test]
fn a_used_quota_excuses_a_wait_until_its_period_ends() {
    let second_at =
        |count, at| stalls(&[call(1, &daily(count), [0; 3]), call(2, &daily(count), [0, at, at])]);
    assert_eq!([second_at(1, 107_000), second_at(1, 109_000)], [0, 1]);
    assert_eq!(second_at(2, 50_000), 1);
}

#[test]
fn windows_and_buckets_excuse_a_wait_until_they_have_room() {
    for algorithm in ["sliding_window", "token_bucket"] {
        let limit = json!({"requests": 1, "window_seconds": 20, "algorithm": algorithm});
        let fields = json!({"limits": [limit]});
        let second_at = |at| stalls(&[call(1, &fields, [0; 3]), call(2, &fields, [0, at, at])]);
        assert_eq!([second_at(26_000), second_at(40_000)], [0, 1], "{algorithm}");
    }
}

#[test]
fn room_may_be_kept_for_a_request_that_may_rank_before_and_waits_for_another_scope() {
    let found = |shared: u32, niceness: u32| {
        let scope = |name, count| json!({"name": name, "limits": places(count)["limits"]});
        let only = |scopes: &[Value]| and(&places(100), "scopes", scopes);
        let own = and(&only(&[scope("shared", shared)]), "niceness", 5);
        let both = only(&[scope("shared", shared), scope("full", 1)]);
        stalls(&[
            call(1, &own, [0; 3]),
            call(2, &only(&[scope("full", 1)]), [0, 0, 60_000]),
            waiter(3, &and(&both, "niceness", niceness), 20, 50_000),
            waiter(4, &own, 10, 50_000),
        ])
    };
    assert_eq!([found(1, 0), found(1, 5)], [0, 0]);
    assert_eq!([found(1, 6), found(2, 0)], [1, 1]);
}

#[test]
fn a_reserve_and_a_pace_hold_back_only_requests_that_are_not_urgent() {
    for headroom in [json!({"reserve": 2}), json!({"pace": true})] {
        let fields = json!({"limits": [{"requests": 3, "per": "day", "headroom": headroom}]});
        let found = |niceness: u32| {
            let second = waiter(2, &and(&fields, "niceness", niceness), 0, 50_000);
            stalls(&[call(1, &and(&fields, "niceness", 5), [0; 3]), second])
        };
        assert_eq!([found(5), found(0)], [0, 1], "{headroom}");
    }
}

#[test]
fn a_job_that_is_deferred_again_and_again_at_a_free_place_stalls() {
    let found = |first_ends, times: &[u64]| {
        stalls(&[call(1, &places(1), [0, 0, first_ends]), deferred(2, &places(1), times)])
    };
    assert_eq!(found(1_000, &[500, 10_000, 20_000]), 1);
    assert_eq!(found(19_000, &[500, 10_000, 20_000]), 0);
    // One deferral may come from a slow commit.
    assert_eq!(found(1_000, &[500, 10_000]), 0);
}

#[test]
fn a_holder_that_is_granted_at_its_return_has_not_stalled() {
    let enqueue = enqueue_attempt(2, 1, 0, 60_000, None).to_string();
    let back = vec![with(&enqueue, &and(&places(1), "ticket", true)), granted(2, 1, 60_010, None)];
    assert_eq!(stalls(&[call(1, &places(1), [0; 3]), deferred(2, &places(1), &[900]), back]), 0);
}

#[test]
fn room_may_be_kept_for_a_holder_until_shortly_after_it_is_due() {
    for niceness in [0, 5] {
        let third_at = |at| {
            let third = call(3, &and(&places(1), "niceness", niceness), [600, at, at]);
            stalls(&[call(1, &places(1), [0, 0, 1_000]), deferred(2, &places(1), &[500]), third])
        };
        assert_eq!([third_at(20_000), third_at(21_000)], [0, 1], "{niceness}");
    }
}

#[test]
fn a_fault_excuses_one_lease_and_the_rest_of_a_period() {
    let second_at = |fields: &Value, at| {
        stalls(&[call(1, fields, [0; 3]), call(2, fields, [0, at, at]), vec![fault(2_000)]])
    };
    assert_eq!([second_at(&places(1), 42_000), second_at(&places(1), 43_000)], [0, 1]);
    assert_eq!([second_at(&daily(9), 107_000), second_at(&daily(9), 109_000)], [0, 1]);
}

#[test]
fn a_cold_start_and_a_change_of_the_owner_are_no_stalls() {
    assert_eq!(stalls(&[call(1, &places(1), [0, 30_000, 30_001])]), 0);
    assert_eq!(stalls(&[call(1, &places(1), [0, 40_000, 40_001])]), 1);
    let second_by = |owner| {
        let mut calls = [call(1, &places(1), [0; 3]), call(2, &places(1), [0, 20_000, 20_001])];
        calls[0][1] = granted(1, 0, 0, Some((7, 1, 2)));
        calls[1][1] = granted(2, 0, 20_000, Some((owner, 3, 4)));
        stalls(&calls)
    };
    assert_eq!([second_by(8), second_by(7)], [0, 1]);
}

#[test]
fn a_busy_machine_leaves_a_stall_undecided() {
    let machine =
        json!({"event": "machine", "at_nanos": 9, "mean_delay_seconds": 1, "max_delay_seconds": 1});
    let calls = [call(1, &places(1), [0; 3]), waiter(2, &places(1), 0, 20_000)];
    let verdict = judged(&[calls.concat(), vec![machine.to_string()]]);
    assert_eq!(verdict.outcome(), Outcome::Inconclusive, "{verdict}");
}
