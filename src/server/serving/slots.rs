//! The slots of all connections, as a node gets them for callers in other processes.

use std::sync::Arc;
use std::time::Duration;

use super::{HeldPermit, Problem, ProblemKind};
use crate::admin::{Admin, NotReady, WorkerStalls};
use crate::client::{
    AcquireError, Hold, PermitRef, ReconcileError, Reconciled, Renewal, Throttler,
};
use crate::clock::Clock;
use crate::engine::accounting::ledger::Adjustment;
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{NodeId, RequestId};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::acquire_request::{AcquireRequest, WaitBounds};
use crate::engine::scheduling::session::{Worker, WorkerId};
use crate::engine::scheduling::throttle::{Explained, Patience};
use crate::memory::Memory;
use crate::readings::Found;
use crate::router::{Caller, Router};
use crate::wire::fields::BadField;
use crate::wire::v1;

/// The router of this node, with the errors that callers get. It is cheap to clone.
#[derive(Debug, Clone)]
pub struct Slots(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    router: Arc<Router>,
    admin: Admin,
    /// Keeps the holds of the gateway's calls.
    throttler: Throttler,
    /// The worker that starts the calls, if they are those of a session.
    worker: Option<Arc<Worker>>,
}

impl Slots {
    pub(crate) fn new(router: Arc<Router>, admin: Admin) -> Self {
        Self(Arc::new(Shared {
            throttler: Throttler::new(Arc::clone(&router)),
            router,
            admin,
            worker: None,
        }))
    }

    /// The same slots for the requests of one worker.
    pub(crate) fn of_worker(&self, worker: Arc<Worker>) -> Self {
        let Shared { router, admin, throttler, .. } = &*self.0;
        let shared = Shared {
            router: Arc::clone(router),
            admin: admin.clone(),
            throttler: throttler.clone(),
            worker: Some(worker),
        };
        Self(Arc::new(shared))
    }

    /// See [`Router::new_worker_id`].
    pub(crate) fn new_worker_id(&self) -> WorkerId {
        self.0.router.new_worker_id()
    }

    /// See [`Router::recall_workers`].
    pub(crate) fn recall_workers(&self) {
        self.0.router.recall_workers();
    }

    /// Where sessions report their late workers.
    pub(crate) fn worker_stalls(&self) -> WorkerStalls {
        self.0.admin.worker_stalls()
    }

    /// Blames a passed deadline on the cluster if that is down. Other problems stay as they are.
    pub(crate) fn explain_deadline(&self, problem: Problem) -> Problem {
        if problem.kind != ProblemKind::DeadlineExceeded {
            return problem;
        }
        let Err(reason @ (NotReady::NoQuorum | NotReady::NoOwner)) = self.0.admin.ready() else {
            return problem;
        };
        let message = format!("deadline passed while the cluster is down: {reason}");
        Problem { message, ..problem }.with_outage(self.0.admin.outage())
    }

    /// See [`Router::memory`].
    pub(crate) fn memory(&self) -> Memory {
        self.0.router.memory()
    }

    /// The clock of this node's router and owners.
    pub(crate) fn clock(&self) -> Clock {
        self.0.router.clock()
    }

    /// The patience of a request that arrives now.
    ///
    /// # Errors
    /// If the bounds contradict each other.
    pub(crate) fn patience(&self, bounds: WaitBounds) -> Result<Patience, InvalidInput> {
        if bounds.is_endless() {
            return Ok(Patience::Endless);
        }
        bounds.patience(self.0.router.clock().now())
    }

    /// Waits for a slot. Dropping the future leaves the queue.
    ///
    /// # Errors
    /// If there is no slot.
    #[expect(clippy::manual_async_fn, reason = "an async fn keeps its arguments twice")]
    pub(crate) fn acquire(
        &self,
        request: &AcquireRequest,
    ) -> impl Future<Output = Result<HeldPermit, AcquireError>> + Send {
        async move {
            let caller = self.0.worker.as_ref().map_or(Caller::Unwatched, Caller::Session);
            Ok(HeldPermit::new(self.0.router.acquire_for(request, caller).await?, self.clock()))
        }
    }

