"""Does for a waiting activity what its code would do: sends heartbeats, and notices a cancellation.

The SDK cancels the task of an async activity by itself. Its exception for a threaded activity does
not wake a blocked thread, and the cancellation cannot be awaited, so a timer checks for it.
"""

from __future__ import annotations

import asyncio
import contextvars
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass

from temporalio import activity
from temporalio.exceptions import CancelledError

from .._base import time
from .._jobs.job import Call, Job
from ._heartbeats import Heartbeats
from ._reserves import ReserveWatcher

_CHECK_SECONDS = 1.0
_THREAD_CHECK_SECONDS = 0.1

_NOTABLE_WAIT_SECONDS = 0.05
"""After a shorter wait, the code has about as much of its heartbeat timeout left as before."""


@dataclass(frozen=True, slots=True, eq=False)
class _Wait:
    call: Call | None
    """``None`` for a stay at the door."""
    ends_with_cancellation: bool


class Watch:
    """Watches the waits of one attempt during a ``with`` block in the worker's event loop."""

    def __init__(
        self, job: Job, heartbeats: Heartbeats, reserves: ReserveWatcher | None, *, raises: bool
    ) -> None:
        """``raises`` is whether the SDK cancels the activity by an exception in its thread."""
        self._job = job
        self._heartbeats = heartbeats
        self._reserves = reserves
        self._raises = raises
        self._waits: set[_Wait] = set()
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        longest = _THREAD_CHECK_SECONDS if raises else _CHECK_SECONDS
        self._period = min(longest, heartbeats.interval / 4)
        job.wait_listeners.append(self.waiting)

    def __enter__(self) -> Watch:
        self._timer = self._loop.call_later(self._period, self._check)
        return self

    def __exit__(self, *_: object) -> None:
        self._timer.cancel()

    @contextmanager
    def waiting(self, call: Call | None = None) -> Iterator[None]:
        """Surrounds the wait of a call, or a stay at the door. Any thread may use this."""
        # A call that begins after the cancellation cleans up, and is served.
        wait = _Wait(call, self._raises and not activity.is_cancelled())
        # The SDK's exception can arrive at any point, and so could lose a granted slot.
        is_shielded = wait.ends_with_cancellation and call is not None
        since = time.monotonic()
        with activity.shield_thread_cancel_exception() if is_shielded else nullcontext():
            self._waits.add(wait)
            if self._heartbeats.is_due:
                self._beat_soon()
            try:
                yield
            finally:
                self._waits.discard(wait)
        # The code after a wait gets the whole heartbeat timeout.
        is_notable = time.monotonic() - since >= _NOTABLE_WAIT_SECONDS
        if is_notable and self._heartbeats.info().heartbeat_timeout:
            self._beat_soon()

    def _beat_soon(self) -> None:
        # A thread may outlive its attempt, and even the event loop.
        if not self._timer.cancelled():
            self._loop.call_soon_threadsafe(self._heartbeats.repeat, context=self._context)

    def _check(self) -> None:
        self._timer = self._loop.call_later(self._period, self._check)
        waits = self._waits.copy()
        is_news = activity.is_cancelled() and not self._job.is_cancelled
        if is_news and any(wait.ends_with_cancellation for wait in waits):
            self._job.cancel(CancelledError())
        if waits and self._heartbeats.is_due:
            self._heartbeats.repeat()
        for wait in waits:
            if self._reserves is not None and wait.call is not None:
                self._reserves.check(wait.call)
