//! Deferred requests, and their queue positions.

use super::*;
use crate::model::grant::OwnerGeneration;
use crate::model::ticket::Ticket;

/// A request that waits for a second from `millis` on.
fn deferrable(request: u128, millis: u64) -> Acquire<u32> {
    Acquire { patience: Patience::Defer(local(millis + 1_000)), ..wait(request) }
}

fn holding(ticket: Ticket, request: u128, millis: u64) -> In {
    acquire(Acquire { ticket: Some(Box::new(ticket)), ..deferrable(request, millis) })
}

impl Owner {
    /// Expects that the input defers one request until `due`.
    #[track_caller]
    fn defers(&mut self, millis: u64, input: In, due: u64) -> Ticket {
        let out = self.step(millis, input);
        let [Refuse(_, Refusal::Deferred { retry_after, ticket, .. })] = &out[..] else {
            panic!("{out:?}")
        };
        assert_eq!(*retry_after, ms(due - millis));
        **ticket
    }
}

/// A full owner that has deferred the requests 1 to 3, with their tickets.
fn with_three_holders() -> (Owner, [Ticket; 3]) {
    let mut owner = full_owner();
    let tickets = [(1, 10_000), (2, 10_000), (3, 20_000)]
        .map(|(number, due)| owner.defers(number, acquire(deferrable(number.into(), number)), due));
    (owner, tickets)
}

#[test]
fn holders_have_their_previous_positions_in_whatever_order_they_return() {
    let (mut owner, [first, second, third]) = with_three_holders();
    owner.expect(&[
        (5_000, acquire(wait(4)), &[]),
        (9_500, holding(second, 2, 9_500), &[]),
        (9_600, holding(first, 1, 9_600), &[]),
    ]);
    let explained = owner.throttle.explain_all(now(9_600), RequestId::new(4)).unwrap();
    assert_eq!((explained.explanation.position, explained.deferred_ahead), (3, 1));
    owner.defers(9_700, holding(third, 3, 9_700), 20_000);
    owner.expect(&[
        (10_000, In::Wake, &[demands(2)]),
        (10_000, charged(2), &[Release(1), Release(2)]),
    ]);
}

#[test]
fn a_holder_that_is_due_keeps_its_capacity_for_a_twentieth_of_the_window() {
    let (mut owner, [first, ..]) = with_three_holders();
    owner.expect(&[
        (5_000, acquire(wait(4)), &[]),
        (10_000, In::Wake, &[]),
        (10_300, holding(first, 1, 10_300), &[demands(1)]),
        (10_300, charged(1), &[Release(1)]),
    ]);
    assert_eq!(owner.throttle.next_wake(now(10_300)), Some(local(10_500)));
    owner.expect(&[(10_500, In::Wake, &[demands(1)]), (10_500, charged(1), &[Release(4)])]);
}

#[test]
fn capacity_is_not_kept_from_more_urgent_requests() {
    let (mut owner, _) = with_three_holders();
    owner.expect(&[(10_000, acquire(at_niceness(4, 0)), &[demands(1)])]);
}

#[test]
fn a_late_holder_is_first_and_its_ticket_serves_several_requests() {
    let (mut owner, [first, ..]) = with_three_holders();
    owner.expect(&[
        (30_000, acquire(costly(4, 2)), &[Demands(2, 2)]),
        (30_000, charged(2), &[Release(4)]),
        (30_001, acquire(wait(5)), &[]),
        (39_500, holding(first, 11, 39_500), &[]),
        (39_500, holding(first, 12, 39_500), &[]),
        (39_500, acquire(Acquire { ticket: Some(Box::new(first)), ..wait(13) }), &[]),
        (39_600, In::Cancel(12), &[]),
        (40_000, In::Wake, &[demands(2)]),
        (40_000, charged(2), &[Release(11), Release(13)]),
    ]);
}

#[test]
fn another_owner_orders_holders_by_their_first_arrival() {
    let (_, [first, second, _]) = with_three_holders();
    let mut next = full_owner();
    next.sequence = Sequence::after(OwnerGeneration::new(9), 100);
    next.expect(&[(5_000, acquire(wait(4)), &[]), (9_500, holding(second, 2, 9_500), &[])]);
    next.throttle.begin_failover_grace(FailoverGrace::starting(local(9_500), ms(200), ms(200)));
    next.expect(&[
        (9_600, holding(first, 1, 9_600), &[]),
        (10_000, In::Wake, &[demands(2)]),
        (10_000, charged(2), &[Release(1), Release(2)]),
    ]);
}

