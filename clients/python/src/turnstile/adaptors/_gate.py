"""Where the requests of one adaptor wait for their slots.

A library authenticates a request before its transport gets it. So a throttling client takes the
slot early, and keeps it in the caller's context until a request reaches a transport.

Promises: a request takes or gives back an early slot that it might wait for, so the refresh of a
token never waits for the request that has caused it. All waits of one call of the program have the
rank of the first. Must not: know a library.
"""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, Generic, TypeAlias, TypeVar

from .._base.threads import start_detached
from .._base.time import monotonic, monotonic_ns
from .._jobs.job import scoped
from ..connection import Connection, ConnectionLike
from ..throttling import AsyncThrottling, BlockingThrottling
from ._call import AsyncCall, BaseCall, Call, Options, Outgoing

R = TypeVar("R")
Client = TypeVar("Client")

ConnectionOf: TypeAlias = "ConnectionLike | Callable[[R], ConnectionLike | None]"
"""The connection of all requests, or a function that returns that of a request. For ``None``, the
request is sent immediately.
"""

_LONGEST_KEEP_SECONDS = 5.0
"""No guard grows by more than this for a slow call."""


class _EarlySlot:
    """A slot whose request has not reached its transport."""

    def __init__(self, gate: object, call: BaseCall) -> None:
        self._gate = gate
        self.call = call
        self._expires_at = monotonic() + min(call.longest_preparation(), _LONGEST_KEEP_SECONDS)
        self._unused = [call]
        """A list, because only one thread can pop the call."""
        self._timer: threading.Timer | asyncio.TimerHandle | None = None
        # The authentication may wait for a lock, whose holder waits for this call's place.
        if call.has_hold and isinstance(call, AsyncCall):
            loop = asyncio.get_running_loop()
            self._timer = loop.call_later(_LONGEST_KEEP_SECONDS, self.give_back)
        elif call.has_hold:
            self._timer = threading.Timer(_LONGEST_KEEP_SECONDS, self.give_back)
            start_detached(self._timer)

    @property
    def is_unused(self) -> bool:
        return bool(self._unused)

    def serves(self, gate: object, connection: Connection, request: Outgoing) -> bool:
        """Whether a request may be sent with this slot now."""
        is_fresh = monotonic() < self._expires_at
        return gate is self._gate and is_fresh and self.call.stands_for(connection, request)

    def take(self) -> Any:
        """Returns the call, or ``None`` if it was taken before."""
        if self._timer is not None:
            self._timer.cancel()
        try:
            return self._unused.pop()
        except IndexError:
            return None

    def give_back(self) -> None:
        if (call := self.take()) is not None:
            call.give_back()


@dataclass(slots=True, eq=False)
class _Work:
    """One call of the program, with the redirects and challenges that the library adds."""

    outer: _Work | None
    """The call whose ``auth`` or hook has made this one."""
    queued_at: int | None
    """When its first wait began, in nanoseconds of the monotonic clock."""
    slots: list[_EarlySlot] = field(default_factory=list)
    is_preparing: bool = True
    """Whether none of its own requests has been sent."""
    is_open: bool = True


_work: ContextVar[_Work | None] = ContextVar("turnstile_work", default=None)


@contextmanager
def keeping_slots() -> Iterator[None]:
    """Surrounds a client's work on a request, which may take slots early. Gives back those that no
    request has used.
    """
    outer = _open_work()
    # Only a login has the rank of its request. Calls of response hooks could pass others for ever.
    work = _Work(outer, outer.queued_at if outer and outer.is_preparing else None)
    token = _work.set(work)
    try:
        yield
    finally:
        work.is_open, work.outer = False, None
        for slot in work.slots:
            slot.give_back()
        # The collector may close a coroutine in another context.
        with suppress(ValueError):
            _work.reset(token)


def _open_work() -> _Work | None:
    # A task that a hook has started may outlast the call.
    work = _work.get()
    return work if work is not None and work.is_open else None


def _slot_for(connection: Connection) -> _EarlySlot | None:
    """The caller's own early slot, or else one of an outer call that competes with the request."""
    own = work = _open_work()
    while work is not None:
        for slot in work.slots:
            if slot.is_unused and (work is own or slot.call.competes_with(connection)):
                return slot
        work = work.outer
    return None


def _earlier_wait() -> int | None:
    """Notes a wait. Returns when the first one of the program's call began, unless this is it."""
    if (work := _open_work()) is None:
        return None
    earlier, work.queued_at = work.queued_at, work.queued_at or monotonic_ns()
    return earlier


def _start(call: BaseCall) -> None:
    if (work := _open_work()) is not None:
        work.is_preparing = False
    call.start()


@dataclass(frozen=True, eq=False)
class _BaseGate(Generic[Client]):
    _client: Client
    _connection_of: ConnectionOf[Any]
    _options: Options

    def __deepcopy__(self, memo: dict[int, Any]) -> _BaseGate[Client]:
        # A copy of a fake client would have limits of its own.
        return self

    def connection_for(self, request: object) -> Connection | None:
        """The connection of a request, with the scopes of the running job."""
        choice = self._connection_of
        connection = choice(request) if callable(choice) else choice
        return None if connection is None else scoped(connection)

    def _early_slot(self, connection: Connection, request: Outgoing) -> _EarlySlot | None:
        """The early slot with which a request may be sent now."""
        slot = _slot_for(connection)
        return slot if slot is not None and slot.serves(self, connection, request) else None


class Gate(_BaseGate[BlockingThrottling]):
    """The gate of an adaptor for threads."""

    def enter(self, connection: Connection, request: Outgoing) -> Call:
        """Returns a call that has its slot, and must be sent immediately."""
        call = _take(self._early_slot(connection, request)) or self._wait(connection, request)
        _start(call)
        return call

    def enter_early(self, connection: Connection, request: Outgoing) -> None:
        """Waits for a slot, and keeps it for :meth:`enter`."""
        if (work := _open_work()) and not self._early_slot(connection, request):
            work.slots.append(_EarlySlot(self, self._wait(connection, request)))

    def _wait(self, connection: Connection, request: Outgoing) -> Call:
        call = Call(self._client, self._options, connection, request)
        call.take_slot(_earlier_wait(), _take(_slot_for(connection)))
        return call


class AsyncGate(_BaseGate[AsyncThrottling]):
    """Same as :class:`Gate`, for asyncio."""

    def __init__(
        self, client: AsyncThrottling, connection_of: ConnectionOf[Any], options: Options
    ) -> None:
        if isinstance(client, BlockingThrottling):
            raise TypeError("client would block the event loop: pass client.aio")
        super().__init__(client, connection_of, options)

    async def enter(self, connection: Connection, request: Outgoing) -> AsyncCall:
        """Same as :meth:`Gate.enter`."""
        call = _take(self._early_slot(connection, request)) or await self._wait(connection, request)
        _start(call)
        return call

    async def enter_early(self, connection: Connection, request: Outgoing) -> None:
        """Same as :meth:`Gate.enter_early`."""
        if (work := _open_work()) and not self._early_slot(connection, request):
            work.slots.append(_EarlySlot(self, await self._wait(connection, request)))

    async def _wait(self, connection: Connection, request: Outgoing) -> AsyncCall:
        call = AsyncCall(self._client, self._options, connection, request)
        await call.take_slot(_earlier_wait(), _take(_slot_for(connection)))
        return call


def _take(slot: _EarlySlot | None) -> Any:
    return None if slot is None else slot.take()
