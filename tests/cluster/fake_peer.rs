//! A fake peer, which sends a node whatever a test wants.

use std::net::SocketAddr;
use std::time::Duration;

use prost::Message as _;
use tokio::sync::mpsc;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Status, Streaming};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::owner_message::Message as OwnerPayload;
use turnstile_core::wire::v1::peer_service_client::PeerServiceClient;
use turnstile_core::wire::v1::router_message::Message as RouterPayload;

use crate::support::{Polling, connect, key, soon};

/// The node id that the fake peer claims. No real node has it, because ids are random.
pub(crate) const NODE: u64 = 0x0bad_0bad_0bad_0bad;

/// A fake peer, connected to one node.
#[derive(Clone)]
pub(crate) struct FakePeer {
    client: PeerServiceClient<Channel>,
    /// How the node identifies itself.
    pub(crate) node_identity: v1::Sender,
}

impl FakePeer {
    pub(crate) async fn connect(address: SocketAddr) -> Self {
        let mut client = PeerServiceClient::new(connect(address).await);
        let unbound = v1::Sender {
            protocol: 1,
            cluster: vec![0; 16],
            is_bound: false,
            node: NODE,
            run: 1,
            to: 0,
            oldest_protocol: None,
            via: None,
        };
        let greeting = v1::GreetRequest { sender: Some(unbound), ..v1::GreetRequest::default() };
        let node_identity =
            soon(client.greet(greeting)).await.unwrap().into_inner().sender.unwrap();
        Self { client, node_identity }
    }

    /// The identity that a member of the same cluster sends with every message.
    pub(crate) fn sender(&self) -> v1::Sender {
        v1::Sender {
            is_bound: true,
            node: NODE,
            run: 1,
            to: self.node_identity.node,
            ..self.node_identity.clone()
        }
    }

    pub(crate) async fn ping(&mut self, sender: Option<v1::Sender>) -> Result<(), Status> {
        soon(self.client.greet(v1::GreetRequest { sender, ..v1::GreetRequest::default() }))
            .await
            .map(drop)
    }

    pub(crate) async fn call(
        &mut self,
        sender: Option<v1::Sender>,
        kind: i32,
        body: Vec<u8>,
    ) -> Result<(), Status> {
        soon(self.client.call(v1::CallRequest { sender, kind, body })).await.map(drop)
    }

    /// Pings over the stream of small calls, as a node with a session does.
    pub(crate) async fn ping_in_stream(&mut self, listens_at: SocketAddr) {
        let sender = Some(self.sender());
        let listens_at = listens_at.to_string();
        let body = v1::GreetRequest { sender, listens_at, ..Default::default() }.encode_to_vec();
        let call = Some(v1::CallRequest { sender: None, kind: v1::CallKind::Greet.into(), body });
        let (calls, outgoing) = mpsc::channel(1);
        calls.send(v1::ExchangeRequest { number: 1, call }).await.unwrap();
        let answers = soon(self.client.exchange(ReceiverStream::new(outgoing))).await.unwrap();
        soon(answers.into_inner().message()).await.unwrap().unwrap();
    }

    /// Opens a session with this first frame.
    pub(crate) async fn open_session_with(
        &mut self,
        first: v1::RouteRequest,
    ) -> Result<FakeSession, Status> {
        let (frames, outgoing) = mpsc::channel(16);
        frames.send(first).await.unwrap();
        let answers = soon(self.client.route(ReceiverStream::new(outgoing))).await?.into_inner();
        let sender = self.sender();
        Ok(FakeSession { sender, stamp_nanos: 1, frames, answers, buffered: Vec::new() })
    }

    /// Opens a session with a valid first frame.
    pub(crate) async fn open_session(&mut self) -> FakeSession {
        let first = v1::RouteRequest {
            sender: Some(self.sender()),
            stamp_nanos: 1,
            messages: Vec::new(),
            ..Default::default()
        };
        self.open_session_with(first).await.unwrap()
    }
}

