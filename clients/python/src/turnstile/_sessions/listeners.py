"""Which waiting callers could take a grant now.

The session's thread runs on while an event loop is blocked, so its timestamps alone would tell the
node that the loop can start calls. Loops are therefore asked in roll calls. A waiting thread always
listens: whatever stops that thread also stops the session's thread.

Promises: a loop has at most one unanswered call. Must not: wait for a loop.
"""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Callable
from contextlib import suppress

from .._base import time

_Loop = asyncio.AbstractEventLoop


class Listeners:
    """The callers with pending acquires. ``None`` stands for all callers that block a thread."""

    def __init__(self) -> None:
        self.on_return: Callable[[], None] = lambda: None
        """Called in the thread of a loop that has answered late."""
        self._counts: Counter[_Loop | None] = Counter()
        self._called_at: dict[_Loop, float] = {}
        """The loops that have not answered. Each loop removes its own entry."""
        self._roll_call_at = 0.0

    def add(self, loop: _Loop | None) -> None:
        """Adds a waiting caller."""
        self._counts[loop] += 1

    def remove(self, loop: _Loop | None) -> None:
        """Reverses :meth:`add`."""
        self._counts[loop] -= 1
        if not self._counts[loop]:
            del self._counts[loop]

    @property
    def are_all_blocked(self) -> bool:
        """Whether callers wait, and none of them has answered the last roll call."""
        return bool(self._called_at and self._counts) and all(
            loop in self._called_at for loop in self._counts
        )

    def blocked_seconds(self, loop: _Loop | None) -> float:
        """For how long a loop has not answered."""
        called_at = None if loop is None else self._called_at.get(loop)
        return 0 if called_at is None else time.monotonic() - called_at

    def call_roll(self, now: float, interval: float) -> float:
        """Calls the loops once per ``interval``. Returns when to call again."""
        if len(self._counts) == (None in self._counts):
            return math.inf
        if now >= self._roll_call_at:
            # A loop that was closed never answers.
            for loop in list(self._called_at):
                if loop.is_closed() and loop not in self._counts:
                    self._called_at.pop(loop, None)
            for waiting in self._counts:
                if waiting is not None and waiting not in self._called_at:
                    self._call(waiting, now, interval)
            self._roll_call_at = time.monotonic() + interval
        return self._roll_call_at

    def _call(self, loop: _Loop, now: float, interval: float) -> None:
        def answer() -> None:
            self._called_at.pop(loop, None)
            if time.monotonic() > now + interval:
                self.on_return()

        self._called_at[loop] = now
        with suppress(RuntimeError):
            loop.call_soon_threadsafe(answer)
