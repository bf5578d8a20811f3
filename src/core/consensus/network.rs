//! Sends Raft's messages between nodes, encoded as bodies of a [`Transport`].

use std::sync::Arc;
use std::time::Duration;

use openraft::errors::{RPCError, ReplicationClosed, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{EmptyNode, RaftNetworkV2};

use super::acknowledgements::Acknowledgements;
use super::append_calls::{Heartbeats, Replication};
use super::elections::Elections;
use super::messages::{RaftError, RaftMessage, RaftReply};
use super::snapshot_transfer::{self, IncomingSnapshot, TransferError};
use super::transport::{CallKind, Transport};
use super::types::{Raft, Snapshot, TypeConfig, Vote};
use crate::clock::Clock;
use crate::engine::accounting::ledger::LedgerSnapshot;
use crate::engine::model::grant::NodeId;
use crate::wire::codec::{self, CodecError};

/// How long Raft waits before it calls an unreachable peer again.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The timeout of a call that waits for the peer's disk. A late reply is worth more than a retry,
/// and the keepalive of the connection detects a peer that is gone.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) type CallError = Unreachable<TypeConfig>;
type RpcResult<T> = Result<T, RPCError<TypeConfig>>;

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
            let result = raft.append_entries(request).await;
            RaftReply::Append(result.map(Into::into).map_err(|_| RaftError::STOPPED))
        }
        RaftMessage::Vote(request) => {
            RaftReply::Vote(raft.vote(request.into()).await.map_err(|_| RaftError::STOPPED))
        }
        RaftMessage::PreVote(request) => {
            RaftReply::Vote(raft.pre_vote(request.into()).await.map_err(|_| RaftError::STOPPED))
        }
        RaftMessage::Snapshot(part) => RaftReply::Snapshot(incoming.receive(raft, part).await),
        RaftMessage::TransferLeader(request) => {
            // An ordinary election follows a transfer that fails.
            drop(raft.handle_transfer_leader(request).await);
            RaftReply::TransferLeader(())
        }
    })
}

/// Creates the clients for each peer.
#[derive(Debug, Clone)]
pub(super) struct Network {
    pub(super) transport: Arc<dyn Transport>,
    pub(super) elections: Arc<Elections>,
    pub(super) acknowledgements: Arc<Acknowledgements>,
    pub(super) clock: Clock,
}

/// Raft's client for one peer.
#[derive(Debug)]
pub(super) struct RaftClient {
    peer: RaftPeer,
    appends: Appends,
}

#[derive(Debug)]
enum Appends {
    Replication(Replication),
    Heartbeats(Heartbeats),
}

/// A peer's id, and what is needed to call it.
#[derive(Debug, Clone)]
pub(super) struct RaftPeer {
    pub(super) target: NodeId,
    pub(super) network: Network,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = RaftClient;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> RaftClient {
        let peer = RaftPeer { target: NodeId::new(target), network: self.clone() };
        RaftClient { peer, appends: Appends::Replication(Replication::default()) }
    }

    async fn new_heartbeat_client(&mut self, target: u64, _: &EmptyNode) -> RaftClient {
        let peer = RaftPeer { target: NodeId::new(target), network: self.clone() };
        RaftClient { peer, appends: Appends::Heartbeats(Heartbeats::default()) }
    }
}

impl RaftPeer {
    /// Sends entries or a heartbeat. A follower whose log has gone back counts as unreachable.
    pub(super) async fn append(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
        within: Duration,
    ) -> Result<AppendResult<TypeConfig>, CallError> {
        let acknowledgements = &self.network.acknowledgements;
        let vote = request.vote;
        // Read before the call, because another call may be acknowledged meanwhile.
        let was_stored = request.prev_log_id <= acknowledgements.stored(vote, self.target);
        let result = self.call_append(request, within).await;
        let is_reverted = was_stored && matches!(result, Ok(Err(AppendError::Conflict { .. })));
        acknowledgements.set_reverted(self.target, is_reverted);
        if is_reverted {
            return Err(CallError::from_string("the follower's log has gone back"));
        }
        if let Ok(Ok(stored)) = result {
            acknowledgements.acknowledge(vote, self.target, stored);
        }
        result
    }

