//! The gRPC service for other nodes.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use prost::Message as _;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

use super::catch_up::CatchUp;
use super::follow::RingFeed;
use super::forwarding::Forwarder;
use super::greeting::{Greeter, Origin};
use super::local_node::LocalNode;
use super::owner_session::OwnerSession;
use super::parts::exclusions::Exclusions;
use super::parts::own_node::OwnNode;
use super::peer_identity::{PeerIdentity, Verifier};
use super::relay::RelayEndpoint;
use super::{Examiner, Parts, formation};
use crate::consensus::submitter::Submitter;
use crate::consensus::{ClusterIdentityError, Consensus};
use crate::engine::accounting::ledger::Level;
use crate::engine::base::format::RELEASE;
use crate::engine::model::grant::NodeId;
use crate::owner::AdminQuery;
use crate::wire::v1::exchange_response::Result as ExchangeResult;
use crate::wire::v1::peer_service_server::PeerService;
use crate::wire::{codec, v1};
use crate::{clock, events};

/// How many frames may wait for a peer that reads slowly.
const MAX_FRAMES_IN_FLIGHT: usize = 16;

/// How many calls of one stream are answered at the same time.
const MAX_CALLS_IN_FLIGHT: usize = 256;

/// How long a new session waits for the router's previous one to end.
const PREVIOUS_SESSION_TIMEOUT: Duration = Duration::from_secs(1);

/// The parts of a node that answer its peers. They become available one after the other while the
/// node starts. The sender of their channel is dropped when the node has ended.
#[derive(Debug, Clone, Default)]
pub(crate) struct NodeServices {
    /// Available as soon as the log is open.
    pub log: Option<OpenLog>,
    /// Available as soon as the log is open.
    pub examiner: Option<Arc<Examiner>>,
    /// Available as soon as the owners run.
    pub local: Option<LocalNode>,
}

/// The consensus of a node whose log is open, and the submitter of its commands.
#[derive(Debug, Clone)]
pub(crate) struct OpenLog {
    pub consensus: Arc<Consensus>,
    pub submitter: Submitter,
}

/// The gRPC service for other nodes.
#[derive(Debug, Clone)]
pub(crate) struct PeerServer {
    own: Arc<OwnNode>,
    exclusions: Arc<Exclusions>,
    relay: Arc<RelayEndpoint>,
    verifier: Verifier,
    greeter: Greeter,
    forwarder: Forwarder,
    catch_up: CatchUp,
    ring_feed: RingFeed,
    services: watch::Receiver<NodeServices>,
    /// The current session of each router. Sending a value ends the session.
    sessions: Arc<Mutex<HashMap<NodeId, watch::Sender<()>>>>,
}

