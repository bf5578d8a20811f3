//! Sessions: many acquires over one stream.

use std::collections::HashSet;
use std::time::{Duration, Instant};

use tonic::{Code, Status};
use tonic_types::StatusExt;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;
use turnstile_server::api::Bounds;

use super::support::{HOUR, SECOND, Session, from_proto, id, to_proto, with_id};
use crate::support::{Server, acquire, acquire_request, soon};

/// The status that a unary call would have returned.
fn failure(reply: Reply) -> Status {
    let Reply::Failed(failed) = reply else { panic!("a failure: {reply:?}") };
    let status = Status::with_details(
        Code::from_i32(failed.code),
        failed.message,
        failed.status_details.into(),
    );
    assert!(status.get_details_error_info().is_some(), "{status}");
    status
}

fn grant(reply: Reply) -> v1::Granted {
    let Reply::Granted(granted) = reply else { panic!("a grant: {reply:?}") };
    granted
}

fn cancel(number: u128) -> Message {
    Message::Cancel(v1::Cancel { request_id: id(number) })
}

fn done(number: u128) -> Message {
    Message::Done(v1::Done { request_id: id(number), ..Default::default() })
}

fn give_back(number: u128) -> Message {
    Message::GiveBack(v1::GiveBack { request_id: id(number) })
}

const ENDED: Reply = Reply::Ended(v1::Ended {});

#[tokio::test]
async fn a_returned_slot_goes_to_the_next_request_but_a_used_one_does_not() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let full = |number| Message::Acquire(with_id(number, acquire("full", 1, HOUR)));
    session.send(full(1)).await;
    let (first, granted) = session.receive().await;
    let granted = grant(granted).grant.unwrap();
    assert_eq!((&first, &granted.request_id), (&id(1), &id(1)));
    session.send(full(2)).await;
    server.wait_for_waiters(1).await;
    session.send(give_back(1)).await;
    assert_eq!(session.receive().await, (id(1), ENDED));
    let (second, next) = session.receive().await;
    assert!(
        second == id(2) && grant(next).grant.unwrap().grant_number > granted.grant_number,
        "the next has the slot"
    );
    // `done` gets no reply: the next one belongs to the try.
    session.send(done(2)).await;
    session.send(Message::TryAcquire(with_id(3, acquire("full", 1, HOUR)))).await;
    let (third, throttled) = session.receive().await;
    let Reply::Throttled(throttled) = throttled else { panic!("nothing is free: {throttled:?}") };
    assert!(third == id(3) && from_proto(throttled.retry_after) > HOUR - 60 * SECOND);
    server.stop().await;
}

#[tokio::test]
async fn time_waited_elsewhere_counts_for_the_order() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let full = |number, waited| {
        Message::Acquire(v1::Acquire { waited, ..with_id(number, acquire("full", 1, HOUR)) })
    };
    session.send(full(1, None)).await;
    let first = grant(session.receive().await.1).grant.unwrap();
    session.send(full(2, None)).await;
    server.wait_for_waiters(1).await;
    // These two have already waited elsewhere, the first one longer.
    for (number, waited) in [(3, 90), (4, 80)] {
        session.send(full(number, Some(to_proto(waited * SECOND)))).await;
    }
    server.wait_for_waiters(3).await;
    for (gives_back, next) in [(1, 3), (3, 4), (4, 2)] {
        session.send(give_back(gives_back)).await;
        assert_eq!(session.receive().await, (id(gives_back), ENDED));
        let (request_id, reply) = session.receive().await;
        let granted = grant(reply).grant.unwrap();
        assert_eq!(request_id, id(next));
        assert!(
            granted.owner_generation == first.owner_generation
                && granted.grant_number > first.grant_number,
            "one owner numbers them all"
        );
        assert_eq!(from_proto(granted.waited) > 70 * SECOND, next > 2);
    }
    server.stop().await;
}

#[tokio::test]
async fn a_grant_tells_its_age_and_what_the_clients_clock_shows_at_least() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let roomy =
        |number| Some(Message::Acquire(with_id(number, acquire("roomy", 1_000_000, SECOND))));
    session.send_stamped(None, roomy(1)).await;
    assert_eq!(grant(session.receive().await.1).stamp_nanos, None);
    let sent = Instant::now();
    session.send_stamped(Some(500), None).await;
    session.send_stamped(Some(400), None).await;
    // What has passed since then counts, too, but for what a slow clock may not have counted.
    for number in 2.. {
        session.send_stamped(None, roomy(number)).await;
        let granted = grant(session.receive().await.1);
        let counted = Duration::from_nanos(granted.stamp_nanos.unwrap() - 500);
        assert!(counted < sent.elapsed(), "{counted:?}");
        if counted > Duration::from_millis(5) {
            break;
        }
    }
    let newest = 1 << 40;
    session.send_stamped(Some(newest), roomy(0)).await;
    assert!(grant(session.receive().await.1).stamp_nanos >= Some(newest));
    server.stop().await;
}

