//! A session: many acquires over one stream.
//!
//! ```text
//! acquire, try_acquire ─► waiting ─┬─► granted ─► held ─┬─ done ──────► (no answer)
//!                            ▲     ├─► throttled        ├─ give_back ─► ended
//!                            │     ├─► failed           ├─ reconcile ─► reconciled
//!                            │     └─ cancel ─► ended   └─ acquire with the same attempt ─┐
//!                            └────────────── the grant expired on its way ────────────────┘
//! ```
//!
//! Promises:
//! - Each acquire gets one answer with its request id.
//! - A rejected message is answered with its request id, and the stream continues.
//! - When the stream is dropped, its waiting requests leave the queue. Its grants stay
//!   unreported, because their calls may still start.
//!
//! Must not: spawn tasks, except for the end of a hold, which must outlive the stream. The task that
//! writes the stream polls everything else. If the client stops reading, the server stops reading
//! too, so buffers cannot grow.

mod granted;
mod messages;
mod open_requests;
mod shared_limits;
mod worker;

use std::mem;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::future::{AbortHandle, Abortable, Aborted, BoxFuture};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, Stream, StreamExt as _};
use tokio::task::coop;
use tonic::{Status, Streaming};

use self::messages::{
    end_permit, failed, field_of, granted, hand_on, parse_report, response_to, throttled,
};
use self::open_requests::{OpenRequest, OpenRequests};
use self::shared_limits::Shared;
pub(super) use self::worker::{SessionWorker, SilentEnds};
use super::decode_errors::correct_status;
use super::status::acquire_problem;
use crate::api::access::AuthorizedCaller;
use crate::api::acquire::{AcquireMode, AcquireOutcome, run_acquire};
use crate::api::observe::observe;
use crate::client::{AcquireError, PermitRef, ReconcileError, Reconciled};
use crate::clock::Clock;
use crate::engine::base::remote_clock::RemoteClock;
use crate::engine::model::rate::Limits;
use crate::engine::model::scope::Scoping;
use crate::engine::model::terms::stated_delivery_bound;
use crate::serving::{HeldPermit, Problem, Slots};
use crate::telemetry::{self, GaugeGuard};
use crate::wire::fields::{BadField, parse_optional_duration};
use crate::wire::throttle::{ClientRequestId, ParsedAcquire};
use crate::wire::v1::session_request::Message;
use crate::wire::v1::session_response::Message as Reply;
use crate::wire::{throttle as wire, v1};

/// A running operation of a request.
type PendingOperation = BoxFuture<'static, (ClientRequestId, Completion)>;

/// The result of a [`PendingOperation`].
enum Completion {
    /// The result of an acquire; [`Aborted`] if the client cancelled it.
    Acquire(Result<Result<AcquireOutcome, AcquireError>, Aborted>),
    Reconcile(Result<Result<Reconciled, ReconcileError>, Problem>),
}

/// One session: the stream of its responses.
pub(super) struct Session {
    caller: AuthorizedCaller,
    slots: Slots,
    worker: SessionWorker,
    incoming: Streaming<v1::SessionRequest>,
    /// Completes when the client must use another node. It is checked before each response, and this
    /// set of one future polls it only after a wake-up.
    stopping: FuturesUnordered<BoxFuture<'static, Problem>>,
    requests: OpenRequests,
    operations: FuturesUnordered<PendingOperation>,
    limits: Shared<Limits>,
    scopings: Shared<Scoping>,
    clock: Clock,
    /// Known when the client has sent a timestamp.
    client_clock: Option<RemoteClock>,
    /// The client has closed its sending side.
    is_half_closed: bool,
    /// The stream has ended with an error.
    has_failed: bool,
    /// Whether any grant has had a hold. It saves other sessions a look-up for each call.
    has_holds: bool,
    _counted: GaugeGuard,
}

impl Session {
    /// Creates a session. `max_requests` is the bound of its [`OpenRequests`].
    pub(super) fn new(
        caller: AuthorizedCaller,
        worker: SessionWorker,
        incoming: Streaming<v1::SessionRequest>,
        stopping: BoxFuture<'static, Problem>,
        max_requests: usize,
    ) -> Self {
        let requests = OpenRequests::new(max_requests);
        let operations = FuturesUnordered::new();
        Self {
            caller,
            slots: worker.slots().clone(),
            clock: worker.slots().clock(),
            worker,
            incoming,
            stopping: [stopping].into_iter().collect(),
            requests,
            operations,
            limits: Shared::new(),
            scopings: Shared::new(),
            client_clock: None,
            is_half_closed: false,
            has_failed: false,
            has_holds: false,
            _counted: GaugeGuard::of(&telemetry::SESSIONS),
        }
    }