impl PeerServer {
    pub(crate) fn new(parts: &Parts, services: watch::Receiver<NodeServices>) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            exclusions: Arc::clone(&parts.exclusions),
            relay: Arc::clone(&parts.relay),
            verifier: Verifier::new(parts),
            greeter: Greeter::new(parts),
            forwarder: Forwarder::new(parts),
            catch_up: CatchUp::new(parts),
            ring_feed: RingFeed::new(parts),
            services,
            sessions: Arc::default(),
        }
    }

    /// Waits until the node has ended. Cancel-safe.
    pub(super) fn node_ended(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut services = self.services.clone();
        async move { while services.changed().await.is_ok() {} }
    }

    fn log(&self) -> Result<OpenLog, Status> {
        self.services
            .borrow()
            .log
            .clone()
            .ok_or_else(|| Status::unavailable("the node is starting"))
    }

    fn local(&self) -> Result<LocalNode, Status> {
        let local = self.services.borrow().local.clone();
        local.ok_or_else(|| Status::unavailable("the node is starting"))
    }

    /// Joins the sender's cluster if this node has none yet.
    async fn join_cluster(&self, peer: PeerIdentity) -> Result<(), Status> {
        if !peer.is_bound {
            return Err(Status::failed_precondition(format!(
                "node {} has not joined a cluster yet",
                peer.incarnation.node
            )));
        }
        let identity = Arc::clone(self.own.identity());
        if identity.is_bound() {
            // Another cluster may have bound this node since the message was verified.
            let own = identity.cluster();
            let other = || {
                Status::failed_precondition(format!(
                    "this node belongs to cluster {own}, not to {}",
                    peer.cluster
                ))
            };
            return if own == peer.cluster { Ok(()) } else { Err(other()) };
        }
        let bound = tokio::task::spawn_blocking(move || identity.bind(peer.cluster)).await;
        bound.map_err(|error| Status::internal(error.to_string()))?.map_err(
            |error| match error {
                ClusterIdentityError::OtherCluster { .. } => {
                    Status::failed_precondition(error.to_string())
                }
                ClusterIdentityError::Storage(_) | ClusterIdentityError::Stopped => {
                    Status::unavailable(error.to_string())
                }
            },
        )?;
        let by = peer.incarnation.node;
        events::info!(cluster = %peer.cluster, %by, "joined the cluster of a node that called");
        Ok(())
    }

    /// Examines this node. A sender without a cluster gets an answer too, because its operator
    /// needs to know why it has no cluster.
    async fn examine(&self, request: &v1::CallRequest) -> Result<Vec<u8>, Status> {
        self.verifier.verify_sender(request.sender.as_ref())?;
        let invalid = |error| Status::invalid_argument(format!("body: {error}"));
        let request = v1::ExamineRequest::decode(&*request.body).map_err(invalid)?;
        let examiner = self.services.borrow().examiner.clone();
        let examiner = examiner.ok_or_else(|| Status::unavailable("the node is starting"))?;
        Ok(examiner.answer(request).await.encode_to_vec())
    }

    /// Answers one call.
    async fn answer(
        &self,
        request: v1::CallRequest,
        origin: &Origin,
    ) -> Result<v1::CallResponse, Status> {
        if request.kind() == v1::CallKind::Greet {
            let invalid = |error| Status::invalid_argument(format!("body: {error}"));
            let greeting = v1::GreetRequest::decode(&*request.body).map_err(invalid)?;
            let body = self.greeter.greet_back(greeting, origin)?.encode_to_vec();
            return Ok(v1::CallResponse { body });
        }
        let may_be_forwarded = matches!(
            request.kind(),
            v1::CallKind::Commit | v1::CallKind::AdminQuery | v1::CallKind::CatchUp
        );
        if may_be_forwarded && let Some(hop) = self.forwarder.next_hop(request.sender.as_ref())? {
            return Box::pin(hop.call(request)).await;
        }
        let OpenLog { consensus, submitter } = self.log()?;
        let body = match request.kind() {
            v1::CallKind::Raft => {
                let peer = self.verifier.verify_sender(request.sender.as_ref())?;
                self.join_cluster(peer).await?;
                consensus.answer(&request.body).await
            }
            v1::CallKind::Commit => {
                let sender = self.verifier.verify_member(request.sender.as_ref())?.incarnation;
                submitter
                    .answer(&request.body, || self.exclusions.may_join(sender, &consensus))
                    .await
            }
            v1::CallKind::Found => {
                self.verifier.verify_sender(request.sender.as_ref())?;
                Ok(formation::answer(&consensus, &request.body).await?)
            }
            v1::CallKind::AdminQuery => {
                self.verifier.verify_member(request.sender.as_ref())?;
                let local = self.local()?;
                match codec::decode::<AdminQuery>(&request.body) {
                    Ok(query) => codec::encode(&local.responder.answer(query).await),
                    Err(error) => Err(error),
                }
            }
            v1::CallKind::CatchUp => {
                self.verifier.verify_member(request.sender.as_ref())?;
                let invalid = |error| Status::invalid_argument(format!("body: {error}"));
                let request = v1::CatchUpRequest::decode(&*request.body).map_err(invalid)?;
                let owners = self.local()?.owners;
                Ok(self.catch_up.answer(request, &consensus, &owners).await.encode_to_vec())
            }
            v1::CallKind::Examine => Ok(Box::pin(self.examine(&request)).await?),
            v1::CallKind::Greet | v1::CallKind::Unspecified => {
                return Err(Status::invalid_argument("kind: is not set: it is required"));
            }
        };
        let body = body.map_err(|error| Status::invalid_argument(format!("body: {error}")))?;
        Ok(v1::CallResponse { body })
    }

    /// Answers the calls of a stream, each as soon as possible. Returns when the stream has ended.
    async fn answer_all(
        &self,
        request: Request<Streaming<v1::ExchangeRequest>>,
        responses: &mpsc::Sender<Result<v1::ExchangeResponse, Status>>,
    ) {
        let origin = Origin::of(&request);
        let mut calls = request.into_inner();
        let answer = async |number, call: Option<v1::CallRequest>| {
            let result = match self.answer(call.unwrap_or_default(), &origin).await {
                Ok(response) => ExchangeResult::Response(response),
                Err(status) => ExchangeResult::Error(status.message().to_owned()),
            };
            v1::ExchangeResponse { number, result: Some(result) }
        };
        let mut answering = FuturesUnordered::new();
        loop {
            // Both branches are cancel-safe.
            tokio::select! {
                call = calls.message(), if answering.len() < MAX_CALLS_IN_FLIGHT => match call {
                    Ok(Some(v1::ExchangeRequest { number, call })) => {
                        answering.push(answer(number, call));
                    }
                    Ok(None) | Err(_) => return,
                },
                Some(response) = answering.next() => {
                    if responses.send(Ok(response)).await.is_err() {
                        return;
                    }
                }
            }
        }
    }
}

