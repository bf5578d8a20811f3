//! The Rust client fails open only if the cluster is unreachable. If a node answers with an error
//! of protocol or input, no call runs unthrottled or waits forever.

use std::net::SocketAddr;

use futures_util::future::join_all;
use prost::Message as _;
use tokio::net::TcpListener;
use tonic::Code;
use tower::{Layer as _, ServiceExt as _, service_fn};
use turnstile::admin::LimitPattern;
use turnstile::client::{AllocationClient, AllocationError, Credentials};
use turnstile::security::TlsFiles;
use turnstile::{AcquireError, Connection, Node, NodeConfig, OnUnreachable, RateLimit, Throttler};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_response::Message as Reply;
use turnstile_embedded::port::StartingApi;
use turnstile_server::api::ApiServices;

use super::scripted_node::{SCRIPTED, Script, ScriptedNode, Step};
use super::support::{HOUR, SECOND, id};
use crate::support::{Server, eventually, repeat_if_stalled, soon, temporary_directory};

/// Servers that refuse each call, with a part of the error that the caller gets.
const REFUSING: [(Script, &str); 9] = [
    (Script::Status(Code::InvalidArgument), SCRIPTED),
    (Script::Status(Code::Internal), SCRIPTED),
    (Script::Status(Code::Unimplemented), SCRIPTED),
    (Script::Status(Code::Unauthenticated), SCRIPTED),
    (Script::Status(Code::PermissionDenied), SCRIPTED),
    (Script::Page(200), "HTTP 200"),
    (Script::Page(404), "HTTP 404"),
    (Script::Bytes(b"HTTP/1.1 400 Bad Request\r\n\r\n"), "HTTP/1.1 400"),
    (Script::Bytes(b"SSH-2.0-server\r\n"), "SSH-2.0"),
];

/// Nodes that accept a session, and then break its protocol.
const BREAKING: [(Script, &str); 9] = [
    (Script::Session(Step::End(Code::InvalidArgument)), SCRIPTED),
    (Script::Session(Step::End(Code::Internal)), SCRIPTED),
    (Script::Session(Step::End(Code::Ok)), "ended the session"),
    (Script::Session(Step::Cut(b"\0\0\0\0\x01\xff")), "decode"),
    (Script::Reply(|_| response(String::new(), invalid_argument())), "invalid answer"),
    (Script::Reply(|_| response(id(7), invalid_argument())), SCRIPTED),
    (Script::Reply(|_| response(id(7), Reply::Granted(v1::Granted::default()))), "no request"),
    (Script::Reply(|id| response(id, Reply::Granted(v1::Granted::default()))), "granted.grant"),
    (Script::Reply(|id| response(id, Reply::Ended(v1::Ended {}))), "invalid answer"),
];

/// What a client sees of nodes that are down, starting or draining.
const DOWN: [Script; 7] = [
    Script::Bytes(b""),
    Script::Bytes(b"HTTP/1.1 503 Service Unavailable\r\n\r\n"),
    // SETTINGS, then GOAWAY.
    Script::Bytes(b"\0\0\0\x04\0\0\0\0\0\0\0\x08\x07\0\0\0\0\0\0\0\0\0\0\0\0\0"),
    Script::Page(502),
    Script::Page(503),
    Script::Status(Code::Unavailable),
    Script::Status(Code::DeadlineExceeded),
];

/// What a client sees of nodes that are lost during a session.
const LOST: [Script; 5] = [
    Script::Session(Step::End(Code::Unavailable)),
    Script::Session(Step::Cut(b"")),
    Script::Session(Step::Cut(b"\0\0\0\0\x09half")),
    Script::Session(Step::Reset),
    Script::Session(Step::Die),
];

fn response(request_id: String, reply: Reply) -> v1::SessionResponse {
    v1::SessionResponse { request_id, message: Some(reply) }
}

fn invalid_argument() -> Reply {
    let code = Code::InvalidArgument.into();
    let message = SCRIPTED.to_owned();
    Reply::Failed(v1::Failed { code, message, status_details: Vec::new() })
}

fn throttler(nodes: &[SocketAddr]) -> Throttler {
    Throttler::connect(nodes.iter().map(SocketAddr::to_string)).in_order().lazy().unwrap()
}

fn connection() -> Connection {
    Connection::new("test", "fail-open", RateLimit::new(1_000, HOUR).unwrap()).unwrap()
}

async fn try_open(throttler: &Throttler) -> Result<Option<()>, AcquireError> {
    let connection = connection();
    let request = throttler.request(&connection).on_unreachable(OnUnreachable::Open);
    soon(request.try_throttle(|| async {})).await
}

