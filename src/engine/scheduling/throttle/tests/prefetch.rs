//! Slots that are charged ahead.

use super::*;
use crate::model::algorithm::Algorithm;

/// A request with a limit of 600 in 10 s, with the default margins.
fn light(request: u128) -> Acquire<u32> {
    let limit = RateLimit::new(600, Duration::from_secs(10)).unwrap();
    wait(request).with(|terms| terms.limits = Limits::new([limit]).unwrap())
}

/// A connection that has granted a request every 500 ms for 5 s, one by one. With the next one, it
/// charges the 10 slots of the next 0.5 s ahead.
fn busy_owner() -> Owner {
    let mut owner = steadily_used(light);
    owner.expect(&[
        (5_002, acquire(light(10)), &[demands(11)]),
        (5_004, charged(11), &[Release(10)]),
    ]);
    owner
}

/// A connection that has granted the requests 0 to 9 one by one, every 500 ms, with 101 units in
/// all.
fn steadily_used(numbered: fn(u128) -> Acquire<u32>) -> Owner {
    let mut owner = Owner::new();
    for request in 0..10 {
        let at = 500 * u64::try_from(request).unwrap();
        let reply = u32::try_from(request).unwrap();
        let units = if request == 0 { 11 } else { 10 };
        let costly = numbered(request).with(|terms| terms.cost = Cost::of(units));
        owner.expect(&[
            (at, acquire(costly), &[Demands(units, units)]),
            (at + 2, charged(units), &[Release(reply)]),
        ]);
    }
    owner
}

#[test]
fn a_steadily_used_connection_grants_immediately() {
    let mut owner = busy_owner();
    owner.expect(&[
        (5_500, acquire(light(11)), &[Release(11)]),
        (5_500, acquire(light(12)), &[Release(12)]),
    ]);
    let first = owner.grants[&10];
    let second = owner.grants[&11];
    assert_eq!((second.charge, second.proposed_at), (first.charge, local(5_002)));
    // All but 100 ms of the usual bound is left for the delivery of the last grant.
    assert_eq!(second.charge.delivery.as_millis(), 498 + 500);
    owner.expect(&[
        (5_600, acquire(light(13)), &[Release(13)]),
        (5_601, In::Wake, &[Returns(7), demands(10)]),
        (5_603, charged(10), &[]),
        (6_200, In::Wake, &[Returns(10)]),
    ]);
}

#[test]
fn prefetched_slots_are_replaced_before_a_request_waits() {
    let mut owner = busy_owner();
    for request in 11..19 {
        owner.expect(&[(
            5_500,
            acquire(light(request)),
            &[Release(u32::try_from(request).unwrap())],
        )]);
    }
    owner.expect(&[
        (5_599, acquire(light(19)), &[Release(19), demands(9)]),
        (5_600, acquire(light(20)), &[Release(20)]),
        (5_602, acquire(light(21)), &[]),
        (5_603, charged(9), &[Release(21)]),
        (5_604, acquire(light(22)), &[Release(22)]),
    ]);
}

#[test]
fn prefetched_slots_go_to_the_first_waiters() {
    let mut owner = busy_owner();
    owner.expect(&[
        // The first waiter needs more than the prefetched slots, and the others wait for it.
        (5_500, acquire(light(11).with(|terms| terms.cost = Cost::of(20))), &[Demands(20, 20)]),
        (5_501, acquire(light(12)), &[]),
        (5_502, acquire(light(13).with(|terms| terms.niceness = Niceness::new(1))), &[Release(13)]),
        (5_503, charged(20), &[Release(11), Release(12)]),
    ]);
}

#[test]
fn prefetched_slots_are_for_requests_with_the_same_limits() {
    let mut owner = busy_owner();
    owner.expect(&[
        (5_500, acquire(with_limits(light(11), &[(500, 10)])), &[demands(1)]),
        (5_501, charged(1), &[Release(11)]),
    ]);
}

#[test]
fn prefetched_slots_are_returned_when_the_limits_change() {
    let slower = Some(limits(&[(50, 10)]));
    for change in [In::Pause(6_000), In::SetPolicy(slower)] {
        let mut owner = busy_owner();
        owner.expect(&[(5_500, change, &[Returns(10)])]);
    }
}

#[test]
fn prefetched_slots_in_flight_are_returned_when_the_limits_change() {
    // The new limit alone would allow as many prefetched slots.
    for change in [In::Pause(6_000), In::SetPolicy(Some(limits(&[(400, 10)])))] {
        steadily_used(light).expect(&[
            (5_002, acquire(light(10)), &[demands(11)]),
            (5_003, change, &[]),
            (5_004, charged(11), &[Release(10), Returns(10)]),
        ]);
    }
}

#[test]
fn nothing_is_charged_ahead_by_the_size_of_a_deleted_policy() {
    let mut owner = busy_owner();
    owner
        .throttle
        .supply
        .mirror_mut()
        .adopt_policy(Some(Policy::replacing_all(light(0).terms.limits)));
    owner.expect(&[(5_500, In::SetPolicy(None), &[Returns(10)])]);
}

