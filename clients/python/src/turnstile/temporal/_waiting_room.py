"""The activities of one worker that wait in the queue of a connection.

One timer checks all of them at short intervals. The SDK reports the cancellation of a threaded
activity only by an event for threads, so it can't be awaited.
"""

from __future__ import annotations

import asyncio
import logging
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Protocol

from ._slots import ActivitySlots

_log = logging.getLogger("turnstile")

_CHECK_INTERVAL_SECONDS = 0.05

_LEND_AFTER_SECONDS = 0.05
"""A shorter wait is only the round trip to a node. If it lent the slot, every request would admit
another activity, and the number of slots would no longer bound the running ones.
"""


class Waiter(Protocol):
    """An activity that may wait."""

    @property
    def is_local(self) -> bool:
        """Whether it is a local activity. These have slots of their own, and can't lend them."""

    def check(self, waited: float) -> None:
        """Called in the event loop while the activity waits, with the seconds waited so far."""


@dataclass(slots=True)
class _Wait:
    """A time during which an activity has at least one waiting request."""

    began_at: float
    requests: int = 0
    has_lent: bool = False


class WaitingRoom:
    """Lends the slots of up to ``size`` waiting activities. Any thread may wait in it.

    Without ``slots``, the activities keep theirs.
    """

    def __init__(self, slots: ActivitySlots | None, size: int) -> None:
        self._slots = slots
        self._size = size
        self._lock = threading.Lock()
        self._waits: dict[Waiter, _Wait] = {}
        self._lent = 0
        self._is_checking = False

    def has_room_for(self, waiter: Waiter) -> bool:
        """Whether a wait that begins now would leave slots for other activities."""
        return len(self._waits) < self._size or waiter in self._waits

    @contextmanager
    def waiting(self, waiter: Waiter, loop: asyncio.AbstractEventLoop) -> Iterator[None]:
        """Surrounds the wait of one request. ``loop`` is the worker's."""
        with self._lock:
            if not self._is_checking:
                loop.call_soon_threadsafe(self._check_later)
                self._is_checking = True
            wait = self._waits.setdefault(waiter, _Wait(time.monotonic()))
            wait.requests += 1
        try:
            yield
        finally:
            with self._lock:
                wait.requests -= 1
                if wait.requests == 0:
                    self._remove(waiter)

    def leave(self, waiter: Waiter) -> None:
        """Removes an activity that has ended, even if a task that it started still waits."""
        with self._lock:
            self._remove(waiter)

    def _remove(self, waiter: Waiter) -> None:
        wait = self._waits.pop(waiter, None)
        if wait is not None and wait.has_lent and self._slots is not None:
            self._lent -= 1
            self._slots.take_back()

    def _check_later(self) -> None:
        asyncio.get_running_loop().call_later(_CHECK_INTERVAL_SECONDS, self._check)

    def _check(self) -> None:
        now = time.monotonic()
        with self._lock:
            waits = tuple(self._waits.items())
            self._is_checking = bool(waits)
            for waiter, wait in waits:
                is_due = not wait.has_lent and now - wait.began_at >= _LEND_AFTER_SECONDS
                if is_due and self._slots and self._lent < self._size and not waiter.is_local:
                    wait.has_lent = True
                    self._lent += 1
                    self._slots.lend()
        if waits:
            self._check_later()
        for waiter, wait in waits:
            try:
                waiter.check(now - wait.began_at)
            except Exception:
                # A heartbeat passes through other interceptors. Their errors must not affect
                # other activities.
                _log.exception("can't send the heartbeat of a waiting activity")
