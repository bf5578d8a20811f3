//! Clients that disconnect, and servers and nodes that stop, while requests wait.

use tokio::task::JoinSet;
use tokio::time::Instant;
use tonic::Code;
use tonic_types::StatusExt;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;

use super::relay::Relay;
use super::support::{Client, HOUR, SECOND, Session, from_proto, to_proto, with_id};
use crate::support::{
    Server, acquire, acquire_request, connect, short_or_long, soon, wait_for_waiters,
};

#[tokio::test]
async fn five_hundred_dropped_calls_leave_the_queue() {
    let server = Server::start().await;
    let mut client = server.client().await;
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let mut same_connection = Session::open(&mut client).await;
    let mut other_connection = server.client().await;
    let mut waiting = JoinSet::new();
    for _ in 0..500 {
        let mut client = client.clone();
        let request = acquire_request(acquire("full", 1, HOUR));
        waiting.spawn(async move { client.acquire(request).await });
    }
    server.wait_for_waiters(500).await;
    waiting.abort_all();
    server.wait_for_waiters(0).await;
    same_connection.send(Message::Acquire(with_id(1, acquire("roomy", 9, HOUR)))).await;
    drop(same_connection.receive().await);
    for client in [&mut client, &mut other_connection] {
        soon(client.acquire(acquire_request(acquire("roomy", 9, HOUR)))).await.unwrap();
    }
    server.stop().await;
}

#[tokio::test]
async fn early_cancellations_do_not_close_the_connection() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    // Client and server share a thread: the number of yields decides how far the calls get before
    // they are cancelled.
    for yields in 0..20 {
        let mut calls = JoinSet::new();
        for _ in 0..short_or_long(60, 200) {
            let mut client = client.clone();
            let request = acquire_request(acquire("full", 1, HOUR));
            calls.spawn(async move { client.acquire(request).await });
        }
        for _ in 0..yields {
            tokio::task::yield_now().await;
        }
        soon(calls.shutdown()).await;
    }
    server.wait_for_waiters(0).await;
    session.send(Message::Acquire(with_id(1, acquire("roomy", 9, HOUR)))).await;
    drop(session.receive().await);
    server.stop().await;
}

#[tokio::test]
async fn a_client_that_is_silently_cut_off_leaves_the_queue() {
    let server = Server::start().await;
    let mut client = server.client().await;
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let relay = Relay::to(server.address).await;
    let session = Session::open(&mut Client::new(connect(relay.address).await)).await;
    session.send(Message::Acquire(with_id(1, acquire("full", 1, HOUR)))).await;
    server.wait_for_waiters(1).await;
    let _cut = relay.cut();
    server.wait_for_waiters(0).await;
    server.stop().await;
}

/// A stalled worker may find the grant in its socket, and start the call after the session's end.
#[tokio::test]
async fn a_grant_counts_from_its_latest_allowed_start_after_its_session_has_ended() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut request = acquire("late", 1, HOUR);
    request.limits[0].delivery_bound = Some(to_proto(60 * SECOND));
    let began = Instant::now();
    let mut session = Session::open(&mut client).await;
    session.send(Message::Acquire(with_id(1, request.clone()))).await;
    drop(session.receive().await);
    session.send(Message::Acquire(with_id(2, request.clone()))).await;
    server.wait_for_waiters(1).await;
    drop(session);
    server.wait_for_waiters(0).await;

    let mut session = Session::open(&mut client).await;
    session.send(Message::TryAcquire(with_id(3, request))).await;
    let (_, Reply::Throttled(throttled)) = session.receive().await else { panic!("no refusal") };
    let free_after = began.elapsed() + from_proto(throttled.retry_after);
    assert!(free_after >= HOUR + 60 * SECOND, "{free_after:?}");
    server.stop().await;
}

#[tokio::test]
async fn waiting_calls_fail_with_the_reason_when_the_node_stops() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let unary = {
        let mut client = client.clone();
        tokio::spawn(async move { client.acquire(acquire_request(acquire("full", 1, HOUR))).await })
    };
    session.send(Message::Acquire(with_id(1, acquire("full", 1, HOUR)))).await;
    server.wait_for_waiters(2).await;
    soon(server.node.shutdown()).await;
    let error = soon(unary).await.unwrap().unwrap_err();
    assert_eq!(
        (error.code(), error.message()),
        (Code::Unavailable, "the node has stopped: it was shut down")
    );
    assert_eq!(error.get_details_error_info().unwrap().reason, "NODE_STOPPED");
    assert!(error.get_details_retry_info().is_some());
    let (_, reply) = session.receive().await;
    assert!(format!("{reply:?}").contains("the node has stopped"), "{reply:?}");
    let later = soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap_err();
    assert_eq!(later.code(), Code::Unavailable);
}

#[tokio::test]
async fn waiting_calls_leave_the_queue_when_the_server_stops() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    let throttler = server.throttler.clone();
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let request = acquire_request(acquire("full", 1, HOUR));
    let unary = tokio::spawn(async move { client.acquire(request).await });
    session.send(Message::Acquire(with_id(1, acquire("full", 1, HOUR)))).await;
    server.wait_for_waiters(2).await;
    let node = server.stop_serving().await;
    let error = soon(unary).await.unwrap().unwrap_err();
    assert_eq!((error.code(), error.message()), (Code::Unavailable, "the server is stopping"));
    let ended = session.end().await.unwrap_err();
    assert_eq!(ended.code(), Code::Unavailable);
    wait_for_waiters(&throttler, 0).await;
    soon(node.shutdown()).await;
}
