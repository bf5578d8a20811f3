"""The inner calls that wait at the fake. They fail by the same rule as at a node, in real time."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from threading import RLock

from .._base import time
from .._holds.deadlocks import Deadlocks
from .._holds.nesting import InnerCall
from .._sessions.nested_lookups import FIRST_PAUSE_SECONDS
from .holds import FakeHolds
from .line import Waiter


class FakeNesting:
    """The waiting inner calls of all threads and event loops."""

    def __init__(self, lock: RLock, holds: FakeHolds) -> None:
        self._holds = holds
        self._lock = lock
        self._deadlocks = Deadlocks()
        self._waiters: dict[InnerCall, Waiter] = {}
        self._searches_at = 0.0

    def __bool__(self) -> bool:
        return bool(self._waiters)

    @contextmanager
    def watching(self, waiter: Waiter, *, blocks: bool) -> Iterator[None]:
        """Surrounds a wait of the caller. If it is stuck, its ``pending.answer`` gets the error."""
        inner = InnerCall.of(waiter.pending, self._holds, blocks=blocks)
        if inner is None:
            yield
            return
        with self._lock:
            self._waiters[inner] = waiter
            self._deadlocks.add(inner)
        try:
            yield
        finally:
            with self._lock:
                del self._waiters[inner]
                self._deadlocks.remove(inner)

    def resolve(self, now: int) -> bool:
        """Fails calls that can never get a place, and returns whether anything has changed. The
        lock must be held.
        """
        # All waiting threads call this whenever a hold ends, and the search reads their stacks.
        if time.monotonic() >= self._searches_at:
            self._searches_at = time.monotonic() + FIRST_PAUSE_SECONDS
            for account in self._deadlocks:
                self._deadlocks.adopt_strays(account)
        for account in self._deadlocks:
            for inner in self._deadlocks.suspects(account):
                parts = self._waiters[inner].parts
                state = next(state for state in parts if state.scope == account.scope)
                blocker = state.blocker(parts[state], now)
                if not blocker.limit.max_concurrent:
                    continue
                if self._deadlocks.resolve(account, blocker):
                    self._holds.notify()
                    return True
                break
        return False
