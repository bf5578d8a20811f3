//! The requests of a session that are not over, and how many more it takes.
//!
//! Promises: one backlog may fill the bound, as it could if it were alone, but it can't lock out
//! other connections, tenants or priorities. With those, a session has at most twice its bound.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::BuildHasher as _;

use foldhash::fast::RandomState;
use futures_util::future::AbortHandle;

use crate::api::acquire::AcquireMode;
use crate::engine::base::time::Nanos;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::scope::Scoping;
use crate::serving::HeldPermit;
use crate::wire::throttle::ParsedAcquire;

/// Beyond the bound, a queue may have this part of what is left, so that many of them find room.
const SHARES_OF_RESERVE: usize = 16;

/// A request of the session that is not over.
#[derive(Debug)]
pub(super) enum OpenRequest {
    /// The request is in the queue.
    Waiting {
        mode: AcquireMode,
        abort: AbortHandle,
        attempt: Option<Attempt>,
        /// Its stated delivery bound.
        bound: Nanos,
        /// Whether a grant has reached the client too late.
        has_missed: bool,
    },
    /// The request was granted. It stays open until the client ends it.
    Held { permit: Box<HeldPermit>, attempt: Option<Attempt>, has_missed: bool },
}

/// A hash of a connection, a niceness and a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct QueueId(u64);

/// Uses a fast hash: a client that makes its ids collide slows down only itself.
#[derive(Debug)]
pub(super) struct OpenRequests {
    max: usize,
    by_id: HashMap<RequestId, (OpenRequest, QueueId), RandomState>,
    counts: HashMap<QueueId, usize, RandomState>,
}

impl OpenRequests {
    pub(super) fn new(max: usize) -> Self {
        Self { max, by_id: HashMap::default(), counts: HashMap::default() }
    }

    pub(super) const fn max(&self) -> usize {
        self.max
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// The ids of the waiting requests, in any order.
    pub(super) fn waiting(&self) -> impl Iterator<Item = RequestId> {
        let is_waiting = |request: &OpenRequest| matches!(request, OpenRequest::Waiting { .. });
        self.by_id.iter().filter(move |(_, (request, _))| is_waiting(request)).map(|(id, _)| *id)
    }

    pub(super) fn get(&self, id: RequestId) -> Option<&OpenRequest> {
        self.by_id.get(&id).map(|(request, _)| request)
    }

    pub(super) fn get_mut(&mut self, id: RequestId) -> Option<&mut OpenRequest> {
        self.by_id.get_mut(&id).map(|(request, _)| request)
    }

    /// The queue of an acquire, unless there is no room for it. Cancelled acquires count among the
    /// `operations` until they have left their queues.
    pub(super) fn room_for(&self, acquire: &ParsedAcquire, operations: usize) -> Option<QueueId> {
        let tenant = acquire.scoping.as_ref().and_then(Scoping::tenant).map(|tenant| tenant.key());
        let queue =
            QueueId(self.counts.hasher().hash_one((&acquire.key, acquire.niceness, tenant)));
        let open = self.by_id.len().max(operations);
        let left = self.max.saturating_mul(2).saturating_sub(open);
        let own = || self.counts.get(&queue).copied().unwrap_or_default();
        (open < self.max || own().saturating_mul(SHARES_OF_RESERVE) < left).then_some(queue)
    }

    /// Adds a request whose id is not in use.
    pub(super) fn insert(&mut self, id: RequestId, queue: QueueId, request: OpenRequest) {
        *self.counts.entry(queue).or_default() += 1;
        self.by_id.insert(id, (request, queue));
    }

    pub(super) fn remove(&mut self, id: RequestId) -> Option<OpenRequest> {
        let (request, queue) = self.by_id.remove(&id)?;
        if let Entry::Occupied(mut count) = self.counts.entry(queue) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
        Some(request)
    }
}
