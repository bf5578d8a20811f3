//! The client side of the gRPC tests.

use std::time::Duration;

use tokio::sync::mpsc;
use tonic::Streaming;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use turnstile::RequestId;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Reply;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use crate::support::{Server, connect, soon};

pub(crate) const HOUR: Duration = Duration::from_secs(3600);
pub(crate) const SECOND: Duration = Duration::from_secs(1);

pub(crate) type Client = ThrottleServiceClient<Channel>;

impl Server {
    /// Opens a connection for a new client.
    pub(crate) async fn client(&self) -> Client {
        Client::new(connect(self.address).await)
    }
}

pub(crate) fn to_proto(span: Duration) -> prost_types::Duration {
    span.try_into().unwrap()
}

pub(crate) fn from_proto(message: Option<prost_types::Duration>) -> Duration {
    message.expect("a duration").try_into().unwrap()
}

pub(crate) fn id(number: u128) -> String {
    RequestId::new(number).to_string()
}

/// The client side of a session.
pub(crate) struct Session {
    requests: mpsc::Sender<v1::SessionRequest>,
    responses: Streaming<v1::SessionResponse>,
}

impl Session {
    pub(crate) async fn open(client: &mut Client) -> Self {
        let (requests, outgoing) = mpsc::channel(16);
        let responses =
            soon(client.session(ReceiverStream::new(outgoing))).await.unwrap().into_inner();
        Self { requests, responses }
    }

    pub(crate) async fn send(&self, message: Message) {
        self.send_stamped(None, Some(message)).await;
    }

    pub(crate) async fn send_stamped(&self, stamp_nanos: Option<u64>, message: Option<Message>) {
        soon(self.requests.send(v1::SessionRequest { stamp_nanos, message })).await.unwrap();
    }

    /// Waits for the next reply. Returns it with its request id.
    pub(crate) async fn receive(&mut self) -> (String, Reply) {
        let response = soon(self.responses.message()).await.unwrap().expect("a reply");
        (response.request_id, response.message.expect("a message"))
    }

    /// Waits for the end of the stream. Fails if another reply arrives.
    pub(crate) async fn end(&mut self) -> Result<(), tonic::Status> {
        soon(self.responses.message()).await.map(|more| assert_eq!(more, None))
    }

    /// Closes the sending direction.
    pub(crate) fn half_close(&mut self) {
        self.requests = mpsc::channel(1).0;
    }
}

/// Sets the request id of an acquire.
pub(crate) fn with_id(number: u128, acquire: v1::Acquire) -> v1::Acquire {
    v1::Acquire { request_id: id(number), ..acquire }
}
