//! Tests of order, removal and suspension.

use std::time::Duration;

use super::*;
use crate::model::grant::Sequence;
use crate::model::rate::{Limits, RateLimit};
use crate::model::terms::Terms;

fn waiter(request: u128, niceness: u32, sequence: &mut Sequence) -> Waiter<u128> {
    let arrival = sequence.next_arrival();
    Waiter {
        since: None,
        request: RequestId::new(request),
        terms: Terms {
            retryable: false,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::new(niceness),
            cost: Cost::ONE,
            limits: Limits::new([RateLimit::new(10, Duration::from_secs(1)).unwrap()]).unwrap(),
            scoping: None,
            label: None,
        },
        attempt: None,
        arrived_at: Timestamp::from_nanos(100),
        arrival,
        requeued_at: arrival,
        patience: Patience::Endless,
        reply: request,
    }
}

fn queue_of(niceness: &[u32]) -> (Queue<u128>, Sequence) {
    let mut queue = Queue::new();
    let mut sequence = Sequence::default();
    for (request, &niceness) in (1..).zip(niceness) {
        queue.insert(waiter(request, niceness, &mut sequence));
    }
    (queue, sequence)
}

fn order(queue: &Queue<u128>) -> Vec<u128> {
    queue.iter().map(|waiter| waiter.request.get()).collect()
}

#[test]
fn lower_niceness_is_first_and_equal_niceness_keeps_its_order() {
    let (queue, _) = queue_of(&[5, 0, u32::MAX, 5, 0]);
    assert_eq!(order(&queue), [2, 5, 1, 4, 3]);
}

#[test]
fn a_removed_waiter_is_gone_from_order_load_and_expiries() {
    let (mut queue, mut sequence) = queue_of(&[1, 1, 1]);
    let expiring = Waiter {
        patience: Patience::Deadline(Timestamp::from_nanos(7)),
        ..waiter(9, 1, &mut sequence)
    };
    queue.insert(expiring);
    assert!(queue.remove(RequestId::new(2)).is_some());
    assert!(queue.remove(RequestId::new(9)).is_some());
    assert!(queue.remove(RequestId::new(9)).is_none());
    assert_eq!(order(&queue), [1, 3]);
    assert_eq!(queue.load_before(Niceness::new(1)), Cost::of(2));
    assert_eq!(queue.next_expiry(), None);
}

#[test]
fn a_request_reinserted_with_its_number_regains_its_position() {
    let (mut queue, _) = queue_of(&[3, 3, 3]);
    let second = queue.remove(RequestId::new(2)).unwrap();
    queue.insert(second);
    assert_eq!(order(&queue), [1, 2, 3]);
}

#[test]
fn a_reused_id_is_not_confused_with_its_tombstone() {
    let (mut queue, mut sequence) = queue_of(&[3, 3, 3]);
    queue.remove(RequestId::new(2)).unwrap();
    queue.insert(waiter(2, 3, &mut sequence));
    assert_eq!(order(&queue), [1, 3, 2]);
    assert_eq!(queue.iter().count(), queue.len());
}

#[test]
#[should_panic(expected = "the deadlines are those of the waiters")]
fn the_consistency_check_finds_the_deadline_of_a_request_that_has_left() {
    let (mut queue, _) = queue_of(&[3, 3]);
    queue.expiries.insert((Timestamp::from_nanos(7), RequestId::new(9)));
    queue.assert_consistent();
}

#[test]
fn tombstones_do_not_accumulate() {
    let (mut queue, mut sequence) = queue_of(&[3]);
    for request in 10..10_000 {
        queue.insert(waiter(request, 3, &mut sequence));
        queue.remove(RequestId::new(request)).unwrap();
    }
    assert!(queue.lists.values().all(|list| list.entry_count() < 64));
}

#[test]
fn waiters_are_found_on_every_page() {
    let count = 3 * crate::base::pages::PAGE as u128;
    let (mut queue, mut sequence) = queue_of(&vec![3; count as usize]);
    for request in (1..=count).step_by(3) {
        assert_eq!(queue.remove(RequestId::new(request)).unwrap().reply, request);
        queue.insert(waiter(count + request, 3, &mut sequence));
    }
    for request in 1..=2 * count {
        let waits = (request <= count) != (request % 3 == 1);
        let found = queue.get(RequestId::new(request)).map(|waiter| waiter.reply);
        assert_eq!(found, waits.then_some(request));
    }
}

