//! Looks: jobs that have not begun ask when their turn is.

use super::*;
use crate::accounting::ledger::{Charged, ScopedVerdict};
use crate::model::cost::Dimension;
use crate::model::grant::OwnerGeneration;
use crate::model::hold::{ConcurrencySlots, HoldId};
use crate::model::scope::Tenant;
use crate::model::ticket::Ticket;

/// A look that begins its job only if there is capacity now.
fn look() -> Acquire<u32> {
    let request = Acquire { patience: Patience::Defer(Timestamp::ZERO), ..wait(1_000) };
    request.with(|terms| terms.is_look = true)
}

fn again(ticket: Ticket) -> Acquire<u32> {
    Acquire { ticket: Some(Box::new(ticket)), ..look() }
}

fn under(limit: RateLimit, request: Acquire<u32>) -> Acquire<u32> {
    request.with(|terms| terms.limits = limit.into())
}

/// A look whose job begins, whenever its turn is.
fn beginning(look: Acquire<u32>) -> Acquire<u32> {
    Acquire { patience: Patience::Defer(local(1 << 40)), ..look }
}

impl Owner {
    /// The millisecond of the job's turn, and its ticket.
    #[track_caller]
    fn ask(&mut self, millis: u64, look: Acquire<u32>) -> (u64, Ticket) {
        let out = self.step(millis, acquire(look));
        let [Refuse(_, Refusal::Deferred { retry_after, ticket, .. })] = &out[..] else {
            panic!("{out:?}")
        };
        (millis + u64::try_from(retry_after.as_millis()).unwrap(), **ticket)
    }

    /// Expects that a call is granted immediately.
    #[track_caller]
    fn grants(&mut self, millis: u64, call: Acquire<u32>) {
        let reply = call.reply;
        let cost = call.terms.cost;
        self.expect(&[
            (millis, acquire(call), &[demands(1)]),
            (millis, In::Charged(cost), &[Release(reply)]),
        ]);
    }

    /// Begins 5 jobs, which make 40 calls of 100 tokens.
    fn run_five_jobs(&mut self, millis: u64, limit: RateLimit) {
        for _ in 0..5 {
            assert_eq!(self.ask(millis, under(limit, look())).0, millis);
        }
        for request in 1..=40 {
            let call = wait(request).with(|terms| terms.cost = Cost::ONE.with_tokens(100));
            self.grants(millis, under(limit, call));
        }
    }

    /// The turn of a job behind 100 new jobs.
    fn turn_behind_a_hundred(&mut self, millis: u64, limit: RateLimit) -> u64 {
        (0..=100).map(|_| self.ask(millis, under(limit, look())).0).last().unwrap()
    }
}

/// A full owner with three jobs, and their tickets.
fn with_three_jobs() -> (Owner, [Ticket; 3]) {
    let mut owner = full_owner();
    let tickets = [(1, 10_000), (2, 10_002), (3, 20_000)].map(|(millis, expected)| {
        let (turn, ticket) = owner.ask(millis, look());
        assert_eq!(turn, expected);
        ticket
    });
    (owner, tickets)
}

#[test]
fn a_job_begins_and_leaves_no_holder_if_its_look_may_wait_until_its_turn() {
    let mut owner = Owner::new();
    assert_eq!((owner.ask(7, look()).0, owner.throttle.deferred()), (7, 0));
    let (mut owner, [first, _, third]) = with_three_jobs();
    for (patience, holders) in [(9_999, 3), (10_000, 2)] {
        let look = Acquire { patience: Patience::Defer(local(patience)), ..again(first) };
        assert_eq!((owner.ask(9_000, look).0, owner.throttle.deferred()), (10_000, holders));
    }
    assert_eq!(owner.ask(9_000, again(third)).1.ahead, 1);
    assert!(owner.throttle.queue().is_empty());
    owner.throttle.assert_consistent();
}

#[test]
fn a_job_keeps_no_capacity_from_a_call_and_is_not_in_its_estimate() {
    let (mut owner, _) = with_three_jobs();
    owner.expect(&[(5_000, acquire(wait(4)), &[])]);
    let explained = owner.throttle.explain_all(now(5_000), RequestId::new(4)).unwrap();
    assert_eq!(explained.deferred_ahead, 0);
    let deferred = Acquire { patience: Patience::Defer(local(0)), ..wait(5) };
    assert_eq!(owner.ask(5_000, deferred).0, 10_000);
    owner.expect(&[(10_000, In::Wake, &[demands(1)]), (10_000, charged(1), &[Release(4)])]);
    owner.throttle.assert_consistent();
}

