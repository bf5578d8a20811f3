//! An acquire that is sent to one node after another until one grants it.
//!
//! Promises: a request that loses its node keeps its id and its age, and so its position in the
//! queue. It fails after all nodes in a row could not serve it. An error of input or protocol from
//! any node ends it at once.
//!
//! Must not: print.

use std::time::Duration;

use tonic::{Code, Status};

use crate::cli::admin::{
    self, CommandError, Nodes, REPLY_TIMEOUT, can_try_next_node, status_message,
};
use crate::cli::time::{Stopwatch, timeout};
use crate::client::NodeChannel;
use crate::engine::grant::RequestId;
use crate::engine::throttle::Blocker;
use crate::engine::ticket::Ticket;
use crate::wire::blocker::parse_blocker;
use crate::wire::fields::{BadField, parse_required_duration, parse_ticket, to_duration};
use crate::wire::v1;
use crate::wire::v1::throttle_service_client::ThrottleServiceClient;

/// Extra time for the reply after the request's own time limit.
const REPLY_GRACE: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) enum SlotRequestId {
    /// Set by the user. It stands for this one request, so it is never replaced.
    Given(String),
    Random(RequestId),
}

impl SlotRequestId {
    pub(super) fn random() -> Self {
        Self::Random(RequestId::random())
    }

    fn text(&self) -> String {
        match self {
            Self::Given(text) => text.clone(),
            Self::Random(id) => id.to_string(),
        }
    }
}

/// A request for a slot.
#[derive(Debug)]
pub(super) struct SlotRequest {
    /// The nodes, in the order in which they are tried.
    pub(super) nodes: Nodes,
    /// The message to send, without the id and the times.
    pub(super) acquire: v1::Acquire,
    pub(super) id: SlotRequestId,
    /// The wait after which the request fails.
    pub(super) timeout: Option<Duration>,
    /// The longest wait that the user accepts.
    pub(super) max_wait: Option<Duration>,
    /// The wait after which the request is deferred.
    pub(super) defer_after: Option<Duration>,
}

#[derive(Debug)]
pub(super) enum SlotOutcome {
    Granted(Box<v1::Grant>),
    /// There is no slot now, or not within `max_wait`.
    NotNow {
        /// The minimum wait.
        retry_after: Duration,
        /// The limit or pause that holds the request.
        blocked_by: Blocker,
        /// Set if the request was deferred.
        ticket: Option<Box<Ticket>>,
    },
}

/// The reason why a node did not grant the request.
enum NodeFailure {
    /// The node cannot be reached.
    Unreachable(String),
    /// The node was lost while the request was in its queue, or it cannot serve.
    Disconnected(String),
    /// No node will grant the request.
    Final(CommandError),
    /// The request was granted by a node that was lost before its reply arrived.
    AlreadyGranted(CommandError),
}

impl SlotRequest {
    /// Takes a slot if there is one now.
    ///
    /// # Errors
    /// [`CommandError`] if the request fails.
    pub(super) async fn try_now(&self) -> Result<SlotOutcome, CommandError> {
        let acquire = v1::Acquire { request_id: self.id.text(), ..self.acquire.clone() };
        let request = v1::TryAcquireRequest { acquire: Some(acquire) };
        let reply = admin::call_first_available(&self.nodes, request, async |channel, request| {
            ThrottleServiceClient::new(channel).try_acquire(request).await
        });
        let v1::TryAcquireResponse { grant, retry_after, blocked_by, .. } = reply.await?;
        parse_outcome(grant, retry_after, blocked_by, "")
    }

