"""A timer of an event loop whose own clock a test may have frozen."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from contextlib import suppress

from .._base.threads import start_detached


class LoopTimer:
    """Calls a function in an event loop after some real time, without any context variables."""

    def __init__(
        self, loop: asyncio.AbstractEventLoop, seconds: float, callback: Callable[[], object]
    ) -> None:
        self._loop, self._callback = loop, callback
        self._is_cancelled = False
        self._thread = threading.Timer(seconds, self._wake_loop)
        self._thread.daemon = True
        start_detached(self._thread)

    def cancel(self) -> None:
        """Only for the thread of the event loop."""
        self._is_cancelled = True
        self._thread.cancel()

    def _wake_loop(self) -> None:
        # The event loop may be closed.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._fire)

    def _fire(self) -> None:
        if not self._is_cancelled:
            self._callback()
