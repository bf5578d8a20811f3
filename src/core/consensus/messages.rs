//! Raft's messages as nodes encode them. The layouts belong to our formats, so they do not follow
//! the types of openraft.

use openraft::errors::Infallible;
use openraft::raft::{
    self, AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};

use super::snapshot_transfer::{SnapshotPart, TransferStatus};
use super::types::{LogId, TypeConfig, Vote};
use crate::engine::base::format::Since;

/// A request from one node's Raft to another's.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum RaftMessage {
    Append(AppendEntriesRequest<TypeConfig>),
    Vote(VoteRequest),
    Snapshot(SnapshotPart),
    #[serde(serialize_with = "Since::<18>::variant", deserialize_with = "Since::<18>::content")]
    PreVote(VoteRequest),
    #[serde(serialize_with = "Since::<18>::variant", deserialize_with = "Since::<18>::content")]
    TransferLeader(TransferLeaderRequest<TypeConfig>),
}

/// The reply to a [`RaftMessage`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum RaftReply {
    Append(Result<AppendEntriesResponse, RaftError>),
    Vote(Result<VoteResponse<TypeConfig>, RaftError>),
    Snapshot(TransferStatus),
    #[serde(serialize_with = "Since::<18>::variant", deserialize_with = "Since::<18>::content")]
    TransferLeader(()),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct VoteRequest {
    vote: Vote,
    last_log_id: Option<LogId>,
    #[serde(with = "Since::<18>")]
    leadership_transfer_from: Option<Vote>,
}

impl From<raft::VoteRequest<TypeConfig>> for VoteRequest {
    fn from(request: raft::VoteRequest<TypeConfig>) -> Self {
        let raft::VoteRequest { vote, last_log_id, leadership_transfer_from } = request;
        Self { vote, last_log_id, leadership_transfer_from }
    }
}

impl From<VoteRequest> for raft::VoteRequest<TypeConfig> {
    fn from(VoteRequest { vote, last_log_id, leadership_transfer_from }: VoteRequest) -> Self {
        Self { vote, last_log_id, leadership_transfer_from }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum AppendEntriesResponse {
    Success,
    PartialSuccess(Option<LogId>),
    Conflict,
    HigherVote(Vote),
}

impl AppendEntriesResponse {
    /// The result of a request for the entries after `previous` up to `last`. `None` if the
    /// response is impossible for that request.
    pub(super) fn into_result(
        self,
        previous: Option<LogId>,
        last: Option<LogId>,
    ) -> Option<AppendResult<TypeConfig>> {
        match self {
            Self::Success => Some(Ok(last)),
            Self::PartialSuccess(stored) => {
                (previous..=last).contains(&stored).then_some(Ok(stored))
            }
            Self::Conflict => {
                previous.map(|log_id| Err(AppendError::Conflict { log_id, hint: None }))
            }
            Self::HigherVote(vote) => Some(Err(AppendError::HigherVote(vote))),
        }
    }
}

impl From<AppendResult<TypeConfig>> for AppendEntriesResponse {
    fn from(result: AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }
}

/// The receiver's Raft has ended.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum RaftError {
    Api(Infallible),
    Fatal(Fatal),
}

impl RaftError {
    pub(super) const STOPPED: Self = Self::Fatal(Fatal::Stopped);
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Fatal {
    /// Never sent. It keeps the numbers of the other variants.
    StorageError(Infallible),
    Panicked,
    Stopped,
}
