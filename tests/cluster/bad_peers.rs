//! Invalid input on the listener for peers: it is refused with a reason, and the cluster keeps
//! serving.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tonic::Code;
use turnstile::Node;
use turnstile_core::engine::base::format::{Format, RELEASE};
use turnstile_core::engine::model::grant::NodeId;
use turnstile_core::wire::v1;

use crate::fake_peer::{FakePeer, NODE};
use crate::nodes::{connection, shut_down, start};
use crate::support::{PREFACE, free_addresses, noise, short_or_long, soon, temporary_directory};

const RAFT: i32 = v1::CallKind::Raft as i32;
const COMMIT: i32 = v1::CallKind::Commit as i32;
const FOUNDING: i32 = v1::CallKind::Found as i32;
const ADMIN_QUERY: i32 = v1::CallKind::AdminQuery as i32;

/// Starts three nodes. Returns their data directory, the nodes and their addresses.
pub(crate) async fn cluster() -> (tempfile::TempDir, Vec<Node>, Vec<SocketAddr>) {
    let home = temporary_directory();
    let addresses = free_addresses(3);
    let nodes = start(home.path(), &addresses).await;
    (home, nodes, addresses)
}

/// Fails unless every node still grants slots of all owners. Then shuts the nodes down.
pub(crate) async fn assert_still_serving(nodes: Vec<Node>) {
    for node in &nodes {
        for name in 0..6 {
            let connection = connection(&format!("afterwards-{name}"), 100, Duration::from_secs(1));
            drop(soon(node.throttler().acquire(&connection)).await.unwrap());
        }
        let status = node.admin().status().await;
        assert_eq!(status.voters.len(), nodes.len(), "{status:?}");
    }
    shut_down(nodes).await;
}

/// A peer may open its session with a restarted node before it pings that node again.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_learns_the_address_of_a_peer_that_has_a_session_already() {
    let (_home, nodes, addresses) = cluster().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    FakePeer::connect(addresses[0]).await.ping_in_stream(listener.local_addr().unwrap()).await;
    soon(listener.accept()).await.unwrap();
    shut_down(nodes).await;
}