#[test]
fn a_retry_keeps_the_position_but_has_its_own_deadline() {
    let (mut queue, mut sequence) = queue_of(&[3]);
    let first = Waiter {
        patience: Patience::Deadline(Timestamp::from_nanos(7)),
        ..waiter(9, 3, &mut sequence)
    };
    queue.insert(first);
    queue.insert(waiter(10, 3, &mut sequence));
    assert_eq!(
        queue.supersede(RequestId::new(9), None, Patience::Deadline(Timestamp::from_nanos(50)), 99),
        Some(9)
    );
    assert_eq!(order(&queue), [1, 9, 10]);
    assert_eq!(queue.next_expiry(), Some(Timestamp::from_nanos(50)));
    assert_eq!(queue.get(RequestId::new(9)).map(|waiter| waiter.reply), Some(99));
    assert_eq!(queue.supersede(RequestId::new(77), None, Patience::Endless, 0), None);
}

#[test]
fn the_first_entry_of_a_list_is_never_a_tombstone() {
    let (mut queue, _) = queue_of(&[3, 3, 3, 3, 3]);
    for request in [3, 2, 4, 1] {
        queue.remove(RequestId::new(request)).unwrap();
        assert!(
            queue.lists.values().all(|list| list.first().is_some()),
            "after the removal of {request}"
        );
    }
}

/// Requests 5 and 6 wait; 2 and 4 are suspended.
fn half_suspended() -> (Queue<u128>, Sequence) {
    let (mut queue, sequence) = queue_of(&[3; 6]);
    for _ in 0..2 {
        queue.suspend_while(|first| first.reply.is_multiple_of(2));
        queue.remove(queue.first().unwrap().request).unwrap();
    }
    queue.suspend_while(|first| first.reply.is_multiple_of(2));
    (queue, sequence)
}

#[test]
fn a_suspended_waiter_is_skipped_but_stays_in_the_queue() {
    let (mut queue, _) = half_suspended();
    assert_eq!(order(&queue), [5, 6]);
    assert_eq!(queue.suspended().map(|waiter| waiter.reply).collect::<Vec<_>>(), [2, 4]);
    assert_eq!((queue.len(), queue.load_before(Niceness::new(3))), (4, Cost::of(2)));
    assert!(queue.get(RequestId::new(2)).is_some());
    queue.suspend_while(|_| true);
    assert!(queue.first().is_none() && !queue.is_empty());
}

/// Others are granted while a late slot is on its way. With only its old number, the requeued
/// request would look like a priority inversion (chaos, seed 9).
#[test]
fn a_recalled_waiter_regains_its_position_and_gets_a_new_requeued_at() {
    let (mut queue, mut sequence) = half_suspended();
    let last = sequence.last();
    queue.recall(&mut sequence, |waiter| waiter.reply == 4);
    assert_eq!(order(&queue), [4, 5, 6]);
    let recalled = |queue: &Queue<u128>| {
        queue
            .iter()
            .filter(|waiter| waiter.requeued_at.get() > last)
            .map(|waiter| waiter.reply)
            .collect::<Vec<_>>()
    };
    assert_eq!(recalled(&queue), [4]);
    queue.recall(&mut sequence, |_| true);
    assert_eq!(order(&queue), [2, 4, 5, 6]);
    assert_eq!(recalled(&queue), [2, 4]);
    assert!(!queue.has_suspended());
    assert!(queue.iter().is_sorted_by_key(|waiter| waiter.arrival));
}

#[test]
fn recalling_no_waiter_draws_no_number() {
    let (mut queue, mut sequence) = half_suspended();
    let last = sequence.last();
    queue.recall(&mut sequence, |_| false);
    assert_eq!((order(&queue), sequence.last()), (vec![5, 6], last));
}

#[test]
fn suspended_waiters_can_be_removed_expired_and_drained() {
    let (mut queue, mut sequence) = half_suspended();
    assert!(queue.remove(RequestId::new(2)).is_some());
    assert!(queue.remove(RequestId::new(2)).is_none());
    let expiring = Waiter {
        patience: Patience::Deadline(Timestamp::from_nanos(7)),
        ..waiter(8, 0, &mut sequence)
    };
    queue.insert(expiring);
    queue.suspend_while(|first| first.reply == 8);
    assert_eq!(
        queue
            .expired(Timestamp::from_nanos(7))
            .and_then(|index| queue.remove(index))
            .map(|waiter| waiter.reply),
        Some(8)
    );
    let all: Vec<u128> = queue.drain_where(|_| true).iter().map(|waiter| waiter.reply).collect();
    assert_eq!(all, [4, 5, 6]);
    assert!(queue.is_empty() && !queue.has_suspended());
}

#[test]
fn waiters_can_be_removed_after_tombstones_were_replaced() {
    let (mut queue, mut sequence) = queue_of(&[3; 9]);
    queue.suspend_while(|first| first.reply < 3);
    queue.remove(RequestId::new(5)).unwrap();
    queue.recall(&mut sequence, |_| true);
    for request in [1, 2, 3, 4, 6, 7, 8, 9] {
        assert!(queue.remove(RequestId::new(request)).is_some());
    }
    assert!(queue.lists.values().all(|list| list.len() == 0));
}
