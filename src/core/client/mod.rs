//! The library's client API: [`Throttler`], its requests, permits and errors.
//!
//! The client is the first and the last step of a request. The client turns a call into a request
//! for a slot, and runs the call when the slot is granted. The decision when to grant belongs to
//! the connection's owner, which may be on any node.
//!
//! # Terms
//!
//! - A [`Connection`] names an account at a platform, with its limits and the caller's priority.
//! - A *slot* is the capacity for one call under all limits. A [`Permit`] is a granted slot.
//! - A [`Hold`] is a running call's lease on a *concurrency slot*. Only limits on concurrent calls
//!   have holds.
//! - The *backend* of a throttler is the router of a node in this process, or a session with a node
//!   in another process.
//!
//! # The path of one request
//!
//! 1. `request` validates the options, and builds the acquire with its request id and its deadline.
//! 2. `backend` passes the acquire to the node's router, either directly or through a session
//!    (`remote`). The acquire waits in the caller's future, and dropping that future removes the
//!    request from the queue.
//! 3. The grant becomes a `permit`. If the grant has a hold, `hold` starts to renew the hold.
//! 4. `call` runs the caller's function, and reports when the call has started and returned, so
//!    that the ledger can shorten the slot's margins.
//! 5. The caller may report the call's response (`observation`) and its actual tokens
//!    (`reconcile`). Dropping the permit ends the request and its hold.
//!
//! `nesting` detects a request that can never be granted because it runs inside another call.
//! `allocation` bypasses this path: an allocation client spends a share of a limit locally.

#[cfg(feature = "client")]
mod allocation;
mod backend;
#[cfg(feature = "client")]
mod background;
mod blocking;
mod call;
#[cfg(feature = "client")]
mod connect;
mod connection;
#[cfg(feature = "client")]
mod credentials;
mod error;
mod error_kind;
mod explanation;
mod hold;
#[cfg(feature = "client")]
mod log;
mod many;
mod nesting;
mod observation;
mod permit;
#[cfg(feature = "node")]
mod permit_ref;
#[cfg(feature = "client")]
mod probe;
mod reconcile;
#[cfg(feature = "node")]
#[doc(hidden)]
pub mod recorder;
#[cfg(feature = "client")]
mod remote;
mod reporter;
mod request;
#[cfg(feature = "client")]
mod target;
#[cfg(feature = "opentelemetry")]
#[doc(hidden)]
pub mod wait_span;

use std::future::Future;
#[cfg(feature = "node")]
use std::sync::Arc;
use std::time::Duration;

#[cfg(feature = "client")]
pub use self::allocation::{Allocation, AllocationClient, AllocationError, AllocationMetrics};
use self::backend::{Backend, PauseChange};
pub use self::blocking::BlockingThrottler;
#[cfg(feature = "client")]
pub use self::connect::{Connect, ConnectError};
pub use self::connection::Connection;
#[cfg(feature = "client")]
pub use self::credentials::Credentials;
#[cfg(feature = "server")]
pub use self::error::MEMORY_REMEDY;
#[cfg(feature = "cli")]
pub use self::error::describe_blocker;
pub use self::error::{AcquireError, Bound};
pub use self::error_kind::AcquireErrorKind;
pub use self::explanation::FullExplanation;
pub use self::hold::Hold;
use self::hold::Keeper;
#[cfg(feature = "server")]
pub use self::hold::Renewal;
pub use self::many::Permits;
use self::nesting::NestedRequests;
pub use self::observation::{Observation, Reading};
pub use self::permit::{Permit, PermitMargin};
#[cfg(feature = "node")]
pub use self::permit_ref::PermitRef;
pub use self::reconcile::{ReconcileError, Reconciled};
#[cfg(feature = "node")]
use self::recorder::Recorder;
#[cfg(feature = "cli")]
pub use self::remote::{OneShot, OneShotError};
pub use self::reporter::Reporter;
pub use self::request::{OnUnreachable, Request};
#[cfg(feature = "cli")]
pub use self::target::{NodeChannel, Target};
pub use crate::engine::model::cost::Cost;
use crate::engine::model::grant::RequestId;
pub use crate::engine::model::grant::{ArrivalNumber, GrantNumber, OwnerGeneration};
pub use crate::engine::model::invalid::InvalidInput;
pub use crate::engine::model::key::ConnectionKey;
pub use crate::engine::model::scope::{Scope, ScopeName};
pub use crate::engine::scheduling::throttle::{Blocker, Explanation, LimitOrigin};
pub use crate::engine::scheduling::throttle::{Cause, CauseKind};
#[cfg(feature = "node")]
use crate::owner::ShardReport;
#[cfg(feature = "node")]
use crate::router::Router;

