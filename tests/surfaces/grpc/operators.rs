//! `AdminService` for connections: limits, pauses and statistics.

use tonic::Code;
use tonic::transport::Channel;
use tonic_types::StatusExt;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::admin_service_client::AdminServiceClient;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;

use super::support::{HOUR, SECOND, Session, from_proto, to_proto, with_id};
use crate::support::{Server, acquire, acquire_request, connect, key, soon, try_request};

type Admin = AdminServiceClient<Channel>;

fn pattern(connection: &str) -> Option<v1::LimitPattern> {
    Some(v1::LimitPattern {
        platform: "test".to_owned(),
        connection: connection.to_owned(),
        scope: String::new(),
    })
}

/// Sets a limit of `count` an hour. Returns whether it has replaced another.
async fn set_limit(admin: &mut Admin, connection: &str, count: u32) -> bool {
    let policy = v1::LimitPolicy {
        replace_all: None,
        pattern: pattern(connection),
        limits: acquire("any", count, HOUR).limits,
    };
    soon(admin.set_limits(v1::SetLimitsRequest { policy: Some(policy) }))
        .await
        .unwrap()
        .into_inner()
        .has_replaced
}

/// Returns the pattern that applies to a connection, and its limit.
async fn effective_limit(admin: &mut Admin, connection: &str) -> Option<(String, u32)> {
    let response = soon(admin.get_limits(v1::GetLimitsRequest { key: key(connection) })).await;
    let policy = match response {
        Ok(response) => response.into_inner().policy.unwrap(),
        Err(status) => {
            assert_eq!(
                (status.code(), status.get_details_error_info().unwrap().reason.as_str()),
                (Code::NotFound, "NO_LIMITS")
            );
            return None;
        }
    };
    Some((policy.pattern.unwrap().connection, policy.limits[0].request_count))
}

#[tokio::test]
async fn a_remote_throttler_pauses_one_scope_and_an_import_shares_none() {
    let server = Server::start().await;
    let connection = turnstile::client::ConnectionKey::new("test", "app").unwrap();
    let scope = connection.with_scope(&turnstile::admin::ScopeName::new("a").unwrap());
    let remote = turnstile::Throttler::connect([server.address.to_string()]).await.unwrap();
    soon(remote.penalize(&scope, HOUR)).await.unwrap();
    for (key, is_paused) in [(&scope, true), (&connection, false)] {
        let (_, report) = soon(server.node.admin().connection(key)).await.unwrap();
        assert_eq!((&report.key, report.pause.is_some()), (key, is_paused));
    }

    let sharing = v1::ConnectionSharing {
        key: key("app").map(|key| v1::ConnectionKey { scope: "a".to_owned(), ..key }),
        sharing: "equal".to_owned(),
        ..Default::default()
    };
    let entry = Some(v1::state_entry::Entry::Allocation(sharing));
    let request = v1::ImportStateRequest {
        export_id: "test".to_owned(),
        entries: vec![v1::StateEntry { entry, ..Default::default() }],
        ..Default::default()
    };
    let mut state =
        v1::state_service_client::StateServiceClient::new(connect(server.address).await);
    let refused = soon(state.import_state(request)).await.unwrap_err();
    assert!(refused.message().starts_with("entries[0].allocation.key.scope"), "{refused}");
    server.stop().await;
}

