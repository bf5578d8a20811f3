"""The context in which an integration runs a job.

:mod:`turnstile._jobs` has the overview and the terms. An integration overrides
:meth:`Job.defer_after` and :meth:`Job.waiting`, and then runs user code as follows:

```text
error = None
try:
    with job.running():
        job.poll_before_run()
        result = function()
except Exception as raised:
    error = raised
if (deferral := job.reason_to_rerun(error)) is not None:
    # Run the job again after job.delay_of(deferral), with the result of job.hand_back.
```

Promises: an interruption that Turnstile imposes stays recorded, even if user code catches the
error.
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
from .handover import Handover
from .lanes import LaneKey, LaneMember
from .poll import Poll, send_poll, send_poll_async
from .scoping import JobScoping, combine
from .wait import TOLERANCE_SECONDS, Seat, Wait, run, run_async
from .worker_lanes import Membership, WorkerLanes

P = TypeVar("P", bound=BasePermit)

_current: ContextVar[Job | None] = ContextVar("turnstile_job", default=None)


def current_job() -> Job | None:
    """Returns the caller's job. Background work that outlives a run has no job, except for a short
    time after the job was handed back.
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
    """Ends the permit's hold when the running job ends, unless the hold has ended before."""
    if permit._lease is not None and (job := current_job()) is not None:
        job._holders[id(permit)] = permit
    return permit