fn hex(cluster: &[u8]) -> String {
    cluster.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sender_that_is_not_a_member_is_refused_with_the_reason() {
    let (_home, nodes, addresses) = cluster().await;
    let mut peer = FakePeer::connect(addresses[0]).await;
    let good = peer.sender();
    let own = nodes[0].id();
    let versions = |found| {
        (
            Code::FailedPrecondition,
            format!(
                "the sender speaks versions {found} to {found} of the peer protocol; this node \
                 speaks versions 1 to 1"
            ),
        )
    };
    // A message for another member would be passed on.
    let other = NodeId::new(own.get() ^ 1);
    let foreign = hex(&[7; 16]);
    let own_cluster = hex(&good.cluster);
    let broken: Vec<(Option<v1::Sender>, (Code, String))> = vec![
        (None, (Code::InvalidArgument, "sender: is not set: it is required".to_owned())),
        (Some(v1::Sender { protocol: 0, oldest_protocol: None, ..good.clone() }), versions(0)),
        (Some(v1::Sender { protocol: 2, oldest_protocol: Some(2), ..good.clone() }), versions(2)),
        (
            Some(v1::Sender { cluster: vec![7; 3], ..good.clone() }),
            (Code::InvalidArgument, "sender.cluster: has 3 bytes; a cluster id has 16".to_owned()),
        ),
        (
            Some(v1::Sender { cluster: vec![7; 16], ..good.clone() }),
            (
                Code::FailedPrecondition,
                format!(
                    "node {NODE:016x} belongs to cluster {foreign}, this node to cluster \
                     {own_cluster}"
                ),
            ),
        ),
        (
            Some(v1::Sender { to: other.get(), ..good.clone() }),
            (
                Code::FailedPrecondition,
                format!("the message is for node {other}, but this is node {own}"),
            ),
        ),
        (
            Some(v1::Sender { node: own.get(), run: peer.node_identity.run ^ 1, ..good.clone() }),
            (
                Code::FailedPrecondition,
                format!("node {own} is this one: another process uses its id"),
            ),
        ),
    ];
    let newer = v1::Sender { protocol: 2, oldest_protocol: Some(1), ..good.clone() };
    assert!(peer.ping(Some(newer)).await.is_ok(), "the sender also speaks version 1");
    let code_and_message = |status: tonic::Status| (status.code(), status.message().to_owned());
    for (sender, expected) in broken {
        assert_eq!(
            peer.ping(sender.clone()).await.map_err(code_and_message),
            Err(expected.clone())
        );
        for kind in [RAFT, COMMIT] {
            let called = peer.call(sender.clone(), kind, vec![1]).await;
            assert_eq!(called.map_err(code_and_message), Err(expected.clone()), "{kind}");
        }
        let first = v1::RouteRequest {
            sender: sender.clone(),
            stamp_nanos: 1,
            messages: Vec::new(),
            ..Default::default()
        };
        assert_eq!(
            peer.open_session_with(first.clone()).await.err().map(code_and_message),
            Some(expected.clone())
        );
        // An invalid sender in the middle of a session ends that session.
        let mut session = peer.open_session().await;
        session.send_frame(first).await;
        assert_eq!(session.end().await.map_err(code_and_message), Err(expected));
    }
    // A node without a cluster may ping, but nothing else.
    let unbound = v1::Sender { is_bound: false, ..good };
    peer.ping(Some(unbound.clone())).await.unwrap();
    for kind in [RAFT, COMMIT] {
        let refused = peer.call(Some(unbound.clone()), kind, vec![1]).await.unwrap_err();
        assert_eq!(refused.code(), Code::FailedPrecondition, "{refused}");
        assert!(refused.message().contains("cluster yet"), "{refused}");
    }
    assert_still_serving(nodes).await;
}

/// The oldest format of the nodes' own encoding.
const VERSION: u8 = 8;

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_call_is_refused_with_the_name_of_its_field() {
    let (_home, nodes, addresses) = cluster().await;
    let mut peer = FakePeer::connect(addresses[1]).await;
    let sender = Some(peer.sender());
    let greeting = peer.call(None, v1::CallKind::Greet.into(), vec![1]).await.unwrap_err();
    assert!(greeting.message().starts_with("body: failed to decode"), "{greeting}");
    for kind in [v1::CallKind::Unspecified as i32, 99, -1, i32::MAX] {
        let refused = peer.call(sender.clone(), kind, vec![1]).await.unwrap_err();
        let reason = (refused.code(), refused.message());
        assert_eq!(reason, (Code::InvalidArgument, "kind: is not set: it is required"), "{kind}");
    }
    for kind in [RAFT, COMMIT, FOUNDING, ADMIN_QUERY] {
        let empty = peer.call(sender.clone(), kind, Vec::new()).await.unwrap_err();
        assert_eq!(empty.message(), "body: nothing to decode: the version byte is missing");
        for version in [0, VERSION - 1, Format::NEWEST.get() + 1, 255] {
            let refused = peer
                .call(sender.clone(), kind, [&[version][..], &noise(1, 64)].concat())
                .await
                .unwrap_err();
            let reason = format!(
                "body: encoded in format {version}, but release {RELEASE} reads formats {VERSION} \
                 to {}",
                Format::NEWEST
            );
            assert_eq!(
                (refused.code(), refused.message()),
                (Code::InvalidArgument, reason.as_str())
            );
        }
        for seed in (0..200).step_by(short_or_long(4, 1)) {
            // No variant has the number 200, so random bytes never decode.
            let body =
                [&[VERSION, 200][..], &noise(seed, usize::try_from(seed).unwrap() * 7)].concat();
            let refused = peer.call(sender.clone(), kind, body).await.unwrap_err();
            assert_eq!(refused.code(), Code::InvalidArgument, "{refused}");
            assert!(refused.message().starts_with("body: the bytes do not decode"), "{refused}");
        }
        // A message that ends after the number of its variant.
        for variant in 0..3 {
            let refused = peer.call(sender.clone(), kind, vec![VERSION, variant]).await.err();
            let reason = refused.map(|status| (status.code(), status.message().to_owned()));
            assert!(
                reason
                    .is_some_and(|(code, reason)| code == Code::InvalidArgument
                        && reason.starts_with("body: ")),
                "{variant}"
            );
        }
    }
    assert_still_serving(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_over_the_maximum_size_does_not_close_the_connection() {
    const LARGEST: u32 = 64 << 20;
    let (_home, nodes, addresses) = cluster().await;
    // A channel of tonic would hide a closed connection by opening another.
    let stream = soon(TcpStream::connect(addresses[2])).await.unwrap();
    let (client, connection) = soon(h2::client::handshake(stream)).await.unwrap();
    tokio::spawn(connection);
    // Only its beginning is sent: on a busy machine, encoding all of it outlasts the node's ping.
    let beginning = [&[0][..], &(LARGEST + 1).to_be_bytes(), &[1; 1 << 16]].concat();
    let url = format!("http://{}/turnstile.v1.PeerService/Call", addresses[2]);
    for _ in 0..2 {
        let request = hyper::Request::post(&url).header("content-type", "application/grpc");
        let mut client = soon(client.clone().ready()).await.unwrap();
        let (response, mut body) = client.send_request(request.body(()).unwrap(), false).unwrap();
        body.send_data(beginning.clone().into(), false).unwrap();
        let response = soon(response).await.unwrap();
        let refused = tonic::Status::from_header_map(response.headers()).unwrap();
        assert_eq!(refused.code(), Code::OutOfRange, "{refused}");
        assert!(refused.message().contains(&LARGEST.to_string()), "{refused}");
    }
    assert_still_serving(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn random_bytes_and_silent_connections_do_not_disturb_the_cluster() {
    let (_home, nodes, addresses) = cluster().await;
    let mut silent = Vec::new();
    for seed in 0..50 {
        silent.push(soon(TcpStream::connect(addresses[0])).await.unwrap());
        let mut stream = soon(TcpStream::connect(addresses[0])).await.unwrap();
        let greeting = if seed % 2 == 0 { PREFACE } else { &[] };
        // The node may close the connection before it has read everything.
        drop(stream.write_all(&[greeting, &noise(seed, 4096)].concat()).await);
        drop(stream.shutdown().await);
        let mut rest = Vec::new();
        drop(soon(stream.read_to_end(&mut rest)).await);
    }
    // A frame longer than a peer may send: 16 MiB - 1, of an unknown type.
    let mut oversized = soon(TcpStream::connect(addresses[0])).await.unwrap();
    let frame = [
        PREFACE,
        &[0, 0, 0, 4, 0, 0, 0, 0, 0],
        &[255, 255, 255, 250, 0, 0, 0, 0, 1],
        &noise(1, 1 << 16),
    ]
    .concat();
    drop(oversized.write_all(&frame).await);
    let mut rest = Vec::new();
    drop(soon(oversized.read_to_end(&mut rest)).await);
    assert_still_serving(nodes).await;
    drop(silent);
}
