//! Scopes and fairness keys in unary calls and in sessions.

use tonic::{Code, Status};
use tonic_types::StatusExt as _;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;

use super::support::{HOUR, Session, id, with_id};
use crate::support::{Server, acquire, acquire_request, key, soon, try_over_grpc};

/// A scope with `count` slots an hour.
fn scope(name: &str, count: u32) -> v1::Scope {
    v1::Scope { name: name.to_owned(), limits: acquire("", count, HOUR).limits, cost: None }
}

/// An acquire of a connection with `count` slots an hour.
fn scoped(count: u32, scopes: impl Into<Vec<v1::Scope>>) -> v1::Acquire {
    v1::Acquire { scopes: scopes.into(), ..acquire("app", count, HOUR) }
}

/// The field and the rule in the details of an error.
#[track_caller]
fn violation(status: &Status) -> (String, String) {
    assert_eq!(status.code(), Code::InvalidArgument, "{status}");
    let violation = status.get_details_bad_request().unwrap().field_violations.remove(0);
    (violation.field, violation.description)
}

#[tokio::test]
async fn a_grant_is_marked_if_its_acquire_had_scopes_or_a_fairness_key() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let fair = v1::Acquire { fairness_key: "acme".to_owned(), ..scoped(9, []) };
    let cases = [(scoped(9, []), false), (scoped(9, [scope("a", 9)]), true), (fair, true)];
    for (number, (acquire, is_scoped)) in (1..).zip(cases) {
        let grant = try_over_grpc(&client, acquire.clone()).await.grant.unwrap();
        assert_eq!(grant.is_scoped, is_scoped, "{acquire:?}");
        session.send(Message::Acquire(with_id(number, acquire))).await;
        let (_, Reply::Granted(granted)) = session.receive().await else { panic!("no grant") };
        assert_eq!(granted.grant.unwrap().is_scoped, is_scoped);
    }
    server.stop().await;
}

#[tokio::test]
async fn answers_name_the_scope_that_blocks_until_a_slot_is_given_back() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let of = |issue: &str| scoped(9, [scope(issue, 1), scope("site", 1)]);
    let permit = try_over_grpc(&client, of("issue/1")).await.grant.unwrap().permit;
    let refused = try_over_grpc(&client, of("issue/2")).await;
    assert_eq!(refused.blocked_by.unwrap().scope, "site");
    session.send(Message::TryAcquire(with_id(1, of("issue/2")))).await;
    let (_, Reply::Throttled(throttled)) = session.receive().await else { panic!("a slot") };
    assert_eq!(throttled.blocked_by.unwrap().scope, "site");

    session.send(Message::Acquire(with_id(2, of("issue/1")))).await;
    server.wait_for_waiters(1).await;
    let question = v1::ExplainRequest { key: key("app"), request_id: id(2), node: String::new() };
    let explained = soon(client.explain(question)).await.unwrap().into_inner();
    let blocked_by = explained.blocked_by.unwrap();
    assert_eq!((blocked_by.scope.as_str(), explained.position), ("issue/1", 1));
    assert_eq!(blocked_by.limit.unwrap().request_count, 1);

    soon(client.give_back(v1::GiveBackRequest { permit })).await.unwrap();
    assert!(matches!(session.receive().await, (_, Reply::Granted(_))));
    session.send(Message::GiveBack(v1::GiveBack { request_id: id(2) })).await;
    soon(client.acquire(acquire_request(of("issue/1")))).await.unwrap();
    server.stop().await;
}

#[tokio::test]
async fn the_longest_permit_can_be_given_back() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let long = |letter: &str| letter.repeat(256);
    let costly = |letter| v1::Scope { cost: Some(1 << 30), ..scope(&long(letter), 1 << 30) };
    let mut acquire = scoped(1, ["a", "b", "c", "d"].map(costly));
    acquire.key =
        Some(v1::ConnectionKey { platform: long("p"), connection: long("c"), scope: "".into() });
    let permit = try_over_grpc(&client, acquire.clone()).await.grant.unwrap().permit;
    soon(client.give_back(v1::GiveBackRequest { permit })).await.unwrap();
    soon(client.acquire(acquire_request(acquire))).await.unwrap();
    server.stop().await;
}

#[tokio::test]
async fn bad_scopes_are_refused_with_field_and_rule_and_charge_nothing() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let user = || scope("user", 2);
    let team = || scope("team", 2);
    let good = || scoped(2, [user(), team()]);
    let costing = |cost| scoped(2, [user(), v1::Scope { cost: Some(cost), ..team() }]);
    let weighing = |name: &str, weight| v1::Acquire {
        fairness_key: name.to_owned(),
        fairness_weight: Some(weight),
        ..good()
    };
    let many = |count: u32| {
        let named = |number: u32| v1::Scope { name: number.to_string(), ..v1::Scope::default() };
        scoped(2, (0..count).map(named).collect::<Vec<_>>())
    };
    let mut in_key = good();
    in_key.key.as_mut().unwrap().scope = "user".to_owned();
    try_over_grpc(&client, good()).await.grant.unwrap();
    for (acquire, field, parts) in [
        (many(5), "scopes", ["5", "4"]),
        (many(5_000), "scopes", ["5000", "4"]),
        (scoped(2, [user(), user()]), "scopes", ["\"user\"", "once"]),
        (scoped(2, [user(), scope("", 2)]), "scopes[1].name", ["empty", "1 to 256"]),
        (scoped(2, [scope("a", 0)]), "scopes[0].limits[0].request_count", ["0", "at least 1"]),
        (costing(0), "scopes[1].cost", ["0", "at least 1"]),
        (costing(3), "scopes", ["\"team\"", "3 is over the limit of 2"]),
        (v1::Acquire { cost: Some(2), ..scoped(2, [scope("a", 1)]) }, "scopes", ["\"a\"", "over"]),
        (weighing("acme", 0), "fairness_weight", ["0", "1 to 1"]),
        (weighing("", 2), "fairness_weight", ["2", "key"]),
        (in_key, "key.scope", ["is set", "whole connection"]),
    ] {
        let status = soon(client.acquire(acquire_request(acquire.clone()))).await.unwrap_err();
        let (named, rule) = violation(&status);
        assert_eq!(named, format!("acquire.{field}"), "{rule}");
        assert!(parts.iter().all(|part| rule.contains(part)), "{field}: {rule}");
        session.send(Message::Acquire(with_id(1, acquire))).await;
        let (_, Reply::Failed(failed)) = session.receive().await else { panic!("{field}") };
        let details = failed.status_details.into();
        let status = Status::with_details(failed.code.into(), failed.message, details);
        assert_eq!(violation(&status), (named, rule));
    }
    // The node refuses this by its length, like a million, which take the client long to encode.
    let oversize = scoped(2, vec![v1::Scope::default(); 50_000]);
    let status = soon(client.acquire(acquire_request(oversize))).await.unwrap_err();
    assert!(status.message().contains("65536"), "{status}");
    // The order of the scopes is free.
    try_over_grpc(&client, scoped(2, [team(), user()])).await.grant.unwrap();
    server.stop().await;
}
