//! Sends Raft's messages between nodes, encoded as bodies of a [`Transport`].

#![expect(clippy::result_large_err, reason = "the error is openraft's")]

use std::sync::Arc;
use std::time::Duration;

use openraft::error::{NetworkError, RPCError, RaftError, ReplicationClosed, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::{AnyError, EmptyNode, Snapshot, Vote};
use serde::{Deserialize, Serialize};

use super::append_calls::AppendCalls;
use super::check_quorum::CheckQuorum;
use super::snapshot_transfer::{
    self, IncomingSnapshot, SnapshotPart, TransferError, TransferStatus,
};
use super::transport::{CallKind, Transport};
use super::types::{Raft, TypeConfig};
use crate::clock::Clock;
use crate::engine::grant::NodeId;
use crate::wire::codec::{self, CodecError};

/// How long Raft waits before it calls an unreachable peer again.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// A request from one node's Raft to another's.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum RaftMessage {
    Append(AppendEntriesRequest<TypeConfig>),
    Vote(VoteRequest<u64>),
    Snapshot(SnapshotPart),
}

/// The reply to a [`RaftMessage`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum RaftReply {
    Append(Result<AppendEntriesResponse<u64>, RaftError<u64>>),
    Vote(Result<VoteResponse<u64>, RaftError<u64>>),
    Snapshot(TransferStatus),
}

/// Whether this is a message of a peer's Raft.
#[cfg(fuzzing)]
pub(crate) fn decode_raft_message(body: &[u8]) -> bool {
    codec::decode::<RaftMessage>(body).is_ok()
}

/// Passes a peer's message to `raft` and returns the encoded reply.
///
/// # Errors
/// When the message cannot be decoded.
pub(super) async fn answer(
    raft: &Raft,
    incoming: &IncomingSnapshot,
    body: &[u8],
) -> Result<Vec<u8>, CodecError> {
    codec::encode(&match codec::decode(body)? {
        RaftMessage::Append(request) => {
            if !request.entries.is_empty() {
                incoming.forget();
            }
            RaftReply::Append(raft.append_entries(request).await)
        }
        RaftMessage::Vote(request) => RaftReply::Vote(raft.vote(request).await),
        RaftMessage::Snapshot(part) => RaftReply::Snapshot(incoming.receive(raft, part).await),
    })
}

/// Creates a [`RaftClient`] for each peer.
#[derive(Debug)]
pub(super) struct Network {
    pub(super) transport: Arc<dyn Transport>,
    pub(super) check_quorum: Arc<CheckQuorum>,
    pub(super) clock: Clock,
}

/// Raft's client for one peer.
#[derive(Debug)]
pub(super) struct RaftClient {
    peer: Arc<RaftPeer>,
    appends: AppendCalls,
}

/// A peer's id, and what is needed to call it.
#[derive(Debug)]
pub(super) struct RaftPeer {
    target: NodeId,
    transport: Arc<dyn Transport>,
    check_quorum: Arc<CheckQuorum>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = RaftClient;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> RaftClient {
        let (transport, check_quorum) =
            (Arc::clone(&self.transport), Arc::clone(&self.check_quorum));
        let peer = Arc::new(RaftPeer { target: NodeId::new(target), transport, check_quorum });
        RaftClient { appends: AppendCalls::new(Arc::clone(&peer), self.clock), peer }
    }
}

pub(super) type CallError = RPCError<u64, EmptyNode, RaftError<u64>>;

impl RaftPeer {
    pub(super) const fn target(&self) -> NodeId {
        self.target
    }

    pub(super) async fn append(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
        within: Duration,
    ) -> Result<AppendEntriesResponse<u64>, CallError> {
        match self.call_as_leader(RaftMessage::Append(request), within).await? {
            RaftReply::Append(answer) => self.remote(answer),
            RaftReply::Vote(_) | RaftReply::Snapshot(_) => Err(mismatch()),
        }
    }

    /// Sends a message that only a leader sends.
    async fn call_as_leader(
        &self,
        message: RaftMessage,
        within: Duration,
    ) -> Result<RaftReply, CallError> {
        if self.check_quorum.is_silent() {
            return Err(unreachable(&AnyError::error(
                "this leader sends nothing so that another can be elected",
            )));
        }
        self.call(message, within).await
    }

    async fn call(&self, message: RaftMessage, within: Duration) -> Result<RaftReply, CallError> {
        let body = codec::encode(&message)
            .map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
        let called = self.transport.call(self.target, CallKind::Raft, body, within).await;
        let body = called.map_err(|error| RPCError::Unreachable(Unreachable::new(&error)))?;
        codec::decode(&body).map_err(|error| RPCError::Network(NetworkError::new(&error)))
    }

    fn remote<T>(&self, answer: Result<T, RaftError<u64>>) -> Result<T, CallError> {
        answer.map_err(|error| {
            RPCError::RemoteError(openraft::error::RemoteError::new(self.target.get(), error))
        })
    }
}

