"""Holds: the places that calls take in limits on concurrent calls."""

from __future__ import annotations

import asyncio
import math
import threading
from contextvars import ContextVar
from types import TracebackType
from typing import NoReturn, Protocol

from . import _check
from ._base import time
from ._holds.end import wait_written, written
from ._holds.lease import Lease, to_text
from .errors import NotOpen

_current: ContextVar[Hold | None] = ContextVar("turnstile_hold", default=None)


def current_hold() -> Hold | None:
    """The hold of the innermost ``throttle`` call or decorated function around the caller that has
    one, or ``None``.
    """
    return _current.get()


class _Permit(Protocol):
    """What a hold needs of the permit that has it."""

    def _end_early(self) -> None: ...

    def _end_handed_on(self) -> None: ...


class Hold:
    """The places of one call. The client renews their lease until the hold ends or is lost.

    Get it from :attr:`Permit.hold <turnstile.Permit.hold>`, :func:`current_hold` or ``take_over``.
    Leaving its ``with`` or ``async with`` block ends it. So does deleting both it and its permit.
    Any thread may use it. A forked child can neither renew nor end a hold of its parent.
    """

    def __init__(self, lease: Lease, permit: _Permit | None = None) -> None:
        self._lease = lease
        self._permit = permit

    @property
    def is_lost(self) -> bool:
        """Whether the call must stop, because its places are free or will be soon.

        A hold is lost when a node reports that it has ended, when 90 % of its lease has passed
        without a renewal, or when its client is closed.
        """
        return self._lease.is_lost

    def check(self) -> None:
        """Raises :class:`~turnstile.HoldLost` if the hold is lost."""
        if self.is_lost:
            raise self._lease.error()

    def wait_lost(self, timeout: float | None = None) -> bool:
        """Blocks until the hold is lost, and returns ``True``. Returns ``False`` after ``timeout``
        seconds, or when the hold ends or is handed on.
        """
        seconds = _check.optional_seconds("timeout", timeout, 0, _check.MAX_WAIT_SECONDS)
        ends_at = math.inf if seconds is None else time.monotonic() + seconds
        lease, changed = self._lease, threading.Event()
        lease.watch(changed.set)
        try:
            while not (lease.is_lost or lease.is_over) and time.monotonic() < ends_at:
                left = lease.seconds_left()
                wait = min(ends_at - time.monotonic(), math.inf if left is None else left)
                changed.wait(None if wait == math.inf else max(wait, 0))
        finally:
            lease.unwatch(changed.set)
        return lease.is_lost

    async def lost(self) -> None:
        """Returns when the hold is lost. If it ends or is handed on first, this never returns."""
        loop, lost = asyncio.get_running_loop(), asyncio.Event()

        def on_change() -> None:
            if self._lease.loss is not None:
                loop.call_soon_threadsafe(lost.set)

        self._lease.watch(on_change)
        try:
            await lost.wait()
        finally:
            self._lease.unwatch(on_change)

    def end(self) -> None:
        """Frees the places, and ends the permit. Does not block, and does nothing a second time."""
        if self._permit is not None:
            self._permit._end_early()
        self._lease.finish(ends_hold=True)

    def hand_on(self) -> str:
        """Stops renewing the hold without ending it, and returns the text for ``take_over``.
        Another client must take it over before its lease ends.

        Raises :class:`~turnstile.NotOpen` if the hold has ended or was handed on.
        """
        if self._lease.is_over:
            raise NotOpen("the hold has ended, or was handed on")
        self._lease.finish(ends_hold=False)
        if self._permit is not None:
            self._permit._end_handed_on()
        return to_text(self._lease.permit)

    def __enter__(self) -> Hold:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.end()
        # The asyncio client returns holds too, and their blocks must not stop its loop.
        if asyncio._get_running_loop() is None:
            wait_written(self._lease)

    async def __aenter__(self) -> Hold:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.end()
        await written(self._lease, error)

    def __reduce__(self) -> NoReturn:
        raise TypeError("a hold can't be copied or pickled: pass the text of hand_on()")

    def __del__(self) -> None:
        if self._permit is None:
            self.end()


class CurrentHold:
    """Makes a hold the result of :func:`current_hold` during a ``with`` block."""

    def __init__(self, hold: Hold) -> None:
        self._hold = hold

    def __enter__(self) -> None:
        self._outer = _current.get()
        _current.set(self._hold)

    def __exit__(self, *error: object) -> None:
        # A coroutine that the garbage collector closes runs this in a foreign context.
        if _current.get() is self._hold:
            _current.set(self._outer)
