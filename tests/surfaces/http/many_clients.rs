//! Many clients at once: they connect, wait and disconnect without affecting others.

use serde_json::json;
use tokio::net::TcpStream;

use super::support::{hourly, start_acquire};
use crate::support::{Server, raise_descriptor_limit, read_response, soon};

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
