//! Attempts: a client repeats an acquire if it got no reply.

use tonic::Code;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;

use super::support::{Client, HOUR, Session, to_proto, with_id};
use crate::support::{
    Server, acquire, acquire_request, connect, soon, start_cluster, temporary_directory,
    try_over_grpc,
};

/// An acquire with this attempt number. The connection allows one request an hour.
fn attempt(attempt: u64) -> v1::Acquire {
    v1::Acquire { attempt, ..with_id(1, acquire("hourly", 1, HOUR)) }
}

/// Returns whether another request gets a slot.
async fn has_room(client: &Client) -> bool {
    try_over_grpc(client, with_id(2, acquire("hourly", 1, HOUR))).await.grant.is_some()
}

#[tokio::test]
async fn a_lost_grant_is_sent_again_to_the_same_attempt_only() {
    let server = Server::start().await;
    let mut newest = 0;
    for _ in 0..20 {
        let mut client = server.client().await;
        let mut session = Session::open(&mut client).await;
        session.send(Message::Acquire(attempt(7))).await;
        // The test reads the grant, but to the node it looks lost: the session ends without `done`.
        let Reply::Granted(granted) = session.receive().await.1 else {
            panic!("the same attempt gets its slot again")
        };
        let grant = granted.grant.unwrap();
        assert!(grant.grant_number > newest, "the grant has a new number");
        newest = grant.grant_number;
        drop(session);
        assert!(!has_room(&client).await, "it is the same slot");
    }
    let mut client = server.client().await;
    for other in [0, 8] {
        let refused = soon(client.acquire(acquire_request(attempt(other)))).await.unwrap_err();
        assert_eq!(refused.code(), Code::AlreadyExists, "{refused}");
    }
    soon(client.acquire(acquire_request(attempt(7)))).await.unwrap();
    assert!(!has_room(&client).await);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_grant_frees_its_place_although_its_owner_has_drained() {
    let home = temporary_directory();
    let mut nodes = start_cluster(home.path(), 3, &[]).await;
    let mut session = Session::open(&mut Client::new(connect(nodes[0].address()).await)).await;
    let place = v1::RateLimit {
        max_concurrent: Some(1),
        lease: Some(to_proto(HOUR)),
        ..v1::RateLimit::default()
    };
    for has_drained in [false, true] {
        if has_drained {
            nodes[2].signal("TERM");
            tokio::task::block_in_place(|| nodes[2].wait());
        }
        for number in 0..24 {
            let mut acquire = with_id(number + 1, acquire(&number.to_string(), 1, HOUR));
            acquire.attempt = 7;
            acquire.limits = vec![place.clone()];
            session.send(Message::Acquire(acquire)).await;
            assert!(matches!(session.receive().await.1, Reply::Granted(_)));
        }
    }
}