/// A try that must not fail open. It does if the answer of the node takes a second.
async fn try_refused(throttler: &Throttler) -> Result<Option<()>, AcquireError> {
    repeat_if_stalled(Result::is_ok, || try_open(throttler)).await
}

async fn throttle(throttler: &Throttler) -> Result<(), AcquireError> {
    soon(throttler.throttle(&connection(), || async {})).await
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: &Result<T, AcquireError>, part: &str) {
    assert!(
        matches!(result, Err(AcquireError::Refused { message, .. }) if message.contains(part)),
        "expected a refusal with {part:?}: {result:?}"
    );
}

#[tokio::test]
async fn an_error_of_protocol_or_input_is_returned_and_no_call_runs() {
    let cases = REFUSING.into_iter().chain(BREAKING).map(async |(script, part)| {
        let node = ScriptedNode::start(script).await;
        let throttler = throttler(&[node.address]);
        assert_refused(&try_refused(&throttler).await, part);
        assert_refused(&throttle(&throttler).await, part);
        assert_refused(&try_refused(&throttler).await, part);
    });
    join_all(cases).await;
}

#[tokio::test]
async fn unreachable_nodes_fail_open_and_requests_wait_for_them() {
    let cases = DOWN.into_iter().chain(LOST).map(async |script| {
        let node = ScriptedNode::start(script).await;
        let throttler = throttler(&[node.address]);
        let connection = connection();
        let waiting = throttler.request(&connection).timeout(SECOND).acquire();
        let (tried, waited) = tokio::join!(try_open(&throttler), soon(waiting));
        assert_eq!(tried, Ok(Some(())), "{script:?}");
        let has_waited = matches!(waited, Err(AcquireError::DeadlineExceeded { .. }));
        assert!(has_waited, "{script:?}: {waited:?}");
    });
    join_all(cases).await;
}

#[tokio::test]
async fn a_good_node_serves_in_place_of_a_bad_or_unreachable_one() {
    let good = Server::start().await;
    let bad = REFUSING.into_iter().chain(BREAKING).map(|(script, _)| script);
    let cases = bad.chain(DOWN).chain(LOST).map(async |script| {
        let node = ScriptedNode::start(script).await;
        assert_eq!(throttle(&throttler(&[node.address, good.address])).await, Ok(()), "{script:?}");
    });
    join_all(cases).await;
    good.stop().await;
}

#[tokio::test]
async fn a_request_outlasts_a_bad_node_while_a_good_one_starts() {
    let bad = ScriptedNode::start(Script::Status(Code::Unimplemented)).await;
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let throttler = throttler(&[bad.address, listener.local_addr().unwrap()]);
    let mut starting = StartingApi::new(listener);
    let waiting = tokio::spawn(async move { throttle(&throttler).await });
    starting.serve_while(eventually("three refusals", async || bad.connections() > 3)).await;
    let served = async { assert_eq!(waiting.await.unwrap(), Ok(())) };
    starting.serve(ApiServices::new(node.throttler(), node.admin()), served).await;
    soon(node.shutdown()).await;
}

#[tokio::test]
async fn a_node_that_has_refused_and_is_now_down_fails_open() {
    let node = ScriptedNode::start(Script::Status(Code::Unimplemented)).await;
    let throttler = throttler(&[node.address]);
    assert_refused(&try_refused(&throttler).await, SCRIPTED);
    drop(node);
    eventually("a call runs", async || try_open(&throttler).await == Ok(Some(()))).await;
}

#[tokio::test]
async fn requests_wait_for_a_full_node_but_do_not_fail_open() {
    let node = ScriptedNode::start(Script::Status(Code::ResourceExhausted)).await;
    let throttler = throttler(&[node.address]);
    let connection = connection();
    let waiting = throttler.request(&connection).timeout(SECOND).acquire();
    let (tried, waited) = tokio::join!(try_refused(&throttler), soon(waiting));
    assert_refused(&tried, SCRIPTED);
    assert!(matches!(waited, Err(AcquireError::DeadlineExceeded { .. })), "{waited:?}");
}

#[tokio::test]
async fn a_client_without_tls_does_not_fail_open_at_a_node_with_tls() {
    let home = temporary_directory();
    let issued = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let cert = home.path().join("cert.pem");
    let key = home.path().join("key.pem");
    std::fs::write(&cert, issued.cert.pem()).unwrap();
    std::fs::write(&key, issued.signing_key.serialize_pem()).unwrap();
    let files = TlsFiles { identity: Some((cert.clone(), key)), ca: Some(cert) };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let mut node = StartingApi::new(listener).with_tls(&files).unwrap();
    node.serve_while(async {
        assert_refused(&try_refused(&throttler(&[address])).await, "https://");
        // The certificate is not for this address.
        let credentials = Credentials::default().with_tls(files);
        let connect = Throttler::connect([format!("https://{address}")]).credentials(credentials);
        assert_refused(&throttle(&connect.lazy().unwrap()).await, "certificate");
    })
    .await;
}