#[tokio::test]
async fn cancelled_requests_leave_the_queue_and_others_are_granted() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let full = |number| Message::Acquire(with_id(number, acquire("full", 1, HOUR)));
    session.send(full(0)).await;
    drop(grant(session.receive().await.1));
    for number in 1..=1000 {
        session.send(full(number)).await;
    }
    server.wait_for_waiters(1000).await;
    let mut ended = HashSet::new();
    for number in (1..=1000).filter(|number| *number != 500) {
        session.send(cancel(number)).await;
        let (request_id, reply) = session.receive().await;
        assert_eq!(reply, ENDED);
        ended.insert(request_id);
    }
    assert_eq!(ended.len(), 999);
    server.wait_for_waiters(1).await;
    session.send(give_back(0)).await;
    assert_eq!(session.receive().await, (id(0), ENDED));
    let (request_id, reply) = session.receive().await;
    assert_eq!((request_id, grant(reply).grant.unwrap().request_id), (id(500), id(500)));
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_requests_sent_at_once_keep_their_order() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    for number in 0..1000 {
        session.send(Message::Acquire(with_id(number, acquire("roomy", 1000, HOUR)))).await;
    }
    let mut arrivals = Vec::new();
    for _ in 0..1000 {
        let (request_id, reply) = session.receive().await;
        arrivals.push((grant(reply).grant.unwrap().arrival, request_id));
    }
    arrivals.sort_unstable();
    let order: Vec<_> = arrivals.into_iter().map(|(_, request_id)| request_id).collect();
    assert_eq!(order, (0..1000).map(id).collect::<Vec<_>>());
    server.stop().await;
}

#[tokio::test]
async fn a_cancel_that_crosses_a_grant_gives_it_back() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let full = |number| Message::Acquire(with_id(number, acquire("full", 1, HOUR)));
    session.send(full(1)).await;
    drop(grant(session.receive().await.1));
    session.send(cancel(1)).await;
    assert_eq!(session.receive().await, (id(1), ENDED));
    session.send(full(2)).await;
    assert_eq!(session.receive().await.0, id(2));
    server.stop().await;
}

#[tokio::test]
async fn a_dropped_session_leaves_nothing_in_the_queue() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    for number in 0..100 {
        session.send(Message::Acquire(with_id(number, acquire("full", 1, HOUR)))).await;
    }
    drop(grant(session.receive().await.1));
    server.wait_for_waiters(99).await;
    drop(session);
    server.wait_for_waiters(0).await;
    server.stop().await;
}

#[tokio::test]
async fn a_half_closed_session_serves_its_waiting_requests_and_ends() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    for number in 0..3 {
        session.send(Message::Acquire(with_id(number, acquire("slow", 1, SECOND / 5)))).await;
    }
    session.half_close();
    for number in 0..3 {
        assert_eq!(session.receive().await.0, id(number));
    }
    session.end().await.unwrap();
    server.stop().await;
}

#[tokio::test]
async fn a_refused_message_gets_a_reply_and_the_session_stays_open() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let roomy = |number| with_id(number, acquire("roomy", 5, HOUR));
    let without_key = Message::Acquire(v1::Acquire { key: None, ..roomy(1) });
    let without_id = Message::Acquire(v1::Acquire { request_id: String::new(), ..roomy(1) });
    let too_much = Message::TryAcquire(v1::Acquire { cost: Some(6), ..roomy(1) });
    let cases = [
        (without_key, id(1), Code::InvalidArgument, "acquire.key"),
        (without_id, String::new(), Code::InvalidArgument, "acquire.request_id"),
        (too_much, id(1), Code::InvalidArgument, "try_acquire.cost"),
        (
            Message::Cancel(v1::Cancel { request_id: String::new() }),
            String::new(),
            Code::InvalidArgument,
            "cancel.request_id",
        ),
        (cancel(1), id(1), Code::NotFound, ""),
        (done(1), id(1), Code::NotFound, ""),
        (give_back(1), id(1), Code::NotFound, ""),
    ];
    for (message, expected_id, code, field) in cases {
        session.send(message).await;
        let (request_id, reply) = session.receive().await;
        let status = failure(reply);
        assert_eq!((request_id, status.code()), (expected_id, code), "{status}");
        let violations =
            status.get_details_bad_request().map(|bad| bad.field_violations).unwrap_or_default();
        assert_eq!(violations.first().map_or("", |violation| &violation.field), field);
    }
    session.send(Message::Acquire(roomy(1))).await;
    assert_eq!(grant(session.receive().await.1).grant.unwrap().request_id, id(1));
    session.send(Message::Acquire(roomy(1))).await;
    let twice = failure(session.receive().await.1);
    assert_eq!(twice.get_details_error_info().unwrap().reason, "REQUEST_ID_IN_USE");
    server.stop().await;
}

