"""The context in which an integration runs a job.

Every request of any client in this context gets the options of the job that its caller has left
out. An integration overrides :meth:`Job.defer_after` and :meth:`Job.waiting`, and then:

```text
error = None
try:
    with job.running():
        job.look_again()
        result = function()
except Exception as raised:
    error = raised
if (deferral := job.reason_to_rerun(error)) is not None:
    # Run the job again after job.delay_of(deferral), with the result of job.hand_back.
```

Promises: an interruption that Turnstile imposes is on record, whatever the job's code does with
its error.

Must not: know a framework, or be public.
"""

from __future__ import annotations

import asyncio
import math
import time
import weakref
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from functools import partial
from typing import TypeVar

from .._base.time import monotonic
from .._check import MAX_LABEL_BYTES
from .._wire.pending import PendingAcquire
from ..connection import Connection, ConnectionLike, ScopeLike
from ..errors import Deferred
from ..permit import BasePermit, Slot
from .call import JobCall, key_of
from .deferrals import ECHO_SECONDS, Deferral, Deferrals, latest, related
from .handover import Handover, Look
from .lanes import LaneKey, Member
from .look import look, look_async
from .room import Probe, Room
from .scoping import JobScoping, combine
from .wait import TOLERANCE_SECONDS, Seat, Wait, run, run_async

P = TypeVar("P", bound=BasePermit)

_current: ContextVar[Job | None] = ContextVar("turnstile_job", default=None)


def current_job() -> Job | None:
    """The job of the caller. A task that outlives its job has none, unless the job was just handed
    back: see :meth:`Job.hand_back`.
    """
    job = _current.get()
    return job if job is not None and (job.is_running or job.refuses_calls()) else None


def dismiss_deferral(error: BaseException) -> bool:
    """Lets the running job complete although one of its calls was deferred.

    A job runs again after a deferral even if its code catches the error, because it has skipped a
    call. Dismiss the deferral if the job can do without that call. This is not needed for a call
    with its own ``max_wait`` or ``defer_after``. Each deferred call must be dismissed.

    :param error: the error of the call, or an error that it has caused.
    :returns: whether a deferral was dismissed; ``False`` for other errors, and outside a job.
    """
    job = current_job()
    return job is not None and isinstance(error, BaseException) and job.deferrals.dismiss(error)


def adopt(permit: P) -> P:
    """Makes the end of the running job end the hold of a permit, if nothing else will."""
    if permit._lease is not None and (job := current_job()) is not None:
        job._holders[id(permit)] = permit
    return permit


def niceness_for(connection: Connection, niceness: int | None) -> int | None:
    """The niceness of a call, or else that of the running job unless the connection has one. A
    connection with niceness 0 has none, because 0 is its default.
    """
    job = current_job()
    return niceness if job is None else job.niceness_for(connection, niceness)


def scoped(
    connection: ConnectionLike,
    scopes: Sequence[ScopeLike] | None = None,
    fairness_key: str | None = None,
    fairness_weight: int | None = None,
    label: str | None = None,
) -> Connection:
    """The connection of a call, with the scopes, the tenant and the label of the call and the
    running job.
    """
    checked, job = Connection.of(connection), current_job()
    of_job = None if job is None else job.scoping
    if label is None:
        label = job.label if job is not None and checked.label is None else checked.label
    is_plain = scopes is None and fairness_key is None and fairness_weight is None
    if is_plain and of_job is None and label is checked.label:
        return checked
    return combine(checked, scopes, fairness_key, fairness_weight, of_job, label)


def to_label(text: str) -> str:
    """Cuts the description of a job to a valid label."""
    encoded = text.encode(errors="replace")
    if len(encoded) <= MAX_LABEL_BYTES:
        return encoded.decode()
    return encoded[: MAX_LABEL_BYTES - len("…".encode())].decode(errors="ignore") + "…"