#[tokio::test]
async fn connect_tells_a_refusal_from_an_unreachable_cluster() {
    let node = ScriptedNode::start(Script::Status(Code::Unauthenticated)).await;
    let connect = Throttler::connect([node.address.to_string()]).timeout(HOUR);
    let error = soon(connect.into_future()).await.unwrap_err().to_string();
    assert!(
        error.starts_with("no node accepts this client") && error.contains(SCRIPTED),
        "{error}"
    );
}

#[cfg(feature = "tower")]
#[tokio::test]
async fn a_throttled_service_is_not_called_after_a_refusal() {
    use turnstile::adaptors::ThrottleLayer;

    let node = ScriptedNode::start(Script::Status(Code::Unimplemented)).await;
    let layer = ThrottleLayer::new(throttler(&[node.address]), |(): &()| Some(connection()));
    let service = layer.layer(service_fn(async |()| Err::<(), _>("it was called")));
    let error = soon(service.oneshot(())).await.unwrap_err();
    assert!(matches!(error.downcast_ref(), Some(AcquireError::Refused { .. })), "{error}");
}

/// An answer to a heartbeat, which is an answer to a registration, too.
fn shares(rates: &[f64]) -> Vec<u8> {
    let share = |rate: &f64| v1::Allocation {
        rate: *rate,
        burst: *rate,
        expires_in: Some(prost_types::Duration { seconds: 60, nanos: 0 }),
        ..v1::Allocation::default()
    };
    let allocations = rates.iter().map(share).collect();
    v1::HeartbeatResponse { allocations, heartbeat_interval: None }.encode_to_vec()
}

fn allocation_client(nodes: &[SocketAddr]) -> AllocationClient {
    AllocationClient::start(nodes.iter().map(SocketAddr::to_string), "worker").unwrap()
}

#[tokio::test]
async fn a_refused_allocation_returns_the_error_and_uses_no_fallback() {
    let invalid = [
        (Script::Message(|| vec![0xff]), "decode"),
        (Script::Message(|| shares(&[])), "invalid answer"),
    ];
    let cases = REFUSING.into_iter().chain(invalid).map(async |(script, part)| {
        let node = ScriptedNode::start(script).await;
        let client = allocation_client(&[node.address]);
        let api = client.resource("api");
        api.set_fallback_rate(1_000);
        let acquired = soon(api.acquire(1)).await;
        assert!(
            matches!(&acquired, Err(AllocationError::Refused { reason }) if reason.contains(part)),
            "{script:?}: {acquired:?}"
        );
        assert!(!api.try_acquire(1), "{script:?}");
    });
    join_all(cases).await;
}

#[tokio::test]
async fn an_allocation_falls_back_only_while_its_nodes_are_unreachable() {
    let cases = DOWN.map(async |script| {
        let node = ScriptedNode::start(script).await;
        let client = allocation_client(&[node.address]);
        let api = client.resource("api");
        api.set_fallback_rate(1_000);
        assert_eq!(soon(api.acquire(1)).await, Ok(()), "{script:?}");
        node.play(Script::Status(Code::Unauthenticated));
        eventually("the fallback ends", async || api.acquire(1).await.is_err()).await;
        node.play(script);
        eventually("the fallback is used again", async || api.try_acquire(1)).await;
    });
    join_all(cases).await;
}

#[tokio::test]
async fn an_allocation_gets_its_share_from_a_good_node_beside_a_bad_one() {
    let good = Server::start().await;
    let pattern = LimitPattern::new("resource", "*").unwrap();
    let limit = RateLimit::new(1_000, SECOND).unwrap();
    good.node.admin().set_limits(pattern, limit.into()).await.unwrap();
    // Each client starts at a random node, so this repeats until one has met the bad node.
    let bad = ScriptedNode::start(Script::Status(Code::InvalidArgument)).await;
    for number in 0.. {
        let nodes = [bad.address, good.address].map(|node| node.to_string());
        let name = format!("own-{number}");
        let client = AllocationClient::start(nodes, &name).unwrap();
        assert_eq!(soon(client.resource(&name).acquire(1)).await, Ok(()));
        client.stop().await;
        if bad.connections() > 0 {
            break;
        }
    }
    good.stop().await;
}
