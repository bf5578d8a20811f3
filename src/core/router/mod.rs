//! The router: carries each request of this node to the owner of its connection, and returns the
//! owner's answer.
//!
//! A request comes from `client`, or from the public port. Any node accepts any request, but only
//! one actor in the cluster schedules a given connection, and that actor can crash or change while
//! the request waits. The router hides these changes, so that the caller only waits longer.
//!
//! # Terms
//!
//! - An *acquire* is the request for one slot, and a *grant* is the answer that carries the slot.
//! - The *owner* of a connection is the shard that queues its requests (see `owner`). The *ring*
//!   maps each connection to its owner.
//! - A [`Route`] has the ring, the local owners and the peer sessions of one cluster. If healing
//!   replaces the cluster, the router switches to a new route.
//! - An [`AdmissionGuard`] counts one request against the node's `max_in_flight`.
//! - The *delivery bound* is the greatest age at which a grant may still start its call.
//!
//! # The path of one request
//!
//! 1. [`Router::acquire_for`] takes an admission guard, and checks that all nodes of the cluster
//!    understand the request (`level`).
//! 2. `route` looks up the owner in the ring.
//! 3. `pending_acquire` sends the acquire to the mailbox of a local owner, or through the session
//!    with the owner's node. The router has no task and no table of requests: the pending acquire
//!    lives in the caller's future, and dropping that future removes the request from the queue.
//! 4. If the owner crashes, the connection moves or the cluster is replaced, the router sends the
//!    acquire to the next owner, with its original age.
//! 5. When the grant arrives, the router checks its age. A grant that is too old returns to the
//!    owner, and the request waits again at its previous queue position. Otherwise the caller gets
//!    a [`RoutedGrant`].
//!
//! `adjust`, `explain` and `observe` carry the other messages to an owner. `workers` tracks whether
//! the callers are responsive.
//!
//! Promises: each acquire gets one answer. No grant is returned after its delivery bound.
//!
//! Must not: decide which request is served next.

#![expect(
    clippy::manual_async_fn,
    reason = "an async fn keeps its arguments twice, and there may be 100,000 waiting requests"
)]

mod adjust;
mod explain;
mod metrics;
mod observe;
mod pending_acquire;
mod route;
mod route_error;
#[cfg(test)]
mod tests;
mod workers;

use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, OptionFuture, Shared};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::coop;

use self::metrics::RouterMetrics;
use self::pending_acquire::{Outcome, Target};
pub(crate) use self::route::Route;
pub(crate) use self::route_error::RouteError;
use self::route_error::stopped_error;
pub use self::workers::Caller;
use self::workers::{CallerState, Workers};
use crate::clock::{self, Clock};
use crate::engine::base::time::Timestamp;
pub(crate) use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::attempts::Attempts;
use crate::engine::scheduling::throttle::{Patience, Refusal};
use crate::memory::Memory;
use crate::opaque::OpaqueArc;
use crate::owner::{Admission, AdmissionGuard, GrantedSlot, OwnersHandle};
use crate::peers::BetweenClusters;
use crate::stop_reason::StopReason;

/// How long a failed request waits for the node to publish why the node has stopped.
const STOP_REASON_TIMEOUT: Duration = Duration::from_secs(1);

/// Receives the reason why the node has stopped serving. The value is `None` while the node serves.
pub(crate) type StopReceiver = watch::Receiver<Option<StopReason>>;

/// Routes the acquires of one node.
#[derive(Debug)]
pub struct Router {
    routes: watch::Sender<OpaqueArc<Route>>,
    stopped: StopReceiver,
    /// Completes when the node stops. All requests share this future, because a separate wait would
    /// cost each request 120 bytes.
    until_stopped: Shared<BoxFuture<'static, ()>>,
    between_clusters: BetweenClusters,
    clock: Clock,
    admission: Admission,
    runtime: Handle,
    metrics: RouterMetrics,
    workers: Workers,
}

