//! Merges waiting requests, so that one call to the upstream answers many.
//!
//! ```text
//!              slot ───────┐
//!                          ▼
//! requests ──► queue ──► batch ──► merge ──► upstream ──► split ──► responses
//!                ▲                              │
//!                └────────────── 429 ───────────┘
//! ```
//!
//! Requests are merged when a slot is granted, so a call takes all that has waited. The queue of
//! the cluster has only the first request of each node.
//!
//! Promises: the first request chooses the group; other groups keep their positions. Each caller
//! gets what it would have got alone: if an answer leaves doubt, its request is sent again with
//! fewer others. A request is not sent when its caller has left.

mod batcher;
mod calls;
mod definition;
mod dispatcher;
#[cfg(test)]
mod equivalence;
mod exchange;
#[cfg(test)]
mod fuzz;
mod grouping;
mod habits;
mod json_array;
mod mentions;
mod object;
mod parts;
mod queue;
pub(super) mod relay;
mod trapi;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};

pub(crate) use self::batcher::CallFailure;
pub(crate) use self::definition::{Batching, Format};
use self::grouping::{Groups, KnownHabits};
use self::parts::Pieces;
use self::queue::{GroupQueue, Position};
use super::call::Call;
use super::request::body::Reservation;
use super::{Gateway, GatewayError};
use crate::clock;
use crate::engine::base::time::Timestamp;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::scope::Scoping;

/// The requests of one node that can be merged.
#[derive(Debug, Default)]
pub(super) struct Batches {
    queues: Mutex<HashMap<QueueKey, BatchQueue>>,
    habits: KnownHabits,
}

/// Identifies the queue of one connection of an upstream, and of the same scopes and tenant. A call
/// is charged to these, and requests must not wait behind a full scope that they do not have.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct QueueKey {
    upstream: String,
    connection: ConnectionKey,
    scoping: Option<Scoping>,
}

/// The waiting requests of one [`QueueKey`]. A task sends them while the queue exists.
#[derive(Debug, Default)]
struct BatchQueue {
    requests: GroupQueue<Member>,
    /// The position of the first request.
    first: watch::Sender<Option<Position>>,
    /// How many calls in a row were refused without a time.
    refusals: u32,
}

/// A waiting request and its caller.
#[derive(Debug)]
struct Member {
    request: MergedRequest,
    caller: oneshot::Sender<Answer>,
}

#[derive(Debug)]
struct MergedRequest {
    call: Box<Call>,
    arrived_at: Timestamp,
    groups: Groups,
    /// What the caller gets if its time ends while the cause of a failed call is searched for.
    last_failure: Arc<Mutex<Option<Answer>>>,
}

impl MergedRequest {
    /// How many ids it adds to a call.
    const fn ids(&self) -> usize {
        self.groups.ids
    }
}

type Answer = Result<Part, GatewayError>;

/// The part of an answer that belongs to one caller.
#[derive(Debug, Clone)]
pub(super) struct Part {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Pieces,
    /// Counts what was copied for the parts of the same answer.
    pub memory: Option<Arc<Reservation>>,
    /// How long the request has waited for its call.
    pub waited: Duration,
}

/// The place of a request in a queue. Dropping it removes the request.
#[derive(Debug)]
pub(super) struct BatchMember {
    gateway: Arc<Gateway>,
    key: QueueKey,
    position: Position,
    answer: oneshot::Receiver<Answer>,
    last_failure: Arc<Mutex<Option<Answer>>>,
}

impl Batches {
    /// Queues a request by the time of its arrival. `upstream` is the name of its upstream.
    ///
    /// # Errors
    /// If its body cannot be merged.
    pub(super) async fn join(
        upstream: String,
        call: Box<Call>,
        arrived_at: Timestamp,
    ) -> Result<BatchMember, GatewayError> {
        let groups = Groups::of(&call).await?;
        let gateway = Arc::clone(&call.gateway);
        let group = groups.first(gateway.batches.habits.get(&groups));
        let connection = call.wanted.connection.clone();
        let scoping = call.wanted.scoping.clone();
        let key = QueueKey { upstream, connection: connection.key().clone(), scoping };
        let (caller, answer) = oneshot::channel();
        let last_failure = Arc::default();
        let request =
            MergedRequest { call, arrived_at, groups, last_failure: Arc::clone(&last_failure) };
        let mut queues = gateway.batches.queues.lock();
        let is_new = !queues.contains_key(&key);
        let queue = queues.entry(key.clone()).or_default();
        let position = queue.requests.arrive(connection.niceness(), arrived_at);
        queue.requests.insert(position, group, Member { request, caller });
        queue.announce_first();
        drop(queues);
        if is_new {
            let dispatching = dispatcher::dispatch(Arc::clone(&gateway), key.clone());
            gateway.runtime.spawn(dispatching);
        }
        Ok(BatchMember { gateway, key, position, answer, last_failure })
    }

    fn with<T>(&self, key: &QueueKey, change: impl FnOnce(&mut BatchQueue) -> T) -> Option<T> {
        let mut queues = self.queues.lock();
        let queue = queues.get_mut(key)?;
        let changed = change(queue);
        queue.announce_first();
        Some(changed)
    }
}

impl BatchQueue {
    /// Tells the task that sends requests if another one is first now.
    fn announce_first(&self) {
        let new = self.requests.first().map(|(position, _)| position);
        self.first.send_if_modified(|first| std::mem::replace(first, new) != new);
    }
}

impl BatchMember {
    /// Waits for the answer. Without a call within `max_wait`, the request leaves the queue. After
    /// `patience`, a request whose call has failed is not tried again.
    ///
    /// # Errors
    /// If there is no answer.
    pub(super) async fn answer(mut self, max_wait: Duration, patience: Duration) -> Answer {
        let patience = patience.min(max_wait);
        for span in [patience, max_wait - patience] {
            if let Ok(answer) = clock::timeout(span, &mut self.answer).await {
                return answer.unwrap_or(Err(GatewayError::Stopping));
            }
            if let Some(failure) = self.last_failure.lock().take() {
                return failure;
            }
        }
        if self.leave() {
            return Err(GatewayError::WaitedTooLong { waited: max_wait, scope: None });
        }
        (&mut self.answer).await.unwrap_or(Err(GatewayError::Stopping))
    }

    /// Removes the request. Returns whether it was still waiting.
    fn leave(&self) -> bool {
        let removed = self.gateway.batches.with(&self.key, |queue| {
            // Its memory is returned without the lock.
            queue.requests.remove(self.position)
        });
        removed.flatten().is_some()
    }
}

impl Drop for BatchMember {
    fn drop(&mut self) {
        // First, so that a refused call does not put the request back.
        self.answer.close();
        self.leave();
    }
}