    /// Returns an unused slot to its limits. Returns `false` if the permit is no longer open. A
    /// retry returns the same result and changes nothing.
    ///
    /// # Errors
    /// If the ledger is not reached.
    pub(crate) async fn give_back(&self, permit: &PermitRef) -> Result<bool, AcquireError> {
        permit.give_back(&self.0.router).await
    }

    /// Replaces the estimated cost of a call by its actual cost.
    ///
    /// # Errors
    /// See [`ReconcileError`].
    pub(crate) async fn reconcile(
        &self,
        permit: &PermitRef,
        actual: Cost,
    ) -> Result<Reconciled, ReconcileError> {
        permit.reconcile(&self.0.router, actual).await
    }

    /// As [`Slots::reconcile`], for a call that is complete. Its hold ends in any case.
    ///
    /// # Errors
    /// See [`ReconcileError`].
    pub(crate) async fn reconcile_and_end(
        &self,
        permit: &PermitRef,
        actual: Cost,
    ) -> Result<Reconciled, ReconcileError> {
        permit.reconcile_and_end(&self.0.router, actual).await
    }

    /// Passes on what a caller reports about the response to its call.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(crate) fn observe(
        &self,
        permit: &PermitRef,
        report: &v1::ObserveRequest,
    ) -> Result<(), BadField> {
        permit.observe(&self.0.router, report)
    }

    /// Passes on the readings of the response to a call that this node has made itself.
    pub(crate) fn report(&self, permit: &PermitRef, found: Found, max_pause: Duration) {
        permit.report(&self.0.router, found, max_pause);
    }

    /// Frees the places of a permit. Returns `false` if it has no hold.
    ///
    /// # Errors
    /// If the ledger is not reached.
    pub(crate) async fn end_hold(&self, permit: &PermitRef) -> Result<bool, AcquireError> {
        permit.end_hold(&self.0.router).await
    }

    /// Frees the places of a permit in the background, if it has any.
    #[inline]
    pub(crate) fn end_hold_later(&self, permit: &HeldPermit) {
        if let Some(terms) = permit.grant().hold {
            self.0.throttler.end_hold_later(permit.permit_ref().to_bytes(), terms.lease());
        }
    }

    /// Renews the hold of a call that this node makes itself, if the permit has one.
    #[inline]
    pub(crate) fn keep_hold(&self, permit: &HeldPermit) -> Option<Hold> {
        let lease = permit.grant().hold?.lease();
        let since = permit.grant().proposed_at;
        Some(Hold::new(&self.0.throttler, permit.permit_ref().to_bytes(), lease, since))
    }

    /// Renews holds, and returns a result for each permit.
    pub(crate) async fn renew(&self, permits: &[PermitRef], within: Duration) -> Vec<Renewal> {
        PermitRef::renew_all(permits, &self.0.router, within).await
    }

    /// Forgets all charges of a connection. The cluster must have the level for it.
    ///
    /// # Errors
    /// If the ledger is not reached.
    pub(crate) async fn reset(&self, key: &ConnectionKey) -> Result<(), AcquireError> {
        self.0.router.adjust(key, Adjustment::Reset(())).await?;
        Ok(())
    }

    /// Returns the position and the estimated wait of a request. `None` if it is not waiting.
    ///
    /// # Errors
    /// If the connection's owner is not reached.
    pub(crate) async fn explain(
        &self,
        key: &ConnectionKey,
        request: RequestId,
    ) -> Result<Option<Explained>, AcquireError> {
        Ok(self.0.router.explain(key, request).await?)
    }

    /// The library's interface to the same router, for pauses, whose rules are the same for all.
    pub fn throttler(&self) -> Throttler {
        self.0.throttler.clone()
    }

    pub(crate) fn node(&self) -> NodeId {
        self.0.router.owners().node()
    }

    /// Returns when the node has stopped. Cancel-safe.
    pub async fn stopped(&self) {
        self.0.router.stopped().await;
    }
}