/// The result of a successful acquire.
#[derive(Debug)]
pub struct RoutedGrant {
    pub slot: Box<GrantedSlot>,
    /// Counts the request as in flight until the request has ended.
    pub admission_guard: AdmissionGuard,
    /// How long the caller has waited.
    pub waited: Duration,
}

impl Router {
    pub(crate) fn new(
        route: Route,
        stopped: StopReceiver,
        between_clusters: BetweenClusters,
        clock: Clock,
        max_in_flight: usize,
    ) -> Self {
        let admission = Admission::within(max_in_flight, route.owners.memory().clone());
        let runtime = Handle::current();
        let mut reason = stopped.clone();
        // The channel may also close without a reason.
        let until_stopped = async move { drop(reason.wait_for(Option::is_some).await) };
        let routes = watch::Sender::new(OpaqueArc::new(route));
        Self {
            workers: Workers::new(routes.subscribe(), clock, runtime.clone()),
            routes,
            stopped,
            // Without `unconstrained`, a task that has used up tokio's cooperative budget would
            // wake all other tasks that share this future.
            until_stopped: coop::unconstrained(until_stopped).boxed().shared(),
            between_clusters,
            clock,
            admission,
            runtime,
            metrics: RouterMetrics::new(),
        }
    }

    /// The runtime in which the node was started.
    pub(crate) const fn runtime(&self) -> &Handle {
        &self.runtime
    }

    /// The clock that measures the waits of requests and the ages of grants.
    pub const fn clock(&self) -> Clock {
        self.clock
    }

    /// Whether the node's cluster has ended, and its successor does not grant yet.
    pub(crate) fn is_between_clusters(&self) -> bool {
        self.between_clusters.is_active(self.clock.now())
    }

    /// The owners of this node.
    pub fn owners(&self) -> OwnersHandle {
        self.routes.borrow().owners.clone()
    }

    /// The node's memory accounting, with the bounds that follow from the free memory.
    pub fn memory(&self) -> Memory {
        self.routes.borrow().owners.memory().clone()
    }

    /// Returns when the node has stopped serving. Cancel-safe.
    pub fn stopped(&self) -> impl Future<Output = ()> + Send + use<> {
        self.until_stopped.clone()
    }

