//! Request ids: any text, repeated in each response as it was sent.

use tonic::Code;
use tonic::codegen::http::uri::PathAndQuery;
use turnstile::Connection;
use turnstile_core::wire::protobuf::ProtobufCodec;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;

use super::support::{HOUR, Session};
use crate::support::{Server, acquire, acquire_request, connect, key, soon};

const UPPER: &str = "0A9F1C5E-2F5B-4C41-9D52-6A1F0E6B7C88";
const PLAIN: &str = "0a9f1c5e2f5b4c419d526a1f0e6b7c88";

fn with_text(text: &str, acquire: v1::Acquire) -> v1::Acquire {
    v1::Acquire { request_id: text.to_owned(), ..acquire }
}

#[tokio::test]
async fn a_session_repeats_any_id_as_it_was_sent() {
    let server = Server::start().await;
    let mut session = Session::open(&mut server.client().await).await;
    let longest = "é".repeat(128);
    let message = |text: &str| Message::Acquire(with_text(text, acquire("full", 1, HOUR)));
    for text in ["order-1234/charge", "0123456789abcdef", longest.as_str(), UPPER, PLAIN] {
        session.send(message(text)).await;
        let (request_id, reply) = session.receive().await;
        let Reply::Granted(granted) = reply else { panic!("a grant: {reply:?}") };
        assert_eq!((request_id.as_str(), granted.grant.unwrap().request_id.as_str()), (text, text));
        session.send(message(text)).await;
        let (request_id, reply) = session.receive().await;
        assert!(request_id == text && matches!(reply, Reply::Failed(_)), "{text}: {reply:?}");
        let request_id = text.to_owned();
        session.send(Message::GiveBack(v1::GiveBack { request_id })).await;
        assert_eq!(session.receive().await, (text.to_owned(), Reply::Ended(v1::Ended {})));
    }
    server.stop().await;
}

#[tokio::test]
async fn a_uuid_names_the_same_request_in_every_form() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut session = Session::open(&mut client).await;
    session.send(Message::Acquire(with_text(UPPER, acquire("any", 5, HOUR)))).await;
    assert_eq!(session.receive().await.0, UPPER);
    let again = acquire_request(with_text(PLAIN, acquire("any", 5, HOUR)));
    assert_eq!(soon(client.acquire(again)).await.unwrap_err().code(), Code::AlreadyExists);
    session.send(Message::GiveBack(v1::GiveBack { request_id: PLAIN.to_owned() })).await;
    assert_eq!(session.receive().await, (PLAIN.to_owned(), Reply::Ended(v1::Ended {})));
    server.stop().await;
}

#[tokio::test]
async fn the_same_text_names_the_same_request_in_rust() {
    let server = Server::start().await;
    let mut client = server.client().await;
    soon(client.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let session = Session::open(&mut client).await;
    let text = "order-1234/charge";
    session.send(Message::Acquire(with_text(text, acquire("full", 1, HOUR)))).await;
    server.wait_for_waiters(1).await;
    let request =
        v1::ExplainRequest { key: key("full"), request_id: text.to_owned(), node: String::new() };
    assert_eq!(soon(client.explain(request)).await.unwrap().into_inner().position, 1);
    let limit = turnstile::RateLimit::new(1, HOUR).unwrap();
    let full = Connection::new("test", "full", limit).unwrap();
    let explained = soon(server.throttler.explain(&full, text.parse().unwrap())).await.unwrap();
    assert_eq!(explained.map(|explained| explained.position), Some(1));
    server.stop().await;
}

/// A try whose request id need not be text.
#[derive(Clone, PartialEq, prost::Message)]
struct RawTry {
    #[prost(message, optional, tag = "1")]
    acquire: Option<RawAcquire>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct RawAcquire {
    #[prost(bytes = "vec", tag = "1")]
    request_id: Vec<u8>,
}

/// A closed connection would look like an outage, in which a try may fail open.
#[tokio::test]
async fn an_id_that_is_not_text_is_an_invalid_argument() {
    let server = Server::start().await;
    let mut client = tonic::client::Grpc::new(connect(server.address).await);
    client.ready().await.unwrap();
    let message = RawTry { acquire: Some(RawAcquire { request_id: vec![0xff; 16] }) };
    let path = PathAndQuery::from_static("/turnstile.v1.ThrottleService/TryAcquire");
    let codec = ProtobufCodec::<RawTry, v1::TryAcquireResponse>::default();
    let status = soon(client.unary(tonic::Request::new(message), path, codec)).await.unwrap_err();
    assert_eq!(status.code(), Code::InvalidArgument);
    assert!(status.message().starts_with("acquire.request_id: "), "{status}");
    server.stop().await;
}
