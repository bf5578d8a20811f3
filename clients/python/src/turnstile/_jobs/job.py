"""One run of a job's code. :mod:`turnstile._jobs.door` decides when that code begins.

Promises: a job's calls are plain requests with the job's defaults. They fail only as they would
outside a job, or with the job system's own cancellation.
"""

from __future__ import annotations

import weakref
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple

from .._base import time
from .._check import MAX_LABEL_BYTES
from .._process import SessionHandle
from .._wire.pending import PendingAcquire
from ..connection import Connection, ConnectionLike, ScopeLike
from ..errors import Deferred
from ..permit import Slot
from .handover import Handover, key_of
from .scoping import JobScoping, combine
from .turn import is_bad_ticket

_EARLY_SECONDS = 1.0
"""A deferred job returns this much before its turn, and waits the rest in the queue."""

_MAX_CAUSES = 8
"""Bounds the search in a chain of causes, which may be a cycle."""

_current: ContextVar[Job | None] = ContextVar("turnstile_job", default=None)

_due_times: weakref.WeakKeyDictionary[Deferred, float] = weakref.WeakKeyDictionary()
"""When each deferred call is due. Global, because jobs can share a future, as for a token."""


class Absence(NamedTuple):
    """A job goes back to its job system, with the ``to_json()`` of its handover."""

    seconds: float
    deferral: Deferred | None = None
    """The error of a call with its own ``defer_after``. ``None`` if the code has not begun."""


@dataclass(slots=True, eq=False)
class Call:
    """A request of a job's code."""

    pending: PendingAcquire
    client: SessionHandle | None
    """``None`` for a fake."""
    has_own_niceness: bool
    slot: Slot | None = None
    cancellation: BaseException | None = None


def current_job() -> Job | None:
    """Returns the caller's job. Background work that outlives a run has none."""
    job = _current.get()
    return job if job is not None and job.is_running else None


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
        *,
        scoping: JobScoping | None = None,
        label: str | None = None,
    ) -> None:
        """``stored`` is the handover of the previous run, as JSON."""
        self.niceness = niceness
        """The default for requests where neither the call nor the connection sets a niceness."""
        self.scoping = scoping
        """The default tenant of requests, and the scopes to append to each request's scopes."""
        self.label = None if label is None else to_label(label)
        """The label of requests that have none."""
        self.handover = Handover(stored)
        self.wait_listeners: list[Callable[[Call], AbstractContextManager[object]]] = []
        """Each surrounds the wait of each call, in the caller's thread or task. A try has none."""
        self.is_running = False
        self.is_cancelled = False
        self._calls: set[Call] = set()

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

    def cancel(self, error: BaseException) -> None:
        """Makes the waiting calls raise ``error``, and lets a job at the door begin. Later calls
        are served, so that the job can clean up. Any thread may call this.
        """
        self.is_cancelled = True
        for call in self._calls.copy():
            call.cancellation = error
            call.pending.answer.cancel()

    def with_defaults(self, connection: Connection) -> Connection:
        """The connection as a call of this job would send it."""
        label = self.label if connection.label is None else connection.label
        combined = combine(connection, None, None, None, self.scoping, label)
        if connection.has_niceness or self.niceness is None:
            return combined
        return replace(combined, niceness=self.niceness)

    def absence_after(self, error: BaseException | None) -> Absence | None:
        """Returns when to run again, if a call's own ``defer_after`` has caused the error."""
        if (deferral := _deferral_in(error)) is None:
            return None
        return Absence(max(_due_times[deferral] - time.monotonic(), 0), deferral)

    def acquire(
        self,
        create: partial[PendingAcquire],
        acquire: Callable[[PendingAcquire], Slot],
        client: SessionHandle | None,
    ) -> Slot:
        """Waits for a slot by ``acquire``, the method of a client. ``create`` is
        :meth:`PendingAcquire.of` with the caller's arguments, its options as keywords.
        """
        while True:
            with self._calling(create, client) as call:
                call.slot = acquire(call.pending)
            if call.slot is not None:
                return call.slot

    async def acquire_async(
        self,
        create: partial[PendingAcquire],
        acquire: Callable[[PendingAcquire], Awaitable[Slot]],
        client: SessionHandle | None,
    ) -> Slot:
        """Same as :meth:`acquire`, for asyncio."""
        while True:
            with self._calling(create, client) as call:
                call.slot = await acquire(call.pending)
            if call.slot is not None:
                return call.slot

    @contextmanager
    def _calling(
        self, create: partial[PendingAcquire], client: SessionHandle | None
    ) -> Iterator[Call]:
        """The ``with`` block must set the call's slot. If a node refuses the job's stored ticket,
        the ticket is dropped and the error is suppressed, so that the caller can try again.
        """
        pending, key, handover = create(), key_of(create.args[0]), self.handover
        has_niceness = create.keywords["niceness"] is not None or pending.connection.has_niceness
        if not has_niceness and self.niceness is not None:
            pending.message.niceness = self.niceness
        stored = None if pending.is_try or pending.message.ticket else handover.tickets.get(key)
        if stored is not None:
            pending.message.ticket = stored
        chosen_id = pending.request_id if pending.has_chosen_id else None
        if chosen_id is not None:
            pending.request_id = handover.id_to_send(key, chosen_id)
        call = Call(pending, client, has_niceness)
        try:
            with self._waiting(call):
                yield call
        except Deferred as error:
            # The job must not return so early that the call is deferred again.
            early = min(_EARLY_SECONDS, (pending.defer_after_seconds or 0) / 2)
            _due_times[error] = time.monotonic() + error.retry_after - early
            handover.tickets[key] = error.ticket
            raise
        except BaseException as error:
            if call.slot is not None:
                call.slot.give_back()
            if call.cancellation is not None:
                raise call.cancellation from None
            if stored is None or not is_bad_ticket(error):
                raise
            handover.tickets.pop(key, None)
        if chosen_id is not None and call.slot is not None:
            handover.note_grant(key, chosen_id)
            call.slot.request_id = chosen_id

    @contextmanager
    def _waiting(self, call: Call) -> Iterator[None]:
        with ExitStack() as stack:
            if not call.pending.is_try:
                self._calls.add(call)
                stack.callback(self._calls.discard, call)
                for listener in self.wait_listeners:
                    stack.enter_context(listener(call))
            yield


def _deferral_in(error: BaseException | None) -> Deferred | None:
    """Causes count too, because the clients of platforms wrap the errors of their transport. So
    does a group of exceptions that are all deferrals.
    """
    for _ in range(_MAX_CAUSES):
        if error is None:
            break
        if isinstance(error, Deferred) and error in _due_times:
            return error
        members = _members_of(error)
        found = [deferral for deferral in map(_deferral_in, members) if deferral is not None]
        if members and len(found) == len(members):
            # A job that returned before the last turn would be deferred again.
            return max(found, key=_due_times.__getitem__)
        error = error.__cause__
    return None


def _members_of(error: BaseException) -> tuple[BaseException, ...]:
    # Python 3.10 has no class for groups.
    members = getattr(error, "exceptions", None)
    is_group = isinstance(members, tuple) and all(isinstance(it, BaseException) for it in members)
    return members if is_group and members else ()