#[tonic::async_trait]
impl PeerService for PeerServer {
    async fn greet(
        &self,
        request: Request<v1::GreetRequest>,
    ) -> Result<Response<v1::GreetResponse>, Status> {
        let origin = Origin::of(&request);
        self.greeter.greet_back(request.into_inner(), &origin).map(Response::new)
    }

    type FollowStream = ReceiverStream<Result<v1::FollowResponse, Status>>;

    async fn follow(
        &self,
        request: Request<v1::FollowRequest>,
    ) -> Result<Response<Self::FollowStream>, Status> {
        let v1::FollowRequest { sender, newest_level } = request.into_inner();
        let follower = self.verifier.verify_member(sender.as_ref())?.incarnation.node;
        let OpenLog { consensus, .. } = self.log()?;
        // With the ring, a node that does not know the level would serve until it notices that.
        let level = consensus.ledger().level();
        let known = Level::new(newest_level);
        if level > known {
            return Err(Status::failed_precondition(format!(
                "the ledger is at level {level}, but node {follower} knows levels up to {known}: \
                 upgrade it to release {RELEASE}"
            )));
        }
        let (frames, outbound) = mpsc::channel(MAX_FRAMES_IN_FLIGHT);
        let ring_feed = self.ring_feed.clone();
        let ledger = consensus.ledger().clone();
        tokio::spawn(async move { ring_feed.send_changes(follower, &ledger, &frames).await });
        Ok(Response::new(ReceiverStream::new(outbound)))
    }

    async fn call(
        &self,
        request: Request<v1::CallRequest>,
    ) -> Result<Response<v1::CallResponse>, Status> {
        let origin = Origin::of(&request);
        self.answer(request.into_inner(), &origin).await.map(Response::new)
    }

    type ExchangeStream = ReceiverStream<Result<v1::ExchangeResponse, Status>>;

    async fn exchange(
        &self,
        request: Request<Streaming<v1::ExchangeRequest>>,
    ) -> Result<Response<Self::ExchangeStream>, Status> {
        let (responses, outbound) = mpsc::channel(MAX_FRAMES_IN_FLIGHT);
        let server = self.clone();
        tokio::spawn(async move { server.answer_all(request, &responses).await });
        Ok(Response::new(ReceiverStream::new(outbound)))
    }

    async fn relay(
        &self,
        request: Request<v1::RelayRequest>,
    ) -> Result<Response<v1::RelayResponse>, Status> {
        let request = request.into_inner();
        self.verifier.verify_member(request.sender.as_ref())?;
        self.relay.answer(request).await.map(Response::new)
    }

    type RouteStream = ReceiverStream<Result<v1::RouteResponse, Status>>;

    async fn route(
        &self,
        request: Request<Streaming<v1::RouteRequest>>,
    ) -> Result<Response<Self::RouteStream>, Status> {
        let mut frames = request.into_inner();
        let first = frames
            .message()
            .await?
            .ok_or_else(|| Status::invalid_argument("a session must begin with a frame"))?;
        if let Some(hop) = self.forwarder.next_hop(first.sender.as_ref())? {
            return hop.route(first, frames).await.map(Response::new);
        }
        let router = self.verifier.verify_member(first.sender.as_ref())?.incarnation.node;
        let local = self.local()?;
        let (answers, outbound) = mpsc::channel(MAX_FRAMES_IN_FLIGHT);
        let (ended, end) = watch::channel(());
        let previous = self.sessions.lock().insert(router, ended.clone());
        let sessions = Arc::clone(&self.sessions);
        tokio::spawn(async move {
            if let Some(previous) = previous {
                // The previous requests must leave the queues first: this session may send them
                // again.
                previous.send_replace(());
                if let Err(error) =
                    clock::timeout(PREVIOUS_SESSION_TIMEOUT, previous.closed()).await
                {
                    // The router notices the end of this session, and begins another.
                    events::warn!(%router, %error, "the previous session did not end in time");
                    return;
                }
            }
            let mut end = end;
            {
                let (mut session, replies) = OwnerSession::new(&local, router, first.stamp_nanos);
                tokio::select! {
                    () = session.run(frames, replies, answers) => {}
                    _ = end.changed() => {}
                }
            }
            local.owners.router_lost();
            drop(end);
            let mut sessions = sessions.lock();
            if sessions.get(&router).is_some_and(|current| current.same_channel(&ended)) {
                sessions.remove(&router);
            }
        });
        Ok(Response::new(ReceiverStream::new(outbound)))
    }
}