#[test]
fn a_job_waits_behind_newer_calls_until_they_are_more_than_a_job_makes() {
    let call = |request| under(bare(1, 10), wait(request));
    let mut owner = Owner::new();
    owner.grants(0, call(100));
    let (_, mut ticket) = owner.ask(0, under(bare(1, 10), look()));
    owner.expect(&[(1, acquire(call(1)), &[])]);
    for round in 1..=32_u32 {
        let millis = u64::from(round) * 10_000;
        owner.expect(&[
            (millis - 1, acquire(call(u128::from(round) + 1)), &[]),
            (millis, In::Wake, &[demands(1)]),
            (millis, charged(1), &[Release(round)]),
        ]);
        let turn;
        (turn, ticket) = owner.ask(millis, under(bare(1, 10), again(ticket)));
        assert_eq!(turn - millis, if round < 32 { 20_000 } else { 10_000 });
    }
}

#[test]
fn a_look_finds_the_capacity_that_absent_jobs_leave_unless_they_are_due() {
    let (mut owner, [_, _, third]) = with_three_jobs();
    owner.expect(&[(10_400, In::Wake, &[])]);
    assert_eq!(owner.ask(10_400, again(third)).0, 20_400);
    owner.throttle.assert_consistent();
    owner.expect(&[(10_600, In::Wake, &[])]);
    assert_eq!(owner.ask(10_600, again(third)).0, 10_600);
}

#[test]
fn an_overdue_job_counts_for_half_a_minute_and_keeps_its_position() {
    let (mut owner, [first, ..]) = with_three_jobs();
    owner.step(10_600, In::Pause(100_000));
    let (turn, fourth) = owner.ask(40_000, look());
    assert_eq!((turn, fourth.ahead), (110_000, 3));
    owner.expect(&[(41_000, In::Wake, &[])]);
    assert_eq!(owner.ask(41_000, again(fourth)).1.ahead, 1);
    assert_eq!(owner.ask(41_000, again(first)).1.ahead, 0);
    assert_eq!(owner.ask(41_000, again(fourth)).1.ahead, 2);
}

#[test]
fn the_turns_within_a_window_increase_and_stay_when_jobs_look_again() {
    let limit = bare(50, 10);
    let mut owner = Owner::new();
    owner.step(0, In::Pause(10_000));
    let jobs: Vec<_> = (0..100).map(|_| owner.ask(1, under(limit, look()))).collect();
    for (number, &(turn, ticket)) in (0..100).zip(&jobs).collect::<Vec<_>>().into_iter().rev() {
        assert_eq!(turn, (1 + number / 50) * 10_000 + number % 50 * 2);
        assert_eq!(owner.ask(5_000, under(limit, again(ticket))).0, turn);
    }
}

#[test]
fn the_tenants_of_jobs_take_turns() {
    let of = |key, look: Acquire<u32>| {
        let scoping = Scoping::new(Vec::new(), Some(Tenant::new(key, 1).unwrap())).unwrap();
        look.with(|terms| terms.scoping = scoping)
    };
    let mut owner = full_owner();
    let large: Vec<_> = (0..20).map(|_| owner.ask(1, of("large", look())).1).collect();
    let small: Vec<_> = (0..3).map(|_| owner.ask(2, of("small", look())).1).collect();
    assert_eq!(small.iter().map(|ticket| ticket.ahead).collect::<Vec<_>>(), [1, 3, 5]);
    for ticket in &large[..2] {
        owner.ask(3, of("large", beginning(again(*ticket))));
    }
    assert_eq!(owner.ask(4, of("small", again(small[0]))).1.ahead, 0);
    owner.throttle.assert_consistent();
}

// In the next tests, 100 jobs of 8 calls count as 100 + (100 - √100) × 7 × 0.9 = 667 calls.

