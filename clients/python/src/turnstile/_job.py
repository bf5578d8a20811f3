"""The context in which an integration runs a job.

Every request of any client in this context gets the options of the job that its caller has left
out. An integration overrides :meth:`Job.defer_after` and :meth:`Job.waiting`, and then:

```text
error = None
try:
    with job.running():
        result = function()
except Exception as raised:
    error = raised
if (deferral := job.reason_to_rerun(error)) is not None:
    # Run the job again after deferral.delay, and give it job.hand_back().
```

Promises: an interruption that Turnstile imposes is on record, whatever the job's code does with
its error.

Must not: know a framework, or be public.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import json
import math
import time
import weakref
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

from ._check import MAX_LABEL_BYTES
from ._deferrals import ECHO_SECONDS, Deferral, DeferralError, Deferrals, latest, related
from ._handover import Handover
from ._pending import PendingAcquire
from ._scoping import JobScoping, combine
from .connection import Connection, ConnectionLike, ScopeLike
from .errors import Closed, Deferred, InvalidInput
from .permit import BasePermit, Slot

P = TypeVar("P", bound=BasePermit)

_current: ContextVar[Job | None] = ContextVar("turnstile_job", default=None)


def current_job() -> Job | None:
    """The job of the caller. A task that outlives its job has none, unless the job was just handed
    back: see :meth:`Job.hand_back`.
    """
    job = _current.get()
    return job if job is not None and (job.is_running or job._refuses_calls()) else None


def dismiss_deferral(error: BaseException) -> bool:
    """Lets the running job complete although one of its calls was deferred.

    A job runs again after a deferral even if its code catches the error, because it has skipped a
    call. Dismiss the deferral if the job can do without that call. This is not needed for a call
    with its own ``max_wait`` or ``defer_after``. Each deferred call must be dismissed.

    :param error: the error of the call, or an error that it has caused.
    :returns: whether a deferral was dismissed; ``False`` for other errors, and outside a job.
    """
    job = current_job()
    return job is not None and isinstance(error, BaseException) and job._deferrals.dismiss(error)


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
    if job is None or niceness is not None or connection.niceness:
        return niceness
    return job.niceness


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

    def __init__(self, niceness: int | None = None, stored: object = None) -> None:
        """``stored`` is what :meth:`hand_back` returned in the former run."""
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
        self._deferrals = Deferrals()
        self._waiting: set[_Request] = set()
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
        return self.interruption is not None or bool(self._deferrals.imposed)

    def defer_after(self) -> float | None:
        """How long a request that begins now may wait, in seconds; ``None`` means without end."""
        return None

    def waiting(self) -> AbstractContextManager[object]:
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
        return self._deferrals.find(error)

    def reason_to_rerun(self, error: BaseException | None) -> Deferral | None:
        """The deferral for which the job must run again: an imposed one, or the one that it has
        raised. ``error`` is what the job raised, or ``None`` if it returned.
        """
        found = [self.deferral_of(error), *self._deferrals.imposed.copy().values()]
        return latest(list(filter(None, found)))

    def keeps_progress(self, error: BaseException | None) -> bool:
        """Whether the progress that the job saved while it was interrupted counts.

        It does if the first interruption is what ended the job. Otherwise the job has swallowed
        it, and the progress may be past an item that was skipped.
        """
        imposed = self._deferrals.imposed.copy().values()
        first = next((deferral.error for deferral in imposed), self.interruption)
        return first is None or any(cause is first for cause in related(error))

    def hand_back(self) -> dict[str, object]:
        """Ends this run in favour of another, and returns the JSON object to store for that one.

        Threads and tasks of this run may still be alive. Their waits end, and their later requests
        fail, because the next run repeats them. The refusal is bounded like an echo, because such
        a task may also serve other jobs.
        """
        self._handed_back_at = time.monotonic()
        self.end_waits(asyncio.CancelledError("the job runs again"), is_imposed=False)
        return self.handover.to_json()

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
        for request in self._waiting.copy():
            if is_imposed:
                self.record(error)
            request.interruption = request.interruption or error
            request.pending.answer.cancel()

    def acquire(
        self, create: partial[PendingAcquire], acquire: Callable[[PendingAcquire], Slot]
    ) -> Slot:
        """Waits for a slot by ``acquire``, the method of a client. ``create`` is
        :meth:`PendingAcquire.of` with the caller's arguments, its options as keywords.
        """
        while True:
            request = self._prepare(create)
            if (error := self._refusal_of(request)) is not None:
                # A loop of retries must let other threads run.
                time.sleep(0)
                raise error
            with self._sending(request):
                request.slot = acquire(request.pending)
            if request.slot is not None:
                return request.slot

    async def acquire_async(
        self, create: partial[PendingAcquire], acquire: Callable[[PendingAcquire], Awaitable[Slot]]
    ) -> Slot:
        """Same as :meth:`acquire`, for asyncio."""
        while True:
            request = self._prepare(create)
            if (error := self._refusal_of(request)) is not None:
                await asyncio.sleep(0)
                raise error
            with self._sending(request):
                request.slot = await acquire(request.pending)
            if request.slot is not None:
                return request.slot

    def _prepare(self, create: partial[PendingAcquire]) -> _Request:
        """Adds the options of the job to those of the caller."""
        connection: Connection = create.args[0]
        given = create.keywords
        key = json.dumps([connection.platform, connection.connection])
        is_try = bool(given.get("is_try"))
        has_bound = is_try or any(given.get(it) is not None for it in ("defer_after", "max_wait"))
        ticket = None if is_try or given.get("ticket") is not None else self.tickets.get(key)
        # A call after the echo of a deferral waits, so that endless retries come to an end.
        may_defer = not has_bound and key not in self._deferrals.imposed
        added = {
            "niceness": niceness_for(connection, given.get("niceness")),
            "ticket": ticket,
            "defer_after": self.defer_after() if may_defer else None,
        }
        pending = create(**{name: value for name, value in added.items() if value is not None})
        request = _Request(pending, key, ticket, has_bound)
        if pending.has_chosen_id:
            request.chosen_id = pending.request_id
            pending.request_id = self.handover.id_to_send(key, pending.request_id)
        return request

    def _refusal_of(self, request: _Request) -> BaseException | None:
        """The error of a request that must not reach a node, because the next run repeats it."""
        if self._refuses_calls():
            return self._deferrals.echo(request.key) or Closed(
                "this run of the job has ended, and the next run repeats the call"
            )
        if request.pending.is_try or request.key not in self._deferrals.imposed:
            return None
        if (echo := self._deferrals.echo(request.key)) is None:
            self.handover.next_stays = True
        return echo

    def _refuses_calls(self) -> bool:
        return time.monotonic() - self._handed_back_at < ECHO_SECONDS

    @contextmanager
    def _sending(self, request: _Request) -> Iterator[None]:
        """Surrounds one request. It ends without a slot or an error if the node refuses the job's
        ticket, which is then dropped.
        """
        key, ticket = request.key, request.ticket
        try:
            if request.pending.is_try:
                yield
            else:
                with self.waiting(), self._interruptible(request):
                    yield
        except BaseException as error:
            if request.slot is not None:
                request.slot.give_back()
            if ticket is not None and isinstance(error, InvalidInput) and error.field == "ticket":
                if self.tickets.get(key) == ticket:
                    self.tickets.pop(key, None)
                return
            if isinstance(error, Closed) and not request.pending.is_try:
                # A process that shuts down may close its client before its jobs have ended.
                self.record(error)
            if isinstance(error, DeferralError) and not request.pending.is_try:
                if isinstance(error, Deferred):
                    self.tickets[key] = error.ticket
                is_imposed = self.can_run_again and not request.has_bound
                defer_after = request.pending.defer_after_seconds or 0
                self._deferrals.note(error, defer_after, key if is_imposed else None)
            raise
        if request.chosen_id is not None and request.slot is not None:
            self.handover.note_grant(key, request.chosen_id)
            request.slot.request_id = request.chosen_id

    @contextmanager
    def _interruptible(self, request: _Request) -> Iterator[None]:
        # Added before the check, so that a concurrent interruption is not missed.
        self._waiting.add(request)
        try:
            if self._refusal is not None:
                self.record(self._refusal)
                raise self._refusal
            try:
                yield
            except (asyncio.CancelledError, concurrent.futures.CancelledError):
                if request.interruption is None:
                    raise
            if request.interruption is not None:
                raise request.interruption from None
        finally:
            self._waiting.discard(request)


@dataclass(slots=True, eq=False)
class _Request:
    """A request of a job."""

    pending: PendingAcquire
    key: str
    """Names the connection."""
    ticket: str | None
    """The ticket that the job has added."""
    has_bound: bool
    """Whether the caller has bounded the wait, and so expects a deferral."""
    chosen_id: str | None = None
    slot: Slot | None = None
    interruption: BaseException | None = None
