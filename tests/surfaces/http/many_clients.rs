//! Many clients at once: they connect, wait and disconnect without affecting others.

use std::time::Duration;

use serde_json::json;
use tokio::net::TcpStream;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use super::support::{hourly, start_acquire};
use crate::support::{Server, acquire, connect, raise_descriptor_limit, read_response, soon};

#[tokio::test(flavor = "multi_thread")]
async fn five_hundred_disconnected_requests_leave_the_queue() {
    raise_descriptor_limit();
    let server = Server::start().await;
    let permit = server.post("/v1/acquire", &hourly("full", 1)).await.granted()["permit"].clone();
    let patient = server.start_waiting_request("full").await;
    let mut waiting = Vec::new();
    for _ in 0..500 {
        waiting.push(start_acquire(server.address, &hourly("full", 1)).await);
    }
    server.wait_for_waiters(501).await;
    drop(waiting);
    server.wait_for_waiters(1).await;
    assert_eq!(server.post("/v1/give-back", &json!({ "permit": permit })).await.status, 204);
    soon(read_response(patient)).await.granted();
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn all_requests_of_a_closed_session_leave_the_queue() {
    let server = Server::start().await;
    let permit = server.post("/v1/acquire", &hourly("full", 1)).await.granted()["permit"].clone();
    let patient = server.start_waiting_request("full").await;
    let mut client = ThrottleServiceClient::new(connect(server.address).await);
    let (requests, outgoing) = tokio::sync::mpsc::channel(16);
    let responses = soon(client.session(ReceiverStream::new(outgoing))).await.unwrap();
    for number in 0..500 {
        let acquire = v1::Acquire {
            request_id: number.to_string(),
            ..acquire("full", 1, Duration::from_secs(3600))
        };
        let message = Some(Message::Acquire(acquire));
        soon(requests.send(v1::SessionRequest { stamp_nanos: None, message })).await.unwrap();
    }
    server.wait_for_waiters(501).await;
    drop((requests, responses, client));
    server.wait_for_waiters(1).await;
    assert_eq!(server.post("/v1/give-back", &json!({ "permit": permit })).await.status, 204);
    soon(read_response(patient)).await.granted();
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_idle_sockets_block_no_request() {
    raise_descriptor_limit();
    let server = Server::start().await;
    let mut idle = Vec::new();
    for _ in 0..1000 {
        idle.push(soon(TcpStream::connect(server.address)).await.unwrap());
    }
    server.post("/v1/acquire", &hourly("roomy", 9)).await.granted();
    drop(idle);
    server.post("/v1/acquire", &hourly("roomy", 9)).await.granted();
    server.stop().await;
}
