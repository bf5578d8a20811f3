//! The backend for nodes in other processes: a gRPC session with one node, which fails over to the
//! next node.
//!
//! A caller sends a command to the session's task, and waits on a channel (`pending`). The task
//! (`session`) keeps all waiting requests (`waiting`), so that it can send them to the next node
//! with their ages. `admission` parks the requests that exceed the node's bound.
//!
//! ```text
//! Remote::acquire ──► commands ──► SessionClient ──► session stream ──► node
//!         ◄─────── grant ◄───────────┘     │
//! NodeCalls ◄────── channel of the node ───┤
//!                                          └─ node lost: move the waiting requests to the next
//! ```
//!
//! Promises: each acquire gets one answer, whichever nodes fail. A grant that may be too old is not
//! used, and its request is queued again at its previous position. If the nodes answer with an
//! error of protocol or input, the caller gets that error.
//!
//! Must not: decide the order of requests, except for the requests beyond the session's bound.

mod admission;
mod calls;
mod chosen_ids;
mod failure;
mod messages;
mod node;
#[cfg(feature = "cli")]
mod one_shot;
mod owner_sessions;
mod pending;
mod refusal;
mod session;
mod slot;
mod stall;
mod unconfirmed;
mod waiting;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use futures_util::future::{BoxFuture, OptionFuture};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc, watch};

pub(super) use self::calls::NodeCalls;
pub(super) use self::failure::{NodeFailure, Refusals};
use self::messages::ReceivedGrant;
pub(super) use self::node::NodeAddress;
use self::node::NodeState;
#[cfg(feature = "cli")]
pub use self::one_shot::{OneShot, OneShotError};
use self::owner_sessions::OwnerSessions;
use self::pending::PendingAcquire;
use self::session::SessionClient;
pub(super) use self::slot::RemoteSlot;
use self::waiting::{ParkedUntil, WaitingAcquire};
use super::log::ClientLog;
use super::{AcquireError, Bound, Permit, background};
use crate::claims::Claims;
use crate::clock::{self, Clock};
use crate::engine::base::time::Timestamp;
use crate::engine::model::grant::{CallReport, RequestId};
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::attempts::DEFERRAL_TIMEOUT;
use crate::engine::scheduling::throttle::{Blocker, Patience};
use crate::wire::v1;

/// The default of [`Connect::max_waiting`](super::Connect::max_waiting).
pub(super) const DEFAULT_MAX_WAITING: usize = 1_000_000;

/// The `retry_after` of a call that gave up while parked. Only a node could estimate the real wait.
const RETRY_PARKED_AFTER: Duration = Duration::from_secs(1);

/// How long a `try` waits for an answer.
const TRY_TIMEOUT: Duration = Duration::from_secs(1);

/// The number of successive timers that measure [`TRY_TIMEOUT`]. A stalled process reads no
/// answers, and the stall then uses up only one of the timers.
const TRY_TIMERS: u32 = 4;

/// How long after the end of its patience an acquire still waits for the node's own refusal.
const ANSWER_GRACE: Duration = Duration::from_millis(500);

/// A command to the task of the session. Each acquire sends only a few commands, so the number of
/// callers bounds the channel.
enum Command {
    /// Wait for a slot.
    Acquire(Box<WaitingAcquire>),
    /// Remove the request with this number from the queue.
    Cancel(u64),
    /// A call has started. The command is ignored if the session has changed.
    Started { session: u64, id: RequestId, report: CallReport },
    /// A call has ended. `report` describes the call's start, unless the start was reported before.
    Done { session: u64, id: RequestId, report: Option<CallReport>, keeps_hold: bool },
    /// Return the slot of a call that was not made. If the session has changed, another node takes
    /// the token.
    GiveBack { session: u64, id: RequestId, token: Vec<u8> },
    /// Report a response. The report is lost while there is no session.
    Observe(Box<v1::ObserveRequest>),
    /// Run a call to a node to completion, even if its caller goes away.
    Run(BoxFuture<'static, ()>),
}

/// The handle of a session. The session ends when the handle and all permits are dropped.
#[derive(Debug)]
pub(super) struct Remote {
    commands: mpsc::UnboundedSender<Command>,
    calls: NodeCalls,
    /// Direct sessions with the owners' nodes, if several nodes are known.
    owners: Option<Arc<OwnerSessions>>,
    /// The waiting futures. All sessions of a client share them.
    claims: Arc<Claims>,
    last_number: AtomicU64,
    max_waiting: usize,
    /// Bounds the waiting calls. Only the first session's semaphore is used, and counts the calls
    /// of all sessions.
    waiting_capacity: Semaphore,
    clock: Clock,
    runtime: Handle,
    /// The runtime of the program, if it has connected inside one.
    program_runtime: Option<Handle>,
}

impl Remote {
    /// Starts a session with the first of these nodes that answers. A busy client later opens
    /// sessions with the other nodes too.
    pub(super) fn start(nodes: Vec<NodeAddress>, runtime: Handle, max_waiting: usize) -> Arc<Self> {
        let others = (nodes.len() > 1).then(|| nodes.clone());
        let log = ClientLog::default();
        let clock = Clock::start();
        let claims = Claims::new(clock, runtime.clone(), None);
        let mut first = Self::new(nodes, clock, runtime, claims, log.sibling());
        first.owners = others.map(|nodes| OwnerSessions::new(nodes, &first, log));
        first.program_runtime = Handle::try_current().ok();
        first.max_waiting = max_waiting.min(Semaphore::MAX_PERMITS);
        first.waiting_capacity.add_permits(first.max_waiting);
        Arc::new(first)
    }