    async fn call_append(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
        within: Duration,
    ) -> Result<AppendResult<TypeConfig>, CallError> {
        let previous = request.prev_log_id;
        let last = request.last_log_id();
        let reply = self.call_as_leader(RaftMessage::Append(request), within).await?;
        let RaftReply::Append(Ok(response)) = reply else { return Err(unusable_reply()) };
        response.into_result(previous, last).ok_or_else(unusable_reply)
    }

    async fn request_vote(&self, message: RaftMessage) -> RpcResult<VoteResponse<TypeConfig>> {
        let reply = self.call(message, CALL_TIMEOUT).await?;
        let RaftReply::Vote(Ok(response)) = reply else { return Err(unusable_reply().into()) };
        Ok(response)
    }

    /// Sends a message that only a leader sends.
    async fn call_as_leader(
        &self,
        message: RaftMessage,
        within: Duration,
    ) -> Result<RaftReply, CallError> {
        if self.network.elections.is_silent() {
            return Err(CallError::from_string(
                "this leader is silent, so that another is elected",
            ));
        }
        self.call(message, within).await
    }

    async fn call(&self, message: RaftMessage, within: Duration) -> Result<RaftReply, CallError> {
        let body = codec::encode(&message).map_err(|error| CallError::new(&error))?;
        let called = self.network.transport.call(self.target, CallKind::Raft, body, within).await;
        let body = called.map_err(|error| CallError::new(&error))?;
        codec::decode(&body).map_err(|error| CallError::new(&error))
    }
}

fn unusable_reply() -> CallError {
    CallError::from_string("the peer's Raft has ended, or its reply does not match the request")
}

impl RaftNetworkV2<TypeConfig> for RaftClient {
    type SnapshotData = Box<LedgerSnapshot>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<AppendResult<TypeConfig>> {
        let peer = &self.peer;
        let interval = option.hard_ttl();
        Ok(match &mut self.appends {
            Appends::Replication(replication) => replication.send(peer, request, interval).await?,
            Appends::Heartbeats(heartbeats) => heartbeats.send(peer, request, interval).await?,
        })
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, TransferError> {
        let peer = &self.peer;
        let within = option.hard_ttl();
        let call = |part| async move {
            let reply = peer.call_as_leader(RaftMessage::Snapshot(part), within).await?;
            if let RaftReply::Snapshot(status) = reply { Ok(status) } else { Err(unusable_reply()) }
        };
        let last = snapshot.meta.last_log_id;
        let response = snapshot_transfer::send(vote, snapshot, cancel, call).await?;
        if response.vote == vote {
            peer.network.acknowledgements.acknowledge(vote, peer.target, last);
        }
        Ok(response)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        self.peer.request_vote(RaftMessage::Vote(request.into())).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        let Network { elections, clock, .. } = &self.peer.network;
        if !elections.may_campaign(clock.now(), &request) {
            return Err(CallError::from_string("another election may still succeed").into());
        }
        self.peer.request_vote(RaftMessage::PreVote(request.into())).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        _: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<TypeConfig>> {
        self.peer.call(RaftMessage::TransferLeader(request), CALL_TIMEOUT).await?;
        Ok(Ok(()))
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(RETRY_DELAY)))
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;
    use std::sync::atomic::{AtomicU32, Ordering};

    use openraft::EntryPayload;
    use openraft::vote::RaftLeaderId as _;

    use super::*;
    use crate::consensus::messages::AppendEntriesResponse;
    use crate::consensus::raft_config::raft_config;
    use crate::consensus::snapshot_transfer::TransferStatus;
    use crate::consensus::transport::{self, CallFuture};
    use crate::consensus::types::{Entry, LeaderId, LogId, Meta};
    use crate::engine::accounting::ledger::{
        Action, Adjustment, Batch, BatchNumber, Command, LedgerEntry, Proposal,
    };
    use crate::engine::base::time::Moment;
    use crate::engine::cluster::leadership::ElectionTimeouts;
    use crate::engine::model::grant::{Epoch, Incarnation};
    use crate::engine::model::key::ConnectionKey;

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

    async fn client_of(transport: Arc<dyn Transport>) -> RaftClient {
        let elections = Arc::new(Elections::new(ElectionTimeouts::for_disk(Duration::ZERO)));
        let acknowledgements = Arc::default();
        let mut network = Network { transport, elections, acknowledgements, clock: Clock::start() };
        network.new_client(2, &EmptyNode {}).await
    }

    /// A follower that takes a minute to install a snapshot, and cannot be asked again meanwhile.
    #[derive(Debug)]
    struct SlowInstaller;

    impl Transport for SlowInstaller {
        fn call(&self, to: NodeId, _: CallKind, body: Vec<u8>, within: Duration) -> CallFuture<'_> {
            let RaftMessage::Snapshot(part) = codec::decode(&body).unwrap() else { panic!() };
            let status = match part.is_last() {
                false => Ok(TransferStatus::Next),
                true if within > Duration::from_secs(60) => {
                    Ok(TransferStatus::Done(Vote::new_committed(1, 1)))
                }
                true => Err(transport::Unreachable { node: to, reason: "too late".to_owned() }),
            };
            Box::pin(async move { Ok(codec::encode(&RaftReply::Snapshot(status?)).unwrap()) })
        }
    }

