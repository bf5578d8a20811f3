"""Where the requests of one adaptor wait for their slots.

A library authenticates a request before its transport gets it. So a throttling client takes the
slot early, and keeps it in the caller's context until a request reaches a transport.

Promises: a request that needs a slot takes the early one or gives it back, so the refresh of a
token never waits for the request that has caused it. Must not: know a library.
"""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Generic, TypeAlias, TypeVar

from .._base.threads import start_detached
from .._base.time import monotonic
from .._jobs.job import scoped
from ..connection import Connection, ConnectionLike, all_limits
from ..throttling import AsyncThrottling, BlockingThrottling
from ._call import AsyncCall, BaseCall, Call, Options, Outgoing

R = TypeVar("R")
Client = TypeVar("Client")

ConnectionOf: TypeAlias = "ConnectionLike | Callable[[R], ConnectionLike | None]"
"""The connection of all requests, or a function that returns that of a request. For ``None``, the
request is sent immediately.
"""

_LONGEST_KEEP_SECONDS = 5.0
"""The guard covers a slow call for this long, and for at most half of a window."""


@dataclass(frozen=True, slots=True)
class _EarlySlot:
    """A slot whose request has not reached its transport."""

    gate: object
    call: BaseCall
    expires_at: float
    timer: threading.Timer | asyncio.TimerHandle | None


_early: ContextVar[list[_EarlySlot] | None] = ContextVar("turnstile_early_slot", default=None)
"""A list, because only one thread can pop each slot."""


@contextmanager
def keeping_slots() -> Iterator[None]:
    """Surrounds a client's work on a request, which may take slots early. Gives back the one that
    no request has used.
    """
    # A request inside the work on another one, as for a token, shares its slot.
    if _early.get():
        yield
        return
    slots: list[_EarlySlot] = []
    token = _early.set(slots)
    try:
        yield
    finally:
        _give_back(slots)
        # The collector may close a coroutine in another context.
        with suppress(ValueError):
            _early.reset(token)


def is_keeping_slots() -> bool:
    """Whether the caller is inside :func:`keeping_slots`."""
    return _early.get() is not None


def _keep(gate: object, call: BaseCall, expires_at: float | None) -> None:
    slots = _early.get()
    assert slots is not None
    if expires_at is None:
        windows = (limit.window_seconds for limit in all_limits(call.connection))
        halves = [window / 2 for window in windows if window]
        expires_at = monotonic() + min([_LONGEST_KEEP_SECONDS, *halves])
    timer: threading.Timer | asyncio.TimerHandle | None = None
    # The authentication may wait for a lock, whose holder waits for this call's place.
    if call.has_hold and isinstance(call, AsyncCall):
        timer = asyncio.get_running_loop().call_later(expires_at - monotonic(), _give_back, slots)
    elif call.has_hold:
        timer = threading.Timer(expires_at - monotonic(), _give_back, [slots])
    slots.append(_EarlySlot(gate, call, expires_at, timer))
    if isinstance(timer, threading.Timer):
        start_detached(timer)


def _pop(slots: list[_EarlySlot] | None) -> _EarlySlot | None:
    try:
        slot = (slots or []).pop()
    except IndexError:
        return None
    if slot.timer is not None:
        slot.timer.cancel()
    return slot


def _give_back(slots: list[_EarlySlot]) -> None:
    while (slot := _pop(slots)) is not None:
        slot.call.give_back()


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

    def _claim(self, connection: Connection, request: Outgoing) -> tuple[Any, float | None]:
        """The call of the early slot and its expiry, if the request may use that slot."""
        if (slot := _pop(_early.get())) is None:
            return None, None
        is_fresh = monotonic() < slot.expires_at
        if slot.gate is self and is_fresh and slot.call.stands_for(connection, request):
            return slot.call, slot.expires_at
        slot.call.give_back()
        return None, None


class Gate(_BaseGate[BlockingThrottling]):
    """The gate of an adaptor for threads."""

    def enter(self, connection: Connection, request: Outgoing) -> Call:
        """Returns a call that has its slot, and must be sent immediately."""
        call, _ = self._claim(connection, request)
        return call or self._wait(connection, request)

    def enter_early(self, connection: Connection, request: Outgoing) -> None:
        """Waits for a slot, and keeps it for :meth:`enter`."""
        call, expires_at = self._claim(connection, request)
        _keep(self, call or self._wait(connection, request), expires_at)

    def _wait(self, connection: Connection, request: Outgoing) -> Call:
        call = Call(self._client, self._options, connection, request)
        call.wait()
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
        call, _ = self._claim(connection, request)
        return call or await self._wait(connection, request)

    async def enter_early(self, connection: Connection, request: Outgoing) -> None:
        """Same as :meth:`Gate.enter_early`."""
        call, expires_at = self._claim(connection, request)
        _keep(self, call or await self._wait(connection, request), expires_at)

    async def _wait(self, connection: Connection, request: Outgoing) -> AsyncCall:
        call = AsyncCall(self._client, self._options, connection, request)
        await call.wait()
        return call