    /// Waits for a slot. Dropping the future leaves the queue.
    ///
    /// # Errors
    /// [`CommandError`] if the request fails.
    pub(super) async fn wait(&mut self) -> Result<SlotOutcome, CommandError> {
        let stopwatch = Stopwatch::start();
        let mut waited = Duration::ZERO;
        let mut reasons: Vec<String> = Vec::new();
        // Only a node that was lost with the current id can have granted it unnoticed.
        let mut may_have_lost_grant = false;
        for address in self.nodes.clone().addresses().iter().cycle() {
            let before = stopwatch.elapsed();
            let failure = match self.wait_at(address, before, waited).await {
                Ok(outcome) => return Ok(outcome),
                Err(failure) => failure,
            };
            let lasted = stopwatch.elapsed().saturating_sub(before);
            match failure {
                NodeFailure::Final(error) => return Err(error),
                NodeFailure::AlreadyGranted(error)
                    if matches!(self.id, SlotRequestId::Given(_)) || !may_have_lost_grant =>
                {
                    return Err(error);
                }
                // The granted slot is lost. Continue as a new request.
                NodeFailure::AlreadyGranted(_) => {
                    self.id = SlotRequestId::random();
                    may_have_lost_grant = false;
                }
                NodeFailure::Unreachable(reason) => reasons.push(reason),
                NodeFailure::Disconnected(reason) => {
                    if lasted > REPLY_TIMEOUT {
                        // The request has waited at this node, so the nodes that failed earlier may
                        // be back.
                        reasons.clear();
                    }
                    reasons.push(reason);
                    waited = stopwatch.elapsed();
                    may_have_lost_grant = true;
                }
            }
            if reasons.len() >= self.nodes.addresses().len() {
                break;
            }
        }
        Err(CommandError::AllNodesFailed { reasons: reasons.join("; ") })
    }

    /// Waits at one node. `elapsed` is the age of the request. `waited` is the age to report to the
    /// node; it is zero if the request was in no queue yet.
    async fn wait_at(
        &self,
        address: &str,
        elapsed: Duration,
        waited: Duration,
    ) -> Result<SlotOutcome, NodeFailure> {
        let left = |span: Duration| span.saturating_sub(elapsed);
        let late = || {
            NodeFailure::Final(admin::refusal(
                address,
                &Status::deadline_exceeded(
                    "the timeout passed before a node could serve the request; give a longer \
                     --timeout",
                ),
            ))
        };
        let timeout_left = self.timeout.map(left);
        if timeout_left.is_some_and(|left| left.is_zero()) {
            return Err(late());
        }
        let acquire = v1::Acquire {
            request_id: self.id.text(),
            timeout: timeout_left.map(to_duration),
            max_wait: self.max_wait.map(left).map(to_duration),
            defer_after: self.defer_after.map(left).map(to_duration),
            waited: (!waited.is_zero()).then(|| to_duration(waited)),
            ..self.acquire.clone()
        };
        let named = |reason: String| format!("{address}: {reason}");
        let channel = timeout(REPLY_TIMEOUT, self.nodes.connect_with_keep_alive(address)).await;
        let channel = channel.unwrap_or_else(|late| Err(late.to_string()));
        let channel = channel.map_err(|reason| NodeFailure::Unreachable(named(reason)))?;
        let reply = acquire_at(channel, acquire);
        let reply = match timeout_left {
            None => reply.await,
            Some(left) => timeout(left + REPLY_GRACE, reply).await.map_err(|_| late())?,
        };
        match reply {
            Ok(v1::AcquireResponse { grant, retry_after, blocked_by, ticket, .. }) => {
                parse_outcome(grant, retry_after, blocked_by, &ticket).map_err(NodeFailure::Final)
            }
            Err(status) if can_try_next_node(&status) => {
                Err(NodeFailure::Disconnected(named(status_message(&status))))
            }
            Err(status) if status.code() == Code::AlreadyExists => {
                Err(NodeFailure::AlreadyGranted(admin::refusal(address, &status)))
            }
            Err(status) => Err(NodeFailure::Final(admin::refusal(address, &status))),
        }
    }
}

async fn acquire_at(
    channel: NodeChannel,
    acquire: v1::Acquire,
) -> Result<v1::AcquireResponse, Status> {
    let request = v1::AcquireRequest { acquire: Some(acquire) };
    ThrottleServiceClient::new(channel).acquire(request).await.map(tonic::Response::into_inner)
}

fn parse_outcome(
    grant: Option<v1::Grant>,
    retry_after: Option<prost_types::Duration>,
    blocked_by: Option<v1::Blocker>,
    ticket: &str,
) -> Result<SlotOutcome, CommandError> {
    Ok(match grant {
        // Any message decodes as an empty grant if its fields are unknown.
        Some(grant) if grant.permit.is_empty() => {
            return Err(BadField::new("grant.permit", "is not set: a grant must have one").into());
        }
        Some(grant) => SlotOutcome::Granted(Box::new(grant)),
        None => SlotOutcome::NotNow {
            retry_after: parse_required_duration("retry_after", retry_after)?,
            blocked_by: parse_blocker("blocked_by", blocked_by)?,
            ticket: parse_ticket("ticket", ticket)?,
        },
    })
}
