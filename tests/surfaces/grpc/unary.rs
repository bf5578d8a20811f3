//! The unary calls `Acquire`, `TryAcquire` and `GiveBack`.

use tonic::Code;
use tonic_types::StatusExt;
use turnstile_core::wire::v1;

use super::support::{HOUR, SECOND, from_proto, id, to_proto, with_id};
use crate::support::{Server, acquire, acquire_request, soon, try_request};

#[tokio::test]
async fn a_grant_describes_its_slot() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut with_margins = with_id(7, acquire("margins", 5, 10 * SECOND));
    with_margins.limits[0].delivery_bound = Some(to_proto(SECOND));
    with_margins.limits[0].guard = Some(to_proto(SECOND / 2));
    let response = soon(client.acquire(acquire_request(with_margins))).await.unwrap().into_inner();
    assert_eq!((response.outcome(), response.retry_after), (v1::Outcome::Granted, None));
    let grant = response.grant.unwrap();
    assert_eq!(grant.request_id, id(7));
    assert!(grant.arrival >= 1 && grant.grant_number > grant.arrival, "{grant:?}");
    assert!(from_proto(grant.waited) < 10 * SECOND);
    let margin = grant.margin.unwrap();
    assert_eq!((from_proto(margin.delivery), from_proto(margin.guard)), (SECOND, SECOND / 2));
    let start_within = from_proto(grant.start_within);
    assert!(!start_within.is_zero() && start_within < SECOND, "{start_within:?}");

    let bare = soon(client.acquire(acquire_request(acquire("bare", 5, SECOND))))
        .await
        .unwrap()
        .into_inner()
        .grant
        .unwrap();
    assert_eq!(bare.start_within, None);
    assert!(bare.request_id.len() == 36, "a UUID: {}", bare.request_id);
    server.stop().await;
}

#[tokio::test]
async fn a_try_without_a_free_slot_is_throttled_at_once() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let granted = soon(client.try_acquire(try_request(acquire("tried", 1, HOUR))))
        .await
        .unwrap()
        .into_inner();
    assert_eq!((granted.outcome(), granted.retry_after), (v1::Outcome::Granted, None));
    let throttled = soon(client.try_acquire(try_request(acquire("tried", 1, HOUR))))
        .await
        .unwrap()
        .into_inner();
    assert_eq!((throttled.outcome(), throttled.grant), (v1::Outcome::Throttled, None));
    let retry_after = from_proto(throttled.retry_after);
    assert!(retry_after > HOUR - 60 * SECOND && retry_after <= HOUR, "{retry_after:?}");
    server.stop().await;
}

#[tokio::test]
async fn max_wait_refuses_a_longer_wait_at_once() {
    let server = Server::start().await;
    let mut client = server.client().await;
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let impatient = v1::Acquire { max_wait: Some(to_proto(HOUR / 2)), ..acquire("full", 1, HOUR) };
    let response = soon(client.acquire(acquire_request(impatient))).await.unwrap().into_inner();
    assert_eq!((response.outcome(), response.grant), (v1::Outcome::Throttled, None));
    assert!(from_proto(response.retry_after) > HOUR / 2);
    server.stop().await;
}

#[tokio::test]
async fn a_retry_after_a_grant_is_refused_until_the_slot_is_given_back() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let request = || acquire_request(with_id(1, acquire("retried", 5, HOUR)));
    let granted = soon(client.acquire(request())).await.unwrap().into_inner().grant.unwrap();
    let again = soon(client.acquire(request())).await.unwrap_err();
    assert_eq!(again.code(), Code::AlreadyExists);
    assert_eq!(again.get_details_error_info().unwrap().reason, "ALREADY_GRANTED");
    soon(client.give_back(v1::GiveBackRequest { permit: granted.permit })).await.unwrap();
    soon(client.acquire(request())).await.unwrap();
    server.stop().await;
}

#[tokio::test]
async fn call_deadline_and_acquire_timeout_both_end_the_wait() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let full = || acquire("full", 1, HOUR);
    soon(client.acquire(acquire_request(full()))).await.unwrap();
    let timed = v1::Acquire { timeout: Some(to_proto(SECOND / 20)), ..full() };
    let error = soon(client.acquire(acquire_request(timed))).await.unwrap_err();
    assert_eq!(error.code(), Code::DeadlineExceeded);
    assert_eq!(error.get_details_error_info().unwrap().reason, "DEADLINE_EXCEEDED");
    server.wait_for_waiters(0).await;

    // The header alone starts no timer in the client, so the error comes from the server.
    let mut late = tonic::Request::new(acquire_request(full()));
    late.metadata_mut().insert("grpc-timeout", "50m".parse().unwrap());
    let error = soon(client.acquire(late)).await.unwrap_err();
    assert!(matches!(error.code(), Code::DeadlineExceeded | Code::Cancelled), "{error}");
    server.wait_for_waiters(0).await;
    server.stop().await;
}