#[test]
fn another_owner_serves_a_holder_that_is_back_early_if_it_has_capacity() {
    let (_, [.., third]) = with_three_holders();
    let mut next = Owner::new();
    next.sequence = Sequence::after(OwnerGeneration::new(9), 100);
    next.expect(&[(5_000, holding(third, 3, 5_000), &[demands(1)])]);
}

#[test]
fn a_holder_that_is_a_moment_too_early_waits() {
    let (mut owner, [first, second, _]) = with_three_holders();
    owner.defers(8_799, holding(second, 2, 8_799), 10_000);
    owner.expect(&[(8_800, holding(first, 1, 8_800), &[])]);
}

#[test]
fn a_later_ticket_has_a_later_time_although_a_new_leader_has_set_ledger_time_back() {
    let mut owner = full_owner();
    let first = owner.defers(5_000, acquire(deferrable(1, 5_000)), 10_000);
    let set_back = Now { local: local(5_001), ledger: ledger(2_000) };
    let mut effects = Vec::new();
    let Owner { throttle, config, sequence, .. } = &mut owner;
    throttle.acquire(set_back, deferrable(2, 5_001), *config, sequence, &mut effects);
    throttle.poll(set_back, Duration::ZERO, sequence, &mut effects, &PromptWorkers);
    let [Effect::Refuse { refusal: Refusal::Deferred { ticket, .. }, .. }] = &effects[..] else {
        panic!("{effects:?}")
    };
    assert_eq!((first.since, ticket.since), (ledger(5_000), ledger(5_001)));
}

#[test]
fn a_request_that_was_expected_in_time_is_deferred_when_its_time_has_passed() {
    let mut owner = full_owner();
    owner.expect(&[
        (9_500, acquire(deferrable(1, 9_500)), &[]),
        (9_600, In::Pause(60_000), &[]),
        (10_749, In::Wake, &[]),
    ]);
    owner.defers(10_750, In::Wake, 60_000);
}

#[test]
fn holders_are_spread_out_during_a_pause_without_an_end() {
    let mut owner = Owner::new();
    owner.step(0, In::PauseUntilResumed);
    for (request, due) in [(1, 5_000), (2, 5_000), (3, 15_000)] {
        owner.defers(0, acquire(deferrable(request, 0)), due);
    }
}

#[test]
fn a_free_slot_is_used_while_all_holders_are_far_from_due() {
    let (mut owner, _) = with_three_holders();
    owner.expect(&[
        (100, In::Unused(91), &[Returns(1)]),
        (100, In::Done, &[]),
        (200, acquire(deferrable(4, 200)), &[demands(1)]),
    ]);
}

#[test]
fn holders_do_not_count_against_the_bound_of_the_queue() {
    let (mut owner, _) = with_three_holders();
    owner.config.max_waiters = 3;
    owner.defers(10, acquire(deferrable(4, 10)), 20_000);
    owner.expect(&[(30, acquire(wait(5)), &[])]);
}

#[test]
fn a_ticket_is_refused_an_hour_after_it_was_due_and_its_entry_is_gone_long_before() {
    let (mut owner, [first, second, _]) = with_three_holders();
    owner.step(80_499, In::Wake);
    assert!(!owner.throttle.is_idle(now(80_499)));
    owner.step(80_500, In::Wake);
    assert!(owner.throttle.is_idle(now(80_500)) && owner.throttle.deferred() == 0);
    owner.expect(&[
        (3_610_000, holding(first, 1, 3_610_000), &[demands(1)]),
        (3_610_001, holding(second, 2, 3_610_001), &[Refuse(2, Refusal::TicketOverdue)]),
    ]);
}

#[test]
fn a_resent_request_ranks_by_its_age_among_the_first_arrivals_of_holders() {
    let (mut owner, [first, ..]) = with_three_holders();
    let resent = |request, waited| acquire(Acquire { waited: ms(waited), ..wait(request) });
    owner.expect(&[
        (5_000, acquire(wait(4)), &[]),
        (9_500, holding(first, 1, 9_500), &[]),
        (9_600, resent(5, 9_000), &[]),
        (9_600, resent(6, 9_600), &[]),
        (9_600, resent(7, 1_000), &[]),
    ]);
    let order: Vec<_> = owner.throttle.queue().iter().map(|waiter| waiter.reply).collect();
    assert_eq!(order, [6, 1, 5, 4, 7]);
}
