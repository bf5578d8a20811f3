"""The wait of one call of a job, which may take several requests.

```text
request ──► grant ──► offer to older jobs ──► take a seat ──► call
 ▲            │         │ taken                 │ none in time: the grant is given back
 └────────────┴─────────┴───────────────────────┘
```

A wait is a generator without I/O, so that threads and asyncio share the logic. :func:`run` and
:func:`run_async` send each yielded request, and sleep on each yielded alarm.

Promises: a repeated request keeps the queue position of the first request, if a node has issued a
ticket. Offers and seats delay a call only during the first half of the caller's own time limit.
Must not: record a deferral, or depend on a job framework.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import dataclasses
import math
from collections.abc import Callable, Generator, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any, Literal, Protocol, TypeAlias, TypeVar

from .._base import time
from .._base.answer import Answer
from .._check import NANOS, SHORTEST_SECONDS
from .._ids import new_ids
from .._sessions.slot import SessionSlot
from .._wire.pending import PendingAcquire
from ..connection import all_limits
from ..errors import Deferred, Unavailable
from ..permit import Slot
from ..v1 import throttle_pb2 as v1
from .alarm import Alarm
from .lanes import LaneMember, Offer, Taker, cost_of
from .worker_lanes import WorkerLanes

ROUND_TRIP_SECONDS = 0.05
"""A wait below this time counts as network latency, not as queuing."""

TOLERANCE_SECONDS = 0.2
"""A node lets a ticket holder wait even if the estimate exceeds the patience by this much."""

_KEPT_WINDOW_FRACTION = 1 / 40
"""The fraction of a window for which a grant may stay unused, which bounds the lost throughput."""

_MAX_KEPT_SECONDS = 2.5

_T = TypeVar("_T")
Steps: TypeAlias = Generator[PendingAcquire | Alarm, Any, _T]


class Seat(Protocol):
    """A semaphore permit of the worker, which an activity needs for its first call."""

    @property
    def is_scarce(self) -> bool:
        """Whether a job of the lane has given back a grant for lack of a seat, and still waits."""

    def try_take(self) -> bool:
        """Takes a seat if one is free. Returns whether the job now has a seat."""

    def force(self) -> None:
        """Takes a seat even if none is free."""

    def request(self, on_taken: Callable[[], object]) -> None:
        """Queues for a seat, and calls ``on_taken`` on success, in any thread."""

    def cancel(self, on_taken: Callable[[], object]) -> None:
        """Reverses :meth:`request`."""

    def miss_grant(self) -> None:
        """Records that the job has given back a grant for lack of a seat."""


class WaitPolicy(Protocol):
    """The part of the job that a wait uses."""

    seat: Seat | None
    keeps_arrival_order: bool
    brief_wait_seconds: float
    calls: int

    def has_open_call(self) -> bool:
        """Whether the job has a call that is neither granted nor deferred yet."""

    def capacity_lock(self) -> AbstractContextManager[object]:
        """Returns the lock under which the jobs of a worker claim waiting capacity."""

    def defer_after(self, member: LaneMember) -> float | None:
        """How long a request that is sent now may wait."""

    def forces_deferral(self, member: LaneMember) -> bool:
        """Whether the call must be deferred even if the limit has capacity."""

    def overtakes_backlog(self, member: LaneMember) -> bool:
        """Whether even a first call goes before the first calls of other jobs."""

    def on_wait(self, member: LaneMember) -> None:
        """Called before sending a request with a patience other than 0."""


class Wait:
    """The wait of one call. Any thread may call :meth:`interrupt` and :meth:`resend`."""

    def __init__(
        self,
        first: PendingAcquire,
        client: object,
        worker_lanes: WorkerLanes,
        member: LaneMember,
        job: WaitPolicy,
        *,
        may_defer: bool,
    ) -> None:
        self.pending = first
        """The last request."""
        self._is_deferral_forced = False
        self.is_deferred = False
        """Whether a node has deferred the last request."""
        self.has_own_niceness = False
        self.interruption: BaseException | None = None
        self.worker_lanes, self.member = worker_lanes, member
        self.cost = cost_of(first.message)
        self._first, self._job, self._may_defer = dataclasses.replace(first), job, may_defer
        self.client, self._ticket = client, first.message.ticket
        self._began_at = time.monotonic()
        bounds = (first.timeout_seconds, first.max_wait_seconds, first.defer_after_seconds)
        bound = min((it for it in bounds if it is not None), default=math.inf)
        self._force_at = self._began_at + bound / 2
        """From this time on, the call uses a grant without making an offer or waiting
        for a seat.
        """
        self._patience_ends_at = math.inf
        """When the call's patience ends. Resending the request does not extend the deadline."""
        self._requests = 0
        self._needs_ticket = may_defer and not member.ticket and job.overtakes_backlog(member)
        """Whether the next request only fetches a ticket, with which the call ranks as a later
        call.
        """
        self._cancelled_for_resend: PendingAcquire | None = None
        self._alarm = Alarm()

    @property
    def seconds(self) -> float:
        """The time since the call began to wait."""
        return time.monotonic() - self._began_at

    def interrupt(self, error: BaseException) -> None:
        """Ends the wait with an error. Only the first one counts."""
        self.interruption = self.interruption or error
        self.pending.answer.cancel()
        self._alarm.ring()

    def resend(self) -> None:
        """Cancels and resends the request, because the patience has changed or an offer is
        available.
        """
        # Resending without a ticket loses the queue position, which is better than an endless wait.
        if self._may_defer:
            self._cancelled_for_resend = pending = self.pending
            pending.answer.cancel()

    def steps(self) -> Steps[Slot]:
        """Waits for a slot whose call may start."""
        while True:
            slot = self._take_offer()
            if slot is None and (slot := (yield from self._send_request())) is not None:
                slot = yield from self._prepare_start(slot)
            if slot is not None:
                if not self._job.keeps_arrival_order:
                    self.member.ticket = self.member.ticket or slot.grant.ticket
                if self._requests != 1:
                    slot.waited = self.seconds
                return slot

    def _take_offer(self) -> Slot | None:
        member = self.member
        if member.has_begun and not self._first.has_chosen_id:
            with self.worker_lanes.lock():
                return member.lane.take(Taker(member, self.cost, self.client, self.resend))
        return None

    def _send_request(self) -> Steps[Slot | None]:
        """Sends one request. Returns ``None`` if another request must follow."""
        pending = self._next_request()
        self._raise_if_interrupted()
        try:
            with self._as_taker():
                slot: Slot = yield pending
        except (asyncio.CancelledError, concurrent.futures.CancelledError):
            self._raise_if_interrupted()
            if self._cancelled_for_resend is not pending or not pending.answer.done():
                raise
            return None
        except Unavailable:
            if not self._needs_ticket:
                raise
            self._needs_ticket = False
            return None
        except Deferred as error:
            if not (yield from self._should_resend(error)):
                raise
            self._ticket = error.ticket
            return None
        return slot

    @contextmanager
    def _as_taker(self) -> Iterator[None]:
        takers = self.member.lane.takers
        taker = Taker(self.member, self.cost, self.client, self.resend)
        if self.member.ticket and self._may_defer and not self._first.has_chosen_id:
            with self.worker_lanes.lock():
                takers.add(taker)
        try:
            yield
        finally:
            with self.worker_lanes.lock():
                takers.discard(taker)

    def _next_request(self) -> PendingAcquire:
        first, member, pending = self._first, self.member, self.pending
        if self._requests:
            request_id, attempt = new_ids()
            waited, message = self.seconds, v1.Acquire()
            message.CopyFrom(first.message)
            pending = dataclasses.replace(
                first,
                message=message,
                number=0,
                request_id=first.request_id if first.has_chosen_id else request_id,
                attempt=attempt,
                timeout_seconds=_remaining(first.timeout_seconds, waited),
                max_wait_seconds=_remaining(first.max_wait_seconds, waited),
                defer_after_seconds=_remaining(first.defer_after_seconds, waited),
                began_at=time.monotonic_ns(),
                answer=Answer(),
            )
        self._requests += 1
        self.is_deferred = False
        # Publish the request before reading the patience, so a concurrent `resend` is not missed.
        self.pending = pending
        pending.message.ticket = member.ticket or self._ticket
        pending.message.job_call = v1.JOB_CALL_LATER if member.ticket else v1.JOB_CALL_FIRST
        with self._job.capacity_lock():
            self._decide_patience(pending)
        return pending

    def _decide_patience(self, pending: PendingAcquire) -> None:
        """Sets a request's patience, and claims waiting capacity unless the patience is 0."""
        first, member = self._first, self.member
        if self._may_defer:
            self._is_deferral_forced = self._job.forces_deferral(member)
            pending.defer_after_seconds = (
                0.0 if self._is_deferral_forced or self._needs_ticket else self._patience()
            )
            if self._is_deferral_forced:
                pending.message.job_call = v1.JOB_CALL_LOOK
            timeout, patience = first.timeout_seconds or 0, pending.defer_after_seconds
            if self._job.brief_wait_seconds < timeout and (
                patience is None or patience > timeout / 2
            ):
                pending.timeout_seconds = None
        if pending.defer_after_seconds != 0:
            self.worker_lanes.count_as_waiting(member)
            self._job.on_wait(member)

    def _patience(self) -> float | None:
        seconds = self._job.defer_after(self.member)
        if seconds is None:
            return None
        now = time.monotonic()
        self._patience_ends_at = min(self._patience_ends_at, now + seconds)
        return max(self._patience_ends_at - now, 0.0)

    def _prepare_start(self, slot: Slot) -> Steps[Slot | None]:
        """Returns the slot once the call may start, or ``None`` if the slot was taken or given
        back.
        """
        if self._starts_immediately(slot):
            return slot
        self._ticket = self._ticket or slot.grant.ticket
        outcome = yield from self._offer_and_seat(slot)
        if outcome == "seated":
            return slot
        if outcome == "no seat":
            yield from self._await_seat()
        return None

    def _starts_immediately(self, slot: Slot) -> bool:
        member, seat = self.member, self._job.seat
        if time.monotonic() >= self._force_at:
            if seat:
                seat.force()
            return True
        # An immediate grant shows that the limit has spare capacity, so older jobs need no offer.
        may_offer = slot.waited >= ROUND_TRIP_SECONDS and member.lane.begun > member.has_begun
        if (may_offer and self._is_shareable(slot)) or self._must_give_back():
            return False
        return not seat or seat.try_take()

    def _must_give_back(self) -> bool:
        # A deferral may have become necessary during the wait. But if a fake has granted a poll,
        # the call proceeds, because the next poll would be granted too.
        return (
            self._may_defer
            and not self._is_deferral_forced
            and self._job.forces_deferral(self.member)
        )

    def _is_shareable(self, slot: Slot) -> bool:
        """Whether a grant may be offered. A grant for a caller-chosen id is tied to the id. A
        concurrency slot would be idle during the offer, and a concurrency limit already bounds the
        begun jobs.
        """
        is_bound = self._first.has_chosen_id or slot.grant.lease_nanos
        return isinstance(slot, SessionSlot) and not is_bound

    def _offer_and_seat(
        self, slot: Slot
    ) -> Steps[Literal["seated", "taken", "no seat", "unwanted"]]:
        """Keeps a grant unused while the offer to older jobs lasts, and until the job
        has a seat.
        """
        alarm, lane, seat = self._alarm, self.member.lane, self._job.seat
        until = min(time.monotonic() + self._kept_seconds(slot), self._force_at)
        offer = Offer(self.member, slot, self.cost, self.client, until, alarm.ring, "released")
        is_used = False
        try:
            if self._must_give_back():
                return "unwanted"
            if self._is_shareable(slot):
                offer.state = "reserved"
                with self.worker_lanes.lock():
                    lane.offer(offer)
            while True:
                alarm.set(until)
                self._raise_if_interrupted()
                now = time.monotonic()
                if seat and now >= self._force_at:
                    seat.force()
                with self.worker_lanes.lock():
                    if offer.state == "taken":
                        return "taken"
                    if now >= until or offer.state == "released":
                        if not seat or seat.try_take():
                            lane.withdraw(offer)
                            is_used = not slot.grant.is_stale
                            return "seated" if is_used else "unwanted"
                        if now >= until or seat.is_scarce:
                            return "no seat"
                        seat.request(alarm.ring)
                yield alarm
        finally:
            if seat:
                seat.cancel(alarm.ring)
            with self.worker_lanes.lock():
                lane.withdraw(offer)
            if not is_used and offer.state != "taken":
                slot.give_back()

    def _kept_seconds(self, slot: Slot) -> float:
        limits, remaining = all_limits(self._first.connection), slot.grant.remaining_nanos()
        windows = (it.window_seconds for it in limits if it.max_concurrent is None)
        part = (
            0 if slot.grant.lease_nanos else min(windows, default=math.inf) * _KEPT_WINDOW_FRACTION
        )
        fresh = math.inf if remaining is None else remaining / NANOS / 2
        return min(max(part, ROUND_TRIP_SECONDS), _MAX_KEPT_SECONDS, fresh)

    def _await_seat(self) -> Steps[None]:
        """Waits for a seat without a grant, for at most the job's patience."""
        if not (seat := self._job.seat):
            return
        self.worker_lanes.count_as_waiting(self.member)
        seconds = self._job.defer_after(self.member) if self._may_defer else None
        until = math.inf if seconds is None else time.monotonic() + seconds + ROUND_TRIP_SECONDS
        self._alarm.set(min(until, self._force_at))
        seat.request(self._alarm.ring)
        try:
            self._raise_if_interrupted()
            if not seat.try_take():
                seat.miss_grant()
                yield self._alarm
        finally:
            seat.cancel(self._alarm.ring)

    def _should_resend(self, error: Deferred) -> Steps[bool]:
        """Whether to resend a deferred request. The patience may have grown, because a parallel
        call has begun the job, or because the deferral has revealed a concurrency limit of 1.
        """
        if not self._may_defer:
            return False
        if self._needs_ticket:
            self._needs_ticket, self.member.ticket = False, error.ticket
            return True
        job, member, self.is_deferred = self._job, self.member, True
        member.is_serial |= error._max_concurrent == 1
        # A deferral needs no Raft commit, and so can overtake the grant of a parallel call.
        while job.has_open_call() and job.calls == 0:
            self._alarm.set(time.monotonic() + ROUND_TRIP_SECONDS)
            self._raise_if_interrupted()
            yield self._alarm
        if job.calls == 0 and (self._is_deferral_forced or not member.is_serial):
            return False
        self._patience_ends_at, seconds = math.inf, job.defer_after(member)
        needed = max(error.retry_after + self.seconds, self.pending.defer_after_seconds or 0)
        return seconds is None or seconds > needed

    def _raise_if_interrupted(self) -> None:
        if self.interruption is not None:
            raise self.interruption from None


def _remaining(seconds: float | None, waited: float) -> float | None:
    return seconds and max(seconds - waited, SHORTEST_SECONDS)


def run(steps: Steps[Slot], acquire: Callable[[PendingAcquire], Slot]) -> Slot:
    """Performs the steps of a wait in this thread."""
    try:
        step = next(steps)
        while True:
            try:
                result = None
                if isinstance(step, Alarm):
                    step.sleep()
                else:
                    result = acquire(step)
            except BaseException as error:
                step = steps.throw(error)
            else:
                step = steps.send(result)
    except StopIteration as end:
        slot: Slot = end.value
        return slot


async def run_async(steps: Steps[Slot], acquire: Callable[[PendingAcquire], Any]) -> Slot:
    """Same as :func:`run`, for asyncio."""
    try:
        step = next(steps)
        while True:
            try:
                result = await (step.sleep_async() if isinstance(step, Alarm) else acquire(step))
            except BaseException as error:
                step = steps.throw(error)
            else:
                step = steps.send(result)
    except StopIteration as end:
        slot: Slot = end.value
        return slot