#[tokio::test]
async fn an_oversized_id_gets_a_reply_and_the_session_stays_open() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let long = "7".repeat(65_500);
    session.send(Message::Cancel(v1::Cancel { request_id: long.clone() })).await;
    let (request_id, reply) = session.receive().await;
    assert!(request_id == long && failure(reply).message().contains("has 65500 bytes"));
    session.send(Message::Acquire(with_id(1, acquire("roomy", 5, HOUR)))).await;
    assert_eq!(session.receive().await.0, id(1));
    server.stop().await;
}

#[tokio::test]
async fn beyond_max_session_requests_an_acquire_is_refused() {
    let mut bounds = Bounds::default();
    bounds.max_session_requests = 2;
    let server = Server::start_with_bounds(bounds).await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let full = |number| Message::Acquire(with_id(number, acquire("full", 1, HOUR)));
    session.send(full(1)).await;
    drop(grant(session.receive().await.1));
    session.send(full(2)).await;
    session.send(full(3)).await;
    let (request_id, reply) = session.receive().await;
    let status = failure(reply);
    assert_eq!(
        (request_id, status.code(), status.message()),
        (id(3), Code::ResourceExhausted, "max_session_requests is reached: 2")
    );
    assert_eq!(
        status.get_details_quota_failure().unwrap().violations[0].subject,
        "max_session_requests"
    );
    assert!(status.get_details_retry_info().is_some());
    session.send(give_back(1)).await;
    assert_eq!(session.receive().await, (id(1), ENDED));
    assert_eq!(session.receive().await.0, id(2));
    server.stop().await;
}

#[tokio::test]
async fn a_backlog_that_fills_a_session_locks_out_no_other_connection_or_priority() {
    let mut bounds = Bounds::default();
    bounds.max_session_requests = 100;
    let server = Server::start_with_bounds(bounds).await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let ask = |number, connection, niceness| {
        let mut acquire = with_id(number, acquire(connection, 1, HOUR));
        acquire.niceness = niceness;
        Message::Acquire(acquire)
    };
    session.send(ask(1, "busy", 5)).await;
    drop(grant(session.receive().await.1));
    for number in 2..=101 {
        session.send(ask(number, "busy", 5)).await;
    }
    let (request_id, reply) = session.receive().await;
    assert_eq!((request_id, failure(reply).code()), (id(101), Code::ResourceExhausted));
    session.send(ask(102, "busy", 0)).await;
    session.send(ask(103, "idle", 5)).await;
    let (request_id, reply) = session.receive().await;
    assert_eq!(request_id, id(103));
    drop(grant(reply));
    session.send(give_back(1)).await;
    assert_eq!(session.receive().await, (id(1), ENDED));
    let (request_id, reply) = session.receive().await;
    assert_eq!(request_id, id(102));
    drop(grant(reply));
    server.stop().await;
}

#[tokio::test]
async fn sessions_and_unary_calls_share_one_queue() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut other = server.client().await;
    let mut session = Session::open(&mut client).await;
    session.send(Message::Acquire(with_id(1, acquire("shared", 1, HOUR)))).await;
    drop(grant(session.receive().await.1));
    let request = acquire_request(acquire("shared", 1, HOUR));
    let unary = tokio::spawn(async move { other.acquire(request).await });
    server.wait_for_waiters(1).await;
    session.send(Message::Acquire(with_id(2, acquire("shared", 1, HOUR)))).await;
    server.wait_for_waiters(2).await;
    session.send(give_back(1)).await;
    assert_eq!(session.receive().await, (id(1), ENDED));
    soon(unary).await.unwrap().unwrap();
    server.wait_for_waiters(1).await;
    server.stop().await;
}