    /// Waits for a slot.
    ///
    /// The first poll sends the request to its owner, so the acquires of one task arrive in the
    /// order in which the task polls them. Dropping the future removes the request from the queue.
    ///
    /// # Errors
    /// When the request is refused, the owner does not answer, or the node has stopped.
    pub fn acquire<'a>(
        &'a self,
        request: &'a AcquireRequest,
    ) -> impl Future<Output = Result<RoutedGrant, RouteError>> + Send + 'a {
        self.acquire_for(request, Caller::Unwatched)
    }

    /// Like [`Router::acquire`], but `caller` identifies the worker, so that the owner can allow
    /// for a worker that is silent or late.
    ///
    /// # Errors
    /// As for [`Router::acquire`].
    pub fn acquire_for<'a>(
        &'a self,
        request: &'a AcquireRequest,
        caller: Caller<'a>,
    ) -> impl Future<Output = Result<RoutedGrant, RouteError>> + Send + 'a {
        // Without `unconstrained`, a later acquire could overtake this acquire when the task has
        // used up tokio's cooperative budget. An acquire never completes at its first poll, so
        // other tasks still get their turn.
        coop::unconstrained(async move {
            let request_guard = self.metrics.start_request();
            let now = self.clock.now();
            let answer = tokio::select! {
                // Prefer the owner's answer, even if it arrives late.
                biased;
                answer = self.acquire_from_owner(
                    request,
                    CallerState::new(caller),
                    Attempts::new(request, now),
                ) => answer,
                // Normally the owner refuses a request whose time is up. This timer covers an owner
                // that cannot answer.
                Some(()) = self.timer(Attempts::end_of(request, now)) => {
                    Err(self.timeout_error(request, now.saturating_sub(request.waited)))
                }
                () = self.stopped() => Err(RouteError::Stopped { reason: StopReason::ShutDown }),
            };
            let routed = match answer {
                Err(error @ RouteError::Stopped { .. }) => {
                    Err(Box::pin(self.with_stop_reason(error)).await)
                }
                answer => answer,
            };
            request_guard.finish(&request.terms, &routed);
            routed
        })
    }

    /// Sleeps until `ends_at`. The timer is boxed, because timers are large and many requests need
    /// no timer.
    fn timer(&self, ends_at: Option<Timestamp>) -> impl Future<Output = Option<()>> {
        OptionFuture::from(ends_at.map(|at| Box::pin(self.clock.sleep_until(at))))
    }

    fn admit(&self) -> Result<AdmissionGuard, RouteError> {
        self.admission
            .admit()
            .map_err(|max_in_flight| RouteError::TooManyInFlight { max_in_flight })
    }

    fn timeout_error(&self, request: &AcquireRequest, began_at: Timestamp) -> RouteError {
        let waited = self.clock.now().saturating_since(began_at);
        match request.patience {
            Patience::Deadline(_) => RouteError::Refused(Refusal::Deadline { waited }),
            Patience::Endless | Patience::MaxWait(_) | Patience::Defer(_) | Patience::Never => {
                RouteError::OwnerUnreachable { waited }
            }
        }
    }

    /// Sends the request to the connection's owner, and to each later owner, until an owner grants
    /// or refuses the request.
    fn acquire_from_owner<'a>(
        &'a self,
        request: &'a AcquireRequest,
        mut caller_state: CallerState<'a>,
        mut attempts: Attempts,
    ) -> impl Future<Output = Result<RoutedGrant, RouteError>> + Send + 'a {
        async move {
            let mut admission_guard = self.admit()?;
            let mut route = self.route();
            let mut target = Target::Owner(match route.reachable_owner(&request.key) {
                Some(owner) => owner,
                None => Box::pin(self.await_owner(&mut route, &request.key)).await,
            });
            loop {
                let outcome = {
                    let message = attempts.next(request);
                    let mut pending = self.enqueue(
                        &route,
                        request,
                        &mut caller_state,
                        target,
                        message,
                        admission_guard,
                    );
                    let claimed = pending.reply().await;
                    admission_guard = pending
                        .take_admission_guard()
                        .ok_or_else(|| stopped_error("its admission ticket was released"))?;
                    self.outcome(pending, claimed, &mut caller_state)?
                };
                let next_target = match outcome {
                    Outcome::Granted(slot, now) => {
                        let waited = now.saturating_since(attempts.began_at());
                        return Ok(RoutedGrant { slot, admission_guard, waited });
                    }
                    Outcome::Expired(slot, previous) => {
                        target = Target::Requeue(slot, previous);
                        continue;
                    }
                    // Boxed, like all rare cases, to keep the future of a waiting request small.
                    Outcome::Reroute(reroute) => {
                        Box::pin(self.reroute(&mut route, &request.key, reroute))
                    }
                };
                target = next_target.await;
            }
        }
    }

    /// Replaces the reason in a [`RouteError::Stopped`] by the reason that the node publishes. A
    /// request may notice a consequence of the stop before the node has published the cause.
    async fn with_stop_reason(&self, error: RouteError) -> RouteError {
        if !matches!(error, RouteError::Stopped { .. }) {
            return error;
        }
        let mut stopped = self.stopped.clone();
        match clock::timeout(STOP_REASON_TIMEOUT, stopped.wait_for(Option::is_some)).await {
            Ok(Ok(published)) => {
                published.clone().map_or(error, |reason| RouteError::Stopped { reason })
            }
            Ok(Err(_)) | Err(_) => error,
        }
    }
}
