"""Resumes the tasks of an event loop when other threads set their answers.

Promises: answers that arrive in a burst wake the loop once. ``asyncio.wrap_future`` would write to
the loop's socket for each of them.
"""

from __future__ import annotations

import asyncio
from collections import deque
from functools import partial
from typing import Any
from weakref import WeakValueDictionary

from .answer import Answer
from .locks import after_fork


class _Inbox:
    """The waiters of one loop whose answers have arrived."""

    def __init__(self) -> None:
        self._waiters: deque[asyncio.Future[None]] = deque()
        self._is_woken = False

    def post(self, waiter: asyncio.Future[None]) -> None:
        """Resumes a waiter soon. Any thread may call this."""
        self._waiters.append(waiter)
        if not self._is_woken:
            self._is_woken = True
            try:
                waiter.get_loop().call_soon_threadsafe(self._resume)
            except RuntimeError:
                # The loop is closed.
                pass

    def _resume(self) -> None:
        # Cleared first, so that a waiter that arrives now wakes the loop again.
        self._is_woken = False
        while self._waiters:
            waiter = self._waiters.popleft()
            if not waiter.done():
                waiter.set_result(None)


_inboxes: WeakValueDictionary[asyncio.AbstractEventLoop, _Inbox] = WeakValueDictionary()
"""An inbox lives only while it has work, so it does not keep a closed loop alive."""

# A thread that exists only in the parent may have been about to wake a loop.
after_fork(_inboxes.clear)


def completion(answer: Answer[Any]) -> asyncio.Future[None]:
    """A future of the running loop that is done when ``answer`` is. Cancelling it does not cancel
    ``answer``.
    """
    loop = asyncio.get_running_loop()
    inbox = _inboxes.get(loop) or _inboxes.setdefault(loop, _Inbox())
    waiter = loop.create_future()
    answer.when_done(partial(inbox.post, waiter))
    return waiter
