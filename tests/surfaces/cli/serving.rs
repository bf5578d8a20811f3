//! A node as a process, called over the network by the generated gRPC client.

use std::time::Duration;

use tokio::sync::mpsc;
use tonic::Code;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use super::support::RunningNode;
use crate::support::{acquire, connect, soon};

/// A request of a connection with two slots an hour.
fn request(id: &str) -> v1::Acquire {
    v1::Acquire { request_id: id.to_owned(), ..acquire("served", 2, Duration::from_secs(3600)) }
}

#[tokio::test]
async fn a_node_serves_calls_and_sessions_until_it_is_terminated() {
    let mut node = RunningNode::in_memory();
    let mut client = ThrottleServiceClient::new(connect(node.address.parse().unwrap()).await);
    let unary = soon(client.acquire(v1::AcquireRequest { acquire: Some(request("first")) }))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(unary.outcome(), v1::Outcome::Granted);
    let first = unary.grant.unwrap();

    let (requests, outgoing) = mpsc::channel(2);
    let mut responses =
        soon(client.session(ReceiverStream::new(outgoing))).await.unwrap().into_inner();
    for id in ["second", "third"] {
        let message = Some(Message::Acquire(request(id)));
        requests.send(v1::SessionRequest { stamp_nanos: None, message }).await.unwrap();
    }
    let response = soon(responses.message()).await.unwrap().unwrap();
    let Some(Reply::Granted(granted)) = response.message else { panic!("a grant: {response:?}") };
    let second = granted.grant.unwrap();
    assert_eq!(second.request_id, "second");
    assert!(second.grant_number > first.grant_number, "{first:?} {second:?}");

    // One request holds a slot and one waits in the session. Neither delays the exit, and the
    // client gets an error.
    node.signal("TERM");
    assert_eq!(soon(responses.message()).await.unwrap_err().code(), Code::Unavailable);
    let output = node.wait();
    assert_eq!((output.code, output.stdout.as_str()), (Some(0), ""), "{}", output.stderr);
    assert!(
        !output.stderr.contains("closing connections that did not end in time"),
        "{}",
        output.stderr
    );
}