    #[tokio::test]
    async fn a_snapshot_arrives_that_takes_a_minute_to_install() {
        let mut client = client_of(Arc::new(SlowInstaller)).await;
        let config = raft_config(ElectionTimeouts::for_disk(Duration::ZERO)).unwrap();
        let option = RPCOption::new(config.install_snapshot_timeout());
        let snapshot = Snapshot { meta: Meta::default(), snapshot: Box::default() };
        let vote = Vote::new_committed(1, 1);
        let sent = client.full_snapshot(vote, snapshot, std::future::pending(), option).await;
        assert_eq!(sent.unwrap().vote, vote);
    }

    #[tokio::test]
    async fn only_commits_of_charges_are_not_reported_at_once() {
        let follower = Arc::new(Follower::default());
        let transport: Arc<dyn Transport> = Arc::<Follower>::clone(&follower);
        let mut client = client_of(transport).await;

        let at = |index| Some(LogId::new(LeaderId::new(1, 1), index));
        let run = NonZeroU64::MIN;
        let owner = Incarnation { node: NodeId::new(2), run };
        let propose = |action| {
            let key = ConnectionKey::new("slack", "acme").unwrap();
            let proposals = vec![Proposal { epoch: Epoch::default(), key, action }];
            Command::Propose(Batch { owner, number: BatchNumber(run), proposals, unanswered: 0 })
        };
        let charges = propose(Action::Slots {
            returns: Vec::new(),
            starts: Vec::new(),
            reports: Vec::new(),
            demand: None,
        });
        // The last entry that the follower has, what it gets, the commit index, and the calls.
        let steps = [
            (4, Some(charges), 4, 1),
            (5, None, 5, 0),
            (5, Some(Command::Tick), 5, 1),
            (6, None, 6, 1),
            (6, Some(propose(Action::Adjust(Adjustment::Pause))), 6, 1),
            (7, None, 7, 1),
        ];
        for (previous, command, commit, calls) in steps {
            let entry = |command| Entry {
                log_id: at(previous + 1).unwrap(),
                payload: EntryPayload::Normal(
                    LedgerEntry { stamp: Moment::ZERO, commands: vec![command] }.into(),
                ),
            };
            let request = AppendEntriesRequest {
                vote: Vote::new_committed(1, 1),
                prev_log_id: at(previous),
                entries: command.map(entry).into_iter().collect(),
                leader_commit: at(commit),
            };
            let summary = format!("{request:?}");
            let last = request.last_log_id();
            // Long enough for a machine that stalls.
            let option = RPCOption::new(Duration::from_secs(60));
            let answer = client.append_entries(request, option).await.unwrap();
            assert_eq!(answer, Ok(last));
            assert_eq!(follower.0.swap(0, Ordering::Relaxed), calls, "{summary}");
        }
    }
}
