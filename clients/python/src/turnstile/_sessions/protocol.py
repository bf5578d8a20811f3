"""The client's side of a session, without I/O: pending requests, and the messages to one node.

Promises: every acquire gets one answer, whichever nodes fail; a grant that may be too old is not
handed out but requested again. Must not: read a socket, start a thread, or be used by two threads.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Collection

from google.protobuf.message import DecodeError

from .._base import time
from .._check import NANOS, to_nanos
from .._ids import new_ids
from .._wire.faults import NodeFaults
from .._wire.grpc import (
    HEARTBEATS_HEADER,
    UNAVAILABLE,
    ClusterDown,
    Ended,
    Event,
    Message,
    NodeFailed,
    NodeFault,
    Opened,
    worker_header,
)
from .._wire.link import Link
from .._wire.messages import (
    ABORTED,
    ALREADY_EXISTS,
    NOT_FOUND,
    Grant,
    is_out_of_service,
    set_duration,
    to_error,
    to_not_now,
    to_session_failure,
)
from .._wire.pending import NO_ANSWER, HeldSlot, PendingAcquire, PendingRequest, UnaryCall
from ..errors import (
    AlreadyGranted,
    NotNow,
    RequestIdReused,
    Superseded,
    TurnstileError,
    Unavailable,
)
from ..v1 import throttle_pb2 as v1
from .admission import Admission
from .calls import SERVICE, UnaryCalls
from .expiries import Expiries
from .listeners import Listeners
from .start_reports import StartReports
from .unclaimed import Unclaimed

_MAX_STAMP_INTERVAL_SECONDS = 0.25
_MIN_STAMP_INTERVAL_SECONDS = 0.001

_MAX_UNANSWERED_ATTEMPTS = 1000

_MAX_TIMED_SENDS = 3
"""A late grant renews the node's time to answer only for so many sends, so that a try ends."""

_NO_SESSION = -1

_PARKED = "earlier calls of this process are served first"
_PARKED_RETRY_SECONDS = 1.0

_SUPERSEDED = "a retry with the same request id replaced this request"


def _rank_of(pending: PendingAcquire) -> tuple[int, int]:
    return pending.message.niceness, pending.queued_at


