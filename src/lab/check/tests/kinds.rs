//! Histories with limits on concurrent calls and with calendar quotas.

use super::*;

/// 2027-01-01 00:00 UTC.
const MIDNIGHT: u64 = 1_798_761_600;

pub(super) fn places(count: u32) -> Value {
    json!({"limits": [{"requests": count, "lease_seconds": 30}]})
}

pub(super) fn daily(count: u32) -> Value {
    json!({"limits": [{"requests": count, "per": "day"}]})
}

/// The same limits in a scope of a connection that has room for all.
pub(super) fn in_scope(name: &str, fields: &Value) -> Value {
    json!({
        "limits": [{"requests": 100, "window_seconds": 1}],
        "scopes": [{"name": name, "limits": fields["limits"]}],
    })
}

/// Replaces fields of a line.
pub(super) fn with(line: &str, fields: &Value) -> String {
    let mut line: Value = serde_json::from_str(line).unwrap();
    line.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    line.to_string()
}

/// A request with these fields: when it began to wait, and when its call started and ended.
pub(super) fn call(request: u64, fields: &Value, [from, at, until]: [u64; 3]) -> Vec<String> {
    let enqueue = with(&enqueue(request, 0, from), fields);
    vec![enqueue, granted(request, 0, at, None), event("done", request, until)]
}

/// The verdict on a history in which midnight comes after 100 s.
pub(super) fn judged(requests: &[Vec<String>]) -> Verdict {
    let clock = json!({"event": "clock", "at_nanos": 0, "unix_seconds": MIDNIGHT - 100});
    verdict(&[requests.concat(), vec![clock.to_string(), end(900_000)]].concat())
}

#[test]
fn no_more_calls_have_a_hold_than_there_are_places() {
    for (fields, name) in [(places(2), "p/c"), (in_scope("a", &places(2)), "p/c, scope \"a\"")] {
        let third_at = |at| {
            let first = [call(1, &fields, [0, 0, 4_000]), call(2, &fields, [0, 5, 60_000])];
            judged(&[first.concat(), call(3, &fields, [0, at, 5_000])])
        };
        assert_eq!(third_at(4_000).outcome(), Outcome::Holds, "{}", third_at(4_000));
        let found = format!("{name}: 3 calls had a hold at once, 2 are allowed");
        assert!(third_at(3_999).to_string().contains(&found), "{}", third_at(3_999));
    }
}

#[test]
fn a_call_takes_one_place_whatever_it_costs() {
    let mut costly = places(2);
    costly["cost"] = 5.into();
    let verdict = judged(&[call(1, &costly, [0, 0, 10]), call(2, &costly, [0, 1, 10])]);
    assert_eq!(verdict.outcome(), Outcome::Holds, "{verdict}");
}

#[test]
fn a_lost_hold_counts_for_its_first_lease_and_a_call_without_an_end_only_at_its_start() {
    let over = |first: &[String], at| {
        judged(&[first.to_vec(), call(2, &places(1), [at, at, at + 1])]).count("limit")
    };
    let mut first = call(1, &places(1), [0, 20, 50_000]);
    assert_eq!(over(&first, 40_000), 1);
    first[2] = with(&first[2], &json!({"hold_lost": true}));
    assert_eq!([over(&first, 26_999), over(&first, 27_000)], [1, 0]);
    assert_eq!(over(&first[..2], 21), 0);
}

/// How many of these calls exceed a quota of two a day.
fn over_quota(fields: &Value, starts: &[u64]) -> u64 {
    let calls = (0..).zip(starts).map(|(request, at)| call(request, fields, [*at; 3]));
    judged(&calls.collect::<Vec<_>>()).count("limit")
}

#[test]
fn a_quota_counts_in_each_period_of_its_zone() {
    for fields in [daily(2), in_scope("a", &daily(2))] {
        assert_eq!(over_quota(&fields, &[0, 90_000, 101_000, 101_000]), 0);
        assert_eq!(over_quota(&fields, &[0, 1, 90_000]), 1);
        assert_eq!(over_quota(&fields, &[0, 101_000, 101_000, 800_000]), 1);
    }
    let berlin = json!({"limits": [{"requests": 2, "per": "day", "time_zone": "Europe/Berlin"}]});
    assert_eq!(over_quota(&berlin, &[0, 90_000, 101_000, 101_000]), 2);
}

#[test]
fn a_call_near_a_boundary_needs_room_in_one_of_the_two_periods() {
    assert_eq!(over_quota(&daily(2), &[0, 1, 98_000, 200_000]), 0);
    assert_eq!(over_quota(&daily(2), &[0, 1, 97_999]), 1);
    assert_eq!(over_quota(&daily(2), &[0, 100_999, 200_000, 200_000]), 0);
    assert_eq!(over_quota(&daily(2), &[0, 1, 99_000, 200_000, 200_000]), 1);
}

#[test]
fn a_limit_of_no_kind_and_a_quota_without_a_clock_are_refused() {
    let refused = |limit: Value| {
        let line = with(&enqueue(1, 0, 0), &json!({"limits": [limit]}));
        judge(&line).unwrap_err().to_string()
    };
    assert!(refused(json!({"requests": 1})).contains("needs one of"));
    let both = json!({"requests": 1, "window_seconds": 1, "lease_seconds": 1});
    assert!(refused(both).contains("needs one of"));
    assert!(refused(json!({"requests": 0, "lease_seconds": 1})).contains("above 0"));
    assert!(refused(json!({"requests": 1, "per": "week"})).contains("week"));
    assert!(refused(json!({"requests": 1, "per": "day", "time_zone": "Mars"})).contains("Mars"));
    assert!(refused(json!({"requests": 1, "per": "day"})).contains("of the event clock"));
}