#[test]
fn prefetched_slots_are_returned_if_the_first_waiter_needs_their_capacity() {
    let stricter = with_limits(light(11), &[(25, 1)]);
    let mut owner = busy_owner();
    for request in 0..=10 {
        owner.step(5_499, In::Started(request, 5));
    }
    owner.expect(&[(5_500, acquire(stricter), &[Returns(10), demands(1)])]);
    for patience in [Patience::Endless, Patience::Never, Patience::MaxWait(local(5_600))] {
        let large = Acquire { patience, ..light(11).with(|terms| terms.cost = Cost::of(494)) };
        busy_owner().expect(&[(5_500, acquire(large), &[Returns(10), Demands(494, 494)])]);
    }
}

/// Prefetched slots are charged, but must not count as used when a try is admitted.
#[test]
fn a_try_gets_a_prefetched_slot_even_if_all_other_slots_are_used() {
    busy_owner().expect(&[
        (5_500, acquire(light(11).with(|terms| terms.cost = Cost::of(488))), &[Demands(488, 488)]),
        (5_502, charged(488), &[Release(11)]),
        (5_503, acquire(Acquire { patience: Patience::Never, ..light(12) }), &[Release(12)]),
    ]);
}

#[test]
fn a_request_that_prefetched_slots_cannot_help_in_time_is_refused_immediately() {
    let mut owner = busy_owner();
    let strict = with_limits(light(11), &[(5, 10)]);
    let out =
        owner.step(5_500, acquire(Acquire { patience: Patience::MaxWait(local(5_600)), ..strict }));
    assert!(matches!(out[0], Refuse(11, Refusal::NotNow { .. })), "{out:?}");
    assert!(!owner.throttle.limiter().is_declared(&bare(5, 10)));
}

#[test]
fn slots_of_a_cancelled_request_do_not_become_prefetched_slots() {
    steadily_used(light).expect(&[
        (5_002, acquire(light(10).with(|terms| terms.cost = Cost::of(150))), &[Demands(150, 160)]),
        (5_003, In::Cancel(10), &[]),
        (5_004, charged(160), &[Returns(160)]),
        (5_005, In::Done, &[]),
        // The usual number of prefetched slots is demanded again.
        (5_006, acquire(light(11)), &[demands(11)]),
    ]);
}

/// A bucket does not refill while its prefetched slots might still start, so prefetched slots that
/// live long would take much more of its capacity than their number.
#[test]
fn prefetched_slots_take_at_most_a_thirty_second_of_a_bucket() {
    let limit = RateLimit::new(6_400, Duration::from_secs(10)).unwrap();
    let limit = limit.with_algorithm(Algorithm::TokenBucket);
    // The least capacity of the bucket while it grants a request every 10 ms.
    let least_capacity = |limit: RateLimit| {
        let mut owner = Owner::new();
        let mut proposals = 0;
        let mut least = u64::MAX;
        for request in 0..1_000 {
            let at = 10 * u64::try_from(request).unwrap();
            let mut out =
                owner.step(at, acquire(wait(request).with(|terms| terms.limits = limit.into())));
            while owner.throttle.has_proposal_in_flight() {
                let most = owner.demand.as_ref().map(|demand| demand.most);
                out.extend(owner.step(at, most.map_or(In::Done, In::Charged)));
                proposals += 1;
            }
            assert!(out.contains(&Release(u32::try_from(request).unwrap())));
            least = least.min(owner.throttle.limiter().clone().available(ledger(at)).units);
        }
        (least, proposals)
    };
    let (with_prefetched_slots, proposals) = least_capacity(limit);
    let (without, _) = least_capacity(limit.with_delivery_bound(limit.delivery_bound()).unwrap());
    assert!(
        without - with_prefetched_slots <= 6_400 / 32,
        "{with_prefetched_slots} instead of {without}"
    );
    assert!(proposals < 200, "{proposals} proposals for 1,000 requests");
}

#[test]
fn nothing_is_charged_ahead_if_half_of_the_limit_is_used() {
    let mut owner = Owner::new();
    let mut costly = |request: u128, at, expected| {
        let acquired = light(request).with(|terms| terms.cost = Cost::of(31));
        owner.expect(&[
            (at, acquire(acquired), &[expected]),
            (at + 2, charged(31), &[Release(u32::try_from(request).unwrap())]),
        ]);
    };
    for request in 0..10 {
        costly(request, 500 * u64::try_from(request).unwrap(), Demands(31, 31));
    }
    costly(10, 5_002, Demands(31, 31));
}

#[test]
fn an_unused_connection_leaves_memory_before_its_window_ends() {
    let mut owner = Owner::new();
    let slow = |request| {
        let limit = RateLimit::new(320, Duration::from_secs(3600)).unwrap();
        let limits = Limits::new([limit]).unwrap();
        wait(request).with(|terms| {
            terms.limits = limits;
            terms.retryable = false;
        })
    };
    owner.expect(&[(5_000, acquire(slow(1)), &[demands(1)]), (5_002, charged(1), &[Release(1)])]);
    assert_eq!(owner.throttle.next_wake(now(15_000)), Some(local(65_000)), "the call may be slow");
    owner.expect(&[(5_003, In::Started(1, 3), &[])]);
    assert!(!owner.throttle.is_idle(now(14_999)));
    assert_eq!(owner.throttle.next_wake(now(14_999)), Some(local(15_000)));
    assert!(owner.throttle.is_idle(now(15_000)));
    assert_eq!(owner.throttle.next_wake(now(15_000)), None);
}