/// The longest pause that ends by itself.
pub const MAX_PAUSE: Duration = Duration::from_secs(7 * 24 * 3600);

/// Shares the limits of connections between all workers of the cluster. A throttler is cheap to
/// clone.
///
/// Priority is strict: requests wait while requests with a lower niceness keep arriving.
#[derive(Debug, Clone)]
pub struct Throttler {
    backend: Backend,
    keeper: Keeper,
    nested: NestedRequests,
    #[cfg(feature = "node")]
    recorder: Option<Arc<Recorder>>,
}

impl Throttler {
    #[cfg(feature = "node")]
    #[doc(hidden)]
    pub fn new(router: Arc<Router>) -> Self {
        Self::of(Backend::Embedded(router))
    }

    fn of(backend: Backend) -> Self {
        Self {
            backend,
            keeper: Keeper::default(),
            nested: NestedRequests::default(),
            #[cfg(feature = "node")]
            recorder: None,
        }
    }

    /// Records the requests of this throttler and of its later clones.
    #[cfg(feature = "node")]
    #[doc(hidden)]
    pub fn start_recording(&mut self) -> Arc<Recorder> {
        let recorder = Arc::new(Recorder::new(self.backend.clock()));
        Arc::clone(self.recorder.insert(recorder))
    }

    /// The clock that the waits of this throttler are measured with.
    #[cfg(any(feature = "tower", feature = "reqwest-middleware"))]
    pub(crate) fn clock(&self) -> crate::clock::Clock {
        self.backend.clock()
    }

    /// The router of the node in this process. `None` if the nodes are in other processes.
    #[cfg(feature = "node")]
    #[doc(hidden)]
    pub fn router(&self) -> Option<&Arc<Router>> {
        match &self.backend {
            Backend::Embedded(router) => Some(router),
            #[cfg(feature = "client")]
            Backend::Remote(_) => None,
        }
    }

    /// Waits for a slot of `connection`, runs `call` once, and returns its output.
    ///
    /// An error that `call` returns does not release the slot, because the request may have reached
    /// the platform. Dropping the future before `call` runs leaves the queue.
    ///
    /// The [`Hold`] of the call is ended in the background, because the output need not be `Send`,
    /// and so cannot be kept across an await. [`Throttler::flush`] waits for the end of the hold.
    ///
    /// # Errors
    /// [`AcquireError`] if the request gets no slot, in which case `call` has not run. The
    /// exception is [`AcquireError::HoldLost`]: `call` has started, and was dropped.
    pub async fn throttle<F, C>(
        &self,
        connection: &Connection,
        call: C,
    ) -> Result<F::Output, AcquireError>
    where
        C: FnOnce() -> F,
        F: Future,
    {
        self.request(connection).throttle(call).await
    }

    /// Like [`Throttler::throttle`], for a `call` that reports its tokens or its response. See
    /// [`Request::throttle_with`].
    ///
    /// # Errors
    /// See [`Throttler::throttle`].
    pub async fn throttle_with<F, C>(
        &self,
        connection: &Connection,
        call: C,
    ) -> Result<F::Output, AcquireError>
    where
        C: FnOnce(Reporter) -> F,
        F: Future,
    {
        self.request(connection).throttle_with(call).await
    }

    /// Runs `call` once if a slot is free now. Otherwise returns `None` immediately, or within a
    /// second if the connection's owner is unreachable.
    ///
    /// # Errors
    /// [`AcquireError`] if the request is refused; `call` has not run.
    pub async fn try_throttle<F, C>(
        &self,
        connection: &Connection,
        call: C,
    ) -> Result<Option<F::Output>, AcquireError>
    where
        C: FnOnce() -> F,
        F: Future,
    {
        self.request(connection).try_throttle(call).await
    }

