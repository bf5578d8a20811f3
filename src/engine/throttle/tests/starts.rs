//! Slots that count from the start of their calls.

use super::*;
use crate::grant::StartReport;
use crate::terms::Terms;

/// Like [`with_margins`], with a delivery bound of 5 s. A slot counts for 15.055 s unless its call
/// is known to have started.
fn with_long_delivery(acquire: Acquire<u32>) -> Acquire<u32> {
    let limit =
        RateLimit::new(2, Duration::from_secs(10)).unwrap().with_delivery_bound(ms(5_000)).unwrap();
    Acquire { terms: Terms { limits: Limits::new([limit]).unwrap(), ..acquire.terms }, ..acquire }
}

/// An age as the ledger receives it.
fn reported(millis: u64) -> Duration {
    ms(millis) + Duration::from_micros(1)
}

/// Requests 1 and 2 have slots of one charge, and request 3 waits.
fn both_granted() -> Owner {
    let mut owner = Owner::new();
    owner.expect(&[
        (0, acquire(with_long_delivery(wait(1))), &[demands(1)]),
        (1, acquire(with_long_delivery(wait(2))), &[]),
        (2, In::NotBefore(3), &[]),
        (3, In::Wake, &[demands(2)]),
        (4, charged(2), &[Release(1), Release(2)]),
        (5, acquire(with_long_delivery(wait(3))), &[]),
    ]);
    owner
}

#[test]
fn a_connection_stays_in_memory_while_the_ledger_lacks_its_starts() {
    let mut owner = both_granted();
    owner.expect(&[
        (5, In::Started(1, 1), &[]),
        (6, In::Started(2, 2), &[]),
        (7, In::Cancel(3), &[]),
        (10_062, In::Wake, &[]),
    ]);
    // The mirror is empty, but a copy from the ledger would be full.
    assert_eq!(owner.throttle.next_wake(now(10_062)), Some(local(15_059)));
    assert!(!owner.throttle.is_idle(now(15_058)) && owner.throttle.is_idle(now(15_059)));
}

#[test]
fn a_charge_counts_from_the_last_start_of_its_calls() {
    let mut owner = both_granted();
    let charge = owner.grants[&1].charge;
    owner.expect(&[
        (20, In::Started(2, 16), &[]),
        // One of the two calls may still start late.
        (10_076, In::Wake, &[]),
        (10_077, In::Started(1, 7), &[demands(1)]),
    ]);
    assert_eq!(
        owner.reported,
        [ChargeStart { charge, age: reported(16), returned: None, delayed: None }]
    );
    owner.expect(&[(10_078, charged(1), &[Release(3)])]);
}

#[test]
fn a_charge_without_reports_counts_from_the_latest_allowed_start() {
    let mut owner = both_granted();
    owner.expect(&[(15_058, In::Wake, &[]), (15_059, In::Wake, &[demands(1)])]);
    assert_eq!(owner.reported, []);
}

#[test]
fn a_charge_does_not_wait_for_the_start_of_a_returned_slot() {
    let mut owner = both_granted();
    owner.expect(&[
        (20, In::Unused(1), &[Returns(1), demands(1)]),
        (21, charged(1), &[Release(3)]),
        (22, acquire(with_long_delivery(wait(4))), &[]),
        (23, In::Started(2, 5), &[]),
        (10_064, In::Wake, &[]),
        (10_065, In::Wake, &[demands(1)]),
    ]);
}

#[test]
fn a_duplicate_report_does_not_count_for_another_call() {
    let mut owner = both_granted();
    owner.expect(&[
        (5, In::Started(1, 1), &[]),
        (6, In::Started(1, 2), &[]),
        (10_100, In::Wake, &[]),
    ]);
}

#[test]
fn starts_are_reported_again_if_the_ring_has_changed() {
    let mut owner = both_granted();
    let start = ChargeStart {
        charge: owner.grants[&1].charge,
        age: reported(2),
        returned: None,
        delayed: None,
    };
    owner.expect(&[
        (5, In::Started(1, 1), &[]),
        (6, In::Started(2, 2), &[]),
        (10_062, In::Wake, &[demands(1)]),
        (10_063, In::Moved, &[demands(1)]),
    ]);
    assert_eq!(owner.reported, [start]);
}

#[test]
fn grants_request_early_reports_only_where_they_help() {
    use StartReport::{AtEnd, AtStart, Unneeded};

    let window = RateLimit::new(100, Duration::from_secs(10)).unwrap();
    let bucket = window.with_algorithm(crate::algorithm::Algorithm::TokenBucket);
    // The limit, the cost of the grant, the cost of the next waiter, and the report.
    for (limit, cost, next, expected) in [
        (window, 5, 1, AtEnd),
        (window, 5, 100, AtStart),
        (window, 6, 1, AtEnd),
        (bucket, 6, 1, AtEnd),
        (bucket, 6, 100, AtStart),
        (bare(100, 10), 6, 100, Unneeded),
    ] {
        let mut owner = Owner::new();
        for (request, units) in [(1, cost), (2, next)] {
            let terms = |it: &mut Terms| (it.limits, it.cost) = (limit.into(), Cost::of(units));
            owner.step(0, acquire(wait(request).with(terms)));
        }
        owner.step(0, charged(cost));
        assert_eq!(owner.grants[&1].start_report, expected, "{limit}: {cost}, then {next}");
    }
}
