"""The callers that wait until the end of their hold is written to the socket.

A process may be frozen right after a call, as a cloud function is. An end that is only queued then
would leave the place taken for a whole lease.

Promises: each barrier opens within ``FLUSH_SECONDS``. Must not: be used by two threads.
"""

from __future__ import annotations

import math
from collections import deque
from typing import NamedTuple

from .._base import time
from .._base.answer import Answer
from .calls import FLUSH_SECONDS, HoldCalls


class _Barrier(NamedTuple):
    opened: Answer[None]
    ends: int
    """The number of ends that were added before it."""
    expires_at: float


class WriteBarriers:
    """The barriers of one session, oldest first."""

    def __init__(self, calls: HoldCalls) -> None:
        self._calls = calls
        self._barriers: deque[_Barrier] = deque()

    def __bool__(self) -> bool:
        return bool(self._barriers)

    def add(self, opened: Answer[None]) -> None:
        """Sets an answer when all messages so far are written."""
        expires_at = time.monotonic() + FLUSH_SECONDS
        self._barriers.append(_Barrier(opened, self._calls.added_ends, expires_at))

    def poll(self, now: float, *, is_written: bool) -> float:
        """Opens the barriers that are due, and returns when to call again. ``is_written`` tells
        whether the socket has all calls that were made so far.
        """
        while self._barriers:
            first = self._barriers[0]
            if now < first.expires_at and not (is_written and first.ends <= self._calls.sent_ends):
                return first.expires_at
            self._barriers.popleft().opened.succeed(None)
        return math.inf

    def open_all(self) -> None:
        """Lets all callers go on, because no node can be reached."""
        self.poll(math.inf, is_written=False)