pub(super) fn unreachable(reason: &(impl std::error::Error + 'static)) -> CallError {
    RPCError::Unreachable(Unreachable::new(reason))
}

fn mismatch() -> CallError {
    RPCError::Network(NetworkError::new(&AnyError::error(
        "the reply does not match the kind of the request",
    )))
}

impl RaftNetwork<TypeConfig> for RaftClient {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, CallError> {
        self.appends.append(request, option.hard_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<u64>,
        snapshot: Snapshot<TypeConfig>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, TransferError> {
        let peer = &*self.peer;
        let within = option.hard_ttl();
        let call = |part| async move {
            match peer.call_as_leader(RaftMessage::Snapshot(part), within).await {
                Ok(RaftReply::Snapshot(received)) => Ok(received),
                Ok(RaftReply::Append(_) | RaftReply::Vote(_)) => Err(Unreachable::new(&mismatch())),
                Err(error) => Err(Unreachable::new(&error)),
            }
        };
        snapshot_transfer::send(vote, snapshot, cancel, call).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, CallError> {
        match self.peer.call(RaftMessage::Vote(request), option.hard_ttl()).await? {
            RaftReply::Vote(answer) => self.peer.remote(answer),
            RaftReply::Append(_) | RaftReply::Snapshot(_) => Err(mismatch()),
        }
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(RETRY_DELAY))
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;
    use std::sync::atomic::{AtomicU32, Ordering};

    use openraft::{CommittedLeaderId, Entry, EntryPayload, LogId};

    use super::*;
    use crate::consensus::transport::CallFuture;
    use crate::engine::grant::{Epoch, Incarnation};
    use crate::engine::key::ConnectionKey;
    use crate::engine::ledger::{
        Action, Adjustment, Batch, BatchNumber, Command, LedgerEntry, Proposal,
    };
    use crate::engine::time::Moment;

    /// A follower that accepts all entries, and counts the calls.
    #[derive(Debug, Default)]
    struct Follower(AtomicU32);

    impl Transport for Follower {
        fn call(&self, _: NodeId, _: CallKind, _: Vec<u8>, _: Duration) -> CallFuture<'_> {
            self.0.fetch_add(1, Ordering::Relaxed);
            let reply = RaftReply::Append(Ok(AppendEntriesResponse::Success));
            Box::pin(async move { Ok(codec::encode(&reply).unwrap()) })
        }
    }

    #[tokio::test]
    async fn only_commits_of_charges_are_not_reported_at_once() {
        let follower = Arc::new(Follower::default());
        let transport: Arc<dyn Transport> = Arc::<Follower>::clone(&follower);
        let check_quorum = Arc::new(CheckQuorum::new(Duration::from_secs(1)));
        let mut network = Network { transport, check_quorum, clock: Clock::start() };
        let mut client = network.new_client(2, &EmptyNode {}).await;

        let at = |index| Some(LogId::new(CommittedLeaderId::new(1, 1), index));
        let run = NonZeroU64::MIN;
        let owner = Incarnation { node: NodeId::new(2), run };
        let propose = |action| {
            let key = ConnectionKey::new("slack", "acme").unwrap();
            let proposals = vec![Proposal { epoch: Epoch::default(), key, action }];
            Command::Propose(Batch { owner, number: BatchNumber(run), proposals })
        };
        let charges =
            propose(Action::Slots { returns: Vec::new(), starts: Vec::new(), demand: None });
        // The last entry that the follower has, what it gets, the commit index, and the calls.
        let steps = [
            (4, Some(charges), 4, 1),
            // The commit of the charges, and then a heartbeat.
            (5, None, 5, 0),
            (5, None, 5, 1),
            (5, Some(Command::Tick), 5, 1),
            (6, None, 6, 1),
            (6, Some(propose(Action::Adjust(Adjustment::Pause))), 6, 1),
            (7, None, 7, 1),
        ];
        for (previous, command, commit, calls) in steps {
            let entry = |command| Entry {
                log_id: at(previous + 1).unwrap(),
                payload: EntryPayload::Normal(LedgerEntry {
                    stamp: Moment::ZERO,
                    commands: vec![command],
                }),
            };
            let request = AppendEntriesRequest {
                vote: Vote::new_committed(1, 1),
                prev_log_id: at(previous),
                entries: command.map(entry).into_iter().collect(),
                leader_commit: at(commit),
            };
            let summary = format!("{request:?}");
            // Long enough for a machine that stalls.
            let option = RPCOption::new(Duration::from_secs(60));
            let answer = client.append_entries(request, option).await.unwrap();
            assert_eq!(answer, AppendEntriesResponse::Success);
            assert_eq!(follower.0.swap(0, Ordering::Relaxed), calls, "{summary}");
        }
    }
}
