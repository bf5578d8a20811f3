//! Tests of parked acquires, and of messages that come twice or too late.

use super::*;
use crate::model::cost::Cost;
use crate::model::grant::{LogIndex, RequestId};
use crate::model::key::ConnectionKey;
use crate::model::rate::{Limits, Niceness, RateLimit};
use crate::model::terms::Terms;
use crate::scheduling::session::PatienceLeft;

type End = OwnerEnd<(), &'static str, &'static str>;
type AnyTask = Option<Task<(), (), &'static str, &'static str>>;

const fn at(millis: u64) -> Timestamp {
    Timestamp::from_nanos(millis * 1_000_000)
}

const fn epoch(index: u64) -> Epoch {
    Epoch(LogIndex(index))
}

fn acquire(epoch: Epoch) -> RoutedAcquire {
    RoutedAcquire {
        ticket: None,
        worker: None,
        key: ConnectionKey::new("test", "session").unwrap(),
        epoch,
        id: RequestId::new(1),
        attempt: None,
        terms: Terms {
            retryable: true,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::URGENT,
            cost: Cost::ONE,
            limits: Limits::new([RateLimit::new(1, Duration::from_secs(1)).unwrap()]).unwrap(),
            scoping: None,
            label: None,
        },
        began_at: None,
        ranks_by: None,
        patience: PatienceLeft::Endless,
    }
}

/// An end where request 1 waits, and one where it has a slot.
fn ends() -> [End; 2] {
    [false, true].map(|is_granted| {
        let mut end = End::new(at(0), 0);
        let open = end.admit(at(0), epoch(1), 1, acquire(epoch(1)), ()).unwrap();
        end.wait(1, open, "queue");
        if is_granted {
            let Some(Replied::Acquire(open)) = end.on_reply(1) else { panic!() };
            end.grant(1, open, "slot");
        }
        end
    })
}

#[test]
fn each_message_means_one_thing_in_each_state() {
    let messages: [(ToOwner<()>, [&str; 2]); 6] = [
        (ToOwner::Acquire(acquire(epoch(1))), ["", ""]),
        (ToOwner::Control(()), ["", ""]),
        (ToOwner::Cancel, ["Leave queue", "GiveBack slot"]),
        (ToOwner::TooLate, ["", "Requeue slot"]),
        (ToOwner::GiveBack, ["", "GiveBack slot"]),
        (ToOwner::Done(None), ["", "Used slot"]),
    ];
    for (message, expected) in messages {
        for (mut end, expected) in ends().into_iter().zip(expected) {
            let mut name = |number| match end.on_message(number, message.clone()) {
                Some(Task::Leave(_, waiter)) => format!("Leave {waiter}"),
                Some(Task::GiveBack(_, slot)) => format!("GiveBack {slot}"),
                Some(Task::Requeue(_, slot)) => format!("Requeue {slot}"),
                Some(Task::Used(_, slot, _)) => format!("Used {slot}"),
                Some(Task::Admit(_)) => "Admit".to_owned(),
                Some(Task::Answer(())) => "Answer".to_owned(),
                None => String::new(),
            };
            assert_eq!(name(1), expected, "{message:?}");
            let is_new = matches!(message, ToOwner::Acquire(_) | ToOwner::Control(()));
            assert_eq!(name(2).is_empty(), !is_new, "{message:?} about an unknown request");
        }
    }
}

#[test]
fn only_the_rank_of_a_resent_request_allows_for_an_error_of_the_routers_clock() {
    let rank_of = |began_at| {
        let mut end = End::new(at(0), 0);
        let routed = RoutedAcquire { began_at, ranks_by: Some(at(100)), ..acquire(epoch(1)) };
        let open = end.admit(at(400), epoch(1), 1, routed, ()).unwrap();
        end.to_acquire(at(400), &open, ()).ranks_by
    };
    assert_eq!([rank_of(None), rank_of(Some(at(100)))], [Some(at(100)), Some(at(95))]);
}

#[test]
fn a_slot_is_granted_once() {
    let [_, mut granted] = ends();
    assert!(granted.on_reply(1).is_none() && granted.on_reply(2).is_none());
    let slot: AnyTask = granted.on_message(1, ToOwner::GiveBack);
    assert!(matches!(slot, Some(Task::GiveBack(_, "slot"))));
    let again: AnyTask = granted.on_message(1, ToOwner::GiveBack);
    assert!(again.is_none());
}

#[test]
fn a_cancelled_request_without_a_slot_needs_no_reply() {
    let mut end = End::new(at(0), 0);
    end.control(3);
    let cancelled: AnyTask = end.on_message(3, ToOwner::Cancel);
    assert!(cancelled.is_none() && end.on_reply(3).is_none());
    end.control(4);
    assert!(matches!(end.on_reply(4), Some(Replied::Control)));
}

#[test]
fn a_ring_releases_the_acquires_that_wait_for_it_in_order() {
    let mut end = End::new(at(0), 0);
    assert_eq!(end.parked_until(), None);
    for (number, index) in [(1, 3), (2, 2), (3, 2), (4, 2)] {
        assert!(end.admit(at(number), epoch(1), number, acquire(epoch(index)), ()).is_none());
    }
    for message in [ToOwner::Acquire(acquire(epoch(2))), ToOwner::Cancel] {
        let task: AnyTask = end.on_message(3, message);
        assert!(task.is_none());
    }
    let mut released = |now, index| {
        let released = end.release(at(now), epoch(index)).into_iter();
        let is_known = |released| matches!(released, Released::RingKnown(_));
        released.map(|(number, released)| (number, is_known(released))).collect::<Vec<_>>()
    };
    assert_eq!(released(10, 2), [(2, true), (4, true)]);
    assert_eq!(released(1_000, 2), []);
    assert_eq!(released(1_001, 2), [(1, false)]);
}

#[test]
fn the_end_of_a_session_empties_the_queues_and_leaves_granted_slots_used() {
    let [mut waiting, mut granted] = ends();
    assert!(waiting.admit(at(0), epoch(1), 2, acquire(epoch(2)), ()).is_none());
    let left = waiting.end();
    assert_eq!(left.iter().map(|(_, waiter)| *waiter).collect::<Vec<_>>(), ["queue"]);
    assert!(granted.end().is_empty() && waiting.parked_until().is_none());
}
