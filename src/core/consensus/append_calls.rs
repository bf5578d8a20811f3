//! Append calls that continue after openraft has stopped waiting for them.
//!
//! openraft waits for one heartbeat interval and then sends the same entries again. Between distant
//! nodes no reply would ever arrive in time, and nothing would be committed. So a call continues
//! when openraft gives up, and its reply answers the next attempt:
//!
//! ```text
//!   openraft   attempt ──66 ms──► attempt ──66 ms──► attempt ◄── reply
//!   here       call ────────── 150 ms, both ways ────────────► reply
//! ```
//!
//! After a commit, openraft calls each follower once more, only to report it. For charges this call
//! is left out: followers learn of the commit with the next entries or the next heartbeat.
//!
//! Promises: the follower receives a message for each attempt, whatever the latency. A reply never
//! acknowledges more than its own call has sent. At most one call in a row is left out.

#![expect(clippy::result_large_err, reason = "the error is openraft's")]

use std::sync::Arc;
use std::time::Duration;

use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};
use openraft::{Entry, EntryPayload, LogId, Vote};
use tokio::task::JoinHandle;

use super::network::{CallError, RaftPeer};
use super::types::TypeConfig;
use crate::clock::Clock;
use crate::engine::ledger::{Action, Command, Proposal};
use crate::engine::time::Timestamp;
use crate::events;

/// Timeout of the first call.
const INITIAL_TIMEOUT: Duration = Duration::from_secs(1);

/// Bounds of the timeout.
const MIN_TIMEOUT: Duration = Duration::from_millis(200);
const MAX_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout of a call, as a multiple of how long the last reply took.
const TIMEOUT_FACTOR: u32 = 4;

/// After how many slow replies in a row the network is considered slow, and a warning is logged.
const WARN_AFTER: u32 = 16;

/// A call is left out only this soon after the entries were sent, as a part of a heartbeat
/// interval. So the follower starts no election, and openraft, which takes the call for answered,
/// sees a quorum for only this much longer.
const RECENT_DIVISOR: u32 = 4;

type AppendResult = Result<AppendEntriesResponse<u64>, CallError>;

/// The entries that a call has sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct EntryRange {
    vote: Vote<u64>,
    previous: Option<LogId<u64>>,
    last: Option<LogId<u64>>,
}

impl EntryRange {
    fn of(request: &AppendEntriesRequest<TypeConfig>) -> Self {
        let last = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id);
        Self { vote: request.vote, previous: request.prev_log_id, last }
    }
}

/// Charges that the follower has acknowledged, and the commit index that it knows.
#[derive(Debug)]
struct AcknowledgedCharges {
    range: EntryRange,
    known_commit: Option<LogId<u64>>,
    sent_at: Timestamp,
}

/// Whether only the owner of a connection and the leader need to know when these were committed.
fn are_charges(entries: &[Entry<TypeConfig>]) -> bool {
    let is_for_slots = |proposal: &Proposal| matches!(proposal.action, Action::Slots { .. });
    let is_charge = |command: &Command| {
        let Command::Propose(batch) = command else { return false };
        batch.proposals.iter().all(is_for_slots)
    };
    !entries.is_empty()
        && entries.iter().all(|entry| match &entry.payload {
            EntryPayload::Normal(normal) => normal.commands.iter().all(is_charge),
            EntryPayload::Blank | EntryPayload::Membership(_) => false,
        })
}

#[derive(Debug)]
struct PendingCall {
    range: EntryRange,
    began_at: Timestamp,
    answer: JoinHandle<AppendResult>,
}

impl Drop for PendingCall {
    fn drop(&mut self) {
        self.answer.abort();
    }
}

