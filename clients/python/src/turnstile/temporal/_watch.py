"""Checks the waiting activities of one worker periodically, with one timer.

A timer is needed because the SDK reports the cancellation of a threaded activity only by a
threading event, which cannot be awaited.
"""

from __future__ import annotations

import asyncio
import logging
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Protocol

from .._base import time
from .._jobs.lanes import Lane
from ._seats import ActivitySeat, Seats

_log = logging.getLogger("turnstile")

_CHECK_INTERVAL_SECONDS = 0.05


class Waiter(Protocol):
    """An activity that may wait."""

    @property
    def own_seat(self) -> ActivitySeat | None:
        """``None`` if the activity keeps its slot."""

    def check(self, waited: float) -> float:
        """Called in the event loop while the activity waits, with the seconds waited so far.
        Returns the seconds until the next call is needed.
        """


@dataclass(slots=True)
class _Wait:
    """A time during which an activity has at least one waiting request."""

    began_at: float
    requests: int = 0
    check_at: float = 0


class Watch:
    """Lends the slots of waiting activities, and calls each activity's ``check``. Thread-safe."""

    def __init__(self, seats: Seats | None) -> None:
        self._seats = seats
        self._lock = threading.Lock()
        self._waits: dict[Waiter, _Wait] = {}
        self._is_checking = False

    @contextmanager
    def waiting(
        self, waiter: Waiter, lane: Lane, loop: asyncio.AbstractEventLoop
    ) -> Iterator[None]:
        """Surrounds the wait of one request. ``loop`` is the worker's."""
        with self._lock:
            if not self._is_checking:
                loop.call_soon_threadsafe(self._check_later)
                self._is_checking = True
            wait = self._waits.setdefault(waiter, _Wait(time.monotonic()))
            wait.requests += 1
            if wait.requests == 1 and waiter.own_seat is not None:
                waiter.own_seat.begin_wait(lane)
        try:
            yield
        finally:
            with self._lock:
                wait.requests -= 1
                if wait.requests == 0:
                    self._waits.pop(waiter, None)
                    if waiter.own_seat is not None:
                        waiter.own_seat.end_wait()

    def leave(self, waiter: Waiter) -> None:
        """Removes an activity that has ended, even if a task that it started still waits."""
        with self._lock:
            self._waits.pop(waiter, None)

    def _check_later(self) -> None:
        asyncio.get_running_loop().call_later(_CHECK_INTERVAL_SECONDS, self._check)

    def _check(self) -> None:
        now = time.monotonic()
        with self._lock:
            waits = tuple(self._waits.items())
            self._is_checking = bool(waits)
        if waits:
            self._check_later()
        if self._seats is not None:
            with self._seats.slots.lock:
                if sum(it.own_seat.lend_if_due(now) for it, _ in waits if it.own_seat is not None):
                    self._seats.serve()
            self._seats.check()
        for waiter, wait in waits:
            try:
                if now >= wait.check_at:
                    wait.check_at = now + waiter.check(now - wait.began_at)
            except Exception:
                # A heartbeat passes through other interceptors. Their errors must not affect
                # other activities.
                _log.exception("can't send the heartbeat of a waiting activity")