    /// Starts one session with the first of these nodes that answers. All sessions of a client need
    /// the same clock, because the deadlines of its requests are times of that clock.
    fn new(
        nodes: Vec<NodeAddress>,
        clock: Clock,
        runtime: Handle,
        claims: Arc<Claims>,
        log: ClientLog,
    ) -> Self {
        let (commands, incoming) = mpsc::unbounded_channel();
        let (state, calls) = watch::channel(NodeState::default());
        let calls = NodeCalls::new(calls);
        // The task ends with the last handle.
        let session =
            SessionClient::new(clock, incoming, calls.clone(), state, Arc::clone(&claims), log);
        runtime.spawn(background::with_logging(session.run(nodes)));
        let last_number = AtomicU64::new(0);
        let max_waiting = 0;
        let waiting_capacity = Semaphore::new(0);
        Self {
            commands,
            calls,
            owners: None,
            claims,
            last_number,
            max_waiting,
            waiting_capacity,
            clock,
            runtime,
            program_runtime: None,
        }
    }

    pub(super) const fn clock(&self) -> Clock {
        self.clock
    }

    pub(super) const fn runtime(&self) -> &Handle {
        &self.runtime
    }

    /// The runtime for futures of the program, whose tasks must not stall the sessions.
    pub(super) fn program_runtime(&self) -> &Handle {
        self.program_runtime.as_ref().unwrap_or(&self.runtime)
    }

    /// Calls that are not part of the session.
    pub(super) const fn calls(&self) -> &NodeCalls {
        &self.calls
    }

    /// Reports the response to the call of a permit.
    pub(super) fn observe(&self, report: v1::ObserveRequest) {
        // The report is lost if the session has ended.
        drop(self.commands.send(Command::Observe(Box::new(report))));
    }

    /// Waits for a slot. The first poll sends the request. Dropping the future leaves the queue.
    ///
    /// # Errors
    /// [`AcquireError`] if a node refuses the request, or its patience ends before one answers.
    pub(super) async fn acquire(
        self: &Arc<Self>,
        request: &AcquireRequest,
    ) -> Result<Permit, AcquireError> {
        let Ok(_counted) = self.waiting_capacity.try_acquire() else {
            return Err(AcquireError::BoundReached {
                bound: Bound::MaxWaiting,
                max: self.max_waiting,
            });
        };
        // All messages with a caller's own id use one session, so that a retry cannot overtake the
        // end of the previous attempt.
        let owners = self.owners.as_ref().filter(|_| !request.terms.retryable);
        let direct = owners.and_then(|owners| owners.session_of(&request.key));
        direct.as_ref().unwrap_or(self).acquire_here(request, owners).await
    }

    async fn acquire_here(
        self: &Arc<Self>,
        request: &AcquireRequest,
        owners: Option<&Arc<OwnerSessions>>,
    ) -> Result<Permit, AcquireError> {
        let patience = request.patience;
        let queued_at = self.clock.now().saturating_sub(request.waited);
        let waits_for_turn = matches!(patience, Patience::Endless | Patience::Deadline(_));
        let parked = (!waits_for_turn).then(ParkedUntil::default);
        let parked = parked.as_ref();
        let mut pending = PendingAcquire::send(self, request, queued_at, parked);
        let timer = (patience != Patience::Endless)
            .then(|| background::with_timers(self.patience_ended(patience, parked)));
        tokio::select! {
            // Prefer the node's answer, even if it arrives late.
            biased;
            permit = pending.permit(owners) => permit,
            Some(()) = OptionFuture::from(timer) => {
                Err(self.timeout_error(patience, queued_at, parked))
            }
        }
    }

    /// Returns when no answer is expected any more. A node refuses requests itself when their
    /// patience ends, and needs some time for that.
    async fn patience_ended(&self, patience: Patience, parked: Option<&ParkedUntil>) {
        match (patience, patience.ends_at()) {
            (Patience::Never, _) => {
                for _ in 0..TRY_TIMERS {
                    clock::sleep(TRY_TIMEOUT / TRY_TIMERS).await;
                }
            }
            (Patience::Defer(at), _) => {
                // Only a node can issue a ticket, so the time counts from the sending of the call.
                let mut from = Some(at);
                while let Some(at) = from {
                    self.clock.sleep_until(at + DEFERRAL_TIMEOUT + ANSWER_GRACE).await;
                    let later = self.parked_until(parked).filter(|until| *until > at);
                    from = later.map(|until| until.min(self.clock.now()));
                }
            }
            (_, Some(at)) => {
                self.clock.sleep_until(at).await;
                if self.calls.is_connected() {
                    clock::sleep(ANSWER_GRACE).await;
                }
            }
            (_, None) => std::future::pending().await,
        }
    }

    /// Returns until when the call was parked. Returns `None` if the call never was parked, and
    /// also while there is no session, because the call then waits for a node.
    fn parked_until(&self, parked: Option<&ParkedUntil>) -> Option<Timestamp> {
        *parked.filter(|_| self.calls.is_connected())?.lock()
    }

    fn timeout_error(
        &self,
        patience: Patience,
        queued_at: Timestamp,
        parked: Option<&ParkedUntil>,
    ) -> AcquireError {
        let waited = self.clock.now().saturating_since(queued_at);
        match patience {
            Patience::Deadline(_) => AcquireError::DeadlineExceeded { waited },
            Patience::MaxWait(_) | Patience::Never if self.parked_until(parked).is_some() => {
                AcquireError::NotNow { retry_after: RETRY_PARKED_AFTER, blocked_by: Blocker::Queue }
            }
            Patience::Endless | Patience::MaxWait(_) | Patience::Defer(_) | Patience::Never => {
                self.calls.no_answer(waited)
            }
        }
    }
}