class Job:
    """One run of a job. Several threads and tasks may make requests in it concurrently."""

    def __init__(
        self, niceness: int | None = None, stored: object = None, room: Room | None = None
    ) -> None:
        """``stored`` is what :meth:`hand_back` returned in the former run. ``room`` is what the
        jobs of its worker share.
        """
        self.niceness = niceness
        """Applies to requests that have no niceness in their arguments or their connection."""
        self.scoping: JobScoping | None = None
        """The tenant of requests that have none, and the scopes that follow their own."""
        self.label: str | None = None
        """The label of requests that have none: see :func:`to_label`."""
        self.handover = Handover(stored)
        self.can_run_again = True
        """If not, no deferral is recorded or repeated, and its error is like any other."""
        self.interruption: BaseException | None = None
        """The first error other than a deferral by which the integration has ended a request."""
        self.is_running = False
        self.room = room or Room()
        self.seat: Seat | None = None
        """Bounds the jobs that have begun, in a worker that lends its slots."""
        self.is_plain = False
        """Whether later calls queue like first calls."""
        self.defers_eagerly = False
        self.brief_seconds = math.inf
        """A call waits for longer than this only to spare its job a deferral, which would have come
        before a longer timeout. So no such timeout applies, and a cancellation defers the job.
        """
        self.calls = 0
        """The number of requests that got their slot in this run."""
        self._members: dict[LaneKey, Member] = {}
        self.deferrals = Deferrals()
        self._waiting: set[Wait] = set()
        self._refusal: BaseException | None = None
        self._handed_back_at = -math.inf
        self._holders: weakref.WeakValueDictionary[int, BasePermit] = weakref.WeakValueDictionary()

    @property
    def tickets(self) -> dict[str, str]:
        """The newest ticket of each connection."""
        return self.handover.tickets

    @property
    def is_interrupted(self) -> bool:
        """Whether an imposed deferral or another interruption is on record."""
        return self.interruption is not None or bool(self.deferrals.imposed)

    def niceness_for(self, connection: Connection, niceness: int | None) -> int | None:
        """See :func:`niceness_for`."""
        return niceness if niceness is not None or connection.niceness else self.niceness

    def deciding(self) -> AbstractContextManager[object]:
        """Surrounds :meth:`defer_after` and :meth:`on_wait`, so that two jobs never both take the
        last waiting capacity of their worker.
        """
        return self.room.lock()

    def defer_after(self, member: Member) -> float | None:
        """How long a request that begins now may wait, in seconds; ``None`` means without end."""
        return None

    def holds_back(self, member: Member) -> bool:
        """Whether a call is deferred even if there is room."""
        return False

    def passes_backlog(self, member: Member) -> bool:
        """Whether even a first call goes before the first calls of other jobs."""
        return False

    def admit(self, member: Member) -> str | None:
        """Called before a first call. If the job must not begin now, returns the id of the lane in
        which the job queues instead.
        """
        return None

    def has_open_call(self) -> bool:
        """Whether the job has a call that is neither granted nor deferred yet."""
        return any(not wait.is_deferred for wait in self._waiting.copy())

    def on_wait(self, member: Member) -> None:
        """Called when a request is sent that may wait."""

    def waiting(self, wait: Wait) -> AbstractContextManager[object]:
        """Surrounds the wait of each request, in the caller's thread or task. It ends before the
        caller gets the slot. If it raises then, the slot is returned.
        """
        return nullcontext()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Makes this the job of the code in a ``with`` block, and of the tasks that it starts."""
        token = _current.set(self)
        self.is_running = True
        try:
            yield
        finally:
            self.is_running = False
            _current.reset(token)
            for member in tuple(self._members.values()):
                self.room.leave(member)
            self._end_holds()

    def _end_holds(self) -> None:
        # Frameworks keep the tracebacks of failed jobs, and with them the permits in their frames.
        for reference in self._holders.valuerefs():
            permit = reference()
            # A call that outlives the job ends its hold itself.
            if permit is not None and not (permit._is_in_block or permit._is_whole_call):
                permit.done()

    def deferral_of(self, error: BaseException | None) -> Deferral | None:
        """The deferral that made the job raise ``error``, or ``None`` if the job has failed.

        Causes count too, because the clients of platforms wrap the errors of their transport. So
        does a group of exceptions that are all deferrals.
        """
        return self.deferrals.find(error)

    def reason_to_rerun(self, error: BaseException | None) -> Deferral | None:
        """The deferral for which the job must run again: an imposed one, or the one that it has
        raised. ``error`` is what the job raised, or ``None`` if it returned.
        """
        found = [self.deferral_of(error), *self.deferrals.imposed.copy().values()]
        return latest(list(filter(None, found)))

    def keeps_progress(self, error: BaseException | None) -> bool:
        """Whether the progress that the job saved while it was interrupted counts.

        It does if the first interruption is what ended the job. Otherwise the job has swallowed
        it, and the progress may be past an item that was skipped.
        """
        imposed = self.deferrals.imposed.copy().values()
        first = next((deferral.error for deferral in imposed), self.interruption)
        return first is None or any(cause is first for cause in related(error))

    def look_again(self) -> None:
        """Raises a new deferral unless the job's turn is near, or only its code can find out."""
        if (found := self._probe()) is not None:
            self._judge(*found[:2], look(found[0], found[1].cost, found[2]))

    async def look_again_async(self) -> None:
        """Same as :meth:`look_again`, for asyncio."""
        if (found := self._probe()) is not None:
            self._judge(*found[:2], await look_async(found[0], found[1].cost, found[2]))

    def _probe(self) -> tuple[Probe, Look, str] | None:
        stored = self.handover.look
        probe = stored and self.room.probe_of(stored.lane)
        if not stored or not probe or not self.can_run_again:
            return None
        ticket = self.tickets.get(key_of(probe.connection))
        is_patient = self.defer_after(self.member_of(probe.lane.key)[1]) is None
        return None if ticket is None or is_patient else (probe, stored, ticket)

    def _judge(self, probe: Probe, stored: Look, error: Deferred | None) -> None:
        if error is None:
            return
        key, (_, member) = key_of(probe.connection), self.member_of(probe.lane.key)
        self.tickets[key] = error.ticket
        member.is_concurrent |= error._max_concurrent > 0
        patience = self.defer_after(member) if stored.patience is None else stored.patience
        if patience is None or error.retry_after <= patience + TOLERANCE_SECONDS:
            return
        self.deferrals.note(Deferral.of(error, patience, stored), key)
        raise error

    def delay_of(self, deferral: Deferral) -> float:
        """The time from now until the job should run again."""
        return max(deferral.delay - deferral.age, 0)

    def hand_back(self, deferral: Deferral | None = None) -> dict[str, object]:
        """Ends this run in favour of another, and returns the JSON object to store for that one.

        Threads and tasks of this run may still be alive. Their waits end, and their later requests
        fail, because the next run repeats them. The refusal is bounded like an echo, because such
        a task may also serve other jobs.
        """
        self._handed_back_at = monotonic()
        self.end_waits(asyncio.CancelledError("the job runs again"), is_imposed=False)
        handover = self.handover
        handover.next_stays |= handover.stays and self.calls == 0
        handover.look = None if deferral is None else deferral.look
        return handover.to_json()

    def record(self, error: BaseException) -> None:
        """Records an error of the framework that has ended a wait, such as a time limit."""
        if self.interruption is None:
            self.interruption = error

    def interrupt(self, error: BaseException) -> None:
        """Makes waiting requests leave the queue and raise ``error``, and later requests too. Any
        thread may call this. Only the first error counts.
        """
        if self._refusal is None:
            self._refusal = error
        self.end_waits(self._refusal)

    def end_waits(self, error: BaseException, *, is_imposed: bool = True) -> None:
        """Same as :meth:`interrupt`, but later requests are served. The error is recorded if it is
        imposed and ends a wait.
        """
        for wait in self._waiting.copy():
            if is_imposed:
                self.record(error)
            wait.interrupt(error)

    def reconsider(self) -> None:
        """Lets the waiting calls ask again, because :meth:`defer_after` has changed. Any thread may
        call this.
        """
        for wait in self._waiting.copy():
            wait.reconsider()

    def acquire(
        self, create: partial[PendingAcquire], acquire: Callable[[PendingAcquire], Slot]
    ) -> Slot:
        """Waits for a slot by ``acquire``, the method of a client. ``create`` is
        :meth:`PendingAcquire.of` with the caller's arguments, its options as keywords.
        """
        while True:
            call = JobCall(self, create, acquire)
            if (error := call.refusal()) is not None:
                # A loop of retries must let other threads run.
                time.sleep(0)
                raise error
            if (held := call.hold_back()) is not None:
                call.defer(look(*held))
            with call.sending() as wait:
                call.slot = run(wait.steps(), acquire) if wait else acquire(call.pending)
            if call.slot is not None:
                return call.slot

    async def acquire_async(
        self, create: partial[PendingAcquire], acquire: Callable[[PendingAcquire], Awaitable[Slot]]
    ) -> Slot:
        """Same as :meth:`acquire`, for asyncio."""
        while True:
            call = JobCall(self, create, acquire)
            if (error := call.refusal()) is not None:
                await asyncio.sleep(0)
                raise error
            if (held := call.hold_back()) is not None:
                call.defer(await look_async(*held))
            with call.sending() as wait:
                answer = run_async(wait.steps(), acquire) if wait else acquire(call.pending)
                call.slot = await answer
            if call.slot is not None:
                return call.slot

    def refuses_calls(self) -> bool:
        """Whether it was handed back a moment ago."""
        return monotonic() - self._handed_back_at < ECHO_SECONDS

    def member_of(self, key: LaneKey) -> tuple[Room, Member]:
        """Its membership in a lane, and the room of that."""
        if not self.is_running:
            # Code that outlives its job does not count against the worker.
            return (room := Room()), room.join(key)
        with self.room.lock():
            member = self._members.get(key) or self._members.setdefault(key, self.room.join(key))
        return self.room, member

    @contextmanager
    def interruptible(self, wait: Wait) -> Iterator[None]:
        """Lets :meth:`interrupt` end a wait, and counts it in its room."""
        # Added before the check, so that a concurrent interruption is not missed.
        self._waiting.add(wait)
        wait.room.ask(wait.member)
        try:
            if self._refusal is not None:
                self.record(self._refusal)
                raise self._refusal
            yield
            if wait.interruption is not None:
                raise wait.interruption from None
            # Counted while the call is still open, so that a parallel call sees one of the two.
            with wait.room.lock():
                self.calls += 1
        finally:
            wait.room.end_wait(wait.member)
            self._waiting.discard(wait)