    /// Waits for a slot of `connection`. Make the call while you hold the permit.
    ///
    /// # Errors
    /// [`AcquireError`] if there is no slot.
    pub async fn acquire(&self, connection: &Connection) -> Result<Permit, AcquireError> {
        self.request(connection).acquire().await
    }

    /// Starts a request with options: cost, timeout, longest wait, request id.
    pub const fn request<'a>(&'a self, connection: &'a Connection) -> Request<'a> {
        Request::new(self, connection)
    }

    /// Pauses `connection` for all workers for at least `pause`, which is 0 s to 7 days. Use this
    /// method when a platform returns `Retry-After`. Waiting requests keep their order. A longer
    /// pause is never shortened.
    ///
    /// If the connection has scopes, only the first scope is paused. Pass [`Connection::scope_key`]
    /// to pause another scope, or [`Connection::key`] to pause all requests.
    ///
    /// # Errors
    /// [`AcquireError::Invalid`] if `pause` is out of range, [`AcquireError::BoundReached`] as for
    /// an acquire, [`AcquireError::Stopped`].
    pub async fn penalize(
        &self,
        connection: &impl AsRef<ConnectionKey>,
        pause: Duration,
    ) -> Result<(), AcquireError> {
        if pause > MAX_PAUSE {
            return Err(InvalidInput::PauseOutOfRange { pause }.into());
        }
        // A platform may return `Retry-After: 0`, which requires no pause.
        if pause.is_zero() {
            return Ok(());
        }
        self.backend.change_pause(connection.as_ref(), PauseChange::Penalize(pause)).await
    }

    /// Pauses a connection for all workers until [`Throttler::resume`]. Waiting requests keep their
    /// order. Keys and scopes apply as for [`Throttler::penalize`].
    ///
    /// # Errors
    /// [`AcquireError::BoundReached`] as for an acquire, [`AcquireError::Stopped`].
    pub async fn pause(&self, connection: &impl AsRef<ConnectionKey>) -> Result<(), AcquireError> {
        self.backend.change_pause(connection.as_ref(), PauseChange::Pause).await
    }

    /// Ends every pause of a connection or scope, which is chosen as for [`Throttler::penalize`].
    ///
    /// # Errors
    /// See [`Throttler::pause`].
    pub async fn resume(&self, connection: &impl AsRef<ConnectionKey>) -> Result<(), AcquireError> {
        self.backend.change_pause(connection.as_ref(), PauseChange::Resume).await
    }

    /// A throttler for code that may block: plain threads, `spawn_blocking` and `block_in_place`.
    #[must_use]
    pub fn blocking(&self) -> BlockingThrottler {
        BlockingThrottler::new(self.clone(), self.backend.program_runtime().clone())
    }

    /// Returns the queue position and the estimated wait of a request, at whichever node the
    /// request waits. Returns `None` if the request was never made, was granted, or has ended.
    ///
    /// # Errors
    /// [`AcquireError::Unavailable`] if the connection's owner does not reply within a second,
    /// [`AcquireError::BoundReached`], [`AcquireError::Stopped`].
    pub async fn explain(
        &self,
        connection: &Connection,
        request: RequestId,
    ) -> Result<Option<Explanation>, AcquireError> {
        Ok(self.explain_fully(connection, request).await?.map(|all| all.explanation))
    }

    /// Like [`Throttler::explain`], but also returns what blocks the request, and in which scope.
    ///
    /// # Errors
    /// See [`Throttler::explain`].
    pub async fn explain_fully(
        &self,
        connection: &Connection,
        request: RequestId,
    ) -> Result<Option<FullExplanation>, AcquireError> {
        Ok(self.backend.explain(connection.key(), request).await?.map(FullExplanation::of))
    }

    /// Counts the connections and waiters that the node in this process has in memory. The counts
    /// are zero if the throttler is connected to other processes.
    #[cfg(feature = "node")]
    pub async fn report(&self) -> ShardReport {
        match self.router() {
            Some(router) => router.owners().report().await,
            None => ShardReport::default(),
        }
    }

    const fn backend(&self) -> &Backend {
        &self.backend
    }
}
