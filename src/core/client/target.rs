//! Opens connections to one node, with TLS and a token if they are configured.

use std::task::{Context, Poll};

use futures_util::TryFutureExt as _;
use futures_util::future::MapOk;
use tokio::net::TcpStream;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{HeaderValue, Request, Response, Uri, header};
use tonic::transport::channel::ResponseFuture;
use tonic::transport::{Channel, Endpoint, Error};

use super::probe::{foreign_protocol, is_proxy_failure};
use super::{ConnectError, Credentials};
#[cfg(feature = "tls")]
use crate::security::TlsClient;
use crate::spelling::split_scheme;

/// The address of a node, and the credentials for connecting to the node.
#[derive(Debug, Clone)]
pub struct Target {
    uri: Uri,
    authorization: Option<HeaderValue>,
    #[cfg(feature = "tls")]
    tls: Option<TlsClient>,
}

/// A connection to a node, which sends the token with each call.
#[derive(Debug, Clone)]
pub struct NodeChannel {
    channel: Channel,
    authorization: Option<HeaderValue>,
}

impl Target {
    /// Parses `http://HOST:PORT` or `https://HOST:PORT`. Without a scheme, the connection is plain.
    ///
    /// # Errors
    /// [`ConnectError::InvalidAddress`] for any other text, and [`ConnectError::Credentials`] if
    /// the files for TLS cannot be used.
    pub fn parse(text: &str, credentials: &Credentials) -> Result<Self, ConnectError> {
        let invalid = || ConnectError::InvalidAddress { address: text.to_owned() };
        let (is_tls, address) = split_scheme(text).ok_or_else(invalid)?;
        let uri = format!("http://{address}").parse::<Uri>().ok().filter(|uri| {
            uri.host().is_some_and(|host| !host.is_empty())
                && uri.port_u16().is_some_and(|port| port > 0)
                && uri.path_and_query().is_none_or(|path| path == "/")
        });
        let uri = uri.ok_or_else(invalid)?;
        let authorization = credentials.authorization.clone();
        #[cfg(feature = "tls")]
        {
            let tls = is_tls.then(|| credentials.tls_client()).transpose()?;
            Ok(Self { uri, authorization, tls })
        }
        #[cfg(not(feature = "tls"))]
        if is_tls {
            let reason = format!("{text} needs TLS: enable the feature `tls` of this library");
            Err(ConnectError::Credentials { reason })
        } else {
            Ok(Self { uri, authorization })
        }
    }

    /// The address without options.
    #[expect(clippy::expect_used, reason = "a version is a valid value of a header")]
    pub fn endpoint(&self) -> Endpoint {
        let endpoint = Endpoint::from(self.uri.clone()).tcp_nodelay(true);
        endpoint.user_agent(concat!("turnstile-rust/", env!("CARGO_PKG_VERSION"))).expect("ASCII")
    }

    /// Opens a connection with these options.
    ///
    /// # Errors
    /// If the node cannot be reached, or the TLS handshake fails.
    pub async fn connect(&self, endpoint: &Endpoint) -> Result<NodeChannel, Error> {
        #[cfg(feature = "tls")]
        if let Some(tls) = &self.tls {
            return endpoint
                .connect_with_connector(tls.clone())
                .await
                .map(|channel| self.with_token(channel));
        }
        endpoint.connect().await.map(|channel| self.with_token(channel))
    }

    /// A connection that is opened with the first call.
    pub(crate) fn connect_lazy(&self, endpoint: &Endpoint) -> NodeChannel {
        #[cfg(feature = "tls")]
        if let Some(tls) = &self.tls {
            return self.with_token(endpoint.connect_with_connector_lazy(tls.clone()));
        }
        self.with_token(endpoint.connect_lazy())
    }

    /// Opens a separate connection, and returns why the server cannot serve this client. Returns
    /// `None` if the server speaks HTTP/2, or is unreachable. The probe has no time limit.
    pub(super) async fn probe(&self) -> Option<String> {
        #[cfg(feature = "tls")]
        if let Some(tls) = &self.tls {
            let connected = tls.clone().call(self.uri.clone()).await;
            return foreign_protocol(connected.map(hyper_util::rt::TokioIo::into_inner)).await;
        }
        let host = self.uri.host()?.trim_matches(['[', ']']);
        foreign_protocol(TcpStream::connect((host, self.uri.port_u16()?)).await).await
    }

    fn with_token(&self, channel: Channel) -> NodeChannel {
        NodeChannel { channel, authorization: self.authorization.clone() }
    }
}

impl Service<Request<Body>> for NodeChannel {
    type Response = Response<Body>;
    type Error = Error;
    type Future = MapOk<ResponseFuture, fn(Response<Body>) -> Response<Body>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Error>> {
        self.channel.poll_ready(cx)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        if let Some(authorization) = &self.authorization {
            request.headers_mut().insert(header::AUTHORIZATION, authorization.clone());
        }
        self.channel.call(request).map_ok(as_grpc)
    }
}

/// Replaces a response that is not gRPC by a status. tonic would decode its body as a message, and
/// report a proxy's error page like the invalid answer of a node.
fn as_grpc(response: Response<Body>) -> Response<Body> {
    let status = response.status();
    let headers = response.headers();
    let kind = headers.get(header::CONTENT_TYPE).map(HeaderValue::as_bytes).unwrap_or_default();
    if headers.contains_key(Status::GRPC_STATUS)
        || (status.is_success() && kind.starts_with(b"application/grpc"))
    {
        response
    } else if is_proxy_failure(status) {
        Status::unavailable(format!("a proxy answers with HTTP {status}")).into_http()
    } else {
        let message = format!(
            "the server is not a node: it answers with HTTP {status} instead of gRPC; check the \
             address"
        );
        Status::unknown(message).into_http()
    }
}