class SessionProtocol:
    """All pending requests, and the session with a node while one is connected."""

    def __init__(self, nodes: int) -> None:
        self.on_stale_grant: Callable[[Grant], None] = lambda _: None
        """Called when a request is sent again because its grant is too old."""
        self.listeners = Listeners()
        self._unclaimed = Unclaimed(self.listeners)
        self._nodes = nodes
        """The number of nodes."""
        self._pending: dict[str, PendingAcquire] = {}
        """By request id."""
        self._pending_tries = 0
        self._admission = Admission(self)
        self._max_requests = 0
        """The bound that a node has last stated. It applies until the next node states its own."""
        self._ages_at = 0
        """The reading of the clock for all ages until the next poll. These messages leave together,
        and with a reading each, a later request could look older than an earlier one.
        """
        self._unconfirmed_ends: Counter[str] = Counter()
        """By request id, the number of ``cancel`` and ``give_back`` messages that the node has not
        confirmed. Until then, its responses with this id belong to the former request.
        """
        self._crossings: Counter[str] = Counter()
        """By request id, how many answers may still cross these messages: one each."""
        self._held_ids: set[str] = set()
        """The chosen request ids whose slots are held through this session."""
        self._start_reports = StartReports()
        self._unanswered_attempts: dict[str, int] = {}
        """The attempts of requests with a chosen id that ended without an answer. A retry with the
        same id continues the attempt.
        """
        self._delivery_bounds: dict[int, int] = {}
        """The number of pending acquires by delivery bound, in nanoseconds."""
        self._unary_calls = UnaryCalls()
        self._expiries = Expiries()
        self._link: Link | None = None
        self._stream = 0
        self._session_number = 0
        """The number of sessions so far."""
        self._stamped_at = 0.0
        self._is_open = False
        self.node_id = 0
        """The id of the node that has last accepted a session."""
        self.has_answered = False
        """Whether the node has answered a request in this session, other than that it can't serve.
        """
        self.answers = 0
        """The number of grants, and of answers that a limit is full."""
        self._failures = 0
        """The number of sessions that ended and of connection attempts that failed."""
        self._failure_reason = ""
        self._outage = ""
        """Why the cluster is down. It explains more than the errors of its dead nodes."""
        self._faults = NodeFaults()

    @property
    def is_idle(self) -> bool:
        """Whether no request is pending, and no running call has yet to be reported."""
        return not (self._pending or self._unary_calls or self._start_reports)

    @property
    def has_pending_tries(self) -> bool:
        """Whether a try is pending."""
        return self._pending_tries > 0

    @property
    def has_pending_acquires(self) -> bool:
        """Whether an acquire or a try is pending."""
        return bool(self._pending)

    @property
    def pending_acquires(self) -> Collection[PendingAcquire]:
        """The pending acquires and tries."""
        return self._pending.values()

    @property
    def has_pending_give_backs(self) -> bool:
        """Whether a slot of an earlier session is on its way back."""
        return any(call.method == "GiveBack" for call in self._unary_calls)

    @property
    def is_open(self) -> bool:
        """Whether a node has accepted the session."""
        return self._is_open

    @property
    def is_written(self) -> bool:
        """Whether the socket of an open session has accepted all messages and calls."""
        link = self._link
        if link is None or not (self._is_open and self._unary_calls.are_sent):
            return False
        return link.is_written and not link.grpc.has_queued_messages

    # Commands of callers.

    def acquire(self, pending: PendingAcquire) -> None:
        """Adds an acquire or a try. A retry takes the place of the earlier call."""
        earlier = self._pending.get(pending.request_id)
        is_held = pending.request_id in self._held_ids
        if not pending.supersedes and (is_held or earlier is not None):
            pending.fail(RequestIdReused("another request of this process uses this request id"))
            return
        if is_held:
            pending.fail(AlreadyGranted("a request with this id holds its slot"))
            return
        if earlier is not None:
            if earlier.arguments != pending.arguments:
                pending.fail(RequestIdReused("the id waits with other arguments"))
                return
            self.cancel(earlier)
            earlier.fail(Superseded(_SUPERSEDED))
            pending.inherited_nanos = pending.began_at - earlier.queued_at
        pending.failures_before = self._failures
        pending.attempt = self._unanswered_attempts.pop(pending.request_id, pending.attempt)
        pending.asked_at = time.monotonic_ns()
        self._add(pending)
        # A new request goes to the end of the queue, so it needs no age.
        self._send_or_park(pending, with_age=earlier is not None or pending.inherited_nanos > 0)
        self._add_expiry(pending)

    def cancel(self, pending: PendingAcquire) -> None:
        """Removes a request from the queue, because its caller no longer waits."""
        if self._pending.get(pending.request_id) is pending:
            self._send_cancel(pending)
            self._remove_unanswered(pending)

    def reacquire(self, pending: PendingAcquire, slot: HeldSlot) -> None:
        """Requests a slot again whose grant reached its caller too late. The same attempt makes the
        node take back the former grant.
        """
        is_open = self._admission.remove_held(slot)
        if not slot.is_taken_back:
            self._held_ids.discard(slot.request_id)
            self.on_stale_grant(slot.grant)
        self.listeners.on_back(slot)
        if pending.request_id in self._pending:
            pending.fail(Superseded(_SUPERSEDED))
            return
        self._resend(pending, slot.grant, is_open=is_open)

    def report_start(self, slot: HeldSlot) -> None:
        """Reports the start of a call when it is due: see :meth:`StartReports.add`."""
        if not slot.is_ending and self._is_current(slot):
            self._start_reports.add(slot)

    def done(self, slot: HeldSlot) -> None:
        """Ends a granted request. The slot stays used, and its hold goes on.

        A request of an earlier session has ended with that session.
        """
        if slot.session_number == self._session_number:
            self._remove_held(slot)
            request = v1.SessionRequest()
            done = request.done
            done.request_id, done.keeps_hold = slot.request_id, slot.grant.lease_nanos > 0
            if (age := slot.started_age) is not None and not slot.is_reported:
                set_duration(done.started_age, age)
                if slot.has_duration:
                    set_duration(done.duration, slot.duration)
            self._send(request)

    def give_back(self, slot: HeldSlot) -> None:
        """Returns a slot that was not used, unless the session has taken it back."""
        if slot.claim():
            self._return(slot)
        else:
            self.listeners.on_back(slot)

    def _return(self, slot: HeldSlot) -> None:
        if self._is_current(slot):
            self._remove_held(slot)
            self._send_give_back(slot.request_id)
        else:
            self.call(UnaryCall.give_back(slot))

    def observe(self, report: v1.SessionRequest) -> None:
        """Reports the response to a call of any session. Without a node, the report is dropped:
        it would be outdated when it arrives.
        """
        self._send(report)

    def call(self, call: UnaryCall) -> None:
        """Makes a unary call."""
        self._unary_calls.add(call)
        self._add_expiry(call)
        self._send_calls()

    # Events of the connection.

    def connected(self, link: Link) -> None:
        """Starts a session over a new connection, and sends all pending requests by rank."""
        # Requests that began before the first session have waited at no node.
        with_age = self._session_number > 0
        self._unconfirmed_ends.clear()
        self._crossings.clear()
        self._link, self._is_open, self.has_answered = link, False, False
        self._session_number += 1
        self._stamped_at = 0.0
        # If there are other nodes, one that has lost its cluster ends the session.
        failover = ("turnstile-failover", "true" if self._nodes > 1 else "false")
        headers = (failover, (HEARTBEATS_HEADER, "true"), worker_header())
        self._stream = link.grpc.open(SERVICE + "Session", *headers)
        self._ages_at = time.monotonic_ns()
        for pending in sorted(self._pending.values(), key=_rank_of):
            self._send_or_park(pending, with_age)

    def node_failed(self, node: str, failure: NodeFailed) -> None:
        """Leaves a node that has failed. A confirmed fault ends the requests that have tried all
        nodes.
        """
        is_confirmed = self._faults.on_failure(node, failure)
        if isinstance(failure, ClusterDown):
            self._outage = f"the cluster is down: {node}: {failure}"
        self.disconnected((not is_confirmed and self._outage) or f"{node}: {failure}")
        if is_confirmed:
            for pending in filter(self._has_tried_all_nodes, list(self._pending.values())):
                self._remove_unanswered(pending)
                self._fail_unanswered(pending, Unavailable(self._failure_reason))

    def disconnected(self, reason: str) -> None:
        """Ends the session, or counts a failed attempt to connect."""
        was_connected = self._link is not None
        self._link, self._is_open, self._failure_reason = None, False, reason
        self._admission = Admission(self)
        self._admission.set_bound(self._max_requests)
        self._held_ids.clear()
        self._start_reports.clear()
        self._unary_calls.requeue()
        self._failures += 1
        for pending in [pending for pending in self._pending.values() if pending.is_try]:
            # After a fault, a try goes on until that is confirmed or refuted.
            if self._has_tried_all_nodes(pending) and self._faults.error() is None:
                self._remove_unanswered(pending)
                pending.fail(pending.expired_error(reason))
        if was_connected:
            # Requests expire earlier without a node.
            self._rebuild_expiries()

    def handle(self, event: Event) -> None:
        """Handles an event of the connection.

        Raises :class:`NodeFailed` if the node can't be used any longer.
        """
        if event.stream != self._stream:
            is_optional = self._unary_calls.is_optional(event.stream)
            self._unary_calls.handle(event)
            self.has_answered |= not (is_optional or isinstance(event, Opened))
            self._send_calls()
            return
        match event:
            case Message():
                try:
                    response = v1.SessionResponse.FromString(event.data)
                except (DecodeError, UnicodeDecodeError) as error:
                    raise NodeFault(f"the node sent a malformed message: {error}") from error
                self._handle_response(response)
                self.has_answered = True
            case Opened():
                self._is_open, self.node_id = True, event.node_id
                self._max_requests = event.max_requests
                self._admission.set_bound(event.max_requests)
                self._outage = ""
                self._faults.on_accepted()
                self._send_calls()
            case Ended():
                raise to_session_failure(event)

    def close(self) -> None:
        """Cancels all requests, and closes the client's side of the session."""
        if self._link is not None:
            for pending in self._pending.values():
                self._send_cancel(pending)
            self._send_start_reports(math.inf)
            self._link.grpc.close(self._stream)

    def fail_all(self, error: TurnstileError) -> None:
        """Ends all pending requests with an error."""
        for pending in self._pending_requests():
            pending.fail(error)
        self._pending.clear()
        self._unary_calls.clear()

    # Time.

    def poll(self, now: float) -> float:
        """Sends the messages that are due, and ends expired requests. Returns when to call again.

        While requests wait, the node gets a timestamp at a quarter of the tightest delivery bound,
        so that the age of a grant is known well enough. It gets none while all their callers are
        blocked, and then passes over these requests.
        """
        if self._unclaimed:
            for slot in self._unclaimed.take_back(now):
                self._return(slot)
        if now >= self._expiries.next_at:
            for expired in self._expiries.pop_expired(now):
                self._expire(expired, now)
        if now >= (refill_at := self._admission.refill_at):
            self._admission.refill(now)
            refill_at = self._admission.refill_at
        self._ages_at = 0
        next_at = min(now + 60, refill_at, self._unclaimed.next_at, self._expiries.next_at)
        if self._pending and self._link is not None:
            next_at = min(next_at, self._poll_stamps(now))
        if self._start_reports:
            self._send_start_reports(now)
            next_at = min(next_at, self._start_reports.next_at(now))
        return next_at

    def _poll_stamps(self, now: float) -> float:
        interval = _MAX_STAMP_INTERVAL_SECONDS
        if self._delivery_bounds:
            quarter = min(self._delivery_bounds) / 4 / NANOS
            interval = max(min(quarter, interval), _MIN_STAMP_INTERVAL_SECONDS)
        if now >= self._stamped_at + interval and not self.listeners.are_all_blocked:
            self._send(v1.SessionRequest())
        due_at = self._stamped_at + interval
        return min(self.listeners.call_roll(now, interval), due_at if due_at > now else math.inf)

    def _add_expiry(self, pending: PendingRequest) -> None:
        if isinstance(pending, PendingAcquire) and not pending.can_expire:
            return
        self._expiries.add(self._expires_at(pending), pending)
        if self._expiries.needs_rebuild:
            self._rebuild_expiries()

    def _rebuild_expiries(self) -> None:
        self._expiries.rebuild(
            (self._expires_at(pending), pending) for pending in self._pending_requests()
        )

    def _pending_requests(self) -> list[PendingRequest]:
        return [*self._pending.values(), *self._unary_calls]

    def _expires_at(self, pending: PendingRequest) -> float | None:
        return (
            pending.expires_at
            if isinstance(pending, UnaryCall)
            else pending.expires_at(self._link is not None, is_parked=self._is_parked(pending))
        )

    def _is_parked(self, pending: PendingAcquire) -> bool:
        """Whether a request waits for capacity in an open session, which is not an outage."""
        return self._is_open and self._admission.is_parked(pending)

    def _expire(self, pending: PendingRequest, now: float) -> None:
        if isinstance(pending, UnaryCall):
            # A cancelled call is still sent until it expires.
            if not pending.future.done() or pending.future.cancelled():
                self._unary_calls.remove(pending)
                self._fail_unanswered(
                    pending,
                    Unavailable(
                        f"{NO_ANSWER}: {self._failure_reason}"
                        if self._failure_reason
                        else NO_ANSWER
                    ),
                )
        elif self._pending.get(pending.request_id) is pending:
            is_connected = self._link is not None
            at = self._expires_at(pending)
            if at is None or at > now:
                # A node has connected since, and ends the request itself.
                self._add_expiry(pending)
                return
            error = pending.expired_error("" if is_connected else self._failure_reason)
            if isinstance(error, Unavailable) and self._is_parked(pending):
                error = NotNow(_PARKED_RETRY_SECONDS, _PARKED)
            self.cancel(pending)
            self._fail_unanswered(pending, error)

    def _has_tried_all_nodes(self, pending: PendingAcquire) -> bool:
        return self._failures - pending.failures_before >= self._nodes

    def _fail_unanswered(self, pending: PendingRequest, error: TurnstileError) -> None:
        """Ends a request without an answer. While a fault is known, the cluster does not count as
        unavailable, because that lets calls run unthrottled.
        """
        fault = self._faults.error() if isinstance(error, Unavailable) else None
        pending.fail(fault or error)

    # Messages to the node.

    def _send(self, request: v1.SessionRequest, *, needs_stamp: bool = False) -> None:
        """The node can state the age of a grant only if it has had a timestamp."""
        if self._link is not None:
            if needs_stamp or not self.listeners.are_all_blocked:
                now = time.monotonic_ns()
                request.stamp_nanos = now
                self._stamped_at = now / NANOS
            self._link.grpc.send(self._stream, request.SerializeToString())

    def _send_or_park(
        self, pending: PendingAcquire, with_age: bool, *, is_resend: bool = False
    ) -> None:
        # An older request that is parked too would be passed by one with an age.
        pending.is_returning = is_resend
        if self._link is not None and self._admission.add(pending):
            needs_stamp = not (is_resend and self.listeners.awaits_returns and self._stamped_at)
            self._send(self._to_request(pending, with_age), needs_stamp=needs_stamp)

    def _resend(self, pending: PendingAcquire, late: Grant, *, is_open: bool) -> None:
        """Requests a slot again. ``is_open`` tells whether this session holds the late grant."""
        # An operator's limits can have a tighter delivery bound than the caller's.
        pending.delivery_nanos = late.delivery_nanos
        if pending.times_sent < _MAX_TIMED_SENDS:
            pending.asked_at = time.monotonic_ns()
        self._add(pending)
        self._send_or_park(pending, with_age=True, is_resend=True)
        self._add_expiry(pending)
        if is_open and self._admission.is_parked(pending):
            self._send_give_back(pending.request_id)

    def _to_request(
        self, pending: PendingAcquire, with_age: bool, *, was_parked: bool = False
    ) -> v1.SessionRequest:
        pending.times_sent += 1
        if not with_age:
            return pending.to_request(with_age, time.monotonic_ns(), was_parked=was_parked)
        if self._ages_at <= pending.began_at:
            self._ages_at = time.monotonic_ns()
        return pending.to_request(with_age, self._ages_at)

    def _send_cancel(self, pending: PendingAcquire) -> None:
        if not self._admission.is_parked(pending):
            cancel = v1.Cancel(request_id=pending.request_id)
            self._send_end(pending.request_id, v1.SessionRequest(cancel=cancel))

    def _send_start_reports(self, now: float) -> None:
        for started in self._start_reports.take_messages(now):
            self._send(v1.SessionRequest(started=started))

    def _is_current(self, slot: HeldSlot) -> bool:
        """Whether the session that granted the slot is still connected."""
        return slot.session_number == self._session_number and self._link is not None

    def _send_give_back(self, request_id: str) -> None:
        self._send_end(request_id, v1.SessionRequest(give_back=v1.GiveBack(request_id=request_id)))

    def _send_end(self, request_id: str, request: v1.SessionRequest) -> None:
        if self._link is not None:
            self._unconfirmed_ends[request_id] += 1
            self._crossings[request_id] += 1
            self._send(request)

    def _send_calls(self) -> None:
        # The node's limit of concurrent streams is known once it has accepted the session.
        if self._link is not None and self._is_open:
            self._unary_calls.send(self._link)

    # Pending acquires.

    def _add(self, pending: PendingAcquire) -> None:
        self._pending[pending.request_id] = pending
        self._pending_tries += pending.is_try
        self.listeners.add(pending.loop)
        if bound := pending.delivery_nanos:
            self._delivery_bounds[bound] = self._delivery_bounds.get(bound, 0) + 1

    def _remove(self, pending: PendingAcquire, held: HeldSlot | None = None) -> None:
        self._admission.remove(pending, held)
        del self._pending[pending.request_id]
        self._pending_tries -= pending.is_try
        self.listeners.remove(pending.loop)
        bound = pending.delivery_nanos
        if bound and (others := self._delivery_bounds.pop(bound) - 1):
            self._delivery_bounds[bound] = others

    def _remove_unanswered(self, pending: PendingAcquire) -> None:
        """Removes a request that no node has answered."""
        self._remove(pending)
        if pending.has_chosen_id:
            self._unanswered_attempts[pending.request_id] = pending.attempt
            if len(self._unanswered_attempts) > _MAX_UNANSWERED_ATTEMPTS:
                del self._unanswered_attempts[next(iter(self._unanswered_attempts))]

    # Held requests.

    def _remove_held(self, slot: HeldSlot) -> None:
        self._held_ids.discard(slot.request_id)
        self._start_reports.discard(slot)
        self._admission.remove_held(slot)

    # Decisions of admission control.

    def send_parked(self, pending: PendingAcquire, max_wait: float | None) -> None:
        """Sends a request that was parked."""
        pending.asked_at = time.monotonic_ns()
        self._add_expiry(pending)
        request = self._to_request(pending, pending.is_returning, was_parked=True)
        if max_wait is not None:
            set_duration(request.acquire.max_wait, to_nanos(max_wait))
        self._send(request, needs_stamp=True)

    def displace(self, pending: PendingAcquire) -> None:
        """Cancels a request that has lost its place."""
        cancel = v1.Cancel(request_id=pending.request_id)
        self._send_end(pending.request_id, v1.SessionRequest(cancel=cancel))
        pending.is_returning = False
        # A grant may cross the cancel. The owner would take the same attempt for an old message.
        _, pending.attempt = new_ids()
        self._add_expiry(pending)

    def detach(self, slot: HeldSlot) -> None:
        """Ends a held request to free its place. Its permit goes on like one of a lost session."""
        if slot.started_age is None and slot.grant.delivery_nanos:
            # Without an age, the node would assume that the call has started by now.
            slot.started_age = slot.grant.delivery_nanos
        self.done(slot)
        slot.session_number = _NO_SESSION

    # Responses of the node.

    def _handle_response(self, response: v1.SessionResponse) -> None:
        kind = response.WhichOneof("message")
        if kind is None:
            # A message of a newer node.
            return
        if response.request_id in self._unconfirmed_ends:
            # The response belongs to the former request with this id. If it is a grant, the node
            # takes it back.
            is_end = kind == "ended" or (kind == "failed" and response.failed.code == NOT_FOUND)
            expected = self._unconfirmed_ends if is_end else self._crossings
            if not expected[response.request_id]:
                raise NodeFault(f"the node answered the end of a request with {kind!r}")
            expected[response.request_id] -= 1
            if not self._unconfirmed_ends[response.request_id]:
                del self._unconfirmed_ends[response.request_id]
                del self._crossings[response.request_id]
            return
        pending = self._pending.get(response.request_id)
        if pending is None:
            # Only a `done` or `started` that came too late gets an answer after its request.
            if kind == "failed" and response.failed.code == NOT_FOUND:
                return
            raise NodeFault(
                f"the node sent {kind!r} for the unknown request {response.request_id!r}"
                + (f": {response.failed.message}" if kind == "failed" else "")
            )
        self.answers += kind != "failed"
        match kind:
            case "granted":
                self._handle_grant(pending, response.granted)
            case "throttled":
                self._handle_refusal(pending, response.throttled)
            case "failed":
                self._handle_failure(pending, response.failed)
            case _:
                raise NodeFault(f"the node answered an acquire with {kind!r}")
        self._faults.on_served()

    def _handle_grant(self, pending: PendingAcquire, granted: v1.Granted) -> None:
        grant = Grant.of(granted)
        slot = HeldSlot(self._session_number, pending.request_id, grant)
        slot.received_at = time.monotonic_ns()
        self._remove(pending, slot)
        if grant.is_stale:
            self._admission.remove_held(slot)
            self._resend(pending, grant, is_open=True)
            self.on_stale_grant(grant)
            return
        if not pending.answer.succeed(slot):
            self.give_back(slot)
            return
        self._unclaimed.add(slot, pending)
        if pending.has_chosen_id:
            self._held_ids.add(pending.request_id)

    def _handle_refusal(self, pending: PendingAcquire, throttled: v1.Throttled) -> None:
        error = to_not_now(throttled)
        if not self._parks_again(pending, error.retry_after):
            self._remove(pending)
            pending.fail(error)

    def _parks_again(self, pending: PendingAcquire, retry_after: float) -> bool:
        is_parked = self._admission.refused(pending, time.monotonic(), retry_after)
        if is_parked:
            self._add_expiry(pending)
        return is_parked

    def _handle_failure(self, pending: PendingAcquire, failed: v1.Failed) -> None:
        if is_out_of_service(failed.code, failed.status_details):
            raise NodeFailed(f"the node can't serve: {failed.message}")
        if failed.code == UNAVAILABLE and self._parks_again(pending, 0):
            return
        self._remove(pending)
        if (
            pending.times_sent > 1
            and not pending.has_chosen_id
            and failed.code in (ALREADY_EXISTS, ABORTED)
        ):
            # A node that had lost its own connection to the owner repeated our earlier message,
            # which superseded this one. A new id avoids the conflict. A chosen id stays, because
            # another process may use it.
            pending.request_id, pending.times_sent = new_ids()[0], 0
            self._add(pending)
            self._send_or_park(pending, with_age=True, is_resend=True)
        else:
            pending.fail(to_error(failed.code, failed.message, failed.status_details))
