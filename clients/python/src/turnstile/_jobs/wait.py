"""The wait of one call of a job, which may take several requests.

```text
ask ──► grant ──► on offer ──► seat ──► call
 ▲        │          │ taken     │ none in time: the slot is given back
 └────────┴──────────┴───────────┘
```

A wait is a generator of steps, so that threads and tasks share it. Its caller sends each request
and sleeps on each alarm.

Promises: each further request has the place of the first. A call with a bound of its own waits for
its worker during at most half of that.
Must not: record a deferral, or know a framework.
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
from .lanes import Member, Offer, Taker, cost_of
from .room import Room

ROUND_TRIP_SECONDS = 0.05
"""A shorter wait is only the round trip to a node."""

TOLERANCE_SECONDS = 0.2
"""A node lets a holder wait that is this much too early."""

_KEPT_PART = 1 / 40
"""An unused grant is kept for this part of its window, which is what the limit can lose by it."""

_MAX_KEPT_SECONDS = 2.5

_T = TypeVar("_T")
Steps: TypeAlias = Generator[PendingAcquire | Alarm, Any, _T]


class Seat(Protocol):
    """The permission of an activity to make its first call."""

    @property
    def is_scarce(self) -> bool:
        """Whether a job before this one has missed a grant for want of a seat, and still waits."""

    def try_take(self) -> bool:
        """Takes it if it is free. Returns whether the job has it."""

    def force(self) -> None:
        """Takes it even if it is not free."""

    def request(self, on_taken: Callable[[], object]) -> None:
        """Calls ``on_taken`` in any thread as soon as the job has it."""

    def cancel(self, on_taken: Callable[[], object]) -> None:
        """Reverses :meth:`request`."""

    def miss_grant(self) -> None:
        """Notes that the job has given up a grant."""


class Policy(Protocol):
    """What a wait needs of its job."""

    seat: Seat | None
    is_plain: bool
    brief_seconds: float
    calls: int

    def has_open_call(self) -> bool:
        """Whether the job has a call that is neither granted nor deferred yet."""

    def deciding(self) -> AbstractContextManager[object]:
        """Excludes the other jobs of the worker from deciding whether they wait."""

    def defer_after(self, member: Member) -> float | None:
        """How long a request that is sent now may wait."""

    def holds_back(self, member: Member) -> bool:
        """Whether a call is deferred even if there is room."""

    def passes_backlog(self, member: Member) -> bool:
        """Whether even a first call goes before the first calls of other jobs."""

    def on_wait(self, member: Member) -> None:
        """Called when a request is sent that may wait."""


class Wait:
    """The wait of one call. Any thread may call :meth:`interrupt` and :meth:`reconsider`."""

    def __init__(
        self,
        first: PendingAcquire,
        client: object,
        room: Room,
        member: Member,
        job: Policy,
        *,
        may_defer: bool,
    ) -> None:
        self.pending = first
        """The last request."""
        self._is_held_back = False
        self.is_deferred = False
        """Whether a node has deferred the last request."""
        self.has_own_niceness = False
        self.interruption: BaseException | None = None
        self.room, self.member = room, member
        self.cost = cost_of(first.message)
        self._first, self._job, self._may_defer = dataclasses.replace(first), job, may_defer
        self.client, self._ticket = client, first.message.ticket
        self._began_at = time.monotonic()
        bounds = (first.timeout_seconds, first.max_wait_seconds, first.defer_after_seconds)
        bound = min((it for it in bounds if it is not None), default=math.inf)
        self._force_at = self._began_at + bound / 2
        """When the call goes on whatever other jobs do."""
        self._stays_until = math.inf
        """The end of its patience, which does not begin anew with a further request."""
        self._requests = 0
        self._needs_ticket = may_defer and not member.ticket and job.passes_backlog(member)
        """Whether the next request only asks for a ticket, to rank as a later call with that."""
        self._reconsidered: PendingAcquire | None = None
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

    def reconsider(self) -> None:
        """Sends the request again, because the job's patience has changed."""
        # Without a ticket, the next request loses the place of this one. An endless wait is worse.
        if self._may_defer:
            self._reconsidered = pending = self.pending
            pending.answer.cancel()

    def steps(self) -> Steps[Slot]:
        """Waits for a slot whose call may start."""
        while True:
            slot = self._take()
            if slot is None and (slot := (yield from self._ask())) is not None:
                slot = yield from self._clear(slot)
            if slot is not None:
                if not self._job.is_plain:
                    self.member.ticket = self.member.ticket or slot.grant.ticket
                if self._requests != 1:
                    slot.waited = self.seconds
                return slot

    def _take(self) -> Slot | None:
        member = self.member
        if member.has_begun and not self._first.has_chosen_id:
            with self.room.lock():
                return member.lane.take(Taker(member, self.cost, self.client, self.reconsider))
        return None

    def _ask(self) -> Steps[Slot | None]:
        """Sends one request. Returns ``None`` if another one must follow."""
        pending = self._next()
        self._check()
        try:
            with self._as_taker():
                slot: Slot = yield pending
        except (asyncio.CancelledError, concurrent.futures.CancelledError):
            self._check()
            if self._reconsidered is not pending or not pending.answer.done():
                raise
            return None
        except Unavailable:
            if not self._needs_ticket:
                raise
            self._needs_ticket = False
            return None
        except Deferred as error:
            if not (yield from self._asks_again(error)):
                raise
            self._ticket = error.ticket
            return None
        return slot

    @contextmanager
    def _as_taker(self) -> Iterator[None]:
        takers = self.member.lane.takers
        taker = Taker(self.member, self.cost, self.client, self.reconsider)
        if self.member.ticket and self._may_defer and not self._first.has_chosen_id:
            with self.room.lock():
                takers.add(taker)
        try:
            yield
        finally:
            with self.room.lock():
                takers.discard(taker)

    def _next(self) -> PendingAcquire:
        first, member, pending = self._first, self.member, self.pending
        if self._requests:
            request_id, attempt = new_ids()
            waited, message = self.seconds, v1.Acquire()
            message.CopyFrom(first.message)
            pending = dataclasses.replace(
                first,
                message=message,
                request_id=first.request_id if first.has_chosen_id else request_id,
                attempt=attempt,
                timeout_seconds=_less(first.timeout_seconds, waited),
                max_wait_seconds=_less(first.max_wait_seconds, waited),
                defer_after_seconds=_less(first.defer_after_seconds, waited),
                began_at=time.monotonic_ns(),
                answer=Answer(),
            )
        self._requests += 1
        self.is_deferred = False
        # Set before the patience is read, so that a concurrent change of that is not missed.
        self.pending = pending
        pending.message.ticket = member.ticket or self._ticket
        pending.message.job_call = v1.JOB_CALL_LATER if member.ticket else v1.JOB_CALL_FIRST
        with self._job.deciding():
            self._decide_patience(pending)
        return pending

    def _decide_patience(self, pending: PendingAcquire) -> None:
        """Sets how long a request may wait, and counts the job as waiting if it may."""
        first, member = self._first, self.member
        if self._may_defer:
            self._is_held_back = self._job.holds_back(member)
            pending.defer_after_seconds = (
                0.0 if self._is_held_back or self._needs_ticket else self._patience()
            )
            if self._is_held_back:
                pending.message.job_call = v1.JOB_CALL_LOOK
            timeout, patience = first.timeout_seconds or 0, pending.defer_after_seconds
            if self._job.brief_seconds < timeout and (patience is None or patience > timeout / 2):
                pending.timeout_seconds = None
        if pending.defer_after_seconds != 0:
            self.room.stay(member)
            self._job.on_wait(member)

    def _patience(self) -> float | None:
        seconds = self._job.defer_after(self.member)
        if seconds is None:
            return None
        now = time.monotonic()
        self._stays_until = min(self._stays_until, now + seconds)
        return max(self._stays_until - now, 0.0)

    def _clear(self, slot: Slot) -> Steps[Slot | None]:
        """Returns the slot once its call may start, or ``None`` if it is gone."""
        if self._goes_on_at_once(slot):
            return slot
        self._ticket = self._ticket or slot.grant.ticket
        outcome = yield from self._keep(slot)
        if outcome == "seated":
            return slot
        if outcome == "no seat":
            yield from self._await_seat()
        return None

    def _goes_on_at_once(self, slot: Slot) -> bool:
        member, seat = self.member, self._job.seat
        if time.monotonic() >= self._force_at:
            if seat:
                seat.force()
            return True
        # A grant that comes at once shows that the limit has room to spare.
        may_yield = slot.waited >= ROUND_TRIP_SECONDS and member.lane.begun > member.has_begun
        if (may_yield and self._is_shareable(slot)) or self._is_too_late():
            return False
        return not seat or seat.try_take()

    def _is_too_late(self) -> bool:
        # A former node grants a request that only looks, and the job can't be held back then.
        return self._may_defer and not self._is_held_back and self._job.holds_back(self.member)

    def _is_shareable(self, slot: Slot) -> bool:
        """A node remembers the grant of a chosen id. An unused place is lost time, and places bound
        the number of begun jobs by themselves.
        """
        is_bound = self._first.has_chosen_id or slot.grant.lease_nanos
        return isinstance(slot, SessionSlot) and not is_bound

    def _keep(self, slot: Slot) -> Steps[Literal["seated", "taken", "no seat", "unwanted"]]:
        """Keeps a grant while older jobs may take it, and until the job has a seat."""
        alarm, lane, seat = self._alarm, self.member.lane, self._job.seat
        until = min(time.monotonic() + self._kept_seconds(slot), self._force_at)
        offer = Offer(self.member, slot, self.cost, self.client, until, alarm.ring, "due")
        is_used = False
        try:
            if self._is_too_late():
                return "unwanted"
            if self._is_shareable(slot):
                offer.state = "kept"
                with self.room.lock():
                    lane.offer(offer)
            while True:
                alarm.set(until)
                self._check()
                now = time.monotonic()
                if seat and now >= self._force_at:
                    seat.force()
                with self.room.lock():
                    if offer.state == "taken":
                        return "taken"
                    if now >= until or offer.state == "due":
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
            with self.room.lock():
                lane.withdraw(offer)
            if not is_used and offer.state != "taken":
                slot.give_back()

    def _kept_seconds(self, slot: Slot) -> float:
        limits, remaining = all_limits(self._first.connection), slot.grant.remaining_nanos()
        windows = (it.window_seconds for it in limits if it.max_concurrent is None)
        part = 0 if slot.grant.lease_nanos else min(windows, default=math.inf) * _KEPT_PART
        fresh = math.inf if remaining is None else remaining / NANOS / 2
        return min(max(part, ROUND_TRIP_SECONDS), _MAX_KEPT_SECONDS, fresh)

    def _await_seat(self) -> Steps[None]:
        """Waits without a grant, but no longer than the job may."""
        if not (seat := self._job.seat):
            return
        self.room.stay(self.member)
        seconds = self._job.defer_after(self.member) if self._may_defer else None
        until = math.inf if seconds is None else time.monotonic() + seconds + ROUND_TRIP_SECONDS
        self._alarm.set(min(until, self._force_at))
        seat.request(self._alarm.ring)
        try:
            self._check()
            if not seat.try_take():
                seat.miss_grant()
                yield self._alarm
        finally:
            seat.cancel(self._alarm.ring)

    def _asks_again(self, error: Deferred) -> Steps[bool]:
        """Whether the call may wait after all, because of what has become known meanwhile."""
        if not self._may_defer:
            return False
        if self._needs_ticket:
            self._needs_ticket, self.member.ticket = False, error.ticket
            return True
        job, member, self.is_deferred = self._job, self.member, True
        member.is_serial |= error._max_concurrent == 1
        # A deferral needs no commit, so it overtakes the grant of a parallel call.
        while job.has_open_call() and job.calls == 0:
            self._alarm.set(time.monotonic() + ROUND_TRIP_SECONDS)
            self._check()
            yield self._alarm
        if job.calls == 0 and (self._is_held_back or not member.is_serial):
            return False
        self._stays_until, seconds = math.inf, job.defer_after(member)
        needed = max(error.retry_after + self.seconds, self.pending.defer_after_seconds or 0)
        return seconds is None or seconds > needed

    def _check(self) -> None:
        if self.interruption is not None:
            raise self.interruption from None


def _less(seconds: float | None, waited: float) -> float | None:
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
