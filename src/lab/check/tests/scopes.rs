//! Histories with scopes and tenants.

use super::*;

/// Adds fields to the `enqueue` of a request, and lifts the limit of its connection.
fn with(fields: &Value, mut lines: Vec<String>) -> Vec<String> {
    let mut enqueue: Value = serde_json::from_str(&lines[0]).unwrap();
    enqueue["limits"][0]["requests"] = 100.into();
    enqueue.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    lines[0] = enqueue.to_string();
    lines
}

/// Scopes that allow two units in five seconds each.
fn within(names: &[&str]) -> Value {
    let scope = |name| json!({"name": name, "limits": [{"requests": 2, "window_seconds": 5}]});
    json!({"scopes": names.iter().map(scope).collect::<Vec<_>>()})
}

fn judged(requests: &[Vec<String>]) -> Verdict {
    verdict(&[requests.concat(), vec![end(60_000)]].concat())
}

/// A request in these scopes that is granted without the numbers of its owner.
fn call(request: u64, names: &[&str], from: u64, at: u64) -> Vec<String> {
    with(&within(names), grant(request, 0, from, at, None))
}

#[test]
fn each_scope_has_its_own_limits_and_its_own_cost() {
    let calls = [call(1, &["a", "site"], 0, 1), call(2, &["b", "site"], 0, 2)];
    assert_eq!(judged(&[calls.concat(), call(3, &["a"], 0, 3)]).outcome(), Outcome::Holds);
    let over = judged(&[calls.concat(), call(3, &["c", "site"], 0, 3)]);
    assert_eq!(over.count("limit"), 1);
    assert!(over.to_string().contains("p/c, scope \"site\": 3 units started within 5s"), "{over}");
    let mut costly = within(&["a"]);
    costly["scopes"][0]["cost"] = 2.into();
    let costly = with(&costly, grant(3, 0, 0, 3, None));
    assert_eq!(judged(&[calls.concat(), costly]).count("limit"), 1);
}

#[test]
fn a_request_may_be_passed_only_if_a_scope_may_block_it() {
    // The second request arrives later and leaves first.
    let found = |first: &[&str], second: &[&str], niceness| {
        let first = with(&within(first), grant(1, 0, 0, 20, Some((7, 1, 4))));
        let second = with(&within(second), grant(2, niceness, 1, 10, Some((7, 2, 3))));
        judged(&[first, second]).count(if niceness == 0 { "order" } else { "priority" })
    };
    for niceness in [0, 5] {
        assert_eq!(found(&["a"], &["b"], niceness), 0);
        assert_eq!(found(&["a"], &[], niceness), 0);
        assert_eq!(found(&["a", "site"], &["site"], niceness), 0);
        assert_eq!(found(&["a"], &["a"], niceness), 1);
        assert_eq!(found(&[], &["a"], niceness), 1);
    }
}

#[test]
fn tenants_pass_each_other_but_no_more_urgent_request() {
    let found = |tenant: &str, niceness| {
        let first = with(&json!({"fairness_key": "a"}), grant(1, 0, 0, 20, Some((7, 1, 4))));
        let fields = json!({"fairness_key": tenant, "fairness_weight": 3});
        let verdict = judged(&[first, with(&fields, grant(2, niceness, 1, 10, Some((7, 2, 3))))]);
        (verdict.count("priority"), verdict.count("order"))
    };
    assert_eq!([found("b", 0), found("a", 0), found("b", 1)], [(0, 0), (0, 1), (1, 0)]);
}

#[test]
fn waiting_for_a_scope_is_no_waste_but_waiting_behind_a_blocked_request_is() {
    let full = [call(1, &["a"], 0, 0), call(2, &["a"], 0, 0), call(3, &["a"], 0, 5_030)].concat();
    let verdict = judged(&[full.clone(), call(4, &["b"], 100, 110)]);
    assert_eq!(verdict.outcome(), Outcome::Holds, "{verdict}");
    assert!(!verdict.to_string().contains("free slots"), "{verdict}");
    let given_up = with(&within(&["b"]), vec![enqueue(4, 0, 100), left(4, 4_000)]);
    let blocked = with(&within(&["a"]), vec![enqueue(3, 0, 0), left(3, 4_000)]);
    assert_eq!(judged(&[full.clone(), call(4, &["b"], 100, 5_029)]).count("no waste"), 1);
    assert_eq!(judged(&[full[..4].to_vec(), blocked, given_up]).count("no waste"), 1);
}

#[test]
fn waiting_for_room_that_is_kept_for_another_request_is_no_waste() {
    let used = [call(1, &["b"], 0, 0), call(2, &["a", "b"], 0, 0)].concat();
    // It keeps the last slot of "a" while "b" is full.
    let keeper = with(&within(&["a", "b"]), vec![enqueue(3, 0, 10), left(3, 3_000)]);
    let verdict = judged(&[used.clone(), keeper, call(4, &["a"], 20, 3_010)]);
    assert_eq!(verdict.outcome(), Outcome::Holds, "{verdict}");
    assert_eq!(judged(&[used, call(4, &["a"], 20, 3_010)]).count("no waste"), 1);
}

#[test]
fn a_scope_that_is_listed_twice_is_refused() {
    let refused = judge(&call(1, &["a", "a"], 0, 1).join("\n")).unwrap_err();
    assert_eq!(refused.to_string(), "line 1: the scope \"a\" is listed twice");
}
