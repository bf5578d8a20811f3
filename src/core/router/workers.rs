//! The workers behind the acquires of this node: its own process, and the clients of its sessions.

use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::{Route, Router};
use crate::claims::{Claims, GrantTimes, Grantor, Heartbeats, Misses};
use crate::clock::Clock;
use crate::engine::grant::Grant;
use crate::engine::session::{Worker, WorkerId, WorkerWatch};
use crate::engine::time::Timestamp;
use crate::opaque::OpaqueArc;
use crate::owner::OwnerReply;

/// Who starts the call of an acquire.
#[derive(Debug, Clone, Copy)]
pub enum Caller<'a> {
    /// This node, or a client that sends no timestamps. It counts as present and prompt.
    Unwatched,
    /// The client of a session.
    Session(&'a Arc<Worker>),
    /// A future of the program that embeds this node.
    Embedded,
}

/// The caller of one acquire, and the grants that it has missed.
#[derive(Debug)]
pub(super) struct Sender<'a> {
    caller: Caller<'a>,
    misses: Misses,
    /// Stands in for the embedding program after repeated misses. Only this request is that late.
    own_worker: Option<Arc<Worker>>,
}

impl<'a> Sender<'a> {
    pub(super) fn new(caller: Caller<'a>) -> Self {
        Self { caller, misses: Misses::default(), own_worker: None }
    }

    /// Whether the caller's future may be left unpolled.
    pub(super) const fn is_claiming(&self) -> bool {
        matches!(self.caller, Caller::Embedded)
    }

    pub(super) fn worker<'b>(&'b self, router: &'b Router) -> Option<&'b Arc<Worker>> {
        match self.caller {
            Caller::Unwatched => None,
            Caller::Session(worker) => Some(worker),
            Caller::Embedded => self.own_worker.as_ref().or(Some(&router.workers.embedded)),
        }
    }

    /// Notes that the caller looked at a grant only after `late_by`. Returns whether the request has
    /// another worker from now on.
    pub(super) fn miss(&mut self, router: &Router, late_by: Duration) -> bool {
        let Some(lateness) = self.misses.add(late_by).filter(|_| self.is_claiming()) else {
            return false;
        };
        let lateness = lateness.max(router.workers.embedded.lateness());
        self.own_worker = Some(Arc::new(Worker::late_by(router.new_worker_id(), lateness)));
        true
    }
}

#[derive(Debug)]
pub(super) struct Workers {
    /// The program that embeds this node.
    pub embedded: Arc<Worker>,
    /// The waiting futures of that program.
    pub claims: Arc<Claims>,
    /// How many ids were drawn besides that of `embedded`.
    drawn_ids: AtomicU64,
}

impl Workers {
    pub(super) fn new(
        routes: watch::Receiver<OpaqueArc<Route>>,
        clock: Clock,
        runtime: Handle,
    ) -> Self {
        let watch = WorkerWatch::new(WorkerId(NonZeroU64::MIN));
        let embedded = Arc::clone(watch.worker());
        let heartbeats = EmbeddedHeartbeats { watch: Mutex::new(watch), routes };
        let claims = Claims::new(clock, runtime, Some(Box::new(heartbeats)));
        Self { embedded, claims, drawn_ids: AtomicU64::new(0) }
    }
}

impl Router {
    /// Draws an id that no other worker of this node has.
    pub fn new_worker_id(&self) -> WorkerId {
        let drawn = self.workers.drawn_ids.fetch_add(1, Ordering::Relaxed);
        WorkerId(NonZeroU64::MIN.saturating_add(drawn + 1))
    }

    /// Queues suspended requests at this node's owners again, because their worker has returned.
    pub fn recall_workers(&self) {
        self.owners().requeue_suspended();
    }
}

struct EmbeddedHeartbeats {
    watch: Mutex<WorkerWatch>,
    routes: watch::Receiver<OpaqueArc<Route>>,
}

impl Heartbeats for EmbeddedHeartbeats {
    fn expect_within(&self, now: Timestamp, bound: Option<Duration>) {
        self.watch.lock().expect_within(now, bound);
    }

    fn beat(&self, now: Timestamp) {
        let was_passed_over = self.watch.lock().record_contact(now);
        if was_passed_over {
            self.routes.borrow().owners.requeue_suspended();
        }
    }
}

/// The owners, as the source of the answers to this node's acquires.
#[derive(Debug)]
pub(super) struct Owners;

impl Grantor for Owners {
    type Answer = OwnerReply;
    type Receipt = Box<Grant>;

    fn times(answer: &OwnerReply) -> Option<GrantTimes> {
        let OwnerReply::Granted(offer) = answer else { return None };
        let grant = offer.grant()?;
        Some(GrantTimes { proposed_at: grant.proposed_at, delivery: grant.charge.delivery })
    }

    fn give_back(&self, answer: OwnerReply) -> Option<Box<Grant>> {
        let OwnerReply::Granted(offer) = answer else { return None };
        // Dropping the offer returns its slot.
        offer.grant().copied().map(Box::new)
    }
}
