//! Histories with limits that follow the budget of their platform.

use super::kinds::{call, in_scope, judged, with};
use super::*;

/// Two calls in a minute, until a reading says otherwise.
fn following(more: &Value) -> Value {
    let limit = json!({"requests": 2, "window_seconds": 60, "follow": {}}).to_string();
    json!({"limits": [serde_json::from_str::<Value>(&with(&limit, more)).unwrap()]})
}

fn reading(request: u64, at_millis: u64, count: u32) -> Vec<String> {
    vec![with(&event("reading", request, at_millis), &json!({"count": count}))]
}

/// Calls that have waited since the beginning. Each has the number of its place, from 0.
fn calls(fields: &Value, starts: &[u64]) -> Vec<String> {
    (0..).zip(starts).flat_map(|(request, at)| call(request, fields, [0, *at, *at])).collect()
}

fn over(fields: &Value, starts: &[u64], more: &[Vec<String>]) -> u64 {
    judged(&[calls(fields, starts), more.concat()]).count("limit")
}

#[test]
fn a_higher_count_applies_from_its_report_and_never_beyond_up_to() {
    let free = following(&json!({}));
    let starts = [100, 200, 300, 400, 500];
    assert_eq!(over(&free, &starts, &[]), 3);
    assert_eq!(over(&free, &starts, &[reading(0, 300, 9)]), 0);
    assert_eq!(over(&free, &starts, &[reading(0, 301, 9)]), 1);
    assert_eq!(over(&free, &starts, &[reading(0, 150, 4)]), 1);
    let capped = following(&json!({"follow": {"up_to": 3}}));
    assert_eq!(over(&capped, &starts, &[reading(0, 150, 9)]), 2);
}

#[test]
fn a_lower_count_applies_only_to_calls_that_were_charged_clearly_after_its_report() {
    let fields = following(&json!({}));
    let lowered = [reading(0, 200, 1)];
    assert_eq!(over(&fields, &[100, 1_219], &lowered), 0);
    let verdict = judged(&[calls(&fields, &[100, 1_220]), lowered.concat()]);
    let expected = "\"1\" of c started beyond the count in force, which was at most 1 per 60s";
    assert!(verdict.to_string().contains(expected), "{verdict}");
}

#[test]
fn the_reading_of_the_later_call_counts_whichever_is_reported_first() {
    let fields = following(&json!({}));
    let starts = [100, 200, 5_000];
    assert_eq!(over(&fields, &starts, &[reading(0, 900, 2), reading(1, 300, 9)]), 0);
    assert_eq!(over(&fields, &starts, &[reading(0, 900, 9), reading(1, 300, 2)]), 1);
}

#[test]
fn a_report_that_may_have_been_lost_lowers_nothing() {
    let fields = following(&json!({}));
    let starts = [100, 50_000];
    assert_eq!(over(&fields, &starts, &[reading(0, 200, 1)]), 1);
    assert_eq!(over(&fields, &starts, &[reading(0, 200, 1), vec![fault(900)]]), 0);
    assert_eq!(over(&fields, &starts, &[reading(0, 40_000, 1)]), 0, "its grant may be forgotten");
}

#[test]
fn the_stated_count_returns_after_a_window_without_requests() {
    let over_from = |from| {
        let fields = following(&json!({}));
        let later = [1, 2].map(|request| call(request, &fields, [from, 70_000, 70_000]));
        over(&fields, &[100], &[reading(0, 200, 1), later.concat()])
    };
    assert_eq!([over_from(70_000), over_from(0)], [0, 1]);
}

#[test]
fn a_call_that_costs_more_than_the_count_may_go_alone() {
    let fields = following(&json!({}));
    let costly = json!({"limits": fields["limits"], "cost": 7});
    let over_at = |at| over(&fields, &[100], &[reading(0, 200, 3), call(9, &costly, [0, at, at])]);
    assert_eq!([over_at(60_100), over_at(60_099)], [0, 1]);
}

#[test]
fn one_call_for_each_max_pause_may_use_the_stated_count() {
    let fields = following(&json!({"requests": 3}));
    let lowered = [vec![with(&reading(0, 200, 1)[0], &json!({"max_pause_seconds": 5}))]];
    assert_eq!(over(&fields, &[100, 5_200, 10_300], &lowered), 0);
    assert_eq!(over(&fields, &[100, 5_200, 6_000], &lowered), 1);
    assert_eq!(over(&fields, &[100, 5_200, 10_300, 15_400], &lowered), 1);
}

#[test]
fn a_bucket_has_the_size_and_the_rate_of_its_count() {
    let fields = following(&json!({"algorithm": "token_bucket"}));
    let raised = [reading(0, 200, 3)];
    assert_eq!(over(&fields, &[100, 2_000, 2_000, 2_000, 22_000], &raised), 0);
    assert_eq!(over(&fields, &[100, 2_000, 2_000, 2_000, 21_999], &raised), 1);
    assert_eq!(over(&fields, &[100, 2_000, 2_000], &[]), 1);
}

#[test]
fn quotas_and_scopes_follow_too() {
    let quota = following(&json!({"window_seconds": null, "per": "day"}));
    let starts = [100, 5_000, 6_000, 7_000];
    assert_eq!(over(&quota, &starts, &[]), 2);
    assert_eq!(over(&quota, &starts, &[reading(0, 200, 3)]), 1);
    let scoped = in_scope("a", &following(&json!({})));
    let of_scope = vec![with(&reading(0, 200, 3)[0], &json!({"scope": "a"}))];
    assert_eq!(over(&scoped, &starts, &[]), 2);
    assert_eq!(over(&scoped, &starts, &[of_scope]), 1);
}

#[test]
fn neither_a_wait_nor_a_refusal_under_a_following_limit_is_a_violation() {
    let outcome = |fields: &Value| {
        let mut lines = calls(fields, &[100, 50_000]);
        lines[5] = with(&lines[5], &json!({"platform": "refused"}));
        let verdict = judged(&[lines]);
        ["limit", "no waste", "progress"].map(|name| verdict.count(name))
    };
    assert_eq!(outcome(&following(&json!({}))), [0, 0, 0]);
    assert_eq!(outcome(&following(&json!({"follow": null}))), [1, 1, 1]);
}

#[test]
fn a_reading_needs_a_grant_and_exactly_one_limit() {
    let refused = |fields: &Value, line: &[String]| {
        judge(&[calls(fields, &[100]), line.to_vec()].concat().join("\n")).unwrap_err().to_string()
    };
    let fields = following(&json!({}));
    let good = reading(0, 200, 5);
    assert!(refused(&fields, &reading(0, 50, 5)).contains("was not granted"));
    assert!(refused(&fields, &reading(0, 200, 0)).contains("count above 0"));
    assert!(refused(&following(&json!({"follow": null})), &good).contains("fits 0 following"));
    let of = |source| following(&json!({"follow": {"source": source}}))["limits"][0].clone();
    let two = json!({"limits": [of("hubspot"), of("hubspot-daily")]});
    assert!(refused(&two, &good).contains("fits 2 following"));
    let named = vec![with(&good[0], &json!({"source": "hubspot"}))];
    assert_eq!(over(&two, &[100, 300, 400], &[named]), 1);
    assert!(refused(&following(&json!({"follow": {"up_to": 1}})), &[]).contains("up_to"));
    let places = following(&json!({"window_seconds": null, "lease_seconds": 30}));
    assert!(refused(&places, &[]).contains("cannot follow"));
}