    /// Handles the next completed operation or client message. Returns its response, or `None` if
    /// it needs none.
    ///
    /// Completed operations go first, so that the client gets its answers before the server reads
    /// more. Their number is bounded by the client's open requests.
    fn poll_next_event(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<v1::SessionResponse, Status>>> {
        // Yields regularly, so that a busy client does not block other tasks.
        let budget = ready!(coop::poll_proceed(context));
        // An empty `FuturesUnordered` returns `None`, and is polled again after the next push.
        if let Poll::Ready(Some((request_id, completion))) =
            self.operations.poll_next_unpin(context)
        {
            budget.made_progress();
            return Poll::Ready(self.complete(&request_id, completion).map(Ok));
        }
        if self.is_half_closed {
            return Poll::Pending;
        }
        let message = ready!(self.incoming.poll_next_unpin(context));
        budget.made_progress();
        Poll::Ready(match message {
            Some(Ok(message)) => self.handle_message(message).map(Ok),
            Some(Err(error)) => {
                self.has_failed = true;
                Some(Err(correct_status(error)))
            }
            None => {
                self.is_half_closed = true;
                None
            }
        })
    }

    /// Whether the session has sent its last response. Granted requests need none.
    fn is_over(&self) -> bool {
        self.has_failed || (self.is_half_closed && self.operations.is_empty())
    }

    /// Handles one message, and returns the immediate response if there is one.
    fn handle_message(&mut self, message: v1::SessionRequest) -> Option<v1::SessionResponse> {
        if let Some(stamp) = message.stamp_nanos {
            self.observe(stamp, message.message.is_none());
        }
        let mut message = message.message?;
        let (name, text) = match &mut message {
            Message::Acquire(acquire) => ("acquire", &mut acquire.request_id),
            Message::TryAcquire(acquire) => ("try_acquire", &mut acquire.request_id),
            Message::Cancel(cancel) => ("cancel", &mut cancel.request_id),
            Message::Done(done) => ("done", &mut done.request_id),
            Message::GiveBack(give_back) => ("give_back", &mut give_back.request_id),
            Message::Reconcile(reconcile) => ("reconcile", &mut reconcile.request_id),
            Message::Started(started) => return self.record_starts(started),
            Message::Observe(report) => {
                let permit = PermitRef::parse("permit", &report.permit);
                // A report never fails a call, so only the metrics tell of an invalid one.
                drop(observe(&self.slots, &self.caller, permit, report));
                return None;
            }
        };
        let text = mem::take(text);
        let request_id = match ClientRequestId::parse("request_id", &text) {
            Ok(request_id) => request_id,
            Err(bad) => {
                let message = Some(failed(Problem::from(bad.within(name))));
                return Some(v1::SessionResponse { request_id: text, message });
            }
        };
        let id = request_id.id;
        let reply = match message {
            Message::Acquire(acquire) => {
                let lateness = parse_optional_duration("acquire.lateness", acquire.lateness);
                let made_at = self.client_clock.as_ref().zip(acquire.made_at_nanos);
                let made_at = made_at.map(|(clock, nanos)| clock.local_time_of(nanos));
                let parsed = wire::parse_acquire(name, Some(acquire));
                let parsed = parsed.map(|parsed| ParsedAcquire { made_at, ..parsed });
                lateness.map_err(Problem::from).and_then(|lateness| {
                    self.start_acquire(&request_id, AcquireMode::Wait, parsed, lateness)
                })
            }
            Message::TryAcquire(acquire) => {
                let parsed = wire::parse_try_acquire(name, Some(acquire));
                self.start_acquire(&request_id, AcquireMode::Try, parsed, None)
            }
            Message::Started(_) | Message::Observe(_) => Ok(None),
            Message::Cancel(_) => self.cancel(id),
            Message::Done(done) => {
                let report = parse_report("done", done.started_age, done.duration);
                report.and_then(|report| {
                    if done.keeps_hold {
                        return self.end_held(id, |permit| hand_on(permit, report)).map(|()| None);
                    }
                    self.end_hold(id);
                    self.end_held(id, |permit| end_permit(permit, report)).map(|()| None)
                })
            }
            Message::GiveBack(_) => {
                self.end_hold(id);
                self.end_held(id, HeldPermit::give_back).map(|()| Some(Reply::Ended(v1::Ended {})))
            }
            Message::Reconcile(reconcile) => self.reconcile(&request_id, reconcile),
        };
        reply
            .unwrap_or_else(|problem| Some(failed(problem)))
            .map(|reply| response_to(&request_id, reply))
    }

    fn observe(&mut self, stamp_nanos: u64, is_alone: bool) {
        let now = self.clock.now();
        self.worker.record_timestamp(now, is_alone);
        match &mut self.client_clock {
            Some(clock) => clock.observe(now, stamp_nanos, !self.requests.is_empty()),
            None => self.client_clock = Some(RemoteClock::new(now, stamp_nanos)),
        }
    }

    fn start_acquire(
        &mut self,
        request_id: &ClientRequestId,
        mode: AcquireMode,
        parsed: Result<ParsedAcquire, BadField>,
        lateness: Option<Duration>,
    ) -> Result<Option<Reply>, Problem> {
        let mut parsed = ParsedAcquire { id: Some(request_id.clone()), ..parsed? };
        parsed.limits = self.limits.share(parsed.limits);
        parsed.scoping = parsed.scoping.map(|scoping| self.scopings.share(scoping));
        self.caller.check_platform(parsed.key.platform())?;
        let id = request_id.id;
        let attempt = parsed.attempt;
        let is_resent = |open: &OpenRequest| {
            matches!(
                open,
                OpenRequest::Held { attempt: held, .. } if attempt.is_some() && *held == attempt
            )
        };
        let has_missed = self.requests.get(id).is_some_and(is_resent);
        if has_missed
            && let Some(OpenRequest::Held { permit, has_missed: had_missed, .. }) =
                self.requests.remove(id)
        {
            // A single miss may be due to a stall, and changes nothing.
            if had_missed {
                self.worker.record_misses(permit.time_since_grant());
            }
            // The grant expired on its way to the client. The owner reclaims the slot when it gets
            // the same call again. A new owner could not, and the place would stay taken.
            self.slots.end_hold_later(&permit);
            permit.discard();
        } else if !parsed.waited.is_zero() {
            self.worker.request_returned(id);
        }
        if self.requests.get(id).is_some() {
            return Err(Problem::request_id_in_use());
        }
        let Some(queue) = self.requests.room_for(&parsed, self.operations.len()) else {
            return Err(Problem::bound_reached("max_session_requests", self.requests.max()));
        };
        let (abort, registration) = AbortHandle::new_pair();
        let bound = stated_delivery_bound(&parsed.limits, parsed.scoping.as_ref());
        self.worker.wait_began(bound);
        let slots = self.worker.slots_for(lateness);
        let request_id = request_id.clone();
        // Not in an async block, which would keep room for the future twice.
        let acquire = Abortable::new(run_acquire(slots, parsed, mode), registration);
        self.operations
            .push(Box::pin(acquire.map(move |result| (request_id, Completion::Acquire(result)))));
        let bound = bound.into();
        let waiting = OpenRequest::Waiting { mode, abort, attempt, bound, has_missed };
        self.requests.insert(id, queue, waiting);
        Ok(None)
    }

    /// Returns the response for a completed operation, or `None` for a cancelled acquire, which was
    /// answered before.
    fn complete(
        &mut self,
        request_id: &ClientRequestId,
        completion: Completion,
    ) -> Option<v1::SessionResponse> {
        let result = match completion {
            Completion::Acquire(result) => result.ok()?,
            Completion::Reconcile(reconciled) => {
                let reconciled = reconciled.and_then(|result| {
                    result.map_err(|error| Problem::from_reconcile_error(&error))
                });
                let reply = reconciled.map_or_else(failed, |reconciled| {
                    Reply::Reconciled(super::to_reconcile_response(&reconciled))
                });
                return Some(response_to(request_id, reply));
            }
        };
        let open = self.requests.get_mut(request_id.id)?;
        let OpenRequest::Waiting { mode, attempt, bound, has_missed, .. } = *open else {
            return None;
        };
        self.worker.wait_ended(bound.get());
        let reply = match result {
            Ok(AcquireOutcome::Granted(permit)) => {
                self.has_holds |= permit.grant().hold.is_some();
                let now = self.clock.now();
                let stamp = self.client_clock.as_ref().map(|clock| clock.earliest_nanos(now));
                let reply = Reply::Granted(granted(&permit, request_id, stamp));
                *open = OpenRequest::Held { permit, attempt, has_missed };
                return Some(response_to(request_id, reply));
            }
            Ok(AcquireOutcome::Throttled(answer)) => throttled(answer),
            Err(error) => {
                failed(self.slots.explain_deadline(acquire_problem(field_of(mode), &error)))
            }
        };
        self.requests.remove(request_id.id);
        Some(response_to(request_id, reply))
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.worker.end(self.requests.waiting());
    }
}

impl Stream for Session {
    type Item = Result<v1::SessionResponse, Status>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if !self.is_over()
            && let Poll::Ready(Some(problem)) = self.stopping.poll_next_unpin(context)
        {
            self.has_failed = true;
            return Poll::Ready(Some(Err(problem.into())));
        }
        while !self.is_over() {
            if let Some(reply) = ready!(self.poll_next_event(context)) {
                return Poll::Ready(Some(reply));
            }
        }
        Poll::Ready(None)
    }
}
