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
from .._wire.pending import HeldSlot

_Loop = asyncio.AbstractEventLoop


class Listeners:
    """The callers with pending acquires. ``None`` stands for all callers that block a thread."""

    def __init__(self) -> None:
        self.on_return: Callable[[], None] = lambda: None
        """Called in the thread of a loop that has answered late."""
        self._counts: dict[_Loop | None, int] = {}
        """Changes with every call, for which a ``Counter`` is several times slower."""
        self._called_at: dict[_Loop, float] = {}
        """The loops that have not answered. Each loop removes its own entry."""
        self._roll_call_at = 0.0
        self._returned: dict[HeldSlot, _Loop] = {}
        """The slots that were taken back from loops, until their tasks have noticed."""
        self._returned_counts: Counter[_Loop] = Counter()

    def add(self, loop: _Loop | None) -> None:
        """Adds a waiting caller."""
        self._counts[loop] = self._counts.get(loop, 0) + 1

    def remove(self, loop: _Loop | None) -> None:
        """Reverses :meth:`add`."""
        if others := self._counts.pop(loop) - 1:
            self._counts[loop] = others

    def await_return(self, slot: HeldSlot, loop: _Loop | None) -> None:
        """Counts a loop as blocked until the task that has lost this slot is back. Otherwise the
        node would grant later requests of the loop before that of the task is in the queue again.
        """
        if loop is not None:
            self._returned[slot] = loop
            self._returned_counts[loop] += 1

    def on_back(self, slot: HeldSlot) -> None:
        """Reverses :meth:`await_return`."""
        if (loop := self._returned.pop(slot, None)) is not None:
            self._returned_counts[loop] -= 1
            if not self._returned_counts[loop]:
                del self._returned_counts[loop]

    @property
    def awaits_returns(self) -> bool:
        """Whether any task has yet to notice that its slot was taken back."""
        return bool(self._returned)

    @property
    def are_all_blocked(self) -> bool:
        """Whether callers wait, and none of them could take a grant."""
        if not (self._counts and (self._called_at or self._returned)):
            return False
        return all(it in self._called_at or it in self._returned_counts for it in self._counts)

    def blocked_seconds(self, loop: _Loop | None) -> float | None:
        """For how long a loop has not answered. ``None`` if it is not called."""
        if loop is None:
            return None
        if (called_at := self._called_at.get(loop)) is not None:
            return time.monotonic() - called_at
        return 0 if loop in self._counts else None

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