/// A session of a fake peer with an owner.
pub(crate) struct FakeSession {
    sender: v1::Sender,
    stamp_nanos: u64,
    frames: mpsc::Sender<v1::RouteRequest>,
    answers: Streaming<v1::RouteResponse>,
    /// Messages of the last frame that have not been read yet.
    buffered: Vec<(u64, OwnerPayload)>,
}

impl FakeSession {
    pub(crate) async fn send_frame(&self, frame: v1::RouteRequest) {
        soon(self.frames.send(frame)).await.unwrap();
    }

    fn frame(
        &mut self,
        messages: impl IntoIterator<Item = (u64, RouterPayload)>,
    ) -> v1::RouteRequest {
        self.stamp_nanos += 1;
        let messages = messages
            .into_iter()
            .map(|(number, message)| v1::RouterMessage { number, message: Some(message) });
        v1::RouteRequest {
            sender: Some(self.sender.clone()),
            stamp_nanos: self.stamp_nanos,
            messages: messages.collect(),
            ..Default::default()
        }
    }

    /// Sends all messages in one frame. Without messages it is a keep-alive.
    pub(crate) async fn send(&mut self, messages: impl IntoIterator<Item = (u64, RouterPayload)>) {
        let frame = self.frame(messages);
        self.send_frame(frame).await;
    }

    /// Sends frames of these messages, and reads no replies, until the node stops reading, too.
    pub(crate) async fn send_until_stalled(&mut self, message: impl Fn(u64) -> RouterPayload) {
        for first in (1..).step_by(1_000) {
            let frame = self.frame((first..first + 1_000).map(|number| (number, message(number))));
            match self.frames.send_timeout(frame, Duration::from_millis(500)).await {
                Err(mpsc::error::SendTimeoutError::Timeout(_)) => return,
                sent => sent.expect("the session is open"),
            }
        }
    }

    /// Sends a message if the session is still open.
    pub(crate) fn try_send(&mut self, message: (u64, RouterPayload)) {
        let frame = self.frame([message]);
        drop(self.frames.try_send(frame));
    }

    /// The replies in the next frame, or none if no frame arrives in time.
    pub(crate) async fn receive(&mut self, within: Duration) -> Vec<(u64, OwnerPayload)> {
        let Ok(frame) = tokio::time::timeout(within, self.answers.message()).await else {
            return Vec::new();
        };
        let messages = frame.unwrap().expect("the session goes on").messages;
        messages.into_iter().map(|answer| (answer.number, answer.message.unwrap())).collect()
    }

    /// The next reply, with the number of its request. Sends keep-alives meanwhile, because an
    /// owner grants nothing to a session that has been silent.
    pub(crate) async fn next_reply(&mut self) -> (u64, OwnerPayload) {
        let polling = Polling::start();
        while self.buffered.is_empty() {
            self.buffered = self.receive(polling.next_pause("a reply")).await;
            if self.buffered.is_empty() {
                self.send([]).await;
            }
        }
        self.buffered.remove(0)
    }

    /// Waits for the end of the session. Fails if another reply arrives first.
    pub(crate) async fn end(&mut self) -> Result<(), Status> {
        assert_eq!(self.buffered, []);
        soon(self.answers.message()).await.map(|more| assert_eq!(more, None))
    }
}

/// An acquire with the limit of a connection of `support::connection`.
pub(crate) fn routed_acquire(
    name: &str,
    request_id: u128,
    count: u32,
    window: Duration,
) -> v1::RoutedAcquire {
    let limit = v1::RateLimit {
        request_count: count,
        window: Some(window.try_into().unwrap()),
        delivery_bound: Some(Duration::from_millis(300).try_into().unwrap()),
        ..v1::RateLimit::default()
    };
    v1::RoutedAcquire {
        key: key(name),
        request_id: request_id.to_be_bytes().to_vec(),
        cost: Some(v1::RoutedCost { units: 1, ..v1::RoutedCost::default() }),
        limits: vec![limit],
        ..v1::RoutedAcquire::default()
    }
}
