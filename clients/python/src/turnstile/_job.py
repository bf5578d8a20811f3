"""The context in which an integration runs a job.

Every request of any client in this context gets the options of the job that its caller has left
out. An integration overrides :meth:`Job.defer_after` and :meth:`Job.waiting`, and then:

```text
try:
    with job.running():
        return function()
except Exception as error:
    if (deferral := job.deferral_of(error)) is None:
        raise
    # Run the job again after deferral.delay, with job.tickets.
```

Must not: know a framework, or be public.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import json
import random
import re
import weakref
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

from ._check import MAX_LABEL_BYTES
from ._pending import PendingAcquire
from ._scoping import JobScoping, combine
from .connection import Connection, ConnectionLike, ScopeLike
from .errors import BoundReached, Deferred, InvalidInput, NotNow, TurnstileError, Unavailable
from .permit import BasePermit, Slot

_EARLY_SECONDS = 1.0
"""A job returns this much before its turn, and waits the rest in the queue."""

_BLIND_RETRY_SECONDS = 2.0
"""A job without a place in the queue returns after this time, plus up to as much again."""

_MAX_CAUSES = 8
"""Bounds the search in a chain of causes, which may be a cycle."""

_TICKET = re.compile(r"[!-~]{1,128}")

P = TypeVar("P", bound=BasePermit)

_current: ContextVar[Job | None] = ContextVar("turnstile_job", default=None)


def current_job() -> Job | None:
    """The running job of the caller. A task that outlives its job has none."""
    job = _current.get()
    return job if job is not None and job.is_running else None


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


@dataclass(frozen=True, slots=True)
class Deferral:
    """The reason to run a job again later."""

    error: TurnstileError
    """The error of the request."""
    delay: float
    """The time after which the job should run again, in seconds. It is slightly before its turn."""


class Job:
    """One run of a job. Several threads and tasks may make requests in it concurrently."""

    def __init__(self, niceness: int | None = None, tickets: object = None) -> None:
        """``tickets`` are those of the former run, as stored. Other values are ignored."""
        self.niceness = niceness
        """Applies to requests that have no niceness in their arguments or their connection."""
        self.scoping: JobScoping | None = None
        """The tenant of requests that have none, and the scopes that follow their own."""
        self.label: str | None = None
        """The label of requests that have none: see :func:`to_label`."""
        self.tickets = _parse_tickets(tickets)
        """The newest ticket of each connection. An integration stores it as JSON between runs."""
        self.is_running = False
        self._deferrals: list[Deferral] = []
        self._waiting: set[_Request] = set()
        self._interruption: BaseException | None = None
        self._holders: weakref.WeakValueDictionary[int, BasePermit] = weakref.WeakValueDictionary()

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
        for _ in range(_MAX_CAUSES):
            if error is None:
                break
            for deferral in self._deferrals:
                if deferral.error is error:
                    return deferral
            members = getattr(error, "exceptions", None)
            if isinstance(members, tuple) and members:
                found = list(filter(None, map(self.deferral_of, members)))
                if len(found) == len(members):
                    return max(found, key=lambda deferral: deferral.delay)
            error = error.__cause__
        return None

    def interrupt(self, error: BaseException) -> None:
        """Makes waiting requests leave the queue and raise ``error``, and later requests too. Any
        thread may call this. Only the first error counts.
        """
        if self._interruption is None:
            self._interruption = error
        self.end_waits(self._interruption)

    def end_waits(self, error: BaseException) -> None:
        """Same as :meth:`interrupt`, but later requests are served."""
        for request in self._waiting.copy():
            request.interruption = request.interruption or error
            request.pending.answer.cancel()

    def acquire(
        self, create: partial[PendingAcquire], acquire: Callable[[PendingAcquire], Slot]
    ) -> Slot:
        """Waits for a slot by ``acquire``, the method of a client. ``create`` is
        :meth:`PendingAcquire.of` with the caller's arguments, its options as keywords.
        """
        while True:
            with self._request(create) as request:
                request.slot = acquire(request.pending)
            if request.slot is not None:
                return request.slot

    async def acquire_async(
        self, create: partial[PendingAcquire], acquire: Callable[[PendingAcquire], Awaitable[Slot]]
    ) -> Slot:
        """Same as :meth:`acquire`, for asyncio."""
        while True:
            with self._request(create) as request:
                request.slot = await acquire(request.pending)
            if request.slot is not None:
                return request.slot

    @contextmanager
    def _request(self, create: partial[PendingAcquire]) -> Iterator[_Request]:
        """Surrounds one request. It ends without a slot or an error if the node refuses the job's
        ticket, which is then dropped.
        """
        connection: Connection = create.args[0]
        key = json.dumps([connection.platform, connection.connection])
        options = {"niceness": niceness_for(connection, create.keywords.get("niceness"))}
        ticket = self.tickets.get(key) if create.keywords.get("ticket") is None else None
        defer_after = create.keywords.get("defer_after")
        if defer_after is None and create.keywords.get("max_wait") is None:
            defer_after = self.defer_after()
        added = {"ticket": ticket, "defer_after": defer_after}
        given = {name: value for name, value in added.items() if value is not None}
        request = _Request(create(**options, **given))
        try:
            with self.waiting(), self._interruptible(request):
                yield request
        except BaseException as error:
            if request.slot is not None:
                request.slot.give_back()
            if ticket is not None and isinstance(error, InvalidInput) and error.field == "ticket":
                if self.tickets.get(key) == ticket:
                    self.tickets.pop(key, None)
                return
            if isinstance(error, (NotNow, BoundReached, Unavailable)):
                self._note_deferral(key, error, defer_after or 0)
            raise

    @contextmanager
    def _interruptible(self, request: _Request) -> Iterator[None]:
        # Added before the check, so that a concurrent interruption is not missed.
        self._waiting.add(request)
        try:
            if self._interruption is not None:
                raise self._interruption
            try:
                yield
            except (asyncio.CancelledError, concurrent.futures.CancelledError):
                if request.interruption is None:
                    raise
            if request.interruption is not None:
                raise request.interruption from None
        finally:
            self._waiting.discard(request)

    def _note_deferral(
        self, key: str, error: NotNow | BoundReached | Unavailable, defer_after: float
    ) -> None:
        if isinstance(error, Deferred):
            self.tickets[key] = error.ticket
            delay = max(error.retry_after - min(_EARLY_SECONDS, defer_after / 2), 0)
        else:
            # Without the random part, all such jobs would return at the same moment.
            delay = max(error.retry_after, _BLIND_RETRY_SECONDS)
            delay += random.random() * _BLIND_RETRY_SECONDS
        self._deferrals.append(Deferral(error, delay))


@dataclass(slots=True, eq=False)
class _Request:
    """A waiting request of a job."""

    pending: PendingAcquire
    slot: Slot | None = None
    interruption: BaseException | None = None


def _parse_tickets(stored: object) -> dict[str, str]:
    items = stored.items() if isinstance(stored, Mapping) else ()
    return {
        key: ticket
        for key, ticket in items
        if isinstance(key, str) and isinstance(ticket, str) and _TICKET.fullmatch(ticket)
    }
