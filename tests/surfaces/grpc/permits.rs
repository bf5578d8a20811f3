//! `GiveBack`, `Reconcile` and `Explain`.

use tonic::Code;
use tonic_types::StatusExt;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;

use super::support::{Client, HOUR, SECOND, Session, from_proto, id, to_proto, with_id};
use crate::support::{Server, acquire, acquire_request, key, soon, try_over_grpc};

/// An acquire with an estimate in tokens. The connection has 100 tokens an hour.
fn token_acquire(name: &str, estimate: u32) -> v1::Acquire {
    let mut acquire = acquire(name, 100, HOUR);
    acquire.limits[0].dimension = v1::Dimension::Tokens.into();
    v1::Acquire { tokens: Some(estimate), ..acquire }
}

fn usage(tokens: u32) -> Option<v1::Usage> {
    Some(v1::Usage { tokens: Some(tokens), ..v1::Usage::default() })
}

async fn acquire_grant(client: &mut Client, acquire: v1::Acquire) -> v1::Grant {
    soon(client.acquire(acquire_request(acquire))).await.unwrap().into_inner().grant.unwrap()
}

/// Returns whether a try with this estimate in tokens gets a slot.
async fn fits(client: &Client, name: &str, estimate: u32) -> bool {
    try_over_grpc(client, token_acquire(name, estimate)).await.outcome() == v1::Outcome::Granted
}

#[tokio::test]
async fn a_reconcile_refunds_unused_tokens_once() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let permit = acquire_grant(&mut client, token_acquire("model", 80)).await.permit;
    assert!(!fits(&client, "model", 21).await);
    for _ in 0..2 {
        let reconcile = v1::ReconcileRequest { permit: permit.clone(), usage: usage(30) };
        let response = soon(client.reconcile(reconcile)).await.unwrap().into_inner();
        assert_eq!(response.refunded.map(|count| count.tokens), Some(50));
        assert_eq!(response.overage.map(|count| count.tokens), Some(0));
    }
    assert!(fits(&client, "model", 70).await, "30 of 100 are used");
    assert!(!fits(&client, "model", 1).await);

    // A reconciled permit counts as used, so its slot cannot be given back.
    let refused = soon(client.give_back(v1::GiveBackRequest { permit })).await.unwrap_err();
    assert_eq!(refused.code(), Code::NotFound);
    assert_eq!(refused.get_details_error_info().unwrap().reason, "NOT_OPEN");
    server.stop().await;
}

#[tokio::test]
async fn tokens_beyond_the_estimate_are_charged() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let permit = acquire_grant(&mut client, token_acquire("model", 10)).await.permit;
    let nothing =
        v1::ReconcileRequest { permit: permit.clone(), usage: Some(v1::Usage::default()) };
    let refused = soon(client.reconcile(nothing)).await.unwrap_err();
    assert_eq!(refused.get_details_bad_request().unwrap().field_violations[0].field, "usage");
    let response = soon(client.reconcile(v1::ReconcileRequest { permit, usage: usage(60) }))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(response.overage.map(|count| count.tokens), Some(50));
    assert!(!fits(&client, "model", 41).await);
    assert!(fits(&client, "model", 40).await);

    let plain = acquire_grant(&mut client, acquire("plain", 5, HOUR)).await.permit;
    let refused = soon(client.reconcile(v1::ReconcileRequest { permit: plain, usage: usage(1) }))
        .await
        .unwrap_err();
    assert_eq!(refused.code(), Code::NotFound);
    server.stop().await;
}

#[tokio::test]
async fn a_returned_permit_frees_its_slot_and_cannot_be_reconciled() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let permit = acquire_grant(&mut client, token_acquire("model", 100)).await.permit;
    soon(client.give_back(v1::GiveBackRequest { permit: permit.clone() })).await.unwrap();
    let late =
        soon(client.reconcile(v1::ReconcileRequest { permit, usage: usage(1) })).await.unwrap_err();
    assert_eq!(late.code(), Code::NotFound);
    assert!(fits(&client, "model", 100).await);
    server.stop().await;
}

#[tokio::test]
#[expect(deprecated, reason = "the clients of 0.5.0 call `Release`")]
async fn release_gives_a_slot_back() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let permit = acquire_grant(&mut client, token_acquire("model", 100)).await.permit;
    assert!(!fits(&client, "model", 100).await);
    soon(client.release(v1::ReleaseRequest { permit })).await.unwrap();
    assert!(fits(&client, "model", 100).await);
    server.stop().await;
}

#[tokio::test]
async fn a_session_reconciles_its_permits() {
    let server = Server::start().await;
    let mut session = Session::open(&mut server.client().await).await;
    session.send(Message::Acquire(with_id(1, token_acquire("model", 80)))).await;
    assert!(matches!(session.receive().await, (_, Reply::Granted(_))));
    let reconcile = |number, usage| {
        Message::Reconcile(v1::Reconcile {
            request_id: id(number),
            usage,
            started_age: None,
            duration: None,
        })
    };
    session.send(reconcile(1, None)).await;
    let (request_id, reply) = session.receive().await;
    let Reply::Failed(failed) = reply else {
        panic!("a reconcile without usage must fail: {reply:?}")
    };
    assert_eq!((request_id, Code::from_i32(failed.code)), (id(1), Code::InvalidArgument));
    session.send(reconcile(1, usage(20))).await;
    let (request_id, reply) = session.receive().await;
    let Reply::Reconciled(reconciled) = reply else { panic!("it is not reconciled: {reply:?}") };
    assert_eq!((request_id, reconciled.refunded.map(|count| count.tokens)), (id(1), Some(60)));
    // A reconcile ends the request, as `done` does.
    session.send(reconcile(1, usage(20))).await;
    let Reply::Failed(failed) = session.receive().await.1 else { panic!("it was reconciled") };
    assert_eq!(Code::from_i32(failed.code), Code::NotFound);
    assert!(fits(&server.client().await, "model", 80).await);
    server.stop().await;
}

#[tokio::test]
async fn a_waiting_request_is_explained_and_an_unknown_one_is_not() {
    let server = Server::start().await;
    let mut client = server.client().await;
    acquire_grant(&mut client, acquire("full", 1, HOUR)).await;
    let session = Session::open(&mut server.client().await).await;
    for (count, number, niceness) in [(1, 1, 0), (2, 2, 5), (3, 3, 5)] {
        session
            .send(Message::Acquire(v1::Acquire {
                niceness,
                ..with_id(number, acquire("full", 1, HOUR))
            }))
            .await;
        server.wait_for_waiters(count).await;
    }
    let explain = |number| v1::ExplainRequest {
        key: key("full"),
        request_id: id(number),
        node: String::new(),
    };
    let explained = soon(client.explain(explain(3))).await.unwrap().into_inner();
    let ahead: Vec<(u32, u64)> =
        explained.ahead.iter().map(|ahead| (ahead.niceness, ahead.count)).collect();
    assert_eq!((explained.position, ahead), (3, vec![(0, 1), (5, 1)]));
    let wait = from_proto(explained.estimated_wait);
    assert!(wait > 3 * HOUR - 60 * SECOND && wait <= 3 * HOUR, "{wait:?}");
    assert!(from_proto(explained.waited) < 60 * SECOND);
    let unknown = soon(client.explain(explain(4))).await.unwrap_err();
    assert_eq!(unknown.get_details_error_info().unwrap().reason, "NOT_WAITING");
    let impatient = v1::Acquire { timeout: Some(to_proto(HOUR)), ..acquire("other", 1, HOUR) };
    acquire_grant(&mut client, impatient).await;
    server.stop().await;
}
