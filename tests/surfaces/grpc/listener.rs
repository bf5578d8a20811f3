//! Untrusted input on the public port: random bytes, oversized messages, too many connections.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::Code;
use tonic_types::StatusExt;
use turnstile_server::api::Bounds;

use super::support::HOUR;
use crate::support::{PREFACE, Server, acquire, acquire_request, connect, eventually, noise, soon};

#[tokio::test]
async fn random_bytes_close_only_their_own_connection() {
    let server = Server::start().await;
    let mut client = server.client().await;
    for seed in 0..50 {
        let mut stream = soon(TcpStream::connect(server.address)).await.unwrap();
        let greeting = if seed % 2 == 0 { PREFACE } else { &[] };
        let bytes = [greeting, &noise(seed, 4096)].concat();
        // The server may close the connection before it has read everything.
        drop(stream.write_all(&bytes).await);
        drop(stream.shutdown().await);
        let mut rest = Vec::new();
        drop(soon(stream.read_to_end(&mut rest)).await);
    }
    soon(client.acquire(acquire_request(acquire("roomy", 9, HOUR)))).await.unwrap();
    server.stop().await;
}

#[tokio::test]
async fn an_oversized_message_is_refused_and_the_connection_stays_open() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut large = acquire("any", 1, HOUR);
    large.limits = vec![large.limits[0].clone(); 100_000];
    let error = soon(client.acquire(acquire_request(large))).await.unwrap_err();
    assert_eq!(error.code(), Code::ResourceExhausted, "{error}");
    let violations = error.get_details_quota_failure().unwrap().violations;
    assert_eq!(violations[0].description, "bytes of a message is reached: 65536");
    soon(client.acquire(acquire_request(acquire("roomy", 9, HOUR)))).await.unwrap();
    server.stop().await;
}

/// A codec that sends bytes unchanged and ignores the response.
#[derive(Debug, Clone, Default)]
struct Bytes;

impl tonic::codec::Codec for Bytes {
    type Encode = Vec<u8>;
    type Decode = Vec<u8>;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl tonic::codec::Encoder for Bytes {
    type Item = Vec<u8>;
    type Error = tonic::Status;

    fn encode(
        &mut self,
        item: Vec<u8>,
        buffer: &mut tonic::codec::EncodeBuf<'_>,
    ) -> Result<(), tonic::Status> {
        prost::bytes::BufMut::put_slice(buffer, &item);
        Ok(())
    }
}

impl tonic::codec::Decoder for Bytes {
    type Item = Vec<u8>;
    type Error = tonic::Status;

    fn decode(
        &mut self,
        _: &mut tonic::codec::DecodeBuf<'_>,
    ) -> Result<Option<Vec<u8>>, tonic::Status> {
        Ok(Some(Vec::new()))
    }
}

#[tokio::test]
async fn undecodable_messages_are_refused_with_the_field() {
    let server = Server::start().await;
    let not_utf8 = b"\x0a\x06\x12\x04\x0a\x02\xff\xfe".to_vec();
    for (path, bytes, field) in [
        ("Acquire", not_utf8.clone(), "acquire.key.platform"),
        ("TryAcquire", not_utf8, "acquire.key.platform"),
        ("Release", b"\x0a\x09short".to_vec(), "permit"),
        ("Explain", vec![0xff; 9], "message"),
    ] {
        let mut client = tonic::client::Grpc::new(connect(server.address).await);
        client.ready().await.unwrap();
        let path = format!("/turnstile.v1.ThrottleService/{path}").parse().unwrap();
        let error = soon(client.unary(tonic::Request::new(bytes), path, Bytes)).await.unwrap_err();
        assert_eq!(error.code(), Code::InvalidArgument, "{error}");
        assert_eq!(
            error.get_details_bad_request().unwrap().field_violations[0].field,
            field,
            "{error}"
        );
    }
    server.stop().await;
}

#[tokio::test]
async fn an_unknown_method_and_an_unknown_service_are_unimplemented() {
    let server = Server::start().await;
    let mut client = tonic::client::Grpc::new(connect(server.address).await);
    for path in ["/turnstile.v1.ThrottleService/Nothing", "/turnstile.v1.Nothing/Acquire", "/"] {
        client.ready().await.unwrap();
        let request = tonic::Request::new(Vec::new());
        let error = soon(client.unary(request, path.parse().unwrap(), Bytes)).await.unwrap_err();
        assert_eq!(error.code(), Code::Unimplemented, "{path}");
    }
    server.stop().await;
}

#[tokio::test]
async fn beyond_max_connections_only_health_is_served() {
    let mut bounds = Bounds::default();
    bounds.max_connections = 1;
    let server = Server::start_with_bounds(bounds).await;
    let mut first = server.client().await;
    soon(first.acquire(acquire_request(acquire("roomy", 9, HOUR)))).await.unwrap();
    for (path, status, expected) in [
        ("/livez", "200 OK", "\"ok\""),
        ("/v1/cluster", "503 Service Unavailable", "this node has 1 connections, its maximum"),
    ] {
        let mut beyond = soon(TcpStream::connect(server.address)).await.unwrap();
        beyond
            .write_all(format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes())
            .await
            .unwrap();
        let mut response = String::new();
        soon(beyond.read_to_string(&mut response)).await.unwrap();
        assert!(
            response.starts_with(&format!("HTTP/1.1 {status}")) && response.contains(expected),
            "{response}"
        );
    }
    let mut beyond = server.client().await;
    let refused =
        soon(beyond.acquire(acquire_request(acquire("roomy", 9, HOUR)))).await.unwrap_err();
    assert_eq!(refused.code(), Code::Unavailable, "{refused}");
    drop((first, beyond));
    eventually("a third is served", || async {
        let mut third = server.client().await;
        soon(third.acquire(acquire_request(acquire("roomy", 9, HOUR)))).await.is_ok()
    })
    .await;
    server.stop().await;
}