def niceness_for(connection: Connection, niceness: int | None) -> int | None:
    """Returns the call's niceness, or else the running job's unless the connection has a niceness.
    A connection's niceness of 0 counts as unset, because 0 is the default.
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
    has_no_options = scopes is None and fairness_key is None and fairness_weight is None
    if has_no_options and of_job is None and label is checked.label:
        return checked
    return combine(checked, scopes, fairness_key, fairness_weight, of_job, label)


def to_label(text: str) -> str:
    """Cuts the description of a job to a valid label."""
    encoded = text.encode(errors="replace")
    if len(encoded) <= MAX_LABEL_BYTES:
        return encoded.decode()
    return encoded[: MAX_LABEL_BYTES - len("…".encode())].decode(errors="ignore") + "…"


class Job:
    """One run of a job. Several threads and tasks may make requests in a run concurrently."""

    def __init__(
        self,
        niceness: int | None = None,
        stored: object = None,
        worker_lanes: WorkerLanes | None = None,
    ) -> None:
        """``stored`` is the result of :meth:`hand_back` in the previous run. All jobs of a worker
        share ``worker_lanes``.
        """
        self.niceness = niceness
        """The default for requests where neither the call nor the connection sets a niceness."""
        self.scoping: JobScoping | None = None
        """The default tenant of requests, and the scopes to append to each request's scopes."""
        self.label: str | None = None
        """The label of requests that have none: see :func:`to_label`."""
        self.handover = Handover(stored)
        self.can_run_again = True
        """If false, deferrals are neither recorded nor echoed, and act as ordinary errors."""
        self.interruption: BaseException | None = None
        """The first error other than a deferral by which the integration has ended a request."""
        self.is_running = False
        self.worker_lanes = worker_lanes or WorkerLanes()
        self.seat: Seat | None = None
        """The admission permit for the first call. Set only if the worker lends worker slots."""
        self.keeps_arrival_order = False
        """Whether later calls queue by arrival, instead of going ahead of other jobs'
        first calls.
        """
        self.defers_eagerly = False
        """Whether the user accepts repeated and reordered calls, to free worker slots."""
        self.brief_wait_seconds = math.inf
        """A call waits longer than this time only to avoid a deferral. The deferral would have come
        before any longer timeout, so such a timeout is suspended, and a cancellation during the
        extended wait defers the job.
        """
        self.calls = 0
        """The number of requests granted in this run."""
        self._members: dict[LaneKey, LaneMember] = {}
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

    def capacity_lock(self) -> AbstractContextManager[object]:
        """Returns the lock to hold around :meth:`defer_after` and :meth:`on_wait`, so that two jobs
        never both take the worker's last waiting capacity.
        """
        return self.worker_lanes.lock()

    def defer_after(self, member: LaneMember) -> float | None:
        """Returns the patience of a request sent now, in seconds. ``None`` means unbounded."""
        return None

    def forces_deferral(self, member: LaneMember) -> bool:
        """Whether a call must be deferred even if the limit has capacity."""
        return False

    def overtakes_backlog(self, member: LaneMember) -> bool:
        """Whether even a first call goes before the first calls of other jobs."""
        return False

    def admit(self, member: LaneMember) -> str | None:
        """Called before a first call. If the job must not begin now, returns the id of the lane in
        which the job queues instead.
        """
        return None

    def has_open_call(self) -> bool:
        """Whether the job has a call that is neither granted nor deferred yet."""
        return any(not wait.is_deferred for wait in self._waiting.copy())

    def on_wait(self, member: LaneMember) -> None:
        """Called before sending a request with a patience other than 0."""

    def waiting(self, wait: Wait) -> AbstractContextManager[object]:
        """Surrounds the wait of each request, in the caller's thread or task. The context exits
        before the caller gets the slot. If the exit raises an error, the slot is given back.
        """
        return nullcontext()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Sets the current job for a ``with`` block, and for tasks started in the block."""
        token = _current.set(self)
        self.is_running = True
        try:
            yield
        finally:
            self.is_running = False
            _current.reset(token)
            for member in tuple(self._members.values()):
                self.worker_lanes.leave(member)
            self._end_holds()

    def _end_holds(self) -> None:
        # Garbage collection is not enough: frameworks keep the tracebacks of failed jobs, whose
        # frames refer to the permits.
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
        """Returns the deferral for which the job must run again, whether imposed or raised by the
        job. ``error`` is the job's exception, or ``None`` if the job returned.
        """
        found = [self.deferral_of(error), *self.deferrals.imposed.copy().values()]
        return latest(list(filter(None, found)))

    def keeps_progress(self, error: BaseException | None) -> bool:
        """Whether progress saved after an interruption is safe to keep.

        The progress is safe if the first interruption ended the job. Otherwise user code has
        swallowed the interruption, and may have saved progress past a skipped item.
        """
        imposed = self.deferrals.imposed.copy().values()
        first = next((deferral.error for deferral in imposed), self.interruption)
        return first is None or any(cause is first for cause in related(error))

    def poll_before_run(self) -> None:
        """Polls before user code runs, and raises a new deferral if the job's turn is still far
        away. Does nothing if the worker cannot poll, for example without a template for the lane.
        """
        if (poll := self._initial_poll()) is not None:
            self._defer_if_early(poll, send_poll(poll))

    async def poll_before_run_async(self) -> None:
        """Same as :meth:`poll_before_run`, for asyncio."""
        if (poll := self._initial_poll()) is not None:
            self._defer_if_early(poll, await send_poll_async(poll))

    def _initial_poll(self) -> Poll | None:
        stored = self.handover.poll_target
        template = stored and self.worker_lanes.template_of(stored.lane)
        if not stored or not template or not self.can_run_again:
            return None
        ticket = self.tickets.get(key_of(template.connection))
        never_defers = self.defer_after(self.member_of(template.lane.key).member) is None
        return None if ticket is None or never_defers else Poll(template, stored, ticket)

    def _defer_if_early(self, poll: Poll, error: Deferred | None) -> None:
        if error is None:
            return
        key, stored = key_of(poll.template.connection), poll.target
        member = self.member_of(poll.template.lane.key).member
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
        """Ends this run, and returns the JSON handover to store for the next run.

        Threads and tasks of this run may still be alive. Waiting requests end and new requests
        fail, because the next run repeats the calls. New requests fail only for ``ECHO_SECONDS``,
        because a surviving task may also serve other jobs.
        """
        self._handed_back_at = monotonic()
        self.end_waits(asyncio.CancelledError("the job runs again"), is_imposed=False)
        handover = self.handover
        handover.next_must_wait |= handover.must_wait and self.calls == 0
        handover.poll_target = None if deferral is None else deferral.poll_target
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
        """Same as :meth:`interrupt`, but later requests are served. With ``is_imposed``, the error
        is recorded if any call was waiting.
        """
        for wait in self._waiting.copy():
            if is_imposed:
                self.record(error)
            wait.interrupt(error)

    def resend(self) -> None:
        """Resends the waiting requests, because the job's patience has changed. Thread-safe."""
        for wait in self._waiting.copy():
            wait.resend()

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
            if (poll := call.check_admission()) is not None:
                call.defer(poll, send_poll(poll))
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
            if (poll := call.check_admission()) is not None:
                call.defer(poll, await send_poll_async(poll))
            with call.sending() as wait:
                answer = run_async(wait.steps(), acquire) if wait else acquire(call.pending)
                call.slot = await answer
            if call.slot is not None:
                return call.slot

    def refuses_calls(self) -> bool:
        """Whether the job was handed back within the last ``ECHO_SECONDS``."""
        return monotonic() - self._handed_back_at < ECHO_SECONDS

    def member_of(self, key: LaneKey) -> Membership:
        """Returns the run's membership in a lane, and joins the lane on first use."""
        if not self.is_running:
            # Code that outlives the job gets separate lanes, and so uses no waiting capacity.
            separate = WorkerLanes()
            return Membership(separate, separate.join(key))
        with self.worker_lanes.lock():
            member = self._members.get(key) or self._members.setdefault(
                key, self.worker_lanes.join(key)
            )
        return Membership(self.worker_lanes, member)

    @contextmanager
    def interruptible(self, wait: Wait) -> Iterator[None]:
        """Registers a wait with the worker's lanes, and lets :meth:`interrupt` end the wait."""
        # Added before the check, so that a concurrent interruption is not missed.
        self._waiting.add(wait)
        wait.worker_lanes.begin_wait(wait.member)
        try:
            if self._refusal is not None:
                self.record(self._refusal)
                raise self._refusal
            yield
            if wait.interruption is not None:
                raise wait.interruption from None
            # Count the grant before closing the call, so that a parallel call always sees either an
            # open call or a begun job.
            with wait.worker_lanes.lock():
                self.calls += 1
        finally:
            wait.worker_lanes.end_wait(wait.member)
            self._waiting.discard(wait)
