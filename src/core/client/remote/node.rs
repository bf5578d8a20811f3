//! The nodes that a session can use: their addresses, their failures, and the current node.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::metadata::MetadataValue;
use tonic::transport::Endpoint;
use tonic::{Request, Status, Streaming};

use super::failure::NodeFailure;
use super::refusal::other_protocol;
use crate::causes::root_cause;
use crate::client::target::{NodeChannel, Target};
use crate::client::{ConnectError, Credentials};
use crate::clock;
use crate::engine::model::grant::NodeId;
use crate::wire::throttle::{
    FAILOVER_HEADER, HEARTBEATS_HEADER, MAX_REQUESTS_HEADER, NODE_HEADER, WORKER_HEADER,
};
use crate::wire::v1;
use crate::wire::v1::throttle_service_client::ThrottleServiceClient;

/// The time limit for a node to answer, and to answer keep-alive pings.
pub(super) const REPLY_TIMEOUT: Duration = Duration::from_secs(1);

/// The address of a node.
#[derive(Debug, Clone)]
pub(in crate::client) struct NodeAddress {
    /// The address as the caller has given it.
    text: String,
    target: Target,
    endpoint: Endpoint,
    /// The time limit for the node to accept a session.
    pub(super) open_timeout: Duration,
    /// Whether a client with other nodes leaves this node when this node is isolated.
    pub(super) leaves_isolated: bool,
}

/// A node that has accepted a session.
pub(super) struct OpenSession {
    pub(super) channel: NodeChannel,
    /// The node's id, if its response has that header.
    pub(super) node: Option<NodeId>,
    /// Whether the node has promised heartbeats.
    pub(super) sends_heartbeats: bool,
    /// The node's bound on open requests, if its response has that header.
    pub(super) max_requests: Option<usize>,
    pub(super) responses: Streaming<v1::SessionResponse>,
}

/// What the callers know of the nodes.
#[derive(Debug, Clone, Default)]
pub(in crate::client) struct NodeState {
    /// The connection to the node of the session. `None` while there is none.
    pub(super) channel: Option<NodeChannel>,
    /// The id of that node, if known, and its address as the caller has given it.
    pub(super) node: Option<NodeId>,
    pub(super) address: String,
    /// Why each node has failed, by address, since a session was opened.
    pub(super) failures: BTreeMap<String, String>,
    /// The errors with which nodes have answered, by address. An error stays until its node is
    /// unreachable or any node sends a valid response, because a bad node may accept a session.
    pub(super) refusals: BTreeMap<String, NodeFailure>,
    /// Whether each node has refused the client since a session was opened.
    pub(super) is_refused_by_all: bool,
    /// The first failures since a session has lasted, at most one for each node.
    pub(super) in_a_row: Vec<FailedNode>,
}

/// One failure of the node at `address`.
#[derive(Debug, Clone)]
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only a command reads the fields"))]
pub(super) struct FailedNode {
    pub(super) address: String,
    pub(super) failure: NodeFailure,
}

impl NodeAddress {
    /// Parses an address as [`Target::parse`] does.
    ///
    /// # Errors
    /// [`ConnectError`] if the address or the credentials are not valid.
    pub(in crate::client) fn parse(
        text: &str,
        credentials: &Credentials,
    ) -> Result<Self, ConnectError> {
        let target = Target::parse(text, credentials)?;
        let endpoint = target
            .endpoint()
            .http2_keep_alive_interval(REPLY_TIMEOUT)
            .keep_alive_timeout(REPLY_TIMEOUT);
        let text = text.to_owned();
        Ok(Self { text, target, endpoint, open_timeout: REPLY_TIMEOUT, leaves_isolated: true })
    }

    pub(in crate::client) fn text(&self) -> &str {
        &self.text
    }

    /// A connection that is opened with the first call.
    pub(in crate::client) fn channel(&self) -> NodeChannel {
        self.target.connect_lazy(&self.endpoint.clone().connect_timeout(REPLY_TIMEOUT))
    }

    /// Opens a session with this node.
    ///
    /// # Errors
    /// The reason why the node cannot be used.
    pub(super) async fn open_session(
        &self,
        requests: mpsc::UnboundedReceiver<v1::SessionRequest>,
        can_fail_over: bool,
    ) -> Result<OpenSession, NodeFailure> {
        let mut request = Request::new(UnboundedReceiverStream::new(requests));
        request.metadata_mut().insert(HEARTBEATS_HEADER, MetadataValue::from_static("true"));
        if let Ok(name) = worker_name().parse() {
            request.metadata_mut().insert(WORKER_HEADER, name);
        }
        if can_fail_over && self.leaves_isolated {
            request.metadata_mut().insert(FAILOVER_HEADER, MetadataValue::from_static("true"));
        }
        let opened = async {
            let channel = match self.target.connect(&self.endpoint).await {
                Ok(channel) => channel,
                Err(error) => return Err(self.broken(root_cause(&error)).await),
            };
            let responses = match ThrottleServiceClient::new(channel.clone()).session(request).await
            {
                Ok(responses) => responses,
                Err(status) => return Err(self.failure_of(&status).await),
            };
            let node = responses.metadata().get(NODE_HEADER).and_then(|id| id.to_str().ok());
            let node = node.and_then(NodeId::from_digits);
            let sends_heartbeats = responses.metadata().contains_key(HEARTBEATS_HEADER);
            let max_requests = responses.metadata().get(MAX_REQUESTS_HEADER);
            let max_requests = max_requests.and_then(|max| max.to_str().ok()?.parse().ok());
            let responses = responses.into_inner();
            Ok(OpenSession { channel, node, sends_heartbeats, max_requests, responses })
        };
        let within = self.open_timeout;
        let opened = clock::timeout(within, opened).await;
        let silent = || NodeFailure::Unreachable(format!("no answer within {within:?}"));
        opened.unwrap_or_else(|_| Err(silent()))
    }

    /// Classifies the status of a call that may have been the first on its connection. The
    /// classification has no time limit.
    pub(in crate::client) async fn failure_of(&self, status: &Status) -> NodeFailure {
        match status.source() {
            Some(_) => self.broken(status.message().to_owned()).await,
            None => NodeFailure::of(status),
        }
    }

    /// Classifies a connection that has failed for this reason.
    async fn broken(&self, reason: String) -> NodeFailure {
        // Boxed, because a TLS stream is large.
        match Box::pin(self.target.probe()).await {
            Some(message) => NodeFailure::Refused(other_protocol(message)),
            None => NodeFailure::Unreachable(reason),
        }
    }
}

impl NodeState {
    /// Lists the failures for an error message.
    pub(super) fn describe_failures(&self) -> String {
        if self.failures.is_empty() {
            return "no node was tried yet".to_owned();
        }
        let each = self.failures.iter().map(|(address, reason)| format!("{address}: {reason}"));
        each.collect::<Vec<_>>().join("; ")
    }
}

/// The name by which `turnstile doctor` reports this process if it is late.
fn worker_name() -> String {
    // A crate for the host's name would add to the dependencies of every client.
    let host = std::env::var("HOSTNAME").map(|host| format!(" on {host}")).unwrap_or_default();
    format!("process {}{host}", std::process::id())
}
