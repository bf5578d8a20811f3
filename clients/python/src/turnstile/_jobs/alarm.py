"""A sleep of a thread or a task that any thread can end early."""

from __future__ import annotations

import asyncio
import threading

from .._base import time
from .._base.answer import Answer
from .._base.loop_inbox import completion


class Alarm:
    """Call :meth:`set`, then check the condition, then sleep. No wake-up in between is lost."""

    __slots__ = ("_answer", "until")

    def __init__(self) -> None:
        self._answer: Answer[None] = Answer()
        self.until = 0.0
        """When the sleep ends at the latest, by ``time.monotonic``."""

    def set(self, until: float) -> None:
        """Sets the deadline of the next sleep, and discards earlier wake-ups."""
        self._answer, self.until = Answer(), until

    def ring(self) -> None:
        """Ends the present or the next sleep."""
        self._answer.succeed(None)

    def sleep(self) -> None:
        """Blocks the thread."""
        self._answer.wait(self._seconds())

    async def sleep_async(self) -> None:
        """Same as :meth:`sleep`, for asyncio."""
        timer = asyncio.get_running_loop().call_later(self._seconds(), self.ring)
        try:
            await completion(self._answer)
        finally:
            timer.cancel()

    def _seconds(self) -> float:
        return min(max(self.until - time.monotonic(), 0), threading.TIMEOUT_MAX / 2)