/// The append calls from a leader to one follower.
#[derive(Debug)]
pub(super) struct AppendCalls {
    peer: Arc<RaftPeer>,
    clock: Clock,
    entries: Option<PendingCall>,
    /// Kept apart from `entries`, because a reply to a heartbeat does not acknowledge entries.
    heartbeat: Option<PendingCall>,
    /// Set if the last call has sent charges.
    acknowledged: Option<AcknowledgedCharges>,
    timeout: Duration,
    /// How many replies in a row took longer than a heartbeat interval.
    slow_replies: u32,
}

impl AppendCalls {
    pub(super) const fn new(peer: Arc<RaftPeer>, clock: Clock) -> Self {
        Self {
            peer,
            clock,
            entries: None,
            heartbeat: None,
            acknowledged: None,
            timeout: INITIAL_TIMEOUT,
            slow_replies: 0,
        }
    }

    /// Sends the request, or continues to wait if the same one is in flight. Cancel-safe: the next
    /// call resumes the wait.
    pub(super) async fn append(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        interval: Duration,
    ) -> AppendResult {
        let range = EntryRange::of(&request);
        if self.only_reports_charges(&request, range, interval) {
            return Ok(AppendEntriesResponse::Success);
        }
        let are_charges = are_charges(&request.entries);
        let known_commit = request.leader_commit;
        let slot = if request.entries.is_empty() { &mut self.heartbeat } else { &mut self.entries };
        let is_same = |call: &mut PendingCall| {
            (call.range.vote, call.range.previous) == (range.vote, range.previous)
        };
        let (peer, timeout) = (Arc::clone(&self.peer), self.timeout);
        let call = match slot.take_if(|call| is_same(call)) {
            Some(call) => {
                // Without a heartbeat the follower would start an election while the call is in
                // flight.
                let heartbeat = AppendEntriesRequest { entries: Vec::new(), ..request };
                tokio::spawn(async move { peer.append(heartbeat, timeout).await.ok() });
                call
            }
            None => {
                let answer = tokio::spawn(async move { peer.append(request, timeout).await });
                PendingCall { range, began_at: self.clock.now(), answer }
            }
        };
        let call = slot.insert(call);
        let answer = (&mut call.answer).await;
        let (sent, sent_at) = (call.range, call.began_at);
        let took = self.clock.now().saturating_since(sent_at);
        *slot = None;
        let answer = answer.unwrap_or_else(|error| Err(super::network::unreachable(&error)));
        self.timeout = match &answer {
            Ok(_) => (took * TIMEOUT_FACTOR).clamp(MIN_TIMEOUT, MAX_TIMEOUT).max(self.timeout / 2),
            Err(_) => (self.timeout * 2).min(MAX_TIMEOUT),
        };
        self.slow_replies =
            if answer.is_ok() && took > interval { self.slow_replies.saturating_add(1) } else { 0 };
        if self.slow_replies == WARN_AFTER {
            events::warn!(
                node = %self.peer.target(),
                ?took,
                "a follower replies slowly: commits wait for it unless enough others are faster"
            );
        }
        match answer {
            Ok(AppendEntriesResponse::Success) if sent.last < range.last => {
                Ok(AppendEntriesResponse::PartialSuccess(sent.last))
            }
            Ok(AppendEntriesResponse::Success) if are_charges => {
                self.acknowledged = Some(AcknowledgedCharges { range, known_commit, sent_at });
                Ok(AppendEntriesResponse::Success)
            }
            answer => answer,
        }
    }

    /// Whether the request only reports the commit of charges that the follower has just
    /// acknowledged.
    fn only_reports_charges(
        &mut self,
        request: &AppendEntriesRequest<TypeConfig>,
        range: EntryRange,
        interval: Duration,
    ) -> bool {
        let now = self.clock.now();
        self.acknowledged.take().is_some_and(|charges| {
            request.entries.is_empty()
                && (range.vote, range.last) == (charges.range.vote, charges.range.last)
                && request.leader_commit > charges.known_commit
                && now.saturating_since(charges.sent_at) < interval / RECENT_DIVISOR
        })
    }
}