#[test]
fn jobs_count_with_the_calls_of_recent_jobs_but_not_with_earlier_calls() {
    let limit = bare(40, 10);
    let mut owner = Owner::new();
    owner.ask(0, under(limit, look()));
    for request in 101..=140 {
        owner.grants(0, under(limit, wait(request)));
    }
    owner.run_five_jobs(20_000, limit);
    assert_eq!(owner.turn_behind_a_hundred(20_000, limit) / 10_000, 3 + 667 / 40);
}

#[test]
fn less_urgent_calls_do_not_count_as_those_of_jobs() {
    let limit = bare(40, 10);
    let mut owner = Owner::new();
    owner.ask(0, under(limit, look()));
    for request in 1..=40 {
        owner.grants(0, under(limit, at_niceness(request, 6)));
    }
    assert_eq!(owner.turn_behind_a_hundred(0, limit) / 10_000, 1 + 100 / 40);
}

#[test]
fn the_size_of_jobs_follows_a_change() {
    let limit = bare(40, 10);
    let mut owner = Owner::new();
    owner.run_five_jobs(0, limit);
    for _ in 0..100 {
        owner.ask(0, under(limit, beginning(look())));
    }
    assert_eq!(owner.turn_behind_a_hundred(0, limit) / 10_000, 1 + 100 / 40);
}

#[test]
fn the_calls_of_unfinished_jobs_do_not_make_the_next_jobs_seem_larger() {
    let limit = bare(1_000, 10);
    let mut owner = Owner::new();
    for _ in 0..125 {
        owner.ask(0, under(limit, look()));
    }
    for request in 1..=1_000 {
        owner.grants(0, under(limit, wait(request + 1_000)));
    }
    assert_eq!(owner.turn_behind_a_hundred(0, limit) / 10_000, 1);
}

#[test]
fn jobs_count_with_the_tokens_that_recent_jobs_have_used() {
    let limit = bare(4_000, 10).counting(Dimension::Tokens);
    for (refunded, tokens_per_call) in [(0, 100), (2_000, 50)] {
        let mut owner = Owner::new();
        owner.run_five_jobs(0, limit);
        let charge = owner.grants[&40].charge;
        let refunded = Cost::ZERO.with_tokens(refunded);
        let reconciled = AdjustmentOutcome::Reconciled { charge, refunded, overage: Cost::ZERO };
        owner.throttle.adjusted(ledger(0), &reconciled);
        owner.step(0, In::Pause(10_000));
        let turn = owner.turn_behind_a_hundred(0, limit);
        assert_eq!(turn / 10_000, 1 + 667 * tokens_per_call / 4_000);
    }
}

#[test]
fn jobs_count_with_the_time_for_which_their_calls_hold_concurrency_slots() {
    let limit = RateLimit::concurrent(1).unwrap();
    let mut owner = Owner::new();
    for _ in 0..5 {
        owner.ask(0, under(limit, look()));
    }
    let mut held = None;
    for request in 0..40 {
        let millis = request * 100;
        let stamp = ledger(millis);
        if let Some(id) = held {
            owner.throttle.adjusted(stamp, &AdjustmentOutcome::HoldEnded(id));
        }
        owner.step(millis, acquire(under(limit, wait(request.into()))));
        let concurrency_slots = Some(ConcurrencySlots { count: 1, lease: limit.window() });
        let connection = Charged { cost: Cost::ONE, not_before: None, concurrency_slots };
        let verdict = ScopedVerdict { stamp, connection, ..ScopedVerdict::default() };
        let mut effects = Vec::new();
        owner.verdict(now(millis), &Verdict::Scoped(Box::new(verdict)), &mut effects);
        let [Effect::Grant { grant, .. }] = &effects[..] else { panic!("{effects:?}") };
        held = Some(HoldId { stamp, grant: grant.grant_number });
    }
    assert_eq!(owner.turn_behind_a_hundred(3_900, limit), 4_000 + 667 * 100);
}

#[test]
fn another_owner_answers_one_look_by_the_ticket_if_it_does_not_know_the_holders_ahead() {
    let (_, [first, _, third]) = with_three_jobs();
    let mut next = Owner::new();
    next.sequence = Sequence::after(OwnerGeneration::new(9), 100);
    let (turn, renewed) = next.ask(5_000, again(third));
    assert_eq!((turn, renewed.ahead), (20_000, 2));
    assert_eq!(next.ask(5_000, again(first)).0, 5_000);
    assert_eq!(next.ask(9_000, again(renewed)).0, 9_000);
}
