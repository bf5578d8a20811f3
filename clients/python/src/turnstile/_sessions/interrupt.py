"""Detects that Ctrl-C has interrupted the main thread while it waits for other threads.

Python raises ``KeyboardInterrupt`` in the main thread only. That thread then leaves the ``with``
block of a ``ThreadPoolExecutor``, which joins the pool's threads. If they wait for slots, the
program would not end before the last of them is served.

Must not: install a signal handler. Signal handlers belong to the program.
"""

from __future__ import annotations

import sys
import threading

_CHECK_INTERVAL_SECONDS = 0.25

_MIN_HANDLING_SECONDS = 0.2
"""How long the main thread must be handling an interrupt before it counts. Programs that continue
after an interrupt, such as an interactive shell, handle it faster."""


class InterruptWatch:
    """Watches the main thread. One thread calls :meth:`is_interrupted` often."""

    def __init__(self) -> None:
        self._interrupt_id: int | None = None
        """The ``id`` of the interrupt. A reference to the exception would keep the main thread's
        frames alive.
        """
        self._since = 0.0
        self._next_check_at = 0.0
        self._confirmed_id: int | None = None
        """The ``id`` of the interrupt, once it counts."""

    def is_interrupted(self, now: float) -> bool:
        """Whether an interrupt has ended the main thread, or is being handled there for a while."""
        if self._interrupt_id is None and now < self._next_check_at:
            return False
        self._next_check_at = now + _CHECK_INTERVAL_SECONDS
        interrupt_id = _current_interrupt_id()
        if interrupt_id != self._interrupt_id:
            self._interrupt_id, self._since = interrupt_id, now
        is_interrupted = interrupt_id is not None and now >= self._since + _MIN_HANDLING_SECONDS
        self._confirmed_id = interrupt_id if is_interrupted else None
        return is_interrupted

    def is_still_interrupted(self) -> bool:
        """Whether the interrupt of the last check still counts. Any thread may ask."""
        return self._confirmed_id is not None and self._confirmed_id == _current_interrupt_id()

    def next_check_at(self) -> float:
        """The time of the next check."""
        return self._next_check_at


def _current_interrupt_id() -> int | None:
    """Identifies the interrupt that the main thread is handling, or that has ended it."""
    main = threading.main_thread().ident or 0
    if getattr(sys, "last_type", None) is KeyboardInterrupt and _has_ended(main):
        return id(KeyboardInterrupt)
    handled: object = sys._current_exceptions().get(main)
    # Python 3.11 and earlier return a tuple of type, exception and traceback.
    error = handled[1] if isinstance(handled, tuple) else handled
    return id(error) if isinstance(error, KeyboardInterrupt) else None


def _has_ended(main: int) -> bool:
    """Whether the main thread has left the program's code and joins the other threads."""
    frame = sys._current_frames().get(main)
    while frame is not None and frame.f_back is not None:
        frame = frame.f_back
    return frame is None or frame.f_globals.get("__name__") == threading.__name__


def blocks_exit(thread: threading.Thread) -> bool:
    """Whether Python joins this thread before the program ends."""
    return not thread.daemon and thread is not threading.main_thread()