#[tokio::test]
async fn the_longest_pattern_applies_and_limits_are_paginated() {
    let server = Server::start().await;
    let mut admin = Admin::new(connect(server.address).await);
    assert_eq!(effective_limit(&mut admin, "acme/1").await, None);
    for (connection, count) in [("*", 1), ("acme/*", 2), ("acme/1", 3), ("b", 9)] {
        assert!(!set_limit(&mut admin, connection, count).await);
    }
    assert!(set_limit(&mut admin, "b", 4).await, "it had another");
    for (connection, expected) in
        [("acme/1", ("acme/1", 3)), ("acme/2", ("acme/*", 2)), ("b", ("b", 4)), ("bc", ("*", 1))]
    {
        assert_eq!(
            effective_limit(&mut admin, connection).await,
            Some((expected.0.to_owned(), expected.1))
        );
    }
    let mut pages = Vec::new();
    let mut page_token = String::new();
    loop {
        let page = v1::ListLimitsRequest { platform: "test".to_owned(), page_size: 3, page_token };
        let page = soon(admin.list_limits(page)).await.unwrap().into_inner();
        pages.push(
            page.policies
                .into_iter()
                .map(|policy| policy.pattern.unwrap().connection)
                .collect::<Vec<_>>(),
        );
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    assert_eq!(pages, [vec!["*", "acme/*", "acme/1"], vec!["b"]]);
    let other =
        v1::ListLimitsRequest { platform: "other".to_owned(), ..v1::ListLimitsRequest::default() };
    assert!(soon(admin.list_limits(other)).await.unwrap().into_inner().policies.is_empty());
    let delete = || v1::DeleteLimitsRequest { pattern: pattern("acme/1") };
    soon(admin.delete_limits(delete())).await.unwrap();
    assert_eq!(effective_limit(&mut admin, "acme/1").await, Some(("acme/*".to_owned(), 2)));
    assert_eq!(soon(admin.delete_limits(delete())).await.unwrap_err().code(), Code::NotFound);
    server.stop().await;
}

#[tokio::test]
async fn new_limits_apply_to_waiters_and_override_callers() {
    let server = Server::start().await;
    let mut admin = Admin::new(connect(server.address).await);
    let mut client = server.client().await;
    soon(client.acquire(acquire_request(acquire("ruled", 1, HOUR)))).await.unwrap();
    let mut session = Session::open(&mut server.client().await).await;
    session.send(Message::Acquire(with_id(1, acquire("ruled", 1, HOUR)))).await;
    server.wait_for_waiters(1).await;
    set_limit(&mut admin, "*", 3).await;
    assert!(matches!(session.receive().await.1, Reply::Granted(_)), "the second of three");
    let tried = || async {
        soon(server.client().await.try_acquire(try_request(acquire("ruled", 9, HOUR))))
            .await
            .unwrap()
    };
    assert_eq!(tried().await.into_inner().outcome(), v1::Outcome::Granted);
    assert_eq!(
        tried().await.into_inner().outcome(),
        v1::Outcome::Throttled,
        "three of three, although the caller states nine"
    );
    let two = v1::Acquire { cost: Some(2), ..acquire("another", 1, HOUR) };
    soon(client.acquire(acquire_request(two))).await.unwrap();
    let costly = v1::Acquire { cost: Some(4), ..acquire("ruled", 9, HOUR) };
    let refused = soon(client.acquire(acquire_request(costly))).await.unwrap_err();
    assert_eq!(refused.get_details_error_info().unwrap().reason, "COST_OVER_LIMIT");
    server.stop().await;
}

#[tokio::test]
async fn a_paused_connection_grants_nothing_and_keeps_its_order() {
    let server = Server::start().await;
    let mut admin = Admin::new(connect(server.address).await);
    soon(admin.pause_connection(v1::PauseConnectionRequest { key: key("paused") })).await.unwrap();
    let mut session = Session::open(&mut server.client().await).await;
    for (count, number, niceness) in [(1, 1, 5), (2, 2, 0)] {
        session
            .send(Message::Acquire(v1::Acquire {
                niceness,
                ..with_id(number, acquire("paused", 9, HOUR))
            }))
            .await;
        server.wait_for_waiters(count).await;
    }
    let connection = soon(admin.get_connection(v1::GetConnectionRequest { key: key("paused") }))
        .await
        .unwrap()
        .into_inner();
    let connection = connection.connection.unwrap();
    let waiting: Vec<(u32, u64)> =
        connection.waiting.iter().map(|some| (some.niceness, some.count)).collect();
    assert_eq!(
        (connection.is_paused, connection.paused_for, waiting),
        (true, None, vec![(0, 1), (5, 1)])
    );
    soon(admin.resume_connection(v1::ResumeConnectionRequest { key: key("paused") }))
        .await
        .unwrap();
    let first = session.receive().await.0;
    let second = session.receive().await.0;
    assert_eq!([first, second], [super::support::id(2), super::support::id(1)]);

    let penalty = v1::PenalizeConnectionRequest { key: key("paused"), pause: Some(to_proto(HOUR)) };
    soon(admin.penalize_connection(penalty)).await.unwrap();
    let tried = soon(server.client().await.try_acquire(try_request(acquire("paused", 9, HOUR))))
        .await
        .unwrap()
        .into_inner();
    assert!(from_proto(tried.retry_after) > HOUR - 60 * SECOND);
    server.stop().await;
}

#[tokio::test]
async fn the_busiest_connections_come_first_and_unused_ones_are_empty() {
    let server = Server::start().await;
    let mut admin = Admin::new(connect(server.address).await);
    let mut client = server.client().await;
    for (name, count) in [("quiet", 9), ("full", 1), ("busy", 1)] {
        soon(client.acquire(acquire_request(acquire(name, count, HOUR)))).await.unwrap();
    }
    let session = Session::open(&mut server.client().await).await;
    session.send(Message::Acquire(with_id(1, acquire("busy", 1, HOUR)))).await;
    server.wait_for_waiters(1).await;
    let list = |top| v1::ListConnectionsRequest { top };
    let listed = soon(admin.list_connections(list(0))).await.unwrap().into_inner();
    let names: Vec<&str> = listed
        .connections
        .iter()
        .map(|connection| connection.key.as_ref().unwrap().connection.as_str())
        .collect();
    assert_eq!((names, listed.missing), (vec!["busy", "full", "quiet"], Vec::new()));
    let busy = &listed.connections[0];
    assert_eq!((busy.limits[0].used, busy.owner.len()), (1, 16));
    assert!(busy.longest_wait.is_some());
    assert_eq!(
        soon(admin.list_connections(list(2))).await.unwrap().into_inner().connections.len(),
        2
    );
    let unused = soon(admin.get_connection(v1::GetConnectionRequest { key: key("unused") }))
        .await
        .unwrap()
        .into_inner();
    let connection = unused.connection.unwrap();
    assert!(
        connection.waiting.is_empty() && connection.limits.is_empty() && unused.policy.is_none()
    );
    server.stop().await;
}
